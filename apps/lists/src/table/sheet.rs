//! A list in a sheet of a workbook, without the parts that a person has left out.

use csv::StringRecord;

use crate::reading::{Part, Reading};
use crate::workbook::{Book, Cell, Marks, Sheet};

/// A workbook, and which of its sheets is read.
#[derive(Debug)]
pub(super) struct Workbook {
    pub book: Book,
    pub reading: Reading,
    /// Index of the sheet.
    pub at: usize,
    /// Its columns that are read. Empty ones are not, so that a stray cell does not widen every row.
    columns: Vec<u16>,
}

impl Workbook {
    /// The book must have a sheet with this index.
    pub(crate) fn new(book: Book, reading: Reading, at: usize) -> Workbook {
        let mut workbook = Workbook {
            book,
            reading,
            at,
            columns: Vec::new(),
        };
        workbook.turn_to(at);
        workbook
    }

    pub(crate) fn turn_to(&mut self, at: usize) {
        self.at = at;
        let mut columns = self.sheet().columns();
        columns.retain(|column| !self.leaves_out_column(*column));
        self.columns = columns;
    }

    pub(crate) fn sheet(&self) -> &Sheet {
        &self.book.sheets[self.at]
    }

    /// The sheets with content that are not read.
    pub(crate) fn other_sheets(&self) -> impl Iterator<Item = &Sheet> {
        let all = self.book.sheets.iter().enumerate();
        all.filter(|(at, _)| *at != self.at).map(|(_, sheet)| sheet)
    }

    pub(crate) fn leaves_out_column(&self, column: u16) -> bool {
        self.sheet().hides_column(column) && self.reading.leaves_out(Part::HiddenColumns)
    }

    /// Whether these cells, a whole row, belong to `part`.
    pub(crate) fn is_in(&self, row: &[Cell], part: Part) -> bool {
        match part {
            Part::HiddenRows => row.first().is_some_and(|it| self.sheet().hides_row(it.row)),
            Part::StruckRows => {
                let mut struck = row.iter().filter(|cell| cell.marks.has(Marks::STRUCK));
                struck.any(|cell| !self.leaves_out_column(cell.column))
            }
            _ => false,
        }
    }

    pub(crate) fn leaves_out_row(&self, row: &[Cell]) -> bool {
        let mut parts = [Part::HiddenRows, Part::StruckRows].into_iter();
        parts.any(|part| self.reading.leaves_out(part) && self.is_in(row, part))
    }

    pub(crate) fn rows(&self) -> SheetRows<'_> {
        SheetRows {
            workbook: self,
            rest: self.sheet().cells(),
            line: 0,
            keeps_breaks: false,
        }
    }
}

#[derive(Debug)]
pub(super) struct SheetRows<'a> {
    workbook: &'a Workbook,
    rest: &'a [Cell],
    /// The last line that was passed.
    line: u64,
    /// Whether line breaks within cells stay. Otherwise they are blanks.
    pub keeps_breaks: bool,
}

impl SheetRows<'_> {
    /// Reads the next row with content and the marks of its fields, and returns its line. Counts the rows
    /// without cells before it as `empty`.
    pub(crate) fn next_row(
        &mut self,
        row: &mut StringRecord,
        marks: &mut Vec<Marks>,
        empty: &mut u64,
    ) -> Option<u64> {
        let workbook = self.workbook;
        let leaves_out_unseen = workbook.reading.leaves_out(Part::HiddenCells);
        loop {
            let cells = self.rest.chunk_by(|one, next| one.row == next.row).next()?;
            self.rest = &self.rest[cells.len()..];
            let line = cells.first()?.line();
            *empty += line - self.line - 1;
            self.line = line;
            if workbook.leaves_out_row(cells) {
                continue;
            }
            row.clear();
            marks.clear();
            let is_read = |cell: &&Cell| !(leaves_out_unseen && cell.marks.has(Marks::UNSEEN));
            let mut cells = cells.iter().filter(is_read).peekable();
            for column in &workbook.columns {
                while cells.next_if(|cell| cell.column < *column).is_some() {}
                let cell = cells.next_if(|cell| cell.column == *column);
                match cell {
                    // The lines of a merged cell count once.
                    Some(cell) if self.keeps_breaks && !cell.marks.has(Marks::CONTINUED) => {
                        row.push_field(&workbook.book.lines(cell));
                    }
                    _ => row.push_field(cell.map_or("", |cell| workbook.book.text(cell))),
                }
                marks.push(cell.map_or(Marks::NONE, |cell| cell.marks));
            }
            if !row.as_slice().is_empty() {
                return Some(line);
            }
        }
    }
}
