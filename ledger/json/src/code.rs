//! The status of a health code.

use cairn_ledger::verify::facts::{self, SetBy};
use serde::Serialize;

use crate::words;

/// The status of a health code.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CodeFacts {
    /// The health code.
    pub code: String,
    /// The status of the health code at `at_ms`, taking lapse and expiry into account. The status "unknown" means that
    /// only a later release can read the stored state.
    #[cfg_attr(test, schemars(extend("enum" = [
        "green", "yellow", "red", "expired", "not-valid-yet", "never-issued", "unknown"
    ])))]
    pub effective_status: &'static str,
    /// The stored status, which may have lapsed or expired.
    pub recorded_status: Option<String>,
    /// The time for which `effective_status` holds.
    pub at_ms: Option<u64>,
    /// When `effective_status` changes without another entry.
    pub effective_until_ms: Option<u64>,
    /// The code's region.
    pub region: Option<String>,
    /// What set the code's status.
    #[cfg_attr(test, schemars(extend("enum" = ["issue", "order", "lapse", "check-ins", null])))]
    pub set_by: Option<&'static str>,
    /// The order that set the status, unless that order is no longer in effect.
    pub set_by_order: Option<String>,
    /// The order that lapsed, or from which check-ins released the code.
    pub ended_order: Option<String>,
    /// The check-in that released the code.
    pub released_at_leaf: Option<u64>,
}

impl CodeFacts {
    /// Without `facts`, the code is proven to be absent.
    pub fn of(code: &[u8], facts: Option<&facts::CodeFacts>) -> CodeFacts {
        let set_by = facts.map(|facts| &facts.set_by);
        let (set_by_order, ended_order, released_at_leaf) = match set_by {
            None | Some(SetBy::Issue) => (None, None, None),
            Some(SetBy::Order(order_id)) => (Some(order_id), None, None),
            Some(SetBy::Lapse { order_id, .. }) => (None, Some(order_id), None),
            Some(SetBy::CheckIns {
                order_id,
                leaf_index,
            }) => (None, Some(order_id), Some(*leaf_index)),
        };
        CodeFacts {
            code: hex::encode(code),
            effective_status: facts.map_or("never-issued", |facts| facts.status.key()),
            recorded_status: facts
                .map(|facts| words::bare(facts.recorded.as_str_name(), "CODE_STATUS_")),
            at_ms: facts.map(|facts| facts.at_ms),
            effective_until_ms: facts.and_then(|facts| facts.until_ms),
            region: facts.map(|facts| facts.state.region.clone()),
            set_by: set_by.map(SetBy::key),
            set_by_order: set_by_order.map(hex::encode),
            ended_order: ended_order.map(hex::encode),
            released_at_leaf,
        }
    }

    /// For a state that this release cannot read.
    pub(crate) fn unknown(code: &[u8]) -> CodeFacts {
        CodeFacts {
            effective_status: "unknown",
            ..CodeFacts::of(code, None)
        }
    }
}
