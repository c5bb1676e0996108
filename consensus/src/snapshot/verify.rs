//! Verifies a state that this node did not compute: a received snapshot, or a backup.
//!
//! [`check`] verifies all of it: the members' certificate under the ledger's genesis, the newest
//! block, the whole log and map, every other certificate, and Raft's position.

use std::io;
use std::sync::Arc;

use cairn_ledger::apply;
use cairn_ledger::chain::Chain;
use cairn_ledger::checkpoint::{self, CertifiedCheckpoint};
use cairn_ledger::epochs::Epochs;
use cairn_ledger::foreign::{self, Checked};
use cairn_storage::erased::Purged;
use cairn_storage::{Disk, StateStore};

use super::meta_of;
use crate::secret;
use crate::types::{Position, SnapshotMeta, from_bytes};

/// How many certificates are read at a time.
const PAGE_SIZE: usize = 256;

pub(crate) fn invalid_data(detail: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, detail.to_string())
}

/// Verifies the state on `disk` against its certificate, and prepares it as the successor of `own`.
pub(crate) fn check(
    chain: &Chain,
    disk: &Arc<dyn Disk>,
    certified: &CertifiedCheckpoint,
    meta: &SnapshotMeta,
    own: &StateStore,
) -> io::Result<()> {
    let state = StateStore::open(disk.clone(), &chain.id).map_err(invalid_data)?;
    let position: Option<Position> = match state.applied().map_err(invalid_data)? {
        Some(bytes) => Some(from_bytes(&bytes)?),
        None => None,
    };
    if position.as_ref().map(meta_of).as_ref() != Some(meta) {
        return Err(invalid_data(
            "Raft's position in the snapshot differs from the offered one",
        ));
    }
    let checked = check_state(chain, &state, certified)?;
    let evidence = own.list_equivocations().map_err(io::Error::other)?;
    state
        .replace_equivocations(&evidence)
        .map_err(io::Error::other)?;
    state
        .put_checkpoint(certified.header().height, &certified.to_proto())
        .map_err(io::Error::other)?;
    state.sync().map_err(io::Error::other)?;
    tracing::info!(
        height = certified.header().height,
        entries = checked.entries,
        keys = checked.keys,
        "a received state was verified"
    );
    Ok(())
}

/// Verifies everything in a state that this or another certificate covers, and marks its erasures as
/// unfinished.
pub(crate) fn check_state(
    chain: &Chain,
    state: &StateStore,
    certified: &CertifiedCheckpoint,
) -> io::Result<Checked> {
    let checked = foreign::check(chain, state, certified, &secret()).map_err(invalid_data)?;
    check_certificates(&checked.epochs, state)?;
    // What another node has removed from its files says nothing about this node's.
    let unknown = state.set_purged(Purged::default());
    unknown.map_err(io::Error::other)?;
    Ok(checked)
}

/// Verifies every certificate in a state, and that it belongs to the block at its height.
pub(crate) fn check_certificates(epochs: &Epochs, state: &StateStore) -> io::Result<()> {
    let mut from = 0;
    loop {
        let page = state
            .checkpoints_from(from, PAGE_SIZE)
            .map_err(invalid_data)?;
        let Some((last, _)) = page.last() else {
            return Ok(());
        };
        from = last + 1;
        for (height, proto) in page {
            let certified = epochs.certify(&proto);
            let hash = certified.map_err(invalid_data)?.header_hash();
            let ours = apply::header_at(state, height).map_err(invalid_data)?;
            if ours.map(|ours| checkpoint::header_hash(&ours)) != Some(hash) {
                return Err(invalid_data(format!(
                    "the certificate at height {height} belongs to another block"
                )));
            }
        }
    }
}
