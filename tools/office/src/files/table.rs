//! Reads tables that people provide: applicants, identity documents, codes.
//!
//! Titles above the header are skipped, and so are empty rows. Rows are identified by the line number
//! that an editor shows. Files are decoded in `encoding`. What a valid value is depends on the column
//! and is checked by the caller.

use std::path::Path;

use cairn_ledger::spelling::plain;
use csv::StringRecord;

use crate::files::encoding::{Encoding, NoText, decode};
use crate::files::scanner;
use crate::files::workbook::{self, WorkbookError};

/// Possible field delimiters. The one that occurs most often in the header is used.
const DELIMITERS: [char; 3] = [',', '\t', ';'];
/// Number of rows among which the header is searched.
const HEADER_ROWS: usize = 20;
/// Number of values to show if the encoding is a guess.
const SHOWN: usize = 3;

/// Why a file cannot be read. Invalid rows are reported separately.
#[derive(Debug, thiserror::Error)]
pub enum TableError {
    /// The file does not exist or cannot be read.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// The file is not text.
    #[error(transparent)]
    NoText(#[from] NoText),
    /// The file is a workbook, and its list cannot be read.
    #[error(transparent)]
    Workbook(#[from] WorkbookError),
    /// The file is not UTF-8. GB18030 is possible, but many other files are also valid GB18030.
    #[error(
        "this is not UTF-8; read as GB18030, the column \"{column}\" begins with {values}. If these \
         are wrong, save the file as \"CSV UTF-8\""
    )]
    Guessed {
        /// A column whose values show whether the guess is right.
        column: String,
        /// The first values of that column.
        values: String,
    },
    /// The file has no header.
    #[error("the file is empty; a line above the list must name the columns")]
    Empty,
    /// The header lacks a required column.
    #[error("there is no column \"{wanted}\"; the file{read_as} has: {present}")]
    ColumnMissing {
        /// The name of the required column.
        wanted: String,
        /// The assumed encoding, if it is a guess.
        read_as: &'static str,
        /// The column names in the header.
        present: String,
    },
    /// The header contains a column twice.
    #[error("the column \"{0}\" appears twice; rename one of them")]
    ColumnTwice(String),
    /// A quoted field is not closed, so the following lines cannot be separated.
    #[error("the quotation mark in line {0} is not closed")]
    NotClosed(u64),
    /// The CSV parser reported an error.
    #[error(transparent)]
    Csv(#[from] csv::Error),
}

/// A decoded file, with `\n` as line ending, and its header.
#[derive(Debug)]
pub struct Table {
    text: String,
    delimiter: u8,
    /// Number of rows above the header.
    above: usize,
    header: Vec<String>,
    guessed: bool,
}

impl Table {
    /// Reads a file, or standard input (`-`), in the encoding `named`, or detects the encoding.
    pub fn read(path: &Path, named: Option<Encoding>) -> Result<Table, TableError> {
        Table::from_bytes(&scanner::read(path)?, named)
    }

    /// Decodes the content of a file, like [`Table::read`].
    pub fn from_bytes(bytes: &[u8], named: Option<Encoding>) -> Result<Table, TableError> {
        let is_workbook = workbook::is_workbook(bytes);
        let (text, guessed) = match is_workbook {
            true => (workbook::read(bytes)?, false),
            false => decode(bytes, named)?,
        };
        let text = match text.contains('\r') {
            true => text.replace("\r\n", "\n").replace('\r', "\n"),
            false => text,
        };
        let first_line = text.trim_start_matches('\n').lines().next();
        let first_line = first_line.ok_or(TableError::Empty)?;
        let stated = stated_delimiter(first_line).filter(|_| !is_workbook);
        let count = |delimiter: &char| first_line.matches(*delimiter).count();
        // `max_by_key` returns the last of equal elements, so the comma, the most common delimiter,
        // wins a tie.
        let delimiter = DELIMITERS.into_iter().rev().max_by_key(count);
        let delimiter = delimiter.filter(|_| !is_workbook);
        let delimiter = delimiter.map_or(b',', |delimiter| delimiter as u8);
        let mut table = Table {
            text,
            delimiter: stated.unwrap_or(delimiter),
            above: usize::from(stated.is_some()),
            header: Vec::new(),
            guessed,
        };
        let first = table.first_rows()?;
        table.header = first
            .into_iter()
            .nth(table.above)
            .ok_or(TableError::Empty)?;
        Ok(table)
    }

