//! `cairn kv put`: puts a value, or a list of values, under the author's names.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::path::{Path, PathBuf};

use cairn_client::cause_key::OLD_ANSWER;
use cairn_client::file::FileKind;
use cairn_client::file::text_file::Flaw;
use cairn_client::key_file;
use cairn_client::kv::{self, Action, CallOptions, ListOptions, Mode, Put, Row, Write};
use cairn_client::session::Session;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_lists::{scanner, table};
use cairn_office::code::codes_file;
use cairn_office::kv::{Headings, JOIN_COLUMNS, List, Previous};
use cairn_office::lottery::files::receipt_file::ReceiptFile;
use cairn_office::lottery::files::receipts;
use clap::ArgGroup;

use super::outcomes::{Gone, Outcomes};
use super::writing::Writing;
use crate::exit::Failure;
use crate::global::Global;
use crate::list::{Workbook, with_sheet_flag};
use crate::output::{self, many};
use crate::progress;

/// `cairn kv put`
#[derive(Debug, clap::Args)]
// There is no default for the readers, because what is public cannot be erased.
#[command(
    group(ArgGroup::new("source").required(true).args(["value", "file", "from"])),
    group(ArgGroup::new("readers").required(true).args(["public", "restricted"])),
    // clap would print the value before the name.
    override_usage = "cairn kv put [OPTIONS] --key <FILE> <--public|--restricted> \
                      <NAME VALUE|NAME --file <FILE>|--from <LIST>>"
)]
pub struct Args {
    /// The name to write
    #[arg(required_unless_present = "from", conflicts_with = "from")]
    name: Option<String>,
    /// The value, as text
    #[arg(allow_negative_numbers = true)]
    value: Option<String>,
    /// Read the value from this file, byte for byte. Pass - to read standard input
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Write many values from a workbook or CSV file that has a name and a value in each row. The file can
    /// also have a column if_version. Pass - to read a CSV list from standard input
    #[arg(long, value_name = "LIST")]
    from: Option<PathBuf>,
    /// Make the name and the value public. A public value can never be erased
    #[arg(long)]
    public: bool,
    /// Restrict the value to you, your approver, auditors and node operators. A restricted value can be erased
    #[arg(long)]
    restricted: bool,
    /// Compare-and-swap: write only if N is the latest version. Pass 0 for a name that must be new. The command
    /// succeeds only if it writes the next version itself, even if the name already has this value
    #[arg(long, value_name = "N", conflicts_with = "from")]
    if_version: Option<u64>,
    /// Also delete this name, in the same transaction. You can repeat the flag
    #[arg(long, value_name = "NAME")]
    delete: Vec<String>,
    /// Why the names of --delete are deleted. The reason is as public as each value that you delete
    #[arg(long, value_name = "TEXT", requires = "delete")]
    reason: Option<String>,
    #[command(flatten)]
    writing: Writing,
    /// Write the list in one transaction, so that either all changed rows are written or none. At most 1,000
    /// rows can change
    #[arg(long, conflicts_with = "name")]
    atomic: bool,
    /// Write a list without asking for confirmation in a terminal
    #[arg(long)]
    yes: bool,
    /// Read your restricted values to compare them with the new values, including values that you wrote with
    /// an earlier key. The node must use TLS or run on this machine
    #[arg(long)]
    read_own: bool,
    /// The column of the list that contains the names (default: name)
    #[arg(long, value_name = "HEADING", conflicts_with = "name")]
    name_column: Vec<String>,
    /// The column of the list that contains the values (default: value). If you repeat the flag, each value
    /// is a JSON object with the column headings as keys
    #[arg(long, value_name = "HEADING", conflicts_with = "name")]
    value_column: Vec<String>,
    /// The list that you wrote last time. The command skips rows that are the same in both lists. It also
    /// does not write a changed row if someone has written a different value to that name since then
    #[arg(long, value_name = "LIST", conflicts_with = "name")]
    previous: Option<PathBuf>,
    /// The sheet to read in the previous list (default: the same as --sheet)
    #[arg(long, value_name = "NAME", requires = "previous")]
    previous_sheet: Option<String>,
    /// Let rows without if_version or listed_version replace any value, even a value that is newer than the
    /// list. A deleted name stays deleted
    #[arg(long, conflicts_with_all = ["name", "previous"])]
    overwrite: bool,
    /// Create a name even if it looks like an existing name, for example one that differs only in the kind of
    /// space
    #[arg(long)]
    allow_confusable: bool,
    /// Write restricted values even if the ledger has no granters and therefore can never erase the values
    #[arg(long)]
    allow_unerasable: bool,
    /// Comma-separated line numbers to skip, such as titles and totals
    #[arg(
        long,
        value_name = "LINES",
        value_delimiter = ',',
        conflicts_with = "name"
    )]
    skip_lines: Vec<u64>,
    #[command(flatten)]
    workbook: Workbook,
}

