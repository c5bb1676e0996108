//! Completes responses of a node that grpcurl or curl has saved.
//!
//! Unlike a proof file, a response may lack the genesis and changes of members. They come from further responses in the
//! file, from `--genesis`, or else from a node that the user has named.

use cairn_client::json::saved::{self, Saved, SavedError};
use cairn_client::session::{self, read_genesis};
use cairn_ledger::chain::Chain;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;

use crate::exit::Failure;
use crate::global::Global;
use crate::held::unusable;

/// Reads the responses in `text`, which must be of the ledger `pinned`, and adds what their proof lacks.
pub async fn read(global: &Global, pinned: &Hash, text: &str) -> Result<(Chain, Saved), Failure> {
    let mut saved = saved::read(text).map_err(|error| match error {
        SavedError::Incomplete(message) => Failure::usage(format!(
            "{message}. The JSON that cairn prints is not a proof: to save a proof with the CLI, use --out"
        )),
        error => unusable(error),
    })?;
    if let Some(path) = global
        .genesis
        .as_ref()
        .filter(|_| saved.file.genesis.is_empty())
    {
        saved.file.genesis = read_genesis(path)?.bytes;
    }
    if saved.check_complete().is_err() && global.has_nodes {
        complete_from_node(global, &mut saved).await?;
    }
    let flags = if saved.file.genesis.is_empty() {
        "--genesis FILE or --node"
    } else {
        "--node"
    };
    let complete = saved.check_complete().map_err(unusable);
    complete.map_err(|failure| failure.map(|message| format!("{message}, or add {flags}")))?;
    let genesis = &saved.file.genesis;
    let chain =
        verify::check_genesis(pinned, genesis).and_then(|()| Ok(Chain::from_bytes(genesis)?));
    let chain = chain.map_err(|error| Failure::invalid_proof(error.to_string()))?;
    Ok((chain, saved))
}

async fn complete_from_node(global: &Global, saved: &mut Saved) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    if saved.file.genesis.is_empty() {
        saved.file.genesis = session.chain.bytes.clone();
    }
    for (checkpoint, _) in saved::certificates(&saved.file) {
        session.complete(&mut Vec::new(), checkpoint).await?;
    }
    saved
        .add_epoch_changes(&session.epoch_changes())
        .map_err(unusable)
}
