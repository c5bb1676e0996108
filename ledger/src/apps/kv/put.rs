//! The entries for values that are to be put: a `NAMED_VALUE` for one, or a transaction for several.
//!
//! One author key always makes the same body for one version of one value. So a writer sees from the public
//! commitment whether a version has its value, also if it may not read restricted bodies.
//!
//! With a random salt, it would not recognise its own version after an unknown outcome. The cost is that whoever has
//! the key can test guesses after an erasure.

use std::sync::OnceLock;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, RejectReason, Visibility};
use prost::Message as _;

use super::{check, name_hash};
use crate::chain::Chain;
use crate::data::transaction::{self, MAX_WRITES};
use crate::edition::{DELETIONS, Feature, NAMED_VALUES, TRANSACTIONS};
use crate::encoding::canonical;
use crate::entry::{Draft, NotSigned, Signer};
use crate::hash::{self, Hash};

/// The prefix of the bytes that the author signs to derive the salt of a `NAMED_VALUE`.
const SALT_TAG: &[u8] = b"cairn v1 kv salt";
/// The prefix of the bytes that the author signs to derive the key of all salts in its transactions.
const SALT_KEY_TAG: &[u8] = b"cairn v1 kv transaction salts";
/// More than a transaction needs beside its writes and values: the envelope, two signatures and the root.
const TRANSACTION_OVERHEAD: usize = 512;
/// At least the bytes of a condition in a transaction.
const CONDITION_BYTES: usize = 48;
/// The length of a restricted body is public, so it is a multiple of this.
const STEP: usize = 512;
/// The padding's tag and length, if that takes two bytes. It does from `LEAST_PADDING` on.
const PADDING_HEAD: usize = 3;
const LEAST_PADDING: usize = 128;

/// A value that is to be put under a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Put {
    /// The name. It can be guessed, also if the value is restricted.
    pub name: String,
    /// The value.
    pub value: Bytes,
    /// Whether everybody may read name and value, for ever. Otherwise they are restricted, and can be erased.
    pub is_public: bool,
    /// The version that has to be the latest one before; 0 for a new name. `None`: whichever is the latest.
    pub if_version: Option<u64>,
}

impl Put {
    /// Checks name and value. The error says what is wrong.
    pub fn check(&self) -> Result<(), String> {
        check(&self.name, &self.value)
    }

    /// Checks that a ledger with this edition of the rules has values under names. An error has the reason and the
    /// message for the caller.
    pub fn check_edition(edition: u32) -> Result<(), (RejectReason, String)> {
        check_feature(NAMED_VALUES, "values under names", edition)
    }

    /// Like [`Put::check_edition`], for writing several names atomically.
    pub fn check_transactions(edition: u32) -> Result<(), (RejectReason, String)> {
        check_feature(TRANSACTIONS, "transactions", edition)
    }

    /// Like [`Put::check_edition`], for deletions and conditions.
    pub fn check_deletions(edition: u32) -> Result<(), (RejectReason, String)> {
        check_feature(DELETIONS, "deletions and conditions", edition)
    }

    /// The `NAMED_VALUE` that makes this the given `version`, without nonce and expiry. `author` is the id of `key`.
    pub fn draft(
        &self,
        chain_id: &Hash,
        author: &[u8],
        key: &dyn Signer,
        version: u64,
    ) -> Result<Draft, NotSigned> {
        let subject = name_hash(author, &self.name);
        let message = self.message(&subject, version);
        let body = encode(message, self.is_public, |context| {
            let signature = key.signature(&[SALT_TAG, &chain_id.0, context].concat())?;
            Ok(hash::plain(&signature))
        })?;
        Ok(Draft {
            kind: EntryKind::NamedValue,
            visibility: if self.is_public {
                Visibility::Public
            } else {
                Visibility::Restricted
            },
            subject: subject.to_bytes(),
            nonce: [0; 16],
            not_after_ms: 0,
            body,
            values: Vec::new(),
        })
    }

    fn message(&self, name_hash: &Hash, version: u64) -> v1::NamedValue {
        v1::NamedValue {
            name_hash: name_hash.to_bytes(),
            name: self.name.clone(),
            version,
            value: self.value.clone(),
            ..Default::default()
        }
    }
}

/// The canonical bytes of a `NamedValue`, with a salt and a padding unless it is public. `salt` gets name hash ‖
/// version ‖ the hash of the value. For a deletion, the hash of the reason follows.
fn encode(
    mut message: v1::NamedValue,
    is_public: bool,
    salt: impl FnOnce(&[u8]) -> Result<Hash, NotSigned>,
) -> Result<Bytes, NotSigned> {
    if !is_public {
        let mut context = [
            &message.name_hash[..],
            &message.version.to_be_bytes(),
            &hash::plain(&message.value).0,
        ]
        .concat();
        if message.value.is_empty() {
            context.extend(hash::plain(message.reason.as_bytes()).0);
        }
        message.salt = salt(&context)?.to_bytes();
        let unpadded = message.encoded_len() + PADDING_HEAD;
        let padded = (unpadded + LEAST_PADDING).next_multiple_of(STEP);
        message.padding = vec![0; padded - unpadded].into();
    }
    Ok(canonical::encode(&message))
}

