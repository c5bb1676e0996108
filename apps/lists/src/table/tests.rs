//! Lists in text files. Workbooks are tested with the command `cairn`, whose tests write them.

use cairn_client::cause::Cause;
use encoding_rs::{GB18030, UTF_16BE};
use proptest::prelude::*;

use super::text::unclosed_quote;
use super::*;

const PEOPLE: &str = "姓名 ,号\n甲一,1\n乙二,2\n";

/// Line number and first field of each row below the header.
fn rows(table: &Table) -> Vec<(u64, String)> {
    let mut rows = table.unchecked_body().unwrap();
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
        (utf_16_bytes(PEOPLE, u16::to_be_bytes), Some(UTF_16BE)),
        (gb18030, Some(GB18030)),
    ] {
        let table = Table::from_bytes(&bytes, named).unwrap();
        assert_eq!(table.column("姓名").unwrap(), 0);
        let expected = [(2, "甲一".to_owned()), (3, "乙二".to_owned())];
        assert_eq!(rows(&table), expected, "{bytes:x?}");
    }
}

#[test]
fn an_encoding_is_asked_for_only_where_it_would_help() {
    let asks = |error: TableError| error.failure(Path::new("a")).cause() == Some(&Cause::Encoding);
    let unmarked = utf_16_bytes("id\n1\n", u16::to_le_bytes);
    assert!(asks(Table::from_bytes(b"id\n\xe9\n", None).unwrap_err()));
    assert!(asks(Table::from_bytes(&unmarked, None).unwrap_err()));
    let marked = Table::from_bytes(b"\xef\xbb\xbfid\n\xe9\n", None);
    assert!(!asks(marked.unwrap_err()));
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, unmarked).unwrap();
    assert!(!asks(Table::read_lossy(&file.path().into()).unwrap_err()));
}

#[test]
fn a_sample_shows_no_secret() {
    let sample = |text: &str| Table::from_bytes(text.as_bytes(), None)?.sample();
    let codes = sample(&format!("姓名,code\n甲,{}\n", "5c".repeat(32)));
    assert_eq!(codes.unwrap(), [["姓名", "code"], ["甲", "…"]]);
    assert!(sample("a.key = 口令\nb.key = 口令\n").is_err());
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
        (b"a,b\n\xff\xff\n", None, "line 2 is not UTF-8"),
        (b"a,b\n\xc4\xe3\n", Some(UTF_8), "line 2 is not UTF-8"),
        (b"a,b\n\xff\n", Some(GB18030), "line 2 is not gb18030"),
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
            let _ = (table.column("a"), table.body());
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

#[test]
fn a_header_may_have_two_rows_without_merged_cells() {
    let text =
        "名单,,,,,\n序号,申请人,,配偶,,类别\n,姓名,证件号码,姓名,电话,\n1,甲一,11X,乙二,1,a\n";
    let table = Table::from_bytes(text.as_bytes(), None).unwrap();
    let table = table.headed(&["证件号码", "类别"]);
    let names = [
        "序号",
        "申请人 姓名",
        "证件号码",
        "配偶 姓名",
        "电话",
        "类别",
    ];
    assert_eq!(table.header(), names);
    assert_eq!(rows(&table), [(4, "1".to_owned())]);
    // A person without an identity is no header.
    for text in ["name,id,\nAnn,,late\n", "no,id,name,\n1,,Ann,late\n"] {
        let table = Table::from_bytes(text.as_bytes(), None).unwrap();
        assert_eq!(rows(&table.headed(&["id"])).len(), 1, "{text}");
    }
}

#[test]
fn the_largest_list_is_read_and_no_larger_one() {
    let read = |people: usize| {
        let text = format!("title\nid\n{},\n\n", "a\n".repeat(people));
        let mut table = Table::from_bytes(text.as_bytes(), None).unwrap();
        table.max_rows = 3;
        table.headed(&["id"]).body().map(drop)
    };
    assert!(read(3).is_ok());
    let error = read(4).unwrap_err().to_string();
    assert!(error.contains("4,000,000 rows"), "{error}");
}

#[test]
fn the_header_of_a_joined_file_is_recognised_in_any_spelling() {
    for (again, is_header) in [
        ("\u{feff}姓名", true),
        ("\u{feff}\"姓名\"", true),
        ("姓\u{3000}名", true),
        ("姓名甲", false),
    ] {
        let list = format!("\u{feff}姓名,tier\n{again},tier\n");
        let table = Table::from_bytes(list.as_bytes(), None).unwrap();
        let (mut rows, mut row) = (table.body().unwrap(), StringRecord::new());
        rows.next_row(&mut row).unwrap();
        assert_eq!(rows.cell(&row, 0).is_header, is_header, "{again}");
    }
}
