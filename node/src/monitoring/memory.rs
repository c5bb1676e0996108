//! Warns when the map has outgrown the memory budget.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use cairn_ledger::data::map;
use cairn_proto::v1::Fault;
use indicatif::HumanCount;

use crate::backend::{Backend, Views as _};
use crate::config::MemoryBudget;

/// The least time between two estimates. Each reads some thousand values.
const INTERVAL: Duration = Duration::from_secs(10);

/// About how many keys the map of this process's node has.
static KEYS: AtomicU64 = AtomicU64::new(0);

/// Estimates the size of the map whenever it may have grown, and logs once that it is too large.
pub async fn watch(backend: Backend, budget: MemoryBudget) {
    let (mut certified, mut height, mut has_warned) = (backend.certified(), None, false);
    loop {
        let Some(view) = backend.view().filter(|view| height != Some(view.height())) else {
            if certified.changed().await.is_err() {
                return;
            }
            continue;
        };
        height = Some(view.height());
        // After a failed read, the last estimate stays.
        if let Ok(Ok(keys)) =
            tokio::task::spawn_blocking(move || map::approximate_len(&*view)).await
        {
            KEYS.store(keys, Ordering::Relaxed);
        }
        if let Some(fault) = fault(budget).filter(|_| !has_warned) {
            tracing::warn!("{}", fault.text);
            has_warned = true;
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

/// The budget that the map needs now.
pub(super) fn needed() -> MemoryBudget {
    MemoryBudget::needed_for(KEYS.load(Ordering::Relaxed))
}

/// The fault of a budget that is too small.
pub(super) fn fault(budget: MemoryBudget) -> Option<Fault> {
    fault_with(budget.mib(), KEYS.load(Ordering::Relaxed))
}

fn fault_with(mib: u64, keys: u64) -> Option<Fault> {
    let needed = MemoryBudget::needed_for(keys).mib();
    let (advised, keys) = (
        needed.next_multiple_of(256),
        HumanCount(keys / 10_000 * 10_000),
    );
    (mib < needed).then(|| Fault {
        cause: crate::cause::Cause::Memory.key(),
        text: format!(
            "memory_mib = {mib} is too small for about {keys} health codes and other keys, so writes and proofs \
             are slower: set it to at least {advised}, and restart the node"
        ),
        text_zh: format!(
            "账本约有 {keys} 个健康码和其他记录，memory_mib = {mib} 已经不够，写入和查询会变慢。\
             请把它调到至少 {advised}，并重启节点。"
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_advice_ends_the_warning() {
        let text = fault_with(1_024, 13_000_000).unwrap_or_default().text;
        assert!(
            text.contains("13,000,000") && text.contains("at least 2048"),
            "{text}"
        );
        assert_eq!(fault_with(2_048, 13_000_000), None);
        assert_eq!(fault_with(256, 0), None);
    }
}
