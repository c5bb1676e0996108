//! Repeats a whole draw from the roster and the published parts of the seed. Rules and auditors use
//! the same functions.
//!
//! Nothing in the lottery's state is trusted: the roster's root, every contribution, the beacon's
//! round, the seed and each tier's result are computed and compared with it. Whether that state is
//! the certified one is checked in `check` and `verify`.

use bytes::Bytes;
use cairn_proto::v1::{self, SeedProfile};

use super::Missing;
use super::beacon::{self, BeaconError};
use super::close::awaited;
use super::draw::Ranking;
use super::index::Entrants;
use super::roster::{self, Row};
use super::rounds::{self, Round};
use super::seed::{self, Frozen};
use crate::chain::Chain;
use crate::crypto::bls::BlsError;
use crate::data::log::TreeHash;
use crate::hash::Hash;

/// A difference between the published draw and the recomputed one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RecomputeError {
    /// The lottery is not drawn yet. Wait until the beacon's round is recorded.
    #[error("this lottery is not drawn yet")]
    NotDrawn,
    /// The lottery's state lacks a part that the rules always write.
    #[error("the lottery's state is incomplete: {0}")]
    Incomplete(&'static str),
    /// The rows are not the frozen roster. Fetch every chunk, in order.
    #[error("the roster has root {found} over {rows} rows, which is not what was frozen")]
    Roster {
        /// The root over the rows given.
        found: Hash,
        /// How many were given.
        rows: u64,
    },
    /// A contribution does not verify.
    #[error("the contribution of {institution}: {cause}")]
    Contribution {
        /// The contributor.
        institution: String,
        /// What is wrong with it.
        cause: BlsError,
    },
    /// The beacon's round is not the one pinned by the close of contributions.
    #[error("the lottery pinned beacon round {stated}, its close pins {pinned}")]
    Round {
        /// In the lottery's state.
        stated: u64,
        /// The round that follows from the close.
        pinned: u64,
    },
    /// The beacon's signature does not verify.
    #[error(transparent)]
    Beacon(#[from] BeaconError),
    /// The seed is not made of its published parts.
    #[error("the seed stated is not {found}, which its parts give")]
    Seed {
        /// The seed of the published parts.
        found: Hash,
    },
    /// A tier was drawn differently.
    #[error("tier {tier}: the stated result is not the one that seed and roster give")]
    Tier {
        /// The tier's index.
        tier: u32,
    },
}

impl From<Missing> for RecomputeError {
    fn from(missing: Missing) -> Self {
        RecomputeError::Incomplete(missing.0)
    }
}

/// The lottery's beacon. Its parameters are in the genesis; the rules only name it.
pub(super) fn beacon_of<'a>(
    chain: &'a Chain,
    rules: &v1::LotteryOpen,
) -> Result<&'a v1::BeaconChain, Missing> {
    let beacon = beacon::named(chain, &rules.beacon);
    beacon.ok_or(Missing("beacon that the genesis lists"))
}

/// The beacon that completes a lottery's seed, or `None` in a closed lottery. No lottery opens with
/// a beacon that the genesis lacks, so a state with one is invalid.
pub fn seed_beacon<'a>(
    chain: &'a Chain,
    rules: &v1::LotteryOpen,
) -> Result<Option<&'a v1::BeaconChain>, RecomputeError> {
    Ok(match rules.seed_profile() {
        SeedProfile::Beacon => Some(beacon_of(chain, rules)?),
        SeedProfile::Closed => None,
    })
}

pub(super) fn root_of(lottery: &v1::LotteryState) -> Result<Hash, Missing> {
    Hash::from_slice(&lottery.roster_root).ok_or(Missing("roster root"))
}

/// The root of the rows that take part.
pub(super) fn drawn_root_of(lottery: &v1::LotteryState) -> Result<Hash, Missing> {
    Ok(roster::drawn_root(&root_of(lottery)?, &lottery.removed))
}

pub(super) fn frozen<'a>(
    chain_id: &'a Hash,
    lottery_id: &'a Hash,
    lottery: &'a v1::LotteryState,
    roster_root: &'a Hash,
) -> Frozen<'a> {
    Frozen {
        chain_id,
        lottery_id,
        attempt: lottery.attempt,
        roster_root,
        count: lottery.rows,
        dice: &lottery.dice,
    }
}

