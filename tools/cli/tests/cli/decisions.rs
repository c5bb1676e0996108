//! The commands for routine changes of members, authors and mandates, from the drafting office to the last signature.

use std::path::Path;

use cairn_client::drafts;
use cairn_client::system::now_ms;
use cairn_proto::v1::{self, EntryKind};
use serde_json::Value;

use crate::command::{cairn, fails, json, plan, stdout_of};
use crate::fake::genesis::{AUTHORITY, HEALTH, OFFICES, SHOP, public};
use crate::fake::{Ledger, dead_url};
use crate::inbox::key_file;
use crate::scene::live::Live;

const HOUR_MS: u64 = 3_600_000;

/// The office with this index runs a command.
fn office(live: &Live, index: usize, words: &[&str]) -> Value {
    let key = key_file(live, OFFICES[index]);
    json(&live.args(&[words, &["--key", &key, "--yes"]].concat()))
}

fn refused(live: &Live, words: &[&str], code: i32) -> String {
    let key = key_file(live, OFFICES[0]);
    fails(
        &live.args(&[words, &["--key", &key, "--yes"]].concat()),
        code,
    )
}

/// The first office drafts a change, and the others run the command that it prints until the change is recorded.
/// Returns the first and the last result.
fn decide(live: &Live, words: &[&str]) -> (Value, Value) {
    let recorded = live.kinds().len();
    let drafted = office(live, 0, words);
    assert_eq!(drafted["state"], "sent");
    let printed = drafted["sign_with"].as_str().unwrap();
    let sign = Vec::from_iter(printed.split(' ').skip(1).take(3));
    for index in 1..OFFICES.len() {
        assert_eq!(live.kinds().len(), recorded);
        let signed = office(live, index, &sign);
        if signed["state"] == "certified" {
            assert_eq!(live.kinds().len(), recorded + 1);
            return (drafted, signed);
        }
    }
    panic!("all offices have signed: {drafted}");
}

fn member_card(live: &Live, name: &str, more: &[&str]) -> String {
    let out = live.path(name);
    let init = ["member", "init", "--institution", name, "--role", "notary"];
    let place = ["--address", "127.0.0.1:1", "--out", &out];
    json(&[&init[..], &place, more].concat());
    format!("{out}/member.card")
}

fn new_author(live: &Live, name: &str, role: &str, directory: &str) -> Value {
    let out = live.path(directory);
    json(&[
        "author", "init", "--name", name, "--role", role, "--out", &out,
    ])
}

fn text<'a>(value: &'a Value, key: &str) -> &'a str {
    value[key].as_str().unwrap()
}

fn names(members: &Value) -> Vec<&str> {
    let members = members["members"].as_array().unwrap().iter();
    members.map(|member| text(member, "institution")).collect()
}

fn authors_called(live: &Live, name: &str) -> Vec<Value> {
    let mut authors = live.run(&["author", "list"]).as_array().unwrap().clone();
    authors.retain(|author| author["name"] == name);
    authors
}

#[test]
fn a_member_stays_while_its_certificates_are_copied_and_does_not_return_with_its_old_card() {
    let live = Live::start();
    let card = member_card(&live, "Court", &[]);
    let court = cairn_admin::card::read(Path::new(&card)).unwrap().member;
    live.node.change(|ledger| {
        ledger.change_members(|next| {
            next.members.push(court);
            next.policy.as_mut().unwrap().threshold = 4;
        })
    });
    live.node.hook(|_, _: v1::GetLeaderStatusRequest| {
        Ok(v1::GetLeaderStatusResponse {
            has_leader: Some(true),
            uncompared_members: vec![5],
        })
    });
    let early = refused(&live, &["member", "remove", "Court"], 1);
    assert!(
        early.contains("still comparing") && early.contains("--leave-certificates"),
        "{early}"
    );
    office(
        &live,
        0,
        &["member", "remove", "4", "--out", &live.path("other.draft")],
    );

    live.node.change(|ledger| {
        ledger.change_members(|next| {
            next.members.pop();
            next.policy.as_mut().unwrap().threshold = 3;
        })
    });
    let returned = refused(&live, &["member", "add", &card], 1);
    assert!(
        returned.contains("member 5, Court") && returned.contains("cairn member rekey"),
        "{returned}"
    );
}

