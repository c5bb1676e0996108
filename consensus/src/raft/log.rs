//! The Raft log for openraft, on top of [`LogStore`], with the only place that syncs it.
//!
//! Entries are readable as soon as they are appended, and are durable once a sync has covered them.
//! One thread syncs for all callbacks that wait. A vote is synced before it is answered. After a
//! failed sync, all later operations fail too, and Raft stops. Reads are limited in bytes. The
//! content of entries is not interpreted, except by [`LogHashes`].

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use cairn_ledger::engine::apply::Place;
use cairn_storage::seal::Unsealed;
use cairn_storage::{Durability, LogError, LogStore, Slot};
use futures::Stream;
use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage};
use openraft::{EntryPayload, LogState, OptionalSend};
use tokio::sync::watch;

use crate::locked;
use crate::raft::entry_cache::EntryCache;
use crate::raft::log_hashes::LogHashes;
use crate::stop::StopSignal;
use crate::threads::Io;
use crate::types::{
    Entry, LogId, MAX_APPEND_BYTES, Types, Vote, from_bytes, log_id, place_of, to_bytes, to_record,
};

/// The most callbacks that wait for the sync thread. openraft has far fewer at a time.
const MAX_WAITING_SYNCS: usize = 8192;

/// The bytes of the newest entries that stay in memory: as many full blocks as may be in flight.
const ENTRY_CACHE_BYTES: usize = 12 << 20;

/// No real entry has this term (`peers::message_checks`).
const PLACEHOLDER_TERM: u64 = u64::MAX;

type Callback = Box<dyn Fn(Duration) + Send + Sync>;

/// The function that receives the duration of each sync, if one is set.
#[derive(Clone, Default)]
pub(crate) struct SyncTimes(Arc<OnceLock<Callback>>);

impl SyncTimes {
    /// Sets the function that receives the durations. Only the first call has an effect.
    pub(crate) fn set_callback(&self, callback: impl Fn(Duration) + Send + Sync + 'static) {
        let _ = self.0.set(Box::new(callback));
    }

    fn record(&self, time: Duration) {
        if let Some(callback) = self.0.get() {
            callback(time);
        }
    }
}

/// The Raft log, for openraft. Clones share it.
#[derive(Clone)]
pub(crate) struct RaftLog {
    store: Arc<LogStore>,
    cache: Arc<Mutex<EntryCache>>,
    hashes: Arc<LogHashes>,
    syncs: Syncs,
    durable: watch::Sender<Durable>,
    sync_times: SyncTimes,
    /// The node's signal. A failed write raises it here, because openraft keeps only the text of an error.
    pub(crate) stopped: StopSignal,
}

/// Stops the node, and returns the error for openraft.
fn failed(stopped: &StopSignal) -> impl Fn(LogError) -> io::Error {
    |error| {
        stopped.stop_for(&error);
        io::Error::other(error)
    }
}

/// How far the log is synced. Apply waits for it, because a node could not recover from a state
/// that is ahead of its log after a crash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Durable {
    /// The first index that is not synced.
    pub(crate) next: u64,
    /// The number of truncations so far. A sync that began before one does not cover entries
    /// appended after it.
    truncations: u64,
}

impl Durable {
    /// Everything counts as synced, for tests.
    #[cfg(test)]
    pub(crate) const ALL: Durable = Durable {
        next: u64::MAX,
        truncations: 0,
    };
}

/// Syncs the log once, and notes which entries this covers.
fn sync(store: &LogStore, durable: &watch::Sender<Durable>) -> Result<(), LogError> {
    let before = *durable.borrow();
    let next = store.last_index().map_or(0, |last| last + 1);
    store.sync()?;
    durable.send_if_modified(|now| {
        let more = now.truncations == before.truncations && now.next < next;
        if more {
            now.next = next;
        }
        more
    });
    Ok(())
}

/// How syncs are run.
#[derive(Clone)]
enum Syncs {
    Thread(SyncSender<IOFlushed<Types>>),
    /// Each append starts a task, which takes as long as a sync of the simulated disk.
    Task(Duration),
}

