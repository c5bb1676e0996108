//! Creates the proofs of past values. [`crate::verify::past`] verifies them.
//!
//! The leader alone sets the time of a block, so that time cannot show when a version took effect. The proof encloses
//! each change between two certificates instead: the last one without the change, and the first one with it. Members
//! renew the newest certificate while the ledger is idle, and the next block stores the renewed one. So the bounds
//! are a few seconds apart, although an idle ledger creates no blocks.

use bytes::Bytes;
use cairn_proto::v1;
use prost::Message as _;

use super::prove::{PAGE_BYTES, Source};
use super::{NAMESPACE, earlier_key, latest_key, name_hash};
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::data::map::{self, map_key};
use crate::data::records::{self, certificate};
use crate::data::state::StateError;
use crate::governance::epochs::Epochs;
use crate::hash::Hash;

/// The most versions in a proof. A reader verifies two certificates for each.
pub const MAX_VERSIONS: usize = 100;

/// What a reader wants to know about the past of a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Question {
    /// Which version held at this time, in milliseconds since 1970.
    Time(u64),
    /// What the version with this number is, and when it held.
    Version(u64),
}

impl Question {
    /// The question in a request. `None`: the request has both a time and a version, or neither.
    pub fn of(request: &v1::GetPastValueRequest) -> Option<Question> {
        match (request.at_ms, request.version) {
            (1.., 0) => Some(Question::Time(request.at_ms)),
            (0, 1..) => Some(Question::Version(request.version)),
            _ => None,
        }
    }

    /// The time, if the question is about one.
    pub fn at_ms(self) -> Option<u64> {
        match self {
            Question::Time(at_ms) => Some(at_ms),
            Question::Version(_) => None,
        }
    }

    /// The number of the version, if the question is about one.
    pub fn version(self) -> Option<u64> {
        match self {
            Question::Time(_) => None,
            Question::Version(number) => Some(number),
        }
    }
}

/// The certified times between which a version took effect. The first is always before the second.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Bounds {
    /// The version had not taken effect yet at this time.
    pub not_yet_ms: u64,
    /// The version had taken effect at this time.
    pub by_ms: u64,
}

impl Bounds {
    /// `before` does not cover the version's entry, and `after` does.
    pub(crate) fn new(before: &CertifiedCheckpoint, after: &CertifiedCheckpoint) -> Bounds {
        let latest_as_of_ms = before.latest_as_of_ms();
        let certified_by_ms = after.certified_by_ms();
        // If a clock was set back, the two times overlap, and nothing is certain between them.
        Bounds {
            not_yet_ms: latest_as_of_ms.min(certified_by_ms.saturating_sub(1)),
            by_ms: certified_by_ms.max(latest_as_of_ms.saturating_add(1)),
        }
    }
}

/// Finds a certificate by the height of a block.
pub type FindCertificate<'a> = &'a dyn Fn(u64) -> Result<Option<v1::Checkpoint>, StateError>;

/// The certificates that a node has stored, each with the members' first cosignatures.
pub struct Certificates<'a> {
    /// The members who have signed them.
    pub epochs: &'a Epochs,
    /// The certificate of exactly this block.
    pub of_block: FindCertificate<'a>,
    /// The first certificate of this block or a later one.
    pub first_covering: FindCertificate<'a>,
}

/// Why a node cannot prove a past value.
#[derive(Debug, thiserror::Error)]
pub enum PastError {
    /// The state could not be read.
    #[error(transparent)]
    State(#[from] StateError),
    /// The node lacks a certificate that another node may have.
    #[error("this node has no certificate {side} block {height}")]
    NoCertificate {
        /// Which bound is missing.
        side: &'static str,
        /// The block of the version.
        height: u64,
    },
}

/// Proves the versions of a name that answer the question.
pub fn prove(
    source: Source<'_>,
    certificates: &Certificates<'_>,
    author: Bytes,
    name: String,
    question: Question,
) -> Result<v1::PastProof, PastError> {
    let name_hash = name_hash(&author, &name);
    let mut newest = (source.prove)(&latest_key(&name_hash))?;
    let mut versions = Vec::new();
    let mut bounds = Vec::new();
    if !newest.value.is_empty() {
        let history = History {
            source: &source,
            certificates,
            name_hash,
            latest: map::decode(newest.value.clone(), NAMESPACE, &name_hash.0)?,
        };
        (versions, bounds) = history.answer(question)?.into_iter().rev().unzip();
        let state = versions
            .first()
            .and_then(|first: &v1::KvVersion| first.state.as_ref());
        if let Some(state) = state.filter(|state| state.version < history.latest.version) {
            let key = earlier_key(&name_hash, state.version);
            newest = (source.prove)(&map_key(NAMESPACE, &key))?;
        }
    }
    Ok(v1::PastProof {
        versions: Some(source.proof_with(author, name, newest, versions)?),
        bounds,
    })
}

/// The versions of a name that has at least one.
struct History<'a> {
    source: &'a Source<'a>,
    certificates: &'a Certificates<'a>,
    name_hash: Hash,
    latest: v1::KvState,
}

