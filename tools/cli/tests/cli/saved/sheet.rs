//! A sheet as a person makes it, before it is saved in some format.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Cursor, Write as _};

use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

/// The number formats of all workbooks. Each has two styles: a plain one, and one that is struck out.
pub const FORMATS: [&str; 9] = [
    "General",
    "0",
    "000000",
    "0.00",
    "0%",
    "#,##0",
    "0\\-0000",
    "m\\-d",
    "[DBNum1]General",
];
/// Number of the first format in a file. Lower ones are built in.
pub const FIRST_FORMAT: usize = 164;

#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    Text(String),
    /// A number, its format, and what that shows.
    Number(f64, &'static str, String),
    /// A formula without a result.
    Formula,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Cell {
    pub value: Value,
    pub is_struck: bool,
}

impl Cell {
    pub fn format(&self) -> &'static str {
        match self.value {
            Value::Number(_, format, _) => format,
            _ => FORMATS[0],
        }
    }

    pub fn style(&self) -> usize {
        let format = FORMATS.iter().position(|it| *it == self.format());
        2 * format.unwrap() + usize::from(self.is_struck)
    }
}

/// Rows and columns are counted from 0.
#[derive(Debug, Clone, Default)]
pub struct Sheet {
    pub name: String,
    pub is_hidden: bool,
    pub rows: BTreeMap<u32, BTreeMap<u32, Cell>>,
    pub hidden_rows: BTreeSet<u32>,
    pub hidden_columns: BTreeSet<u32>,
    /// First and last row, first and last column.
    pub merged: Vec<[u32; 4]>,
}

impl Sheet {
    /// A sheet with these texts, from the first cell on.
    pub fn of(name: &str, rows: &[impl AsRef<[&'static str]>]) -> Sheet {
        let mut sheet = Sheet::named(name);
        for (row, texts) in (0..).zip(rows) {
            sheet.write(row, texts.as_ref());
        }
        sheet
    }

    pub fn named(name: &str) -> Sheet {
        Sheet {
            name: name.to_owned(),
            ..Sheet::default()
        }
    }

    pub fn put(&mut self, row: u32, column: u32, value: Value) -> &mut Cell {
        let cells = self.rows.entry(row).or_default();
        let is_struck = false;
        let cell = cells.entry(column).insert_entry(Cell { value, is_struck });
        cell.into_mut()
    }

    /// Fills a row with texts. Empty ones leave their cells out.
    pub fn write(&mut self, row: u32, texts: &[impl AsRef<str>]) {
        for (column, text) in (0..).zip(texts) {
            if !text.as_ref().is_empty() {
                self.put(row, column, Value::Text(text.as_ref().to_owned()));
            }
        }
    }
}

/// The different texts of a workbook, each with its index.
pub fn strings(sheets: &[Sheet]) -> BTreeMap<&str, usize> {
    let cells = sheets
        .iter()
        .flat_map(|sheet| sheet.rows.values().flatten());
    let texts = cells.filter_map(|(_, cell)| match &cell.value {
        Value::Text(text) => Some(text.as_str()),
        _ => None,
    });
    let texts: BTreeSet<&str> = texts.collect();
    texts.into_iter().zip(0..).collect()
}

/// The name of a cell, such as B3.
pub fn name(row: u32, column: u32) -> String {
    let letter = |column: &u32| char::from(b'A' + (column % 26) as u8);
    let columns = std::iter::successors(Some(column), |column| (column / 26).checked_sub(1));
    let letters: Vec<char> = columns.map(|column| letter(&column)).collect();
    format!("{}{}", String::from_iter(letters.iter().rev()), row + 1)
}

pub fn escaped(text: &str) -> String {
    let text = text.replace('&', "&amp;").replace('<', "&lt;");
    text.replace('"', "&quot;")
}

/// A ZIP file with these parts.
pub fn archive(parts: Vec<(String, Vec<u8>)>) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Deflated);
    for (name, content) in parts {
        zip.start_file(name, options.compression_level(Some(1)))
            .unwrap();
        zip.write_all(&content).unwrap();
    }
    zip.finish().unwrap().into_inner()
}
