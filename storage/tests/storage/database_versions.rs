//! Tests of database versions on RocksDB: a received state beside the one in use.

use cairn_storage::{
    Batch, DatabaseVersions as _, DiskError, Durability, Memory, RocksDatabaseVersions,
    SnapshotFile,
};

const KEY: &[u8] = b"key";

/// RocksDB identifies cached blocks by an id in the table's file, and a received file may have the same id as
/// one of ours.
#[test]
fn blocks_of_the_state_in_use_never_answer_for_a_received_one() {
    let folder = tempfile::tempdir().unwrap();
    let versions = RocksDatabaseVersions::open(folder.path(), &Memory::new()).unwrap();
    // Incompressible data, so that the bit flipped below is in the block of this value.
    let mut noise = [0; 1_024];
    blake3::Hasher::new().finalize_xof().fill(&mut noise);
    let mut batch = Batch::new();
    batch.put(KEY, &noise[..]);
    let ours = versions.current().unwrap();
    ours.write(&batch, Durability::Buffered).unwrap();
    versions.create_snapshot(1).unwrap();
    // Now its block is in the cache.
    assert_eq!(ours.get(KEY).unwrap().unwrap(), &noise[..]);

    let files = versions.files(1).unwrap();
    versions.receive(1, &files).unwrap();
    for file in &files {
        let bytes = versions.read_file(1, &file.name, 0, usize::MAX).unwrap();
        let mut bytes = bytes.to_vec();
        if file.name.ends_with(".sst") {
            bytes[100] ^= 1;
        }
        versions.write_file(&file.name, 0, &bytes).unwrap();
    }
    // Opening looks for a journal of pages, and so may already read the block.
    let read = versions.received().and_then(|received| received.get(KEY));
    assert!(matches!(read, Err(DiskError::Corrupt { .. })), "{read:?}");
    assert_eq!(ours.get(KEY).unwrap().unwrap(), &noise[..]);
}

#[test]
fn a_later_snapshot_of_the_same_node_keeps_the_received_tables_that_it_shares() {
    let folder = tempfile::tempdir().unwrap();
    let offer = |from, names: &[&str]| {
        let versions = RocksDatabaseVersions::open(folder.path(), &Memory::new()).unwrap();
        let files = names.iter().map(|name| SnapshotFile {
            name: (*name).to_owned(),
            bytes: 10,
        });
        let kept = versions.receive(from, &Vec::from_iter(files)).unwrap();
        (
            kept,
            std::fs::read_dir(folder.path().join("incoming"))
                .unwrap()
                .count(),
            versions,
        )
    };
    let (.., versions) = offer(1, &["1.sst", "2.sst", "3.sst", "4.sst", "CURRENT"]);
    for (name, len) in [
        ("1.sst", 10),
        ("2.sst", 10),
        ("3.sst", 10),
        ("4.sst", 4),
        ("CURRENT", 10),
    ] {
        versions.write_file(name, 0, &[7; 10][..len]).unwrap();
    }
    drop(versions);
    assert!(matches!(
        offer(1, &["1.sst", "3.sst", "4.sst", "5.sst", "CURRENT"]),
        (24, 3, _)
    ));
    assert!(matches!(offer(2, &["1.sst", "3.sst"]), (0, 0, _)));
}
