//! Tests of Raft log files on RocksDB after a power loss and after damage: a missing unsynced page
//! loses no synced write, and a flipped bit in synced data is never taken for a missing page.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cairn_storage::seal::Unsealed;
use cairn_storage::{Durability, LogError, LogStore, Memory, Purpose, RocksDisk, SimDisk, Slot};

const MARKER: &str = "TAIL-MARKER";
const PAGE: usize = 4096;
/// The number of writes that are synced one by one; the rest is written without a sync.
const SYNCED: u64 = 12;
const UNSYNCED: u64 = 9;

fn open(folder: &Path) -> Result<LogStore, LogError> {
    let disk = RocksDisk::open(folder, Purpose::RaftLog, &Memory::new())?;
    LogStore::open(Arc::new(disk))
}

fn record(index: u64) -> Vec<u8> {
    let noise = blake3::hash(&index.to_be_bytes());
    let repeated = noise.as_bytes().iter().copied().cycle();
    repeated
        .take(1_700 + 611 * index as usize % 2_000)
        .collect()
}

fn append(store: &LogStore, index: u64) {
    let record = Unsealed::from(&record(index)[..]);
    store.append(vec![(index, record)]).unwrap();
}

pub fn copy(from: &Path, to: &Path) {
    let _ = fs::remove_dir_all(to);
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        fs::copy(entry.path(), to.join(entry.file_name())).unwrap();
    }
}

pub fn log_of(folder: &Path) -> PathBuf {
    let paths = fs::read_dir(folder).unwrap().map(|e| e.unwrap().path());
    let mut logs: Vec<_> = paths
        .filter(|path| path.extension().is_some_and(|e| e == "log"))
        .collect();
    logs.sort();
    logs.pop().unwrap()
}

/// The files of a process after a power loss during a sync.
struct Left {
    folder: tempfile::TempDir,
    log: Vec<u8>,
    /// Up to here the log was synced.
    synced: usize,
    /// The oldest marker file that a power loss can leave.
    first_marker: Vec<u8>,
}

impl Left {
    fn new() -> Left {
        let folder = tempfile::tempdir().unwrap();
        let live = folder.path().join("live");
        let store = open(&live).unwrap();
        let first_marker = fs::read(live.join(MARKER)).unwrap();
        for index in 0..SYNCED {
            append(&store, index);
            store.sync().unwrap();
        }
        let synced = fs::metadata(log_of(&live)).unwrap().len();
        for index in SYNCED..SYNCED + UNSYNCED {
            append(&store, index);
        }
        copy(&live, &folder.path().join("left"));
        let log = fs::read(log_of(&live)).unwrap();
        Left {
            synced: usize::try_from(synced).unwrap(),
            folder,
            log,
            first_marker,
        }
    }

    /// Opens these files with this log, and with the newest or the oldest marker file.
    fn with(&self, log: &[u8], newest_marker: bool) -> (PathBuf, Result<LogStore, LogError>) {
        let folder = self.folder.path().join("trial");
        copy(&self.folder.path().join("left"), &folder);
        fs::write(log_of(&folder), log).unwrap();
        if !newest_marker {
            fs::write(folder.join(MARKER), &self.first_marker).unwrap();
        }
        let opened = open(&folder);
        (folder, opened)
    }
}

fn assert_holds_what_was_synced(store: &LogStore, what: &str) {
    let found = store.read(0..u64::MAX, usize::MAX).unwrap();
    assert!(found.len() as u64 >= SYNCED, "{what}: {}", found.len());
    for (expected, (index, bytes)) in (0..).zip(&found) {
        assert_eq!(
            (*index, &bytes[..]),
            (expected, &record(expected)[..]),
            "{what}"
        );
    }
    // The log continues from there, and the next start finds all records.
    append(store, found.len() as u64);
    store.sync().unwrap();
}

#[test]
fn any_page_may_be_missing_from_what_was_not_synced() {
    let left = Left::new();
    assert!(left.log.len() > left.synced + 4 * PAGE);
    let pages = (left.synced / PAGE)..left.log.len().div_ceil(PAGE);
    for page in pages {
        let from = (page * PAGE).max(left.synced);
        let to = left.log.len().min((page + 1) * PAGE);
        let mut torn = left.log.clone();
        torn[from..to].fill(0);
        for newest_marker in [true, false] {
            let what = format!("{from}..{to}, newest marker: {newest_marker}");
            let (folder, store) = left.with(&torn, newest_marker);
            assert_holds_what_was_synced(&store.expect(&what), &what);
            let last = open(&folder).expect(&what).last_index();
            assert!(last >= Some(SYNCED), "{what}");
            // The file ends where the page is missing.
            let (_, store) = left.with(&torn[..from], newest_marker);
            assert_holds_what_was_synced(&store.expect(&what), &what);
        }
    }
}

