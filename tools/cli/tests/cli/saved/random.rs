//! Random sheets with formats and hidden parts: the result is what the sheet shows, or a refusal that names
//! the place.

use std::collections::BTreeMap;
use std::path::Path;

use cairn_lists::table::{ListSource, Part, Reading, Table, TableError};
use csv::StringRecord;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::KINDS;
use super::sheet::{Cell, Sheet, Value, name};

const COLUMNS: [&str; 4] = ["a", "b", "c", "d"];
/// The format that Cairn cannot apply.
const UNKNOWN: &str = "[DBNum1]General";

/// A number with a format. What it shows is worked out here, without the library that Cairn uses.
fn number() -> impl Strategy<Value = Value> {
    (1..1_000_000_u32, 0..17).prop_map(|(n, kind)| {
        let whole = f64::from(n);
        let day = n % 28 + 1;
        let (number, format, shown) = match kind / 2 {
            0 => (whole, "General", n.to_string()),
            1 => (whole - 0.25, "0", n.to_string()),
            2 => (whole, "000000", format!("{n:06}")),
            3 => (whole / 100.0, "0.00", format!("{}.{:02}", n / 100, n % 100)),
            4 => (whole / 100.0, "0%", format!("{n}%")),
            5 => (
                whole + 1000.0,
                "#,##0",
                format!("{},{:03}", n / 1000 + 1, n % 1000).replace("1000,", "1,000,"),
            ),
            6 => (
                whole,
                "0\\-0000",
                format!("{}-{:04}", n / 10_000, n % 10_000),
            ),
            // 46081 is 28 February 2026.
            7 => (f64::from(46_081 + day), "m\\-d", format!("3-{day}")),
            _ => (whole, UNKNOWN, n.to_string()),
        };
        Value::Number(number, format, shown)
    })
}

fn sheet() -> impl Strategy<Value = Sheet> {
    let text = "[a-z0-9甲乙𠀀<&\",;]{1,6}".prop_map(Value::Text);
    let value = prop_oneof![10 => text, 20 => number(), 1 => Just(Value::Formula)];
    let cell = (value, prop::bool::weighted(0.04));
    let cell = cell.prop_map(|(value, is_struck)| Cell { value, is_struck });
    let row = prop::collection::btree_map(0..4_u32, cell, 1..4);
    let rows = prop::collection::btree_map(1..12_u32, row, 1..7);
    let hidden = |range| prop::collection::btree_set(range, 0..2);
    (rows, hidden(1..12_u32), hidden(1..8_u32)).prop_map(|(rows, hidden_rows, hidden_columns)| {
        let mut sheet = Sheet {
            rows,
            hidden_rows,
            hidden_columns,
            ..Sheet::named("list")
        };
        sheet.write(0, &COLUMNS);
        sheet
    })
}

type Lines = BTreeMap<u64, Vec<String>>;

fn read(path: &Path, reading: Reading) -> Result<Lines, TableError> {
    // Random texts have separators and quotation marks.
    let table = Table::read(&ListSource::new(path, reading).unchecked())?.headed(&["a"]);
    let (mut rows, mut row, mut lines) = (table.body()?, StringRecord::new(), Lines::new());
    while let Some(line) = rows.next_row(&mut row)? {
        lines.insert(line, row.iter().map(str::to_owned).collect());
    }
    Ok(lines)
}

/// The lines that the sheet shows, with the parts that are `included`.
fn shown(sheet: &Sheet, included: impl Fn(Part) -> bool) -> Lines {
    let is_read =
        |column: &u32| !sheet.hidden_columns.contains(column) || included(Part::HiddenColumns);
    let rows = sheet.rows.iter().skip(1).filter(|(row, cells)| {
        let is_struck = cells
            .iter()
            .any(|(column, cell)| cell.is_struck && is_read(column));
        (!sheet.hidden_rows.contains(row) || included(Part::HiddenRows))
            && (!is_struck || included(Part::StruckRows))
    });
    let lines = rows.map(|(row, cells)| {
        let text = |column: u32| match cells.get(&column).map(|cell| &cell.value) {
            Some(Value::Text(text) | Value::Number(_, _, text)) => text.clone(),
            _ => String::new(),
        };
        (
            u64::from(row + 1),
            (0..4).filter(is_read).map(text).collect::<Vec<_>>(),
        )
    });
    lines
        .filter(|(_, fields)| !fields.concat().is_empty())
        .collect()
}

