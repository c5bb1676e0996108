//! `cairn-node recover`: brings a member back after the loss of its disk.
//!
//! The command runs the member itself, because only the other members know whether the policy allows the
//! return. So its success means that the member is back. The protocol is in `cairn_consensus::lost_disk`.

use std::fmt::Write as _;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use cairn_consensus::Core;
use cairn_consensus::lost_disk::{self, Recovery};
use cairn_storage::{Memory, Purpose, RocksDisk, wait_until_closed};

use super::backup;
use crate::config::setup::Setup;
use crate::config::{Config, Role};
use crate::disk::data_folder::{DataError, DataFolder};
use crate::disk::{CLOSE_TIMEOUT, mount};
use crate::log;
use crate::peers::Peers;
use crate::server::process;

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The shortest time between two lines of progress.
const REPORT_INTERVAL: Duration = Duration::from_secs(3);

/// The flags of `recover`.
#[derive(Debug, clap::Args)]
pub struct RecoverArgs {
    /// Confirm that this member's old node is off, and that no node will be started on its old data
    #[arg(long, required = true)]
    old_node_is_off: bool,
    /// Begin with the newest backup of any member in this folder, or in s3://bucket/prefix
    #[arg(long, value_name = "PLACE")]
    from: Option<String>,
    /// Seconds to wait at most for the other members and their blocks [default: no limit]
    #[arg(long, value_name = "SECONDS")]
    wait: Option<u64>,
}

/// Returns when the member has caught up, and may vote and sign again.
pub fn run(mut config: Config, args: &RecoverArgs) -> anyhow::Result<()> {
    // The genesis may not list this node, or not with its present keys.
    if let Role::Member(member) = &mut config.role {
        member.joining = true;
    }
    log::start(&config)?;
    // The reason for a stop is printed as this command's error.
    log::set_levels(
        "warn,openraft=off,cairn_consensus::raft::handle=off,cairn_consensus::recovery=off",
    )
    .map_err(anyhow::Error::msg)?;
    mount::check(&config.data)?;
    let setup = Setup::load(&config)?;
    let me = setup.settings.raft_id;
    let folder = match DataFolder::open(&config.data, &setup.chain.id, me) {
        Err(DataError::InUse { path }) => {
            bail!(
                "a node or another command uses {}: stop it, and run this command again",
                path.display()
            )
        }
        opened => opened?,
    };
    let recovered = mark(&folder).and_then(|()| {
        if let Some(from) = &args.from {
            process::runtime()?.block_on(backup::restore_if_empty(
                &folder,
                &setup.chain,
                from,
                &config,
            ))?;
        }
        let limit = args.wait.map_or(Duration::MAX, Duration::from_secs);
        process::run_without_clients(&folder, setup, &config, |core, peers| {
            wait(core, peers, limit)
        })?
    });
    wait_until_closed(CLOSE_TIMEOUT);
    let height = recovered?;
    log::print(format_args!(
        "recovered  member {me} has the ledger up to block {height}, and may vote and cosign again"
    ));
    log::print("next       start the node as usual");
    Ok(())
}

/// Makes the node of this folder recover at its next start.
fn mark(folder: &DataFolder) -> anyhow::Result<()> {
    let data = folder.path().display();
    let begin = || {
        let raft = RocksDisk::open(
            &folder.path().join("raft"),
            Purpose::RaftLog,
            &Memory::new(),
        )?;
        anyhow::Ok(lost_disk::begin(Arc::new(raft))?)
    };
    let is_marked = begin().with_context(|| {
        format!("cannot use the Raft log in {data}. If it is damaged, move its content elsewhere, never \
             start a node from that, and run this command again")
    })?;
    ensure!(
        is_marked,
        "{data} has this member's votes and signatures, so nothing was changed. If it is intact, start the node. If \
         it is damaged or an old copy, move nothing yet, because cairn-node repair may need it: see \
         docs/emergencies.md#the-disk-is-lost-or-damaged"
    );
    Ok(())
}

/// Reports the progress until the node has recovered, and returns its height.
fn wait(core: &Core, peers: &Peers, limit: Duration) -> anyhow::Result<u64> {
    let began = Instant::now();
    let (mut reported_at, mut reported) = (began, String::new());
    loop {
        let status = core.status();
        if let Some(reason) = status.stopped {
            bail!(reason);
        }
        let Some(recovery) = status.recovery else {
            return Ok(status.applied_height);
        };
        ensure!(
            began.elapsed() < limit,
            "this node has not recovered within {} s: {}. Run this command again to continue",
            limit.as_secs(),
            describe(&recovery, peers, status.transfer.as_deref())
        );
        if reported_at.elapsed() >= REPORT_INTERVAL {
            let line = describe(&recovery, peers, status.transfer.as_deref());
            if line != reported {
                log::print(format_args!("waiting    {line}"));
            }
            (reported_at, reported) = (Instant::now(), line);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn describe(recovery: &Recovery, peers: &Peers, transfer: Option<&str>) -> String {
    let mut text = recovery.to_string();
    match recovery {
        Recovery::Asking(absent) => {
            for link in absent.iter().filter_map(|(id, _)| peers.link_status(*id)) {
                if !link.problem.is_empty() {
                    let _ = write!(text, "; {}: {}", link.address, link.problem);
                }
            }
        }
        // A snapshot applies no entries until all of it has arrived.
        Recovery::CatchingUp { .. } => text.extend(transfer.map(|it| format!("; {it}"))),
    }
    text
}
