//! Lists, verifies and restores backups.
//!
//! A state is verified against its certificate before it is used, and becomes the data folder's
//! `ledger` with one rename; unfinished work is removed. Only a node that never took part can be
//! restored: backups contain no votes and no sign guard, so a former member could vote or sign
//! twice. With a restart, the ledger continues from exactly the block that was signed.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use cairn_consensus::backup::{self, Effort, RestoredState};
use cairn_consensus::{Clock as _, SystemClock};
use cairn_ledger::chain::Chain;
use cairn_ledger::foreign::Checked;
use cairn_ledger::{apply, canonical, checkpoint, entry, epochs};
use cairn_platform::own_file;
use cairn_proto::v1;
use cairn_storage::{
    DatabaseVersions as _, Memory, RocksDatabaseVersions, StateStore, wait_until_closed,
};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use indicatif::HumanBytes;
use libp2p::PeerId;
use prost::Message as _;

use super::manifest::Manifest;
use super::store::{Listing, Store};
use super::{CLOSE_TIMEOUT, PARALLEL_COPIES, TempFolder, date, progress};
use crate::commands::fsck;
use crate::config::setup::{self, Setup};
use crate::config::{Config, Role};
use crate::disk::data_folder::{DataFolder, make_private};
use crate::disk::{self, backup_lock};
use crate::log;

/// The folder in the data folder where a state is put together.
const RESTORE_FOLDER: &str = "restoring";

/// The flags that select a backup.
#[derive(Debug, clap::Args)]
pub struct Source {
    /// A folder, or s3://bucket/prefix
    #[arg(long, value_name = "PLACE")]
    from: String,
    /// The height of the backup; the newest one by default
    #[arg(long, value_name = "HEIGHT")]
    at: Option<u64>,
    /// The member whose node made the backup (default: this one, or any if this one made none)
    #[arg(long, value_name = "N")]
    member: Option<u64>,
}

impl Source {
    /// The backup, of any member, at which a restart continues the ledger. A newer backup is an error, because
    /// its blocks would be lost.
    fn of_restart(
        &self,
        found: Listing,
        restart: &v1::MembershipRestart,
        leave_newer: bool,
    ) -> anyhow::Result<Manifest> {
        let header = |backup: &Manifest| {
            let bytes = backup.certificate().ok()?.header;
            let header = v1::Header::decode(&bytes[..]).ok()?;
            Some((checkpoint::header_hash(&bytes), header.epoch))
        };
        let is_base = |backup: &&Manifest| {
            header(backup).is_some_and(|(hash, _)| hash.0[..] == restart.base_hash)
        };
        let base = found.backups.iter().rfind(is_base);
        let highest = found.backups.iter().map(|backup| backup.height).max();
        let base = base.with_context(|| {
            format!(
                "no backup in {} ends with block {}, at which the restart draft continues the ledger; the \
                 newest one ends with block {}. Back up the node that has that block (cairn-node backup), or \
                 have the offices sign another restart",
                self.from,
                restart.base_height,
                highest.unwrap_or(0)
            )
        })?;
        let epoch = header(base).map(|(_, epoch)| epoch);
        let newer = found.backups.iter().rfind(|backup| {
            backup.height > base.height && header(backup).map(|(_, epoch)| epoch) == epoch
        });
        if let Some(newer) = newer.filter(|_| !leave_newer) {
            bail!(
                "the restart continues from block {}, and {} has a certified backup of block {}: what was \
                 recorded in between would be lost. Have the offices sign a restart from there (cairn member \
                 recover, with a node that has it). Only if that backup is damaged: --leave-newer",
                base.height,
                self.from,
                newer.height
            );
        }
        Ok(base.clone())
    }

    fn choose(&self, found: Listing, own: u64) -> anyhow::Result<Manifest> {
        for damaged in &found.damaged {
            log::print(format_args!("damaged: {damaged}"));
        }
        let has_own = found.backups.iter().any(|backup| backup.member == own);
        let member = self.member.or(has_own.then_some(own));
        let by = |backup: &Manifest| member.is_none_or(|member| backup.member == member);
        let mut backups = found.backups.into_iter().filter(by);
        let chosen = match self.at {
            None => backups.next_back(),
            Some(height) => backups.rfind(|backup| backup.height == height),
        };
        chosen.with_context(|| {
            let which = self.at.map_or_else(String::new, |at| format!(" of height {at}"));
            format!(
                "there is no backup{which} of this ledger in {}; cairn-node backups shows what is there",
                self.from
            )
        })
    }
}

