//! What a person has decided about a list: its encoding, which sheet of a workbook it is, whether what that hides
//! counts, and which lines are skipped or confirmed.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use encoding_rs::Encoding;
use serde::{Deserialize, Serialize};

const CONFIRM: &str = "confirm";
const INCLUDE: &str = "include";
const LEAVE_OUT: &str = "leave-out";
const SHEET: &str = "sheet";
const SKIP: &str = "skip";

/// A part of a list about which a person decides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// Rows that are hidden, also by a filter.
    HiddenRows,
    /// Rows with text that is struck out.
    StruckRows,
    /// Columns that are hidden.
    HiddenColumns,
    /// Cells whose text cannot be seen: white text, a format that shows nothing, or a merged cell over them.
    HiddenCells,
    /// Formulas without a stored result. They can only be left out.
    Formulas,
    /// Number formats that cannot be applied, and conditional formats. If they are left out, those cells are
    /// read as they are stored.
    UnknownFormats,
    /// All number formats. Nobody is asked about them. Leave them out for a list that an earlier release has
    /// registered, which read 000123 as 123.
    NumberFormats,
    /// The corrections of the reader since release cb65fe7f. Nobody is asked about them. Leave them out for a
    /// list that this release has registered, which read `A-301` under the format `"A-"General` as `A-`.
    Corrections,
    /// The checks for swallowed rows, the widths of rows, and several values in one. To leave them out is to
    /// confirm every line, as for a list that was checked before.
    LineChecks,
    /// Of those, only the checks of rows with more or fewer fields than the header.
    WidthChecks,
}

impl Part {
    /// All parts.
    pub const ALL: &[Part] = &[
        Part::HiddenRows,
        Part::StruckRows,
        Part::HiddenColumns,
        Part::HiddenCells,
        Part::Formulas,
        Part::UnknownFormats,
        Part::NumberFormats,
        Part::Corrections,
        Part::LineChecks,
        Part::WidthChecks,
    ];

    /// A stable name, such as `hidden-rows`.
    pub fn key(self) -> &'static str {
        match self {
            Part::HiddenRows => "hidden-rows",
            Part::StruckRows => "struck-rows",
            Part::HiddenColumns => "hidden-columns",
            Part::HiddenCells => "hidden-cells",
            Part::Formulas => "formulas",
            Part::UnknownFormats => "unknown-formats",
            Part::NumberFormats => "number-formats",
            Part::Corrections => "corrections",
            Part::LineChecks => "line-checks",
            Part::WidthChecks => "width-checks",
        }
    }

    /// The part with this [`key`](Part::key).
    pub fn named(key: &str) -> Option<Part> {
        Part::ALL.iter().copied().find(|part| part.key() == key)
    }

    /// Whether it can be read. Other parts can only be left out.
    pub fn can_be_included(self) -> bool {
        !matches!(self, Part::Formulas | Part::UnknownFormats)
    }
}

/// A list, and what a person has decided about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListSource {
    /// The file, or `-` for standard input.
    pub path: PathBuf,
    /// The encoding of a text without a byte order mark. None: UTF-8.
    pub encoding: Option<&'static Encoding>,
    /// The other decisions.
    pub reading: Reading,
}

impl ListSource {
    /// The list in a file.
    pub fn new(path: impl Into<PathBuf>, reading: Reading) -> ListSource {
        ListSource {
            path: path.into(),
            encoding: None,
            reading,
        }
    }

    /// The same list in this encoding.
    #[must_use]
    pub fn with_encoding(mut self, encoding: Option<&'static Encoding>) -> ListSource {
        self.encoding = encoding;
        self
    }

    /// The same list with every line confirmed: to show a part of it, or after it has passed its check.
    #[must_use]
    pub fn unchecked(mut self) -> ListSource {
        self.reading = self.reading.leave_out(Part::LineChecks);
        self
    }
}

/// A list about which nothing is decided.
impl<P: Into<PathBuf>> From<P> for ListSource {
    fn from(path: P) -> ListSource {
        ListSource::new(path, Reading::default())
    }
}

/// How a workbook is read. By default nothing is decided, and a workbook that hides something is refused.
/// Other files are affected only by the lines that are skipped or confirmed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Reading {
    sheet: Option<String>,
    /// Whether each part is included.
    parts: BTreeMap<Part, bool>,
    skipped: BTreeSet<u64>,
    confirmed: BTreeSet<u64>,
}

