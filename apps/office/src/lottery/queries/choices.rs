//! The order in which winners choose, for example flats, and what each of them chose.
//!
//! Rows that moved up from a waiting list choose after the winners. All ranks and prizes are
//! proven. The rules of the ledger decide which choices count; here they are only foreseen.

use std::collections::HashSet;

use cairn_audit::lottery::record::Record;
use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::apps::lottery::choices::{ChoiceHistory, of_record};
use cairn_ledger::apps::lottery::places::{is_contestable, reached};
use cairn_ledger::apps::lottery::rounds::{self, choice_tier};
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::apps::lottery::unit::plain_name;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, ChoiceResult, LotteryStage, PlaceStatus};

use super::fetch::fetch;
use super::results::certified_ranking;
use crate::lottery::likeness::likeness;
use crate::lottery::told;

/// A row that has a prize, or had one.
#[derive(Debug, Clone, PartialEq)]
pub struct Chooser {
    /// The row's serial.
    pub serial: u64,
    /// Index of the ranking that gives its turn: the order of choice, or the tier from whose
    /// waiting list it moved up.
    pub tier: u32,
    /// Its rank there, from 0.
    pub rank: u64,
    /// Whether its turn is over.
    pub had_turn: bool,
    /// The state of its prize.
    pub place: v1::PlaceState,
}

impl Chooser {
    /// What was recorded for the row: its absence, the units that were replaced, its renunciation.
    pub fn history(&self, lottery: &v1::LotteryState) -> ChoiceHistory {
        ChoiceHistory::of_place(lottery, &self.place)
    }
}

/// All rows that choose, in their order.
#[derive(Debug)]
pub struct Choosers {
    /// Index of the order of choice. None if the lottery has none: then prizes can only be
    /// renounced.
    pub order: Option<u32>,
    /// The winners, and then those who moved up, by tier and rank.
    pub rows: Vec<Chooser>,
}

/// Reads the order of choice, with what was chosen so far. The progress counts prizes.
pub async fn order_of_choice(
    session: &Session,
    lottery_id: &Hash,
    progress: &dyn Progress,
) -> Result<(Proven, Choosers), Failure> {
    let lottery = Proven::read(session, lottery_id).await?;
    if choice_tier(lottery.rules()?).is_none() {
        let message = format!(
            "lottery {lottery_id} has no order of choice: its rules do not let winners choose in \
             turn"
        );
        return Err(Failure::not_found(message)
            .in_chinese("这次摇号的规则没有规定选房。")
            .because(Cause::StateOf(*lottery_id)));
    }
    let choosers = read(session, &lottery, None, progress).await?;
    Ok((lottery, choosers))
}

/// The rows with prizes, or of these only the rows in `only`. Without an order of choice, all
/// winners are listed by tier and rank.
pub(crate) async fn read(
    session: &Session,
    lottery: &Proven,
    only: Option<&[u64]>,
    progress: &dyn Progress,
) -> Result<Choosers, Failure> {
    lottery.expect_winners()?;
    let order = choice_tier(lottery.rules()?);
    let mut rows = Vec::new();
    for (tier, result) in (0u32..).zip(&lottery.state.results) {
        // The order of choice has the winners of all tiers.
        let first = match order.is_some_and(|order| order != tier) {
            true => result.winners,
            false => 0,
        };
        let ranks = first..reached(result);
        if ranks.is_empty() {
            continue;
        }
        let serials = certified_ranking(session, lottery, tier, result).await?;
        let listed = (0u64..).zip(serials).filter(|(rank, serial)| {
            ranks.contains(rank) && only.is_none_or(|only| only.contains(serial))
        });
        rows.extend(listed.map(|(rank, serial)| Chooser {
            serial,
            tier,
            rank,
            had_turn: rank < result.chosen_through,
            place: v1::PlaceState::default(),
        }));
    }
    rows.sort_by_key(|row| (Some(row.tier) != order, row.tier, row.rank));
    let serials: Vec<u64> = rows.iter().map(|row| row.serial).collect();
    let places = lottery.places(session, &serials, progress).await?;
    for (row, place) in rows.iter_mut().zip(places) {
        row.place = place;
    }
    Ok(Choosers { order, rows })
}

/// The winners in the order of choice. Nobody if the lottery has none.
pub(crate) async fn serials_in_order(
    session: &Session,
    lottery: &Proven,
) -> Result<Vec<u64>, Failure> {
    match rounds::order_of_choice(&lottery.state) {
        Some((order, result)) => certified_ranking(session, lottery, order, result).await,
        None => Ok(Vec::new()),
    }
}

