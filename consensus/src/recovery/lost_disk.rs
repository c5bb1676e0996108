//! Brings a member back under its own number, after it has lost its log, its votes and its sign guard.
//!
//! 1. The operator confirms that the old node is off, and [`begin`] marks the empty Raft database.
//! 2. Every other member reports its term, the end of its log, and the header that it signed last.
//!    All of them must take part, so none is recovering itself.
//! 3. The node follows a leader of at least the highest term. It does not vote or sign, and acknowledges
//!    only what is committed without it, until its log reaches the most advanced of the reported ones.
//! 4. Once it has applied that log, and has every reported header, it restores its sign guard, removes
//!    the mark, and takes part.
//!
//! After an interruption, it begins again with step 2. `docs/internals/decisions.md` says why this is safe.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::data::policy;
use cairn_ledger::engine::apply::Place;
use cairn_ledger::governance::epochs::{Epochs, NodeKeys};
use cairn_ledger::governance::members;
use cairn_proto::v1;
use cairn_storage::{Disk, LogError, LogStore, Slot};
use openraft::async_runtime::watch::WatchReceiver as _;

use super::participation::{Failure, RollbackCheck, needed};
pub use super::progress::{Absence, Recovery};
use super::survey::Survey;
use crate::cosign::{CosignError, GuardState, others};
use crate::types::log_id;

/// The interval at which the progress is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// What a node's Raft database holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RaftContent {
    /// No node has taken part with it, or its recovery is not finished.
    Unused,
    /// Votes and signatures, but its node has stopped for good, because a member showed a later cosignature.
    Outdated,
    /// Votes and signatures against which nothing speaks.
    InUse,
}

/// Reads the Raft database of a stopped node.
pub fn inspect(raft: Arc<dyn Disk>) -> Result<RaftContent, LogError> {
    content(&LogStore::open(raft)?)
}

fn content(log: &LogStore) -> Result<RaftContent, LogError> {
    let is_used = log.get_meta(Slot::Vote)?.is_some() || log.get_meta(Slot::SignGuard)?.is_some();
    let guard = GuardState::read(log)?;
    Ok(if !is_used || guard == GuardState::Recovering {
        RaftContent::Unused
    } else if guard.check().is_err() {
        RaftContent::Outdated
    } else {
        RaftContent::InUse
    })
}

/// Marks the Raft database of a stopped node, so that the node recovers when it starts. Returns false,
/// and changes nothing, if a node has taken part with this database.
pub fn begin(raft: Arc<dyn Disk>) -> Result<bool, LogError> {
    let log = LogStore::open(raft)?;
    if content(&log)? != RaftContent::Unused {
        return Ok(false);
    }
    GuardState::Recovering.write(&log).map(|()| true)
}

/// Judges by the `answers` of the members to a node that has not begun its recovery, so that it gives up no data in
/// vain. Returns whose answers are missing, if any are. The recovery checks all of this again.
pub fn missing_answers(
    epochs: &Epochs,
    node: &NodeKeys,
    answers: &BTreeMap<u64, v1::RollbackCheckResponse>,
) -> Result<Option<Recovery>, Refusal> {
    let others = Vec::from_iter(others(epochs, node.raft_id));
    check_conditions(epochs, node, (answers.len(), others.len()))?;
    // A member that was restarted may become ready only once this node answers it, so that is not required.
    let absence = |id| match answers.get(&id) {
        None => Some((id, Absence::Silent)),
        Some(answer) => answer.recovering.then_some((id, Absence::Recovering)),
    };
    let absent = Vec::from_iter(others.into_iter().filter_map(absence));
    Ok((!absent.is_empty()).then_some(Recovery::Asking(absent)))
}

/// Checks keys and policy, once enough of the others were `heard`. Before, the present members may be unknown.
fn check_conditions(
    epochs: &Epochs,
    node: &NodeKeys,
    (heard, others): (usize, usize),
) -> Result<(), Refusal> {
    if heard < needed(others) {
        return Ok(());
    }
    if !node.is_in(epochs.newest()) {
        return Err(Refusal::NotListed(node.raft_id));
    }
    check_policy(epochs.newest(), node.raft_id)
}

/// Why a member cannot return in this way.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages say it")]
pub enum Refusal {
    #[error(
        "member {me} cannot return safely under the policy of epoch {epoch}, {threshold} of {members}: it has lost \
         the record of what it signed, so one dishonest institution could get a second history certified. Have the \
         members replace it. If they cannot certify without it, perform a disaster recovery from a backup \
         (docs/operate/troubleshooting.md, A member is lost)"
    )]
    Policy {
        me: u64,
        epoch: u64,
        threshold: u32,
        members: usize,
    },
    #[error(
        "the members do not list member {0} with this node's keys: point network_key and cosign_key at the keys that cairn member list shows"
    )]
    NotListed(u64),
    #[error(
        "member {member} reports a signed block {height} that the leader's history lacks, so one of them is faulty or \
         dishonest (docs/operate/troubleshooting.md, A member signed two histories)"
    )]
    OtherHistory { member: u64, height: u64 },
    #[error(
        "the leader's history lacks the certified change of members in block {0}, so the leader is faulty or dishonest \
         (docs/operate/troubleshooting.md, A member signed two histories)"
    )]
    OtherChange(u64),
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Failure {
        Failure::Refused(refusal.to_string())
    }
}

