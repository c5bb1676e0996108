//! Entries of any kind, from an empty form to the submitted draft.

use std::fs;

use cairn_proto::v1::{EntryState, RejectReason};
use serde_json::Value;

use crate::ledger::{Ledger, cairn, fails, json, key};
use crate::node::{Answers, Node};
use crate::scene::live::Live;

#[test]
fn a_form_becomes_a_draft_that_two_sign_and_one_hands_in() {
    let ledger = Ledger::new();
    let answers = |rejects, state| Answers {
        genesis: ledger.chain.bytes.to_vec(),
        states: vec![state],
        rejects,
        ..Answers::default()
    };
    let node = Node::start(answers(RejectReason::Unspecified, EntryState::Certified));
    let id = ledger.chain.id.to_string();
    let online = ["--chain-id", &id, "--node", &node.url];
    let (form, draft) = (ledger.path("void.toml"), ledger.path("void.draft"));

    cairn(&["entry", "new", "lottery-void", "--out", &form])
        .assert()
        .success();
    let text = fs::read_to_string(&form).unwrap();
    assert!(text.contains("entry = \"lottery-void\""), "{text}");
    assert!(text.contains("# "), "what fields mean is missing: {text}");
    fails(&["entry", "new", "lottery-void", "--out", &form], 1);
    let unknown = fails(&["entry", "new", "lotery"], 2);
    assert!(unknown.contains("lottery-void"), "{unknown}");

    let lottery = "5".repeat(64);
    let text = text.replace("lottery_id = \"\"", &format!("lottery_id = \"{lottery}\""));
    let text = text.replace("attempt = 0", "attempt = 2");
    fs::write(&form, text).unwrap();
    let author = ledger.path("author.key");
    let make = ["entry", "draft", &form, "--key", &author, "--out", &draft];
    let unasked = fails(&[&make[..], &online].concat(), 2);
    assert!(unasked.contains("--yes"), "{unasked}");
    let make = [&make[..], &["--yes"]].concat();
    let made = json(&[&make[..], &online].concat());
    assert_eq!(made["signed_by"].as_array().unwrap().len(), 1);

    // The co-signer has its key, the draft and the chain id, but no node.
    let folder = tempfile::tempdir().unwrap();
    let second = key(folder.path(), "author", "second");
    let second_key = folder.path().join("second.key");
    let sign = [
        "entry",
        "sign",
        &draft,
        "--key",
        second_key.to_str().unwrap(),
        "--chain-id",
        &id,
        "--yes",
    ];
    json(&sign);
    let shown = json(&["entry", "show", &draft]);
    let signed = shown["signed_by"].to_string();
    assert!(
        signed.contains(second["public_key"].as_str().unwrap()),
        "{signed}"
    );
    assert!(signed.contains("(approves)"), "{signed}");
    let says = shown["form"].as_str().unwrap();
    assert!(
        says.contains("attempt = 2") && says.contains(&lottery),
        "{says}"
    );

    let check = ["entry", "check", &draft];
    let checked = json(&[&check[..], &online].concat());
    assert_eq!(checked["awaits"].as_array().unwrap().len(), 0);
    let other = Node::start(answers(RejectReason::LotteryUnknown, EntryState::Rejected));
    let rejecting = ["--chain-id", &id, "--node", &other.url];
    let said = fails(&[&check[..], &rejecting].concat(), 1);
    assert!(
        said.contains("LOTTERY_UNKNOWN: No lottery has this id"),
        "{said}"
    );

    let early = fails(&[&["entry", "submit", &form][..], &online].concat(), 1);
    assert!(early.contains("cairn entry draft"), "{early}");
    let lost = fails(&[&make[..], &online].concat(), 1);
    assert!(lost.contains("others have signed"), "{lost}");
    json(&[&["entry", "submit", &draft][..], &online].concat());
    assert_eq!(node.submitted(), 1);
}

#[test]
fn a_new_draft_of_an_entry_that_was_submitted_is_not_written_in_silence() {
    let ledger = Ledger::new();
    let node = Node::start(Answers {
        genesis: ledger.chain.bytes.to_vec(),
        states: vec![EntryState::Certified],
        ..Answers::default()
    });
    let form = ledger.write("void.toml", b"entry = \"lottery-void\"\nattempt = 1\n");
    let (id, key, out) = (
        ledger.chain.id.to_string(),
        ledger.path("author.key"),
        ledger.path("void.draft"),
    );
    let online = ["--chain-id", &id, "--node", &node.url];
    let form = form.to_str().unwrap();
    let make = [
        "entry", "draft", form, "--key", &key, "--out", &out, "--yes",
    ];
    let said = || {
        let output = cairn(&[&make[..], &online].concat()).assert().success();
        String::from_utf8_lossy(&output.get_output().stderr).into_owned()
    };
    assert_eq!(said(), "");
    assert_eq!(said(), "", "it was not submitted");
    json(&[&["entry", "submit", &out][..], &online].concat());
    let again = said();
    assert!(again.contains("a second entry"), "{again}");
}

#[test]
fn a_notary_is_shown_the_rules_of_a_lottery_before_they_are_signed() {
    let live = Live::start();
    let rules = live.lottery_rules("Homes in the north");
    let [organiser, notary, draft, genesis] =
        ["organiser.key", "author.key", "open.draft", "genesis.bin"].map(|name| live.path(name));
    let open = ["lottery", "open"];
    let by_organiser = ["--rules", &rules, "--organiser-key", &organiser];
    live.run(&[&open[..], &by_organiser, &["--out", &draft]].concat());

    let by_notary = ["--draft", &draft, "--notary-key", &notary, "-o", "json"];
    let online = ["--node", &live.url, "--genesis", &genesis];
    let done = cairn(&[&open[..], &by_notary, &online].concat())
        .assert()
        .success();
    let output = done.get_output();
    let result: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(result["title"], "Homes in the north");
    let shown = String::from_utf8(output.stderr.clone()).unwrap();
    for expected in ["Homes in the north", "everybody: 1 prize", "membership"] {
        assert!(shown.contains(expected), "{expected}: {shown}");
    }
}