/// What a row did at its turn to choose.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Turn {
    /// It is still to come.
    Waiting,
    /// It is now.
    Now,
    /// The row chose a unit.
    Chosen,
    /// Nobody came for the row. It can still choose.
    Absent,
    /// The row gave up its prize in writing. The prize is free.
    Renounced,
    /// The row has no prize any more: it was struck, or the prize went to the waiting list.
    Lost,
}

impl Choosers {
    /// What each row did at its turn, in the order of the rows.
    pub fn turns(&self, lottery: &v1::LotteryState) -> Vec<Turn> {
        // Nobody chooses before the notary's certificate.
        let now = match lottery.stage() {
            LotteryStage::Certified => self.whose_turn(),
            _ => Vec::new(),
        };
        let turn = |row: &Chooser| match row.place.status() {
            PlaceStatus::Renounced => Turn::Renounced,
            status if !is_contestable(status) => Turn::Lost,
            _ if !row.place.unit.is_empty() => Turn::Chosen,
            _ if row.place.absent_at_ms > 0 => Turn::Absent,
            _ if now.contains(&row.serial) => Turn::Now,
            _ => Turn::Waiting,
        };
        self.rows.iter().map(turn).collect()
    }

    /// Serials of the rows whose turn it is: the next winner in the order of choice or, after the
    /// last one, the next row of each waiting list.
    fn whose_turn(&self) -> Vec<u64> {
        if self.order.is_none() {
            return Vec::new();
        }
        let waits = |row: &&Chooser| !row.had_turn && is_contestable(row.place.status());
        let mut next: Vec<&Chooser> = self.rows.iter().filter(waits).collect();
        next.dedup_by_key(|row| row.tier);
        if next
            .first()
            .is_some_and(|first| Some(first.tier) == self.order)
        {
            next.truncate(1);
        }
        next.into_iter().map(|row| row.serial).collect()
    }

    /// What was recorded for each row, in the order of the rows. Before edition 5, the state of a prize
    /// has only the last unit, so the lottery's entries are read. The progress then counts blocks.
    pub async fn histories(
        &self,
        session: &Session,
        lottery: &Proven,
        progress: &dyn Progress,
    ) -> Result<Vec<ChoiceHistory>, Failure> {
        let state = &lottery.state;
        let mut histories: Vec<ChoiceHistory> =
            self.rows.iter().map(|row| row.history(state)).collect();
        let is_untouched = self.rows.iter().all(|row| row.place.leaf_index == 0);
        if is_untouched || histories.iter().all(|history| history.is_complete) {
            return Ok(histories);
        }
        let record = Record::of(&session.chain, fetch(session, &lottery.id, progress).await?)?;
        let mut recorded = of_record(&record.lottery.state, &record.entries);
        for (row, history) in self.rows.iter().zip(&mut histories) {
            if let Some(whole) = recorded.remove(&row.serial) {
                *history = whole;
            }
        }
        Ok(histories)
    }

