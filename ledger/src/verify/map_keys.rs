//! The keys that the map can have.
//!
//! Any other key has a valid proof of absence. A reader could take that proof for "this document was not recorded", so
//! nodes do not create it, and verifiers reject it.

use crate::apps::health_codes::code;
use crate::apps::{evidence, kv, lottery};
use crate::data::records::erased;
use crate::governance::{members, upgrade};
use crate::hash::Hash;
use crate::runtime::{allowance, author_log, idempotency, signers};

/// The namespaces of all editions.
const NAMESPACES: [&str; 38] = [
    signers::NAMESPACE,
    signers::KEY_NAMESPACE,
    signers::SEED_KEY_NAMESPACE,
    signers::COSIGN_KEY_NAMESPACE,
    members::NAMESPACE,
    members::PREPARED_NAMESPACE,
    upgrade::NAMESPACE,
    allowance::NAMESPACE,
    author_log::NAMESPACE,
    idempotency::NAMESPACE,
    evidence::NAMESPACE,
    kv::NAMESPACE,
    erased::ERASED_NAMESPACE,
    erased::ERASED_KINDS_NAMESPACE,
    erased::ORDER_NAMESPACE,
    lottery::NAMESPACE,
    lottery::BRIEF_NAMESPACE,
    lottery::ATTEMPT_NAMESPACE,
    lottery::CONTRIBUTING_NAMESPACE,
    lottery::UNCONFIRMED_NAMESPACE,
    lottery::UNCERTIFIED_NAMESPACE,
    lottery::LISTING_NAMESPACE,
    lottery::OBJECTION_NAMESPACE,
    lottery::STANDING_NAMESPACE,
    lottery::PLACE_NAMESPACE,
    lottery::REMOVED_NAMESPACE,
    lottery::UNIT_NAMESPACE,
    lottery::LISTED_UNIT_NAMESPACE,
    code::NAMESPACE,
    code::MANDATE_NAMESPACE,
    code::REGION_RULE_NAMESPACE,
    code::ACTS_OF_NAMESPACE,
    code::COUNTER_NAMESPACE,
    code::APPEAL_NAMESPACE,
    code::APPEAL_OF_NAMESPACE,
    code::rewrite::NAMESPACE,
    code::RECOGNITION_NAMESPACE,
    code::ORDER_REJECTION_NAMESPACE,
];

/// A message quotes at most this many characters of a namespace.
const MAX_QUOTED: usize = 40;

/// Why no ledger has a key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The namespace is unknown. Its characters outside ASCII are escaped, because they can look like others.
    #[error(
        "the map has no namespace \"{0}\", so a proof about it says nothing; docs/spec/formats.md lists the namespaces"
    )]
    Namespace(String),
    /// The key is not the hash of a document, or not a health code.
    #[error(
        "a key in the namespace \"{namespace}\" has 32 bytes, so a proof about one of {length} bytes says nothing"
    )]
    Length {
        /// The namespace.
        namespace: String,
        /// The length of the key.
        length: usize,
    },
}

/// Checks that the namespace exists, and that the key of a document or a health code has the right length.
pub fn check(namespace: &str, key: &[u8]) -> Result<(), KeyError> {
    if !NAMESPACES.contains(&namespace) {
        let quoted = namespace.chars().take(MAX_QUOTED);
        return Err(KeyError::Namespace(
            quoted.flat_map(char::escape_default).collect(),
        ));
    }
    let needs_hash = [evidence::NAMESPACE, code::NAMESPACE].contains(&namespace);
    if needs_hash && Hash::from_slice(key).is_none() {
        return Err(KeyError::Length {
            namespace: namespace.to_owned(),
            length: key.len(),
        });
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_namespaces_are_those_of_the_formats() {
        let formats = include_str!("../../../docs/spec/formats.md");
        let (_, table) = formats
            .split_once("| namespace | raw key | value |")
            .unwrap();
        let rows = table.lines().skip(2).take_while(|row| row.starts_with('|'));
        let stated: BTreeSet<&str> = rows.map(|row| row.split('`').nth(1).unwrap()).collect();
        assert_eq!(stated, BTreeSet::from(NAMESPACES));
    }
}
