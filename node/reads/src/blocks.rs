//! Blocks. A block that is larger than gRPC clients accept is sent in parts, each with complete entries and their
//! outcomes.

use std::mem;
use std::ops::RangeInclusive;

use cairn_ledger::data::records::{self, Bodies};
use cairn_proto::v1;
use prost::Message as _;
use tonic::Status;

use crate::errors::{ReadError, invalid, not_found, not_reached, reason};
use crate::request::{ByteBudget, MAX_LIST_BYTES};
use crate::view::{CertifiedView, History};

/// The first part of a block.
pub fn get_block(
    view: &dyn CertifiedView,
    history: &dyn History,
    request: &v1::GetBlockRequest,
    bodies: Bodies,
) -> Result<v1::GetBlockResponse, ReadError> {
    let first = parts(view, history, request.height, bodies)?.swap_remove(0);
    Ok(v1::GetBlockResponse {
        block: first.block,
        checkpoint: first.checkpoint,
        more: first.more,
    })
}

/// The heights that a stream of blocks sends.
pub fn heights(
    view: &dyn CertifiedView,
    history: &dyn History,
    request: &v1::StreamBlocksRequest,
) -> Result<RangeInclusive<u64>, Status> {
    let newest = view.header().height;
    let first = request.first_height;
    match request.last_height {
        // A client that follows the chain may ask for the block after the newest one.
        0 if first > newest.saturating_add(1) => {
            let failure = not_reached(format!(
                "height {first} is beyond this node's certified view of {newest}"
            ));
            Err(failure.with("height", newest.to_string()).into())
        }
        0 => Ok(first..=newest),
        last if last < first => Err(invalid(
            "first_height",
            format!("{first} is above the last height {last}"),
        )),
        last if last <= newest => Ok(first..=last),
        last => Err(missing(history, last)),
    }
}

/// The block at `height` in one or more parts, with its certificate if it is a certified checkpoint.
pub fn parts(
    view: &dyn CertifiedView,
    history: &dyn History,
    height: u64,
    bodies: Bodies,
) -> Result<Vec<v1::StreamBlocksResponse>, ReadError> {
    if height > view.header().height {
        return Err(missing(history, height).into());
    }
    let block = records::read_block(view.state(), height, bodies)?;
    let block = block.ok_or_else(|| missing(history, height))?;
    Ok(in_parts(block, history.checkpoint_at(height)?.as_ref()))
}

fn missing(history: &dyn History, height: u64) -> Status {
    let hint = history.other_nodes_hint();
    let message = format!("block {height} is not covered by the newest certified checkpoint{hint}");
    not_found(reason::BLOCK_NOT_FOUND, message)
}

/// Splits a block into messages within the clients' size limit. Their entries and outcomes,
/// concatenated, are the block's.
fn in_parts(
    mut block: v1::Block,
    checkpoint: Option<&v1::Checkpoint>,
) -> Vec<v1::StreamBlocksResponse> {
    let proposal = block.proposal.as_mut();
    let entries = proposal.map_or_else(Vec::new, |proposal| mem::take(&mut proposal.entries));
    let mut rest = entries
        .into_iter()
        .zip(mem::take(&mut block.outcomes))
        .peekable();
    let mut parts = Vec::new();
    loop {
        let mut budget = ByteBudget::new(MAX_LIST_BYTES);
        let mut part = block.clone();
        while let Some((entry, outcome)) = rest.next_if(|(entry, outcome)| {
            let bytes = entry.encoded_len() + outcome.encoded_len();
            budget.try_take(bytes)
        }) {
            part.proposal.get_or_insert_default().entries.push(entry);
            part.outcomes.push(outcome);
        }
        let more = rest.peek().is_some();
        parts.push(v1::StreamBlocksResponse {
            block: Some(part),
            checkpoint: checkpoint.cloned(),
            more,
        });
        if !more {
            return parts;
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::engine::genesis::MAX_ENTRY_BYTES;

    use super::*;

    /// A block with entries of these sizes.
    fn block(sizes: impl IntoIterator<Item = u32>) -> v1::Block {
        let entries = sizes.into_iter().enumerate().map(|(n, size)| {
            let entry = v1::SignedEntry {
                body: vec![7; size as usize].into(),
                ..Default::default()
            };
            let outcome = v1::Outcome {
                entry_id: vec![1; 32].into(),
                leaf_index: n as u64,
                ..Default::default()
            };
            (entry, outcome)
        });
        let (entries, outcomes) = entries.unzip();
        v1::Block {
            header: vec![2; 400].into(),
            proposal: Some(v1::Proposal {
                timestamp_ms: 3,
                entries,
                ..Default::default()
            }),
            outcomes,
        }
    }

    #[test]
    fn a_block_of_any_size_comes_in_messages_that_clients_take_and_whole() {
        let most = MAX_ENTRY_BYTES - 16;
        let large = [
            block([most; 5]),
            block(std::iter::repeat_n(300, 55_000)),
            block([1, most, 1, 1, most / 2, most / 2, most]),
        ];
        for block in large {
            let parts = in_parts(block.clone(), None);
            assert!(parts.len() > 1);
            let mut whole = v1::Block::default();
            for (n, part) in parts.iter().enumerate() {
                assert!(part.encoded_len() < 4 << 20, "{}", part.encoded_len());
                assert_eq!(part.more, n + 1 < parts.len());
                // Protobuf merges concatenated messages: repeated fields are appended, and the others keep
                // their values.
                let part = part.block.as_ref().unwrap().encode_to_vec();
                whole.merge(&part[..]).unwrap();
            }
            assert_eq!(whole, block);
        }
        for small in [block([]), block([5, 6]), v1::Block::default()] {
            let parts = in_parts(small.clone(), Some(&v1::Checkpoint::default()));
            assert_eq!(parts.len(), 1);
            assert_eq!(parts[0].block, Some(small));
            assert!(parts[0].checkpoint.is_some() && !parts[0].more);
        }
    }
}