impl Args {
    /// Puts the values, or shows what that would do.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        if self.from.is_some() && !self.atomic && self.has_other_rows() {
            let message = "--delete and --require need a transaction; add --atomic";
            return Err(Failure::usage(message));
        }
        let dry_run = self.writing.dry_run;
        let key = key_file::author(&self.writing.key)?;
        let (mut list, previous) = match &self.from {
            Some(path) => self.lists(path)?,
            None => (self.single()?, None),
        };
        list.notes.iter().for_each(output::note);
        if self.from.is_some() && !dry_run && !self.yes && output::is_interactive() {
            self.confirm(&list.writes)?;
        }
        self.add_other_rows(&mut list.writes)?;
        let session = self.writing.connect(global).await?;
        let options = self.options();
        let call = self
            .writing
            .run(global, &session, &list.writes, &key, options, self.read_own);
        let decided = call.await;
        let mut run = decided.map_err(|failure| {
            let lacks_version = self.from.is_none() && self.if_version.is_none();
            if lacks_version && failure.cause_key() == OLD_ANSWER {
                let advice = "a put with --if-version needs no recent certificate";
                return failure.map(|message| format!("{message}; {advice}"));
            }
            failure
        })?;
        let gone = match previous {
            Some(previous) => Some(Gone::Previous(unlisted(previous.names, &list))),
            None if dry_run && self.from.is_some() => {
                let own_key = self.read_own.then_some(&key as &dyn Signer);
                let author = &run.report.author;
                Some(gone_from_register(global, &session, author, own_key, &list).await)
            }
            None => None,
        };

        let over_quota = run.over_quota.take();
        let outcomes = Outcomes::new(&list, &run, gone, dry_run);
        if self.from.is_some() || list.writes.len() > 1 {
            outcomes.print_list(global);
        } else {
            outcomes.print_single(global);
        }
        if !self.read_own {
            advise_reading(&run.report.rows);
        }
        outcomes.check()?;
        over_quota.map_or(Ok(()), Err)
    }

    /// Shows the first rows, and asks whether to put the list. Text in another encoding can be valid UTF-8, and only
    /// a person sees that it is nonsense.
    fn confirm(&self, writes: &[Write]) -> Result<(), Failure> {
        let is_ascii = |write: &&Write| write.put.name.is_ascii() && write.put.value.is_ascii();
        let rows = table::sample(writes, is_ascii)
            .into_iter()
            .map(|write| output::line(&write.put.name, String::from_utf8_lossy(&write.put.value)));
        output::note_table(&Vec::from_iter(rows));
        output::note(
            "If these rows look wrong, answer no, and specify the list's encoding with --encoding.",
        );
        let rows = many(writes.len() as u64, "row");
        let question = if self.public {
            format!("Publish this list of {rows}? Public values can never be erased.")
        } else {
            format!("Put this list of {rows} as restricted values?")
        };
        if output::ask(&question) {
            Ok(())
        } else {
            Err(Failure::failed("nothing was put"))
        }
    }

    fn options(&self) -> CallOptions {
        let mode = if self.atomic || self.has_other_rows() {
            Mode::Transaction
        } else if self.from.is_some() {
            Mode::List
        } else {
            Mode::Single
        };
        CallOptions {
            mode,
            allow_confusable: self.allow_confusable,
            allow_unerasable: self.allow_unerasable,
            ..self.writing.options()
        }
    }

    /// Whether the command has deletions or conditions beside its values.
    fn has_other_rows(&self) -> bool {
        !self.delete.is_empty() || self.writing.has_conditions()
    }

    fn add_other_rows(&self, writes: &mut Vec<Write>) -> Result<(), Failure> {
        let reason = self.reason.clone().unwrap_or_default();
        let deletion = |name: &String| Write::deletion(name.clone(), reason.clone(), None);
        writes.extend(self.delete.iter().map(deletion));
        self.writing.add_conditions(writes)
    }

    fn lists(&self, path: &Path) -> Result<(List, Option<Previous>), Failure> {
        if self.name_column.len() > 1 {
            let message = format!("--name-column takes one column; {JOIN_COLUMNS}");
            return Err(Failure::usage(message));
        }
        let headings = Headings {
            name: self.name_column.first().cloned(),
            values: self.value_column.clone(),
        };
        let mut source = self.workbook.of(path);
        source.reading = source.reading.skipping(self.skip_lines.clone());
        let mut list = List::read(&source, &headings, self.public)?;
        if self.overwrite {
            list.overwrite();
        }
        let Some(path) = &self.previous else {
            return Ok((list, None));
        };
        let source = match &self.previous_sheet {
            Some(sheet) => self.workbook.of_sheet(path, Some(sheet)),
            None => self.workbook.of(path),
        };
        let previous = Previous::read(source, &headings);
        let previous = previous.map_err(|failure| with_sheet_flag(failure, "--previous-sheet"))?;
        for write in &mut list.writes {
            write.basis = previous.basis(&write.put.name);
        }
        Ok((list, Some(previous)))
    }

    /// The one value, as a list.
    fn single(&self) -> Result<List, Failure> {
        if self.value.as_deref() == Some("-") {
            let message = "to read the value from standard input, pass --file -. To put the text \
                           \"-\", pass it that way, too";
            return Err(Failure::usage(message.to_owned()));
        }
        let value = match &self.file {
            Some(path) => without_secret(path)?,
            None => self.value.clone().unwrap_or_default().into_bytes(),
        };
        let put = Put {
            name: self.name.clone().unwrap_or_default(),
            value: value.into(),
            is_public: self.public,
            if_version: self.if_version,
        };
        put.check().map_err(Failure::usage)?;
        Ok(List {
            writes: vec![put.into()],
            left_out: Vec::new(),
            notes: Vec::new(),
        })
    }
}