/// Lists the backups, or reads one completely and verifies it.
pub async fn show(config: &Config, source: &Source, verify: bool) -> anyhow::Result<()> {
    let chain = setup::chain(config)?;
    let store = Store::open(&source.from, &chain.id, false).await?;
    let found = store.backups(None).await?;
    if verify {
        let manifest = source.choose(found, config.member()?.raft_id)?;
        make_private(&config.data)?;
        let _lock = backup_lock::acquire(&config.data)?;
        let part = TempFolder(config.data.join(RESTORE_FOLDER));
        let RestoredState { checked, .. } =
            fetch(&store, &chain, &manifest, None, &part.0, config).await?;
        log::print(format_args!(
            "the backup of height {} is intact: {}",
            manifest.height,
            describe_check(&checked)
        ));
        return Ok(());
    }
    log::print("    height  made                  member        size");
    for backup in &found.backups {
        let Manifest { height, member, .. } = backup;
        let (made, size) = (date(backup.made_ms), HumanBytes(backup.bytes()).to_string());
        log::print(format_args!(
            "{height:>10}  {made}  {member:>6}  {size:>10}"
        ));
    }
    for damaged in &found.damaged {
        log::print(format_args!("damaged: {damaged}"));
    }
    Ok(())
}

/// The flags for a restart, which the offices sign after the quorum was lost for good.
#[derive(Debug, clap::Args)]
pub struct Restart {
    /// After a lost quorum: the signed restart (cairn member recover)
    #[arg(long, value_name = "DRAFT", conflicts_with_all = ["at", "member"])]
    restart: Option<PathBuf>,
    /// Continue from the restart's block even if a backup contains later blocks
    #[arg(long, requires = "restart")]
    leave_newer: bool,
}

impl Restart {
    /// The entry, if there is one, with the restart in its body. It must not have expired: a
    /// restart that begins later would create a second chain with the same heights.
    fn read(&self) -> anyhow::Result<Option<(v1::SignedEntry, v1::MembershipRestart)>> {
        let Some(path) = &self.restart else {
            return Ok(None);
        };
        let name = path.display();
        let bytes = own_file::read(path).with_context(|| format!("cannot read {name}"))?;
        let entry = entry::read_draft(&bytes).with_context(|| format!("{name} is not a draft"))?;
        let restart =
            epochs::restart_of(&entry).with_context(|| format!("{name} is not a restart draft"))?;
        let envelope: v1::Envelope = canonical::decode(&entry.envelope)?;
        ensure!(
            envelope.not_after_ms > SystemClock.now_ms(),
            "{name} expired at {}. If other members have already restarted with it, restore a backup that \
             they made since, without --restart; otherwise have the offices sign another one",
            date(envelope.not_after_ms)
        );
        Ok(Some((entry, restart)))
    }
}

/// Fails if the restart does not list this node with its keys, because it could then never take part.
fn check_listed(setup: &Setup, me: u64, restart: &v1::MembershipRestart) -> anyhow::Result<()> {
    let next = restart.next_members.clone().unwrap_or_default();
    let own = next.members.iter().find(|member| member.raft_id == me);
    let numbers = next.members.iter();
    let numbers: Vec<_> = numbers
        .map(|member| format!("{} ({})", member.raft_id, member.institution))
        .collect();
    let own = own.with_context(|| {
        format!(
            "the restart has no member {me}: set raft_id to this institution's, which is one of {}",
            numbers.join(", ")
        )
    })?;
    let cosigns = own.cosign_key[..] == setup.cosign_key.verifying_key().as_bytes()[..];
    let peer_id = PeerId::from(setup.network_key.public()).to_bytes();
    ensure!(
        cosigns && own.peer_id == peer_id,
        "the restart lists other keys for member {me}, {}: point cosign_key and network_key at the new keys \
         from which its card was made",
        own.institution
    );
    Ok(())
}

