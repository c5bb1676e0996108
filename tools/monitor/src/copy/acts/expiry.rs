//! Counts the green codes that reach their end without a renewal.
//!
//! An authority could shut somebody out that way, and no entry would show it. The count needs the lists of codes and the
//! replayed state, so a copy that is not replayed has none.

use std::collections::BTreeMap;

use cairn_client::text::{many, timestamp};
use cairn_ledger::apps::health_codes::code::{NAMESPACE, effective_status};
use cairn_ledger::data::map::{self, map_key};
use cairn_ledger::data::state::StateRead;
use cairn_ledger::edition::RENEWALS;
use cairn_proto::v1;
use prost::Message as _;
use rusqlite::{Connection, params};
use serde_json::json;

use super::act::{Act, Reporter};
use crate::copy::added::AddedTable;
use crate::copy::error::Result;
use crate::copy::read;
use crate::event::EventType;

/// The entries that issued or renewed codes up to an end that has not come yet.
pub(in crate::copy) const TABLE: AddedTable = AddedTable {
    name: "code_ends",
    columns: "until_ms,region,leaf",
    indexed_column: "until_ms",
    rows: "
    SELECT body ->> 'valid_until_ms' AS until_ms, body ->> 'region' AS region, leaf FROM records
    WHERE kind = 'code-issue' AND leaf NOT NULL AND until_ms > (SELECT latest_as_of_ms FROM copy)",
};

/// Notes the end of the codes of an accepted entry.
pub(super) fn note(act: &Act<'_>, given: &v1::CodeIssue) -> Result<()> {
    // SQLite has no larger numbers, and such an end never comes.
    if let Ok(until_ms) = i64::try_from(given.valid_until_ms) {
        let row = params![until_ms, given.region, act.entry.outcome.leaf_index];
        let insert = format!("INSERT INTO {} VALUES (?, ?, ?)", TABLE.name_in(act.db())?);
        act.db().prepare_cached(&insert)?.execute(row)?;
    }
    Ok(())
}

/// Reports the ends that have come by the block with `header`. `state` is the one before that block, if it is replayed.
pub(super) fn report(
    reporter: &Reporter<'_>,
    header: &v1::Header,
    state: Option<&dyn StateRead>,
) -> Result<()> {
    let (db, now_ms) = (reporter.db, header.timestamp_ms);
    let ended = format!("FROM {} WHERE until_ms <= ?", TABLE.name_in(db)?);
    let mut select = db.prepare_cached(&format!("SELECT until_ms, region, leaf {ended}"))?;
    let mut ends: BTreeMap<(u64, String), Vec<u64>> = BTreeMap::new();
    for row in select.query_map([now_ms], |row| row.try_into())? {
        let (until_ms, region, leaf) = row?;
        ends.entry((until_ms, region)).or_default().push(leaf);
    }
    if !ends.is_empty() {
        db.execute(&format!("DELETE {ended}"), [now_ms])?;
    }
    let Some(state) = state.filter(|_| RENEWALS.is_in(header.rules_version)) else {
        return Ok(());
    };
    for ((until_ms, region), leaves) in ends {
        let (codes, erased) = count(db, state, until_ms, &leaves)?;
        let until = timestamp(until_ms);
        let lacking = match (codes, erased) {
            (0, 0) => continue,
            (_, 0) => String::new(),
            _ => format!(
                "; the codes of {} are not counted, because their lists are erased",
                many(erased, "entry")
            ),
        };
        let message = format!(
            "{} in {region} expired at {until} without a renewal{lacking}",
            many(codes, "green code")
        );
        let details =
            json!({ "region": region, "until": until, "codes": codes, "erased_entries": erased });
        let about = format!("{until_ms}:{}", hex::encode(&region));
        reporter.report(header, (EventType::CodesExpired, &about), message, details)?;
    }
    Ok(())
}

/// The number of these entries' codes that end at `until_ms` and are green until then, and that of entries without a body.
fn count(
    db: &Connection,
    state: &dyn StateRead,
    until_ms: u64,
    leaves: &[u64],
) -> Result<(u64, u64)> {
    let mut select = db.prepare_cached("SELECT body_bytes FROM records WHERE leaf = ?")?;
    // A code can be in several entries. Eight bytes of its key tell it from the others, and a city has millions.
    let (mut found, mut erased) = (Vec::<[u8; 8]>::new(), 0);
    for leaf in leaves {
        let Some(body) = select.query_row([leaf], |row| row.get(0))? else {
            erased += 1;
            continue;
        };
        let given: v1::CodeIssue = read::decode("an issue of codes", body)?;
        let keys = Vec::from_iter(given.codes.chunks(32).map(|code| map_key(NAMESPACE, code)));
        for (key, value) in keys.iter().zip(map::get_many(state, &keys)?) {
            let code = v1::CodeState::decode(value.unwrap_or_default()).unwrap_or_default();
            if code.valid_until_ms == until_ms
                && effective_status(&code, until_ms - 1) == Some(v1::CodeStatus::Green)
            {
                found.extend(key.0.first_chunk::<8>());
            }
        }
    }
    found.sort_unstable();
    found.dedup();
    Ok((found.len() as u64, erased))
}