    /// Those of the `listed` units that nobody has, in their order.
    pub fn free<'a>(&self, listed: &'a [String]) -> Vec<&'a str> {
        let taken = self.rows.iter().map(|row| plain_name(&row.place.unit));
        let taken: HashSet<String> = taken.collect();
        let listed = listed.iter().map(String::as_str);
        listed
            .filter(|unit| !taken.contains(&plain_name(unit)))
            .collect()
    }

    /// The unit that a row has chosen.
    pub(crate) fn unit(&self, serial: u64) -> Option<&str> {
        let row = self.rows.iter().find(|row| row.serial == serial)?;
        (!row.place.unit.is_empty()).then_some(&*row.place.unit)
    }

    /// Whether the ledger has this choice already.
    pub(crate) fn has(&self, choice: &v1::UnitChoice) -> bool {
        let row = self.rows.iter().find(|row| row.serial == choice.serial);
        row.is_some_and(|row| match choice.result() {
            ChoiceResult::Unspecified => false,
            ChoiceResult::Chosen => is_unit(&row.place, &choice.unit),
            ChoiceResult::Absent => row.place.absent_at_ms > 0,
            ChoiceResult::Renounced => matches!(
                row.place.status(),
                PlaceStatus::Renounced | PlaceStatus::Vacated
            ),
        })
    }

    /// Enters the next choice, or says why the ledger would reject it. If `corrects`, it replaces a unit
    /// that was recorded wrongly.
    ///
    /// Nodes look at turns and prizes only in a block, where a rejection is final. So a mistake in
    /// a list would otherwise be found after two institutions have signed it.
    pub(crate) fn enter(
        &mut self,
        lottery: &v1::LotteryState,
        choice: &v1::UnitChoice,
        corrects: bool,
    ) -> Result<(), Bilingual> {
        let (serial, result) = (choice.serial, choice.result());
        let name = |serial: u64| told::row(RowName::of(lottery, serial));
        let (Bilingual { zh, en }, next) = (name(serial), self.whose_turn());
        let taken = self.taken(lottery, choice);
        let mut rows = self.rows.iter_mut();
        let row = rows.find(|row| row.serial == serial && is_contestable(row.place.status()));
        let row = row.ok_or_else(|| {
            let advice = match corrects {
                true => "",
                false => "; correct the number or, if the prize was lost since, delete the line",
            };
            Bilingual::new(
                format!("{zh}没有名额，或名额已失效。请核对编号。"),
                format!("{en} has no prize, or has it no more{advice}"),
            )
        })?;
        if result == ChoiceResult::Renounced {
            row.place = v1::PlaceState::default();
            row.place.set_status(PlaceStatus::Renounced);
            return Ok(());
        }
        let has_chosen = !row.place.unit.is_empty();
        if has_chosen && (result == ChoiceResult::Absent || !corrects) {
            let unit = &row.place.unit;
            return Err(Bilingual::new(
                format!("{zh}已选 {unit}。如果记错了，请单独更正这一户的房号。"),
                format!(
                    "{en} has chosen {unit}; if that is wrong, record the right unit by itself, \
                     without a list"
                ),
            ));
        }
        let had_turn = has_chosen || row.place.absent_at_ms > 0;
        let needs_turn = result == ChoiceResult::Absent || !had_turn;
        if needs_turn && !next.contains(&serial) {
            return Err(match next.first().map(|next| name(*next)) {
                Some(next) => Bilingual::new(
                    format!(
                        "现在轮到{}，不是{zh}。有人没有来的，请先记为未到场。",
                        next.zh
                    ),
                    format!(
                        "it is the turn of {}, not of {en}; if a winner did not come, record the \
                         absence first",
                        next.en
                    ),
                ),
                None if self.order.is_none() => Bilingual::new(
                    "这次摇号没有选房顺序，只能记录放弃名额。",
                    "the lottery has no order of choice, so prizes can only be renounced",
                ),
                None => Bilingual::new(
                    format!("所有人都已轮到，{zh}也已轮到过。"),
                    format!("nobody has a turn left, and {en} had one"),
                ),
            });
        }
        if let Some(taken) = taken {
            return Err(taken);
        }
        row.had_turn = true;
        match result {
            ChoiceResult::Chosen => row.place.unit = choice.unit.clone(),
            // The ledger enters its time.
            _ => row.place.absent_at_ms = 1,
        }
        Ok(())
    }

    /// Says who else has the unit of a choice. Without a list of units, nothing else shows that two
    /// names mean one flat, so a name that is alike counts, too.
    fn taken(&self, lottery: &v1::LotteryState, choice: &v1::UnitChoice) -> Option<Bilingual> {
        let key = match lottery.listed_units {
            0 => likeness,
            _ => plain_name,
        };
        let wanted = key(&choice.unit);
        let others = self.rows.iter().filter(|row| row.serial != choice.serial);
        let mut holders = others.filter(|row| !row.place.unit.is_empty());
        let holder = holders.find(|row| key(&row.place.unit) == wanted)?;
        let Bilingual { zh, en } = told::row(RowName::of(lottery, holder.serial));
        let unit = &holder.place.unit;
        Some(Bilingual::new(
            format!("{unit} 已被{zh}选定。请核对房号。"),
            format!("{en} has chosen {unit}"),
        ))
    }
}

