//! How much of the disk the parts of the data folder take.

use std::collections::HashSet;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

/// The unit of a file's `st_blocks`.
const BLOCK_BYTES: u64 = 512;

/// The parts of a member's data folder, in bytes.
#[derive(Debug, PartialEq, Eq)]
pub struct Usage {
    pub raft: u64,
    pub state: u64,
    /// Without the files that snapshots share with the state.
    pub snapshots: u64,
    pub inbox: u64,
    pub index: u64,
}

impl Usage {
    pub fn of_member(data: &Path) -> Usage {
        let mut counted = HashSet::new();
        // The versions of the state have numbers as names.
        let is_state = |path: &PathBuf| {
            path.file_name()
                .and_then(|name| name.to_str()?.parse::<u64>().ok())
                .is_some()
        };
        let ledger = data.join("ledger");
        Usage {
            raft: bytes_below(&data.join("raft")),
            state: children(&ledger)
                .filter(is_state)
                .map(|path| uncounted(&path, &mut counted))
                .sum(),
            snapshots: uncounted(&ledger, &mut counted),
            inbox: bytes_below(&data.join("inbox")),
            index: bytes_below(&data.join("index")),
        }
    }
}

/// The size of the files below `folder`.
pub fn bytes_below(folder: &Path) -> u64 {
    uncounted(folder, &mut HashSet::new())
}

/// The size of the files at `path` whose inodes were not `counted` yet. Files may disappear meanwhile.
fn uncounted(path: &Path, counted: &mut HashSet<u64>) -> u64 {
    match fs::metadata(path) {
        Ok(found) if !counted.insert(found.ino()) => 0,
        Ok(found) if found.is_dir() => children(path).map(|path| uncounted(&path, counted)).sum(),
        Ok(found) => found.blocks() * BLOCK_BYTES,
        Err(_) => 0,
    }
}

/// What is in a folder, as far as it can be read.
pub(super) fn children(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| entry.path())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_table_that_a_snapshot_shares_with_the_state_counts_once() {
        let data = tempfile::tempdir().unwrap();
        let at = |name: &str| data.path().join(name);
        for folder in ["ledger/1", "ledger/kept/7"] {
            fs::create_dir_all(at(folder)).unwrap();
        }
        fs::write(at("ledger/1/shared"), vec![1; 3 << 20]).unwrap();
        fs::hard_link(at("ledger/1/shared"), at("ledger/kept/7/shared")).unwrap();
        fs::write(at("ledger/kept/7/own"), vec![1; 1 << 20]).unwrap();
        let usage = Usage::of_member(data.path());
        assert_eq!((usage.state >> 20, usage.snapshots >> 20), (3, 1));
        assert_eq!((usage.raft, usage.inbox), (0, 0));
    }
}
