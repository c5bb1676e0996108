//! Repeats a whole draw in the browser, from the roster that a node sends.
//!
//! First the rows are compared with the locked roster: if they differ, the download is wrong, and the
//! draw is not in question. Then every contribution, the beacon's round, the seed and the whole
//! ranking are compared with the certified state, with the same function that auditors use. A
//! difference there is a result. The draw can also be computed with other digits, to show their effect.

use cairn_ledger::apps::lottery::draw::Ranking;
use cairn_ledger::apps::lottery::index::Entrants;
use cairn_ledger::apps::lottery::roster::{Columns, Row};
use cairn_ledger::apps::lottery::rows::{number_of, serial_of};
use cairn_ledger::apps::lottery::{recompute, rounds};
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, RejectReason};
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::error::Rejected;
use crate::ledger::Ledger;
use crate::lottery::Lottery;

const ROWS_AT_ONCE: u64 = 16_384;

/// The rows of a lottery as they come in.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Roster {
    lottery_id: Hash,
    state: v1::LotteryState,
    rows: Vec<Row>,
    /// The leaves of chunks that an index has named, and that were not read yet.
    unread: Vec<u64>,
    next_leaf: u64,
}

#[wasm_bindgen]
impl Roster {
    /// An empty roster for a lottery that is drawn.
    #[wasm_bindgen(constructor)]
    pub fn new(lottery: &Lottery) -> Roster {
        Roster {
            lottery_id: lottery.id,
            state: lottery.state.clone(),
            rows: Vec::new(),
            unread: Vec::new(),
            next_leaf: 0,
        }
    }

    /// Takes the rows out of the next part of the chain. Returns how many there are so far.
    pub fn add(&mut self, response: &[u8]) -> Result<f64, JsError> {
        Ok(self.add_block(response)? as f64)
    }

    /// The method of a node's index that is asked next.
    #[wasm_bindgen(getter)]
    pub fn method(&self) -> String {
        if self.unread.is_empty() {
            "IndexService/ListLeaves"
        } else {
            "IndexService/BatchGetEntries"
        }
        .to_owned()
    }

    /// The request for that method.
    pub fn request(&self) -> Vec<u8> {
        if self.unread.is_empty() {
            let request = v1::ListLeavesRequest {
                kinds: vec![EntryKind::RosterChunk.into()],
                subject: self.lottery_id.to_bytes(),
                start_leaf: self.next_leaf,
                ..Default::default()
            };
            return request.encode_to_vec();
        }
        // As many as have about a megabyte, so that a slow connection shows progress.
        let count = (self.unread.len() as u64 * ROWS_AT_ONCE / self.missing().max(1)).max(1);
        let leaf_indexes = self.unread.iter().copied().take(count as usize).collect();
        v1::BatchGetEntriesRequest {
            leaf_indexes,
            without_bodies: false,
        }
        .encode_to_vec()
    }

    /// Takes the answer to that request. Returns how many rows there are so far. Fails if it brings nothing new.
    pub fn answer(&mut self, response: &[u8]) -> Result<f64, JsError> {
        Ok(self.add_answer(response)? as f64)
    }

    /// Compares the rows with the locked roster. Fails if any is missing or different: ask another node.
    pub fn complete(self) -> Result<LockedRoster, JsError> {
        let entrants = recompute::recompute_roster(&self.state, self.rows)?;
        Ok(LockedRoster {
            lottery_id: self.lottery_id,
            state: self.state,
            entrants,
        })
    }
}

impl Roster {
    fn add_block(&mut self, response: &[u8]) -> Result<usize, Rejected> {
        let response = v1::StreamBlocksResponse::decode(response).map_err(Rejected::new)?;
        let block = response.block.unwrap_or_default();
        let entries = block.proposal.unwrap_or_default().entries;
        for (entry, outcome) in entries.iter().zip(block.outcomes) {
            if outcome.rejected() == RejectReason::Unspecified {
                self.add_entry(entry)?;
            }
        }
        Ok(self.rows.len())
    }

    fn missing(&self) -> u64 {
        self.state.rows.saturating_sub(self.rows.len() as u64)
    }