#[test]
fn a_new_member_is_prepared_with_a_safe_threshold() {
    let live = Live::start();
    let card = member_card(&live, "Court", &[]);
    let (_, last) = decide(&live, &["member", "add", &card]);
    assert_eq!(live.kinds(), [EntryKind::MembershipPreparation]);
    assert!(
        last["afterwards"]
            .to_string()
            .contains("cairn member activate")
    );
    let members = live.run(&["member", "list"]);
    assert_eq!(members, live.run(&["member", "show"]));
    assert_eq!(names(&members).len(), 4);
    assert_eq!(names(&members["prepared"])[4], "Court");
    assert_eq!(members["prepared"]["threshold"], 4);
    let again = refused(&live, &["member", "add", &card], 1);
    assert!(again.contains("prepared already"), "{again}");
    let directory = refused(&live, &["member", "add", &live.path("Court")], 1);
    assert!(directory.contains("Specify a card"), "{directory}");
}

#[test]
fn those_who_revoke_an_office_key_read_that_the_member_loses_its_vote() {
    let live = Live::start();
    let shop = office(&live, 0, &["author", "revoke", "Shop"]);
    assert!(!shop.to_string().contains("office key of member"), "{shop}");
    let id = hex::encode(public(OFFICES[2]));
    let member = office(&live, 0, &["author", "revoke", &id]);
    let notes = member["old_keys"].to_string();
    assert!(notes.contains("office key of member 3"), "{member}");
}

#[test]
fn a_replacement_is_one_change_and_an_early_edition_makes_it_at_once() {
    for (edition, kind) in [
        (4, EntryKind::MembershipChange),
        (5, EntryKind::MembershipPreparation),
    ] {
        let live = Live::of(Ledger::in_edition(edition));
        let card = member_card(&live, "Court", &[]);
        let (drafted, _) = decide(&live, &["member", "add", &card, "--replace", "3"]);
        assert_eq!(live.kinds(), [kind]);
        let changes = drafted["changes"].to_string();
        assert!(changes.contains("Institution 3 leaves") && changes.contains("Court joins"));
    }
}

#[test]
fn a_member_is_moved_and_removed_by_its_name() {
    let live = Live::start();
    decide(
        &live,
        &["member", "move", "institution 2", "two.example:7601"],
    );
    let members = live.run(&["member", "list"]);
    assert_eq!(members["members"][1]["address"], "two.example:7601");

    let live = Live::start();
    let unknown = refused(&live, &["member", "remove", "Institution"], 3);
    assert!(unknown.contains("3  Institution 3"), "{unknown}");
    let remove = ["member", "remove", "Institution 3"];
    assert!(refused(&live, &remove, 1).contains("--threshold"));
    let (_, last) = decide(&live, &[&remove[..], &["--threshold", "3"]].concat());
    assert!(
        last["afterwards"]
            .to_string()
            .contains("data directory, backups")
    );
    let remaining = ["Institution 1", "Institution 2", "Institution 4"];
    assert_eq!(names(&live.run(&["member", "list"])), remaining);
}

#[test]
fn an_author_is_added_rotated_revoked_and_reinstated_with_cards() {
    let live = Live::start();
    let first = new_author(&live, "Laboratory", "institute", "first");
    let add = ["author", "add", text(&first, "card")];
    let (drafted, _) = decide(
        &live,
        &[&add[..], &["--approver", "Health office"]].concat(),
    );
    let call = drafted["before_signing"].to_string();
    assert!(call.contains(text(&first, "key_spoken")), "{call}");
    let shown = json(&["key", "show", text(&first, "card")]);
    assert_eq!(shown["authors"][0]["key_spoken"], first["key_spoken"]);
    let listed = &authors_called(&live, "Laboratory")[0];
    assert_eq!(listed["public_key"], first["public_key"]);
    assert_eq!(listed["approver"], hex::encode(public(HEALTH)));
    assert!(refused(&live, &add, 1).contains("recorded already"));

    let minutes = live.write("minutes", "minutes");
    let record = |author: &Value| {
        let words = [
            "evidence",
            "record",
            "--file",
            &minutes,
            "--key",
            text(author, "key"),
        ];
        cairn(&live.args(&words)).output().unwrap().status.success()
    };
    let second = new_author(&live, "Laboratory", "institute", "second");
    decide(&live, &["author", "rotate", text(&second, "card")]);
    assert!(!record(&first));
    decide(&live, &["author", "revoke", "Laboratory"]);
    assert!(!record(&second));
    let third = new_author(&live, "Laboratory", "institute", "third");
    decide(&live, &["author", "rotate", text(&third, "card")]);
    assert!(record(&third));
    assert_eq!(
        authors_called(&live, "Laboratory")[0]["id"],
        first["public_key"]
    );
}

