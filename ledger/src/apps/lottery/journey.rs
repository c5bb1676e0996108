//! How a lottery came to its result, and one applicant in it: how long the roster was public and how it
//! was corrected, the digits that applicants called, the rounds, and the order of choice.
//!
//! It follows from the state and a verified result alone, so all clients say the same. How to put it
//! into words is up to them. What a lottery does not have is absent, so that clients need no rule of
//! their own about which lotteries have it.

use cairn_proto::v1;

use super::check::{Checked, Verdict};
use super::schedule::{notice_until, seed_begins};
use super::{periods, rounds};

/// A time in which the frozen roster was public and could be corrected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Notice {
    /// When the roster was frozen, in ledger time.
    pub from_ms: u64,
    /// When it ended, or the earliest time at which it can end.
    pub until_ms: u64,
    /// What ended it. `None` while the roster can be corrected.
    pub end: Option<NoticeEnd>,
}

/// What ended a notice period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NoticeEnd {
    /// A correction opened the roster again.
    Correction,
    /// The seed began.
    Seed,
}

/// A correction of the roster.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Correction<'a> {
    /// What the lottery's state says about it.
    pub state: &'a v1::RosterCorrected,
    /// How many rows were added after it, and before the next one. Their serials begin with the number of
    /// rows that the roster had.
    pub added: u64,
}

/// A digit of the seed that an applicant called.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Digit {
    /// From 0 to 9.
    pub digit: u8,
    /// The serial of who called it.
    pub caller: u64,
}

/// The way of one applicant.
#[derive(Debug, Clone, PartialEq)]
pub struct Journey<'a> {
    /// The correction that removed the row. `None` if it takes part, or if it is not clear which one it
    /// was, because two have the same time.
    pub removed_by: Option<Correction<'a>>,
    /// The rounds that the row entered, in order. None before the draw, if the draw does not count, or if
    /// no tier of the lottery leads to another one.
    pub rounds: Vec<Round<'a>>,
    /// When the row chooses. `None` if it has no prize, or the lottery has no order of choice.
    pub choice: Option<Choice<'a>>,
}

/// A round that a row entered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Round<'a> {
    /// The index of its tier. Rounds are drawn in this order.
    pub tier: u32,
    /// The tier's name.
    pub name: &'a str,
    /// How many rows were drawn.
    pub prizes: u64,
    /// Whether this row was.
    pub is_drawn: bool,
    /// The row's rank, from 0. The proof contains only the one in the last round.
    pub rank: Option<u64>,
}

/// The row's turn to choose, and what it chose.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Choice<'a> {
    /// The rank in the order of choice, from 0. `None` if the prize came from a waiting list: these rows
    /// choose after all others.
    pub rank: Option<u64>,
    /// The number of ranks.
    pub of: u64,
    /// All ranks below this one had their turn.
    pub through: u64,
    /// What was chosen.
    pub unit: Option<&'a str>,
    /// When it was recorded that the winner did not come, in ledger time. `None` once the winner has
    /// chosen, which is possible later; [`super::choices`] keeps it.
    pub absent_at_ms: Option<u64>,
}

/// Whether this is a test draw: it gives nobody a prize, whatever its results are.
pub fn is_test_draw(lottery: &v1::LotteryState) -> bool {
    lottery.rules.as_ref().is_some_and(|rules| rules.test_draw)
}

/// When the frozen roster was public, oldest first. None if the rules have no notice period.
pub fn notices(lottery: &v1::LotteryState, now_ms: u64) -> Vec<Notice> {
    let corrected = lottery.corrections.iter().filter(|c| c.frozen_at_ms > 0);
    let corrected = corrected.map(|correction| Notice {
        from_ms: periods::start(lottery, correction.frozen_at_ms).min(correction.at_ms),
        until_ms: correction.at_ms,
        end: Some(NoticeEnd::Correction),
    });
    let last = notice_until(lottery).map(|earliest_ms| {
        let begins = seed_begins(lottery);
        // Without digits, it is known beforehand when the seed begins.
        let begun = begins.filter(|at_ms| *at_ms <= now_ms);
        Notice {
            from_ms: periods::start(lottery, lottery.frozen_at_ms),
            until_ms: begins.unwrap_or(earliest_ms),
            end: begun.map(|_| NoticeEnd::Seed),
        }
    });
    corrected.chain(last).collect()
}

