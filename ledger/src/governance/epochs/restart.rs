//! Verification of restarts, which begin an epoch without a certificate of the previous members.
//!
//! A restart names the block from which the ledger continues, certified by the previous members,
//! and the complete next member set. It is signed with governance keys of institutions that satisfy
//! the policy, each valid as of that block. No new member has a number or cosigning key that was
//! used before. So votes and signatures of lost nodes cannot be contradicted, replaced keys do not
//! count, and later certificates of the previous members belong to an abandoned branch
//! ([`super::Epochs::certify`]).

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};

use super::Epochs;
use crate::chain;
use crate::data::admission::{self, AdmissionError};
use crate::data::checkpoint::{self, CertifiedCheckpoint, CertifyError};
use crate::data::{header, map, policy, transaction};
use crate::encoding::canonical;
use crate::hash::{self, Hash};
use crate::runtime::signers;

/// Why a restart is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RestartError {
    /// The envelope, the body or a signature is invalid.
    #[error("the signed entry is invalid: {0}")]
    Entry(#[from] AdmissionError),
    /// The entry is of another kind, or its body is invalid.
    #[error("the signed entry is no disaster recovery")]
    OtherKind,
    /// The block from which the ledger continues is not certified.
    #[error("the block that it continues from: {0}")]
    Certificate(#[from] CertifyError),
    /// The checkpoint or the member set shown is not the one that was signed.
    #[error("the {0} shown is not the one that was signed")]
    Names(&'static str),
    /// The proof that this key belonged to an author is missing.
    #[error("there is no proof that {0} was an author's key as of that block")]
    NoKey(String),
    /// The key is not a governance key of the previous members.
    #[error("{0} is not a current governance key of the previous members")]
    NoOffice(String),
    /// Too few institutions signed the disaster recovery.
    #[error(
        "{signed} institutions signed it; the policy requires {threshold} from {min_roles} roles"
    )]
    TooFewOffices {
        /// The number of institutions that signed.
        signed: usize,
        /// The threshold of the policy.
        threshold: u32,
        /// The number of roles that the policy requires.
        min_roles: u32,
    },
    /// New members must have new numbers and cosigning keys.
    #[error("member {0} has a number or a cosigning key that was used before")]
    NotNew(u64),
}

/// Decodes the restart in an entry's body.
pub fn body(entry: &v1::SignedEntry) -> Result<v1::MembershipRestart, RestartError> {
    let envelope: Result<v1::Envelope, _> = canonical::decode(&entry.envelope);
    let is_restart = envelope.is_ok_and(|envelope| envelope.kind() == EntryKind::MembershipRestart);
    let body = canonical::decode(&entry.body);
    body.ok()
        .filter(|_| is_restart)
        .ok_or(RestartError::OtherKind)
}

/// Checks that `entry` is a valid restart from `checkpoint` with the members `next`. `keys` proves
/// for each signature whose key it was.
pub(super) fn check(
    epochs: &Epochs,
    entry: &v1::SignedEntry,
    (checkpoint, keys): (&v1::Checkpoint, &[v1::MapProof]),
    next: &v1::MemberSet,
) -> Result<(), RestartError> {
    let envelope = admission::check_envelope(&epochs.chain_id, &entry.envelope)?;
    if envelope.body_hash != hash::plain(&entry.body).0[..] {
        return Err(AdmissionError::BodyMismatch.into());
    }
    transaction::check_no_values(&entry.values).map_err(AdmissionError::from)?;
    admission::check_signers(&envelope, &entry.signatures)?;
    admission::verify_signatures(&epochs.chain_id, &entry.envelope, &entry.signatures)?;
    let restart = body(entry)?;

    let base = base(epochs, checkpoint)?;
    let named = (restart.base_height, restart.base_timestamp_ms);
    if restart.base_hash != base.header_hash().0[..]
        || named != (base.header().height, base.header().timestamp_ms)
    {
        return Err(RestartError::Names("block"));
    }
    if restart.next_members.as_ref() != Some(next) {
        return Err(RestartError::Names("member set"));
    }
    signed_by_offices(epochs.newest(), &base, &entry.signatures, keys)?;
    let known = |member: &v1::Member| {
        let mut before = epochs.sets.iter().flat_map(|set| &set.members);
        before.any(|old| old.raft_id == member.raft_id || old.cosign_key == member.cosign_key)
    };
    match next.members.iter().find(|member| known(member)) {
        None => Ok(()),
        Some(member) => Err(RestartError::NotNew(member.raft_id)),
    }
}

