//! `cairn audit`: commands for auditors.

mod authority;
mod code;
mod follow;
mod period;
mod replay;
mod report;
mod spikes;

use std::path::PathBuf;

use clap::Subcommand;

use crate::commands::equivocations::Evidence;
use crate::exit::Failure;
use crate::global::Global;

/// The end of `cairn audit --help`. A test runs the examples of all these commands.
pub const AFTER_HELP: &str = "\
Most audit commands work with any node. To read restricted bodies or the history of a health code,
connect to a node's auditor listener, which uses mutual TLS. Pass --node https://HOST:PORT,
--client-certificate and --client-key. Add --ca if the node's TLS certificate is self-signed. You
can also set these flags and --chain-id with environment variables.

To try the examples, start a practice ledger with testnet/scenarios/auditing --keep in Cairn's
source tree. Then run the last line that the script prints, which also sets $CODE and $ORDER. The
guide is docs/audit/proofs.md.

Example:
  cairn audit report --office \"Epidemic Control Office\" --language en --out office.html";

/// `cairn audit …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Keep a verified copy of the ledger in SQLite, compare all nodes, and report events
    Follow(follow::Follow),
    /// Replay every block from the genesis, and compare the resulting headers, outcomes and certificates with
    /// the node's
    #[command(after_help = "\
Restricted bodies are available only from a node's auditor listener. See cairn audit --help for how
to connect. Nodes no longer have erased bodies. If you have copies of erased bodies, put them into a
directory and pass the directory with --bodies.

Examples:
  cairn audit replay
  mkdir -p bodies && cairn entry get \"$ORDER\" --body-out \"bodies/$ORDER\"
  cairn audit replay --bodies bodies")]
    Replay {
        /// Stop after the block at this height
        #[arg(long, value_name = "HEIGHT")]
        until: Option<u64>,
        /// Directory with copies of bodies that the nodes no longer have. Each body is one file, whose name
        /// is the entry id, or ID.POSITION for a value in a transaction
        #[arg(long, value_name = "FOLDER")]
        bodies: Option<PathBuf>,
    },
    /// Write a printable report on an office, a period, a document, a name in a register or a health code
    Report(Box<report::Report>),
    /// List all orders and other acts of an authority in a period, with a proof that the list is complete
    #[command(after_help = "\
To list the entries of other authors, or rejected entries, use cairn entry list.

Examples:
  cairn audit authority \"Epidemic Control Office\" --from 2026-06-01 --through 2026-06-30
  cairn audit authority \"Epidemic Control Office\" --since 2026-06-01 --out acts.proof
  cairn audit authority \"Epidemic Control Office\" -o json > orders.jsonl")]
    Authority(authority::Authority),
    /// Show every change of a health code, with a proof that the list is complete
    #[command(after_help = "\
The history is available only from a node's auditor listener. See cairn audit --help for how to
connect.

Example:
  cairn audit code \"$CODE\" --out history.proof")]
    Code(code::Code),
    /// Find days on which an authority changed unusually many health codes
    #[command(
        after_help = "Example:\n  cairn audit spikes \"Epidemic Control Office\" --from 2026-01-01 --times 10"
    )]
    Spikes(spikes::Spikes),
    /// List and export evidence of equivocation, which proves that a member cosigned two headers for one
    /// height
    #[command(after_help = "\
The command writes the --out file only if the node has evidence of equivocation.

Examples:
  cairn audit evidence --out case.evidence
  cairn audit evidence verify sample.evidence")]
    Evidence(Evidence),
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::Follow(follow) => follow.run(global).await,
        Command::Replay { until, bodies } => replay::run(global, until, bodies).await,
        Command::Report(report) => report.run(global).await,
        Command::Authority(authority) => authority.run(global).await,
        Command::Code(code) => code.run(global).await,
        Command::Spikes(spikes) => spikes.run(global).await,
        Command::Evidence(evidence) => evidence.run(global).await,
    }
}
