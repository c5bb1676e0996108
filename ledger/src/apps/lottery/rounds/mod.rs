//! Consecutive rounds: which tiers a row enters, and how many prizes each tier has.
//!
//! Tiers are drawn in their order with one seed. Rows that are not drawn in a tier with `then` enter
//! that later tier with all their tickets, and so do its unused prizes. So no row gets two prizes,
//! and none is left while a row of a later tier waits. With an order of choice, the winners of all
//! tiers are ranked once more, each with one ticket: more tickets raise the chance of a prize, not
//! that of an early choice. Rules, auditors and applicants' proofs use these functions.

use std::{iter, mem};

use cairn_proto::v1;

use super::Missing;
use super::draw::{self, Ranking};
use super::index::Entrants;
use crate::hash::Hash;

/// A tier after the draw, or the order of choice.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Round {
    /// All rows that entered it.
    pub ranking: Ranking,
    /// The number of winners.
    pub winners: usize,
}

/// The tier that rows enter if they are not drawn in `tier`.
pub fn next_tier(rules: &v1::LotteryOpen, tier: u32) -> Option<u32> {
    let terms = rules.tiers.get(usize::try_from(tier).ok()?)?;
    let next = terms.then.checked_sub(1)?;
    // The rules of every recorded lottery satisfy this. It ends the way through states that nobody
    // verified.
    let is_later = next > tier && (next as usize) < rules.tiers.len();
    is_later.then_some(next)
}

/// `tier`, and the tiers that its rows can enter later.
pub fn tiers_from(rules: &v1::LotteryOpen, tier: u32) -> impl Iterator<Item = u32> {
    iter::successors(Some(tier), |tier| next_tier(rules, *tier))
}

/// The tier whose waiting list gets the prizes of `tier` that become free.
pub fn list_of(rules: &v1::LotteryOpen, tier: u32) -> u32 {
    tiers_from(rules, tier).last().unwrap_or(tier)
}

/// The index of the order of choice among the results, if the lottery has one.
pub fn choice_tier(rules: &v1::LotteryOpen) -> Option<u32> {
    let tiers = u32::try_from(rules.tiers.len()).ok();
    tiers.filter(|_| rules.order_of_choice)
}

/// The order of choice among the results of a lottery, with its index there. `None` if the lottery has
/// none, or before the draw.
pub fn order_of_choice(lottery: &v1::LotteryState) -> Option<(u32, &v1::TierResult)> {
    let order = choice_tier(lottery.rules.as_ref()?)?;
    Some((order, lottery.results.get(order as usize)?))
}

/// Whether rows that are not drawn in one tier enter a later one. People call such tiers rounds.
pub fn are_consecutive(rules: &v1::LotteryOpen) -> bool {
    rules.tiers.iter().any(|tier| tier.then > 0)
}

/// The most rankings that one row can be in.
pub fn most_rankings(rules: &v1::LotteryOpen) -> u64 {
    let tiers = (0..).take(rules.tiers.len());
    let longest = tiers.map(|tier| tiers_from(rules, tier).count()).max();
    longest.unwrap_or(0) as u64 + u64::from(rules.order_of_choice)
}

/// Draws all tiers, and the order of choice behind them.
pub fn draw(seed: &Hash, rules: &v1::LotteryOpen, entrants: &Entrants) -> Vec<Round> {
    let mut rounds: Vec<Round> = Vec::new();
    let mut prizes: Vec<usize> = rules.tiers.iter().map(|t| t.quota as usize).collect();
    let mut moved: Vec<Vec<(u32, u32)>> = vec![Vec::new(); rules.tiers.len()];
    for tier in (0u32..).take(rules.tiers.len()) {
        let at = tier as usize;
        let earlier = mem::take(&mut moved[at]);
        let ranking = draw::rank(seed, tier, entrants.of_tier(tier).chain(earlier));
        let winners = ranking.len().min(prizes[at]);
        if let Some(next) = next_tier(rules, tier) {
            moved[next as usize].extend(ranking.entrants().skip(winners));
            let left = prizes[at] - winners;
            prizes[next as usize] = prizes[next as usize].saturating_add(left);
        }
        rounds.push(Round { ranking, winners });
    }
    if let Some(tier) = choice_tier(rules) {
        let won = |round: &Round| round.ranking.serials().take(round.winners).collect();
        let all: Vec<Vec<u32>> = rounds.iter().map(won).collect();
        let ranking = draw::rank(
            seed,
            tier,
            all.concat().into_iter().map(|serial| (serial, 1)),
        );
        let winners = ranking.len();
        rounds.push(Round { ranking, winners });
    }
    rounds
}

/// The way of one row through a draw.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Way {
    /// The tiers that the row entered, in order. It has its rank in the last one.
    pub tiers: Vec<u32>,
    /// Whether it was drawn in the last one.
    pub won: bool,
}

/// The way of a row of `tier`, from its tickets and the last winner of each tier. The row must not be
/// removed from the roster.
pub(super) fn way(
    lottery: &v1::LotteryState,
    serial: u32,
    tier: u32,
    weight: u32,
) -> Result<Way, Missing> {
    let rules = lottery.rules.as_ref().ok_or(Missing("rules"))?;
    let seed = Hash::from_slice(&lottery.seed).ok_or(Missing("seed"))?;
    let mut tiers = Vec::new();
    for tier in tiers_from(rules, tier) {
        let result = lottery.results.get(tier as usize);
        let result = result.ok_or(Missing("result of the tier"))?;
        tiers.push(tier);
        if result.winners > 0 {
            let last = Hash::from_slice(&result.cutoff_ticket).ok_or(Missing("cutoff_ticket"))?;
            let ticket = draw::least_ticket(&seed, tier, serial, weight);
            if (ticket, u64::from(serial)) <= (last.0, result.cutoff_serial) {
                return Ok(Way { tiers, won: true });
            }
        }
    }
    Ok(Way { tiers, won: false })
}

#[cfg(test)]
mod tests;
