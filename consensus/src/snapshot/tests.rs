//! Tests of the snapshots on disk at a start.

#![allow(clippy::unwrap_used)]

use cairn_sim::fixture;
use cairn_storage::SimDatabaseVersions;

use super::*;
use crate::apply::applier::ensure_genesis;

fn position(index: u64) -> Position {
    Position {
        last_applied: Some(log_id(Place { term: 1, index })),
        ..Position::default()
    }
}

fn note(versions: &SimDatabaseVersions, height: u64, index: u64) {
    versions.create_snapshot(height).unwrap();
    let header = v1::Header {
        height,
        term: 1,
        raft_index: index,
        ..Default::default()
    };
    let certificate = v1::Checkpoint {
        header: header.encode_to_vec().into(),
        ..Default::default()
    };
    let note = Note {
        position: position(index),
        certificate: certificate.encode_to_vec(),
    };
    let note = to_bytes(&note).unwrap();
    versions.put_note(height, &note).unwrap();
}

#[test]
fn no_damage_of_a_note_moves_its_snapshot_or_prevents_the_start() {
    let ledger = fixture::Ledger::new(3, None);
    let versions = SimDatabaseVersions::new();
    let store = Arc::new(StateStore::open(versions.current().unwrap(), &ledger.chain.id).unwrap());
    ensure_genesis(&ledger.chain, &store).unwrap();
    note(&versions, 2, 6);
    let intact = versions.snapshots().unwrap()[0].1.to_vec();
    let flipped = (0..8 * intact.len()).map(|bit| {
        let mut note = intact.clone();
        note[bit / 8] ^= 1 << (bit % 8);
        note
    });
    for damaged in flipped.chain((0..intact.len()).map(|end| intact[..end].to_vec())) {
        if versions.snapshots().unwrap().is_empty() {
            versions.create_snapshot(2).unwrap();
        }
        versions.put_note(2, &damaged).unwrap();
        let disks = Arc::new(versions.clone());
        let snapshots = Snapshots::open(disks, store.clone(), SnapshotRules::default(), None);
        match snapshots.unwrap().newest() {
            Some(kept) => assert_eq!(kept.meta.last_log_id, position(6).last_applied),
            None => assert!(versions.snapshots().unwrap().is_empty()),
        }
    }
}

/// The power fails after an install has replaced the state, and before the new state has a
/// snapshot. The log is purged up to the new state, and all snapshots are older.
#[test]
fn no_snapshot_from_before_the_purged_log_is_offered_after_an_interrupted_install() {
    let ledger = fixture::Ledger::new(3, None);
    for (purged, left) in [(None, vec![2, 5]), (Some(12), vec![5]), (Some(40), vec![])] {
        let versions = SimDatabaseVersions::new();
        let disk = versions.current().unwrap();
        let store = Arc::new(StateStore::open(disk, &ledger.chain.id).unwrap());
        ensure_genesis(&ledger.chain, &store).unwrap();
        note(&versions, 2, 7);
        note(&versions, 5, 12);

        let disks = Arc::new(versions.clone());
        let rules = SnapshotRules::default();
        let snapshots = Snapshots::open(disks, store, rules, purged).unwrap();
        let kept: Vec<u64> = versions.snapshots().unwrap().iter().map(|k| k.0).collect();
        assert_eq!(kept, left, "{purged:?}");
        // The position that Raft gets at its start reaches the purged log.
        let offered = snapshots
            .snapshot_or_placeholder(&position(40))
            .meta
            .last_log_id;
        assert!(
            offered.map(|id| id.index) >= purged,
            "{offered:?}, {purged:?}"
        );
    }
}

/// A snapshot that was made for a member never waits for its certificate. The log would otherwise
/// grow for as long as members need such snapshots.
#[test]
fn the_log_may_be_purged_below_the_older_of_two_snapshots_however_they_were_made() {
    let ledger = fixture::Ledger::new(3, None);
    let versions = SimDatabaseVersions::new();
    let disk = versions.current().unwrap();
    let store = Arc::new(StateStore::open(disk, &ledger.chain.id).unwrap());
    ensure_genesis(&ledger.chain, &store).unwrap();
    note(&versions, 2, 7);
    let disks = Arc::new(versions.clone());
    let snapshots = Snapshots::open(disks, store, SnapshotRules::default(), None).unwrap();
    assert_eq!(snapshots.settle().unwrap(), None);
    let certified = |height, index| {
        versions.create_snapshot(height).unwrap();
        let certificate = v1::Checkpoint::default();
        snapshots
            .certified(height, position(index), certificate, 0)
            .unwrap();
    };
    certified(5, 12);
    assert_eq!(snapshots.settle().unwrap(), Some(7));
    assert_eq!(snapshots.settle().unwrap(), None);
    certified(9, 20);
    assert_eq!(snapshots.settle().unwrap(), Some(12));
}
