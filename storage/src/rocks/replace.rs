//! Replaces the database of a Raft log by another one, in place and with one rename.
//!
//! The folder may be a mount point, so it cannot be renamed, and it must never be without the votes. But RocksDB
//! uses only the files that `CURRENT` leads to, and deletes all others when it opens a database:
//!
//! 1. The new database is built in a subfolder, with higher file numbers than the old one has.
//! 2. Its tables and its manifest move beside the old files.
//! 3. Its `CURRENT` replaces the old one.
//! 4. The database is opened, which deletes the old files, and with them any erased bodies.
//!
//! After a crash, the folder is the old database or the new one, with some unused files that the next start
//! deletes, also in earlier releases. The tail marker's file stays, so the new database needs the old write number.

use std::fs;
use std::path::Path;

use cairn_files::volume;

use super::files::{disk_error, io_error, make_folder, remove_folder, sync_folder};
use super::manifest::{self, CURRENT};
use super::open::TemporaryFolder;
use super::{Memory, Purpose, RocksDisk, check_file, ingest, wal_gaps};
use crate::disk::{Disk, DiskError};

const DOING: &str = "replacing the Raft log";

/// Replaces the database in `folder` by what `fill` writes to an empty one. If `fill` fails, nothing has changed.
/// The old database may be open meanwhile, but only through [`RocksDisk::inspect`].
pub fn replace_raft_log<E: From<DiskError>>(
    folder: &Path,
    fill: impl FnOnce(&dyn Disk) -> Result<(), E>,
) -> Result<(), E> {
    let (new, memory) = (TemporaryFolder(folder.join(ingest::FOLDER)), Memory::new());
    let disk = begin(folder, &new.0, &memory)?;
    fill(&disk)?;
    for name in finish(disk, &memory)? {
        move_file(&new.0, folder, &name)?;
    }
    move_file(&new.0, folder, CURRENT)?;
    drop(new);
    RocksDisk::open(folder, Purpose::RaftLog, &memory)?;
    Ok(())
}

fn begin(old: &Path, new: &Path, memory: &Memory) -> Result<RocksDisk, DiskError> {
    remove_folder(new)?;
    make_folder(new)?;
    let files = volume::contents(old).map_err(io_error(DOING, old))?;
    let number = |file: &Path| -> Option<u64> {
        file.file_name()?
            .to_str()?
            .split(['-', '.'])
            .find_map(|part| part.parse().ok())
    };
    // Rotated text logs have a time in their names.
    let numbered = files
        .iter()
        .filter(|file| file.file_stem().is_none_or(|stem| stem != "LOG.old"));
    let highest = numbered.filter_map(|file| number(file)).max().unwrap_or(0);
    // RocksDB continues after the highest number that it finds in a folder.
    let placeholder = new.join(format!("{:06}.dbtmp", highest + 1));
    fs::write(&placeholder, []).map_err(io_error(DOING, &placeholder))?;
    RocksDisk::open(new, Purpose::RaftLog, memory)
}

/// Closes the new database, checks that it is intact without a write-ahead log, and returns its files.
fn finish(disk: RocksDisk, memory: &Memory) -> Result<Vec<String>, DiskError> {
    let folder = disk.path.clone();
    let failed = |error| disk_error(DOING, &folder, &error);
    disk.db.flush().map_err(failed)?;
    drop(disk);
    for (_, log) in wal_gaps::logs(&folder).map_err(io_error(DOING, &folder))? {
        fs::remove_file(&log).map_err(io_error(DOING, &log))?;
    }
    let disk = RocksDisk::inspect(&folder, Purpose::RaftLog, memory)?;
    let tables = disk.db.live_files().map_err(failed)?.into_iter();
    let tables = tables.map(|table| table.name.trim_start_matches('/').to_owned());
    let names = Vec::from_iter(tables.chain(manifest::name(&folder)?));
    for name in &names {
        check_file(&folder.join(name), &mut |_| {})?;
    }
    Ok(names)
}

/// Durably moves a file. Only `CURRENT` may replace another one.
fn move_file(from: &Path, to: &Path, name: &str) -> Result<(), DiskError> {
    let target = to.join(name);
    if name != CURRENT && target.exists() {
        return Err(io_error(DOING, &target)(
            std::io::ErrorKind::AlreadyExists.into(),
        ));
    }
    fs::rename(from.join(name), &target).map_err(io_error(DOING, &target))?;
    sync_folder(to)
}
