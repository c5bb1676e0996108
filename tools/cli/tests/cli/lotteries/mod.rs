//! A lottery's public record as a file: computed again offline, made into a report, and rejected
//! where anything of it is missing. The lottery was voided once, had an objection and a promotion.
//!
//! `influence` tests what is said about who could choose or repeat a result, `changes` what stays visible
//! of replaced flats, and `forms` the words of reports. `relays` tests how the beacon round is fetched.

mod changes;
mod forms;
mod influence;
mod parts;
mod relays;

use std::path::{Path, PathBuf};

use cairn_ledger::apps::lottery::NAMESPACE;
use cairn_ledger::encoding::canonical;
use cairn_ledger::{hash, verify};
use cairn_proto::v1;

use crate::command::{cairn, fails, json, stdout_of};
use crate::fake::genesis::MEMBERS;
use crate::fake::{Ledger, Node};
use crate::scene::lottery::Lottery;

/// Writes a record, and gives the arguments that name it and its ledger.
fn written(folder: &Path, lottery: &Lottery, record: &v1::LotteryFile) -> [String; 4] {
    let (file, genesis) = (folder.join("lottery.record"), folder.join("genesis.bin"));
    let bytes = [&b"cairn-lottery-v1\n"[..], &canonical::encode(record)].concat();
    std::fs::write(&file, bytes).unwrap();
    std::fs::write(&genesis, &lottery.ledger.chain.bytes).unwrap();
    let text = |path: PathBuf| path.to_str().unwrap().to_owned();
    [
        "--from".to_owned(),
        text(file),
        "--genesis".to_owned(),
        text(genesis),
    ]
}

fn with<'a>(command: &[&'a str], more: &'a [String]) -> Vec<&'a str> {
    let more = more.iter().map(String::as_str);
    command.iter().copied().chain(more).collect()
}

#[test]
fn the_stored_records_of_the_editions_5_and_6_are_computed_again() {
    recomputes(include_str!("../../../../../ledger/vectors/housing-5.json"));
    recomputes(include_str!("../../../../../ledger/vectors/housing-6.json"));
    recomputes(include_str!("../../../../../ledger/vectors/housing-7.json"));
}

fn recomputes(vectors: &str) {
    let vectors: serde_json::Value = serde_json::from_str(vectors).unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(
        &file,
        hex::decode(vectors["record"].as_str().unwrap()).unwrap(),
    )
    .unwrap();
    let chain_id = vectors["applicant"][0]["given"]["chain_id"]
        .as_str()
        .unwrap();
    let from = file.path().to_str().unwrap();
    let value = json(&[
        "lottery",
        "recompute",
        "--from",
        from,
        "--chain-id",
        chain_id,
    ]);
    assert_eq!(
        (&value["ok"], &value["attempts_voided"]),
        (&true.into(), &1.into())
    );
}

#[test]
fn a_record_is_computed_again_offline_with_its_voided_attempt() {
    let folder = tempfile::tempdir().unwrap();
    let lottery = Lottery::whole(Ledger::new());
    let args = written(folder.path(), &lottery, &lottery.record());
    let value = json(&with(&["lottery", "recompute"], &args));
    assert_eq!(value["ok"], true);
    assert_eq!(value["lottery_id"], lottery.id.to_string());
    assert_eq!((&value["rows"], &value["winners"]), (&8.into(), &3.into()));
    assert_eq!(
        (&value["attempts_drawn"], &value["attempts_voided"]),
        (&2.into(), &1.into())
    );
    assert_eq!(
        (&value["objections"], &value["promotions"]),
        (&1.into(), &1.into())
    );
    let text = cairn(&with(&["lottery", "recompute"], &args))
        .assert()
        .success();
    let text = stdout_of(&text);
    assert!(text.contains("1 voided; 2 drawn"), "{text}");
}

