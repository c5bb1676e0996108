//! `testnet/demo --benchmark`: the demo's figures beside their goals. A missed goal is no error.

use super::report::Report;
use crate::steps::thousands;

/// From the start of the cluster to the last check, for the whole of Suzhou on four nodes.
const TARGET_WHOLE_S: f64 = 30.0;
/// The draw itself.
const TARGET_DRAW_MS: f64 = 500.0;
/// A node's memory.
const TARGET_MEMORY: u64 = 1 << 30;
/// The ledger database, for each row of the roster.
const TARGET_ROW_BYTES: f64 = 200.0;

/// Registering, as a multiple of [`super::limit::measure`].
const TARGET_REGISTERING: f64 = 2.0;

pub fn print(report: &Report) {
    println!("\nMeasured on {} cores", report.cores);
    let whole = report.cluster_start_to_verified_s;
    // The goal is for the whole of Suzhou on four nodes.
    let comparable = report.nodes <= 4;
    let goal = |met: bool, goal: &str| match (comparable, met) {
        (true, true) => format!("   (goal: {goal})"),
        (true, false) => format!("   (goal missed: {goal})"),
        (false, _) => String::new(),
    };
    line(
        "start -> verified",
        format!(
            "{whole:.1} s{}",
            goal(whole <= TARGET_WHOLE_S, "at most 30 s")
        ),
    );
    line(
        "the draw itself",
        format!(
            "{:.0} ms{}",
            report.draw_ms,
            goal(report.draw_ms < TARGET_DRAW_MS, "under 500 ms")
        ),
    );
    // With few applicants, fixed costs decide the time and the size of a row.
    let goal_if_large = |met: bool, text: &str| match report.applicants >= 100_000 {
        true => goal(met, text),
        false => String::new(),
    };
    let ratio = report.registering_s / report.registering_limit_s;
    line(
        "registering",
        format!(
            "{:.1} s, {ratio:.1} times as long as hashing and writing the rows{}",
            report.registering_s,
            goal_if_large(ratio <= TARGET_REGISTERING, "at most 2 times")
        ),
    );
    let memory = report.peak_memory_bytes;
    line(
        "memory of a node",
        format!(
            "{:.0} MiB at most (node {}){}",
            memory as f64 / f64::from(1 << 20),
            report.peak_memory_node,
            goal(memory < TARGET_MEMORY, "under 1 GiB")
        ),
    );
    let per_row = report.ledger_bytes as f64 / f64::from(report.applicants);
    line(
        "ledger on disk",
        format!(
            "{:.1} MB, {per_row:.0} bytes for each applicant{}; Raft's log {:.1} MB",
            report.ledger_bytes as f64 / 1e6,
            goal_if_large(per_row < TARGET_ROW_BYTES, "under 200"),
            report.raft_bytes as f64 / 1e6,
        ),
    );
    if let Some(crash) = &report.crash {
        line(
            "leader killed",
            format!(
                "certified again after {:.2} s; nothing of {} acknowledged entries lost",
                crash.certified_again_s, crash.acknowledged_entries
            ),
        );
    }
    for proof in &report.proofs {
        let bytes = thousands(proof.bytes);
        line("proof file", format!("{bytes} bytes: {}", proof.what));
    }
}

fn line(name: &str, value: String) {
    println!("  {name:<18} {value}");
}
