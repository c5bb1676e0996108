//! Cards: their authors, their comparison with a genesis, and the digits with which a newcomer's is compared.

use std::collections::BTreeSet;
use std::fs;

use cairn_ledger::crypto::bls;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, EntryKind, Role};
use serde_json::Value;

use crate::command::{cairn, fails, json, stderr_of, stdout_of};
use crate::fake::Ledger;
use crate::fake::genesis::{OFFICES, public, seed_key};
use crate::scene::Scene;

const PLAN: &str = "name = 'Housing'
    [[mandate]]
    authority = 'Housing office'
    region = 'suzhou'
    reasons = ['exposure']
    statuses = ['red']
    max_duration_days = 14
    approver_role = 'none'";

/// Runs `cairn member init` into the folder of this name.
fn init(scene: &Scene, name: &str, role: &str, more: &[&str]) -> Value {
    let address = format!("{}.example:7601", name.replace(' ', "-"));
    let words = ["member", "init", "--institution", name, "--role", role];
    let out = ["--address", &address, "--out", &scene.path(name)];
    json(&[&words[..], &out, more].concat())
}

fn card(scene: &Scene, name: &str) -> String {
    scene.path(&format!("{name}/member.card"))
}

fn tables(card: &str) -> toml::Table {
    fs::read_to_string(card).unwrap().parse().unwrap()
}

/// Three founders, of which the housing office has authors, and their genesis.
fn founded() -> (Scene, v1::Genesis) {
    let scene = Scene::of(Ledger::current());
    let authors = ["--author", "organiser,registrar,authority"];
    init(&scene, "Housing office", "government", &authors);
    init(&scene, "Notary", "notary", &[]);
    init(&scene, "Institute", "institute", &[]);
    let (plan, out) = (scene.write("plan.toml", PLAN), scene.path("made.bin"));
    let cards = ["Notary", "Housing office", "Institute"].map(|name| card(&scene, name));
    let mut args = vec!["genesis", "new", "--threshold", "3", "--plan", &plan];
    args.extend(cards.iter().flat_map(|card| ["--card", card]));
    let made = json(&[&args[..], &["--out", &out]].concat());
    assert_eq!(made["lotteries_lack"], serde_json::json!([]));
    assert_eq!(made["health_codes_lack"], serde_json::json!([]));
    let genesis = canonical::decode(&fs::read(out).unwrap()).unwrap();
    (scene, genesis)
}

#[test]
fn the_plan_gives_an_author_of_a_card_an_approver_and_its_office_is_told() {
    let (scene, _) = founded();
    let cards = ["Notary", "Housing office", "Institute"].map(|name| card(&scene, name));
    let plan_file = scene.path("plan.toml");
    let out = scene.path("approved.bin");
    let mut args = vec![
        "genesis",
        "new",
        "--threshold",
        "3",
        "--plan",
        &plan_file,
        "--out",
        &out,
    ];
    args.extend(cards.iter().flat_map(|card| ["--card", card]));
    let approval =
        |approver: &str| format!("[[approval]]\nauthor = 'Institute'\napprover = '{approver}'\n");
    for (plan, problem) in [
        (
            format!("rules_version = 9\n{}", approval("Notary")),
            "needs edition 10",
        ),
        (approval("Institute"), "another author"),
        (approval("Housing office"), "can mean"),
        (approval("Notary").repeat(2), "listed twice"),
    ] {
        scene.write("plan.toml", format!("name = 'Housing'\n{plan}"));
        let error = fails(&args, 1);
        assert!(error.contains(problem), "{error}");
    }
    scene.write(
        "plan.toml",
        format!("name = 'Housing'\n{}", approval("Notary")),
    );
    json(&args);
    let shown = |card| {
        stdout_of(
            &cairn(&["genesis", "show", &out, "--card", card])
                .assert()
                .success(),
        )
    };
    let told = "of Institute (institute): Notary (notary) must approve every write";
    let own = shown(&cards[2]);
    let line = own.lines().find(|line| line.starts_with("your approver"));
    assert!(
        line.is_some_and(|line| line.contains(told) && line.contains("never be changed")),
        "{own}"
    );
    let other = shown(&cards[0]);
    assert!(
        other.contains(told) && !other.contains("your approver"),
        "{other}"
    );
}

