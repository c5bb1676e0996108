//! `cairn-node purge-erased`: asks the running node to finish its erasures now, and waits for that.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{bail, ensure};
use cairn_files::shell::quoted_path;
use cairn_storage::database_versions::RESTORE_FOLDER;

use super::admin_client::AdminClient;
use crate::config::Config;
use crate::disk::old_data;
use crate::log;
use crate::monitoring::standing;

/// The interval at which the progress is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A step is printed only if it takes this long. Most are shorter.
const PRINT_AFTER: Duration = Duration::from_secs(1);

/// Returns when no erasure is pending. A member must also have all that were certified before this call.
pub async fn run(config: &Config, timeout: Duration) -> anyhow::Result<()> {
    let mut node = AdminClient::connect(&config.admin, Duration::ZERO).await?;
    let began = Instant::now();
    let (mut most, mut printed) = (0, (String::new(), began));
    loop {
        most = most.max(node.status().await?.pending_erasures);
        // Repeated in each round, to cover new erasures and a restart of the node.
        let waited = began.elapsed();
        let confirmed_ago = node.purge_erased().await?.confirmed_ago_ms;
        let status = node.status().await?;
        // A node that was paused or is disconnected does not know that it lacks an erasure. Only members get
        // confirmations on an idle ledger.
        let is_confirmed = confirmed_ago.is_some_and(|ms| Duration::from_millis(ms) < waited)
            || status.standing != standing::MEMBER;
        let is_behind = !is_confirmed || status.comparing || status.missing_blocks > 0;
        let has_copy = config.data.join(RESTORE_FOLDER).exists();
        if status.pending_erasures == 0 && !is_behind && !has_copy {
            let (height, took) = (status.applied_height, began.elapsed());
            log::print(format_args!(
                "finished   {most} pending erasures, in {took:.1?}"
            ));
            check_nothing_is_set_aside(&config.data)?;
            log::print(format_args!(
                "the data directory no longer contains any body that was erased up to block {height}; other nodes remove their own"
            ));
            return Ok(());
        }
        if !status.stopped.is_empty() {
            bail!(
                "erased bodies may still be in the data directory, because this node has stopped taking part: {}",
                status.stopped
            );
        }
        let step = match status.pending_erasures {
            0 if has_copy => {
                "waiting for the verification of a backup, which has a copy".to_owned()
            }
            0 => "waiting for the other members, because this node may lack blocks".to_owned(),
            _ => status.erasure_step,
        };
        if began.elapsed() >= timeout {
            bail!(
                "erased bodies may still be in the data directory after {timeout:?}: the node is {step}. It continues \
                 in the background; cairn-node status shows what is pending"
            );
        }
        if step != printed.0 && printed.1.elapsed() >= PRINT_AFTER {
            log::print(format_args!("now        {step}"));
            printed = (step, Instant::now());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The node keeps what was set aside unless the ledger has its blocks, because it may be the only copy of them.
fn check_nothing_is_set_aside(data: &Path) -> anyhow::Result<()> {
    let directories = old_data::find_set_aside(data)?;
    let names = Vec::from_iter(directories.iter().map(|path| quoted_path(path)));
    ensure!(
        names.is_empty(),
        "erased bodies may still be in data that an earlier command has set aside. After a disaster recovery, that data \
         may be the only copy of the dropped blocks. If you no longer need it, delete these directories, and run the \
         command again: {}",
        names.join(" ")
    );
    Ok(())
}