/// All corrections of the roster, oldest first.
pub fn corrections(lottery: &v1::LotteryState) -> Vec<Correction<'_>> {
    let all = &lottery.corrections;
    let rows_later = all.iter().skip(1).map(|next| next.rows);
    let corrections = all.iter().zip(rows_later.chain([lottery.rows]));
    corrections
        .map(|(state, rows_later)| Correction {
            state,
            added: rows_later.saturating_sub(state.rows),
        })
        .collect()
}

/// The digits that applicants called for the seed of this attempt, in their order. None if the notary threw
/// dice.
pub fn digits(lottery: &v1::LotteryState) -> Vec<Digit> {
    let called = lottery.dice.iter().zip(&lottery.callers);
    called
        .map(|(digit, caller)| Digit {
            digit: *digit,
            caller: *caller,
        })
        .collect()
}

impl<'a> Journey<'a> {
    /// The way of the row in a verified proof.
    pub fn of(checked: &'a Checked) -> Journey<'a> {
        Journey {
            removed_by: removed_by(checked),
            rounds: rounds_of(checked),
            choice: choice(checked),
        }
    }
}

fn removed_by(checked: &Checked) -> Option<Correction<'_>> {
    let Verdict::Removed { at_ms } = checked.verdict else {
        return None;
    };
    let mut found = corrections(&checked.lottery);
    found.retain(|correction| correction.state.at_ms == at_ms && correction.state.removed > 0);
    match found[..] {
        [only] => Some(only),
        _ => None,
    }
}

fn rounds_of(checked: &Checked) -> Vec<Round<'_>> {
    let lottery = &checked.lottery;
    let Some((rules, rank)) = lottery.rules.as_ref().zip(checked.verdict.rank()) else {
        return Vec::new();
    };
    if !rounds::are_consecutive(rules) {
        return Vec::new();
    }
    let last = checked.tiers.last();
    let round = |tier: &u32| {
        let at = usize::try_from(*tier).ok()?;
        let (terms, result) = (rules.tiers.get(at)?, lottery.results.get(at)?);
        let rank = (last == Some(tier)).then_some(rank);
        Some(Round {
            tier: *tier,
            name: &terms.name,
            prizes: result.winners,
            is_drawn: rank.is_some_and(|rank| rank < result.winners),
            rank,
        })
    };
    checked.tiers.iter().filter_map(round).collect()
}

