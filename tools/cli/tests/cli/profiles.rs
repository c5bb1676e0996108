//! A profile's key does not disturb commands that got a flag of its name later, and its filters are named.

use std::fs;

use assert_cmd::assert::Assert;
use cairn_client::system::now_ms;
use serde_json::Value;

use crate::command::{cairn, stderr_of, stdout_of};
use crate::fake::Ledger;
use crate::fake::genesis::{CREATED_MS, REGION};
use crate::scene::Scene;
use crate::scene::codes::{DAY, code, issue};
use crate::scene::live::Live;

/// Runs a command with a profile in the scene's folder.
fn with(scene: &Scene, profile: &str, args: &[&str]) -> Assert {
    let profile = scene.write("profile.toml", profile);
    cairn(args).args(["--profile", &profile]).assert()
}

/// A ledger with more entries than a plain list shows. Each issues one code.
fn long() -> Live {
    let mut ledger = Ledger::new();
    for n in 1..=22 {
        issue(&mut ledger, REGION, n..=n, CREATED_MS + 30 * DAY);
    }
    Live::of(ledger)
}

#[test]
fn keys_for_other_commands_do_not_change_a_plain_list() {
    let live = long();
    let list = live.args(&["entry", "list"]);
    let plain = stdout_of(&cairn(&list).assert().success());
    for (profile, is_noted) in [
        ("with-body = true", false),
        ("all = true", true),
        ("to = \"2001-01-01\"", true),
        ("from = \"2001-01-01\"", true),
        ("from = \"lottery.record\"", true),
    ] {
        let listed = with(&live, profile, &list).success();
        assert_eq!(stdout_of(&listed), plain, "{profile}");
        let notes = stderr_of(&listed);
        assert_eq!(notes.contains(profile), is_noted, "{notes}");
    }
    let export = live.args(&["entry", "list", "--format", "jsonl"]);
    let bodies = cairn(&export).arg("--with-body").assert().success();
    let by_profile = with(&live, "with-body = true", &export).success();
    assert_eq!(stdout_of(&by_profile), stdout_of(&bodies));
}

#[test]
fn a_filter_from_a_profile_is_named_on_stderr() {
    let live = long();
    for (profile, flags) in [
        ("from = 21", &["--from", "21"][..]),
        ("kind = \"evidence\"", &["--kind", "evidence"]),
        (
            "kind = \"code-issue\"\nto = \"2001-01-01\"",
            &["--kind", "code-issue", "--to", "2001-01-01"],
        ),
    ] {
        for output in ["table", "json"] {
            let list = live.args(&["entry", "list", "-o", output]);
            let typed = cairn(&list).args(flags).assert().success();
            let listed = with(&live, profile, &list).success();
            assert_eq!(stdout_of(&listed), stdout_of(&typed), "{profile}");
            let notes = stderr_of(&listed);
            for key in profile.lines() {
                let note = format!("filtered by {key} from the profile");
                assert_eq!(notes.matches(&note).count(), 1, "{notes}");
            }
            assert_eq!(notes.lines().last(), stderr_of(&typed).lines().last());
        }
    }
    // Without a ledger the command fails, and its stderr is nothing but JSON.
    let failed = with(&live, "from = 21", &["entry", "list", "-o", "json"]).code(2);
    serde_json::from_str::<Value>(&stderr_of(&failed)).unwrap();
}

#[test]
fn codes_are_issued_with_the_page_and_the_column_of_lotteries() {
    let live = Live::start();
    let profile = "page = 'https://notary.example'\nidentity-column = 'id'";
    let key = live.key("authority");
    let issue = |out: &str, more: &[&str]| {
        let out = live.path(out);
        let args = [
            "code",
            "issue",
            "--key",
            &key,
            "--region",
            REGION,
            "--valid-days",
            "30",
            "--out",
            &out,
        ];
        with(&live, profile, &live.args(&[&args[..], more].concat())).success();
    };
    issue("counted.csv", &["--count", "1"]);
    for column in ["id_card", "id"] {
        let holders = live.write("people.csv", format!("name,{column}\nA,E00000001\n"));
        issue(
            &format!("{column}.csv"),
            &["--holders", &holders, "--second-codes"],
        );
    }
    let links = live.path("links.csv");
    issue("linked.csv", &["--count", "1", "--links", &links]);
    let links = fs::read_to_string(links).unwrap();
    assert!(links.contains("https://notary.example"), "{links}");
}

#[test]
fn a_lottery_is_opened_with_the_encoding_of_its_applicants() {
    let live = Live::start();
    let (rules, draft) = (live.lottery_rules("Homes"), live.path("open.draft"));
    let [organiser, notary] = ["organiser", "notary"].map(|name| live.key(name));
    for flags in [
        &[
            "--rules",
            &rules,
            "--organiser-key",
            &organiser,
            "--out",
            &draft,
        ][..],
        &["--draft", &draft, "--notary-key", &notary],
    ] {
        let open = live.args(&[&["lottery", "open"], flags].concat());
        with(&live, "encoding = 'utf-8'", &open).success();
    }
}

#[test]
fn a_proof_is_compared_only_with_files_that_it_can_be_about() {
    let scene = Scene::with_document();
    let id = scene.id();
    let verify = |profile: &str, proof: Vec<u8>| {
        let file = scene.write("a.proof", proof);
        with(
            &scene,
            profile,
            &["proof", "verify", &file, "--chain-id", &id],
        )
    };
    verify("held = 'held.bin'", scene.entry_proof(3)).success();
    let document = format!("file = '{}'", scene.write("other.txt", "another"));
    verify(&document, scene.map_proof("code", &[9; 32])).success();
    verify(&document, scene.entry_proof(3)).code(10);
}

#[test]
fn the_time_for_a_gate_does_not_expire_a_code() {
    let mut ledger = Ledger::current();
    issue(&mut ledger, REGION, 1..=1, now_ms() + 30 * DAY);
    let live = Live::of(ledger);
    let (code, proof) = (code(1).to_string(), live.path("code.proof"));
    let later = (now_ms() + 60 * DAY).to_string();
    for args in [
        &["code", "status", &code, "--out", &proof, "-o", "json"][..],
        &["proof", "verify", &proof, "-o", "json"],
    ] {
        let status = |finished: Assert| {
            let printed: Value = serde_json::from_str(&stdout_of(&finished.success())).unwrap();
            printed["effective_status"].clone()
        };
        let args = live.args(args);
        assert_eq!(
            status(with(&live, &format!("now-ms = {later}"), &args)),
            "green"
        );
        assert_eq!(
            status(cairn(&args).args(["--now-ms", &later]).assert()),
            "expired"
        );
    }
}
