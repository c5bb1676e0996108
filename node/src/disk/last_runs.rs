//! The results of the last backup and the last rehearsal. Commands write them into the data folder, and
//! the running node reports them.

use std::path::Path;

use anyhow::Context as _;
use cairn_platform::own_file;

use super::data_folder::write_durably;

/// The file with time and height of the last backup.
const BACKUP: &str = "backup";

/// The file with the rate that the last rehearsal measured.
const REHEARSAL: &str = "rehearsal";

/// When the last backup was finished, in Unix milliseconds.
pub fn backup_ms(data: &Path) -> Option<u64> {
    let text = own_file::read_to_string(data.join(BACKUP)).ok()?;
    text.split_whitespace().next()?.parse().ok()
}

/// Records a finished backup.
pub fn record_backup(data: &Path, made_ms: u64, height: u64) -> anyhow::Result<()> {
    write(data, BACKUP, &format!("{made_ms} {height}"))
}

/// The reads per second that the last rehearsal measured.
pub fn rehearsed_rate(data: &Path) -> Option<u64> {
    let text = own_file::read_to_string(data.join(REHEARSAL)).ok()?;
    text.trim_end().parse().ok()
}

/// Records the result of a rehearsal.
pub fn record_rehearsal(data: &Path, rate: u64) -> anyhow::Result<()> {
    write(data, REHEARSAL, &rate.to_string())
}

fn write(data: &Path, name: &str, line: &str) -> anyhow::Result<()> {
    let path = data.join(name);
    write_durably(data, &path, line).with_context(|| format!("cannot write {}", path.display()))
}
