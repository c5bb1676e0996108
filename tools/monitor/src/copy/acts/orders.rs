//! The table of orders, their events, and days with unusually many changes.

use std::collections::BTreeMap;

use cairn_audit::code::acts::Acts;
use cairn_audit::code::days::Days;
use cairn_audit::code::spikes::spikes;
use cairn_client::text::{date, many, timestamp};
use cairn_ledger::apps::health_codes::code::{DAY_MS, ORDER_NAMESPACE};
use cairn_ledger::data::map;
use cairn_ledger::data::state::StateRead;
use cairn_ledger::edition::EASING_NEEDS_MANDATE;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use rusqlite::{OptionalExtension as _, params};
use serde_json::json;

use super::act::{Act, Reporter};
use crate::copy::error::Result;
use crate::copy::read;
use crate::event::{EventType, status_word};
use crate::feed::order_of;

/// A day is compared with so many days, itself included.
const COMPARED_DAYS: u64 = 30;
const QUARTER_MS: u64 = 900_000;
const HOUR_MS: u64 = 3_600_000;

/// Where the states of orders are.
pub(in crate::copy) enum OrderStates<'a> {
    /// The state after the entry's block.
    Replayed(&'a dyn StateRead),
    /// As a node proved them, after the entry's block or later.
    Proven(&'a BTreeMap<Hash, v1::OrderState>),
}

/// An authority's id, a reason, and a day of this machine.
pub(super) type Day = (String, String, u64);

pub(super) fn rejected(act: &Act<'_>, reason: &str) -> Result<()> {
    let name = act.name_of(&act.signers.author)?;
    let message = match act.entry.envelope.kind() {
        v1::EntryKind::StatusChunk => {
            let order = act.subject();
            format!("a list of codes by {name} for the order {order} was rejected: {reason}")
        }
        _ => format!("an order of {name} was rejected: {reason}"),
    };
    act.report(
        EventType::OrderRejected,
        message,
        json!({ "rejected": reason }),
    )
}

/// When the order's status ends, and the one that its codes have from then on.
pub(in crate::copy) fn lapse(order: &v1::StatusOrder) -> Option<(String, String)> {
    (order.lapses_at_ms > 0).then(|| (timestamp(order.lapses_at_ms), status_word(order.on_lapse())))
}

pub(super) fn order(act: &Act<'_>) -> Result<()> {
    // The map shows an accepted order to everybody, although its entry is restricted.
    let order = act.body::<v1::StatusOrder>();
    let order = order.as_ref();
    let status = order.map(|order| status_word(order.status()));
    let (lapses_at, on_lapse) = order.and_then(lapse).unzip();
    let mut insert = act.db().prepare_cached(
        "INSERT INTO orders VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, NULL, NULL, NULL, ?, ?)
        ON CONFLICT DO NOTHING",
    )?;
    insert.execute(params![
        act.entry.id.to_string(),
        act.entry.outcome.leaf_index,
        act.time(),
        act.signers.author,
        order.map(|order| &order.region),
        order.map(|order| &order.reason),
        status,
        order.map(|order| order.count),
        order.map(|order| &order.legal_basis),
        order.map(|order| &order.operator),
        lapses_at,
        on_lapse,
    ])?;
    let name = act.name_of(&act.signers.author)?;
    let Some((order, status)) = order.zip(status) else {
        let message = format!("{name} gave an order that the map does not show as it was signed");
        return act.report(EventType::Order, message, json!({}));
    };
    let config = act.reporter.config;
    let is_selected = |status| config.order_statuses.contains(&status);
    let causes_selected =
        is_selected(order.status()) || lapses_at.is_some() && is_selected(order.on_lapse());
    // Such an order is the way to end a status that the mandate could not order away.
    let lapses_at_once = !EASING_NEEDS_MANDATE.is_in(act.header.rules_version)
        && (1..=act.header.timestamp_ms + HOUR_MS).contains(&order.lapses_at_ms);
    if order.count < config.order_codes && !causes_selected && !lapses_at_once {
        return Ok(());
    }
    let v1::StatusOrder {
        region,
        reason,
        legal_basis,
        count,
        ..
    } = order;
    let codes = many((*count).into(), "code");
    let then = lapse(order).map(|(time, status)| format!(", and {status} from {time} on"));
    let then = then.unwrap_or_default();
    let message = format!(
        "{name} ordered {codes} in {region} to be {status}{then}; reason: {reason}; legal basis: {legal_basis}"
    );
    let details = json!({
        "status": status, "codes": count, "region": region, "reason": reason, "legal_basis": legal_basis,
        "lapses_at": lapses_at, "on_lapse": on_lapse,
    });
    act.report(EventType::Order, message, details)
}

/// Records the effect of the order if this chunk completes it, and returns its day.
pub(super) fn chunk(act: &Act<'_>, states: &OrderStates<'_>) -> Result<Option<Day>> {
    let state = match (order_of(act.entry), states) {
        (None, _) => None,
        (Some(id), OrderStates::Replayed(state)) => map::message(*state, ORDER_NAMESPACE, &id.0)?,
        (Some(id), OrderStates::Proven(states)) => states.get(&id).cloned(),
    };
    let is_last =
        |it: &v1::OrderState| it.chunk_leaves.last() == Some(&act.entry.outcome.leaf_index);
    let Some((order, effect)) = state.filter(is_last).and_then(|it| it.order.zip(it.effect)) else {
        return Ok(None);
    };
    let (db, authority, time_ms) = (act.db(), &act.signers.author, act.header.timestamp_ms);
    let mut update = db.prepare_cached(
        "UPDATE orders SET took_effect_at = ?, changed = ?, not_changed = ? WHERE id = ?",
    )?;
    update.execute(params![
        act.time(),
        effect.changed,
        effect.rejected,
        act.subject()
    ])?;
    super::appeals::corrected_by(act, &order)?;
    let mut count = db.prepare_cached(
        "INSERT INTO changed_codes VALUES (?, ?, ?, ?)
        ON CONFLICT DO UPDATE SET changed = changed + excluded.changed",
    )?;
    count.execute(params![
        authority,
        order.reason,
        time_ms / QUARTER_MS,
        effect.changed
    ])?;
    Ok(Some((
        authority.clone(),
        order.reason,
        Days::Machine.day_of(time_ms),
    )))
}

/// The time of an authority's first act, with which `cairn audit spikes` begins.
fn first_act_ms(reporter: &Reporter<'_>, authority: &str) -> Result<u64> {
    let mut first = reporter.db.prepare_cached(
        "SELECT CAST(strftime('%s', time) AS INTEGER) * 1000 FROM records JOIN blocks USING (height)
        WHERE reason IS NULL AND (author = ?1 AND kind IN ('code-issue', 'status-order')
            OR subject = ?1 AND kind = 'mandate-grant') ORDER BY number LIMIT 1",
    )?;
    let first = first.query_row([authority], |row| row.get(0)).optional()?;
    Ok(first.unwrap_or(0))
}

/// Reports a day once, as soon as it is unusual by the measure of `cairn audit spikes`.
pub(super) fn unusual_day(reporter: &Reporter<'_>, day: &Day, header: &v1::Header) -> Result<()> {
    let ((authority, reason, day), days) = (day, Days::Machine);
    let first_day = days.day_of(first_act_ms(reporter, authority)?);
    let from_ms = days.begin_ms(first_day.max((day + 1).saturating_sub(COMPARED_DAYS)));
    let to_ms = days.begin_ms(day + 1);
    let mut list = reporter.db.prepare_cached(
        "SELECT quarter, min(changed, 0xffffffff) FROM changed_codes
        WHERE authority = ? AND reason = ? AND quarter >= ? AND quarter < ?",
    )?;
    let period = params![authority, reason, from_ms / QUARTER_MS, to_ms / QUARTER_MS];
    let acts = list.query_map(period, |row| {
        Ok(v1::AuthorityAct {
            kind: v1::ActKind::TookEffect.into(),
            timestamp_ms: row.get::<_, u64>(0)? * QUARTER_MS,
            codes: row.get(1)?,
            ..Default::default()
        })
    })?;
    let acts = Acts {
        acts: acts.collect::<rusqlite::Result<_>>()?,
        to_ms,
        height: header.height,
        as_of_ms: header.timestamp_ms,
    };
    let compared = spikes(&acts, from_ms, &days, reporter.config.unusual);
    let Some(spike) = compared.found.iter().find(|spike| spike.day == *day) else {
        return Ok(());
    };
    let (name, date) = (read::name_of(reporter.db, authority)?, date(day * DAY_MS));
    let (changed, median) = (spike.counter.changed, spike.median);
    let usual = match compared.days - 1 {
        0 => "it has no earlier day to compare with".to_owned(),
        earlier => format!(
            "the median of the {} before is {median}",
            many(earlier, "day")
        ),
    };
    let codes = many(changed, "code");
    let message = format!("{name} has changed {codes} on {date} for the reason {reason}; {usual}");
    let details = json!({
        "authority": authority, "day": date, "reason": reason, "changed": changed, "median": median,
    });
    let about = format!("{authority}:{date}:{}", hex::encode(reason));
    reporter.report(header, (EventType::UnusualDay, &about), message, details)
}
