//! `cairn trust update`: replaces a gate's trust file by a newer one.

use std::path::PathBuf;

use cairn_office::running_gate::RunningGate;
use cairn_office::trust;
use clap::Args;

use super::view::TrustView;
use crate::exit::Failure;
use crate::global::{Global, pinned_chain_id_if_any};

/// Arguments of `cairn trust update`.
#[derive(Debug, Args)]
pub struct Update {
    /// The newer trust file
    #[arg(value_name = "FILE")]
    newer: PathBuf,
    /// The gate's trust file, which is replaced
    #[arg(long, value_name = "FILE", env = "CAIRN_TRUST")]
    trust: PathBuf,
}

/// Replaces a trust file if the other one is newer.
pub fn run(global: &Global, args: &Update) -> Result<(), Failure> {
    let pinned = pinned_chain_id_if_any(global)?;
    // As a running gate sees it, which compares the new file with what it has scanned.
    let mut gate = RunningGate::open(&args.trust, pinned)?;
    let next = trust::merge(&args.trust, &trust::read(&args.newer, pinned.as_ref())?)?;
    gate.refresh();
    TrustView::of_gate(&args.trust, &gate).print(global, &next.notices);
    Ok(())
}
