//! Keeps the restricted values of registers from outliving their erasure in the inbox.
//!
//! An erasure names a recorded entry, but other drafts can have the same value: one that expired and was renewed, or
//! one that lost a conflict and was written again. Such a draft can never be recorded once one of its versions exists.
//! That is before any erasure of the value, so the inbox deletes the draft then.

use cairn_ledger::apps::kv::{self, recorded};
use cairn_ledger::data::map;
use cairn_ledger::data::state::StateRead;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

/// The name hash and the version of each write of a draft that has restricted values.
#[derive(Debug, Clone)]
pub struct RestrictedDraft(Vec<(Hash, u64)>);

impl RestrictedDraft {
    /// `None`: the entry has no restricted value of a register.
    pub fn of(entry: &v1::SignedEntry) -> Option<RestrictedDraft> {
        let envelope: v1::Envelope = canonical::decode(&entry.envelope).ok()?;
        let writes = recorded::writes(&envelope, &entry.body, &[])?;
        let versions = writes
            .iter()
            .filter_map(|write| Some((write.name_hash, write.version?)));
        let is_restricted = writes.iter().any(|write| !write.is_public);
        is_restricted.then(|| RestrictedDraft(versions.collect()))
    }

    /// Whether one of the versions that the draft would write exists already.
    pub fn is_superseded(&self, state: &dyn StateRead) -> bool {
        self.0.iter().any(|(name_hash, version)| {
            let latest = map::message::<v1::KvState>(state, kv::NAMESPACE, &name_hash.0);
            matches!(latest, Ok(Some(latest)) if latest.version >= *version)
        })
    }
}
