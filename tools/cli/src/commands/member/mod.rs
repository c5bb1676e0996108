//! `cairn member`: shows the members and their health, and drafts membership changes, which
//! several institutions sign.
//!
//! `setup` creates keys and cards. `change` and `disaster_recovery` draft changes. `status` and
//! `view` print the results. The ledger's rules decide whether a change is allowed.

mod change;
mod disaster_recovery;
mod setup;
mod status;
mod view;

use std::path::PathBuf;

use cairn_admin::members::{self, old_keys, prepared};
use cairn_client::session::{self, Session};
use cairn_client::{drafts, key_file};
use cairn_office::gate::gate_needs;
use cairn_proto::v1::{self, EntryKind};
use clap::Subcommand;

use crate::commands::entry;
use crate::exit::Failure;
use crate::global::Global;
use crate::recovery_review::{MonitorCopy, Review};
use crate::review::Gates;
use crate::steps::Steps;
use disaster_recovery::DisasterRecovery;
pub use status::EXAMPLE as STATUS_EXAMPLE;
use view::{print_change, print_ended, print_members, print_restart};

/// `cairn member …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List the current members
    #[command(
        visible_alias = "list",
        after_help = "Example:\n  cairn member list --genesis genesis.bin"
    )]
    Show,
    /// Show the health of the ledger, each member and each --node. Exits with 1 if any of them is unhealthy
    #[command(after_help = status::EXAMPLE)]
    Status,
    /// Create an institution's keys, card and node settings in a new directory
    #[command(after_help = setup::INIT_EXAMPLE)]
    Init(setup::Init),
    /// Add a member, or replace an existing member
    #[command(after_help = change::ADD_EXAMPLE)]
    Add(change::Add),
    /// Remove a member
    #[command(after_help = change::REMOVE_EXAMPLE)]
    Remove(change::Remove),
    /// Change the address of a member's node
    #[command(after_help = change::MOVE_EXAMPLE)]
    Move(change::Move),
    /// Create new keys and a matching card for a member, in a new directory
    #[command(after_help = setup::REKEY_EXAMPLE)]
    Rekey(setup::Rekey),
    /// Replace a member's keys with the keys from cairn member rekey, for example after a theft
    #[command(after_help = change::ROTATE_EXAMPLE)]
    Rotate(change::Rotate),
    /// Write a draft that changes the quorum policy, or that combines several membership changes
    #[command(after_help = change::PROPOSE_EXAMPLE)]
    Propose(Box<change::Propose>),
    /// Activate the prepared membership change, after the new nodes have caught up
    #[command(
        after_help = "Example:\n  cairn member activate --key office.key --genesis genesis.bin"
    )]
    Activate {
        /// The office key of any member
        #[arg(long, value_name = "FILE")]
        key: PathBuf,
    },
    /// Withdraw the prepared membership change
    #[command(
        after_help = "Example:\n  cairn member withdraw --key office.key --genesis genesis.bin"
    )]
    Withdraw {
        /// The office key of a member that signed the prepared change
        #[arg(long, value_name = "FILE")]
        key: PathBuf,
    },
    /// Draft a disaster recovery after the quorum is permanently lost. A disaster recovery can drop certified
    /// blocks
    #[command(after_help = disaster_recovery::EXAMPLE)]
    DisasterRecovery(DisasterRecovery),
    /// Show how a draft would change the current membership
    #[command(after_help = "Example:\n  cairn member diff change.draft --genesis genesis.bin")]
    Diff {
        /// The draft file
        #[arg(value_name = "DRAFT")]
        draft: PathBuf,
        #[command(flatten)]
        copy: MonitorCopy,
    },
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    let session = async || session::connect(&global.settings()?).await;
    match command {
        Command::Init(init) => setup::init(global, init).await,
        Command::Rekey(rekey) => setup::rekey(global, &rekey),
        Command::DisasterRecovery(args) => disaster_recovery::draft(global, args).await,
        Command::Status => status::status(global).await,
        Command::Show => show(global, &session().await?).await,
        Command::Add(args) => change::add(global, &session().await?, args).await,
        Command::Remove(args) => change::remove(global, &session().await?, args).await,
        Command::Move(args) => change::move_node(global, &session().await?, args).await,
        Command::Rotate(args) => change::rotate(global, &session().await?, args).await,
        Command::Propose(args) => change::propose(global, &session().await?, *args).await,
        Command::Activate { key } => {
            let key = key_file::author(&key)?;
            let session = session().await?;
            let ended = prepared::activate(&session, &key).await?;
            let gates = Gates::of(
                gate_needs::may_exist(&session)
                    .await
                    .then(gate_needs::of_members),
            );
            let steps = Steps::of_activation(&ended.before, &ended.next);
            print_ended(global, &ended, "made", gates, steps);
            Ok(())
        }
        Command::Withdraw { key } => {
            let key = key_file::author(&key)?;
            let ended = prepared::withdraw(&session().await?, &key).await?;
            print_ended(
                global,
                &ended,
                "withdrawn",
                Gates::default(),
                Steps::default(),
            );
            Ok(())
        }
        Command::Diff { draft: path, copy } => {
            let draft = drafts::read(&path)?;
            if let Some(review) = Review::of(global, &draft, &path, &copy, true).await? {
                let has_evidence = review.has_evidence();
                print_restart(global, &draft, review);
                // Otherwise, success would look like a disaster recovery that drops nothing.
                return if has_evidence {
                    Ok(())
                } else {
                    session().await?.checkpoint().await.map(drop)
                };
            }
            let session = session().await?;
            match drafts::envelope(&draft)?.kind() {
                EntryKind::AuthorRekey => entry::show_draft(global, &session, &draft, None).await,
                _ => {
                    print_change(
                        global,
                        &session,
                        &members::in_force(&session).await?,
                        &draft,
                    )
                    .await
                }
            }
        }
    }
}

async fn show(global: &Global, session: &Session) -> Result<(), Failure> {
    let in_force = members::in_force(session).await?;
    let prepared = prepared::current(session, &in_force).await?;
    let old_keys = old_keys::of_former_offices(session, &in_force).await?;
    let request = v1::GetEpochChangesRequest {
        known_epoch: in_force.epoch,
    };
    let changes = session.retry("checking for a waiting change", async |channel| {
        session::ledger_client(channel)
            .get_epoch_changes(request)
            .await
    });
    let waiting =
        Some(changes.await?.into_inner().waiting_epoch).filter(|it| *it == in_force.epoch + 1);
    print_members(global, &in_force, prepared.as_ref(), waiting, old_keys);
    Ok(())
}
