//! Whether blocking work runs on other threads, as in a node, or inline, as in the simulator.

use std::io;
use std::time::Duration;

/// How many bytes of Raft's newest entries a simulated member keeps in memory. This is so little
/// that it also reads entries from disk.
pub const SIMULATED_ENTRY_CACHE_BYTES: usize = 4 << 10;

/// Whether work is done on other threads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Io {
    /// Apply and sync have their own threads, and forwarded signatures are verified on others.
    Threads,
    /// Everything runs as tasks on the calling runtime.
    Simulated {
        /// How long a sync takes.
        sync: Duration,
        /// How many bytes of Raft's newest entries stay in memory: [`SIMULATED_ENTRY_CACHE_BYTES`], or 0.
        entry_cache_bytes: usize,
    },
}

/// Runs work that may take long on another thread or, in the simulator, on the current one.
pub(crate) async fn run_blocking<T: Send + 'static>(
    io: Io,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    match io {
        Io::Simulated { .. } => work(),
        Io::Threads => tokio::task::spawn_blocking(work)
            .await
            .map_err(io::Error::other)?,
    }
}
