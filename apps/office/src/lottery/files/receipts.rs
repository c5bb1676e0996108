//! The receipts of all applicants in one CSV file: serial, identity, salt, holder key and, if the
//! registrar created the keys, their secrets.
//!
//! The header names the lottery, its office and the day. Each line has check letters, which reveal
//! what a spreadsheet program changed in it. A malformed line is reported with its number. For the
//! audit, the notary gets a copy without the secrets, because they would allow to redeem every
//! prize. Text from applicants is marked, so that a spreadsheet program does not run it as a formula.
//! Salts and keys are created in `openings`.

use std::fmt::Write as _;
use std::fs::File;
use std::io::{Read, Take, Write};
use std::path::Path;

use cairn_client::failure::Failure;
use cairn_client::irreplaceable::Irreplaceable;
use cairn_client::private_file;
use cairn_files::own_file;
use cairn_ledger::hash::Hash;
use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::spreadsheet::{self, unmarked};
use cairn_proto::v1;
use csv::ByteRecord;

/// The header. The lottery's id follows the first name. The last column exists only if the
/// registrar created keys. Files of the first release of 0.1.0 have only these columns. Later ones also have the
/// column [`CHECK`], and one without values for each of [`FACTS`], which it names.
const HEADER: [&str; 5] = [
    "serial in ",
    "identity",
    "salt",
    "holder_key",
    "holder_secret",
];
/// The first column of a list with the links of receipts.
pub(crate) const LINKS: &str = "secret_receipt_link";
/// Number of columns without the secrets.
const OPEN_COLUMNS: usize = 4;
/// Column with the check letters of a line.
const CHECK: &str = "check";
/// What the names of the last columns begin with: facts about the whole file.
const FACTS: [&str; 3] = ["lottery: ", "office: ", "date: "];
/// The name of one more column, without values, if [`About::needs_state`]. It looks like a second title,
/// and stored receipts contain these exact words.
const NEEDS_STATE: &str = "lottery: its state says which rows count";
/// Number of check letters.
const LETTERS: usize = 6;
/// Read buffer in bytes, enough for about a thousand lines.
const BUFFER: usize = 1 << 18;
/// The most that is read for one line, in bytes. An unclosed quotation mark would make the whole file one line.
const MAX_LINE: u64 = 8 << 20;

/// Why receipts cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum ReceiptsError {
    /// The file does not exist, or reading or writing failed.
    #[error("{path}: {cause}")]
    Io {
        /// Path of the file.
        path: String,
        /// The error from the operating system.
        cause: std::io::Error,
    },
    /// The file was not written by `cairn lottery register`.
    #[error("{path}, line {line}: {what}; use the file that the registration has written")]
    Malformed {
        /// Path of the file.
        path: String,
        /// Line number.
        line: u64,
        /// What is wrong in that line.
        what: String,
    },
    /// A spreadsheet program opened and saved the file.
    #[error(
        "{path}, line {line}: a spreadsheet program has changed this file; use the unchanged file \
         that the registration has written, and open only copies of it in other programs"
    )]
    Changed {
        /// Path of the file.
        path: String,
        /// The first line with a change.
        line: u64,
    },
    /// The receipts belong to other people, or have another order.
    #[error(
        "{path} belongs to another list: line {line} of the list has a different person than the secret receipt of \
         serial {serial}; keep the people of the first run in their order, and add others below them; for another \
         list, use another file of secret receipts; a workbook must be read with the same sheet and the \
         same hidden parts as before"
    )]
    OtherList {
        /// Path of the file.
        path: String,
        /// The first serial with a difference.
        serial: u64,
        /// The line of the list.
        line: u64,
    },
    /// The list became shorter.
    #[error(
        "{path} has secret receipts of more people than the list, which has {people}; people can be added to a \
         list, but not removed; use the complete list"
    )]
    ShorterList {
        /// Path of the file.
        path: String,
        /// Number of people in the list.
        people: usize,
    },
    /// The receipts belong to another lottery. Equal salts and keys would show who takes part in
    /// both.
    #[error(
        "{path} contains the secret receipts of lottery {found}, not of {wanted}; use another file"
    )]
    OtherLottery {
        /// Path of the file.
        path: String,
        /// Id of the lottery in the file, with its title if the file has one.
        found: String,
        /// Id of the lottery for which the receipts were to be used.
        wanted: Hash,
    },
    /// An earlier run wrote the receipts without creating holder keys, but now they are requested.
    #[error(
        "{path} was written without new holder keys; continue with this file without them, or, if \
         nothing is registered yet, choose another file"
    )]
    WithoutKeys {
        /// Path of the file.
        path: String,
    },
}

