//! The table of appeals with their outcomes, and their events.
//!
//! Nothing public says for which code an appeal is. So whether it is corrected is an estimate: each code of a milder order
//! that corrects the contested one counts for one granted appeal, the oldest first.

use cairn_client::text::timestamp;
use cairn_ledger::chain::Chain;
use cairn_proto::v1::{self, EntryKind};
use rusqlite::{Connection, OptionalExtension as _, params};
use serde_json::json;

use super::act::Act;
use crate::config::Config;
use crate::copy::added::AddedTable;
use crate::copy::error::Result;
use crate::copy::{outbox, read};
use crate::event::{Event, EventType};

const TABLE: AddedTable = AddedTable {
    name: "appeals",
    columns: "id,leaf,time,order_id,author,decided_at,granted,is_corrected",
    indexed_column: "id",
    rows: "
    WITH decisions AS MATERIALIZED (
        SELECT subject, time, body FROM records JOIN blocks USING (height) WHERE kind = 'decision' AND leaf NOT NULL
    )
    SELECT a.id, a.leaf, blocks.time, a.subject AS order_id, a.author, d.time AS decided_at, d.body ->> 'granted' AS granted,
        FALSE AS is_corrected
    FROM records a JOIN blocks USING (height)
    LEFT JOIN decisions d ON d.subject = a.id
    WHERE a.kind = 'appeal' AND a.leaf NOT NULL",
};

/// The corrections in effect. `time` is when one took effect, or when a decision last named it.
const CORRECTIONS: AddedTable = AddedTable {
    name: "cairn_corrections",
    columns: "id,corrects,time",
    indexed_column: "corrects",
    rows: "
    WITH named AS MATERIALIZED (
        SELECT body ->> 'correcting_order_id' AS id, max(time) AS time FROM records JOIN blocks USING (height)
        WHERE kind = 'decision' AND leaf NOT NULL GROUP BY 1
    )
    SELECT o.id, body ->> 'corrects' AS corrects, max(took_effect_at, coalesce(named.time, '')) AS time
    FROM orders o JOIN records USING (leaf) LEFT JOIN named ON named.id = o.id
    WHERE took_effect_at NOT NULL AND body ->> 'corrects' != ''",
};

/// Creates the tables that are missing. An earlier release may have counted the corrections in another way.
pub(in crate::copy) fn create_tables(db: &Connection) -> rusqlite::Result<()> {
    TABLE.create(db)?;
    CORRECTIONS.create(db)?;
    recount(db, None)
}

/// Estimates which appeals against an order, or against all, are corrected. A correction counts if it is milder at once
/// or ends earlier, and is not older than the appeal.
fn recount(db: &Connection, order: Option<&str>) -> rusqlite::Result<()> {
    let appeals = TABLE.name_in(db)?;
    let update = format!(
        "WITH queue AS MATERIALIZED (
            SELECT id, time, order_id, count(*) OVER (PARTITION BY order_id ORDER BY leaf) AS place FROM {appeals}
            WHERE granted AND order_id = coalesce(?1, order_id)
        ), milder AS MATERIALIZED (
            SELECT corrects, sum(new.changed) AS changed, max(c.time) AS latest FROM queue oldest
            JOIN cairn_corrections c ON corrects = oldest.order_id AND c.time >= oldest.time
            JOIN orders new ON new.id = c.id JOIN orders old ON old.id = corrects
            WHERE place = 1 AND (
                instr('green yellow red', new.status) < instr('green yellow red', old.status)
                OR new.status = old.status AND new.on_lapse = 'green' AND coalesce(new.lapses_at < old.lapses_at, TRUE))
            GROUP BY corrects
        )
        UPDATE {appeals} SET is_corrected = NOT is_corrected WHERE order_id = coalesce(?1, order_id) AND is_corrected != (id IN (
            SELECT id FROM queue JOIN milder ON corrects = order_id WHERE changed >= place AND latest >= time))"
    );
    db.prepare_cached(&update)?.execute([order]).map(drop)
}

/// The table's name, if a user has taken the documented one.
pub(crate) fn other_name_of_appeals(db: &Connection) -> Result<Option<String>> {
    Ok(Some(TABLE.name_in(db)?).filter(|name| name != TABLE.name))
}

pub(super) fn entry(act: &Act<'_>) -> Result<()> {
    let (db, author, subject) = (act.db(), &act.signers.author, act.subject());
    let (event_type, what, details) = match act.entry.envelope.kind() {
        EntryKind::Appeal => {
            let row = params![
                act.entry.id.to_string(),
                act.entry.outcome.leaf_index,
                act.time(),
                subject,
                author
            ];
            let appeals = TABLE.name_in(db)?;
            let insert = format!("INSERT INTO {appeals} VALUES (?, ?, ?, ?, ?, NULL, NULL, FALSE)");
            db.prepare_cached(&insert)?.execute(row)?;
            let what = format!("filed an appeal against the order {subject}");
            (EventType::AppealFiled, what, json!({}))
        }
        EntryKind::Decision => {
            // The map shows a decision to everybody, also if its entry is restricted.
            let decision = act.body::<v1::Decision>();
            let granted = decision.as_ref().map(|it| it.granted);
            let appeals = TABLE.name_in(db)?;
            let named = hex::encode(decision.unwrap_or_default().correcting_order_id);
            db.prepare_cached("UPDATE cairn_corrections SET time = ? WHERE id = ?")?
                .execute(params![act.time(), named])?;
            let update = format!(
                "UPDATE {appeals} SET decided_at = ?, granted = ? WHERE id = ? RETURNING order_id"
            );
            let row = params![act.time(), granted, subject];
            let order: Option<String> = db
                .prepare_cached(&update)?
                .query_row(row, |it| it.get(0))
                .optional()?;
            recount(db, order.as_deref())?;
            let did = granted.map_or(
                "decided",
                |granted| if granted { "granted" } else { "rejected" },
            );
            (
                EventType::AppealDecided,
                format!("{did} the appeal {subject}"),
                json!({ "granted": granted }),
            )
        }
        _ => return Ok(()),
    };
    let message = format!("{} {what}", act.name_of(author)?);
    act.report(event_type, message, details)
}

