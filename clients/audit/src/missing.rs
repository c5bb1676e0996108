//! Explains why a node returned an entry without its body, or a transaction without one of its values.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::fmt;

use bytes::Bytes;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::apps::health_codes::code::erasures::{self, Erased, Position, ReadMap, ValueId};
use cairn_ledger::data::state::StateError;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::filter::Found;

/// Why a body or a value is missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Missing {
    /// The body is restricted, and this node does not show it to the public.
    Withheld,
    /// The body is public, and the node did not send it.
    NotSent,
    /// The body was erased by the entry at this leaf, as the map proves. Of several erasures of its kind, that
    /// is the newest.
    Erased(u64),
}

impl Missing {
    /// Finds the reason in the map and in the entry's envelope.
    pub async fn of(
        session: &Session,
        id: &Hash,
        envelope: &v1::Envelope,
    ) -> Result<Missing, Failure> {
        Missing::find(session, id, envelope, None).await
    }

    /// Like [`Missing::of`]. `recorded` is where the entry is and whether it was accepted, if the caller knows that.
    pub(crate) async fn find(
        session: &Session,
        id: &Hash,
        envelope: &v1::Envelope,
        mut recorded: Option<(Position, bool)>,
    ) -> Result<Missing, Failure> {
        let mut map = ProvenMap::new(session);
        loop {
            let (position, is_accepted) = recorded.unwrap_or((Position::Height(0), false));
            let entry = erasures::Entry {
                id,
                envelope,
                position,
                is_accepted,
            };
            let erased = map.decide(|read| erasures::erased_by(entry, read)).await?;
            if recorded.is_some() || erased.is_none_or(|erased| erased.is_named) {
                return Ok(Missing::reason(
                    erased,
                    erasures::has_restricted_body(envelope),
                ));
            }
            // An erasure of its kind covers the first block, so the entry's place decides.
            let status = session.entry_status(id).await?;
            recorded = Some(match status.state() {
                v1::EntryState::Certified => (Position::Leaf(status.leaf_index), true),
                v1::EntryState::Rejected => (Position::Height(status.height), false),
                _ => (Position::Height(u64::MAX), false),
            });
        }
    }

    /// Why the body of a found entry is missing, or its restricted value at `position` of a transaction.
    pub async fn of_found(
        session: &Session,
        found: &Found,
        position: Option<u16>,
    ) -> Result<Missing, Failure> {
        let height = Position::Height(found.height);
        match position {
            Some(position) => {
                let entry_id = found.id;
                Missing::of_value(session, ValueId { entry_id, position }, height).await
            }
            None => {
                let recorded = Some((height, found.outcome.is_ok()));
                Missing::find(session, &found.id, &found.envelope, recorded).await
            }
        }
    }

    /// Why a restricted value of the transaction at `position` is missing.
    pub(crate) async fn of_value(
        session: &Session,
        id: ValueId,
        position: Position,
    ) -> Result<Missing, Failure> {
        let mut map = ProvenMap::new(session);
        let erased = map.decide(|read| erasures::value_erased_by(id, position, read));
        Ok(Missing::reason(erased.await?, true))
    }

    fn reason(erased: Option<Erased>, is_restricted: bool) -> Missing {
        match erased {
            Some(erased) => Missing::Erased(erased.leaf_index),
            None if is_restricted => Missing::Withheld,
            None => Missing::NotSent,
        }
    }

    /// Leaf index of the entry that erased the body.
    pub fn erased_by(self) -> Option<u64> {
        match self {
            Missing::Withheld | Missing::NotSent => None,
            Missing::Erased(leaf_index) => Some(leaf_index),
        }
    }
}

/// A namespace of the map, and a key in it.
type Key = (String, Vec<u8>);

/// The values of the map that a node has proven so far.
struct ProvenMap<'a> {
    session: &'a Session,
    values: BTreeMap<Key, Option<Bytes>>,
}

impl<'a> ProvenMap<'a> {
    fn new(session: &'a Session) -> Self {
        ProvenMap {
            session,
            values: BTreeMap::new(),
        }
    }

    /// Runs a rule of the ledger. The rule says which values it needs, and each round proves one more.
    async fn decide(
        &mut self,
        rule: impl Fn(ReadMap<'_>) -> Result<Option<Erased>, StateError>,
    ) -> Result<Option<Erased>, Failure> {
        loop {
            let lacking = OnceCell::new();
            let erased = rule(&|namespace, raw| {
                let key = (namespace.to_owned(), raw.to_vec());
                let value = self.values.get(&key).cloned();
                if value.is_none() {
                    lacking.get_or_init(|| key);
                }
                Ok(value.flatten())
            });
            let erased = erased.map_err(|error| Failure::invalid_proof(error.to_string()))?;
            let Some(key) = lacking.into_inner() else {
                return Ok(erased);
            };
            let value = self.session.map_value(&key.0, &key.1).await?.value;
            self.values.insert(key, value);
        }
    }
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Missing::Withheld => {
                f.write_str("the node withholds the body, because it is restricted")
            }
            Missing::NotSent => f.write_str(
                "the node did not send the body, although it is public and was not erased",
            ),
            Missing::Erased(leaf) => write!(
                f,
                "the body was erased by leaf {leaf}, as the map proves, and no node returns it any \
                 more; the proof of the entry stays valid"
            ),
        }
    }
}

impl From<Missing> for Failure {
    fn from(missing: Missing) -> Failure {
        let failure = Failure::failed(missing.to_string());
        match missing {
            Missing::Withheld => failure.because(Cause::Withheld),
            Missing::NotSent => failure.because(Cause::WrongAnswer),
            Missing::Erased(_) => failure,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_restricted_body_is_withheld() {
        let erased = Erased {
            leaf_index: 7,
            is_named: true,
        };
        for (erased, is_restricted, reason) in [
            (None, false, Missing::NotSent),
            (None, true, Missing::Withheld),
            (Some(erased), true, Missing::Erased(7)),
        ] {
            assert_eq!(Missing::reason(erased, is_restricted), reason);
        }
    }
}