impl ReceiptsError {
    /// The failure, with its reason in Chinese.
    pub fn failure(self) -> Failure {
        let zh = match &self {
            ReceiptsError::Io { .. } => {
                "无法读写凭证文件。请先完成登记，或从备份恢复这个文件。".to_owned()
            }
            ReceiptsError::Malformed { line, .. } => {
                format!("凭证文件第 {line} 行的格式不对。请使用登记时生成的文件。")
            }
            ReceiptsError::Changed { line, .. } => {
                format!("凭证文件第 {line} 行被表格软件改动过。请使用登记时生成的原文件。")
            }
            ReceiptsError::OtherList { line, .. } => format!(
                "名单第 {line} 行不是上次登记的那个人。请保持已登记者的顺序，把新增的人放在最后。"
            ),
            ReceiptsError::ShorterList { people, .. } => format!(
                "这份名单只有 {people} 人，比上次登记的少。锁定之前只能加人，请使用完整的名单。"
            ),
            ReceiptsError::OtherLottery { .. } => "这是另一场摇号的凭证文件。".to_owned(),
            ReceiptsError::WithoutKeys { .. } => "已有的凭证文件里没有领取密钥。".to_owned(),
        };
        Failure::failed(self.to_string()).in_chinese(zh)
    }
}

/// One applicant's receipt. `T` and `K` are owned types when reading and borrowed ones when
/// writing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Receipt<T = String, K = Vec<u8>> {
    /// The row's number in the roster.
    pub serial: u64,
    /// The identity, as it was hashed.
    pub identity: T,
    /// The salt, which opens the commitment.
    pub salt: [u8; 32],
    /// The applicant's Ed25519 key, or empty.
    pub holder_key: K,
    /// The secret of the holder key, if the registrar created it.
    pub holder_secret: Option<[u8; 32]>,
}

/// What a file of receipts says about itself.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct About {
    /// The lottery's id.
    pub lottery_id: Hash,
    /// The lottery's title. Empty in files of the first release of 0.1.0, as are office and date.
    pub title: String,
    /// The name of the registrar.
    pub office: String,
    /// The day on which the file was written, in China.
    pub date: String,
    /// Whether receipts for applicants need the lottery's state, from a node: it says which number people
    /// have, which rows a correction removed, and whether it is a test draw. Receipts of other lotteries
    /// are written without a node.
    pub needs_state: bool,
}

impl About {
    /// [`About::needs_state`] for a lottery with these rules.
    pub(crate) fn is_state_needed(rules: &v1::LotteryOpen) -> bool {
        rules.first_number > 0 || rules.notice_ms > 0 || rules.test_draw
    }
}

/// Finds the receipt of one serial. None if the file does not contain it. Fails if the file belongs
/// to another lottery.
pub(crate) fn find(
    path: &Path,
    lottery_id: &Hash,
    serial: u64,
) -> Result<Option<Receipt>, ReceiptsError> {
    let mut lines = Lines::open(path, lottery_id)?;
    while let Some(receipt) = lines.next_receipt()? {
        if receipt.serial == serial {
            return Ok(Some(receipt));
        }
    }
    Ok(None)
}

