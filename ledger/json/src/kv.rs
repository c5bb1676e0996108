//! Registers: the verified versions under a name, an author's present values and their changes, and the writes of an entry.

use bytes::Bytes;
use cairn_ledger::apps::kv::recorded::{self, RecordedWrite};
use cairn_ledger::apps::kv::value_id;
use cairn_ledger::verify::facts::watch::{Change, ChangedVersion, Event};
use cairn_ledger::verify::facts::{Listed, Listing, ValueStatus};
use cairn_ledger::verify::{Content, VerifiedName, Version};
use cairn_proto::v1;
use serde_json::{Value, json};

use crate::joined;

/// The key under which a `NAMED_VALUE` has the facts of its value.
pub const KEY: &str = "named_value";
/// The key under which a transaction says whether its values still hold.
pub const TRANSACTION_KEY: &str = "transaction";
/// The key under which an entry of either kind has its writes.
pub const WRITES_KEY: &str = "writes";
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
        "approver": name.approver.as_ref().map(|approver| hex::encode(&approver.id)),
        "approver_name": name.approver.as_ref().map(|approver| &approver.name),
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
        "position": state.and_then(value_id).map(|id| id.position),
        "timestamp_ms": state.map(|state| state.timestamp_ms),
        "signed_by": version.map(|it| hex::encode(&it.signed_by)),
        "approved_by": version.and_then(|version| version.approved_by.as_ref()).map(hex::encode),
        "erased_at_leaf": content.and_then(erased_at_leaf),
    })
}

fn erased_at_leaf(content: &Content) -> Option<u64> {
    match content {
        Content::Erased(leaf_index) => Some(*leaf_index),
        _ => None,
    }
}

/// One change of a register. Every event has all keys, and those that do not apply are null.
pub fn change(change: &Change) -> Value {
    let mut facts = json!({
        "event": change.event.key(),
        "author": change.author.to_string(),
        "leaf_index": change.entry.map(|(leaf_index, _)| leaf_index),
        "entry_id": change.entry.map(|(_, entry_id)| entry_id.to_string()),
        "signed_by": null,
        "approved_by": null,
        "latest_as_of_ms": null,
        "cursor": change.cursor,
        "rests_on": change.rests_on.key(),
        "indexes": change.indexes,
    });
    facts["versions"] = change
        .event
        .versions()
        .iter()
        .map(changed_version)
        .collect();
    match &change.event {
        Event::Write {
            signed_by,
            approved_by,
            ..
        } => {
            facts["signed_by"] = hex::encode(signed_by).into();
            facts["approved_by"] = approved_by.as_ref().map(hex::encode).into();
        }
        Event::Current { latest_as_of_ms } => facts["latest_as_of_ms"] = (*latest_as_of_ms).into(),
        Event::Erasure { .. } | Event::KeyChange | Event::Revocation => {}
    }
    facts
}

fn changed_version(version: &ChangedVersion) -> Value {
    let value = version.content.value();
    json!({
        "name_hash": version.name_hash.to_string(),
        "name": version.name,
        "version": version.version,
        "state": version.content.key(),
        "value": value.map(hex::encode),
        "text": value.and_then(|value| str::from_utf8(value).ok()),
        "is_public": version.is_public,
        "entry_id": version.entry_id.to_string(),
        "leaf_index": version.leaf_index,
        "position": version.position,
        "erased_at_leaf": erased_at_leaf(&version.content),
    })
}

/// An author's present values.
pub fn listing(listing: &Listing) -> Value {
    let mut facts = listing_summary(listing);
    let values = listing.values.iter();
    facts["values"] = values.map(|(name, latest)| listed(name, latest)).collect();
    facts
}

/// One item of the `values` of a listing.
pub fn listed(name: &str, latest: &Listed) -> Value {
    json!({
        "name": name,
        "version": latest.version,
        "state": "present",
        "value": hex::encode(&latest.value),
        "text": str::from_utf8(&latest.value).ok(),
        "is_public": latest.is_public,
        "commitment": latest.commitment.to_string(),
        "entry_id": latest.entry_id.to_string(),
        "leaf_index": latest.leaf_index,
        "position": latest.position,
        "timestamp_ms": latest.timestamp_ms,
        "signed_by": latest.signed_by.to_string(),
        "approved_by": latest.approved_by.map(|key| key.to_string()),
        "erased_at_leaf": null,
    })
}

/// A listing with empty `values`, for a caller that writes them one by one. As a [`Value`], each takes about 2 kB.
pub fn listing_summary(listing: &Listing) -> Value {
    let approver = listing.approver.as_ref();
    json!({
        "author": hex::encode(&listing.author),
        "author_name": listing.author_name,
        "author_revoked": listing.author_revoked,
        "approver": approver.map(|approver| hex::encode(&approver.id)),
        "approver_name": approver.map(|approver| &approver.name),
        "prefix": listing.prefix,
        "values": [],
        "withheld": listing.withheld,
        "erased": listing.erased,
        "rests_on": listing.rests_on.key(),
        "indexes": listing.indexes,
        "completeness": listing.completeness(),
        "latest_as_of_ms": listing.latest_as_of_ms,
    })
}

/// The keys that an entry of a register has beside its fields. `status` is `None` if the rules rejected the entry.
/// `body` and `values` are verified, or empty.
pub fn of_entry(
    status: Option<ValueStatus>,
    envelope: &v1::Envelope,
    body: &Bytes,
    values: &[Bytes],
) -> Value {
    let standing = json!({
        "standing": status.map_or("rejected", ValueStatus::key),
        "remark": status.map_or_else(|| NEVER_HELD.to_owned(), |status| status.to_string()),
        "latest_version": match status {
            Some(ValueStatus::Replaced(version)) => Some(version),
            _ => None,
        },
    });
    let writes = recorded::writes(envelope, body, values);
    let mut facts = json!({});
    if envelope.kind() == v1::EntryKind::NamedValue {
        let content = writes
            .iter()
            .flatten()
            .find_map(|write| write.content.as_ref());
        facts[KEY] = joined(
            standing,
            name_and_text(content, content.map(|content| content.version)),
        );
    } else {
        facts[TRANSACTION_KEY] = standing;
    }
    // Null, and not an empty list, if the writes are unknown.
    facts[WRITES_KEY] = writes
        .map(|writes| writes.iter().map(write).collect::<Value>())
        .into();
    facts
}

/// One write of an entry. Its name and value are null if they are withheld or erased, or were not requested.
pub fn write(write: &RecordedWrite) -> Value {
    let content = write.content.as_ref();
    let fields = json!({
        "name_hash": write.name_hash.to_string(),
        "position": write.position,
        "is_public": write.is_public,
        "value": content.map(|content| hex::encode(&content.value)),
    });
    joined(fields, name_and_text(content, write.version))
}

fn name_and_text(content: Option<&v1::NamedValue>, version: Option<u64>) -> Value {
    json!({
        "name": content.map(|content| &content.name),
        "version": version,
        "text": content.and_then(|content| str::from_utf8(&content.value).ok()),
    })
}
