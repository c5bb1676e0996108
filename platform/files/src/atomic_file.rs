//! Replaces a file so that readers, and a restart after a crash, find either the old content or the new content.
//!
//! The content is written to a temporary file, which is then renamed. A file that is itself a mount cannot be replaced
//! that way, and is [overwritten](volume::rename_file).

use std::fs::{self, File};
use std::io::{BufWriter, ErrorKind, Result, Write as _};
use std::path::Path;

use crate::{owner, private_file, sync_folder, volume};

/// Large enough that a list of a million rows takes few system calls.
const BUFFER_BYTES: usize = 1 << 20;

/// The permissions of the new file.
#[derive(Debug, Clone, Copy)]
pub enum Mode {
    /// Those of any new file of this process.
    Default,
    /// Only the owner can read and write the file.
    Private,
    /// Those of the replaced file, or the default if there is none.
    Unchanged,
}

/// How [`write()`] replaces a file.
#[derive(Debug, Clone, Copy)]
pub struct Options<'a> {
    /// The temporary file, in the same directory. No other process may use this name at the same time, so hold a lock
    /// or choose a random name. A file that a crash left there is removed.
    pub temporary: &'a Path,
    /// The permissions of the new file.
    pub mode: Mode,
    /// The new file gets the owner and the group of this file, if it exists. See [`owner::keep`].
    pub owner_of: Option<&'a Path>,
    /// Whether the file and its directory are synced. Otherwise a power loss may leave the file incomplete.
    pub sync: bool,
}

/// Replaces or creates `path` with the content that `fill` writes. If `fill` fails, the old file stays.
pub fn write(
    path: &Path,
    options: Options<'_>,
    fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>,
) -> Result<()> {
    let mut writer = BufWriter::with_capacity(BUFFER_BYTES, create_temporary(options)?);
    let write_and_rename = || {
        // Access is restricted before the file has any content.
        if let (Mode::Unchanged, Ok(old)) = (options.mode, path.metadata()) {
            writer.get_ref().set_permissions(old.permissions())?;
        }
        if let Some(model) = options.owner_of {
            owner::keep(writer.get_ref(), model)?;
        }
        fill(&mut writer)?;
        writer.flush()?;
        if options.sync {
            writer.get_ref().sync_all()?;
        }
        volume::rename_file(options.temporary, path)
    };
    let renamed = write_and_rename();
    drop(writer);
    if renamed.is_err() {
        // The first error is the one to report.
        let _ = fs::remove_file(options.temporary);
    }
    renamed?;
    if options.sync {
        let directory = path.parent().filter(|parent| *parent != Path::new(""));
        sync_folder(directory.unwrap_or(Path::new(".")))?;
    }
    Ok(())
}

/// Always creates a new file, because a leftover may have another owner or wider permissions.
fn create_temporary(options: Options<'_>) -> Result<File> {
    let create = || match options.mode {
        Mode::Private => private_file().open(options.temporary),
        Mode::Default | Mode::Unchanged => File::create_new(options.temporary),
    };
    match create() {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            fs::remove_file(options.temporary)?;
            create()
        }
        created => created,
    }
}

#[cfg(all(test, unix))]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::io::Error;
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    fn options(temporary: &Path, mode: Mode) -> Options<'_> {
        Options {
            temporary,
            mode,
            owner_of: None,
            sync: true,
        }
    }

    fn create(path: &Path, content: &str, mode: u32) {
        fs::write(path, content).unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
    }

    fn mode_of(path: &Path) -> u32 {
        path.metadata().unwrap().permissions().mode() & 0o777
    }

    #[test]
    fn a_failed_write_leaves_only_the_old_file() {
        let directory = tempfile::tempdir().unwrap();
        let [path, temporary] = ["a", "a.part"].map(|name| directory.path().join(name));
        fs::write(&path, "old").unwrap();
        let written = write(&path, options(&temporary, Mode::Default), |file| {
            file.write_all(b"half")?;
            file.flush()?;
            Err(Error::from(ErrorKind::StorageFull))
        });
        assert_eq!(written.unwrap_err().kind(), ErrorKind::StorageFull);
        assert_eq!(fs::read_to_string(&path).unwrap(), "old");
        assert!(!temporary.exists());
    }

    #[test]
    fn the_mode_is_set_before_the_content_even_after_a_crash() {
        let directory = tempfile::tempdir().unwrap();
        let [path, temporary] = ["a", "a.part"].map(|name| directory.path().join(name));
        for (mode, expected) in [(Mode::Unchanged, 0o640), (Mode::Private, 0o600)] {
            create(&path, "old", 0o640);
            create(&temporary, "a longer leftover", 0o666);
            let fill = |file: &mut BufWriter<File>| {
                assert_eq!(mode_of(&temporary), expected);
                file.write_all(b"new")
            };
            write(&path, options(&temporary, mode), fill).unwrap();
            assert_eq!(fs::read_to_string(&path).unwrap(), "new");
            assert_eq!(mode_of(&path), expected);
            assert!(!temporary.exists());
        }
    }
}