pub(crate) fn io(path: &Path, cause: std::io::Error) -> ReceiptsError {
    let path = path.display().to_string();
    ReceiptsError::Io { path, cause }
}

/// Copies the lottery's receipts in `from` to the new file `to` without the secrets. Returns their
/// number.
pub fn without_secrets(lottery_id: &Hash, from: &Path, to: &Path) -> Result<u64, ReceiptsError> {
    let mut lines = Lines::open(from, lottery_id)?;
    // Only an earlier copy is replaced: other receipts may be the only ones.
    let has_receipts =
        Irreplaceable::at(to).is_ok_and(|kind| kind == Some(Irreplaceable::Receipts));
    if has_receipts && !Lines::open(to, lottery_id).is_ok_and(|earlier| !earlier.with_secrets) {
        return Err(io(to, Irreplaceable::Receipts.error()));
    }
    let mut copied = 0;
    // An invalid line cannot be returned as an I/O error, so it is stored here.
    let mut first_error = None;
    #[expect(
        clippy::disallowed_methods,
        reason = "a result, which does not depend on the old content"
    )]
    let written = private_file::write(to, |file| {
        let mut out = Writer::new(file, &lines.about, false)?;
        loop {
            match lines.next_receipt() {
                Ok(Some(receipt)) => out.line(&Receipt {
                    holder_secret: None,
                    ..receipt
                })?,
                Ok(None) => return out.finish(),
                Err(error) => {
                    let what = std::io::Error::other(error.to_string());
                    first_error = Some(error);
                    return Err(what);
                }
            }
            copied += 1;
        }
    });
    match first_error {
        Some(error) => Err(error),
        None => written.map(|()| copied).map_err(|cause| io(to, cause)),
    }
}

/// Writes a file of receipts.
pub(crate) struct Writer<W: Write> {
    lines: CsvWriter<W>,
    with_secrets: bool,
    /// Whether lines get check letters. Copies of older files have the format of these.
    with_check: bool,
    /// Number of columns without values behind them.
    facts: usize,
    /// The last serial as text, kept to reuse its memory.
    serial: String,
}

impl<W: Write> Writer<W> {
    /// Creates the writer and writes the header.
    pub(crate) fn new(file: W, about: &About, with_secrets: bool) -> std::io::Result<Writer<W>> {
        let columns = if with_secrets {
            HEADER.len()
        } else {
            OPEN_COLUMNS
        };
        let mut lines = CsvWriter::for_programs(file);
        let mut header = vec![format!("{}{}", HEADER[0], about.lottery_id)];
        header.extend(HEADER[1..columns].iter().copied().map(str::to_owned));
        let with_check = !about.title.is_empty();
        if with_check {
            header.push(CHECK.to_owned());
            let facts = [&about.title, &about.office, &about.date];
            header.extend(
                FACTS
                    .iter()
                    .zip(facts)
                    .map(|(name, fact)| [name, &**fact].concat()),
            );
            header.extend(about.needs_state.then(|| NEEDS_STATE.to_owned()));
        }
        lines.row(&header)?;
        Ok(Writer {
            lines,
            with_secrets,
            with_check,
            facts: FACTS.len() + usize::from(about.needs_state),
            serial: String::new(),
        })
    }

    /// Writes one receipt.
    pub(crate) fn line<T: AsRef<str>, K: AsRef<[u8]>>(
        &mut self,
        receipt: &Receipt<T, K>,
    ) -> std::io::Result<()> {
        self.serial.clear();
        write!(self.serial, "{}", receipt.serial).map_err(std::io::Error::other)?;
        let record = &mut self.lines;
        record.push(&self.serial);
        record.push(receipt.identity.as_ref());
        push_hex(record, &receipt.salt)?;
        push_hex(record, receipt.holder_key.as_ref())?;
        if self.with_secrets {
            let secret = receipt.holder_secret.as_ref();
            push_hex(record, secret.map_or(&[], |secret| &secret[..]))?;
        }
        if self.with_check {
            let letters = check_letters(record.fields());
            record.push(&String::from_utf8_lossy(&letters));
            (0..self.facts).for_each(|_| record.push(""));
        }
        record.end_row()
    }