/// Notes that the order of this chunk has taken effect. Its row has the number of its changes.
pub(super) fn corrected_by(act: &Act<'_>, order: &v1::StatusOrder) -> Result<()> {
    let (db, corrects) = (act.db(), hex::encode(&order.corrects));
    if !corrects.is_empty() {
        let insert = "INSERT INTO cairn_corrections VALUES (?, ?, ?)";
        db.execute(insert, params![act.subject(), corrects, act.time()])?;
        recount(db, Some(&corrects))?;
    }
    Ok(())
}

/// Reports the appeals that are overdue at `as_of_ms`, up to which the copy has everything. An order that has lapsed to
/// green needs no correction. Returns whether there were any.
pub(crate) fn report_overdue(
    db: &Connection,
    chain: &Chain,
    config: &Config,
    as_of_ms: u64,
) -> Result<bool> {
    let appeals = TABLE.name_in(db)?;
    let mut select = db.prepare_cached(&format!(
        "SELECT a.id, a.leaf, order_id, coalesce(o.authority, ''), iif(decided_at NOT NULL, 'correction', 'decision') AS awaited,
            coalesce(decided_at, a.time) AS since
        FROM {appeals} a LEFT JOIN orders o ON o.id = order_id
        WHERE since BETWEEN ?1 AND ?2
        AND (decided_at IS NULL OR granted AND NOT is_corrected AND NOT (on_lapse IS 'green' AND lapses_at <= ?3))
        AND NOT EXISTS (SELECT 1 FROM events WHERE id = 'appeal-overdue:' || a.id || ':' || awaited)
        ORDER BY a.leaf",
    ))?;
    let times = [
        config.since_ms,
        as_of_ms.saturating_sub(config.appeal_overdue_ms),
        as_of_ms,
    ]
    .map(timestamp);
    let rows = select.query_map(times, |row| row.try_into())?;
    let rows: Vec<(String, u64, String, String, String, String)> =
        rows.collect::<rusqlite::Result<_>>()?;
    for (id, leaf, order, authority, awaited, since) in &rows {
        let name = read::name_of(db, authority)?;
        let message = format!(
            "the appeal at leaf {leaf} against an order of {name} has waited for its {awaited} since {since}"
        );
        let details = json!({ "entry": id, "leaf": leaf, "order": order, "authority": authority, "awaited": awaited, "since": since });
        let about = format!("{id}:{awaited}");
        outbox::add(
            db,
            &Event::new(
                &chain.id,
                EventType::AppealOverdue,
                &about,
                message,
                details,
            ),
        )?;
    }
    Ok(!rows.is_empty())
}

/// Warns if the erasure, which is not applied to the copy yet, covers what an undecided appeal or an order in force needs.
pub(super) fn report_open_cases(act: &Act<'_>, erasure: &v1::BodyErasure) -> Result<()> {
    let named = json!(Vec::from_iter(
        erasure.entry_ids.chunks(32).map(hex::encode)
    ))
    .to_string();
    let kind = cairn_json::words::kind_word(erasure.kind());
    let appeals = TABLE.name_in(act.db())?;
    let mut select = act.db().prepare_cached(&format!(
        "SELECT DISTINCT kind = 'appeal', iif(kind = 'appeal', id, subject) FROM records r
        WHERE visibility = 'restricted' AND body_status != 'erased' AND leaf NOT NULL
        AND (id IN (SELECT value FROM json_each(?1)) OR kind = ?2 AND +height <= ?3)
        AND (kind = 'appeal' AND EXISTS (SELECT 1 FROM {appeals} WHERE id = r.id AND decided_at IS NULL)
            OR kind = 'status-chunk' AND EXISTS (SELECT 1 FROM orders WHERE id = r.subject AND took_effect_at NOT NULL
                AND (on_lapse != 'green' OR status != 'green' AND coalesce(lapses_at > ?4, TRUE))))
        ORDER BY number",
    ))?;
    let rows = select.query_map(
        params![named, kind, erasure.through_height, act.time()],
        |row| row.try_into(),
    )?;
    let rows: Vec<(bool, String)> = rows.collect::<rusqlite::Result<_>>()?;
    let ids = |of_appeals: bool| {
        Vec::from_iter(rows.iter().filter(|it| it.0 == of_appeals).map(|it| &it.1))
    };
    let (appeals, orders) = (ids(true), ids(false));
    if rows.is_empty() || !act.has_all_events() {
        return Ok(());
    }
    let message = format!(
        "an erasure has removed evidence of open cases. Appeals that are not decided: {}. Orders in force: {}",
        appeals.len(),
        orders.len()
    );
    act.report(
        EventType::OpenCaseErased,
        message,
        json!({ "appeals": appeals, "orders": orders }),
    )
}
