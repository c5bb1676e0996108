//! Receives a snapshot from the leader.
//!
//! Only the leader that this node follows may send one. There is one transfer at a time, into its
//! own database version, with no more bytes than were announced and than fit on the disk. Frames
//! come in order, and are acknowledged once they are on disk. [`verify::check`] verifies all of
//! the snapshot against its certificate before it is used, and Raft continues from the log index in
//! the certified header.
//!
//! An interrupted transfer continues where it stopped, also after a restart. If the same leader offers a
//! later snapshot, the tables that both have are kept. Another leader has other tables.

use std::io;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::{CertifiedCheckpoint, CertifyError};
use cairn_ledger::engine::apply::Place;
use cairn_proto::v1;
use cairn_storage::{DatabaseVersions, DiskError, SnapshotFile, StateStore};
use openraft::storage::Snapshot;
use prost::Message as _;
use tokio::sync::OwnedMutexGuard;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use crate::apply::applier::Applier;
use crate::cosign::KnownEpochs;
use crate::meter::Meter;
use crate::peers::message_checks::MessageChecks;
use crate::peers::message_checks::configuration::{VoterHistory, has_plausible_nodes};
use crate::raft::follower::Follower;
use crate::raft::handle::{RaftHandle, read_state};
use crate::raft::snapshot_transfer::{Answer, PATIENCE, Request, cancellable};
use crate::snapshot::{Checked, RaftSnapshot, SnapshotData, Snapshots, verify};
use crate::threads::{Io, run_blocking};
use crate::types::{SnapshotMeta, StoredMembership, Vote, place_of, to_bytes};

/// The most files in a snapshot. At 64 MiB each, this allows some terabytes.
const MAX_FILES: usize = 65_536;
/// How long a request waits for the verification. It is less than the lane's deadline.
const VERIFY_WAIT: Duration = Duration::from_secs(5);
/// A snapshot may take the free disk space divided by this. The node needs the rest for its growing
/// Raft log, and for compactions, which rewrite SST files.
pub(crate) const FREE_SPACE_DIVISOR: u64 = 2;
/// A transfer without any request for this time is closed, and only its files stay. This is a few times the lane's
/// deadline.
pub const STALLED_AFTER: Duration = Duration::from_secs(60);

/// Receives snapshots.
pub(crate) struct Receiver {
    pub(crate) chain: Arc<Chain>,
    pub(crate) store: Arc<StateStore>,
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) applier: Arc<Applier>,
    pub(crate) epochs: Arc<KnownEpochs>,
    pub(crate) raft: RaftHandle,
    pub(crate) follower: Follower,
    pub(crate) checks: MessageChecks,
    pub(crate) io: Io,
    pub(crate) meter: Arc<Meter>,
    /// The lock is granted in the order of requests, so that frames stay in order.
    pub(crate) transfers: Arc<tokio::sync::Mutex<Transfers>>,
}

/// The current transfer, if there is one.
#[derive(Default)]
pub(crate) struct Transfers {
    last: u64,
    now: Option<Incoming>,
}

struct Incoming {
    transfer: u64,
    from: u64,
    last_request: Instant,
    meta: SnapshotMeta,
    certificate: v1::Checkpoint,
    files: Vec<SnapshotFile>,
    /// The position of the next byte.
    file: usize,
    offset: u64,
    checking: Option<AbortOnDropHandle<io::Result<()>>>,
}

impl Incoming {
    /// Skips files that are complete.
    fn skip_complete_files(&mut self) {
        while let Some(file) = self
            .files
            .get(self.file)
            .filter(|file| file.bytes <= self.offset)
        {
            self.offset -= file.bytes;
            self.file += 1;
        }
    }

    fn go(&self) -> Answer {
        Answer::Go {
            transfer: self.transfer,
            file: u32::try_from(self.file).unwrap_or(u32::MAX),
            offset: self.offset,
        }
    }
}

impl Receiver {
    /// Handles one request of the snapshot lane.
    pub(crate) async fn handle(
        self: &Arc<Self>,
        from: u64,
        request: Bytes,
    ) -> Result<Bytes, String> {
        // Nothing may wait before this, because the order in which the lock is requested keeps
        // frames in order.
        let mut transfers = self.transfers.clone().lock_owned().await;
        let receiver = self.clone();
        // A separate task with the lock: the connection may break at any time, but what has begun,
        // such as an install, must end before the next request is handled.
        let work = tokio::spawn(async move {
            let request = receiver.checks.read(from, &request)?;
            receiver.answer(&mut transfers, from, request).await
        });
        to_bytes(&work.await.map_err(text)??).map_err(text)
    }

    /// Refuses snapshots, and keeps the Raft log from being purged, until the result is dropped. A repair needs the one
    /// database version that can be begun. `None`: a snapshot is arriving, or another repair runs.
    pub(crate) async fn reserve_for_repair(&self) -> Option<OwnedMutexGuard<()>> {
        let transfers = self.transfers.lock().await;
        let reserved = self.snapshots.repair.clone().try_lock_owned();
        reserved.ok().filter(|_| transfers.now.is_none())
    }