#[test]
fn an_ambiguous_author_is_refused_with_the_ids() {
    let live = Live::start();
    let namesake = new_author(&live, "Shop", "point-of-sale", "namesake");
    let add = ["author", "add", text(&namesake, "card")];
    assert!(refused(&live, &add, 1).contains("cairn author rotate"));
    decide(&live, &[&add[..], &["--namesake"]].concat());
    let new = new_author(&live, "Shop", "point-of-sale", "new");
    let rotate = ["author", "rotate", text(&new, "card")];
    let id = text(&namesake, "public_key");
    for words in [&["author", "revoke", "Shop"], &rotate] {
        let error = refused(&live, words, 1);
        assert!(error.contains(id) && error.contains(&hex::encode(public(SHOP))));
    }
    let other = new_author(&live, "Tax office", "government", "other");
    for author in ["Shop", id] {
        let words = ["author", "rotate", text(&other, "card"), "--author", author];
        assert!(refused(&live, &words, 1).contains("the card of \"Tax office\" (government)"));
    }
    decide(&live, &[&rotate[..], &["--author", id]].concat());
    for shop in authors_called(&live, "Shop") {
        assert_eq!(shop["key_state"] == "replaced", shop["id"] == id, "{shop}");
    }
}

#[test]
fn a_members_card_registers_one_author_at_a_time() {
    let live = Live::start();
    let card = member_card(&live, "Court", &["--author", "health,organiser"]);
    let several = refused(&live, &["author", "add", &card], 2);
    assert!(several.contains("--role"), "{several}");
    decide(&live, &["author", "add", &card, "--role", "health"]);
    decide(&live, &["author", "add", &card]);
    let authors = authors_called(&live, "Court");
    let roles = Vec::from_iter(authors.iter().map(|author| text(author, "role")));
    assert_eq!(roles, ["health", "organiser"]);

    let author = new_author(&live, "Clinic", "health", "clinic");
    let mixed_up = refused(&live, &["member", "add", text(&author, "card")], 1);
    assert!(mixed_up.contains("cairn author add"), "{mixed_up}");
}

#[test]
fn a_mandate_is_granted_with_its_limits_and_revoked() {
    let live = Live::start();
    let grant = |duration| {
        let scope = ["mandate", "grant", "Authority", "wuxi"];
        let rights = ["--reasons", "travel, exposure", "--statuses", "red,green"];
        let limits = ["--approver-role", "health", "--max-duration", duration];
        [&scope[..], &rights, &limits].concat()
    };
    assert!(refused(&live, &grant("0 days"), 2).contains("none"));
    decide(&live, &grant("14 days"));
    let show = ["code", "mandate", &hex::encode(public(AUTHORITY)), "wuxi"];
    let mandate = live.run(&show);
    assert_eq!(
        mandate["reasons"],
        serde_json::json!(["exposure", "travel"])
    );
    assert_eq!(mandate["statuses"], serde_json::json!(["green", "red"]));
    assert_eq!(mandate["max_duration_ms"], 14 * 24 * HOUR_MS);
    assert_eq!(mandate["approver_role"], "health");
    decide(&live, &["mandate", "revoke", "Authority", "wuxi"]);
    assert_eq!(live.run(&show)["mandate"], "revoked");
    // The recorded draft is still in the inbox, and must not stand in for the new one.
    decide(&live, &grant("14 days"));
    assert_eq!(live.run(&show)["mandate"], "in force");
}

#[test]
fn offices_that_run_the_same_command_sign_one_draft_unless_it_was_withdrawn() {
    let live = Live::start();
    let revoke = ["author", "revoke", "Shop"];
    let withdrawn = office(&live, 0, &revoke);
    let key = key_file(&live, OFFICES[0]);
    let id = text(&withdrawn, "entry_id");
    let withdrawal = live.run(&["inbox", "withdraw", id, "--key", &key]);
    assert_eq!(
        withdrawal["signatures_usable_until"],
        withdrawn["not_after"]
    );

    let results = [0, 0, 1, 3].map(|index| office(&live, index, &revoke));
    assert_ne!(results[0]["entry_id"], id);
    assert!(
        results
            .iter()
            .all(|one| one["entry_id"] == results[0]["entry_id"])
    );
    assert_eq!(results[3]["state"], "certified");
    assert_eq!(live.kinds(), [EntryKind::AuthorRevoke]);
}

