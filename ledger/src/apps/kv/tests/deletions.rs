//! Deletions and conditions: the rule, the proofs, the decisions of clients, and `ledger/vectors/kv-11.json`.

use super::scene::*;
use super::*;
use crate::apps::kv::decide::{Basis, Outcome, Seen, Write};
use crate::verify::{Content, DeletionReason};

const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/vectors/kv-11.json");
const REASON: &str = "surrendered by the holder";

fn with_writer<T>(ledger: &Ledger, write: impl FnOnce(&Writer<'_>) -> T) -> T {
    let author = Hash::from_slice(&public(HEALTH)).unwrap();
    write(&Writer::new(ledger.chain.id, author, &key(HEALTH)))
}

fn deletion(ledger: &Ledger, name: &str, version: u64, is_public: bool) -> Prepared {
    with_writer(ledger, |writer| {
        writer.prepare_deletion(name, REASON, is_public, version)
    })
    .unwrap()
}

fn entry_of(ledger: &Ledger, writes: Vec<Prepared>, required: &[(&str, u64)]) -> v1::SignedEntry {
    let condition = |(name, version): &(&str, u64)| v1::Condition {
        name_hash: name_hash(&public(HEALTH), name).to_bytes(),
        version: *version,
    };
    let draft = transaction_with(writes, required.iter().map(condition).collect());
    signed(ledger, draft, HEALTH, &[])
}

fn delete(ledger: &mut Ledger, name: &str, version: u64) -> Result<u64, RejectReason> {
    let deletion = deletion(ledger, name, version, true);
    ledger.submit(entry_of(ledger, vec![deletion], &[]))
}

fn latest(ledger: &mut Ledger, name: &str, bodies: Bodies) -> verify::Version {
    let proof = proof_of(ledger, HEALTH, name, bodies);
    let versions = verify::kv(&ledger.chain, &proof).unwrap().versions;
    versions.last().unwrap().clone()
}

#[test]
fn only_a_name_with_a_value_can_be_deleted_and_versions_keep_counting() {
    let mut ledger = in_edition(11);
    assert_eq!(delete(&mut ledger, LICENCE, 1), Err(VersionConflict));
    record(&mut ledger, &[public_row(LICENCE, 1, "valid")]);
    delete(&mut ledger, LICENCE, 2).unwrap();
    assert_eq!(delete(&mut ledger, LICENCE, 3), Err(VersionConflict));

    // A creation that is sent again must not undo the deletion.
    let repeated = transaction_of(&ledger, &[public_row(LICENCE, 1, "valid")]);
    assert_eq!(ledger.submit(repeated), Err(VersionConflict));
    let tombstone = latest(&mut ledger, LICENCE, Bodies::Public);
    assert_eq!(tombstone.content.reason(), Some(REASON));
    assert_eq!(tombstone.content.value(), None);

    record(&mut ledger, &[public_row(LICENCE, 3, "renewed")]);
    assert_eq!(history(&mut ledger, LICENCE), "valid deleted renewed");
}

#[test]
fn a_deletion_has_no_value_and_a_value_has_no_reason() {
    let mut ledger = in_edition(11);
    record(&mut ledger, &[public_row(LICENCE, 1, "valid")]);
    let mut with_value = prepared(&ledger, HEALTH, &[public_row(LICENCE, 2, "valid")]);
    with_value[0].write.deleted = true;
    let mut without_value = deletion(&ledger, LICENCE, 2, true);
    without_value.write.deleted = false;
    let with_reason = |reason: &str| {
        with_writer(&ledger, |writer| {
            vec![writer.prepare_deletion(LICENCE, reason, true, 2).unwrap()]
        })
    };
    let invalid = [
        with_value,
        vec![without_value],
        with_reason("two\nlines"),
        with_reason(&"a".repeat(MAX_REASON + 1)),
    ];
    let longest = with_reason(&"a".repeat(MAX_REASON));
    for writes in invalid {
        let entry = entry_of(&ledger, writes, &[]);
        assert_eq!(ledger.submit(entry), Err(FieldOutOfRange));
    }
    let named_value = changed(&ledger, &value("valid", true), 2, HEALTH, |body| {
        body.reason = REASON.to_owned();
    });
    assert_eq!(ledger.submit(named_value), Err(FieldOutOfRange));
    ledger.submit(entry_of(&ledger, longest, &[])).unwrap();
}

#[test]
fn a_restricted_deletion_is_public_but_its_name_and_reason_are_not() {
    let mut ledger = in_edition(11);
    record(&mut ledger, &[restricted_row(LICENCE, 1, "valid")]);
    let entry = entry_of(&ledger, vec![deletion(&ledger, LICENCE, 2, false)], &[]);
    ledger.submit(entry.clone()).unwrap();
    let seen = latest(&mut ledger, LICENCE, Bodies::Public);
    assert_eq!(seen.content, Content::Deleted(DeletionReason::Withheld));
    assert_eq!(seen.name, "");
    let shown = latest(&mut ledger, LICENCE, Bodies::All);
    assert_eq!(shown.content.reason(), Some(REASON));

    let leaf = erase(&mut ledger, of_values(&[value_in(&entry, LICENCE)])).unwrap();
    let erased = latest(&mut ledger, LICENCE, Bodies::All);
    assert_eq!(
        erased.content,
        Content::Deleted(DeletionReason::Erased(leaf))
    );
    assert!(!is_stored(&ledger, REASON));
    assert_eq!(history(&mut ledger, LICENCE), "valid deleted");
}

#[test]
fn a_transaction_writes_nothing_unless_all_conditions_hold() {
    let mut ledger = in_edition(11);
    let rows = [public_row("a", 1, "x"), public_row("gone", 1, "x")];
    record(&mut ledger, &rows);
    delete(&mut ledger, "gone", 2).unwrap();
    let mut put_if = |required: &[(&str, u64)]| {
        let writes = prepared(&ledger, HEALTH, &[public_row(LICENCE, 1, "valid")]);
        let outcome = ledger.submit(entry_of(&ledger, writes, required));
        (outcome.map(drop), history(&mut ledger, LICENCE))
    };
    for unmet in [("a", 0), ("a", 2), ("never", 1), ("gone", 0), ("gone", 1)] {
        let outcome = put_if(&[("other", 0), unmet]);
        assert_eq!(outcome, (Err(VersionConflict), String::new()), "{unmet:?}");
    }
    let outcome = put_if(&[("a", 1), ("never", 0), ("gone", 2)]);
    assert_eq!(outcome, (Ok(()), "valid".to_owned()));
    assert_eq!(history(&mut ledger, "a"), "x");
}

#[test]
fn malformed_conditions_leave_no_trace() {
    let mut ledger = in_edition(11);
    let many = Vec::from_iter((0..1_000).map(|n| format!("name {n}")));
    let many = Vec::from_iter(many.iter().map(|name| (name.as_str(), 0)));
    for required in [&[(LICENCE, 0)][..], &[("a", 0), ("a", 0)], &many] {
        let writes = prepared(&ledger, HEALTH, &[public_row(LICENCE, 1, "valid")]);
        let applied = ledger.block(vec![entry_of(&ledger, writes, required)]);
        assert_eq!(applied.outcomes, []);
    }
}

/// Nodes of release 0.2.0 cannot decode such a body, and omit the entry. All nodes must compute the same block.
#[test]
fn edition_10_omits_deletions_and_conditions_without_a_trace() {
    let mut ledger = edition_10();
    record(&mut ledger, &[public_row(LICENCE, 1, "valid")]);
    let other = prepared(&ledger, HEALTH, &[public_row("other", 1, "valid")]);
    let entries = vec![
        entry_of(&ledger, vec![deletion(&ledger, LICENCE, 2, true)], &[]),
        entry_of(&ledger, other, &[(LICENCE, 1)]),
    ];
    assert_eq!(ledger.block(entries).outcomes, []);
    assert_eq!(history(&mut ledger, LICENCE), "valid");
}

#[test]
fn only_a_single_put_or_the_deletions_version_brings_a_name_back() {
    let mut ledger = in_edition(11);
    record(&mut ledger, &[public_row(LICENCE, 1, "valid")]);
    delete(&mut ledger, LICENCE, 2).unwrap();
    let tombstone = latest(&mut ledger, LICENCE, Bodies::Public);
    let outcome = |write: Write, is_atomic| {
        let seen = Seen {
            latest: Some(tombstone.as_latest()),
            earlier: None,
            is_from_after_start: true,
            has_lost: false,
            is_atomic,
        };
        with_writer(&ledger, |writer| {
            write.decide(writer, seen).unwrap().outcome
        })
    };
    let row = |basis: &Basis, if_version| {
        let mut write = Write::from(value("valid", true));
        write.put.if_version = if_version;
        write.basis = basis.clone();
        write
    };
    let previous = |text: &'static str| Basis::Previous(Some(text.into()));
    let of_files = [
        Basis::Overwrite,
        Basis::Unstated,
        Basis::Listed(0),
        Basis::Listed(1),
        Basis::Previous(None),
        previous("valid"),
        previous("applied"),
        previous(""),
    ];
    for is_atomic in [false, true] {
        for basis in &of_files {
            assert!(
                !outcome(row(basis, None), is_atomic).is_written(),
                "{basis:?}"
            );
            assert_eq!(outcome(row(basis, Some(2)), is_atomic), Outcome::Changed);
            assert_eq!(
                outcome(row(basis, Some(0)), is_atomic),
                Outcome::Conflicting
            );
        }
    }
    assert_eq!(outcome(row(&Basis::Any, None), false), Outcome::Conflicting);
    assert_eq!(outcome(row(&Basis::Any, None), true), Outcome::Changed);

    let again = |if_version| Write::deletion(LICENCE.to_owned(), String::new(), if_version);
    assert_eq!(outcome(again(None), true), Outcome::Unchanged);
    assert_eq!(outcome(again(Some(1)), true), Outcome::Conflicting);
    assert_eq!(outcome(again(Some(2)), true), Outcome::Absent);
}

fn vectors() -> Value {
    let mut made = Recorded {
        ledger: in_edition(11),
        steps: Vec::new(),
    };
    let rows = [
        public_row(LICENCE, 1, "valid"),
        public_row("licence/18", 1, "valid"),
        restricted_row("case/3", 1, "open"),
    ];
    made.step(transaction_of(&made.ledger, &rows));
    for required in [2, 1] {
        let deletions = vec![
            deletion(&made.ledger, LICENCE, 2, true),
            deletion(&made.ledger, "case/3", 2, false),
        ];
        let conditions = [("licence/18", required), ("licence/19", 0)];
        made.step(entry_of(&made.ledger, deletions, &conditions));
    }
    let ledger = &mut made.ledger;
    let public = proof_of(ledger, HEALTH, LICENCE, Bodies::Public);
    let withheld = proof_of(ledger, HEALTH, "case/3", Bodies::Public);
    let mut unmarked = withheld.clone();
    let state = unmarked.pages[0].versions[0].state.as_mut().unwrap();
    state.deleted = false;
    let mut omitted = public.clone();
    omitted.pages[0].versions.remove(0);
    let cases = [
        ("a public deletion", public),
        ("a withheld deletion", withheld),
        (
            "a restricted deletion",
            proof_of(ledger, HEALTH, "case/3", Bodies::All),
        ),
        (
            "a value",
            proof_of(ledger, HEALTH, "licence/18", Bodies::Public),
        ),
        ("a deletion as a withheld value", unmarked),
        ("a value without its deletion", omitted),
    ];
    let case = |(name, proof): (&str, v1::KvProof)| {
        let verified = verify::kv(&ledger.chain, &proof);
        let file = verify::write_file(&verify::kv_file(&ledger.chain, proof));
        let file = str::from_utf8(&file).unwrap();
        let mut case = json!({ "name": name, "file": file, "valid": verified.is_ok() });
        if let Some(latest) = verified.as_ref().ok().and_then(VerifiedName::latest) {
            case["state"] = latest.content.key().into();
            case["version"] = latest.state.version.into();
            case["reason"] = latest.content.reason().into();
        }
        case
    };
    json!({
        "source": "Explained in docs/spec/formats.md. The keys are public: never use them.",
        "chain_id": ledger.chain.id.to_string(),
        "cases": cases.map(case),
        "steps": made.steps,
    })
}

#[test]
fn deletions_and_conditions_give_the_published_blocks_and_proofs() {
    let vectors = vectors();
    let cases = vectors["cases"].as_array().unwrap().iter();
    let states = Vec::from_iter(cases.map(|case| case["state"].as_str().unwrap_or("invalid")));
    assert_eq!(
        states.join(" "),
        "deleted deleted deleted present invalid invalid"
    );
    let committed = std::fs::read_to_string(PATH).unwrap();
    assert_eq!(vectors, serde_json::from_str::<Value>(&committed).unwrap());
}

mod by_hand {
    use super::*;

    #[test]
    #[ignore = "writes the vectors; run by hand when a format changes on purpose"]
    fn write_the_vectors() {
        std::fs::write(PATH, format!("{:#}\n", vectors())).unwrap();
    }
}
