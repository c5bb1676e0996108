//! `cairn-node repair`: mends the data of a node, which keeps its votes and its sign guard.
//!
//! A damaged Raft log is shortened to what follows a certified state. With a backup, the damaged tables
//! or else the whole state are replaced, too.
//! Everything is checked before the first change, and an interrupted repair is completed by the same command.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use cairn_consensus::recovery::backup::RestoredState;
use cairn_consensus::recovery::fsck::check_continues;
use cairn_consensus::repair::Refusal;
use cairn_consensus::{DataError, LogRepair};
use cairn_files::volume;
use cairn_ledger::chain::Chain;
use cairn_storage::database_versions::RESTORE_FOLDER;
use cairn_storage::rocks::{self, StoppedState};
use cairn_storage::{DamagedLog, LogError, Memory, StateStore};

use super::file_copy::LocalWriteError;
use super::history::BackupStatus;
use super::restore::adopt;
use super::source::Source;
use super::store::Store;
use super::verify::{describe_check, fetch};
use super::{TempFolder, put_back};
use crate::commands::fsck;
use crate::config::{Config, setup};
use crate::disk::data_folder::{self, DataFolder};
use crate::disk::old_data::{self, DAMAGED_PREFIX};
use crate::disk::{backup_lock, damage, mount};
use crate::monitoring::deployment::Deployment;
use crate::monitoring::last_fault;
use crate::server::process;
use crate::{log, self_repair};

/// The flags of a repair.
#[derive(Debug, clap::Args)]
pub struct RepairArgs {
    /// Replace the state with a backup from this directory, or from s3://bucket/prefix
    #[arg(long, value_name = "PLACE")]
    from: Option<String>,
    /// The height of the backup; by default, the newest one that no disaster recovery has abandoned
    #[arg(long, value_name = "HEIGHT", requires = "from")]
    at: Option<u64>,
    /// The member whose node created the backup (default: any)
    #[arg(long, value_name = "N", requires = "from")]
    member: Option<u64>,
    /// Only check that the repair can succeed, before you stop the node
    #[arg(long)]
    check: bool,
}

impl RepairArgs {
    /// The backup that the flags select, if there is one.
    fn source(&self) -> Option<Source> {
        let mut source = Source::newest_in(self.from.as_ref()?);
        (source.at, source.member) = (self.at, self.member);
        Some(source)
    }
}

/// Runs the repair that the flags select.
pub fn repair(config: &Config, args: &RepairArgs) -> anyhow::Result<()> {
    check_has_log(&config.data)?;
    let start = Deployment::find(Some(config)).start();
    match args.source() {
        Some(source) => {
            process::runtime()?.block_on(from_backup(config, &source, args.check, &start))
        }
        None if args.check => check_slots(&config.data),
        None => repair_log(config, &start),
    }
}

/// Fails unless the vote, the sign guard and the state can be read. The log of a working node has certified blocks
/// after its tables.
fn check_slots(data: &Path) -> anyhow::Result<()> {
    ensure!(
        damage::known(data).is_none(),
        "the state is damaged, and the repair of the Raft log needs an intact state. Leave the node running until the \
         state is repaired (docs/operate/troubleshooting.md, A file is damaged)"
    );
    let read = || {
        fsck::open_raft_log(data)
            .map_err(LogError::from)
            .and_then(|raft| DamagedLog::open(&raft).map(drop))
    };
    // A running node may replace a file while it is read.
    read().or_else(|_| read()).context(
        "the vote or the sign guard cannot be read, so the node would not start again. Leave it running until you \
         are ready for docs/operate/troubleshooting.md, The disk is lost or damaged",
    )?;
    log::print("checked    the vote and the sign guard are intact");
    Ok(())
}

