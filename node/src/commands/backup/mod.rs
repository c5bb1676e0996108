//! Backups of this node's ledger, whether or not the node is running.
//!
//! A certified snapshot is staged; its files are copied to the destination, and then a manifest.
//! RocksDB never changes a table, so tables that are already there are not copied
//! again. Votes and the sign guard are in no backup. Only one command at a time works in a data directory.
//!
//! - `store`: reads and writes backups in a directory or a `bucket`; `manifest`: what a backup consists of.
//! - `names`: the layout of a backup location; `wrong_place`: detects a path that is too deep or too high.
//! - `entries`: lists a directory of a backup location; `file_copy`: copies a file of a backup to this node's disk.
//! - `behind`: whether the ledger may have blocks that a backup lacks.
//! - `location`: checks that a backup is not lost together with the ledger.
//! - `upload`: checks and copies the files; `retention`: deletes old backups.
//! - `versions`: whether a bucket keeps backups and deleted ones, by its `bucket_settings` and `lifecycle` rules.
//! - `history`: which backups a disaster recovery has abandoned; `source`: chooses a backup.
//! - `verify`: lists and verifies backups.
//! - `restore`: restores a backup; `repair`: repairs a node, with a backup or without.
//! - `put_back`: replaces only the damaged tables of a node.
//! - `uncertified`: saves the entries that a disaster recovery would lose.

mod behind;
mod bucket;
mod bucket_settings;
mod entries;
mod file_copy;
mod history;
mod lifecycle;
mod location;
mod manifest;
mod names;
mod put_back;
mod repair;
mod restore;
mod retention;
mod source;
mod store;
mod uncertified;
mod upload;
mod verify;
mod versions;
mod wrong_place;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context as _, bail, ensure};
use cairn_consensus::recovery::stopped::Stopped;
use cairn_consensus::{Clock as _, SystemClock};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::header;
use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;
use cairn_storage::database_versions::BACKUP_FOLDER;
use cairn_storage::{
    Disk, Memory, Purpose, RocksDatabaseVersions, RocksDisk, StateStore, wait_until_closed,
};
use indicatif::{HumanBytes, HumanDuration, ProgressBar, ProgressStyle};
use prost::Message as _;

use self::history::History;
use self::manifest::Manifest;
pub use self::repair::{RepairArgs, repair};
pub use self::restore::{Restart, restore, restore_if_empty};
use self::retention::Retention;
pub use self::source::{Source, consequences};
use self::store::Store;
pub use self::uncertified::{UncertifiedArgs, uncertified};
use self::upload::Reuse;
pub use self::verify::show;
pub use self::versions::exit_code;
use super::admin_client::AdminClient;
use crate::config::{Config, setup};
use crate::disk::CLOSE_TIMEOUT;
use crate::disk::data_folder::{DataError, DataFolder};
use crate::disk::{backup_lock, damage, integrity, last_runs, mount};
use crate::log;

/// How long to wait for a node that has locked its data folder but does not answer yet, because it is starting.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// The number of files copied in parallel, so that disk and network are busy at the same time.
const PARALLEL_COPIES: usize = 4;

/// Where backups go.
#[derive(Debug, clap::Args)]
pub struct Destination {
    /// A directory, or s3://bucket/prefix
    #[arg(long, value_name = "PLACE")]
    to: String,
    #[command(flatten)]
    retention: Retention,
}

/// Backs up the ledger of the node with this configuration.
pub async fn backup(config: &Config, destination: &Destination) -> anyhow::Result<()> {
    let began = Instant::now();
    let chain = setup::chain(config)?;
    if !mount::holds(&config.data, "ledger") {
        bail!(
            "{}. A new node has to run before it can be backed up",
            mount::advice(&config.data)
        );
    }
    let ledger = names::ledger(&chain.id);
    let risk = location::check(&destination.to, &ledger, &config.data)?;
    if let Some(risk) = &risk {
        log::print_warning(&format!(
            "{risk}. Until then, doctor and the alerts do not count this as a backup"
        ));
    }
    let _lock = backup_lock::acquire(&config.data)?;
    let member = config.member()?.raft_id;
    let mut store = Store::open(&destination.to, &chain.id, Some(member)).await?;
    let known = put_back::mend(config, &store, None).await;
    // Otherwise a node that is restarting for it might have to wait until the backup has ended.
    ensure!(
        !damage::has_staged(&config.data),
        "no backup was created, because the node first has to restore a damaged table: start the node, and back up \
         again"
    );
    let made = make_backup(
        config,
        destination,
        &chain,
        &mut store,
        risk.is_some(),
        began,
    )
    .await;
    // systemd does not start the job for damage that is found while the job runs.
    put_back::mend(config, &store, known).await;
    made
}

