//! An author's present values. A listing can have millions, so callers serialise one value at a time.

use cairn_ledger::verify::facts::{Listed, Listing};
use serde::Serialize;

use super::name::{VersionFacts, text};

/// The listing of an author's register, without its values.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ListingSummary {
    /// The author's id.
    pub author: String,
    /// The author's name.
    pub author_name: String,
    /// Whether the author's key is revoked.
    pub author_revoked: bool,
    /// The prefix of the listed names.
    pub prefix: String,
    /// The number of other names, with any prefix, whose latest versions are restricted and were not returned.
    pub withheld: u64,
    /// The number of other names, with any prefix, whose latest versions are erased.
    pub erased: u64,
    /// The number of other names, with any prefix, that are deleted.
    pub deleted: u64,
    /// The weakest evidence that no name is missing. "log" is a proof, by the author's log or by the whole log. The other
    /// values are the merged indexes of two institutions, and the index of one institution. One index counts only if
    /// the caller trusts it, or if the ledger has no other institution.
    #[cfg_attr(test, schemars(extend("enum" = ["two-indexes", "one-index", "log"])))]
    pub rests_on: &'static str,
    /// The institutions whose indexes were used.
    pub indexes: Vec<String>,
    /// The author's log proves that no name is missing that was created from this leaf on. Null before edition 11, and if
    /// the caller has chosen the whole log or an incomplete listing.
    pub proven_from_leaf: Option<u64>,
    /// A sentence that explains `rests_on`.
    pub completeness: String,
    /// The time up to which the listing is known to be the latest state, in milliseconds since 1970.
    pub latest_as_of_ms: u64,
    /// The id of the approver, who is required to co-sign every value. Null if there is no approver.
    pub approver: Option<String>,
    /// The approver's name.
    pub approver_name: Option<String>,
}

impl ListingSummary {
    /// The facts of a verified listing.
    pub fn of(listing: &Listing) -> ListingSummary {
        let approver = listing.approver.as_ref();
        ListingSummary {
            author: hex::encode(&listing.author),
            author_name: listing.author_name.clone(),
            author_revoked: listing.author_revoked,
            prefix: listing.prefix.clone(),
            withheld: listing.withheld,
            erased: listing.erased,
            deleted: listing.deleted,
            proven_from_leaf: listing.proven_from_leaf,
            rests_on: listing.rests_on.key(),
            indexes: listing.indexes.clone(),
            completeness: listing.completeness(),
            latest_as_of_ms: listing.latest_as_of_ms,
            approver: approver.map(|approver| hex::encode(&approver.id)),
            approver_name: approver.map(|approver| approver.name.clone()),
        }
    }
}

/// One value of a listing, which is proven to be the latest version of its name.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ListedValue {
    /// The name.
    pub name: String,
    /// The latest version.
    #[serde(flatten)]
    pub latest: VersionFacts,
}

impl ListedValue {
    /// The facts of one of a listing's values.
    pub fn of(name: String, listed: &Listed) -> ListedValue {
        let latest = VersionFacts {
            version: listed.version,
            state: "present",
            value: Some(hex::encode(&listed.value)),
            text: text(&listed.value),
            reason: None,
            is_public: listed.is_public,
            commitment: listed.commitment.to_string(),
            entry_id: listed.entry_id.to_string(),
            leaf_index: listed.leaf_index,
            timestamp_ms: listed.timestamp_ms,
            position: listed.position,
            approved_by: listed.approved_by.map(|key| key.to_string()),
            signed_by: listed.signed_by.to_string(),
            erased_at_leaf: None,
        };
        ListedValue { name, latest }
    }
}
