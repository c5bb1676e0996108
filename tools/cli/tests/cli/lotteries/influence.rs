//! Who could choose a result or repeat a draw: refused when a lottery is opened, or said with every result.

use std::fs;

use cairn_client::system::now_ms;
use cairn_ledger::apps::lottery::UNCERTIFIED_NAMESPACE;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_proto::v1::{self, EntryKind};

use super::{assert_says, recomputed, report_on, with, written};
use crate::command::{cairn, fails, json, stderr_of, stdout_of};
use crate::fake::Ledger;
use crate::fake::genesis::{MEMBERS, OFFICES, REGISTRAR, chain, public};
use crate::scene::live::Live;
use crate::scene::lottery::office::Office;
use crate::scene::lottery::{Lottery, identity};

/// The last edition whose states and proofs lack these facts, and the newest one.
const EDITIONS: [u32; 2] = [4, NEWEST_RULES];

/// The arguments with which the organiser drafts these rules.
fn draft(live: &Live, rules: &str) -> Vec<String> {
    let (rules, key) = (live.write("rules.toml", rules), live.key("organiser"));
    let out = live.path("open.draft");
    let open = [
        "lottery",
        "open",
        "--rules",
        &rules,
        "--organiser-key",
        &key,
        "--out",
        &out,
    ];
    live.args(&open).into_iter().map(str::to_owned).collect()
}

#[test]
fn closed_rules_in_which_only_the_registrar_contributes_are_refused_in_every_edition() {
    for edition in EDITIONS {
        let mut ledger = Ledger::of(chain("a test", edition, now_ms()));
        // Registered after the genesis, so only a node knows its name.
        let registrar = v1::Author {
            public_key: public(77),
            name: "Institution 2".to_owned(),
            role: v1::Role::Registrar.into(),
            ..Default::default()
        };
        ledger.submit(EntryKind::AuthorRegister, &OFFICES, &public(77), &registrar);
        let live = Live::of(ledger);
        let rules = fs::read_to_string(live.lottery_rules("Homes")).unwrap();
        let rules = rules.replace(&hex::encode(public(REGISTRAR)), &hex::encode(public(77)));

        let (alone, _) = rules.rsplit_once("[[contributor]]").unwrap();
        let stderr = fails(&with(&[], &draft(&live, alone)), 1);
        let names = "contributors are: Institution 2; the registrar is: Institution 2";
        assert_says(&stderr, &["at least two institutions", names]);
        assert!(!fs::exists(live.path("open.draft")).unwrap());

        json(&with(&[], &draft(&live, &rules)));
        let draft = live.path("open.draft");
        let read = live.args(&["lottery", "open", "--draft", &draft]);
        let read = stdout_of(&cairn(&read).assert().success());
        let together = "Institution 2 and Institution 3 together could choose the result";
        assert_says(&read, &["registrar: Institution 2", together]);
    }
}

/// What each command that shows a result prints, with its notes, and the reports from a node and from an
/// exported file. `check` comes first.
fn everything_about(lottery: &Lottery) -> Vec<String> {
    let office = Office::of(lottery);
    let people: Vec<String> = lottery.people.iter().copied().map(identity).collect();
    let list = office.write("list.csv", format!("id\n{}\n", people.join("\n")));
    let [receipts, winners, record, report, genesis] = [
        "receipts.csv",
        "winners.csv",
        "record",
        "report.html",
        "genesis.bin",
    ]
    .map(|name| office.path(name));
    let joined = [
        "--csv",
        &list,
        "--identity-column",
        "id",
        "--receipts",
        &receipts,
        "--out",
        &winners,
    ];
    let commands: [(&str, &[&str]); 7] = [
        ("check", &["--receipts", &receipts, "--serial", "0"]),
        ("show", &[]),
        ("results", &[]),
        ("recompute", &[]),
        ("winners", &joined),
        ("export", &["--out", &record]),
        ("report", &["--out", &report]),
    ];
    let printed = commands.map(|(command, more)| office.text(command, more).concat());
    let from_node = fs::read_to_string(&report).unwrap();
    json(&[
        "lottery",
        "report",
        "--from",
        &record,
        "--out",
        &report,
        "--genesis",
        &genesis,
    ]);
    assert_eq!(fs::read_to_string(&report).unwrap(), from_node);
    printed.into_iter().chain([from_node]).collect()
}

fn published(ledger: Ledger) -> Lottery {
    let mut lottery = Lottery::open(ledger).contributed();
    lottery.publish_all();
    lottery
}

#[test]
fn every_result_says_who_could_have_chosen_it_and_names_the_draw_that_was_abandoned() {
    for edition in EDITIONS {
        let abandoned = published(Ledger::in_edition(edition));
        let other = abandoned.id.to_string();
        let mut lottery = published(abandoned.ledger);
        lottery.ledger.now += 2_000;
        lottery.certify();
        let mut texts = everything_about(&lottery);
        if edition < 5 {
            // An applicant's proof of such a lottery has no names, and nothing about other lotteries.
            let unnamed = "the contributors and the registrar together could have chosen";
            assert_says(
                &texts.remove(0),
                &[unnamed, "that the organiser has no other draw"],
            );
        }
        for text in texts {
            let together = "Institution 4 and Registrar together could have chosen the result";
            assert_says(&text, &[together, "1 other real lottery", &other]);
        }
    }
}