/// Returns when the node takes part.
pub(super) async fn run(check: &RollbackCheck) -> Result<(), Failure> {
    tracing::info!("recovering from a lost disk; this node does not vote or cosign yet");
    let survey = ask_all(check).await?;
    let term = survey.term();
    check.skip_terms(term).await?;

    let reported = survey
        .answers
        .values()
        .filter_map(|answer| answer.progress.as_ref());
    let (log_term, index) = reported
        .map(|it| (it.log_term, it.log_index))
        .max()
        .unwrap_or_default();
    let target = Place {
        term: log_term,
        index,
    };
    loop {
        let applied = check.raft.metrics().borrow_watched().last_applied;
        let index = applied.map_or(0, |applied| applied.index);
        check.recovery.send_replace(Some(Recovery::CatchingUp {
            target,
            applied: index,
        }));
        if applied >= Some(log_id(target)) {
            break;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }

    for (&member, answer) in &survey.answers {
        let own = answer
            .cosigned
            .iter()
            .map(|it| (it.height, &it.header_hash));
        let theirs = answer
            .progress
            .iter()
            .map(|it| (it.signed_height, &it.signed_hash));
        for (height, hash) in own.chain(theirs).filter(|(_, hash)| !hash.is_empty()) {
            if check
                .cosigner
                .signer
                .hash_at(height)?
                .is_none_or(|ours| ours.to_bytes() != hash)
            {
                return Err(Refusal::OtherHistory { member, height }.into());
            }
        }
    }
    reach_newest_change(check).await?;
    let recorded = members::newest(check.cosigner.certifier.store()).map_err(CosignError::from)?;
    recorded.map_or(Ok(()), |set| check_recorded(&set, check.checks.me))?;

    check.cosigner.signer.restore_guard()?;
    check.take_part(term).await?;
    check.recovery.send_replace(None);
    tracing::info!(took = ?check.started.elapsed(), "recovered; this node votes and cosigns");
    Ok(())
}

/// Waits for the block of the newest certified change of members. On a history without it, this node would sign in an
/// earlier epoch, whose policy it has not checked, and whose members it may not have asked.
async fn reach_newest_change(check: &RollbackCheck) -> Result<(), Failure> {
    let epochs = check.cosigner.epochs.get();
    let change = epochs
        .changes_after(0)
        .last()
        .and_then(|it| it.checkpoint.as_ref());
    let Some(change) = change.and_then(|it| epochs.certify(it).ok()) else {
        return Ok(());
    };
    let height = change.header().height;
    loop {
        match check.cosigner.signer.hash_at(height)? {
            Some(ours) if ours == change.header_hash() => return Ok(()),
            Some(_) => return Err(Refusal::OtherChange(height).into()),
            None => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

/// Waits until all other members have said how far they are.
async fn ask_all(check: &RollbackCheck) -> Result<Survey<'_>, Failure> {
    let (mut survey, mut heard) = (Survey::new(check), BTreeMap::new());
    loop {
        let unanswered = survey.unanswered();
        let epochs = check.cosigner.epochs.get();
        let counts = (heard.len(), survey.others().len());
        check_conditions(&epochs, &check.node_keys, counts)?;
        if unanswered.is_empty() {
            return Ok(survey);
        }
        let absence = |id| (id, heard.get(&id).copied().unwrap_or(Absence::Silent));
        check.recovery.send_replace(Some(Recovery::Asking(
            unanswered.into_iter().map(absence).collect(),
        )));
        let Some((member, answer)) = survey.next().await? else {
            continue;
        };
        heard.insert(
            member,
            if answer.recovering {
                Absence::Recovering
            } else {
                Absence::NotReady
            },
        );
        if !answer.recovering && answer.progress.is_some() {
            survey.answers.insert(member, answer);
        }
    }
}

/// Whether `member` can recover now, but no longer once the change to `next` is recorded.
pub(crate) fn is_prevented_by(current: &v1::MemberSet, next: &v1::MemberSet, member: u64) -> bool {
    check_policy(current, member).is_ok() && check_recorded(next, member).is_err()
}

/// A dishonest member may hide the certificate of a recorded change, and what the old node signed after it.
/// With `detect_only`, the offices have accepted that risk, and the change waits for this very node.
fn check_recorded(set: &v1::MemberSet, me: u64) -> Result<(), Refusal> {
    if set.policy.is_some_and(|policy| policy.detect_only) {
        return Ok(());
    }
    check_policy(set, me)
}

fn check_policy(set: &v1::MemberSet, me: u64) -> Result<(), Refusal> {
    let is_listed = set.members.iter().any(|member| member.raft_id == me);
    if !is_listed || policy::is_safe_without(set, me) {
        return Ok(());
    }
    Err(Refusal::Policy {
        me,
        epoch: set.epoch,
        threshold: set.policy.unwrap_or_default().threshold,
        members: set.members.len(),
    })
}