impl RaftLog {
    /// Opens the log on `store`. With `Io::Threads`, this starts the sync thread, which ends when
    /// the last clone is dropped.
    pub(crate) fn new(store: Arc<LogStore>, io: Io) -> io::Result<Self> {
        let durable = watch::Sender::new(Durable {
            next: 0,
            truncations: 0,
        });
        // Entries that a killed process wrote may not be synced yet, but will be applied now.
        sync(&store, &durable).map_err(io::Error::other)?;
        let cache = EntryCache::new(match io {
            Io::Threads => ENTRY_CACHE_BYTES,
            Io::Simulated {
                entry_cache_bytes, ..
            } => entry_cache_bytes,
        });
        let (sync_times, stopped) = (SyncTimes::default(), StopSignal::default());
        let syncs = match io {
            Io::Threads => {
                let (sender, receiver) = sync_channel(MAX_WAITING_SYNCS);
                let (synced, durable) = (store.clone(), durable.clone());
                let (times, stopped) = (sync_times.clone(), stopped.clone());
                std::thread::Builder::new()
                    .name("raft-sync".to_owned())
                    .spawn(move || sync_all(&synced, &durable, &receiver, &times, &stopped))?;
                Syncs::Thread(sender)
            }
            Io::Simulated { sync, .. } => Syncs::Task(sync),
        };
        let log = Self {
            store,
            cache: Arc::new(Mutex::new(cache)),
            hashes: Arc::default(),
            syncs,
            durable,
            sync_times,
            stopped,
        };
        log.load_newest_hash()?;
        Ok(log)
    }

    /// Reads the newest proposal in the log, so that the next one can refer to it.
    fn load_newest_hash(&self) -> io::Result<()> {
        let mut next = self.store.last_index();
        while let Some(index) = next {
            let Some(entry) = self.entries(index..=index, 0)?.pop() else {
                return Ok(());
            };
            self.hashes.appended(&entry);
            if self.hashes.newest().is_some() {
                return Ok(());
            }
            next = index.checked_sub(1);
        }
        Ok(())
    }

    /// If the node `me` led when it stopped, turns its vote into that of a candidate. openraft does
    /// this only in a part of its state, and panics if another member then claims to lead that term.
    pub(crate) async fn end_leadership_of(&mut self, me: u64) -> io::Result<()> {
        match self.read_vote().await? {
            Some(vote) if vote.committed && vote.leader_id.voted_for == me => {
                self.save_vote(&Vote::new(vote.leader_id.term, me)).await
            }
            _ => Ok(()),
        }
    }

    /// The hashes of the newest proposals in this log.
    pub(crate) fn hashes(&self) -> Arc<LogHashes> {
        self.hashes.clone()
    }

    /// Where a function for the durations of syncs can be set.
    pub(crate) fn sync_times(&self) -> SyncTimes {
        self.sync_times.clone()
    }

    /// How far the log is synced.
    pub(crate) fn durable(&self) -> watch::Receiver<Durable> {
        self.durable.subscribe()
    }

    /// The entry that a placeholder stands for. Any other entry is returned as it is.
    pub(crate) fn load(&self, entry: Entry) -> io::Result<Entry> {
        let Place { term, index } = place_of(&entry.log_id);
        if term != PLACEHOLDER_TERM {
            return Ok(entry);
        }
        let missing =
            || io::Error::other(format!("the Raft log lacks the committed entry {index}"));
        self.entries(index..=index, 0)?.pop().ok_or_else(missing)
    }

    fn entries(&self, range: impl RangeBounds<u64>, budget: usize) -> io::Result<Vec<Entry>> {
        let (start, end) = ends(&range);
        if start >= end {
            return Ok(Vec::new());
        }
        if let Some(entries) = locked(&self.cache).get(&(start..end), budget) {
            return Ok(entries);
        }
        let records = self
            .store
            .read(start..end, budget)
            .map_err(io::Error::other)?;
        records.iter().map(|(_, bytes)| from_bytes(bytes)).collect()
    }
}

/// The first index of a range, and the one after its last.
fn ends(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let start = match range.start_bound() {
        Bound::Included(start) => *start,
        Bound::Excluded(before) => before.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(last) => last.saturating_add(1),
        Bound::Excluded(end) => *end,
        Bound::Unbounded => u64::MAX,
    };
    (start, end)
}

/// Calls every waiting callback after one sync.
fn sync_all(
    store: &LogStore,
    durable: &watch::Sender<Durable>,
    waiting: &Receiver<IOFlushed<Types>>,
    times: &SyncTimes,
    stopped: &StopSignal,
) {
    while let Ok(first) = waiting.recv() {
        let mut callbacks = vec![first];
        callbacks.extend(waiting.try_iter());
        let began = Instant::now();
        let synced = sync(store, durable);
        times.record(began.elapsed());
        match synced {
            Ok(()) => callbacks.into_iter().for_each(|c| c.io_completed(Ok(()))),
            Err(error) => {
                tracing::error!(%error, "the Raft log could not be synced; this node stops");
                stopped.stop_for(&error);
                for callback in callbacks {
                    callback.io_completed(Err(io::Error::other(error.to_string())));
                }
            }
        }
    }
}

