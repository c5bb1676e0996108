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
use cairn_ledger::verify::{VerifiedEntry, VerifiedValue};
use cairn_proto::v1::{self, EntryKind, Visibility};
use prost::Message as _;
use serde_json::Value;

use crate::{kv, proof};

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
    ) -> Result<Vec<Value>, Vec<MapKey>> {
        let pairs = || entries.iter().zip(verified);
        let facts = pairs().map(|(listed, verified)| self.facts(listed, verified, with_bodies));
        let facts = Vec::from_iter(facts);
        let missing = self.missing.take();
        if !missing.is_empty() {
            return Err(Vec::from_iter(missing));
        }
        let shown = pairs().zip(facts).map(|((listed, verified), facts)| {
            let mut shown = proof::listed(listed, verified);
            shown["author_id"] = facts.author_id.into();
            shown["body_state"] = facts.body_state.into();
            let writes = shown.get_mut(kv::WRITES_KEY).and_then(Value::as_array_mut);
            for (write, state) in writes.into_iter().flatten().zip(facts.write_states) {
                write["state"] = state.into();
            }
            shown
        });
        Ok(shown.collect())
    }

    fn facts(&self, listed: &v1::Entry, verified: &VerifiedEntry, with_bodies: bool) -> Facts {
        let envelope = &verified.envelope;
        let (body, values) = signed(listed);
        let position = Position::Leaf(verified.leaf_index);
        // A node that does not name the author has a release that claims no erasures either.
        let is_claimed = listed.body_erased
            || (listed.author_id.is_empty() && is_register_write(envelope.kind()));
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
            self.state(is_claimed, |read| erased::erased_by(entry, read).ok()?)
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

/// The body and the values that the node has sent.
fn signed(listed: &v1::Entry) -> (Bytes, &[Bytes]) {
    match &listed.entry {
        Some(signed) => (signed.body.clone(), &signed.values),
        None => (Bytes::new(), &[]),
    }
}