/// The caller has the lock of backups. `is_local`: whether the backup would be lost with the ledger's disk.
async fn make_backup(
    config: &Config,
    destination: &Destination,
    chain: &Chain,
    store: &mut Store,
    is_local: bool,
    began: Instant,
) -> anyhow::Result<()> {
    let member = config.member()?.raft_id;
    let version = damage::version(&config.data);
    let staged = TempFolder(config.data.join("ledger").join(BACKUP_FOLDER));
    let (certificate, status) = stage_backup(config, chain).await?;
    let header = header::read(&chain.id, &certificate.header)?;
    let height = header.height;
    let mut manifest = Manifest::new(&chain.id, member, height, SystemClock.now_ms());
    manifest.certificate = hex::encode(certificate.encode_to_vec());
    let epochs = open_staged(chain, &staged.0, &certificate).map_err(unusable_state)?;
    let files_are_kept = versions::check_files_are_kept(store, member).await;
    let reuse = match files_are_kept {
        Ok(()) => Reuse::Tables {
            suspect: last_runs::damaged(&config.data),
        },
        Err(_) => Reuse::Nothing,
    };
    let files = upload::upload(store, member, &staged.0, &reuse).await?;
    if let Some(version) = version {
        put_back::record_hashes(&version, &staged.0, &files)?;
    }
    drop(staged);
    manifest.files = [&files.reused[..], &files.copied].concat();
    store.put_epochs(member, &epochs).await?;
    store.put_manifest(&manifest).await?;

    let previous = last_runs::any_backup(&config.data).map(|run| run.at_ms);
    if is_local {
        last_runs::record_local_backup(&config.data, manifest.made_ms, height)?;
    } else {
        last_runs::record_backup(&config.data, manifest.made_ms, height)?;
    }

    if let Some(why) = behind::reason(status.as_ref()) {
        let time = date(header.timestamp_ms);
        log::print_warning(&format!(
            "this backup ends with block {height}, of {time}, and the ledger may have later ones: {why}. \
             For the newest state, back up a node that is ready"
        ));
    }
    log::print(format_args!("height     {height}"));
    log::print(format_args!(
        "copied     {} in {} files, checked, read back and compared",
        HumanBytes(upload::bytes(&files.copied)),
        files.copied.len()
    ));
    let reused = upload::bytes(&files.reused);
    let read = HumanBytes(reused - files.unread_bytes);
    log::print(format_args!(
        "reused     {}, of which {read} were read again",
        HumanBytes(reused)
    ));
    let (all, count) = (HumanBytes(manifest.bytes()), manifest.files.len());
    log::print(format_args!("in all     {all} in {count} files"));
    log::print(format_args!("took       {:.1?}", began.elapsed()));
    if let Some(previous) = previous {
        let since = Duration::from_millis(manifest.made_ms.saturating_sub(previous));
        log::print(format_args!("previous   {} ago", HumanDuration(since)));
    }
    log::print(format_args!("in         {}", destination.to));
    // A bucket may show a member only its own folder.
    let found = match store.backups(None).await {
        Ok(found) => found,
        Err(_) => store.backups(Some(member)).await?,
    };
    // Unless all of the new backup was read, the last verified one is the newest that is known to be good.
    let verified = last_runs::verification(&config.data).filter(|_| files.unread_bytes > 0);
    let history = History::of(chain, found, &config.data);
    destination
        .retention
        .apply(
            store,
            &history,
            &manifest,
            verified.map(|run| run.height),
            &config.data,
        )
        .await?;
    Ok(files_are_kept?)
}

