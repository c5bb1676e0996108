//! Sends entries to the leader, and checks its refusals.
//!
//! A refusal ends an entry's wait only if this node finds the reason itself. Otherwise the entry stays
//! pending, as if the leader had not answered, so no answer lets a leader get rid of it (`overdue`).

use std::collections::HashMap;
use std::sync::Arc;

use super::member_check::has_one_sender;
use super::outbox::{MAX_FORWARD_BYTES, MAX_FORWARD_ENTRIES};
use super::submit::Submitter;
use crate::pending::entry::PendingEntry;
use crate::pending::rejected::{Answer, SubmitRejected};

impl Submitter {
    /// Adds entries to this node's queue if it leads, and otherwise forwards them.
    pub(super) async fn send_to_leader(
        self: &Arc<Self>,
        entries: &[Arc<PendingEntry>],
    ) -> Vec<Answer> {
        let leadership = self.leadership.borrow().clone();
        if leadership.leading {
            let prepared = entries.iter().map(|entry| Ok(Some(entry.clone())));
            return self.push_all(entries.len(), prepared, leadership.term);
        }
        let Some(leader) = leadership.leader else {
            return vec![Err(SubmitRejected::NoLeader); entries.len()];
        };
        let mut answers = Vec::with_capacity(entries.len());
        let mut rest = entries;
        while !rest.is_empty() {
            let mut bytes = 0;
            let fits = rest.iter().take(MAX_FORWARD_ENTRIES).take_while(|entry| {
                bytes += entry.bytes;
                bytes <= MAX_FORWARD_BYTES
            });
            let (batch, later) = rest.split_at(fits.count().max(1));
            answers.extend(self.forward(leader, batch).await);
            if let Some(Err(rejected)) = answers.last()
                && !rejected.is_caused_by_entry()
            {
                let rejected = *rejected;
                answers.resize(entries.len(), Err(rejected));
                break;
            }
            rest = later;
        }
        answers
    }

    async fn forward(self: &Arc<Self>, leader: u64, batch: &[Arc<PendingEntry>]) -> Vec<Answer> {
        let unreachable = || vec![Err(SubmitRejected::Unreachable); batch.len()];
        // A disconnected leader does not answer. There is no reason to wait for it once another one
        // leads.
        let mut leadership = self.leadership.clone();
        let answered = tokio::select! {
            biased;
            answered = self.outbox.send(leader, batch) => answered,
            _ = leadership.wait_for(|now| now.leader != Some(leader)) => None,
        };
        let Some(answers) = answered else {
            return unreachable();
        };
        if answers.iter().all(Result::is_ok) {
            return answers;
        }
        let (this, batch) = (self.clone(), batch.to_vec());
        let confirmed = self.run_blocking(move || this.confirm(&batch, answers));
        confirmed.await.unwrap_or_else(|_| unreachable())
    }

    /// Replaces each refusal of the leader by what this node can confirm.
    fn confirm(&self, batch: &[Arc<PendingEntry>], answers: Vec<Answer>) -> Vec<Answer> {
        let is_overloaded = self.tracker.waiting_time.is_overloaded();
        let tail_too_long = self.certifier.progress().tail_too_long();
        // The leader also refuses an author's entries after a refused one.
        let mut at_fault = HashMap::new();
        let confirmed = |(entry, answer): (&Arc<PendingEntry>, Answer)| {
            let Err(refusal) = answer else { return Ok(()) };
            let own = match refusal {
                _ if has_one_sender(entry) => refusal,
                SubmitRejected::QueueFull if is_overloaded => refusal,
                SubmitRejected::TailTooLong if tail_too_long => refusal,
                _ if !refusal.is_caused_by_entry() => SubmitRejected::Unreachable,
                _ => match at_fault.get(&entry.admitted.envelope.author) {
                    Some(earlier) => *earlier,
                    None => match self.recheck(entry) {
                        Ok(false) => return Ok(()),
                        Ok(true) => SubmitRejected::Unreachable,
                        Err(own) => own,
                    },
                },
            };
            if own.is_caused_by_entry() {
                at_fault.insert(entry.admitted.envelope.author.clone(), own);
            }
            Err(own)
        };
        batch.iter().zip(answers).map(confirmed).collect()
    }
}