fn check_feature(feature: Feature, name: &str, edition: u32) -> Result<(), (RejectReason, String)> {
    if feature.is_in(edition) {
        return Ok(());
    }
    let message = format!(
        "{name} need edition {} of the rules, and the ledger uses edition {edition}; \
         its members have to upgrade it",
        feature.first_edition()
    );
    Err((RejectReason::EditionTooEarly, message))
}

/// An author that writes to its register. Keep one only for the duration of a call: it remembers the key of the
/// salts, with which anybody could test guesses about all of the author's restricted values.
pub struct Writer<'a> {
    pub(super) chain_id: Hash,
    pub(super) author: Hash,
    pub(super) key: &'a dyn Signer,
    /// One signature serves all values, because a hardware token makes only a few in a second.
    salt_key: OnceLock<Hash>,
}

impl<'a> Writer<'a> {
    /// `author` is the author's id, and `key` is its present key.
    pub fn new(chain_id: Hash, author: Hash, key: &'a dyn Signer) -> Self {
        Writer {
            chain_id,
            author,
            key,
            salt_key: OnceLock::new(),
        }
    }

    /// The write of a transaction that makes `put` the given `version`.
    pub fn prepare(&self, put: &Put, version: u64) -> Result<Prepared, NotSigned> {
        let name_hash = name_hash(&self.author.0, &put.name);
        self.prepare_message(put.message(&name_hash, version), put.is_public, false)
    }

    /// The write of a transaction that deletes a name with the given `version`. `reason` may be empty.
    pub fn prepare_deletion(
        &self,
        name: &str,
        reason: &str,
        is_public: bool,
        version: u64,
    ) -> Result<Prepared, NotSigned> {
        let message = v1::NamedValue {
            name_hash: name_hash(&self.author.0, name).to_bytes(),
            name: name.to_owned(),
            version,
            reason: reason.to_owned(),
            ..Default::default()
        };
        self.prepare_message(message, is_public, true)
    }

    fn prepare_message(
        &self,
        message: v1::NamedValue,
        is_public: bool,
        deleted: bool,
    ) -> Result<Prepared, NotSigned> {
        let name_hash = message.name_hash.clone();
        let version = message.version;
        let value = encode(message, is_public, |context| {
            Ok(Hash(
                blake3::keyed_hash(&self.salt_key()?.0, context).into(),
            ))
        })?;
        let write = v1::Write {
            name_hash,
            version,
            commitment: hash::plain(&value).to_bytes(),
            restricted: !is_public,
            deleted,
        };
        Ok(Prepared { write, value })
    }

    fn salt_key(&self) -> Result<Hash, NotSigned> {
        if let Some(salt_key) = self.salt_key.get() {
            return Ok(*salt_key);
        }
        let signature = self
            .key
            .signature(&[SALT_KEY_TAG, &self.chain_id.0].concat())?;
        Ok(*self.salt_key.get_or_init(|| hash::plain(&signature)))
    }
}

/// A write and its value, ready for a transaction.
#[derive(Debug, Clone, PartialEq)]
pub struct Prepared {
    /// The public part.
    pub write: v1::Write,
    /// The canonical bytes of the `NamedValue`.
    pub value: Bytes,
}

impl Prepared {
    /// The bytes that it adds to a transaction.
    pub fn encoded_len(&self) -> usize {
        let field_len = |len: usize| 1 + prost::length_delimiter_len(len) + len;
        field_len(self.write.encoded_len()) + field_len(self.value.len())
    }
}

/// How many of the first writes fit into one transaction of this ledger, with room for an approval and for so many
/// conditions.
pub fn fitting<'a>(
    chain: &Chain,
    writes: impl IntoIterator<Item = &'a Prepared>,
    conditions: usize,
) -> usize {
    let limit = chain.limits().max_entry_bytes as usize;
    let mut bytes = TRANSACTION_OVERHEAD + conditions * CONDITION_BYTES;
    let fits = |write: &&Prepared| {
        bytes += write.encoded_len();
        bytes <= limit
    };
    let room = MAX_WRITES.saturating_sub(conditions);
    writes.into_iter().take(room).take_while(fits).count()
}

/// The transaction of these writes, without nonce and expiry. Their names must differ. They are sorted by name hash,
/// so the entry does not reveal the order of an office's list.
pub fn transaction(writes: Vec<Prepared>) -> Draft {
    transaction_with(writes, Vec::new())
}

/// Like [`transaction`], with conditions on other names.
pub fn transaction_with(mut writes: Vec<Prepared>, mut conditions: Vec<v1::Condition>) -> Draft {
    conditions.sort_unstable_by(|a, b| a.name_hash.cmp(&b.name_hash));
    writes.sort_unstable_by(|a, b| a.write.name_hash.cmp(&b.write.name_hash));
    let (writes, values): (Vec<_>, Vec<_>) = writes
        .into_iter()
        .map(|prepared| (prepared.write, prepared.value))
        .unzip();
    let root = transaction::root(&writes).to_bytes();
    Draft {
        kind: EntryKind::Transaction,
        visibility: transaction::visibility(&writes),
        subject: root.clone(),
        nonce: [0; 16],
        not_after_ms: 0,
        body: canonical::encode(&v1::Transaction {
            root,
            writes,
            conditions,
        }),
        values,
    }
}
