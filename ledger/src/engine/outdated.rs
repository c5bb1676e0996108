//! Decides whether a draft is outdated: withdrawn by its author, superseded by the author's later draft, or written
//! before a recorded change of its subject.
//!
//! These are not rules of the ledger, and a block accepts an outdated draft. A node refuses such a draft only when a
//! client submits it, and never when another member forwards it, because the nodes' inboxes can differ.
//!
//! Only a draft's own author can stop the draft, so that no office gets a veto over another office's drafts.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use cairn_proto::v1::{self, DraftAction, EntryKind};

use super::index::{Index, PAGE};
use crate::apps::kv::recorded;
use crate::chain::Chain;
use crate::data::inbox::{Content, Message};
use crate::data::records::{self, Bodies};
use crate::data::state::{StateError, StateRead};
use crate::encoding::canonical;
use crate::entry::draft_mark::{self, Mark};
use crate::entry::{again, draft_lifetime};
use crate::hash::{self, Hash};
use crate::runtime::{idempotency, signers};

/// The error reason for a draft that its author has withdrawn.
pub const DRAFT_WITHDRAWN: &str = "DRAFT_WITHDRAWN";
/// The error reason for a draft that a later draft or a recorded change has overtaken.
pub const DRAFT_OUTDATED: &str = "DRAFT_OUTDATED";

/// An entry without a mark that expires within this time is taken to have been signed just now.
const SHORT_LIFETIME_MS: u64 = 2 * 3_600_000;

/// Why a draft must not be recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Outdated {
    /// The author has withdrawn the draft.
    #[error("the author has withdrawn this draft")]
    Withdrawn,
    /// The author has sent the later draft with this id.
    #[error("the author has replaced this draft by the later draft {0}")]
    Superseded(Hash),
    /// The entry at this leaf has changed the subject.
    #[error(
        "the entry at leaf {0} has changed the subject of this draft since the draft was written; if the change is \
         still wanted, draft it again"
    )]
    Changed(u64),
}

impl Outdated {
    /// The stable name that programs can compare.
    pub fn reason(self) -> &'static str {
        match self {
            Outdated::Withdrawn => DRAFT_WITHDRAWN,
            Outdated::Superseded(_) | Outdated::Changed(_) => DRAFT_OUTDATED,
        }
    }
}

/// The facts about a draft that decide whether it is outdated.
#[derive(Debug, Clone)]
pub struct DraftSummary {
    /// The entry's id.
    pub id: Hash,
    /// The entry's envelope.
    pub envelope: v1::Envelope,
    /// What the draft changes: the hashes of names, or a hash that stands for an author, a mandate or the members.
    pub subjects: BTreeSet<Hash>,
    is_revocation: bool,
}

impl DraftSummary {
    /// Summarises an entry. `None`: the envelope is malformed.
    pub fn of(entry: &v1::SignedEntry) -> Option<DraftSummary> {
        let envelope: v1::Envelope = canonical::decode(&entry.envelope).ok()?;
        Some(DraftSummary {
            id: hash::plain(&entry.envelope),
            subjects: subjects(&envelope, &entry.body).unwrap_or_default(),
            is_revocation: is_revocation(envelope.kind(), &entry.body),
            envelope,
        })
    }

    /// Whether `other` changes one of the same subjects in another way.
    pub fn conflicts_with(&self, other: &DraftSummary) -> bool {
        let is_equal = self.envelope.kind == other.envelope.kind
            && self.envelope.body_hash == other.envelope.body_hash;
        !is_equal && !self.subjects.is_disjoint(&other.subjects)
    }

    /// Whether the draft takes a right away. No later change outdates such a draft.
    pub fn is_revocation(&self) -> bool {
        self.is_revocation
    }

    /// Whether the draft replaces or revokes the key of the author with this id.
    pub fn ends_key_of(&self, author_id: &[u8]) -> bool {
        let kinds = [EntryKind::AuthorRekey, EntryKind::AuthorRevoke];
        kinds.contains(&self.envelope.kind()) && self.envelope.subject == author_id
    }