    fn add_answer(&mut self, response: &[u8]) -> Result<usize, Rejected> {
        let (before, incomplete) = (self.rows.len(), || {
            Rejected::new("the node's index lacks rows")
        });
        if self.unread.is_empty() {
            self.unread = v1::ListLeavesResponse::decode(response)
                .map_err(Rejected::new)?
                .leaf_indexes;
            self.next_leaf = self.unread.last().ok_or_else(incomplete)?.saturating_add(1);
            return Ok(before);
        }
        let entries = v1::BatchGetEntriesResponse::decode(response)
            .map_err(Rejected::new)?
            .entries;
        self.unread.drain(..entries.len().min(self.unread.len()));
        entries
            .iter()
            .flat_map(|found| &found.entry)
            .try_for_each(|entry| self.add_entry(entry))?;
        Some(self.rows.len())
            .filter(|rows| *rows > before)
            .ok_or_else(incomplete)
    }

    /// Adds the rows of a chunk of this lottery. The roster's root shows later whether they are the right ones.
    fn add_entry(&mut self, entry: &v1::SignedEntry) -> Result<(), Rejected> {
        let envelope: v1::Envelope = canonical::decode(&entry.envelope).map_err(Rejected::new)?;
        if envelope.kind() == EntryKind::RosterChunk && envelope.subject == self.lottery_id.0[..] {
            let tiers = self.state.rules.as_ref().map_or(0, |r| r.tiers.len());
            let chunk: v1::RosterChunk = canonical::decode(&entry.body).map_err(Rejected::new)?;
            self.rows
                .extend(Columns::of(&chunk, tiers).map_err(Rejected::new)?.rows());
        }
        Ok(())
    }
}

/// The roster as it was locked.
#[wasm_bindgen]
#[derive(Debug)]
pub struct LockedRoster {
    lottery_id: Hash,
    state: v1::LotteryState,
    entrants: Entrants,
}

/// A draw that was repeated.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Drawn {
    difference: Option<String>,
    chain_id: Hash,
    lottery_id: Hash,
    state: v1::LotteryState,
    entrants: Entrants,
    rankings: Vec<Ranking>,
}

#[wasm_bindgen]
impl Ledger {
    /// Draws again, and compares the result with the certified one.
    pub fn draw(&self, roster: LockedRoster) -> Drawn {
        let LockedRoster {
            lottery_id,
            state,
            entrants,
        } = roster;
        let redrawn = recompute::redraw(&self.chain, &lottery_id, &state, &entrants);
        let (rankings, difference) = match redrawn {
            Ok(rankings) => (rankings, None),
            Err(difference) => (Vec::new(), Some(difference.to_string())),
        };
        Drawn {
            difference,
            chain_id: self.chain.id,
            lottery_id,
            state,
            entrants,
            rankings,
        }
    }
}

/// What other digits would have done.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Otherwise {
    /// The numbers that would have been drawn first.
    #[wasm_bindgen(readonly)]
    pub first: Vec<f64>,
    /// How many won in all tiers.
    #[wasm_bindgen(readonly)]
    pub winners: f64,
    /// How many of them would have won all the same.
    #[wasm_bindgen(readonly)]
    pub same: f64,
}

#[wasm_bindgen]
impl Drawn {
    /// How it differs from the certified result; none where it came out the same.
    #[wasm_bindgen(getter)]
    pub fn difference(&self) -> Option<String> {
        self.difference.clone()
    }

    /// The first `count` numbers in order of rank. The order of choice comes after the last tier.
    pub fn ranks(&self, tier: usize, count: usize) -> Vec<f64> {
        let ranking = self.rankings.get(tier);
        let serials = ranking.into_iter().flat_map(Ranking::serials);
        self.numbers(serials.take(count))
    }

    /// The rank of a number, from 1; none where it did not take part.
    #[wasm_bindgen(js_name = rankOf)]
    pub fn rank_of(&self, tier: usize, number: f64) -> Option<f64> {
        let serial = serial_of(&self.state, number as u64)?;
        let mut serials = self.rankings.get(tier)?.serials();
        let at = serials.position(|other| u64::from(other) == serial);
        at.map(|at| (at + 1) as f64)
    }

