//! The memory budget of a node, and how it is divided between caches and memtables.
//!
//! The budget covers the whole process. A part of it is left for what has no fixed size: the program,
//! connections, entries in flight, and the allocator's free pages. Requests and queues have their own
//! limits, so a node that is flooded with large entries can exceed the budget.

use std::path::Path;

use cairn_ledger::data::map::MapCache;

use super::ConfigError;

const MIB: u64 = 1 << 20;
/// Below this, the caches would be too small to help.
const MIN_MIB: u64 = 256;
/// The default is at most this, which holds the map of 40 million health codes.
const MAX_DEFAULT_MIB: u64 = 8_192;
/// The default if the system does not say how much memory there is.
const FALLBACK_MIB: u64 = 512;
/// The memory reserved for the program and its connections.
const RESERVED_MIB: u64 = 144;
/// The databases and the entries in flight take this much, plus an eighth of the budget. A small budget leaves them
/// three fifths instead. Large orders borrow from the cache of the map.
const WORKING_MIB: u64 = 288;
/// The keys of two of the largest orders.
const MAX_CHANGES_BYTES: usize = 64 << 20;

/// How much memory a node may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemoryBudget {
    mib: u64,
}

impl MemoryBudget {
    /// The budget of the setting, or else half of the memory that this process can get. The other half
    /// is for the system's file cache and for backups.
    pub(super) fn new(setting: Option<u64>) -> Result<MemoryBudget, ConfigError> {
        let default = || {
            let half = available(Path::new("/")).map(|bytes| bytes / 2 / MIB);
            half.map_or(FALLBACK_MIB, |mib| mib.clamp(MIN_MIB, MAX_DEFAULT_MIB))
        };
        match setting.unwrap_or_else(default) {
            mib @ MIN_MIB.. => Ok(MemoryBudget { mib }),
            mib => Err(ConfigError::Invalid {
                key: "memory_mib",
                detail: format!(
                    "{mib} MiB is too little memory for a node: set at least {MIN_MIB}"
                ),
            }),
        }
    }

    /// The smallest budget whose cache holds so many health codes with holders.
    pub fn needed_for(keys: u64) -> MemoryBudget {
        let cache = MapCache::bytes_needed(keys).div_ceil(MIB) + 1;
        let rest = (cache * 5 / 2).min((cache + WORKING_MIB) * 8 / 7);
        MemoryBudget {
            mib: MIN_MIB.max(RESERVED_MIB + rest),
        }
    }

    /// Fails if this process cannot get so much.
    pub fn check(self) -> anyhow::Result<String> {
        let (mib, limit) = (
            self.mib,
            available(Path::new("/")).unwrap_or(u64::MAX) / MIB,
        );
        anyhow::ensure!(
            mib <= limit,
            "the node may use {mib} MiB, but the machine or the container has {limit}, so it can be killed: lower \
             memory_mib, or raise that limit"
        );
        Ok(format!("up to {mib} MiB"))
    }

    /// The whole budget.
    pub fn mib(self) -> u64 {
        self.mib
    }

    /// The bytes for the cache of the map.
    pub fn map_cache(self) -> usize {
        bytes(self.mib - RESERVED_MIB - self.working_mib())
    }

    /// The bytes for RocksDB's block cache and memtables, and for pages that are not stored yet.
    pub fn databases(self) -> usize {
        bytes(((self.mib - RESERVED_MIB) / 5).min(self.working_mib() / 4 * 3))
    }

    fn working_mib(self) -> u64 {
        let rest = self.mib - RESERVED_MIB;
        (rest / 5 * 3).min(WORKING_MIB + rest / 8)
    }

    /// The bytes for the database of the index. It holds no pages, and so uses about half of them.
    pub fn index(self) -> usize {
        self.fraction(16)
    }

    /// The bytes for the keys that changed lately, on a node that serves replicas. They are within the
    /// part that is left out of the caches: from 1 GiB on, those of the largest order fit.
    pub fn map_changes(self) -> usize {
        self.fraction(24).min(MAX_CHANGES_BYTES)
    }

