//! Simulates power losses: kills nodes, and damages the unsynced end of their Raft logs as a power
//! loss would.
//!
//! Only data that no node has acknowledged are changed. A node acknowledges a write once the tail
//! marker names it, so everything after that write may be lost, in any order. The files are
//! RocksDB's write-ahead log and `TAIL-MARKER`, of this version or of an earlier one.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use tokio::time::sleep;

use super::times::median_and_worst;
use crate::harness::cluster::Cluster;
use crate::harness::layout::{Layout, copy_folder};
use crate::steps::count;
use crate::workload::client::Client;
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// Until something is certified again.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Power cuts beyond those asked for, until a log was torn.
const MAX_EXTRA_ROUNDS: u32 = 50;
/// A disk loses whole sectors.
const SECTOR: usize = 512;
/// The marker's two slots, each: length (4), count (8), checksum (8), number of the last synced write (8), …
const SLOTS: [usize; 2] = [0, 4096];
const COUNT_AT: usize = 4;
const NUMBER_AT: usize = 20;
const SLOT_END: usize = NUMBER_AT + 8;
/// How the number of a write stands at the end of its batch: put, a key of two bytes, a value of 16, which
/// ends with the number.
const NUMBER: &[u8] = b"\x01\x02mw\x10";
const CHECKSUM: usize = 8;
/// What a write may carry behind that: a tag, a length of one byte, and so many bytes.
const CARRIED: u8 = 3;
const MAX_CARRIED: usize = 2 + 127;
/// RocksDB's log is in blocks of this size.
const BLOCK: usize = 32 << 10;

/// Cuts the power of all nodes and of single ones, in turn, so many times, and until a log was torn.
pub async fn run(
    cluster: &mut Cluster,
    layout: &Layout,
    client: &Client,
    (oracle, rng): (&Oracle, &Rng),
    rounds: u32,
) -> anyhow::Result<()> {
    let all = cluster.ids();
    let (mut times, mut torn, mut starts, mut rejected) = (Vec::new(), 0, 0, 0);
    for round in 1.. {
        client.certified(&all, rng, oracle, TIMEOUT).await?;
        sleep(rng.millis(700)).await;
        let victims = match round % 2 {
            0 => vec![cluster.leader().await?],
            _ => all.clone(),
        };
        for &id in &victims {
            cluster.kill(id)?;
        }
        let mut tore = Vec::new();
        for &id in &victims {
            let raft = layout.node_data(id).join("raft");
            replace(&saved_copy(layout, id), &raft)?;
            if tear(&raft, rng).with_context(|| format!("node {id}"))? {
                tore.push(id);
            }
        }
        let began = Instant::now();
        for &id in &victims {
            cluster.spawn(id)?;
        }
        let failed = failed(cluster, &victims).await?;
        for &id in &failed {
            // As it was before the power cut, so that the run can go on.
            let raft = layout.node_data(id).join("raft");
            replace(&raft, &saved_copy(layout, id))?;
            cluster.start(id).await?;
        }
        client.certified(&all, rng, oracle, TIMEOUT).await?;
        let took = began.elapsed();
        println!(
            "power cut {round}: nodes {victims:?}, logs torn {tore:?}, {}; next certified write after {:.2} s",
            match failed.is_empty() {
                true => "all started".to_owned(),
                false => format!("DID NOT START {failed:?}"),
            },
            took.as_secs_f64()
        );
        oracle.consistent()?;
        times.push(took);
        torn += tore.len() as u64;
        starts += victims.len() as u64;
        rejected += failed.len() as u64;
        if round >= rounds && torn > 0 {
            break;
        }
        ensure!(
            round < rounds + MAX_EXTRA_ROUNDS,
            "every node was killed between two syncs, so no log could be torn: run it with more --writers"
        );
    }
    let (median, worst) = median_and_worst(&times);
    println!(
        "{}, {}; {} of {starts} did not start; next certified write: median {:.2} s, worst {:.2} s",
        count(times.len() as u64, "power cut", "power cuts"),
        count(torn, "log torn", "logs torn"),
        rejected,
        median.as_secs_f64(),
        worst.as_secs_f64(),
    );
    ensure!(rejected == 0, "a node did not start after a power cut");
    Ok(())
}

fn replace(folder: &Path, by: &Path) -> anyhow::Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    copy_folder(by, folder)
}

fn saved_copy(layout: &Layout, id: u64) -> PathBuf {
    layout.node(id).join("raft-before-the-power-cut")
}

/// Waits until each of these nodes serves or has ended; gives those that ended.
async fn failed(cluster: &mut Cluster, ids: &[u64]) -> anyhow::Result<Vec<u64>> {
    let mut failed = Vec::new();
    for &id in ids {
        if cluster.wait_for_start(id).await?.is_some() {
            let log = cluster.log_since_start(id)?;
            eprintln!("  node {id}: {}", log.lines().last().unwrap_or_default());
            failed.push(id);
        }
    }
    Ok(failed)
}

