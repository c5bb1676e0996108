//! Sends a snapshot to a member that is behind.
//!
//! It is sent in small frames on its own lane, a few at a time. Each is acknowledged once it is on
//! the receiver's disk. An interrupted transfer continues where it stopped, if the receiver still
//! has its part. The receiver verifies the snapshot, within a time limit, because this node must
//! keep the snapshot and the Raft log after it until then.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{FuturesOrdered, StreamExt};
use openraft::errors::{ReplicationClosed, StreamingError, Unreachable};
use openraft::raft::SnapshotResponse;
use prost::Message as _;

use super::{Answer, Request};
use crate::network::{Lane, Network};
use crate::raft::erasure_guard::ErasureGuard;
use crate::snapshot::{RaftSnapshot, SnapshotData, StoredSnapshot};
use crate::threads::{Io, run_blocking};
use crate::types::{Payload, Types, Vote, from_bytes, to_bytes};

/// Bytes of a file in one frame: an eighth of the lane's limit, so that a frame is acknowledged in
/// time over a slow link.
pub const CHUNK_BYTES: usize = 1 << 20;
/// The most frames in flight: enough that disk and network work at the same time.
const CHUNKS_IN_FLIGHT: usize = 4;
/// How often the receiver is asked while it verifies the snapshot.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The least bytes per second that a receiver verifies: a tenth of the speed of a slow disk.
const MIN_VERIFY_BYTES_PER_SECOND: u64 = 4 << 20;
/// The time that a receiver may need in addition. If it takes longer, the transfer is abandoned.
const VERIFY_GRACE_PERIOD: Duration = Duration::from_secs(60);

/// The member that a snapshot is sent to, and what sending needs.
pub(crate) struct Destination {
    pub(crate) target: u64,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) guard: Arc<ErasureGuard>,
    pub(crate) io: Io,
}

type Failure = StreamingError<Types>;

fn unreachable(detail: impl ToString) -> Failure {
    Unreachable::from_string(detail).into()
}

/// Sends `snapshot`, until it is installed or `cancel` is ready.
pub(crate) async fn send(
    peer: &Destination,
    vote: Vote,
    snapshot: RaftSnapshot,
    cancel: impl Future<Output = ReplicationClosed>,
) -> Result<SnapshotResponse<Types>, Failure> {
    let snapshot = match snapshot.snapshot {
        SnapshotData::Kept(snapshot) => snapshot,
        SnapshotData::Checked(_) | SnapshotData::Awaited => {
            return Err(unreachable("there is no certified snapshot yet"));
        }
    };
    // Raft tries again every second while a member is away. A new snapshot for each attempt would
    // cost disk space and shorten the log, which the member may need when it returns.
    if !peer.network.connected(peer.target) {
        return Err(unreachable("not connected"));
    }
    peer.guard.check_snapshot(&snapshot)?;
    // This may be a newer snapshot than the one that Raft knows, after which Raft will continue
    // with the log. Raft's is held until the end, so that the log after it is kept.
    let sent = async {
        let fresh = peer.guard.snapshots.fresh(&snapshot, peer.io).await;
        let snapshot = &fresh.map_err(unreachable)?;
        // An erasure may have come during the wait.
        peer.guard.check_snapshot(snapshot)?;
        Sending { peer, snapshot }.run().await?;
        Ok(SnapshotResponse::new(vote))
    };
    tokio::select! {
        sent = sent => {
            if let Err(error) = &sent {
                tracing::warn!(to = peer.target, %error, "a snapshot of the state was not sent");
            }
            sent
        }
        closed = cancel => Err(closed.into()),
    }
}

struct Sending<'a> {
    peer: &'a Destination,
    snapshot: &'a StoredSnapshot,
}

