//! The desk: a browser application in which notaries, registrars and other offices review, sign and forward drafts.
//!
//! The desk runs on the office's own machine. Lists and keys stay there, and the browser receives neither keys nor
//! anything that could replace them. `cairn_office` implements the steps, and `cairn_ledger` decides what is allowed.
//! This crate presents the steps, and stores the office's files.
//!
//! Pages are complete HTML documents, so that reloading a page loses nothing. A small script keeps the pages up to
//! date.
//!
//! # Modules
//!
//! From a request down to the disk. Each module uses only the modules below it.
//!
//! - `server`: the routes, and who may use them.
//! - `pages`: a handler for each address: inbox, entries, lotteries, health codes and settings. The forms of a
//!   lottery, and when they are offered, are in `pages::lottery`. Every signature passes `pages::review`.
//! - `workflows`: the steps, jobs and stored tasks of lotteries and health codes.
//! - `exchange`: drafts, tags and cards that travel through the nodes, and the status of a draft.
//! - `desk`: the state that handlers share, and how their replies become responses.
//! - `cases`, `counter`, `prizes`: parts of that state: the people whose health codes need attention, a shop's
//!   counter, and the winners that were read last.
//! - `station`: a further part of that state: the last check-ins of a station.
//! - `ui`: texts in both languages, pieces of HTML, submitted forms, and forms that wait for the person.
//! - `job_runner`: threads for work that outlasts a request.
//! - `store`: the office's directory, with its settings, keys, drafts, documents and cards, and the outbox, in which
//!   every entry is stored before it is sent.
//! - `error`, `options`: `DeskError`, and the [`Options`] of [`run`].
//! - `file_names`: what a clerk calls the desk's own files.

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod cases;
mod counter;
mod desk;
mod error;
mod exchange;
mod file_names;
mod job_runner;
mod options;
mod pages;
mod prizes;
mod server;
mod station;
mod store;
mod ui;
mod workflows;

use std::fs::TryLockError;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use cairn_client::failure::Failure;

use desk::Desk;
use server::access::{self, Access};
use store::folder::{self, Folder};
use workflows::lottery;

pub use options::Options;

/// The stack of each thread that runs the desk. In an unoptimised build, its deepest pages need more than the default
/// of 2 MiB.
pub const STACK_BYTES: usize = 8 << 20;

/// Runs the desk until nobody uses it. `open` opens a file in the user's browser; if the desk runs already
/// for this folder, that is all that happens.
pub async fn run(options: Options, open: impl Fn(&Path) + Send + Sync) -> Result<(), Failure> {
    let folder = Folder::open(&options.folder)?;
    let lock = folder.path().join("desk.lock");
    #[expect(clippy::disallowed_methods, reason = "opens the lock file")]
    let file = std::fs::File::options()
        .write(true)
        .create(true)
        .truncate(false)
        .open(&lock)
        .map_err(|error| folder::file_error(&lock, &error))?;
    match file.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => {
            open(&folder.path().join("open.html"));
            return Ok(());
        }
        Err(TryLockError::Error(error)) => return Err(folder::file_error(&lock, &error)),
    }
    // Only now: a desk that runs already may be receiving a file.
    folder.clear_uploads();
    let desk = Arc::new(Desk::new(folder, &options)?);
    lottery::migration::run(&desk)?;
    let listeners = access::listen().await;
    let listeners =
        listeners.map_err(|error| Failure::failed(format!("cannot listen: {error}")))?;
    let port = listeners.first().and_then(|first| first.local_addr().ok());
    let access = Arc::new(Access::new(port.map_or(0, |address| address.port())));
    let page = access.write(desk.folder.path())?;
    let router = server::router(desk.clone(), access);
    for listener in listeners {
        let router = router.clone();
        tokio::spawn(async move { axum::serve(listener, router).await });
    }
    let ours = desk.clone();
    let settling = tokio::spawn(async move { ours.keep_settling().await });
    lottery::jobs::resume_all(&desk);
    open(&page);
    while desk.is_used(options.idle_timeout) {
        pages::codes::forget_settled_questions(&desk);
        desk.questions.expire();
        desk.checks.expire();
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    settling.abort();
    desk.folder.clear_uploads();
    let _ = std::fs::remove_file(&page);
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::path::PathBuf;

    /// A session from anywhere else would send entries past the outbox. This is no rule of clippy, because
    /// `clippy.toml` holds for all crates, and every command connects by itself.
    #[test]
    fn only_the_desk_itself_connects_to_nodes() {
        let sources = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("src");
        let mut paths = vec![sources.clone()];
        while let Some(path) = paths.pop() {
            if let Ok(files) = std::fs::read_dir(&path) {
                paths.extend(files.map(|file| file.unwrap().path()));
            } else if path != sources.join("desk.rs") {
                let text = std::fs::read_to_string(&path).unwrap();
                let calls = |before: &str| text.matches(&format!("{before}connect{}", '(')).count();
                assert_eq!(calls(""), calls("."), "use Desk::connect in {path:?}");
            }
        }
    }
}
