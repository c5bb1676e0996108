//! Admission: the checks of an entry that need no state of the ledger.
//!
//! An admitted entry is within the limits, canonical, meant for this chain, bound to its body and values, and
//! correctly signed. A node checks this for every submitted entry, and again for committed ones
//! (`apply::Proposal`), so that a malicious leader cannot add invalid entries. An entry that fails
//! leaves no trace on the ledger. Registration, time and rules are checked in `apply`.
//!
//! Whether a signature is valid depends on the edition of the entry's block. A proof does not show that edition, so
//! the edition of the proof's checkpoint counts. A draft is in no block yet, and has to be valid in every edition.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, SignaturePurpose, Visibility};
use prost::Message;

use crate::chain::Chain;
use crate::crypto::ed25519::Equation;
use crate::data::transaction::{self, MAX_WRITES, TransactionError, VALUES_FIELD, WriteTree};
use crate::edition::Edition;
use crate::encoding::canonical::{self, CanonicalError};
use crate::entry;
use crate::hash::{self, Hash};

/// The most signatures of one entry: the author's and all approvals. A membership change that all
/// members sign needs the most.
pub const MAX_SIGNATURES: usize = crate::data::policy::MAX_MEMBERS;
/// The number of the field `signatures` in `SignedEntry`.
const SIGNATURES: u32 = 2;
const TOO_MANY: &str = "are more than any rule requires";
const NONCE_LEN: usize = 16;

/// An entry that passed admission.
#[derive(Debug, Clone)]
pub struct Admitted {
    /// BLAKE3 of the envelope.
    pub id: Hash,
    /// The equation by which the signatures were verified.
    pub equation: Equation,
    /// The envelope, decoded.
    pub envelope: v1::Envelope,
    /// The entry as it was submitted.
    pub signed: v1::SignedEntry,
    /// The tree of a transaction's writes.
    pub write_tree: WriteTree,
}

impl Admitted {
    /// A hash of envelope and signatures. It distinguishes copies of an entry with different approvals.
    pub fn signed_hash(&self) -> Hash {
        entry::signed_hash(&self.signed.envelope, &self.signed.signatures)
    }

    /// The canonical bytes of the kind's message.
    pub fn body(&self) -> &Bytes {
        &self.signed.body
    }

    /// The author's public key, 32 bytes.
    pub fn author_key(&self) -> &[u8] {
        &self.envelope.author
    }

    /// The public keys of the co-signers.
    pub(crate) fn approvals(&self) -> impl Iterator<Item = &[u8]> {
        let approval = SignaturePurpose::Approval as i32;
        let signatures = self.signed.signatures.iter();
        signatures
            .filter(move |signature| signature.purpose == approval)
            .map(|signature| &signature.public_key[..])
    }
}