/// Zeroes sectors behind the last synced write, and takes the marker back to the one before. Whether there was
/// anything to tear.
fn tear(raft: &Path, rng: &Rng) -> anyhow::Result<bool> {
    let path = raft.join("TAIL-MARKER");
    let marker = fs::read(&path)?;
    let slot = |at: usize| marker.get(at..at + SLOT_END).map(|slot| (at, slot));
    let slots = SLOTS.iter().filter_map(|at| slot(*at));
    let (newest, slot) = slots
        .max_by_key(|(_, slot)| slot[COUNT_AT..COUNT_AT + 8].to_vec())
        .context("the tail marker is empty")?;
    let number = &slot[NUMBER_AT..];
    let Some((log, from)) = behind(raft, number)? else {
        return Ok(false);
    };
    let file = File::options().write(true).open(&log)?;
    let len = usize::try_from(file.metadata()?.len())?;
    let unsynced = len.saturating_sub(from);
    // A hole and no cut: something has to be left behind it.
    let hole = match unsynced {
        0..32 => return Ok(false),
        _ => SECTOR.min(unsynced / 2),
    };
    let at = from + usize::try_from(rng.below((unsynced - hole) as u64))?;
    file.write_all_at(&vec![0; hole], at as u64)?;
    let other = SLOTS.iter().find(|at| **at != newest).copied();
    let other_is_there = other.is_some_and(|at| marker[at..at + SLOT_END].iter().any(|b| *b != 0));
    if other_is_there {
        let file = File::options().write(true).open(&path)?;
        file.write_all_at(&[0; SLOT_END], newest as u64)?;
    }
    Ok(true)
}

/// Where the write with this number ends: in which file of the log, and at which byte.
fn behind(raft: &Path, number: &[u8]) -> anyhow::Result<Option<(PathBuf, usize)>> {
    let mut logs = Vec::new();
    for entry in fs::read_dir(raft)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "log") {
            logs.push(path);
        }
    }
    logs.sort();
    // Older files were synced before the newest was begun, or hold nothing behind it.
    let Some(log) = logs.pop() else {
        return Ok(None);
    };
    let bytes = fs::read(&log)?;
    let value = NUMBER.len() + CHECKSUM;
    let is_it = |at: usize| {
        bytes[at..].starts_with(NUMBER) && bytes.get(at + value..at + value + 8) == Some(number)
    };
    let Some(at) = (0..bytes.len()).rev().find(|at| is_it(*at)) else {
        return Ok(None);
    };
    let end = at + value + 8;
    if end / BLOCK != (end + MAX_CARRIED) / BLOCK {
        // The write may go on in the next block, behind a header: another time.
        return Ok(None);
    }
    let carried = match bytes.get(end..end + 2) {
        Some([CARRIED, len]) => 2 + usize::from(*len),
        _ => 0,
    };
    Ok(Some((log, end + carried)))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn only_what_lies_behind_the_last_synced_write_is_torn() {
        let folder = tempfile::tempdir().unwrap();
        let write = |number: u64, carried: &[u8]| {
            let number = number.to_be_bytes();
            [&[9; 700], NUMBER, &[8; CHECKSUM], &number, carried].concat()
        };
        let mut marker = vec![0; SLOTS[1] + SLOT_END];
        for (slot, number) in [(SLOTS[1], 1_u64), (SLOTS[0], 2)] {
            marker[slot + COUNT_AT..slot + COUNT_AT + 8].copy_from_slice(&number.to_be_bytes());
            marker[slot + NUMBER_AT..slot + SLOT_END].copy_from_slice(&number.to_be_bytes());
        }
        for carried in [&b""[..], b"\x03\x04four"] {
            let synced = [write(1, carried), write(2, carried)].concat();
            let log = [&synced[..], &write(3, carried), &write(4, carried)].concat();
            for seed in 0..50 {
                fs::write(folder.path().join("TAIL-MARKER"), &marker).unwrap();
                fs::write(folder.path().join("000007.log"), &log).unwrap();
                assert!(tear(folder.path(), &Rng::new(seed)).unwrap());
                let torn = fs::read(folder.path().join("000007.log")).unwrap();
                assert_eq!(torn[..synced.len()], synced[..]);
                assert_ne!(torn, log);
                assert_ne!(torn.last(), Some(&0), "a hole, not a cut");
            }
            fs::write(folder.path().join("000007.log"), &synced).unwrap();
            fs::write(folder.path().join("TAIL-MARKER"), &marker).unwrap();
            assert!(!tear(folder.path(), &Rng::new(1)).unwrap());
        }
    }
}
