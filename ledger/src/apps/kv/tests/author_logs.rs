//! The authors' logs list exactly the accepted entries, and the numbers of names show every gap in a listing.

use std::collections::BTreeMap;
use std::ops::Range;

use proptest::prelude::*;

use super::scene::*;
use super::*;
use crate::runtime::author_log::{NAMESPACE, NOTICES, PAGE};
use crate::verify::facts::Listing;
use crate::verify::facts::author_log::{self, Behind, LogReader};
use crate::verify::{VerifiedValue, Version};

fn with_lab(edition: u32) -> Ledger {
    let genesis = genesis_with(edition, author(LAB, public(NOTARY)));
    Ledger::of(Chain::from_bytes(&canonical::encode(&genesis)).unwrap())
}

fn id_of(author: u8) -> Hash {
    Hash::from_slice(&public(author)).unwrap()
}

fn proven(ledger: &Ledger, checkpoint: &v1::Checkpoint, key: &[u8]) -> VerifiedValue {
    let root = Hash::from_slice(&ledger.tip().header.map_root).unwrap();
    let receipt = v1::MapReceipt {
        namespace: NAMESPACE.to_owned(),
        key: Bytes::copy_from_slice(key),
        proof: Some(map::prove(&ledger.state, &root, &map::map_key(NAMESPACE, key)).unwrap()),
        checkpoint: Some(checkpoint.clone()),
        epoch_changes: Vec::new(),
    };
    verify::map_receipt(&ledger.chain, &receipt).unwrap()
}

/// The leaves that a new reader finds in a log.
fn leaves(ledger: &Ledger, checkpoint: &v1::Checkpoint, id: Hash, within: Range<u64>) -> Vec<u64> {
    let mut reader = LogReader::new(id);
    let mut found = Vec::new();
    let mut next = within.start;
    while next < within.end {
        match reader.find(next..within.end) {
            Ok(part) => {
                found.extend(part.entries.iter().map(|(leaf, _)| leaf));
                next = part.searched_to;
            }
            Err(keys) => {
                for key in keys {
                    reader.add(&proven(ledger, checkpoint, &key)).unwrap();
                }
            }
        }
    }
    found
}

fn change_to_edition_11(ledger: &mut Ledger) {
    let change = v1::RulesChange {
        rules_version: 11,
        from_height: ledger.tip().header.height + 2,
    };
    let entry = by_members(ledger, EntryKind::RulesChange, &[], &change);
    ledger.submit(entry).unwrap();
}

#[test]
fn a_log_has_what_its_author_signed_or_approved_with_any_key_and_nothing_rejected() {
    let mut ledger = with_lab(11);
    let row = [public_row(LICENCE, 1, "valid")];
    let approved = signed(
        &ledger,
        transaction_draft(&ledger, LAB, &row),
        LAB,
        &[NOTARY],
    );
    let approved = ledger.submit(approved).unwrap();
    let own = ledger.submit(transaction_of(&ledger, &row)).unwrap();
    let rejected = transaction_of(&ledger, &[public_row(LICENCE, 7, "valid")]);
    assert_eq!(ledger.submit(rejected), Err(VersionConflict));
    let notice = ledger.submit(rekey(&ledger, HEALTH, NEW_KEY)).unwrap();
    let later = entry(&ledger, &value("revoked", true), 2, NEW_KEY);
    let later = ledger.submit(later).unwrap();

    let checkpoint = ledger.checkpoint(&[0, 1, 2]);
    let all = |id| leaves(&ledger, &checkpoint, id, 0..later + 1);
    assert_eq!(all(id_of(HEALTH)), [own, later]);
    assert_eq!(all(id_of(LAB)), [approved]);
    assert_eq!(all(id_of(NOTARY)), [approved]);
    assert_eq!(all(id_of(OFFICES[1])), [notice]);
    assert_eq!(all(NOTICES), [notice]);
    assert!(all(id_of(NEW_KEY)).is_empty());
}

