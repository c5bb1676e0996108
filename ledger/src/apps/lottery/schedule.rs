//! What a lottery waits for at a given time: an entry that the rules would accept next, or a time.
//!
//! It follows from the certified state and the time alone, with the functions that the rules use, so
//! all clients say the same. How to put it into words is up to them.

use cairn_proto::v1::{self, LotteryStage};

use super::places::objections_until;
use super::publication::{public_ranks, published_ranks};
use super::recompute::{RecomputeError, seed_beacon};
use super::rules::UNDER_WAY;
use super::{Missing, close, rounds};
use crate::chain::Chain;
use crate::data::checkpoint::CertifiedCheckpoint;

pub use super::notice::{is_correctable, notice_until};

/// What a lottery waits for.
#[derive(Debug, Clone, PartialEq)]
pub enum Wait<'a> {
    /// The registrar registers applicants, and then freezes the roster with the notary.
    Registration,
    /// The end of the notice period. Until then, the roster can be corrected.
    Notice {
        /// When it ends.
        until_ms: u64,
    },
    /// The notary throws the dice, or records the digits that applicants call.
    Dice,
    /// Contributions to the seed, which count until a given time.
    Contributions {
        /// Who has not contributed yet. It may be nobody: contributions close at their time.
        awaited: Vec<&'a v1::Contributor>,
        /// The close of contributions.
        until_ms: u64,
    },
    /// Contributors of a closed lottery whose time has passed. Their contributions still count.
    /// Members may also void the attempt and name them as absent, so that the next one goes without
    /// them.
    Absentees {
        /// Who has not contributed yet.
        awaited: Vec<&'a v1::Contributor>,
        /// The close of contributions.
        since_ms: u64,
    },
    /// A certificate that shows the close of contributions. The leader proposes the blocks for it.
    Close {
        /// Before when it must be signed. Otherwise the attempt can only be voided.
        before_ms: u64,
    },
    /// The beacon's round.
    Round {
        /// When it is published.
        at_ms: u64,
    },
    /// An author who records the beacon's round, which is public. That draws the lottery.
    Draw,
    /// The institute publishes the results.
    Results {
        /// How many ranks are published.
        published: u64,
        /// How many will be.
        of: u64,
    },
    /// The end of the period for objections.
    Objections {
        /// When it ends.
        until_ms: u64,
    },
    /// Rulings on objections.
    Rulings {
        /// How many objections are open.
        open: u32,
    },
    /// The notary certifies the result.
    Certificate,
    /// Members void the attempt: it cannot be drawn any more, because its close was not certified in
    /// time, or an objection against it as a whole was upheld.
    Void {
        /// They can do it once the ledger has certified a block of this time; 0: at once.
        from_ms: u64,
    },
    /// Winners, who choose in the drawn order.
    Choices {
        /// How many ranks had their turn.
        through: u64,
        /// How many there are.
        of: u64,
    },
    /// Nothing: the lottery is over, or the last attempt was voided.
    Nothing,
}

impl Wait<'_> {
    /// The time that the lottery waits for, if it is time that ends the wait.
    pub fn until_ms(&self) -> Option<u64> {
        match *self {
            Wait::Contributions { until_ms, .. }
            | Wait::Notice { until_ms }
            | Wait::Objections { until_ms } => Some(until_ms),
            Wait::Round { at_ms } => Some(at_ms),
            _ => None,
        }
    }
}

/// When a state is looked at.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Moment {
    /// The ledger time of the certified block that shows it.
    pub ledger_ms: u64,
    /// The reader's time.
    pub now_ms: u64,
}

impl Moment {
    /// For a state under this checkpoint.
    pub fn of(checkpoint: &CertifiedCheckpoint, now_ms: u64) -> Moment {
        Moment {
            ledger_ms: checkpoint.header().timestamp_ms,
            now_ms,
        }
    }

    /// The time that the next block would have. An idle ledger's newest block may be old.
    pub fn next_block_ms(&self) -> u64 {
        self.ledger_ms.max(self.now_ms)
    }
}

/// When the seed of this attempt begins, or began: contributions count from then on. `None` while that is
/// not determined.
pub fn seed_begins(lottery: &v1::LotteryState) -> Option<u64> {
    // The state has the end of the period that begins with it.
    let window_ms = lottery.rules.as_ref()?.contribution_window_ms;
    let close_ms = lottery.contributions_close_ms;
    (close_ms > 0).then(|| close_ms.saturating_sub(window_ms))
}

/// The time in which contributors have to act.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Window {
    /// When it opens.
    pub from_ms: u64,
    /// When it closes.
    pub until_ms: u64,
    /// What still has to happen before these times are fixed. Until then, they are the earliest ones.
    pub after: Option<Opener>,
}

/// The entry that fixes a [`Window`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Opener {
    /// The freeze of the roster.
    Freeze,
    /// The digits.
    Dice,
}

