//! Registers: the verified versions under a name, an author's present values, and the value in an entry.

use bytes::Bytes;
use cairn_ledger::encoding::canonical;
use cairn_ledger::verify::facts::{Listing, ValueStatus};
use cairn_ledger::verify::{Content, VerifiedName, Version};
use cairn_proto::v1;
use serde_json::{Value, json};

use crate::joined;

/// The key under which an entry has the facts of its value.
pub const KEY: &str = "named_value";
/// What a reader is told of the value in a rejected entry.
pub const NEVER_HELD: &str = "this value never held: the rules rejected its entry";

/// The name with all versions of the proof. The keys of the latest version are repeated at the top.
pub(crate) fn facts(name: &VerifiedName) -> Value {
    let versions: Vec<Value> = name.versions.iter().map(|it| version(Some(it))).collect();
    let latest = versions.last().cloned().unwrap_or_else(|| version(None));
    let named = json!({
        "kind": "kv",
        "author": hex::encode(&name.author),
        "author_name": name.author_name,
        "author_revoked": name.author_revoked,
        "name": name.name,
        "has_all_versions": name.has_all_versions(),
    });
    let mut facts = joined(latest, named);
    // `json!` would copy them.
    facts["versions"] = versions.into();
    if name.author_name.is_none() && name.latest().is_none() {
        // Under an id that is nobody's, every name would be absent.
        facts["state"] = "no-author".into();
    }
    facts
}

fn version(version: Option<&Version>) -> Value {
    let (state, content) = version.map(|it| (&it.state, &it.content)).unzip();
    let value = content.and_then(Content::value);
    json!({
        "version": state.map_or(0, |state| state.version),
        "state": content.map_or("absent", Content::key),
        "value": value.map(hex::encode),
        "text": value.and_then(|value| str::from_utf8(value).ok()),
        "is_public": version.map(|it| it.is_public),
        "commitment": state.map(|state| hex::encode(&state.commitment)),
        "entry_id": state.map(|state| hex::encode(&state.entry_id)),
        "leaf_index": state.map(|state| state.leaf_index),
        "timestamp_ms": state.map(|state| state.timestamp_ms),
        "signed_by": version.map(|it| hex::encode(&it.signed_by)),
        "erased_at_leaf": match content {
            Some(Content::Erased(leaf_index)) => Some(leaf_index),
            _ => None,
        },
    })
}

/// An author's present values.
pub fn listing(listing: &Listing) -> Value {
    let value = |(name, latest)| joined(json!({ "name": name }), version(Some(latest)));
    json!({
        "author": hex::encode(&listing.author),
        "author_name": listing.author_name,
        "author_revoked": listing.author_revoked,
        "prefix": listing.prefix,
        "values": listing.values.iter().map(value).collect::<Value>(),
        "withheld": listing.withheld,
        "erased": listing.erased,
        "rests_on": listing.rests_on.key(),
        "indexes": listing.indexes,
        "completeness": listing.completeness(),
        "latest_as_of_ms": listing.latest_as_of_ms,
    })
}

/// What an entry with a value under a name means. `body` is empty if it is not known.
pub fn of_entry(standing: ValueStatus, body: &Bytes) -> Value {
    let standing = json!({
        "standing": standing.key(),
        "remark": standing.to_string(),
        "latest_version": match standing {
            ValueStatus::Replaced(version) => Some(version),
            _ => None,
        },
    });
    joined(standing, said(body))
}

/// Like [`of_entry`] for an entry that the rules rejected, which is no version.
pub fn of_rejected(body: &Bytes) -> Value {
    let standing = json!({ "standing": "rejected", "remark": NEVER_HELD, "latest_version": null });
    joined(standing, said(body))
}

fn said(body: &Bytes) -> Value {
    let put = canonical::decode::<v1::NamedValue>(body).ok();
    let put = put.filter(|_| !body.is_empty());
    let put = put.as_ref();
    json!({
        "name": put.map(|put| &put.name),
        "version": put.map(|put| put.version),
        "text": put.and_then(|put| str::from_utf8(&put.value).ok()),
    })
}
