//! What a client is told about an entry that it submits.
//!
//! The node's API and the simulator both call these functions, and only translate the result. Three rules hold:
//!
//! - An entry that is in a block has its outcome reported, whatever would refuse the entry now.
//! - An outcome counts only when its block has reached the state that the client waits for.
//! - A refusal is final only if no copy of the entry that this call has sent can still be recorded.
//!
//! A refusal says nothing about the copies that earlier calls have sent. The client has to remember those.

use std::time::Duration;

use cairn_ledger::data::admission::Admitted;
use cairn_ledger::data::state::StateError;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryState, WaitFor};
use tokio::time::{Instant, timeout_at};

use super::Core;
use crate::peers::quorum::Quorum;
use crate::pending::rejected::SubmitRejected;

/// The pause before a full queue is tried again for a stream. The client notices it as back-pressure.
const QUEUE_FULL_DELAY: Duration = Duration::from_millis(20);

/// The status of an entry on this node.
#[derive(Debug, Clone, PartialEq)]
pub struct EntryReport {
    /// The status, without the details of a rejection.
    pub status: v1::EntryStatus,
    /// The details of a rejection, if this node computed the block while the client was waiting.
    pub details: Option<String>,
}

/// How a submission has ended.
#[derive(Debug, Clone, PartialEq)]
pub enum SubmitOutcome {
    /// The entry is accepted or rejected, and its block has reached the awaited state.
    Reached(EntryReport),
    /// The entry had not reached the awaited state when the wait ended. The outcome is unknown.
    NotReached(EntryReport),
    /// The entry is refused, and nothing that this call has sent can be recorded.
    Refused(SubmitRejected),
    /// The entry was queued, and would now be refused for a reason that can pass. The outcome is unknown, because
    /// another member may still have a copy.
    Dropped(SubmitRejected),
    /// The node cannot get the entry into a block now. The outcome is unknown.
    Unavailable(SubmitRejected),
}

impl Core {
    /// Queues an entry unless it is recorded, and waits for its outcome until `deadline` at the latest.
    pub async fn submit_and_wait(
        &self,
        entry: &Admitted,
        wait_for: WaitFor,
        deadline: Instant,
    ) -> Result<SubmitOutcome, StateError> {
        match self.queue_until(entry, wait_for, deadline).await {
            Ok(()) => self.outcome(entry, wait_for, deadline).await,
            Err(rejected) => Ok(first_refusal(rejected)),
        }
    }

    /// Queues entries in order, and retries until `deadline` while the leader cannot take them. Returns how many
    /// are queued or recorded. If that is not all of them, also returns the outcome of the next entry.
    pub async fn queue_in_order(
        &self,
        entries: &[Admitted],
        wait_for: WaitFor,
        deadline: Instant,
    ) -> (usize, Option<SubmitOutcome>) {
        let mut queued = 0;
        let mut is_retry = false;
        loop {
            let answers = self.submit(entries[queued..].to_vec(), wait_for).await;
            queued += answers.iter().take_while(|answer| answer.is_ok()).count();
            let Some(rejected) = answers.into_iter().find_map(Result::err) else {
                return (queued, None);
            };
            let is_hopeless = rejected.is_caused_by_entry()
                || matches!(
                    rejected,
                    SubmitRejected::NoQuorum(_) | SubmitRejected::Stopped
                );
            if is_hopeless || Instant::now() > deadline {
                let outcome = if is_retry {
                    self.later_refusal(&entries[queued], rejected)
                } else {
                    first_refusal(rejected)
                };
                return (queued, Some(outcome));
            }
            is_retry = true;
            tokio::time::sleep(QUEUE_FULL_DELAY).await;
        }
    }

