//! `cairn audit`: commands for auditors.

mod authority;
mod code;
mod period;
mod replay;
mod spikes;

use std::path::PathBuf;

use clap::Subcommand;

use crate::commands::equivocations::Evidence;
use crate::exit::Failure;
use crate::global::Global;

/// `cairn audit …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Replay every block from the genesis and compare headers, outcomes and certificates
    #[command(
        after_help = "Restricted bodies are available only from a node's auditor listener: name it \
                      with --node. Nodes no longer have bodies that were erased: if somebody has \
                      copies, name their folder with --bodies.\n\nExamples:\n  cairn audit replay \
                      --node http://127.0.0.1:7501 --genesis genesis.bin\n  cairn entry get \
                      7be1…04 --body-out bodies/7be1…04 --node http://127.0.0.1:7501\n  cairn \
                      audit replay --node http://127.0.0.1:7501 --bodies bodies"
    )]
    Replay {
        /// Stop after the block with this height
        #[arg(long, value_name = "HEIGHT")]
        until: Option<u64>,
        /// Folder with bodies that nodes no longer have: one file per body, named by the entry's id
        #[arg(long, value_name = "FOLDER")]
        bodies: Option<PathBuf>,
    },
    /// List all acts of an authority in a period, with a proof that the list is complete
    #[command(
        after_help = "Examples:\n  cairn audit authority 3f07…c2 --from 2026-06-01 --through 2026-06-30\n  \
                      cairn audit authority 3f07…c2 -o json > orders.jsonl"
    )]
    Authority(authority::Authority),
    /// Show every change of a health code, with a proof that the list is complete
    #[command(
        after_help = "Histories are available only from a node's auditor listener: name it with --node.\n\n\
                      Example:\n  cairn audit code 9f02…aa --node http://127.0.0.1:7501"
    )]
    Code(code::Code),
    /// Find days on which an authority changed unusually many health codes
    #[command(after_help = "Example:\n  cairn audit spikes 3f07…c2 --from 2026-01-01 --times 10")]
    Spikes(spikes::Spikes),
    /// List and export proofs of equivocation: a member cosigned two headers for one height
    #[command(
        after_help = "Examples:\n  cairn audit evidence --out case.evidence --genesis genesis.bin\n  \
                      cairn audit evidence verify case.evidence --chain-id 5c0f…e1"
    )]
    Evidence(Evidence),
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::Replay { until, bodies } => replay::run(global, until, bodies).await,
        Command::Authority(authority) => authority.run(global).await,
        Command::Code(code) => code.run(global).await,
        Command::Spikes(spikes) => spikes.run(global).await,
        Command::Evidence(evidence) => evidence.run(global).await,
    }
}
