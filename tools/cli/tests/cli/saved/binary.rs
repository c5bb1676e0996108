//! Writes workbooks in the formats that consist of records: .xls (MS-XLS) and .xlsb (MS-XLSB).

use std::io::{Cursor, Write as _};

use super::sheet::{FIRST_FORMAT, FORMATS, Sheet, Value, archive, strings};
use super::xml::links;

fn words(values: &[usize]) -> Vec<u8> {
    let words = values.iter().map(|value| u16::try_from(*value).unwrap());
    words.flat_map(u16::to_le_bytes).collect()
}

fn longs(values: &[usize]) -> Vec<u8> {
    let longs = values.iter().map(|value| u32::try_from(*value).unwrap());
    longs.flat_map(u32::to_le_bytes).collect()
}

/// The length of a text in UTF-16, and its bytes.
fn wide(text: &str) -> (usize, Vec<u8>) {
    let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    (bytes.len() / 2, bytes)
}

fn xls_record(kind: usize, fields: &[&[u8]]) -> Vec<u8> {
    let fields = fields.concat();
    [words(&[kind, fields.len()]), fields].concat()
}

pub fn xls(sheets: &[Sheet]) -> Vec<u8> {
    let record = xls_record;
    let begin = |kind| record(0x809, &[&words(&[0x600, kind]), &[0; 12]]);
    let mut globals = begin(5);
    // There is no font with the index 4, so the last of these has the index 5.
    for flags in [0, 0, 0, 0, 8] {
        globals.extend(record(0x31, &[&words(&[200, flags, 0x7fff, 400]), &[0; 8]]));
    }
    for (id, code) in (FIRST_FORMAT..).zip(FORMATS) {
        globals.extend(record(
            0x41e,
            &[&words(&[id, code.len()]), &[0], code.as_bytes()],
        ));
    }
    for style in 0..2 * FORMATS.len() {
        let ids = words(&[style % 2 * 5, FIRST_FORMAT + style / 2]);
        globals.extend(record(0xe0, &[&ids, &[0; 16]]));
    }
    let strings = strings(sheets);
    globals.extend(record(0xfc, &[&longs(&[strings.len(); 2])]));
    // Each text is cut in two, as Excel does where a record is full.
    for (len, text) in strings.keys().map(|text| wide(text)) {
        let (first, second) = text.split_at(len / 2 * 2);
        globals.extend(record(0x3c, &[&words(&[len]), &[1], first]));
        globals.extend(record(0x3c, &[&[1], second]));
    }
    let listed = |sheet: &Sheet, start: usize| {
        let (len, name) = wide(&sheet.name);
        record(
            0x85,
            &[
                &longs(&[start]),
                &[sheet.is_hidden.into(), 0, len as u8, 1],
                &name,
            ],
        )
    };
    let start = globals.len() + sheets.iter().map(|it| listed(it, 0).len()).sum::<usize>() + 4;
    let mut content = Vec::new();
    for sheet in sheets {
        globals.extend(listed(sheet, start + content.len()));
        content.extend(begin(0x10));
        for column in sheet.hidden_columns.iter().map(|column| *column as usize) {
            content.extend(record(0x7d, &[&words(&[column, column, 2000, 0, 1, 0])]));
        }
        for (row, cells) in &sheet.rows {
            let flags = if sheet.hidden_rows.contains(row) {
                0x120
            } else {
                0x100
            };
            content.extend(record(
                0x208,
                &[&words(&[*row as usize, 0, 0, 255, 0, 0, flags, 0])],
            ));
            for (column, cell) in cells {
                let place = words(&[*row as usize, *column as usize, cell.style()]);
                content.extend(match &cell.value {
                    Value::Text(text) => record(0xfd, &[&place, &longs(&[strings[&**text]])]),
                    Value::Number(number, ..) => record(0x203, &[&place, &number.to_le_bytes()]),
                    Value::Formula => record(6, &[&place, &words(&[3, 0, 0, 0xffff]), &[0; 8]]),
                });
            }
        }
        for merged in &sheet.merged {
            content.extend(record(
                0xe5,
                &[&words(&[1]), &words(&merged.map(|it| it as usize))],
            ));
        }
        content.extend(record(0xa, &[]));
    }
    compound("/Workbook", &[globals, record(0xa, &[]), content].concat())
}

/// A compound file with one stream.
pub fn compound(name: &str, content: &[u8]) -> Vec<u8> {
    let mut file = cfb::CompoundFile::create(Cursor::new(Vec::new())).unwrap();
    let mut stream = file.create_stream(name).unwrap();
    stream.write_all(content).unwrap();
    stream.flush().unwrap();
    drop(stream);
    file.into_inner().into_inner()
}

fn xlsb_record(kind: usize, fields: &[&[u8]]) -> Vec<u8> {
    let fields = fields.concat();
    let mut record = Vec::new();
    for mut number in [kind, fields.len()] {
        while number > 0x7f {
            record.push(number as u8 | 0x80);
            number >>= 7;
        }
        record.push(number as u8);
    }
    [record, fields].concat()
}

pub fn xlsb(sheets: &[Sheet]) -> Vec<u8> {
    let record = xlsb_record;
    let text = |text: &str| [longs(&[wide(text).0]), wide(text).1].concat();
    let mut styles = Vec::new();
    for (id, code) in (FIRST_FORMAT..).zip(FORMATS) {
        styles.extend(record(44, &[&words(&[id]), &text(code)]));
    }
    for flags in [0, 8] {
        styles.extend(record(
            43,
            &[&words(&[200, flags]), &[0; 17], &text("Arial")],
        ));
    }
    styles.extend(record(617, &[]));
    for style in 0..2 * FORMATS.len() {
        styles.extend(record(
            47,
            &[&words(&[0, FIRST_FORMAT + style / 2, style % 2]), &[0; 10]],
        ));
    }
    let strings = strings(sheets);
    let shared = strings
        .keys()
        .flat_map(|string| record(19, &[&[0], &text(string)]));
    let mut parts = links(sheets.len(), "bin");
    parts.push(("xl/styles.bin".to_owned(), styles));
    parts.push(("xl/sharedStrings.bin".to_owned(), shared.collect()));
    let mut listed = Vec::new();
    for (at, sheet) in sheets.iter().enumerate() {
        let state = longs(&[sheet.is_hidden.into(), at + 1]);
        listed.extend(record(
            156,
            &[&state, &text(&format!("s{at}")), &text(&sheet.name)],
        ));
        let mut content = Vec::new();
        for column in sheet.hidden_columns.iter().map(|column| *column as usize) {
            content.extend(record(60, &[&longs(&[column, column, 2000, 0]), &[1, 0]]));
        }
        for (row, cells) in &sheet.rows {
            let flags = if sheet.hidden_rows.contains(row) {
                0x1000
            } else {
                0
            };
            content.extend(record(
                0,
                &[&longs(&[*row as usize, 0]), &words(&[300, flags]), &[0; 5]],
            ));
            for (column, cell) in cells {
                let place = longs(&[*column as usize, cell.style()]);
                content.extend(match &cell.value {
                    Value::Text(text) => record(7, &[&place, &longs(&[strings[&**text]])]),
                    Value::Number(number, ..) => record(5, &[&place, &number.to_le_bytes()]),
                    // This format has no formula without a result.
                    Value::Formula => record(1, &[&place]),
                });
            }
        }
        for merged in &sheet.merged {
            content.extend(record(176, &[&longs(&merged.map(|it| it as usize))]));
        }
        parts.push((format!("xl/s{at}.bin"), content));
    }
    parts.push(("xl/workbook.bin".to_owned(), listed));
    archive(parts)
}