    async fn answer(
        self: &Arc<Self>,
        transfers: &mut Transfers,
        from: u64,
        request: Request,
    ) -> Result<Answer, String> {
        if self.snapshots.is_repairing() {
            return Err("this node is repairing its state".to_owned());
        }
        let vote = read_state(&self.raft, |state| *state.vote_ref());
        let vote = vote.await.map_err(text)?;
        if !vote.committed || vote.leader_id.voted_for != from {
            return Err(format!(
                "{from} is not the leader, as far as this node knows"
            ));
        }
        match request {
            Request::Offer {
                meta,
                certificate,
                files,
            } => {
                self.offered(transfers, from, meta, &certificate, files)
                    .await
            }
            Request::Chunk {
                transfer,
                file,
                offset,
                bytes,
            } => {
                let now = current(transfers, from, transfer)?;
                let answer = self.chunk(now, file, offset, bytes.0).await;
                if answer.is_err() {
                    self.abort(transfers).await;
                }
                answer
            }
            Request::Finish { transfer } => {
                current(transfers, from, transfer)?;
                let answer = self.finish(transfers, vote).await;
                if transfers.now.is_none() {
                    // This has no effect on a snapshot that became the state.
                    self.abort(transfers).await;
                }
                answer
            }
            Request::Progress { transfer } => {
                current(transfers, from, transfer)?;
                Ok(Answer::Verified {
                    per_mille: self.meter.per_mille(),
                })
            }
        }
    }

    async fn abort(&self, transfers: &mut Transfers) {
        transfers.now = None;
        self.meter.end();
        let aborted = self.on_disk(|versions| {
            versions.abort();
            Ok(())
        });
        if let Err(error) = aborted.await {
            tracing::warn!(error, "an incomplete snapshot could not be removed");
        }
    }

