//! A health code's status as JSON.

use cairn_ledger::verify::facts::{CodeFacts, SetBy};
use serde_json::{Value, json};

use crate::words;

/// The effective status of a code that is proven to be absent.
const NEVER_ISSUED: &str = "never-issued";

/// The facts of a code; without them, it was never issued. Every key is always there.
pub fn status(code: &[u8], facts: Option<&CodeFacts>) -> Value {
    let set_by = facts.map(|facts| &facts.set_by);
    let (set_by_order, ended_order, released_at_leaf) = match set_by {
        None | Some(SetBy::Issue) => (None, None, None),
        Some(SetBy::Order(order_id)) => (Some(order_id), None, None),
        Some(SetBy::Lapse { order_id, .. }) => (None, Some(order_id), None),
        Some(SetBy::CheckIns {
            order_id,
            leaf_index,
        }) => (None, Some(order_id), Some(leaf_index)),
    };
    let recorded = |facts: &CodeFacts| words::bare(facts.recorded.as_str_name(), "CODE_STATUS_");
    json!({
        "code": hex::encode(code),
        "effective_status": facts.map_or(NEVER_ISSUED, |facts| facts.status.key()),
        "recorded_status": facts.map(recorded),
        "at_ms": facts.map(|facts| facts.at_ms),
        "effective_until_ms": facts.and_then(|facts| facts.until_ms),
        "region": facts.map(|facts| &facts.state.region),
        "set_by": set_by.map(SetBy::key),
        "set_by_order": set_by_order.map(hex::encode),
        "ended_order": ended_order.map(hex::encode),
        "released_at_leaf": released_at_leaf,
    })
}

/// The same keys for a state that this version cannot read.
pub(crate) fn unknown(code: &[u8]) -> Value {
    let mut shown = status(code, None);
    shown["effective_status"] = "unknown".into();
    shown
}
