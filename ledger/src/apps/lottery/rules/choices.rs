//! Rule of choices: winners choose units, for example flats, in the drawn order.
//!
//! The order of choice ranks all winners. Rows that got a prize from a waiting list choose after them,
//! in the order of their ranks. A winner who did not come is passed over and can choose later; only a
//! ruling takes the prize away. A choice that was recorded with a wrong unit is recorded again. A written
//! renunciation frees the prize at once, also without an order of choice. All of this needs two
//! institutions.
//!
//! From edition 5 on, the state of a prize keeps everything that was recorded for it, and only units of
//! the lottery's list are accepted, if it has one. Once another winner has chosen, a row loses its unit
//! only after a [`Hearing`]. That includes a renunciation: two institutions could record a false one to
//! free a unit for somebody else.
//!
//! A unit is taken as long as the prize of the row that chose it names it. So it is free again when
//! this row renounces or is struck, without another entry.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use cairn_proto::v1::{self, ChoiceResult, LotteryStage, PlaceStatus, RejectReason};

use super::{
    RuleError, lottery_of, periods, places, require_attempt, require_author, require_document,
    require_field, require_second_institution, require_stage, require_with, rules_of, save,
    time_left,
};
use crate::apps::lottery::choices::{self, Hearing};
use crate::apps::lottery::places::is_contestable;
use crate::apps::lottery::rows::RowName;
use crate::apps::lottery::units::{self, MAX_NAME};
use crate::apps::lottery::{
    LISTED_UNIT_NAMESPACE, UNIT_NAMESPACE, index, listed_unit_key, rounds, unit_key,
};
use crate::data::state::StateError;
use crate::edition;
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::allowance;
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::Rejection;
use crate::runtime::rule::AuthenticatedEntry;

/// The most choices of one entry: people have to read them.
pub const MAX_CHOICES: usize = 100;
/// The most choices that are recorded for one row, apart from a renunciation. Its proof lists them.
pub(crate) const MAX_RECORDED_CHOICES: usize = 16;
/// Ranks in one read.
const RANKS_PER_READ: usize = 256;

pub(super) fn choose(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::UnitChoices,
) -> Result<(), RuleError> {
    let (id, lottery) = lottery_of(ctx, &given.lottery_id)?;
    let rules = rules_of(&lottery)?;
    require_author(ctx, entry, &rules.notary)?;
    require_second_institution(ctx, entry, rules)?;
    require_stage(&lottery, LotteryStage::Certified)?;
    require_attempt(&lottery, given.attempt)?;
    require_with(
        edition::UNIT_CHOICES.applies_to(&lottery),
        RejectReason::ChoiceNotPossible,
        "the lottery was opened before edition 4 of the rules",
    )?;
    require_field(
        (1..=MAX_CHOICES).contains(&given.choices.len()),
        format_args!("choices: 1 to {MAX_CHOICES}"),
    )?;
    for choice in &given.choices {
        check(choice, lottery.rows)?;
    }
    require_document(ctx, &given.document_hash)?;
    let lookups = given.choices.len() * (1 + rules.tiers.len());
    ctx.charge_work(allowance::PLACE * lookups as u64)?;

    let mut choosing = Choosing {
        id,
        lottery,
        document_hash: given.document_hash,
        places: BTreeMap::new(),
    };
    for choice in given.choices {
        choosing.enter(ctx, choice)?;
    }
    let units = choosing.units(ctx)?;
    choosing.skip_lost(ctx)?;
    let Choosing {
        mut lottery,
        places,
        ..
    } = choosing;
    lottery.choice_entries += u64::from(edition::COUNTED_ENTRIES.applies_to(&lottery));
    // The hearing of a contested row begins again with its choice.
    if places.values().any(|place| place.objections_open > 0) {
        periods::begin(ctx, &id, &lottery, rules_of(&lottery)?.objection_window_ms)?;
    }
    for (serial, place) in &places {
        places::put(ctx, &id, lottery.attempt, *serial, place);
    }
    for (key, unit) in &units {
        ctx.map_put(UNIT_NAMESPACE, key, canonical::encode(unit));
    }
    save(ctx, &id, lottery)?;
    Ok(())
}

fn check(choice: &v1::UnitChoice, rows: u64) -> Result<(), Rejection> {
    require_field(choice.serial < rows, "serial: one of the roster")?;
    let named = match choice.result() {
        ChoiceResult::Unspecified => {
            return require_field(false, "result: chosen, renounced or absent");
        }
        ChoiceResult::Chosen => units::is_name(&choice.unit),
        ChoiceResult::Renounced | ChoiceResult::Absent => choice.unit.is_empty(),
    };
    require_field(
        named,
        format_args!(
            "unit: 1 to {MAX_NAME} visible bytes for a choice, and nothing for other results"
        ),
    )
}

/// The lottery with the choices of one entry, which are written once all of them are accepted.
struct Choosing {
    id: Hash,
    lottery: v1::LotteryState,
    document_hash: Bytes,
    places: BTreeMap<u64, v1::PlaceState>,
}

