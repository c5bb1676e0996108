//! Entries for a program that reads the log, with what only the map proves: the author's id, and what is erased.
//!
//! The caller proves the keys that [`LogReader::show`] asks for. Only the erasures that a node claims are checked,
//! because a proof for each withheld value would be slow. So "erased" is proven, and "withheld" is not.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cairn_ledger::apps::kv::recorded::{self, is_register_write};
use cairn_ledger::data::records::erased::{self, ERASED_NAMESPACE, Position, ReadMap, ValueId};
use cairn_ledger::runtime::signers::KEY_NAMESPACE;
use cairn_ledger::verify::facts::ValueStatus;
use cairn_ledger::verify::{VerifiedEntry, VerifiedValue};
use cairn_proto::v1::{self, EntryKind, Visibility};
use prost::Message as _;
use serde::Serialize;

use crate::entry::EntryContent;
use crate::kv::{RegisterFacts, WriteFacts};

/// An entry of the log. The entry is proven, but `height` and `timestamp_ms` come from the node and are not proven.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LoggedEntry {
    /// The entry.
    #[serde(flatten)]
    pub content: EntryContent,
    /// What the entry has written to a register.
    #[serde(flatten)]
    pub register: Option<RegisterFacts<LoggedWrite>>,
    /// The author's proven id, which stays the same when the author's key is rotated.
    pub author_id: Option<String>,
    /// The state "erased" is proven. However, a node could report an erased body as "withheld".
    #[cfg_attr(test, schemars(extend("enum" = ["present", "withheld", "erased", "not-requested"])))]
    pub body_state: &'static str,
    /// The height of the entry's block.
    pub height: u64,
    /// The timestamp of the entry's block, in milliseconds since 1970.
    pub timestamp_ms: u64,
}

/// One write of an entry of the log.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LoggedWrite {
    /// The write.
    #[serde(flatten)]
    pub write: WriteFacts,
    /// Like the entry's `body_state`, for this value. A deletion has no value, and its state is "deleted".
    #[cfg_attr(test, schemars(extend("enum" = ["present", "withheld", "erased", "deleted", "not-requested"])))]
    pub state: &'static str,
}

/// A namespace of the map, and a key in it.
pub type MapKey = (String, Vec<u8>);

/// The proven values of the map for one page of entries.
#[derive(Debug, Default)]
pub struct LogReader {
    proven: BTreeMap<MapKey, Option<Bytes>>,
    missing: RefCell<BTreeSet<MapKey>>,
}

/// The leaf of the first register write that lacks its public body. A reader of such a page would miss a version.
pub fn lacks_writes(entries: &[v1::Entry], verified: &[VerifiedEntry]) -> Option<u64> {
    let is_incomplete = |(listed, verified): &(&v1::Entry, &VerifiedEntry)| {
        let envelope = &verified.envelope;
        let is_public = envelope.visibility() == Visibility::Public
            || envelope.kind() == EntryKind::Transaction;
        is_register_write(envelope.kind()) && is_public && signed(listed).0.is_empty()
    };
    let (_, incomplete) = entries.iter().zip(verified).find(is_incomplete)?;
    Some(incomplete.leaf_index)
}

impl LogReader {
    /// Adds a value of the map, under a certificate that covers the page.
    pub fn add(&mut self, value: VerifiedValue) {
        let content = value.value.as_deref().map(Bytes::copy_from_slice);
        self.proven
            .insert((value.namespace, value.key.to_vec()), content);
    }

    /// Forgets all but the authors of keys, which never change. Call it before each page.
    pub fn next_page(&mut self) {
        self.proven
            .retain(|(namespace, _), value| namespace == KEY_NAMESPACE && value.is_some());
    }

    /// The entries as JSON, or the keys that have to be proven first. `with_bodies`: bodies were requested.
    pub fn show(
        &self,
        entries: &[v1::Entry],
        verified: &[VerifiedEntry],
        with_bodies: bool,
    ) -> Result<Vec<LoggedEntry>, Vec<MapKey>> {
        let pairs = || entries.iter().zip(verified);
        let facts = pairs().map(|(listed, verified)| self.facts(listed, verified, with_bodies));
        let facts = Vec::from_iter(facts);
        let missing = self.missing.take();
        if !missing.is_empty() {
            return Err(Vec::from_iter(missing));
        }
        let shown = pairs()
            .zip(facts)
            .map(|((listed, verified), facts)| facts.logged(listed, verified));
        Ok(shown.collect())
    }

