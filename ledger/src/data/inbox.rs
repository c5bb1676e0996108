//! Messages of the inbox: their form, their limits and their signatures, for nodes and clients.
//!
//! Messages are not on the ledger. Messages, queries and delegations each have their own prefix of the signed
//! bytes, so that no signature is valid for another purpose, for an entry, or on another ledger.

use bytes::Bytes;
use cairn_proto::v1::{self, DraftAction};

use crate::crypto::ed25519;
use crate::encoding::canonical;
use crate::entry::{NotSigned, Signer};
use crate::hash::{self, Hash};

/// The largest message, in bytes.
pub const MAX_MESSAGE_BYTES: usize = 2 << 20;
/// The most messages of one author, not counting withdrawals.
pub const MAX_AUTHOR_MESSAGES: usize = 256;
/// The most bytes in the messages of one author, not counting withdrawals.
pub const MAX_AUTHOR_BYTES: usize = 16 << 20;
/// The longest reason of a refusal, in bytes.
pub const MAX_REASON_BYTES: usize = 2_000;
/// How long nodes keep a message.
pub const LIFETIME_MS: u64 = 7 * DAY_MS;
/// The longest time for which a delegation can be valid.
pub const MAX_DELEGATION_MS: u64 = 30 * DAY_MS;
/// How far the time of a message or a query may be from a node's clock.
pub const CLOCK_TOLERANCE_MS: u64 = 300_000;

/// The response header in which a member's node gives its number, on all methods that replicas lack.
pub const MEMBER_HEADER: &str = "cairn-member";

const DAY_MS: u64 = 86_400_000;
const MESSAGE_TAG: &[u8] = b"cairn v1 inbox message";
const QUERY_TAG: &[u8] = b"cairn v1 inbox query";
const MEMBER_QUERY_TAG: &[u8] = b"cairn v1 inbox member query";
const DELEGATION_TAG: &[u8] = b"cairn v1 inbox delegation";

/// Why a message or a query is not valid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InboxError {
    /// The message has more than [`MAX_MESSAGE_BYTES`].
    #[error("the message has {0} bytes, and the limit is {MAX_MESSAGE_BYTES}")]
    TooLarge(usize),
    /// The message does not have the required form.
    #[error("the message is malformed: {0}")]
    Malformed(&'static str),
    /// A signature is missing or wrong.
    #[error("the signature is not valid")]
    Signature,
    /// The delegation has ended, or lasts too long.
    #[error("the delegation has expired, or lasts for more than 30 days")]
    Delegation,
}

/// What a message contains. There is no variant for arbitrary files, so that no list of people is sent by mistake.
#[derive(Debug, Clone, PartialEq)]
pub enum Content {
    /// A draft, a signature or a refusal.
    Draft(v1::DraftMessage),
    /// Tags of applicants.
    Tags(v1::TagsMessage),
    /// The sender's card.
    Card(v1::CardMessage),
}

impl Content {
    /// What the message is about: an entry's id, a lottery's id, or zero for a card.
    pub fn subject(&self) -> Hash {
        match self {
            Content::Draft(draft) => {
                let entry = draft.entry.as_ref();
                entry.map_or(Hash::ZERO, |entry| hash::plain(&entry.envelope))
            }
            Content::Tags(tags) => Hash::from_slice(&tags.lottery_id).unwrap_or(Hash::ZERO),
            Content::Card(_) => Hash::ZERO,
        }
    }

    fn problem(&self) -> Option<&'static str> {
        match self {
            Content::Draft(draft) if draft.entry.is_none() => Some("it has no draft"),
            Content::Draft(draft) if draft.action() == DraftAction::Unspecified => {
                Some("it has no action")
            }
            Content::Draft(draft) if draft.reason.len() > MAX_REASON_BYTES => {
                Some("its reason has more than 2,000 bytes")
            }
            Content::Tags(tags) if tags.lottery_id.len() != 32 => Some("it specifies no lottery"),
            Content::Tags(tags)
                if !tags.inner_tags.len().is_multiple_of(32)
                    || ![0, tags.inner_tags.len()].contains(&tags.tags.len()) =>
            {
                Some("it does not have 32 bytes for each tag")
            }
            Content::Card(card) if card.tag_key_commitment.len() != 32 => {
                Some("its commitment does not have 32 bytes")
            }
            _ => None,
        }
    }
}

