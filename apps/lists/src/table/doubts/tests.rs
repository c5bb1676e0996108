//! Damages valid lists: each is read with the same people, or refused with the line. Untidy lists are read.

use csv::StringRecord;
use encoding_rs::{Encoding, GB18030};
use proptest::prelude::*;
use proptest::sample::{Index, select};

use crate::table::{Part, Reading, Table, TableError};
use crate::workbook::WorkbookError;

/// The values of the column `id`, or the lines that are refused.
fn people(
    bytes: &[u8],
    named: Option<&'static Encoding>,
    reading: Reading,
) -> Result<Vec<String>, Vec<u64>> {
    let read = || -> Result<Vec<(u64, String)>, TableError> {
        let table = Table::new(bytes.to_vec(), named, reading)?.headed(&["id"]);
        let column = table.column("id")?;
        let (mut rows, mut row, mut all) = (table.body()?, StringRecord::new(), Vec::new());
        while let Some(line) = rows.next_row(&mut row)? {
            all.push((line, row.get(column).unwrap_or_default().to_owned()));
        }
        Ok(all)
    };
    let all = read().map_err(|error| match error {
        TableError::NotClosed(line) => vec![line],
        TableError::Workbook(WorkbookError::Doubtful(_, lines, _)) => lines,
        error => panic!("{error}"),
    })?;
    // Every reader of people refuses an empty identity.
    match all.iter().find(|(_, id)| id.is_empty()) {
        Some((line, _)) => Err(vec![*line]),
        None => Ok(all.into_iter().map(|(_, id)| id).collect()),
    }
}

fn read(text: &str) -> Result<Vec<String>, Vec<u64>> {
    people(text.as_bytes(), None, Reading::default())
}

