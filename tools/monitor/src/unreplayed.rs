//! Checks signers, approvals and mandates up to the last block that is not replayed.

use cairn_client::failure::Failure;

use crate::context::Context;
use crate::copy::public_check;

/// Returns when all entries that the copy has now are checked, or the check cannot go on.
pub(crate) async fn check(context: &Context<'_>) -> Result<(), Failure> {
    let tip = context.tip.borrow().clone();
    let end = if tip.replay_stopped.is_some() {
        tip.cursor.header().tree_size
    } else {
        let last_gap = context.gaps.borrow().last().copied();
        last_gap.map_or(0, |gap| gap.first_leaf + gap.entries)
    };
    let mut progress = context.public_check.borrow().clone();
    while progress.stopped.is_none() && progress.next_leaf < end {
        let (chain, tip, since_ms) = (
            context.copy.chain.clone(),
            tip.clone(),
            context.config.since_ms,
        );
        let step = move |db: &_| public_check::step(db, &chain, &tip, end, since_ms);
        progress = context.copy.with(step).await?;
        context.public_check.replace(progress.clone());
        context.recorded.notify_waiters();
    }
    Ok(())
}
