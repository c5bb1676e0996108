//! The list for the public, from the command: chosen columns, masks and previews.

use std::fs;

use serde_json::json;

use crate::fake::Ledger;
use crate::scene::lottery::office::Office;
use crate::scene::lottery::{Lottery, ROWS, identity};

const FIRST_LINE: &str = "0,张*0,3205****5490,138****5670";

fn frozen() -> Lottery {
    let mut lottery = Lottery::open(Ledger::current());
    lottery.fill();
    lottery.freeze();
    lottery
}

/// The office's list. The names of its columns do not say where the numbers are.
fn list() -> String {
    let line = |n| {
        let id = identity(n);
        format!("{id},张小{n},32050219900101549{n},1381234567{n},street {n}\n")
    };
    let lines: String = (0..ROWS).map(line).collect();
    format!("id,姓名,card,contact,street\n{lines}")
}

#[test]
fn only_chosen_columns_are_published_and_unexpected_numbers_need_a_flag() {
    let office = Office::of(&frozen());
    let (list, out) = (office.write("list.csv", list()), office.path("public.csv"));
    let receipts = office.path("receipts.csv");
    let mut read = vec!["--csv", &list, "--identity-column", "id"];
    read.extend(["--receipts", &receipts]);
    let written = |more: &[&str]| {
        let [_, notes] = office.text("roster", &[&read[..], &["--out", &out], more].concat());
        let text = fs::read_to_string(&out).unwrap();
        (text.lines().nth(1).unwrap().to_owned(), notes)
    };

    let choice = ["--preview", "--columns", "street", "--mask", "姓名"];
    let preview = office.run("roster", &[&read[..], &choice].concat());
    assert_eq!(preview["columns"], json!(["serial", "姓名", "street"]));
    assert_eq!(preview["lines"][0], json!(["0", "张*0", "street 0"]));
    office.run("roster", &[&read[..], &choice, &["--out", &out]].concat());
    assert!(!fs::exists(&out).unwrap());

    let contact = [&read[..], &["--columns", "contact", "--out", &out]].concat();
    let error = office.fails("roster", &contact, 1);
    assert!(error.contains("telephone numbers"), "{error}");
    assert!(error.contains("add --unmasked-numbers"), "{error}");
    assert!(!fs::exists(&out).unwrap());

    assert_eq!(written(&[]).0, "0");
    assert_eq!(written(&["--columns", "姓名,street"]).0, "0,张小0,street 0");
    let (line, _) = written(&["--columns", "contact", "--unmasked-numbers"]);
    assert_eq!(line, "0,13812345670");
    let (line, notes) = written(&["--columns", "姓名,card,contact", "--mask-personal"]);
    assert_eq!(line, FIRST_LINE);
    assert!(!notes.contains("warning"), "{notes}");
}

#[test]
fn a_result_never_overwrites_the_list_or_the_receipts() {
    let office = Office::of(&frozen());
    let (list, receipts) = (
        office.write("list.csv", list()),
        office.path("receipts.csv"),
    );
    let read = [
        "--csv",
        &list,
        "--identity-column",
        "id",
        "--receipts",
        &receipts,
    ];
    for command in ["roster", "winners"] {
        for out in [list.clone(), office.path("./receipts.csv")] {
            let before = fs::read(&out).unwrap();
            let error = office.fails(command, &[&read[..], &["--out", &out]].concat(), 2);
            assert!(error.contains("--out would overwrite"), "{error}");
            assert_eq!(fs::read(&out).unwrap(), before);
        }
    }
}
