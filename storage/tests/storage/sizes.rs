//! The number of tables, and the length of the Raft log, follow from the size of the data.

use std::fs;
use std::sync::Arc;

use cairn_storage::{
    Batch, Disk as _, DiskRead as _, Durability, Limit, LogStore, Memory, Purpose, RocksDisk,
};

#[test]
fn the_small_tables_of_appended_records_are_merged() {
    let folder = tempfile::tempdir().unwrap();
    let disk = RocksDisk::open(folder.path(), Purpose::Ledger, &Memory::new()).unwrap();
    let tables = || {
        fs::read_dir(folder.path())
            .unwrap()
            .filter(|file| file.as_ref().unwrap().path().extension() == Some("sst".as_ref()))
            .count()
    };
    for key in (0..20).flat_map(|number| [[b'e', number], [b'h', number]]) {
        let mut batch = Batch::new();
        batch.put(&key[..], &key[..]);
        disk.write(&batch, Durability::Buffered).unwrap();
        disk.compact(&key, &key).unwrap();
    }
    assert_eq!(tables(), 40);
    let all = disk.scan(&[], &[], Limit::pairs(99)).unwrap();
    for _ in 0..100 {
        disk.merge_small_tables();
        // It does nothing while RocksDB is still ending a compaction.
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    assert_eq!(disk.scan(&[], &[], Limit::pairs(99)).unwrap(), all);
    drop(disk);
    assert!(tables() <= 4, "{}", tables());
}

#[test]
fn a_log_that_is_purged_to_a_size_keeps_that_much_and_frees_the_rest() {
    const KEPT: u64 = 64 << 20;
    let folder = tempfile::tempdir().unwrap();
    let disk = RocksDisk::open(folder.path(), Purpose::RaftLog, &Memory::within(16 << 20)).unwrap();
    let log = LogStore::open(Arc::new(disk)).unwrap();
    let mut sizes = Vec::new();
    for index in 0..8_192 {
        log.append(vec![(index, [7; 64 << 10][..].into())]).unwrap();
        if index % 128 == 127 {
            log.purge_to(log.before_newest(KEPT), &[]).unwrap();
            sizes.push(log.disk().approximate_bytes().unwrap());
        }
    }
    let records = 8_192 - log.first_index().unwrap();
    assert!((1_000..1_300).contains(&records), "{records}");
    // Compactions free the space in steps. Without them, each of these sizes would be above 4 * KEPT.
    let later = &sizes[sizes.len() / 2..];
    assert!(later.iter().any(|bytes| *bytes < 5 * KEPT / 2), "{sizes:?}");
    assert_eq!(log.before_newest(0), 8_191);
}