    /// The draw with other digits, everything else as it was.
    pub fn otherwise(&self, digits: &[u8], count: usize) -> Result<Otherwise, JsError> {
        let digits = digits.to_vec().into();
        let (chain, lottery) = (&self.chain_id, &self.lottery_id);
        let seed = recompute::seed_with_dice(chain, lottery, &self.state, digits)?;
        let rules = self.state.rules.clone().unwrap_or_default();
        let tiers = rules.tiers.len();
        let others = rounds::draw(&seed, &rules, &self.entrants);
        let first = others.first().map(|round| round.ranking.serials());
        let first = self.numbers(first.into_iter().flatten().take(count));

        let results = self.rankings.iter().zip(&self.state.results).take(tiers);
        let won = results.flat_map(|(ranking, result)| {
            let winners = usize::try_from(result.winners).unwrap_or(usize::MAX);
            ranking.serials().take(winners)
        });
        let mut won: Vec<u32> = won.collect();
        won.sort_unstable();
        let others = others.iter().take(tiers);
        let others = others.flat_map(|round| round.ranking.serials().take(round.winners));
        let same = others.filter(|serial| won.binary_search(serial).is_ok());
        Ok(Otherwise {
            first,
            winners: won.len() as f64,
            same: same.count() as f64,
        })
    }
}

impl Drawn {
    /// The numbers that people see for these serials.
    fn numbers(&self, serials: impl Iterator<Item = u32>) -> Vec<f64> {
        serials
            .map(|serial| number_of(&self.state, serial.into()) as f64)
            .collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const DIGITS: &[u8] = &[3, 0, 7];

    /// 40 rows of whom 5 win, then 10 of all others; all winners choose in order.
    fn drawn() -> Drawn {
        let tier = |quota, then| v1::Tier {
            quota,
            then,
            ..Default::default()
        };
        let rules = v1::LotteryOpen {
            tiers: vec![tier(5, 2), tier(10, 0)],
            order_of_choice: true,
            first_number: 1,
            ..Default::default()
        };
        let mut state = v1::LotteryState {
            roster_root: vec![1u8; 32].into(),
            dice: DIGITS.into(),
            ..Default::default()
        };
        let mut entrants = Entrants::default();
        for row in 0..200 {
            entrants.push(u32::from(row >= 40), 1);
        }
        let (chain_id, lottery_id) = (Hash([2; 32]), Hash([3; 32]));
        state.rules = Some(rules.clone());
        let seed = recompute::seed_with_dice(&chain_id, &lottery_id, &state, DIGITS.into());
        let rounds = rounds::draw(&seed.unwrap(), &rules, &entrants);
        let results = rounds.iter().map(|round| v1::TierResult {
            winners: round.winners as u64,
            ..Default::default()
        });
        state.results = results.collect();
        Drawn {
            difference: None,
            chain_id,
            lottery_id,
            state,
            entrants,
            rankings: rounds.into_iter().map(|round| round.ranking).collect(),
        }
    }

    #[test]
    fn ranks_are_those_of_the_numbers_that_people_see() {
        let drawn = drawn();
        let [first, second, order] = [0, 1, 2].map(|tier| drawn.ranks(tier, 200));
        assert_eq!((first.len(), second.len(), order.len()), (40, 195, 15));
        assert!(first.iter().all(|number| (1.0..=40.0).contains(number)));
        assert_eq!(drawn.rank_of(0, first[6]), Some(7.0));
        assert_eq!(drawn.rank_of(0, 0.0), None);
        // Who was drawn in the first round is not in the second one.
        assert_eq!(drawn.rank_of(1, first[4]), None);
        assert!(drawn.rank_of(1, first[5]).is_some());
    }

    #[test]
    fn other_digits_are_drawn_through_all_rounds() {
        let drawn = drawn();
        let same = drawn.otherwise(DIGITS, 5).unwrap();
        assert_eq!((same.winners, same.same), (15.0, 15.0));
        assert_eq!(same.first, drawn.ranks(0, 5));
        let other = drawn.otherwise(&[3, 0, 8], 5).unwrap();
        assert!(other.same < 15.0 && other.first != same.first);
    }
}
