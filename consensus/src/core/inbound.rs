//! Handles requests of other members, for each lane.
//!
//! - A vote request or an append must name its sender as the candidate or leader, and contain
//!   plausible numbers (`peers::message_checks`). An append must fit the log (`raft::follower`).
//! - Leaders whose clocks or timestamps differ too much from this node's time are rejected, so that
//!   they cannot commit.
//! - A deposed leader can neither lead nor ask for votes (`leadership::omission`).
//! - Requests of nodes that are not members (any more) are rejected, so they can neither be elected
//!   nor lead nor cosign.
//! - Until this node knows what it voted for and signed before (`recovery::rollback`), it neither votes nor
//!   acknowledges entries. After a lost disk, it receives the log before that (`recovery::lost_disk`).
//!
//! The transport has authenticated the sender and checked that it may connect.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply::Proposal;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use openraft::EntryPayload;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, VoteRequest};
use prost::Message as _;
use serde::Serialize;

use crate::core::shared::Shared;
use crate::cosign::{GuardState, gossip};
use crate::leadership::lost_leader;
use crate::network::Lane;
use crate::ordering::sequencer::timestamp_of;
use crate::peers::message_checks::configuration::{VoterHistory, has_plausible_nodes};
use crate::peers::message_checks::{Sent, check_sender, clocks};
use crate::peers::request_kind::RequestKind;
use crate::raft::handle::read_state;
use crate::recovery::lost_disk::Recovery;
use crate::stop::StopCause;
use crate::types::{AppendAnswer, LogId, Membership, Types, Vote, VoteMessage, place_of, to_bytes};

/// The most membership changes in one answer. Each has at most 15 kB, and an answer on this lane
/// may have 256 KiB. A member that needs more asks again.
const MAX_CHANGES: usize = 16;

/// The response to votes, appends and snapshots until the rollback check has passed (`recovery::rollback`).
const NOT_READY: &str =
    "not ready: this node is waiting for the other members to respond to its rollback check";

/// The same response of a node that recovers.
const RECOVERING: &str = "not ready: this node is recovering from a lost disk";

/// Fails unless this node votes and cosigns, or recovers and is at a step that `allows` the request.
fn check_ready(shared: &Shared, allows: impl FnOnce(&Recovery) -> bool) -> Result<(), String> {
    if *shared.ready.borrow() {
        return Ok(());
    }
    match shared.rollback_check.recovery.borrow().as_ref().map(allows) {
        Some(true) => Ok(()),
        Some(false) => Err(RECOVERING.to_owned()),
        None => Err(NOT_READY.to_owned()),
    }
}

fn is_catching_up(recovery: &Recovery) -> bool {
    matches!(recovery, Recovery::CatchingUp { .. })
}

/// The answer of a node that has stopped taking part.
fn stopped_for(shared: &Shared) -> String {
    match shared.stopped.cause() {
        Some(StopCause::DiskFull) => "its node has stopped taking part: the disk is full",
        _ => "its node has stopped taking part; its log says why",
    }
    .to_owned()
}

pub(crate) async fn handle(
    shared: &Shared,
    from: u64,
    lane: Lane,
    request: Bytes,
) -> Result<Bytes, String> {
    // A removed member may still have to vote for the configuration without it, and the node of a
    // prepared change has to catch up. Both may send the requests that they need at startup.
    if lane == Lane::Control {
        match RequestKind::split(&request) {
            Some((RequestKind::RollbackCheck, _)) => return rollback_check(shared, from).await,
            Some((RequestKind::Epochs, body)) if is_known(shared, from) => {
                return epochs(shared, &body);
            }
            _ => {}
        }
    }
    // A newcomer and the member that it replaces are never members at the same time.
    if let Some((RequestKind::Certificates, body)) = RequestKind::split(&request)
        && lane == Lane::Snapshot
        && is_known(shared, from)
    {
        check_ready(shared, |_| false)?;
        return shared.certificate_sync.handle(from, &body).await;
    }
    if !shared.epochs.get().has(from) {
        // It was removed and its node still runs, or it is a new member that this node does not know yet.
        return Err(format!("{from} is not a member, as far as this node knows"));
    }
    match lane {
        Lane::Forward => shared.submitter.forwarded(from, &request).await,
        Lane::Snapshot => {
            // The requests of Raft's transfer begin with a smaller number.
            if let Some((RequestKind::State, body)) = RequestKind::split(&request) {
                return shared.state_sender.handle(from, &body).await;
            }
            check_ready(shared, is_catching_up)?;
            shared.checks.deposed.check(from)?;
            shared.receiver.handle(from, request).await
        }
        Lane::Control | Lane::Append => {
            let (kind, body) = RequestKind::split(&request).ok_or("unknown request type")?;
            if kind.claims_leadership() {
                shared.checks.deposed.check(from)?;
            }
            match kind {
                RequestKind::Append => append(shared, from, &body).await,
                RequestKind::Vote | RequestKind::PreVote => vote(shared, from, kind, &body).await,
                RequestKind::TransferLeader => transfer(shared, from, &body).await,
                RequestKind::Cosignature => cosignature(shared, from, body),
                RequestKind::Epochs => epochs(shared, &body),
                RequestKind::RollbackCheck => rollback_check(shared, from).await,
                RequestKind::TreeHead => tree_head(shared, &body),
                RequestKind::Cosignatures => cosignatures(shared, &body),
                RequestKind::SignedHeight => signed_height(shared),
                RequestKind::Overdue => shared.submitter.passed_on(from, body).await,
                RequestKind::Accusation => shared.omission.accused_by(from, &body),
                RequestKind::State | RequestKind::Certificates => {
                    Err("that request belongs on the snapshot lane".to_owned())
                }
            }
        }
    }
}

