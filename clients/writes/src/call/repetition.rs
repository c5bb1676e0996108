//! Finds the entries that earlier calls with the same idempotency key have recorded.
//!
//! The ledger accepts a nonce once for each signing key, and the map has the entry that used it. A list can need many
//! entries, so its rows form *groups* of [`BATCH`] rows in the caller's order, and the entries of a group are
//! numbered. The nonce follows from the idempotency key, the group and that number. A call signs the next entry of a
//! group only after it has seen all earlier ones, so no row is written twice, whichever calls run at the same time.
//!
//! The nonce does not depend on the signing key. After a rotation, the call looks it up under each key of the author.
//!
//! An entry does not contain the request, only its result: versions that were not known to the caller, and no trace of
//! unchanged rows. The call therefore reads its names as they were just after the entry, and checks that this request
//! would have led to that entry.

use bytes::Bytes;
use cairn_ledger::apps::kv::decide::{Action, Decision, Outcome};
use cairn_ledger::apps::kv::{self, Prepared};
use cairn_ledger::encoding::visible;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::idempotency;
use cairn_ledger::verify::{Content, Version};
use cairn_proto::v1::{self, EntryKind, RejectReason};

use super::batch::Batch;
use super::{BATCH, PutCall, Task};
use crate::report::{PutError, Row, Written};
use crate::request::{Request, VersionsRequest};

/// A recorded entry that is being compared with the rows of its group.
pub(super) struct Match {
    batch: Batch,
    entry_id: Hash,
    leaf_index: u64,
    /// The rows that the entry may have written.
    indexes: Vec<usize>,
    /// For the first of these rows, the latest version just after the entry.
    versions: Vec<Option<Version>>,
}

