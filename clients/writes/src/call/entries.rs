//! Packs values into entries, and signs the entries.
//!
//! From edition 10, an entry is a transaction that is as large as the ledger allows. Before that, each value has an
//! entry of its own.

use cairn_ledger::apps::kv::{self, Prepared};
use cairn_ledger::data::transaction::MAX_WRITES;
use cairn_ledger::edition::TRANSACTIONS;
use cairn_ledger::encoding::visible;
use cairn_ledger::entry::{self, Draft, again, draft_lifetime};
use cairn_ledger::hash;
use cairn_ledger::runtime::{allowance, idempotency};
use cairn_proto::v1::{self, EntryKind};

use super::batch::{Batch, Packed};
use super::{PutCall, Task};
use crate::report::PutError;

/// The reason with which a node would refuse an entry that exceeds the ledger's limit.
const ENTRY_TOO_LARGE: &str = "ENTRY_TOO_LARGE";
/// About the bytes that a `NAMED_VALUE` has in addition to those of a write in a transaction.
const NAMED_VALUE_OVERHEAD: u64 = 220;

impl PutCall<'_> {
    /// The entries for the next request of a batch, all of whose rows are due.
    pub(super) fn sign_next(
        &mut self,
        batch: &mut Batch,
        now_ms: u64,
    ) -> Result<Vec<Packed>, PutError> {
        let lifetime_ms = again::lifetime_ms(self.chain);
        // The entries of a group are accepted one after the other, so that their numbers have no gap.
        if self.options.idempotency_key.is_some() {
            let packed = self.sign_first(&batch.indexes, batch.group, now_ms, lifetime_ms)?;
            return Ok(vec![packed]);
        }
        if !self.has_transactions() {
            let entry_of = |index: &usize| match batch.waiting.remove(index) {
                Some(packed) => Ok(packed),
                None => self.sign_first(&[*index], 0, now_ms, lifetime_ms),
            };
            return batch.indexes.iter().map(entry_of).collect();
        }
        let packed = self.sign_first(&batch.indexes, 0, now_ms, lifetime_ms)?;
        let rest = batch.split_off(packed.values.len());
        self.queue.push_front(Task::Submit(rest, Vec::new()));
        Ok(vec![packed])
    }

    /// The drafts for these rows. With an idempotency key, a group gets only its next entry, because drafts can be
    /// approved in any order.
    pub(super) fn sign_drafts(
        &mut self,
        due: Vec<usize>,
        now_ms: u64,
    ) -> Result<Vec<v1::SignedEntry>, PutError> {
        let lifetime_ms = draft_lifetime::of(self.chain, EntryKind::Transaction);
        let mut drafts = Vec::new();
        for batch in self.batches(&due) {
            let mut left = &batch.indexes[..];
            while !left.is_empty() {
                let packed = self.sign_first(left, batch.group, now_ms, lifetime_ms)?;
                left = &left[packed.values.len()..];
                drafts.push(packed.entry);
                if self.options.idempotency_key.is_some() {
                    break;
                }
            }
        }
        Ok(drafts)
    }

    /// About how many bytes of the author's quota these rows need. Fails if the real call could not sign them.
    pub(super) fn estimate(&self, due: &[usize]) -> Result<u64, PutError> {
        if self.is_atomic() && !due.is_empty() {
            self.prepare_first(due)?;
        }
        let overhead = if self.has_transactions() {
            allowance::WRITE
        } else {
            NAMED_VALUE_OVERHEAD + allowance::ENTRY_OVERHEAD
        };
        let bytes = |index: &usize| Ok(self.prepare(*index)?.encoded_len() as u64 + overhead);
        due.iter().map(bytes).sum()
    }

    fn has_transactions(&self) -> bool {
        TRANSACTIONS.is_in(self.author.edition)
    }

    fn prepare(&self, index: usize) -> Result<Prepared, PutError> {
        let row = &self.rows[index];
        let writer = &self.author.writer;
        Ok(self.writes[index].prepare(writer, row.decision.version, row.is_latest_public)?)
    }

    /// The rows that are conditions, each with the version that it requires. Only an atomic call has any.
    fn conditions(&self) -> Vec<(usize, u64)> {
        if !self.is_atomic() {
            return Vec::new();
        }
        let rows = self.writes.iter().zip(&self.rows).enumerate();
        rows.filter(|(_, (write, row))| write.is_condition(&row.decision))
            .map(|(index, (_, row))| (index, row.decision.version))
            .collect()
    }

    /// The writes for as many of the first rows as fit into one transaction. An atomic call needs all of them.
    fn prepare_first(&self, due: &[usize]) -> Result<Vec<Prepared>, PutError> {
        let limit = self.chain.limits().max_entry_bytes;
        let mut writes = Vec::new();
        let mut bytes = 0;
        for index in due.iter().take(MAX_WRITES) {
            let prepared = self.prepare(*index)?;
            bytes += prepared.encoded_len();
            writes.push(prepared);
            if bytes > limit as usize {
                break;
            }
        }
        let conditions = self.conditions().len();
        let fitting = kv::fitting(self.chain, &writes, conditions);
        writes.truncate(fitting);
        let message = if conditions > 0 && fitting < due.len() {
            format!(
                "nothing was put: a transaction has at most {MAX_WRITES} writes and conditions, and {limit} bytes. \
                 Only {fitting} of these {} writes fit beside the {conditions} conditions",
                due.len(),
            )
        } else if fitting == 0 {
            let name = visible::escape(&self.writes[due[0]].put.name);
            format!(
                "the value of \"{name}\" does not fit into an entry, which has at most {limit} bytes on this ledger"
            )
        } else if self.is_atomic() && fitting < due.len() {
            format!(
                "nothing was put: a transaction has at most {MAX_WRITES} writes and {limit} bytes, and only \
                 {fitting} of these {} writes fit",
                due.len(),
            )
        } else {
            return Ok(writes);
        };
        Err(PutError::Refused {
            reason: ENTRY_TOO_LARGE,
            message,
        })
    }

    /// Signs one entry with the first of these rows.
    fn sign_first(
        &mut self,
        due: &[usize],
        group: usize,
        now_ms: u64,
        lifetime_ms: u64,
    ) -> Result<Packed, PutError> {
        let (draft, indexes) = self.draft_first(due)?;
        let random = self.next_random();
        let draft = Draft {
            nonce: std::array::from_fn(|at| random[at]),
            not_after_ms: now_ms.saturating_add(lifetime_ms),
            ..draft
        };
        let draft = match self.next_nonce(group) {
            Some(nonce) => {
                let spread_ms = again::lifetime_ms(self.chain);
                let random = std::array::from_fn(|at| random[at]);
                idempotency::keyed(&draft, nonce, spread_ms, random)
            }
            None => draft,
        };
        #[cfg_attr(
            not(test),
            expect(clippy::disallowed_methods, reason = "the call has checked each value")
        )]
        let entry = entry::compose_by(&self.chain.id, draft, self.key, &[])?;
        let decided = |index: usize| (index, self.rows[index].decision.clone());
        Ok(Packed {
            id: hash::plain(&entry.envelope),
            entry,
            values: indexes.into_iter().map(decided).collect(),
            conditions: self.conditions(),
            was_sent: false,
        })
    }

    /// An entry with the first of these rows, and the indexes of those rows in the order of the entry's writes.
    fn draft_first(&self, due: &[usize]) -> Result<(Draft, Vec<usize>), PutError> {
        if !self.has_transactions() {
            let index = due[0];
            let version = self.rows[index].decision.version;
            let put = &self.writes[index].put;
            let draft = put.draft(&self.chain.id, &self.author.id.0, self.key, version)?;
            return Ok((draft, vec![index]));
        }
        let mut writes = Vec::from_iter(self.prepare_first(due)?.into_iter().zip(due));
        writes.sort_unstable_by(|(a, _), (b, _)| a.write.name_hash.cmp(&b.write.name_hash));
        let (writes, indexes): (Vec<Prepared>, Vec<usize>) = writes.into_iter().unzip();
        let condition = |(index, version)| v1::Condition {
            name_hash: self.name_hash(index).to_bytes(),
            version,
        };
        let conditions = self.conditions().into_iter().map(condition).collect();
        Ok((kv::transaction_with(writes, conditions), indexes))
    }

    /// Each nonce is public, so it must reveal nothing about the next one.
    fn next_random(&mut self) -> [u8; 32] {
        self.random = hash::plain(&self.random.0);
        hash::plain(&[&self.random.0[..], b"nonce"].concat()).0
    }
}