/// Restores a backup into the data folder of a new node.
pub async fn restore(mut config: Config, source: &Source, restart: &Restart) -> anyhow::Result<()> {
    // The genesis does not list this node.
    if let Role::Member(member) = &mut config.role {
        member.joining = true;
    }
    let setup = Setup::load(&config)?;
    let (chain, me) = (&setup.chain, config.member()?.raft_id);
    let data = config.data.display();
    for used in ["raft", "ledger"] {
        ensure!(
            restart.restart.is_none() || !config.data.join(used).exists(),
            "{data} is not empty: it contains {used}/. A restart needs an empty data folder: set data to \
             another one"
        );
        ensure!(
            !config.data.join(used).exists(),
            "{data} is the folder of a node that has run or was restored: it contains {used}/. If that is intact, start the \
             node. If not, keep it, and use a new folder for cairn-node recover, or have the members replace \
             this node under a new raft_id (docs/emergencies.md, The disk is lost or damaged)"
        );
    }
    let leave_newer = restart.leave_newer;
    let restart = restart.read()?;
    let store = Store::open(&source.from, &chain.id, false).await?;
    let found = store.backups(None).await?;
    let manifest = match &restart {
        None => source.choose(found, me)?,
        Some((_, restart)) => {
            check_listed(&setup, me, restart)?;
            source.of_restart(found, restart, leave_newer)?
        }
    };
    let genesis = &chain.members.members;
    ensure!(
        manifest.member != me && genesis.iter().all(|member| member.raft_id != me),
        "member {me} has taken part, and backups contain neither its votes nor its sign guard, so it could \
         vote or sign twice. Use cairn-node recover, or have the members replace it, and set raft_id and the \
         keys to those of the new member (docs/emergencies.md, The disk is lost or damaged)"
    );
    let folder = DataFolder::open(&config.data, &chain.id, me)?;
    let _lock = backup_lock::acquire(folder.path())?;
    let part = TempFolder(folder.path().join(RESTORE_FOLDER));
    let entry = restart.as_ref().map(|(entry, _)| entry);
    let restored = fetch(&store, chain, &manifest, entry, &part.0, &config).await?;
    adopt(&part, &folder)?;
    let (height, made) = (manifest.height, date(manifest.made_ms));
    log::print(format_args!(
        "member {me} has the ledger up to height {height}, as of {made}: {}",
        describe_check(&restored.checked)
    ));
    let Some(restarted) = restored.restart else {
        log::print("next, once the members have added it: cairn-node run --joining");
        log::print(
            "if the ledger is being restarted with new members: empty the folder, and add --restart DRAFT",
        );
        return Ok(());
    };
    if !restarted.recomputed {
        log::print(
            "bodies were erased, so rosters and rankings of lotteries were taken from the backup as they are: \
             have an auditor recompute each lottery in progress before it is certified",
        );
    }
    log::print(format_args!(
        "the first block after the restart must be the same on all members; compare its hash: {}",
        restarted.first_block
    ));
    log::print("next, on every member of the restart: cairn-node run");
    Ok(())
}

/// Makes a verified state the data folder's `ledger`.
#[expect(clippy::disallowed_methods, reason = "the data folder is locked")]
fn adopt(part: &TempFolder, folder: &DataFolder) -> anyhow::Result<()> {
    let ledger = folder.path().join("ledger");
    fs::rename(&part.0, &ledger)
        .and_then(|()| own_file::open(folder.path())?.sync_all())
        .with_context(|| format!("cannot make {}", ledger.display()))
}

/// Gives a recovering node the newest backup of any member, unless it has blocks already.
pub async fn restore_if_empty(
    folder: &DataFolder,
    chain: &Chain,
    from: &str,
    config: &Config,
) -> anyhow::Result<()> {
    let _lock = backup_lock::acquire(folder.path())?;
    let ledger = folder.path().join("ledger");
    let tip = {
        let versions = RocksDatabaseVersions::open(&ledger, &Memory::new())?;
        apply::tip(&StateStore::open(versions.current()?, &chain.id)?)?
    };
    if tip.is_some_and(|tip| tip.header.height > 0) {
        log::print(
            "backup     not used, because the data folder has blocks already; to use it, empty that folder",
        );
        return Ok(());
    }
    let store = Store::open(from, &chain.id, false).await?;
    let source = Source {
        from: from.to_owned(),
        at: None,
        member: None,
    };
    let mut found = store.backups(None).await?;
    found.backups.sort_by_key(|backup| backup.height);
    let manifest = source.choose(found, 0)?;
    let part = TempFolder(folder.path().join(RESTORE_FOLDER));
    let RestoredState { checked, .. } =
        fetch(&store, chain, &manifest, None, &part.0, config).await?;
    fs::remove_dir_all(&ledger).with_context(|| format!("cannot remove {}", ledger.display()))?;
    adopt(&part, folder)?;
    log::print(format_args!(
        "backup     of block {}: {}",
        manifest.height,
        describe_check(&checked)
    ));
    Ok(())
}

