//! Drafts for entries of any kind. A form becomes a draft, and all required parties sign the
//! draft.
//!
//! The CLI shows a readable review of a draft before anyone signs it. Keys stay on the signers'
//! own machines, and both reviewing and signing work offline. The ledger's rules decide who must
//! sign, and `cairn entry check` queries a node for that.
//!
//! `view` is the review, `context` adds the details that need a node, `writes` shows the values
//! of a register, and `send` delivers a new draft to the other offices.

mod conditions;
mod send;
mod view;
mod writes;

use std::path::{Path, PathBuf};

use bytes::Bytes;
use cairn_admin::members::restart_review;
use cairn_admin::{approvals, entries};
use cairn_client::inbox::{self, Credential};
use cairn_client::session::{self, Session, read_genesis};
use cairn_client::submit::state_label;
use cairn_client::{clock, drafts, form, key_file};
use cairn_files::shell::quoted_path;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds::{self, Kind};
use cairn_ledger::entry::Signer;
use cairn_office::lottery::general_form;
use cairn_proto::v1;
use clap::Args;

use super::context::{Context, connect_briefly};
use super::in_use::InUse;
use crate::drafts::{Approve, Proposal};
use crate::exit::Failure;
use crate::global::{Format, Global, pinned_chain_id};
use crate::output;
use crate::recovery_review::{MonitorCopy, Review};
use crate::steps::Steps;
pub use send::decide;
use view::DraftView;

