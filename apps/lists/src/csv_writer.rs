//! Writes every CSV file. `clippy.toml` forbids any other writer, so no field can become a formula.
//!
//! Workbooks have cells of the type text, and are written in `cairn_office::print::titled_list`.

use std::io::{self, Write};

use csv::{ByteRecord, QuoteStyle};

use crate::spreadsheet::{MARK, is_fragile_number, is_marked};

/// Size of the buffer in bytes, enough for about a thousand lines.
const BUFFER: usize = 1 << 18;

/// Writes rows, and puts an apostrophe before each field that a spreadsheet program would run.
#[derive(Debug)]
pub struct CsvWriter<W: Write> {
    lines: csv::Writer<W>,
    /// The row that is not ended yet.
    row: ByteRecord,
}

impl<W: Write> CsvWriter<W> {
    /// Begins a file with a byte order mark, without which Excel does not read UTF-8.
    pub fn for_people(mut file: W) -> io::Result<CsvWriter<W>> {
        file.write_all("\u{feff}".as_bytes())?;
        Ok(CsvWriter::for_programs(file))
    }

    /// Begins a file without a byte order mark.
    pub fn for_programs(file: W) -> CsvWriter<W> {
        CsvWriter::with_buffer(file, BUFFER)
    }

    /// The same with a buffer of so many bytes.
    #[expect(clippy::disallowed_methods, reason = "this is the one writer")]
    pub fn with_buffer(file: W, bytes: usize) -> CsvWriter<W> {
        let mut builder = csv::WriterBuilder::new();
        // `end_row` quotes, because the library knows only one separator.
        builder.quote_style(QuoteStyle::Never);
        let lines = builder.flexible(true).buffer_capacity(bytes);
        CsvWriter {
            lines: lines.from_writer(file),
            row: ByteRecord::new(),
        }
    }

    /// Adds a field to the row.
    pub fn push(&mut self, text: &str) {
        self.push_marked(text, false);
    }

    /// Adds a field that must also keep its digits, such as the number of a document.
    pub fn push_exact(&mut self, text: &str) {
        self.push_marked(text, is_fragile_number(text));
    }

    /// Adds a field that gets an apostrophe if it needs one, or if the caller has a reason `to_mark` it.
    pub fn push_marked(&mut self, text: &str, to_mark: bool) {
        match to_mark || is_marked(text) {
            true => self.row.push_field([MARK, text].concat().as_bytes()),
            false => self.row.push_field(text.as_bytes()),
        }
    }

    /// The fields of the row so far, as they are written, but without quotes.
    pub fn fields(&self) -> impl Iterator<Item = &[u8]> {
        self.row.iter()
    }

    /// Adds these fields, and ends the row.
    pub fn row(&mut self, fields: impl IntoIterator<Item = impl AsRef<str>>) -> io::Result<()> {
        for field in fields {
            self.push(field.as_ref());
        }
        self.end_row()
    }

    /// Ends the row.
    pub fn end_row(&mut self) -> io::Result<()> {
        if needs_quotes(self.row.as_slice()) {
            self.row = self.row.iter().map(quoted).collect();
        }
        let written = self.lines.write_byte_record(&self.row);
        self.row.clear();
        Ok(written?)
    }

    /// Writes what is buffered, and returns the file.
    pub fn finish(self) -> io::Result<W> {
        self.lines.into_inner().map_err(|error| error.into_error())
    }
}

/// Semicolons and tabs count, because an import may split at them, and take what follows for a formula.
fn needs_quotes(text: &[u8]) -> bool {
    text.iter()
        .any(|byte| matches!(byte, b',' | b';' | b'\t' | b'"' | b'\r' | b'\n'))
}

/// A field, in quotes if it needs them.
fn quoted(field: &[u8]) -> Vec<u8> {
    if !needs_quotes(field) {
        return field.to_vec();
    }
    let text = String::from_utf8_lossy(field).replace('"', "\"\"");
    format!("\"{text}\"").into_bytes()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use csv::StringRecord;
    use proptest::prelude::*;

    use super::*;
    use crate::spreadsheet::unmarked;
    use crate::table::Table;

    proptest! {
        #[test]
        fn no_field_is_a_formula_and_each_comes_back(text in "[-=+@＝'\t\r\n ,;\"a1]{0,6}") {
            let mut lines = CsvWriter::for_programs(Vec::new());
            lines.row([&*text, "x"]).unwrap();
            let bytes = lines.finish().unwrap();
            let header = csv::Reader::from_reader(&bytes[..]).headers().unwrap().clone();
            prop_assert!(!header[0].trim().starts_with(['-', '=', '+', '@', '＝']));
            prop_assert_eq!(unmarked(&header[0]), text);
        }
    }

    #[test]
    fn only_fields_with_a_separator_or_a_quote_are_quoted() {
        let mut lines = CsvWriter::for_programs(Vec::new());
        lines.row(["a;=1+1", "\t=1+1", "a b", "", "a,\"b"]).unwrap();
        lines.row([""]).unwrap();
        let expected = "\"a;=1+1\",\"'\t=1+1\",a b,,\"a,\"\"b\"\n\"\"\n";
        assert_eq!(lines.finish().unwrap(), expected.as_bytes());
    }

    #[test]
    fn numbers_keep_their_digits_and_are_read_back() {
        let numbers = ["690101196001051000", "01234567", "1201"];
        let mut lines = CsvWriter::for_people(Vec::new()).unwrap();
        lines.row(["id", "permit", "flat"]).unwrap();
        for number in numbers {
            lines.push_exact(number);
        }
        lines.end_row().unwrap();
        let bytes = lines.finish().unwrap();
        let expected = "\u{feff}id,permit,flat\n'690101196001051000,'01234567,1201\n";
        assert_eq!(bytes, expected.as_bytes());
        let (table, mut row) = (
            Table::from_bytes(&bytes, None).unwrap(),
            StringRecord::new(),
        );
        table.body().unwrap().next_row(&mut row).unwrap();
        assert_eq!(row, numbers[..]);
    }
}
