//! Says beside each entry with a value under a name that it may no longer hold.

use bytes::Bytes;
use cairn_json::{kv, words};
use cairn_ledger::verify::facts::ValueStatus;
use cairn_proto::schema::Schema;
use cairn_proto::v1::{self, EntryKind};
use serde_json::Value;

use super::read;

/// Adds the facts to an answer with entries, or with a block. A block has them in its outcomes, so that its signed
/// entries can still be submitted as they are.
pub(super) fn add(schema: &Schema, message: &[u8], json: &mut Value) {
    let word = words::kind_word(EntryKind::NamedValue);
    let is_value = |signed: &Value| signed["envelope"]["kind"] == word;
    let listed = as_slice(&json["entries"]).iter().chain([&json["entry"]]);
    let in_block = as_slice(&json["block"]["proposal"]["entries"]);
    let signed = listed.map(|listed| &listed["entry"]);
    // Other answers are not decoded a second time.
    if !signed.chain(in_block).any(is_value) {
        return;
    }
    let mark = |shown: &mut Value, entry: v1::Entry| {
        if is_value(&shown["entry"]) {
            shown[kv::KEY] = recorded(&entry.entry.unwrap_or_default().body);
        }
    };
    let page = read::<v1::ListEntriesResponse>(schema, message).map(|page| page.entries);
    let batch = read::<v1::BatchGetEntriesResponse>(schema, message).map(|batch| batch.entries);
    if let Some(entries) = page.or(batch) {
        let shown = json["entries"].as_array_mut().into_iter().flatten();
        for (shown, entry) in shown.zip(entries) {
            mark(shown, entry);
        }
    } else if let Some(answer) = read::<v1::GetEntryResponse>(schema, message) {
        mark(&mut json["entry"], answer.entry.unwrap_or_default());
    } else if let Some(answer) = read::<v1::GetBlockResponse>(schema, message) {
        let block = answer.block.unwrap_or_default();
        let entries = block.proposal.unwrap_or_default().entries;
        for (at, (entry, outcome)) in entries.iter().zip(block.outcomes).enumerate() {
            if is_value(&json["block"]["proposal"]["entries"][at]) {
                json["block"]["outcomes"][at][kv::KEY] = match outcome.rejected {
                    0 => recorded(&entry.body),
                    _ => kv::of_rejected(&entry.body),
                };
            }
        }
    }
}

/// The facts of an accepted entry, whose latest version is not in the answer.
pub(super) fn recorded(body: &Bytes) -> Value {
    kv::of_entry(ValueStatus::MayBeReplaced, body)
}

fn as_slice(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