#[test]
fn a_lottery_that_ran_at_the_same_time_is_named_whatever_became_of_it() {
    for (edition, is_certified) in [(4, true), (5, false), (5, true), (6, false), (6, true)] {
        let mut earlier = published(Ledger::in_edition(edition));
        earlier.ledger.now += 2_000;
        earlier.certify();
        let mut other = Lottery::open(earlier.ledger);
        other.fill();
        other.freeze();
        let mut lottery = published(other.ledger);
        lottery.ledger.now += 2_000;
        lottery.certify();
        other.ledger = lottery.ledger;
        if is_certified {
            other.contribute(&MEMBERS);
            other.publish_all();
            other.ledger.now += 2_000;
            other.certify();
        }
        lottery.ledger = other.ledger;
        let mut texts = everything_about(&lottery);
        if edition < 6 {
            assert_says(
                &texts.remove(0),
                &["that the organiser ran no other lottery"],
            );
        }
        for text in texts {
            assert_says(&text, &["1 other real lottery", &other.id.to_string()]);
        }
        // A sealed report of an earlier release stays as it was.
        let office = Office::of(&lottery);
        let report = office.path("sealed.html");
        office.run("report", &["--form", "2", "--out", &report]);
        let is_named = fs::read_to_string(&report)
            .unwrap()
            .contains(&other.id.to_string());
        assert_eq!(is_named, edition == 6);
    }
}

#[test]
fn a_record_of_edition_4_with_a_list_of_other_draws_is_rejected() {
    let (folder, lottery) = (
        tempfile::tempdir().unwrap(),
        published(Ledger::in_edition(4)),
    );
    let list = (lottery.ledger).map_receipt(UNCERTIFIED_NAMESPACE, b"Organiser");
    let record = v1::LotteryFile {
        uncertified: Some(list),
        ..lottery.record()
    };
    let args = written(folder.path(), &lottery, &record);
    assert_says(
        &fails(&with(&["lottery", "recompute"], &args), 10),
        &["it was edited"],
    );
}

#[test]
fn an_opening_warns_of_a_real_draw_that_is_not_certified_and_of_no_other() {
    for edition in EDITIONS {
        let test = Lottery::test_draw_in(edition);
        let mut certified = published(test.ledger);
        certified.ledger.now += 2_000;
        certified.certify();
        let abandoned = published(certified.ledger);
        let mut ledger = abandoned.ledger;
        ledger.advance_to(now_ms());
        let live = Live::of(ledger);
        let rules = fs::read_to_string(live.lottery_rules("Homes")).unwrap();
        let drafted = json(&with(&[], &draft(&live, &rules)));
        let other = abandoned.id.to_string();
        assert_eq!(drafted["other_draws"], serde_json::json!([other]));
        let (draft, key) = (live.path("open.draft"), live.key("notary"));
        let sign = live.args(&["lottery", "open", "--draft", &draft, "--notary-key", &key]);
        let read = stderr_of(&cairn(&sign).assert().success());
        assert_says(&read, &["warning", "1 other real lottery", &other]);
    }
}

#[test]
fn a_record_without_the_organisers_other_draws_is_incomplete() {
    let folder = tempfile::tempdir().unwrap();
    let mut lottery = Lottery::open(Ledger::in_edition(NEWEST_RULES));
    let outdated = lottery.record().uncertified;
    lottery = lottery.contributed();
    for uncertified in [None, outdated] {
        let record = v1::LotteryFile {
            uncertified,
            ..lottery.record()
        };
        let args = written(folder.path(), &lottery, &record);
        let stderr = fails(&with(&["lottery", "recompute"], &args), 10);
        assert_says(&stderr, &["the record is incomplete"]);
    }
}

#[test]
fn every_result_of_a_second_attempt_says_that_the_first_was_voided() {
    for edition in EDITIONS {
        let mut lottery = published(Ledger::in_edition(edition));
        lottery.void();
        lottery.contribute(&MEMBERS);
        lottery.publish_all();
        let mut texts = everything_about(&lottery);
        assert_says(&texts.remove(1), &["2 of 2", "voided after its draw"]);
        let earlier = format!("cairn lottery results {} --attempt 1", lottery.id);
        assert_says(&texts[0], &[&earlier]);
        for text in texts {
            assert_says(&text, &["this is attempt 2; attempt 1 was voided"]);
        }
    }
}

#[test]
fn with_a_private_beacon_the_holder_of_its_key_is_named() {
    let lottery = Lottery::drawn_with_beacon(Ledger::new());
    for text in [recomputed(&lottery), report_on(&lottery)] {
        assert_says(
            &text,
            &["the holder of the beacon", "key can know it first"],
        );
    }
}
