//! Keeps the outgoing stream of one lane open. Its frames are in `streams`.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::network::{Lane, NetworkError};
use libp2p::{PeerId, StreamProtocol};
use libp2p_stream::OpenStreamError;
use tokio::sync::mpsc;

use super::dialer::jittered;
use super::link::Link;
use super::link_problems::LinkProblem;
use super::streams::{Outgoing, exchange};

/// Opening a stream on an established connection takes one round trip; libp2p has no deadline for it.
const OPEN_DEADLINE: Duration = Duration::from_secs(2);
/// The minimum and maximum backoff before a stream is reopened.
const MIN_BACKOFF: Duration = Duration::from_millis(10);
const MAX_BACKOFF: Duration = Duration::from_millis(500);

/// The state of the sending side of a lane.
pub(super) struct LaneTask {
    pub(super) control: libp2p_stream::Control,
    pub(super) link: Arc<Link>,
    pub(super) peer: (u64, PeerId),
    pub(super) lane: Lane,
    pub(super) protocol: StreamProtocol,
    pub(super) queue: mpsc::Receiver<Outgoing>,
}

/// Keeps one stream open while there is a connection, and fails requests while there is none.
pub(super) async fn keep_open(mut task: LaneTask) {
    let (raft_id, peer_id) = task.peer;
    let mut state = task.link.watch();
    let mut pause = MIN_BACKOFF;
    loop {
        if !task.link.connected() {
            tokio::select! {
                up = state.wait_for(|state| state.connected()) => if up.is_err() { return },
                outgoing = task.queue.recv() => {
                    let Some(outgoing) = outgoing else { return };
                    outgoing.fail(unreachable(raft_id, "not connected"));
                }
            }
            continue;
        }
        let open = task.control.open_stream(peer_id, task.protocol.clone());
        let ended = match tokio::time::timeout(OPEN_DEADLINE, open).await {
            Ok(Ok(stream)) => {
                let opened = tokio::time::Instant::now();
                let link = task.link.clone();
                let on_frame = move || link.on_frame();
                let end = exchange(stream, (raft_id, task.lane), &mut task.queue, on_frame).await;
                let Some(reason) = end else { return };
                if opened.elapsed() > MAX_BACKOFF {
                    pause = MIN_BACKOFF;
                }
                reason
            }
            Ok(Err(error)) => {
                if matches!(error, OpenStreamError::UnsupportedProtocol(_)) {
                    task.link.report(&LinkProblem::OtherLedger);
                }
                error.to_string()
            }
            Err(_) => "opening the stream timed out".to_owned(),
        };
        tracing::debug!(peer = raft_id, lane = ?task.lane, reason = %ended, "stream ended");
        task.link.suspect();
        while let Ok(outgoing) = task.queue.try_recv() {
            outgoing.fail(unreachable(raft_id, &ended));
        }
        tokio::time::sleep(jittered(pause)).await;
        pause = (pause * 2).min(MAX_BACKOFF);
    }
}

fn unreachable(peer: u64, detail: &str) -> NetworkError {
    NetworkError::Unreachable {
        peer,
        detail: detail.to_owned(),
    }
}