/// What a spreadsheet program saves after it has opened this text.
fn as_workbook(text: &str, delimiter: char) -> Vec<u8> {
    let mut reader = csv::ReaderBuilder::new();
    let reader = reader.has_headers(false).flexible(true);
    let mut reader = reader
        .delimiter(delimiter as u8)
        .from_reader(text.as_bytes());
    let mut workbook = rust_xlsxwriter::Workbook::new();
    let sheet = workbook.add_worksheet();
    for (row, fields) in (0..).zip(reader.records()) {
        for (column, field) in (0..).zip(&fields.unwrap()) {
            sheet.write_string(row, column, field).unwrap();
        }
    }
    workbook.save_to_buffer().unwrap()
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Damage {
    None,
    /// A mark that opens a field, and one in a later row: at the end of a field, or two within it.
    Quotes {
        within: bool,
    },
    /// One mark, at the beginning or the end of a field.
    Quote {
        opens: bool,
    },
    /// A delimiter within a field.
    Split,
    /// A field is missing.
    Missing,
    /// The end of the line is missing.
    Glued,
    /// A second identity behind this separator.
    Second(&'static str),
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Saved {
    Utf8,
    Utf16,
    Gb18030,
    Workbook,
}

const IDENTITIES: [fn(usize) -> String; 4] = [
    |n| format!("6901011960010{n:04}X"),
    |n| format!("A{n:03}"),
    |n| format!("2026-{n:04}"),
    |n| format!("测试{}", "甲乙丙丁戊己庚辛壬癸".chars().nth(n).unwrap()),
];
const REMARKS: [&str; 6] = [
    "",
    "",
    "急需",
    "\"已交收入证明\n缺户口簿，已通知\"",
    "\"Called on 3 May, no answer\n2026-05-05, called again, will come\"",
    "\"said \"\"yes\"\"\"",
];

fn damage() -> impl Strategy<Value = Damage> {
    let separators = vec!["/", "、", " ", "；", "，", "|", " & "];
    prop_oneof![
        select(vec![
            Damage::None,
            Damage::Split,
            Damage::Missing,
            Damage::Glued
        ]),
        any::<bool>().prop_map(|within| Damage::Quotes { within }),
        any::<bool>().prop_map(|opens| Damage::Quote { opens }),
        select(separators).prop_map(Damage::Second),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(700))]

    #[test]
    fn a_damaged_list_has_the_same_people_or_is_refused_with_the_line(
        remarks in prop::collection::vec(select(&REMARKS[..]), 4..9),
        (kind, id_column) in (0..IDENTITIES.len(), 0..3_usize),
        (delimiter, has_title, is_padded) in (select(vec![',', ';', '\t']), any::<bool>(), any::<bool>()),
        saved in select(vec![Saved::Utf8, Saved::Utf16, Saved::Gb18030, Saved::Workbook]),
        damage in damage(),
        (row, later, column, other) in (any::<Index>(), any::<Index>(), 0..3_usize, 0..3_usize),
    ) {
        // A workbook has neither widths nor the stray marks, so only the look of identities shows damage there.
        let is_hidden = kind == 3 && !matches!(damage, Damage::None | Damage::Second(_));
        let saved = if saved == Saved::Workbook && is_hidden { Saved::Utf8 } else { saved };
        let ids: Vec<String> = (0..remarks.len()).map(IDENTITIES[kind]).collect();
        let fields = |id: &str, name: &str, remark: &str| {
            let mut fields = vec![name.to_owned(), remark.to_owned()];
            fields.insert(id_column, id.to_owned());
            fields
        };
        let mut rows: Vec<Vec<String>> =
            ids.iter().zip(&remarks).map(|(id, remark)| fields(id, "Ann Doe", remark)).collect();
        let row = row.index(rows.len() - 1);
        let later = row + 1 + later.index(rows.len() - row - 1);
        if matches!(damage, Damage::Quote { .. } | Damage::Quotes { .. }) {
            // One mark more beside a field's own can make a well-formed file with another meaning.
            for at in [row, later] {
                rows[at] = fields(&ids[at], "Ann Doe", if remarks[at].is_empty() { "" } else { "急需" });
            }
        }
        match damage {
            Damage::None => {}
            Damage::Quotes { within } => {
                rows[row][column].insert(0, '"');
                rows[later][other].push_str(if within { "见\"附件\"" } else { "\"" });
            }
            Damage::Quote { opens: true } => rows[row][column].insert(0, '"'),
            Damage::Quote { opens: false } => rows[row][column].push('"'),
            Damage::Split => rows[row].insert(column, "Roe".to_owned()),
            Damage::Missing => drop(rows[row].remove(if column == id_column { (column + 1) % 3 } else { column })),
            Damage::Glued => {
                let next = rows.remove(row + 1);
                rows[row].extend(next);
            }
            Damage::Second(between) => rows[row][id_column] += &format!("{between}{}", IDENTITIES[kind](9)),
        }
        let separator = delimiter.to_string();
        let mut text = if has_title { "名单\n" } else { "" }.to_owned();
        text += &(fields("id", "name", "remark").join(&separator) + "\n");
        let mut lines = Vec::new();
        for fields in &rows {
            lines.push(text.lines().count() as u64 + 1);
            text += &(fields.join(&separator) + if is_padded { &separator } else { "" } + "\n");
        }
        let utf_16 = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        let (bytes, named) = match saved {
            Saved::Utf8 => (text.clone().into_bytes(), None),
            Saved::Utf16 => (utf_16.encode_utf16().flat_map(u16::to_le_bytes).collect(), None),
            Saved::Gb18030 => (GB18030.encode(&text).0.into_owned(), Some(GB18030)),
            Saved::Workbook => (as_workbook(&text, delimiter), None),
        };
        match people(&bytes, named, Reading::default()) {
            Ok(found) => prop_assert_eq!(found, ids, "{}", text),
            Err(refused) => {
                prop_assert_ne!(damage, Damage::None, "{}", text);
                let (first, next) = match saved {
                    Saved::Workbook => (lines[0] + row as u64, lines[0] + row as u64 + 2),
                    _ => (lines[row], lines.get(row + 1).copied().unwrap_or(u64::MAX)),
                };
                // A mark that is closed where it stands does no harm, but the later one may.
                let has_two = matches!(damage, Damage::Quotes { .. });
                let is_named = |line: &u64| *line >= first && (has_two || *line < next);
                prop_assert!(refused.iter().any(is_named), "{:?}\n{}", refused, text);
            }
        }
    }
}

/// Remarks and addresses as programs write them, and one with a comma that nobody has quoted.
const UNTIDY: [&str; 8] = [
    "",
    "checked",
    "\"Park House\n12, Mill Road\nLakeside\"",
    "\"Flat 3\n12, Mill Road, Lakeside\"",
    "\"spouse,690101198009212402\nchild,690101201003234509\"",
    "\"said \"\"yes\"\"\"",
    "5\" tall",
    "late, will call",
];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(700))]

    #[test]
    fn an_untidy_list_is_read_without_a_question(
        rows in prop::collection::vec((select(&UNTIDY[..]), 0..4_u8), 1..9),
        (kind, is_id_first, is_workbook) in (0..6_usize, any::<bool>(), any::<bool>()),
    ) {
        let id = |n: usize| match kind {
            4 => format!("{}", 1001 + n),
            5 => format!("#{}", 1001 + n),
            kind => IDENTITIES[kind](n),
        };
        let line = |id: &str, name: &str, rest: &str| match is_id_first {
            true => format!("{id},{name},{rest}"),
            false => format!("{name},{id},{rest}"),
        };
        // One tidy row shows what the others should look like.
        let mut text = line("id", "name", "street,remark\n") + &line(&id(0), "Ann Doe", "East,seen\n");
        for (n, (remark, ending)) in (1..).zip(&rows) {
            // In a workbook, a value behind the last column is harmless only beside a number.
            let remark = if is_workbook && kind == 3 && remark.starts_with("late") { "" } else { remark };
            let row = line(&id(n), "Bob Roe", &format!("East,{remark}"));
            text += match ending {
                0 => row.trim_end_matches(','),
                1 => row.trim_end_matches(",East,"),
                _ => &row,
            };
            text += if *ending == 2 { ",\n" } else { "\n" };
        }
        let bytes = if is_workbook { as_workbook(&text, ',') } else { text.clone().into_bytes() };
        let expected = Vec::from_iter((0..=rows.len()).map(id));
        prop_assert_eq!(people(&bytes, None, Reading::default()), Ok(expected), "{}", text);
    }
}