/// Writes a changed genesis, in the order that the format requires.
fn forge(scene: &Scene, mut genesis: v1::Genesis) -> String {
    let authors = &mut genesis.authors;
    authors.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    genesis.mandate_policy = None;
    genesis.mandates.clear();
    let file = scene.write("forged.bin", canonical::encode(&genesis));
    json(&["genesis", "check", &file]);
    file
}

fn author(genesis: &mut v1::Genesis, role: Role) -> &mut v1::Author {
    let mut authors = genesis.authors.iter_mut();
    authors.find(|it| it.role() == role).unwrap()
}

fn give_seed_key(author: &mut v1::Author) {
    author.seed_key = seed_key(90).public_key().to_vec().into();
    author.seed_key_proof = bls::prove_possession(&seed_key(90)).to_vec().into();
}

#[test]
fn a_maker_who_changes_any_field_of_a_card_is_noticed_by_its_owner() {
    type Change = fn(&mut v1::Genesis);
    fn own(genesis: &mut v1::Genesis) -> &mut v1::Member {
        &mut genesis.members.as_mut().unwrap().members[1]
    }
    let changes: [(&str, Change); 13] = [
        ("member 2 has a different institution", |it| {
            own(it).institution = "Other".to_owned();
            author(it, Role::Government).name = "Other".to_owned();
        }),
        ("member 2 has a different role", |it| {
            own(it).role = Role::Notary.into();
        }),
        ("member 2 has a different address", |it| {
            own(it).address = "maker.example:7601".to_owned();
        }),
        ("member 2 has a different cosign_key", |it| {
            own(it).cosign_key = public(90);
        }),
        ("member 2 has a different peer_id", |it| {
            own(it).peer_id = public(90);
        }),
        ("member 2 has a different seed_key", |it| {
            let mut other = v1::Author::default();
            give_seed_key(&mut other);
            (own(it).seed_key, own(it).seed_key_proof) = (other.seed_key, other.seed_key_proof);
        }),
        ("member 2 has a different seed_key_proof", |it| {
            (own(it).seed_key, own(it).seed_key_proof) = Default::default();
        }),
        // The real key stays an author, so that it still records.
        ("member 2 has a different office_key", |it| {
            let mut other = author(it, Role::Government).clone();
            (own(it).office_key, other.public_key) = (public(90), public(90));
            it.authors.push(other);
        }),
        ("your office has a different role", |it| {
            author(it, Role::Government).role = Role::Authority.into();
        }),
        ("your office has a different seed_key", |it| {
            give_seed_key(author(it, Role::Government));
        }),
        ("the role registrar has a different name", |it| {
            author(it, Role::Registrar).name = "Notary".to_owned();
        }),
        ("the role registrar has a different seed_key", |it| {
            give_seed_key(author(it, Role::Registrar));
        }),
        ("no author has the public_key", |it| {
            author(it, Role::Registrar).public_key = public(90);
        }),
    ];
    let (scene, genesis) = founded();
    let own_card = card(&scene, "Housing office");
    let shown = |genesis| {
        let file = forge(&scene, genesis);
        cairn(&["genesis", "show", &file, "--card", &own_card]).assert()
    };
    let unchanged = stdout_of(&shown(genesis.clone()).success());
    assert!(unchanged.contains("matches member 2, with 3 further authors"));
    let mut told = String::new();
    for (expected, change) in changes {
        let mut forged = genesis.clone();
        change(&mut forged);
        let refused = shown(forged).code(10);
        assert_eq!(stdout_of(&refused), "", "no digits");
        let error = stderr_of(&refused);
        assert!(error.contains(expected), "{expected}: {error}");
        told += &error;
    }
    let tables = tables(&own_card);
    for table in [&tables["member"], &tables["author"][0]] {
        for field in table.as_table().unwrap().keys() {
            assert!(told.contains(&format!(" {field}")), "{field} is not tried");
        }
    }
}

