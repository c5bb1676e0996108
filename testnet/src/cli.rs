//! The command line of `cairn-testnet`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Parser, Subcommand};

use crate::harness::genesis::Overrides;
use crate::harness::installation;
use crate::harness::institutions;
use crate::harness::layout::Layout;
use crate::harness::ports::MAX_REPLICAS;
use crate::{bench, chaos, clock_command, manage, scenarios};

/// Run a Cairn ledger on one machine, with real nodes that communicate over libp2p on loopback.
#[derive(Debug, Parser)]
#[command(name = "cairn-testnet", version, after_help = installation::commands(EXAMPLES))]
struct Cli {
    /// The directory in which testnets keep keys, databases and logs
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
  testnet/demo                                   # the whole scenario, with 543,384 applicants
  testnet/demo --applicants 2000 --winners 300   # the same, small
  testnet/scenarios/housing
  testnet/up                                     # a cluster that keeps running
  testnet/status
  testnet/down

A cluster uses the first free block of 400 ports, starting at 7400, or at the port in CAIRN_TESTNET_PORTS.";

const UP_EXAMPLES: &str = "\
Examples:
  testnet/up
  testnet/up tests --nodes 1 -o json
  testnet/up city --nodes 5 --replicas 2

A cluster is one directory below --data, which you can move, rename or copy. If the cluster's ports are in use, or
belong to the original of a copy, the cluster gets other ports.";

const DOWN_EXAMPLES: &str = "\
Examples:
  testnet/down --node 2
  testnet/down
  testnet/down tests --delete";

const STATUS_EXAMPLES: &str = "\
Examples:
  testnet/status
  testnet/status tests -o json";

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a lottery, issue health codes and record a document on a new cluster, and verify the results
    Demo(scenarios::demo::Options),
    /// Kill, disconnect or damage nodes, and check that no acknowledged entry is lost
    Chaos(chaos::Options),
    /// Measure a node under overload, under attacks, or with requests for proofs
    Bench(bench::Options),
    /// Compare write performance with etcd's, on this machine and with the same clients
    VersusEtcd(bench::versus::Options),
    /// Run one scenario on a new cluster, and check its result
    Scenario(scenarios::Options),
    /// Start a cluster that keeps running. The first run creates the keys and the genesis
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
#[command(after_help = installation::commands(UP_EXAMPLES))]
struct Up {
    /// The cluster's name, which is also the name of a subdirectory of --data
    #[arg(default_value = "local")]
    name: String,
    /// The number of institutions of a new cluster: 3, 4, 5 or 7, or 1 for an application's tests. A single node
    /// cannot hold a lottery, and three nodes certify nothing while one node is down [default: 4]
    #[arg(long, value_name = "N", value_parser = institutions::parse_count_or_one)]
    nodes: Option<usize>,
    /// Add read replicas until the cluster has this many, as the nodes 101, 102 and so on
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=MAX_REPLICAS))]
    replicas: u64,
    /// How many members of a new cluster sign a mandate [default: 2, or the only one]
    #[arg(long, value_name = "N")]
    granters: Option<u32>,
    /// The edition (protocol version) with which a new cluster starts [default: the newest]
    #[arg(long, value_name = "N")]
    rules: Option<u32>,
    /// Give the institutions, regions and reasons of a new cluster Chinese names
    #[arg(long)]
    chinese: bool,
    /// The output format
    #[arg(long, short, value_parser = ["table", "json"], default_value = "table")]
    output: String,
    /// For tests: register the offices of a new cluster after its genesis
    #[arg(long, hide = true)]
    late_offices: bool,
}

#[derive(Debug, Args)]
#[command(after_help = installation::commands(DOWN_EXAMPLES))]
struct Down {
    /// The cluster's name
    #[arg(default_value = "local")]
    name: String,
    /// Also delete the cluster's keys, databases and logs
    #[arg(long)]
    delete: bool,
    /// Stop only this node. The command up starts the node again
    #[arg(long, value_name = "N", conflicts_with = "delete")]
    node: Option<u64>,
}

#[derive(Debug, Args)]
#[command(after_help = installation::commands(STATUS_EXAMPLES))]
struct Status {
    /// The cluster's name
    #[arg(default_value = "local")]
    name: String,
    /// The output format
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
            output,
            late_offices,
        }) => {
            let overrides = Overrides {
                granters,
                rules_version: rules,
                chinese,
                has_late_offices: late_offices,
                ..Overrides::default()
            };
            manage::up(layout(&name)?, nodes, replicas, overrides, output == "json").await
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

    /// Most examples take minutes, so only those of up, status and down are also run, in `tests/testnet/help.rs`.
    #[test]
    fn every_example_is_a_valid_command_of_this_program() {
        let root = Cli::command();
        let program = installation::commands("testnet/");
        for command in root.get_subcommands().chain([&root]) {
            let Some(help) = command.get_after_help().map(ToString::to_string) else {
                assert!(command.is_hide_set(), "{command} has no examples");
                continue;
            };
            let lines = help.lines().skip_while(|line| !line.starts_with("Example"));
            let examples: Vec<&str> = lines.skip(1).take_while(|line| !line.is_empty()).collect();
            assert!(!examples.is_empty(), "{help}");
            for example in examples {
                let arguments = example.split_once(&program).map_or("", |(_, rest)| rest);
                let words = arguments.split_whitespace().take_while(|word| *word != "#");
                let parsed = Cli::try_parse_from(["cairn-testnet"].into_iter().chain(words));
                assert!(parsed.is_ok(), "{example}: {parsed:?}");
            }
        }
    }
}