/// A message whose form and signature were verified. The entry in a draft was not.
#[derive(Debug, Clone, PartialEq)]
pub struct Message {
    /// The message's id.
    pub id: Hash,
    /// The key with which the sender signs entries.
    pub sender_key: Bytes,
    /// When it was sent, by the sender's clock.
    pub sent_ms: u64,
    /// What it contains.
    pub content: Content,
}

/// The key that signs an author's messages and queries.
pub struct Credential {
    signer: Box<dyn Signer>,
    author_key: Bytes,
    delegation: Option<v1::InboxDelegation>,
}

impl std::fmt::Debug for Credential {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Credential({})", hex::encode(&self.author_key))
    }
}

impl Credential {
    /// The author's own key.
    pub fn own(author: Box<dyn Signer>) -> Credential {
        Credential {
            author_key: Bytes::copy_from_slice(&author.public_key()),
            signer: author,
            delegation: None,
        }
    }

    /// A key that the author with `author_key` has named in a delegation, see [`delegate`].
    pub fn delegated(
        inbox_key: Box<dyn Signer>,
        author_key: Bytes,
        delegation: v1::InboxDelegation,
    ) -> Credential {
        Credential {
            signer: inbox_key,
            author_key,
            delegation: Some(delegation),
        }
    }

    /// The key with which the author signs entries.
    pub fn author_key(&self) -> &Bytes {
        &self.author_key
    }

    /// Signs a message. Its form is not checked.
    pub fn message(
        &self,
        chain_id: &Hash,
        sent_ms: u64,
        content: Content,
    ) -> Result<v1::SignedInboxMessage, NotSigned> {
        let mut message = v1::InboxMessage {
            sent_ms,
            ..v1::InboxMessage::default()
        };
        match content {
            Content::Draft(draft) => message.draft = Some(draft),
            Content::Tags(tags) => message.tags = Some(tags),
            Content::Card(card) => message.card = Some(card),
        }
        let message = canonical::encode(&message);
        let signature = self.sign(MESSAGE_TAG, chain_id, hash::plain(&message).as_bytes())?;
        Ok(v1::SignedInboxMessage {
            message,
            signature: Some(signature),
        })
    }

    /// Signs a query that only the node of this member accepts.
    pub fn query_at_member(
        &self,
        chain_id: &Hash,
        at_ms: u64,
        member: u64,
    ) -> Result<v1::InboxQuery, NotSigned> {
        let data = [at_ms.to_be_bytes(), member.to_be_bytes()].concat();
        let signature = Some(self.sign(MEMBER_QUERY_TAG, chain_id, &data)?);
        Ok(v1::InboxQuery { at_ms, signature })
    }

    /// Signs a query that every node accepts, so whoever gets it can repeat it elsewhere. Cairn's own clients
    /// do not use it.
    pub fn query(&self, chain_id: &Hash, at_ms: u64) -> Result<v1::InboxQuery, NotSigned> {
        let signature = Some(self.sign(QUERY_TAG, chain_id, &at_ms.to_be_bytes())?);
        Ok(v1::InboxQuery { at_ms, signature })
    }

    fn sign(
        &self,
        tag: &[u8],
        chain_id: &Hash,
        data: &[u8],
    ) -> Result<v1::InboxSignature, NotSigned> {
        let signed = signed_bytes(tag, chain_id, &self.author_key, data);
        Ok(v1::InboxSignature {
            public_key: self.author_key.clone(),
            signature: Bytes::copy_from_slice(&self.signer.signature(&signed)?),
            delegation: self.delegation.clone(),
        })
    }
}

