//! Compares the speed of writes with etcd's, on the same machine and with the same clients.
//!
//! Both systems keep three copies, wait for the disks of a majority, and have the same election
//! timeouts, load generator and number of connections. Only one runs at a time, in turns. They do
//! different work, which is printed, too: each Cairn node verifies every signature and maintains a
//! tree and a map. Messages are signed in advance and not measured.

mod cairn;
mod entries;
mod etcd;
mod growth;
mod registers;
mod system;

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, anyhow, bail};
use clap::Args;

use self::entries::Authors;
use self::system::{Run, limit};
use crate::harness::cluster;
use crate::harness::installation;
use crate::harness::layout::Layout;
use crate::harness::programs::Programs;
use crate::harness::signals::interrupted;

const NODES: usize = 3;
/// So many entries stay within an author's hourly quota.
const ENTRIES_PER_AUTHOR: u32 = 1_000_000;

const AFTER_HELP: &str = "\
Examples:
  testnet/versus-etcd                  # three pairs of runs, about two minutes
  testnet/versus-etcd --pairs 7        # a more stable median
  testnet/versus-etcd --leader-apart   # the leader shares its processor with no other node or client
  testnet/versus-etcd --authors 200    # entries of many authors
  testnet/versus-etcd --grow 1000000   # the ratio at each size, while both grow to this many entries
  testnet/versus-etcd --register 100000   # transactions of 100 writes, each with its expected version

Needs etcd: on Debian, apt-get install etcd-server. Medians of all runs are printed, with the minimum and the maximum.
A ratio is Cairn's value divided by etcd's in the same pair.";

/// What the comparison takes.
#[derive(Debug, Clone, Args)]
#[command(after_help = installation::commands(AFTER_HELP))]
pub struct Options {
    /// How many pairs of runs to measure, with Cairn and etcd in turn
    #[arg(long, default_value_t = 3, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=99))]
    pairs: u64,
    /// How many seconds each measurement of each system lasts
    #[arg(long, default_value_t = 5, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=60))]
    seconds: u64,
    /// Give the leader one processor, and let the other nodes and the clients share a second processor
    #[arg(long)]
    leader_apart: bool,
    /// How many authors sign Cairn's entries, in turn
    #[arg(long, default_value_t = 1, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=200))]
    authors: u8,
    /// Instead, append this many entries to one cluster of each system, in turns, and print rates and costs as they
    /// grow
    #[arg(long, value_name = "N", conflicts_with = "leader_apart", value_parser = clap::value_parser!(u32).range(1_000..=10_000_000))]
    grow: Option<u32>,
    /// Instead, create this many names in transactions, and then change each of them
    #[arg(long, value_name = "N", conflicts_with_all = ["leader_apart", "grow", "authors"], value_parser = clap::value_parser!(u32).range(1_000..=1_000_000))]
    register: Option<u32>,
    /// With --register: also measure the optimised binaries in this directory, on a ledger of edition 10
    #[arg(long, value_name = "DIR", requires = "register")]
    baseline: Option<PathBuf>,
}

/// Runs it in `layout`, whose folder it replaces.
pub async fn run(layout: Layout, options: Options) -> anyhow::Result<()> {
    if Command::new("etcd").arg("--version").output().is_err() {
        bail!("etcd is not installed; on Debian: apt-get install etcd-server");
    }
    let programs = Programs::find()?;
    let version = Command::new("etcd").arg("--version").output()?.stdout;
    println!(
        "{}",
        String::from_utf8_lossy(&version)
            .lines()
            .next()
            .unwrap_or_default()
    );
    cluster::clear(&layout)?;
    let done = tokio::select! {
        done = compare(&layout, &programs, &options) => done,
        () = interrupted() => Err(anyhow!("interrupted")),
    };
    done?;
    layout.delete()
}