#[test]
fn another_key_under_the_name_fails_unless_it_is_accepted_or_on_a_second_card() {
    let (scene, genesis) = founded();
    let (own_card, key) = (card(&scene, "Housing office"), hex::encode(public(90)));
    for name in [
        "Housing office",
        "housing  Office.",
        "Ｈousing\u{200b}office",
        "\u{41d}\u{43e}using office",
        "HOUSING 0FFICE",
    ] {
        let mut forged = genesis.clone();
        forged.authors.push(v1::Author {
            public_key: public(90),
            name: name.to_owned(),
            role: Role::Health.into(),
            ..Default::default()
        });
        let file = forge(&scene, forged);
        let args = ["genesis", "show", &file, "--card", &own_card];
        assert!(fails(&args, 10).contains(&format!("--accept {key}")));
        let accepted = json(&[&args[..], &["--accept", &key]].concat());
        assert_eq!(accepted["accepted_keys"][0], key);
        // It concerns nobody else.
        json(&["genesis", "show", &file, "--card", &card(&scene, "Notary")]);
    }
    // The institution holds that key, but the maker has given its author a seed key.
    let mut forged = genesis.clone();
    let mut further = author(&mut forged, Role::Registrar).clone();
    further.public_key = public(90);
    give_seed_key(&mut further);
    let seed = hex::encode(&further.seed_key);
    forged.authors.push(further);
    let file = forge(&scene, forged);
    let args = [
        "genesis", "show", &file, "--card", &own_card, "--accept", &key,
    ];
    assert!(fails(&args, 10).contains(&format!("--accept {seed}")));
    json(&[&args[..], &["--accept", &seed]].concat());

    let file = scene.path("made.bin");
    let args = ["genesis", "show", &file, "--card", &own_card];
    assert!(
        fails(&[&args[..], &["--accept", &key]].concat(), 2).contains("is not an additional key")
    );

    init(&scene, "second", "government", &[]);
    let second = fs::read_to_string(card(&scene, "second")).unwrap();
    let second = scene.write("b.card", second.replace("\"second\"", "\"Housing office\""));
    let (notary, file) = (card(&scene, "Notary"), scene.path("two.bin"));
    let both = ["--card", &own_card, "--card", &second];
    let words = ["genesis", "new", "--name", "Two", "--card", &notary];
    json(&[&words[..], &both, &["--out", &file, "--threshold", "3"]].concat());
    let one = fails(&["genesis", "show", &file, "--card", &own_card], 10);
    assert!(
        one.contains("member 3, \"Housing office\", is not"),
        "{one}"
    );
    let shown = json(&[&["genesis", "show", &file][..], &both].concat());
    assert_eq!(shown["matching_cards"][1]["raft_id"], 3);
    let absent = card(&scene, "Institute");
    let absent = fails(&["genesis", "show", &file, "--card", &absent], 10);
    assert!(absent.contains("no member is named \"Institute\""));

    let unchecked = stdout_of(&cairn(&["genesis", "show", &file]).assert().success());
    for words in ["add --card", "role institute", "they need a mandate"] {
        assert!(unchecked.contains(words), "{unchecked}");
    }
}

#[test]
fn a_card_has_only_its_own_authors_and_keeps_them_with_new_keys() {
    let (scene, genesis) = founded();
    let plain = tables(&card(&scene, "Notary"));
    assert_eq!(Vec::from_iter(plain.keys()), ["member"]);
    let files = fs::read_dir(scene.path("Housing office")).unwrap();
    let files = files.map(|it| it.unwrap().file_name().into_string().unwrap());
    let keys = BTreeSet::from_iter(files.filter(|it| it.ends_with(".key")));
    assert_eq!(
        Vec::from_iter(keys).join(" "),
        "authority.key office.key organiser.key registrar-tag.key registrar.key seed.key"
    );
    let authority = json(&["key", "show", &scene.path("Housing office/authority.key")]);
    let holder = hex::encode(&genesis.mandates[0].authority);
    assert_eq!(authority["public_key"], holder);

    let old = card(&scene, "Housing office");
    json(&["member", "rekey", &old, "--out", &scene.path("new")]);
    let (before, after) = (tables(&old), tables(&card(&scene, "new")));
    assert_eq!(after["author"], before["author"]);
    assert_ne!(after["member"], before["member"]);

    let text = fs::read_to_string(&old).unwrap();
    let text = text.replacen("name = \"Housing office\"", "name = \"Notary\"", 1);
    let (smuggling, out) = (scene.write("a.card", text), scene.path("a.bin"));
    let args = ["genesis", "new", "--name", "A", "--card", &smuggling];
    let error = fails(&[&args[..], &["--out", &out]].concat(), 1);
    assert!(error.contains("an author is named \"Notary\""), "{error}");
}

