//! Finds and sends what an author of the office has to say: its signatures, refusals and card.
//!
//! There is no queue. The messages follow from the office's folder, and are compared with those that the nodes have,
//! so a message that was not sent, or was lost, is sent in the next round.

use cairn_client::cause_key::DRAFT_WITHDRAWN;
use cairn_client::inbox::{self, Content, Credential};
use cairn_client::session::Session;
use cairn_client::{drafts, submit};
use cairn_keys::Purpose;
use cairn_ledger::hash;
use cairn_proto::v1::{self, DraftAction, Role};

use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::draft_store::{self, StoredDraft};
use crate::store::keys::Author;

/// Equal for messages of `author` that say the same, whatever signatures of others they contain.
pub fn summary(author: &Author, content: &Content) -> String {
    let said = match content {
        Content::Draft(draft) => {
            let mut signatures = draft.entry.iter().flat_map(|entry| &entry.signatures);
            let has_signed = signatures.any(|one| one.public_key == author.key.public);
            format!("{} {has_signed} {}", draft.action, draft.reason)
        }
        Content::Tags(_) => String::new(),
        Content::Card(card) => hex::encode(&card.tag_key_commitment),
    };
    hash::plain(format!("{} {said}", content.subject()).as_bytes()).to_string()
}

/// Sends the author's messages whose summaries are not `at_nodes`. Returns whether it has sent one.
pub async fn send(
    desk: &Desk,
    session: &Session,
    author: &Author,
    credential: &Credential,
    at_nodes: &[String],
) -> Result<bool, DeskError> {
    let is_missing = |content: &Content| !at_nodes.contains(&summary(author, content));
    let mut has_sent = false;
    for item in draft_store::all(&desk.folder).iter().rev() {
        let Some(content) = about_draft(author, item).filter(is_missing) else {
            continue;
        };
        if !is_needed(session, item).await? {
            continue;
        }
        let sent = inbox::send(session, credential, content).await;
        has_sent |= sent.is_ok();
        let error = sent.err().map(DeskError::from);
        let not_sent = error.as_ref().map(DeskError::headline);
        draft_store::update_meta(&desk.folder, &item.id, |meta| {
            meta.is_shared |= not_sent.is_none();
            meta.not_sent = not_sent.map(|why| (why.zh, why.en));
        })?;
        // Each further message would wait for the same timeout.
        if let Some(error) = error.filter(DeskError::is_unknown) {
            return Err(error);
        }
    }
    if let Some(card) = card(desk, author).filter(is_missing) {
        inbox::send(session, credential, card).await?;
        has_sent = true;
    }
    Ok(has_sent)
}

/// What the author has to say about a draft, if anything.
fn about_draft(author: &Author, item: &StoredDraft) -> Option<Content> {
    let (meta, envelope) = (&item.meta, drafts::envelope(&item.entry).ok()?);
    if meta.is_recorded || inbox::is_expired(&item.entry).ok()? {
        return None;
    }
    let has_refused = meta.refused_by == hex::encode(&author.id);
    let action = if meta.is_withdrawn {
        (envelope.author == author.key.public).then_some(DraftAction::Withdraw)?
    } else if has_refused && !meta.refused.is_empty() {
        DraftAction::Refuse
    } else if has_refused || item.is_signed_with(&author.key.public) {
        // This also takes back a refusal.
        DraftAction::Share
    } else {
        return None;
    };
    let reason = match action {
        DraftAction::Refuse => &meta.refused[..],
        _ => "",
    };
    Some(inbox::about_draft(&item.entry, action, reason))
}

/// Whether others still have to know. A draft that lacks no approval goes to nobody: it may be restricted.
async fn is_needed(session: &Session, item: &StoredDraft) -> Result<bool, DeskError> {
    if session.entry_status(&item.id).await?.height > 0 {
        return Ok(false);
    }
    if item.meta.is_withdrawn || !item.meta.refused.is_empty() {
        return Ok(true);
    }
    Ok(match session.dry_run(&item.entry).await {
        Ok(answer) => submit::is_checked(&item.entry) && !answer.awaited.is_empty(),
        // The office has taken its withdrawal back, which the nodes do not know yet.
        Err(failure) if failure.refused_for() == Some(DRAFT_WITHDRAWN) => true,
        Err(failure) if failure.refused_for().is_some() => false,
        Err(failure) => return Err(failure.into()),
    })
}

/// The card of a notary or a registrar that has a tag key.
fn card(desk: &Desk, author: &Author) -> Option<Content> {
    let keys = desk.keys();
    let tag_key = keys.of(Purpose::Tag).next()?;
    let card = Content::Card(v1::CardMessage {
        tag_key_commitment: tag_key.public.clone(),
    });
    matches!(author.role, Role::Notary | Role::Registrar).then_some(card)
}