    /// Whether the author's own word stops the draft. It does not if the draft ends the author's key, because a thief
    /// may hold that key. A later draft never stops a revocation.
    pub fn is_stopped_by(&self, outdated: Outdated, author_id: &[u8]) -> bool {
        !self.ends_key_of(author_id) && (outdated == Outdated::Withdrawn || !self.is_revocation)
    }

    /// Whether the entry was written for others to sign, as far as the entry itself shows that.
    fn is_long_lived(&self, now_ms: u64) -> bool {
        draft_mark::read(&self.envelope.nonce) != Mark::None
            || self.envelope.not_after_ms > now_ms.saturating_add(SHORT_LIFETIME_MS)
    }
}

/// An author's latest message about one of the author's own drafts.
#[derive(Debug, Clone)]
pub struct SentDraft {
    /// The draft.
    pub draft: DraftSummary,
    /// When the message was sent.
    pub sent_ms: u64,
    /// Whether the message withdraws the draft.
    pub is_withdrawn: bool,
}

impl SentDraft {
    /// `None`: the message is not about a draft of its sender.
    pub fn of(message: &Message) -> Option<SentDraft> {
        let Content::Draft(content) = &message.content else {
            return None;
        };
        let draft = DraftSummary::of(content.entry.as_ref()?)?;
        (draft.envelope.author == message.sender_key).then(|| SentDraft {
            draft,
            sent_ms: message.sent_ms,
            is_withdrawn: content.action() == DraftAction::Withdraw,
        })
    }

    /// Whether this draft is later than `other`, which was sent at `other_sent_ms`, if at all.
    fn is_later_than(
        &self,
        chain: &Chain,
        other: &DraftSummary,
        other_sent_ms: Option<u64>,
    ) -> bool {
        let own = &self.draft.envelope;
        let other = &other.envelope;
        // The expiry of an entry with an idempotency key is partly random.
        let is_blurred = (idempotency::is_keyed(&own.nonce) || idempotency::is_keyed(&other.nonce))
            && own.not_after_ms.abs_diff(other.not_after_ms) <= again::lifetime_ms(chain);
        if is_blurred {
            !self.is_withdrawn && Some(self.sent_ms) > other_sent_ms
        } else {
            own.not_after_ms > other.not_after_ms
        }
    }
}

/// What the author's messages say against `draft`. `sent` has no drafts that the ledger has decided.
pub fn by_author(chain: &Chain, draft: &DraftSummary, sent: &[&SentDraft]) -> Option<Outdated> {
    let own = sent.iter().find(|message| message.draft.id == draft.id);
    if own.is_some_and(|message| message.is_withdrawn) {
        return Some(Outdated::Withdrawn);
    }
    let sent_ms = own.map(|message| message.sent_ms);
    let later = sent.iter().filter(|other| {
        other.draft.envelope.author == draft.envelope.author
            && other.draft.conflicts_with(draft)
            && other.is_later_than(chain, draft, sent_ms)
    });
    let latest = later.max_by_key(|other| other.draft.envelope.not_after_ms)?;
    Some(Outdated::Superseded(latest.draft.id))
}

/// Why a node with these messages of the entry's author refuses the entry, if it does.
pub fn in_inbox(
    chain: &Chain,
    state: &dyn StateRead,
    draft: &DraftSummary,
    sent: &[Arc<SentDraft>],
    now_ms: u64,
) -> Result<Option<Outdated>, StateError> {
    let is_sent = sent.iter().any(|message| message.draft.id == draft.id);
    if !is_sent && !draft.is_long_lived(now_ms) {
        return Ok(None);
    }
    let mut undecided = Vec::new();
    for message in sent {
        let is_relevant = message.draft.id == draft.id || message.draft.conflicts_with(draft);
        if is_relevant && records::entry_outcome(state, &message.draft.id)?.is_none() {
            undecided.push(&**message);
        }
    }
    let Some(outdated) = by_author(chain, draft, &undecided) else {
        return Ok(None);
    };
    let author_id = signers::signer(state, &draft.envelope.author)?.unwrap_or_default();
    Ok(Some(outdated).filter(|outdated| draft.is_stopped_by(*outdated, &author_id)))
}

