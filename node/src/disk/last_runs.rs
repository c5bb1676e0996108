//! The results of the last backup, verification and rehearsal. Commands write them into the data folder, and
//! the running node reports them.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Context as _;
use cairn_files::own_file;

use super::data_folder::write_durably;

/// The file with time and height of the last backup that would survive the loss of the ledger's disk.
const BACKUP: &str = "backup";

/// The file with time and height of the last backup on the ledger's own disk.
const LOCAL_BACKUP: &str = "backup-local";

/// The file that lists the manifests of the abandoned backups that the last backup has kept.
const ABANDONED: &str = "backup-abandoned";

/// The file with the rate that the last rehearsal measured.
const REHEARSAL: &str = "rehearsal";

/// The file with time and height of the last backup that was verified completely.
const VERIFICATION: &str = "verification";

/// The file with the hashes of stored files that were found damaged.
const DAMAGED: &str = "damaged-in-backup";

/// What is done regularly, and may fail.
#[derive(Debug, Clone, Copy)]
pub enum Job {
    Backup,
    Verification,
}

impl Job {
    fn file(self) -> &'static str {
        match self {
            Job::Backup => BACKUP,
            Job::Verification => VERIFICATION,
        }
    }

    /// The file with the time of the last success before a failure, and the error.
    fn failure_file(self) -> String {
        format!("{}-failure", self.file())
    }
}

/// A finished backup or verification.
#[derive(Debug, Clone, Copy, Default)]
pub struct Run {
    /// In Unix milliseconds.
    pub at_ms: u64,
    /// The backup's last block.
    pub height: u64,
}

fn run(data: &Path, name: &str) -> Option<Run> {
    let text = own_file::read_to_string(data.join(name)).ok()?;
    let mut numbers = text.split_whitespace().map_while(|it| it.parse().ok());
    Some(Run {
        at_ms: numbers.next()?,
        height: numbers.next().unwrap_or(0),
    })
}

pub fn backup(data: &Path) -> Option<Run> {
    run(data, BACKUP)
}

pub fn record_backup(data: &Path, at_ms: u64, height: u64) -> anyhow::Result<()> {
    record_success(data, Job::Backup, at_ms, height)
}

pub fn local_backup(data: &Path) -> Option<Run> {
    run(data, LOCAL_BACKUP)
}

pub fn record_local_backup(data: &Path, at_ms: u64, height: u64) -> anyhow::Result<()> {
    write(data, LOCAL_BACKUP, &format!("{at_ms} {height}"))
}

/// The last backup, wherever it is.
pub fn any_backup(data: &Path) -> Option<Run> {
    let runs = backup(data).into_iter().chain(local_backup(data));
    runs.max_by_key(|run| run.at_ms)
}

/// The manifests of the abandoned backups that the last backup has kept.
pub fn abandoned(data: &Path) -> Vec<String> {
    let text = own_file::read_to_string(data.join(ABANDONED)).unwrap_or_default();
    let lines = text.lines().filter(|line| !line.is_empty());
    lines.map(str::to_owned).collect()
}

pub fn record_abandoned(data: &Path, manifests: &[String]) -> anyhow::Result<()> {
    if abandoned(data) == manifests {
        return Ok(());
    }
    write(data, ABANDONED, &manifests.join("\n"))
}

pub fn verification(data: &Path) -> Option<Run> {
    run(data, VERIFICATION)
}

pub fn record_verification(data: &Path, at_ms: u64, height: u64) -> anyhow::Result<()> {
    record_success(data, Job::Verification, at_ms, height)
}

fn record_success(data: &Path, job: Job, at_ms: u64, height: u64) -> anyhow::Result<()> {
    write(data, job.file(), &format!("{at_ms} {height}"))
}

/// Records why a job has failed. The command reports that itself, also if this fails.
pub fn record_failure(data: &Path, job: Job, error: &anyhow::Error) {
    // An unused folder may be the mount point of a missing disk.
    if !super::mount::is_unused(data) {
        let text = format!("{}\n{error:#}", last_success_ms(data, job));
        let _ = write(data, &job.failure_file(), &text);
    }
}

/// Why a job has failed, unless it has succeeded since.
pub fn failure(data: &Path, job: Job) -> Option<String> {
    let text = own_file::read_to_string(data.join(job.failure_file())).ok()?;
    let (success_before, error) = text.trim_end().split_once('\n')?;
    (success_before.parse() == Ok(last_success_ms(data, job))).then(|| error.to_owned())
}

fn last_success_ms(data: &Path, job: Job) -> u64 {
    let last = match job {
        Job::Backup => any_backup(data),
        Job::Verification => verification(data),
    };
    last.unwrap_or_default().at_ms
}

/// The stored files that were ever found damaged. The next backup reads them before it uses them again.
pub fn damaged(data: &Path) -> BTreeSet<String> {
    let text = own_file::read_to_string(data.join(DAMAGED)).unwrap_or_default();
    text.split_whitespace().map(str::to_owned).collect()
}

pub fn record_damaged(data: &Path, hashes: impl Iterator<Item = String>) -> anyhow::Result<()> {
    let mut all = damaged(data);
    all.extend(hashes);
    write(data, DAMAGED, &Vec::from_iter(all).join("\n"))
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