    /// Takes the first row that names all `wanted` columns as the header, because lists often have
    /// a title above it. If there is none, the header is the first row that has several names.
    pub fn headed(mut self, wanted: &[&str]) -> Table {
        let has_all = |names: &[String]| wanted.iter().all(|name| !places(names, name).is_empty());
        if has_all(&self.header) {
            return self.confirmed_by(wanted);
        }
        let (stated, above) = (self.delimiter, self.above);
        let others = DELIMITERS.map(|delimiter| delimiter as u8).into_iter();
        for delimiter in [stated].into_iter().chain(others) {
            self.delimiter = delimiter;
            // With another delimiter, a quotation mark may seem to be open.
            let rows = self.first_rows().unwrap_or_default();
            let mut rows = rows.into_iter().enumerate().skip(above);
            if let Some((above, header)) = rows.find(|(_, names)| has_all(names)) {
                (self.above, self.header) = (above, header);
                return self.confirmed_by(wanted);
            }
        }
        self.delimiter = stated;
        let several = |names: &[String]| names.iter().filter(|name| !name.is_empty()).count() > 1;
        let rows = self.first_rows().unwrap_or_default();
        let mut rows = rows.into_iter().enumerate().skip(above);
        if let Some((above, header)) = rows.find(|(_, names)| several(names)) {
            (self.above, self.header) = (above, header);
        }
        self
    }

    /// The table, whose header has the columns `named`. A Chinese name among them confirms a guessed
    /// encoding: in any other one, its bytes would be other characters.
    fn confirmed_by(mut self, named: &[&str]) -> Table {
        self.guessed &= named.iter().all(|name| plain(name).is_ascii());
        self
    }

    /// The rows among which the header is.
    fn first_rows(&self) -> Result<Vec<Vec<String>>, TableError> {
        if let Some(line) = unclosed_quote(&self.text, self.delimiter) {
            return Err(TableError::NotClosed(line));
        }
        let mut rows = self.rows();
        let mut row = StringRecord::new();
        let mut first = Vec::new();
        while first.len() < HEADER_ROWS && rows.next_row(&mut row)?.is_some() {
            first.push(row.iter().map(|name| name.trim().to_owned()).collect());
        }
        Ok(first)
    }

    /// Number of columns in the header.
    pub fn width(&self) -> usize {
        self.header.len()
    }

    /// The names of the columns.
    pub fn header(&self) -> &[String] {
        &self.header
    }

    /// Whether the header contains `column`.
    pub fn has(&self, column: &str) -> bool {
        !places(&self.header, column).is_empty()
    }

    /// The index of the column `wanted`.
    pub fn column(&self, wanted: &str) -> Result<usize, TableError> {
        let mut places = places(&self.header, wanted).into_iter();
        match (places.next(), places.next()) {
            (Some(place), None) => Ok(place),
            (Some(_), Some(_)) => Err(TableError::ColumnTwice(wanted.to_owned())),
            (None, _) => Err(TableError::ColumnMissing {
                wanted: wanted.to_owned(),
                read_as: if self.guessed {
                    ", read as GB18030,"
                } else {
                    ""
                },
                present: self.header.join(", "),
            }),
        }
    }

    /// The index of the main column. If the encoding is a guess, fails and shows the first values of
    /// a column, so that the user can confirm it. That is the main column, unless its values are
    /// ASCII, which is the same in most encodings.
    pub fn main_column(&self, wanted: &str) -> Result<usize, TableError> {
        let place = self.column(wanted)?;
        if !self.guessed {
            return Ok(place);
        }
        let mut rows = self.body()?;
        let mut row = StringRecord::new();
        let mut first = Vec::new();
        while first.len() < SHOWN && rows.next_row(&mut row)?.is_some() {
            first.push(row.clone());
        }
        let values = |at: usize| first.iter().filter_map(move |row| row.get(at));
        let has_non_ascii = |at: &usize| values(*at).any(|value| !value.is_ascii());
        let mut columns = [place].into_iter().chain(0..self.width());
        let shown = columns.find(has_non_ascii).unwrap_or(place);
        let values = values(shown).map(|value| format!("\"{value}\""));
        let values: Vec<String> = values.collect();
        Err(TableError::Guessed {
            column: self.header.get(shown).cloned().unwrap_or_default(),
            values: values.join(", "),
        })
    }

