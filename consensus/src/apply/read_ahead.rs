//! Reads the values that a block will need into the cache of the map, with many reads in flight.
//!
//! It runs before the block's turn, on a state that may be older or replaced by then. The cache uses a value only
//! under its hash, so this changes no result. Errors are ignored: apply reads again, and stops the node.

use std::thread;

use cairn_ledger::data::records;
use cairn_ledger::data::state::StateError;
use cairn_ledger::engine::apply::Proposal;
use cairn_ledger::hash::Hash;

use crate::ledger_state::LedgerState;

/// The most reads in flight. Solid-state disks need about so many to reach their rate.
const THREADS: usize = 16;
/// Fewer keys are not worth a thread.
const KEYS_PER_THREAD: usize = 256;

pub(super) fn read_ahead(ledger: &LedgerState, proposal: &Proposal) {
    if !ledger.cache.is_complete() {
        let _ = read(ledger, proposal.keys_to_read());
    }
}

fn read(ledger: &LedgerState, mut keys: Vec<Hash>) -> Result<(), StateError> {
    let threads = THREADS.min(keys.len() / KEYS_PER_THREAD);
    if threads == 0 {
        return Ok(());
    }
    let state = ledger.store.snapshot()?;
    let Some(tip) = records::tip(&state)? else {
        return Ok(());
    };
    let (root, state) = (
        &Hash::from_slice(&tip.header.map_root).unwrap_or_default(),
        &state,
    );
    keys.sort_unstable();
    thread::scope(|scope| {
        for part in keys.chunks(keys.len().div_ceil(threads)) {
            let thread = thread::Builder::new().name("read-ahead".to_owned());
            let _ = thread.spawn_scoped(scope, || ledger.cache.prefetch(state, root, part));
        }
    });
    Ok(())
}