/// What a refusal has to name: words for a part, and one of its places.
fn hidden(sheet: &Sheet, extension: &str) -> Vec<(&'static str, String)> {
    let mut found = Vec::new();
    for (row, cells) in &sheet.rows {
        let line = (row + 1).to_string();
        for (column, cell) in cells {
            let letter = name(0, *column).replace('1', "");
            let is_unknown = cell.format() == UNKNOWN && extension != "ods";
            let all = [
                (sheet.hidden_rows.contains(row), "filtered out", &line),
                (
                    sheet.hidden_columns.contains(column),
                    "hidden columns",
                    &letter,
                ),
                (cell.is_struck, "struck out", &line),
                (cell.value == Value::Formula, "stored result", &line),
                (is_unknown, "cannot be applied", &name(*row, *column)),
            ];
            let all = all.into_iter().filter(|(is_so, ..)| *is_so);
            found.extend(all.map(|(_, part, place)| (part, place.clone())));
        }
    }
    found
}

#[test]
fn rows_within_a_cell_are_found_in_each_format_and_a_remark_is_read_as_one_line() {
    for (extension, save) in KINDS {
        let read = |remark: &'static str| {
            let rows = [["id", "remark"], ["A001", remark], ["A003", "x"]];
            let table = Table::from_bytes(&save(&[Sheet::of("list", &rows)]), None)?;
            let (table, mut row) = (table.headed(&["id"]), StringRecord::new());
            table.body()?.next_row(&mut row)?;
            Ok::<_, TableError>(row[1].to_owned())
        };
        assert_eq!(read("late\ncall, please").unwrap(), "late call, please");
        let refusal = read("late\nA002,soon").unwrap_err().to_string();
        assert!(refusal.contains("line 2: a cell"), "{extension}: {refusal}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn a_sheet_is_read_as_it_is_shown_or_refused_with_the_place(
        mut sheet in sheet(),
        kind in 0..KINDS.len(),
        decisions: [bool; 3],
    ) {
        let (extension, save) = KINDS[kind];
        if extension == "xlsb" {
            for cells in sheet.rows.values_mut() {
                cells.retain(|_, cell| cell.value != Value::Formula);
            }
        }
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, save(std::slice::from_ref(&sheet))).unwrap();

        let (hidden, undecided) = (hidden(&sheet, extension), read(file.path(), Reading::default()));
        if hidden.is_empty() {
            prop_assert_eq!(undecided.unwrap(), shown(&sheet, |_| true));
        } else {
            let refusal = undecided.unwrap_err().to_string();
            for (part, place) in hidden {
                let places = refusal.lines().find_map(|line| line.split_once(part)).unwrap_or_default().1;
                let mut words = places.split([' ', ',', ';']);
                prop_assert!(words.any(|word| word == place), "{part} {place}: {refusal}");
            }
        }

        let parts = [Part::HiddenRows, Part::StruckRows, Part::HiddenColumns];
        let included = |part| parts.into_iter().zip(decisions).any(|it| it == (part, true));
        let mut reading = Reading::default().leave_out(Part::Formulas).leave_out(Part::UnknownFormats);
        for part in parts {
            reading = if included(part) { reading.include(part) } else { reading.leave_out(part) };
        }
        prop_assert_eq!(read(file.path(), reading).unwrap(), shown(&sheet, included));
    }

    #[test]
    fn a_damaged_old_workbook_causes_no_panic(
        sheet in sheet(),
        changes in prop::collection::vec((0..1_200_usize, any::<u8>()), 1..4),
    ) {
        // The other formats have checksums, so that changes would not reach their readers.
        let mut bytes = super::binary::xls(&[sheet]);
        let first = bytes.windows(6).position(|it| it == [9, 8, 16, 0, 0, 6]).unwrap();
        for (at, byte) in changes {
            bytes[first + at] = byte;
        }
        if let Ok(table) = Table::from_bytes(&bytes, None) {
            let _ = (table.question(), table.body());
        }
    }
}