/// Whether `node` is a member, was one, or will be one by the prepared change.
fn is_known(shared: &Shared, node: u64) -> bool {
    let reachable = shared.reachable.borrow().clone();
    shared.epochs.get().had(node)
        || reachable
            .members
            .iter()
            .any(|member| member.raft_id == node)
}

async fn append(shared: &Shared, from: u64, body: &Bytes) -> Result<Bytes, String> {
    check_ready(shared, is_catching_up)?;
    // Long payloads are not copied, so the message stays in memory as long as one of its blocks.
    let Sent {
        sent_ms,
        mut request,
    }: Sent<AppendEntriesRequest<Types>> = shared.checks.read(from, body)?;
    check_sender(&request.vote, from, true)?;
    let (mut newest, mut voters, mut unexpected) = (None, None, None);
    for entry in &request.entries {
        match &entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Normal(payload) => {
                newest = newest.max(Some(proposal_timestamp(shared, &payload.0)?))
            }
            EntryPayload::Membership(next) => {
                if unexpected.is_none() && !comes_next(shared, entry.log_id, next, voters) {
                    unexpected = Some(next.to_string());
                }
                voters = Some(next.get_joint_config());
            }
        }
    }
    let (leader, now_ms) = ((from, request.vote.leader_id.term), shared.checks.now_ms());
    let known = || {
        shared
            .certifier
            .latest_timestamp_ms(shared.clock.latest_ms())
    };
    let checked = (shared.fast_clock_leaders).check(leader, (sent_ms, newest), now_ms, known);
    shared.checks.observe_clock(from, checked)?;
    shared.checks.observe_term(from, leader.1)?;
    end_disputed_term(shared, leader).await;
    let Some(unexpected) = unexpected else {
        let last = request.entries.last().map(|entry| entry.log_id);
        let (last, committed) = (last.or(request.prev_log_id), request.leader_commit);
        let appended = shared.follower.append(request).await;
        if appended == Ok(AppendAnswer::Success) {
            check_ready(shared, |recovery| recovery.may_acknowledge(last, committed))?;
        }
        return answer(appended);
    };
    // A leader that probes for the end of this node's log sends entries from anywhere in its own, and
    // these may be several membership changes ahead. It needs a log conflict as the response, not a
    // rejection.
    request.entries.clear();
    request.leader_commit = None;
    let probed = shared.follower.append(request).await;
    if matches!(probed, Ok(AppendAnswer::Conflict)) {
        return answer(probed);
    }
    shared.epochs.request_from(from);
    let why = format!("{unexpected}, which matches no membership change that this node knows");
    Err(shared.checks.reject(from, why))
}

/// Starts a new term, because two members claim to lead in the current one. One of them lies, and
/// Raft would follow the first one for the rest of the term.
async fn end_disputed_term(shared: &Shared, (from, term): (u64, u64)) {
    let follows = {
        let metrics = shared.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics
            .current_leader
            .filter(|_| metrics.current_term == term)
    };
    let Some(other) = follows.filter(|known| ![from, shared.checks.me].contains(known)) else {
        return;
    };
    // An election would be a vote of this node.
    if *shared.ready.borrow() && shared.checks.may_end_dispute() {
        tracing::warn!(
            term,
            one = other,
            other = from,
            "two members claim to be leader in one term"
        );
        // If Raft has ended, this is reported elsewhere.
        let _ = shared.raft.trigger().elect(false).await;
    }
}