/// The window for contributions to this attempt. `None` once it has closed.
pub fn window(lottery: &v1::LotteryState, now_ms: u64) -> Option<Window> {
    let rules = lottery.rules.as_ref()?;
    let (from_ms, after) = match lottery.stage() {
        LotteryStage::Open => {
            let opener = if rules.with_dice {
                Opener::Dice
            } else {
                Opener::Freeze
            };
            (now_ms.saturating_add(rules.notice_ms), Some(opener))
        }
        LotteryStage::Frozen => (
            notice_until(lottery).unwrap_or(0).max(now_ms),
            Some(Opener::Dice),
        ),
        LotteryStage::Contributing => (seed_begins(lottery)?, None),
        _ => return None,
    };
    let until_ms = from_ms.saturating_add(rules.contribution_window_ms);
    (now_ms <= until_ms).then_some(Window {
        from_ms,
        until_ms,
        after,
    })
}

/// The contributors who have let the window of this attempt pass. Nobody before it has closed.
pub fn absentees(lottery: &v1::LotteryState, now_ms: u64) -> Vec<&v1::Contributor> {
    let has_closed = match lottery.stage() {
        LotteryStage::Contributing => now_ms > lottery.contributions_close_ms,
        _ => !lottery.seed.is_empty(),
    };
    let rules = lottery.rules.as_ref().filter(|_| has_closed);
    rules.map_or_else(Vec::new, |rules| close::awaited(rules, lottery))
}

/// What `lottery` waits for. Fails for states that the rules never write.
pub fn waits_for<'a>(
    chain: &Chain,
    lottery: &'a v1::LotteryState,
    moment: &Moment,
) -> Result<Wait<'a>, RecomputeError> {
    let rules = lottery.rules.as_ref().ok_or(Missing("rules"))?;
    let beacon = seed_beacon(chain, rules)?;
    let now_ms = moment.next_block_ms();
    let may_void = UNDER_WAY.contains(&lottery.stage())
        && !beacon.is_some_and(|beacon| close::round_is_pending(beacon, lottery, now_ms));
    if lottery.tainted && may_void {
        return Ok(Wait::Void { from_ms: 0 });
    }
    let before_seed = [LotteryStage::Frozen, LotteryStage::Contributing];
    if before_seed.contains(&lottery.stage())
        && let Some(until_ms) = notice_until(lottery).filter(|until| now_ms < *until)
    {
        return Ok(Wait::Notice { until_ms });
    }
    Ok(match lottery.stage() {
        LotteryStage::Unspecified => return Err(Missing("stage").into()),
        LotteryStage::Open => Wait::Registration,
        LotteryStage::Frozen => Wait::Dice,
        LotteryStage::Contributing => contributing((beacon, rules), lottery, moment),
        LotteryStage::Drawing => {
            let results = lottery.results.iter();
            Wait::Results {
                published: results.clone().map(|r| published_ranks(rules, r)).sum(),
                of: results.map(|r| public_ranks(rules, r)).sum(),
            }
        }
        LotteryStage::Complete if rules.test_draw => Wait::Nothing,
        LotteryStage::Complete => match (objections_until(lottery), lottery.objections_open) {
            (Some(until_ms), _) if now_ms <= until_ms => Wait::Objections { until_ms },
            (_, 0) => Wait::Certificate,
            (_, open) => Wait::Rulings { open },
        },
        LotteryStage::Certified => choices(lottery),
        LotteryStage::Voided => Wait::Nothing,
    })
}

fn choices(lottery: &v1::LotteryState) -> Wait<'static> {
    let Some((_, order)) = rounds::order_of_choice(lottery) else {
        return Wait::Nothing;
    };
    let promoted = |tier: &v1::TierResult| {
        let had_turn = tier.chosen_through.max(tier.winners);
        tier.promoted_through.saturating_sub(had_turn)
    };
    let waiting: u64 = lottery.results.iter().map(promoted).sum();
    let (through, of) = (order.chosen_through, order.winners);
    match through < of || waiting > 0 {
        true => Wait::Choices {
            through,
            of: of + waiting,
        },
        false => Wait::Nothing,
    }
}

fn contributing<'a>(
    (beacon, rules): (Option<&v1::BeaconChain>, &'a v1::LotteryOpen),
    lottery: &'a v1::LotteryState,
    moment: &Moment,
) -> Wait<'a> {
    let now_ms = moment.next_block_ms();
    let close_ms = lottery.contributions_close_ms;
    if now_ms <= close_ms {
        return Wait::Contributions {
            awaited: close::awaited(rules, lottery),
            until_ms: close_ms,
        };
    }
    let Some(beacon) = beacon else {
        return Wait::Absentees {
            awaited: close::awaited(rules, lottery),
            since_ms: close_ms,
        };
    };
    let round_ms = super::beacon::round_time_ms(beacon, lottery.beacon_round);
    let before_ms = close::show_before_ms(rules, round_ms);
    // A certificate counts once a later block contains it. Until then, members renew it, and it shows
    // later and later times.
    match lottery.close_certified {
        true if now_ms >= round_ms => Wait::Draw,
        true => Wait::Round { at_ms: round_ms },
        false if now_ms < before_ms => Wait::Close { before_ms },
        false => Wait::Void { from_ms: round_ms },
    }
}
