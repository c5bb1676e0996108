//! Refuses, withdraws and renews drafts.

use cairn_client::drafts;
use cairn_client::session::Session;
use cairn_keys::Purpose;
use cairn_ledger::data::inbox::MAX_REASON_BYTES;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;

use crate::desk::{Desk, parse_id};
use crate::error::DeskError;
use crate::exchange::{self, DraftStatus, OpenDraft};
use crate::store::draft_store::{self, StoredDraft, update_meta};
use crate::store::keys::{self, Passphrases};
use crate::ui::messages::Messages;

/// Reads a draft after the newest messages about it. Fails if its author has withdrawn it.
pub async fn read_unless_withdrawn(
    desk: &Desk,
    session: &Session,
    id: &Hash,
) -> Result<StoredDraft, DeskError> {
    exchange::refresh(desk, session).await;
    let item = StoredDraft::read(&desk.folder, id)?;
    if item.meta.is_withdrawn {
        return Err(DeskError::Message(Messages::both(
            Messages::draft_was_withdrawn,
        )));
    }
    Ok(item)
}

/// Refuses a draft, and stores the reason for its author.
pub async fn refuse(
    desk: &Desk,
    session: &Session,
    item: StoredDraft,
    reason: &str,
) -> Result<(), DeskError> {
    if reason.is_empty() || reason.len() > MAX_REASON_BYTES {
        return Err(DeskError::message(
            "请写明原因，最多 600 字。",
            "Give a reason, in at most 300 words.",
        ));
    }
    let own = keys::authors(session, &desk.keys()).await?;
    let awaited = match DraftStatus::of(desk, session, &own, &item).await? {
        DraftStatus::AwaitsUs(author, _) => Some(hex::encode(author.id)),
        _ => None,
    };
    let refused = exchange::decide(desk, &item.id, |meta| {
        reason.clone_into(&mut meta.refused);
        if let Some(author) = awaited {
            meta.refused_by = author;
        }
    });
    refused.await
}

/// Withdraws the office's own draft if others have it, and else removes it from this desk.
pub async fn remove(desk: &Desk, session: &Session, item: StoredDraft) -> Result<(), DeskError> {
    let own = keys::authors(session, &desk.keys()).await?;
    let draft = OpenDraft::of(desk, session, &own, item).await?;
    match (&draft.status, &draft.own_key) {
        (DraftStatus::Recorded(_), _) => Err(DeskError::message(
            "这份草稿已经记入账本，不能撤回。",
            "This draft is recorded already, and cannot be withdrawn.",
        )),
        (DraftStatus::Withdrawn, Some(_)) => Ok(()),
        (status, Some(_)) if draft.meta.is_shared && !status.is_final() => {
            exchange::decide(desk, &draft.id, |meta| meta.is_withdrawn = true).await
        }
        _ => Ok(draft_store::remove(&desk.folder, &draft.id)?),
    }
}

/// Writes an expired draft anew. Returns the new one's id.
pub async fn renew(
    desk: &Desk,
    session: &Session,
    id: &Hash,
    passphrases: &Passphrases,
) -> Result<Hash, DeskError> {
    let _renewing = desk.renewing.lock().await;
    let item = StoredDraft::read(&desk.folder, id)?;
    if !item.meta.renewed_as.is_empty() {
        return parse_id(&item.meta.renewed_as);
    }
    let signer = signer(desk, &drafts::envelope(&item.entry)?.author, passphrases)?;
    let entry = cairn_office::inbox::renew(session, &item.entry, &*signer).await?;
    let renewed = draft_store::save(&desk.folder, &session.chain.id, entry, &item.meta.file)?;
    update_meta(&desk.folder, &renewed, |meta| {
        (meta.note, meta.answers) = (item.meta.note, item.meta.answers)
    })?;
    update_meta(&desk.folder, id, |meta| {
        meta.renewed_as = renewed.to_string()
    })?;
    exchange::send(desk, session, &*signer).await;
    Ok(renewed)
}

/// The office's signing key with this public key.
pub fn signer(
    desk: &Desk,
    public: &[u8],
    passphrases: &Passphrases,
) -> Result<Box<dyn Signer>, DeskError> {
    let keys = desk.keys();
    let key = keys.with(Purpose::Author, public);
    let key =
        key.ok_or_else(|| DeskError::message("找不到这个密钥。", "This key is not there."))?;
    key.signer(passphrases)
}