/// The timestamp of a proposal. `Err`: no honest leader makes such a proposal. What a majority
/// rejects here is never committed.
fn proposal_timestamp(shared: &Shared, proposal: &Bytes) -> Result<u64, String> {
    // In canonical encoding, each field occurs once and in order, so the first field is the
    // timestamp.
    canonical::check::<v1::Proposal>(proposal).map_err(|error| error.to_string())?;
    let most = shared.chain.limits().max_block_entries as usize;
    let entries = Proposal::count_entries(proposal);
    if entries > most {
        return Err(format!(
            "a proposal has {entries} entries, and the limit for a block is {most}"
        ));
    }
    Ok(timestamp_of(proposal))
}

/// Whether a configuration may follow the previous one in the same request or, for the first
/// one, one that this node has. Both the committed and the newest one of this node are allowed,
/// because another leader may replace the newest one.
fn comes_next(
    shared: &Shared,
    at: LogId,
    next: &Membership,
    before: Option<&Vec<BTreeSet<u64>>>,
) -> bool {
    let epochs = shared.epochs.get();
    let path = VoterHistory::of(&epochs);
    let newest = shared
        .raft
        .metrics()
        .borrow_watched()
        .membership_config
        .clone();
    let applied = shared.receiver.applier.position();
    let is_here = applied.last_applied >= Some(at) || *newest.log_id() == Some(at);
    let follows = |now: &Vec<BTreeSet<u64>>| path.steps(now, next.get_joint_config());
    let here = [&*newest, &applied.membership].map(|stored| stored.membership().get_joint_config());
    let follows = is_here || before.map_or_else(|| here.into_iter().any(follows), follows);
    follows && has_plausible_nodes(next, &epochs)
}

async fn vote(
    shared: &Shared,
    from: u64,
    kind: RequestKind,
    body: &Bytes,
) -> Result<Bytes, String> {
    check_ready(shared, |_| false)?;
    let Sent { sent_ms, request }: Sent<VoteMessage> = shared.checks.read(from, body)?;
    check_sender(&request.vote, from, false)?;
    let checked = clocks::check(sent_ms, shared.checks.now_ms());
    shared.checks.observe_clock(from, checked)?;
    // A transfer ends a leadership that others still follow. It is accepted only from a member to
    // which this node handed over leadership itself. Other nodes are informed by the leader.
    let term = request.vote.leader_id.term;
    let is_transfer = request.is_transfer && shared.transfer.is_successor(from, term);
    let mut request = VoteRequest::new(request.vote, request.last_log_id);
    request.leadership_transfer_from =
        is_transfer.then(|| Vote::new_committed(term - 1, shared.me));
    let transferred_term = shared.transferred_term.load(Ordering::Relaxed);
    if !is_transfer
        && let Some(refusal) =
            lost_leader::refusal(&shared.raft, transferred_term, shared.links.limits).await
    {
        return answer::<_, String>(Ok(refusal));
    }
    if kind == RequestKind::PreVote {
        return answer(shared.raft.pre_vote(request).await);
    }
    shared.checks.observe_term(from, term)?;
    answer(shared.raft.vote(request).await)
}

async fn transfer(shared: &Shared, from: u64, body: &Bytes) -> Result<Bytes, String> {
    check_ready(shared, |_| false)?;
    let Sent { request, .. }: Sent<TransferLeaderRequest<Types>> =
        shared.checks.read(from, body)?;
    check_sender(request.from_leader(), from, true)?;
    let term = request.from_leader().leader_id.term;
    shared.transferred_term.store(term, Ordering::Relaxed);
    answer(shared.raft.handle_transfer_leader(request).await)
}

fn cosignature(shared: &Shared, from: u64, body: Bytes) -> Result<Bytes, String> {
    // Copied, because a stored notice would otherwise keep the whole message in memory.
    let notice = v1::CosignatureNotice::decode(&body[..]).map_err(|error| error.to_string())?;
    if Hash::from_slice(&notice.header_hash).is_none() {
        return Err("a header hash must have 32 bytes".to_owned());
    }
    shared.links.heights.heard(from, notice.height);
    match shared.certifier.receive(from, &notice) {
        // A node that takes no part returns an error, because members that answer are counted as available.
        Ok(_) if shared.stopped.cause().is_some() => Err(stopped_for(shared)),
        Ok(mut answer) => {
            check_ready(shared, |_| false)?;
            answer.keys = Some(shared.submitter.presence.own_keys.clone());
            Ok(answer.encode_to_vec().into())
        }
        Err(error) => {
            gossip::stop(&shared.stopped, &error);
            Err(stopped_for(shared))
        }
    }
}

