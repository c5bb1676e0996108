//! Passes admitted entries to the leader's queue: directly if this node leads, or in forwarded
//! batches.
//!
//! Submitting an entry again that is queued or has an outcome succeeds. A rejection has a stable
//! reason. A reason that the entry causes is returned only if no copy that the call has sent can be
//! recorded. If the leader changes, entries that are pending on this node are sent to the new one,
//! except changes of members, which the client's call submits again.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::admission::{self, AdmissionError, Admitted};
use cairn_ledger::data::{map, records};
use cairn_ledger::engine::apply;
use cairn_ledger::runtime::signers;
use cairn_proto::v1::{self, RejectReason};
use cairn_storage::StateStore;
use prost::Message as _;
use tokio::sync::watch;
use tokio::task::JoinError;
use tokio::time::Instant;

use super::member_check;
use super::outbox::Outbox;
use super::recent_reads::RecentReads;
use crate::cosign::Certifier;
use crate::leadership::leadership_transfer::LeadershipTransfer;
use crate::network::Clock;
use crate::peers::log_throttle::{LogThrottle, ProblemKind};
use crate::peers::quorum::Quorum;
use crate::pending::entry::PendingEntry;
use crate::pending::queue::{LONG_PROPOSAL, Queue};
use crate::pending::rejected::{Answer, SubmitRejected};
use crate::pending::tracker::Tracker;
use crate::raft::handle::Leadership;
use crate::raft::presence::Presence;
use crate::threads::Io;

/// Passes entries to the leader.
pub(crate) struct Submitter {
    pub(crate) chain: Arc<Chain>,
    pub(crate) store: Arc<StateStore>,
    pub(crate) reads: RecentReads,
    pub(crate) tracker: Arc<Tracker>,
    pub(crate) queue: Arc<Queue>,
    pub(crate) certifier: Arc<Certifier>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) presence: Presence,
    pub(crate) transfer: Arc<LeadershipTransfer>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) leadership: watch::Receiver<Leadership>,
    pub(crate) stopped: watch::Receiver<Option<String>>,
    pub(crate) quorum: watch::Receiver<Option<Quorum>>,
    pub(crate) deadline: Duration,
    pub(crate) log_throttle: LogThrottle,
    pub(crate) io: Io,
}

/// The pause before entries that a new leader rejected are sent to it again.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// The most forwarded entries that are verified in one batch. Larger batches are hardly faster.
const VERIFIED_AT_ONCE: usize = 512;

impl Submitter {
    /// The edition by which entries are admitted: that of the newest block.
    pub(crate) fn edition(&self) -> u32 {
        // A failed read is ignored here, because apply will fail for the same reason and report it.
        let newest = self.reads.state().ok().and_then(|state| state.edition);
        newest.unwrap_or(self.chain.genesis.rules_version)
    }

    /// Submits entries that this node admitted.
    pub(crate) async fn submit(
        self: &Arc<Self>,
        entries: Vec<Admitted>,
        awaited: bool,
    ) -> Vec<Answer> {
        let count = entries.len();
        let is_stopped = self.stopped.borrow().is_some();
        let lost = self.quorum.borrow().filter(Quorum::is_lost);
        let mut answers = vec![Ok(()); count];
        let mut places = Vec::new();
        let mut pending_entry = Vec::new();
        for (place, entry) in entries.into_iter().enumerate() {
            // Done on this thread: it takes less time than verifying the signature, and than
            // changing the thread.
            let entry = match self.precheck(entry, awaited) {
                Ok(None) => continue,
                // The state of a stopped node is too old to refuse an entry.
                _ if is_stopped => {
                    answers[place..].fill(Err(SubmitRejected::Stopped));
                    break;
                }
                Ok(Some(entry)) => match lost {
                    None => Arc::new(entry),
                    // Without a quorum, the entry could not be committed before the client times out.
                    Some(quorum) => {
                        answers[place..].fill(Err(SubmitRejected::NoQuorum(quorum)));
                        break;
                    }
                },
                Err(rejected) => {
                    answers[place..].fill(Err(rejected));
                    break;
                }
            };
            if !self.tracker.insert(&entry) {
                // The following entries get the same answer, because they may depend on this one.
                answers[place..].fill(Err(SubmitRejected::QueueFull));
                break;
            }
            places.push(place);
            pending_entry.push(entry);
        }
        let results = self.send_with_retries(&pending_entry).await;
        for ((place, entry), answer) in places.into_iter().zip(&pending_entry).zip(results) {
            if answer.is_err_and(|rejected| rejected != SubmitRejected::Unreachable) {
                self.tracker.remove(&entry.admitted.id);
            }
            answers[place] = answer;
        }
        answers
    }

    /// Handles a batch that another member forwarded, because it takes this node for the leader.
    pub(crate) async fn forwarded(
        self: &Arc<Self>,
        from: u64,
        request: &[u8],
    ) -> Result<Bytes, String> {
        let request = v1::ForwardRequest::decode(request).map_err(|error| error.to_string())?;
        let count = request.entries.len();
        if !self.leadership.borrow().leading {
            return Ok(respond(vec![Err(SubmitRejected::NoLeader); count]));
        }
        let term = self.leadership.borrow().term;
        let this = self.clone();
        let queue = move || this.admit_and_queue(from, request, term);
        let answers = self.run_blocking(queue).await;
        Ok(respond(answers.map_err(|error| error.to_string())?))
    }

