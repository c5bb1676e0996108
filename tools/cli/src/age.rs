//! Describes an old answer: what it says was so at its time, and what happened since is unknown.
//!
//! `cairn_client::age` decides which answers are old. A command may say it itself: tables in a line, lists
//! and texts on stderr (`output::note_age`), failures behind their message. If it does not, `main` does.

use std::sync::atomic::{AtomicBool, Ordering};

use cairn_client::age::is_old;
use cairn_client::system;
use cairn_client::text::timestamp;

/// What to do about an old answer of a node.
pub const OTHER_NODE: &str = "ask another node with --node";

/// Whether the command has described an age.
static DESCRIBED: AtomicBool = AtomicBool::new(false);

/// Whether the command has said that its answer is old.
pub fn was_described() -> bool {
    DESCRIBED.load(Ordering::Relaxed)
}

/// Says that `what`, such as "this list is", is as of this time.
pub fn sentence(what: &str, as_of_ms: u64) -> String {
    format!("{what} as of {}", describe(as_of_ms, OTHER_NODE))
}

/// A line of a table that says how old the answer is, and what to do about it. None if it is recent.
pub fn as_of(as_of_ms: u64, advice: &str) -> Option<(String, String)> {
    let is_old = is_old(as_of_ms, system::now_ms());
    is_old.then(|| ("as of".to_owned(), describe(as_of_ms, advice)))
}

fn describe(as_of_ms: u64, advice: &str) -> String {
    DESCRIBED.store(true, Ordering::Relaxed);
    let time = timestamp(as_of_ms);
    format!("{time}: what happened since is unknown; {advice}")
}
