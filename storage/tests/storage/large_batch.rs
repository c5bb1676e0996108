//! A batch that becomes a table of its own behaves like any other.

use std::fs;

use cairn_storage::{Batch, Disk as _, DiskRead, Durability, Memory, Purpose, RocksDisk};

#[test]
fn it_keeps_its_place_among_other_writes_for_snapshots_and_after_a_kill() {
    let (folder, killed) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let open = |path| RocksDisk::open(path, Purpose::Ledger, &Memory::new()).unwrap();
    let (disk, megabyte) = (open(folder.path()), vec![7; 1 << 20]);
    let write = |pairs: &[(&str, &str)], megabytes: u8| {
        let mut batch = Batch::new();
        (0..megabytes)
            .rev()
            .for_each(|n| batch.put(vec![b'c', n], &megabyte[..]));
        pairs
            .iter()
            .for_each(|(key, value)| batch.put(key.as_bytes(), value.as_bytes()));
        disk.write(&batch, Durability::Buffered).unwrap();
    };
    let read = |disk: &dyn DiskRead| {
        [b"a", b"b", b"d"].map(|key| disk.get(key).unwrap().unwrap_or_default())
    };
    write(&[("a", "1"), ("b", "1")], 0);
    let before = disk.snapshot().unwrap();
    write(&[("b", "replaced"), ("d", "2"), ("b", "2")], 50);
    write(&[("d", "3")], 0);
    assert_eq!(read(&*before), ["1", "1", ""]);
    assert_eq!(read(&disk), ["1", "2", "3"]);
    assert!(
        disk.approximate_bytes().unwrap() < 10 << 20,
        "it is in no memtable"
    );

    for file in fs::read_dir(folder.path()).unwrap().map(Result::unwrap) {
        // The flushed part of the write-ahead log may be deleted meanwhile.
        let _ = fs::copy(file.path(), killed.path().join(file.file_name()));
    }
    let unfinished = killed.path().join("ingest/table");
    fs::create_dir(unfinished.parent().unwrap()).unwrap();
    fs::write(&unfinished, "a body").unwrap();
    let restarted = open(killed.path());
    assert_eq!(read(&restarted), ["1", "2", "3"]);
    assert_eq!(restarted.get(b"c\x09").unwrap().unwrap(), megabyte);
    assert!(!unfinished.exists());
}