#[test]
fn nothing_is_sent_without_a_confirmation_or_with_out() {
    let live = Live::start();
    let key = key_file(&live, OFFICES[0]);
    let revoke = ["author", "revoke", "Shop", "--key", &key];
    let unconfirmed = fails(&live.args(&revoke), 2);
    assert!(unconfirmed.contains("signatures remain usable"));
    let out = live.path("it's.draft");
    let words = live.args(&[&revoke[..], &["--out", &out]].concat());
    let printed = stdout_of(&cairn(&words).assert().success());
    assert!(printed.contains(r"it'\''s.draft' --key"), "{printed}");
    assert!(live.node.requests::<v1::SendMessageRequest>().is_empty());
    office(&live, 1, &["entry", "sign", &out]);
    office(&live, 3, &["entry", "sign", &out, "--submit"]);
    assert_eq!(authors_called(&live, "Shop")[0]["key_state"], "revoked");
}

#[test]
fn in_a_new_ledger_a_decision_lasts_four_days_and_is_drafted_without_a_node() {
    let live = Live::start();
    let directory = tempfile::tempdir().unwrap();
    let genesis = live.path("new.bin");
    let plan = live.write("plan.toml", plan(directory.path(), "threshold = 3"));
    json(&["genesis", "new", "--plan", &plan, "--out", &genesis]);
    let author = hex::encode(public(SHOP));
    let hash = "11".repeat(32);
    let key = key_file(&live, OFFICES[0]);
    let out = live.path("offline.draft");
    let url = dead_url();
    for (form, hours) in [
        (format!("entry = 'author-revoke'\nauthor = '{author}'"), 96),
        (format!("entry = 'evidence'\nhash = '{hash}'"), 12),
    ] {
        let form = live.write("form.toml", form);
        let words = [
            "entry", "draft", &form, "--key", &key, "--out", &out, "--yes",
        ];
        let offline = ["--genesis", &genesis, "--node", &url, "--timeout", "1"];
        let before_ms = now_ms();
        json(&[&words[..], &offline].concat());
        let draft = drafts::read(Path::new(&out)).unwrap();
        let drafted_ms = drafts::envelope(&draft).unwrap().not_after_ms - hours * HOUR_MS;
        assert!((before_ms..=now_ms()).contains(&drafted_ms), "{hours}");
    }
}

#[test]
fn signers_of_an_erasure_by_ids_see_the_kind_and_the_author() {
    let live = Live::start();
    let key = key_file(&live, HEALTH);
    let mut ids = Vec::new();
    for byte in ["11", "22"] {
        let hash = byte.repeat(32);
        let form = live.write("form.toml", format!("entry = 'evidence'\nhash = '{hash}'"));
        let out = live.path("evidence.draft");
        live.run(&[
            "entry",
            "draft",
            &form,
            "--restricted",
            "--key",
            &key,
            "--out",
            &out,
            "--yes",
        ]);
        ids.push(text(&live.run(&["entry", "submit", &out]), "entry_id").to_owned());
    }
    let form = format!("entry = 'body-erasure'\nlegal_basis = 'Article 47'\nentry_ids = {ids:?}");
    let form = live.write("form.toml", form);
    let out = live.path("erasure.draft");
    let erases = office(&live, 0, &["entry", "draft", &form, "--out", &out])["erases"].to_string();
    let expected = "2 entries of the kind evidence by Health office, recorded ";
    assert!(erases.contains(expected), "{erases}");
}

#[test]
fn a_profile_gives_a_decision_the_node_and_the_genesis_but_no_other_defaults() {
    let live = Live::start();
    let card = member_card(&live, "Court", &[]);
    let profile = format!(
        "node = {:?}\ngenesis = {:?}\nkey = {:?}\nout = \"kept.draft\"\n",
        live.node.url,
        live.path("genesis.bin"),
        key_file(&live, OFFICES[0]),
    );
    let profile = live.write("profile.toml", &profile);
    let mut add = cairn(&["member", "add", &card, "--yes", "-o", "json"]);
    let added = add.args(["--profile", &profile]).env_remove("CAIRN_NODE");
    let drafted: Value = serde_json::from_str(&stdout_of(&added.assert().success())).unwrap();
    assert_eq!(drafted["state"], "sent");
}