/// Why an entry is not admitted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AdmissionError {
    /// The entry is too large. Split it: roster rows and status changes may be sent in several
    /// entries.
    #[error("the entry has {size} bytes; this ledger accepts at most {limit}")]
    TooLarge {
        /// Size of the encoded entry.
        size: usize,
        /// The limit in the genesis.
        limit: u32,
    },
    /// The envelope is not in canonical encoding.
    #[error("the entry is not canonical: {0}")]
    NotCanonical(#[from] CanonicalError),
    /// The entry was signed for another ledger.
    #[error("the entry is meant for chain {found}, this is chain {expected}: sign it anew for it")]
    WrongChain {
        /// The chain id in the envelope, in hexadecimal.
        found: String,
        /// The chain id of this ledger.
        expected: Hash,
    },
    /// A field of the envelope is invalid.
    #[error("the envelope's {field} {problem}")]
    Field {
        /// Its name.
        field: &'static str,
        /// What is wrong with it.
        problem: &'static str,
    },
    /// The hash of the body is not the one that was signed.
    #[error("the body is not the one that the envelope commits to")]
    BodyMismatch,
    /// The writes or the values are invalid.
    #[error(transparent)]
    Transaction(#[from] TransactionError),
    /// The list of signatures is invalid.
    #[error("the signatures {0}")]
    Signatures(&'static str),
    /// One signature does not verify.
    #[error("the signature of {public_key} does not verify")]
    BadSignature {
        /// The key, in hexadecimal.
        public_key: String,
    },
}

impl AdmissionError {
    /// A stable name of the error, for programs.
    pub fn reason(&self) -> &'static str {
        match self {
            Self::TooLarge { .. } => "ENTRY_TOO_LARGE",
            Self::NotCanonical(_) => "ENVELOPE_NOT_CANONICAL",
            Self::WrongChain { .. } => "WRONG_CHAIN",
            Self::Field { .. } => "ENVELOPE_FIELD",
            Self::BodyMismatch => "BODY_MISMATCH",
            Self::Transaction(_) => "TRANSACTION_MALFORMED",
            Self::Signatures(_) => "SIGNATURES_MALFORMED",
            Self::BadSignature { .. } => "SIGNATURE_INVALID",
        }
    }
}

/// An entry that is admitted if its signatures verify.
#[derive(Debug, Clone)]
pub struct Unverified(Admitted);

impl Unverified {
    /// BLAKE3 of the envelope.
    pub fn id(&self) -> &Hash {
        &self.0.id
    }

    /// The public keys that the entry names as signers: the author's and the co-signers'.
    pub fn signers(&self) -> impl Iterator<Item = &[u8]> {
        let signatures = self.0.signed.signatures.iter();
        signatures.map(|signature| &signature.public_key[..])
    }
}

/// Decodes an entry from a client's canonical bytes. Signatures and values are counted before any is
/// decoded, because two bytes can encode one that needs a hundred bytes of memory.
pub fn decode(bytes: &Bytes) -> Result<v1::SignedEntry, AdmissionError> {
    let signatures = canonical::elements(bytes, SIGNATURES);
    if signatures.take(MAX_SIGNATURES + 1).count() > MAX_SIGNATURES {
        return Err(AdmissionError::Signatures(TOO_MANY));
    }
    if canonical::elements(bytes, VALUES_FIELD)
        .nth(MAX_WRITES)
        .is_some()
    {
        return Err(TransactionError::Count.into());
    }
    Ok(canonical::decode_shared(bytes)?)
}

/// Checks a draft and its signatures, which have to be valid in every edition.
pub fn admit(chain: &Chain, signed: v1::SignedEntry) -> Result<Admitted, AdmissionError> {
    admit_by(Equation::Strict, chain, signed)
}

/// Checks an entry and its signatures for a block or a checkpoint of this edition.
pub fn admit_in(
    edition: impl Into<Edition>,
    chain: &Chain,
    signed: v1::SignedEntry,
) -> Result<Admitted, AdmissionError> {
    admit_by(entry::equation_in(edition), chain, signed)
}

fn admit_by(
    equation: Equation,
    chain: &Chain,
    signed: v1::SignedEntry,
) -> Result<Admitted, AdmissionError> {
    let entry = parse(chain, signed)?;
    verdicts(equation, chain, &[&entry]).remove(0)?;
    Ok(Admitted { equation, ..entry })
}

/// The first part of admission, without the signatures, for callers that check the signers first.
pub fn read(chain: &Chain, signed: v1::SignedEntry) -> Result<Unverified, AdmissionError> {
    parse(chain, signed).map(Unverified)
}

/// The second part of admission: verifies the signatures of all entries that were read, in one batch. Errors keep
/// their positions. From edition 11, an invalid signature makes the whole batch several times slower.
pub fn verify_all<E: From<AdmissionError>>(
    edition: impl Into<Edition>,
    chain: &Chain,
    entries: Vec<Result<Unverified, E>>,
) -> Vec<Result<Admitted, E>> {
    let equation = entry::equation_in(edition);
    let parsed = Vec::from_iter(entries.iter().flatten().map(|entry| &entry.0));
    let mut verdicts = verdicts(equation, chain, &parsed).into_iter();
    let admit = |entry: Result<Unverified, E>| {
        let Unverified(entry) = entry?;
        verdicts.next().expect("each entry has a verdict")?;
        Ok(Admitted { equation, ..entry })
    };
    entries.into_iter().map(admit).collect()
}

/// For each entry, whether all of its signatures are valid.
pub(crate) fn verdicts(
    equation: Equation,
    chain: &Chain,
    entries: &[&Admitted],
) -> Vec<Result<(), AdmissionError>> {
    let mut all = Vec::with_capacity(entries.len());
    for entry in entries {
        let signatures = entry.signed.signatures.iter();
        all.extend(signatures.map(|signature| entry::signed(&chain.id, &entry.id, signature)));
    }
    let valid = equation.verify_all(&chain.keys, &all);
    let mut rest = &valid[..];
    let verdict = |entry: &&Admitted| {
        let signatures = &entry.signed.signatures;
        let own;
        (own, rest) = rest.split_at(signatures.len());
        require_all(signatures, own.iter().copied())
    };
    entries.iter().map(verdict).collect()
}

/// All checks except signature verification.
pub(crate) fn parse(chain: &Chain, signed: v1::SignedEntry) -> Result<Admitted, AdmissionError> {
    let limit = chain.limits().max_entry_bytes;
    let size = signed.encoded_len();
    if size as u64 > u64::from(limit) {
        return Err(AdmissionError::TooLarge { size, limit });
    }
    let envelope = check_envelope(&chain.id, &signed.envelope)?;
    let body_matches = envelope.body_len == signed.body.len() as u64
        && envelope.body_hash == hash::plain(&signed.body).0[..];
    if !body_matches {
        return Err(AdmissionError::BodyMismatch);
    }
    let write_tree = transaction::check(&envelope, &signed.body, &signed.values)?;
    check_signers(&envelope, &signed.signatures)?;
    Ok(Admitted {
        id: hash::plain(&signed.envelope),
        equation: Equation::Strict,
        envelope,
        signed,
        write_tree,
    })
}

/// The envelope, if it is canonical, complete and meant for this chain.
pub(crate) fn check_envelope(
    chain_id: &Hash,
    bytes: &[u8],
) -> Result<v1::Envelope, AdmissionError> {
    let envelope: v1::Envelope = canonical::decode(bytes)?;
    if envelope.chain_id != chain_id.0[..] {
        return Err(AdmissionError::WrongChain {
            found: hex::encode(&envelope.chain_id),
            expected: *chain_id,
        });
    }
    let field = |holds: bool, field, problem| {
        let error = AdmissionError::Field { field, problem };
        if holds { Ok(()) } else { Err(error) }
    };
    let len = |bytes: &Bytes, len: usize| bytes.len() == len;
    field(
        envelope.kind != EntryKind::Unspecified as i32,
        "kind",
        "is not set",
    )?;
    field(len(&envelope.author, 32), "author", "is not 32 bytes")?;
    field(len(&envelope.nonce, NONCE_LEN), "nonce", "is not 16 bytes")?;
    field(envelope.not_after_ms > 0, "not_after_ms", "is not set")?;
    field(
        envelope.visibility != Visibility::Unspecified as i32,
        "visibility",
        "is not set",
    )?;
    field(len(&envelope.body_hash, 32), "body_hash", "is not 32 bytes")?;
    field(
        envelope.subject.is_empty() || len(&envelope.subject, 32),
        "subject",
        "is neither absent nor 32 bytes",
    )?;
    Ok(envelope)
}

/// Checks that there is one author, that no key signs twice for the same purpose, and that there
/// are not too many signatures. `SignedEntry` is not hashed as a whole, so each field is checked.
pub(crate) fn check_signers(
    envelope: &v1::Envelope,
    signatures: &[v1::Signature],
) -> Result<(), AdmissionError> {
    let error = |problem| Err(AdmissionError::Signatures(problem));
    if signatures.len() > MAX_SIGNATURES {
        return error(TOO_MANY);
    }
    let valid = signatures.iter().all(|signature| {
        signature.public_key.len() == 32
            && signature.signature.len() == 64
            && matches!(
                signature.purpose(),
                SignaturePurpose::Author | SignaturePurpose::Approval
            )
    });
    if !valid {
        return error("have a wrong length or an unknown purpose");
    }
    let ascending = signatures.windows(2).all(|pair| {
        (&pair[0].public_key, pair[0].purpose) < (&pair[1].public_key, pair[1].purpose)
    });
    if !ascending {
        return error("do not ascend by public key and purpose");
    }
    let mut authors = signatures
        .iter()
        .filter(|signature| signature.purpose() == SignaturePurpose::Author);
    match (authors.next(), authors.next()) {
        (Some(author), None) if author.public_key == envelope.author => Ok(()),
        _ => error("do not contain exactly one signature of the author"),
    }
}

/// Checks that all signatures of an envelope are valid in every edition, as those of a draft or a disaster recovery
/// have to be.
pub fn verify_signatures(
    chain_id: &Hash,
    envelope: &[u8],
    signatures: &[v1::Signature],
) -> Result<(), AdmissionError> {
    verify_signatures_by(Equation::Strict, chain_id, envelope, signatures)
}

/// Checks that all signatures of an envelope are valid in the block with this header, or under it as a checkpoint.
pub fn verify_recorded_signatures(
    header: &v1::Header,
    envelope: &[u8],
    signatures: &[v1::Signature],
) -> Result<(), AdmissionError> {
    let chain_id = Hash::from_slice(&header.chain_id).unwrap_or_default();
    let equation = entry::equation_in(header.rules_version);
    verify_signatures_by(equation, &chain_id, envelope, signatures)
}

fn verify_signatures_by(
    equation: Equation,
    chain_id: &Hash,
    envelope: &[u8],
    signatures: &[v1::Signature],
) -> Result<(), AdmissionError> {
    let id = hash::plain(envelope);
    let is_valid = |signature| equation.verify(&entry::signed(chain_id, &id, signature));
    require_all(signatures, signatures.iter().map(is_valid))
}

/// Fails with the first of the signatures that is not `valid`.
fn require_all(
    signatures: &[v1::Signature],
    valid: impl Iterator<Item = bool>,
) -> Result<(), AdmissionError> {
    match signatures.iter().zip(valid).find(|(_, is_valid)| !is_valid) {
        None => Ok(()),
        Some((signature, _)) => Err(AdmissionError::BadSignature {
            public_key: hex::encode(&signature.public_key),
        }),
    }
}

#[cfg(test)]
mod tests;
