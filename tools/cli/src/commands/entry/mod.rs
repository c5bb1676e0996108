//! `cairn entry`: drafts, signs and submits entries of any kind, and reads recorded entries.
//!
//! The CLI verifies that an entry is in the log before it prints the entry. The output marks
//! values that are only a node's claim, such as the state of an entry.

mod context;
mod draft;
mod erase;
mod export;
mod in_use;
mod list;
mod show;
mod table;
mod writes;

use std::path::PathBuf;

use cairn_admin::entries;
use cairn_admin::members::old_keys;
use cairn_client::ids::{EntryKey, parse_hash};
use cairn_client::session::{self, Session};
use cairn_client::submit::{reject_reason, state_label};
use cairn_ledger::governance::epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use clap::{Subcommand, ValueEnum};
use serde::Serialize;

use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, line};
use crate::progress;
use crate::review::OldKeys;

pub use draft::{confirm_draft, decide, propose, propose_restart, show_draft};
pub use show::{EntryView, receipt};

/// `cairn entry …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show the state of an entry: pending, committed, certified or
    /// rejected
    #[command(after_help = "Example:\n  cairn entry status 7be1…04 --genesis genesis.bin")]
    Status {
        /// The entry's id (64 hex digits)
        #[arg(value_name = "ID", value_parser = parse_hash)]
        id: Hash,
    },
    /// Show the content of a recorded entry, and verify that the entry is in the log
    #[command(
        after_help = "Examples:\n  cairn entry get 0 --genesis genesis.bin\n  \
                      cairn entry get 7be1…04 --body-out body.bin --genesis genesis.bin"
    )]
    Get {
        /// The entry's id (64 hex digits) or leaf index
        #[arg(value_name = "ID|LEAF")]
        entry: EntryKey,
        /// Write the body to this file
        #[arg(long, value_name = "FILE")]
        body_out: Option<PathBuf>,
        /// With --body-out and a transaction, write the value at this position (counted from 0) instead of
        /// the whole body
        #[arg(long, value_name = "N", requires = "body_out")]
        position: Option<u16>,
    },
    /// List entries by author, approver, kind, subject or time, and report whether the list is complete
    List(Box<list::List>),
    /// Write an empty form for any kind of entry, with an explanation of each field
    #[command(after_help = "Examples:\n  cairn entry new evidence\n  \
                            cairn entry new lottery-void --out void.toml")]
    New(draft::New),
    /// Create a draft from a form, and sign the draft as the author (works offline for most kinds)
    #[command(after_help = "\
Example:
  cairn entry draft void.toml --key office.key --out void.draft --genesis genesis.bin

Every draft is a separate entry, even if two drafts come from the same form. If you do not know
whether a draft was recorded, submit the same file again. The ledger records a draft only once. To
look up the state of a draft, get the id from cairn entry show void.draft, and run:
  cairn entry status 7be1…04 --genesis genesis.bin")]
    Draft(draft::Draft),
    /// Draft an erasure, and sign it as a granter. An erasure covers all restricted bodies of one kind up to
    /// a date, or versions in a register
    Erase(erase::Erase),
    /// Show the content and the signers of a draft (works offline)
    #[command(after_help = "Example:\n  cairn entry show void.draft")]
    Show {
        /// The draft file
        #[arg(value_name = "DRAFT")]
        draft: PathBuf,
    },
    /// Review a draft, and approve it with your key (works offline)
    #[command(
        after_help = "Example:\n  cairn entry sign void.draft --key notary.key --genesis genesis.bin"
    )]
    Sign(draft::Sign),
    /// Check with a node whether the ledger would accept a draft now, without recording anything
    #[command(after_help = "Example:\n  cairn entry check void.draft --genesis genesis.bin")]
    Check {
        /// The draft file
        #[arg(value_name = "DRAFT")]
        draft: PathBuf,
    },
    /// Submit signed entries from files, in the given order
    #[command(
        after_help = "Examples:\n  cairn entry submit void.draft --genesis genesis.bin\n  \
                      cairn entry submit first.bin second.bin --wait committed --genesis genesis.bin"
    )]
    Submit {
        /// Draft files, or files with the canonical bytes of a SignedEntry
        #[arg(value_name = "FILE", required = true)]
        files: Vec<PathBuf>,
        /// The state that each entry must reach before the command exits
        #[arg(long, value_enum, default_value_t = Wait::Certified)]
        wait: Wait,
    },
}

/// State of an entry to wait for.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum Wait {
    /// The entry is in a block that a majority of the nodes has stored on disk
    Committed,
    /// A certified checkpoint covers the entry
    Certified,
}

impl From<Wait> for v1::WaitFor {
    fn from(wait: Wait) -> v1::WaitFor {
        match wait {
            Wait::Committed => v1::WaitFor::Committed,
            Wait::Certified => v1::WaitFor::Certified,
        }
    }
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    let session = async || session::connect(&global.settings()?).await;
    match command {
        Command::New(new) => draft::new(&new),
        Command::Draft(draft) => draft::draft(global, &draft).await,
        Command::Erase(erase) => erase.run(global).await,
        Command::Show { draft } => draft::show(global, &draft).await,
        Command::Sign(sign) => {
            let then_submit = sign.submit;
            let draft = draft::sign(global, sign).await?;
            match then_submit {
                true => submit(global, &session().await?, &[draft], v1::WaitFor::Certified).await,
                false => Ok(()),
            }
        }
        Command::Check { draft } => draft::check(global, &draft).await,
        Command::Status { id } => status(global, &session().await?, &id).await,
        Command::Get {
            entry,
            body_out,
            position,
        } => {
            show::get(
                global,
                &session().await?,
                entry,
                body_out.as_deref(),
                position,
            )
            .await
        }
        Command::List(list) => list.run(global).await,
        Command::Submit { files, wait } => {
            submit(global, &session().await?, &files, wait.into()).await
        }
    }
}

