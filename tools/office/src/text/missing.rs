//! Explains why a node returned an entry without its body.

use std::fmt;

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::code::ERASED_NAMESPACE;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

/// Why a body is missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Missing {
    /// The body is restricted, and this node does not show it to the public.
    Withheld,
    /// The body is public, and the node did not send it.
    NotSent,
    /// The body was erased by the entry at this leaf, as the map proves.
    Erased(u64),
}

impl Missing {
    /// Finds the reason in the map and in the entry's envelope.
    pub async fn of(
        session: &Session,
        id: &Hash,
        envelope: &v1::Envelope,
    ) -> Result<Missing, Failure> {
        let erased = session.map_message(ERASED_NAMESPACE, id.as_bytes()).await?;
        Ok(Missing::reason(erased.as_ref(), envelope.visibility()))
    }

    fn reason(erased: Option<&v1::ErasedState>, visibility: v1::Visibility) -> Missing {
        match (erased, visibility) {
            (Some(erased), _) => Missing::Erased(erased.leaf_index),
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
        let failure = Failure::Failed(missing.to_string());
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
        let erased = v1::ErasedState { leaf_index: 7 };
        for (erased, visibility, reason) in [
            (None, Public, Missing::NotSent),
            (None, Restricted, Missing::Withheld),
            (Some(&erased), Public, Missing::Erased(7)),
            (Some(&erased), Restricted, Missing::Erased(7)),
        ] {
            assert_eq!(Missing::reason(erased, visibility), reason);
        }
    }
}
