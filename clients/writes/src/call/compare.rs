//! Decides the values of a call by the proven latest versions of their names.

use bytes::Bytes;
use cairn_ledger::apps::kv::confusable::Search;
use cairn_ledger::apps::kv::decide::{Decision, Outcome, Seen};
use cairn_ledger::apps::kv::{NAMESPACE, earlier_key, name_hash};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{Content, Version};
use cairn_proto::v1;

use super::batch::Batch;
use super::{BATCH, PutCall, Stage, Task, decoded};
use crate::options::Goal;
use crate::report::{PutError, Row, Written};
use crate::request::{Request, VersionsRequest, version_number};

/// The most conflicts of a batch for which an earlier version is read only to improve the message.
const MAX_EXPLAINED: usize = 10;

/// A batch whose rows are being compared. A response may cover only the first names of a request.
pub(super) struct Comparison {
    batch: Batch,
    /// The number of rows that are decided.
    done: usize,
    explained: usize,
    /// Whether the request in progress is linearizable.
    is_current: bool,
}

impl Comparison {
    pub fn new(batch: Batch) -> Comparison {
        Comparison {
            batch,
            done: 0,
            explained: 0,
            is_current: false,
        }
    }
}

/// A conflict whose decision depends on whether an earlier version had the value.
pub(super) struct Explanation {
    index: usize,
    earlier_version: u64,
    latest: Version,
    is_after_start: bool,
}