#[test]
fn a_reader_finds_exactly_the_authors_leaves_in_any_range() {
    let mut ledger = with_lab(11);
    // More pages than one result has. Each third entry is another author's.
    let size = 28 * PAGE + 5;
    let numbers = Vec::from_iter(0..size);
    for block in numbers.chunks(16) {
        let entry = |n: &u64| {
            let author = if n % 3 == 1 { GOVERNMENT } else { HEALTH };
            ledger.compose(ledger.evidence_draft(*n), author, &[])
        };
        ledger.block(block.iter().map(entry).collect());
    }
    let checkpoint = ledger.checkpoint(&[0, 1, 2]);
    let expected = |within: Range<u64>| Vec::from_iter(within.filter(|leaf| leaf % 3 != 1));
    let found = |within| leaves(&ledger, &checkpoint, id_of(HEALTH), within);
    assert_eq!(found(0..size), expected(0..size));
    proptest!(ProptestConfig::with_cases(24), |(one in 0..=size, other in 0..=size)| {
        let within = one.min(other)..one.max(other);
        prop_assert_eq!(found(within.clone()), expected(within));
    });
}

#[test]
fn only_a_certificate_of_edition_11_shows_where_the_logs_start() {
    let start = |ledger: &mut Ledger| {
        let checkpoint = ledger.checkpoint(&[0, 1, 2]);
        author_log::start(&proven(ledger, &checkpoint, &[])).map(|start| start.leaf_index)
    };
    assert_eq!(start(&mut with_lab(11)), Ok(0));
    let mut ledger = with_lab(10);
    record(&mut ledger, &numbered_rows(1));
    assert_eq!(start(&mut ledger), Err(Behind));
    change_to_edition_11(&mut ledger);
    record(&mut ledger, &[public_row(LICENCE, 1, "valid")]);
    assert_eq!(start(&mut ledger), Ok(2));
}

#[test]
fn a_listing_takes_each_new_name_once_and_in_order() {
    let mut ledger = with_lab(10);
    record(&mut ledger, &[public_row("old", 1, "x")]);
    change_to_edition_11(&mut ledger);
    let names = ["a", "b", "c", "d"];
    for name in names {
        record(&mut ledger, &[public_row(name, 1, "x")]);
    }
    record(
        &mut ledger,
        &[public_row("old", 2, "y"), public_row("b", 2, "y")],
    );
    let foreign = transaction_draft(&ledger, GOVERNMENT, &[public_row("a", 1, "x")]);
    ledger
        .submit(signed(&ledger, foreign, GOVERNMENT, &[]))
        .unwrap();

    let mut latest = |author, name: &str| -> Option<Version> {
        let proof = proof_of(&mut ledger, author, name, Bodies::Public);
        verify::kv(&ledger.chain, &proof).unwrap().versions.pop()
    };
    let honest = names.map(|name| latest(HEALTH, name));
    let substitutes = [latest(HEALTH, "old"), latest(GOVERNMENT, "a"), None];
    let checkpoint = ledger.checkpoint(&[0, 1, 2]);
    let owners =
        BTreeMap::from([HEALTH, GOVERNMENT].map(|author| (public(author), public(author))));
    let start = proven(&ledger, &checkpoint, &[]);
    let last_page = proven(&ledger, &checkpoint, &public(HEALTH));
    let is_complete = |versions: &[Option<Version>]| {
        let mut listing = Listing::new(public(HEALTH), v1::Author::default(), "");
        listing.count_names(&start, &last_page).unwrap();
        let mut versions = versions.iter().cloned();
        versions.all(|latest| listing.add_next(latest, &owners).is_ok())
            && listing.missing_names() == 0
    };
    assert!(is_complete(&honest));
    for position in 0..honest.len() {
        let changed = |change: &dyn Fn(&mut Vec<Option<Version>>)| {
            let mut versions = honest.to_vec();
            change(&mut versions);
            versions
        };
        let next = (position + 1) % honest.len();
        assert!(!is_complete(&changed(&|all| drop(all.remove(position)))));
        assert!(!is_complete(&changed(&|all| all.swap(position, next))));
        for substitute in substitutes.iter().chain([&honest[next]]) {
            assert!(!is_complete(&changed(
                &|all| all[position] = substitute.clone()
            )));
        }
    }
}
