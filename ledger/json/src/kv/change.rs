//! The changes that a watch delivers.

use cairn_ledger::verify::facts::watch::{self, Event};
use serde::Serialize;

use super::name::text;

/// One verified change of a register. Apply the change atomically, and store the cursor together with it.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Change {
    /// The event "current" means that every change up to `latest_as_of_ms` has been delivered.
    #[cfg_attr(test, schemars(extend("enum" = ["write", "erasure", "key-change", "revocation", "current"])))]
    pub event: &'static str,
    /// The author's id.
    pub author: String,
    /// The versions that one entry wrote or erased. An erased version is not necessarily the latest version of the
    /// name.
    pub versions: Vec<ChangedVersion>,
    /// The leaf of the entry that caused the change. Null for "current".
    pub leaf_index: Option<u64>,
    /// The id of that entry.
    pub entry_id: Option<String>,
    /// For a write, the author's key.
    pub signed_by: Option<String>,
    /// For a write, the approver's key if the author has an approver.
    pub approved_by: Option<String>,
    /// For "current", the time up to which every change has been delivered.
    pub latest_as_of_ms: Option<u64>,
    /// Pass this cursor to `watch` to resume after this change.
    pub cursor: String,
    /// The weakest evidence, since the watch began, that no change is missing.
    #[cfg_attr(test, schemars(extend("enum" = ["two-indexes", "one-index", "log"])))]
    pub rests_on: &'static str,
    /// The institutions whose indexes were used.
    pub indexes: Vec<String>,
    /// The leaf from which the author's log proves that no change is missing. Null before edition 11.
    pub proven_from_leaf: Option<u64>,
}

impl Change {
    /// The facts of a verified change.
    pub fn of(change: &watch::Change) -> Change {
        let mut facts = Change {
            event: change.event.key(),
            author: change.author.to_string(),
            versions: change
                .event
                .versions()
                .iter()
                .map(ChangedVersion::of)
                .collect(),
            leaf_index: change.entry.map(|(leaf_index, _)| leaf_index),
            entry_id: change.entry.map(|(_, entry_id)| entry_id.to_string()),
            signed_by: None,
            approved_by: None,
            latest_as_of_ms: None,
            cursor: change.cursor.clone(),
            rests_on: change.rests_on.key(),
            indexes: change.indexes.clone(),
            proven_from_leaf: change.proven_from_leaf,
        };
        match &change.event {
            Event::Write {
                signed_by,
                approved_by,
                ..
            } => {
                facts.signed_by = Some(hex::encode(signed_by));
                facts.approved_by = approved_by.as_ref().map(hex::encode);
            }
            Event::Current { latest_as_of_ms } => facts.latest_as_of_ms = Some(*latest_as_of_ms),
            Event::Erasure { .. } | Event::KeyChange | Event::Revocation => {}
        }
        facts
    }
}

/// A version that was written or erased. The name hash and the leaf index together identify the version.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ChangedVersion {
    /// The hash of the author's id and the name.
    pub name_hash: String,
    /// The name. Null if it is withheld or erased.
    pub name: Option<String>,
    /// The version number. Null for a restricted "named-value" whose body is missing.
    pub version: Option<u64>,
    /// The state "withheld" means that the value is restricted, and that the node did not return it.
    #[cfg_attr(test, schemars(extend("enum" = ["present", "withheld", "erased", "deleted"])))]
    pub state: &'static str,
    /// The value. Null unless the state is "present".
    pub value: Option<String>,
    /// The value as text, if it is valid UTF-8.
    pub text: Option<String>,
    /// Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown.
    pub reason: Option<String>,
    /// Whether everybody may read the name and the value.
    pub is_public: bool,
    /// The entry that wrote the version.
    pub entry_id: String,
    /// The entry's index in the log.
    pub leaf_index: u64,
    /// The position of the write in the transaction, from 0. Null if the entry is a "named-value".
    pub position: Option<u16>,
    /// The leaf of the erasure, if the value is erased.
    pub erased_at_leaf: Option<u64>,
}

impl ChangedVersion {
    fn of(version: &watch::ChangedVersion) -> ChangedVersion {
        let value = version.content.value();
        ChangedVersion {
            name_hash: version.name_hash.to_string(),
            name: version.name.clone(),
            version: version.version,
            state: version.content.key(),
            value: value.map(hex::encode),
            text: value.and_then(|value| text(value)),
            reason: version.content.reason().map(str::to_owned),
            is_public: version.is_public,
            entry_id: version.entry_id.to_string(),
            leaf_index: version.leaf_index,
            position: version.position,
            erased_at_leaf: version.content.erased_by(),
        }
    }
}