/// Permits `inbox_key` to sign the author's messages and queries until `not_after_ms`. A program can then fetch
/// messages while the author's key is locked by a passphrase, or in a token.
pub fn delegate(
    chain_id: &Hash,
    author: &dyn Signer,
    inbox_key: &[u8; 32],
    not_after_ms: u64,
) -> Result<v1::InboxDelegation, NotSigned> {
    let data = [&inbox_key[..], &not_after_ms.to_be_bytes()].concat();
    let signed = signed_bytes(DELEGATION_TAG, chain_id, &author.public_key(), &data);
    Ok(v1::InboxDelegation {
        inbox_key: Bytes::copy_from_slice(inbox_key),
        not_after_ms,
        signature: Bytes::copy_from_slice(&author.signature(&signed)?),
    })
}

/// The id of a message.
pub fn id(signed: &v1::SignedInboxMessage) -> Hash {
    hash::plain(&canonical::encode(signed))
}

/// Verifies the form and the signature of a message.
pub fn open(chain_id: &Hash, signed: &v1::SignedInboxMessage) -> Result<Message, InboxError> {
    if signed.message.len() > MAX_MESSAGE_BYTES {
        return Err(InboxError::TooLarge(signed.message.len()));
    }
    let message: v1::InboxMessage = canonical::decode(&signed.message)
        .map_err(|_| InboxError::Malformed("its bytes are not canonical"))?;
    let content = match (message.draft, message.tags, message.card) {
        (Some(draft), None, None) => Content::Draft(draft),
        (None, Some(tags), None) => Content::Tags(tags),
        (None, None, Some(card)) => Content::Card(card),
        _ => return Err(InboxError::Malformed("it needs exactly one content")),
    };
    if let Some(problem) = content.problem() {
        return Err(InboxError::Malformed(problem));
    }
    let signature = signed.signature.as_ref().ok_or(InboxError::Signature)?;
    let Hash(data) = hash::plain(&signed.message);
    verify(MESSAGE_TAG, chain_id, signature, &data, message.sent_ms)?;
    Ok(Message {
        id: id(signed),
        sender_key: signature.public_key.clone(),
        sent_ms: message.sent_ms,
        content,
    })
}

/// Verifies the signature of a query, but not its age.
pub(crate) fn verify_query(chain_id: &Hash, query: &v1::InboxQuery) -> Result<(), InboxError> {
    let signature = query.signature.as_ref().ok_or(InboxError::Signature)?;
    let data = query.at_ms.to_be_bytes();
    verify(QUERY_TAG, chain_id, signature, &data, query.at_ms)
}

/// Like [`verify_query`], and also accepts a query that was signed for the node of `member`.
pub(crate) fn verify_query_at(
    chain_id: &Hash,
    query: &v1::InboxQuery,
    member: u64,
) -> Result<(), InboxError> {
    let signature = query.signature.as_ref().ok_or(InboxError::Signature)?;
    let data = [query.at_ms.to_be_bytes(), member.to_be_bytes()].concat();
    verify(MEMBER_QUERY_TAG, chain_id, signature, &data, query.at_ms)
        .or_else(|_| verify_query(chain_id, query))
}

fn verify(
    tag: &[u8],
    chain_id: &Hash,
    signature: &v1::InboxSignature,
    data: &[u8],
    at_ms: u64,
) -> Result<(), InboxError> {
    let author_key = &signature.public_key;
    let check = |tag, key: &[u8], data: &[u8], signed: &[u8]| {
        let bytes = signed_bytes(tag, chain_id, author_key, data);
        let is_valid = ed25519::verify(key, &bytes, signed);
        is_valid.then_some(()).ok_or(InboxError::Signature)
    };
    let Some(delegation) = &signature.delegation else {
        return check(tag, author_key, data, &signature.signature);
    };
    let (key, end) = (&delegation.inbox_key[..], delegation.not_after_ms);
    let permitted = [key, &end.to_be_bytes()].concat();
    check(
        DELEGATION_TAG,
        author_key,
        &permitted,
        &delegation.signature,
    )?;
    if end < at_ms || end - at_ms > MAX_DELEGATION_MS {
        return Err(InboxError::Delegation);
    }
    check(tag, key, data, &signature.signature)
}

/// tag ‖ chain id ‖ author's key ‖ data.
fn signed_bytes(tag: &[u8], chain_id: &Hash, author_key: &[u8], data: &[u8]) -> Vec<u8> {
    [tag, chain_id.as_bytes(), author_key, data].concat()
}
