//! Drafts that travel through the nodes: sending them, finding those that wait, and signing and recording them.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::inbox::{self, Content, Credential, Received};
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::submit::entry_id;
use cairn_client::{authors, clock, drafts, single};
use cairn_ledger::engine::kinds::default_visibility;
use cairn_ledger::engine::outdated::DraftSummary;
use cairn_ledger::entry::Signer;
use cairn_proto::v1::{self, DraftAction, EntryKind};

use crate::draft_state::{DraftState, Reader};
use crate::{approvals, draft_changes, register_review};

/// A draft, with all that was sent about it.
#[derive(Debug, Clone)]
pub struct SharedDraft {
    /// The draft, with all signatures that the rules accept.
    pub entry: v1::SignedEntry,
    /// When the first message about it was sent.
    pub sent_ms: u64,
    /// The names of those who have refused it, each with the reason.
    pub refusals: Vec<(String, String)>,
    /// Whether its author has withdrawn it, so that nobody may sign it.
    pub is_withdrawn: bool,
}

/// What happened after a signature.
#[derive(Debug)]
pub enum Signed {
    /// It was the last one, and the entry is certified.
    Recorded(v1::EntryStatus),
    /// The draft was sent on, and lacks these approvals.
    Awaits(Vec<String>),
}

/// A draft that can still be recorded.
#[derive(Debug)]
#[non_exhaustive]
pub struct WaitingDraft {
    /// The draft, with all signatures that the rules accept.
    pub entry: v1::SignedEntry,
    /// The id of the draft's author.
    pub sender: Bytes,
    /// The registered name of the draft's author.
    pub sender_name: String,
}

/// Sends a draft to those who must sign it. `key` is that of one of its signers. Fails if the draft is withdrawn or
/// outdated, or if the rules would reject it. A retry is safe.
pub async fn send_draft(
    session: &Session,
    entry: &v1::SignedEntry,
    key: &dyn Signer,
) -> Result<(), Failure> {
    drafts::expect_ledger(&session.chain.id, entry)?;
    // After an earlier call, the others may have recorded the draft. A dry run would find a conflict with its effects.
    if session.entry_status(&entry_id(entry)).await?.state() == v1::EntryState::Certified {
        return Ok(());
    }
    let credential = inbox::sign_in(session, key)?;
    // Sending a draft again would replace its author's withdrawal, and make the old signatures usable.
    let changes = draft_changes::since(session, Some(&credential), entry).await;
    changes.refusal.map_or(Ok(()), Err)?;
    register_review::check(session, entry).await?;
    let content = inbox::about_draft(entry, DraftAction::Share, "");
    inbox::send(session, &credential, content).await.map(drop)
}

/// The drafts that the author with this key has sent or received, and that can still be recorded. The oldest comes
/// first.
pub async fn waiting(session: &Session, key: &dyn Signer) -> Result<Vec<WaitingDraft>, Failure> {
    let credential = inbox::sign_in(session, key)?;
    let fetched = inbox::fetch(session, &credential, &BTreeSet::new()).await?;
    let mut waiting = Vec::new();
    for draft in drafts_in(session, &fetched.messages).await? {
        if !is_waiting(session, &draft).await? {
            continue;
        }
        let author_key = drafts::envelope(&draft.entry)?.author;
        if let Some(sender) = authors::of_key(session, &author_key).await? {
            waiting.push(WaitingDraft {
                entry: draft.entry,
                sender: sender.id,
                sender_name: sender.author.name,
            });
        }
    }
    Ok(waiting)
}

/// Like [`sign`], but first fails if the draft is withdrawn or outdated. `progress` gets the warnings, such as the
/// refusal of another signer.
pub async fn sign_draft(
    session: &Session,
    entry: v1::SignedEntry,
    key: &dyn Signer,
    progress: &dyn Progress,
) -> Result<Signed, Failure> {
    drafts::expect_ledger(&session.chain.id, &entry)?;
    let credential = inbox::sign_in(session, key)?;
    let changes = draft_changes::since(session, Some(&credential), &entry).await;
    changes.refusal.map_or(Ok(()), Err)?;
    for warning in changes.warnings {
        progress.note(&format!("warning: {warning}"));
    }
    sign(session, &credential, entry, key).await
}

