//! Reads the list in a workbook of a spreadsheet program, as the text of a CSV file.
//!
//! A row has the line number that the spreadsheet program shows. A number that the program has rounded is
//! written so that `spreadsheet` recognises it.

use std::fmt::Write as _;
use std::io::Cursor;

use calamine::{Data, Range, Reader as _, SheetType, SheetVisible, open_workbook_auto_from_rs};

use crate::files::spreadsheet::KEPT_DIGITS;

/// Why a workbook cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum WorkbookError {
    /// The file is damaged, encrypted, or no workbook.
    #[error(
        "this workbook cannot be read ({0}); if it has a password, remove it, or save the sheet as \
         \"CSV UTF-8\""
    )]
    Unreadable(String),
    /// It is not clear which sheet is the list.
    #[error(
        "this workbook has several sheets with content ({0}); keep only the one with the list, so that \
         nobody is forgotten"
    )]
    Sheets(String),
}

/// Whether a file begins like a workbook: ZIP is the format of newer ones, the other signature that of
/// older ones.
pub(crate) fn is_workbook(bytes: &[u8]) -> bool {
    bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xd0\xcf\x11\xe0")
}

/// The only visible sheet with several rows, with commas between the fields.
pub(crate) fn read(bytes: &[u8]) -> Result<String, WorkbookError> {
    let unreadable = |error: calamine::Error| WorkbookError::Unreadable(error.to_string());
    let mut book = open_workbook_auto_from_rs(Cursor::new(bytes)).map_err(unreadable)?;
    let sheets = book.sheets_metadata().to_vec();
    let is_shown = |sheet: &&calamine::Sheet| {
        sheet.typ == SheetType::WorkSheet && sheet.visible == SheetVisible::Visible
    };
    let mut found = Vec::new();
    for sheet in sheets.iter().filter(is_shown) {
        let range = book.worksheet_range(&sheet.name).map_err(unreadable)?;
        if range.height() > 1 {
            found.push((sheet.name.clone(), range));
        }
    }
    match &found[..] {
        [] => Ok(String::new()),
        [(_, range)] => Ok(text(range)),
        several => {
            let names: Vec<&str> = several.iter().map(|(name, _)| name.as_str()).collect();
            Err(WorkbookError::Sheets(names.join(", ")))
        }
    }
}

fn text(range: &Range<Data>) -> String {
    let above = range.start().map_or(0, |(row, _)| row as usize);
    let mut text = "\n".repeat(above);
    for row in range.rows() {
        for (at, cell) in row.iter().enumerate() {
            if at > 0 {
                text.push(',');
            }
            push(&mut text, cell);
        }
        text.push('\n');
    }
    text
}

fn push(text: &mut String, cell: &Data) {
    match cell {
        Data::Empty => {}
        Data::Int(number) => _ = write!(text, "{number}"),
        Data::Float(number) => push_number(text, *number),
        Data::Bool(true) => text.push_str("TRUE"),
        Data::Bool(false) => text.push_str("FALSE"),
        Data::DateTime(time) => push_time(text, time),
        Data::Error(error) => _ = write!(text, "{error}"),
        Data::String(field) | Data::DateTimeIso(field) | Data::DurationIso(field) => {
            text.push('"');
            for character in field.chars() {
                match character {
                    '"' => text.push_str("\"\""),
                    // A line break would shift the numbers of all lines below.
                    '\n' | '\r' => text.push(' '),
                    other => text.push(other),
                }
            }
            text.push('"');
        }
    }
}

/// Numbers with more digits than spreadsheet programs keep get an exponent, as these programs show them.
fn push_number(text: &mut String, number: f64) {
    let kept = 10_f64.powi(i32::try_from(KEPT_DIGITS).unwrap_or(i32::MAX));
    if number.abs() < kept {
        _ = write!(text, "{number}");
        return;
    }
    let digits = format!("{number:.14E}");
    let (digits, exponent) = digits.split_once('E').unwrap_or((&digits, "0"));
    _ = write!(text, "{digits}E+{exponent}");
}

