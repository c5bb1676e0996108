//! Lists whose workbooks hide something, or whose rows name nobody, as the registrar's commands meet them.

use std::fs;

use super::sheet::{Sheet, Value, archive};
use super::{KINDS, xml};
use crate::command::{cairn, stderr_of};
use crate::fake::Ledger;
use crate::scene::lottery::office::Office;
use crate::scene::lottery::{Lottery, ROWS, identity};

/// An office with an open lottery, whose identity rule is `text`.
pub struct Registrar(Office, String);

impl Registrar {
    pub fn new() -> Registrar {
        Registrar::of(&Lottery::open(Ledger::current()))
    }

    fn of(lottery: &Lottery) -> Registrar {
        Registrar(Office::of(lottery), lottery.id.to_string())
    }

    /// Tags the people in the column `id` of a list. Returns the tags and the notes, or the refusal.
    pub fn tag(&self, list: impl AsRef<[u8]>, more: &[&str]) -> Result<(String, String), String> {
        self.tag_file(&self.0.write("list", list), more)
    }

    pub fn tag_file(&self, list: &str, more: &[&str]) -> Result<(String, String), String> {
        let (office, out) = (&self.0, self.0.path("inner.csv"));
        let (node, key, genesis) = (
            office.node(),
            office.key("registrar-tag"),
            office.path("genesis.bin"),
        );
        let mut command = cairn(&["lottery", "tag", "inner", &self.1, "--csv", list]);
        command.args([
            "--identity-column",
            "id",
            "--registrar-tag-key",
            &key,
            "--out",
            &out,
        ]);
        let done = command
            .args(["--node", &node.url, "--genesis", &genesis])
            .args(more)
            .assert();
        match done.get_output().status.code() {
            Some(0) => Ok((fs::read_to_string(&out).unwrap(), stderr_of(&done))),
            Some(1) => Err(stderr_of(&done)),
            _ => panic!("{}", stderr_of(&done)),
        }
    }

    /// Expects a list to have exactly these people, and returns the notes.
    fn expect(&self, list: impl AsRef<[u8]>, more: &[&str], people: &str) -> String {
        let (tags, notes) = self.tag(list, more).unwrap();
        let plain = format!("id\n{}\n", people.replace(' ', "\n"));
        assert_eq!(tags, self.tag(plain, &[]).unwrap().0, "{people}");
        notes
    }

    /// Expects a list to be refused with all of these words.
    pub fn refuses(&self, list: impl AsRef<[u8]>, more: &[&str], words: &[&str]) -> String {
        let refusal = self.tag(list, more).unwrap_err();
        for word in words {
            assert!(refusal.contains(word), "{word}: {refusal}");
        }
        refusal
    }
}

fn list() -> Sheet {
    Sheet::of(
        "list",
        &[["name", "id"], ["甲", "M1"], ["乙", "M2"], ["丙", "M3"]],
    )
}

#[test]
fn a_person_decides_about_hidden_rows_and_other_sheets() {
    let registrar = Registrar::new();
    let mut filtered = list();
    filtered.hidden_rows.insert(2);
    let filtered = xml::xlsx(&[filtered]);
    let flags = "--leave-out hidden-rows or --include hidden-rows";
    registrar.refuses(&filtered, &[], &["filtered out: line 3;", flags]);
    registrar.expect(&filtered, &["--include", "hidden-rows"], "M1 M2 M3");
    let notes = registrar.expect(&filtered, &["--leave-out", "hidden-rows"], "M1 M3");
    assert!(notes.contains("are left out: line 3"), "{notes}");

    let help = Sheet::of("help", &[["填表说明"], ["1. 每户填写一行。"]]);
    let notes = registrar.expect(xml::xlsx(&[help, list()]), &[], "M1 M2 M3");
    assert!(notes.contains("not the sheet \"help\""), "{notes}");
    for is_hidden in [false, true] {
        let late = Sheet {
            is_hidden,
            ..Sheet::of("late", &[["M4"]])
        };
        for (_, save) in KINDS {
            let name = if is_hidden {
                "\"late\" (hidden)"
            } else {
                "\"late\","
            };
            registrar.refuses(save(&[list(), late.clone()]), &[], &[name, "--sheet"]);
        }
    }
    registrar.refuses(
        xml::xlsx(&[list()]),
        &["--sheet", "other"],
        &["no sheet \"other\""],
    );
    let empty = xml::xlsx(&[Sheet::of("list", &[["name", "id"]])]);
    registrar.refuses(empty, &[], &["contains no applicants"]);
}

