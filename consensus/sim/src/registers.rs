//! Entries of registers for the test ledger: writes of both kinds, an author with an approver, and changes of keys.
//!
//! Authors and keys are given by their numbers. An author's id is the key with the author's own number.

use cairn_ledger::apps::kv::decide::{Action, Write};
use cairn_ledger::apps::kv::{self, Writer};
use cairn_ledger::data::admission::{self, Admitted};
use cairn_ledger::data::map;
use cairn_ledger::data::state::StateRead;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::{self, Draft};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};
use ed25519_dalek::SigningKey;

use crate::fixture::{AUTHOR, AUTHORITY, EPOCH_MS, LIFETIME_MS, Ledger, key, public};

/// An author of the genesis, who writes without an approver.
pub const PLAIN_AUTHOR: u64 = AUTHOR;
/// The author that [`Ledger::register_approved_author`] registers.
pub const APPROVED_AUTHOR: u64 = 1_100;
/// Its approver, who is in the genesis of [`Ledger::with_erasures`].
pub const APPROVER: u64 = AUTHORITY;
/// Begins a value that can be found in files.
const MARKER: &str = "marked value ";

/// An entry that writes to a register, before it is signed.
#[derive(Debug, Clone)]
pub struct RegisterWrite {
    /// `NAMED_VALUE`, which has one put, or `TRANSACTION`.
    pub kind: EntryKind,
    pub author: u64,
    /// The puts, deletions and conditions. Each has its `if_version`.
    pub writes: Vec<Write>,
}

pub fn author_id(author: u64) -> Hash {
    Hash(key(author).verifying_key().to_bytes())
}

pub fn name_hash(author: u64, name: &str) -> Hash {
    kv::name_hash(&author_id(author).0, name)
}

/// The authors that must sign a write of `author`.
pub fn signers_for(author: u64) -> Vec<u64> {
    if author == APPROVED_AUTHOR {
        vec![author, APPROVER]
    } else {
        vec![author]
    }
}

/// The latest state of a name, which has version 0 if the name was never written. `None`: `state` cannot be read.
pub(crate) fn latest_state(state: &dyn StateRead, author: u64, name: &str) -> Option<v1::KvState> {
    let latest = map::get(state, &kv::latest_key(&name_hash(author, name))).ok()?;
    canonical::decode(&latest.unwrap_or_default()).ok()
}

/// A value that [`marked_values_in`] finds.
pub(crate) fn marked_value(number: u64) -> String {
    format!("{MARKER}{number:016x}")
}

/// The number of each marked value in `bytes`.
pub(crate) fn marked_values_in(bytes: &[u8]) -> impl Iterator<Item = u64> {
    memchr::memmem::find_iter(bytes, MARKER).filter_map(|start| {
        let digits = bytes[start + MARKER.len()..].get(..16)?;
        u64::from_str_radix(str::from_utf8(digits).ok()?, 16).ok()
    })
}

fn transaction(writer: &Writer<'_>, write: &RegisterWrite) -> Draft {
    let mut prepared = Vec::new();
    let mut conditions = Vec::new();
    for Write { put, action, .. } in &write.writes {
        let version = put.if_version.unwrap();
        match action {
            Action::Put => prepared.push(writer.prepare(put, version + 1).unwrap()),
            Action::Delete { reason } => {
                let deletion =
                    writer.prepare_deletion(&put.name, reason, put.is_public, version + 1);
                prepared.push(deletion.unwrap());
            }
            Action::Check => conditions.push(v1::Condition {
                name_hash: name_hash(write.author, &put.name).to_bytes(),
                version,
            }),
        }
    }
    kv::transaction_with(prepared, conditions)
}

impl Ledger {
    /// The author's key with this number.
    pub fn author_key(&self, number: u64) -> SigningKey {
        key(number)
    }

    /// Signs `write` with these keys. The first is the author's, and any other approves.
    pub fn sign_write(&self, write: &RegisterWrite, keys: &[u64], nonce: u64) -> Admitted {
        let keys = Vec::from_iter(keys.iter().copied().map(key));
        let author = author_id(write.author);
        let mut draft = if write.kind == EntryKind::Transaction {
            let writer = Writer::new(self.chain.id, author, &keys[0]);
            transaction(&writer, write)
        } else {
            let put = &write.writes[0].put;
            put.draft(
                &self.chain.id,
                &author.0,
                &keys[0],
                put.if_version.unwrap() + 1,
            )
            .unwrap()
        };
        draft.nonce = u128::from(nonce).to_be_bytes();
        draft.not_after_ms = EPOCH_MS + LIFETIME_MS / 2;
        let approvers = Vec::from_iter(&keys[1..]);
        let signed = entry::compose(&self.chain.id, draft, &keys[0], &approvers);
        admission::admit(&self.chain, signed).unwrap()
    }

    /// Registers [`APPROVED_AUTHOR`], with the signatures of these offices.
    pub fn register_approved_author(&self, offices: &[u64], nonce: u64) -> Admitted {
        let id = author_id(APPROVED_AUTHOR).to_bytes();
        let body = canonical::encode(&v1::Author {
            public_key: id.clone(),
            name: "laboratory".to_owned(),
            role: v1::Role::Institute.into(),
            approver: author_id(APPROVER).to_bytes(),
            ..Default::default()
        });
        self.with_subject(EntryKind::AuthorRegister, id, body, offices, nonce)
    }

    /// Gives an author the key `new_key`, with the signatures of these offices.
    pub fn rekey(&self, author: u64, new_key: u64, offices: &[u64]) -> Admitted {
        let id = author_id(author).to_bytes();
        let body = canonical::encode(&v1::AuthorRekey {
            author: id.clone(),
            public_key: public(&key(new_key)),
        });
        self.with_subject(EntryKind::AuthorRekey, id, body, offices, new_key)
    }
}
