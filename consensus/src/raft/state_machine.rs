//! openraft's state machine, which applies entries on a separate thread.
//!
//! Entries are applied one after another in order, and none after an error. Another thread reads
//! the next ones and verifies their signatures meanwhile, which is half of the work of a node that
//! catches up. If there are no next ones, it applies what it read itself, which saves a change of
//! threads. In the simulator, everything runs on the calling thread, so that the order is
//! repeatable. openraft gets only certified snapshots, and an installed one was verified before
//! (`snapshot`).

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::stream::Fuse;
use futures::{FutureExt as _, Stream, StreamExt as _};
use openraft::storage::{ApplyResponder, EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend};
use tokio::sync::{mpsc, oneshot, watch};

use crate::apply::applier::{Applier, ReadEntry};
use crate::apply::installer::Installer;
use crate::damage::DataError;
use crate::raft::log::{Durable, RaftLog};
use crate::snapshot::{RaftSnapshot, SnapshotData, Snapshots};
use crate::stop::StopSignal;
use crate::threads::{Io, run_blocking};
use crate::types::{Applied, Entry, LogId, SnapshotMeta, StoredMembership, Types};

/// The most entries in a batch for the apply thread: enough that the cost of a batch does not
/// matter.
const MAX_BATCH: usize = 64;
/// A batch ends once it has this many bytes, because one batch is applied while the next one is
/// verified.
const MAX_BATCH_BYTES: usize = 1 << 20;
/// The most batches in flight: one on each thread, and one that waits.
const MAX_BATCHES: usize = 3;

struct Job<E> {
    entries: Vec<E>,
    done: oneshot::Sender<Result<Vec<Applied>, DataError>>,
}

/// A batch in flight, and the callbacks for its entries.
struct InFlight {
    done: oneshot::Receiver<Result<Vec<Applied>, DataError>>,
    responders: Vec<Option<ApplyResponder<Types>>>,
}

/// The state machine, for openraft.
pub(crate) struct StateMachine {
    applier: Arc<Applier>,
    /// The thread that reads and verifies entries. `None` in the simulator.
    thread: Option<mpsc::Sender<Job<Entry>>>,
    log: RaftLog,
    durable: watch::Receiver<Durable>,
    installer: Arc<Installer>,
    stopped: StopSignal,
    io: Io,
}

impl StateMachine {
    /// Creates the state machine for `applier`. It applies only entries that are `durable`. Its
    /// threads end when it is dropped.
    pub(crate) fn new(
        applier: Arc<Applier>,
        log: RaftLog,
        durable: watch::Receiver<Durable>,
        installer: Arc<Installer>,
        stopped: StopSignal,
        io: Io,
    ) -> io::Result<Self> {
        let thread = match io {
            Io::Simulated { .. } => None,
            Io::Threads => Some(threads(&applier)?),
        };
        Ok(Self {
            applier,
            thread,
            log,
            durable,
            installer,
            stopped,
            io,
        })
    }

    /// Sends the available entries to the thread, one batch at most. `None`: there are no more.
    async fn dispatch<Strm>(&mut self, entries: &mut Fuse<Strm>) -> io::Result<Option<InFlight>>
    where
        Strm: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + OptionalSend,
    {
        let Some(first) = entries.next().await else {
            return Ok(None);
        };
        let (entry, responder) = first?;
        let entry = self.log.load(entry)?;
        let mut bytes = bytes_of(&entry);
        let (mut batch, mut responders) = (vec![entry], vec![responder]);
        while batch.len() < MAX_BATCH
            && bytes < MAX_BATCH_BYTES
            && let Some(Some(next)) = entries.next().now_or_never()
        {
            let (entry, responder) = next?;
            let entry = self.log.load(entry)?;
            bytes += bytes_of(&entry);
            batch.push(entry);
            responders.push(responder);
        }
        let last = batch.last().map_or(0, |entry| entry.log_id.index);
        let covered = self.durable.wait_for(|durable| durable.next > last).await;
        covered.map_err(|_| io::Error::other("the Raft log has ended"))?;
        let (sender, done) = oneshot::channel();
        match &self.thread {
            // Without threads, the entries are applied here. The result is ready at once.
            None => {
                let read = batch.into_iter().map(|entry| self.applier.read(entry));
                drop(sender.send(apply_all(&self.applier, read)));
            }
            Some(thread) => {
                let job = Job {
                    entries: batch,
                    done: sender,
                };
                thread.send(job).await.map_err(|_| ended())?;
            }
        }
        Ok(Some(InFlight { done, responders }))
    }
}

fn ended() -> io::Error {
    io::Error::other("the apply thread has ended")
}

