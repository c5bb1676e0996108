//! A certificate never claims to be the latest one at a time in the future. An answer to a read
//! never claims to be the latest state if a newer one was certified long before. (Bugs 12 and 20 in
//! `planted`.)

use std::collections::BTreeMap;

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;

use crate::notes::Notes;

/// How far clocks may differ in simulations without wrong clocks.
pub const SKEW_MS: u64 = 750;

const NAME: &str = "freshness_is_never_overstated";

pub fn seen(notes: &Notes, by: u64, certified: &CertifiedCheckpoint, now_ms: u64) {
    let claimed = certified.latest_as_of_ms();
    if claimed > now_ms + SKEW_MS {
        let height = certified.header().height;
        let ahead = claimed - now_ms;
        let what = format!("{by} serves {height} as the latest of {ahead} ms ahead of now");
        notes.violation(NAME, what);
    }
}

/// Checks an answer to a read. `certified_at` has the time at which each height was first
/// certified.
pub fn read(notes: &Notes, certified_at: &BTreeMap<u64, u64>, by: u64, height: u64, as_of_ms: u64) {
    let mut newer = certified_at.range(height + 1..);
    if let Some((newer, at)) = newer.find(|(_, at)| **at + SKEW_MS < as_of_ms) {
        let before = as_of_ms - at;
        let what = format!(
            "{by} says that {height} was the latest, of a time {before} ms after {newer} was certified"
        );
        notes.violation(NAME, what);
    }
}