/// What a lottery's contributors sign.
pub fn contribution_message(
    chain_id: &Hash,
    lottery_id: &Hash,
    lottery: &v1::LotteryState,
) -> Result<Hash, RecomputeError> {
    let root = drawn_root_of(lottery)?;
    let frozen = frozen(chain_id, lottery_id, lottery, &root);
    Ok(seed::contribution_message(&frozen))
}

/// The seed of the lottery's contributions and the round's randomness, which a closed lottery lacks.
pub(super) fn seed_of(
    chain_id: &Hash,
    lottery_id: &Hash,
    lottery: &v1::LotteryState,
    randomness: Option<&[u8; 32]>,
) -> Result<Hash, Missing> {
    let rules = lottery.rules.as_ref().ok_or(Missing("rules"))?;
    let given = |key: &[u8]| -> &[u8] {
        let mut all = lottery.contributions.iter();
        all.find(|c| c.seed_key == key)
            .map_or(&[], |c| &c.signature[..])
    };
    let contributions: Vec<&[u8]> = rules
        .contributors
        .iter()
        .map(|c| given(&c.seed_key))
        .collect();
    let beacon = randomness.map(|randomness| seed::Beacon {
        chain_hash: &rules.beacon,
        round: lottery.beacon_round,
        randomness,
    });
    let root = drawn_root_of(lottery)?;
    let frozen = frozen(chain_id, lottery_id, lottery, &root);
    Ok(seed::seed(&frozen, &contributions, beacon.as_ref()))
}

/// The seed that the same contributions and beacon round would give with other dice. It only
/// demonstrates that the dice matter.
pub fn seed_with_dice(
    chain_id: &Hash,
    lottery_id: &Hash,
    lottery: &v1::LotteryState,
    dice: Bytes,
) -> Result<Hash, RecomputeError> {
    let randomness = match lottery.beacon_signature.is_empty() {
        true => None,
        false => Some(beacon::randomness(&lottery.beacon_signature)),
    };
    let otherwise = v1::LotteryState {
        dice,
        ..lottery.clone()
    };
    Ok(seed_of(
        chain_id,
        lottery_id,
        &otherwise,
        randomness.as_ref(),
    )?)
}

/// The leaf data of a ranking's tree: the serial, 8 bytes, big-endian.
pub fn ranking_leaf(serial: u64) -> Hash {
    TreeHash::Blake3.leaf(&serial.to_be_bytes())
}

pub(super) fn ranking_leaves(ranking: &Ranking) -> Vec<Hash> {
    ranking
        .serials()
        .map(|serial| ranking_leaf(u64::from(serial)))
        .collect()
}

/// The result of a round before its first batch.
pub(super) fn tier_result(round: &Round, root: &Hash) -> v1::TierResult {
    let Round { ranking, winners } = round;
    let cutoff = winners.checked_sub(1).and_then(|last| ranking.at(last));
    let (cutoff_ticket, cutoff_serial) = match cutoff {
        Some((serial, ticket)) => (ticket.to_vec().into(), u64::from(serial)),
        None => Default::default(),
    };
    v1::TierResult {
        entrants: ranking.len() as u64,
        ranking_root: root.to_bytes(),
        cutoff_ticket,
        cutoff_serial,
        winners: *winners as u64,
        ..Default::default()
    }
}

/// Repeats the draw from all `rows` of the roster, in order of serial. Returns the ranking of each
/// tier and of the order of choice, or the first difference from the published draw.
pub fn recompute(
    chain: &Chain,
    lottery_id: &Hash,
    lottery: &v1::LotteryState,
    rows: impl IntoIterator<Item = Row>,
) -> Result<Vec<Ranking>, RecomputeError> {
    let entrants = recompute_roster(lottery, rows)?;
    redraw(chain, lottery_id, lottery, &entrants)
}

