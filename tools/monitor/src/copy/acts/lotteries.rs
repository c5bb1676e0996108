//! The table of lotteries, and the acts that can change who wins what.

use cairn_client::text::many;
use cairn_ledger::apps::lottery::record::kind_of;
use cairn_ledger::apps::lottery::unit::plain_name;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, ChoiceResult, EntryKind, RulingDecision};
use prost::Message;
use rusqlite::{OptionalExtension as _, params};
use serde_json::json;

use super::act::Act;
use crate::copy::error::Result;
use crate::event::EventType;

/// Finds the entries that later ones refer to, also during the first copy, which has no index of all ids.
pub(in crate::copy) const INDEX: &str = "CREATE INDEX IF NOT EXISTS lottery_records ON records (id)
    WHERE kind IN ('lottery-open', 'objection')";

/// A message names so many rows or lotteries. Its details have all of them.
const MAX_NAMED: usize = 8;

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
        EntryKind::UnitChoices if !act.has_all_events() => choices(act),
        EntryKind::RosterFreeze => second_lottery(act),
        _ if !act.has_all_events() => Ok(()),
        EntryKind::RosterCorrection => correction(act),
        EntryKind::Ruling => ruling(act),
        EntryKind::UnitChoices => choices(act).and_then(|()| renunciations(act)),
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

/// The body of an earlier opening or objection, unless it is withheld.
fn earlier_body<M: Message + Default>(act: &Act<'_>, id: &str) -> Result<Option<M>> {
    let mut select = act.db().prepare_cached(
        "SELECT body_bytes FROM records
        WHERE id = ? AND kind IN ('lottery-open', 'objection') AND body_bytes NOT NULL",
    )?;
    let body = select.query_row([id], |row| row.get::<_, Vec<u8>>(0));
    Ok(body.optional()?.and_then(|it| M::decode(&it[..]).ok()))
}

fn listed(items: impl ExactSizeIterator<Item = String>) -> String {
    let more = if items.len() > MAX_NAMED { ", …" } else { "" };
    Vec::from_iter(items.take(MAX_NAMED)).join(", ") + more
}

/// The numbers that people see for these serials, and these as a text.
fn numbers(serials: &[u64], first_number: u64) -> (Vec<u64>, String) {
    let numbers = serials.iter().map(|it| it.saturating_add(first_number));
    let numbers: Vec<u64> = numbers.collect();
    let text = listed(numbers.iter().map(u64::to_string));
    (numbers, text)
}

/// Reports a real lottery once, if its organiser could choose between its result and that of another one.
fn second_lottery(act: &Act<'_>) -> Result<()> {
    let is_real = |id: &str| {
        let rules = earlier_body::<v1::LotteryOpen>(act, id);
        rules.map(|rules| rules.is_none_or(|it| !it.test_draw))
    };
    // Earlier editions keep the events that releases gave them, except for a lottery that was voided for good.
    let is_reported = |id: &str, voids: u32| -> Result<bool> {
        let rules = earlier_body::<v1::LotteryOpen>(act, id)?;
        Ok(act.has_all_events() || rules.is_some_and(|it| voids >= it.max_attempts))
    };
    // As in the ledger's proofs, organisers with one name are one institution.
    let mut uncertified = act.db().prepare_cached(
        "WITH named AS (SELECT l.*, coalesce(a.name, organiser) AS name
            FROM lotteries l LEFT JOIN authors a ON a.id = organiser)
        SELECT id, coalesce(title, id), voids, name FROM named
        WHERE name = (SELECT name FROM named WHERE id = ?1) AND id != ?1
        AND status != 'certified' AND (status != 'open' OR rows NOT NULL) ORDER BY last_leaf",
    )?;
    let (id, mut others) = (act.subject(), Vec::new());
    for row in uncertified.query_map([&id], |row| row.try_into())? {
        let other: (String, String, u32, String) = row?;
        if is_real(&other.0)? && is_reported(&other.0, other.2)? {
            others.push(other);
        }
    }
    let Some((.., organiser)) = others.first() else {
        return Ok(());
    };
    if !is_real(&id)? {
        return Ok(());
    }
    let (title, _) = lottery(act)?;
    let message = format!(
        "the roster of the lottery \"{title}\" was frozen, while {organiser} has others that were frozen and are \
         not certified: {}",
        listed(others.iter().map(|(_, title, ..)| format!("\"{title}\"")))
    );
    let others: Vec<_> = others.iter().map(|(id, ..)| id).collect();
    let details = json!({ "lottery": id, "others": others });
    let event = (EventType::SecondLottery, &id[..]);
    act.reporter.report(act.header, event, message, details)
}

fn correction(act: &Act<'_>) -> Result<()> {
    // The map shows the removed rows, also if the entry is restricted.
    let removed = act.body::<v1::RosterCorrection>().map(|it| it.removed);
    let Some(serials) = removed.filter(|it| !it.is_empty()) else {
        return Ok(());
    };
    let (title, first_number) = lottery(act)?;
    let (numbers, text) = numbers(&serials, first_number);
    let applicants = many(serials.len() as u64, "applicant");
    let message =
        format!("a correction removed {applicants} from the lottery \"{title}\": number {text}");
    let details = json!({ "serials": serials, "numbers": numbers });
    act.report(EventType::ApplicantsRemoved, message, details)
}

/// The map shows decisions and the rows of objections, also if their entries are restricted.
fn ruling(act: &Act<'_>) -> Result<()> {
    let ruling = act.body::<v1::Ruling>();
    let Some(ruling) = ruling.filter(|it| it.decision() == RulingDecision::Upheld) else {
        return Ok(());
    };
    let (objection, (title, first_number)) = (hex::encode(&ruling.objection), lottery(act)?);
    let serials = earlier_body(act, &objection)?.map(|it: v1::Objection| it.serials);
    let named = serials.as_ref().map(|it| numbers(it, first_number));
    let consequence = match &named {
        None => String::new(),
        Some((numbers, _)) if numbers.is_empty() => {
            ", so the attempt can only be voided".to_owned()
        }
        Some((_, text)) => format!(", which strikes number {text}"),
    };
    let message = format!("an objection in the lottery \"{title}\" was upheld{consequence}");
    let numbers = named.map(|(numbers, _)| numbers);
    let details = json!({ "objection": objection, "serials": serials, "numbers": numbers });
    act.report(EventType::ObjectionUpheld, message, details)
}

fn renunciations(act: &Act<'_>) -> Result<()> {
    let choices = act.body::<v1::UnitChoices>().unwrap_or_default().choices;
    let renounced = choices
        .iter()
        .filter(|it| it.result() == ChoiceResult::Renounced);
    let serials: Vec<u64> = renounced.map(|it| it.serial).collect();
    if serials.is_empty() {
        return Ok(());
    }
    let (title, first_number) = lottery(act)?;
    let (numbers, text) = numbers(&serials, first_number);
    let winners = many(serials.len() as u64, "winner");
    let message = format!("{winners} of the lottery \"{title}\" gave up the prize: number {text}");
    let details = json!({ "serials": serials, "numbers": numbers });
    act.report(EventType::PrizeRenounced, message, details)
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