    /// Flushes the buffers.
    pub(crate) fn finish(self) -> std::io::Result<()> {
        self.lines.finish().map(drop)
    }
}

/// Letters that depend on all fields. Unlike digits, no program takes them for a number.
fn check_letters<'a>(fields: impl Iterator<Item = &'a [u8]>) -> [u8; LETTERS] {
    let mut hasher = blake3::Hasher::new();
    for field in fields {
        hasher.update(field);
        hasher.update(b"\n");
    }
    let hash = hasher.finalize();
    std::array::from_fn(|at| b'a' + hash.as_bytes()[at] % 16)
}

/// Writes bytes as hex. Empty bytes give an empty field.
fn push_hex(record: &mut CsvWriter<impl Write>, bytes: &[u8]) -> std::io::Result<()> {
    let mut digits = [0; 64];
    let digits = digits.get_mut(..2 * bytes.len()).unwrap_or_default();
    hex::encode_to_slice(bytes, digits).map_err(std::io::Error::other)?;
    record.push(std::str::from_utf8(digits).unwrap_or_default());
    Ok(())
}

/// Reads a file of receipts, line by line.
pub struct Lines<R> {
    /// What the header says.
    pub about: About,
    /// Whether the file has a column for the secrets of holder keys.
    pub with_secrets: bool,
    path: String,
    columns: usize,
    /// The column with the check letters.
    check: Option<usize>,
    reader: csv::Reader<Take<R>>,
    record: ByteRecord,
}

impl Lines<File> {
    /// Opens a file and reads its header. Fails if it belongs to another lottery.
    pub fn open(path: &Path, lottery_id: &Hash) -> Result<Self, ReceiptsError> {
        let file = own_file::open(path).map_err(|cause| io(path, cause))?;
        let mut lines = Lines {
            about: About::default(),
            with_secrets: false,
            path: path.display().to_string(),
            columns: OPEN_COLUMNS,
            check: None,
            reader: csv::ReaderBuilder::new()
                .flexible(true)
                .buffer_capacity(BUFFER)
                .from_reader(file.take(MAX_LINE)),
            record: ByteRecord::new(),
        };
        let header = lines.reader.byte_headers().cloned();
        let header = header.map_err(|error| lines.malformed(1, error))?;
        let Some(about) = about(&header) else {
            let message = "the header must be: serial in LOTTERY,identity,salt,holder_key";
            return Err(match was_receipts(&header) {
                true => lines.changed(1),
                false => lines.malformed(1, message),
            });
        };
        if about.lottery_id != *lottery_id {
            let title = match about.title.is_empty() {
                true => String::new(),
                false => format!(" (\"{}\")", about.title),
            };
            return Err(ReceiptsError::OtherLottery {
                path: lines.path,
                found: format!("{}{title}", about.lottery_id),
                wanted: *lottery_id,
            });
        }
        lines.columns = header.len();
        lines.check = header.iter().position(|name| name == CHECK.as_bytes());
        lines.with_secrets = header.get(OPEN_COLUMNS) == Some(HEADER[OPEN_COLUMNS].as_bytes());
        Ok(Lines { about, ..lines })
    }
}

/// Fails if a text begins like a file of receipts, also like the copy for auditors or the list of links.
pub fn refuse(text: &[u8]) -> Result<(), &'static str> {
    let text = text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text);
    let text = text.strip_prefix(b"\"").unwrap_or(text);
    let id = text.strip_prefix(HEADER[0].as_bytes());
    let id = id.and_then(|id| digits(id.get(..64)?, "").ok());
    match id.is_some() || text.starts_with(LINKS.as_bytes()) {
        true => Err("these are the secret receipts of a lottery's applicants"),
        false => Ok(()),
    }
}

