//! Runs long work on a database so that it can be cancelled.
//!
//! A thread cannot be aborted, and a node that stops waits for its threads. Verifying a snapshot takes
//! minutes on a large ledger, so it gets a disk that fails as soon as nobody waits for the result.

use std::io;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use cairn_storage::{Batch, Disk, DiskError, DiskRead, Durability, Limit};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::threads::{Io, run_blocking};

/// Runs `work` on the disk that `open` returns. The disk fails once the handle or the runtime is dropped.
pub(crate) fn spawn(
    io: Io,
    open: impl FnOnce() -> Result<Arc<dyn Disk>, DiskError> + Send + 'static,
    work: impl FnOnce(Arc<dyn Disk>) -> io::Result<()> + Send + 'static,
) -> AbortOnDropHandle<io::Result<()>> {
    AbortOnDropHandle::new(tokio::spawn(async move {
        let token = CancellationToken::new();
        let _cancel_on_drop = token.clone().drop_guard();
        let open_and_work = move || {
            let disk = open().map_err(io::Error::other)?;
            work(Arc::new(Cancellable { disk, token }))
        };
        run_blocking(io, open_and_work).await
    }))
}

struct Cancellable<D: ?Sized> {
    disk: Arc<D>,
    token: CancellationToken,
}

impl<D: ?Sized> Cancellable<D> {
    fn disk(&self) -> Result<&D, DiskError> {
        if self.token.is_cancelled() {
            return Err(DiskError::Io {
                doing: "verifying a snapshot",
                detail: "it was cancelled".to_owned(),
            });
        }
        Ok(&self.disk)
    }
}

impl<D: DiskRead + ?Sized> DiskRead for Cancellable<D> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, DiskError> {
        self.disk()?.get(key)
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, DiskError> {
        self.disk()?.multi_get(keys)
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: Limit,
    ) -> Result<Vec<(Bytes, Bytes)>, DiskError> {
        self.disk()?.scan(prefix, from, limit)
    }

    fn last(&self, prefix: &[u8]) -> Result<Option<(Bytes, Bytes)>, DiskError> {
        self.disk()?.last(prefix)
    }
}

impl Disk for Cancellable<dyn Disk> {
    fn write(&self, batch: &Batch<'_>, durability: Durability) -> Result<(), DiskError> {
        self.disk()?.write(batch, durability)
    }

    fn sync(&self) -> Result<(), DiskError> {
        self.disk()?.sync()
    }

    fn snapshot(&self) -> Result<Arc<dyn DiskRead>, DiskError> {
        let (disk, token) = (self.disk()?.snapshot()?, self.token.clone());
        Ok(Arc::new(Cancellable { disk, token }))
    }

    fn checkpoint(&self, path: &Path) -> Result<(), DiskError> {
        self.disk()?.checkpoint(path)
    }

    fn approximate_bytes(&self) -> Result<u64, DiskError> {
        self.disk()?.approximate_bytes()
    }

    fn tail_marker(&self) -> Result<Option<Bytes>, DiskError> {
        self.disk()?.tail_marker()
    }

    fn set_tail_marker(&self, marker: &[u8], durability: Durability) -> Result<(), DiskError> {
        self.disk()?.set_tail_marker(marker, durability)
    }
}

#[cfg(test)]
mod tests {
    use cairn_storage::SimDisk;
    use tokio::sync::oneshot;

    use super::*;

    /// Without cancellation, dropping the runtime would wait for ever.
    #[test]
    fn a_runtime_that_is_dropped_ends_work_that_would_read_for_ever()
    -> Result<(), Box<dyn std::error::Error>> {
        let runtime = tokio::runtime::Builder::new_current_thread().build()?;
        let (started, has_started) = oneshot::channel();
        let (ended, mut error) = oneshot::channel();
        let work = |disk: Arc<dyn Disk>| {
            let snapshot = disk.snapshot().map_err(io::Error::other)?;
            let _ = started.send(());
            let mut reads = std::iter::repeat_with(|| snapshot.get(b"key"));
            let _ = ended.send(reads.find_map(Result::err));
            Ok(())
        };
        let _handle = {
            let _context = runtime.enter();
            spawn(Io::Threads, || Ok(Arc::new(SimDisk::new())), work)
        };
        runtime.block_on(has_started)?;
        assert!(error.try_recv().is_err(), "the work ended too early");
        drop(runtime);
        assert!(matches!(error.try_recv()?, Some(DiskError::Io { .. })));
        Ok(())
    }
}