    /// The rows below the header.
    pub fn body(&self) -> Result<Rows<'_>, TableError> {
        let mut rows = self.rows();
        for _ in 0..=self.above {
            rows.next_row(&mut StringRecord::new())?;
        }
        rows.empty = 0;
        Ok(rows)
    }

    fn rows(&self) -> Rows<'_> {
        let text = self.text.as_bytes();
        Rows {
            text,
            reader: csv::ReaderBuilder::new()
                .has_headers(false)
                .flexible(true)
                .delimiter(self.delimiter)
                .from_reader(text),
            counted: 0,
            line: 1,
            empty: 0,
        }
    }
}

/// The columns with this name. Width and hidden characters make no difference. If no other name fits
/// better, neither does case, nor do blanks, hyphens and underscores.
fn places(header: &[String], wanted: &str) -> Vec<usize> {
    let wanted = plain(wanted);
    let all = |fits: &dyn Fn(&str) -> bool| -> Vec<usize> {
        let names = header.iter().enumerate();
        let names = names.filter(|(_, name)| fits(&plain(name)));
        names.map(|(at, _)| at).collect()
    };
    let exact = all(&|name| name == wanted);
    if !exact.is_empty() {
        return exact;
    }
    let in_any_case = all(&|name| name.to_lowercase() == wanted.to_lowercase());
    if !in_any_case.is_empty() {
        return in_any_case;
    }
    let wanted = fold_name(&wanted);
    all(&|name| !wanted.is_empty() && fold_name(name) == wanted)
}

/// The name in lower case, without what separates its words.
fn fold_name(name: &str) -> String {
    let words = name.split([' ', '-', '_']);
    words.collect::<String>().to_lowercase()
}

/// An iterator over the rows of a table.
#[derive(Debug)]
pub struct Rows<'a> {
    text: &'a [u8],
    reader: csv::Reader<&'a [u8]>,
    /// Byte offset up to which lines were counted, and the line number there.
    counted: usize,
    line: u64,
    empty: u64,
}

impl Rows<'_> {
    /// Reads the next non-empty row, and returns its first line number, starting from 1.
    pub fn next_row(&mut self, row: &mut StringRecord) -> Result<Option<u64>, TableError> {
        while self.reader.read_record(row)? {
            if row.iter().all(|field| field.trim().is_empty()) {
                self.empty += 1;
                continue;
            }
            let from = row.position().map_or(0, csv::Position::byte);
            let from = usize::try_from(from).unwrap_or(usize::MAX);
            // The CSV parser skips blank lines before a row.
            let blank = self.text[from..].iter().take_while(|byte| **byte == b'\n');
            let start = from + blank.count();
            let passed = self.text[self.counted..start].iter();
            self.line += passed.filter(|byte| **byte == b'\n').count() as u64;
            self.counted = start;
            return Ok(Some(self.line));
        }
        Ok(None)
    }

    /// Number of rows that contained only delimiters. Spreadsheet programs write them below a
    /// table.
    pub fn empty(&self) -> u64 {
        self.empty
    }
}

/// The delimiter that a line such as `sep=;` states. Spreadsheet programs read it, and show the next
/// line as the first.
fn stated_delimiter(first_line: &str) -> Option<u8> {
    let line = first_line.trim_start_matches('"').to_ascii_lowercase();
    let stated = line.strip_prefix("sep=")?.as_bytes();
    stated.first().copied().filter(u8::is_ascii)
}