/// What a header says. None if it is not a header of receipts.
fn about(header: &ByteRecord) -> Option<About> {
    let id = header.get(0)?.strip_prefix(HEADER[0].as_bytes())?;
    let lottery_id = digits(id, "").ok().map(Hash)?;
    let names: Option<Vec<&str>> = header
        .iter()
        .map(|name| std::str::from_utf8(name).ok())
        .collect();
    let names = names?;
    if names.get(1..OPEN_COLUMNS) != Some(&HEADER[1..OPEN_COLUMNS]) {
        return None;
    }
    let fact = |begins: &str| {
        let found = names.iter().find_map(|name| name.strip_prefix(begins));
        found.unwrap_or_default().to_owned()
    };
    let is_known = |name: &&str| {
        [HEADER[OPEN_COLUMNS], CHECK].contains(name)
            || FACTS.iter().any(|fact| name.starts_with(fact))
    };
    let [title, office, date] = FACTS.map(fact);
    names[OPEN_COLUMNS..].iter().all(is_known).then_some(About {
        lottery_id,
        title,
        office,
        date,
        needs_state: names.contains(&NEEDS_STATE),
    })
}

/// Whether this was a header of receipts, before a program wrote it with other delimiters or in
/// another encoding.
fn was_receipts(header: &ByteRecord) -> bool {
    let first = header.get(0).unwrap_or_default();
    let seen: Vec<u8> = first.iter().copied().filter(u8::is_ascii_graphic).collect();
    let name = b"serialin";
    let is_rewritten = header.len() == 1 || first.contains(&0);
    is_rewritten && seen.windows(name.len()).any(|part| part == name)
}

impl<R: Read> Lines<R> {
    /// Reads the next receipt. None at the end.
    pub fn next_receipt(&mut self) -> Result<Option<Receipt>, ReceiptsError> {
        self.reader.get_mut().set_limit(MAX_LINE);
        match self.reader.read_byte_record(&mut self.record) {
            // The reader has taken the limit for the end of the file.
            Ok(_) if self.reader.get_ref().limit() == 0 => {
                let line = self.record.position().map_or(0, csv::Position::line);
                Err(self.malformed(line, "the line is too long"))
            }
            Ok(false) => Ok(None),
            Ok(true) => {
                let line = self.record.position().map_or(0, csv::Position::line);
                if self.is_changed() {
                    return Err(self.changed(line));
                }
                let receipt = parse(&self.record, self.columns, self.with_secrets);
                receipt.map(Some).map_err(|what| self.malformed(line, what))
            }
            Err(error) => {
                let line = error.position().map_or(0, csv::Position::line);
                Err(self.malformed(line, error))
            }
        }
    }

    /// Whether the check letters, or in older files an identity, show a change of this line.
    fn is_changed(&self) -> bool {
        let Some(check) = self.check else {
            let identity = self.record.get(1).unwrap_or_default();
            let identity = std::str::from_utf8(identity).unwrap_or_default();
            return spreadsheet::corruption(identity) == Some(spreadsheet::ROUNDED);
        };
        let letters = check_letters(self.record.iter().take(check));
        self.record.get(check) != Some(&letters[..])
    }

    fn changed(&self, line: u64) -> ReceiptsError {
        let path = self.path.clone();
        ReceiptsError::Changed { path, line }
    }

    fn malformed(&self, line: u64, what: impl std::fmt::Display) -> ReceiptsError {
        ReceiptsError::Malformed {
            path: self.path.clone(),
            line,
            what: what.to_string(),
        }
    }
}

