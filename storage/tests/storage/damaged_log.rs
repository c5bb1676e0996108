//! Tests of saving the slots and the newest records of a damaged Raft log.

use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{env, fs};

use bytes::Bytes;
use cairn_storage::rocks::replace_raft_log;
use cairn_storage::seal::Unsealed;
use cairn_storage::{
    Batch, DamagedLog, Disk, Durability, LogError, LogStore, Memory, Purpose, RocksDisk, SimDisk,
    Slot,
};
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::TestRunner;

use crate::damaged_files::{compile_faults, content, this_test_with};
use crate::torn_log::copy;

/// A snapshot covers the records up to this one.
const COVERED: u64 = 150;
/// All covered records have this text, and no others.
const OLD_BODY: &[u8] = b"a body that is erased later";

/// The slots, and the records after [`COVERED`].
type Kept = (Vec<Option<Bytes>>, Vec<(u64, Bytes)>);

fn open(folder: &Path) -> Result<LogStore, LogError> {
    LogStore::open(Arc::new(RocksDisk::open(
        folder,
        Purpose::RaftLog,
        &Memory::new(),
    )?))
}

fn kept(log: &LogStore) -> Kept {
    let slots = Slot::ALL.map(|slot| log.get_meta(slot).unwrap());
    (
        slots.into(),
        log.read(COVERED + 1..u64::MAX, usize::MAX).unwrap(),
    )
}

/// Appends records up to `last`, and replaces some slots.
fn write(log: &LogStore, last: u64, term: u8, slots: &[Slot]) {
    for index in log.last_index().map_or(0, |last| last + 1)..=last {
        let text = if index <= COVERED {
            OLD_BODY.repeat(30)
        } else {
            vec![term; 200]
        };
        let record = [&index.to_be_bytes()[..], &text].concat();
        log.append(vec![(index, Unsealed::from(&record[..]))])
            .unwrap();
    }
    for slot in slots {
        let value = format!("{slot:?} in term {term}");
        log.put_meta(*slot, value.as_bytes(), Durability::Synced)
            .unwrap();
    }
}

/// Makes a log whose older tables have replaced slots and removed records. Each open writes a table.
fn history(folder: &Path) -> Kept {
    write(&open(folder).unwrap(), 260, 1, &Slot::ALL);
    let log = open(folder).unwrap();
    log.truncate_from(170).unwrap();
    log.purge_to(70, b"earlier").unwrap();
    write(
        &log,
        180,
        2,
        &[Slot::Vote, Slot::SignGuard, Slot::GuardState],
    );
    drop(log);
    let log = open(folder).unwrap();
    log.truncate_from(178).unwrap();
    write(&log, 179, 3, &[Slot::Vote, Slot::Observed]);
    kept(&log)
}

fn repair(folder: &Path) -> Result<(), LogError> {
    let old = RocksDisk::inspect(folder, Purpose::RaftLog, &Memory::new())?;
    let log = DamagedLog::open(&old)?;
    replace_raft_log(folder, |new| log.copy_after(COVERED, b"snapshot", new))
}

fn assert_repaired(folder: &Path, expected: &Kept) {
    for (name, bytes) in content(folder) {
        assert!(memchr::memmem::find(&bytes, OLD_BODY).is_none(), "{name:?}");
    }
    let log = open(folder).unwrap();
    assert_eq!(&kept(&log), expected);
    assert_eq!(
        log.purged().unwrap(),
        Some((COVERED, Bytes::from("snapshot")))
    );
    assert_eq!(log.first_index(), Some(COVERED + 1));
}

