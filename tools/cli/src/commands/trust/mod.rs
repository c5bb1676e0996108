//! `cairn trust`: trust files, with which a gate verifies passes offline.
//!
//! With --chain-id or --genesis, a file must belong to that ledger. Files are read and written in
//! `cairn_office::trust`.

mod export;
mod update;
mod view;

use std::path::{Path, PathBuf};

use cairn_ledger::trust::Trust;
use cairn_office::trust;
use clap::Subcommand;

use crate::exit::Failure;
use crate::global::{Global, pinned_chain_id_if_any};
use crate::output;
use view::TrustView;

/// The `cairn trust` commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Write a trust file for gates: the current members, with their proof from the genesis on
    #[command(after_help = "\
Examples:
  cairn trust export --out gate.trust --genesis genesis.bin
  cairn trust export --out gate.trust --days 7 --with nanjing.trust --genesis genesis.bin
  cairn trust export --out gate.trust --rejection suzhou/9a1c…3e --genesis genesis.bin

--with adds the ledger of another city, from a trust file that its institutions made. The gate's policy
decides whether passes of that ledger are accepted, and which regions' rejections of orders apply.")]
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
rejected, and no ledger is removed from the gate's file.")]
    Update(update::Update),
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::Export(args) => export::run(global, args).await,
        Command::Show { file } => {
            let trust = read(global, &file)?;
            output::print(global, &TrustView::of(&file, &trust), TrustView::table);
            Ok(())
        }
        Command::Update(args) => update::run(global, &args),
    }
}

/// Reads and verifies a trust file, which must belong to the pinned ledger, if there is one.
pub fn read(global: &Global, path: &Path) -> Result<Trust, Failure> {
    trust::read(path, pinned_chain_id_if_any(global)?.as_ref())
}