/// The answer to a member that lacks cosignatures: those that this node has, and the members that
/// it reaches.
fn cosignatures(shared: &Shared, body: &[u8]) -> Result<Bytes, String> {
    let request = v1::CosignaturesRequest::decode(body).map_err(|error| error.to_string())?;
    let hash = Hash::from_slice(&request.header_hash).ok_or("a header hash must have 32 bytes")?;
    let answer = v1::CosignaturesResponse {
        cosignatures: shared.certifier.cosignatures_of(request.height, &hash),
        reached: shared.links.reached().into_iter().collect(),
    };
    Ok(answer.encode_to_vec().into())
}

fn epochs(shared: &Shared, body: &[u8]) -> Result<Bytes, String> {
    let request = v1::EpochsRequest::decode(body).map_err(|error| error.to_string())?;
    let epochs = shared.epochs.get();
    let changes = epochs.changes_after(request.known_epoch).iter();
    let answer = v1::EpochsResponse {
        epoch_changes: changes.take(MAX_CHANGES).cloned().collect(),
    };
    Ok(answer.encode_to_vec().into())
}

/// The response to another member's read barrier.
fn signed_height(shared: &Shared) -> Result<Bytes, String> {
    let height = shared.read_barrier.signed_height();
    let height = height.ok_or("this node does not cosign at present")?;
    Ok(Bytes::copy_from_slice(&height.to_be_bytes()))
}

/// This member's signatures of the log at a certified header.
fn tree_head(shared: &Shared, body: &[u8]) -> Result<Bytes, String> {
    if shared.rollback_check.recovery.borrow().is_some() {
        return Err(RECOVERING.to_owned());
    }
    if shared.stopped.cause().is_some() {
        return Err(stopped_for(shared));
    }
    let request = v1::TreeHeadRequest::decode(body).map_err(|error| error.to_string())?;
    let signed = shared.cosigner.sign_tree_head(request.height);
    let signed = signed.map_err(|error| error.to_string())?;
    let signed = signed
        .ok_or_else(|| format!("this node has no certificate for block {}", request.height))?;
    Ok(signed.encode_to_vec().into())
}

/// What this node knows of the cosignatures and terms of `from`.
async fn rollback_check(shared: &Shared, from: u64) -> Result<Bytes, String> {
    if !is_known(shared, from) {
        return Err(format!(
            "{from} never was a member, as far as this node knows"
        ));
    }
    // A node that met another history has an intact disk, and may be the only one that can show who caused it.
    // One that was resumed on a copy must not keep the third member waiting: only if that one takes part do the
    // others see both histories.
    let cause = shared.stopped.cause();
    let is_copy = matches!(
        shared.cosigner.signer.guard_state(),
        GuardState::ResumedOnCopy { .. }
    );
    if !is_copy && cause.is_some_and(|cause| cause != StopCause::Diverged) {
        return Err(stopped_for(shared));
    }
    // Read before the log, so that the log has their blocks.
    let (is_ready, signed) = (*shared.ready.borrow(), shared.cosigner.signer.last_signed());
    let cosigned = shared.certifier.observed(from);
    let read = read_state(&shared.raft, |state| {
        let configurations = [
            state.membership_state.committed(),
            state.membership_state.effective(),
        ];
        let voters: Vec<u64> = configurations
            .iter()
            .flat_map(|it| it.voter_ids())
            .collect();
        (
            state.vote_ref().leader_id.term,
            state.log_ids.last().map(place_of),
            voters,
        )
    });
    let (term, last, voters) = match cause {
        None => read.await.map_err(|error| error.to_string())?,
        Some(_) => (
            shared.raft.metrics().borrow_watched().current_term,
            None,
            Vec::new(),
        ),
    };
    let epochs = shared.epochs.get();
    // A recovering node asks only members. A voter that is none may have entries that they lack.
    let last = last.filter(|_| is_ready && voters.iter().all(|id| epochs.has(*id)));
    let answer = v1::RollbackCheckResponse {
        cosigned,
        cosigned_at_start: shared.certifier.observed_at_start(from),
        term,
        epoch: epochs.newest().epoch,
        raft_id: from,
        recovering: is_copy || shared.rollback_check.recovery.borrow().is_some(),
        progress: last.map(|last| v1::MemberProgress {
            log_term: last.term,
            log_index: last.index,
            signed_height: signed.map_or(0, |signed| signed.height),
            signed_hash: signed
                .map(|signed| signed.hash.to_bytes())
                .unwrap_or_default(),
        }),
    };
    Ok(answer.encode_to_vec().into())
}

fn answer<A: Serialize, E: std::fmt::Display>(result: Result<A, E>) -> Result<Bytes, String> {
    let answer = result.map_err(|error| error.to_string())?;
    to_bytes(&answer).map_err(|error| error.to_string())
}