impl PutCall<'_> {
    /// The number of accepted entries that are known for a group.
    pub(super) fn known_entries(&self, group: usize) -> u32 {
        self.entries_by_group.get(&group).copied().unwrap_or(0)
    }

    pub(super) fn count_entry(&mut self, group: usize) {
        *self.entries_by_group.entry(group).or_default() += 1;
    }

    /// The nonce of a group's next entry, if the call has an idempotency key.
    pub(super) fn next_nonce(&self, group: usize) -> Option<[u8; 16]> {
        let key = self.options.idempotency_key.as_ref()?;
        let number = self.known_entries(group);
        let nonce = idempotency::nonce_of_put(&self.author.id, key, group as u64, number);
        Some(nonce)
    }

    /// Looks for the next entry of the batch's group, and then resumes the batch.
    pub(super) fn find_earlier_entries(&mut self, batch: Batch) -> Result<(), PutError> {
        let is_complete = self.is_atomic() && self.known_entries(batch.group) > 0;
        if self.options.idempotency_key.is_none() || is_complete {
            return self.resume(batch);
        }
        self.queue.push_front(Task::FindNonce(batch, 0));
        Ok(())
    }

    pub(super) fn nonce_request(&self, batch: &Batch, key_index: usize) -> Request {
        let nonce = self.next_nonce(batch.group).unwrap_or_default();
        Request::Map {
            namespace: idempotency::NAMESPACE,
            key: idempotency::raw_key(&self.author.keys[key_index], &nonce),
            freshness: self.freshness_of_history(),
        }
    }

    pub(super) fn take_nonce(
        &mut self,
        batch: Batch,
        key_index: usize,
        value: Option<&Bytes>,
    ) -> Result<(), PutError> {
        let task = match value.and_then(|value| Hash::from_slice(value)) {
            // Only the current state shows whether the entry's values have been replaced.
            Some(_) if !self.freshness.is_current => {
                self.begin_again();
                return Ok(());
            }
            Some(entry_id) => Task::LocateEntry(batch, entry_id),
            None if key_index + 1 < self.author.keys.len() => Task::FindNonce(batch, key_index + 1),
            None => return self.resume(batch),
        };
        self.queue.push_front(task);
        Ok(())
    }

    pub(super) fn take_location(
        &mut self,
        batch: Batch,
        entry_id: Hash,
        leaf_index: u64,
        envelope: &v1::Envelope,
    ) -> Result<(), PutError> {
        let group = if self.is_atomic() {
            0..self.rows.len()
        } else {
            batch.group * BATCH..self.rows.len().min((batch.group + 1) * BATCH)
        };
        let may_be_written = |index: &usize| {
            let is_other_name = envelope.kind() == EntryKind::NamedValue
                && !self.is_atomic()
                && envelope.subject != self.name_hash(*index).0[..];
            !self.rows[*index].is_recorded() && !is_other_name
        };
        let indexes = Vec::from_iter(group.filter(may_be_written));
        if indexes.is_empty() {
            return Err(another_request(&entry_id, "writes other names"));
        }
        self.cover(leaf_index + 1);
        self.queue.push_front(Task::MatchEntry(Match {
            batch,
            entry_id,
            leaf_index,
            indexes,
            versions: Vec::new(),
        }));
        Ok(())
    }

    pub(super) fn match_request(&self, found: &Match) -> Request {
        let indexes = found.indexes[found.versions.len()..].iter().take(BATCH);
        Request::Versions(VersionsRequest {
            name_hashes: indexes.map(|index| self.name_hash(*index)).collect(),
            at_tree_size: Some(found.leaf_index + 1),
            compares_values: true,
            freshness: self.freshness_of_history(),
            expected_versions: Vec::new(),
        })
    }

    pub(super) fn take_match(
        &mut self,
        mut found: Match,
        versions: Vec<Option<Version>>,
    ) -> Result<(), PutError> {
        found.versions.extend(versions);
        if found.versions.len() < found.indexes.len() {
            self.queue.push_front(Task::MatchEntry(found));
            return Ok(());
        }
        let entry_id = found.entry_id;
        let mut written = Vec::new();
        let mut omitted = Vec::new();
        for (index, version) in found.indexes.into_iter().zip(found.versions) {
            match version {
                Some(version) if version.state.entry_id == entry_id.0[..] => {
                    written.push((index, version));
                }
                other => omitted.push((index, self.decide(index, other.as_ref(), None, true)?)),
            }
        }
        self.check_written(&entry_id, &written)?;
        self.check_omitted(&entry_id, &written, &omitted)?;

        for (index, version) in &written {
            self.rows[*index] = self.repeated(*index, version);
        }
        if self.is_atomic() {
            for (index, row) in omitted {
                let is_passed_over = row.decision.outcome.is_passed_over();
                self.rows[index] = if is_passed_over { row } else { Row::skipped() };
            }
        }
        self.count_entry(found.batch.group);
        self.find_earlier_entries(found.batch)
    }

    /// Checks that the entry has written exactly what these rows ask for, and no other name.
    fn check_written(
        &mut self,
        entry_id: &Hash,
        written: &[(usize, Version)],
    ) -> Result<(), PutError> {
        let count = written.first().map(|(_, version)| version.state.count);
        if count.map(|count| count.max(1) as usize) != Some(written.len()) {
            return Err(another_request(entry_id, "writes other names"));
        }
        let mut uncompared = None;
        for (index, version) in written {
            let write = &self.writes[*index];
            let name = visible::escape(&write.put.name);
            let replaced = version.state.version - 1;
            if write.expected_version().unwrap_or(replaced) != replaced {
                let difference = format!("replaces version {replaced} of \"{name}\"");
                return Err(another_request(entry_id, &difference));
            }
            let is_same = write.is_value_of(&self.author.writer, &version.as_latest())?;
            let has_other_readers =
                write.action == Action::Put && version.is_public != write.put.is_public;
            if is_same == Some(false) || has_other_readers {
                let difference = format!("has another value or other readers for \"{name}\"");
                return Err(another_request(entry_id, &difference));
            }
            if is_same.is_none() {
                uncompared = Some(name);
            }
        }
        let Some(name) = uncompared else {
            return Ok(());
        };
        self.undecided.insert(*entry_id);
        Err(PutError::Undecided(format!(
            "the idempotency key belongs to the recorded entry {entry_id}, and nothing more was recorded. Another \
             key of the author has signed that entry, so its restricted value for \"{name}\" cannot be compared with \
             this request; read the value to compare it"
        )))
    }

    /// Checks that this request would not have put one of the `omitted` rows into the entry.
    fn check_omitted(
        &self,
        entry_id: &Hash,
        written: &[(usize, Version)],
        omitted: &[(usize, Row)],
    ) -> Result<(), PutError> {
        let missing = if self.is_atomic() {
            omitted.iter().find(|(index, row)| {
                let write = &self.writes[*index];
                let is_unmet =
                    write.action != Action::Put && !row.decision.outcome.is_passed_over();
                write.is_always_written() || is_unmet || (row.is_due() && !row.is_uncompared)
            })
        } else {
            // A list takes its rows in order, until the entry is full.
            match omitted.iter().find(|(_, row)| row.is_due()) {
                Some(first) if self.would_include(written, first)? => Some(first),
                _ => None,
            }
        };
        match missing {
            Some((index, _)) => {
                let write = &self.writes[*index];
                let name = visible::escape(&write.put.name);
                let difference = match write.action {
                    Action::Check => format!("does not require that version of \"{name}\""),
                    _ => format!("does not write \"{name}\""),
                };
                Err(another_request(entry_id, &difference))
            }
            None => Ok(()),
        }
    }

    /// Whether the entry of a list would certainly have a row that was due just after the entry.
    fn would_include(
        &self,
        written: &[(usize, Version)],
        (index, row): &(usize, Row),
    ) -> Result<bool, PutError> {
        // Any other row may have been unchanged when it was compared, or may have lost a race.
        let was_due = row.decision.outcome == Outcome::New
            || self.writes[*index].expected_version().is_some();
        let is_transaction = written.iter().all(|(_, version)| version.state.count > 0);
        if !was_due || row.is_uncompared || !is_transaction {
            return Ok(false);
        }
        let versions = written
            .iter()
            .map(|(index, version)| (*index, version.state.version))
            .chain([(*index, row.decision.version)]);
        let prepare = |(index, version): (usize, u64)| {
            self.author.writer.prepare(&self.writes[index].put, version)
        };
        let writes: Vec<Prepared> = versions.map(prepare).collect::<Result<_, _>>()?;
        Ok(kv::fitting(self.chain, &writes, 0) == writes.len())
    }

    /// The row of a value that an earlier call has recorded as this version.
    fn repeated(&self, index: usize, version: &Version) -> Row {
        let before = &self.rows[index];
        let number = version.state.version;
        let mut written = Written::found(&version.state);
        written.is_replaced = before.latest_version > number;
        written.is_erased = matches!(version.content, Content::Erased(_));
        Row {
            decision: Decision {
                outcome: Outcome::Repeated,
                version: number,
                is_final: true,
                remark: None,
            },
            written: Some(written),
            is_uncompared: false,
            ..before.clone()
        }
    }
}

fn another_request(entry_id: &Hash, difference: &str) -> PutError {
    let message = format!(
        "the idempotency key belongs to another request, whose entry {entry_id} {difference}; nothing was put. Repeat \
         a call with the same values in the same order, and use a new key for a new request"
    );
    PutError::refused((RejectReason::IdempotencyKeyUsed, message))
}
