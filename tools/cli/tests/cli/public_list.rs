//! The list for the public, from the command and from the desk: chosen columns, masks and previews.

use std::fs;

use serde_json::json;

use crate::desk::{Desk, folder};
use crate::fake::Ledger;
use crate::scene::live::Live;
use crate::scene::lottery::office::{Office, receipts};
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

#[test]
fn the_desk_publishes_only_chosen_columns_masked_and_after_a_preview() {
    let lottery = frozen();
    let (id, live) = (lottery.id.to_string(), Live::of(lottery.ledger));
    let files = folder(&live, &[&live.key("registrar")]).join(format!("lotteries/{id}"));
    // As the registration at this desk left them, and an export that an older version did not finish.
    let columns = ["id", "姓名", "card", "contact", "street"];
    let about =
        json!({"identity": "id", "registered": 0, "offer": {"columns": columns, "example": []}});
    fs::create_dir_all(&files).unwrap();
    for (name, content) in [
        ("list", list()),
        ("list.json", about.to_string()),
        ("receipts.csv", receipts(&id, &lottery.people, &[])),
        ("writing.json", json!({"public-list": ["id"]}).to_string()),
    ] {
        fs::write(files.join(name), content).unwrap();
    }
    let (desk, page) = (Desk::start(&live, &live.node.url), format!("/lottery/{id}"));
    let send = |step: &str, shown: [&str; 5]| {
        let chosen = columns.into_iter().zip(shown);
        let fields = chosen.flat_map(|(column, shown)| [("column", column), ("shown", shown)]);
        let sent = desk.post(&format!("{page}/{step}"), &fields.collect::<Vec<_>>(), &[]);
        sent.map(|page| desk.settled(&page))
    };
    let public = files.join("public-list.csv");
    let form = desk.settled(&page);
    assert!(form.contains("Not published") && !form.contains(" selected"));

    let chosen = ["", "whole", "masked", "whole", ""];
    let refused = send("public-list", chosen).unwrap_err();
    assert!(refused.contains("read the preview first"), "{refused}");
    let preview = send("public-preview", chosen).unwrap();
    for shown in ["张*0", "3205****5490", "138****5670", "masked all the same"] {
        assert!(preview.contains(shown), "{shown}: {preview}");
    }
    assert!(!preview.contains("street 0"));
    assert!(send("public-list", ["whole"; 5]).is_err() && !public.exists());

    let none = [""; 5];
    for (shown, expected) in [(chosen, FIRST_LINE), (none, "0")] {
        send("public-preview", shown).unwrap();
        send("public-list", shown).unwrap();
        let text = fs::read_to_string(&public).unwrap();
        assert_eq!(text.lines().nth(1), Some(expected));
    }
}
