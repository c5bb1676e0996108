//! Who may send a message of the inbox, and who may read it.
//!
//! The sender names no recipients: they follow from the content and the state. A draft is for those who signed it
//! and those whom its rule awaits, tags are for the lottery's registrar and notary, and cards for organisers.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_proto::v1::{self, DraftAction, Role};

use crate::apps::lottery;
use crate::chain::Chain;
use crate::data::admission::{self, AdmissionError};
use crate::data::inbox::{self, CLOCK_TOLERANCE_MS, Content, InboxError, Message};
use crate::data::map;
use crate::data::state::{StateError, StateRead};
use crate::engine::apply;
use crate::hash::Hash;
use crate::runtime::signers;

/// Why a message or a query is not accepted.
#[derive(Debug, thiserror::Error)]
pub enum Denied {
    /// The state could not be read.
    #[error(transparent)]
    State(#[from] StateError),
    /// Form or signature are wrong.
    #[error(transparent)]
    Invalid(#[from] InboxError),
    /// The draft is no valid entry.
    #[error(transparent)]
    Entry(#[from] AdmissionError),
    /// No author signs with the key.
    #[error("the key belongs to no registered author, or was replaced or revoked")]
    UnknownKey,
    /// The sender's clock is wrong, or the request is a copy of an old one.
    #[error("the request's time is more than five minutes from the node's; set the clock")]
    Clock,
    /// The sender has no part in the draft or the lottery.
    #[error("{0}")]
    NotInvolved(&'static str),
    /// The rules would reject the draft, with this reason and these details.
    #[error("the rules would reject this draft: {} {}", .0.as_str_name(), .1)]
    Rejected(v1::RejectReason, String),
}

impl Denied {
    /// A stable name that programs can compare.
    pub fn reason(&self) -> &'static str {
        match self {
            Denied::State(_) => "STATE_UNREADABLE",
            Denied::Invalid(InboxError::TooLarge(_)) => "MESSAGE_TOO_LARGE",
            Denied::Invalid(_) => "MESSAGE_INVALID",
            Denied::Entry(error) => error.reason(),
            Denied::UnknownKey => "SIGNER_UNKNOWN",
            Denied::Clock => "MESSAGE_TIME_WRONG",
            Denied::NotInvolved(_) => "SENDER_NOT_INVOLVED",
            Denied::Rejected(reason, _) => reason.short_name(),
        }
    }
}

/// A registered author who has signed a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Caller {
    /// The author's id.
    pub id: Bytes,
    /// The author's role.
    pub role: Role,
}

/// Who may read a message.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Readers {
    authors: BTreeSet<Bytes>,
    roles: BTreeSet<i32>,
}

impl Readers {
    /// The readers of a stored message.
    pub fn of(stored: &v1::StoredInboxMessage) -> Readers {
        Readers {
            authors: stored.readers.iter().cloned().collect(),
            roles: stored.reader_roles.iter().copied().collect(),
        }
    }

    /// Whether the caller is one of them.
    pub fn contain(&self, caller: &Caller) -> bool {
        self.authors.contains(&caller.id) || self.roles.contains(&i32::from(caller.role))
    }