/// Earlier editions accept such entries.
#[test]
fn a_restricted_entry_is_served_if_the_map_repeats_it_and_otherwise_called_withheld() {
    use v1::EntryKind::*;
    for (kind, is_served) in [
        (LotteryOpen, true),
        (SeedContribution, true),
        (BeaconRound, true),
        (Promotion, true),
        (LotteryVoid, true),
        (RosterChunk, false),
        (Objection, false),
    ] {
        let mut ledger = Ledger::in_edition(5);
        ledger.restricted = Some(kind);
        let Lottery { ledger, id, .. } = match kind {
            BeaconRound => Lottery::drawn_with_beacon(ledger),
            _ => Lottery::whole(ledger),
        };
        let envelopes = ledger.envelopes().into_iter();
        let mut envelopes = envelopes.map(|it| canonical::decode::<v1::Envelope>(&it).unwrap());
        assert!(
            envelopes.any(|it| it.visibility() == v1::Visibility::Restricted),
            "{kind:?}"
        );
        let id = id.to_string();
        let recompute = ["lottery", "recompute", &id];
        let (public, auditors) = (Node::start(&ledger), Node::for_auditors(&ledger));
        if is_served {
            assert_eq!(json(&public.args(&recompute))["ok"], true, "{kind:?}");
        } else {
            let stderr = fails(&public.args(&recompute), 1);
            assert!(
                stderr.contains("withheld") && stderr.contains("auditor listener"),
                "{stderr}"
            );
            assert_eq!(json(&auditors.args(&recompute))["ok"], true, "{kind:?}");
        }
    }
}

#[test]
fn a_record_that_lacks_any_entry_or_attempt_is_exit_10() {
    let folder = tempfile::tempdir().unwrap();
    let lottery = Lottery::whole(Ledger::new());
    let whole = lottery.record();
    for missing in 0..whole.pages[0].entries.len() {
        let mut record = whole.clone();
        let entry = record.pages[0].entries.remove(missing);
        let leaf = entry.inclusion.unwrap().leaf_index;
        let args = written(folder.path(), &lottery, &record);
        let stderr = fails(&with(&["lottery", "recompute"], &args), 10);
        assert!(!stderr.is_empty(), "without the entry at leaf {leaf}");
    }
    let mut record = whole.clone();
    let empty = v1::LotteryPage {
        entries: Vec::new(),
        ..whole.pages[0].clone()
    };
    record.pages.push(empty);
    let args = written(folder.path(), &lottery, &record);
    let stderr = fails(&with(&["lottery", "recompute"], &args), 10);
    assert!(stderr.contains("a page without entries"), "{stderr}");

    let record = v1::LotteryFile {
        attempts: vec![],
        ..whole
    };
    let args = written(folder.path(), &lottery, &record);
    let stderr = fails(&with(&["lottery", "recompute"], &args), 10);
    assert!(stderr.contains("0 of the 1 voided attempts"), "{stderr}");
}

#[test]
fn a_housing_draw_is_computed_again_with_its_corrections_and_choices() {
    let folder = tempfile::tempdir().unwrap();
    let lottery = Lottery::housed();
    let whole = lottery.record();
    let args = written(folder.path(), &lottery, &whole);
    let value = json(&with(&["lottery", "recompute"], &args));
    assert_eq!(value["rows"], 11);
    let correction = &value["corrections"][0];
    assert_eq!(
        (&correction["removed"], &correction["added"]),
        (&2.into(), &3.into())
    );
    let rounds = value["rounds"].as_array().unwrap().iter();
    let rounds = rounds.map(|r| ["quota", "entrants", "winners"].map(|key| r[key].as_u64()));
    let expected = [[2, 4, 2], [3, 7, 3]].map(|round| round.map(Some));
    assert_eq!(rounds.collect::<Vec<_>>(), expected);
    // The order of choice ranks the winners once more.
    assert_eq!(
        (&value["winners"], &value["choices"]),
        (&5.into(), &5.into())
    );
    let order = value["order_of_choice"].as_array().unwrap();
    assert_eq!(order.len(), 5);
    for chooser in order {
        let [serial, number] = ["serial", "number"].map(|key| chooser[key].as_u64().unwrap());
        assert_eq!(number, serial + 1);
    }
    for missing in 0..whole.pages[0].entries.len() {
        let mut record = whole.clone();
        record.pages[0].entries.remove(missing);
        let args = written(folder.path(), &lottery, &record);
        fails(&with(&["lottery", "recompute"], &args), 10);
    }
}

