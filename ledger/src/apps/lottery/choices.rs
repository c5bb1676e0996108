//! What was recorded about a winner's choice: the units, an absence, a renunciation. And when a unit
//! can be taken from a winner.
//!
//! From edition 5 on, the state of a prize keeps all of it. For earlier lotteries it has only the newest
//! unit, and the rest follows from the entries of a record.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_proto::v1::{self, ChoiceResult, PlaceStatus, RulingDecision};

use super::places::response_deadline;
use super::recorded::{Act, Recorded};
use super::unit::plain_name;
use crate::edition;
use crate::hash::Hash;

/// The entry by which two institutions recorded something. What is not known is absent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Source {
    /// The ledger time. A record does not have it.
    pub at_ms: Option<u64>,
    /// The entry's index in the log.
    pub leaf_index: Option<u64>,
    /// The hash of the document that it cites.
    pub document_hash: Option<Hash>,
}

/// A unit that two institutions replaced by another one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Replacement {
    /// The unit that the winner had.
    pub from: String,
    /// The unit that the winner got.
    pub to: String,
    /// The entry.
    pub act: Source,
    /// Whether another winner had chosen after this one.
    pub after_others: bool,
    /// Whether the rules required a hearing for it. Those before edition 5 never do.
    pub after_hearing: bool,
    /// How long that hearing had to last, in milliseconds. `None` if there was none.
    pub hearing_ms: Option<u64>,
}

/// Everything that is known about the choice of one row.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ChoiceHistory {
    /// The unit that the row has now.
    pub unit: Option<String>,
    /// The unit that was recorded first. `None` if there is none, or it is not known.
    pub first_unit: Option<String>,
    /// The replacements, oldest first.
    pub replacements: Vec<Replacement>,
    /// That the winner did not come at its turn. It stays after a later choice.
    pub absence: Option<Source>,
    /// That two institutions recorded a renunciation. Whether the winner wrote one is not proven.
    pub renunciation: Option<Source>,
    /// 1 if the row chose before all others, 2 if after one, and so on.
    pub chose_as: Option<u64>,
    /// Whether nothing can be missing. Before edition 5, a proof does not show replacements, and a
    /// record can lack entries.
    pub is_complete: bool,
}

impl ChoiceHistory {
    /// From the state of a prize.
    pub fn of_place(lottery: &v1::LotteryState, place: &v1::PlaceState) -> ChoiceHistory {
        let known = |number: u64| (number > 0).then_some(number);
        let is_complete = edition::CHOICE_HISTORY.applies_to(lottery);
        let mut history = ChoiceHistory {
            unit: (!place.unit.is_empty()).then(|| place.unit.clone()),
            chose_as: known(place.chose_as),
            absence: known(place.absent_at_ms).map(|at_ms| Source {
                at_ms: Some(at_ms),
                ..Source::default()
            }),
            renunciation: (place.status() == PlaceStatus::Renounced).then_some(Source {
                at_ms: known(place.since_ms),
                leaf_index: Some(place.leaf_index),
                document_hash: None,
            }),
            is_complete,
            ..ChoiceHistory::default()
        };
        let period_ms = lottery.rules.as_ref().map(|it| it.objection_window_ms);
        let mut held: Option<&String> = None;
        for choice in &place.choices {
            let act = Source {
                at_ms: known(choice.at_ms),
                leaf_index: Some(choice.leaf_index),
                document_hash: Hash::from_slice(&choice.document_hash),
            };
            match choice.result() {
                ChoiceResult::Absent => history.absence = Some(act),
                ChoiceResult::Renounced => history.renunciation = Some(act),
                ChoiceResult::Chosen => match held.replace(&choice.unit) {
                    None => history.first_unit = Some(choice.unit.clone()),
                    Some(from) => history.replacements.push(Replacement {
                        from: from.clone(),
                        to: choice.unit.clone(),
                        act,
                        after_others: choice.after_hearing,
                        after_hearing: choice.after_hearing && is_complete,
                        hearing_ms: period_ms.filter(|_| choice.after_hearing && is_complete),
                    }),
                },
                ChoiceResult::Unspecified => {}
            }
        }
        history
    }
}