/// Whose turn it is: a rank in the order of choice or, after it, in a tier with promoted rows.
struct Turn {
    tier: u32,
    rank: u64,
    serial: u64,
}

impl Choosing {
    fn enter(&mut self, ctx: &Ctx<'_, '_>, choice: v1::UnitChoice) -> Result<(), RuleError> {
        let serial = choice.serial;
        let row = RowName::of(&self.lottery, serial);
        let mut place = self.place(ctx, serial)?;
        let has_prize = self.has_prize(ctx, serial, &place)?;
        require_with(
            has_prize,
            RejectReason::ChoiceNotPossible,
            format_args!("{row} has no prize, or has it no more"),
        )?;
        if choice.result() == ChoiceResult::Renounced {
            self.note(ctx, &mut place, &choice)?;
            let renounced = places::lost(ctx, PlaceStatus::Renounced, place);
            self.places.insert(serial, renounced);
            return Ok(());
        }
        let is_absent = choice.result() == ChoiceResult::Absent;
        require_with(
            place.unit.is_empty() || !is_absent,
            RejectReason::ChoiceNotPossible,
            format_args!("{row} has chosen {}", place.unit),
        )?;
        let had_turn = !place.unit.is_empty() || place.absent_at_ms > 0;
        if is_absent || !had_turn {
            self.take_turn(ctx, serial)?;
        }
        self.note(ctx, &mut place, &choice)?;
        if is_absent {
            place.absent_at_ms = ctx.timestamp_ms;
        } else {
            place.unit = choice.unit;
        }
        place.leaf_index = ctx.leaf_index;
        self.places.insert(serial, place);
        Ok(())
    }

    /// Applies the rules of edition 5 to a choice, and adds it to the row's history.
    fn note(
        &mut self,
        ctx: &Ctx<'_, '_>,
        place: &mut v1::PlaceState,
        choice: &v1::UnitChoice,
    ) -> Result<(), RuleError> {
        if !edition::CHOICE_HISTORY.applies_to(&self.lottery) || choices::is_repeated(place, choice)
        {
            return Ok(());
        }
        let row = RowName::of(&self.lottery, choice.serial);
        if choice.result() == ChoiceResult::Chosen {
            let key = listed_unit_key(&self.id, &choice.unit);
            require_with(
                self.lottery.listed_units == 0
                    || ctx.map_get(LISTED_UNIT_NAMESPACE, &key)?.is_some(),
                RejectReason::UnitUnknown,
                format_args!("{} for {row}", choice.unit),
            )?;
            require_with(
                place.choices.len() < MAX_RECORDED_CHOICES,
                RejectReason::ChoiceNotPossible,
                format_args!("{row} has {MAX_RECORDED_CHOICES} choices, and no more are allowed"),
            )?;
        }
        self.require_hearing(ctx, row, place)?;
        let source = (ctx.timestamp_ms, ctx.leaf_index, &self.document_hash);
        choices::note(place, &mut self.lottery.choosers, choice, source);
        Ok(())
    }

    /// Checks that the row's unit, if it has one, can be taken from it.
    fn require_hearing(
        &self,
        ctx: &Ctx<'_, '_>,
        row: RowName,
        place: &v1::PlaceState,
    ) -> Result<(), RuleError> {
        let reason = RejectReason::HearingRequired;
        let detail = match choices::hearing(&self.lottery, place, ctx.timestamp_ms) {
            Hearing::NotNeeded => return Ok(()),
            Hearing::Held => {
                let window_ms = rules_of(&self.lottery)?.objection_window_ms;
                let period = (choices::heard_since(place), window_ms);
                return periods::require_confirmed(ctx, &self.id, period, reason);
            }
            Hearing::Missing => format!("{row} has {}: record an objection first", place.unit),
            Hearing::Running { until_ms } => {
                format!("{row} can answer for another {}", time_left(ctx, until_ms))
            }
        };
        Err(Rejection::new(reason, detail).into())
    }

    fn place(&self, ctx: &Ctx<'_, '_>, serial: u64) -> Result<v1::PlaceState, StateError> {
        match self.places.get(&serial) {
            Some(place) => Ok(place.clone()),
            None => places::place(ctx, &self.id, self.lottery.attempt, serial),
        }
    }

    /// Whether the row has a prize that it can still lose.
    fn has_prize(
        &self,
        ctx: &Ctx<'_, '_>,
        serial: u64,
        place: &v1::PlaceState,
    ) -> Result<bool, StateError> {
        if place.status() != PlaceStatus::Unspecified {
            return Ok(place.status() == PlaceStatus::Promoted);
        }
        let tiers: Vec<u32> = (0..).take(rules_of(&self.lottery)?.tiers.len()).collect();
        let rank = places::last_rank(ctx, &self.id, &self.lottery, serial, &tiers)?;
        Ok(rank.is_some_and(|(result, rank)| rank < result.winners))
    }

