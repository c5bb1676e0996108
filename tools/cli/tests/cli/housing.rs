//! A housing draw for its notary: digits that applicants call, the order of choice, and what winners chose.

use std::fs;

use cairn_client::drafts;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_proto::v1::ChoiceResult::{self, Absent, Chosen, Renounced};
use cairn_proto::v1::{self, EntryKind};
use serde_json::{Value, json};

use crate::command::{cairn, stdout_of};
use crate::fake::Ledger;
use crate::scene::lottery::housing::{MINUTES, ORDER, REMOVED, SECOND};
use crate::scene::lottery::office::Office;
use crate::scene::lottery::{Lottery, identity};

fn all(list: &Value, key: &str) -> Value {
    let values = list.as_array().unwrap().iter();
    values.map(|value| value[key].clone()).collect()
}

#[test]
fn the_order_of_choice_says_who_chose_what_and_whose_turn_it_is() {
    let mut lottery = Lottery::housing();
    let order = lottery.ranks(ORDER);
    assert_eq!(order.len(), 5);
    let numbers: Vec<u64> = order.iter().map(|serial| serial + 1).collect();
    let begun = Office::of(&lottery).run("choices", &[]);
    assert_eq!(all(&begun, "number"), json!(numbers));
    let results = json!(["now", "waits", "waits", "waits", "waits"]);
    assert_eq!(all(&begun, "result"), results);

    lottery.choose(&[
        (order[0], Chosen, "3-1201"),
        (order[1], Absent, ""),
        (order[2], Renounced, ""),
        (order[3], Chosen, "3-1202"),
        (order[4], Chosen, "3-1203"),
    ]);
    let office = Office::of(&lottery);
    let chosen = office.run("choices", &[]);
    let results = json!(["chosen", "absent", "renounced", "chosen", "chosen"]);
    assert_eq!(all(&chosen, "result"), results);
    assert_eq!(chosen[0]["unit"], "3-1201");
    let [table, _] = office.text("choices", &[]);
    assert!(table.contains("can still choose"), "{table}");

    // The first of the last round's waiting list gets the prize, and then has a turn.
    let moved_up = lottery.ranks(SECOND)[3];
    lottery.move_up(SECOND, vec![order[2]], vec![moved_up]);
    let office = Office::of(&lottery);
    let after = office.run("choices", &[]);
    let results = json!(["chosen", "absent", "lost", "chosen", "chosen", "now"]);
    assert_eq!(all(&after, "result"), results);
    assert_eq!(after[5]["serial"], moved_up);
    assert_eq!(after[5]["moved_up"], true);
    let [table, _] = office.text("choices", &[]);
    assert!(table.contains("renounced or lost"), "{table}");
}

#[test]
fn a_list_of_choices_becomes_a_draft_and_a_mistake_is_found_before_anybody_signs() {
    let mut lottery = Lottery::housing();
    let order = lottery.ranks(ORDER);
    let [first, second, third] = [0, 1, 2].map(|rank| order[rank] + 1);
    lottery.choose(&[(order[0], Chosen, "3-1201")]);
    let office = Office::of(&lottery);
    let (key, minutes) = (office.key("notary"), office.write("minutes", MINUTES));
    let (csv, out) = (office.path("choices.csv"), office.path("choices.draft"));
    let signed = ["--notary-key", &key, "--document", &minutes];
    let choose = [&signed[..], &["--csv", &csv, "--out", &out]].concat();

    let early = format!("number,unit\n{first},3-1201\n{third},3-1202\n");
    office.write("choices.csv", &early);
    let stderr = office.fails("choose", &choose, 1);
    let expected = format!("line 3: it is the turn of number {second}, not of number {third}");
    assert!(stderr.contains(&expected), "{stderr}");

    let flats = office.write("flats.csv", "unit\n3-1201\n3-1202\n");
    let mistyped = format!("number,unit\n{first},3-1201\n{second},3-12O2\n");
    office.write("choices.csv", &mistyped);
    let offered = [&choose[..], &["--units", &flats]].concat();
    let stderr = office.fails("choose", &offered, 1);
    assert!(stderr.contains("line 3: the unit \"3-12O2\""), "{stderr}");
    assert!(stderr.contains("there is: 3-1202"), "{stderr}");

    // The first choice is recorded, and left out.
    let list = format!("编号,房号,结果\n{first},3-1201,\n{second},,未到场\n{third},3－1202,已选\n");
    office.write("choices.csv", &list);
    let drafted = office.run("choose", &offered);
    assert_eq!(drafted["choices"], 2);
    assert_eq!(drafted["choices_left"], 0);
    assert!(drafted["replaces_unit"].is_null());
    let awaits = drafted["awaits"].as_str().unwrap();
    assert!(awaits.contains("Registrar"), "{awaits}");
    let choice = |serial, result: ChoiceResult, unit: &str| v1::UnitChoice {
        serial,
        result: result.into(),
        unit: unit.to_owned(),
    };
    let expected = [
        choice(order[1], Absent, ""),
        choice(order[2], Chosen, "3-1202"),
    ];
    assert_eq!(choices_in(&out), expected);
    // Whoever signs it has no node, and knows the numbers on the list.
    let shown = cairn(&["entry", "show", &out]).assert().success();
    let shown = stdout_of(&shown);
    let expected = format!("serial {} is number {second}", order[1]);
    assert!(shown.contains(&expected), "{shown}");

    // A list may be older than what is recorded, so it replaces no unit.
    let wrong = format!("number,unit\n{first},3-1203\n");
    office.write("choices.csv", &wrong);
    let stderr = office.fails("choose", &choose, 1);
    assert!(stderr.contains("has chosen 3-1201"), "{stderr}");
    let (number, out) = (first.to_string(), office.path("correction.draft"));
    let one = ["--number", &number, "--unit", "3-1203", "--out", &out];
    let corrected = office.run("choose", &[&signed[..], &one].concat());
    assert_eq!(corrected["replaces_unit"], "3-1201");
    assert_eq!(choices_in(&out), [choice(order[0], Chosen, "3-1203")]);
}