#[test]
fn a_record_that_was_edited_or_is_of_another_ledger_is_exit_10() {
    let folder = tempfile::tempdir().unwrap();
    let lottery = Lottery::whole(Ledger::new());
    let mut record = lottery.record();
    record.pages[0].entries.swap(1, 2);
    let args = written(folder.path(), &lottery, &record);
    let stderr = fails(&with(&["lottery", "recompute"], &args), 10);
    assert!(stderr.contains("not in the order of the log"), "{stderr}");

    let mut record = lottery.record();
    let entry = record.pages[0].entries[1].entry.as_mut().unwrap();
    let mut body = entry.body.to_vec();
    let last = body.len() - 1;
    body[last] ^= 1;
    entry.body = body.into();
    let args = written(folder.path(), &lottery, &record);
    fails(&with(&["lottery", "recompute"], &args), 10);

    let args = written(folder.path(), &lottery, &lottery.record());
    let other = hash::plain(b"another").to_string();
    let stderr = fails(
        &[
            "lottery",
            "recompute",
            "--from",
            &args[1],
            "--chain-id",
            &other,
        ],
        10,
    );
    assert!(stderr.contains("you pinned"), "{stderr}");
}

#[test]
fn every_view_of_a_lottery_shows_that_its_beacon_is_private() {
    let folder = tempfile::tempdir().unwrap();
    let lottery = Lottery::drawn_with_beacon(Ledger::new());
    let args = written(folder.path(), &lottery, &lottery.record());
    let printed = |command: &[&str]| {
        let done = cairn(command).assert().success();
        stdout_of(&done)
    };
    let page = folder.path().join("report.html");
    let page = page.to_str().unwrap();
    printed(&with(&["lottery", "report", "--out", page], &args));
    let report = std::fs::read_to_string(page).unwrap();
    assert!(report.contains("the round of a private beacon"));
    assert!(report.contains("私有信标"));

    let proof = folder.path().join("lottery.proof");
    let file = v1::ProofFile {
        genesis: lottery.ledger.chain.bytes.clone(),
        map_receipt: Some(lottery.ledger.map_receipt(NAMESPACE, lottery.id.as_bytes())),
        ..Default::default()
    };
    std::fs::write(&proof, verify::write_file(&file)).unwrap();
    let proof = proof.to_str().unwrap();
    for stdout in [
        printed(&with(&["lottery", "recompute"], &args)),
        printed(&with(&["proof", "verify", proof], &args[2..])),
        printed(&["genesis", "show", &args[3]]),
        printed(&["genesis", "check", &args[3]]),
    ] {
        let private = "private beacon ours: whoever holds its key";
        assert!(stdout.contains(private), "{stdout}");
    }
}

#[test]
fn a_report_holds_both_languages_and_no_markup_of_the_ledgers() {
    let folder = tempfile::tempdir().unwrap();
    let lottery = Lottery::whole(Ledger::new());
    let args = written(folder.path(), &lottery, &lottery.record());
    let out = folder.path().join("report.html");
    let node = "https://notary.example";
    let command = [
        "lottery",
        "report",
        "--out",
        out.to_str().unwrap(),
        "--page",
        node,
    ];
    assert_eq!(json(&with(&command, &args))["attempts"], 2);
    let page = std::fs::read_to_string(out).unwrap();
    assert!(page.contains("苏州口罩 &lt;b&gt;Masks&lt;/b&gt;"));
    assert!(!page.contains("<b>"));
    let state = lottery.state();
    for expected in [
        "摇号事实报告",
        "附录：事实依据",
        "公证员签名",
        &format!("{node}/#/lottery/{}", lottery.id),
        "Facts of one lottery",
        "Attempt 1 of at most 2",
        "a person stands in it twice",
        "第 2 次摇号",
        "Promotions from the waiting list",
        &hex::encode(&state.seed),
        &hex::encode(&state.results[0].cutoff_ticket),
        &hash::plain(b"findings").to_string(),
        "Institution 3",
    ] {
        assert!(page.contains(expected), "{expected}");
    }
}

#[test]
fn a_report_says_who_contributed_and_gives_no_close_where_there_was_none() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("report.html");
    let report = |lottery: &Lottery| {
        let args = written(folder.path(), lottery, &lottery.record());
        let command = ["lottery", "report", "--out", out.to_str().unwrap()];
        json(&with(&command, &args));
        std::fs::read_to_string(&out).unwrap()
    };
    let mut lottery = Lottery::with_beacon(Ledger::new());
    lottery.fill();
    lottery.freeze();
    lottery.contribute(&MEMBERS[1..3]);
    assert!(report(&lottery).contains("Contributions will close"));
    lottery.close();
    lottery.beacon_round();
    let page = report(&lottery);
    let (cover, appendix) = page.split_once("附录：事实依据").unwrap();
    assert!(
        cover.contains("Institution 2\nInstitution 3</bdi>"),
        "{cover}"
    );
    assert!(cover.contains("Contributions closed"), "{cover}");
    assert_eq!(appendix.matches("did not contribute").count(), 2);

    let page = report(&Lottery::open(Ledger::new()).contributed());
    assert!(page.contains("The last contribution decided"));
    assert!(!page.contains("Contributions close"), "{page}");
}