/// Whether a row chose this unit, however its name is written.
fn is_unit(place: &v1::PlaceState, unit: &str) -> bool {
    !place.unit.is_empty() && plain_name(&place.unit) == plain_name(unit)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use v1::ChoiceResult::{Absent, Chosen, Renounced};

    use super::*;

    const ORDER: u32 = 2;

    fn lottery() -> v1::LotteryState {
        let mut lottery = v1::LotteryState {
            rules: Some(v1::LotteryOpen {
                first_number: 1,
                ..Default::default()
            }),
            ..Default::default()
        };
        lottery.set_stage(LotteryStage::Certified);
        lottery
    }

    /// The winners 10, 11, 12 and 13, and 20 and 21, who moved up from one waiting list.
    fn choosers() -> Choosers {
        let row = |tier, rank, serial| Chooser {
            serial,
            tier,
            rank,
            had_turn: false,
            place: v1::PlaceState::default(),
        };
        let winners = (0u64..4).map(|rank| row(ORDER, rank, 10 + rank));
        let moved_up = (0u64..2).map(|rank| row(1, 4 + rank, 20 + rank));
        Choosers {
            order: Some(ORDER),
            rows: winners.chain(moved_up).collect(),
        }
    }

    fn choice(serial: u64, result: ChoiceResult, unit: &str) -> v1::UnitChoice {
        v1::UnitChoice {
            serial,
            result: result as i32,
            unit: unit.to_owned(),
        }
    }

    #[test]
    fn choices_are_foreseen_as_the_rules_decide_them() {
        let (lottery, mut choosers) = (lottery(), choosers());
        let mut enter = |serial, result, unit: &str| {
            let entered = choosers.enter(&lottery, &choice(serial, result, unit), false);
            entered.map_err(|why| why.en)
        };
        enter(10, Chosen, "3-1201").unwrap();
        let early = enter(12, Chosen, "3-1").unwrap_err();
        assert!(
            early.contains("the turn of number 12, not of number 13"),
            "{early}"
        );
        let taken = enter(11, Chosen, "３\u{2013}1201").unwrap_err();
        assert!(taken.starts_with("number 11 has chosen"), "{taken}");
        let alike = enter(11, Chosen, "3-1201室").unwrap_err();
        assert_eq!(alike, "number 11 has chosen 3-1201");
        enter(11, Absent, "").unwrap();
        // Out of turn, too.
        enter(13, Renounced, "").unwrap();
        enter(12, Chosen, "3-1").unwrap();
        enter(11, Chosen, "3-2").unwrap();
        assert!(enter(11, Chosen, "3-3").unwrap_err().contains("by itself"));
        assert!(enter(13, Chosen, "3-3").unwrap_err().contains("no prize"));
        assert!(enter(21, Chosen, "3-3").unwrap_err().contains("number 21"));
        enter(20, Chosen, "3-3").unwrap();
        enter(21, Chosen, "3-4").unwrap();
        let lost = enter(30, Chosen, "3-5").unwrap_err();
        assert!(lost.contains("no prize") && lost.ends_with("delete the line"));
    }

    #[test]
    fn a_unit_that_was_recorded_wrongly_can_be_replaced() {
        let (lottery, mut choosers) = (lottery(), choosers());
        let mut enter = |serial, result, unit: &str| {
            let entered = choosers.enter(&lottery, &choice(serial, result, unit), true);
            entered.map_err(|why| why.en)
        };
        enter(10, Chosen, "3-1").unwrap();
        enter(11, Chosen, "3-2").unwrap();
        let taken = enter(10, Chosen, "3-2").unwrap_err();
        assert!(taken.starts_with("number 12 has chosen"), "{taken}");
        enter(10, Chosen, "3-3").unwrap();
        enter(12, Chosen, "3-1").unwrap();
        assert!(enter(12, Absent, "").is_err());
        let units = [10, 12, 13].map(|serial| choosers.unit(serial));
        assert_eq!(units, [Some("3-3"), Some("3-1"), None]);
        let listed = ["３-1", "3-2", "3-3", "3-4"].map(str::to_owned);
        assert_eq!(choosers.free(&listed), ["3-4"]);
    }

    #[test]
    fn everybody_reads_whose_turn_it_is() {
        let (mut lottery, mut choosers) = (lottery(), choosers());
        for made in [
            choice(10, Chosen, "3-1201"),
            choice(11, Absent, ""),
            choice(12, Renounced, ""),
        ] {
            assert!(!choosers.has(&made));
            choosers.enter(&lottery, &made, false).unwrap();
            assert!(choosers.has(&made), "{made:?}");
        }
        use Turn::{Now, Waiting};
        let (chosen, absent, renounced) = (Turn::Chosen, Turn::Absent, Turn::Renounced);
        let expected = [chosen, absent, renounced, Now, Waiting, Waiting];
        assert_eq!(choosers.turns(&lottery), expected);
        choosers.rows[2].place.set_status(PlaceStatus::Vacated);
        assert_eq!(choosers.turns(&lottery)[2], Turn::Lost);
        lottery.set_stage(LotteryStage::Complete);
        assert_eq!(choosers.turns(&lottery)[3], Waiting);
    }
}
