//! Transactions outside of `cairn kv`: no reader shows an older version as the latest one, or keeps an erased value.
//!
//! - `copies`: the monitor's copy, and replays.
//! - `deletions`: deleted names, in all of these readers.
//! - `entries`: searches, reports and proofs.
//! - `erasing`: drafts that erase values, and their reviews.
//! - `name_reports`: the report on a name, and its proofs.
//! - `tables`: names and authors in the tables for people.

mod copies;
mod deletions;
mod entries;
mod erasing;
mod name_reports;
mod tables;

use bytes::Bytes;
use cairn_ledger::apps::kv::{self, Put, Writer};
use cairn_ledger::data::records::erased::ValueId;
use cairn_ledger::data::transaction;
use cairn_ledger::entry::Draft;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, EntryKind};

use crate::command::{cairn, stdout_of};
use crate::fake::Ledger;
use crate::fake::genesis::{HEALTH, key, public};
use crate::scene::codes::GRANTERS;
use crate::scene::live::Live;

const PUBLIC: bool = true;
const RESTRICTED: bool = false;

/// A name, its version, its value, and whether that is public.
type Write<'a> = (&'a str, u64, &'a str, bool);

/// Offers a transaction of the health office to the rules, in a block of its own.
fn transact(ledger: &mut Ledger, writes: &[Write<'_>]) -> v1::SignedEntry {
    transact_by(ledger, &[HEALTH], writes)
}

/// The first signer is the author.
fn transact_by(ledger: &mut Ledger, signers: &[u8], writes: &[Write<'_>]) -> v1::SignedEntry {
    transact_as(ledger, signers[0], signers, writes)
}

/// For an author whose first key, and so its id, is `id`.
fn transact_as(
    ledger: &mut Ledger,
    id: u8,
    signers: &[u8],
    writes: &[Write<'_>],
) -> v1::SignedEntry {
    let author = Hash::from_slice(&public(id)).unwrap();
    let author_key = key(signers[0]);
    let writer = Writer::new(ledger.chain.id, author, &author_key);
    let prepare = |(name, version, value, is_public): &Write<'_>| {
        let put = Put {
            name: (*name).to_owned(),
            value: Bytes::copy_from_slice(value.as_bytes()),
            is_public: *is_public,
            if_version: None,
        };
        writer.prepare(&put, *version).unwrap()
    };
    let made = kv::transaction(writes.iter().map(prepare).collect());
    offer(ledger, made, signers)
}

fn offer(ledger: &mut Ledger, made: Draft, signers: &[u8]) -> v1::SignedEntry {
    let timed = ledger.draft(made.kind, &made.subject, &());
    let draft = Draft {
        nonce: timed.nonce,
        not_after_ms: timed.not_after_ms,
        ..made
    };
    let entry = ledger.sign(draft, signers);
    assert_eq!(ledger.block(vec![entry.clone()]).len(), 1);
    entry
}

fn name_hash(name: &str) -> Hash {
    kv::name_hash(&public(HEALTH), name)
}

fn value_id(entry: &v1::SignedEntry, name: &str) -> ValueId {
    let writes = transaction::writes(&entry.body).unwrap();
    let position = writes
        .iter()
        .position(|write| write.name_hash == name_hash(name).0[..]);
    ValueId {
        entry_id: hash::plain(&entry.envelope),
        position: position.unwrap().try_into().unwrap(),
    }
}

fn erase_value(ledger: &mut Ledger, id: ValueId) {
    let erasure = v1::BodyErasure {
        values: id.to_bytes().to_vec().into(),
        legal_basis: "article 47".to_owned(),
        ..Default::default()
    };
    ledger.submit(EntryKind::BodyErasure, &GRANTERS, &[], &erasure);
}

/// Leaf 0 puts "a" as a `NAMED_VALUE`. The transaction at leaf 1 replaces it, and creates "b" and the restricted "c"
/// and "d". Leaf 2 replaces "b" and "d", a rejected transaction follows, and leaf 3 erases version 1 of "d".
fn register() -> (Ledger, v1::SignedEntry) {
    let mut ledger = Ledger::current();
    crate::values::put(&mut ledger, "a", b"a-first", 1, PUBLIC);
    let mixed = [
        ("a", 2, "a-second", PUBLIC),
        ("b", 1, "b-first", PUBLIC),
        ("c", 1, "c-secret", RESTRICTED),
        ("d", 1, "d-secret", RESTRICTED),
    ];
    let mixed = transact(&mut ledger, &mixed);
    transact(
        &mut ledger,
        &[
            ("b", 2, "b-secret", RESTRICTED),
            ("d", 2, "d-second", PUBLIC),
        ],
    );
    transact(
        &mut ledger,
        &[("a", 2, "forged", PUBLIC), ("e", 1, "e-first", PUBLIC)],
    );
    erase_value(&mut ledger, value_id(&mixed, "d"));
    (ledger, mixed)
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn printed(live: &Live, line: &str) -> String {
    stdout_of(&cairn(&live.args(&words(line))).assert().success())
}
