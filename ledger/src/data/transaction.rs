//! The format of a transaction: a public list of writes, its Merkle tree, and the values beside the body.
//!
//! The envelope's subject is the root of the tree, and each write has the hash of its value. So the author's one
//! signature covers each value through a short path, and a value can be withheld or erased without its neighbours.
//!
//! Every check of this module is part of admission, so a recorded transaction has passed it, even a rejected one.
//! The rule that reads the values is in `apps::kv`.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, Visibility};

use crate::data::log::TreeHash;
use crate::encoding::canonical;
use crate::hash::{self, Hash};

/// The most writes and conditions of one transaction.
pub const MAX_WRITES: usize = 1_000;
/// The hash function of the tree.
pub(crate) const TREE: TreeHash = TreeHash::Blake3;
/// The writes of a *segment*. It is a power of two, so each segment is a subtree.
pub(crate) const SEGMENT: usize = 16;
/// The number of the field `values` in `SignedEntry`.
pub(crate) const VALUES_FIELD: u32 = 4;
/// The number of the field `writes` in `Transaction`.
const WRITES_FIELD: u32 = 2;
/// The number of the field `conditions` in `Transaction`.
const CONDITIONS_FIELD: u32 = 3;

/// Why an entry's writes or values are invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TransactionError {
    /// The body cannot be decoded.
    #[error("the body is not a canonical Transaction")]
    NotCanonical,
    /// There are no writes, or too many.
    #[error("a transaction has 1 to {MAX_WRITES} writes, and its conditions count as writes")]
    Count,
    /// A write lacks a field.
    #[error("write {0} needs a name_hash and a commitment of 32 bytes each, and a version")]
    Write(usize),
    /// The writes are not sorted, or a name occurs twice.
    #[error("the writes must be sorted by name_hash, and each name may occur only once")]
    Order,
    /// The conditions are malformed.
    #[error(
        "each condition needs a name_hash of 32 bytes that is not written, and the conditions must be sorted by it"
    )]
    Conditions,
    /// The root is not that of the writes.
    #[error("the body's root and the envelope's subject must be the Merkle root of the writes")]
    Root,
    /// The envelope's visibility contradicts the writes.
    #[error("the envelope must be restricted exactly if one of the writes is")]
    Visibility,
    /// There are more or fewer values than writes.
    #[error("a transaction has one value for each write, and other entries have no values")]
    ValueCount,
    /// A value is missing, or has another hash than its write's commitment.
    #[error("value {0} is not the one that its write commits to")]
    Value(usize),
}

/// Decodes the writes in the body of a transaction.
pub fn writes(body: &Bytes) -> Result<Vec<v1::Write>, TransactionError> {
    decode(body).map(|transaction| transaction.writes)
}

/// Decodes the conditions in the body of a transaction.
pub fn conditions(body: &Bytes) -> Result<Vec<v1::Condition>, TransactionError> {
    decode(body).map(|transaction| transaction.conditions)
}

/// Writes are counted before any is decoded, because two bytes can encode one that needs eighty bytes of memory.
pub(crate) fn decode(body: &Bytes) -> Result<v1::Transaction, TransactionError> {
    let count = |field| {
        canonical::elements(body, field)
            .take(MAX_WRITES + 1)
            .count()
    };
    let writes = count(WRITES_FIELD);
    if writes == 0 || writes + count(CONDITIONS_FIELD) > MAX_WRITES {
        return Err(TransactionError::Count);
    }
    canonical::decode_shared(body).map_err(|_| TransactionError::NotCanonical)
}

/// Decodes only the write at `position`.
pub(crate) fn write_at(body: &Bytes, position: u16) -> Option<v1::Write> {
    let write = canonical::elements(body, WRITES_FIELD).nth(position.into())?;
    canonical::decode_shared(&write).ok()
}

/// The hash of a write's leaf: name hash (32) ‖ version (8, big-endian) ‖ commitment (32) ‖ flags (1). Bit 0 of the
/// flags is `restricted`, and bit 1 is `deleted`.
pub(crate) fn leaf_hash(write: &v1::Write) -> Hash {
    let version = write.version.to_be_bytes();
    let flags = [u8::from(write.restricted) | u8::from(write.deleted) << 1];
    TREE.leaf(&[&write.name_hash[..], &version, &write.commitment, &flags].concat())
}

