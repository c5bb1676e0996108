//! Checks that a backup is not lost together with the ledger.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};

use super::bucket::S3;

/// Fails if `location` is in the data folder. Returns a warning if it is on the same disk, or if it is in
/// the data folder and backups were made there before, in the folder `ledger`: a backup at a bad place is
/// better than none.
pub fn check(location: &str, ledger: &str, data: &Path) -> anyhow::Result<Option<String>> {
    if location.starts_with(S3) {
        return Ok(None);
    }
    let (existing_part, full_path) = existing(Path::new(location))?;
    let data = fs::canonicalize(data)?;
    if full_path.starts_with(&data) {
        let inside = format!(
            "{location} is in the data folder, and would be lost with it: name a folder on another machine's disk"
        );
        ensure!(full_path.join(ledger).is_dir(), "{inside}");
        return Ok(Some(inside));
    }
    let same = fs::metadata(&existing_part)?.dev() == fs::metadata(&data)?.dev();
    Ok(same.then(|| {
        format!(
            "{location} is on the same disk as the ledger, so both can be lost at once. Mount the backup's \
             disk there, or name a folder on another machine's disk"
        )
    }))
}

/// The longest existing ancestor of `path` with symbolic links resolved, and the full path based on it.
fn existing(path: &Path) -> anyhow::Result<(PathBuf, PathBuf)> {
    let path = std::path::absolute(path)?;
    let existing_part = path.ancestors().find(|above| above.exists());
    let existing_part = existing_part.context("no parent of the backup folder exists")?;
    let below = path.strip_prefix(existing_part)?;
    let existing_part = fs::canonicalize(existing_part)?;
    let full_path = existing_part.join(below);
    Ok((existing_part, full_path))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const LEDGER: &str = "cairn-07";

    #[test]
    fn a_backup_is_not_kept_where_it_is_lost_with_the_ledger() {
        let root = tempfile::tempdir().unwrap();
        let data = root.path().join("data");
        fs::create_dir(&data).unwrap();
        let link = root.path().join("link");
        std::os::unix::fs::symlink(&data, &link).unwrap();
        for inside in [data.clone(), data.join("new/backup"), link.join("backup")] {
            let error = check(inside.to_str().unwrap(), LEDGER, &data).unwrap_err();
            assert!(error.to_string().contains("in the data folder"), "{error}");
        }
        let used = data.join("backup");
        fs::create_dir_all(used.join(LEDGER)).unwrap();
        let warning = check(used.to_str().unwrap(), LEDGER, &data);
        assert!(warning.unwrap().unwrap().contains("in the data folder"));
        let beside = root.path().join("backup");
        let warning = check(beside.to_str().unwrap(), LEDGER, &data);
        let warning = warning.unwrap().unwrap();
        assert!(warning.contains("same disk"), "{warning}");
        // /proc is another file system on every Linux.
        assert_eq!(check("/proc", LEDGER, &data).unwrap(), None);
        assert_eq!(check("s3://bucket/prefix", LEDGER, &data).unwrap(), None);
    }
}
