//! Lets blocks and answers go before compactions.
//!
//! Flushes keep the normal priority, because blocks and snapshots wait for them. RocksDB's own setting is the
//! lowest priority, with which a busy machine stops a node for many seconds.

use std::sync::Once;
use std::thread;

/// This leaves compactions a sixth of a busy processor, which is about what constant bulk writes need.
const NICENESS: i32 = 7;

/// Starts the thread for the compactions of all databases. On Linux, each thread has a priority of its own, which
/// it inherits from the thread that starts it.
pub(super) fn lower_for_compactions() {
    static STARTED: Once = Once::new();
    let start = || {
        if cfg!(target_os = "linux")
            && rustix::process::nice(NICENESS).is_ok()
            && let Ok(mut env) = rocksdb::Env::new()
        {
            env.set_background_threads(1);
        }
    };
    STARTED.call_once(|| drop(thread::spawn(start).join()));
}