/// The state of an entry. Only "certified" is always proven.
#[derive(Debug, Serialize)]
struct EntryStatusView {
    entry_id: String,
    state: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    height: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    leaf_index: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'static str>,
    node: String,
    #[serde(flatten)]
    old_keys: OldKeys,
}

impl EntryStatusView {
    fn of(session: &Session, status: &v1::EntryStatus) -> EntryStatusView {
        use v1::EntryState::{Certified, Committed, Rejected};
        let state = status.state();
        EntryStatusView {
            entry_id: hex::encode(&status.entry_id),
            state: state_label(state),
            height: matches!(state, Committed | Certified | Rejected).then_some(status.height),
            leaf_index: matches!(state, Committed | Certified).then_some(status.leaf_index),
            reason: (state == Rejected).then(|| reject_reason(status.reason())),
            node: session.node().to_owned(),
            old_keys: OldKeys::default(),
        }
    }

    fn table(&self) -> Vec<(String, String)> {
        let mut lines = vec![line("entry", &self.entry_id), line("state", self.state)];
        lines.extend(self.reason.map(|reason| line("reason", reason)));
        lines.extend(self.height.map(|height| line("height", count(height))));
        lines.extend(self.leaf_index.map(|leaf| line("leaf", leaf)));
        // A rejected entry is in no log, so it has no receipt.
        let proof = match self.reason {
            Some(_) => format!("cairn entry list --rejected --subject {}", self.entry_id),
            None => "cairn proof get entry ID --out FILE".to_owned(),
        };
        let source = if self.state == state_label(v1::EntryState::Certified) {
            format!("verified with a proof; to save the proof: {proof}")
        } else {
            format!("as nodes report it; for a proof: {proof}")
        };
        lines.push(line("source", source));
        lines.extend(self.old_keys.table());
        lines
    }

    fn row(&self) -> Vec<String> {
        let number =
            |number: Option<u64>| number.map_or(String::new(), |number| number.to_string());
        vec![
            self.entry_id.clone(),
            self.state.to_owned(),
            number(self.height),
            number(self.leaf_index),
        ]
    }
}

async fn status(global: &Global, session: &Session, id: &Hash) -> Result<(), Failure> {
    let status = session.entry_status(id).await?;
    let view = EntryStatusView::of(session, &status);
    output::print(global, &view, EntryStatusView::table);
    match status.state() {
        v1::EntryState::Committed | v1::EntryState::Certified => Ok(()),
        v1::EntryState::Rejected => {
            let reason = view.reason.unwrap_or_default();
            let message = format!("entry {id} was rejected by the rules: {reason}");
            Err(Failure::refused(reason, message))
        }
        // The key tells this from a proven absence.
        _ => Err(
            Failure::not_found(format!("entry {id} is not committed: {}", view.state))
                .with_key("ENTRY_NOT_FOUND"),
        ),
    }
}

async fn submit(
    global: &Global,
    session: &Session,
    files: &[PathBuf],
    wait: v1::WaitFor,
) -> Result<(), Failure> {
    let drafts = files.iter().map(|file| entries::read_signed(file));
    let drafts: Vec<_> = drafts.collect::<Result<_, _>>()?;
    let is_restart = |entry| epochs::restart_of(entry).is_ok();
    if drafts.iter().any(is_restart) {
        return Err(Failure::usage(
            "a disaster recovery cannot be submitted: each new node loads it with cairn-node restore \
             --disaster-recovery DRAFT",
        ));
    }
    let mut entries = Vec::new();
    for entry in drafts {
        entries.push(draft::without_wrong_approvals(session, entry).await?);
    }
    if let [entry] = &entries[..] {
        // Before, while the members are still those that it changes. What the node says about the entry
        // explains more than a failure here.
        let old_keys = old_keys::of_draft(session, entry).await.unwrap_or_default();
        let status = session.submit(entry, wait).await?;
        let view = EntryStatusView {
            old_keys: OldKeys::of(old_keys),
            ..EntryStatusView::of(session, &status)
        };
        output::print(global, &view, EntryStatusView::table);
        return Ok(());
    }
    let bar = progress::bar(global, entries.len() as u64, "entries");
    let mut note = |index: usize, _: &v1::EntryStatus| bar.set_position(index as u64 + 1);
    let statuses = session.submit_all(entries, wait, &mut note).await?;
    bar.finish();
    let views: Vec<_> = statuses
        .iter()
        .map(|status| EntryStatusView::of(session, status))
        .collect();
    let header = ["entry", "state", "block", "leaf"];
    output::rows(global, &views, &header, EntryStatusView::row);
    Ok(())
}