/// Whether [`on_ledger`] can find anything for this entry.
pub fn needs_index(draft: &DraftSummary, now_ms: u64) -> bool {
    !draft_mark::outdated_by(draft.envelope.kind()).is_empty()
        && !draft.is_revocation
        && draft.is_long_lived(now_ms)
}

/// The latest of the first `tree_size` entries that has changed the draft's subject after the draft was written.
pub fn on_ledger(
    chain: &Chain,
    index: &Index<'_>,
    tree_size: u64,
    draft: &DraftSummary,
) -> Result<Option<Outdated>, StateError> {
    let envelope = &draft.envelope;
    let (mut start_leaf, written_ms) = match draft_mark::read(&envelope.nonce) {
        Mark::DraftAt(size) => (size.min(tree_size), 0),
        Mark::Draft | Mark::None => {
            let lifetime_ms = draft_lifetime::of(chain, envelope.kind());
            (0, envelope.not_after_ms.saturating_sub(lifetime_ms))
        }
    };
    let kinds = draft_mark::outdated_by(envelope.kind());
    let request = v1::ListLeavesRequest {
        kinds: kinds.iter().map(|kind| i32::from(*kind)).collect(),
        subject: envelope.subject.clone(),
        ..v1::ListLeavesRequest::default()
    };
    let mut leaves = Vec::new();
    loop {
        let page = index.find(&request, start_leaf..tree_size)?;
        leaves.extend(&page);
        match page.get(PAGE - 1) {
            Some(last) => start_leaf = last + 1,
            None => break,
        }
    }
    for leaf in leaves.into_iter().rev() {
        let change = records::read_entry(index.state, leaf, Bodies::All)?.unwrap_or_default();
        if change.timestamp_ms < written_ms {
            break;
        }
        let change = change.entry.as_ref().and_then(DraftSummary::of);
        if change.is_some_and(|change| !change.subjects.is_disjoint(&draft.subjects)) {
            return Ok(Some(Outdated::Changed(leaf)));
        }
    }
    Ok(None)
}

/// What an entry changes. An entry that only adds a fact changes nothing that a later entry could correct.
fn subjects(envelope: &v1::Envelope, body: &Bytes) -> Option<BTreeSet<Hash>> {
    let (class, region) = match envelope.kind() {
        EntryKind::NamedValue | EntryKind::Transaction => {
            let writes = recorded::writes(envelope, body, &[])?;
            return Some(writes.iter().map(|write| write.name_hash).collect());
        }
        EntryKind::AuthorRegister | EntryKind::AuthorRekey | EntryKind::AuthorRevoke => {
            ("author", String::new())
        }
        EntryKind::MembershipChange | EntryKind::MembershipPreparation => {
            ("members", String::new())
        }
        EntryKind::RulesChange => ("edition", String::new()),
        EntryKind::MandateGrant => (
            "mandate",
            canonical::decode::<v1::Mandate>(body).ok()?.region,
        ),
        EntryKind::MandateRevoke => (
            "mandate",
            canonical::decode::<v1::MandateRevoke>(body).ok()?.region,
        ),
        EntryKind::RegionRule => (
            "region",
            canonical::decode::<v1::RegionRule>(body).ok()?.region,
        ),
        EntryKind::Recognition => (
            "recognition",
            canonical::decode::<v1::Recognition>(body).ok()?.region,
        ),
        EntryKind::RecognitionRevoke => (
            "recognition",
            canonical::decode::<v1::RecognitionRevoke>(body)
                .ok()?
                .region,
        ),
        _ => return None,
    };
    let parts = [class.as_bytes(), &[0], &envelope.subject, region.as_bytes()];
    Some([hash::plain(&parts.concat())].into())
}

fn is_revocation(kind: EntryKind, body: &Bytes) -> bool {
    match kind {
        EntryKind::AuthorRevoke | EntryKind::MandateRevoke | EntryKind::RecognitionRevoke => true,
        EntryKind::MembershipPreparation => {
            canonical::decode::<v1::MembershipPreparation>(body).is_ok_and(|body| body.withdraw)
        }
        _ => false,
    }
}
