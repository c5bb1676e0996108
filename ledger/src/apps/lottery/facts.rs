//! What a verified state, proof or record says about a lottery and an applicant, and what it does not.
//!
//! Every front end shows these values, so all say the same. What a lottery of an earlier edition does
//! not record is absent or unknown, never "no".

use cairn_proto::v1::{self, LotteryStage};

use super::caveat::Caveat;
use super::check::{Checked, Verdict};
use super::choices::{self, ChoiceHistory};
use super::influence::{Influence, NameOf, SeedSource};
use super::journey::{self, Journey};
use super::others::{OtherDraws, omits_concurrent};
use super::recorded::Recorded;
use super::{rounds, rows};
use crate::chain::Chain;
use crate::edition;
use crate::hash::Hash;

/// An attempt that members voided.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Voided {
    /// Its number, from 1.
    pub attempt: u32,
    /// Why. Applicants' proofs of lotteries opened before edition 5 do not say it.
    pub reason: Option<String>,
    /// Whether its result was on the ledger. Unknown like the reason.
    pub was_drawn: Option<bool>,
}

/// The facts of a lottery as a whole.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LotteryFacts {
    /// The number of the present attempt, from 1.
    pub attempt: u32,
    /// The voided attempts, oldest first: all earlier ones, and the present one if none follows it.
    pub voided: Vec<Voided>,
    /// Whether it is a test draw, which gives nobody a prize.
    pub is_test_draw: bool,
    /// Who together could have known or chosen the result.
    pub influence: Influence,
    /// The organiser's other real lotteries, among which somebody could have picked.
    pub others: OtherDraws,
    /// The length of the list of units to which the lottery committed; `None` if it has none.
    pub listed_units: Option<u32>,
    /// How often periods were postponed, because a block was certified long after its timestamp.
    pub postponements: u64,
    /// What is not proven, in the order of [`Caveat::ALL`].
    pub caveats: Vec<Caveat>,
}

impl LotteryFacts {
    /// For a verified state, whole or in brief.
    pub fn of(
        chain: &Chain,
        lottery: &v1::LotteryState,
        name_of: NameOf<'_>,
        others: OtherDraws,
    ) -> LotteryFacts {
        let influence = Influence::of(chain, lottery, name_of);
        let is_test_draw = journey::is_test_draw(lottery);
        let caveats = with(
            Vec::new(),
            [
                (Caveat::Roster, true),
                (
                    Caveat::PrivateBeacon,
                    influence.source == SeedSource::PrivateBeacon,
                ),
                (Caveat::ClosedSeed, influence.source == SeedSource::Closed),
                (
                    Caveat::OneInstitution,
                    influence.is_one_institution() == Some(true),
                ),
                (
                    Caveat::NoticePublished,
                    !journey::notices(lottery, 0).is_empty(),
                ),
                (Caveat::Callers, !journey::digits(lottery).is_empty()),
                (
                    Caveat::OtherDrawsUnknown,
                    !is_test_draw && others.count().is_none(),
                ),
                (
                    Caveat::OtherDraws,
                    !is_test_draw && others.count().is_some_and(|count| count > 0),
                ),
                (
                    Caveat::LedgerTime,
                    !edition::CONFIRMED_PERIODS.applies_to(lottery),
                ),
                (Caveat::ConcurrentDraws, omits_concurrent(lottery)),
            ],
        );
        LotteryFacts {
            attempt: lottery.attempt,
            voided: voided(lottery),
            is_test_draw,
            influence,
            others,
            listed_units: (lottery.listed_units > 0).then_some(lottery.listed_units),
            postponements: lottery.postponements.len() as u64,
            caveats,
        }
    }

    /// For a record whose `entries` were replayed ([`super::replay`]).
    pub fn of_record(
        chain: &Chain,
        lottery: &v1::LotteryState,
        entries: &[Recorded],
        name_of: NameOf<'_>,
        others: OtherDraws,
    ) -> LotteryFacts {
        let facts = LotteryFacts::of(chain, lottery, name_of, others);
        let choices = choices::of_record(lottery, entries);
        let published = [LotteryStage::Complete, LotteryStage::Certified];
        let rules = lottery.rules.as_ref();
        let caveats = with(
            facts.caveats,
            [
                (
                    Caveat::HandedOver,
                    choices.values().any(|choice| choice.unit.is_some()),
                ),
                (
                    Caveat::Renunciation,
                    choices.values().any(|choice| choice.renunciation.is_some()),
                ),
                (
                    Caveat::RecordIncomplete,
                    !edition::COUNTED_ENTRIES.applies_to(lottery)
                        && published.contains(&lottery.stage()),
                ),
                (
                    Caveat::Redemptions,
                    rules.is_some_and(|rules| rules.redemption_window_ms > 0),
                ),
            ],
        );
        LotteryFacts { caveats, ..facts }
    }
}

