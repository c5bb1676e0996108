//! The salts of restricted values in transactions.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::decide::{Outcome, Seen, Write};
use super::scene::*;
use super::*;
use crate::entry::{NotSigned, Signer};

/// The key of [`HEALTH`], which counts its signatures.
#[derive(Default)]
struct Counting(AtomicUsize);

impl Signer for Counting {
    fn public_key(&self) -> [u8; 32] {
        key(HEALTH).public_key()
    }

    fn signature(&self, message: &[u8]) -> Result<[u8; 64], NotSigned> {
        self.0.fetch_add(1, Ordering::Relaxed);
        key(HEALTH).signature(message)
    }
}

fn health_id() -> Hash {
    Hash::from_slice(&public(HEALTH)).unwrap()
}

#[test]
fn a_writer_signs_once_for_all_salts_and_not_at_all_for_public_values() {
    let key = Counting::default();
    let writer = Writer::new(Hash::ZERO, health_id(), &key);
    writer.prepare(&value("valid", true), 1).unwrap();
    assert_eq!(key.0.load(Ordering::Relaxed), 0);
    for version in 1..10 {
        writer.prepare(&value("valid", false), version).unwrap();
    }
    assert_eq!(key.0.load(Ordering::Relaxed), 1);
}

#[test]
fn a_salt_depends_on_ledger_key_name_version_and_value() {
    let salt = |chain_id, by, row: Row| {
        let key = key(by);
        let prepared = Writer::new(chain_id, health_id(), &key).prepare(&row.put, row.version);
        let encoded = prepared.unwrap().value;
        assert_eq!(encoded.len(), 512);
        v1::NamedValue::decode(encoded).unwrap().salt
    };
    let salts = [
        salt(Hash::ZERO, HEALTH, restricted_row("a", 1, "valid")),
        salt(Hash([1; 32]), HEALTH, restricted_row("a", 1, "valid")),
        salt(Hash::ZERO, NEW_KEY, restricted_row("a", 1, "valid")),
        salt(Hash::ZERO, HEALTH, restricted_row("b", 1, "valid")),
        salt(Hash::ZERO, HEALTH, restricted_row("a", 2, "valid")),
        salt(Hash::ZERO, HEALTH, restricted_row("a", 1, "void")),
    ];
    assert_eq!(
        salts[0],
        salt(Hash::ZERO, HEALTH, restricted_row("a", 1, "valid"))
    );
    assert_eq!(BTreeSet::from(salts).len(), 6);
}

#[test]
fn a_writer_recognises_its_withheld_value_in_both_kinds() {
    let mut ledger = edition_10();
    ledger
        .submit(named_value_of(&ledger, &restricted_row("old", 1, "valid")))
        .unwrap();
    record(&mut ledger, &[restricted_row("new", 1, "valid")]);
    let key = key(HEALTH);
    let writer = Writer::new(ledger.chain.id, health_id(), &key);
    for name in ["old", "new"] {
        let proof = proof_of(&mut ledger, HEALTH, name, Bodies::Public);
        let verified = verify::kv(&ledger.chain, &proof).unwrap();
        assert_eq!(shown(&verified), ["withheld"]);
        let seen = Seen {
            latest: verified.latest().map(verify::Version::as_latest),
            earlier: None,
            is_from_after_start: true,
            has_lost: false,
            is_atomic: false,
        };
        let outcomes = ["valid", "void"].map(|text| {
            let write = Write::from(restricted_row(name, 1, text).put);
            write.decide(&writer, seen).unwrap().outcome
        });
        assert_eq!(outcomes, [Outcome::Unchanged, Outcome::Changed], "{name}");
    }
}