#[test]
fn after_any_flipped_bits_a_repair_keeps_everything_or_changes_nothing() {
    let root = tempfile::tempdir().unwrap();
    let (intact, trial) = (root.path().join("intact"), root.path().join("trial"));
    let expected = history(&intact);
    let mut files = Vec::from_iter(content(&intact));
    files.retain(|(name, bytes)| {
        let name = name.to_string_lossy();
        !bytes.is_empty() && !name.starts_with("LOG") && !name.starts_with("OPTIONS")
    });
    let (repaired_tables, refused) = (Cell::new(0), Cell::new(0));
    // Half of the flips are near the end of a file, where a table has its index and its tombstones.
    let flip = (any::<Index>(), any::<Index>(), any::<bool>(), 0..8_u8);
    let flips = proptest::collection::vec(flip, 1..3);
    let mut runner = TestRunner::new(ProptestConfig {
        failure_persistence: None,
        ..ProptestConfig::default()
    });
    let result = runner.run(&flips, |flips| {
        copy(&intact, &trial);
        let mut has_damaged_table = false;
        for (file, at, is_near_end, bit) in flips {
            let path = trial.join(&file.get(&files).0);
            let mut bytes = fs::read(&path).unwrap();
            let len = bytes.len();
            bytes[len - 1 - at.index(if is_near_end { len.min(2_000) } else { len })] ^=
                1_u8 << bit;
            fs::write(&path, bytes).unwrap();
            has_damaged_table |= path.extension().is_some_and(|it| it == "sst");
        }
        let before = content(&trial);
        if repair(&trial).is_ok() {
            assert_repaired(&trial, &expected);
            repaired_tables.set(repaired_tables.get() + u32::from(has_damaged_table));
        } else {
            prop_assert!(content(&trial) == before);
            refused.set(refused.get() + 1);
        }
        Ok(())
    });
    result.unwrap();
    assert!(repaired_tables.get() > 0 && refused.get() > 0);
}

#[test]
fn a_kill_at_any_step_leaves_the_old_log_or_the_new_one() {
    if let Some(folder) = env::var_os("CAIRN_TEST_LOG").map(PathBuf::from) {
        return repair(&folder).unwrap();
    }
    let root = tempfile::tempdir().unwrap();
    let [intact, disk, link, started] =
        ["intact", "disk", "link", "started"].map(|it| root.path().join(it));
    let (expected, library) = (history(&intact), compile_faults(root.path()));
    std::os::unix::fs::symlink(&disk, &link).unwrap();
    let mut first_indexes = Vec::new();
    for step in 1.. {
        copy(&intact, &disk);
        let mut test = this_test_with(&library);
        test.env("CAIRN_TEST_LOG", &link)
            .env("CAIRN_TEST_KILL_AT", step.to_string());
        if let Some(code) = test.output().unwrap().status.code() {
            assert_eq!(code, 0);
            break;
        }
        // The operator either starts the node, or repeats the command.
        let _ = fs::remove_dir_all(&started);
        assert!(
            std::process::Command::new("cp")
                .arg("-r")
                .args([&disk, &started])
                .status()
                .unwrap()
                .success()
        );
        let log = open(&started).unwrap();
        assert_eq!(kept(&log), expected, "step {step}");
        first_indexes.extend(log.first_index());
        drop(log);
        if first_indexes.last() > Some(&COVERED) {
            assert_repaired(&started, &expected);
        }
        repair(&link).unwrap();
        assert_repaired(&link, &expected);
    }
    assert_repaired(&link, &expected);
    first_indexes.dedup();
    assert_eq!(first_indexes, [71, COVERED + 1]);
}

#[test]
fn a_missing_last_record_is_noticed_and_an_unfinished_copy_does_not_open() {
    let disk = SimDisk::new();
    let log = LogStore::open(Arc::new(disk.clone())).unwrap();
    write(&log, 160, 1, &Slot::ALL);
    let copy_to = |new: &SimDisk| DamagedLog::open(&disk)?.copy_after(COVERED, b"snapshot", new);
    let (whole, unfinished) = (SimDisk::new(), SimDisk::new());
    copy_to(&whole).unwrap();
    assert_eq!(kept(&LogStore::open(Arc::new(whole)).unwrap()), kept(&log));
    unfinished.fail_next_write();
    assert!(copy_to(&unfinished).is_err());
    let opened = LogStore::open(Arc::new(unfinished));
    assert!(
        matches!(opened, Err(LogError::LostTail { .. })),
        "{opened:?}"
    );

    let mut batch = Batch::new();
    batch.delete([&b"r"[..], &160_u64.to_be_bytes()].concat());
    disk.write(&batch, Durability::Synced).unwrap();
    assert!(matches!(
        copy_to(&SimDisk::new()),
        Err(LogError::Damaged { .. })
    ));
}
