//! Flats after the draw: the list of them, the hearing, and what stays visible of absences and replacements.

use std::fs;

use cairn_client::system::now_ms;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_proto::v1::ChoiceResult::{Absent, Chosen, Renounced};
use cairn_proto::v1::SeedProfile;

use super::{assert_says, recomputed, report_on, with, written};
use crate::command::{fails, json};
use crate::fake::Ledger;
use crate::scene::live::Live;
use crate::scene::lottery::housing::{MINUTES, ORDER};
use crate::scene::lottery::office::Office;
use crate::scene::lottery::{Lottery, identity};

const HEARING_MS: u64 = 86_400_000;

/// The first family chose the best flat, and the second came after all others. Then the first one's flat
/// went to the last family. Returns the order of choice, too.
fn moved(edition: u32) -> (Lottery, Vec<u64>) {
    let mut lottery = Lottery::housing_in(edition);
    let order = lottery.ranks(ORDER);
    lottery.choose(&[
        (order[0], Chosen, "1-2801"),
        (order[1], Absent, ""),
        (order[2], Renounced, ""),
        (order[3], Chosen, "1-0105"),
        (order[4], Chosen, "1-0101"),
        (order[1], Chosen, "1-0102"),
    ]);
    if edition >= 5 {
        lottery.object_to(order[0]);
        lottery.object_to(order[4]);
        lottery.ledger.now += 2_000;
    }
    lottery.choose(&[(order[0], Chosen, "1-0103")]);
    lottery.choose(&[(order[4], Chosen, "1-2801")]);
    (lottery, order)
}

fn checked(office: &Office, serial: u64) -> String {
    let (receipts, serial) = (office.path("receipts.csv"), serial.to_string());
    office
        .text("check", &["--receipts", &receipts, "--serial", &serial])
        .concat()
}

#[test]
fn absences_and_replaced_flats_stay_in_the_list_the_record_and_the_report() {
    for (edition, how) in [(4, "without a hearing"), (5, "after a hearing of 1 second")] {
        let (lottery, order) = moved(edition);
        let office = Office::of(&lottery);
        let [list, _] = office.text("choices", &[]);
        for text in [list, recomputed(&lottery), report_on(&lottery)] {
            assert_says(
                &text,
                &[
                    "two institutions replaced 1-2801 by 1-0103",
                    "two institutions replaced 1-0101 by 1-2801",
                    how,
                    "was recorded as absent",
                    "chose later, after 3 other winners",
                    "two institutions recorded a renunciation",
                ],
            );
        }
        assert_eq!(
            office.run("choices", &[])[0]["replacements"][0]["from"],
            "1-2801"
        );

        let first = match edition {
            4 => [
                "or was given it instead",
                "that no chosen unit was replaced",
            ],
            _ => ["chose 1-2801, and now has 1-0103", how],
        };
        assert_says(&checked(&office, order[0]), &first);
        assert_says(
            &checked(&office, order[1]),
            &["was recorded as absent", "chose later"],
        );
        let unproven = "that a winner wrote the renunciation";
        assert_says(
            &checked(&office, order[2]),
            &["two institutions recorded", unproven],
        );
    }
}

#[test]
fn a_record_without_the_replacements_is_rejected_or_says_that_it_may_lack_them() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("report.html");
    let report = ["lottery", "report", "--out", out.to_str().unwrap()];
    let cut = |edition| {
        let (lottery, _) = moved(edition);
        let mut record = lottery.record();
        let entries = &mut record.pages[0].entries;
        entries.truncate(entries.len() - 2);
        written(folder.path(), &lottery, &record)
    };
    fails(&with(&report, &cut(NEWEST_RULES)), 10);
    assert!(!out.exists());
    json(&with(&report, &cut(4)));
    assert_says(
        &fs::read_to_string(&out).unwrap(),
        &["choices may be missing", "The ledger may have others"],
    );
}

/// A certified lottery with a list of flats, whose hearings last a day. Returns the order of choice, too.
fn with_list() -> (Lottery, Vec<u64>) {
    let lottery = Lottery::opened(Ledger::in_edition(NEWEST_RULES), |rules| {
        rules.seed_profile = SeedProfile::Closed.into();
        rules.order_of_choice = true;
        rules.first_number = 1;
        rules.objection_window_ms = HEARING_MS;
        rules.units = ["1-2801", "1-0101", "1-0102", "1-0103"]
            .map(str::to_owned)
            .into();
    });
    let mut lottery = lottery.contributed();
    lottery.publish_all();
    lottery.ledger.now += HEARING_MS;
    lottery.certify();
    let order = lottery.ranks(1);
    (lottery, order)
}

/// Drafts that a row gets a unit. Returns the failure if that is refused.
fn choose(lottery: &Lottery, serial: u64, unit: &str, is_refused: bool) -> String {
    let office = Office::of(lottery);
    let (key, minutes) = (office.key("notary"), office.write("minutes", MINUTES));
    let (number, out) = ((serial + 1).to_string(), office.path("choice.draft"));
    let args = [
        "--notary-key",
        &key,
        "--document",
        &minutes,
        "--number",
        &number,
        "--unit",
        unit,
        "--out",
        &out,
    ];
    match is_refused {
        true => office.fails("choose", &args, 1),
        false => office.text("choose", &args).concat(),
    }
}

