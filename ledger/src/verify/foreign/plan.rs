//! Divides a verification into parts that can run in any order, on any thread.
//!
//! A part may rely on a record that another part verifies, so only all of them together prove anything.

use std::ops::Range;

use cairn_proto::v1;

use super::cursor::{Cursor, corrupt, ensure};
use super::tally::Tally;
use super::{blocks, history, tiles};
use crate::chain::Chain;
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::data::state::{StateError, StateRead};
use crate::data::{keyspace, map, records};
use crate::engine::apply;
use crate::governance::epochs::Epochs;
use crate::governance::members;
use crate::hash::Hash;

/// The most blocks and entries of a part with several blocks. Tests have small ledgers.
const PART_SIZE: u64 = if cfg!(test) { 16 } else { 16_384 };
/// About the microseconds that a block or an entry takes. A key or a leaf takes one in each pass.
const ENTRY_COST: u64 = 8;

/// The result of a verification.
#[derive(Debug, Clone, PartialEq)]
pub struct Checked {
    /// Blocks, the genesis block included.
    pub blocks: u64,
    /// Entries, rejected ones included.
    pub entries: u64,
    /// Leaves of the log.
    pub leaves: u64,
    /// Keys of the map.
    pub keys: u64,
    /// The member sets from the genesis on, verified from the state's membership changes.
    pub epochs: Epochs,
}

#[derive(Debug)]
enum Part {
    Tiles,
    Blocks(Range<u64>),
    Map(map::Subtree),
    /// The outcomes and histories whose keys have a first byte from one to the other.
    ByHash([u8; 2]),
}

/// The verification of one state.
#[derive(Debug)]
pub struct Plan {
    /// The member sets from the genesis on, which are verified.
    pub epochs: Epochs,
    /// The header of the last block.
    pub header: v1::Header,
    chain_id: Hash,
    secret: [u8; 32],
    /// Each with its cost.
    parts: Vec<(Part, u64)>,
}

impl Plan {
    /// Checks the ends of the chain, and plans the rest. See [`super::check`] for the arguments.
    pub fn new(
        chain: &Chain,
        state: &dyn StateRead,
        certified: Option<&CertifiedCheckpoint>,
        secret: &[u8; 32],
    ) -> Result<Plan, StateError> {
        let tip = records::tip(state)?.ok_or_else(|| corrupt("the tip", "missing"))?;
        let (header, of_tip) = (&tip.header, || "the tip".to_owned());
        let is_checkpoint = tip.last_checkpoint_height == header.height
            && tip.last_checkpoint_ms == header.timestamp_ms;
        let is_certified =
            certified.is_none_or(|it| it.header_hash() == tip.header_hash && is_checkpoint);
        ensure(is_certified, of_tip, "not the certified block")?;
        let genesis = apply::genesis_block(chain).map_err(|error| corrupt("the genesis", error))?;
        ensure(
            blocks::before(state, 1)?.0 == genesis.header_hash,
            || "block 0".to_owned(),
            "of another genesis",
        )?;
        let end = header.height.saturating_add(1);
        ensure(
            blocks::before(state, end)?.0 == tip.header_hash,
            of_tip,
            "not the last block",
        )?;

        // The longest part comes first.
        let mut parts = vec![(Part::Tiles, header.tree_size)];
        divide(chain, state, 0..end, 0..header.tree_size, &mut parts)?;
        let (keys, subtrees) = (
            map::approximate_len(state)?,
            map::subtrees(state, &tip.map_root()?)?,
        );
        let cost = keys / subtrees.len() as u64;
        parts.extend(
            subtrees
                .into_iter()
                .map(|subtree| (Part::Map(subtree), cost)),
        );
        let cost = keys.saturating_add(header.tree_size);
        let shares = (cost / PART_SIZE).clamp(1, 256);
        let bytes = |share: u64| {
            [256 * share / shares, 256 * (share + 1) / shares - 1].map(|byte| byte as u8)
        };
        parts.extend((0..shares).map(|share| (Part::ByHash(bytes(share)), cost / shares)));
        Ok(Plan {
            epochs: epochs(chain, state, header)?,
            header: tip.header,
            chain_id: chain.id,
            secret: *secret,
            parts,
        })
    }