/// The content of a file, unless that is a key, or has applicants' receipts or issued health codes. The operators of
/// all nodes can read even a restricted value.
fn without_secret(path: &Path) -> Result<Vec<u8>, Failure> {
    let is_input = path == Path::new("-");
    let name = if is_input {
        Path::new("standard input")
    } else {
        path
    }
    .display();
    let refused = |what: &dyn Display| Failure::failed(format!("{name}: {what}; nothing was put"));
    let bytes = scanner::read(path, FileKind::Value).map_err(|error| refused(&error))?;
    Flaw::refuse_key(&bytes).map_err(|flaw| refused(&flaw))?;
    receipts::refuse(&bytes).map_err(|what| refused(&what))?;
    let text = String::from_utf8_lossy(&bytes);
    let headings = text
        .lines()
        .next()
        .unwrap_or_default()
        .split([',', ';', '\t']);
    codes_file::refuse(headings).map_err(|what| refused(&what))?;
    match ReceiptFile::parse(&bytes).is_ok() {
        true => Err(refused(&"this is an applicant's secret receipt")),
        false => Ok(bytes),
    }
}

/// Those of these names that the list lacks.
fn unlisted(mut names: BTreeSet<String>, list: &List) -> Vec<String> {
    let rows = list.writes.iter();
    for write in rows.filter(|write| write.action != Action::Check) {
        names.remove(&write.put.name);
    }
    names.into_iter().collect()
}

/// A failure is only told, because the real run does not list the register, and would not have it.
async fn gone_from_register(
    global: &Global,
    session: &Session,
    author: &Hash,
    own_key: Option<&dyn Signer>,
    list: &List,
) -> Gone {
    let mut options = ListOptions::default();
    options.own_key = own_key;
    // The output says what the listing rests on.
    options.trust_one_index = true;
    let bar = progress::bar(global, 0, "entries");
    let listing = kv::list(session, author, options, &bar).await;
    bar.finish();
    match listing {
        Ok(listing) => {
            let names = unlisted(listing.values.keys().cloned().collect(), list);
            Gone::Register(names, Box::new(listing))
        }
        Err(failure) => Gone::Unknown(failure.to_string()),
    }
}

/// Names `--read-own` if latest values could not be compared, so that rows are held back or recorded again.
fn advise_reading(rows: &[Row]) {
    let unread = rows.iter().filter(|row| row.is_uncompared).count() as u64;
    if unread > 0 {
        output::note(format_args!(
            "note: an earlier key has signed the latest version of {}, which is restricted; to compare such values, \
             add --read-own",
            many(unread, "name")
        ));
    }
}