/// `cairn entry new`
#[derive(Debug, Args)]
pub struct New {
    /// Kind of entry, such as evidence or lottery-void
    #[arg(value_name = "KIND", value_parser = parse_form_kind)]
    kind: &'static Kind,
    /// Write the form to this file instead of stdout
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

/// `cairn entry draft`
#[derive(Debug, Args)]
pub struct Draft {
    /// The completed form, from cairn entry new
    #[arg(value_name = "FORM")]
    form: PathBuf,
    /// Show the body only to auditors and node operators. The envelope and the proofs are always public
    #[arg(long)]
    restricted: bool,
    /// Show the body to everyone, even if this kind of entry identifies people and is restricted by default
    #[arg(long, conflicts_with = "restricted")]
    public: bool,
    #[command(flatten)]
    in_use: InUse,
    #[command(flatten)]
    draft: Proposal,
    #[command(flatten)]
    confirmation: Confirmation,
}

/// `cairn entry sign`
#[derive(Debug, Args)]
pub struct Sign {
    #[command(flatten)]
    approve: Approve,
    /// After signing, submit the draft and wait until the entry is certified. Use this flag if you are the
    /// last signer
    #[arg(long)]
    pub submit: bool,
    /// Sign a disaster recovery even though it drops certified blocks that a member's node still has
    #[arg(long)]
    leave_newer: bool,
    #[command(flatten)]
    copy: MonitorCopy,
    #[command(flatten)]
    confirmation: Confirmation,
}

#[derive(Debug, Args)]
pub(super) struct Confirmation {
    /// Sign without asking for confirmation. Required in scripts
    #[arg(long)]
    yes: bool,
}

/// Shows the draft and asks for confirmation, unless --yes is given.
fn confirm(
    global: &Global,
    context: &Context,
    entry: &v1::SignedEntry,
    confirmation: &Confirmation,
) -> Result<(), Failure> {
    confirm_view(global, &DraftView::of(context, entry)?, confirmation)
}

fn confirm_view(
    global: &Global,
    view: &DraftView,
    confirmation: &Confirmation,
) -> Result<(), Failure> {
    if confirmation.yes {
        return Ok(());
    }
    // The review is not a result, so it goes to stderr. Scripts that ask for JSON parse the stderr of a failure.
    if global.output == Format::Table || output::is_interactive() {
        output::note_table(&view.table());
    }
    if !output::is_interactive() {
        return Err(Failure::usage(
            "not signed: there is no terminal for the confirmation. Read the review, and run the command again with \
             --yes",
        ));
    }
    if output::ask("Sign this?") {
        Ok(())
    } else {
        Err(Failure::failed("not signed"))
    }
}

/// Writes an empty form.
pub fn new(new: &New) -> Result<(), Failure> {
    match &new.out {
        Some(path) => entries::write_form(new.kind, path),
        None => {
            output::text(&form::blank(new.kind));
            Ok(())
        }
    }
}

/// Creates a draft from a form.
pub async fn draft(global: &Global, draft: &Draft) -> Result<(), Failure> {
    let (kind, body) = entries::read_form(&draft.form)?;
    let key = key_file::author(&draft.draft.key)?;
    let public = (draft.public || draft.restricted).then_some(draft.public);
    let visibility = kinds::chosen_visibility(kind.kind, public);
    if let Some(genesis) = &global.genesis
        && can_draft_offline(kind.kind)
        && let Err(failure) = connect_briefly(global).await
    {
        if !failure.is_retryable() {
            return Err(failure);
        }
        let chain = read_genesis(genesis)?;
        let entry = entries::compose_offline(&chain, kind.kind, visibility, body, &key)?;
        return write_offline(global, &entry, draft).await;
    }
    let session = session::connect(&global.settings()?).await?;
    let body = entries::complete_form(&session, kind.kind, visibility, body, &key).await?;
    general_form::refuse_hazards(&session, kind.kind, &body).await?;
    draft.in_use.check(&session, kind.kind, &body).await?;
    let entry = entries::compose(&session, kind.kind, visibility, body, &key).await?;
    confirm_and_write(
        global,
        &session,
        &entry,
        &draft.confirmation,
        &draft.draft.out,
    )
    .await
}

/// Whether the rules are the only check of this kind. For the others, a node has to prove what the CLI checks or adds
/// before the author signs.
fn can_draft_offline(kind: v1::EntryKind) -> bool {
    use v1::EntryKind::{
        BodyErasure, LotteryOpen, LotteryVoid, MembershipChange, MembershipPreparation,
        MembershipRestart, NamedValue,
    };
    !matches!(
        kind,
        BodyErasure
            | LotteryOpen
            | LotteryVoid
            | MembershipChange
            | MembershipPreparation
            | MembershipRestart
            | NamedValue
    )
}

/// Shows and writes a draft that no node has checked.
async fn write_offline(
    global: &Global,
    entry: &v1::SignedEntry,
    draft: &Draft,
) -> Result<(), Failure> {
    let out = &draft.draft.out;
    let context = Context::offline(global, entry)?;
    confirm(global, &context, entry, &draft.confirmation)?;
    drafts::write_new(out, entry)?;
    print_draft(global, &context, entry)?;
    output::note(format_args!(
        "note: no node has responded, so the rules have not checked the draft. Where a node can be reached, run: cairn entry check {}",
        quoted_path(out)
    ));
    Ok(())
}

/// Shows a new draft, and writes it if its author confirms it.
pub(super) async fn confirm_and_write(
    global: &Global,
    session: &Session,
    entry: &v1::SignedEntry,
    confirmation: &Confirmation,
    out: &Path,
) -> Result<(), Failure> {
    let context = Context::proven(session, entry).await?;
    confirm(global, &context, entry, confirmation)?;
    write(global, session, &context, entry, out).await
}

/// Signs a prepared entry as its author, and writes the draft for the others who must sign.
pub async fn propose(
    global: &Global,
    session: &Session,
    kind: v1::EntryKind,
    body: Bytes,
    draft: &Proposal,
) -> Result<(), Failure> {
    let key = key_file::author(&draft.key)?;
    let entry = entries::propose(session, kind, body, &key).await?;
    let mut context = Context::proven(session, &entry).await?;
    let credential = inbox::sign_in(session, &*key)?;
    context
        .add_changes(session, Some(&credential), &entry)
        .await;
    write(global, session, &context, &entry, &draft.out).await
}

/// Signs a disaster recovery from the newest block of the session's node, and writes the draft.
pub async fn propose_restart(
    global: &Global,
    session: &Session,
    restart: &v1::MembershipRestart,
    draft: &Proposal,
    copy: &MonitorCopy,
) -> Result<(), Failure> {
    let key = key_file::author(&draft.key)?;
    let entry = entries::propose(
        session,
        v1::EntryKind::MembershipRestart,
        canonical::encode(restart),
        &key,
    )
    .await?;
    let review = Review::of(global, &entry, &draft.out, copy, true).await?;
    review
        .iter()
        .try_for_each(|it| it.check_key(&key.public_key()[..]))?;
    let context = Context {
        restart: review,
        ..Context::proven(session, &entry).await?
    };
    write(global, session, &context, &entry, &draft.out).await?;
    restart_review::attach_base(session, restart, &draft.out).await
}

/// Writes a new draft, and shows it.
async fn write(
    global: &Global,
    session: &Session,
    context: &Context,
    entry: &v1::SignedEntry,
    out: &Path,
) -> Result<(), Failure> {
    let written = entries::write_draft(session, entry, out).await?;
    if let Some(before) = written.submitted_before {
        let (id, state) = (hex::encode(&before.entry_id), state_label(before.state()));
        output::note(format_args!(
            "note: {} contained the same entry, {id}, which is {state}. If you submit the new draft, \
             a second entry is recorded",
            out.display()
        ));
    }
    let view = DraftView::of(context, entry)?
        .summarised(&format!("cairn member diff {}", quoted_path(out)))
        .awaiting(written.approvals, out);
    output::print(global, &view, DraftView::table);
    Ok(())
}

/// Shows a draft.
pub async fn show(global: &Global, path: &Path) -> Result<(), Failure> {
    let entry = drafts::read(path)?;
    if global.is_typed("chain-id") || global.is_typed("genesis") {
        drafts::expect_ledger(&pinned_chain_id(global)?, &entry)?;
    }
    let mut context = Context::of_file(global, &entry, path, &MonitorCopy::default()).await?;
    if let Some(session) = context.session(global).await {
        context.add_changes(&session, None, &entry).await;
    }
    print_draft(global, &context, &entry)
}

/// Shows a draft that is in no file. The reader's key reads the restricted values that the draft replaces.
pub async fn show_draft(
    global: &Global,
    session: &Session,
    entry: &v1::SignedEntry,
    reader: Option<(&dyn Signer, &Credential)>,
) -> Result<(), Failure> {
    let mut context = Context::proven(session, entry).await?;
    let credential = reader.map(|(_, credential)| credential);
    context.add_changes(session, credential, entry).await;
    if let Some((key, _)) = reader {
        context.read_withheld(session, entry, key).await?;
    }
    print_draft(global, &context, entry)
}

/// Shows a draft that is in no file, and asks whether to sign it, unless `yes` is given. Fails if the draft is
/// outdated. Returns the steps around the draft.
pub async fn confirm_draft(
    global: &Global,
    session: &Session,
    entry: &v1::SignedEntry,
    (key, credential): (&dyn Signer, &Credential),
    yes: bool,
) -> Result<Steps, Failure> {
    let mut context = Context::proven(session, entry).await?;
    let warnings = context.add_changes(session, Some(credential), entry).await;
    context.expect_current()?;
    if yes {
        for warning in warnings {
            output::note(format_args!("warning: {warning}"));
        }
    } else {
        context.read_withheld(session, entry, key).await?;
    }
    confirm(global, &context, entry, &Confirmation { yes })?;
    Ok(context.steps)
}

fn print_draft(global: &Global, context: &Context, entry: &v1::SignedEntry) -> Result<(), Failure> {
    output::print(global, &DraftView::of(context, entry)?, DraftView::table);
    Ok(())
}

/// Adds an approval to a draft, and returns its file.
pub async fn sign(global: &Global, sign: Sign) -> Result<PathBuf, Failure> {
    let chain_id = pinned_chain_id(global)?;
    if let Some(path) = &global.genesis {
        clock::now_after(read_genesis(path)?.genesis.created_at_ms, "the genesis")?;
    }
    let entry = drafts::read(&sign.approve.draft)?;
    let key = key_file::author(&sign.approve.key)?;
    let mut context = Context::of_file(global, &entry, &sign.approve.draft, &sign.copy).await?;
    // Signing needs no node, but a node can tell whether the draft is outdated, and whether the rules ask for this key.
    let session = context.session(global).await;
    if let Some(session) = &session {
        let credential = inbox::sign_in(session, &*key)?;
        context
            .add_changes(session, Some(&credential), &entry)
            .await;
        context.expect_current()?;
        context.read_withheld(session, &entry, &*key).await?;
    }
    if let Some(restart) = &context.restart {
        restart.check_key(&key.public_key()[..])?;
        restart.check_dropped(sign.leave_newer)?;
    }
    confirm(global, &context, &entry, &sign.confirmation)?;
    let path = &sign.approve.draft;
    let approve = |session| entries::approve(session, &chain_id, path, entry.clone(), &key);
    let signed = match approve(session.as_ref()).await {
        Err(failure) if failure.is_retryable() => {
            output::note(
                "note: no node has checked in time whether the rules require your signature",
            );
            approve(None).await?
        }
        signed => signed?,
    };
    // In JSON, the result of the submission is the only one.
    if !sign.submit || global.output == Format::Table {
        print_draft(global, &context, &signed)?;
    }
    Ok(sign.approve.draft)
}

/// Asks a node whether the rules would accept the draft now.
pub async fn check(global: &Global, path: &Path) -> Result<(), Failure> {
    let entry = drafts::read(path)?;
    let session = session::connect(&global.settings()?).await?;
    let entry = without_wrong_approvals(&session, entry).await?;
    let approvals = entries::approvals(&session, &entry).await?;
    let context = Context::proven(&session, &entry).await?;
    let view = DraftView::of(&context, &entry)?.awaiting(approvals, path);
    output::print(global, &view, DraftView::table);
    Ok(())
}

/// The draft as it is submitted. A note names each approval that is omitted. Fails for a transaction that the rules
/// would reject.
pub(super) async fn without_wrong_approvals(
    session: &Session,
    entry: v1::SignedEntry,
) -> Result<v1::SignedEntry, Failure> {
    let accepted = approvals::accepted(session, entry).await?;
    for key in accepted.omitted {
        let key = hex::encode(key);
        output::note(format_args!(
            "note: the approval by the key {key} is omitted, because the rules do not require it"
        ));
    }
    entries::check_transaction(session, &accepted.entry).await?;
    Ok(accepted.entry)
}

fn parse_form_kind(text: &str) -> Result<&'static Kind, String> {
    form::parse_form_kind(text).map_err(|why| match form::parse_kind(text) {
        Ok(_) => format!("{why}; see: cairn kv put --help"),
        Err(_) => why,
    })
}
