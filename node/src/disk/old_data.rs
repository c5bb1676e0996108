//! Moves data that no node may use any more into `old`, in the data directory, and finds all data that was set aside.
//!
//! Nothing there is overwritten, and no erasure reaches it.

use std::io;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use cairn_files::{folder_format, sync_folder, volume};
use cairn_storage::database_versions::BACKUP_LOCK;

use super::data_folder::{DataFolder, EPOCHS};
use super::mount;

const OLD: &str = "old";
/// A disaster recovery saves uncertified entries here.
const LEFT: &str = "left";
/// A repair keeps the state that it replaces under this name and a number, beside `ledger` or inside it.
pub const DAMAGED_PREFIX: &str = "ledger.damaged-";
/// What stays for a new member.
const KEPT: [&str; 5] = [OLD, LEFT, "lock", BACKUP_LOCK, folder_format::FILE];

/// The directories in which commands have set data aside, and that still have files.
pub fn find_set_aside(data: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = volume::contents(data)?;
    found.extend(volume::contents(&data.join("ledger"))?);
    found.retain(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_set_aside = name == OLD || name == LEFT || name.starts_with(DAMAGED_PREFIX);
        is_set_aside && volume::has_files(path)
    });
    found.sort();
    Ok(found)
}

/// Moves these parts of the data folder in their order, and returns the folder `old`.
pub fn move_parts(folder: &DataFolder, parts: &[PathBuf]) -> anyhow::Result<PathBuf> {
    let data = folder.path();
    let old = data.join(OLD);
    let cannot = |path: &Path| format!("cannot move {} into {}", path.display(), old.display());
    cairn_files::create_private_folder(&old).with_context(|| cannot(data))?;
    for part in parts.iter().filter(|part| volume::has_files(part)) {
        free_name(&old, part)
            .and_then(|target| move_part(part, &target))
            .and_then(|()| sync_folder(&old))
            .and_then(|()| sync_folder(data))
            .with_context(|| cannot(part))?;
    }
    Ok(old)
}

/// Moves all that belongs to the present member. `None`: there was nothing to move.
pub fn move_all(folder: &DataFolder) -> anyhow::Result<Option<PathBuf>> {
    let data = folder.path();
    let mut parts =
        volume::contents(data).with_context(|| format!("cannot read {}", data.display()))?;
    parts.retain(|part| !KEPT.iter().any(|name| part.ends_with(name)) && volume::has_files(part));
    // These go last, so that a command that is interrupted still finds the data of the old member.
    parts.sort_by_key(|part| (part.ends_with(EPOCHS), part.ends_with("identity")));
    (!parts.is_empty())
        .then(|| move_parts(folder, &parts))
        .transpose()
}

/// A path in `folder` that does not exist, with the name of `file`, and with a number if needed.
pub fn free_name(folder: &Path, file: &Path) -> io::Result<PathBuf> {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let numbered = (2..u32::MAX).map(|number| format!("{name}-{number}"));
    let mut paths = [name.to_string()]
        .into_iter()
        .chain(numbered)
        .map(|name| folder.join(name));
    let free = paths.find(|path| path.symlink_metadata().is_err());
    free.ok_or_else(|| io::ErrorKind::AlreadyExists.into())
}

#[expect(clippy::disallowed_methods, reason = "the data folder is locked")]
fn move_part(from: &Path, to: &Path) -> io::Result<()> {
    if !from.is_dir() {
        return volume::rename_file(from, to);
    }
    // A mount or a link stays where it is, for the new data.
    if !mount::has_own_disk(from) && std::fs::rename(from, to).is_ok() {
        return Ok(());
    }
    volume::move_contents(from, to)
}
