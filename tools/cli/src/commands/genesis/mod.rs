//! `cairn genesis`: creates, shows and checks the genesis of a ledger.
//!
//! The CLI writes a genesis only if it passes all the checks that a node runs at startup.
//! `cairn_admin::genesis` reads plans, and `cairn_ledger::engine::genesis` has the checks.

mod show;
mod uses;

use std::path::{Path, PathBuf};

use cairn_admin::genesis::{self, Sources, own_cards};
use cairn_admin::members::losses;
use cairn_audit::lottery::beacon::Beacon;
use cairn_client::session;
use cairn_files::shell::quoted_path;
use cairn_ledger::chain::Chain;
use clap::Subcommand;
use serde::Serialize;

use crate::exit::Failure;
use crate::global::{Global, pinned_chain_id};
use crate::output::{self, line};
use crate::review::Losses;
use show::{GenesisView, Policy};
use uses::Uses;

/// The examples in `cairn genesis new --help`.
const EXAMPLE: &str = r#"Examples:
  cairn genesis new --name "Suzhou housing" --card notary.card --card housing.card \
      --card institute.card --card health.card --out genesis.bin
  cairn genesis new --plan plan.toml --card notary.card --out genesis.bin

A plan with all possible keys:
  name = "Suzhou testnet"
  rules_version = 11              # the edition (default: the latest)
  created_at_ms = 1790000000000   # (default: now)
  beacons = ["quicknet"]          # public beacons for lotteries (default: all known ones)
  # mandate_policy = "none"       # no granters: nobody can ever grant a mandate or erase a body

  [[member]]                      # one for each institution without a card
  raft_id = 1
  institution = "Notary office"
  role = "notary"                 # notary, government or institute
  cosign_key = "…"                # as printed by cairn key new
  peer_id = "12D3Koo…"
  seed_key = "…"
  seed_key_proof = "…"
  office_key = "…"                # signs membership changes; must also be listed as an author below

  [[author]]                      # one for each author that is not on a card
  public_key = "…"
  name = "Registrar"
  role = "registrar"              # or organiser, authority, health, or a member's role
  seed_key = "…"                  # optional, with seed_key_proof: to contribute to lotteries

  [[approval]]                    # optional: who must co-sign an author's register writes; cannot be changed
  author = "Laboratory"           # an author from the plan or a card, specified like a granter below
  approver = "Notary office"      # another author

  [[mandate]]                     # what an authority may order
  authority = "Health office"     # the institution whose author has the role authority, or that author's key
  region = "suzhou"
  reasons = ["exposure"]
  statuses = ["yellow", "red"]
  max_duration_days = 14          # how long an order may stay in effect, or "none"
  approver_role = "health"        # the role that must approve each order, or "none"

  [mandate_policy]                # the granters (default: the members' offices, with the quorum threshold)
  granters = ["…"]                # any authors except authorities, each as a key, a unique name,
                                  # or { institution = "Housing office", role = "government" }
  required = 2                    # how many granters must sign

  [[private_beacon]]              # optional: whoever holds the key knows all beacon rounds in advance
  id = "rehearsal"
  public_key = "…"                # a seed key, or a drand network's key
  genesis_time_s = 1790000000
  period_s = 3
  group_hash = "…"                # for a drand network: groupHash from the chain info,
  scheme = "…"                    # and schemeID, which must be bls-unchained-g1-rfc9380

  [policy]                        # quorum policy: threshold (required for three members), min_roles, detect_only
  [limits]                        # optional: the limits that cairn genesis show prints"#;