/// What `recompute` prints for people about the lottery's record.
fn recomputed(lottery: &Lottery) -> String {
    let folder = tempfile::tempdir().unwrap();
    let args = written(folder.path(), lottery, &lottery.record());
    stdout_of(
        &cairn(&with(&["lottery", "recompute"], &args))
            .assert()
            .success(),
    )
}

#[track_caller]
fn assert_says(text: &str, expected: &[&str]) {
    for expected in expected {
        assert!(text.contains(expected), "no \"{expected}\" in: {text}");
    }
}

fn report_on(lottery: &Lottery) -> String {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("report.html");
    let args = written(folder.path(), lottery, &lottery.record());
    let command = ["lottery", "report", "--out", out.to_str().unwrap()];
    json(&with(&command, &args));
    std::fs::read_to_string(&out).unwrap()
}

#[test]
fn a_report_on_a_housing_draw_is_complete_and_uses_the_numbers_that_people_know() {
    let lottery = Lottery::housed();
    let page = report_on(&lottery);
    let (cover, appendix) = page.split_once("附录：事实依据").unwrap();
    for expected in [
        "1: 2 removed, 3 added",
        "no. 1: 7, no. 10: 0",
        "1 号报 7，10 号报 0",
        "The list was public",
        "no home yet",
        "5 winners: see the next pages",
        "The notary&#39;s signature",
        "选房顺序与选定结果",
        "3-1201",
        "3-1202",
        "5-101",
        "did not come",
        "recorded as having given up the prize",
        "lost the prize by a ruling",
        "moved up",
        "has not chosen yet",
    ] {
        assert!(cover.contains(expected), "{expected}");
    }
    for expected in [
        "Winners by number",
        "not the list of those who have a prize now",
        "the roster was corrected",
        "the seed began",
        "第 1 次更正",
        "9–11",
        "Objections and rulings",
        &hash::plain(b"complaints").to_string(),
    ] {
        assert!(appendix.contains(expected), "{expected}");
    }
    let (_, drawn) = appendix.split_once("Winners as drawn").unwrap();
    let rounds = drawn.split("<ol class=\"serials\">").skip(1).map(|round| {
        let (round, _) = round.split_once("</ol>").unwrap();
        let numbers = round.split("<li>").skip(1);
        let numbers = numbers.map(|number| number.split_once("</li>").unwrap().0);
        let numbers = numbers.map(|number| number.parse::<u64>().unwrap());
        numbers.collect::<Vec<u64>>()
    });
    let rounds: Vec<Vec<u64>> = rounds.collect();
    assert_eq!([rounds[0].len(), rounds[1].len()], [2, 3]);
    assert!(rounds.iter().all(|round| round.is_sorted()), "{rounds:?}");
    // The signature is on the first page only. Each printed page has the id that ties it to that one.
    assert!(cover.contains("Signature and seal cover all pages"));
    let foot = format!(
        "@bottom-left {{ content: \"摇号 ID Lottery {}\";",
        lottery.id
    );
    assert!(page.contains(&foot), "{page}");
    assert!(!page.contains("序号"), "{page}");
    assert!(!page.contains("Dice"), "{page}");
}

#[test]
fn a_report_on_a_test_draw_says_so_and_has_no_place_for_a_seal() {
    let page = report_on(&Lottery::test_draw());
    let (title, rest) = page.split_once("</title>").unwrap();
    assert!(title.contains("测试摇号 Test draw"), "{title}");
    // Browsers repeat this header on every printed page.
    let (mark, rest) = rest.split_once("</p>").unwrap();
    for expected in [
        "class=\"marked\"",
        "测试摇号，结果无效",
        "Test draw: the result",
    ] {
        assert!(mark.contains(expected), "{expected}");
    }
    assert!(rest.contains("Facts of a test draw"));
    assert!(!rest.contains("盖章") && !rest.contains("The notary&#39;s signature"));
}
