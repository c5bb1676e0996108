//! Submits the planned values, and finds the losers of a race.
//!
//! A rejection does not say which names caused it, so the call compares the entry's rows again. In a list, the rows
//! that have not lost go into a new entry.

use cairn_ledger::apps::kv::decide::Decision;
use cairn_ledger::apps::kv::latest_key;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::Version;

use super::batch::{Batch, Packed, Rejection};
use super::compare::Comparison;
use super::{BATCH, PutCall, Stage, Task};
use crate::report::{PutError, Written};
use crate::request::{Request, Verdict};

impl PutCall<'_> {
    /// Divides rows into batches. With an idempotency key, a batch has only rows of one group.
    pub(super) fn batches(&self, indexes: &[usize]) -> Vec<Batch> {
        let batch = |indexes: &[usize], group| Batch {
            indexes: indexes.to_vec(),
            group,
            is_compared_after_race: self.has_raced,
            ..Batch::default()
        };
        if self.is_atomic() {
            Vec::from_iter((!indexes.is_empty()).then(|| batch(indexes, 0)))
        } else if self.options.idempotency_key.is_some() {
            let groups = indexes.chunk_by(|one, next| one / BATCH == next / BATCH);
            groups.map(|rows| batch(rows, rows[0] / BATCH)).collect()
        } else {
            indexes.chunks(BATCH).map(|rows| batch(rows, 0)).collect()
        }
    }

    /// Like [`Self::batches`], but the names of a batch are neighbours in the map where that is possible. A node then
    /// reads and rewrites each page of the map for one batch, and not for most batches.
    pub(super) fn batches_for_nodes(&self, mut indexes: Vec<usize>) -> Vec<Batch> {
        if indexes.len() > BATCH && !self.is_atomic() && self.options.idempotency_key.is_none() {
            indexes.sort_by_cached_key(|index| latest_key(&self.name_hash(*index)));
            indexes.chunks_mut(BATCH).for_each(<[usize]>::sort_unstable);
        }
        self.batches(&indexes)
    }

    pub(super) fn queue_submissions(&mut self, due: Vec<usize>) {
        let batches = self.batches_for_nodes(due).into_iter();
        self.queue
            .extend(batches.map(|batch| Task::Submit(batch, Vec::new())));
    }

    pub(super) fn start_submission(
        &mut self,
        mut batch: Batch,
        now_ms: u64,
    ) -> Result<Option<(Task, Request)>, PutError> {
        batch.indexes.retain(|index| self.rows[*index].is_due());
        if batch.indexes.is_empty() {
            return Ok(None);
        }
        if self.has_raced && !batch.is_compared_after_race {
            // The other writer has probably taken more names, and every rejection uses up quota.
            self.compare_again(batch);
            return Ok(None);
        }
        let entries = self.sign_next(&mut batch, now_ms)?;
        self.undecided
            .extend(entries.iter().map(|packed| packed.id));
        let request = Request::Submit(entries.iter().map(|packed| packed.entry.clone()).collect());
        Ok(Some((Task::Submit(batch, entries), request)))
    }

    pub(super) fn take_verdicts(
        &mut self,
        mut batch: Batch,
        entries: Vec<Packed>,
        verdicts: &[Verdict],
    ) {
        for (position, mut packed) in entries.into_iter().enumerate() {
            match verdicts.get(position) {
                Some(Verdict::Accepted { leaf_index }) => {
                    self.record(&packed, *leaf_index);
                    if self.options.idempotency_key.is_some() {
                        self.count_entry(batch.group);
                    }
                }
                Some(&Verdict::Lost { height, is_proven }) => {
                    self.has_raced = true;
                    self.freshness.is_current = true;
                    self.freshness.height = self.freshness.height.max(height);
                    if is_proven {
                        self.undecided.remove(&packed.id);
                    }
                    let conditions = packed.conditions.iter();
                    batch.indexes.extend(conditions.map(|(index, _)| index));
                    batch.indexes.sort_unstable();
                    let rejection = Rejection {
                        packed,
                        is_proven,
                        known_entries: self.known_entries(batch.group),
                        accepted_at: None,
                    };
                    batch.rejections.insert(rejection.packed.id, rejection);
                }
                None => {
                    packed.was_sent = true;
                    batch.waiting.insert(packed.values[0].0, packed);
                }
            }
        }
        if batch.rejections.is_empty() {
            self.queue.push_front(Task::Submit(batch, Vec::new()));
        } else {
            self.compare_again(batch);
        }
    }

    /// The driver's error is about one entry, and says nothing about the others of its request.
    pub(super) fn fail_submission(&mut self, entries: &[Packed], may_be_recorded: bool) {
        if let [only] = entries
            && !only.was_sent
            && !may_be_recorded
        {
            self.undecided.remove(&only.id);
        }
    }

    /// Checks what the latest version of a row's name shows about the entries that the batch has sent. Returns
    /// whether the row is to be decided by that version.
    pub(super) fn check_sent_entries(
        &mut self,
        batch: &mut Batch,
        index: usize,
        latest: Option<&Version>,
    ) -> bool {
        let Some(state) = latest.map(|latest| &latest.state) else {
            return !batch.waiting.contains_key(&index);
        };
        let written_by = Hash::from_slice(&state.entry_id).unwrap_or_default();
        if let Some(rejection) = batch.rejections.get_mut(&written_by) {
            rejection.accepted_at = Some(state.leaf_index);
        }
        let Some(waiting) = batch.waiting.get(&index) else {
            return true;
        };
        // A later version proves nothing, because the waiting entry may have been accepted before it.
        let has_lost = state.version == waiting.values[0].1.version && written_by != waiting.id;
        if has_lost {
            self.undecided.remove(&waiting.id);
            batch.waiting.remove(&index);
        }
        has_lost
    }

    /// Continues with a batch whose rows are all decided.
    pub(super) fn resume(&mut self, mut batch: Batch) -> Result<(), PutError> {
        if self.stage != Stage::Recording {
            return Ok(());
        }
        for rejection in std::mem::take(&mut batch.rejections).into_values() {
            self.settle(&rejection, batch.group)?;
        }
        if !self.is_atomic() {
            self.queue.push_front(Task::Submit(batch, Vec::new()));
        }
        Ok(())
    }

    fn compare_again(&mut self, mut batch: Batch) {
        batch.is_compared_after_race = true;
        batch
            .indexes
            .retain(|index| !self.rows[*index].is_recorded());
        self.queue.push_front(Task::Compare(Comparison::new(batch)));
    }

    /// Checks a rejection against the rows as they are after the comparison.
    fn settle(&mut self, rejection: &Rejection, group: usize) -> Result<(), PutError> {
        let packed = &rejection.packed;
        if let Some(leaf_index) = rejection.accepted_at {
            self.record(packed, leaf_index);
            return Ok(());
        }
        let mut rows = packed.values.iter().map(|(index, _)| &self.rows[*index]);
        let is_repeated = self.known_entries(group) > rejection.known_entries;
        let mut has_cause = rows.any(|row| !row.is_due()) || is_repeated;
        for (index, required) in &packed.conditions {
            let row = &mut self.rows[*index];
            if row.latest_version != *required && !is_repeated {
                self.writes[*index].lose_transaction(&mut row.decision, *required);
                has_cause = true;
            }
        }
        if !has_cause && !rejection.is_proven {
            return Err(PutError::Undecided(format!(
                "a node reports that entry {} was rejected, but the register shows no conflict",
                packed.id
            )));
        }
        if !has_cause {
            // An expected version was ahead of the register, and has been reached since. Any name may be the cause.
            for (index, submitted) in &packed.values {
                let decision = &mut self.rows[*index].decision;
                self.writes[*index].lose_transaction(decision, submitted.version - 1);
            }
        }
        self.undecided.remove(&packed.id);
        Ok(())
    }

    fn record(&mut self, packed: &Packed, leaf_index: u64) {
        self.undecided.remove(&packed.id);
        self.cover(leaf_index + 1);
        self.progress.done += packed.values.len() as u64;
        self.progress.total = self.progress.total.max(self.progress.done);
        for (index, required) in &packed.conditions {
            // After a false report of a rejection, the row shows a later state.
            let decision = &mut self.rows[*index].decision;
            if !self.writes[*index].is_condition(decision) {
                *decision = Decision::checked(*required);
            }
            decision.is_final = true;
        }
        let is_transaction = !packed.entry.values.is_empty();
        for (position, (index, submitted)) in (0..).zip(&packed.values) {
            let row = &mut self.rows[*index];
            row.decision = submitted.clone();
            let position = is_transaction.then_some(position);
            row.written = Some(Written::new(
                submitted.version,
                packed.id,
                leaf_index,
                position,
            ));
        }
    }
}
