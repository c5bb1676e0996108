//! Starts the node again once what it lacked is there: space on its disk, the disk itself, an address, or an intact
//! state.
//!
//! The program re-executes itself. The process id stays the same, so a supervisor notices nothing.

use std::convert::Infallible;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::Context as _;
use cairn_files::own_file;
use tokio::signal::unix::{SignalKind, signal};

use super::member::runtime;
use super::{preflight, systemd};
use crate::config::Config;
use crate::log;

/// The interval at which the checks of the start are repeated.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The time for handing over leadership and closing the databases. Calls that wait for a certificate would take all
/// the time that they are given, while the ledger may wait for this node.
const STOP_TIME: Duration = Duration::from_secs(2);

/// Restarts the node as it is, unless it has stopped in order and restarted by then. The databases are crash-safe.
pub(super) fn soon() {
    std::thread::spawn(|| {
        std::thread::sleep(STOP_TIME);
        let Err(error) = now();
        tracing::error!("{error:#}");
    });
}

/// Restarts a node that did not start for this `reason`, once `passed` returns. Returns if it is told to stop.
pub(super) fn after(
    reason: &anyhow::Error,
    passed: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<()> {
    let has_passed = runtime()?.block_on(async {
        let mut term = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        tracing::error!("{reason:#}");
        // Otherwise the rest of the boot would wait, too.
        systemd::ready(&format!("not serving: {reason:#}"));
        anyhow::Ok(tokio::select! {
            passed = passed => passed.map(|()| true)?,
            _ = term.recv() => false,
            _ = interrupt.recv() => false,
        })
    })?;
    match has_passed {
        true => match now()? {},
        false => Ok(()),
    }
}

/// Waits until the start no longer lacks what was `late`, also because the settings were corrected.
pub(super) async fn arrival(config: &Config, late: &anyhow::Error) -> anyhow::Result<()> {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        // A file that is being edited ends nothing.
        let Ok(config) = config.reload() else {
            continue;
        };
        match preflight::before_start(&config) {
            // For anything else that is late, the next start waits, and says so.
            Err(error) if error.to_string() == late.to_string() => {}
            _ => return Ok(()),
        }
    }
}

/// Gives the process its name back: after [`now`], the system calls it `exe`, so that people and tools would not find
/// it. Call it before any thread starts.
#[expect(clippy::disallowed_methods, reason = "only this process has this file")]
pub(super) fn restore_name() {
    const NAME: &str = "/proc/self/comm";
    let program = PathBuf::from(std::env::args_os().next().unwrap_or_default());
    if let Some(name) = program.file_name()
        && own_file::read(NAME).is_ok_and(|name| name == b"exe\n")
    {
        // The node works under any name.
        let _ = std::fs::write(NAME, name.as_encoded_bytes());
    }
}

/// Re-executes this program with the same arguments. Returns only if that fails.
pub(super) fn now() -> anyhow::Result<Infallible> {
    let mut args = std::env::args_os();
    // This is the running executable, even if an upgrade has replaced its file.
    let mut program = Command::new("/proc/self/exe");
    if let Some(name) = args.next() {
        program.arg0(name);
    }
    log::drain();
    let error = program.args(args).exec();
    Err(error).context("this node could not restart itself: restart it")
}
