//! Verification of proofs, given only the chain id.
//!
//! Root and size come from the certified checkpoint, never from other fields of the proof. The members and the quorum
//! policy come from the genesis, whose hash is pinned, and from membership changes, each certified by the previous
//! members. Every part of a proof is used, so no bit can change unnoticed. A proof does not show that the recorded
//! content is true, or that nothing newer exists: `latest_as_of_ms` is the time up to which nothing newer existed.
//!
//! This file verifies receipts and other proofs. The modules verify everything else that others present:
//!
//! - `kv`, `past`: the latest versions of a name, and the versions that held in the past.
//! - `author_entries`, `acts`: all entries of an author, and all acts of an authority, in a period.
//! - `blocks`: consecutive blocks, for complete lists of entries.
//! - `consistency`: whether a checkpoint extends one that was saved earlier.
//! - `map_keys`: which keys the map can have.
//! - `public_rules`: signers, approvals and mandates in blocks that are not replayed.
//! - `facts`: what a verified proof means at a given time.
//! - `pinned`: what a client knows of a ledger.
//! - `equivocation`: proofs that a member cosigned two headers of one height.
//! - `rollback`: proofs that members cosigned a lower block after a higher one.
//! - `foreign`: a complete state, such as a snapshot from another node.
//! - `health_codes`: passes, verified offline by gates.

mod acts;
mod author_entries;
pub mod blocks;
pub mod consistency;
pub mod equivocation;
pub mod facts;
pub mod foreign;
pub mod health_codes;
mod kv;
pub mod map_keys;
mod past;
pub mod pinned;
pub mod public_rules;
pub mod rollback;
mod steps;

pub use acts::{VerifiedActs, acts};
pub use author_entries::{AuthorEntry, VerifiedAuthorEntries, author_entries};
pub use kv::{Approver, Content, DeletionReason, VerifiedName, Version, kv};
pub use kv::{latest_values, own_kv};
pub use past::{Answer, Candidates, Period, VerifiedPast, past};
pub use steps::{Step, steps};

use bytes::Bytes;
use cairn_proto::v1::{self, SignaturePurpose};
use prost::Message as _;

use crate::apps::health_codes::code::acts::WindowError;
use crate::apps::health_codes::code::{self, history};
use crate::apps::lottery::check::{self, CheckError, Checked, Opening};
use crate::apps::lottery::recompute;
use crate::chain::{self, Chain};
use crate::data::admission::{self, AdmissionError};
use crate::data::checkpoint::{CertifiedCheckpoint, CertifyError};
use crate::data::log::{self, TreeId};
use crate::data::{map, transaction};
use crate::encoding::canonical;
use crate::encoding::file::{self, FileError};
use crate::engine::genesis::GenesisError;
use crate::governance::epochs::{EpochError, Epochs};
use crate::hash::{self, Hash};

