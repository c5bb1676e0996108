//! Events in the copy, and the last one that each output has got.

use std::collections::BTreeMap;

use cairn_ledger::hash::Hash;
use rusqlite::{Connection, OptionalExtension as _, params};
use serde_json::json;

use super::error::{CopyError, Result};
use crate::event::{Event, EventType};

/// Events that are read at once.
const PAGE: usize = 256;
/// Equivocations that are reported of one member. One is proof enough, and a member can sign any number of them.
const MAX_EQUIVOCATIONS: u64 = 16;

fn parse(json: &str) -> Result<Event> {
    serde_json::from_str(json).map_err(|error| CopyError::damaged("an event", error))
}

/// Adds an event, unless one with its id was added before.
pub(crate) fn add(db: &Connection, event: &Event) -> Result<()> {
    if event.event_type == EventType::Equivocation {
        let mut count = db.prepare_cached(
            "SELECT count(*) FROM events WHERE type = 'equivocation' AND json ->> '$.details.member' = ?",
        )?;
        let member = event.details["member"].as_u64();
        if count.query_row([member], |row| row.get::<_, u64>(0))? >= MAX_EQUIVOCATIONS {
            return Ok(());
        }
    }
    let json = serde_json::to_string(event).map_err(std::io::Error::from)?;
    let mut insert = db.prepare_cached(
        "INSERT INTO events (id, type, severity, height, time, message, json)
        VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
    )?;
    let (name, severity) = (event.event_type.name(), event.severity.name());
    let Event {
        id,
        height,
        time,
        message,
        ..
    } = event;
    insert.execute(params![id, name, severity, height, time, message, json])?;
    Ok(())
}

/// The names of the conditions that have not ended.
pub(crate) fn conditions(db: &Connection) -> Result<Vec<String>> {
    let mut list = db.prepare("SELECT name FROM conditions")?;
    let names = list.query_map([], |row| row.get(0))?;
    Ok(names.collect::<rusqlite::Result<_>>()?)
}

/// Reports the beginning of a condition.
pub(crate) fn raise(db: &Connection, name: &str, event: &Event) -> Result<()> {
    let transaction = db.unchecked_transaction()?;
    add(db, event)?;
    db.execute("REPLACE INTO conditions VALUES (?, ?)", [name, &event.id])?;
    Ok(transaction.commit()?)
}

/// Reports the end of a condition.
pub(crate) fn resolve(db: &Connection, chain_id: &Hash, name: &str, message: String) -> Result<()> {
    let transaction = db.unchecked_transaction()?;
    let delete = "DELETE FROM conditions WHERE name = ? RETURNING event";
    let id: Option<String> = db.query_row(delete, [name], |row| row.get(0)).optional()?;
    if let Some(id) = id {
        let details = json!({ "event": id });
        add(
            db,
            &Event::new(chain_id, EventType::Resolved, &id, message, details),
        )?;
    }
    Ok(transaction.commit()?)
}

/// The first event of a type. A block that turned out to obey the rules does not count.
pub(crate) fn first(db: &Connection, event_type: EventType) -> Result<Option<Event>> {
    let select = "SELECT json FROM events e WHERE type = ? AND NOT (type = 'rules-violated'
        AND EXISTS (SELECT 1 FROM events WHERE id = 'resolved:' || e.id)) ORDER BY number LIMIT 1";
    let json = db.query_row(select, [event_type.name()], |row| row.get::<_, String>(0));
    json.optional()?.as_deref().map(parse).transpose()
}

/// The next events that an output has not got, with their numbers.
pub(crate) fn undelivered(db: &Connection, output: &str) -> Result<Vec<(u64, Event)>> {
    let mut list = db.prepare_cached(
        "SELECT number, json FROM events
        WHERE number > coalesce((SELECT number FROM deliveries WHERE output = ?), 0) ORDER BY number",
    )?;
    let rows = list.query_map([output], |row| Ok((row.get(0)?, row.get::<_, String>(1)?)))?;
    let rows = rows.take(PAGE).map(|row| {
        let (number, json) = row?;
        Ok((number, parse(&json)?))
    });
    rows.collect()
}

pub(crate) fn mark_delivered(db: &Connection, output: &str, number: u64) -> Result<()> {
    let mut replace = db.prepare_cached("REPLACE INTO deliveries VALUES (?, ?)")?;
    replace.execute(params![output, number])?;
    Ok(())
}

/// What metrics show of the events.
pub(crate) struct Counts {
    /// The number of the newest event.
    pub last: u64,
    /// How many of each type came after the number that was asked for.
    pub new: Vec<(String, i64)>,
    /// When the newest critical one of these was noticed, in seconds since 1970.
    pub critical_at: Option<i64>,
    /// The last event that each output has got.
    pub delivered: BTreeMap<String, u64>,
}

pub(crate) fn counts(db: &Connection, after: u64) -> Result<Counts> {
    let mut new =
        db.prepare_cached("SELECT type, count(*) FROM events WHERE number > ? GROUP BY +type")?;
    let mut delivered = db.prepare_cached("SELECT output, number FROM deliveries")?;
    let new = new.query_map([after], |row| Ok((row.get(0)?, row.get(1)?)))?;
    let delivered = delivered.query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?;
    let last = "SELECT coalesce(max(number), 0) FROM events";
    let critical = "SELECT max(CAST(strftime('%s', time) AS INTEGER)) FROM events
        WHERE number > ? AND severity = 'critical'";
    Ok(Counts {
        critical_at: db.query_row(critical, [after], |row| row.get(0))?,
        last: db.query_row(last, [], |row| row.get(0))?,
        new: new.collect::<rusqlite::Result<_>>()?,
        delivered: delivered.collect::<rusqlite::Result<_>>()?,
    })
}