/// Checks root and number of all `rows`, given in order of serial, and returns tiers and weights of
/// those that take part. This is the first half of [`recompute`].
pub fn recompute_roster(
    lottery: &v1::LotteryState,
    rows: impl IntoIterator<Item = Row>,
) -> Result<Entrants, RecomputeError> {
    let mut entrants = Entrants::default();
    let mut leaves = Vec::new();
    for row in rows {
        leaves.push(row.leaf_hash());
        entrants.push(row.tier, row.weight);
    }
    let found = TreeHash::Blake3.root_of(&leaves);
    let rows = u64::from(entrants.rows());
    if found != root_of(lottery)? || rows != lottery.rows {
        return Err(RecomputeError::Roster { found, rows });
    }
    entrants.remove(lottery.removed.iter().copied());
    Ok(entrants)
}

/// Computes seed, ranking and result of every tier. This is the second half of [`recompute`].
pub fn redraw(
    chain: &Chain,
    lottery_id: &Hash,
    lottery: &v1::LotteryState,
    entrants: &Entrants,
) -> Result<Vec<Ranking>, RecomputeError> {
    // A voided attempt can be repeated, too, if its seed was known.
    if lottery.seed.is_empty() {
        return Err(RecomputeError::NotDrawn);
    }
    let rules = lottery.rules.as_ref().ok_or(Missing("rules"))?;
    let seed = recompute_seed(chain, lottery_id, lottery, rules)?;
    let rounds = rounds::draw(&seed, rules, entrants);
    if lottery.results.len() != rounds.len() {
        return Err(RecomputeError::Incomplete("result of every tier"));
    }
    let compare = |(tier, (round, stated)): (u32, (Round, &v1::TierResult))| {
        let root = TreeHash::Blake3.root_of(&ranking_leaves(&round.ranking));
        let expected = v1::TierResult {
            batches_published: stated.batches_published,
            promoted_through: stated.promoted_through,
            chosen_through: stated.chosen_through,
            ..tier_result(&round, &root)
        };
        if *stated == expected {
            Ok(round.ranking)
        } else {
            Err(RecomputeError::Tier { tier })
        }
    };
    let rounds = rounds.into_iter().zip(&lottery.results);
    (0u32..).zip(rounds).map(compare).collect()
}

fn recompute_seed(
    chain: &Chain,
    lottery_id: &Hash,
    lottery: &v1::LotteryState,
    rules: &v1::LotteryOpen,
) -> Result<Hash, RecomputeError> {
    let message = contribution_message(&chain.id, lottery_id, lottery)?;
    for contribution in &lottery.contributions {
        let known = rules.contributors.iter();
        let contributor = known
            .clone()
            .find(|c| c.seed_key == contribution.seed_key)
            .ok_or(RecomputeError::Incomplete("contributor of a contribution"))?;
        seed::verify_contribution(&contributor.seed_key, &message, &contribution.signature)
            .map_err(|cause| RecomputeError::Contribution {
                institution: contributor.institution.clone(),
                cause,
            })?;
    }
    let randomness = match rules.seed_profile() {
        SeedProfile::Beacon => Some(check_round(chain, lottery, rules)?),
        SeedProfile::Closed => match awaited(rules, lottery).first() {
            None => None,
            Some(_) => return Err(RecomputeError::Incomplete("contribution of everybody")),
        },
    };
    let found = seed_of(&chain.id, lottery_id, lottery, randomness.as_ref())?;
    if found.as_bytes().as_slice() == lottery.seed {
        Ok(found)
    } else {
        Err(RecomputeError::Seed { found })
    }
}

/// The pinned round's randomness.
fn check_round(
    chain: &Chain,
    lottery: &v1::LotteryState,
    rules: &v1::LotteryOpen,
) -> Result<[u8; 32], RecomputeError> {
    let beacon = beacon_of(chain, rules)?;
    let pinned = beacon::pinned_round(
        beacon,
        lottery.contributions_close_ms,
        rules.beacon_margin_ms,
    );
    if pinned != lottery.beacon_round {
        let stated = lottery.beacon_round;
        return Err(RecomputeError::Round { stated, pinned });
    }
    Ok(beacon::verify_round(
        beacon,
        pinned,
        &lottery.beacon_signature,
    )?)
}