    fn facts(&self, listed: &v1::Entry, verified: &VerifiedEntry, with_bodies: bool) -> Facts {
        let envelope = &verified.envelope;
        let (body, values) = signed(listed);
        let position = Position::Leaf(verified.leaf_index);
        let entry = erased::Entry {
            id: &verified.id,
            envelope,
            position,
            is_accepted: true,
        };
        let body_state = if body.len() as u64 == envelope.body_len {
            "present"
        } else if !with_bodies {
            "not-requested"
        } else {
            self.state(listed.body_erased, |read| {
                erased::erased_by(entry, read).ok()?
            })
        };
        let claimed = BTreeSet::from_iter(&listed.erased_values);
        let write_state = |write: recorded::RecordedWrite| match write.position {
            None => body_state,
            Some(_) if write.content.is_some() => "present",
            Some(at) => self.state(claimed.contains(&u32::from(at)), |read| {
                let id = ValueId {
                    entry_id: verified.id,
                    position: at,
                };
                erased::value_erased_by(id, position, read).ok()?
            }),
        };
        let writes = recorded::writes(envelope, &body, values).unwrap_or_default();
        let owner = self.read(KEY_NAMESPACE, &envelope.author);
        let owner = owner.and_then(|owner| v1::AuthorKey::decode(owner).ok());
        Facts {
            author_id: owner.map(|owner| hex::encode(owner.author)),
            body_state,
            write_states: writes.into_iter().map(write_state).collect(),
        }
    }

    /// The state of something that the node has not shown.
    fn state(
        &self,
        is_claimed: bool,
        erased_by: impl Fn(ReadMap<'_>) -> Option<erased::Erased>,
    ) -> &'static str {
        // One proof of an erasure by kind saves a proof for each value.
        let by_kind = |namespace: &str, key: &[u8]| {
            Ok((namespace != ERASED_NAMESPACE)
                .then(|| self.read(namespace, key))
                .flatten())
        };
        let by_any = |namespace: &str, key: &[u8]| Ok(self.read(namespace, key));
        let has_kinds = || {
            self.proven
                .contains_key(&(erased::ERASED_KINDS_NAMESPACE.to_owned(), Vec::new()))
        };
        if is_claimed
            && (erased_by(&by_kind).is_some() || (has_kinds() && erased_by(&by_any).is_some()))
        {
            "erased"
        } else {
            "withheld"
        }
    }

    /// The proven value of a key. Notes a key that is not proven yet.
    fn read(&self, namespace: &str, key: &[u8]) -> Option<Bytes> {
        let key = (namespace.to_owned(), key.to_vec());
        let proven = self.proven.get(&key).cloned();
        if proven.is_none() {
            self.missing.borrow_mut().insert(key);
        }
        proven.flatten()
    }
}

struct Facts {
    author_id: Option<String>,
    body_state: &'static str,
    write_states: Vec<&'static str>,
}

impl Facts {
    fn logged(self, listed: &v1::Entry, verified: &VerifiedEntry) -> LoggedEntry {
        let (body, values) = signed(listed);
        let register = RegisterFacts::of(
            Some(ValueStatus::MayBeReplaced),
            &verified.envelope,
            &body,
            values,
        );
        let with_states = |writes: Vec<WriteFacts>| {
            let writes = writes.into_iter().zip(self.write_states);
            writes
                .map(|(write, state)| LoggedWrite {
                    state: if write.is_deletion { "deleted" } else { state },
                    write,
                })
                .collect()
        };
        LoggedEntry {
            content: EntryContent::of(verified, &body),
            register: register.map(|register| RegisterFacts {
                named_value: register.named_value,
                transaction: register.transaction,
                writes: register.writes.map(with_states),
            }),
            author_id: self.author_id,
            body_state: self.body_state,
            height: listed.height,
            timestamp_ms: listed.timestamp_ms,
        }
    }
}

/// The body and the values that the node has sent.
fn signed(listed: &v1::Entry) -> (Bytes, &[Bytes]) {
    match &listed.entry {
        Some(signed) => (signed.body.clone(), &signed.values),
        None => (Bytes::new(), &[]),
    }
}