impl Sending<'_> {
    async fn ask(&self, request: &Request) -> Result<Answer, Failure> {
        let request = to_bytes(request).map_err(unreachable)?;
        self.call(request).await
    }

    async fn call(&self, request: Bytes) -> Result<Answer, Failure> {
        let (network, to) = (&self.peer.network, self.peer.target);
        let answer = network.call(to, Lane::Snapshot, request).await;
        from_bytes(&answer.map_err(unreachable)?).map_err(unreachable)
    }

    async fn run(&self) -> Result<(), Failure> {
        let versions = self.peer.guard.snapshots.versions();
        let files = versions.files(self.snapshot.height).map_err(unreachable)?;
        let files: Vec<(String, u64)> = files.into_iter().map(|f| (f.name, f.bytes)).collect();
        let offer = Request::Offer {
            meta: self.snapshot.meta.clone(),
            certificate: self.snapshot.certificate.encode_to_vec(),
            files: files.clone(),
        };
        let (transfer, file, offset) = match self.ask(&offer).await? {
            Answer::Go {
                transfer,
                file,
                offset,
            } => (transfer, file, offset),
            Answer::Done => return Ok(()),
            Answer::Checking => {
                return Err(unreachable(
                    "the receiver is verifying a snapshot that was not sent completely",
                ));
            }
        };
        let bytes = files.iter().map(|(_, bytes)| bytes).sum::<u64>();
        tracing::info!(
            to = self.peer.target,
            height = self.snapshot.height,
            bytes,
            file,
            offset,
            "sending a snapshot of the state"
        );
        self.chunks(transfer, &files, file, offset).await?;
        let most = VERIFY_GRACE_PERIOD + Duration::from_secs(bytes / MIN_VERIFY_BYTES_PER_SECOND);
        match tokio::time::timeout(most, self.checked(transfer)).await {
            Ok(checked) => checked,
            Err(_) => Err(unreachable(format!(
                "the receiver is still verifying the snapshot after {most:?}"
            ))),
        }
    }

    async fn checked(&self, transfer: u64) -> Result<(), Failure> {
        loop {
            match self.ask(&Request::Finish { transfer }).await? {
                Answer::Done => return Ok(()),
                Answer::Checking => tokio::time::sleep(POLL_INTERVAL).await,
                Answer::Go { .. } => {
                    return Err(unreachable(
                        "the receiver lacks a part of the snapshot that was sent",
                    ));
                }
            }
        }
    }

    async fn chunks(
        &self,
        transfer: u64,
        files: &[(String, u64)],
        first: u32,
        mut offset: u64,
    ) -> Result<(), Failure> {
        let mut waiting = FuturesOrdered::new();
        for (file, (name, bytes)) in (0u32..).zip(files).skip(first as usize) {
            while offset < *bytes {
                let chunk = self.read(name.clone(), offset).await?;
                if chunk.is_empty() {
                    return Err(unreachable(format!("{name} has become shorter")));
                }
                let request = to_bytes(&Request::Chunk {
                    transfer,
                    file,
                    offset,
                    bytes: Payload(chunk.clone()),
                });
                offset += chunk.len() as u64;
                waiting.push_back(self.call(request.map_err(unreachable)?));
                if waiting.len() >= CHUNKS_IN_FLIGHT {
                    acknowledged(waiting.next().await)?;
                }
            }
            offset = 0;
        }
        while let Some(answer) = waiting.next().await {
            acknowledged(Some(answer))?;
        }
        Ok(())
    }

    async fn read(&self, name: String, offset: u64) -> Result<Bytes, Failure> {
        let versions = self.peer.guard.snapshots.versions().clone();
        let height = self.snapshot.height;
        run_blocking(self.peer.io, move || {
            versions
                .read_file(height, &name, offset, CHUNK_BYTES)
                .map_err(std::io::Error::other)
        })
        .await
        .map_err(unreachable)
    }
}

fn acknowledged(answer: Option<Result<Answer, Failure>>) -> Result<(), Failure> {
    match answer {
        None | Some(Ok(Answer::Go { .. })) => Ok(()),
        Some(Ok(_)) => Err(unreachable(
            "the receiver's answer does not match the request",
        )),
        Some(Err(error)) => Err(error),
    }
}