/// The block from which the ledger continues. The newest members certified it, or the ones before
/// if it is their last block.
fn base(epochs: &Epochs, checkpoint: &v1::Checkpoint) -> Result<CertifiedCheckpoint, RestartError> {
    let epoch = header::read(&epochs.chain_id, &checkpoint.header)
        .map_err(CertifyError::from)?
        .epoch;
    let changed = epochs
        .changes
        .last()
        .filter(|change| change.restart.is_none());
    let ended = changed.and_then(|change| change.checkpoint.as_ref());
    let ends_epoch = ended.is_some_and(|last| last.header == checkpoint.header);
    if epoch != epochs.newest().epoch && !ends_epoch {
        return Err(CertifyError::WrongMembers { epoch }.into());
    }
    Ok(epochs.certify(checkpoint)?)
}

/// The id of the author who had this key under the root of the base's map.
fn author(root: &Hash, key: &[u8], proof: Option<&v1::MapProof>) -> Option<Bytes> {
    let map_key = map::map_key(signers::KEY_NAMESPACE, key);
    let value = map::verify(root, &map_key, proof?).ok()??;
    let known: v1::AuthorKey = canonical::decode(&value).ok()?;
    Some(match known.ended {
        true => Bytes::new(),
        false => known.author,
    })
}

fn signed_by_offices(
    set: &v1::MemberSet,
    base: &CertifiedCheckpoint,
    signatures: &[v1::Signature],
    keys: &[v1::MapProof],
) -> Result<(), RestartError> {
    if keys.len() > signatures.len() {
        return Err(RestartError::Names("number of offices"));
    }
    let mut signers = Vec::with_capacity(signatures.len());
    for (number, signature) in signatures.iter().enumerate() {
        let name = || hex::encode(&signature.public_key);
        let author = author(base.map_root(), &signature.public_key, keys.get(number));
        let author = author.ok_or_else(|| RestartError::NoKey(name()))?;
        let mut members = set.members.iter();
        let member = members.find(|m| !author.is_empty() && m.office_key == author);
        signers.push(member.ok_or_else(|| RestartError::NoOffice(name()))?);
    }
    if policy::satisfies(set, &signers) {
        return Ok(());
    }
    let policy = set.policy.unwrap_or_default();
    Err(RestartError::TooFewOffices {
        signed: signers.len(),
        threshold: policy.threshold,
        min_roles: policy.min_roles,
    })
}

/// Who may sign a restart. It travels with the draft, so that a signature is checked without a node.
#[derive(Debug, Clone)]
pub struct RestartBase {
    /// The members at the base.
    pub members: v1::MemberSet,
    root: Hash,
    keys: Vec<v1::MapProof>,
}

impl RestartBase {
    /// The label of its proof in a draft's file.
    pub const LABEL: &str = "CAIRN RESTART BASE";

    /// `proof` has the base, the members that it names as the next ones, and proofs of their offices' keys.
    /// `None`: it is not of this restart.
    pub fn verify(restart: &v1::MembershipRestart, proof: v1::EpochChange) -> Option<RestartBase> {
        let (bytes, members) = (proof.checkpoint?.header, proof.next_members?);
        let header: v1::Header = canonical::decode(&bytes).ok()?;
        let fits = restart.base_hash == checkpoint::header_hash(&bytes).0[..]
            && header.next_members_hash == chain::members_hash(&members).0[..];
        fits.then_some(RestartBase {
            members,
            root: Hash::from_slice(&header.map_root)?,
            keys: proof.offices,
        })
    }

    /// The member whose office had this key at the base.
    pub fn office(&self, key: &[u8]) -> Option<&v1::Member> {
        let id = self
            .keys
            .iter()
            .find_map(|proof| author(&self.root, key, Some(proof)))?;
        self.members
            .members
            .iter()
            .find(|member| !id.is_empty() && member.office_key == id)
    }
}
