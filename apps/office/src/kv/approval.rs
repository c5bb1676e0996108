//! Sends the drafts of a put to the author's approver, in place of the waiting drafts for the same names.
//!
//! [`Delivery::plan`] finds every reason to refuse before anything is sent, so a list is never sent in part.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_admin::draft_state::{DraftState, Reader};
use cairn_admin::register_review;
use cairn_client::cause::{Cause, Intent};
use cairn_client::drafts;
use cairn_client::failure::Failure;
use cairn_client::inbox::{self, Content, Credential, Received};
use cairn_client::kv::{Outcome, Report, Write};
use cairn_client::session::Session;
use cairn_client::submit::entry_id;
use cairn_ledger::apps::kv::name_hash;
use cairn_ledger::data::inbox::{MAX_AUTHOR_BYTES, MAX_AUTHOR_MESSAGES};
use cairn_ledger::encoding::{canonical, visible};
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::idempotency;
use cairn_proto::v1::{self, DraftAction, EntryState};

use crate::inbox::{SharedDraft, drafts_in};

/// At least the bytes that a stored message has besides its draft: signatures, a delegation and the readers.
const MESSAGE_OVERHEAD: usize = 512;

/// What a put of an author with an approver sends to the inbox.
#[derive(Debug, Default)]
pub struct Delivery {
    /// The ids of the drafts that then wait for the approver, including equal drafts that were sent earlier.
    pub waiting: Vec<Hash>,
    /// The earlier drafts that the put replaces.
    pub replaced: Vec<v1::SignedEntry>,
    new: Vec<v1::SignedEntry>,
}

impl Delivery {
    /// Compares the drafts in `report`, which has the outcomes of `writes`, with the author's inbox. With `resend`,
    /// drafts that the approver has refused are sent again.
    pub async fn plan(
        session: &Session,
        author: &Credential,
        writes: &[Write],
        report: &Report,
        resend: bool,
    ) -> Result<Delivery, Failure> {
        let messages = inbox::fetch(session, author, &BTreeSet::new())
            .await?
            .messages;
        let mut earlier = own_drafts(session, author, &messages).await?;
        let mut delivery = Delivery::default();
        for entry in &report.drafts {
            let content = content_of(entry)?;
            let is_equal = |draft: &OwnDraft| draft.content == content;
            let reusable = earlier.iter().position(|draft| {
                is_equal(draft) && draft.is_waiting && draft.shared.refusals.is_empty()
            });
            if let Some(position) = reusable {
                delivery
                    .waiting
                    .push(entry_id(&earlier.remove(position).shared.entry));
                continue;
            }
            let mut equal = earlier.iter().filter(|draft| is_equal(draft));
            if let Some(refused) = equal.find_map(|draft| refusal(&draft.shared))
                && !resend
            {
                return Err(refused);
            }
            delivery.waiting.push(entry_id(entry));
            delivery.new.push(entry.clone());
        }
        earlier.retain(|draft| draft.is_waiting);
        delivery.replaced = replaced(earlier, &stated_names(writes, report))?;
        delivery.check_room(session, author, &messages).await?;
        Ok(delivery)
    }

    /// Withdraws the replaced drafts, and sends the new ones.
    pub async fn send(&self, session: &Session, author: &Credential) -> Result<(), Failure> {
        for entry in &self.replaced {
            let id = entry_id(entry);
            let withdrawal = inbox::about_draft(entry, DraftAction::Withdraw, "");
            let sent = inbox::send(session, author, withdrawal).await;
            if session.entry_status(&id).await?.state() != EntryState::Unknown {
                return Err(Failure::failed(format!(
                    "the approver has just signed the earlier draft {id}; put the values again to replace it"
                )));
            }
            sent.map_err(|failure| failure.during(&format!("withdrawing the draft {id}")))?;
        }
        for (index, entry) in self.new.iter().enumerate() {
            let what = format!("sending draft {} of {}", index + 1, self.new.len());
            let sent = inbox::send(
                session,
                author,
                inbox::about_draft(entry, DraftAction::Share, ""),
            );
            sent.await.map_err(|failure| failure.during(&what))?;
        }
        Ok(())
    }

