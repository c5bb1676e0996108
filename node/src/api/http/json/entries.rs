//! Presents responses with entries. Each entry of a register gets its writes, and says that their values may no longer
//! hold.

use cairn_json::kv::RegisterFacts;
use cairn_json::write::{self, Unshown};
use cairn_ledger::verify::facts::ValueStatus;
use cairn_proto::schema::Described;
use cairn_proto::v1;
use cairn_reads::request::Page;
use prost::Message;
use serde_json::{Value, json};
use tonic::Status;

use super::content::{Content, MAX_VALUES, fields};

pub(super) fn entry(response: v1::GetEntryResponse) -> Result<Content, Status> {
    let mut json = fields(&response, MAX_VALUES)?;
    if let Some(entry) = &response.entry {
        add_writes(
            &mut json["entry"],
            entry.entry.as_ref(),
            Some(ValueStatus::MayBeReplaced),
        );
    }
    Ok(json.into())
}

pub(super) fn page(mut response: v1::ListEntriesResponse) -> Result<Content, Status> {
    let json = within(MAX_VALUES, &mut response, halve_page)?;
    Ok(with_writes(json, &response.entries))
}

pub(super) fn batch(mut response: v1::BatchGetEntriesResponse) -> Result<Content, Status> {
    let json = within(MAX_VALUES, &mut response, |batch| {
        halve(&mut batch.entries).is_some()
    })?;
    Ok(with_writes(json, &response.entries))
}

/// A block has the writes in its outcomes, so that its signed entries can still be submitted as they are.
pub(super) fn block(response: v1::GetBlockResponse) -> Result<Content, Status> {
    let mut json = fields(&response, MAX_VALUES)?;
    let block = response.block.unwrap_or_default();
    let entries = block.proposal.unwrap_or_default().entries;
    for (index, (entry, outcome)) in entries.iter().zip(block.outcomes).enumerate() {
        let status = (outcome.rejected == 0).then_some(ValueStatus::MayBeReplaced);
        add_writes(&mut json["block"]["outcomes"][index], Some(entry), status);
    }
    Ok(json.into())
}

fn with_writes(mut json: Value, entries: &[v1::Entry]) -> Content {
    for (index, entry) in entries.iter().enumerate() {
        add_writes(
            &mut json["entries"][index],
            entry.entry.as_ref(),
            Some(ValueStatus::MayBeReplaced),
        );
    }
    json.into()
}

/// `status` is `None` for a rejected entry.
fn add_writes(object: &mut Value, entry: Option<&v1::SignedEntry>, status: Option<ValueStatus>) {
    let facts = entry.and_then(|entry| {
        let envelope = v1::Envelope::decode(entry.envelope.clone()).ok()?;
        RegisterFacts::of(status, &envelope, &entry.body, &entry.values)
    });
    if let (Value::Object(object), Value::Object(facts)) = (object, json!(facts)) {
        object.extend(facts);
    }
}

/// A response as JSON with at most `max_values` values. `shorten` drops entries, and returns false if it cannot.
fn within<M: Message + Described>(
    max_values: usize,
    response: &mut M,
    shorten: fn(&mut M) -> bool,
) -> Result<Value, Status> {
    loop {
        match write::limited(M::schema(), &response.encode_to_vec(), max_values) {
            Ok(json) => return Ok(json),
            Err(Unshown::TooManyValues) if shorten(response) => {}
            Err(_) => return fields(response, max_values),
        }
    }
}

/// Keeps the first half of the entries, and returns the leaf of the next entry. `None` if there is only one.
fn halve(entries: &mut Vec<v1::Entry>) -> Option<u64> {
    let kept = Some(entries.len() / 2).filter(|kept| *kept > 0)?;
    let next_leaf = entries[kept].leaf_index;
    entries.truncate(kept);
    Some(next_leaf)
}

/// The page then continues with its second half.
fn halve_page(page: &mut v1::ListEntriesResponse) -> bool {
    // The last page has no token, and ends where the listing does.
    let listing = Page::from_token(&page.next_page_token, u64::MAX).ok();
    let listing = listing.filter(|_| !page.next_page_token.is_empty());
    let tree_size = listing.map_or(page.next_leaf, |listing| listing.tree_size);
    let Some(next_leaf) = halve(&mut page.entries) else {
        return false;
    };
    page.next_leaf = next_leaf;
    page.next_page_token = Page::token(tree_size, next_leaf);
    true
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::encoding::canonical;

    use super::*;

    /// The last page of a log, from leaf 10 on, in which each entry has 1,000 values.
    fn page(entries: u64) -> v1::ListEntriesResponse {
        let envelope = v1::Envelope {
            kind: v1::EntryKind::RosterCorrection.into(),
            ..Default::default()
        };
        let body = v1::RosterCorrection {
            removed: (1..=1_000).collect(),
            ..Default::default()
        };
        let entry = |leaf_index| v1::Entry {
            leaf_index,
            entry: Some(v1::SignedEntry {
                envelope: canonical::encode(&envelope),
                body: canonical::encode(&body),
                signatures: Vec::new(),
                values: Vec::new(),
            }),
            ..Default::default()
        };
        v1::ListEntriesResponse {
            entries: (10..10 + entries).map(entry).collect(),
            next_page_token: String::new(),
            next_leaf: 10 + entries,
        }
    }

    fn shown(most: usize, page: &v1::ListEntriesResponse) -> Value {
        within(most, &mut page.clone(), halve_page).unwrap()
    }

    #[test]
    fn a_page_with_too_many_values_is_cut_short_and_says_where_it_continues() {
        let shown = shown(2_500, &page(8));
        assert_eq!(shown["entries"].as_array().unwrap().len(), 2);
        assert_eq!(shown["entries"][1]["entry"]["body"]["removed"][999], 1_000);
        assert_eq!(shown["next_leaf"], 12);
        assert_eq!(shown["next_page_token"], Page::token(18, 12));
    }

    #[test]
    fn one_entry_with_too_many_values_has_its_body_in_hex() {
        let shown = shown(500, &page(2));
        let entry = &shown["entries"][0]["entry"];
        assert!(entry["body"].is_string() && entry["envelope"].is_object());
        assert_eq!(shown["next_leaf"], 11);
    }
}
