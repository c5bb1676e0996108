//! What a member does in its data directory once it takes part in the ledger.

use std::path::PathBuf;
use std::time::Duration;

use cairn_consensus::{Core, Lag};
use cairn_ledger::data::{checkpoint, records};
use cairn_ledger::governance::epochs::MembershipStatus;
use tokio::task::spawn_blocking;

use crate::disk::old_data::{self, SetAside};
use crate::disk::origin;

/// The interval at which a node checks whether it has caught up.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Marks a copied Raft log as the original, once all members or the operator have confirmed it.
pub(super) async fn adopt_copy(core: Core, data: PathBuf) {
    tracing::warn!("the data directory is a copy, so the rollback check waits for all members");
    if core
        .takes_part()
        .wait_for(|takes_part| *takes_part)
        .await
        .is_ok()
    {
        let _ = spawn_blocking(move || mark_original(&data)).await;
    }
}

/// A failure only makes the next start wait for all members, or miss one copy.
pub(super) fn mark_original(data: &std::path::Path) {
    if let Err(error) = origin::mark(data) {
        tracing::warn!(%error, "cannot write raft/ORIGIN");
    }
}

/// Deletes the data that commands have set aside, as far as the ledger has all of their certified blocks.
pub(super) async fn delete_set_aside(core: Core, data: PathBuf) {
    let found = spawn_blocking(move || old_data::with_known_block(&data)).await;
    let mut waiting = found.unwrap_or_default();
    while !waiting.is_empty() {
        tokio::time::sleep(POLL_INTERVAL).await;
        let is_current = *core.takes_part().borrow()
            && core.membership_status() == MembershipStatus::Member
            && *core.lag().borrow() == Lag::None;
        let Some(view) = core.view().filter(|_| is_current) else {
            continue;
        };
        let reached = waiting.extract_if(.., |part| part.height <= view.height());
        let is_in_history = |part: &SetAside| {
            let header = records::header_at(&*view, part.height).ok().flatten();
            header.is_some_and(|header| checkpoint::header_hash(&header) == part.header_hash)
        };
        let obsolete = Vec::from_iter(reached.filter(is_in_history));
        let _ = spawn_blocking(move || obsolete.iter().for_each(delete)).await;
    }
}

fn delete(part: &SetAside) {
    let path = part.path.display();
    match part.delete() {
        Ok(()) => {
            tracing::info!(%path, "deleted data that was set aside, because the ledger has its blocks")
        }
        Err(error) => tracing::warn!(%path, %error, "cannot delete data that was set aside"),
    }
}
