//! Keeps a roster from being locked while the registrar has a pending list.
//!
//! The ledger does not know withdrawals, so another office can still record a lock that it has as a file. The
//! registrar then gets a task.

use cairn_client::session::Session;
use cairn_client::{drafts, inbox};
use cairn_keys::Purpose;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};

use crate::desk::Desk;
use crate::error::DeskError;
use crate::exchange;
use crate::store::draft_store::{self, StoredDraft};
use crate::ui::messages::Messages;
use crate::workflows::lottery_files::files::Files;
use crate::workflows::lottery_files::list::List;

/// Fails if the registrar has a pending list. The page offers no lock then, but it may have been open for a while.
pub fn expect_no_pending_list(desk: &Desk, lottery: &Hash) -> Result<(), DeskError> {
    if List::pending(&Files::of(desk, lottery)?).is_some() {
        return Err(Messages::error(Messages::pending_list_blocks_lock));
    }
    Ok(())
}

/// Like [`expect_no_pending_list`], if this draft is a lock.
pub fn expect_wanted(desk: &Desk, draft: &v1::SignedEntry) -> Result<(), DeskError> {
    locked_lottery(draft).map_or(Ok(()), |lottery| expect_no_pending_list(desk, &lottery))
}

/// Withdraws the office's drafts of the lock, and tells the notary.
pub async fn withdraw_drafts(
    desk: &Desk,
    session: &Session,
    lottery: &Hash,
) -> Result<(), DeskError> {
    // The office may have drafted a lock at another desk.
    exchange::refresh(desk, session).await;
    // This also notes which drafts are recorded.
    exchange::open_drafts(desk, session, lottery).await?;
    let mut drafts = own_drafts(desk, lottery);
    drafts.retain(|draft| !draft.meta.is_withdrawn);
    for draft in &drafts {
        exchange::decide(desk, &draft.id, |meta| meta.is_withdrawn = true).await?;
    }
    if !drafts.is_empty() {
        exchange::refresh(desk, session).await;
    }
    Ok(())
}

/// Whether the notary was told that the locks which could still be signed are withdrawn. `None`: there are none.
pub fn is_withdrawal_delivered(desk: &Desk, lottery: &Hash) -> Option<bool> {
    let mut drafts = own_drafts(desk, lottery);
    drafts.retain(|draft| {
        draft.meta.is_withdrawn
            && inbox::is_expired(&draft.entry).is_ok_and(|is_expired| !is_expired)
    });
    let is_delivered = |draft: &StoredDraft| draft.meta.is_shared && draft.meta.not_sent.is_none();
    (!drafts.is_empty()).then(|| drafts.iter().all(is_delivered))
}

/// The office's own locks of this lottery that are not known to be recorded.
fn own_drafts(desk: &Desk, lottery: &Hash) -> Vec<StoredDraft> {
    let keys = desk.keys();
    let is_own = |entry: &v1::SignedEntry| {
        drafts::envelope(entry)
            .is_ok_and(|envelope| keys.with(Purpose::Author, &envelope.author).is_some())
    };
    let mut all = draft_store::all(&desk.folder);
    all.retain(|draft| {
        !draft.meta.is_recorded
            && locked_lottery(&draft.entry) == Some(*lottery)
            && is_own(&draft.entry)
    });
    all
}

/// The lottery whose roster this entry locks.
fn locked_lottery(entry: &v1::SignedEntry) -> Option<Hash> {
    let envelope = drafts::envelope(entry).ok()?;
    Hash::from_slice(&envelope.subject).filter(|_| envelope.kind() == EntryKind::RosterFreeze)
}
