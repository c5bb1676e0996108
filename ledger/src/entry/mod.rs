//! Entries: signing, drafts, and leaves in the log.
//!
//! A signature covers chain id, purpose and envelope, so it cannot be reused on another ledger or for
//! another purpose. Valid keys are defined in `ed25519`, well-formed entries in `admission`, and
//! rules in `apply`. `draft_lifetime` defines when a new draft expires, and `draft_mark` records
//! which state the draft was written for.

pub mod again;
pub mod draft_lifetime;
pub mod draft_mark;
mod signer;

use std::convert::Infallible;

use bytes::{BufMut, Bytes};
use cairn_proto::v1::{self, SignaturePurpose};
use ed25519_dalek::{Signer as _, SigningKey};

pub use signer::{NotSigned, Signer};

use crate::crypto::ed25519::{Equation, Signed};
use crate::edition::{COFACTORED_SIGNATURES, Edition};
use crate::encoding::canonical;
use crate::encoding::file::{self, FileError};
use crate::hash::{self, Hash};

/// The label of draft files.
const DRAFT_LABEL: &str = "CAIRN DRAFT";
/// The prefix of the signed bytes.
const SIGNATURE_TAG: &[u8] = b"cairn v1 entry signature";

/// Writes a draft: the file of an entry that is not submitted yet, for example because it still
/// collects approvals.
pub fn write_draft(entry: &v1::SignedEntry) -> Bytes {
    file::write(DRAFT_LABEL, entry)
}

/// Reads a draft. Its signatures are not verified.
pub fn read_draft(bytes: &[u8]) -> Result<v1::SignedEntry, FileError> {
    file::read(DRAFT_LABEL, bytes)
}

/// The bytes of the entry in a draft, which are not checked.
pub fn draft_bytes(draft: &[u8]) -> Result<Vec<u8>, FileError> {
    file::content(DRAFT_LABEL, draft)
}

/// The signed bytes of an entry: tag ‖ chain id ‖ purpose (4, big-endian) ‖ entry id.
pub(crate) fn signed_message(chain_id: &Hash, purpose: i32, entry_id: &Hash) -> Vec<u8> {
    let mut message = Vec::with_capacity(SIGNATURE_TAG.len() + 68);
    message.put_slice(SIGNATURE_TAG);
    message.put_slice(chain_id.as_bytes());
    message.put_i32(purpose);
    message.put_slice(entry_id.as_bytes());
    message
}

/// Signs the canonical bytes of an envelope.
pub fn sign(
    key: &SigningKey,
    chain_id: &Hash,
    purpose: SignaturePurpose,
    envelope: &[u8],
) -> v1::Signature {
    let message = signed_message(chain_id, purpose as i32, &hash::plain(envelope));
    signature(
        key.verifying_key().as_bytes(),
        purpose,
        &key.sign(&message).to_bytes(),
    )
}

/// Like [`sign`], with a key that may be elsewhere.
pub fn sign_by(
    signer: &dyn Signer,
    chain_id: &Hash,
    purpose: SignaturePurpose,
    envelope: &[u8],
) -> Result<v1::Signature, NotSigned> {
    let message = signed_message(chain_id, purpose as i32, &hash::plain(envelope));
    let signed = signer.signature(&message)?;
    Ok(signature(&signer.public_key(), purpose, &signed))
}

fn signature(key: &[u8; 32], purpose: SignaturePurpose, signed: &[u8; 64]) -> v1::Signature {
    v1::Signature {
        public_key: Bytes::copy_from_slice(key),
        purpose: purpose as i32,
        signature: Bytes::copy_from_slice(signed),
    }
}

/// The equation for the signatures of the entries in a block of this edition.
pub fn equation_in(edition: impl Into<Edition>) -> Equation {
    if COFACTORED_SIGNATURES.is_in(edition) {
        Equation::Cofactored
    } else {
        Equation::Strict
    }
}

/// A signature of the entry `entry_id`, with the message that it has to cover.
pub(crate) fn signed<'a>(
    chain_id: &Hash,
    entry_id: &Hash,
    signature: &'a v1::Signature,
) -> Signed<'a> {
    Signed {
        key: &signature.public_key,
        message: signed_message(chain_id, signature.purpose, entry_id),
        signature: &signature.signature,
    }
}

