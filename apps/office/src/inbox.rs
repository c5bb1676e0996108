//! Drafts that travel through the nodes: what has become of each, and signing, renewing and recording them.
//!
//! Only drafts and files with tags can be sent. [`read_file`] turns these into typed messages and refuses every other
//! file, so a list of people cannot be sent in their place.

use std::collections::BTreeSet;
use std::path::Path;

use cairn_admin::draft_state::{DraftState, Reader};
use cairn_admin::{approvals, entries, register_review};
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::inbox::{self, Content, Credential, Received};
use cairn_client::session::Session;
use cairn_client::submit::{entry_id, is_checked, state_label};
use cairn_client::{clock, drafts, file, single};
use cairn_ledger::engine::kinds::default_visibility;
use cairn_ledger::engine::outdated::DraftSummary;
use cairn_ledger::entry::{Draft, Signer, read_draft};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, DraftAction, EntryKind, EntryState};

use crate::lottery::files::tag_files::{self, TagFileError};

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

/// Reads a draft or a file with tags as a message. Fails for any other file.
pub fn read_file(chain_id: &Hash, path: &Path) -> Result<Content, Failure> {
    if let Some(announced) = tag_files::announced(path) {
        let tags = tag_files::read_message(path, chain_id, &announced);
        return Ok(Content::Tags(tags.map_err(TagFileError::failure)?));
    }
    let is_draft =
        file::read(path, file::FileKind::Entry).map(|bytes| read_draft(&bytes).is_ok())?;
    if !is_draft && path.extension().is_none_or(|ending| ending != "draft") {
        return Err(Failure::failed(format!(
            "{} is neither a draft nor a file with tags, and was not sent. Operators of nodes can read the inbox, \
             so send lists of people, secret receipts and documents over another channel",
            path.display()
        ))
        .in_chinese("这不是草稿，也不是登记单位和公证处交换的文件，没有发送。名单、凭证和其他文件请另行交接。"));
    }
    let entry = drafts::read(path)?;
    Ok(inbox::about_draft(&entry, DraftAction::Share, ""))
}

/// Writes received tags as the file that their sender had.
pub fn write_tags(chain_id: &Hash, tags: &v1::TagsMessage, path: &Path) -> Result<(), Failure> {
    tag_files::write_message(path, chain_id, tags).map_err(TagFileError::failure)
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
    let nobody = Reader {
        keys: Vec::new(),
        signs_before_document: false,
    };
    for draft in drafts_in(session, &messages).await? {
        let envelope = drafts::envelope(&draft.entry)?;
        let is_same = envelope.kind() == kind && envelope.visibility() == default_visibility(kind);
        if !is_same || !draft.refusals.is_empty() {
            continue;
        }
        let state = DraftState::of(session, &draft.entry, draft.is_withdrawn, &nobody).await?;
        if matches!(state, DraftState::Awaits { .. } | DraftState::Complete) {
            return Ok(Some(draft.entry));
        }
    }
    Ok(None)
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

/// Whether [`renew`] can write a draft of this kind anew. An order for health codes cannot be, because the file with
/// its codes refers to its id.
pub fn is_renewable(kind: EntryKind) -> bool {
    kind != EntryKind::StatusOrder
}

/// A new draft with the content of an expired one, signed by its author. Fails if the rules would reject it, or if
/// both could be recorded.
pub async fn renew(
    session: &Session,
    expired: &v1::SignedEntry,
    author: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    let envelope = drafts::envelope(expired)?;
    let refused = |en: &str, zh: &str| Err(Failure::failed(en.to_owned()).in_chinese(zh));
    if envelope.author != author.public_key()[..] {
        let en = "only the author of a draft can renew it";
        return refused(en, "只有起草单位才能重新起草。");
    }
    if !is_renewable(envelope.kind()) {
        let en =
            "an order cannot be renewed here: give the same order again, which creates a new draft";
        return refused(en, "请在“健康码”页面上点“继续”，重新起草这项赋码决定。");
    }
    let state = session.entry_status(&entry_id(expired)).await?.state();
    let is_waiting = state == EntryState::Pending && !inbox::is_expired(expired)?;
    if is_waiting || matches!(state, EntryState::Committed | EntryState::Certified) {
        let en = format!("this draft is {} already", state_label(state));
        return refused(&en, "这份草稿已经提交，不用重新起草。");
    }
    if !inbox::is_expired(expired)? {
        let en = "this draft has not expired, and can still be signed";
        return refused(en, "这份草稿还没有过期，仍然可以签名。");
    }
    // A renewed draft is later than everything that has outdated this one.
    if let Err(failure) = session.dry_run(expired).await
        && failure.is_draft_outdated()
    {
        return Err(failure);
    }
    let (kind, visibility) = (envelope.kind(), envelope.visibility());
    let draft = Draft {
        values: expired.values.clone(),
        ..drafts::prepare(&session.chain, kind, visibility, expired.body.clone())
    };
    let entry = entries::sign_as_author(session, draft, author).await?;
    if is_checked(&entry) {
        session.check(&entry).await?;
    }
    Ok(entry)
}