fn push_time(text: &mut String, time: &calamine::ExcelDateTime) {
    let (year, month, day, hour, minute, second, _) = time.to_ymd_hms_milli();
    _ = write!(text, "{year:04}-{month:02}-{day:02}");
    if (hour, minute, second) != (0, 0, 0) {
        _ = write!(text, " {hour:02}:{minute:02}:{second:02}");
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// A ZIP file that compresses nothing.
    fn archive(files: &[(&str, String)]) -> Vec<u8> {
        let (mut bytes, mut index) = (Vec::new(), Vec::new());
        for (name, content) in files {
            let (start, size) = (bytes.len() as u32, content.len() as u32);
            let sum = crc32fast::hash(content.as_bytes());
            let mut about = vec![10, 0, 0, 0, 0, 0, 0, 0, 0, 0];
            for field in [sum, size, size, name.len() as u32] {
                about.extend(field.to_le_bytes());
            }
            bytes.extend(*b"PK\x03\x04");
            bytes.extend(&about);
            bytes.extend(name.as_bytes());
            bytes.extend(content.as_bytes());
            index.extend(*b"PK\x01\x02\x0a\x00");
            index.extend(&about);
            index.extend([0; 10]);
            index.extend(start.to_le_bytes());
            index.extend(name.as_bytes());
        }
        let (start, count) = (bytes.len() as u32, files.len() as u16);
        let size = index.len() as u32;
        bytes.extend(index);
        bytes.extend(*b"PK\x05\x06\x00\x00\x00\x00");
        bytes.extend([count.to_le_bytes(), count.to_le_bytes()].concat());
        bytes.extend([size.to_le_bytes(), start.to_le_bytes()].concat());
        bytes.extend([0, 0]);
        bytes
    }

    /// A workbook whose sheets have these rows, as XML.
    fn book(sheets: &[&str]) -> Vec<u8> {
        let types = "http://schemas.openxmlformats.org";
        let relation = format!("{types}/officeDocument/2006/relationships");
        let all = |part: &dyn Fn(usize) -> String| (1..=sheets.len()).map(part).collect::<String>();
        let link = |id: &str, kind: &str, target: &str| {
            format!("<Relationship Id=\"{id}\" Type=\"{relation}/{kind}\" Target=\"{target}\"/>")
        };
        let links = |inner: String| {
            format!(
                "<Relationships xmlns=\"{types}/package/2006/relationships\">{inner}</Relationships>"
            )
        };
        let main = format!("xmlns=\"{types}/spreadsheetml/2006/main\" xmlns:r=\"{relation}\"");
        let named = all(&|at| format!("<sheet name=\"S{at}\" sheetId=\"{at}\" r:id=\"s{at}\"/>"));
        let linked = all(&|at| link(&format!("s{at}"), "worksheet", &format!("s{at}.xml")));
        let mut files = vec![
            ("[Content_Types].xml".to_owned(), "<Types/>".to_owned()),
            (
                "_rels/.rels".to_owned(),
                links(link("w", "officeDocument", "xl/workbook.xml")),
            ),
            (
                "xl/workbook.xml".to_owned(),
                format!("<workbook {main}><sheets>{named}</sheets></workbook>"),
            ),
            ("xl/_rels/workbook.xml.rels".to_owned(), links(linked)),
        ];
        files.extend((1..).zip(sheets).map(|(at, rows)| {
            let sheet = format!("<worksheet {main}><sheetData>{rows}</sheetData></worksheet>");
            (format!("xl/s{at}.xml"), sheet)
        }));
        let files: Vec<(&str, String)> =
            files.iter().map(|(a, b)| (a.as_str(), b.clone())).collect();
        archive(&files)
    }

    const LIST: &str = "<row r=\"3\"><c r=\"A3\" t=\"inlineStr\"><is><t>id</t></is></c></row>\
        <row r=\"4\"><c r=\"A4\" t=\"inlineStr\"><is><t>a \"b\",\nc</t></is></c><c r=\"B4\"><v>7</v></c></row>\
        <row r=\"5\"><c r=\"A5\"><v>110105194912310000</v></c></row>";

    #[test]
    fn rows_keep_the_numbers_that_the_program_shows() {
        let text = read(&book(&[LIST])).unwrap();
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines[..4], ["", "", "\"id\",", "\"a \"\"b\"\", c\",7"]);
        let corruption = lines[4]
            .split(',')
            .next()
            .and_then(crate::files::spreadsheet::corruption);
        assert_eq!(
            corruption,
            Some(crate::files::spreadsheet::ROUNDED),
            "{}",
            lines[4]
        );
    }

    #[test]
    fn nobody_is_forgotten_on_another_sheet() {
        let error = read(&book(&[LIST, LIST])).unwrap_err().to_string();
        assert!(
            error.contains("several sheets with content (S1, S2)"),
            "{error}"
        );
        let note = "<row r=\"1\"><c r=\"A1\"><v>1</v></c></row>";
        assert!(read(&book(&[note, LIST])).unwrap().contains("\"id\""));
        let damaged = read(&book(&[LIST])[..200]).unwrap_err().to_string();
        assert!(damaged.contains("cannot be read"), "{damaged}");
    }
}
