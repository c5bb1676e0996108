//! The command line of `cairn-testnet`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Parser, Subcommand};

use crate::harness::genesis::Overrides;
use crate::harness::installation;
use crate::harness::institutions;
use crate::harness::layout::Layout;
use crate::{bench, chaos, clock_command, manage, scenarios};

/// A Cairn ledger on one machine, with real nodes that talk over libp2p on loopback.
#[derive(Debug, Parser)]
#[command(name = "cairn-testnet", version, after_help = installation::commands(EXAMPLES))]
struct Cli {
    /// Where testnets keep their keys, databases and logs
    #[arg(
        long,
        global = true,
        env = "CAIRN_TESTNET_DATA",
        default_value_os_t = installation::default_data(),
        value_name = "DIR"
    )]
    data: PathBuf,
    #[command(subcommand)]
    command: Command,
}

const EXAMPLES: &str = "\
Examples:
  testnet/demo                                   the whole scenario, 543,384 applicants
  testnet/demo --applicants 2000 --winners 300   the same, small
  testnet/up                                     a cluster that stays
  testnet/status
  testnet/down
  testnet/scenarios/housing
  CAIRN_TESTNET_PORTS=18000 testnet/up           where the ports from 7400 on are somebody else's";

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a lottery, health codes and evidence on a new cluster, and verify all of it
    Demo(scenarios::demo::Options),
    /// Kill, disconnect or damage nodes, and check that no acknowledged entry is lost
    Chaos(chaos::Options),
    /// Measure a node under overload, under attacks, or with requests for proofs
    Bench(bench::Options),
    /// Compare the speed of writes with etcd's, on this machine and with the same clients
    VersusEtcd(bench::versus::Options),
    /// Run one scenario on a new cluster, and check its result
    Scenario(scenarios::Options),
    /// Start a cluster that keeps running; the first time, create its keys and genesis
    Up(Up),
    /// Stop a cluster
    Down(Down),
    /// Show a cluster's nodes
    Status(Status),
    /// Move the time of a test's processes
    #[command(subcommand, hide = true)]
    Clock(clock_command::Action),
}

#[derive(Debug, Args)]
#[command(
    after_help = installation::commands("Example:\n  testnet/up\n  testnet/up tests --nodes 1\n  testnet/up seven --nodes 7\n  testnet/up city --replicas 2")
)]
struct Up {
    /// The cluster's name, a folder below the data folder
    #[arg(default_value = "local")]
    name: String,
    /// The number of institutions of a new cluster: 3, 4, 5 or 7, or 1 for an application's tests [default: 4]
    #[arg(long, value_name = "N", value_parser = institutions::parse_count_or_one)]
    nodes: Option<usize>,
    /// Add read replicas until the cluster has this many, as the nodes 101, 102 and so on
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=crate::harness::cluster::MAX_REPLICAS))]
    replicas: u64,
    /// How many members of a new cluster sign a mandate [default: 2, or the only one]
    #[arg(long, value_name = "N")]
    granters: Option<u32>,
    /// The edition of the rules with which a new cluster begins [default: the newest]
    #[arg(long, value_name = "N")]
    rules: Option<u32>,
    /// Give the institutions, regions and reasons of a new cluster Chinese names
    #[arg(long)]
    chinese: bool,
    /// For tests: register the offices of a new cluster after its genesis
    #[arg(long, hide = true)]
    late_offices: bool,
}

#[derive(Debug, Args)]
#[command(
    after_help = installation::commands("Example:\n  testnet/down\n  testnet/down --node 2\n  testnet/down demo --delete")
)]
struct Down {
    /// The cluster's name
    #[arg(default_value = "local")]
    name: String,
    /// Delete its keys, databases and logs too
    #[arg(long)]
    delete: bool,
    /// Stop only this node; the command up starts it again
    #[arg(long, value_name = "N", conflicts_with = "delete")]
    node: Option<u64>,
}

#[derive(Debug, Args)]
#[command(after_help = installation::commands("Example:\n  testnet/status\n  testnet/status demo -o json"))]
struct Status {
    /// The cluster's name
    #[arg(default_value = "local")]
    name: String,
    /// The format of the output
    #[arg(long, short, value_parser = ["table", "json"], default_value = "table")]
    output: String,
    /// The same as --output json
    #[arg(long)]
    json: bool,
}

/// Runs the command that the process's arguments name.
pub fn main() -> ExitCode {
    let cli = Cli::parse();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    let done = match runtime {
        Ok(runtime) => runtime.block_on(run(cli)),
        Err(error) => Err(error.into()),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

async fn run(cli: Cli) -> anyhow::Result<()> {
    let layout = |name: &str| Layout::new(&cli.data, name);
    match cli.command {
        Command::Demo(options) => scenarios::demo::run(layout("demo")?, options).await,
        Command::Chaos(options) => chaos::run(layout("chaos")?, options).await,
        Command::Bench(options) => bench::run(layout("bench")?, options).await,
        Command::VersusEtcd(options) => bench::versus::run(layout("versus-etcd")?, options).await,
        Command::Scenario(options) => scenarios::run(layout("scenario")?, options).await,
        Command::Clock(action) => clock_command::run(&cli.data, action).await,
        Command::Up(Up {
            name,
            nodes,
            replicas,
            granters,
            rules,
            chinese,
            late_offices,
        }) => {
            let overrides = Overrides {
                granters,
                rules_version: rules,
                chinese,
                has_late_offices: late_offices,
                ..Overrides::default()
            };
            manage::up(layout(&name)?, nodes, replicas, overrides).await
        }
        Command::Down(Down { name, delete, node }) => match node {
            Some(node) => manage::stop_node(layout(&name)?, node).await,
            None => manage::down(layout(&name)?, delete).await,
        },
        Command::Status(Status { name, output, json }) => {
            manage::status(layout(&name)?, json || output == "json").await
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn the_command_line_is_valid() {
        Cli::command().debug_assert();
    }
}
