//! A housing draw for its applicants: each reads the whole way of a number, and gets a receipt.

use std::fs;
use std::path::Path;

use cairn_ledger::chain::NEWEST_RULES;

use crate::fake::Ledger;
use crate::scene::lottery::Lottery;
use crate::scene::lottery::housing::{FIRST, ORDER, REMOVED, SECOND};
use crate::scene::lottery::office::Office;

#[test]
fn an_applicant_reads_the_whole_way_by_number() {
    let lottery = Lottery::housed();
    // The first one who was not drawn in the first round entered the second one, which has three prizes.
    let family = lottery.ranks(FIRST)[2];
    let second = lottery.ranks(SECOND);
    let rank = second.iter().position(|serial| *serial == family).unwrap();
    let drawn = if rank < 3 { "drawn" } else { "not drawn" };
    let office = Office::of(&lottery);
    let receipts = office.path("receipts.csv");
    let number = (family + 1).to_string();
    let check = ["--receipts", &receipts, "--number", &number];
    let [table, _] = office.text("check", &check);
    for expected in [
        "no home yet, 2 prizes: not drawn",
        &format!("everybody, 3 prizes: {drawn}, rank {}", rank + 1),
        "7 0, called by numbers 1, 10",
        "2 rows removed, 3 added",
        "with the notarial document",
    ] {
        assert!(table.contains(expected), "{expected}: {table}");
    }
    let value = office.run("check", &check);
    let names = (&value["serial"], &value["result"]["number"]);
    assert_eq!(names, (&family.into(), &(family + 1).into()));
    assert_eq!(value["notices"].as_array().unwrap().len(), 2);

    let absent = ["--receipts", &receipts, "--number", "12"];
    let stderr = office.fails("check", &absent, 3);
    assert!(stderr.contains("with the numbers 1 to 11"), "{stderr}");
}

#[test]
fn an_applicant_reads_tier_and_tickets_before_the_draw() {
    let office = Office::of(&Lottery::corrected(Ledger::in_edition(NEWEST_RULES)));
    let receipts = office.path("receipts.csv");
    let check = ["--receipts", &receipts, "--number", "2"];
    let [table, _] = office.text("check", &check);
    assert!(table.contains("everybody, 2 tickets"), "{table}");
    assert_eq!(office.run("check", &check)["registered_in"], "everybody");

    let out = office.path("family.json");
    let on_paper = ["--out", &out, "--page", "https://notary.example"];
    office.run("receipt", &[&check[..], &on_paper].concat());
    let sheet = fs::read_to_string(office.path("family.html")).unwrap();
    assert!(sheet.contains("<td>everybody</td>"), "{sheet}");
}

#[test]
fn a_winner_reads_the_position_to_choose_and_what_was_chosen() {
    let lottery = Lottery::housed();
    let struck = lottery.ranks(FIRST)[0];
    let order = lottery.ranks(ORDER);
    let position = order.iter().position(|serial| *serial != struck).unwrap();
    let office = Office::of(&lottery);
    let receipts = office.path("receipts.csv");
    let number = (order[position] + 1).to_string();
    let [table, _] = office.text("check", &["--receipts", &receipts, "--number", &number]);
    let place = position + 1;
    let expected = format!("position {place} of 5 in the order of choice; chose 3-1201");
    assert!(table.contains(&expected), "{table}");
}

#[test]
fn a_removed_row_is_named_as_removed_and_gets_no_receipt_with_the_others() {
    let lottery = Lottery::housed();
    let office = Office::of(&lottery);
    let receipts = office.path("receipts.csv");
    let number = (REMOVED[1] + 1).to_string();
    let removed = office.run("check", &["--receipts", &receipts, "--number", &number]);
    assert_eq!(removed["result"]["verdict"], "removed");

    let out = office.path("receipts");
    let all = ["--receipts", &receipts, "--all", "--out-dir", &out];
    let on_paper = ["--page", "https://notary.example"];
    let [_, notes] = office.text("receipt", &[&all[..], &on_paper].concat());
    assert!(notes.contains("number 1 is receipt-0.json"), "{notes}");
    let file = |serial: u64, kind: &str| Path::new(&out).join(format!("receipt-{serial}.{kind}"));
    for serial in 0..lottery.people.len() as u64 {
        let is_written = file(serial, "json").exists();
        assert_eq!(is_written, !REMOVED.contains(&serial), "{serial}");
    }
    let sheet = fs::read_to_string(file(6, "html")).unwrap();
    assert!(sheet.contains("Number 7"), "{sheet}");
    assert!(sheet.contains("<td>no home yet</td>"), "{sheet}");
}