fn parse(record: &ByteRecord, columns: usize, with_secrets: bool) -> Result<Receipt, String> {
    if record.len() != columns {
        return Err(format!("{} fields instead of {columns}", record.len()));
    }
    let serial = std::str::from_utf8(&record[0]).ok();
    let serial = serial.and_then(|text| text.parse().ok());
    let identity = std::str::from_utf8(&record[1]);
    let identity = identity.map_err(|_| "the identity is not valid UTF-8")?;
    let holder_key = match &record[3] {
        b"" => Vec::new(),
        key => digits(key, "holder key")?.to_vec(),
    };
    let secret = record.get(OPEN_COLUMNS).filter(|_| with_secrets);
    let secret = secret.filter(|field| !field.is_empty());
    Ok(Receipt {
        serial: serial.ok_or("the serial is not a number")?,
        identity: unmarked(identity).to_owned(),
        salt: digits(&record[2], "salt")?,
        holder_key,
        holder_secret: secret.map(|s| digits(s, "holder secret")).transpose()?,
    })
}

fn digits(field: &[u8], what: &str) -> Result<[u8; 32], String> {
    let mut bytes = [0; 32];
    hex::decode_to_slice(field, &mut bytes)
        .map_err(|_| format!("the {what} is not 64 hex digits"))?;
    Ok(bytes)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs;

    use super::*;
    use crate::lottery::testing::write_list;

    const ID: Hash = Hash([0xc2; 32]);

    fn about() -> About {
        About {
            lottery_id: ID,
            ..About::default()
        }
    }

    fn header() -> String {
        format!("serial in {ID},identity,salt,holder_key\n")
    }

    #[test]
    fn auditors_get_the_receipts_without_the_secrets() {
        let folder = tempfile::tempdir().unwrap();
        let [from, to] = ["all.csv", "open.csv"].map(|name| folder.path().join(name));
        let receipt = |serial: u64, holder_secret| Receipt {
            serial,
            identity: "with, comma".to_owned(),
            salt: [3; 32],
            holder_key: vec![4; 32],
            holder_secret,
        };
        let mut file = Writer::new(File::create(&from).unwrap(), &about(), true).unwrap();
        file.line(&receipt(0, Some([5; 32]))).unwrap();
        file.line(&receipt(1, None)).unwrap();
        file.finish().unwrap();
        assert_eq!(without_secrets(&ID, &from, &to).unwrap(), 2);
        assert_eq!(
            find(&from, &ID, 0).unwrap(),
            Some(receipt(0, Some([5; 32])))
        );
        assert_eq!(find(&to, &ID, 0).unwrap(), Some(receipt(0, None)));
        let text = fs::read_to_string(&to).unwrap();
        assert!(!text.contains("05") && text.starts_with(&header()));

        fs::write(&from, text.replace("1,\"", "x,\"")).unwrap();
        let error = without_secrets(&ID, &from, &folder.path().join("third.csv")).unwrap_err();
        assert!(matches!(error, ReceiptsError::Malformed { line: 3, .. }));
    }

    #[test]
    fn what_a_spreadsheet_would_run_is_written_as_text_and_read_as_it_was() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipts.csv");
        let names = [
            "=1+1", "+86138", "-2", "@SUM(A1)", "\t=1", "\r=1", "\n=1", "＝1", "'=1", "''", "'",
            "O'Neill", "'a", "",
        ];
        write_list(&path, ID, &names);
        for record in csv::Reader::from_path(&path).unwrap().byte_records() {
            let field = String::from_utf8(record.unwrap()[1].to_vec()).unwrap();
            assert!(
                !field.starts_with(['=', '+', '-', '@', '\t', '\r', '\n', '＝']),
                "{field}"
            );
        }
        for (serial, name) in (0..).zip(names) {
            assert_eq!(find(&path, &ID, serial).unwrap().unwrap().identity, name);
        }
    }

    #[test]
    fn a_damaged_file_is_rejected_by_its_line() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipts.csv");
        let salt = "00".repeat(32);
        let good = format!("{}0,a,{salt},\n", header());
        for (text, at) in [
            (good.replace(",holder_key", ""), 1),
            (good.replace(" in ", ""), 1),
            (good.replace(&salt, "00"), 2),
            (format!("{good}x,b,{salt},\n"), 3),
            (format!("{good}1,b,{salt}\n"), 3),
            (format!("{good}1,b,{salt},zz\n"), 3),
            (format!("{good}1,b,{salt},,\n"), 3),
        ] {
            fs::write(&path, text).unwrap();
            let error = find(&path, &ID, 7).unwrap_err();
            assert!(
                matches!(error, ReceiptsError::Malformed { line, .. } if line == at),
                "{error}"
            );
        }
    }

    #[test]
    fn a_file_says_whether_receipts_need_the_state_and_stays_readable_for_older_programs() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipts.csv");
        let about = About {
            title: "Homes".to_owned(),
            office: "Registrar".to_owned(),
            date: "2026-12-21".to_owned(),
            needs_state: true,
            ..about()
        };
        let receipt = Receipt {
            serial: 0,
            identity: "a".to_owned(),
            salt: [3; 32],
            holder_key: Vec::new(),
            holder_secret: None,
        };
        let mut file = Writer::new(File::create(&path).unwrap(), &about, false).unwrap();
        file.line(&receipt).unwrap();
        file.finish().unwrap();
        assert_eq!(Lines::open(&path, &ID).unwrap().about, about);
        assert_eq!(find(&path, &ID, 0).unwrap(), Some(receipt));
        // Older programs reject columns with other beginnings, and take the first title.
        let text = fs::read_to_string(&path).unwrap();
        let header: Vec<&str> = text.lines().next().unwrap().split(',').collect();
        let titles: Vec<&&str> = header
            .iter()
            .filter(|name| name.starts_with(FACTS[0]))
            .collect();
        assert_eq!(titles, [&"lottery: Homes", &NEEDS_STATE]);

        let numbered = v1::LotteryOpen {
            first_number: 1,
            ..Default::default()
        };
        assert!(About::is_state_needed(&numbered));
        assert!(!About::is_state_needed(&v1::LotteryOpen::default()));
    }

    #[test]
    fn a_file_names_its_lottery_and_shows_what_a_spreadsheet_changed() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipts.csv");
        let about = About {
            title: "Homes, \"north\"".to_owned(),
            office: "住房局".to_owned(),
            date: "2026-12-21".to_owned(),
            ..about()
        };
        let mut file = Writer::new(File::create(&path).unwrap(), &about, true).unwrap();
        let identity = "00123456";
        let receipt = |serial: u64| Receipt {
            serial,
            identity: identity.to_owned(),
            salt: [3; 32],
            holder_key: vec![4; 32],
            holder_secret: Some([5; 32]),
        };
        file.line(&receipt(0)).unwrap();
        file.line(&receipt(1)).unwrap();
        file.finish().unwrap();
        assert_eq!(Lines::open(&path, &ID).unwrap().about, about);
        assert_eq!(find(&path, &ID, 1).unwrap(), Some(receipt(1)));

        let other = find(&path, &Hash([1; 32]), 1).unwrap_err().to_string();
        assert!(
            other.contains("(\"Homes, \"north\"\"), not of 0101"),
            "{other}"
        );

        let text = fs::read_to_string(&path).unwrap();
        let utf_16 = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (bytes, at) in [
            (text.replacen(identity, "123456", 1).into_bytes(), 2),
            (text.replace(',', ";").into_bytes(), 1),
            (text.replace(',', "\t").into_bytes(), 1),
            (utf_16, 1),
        ] {
            fs::write(&path, bytes).unwrap();
            let error = find(&path, &ID, 7).unwrap_err();
            assert!(
                matches!(error, ReceiptsError::Changed { line, .. } if line == at),
                "{error}"
            );
        }
        // These changes harm nothing.
        let harmless = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        fs::write(&path, harmless).unwrap();
        assert_eq!(find(&path, &ID, 1).unwrap(), Some(receipt(1)));
    }
}
