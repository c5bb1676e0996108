//! Events in the copy, and which of them each output has got.
//!
//! An output is done with all events up to its number in `deliveries`, and with the critical ones up to its number
//! in `critical_deliveries`, which may be further ahead.

use std::collections::BTreeMap;
use std::ops::Range;

use cairn_ledger::hash::Hash;
use rusqlite::{Connection, OptionalExtension as _, params};
use serde_json::json;

use super::error::{CopyError, Result};
use crate::config::Output;
use crate::event::{Event, EventType};

/// Equivocations that are reported of one member. One is proof enough, and a member can sign any number of them.
const MAX_EQUIVOCATIONS: u64 = 16;

/// These need no new version of the tables: an earlier release that ignores them at most repeats a critical event.
const SCHEMA: &str = "
    CREATE TABLE IF NOT EXISTS critical_deliveries (output TEXT PRIMARY KEY, number INTEGER NOT NULL) STRICT;
    CREATE TABLE IF NOT EXISTS delivery_pauses (
        output TEXT PRIMARY KEY, from_ms INTEGER NOT NULL, until_ms INTEGER NOT NULL) STRICT;
    CREATE INDEX IF NOT EXISTS critical_events ON events (number) WHERE severity = 'critical';";

/// Which of an output's waiting events are meant.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Queue {
    Critical,
    All,
}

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

/// Prepares the records of deliveries. An output that was given a name keeps what it had under its default names.
pub(crate) fn prepare(db: &Connection, outputs: &[Output]) -> Result<()> {
    let transaction = db.unchecked_transaction()?;
    db.execute_batch(SCHEMA)?;
    for output in outputs {
        for former in &output.former_names {
            for table in ["deliveries", "critical_deliveries", "delivery_pauses"] {
                let rename = format!("UPDATE OR IGNORE {table} SET output = ? WHERE output = ?");
                db.execute(&rename, [&output.name, former])?;
            }
            db.execute(
                "UPDATE OR IGNORE conditions SET name = ?1 || ':' || ?2 WHERE name = ?1 || ':' || ?3",
                [EventType::OutputFailing.name(), &output.name, former],
            )?;
        }
    }
    Ok(transaction.commit()?)
}

/// The first `most` events that an output selects and has not got, with their numbers.
pub(crate) fn undelivered(
    db: &Connection,
    output: &Output,
    queue: Queue,
    most: usize,
) -> Result<Vec<(u64, Event)>> {
    let source = match queue {
        Queue::Critical => "events INDEXED BY critical_events WHERE severity = 'critical'",
        Queue::All => "events NOT INDEXED WHERE TRUE",
    };
    let mut list = db.prepare_cached(&format!(
        "SELECT number, json FROM {source}
        AND number > coalesce((SELECT number FROM deliveries WHERE output = ?1), 0)
        AND (severity != 'critical'
            OR number > coalesce((SELECT number FROM critical_deliveries WHERE output = ?1), 0))
        AND type IN (SELECT value FROM json_each(?2)) AND id NOT IN (SELECT value FROM json_each(?3))
        ORDER BY number LIMIT ?4"
    ))?;
    let [types, skipped] = [json!(output.types), json!(output.skipped)].map(|it| it.to_string());
    let rows = list.query_map(params![output.name, types, skipped, most], |row| {
        Ok((row.get(0)?, row.get::<_, String>(1)?))
    })?;
    let rows = rows.map(|row| {
        let (number, json) = row?;
        Ok((number, parse(&json)?))
    });
    rows.collect()
}

/// Notes that an output has got the events of a queue up to `number`.
pub(crate) fn mark_delivered(
    db: &Connection,
    output: &str,
    queue: Queue,
    number: u64,
) -> Result<()> {
    let table = match queue {
        Queue::Critical => {
            // The metrics look for outputs in this table.
            db.execute("INSERT OR IGNORE INTO deliveries VALUES (?, 0)", [output])?;
            "critical_deliveries"
        }
        Queue::All => "deliveries",
    };
    let mut replace = db.prepare_cached(&format!("REPLACE INTO {table} VALUES (?, ?)"))?;
    replace.execute(params![output, number])?;
    Ok(())
}

/// Notes that an output is done with all events, also with those that it does not select.
pub(crate) fn mark_all_delivered(db: &Connection, output: &str) -> Result<()> {
    let mut replace = db.prepare_cached(
        "REPLACE INTO deliveries SELECT ?1, number FROM events
        WHERE number > coalesce((SELECT number FROM deliveries WHERE output = ?1), 0)
        ORDER BY number DESC LIMIT 1",
    )?;
    replace.execute([output])?;
    Ok(())
}

/// The last time in which an output must get no request, in milliseconds since 1970.
pub(crate) fn pause(db: &Connection, output: &str) -> Result<Option<Range<u64>>> {
    let select = "SELECT from_ms, until_ms FROM delivery_pauses WHERE output = ?";
    let pause = db.query_row(select, [output], |row| Ok(row.get(0)?..row.get(1)?));
    Ok(pause.optional()?)
}

pub(crate) fn set_pause(db: &Connection, output: &str, pause: Range<u64>) -> Result<()> {
    let replace = "REPLACE INTO delivery_pauses VALUES (?, ?, ?)";
    db.execute(replace, params![output, pause.start, pause.end])?;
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
    /// How many events each output is done with.
    pub delivered: BTreeMap<String, u64>,
}

pub(crate) fn counts(db: &Connection, after: u64) -> Result<Counts> {
    let mut new =
        db.prepare_cached("SELECT type, count(*) FROM events WHERE number > ? GROUP BY +type")?;
    let mut delivered = db.prepare_cached(
        "SELECT output, d.number + (SELECT count(*) FROM events e
            WHERE e.severity = 'critical' AND e.number > d.number AND e.number <= c.number)
        FROM deliveries d LEFT JOIN critical_deliveries c USING (output)",
    )?;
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
