//! Folders and files that may be mounts, or links to other disks.
//!
//! Such a folder exists before anything is in it, may contain root's `lost+found`, and can be neither removed
//! nor renamed. No rename leads into it or out of it.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Result};
use std::path::{Path, PathBuf};

use crate::{private_file, sync_folder, system};

/// A file system's own folder, which only root can read.
const LOST_AND_FOUND: &str = "lost+found";

/// What is in a folder, without `lost+found`. A missing folder is empty.
pub fn contents(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = match fs::read_dir(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let mut paths: Vec<PathBuf> = entries.map(|it| Ok(it?.path())).collect::<Result<_>>()?;
    paths.retain(|path| !path.ends_with(LOST_AND_FOUND));
    Ok(paths)
}

/// Whether there is a file at or below `path`. What cannot be read counts as one.
pub fn has_files(path: &Path) -> bool {
    contents(path).map_or(true, |paths| paths.iter().any(|path| has_files(path)))
}

/// Removes a folder, if there is one. Of mounts and links, it removes what is in them.
pub fn remove_folder(folder: &Path) -> Result<()> {
    if !folder.is_symlink() && fs::remove_dir_all(folder).is_ok() {
        return Ok(());
    }
    for path in contents(folder)? {
        match path.is_dir() && !path.is_symlink() {
            true => remove_folder(&path)?,
            false => fs::remove_file(&path)?,
        }
    }
    // It is as empty as it can be.
    let _ = fs::remove_dir(folder);
    Ok(())
}

/// Renames a file, also over one that is being read. If a mount prevents that, it is copied, which is not
/// atomic. A new copy is private.
pub fn rename_file(from: &Path, to: &Path) -> Result<()> {
    match system::rename(from, to) {
        Err(error) if is_mount(&error) => {}
        renamed => return renamed,
    }
    let (mut old, mut options) = (File::open(from)?, private_file());
    let mut new = options
        .create_new(false)
        .create(true)
        .truncate(true)
        .open(to)?;
    io::copy(&mut old, &mut new)?;
    new.sync_all()?;
    fs::remove_file(from)
}

/// Durably moves what is in `from` into `to`, which may be a folder in it. Folders go first, so a file that
/// names one arrives after it.
pub fn move_contents(from: &Path, to: &Path) -> Result<()> {
    let mut paths = contents(from)?;
    paths.retain(|path| path != to);
    paths.sort_by_cached_key(|path| !path.is_dir());
    crate::create_private_folder(to)?;
    for path in paths {
        let target = to.join(path.file_name().unwrap_or_default());
        if !path.is_dir() {
            rename_file(&path, &target)?;
        } else if fs::rename(&path, &target).is_err() {
            move_contents(&path, &target)?;
            remove_folder(&path)?;
        }
        sync_folder(to)?;
    }
    sync_folder(from)
}

fn is_mount(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::CrossesDevices | ErrorKind::ResourceBusy
    )
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// `tools/windows --test` runs this under Wine.
    #[test]
    fn a_file_is_replaced_while_it_is_read() {
        let root = tempfile::tempdir().unwrap();
        let (new, path) = (root.path().join("new"), root.path().join("file"));
        fs::write(&path, "old").unwrap();
        fs::write(&new, "new").unwrap();
        let reader = File::open(&path).unwrap();
        std::thread::spawn(move || {
            std::thread::sleep(std::time::Duration::from_millis(50));
            drop(reader);
        });
        rename_file(&new, &path).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"new");
        let missing = rename_file(&new, &path).unwrap_err();
        assert_eq!(missing.kind(), ErrorKind::NotFound);
    }

    #[cfg(unix)]
    #[test]
    fn a_linked_volume_is_filled_and_emptied_and_stays_where_it_is() {
        let root = tempfile::tempdir().unwrap();
        let at = |name: &str| root.path().join(name);
        for folder in ["disk/lost+found", "disk/kept", "new/0", "new/kept"] {
            fs::create_dir_all(at(folder)).unwrap();
        }
        std::os::unix::fs::symlink(at("disk"), at("link")).unwrap();
        for file in [
            "disk/lost+found/1",
            "new/0/table",
            "new/kept/7",
            "new/current",
        ] {
            fs::write(at(file), file).unwrap();
        }
        assert!(!has_files(&at("link")) && !has_files(&at("absent")));

        move_contents(&at("new"), &at("link")).unwrap();
        assert!(has_files(&at("link")) && !has_files(&at("new")));
        move_contents(&at("link"), &at("link/old")).unwrap();
        assert_eq!(contents(&at("disk")).unwrap(), [at("disk/old")]);
        assert_eq!(fs::read(at("disk/old/0/table")).unwrap(), b"new/0/table");

        for folder in ["link", "new", "absent"] {
            remove_folder(&at(folder)).unwrap();
        }
        assert!(!has_files(&at("disk")) && !at("new").exists());
        assert!(at("link/lost+found/1").exists());
    }
}
