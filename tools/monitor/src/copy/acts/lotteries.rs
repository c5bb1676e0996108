//! The table of lotteries, voided attempts, and units that are replaced.

use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::unit::plain_name;
use cairn_office::lottery::record::kind_of;
use cairn_proto::v1::{self, ChoiceResult, EntryKind};
use rusqlite::{OptionalExtension as _, params};
use serde_json::json;

use super::act::Act;
use crate::copy::error::Result;
use crate::event::EventType;

/// Takes an accepted entry, which need not belong to a lottery.
pub(super) fn entry(act: &Act<'_>, is_replayed: bool) -> Result<()> {
    let kind = act.entry.envelope.kind();
    let id = match kind {
        EntryKind::LotteryOpen => Some(act.entry.id),
        // The most frequent kind with a subject.
        EntryKind::Evidence => None,
        _ => Hash::from_slice(&act.entry.envelope.subject),
    };
    let Some(id) = id.filter(|id| kind_of(&act.entry.signed, id).is_some()) else {
        return Ok(());
    };
    let (id, leaf) = (id.to_string(), act.entry.outcome.leaf_index);
    let status = match kind {
        EntryKind::LotteryOpen => return open(act, is_replayed),
        EntryKind::RosterCorrection => Some("open"),
        EntryKind::RosterFreeze => Some("frozen"),
        EntryKind::BatchResult => Some("drawn"),
        EntryKind::LotteryCertify => Some("certified"),
        EntryKind::LotteryVoid => Some("voided"),
        _ => None,
    };
    let freeze = (kind == EntryKind::RosterFreeze).then(|| act.body::<v1::RosterFreeze>());
    let mut update = act.db().prepare_cached(
        "UPDATE lotteries SET last_leaf = ?2,
        -- After a gap in the replay, the lottery has to be drawn again first.
        checked_leaf = iif(?3 AND checked_leaf = last_leaf, ?2, checked_leaf),
        status = coalesce(?4, status), rows = coalesce(?5, rows), voids = voids + (?4 IS 'voided'),
        certified_at = CASE ?4 WHEN 'certified' THEN ?6 WHEN 'voided' THEN NULL ELSE certified_at END
        WHERE id = ?1",
    )?;
    let rows = freeze.flatten().map(|freeze| freeze.count);
    update.execute(params![id, leaf, is_replayed, status, rows, act.time()])?;
    match kind {
        EntryKind::LotteryVoid => void(act),
        EntryKind::UnitChoices => choices(act),
        _ => Ok(()),
    }
}

fn open(act: &Act<'_>, is_replayed: bool) -> Result<()> {
    let (rules, leaf) = (act.body::<v1::LotteryOpen>(), act.entry.outcome.leaf_index);
    act.db().execute(
        "INSERT INTO lotteries (id, title, organiser, opened_at, status, first_number, last_leaf,
        checked_leaf) VALUES (?, ?, ?, ?, 'open', ?, ?, ?) ON CONFLICT DO NOTHING",
        params![
            act.entry.id.to_string(),
            rules.as_ref().map(|rules| &rules.title),
            act.signers.author,
            act.time(),
            rules.as_ref().map_or(0, |rules| rules.first_number),
            leaf,
            is_replayed.then_some(leaf),
        ],
    )?;
    Ok(())
}

/// The title of the entry's lottery, or else its id, and the number that people see for serial 0.
fn lottery(act: &Act<'_>) -> Result<(String, u64)> {
    let select = "SELECT coalesce(title, id), first_number FROM lotteries WHERE id = ?";
    let found = act.db().query_row(select, [act.subject()], |row| {
        Ok((row.get(0)?, row.get(1)?))
    });
    Ok(found.optional()?.unwrap_or_else(|| (act.subject(), 0)))
}

fn void(act: &Act<'_>) -> Result<()> {
    let (title, _) = lottery(act)?;
    let message = match act.public_body::<v1::LotteryVoid>() {
        Some(void) => {
            let (attempt, reason) = (void.attempt, void.reason);
            format!("attempt {attempt} of the lottery \"{title}\" was voided: {reason}")
        }
        None => format!("an attempt of the lottery \"{title}\" was voided"),
    };
    act.report_with_body(EventType::LotteryVoided, message)
}

fn choices(act: &Act<'_>) -> Result<()> {
    let given = act.body::<v1::UnitChoices>().unwrap_or_default();
    let (db, id) = (act.db(), act.subject());
    let chosen = given
        .choices
        .iter()
        .filter(|it| it.result() == ChoiceResult::Chosen);
    for (at, choice) in chosen.enumerate() {
        let (attempt, serial, to) = (given.attempt, choice.serial, &choice.unit);
        let select = "SELECT unit FROM units WHERE lottery = ? AND attempt = ? AND serial = ?";
        let had = db.query_row(select, params![id, attempt, serial], |row| row.get(0));
        let had: Option<String> = had.optional()?;
        db.execute(
            "REPLACE INTO units VALUES (?, ?, ?, ?)",
            params![id, attempt, serial, to],
        )?;
        let Some(from) = had.filter(|from| plain_name(from) != plain_name(to)) else {
            continue;
        };
        // The map shows the units of each row, also if the entry is restricted.
        let (title, first_number) = lottery(act)?;
        let number = serial + first_number;
        let message = format!(
            "in the lottery \"{title}\", the unit {from} of number {number} was replaced by {to}"
        );
        let details = json!({ "serial": serial, "number": number, "from": from, "to": to });
        act.report_part(EventType::UnitReplaced, &format!(":{at}"), message, details)?;
    }
    Ok(())
}
