//! A disk that collects the writes of many blocks in memory, and passes them on as one batch.
//!
//! Every block rewrites the upper pages of the map, and they are most of what it writes. Here a page
//! that changes many times is written once. The batch is atomic and contains Raft's position, so
//! after a crash the state is that after an earlier block, and the Raft log has the rest. Keys and
//! values on disk are the same as without this layer.
//!
//! Only large batches start a buffer. A ledger with few writes would gain nothing from one, and
//! without it a killed node has its last block and certificate on disk.
//!
//! `buffer` holds the pairs, and `layers` reads them together with the disk. A snapshot keeps the
//! buffers of its time in memory.

mod buffer;
mod layers;

use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError, SyncSender};
use std::sync::{Arc, Mutex, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use bytes::Bytes;

use self::buffer::{Buffer, MAX_KEY_BYTES, Version};
use self::layers::{Layer, Layers};
use crate::disk::{Activity, Batch, Disk, DiskError, DiskRead, Durability, Limit, Op};

/// A batch of at least this many changes begins a buffer. It is a block of about six entries.
const LONG_BATCH: usize = 48;
/// A batch with more changes is written at once: readers would wait while it is inserted.
const MAX_BUFFERED_BATCH: usize = 16_384;
/// The longest time that a write stays in memory. A start after a crash applies its blocks again.
const MAX_AGE: Duration = Duration::from_secs(2);
/// A buffer is written when nothing was added for this long.
const MAX_IDLE: Duration = Duration::from_millis(100);

/// A disk with a write-back buffer.
pub struct WriteBack<D: Disk> {
    shared: Arc<Shared<D>>,
    /// Wakes the thread that writes buffers. It ends when this is dropped.
    wake: Option<SyncSender<()>>,
    thread: Option<JoinHandle<()>>,
}

struct Shared<D> {
    /// The size at which a buffer is written.
    full_bytes: usize,
    /// Held while buffers are written, so that they reach the disk in their order.
    writing: Mutex<()>,
    state: RwLock<State<D>>,
}

struct State<D> {
    /// At most two buffers: one that is being written, and one that takes writes.
    layers: Layers<D>,
    /// If the last buffer takes writes: the times of its first and its last one.
    open: Option<(Instant, Instant)>,
    /// Why a buffer could not be written. It stays readable, and no more writes are accepted.
    failure: Option<DiskError>,
}

impl<D: Disk> std::fmt::Debug for WriteBack<D> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("WriteBack")
    }
}

impl<D: Disk> WriteBack<D> {
    /// Creates buffers of about `memory_bytes` in total in front of `disk`.
    pub fn new(disk: D, memory_bytes: usize) -> Result<Self, DiskError> {
        let layers = Layers {
            buffers: Vec::new(),
            disk: Arc::new(disk),
        };
        let shared = Arc::new(Shared {
            // Two buffers, and the copy that the disk makes of one.
            full_bytes: memory_bytes / 3,
            writing: Mutex::default(),
            state: RwLock::new(State {
                layers,
                open: None,
                failure: None,
            }),
        });
        let (wake, woken) = mpsc::sync_channel(1);
        let writer = shared.clone();
        let thread = std::thread::Builder::new().name("write-back".to_owned());
        let thread = thread.spawn(move || writer.write_when_due(&woken));
        let thread = thread.map_err(|error| DiskError::Io {
            doing: "starting a thread",
            detail: error.to_string(),
        })?;
        Ok(Self {
            shared,
            wake: Some(wake),
            thread: Some(thread),
        })
    }

    /// The disk below, which lacks the buffered writes.
    pub fn below(&self) -> Arc<D> {
        self.shared.read().layers.disk.clone()
    }
}

impl<D: Disk> Drop for WriteBack<D> {
    fn drop(&mut self) {
        self.wake = None;
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
        // The disk logs a failure, and the Raft log has the blocks.
        let _ = self.shared.write_back(None);
    }
}