    /// Runs disk operations on the database versions, on another thread, because they may take
    /// long.
    async fn on_disk<T: Send + 'static>(
        &self,
        work: impl FnOnce(&dyn DatabaseVersions) -> Result<T, DiskError> + Send + 'static,
    ) -> Result<T, String> {
        let versions = self.snapshots.versions().clone();
        let work = move || work(&*versions).map_err(io::Error::other);
        run_blocking(self.io, work).await.map_err(text)
    }

    async fn offered(
        self: &Arc<Self>,
        transfers: &mut Transfers,
        from: u64,
        meta: SnapshotMeta,
        certificate: &[u8],
        files: Vec<(String, u64)>,
    ) -> Result<Answer, String> {
        let certificate = v1::Checkpoint::decode(certificate).map_err(text)?;
        let certified = self.certify(from, &certificate)?;
        let place = Place::of(certified.header());
        if meta.last_log_id.map(|last| place_of(&last)) != Some(place) {
            return Err(
                "the snapshot's place in the log differs from that of its certified block"
                    .to_owned(),
            );
        }
        let here = self.applier.position();
        if here
            .last_applied
            .is_some_and(|last| last.index >= place.index)
        {
            return Ok(Answer::Done);
        }
        self.check_voters(from, &here.membership, &meta)?;
        let files: Vec<SnapshotFile> = files
            .into_iter()
            .map(|(name, bytes)| SnapshotFile { name, bytes })
            .collect();
        if files.len() > MAX_FILES || !files.iter().all(SnapshotFile::is_plain) {
            return Err("a snapshot with too many files, or with invalid file names".to_owned());
        }
        if let Some(now) = &mut transfers.now
            && now.from == from
            && now.meta == meta
            && now.files == files
            && now.certificate.header == certificate.header
        {
            now.last_request = Instant::now();
            return Ok(now.go());
        }
        self.abort(transfers).await;
        let bytes = files
            .iter()
            .try_fold(0u64, |sum, file| sum.checked_add(file.bytes));
        let names = files.clone();
        let begin = move |versions: &dyn DatabaseVersions| {
            Ok((versions.receive(from, &names)?, versions.free_bytes()?))
        };
        let (kept, free) = self.on_disk(begin).await?;
        let room = (free + kept) / FREE_SPACE_DIVISOR;
        let Some(bytes) = bytes.filter(|bytes| *bytes <= room) else {
            self.abort(transfers).await;
            return Err(format!(
                "there is no space for the snapshot: a snapshot may use at most {room} bytes of this disk"
            ));
        };
        let height = certified.header().height;
        tracing::info!(
            from,
            height,
            bytes,
            kept,
            "receiving a snapshot of the state"
        );
        self.meter.begin("copying the snapshot", kept, bytes);
        transfers.last += 1;
        let mut incoming = Incoming {
            transfer: transfers.last,
            from,
            last_request: Instant::now(),
            meta,
            certificate,
            files,
            file: 0,
            offset: kept,
            checking: None,
        };
        incoming.skip_complete_files();
        tokio::spawn(watch(Arc::downgrade(self), transfers.last));
        Ok(transfers.now.insert(incoming).go())
    }

    /// Verifies a certificate with the members that this node knows. If the epoch is unknown, this
    /// node asks `from` for the certified changes, and `from` offers the snapshot again.
    fn certify(
        &self,
        from: u64,
        certificate: &v1::Checkpoint,
    ) -> Result<CertifiedCheckpoint, String> {
        let certified = self.epochs.get().certify(certificate);
        if let Err(CertifyError::UnknownEpoch { .. }) = certified {
            self.epochs.request_from(from);
        }
        certified.map_err(text)
    }

    /// Checks the Raft configuration in a snapshot like one in the log.
    fn check_voters(
        &self,
        from: u64,
        here: &StoredMembership,
        meta: &SnapshotMeta,
    ) -> Result<(), String> {
        let epochs = self.epochs.get();
        let next = meta.last_membership.membership();
        let (here, voters) = (
            here.membership().get_joint_config(),
            next.get_joint_config(),
        );
        if has_plausible_nodes(next, &epochs) && VoterHistory::of(&epochs).reaches(here, voters) {
            return Ok(());
        }
        self.epochs.request_from(from);
        let why = format!(
            "a snapshot with {next}, which matches no membership change that this node knows"
        );
        Err(self.checks.reject(from, why))
    }

    async fn chunk(
        &self,
        now: &mut Incoming,
        file: u32,
        offset: u64,
        bytes: Bytes,
    ) -> Result<Answer, String> {
        let target = now.files.get(now.file);
        let (Some(target), true) = (target, file as usize == now.file && offset == now.offset)
        else {
            return Err(format!("byte {offset} of file {file} arrived out of order"));
        };
        let end = offset + bytes.len() as u64;
        now.last_request = Instant::now();
        if bytes.is_empty() || end > target.bytes {
            return Err(format!("a chunk that does not fit into file {file}"));
        }
        let name = target.name.clone();
        self.on_disk(move |versions| versions.write_file(&name, offset, &bytes))
            .await?;
        self.meter.add(end - offset);
        now.offset = end;
        now.skip_complete_files();
        Ok(now.go())
    }

    async fn finish(&self, transfers: &mut Transfers, vote: Vote) -> Result<Answer, String> {
        let Some(mut now) = transfers.now.take() else {
            return Err("there is no such transfer".to_owned());
        };
        if now.file < now.files.len() {
            return Err("the snapshot is incomplete".to_owned());
        }
        let mut checking = match now.checking.take() {
            Some(checking) => checking,
            None => self.check(&now)?,
        };
        match tokio::time::timeout(VERIFY_WAIT, &mut checking).await {
            Err(_) => {
                now.last_request = Instant::now();
                now.checking = Some(checking);
                transfers.now = Some(now);
                return Ok(Answer::Checking);
            }
            Ok(ended) => {
                if let Err(error) = ended.map_err(text)? {
                    tracing::error!(from = now.from, %error, "a received snapshot failed verification");
                    self.on_disk(|versions| versions.discard()).await?;
                    return Err(error.to_string());
                }
            }
        }
        let checked = Checked {
            certificate: now.certificate,
        };
        let snapshot: RaftSnapshot = Snapshot {
            meta: now.meta,
            snapshot: SnapshotData::Checked(checked),
        };
        self.follower.install(vote, snapshot).await?;
        Ok(Answer::Done)
    }

    fn check(&self, now: &Incoming) -> Result<AbortOnDropHandle<io::Result<()>>, String> {
        let certified = self.certify(now.from, &now.certificate)?;
        let (versions, chain) = (self.snapshots.versions().clone(), self.chain.clone());
        let (store, meta, meter) = (self.store.clone(), now.meta.clone(), self.meter.clone());
        meter.begin("opening the snapshot", 0, 1);
        let work = move |disk| {
            Ok(verify::check(
                &chain, &disk, &certified, &meta, &store, &meter,
            )?)
        };
        Ok(cancellable::spawn(
            self.io,
            move || versions.received(),
            work,
        ))
    }
}

/// Abandons the transfer if no request comes for [`STALLED_AFTER`], or if this node has caught up without it. The
/// removal of erased bodies waits for that.
async fn watch(receiver: Weak<Receiver>, transfer: u64) {
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let Some(receiver) = receiver.upgrade() else {
            return;
        };
        let transfers = &mut *receiver.transfers.lock().await;
        let now = transfers.now.as_ref();
        let Some(now) = now.filter(|now| now.transfer == transfer) else {
            return;
        };
        if receiver.applier.position().last_applied >= now.meta.last_log_id {
            receiver.abort(transfers).await;
            // If this fails, the next snapshot removes the files.
            return drop(receiver.on_disk(|versions| versions.discard()).await);
        }
        let until = now.last_request
            + if now.checking.is_some() {
                PATIENCE
            } else {
                STALLED_AFTER
            };
        if until <= Instant::now() {
            tracing::warn!(
                from = now.from,
                "a snapshot transfer stalled and was aborted"
            );
            receiver.abort(transfers).await;
            return;
        }
    }
}

fn current(transfers: &mut Transfers, from: u64, transfer: u64) -> Result<&mut Incoming, String> {
    let now = transfers.now.as_mut();
    now.filter(|now| now.from == from && now.transfer == transfer)
        .ok_or_else(|| format!("there is no transfer {transfer} from {from}"))
}

fn text(error: impl ToString) -> String {
    error.to_string()
}