    /// Runs work on another thread, because verifying the signatures of a batch would delay Raft's
    /// heartbeats.
    pub(super) async fn run_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, JoinError> {
        match self.io {
            Io::Threads => tokio::task::spawn_blocking(work).await,
            Io::Simulated { .. } => Ok(work()),
        }
    }

    /// Queues the entries of a batch. They may have many authors: a rejected entry must not affect
    /// other authors, but later ones of the same author may depend on it.
    fn admit_and_queue(&self, from: u64, request: v1::ForwardRequest, term: u64) -> Vec<Answer> {
        let mut at_fault = HashMap::new();
        let prepare = |admitted: Result<Admitted, AdmissionError>| {
            let admitted = admitted.map_err(|error| {
                self.log_inadmissible(from, &error.to_string());
                SubmitRejected::Invalid
            })?;
            let author = admitted.envelope.author.clone();
            if let Some(rejected) = at_fault.get(&author) {
                return Err(*rejected);
            }
            match self.precheck(admitted, request.awaited) {
                Ok(Some(mut entry)) => {
                    entry.forwarded = true;
                    Ok(Some(Arc::new(entry)))
                }
                Ok(None) => Ok(None),
                Err(rejected) => {
                    at_fault.insert(author, rejected);
                    Err(rejected)
                }
            }
        };
        let admit = |batch: &[v1::SignedEntry]| {
            let read = |signed: &v1::SignedEntry| admission::read(&self.chain, signed.clone());
            admission::verify_all(
                self.edition(),
                &self.chain,
                batch.iter().map(read).collect(),
            )
        };
        let count = request.entries.len();
        let prepared = request
            .entries
            .chunks(VERIFIED_AT_ONCE)
            .flat_map(admit)
            .map(prepare);
        // Verified first, the entries are queued together, and get into one block. Under overload, the work may be in vain.
        if self.queue.bytes() >= LONG_PROPOSAL || self.certifier.progress().tail_too_long() {
            self.push_all(count, prepared, term)
        } else {
            self.push_all(count, Vec::from_iter(prepared).into_iter(), term)
        }
    }

    pub(super) fn log_inadmissible(&self, from: u64, error: &str) {
        if let Some(times) = self.log_throttle.record(from, ProblemKind::Forwarded) {
            tracing::warn!(
                from,
                %error,
                times,
                "a member forwarded an entry that fails admission"
            );
        }
    }

    /// Adds `count` results of [`Submitter::precheck`] to this node's queue. It leads in `term`. After the first entry
    /// without room, none is taken, because it may depend on that one; they get the same answer.
    pub(super) fn push_all(
        &self,
        count: usize,
        entries: impl Iterator<Item = Result<Option<Arc<PendingEntry>>, SubmitRejected>>,
        term: u64,
    ) -> Vec<Answer> {
        let progress = self.certifier.progress();
        let push = |entry: Option<Arc<PendingEntry>>| {
            let Some(entry) = entry else { return Ok(()) };
            member_check::check(
                &entry,
                term,
                &self.certifier,
                &self.presence,
                &self.transfer,
            )?;
            self.queue.push(&entry, term, &progress)
        };
        let mut answers = Vec::with_capacity(count);
        for answer in entries.map(|entry| entry.and_then(push)) {
            answers.push(answer);
            if answer.is_err_and(|why| !why.is_caused_by_entry()) {
                answers.resize(count, answer);
                break;
            }
        }
        self.queue.announce();
        answers
    }

    /// Prepares an entry for the queue. Returns `None` if it has an outcome, and an error if a
    /// block would leave it out, as far as this can be known in advance.
    pub(super) fn precheck(
        &self,
        entry: Admitted,
        awaited: bool,
    ) -> Result<Option<PendingEntry>, SubmitRejected> {
        let is_open = self.awaits_outcome(&entry)?;
        Ok(is_open.then(|| PendingEntry::new(entry, awaited)))
    }

    /// Whether a pending entry still awaits its outcome. Fails if a block would now leave it out.
    pub(super) fn recheck(&self, entry: &PendingEntry) -> Result<bool, SubmitRejected> {
        self.awaits_outcome(&entry.admitted)
    }

