//! Tests of the snapshots on disk at a start.

#![allow(clippy::unwrap_used)]

use cairn_ledger::apply::Place;
use cairn_sim::fixture;
use cairn_storage::SimDatabaseVersions;

use super::*;
use crate::apply::applier::ensure_genesis;
use crate::types::log_id;

fn position(index: u64) -> Position {
    Position {
        last_applied: Some(log_id(Place { term: 1, index })),
        ..Position::default()
    }
}

fn note(versions: &SimDatabaseVersions, height: u64, index: u64) {
    versions.create_snapshot(height).unwrap();
    let note = Note {
        position: position(index),
        certificate: Vec::new(),
    };
    let note = to_bytes(&note).unwrap();
    versions.put_note(height, &note).unwrap();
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
