//! Files a verified message from the nodes in the office's folder.

use cairn_client::inbox::{self, Content, Received};
use cairn_client::session::Session;
use cairn_client::submit::entry_id;
use cairn_office::inbox::{ends_key_of, without_approvals};
use cairn_proto::v1::{self, DraftAction};

use super::status::DraftStatus;
use super::{actions, tags};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::draft_store::{self, DraftMeta, Refusal, StoredDraft};
use crate::store::folder::{self, file_error};
use crate::store::keys;
use crate::store::offices::{Card, CardFile};

/// Files a message. `is_own`: the author for whom it was fetched has sent it, perhaps from another desk.
pub async fn file(
    desk: &Desk,
    session: &Session,
    message: &Received,
    is_own: bool,
) -> Result<(), DeskError> {
    match &message.content {
        Content::Draft(draft) => file_draft(desk, session, message, draft).await,
        Content::Tags(_) | Content::Card(_) if is_own => Ok(()),
        Content::Tags(received) => Ok(tags::keep(desk, &session.chain.id, received)?),
        Content::Card(card) => file_card(desk, message, card),
    }
}

async fn file_draft(
    desk: &Desk,
    session: &Session,
    message: &Received,
    draft: &v1::DraftMessage,
) -> Result<(), DeskError> {
    let (entry, action) = (draft.entry.clone().unwrap_or_default(), draft.action());
    let id = entry_id(&entry);
    let known = StoredDraft::read(&desk.folder, &id).ok();
    let author_key = cairn_client::drafts::envelope(&entry)?.author;
    let author = cairn_client::authors::of_key(session, &author_key).await?;
    let is_from_author = author.is_some_and(|author| author.id == message.sender);
    // A thief may hold the key that the draft ends.
    let is_doubtful = action == DraftAction::Withdraw && ends_key_of(&entry, &message.sender);
    if known.is_none() && action == DraftAction::Withdraw && !is_doubtful {
        // The inbox does not list the draft, but it may still come as a file.
        let remember = |meta: &mut DraftMeta| meta.is_withdrawn |= is_from_author;
        return Ok(draft_store::update_meta(&desk.folder, &id, remember)?);
    }
    let own = keys::authors(session, &desk.keys()).await?;
    let is_from_office = own.iter().any(|author| author.id == message.sender);
    let before = known.map_or_else(|| without_approvals(&entry), |known| known.entry);
    let after = match action {
        DraftAction::Share => inbox::combine(session, before.clone(), &entry).await?,
        _ => before.clone(),
    };
    let has_new_signature = after != before;
    draft_store::save(&desk.folder, &session.chain.id, after, "")?;
    let sender = hex::encode(&message.sender);
    draft_store::update_meta(&desk.folder, &id, |meta| {
        meta.is_shared = true;
        // The office may also use another desk, or the command. Its latest decision counts.
        if is_from_office && message.sent_ms <= meta.decided_ms {
            return;
        }
        if meta.refused_by == sender {
            meta.refused.clear();
        }
        meta.refusals.retain(|refusal| refusal.author != sender);
        match action {
            DraftAction::Refuse if is_from_office => {
                draft.reason.clone_into(&mut meta.refused);
                meta.refused_by = sender;
            }
            DraftAction::Refuse => meta.refusals.push(Refusal {
                author: sender,
                name: message.sender_name.clone(),
                reason: draft.reason.clone(),
            }),
            _ if is_doubtful && !is_from_office => meta.refusals.push(Refusal {
                author: sender,
                name: message.sender_name.clone(),
                reason: desk.messages().withdrawn_with_ended_key(),
            }),
            _ if is_from_author => meta.is_withdrawn = action == DraftAction::Withdraw,
            _ => {}
        }
    })?;
    if has_new_signature {
        // The last signer records a draft. If two have signed at the same time, neither knew that it was the last.
        let item = StoredDraft::read(&desk.folder, &id)?;
        let is_signed = own
            .iter()
            .any(|author| item.is_signed_with(&author.key.public));
        if is_signed
            && let DraftStatus::Complete = DraftStatus::of(desk, session, &own, &item).await?
        {
            // It fails if the draft is being recorded already.
            let _ = actions::submit(desk, &item).await;
        }
    }
    Ok(())
}

fn file_card(desk: &Desk, message: &Received, card: &v1::CardMessage) -> Result<(), DeskError> {
    let author = hex::encode(&message.sender);
    let path = desk.folder.offices().join(format!("{author}.toml"));
    let text = toml::to_string(&CardFile {
        lottery_office: Card {
            name: message.sender_name.clone(),
            author,
            tag_key_commitment: hex::encode(&card.tag_key_commitment),
        },
    });
    let text = text.map_err(|error| file_error(&path, &error))?;
    Ok(folder::write(&path, text.as_bytes())?)
}
