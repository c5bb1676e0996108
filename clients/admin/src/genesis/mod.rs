//! Creates a genesis from a plan that people write, from cards, or from both.
//!
//! `cairn_ledger::engine::genesis` decides whether the genesis is valid, and only a valid one is written.
//!
//! - `plan`: the plan, and how the plan and the cards become a genesis.
//! - `or_none`: keys of a plan whose value may be "none".
//! - `own_cards`: whether a genesis matches an institution's cards.

mod or_none;
pub mod own_cards;
mod plan;

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::address;
use cairn_ledger::encoding::canonical;

use crate::{card, toml_file};
pub use plan::Limits;
use plan::Plan;

/// What a genesis is created from.
#[derive(Debug, Clone, Default)]
pub struct Sources {
    /// The plan, as TOML.
    pub plan: Option<PathBuf>,
    /// The ledger's name, if there is no plan.
    pub name: String,
    /// Cards of members. They are numbered in this order, after those in the plan.
    pub cards: Vec<PathBuf>,
    /// How many members a certificate needs. It overrides the plan. Three members have no default.
    pub threshold: Option<u32>,
}

/// Creates a genesis in a new file. An existing one is never replaced, because data folders and
/// pinned chain ids depend on it.
///
/// The members' offices are the granters, unless the plan lists other granters or says "none".
pub fn create(from: Sources, out: &Path) -> Result<Chain, Failure> {
    let whose = match &from.plan {
        Some(plan) => plan.display().to_string(),
        None => "the cards".to_owned(),
    };
    let failed = |problem: String| Failure::failed(format!("{whose}: {problem}"));
    let plan = match &from.plan {
        Some(path) => toml_file::read(path)?,
        None => Plan::named(from.name),
    };
    let cards = from.cards.iter().map(|path| card::read(path));
    let genesis = plan.genesis(cards.collect::<Result<_, _>>()?, from.threshold);
    let bytes = canonical::encode(&genesis.map_err(failed)?);
    let chain = Chain::from_bytes(&bytes).map_err(|error| failed(error.to_string()))?;
    address::check_members(&chain.members.members, &[])
        .map_err(|error| failed(error.to_string()))?;
    file::create(out, &bytes).map_err(|error| {
        let out = out.display();
        Failure::failed(match error.kind() {
            ErrorKind::AlreadyExists => {
                format!("{out} exists already; choose another file, or remove it first")
            }
            _ => format!("cannot write {out}: {error}"),
        })
    })?;
    Ok(chain)
}