    /// Fails if the new drafts do not fit beside the author's messages that stay.
    async fn check_room(
        &self,
        session: &Session,
        author: &Credential,
        messages: &[Received],
    ) -> Result<(), Failure> {
        if self.new.is_empty() {
            return Ok(());
        }
        let replaced = BTreeSet::from_iter(self.replaced.iter().map(entry_id));
        let mut free_messages = MAX_AUTHOR_MESSAGES;
        let mut free_bytes = MAX_AUTHOR_BYTES;
        for message in messages
            .iter()
            .filter(|message| message.sender_key == author.author_key())
        {
            let bytes = match &message.content {
                Content::Draft(draft) => {
                    let id = message.content.subject();
                    let is_gone = draft.action() == DraftAction::Withdraw
                        || replaced.contains(&id)
                        || session.entry_status(&id).await?.height > 0;
                    if is_gone {
                        continue;
                    }
                    canonical::encode(draft).len()
                }
                Content::Tags(tags) => canonical::encode(tags).len(),
                Content::Card(card) => canonical::encode(card).len(),
            };
            free_messages = free_messages.saturating_sub(1);
            free_bytes = free_bytes.saturating_sub(bytes + MESSAGE_OVERHEAD);
        }
        let sizes = self
            .new
            .iter()
            .map(|entry| canonical::encode(entry).len() + MESSAGE_OVERHEAD);
        let bytes: usize = sizes.sum();
        if self.new.len() <= free_messages && bytes <= free_bytes {
            return Ok(());
        }
        let message = format!(
            "nothing was sent: the values need {} drafts with {} KiB, and the author's inbox has room for \
             {free_messages} drafts with {} KiB. Put a part of the values, and the rest after the approver has signed",
            self.new.len(),
            bytes.div_ceil(1 << 10),
            free_bytes >> 10
        );
        Err(Failure::refused("INBOX_FULL", message).with_key("INBOX_FULL"))
    }
}

/// The kind, the hash of the body and the idempotency key, which two drafts of the same request share.
type DraftContent = (i32, Bytes, Option<Bytes>);

/// One of the author's drafts of register writes.
struct OwnDraft {
    shared: SharedDraft,
    content: DraftContent,
    writes: Vec<register_review::Write>,
    /// Whether the approver could still record it.
    is_waiting: bool,
}

async fn own_drafts(
    session: &Session,
    author: &Credential,
    messages: &[Received],
) -> Result<Vec<OwnDraft>, Failure> {
    let nobody = Reader {
        keys: Vec::new(),
        signs_before_document: false,
    };
    let mut own = Vec::new();
    for shared in drafts_in(session, messages).await? {
        let writes = register_review::of_draft(&shared.entry)?;
        if writes.is_empty() || drafts::envelope(&shared.entry)?.author != author.author_key() {
            continue;
        }
        let state = DraftState::of(session, &shared.entry, shared.is_withdrawn, &nobody).await?;
        own.push(OwnDraft {
            content: content_of(&shared.entry)?,
            writes,
            is_waiting: matches!(
                state,
                DraftState::Awaits { .. } | DraftState::Complete | DraftState::Committed
            ),
            shared,
        });
    }
    Ok(own)
}

fn content_of(entry: &v1::SignedEntry) -> Result<DraftContent, Failure> {
    let envelope = drafts::envelope(entry)?;
    let nonce = Some(envelope.nonce).filter(|nonce| idempotency::is_keyed(nonce));
    Ok((envelope.kind, envelope.body_hash, nonce))
}

/// The failure that reports a refusal of the draft, if there is one.
fn refusal(draft: &SharedDraft) -> Option<Failure> {
    let (name, reason) = draft.refusals.first()?;
    Some(Failure::needs(
        Intent::Resend,
        format!(
            "nothing was sent: {} has refused these values in the draft {}, with the reason \"{}\"",
            visible::escape(name),
            entry_id(&draft.entry),
            visible::escape(reason)
        ),
    ))
}

/// The names that the put gives a value or deletes. A value that the name has already is a correction of a waiting
/// draft, too. A condition states nothing, and has neither of these outcomes.
fn stated_names(writes: &[Write], report: &Report) -> BTreeSet<Hash> {
    let rows = writes.iter().zip(&report.rows);
    let stated = rows.filter(|(_, row)| {
        row.decision.outcome.is_written() || row.decision.outcome == Outcome::Unchanged
    });
    stated
        .map(|(write, _)| name_hash(&report.author.0, &write.put.name))
        .collect()
}

/// The waiting drafts that write the `stated` names. Fails if one of them also writes another name, whose value would
/// be lost with the draft.
fn replaced(
    waiting: Vec<OwnDraft>,
    stated: &BTreeSet<Hash>,
) -> Result<Vec<v1::SignedEntry>, Failure> {
    let mut replaced = Vec::new();
    let mut blocking = Vec::new();
    let mut lines = String::new();
    for draft in waiting {
        let is_stated = |write: &register_review::Write| stated.contains(&write.recorded.name_hash);
        let (same, other): (Vec<_>, Vec<_>) = draft.writes.into_iter().partition(is_stated);
        if same.is_empty() {
            continue;
        }
        if other.is_empty() {
            replaced.push(draft.shared.entry);
            continue;
        }
        let id = entry_id(&draft.shared.entry);
        let same = register_review::names(&same);
        let other = register_review::names(&other);
        lines.push_str(&format!("\n  {id} writes {same}, and also {other}"));
        blocking.push(id);
    }
    if blocking.is_empty() {
        return Ok(replaced);
    }
    let message = format!(
        "nothing was sent: drafts for these names and for others still wait for the approver:{lines}"
    );
    Err(Failure::failed(message).because(Cause::WaitingDrafts(blocking)))
}