    /// Adds other readers.
    pub fn add(&mut self, others: &Readers) {
        self.authors.extend(others.authors.iter().cloned());
        self.roles.extend(&others.roles);
    }
}

/// The author who has signed a query for every node, or for that of `member`.
pub fn caller_at(
    chain_id: &Hash,
    state: &dyn StateRead,
    query: &v1::InboxQuery,
    now_ms: u64,
    member: u64,
) -> Result<Caller, Denied> {
    let caller = author_of(state, query.signature.as_ref())?;
    check_time(query.at_ms, now_ms)?;
    inbox::verify_query_at(chain_id, query, member)?;
    Ok(caller)
}

/// Decides whether a message is accepted, and who may read it. `earlier` gives the readers of the stored messages
/// about the draft with an id: they also get the signatures that follow, although they are no longer awaited.
pub fn admit(
    chain: &Chain,
    state: &dyn StateRead,
    signed: v1::SignedInboxMessage,
    now_ms: u64,
    earlier: &dyn Fn(&Hash) -> Readers,
) -> Result<(Message, v1::StoredInboxMessage), Denied> {
    // First, so that a stranger's message costs one read.
    let sender = author_of(state, signed.signature.as_ref())?;
    let message = inbox::open(&chain.id, &signed)?;
    check_time(message.sent_ms, now_ms)?;
    let mut readers = match &message.content {
        Content::Draft(draft) => {
            let earlier = earlier(&message.content.subject());
            draft_readers(chain, state, draft, &sender, earlier, now_ms)?
        }
        Content::Tags(tags) => tags_readers(state, tags, &sender)?,
        Content::Card(_) => Readers {
            authors: BTreeSet::new(),
            roles: [Role::Organiser.into()].into(),
        },
    };
    readers.authors.insert(sender.id.clone());
    let stored = v1::StoredInboxMessage {
        message: Some(signed),
        sender: sender.id,
        readers: readers.authors.into_iter().collect(),
        reader_roles: readers.roles.into_iter().collect(),
    };
    Ok((message, stored))
}

fn draft_readers(
    chain: &Chain,
    state: &dyn StateRead,
    draft: &v1::DraftMessage,
    sender: &Caller,
    mut readers: Readers,
    now_ms: u64,
) -> Result<Readers, Denied> {
    let entry = admission::admit(chain, draft.entry.clone().unwrap_or_default())?;
    let author = signers::signer(state, entry.author_key())?.ok_or(Denied::UnknownKey)?;
    if draft.action() == DraftAction::Withdraw && author != sender.id {
        return Err(Denied::NotInvolved("only its author can withdraw a draft"));
    }
    readers.authors.insert(author);
    let dry_run = apply::dry_run(chain, state, &entry, now_ms)?;
    match dry_run.rejection {
        // Anybody can add an approval to a copy, so approvals count only if the rules accept them.
        None => {
            for key in entry.approvals() {
                readers.authors.extend(signers::signer(state, key)?);
            }
            for awaited in dry_run.awaited {
                if awaited.authors.is_empty() {
                    readers.roles.insert(awaited.role.into());
                }
                readers.authors.extend(awaited.authors);
            }
        }
        Some(rejection) if draft.action() == DraftAction::Share => {
            return Err(Denied::Rejected(rejection.reason, rejection.detail));
        }
        Some(_) => {}
    }
    match readers.contain(sender) {
        true => Ok(readers),
        false => Err(Denied::NotInvolved(
            "the sender has not signed this draft, and is not asked to",
        )),
    }
}

fn tags_readers(
    state: &dyn StateRead,
    tags: &v1::TagsMessage,
    sender: &Caller,
) -> Result<Readers, Denied> {
    let lottery: Option<v1::LotteryState> =
        map::message(state, lottery::NAMESPACE, &tags.lottery_id)?;
    let rules = lottery.and_then(|lottery| lottery.rules);
    let Some(rules) = rules.filter(|rules| *tags_sender(rules, tags) == sender.id) else {
        return Err(Denied::NotInvolved(
            "only the lottery's registrar sends inner tags, and only its notary sends the final tags",
        ));
    };
    Ok(Readers {
        authors: [rules.registrar, rules.notary].into(),
        roles: BTreeSet::new(),
    })
}

/// The id of the only author who may send these tags.
pub fn tags_sender<'a>(rules: &'a v1::LotteryOpen, tags: &v1::TagsMessage) -> &'a Bytes {
    match tags.tags.is_empty() {
        true => &rules.registrar,
        false => &rules.notary,
    }
}

fn author_of(
    state: &dyn StateRead,
    signature: Option<&v1::InboxSignature>,
) -> Result<Caller, Denied> {
    let key = &signature.ok_or(InboxError::Signature)?.public_key;
    let id = signers::signer(state, key)?.ok_or(Denied::UnknownKey)?;
    let role = signers::author(state, &id)?.unwrap_or_default().role();
    Ok(Caller { id, role })
}

fn check_time(at_ms: u64, now_ms: u64) -> Result<(), Denied> {
    match at_ms.abs_diff(now_ms) <= CLOCK_TOLERANCE_MS {
        true => Ok(()),
        false => Err(Denied::Clock),
    }
}
