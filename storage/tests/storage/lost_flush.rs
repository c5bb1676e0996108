//! Tests of RocksDB's files after a power loss during flushes. The write-ahead log then has several
//! files, and an older one may be cut short or missing while a newer one has data.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::data::state::{StateRead, Writes};
use cairn_ledger::hash::plain;
use cairn_storage::seal::Unsealed;
use cairn_storage::{
    Batch, Disk, DiskError, DiskRead, Durability, Limit, LogError, LogStore, Memory, Purpose,
    RocksDisk, StateStore,
};

use crate::torn_log::{copy, log_of};

/// Writes in each file of the log.
const IN_A_FILE: u8 = 4;
const FILES: u8 = 3;

fn open(folder: &Path, purpose: Purpose) -> Arc<RocksDisk> {
    Arc::new(RocksDisk::open(folder, purpose, &Memory::new()).unwrap())
}

/// Begins a new file of the log, and writes the old one to a table.
fn flush(disk: &RocksDisk) {
    let elsewhere = tempfile::tempdir().unwrap();
    disk.checkpoint(&elsewhere.path().join("copy")).unwrap();
}

/// Up to 50,000 bytes, so that some records continue in the next block of a file.
fn value(seed: u8, number: u8) -> Bytes {
    let noise = blake3::hash(&[seed, number]);
    let len = usize::from(noise.as_bytes()[0]) * 196;
    vec![number; len + 1].into()
}

/// A database whose flushes never finished.
struct Left {
    folder: tempfile::TempDir,
    /// For each write: its file of the log, and the length of that file before it.
    writes: Vec<(PathBuf, u64)>,
}

impl Left {
    /// Makes the writes, which are numbered from 0, and collects the files of the log beside the
    /// tables and the manifest from before the first flush.
    fn of(disk: &RocksDisk, write: impl Fn(u8)) -> Left {
        let folder = tempfile::tempdir().unwrap();
        let left = folder.path().join("left");
        let mut writes = Vec::new();
        for file in 0..FILES {
            let log = log_of(disk.path());
            let name = PathBuf::from(log.file_name().unwrap());
            for number in file * IN_A_FILE..(file + 1) * IN_A_FILE {
                writes.push((name.clone(), fs::metadata(&log).unwrap().len()));
                write(number);
            }
            if file == 0 {
                copy(disk.path(), &left);
            }
            fs::copy(&log, left.join(name)).unwrap();
            flush(disk);
            assert_ne!(log_of(disk.path()), log);
        }
        Left { folder, writes }
    }

    fn whole(&self) -> PathBuf {
        let trial = self.folder.path().join("trial");
        copy(&self.folder.path().join("left"), &trial);
        trial
    }

    /// The files, of which one ends before the write `lost`. If nothing is left of it, it is
    /// removed with `remove`.
    fn without(&self, lost: u8, remove: bool) -> PathBuf {
        let trial = self.whole();
        let (name, len) = &self.writes[usize::from(lost)];
        let log = trial.join(name);
        let file = File::options().write(true).open(&log).unwrap();
        file.set_len(*len).unwrap();
        if remove && *len == 0 {
            fs::remove_file(log).unwrap();
        }
        trial
    }
}

fn state(disk: Arc<RocksDisk>) -> StateStore {
    StateStore::open(disk, &plain(b"chain")).unwrap()
}

fn commit(store: &StateStore, seed: u8, height: u8) {
    let block = Writes::from([(vec![b'h', height], value(seed, height))]);
    store.commit_block(&block, &[height]).unwrap();
}

/// Checks that the state is the one after `count` blocks.
fn assert_blocks(store: &StateStore, count: u8, what: &str) {
    let found = store.scan(b"h", b"", 99).unwrap();
    let heights: Vec<u8> = found.iter().map(|(key, _)| key[1]).collect();
    assert_eq!(heights, (0..count).collect::<Vec<_>>(), "{what}");
    let applied = store.applied().unwrap().map(|position| position[0]);
    assert_eq!(applied, count.checked_sub(1), "{what}");
}

#[test]
fn the_state_falls_back_to_the_last_block_before_a_hole_between_two_logs() {
    // The seed decides the sizes of blocks, and how many of them are in tables.
    for seed in [0, 3] {
        let live = tempfile::tempdir().unwrap();
        let disk = open(live.path(), Purpose::Ledger);
        let store = state(disk.clone());
        (0..seed).for_each(|height| commit(&store, seed, height));
        if seed > 0 {
            flush(&disk);
        }
        let left = Left::of(&disk, |number| commit(&store, seed, seed + number));
        let all = seed + FILES * IN_A_FILE;
        assert_blocks(&state(open(&left.whole(), Purpose::Ledger)), all, "whole");

        let cut = (0..FILES * IN_A_FILE).map(|lost| (lost, false));
        let removed = (0..FILES).map(|file| (file * IN_A_FILE, true));
        for (lost, remove) in cut.chain(removed) {
            let what = format!("seed {seed}, write {lost}, removed: {remove}");
            let folder = left.without(lost, remove);
            let store = state(open(&folder, Purpose::Ledger));
            assert_blocks(&store, seed + lost, &what);
            // The replay, which the next start keeps.
            (seed + lost..all).for_each(|height| commit(&store, seed, height));
            drop(store);
            assert_blocks(&state(open(&folder, Purpose::Ledger)), all, &what);
        }
    }
}