    /// Checks that it is this row's turn, and ends it.
    fn take_turn(&mut self, ctx: &Ctx<'_, '_>, serial: u64) -> Result<(), RuleError> {
        let turns = self.turns(ctx)?;
        let first = turns.first().map(|turn| turn.serial);
        let Some(turn) = turns.into_iter().find(|turn| turn.serial == serial) else {
            let next = match first {
                Some(next) => format!("{} is next", RowName::of(&self.lottery, next)),
                None => "everybody has had a turn, or the rules have no order of choice".to_owned(),
            };
            return Err(Rejection::new(RejectReason::ChoiceOutOfTurn, next).into());
        };
        if let Some(result) = self.lottery.results.get_mut(turn.tier as usize) {
            result.chosen_through = turn.rank + 1;
        }
        Ok(())
    }

    /// Passes over the next rows that have no prize any more, so that the state shows when nobody is
    /// left.
    fn skip_lost(&mut self, ctx: &Ctx<'_, '_>) -> Result<(), StateError> {
        if rounds::choice_tier(rules_of(&self.lottery)?).is_none() {
            return Ok(());
        }
        for tier in (0u32..).take(self.lottery.results.len()) {
            let next = self.next_in(ctx, tier)?.map(|turn| turn.rank);
            let end = self.choosers(tier).end;
            if let Some(result) = self.lottery.results.get_mut(tier as usize) {
                result.chosen_through = next.unwrap_or(end);
            }
        }
        Ok(())
    }

    /// The ranks that choose: all winners in the order of choice, and in a tier those who were promoted.
    fn choosers(&self, tier: u32) -> Range<u64> {
        let results = &self.lottery.results;
        match results.get(tier as usize) {
            Some(result) if tier as usize + 1 == results.len() => 0..result.winners,
            Some(result) => result.winners..result.promoted_through,
            None => 0..0,
        }
    }

    /// The rows whose turn it is: the next one in the order of choice, or after its end the next
    /// promoted one of each waiting list.
    fn turns(&self, ctx: &Ctx<'_, '_>) -> Result<Vec<Turn>, StateError> {
        let rules = rules_of(&self.lottery)?;
        let Some(order) = rounds::choice_tier(rules) else {
            return Ok(Vec::new());
        };
        if let Some(turn) = self.next_in(ctx, order)? {
            return Ok(vec![turn]);
        }
        let lists = (0..order).map(|tier| self.next_in(ctx, tier));
        Ok(lists
            .collect::<Result<Vec<_>, _>>()?
            .into_iter()
            .flatten()
            .collect())
    }

    /// The next row of a ranking that has a prize and had no turn.
    fn next_in(&self, ctx: &Ctx<'_, '_>, tier: u32) -> Result<Option<Turn>, StateError> {
        let Range { start, end } = self.choosers(tier);
        let had_turn = self.lottery.results.get(tier as usize);
        let mut rank = start.max(had_turn.map_or(0, |result| result.chosen_through));
        while rank < end {
            let most = (end - rank).min(RANKS_PER_READ as u64) as usize;
            let attempt = self.lottery.attempt;
            let page = index::ranking_slice(ctx.state, &self.id, attempt, tier, rank, most)?;
            if page.is_empty() {
                return Err(StateError::Corrupt {
                    place: format!("ranking of lottery {}, tier {tier}", self.id),
                    detail: format!("it ends at rank {rank}"),
                });
            }
            for serial in page {
                if is_contestable(self.place(ctx, serial)?.status()) {
                    return Ok(Some(Turn { tier, rank, serial }));
                }
                rank += 1;
            }
        }
        Ok(None)
    }

    /// The units that rows chose in this entry. Only the result counts, so that one entry can exchange two
    /// that were recorded wrongly.
    fn units(&self, ctx: &Ctx<'_, '_>) -> Result<BTreeMap<Vec<u8>, v1::UnitState>, RuleError> {
        let key_of = |place: &v1::PlaceState| unit_key(&self.id, self.lottery.attempt, &place.unit);
        let mut units = BTreeMap::new();
        let chosen = self
            .places
            .iter()
            .filter(|(_, place)| !place.unit.is_empty());
        for (&serial, place) in chosen {
            let key = key_of(place);
            let before: Option<v1::UnitState> = ctx.map_message(UNIT_NAMESPACE, &key)?;
            let mut holder = before
                .map(|unit| unit.serial)
                .filter(|other| *other != serial);
            if let Some(other) = holder
                && key_of(&self.place(ctx, other)?) != key
            {
                holder = None;
            }
            let state = v1::UnitState {
                serial,
                leaf_index: ctx.leaf_index,
            };
            let twice = units.insert(key, state).map(|other| other.serial);
            if let Some(other) = twice.or(holder) {
                let detail =
                    format_args!("{} has {}", RowName::of(&self.lottery, other), place.unit);
                return Err(Rejection::new(RejectReason::UnitTaken, detail).into());
            }
        }
        Ok(units)
    }
}
