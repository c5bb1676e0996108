//! Lists that are too large, and workbooks that are damaged or made to fill the memory.

use std::fs::File;

use cairn_lists::table::MAX_ROWS;

use super::sheet::{Sheet, Value, archive};
use super::values::Registrar;
use super::{binary, xml};

const TOO_LARGE: [&str; 2] = ["too large", "4,000,000 rows"];

fn list() -> Sheet {
    Sheet::of("list", &[["id"], ["M1"]])
}

/// An .xlsx file whose ZIP directory states this size for the sheet.
fn with_stated_size(size: u32) -> Vec<u8> {
    let mut bytes = xml::xlsx(&[list()]);
    let entry = bytes
        .windows(4)
        .rposition(|it| it == b"PK\x01\x02")
        .unwrap();
    bytes[entry + 24..][..4].copy_from_slice(&size.to_le_bytes());
    bytes
}

#[test]
fn a_list_that_is_too_large_is_refused_before_it_is_read() {
    let registrar = Registrar::new();
    let rows = format!("id\n{}", "a\n".repeat(MAX_ROWS + 1));
    registrar.refuses(rows, &[], &TOO_LARGE);
    // A file without blocks on the disk.
    let huge = tempfile::NamedTempFile::new().unwrap();
    File::create(&huge).unwrap().set_len(1 << 36).unwrap();
    let refusal = registrar.tag_file(huge.path().to_str().unwrap(), &[]);
    assert!(refusal.unwrap_err().contains("768 MiB"));
}

#[test]
fn a_workbook_that_unpacks_to_too_much_is_refused() {
    let registrar = Registrar::new();
    registrar.refuses(with_stated_size(3 << 30), &[], &TOO_LARGE);
    // Nothing is unpacked beyond the stated size.
    registrar.refuses(with_stated_size(10), &[], &["workbook"]);
    let mut long = list();
    long.put(1, 0, Value::Text("a".repeat(5 << 20)));
    registrar.refuses(xml::xlsx(&[long]), &[], &TOO_LARGE);
    let content = "<spreadsheet><table><table-row number-rows-repeated=\"4000000000\">\
                   <table-cell number-columns-repeated=\"1000\"><p>a</p></table-cell></table-row></table></spreadsheet>";
    let repeated = archive(vec![("content.xml".to_owned(), content.into())]);
    registrar.refuses(repeated, &[], &TOO_LARGE);
}

#[test]
fn a_cell_in_the_far_corner_takes_no_room() {
    let registrar = Registrar::new();
    let with = |text: &str| {
        let mut sheet = list();
        sheet.put(1_048_575, 16_383, Value::Text(text.to_owned()));
        xml::xlsx(&[sheet])
    };
    registrar.tag(with(" "), &[]).unwrap();
    registrar.refuses(with("x"), &[], &["1 bad line", "line 1048576"]);
}

#[test]
fn a_password_is_mentioned_only_if_there_is_one() {
    let registrar = Registrar::new();
    let encrypted = binary::compound("/EncryptedPackage", b"secret");
    registrar.refuses(encrypted, &[], &["has a password"]);
    let mut parts = xml::xlsx_parts(&[list()]);
    let (_, sheet) = parts.last_mut().unwrap();
    let last_row = sheet.windows(4).rposition(|it| it == b"<row").unwrap();
    sheet.truncate(last_row);
    let refusal = registrar.refuses(archive(parts), &[], &["is cut off"]);
    assert!(!refusal.contains("password"), "{refusal}");
}