    fn awaits_outcome(&self, entry: &Admitted) -> Result<bool, SubmitRejected> {
        // A failed read is ignored here, because apply will fail for the same reason and report it.
        let Ok(state) = self.reads.state() else {
            return Ok(true);
        };
        if matches!(records::entry_outcome(&*state, &entry.id), Ok(Some(_))) {
            return Ok(false);
        }
        let reason = apply::drop_reason(&self.chain, &*state, entry, self.clock.now_ms());
        match reason.ok().flatten() {
            None => Ok(true),
            // `state` is no snapshot. A block may have recorded the entry since the first read.
            Some(_) if matches!(records::entry_outcome(&*self.store, &entry.id), Ok(Some(_))) => {
                Ok(false)
            }
            Some(RejectReason::ApprovalMissing) => {
                Err(member_check::without_approval(entry, &self.store))
            }
            Some(RejectReason::AllowanceSpent) => Err(SubmitRejected::AllowanceSpent),
            Some(RejectReason::SignerUnknown) => Err(SubmitRejected::SignerUnknown),
            Some(RejectReason::EditionTooEarly) => Err(SubmitRejected::EditionTooEarly),
            Some(RejectReason::ApprovalUnexpected) => Err(SubmitRejected::ApprovalUnexpected),
            Some(reason) => Err(SubmitRejected::Rule(reason)),
        }
    }

    /// Whether the refusal of an entry also holds for the copies that other members may have. Other causes can
    /// pass, such as a quota that is used up.
    pub(crate) fn is_refused_for_good(&self, entry: &Admitted) -> bool {
        let has_ended = |signature: &v1::Signature| {
            let key = &signature.public_key;
            let found = map::message::<v1::AuthorKey>(&*self.store, signers::KEY_NAMESPACE, key);
            matches!(found, Ok(Some(key)) if key.ended)
        };
        // No member keeps a copy of a change of members. A replaced or revoked key never signs again.
        let is_lasting = entry.envelope.kind() == v1::EntryKind::MembershipChange
            || entry.signed.signatures.iter().any(has_ended);
        is_lasting && matches!(records::entry_outcome(&*self.store, &entry.id), Ok(None))
    }

    /// Sends pending entries to each new leader, until it has accepted them.
    pub(crate) async fn follow_leader(self: Arc<Self>) {
        let mut leadership = self.leadership.clone();
        while leadership.changed().await.is_ok() {
            if leadership.borrow_and_update().leader.is_none() {
                continue;
            }
            let entries = self.tracker.all().len();
            if entries > 0 {
                tracing::info!(entries, "resubmitting pending entries to the new leader");
            }
            loop {
                let (changes, pending): (Vec<_>, Vec<_>) = (self.tracker.all().into_iter())
                    .partition(|entry| member_check::has_one_sender(entry));
                for change in changes {
                    self.tracker
                        .dropped(&change.admitted.id, &change.admitted.signed_hash());
                }
                if pending.is_empty() {
                    break;
                }
                let answers = self.send_to_leader(&pending).await;
                let mut taken = true;
                for (entry, answer) in pending.iter().zip(answers) {
                    match answer {
                        Ok(()) => {}
                        // The client submits it again, and then gets the reason.
                        Err(rejected) if rejected.is_caused_by_entry() => {
                            self.tracker
                                .dropped(&entry.admitted.id, &entry.admitted.signed_hash());
                        }
                        Err(_) => taken = false,
                    }
                }
                if taken {
                    break;
                }
                // The new leader may not know yet that it leads, or its queue may be full.
                tokio::select! {
                    () = tokio::time::sleep(RETRY_INTERVAL) => {}
                    changed = leadership.wait_for(|now| now.leader.is_none()) => {
                        if changed.is_err() { return }
                        break;
                    }
                }
            }
        }
    }

    /// Waits for a leader, because there is none during an election. Entries are rejected only if
    /// no leader accepted them in time.
    async fn send_with_retries(self: &Arc<Self>, entries: &[Arc<PendingEntry>]) -> Vec<Answer> {
        let until = Instant::now() + self.deadline;
        let mut leadership = self.leadership.clone();
        let mut answers = Vec::with_capacity(entries.len());
        let mut is_retry = false;
        loop {
            leadership.mark_unchanged();
            let rest = &entries[answers.len()..];
            for (entry, answer) in rest.iter().zip(self.send_to_leader(rest).await) {
                // An earlier attempt, or `follow_leader`, may have delivered a copy.
                let is_in_doubt = is_retry
                    && answer.is_err_and(|rejected| rejected.is_caused_by_entry())
                    && !self.is_refused_for_good(&entry.admitted);
                answers.push(if is_in_doubt {
                    Err(SubmitRejected::Unreachable)
                } else {
                    answer
                });
            }
            let taken = answers.iter().take_while(|answer| answer.is_ok()).count();
            let is_retryable = matches!(
                answers.get(taken),
                Some(Err(SubmitRejected::NoLeader | SubmitRejected::Unreachable))
            );
            if !is_retryable || Instant::now() >= until {
                return answers;
            }
            // The member may not know yet that it leads.
            let again = until.min(Instant::now() + RETRY_INTERVAL);
            if let Ok(Err(_)) = tokio::time::timeout_at(again, leadership.changed()).await {
                return answers;
            }
            answers.truncate(taken);
            is_retry = true;
        }
    }
}

fn respond(answers: Vec<Answer>) -> Bytes {
    let reason = |answer: Answer| {
        answer
            .err()
            .map_or("", |rejected| rejected.reason())
            .to_owned()
    };
    let rejected = answers.into_iter().map(reason).collect();
    v1::ForwardResponse { rejected }.encode_to_vec().into()
}