fn bytes_of(entry: &Entry) -> usize {
    match &entry.payload {
        EntryPayload::Normal(payload) => payload.0.len(),
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    }
}

/// Starts the thread that reads and verifies entries, and the one that applies them.
fn threads(applier: &Arc<Applier>) -> io::Result<mpsc::Sender<Job<Entry>>> {
    let (sender, mut jobs) = mpsc::channel::<Job<Entry>>(MAX_BATCHES);
    let (verified, mut to_apply) = mpsc::channel::<Job<ReadEntry>>(MAX_BATCHES);
    // The batches that were given to the apply thread and are not applied yet.
    let unapplied = Arc::new(AtomicUsize::new(0));
    let (reader, given) = (applier.clone(), unapplied.clone());
    std::thread::Builder::new()
        .name("verify".to_owned())
        .spawn(move || {
            while let Some(Job { entries, done }) = jobs.blocking_recv() {
                let entries = entries
                    .into_iter()
                    .map(|entry| reader.read(entry))
                    .inspect(|entry| reader.read_ahead(entry))
                    .collect();
                let job = Job { entries, done };
                let running = if jobs.is_empty() && given.load(Ordering::Acquire) == 0 {
                    apply_job(&reader, job)
                } else {
                    given.fetch_add(1, Ordering::Relaxed);
                    verified.blocking_send(job).is_ok()
                };
                if !running {
                    return;
                }
            }
        })?;
    let applier = applier.clone();
    std::thread::Builder::new()
        .name("apply".to_owned())
        .spawn(move || {
            while let Some(job) = to_apply.blocking_recv() {
                // After an error, the number stays above 0, so the other thread applies nothing either.
                if !apply_job(&applier, job) {
                    return;
                }
                unapplied.fetch_sub(1, Ordering::Release);
            }
        })?;
    Ok(sender)
}

/// Applies a batch, and returns whether the next one may follow.
fn apply_job(applier: &Applier, job: Job<ReadEntry>) -> bool {
    let result = apply_all(applier, job.entries);
    let applied = result.is_ok();
    // An error only says that Raft was shut down meanwhile.
    let _ = job.done.send(result);
    applied
}

fn apply_all(
    applier: &Applier,
    entries: impl IntoIterator<Item = ReadEntry>,
) -> Result<Vec<Applied>, DataError> {
    let apply = |entry| applier.apply(entry);
    entries.into_iter().map(apply).collect()
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotData = SnapshotData;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let position = self.applier.position();
        Ok((position.last_applied, position.membership))
    }

    async fn apply<Strm>(&mut self, entries: Strm) -> io::Result<()>
    where
        Strm: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + OptionalSend,
    {
        let mut entries = entries.fuse();
        let mut in_flight = VecDeque::new();
        loop {
            if in_flight.len() < MAX_BATCHES
                && let Some(batch) = self.dispatch(&mut entries).await?
            {
                in_flight.push_back(batch);
                continue;
            }
            let Some(InFlight { done, responders }) = in_flight.pop_front() else {
                return Ok(());
            };
            let applied = done.await.map_err(|_| ended())?;
            let applied = applied.map_err(|error| self.stop(error))?;
            for (responder, applied) in responders.into_iter().zip(applied) {
                if let Some(responder) = responder {
                    responder.send(applied);
                }
            }
        }
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Builder> {
        let has_one = self.installer.snapshots.snapshot().is_some();
        (force || has_one).then(|| self.builder())
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        self.builder()
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotData,
    ) -> io::Result<()> {
        let (installer, meta) = (self.installer.clone(), meta.clone());
        let installed = run_blocking(self.io, move || installer.install(&meta, snapshot));
        installed.await.map_err(|error| self.stop(error))
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<RaftSnapshot>> {
        Ok(self.installer.snapshots.snapshot())
    }
}

impl StateMachine {
    /// Stops the node here, because openraft keeps only the text of an error.
    fn stop(&self, error: DataError) -> io::Error {
        self.stopped.stop(error.stop_cause(), &error);
        error.into()
    }

    fn builder(&self) -> Builder {
        Builder {
            snapshots: self.installer.snapshots.clone(),
            applier: self.applier.clone(),
        }
    }
}

/// Returns the newest snapshot to openraft. Apply makes the snapshots.
pub(crate) struct Builder {
    snapshots: Arc<Snapshots>,
    applier: Arc<Applier>,
}

impl RaftSnapshotBuilder<Types> for Builder {
    type SnapshotData = SnapshotData;

    async fn build_snapshot(&mut self) -> io::Result<RaftSnapshot> {
        Ok(self
            .snapshots
            .snapshot_or_placeholder(&self.applier.position()))
    }
}
