//! What offices write to their registers in a storm, and which of those values they erase.

use std::collections::BTreeSet;

use cairn_consensus::Core;
use cairn_ledger::apps::kv::Put;
use cairn_ledger::apps::kv::decide::Write;
use cairn_ledger::data::admission::Admitted;
use cairn_ledger::data::records::erased::{self, ValueId};
use cairn_ledger::data::state::StateRead;
use cairn_ledger::data::transaction;
use cairn_ledger::edition::{DELETIONS, TRANSACTIONS};
use cairn_ledger::runtime::signers;
use cairn_proto::v1::{self, EntryKind};

use super::Storm;
use crate::notes::Mark;
use crate::registers::{
    APPROVED_AUTHOR, PLAIN_AUTHOR, RegisterWrite, author_id, latest_state, marked_value,
    marked_values_in, signers_for,
};
use crate::world::locked;

/// The names of each author. A transaction of all of them has more than one segment.
const NAMES: u64 = 20;

impl Storm {
    /// Submits a few writes that all build on what one node knows, so those that share a name conflict.
    pub(super) fn write_registers(&mut self) -> Option<()> {
        let (_, core) = self.any_running()?;
        let state = core.applied_state().ok()?;
        let edition = core.status().rules.rules_version;
        let has_transactions = TRANSACTIONS.is_in(edition);
        let approved_author = signers::author(&state, &author_id(APPROVED_AUTHOR).0).ok()?;
        if has_transactions && approved_author.is_none() {
            let ledger = &self.world.ledger;
            let entry = ledger.register_approved_author(&self.offices(), self.rng.next());
            self.submit(core.clone(), entry);
        }
        for _ in 0..self.rng.between(1, 3) {
            let author = if approved_author.is_some() && self.rng.per_mille(400) {
                APPROVED_AUTHOR
            } else {
                PLAIN_AUTHOR
            };
            // Now and then, a transaction comes before its edition.
            let kind = if self.rng.per_mille(if has_transactions { 800 } else { 100 }) {
                EntryKind::Transaction
            } else {
                EntryKind::NamedValue
            };
            let write = self.next_write(&state, edition, kind, author)?;
            let ledger = &self.world.ledger;
            let entry = ledger.sign_write(&write, &signers_for(author), self.rng.next());
            self.note_values(&entry);
            self.submit(core.clone(), entry);
        }
        Some(())
    }

    /// Its values are all public, all restricted, or mixed. A deletion has a marked value as its reason.
    fn next_write(
        &self,
        state: &dyn StateRead,
        edition: u32,
        kind: EntryKind,
        author: u64,
    ) -> Option<RegisterWrite> {
        let count = match kind {
            EntryKind::Transaction => *self.rng.pick(&[1, 1, 2, 5, NAMES])?,
            _ => 1,
        };
        let first = self.rng.between(0, 3);
        let public_share = *self.rng.pick(&[0, 500, 1_000])?;
        let may_delete = kind == EntryKind::Transaction && DELETIONS.is_in(edition);
        let write = |number| {
            let name = format!("licence {}", number % NAMES);
            let latest = latest_state(state, author, &name)?;
            let has_value = latest.version > 0 && !latest.deleted;
            let random = self.rng.next();
            let is_public = self.rng.per_mille(public_share);
            if may_delete && has_value && random.is_multiple_of(4) {
                let mut deletion =
                    Write::deletion(name, marked_value(random), Some(latest.version));
                deletion.put.is_public = is_public;
                return Some(deletion);
            }
            Some(Write::from(Put {
                name,
                value: marked_value(random).into(),
                is_public,
                if_version: Some(latest.version),
            }))
        };
        let writes = (first..first + count).map(write).collect::<Option<_>>()?;
        Some(RegisterWrite {
            kind,
            author,
            writes,
        })
    }

    fn note_values(&self, entry: &Admitted) {
        let signed = &entry.signed;
        let parts = signed.values.iter().chain([&signed.body]);
        let numbers = parts.flat_map(|part| marked_values_in(part));
        locked(&self.world.marked_values).extend(numbers.map(|number| (number, entry.clone())));
    }

    /// An erasure of some restricted values that the node has recorded, also in rejected transactions. The only value
    /// of a transaction is listed by its position or by the transaction's id.
    pub(super) fn erasure_of_values(&self, core: &Core) -> Option<v1::BodyErasure> {
        let state = core.applied_state().ok()?;
        let mut seen = BTreeSet::new();
        let mut entry_ids = BTreeSet::new();
        let mut values = BTreeSet::new();
        let entries = locked(&self.world.marked_values);
        for entry in entries.values().filter(|entry| seen.insert(entry.id)) {
            if !erased::has_restricted_values(&entry.envelope)
                || core.entry_status(&entry.id).ok()?.height == 0
            {
                continue;
            }
            let gone = erased::parts(&state, &entry.signed).ok()?.values;
            let writes = transaction::writes(entry.body()).unwrap();
            for (position, write) in (0..).zip(&writes) {
                if !write.restricted || gone.contains(&position) || self.rng.per_mille(400) {
                    continue;
                }
                if writes.len() == 1 && self.rng.per_mille(700) {
                    entry_ids.insert(entry.id.0);
                } else {
                    let entry_id = entry.id;
                    values.insert(ValueId { entry_id, position }.to_bytes());
                }
            }
        }
        (entry_ids.len() + values.len() > 0).then(|| v1::BodyErasure {
            entry_ids: entry_ids.into_iter().flatten().collect(),
            values: values.into_iter().flatten().collect(),
            ..Default::default()
        })
    }
}

/// The mark that an accepted erasure hits, if it is about registers.
pub(super) fn erasure_mark(erasure: &v1::BodyErasure) -> Option<Mark> {
    if erasure.kind() == EntryKind::NamedValue {
        Some(Mark::ValuesErasedByKind)
    } else {
        (!erasure.values.is_empty()).then_some(Mark::ValueErasedByPosition)
    }
}
