//! Erased bodies leave the files of the state, whichever tables and snapshots have them.

use std::path::Path;
use std::sync::Arc;
use std::{fs, thread};

use bytes::Bytes;
use cairn_ledger::data::keyspace::{self, BODY};
use cairn_ledger::data::state::{StateRead as _, Writes};
use cairn_ledger::hash::plain;
use cairn_storage::{
    Batch, DatabaseVersions, Disk as _, DiskRead as _, Durability, Memory, Purpose,
    RocksDatabaseVersions, RocksDisk, StateStore, erased,
};

fn key(number: u8) -> Vec<u8> {
    keyspace::key(BODY, &[&[number]])
}

/// Random bytes, which compression leaves as they are.
fn body(number: u8) -> Bytes {
    plain(&[number]).to_bytes()
}

fn is_in(folder: &Path, body: &[u8]) -> bool {
    fs::read_dir(folder).unwrap().any(|file| {
        let content = fs::read(file.unwrap().path()).unwrap_or_default();
        memchr::memmem::find(&content, body).is_some()
    })
}

fn block(bodies: impl IntoIterator<Item = (Vec<u8>, Bytes)>) -> Writes {
    let others = (0..100).map(|n| (vec![b'v', n], Bytes::from(vec![n])));
    bodies.into_iter().chain(others).collect()
}

#[test]
fn a_body_leaves_the_files_once_no_snapshot_can_read_it() {
    // A flush puts the body into a table of its own, or into one with the erasure.
    for (flushes_before, flushes_after) in
        [(false, false), (true, false), (false, true), (true, true)]
    {
        let folder = tempfile::tempdir().unwrap();
        let versions = RocksDatabaseVersions::open(folder.path(), &Memory::new()).unwrap();
        let store = StateStore::open(versions.current().unwrap(), &plain(b"chain")).unwrap();
        let compact = || {
            let left = erased::compact_next(&*store.disk(), vec![key(1), key(3)]).unwrap();
            assert!(left.is_empty());
        };
        let stored = || [1, 2, 3].map(|n| is_in(&folder.path().join("0"), &body(n)));
        store
            .commit_block(&block((1..=3).map(|n| (key(n), body(n)))), b"")
            .unwrap();
        store.sync().unwrap();
        if flushes_before {
            compact();
        }
        let old = store.snapshot().unwrap();
        store
            .commit_block(&block([1, 3].map(|n| (key(n), Bytes::new()))), b"")
            .unwrap();
        // The view of an idle ledger stays for ever.
        let view = store.snapshot().unwrap();
        if flushes_after {
            compact();
        }
        assert!(store.erased_bodies_are_readable());
        assert_eq!(stored(), [true; 3]);
        drop(old);
        assert!(!store.erased_bodies_are_readable());
        compact();
        assert_eq!(stored(), [false, true, false]);
        assert_eq!(view.get(&key(2)), Ok(Some(body(2))));
    }
}

/// RocksDB keeps a replaced table that a read was using until its next flush, and an idle ledger has none.
#[test]
fn a_compaction_beside_reads_ends_without_further_writes() {
    let folder = tempfile::tempdir().unwrap();
    let disk = Arc::new(RocksDisk::open(folder.path(), Purpose::Ledger, &Memory::new()).unwrap());
    let keys: Vec<_> = (0..=u8::MAX).map(key).collect();
    let (reading, read_keys) = (Arc::downgrade(&disk), keys.clone());
    let reader = thread::spawn(move || {
        while let Some(disk) = reading.upgrade() {
            disk.multi_get(&read_keys).unwrap();
        }
    });
    for version in 0..20 {
        let mut batch = Batch::new();
        for key in &keys {
            batch.put(key.clone(), body(version).to_vec());
        }
        disk.write(&batch, Durability::Synced).unwrap();
        disk.compact(&key(0), &key(u8::MAX)).unwrap();
        let stored = (0..=version).filter(|version| is_in(folder.path(), &body(*version)));
        assert_eq!(stored.collect::<Vec<_>>(), [version]);
    }
    drop(disk);
    reader.join().unwrap();
}
