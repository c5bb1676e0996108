//! `cairn audit replay`: replays the chain from the genesis, and compares every block.

use std::path::PathBuf;
use std::time::Instant;

use cairn_client::session;
use cairn_monitor::TemporaryState;
use cairn_office::audit::Bodies;
use cairn_office::audit::replay::{self, Replayed};
use serde::Serialize;

use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, line, timestamp};
use crate::progress;

/// Replays the chain up to the newest certified block, or up to `until`, and prints a report.
pub async fn run(
    global: &Global,
    until: Option<u64>,
    bodies: Option<PathBuf>,
) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let started = Instant::now();
    let bar = progress::bar(global, 0, "replaying blocks");
    let newest = session.checkpoint().await?;
    let latest_as_of_ms = newest.latest_as_of_ms();
    let bodies = Bodies::new(bodies);
    let state = TemporaryState::new()?;
    let replayed = replay::replay_into(state, &session, newest, until, &bodies, &bar).await?;
    bar.finish();
    let Replayed {
        blocks,
        entries,
        tree_size,
        certificates,
    } = replayed;
    let report = Report {
        ok: true,
        blocks,
        entries,
        certificates,
        height: blocks.saturating_sub(1),
        tree_size,
        latest_as_of: timestamp(latest_as_of_ms),
        latest_as_of_ms,
        seconds: (started.elapsed().as_secs_f64() * 1000.0).round() / 1000.0,
    };
    output::print(global, &report, Report::table);
    Ok(())
}

/// The result of a replay.
#[derive(Debug, Serialize)]
struct Report {
    ok: bool,
    blocks: u64,
    entries: u64,
    certificates: u64,
    height: u64,
    tree_size: u64,
    /// Until when the newest checkpoint before the replay was the latest one.
    latest_as_of: String,
    latest_as_of_ms: u64,
    seconds: f64,
}

impl Report {
    fn table(&self) -> Vec<(String, String)> {
        vec![
            line(
                "result",
                "every header, outcome and certificate matches the replay",
            ),
            line("blocks", count(self.blocks)),
            line("entries handed in", count(self.entries)),
            line("entries in the log", count(self.tree_size)),
            line("certificates", count(self.certificates)),
            line("height", count(self.height)),
            line("ledger as of", &self.latest_as_of),
            line("seconds", self.seconds),
        ]
    }
}
