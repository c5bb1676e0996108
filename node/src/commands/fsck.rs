//! `cairn-node fsck`: reads all data of a stopped node and reports damage.

use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context as _, bail};
use cairn_consensus::fsck::{self, RaftReport};
use cairn_storage::{
    DatabaseVersions as _, Memory, Purpose, RocksDatabaseVersions, RocksDisk, StateStore,
    wait_until_closed,
};

use crate::config::{Config, setup};
use crate::disk::CLOSE_TIMEOUT;
use crate::disk::data_folder::DataFolder;
use crate::log;

/// A damaged state can be repaired; a damaged Raft log cannot.
const REPAIR_ADVICE: &str = "the state is damaged, but the Raft log and the sign guard are intact: restore \
                    the state from another member's backup with cairn-node repair";

/// Reads the Raft log and the state, and fails at the first damage.
pub fn run(config: &Config) -> anyhow::Result<()> {
    let began = Instant::now();
    let chain = setup::chain(config)?;
    let data = config.data.display();
    if !config.data.join("raft").is_dir() {
        if config.data.join("ledger").is_dir() {
            bail!(
                "{data} has a state, but no Raft log. If it was just restored, cairn-node restore has verified it: \
                 start the node. If the node has run, see docs/emergencies.md, The disk is lost or damaged"
            );
        }
        bail!("{data} contains no node data: name its folder with --data");
    }
    let folder = DataFolder::open(&config.data, &chain.id, config.member()?.raft_id)
        .context("stop the node first: fsck cannot check the data of a running node")?;
    let raft = read_raft_log(&folder)?;
    log::print(match &raft.records {
        None => "raft       no entries".to_owned(),
        Some(all) => format!(
            "raft       entries {} to {} are intact",
            all.start(),
            all.end()
        ),
    });
    let signed = raft.guard.map(|held| held.height);
    log::print(match signed {
        None => "signed     nothing yet".to_owned(),
        Some(height) => format!("signed     up to block {height}"),
    });
    let ledger = RocksDatabaseVersions::open(
        &folder.path().join("ledger"),
        &Memory::within(config.memory.databases()),
    );
    let report = ledger.map_err(anyhow::Error::from).and_then(|ledger| {
        let state = StateStore::open(ledger.current()?, &chain.id)?;
        Ok(fsck::ledger(&chain, &raft, &state, &log::meter())?)
    });
    wait_until_closed(CLOSE_TIMEOUT);
    let found = report.context(REPAIR_ADVICE)?;
    log::print(format_args!(
        "ledger     {} blocks, {} entries and {} keys are intact; certified up to block {}",
        found.height + 1,
        found.checked.entries,
        found.checked.keys,
        found.certified.unwrap_or(0)
    ));
    log::print(format_args!("took       {:.1?}", began.elapsed()));
    Ok(())
}

/// Reads and checks the node's whole Raft log.
pub fn read_raft_log(folder: &DataFolder) -> anyhow::Result<RaftReport> {
    let path = folder.path().join("raft");
    let open = || Ok(RocksDisk::open(&path, Purpose::RaftLog, &Memory::new())?);
    let read = open().and_then(|disk| anyhow::Ok(fsck::raft(Arc::new(disk), &log::meter())?));
    wait_until_closed(CLOSE_TIMEOUT);
    read.with_context(|| {
        format!(
            "the Raft log or the sign guard is damaged in {}: keep the folder, never start a node from it, \
             and use cairn-node recover, or have the members replace this node (docs/emergencies.md, The disk is \
             lost or damaged)",
            path.display()
        )
    })
}
