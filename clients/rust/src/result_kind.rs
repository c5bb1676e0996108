//! Which file a result may replace: an empty file, or an earlier result of the same kind.
//!
//! Users choose the names of results, so an existing file is recognised by its content. Any other file stays, because
//! it may be the only copy of something. `irreplaceable` additionally protects some files from their own kind.

use std::io::Read as _;
use std::path::Path;

use cairn_files::own_file;

use crate::failure::Failure;
use crate::file;
use crate::irreplaceable::Irreplaceable;

/// A kind is recognised within so many bytes.
const BEGINNING: u64 = 4_096;

/// A kind of result.
#[derive(Debug, Clone, Copy)]
pub enum ResultKind {
    /// A text that begins with `-----BEGIN` and this label.
    Labelled(&'static str),
    /// A file that begins with these bytes, in upper or lower case.
    Prefixed(&'static [u8]),
    /// A CSV file whose first columns have these headings.
    List(&'static [&'static str]),
    /// A file that the step checks and continues.
    Continued(Irreplaceable),
    /// A file that this function accepts.
    Recognised(fn(&Path) -> bool),
}

impl ResultKind {
    /// A proof file.
    pub const PROOF: ResultKind = ResultKind::Labelled("CAIRN PROOF");
    /// A draft.
    pub const DRAFT: ResultKind = ResultKind::Labelled("CAIRN DRAFT");

    fn matches(self, path: &Path, beginning: &[u8]) -> bool {
        let text = beginning
            .strip_prefix("\u{feff}".as_bytes())
            .unwrap_or(beginning);
        match self {
            ResultKind::Labelled(label) => {
                text.starts_with(format!("-----BEGIN {label}-----").as_bytes())
            }
            ResultKind::Prefixed(prefix) => {
                (text.get(..prefix.len())).is_some_and(|found| found.eq_ignore_ascii_case(prefix))
            }
            ResultKind::List(headings) => {
                let text = String::from_utf8_lossy(text);
                let cells = text.lines().next().unwrap_or_default().split(',');
                Vec::from_iter(cells.map(|cell| cell.trim_matches('"'))).starts_with(headings)
            }
            ResultKind::Continued(kind) => {
                Irreplaceable::at(path).is_ok_and(|found| found == Some(kind))
            }
            ResultKind::Recognised(is_of_kind) => is_of_kind(path),
        }
    }
}

/// Fails if `path` is a file with content that is of none of these kinds.
pub fn expect_replaceable(path: &Path, kinds: &[ResultKind]) -> Result<(), Failure> {
    if !path.is_file() || file::is_stream(path) {
        return Ok(());
    }
    let mut beginning = Vec::new();
    let read = own_file::open(path).and_then(|old| old.take(BEGINNING).read_to_end(&mut beginning));
    read.map_err(|error| file::failed("read", path, &error))?;
    if beginning.is_empty() || kinds.iter().any(|kind| kind.matches(path, &beginning)) {
        return Ok(());
    }
    if let Ok(Some(known)) = Irreplaceable::at(path) {
        return Err(file::failed("write", path, &known.error()));
    }
    Err(Failure::failed(format!(
        "{} exists and is not an earlier result of this kind, so it was not replaced; choose another file, or delete \
         that one",
        path.display()
    ))
    .in_chinese("这个文件已经存在，不能覆盖。请另选一个文件。"))
}
