//! The verified versions of a name.

use cairn_ledger::apps::kv::value_id;
use cairn_ledger::verify::facts::not_shown;
use cairn_ledger::verify::{VerifiedName, Version};
use serde::Serialize;

use crate::certificate::{CertificateFacts, NotShown};

/// The latest version of a name, or the proof that the name has no value.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct NameFacts {
    /// The kind of the proof.
    #[cfg_attr(test, schemars(extend("enum" = ["kv"])))]
    pub kind: &'static str,
    /// The author's id.
    pub author: String,
    /// The author's name. Null if no author has this id.
    pub author_name: Option<String>,
    /// Whether the author's key is revoked. If the key was stolen, the thief may have written the value.
    pub author_revoked: bool,
    /// The id of the approver, who is required to co-sign every version and has done so. Null if there is no approver.
    pub approver: Option<String>,
    /// The approver's name.
    pub approver_name: Option<String>,
    /// The name.
    pub name: String,
    /// The latest version.
    #[serde(flatten)]
    pub latest: LatestVersion,
    /// The proven versions, from the oldest to the latest.
    pub versions: Vec<VersionFacts>,
    /// Whether the proven versions start at version 1.
    pub has_all_versions: bool,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
    /// What the proof does not show.
    pub not_shown: Vec<NotShown>,
}

impl NameFacts {
    /// The facts of a verified name.
    pub fn of(name: &VerifiedName) -> NameFacts {
        let versions = Vec::from_iter(name.versions.iter().map(VersionFacts::of));
        let approver = name.approver.as_ref();
        let latest = match (versions.last(), &name.author_name) {
            (Some(latest), _) => LatestVersion::from(latest.clone()),
            (None, Some(_)) => LatestVersion::none("absent"),
            // Under an id that is nobody's, every name would be absent.
            (None, None) => LatestVersion::none("no-author"),
        };
        NameFacts {
            kind: "kv",
            author: hex::encode(&name.author),
            author_name: name.author_name.clone(),
            author_revoked: name.author_revoked,
            approver: approver.map(|approver| hex::encode(&approver.id)),
            approver_name: approver.map(|approver| approver.name.clone()),
            name: name.name.clone(),
            latest,
            versions,
            has_all_versions: name.has_all_versions(),
            certificate: CertificateFacts::of(&name.checkpoint),
            not_shown: NotShown::all(&not_shown::of_name(name)),
        }
    }
}

/// One proven version of a name.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct VersionFacts {
    /// The version number, starting at 1.
    pub version: u64,
    /// The state "withheld" means that the value is restricted, and that the node did not return it.
    #[cfg_attr(test, schemars(extend("enum" = ["present", "withheld", "erased", "deleted"])))]
    pub state: &'static str,
    /// The value. Null unless the state is "present".
    pub value: Option<String>,
    /// The value as text, if it is valid UTF-8.
    pub text: Option<String>,
    /// Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown.
    pub reason: Option<String>,
    /// Whether everybody may read the value.
    pub is_public: bool,
    /// The hash of the name, the version and the value.
    pub commitment: String,
    /// The entry that wrote the version.
    pub entry_id: String,
    /// The entry's index in the log.
    pub leaf_index: u64,
    /// The timestamp of the entry's block, in milliseconds since 1970.
    pub timestamp_ms: u64,
    /// The position of the write in the transaction, from 0. Null if the entry is a "named-value".
    pub position: Option<u16>,
    /// The key with which the author's approver co-signed the entry. Null if the author has no approver.
    pub approved_by: Option<String>,
    /// The key with which the author signed the entry.
    pub signed_by: String,
    /// The leaf of the erasure, if the value is erased.
    pub erased_at_leaf: Option<u64>,
}

impl VersionFacts {
    pub(super) fn of(version: &Version) -> VersionFacts {
        let state = &version.state;
        let value = version.content.value();
        VersionFacts {
            version: state.version,
            state: version.content.key(),
            value: value.map(hex::encode),
            text: value.and_then(|value| text(value)),
            reason: version.content.reason().map(str::to_owned),
            is_public: version.is_public,
            commitment: hex::encode(&state.commitment),
            entry_id: hex::encode(&state.entry_id),
            leaf_index: state.leaf_index,
            timestamp_ms: state.timestamp_ms,
            position: value_id(state).map(|id| id.position),
            approved_by: version.approved_by.as_ref().map(hex::encode),
            signed_by: hex::encode(&version.signed_by),
            erased_at_leaf: version.content.erased_by(),
        }
    }
}

/// The keys of [`VersionFacts`] for the latest version. They are null if the name was never written.
#[derive(Debug, Clone, Default, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LatestVersion {
    /// The number of the latest version, or 0 if the name was never written.
    pub version: u64,
    /// The state "withheld" means that the value is restricted, and that the node did not return it. The state
    /// "no-author" means that no author has this id.
    #[cfg_attr(test, schemars(extend("enum" = ["present", "withheld", "erased", "deleted", "absent", "no-author"])))]
    pub state: &'static str,
    /// The value in hex. Null unless the state is "present".
    pub value: Option<String>,
    /// The value as text, if it is valid UTF-8.
    pub text: Option<String>,
    /// Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown.
    pub reason: Option<String>,
    /// Whether everybody may read the value.
    pub is_public: Option<bool>,
    /// The hash of the name, the version and the value.
    pub commitment: Option<String>,
    /// The entry that wrote the version.
    pub entry_id: Option<String>,
    /// The entry's index in the log.
    pub leaf_index: Option<u64>,
    /// The timestamp of the entry's block, in milliseconds since 1970.
    pub timestamp_ms: Option<u64>,
    /// The position of the write in the transaction, from 0. Null if the entry is a "named-value".
    pub position: Option<u16>,
    /// The key with which the author's approver co-signed the entry.
    pub approved_by: Option<String>,
    /// The key with which the author signed the entry.
    pub signed_by: Option<String>,
    /// The leaf of the erasure, if the value is erased.
    pub erased_at_leaf: Option<u64>,
}

impl LatestVersion {
    pub(super) fn none(state: &'static str) -> LatestVersion {
        LatestVersion {
            state,
            ..LatestVersion::default()
        }
    }
}

impl From<VersionFacts> for LatestVersion {
    fn from(facts: VersionFacts) -> LatestVersion {
        // Without `..`, so that a new key of a version cannot be forgotten here.
        let VersionFacts {
            version,
            state,
            value,
            text,
            reason,
            is_public,
            commitment,
            entry_id,
            leaf_index,
            timestamp_ms,
            position,
            approved_by,
            signed_by,
            erased_at_leaf,
        } = facts;
        LatestVersion {
            version,
            state,
            value,
            text,
            reason,
            is_public: Some(is_public),
            commitment: Some(commitment),
            entry_id: Some(entry_id),
            leaf_index: Some(leaf_index),
            timestamp_ms: Some(timestamp_ms),
            position,
            approved_by,
            signed_by: Some(signed_by),
            erased_at_leaf,
        }
    }
}

/// The value as text, if it is valid UTF-8.
pub(super) fn text(value: &[u8]) -> Option<String> {
    str::from_utf8(value).ok().map(str::to_owned)
}