/// Why a proof is rejected. Keep it as a complaint, and ask another node.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum VerifyError {
    /// A part is missing.
    #[error("the proof has no {0}")]
    Missing(&'static str),
    /// The checkpoint is not certified.
    #[error("the checkpoint: {0}")]
    Certificate(#[from] CertifyError),
    /// The changes of members on the way to the checkpoint.
    #[error(transparent)]
    Members(#[from] EpochError),
    /// Envelope or signatures.
    #[error("the entry: {0}")]
    Entry(#[from] AdmissionError),
    /// The body shown is not the one that the envelope commits to.
    #[error("the body is not the one that the entry commits to")]
    Body,
    /// The entry is not under the log's root.
    #[error("the entry is not in the log: {0}")]
    Log(log::ProofError),
    /// Neither value nor absence is under the map's root.
    #[error("the map proof: {0}")]
    Map(map::ProofError),
    /// The applicant's standing.
    #[error("the applicant's proof: {0}")]
    Applicant(#[from] CheckError),
    /// The acts are not consecutive acts of the authority.
    #[error(transparent)]
    Acts(#[from] WindowError),
    /// No ledger has this key, so its absence says nothing.
    #[error(transparent)]
    MapKey(#[from] map_keys::KeyError),
    /// The newer checkpoint is not proven to extend the held one.
    #[error(transparent)]
    Consistency(#[from] consistency::ConsistencyError),
}

/// An entry that is on the ledger.
#[derive(Debug, Clone, PartialEq)]
pub struct VerifiedEntry {
    /// BLAKE3 of the envelope.
    pub id: Hash,
    /// Its place in the log.
    pub leaf_index: u64,
    /// What was signed.
    pub envelope: v1::Envelope,
    /// Who signed it, in which office.
    pub signers: Vec<(Bytes, SignaturePurpose)>,
    /// The certificate.
    pub checkpoint: CertifiedCheckpoint,
}

/// Verifies a checkpoint, certified by members who follow from the genesis by exactly these changes.
pub fn certified(
    chain: &Chain,
    changes: &[v1::EpochChange],
    checkpoint: Option<&v1::Checkpoint>,
) -> Result<CertifiedCheckpoint, VerifyError> {
    let (_, certified) = certified_with_epochs(chain, changes, checkpoint)?;
    Ok(certified)
}

fn certified_with_epochs(
    chain: &Chain,
    changes: &[v1::EpochChange],
    checkpoint: Option<&v1::Checkpoint>,
) -> Result<(Epochs, CertifiedCheckpoint), VerifyError> {
    let checkpoint = checkpoint.ok_or(VerifyError::Missing("checkpoint"))?;
    let epochs = Epochs::follow(chain, changes)?;
    let certified = epochs.certify(checkpoint)?;
    let (found, epoch) = (epochs.newest().epoch, certified.header().epoch);
    if found != epoch {
        return Err(EpochError::WrongEnd { found, epoch }.into());
    }
    Ok((epochs, certified))
}

/// Verifies that the log of a checkpoint extends that of the held one. A fork or a rollback is an error.
pub fn consistency_receipt(
    chain: &Chain,
    receipt: &v1::ConsistencyReceipt,
) -> Result<consistency::Extension, VerifyError> {
    let (epochs, newest) =
        certified_with_epochs(chain, &receipt.epoch_changes, receipt.checkpoint.as_ref())?;
    Ok(consistency::compare(chain, &epochs, newest, receipt)?)
}

/// Checks that an entry is in the log under the certified root. The entry's signatures are not
/// verified.
pub fn log_inclusion(
    checkpoint: &CertifiedCheckpoint,
    envelope: &Bytes,
    signatures: &[v1::Signature],
    inclusion: &v1::InclusionProof,
) -> Result<(), log::ProofError> {
    let parent = Hash::from_slice(&inclusion.parent_hash);
    let parent = parent.ok_or(log::ProofError::NoParent)?;
    let leaf = log::entry_leaf_hash(&parent, envelope, signatures);
    let path = log::read_path(&inclusion.path)?;
    TreeId::LEDGER.hash().verify_inclusion(
        &leaf,
        inclusion.leaf_index,
        checkpoint.header().tree_size,
        &path,
        checkpoint.log_root(),
    )
}

/// Verifies a page of the log: that each entry is at its leaf, and that each body or value that is there
/// is the entry's. `proofs` are those of the same leaves, in the same order. Height and time of the
/// entries stay the node's claim. The error comes with its leaf.
///
/// Entries of kinds that came with a later edition of the rules are accepted, too: they are in the
/// certified log.
pub fn page(
    checkpoint: &CertifiedCheckpoint,
    entries: &[v1::Entry],
    proofs: &[v1::InclusionProof],
) -> Result<Vec<VerifiedEntry>, (u64, VerifyError)> {
    let verified = entries.iter().enumerate().map(|(at, entry)| {
        let proof = proofs.get(at);
        let proof = proof.filter(|proof| proof.leaf_index == entry.leaf_index);
        listed(checkpoint, entry, proof).map_err(|error| (entry.leaf_index, error))
    });
    verified.collect()
}

fn listed(
    checkpoint: &CertifiedCheckpoint,
    entry: &v1::Entry,
    proof: Option<&v1::InclusionProof>,
) -> Result<VerifiedEntry, VerifyError> {
    let proof = proof.ok_or(VerifyError::Missing("inclusion proof"))?;
    let signed = entry.entry.as_ref();
    let signed = signed.ok_or(VerifyError::Missing("entry"))?;
    let (bytes, signatures) = (&signed.envelope, &signed.signatures);
    log_inclusion(checkpoint, bytes, signatures, proof).map_err(VerifyError::Log)?;
    admission::verify_recorded_signatures(checkpoint.header(), bytes, signatures)?;
    let envelope = v1::Envelope::decode(&bytes[..]);
    let envelope = envelope.map_err(|_| VerifyError::Missing("readable envelope"))?;
    if !signed.body.is_empty() {
        check_body(&envelope, &signed.body)?;
    }
    transaction::check_served(&envelope, &signed.body, &signed.values)
        .map_err(AdmissionError::from)?;
    Ok(VerifiedEntry {
        id: hash::plain(bytes),
        leaf_index: proof.leaf_index,
        envelope,
        signers: signers(signatures),
        checkpoint: checkpoint.clone(),
    })
}

fn check_body(envelope: &v1::Envelope, body: &[u8]) -> Result<(), VerifyError> {
    let same = envelope.body_len == body.len() as u64
        && envelope.body_hash == hash::plain(body).0.as_slice();
    same.then_some(()).ok_or(VerifyError::Body)
}

fn signers(signatures: &[v1::Signature]) -> Vec<(Bytes, SignaturePurpose)> {
    let signer = |s: &v1::Signature| (s.public_key.clone(), s.purpose());
    signatures.iter().map(signer).collect()
}

/// Verifies a receipt; with a `body`, also that it is the entry's.
pub fn receipt(
    chain: &Chain,
    receipt: &v1::Receipt,
    body: Option<&[u8]>,
) -> Result<VerifiedEntry, VerifyError> {
    let checkpoint = certified(chain, &receipt.epoch_changes, receipt.checkpoint.as_ref())?;
    let envelope = admission::check_envelope(&chain.id, &receipt.envelope)?;
    admission::check_signers(&envelope, &receipt.signatures)?;
    admission::verify_recorded_signatures(
        checkpoint.header(),
        &receipt.envelope,
        &receipt.signatures,
    )?;
    if let Some(body) = body {
        check_body(&envelope, body)?;
    }
    let inclusion = receipt.inclusion.as_ref();
    let inclusion = inclusion.ok_or(VerifyError::Missing("inclusion proof"))?;
    log_inclusion(
        &checkpoint,
        &receipt.envelope,
        &receipt.signatures,
        inclusion,
    )
    .map_err(VerifyError::Log)?;
    Ok(VerifiedEntry {
        id: hash::plain(&receipt.envelope),
        leaf_index: inclusion.leaf_index,
        envelope,
        signers: signers(&receipt.signatures),
        checkpoint,
    })
}

/// A key's value, or its proven absence.
#[derive(Debug, Clone, PartialEq)]
pub struct VerifiedValue {
    /// What kind of thing the key names.
    pub namespace: String,
    /// The key.
    pub key: Bytes,
    /// The value; none where the map has no such key.
    pub value: Option<Bytes>,
    /// The certificate.
    pub checkpoint: CertifiedCheckpoint,
}

/// Verifies a map receipt.
pub fn map_receipt(chain: &Chain, receipt: &v1::MapReceipt) -> Result<VerifiedValue, VerifyError> {
    let checkpoint = certified(chain, &receipt.epoch_changes, receipt.checkpoint.as_ref())?;
    map_keys::check(&receipt.namespace, &receipt.key)?;
    let proof = receipt.proof.as_ref();
    let proof = proof.ok_or(VerifyError::Missing("map proof"))?;
    let key = map::map_key(&receipt.namespace, &receipt.key);
    let value = map::verify(checkpoint.map_root(), &key, proof).map_err(VerifyError::Map)?;
    Ok(VerifiedValue {
        namespace: receipt.namespace.clone(),
        key: receipt.key.clone(),
        value,
        checkpoint,
    })
}

/// Verifies that `earlier` are all previous states of the health code whose state is proven, newest first. Returns
/// all its states, oldest first.
pub fn code_history(
    value: &VerifiedValue,
    earlier: &[v1::ReplacedState],
) -> Result<Vec<v1::CodeState>, VerifyError> {
    let state = value
        .value
        .as_ref()
        .filter(|_| value.namespace == code::NAMESPACE);
    let state = state.and_then(|state| canonical::decode(state).ok());
    let state = state.ok_or(VerifyError::Missing("health code for its earlier states"))?;
    let states = history::verify(&state, earlier);
    states.map_err(|_| VerifyError::Missing("unbroken chain of the code's earlier states"))
}

/// Verifies an applicant's standing; with an `opening`, also whose row it is.
pub fn applicant(
    chain: &Chain,
    proof: &v1::ApplicantProof,
    opening: Option<&Opening<'_>>,
) -> Result<(Checked, CertifiedCheckpoint), VerifyError> {
    let checkpoint = certified(chain, &proof.epoch_changes, proof.checkpoint.as_ref())?;
    let checked = check::check_applicant(checkpoint.map_root(), proof, opening)?;
    let rules = checked.lottery.rules.as_ref();
    if rules.is_some_and(|rules| recompute::seed_beacon(chain, rules).is_err()) {
        return Err(CheckError::Malformed("the lottery's beacon is not in the genesis").into());
    }
    Ok((checked, checkpoint))
}

/// The label of proof files.
const FILE_LABEL: &str = "CAIRN PROOF";
/// The size of the largest proof file. It is enough for a name with 2,900 versions of the largest size.
pub const MAX_FILE_BYTES: usize = 256 << 20;

/// Why a proof file is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProofFileError {
    /// Something else, cut short or edited.
    #[error("this is no proof: {0}")]
    File(#[from] FileError),
    /// Larger than [`MAX_FILE_BYTES`].
    #[error("the file has more than {} MiB, so it is not the right file", MAX_FILE_BYTES >> 20)]
    TooLarge,
    /// A proof of another ledger, or one with an edited genesis.
    #[error("the proof starts from the ledger {found}; you pinned {pinned}")]
    OtherChain {
        /// The hash of the file's genesis.
        found: Hash,
        /// What was pinned.
        pinned: Hash,
    },
    /// The pinned genesis is none.
    #[error(transparent)]
    Genesis(#[from] GenesisError),
    /// None, or more than one; or a body, earlier states or acts without their receipt.
    #[error("a proof file holds exactly one proof, and a body only beside a receipt")]
    NotOneProof,
}

fn file_of(chain: &Chain) -> v1::ProofFile {
    v1::ProofFile {
        genesis: chain.bytes.clone(),
        ..v1::ProofFile::default()
    }
}

/// The proof file of an entry, with its body unless that is empty.
pub fn entry_file(chain: &Chain, receipt: v1::Receipt, body: Bytes) -> v1::ProofFile {
    v1::ProofFile {
        receipt: Some(receipt),
        body,
        ..file_of(chain)
    }
}

/// The proof file of a value in the map, or of its absence.
pub fn map_file(chain: &Chain, receipt: v1::MapReceipt) -> v1::ProofFile {
    v1::ProofFile {
        map_receipt: Some(receipt),
        ..file_of(chain)
    }
}

/// The proof file of an applicant's result.
pub fn applicant_file(chain: &Chain, proof: v1::ApplicantProof) -> v1::ProofFile {
    v1::ProofFile {
        applicant: Some(proof),
        ..file_of(chain)
    }
}

/// The proof file of the values under a name.
pub fn kv_file(chain: &Chain, proof: v1::KvProof) -> v1::ProofFile {
    v1::ProofFile {
        kv: Some(proof),
        ..file_of(chain)
    }
}

/// The proof file of a name's past.
pub fn past_file(chain: &Chain, proof: v1::PastProof) -> v1::ProofFile {
    v1::ProofFile {
        past: Some(proof),
        ..file_of(chain)
    }
}

/// The proof file of an author's entries.
pub fn author_entries_file(chain: &Chain, proof: v1::AuthorEntriesProof) -> v1::ProofFile {
    v1::ProofFile {
        author_entries: Some(proof),
        ..file_of(chain)
    }
}

/// The proof file of an authority's acts. `log` proves the authority's log.
pub fn acts_file(chain: &Chain, log: v1::MapReceipt, acts: v1::ActRange) -> v1::ProofFile {
    v1::ProofFile {
        acts: Some(acts),
        ..map_file(chain, log)
    }
}

/// The proof file of two checkpoints.
pub fn consistency_file(chain: &Chain, receipt: v1::ConsistencyReceipt) -> v1::ProofFile {
    v1::ProofFile {
        consistency: Some(receipt),
        ..file_of(chain)
    }
}

/// The bytes of a proof file.
pub fn write_file(file: &v1::ProofFile) -> Bytes {
    file::write(FILE_LABEL, file)
}

/// Reads a proof file that must start from the pinned ledger. The proof in it is not verified yet.
pub fn read_file(pinned: &Hash, bytes: &[u8]) -> Result<(Chain, v1::ProofFile), ProofFileError> {
    let file = open_file(pinned, bytes)?;
    Ok((Chain::from_bytes(&file.genesis)?, file))
}

/// Like [`read_file`], for callers who have the chain: checking a genesis takes longer than verifying a
/// proof.
pub fn open_file(pinned: &Hash, bytes: &[u8]) -> Result<v1::ProofFile, ProofFileError> {
    let file = decode_file(bytes)?;
    check_genesis(pinned, &file.genesis)?;
    Ok(file)
}

/// Checks that the genesis of a proof is that of the pinned ledger.
pub fn check_genesis(pinned: &Hash, genesis: &[u8]) -> Result<(), ProofFileError> {
    let found = chain::id_of(genesis);
    if found != *pinned {
        return Err(ProofFileError::OtherChain {
            found,
            pinned: *pinned,
        });
    }
    Ok(())
}

/// Decodes a file that has one proof and nothing else. Neither its ledger nor the proof is verified yet.
pub fn decode_file(bytes: &[u8]) -> Result<v1::ProofFile, ProofFileError> {
    if bytes.len() > MAX_FILE_BYTES {
        return Err(ProofFileError::TooLarge);
    }
    file::check_alone(FILE_LABEL, bytes)?;
    let file: v1::ProofFile = file::read(FILE_LABEL, bytes)?;
    let proofs = [
        file.receipt.is_some(),
        file.map_receipt.is_some(),
        file.applicant.is_some(),
        file.kv.is_some(),
        file.consistency.is_some(),
        file.past.is_some(),
        file.author_entries.is_some(),
    ];
    let one = proofs.iter().filter(|there| **there).count() == 1;
    let has_stray_part = (file.receipt.is_none() && !file.body.is_empty())
        || (file.map_receipt.is_none() && (!file.earlier_states.is_empty() || file.acts.is_some()));
    if !one || has_stray_part {
        return Err(ProofFileError::NotOneProof);
    }
    Ok(file)
}

#[cfg(test)]
mod tests;
