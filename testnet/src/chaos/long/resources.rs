//! Finds leaks of memory, file descriptors and threads in a process that keeps running.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, ensure};

use crate::harness::process::peak_memory;

/// A sample is the lowest of so many counts, which leaves out connections and threads that are only passing.
const COUNTS: usize = 10;
const COUNT_INTERVAL: Duration = Duration::from_millis(50);
/// Pools of connections and threads may hold so many more at the end than at the beginning.
const SLACK: usize = 4;

/// A process, with its file descriptors and threads after each round.
pub(super) struct Watched {
    name: &'static str,
    pid: u32,
    budget_bytes: u64,
    samples: Vec<[usize; 2]>,
}

impl Watched {
    pub(super) fn new(name: &'static str, pid: u32, budget_bytes: u64) -> Watched {
        let samples = Vec::new();
        Watched {
            name,
            pid,
            budget_bytes,
            samples,
        }
    }

    pub(super) async fn sample(&mut self) -> anyhow::Result<()> {
        let mut counts = Vec::new();
        for _ in 0..COUNTS {
            counts.push(
                self.count()
                    .with_context(|| format!("{} has ended", self.name))?,
            );
            tokio::time::sleep(COUNT_INTERVAL).await;
        }
        self.samples.push(lowest(&counts));
        check_memory(self.name, self.pid, self.budget_bytes).map(drop)
    }

    /// RocksDB's tables are left out: their number follows the ledger's size, up to a limit of open files.
    fn count(&self) -> std::io::Result<[usize; 2]> {
        let list = |name| fs::read_dir(format!("/proc/{}/{name}", self.pid));
        let files = list("fd")?
            .flatten()
            .flat_map(|fd| fs::read_link(fd.path()));
        let files = files.filter(|file| file.extension().is_none_or(|ending| ending != "sst"));
        Ok([files.count(), list("task")?.count()])
    }

    /// Prints what the process used, and fails if its descriptors or threads grew.
    pub(super) fn judge(&self) -> anyhow::Result<()> {
        let (name, budget_mib) = (self.name, self.budget_bytes >> 20);
        let peak_mib = check_memory(name, self.pid, self.budget_bytes)? >> 20;
        let [first, last] = ends(&self.samples);
        let used = format!(
            "{name}: at most {peak_mib} of {budget_mib} MiB; descriptors from {} to {}, threads from {} to {}",
            first[0], last[0], first[1], last[1]
        );
        ensure!(!has_grown(&self.samples), "{used}");
        println!("{used}");
        Ok(())
    }
}

/// Returns the peak of a process's memory, which must be within its budget.
pub(super) fn check_memory(name: &str, pid: u32, budget_bytes: u64) -> anyhow::Result<u64> {
    let peak = peak_memory(pid).with_context(|| format!("{name} has ended"))?;
    let (peak_mib, budget_mib) = (peak >> 20, budget_bytes >> 20);
    ensure!(
        peak <= budget_bytes,
        "{name} used {peak_mib} MiB of {budget_mib}"
    );
    Ok(peak)
}

fn lowest(samples: &[[usize; 2]]) -> [usize; 2] {
    [0, 1].map(|at| samples.iter().map(|sample| sample[at]).min().unwrap_or(0))
}

/// The lowest counts of the first quarter of the samples, and of the last.
fn ends(samples: &[[usize; 2]]) -> [[usize; 2]; 2] {
    let quarter = samples.len().div_ceil(4);
    [&samples[..quarter], &samples[samples.len() - quarter..]].map(lowest)
}

fn has_grown(samples: &[[usize; 2]]) -> bool {
    let [first, last] = ends(samples);
    first
        .iter()
        .zip(last)
        .any(|(first, last)| last > first + SLACK)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_leak_is_found_and_a_passing_peak_is_none() {
        let rounds = |counts: fn(usize) -> [usize; 2]| Vec::from_iter((0..40).map(counts));
        assert!(has_grown(&rounds(|round| [50 + round / 4, 20])));
        assert!(has_grown(&rounds(|round| [50, 20 + round / 4])));
        assert!(!has_grown(&rounds(|round| [50 + round % 3 * 30, 20])));
    }
}
