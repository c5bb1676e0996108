//! `cairn-node fsck`: reads all data of a stopped node and reports damage.

use std::sync::Arc;
use std::time::Instant;

use anyhow::bail;
use cairn_consensus::fsck::{self, RaftReport};
use cairn_storage::{
    DatabaseVersions as _, Memory, Purpose, RocksDatabaseVersions, RocksDisk, StateStore, rocks,
    wait_until_closed,
};

use crate::config::{Config, setup};
use crate::disk::data_folder::DataFolder;
use crate::disk::{CLOSE_TIMEOUT, mount};
use crate::log;

/// A damaged state can be repaired; a damaged Raft log cannot.
const REPAIR_ADVICE: &str = "the state is damaged, but the Raft log and the sign guard are intact: restore \
                    the state from another member's backup with cairn-node repair";

/// Reads the Raft log and the state, and fails at the first damage.
pub fn run(config: &Config) -> anyhow::Result<()> {
    let began = Instant::now();
    let chain = setup::chain(config)?;
    let data = config.data.display();
    if !mount::holds(&config.data, "raft") {
        if mount::holds(&config.data, "ledger") {
            bail!(
                "{data} has a state, but no Raft log. If it was just restored, cairn-node restore has verified it: \
                 start the node. If the node has run, see docs/emergencies.md, The disk is lost or damaged"
            );
        }
        bail!("{data} contains no node data: name its folder with --data");
    }
    let folder = DataFolder::of_stopped(&config.data, &chain.id, config.member()?.raft_id)?;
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
        check_files()?;
        let state = StateStore::open(ledger.current()?, &chain.id)?;
        Ok(fsck::ledger(&chain, &raft, &state, &log::meter())?)
    });
    wait_until_closed(CLOSE_TIMEOUT);
    let found = report.map_err(|error| verdict(error, "the state", REPAIR_ADVICE))?;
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
    let read = open().and_then(|disk| {
        check_files()?;
        anyhow::Ok(fsck::raft(Arc::new(disk), &log::meter())?)
    });
    wait_until_closed(CLOSE_TIMEOUT);
    read.map_err(|error| {
        let advice = format!(
            "the Raft log or the sign guard is damaged in {}: keep the folder, never start a node from it, \
             and use cairn-node recover, or have the members replace this node (docs/emergencies.md, The disk is \
             lost or damaged)",
            path.display()
        );
        verdict(error, "the Raft log", &advice)
    })
}

/// Checks the files of the open database, of which reading all records skips some parts.
fn check_files() -> anyhow::Result<()> {
    for path in rocks::files_in_use() {
        match rocks::check_file(&path, &mut |_| {}) {
            // A compaction may have replaced it.
            Err(error) if rocks::files_in_use().contains(&path) => return Err(error.into()),
            _ => {}
        }
    }
    Ok(())
}

/// Gives the advice for damage only if the failed check of `what` shows damage.
pub fn verdict(error: anyhow::Error, what: &str, if_damaged: &str) -> anyhow::Error {
    if error.chain().any(cairn_consensus::is_damage) {
        return error.context(if_damaged.to_owned());
    }
    error.context(format!("{what} could not be checked, and may be intact. Remove this cause, and run the command again"))
}