    /// Waits for the outcome of an entry that is queued or recorded, until `deadline` at the latest.
    pub async fn outcome(
        &self,
        entry: &Admitted,
        wait_for: WaitFor,
        deadline: Instant,
    ) -> Result<SubmitOutcome, StateError> {
        let outcome = self.wait_for_state(&entry.id, wait_for, deadline).await?;
        let is_dropped = matches!(
            &outcome,
            SubmitOutcome::NotReached(report) if report.status.state() == EntryState::Unknown
        );
        if !is_dropped {
            return Ok(outcome);
        }
        // A block has omitted the entry. Submitting the entry again returns the reason.
        match self.queue_until(entry, wait_for, deadline).await {
            Ok(()) => self.wait_for_state(&entry.id, wait_for, deadline).await,
            Err(rejected) => Ok(self.later_refusal(entry, rejected)),
        }
    }

    /// If the leader has not responded by `deadline`, the entry stays pending.
    async fn queue_until(
        &self,
        entry: &Admitted,
        wait_for: WaitFor,
        deadline: Instant,
    ) -> Result<(), SubmitRejected> {
        let answers = timeout_at(deadline, self.submit(vec![entry.clone()], wait_for)).await;
        answers.unwrap_or_default().into_iter().collect()
    }

    /// The outcome of a refusal that follows an attempt which may have reached a leader.
    fn later_refusal(&self, entry: &Admitted, rejected: SubmitRejected) -> SubmitOutcome {
        let submitter = &self.shared.submitter;
        if rejected.is_caused_by_entry() && !submitter.is_refused_for_good(entry) {
            return SubmitOutcome::Dropped(rejected);
        }
        first_refusal(rejected)
    }

    /// Ends early if the entry is in no block and too few members respond, or if this node has stopped.
    async fn wait_for_state(
        &self,
        id: &Hash,
        wait_for: WaitFor,
        deadline: Instant,
    ) -> Result<SubmitOutcome, StateError> {
        let deadline = if self.shared.stopped.cause().is_some() {
            Instant::now()
        } else {
            deadline
        };
        let mut quorum = self.quorum();
        let is_lost = |quorum: &Option<Quorum>| quorum.is_some_and(|quorum| quorum.is_lost());
        let decided = tokio::select! {
            biased;
            decided = self.wait_for_details(id, wait_for, deadline) => Some(decided?),
            Ok(_) = quorum.wait_for(is_lost) => None,
        };
        let (status, details) = match decided {
            Some(decided) => decided,
            None => {
                let (status, _) = self.wait_for_details(id, wait_for, Instant::now()).await?;
                let lost = quorum.borrow().filter(Quorum::is_lost);
                if let Some(lost) = lost.filter(|_| status.height == 0) {
                    return Ok(SubmitOutcome::Unavailable(SubmitRejected::NoQuorum(lost)));
                }
                self.wait_for_details(id, wait_for, deadline).await?
            }
        };
        let is_reached = match status.state() {
            EntryState::Certified => true,
            EntryState::Committed => wait_for == WaitFor::Committed,
            // A disaster recovery can still drop a block that is not certified.
            EntryState::Rejected => {
                wait_for == WaitFor::Committed
                    || self.is_certified_by(status.height, deadline).await
            }
            EntryState::Unspecified | EntryState::Unknown | EntryState::Pending => false,
        };
        let report = EntryReport { status, details };
        Ok(if is_reached {
            SubmitOutcome::Reached(report)
        } else {
            SubmitOutcome::NotReached(report)
        })
    }

    /// Whether the block at `height` is certified by `deadline`.
    async fn is_certified_by(&self, height: u64, deadline: Instant) -> bool {
        let mut certified = self.certified();
        let covered = certified.wait_for(|newest| {
            newest
                .as_ref()
                .is_some_and(|newest| newest.header().height >= height)
        });
        matches!(timeout_at(deadline, covered).await, Ok(Ok(_)))
    }
}

/// The outcome of a refusal of a call's first attempt.
fn first_refusal(rejected: SubmitRejected) -> SubmitOutcome {
    if rejected.is_caused_by_entry() {
        SubmitOutcome::Refused(rejected)
    } else {
        SubmitOutcome::Unavailable(rejected)
    }
}
