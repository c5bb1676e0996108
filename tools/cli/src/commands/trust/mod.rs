//! `cairn trust`: trust files, with which a gate verifies passes offline.
//!
//! With --chain-id or --genesis, a file must belong to that ledger. Files are read and written in
//! `cairn_office::gate::trust`.

mod changes;
mod export;
mod update;
mod view;

use std::path::PathBuf;

use cairn_office::gate::running_gate::RunningGate;
use clap::Subcommand;

use crate::exit::Failure;
use crate::global::{Global, pinned_chain_id_if_any};
use view::TrustView;

/// The `cairn trust` commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Write a trust file for gates: the current members, with their proof from the genesis on
    #[command(after_help = "\
Examples:
  cairn trust export --out gate.trust --genesis genesis.bin
  cairn trust export --out gate.trust --days 7 --with nanjing.trust --genesis genesis.bin

The file proves all rejections of orders and recognitions of ledgers that the members' indexes have.
--with adds the ledger of another city, from a trust file that its institutions made. The gate's policy
decides whether passes of that ledger are accepted, and its region says whose recognitions and rejections
apply.")]
    Export(export::Export),
    /// Verify a trust file and show its content
    #[command(after_help = "\
Example:
  cairn trust show gate.trust --chain-id 5c0f…e1")]
    Show {
        /// The trust file
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
    /// Replace a gate's trust file by a newer one of the same ledger
    #[command(after_help = "\
Example:
  cairn trust update handed-over.trust --trust gate.trust

The newer file can come from anybody: a file of another ledger, an older file, a fork and a rollback are
rejected, and the gate's file keeps its ledgers and its lifetime. Each rejection or recognition that no longer
counts is named. A running gate uses the file at once, in place of the changes of members that it has scanned.")]
    Update(update::Update),
    /// Show the changes of members as QR codes, which a gate without a network scans
    #[command(after_help = "\
Examples:
  cairn trust changes --from-epoch 3 --genesis genesis.bin
  cairn trust changes --png change.png --genesis genesis.bin

A gate scans the codes like passes, in any order. They are public, and anybody may bring them: the gate
verifies that members whom it knows have certified each change. They do not extend its trust file.")]
    Changes(changes::Changes),
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::Export(args) => export::run(global, args).await,
        Command::Show { file } => {
            let gate = RunningGate::open(&file, pinned_chain_id_if_any(global)?)?;
            TrustView::of_gate(&file, &gate).print(global, &[]);
            Ok(())
        }
        Command::Changes(args) => changes::run(global, args).await,
        Command::Update(args) => update::run(global, &args).await,
    }
}
