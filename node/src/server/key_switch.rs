//! Tells the running node when to restart with its next keys (`config::next_keys`).
//!
//! Consensus decides when the old keys are no longer needed. The switch is recorded in the data folder, and the
//! start goes by that. The vote and the sign guard belong to the member, not to its keys, so they carry over.

use std::time::Duration;

use cairn_consensus::Core;
use cairn_ledger::governance::epochs::MembershipStatus;

use super::restart;
use crate::backend::Backend;
use crate::config::next_keys::InstalledKeys;
use crate::config::{Config, MemberConfig};
use crate::disk::data_folder;

/// The interval at which a node whose keys are replaced looks for the next ones.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Returns when the node should stop and start again. If it has not done so in time, it is restarted as it is.
pub(super) async fn due(backend: &Backend, config: &Config) {
    let (Some(core), Ok(settings)) = (backend.core(), config.member()) else {
        return std::future::pending().await;
    };
    let is_replaced = || {
        matches!(
            core.membership_status(),
            MembershipStatus::KeysReplaced { .. }
        )
    };
    let (mut epochs, mut logged) = (core.epochs(), String::new());
    loop {
        while !is_replaced() && epochs.changed().await.is_ok() {}
        match prepare(core, settings, config).await {
            Ok(true) => break,
            Ok(false) => {}
            Err(error) if error.to_string() == logged => {}
            Err(error) => {
                logged = error.to_string();
                tracing::warn!("this node cannot switch to its next keys: {logged}");
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    tracing::info!("enough members have the change's certificate; switching to the next keys");
    restart::soon();
}

/// Records the switch once it is safe. False: the keys that the members list are not installed.
async fn prepare(core: &Core, settings: &MemberConfig, config: &Config) -> anyhow::Result<bool> {
    let (installed, raft_id) = (InstalledKeys::read(settings)?, settings.raft_id);
    let epochs = core.epochs().borrow().clone();
    // Whoever replaces the present files restarts the node, and a switch would get in the way.
    let Some(next) = installed.next_listed_in(epochs.newest(), raft_id) else {
        return installed
            .problem
            .map_or(Ok(false), |it| Err(anyhow::Error::msg(it)));
    };
    // The operator of a node that has stopped taking part has to see why.
    if !core.may_switch_keys(&next.public(raft_id)).await || core.stopped().borrow().is_some() {
        return Ok(false);
    }
    let (data, epochs) = (config.data.clone(), core.epochs().borrow().clone());
    data_folder::record_epochs(&data, &epochs)?;
    data_folder::record_key_switch(&data, epochs.newest().epoch)?;
    Ok(true)
}
