//! Measures an append to a member's Raft log on RocksDB: one record, written and synced, as a
//! member does before each answer to the leader.
//!
//! ```sh
//! cargo run --release -p cairn-storage --example append             # below the folder for temporary files
//! cargo run --release -p cairn-storage --example append /srv/cairn  # on the disk that has this folder
//! ```
//!
//! Appends are measured back to back and with pauses, as on a ledger with few writes. For
//! comparison, the example also measures a bare write and fdatasync of the same size.
#![allow(clippy::print_stdout, missing_docs, clippy::unwrap_used)]

use std::fs::File;
use std::io::Write as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use cairn_storage::seal::Unsealed;
use cairn_storage::{LogStore, Memory, Purpose, RocksDisk};

const RECORD: [u8; 1_024] = [7; 1_024];
const APPENDS: u64 = 3_000;
/// Pause between two appends, and the number of appends measured with it.
const REST: Duration = Duration::from_millis(20);
const RESTED: u64 = 300;

fn main() {
    let folder = std::env::args_os().nth(1);
    let folder = folder.map_or_else(std::env::temp_dir, PathBuf::from);
    let folder = tempfile::tempdir_in(folder).unwrap();
    let path = folder.path().join("raft");
    let disk = RocksDisk::open(&path, Purpose::RaftLog, &Memory::new()).unwrap();
    let log = LogStore::open(Arc::new(disk)).unwrap();
    let mut file = File::create(folder.path().join("bare")).unwrap();
    let mut next = 0;
    let mut append = || {
        let record = Unsealed::from(&RECORD[..]);
        log.append(vec![(next, record)]).unwrap();
        log.sync().unwrap();
        next += 1;
    };
    let mut bare = || {
        file.write_all(&RECORD).unwrap();
        file.sync_data().unwrap();
    };
    for (rest, times) in [(Duration::ZERO, APPENDS), (REST, RESTED)] {
        println!("{times} times, a rest of {rest:?} before each");
        time("append and sync", (rest, times), &mut append);
        time("bare write and fdatasync", (rest, times), &mut bare);
    }
}

fn time(what: &str, (rest, times): (Duration, u64), mut work: impl FnMut()) {
    let mut took: Vec<Duration> = (0..times)
        .map(|_| {
            std::thread::sleep(rest);
            let began = Instant::now();
            work();
            began.elapsed()
        })
        .collect();
    took.sort();
    let at = |per_mille: usize| took[(took.len() - 1) * per_mille / 1_000];
    let (median, p90, p99) = (at(500), at(900), at(990));
    println!("  {what:<25} median {median:>9.1?}  90 % {p90:>9.1?}  99 % {p99:>9.1?}");
}