/// Replaces the damaged state of a node by that of a backup. Its votes and its sign guard stay.
#[expect(clippy::disallowed_methods, reason = "the data folder is locked")]
pub async fn repair(config: &Config, source: &Source) -> anyhow::Result<()> {
    let chain = setup::chain(config)?;
    let data = config.data.display();
    ensure!(
        config.data.join("raft").is_dir(),
        "{data} contains no Raft log or sign guard, so there is nothing to repair: a new member begins with cairn-node restore, and one that lost its disk with cairn-node recover"
    );
    let folder = DataFolder::open(&config.data, &chain.id, config.member()?.raft_id)?;
    let _lock = backup_lock::acquire(folder.path())?;
    let raft = fsck::read_raft_log(&folder)?;
    let store = Store::open(&source.from, &chain.id, false).await?;
    let mut found = store.backups(None).await?;
    // Uses the newest backup of any member.
    found.backups.sort_by_key(|backup| backup.height);
    let manifest = source.choose(found, 0)?;
    let part = TempFolder(folder.path().join(RESTORE_FOLDER));
    let RestoredState { checked, .. } =
        fetch(&store, &chain, &manifest, None, &part.0, config).await?;
    {
        let ledger = RocksDatabaseVersions::open(&part.0, &Memory::new())?;
        let state = StateStore::open(ledger.current()?, &chain.id)?;
        cairn_consensus::fsck::check_consistent(&raft, &state).context(
            "this node cannot continue from that backup: use a newer one, from any member",
        )?;
    }
    wait_until_closed(CLOSE_TIMEOUT);

    let ledger = folder.path().join("ledger");
    if ledger.exists() {
        let damaged_path = (1..).map(|n: u32| folder.path().join(format!("ledger.damaged-{n}")));
        let damaged_path = damaged_path.into_iter().find(|path| !path.exists());
        let damaged_path =
            damaged_path.context("there is no unused folder name for the damaged state")?;
        fs::rename(&ledger, &damaged_path)
            .with_context(|| format!("cannot move {}", ledger.display()))?;
        log::print(format_args!(
            "the damaged state is in {}: delete it once the node runs again",
            damaged_path.display()
        ));
    }
    adopt(&part, &folder)?;
    let (height, me) = (manifest.height, config.member()?.raft_id);
    log::print(format_args!(
        "member {me} has the ledger up to height {height}: {}",
        describe_check(&checked)
    ));
    log::print("next: cairn-node run; the others send it the newer blocks");
    Ok(())
}

fn describe_check(checked: &Checked) -> String {
    let Checked {
        blocks, entries, ..
    } = checked;
    format!("{blocks} blocks and {entries} entries verified, from the genesis to its certificate")
}

/// Copies a backup into `folder` as the database of a ledger, and checks all of it.
async fn fetch(
    store: &Store,
    chain: &Chain,
    manifest: &Manifest,
    restart: Option<&v1::SignedEntry>,
    folder: &Path,
    config: &Config,
) -> anyhow::Result<RestoredState> {
    let files = RocksDatabaseVersions::begin_with_files(folder)?;
    let free = disk::free(&files)?;
    let needed = manifest.bytes();
    // The other half is left for the Raft log and compactions.
    ensure!(
        needed <= free / 2,
        "the backup needs {}, but may use only half of the {} that are free in {}",
        HumanBytes(needed),
        HumanBytes(free),
        folder.display()
    );
    let bar = progress("reading", needed);
    stream::iter(&manifest.files)
        .map(|file| store.get_file(manifest.member, file, &files, &bar))
        .buffer_unordered(PARALLEL_COPIES)
        .try_collect::<()>()
        .await?;
    bar.finish_and_clear();
    own_file::open(&files)?.sync_all()?;

    log::print("verifying the backup against its certificate");
    let certificate = manifest.certificate()?;
    let ledger = RocksDatabaseVersions::open(folder, &Memory::within(config.memory.databases()))?;
    let effort = Effort {
        map_cache_bytes: config.memory.map_cache(),
        meter: log::meter(),
    };
    let restored = backup::restore_state(chain, &ledger, &certificate, restart, &effort);
    drop(ledger);
    if wait_until_closed(CLOSE_TIMEOUT) > 0 {
        bail!("the database in {} was not closed", folder.display());
    }
    restored.context(match restart {
        None => {
            "the backup is not the ledger that its members certified: choose another one with --at"
        }
        Some(_) => "the restart cannot be applied to this backup",
    })
}