    /// The bytes for the changes that a replica takes in one step. From 1 GiB on, the largest order fits.
    pub fn replica_step(self) -> usize {
        self.fraction(4)
    }

    fn fraction(self, divisor: usize) -> usize {
        bytes(self.mib) / divisor
    }
}

fn bytes(mib: u64) -> usize {
    usize::try_from(mib.saturating_mul(MIB)).unwrap_or(usize::MAX)
}

/// The machine's memory in bytes, or the lowest limit of this process's cgroups. `root` has `proc` and
/// `sys`.
fn available(root: &Path) -> Option<u64> {
    let read = |path: &Path| cairn_files::own_file::read_to_string(path).ok();
    let machine = read(&root.join("proc/meminfo")).and_then(|text| {
        let total = text
            .lines()
            .find_map(|line| line.strip_prefix("MemTotal:"))?;
        let kib: u64 = total.split_whitespace().next()?.parse().ok()?;
        kib.checked_mul(1024)
    });
    let mut limits = Vec::from_iter(machine);
    for line in read(&root.join("proc/self/cgroup"))
        .unwrap_or_default()
        .lines()
    {
        let (folder, files, group): (_, &[&str], _) =
            match line.splitn(3, ':').collect::<Vec<_>>()[..] {
                [_, "", group] => ("sys/fs/cgroup", &["memory.max", "memory.high"], group),
                [_, "memory", group] => ("sys/fs/cgroup/memory", &["memory.limit_in_bytes"], group),
                _ => continue,
            };
        // A limit of any group above counts, too. In a container, only the top one may be mounted.
        for group in Path::new(group.trim_start_matches('/')).ancestors() {
            let limit = |file| {
                read(&root.join(folder).join(group).join(file))?
                    .trim()
                    .parse::<u64>()
                    .ok()
            };
            limits.extend(files.iter().filter_map(limit));
        }
    }
    limits.into_iter().min()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_lowest_limit_of_machine_and_cgroups_counts() {
        let root = tempfile::tempdir().unwrap();
        let after_writing = |path: &str, text: &str| {
            let path = root.path().join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
            available(root.path())
        };
        assert_eq!(
            after_writing(
                "proc/self/cgroup",
                "3:memory:/docker/1\n0::/system.slice/cairn\n"
            ),
            None
        );
        assert_eq!(
            after_writing("proc/meminfo", "MemTotal:  8000 kB\nMemFree: 1 kB\n"),
            Some(8_192_000)
        );
        assert_eq!(
            after_writing("sys/fs/cgroup/system.slice/cairn/memory.max", "max\n"),
            Some(8_192_000)
        );
        assert_eq!(
            after_writing("sys/fs/cgroup/system.slice/memory.max", "5000\n"),
            Some(5_000)
        );
        assert_eq!(
            after_writing("sys/fs/cgroup/memory/memory.limit_in_bytes", "4000\n"),
            Some(4_000)
        );
    }

    #[test]
    fn the_needed_budget_holds_the_map_and_is_that_of_the_manual() {
        for (keys, mib) in [
            (0, 256),
            (1_000_000, 512),
            (3_000_000, 1_024),
            (13_000_000, 2_048),
            (25_000_000, 4_096),
        ] {
            let needed = MemoryBudget::needed_for(keys);
            assert!(needed.map_cache() as u64 >= MapCache::bytes_needed(keys));
            assert!(
                (mib / 2..=mib).contains(&needed.mib()),
                "{keys}: {needed:?}"
            );
        }
    }

    #[test]
    fn caches_leave_room_in_every_budget() {
        for mib in [MIN_MIB, 512, 1_024, MAX_DEFAULT_MIB, u64::MAX >> 21] {
            let budget = MemoryBudget::new(Some(mib)).unwrap();
            let caches = (budget.map_cache() + budget.databases()) as u64 / MIB;
            assert!(caches >= 64 && caches + RESERVED_MIB < mib, "{mib}");
        }
        let error = MemoryBudget::new(Some(100)).unwrap_err().to_string();
        assert!(error.contains("at least 256"), "{error}");
    }
}
