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
fn the_command_warns_of_whole_numbers_and_masks_what_it_is_told_to() {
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

    let (line, notes) = written(&["--omit", "id"]);
    assert_eq!(line, "0,张小0,320502199001015490,13812345670,street 0");
    for warning in [
        "full names; to publish it, add --omit \"姓名\"",
        "identity documents; to publish it, add --omit \"card\"",
        "telephone numbers; to publish it, add --omit \"contact\"",
    ] {
        assert!(notes.contains(warning), "{notes}");
    }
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
