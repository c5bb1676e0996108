//! What the certified states of a lottery say about the times of its entries.
//!
//! A state contains the block times of contributions, of the last batch and of the notary's
//! certificate; from edition 4 on also those of freezes and corrections. The time at which
//! contributions began follows from their close.

use cairn_proto::v1;

use super::Record;
use crate::apps::lottery::recorded::Act;
use crate::apps::lottery::schedule::seed_begins;
use crate::edition;

/// The limits for the time of an entry's block.
#[derive(Debug, Clone, Copy)]
pub(super) struct Moment {
    /// The exact time, if a certified state contains it.
    pub(super) known_ms: Option<u64>,
    /// The latest possible time: neither this entry nor a later one had expired, and no later one
    /// has an earlier known time.
    pub(super) latest_ms: u64,
}

impl<'a> Record<'a> {
    /// The certified state of an attempt.
    pub(super) fn attempt(&self, number: u32) -> Option<&'a v1::LotteryState> {
        let mut all = self.voided.iter().chain([self.state]);
        all.find(|state| state.attempt == number)
    }

    /// What the certified states say about the time of each entry.
    pub(super) fn moments(&self) -> Vec<Moment> {
        let mut latest_ms = self.until_ms;
        let mut completed = 0;
        let mut notices = self.notices();
        let mut moments = Vec::with_capacity(self.entries.len());
        for entry in self.entries.iter().rev() {
            let known_ms = match &entry.act {
                // Only the last batch of an attempt completes it.
                Act::Batch(batch) if completed == batch.attempt => None,
                Act::Batch(batch) => {
                    completed = batch.attempt;
                    self.attempt(batch.attempt).map(|a| a.completed_at_ms)
                }
                Act::Freeze(_) if self.has_notices() => notices.pop(),
                Act::Void(void) if self.has_notices() && void.attempt < self.state.attempt => {
                    notices.pop()
                }
                act => self.time_of(entry.leaf_index, act),
            };
            let known_ms = known_ms.filter(|at| *at > 0);
            latest_ms = known_ms.unwrap_or(latest_ms.min(entry.envelope.not_after_ms));
            moments.push(Moment {
                known_ms,
                latest_ms,
            });
        }
        moments.reverse();
        moments
    }

    /// Whether the states contain the times of freezes, which are also those of voids that began another
    /// attempt.
    fn has_notices(&self) -> bool {
        edition::NOTICE_PERIODS.applies_to(self.state)
    }

    /// These times, oldest first. Each stands for a period that ended with a correction or with its
    /// attempt.
    fn notices(&self) -> Vec<u64> {
        // A lottery that ended without a result is also the last one of its voided attempts.
        let ended = self.voided.iter();
        let ended = ended.filter(|ended| ended.attempt != self.state.attempt);
        let attempts = ended.chain([self.state]);
        let corrections = self.state.corrections.iter().map(|c| c.frozen_at_ms);
        let mut times: Vec<u64> = corrections
            .chain(attempts.map(|a| a.frozen_at_ms))
            .collect();
        times.retain(|at| *at > 0);
        times.sort_unstable();
        times
    }

    fn time_of(&self, leaf_index: u64, act: &Act) -> Option<u64> {
        let rules = self.state.rules.as_ref()?;
        match act {
            Act::Freeze(_) if !rules.with_dice => self.began(1),
            Act::Dice(roll) => self.began(roll.attempt),
            Act::Void(void) if !rules.with_dice => self.began(void.attempt.checked_add(1)?),
            Act::Correction(_) => {
                let mut all = self.state.corrections.iter();
                let found = all.find(|correction| correction.leaf_index == leaf_index)?;
                Some(found.at_ms)
            }
            Act::Contribution(given) => {
                let mut all = self.attempt(given.attempt)?.contributions.iter();
                let found = all.find(|c| c.seed_key == given.seed_key)?;
                Some(found.timestamp_ms)
            }
            Act::Certify(certificate) => Some(self.attempt(certificate.attempt)?.certified_at_ms),
            _ => None,
        }
    }

    /// When the contributions of an attempt began.
    fn began(&self, attempt: u32) -> Option<u64> {
        let state = self.attempt(attempt)?;
        // A postponement moves the close, so from edition 5 on the state has the time itself.
        match state.contributing_since_ms {
            0 => seed_begins(state),
            since_ms => Some(since_ms),
        }
    }
}