/// The data of an entry's leaf in the log. It contains envelope and signatures, so that neither can
/// be replaced, and `parent`, the hash of the header before the entry's block. So the log commits
/// to the states in which entries were recorded, and a witness that signs only the log signs these
/// states, too. The body is covered by `body_hash` in the envelope.
pub fn leaf_data(parent: &Hash, envelope: &Bytes, signatures: &[v1::Signature]) -> Bytes {
    canonical::encode(&v1::LogLeaf {
        parent_hash: parent.to_bytes(),
        envelope: envelope.clone(),
        signatures: signatures.to_vec(),
    })
}

/// A hash of envelope and signatures, which distinguishes copies of an entry with different
/// approvals.
pub fn signed_hash(envelope: &Bytes, signatures: &[v1::Signature]) -> Hash {
    hash::plain(&leaf_data(&Hash::ZERO, envelope, signatures))
}

/// An entry before it is signed.
#[derive(Debug, Clone)]
pub struct Draft {
    /// Selects the message type of the body.
    pub kind: v1::EntryKind,
    /// Who may be shown the body.
    pub visibility: v1::Visibility,
    /// What the entry is about: 32 bytes, or empty.
    pub subject: Bytes,
    /// Makes two otherwise equal entries different.
    pub nonce: [u8; 16],
    /// Ledger time after which the entry is rejected, milliseconds since 1970.
    pub not_after_ms: u64,
    /// The canonical bytes of the kind's message.
    pub body: Bytes,
    /// The values of a transaction. Other kinds have none.
    pub values: Vec<Bytes>,
}

/// Signs a draft with the keys of its author and of its co-signers.
pub fn compose(
    chain_id: &Hash,
    draft: Draft,
    author: &SigningKey,
    approvers: &[&SigningKey],
) -> v1::SignedEntry {
    let author_key = author.verifying_key().to_bytes();
    let Ok(entry) = composed(chain_id, draft, &author_key, |envelope| {
        let mut signatures = vec![sign(author, chain_id, SignaturePurpose::Author, envelope)];
        let approve = |key: &&SigningKey| sign(key, chain_id, SignaturePurpose::Approval, envelope);
        signatures.extend(approvers.iter().map(approve));
        Ok::<_, Infallible>(signatures)
    });
    entry
}

/// Like [`compose`], with keys that may be elsewhere.
pub fn compose_by(
    chain_id: &Hash,
    draft: Draft,
    author: &dyn Signer,
    approvers: &[&dyn Signer],
) -> Result<v1::SignedEntry, NotSigned> {
    composed(chain_id, draft, &author.public_key(), |envelope| {
        let approval = SignaturePurpose::Approval;
        let author = [(author, SignaturePurpose::Author)].into_iter();
        let all = author.chain(approvers.iter().map(|approver| (*approver, approval)));
        all.map(|(signer, purpose)| sign_by(signer, chain_id, purpose, envelope))
            .collect()
    })
}

fn composed<E>(
    chain_id: &Hash,
    draft: Draft,
    author_key: &[u8; 32],
    sign: impl FnOnce(&Bytes) -> Result<Vec<v1::Signature>, E>,
) -> Result<v1::SignedEntry, E> {
    let envelope = canonical::encode(&v1::Envelope {
        chain_id: chain_id.to_bytes(),
        kind: draft.kind as i32,
        author: Bytes::copy_from_slice(author_key),
        nonce: Bytes::copy_from_slice(&draft.nonce),
        not_after_ms: draft.not_after_ms,
        visibility: draft.visibility as i32,
        body_hash: hash::plain(&draft.body).to_bytes(),
        body_len: draft.body.len() as u64,
        subject: draft.subject,
    });
    let mut signatures = sign(&envelope)?;
    signatures.sort_by(|a, b| (&a.public_key, a.purpose).cmp(&(&b.public_key, b.purpose)));
    Ok(v1::SignedEntry {
        envelope,
        signatures,
        body: draft.body,
        values: draft.values,
    })
}

#[cfg(test)]
pub(crate) mod tests;
