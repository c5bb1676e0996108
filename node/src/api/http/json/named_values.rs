//! Adds its writes to each entry of a register, and says that their values may no longer hold.

use cairn_json::{kv, words};
use cairn_ledger::apps::kv::recorded::is_register_write;
use cairn_ledger::verify::facts::ValueStatus;
use cairn_proto::schema::Schema;
use cairn_proto::v1::{self, EntryKind};
use prost::Message as _;
use serde_json::Value;

use super::read;

/// Adds the facts to a response with entries, or with a block. A block has them in its outcomes, so that its signed
/// entries can still be submitted as they are.
pub(super) fn add(schema: &Schema, message: &[u8], json: &mut Value) {
    let words = [EntryKind::NamedValue, EntryKind::Transaction].map(words::kind_word);
    let is_write = |signed: &Value| words.iter().any(|word| signed["envelope"]["kind"] == *word);
    let listed = as_slice(&json["entries"]).iter().chain([&json["entry"]]);
    let in_block = as_slice(&json["block"]["proposal"]["entries"]);
    let signed = listed.map(|listed| &listed["entry"]);
    // Other responses are not decoded a second time.
    if !signed.chain(in_block).any(is_write) {
        return;
    }
    let add_to_listed = |shown: &mut Value, entry: v1::Entry| {
        extend(
            shown,
            facts(
                &entry.entry.unwrap_or_default(),
                Some(ValueStatus::MayBeReplaced),
            ),
        );
    };
    let page = read::<v1::ListEntriesResponse>(schema, message).map(|page| page.entries);
    let batch = read::<v1::BatchGetEntriesResponse>(schema, message).map(|batch| batch.entries);
    if let Some(entries) = page.or(batch) {
        let shown = json["entries"].as_array_mut().into_iter().flatten();
        for (shown, entry) in shown.zip(entries) {
            add_to_listed(shown, entry);
        }
    } else if let Some(response) = read::<v1::GetEntryResponse>(schema, message) {
        add_to_listed(&mut json["entry"], response.entry.unwrap_or_default());
    } else if let Some(response) = read::<v1::GetBlockResponse>(schema, message) {
        let block = response.block.unwrap_or_default();
        let entries = block.proposal.unwrap_or_default().entries;
        for (at, (entry, outcome)) in entries.iter().zip(block.outcomes).enumerate() {
            let status = (outcome.rejected == 0).then_some(ValueStatus::MayBeReplaced);
            extend(&mut json["block"]["outcomes"][at], facts(entry, status));
        }
    }
}

/// The facts of an entry, or null if it does not write to a register. `status` is `None` for a rejected entry.
pub(super) fn facts(entry: &v1::SignedEntry, status: Option<ValueStatus>) -> Value {
    let envelope = v1::Envelope::decode(entry.envelope.clone()).unwrap_or_default();
    if !is_register_write(envelope.kind()) {
        return Value::Null;
    }
    kv::of_entry(status, &envelope, &entry.body, &entry.values)
}

fn extend(object: &mut Value, facts: Value) {
    if let (Value::Object(object), Value::Object(facts)) = (object, facts) {
        object.extend(facts);
    }
}

fn as_slice(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
