//! Backups of this node's ledger, whether the node runs or not.
//!
//! A certified snapshot is staged; its files are copied to the destination, and then a manifest.
//! RocksDB never changes a table, so tables that are already there are neither read nor copied
//! again. Votes and the sign guard are in no backup. Only one command at a time works in a data
//! folder.
//!
//! - `store`: reads and writes backups in a folder or a `bucket`; `manifest`: what one consists of.
//! - `behind`: whether the ledger may have blocks that a backup lacks.
//! - `location`: checks that a backup is not lost together with the ledger.
//! - `restore`: lists, verifies and restores backups, and repairs a node from one.
//! - `uncertified`: saves the entries that a restart from a backup would lose.

mod behind;
mod bucket;
mod location;
mod manifest;
mod restore;
mod store;
mod uncertified;

use std::collections::{BTreeMap, HashMap};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, bail};
use cairn_consensus::stopped::Stopped;
use cairn_consensus::{Clock as _, SystemClock};
use cairn_ledger::chain::Chain;
use cairn_ledger::header;
use cairn_platform::own_file;
use cairn_proto::v1;
use cairn_storage::database_versions::BACKUP_FOLDER;
use cairn_storage::{Disk, Memory, Purpose, RocksDatabaseVersions, RocksDisk, wait_until_closed};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use indicatif::{HumanBytes, HumanDuration, ProgressBar, ProgressStyle};
use prost::Message as _;

use self::manifest::{Manifest, StoredFile};
pub use self::restore::{Restart, Source, repair, restore, restore_if_empty, show};
use self::store::Store;
pub use self::uncertified::{UncertifiedArgs, uncertified};
use super::admin_client::AdminClient;
use crate::config::{Config, setup};
use crate::disk::CLOSE_TIMEOUT;
use crate::disk::data_folder::{DataError, DataFolder};
use crate::disk::{backup_lock, integrity, last_runs, mount};
use crate::log;

/// How long to wait for a node that has locked its data folder but does not answer yet, because it is starting.
const START_TIMEOUT: Duration = Duration::from_secs(10);
/// The number of files copied in parallel, so that disk and network are busy at the same time.
const PARALLEL_COPIES: usize = 4;
/// The suffix of SST files, which are immutable.
const TABLE: &str = ".sst";

/// Where backups go.
#[derive(Debug, clap::Args)]
pub struct Destination {
    /// A folder, or s3://bucket/prefix
    #[arg(long, value_name = "PLACE")]
    to: String,
    /// Afterwards, delete all of this node's backups but the newest N
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
}

/// Backs up the ledger of the node with this configuration.
pub async fn backup(config: &Config, destination: &Destination) -> anyhow::Result<()> {
    let began = Instant::now();
    let chain = setup::chain(config)?;
    if !config.data.join("ledger").is_dir() {
        bail!(
            "{}. A new node has to run before it can be backed up",
            mount::advice(&config.data)
        );
    }
    let ledger = store::folder_name(&chain.id);
    if let Some(risk) = location::check(&destination.to, &ledger, &config.data)? {
        log::print_warning(&risk);
    }
    let _lock = backup_lock::acquire(&config.data)?;
    let mut store = Store::open(&destination.to, &chain.id, true).await?;
    let member = config.member()?.raft_id;
    let found = store.backups(Some(member)).await?;
    let before = found.backups.iter();
    let before = before.flat_map(|backup| backup.files.clone());

    let staged = TempFolder(config.data.join("ledger").join(BACKUP_FOLDER));
    let (certificate, status) = stage_backup(config, &chain).await?;
    let header = header::read(&chain.id, &certificate.header)?;
    let height = header.height;
    let mut manifest = Manifest::new(&chain.id, member, height, SystemClock.now_ms());
    manifest.certificate = hex::encode(certificate.encode_to_vec());
    let stored = store.files(member).await?;
    let (known, new) = files_in(&staged.0, before, &stored)?;
    let mut copied = copy(&store, member, &staged.0, new.clone()).await;
    if let Err(error) = &copied
        && let Some(with_checksums) = store.with_checksums(error).await?
    {
        store = with_checksums;
        copied = copy(&store, member, &staged.0, new).await;
    }
    let copied = copied?;
    let (files, bytes) = (copied.len(), copied.iter().map(|file| file.bytes).sum());
    manifest.files = known.into_iter().chain(copied).collect();
    store.put_manifest(&manifest).await?;

    let previous = last_runs::backup_ms(&config.data);
    last_runs::record_backup(&config.data, manifest.made_ms, height)?;

    if let Some(why) = behind::reason(status.as_ref()) {
        let time = date(header.timestamp_ms);
        log::print_warning(&format!(
            "this backup ends with block {height}, of {time}, and the ledger may have later ones: {why}. \
             For the newest state, back up a node that is ready"
        ));
    }
    log::print(format_args!("height     {height}"));
    log::print(format_args!(
        "copied     {} in {files} files, read back and compared",
        HumanBytes(bytes)
    ));
    let (all, count) = (HumanBytes(manifest.bytes()), manifest.files.len());
    log::print(format_args!("in all     {all} in {count} files"));
    log::print(format_args!("took       {:.1?}", began.elapsed()));
    if let Some(previous) = previous {
        let since = Duration::from_millis(manifest.made_ms.saturating_sub(previous));
        log::print(format_args!("the last   {} before", HumanDuration(since)));
    }
    log::print(format_args!("in         {}", destination.to));
    if let Some(keep) = destination.keep {
        let (backups, freed) = store.prune(member, keep as usize).await?;
        let freed = HumanBytes(freed);
        log::print(format_args!("removed    {backups} older backups, {freed}"));
    }
    Ok(())
}

