//! Idempotency keys after a change of the author's signing key.
//!
//! The ledger records a nonce under the signing key, so a call with a new key has to look for the entries of the
//! earlier keys itself. The map does not list an author's keys, but the members' indexes find the rotations.
//!
//! A put can compute its nonce for any key. The nonce of any other entry is a secret of the key that signed the entry.
//! Such a call can only notice that an earlier key has recorded the same content with some idempotency key, and then
//! reports an unknown outcome.

use bytes::Bytes;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Draft;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::idempotency;
use cairn_ledger::verify::VerifiedEntry;
use cairn_proto::v1::{self, EntryKind};

/// The kinds of which an author can have millions, and for which a repetition has no effect.
const NEVER_EFFECTIVE_TWICE: [EntryKind; 4] = [
    EntryKind::CheckIn,
    EntryKind::CodeIssue,
    EntryKind::Redemption,
    EntryKind::StatusOrder,
];

/// A search of the members' indexes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Search {
    /// The kind of the entries.
    pub kind: EntryKind,
    /// The subject of the entries. Empty for a kind without a subject.
    pub subject: Bytes,
    /// The search may stop at this leaf.
    pub end_leaf: u64,
}

/// An entry that an index has listed. The entry is proven to be in the log, but need not match the search.
#[derive(Debug, Clone)]
pub struct Found {
    /// What the proof establishes.
    pub entry: VerifiedEntry,
    /// The verified body, or nothing if the body is withheld.
    pub body: Bytes,
}

impl Search {
    /// Finds the rotations of the author with this id.
    pub fn for_rotations(author: &Hash) -> Search {
        Search {
            kind: EntryKind::AuthorRekey,
            subject: author.to_bytes(),
            end_leaf: u64::MAX,
        }
    }

    /// Finds the entries of earlier keys that may have the content of `draft`. `None`: no search is needed.
    pub fn for_equal_entries(draft: &Draft, rotations: &[Found]) -> Option<Search> {
        let last_rotation = rotations.last();
        (!NEVER_EFFECTIVE_TWICE.contains(&draft.kind)).then(|| Search {
            kind: draft.kind,
            subject: draft.subject.clone(),
            end_leaf: last_rotation.map_or(u64::MAX, |last| last.entry.leaf_index),
        })
    }
}

/// All keys that an author has had, from the first to the latest. An id is the author's first key.
pub fn keys(author: &Hash, rotations: &[Found]) -> Vec<Bytes> {
    let rotations = rotations
        .iter()
        .filter(|found| found.entry.envelope.kind() == EntryKind::AuthorRekey)
        .filter_map(|found| canonical::decode::<v1::AuthorRekey>(&found.body).ok())
        .filter(|rotation| rotation.author == author.0[..]);
    let later = rotations.map(|rotation| rotation.public_key);
    [author.to_bytes()].into_iter().chain(later).collect()
}

/// Fails if one of the author's other keys has recorded the content of `draft` with an idempotency key. The error has
/// the id of that entry, and the message for the caller.
pub fn check_not_recorded(
    draft: &Draft,
    own_key: &[u8],
    keys: &[Bytes],
    found: &[Found],
) -> Result<(), (Hash, String)> {
    let may_be_first_call = |entry: &&VerifiedEntry| {
        let envelope = &entry.envelope;
        envelope.author != own_key
            && keys.contains(&envelope.author)
            && idempotency::is_keyed(&envelope.nonce)
            && idempotency::check_repeated(&entry.id, envelope, draft).is_ok()
    };
    let mut entries = found.iter().map(|found| &found.entry);
    let Some(VerifiedEntry { id, .. }) = entries.find(may_be_first_call) else {
        return Ok(());
    };
    let message = format!(
        "nothing was recorded, because an earlier key of the author has recorded the same content as entry {id}. Only \
         that key can tell whether the entry has this idempotency key; repeat the call with that key, or omit the \
         idempotency key to record the content again"
    );
    Err((*id, message))
}