async fn compare(layout: &Layout, programs: &Programs, options: &Options) -> anyhow::Result<()> {
    if let Some(entries) = options.grow {
        let needed = u8::try_from(entries.div_ceil(ENTRIES_PER_AUTHOR))?;
        let authors = Authors::new(options.authors.max(needed));
        return growth::run(layout, programs, &authors, entries as usize).await;
    }
    if let Some(names) = options.register {
        return registers::run(layout, programs, options, names as usize).await;
    }
    let time = Duration::from_secs(options.seconds);
    let limit = limit(layout.root(), time.min(Duration::from_secs(2))).await?;
    println!(
        "lower bound for one append (two round trips and one sync of this disk): {}",
        ms(limit)
    );
    match options.leader_apart {
        true => println!("the leader has a processor of its own\n"),
        false => println!("all nodes and the clients share the processors\n"),
    }
    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    for pair in 1..=options.pairs {
        let cairn = cairn::run(layout, programs, options, time)
            .await
            .context("Cairn")?;
        let etcd = etcd::run(&layout.root().join("etcd"), options, time)
            .await
            .context("etcd")?;
        for (name, run) in [("Cairn", cairn), ("etcd", etcd)] {
            println!(
                "pair {pair}  {name:5}  one at a time {}   {:>6.0} a second   {:>4.0} µs of processor each   \
                 {:>6.0} a second in batches   failover {:.2} s",
                ms(run.alone),
                run.rate,
                run.work.as_secs_f64() * 1e6,
                run.batched_rate,
                run.leaderless.as_secs_f64()
            );
        }
        ours.push(cairn);
        theirs.push(etcd);
    }
    println!(
        "\n{:<34} {:>22} {:>22} {:>20}",
        "median (least to most)", "Cairn", "etcd", "ratio"
    );
    row("one append at a time, ms", &ours, &theirs, |run| {
        run.alone.as_secs_f64() * 1e3
    });
    row("appends a second, 256 under way", &ours, &theirs, |run| {
        run.rate
    });
    row("the same, sent to a follower", &ours, &theirs, |run| {
        run.follower_rate
    });
    row("a stream, and transactions", &ours, &theirs, |run| {
        run.batched_rate
    });
    let streams = ours.iter().map(|run| Run {
        rate: run.batched_rate,
        ..*run
    });
    row(
        "a stream, and single puts",
        &streams.collect::<Vec<_>>(),
        &theirs,
        |run| run.rate,
    );
    row("µs of processor for each", &ours, &theirs, |run| {
        run.work.as_secs_f64() * 1e6
    });
    row("µs of the leader's processor", &ours, &theirs, |run| {
        run.leaders_work.as_secs_f64() * 1e6
    });
    row("failover, to the next append, s", &ours, &theirs, |run| {
        run.leaderless.as_secs_f64()
    });
    let alone = median(ours.iter().map(|run| run.alone.as_secs_f64()));
    println!(
        "\none append on Cairn takes {:.1} times the lower bound",
        alone / limit.as_secs_f64()
    );
    Ok(())
}

fn row(name: &str, ours: &[Run], theirs: &[Run], of: impl Fn(&Run) -> f64) {
    let values = |runs: &[Run]| runs.iter().map(&of).collect::<Vec<_>>();
    let [ours, theirs, ratio] = summary_cells(&values(ours), &values(theirs));
    println!("{name:<34} {ours:>22} {theirs:>22} {ratio:>20}");
}

/// Formats median and range of both series and of their ratios. Ratios are taken within each pair, because the
/// machine's speed changes between pairs.
fn summary_cells(ours: &[f64], theirs: &[f64]) -> [String; 3] {
    let ratios: Vec<f64> = ours.iter().zip(theirs).map(|(a, b)| a / b).collect();
    [ours, theirs, &ratios].map(|values| {
        let least = values.iter().copied().fold(f64::MAX, f64::min);
        let most = values.iter().copied().fold(f64::MIN, f64::max);
        let digits = usize::from(most < 100.0) + usize::from(most < 10.0);
        let median = median(values.iter().copied());
        format!("{median:.digits$} ({least:.digits$} to {most:.digits$})")
    })
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(f64::NAN)
}

fn ms(time: Duration) -> String {
    format!("{:>5.2} ms", time.as_secs_f64() * 1e3)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_run_is_compared_with_the_other_of_its_pair() {
        // The ratio of the medians would be 0.60.
        let shown = summary_cells(&[200.0, 300.0, 400.0], &[500.0, 400.0, 800.0]);
        let ratio = "0.50 (0.40 to 0.75)";
        assert_eq!(shown, ["300 (200 to 400)", "500 (400 to 800)", ratio]);
    }
}
