//! Gives the entries of a search the earliest dates that the nodes prove. The search itself reads the certificates of
//! only one node.

use cairn_client::failure::Failure;
use cairn_client::ids::EntryKey;
use cairn_client::session::Session;
use futures::future::try_join_all;

use crate::filter::Found;

/// The number of blocks whose receipts are requested at the same time.
pub const BLOCKS_AT_ONCE: usize = 32;

/// Lowers `certified_by_ms` of these entries, which are in the order of their blocks. One receipt dates a whole
/// block. A rejected entry has no receipt, so it keeps its date unless an accepted one of its block is here too.
pub async fn take_earliest(session: &Session, entries: &mut [Found]) -> Result<(), Failure> {
    if !session.has_several_nodes() {
        return Ok(());
    }
    let mut blocks = Vec::from_iter(entries.chunk_by_mut(|one, next| one.height == next.height));
    for batch in blocks.chunks_mut(BLOCKS_AT_ONCE) {
        let mut requests = Vec::new();
        for block in batch {
            requests.push(date_block(session, block));
        }
        try_join_all(requests).await?;
    }
    Ok(())
}

async fn date_block(session: &Session, block: &mut [Found]) -> Result<(), Failure> {
    let Some(accepted) = block.iter().find(|found| found.outcome.is_ok()) else {
        return Ok(());
    };
    let (_, entry) = session.earliest_receipt(EntryKey::Id(accepted.id)).await?;
    let earliest_ms = entry.checkpoint.certified_by_ms();
    for found in block {
        found.certified_by_ms = found.certified_by_ms.min(earliest_ms);
    }
    Ok(())
}
