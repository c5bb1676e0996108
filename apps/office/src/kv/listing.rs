//! Writes present values as a CSV file that a person can edit in a spreadsheet program, and put again.
//!
//! A field gets an apostrophe in front if that program or the reader of lists could change or doubt it. In a file
//! with the column `listed_version`, the reader removes exactly one, and takes the rest as it is.

use std::io;

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::remedy::Remedy;
use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::entered::Cell;
use cairn_lists::spreadsheet::{corruption_of_text, may_be_converted};

use super::columns::{LISTED_VERSION, NAME, RESTRICTED_VALUE, VALUE};
use super::doubts::damage_of_name;

/// Excel cuts a cell after this many UTF-16 units.
const MAX_CELL: usize = 32_767;

/// Why a value would not come back from the file, if it would not.
pub fn why_unlisted(value: &[u8]) -> Option<&'static str> {
    let Ok(text) = str::from_utf8(value) else {
        return Some("it is not text");
    };
    let is_lost = |c: char| {
        c.is_control() && !matches!(c, '\n' | '\t') || matches!(c, '\u{fffe}' | '\u{ffff}')
    };
    if text.contains(is_lost) {
        return Some("it has a carriage return or another control character");
    }
    (text.encode_utf16().count() >= MAX_CELL)
        .then_some("it is too long for a cell of a spreadsheet")
}

/// A value that is not in the file.
#[derive(Debug)]
pub struct Unlisted {
    /// Its name.
    pub name: String,
    /// The result of [`why_unlisted`].
    pub why: &'static str,
}

/// Fails if a file lacks any values, and lists them.
pub fn check_complete(unlisted: &[Unlisted]) -> Result<(), Failure> {
    if unlisted.is_empty() {
        return Ok(());
    }
    let lines = unlisted
        .iter()
        .map(|Unlisted { name, why }| format!("\n  \"{name}\" is omitted, because {why}"));
    let lines = String::from_iter(lines);
    let message = format!("the file lacks these values:{lines}");
    Err(Failure::failed(message)
        .because(Cause::Incomplete)
        .with_remedy(Remedy::ReadEachName))
}

/// The content of such a file.
#[derive(Debug)]
pub struct ListingFile(CsvWriter<Vec<u8>>);

impl ListingFile {
    /// Begins a file of public values, or of restricted ones.
    pub fn new(is_public: bool, has_links: bool) -> io::Result<ListingFile> {
        let mut lines = CsvWriter::for_people(Vec::new())?;
        let value = if is_public { VALUE } else { RESTRICTED_VALUE };
        let header = [NAME, value, LISTED_VERSION].into_iter();
        lines.row(header.chain(has_links.then_some("link")))?;
        Ok(ListingFile(lines))
    }

    /// Adds a value that [`why_unlisted`] lets pass.
    pub fn add(
        &mut self,
        name: &str,
        value: &str,
        version: u64,
        link: Option<&str>,
    ) -> io::Result<()> {
        let is_doubtful = damage_of_name(Cell::typed(name)).is_some();
        self.0.push_marked(name, is_doubtful || needs_mark(name));
        self.0.push_marked(value, needs_mark(value));
        self.0.push(&version.to_string());
        self.0.row(link)
    }

    /// The bytes of the file.
    pub fn finish(self) -> io::Result<Vec<u8>> {
        self.0.finish()
    }
}

/// The writer marks formulas and apostrophes by itself.
fn needs_mark(text: &str) -> bool {
    may_be_converted(text)
        || corruption_of_text(text).is_some()
        || text.trim() != text
        // These could be the traces of a stray quotation mark.
        || text.contains('\n')
        || text.matches('"').count() % 2 == 1
}