#[test]
fn only_flats_on_the_list_are_drafted() {
    let (mut lottery, order) = with_list();
    lottery.choose(&[(order[0], Chosen, "1-2801")]);
    for unit in ["9-999", "1-2801室"] {
        let refused = choose(&lottery, order[1], unit, true);
        assert_says(&refused, &["is not in the list of units"]);
    }
    choose(&lottery, order[1], "1-0101", false);
    assert_says(&report_on(&lottery), &["1-2801, 1-0101, 1-0102, 1-0103"]);
}

#[test]
fn without_a_list_one_flat_under_two_names_is_refused_and_reported() {
    let mut lottery = Lottery::housing_in(4);
    let order = lottery.ranks(ORDER);
    lottery.choose(&[(order[0], Chosen, "1-2801")]);
    assert_says(
        &choose(&lottery, order[1], "1-2801室", true),
        &["has chosen 1-2801"],
    );
    lottery.choose(&[(order[1], Chosen, "1-2801室")]);
    assert_says(
        &report_on(&lottery),
        &["may be one flat", "may have been given twice: 1"],
    );
}

#[test]
fn after_the_next_choice_a_replacement_is_drafted_only_when_the_hearing_is_over() {
    let (mut lottery, order) = with_list();
    lottery.choose(&[(order[0], Chosen, "1-2801")]);
    choose(&lottery, order[0], "1-0103", false);
    lottery.choose(&[(order[1], Chosen, "1-0101")]);
    let object = format!("cairn lottery object ID --numbers {}", order[0] + 1);
    assert_says(
        &choose(&lottery, order[0], "1-0103", true),
        &["only after a hearing", &object],
    );

    // This objection was recorded years ago, and the second one now.
    lottery.object_to(order[0]);
    lottery.choose(&[(order[2], Chosen, "1-0102")]);
    lottery.ledger.advance_to(now_ms());
    lottery.object_to(order[1]);
    choose(&lottery, order[0], "1-0103", false);
    assert_says(
        &choose(&lottery, order[1], "1-0103", true),
        &["the hearing lasts until"],
    );
}

#[test]
fn rules_commit_to_the_list_of_flats_beside_them_and_the_draft_warns_of_accepted_hazards() {
    let live = Live::start();
    let rules = fs::read_to_string(live.lottery_rules("Homes")).unwrap();
    let [organiser, notary] = ["organiser", "notary"].map(|name| live.key(name));
    let open = |more: &str, then: &[&str]| {
        let rules = live.write(
            "rules.toml",
            format!("order_of_choice = true\n{more}\n{rules}"),
        );
        let open = [
            "lottery",
            "open",
            "--rules",
            &rules,
            "--organiser-key",
            &organiser,
        ];
        live.run(&[&open, then].concat())
    };
    let drafted = open(
        "",
        &["--without-units", "--out", &live.path("without.draft")],
    );
    assert_says(&drafted["warnings"].to_string(), &["no list of units"]);

    live.write("flats.csv", "房号,面积\n1-101,80\n1-102,95\n");
    let listed = "units_file = \"flats.csv\"";
    let drafted = open(listed, &["--out", &live.path("with.draft")]);
    assert_eq!(drafted["units"], serde_json::json!(["1-101", "1-102"]));
    assert!(!drafted["warnings"].to_string().contains("no list of units"));
    let opened = open(listed, &["--notary-key", &notary]);
    let shown = live.run(&["lottery", "show", opened["lottery_id"].as_str().unwrap()]);
    assert_eq!(shown["listed_units"], 2);

    assert!(!drafted["warnings"].to_string().contains("may be one flat"));
    live.write("flats.csv", "房号,面积\n1-101,80\n1-101室,95\n");
    let drafted = open(
        listed,
        &["--similar-units", "--out", &live.path("alike.draft")],
    );
    assert_says(&drafted["warnings"].to_string(), &["may be one flat"]);
}

#[test]
fn the_files_of_a_test_draw_say_that_it_is_one() {
    let lottery = Lottery::test_draw();
    let office = Office::of(&lottery);
    assert_eq!(office.run("choices", &[])[0]["test_draw"], true);
    let people: Vec<String> = lottery.people.iter().copied().map(identity).collect();
    let list = office.write("list.csv", format!("id\n{}\n", people.join("\n")));
    let (receipts, out) = (office.path("receipts.csv"), office.path("winners.csv"));
    let args = [
        "--csv",
        &list,
        "--identity-column",
        "id",
        "--receipts",
        &receipts,
        "--out",
        &out,
    ];
    assert_eq!(office.run("winners", &args)["test_draw"], true);
    let text = fs::read_to_string(&out).unwrap();
    assert_eq!(text.lines().count(), 4);
    assert!(text.lines().all(|line| line.contains("test")), "{text}");
}
