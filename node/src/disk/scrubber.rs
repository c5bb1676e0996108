//! Reads all tables of a running node again and again, so that damage is found before somebody needs the data.
//!
//! Write-ahead logs are left out: the node has their content in memory, and soon writes it to a table.

use std::collections::{BTreeSet, HashSet};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::sleep;
use std::time::{Duration, Instant};

use cairn_consensus::{Clock as _, SystemClock};
use cairn_storage::{DiskError, RocksDatabaseVersions, rocks};

/// A city's year of 360 GB takes half a day.
const BYTES_A_SECOND: f64 = (8 << 20) as f64;
/// The pause is this many times as long as the pass before it, within these limits.
const PAUSE_FACTOR: u32 = 20;
const MIN_PAUSE: Duration = Duration::from_secs(5);
const MAX_PAUSE: Duration = Duration::from_secs(86_400);

static FINDINGS: Mutex<Findings> = Mutex::new(Findings {
    damaged: BTreeSet::new(),
    finished_ms: 0,
});

static IS_DUE: AtomicBool = AtomicBool::new(false);

/// What was found since the start.
#[derive(Debug, Clone)]
pub struct Findings {
    pub damaged: BTreeSet<PathBuf>,
    /// The end of the last pass that could read every file, in Unix milliseconds.
    pub finished_ms: u64,
}

fn locked() -> MutexGuard<'static, Findings> {
    FINDINGS.lock().unwrap_or_else(PoisonError::into_inner)
}

pub fn findings() -> Findings {
    locked().clone()
}

/// Ends the pause, because a read has failed. Otherwise the alert could come a day later.
pub fn check_soon() {
    // Once the alert is raised, more passes would only strain a failing disk.
    if locked().damaged.is_empty() {
        IS_DUE.store(true, Ordering::Relaxed);
    }
}

/// A pause in steps of [`MIN_PAUSE`], at least one.
fn steps_of(pause: Duration) -> impl Iterator<Item = u64> {
    let steps = 0..pause.as_secs() / MIN_PAUSE.as_secs();
    steps.take_while(|step| *step == 0 || !IS_DUE.swap(false, Ordering::Relaxed))
}

/// Starts a thread that ends with the process. It keeps no database open, so it delays no stop.
pub fn start(data: PathBuf) -> std::io::Result<()> {
    let mut pause = MIN_PAUSE;
    let scrub = move || loop {
        for _ in steps_of(pause) {
            sleep(MIN_PAUSE);
            forget_unused(&data);
        }
        let began = Instant::now();
        pass(&data);
        pause = (began.elapsed() * PAUSE_FACTOR).clamp(MIN_PAUSE, MAX_PAUSE);
    };
    std::thread::Builder::new()
        .name("scrubber".to_owned())
        .spawn(scrub)
        .map(drop)
}

/// The files in use, each under one name: snapshots share tables with the state.
fn files(data: &Path) -> Vec<PathBuf> {
    let (mut files, mut seen) = (rocks::files_in_use(), HashSet::new());
    files.extend(RocksDatabaseVersions::snapshot_files(&data.join("ledger")));
    files.retain(|path| {
        path.metadata()
            .map_or(true, |it| seen.insert((it.dev(), it.ino())))
    });
    files
}

fn forget_unused(data: &Path) {
    if !locked().damaged.is_empty() {
        let used = files(data);
        locked().damaged.retain(|path| used.contains(path));
    }
}

fn pass(data: &Path) {
    let (mut all, mut is_complete) = (files(data), true);
    // So that a node that is restarted often reads all of them, too.
    let first = usize::try_from(SystemClock.now_ms()).unwrap_or(0) % all.len().max(1);
    all.rotate_left(first);
    let mut pace = |bytes| sleep(Duration::from_secs_f64(bytes as f64 / BYTES_A_SECOND));
    for path in all {
        match rocks::check_file(&path, &mut pace) {
            Ok(()) => drop(locked().damaged.remove(&path)),
            // It was replaced meanwhile.
            Err(_) if !files(data).contains(&path) => {}
            Err(error @ DiskError::Corrupt { .. }) => {
                if locked().damaged.insert(path) {
                    tracing::error!(%error, "a file is damaged: see docs/emergencies.md, A file is damaged");
                }
            }
            Err(error) => {
                tracing::warn!(%error, "a file could not be checked");
                is_complete = false;
            }
        }
        forget_unused(data);
    }
    if is_complete {
        locked().finished_ms = SystemClock.now_ms();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_read_ends_the_pause_unless_damage_is_known() {
        check_soon();
        assert_eq!(steps_of(MAX_PAUSE).count(), 1);
        locked().damaged.insert("1.sst".into());
        check_soon();
        locked().damaged.clear();
        assert_eq!(steps_of(MIN_PAUSE * 3).count(), 3);
    }
}