fn choice(checked: &Checked) -> Option<Choice<'_>> {
    let place = &checked.place;
    let has_prize = matches!(
        checked.verdict,
        Verdict::Won { .. } | Verdict::Promoted { .. }
    );
    let (_, order) = rounds::order_of_choice(&checked.lottery).filter(|_| has_prize)?;
    let unit = (!place.unit.is_empty()).then_some(&*place.unit);
    Some(Choice {
        rank: checked.choice_rank,
        of: order.winners,
        through: order.chosen_through,
        unit,
        absent_at_ms: (unit.is_none() && place.absent_at_ms > 0).then_some(place.absent_at_ms),
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_proto::v1::LotteryStage;

    use super::*;
    use crate::apps::lottery::roster::Row;

    const HOUR: u64 = 3_600_000;

    /// Two rounds, of which the second takes over who was not drawn, and an order of choice. The roster was
    /// frozen at 1 h, corrected at 2 h and 3 h, frozen again at 4 h, and the seed began at 30 h.
    fn drawn() -> Checked {
        let tier = |name: &str, quota, then| v1::Tier {
            name: name.to_owned(),
            quota,
            then,
            ..Default::default()
        };
        let result = |entrants, winners| v1::TierResult {
            entrants,
            winners,
            ..Default::default()
        };
        let corrected = |at_ms, frozen_at_ms, rows, removed| v1::RosterCorrected {
            at_ms,
            frozen_at_ms,
            rows,
            removed,
            document_hash: vec![removed as u8; 32].into(),
            ..Default::default()
        };
        let lottery = v1::LotteryState {
            stage: LotteryStage::Certified.into(),
            attempt: 1,
            rows: 313,
            rules: Some(v1::LotteryOpen {
                tiers: vec![tier("no home yet", 30, 2), tier("everybody", 66, 0)],
                order_of_choice: true,
                notice_ms: 24 * HOUR,
                contribution_window_ms: HOUR,
                ..Default::default()
            }),
            results: vec![result(41, 30), result(281, 66), result(96, 96)],
            frozen_at_ms: 4 * HOUR,
            contributions_close_ms: 31 * HOUR,
            corrections: vec![
                corrected(2 * HOUR, HOUR, 300, 2),
                corrected(3 * HOUR, 0, 310, 1),
            ],
            dice: vec![3, 0, 9].into(),
            callers: vec![7, 2, 300],
            ..Default::default()
        };
        Checked {
            verdict: Verdict::Won {
                rank: 36,
                batch: 0,
                published: true,
            },
            lottery,
            row: Row {
                commitment: [0; 32],
                tag: [0; 32],
                tier: 0,
                weight: 1,
            },
            place: v1::PlaceState {
                unit: "3-1201".to_owned(),
                ..Default::default()
            },
            tiers: vec![0, 1],
            choice_rank: Some(4),
        }
    }

    #[test]
    fn one_proof_covers_both_rounds_and_the_choice() {
        let checked = drawn();
        let journey = Journey::of(&checked);
        let [first, second] = journey.rounds[..] else {
            panic!("{:?}", journey.rounds)
        };
        assert_eq!(
            (first.name, first.prizes, first.rank),
            ("no home yet", 30, None)
        );
        assert!(!first.is_drawn);
        assert_eq!(
            (second.name, second.prizes, second.rank),
            ("everybody", 66, Some(36))
        );
        assert!(second.is_drawn);
        let choice = journey.choice.unwrap();
        assert_eq!(
            (choice.rank, choice.of, choice.unit),
            (Some(4), 96, Some("3-1201"))
        );
        let called = digits(&checked.lottery);
        let called: Vec<(u8, u64)> = called.iter().map(|d| (d.digit, d.caller)).collect();
        assert_eq!(called, [(3, 7), (0, 2), (9, 300)]);
    }

    #[test]
    fn the_roster_was_public_until_a_correction_and_until_the_seed_began() {
        let mut lottery = drawn().lottery;
        let notice = |from, until, end| Notice {
            from_ms: from * HOUR,
            until_ms: until * HOUR,
            end,
        };
        let corrected = notice(1, 2, Some(NoticeEnd::Correction));
        let begun = notice(4, 30, Some(NoticeEnd::Seed));
        assert_eq!(notices(&lottery, 30 * HOUR), [corrected, begun]);
        // Without digits, the end is known before.
        assert_eq!(notices(&lottery, 29 * HOUR)[1], notice(4, 30, None));
        lottery.contributions_close_ms = 0;
        assert_eq!(notices(&lottery, 30 * HOUR)[1], notice(4, 28, None));
        lottery.frozen_at_ms = 0;
        assert_eq!(notices(&lottery, 30 * HOUR), [corrected]);
        let changed = corrections(&lottery).into_iter();
        let changed: Vec<(u32, u64)> = changed.map(|c| (c.state.removed, c.added)).collect();
        assert_eq!(changed, [(2, 10), (1, 3)]);
    }

    #[test]
    fn a_removed_row_has_no_rounds_and_names_its_correction() {
        let mut checked = Checked {
            verdict: Verdict::Removed { at_ms: 3 * HOUR },
            tiers: Vec::new(),
            choice_rank: None,
            ..drawn()
        };
        let journey = Journey::of(&checked);
        assert!(journey.rounds.is_empty() && journey.choice.is_none());
        let correction = journey.removed_by.unwrap();
        assert_eq!(&correction.state.document_hash[..], [1; 32]);
        // The proof does not say which of two corrections in one block it was.
        checked.lottery.corrections[0].at_ms = 3 * HOUR;
        assert_eq!(Journey::of(&checked).removed_by, None);
    }

    #[test]
    fn what_a_lottery_does_not_have_is_absent() {
        let mut checked = drawn();
        checked.lottery.corrections.clear();
        checked.lottery.callers.clear();
        let rules = checked.lottery.rules.as_mut().unwrap();
        (rules.notice_ms, rules.order_of_choice) = (0, false);
        rules.tiers[0].then = 0;
        let nothing = Journey {
            removed_by: None,
            rounds: Vec::new(),
            choice: None,
        };
        assert_eq!(Journey::of(&checked), nothing);
        let lottery = &checked.lottery;
        assert!(notices(lottery, 31 * HOUR).is_empty() && digits(lottery).is_empty());
    }

    #[test]
    fn a_draw_that_does_not_count_has_no_rounds() {
        for verdict in [Verdict::Annulled { is_last: false }, Verdict::Voided] {
            let checked = Checked { verdict, ..drawn() };
            let journey = Journey::of(&checked);
            assert!(journey.rounds.is_empty() && journey.choice.is_none());
        }
    }
}
