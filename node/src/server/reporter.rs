//! Keeps the line in `systemctl status` current, and records in the data folder what has to outlast the process.
//!
//! It asks the node at the operator's socket, as `cairn-node status` does, so the two cannot disagree.

use std::io;
use std::path::Path;
use std::thread::JoinHandle;
use std::time::Duration;

use cairn_proto::v1;
use cairn_proto::v1::admin_service_client::AdminServiceClient;
use tokio::sync::{oneshot, watch};

use super::member::runtime;
use super::systemd;
use crate::cause;
use crate::config::Config;
use crate::disk;
use crate::monitoring::{faults, last_fault, standing, watchdog};

/// The interval between two questions. A stop is reported at once.
const INTERVAL: Duration = Duration::from_secs(3);
/// A node that hangs must not delay its own shutdown for long.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The thread that reports.
pub(super) struct Reporter {
    stop: oneshot::Sender<()>,
    thread: JoinHandle<()>,
}

impl Reporter {
    /// `serving` is the line of a node without faults, and `stopped` changes when the node stops taking part.
    pub(super) fn start(
        config: &Config,
        serving: String,
        mut stopped: watch::Receiver<Option<String>>,
    ) -> io::Result<Reporter> {
        let (runtime, config) = (runtime()?, config.clone());
        let (stop, mut ending) = oneshot::channel();
        let report = async move {
            let (mut shown, mut is_last) = (serving.clone(), false);
            loop {
                if let Some(line) = report(&config, &serving).await
                    && line != shown
                {
                    systemd::status(&line);
                    shown = line;
                }
                if is_last {
                    return;
                }
                tokio::select! {
                    () = tokio::time::sleep(INTERVAL) => {}
                    Ok(()) = stopped.changed() => {}
                    _ = &mut ending => is_last = true,
                }
            }
        };
        let thread = std::thread::Builder::new().name("reporter".to_owned());
        let thread = thread.spawn(move || runtime.block_on(report))?;
        Ok(Reporter { stop, thread })
    }

    /// Reports once more, which needs the operator's socket, and ends.
    pub(super) fn finish(self) {
        drop(self.stop);
        let _ = self.thread.join();
        systemd::status("stopping");
    }
}

/// Records the node's faults, and returns its line. `None`: they are unknown.
async fn report(config: &Config, serving: &str) -> Option<String> {
    // Each further question would leave another thread waiting.
    if let Some(stall) = watchdog::stall() {
        return Some(stall.fault().text);
    }
    let status = tokio::time::timeout(TIMEOUT, ask(&config.admin)).await;
    let status = status.ok()??;
    let faults = if status.standing == standing::REPLICA {
        status.faults.clone()
    } else {
        faults::all(&status, disk::free(&config.data).ok())
    };
    last_fault::update(&config.data, &faults);
    let Some((_, fault)) = cause::foremost(&faults) else {
        return Some(serving.to_owned());
    };
    let line = format!("{}; run cairn-node doctor", fault.text);
    if status.stopped.is_empty() && !standing::has_ended(&status) {
        Some(format!("{serving}; {line}"))
    } else {
        Some(line)
    }
}

async fn ask(socket: &Path) -> Option<v1::GetNodeStatusResponse> {
    let node = AdminServiceClient::connect(format!("unix:{}", socket.display())).await;
    let answer = node
        .ok()?
        .get_node_status(v1::GetNodeStatusRequest {})
        .await;
    Some(answer.ok()?.into_inner())
}
