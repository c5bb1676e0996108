//! `cairn-node recover`: recovers a member after the loss of its disk.
//!
//! The command runs the member itself, because only the other members know whether the quorum policy allows the
//! recovery. If the command succeeds, the member is therefore recovered. The protocol is in
//! `cairn_consensus::recovery::lost_disk`.
//!
//! - `public_node`: learns the current members from any node.
//! - `old_data`: inspects what is left in the data directory, and moves it aside.

mod old_data;
mod public_node;

use std::time::{Duration, Instant};

use anyhow::{bail, ensure};
use cairn_consensus::recovery::lost_disk::{self, Recovery};
use cairn_consensus::{Core, StopCause};
use cairn_ledger::governance::epochs::{Epochs, MembershipStatus};
use cairn_storage::wait_until_closed;

use super::backup;
use crate::cause::Cause;
use crate::config::setup::Setup;
use crate::config::{Config, next_keys};
use crate::disk::data_folder::{self, DataError, DataFolder, NO_NUMBER};
use crate::disk::{CLOSE_TIMEOUT, mount};
use crate::log;
use crate::monitoring::last_fault;
use crate::peers::Peers;
use crate::peers::enquiry::{self, Answers};
use crate::server::process;

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The shortest time between two lines of progress.
const REPORT_INTERVAL: Duration = Duration::from_secs(3);
/// How long the command stays for a change of members that has waited for this member's cosignature.
const CHANGE_TIME: Duration = Duration::from_secs(10);
/// The advice if no member is reached.
const NAME_A_NODE: &str = "if the members have other keys or addresses than this node knows, add --node with the address of any node";

/// The flags of `recover`.
#[derive(Debug, clap::Args)]
pub struct RecoverArgs {
    /// Confirm that this member's old node is off, and that no node will be started on its old data
    #[arg(long, required = true)]
    old_node_is_off: bool,
    /// Fetch the members' current keys and addresses from the node with this client address: HOST:PORT, or
    /// http://HOST:PORT without TLS
    #[arg(long, value_name = "ADDRESS")]
    node: Option<String>,
    /// Start from the newest backup of any member in this directory, or in s3://bucket/prefix
    #[arg(long, value_name = "PLACE")]
    from: Option<String>,
    /// The maximum time to wait for the other members and their blocks [default: no limit]
    #[arg(long, value_name = "SECONDS")]
    wait: Option<u64>,
}

/// How the recovery has ended.
struct Outcome {
    /// The height of the newest block.
    height: u64,
    /// Whether the member has caught up. Otherwise the members have ended its keys before.
    is_recovered: bool,
    epochs: Epochs,
    standing: MembershipStatus,
    still_votes: bool,
}

/// Returns when the member has caught up, and may vote and sign again.
pub fn run(config: Config, args: &RecoverArgs) -> anyhow::Result<()> {
    log::start(&config)?;
    // The reason for a stop is printed as this command's error, and problems of links as its progress.
    log::set_levels(
        "warn,openraft=off,cairn_consensus::raft::handle=off,cairn_consensus::recovery=off,\
         cairn_node::peers=error,cairn_node::server::member=error",
    )
    .map_err(anyhow::Error::msg)?;
    mount::check(&config.data)?;
    let recovered = recover(&config, args);
    wait_until_closed(CLOSE_TIMEOUT);
    recovered
}