/// The line of a quotation mark that is never closed, if there is one.
fn unclosed_quote(text: &str, delimiter: u8) -> Option<u64> {
    let bytes = text.as_bytes();
    let mut opened = None;
    let mut escaped = None;
    for (at, _) in text.match_indices('"') {
        if escaped == Some(at) {
            continue;
        }
        let begins_field = at == 0 || [b'\n', delimiter].contains(&bytes[at - 1]);
        match opened {
            None if begins_field => opened = Some(at),
            None => {}
            Some(_) if bytes.get(at + 1) == Some(&b'"') => escaped = Some(at + 1),
            Some(_) => opened = None,
        }
    }
    let lines = |at: usize| text[..at].matches('\n').count() as u64;
    opened.map(|at| lines(at) + 1)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use encoding_rs::GB18030;
    use proptest::prelude::*;

    use super::*;

    const PEOPLE: &str = "姓名 ,号\n甲一,1\n乙二,2\n";

    /// Line number and first field of each row below the header.
    fn rows(table: &Table) -> Vec<(u64, String)> {
        let mut rows = table.body().unwrap();
        let mut row = StringRecord::new();
        let next = || {
            rows.next_row(&mut row)
                .unwrap()
                .map(|line| (line, row[0].to_owned()))
        };
        std::iter::from_fn(next).collect()
    }

    fn utf_16_bytes(text: &str, order: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(order).collect()
    }

    #[test]
    fn a_table_is_read_in_whatever_a_spreadsheet_writes() {
        let gb18030 = GB18030.encode(PEOPLE).0.into_owned();
        let marked = format!("\u{feff}{PEOPLE}");
        for (bytes, named) in [
            (PEOPLE.into(), None),
            (marked.clone().into_bytes(), None),
            (utf_16_bytes(&marked, u16::to_le_bytes), None),
            (utf_16_bytes(&marked, u16::to_be_bytes), None),
            (utf_16_bytes(PEOPLE, u16::to_le_bytes), None),
            (
                utf_16_bytes(PEOPLE, u16::to_be_bytes),
                Some(Encoding::Utf16),
            ),
            (gb18030.clone(), Some(Encoding::Gb18030)),
        ] {
            let table = Table::from_bytes(&bytes, named).unwrap();
            assert_eq!(table.main_column("姓名").unwrap(), 0);
            let expected = [(2, "甲一".to_owned()), (3, "乙二".to_owned())];
            assert_eq!(rows(&table), expected, "{bytes:x?}");
        }
        let guessed = Table::from_bytes(&gb18030, None).unwrap();
        let error = guessed.main_column("姓名").unwrap_err().to_string();
        assert!(error.contains("begins with \"甲一\", \"乙二\""), "{error}");
        let error = guessed.main_column("id").unwrap_err().to_string();
        assert!(error.contains("read as GB18030, has: 姓名, 号"), "{error}");
    }

    #[test]
    fn a_guessed_encoding_is_confirmed_by_a_chinese_name_or_asked_about_with_chinese_values() {
        let list = GB18030.encode("登记表\nid,组别,姓名\n1,无房,甲一\n2,其他,乙二\n");
        let read = |wanted: &[&str]| {
            let table = Table::from_bytes(&list.0, None).unwrap();
            table.headed(wanted).main_column("id")
        };
        assert_eq!(read(&["id", "组别"]).unwrap(), 0);
        let error = read(&["id"]).unwrap_err().to_string();
        let shown = "the column \"组别\" begins with \"无房\", \"其他\"";
        assert!(error.contains(shown), "{error}");
        assert!(read(&["id", "住房"]).is_err());
    }

    #[test]
    fn column_names_may_separate_words_in_another_way() {
        for (header, place) in [
            ("x,Id Card", Some(1)),
            ("ID-card,x", Some(0)),
            ("id card,ID_CARD", Some(1)),
            ("idcards,_", None),
        ] {
            let table = Table::from_bytes(format!("{header}\n1,2\n").as_bytes(), None).unwrap();
            assert_eq!(table.column("id_card").ok(), place, "{header}");
        }
        let table = Table::from_bytes(b"a,,b\n1,2,3\n", None).unwrap();
        assert!(table.column("_").is_err());
    }

    #[test]
    fn what_is_no_text_is_rejected_with_what_to_do() {
        for (bytes, named, what) in [
            (&b"PK\x03\x04..."[..], None, "workbook cannot be read"),
            (b"%PDF-1.7", None, "PDF"),
            (b"\xef\xbb\xbf\n<HTML><table>", None, "web page"),
            (b"a,b\n\xff\xff\n", None, "not valid UTF-8 text"),
            (
                b"a,b\n\xc4\xe3\n",
                Some(Encoding::Utf8),
                "not valid UTF-8 text",
            ),
            (
                b"a,b\n\xff\n",
                Some(Encoding::Gb18030),
                "not valid GB18030 text",
            ),
            (b"", None, "empty"),
            (b"\r\n\r\n", None, "empty"),
            (
                b"a\n\"b\nc\n",
                None,
                "the quotation mark in line 2 is not closed",
            ),
        ] {
            let error = Table::from_bytes(bytes, named).unwrap_err().to_string();
            assert!(error.contains(what), "{error}");
        }
    }

    #[test]
    fn lines_are_those_of_an_editor() {
        let lines = [
            "id,x", "1,a", "", "2,\"b", "c\"", ",", "", "3,d", ",,", " , ",
        ];
        for end in ["\n", "\r\n", "\r"] {
            let table = Table::from_bytes(lines.join(end).as_bytes(), None).unwrap();
            let expected = [(2, "1"), (4, "2"), (8, "3")];
            let expected = expected.map(|(line, id)| (line, id.to_owned()));
            assert_eq!(rows(&table), expected, "{end:?}");
        }
        let table = Table::from_bytes(lines.join("\n").as_bytes(), None).unwrap();
        let mut all = table.body().unwrap();
        while all.next_row(&mut StringRecord::new()).unwrap().is_some() {}
        assert_eq!(all.empty(), 3);
    }

    #[test]
    fn fields_are_told_apart_by_what_the_header_has() {
        for text in ["a;b,c;d\n1;2;3\n", "a\tb\n1\t2,3;4;5\n", "a\n1\n"] {
            let table = Table::from_bytes(text.as_bytes(), None).unwrap();
            assert_eq!(rows(&table), [(2, "1".to_owned())], "{text}");
        }
    }

    #[test]
    fn the_header_is_found_below_titles() {
        for (text, line) in [
            ("报名表\nid;name\n1;a\n", 3),
            ("报名表,\n\n2026,\nid,name\n1,a\n", 5),
            ("sep=;\nid;name\n1;a\n", 3),
            ("sep=,\n报名表,\n ＩＤ ,name\n1,a\n", 4),
            ("name,Id\u{a0}\na,1\n", 2),
        ] {
            let table = Table::from_bytes(text.as_bytes(), None).unwrap();
            let table = table.headed(&["id", "name"]);
            let first = rows(&table).remove(0);
            assert_eq!((first.0, table.width()), (line, 2), "{text}");
            assert!(table.column("id").is_ok(), "{text}");
        }
        let table = Table::from_bytes(b"title,\nid,name\n1,a\n", None).unwrap();
        let error = table.headed(&["number"]).column("number");
        assert!(error.unwrap_err().to_string().contains("has: id, name"));
    }

    #[test]
    fn marks_that_open_nothing_are_left_alone() {
        for text in [
            "a,b\"\n",
            "\"a\"\"b\",c\n",
            "\"a\"",
            "\"\",\"\"\n",
            "x,5\"\n",
            "\"\"\"\",b",
        ] {
            assert_eq!(unclosed_quote(text, b','), None, "{text}");
        }
        assert_eq!(
            unclosed_quote("id,x\n1,\"a\nb\"\n2,\"c\n3,d\n", b','),
            Some(4)
        );
        assert_eq!(unclosed_quote("a\n\"b\"\"\n", b','), Some(2));
    }

    proptest! {
        #[test]
        fn no_bytes_make_it_panic(bytes: Vec<u8>) {
            if let Ok(table) = Table::from_bytes(&bytes, None) {
                let _ = table.main_column("a");
                rows(&table);
            }
        }

        #[test]
        fn every_row_is_found_at_its_line(ids in prop::collection::vec("[a-z]{1,3}(\n[a-z])?", 1..20)) {
            let mut text = "id,x\n".to_owned();
            let mut expected = Vec::new();
            for id in ids {
                expected.push((text.matches('\n').count() as u64 + 1, id.clone()));
                text.push_str(&format!("\"{id}\",\n"));
            }
            prop_assert_eq!(rows(&Table::from_bytes(text.as_bytes(), None).unwrap()), expected);
        }
    }
}
