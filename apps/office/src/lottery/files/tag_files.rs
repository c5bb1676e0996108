//! The files that registrar and notary exchange, so that each keeps its tag key.
//!
//! The registrar writes inner tags (`serial,inner_tag`), and the notary adds the final tags
//! (`serial,inner_tag,tag`). The first line contains the format, the chain, the lottery and the
//! number of rows. Serials ascend from 0 in the order of the list; after a correction of the roster,
//! rows can have others. Neither file contains identities.
//!
//! A malformed file is rejected with the line number. Tags are only accepted for a list if every
//! inner tag matches the person at its position, so a file for another list or order is detected.
//! Whether the notary used the right key is checked in `tag_key`, with the key itself.

use std::fmt::Display;
use std::io::{BufRead, BufReader, Read as _, Write as _};
use std::path::Path;

use cairn_client::failure::Failure;
use cairn_client::ids::parse_hash;
use cairn_client::private_file;
use cairn_files::text_file::{self, Encoding, Flaw};
use cairn_files::{FileKind, own_file};
use cairn_ledger::apps::lottery::roster::TagKey;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use rayon::prelude::*;

use super::cohort::repeats;

const INNER: &str = "cairn-inner-tags-v1";
const OUTER: &str = "cairn-tags-v1";
/// Buffer size in bytes.
const BUFFER: usize = 1 << 18;
/// A line is cut after this many bytes, and is then malformed. A valid one has at most 160.
const MAX_LINE: u64 = 1 << 10;

/// The lottery that a file belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LotteryRef {
    /// The chain id.
    pub chain_id: Hash,
    /// The lottery's id.
    pub lottery_id: Hash,
}

/// Why a file with tags was rejected.
#[derive(Debug, thiserror::Error)]
pub enum TagFileError {
    /// The file does not exist, or reading or writing failed.
    #[error("{path}: {cause}")]
    Io {
        /// Path of the file.
        path: String,
        /// The error from the operating system.
        cause: std::io::Error,
    },
    /// The file is damaged, or belongs to something else.
    #[error("{path}, line {line}: {what}")]
    Line {
        /// Path of the file.
        path: String,
        /// Line number, starting from 1.
        line: usize,
        /// What is wrong, and what to do.
        what: String,
    },
}

impl TagFileError {
    /// The failure, with its reason in Chinese.
    pub(crate) fn failure(self) -> Failure {
        let zh = match &self {
            TagFileError::Io { .. } => "无法读写登记单位和公证处交换的文件。请重新生成或索取。",
            TagFileError::Line { .. } => {
                "登记单位和公证处交换的文件已损坏，或不属于现在的名单。请登记单位重新生成文件，再交公证处处理。"
            }
        };
        Failure::failed(self.to_string()).in_chinese(zh)
    }
}

/// Applies the notary's tag key to inner tags, which gives the tags in the rows.
pub(crate) fn blind(notary_tag_key: &TagKey, inner_tags: &[[u8; 32]]) -> Vec<[u8; 32]> {
    let inner_tags = inner_tags.par_iter();
    inner_tags.map(|inner| notary_tag_key.tag(inner)).collect()
}

/// Writes the registrar's file.
pub fn write_inner(
    path: &Path,
    of: &LotteryRef,
    inner_tags: &[[u8; 32]],
) -> Result<(), TagFileError> {
    write(path, INNER, of, inner_tags, &[])
}

/// Writes the notary's file. `tags` must be as long as the inner tags.
pub fn write_outer(
    path: &Path,
    of: &LotteryRef,
    inner_tags: &[[u8; 32]],
    tags: &[[u8; 32]],
) -> Result<(), TagFileError> {
    write(path, OUTER, of, inner_tags, tags)
}

/// Reads the registrar's file, whose inner tags must all differ.
pub(crate) fn read_inner(path: &Path, of: &LotteryRef) -> Result<Vec<[u8; 32]>, TagFileError> {
    let file = Reader::open(path)?;
    let (inner_tags, _) = file.read(INNER, of)?;
    reject_repeats(path, &inner_tags)?;
    Ok(inner_tags)
}

