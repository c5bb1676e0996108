//! The receipt that shows whether the log extends a checkpoint which the client holds.

use cairn_ledger::chain::Chain;
use cairn_ledger::data::header;
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::verify::consistency::{self, ConsistencyError};
use cairn_proto::v1;
use cairn_reads::errors::{invalid, not_reached};
use cairn_reads::{CertifiedView as _, ReadError};

use super::reader::Reader;

/// The receipt that compares the view with `held`. The node verifies it first, because a receipt that proves nothing
/// would look like a false one.
pub(super) fn receipt(
    reader: &Reader,
    chain: &Chain,
    held: &v1::Checkpoint,
) -> Result<v1::ConsistencyReceipt, ReadError> {
    let stated =
        header::read(&chain.id, &held.header).map_err(|error| invalid("checkpoint", error))?;
    let mut receipt = v1::ConsistencyReceipt {
        held: Some(held.clone()),
        checkpoint: Some(reader.checkpoint()),
        epoch_changes: reader.epoch_changes(reader.header().epoch)?,
        ..v1::ConsistencyReceipt::default()
    };
    if consistency::needs_path(&stated, reader.header()) {
        receipt.path =
            cairn_reads::log::consistency(reader, stated.tree_size, reader.header().tree_size)?
                .path;
    }
    if consistency::path_omits_root(&stated, reader.header()) {
        let root = log::root(&*reader.view, &TreeId::LEDGER, stated.tree_size)?;
        if stated.log_root != root.as_bytes().as_slice() {
            receipt.other_root = root.to_bytes();
        }
    }
    let newest = reader.view.checkpoint().clone();
    match consistency::compare(chain, reader.epochs(), newest, &receipt) {
        Ok(_) => Ok(receipt),
        Err(error) if error.is_proven() => Ok(receipt),
        Err(error @ ConsistencyError::Behind { .. }) => {
            let message = format!("this node is behind: its {error}; retry, or use another node");
            Err(not_reached(message).into())
        }
        Err(ConsistencyError::Held(error)) => Err(invalid("checkpoint", error).into()),
        Err(error) => Err(ReadError::Unreadable(error.to_string())),
    }
}