impl<D: Disk> Shared<D> {
    fn read(&self) -> RwLockReadGuard<'_, State<D>> {
        self.state.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn lock(&self) -> RwLockWriteGuard<'_, State<D>> {
        self.state.write().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds `batch` to the buffer if it belongs there, and returns the buffer's size before and after.
    fn buffer(&self, batch: &Batch<'_>) -> Result<Option<(usize, usize)>, DiskError> {
        let size = |op: &Op<'_>| match op {
            Op::Put { key, value } if key.len() <= MAX_KEY_BYTES => Some(value.len()),
            _ => None,
        };
        let (changes, bytes) = (
            batch.ops().len(),
            batch.ops().iter().map(size).sum::<Option<usize>>(),
        );
        let fits = changes <= MAX_BUFFERED_BATCH
            && bytes.is_some_and(|bytes| bytes <= self.full_bytes / 4);
        let mut state = self.lock();
        state.failure.clone().map_or(Ok(()), Err)?;
        if !fits || (state.layers.buffers.is_empty() && changes < LONG_BATCH) {
            return Ok(None);
        }
        let now = Instant::now();
        if state.open.is_none() {
            let (buffer, version) = (Arc::default(), Version::NEWEST);
            state.layers.buffers.push(Layer { buffer, version });
        }
        state.open.get_or_insert((now, now)).1 = now;
        Ok(state.layers.buffers.last().map(|layer| {
            let mut buffer = locked(&layer.buffer);
            let before = buffer.bytes();
            for op in batch.ops() {
                if let Op::Put { key, value } = op {
                    buffer.put(key, value);
                }
            }
            (before, buffer.bytes())
        }))
    }

    /// Writes all that is buffered now to the disk, and after it `batch`.
    fn write_back(&self, batch: Option<(&Batch<'_>, Durability)>) -> Result<(), DiskError> {
        let _writing = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        let (closed, disk) = {
            let mut state = self.lock();
            state.failure.clone().map_or(Ok(()), Err)?;
            state.open = None;
            let closed = state
                .layers
                .buffers
                .first()
                .map(|layer| layer.buffer.clone());
            (closed, state.layers.disk.clone())
        };
        if let Some(closed) = closed {
            let buffer = closed.read().unwrap_or_else(PoisonError::into_inner);
            let written = disk.write(&buffer.batch(), Durability::Buffered);
            drop(buffer);
            let mut state = self.lock();
            state.failure = written.clone().err();
            written?;
            state.layers.buffers.remove(0);
        }
        batch.map_or(Ok(()), |(batch, durability)| disk.write(batch, durability))
    }

    fn write_when_due(&self, woken: &mpsc::Receiver<()>) {
        loop {
            let woke = match self.due_in() {
                None => woken.recv().is_ok(),
                Some(Duration::ZERO) => self.write_back(None).is_ok(),
                Some(wait) => woken.recv_timeout(wait) != Err(RecvTimeoutError::Disconnected),
            };
            if !woke {
                return;
            }
        }
    }

    /// The time until the buffer that takes writes has to be written, if there is one.
    fn due_in(&self) -> Option<Duration> {
        let state = self.read();
        let ((first, last), layer) = state.open.zip(state.layers.buffers.last())?;
        let buffer = layer.buffer.read().unwrap_or_else(PoisonError::into_inner);
        let due = (first + MAX_AGE).min(last + MAX_IDLE);
        Some(match buffer.bytes() >= self.full_bytes {
            true => Duration::ZERO,
            false => due.saturating_duration_since(Instant::now()),
        })
    }
}

fn locked(buffer: &RwLock<Buffer>) -> RwLockWriteGuard<'_, Buffer> {
    buffer.write().unwrap_or_else(PoisonError::into_inner)
}

impl<D: Disk> DiskRead for WriteBack<D> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, DiskError> {
        self.shared.read().layers.get(key)
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, DiskError> {
        self.shared.read().layers.multi_get(keys)
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: Limit,
    ) -> Result<Vec<(Bytes, Bytes)>, DiskError> {
        self.shared.read().layers.scan(prefix, from, limit)
    }

    fn last(&self, prefix: &[u8]) -> Result<Option<(Bytes, Bytes)>, DiskError> {
        self.shared.read().layers.last(prefix)
    }
}

impl<D: Disk> Disk for WriteBack<D> {
    fn write(&self, batch: &Batch<'_>, durability: Durability) -> Result<(), DiskError> {
        let buffered = match durability {
            Durability::Buffered => self.shared.buffer(batch)?,
            Durability::Synced => None,
        };
        let Some((before, after)) = buffered else {
            return self.shared.write_back(Some((batch, durability)));
        };
        let full = self.shared.full_bytes;
        if after >= full + full / 8 {
            // The thread does not keep up, so the writer has to wait.
            return self.shared.write_back(None);
        }
        if let Some(wake) = self.wake.as_ref().filter(|_| before == 0 || after >= full) {
            let _ = wake.try_send(());
        }
        Ok(())
    }

    fn sync(&self) -> Result<(), DiskError> {
        self.shared.write_back(None)?;
        self.below().sync()
    }

    fn snapshot(&self) -> Result<Arc<dyn DiskRead>, DiskError> {
        // While this lock is held, the disk receives no writes that are newer than the buffers above it.
        let state = self.shared.read();
        let (disk, mut buffers) = (state.layers.disk.snapshot()?, Vec::new());
        for (place, layer) in (1..).zip(&state.layers.buffers) {
            // A closed buffer does not change, and the thread that writes it holds its lock.
            let version = match state.open.is_some() && place == state.layers.buffers.len() {
                true => locked(&layer.buffer).snapshot(),
                false => Version::NEWEST,
            };
            let buffer = layer.buffer.clone();
            buffers.push(Layer { buffer, version });
        }
        Ok(match buffers.is_empty() {
            true => disk,
            false => Arc::new(Layers { buffers, disk }),
        })
    }

    fn checkpoint(&self, path: &Path) -> Result<(), DiskError> {
        self.shared.write_back(None)?;
        self.below().checkpoint(path)
    }

    fn approximate_bytes(&self) -> Result<u64, DiskError> {
        self.below().approximate_bytes()
    }

    fn approximate_bytes_between(&self, first: &[u8], last: &[u8]) -> u64 {
        self.below().approximate_bytes_between(first, last)
    }

    fn activity(&self) -> Activity {
        self.below().activity()
    }

    fn compact(&self, first: &[u8], last: &[u8]) -> Result<(), DiskError> {
        self.shared.write_back(None)?;
        self.below().compact(first, last)
    }

    fn tail_marker(&self) -> Result<Option<Bytes>, DiskError> {
        self.below().tail_marker()
    }

    fn set_tail_marker(&self, marker: &[u8], durability: Durability) -> Result<(), DiskError> {
        self.below().set_tail_marker(marker, durability)
    }
}
