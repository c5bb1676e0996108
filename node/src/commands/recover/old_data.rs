//! Judges what is left in the data folder, and moves it into `old` if no node can use it any more.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context as _, bail, ensure};
use cairn_consensus::recovery::lost_disk::{self, RaftContent};
use cairn_storage::{Disk, Memory, Purpose, RocksDisk, wait_until_closed};

use crate::commands::fsck;
use crate::disk::data_folder::{self, DataFolder};
use crate::disk::{CLOSE_TIMEOUT, mount, old_data};

/// Why the data in the folder are unusable. `None`: the recovery can begin or continue with them. Fails if they are
/// intact, or if that is unknown.
pub(super) fn why_unusable(folder: &DataFolder) -> anyhow::Result<Option<&'static str>> {
    let (data, raft) = (folder.path(), folder.path().join("raft"));
    ensure!(
        raft.exists() || !raft.is_symlink(),
        "{} is a link to a missing directory. Mount its disk, or remove the link if the disk is lost",
        raft.display()
    );
    if !mount::holds(data, "raft") {
        // The state of a node that has not run comes from a backup, and was verified.
        let has_run = data_folder::recorded_members(data).is_some();
        return Ok((has_run && mount::holds(data, "ledger")).then_some("its Raft log is missing"));
    }
    let content = fsck::read_raft_log(data).and_then(|read| {
        read?;
        Ok(lost_disk::inspect(open(folder)?)?)
    });
    wait_until_closed(CLOSE_TIMEOUT);
    match content {
        Ok(RaftContent::Unused) => Ok(None),
        Ok(RaftContent::Outdated) => Ok(Some("it is older than what this member has signed")),
        Ok(RaftContent::InUse) => bail!(
            "{} contains this member's votes and signatures, so the data were kept. Start the node. If the node \
             cannot reach any member, first run this command with --node. If the data are an old copy, the node \
             detects that and stops taking part: then stop the node, and run this command again",
            data.display()
        ),
        Err(error) if error.chain().any(cairn_consensus::is_damage) => {
            Ok(Some("its Raft log is damaged"))
        }
        Err(error) => Err(error),
    }
}

/// Makes the node of this folder recover at its next start.
pub(super) fn mark(folder: &DataFolder) -> anyhow::Result<()> {
    let data = folder.path().display();
    let begun = open(folder).and_then(|raft| Ok(lost_disk::begin(raft)?));
    let is_marked = begun.with_context(|| format!("cannot use the Raft log in {data}"))?;
    ensure!(is_marked, "{data} has this member's votes and signatures");
    Ok(())
}

fn open(folder: &DataFolder) -> anyhow::Result<Arc<dyn Disk>> {
    let path = folder.path().join("raft");
    Ok(Arc::new(RocksDisk::open(
        &path,
        Purpose::RaftLog,
        &Memory::new(),
    )?))
}

/// Moves the node's data into `old`, and returns that folder. The owner and the changes of members stay,
/// because they are still true.
pub(super) fn move_aside(folder: &DataFolder) -> anyhow::Result<PathBuf> {
    let data = folder.path();
    let old = old_data::move_parts(folder, &old_data::DATABASES.map(|part| data.join(part)))?;
    data_folder::forget_members(data)
        .with_context(|| format!("cannot write to {}", data.display()))?;
    Ok(old)
}
