//! Drafts that erase values, and their reviews.

use cairn_client::text::timestamp;
use serde_json::Value;

use super::{PUBLIC, RESTRICTED, name_hash, printed, register, transact, value_id, words};
use crate::command::fails;
use crate::fake::Ledger;
use crate::fake::genesis::{HEALTH, public};
use crate::scene::live::Live;
use crate::values::{assert_in_order, put};

pub(super) fn erase_line(live: &Live, flags: &str) -> String {
    let key = live.key("notary");
    let draft = live.path("erase.draft");
    format!("entry erase {flags} --legal-basis 47 --key {key} --out {draft} --yes")
}

/// Drafts, signs and submits an erasure. Returns its review.
pub(super) fn erase(live: &Live, flags: &str) -> String {
    printed(live, &erase_line(live, flags));
    let draft = live.path("erase.draft");
    let review = printed(live, &format!("entry check {draft}"));
    let key = live.key("government");
    printed(
        live,
        &format!("entry sign {draft} --key {key} --yes --submit"),
    );
    std::fs::remove_file(draft).unwrap();
    review
}

/// The states of all writes of a name, also in rejected entries.
fn states(live: &Live, name: &str) -> Vec<String> {
    let name_hash = name_hash(name).to_string();
    let listed = live.run(&words(&format!(
        "entry list --subject {name_hash} --rejected --with-body"
    )));
    let writes = listed
        .as_array()
        .unwrap()
        .iter()
        .flat_map(|entry| entry["writes"].as_array().unwrap());
    let state = |write: &Value| write["state"].as_str().unwrap().to_owned();
    writes
        .filter(|write| write["name_hash"] == name_hash)
        .map(state)
        .collect()
}

#[test]
fn granters_erase_versions_by_name_and_rejected_values_by_position() {
    let mut ledger = Ledger::current();
    put(&mut ledger, "case", b"first", 1, RESTRICTED);
    transact(
        &mut ledger,
        &[
            ("case", 2, "second", RESTRICTED),
            ("other", 1, "stays", RESTRICTED),
        ],
    );
    transact(&mut ledger, &[("case", 3, "closed", PUBLIC)]);
    let rejected = transact(
        &mut ledger,
        &[
            ("case", 1, "late", RESTRICTED),
            ("other", 1, "late", RESTRICTED),
        ],
    );
    let live = Live::of(ledger);
    let of_name = format!(
        "--author {} --name case --version",
        hex::encode(public(HEALTH))
    );

    let review = erase(&live, &format!("{of_name} 2,1"));
    assert_in_order(
        &review,
        &[
            "deletes 2 values",
            "version 2 of the name",
            "Health office",
            "version 3 has",
        ],
    );
    // The rejected transaction has a copy of version 1.
    assert!(review.contains("never held"), "{review}");
    assert_eq!(states(&live, "other"), ["withheld", "withheld"]);
    let id = value_id(&rejected, "other");
    let review = erase(
        &live,
        &format!("--entry {} --position {}", id.entry_id, id.position),
    );
    assert!(review.contains("never held"), "{review}");
    assert_eq!(
        states(&live, "case"),
        ["erased", "erased", "present", "erased"]
    );
    assert_eq!(states(&live, "other"), ["withheld", "erased"]);

    for (version, why) in [
        (2, "erased already"),
        (3, "is public"),
        (4, "has 3 versions"),
    ] {
        let line = erase_line(&live, &format!("{of_name} {version}"));
        assert!(fails(&live.args(&words(&line)), 1).contains(why));
    }
}

#[test]
fn an_erasure_of_the_kind_counts_the_values_in_transactions_and_spares_the_latest_ones() {
    let (mut ledger, _) = register();
    ledger.block(Vec::new());
    let before = timestamp(ledger.header().timestamp_ms);
    let live = Live::of(ledger);
    let refusal = |flags: &str, code| fails(&live.args(&words(&erase_line(&live, flags))), code);
    assert!(
        refusal(&format!("--kind transaction --before {before}"), 2).contains("--kind named-value")
    );
    let flags = format!("--kind named-value --before {before}");
    assert_in_order(&refusal(&flags, 1), &["There are 2", "--erase-in-use"]);
    let review = erase(&live, &format!("{flags} --erase-in-use"));
    assert_in_order(&review, &["3 restricted values", "6 public values"]);
    assert_eq!(states(&live, "b"), ["present", "erased"]);
}
