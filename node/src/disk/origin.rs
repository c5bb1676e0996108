//! Notices that the Raft log was copied, for example from a backup of the whole machine.
//!
//! The file `raft/ORIGIN` contains its own inode and time of creation, which no copy has. The node creates the file anew
//! in every run, so that an old content does not fit even if it is restored in place. A snapshot of a whole disk keeps
//! both numbers, and goes unnoticed.

use std::fs::{File, Metadata};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use cairn_files::atomic_file::{self, Mode};
use cairn_files::own_file;

/// The file is never longer than this.
const MAX_BYTES: u64 = 100;

/// Whether the Raft log is not the one that a node has marked. A log without a mark is new, or from an earlier release.
pub fn is_copy(data: &Path) -> bool {
    let is_original = |file: File| {
        let expected = describe(&file.metadata()?);
        let mut content = Vec::new();
        file.take(MAX_BYTES).read_to_end(&mut content)?;
        io::Result::Ok(content == expected.as_bytes())
    };
    match own_file::open(path(data)).and_then(is_original) {
        Ok(is_original) => !is_original,
        Err(error) => error.kind() != io::ErrorKind::NotFound,
    }
}

/// Marks the Raft log as the original, which makes all earlier copies of the mark invalid.
#[expect(clippy::disallowed_methods, reason = "the data folder is locked")]
pub fn mark(data: &Path) -> io::Result<()> {
    let path = path(data);
    let options = atomic_file::Options {
        temporary: &path.with_extension("part"),
        mode: Mode::Default,
        owner_of: Some(&data.join("identity")),
        sync: true,
    };
    atomic_file::write(&path, options, |file| {
        let own = describe(&file.get_ref().metadata()?);
        file.write_all(own.as_bytes())
    })
}

fn path(data: &Path) -> PathBuf {
    data.join("raft").join("ORIGIN")
}

fn describe(metadata: &Metadata) -> String {
    // Some file systems do not record the time of creation.
    let created = metadata
        .created()
        .ok()
        .and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    format!(
        "{} {}\n",
        metadata.ino(),
        created.unwrap_or_default().as_nanos()
    )
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_copy_and_a_restore_in_place_are_noticed_and_a_rename_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let [data, copy, renamed] =
            ["data", "copy", "renamed"].map(|name| folder.path().join(name));
        for data in [&data, &copy] {
            fs::create_dir_all(data.join("raft")).unwrap();
            fs::write(data.join("identity"), "").unwrap();
        }
        assert!(!is_copy(&data));
        mark(&data).unwrap();
        fs::copy(path(&data), path(&copy)).unwrap();
        assert!(is_copy(&copy));
        mark(&data).unwrap();
        fs::rename(&data, &renamed).unwrap();
        assert!(!is_copy(&renamed));
        fs::copy(path(&copy), path(&renamed)).unwrap();
        assert!(is_copy(&renamed));
    }
}
