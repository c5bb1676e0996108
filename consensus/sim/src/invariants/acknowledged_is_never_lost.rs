//! An entry that was acknowledged as committed is on every node, with the same height and index,
//! and has a valid receipt under the final certificate. Entries that one client submitted one after
//! the other have the same order in the log. (Bugs 2 and 11 in `planted`.)

use bytes::Bytes;
use cairn_consensus::Core;
use cairn_ledger::data::keyspace;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::data::state::StateRead as _;
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::members;
use cairn_ledger::verify;
use cairn_proto::v1;
use cairn_storage::View;
use prost::Message as _;

use super::Violation;
use crate::oracle::Acknowledged;
use crate::world::World;

const NAME: &str = "acknowledged_is_never_lost";

fn violation<T>(what: String) -> Result<T, Violation> {
    Err(Violation::of(NAME, what))
}

pub fn check(world: &World, acknowledged: &[Acknowledged]) -> Result<(), Violation> {
    in_order(acknowledged)?;
    let running = world.running();
    let nodes = running.len();
    for (place, (id, core)) in running.into_iter().enumerate() {
        if world.is_damaged(id) {
            damaged_node_is_consistent(id, &core, acknowledged)?;
            continue;
        }
        let Some(view) = core.view() else {
            return violation(format!("{id} has no view"));
        };
        for (number, ack) in acknowledged.iter().enumerate() {
            let now = match core.entry_status(&ack.id) {
                Ok(now) => now,
                Err(error) => return violation(format!("{id}: {ack:?}: {error}")),
            };
            if now.state() != v1::EntryState::Certified
                || (now.height, now.leaf_index) != (ack.height, ack.leaf_index)
            {
                return violation(format!(
                    "{id} says {now:?} of what was acknowledged as {ack:?}"
                ));
            }
            let index = ack.leaf_index;
            let key = keyspace::key(keyspace::LEAF, &[&index.to_be_bytes()]);
            if !matches!(view.get(&key), Ok(Some(_))) {
                return violation(format!("{id}: leaf {index} is not indexed"));
            }
            // All nodes have the same roots, and so the same paths. One receipt per entry is
            // enough.
            if number % nodes != place {
                continue;
            }
            let verified = receipt(&view, index).and_then(|receipt| {
                let read = canonical::decode::<v1::Receipt>(&receipt).map_err(|e| e.to_string())?;
                let chain = &world.ledger.chain;
                verify::receipt(chain, &read, None).map_err(|error| error.to_string())
            });
            match verified {
                Ok(verified) if verified.id == ack.id && verified.leaf_index == index => {}
                Ok(other) => return violation(format!("{id} proves {other:?} for {ack:?}")),
                Err(error) => return violation(format!("{id}: {ack:?}: {error}")),
            }
        }
    }
    Ok(())
}

/// The encoded receipt that a node returns for an entry.
pub fn receipt(view: &View, leaf_index: u64) -> Result<Bytes, String> {
    let header = view.checkpoint().header();
    let inclusion = records::prove_entry(view, leaf_index, header.tree_size);
    let inclusion = inclusion.map_err(|error| error.to_string())?;
    let entry =
        records::read_entry(view, leaf_index, Bodies::None).map_err(|error| error.to_string())?;
    let entry = entry.and_then(|entry| entry.entry);
    let entry = entry.ok_or("there is no such entry")?;
    let changes = members::changes_up_to(view, header.epoch);
    let receipt = v1::Receipt {
        envelope: entry.envelope,
        signatures: entry.signatures,
        inclusion: Some(inclusion),
        checkpoint: Some(view.checkpoint().to_proto()),
        epoch_changes: changes.map_err(|error| error.to_string())?,
    };
    Ok(receipt.encode_to_vec().into())
}

/// Checks the order of each client's entries. A client waits for one before it submits the next.
fn in_order(acknowledged: &[Acknowledged]) -> Result<(), Violation> {
    let mut sorted: Vec<&Acknowledged> = acknowledged.iter().collect();
    sorted.sort_by_key(|ack| ack.by);
    for pair in sorted.windows(2) {
        let (first, second) = (pair[0], pair[1]);
        let later = first.by.0 == second.by.0 && first.by.1 < second.by.1;
        if later && first.leaf_index >= second.leaf_index {
            return violation(format!("{second:?} stands before {first:?}"));
        }
    }
    Ok(())
}

/// A node with a damaged record may return errors, but no wrong answers.
fn damaged_node_is_consistent(
    id: u64,
    core: &Core,
    acknowledged: &[Acknowledged],
) -> Result<(), Violation> {
    let applied = core.status().applied_height;
    for ack in acknowledged.iter().filter(|ack| ack.height <= applied) {
        if let Ok(now) = core.entry_status(&ack.id)
            && (now.height, now.leaf_index) != (ack.height, ack.leaf_index)
        {
            return violation(format!("{id}, damaged, says {now:?} of {ack:?}"));
        }
    }
    Ok(())
}
