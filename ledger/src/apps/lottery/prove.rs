//! Creates applicants' proofs.
//!
//! All parts are read from one consistent state and verify against one map root. The checkpoint is
//! added by the view.

use bytes::Bytes;
use cairn_proto::v1;
use prost::Message;

use super::roster::{Columns, Row};
use super::rows::takes_part;
use super::{
    ATTEMPT_NAMESPACE, BRIEF_NAMESPACE, NAMESPACE, PLACE_NAMESPACE, REMOVED_NAMESPACE,
    UNCERTIFIED_NAMESPACE, attempt_key, index, others, place_key, recompute, rounds, row_key,
};
use crate::data::log::{self, LogError, TreeId};
use crate::data::records::{self, Bodies};
use crate::data::state::{StateError, StateRead};
use crate::data::{keyspace, map};
use crate::edition;
use crate::hash::Hash;

/// Why no proof could be made although lottery and serial exist.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProveError {
    /// The state could not be read. The operator must check the disk.
    #[error(transparent)]
    State(#[from] StateError),
    /// A tree does not match the lottery's state.
    #[error(transparent)]
    Log(#[from] LogError),
}

/// The proof of the row `serial`, without the checkpoint and the membership changes. `None` if
/// there is no such lottery or row. `map_root` must be the root of the map in `state`.
pub fn prove_applicant(
    state: &dyn StateRead,
    map_root: &Hash,
    lottery_id: &Hash,
    serial: u64,
) -> Result<Option<v1::ApplicantProof>, ProveError> {
    let prove = |key: &Hash| map::prove(state, map_root, key);
    prove_applicant_with(state, &prove, lottery_id, serial)
}

/// Like [`prove_applicant`], for a node, which can `prove` keys of the map from its cache.
pub fn prove_applicant_with(
    state: &dyn StateRead,
    prove: &dyn Fn(&Hash) -> Result<v1::MapProof, StateError>,
    lottery_id: &Hash,
    serial: u64,
) -> Result<Option<v1::ApplicantProof>, ProveError> {
    let prove = |namespace, key: &[u8]| prove(&map::map_key(namespace, key));
    let whole_lottery = prove(NAMESPACE, lottery_id.as_bytes())?;
    if whole_lottery.value.is_empty() {
        return Ok(None);
    }
    let lottery: v1::LotteryState =
        map::decode(whole_lottery.value.clone(), NAMESPACE, &lottery_id.0)?;
    if serial >= lottery.rows {
        return Ok(None);
    }
    let (row, path) = row(state, lottery_id, serial, lottery.rows)?;
    let ranks = match takes_part(&lottery, serial) && !lottery.seed.is_empty() {
        true => ranks(state, lottery_id, &lottery, serial, &row)?,
        false => Ranks::default(),
    };
    let place = ranks.tier.is_some().then(|| {
        let key = place_key(lottery_id, lottery.attempt, serial);
        prove(PLACE_NAMESPACE, &key)
    });
    let removed = (!lottery.removed.is_empty())
        .then(|| prove(REMOVED_NAMESPACE, &row_key(lottery_id, serial)));
    let rank = |inclusion: &Option<v1::InclusionProof>| {
        inclusion
            .as_ref()
            .map_or(0, |inclusion| inclusion.leaf_index)
    };
    let brief_suffices = edition::TAINT_IN_BRIEF.applies_to(&lottery);
    let uncertified = others::key(&lottery).map(|key| prove(UNCERTIFIED_NAMESPACE, key));
    Ok(Some(v1::ApplicantProof {
        lottery_id: lottery_id.to_bytes(),
        serial,
        commitment: Bytes::copy_from_slice(&row.commitment),
        tag: Bytes::copy_from_slice(&row.tag),
        tier: row.tier,
        weight: row.weight,
        roster_inclusion: Some(inclusion(serial, &path)),
        lottery: Some(prove(BRIEF_NAMESPACE, lottery_id.as_bytes())?),
        rank: rank(&ranks.tier),
        ranking_inclusion: ranks.tier,
        checkpoint: None,
        epoch_changes: Vec::new(),
        place: place.transpose()?,
        whole_lottery: (lottery.tainted && !brief_suffices).then_some(whole_lottery),
        removed: removed.transpose()?,
        choice_rank: rank(&ranks.choice),
        choice_inclusion: ranks.choice,
        uncertified: uncertified.transpose()?,
    }))
}

/// A lottery's state.
pub fn lottery(
    state: &dyn StateRead,
    lottery_id: &Hash,
) -> Result<Option<v1::LotteryState>, StateError> {
    map::message(state, NAMESPACE, lottery_id.as_bytes())
}

/// A lottery's state as it was when `attempt` was voided.
pub fn voided_attempt(
    state: &dyn StateRead,
    lottery_id: &Hash,
    attempt: u32,
) -> Result<Option<v1::LotteryState>, StateError> {
    map::message(state, ATTEMPT_NAMESPACE, &attempt_key(lottery_id, attempt))
}

/// At most `limit` lotteries opened at or after leaf `from`, oldest first, each with the leaf at
/// which it was opened.
pub fn lotteries(
    state: &dyn StateRead,
    from: u64,
    limit: usize,
) -> Result<Vec<(u64, Hash)>, StateError> {
    let prefix = [keyspace::LOTTERY_INDEX];
    let from = keyspace::key(keyspace::LOTTERY_INDEX, &[&from.to_be_bytes()]);
    let parse = |(key, value): (Bytes, Bytes)| {
        let leaf = key.get(1..).and_then(|k| k.try_into().ok());
        let id = Hash::from_slice(&value);
        match (leaf.map(u64::from_be_bytes), id) {
            (Some(leaf), Some(id)) => Ok((leaf, id)),
            _ => Err(StateError::Corrupt {
                place: "the index of lotteries".to_owned(),
                detail: hex::encode(key),
            }),
        }
    };
    let page = state.scan(&prefix, &from, limit)?;
    page.into_iter().map(parse).collect()
}

/// The first rank at which a result batch differs from the draw, to explain its rejection. `None`
/// if it does not differ, or if there is no such lottery, attempt, draw or tier.
pub(crate) fn first_difference(
    state: &dyn StateRead,
    lottery_id: &Hash,
    batch: &v1::BatchResult,
) -> Result<Option<u64>, StateError> {
    let Some(lottery) = lottery(state, lottery_id)? else {
        return Ok(None);
    };
    if lottery.attempt != batch.attempt {
        return Ok(None);
    }
    let rules = lottery.rules.unwrap_or_default();
    let tier = usize::try_from(batch.tier).unwrap_or(usize::MAX);
    let Some(result) = lottery.results.get(tier) else {
        return Ok(None);
    };
    let ranks = match rules.full_ranking {
        true => result.entrants,
        false => result.winners,
    };
    let per_batch = u64::from(rules.rows_per_batch);
    let first = u64::from(batch.batch) * per_batch;
    let count = per_batch.min(ranks.saturating_sub(first)) as usize;
    let (attempt, tier) = (batch.attempt, batch.tier);
    let drawn = index::ranking_slice(state, lottery_id, attempt, tier, first, count)?;
    let most = drawn.len().max(batch.serials.len());
    let differs = (0..most).find(|at| drawn.get(*at) != batch.serials.get(*at));
    Ok(differs.map(|at| first + at as u64))
}

/// The row `serial` from the body of its chunk's entry, and its path in the roster of `rows` rows.
fn row(
    state: &dyn StateRead,
    lottery_id: &Hash,
    serial: u64,
    rows: u64,
) -> Result<(Row, Vec<Hash>), ProveError> {
    let missing = |what: &str| corrupt(lottery_id, format!("serial {serial}: no {what}"));
    let record = index::chunk_of(state, lottery_id, serial)?.ok_or_else(|| missing("chunk"))?;
    let entry = records::signed_entry(state, record.leaf_index, Bodies::All)?;
    let entry = entry.ok_or_else(|| missing("entry"))?;
    let chunk = v1::RosterChunk::decode(entry.body);
    let chunk = chunk.map_err(|e| corrupt(lottery_id, e.to_string()))?;
    // Apply checked the tiers; here any tier passes.
    let columns =
        Columns::of(&chunk, usize::MAX).map_err(|e| corrupt(lottery_id, e.to_string()))?;
    let row_at = |serial: u64| {
        let within = serial.checked_sub(record.first_serial)?;
        columns.row(usize::try_from(within).ok()?)
    };
    let row = row_at(serial).ok_or_else(|| missing("row"))?;
    let tree = TreeId::roster(lottery_id);
    let leaf = |serial: u64| row_at(serial).map(|row| row.leaf_hash());
    let path = log::inclusion_proof_from(state, &tree, serial, rows, leaf)?;
    Ok((row, path))
}

/// A row's ranks after the draw, with their paths.
#[derive(Default)]
struct Ranks {
    /// In the last tier that it entered.
    tier: Option<v1::InclusionProof>,
    /// In the order of choice.
    choice: Option<v1::InclusionProof>,
}

fn ranks(
    state: &dyn StateRead,
    lottery_id: &Hash,
    lottery: &v1::LotteryState,
    serial: u64,
    row: &Row,
) -> Result<Ranks, ProveError> {
    let missing = |what| corrupt(lottery_id, format!("serial {serial}: no {what}"));
    let attempt = lottery.attempt;
    let short = u32::try_from(serial).map_err(|_| missing("rank"))?;
    let way = rounds::way(lottery, short, row.tier, row.weight).map_err(StateError::from)?;
    let tier = way.tiers.last().copied().ok_or_else(|| missing("tier"))?;
    let rank = index::rank_of(state, lottery_id, attempt, serial)?;
    let rank = u64::from(rank.ok_or_else(|| missing("rank"))?);
    let order = lottery.rules.as_ref().and_then(rounds::choice_tier);
    let choice = match order.filter(|_| way.won) {
        None => None,
        Some(order) => {
            let rank = index::find_rank(state, lottery_id, attempt, order, serial)?;
            let rank = rank.ok_or_else(|| missing("rank in the order of choice"))?;
            Some(rank_proof(state, lottery_id, lottery, order, rank)?)
        }
    };
    Ok(Ranks {
        tier: Some(rank_proof(state, lottery_id, lottery, tier, rank)?),
        choice,
    })
}

/// The path of a rank in the ranking of `tier`.
fn rank_proof(
    state: &dyn StateRead,
    lottery_id: &Hash,
    lottery: &v1::LotteryState,
    tier: u32,
    rank: u64,
) -> Result<v1::InclusionProof, ProveError> {
    let result = lottery.results.get(tier as usize);
    let result = result.ok_or_else(|| corrupt(lottery_id, format!("no result of tier {tier}")))?;
    // Those whose leaves lie in one tile with its own.
    let first = rank - rank % log::TILE_LEAVES;
    let count = log::TILE_LEAVES as usize;
    let neighbours = index::ranking_slice(state, lottery_id, lottery.attempt, tier, first, count)?;
    let leaf = |rank: u64| {
        let within = usize::try_from(rank.checked_sub(first)?).ok()?;
        neighbours
            .get(within)
            .map(|serial| recompute::ranking_leaf(*serial))
    };
    let tree = TreeId::ranking(lottery_id, lottery.attempt, tier);
    let path = log::inclusion_proof_from(state, &tree, rank, result.entrants, leaf)?;
    Ok(inclusion(rank, &path))
}

fn inclusion(leaf_index: u64, path: &[Hash]) -> v1::InclusionProof {
    v1::InclusionProof {
        parent_hash: Bytes::new(),
        leaf_index,
        path: path.iter().map(|hash| hash.to_bytes()).collect(),
    }
}

fn corrupt(lottery_id: &Hash, detail: String) -> StateError {
    StateError::Corrupt {
        place: format!("lottery {lottery_id}"),
        detail,
    }
}
