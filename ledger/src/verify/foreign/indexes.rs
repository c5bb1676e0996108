//! The records that rules read, but that [`check`](super::check) does not verify.
//!
//! They are computed again from a state that has passed that check, or verified against its map. Its
//! [verified](is_verified) records and these are all that a replay needs, so nothing else of the sender has to be kept.
//! A node also answers with the acts of authorities and the rankings of voided attempts: see [`complete`].

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};
use prost::Message as _;

use super::cursor::{Cursor, corrupt, ensure};
use crate::apps::health_codes::code::acts;
use crate::apps::lottery::rules::{rebuild_indexes, rebuild_voided};
use crate::chain::Chain;
use crate::data::keyspace::{
    self, ACT, BLOCK, BODY, ENTRY, EPOCH, HISTORY, LEAF, MAP_PAGE, MAP_VALUE, OUTCOME, TILE, TIP,
    WRITE_PATHS,
};
use crate::data::log::TreeId;
use crate::data::records;
use crate::data::state::{StateError, StateRead, Writes};
use crate::governance::members;
use crate::hash::{self, Hash};

/// Entries in one read, without their bodies.
const ENTRIES_PER_READ: u64 = 1_024;

/// Whether [`check`](super::check) reads the records of this kind.
pub fn is_verified(key: &[u8]) -> bool {
    match key {
        [TILE, tree @ ..] => tree.starts_with(TreeId::LEDGER.as_bytes()),
        [kind, ..] => [
            BLOCK,
            BODY,
            ENTRY,
            EPOCH,
            HISTORY,
            LEAF,
            MAP_PAGE,
            MAP_VALUE,
            OUTCOME,
            TIP,
            WRITE_PATHS,
        ]
        .contains(kind),
        [] => false,
    }
}

/// Whether [`complete`] needs the records of this kind. It computes all others.
pub fn is_essential(key: &[u8]) -> bool {
    is_verified(key) || key.first() == Some(&ACT)
}

/// Turns the [essential](is_essential) records of a state that has passed [`check`](super::check) into all that applying
/// its blocks would have written. `store` adds records to `state`.
pub fn complete(
    chain: &Chain,
    state: &dyn StateRead,
    store: &dyn Fn(Writes) -> Result<(), StateError>,
) -> Result<(), StateError> {
    let mut verified_acts = 0;
    for index in list(chain, state)? {
        match index {
            Index::Lottery(id, chunks) => {
                store(rebuild_indexes(state, &id, &chunks)?)?;
                store(rebuild_voided(state, &id)?)?;
            }
            Index::Acts(authority) => {
                verified_acts += acts::rebuild_tiles(state, &authority, store)?;
            }
        }
    }
    let (mut stored, mut stored_acts) = (Cursor::new(state, ACT, None, None), 0);
    while stored.next()?.is_some() {
        stored_acts += 1;
    }
    let place = || "the acts of authorities".to_owned();
    ensure(stored_acts == verified_acts, place, "more than the map has")
}

/// Records that belong together, and fit into memory.
#[derive(Debug)]
pub enum Index {
    /// Those of a lottery: its id, and the leaves of its roster's chunks.
    Lottery(Hash, Vec<u64>),
    /// The last tiles of the log of this authority's acts.
    Acts(Bytes),
}

/// Lists the indexes that `state` must have, from its entries.
pub fn list(chain: &Chain, state: &dyn StateRead) -> Result<Vec<Index>, StateError> {
    // A restart reads the changes of members in the order of their keys.
    for epoch in 1..=members::changes_after(state, 0, usize::MAX)?.len() as u64 {
        let change = state.get(&keyspace::key(EPOCH, &[&epoch.to_be_bytes()]))?;
        let place = || format!("the change to epoch {epoch}");
        ensure(change.is_some(), place, "missing")?;
    }
    let tip = records::tip(state)?.ok_or_else(|| corrupt("the tip", "missing"))?;
    let size = tip.header.tree_size;
    let mut lotteries = BTreeMap::<Hash, Vec<u64>>::new();
    // Every act needs a mandate.
    let first_mandates = chain.genesis.mandates.iter();
    let mut authorities: BTreeSet<Bytes> = first_mandates.map(|it| it.authority.clone()).collect();
    for first in (0..size).step_by(ENTRIES_PER_READ as usize) {
        let leaves = first..size.min(first + ENTRIES_PER_READ);
        for (leaf, signed) in leaves.clone().zip(records::scan_accepted(state, leaves)?) {
            let envelope = v1::Envelope::decode(&signed.envelope[..]);
            let envelope = envelope.map_err(|error| corrupt(format!("leaf {leaf}"), error))?;
            match envelope.kind() {
                EntryKind::LotteryOpen => {
                    lotteries.insert(hash::plain(&signed.envelope), Vec::new());
                }
                EntryKind::RosterChunk => {
                    let id = Hash::from_slice(&envelope.subject).unwrap_or_default();
                    lotteries.entry(id).or_default().push(leaf);
                }
                EntryKind::MandateGrant => {
                    authorities.insert(envelope.subject);
                }
                _ => {}
            }
        }
    }
    let lotteries = lotteries
        .into_iter()
        .map(|(id, chunks)| Index::Lottery(id, chunks));
    Ok(lotteries
        .chain(authorities.into_iter().map(Index::Acts))
        .collect())
}

impl Index {
    /// The true records of this index of `state`. Fails if `claimed` lacks one, or has another value.
    pub fn check(
        &self,
        state: &dyn StateRead,
        claimed: &dyn StateRead,
    ) -> Result<Writes, StateError> {
        let (id, chunks) = match self {
            Index::Acts(authority) => return acts::last_tiles(state, claimed, authority),
            Index::Lottery(id, chunks) => (id, chunks),
        };
        let records = rebuild_indexes(state, id, chunks)?;
        for (key, value) in &records {
            ensure(
                claimed.get(key)?.as_ref() == Some(value),
                || format!("the index {} of lottery {id}", hex::encode(key)),
                "not what the entries give",
            )?;
        }
        Ok(records)
    }
}
