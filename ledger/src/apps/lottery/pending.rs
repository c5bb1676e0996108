//! Everything that a lottery still waits for: its next step, and beside it open objections, free prizes,
//! the waiting lists, and winners who can still choose.
//!
//! [`schedule`] needs only the lottery's state, which does not say which prizes are free. This module
//! also takes the states of the prizes. A front end says that a lottery is over only if
//! [`Pending::is_final`] does.

use std::ops::Range;

use cairn_proto::v1::{self, LotteryStage, PlaceStatus};

use super::Missing;
use super::places::{is_contestable, is_free, list_end, reached};
use super::recompute::RecomputeError;
use super::rounds::{choice_tier, list_of};
use super::schedule::{self, Moment, Wait};
use crate::chain::Chain;

/// A row among the winners of a tier, or on its waiting list.
#[derive(Debug, Clone, PartialEq)]
pub struct Ranked {
    /// Index of the tier.
    pub tier: u32,
    /// The rank in it, from 0.
    pub rank: u64,
    /// The row's serial.
    pub serial: u64,
    /// The state of its prize.
    pub place: v1::PlaceState,
}

/// A waiting list, and the free prizes that go to it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WaitingList {
    /// Index of the tier that has the list.
    pub tier: u32,
    /// Serials of the rows whose prizes are free.
    pub free: Vec<u64>,
    /// Serials of the rows that wait, the next one first.
    pub waiting: Vec<u64>,
}

impl WaitingList {
    /// The rows that a promotion would give a prize now.
    pub fn next(&self) -> &[u64] {
        &self.waiting[..self.waiting.len().min(self.free.len())]
    }
}

/// What a lottery waits for.
#[derive(Debug, Clone, PartialEq)]
pub struct Pending<'a> {
    /// The next step, or the time before it.
    pub wait: Wait<'a>,
    /// Number of objections without a ruling.
    pub open_objections: u32,
    /// The waiting lists, by tier. None before the results are published, or if the attempt does not count.
    pub lists: Vec<WaitingList>,
    /// Serials of the winners who did not come, and can still choose.
    pub absent: Vec<u64>,
    /// Number of units in the lottery's list that nobody has. 0 without such a list.
    pub free_units: u64,
}

impl Pending<'_> {
    /// Whether a free prize can go to somebody who waits.
    pub fn may_promote(&self) -> bool {
        self.lists.iter().any(|list| !list.next().is_empty())
    }

    /// Whether no step is left. Units can stay free if the waiting list has ended.
    pub fn is_final(&self) -> bool {
        self.wait == Wait::Nothing
            && self.open_objections == 0
            && self.absent.is_empty()
            && !self.may_promote()
    }
}

/// The ranks that [`pending`] needs, for each tier: its winners and its waiting list. None while no prize
/// can be passed on.
pub fn ranks(lottery: &v1::LotteryState) -> Vec<(u32, Range<u64>)> {
    let is_published = matches!(
        lottery.stage(),
        LotteryStage::Complete | LotteryStage::Certified
    );
    let rules = lottery.rules.iter();
    let rules = rules.filter(|rules| is_published && !rules.test_draw && !lottery.tainted);
    let tiers = rules.flat_map(|rules| (0..).zip(rules.tiers.iter().zip(&lottery.results)));
    tiers
        .map(|(tier, (terms, result))| (tier, 0..list_end(terms, result)))
        .collect()
}

/// What `lottery` waits for. `rows` are those at its [`ranks`], in that order. Fails for states that the
/// rules never write.
pub fn pending<'a>(
    chain: &Chain,
    lottery: &'a v1::LotteryState,
    rows: &[Ranked],
    moment: &Moment,
) -> Result<Pending<'a>, RecomputeError> {
    let rules = lottery.rules.as_ref().ok_or(Missing("rules"))?;
    let had_prize = |row: &&Ranked| {
        let result = lottery.results.get(row.tier as usize);
        result.is_some_and(|result| row.rank < reached(result))
    };
    let serials = |rows: &mut dyn Iterator<Item = &Ranked>| rows.map(|row| row.serial).collect();
    let tiers = ranks(lottery).into_iter().map(|(tier, _)| tier);
    let lists = tiers.filter(|tier| list_of(rules, *tier) == *tier);
    let lists = lists.map(|tier| {
        let served = rows.iter().filter(|row| list_of(rules, row.tier) == tier);
        let prizes = served.clone().filter(had_prize);
        let behind = served.filter(|row| row.tier == tier && !had_prize(row));
        let now_ms = moment.next_block_ms();
        WaitingList {
            tier,
            free: serials(&mut prizes.filter(|row| is_free(lottery, &row.place, now_ms))),
            waiting: serials(
                &mut behind.filter(|row| row.place.status() == PlaceStatus::Unspecified),
            ),
        }
    });
    let holders = rows.iter().filter(had_prize);
    let holders = holders.filter(|row| is_contestable(row.place.status()));
    let without_unit = holders.filter(|row| row.place.unit.is_empty());
    let absent = |row: &&Ranked| row.place.absent_at_ms > 0;
    let wait = match schedule::waits_for(chain, lottery, moment)? {
        // The state still counts the turn of a row that was struck after the last choice.
        Wait::Choices { .. } if !rows.is_empty() && without_unit.clone().all(|r| absent(&r)) => {
            Wait::Nothing
        }
        wait => wait,
    };
    let taken = rows.iter().filter(|row| !row.place.unit.is_empty()).count() as u64;
    Ok(Pending {
        wait,
        open_objections: match lottery.stage() {
            // Nobody can rule any more.
            LotteryStage::Voided => 0,
            _ => lottery.objections_open,
        },
        lists: lists.collect(),
        absent: match choice_tier(rules) {
            Some(_) => serials(&mut without_unit.filter(absent)),
            None => Vec::new(),
        },
        free_units: u64::from(lottery.listed_units).saturating_sub(taken),
    })
}
