//! Reports entries that the ledger accepted only because it has not changed to the newest edition.
//!
//! Nodes refuse some of them at admission, but a leader can propose them. A replay finds all of them. Without one,
//! the copy shows those that need no restricted body.

use cairn_ledger::disclosure::is_in_lottery_record;
use cairn_ledger::edition::{ORDERS_END_WITH_MANDATE, UNBLOCKED_APPEALS};
use cairn_proto::v1::EntryKind;
use rusqlite::params;
use serde_json::json;

use super::act::Act;
use crate::copy::error::Result;
use crate::event::EventType;

/// `replayed` has the details of the entry's outcome, if its block was replayed.
pub(super) fn entry(act: &Act<'_>, replayed: Option<&String>) -> Result<()> {
    let why = match replayed {
        _ if act.entry.outcome.rejected != 0 => "",
        Some(details) => details,
        None => without_replay(act)?,
    };
    if why.is_empty() {
        return Ok(());
    }
    let (name, edition) = (act.name_of(&act.signers.author)?, act.header.rules_version);
    let message = format!(
        "edition {edition} of the rules accepted an entry of {name} that later editions reject, or apply differently: {why}"
    );
    act.report(EventType::RuleNotEnforced, message, json!({ "why": why }))
}

fn without_replay(act: &Act<'_>) -> Result<&'static str> {
    Ok(match act.entry.envelope.kind() {
        EntryKind::StatusChunk if has_new_mandate(act)? => {
            "the mandate with which the order was recorded has ended"
        }
        EntryKind::Appeal if blocks_appeals(act)? => {
            "an authority's appeal blocks any other for the same code and order until it is decided"
        }
        kind if is_in_lottery_record(kind) && !act.is_public() => {
            "everybody needs this body to check the lottery, but it is restricted"
        }
        _ => "",
    })
}

/// Whether the authority got a mandate for the order's region between the order and this chunk. The region
/// of a restricted grant is unknown, so it counts.
fn has_new_mandate(act: &Act<'_>) -> Result<bool> {
    if ORDERS_END_WITH_MANDATE.is_in(act.header.rules_version) {
        return Ok(false);
    }
    let mut granted = act.db().prepare_cached(
        "SELECT 1 FROM orders JOIN records ON records.leaf > orders.leaf
        WHERE orders.id = ? AND kind = 'mandate-grant' AND subject = ?
        AND coalesce(body ->> 'region', orders.region) IS orders.region",
    )?;
    Ok(granted.exists(params![act.subject(), act.signers.author])?)
}

fn blocks_appeals(act: &Act<'_>) -> Result<bool> {
    if UNBLOCKED_APPEALS.is_in(act.header.rules_version) {
        return Ok(false);
    }
    let sql = "SELECT 1 FROM authors WHERE id = ? AND role = 'authority'";
    Ok(act
        .db()
        .prepare_cached(sql)?
        .exists([&act.signers.author])?)
}