#[test]
fn text_that_cannot_be_seen_formulas_and_conditional_formats_are_named() {
    let registrar = Registrar::new();
    let changed = |changes: &[(&str, &str)]| {
        let parts = xml::xlsx_parts(&[list()]).into_iter().map(|(name, bytes)| {
            let text = String::from_utf8(bytes).unwrap();
            let text = changes
                .iter()
                .fold(text, |text, (from, to)| text.replace(from, to));
            (name, text.into_bytes())
        });
        archive(parts.collect())
    };
    let white = changed(&[
        ("<strike/>", "<color theme=\"0\"/>"),
        ("3\" s=\"0", "3\" s=\"1"),
    ]);
    registrar.refuses(&white, &[], &["cannot be seen: cells A3, B3;"]);
    registrar.expect(&white, &["--leave-out", "hidden-cells"], "M1 M3");
    let covered = changed(&[("<mergeCells>", "<mergeCells><mergeCell ref=\"B3:B4\"/>")]);
    registrar.refuses(covered, &[], &["cannot be seen: cell B4;"]);
    let low = changed(&[("<row r=\"2\"", "<row r=\"2\" ht=\"0\"")]);
    registrar.refuses(low, &[], &["filtered out: line 2;"]);
    let partly = changed(&[(
        "<t>M3</t>",
        "<r><rPr><strike/></rPr><t>M3</t></r><r><t>M4</t></r>",
    )]);
    registrar.refuses(partly, &[], &["struck out: line 4;"]);
    // Programs that compute nothing may store 0 for every formula.
    let formula = |id: &str, result: &str| {
        let cell = format!("t=\"inlineStr\"><is><t>{id}</t></is>");
        (cell, format!("><f>A1</f><v>{result}</v>"))
    };
    let (zero, seven) = (formula("M1", "0"), formula("M3", "7"));
    let unsaved = ("</sheets>", "</sheets><calcPr fullCalcOnLoad=\"1\"/>");
    let dummy = changed(&[unsaved, (&zero.0, &zero.1)]);
    registrar.refuses(dummy, &[], &["without a stored result: line 2"]);
    let computed = changed(&[unsaved, (&zero.0, &zero.1), (&seven.0, &seven.1)]);
    registrar.refuses(computed, &[], &["line 2: this stands for a missing value"]);
    let rule =
        "<conditionalFormatting sqref=\"A2:B9\"><cfRule dxfId=\"0\"/></conditionalFormatting>";
    let conditional = changed(&[
        (
            "</cellXfs>",
            "</cellXfs><dxfs><dxf><font><strike/></font></dxf></dxfs>",
        ),
        ("</sheetData>", &format!("</sheetData>{rule}")),
    ]);
    registrar.refuses(conditional, &[], &["A2:B9", "--leave-out unknown-formats"]);
}

#[test]
fn a_number_is_the_identity_that_the_sheet_shows() {
    let registrar = Registrar::new();
    let with = |row, number, format, shown: &str| {
        let mut sheet = list();
        sheet.put(row, 1, Value::Number(number, format, shown.to_owned()));
        sheet
    };
    for (_, save) in KINDS {
        let mut zeros = with(1, 123.0, "000000", "000123");
        let as_stored = ["--leave-out", "number-formats"];
        registrar.expect(save(&[zeros.clone()]), &as_stored, "123 M2 M3");
        zeros.write(3, &["丙", "000123"]);
        registrar.refuses(
            save(&[zeros]),
            &[],
            &["line 4: the same person as in line 2"],
        );
        let date = save(&[with(2, 46_093.0, "m\\-d", "3-12")]);
        registrar.refuses(date, &["--confirm-lines", "3"], &["line 3: this is a date"]);
        let long = save(&[with(2, 1.101_051_949_123_1e17, "0", "110105194912310000")]);
        registrar.refuses(long, &[], &["line 3: a spreadsheet program has rounded"]);
    }
}

#[test]
fn a_header_may_have_two_rows_and_a_merged_cell_counts_for_each_of_its_rows() {
    let rows = [
        ["A title", "", "", ""],
        ["no", "applicant", "", "group"],
        ["", "name", "id", ""],
        ["1", "甲", "1000", "east"],
        ["2", "乙", "1001", ""],
    ];
    let mut sheet = Sheet::of("list", &rows);
    sheet.merged = vec![
        [0, 0, 0, 3],
        [1, 2, 0, 0],
        [1, 1, 1, 2],
        [1, 2, 3, 3],
        [3, 4, 3, 3],
    ];
    for (extension, save) in KINDS {
        let table = cairn_lists::table::Table::from_bytes(&save(&[sheet.clone()]), None).unwrap();
        let table = table.headed(&["id", "group"]);
        assert_eq!(table.header(), ["no", "name", "id", "group"], "{extension}");
        let (mut rows, mut row) = (table.body().unwrap(), csv::StringRecord::new());
        for line in [4, 5] {
            assert_eq!(rows.next_row(&mut row).unwrap(), Some(line));
            assert_eq!(&row[3], "east");
        }
    }
}

#[test]
fn values_that_are_nobodys_identity_get_no_ticket() {
    let registrar = Registrar::new();
    let lost = "id\n6901**********1077\n6901**********1077\n刘\u{e863}\n";
    let words = [
        "3 bad lines",
        "line 3: this number is masked",
        "line 4: this contains the private-use",
    ];
    registrar.refuses(lost, &["--confirm-lines", "2,3,4"], &words);

    let mut sheet = list();
    for (row, id) in (4..).zip(["id", "无", "-", "N/A", "0", "放弃"]) {
        sheet.write(row, &["丁", id]);
    }
    sheet.write(10, &["", "The eastern district"]);
    sheet.merged.push([10, 10, 1, 2]);
    sheet.write(11, &["", "二、城西街道"]);
    let doubtful = xml::xlsx(&[sheet]);
    let lines = "5,6,7,8,9,10,11,12";
    let words = [
        "8 bad lines",
        "line 5: this repeats the header",
        "line 11: this looks like the title",
        lines,
    ];
    registrar.refuses(&doubtful, &[], &words);
    registrar
        .tag(&doubtful, &["--confirm-lines", lines])
        .unwrap();
}

#[test]
fn rows_that_are_recorded_are_not_judged_again() {
    let mut lottery = Lottery::open(Ledger::current());
    lottery.fill();
    let registrar = Registrar::of(&lottery);
    let others: String = (1..ROWS).map(|row| identity(row) + "\n").collect();
    let recorded = format!("id\n6901****1077\n{others}");
    let (_, notes) = registrar.tag(&recorded, &[]).unwrap();
    assert!(
        notes.contains("line 2 is registered and stays valid"),
        "{notes}"
    );
    let words = ["1 bad line", "line 10: this number is masked"];
    registrar.refuses(recorded + "6901****1146\n", &[], &words);
}