/// `cairn genesis …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create a genesis from the members' cards, a plan, or both
    #[command(after_help = EXAMPLE)]
    New {
        /// The plan: a TOML file that configures the members, quorum policy, authors and limits
        #[arg(long, value_name = "FILE", required_unless_present = "name")]
        plan: Option<PathBuf>,
        /// Name of the ledger, if you do not pass a plan
        #[arg(long, conflicts_with = "plan", requires = "card")]
        name: Option<String>,
        /// A member's card, from cairn member init or cairn key card. Repeat the flag for each member.
        /// Members are numbered in this order
        #[arg(long, value_name = "FILE")]
        card: Vec<PathBuf>,
        /// Number of members that must cosign a certificate (default: the value in the plan, or a safe
        /// number). There is no default for three members
        #[arg(long, value_name = "N")]
        threshold: Option<u32>,
        /// The genesis file to create. An existing file is never overwritten
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Show the chain id, members, quorum policy, limits, authors and mandates in a genesis
    #[command(after_help = "\
Example:
  cairn genesis show genesis.bin --card member.card

Each founding institution should run this command with its own card, because whoever created the
genesis could have put other keys under the institution's name. If the card matches, the command
prints the fingerprint of the genesis. Compare the fingerprint with the other founders over another
channel, such as a telephone call. If the card does not match, the command exits with 10.")]
    Show {
        /// The genesis file
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Your institution's card. The command fails unless the genesis matches every field of the card and
        /// has no other key under the institution's name. Repeat the flag for several cards
        #[arg(long, value_name = "FILE")]
        card: Vec<PathBuf>,
        /// Accept an additional key that your institution holds under the same name. Pass the key in hex, as
        /// printed in the error. Can be repeated
        #[arg(long, value_name = "KEY", value_parser = |text: &str| hex::decode(text), requires = "card")]
        accept: Vec<Vec<u8>>,
        /// Print the fingerprint without checking a card. Use this flag if you are not a founder, for example
        /// when you join later
        #[arg(long, conflicts_with = "card")]
        not_founder: bool,
    },
    /// Check the format and the quorum policy of a genesis. With --chain-id, also check that the genesis has
    /// this chain id
    #[command(after_help = "Example:\n  cairn genesis check genesis.bin --chain-id 5c0f…e1")]
    Check {
        /// The genesis file
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::New {
            plan,
            name,
            card,
            threshold,
            out,
        } => {
            let sources = Sources {
                plan,
                name: name.unwrap_or_default(),
                cards: card,
                threshold,
            };
            let chain = genesis::create(sources, &out)?;
            output::print(global, &Summary::of(&chain, &out), |summary| {
                let next = format!(
                    "each institution runs: cairn genesis show {} --card member.card",
                    quoted_path(&out)
                );
                [summary.table(), vec![line("next", next)]].concat()
            });
            Ok(())
        }
        Command::Show {
            file,
            card,
            accept,
            not_founder,
        } => {
            let chain = session::read_genesis(&file)?;
            // A profile or the environment may pin the ledger of the office's daily work.
            if global.is_typed("chain-id") || global.is_typed("genesis") {
                check_is_pinned(global, &file, &chain)?;
            }
            let cards = own_cards::compare(&chain, &card, &accept)?;
            // A founder who reads out the digits vouches for the keys under its name.
            let digits = (not_founder || !cards.is_empty()).then(|| output::fingerprint(&chain.id));
            let view = GenesisView::of(&chain, digits, cards, &accept);
            output::print(global, &view, GenesisView::table);
            Ok(())
        }
        Command::Check { file } => check(global, &file),
    }
}

fn check_is_pinned(global: &Global, file: &Path, chain: &Chain) -> Result<(), Failure> {
    let pinned = pinned_chain_id(global)?;
    if pinned != chain.id {
        return Err(Failure::invalid_proof(format!(
            "{} is the genesis of {}, not of {pinned}",
            file.display(),
            chain.id
        )));
    }
    Ok(())
}

#[derive(Debug, Serialize)]
struct Summary {
    chain_id: String,
    file: String,
    members: usize,
    policy: Policy,
    #[serde(flatten)]
    losses: Losses,
    #[serde(flatten)]
    uses: Uses,
    /// Beacons whose rounds somebody knows in advance.
    private_beacons: Vec<Beacon>,
}

impl Summary {
    fn of(chain: &Chain, file: &Path) -> Summary {
        let private = chain.genesis.beacons.iter().filter(|beacon| beacon.private);
        Summary {
            chain_id: chain.id.to_string(),
            file: file.display().to_string(),
            members: chain.members.members.len(),
            policy: Policy::of(chain),
            losses: Losses::of(losses::of(&chain.members)),
            uses: Uses::of(&chain.genesis),
            private_beacons: private.map(|beacon| Beacon::of(beacon, 0)).collect(),
        }
    }

    fn table(&self) -> Vec<(String, String)> {
        let mut lines = vec![
            line("chain id", &self.chain_id),
            line("file", &self.file),
            line("certified by", self.policy.label(self.members)),
        ];
        lines.extend(self.losses.line());
        lines.extend(self.uses.lines());
        let private = self.private_beacons.iter();
        lines.extend(private.map(|beacon| line("lotteries may use", beacon.whose())));
        lines
    }
}

fn check(global: &Global, file: &Path) -> Result<(), Failure> {
    let chain = session::read_genesis(file)?;
    if global.chain_id.is_some() || global.is_typed("genesis") {
        check_is_pinned(global, file, &chain)?;
    }
    output::print(global, &Summary::of(&chain, file), |summary| {
        let mut lines = summary.table();
        let checked = "the format and the policy are valid; a founder compares its keys with cairn genesis show --card";
        lines.push(line("checked", checked));
        lines
    });
    Ok(())
}