impl PutCall<'_> {
    pub(super) fn name_hash(&self, index: usize) -> Hash {
        name_hash(&self.author.id.0, &self.writes[index].put.name)
    }

    pub(super) fn queue_comparisons(&mut self, indexes: Vec<usize>) {
        let batches = self.batches_for_nodes(indexes).into_iter();
        self.queue
            .extend(batches.map(|batch| Task::Compare(Comparison::new(batch))));
    }

    pub(super) fn comparison_request(&self, comparison: &mut Comparison) -> Request {
        comparison.is_current = self.freshness.is_current;
        let indexes = comparison.batch.indexes[comparison.done..].iter();
        let indexes = indexes.take(BATCH);
        let expected = |index: &usize| self.writes[*index].expected_version().unwrap_or(0);
        Request::Versions(VersionsRequest {
            expected_versions: indexes.clone().map(expected).collect(),
            name_hashes: indexes.map(|index| self.name_hash(*index)).collect(),
            at_tree_size: None,
            compares_values: true,
            freshness: self.freshness,
        })
    }

    pub(super) fn take_comparison(
        &mut self,
        mut comparison: Comparison,
        versions: Vec<Option<Version>>,
        checkpoint: &CertifiedCheckpoint,
    ) -> Result<(), PutError> {
        let is_after_start = self.is_after_start(checkpoint);
        let indexes = &comparison.batch.indexes[comparison.done..];
        let mut decided = Vec::with_capacity(versions.len());
        for (index, latest) in indexes.iter().copied().zip(versions) {
            let row = self.decide(index, latest.as_ref(), None, is_after_start)?;
            decided.push((index, row, latest));
        }
        // The ledger checks a write again, but nothing corrects a stale "unchanged" or a stale conflict.
        let is_write = |(_, row, _): &(_, Row, _)| row.decision.outcome.is_written();
        if !comparison.is_current && !decided.iter().all(is_write) {
            self.freshness.is_current = true;
            self.queue.push_front(Task::Compare(comparison));
            return Ok(());
        }

        comparison.done += decided.len();
        for (index, row, latest) in decided {
            if !self.progress.is_recording {
                self.progress.done = self.progress.total.min(self.progress.done + 1);
            }
            if self.check_sent_entries(&mut comparison.batch, index, latest.as_ref()) {
                self.rows[index] = row;
                self.explain(&mut comparison, index, latest, is_after_start);
            }
        }
        if comparison.done < comparison.batch.indexes.len() {
            self.queue.push_front(Task::Compare(comparison));
            return Ok(());
        }
        // An earlier call's entry may be the cause of what the comparison has shown, so the search comes second.
        self.find_earlier_entries(comparison.batch)
    }

    /// The row of a value whose name has this latest version. `earlier` is the state that the decision may need.
    pub(super) fn decide(
        &self,
        index: usize,
        latest: Option<&Version>,
        earlier: Option<&v1::KvState>,
        is_after_start: bool,
    ) -> Result<Row, PutError> {
        let before = &self.rows[index];
        let latest_version = version_number(latest);
        let is_recording = self.stage == Stage::Recording;
        let is_taken = is_recording && before.is_due() && before.decision.version <= latest_version;
        let lost_version = if is_taken {
            before.decision.version
        } else {
            before.lost_version
        };
        let seen = Seen {
            latest: latest.map(Version::as_latest),
            earlier,
            is_from_after_start: is_after_start,
            has_lost: lost_version > 0,
            is_atomic: self.is_atomic(),
        };
        let mut decision = self.writes[index].decide(&self.author.writer, seen)?;
        if is_recording && decision.outcome == Outcome::Restricted {
            // Its error would say that nothing was put.
            decision.outcome = Outcome::Conflicting;
        }
        let states = latest.map(|latest| &latest.state).into_iter();
        let is_uncompared = |latest: &Version| {
            latest.content == Content::Withheld && latest.signed_by != self.key.public_key()[..]
        };
        let kept = latest.filter(|_| self.options.goal == Goal::Plan);
        Ok(Row {
            written: version_with_value(&decision, states.chain(earlier))
                .filter(|_| decision.outcome != Outcome::Checked),
            latest: kept.map(|latest| latest.content.clone()),
            is_uncompared: latest.is_some_and(is_uncompared),
            decision,
            latest_version,
            is_latest_public: latest.is_some_and(|latest| latest.is_public),
            lost_version,
        })
    }

    /// Queues the read of an earlier version, if the row has a conflict that depends on it.
    fn explain(
        &mut self,
        comparison: &mut Comparison,
        index: usize,
        latest: Option<Version>,
        is_after_start: bool,
    ) {
        let write = &self.writes[index];
        let is_conflict = self.rows[index].decision.outcome == Outcome::Conflicting;
        let Some(latest) = latest.filter(|_| is_conflict) else {
            return;
        };
        let Some(earlier_version) = write.earlier_version(latest.state.version) else {
            return;
        };
        if write.put.if_version.is_some() {
            comparison.explained += 1;
            if comparison.explained > MAX_EXPLAINED {
                return;
            }
        }
        self.queue.push_front(Task::Explain(Box::new(Explanation {
            index,
            earlier_version,
            latest,
            is_after_start,
        })));
    }

    pub(super) fn explanation_request(&self, explanation: &Explanation) -> Request {
        let name_hash = self.name_hash(explanation.index);
        Request::Map {
            namespace: NAMESPACE,
            key: earlier_key(&name_hash, explanation.earlier_version),
            freshness: self.freshness_of_history(),
        }
    }

    pub(super) fn take_explanation(
        &mut self,
        explanation: &Explanation,
        value: Option<&Bytes>,
    ) -> Result<(), PutError> {
        let index = explanation.index;
        // The search for an earlier call's entry may have settled the row meanwhile.
        if self.rows[index].decision.outcome == Outcome::Conflicting {
            let earlier: v1::KvState = decoded("an earlier version", value)?;
            let latest = Some(&explanation.latest);
            self.rows[index] =
                self.decide(index, latest, Some(&earlier), explanation.is_after_start)?;
        }
        Ok(())
    }

    /// The next lookup of spellings. `None`: the search is complete, and the confusable names are refused.
    pub(super) fn confusable_request(&mut self, search: &mut Search) -> Option<Request> {
        let spellings = search.next_batch();
        if spellings.is_empty() {
            for (index, decision) in search.refusals() {
                self.rows[index].decision = decision;
            }
            return None;
        }
        let hash = |name: &String| name_hash(&self.author.id.0, name);
        Some(Request::Versions(VersionsRequest {
            name_hashes: spellings.iter().map(hash).collect(),
            at_tree_size: None,
            compares_values: false,
            freshness: self.freshness_of_history(),
            expected_versions: Vec::new(),
        }))
    }

    pub(super) fn take_spellings(&mut self, mut search: Search, versions: &[Option<Version>]) {
        search.advance(versions.iter().map(Option::is_some));
        self.queue.push_back(Task::FindConfusable(search));
    }
}

/// The one of these states that has the value of a row which needs no entry.
fn version_with_value<'a>(
    decision: &Decision,
    mut states: impl Iterator<Item = &'a v1::KvState>,
) -> Option<Written> {
    let state = states.find(|state| state.version == decision.version)?;
    let mut written = Written::found(state);
    written.is_replaced = decision.outcome == Outcome::Superseded;
    written.is_erased = decision.outcome == Outcome::Erased;
    Some(written)
}