    /// About the microseconds that each part takes.
    pub fn costs(&self) -> impl ExactSizeIterator<Item = u64> {
        self.parts.iter().map(|(_, cost)| *cost)
    }

    /// Runs the part with this number.
    pub fn run(&self, state: &dyn StateRead, part: usize) -> Result<Tally, StateError> {
        let mut tally = Tally {
            parts: 1,
            ..Tally::default()
        };
        match &self.parts[part].0 {
            Part::Tiles => {
                let root = tiles::check(state, self.header.tree_size)?;
                ensure(
                    self.header.log_root == root.0[..],
                    || "the log".to_owned(),
                    "its root is not the certified one",
                )?;
            }
            Part::Blocks(heights) => {
                let is_last = heights.end > self.header.height;
                tally.add(&blocks::check(
                    &self.chain_id,
                    state,
                    &self.secret,
                    heights,
                    is_last,
                )?);
            }
            Part::Map(subtree) => tally.keys = subtree.check(state)?,
            Part::ByHash(bytes) => {
                let mut outcomes = Cursor::of_hashes(state, keyspace::OUTCOME, *bytes);
                while let Some((key, record)) = outcomes.next()? {
                    tally.by_entry.add(&self.secret, &key[1..], &record);
                }
                history::check(state, *bytes)?;
            }
        }
        Ok(tally)
    }

    /// Ends the verification with the sum of all parts.
    pub fn finish(self, all: &Tally) -> Result<Checked, StateError> {
        assert_eq!(
            all.parts,
            self.parts.len(),
            "a part of the verification is missing"
        );
        ensure(
            all.by_entry == all.of_blocks,
            || "the outcomes by entry".to_owned(),
            "not those of the blocks",
        )?;
        Ok(Checked {
            epochs: self.epochs,
            blocks: self.header.height + 1,
            entries: all.entries,
            leaves: self.header.tree_size,
            keys: all.keys,
        })
    }
}

/// Halves the blocks with these leaves until the parts are small.
fn divide(
    chain: &Chain,
    state: &dyn StateRead,
    heights: Range<u64>,
    leaves: Range<u64>,
    parts: &mut Vec<(Part, u64)>,
) -> Result<(), StateError> {
    let count = heights.end - heights.start;
    // The sizes are not verified yet, and a part reads the hashes of all its leaves at once.
    let most = count.saturating_mul(chain.limits().max_block_entries.into());
    let entries = leaves
        .end
        .checked_sub(leaves.start)
        .filter(|entries| *entries <= most);
    let entries = entries.ok_or_else(|| {
        corrupt(
            format!("the blocks {heights:?}"),
            "their log has another size",
        )
    })?;
    if count == 1 || count.saturating_add(entries) <= PART_SIZE {
        parts.push((Part::Blocks(heights), (count + entries) * ENTRY_COST));
        return Ok(());
    }
    let middle = heights.start + count / 2;
    let (_, size) = blocks::before(state, middle)?;
    divide(
        chain,
        state,
        heights.start..middle,
        leaves.start..size,
        parts,
    )?;
    divide(chain, state, middle..heights.end, size..leaves.end, parts)
}

fn epochs(chain: &Chain, state: &dyn StateRead, last: &v1::Header) -> Result<Epochs, StateError> {
    let changes = members::changes_after(state, 0, usize::MAX)?;
    // Blocks after a membership change are of the next epoch, even before the chain contains its
    // certificate.
    let newest = members::state_of(state)?.unwrap_or_default();
    let begun = newest.pending && newest.changed_at_height < last.height;
    ensure(
        changes.len() as u64 + u64::from(begun) == last.epoch,
        || "the changes of members".to_owned(),
        "not one for each epoch",
    )?;
    Epochs::follow(chain, &changes).map_err(|error| corrupt("the changes of members", error))
}