/// The review of a change that adds this card, and the notes beside it.
fn propose(scene: &Scene, card: &str, more: &[&str]) -> (Value, String) {
    let (node, key, out) = (scene.node(), scene.key("notary"), scene.path("a.draft"));
    let _ = fs::remove_file(&out);
    let words = ["member", "propose", "--card", card, "--key", &key];
    let args = [&words[..], &["--out", &out, "-o", "json"], more].concat();
    let done = cairn(&node.args(&args)).assert().success();
    let review = serde_json::from_str(&stdout_of(&done)).unwrap();
    (review, stderr_of(&done))
}

fn has_digits(review: &Value, made: &Value, which: &str) -> bool {
    let call = review["newcomers"][0].as_str().unwrap();
    call.contains(made[which].as_str().unwrap())
}

#[test]
fn signers_and_a_newcomer_have_the_same_digits_only_for_the_same_card() {
    let scene = Scene::of(Ledger::current());
    let genesis = scene.path("genesis.bin");
    let flags = ["--newcomer", "--genesis", &genesis, "--author", "health"];
    let made = init(&scene, "Court", "government", &flags);
    let settings = fs::read_to_string(scene.path("Court/node/node.toml")).unwrap();
    assert!(!settings.contains("raft_id") && !settings.contains("joining"));
    let own = card(&scene, "Court");
    assert_eq!(
        json(&["key", "show", &own])["card_spoken"],
        made["card_spoken"]
    );

    let (review, notes) = propose(&scene, &own, &["--threshold", "4", "--prepare"]);
    assert!(
        has_digits(&review, &made, "card_spoken") && has_digits(&review, &made, "ledger_spoken")
    );
    assert!(review["risk"].is_null());
    assert!(notes.contains("cairn author add") && notes.contains("--role health"));

    init(&scene, "Other", "notary", &[]);
    let other = tables(&card(&scene, "Other"));
    for (field, value) in other["member"].as_table().unwrap() {
        let mut changed = tables(&own);
        changed.remove("author");
        changed["member"][field] = value.clone();
        let changed = scene.write("changed.card", changed.to_string());
        let digits = &json(&["key", "show", &changed])["card_spoken"];
        assert_ne!(*digits, made["card_spoken"], "{field}");
    }
}

#[test]
fn the_digits_of_a_replaced_member_have_the_present_key_of_its_office() {
    let mut ledger = Ledger::current();
    let rekey = v1::AuthorRekey {
        author: public(OFFICES[2]),
        public_key: public(90),
    };
    ledger.submit(EntryKind::AuthorRekey, &OFFICES, &rekey.author, &rekey);
    let scene = Scene::of(ledger);
    init(&scene, "Institution 3", "government", &[]);
    for (office, is_present) in [(90, true), (OFFICES[2], false)] {
        let mut new = tables(&card(&scene, "Institution 3"));
        new["member"]["office_key"] = hex::encode(public(office)).into();
        let new = scene.write("new.card", new.to_string());
        let (review, _) = propose(&scene, &new, &["--remove", "3", "--prepare"]);
        let shown = json(&["key", "show", &new]);
        assert_eq!(has_digits(&review, &shown, "card_spoken"), is_present);
    }
}

#[test]
fn the_direct_way_warns_if_no_member_may_fail_until_the_newcomer_runs() {
    let mut ledger = Ledger::current();
    ledger.renew();
    let scene = Scene::of(ledger);
    init(&scene, "Court", "government", &[]);
    let court = card(&scene, "Court");
    let (review, notes) = propose(&scene, &court, &["--threshold", "4", "--no-prepare"]);
    let risk = review["risk"].as_str().unwrap();
    assert!(
        risk.contains("Court runs") && risk.contains("prepared"),
        "{risk}"
    );
    assert!(review["warning"].is_null() && !notes.contains("cairn author add"));

    let plan = scene.write("plan.toml", "[policy]\ndetect_only = true");
    let (review, _) = propose(&scene, &court, &["--plan", &plan, "--no-prepare"]);
    assert!(review["risk"].is_null(), "three of the four suffice");
}