/// If the zeros begin at a record and the next block begins with another one, RocksDB alone would
/// continue after the gap and lose the writes between.
#[test]
fn a_gap_between_two_whole_records_is_not_passed_over() {
    const BLOCK: usize = 32 << 10;
    let folder = tempfile::tempdir().unwrap();
    let (live, left) = (folder.path().join("live"), folder.path().join("left"));
    let store = open(&live).unwrap();
    let len = || usize::try_from(fs::metadata(log_of(&live)).unwrap().len()).unwrap();
    let write = |index: u64, bytes: usize| {
        let record = Unsealed::from(&vec![7; bytes][..]);
        store.append(vec![(index, record)]).unwrap();
    };
    write(0, 1_000);
    store.sync().unwrap();
    let before = len();
    write(1, 9_000);
    let beside = len() - before - 9_000;
    let gap = len();
    write(2, 9_000);
    // Fills the block exactly.
    write(3, BLOCK - len() - beside);
    assert_eq!(len(), BLOCK);
    write(4, 1_000);
    copy(&live, &left);
    let mut log = fs::read(log_of(&left)).unwrap();
    log[gap..BLOCK].fill(0);
    fs::write(log_of(&left), log).unwrap();
    let store = open(&left).unwrap();
    let found = store.read(0..u64::MAX, usize::MAX).unwrap();
    let indexes: Vec<u64> = found.iter().map(|(index, _)| *index).collect();
    assert_eq!(indexes, [0, 1]);
}

#[test]
fn a_flipped_bit_in_what_was_synced_is_rejected_however_old_the_markers_file_is() {
    let left = Left::new();
    for at in (0..left.synced)
        .step_by(left.synced / 40)
        .chain([left.synced - 1])
    {
        let mut damaged = left.log.clone();
        damaged[at] ^= 4;
        for newest_marker in [true, false] {
            let (folder, opened) = left.with(&damaged, newest_marker);
            let lost = |opened: &Result<LogStore, LogError>| match opened {
                Err(LogError::LostTail { synced, .. }) => *synced == SYNCED,
                _ => false,
            };
            assert!(lost(&opened), "a flipped bit at {at}: {opened:?}");
            // RocksDB has removed the data after the damage, but the next start still detects the
            // loss.
            let again = open(&folder);
            assert!(lost(&again), "a flipped bit at {at}, again: {again:?}");
        }
    }
}

/// An earlier version's marker is a file of two slots, and its log carries no copies.
#[test]
fn a_folder_of_an_earlier_version_opens_with_what_was_synced_and_not_with_less() {
    const SLOTS_END: usize = PAGE + 148;
    let mut left = Left::new();
    let file = left.folder.path().join("left").join(MARKER);
    let marker = fs::read(&file).unwrap();
    fs::write(&file, &marker[..SLOTS_END]).unwrap();
    left.first_marker.truncate(SLOTS_END);
    for newest_marker in [true, false] {
        let (_, store) = left.with(&left.log, newest_marker);
        assert_eq!(store.unwrap().last_index(), Some(SYNCED + UNSYNCED - 1));
        let mut torn = left.log.clone();
        torn[left.synced..left.synced + 700].fill(0);
        let (_, store) = left.with(&torn, newest_marker);
        assert_holds_what_was_synced(&store.unwrap(), "an earlier version's");
    }
    let mut damaged = left.log.clone();
    damaged[left.synced / 2] ^= 4;
    let (_, opened) = left.with(&damaged, true);
    assert!(
        matches!(opened, Err(LogError::LostTail { .. })),
        "{opened:?}"
    );
}

#[test]
fn damage_in_the_last_synced_write_is_rejected_after_a_kill() {
    let left = Left::new();
    let mut damaged = left.log[..left.synced].to_vec();
    damaged[left.synced - 100] ^= 4;
    let (_, opened) = left.with(&damaged, true);
    assert!(
        matches!(opened, Err(LogError::LostTail { .. })),
        "{opened:?}"
    );
}

/// All ways in which a few writes can be lost, on the simulated disk.
#[test]
fn whatever_was_not_synced_may_be_gone_and_nothing_else() {
    const LAST: u32 = 6;
    for lost in 0..1u32 << (2 * LAST) {
        let disk = SimDisk::new();
        let store = LogStore::open(Arc::new(disk.clone())).unwrap();
        for index in 0..10 {
            append(&store, index);
            store.sync().unwrap();
        }
        store
            .put_meta(Slot::Vote, b"vote", Durability::Synced)
            .unwrap();
        for index in 10..10 + u64::from(LAST) {
            append(&store, index);
        }
        // Bit 0 is the oldest synced batch that may be lost. The upper half are unsynced batches.
        let gone = |batch: i64| {
            let bit = batch + i64::from(LAST) - 1;
            (0..i64::from(2 * LAST)).contains(&bit) && lost >> bit & 1 == 1
        };
        let opened = LogStore::open(Arc::new(disk.tear(gone)));
        let synced_gone = lost & ((1 << LAST) - 1) != 0;
        let later_whole = lost >> LAST != (1 << LAST) - 1;
        match opened {
            Ok(store) if !synced_gone => {
                let kept = (lost >> LAST).trailing_zeros().min(LAST);
                assert_eq!(store.last_index(), Some(9 + u64::from(kept)), "{lost:b}");
                assert!(store.get_meta(Slot::Vote).unwrap().is_some());
            }
            Err(LogError::LostTail { synced: 11, .. }) if synced_gone => {}
            // No write after the last sync survived that would show that the sync happened.
            Ok(_) | Err(LogError::LostTail { .. }) if synced_gone && !later_whole => {}
            other => panic!("{lost:b}: {other:?}"),
        }
    }
}