impl Reading {
    /// The list is the sheet with this name, and other sheets are left out.
    #[must_use]
    pub fn sheet(mut self, name: impl Into<String>) -> Reading {
        self.sheet = Some(name.into());
        self
    }

    /// The part counts. This decides nothing unless it [can be included](Part::can_be_included).
    #[must_use]
    pub fn include(mut self, part: Part) -> Reading {
        self.parts
            .extend(part.can_be_included().then_some((part, true)));
        self
    }

    /// The part does not count.
    #[must_use]
    pub fn leave_out(mut self, part: Part) -> Reading {
        self.parts.insert(part, false);
        self
    }

    /// These lines below the header are not read, instead of those that were named before.
    #[must_use]
    pub fn skipping(mut self, lines: impl IntoIterator<Item = u64>) -> Reading {
        self.skipped = lines.into_iter().collect();
        self
    }

    /// The lines that are not read.
    pub fn skipped(&self) -> &BTreeSet<u64> {
        &self.skipped
    }

    /// These lines are read as they stand, beside those that were confirmed before.
    #[must_use]
    pub fn confirming(mut self, lines: impl IntoIterator<Item = u64>) -> Reading {
        self.confirmed.extend(lines);
        self
    }

    /// The lines that the user has confirmed.
    pub fn confirmed(&self) -> &BTreeSet<u64> {
        &self.confirmed
    }

    pub(crate) fn named_sheet(&self) -> Option<&str> {
        self.sheet.as_deref()
    }

    pub(crate) fn is_decided(&self, part: Part) -> bool {
        self.parts.contains_key(&part)
    }

    /// Whether the user has decided to omit this part.
    pub fn leaves_out(&self, part: Part) -> bool {
        self.parts.get(&part) == Some(&false)
    }
}

/// The form that desks store, such as `leave-out=hidden-rows,sheet=e5908de58d95`. A sheet's name may
/// have any character, so it is in hex.
impl fmt::Display for Reading {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = self.parts.iter().map(|(part, is_included)| {
            let decision = if *is_included { INCLUDE } else { LEAVE_OUT };
            format!("{decision}={}", part.key())
        });
        let sheet = self.sheet.iter();
        let sheet = sheet.map(|name| format!("{SHEET}={}", hex::encode(name)));
        let skipped = self.skipped.iter().map(|line| format!("{SKIP}={line}"));
        let confirmed = self.confirmed.iter();
        let confirmed = confirmed.map(|line| format!("{CONFIRM}={line}"));
        let all: Vec<String> = parts.chain(sheet).chain(skipped).chain(confirmed).collect();
        f.write_str(&all.join(","))
    }
}

impl FromStr for Reading {
    type Err = String;

    fn from_str(text: &str) -> Result<Reading, String> {
        let mut decisions = text.split(',').filter(|decision| !decision.is_empty());
        let read = decisions.try_fold(Reading::default(), |reading, decision| {
            Some(match decision.split_once('=')? {
                (INCLUDE, key) => reading.include(Part::named(key)?),
                (LEAVE_OUT, key) => reading.leave_out(Part::named(key)?),
                (SHEET, name) => reading.sheet(String::from_utf8(hex::decode(name).ok()?).ok()?),
                (SKIP, line) => {
                    let mut reading = reading;
                    reading.skipped.insert(line.parse().ok()?);
                    reading
                }
                (CONFIRM, line) => reading.confirming([line.parse().ok()?]),
                _ => return None,
            })
        });
        read.ok_or_else(|| format!("\"{text}\" does not say how a workbook is read"))
    }
}

impl From<Reading> for String {
    fn from(reading: Reading) -> String {
        reading.to_string()
    }
}

impl TryFrom<String> for Reading {
    type Error = String;

    fn try_from(text: String) -> Result<Reading, String> {
        text.parse()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decisions_come_back_from_their_stored_form() {
        let decided = Reading::default()
            .include(Part::StruckRows)
            .skipping([7, 9])
            .confirming([3, 8]);
        let decided = decided.leave_out(Part::Formulas).sheet("名单, a/b=#");
        let stored = "include=struck-rows,leave-out=formulas,sheet=e5908de58d952c20612f623d23,skip=7,skip=9,\
                      confirm=3,confirm=8";
        assert_eq!(decided.to_string(), stored);
        assert_eq!(stored.parse(), Ok(decided));
        assert_eq!("".parse(), Ok(Reading::default()));
        assert_eq!(
            Reading::default().include(Part::Formulas),
            Reading::default()
        );
    }
}