fn choices_in(draft: &str) -> Vec<v1::UnitChoice> {
    let entry = drafts::read(draft.as_ref()).unwrap();
    let body: v1::UnitChoices = drafts::body_of(&entry, EntryKind::UnitChoices).unwrap();
    body.choices
}

#[test]
fn every_winner_is_listed_once_with_the_position_to_choose() {
    let mut lottery = Lottery::housing();
    let order = lottery.ranks(ORDER);
    lottery.choose(&[(order[1], Renounced, "")]);
    let office = Office::of(&lottery);
    let people: Vec<String> = (0..10).map(identity).collect();
    let list = office.write("list.csv", format!("id\n{}\n", people.join("\n")));
    let (receipts, out) = (office.path("receipts.csv"), office.path("winners.csv"));
    let read = ["--csv", &list, "--identity-column", "id"];
    let files = ["--receipts", &receipts, "--out", &out];
    let written = office.run("winners", &[read, files].concat());
    assert_eq!(written["winners"], 4);
    let text = fs::read_to_string(&out).unwrap();
    let mut lines = text.trim_start_matches('\u{feff}').lines();
    assert_eq!(
        lines.next(),
        Some("tier,rank,serial,number,choice_position,id,list_line,masked_identity")
    );
    let lines: Vec<&str> = lines.collect();
    for position in [1, 3, 4, 5] {
        let serial = order[position - 1];
        let person = lottery.people[usize::try_from(serial).unwrap()];
        let (line, person) = (person + 2, identity(person));
        let end = format!(",{serial},{},{position},{person},{line},****", serial + 1);
        assert!(lines.iter().any(|line| line.ends_with(&end)), "{text}");
    }
    let results = office.run("results", &["--tier", "2"]);
    assert_eq!(results["serials"], json!(order));
}

#[test]
fn the_registrar_publishes_the_corrected_list_by_number() {
    let office = Office::of(&Lottery::corrected(Ledger::in_edition(NEWEST_RULES)));
    // The sixth person was removed, and the third one was registered again, in the other tier.
    let tiers = [0, 1, 1, 1, 0, 1, 0, 1, 0, 1].map(|tier| ["no home yet", "everybody"][tier]);
    let people: Vec<String> = (0..10)
        .zip(tiers)
        .map(|(n, tier)| format!("{},family {n},{tier}", identity(n)))
        .collect();
    let write = |people: &[String]| {
        let lines = people.join("\n");
        office.write("list.csv", format!("id,name,tier\n{lines}\n"))
    };
    let list = write(&people);
    let (receipts, out) = (office.path("receipts.csv"), office.path("public.csv"));
    let files = ["--receipts", &receipts, "--out", &out];
    let read = ["--csv", &list, "--identity-column", "id"];
    let without_tier = [read, files].concat();
    let roster = [&without_tier[..], &["--tier-column", "tier"]].concat();
    let written = office.run("roster", &[&roster[..], &["--columns", "name"]].concat());
    assert_eq!(
        (&written["people"], &written["left_out"]),
        (&json!(9), &json!(1))
    );
    let left_out = "number 6 (removed by a correction)";
    assert_eq!(written["who_was_left_out"], left_out);
    let expected = "number,name,tier,added_by_correction\n1,family 0,no home yet,\n\
                    2,family 1,everybody,\n4,family 3,everybody,\n5,family 4,no home yet,\n\
                    7,family 6,no home yet,\n8,family 7,everybody,\n9,family 2,everybody,1\n\
                    10,family 8,no home yet,1\n11,family 9,everybody,1\n";
    let text = fs::read_to_string(&out).unwrap();
    assert_eq!(text.trim_start_matches('\u{feff}'), expected);

    write(&people[1..]);
    let stderr = office.fails("roster", &roster, 3);
    assert!(
        stderr.contains("no line for 1 row of the roster"),
        "{stderr}"
    );

    // Nobody publishes other tiers than those on the ledger.
    let stderr = office.fails("roster", &without_tier, 1);
    assert!(stderr.contains("with --tier-column"), "{stderr}");
    let spoiled = people
        .iter()
        .map(|line| line.replace("everybody", "no home yet"));
    write(&spoiled.collect::<Vec<_>>());
    let stderr = office.fails("roster", &roster, 1);
    for expected in [
        "the list contradicts 5 rows",
        "line 3, number 2: changed: the row is in tier \"everybody\", the list says \"no home yet\"",
    ] {
        assert!(stderr.contains(expected), "{stderr}");
    }
}

