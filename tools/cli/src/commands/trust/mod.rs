//! `cairn trust`: trust files, with which a gate verifies passes offline.
//!
//! With --chain-id or --genesis, a file must belong to that ledger. Files are read and written in
//! `cairn_office::trust`.

mod export;
mod update;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use cairn_ledger::hash::Hash;
use cairn_ledger::trust::{Trust, TrustedLedger};
use cairn_office::trust;
use clap::Subcommand;
use serde::Serialize;

use crate::exit::Failure;
use crate::global::{Global, pinned_chain_id};
use crate::output::{self, count, line, timestamp};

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

The newer file can come from anybody: a file of another ledger, an older file and a fork are rejected,
and no ledger is removed from the gate's file.")]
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
    trust::read(path, pinned(global)?.as_ref())
}

/// The chain id that the user pinned, if any.
fn pinned(global: &Global) -> Result<Option<Hash>, Failure> {
    let is_pinned = global.chain_id.is_some() || global.genesis.is_some();
    is_pinned.then(|| pinned_chain_id(global)).transpose()
}

/// A trust file, as it is printed.
#[derive(Debug, Serialize)]
struct TrustView {
    file: String,
    not_after_ms: u64,
    /// The ledgers. The gate's own ledger is the first.
    ledgers: Vec<Ledger>,
    rejections: Vec<RejectionShown>,
}

#[derive(Debug, Serialize)]
struct RejectionShown {
    chain_id: String,
    order_id: String,
    regions: Vec<String>,
}

#[derive(Debug, Serialize)]
struct Ledger {
    chain_id: String,
    name: String,
    epoch: u64,
    members: Vec<String>,
    height: u64,
    latest_as_of_ms: u64,
}

impl RejectionShown {
    fn of((chain_id, order_id, regions): (&Hash, &Hash, &BTreeSet<String>)) -> RejectionShown {
        RejectionShown {
            chain_id: chain_id.to_string(),
            order_id: order_id.to_string(),
            regions: regions.iter().cloned().collect(),
        }
    }
}

impl Ledger {
    fn of(ledger: &TrustedLedger) -> Ledger {
        let (newest, set) = (ledger.newest(), ledger.epochs().newest());
        let members = set.members.iter();
        Ledger {
            chain_id: ledger.chain().id.to_string(),
            name: ledger.chain().genesis.name.clone(),
            epoch: set.epoch,
            members: members.map(|member| member.institution.clone()).collect(),
            height: newest.header().height,
            latest_as_of_ms: newest.latest_as_of_ms(),
        }
    }

    fn table(&self) -> String {
        let members = self.members.join(", ");
        let (height, as_of) = (count(self.height), timestamp(self.latest_as_of_ms));
        format!(
            "{} ({})\nepoch {}: {members}\nblock {height}, latest as of {as_of}",
            self.chain_id, self.name, self.epoch
        )
    }
}

impl TrustView {
    fn of(path: &Path, trust: &Trust) -> TrustView {
        TrustView {
            file: path.display().to_string(),
            not_after_ms: trust.not_after_ms(),
            ledgers: trust.ledgers().iter().map(Ledger::of).collect(),
            rejections: trust.rejections().iter().map(RejectionShown::of).collect(),
        }
    }

    fn table(&self) -> Vec<(String, String)> {
        let mut lines = vec![
            line("trust file", &self.file),
            line("ends", timestamp(self.not_after_ms)),
        ];
        let names = std::iter::once("own ledger").chain(std::iter::repeat("other ledger"));
        let ledgers = names.zip(&self.ledgers);
        lines.extend(ledgers.map(|(name, ledger)| line(name, ledger.table())));
        lines.extend(self.rejections.iter().map(|rejection| {
            let (order, regions) = (&rejection.order_id, rejection.regions.join(", "));
            line("rejected order", format!("{order}\nby {regions}"))
        }));
        lines
    }
}