fn recover(config: &Config, args: &RecoverArgs) -> anyhow::Result<()> {
    let mut setup = Setup::read(config)?;
    check(&mut setup, &[])?;
    let mut folder = lock(config, &setup, config.member()?.raft_id)?;
    if let Some(address) = &args.node {
        let mut epochs = setup.epochs.clone();
        process::runtime()?.block_on(public_node::extend(&mut epochs, address))?;
        check(&mut setup, epochs.changes_after(0))?;
        let epoch = epochs.newest().epoch;
        // A node with data needs them to reach the members, who then tell it whether those are an old copy.
        data_folder::record_epochs(folder.path(), &epochs)?;
        log::print(format_args!("members    verified up to epoch {epoch}"));
    }
    let unusable = old_data::why_unusable(&folder)?;
    let mut progress = Progress::new(args.wait);
    if let Some(why) = unusable {
        wait_for_conditions(&mut setup, &mut progress)?;
        let old = old_data::move_aside(&folder)?;
        log::print(format_args!(
            "moved      the node's data into {}, because {why}. Never start a node from them. The node deletes \
             them once it can prove that it has their blocks",
            old.display()
        ));
    }
    old_data::mark(&folder)?;
    if let Some(from) = &args.from {
        let restored = backup::restore_if_empty(&folder, &setup.chain, from, config);
        process::runtime()?.block_on(restored)?;
    }
    if mount::holds(folder.path(), "ledger") {
        wait_until_closed(CLOSE_TIMEOUT);
        setup.learn_from_state(&folder)?;
    }
    find_number_and_keys(&mut setup, &progress)?;
    folder.assign(&setup.chain.id, setup.settings.raft_id)?;
    // The time for a backup and for the first questions does not count.
    let mut progress = Progress::new(args.wait);
    let (outcome, stop_cause) =
        process::run_without_clients(&folder, setup, config, |core, peers| {
            (wait(core, peers, &mut progress), core.stop_signal().cause())
        })?;
    if let (Err(refusal), Some(StopCause::RecoveryRefused)) = (&outcome, stop_cause) {
        // The directory now has databases, so doctor would take it for that of a healthy node.
        last_fault::record(folder.path(), Cause::RecoveryRefused, &refusal.to_string());
    }
    let outcome = outcome?;
    data_folder::record_epochs(folder.path(), &outcome.epochs)?;
    report(&Setup::read(config)?, &outcome)
}

fn lock(config: &Config, setup: &Setup, raft_id: u64) -> anyhow::Result<DataFolder> {
    match DataFolder::open(&config.data, &setup.chain.id, raft_id) {
        Err(DataError::InUse { path }) => bail!(
            "a node or another command is using {}: stop it, and run this command again",
            path.display()
        ),
        opened => Ok(opened?),
    }
}

/// Adds the `changes` of members. Fails if they have ended this member or its keys.
fn check(setup: &mut Setup, changes: &[cairn_proto::v1::EpochChange]) -> anyhow::Result<()> {
    setup.learn(changes);
    setup.check()?;
    Ok(setup
        .refusal(setup.membership_status())
        .map_or(Ok(()), Err)?)
}

/// Asks the members which number and which of the installed keys this node has. If they are not reached, the
/// recovery itself waits for them, which needs a number.
fn find_number_and_keys(setup: &mut Setup, progress: &Progress) -> anyhow::Result<()> {
    let is_enough = |answers: &Answers| setup.is_known_to(answers);
    let answers = setup.ask_members(progress.round(), is_enough)?;
    check(setup, answers.epochs.changes_after(0))?;
    if setup.settings.raft_id == NO_NUMBER {
        bail!(
            "the ledger lists no member with the key {}, as far as this node knows: install the keys that cairn \
             member list shows; {NAME_A_NODE}{}",
            setup.settings.cosign_key.display(),
            listed(&answers.problems)
        );
    }
    Ok(())
}

/// Waits until all other members have answered, and fails if they show that this one cannot return.
fn wait_for_conditions(setup: &mut Setup, progress: &mut Progress) -> anyhow::Result<()> {
    loop {
        let node = setup.node_keys();
        let judge = |it: &Answers| lost_disk::missing_answers(&it.epochs, &node, &it.by_member);
        let answers = setup.ask_members(progress.round(), |answers| {
            answers.epochs.membership_status(&node).has_ended()
                || !matches!(judge(answers), Ok(Some(_)))
        })?;
        check(setup, answers.epochs.changes_after(0))?;
        if setup.node_keys() != node {
            continue;
        }
        let missing = judge(&answers).map_err(|it| anyhow::anyhow!("{it}. Nothing was moved"))?;
        let Some(missing) = missing else {
            return Ok(());
        };
        let mut line = format!("{missing}{}", listed(&answers.problems));
        if answers.by_member.is_empty() {
            line = format!("{line}; {NAME_A_NODE}");
        }
        progress.report(|| line)?;
    }
}

/// Reports the progress until the node has recovered, or the members have ended its keys.
fn wait(core: &Core, peers: &Peers, progress: &mut Progress) -> anyhow::Result<Outcome> {
    let is_recovered = loop {
        let status = core.status();
        if let Some(reason) = status.stopped {
            bail!(reason);
        }
        match status.recovery {
            Some(recovery) if !core.membership_status().has_ended() => progress.report(|| {
                let mut line = describe(&recovery, peers, status.transfer.as_deref());
                if status.peers.iter().all(|peer| !peer.connected) {
                    line = format!("{line}; {NAME_A_NODE}");
                }
                line
            })?,
            recovery => break recovery.is_none(),
        }
        std::thread::sleep(POLL_INTERVAL);
    };
    if is_recovered {
        let finished = async { tokio::time::timeout(CHANGE_TIME, finish_change(core)).await };
        let _ = process::runtime()?.block_on(finished);
    }
    Ok(Outcome {
        height: core.status().applied_height,
        is_recovered,
        epochs: Epochs::clone(&core.epochs().borrow()),
        standing: core.membership_status(),
        still_votes: core.still_votes(),
    })
}