/// Reads the notary's file, which must contain exactly these `inner_tags`, in this order.
pub(crate) fn read_outer(
    path: &Path,
    of: &LotteryRef,
    inner_tags: &[[u8; 32]],
) -> Result<Vec<[u8; 32]>, TagFileError> {
    let file = Reader::open(path)?;
    let (found, tags) = file.read(OUTER, of)?;
    let differs = found.iter().zip(inner_tags).position(|(a, b)| a != b);
    if let Some(serial) = differs {
        return Err(at(
            path,
            line_of(serial),
            "this is not the tag of the person at this position in the CSV file: the list was \
             changed or sorted since; use the CSV file from which the inner tags were created, or create \
                 them again and ask the notary for new tags; a workbook must be read with the same sheet \
                 and the same hidden parts as before",
        ));
    }
    if found.len() != inner_tags.len() {
        let (has, wanted) = (found.len(), inner_tags.len());
        return Err(at(
            path,
            1,
            format_args!(
                "the file has {has} applicants, but the CSV file has {wanted}; create the inner tags \
                 again; a workbook must be read with the same sheet and the same hidden parts as before"
            ),
        ));
    }
    reject_repeats(path, &tags)?;
    Ok(tags)
}

/// Whether the notary's file `outer` was made from the registrar's file `inner`. Fails if a file is damaged.
pub fn is_response_to(outer: &Path, inner: &Path, of: &LotteryRef) -> Result<bool, Failure> {
    let inner_tags = |path, format| -> Result<_, TagFileError> {
        let (inner_tags, _) = Reader::open(path)?.read(format, of)?;
        Ok(inner_tags)
    };
    let sent = inner_tags(inner, INNER).map_err(TagFileError::failure)?;
    Ok(inner_tags(outer, OUTER).map_err(TagFileError::failure)? == sent)
}

/// What the first line of a file with tags says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Announced {
    /// Whether the registrar wrote it, and the notary's part is missing.
    pub is_inner: bool,
    /// The lottery's id.
    pub lottery_id: Hash,
    /// Number of applicants.
    pub rows: usize,
}

/// Recognises a file with tags. None if it is another file. Its rows are not read.
pub fn announced(path: &Path) -> Option<Announced> {
    let mut file = Reader::open(path).ok()?;
    file.next_line().ok()?;
    let fields: Vec<&str> = file.text.split(',').collect();
    let [is @ (INNER | OUTER), _, lottery, rows] = fields[..] else {
        return None;
    };
    Some(Announced {
        is_inner: is == INNER,
        lottery_id: parse_hash(lottery).ok()?,
        rows: rows.parse().ok()?,
    })
}

/// Reads either file as a message of the inbox. Every line must have the form of tags.
pub(crate) fn read_message(
    path: &Path,
    chain_id: &Hash,
    announced: &Announced,
) -> Result<v1::TagsMessage, TagFileError> {
    let of = LotteryRef {
        chain_id: *chain_id,
        lottery_id: announced.lottery_id,
    };
    let format = if announced.is_inner { INNER } else { OUTER };
    let (inner_tags, tags) = Reader::open(path)?.read(format, &of)?;
    Ok(v1::TagsMessage {
        lottery_id: of.lottery_id.to_bytes(),
        inner_tags: inner_tags.concat().into(),
        tags: tags.concat().into(),
    })
}

/// Writes the file that [`read_message`] has read.
pub(crate) fn write_message(
    path: &Path,
    chain_id: &Hash,
    message: &v1::TagsMessage,
) -> Result<(), TagFileError> {
    let of = LotteryRef {
        chain_id: *chain_id,
        lottery_id: Hash::from_slice(&message.lottery_id).unwrap_or_default(),
    };
    let (inner_tags, tags) = (message.inner_tags.as_chunks().0, message.tags.as_chunks().0);
    let format = if tags.is_empty() { INNER } else { OUTER };
    write(path, format, &of, inner_tags, tags)
}

fn write(
    path: &Path,
    format: &str,
    of: &LotteryRef,
    inner_tags: &[[u8; 32]],
    tags: &[[u8; 32]],
) -> Result<(), TagFileError> {
    #[expect(
        clippy::disallowed_methods,
        reason = "a result, which does not depend on the old content"
    )]
    let written = private_file::write(path, |file| {
        let (chain, lottery, rows) = (of.chain_id, of.lottery_id, inner_tags.len());
        writeln!(file, "{format},{chain},{lottery},{rows}")?;
        for (serial, inner) in inner_tags.iter().enumerate() {
            write!(file, "{serial},{}", hex::encode(inner))?;
            match tags.get(serial) {
                Some(tag) => writeln!(file, ",{}", hex::encode(tag))?,
                None => writeln!(file)?,
            }
        }
        Ok(())
    });
    written.map_err(|cause| io(path, cause))
}

/// Tags by serial, in two columns. The second may be empty.
type Tags = (Vec<[u8; 32]>, Vec<[u8; 32]>);

struct Reader<'a> {
    path: &'a Path,
    file: Box<dyn BufRead>,
    line: usize,
    text: String,
}