fn voided(lottery: &v1::LotteryState) -> Vec<Voided> {
    let has_ended = lottery.stage() == LotteryStage::Voided;
    let last = lottery.attempt.saturating_sub(u32::from(!has_ended));
    let describe = |attempt: u32| {
        let void = lottery.voids.iter().find(|void| void.attempt == attempt);
        Voided {
            attempt,
            reason: void.map(|void| void.reason.clone()),
            was_drawn: void.map(|void| void.drawn),
        }
    };
    (1..=last.min(super::rules::MAX_ATTEMPTS))
        .map(describe)
        .collect()
}

/// `caveats`, and those of `more` that apply.
fn with<const N: usize>(mut caveats: Vec<Caveat>, more: [(Caveat, bool); N]) -> Vec<Caveat> {
    let applying = more.into_iter().filter(|(_, applies)| *applies);
    caveats.extend(applying.map(|(caveat, _)| caveat));
    caveats.sort_unstable();
    caveats
}

/// The result of one applicant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplicantFacts {
    /// The serial of the row.
    pub serial: u64,
    /// The number by which people know it.
    pub number: u64,
    /// The result in the present attempt.
    pub verdict: Verdict,
    /// The last tier that the row entered; before the draw, the one in which it was registered.
    pub tier: u32,
    /// That tier's name.
    pub tier_name: String,
    /// That tier's number from 1, if tiers are consecutive rounds and the draw counts.
    pub round: Option<u32>,
    /// The drawn position in the order of choice, from 1. It stays if the row loses its prize.
    pub position: Option<u64>,
    /// What was recorded about the row's choice.
    pub choice: ChoiceHistory,
    /// The facts of the lottery.
    pub lottery: LotteryFacts,
    /// What is not proven, including the lottery's caveats, in the order of [`Caveat::ALL`].
    pub caveats: Vec<Caveat>,
}

impl ApplicantFacts {
    /// For a proof, and the result of verifying it.
    pub fn of(chain: &Chain, proof: &v1::ApplicantProof, checked: &Checked) -> ApplicantFacts {
        let state = &checked.lottery;
        let others = match Hash::from_slice(&proof.lottery_id).zip(proof.uncertified.as_ref()) {
            Some((id, list)) => OtherDraws::from_map(&id, state, Some(&list.value)),
            None => OtherDraws::Unknown,
        };
        let lottery = LotteryFacts::of(chain, state, &|_| None, others);
        let choice = ChoiceHistory::of_place(state, &checked.place);
        let could_choose =
            state.stage() == LotteryStage::Certified && rounds::order_of_choice(state).is_some();
        let has_lost = matches!(
            checked.verdict,
            Verdict::Struck { .. } | Verdict::Renounced { .. } | Verdict::Vacated { .. }
        );
        let caveats = with(
            lottery.caveats.clone(),
            [
                (Caveat::OtherRanks, !state.seed.is_empty()),
                (Caveat::Annulled, checked.may_be_annulled()),
                (
                    Caveat::HolderKey,
                    checked.place.status() == v1::PlaceStatus::Redeemed,
                ),
                (Caveat::HandedOver, choice.unit.is_some()),
                (Caveat::Renunciation, choice.renunciation.is_some()),
                (
                    Caveat::Replacements,
                    !choice.is_complete && could_choose && (choice.unit.is_some() || has_lost),
                ),
            ],
        );
        let tier = checked.tier();
        let rules = state.rules.as_ref();
        let terms = rules.and_then(|rules| rules.tiers.get(tier as usize));
        let rounds = Journey::of(checked).rounds;
        let position = checked.verdict.rank().and(checked.choice_rank);
        ApplicantFacts {
            serial: proof.serial,
            number: rows::number_of(state, proof.serial),
            verdict: checked.verdict,
            tier,
            tier_name: terms.map_or_else(String::new, |terms| terms.name.clone()),
            round: rounds.last().map(|round| round.tier + 1),
            position: position.map(|rank| rank + 1),
            choice,
            lottery,
            caveats,
        }
    }
}
