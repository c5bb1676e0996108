//! Tests of consecutive rounds and the order of choice.

#![allow(clippy::unwrap_used)]

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::*;
use crate::apps::lottery::recompute::{ranking_leaves, tier_result};
use crate::data::log::TreeHash;

const SEED: Hash = Hash([42; 32]);

/// Rules with these tiers, each with its quota and the number of the tier that follows, or 0.
fn rules(tiers: &[(u32, u32)], order_of_choice: bool) -> v1::LotteryOpen {
    let tier = |(quota, then): &(u32, u32)| v1::Tier {
        quota: *quota,
        then: *then,
        ..Default::default()
    };
    v1::LotteryOpen {
        tiers: tiers.iter().map(tier).collect(),
        order_of_choice,
        ..Default::default()
    }
}

fn entrants(rows: &[(u32, u32)]) -> Entrants {
    let mut entrants = Entrants::default();
    for (tier, weight) in rows {
        entrants.push(*tier, *weight);
    }
    entrants
}

fn drawn(rules: v1::LotteryOpen, rounds: &[Round]) -> v1::LotteryState {
    let result = |round: &Round| {
        let root = TreeHash::Blake3.root_of(&ranking_leaves(&round.ranking));
        tier_result(round, &root)
    };
    v1::LotteryState {
        results: rounds.iter().map(result).collect(),
        seed: SEED.to_bytes(),
        rules: Some(rules),
        ..Default::default()
    }
}

fn winners(round: &Round) -> Vec<u32> {
    round.ranking.serials().take(round.winners).collect()
}

prop_compose! {
    /// Up to five tiers, most of which lead to a later one, and rows with tier and weight.
    fn lotteries()(
        quotas in prop::collection::vec((1u32..12, any::<prop::sample::Index>(), 0u8..4), 1..6),
        rows in prop::collection::vec((any::<prop::sample::Index>(), 1u32..5), 1..60),
        order in any::<bool>(),
    ) -> (v1::LotteryOpen, Vec<(u32, u32)>) {
        let count = quotas.len();
        let then = |at: usize, next: &prop::sample::Index, ends: u8| match count - at - 1 {
            0 => 0,
            _ if ends == 0 => 0,
            later => (at + 2 + next.index(later)) as u32,
        };
        let tiers: Vec<(u32, u32)> = quotas
            .iter()
            .enumerate()
            .map(|(at, (quota, next, ends))| (*quota, then(at, next, *ends)))
            .collect();
        let rows = rows.iter().map(|(tier, weight)| (tier.index(count) as u32, *weight));
        (rules(&tiers, order), rows.collect())
    }
}

proptest! {
    #[test]
    fn nobody_gets_two_prizes_and_none_is_left_while_somebody_waits((rules, rows) in lotteries()) {
        let rounds = draw(&SEED, &rules, &entrants(&rows));
        let tiers = &rounds[..rules.tiers.len()];
        let won: Vec<u32> = tiers.iter().flat_map(winners).collect();
        let once: BTreeSet<u32> = won.iter().copied().collect();
        prop_assert_eq!(once.len(), won.len());
        // The waiting list of a chain of tiers gets all its prizes.
        for (last, round) in (0u32..).zip(tiers).filter(|(t, _)| next_tier(&rules, *t).is_none()) {
            let chain: Vec<u32> = (0..=last).filter(|tier| list_of(&rules, *tier) == last).collect();
            let prizes: u32 = chain.iter().map(|tier| rules.tiers[*tier as usize].quota).sum();
            let given: usize = chain.iter().map(|tier| tiers[*tier as usize].winners).sum();
            let waits = round.winners < round.ranking.len();
            prop_assert!(given == prizes as usize || (given < prizes as usize && !waits));
        }
        if rules.order_of_choice {
            let order: BTreeSet<u32> = rounds.last().unwrap().ranking.serials().collect();
            prop_assert_eq!(order, once);
        }
    }

    #[test]
    fn the_way_from_tickets_is_the_way_through_the_draw((rules, rows) in lotteries()) {
        let rounds = draw(&SEED, &rules, &entrants(&rows));
        let lottery = drawn(rules.clone(), &rounds);
        for (serial, (tier, weight)) in (0u32..).zip(&rows) {
            let way = way(&lottery, serial, *tier, *weight).unwrap();
            let entered: Vec<u32> = (0u32..)
                .zip(&rounds[..rules.tiers.len()])
                .filter(|(_, round)| round.ranking.serials().any(|s| s == serial))
                .map(|(tier, _)| tier)
                .collect();
            prop_assert_eq!(&way.tiers, &entered);
            let last = &rounds[*entered.last().unwrap() as usize];
            prop_assert_eq!(way.won, winners(last).contains(&serial));
        }
    }

    #[test]
    fn removing_a_row_changes_no_other_ticket((rules, rows) in lotteries(), gone in any::<prop::sample::Index>()) {
        let gone = gone.index(rows.len()) as u32;
        let mut fewer = entrants(&rows);
        fewer.remove([u64::from(gone)]);
        let rounds = draw(&SEED, &rules, &fewer);
        for (tier, round) in (0u32..).zip(&rounds) {
            prop_assert!(round.ranking.serials().all(|serial| serial != gone));
            for (rank, serial) in round.ranking.serials().enumerate() {
                let weight = if tier as usize == rules.tiers.len() { 1 } else { rows[serial as usize].1 };
                let ticket = draw::least_ticket(&SEED, tier, serial, weight);
                prop_assert_eq!(round.ranking.at(rank).unwrap(), (serial, ticket));
            }
        }
    }
}

#[test]
fn tiers_without_a_successor_are_drawn_on_their_own() {
    let rows: Vec<(u32, u32)> = (0..40).map(|serial| (serial % 2, 1 + serial % 3)).collect();
    let entrants = entrants(&rows);
    let rounds = draw(&SEED, &rules(&[(5, 0), (30, 0)], false), &entrants);
    assert_eq!(rounds.len(), 2);
    for (tier, round) in (0..).zip(&rounds) {
        assert_eq!(
            round.ranking,
            draw::rank(&SEED, tier, entrants.of_tier(tier))
        );
    }
    assert_eq!([rounds[0].winners, rounds[1].winners], [5, 20]);
}

#[test]
fn a_way_that_leads_back_ends() {
    let back = rules(&[(1, 2), (1, 1)], false);
    assert_eq!(tiers_from(&back, 0).collect::<Vec<_>>(), [0, 1]);
    assert_eq!(next_tier(&rules(&[(1, 9)], false), 0), None);
    assert_eq!(most_rankings(&rules(&[(1, 3), (1, 3), (1, 0)], true)), 3);
}