impl<'a> Reader<'a> {
    fn open(path: &'a Path) -> Result<Self, TagFileError> {
        let file = own_file::open(path).map_err(|cause| io(path, cause))?;
        let mut file = BufReader::with_capacity(BUFFER, file);
        let beginning = file.fill_buf().map_err(|cause| io(path, cause))?;
        let encoding = Encoding::for_bom(beginning).map(|(encoding, _)| encoding);
        if encoding.is_none() && beginning.contains(&0) {
            return Err(at(path, 1, Flaw::ZeroByte { line: 1 }));
        }
        // An editor may have saved the file again. Other files are not held in memory.
        let is_saved =
            encoding.is_some_and(|encoding| encoding.decode(beginning).0.starts_with("cairn-"));
        let file: Box<dyn BufRead> = if is_saved {
            let bytes = FileKind::List.read_stream(file);
            let bytes = bytes.map_err(|cause| io(path, cause))?;
            let text = text_file::decode(bytes, None).map_err(|flaw| at(path, 1, flaw))?;
            Box::new(std::io::Cursor::new(text))
        } else {
            Box::new(file)
        };
        Ok(Reader {
            path,
            file,
            line: 0,
            text: String::new(),
        })
    }

    fn read(mut self, format: &str, of: &LotteryRef) -> Result<Tags, TagFileError> {
        let rows = self.head(format, of)?;
        let mut tags = Tags::default();
        for serial in 0..rows {
            if !self.next_line()? {
                return Err(self.malformed(format_args!(
                    "the file ends here, but its first line announces {rows} rows; it is \
                     incomplete: ask for it again"
                )));
            }
            self.row(serial, format, &mut tags)?;
        }
        if self.next_line()? {
            return Err(self.malformed(format_args!(
                "there are more than the {rows} rows that the first line announces"
            )));
        }
        Ok(tags)
    }

    fn head(&mut self, format: &str, of: &LotteryRef) -> Result<usize, TagFileError> {
        self.next_line()?;
        let fields: Vec<&str> = self.text.split(',').collect();
        let [is @ (INNER | OUTER), chain, lottery, rows] = fields[..] else {
            return Err(self.malformed(format_args!("this is not a file in the format {format}")));
        };
        if is != format {
            let step = if format == INNER { "inner" } else { "outer" };
            return Err(self.malformed(format_args!(
                "this is a file of {is}, but one of {format} is needed; create the {step} tags"
            )));
        }
        if chain != of.chain_id.to_string() {
            return Err(self.malformed(format_args!("the file belongs to another ledger: {chain}")));
        }
        if lottery != of.lottery_id.to_string() {
            return Err(self.malformed(format_args!(
                "the file is for another lottery, {lottery}; use the one for {}",
                of.lottery_id
            )));
        }
        rows.parse()
            .map_err(|_| self.malformed("the number of rows is not a number"))
    }

    fn row(&self, serial: usize, format: &str, tags: &mut Tags) -> Result<(), TagFileError> {
        let mut fields = self.text.split(',');
        let found = fields.next().unwrap_or_default();
        if found != serial.to_string() {
            return Err(self.malformed(format_args!(
                "expected serial {serial} here, but found \"{found}\": lines are missing, repeated \
                 or in another order"
            )));
        }
        tags.0.push(self.tag(fields.next())?);
        if format == OUTER {
            tags.1.push(self.tag(fields.next())?);
        }
        match fields.next() {
            None => Ok(()),
            Some(_) => Err(self.malformed("there are too many fields")),
        }
    }

    fn tag(&self, field: Option<&str>) -> Result<[u8; 32], TagFileError> {
        let mut tag = [0; 32];
        match field.map(|digits| hex::decode_to_slice(digits, &mut tag)) {
            Some(Ok(())) => Ok(tag),
            _ => Err(self.malformed("a tag is not 64 hex digits")),
        }
    }

    /// Reads the next line. Returns false at the end.
    fn next_line(&mut self) -> Result<bool, TagFileError> {
        self.text.clear();
        self.line += 1;
        let read = self.file.by_ref().take(MAX_LINE).read_line(&mut self.text);
        let read = read.map_err(|cause| io(self.path, cause))?;
        // Line endings may have been changed while the file was transferred.
        let kept = self.text.trim_end_matches(['\r', '\n']).len();
        self.text.truncate(kept);
        Ok(read > 0)
    }

    fn malformed(&self, what: impl Display) -> TagFileError {
        at(self.path, self.line, what)
    }
}