/// Repairs the Raft log with the node's own snapshots or state. If that log is intact or in use, lifts the daily limit
/// of repairs of the state instead.
fn repair_log(config: &Config, start: &str) -> anyhow::Result<()> {
    let (chain, data) = (setup::chain(config)?, &config.data);
    let me = config.member()?.raft_id;
    let is_limited = self_repair::refusal(config) == Some(Refusal::Limited);
    let permit = || {
        self_repair::permit(data).context("cannot write to the data directory")?;
        log::print("permitted  the node may repair its state automatically once more today");
        anyhow::Ok(())
    };
    let is_in_use = |error| matches!(error, data_folder::DataError::InUse { .. });
    // The folder need not show the damage: a node whose state does not open has recorded none.
    if is_limited && DataFolder::open(data, &chain.id, me).is_err_and(is_in_use) {
        return permit();
    }
    let _folder = DataFolder::of_stopped(data, &chain.id, me)?;
    match fsck::read_raft_log(data)? {
        Ok(intact) => {
            intact.check_guard()?;
            if is_limited {
                return permit();
            }
            log::print("raft       is intact, so nothing was changed");
            log::print(format_args!(
                "if the state is damaged, {}",
                fsck::state_advice(config)
            ));
        }
        Err(damage) => {
            log::print(format_args!("damaged    {damage}"));
            fsck::with_log_repair(config, &chain, &data.join("ledger"), |plan| {
                replace_log(data, plan)
            })?;
            log::print(format_args!("next: {start}"));
        }
    }
    Ok(())
}

/// Puts back a node's damaged tables. Otherwise replaces its state by that of a backup, and repairs its Raft log with
/// that if it is damaged; beside a running node, it then only says whether the backup will do.
async fn from_backup(
    config: &Config,
    source: &Source,
    is_check: bool,
    start: &str,
) -> anyhow::Result<()> {
    let (chain, data, me) = (
        setup::chain(config)?,
        &config.data,
        config.member()?.raft_id,
    );
    let folder = match DataFolder::open(data, &chain.id, me) {
        Err(data_folder::DataError::InUse { .. }) => None,
        opened => Some(opened?),
    };
    let _lock = backup_lock::acquire(data)?;
    let damage = if folder.is_some() {
        fsck::read_raft_log(data)?.err()
    } else {
        None
    };
    if let Some(damage) = &damage {
        log::print(format_args!("damaged    {damage}"));
        // Without the votes, no backup helps, and reading one may take hours.
        fsck::with_slots(data, |_| Ok(()))?;
    }
    if damage.is_none() && !is_check && source.at.is_none() {
        let store = Store::open(&source.from, &chain.id, None).await?;
        let is_staged = match put_back::stage(config, &store, source.member).await {
            Ok(is_staged) => is_staged,
            // The full repair would have to write even more.
            Err(error) if error.is::<LocalWriteError>() => return Err(error),
            // Another member's backup may still do.
            Err(error) => {
                log::print_warning(&format!("no table can be restored: {error:#}"));
                damage::record_failed_put_back(data);
                false
            }
        };
        if is_staged {
            return match folder {
                Some(_) => {
                    log::print(format_args!(
                        "next: {start}; the node then restores the table"
                    ));
                    Ok(())
                }
                None => put_back::wait_for_node(data).await,
            };
        }
    }
    let (store, history) = source.open(&chain, data).await?;
    let backup = source.choose(&history, None)?;
    ensure!(
        backup.standing == BackupStatus::Present,
        "this node cannot continue from that backup: omit --at"
    );
    let (part, height) = (
        TempFolder(data.join(RESTORE_FOLDER)),
        backup.manifest.height,
    );
    let RestoredState { checked, .. } =
        fetch(&store, &chain, &backup.manifest, None, &part.0, config).await?;
    check_reaches_log(&chain, data, &part.0)?;
    if is_check {
        if damage.is_some() {
            fsck::with_log_repair(config, &chain, &part.0, |_| Ok(()))?;
        }
        log::print(format_args!(
            "checked    the backup of height {height} is usable"
        ));
        return Ok(());
    }
    let Some(folder) = folder else {
        bail!(
            "stop the node first, and repeat this command: the node or another command is using {}. Nothing was \
             changed. The backup of height {height} is usable, unless the node purges its Raft log before you stop it",
            data.display()
        );
    };
    if damage.is_some() {
        // The state comes first, because the shortened log needs it.
        fsck::with_log_repair(config, &chain, &part.0, |plan| {
            replace_state(&part, &folder)?;
            replace_log(data, plan)
        })?;
    } else {
        replace_state(&part, &folder)?;
    }
    log::print(format_args!(
        "member {me} has the ledger up to height {height}: {}",
        describe_check(&checked)
    ));
    log::print(format_args!(
        "next: {start}; the others send it the newer blocks"
    ));
    Ok(())
}

