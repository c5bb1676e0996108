//! The rows of a list, from a text file or a sheet.

use std::collections::BTreeSet;

use cairn_ledger::apps::spelling::name::name;
use csv::StringRecord;

use super::error::TableError;
use super::header::Header;
use super::sheet::SheetRows;
use super::text::TextRows;
use crate::entered::Cell;
use crate::spreadsheet::unmarked_number;
use crate::totals;
use crate::workbook::Marks;

#[derive(Debug)]
pub(super) enum Origin<'a> {
    Text(Box<TextRows<'a>>),
    Sheet(SheetRows<'a>),
}

/// An iterator over the rows of a table.
#[derive(Debug)]
pub struct Rows<'a> {
    origin: Origin<'a>,
    header: &'a Header,
    /// For each column, its name and its name without that of its group, both normalised.
    names: Vec<Vec<String>>,
    /// Whether the header names several columns.
    has_several: bool,
    /// Those of the last row. Empty in a text file.
    pub(super) marks: Vec<Marks>,
    pub(super) empty: u64,
    /// Lines that are left out.
    skipped: BTreeSet<u64>,
    /// Whether numbers keep the apostrophe that marks them as text.
    keeps_marks: bool,
}

impl<'a> Rows<'a> {
    pub(super) fn new(origin: Origin<'a>, header: &'a Header) -> Rows<'a> {
        Rows {
            origin,
            header,
            names: header.names.iter().map(|it| spellings(it)).collect(),
            has_several: header.named() > 1,
            marks: Vec::new(),
            empty: 0,
            skipped: BTreeSet::new(),
            keeps_marks: false,
        }
    }

    /// Leaves out these lines, too, from here on.
    pub(super) fn skipping(mut self, lines: impl IntoIterator<Item = u64>) -> Rows<'a> {
        self.skipped.extend(lines);
        self
    }

    /// Keeps the line breaks in the cells of a workbook, as a text file does.
    pub(super) fn with_breaks(mut self) -> Rows<'a> {
        if let Origin::Sheet(rows) = &mut self.origin {
            rows.keeps_breaks = true;
        }
        self
    }

    /// Leaves all apostrophes to the caller.
    pub(super) fn with_marks(mut self) -> Rows<'a> {
        self.keeps_marks = true;
        self
    }

    /// Reads the next non-empty row, and returns its first line number, starting from 1.
    pub fn next_row(&mut self, row: &mut StringRecord) -> Result<Option<u64>, TableError> {
        loop {
            let line = match &mut self.origin {
                Origin::Text(rows) => rows.next_row(row, &mut self.empty)?,
                Origin::Sheet(rows) => rows.next_row(row, &mut self.marks, &mut self.empty),
            };
            if line.is_some_and(|line| self.skipped.contains(&line)) {
                continue;
            }
            // Cairn marks such numbers in a list that people edit and hand in again.
            if !self.keeps_marks && row.as_slice().contains('\'') {
                *row = row.iter().map(unmarked_number).collect();
            }
            return Ok(line);
        }
    }

    /// Number of rows that contained only delimiters. Spreadsheet programs write them below a
    /// table.
    pub fn empty(&self) -> u64 {
        self.empty
    }

    /// A field of the `row` that was read last, for the checks of [`entered`](crate::entered).
    pub fn cell<'r>(&self, row: &'r StringRecord, column: usize) -> Cell<'r> {
        let text = row.get(column).unwrap_or_default();
        let names = self.names.get(column).map_or(&[][..], Vec::as_slice);
        Cell {
            text,
            is_date: self.has(column, Marks::DATE),
            is_header: is_among(names, text),
            is_title: self.is_title(row),
        }
    }

    /// Whether a stray quotation mark has joined cells or lines in the `row` that was read last.
    pub(super) fn has_stray_quote(&self, row: &StringRecord) -> bool {
        // A spreadsheet program has removed the stray mark, and the one that it took for the end.
        let is_left = |field: &str, joints: &[char]| {
            field.matches('"').count() % 2 == 1 && field.contains(joints)
        };
        let has_one = |joints: &[char]| row.iter().any(|field| is_left(field, joints));
        let has_marks = row.as_slice().contains('"');
        match &self.origin {
            Origin::Text(rows) => rows.has_stray_quote() || has_marks && has_one(&['\n']),
            Origin::Sheet(_) => has_marks && has_one(&['\n', ',', ';', '\t']),
        }
    }

    fn has(&self, column: usize, marks: Marks) -> bool {
        self.marks.get(column).is_some_and(|it| it.has(marks))
    }

    /// Whether the row has one value, which is merged over other columns or reads like a title.
    fn is_title(&self, row: &StringRecord) -> bool {
        let is_own = |(at, field): &(usize, &str)| {
            !field.trim().is_empty() && !self.has(*at, Marks::CONTINUED)
        };
        let mut values = row.iter().enumerate().filter(is_own);
        let (Some((at, text)), None) = (values.next(), values.next()) else {
            return false;
        };
        // In some forms, all cells of a column are merged.
        let is_wide = self.has(at, Marks::WIDE) && self.header.is_wide.get(at) != Some(&true);
        is_wide || totals::is_title(text, self.has_several)
    }
}

/// The name of a column may begin with that of its group.
fn spellings(column: &str) -> Vec<String> {
    let own = column.rsplit_once(' ').map(|(_, own)| own);
    let all = [column]
        .into_iter()
        .chain(own.filter(|own| !own.is_ascii()));
    all.map(name).filter(|it| !it.is_empty()).collect()
}

/// Whether a value is one of these names, after the widest normalisation that an identity gets. In joined
/// files, a header begins with a byte order mark, which also keeps its quotation marks from being removed.
fn is_among(names: &[String], value: &str) -> bool {
    // Normalising takes time, and most values have digits, unlike most names.
    let has_digit = |text: &str| text.bytes().any(|byte| byte.is_ascii_digit());
    let may_be = |it: &String| has_digit(it) || !has_digit(value);
    names.iter().any(may_be) && names.contains(&name(value))
}