/// A change that has waited for this member may remove it, or replace its keys. What its operator has to do next
/// depends on that, and the others need the certificate.
async fn finish_change(core: &Core) {
    while core.waiting_epoch().is_some() {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    if core.membership_status().has_ended() {
        core.wait_until_change_is_delivered().await;
    }
    while matches!(core.membership_status(), MembershipStatus::Removed { .. }) && core.still_votes()
    {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Prints the result. `setup` is what the next start would find.
fn report(setup: &Setup, outcome: &Outcome) -> anyhow::Result<()> {
    let (me, height) = (setup.settings.raft_id, outcome.height);
    let has_keys = setup
        .installed
        .listed_in(outcome.epochs.newest(), me)
        .is_some();
    if let Some(refusal) = setup
        .refusal(outcome.standing)
        .filter(|_| !outcome.is_recovered)
    {
        ensure!(
            !has_keys,
            "the members have just replaced this node's keys: run this command again to continue with the next keys"
        );
        bail!("the recovery is not finished, because {refusal}");
    }
    let (result, next) = match outcome.standing {
        MembershipStatus::Member | MembershipStatus::NotListed => (
            "may vote and cosign again".to_owned(),
            "start the node as usual".to_owned(),
        ),
        MembershipStatus::KeysReplaced { height } => (
            format!("the members replaced its keys in block {height}"),
            if has_keys {
                "start the node, which switches to its next keys".to_owned()
            } else {
                let next = next_keys::folder(&setup.settings.cosign_key);
                format!("install the new key files in {}, with cairn-node install DIR, and then start the node", next.display())
            },
        ),
        MembershipStatus::Removed { height } => (
            format!("the members removed it in block {height}"),
            if outcome.still_votes {
                "the others may still need its vote: run the node only until its status says to stop it"
            } else {
                "leave the node stopped, and destroy its keys"
            }
            .to_owned(),
        ),
    };
    log::print(format_args!(
        "recovered  member {me} has the ledger up to block {height}, and {result}"
    ));
    log::print(format_args!("next       {next}"));
    Ok(())
}

fn describe(recovery: &Recovery, peers: &Peers, transfer: Option<&str>) -> String {
    let details = match recovery {
        Recovery::Asking(absent) => {
            Vec::from_iter(absent.iter().filter_map(|(id, _)| peers.problem(*id)))
        }
        // A snapshot applies no entries until all of it has arrived.
        Recovery::CatchingUp { .. } => Vec::from_iter(transfer.map(str::to_owned)),
    };
    format!("{recovery}{}", listed(&details))
}

fn listed(details: &[String]) -> String {
    details.iter().flat_map(|it| ["; ", it]).collect()
}

/// The time that the command may wait, and its lines about that.
struct Progress {
    began: Instant,
    limit: Duration,
    reported_at: Instant,
    reported: String,
}

impl Progress {
    fn new(limit_s: Option<u64>) -> Progress {
        Progress {
            began: Instant::now(),
            limit: limit_s.map_or(Duration::MAX, Duration::from_secs),
            reported_at: Instant::now(),
            reported: String::new(),
        }
    }

    /// The time for one round of questions to the members.
    fn round(&self) -> Duration {
        enquiry::USUAL_TIME.min(self.limit)
    }

    /// Prints now and then what the command waits for. Fails once its time is over.
    fn report(&mut self, line: impl FnOnce() -> String) -> anyhow::Result<()> {
        ensure!(
            self.began.elapsed() < self.limit,
            "this node has not recovered within {} s: {}. Run this command again to continue",
            self.limit.as_secs(),
            line()
        );
        if self.reported_at.elapsed() >= REPORT_INTERVAL {
            let line = line();
            if line != self.reported {
                log::print(format_args!("waiting    {line}"));
            }
            (self.reported_at, self.reported) = (Instant::now(), line);
        }
        Ok(())
    }
}
