//! Names the nodes whose answers were false or had no proof.
//!
//! A node is named if it reports a fault of its own, or after another one has answered better: if all fail alike,
//! the cause is elsewhere. The list is process-wide, because the released `show_failed` is.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

/// A node is named at most once in this time, however often it fails.
const REPEAT_AFTER: Duration = Duration::from_secs(600);

static SHOW: OnceLock<fn(&str)> = OnceLock::new();
/// By URL: when the node was named, and why.
static NAMED: Mutex<BTreeMap<String, (Instant, String)>> = Mutex::new(BTreeMap::new());

/// From now on, `show` gets a sentence that names a node whose answer was false or had no proof, at most once
/// in ten minutes for each node. Only the first call of this function has an effect.
pub fn show_failed(show: fn(&str)) {
    let _ = SHOW.set(show);
}

/// The URLs of the nodes that were named in the last ten minutes, each with the reason.
#[doc(hidden)]
pub fn failed_lately() -> Vec<(String, String)> {
    let named = named();
    let named = named
        .iter()
        .map(|(url, (_, why))| (url.clone(), why.clone()));
    named.collect()
}

pub(crate) fn report(url: &str, why: &dyn Display) {
    let why = why.to_string();
    let why = why.lines().next().unwrap_or_default();
    {
        let mut named = named();
        if named.contains_key(url) {
            return;
        }
        named.insert(url.to_owned(), (Instant::now(), why.to_owned()));
    }
    if let Some(show) = SHOW.get() {
        show(&format!(
            "the answer of {url} was not used, and another node was asked: {why}"
        ));
    }
}

fn named() -> MutexGuard<'static, BTreeMap<String, (Instant, String)>> {
    let mut named = NAMED.lock().unwrap_or_else(PoisonError::into_inner);
    named.retain(|_, (at, _)| at.elapsed() < REPEAT_AFTER);
    named
}