/// A folder that is removed when this is dropped or, after a crash, when the next one is created.
struct TempFolder(PathBuf);

impl Drop for TempFolder {
    fn drop(&mut self) {
        if self.0.exists()
            && let Err(error) = fs::remove_dir_all(&self.0)
        {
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
    let mut node = node.context("the data folder is in use by a node that does not answer")?;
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
             before, the disk of {0} is not mounted, or data names another folder",
            folder.path().display()
        )
    })
}

/// The database with a stopped node's Raft log.
fn raft_disk(folder: &DataFolder, memory: &Memory) -> anyhow::Result<Arc<dyn Disk>> {
    let path = folder.path().join("raft");
    if !path.is_dir() {
        bail!(
            "the node of {} has never run: there is nothing to back up",
            folder.path().display()
        );
    }
    let disk = RocksDisk::open(&path, Purpose::RaftLog, memory);
    let disk = disk.with_context(|| format!("cannot open {}", path.display()))?;
    Ok(Arc::new(disk))
}

/// Identifies an SST file among all that this node has had.
type Identity = (String, u64, u64);

/// Splits the files in `folder` into those that an earlier backup has already `stored`, and the new ones.
fn files_in(
    folder: &Path,
    before: impl Iterator<Item = StoredFile>,
    stored: &BTreeMap<String, u64>,
) -> anyhow::Result<(Vec<StoredFile>, Vec<StoredFile>)> {
    let before: HashMap<Identity, String> = before
        .filter(|file| stored.get(&file.hash) == Some(&file.bytes))
        .map(|file| ((file.name, file.bytes, file.modified_ns), file.hash))
        .collect();
    let unreadable = || format!("cannot read {}", folder.display());
    let (mut known, mut new) = (Vec::new(), Vec::new());
    for entry in fs::read_dir(folder).with_context(unreadable)? {
        let entry = entry.with_context(unreadable)?;
        let metadata = entry.metadata().with_context(unreadable)?;
        let modified = metadata.modified()?.duration_since(UNIX_EPOCH)?;
        let mut file = StoredFile {
            name: entry.file_name().to_string_lossy().into_owned(),
            bytes: metadata.len(),
            modified_ns: u64::try_from(modified.as_nanos())?,
            hash: String::new(),
        };
        let identity = (file.name.clone(), file.bytes, file.modified_ns);
        match before.get(&identity) {
            Some(hash) if file.name.ends_with(TABLE) => {
                file.hash.clone_from(hash);
                known.push(file);
            }
            _ => new.push(file),
        }
    }
    Ok((known, new))
}

/// Copies files of `folder` to the store, and returns them with their hashes.
async fn copy(
    store: &Store,
    member: u64,
    folder: &Path,
    files: Vec<StoredFile>,
) -> anyhow::Result<Vec<StoredFile>> {
    let bar = progress("copying", files.iter().map(|file| file.bytes).sum());
    let bar_ref = &bar;
    let copied = stream::iter(files).map(|mut file| async move {
        let path = folder.join(&file.name);
        file.hash = hash_of(path.clone()).await?;
        store.put_file(member, &path, &file.hash, bar_ref).await?;
        anyhow::Ok(file)
    });
    let copied = copied.buffer_unordered(PARALLEL_COPIES).try_collect().await;
    bar.finish_and_clear();
    copied
}

async fn hash_of(path: PathBuf) -> anyhow::Result<String> {
    let hash = tokio::task::spawn_blocking(move || {
        let mut hasher = blake3::Hasher::new();
        let read = own_file::open(&path).and_then(|file| hasher.update_reader(file).map(drop));
        read.with_context(|| format!("cannot read {}", path.display()))?;
        Ok(hasher.finalize().to_string())
    });
    hash.await?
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