/// The choices in a record of any edition, by serial. The rules must have accepted its entries
/// ([`super::replay`]).
pub fn of_record(lottery: &v1::LotteryState, entries: &[Recorded]) -> BTreeMap<u64, ChoiceHistory> {
    let mut places: BTreeMap<u64, v1::PlaceState> = BTreeMap::new();
    let mut objections: BTreeMap<&[u8], &[u64]> = BTreeMap::new();
    let mut choosers = 0;
    for entry in entries {
        match &entry.act {
            Act::Objection(objection) => {
                objections.insert(entry.id.as_bytes(), &objection.serials);
            }
            Act::Ruling(ruling) if ruling.decision() == RulingDecision::Upheld => {
                let struck = objections.get(&ruling.objection[..]).copied();
                for serial in struck.unwrap_or_default() {
                    if let Some(place) = places.get_mut(serial) {
                        place.unit.clear();
                    }
                }
            }
            Act::Choices(given) => {
                for choice in &given.choices {
                    let place = places.entry(choice.serial).or_default();
                    let source = (0, entry.leaf_index, &given.document_hash);
                    note(place, &mut choosers, choice, source);
                    place.unit.clone_from(&choice.unit);
                }
            }
            _ => {}
        }
    }
    let history = |(serial, place)| (serial, ChoiceHistory::of_place(lottery, &place));
    places.into_iter().map(history).collect()
}

/// Whether the choice names the unit that the row has. It then changes at most the spelling.
pub(super) fn is_repeated(place: &v1::PlaceState, choice: &v1::UnitChoice) -> bool {
    !place.unit.is_empty() && plain_name(&place.unit) == plain_name(&choice.unit)
}

/// Whether the row has a unit, and another winner has chosen after it.
fn is_settled(place: &v1::PlaceState, choosers: u64) -> bool {
    !place.unit.is_empty() && place.chose_as < choosers
}

/// Adds a choice to the history of a row, before its unit changes.
pub(super) fn note(
    place: &mut v1::PlaceState,
    choosers: &mut u64,
    choice: &v1::UnitChoice,
    (at_ms, leaf_index, document_hash): (u64, u64, &Bytes),
) {
    if is_repeated(place, choice) {
        return;
    }
    place.choices.push(v1::RecordedChoice {
        result: choice.result,
        unit: choice.unit.clone(),
        at_ms,
        leaf_index,
        document_hash: document_hash.clone(),
        after_hearing: is_settled(place, *choosers),
    });
    if choice.result() == ChoiceResult::Chosen && place.chose_as == 0 {
        *choosers += 1;
        place.chose_as = *choosers;
    }
}

/// The hearing that a winner gets before its unit is replaced, or a renunciation is recorded.
///
/// It is an objection against the row, which its proof shows, and the period to answer it. The period does
/// not begin before the row's last choice, so each change has its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hearing {
    /// The row has no unit, nobody has chosen after it, or the lottery was opened before edition 5.
    NotNeeded,
    /// The notary has to record an objection against the row.
    Missing,
    /// The winner can still answer.
    Running {
        /// Until when.
        until_ms: u64,
    },
    /// The period is over, and the objection has no ruling yet.
    Held,
}

impl Hearing {
    /// Whether the unit can be taken from the row.
    pub fn allows_change(self) -> bool {
        matches!(self, Hearing::NotNeeded | Hearing::Held)
    }
}

/// The time of the block with which the hearing of a contested row began.
pub(super) fn heard_since(place: &v1::PlaceState) -> u64 {
    let chosen_ms = place.choices.last().map_or(0, |choice| choice.at_ms);
    place.contested_since_ms.max(chosen_ms)
}

/// The state of the row's hearing in a block of `now_ms`.
pub fn hearing(lottery: &v1::LotteryState, place: &v1::PlaceState, now_ms: u64) -> Hearing {
    if !edition::CHOICE_HISTORY.applies_to(lottery) || !is_settled(place, lottery.choosers) {
        return Hearing::NotNeeded;
    }
    if place.objections_open == 0 {
        return Hearing::Missing;
    }
    match response_deadline(lottery, heard_since(place)) {
        until_ms if now_ms < until_ms => Hearing::Running { until_ms },
        _ => Hearing::Held,
    }
}