#[test]
fn the_raft_log_ends_at_a_hole_between_two_logs_and_is_rejected_if_that_was_synced() {
    const SYNCED: u8 = 2;
    let live = tempfile::tempdir().unwrap();
    let disk = open(live.path(), Purpose::RaftLog);
    let store = LogStore::open(disk.clone()).unwrap();
    let left = Left::of(&disk, |number| {
        let record = Unsealed::from(&value(0, number)[..]);
        store.append(vec![(u64::from(number), record)]).unwrap();
        if number < SYNCED {
            store.sync().unwrap();
        }
    });
    for lost in 0..FILES * IN_A_FILE {
        match LogStore::open(open(&left.without(lost, true), Purpose::RaftLog)) {
            Err(LogError::LostTail { .. }) if lost < SYNCED => {}
            Ok(store) if lost >= SYNCED => {
                let found = store.read(0..u64::MAX, usize::MAX).unwrap();
                let indexes: Vec<u64> = found.iter().map(|(index, _)| *index).collect();
                assert_eq!(indexes, (0..u64::from(lost)).collect::<Vec<_>>());
            }
            other => panic!("write {lost}: {other:?}"),
        }
    }
}

/// A false alarm would drop writes that were synced.
#[test]
fn a_log_that_continues_the_tables_is_kept_whatever_they_end_with() {
    let ends: [fn(&mut Batch<'static>); 4] = [
        |_| {},
        |batch| batch.put(&b"a"[..], &b"again"[..]),
        |batch| batch.delete(&b"a"[..]),
        |batch| batch.delete_range(&b"a"[..], &b"b"[..]),
    ];
    for purpose in [Purpose::Ledger, Purpose::RaftLog] {
        let folder = tempfile::tempdir().unwrap();
        let (live, left) = (folder.path().join("live"), folder.path().join("left"));
        let mut kept = 0;
        for (number, end) in (0u8..).zip(ends) {
            let disk = open(&live, purpose);
            let mut batch = Batch::new();
            batch.put(&b"a"[..], &b"first"[..]);
            disk.write(&batch, Durability::Buffered).unwrap();
            let flushed = log_of(&live);
            let early = fs::read(&flushed).unwrap();
            // The second write is not in the copy of the flushed file.
            end(&mut batch);
            disk.write(&batch, Durability::Buffered).unwrap();
            flush(&disk);
            let mut batch = Batch::new();
            batch.put(vec![b'k', number], &b"synced"[..]);
            disk.write(&batch, Durability::Synced).unwrap();
            kept += 1;
            drop(disk);

            // A power loss may bring back the beginning of a file that was flushed and removed.
            copy(&live, &left);
            fs::write(left.join(flushed.file_name().unwrap()), early).unwrap();
            for folder in [&left, &live] {
                let found = open(folder, purpose).scan(b"k", b"", Limit::pairs(9));
                assert_eq!(found.unwrap().len(), kept, "{purpose:?}, end {number}");
            }
        }
    }
}

fn unflushed_blocks() -> Left {
    let live = tempfile::tempdir().unwrap();
    let disk = open(live.path(), Purpose::Ledger);
    let store = state(disk.clone());
    flush(&disk);
    Left::of(&disk, |height| commit(&store, 0, height))
}

/// Its numbers cannot be trusted, and a log that was changed because of them would be lost.
#[test]
fn a_damaged_manifest_is_reported_and_the_logs_stay_as_they_are() {
    let left = unflushed_blocks();
    let folder = left.without(1, false);
    let name = fs::read_to_string(folder.join("CURRENT")).unwrap();
    let manifest = folder.join(name.trim_end());
    let mut bytes = fs::read(&manifest).unwrap();
    // The checksum of the first record.
    bytes[0] ^= 1;
    fs::write(&manifest, bytes).unwrap();
    let log = fs::read(log_of(&folder)).unwrap();
    assert!(RocksDisk::open(&folder, Purpose::Ledger, &Memory::new()).is_err());
    assert!(fs::read(log_of(&folder)).unwrap() == log);
}

/// With the types of recycled files, RocksDB alone never returns.
#[test]
fn a_wrong_type_of_a_record_is_damage_and_makes_no_start_hang() {
    let left = unflushed_blocks();
    let memory = Memory::new();
    for kind in (5..=12).chain(130..=132) {
        let retype = |file: &Path, header: usize| {
            let mut bytes = fs::read(file).unwrap();
            bytes[header + 6] = kind;
            fs::write(file, bytes).unwrap();
        };
        let (folder, (log, at)) = (left.whole(), &left.writes[2]);
        retype(&folder.join(log), usize::try_from(*at).unwrap());
        drop(RocksDisk::open_read_only(&folder, &memory));
        assert_blocks(
            &state(open(&folder, Purpose::Ledger)),
            2,
            &format!("type {kind}"),
        );

        let folder = left.whole();
        let name = fs::read_to_string(folder.join("CURRENT")).unwrap();
        let manifest = folder.join(name.trim_end());
        let first_len = fs::read(&manifest).unwrap()[4];
        retype(&manifest, 7 + usize::from(first_len));
        for opened in [
            RocksDisk::open_read_only(&folder, &memory),
            RocksDisk::open(&folder, Purpose::Ledger, &memory),
        ] {
            assert!(
                matches!(opened, Err(DiskError::Corrupt { .. })),
                "type {kind}: {opened:?}"
            );
        }
    }
}