impl RaftLogReader<Types> for RaftLog {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<Entry>> {
        self.entries(range, usize::MAX)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        self.entries(start..end, MAX_APPEND_BYTES)
    }

    /// openraft collects this whole stream before it applies anything, which on a node that catches
    /// up may be the whole log. So it gets placeholders, and apply calls [`RaftLog::load`].
    async fn entries_stream<RB>(
        &mut self,
        range: RB,
    ) -> impl Stream<Item = io::Result<Entry>> + OptionalSend
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let (start, end) = ends(&range);
        futures::stream::iter((start..end).map(|index| {
            Ok(Entry {
                log_id: log_id(Place {
                    term: PLACEHOLDER_TERM,
                    index,
                }),
                payload: EntryPayload::Blank,
            })
        }))
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        let bytes = self.store.get_meta(Slot::Vote).map_err(io::Error::other)?;
        bytes.map(|bytes| from_bytes(&bytes)).transpose()
    }
}

impl RaftLogStorage<Types> for RaftLog {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let purged = self.store.purged().map_err(io::Error::other)?;
        let last_purged_log_id: Option<LogId> =
            purged.map(|(_, record)| from_bytes(&record)).transpose()?;
        let last = match self.store.last_index() {
            None => None,
            Some(last) => self.entries(last..=last, usize::MAX)?.pop(),
        };
        Ok(LogState {
            last_purged_log_id,
            last_log_id: last.map(|entry| entry.log_id).or(last_purged_log_id),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let bytes = to_bytes(vote)?;
        self.store
            .put_meta(Slot::Vote, &bytes, Durability::Synced)
            .map_err(failed(&self.stopped))
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        // Not synced by itself, but with the next sync of the log. After a crash, an older value is
        // valid too. It must not be much older: if no member knows after a power failure that a change of members
        // was committed, they reject the configuration that follows from it, and nothing is committed any more.
        let bytes = to_bytes(&committed)?;
        self.store
            .put_meta(Slot::Committed, &bytes, Durability::Buffered)
            .map_err(failed(&self.stopped))
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        match self
            .store
            .get_meta(Slot::Committed)
            .map_err(io::Error::other)?
        {
            None => Ok(None),
            Some(bytes) => from_bytes(&bytes),
        }
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        entries.iter().for_each(|entry| self.hashes.appended(entry));
        let records: Vec<(u64, Unsealed)> = entries
            .iter()
            .map(|entry| Ok((entry.log_id.index, to_record(entry)?)))
            .collect::<io::Result<_>>()?;
        self.store.append(records).map_err(failed(&self.stopped))?;
        let mut cache = locked(&self.cache);
        entries.into_iter().for_each(|entry| cache.push(entry));
        drop(cache);
        match &self.syncs {
            Syncs::Thread(waiting) => waiting
                .send(callback)
                .map_err(|_| io::Error::other("the sync thread has ended")),
            Syncs::Task(time) => {
                let (store, durable, time) = (self.store.clone(), self.durable.clone(), *time);
                let stopped = self.stopped.clone();
                tokio::spawn(async move {
                    tokio::time::sleep(time).await;
                    callback.io_completed(sync(&store, &durable).map_err(failed(&stopped)));
                });
                Ok(())
            }
        }
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogId>) -> io::Result<()> {
        let first_removed = last_log_id.map_or(0, |last| last.index + 1);
        locked(&self.cache).keep_below(first_removed);
        self.hashes.keep_below(first_removed);
        self.store
            .truncate_from(first_removed)
            .map_err(failed(&self.stopped))?;
        // This comes after the truncation. Otherwise, a sync that began before it would count
        // removed entries as synced.
        self.durable.send_modify(|now| {
            now.truncations += 1;
            now.next = now.next.min(first_removed);
        });
        Ok(())
    }

    async fn purge(&mut self, log_id: LogId) -> io::Result<()> {
        let record = to_bytes(&log_id)?;
        locked(&self.cache).keep_above(log_id.index);
        if self.store.last_index() < Some(log_id.index) {
            // The log was replaced by the state of another node.
            self.hashes.keep_below(0);
        }
        self.store
            .purge_to(log_id.index, &record)
            .map_err(failed(&self.stopped))
    }
}