/// The drafts that these messages are about, in the order of the messages.
pub async fn drafts_in(
    session: &Session,
    messages: &[Received],
) -> Result<Vec<SharedDraft>, Failure> {
    let mut all: Vec<SharedDraft> = Vec::new();
    for message in messages {
        let Content::Draft(draft) = &message.content else {
            continue;
        };
        let entry = draft.entry.clone().unwrap_or_default();
        let known = all
            .iter()
            .position(|it| it.entry.envelope == entry.envelope);
        if known.is_none() {
            all.push(SharedDraft {
                entry: without_approvals(&entry),
                sent_ms: message.sent_ms,
                refusals: Vec::new(),
                is_withdrawn: false,
            });
        }
        let at = known.unwrap_or(all.len() - 1);
        let shared = &mut all[at];
        match draft.action() {
            DraftAction::Refuse => {
                let refusal = (message.sender_name.clone(), draft.reason.clone());
                shared.refusals.push(refusal);
            }
            DraftAction::Withdraw => shared.is_withdrawn = !ends_key_of(&entry, &message.sender),
            _ => shared.entry = inbox::combine(session, shared.entry.clone(), &entry).await?,
        }
    }
    Ok(all)
}

/// Whether a draft replaces or revokes the key of the author with this id. That author cannot stop such a draft,
/// because a thief may hold the key.
pub fn ends_key_of(entry: &v1::SignedEntry, author_id: &[u8]) -> bool {
    DraftSummary::of(entry).is_some_and(|draft| draft.ends_key_of(author_id))
}

/// A draft with this kind and body that still waits for signatures, whoever has drafted it. An office that repeats a
/// change joins that draft, because two drafts would divide the signatures.
pub async fn waiting_draft(
    session: &Session,
    reader: &Credential,
    kind: EntryKind,
    body: &[u8],
) -> Result<Option<v1::SignedEntry>, Failure> {
    let mut messages = inbox::fetch(session, reader, &BTreeSet::new())
        .await?
        .messages;
    messages.retain(|message| match &message.content {
        Content::Draft(draft) => draft.entry.as_ref().is_some_and(|entry| entry.body == body),
        _ => false,
    });
    for draft in drafts_in(session, &messages).await? {
        let envelope = drafts::envelope(&draft.entry)?;
        let is_same = envelope.kind() == kind && envelope.visibility() == default_visibility(kind);
        if !is_same || !draft.refusals.is_empty() {
            continue;
        }
        if is_waiting(session, &draft).await? {
            return Ok(Some(draft.entry));
        }
    }
    Ok(None)
}

/// Whether only signatures, or the submission, are missing.
async fn is_waiting(session: &Session, draft: &SharedDraft) -> Result<bool, Failure> {
    let nobody = Reader {
        keys: Vec::new(),
        signs_before_document: false,
    };
    let state = DraftState::of(session, &draft.entry, draft.is_withdrawn, &nobody).await?;
    Ok(matches!(
        state,
        DraftState::Awaits { .. } | DraftState::Complete
    ))
}

/// The draft as its author signed it.
pub fn without_approvals(entry: &v1::SignedEntry) -> v1::SignedEntry {
    let mut entry = entry.clone();
    let is_author = |one: &v1::Signature| one.purpose() == v1::SignaturePurpose::Author;
    entry.signatures.retain(is_author);
    entry
}

/// Signs a draft. Records it if no approval is missing then, and else sends it to the others.
pub async fn sign(
    session: &Session,
    credential: &Credential,
    mut entry: v1::SignedEntry,
    key: &dyn Signer,
) -> Result<Signed, Failure> {
    let found = single::look_up(session, entry.clone()).await?;
    if found.known {
        match single::record(session, &found).await {
            // A node has called it submitted, although it lacks an approval.
            Err(failure) if failure.kind() == FailureKind::QuorumNotMet => {}
            recorded => return recorded.map(Signed::Recorded),
        }
    }
    clock::check_now(session).await?;
    entry = approvals::add(Some(session), &session.chain.id, entry, key).await?;
    let mut awaited = register_review::check(session, &entry).await?;
    if !awaited.is_empty() {
        let content = inbox::about_draft(&entry, DraftAction::Share, "");
        inbox::send(session, credential, content).await?;
        // Of two who sign at the same time, at least one finds the other's signature now.
        let fetched = inbox::fetch(session, credential, &BTreeSet::new()).await?;
        let mut messages = fetched.messages;
        messages.retain(|message| message.content.subject() == entry_id(&entry));
        for shared in drafts_in(session, &messages).await? {
            entry = inbox::combine(session, entry, &shared.entry).await?;
        }
        awaited = session.check(&entry).await?;
    }
    if !awaited.is_empty() {
        return Ok(Signed::Awaits(awaited));
    }
    let single = single::look_up(session, entry).await?;
    Ok(Signed::Recorded(single::record(session, &single).await?))
}
