//! `cairn member`: shows the members and their status, and drafts changes that several institutions
//! sign.
//!
//! Before an institution signs, `cairn member diff` shows what the draft changes, compared with the
//! certified members. The rules decide whether a change is allowed.

mod recover;
mod status;
mod view;

use std::path::PathBuf;

use cairn_client::{drafts, session};
use cairn_ledger::{canonical, epochs};
use cairn_office::members::{self, Change};
use cairn_proto::v1;
use clap::{Args, Subcommand};

use crate::commands::entry;
use crate::drafts::Proposal;
use crate::exit::Failure;
use crate::global::Global;
use crate::output;
use recover::Recover;
use view::{MembersView, print_change, print_restart};

/// The example in `cairn member propose --help`.
const EXAMPLE: &str = r#"Example:
  cairn member propose --plan next.toml --key notary.key --out change.draft --genesis genesis.bin
The other institutions read and sign it, and one of them submits it:
  cairn member diff change.draft --genesis genesis.bin
  cairn entry sign change.draft --key institute.key --genesis genesis.bin
  cairn entry submit change.draft --genesis genesis.bin

A plan (all parts are optional):
  remove = [4]                    # by raft_id

  [[add]]                         # like [[member]] in a genesis plan, without raft_id
  institution = "Institute"
  role = "institute"
  cosign_key = "…"
  peer_id = "12D3Koo…"
  seed_key = "…"
  seed_key_proof = "…"
  office_key = "…"
  address = "10.0.0.9:7601"

  [[rotate]]                      # new keys or address of a member
  raft_id = 2
  cosign_key = "…"                # any of cosign_key, peer_id, office_key, seed_key with
                                  # seed_key_proof, address
  [policy]                        # threshold, min_roles, detect_only; the others stay
  threshold = 4"#;

/// `cairn member …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show the current members
    #[command(after_help = "Example:\n  cairn member show --genesis genesis.bin")]
    Show,
    /// Show whether the ledger, each member and each --node are healthy; exit code 1 if not
    #[command(after_help = status::EXAMPLE)]
    Status,
    /// Draft a membership change from a plan, and sign it
    #[command(after_help = EXAMPLE)]
    Propose(Propose),
    /// Draft a recovery: new nodes continue the ledger after the loss of the quorum
    #[command(after_help = recover::EXAMPLE)]
    Recover(Recover),
    /// Show what a draft changes, compared with the current members
    #[command(after_help = "Example:\n  cairn member diff change.draft --genesis genesis.bin")]
    Diff {
        /// The draft
        #[arg(value_name = "DRAFT")]
        draft: PathBuf,
    },
}

/// `cairn member propose`
#[derive(Debug, Args)]
pub struct Propose {
    /// The membership change, as TOML
    #[arg(long, value_name = "FILE", required_unless_present = "card")]
    plan: Option<PathBuf>,
    /// Card of an institution to add, written by cairn key card; repeat the flag
    #[arg(long, value_name = "FILE")]
    card: Vec<PathBuf>,
    #[command(flatten)]
    draft: Proposal,
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    if let Command::Recover(recover) = command {
        return recover::recover(global, recover).await;
    }
    if let Command::Status = command {
        return status::status(global).await;
    }
    let session = session::connect(&global.settings()?).await?;
    let in_force = members::in_force(&session).await?;
    match command {
        Command::Show => {
            output::print(global, &MembersView::of(&in_force), MembersView::table);
            output::note_age("this is", session.ledger_time_ms().await);
            Ok(())
        }
        Command::Propose(propose) => {
            let change = Change {
                plan: propose.plan,
                cards: propose.card,
            };
            let body = canonical::encode(&v1::MembershipChange {
                next_members: Some(members::next(in_force, &change)?),
            });
            let kind = v1::EntryKind::MembershipChange;
            entry::propose(global, &session, kind, body, &propose.draft).await
        }
        Command::Diff { draft } => {
            let draft = drafts::read(&draft)?;
            match epochs::restart_of(&draft) {
                Ok(restart) => print_restart(global, &session, &in_force, (&draft, restart)).await,
                Err(_) => print_change(global, &in_force, &draft),
            }
        }
        Command::Recover(_) | Command::Status => Ok(()),
    }
}
