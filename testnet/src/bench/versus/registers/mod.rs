//! Compares transactions of 100 writes with etcd's, and with those of an earlier release.
//!
//! Each system creates the same names with the same random values, and then changes every name. Each write has its
//! expected version. The requests are prepared in advance; the rows for `cairn kv put` include the client's work.

mod cairn;
mod etcd;

use std::time::Duration;

use anyhow::Context as _;
use bytes::Bytes;

use super::{Options, summary_cells};
use crate::bench::cpu;
use crate::harness::layout::Layout;
use crate::harness::programs::Programs;
use crate::workload::rng::Rng;

/// The writes of one transaction.
const WRITES: usize = 100;
const VALUE_BYTES: usize = 200;

/// The figures of one run, each with the heading of its row.
type Figures = Vec<(String, f64)>;

/// The names in the order in which they are written, and two values for each.
struct Workload {
    names: Vec<String>,
    values: [Vec<Bytes>; 2],
}

impl Workload {
    fn new(count: usize, rng: &Rng) -> Workload {
        // Letters and digits, so that a value is also a cell of a CSV file.
        const ALPHABET: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
        let character = |_| ALPHABET[rng.below(ALPHABET.len() as u64) as usize];
        let value = |_| Bytes::from_iter((0..VALUE_BYTES).map(character));
        // The random prefix keeps the names out of order, as their hashes are in Cairn.
        let name = |number| format!("licence/{:06}/{number}", rng.below(1_000_000));
        Workload {
            names: (0..count).map(name).collect(),
            values: [(); 2].map(|()| (0..count).map(value).collect()),
        }
    }

    /// Each round: the word for its names, the version that they get, and their values.
    fn rounds(&self) -> [(&'static str, u64, &[Bytes]); 2] {
        [("new", 1, &self.values[0]), ("changed", 2, &self.values[1])]
    }
}

/// Runs `write`, which returns its names a second. Adds that rate, and the processor time of the nodes `pids` for
/// each of the `count` names, until they are idle again.
async fn measure(
    figures: &mut Figures,
    what: &str,
    pids: &[u32],
    count: usize,
    write: impl Future<Output = anyhow::Result<f64>>,
) -> anyhow::Result<()> {
    let before = cpu::time_when_idle(pids).await;
    let rate = write.await?;
    let used: Duration = cpu::time_when_idle(pids).await - before;
    figures.push((format!("{what} a second"), rate));
    figures.push((
        format!("{what}, µs of the nodes for each"),
        used.as_secs_f64() * 1e6 / count as f64,
    ));
    Ok(())
}

pub(super) async fn run(
    layout: &Layout,
    programs: &Programs,
    options: &Options,
    names: usize,
) -> anyhow::Result<()> {
    let baseline = options
        .baseline
        .as_ref()
        .map(|directory| Programs::beside(&directory.join("cairn")));
    let baseline = baseline.transpose()?;
    let (mut of_cairn, mut of_etcd, mut of_baseline) = (Vec::new(), Vec::new(), Vec::new());
    for pair in 1..=options.pairs {
        let workload = Workload::new(names, &Rng::new(pair));
        of_cairn.push(
            cairn::run(layout, programs, None, &workload)
                .await
                .context("Cairn")?,
        );
        of_etcd.push(
            etcd::run(&layout.root().join("etcd"), &workload)
                .await
                .context("etcd")?,
        );
        if let Some(baseline) = &baseline {
            of_baseline.push(
                cairn::run(layout, programs, Some(baseline), &workload)
                    .await
                    .context("the baseline")?,
            );
        }
        println!("pair {pair} of {} is done", options.pairs);
    }
    print_table("etcd", &of_cairn, &of_etcd);
    if baseline.is_some() {
        print_table("baseline", &of_cairn, &of_baseline);
    } else {
        print_alone(&of_cairn, &of_etcd[0]);
    }
    Ok(())
}

fn series(runs: &[Figures], heading: &str) -> Vec<f64> {
    let figures = runs.iter().flatten().filter(|(other, _)| other == heading);
    figures.map(|(_, figure)| *figure).collect()
}

/// Prints the figures that both systems have.
fn print_table(name: &str, ours: &[Figures], theirs: &[Figures]) {
    println!(
        "\n{:<52} {:>24} {name:>24} {:>20}",
        "median (least to most)", "Cairn", "ratio"
    );
    for (heading, _) in &theirs[0] {
        let [ours, theirs, ratio] = summary_cells(&series(ours, heading), &series(theirs, heading));
        println!("{heading:<52} {ours:>24} {theirs:>24} {ratio:>20}");
    }
}

/// Prints the figures of Cairn that are not `compared`.
fn print_alone(ours: &[Figures], compared: &Figures) {
    for (heading, _) in &ours[0] {
        if compared.iter().all(|(other, _)| other != heading) {
            let figures = series(ours, heading);
            let [cell, ..] = summary_cells(&figures, &figures);
            println!("{heading:<52} {cell:>24}");
        }
    }
}
