//! The verified versions under a name.

use cairn_ledger::verify::{Content, VerifiedName, Version};
use serde_json::{Value, json};

use crate::joined;

/// The name with all versions of the proof. The keys of the latest version are repeated at the top.
pub(crate) fn facts(name: &VerifiedName) -> Value {
    let versions: Vec<Value> = name.versions.iter().map(|it| version(Some(it))).collect();
    let named = json!({
        "kind": "kv",
        "author": hex::encode(&name.author),
        "author_name": name.author_name,
        "name": name.name,
        "versions": versions,
        "has_all_versions": name.has_all_versions(),
    });
    joined(named, version(name.latest()))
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
