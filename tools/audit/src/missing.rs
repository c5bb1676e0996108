//! Explains why a node returned an entry without its body.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::fmt;

use bytes::Bytes;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::apps::health_codes::code::erasures::{self, Erased, Position};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

/// Why a body is missing.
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
        // The ledger's function says which values it needs. Each round proves one more.
        let mut proven = BTreeMap::new();
        loop {
            let (position, is_accepted) = recorded.unwrap_or((Position::Height(0), false));
            let entry = erasures::Entry {
                id,
                envelope,
                position,
                is_accepted,
            };
            let (erased, lacking) = erased_by(entry, &proven)?;
            if let Some(key) = lacking {
                let value = session.map_value(&key.0, &key.1).await?.value;
                proven.insert(key, value);
            } else if recorded.is_none() && erased.is_some_and(|it| !it.is_named) {
                // An erasure of its kind covers the first block, so the entry's place decides.
                let status = session.entry_status(id).await?;
                recorded = Some(match status.state() {
                    v1::EntryState::Certified => (Position::Leaf(status.leaf_index), true),
                    v1::EntryState::Rejected => (Position::Height(status.height), false),
                    _ => (Position::Height(u64::MAX), false),
                });
            } else {
                let leaf_index = erased.map(|it| it.leaf_index);
                return Ok(Missing::reason(leaf_index, envelope.visibility()));
            }
        }
    }

    fn reason(erased_by: Option<u64>, visibility: v1::Visibility) -> Missing {
        match (erased_by, visibility) {
            (Some(leaf_index), _) => Missing::Erased(leaf_index),
            (None, v1::Visibility::Public) => Missing::NotSent,
            (None, _) => Missing::Withheld,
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

/// Runs [`erasures::erased_by`] on the `proven` values. The result counts only if no value was lacking.
fn erased_by(
    entry: erasures::Entry<'_>,
    proven: &BTreeMap<Key, Option<Bytes>>,
) -> Result<(Option<Erased>, Option<Key>), Failure> {
    let lacking = OnceCell::new();
    let erased = erasures::erased_by(entry, &|namespace, raw| {
        let key = (namespace.to_owned(), raw.to_vec());
        let value = proven.get(&key).cloned();
        if value.is_none() {
            lacking.get_or_init(|| key);
        }
        Ok(value.flatten())
    });
    let erased = erased.map_err(|error| Failure::invalid_proof(error.to_string()))?;
    Ok((erased, lacking.into_inner()))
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
        use v1::Visibility::{Public, Restricted};
        for (erased, visibility, reason) in [
            (None, Public, Missing::NotSent),
            (None, Restricted, Missing::Withheld),
            (Some(7), Public, Missing::Erased(7)),
            (Some(7), Restricted, Missing::Erased(7)),
        ] {
            assert_eq!(Missing::reason(erased, visibility), reason);
        }
    }
}
