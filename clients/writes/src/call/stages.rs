//! Decides what follows when a stage has no task left.

use std::collections::BTreeSet;

use cairn_ledger::apps::kv::confusable::Search;
use cairn_ledger::apps::kv::decide::{self, Outcome};
use cairn_ledger::apps::kv::guessable;
use cairn_proto::v1::RejectReason;

use super::{MAX_IN_PROGRESS, Progress, PutCall, Stage, Task};
use crate::options::Goal;
use crate::report::{PutError, Row};

impl PutCall<'_> {
    /// Queues further tasks, or begins the next stage.
    pub(super) fn advance(&mut self, now_ms: u64) -> Result<(), PutError> {
        match self.stage {
            Stage::Identifying => self.begin_plan(),
            Stage::Planning => self.complete_plan()?,
            Stage::CheckingNames => self.carry_out_plan(now_ms)?,
            Stage::Recording => self.complete_recording(),
            Stage::Finished => {}
        }
        Ok(())
    }

    /// Whether a refused row keeps all others from being recorded.
    pub(super) fn is_stopped(&self) -> bool {
        let is_all_or_nothing = self.is_all_or_nothing();
        self.rows.iter().any(|row| {
            let outcome = row.decision.outcome;
            outcome.stops_call() || (is_all_or_nothing && outcome.refusal().is_some())
        })
    }

    /// An approver is not asked to sign a part of what the author meant.
    fn is_all_or_nothing(&self) -> bool {
        self.is_atomic() || self.author.approver.is_some()
    }

    fn makes_drafts(&self) -> bool {
        match self.options.goal {
            Goal::Draft => true,
            Goal::RecordOrDraft => self.author.approver.is_some(),
            Goal::Record | Goal::Plan => false,
        }
    }

    fn begin_plan(&mut self) {
        self.stage = Stage::Planning;
        // If a stale read misses an earlier call's entry, the ledger rejects the nonce. That needs a submission.
        let submits_one_entry = self.is_atomic()
            && matches!(self.options.goal, Goal::Record | Goal::RecordOrDraft)
            && self.author.approver.is_none()
            && !self.author.has_key_ended;
        if self.options.idempotency_key.is_some() && !submits_one_entry {
            self.freshness.is_current = true;
        }
        match self.assumed_rows() {
            Some(rows) => {
                self.rows = rows;
                self.is_assumed = true;
            }
            None => self.compare_all(),
        }
    }

    /// The rows of a transaction whose versions only the ledger checks, if the call may skip the read.
    fn assumed_rows(&self) -> Option<Vec<Row>> {
        let options = &self.options;
        let may_assume = options.may_skip_read
            && options.goal == Goal::Record
            && options.idempotency_key.is_none()
            && self.is_atomic()
            && self.author.approver.is_none();
        if !may_assume {
            return None;
        }
        let rows = self.writes.iter();
        rows.map(|write| write.as_expected().map(Row::new))
            .collect()
    }

    fn compare_all(&mut self) {
        self.progress = Progress {
            is_recording: false,
            done: 0,
            total: self.rows.len() as u64,
        };
        self.queue_comparisons((0..self.rows.len()).collect());
    }

    fn complete_plan(&mut self) -> Result<(), PutError> {
        if self.author.has_key_ended {
            let is_repetition = self.rows.iter().any(Row::is_recorded);
            if !is_repetition || self.rows.iter().any(Row::is_due) {
                return Err(self.signer_unknown());
            }
        }
        self.join();
        // No later stage could write a value whose name turns out to have changed.
        let is_last_chance = self.is_atomic() || self.makes_drafts();
        if is_last_chance && self.options.goal != Goal::Plan && self.confirm_unchanged() {
            return Ok(());
        }
        self.stage = Stage::CheckingNames;
        let new = self.indexes_where(|row| row.decision.outcome == Outcome::New);
        if !self.options.allow_guessable {
            // A condition publishes the hash of its name, too.
            let absent = self.indexes_where(|row| {
                row.decision.outcome == Outcome::Checked && row.decision.version == 0
            });
            let puts = new
                .iter()
                .chain(&absent)
                .map(|index| &self.writes[*index].put);
            for put in puts.filter(|put| !put.is_public) {
                guessable::check(&put.name).map_err(|message| PutError::Refused {
                    reason: guessable::NAME_GUESSABLE,
                    message,
                })?;
            }
        }
        if !self.options.allow_confusable && !new.is_empty() {
            let names = self.writes.iter().map(|write| write.put.name.clone());
            let search = Search::new(names.collect(), &BTreeSet::from_iter(new));
            let parts = search.split(MAX_IN_PROGRESS).into_iter();
            self.queue.extend(parts.map(Task::FindConfusable));
        }
        Ok(())
    }

    fn carry_out_plan(&mut self, now_ms: u64) -> Result<(), PutError> {
        if self.is_assumed && self.is_stopped() {
            // A name that looks like another may not be new.
            self.is_assumed = false;
            self.stage = Stage::Planning;
            self.compare_all();
            return Ok(());
        }
        self.stage = Stage::Finished;
        if self.is_stopped() {
            return Ok(());
        }
        let due = self.indexes_where(Row::is_due);
        if self.options.goal == Goal::Plan {
            self.quota_bytes = self.estimate(&due)?;
        } else if self.makes_drafts() {
            self.drafts = self.sign_drafts(due, now_ms)?;
        } else if self.author.approver.is_some() && !due.is_empty() {
            let message = "nothing was put: this author's approver has to co-sign its register writes; create a \
                draft of the transaction, and send it to the approver";
            let refusal = (RejectReason::ApprovalMissing, message.to_owned());
            return Err(PutError::refused(refusal));
        } else {
            self.stage = Stage::Recording;
            self.progress = Progress {
                is_recording: true,
                done: 0,
                total: due.len() as u64,
            };
            self.queue_submissions(due);
        }
        Ok(())
    }

    fn complete_recording(&mut self) {
        self.join();
        if !self.confirm_unchanged() {
            self.stage = Stage::Finished;
        }
    }

    /// Makes the rows of an atomic call those of one entry. After a lost race, the call either needs no entry any
    /// more, or has a conflict. It never submits a second entry, because rejected entries use up the author's quota.
    fn join(&mut self) {
        if !self.is_atomic() || self.rows.iter().any(Row::is_recorded) {
            return;
        }
        let decisions = self.rows.iter().map(|row| &row.decision);
        if decide::needs_no_entry(self.writes, decisions) {
            return;
        }
        for (write, row) in self.writes.iter().zip(&mut self.rows) {
            if row.lost_version > 0 {
                write.lose_transaction(&mut row.decision, row.lost_version - 1);
            }
            write.join(&mut row.decision);
            if !row.decision.outcome.is_passed_over() {
                row.written = None;
            }
        }
    }

    /// Queues another comparison if a value was found unchanged in a state that may be older than the call. The read
    /// barrier alone would not do, because a dishonest node could skip it and so make a write vanish. Returns whether
    /// there is such a value.
    fn confirm_unchanged(&mut self) -> bool {
        let mut indexes = self.indexes_where(|row| !row.decision.is_final);
        if indexes.is_empty() || self.is_stopped() {
            return false;
        }
        if self.is_atomic() {
            indexes = self.indexes_where(|row| !row.is_recorded());
        }
        self.freshness.since_ms = self.began_ms;
        self.queue.push_back(Task::Confirm(indexes));
        true
    }
}
