//! Moves data that no node may use any more into `old`, in the data directory, and finds all data that was set aside.
//!
//! Nothing there is overwritten, and no erasure reaches it. Each database that is set aside gets a note with the newest
//! certified block of its state, if that can be read. A node deletes the database once its own history has that block.
//! Data without a note may be the only copy of blocks that a disaster recovery has dropped, so it stays.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::Context as _;
use cairn_files::{folder_format, own_file, sync_folder, volume};
use cairn_ledger::data::checkpoint;
use cairn_ledger::hash::Hash;
use cairn_storage::database_versions::BACKUP_LOCK;
use cairn_storage::rocks::StoppedState;
use cairn_storage::{Memory, StateStore, wait_until_closed};

use super::data_folder::{self, DataFolder, EPOCHS};
use super::{CLOSE_TIMEOUT, mount};

const OLD: &str = "old";
/// A disaster recovery saves uncertified entries here.
const LEFT: &str = "left";
/// A repair keeps the state that it replaces under this name and a number, beside `ledger` or inside it.
pub const DAMAGED_PREFIX: &str = "ledger.damaged-";
/// What stays for a new member.
const KEPT: [&str; 5] = [OLD, LEFT, "lock", BACKUP_LOCK, folder_format::FILE];

/// The directories that belong to one state of the ledger. The Raft log is moved last, so that a command that is
/// interrupted finds the data unusable again.
pub const DATABASES: [&str; 4] = ["ledger", "index", "inbox", "raft"];
/// The note in such a directory.
const NOTE: &str = "SET-ASIDE";
/// The node's files that never contain the body of an entry. They stay in `old`, because `reads.log` is an audit log.
const WITHOUT_BODIES: [&str; 20] = [
    "backup",
    "backup-abandoned",
    "backup-failure",
    "backup-local",
    "checkpoint",
    "damaged-in-backup",
    EPOCHS,
    "identity",
    "key-switch",
    "last-fault",
    "members",
    "put-back-failure",
    "reads.log",
    "rehearsal",
    "repair-limit",
    "repairs",
    "state-damage",
    "verification",
    "verification-failure",
    "witnesses",
];

/// A directory that was set aside, and the newest certified block of the state that it belonged to.
#[derive(Debug)]
pub struct SetAside {
    pub path: PathBuf,
    pub height: u64,
    pub header_hash: Hash,
}

impl SetAside {
    fn read(path: PathBuf) -> Option<SetAside> {
        let note = own_file::read_to_string(path.join(NOTE)).ok()?;
        let (height, hash) = note.trim_end().split_once(' ')?;
        Some(SetAside {
            height: height.parse().ok()?,
            header_hash: Hash::from_slice(&hex::decode(hash).ok()?)?,
            path,
        })
    }

    /// Deletes the directory. The note goes last, so that a node that is interrupted continues after its next start.
    pub fn delete(&self) -> io::Result<()> {
        for part in volume::contents(&self.path)? {
            if part.symlink_metadata()?.is_dir() {
                fs::remove_dir_all(part)?;
            } else if !part.ends_with(NOTE) {
                fs::remove_file(part)?;
            }
        }
        fs::remove_dir_all(&self.path)
    }
}

/// The directories that were set aside with a note.
pub fn with_known_block(data: &Path) -> Vec<SetAside> {
    let mut folders = volume::contents(&data.join(OLD)).unwrap_or_default();
    folders.extend(
        find_set_aside(data)
            .unwrap_or_default()
            .into_iter()
            .filter(|path| is_damaged_state(path)),
    );
    folders
        .into_iter()
        .filter(|path| !path.is_symlink())
        .filter_map(SetAside::read)
        .collect()
}

/// The note for the state in the data directory. `None`: the newest certified block cannot be read.
pub fn note_of_state(data: &Path) -> Option<String> {
    let newest = || {
        let chain_id = data_folder::chain_id(data)?;
        let disk = StoppedState::new(&data.join("ledger"), &Memory::new())
            .open(None)
            .ok()?;
        StateStore::open(disk, &chain_id)
            .ok()?
            .latest_checkpoint()
            .ok()?
    };
    let newest = newest();
    wait_until_closed(CLOSE_TIMEOUT);
    newest.map(|(height, newest)| format!("{height} {}", checkpoint::header_hash(&newest.header)))
}

/// Leaves the note in a directory that was just set aside, unless that contains data which was set aside earlier.
pub fn leave_note(data: &Path, folder: &Path, note: Option<&str>) -> io::Result<()> {
    let path = folder.join(NOTE);
    match note {
        Some(note)
            if !volume::contents(folder)?
                .iter()
                .any(|part| is_damaged_state(part)) =>
        {
            data_folder::write_durably(data, &path, note)
        }
        _ if path.exists() => fs::remove_file(path),
        _ => Ok(()),
    }
}

fn is_damaged_state(path: &Path) -> bool {
    path.file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .starts_with(DAMAGED_PREFIX)
}

/// Whether a part of `old` is one of the node's files without bodies, perhaps with the number from [`free_name`].
fn is_without_bodies(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let name = name
        .trim_end_matches(|c: char| c.is_ascii_digit())
        .trim_end_matches('-');
    path.is_file() && WITHOUT_BODIES.contains(&name)
}

/// The directories in which commands have set data aside, and that can still contain the bodies of entries.
pub fn find_set_aside(data: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = volume::contents(data)?;
    found.extend(volume::contents(&data.join("ledger"))?);
    let old = volume::contents(&data.join(OLD))?;
    let has_old_bodies = old
        .iter()
        .any(|part| volume::has_files(part) && !is_without_bodies(part));
    found.retain(|path| {
        let is_set_aside = (path.ends_with(OLD) && has_old_bodies)
            || path.ends_with(LEFT)
            || is_damaged_state(path);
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
    let note = note_of_state(data);
    for part in parts.iter().filter(|part| volume::has_files(part)) {
        let move_with_note = |target: PathBuf| {
            move_part(part, &target)?;
            if DATABASES.iter().any(|name| part.ends_with(name)) {
                leave_note(data, &target, note.as_deref())?;
            }
            Ok(())
        };
        free_name(&old, part)
            .and_then(move_with_note)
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
    if !mount::has_own_disk(from) && fs::rename(from, to).is_ok() {
        return Ok(());
    }
    volume::move_contents(from, to)
}