#[test]
fn promoting_all_free_prizes_again_shows_who_moved_up() {
    let housed = Lottery::housed();
    let office = Office::of(&housed);
    let key = office.key("notary");
    let all_free = ["--author-key", &key, "--all-free"];
    let again = office.run("promote", &all_free);
    assert_eq!(again["promoted"], json!(housed.ranks(SECOND)[3..5]));
    let [_, note] = office.text("promote", &all_free);
    assert!(note.contains("were passed on before"), "{note}");

    let stderr = Office::of(&Lottery::housing()).fails("promote", &all_free, 3);
    assert!(stderr.contains("no prize of tier"), "{stderr}");
}

#[test]
fn a_lottery_is_shown_with_its_correction_and_who_called_the_digits() {
    let office = Office::of(&Lottery::housing());
    let shown = office.run("show", &[]);
    let state = &shown["value"];
    assert_eq!(state["corrections"][0]["removed"], 2);
    assert_eq!(state["callers"], json!([0, 9]));
    assert_eq!(state["results"][ORDER as usize]["winners"], 5);
    assert_eq!(state["rules"]["tiers"].as_array().unwrap().len(), 2);
    let [table, _] = office.text("show", &[]);
    for expected in [
        "certified: winners choose in the drawn order",
        "7 0, called by numbers 1, 10",
        "2 rows removed, 3 added",
        "2 entered \"everybody\"",
        "0 of 5 winners had their turn",
    ] {
        assert!(table.contains(expected), "{expected}: {table}");
    }
}

#[test]
fn a_notary_reads_until_when_the_list_is_public_and_which_digits_are_needed() {
    let office = Office::of(&Lottery::corrected(Ledger::current()));
    let (key, recording) = (office.key("notary"), office.write("recording", "a film"));
    let dice = ["--notary-key", &key, "--evidence", &recording, "--digits"];
    let with = |more: &[&'static str]| [&dice[..], more].concat();
    let stderr = office.fails("dice", &with(&["4,0", "--callers", "1,2"]), 1);
    assert!(stderr.contains("the notice period of lottery"), "{stderr}");

    // Here the period has ended years ago.
    let office = Office::of(&Lottery::corrected(Ledger::in_edition(NEWEST_RULES)));
    let stderr = office.fails("dice", &with(&["4,1"]), 1);
    assert!(stderr.contains("needs 2 digits from 0 to 9"), "{stderr}");
    let removed = format!("1,{}", REMOVED[0] + 1);
    let removed = [&dice[..], &["4,0", "--callers", &removed]].concat();
    let stderr = office.fails("dice", &removed, 1);
    assert!(stderr.contains("number 3 was removed"), "{stderr}");
    let stderr = office.fails("dice", &with(&["4,0", "--callers", "1,12"]), 3);
    assert!(stderr.contains("has no number 12"), "{stderr}");
}

#[test]
fn a_test_draw_says_so_first_and_is_not_certified() {
    let office = Office::of(&Lottery::test_draw());
    let [table, _] = office.text("show", &[]);
    assert!(table.starts_with("test draw"), "{table}");
    assert!(!table.contains("not before"), "{table}");
    let [_, note] = office.text("choices", &[]);
    assert!(note.contains("this is only a test"), "{note}");
    let (key, deed) = (office.key("notary"), office.write("deed", "a deed"));
    let certify = ["--notary-key", &key, "--document", &deed];
    let stderr = office.fails("certify", &certify, 1);
    assert!(stderr.contains("is a test draw"), "{stderr}");
}