/// The lower hashes of the tree of a transaction's writes. Admission computes them, and the rule stores them.
#[derive(Debug, Clone, Default)]
pub struct WriteTree {
    pub(crate) leaves: Vec<Hash>,
    /// The root of each segment.
    pub(crate) segments: Vec<Hash>,
}

impl WriteTree {
    pub(crate) fn new(writes: &[v1::Write]) -> WriteTree {
        let leaves = Vec::from_iter(writes.iter().map(leaf_hash));
        let segments = leaves.chunks(SEGMENT).map(|segment| TREE.root_of(segment));
        WriteTree {
            segments: segments.collect(),
            leaves,
        }
    }

    fn root(&self) -> Hash {
        TREE.root_of(&self.segments)
    }
}

/// The root of the tree of these writes.
pub fn root(writes: &[v1::Write]) -> Hash {
    WriteTree::new(writes).root()
}

/// The visibility of the envelope. One restricted value restricts it, so that drafts and files stay private.
pub fn visibility(writes: &[v1::Write]) -> Visibility {
    if writes.iter().any(|write| write.restricted) {
        Visibility::Restricted
    } else {
        Visibility::Public
    }
}

/// Checks the writes and values of a complete entry, of any kind. `body` must be the envelope's. Returns the tree of
/// the writes, which is empty for other kinds.
pub fn check(
    envelope: &v1::Envelope,
    body: &Bytes,
    values: &[Bytes],
) -> Result<WriteTree, TransactionError> {
    if envelope.kind() != EntryKind::Transaction {
        return check_no_values(values).map(|()| WriteTree::default());
    }
    let v1::Transaction {
        root: stated_root,
        writes,
        conditions,
    } = decode(body)?;
    let is_incomplete = |write: &v1::Write| {
        write.name_hash.len() != 32 || write.commitment.len() != 32 || write.version == 0
    };
    if let Some(position) = writes.iter().position(is_incomplete) {
        return Err(TransactionError::Write(position));
    }
    if !writes.is_sorted_by(|a, b| a.name_hash < b.name_hash) {
        return Err(TransactionError::Order);
    }
    check_conditions(&conditions, &writes)?;
    let tree = WriteTree::new(&writes);
    if stated_root != tree.root().0[..] || stated_root != envelope.subject {
        return Err(TransactionError::Root);
    }
    if envelope.visibility() != visibility(&writes) {
        return Err(TransactionError::Visibility);
    }
    check_values(&writes, values, |_| false)?;
    Ok(tree)
}

/// `writes` must be sorted.
fn check_conditions(
    conditions: &[v1::Condition],
    writes: &[v1::Write],
) -> Result<(), TransactionError> {
    let is_other_name = |condition: &v1::Condition| {
        let written = writes.binary_search_by(|write| write.name_hash.cmp(&condition.name_hash));
        condition.name_hash.len() == 32 && written.is_err()
    };
    let is_sorted = conditions.is_sorted_by(|a, b| a.name_hash < b.name_hash);
    if !is_sorted || !conditions.iter().all(is_other_name) {
        return Err(TransactionError::Conditions);
    }
    Ok(())
}

/// Checks the values of a recorded entry, of any kind, as a node has sent it. `body` must be the envelope's, or empty.
/// A transaction that comes with its body must have all of its public values.
pub fn check_served(
    envelope: &v1::Envelope,
    body: &Bytes,
    values: &[Bytes],
) -> Result<(), TransactionError> {
    if envelope.kind() != EntryKind::Transaction || body.is_empty() {
        return check_no_values(values);
    }
    check_values(&writes(body)?, values, |write| write.restricted)
}

/// Checks the values of an entry that is no transaction.
pub(crate) fn check_no_values(values: &[Bytes]) -> Result<(), TransactionError> {
    values
        .is_empty()
        .then_some(())
        .ok_or(TransactionError::ValueCount)
}

fn check_values(
    writes: &[v1::Write],
    values: &[Bytes],
    may_be_missing: impl Fn(&v1::Write) -> bool,
) -> Result<(), TransactionError> {
    if values.len() != writes.len() {
        return Err(TransactionError::ValueCount);
    }
    for (position, (write, value)) in writes.iter().zip(values).enumerate() {
        let is_valid = if value.is_empty() {
            may_be_missing(write)
        } else {
            write.commitment == hash::plain(value).0[..]
        };
        if !is_valid {
            return Err(TransactionError::Value(position));
        }
    }
    Ok(())
}