impl History<'_> {
    /// The versions that the question needs, oldest first.
    fn answer(
        &self,
        question: Question,
    ) -> Result<Vec<(v1::KvVersion, v1::ChangeBounds)>, PastError> {
        let first = match question {
            Question::Time(at_ms) => self.last_in_effect(at_ms)?.max(1),
            Question::Version(number) => number.clamp(1, self.latest.version),
        };
        let mut found = Vec::new();
        let mut bytes = 0;
        for number in (first..=self.latest.version).take(MAX_VERSIONS) {
            let state = self.state(number)?;
            let (before, after) = self.enclose(&state)?;
            let is_successor = match question {
                Question::Time(at_ms) => Bounds::new(&before, &after).not_yet_ms >= at_ms,
                Question::Version(_) => number > first,
            };
            let version = self.source.version(state, true)?;
            let bounds = v1::ChangeBounds {
                before: Some(before.to_proto()),
                after: Some(after.to_proto()),
            };
            bytes += version.encoded_len() + bounds.encoded_len();
            found.push((version, bounds));
            if is_successor || bytes >= PAGE_BYTES {
                break;
            }
        }
        Ok(found)
    }

    /// The last version that had certainly taken effect at `at_ms`, by binary search. 0: there is none.
    fn last_in_effect(&self, at_ms: u64) -> Result<u64, PastError> {
        let mut candidates = 1..self.latest.version + 1;
        while !candidates.is_empty() {
            let middle = candidates.start.midpoint(candidates.end);
            let (before, after) = self.enclose(&self.state(middle)?)?;
            if Bounds::new(&before, &after).by_ms <= at_ms {
                candidates.start = middle + 1;
            } else {
                candidates.end = middle;
            }
        }
        Ok(candidates.start - 1)
    }

    fn state(&self, number: u64) -> Result<v1::KvState, StateError> {
        if number == self.latest.version {
            return Ok(self.latest.clone());
        }
        self.source.earlier_state(&self.name_hash, number)
    }

    /// The certificates before and after the block of a version.
    fn enclose(
        &self,
        state: &v1::KvState,
    ) -> Result<(CertifiedCheckpoint, CertifiedCheckpoint), PastError> {
        let entry = records::read_signed(self.source.state, state.leaf_index)?;
        let (_, height) = entry.ok_or_else(|| StateError::Corrupt {
            place: format!("the version at leaf {}", state.leaf_index),
            detail: "its entry is missing".to_owned(),
        })?;
        let missing = |side| PastError::NoCertificate { side, height };
        let before = self.before(height)?.ok_or_else(|| missing("before"))?;
        let after = self.after(height)?.ok_or_else(|| missing("after"))?;
        Ok((before, after))
    }

    /// A leader may omit the renewed certificate. An earlier one then gives wider bounds.
    fn before(&self, height: u64) -> Result<Option<CertifiedCheckpoint>, StateError> {
        for height in (1..=height).rev() {
            let mut found = self.certify(certificate::in_block(self.source.state, height)?);
            if found.is_none() {
                found = self.certify((self.certificates.of_block)(height - 1)?);
            }
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }

    /// The node may have stored certificates beyond the proof's checkpoint, which a verifier would reject.
    fn after(&self, height: u64) -> Result<Option<CertifiedCheckpoint>, StateError> {
        let newest = &self.source.checkpoint;
        let header = v1::Header::decode(&newest.header[..]).unwrap_or_default();
        let first = self.certify((self.certificates.first_covering)(height)?);
        let first = first.filter(|first| first.header().height <= header.height);
        Ok(first.or_else(|| self.certify(Some(newest.clone()))))
    }

    fn certify(&self, checkpoint: Option<v1::Checkpoint>) -> Option<CertifiedCheckpoint> {
        self.certificates.epochs.certify(&checkpoint?).ok()
    }
}