fn check_has_log(data: &Path) -> anyhow::Result<()> {
    ensure!(
        mount::holds(data, "raft"),
        "{} contains no Raft log or sign guard, so there is nothing to repair: a new member starts with cairn-node restore, and a member that lost its disk with cairn-node recover",
        data.display()
    );
    Ok(())
}

/// Fails if the node's Raft log does not continue the state in the folder `ledger`.
fn check_reaches_log(chain: &Chain, data: &Path, ledger: &Path) -> anyhow::Result<()> {
    // A running node may replace a file while it is read, so no failure here shows damage.
    const UNKNOWN: &str = "the Raft log could not be read, so it is unknown whether the backup is usable. Run the command again";
    let raft = fsck::open_raft_log(data).context(UNKNOWN)?;
    let log = DamagedLog::open(&raft).context(UNKNOWN)?;
    let state = StateStore::open(
        StoppedState::new(ledger, &Memory::new()).open(None)?,
        &chain.id,
    )?;
    check_continues(
        log.purged().map(|(index, _)| index),
        log.last_signed()?,
        &state,
    )
    .context("this node cannot continue from that backup: use a newer one, from any member")
}

fn replace_log(data: &Path, plan: &LogRepair<'_>) -> anyhow::Result<()> {
    rocks::replace_raft_log::<DataError>(&data.join("raft"), |new| plan.copy_to(new)).context(
        "the repair of the Raft log was not finished. Nothing is lost: fix the cause, and run the command again",
    )?;
    last_fault::forget(data);
    log::print(format_args!(
        "repaired   the Raft log keeps the vote, the sign guard and the {} entries after block {}",
        plan.entries, plan.height
    ));
    Ok(())
}

fn replace_state(part: &TempFolder, folder: &DataFolder) -> anyhow::Result<()> {
    if mount::holds(folder.path(), "ledger") {
        let note = old_data::note_of_state(folder.path());
        let damaged = set_aside(folder)?;
        old_data::leave_note(folder.path(), &damaged, note.as_deref())?;
        let next = match note {
            Some(_) => "the node deletes it after catching up",
            None => "delete it once the node runs again",
        };
        log::print(format_args!(
            "the damaged state is in {}: {next}",
            damaged.display()
        ));
    }
    adopt(part, folder)
}

/// Moves the state out of the way, and returns where it is. That of a volume stays on the volume.
#[expect(clippy::disallowed_methods, reason = "the data folder is locked")]
fn set_aside(folder: &DataFolder) -> anyhow::Result<PathBuf> {
    let ledger = folder.path().join("ledger");
    let names = (1..u32::MAX).map(|n| format!("{DAMAGED_PREFIX}{n}"));
    let (beside, inside) = names
        .map(|name| (folder.path().join(&name), ledger.join(name)))
        .find(|(beside, inside)| !beside.exists() && !inside.exists())
        .context("there is no unused directory name for the damaged state")?;
    // A folder with mounts in it could be renamed, but would take them along.
    if !mount::has_own_disk(&ledger) && fs::rename(&ledger, &beside).is_ok() {
        return Ok(beside);
    }
    volume::move_contents(&ledger, &inside)
        .with_context(|| format!("cannot move {}", ledger.display()))?;
    Ok(inside)
}