/// Opens the staged state as a restore would, and returns its members.
fn open_staged(
    chain: &Chain,
    folder: &Path,
    certificate: &v1::Checkpoint,
) -> anyhow::Result<Epochs> {
    let state = StateStore::open(
        Arc::new(RocksDisk::open_read_only(folder, &Memory::new())?),
        &chain.id,
    )?;
    Ok(cairn_consensus::recovery::backup::check_staged(
        chain,
        &state,
        certificate,
    )?)
}

fn unusable_state(error: anyhow::Error) -> anyhow::Error {
    let advice = "this node's state is damaged: run cairn-node doctor, and back up again once doctor reports no \
                  damage (docs/operate/troubleshooting.md, A file is damaged)";
    super::fsck::verdict(error, "this node's state", advice)
        .context("no backup was created, and none was deleted")
}

/// A folder that is removed when this is dropped or, after a crash, by the node or the next command.
struct TempFolder(PathBuf);

impl Drop for TempFolder {
    fn drop(&mut self) {
        if let Err(error) = cairn_files::volume::remove_folder(&self.0) {
            tracing::warn!(%error, "{} could not be removed", self.0.display());
        }
    }
}

/// A backup's certificate, and the status of the node if it runs.
type Staged = (v1::Checkpoint, Option<v1::GetNodeStatusResponse>);

/// Stages a certified snapshot: through the running node, or directly if the node is stopped.
async fn stage_backup(config: &Config, chain: &Chain) -> anyhow::Result<Staged> {
    match DataFolder::open(&config.data, &chain.id, config.member()?.raft_id) {
        Ok(folder) => Ok((stage_stopped(&folder, chain)?, None)),
        Err(DataError::InUse { .. }) => stage_running(config).await,
        Err(error) => Err(error.into()),
    }
}

async fn stage_running(config: &Config) -> anyhow::Result<Staged> {
    let node = AdminClient::connect(&config.admin, START_TIMEOUT).await;
    let mut node = node.context("the data directory is in use by a node that does not respond")?;
    // The status is read first: if the node catches up after the snapshot, the snapshot is still old.
    let status = node.status().await?;
    Ok((node.set_snapshot_aside().await?, Some(status)))
}

fn stage_stopped(folder: &DataFolder, chain: &Chain) -> anyhow::Result<v1::Checkpoint> {
    let path = folder.path().join("ledger");
    let memory = Memory::new();
    let ledger = RocksDatabaseVersions::open(&path, &memory)
        .with_context(|| format!("cannot open {}", path.display()))?;
    let stopped = Stopped::open(chain, raft_disk(folder, &memory)?, &ledger)?;
    integrity::check(stopped.state())?;
    let certificate = stopped.stage_backup()?;
    drop(stopped);
    drop(ledger);
    wait_until_closed(CLOSE_TIMEOUT);
    certificate.with_context(|| {
        format!(
            "no block was ever certified in {0}: there is nothing to back up. If this node has recorded something \
             before, the disk of {0} is not mounted, or the data setting points to the wrong directory",
            folder.path().display()
        )
    })
}

/// The database with a stopped node's Raft log.
fn raft_disk(folder: &DataFolder, memory: &Memory) -> anyhow::Result<Arc<dyn Disk>> {
    let path = folder.path().join("raft");
    if !mount::holds(folder.path(), "raft") {
        bail!(
            "the node of {} has never run: there is nothing to back up",
            folder.path().display()
        );
    }
    let disk = RocksDisk::open(&path, Purpose::RaftLog, memory);
    let disk = disk.with_context(|| format!("cannot open {}", path.display()))?;
    Ok(Arc::new(disk))
}

/// A progress bar, which is shown only on a terminal.
fn progress(what: &'static str, bytes: u64) -> ProgressBar {
    const TEMPLATE: &str = "{msg} {bar:30} {bytes}/{total_bytes}  {bytes_per_sec}  {eta}";
    let style = ProgressStyle::with_template(TEMPLATE);
    ProgressBar::new(bytes)
        .with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
        .with_message(what)
}

/// Formats a time for people, in UTC.
fn date(unix_ms: u64) -> impl std::fmt::Display {
    humantime::format_rfc3339_seconds(SystemTime::UNIX_EPOCH + Duration::from_millis(unix_ms))
}