#[test]
fn swallowed_rows_are_named_first_among_short_ones_and_again_when_they_are_confirmed() {
    let mut list = "id,tickets,remark\n".to_owned();
    for n in 10..40 {
        list += &format!("6901011960010100{n}\n");
    }
    list += "690101196001010041,1,\"late\n690101196001010042,1\n690101196001010043,1\"\n";
    let table = |reading: Reading| {
        let table = Table::new(list.clone().into_bytes(), None, reading).unwrap();
        table.headed(&["id", "tickets"])
    };
    let lost = "line 32: a cell seems to contain further rows of the list, of which 2 would be lost: \
                \"…0042,1\" \"…0043,1\";";
    let refusal = table(Reading::default()).body().unwrap_err().to_string();
    assert!(refusal.lines().nth(1).unwrap().contains(lost), "{refusal}");
    assert!(refusal.ends_with("and 11 more like line 20"), "{refusal}");
    let widths = table(Reading::default().leave_out(Part::WidthChecks));
    let refusal = widths.body().unwrap_err().to_string();
    assert!(
        refusal.contains("1 bad line") && refusal.contains(lost),
        "{refusal}"
    );
    let all = table(Reading::default().leave_out(Part::LineChecks));
    assert!(all.body().is_ok() && all.confirmed().unwrap().en.contains(lost));
    assert_eq!(table(Reading::default().confirming([99])).confirmed(), None);
}

#[test]
fn a_line_that_is_too_long_is_named() {
    let list = format!("id\n{}\n", "x".repeat(5 << 20));
    let told = Table::from_bytes(list.as_bytes(), None)
        .unwrap_err()
        .describe();
    assert!(
        told.en.contains("line 2 is longer") && told.zh.contains("第 2 行"),
        "{told:?}"
    );
}

#[test]
fn a_confirmed_line_is_read_as_it_stands() {
    for (text, line, found) in [
        ("id,x\nA1,\"a\nA2,b\"\nA3,c\n", 2, &["A1", "A3"][..]),
        ("id,\"x\nA1,a\"\nA2,b\n", 1, &["A2"]),
        ("x,id,y\na,A1,\nb,c,A2,\n", 3, &["A1", "c"]),
        ("x,id,y,\na,A1,\nb,c,A2,\nd,A3,\n", 3, &["A1", "c", "A3"]),
        ("x,id,y\na,A1,\nb,c,A2\nd,A3,\n", 3, &["A1", "c", "A3"]),
        ("x,id,\na,b,c\nd,e,\nf,g,\n", 2, &["b", "e", "g"]),
        ("id,x,y\n\"a,\"b,c\",d\n", 2, &["a,b"]),
        ("x,id,y\nA1,a\nb,A2,c\nd,A3,e\n", 2, &["a", "A2", "A3"]),
        ("x,id,y\na,A1,b\nc,A2,A3,\nd,A4,e\n", 3, &["A1", "A2", "A4"]),
        ("id\nA1\nA2;A3\nA4\n", 3, &["A1", "A2;A3", "A4"]),
        ("id\n\"Ann\nBob\"\n", 2, &["Ann\nBob"]),
        ("id\nA1\"\n", 2, &["A1\""]),
    ] {
        assert_eq!(read(text), Err(vec![line]), "{text}");
        let with = |reading| people(text.as_bytes(), None, reading);
        assert_eq!(with(Reading::default().confirming([9])), Err(vec![line]));
        assert_eq!(with(Reading::default().confirming([line])).unwrap(), found);
        assert_eq!(
            with(Reading::default().leave_out(Part::LineChecks)).unwrap(),
            found
        );
    }
}

#[test]
fn a_missing_field_that_moves_a_used_column_is_refused() {
    let is_read = |row: &str| {
        let list = format!("id,name,weight,years\nA1,Ann,1,5\n{row}\nA3,Cy,1,9\n");
        let table = Table::new(list.into_bytes(), None, Reading::default()).unwrap();
        table.headed(&["id", "weight"]).body().is_ok()
    };
    assert!(!is_read("A2,2,7") && !is_read("A2,Bob,2"));
    assert!(is_read("A2,Bob,2,"));
    assert!(is_read("A2,Bob,2\nA4,Di,1\nA5,Ed,1"), "most rows are short");
}

#[test]
fn a_comma_in_every_name_is_no_habit_of_a_program() {
    let list = "name,id,x\nDoe, Ann,A1,\nRoe, Bob,A2,\nPoe, Cy,A3,\n";
    assert_eq!(read(list), Err(vec![2, 3, 4]));
}

#[test]
fn a_skipped_note_swallows_nobody() {
    let list = b"id,x\nA1,a\nNote,\"b\nA2,c\nA3,d\"\nA4,e\nA5,f\n";
    assert_eq!(
        people(list, None, Reading::default().skipping([3])),
        Err(vec![3])
    );
}
