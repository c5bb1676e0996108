//! What every test with real nodes needs: a folder, its turn, and a clean environment.

use std::ffi::OsStr;
use std::path::Path;
use std::process::Command;
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::ports::{BASE_VARIABLE, TEST_BASE};
use super::process;

static CLUSTERS: Mutex<()> = Mutex::new(());

thread_local! {
    /// Held until the test's thread ends, so one test can have several folders.
    static TURN: MutexGuard<'static, ()> = CLUSTERS.lock().unwrap_or_else(PoisonError::into_inner);
}

/// A temporary folder for the nodes of a test. It stays, with their logs, if the test fails.
#[derive(Debug)]
pub struct TestFolder(tempfile::TempDir);

impl TestFolder {
    /// Waits for other tests that have one: `cargo test` would run them at the same time.
    pub fn new() -> std::io::Result<TestFolder> {
        TURN.with(|_| ());
        tempfile::TempDir::with_prefix("cairn-").map(TestFolder)
    }

    /// Where it is.
    pub fn path(&self) -> &Path {
        self.0.path()
    }
}

impl Drop for TestFolder {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.disable_cleanup(true);
            eprintln!("The nodes' files and logs are in {}", self.path().display());
        }
    }
}

/// A command of a test: without the shell's settings, and with the tests' ports.
pub fn test_command(program: impl AsRef<OsStr>) -> Command {
    let mut command = process::command(program);
    if std::env::var_os(BASE_VARIABLE).is_none() {
        command.env(BASE_VARIABLE, TEST_BASE.to_string());
    }
    command
}