/// Rejects equal tags: they are the same person, and the ledger would reject the roster.
fn reject_repeats(path: &Path, tags: &[[u8; 32]]) -> Result<(), TagFileError> {
    let first = repeats(tags).into_iter().min_by_key(|(_, again)| *again);
    match first {
        None => Ok(()),
        Some((first, again)) => Err(at(
            path,
            line_of(again),
            format_args!("the same tag as in line {}", line_of(first)),
        )),
    }
}

/// The line number of a serial; the first line is the header.
fn line_of(serial: usize) -> usize {
    serial + 2
}

fn at(path: &Path, line: usize, what: impl Display) -> TagFileError {
    TagFileError::Line {
        path: path.display().to_string(),
        line,
        what: what.to_string(),
    }
}

fn io(path: &Path, cause: std::io::Error) -> TagFileError {
    let path = path.display().to_string();
    TagFileError::Io { path, cause }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs;

    use super::*;

    const OF: LotteryRef = LotteryRef {
        chain_id: Hash([0xc1; 32]),
        lottery_id: Hash([0xc2; 32]),
    };

    fn people(count: u8) -> Vec<[u8; 32]> {
        (0..count).map(|person| [person; 32]).collect()
    }

    fn notary() -> TagKey {
        TagKey::new(&[9; 32], &OF.lottery_id)
    }

    fn folder() -> (tempfile::TempDir, std::path::PathBuf) {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("tags");
        (folder, path)
    }

    #[test]
    fn two_offices_come_to_the_same_tags_as_one_machine() {
        let (_folder, path) = folder();
        let inner = people(3);
        write_inner(&path, &OF, &inner).unwrap();
        let received = read_inner(&path, &OF).unwrap();
        assert_eq!(received, inner);
        let tags = blind(&notary(), &received);
        write_outer(&path, &OF, &received, &tags).unwrap();
        assert_eq!(read_outer(&path, &OF, &inner).unwrap(), tags);
        assert_eq!(tags[2], notary().tag(&inner[2]));
    }

    #[test]
    fn a_file_that_was_changed_on_the_way_is_rejected_by_its_line() {
        let (_folder, path) = folder();
        write_inner(&path, &OF, &people(3)).unwrap();
        let good = fs::read_to_string(&path).unwrap();
        let lines: Vec<&str> = good.lines().collect();
        let joined = |order: &[usize]| {
            let lines = order.iter().map(|at| format!("{}\n", lines[*at]));
            lines.collect::<String>()
        };
        for (text, line, expected) in [
            (String::new(), 1, "not a file in the format"),
            (good.replace("inner-", ""), 1, "a file of cairn-tags-v1"),
            (good.replace("c1", "c3"), 1, "another ledger"),
            (good.replace("c2", "c3"), 1, "another lottery"),
            (good.replacen(",3\n", ",x\n", 1), 1, "not a number"),
            (joined(&[0, 2, 1, 3]), 2, "in another order"),
            (joined(&[0, 1, 1, 3]), 3, "in another order"),
            (joined(&[0, 1, 2]), 4, "it is incomplete"),
            (joined(&[0, 1, 2, 3, 3]), 5, "there are more than"),
            (good.replacen("0,00", "0,0", 1), 2, "64 hex digits"),
            (good.replacen("\n1,", "\n1,,", 1), 3, "64 hex digits"),
            (good.replace("0101", "0000"), 3, "the same tag as in line 2"),
        ] {
            fs::write(&path, &text).unwrap();
            let error = read_inner(&path, &OF).unwrap_err();
            let TagFileError::Line {
                line: at, ref what, ..
            } = error
            else {
                panic!("{error}");
            };
            assert!(
                at == line && what.contains(expected),
                "{error}: {expected}, {line}"
            );
        }
        fs::write(&path, good.replace('\n', "\r\n")).unwrap();
        assert_eq!(read_inner(&path, &OF).unwrap(), people(3));
    }

    #[test]
    fn tags_of_another_list_are_rejected_by_the_first_line_that_differs() {
        let (_folder, path) = folder();
        let inner = people(4);
        let tags = blind(&notary(), &inner);
        write_outer(&path, &OF, &inner, &tags).unwrap();
        let mut sorted_otherwise = inner.clone();
        sorted_otherwise.swap(1, 2);
        for (list, expected) in [(&sorted_otherwise[..], "line 3"), (&inner[..3], "line 1")] {
            let error = read_outer(&path, &OF, list).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
        let mut twice = tags.clone();
        twice[3] = twice[0];
        write_outer(&path, &OF, &inner, &twice).unwrap();
        let error = read_outer(&path, &OF, &inner).unwrap_err().to_string();
        assert!(
            error.contains("line 5: the same tag as in line 2"),
            "{error}"
        );
    }
}
