//! Verifies the proof of a name's past, and answers questions from it.
//!
//! The proof does not contain the question. It proves periods, and [`VerifiedPast::answer`] is the only function that
//! says what they mean for a time or a version. The result is no [`VerifiedName`](super::VerifiedName), so nothing can
//! take its newest version for the latest one.

use bytes::Bytes;
use cairn_proto::v1;

use super::facts::{NotShown, not_shown};
use super::kv::{require, verify_signature, versions_from};
use super::{Approver, VerifyError, Version, certified_with_epochs};
use crate::apps::kv::past::{Bounds, Question};
use crate::apps::kv::{NAMESPACE, earlier_key, latest_key, name_hash};
use crate::chain::Chain;
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::data::map::{self, map_key};
use crate::governance::epochs::Epochs;

/// Some consecutive versions of a name, and when each of them took effect.
#[derive(Debug, Clone, PartialEq)]
pub struct VerifiedPast {
    /// The author's id.
    pub author: Bytes,
    /// The author's name. `None`: no author has this id.
    pub author_name: Option<String>,
    /// Whether the author's key is revoked at the checkpoint.
    pub author_revoked: bool,
    /// The author that had to co-sign every version, and has.
    pub approver: Option<Approver>,
    /// The name.
    pub name: String,
    /// The certificate of the proof.
    pub checkpoint: CertifiedCheckpoint,
    /// Oldest first.
    versions: Vec<Version>,
    /// One for each version.
    bounds: Vec<Bounds>,
    /// Whether the name has no later version at the checkpoint.
    reaches_checkpoint: bool,
}

/// The time during which a version certainly held. Both ends are included, and are times of the members' clocks.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Period<'a> {
    /// The version. `None`: the name was not written yet.
    pub version: Option<&'a Version>,
    /// The start. If it is after the end, the proof shows no time at which the version certainly held.
    pub from_ms: u64,
    /// The end. `None`: a later version has replaced this one, and the proof does not show when.
    pub until_ms: Option<u64>,
}

/// What a proof says about a question.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Answer<'a> {
    /// This version held at the time, or has the number. It may be a deletion.
    Held(&'a Version),
    /// The name was not written yet at the time.
    Absent,
    /// The time is between the bounds of a change, or after the certificate.
    Uncertain(Candidates<'a>),
    /// The name has no version with this number.
    NoSuchVersion {
        /// The number of the latest version, or 0.
        latest: u64,
    },
    /// The proof is about other versions.
    NotCovered,
}

/// What may have held at a time.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Candidates<'a> {
    /// Whether the name may not have been written yet.
    pub may_be_absent: bool,
    /// The versions, oldest first.
    pub versions: &'a [Version],
    /// Whether a version that the proof does not have may have held.
    pub may_be_later: bool,
}

impl VerifiedPast {
    /// All versions in the proof, oldest first. The last one need not be the latest.
    pub fn versions(&self) -> &[Version] {
        &self.versions
    }

    /// Whether the name has no later version at the checkpoint.
    pub fn reaches_checkpoint(&self) -> bool {
        self.reaches_checkpoint
    }

    /// The periods that the proof shows, oldest first.
    pub fn periods(&self) -> Vec<Period<'_>> {
        let absence = self.has_beginning().then(|| Period {
            version: None,
            from_ms: 0,
            until_ms: self.end_before(0),
        });
        let versions = self.versions.iter().zip(&self.bounds).enumerate();
        let periods = versions.map(|(position, (version, bounds))| Period {
            version: Some(version),
            from_ms: bounds.by_ms,
            until_ms: self.end_before(position + 1),
        });
        absence.into_iter().chain(periods).collect()
    }

    /// What the proof says about a time or a version.
    pub fn answer(&self, question: Question) -> Answer<'_> {
        match question {
            Question::Time(at_ms) => self.at_time(at_ms),
            Question::Version(number) => self.with_number(number),
        }
    }

    /// What the proof does not show.
    pub fn not_shown(&self) -> Vec<NotShown> {
        let mut contents = self.versions.iter().map(|version| &version.content);
        let lacks_value =
            contents.any(|content| content.is_withheld() || content.erased_by().is_some());
        let mut limits = not_shown::of_checkpoint();
        limits.extend(lacks_value.then_some(NotShown::Value));
        limits.push(NotShown::LaterVersions);
        limits
    }

    fn at_time(&self, at_ms: u64) -> Answer<'_> {
        let in_effect = self.bounds.iter().rposition(|bounds| bounds.by_ms <= at_ms);
        if in_effect.is_none() && !self.has_beginning() {
            return Answer::NotCovered;
        }
        let count = self.versions.len();
        let next = in_effect.map_or(0, |position| position + 1);
        let successor = (next..count).find(|position| self.bounds[*position].not_yet_ms >= at_ms);
        let end = successor.unwrap_or(count);
        if next == count && !self.reaches_checkpoint {
            return Answer::NotCovered;
        }
        let may_be_later = self.end_before(end).is_none_or(|end_ms| end_ms < at_ms);
        if end == next && !may_be_later {
            return in_effect.map_or(Answer::Absent, |position| {
                Answer::Held(&self.versions[position])
            });
        }
        Answer::Uncertain(Candidates {
            may_be_absent: in_effect.is_none(),
            versions: &self.versions[in_effect.unwrap_or(0)..end],
            may_be_later,
        })
    }

    fn with_number(&self, number: u64) -> Answer<'_> {
        let newest = self.versions.last().map_or(0, |last| last.state.version);
        if number >= newest && !self.reaches_checkpoint {
            return Answer::NotCovered;
        }
        if number > newest {
            return Answer::NoSuchVersion { latest: newest };
        }
        let mut versions = self.versions.iter();
        let found = versions.find(|version| version.state.version == number);
        found.map_or(Answer::NotCovered, Answer::Held)
    }

    /// Whether the name has no earlier version than those in the proof.
    fn has_beginning(&self) -> bool {
        let first = self.versions.first();
        first.is_none_or(|first| first.state.version == 1)
    }

    /// The last time at which the version at this position had certainly not taken effect. The position after the
    /// last one stands for the next version, which the proof does not have.
    fn end_before(&self, position: usize) -> Option<u64> {
        let of_checkpoint = self.checkpoint.latest_as_of_ms();
        let of_version = self.bounds.get(position).map(|bounds| bounds.not_yet_ms);
        of_version.or(self.reaches_checkpoint.then_some(of_checkpoint))
    }
}

/// Verifies the proof of a name's past.
pub fn past(chain: &Chain, proof: &v1::PastProof) -> Result<VerifiedPast, VerifyError> {
    let given = proof.versions.as_ref();
    let given = given.ok_or(VerifyError::Missing("versions"))?;
    let [page] = &given.pages[..] else {
        return Err(VerifyError::Missing("single page of versions"));
    };
    let (epochs, checkpoint) =
        certified_with_epochs(chain, &page.epoch_changes, page.checkpoint.as_ref())?;
    let subject = name_hash(&given.author, &given.name);
    let latest = latest_key(&subject);
    let is_latest = |proof| map::verify(checkpoint.map_root(), &latest, proof).is_ok();
    let newest = page.versions.first().and_then(|first| first.state.as_ref());
    let replaced = newest.filter(|_| !given.latest.as_ref().is_some_and(is_latest));
    let key = replaced.map_or(latest, |state| {
        map_key(NAMESPACE, &earlier_key(&subject, state.version))
    });
    let name = versions_from(chain, checkpoint, given, &key)?;
    for version in &page.versions {
        verify_signature(name.checkpoint.header(), version)?;
    }
    require(
        proof.bounds.len() == name.versions.len(),
        "pair of bounds for each version",
    )?;
    let pairs = name.versions.iter().zip(proof.bounds.iter().rev());
    let bounds = pairs.map(|(version, given)| bounds(&epochs, &name.checkpoint, version, given));
    let bounds = bounds.collect::<Result<_, _>>()?;
    Ok(VerifiedPast {
        author: name.author,
        author_name: name.author_name,
        author_revoked: name.author_revoked,
        approver: name.approver,
        name: name.name,
        checkpoint: name.checkpoint,
        versions: name.versions,
        bounds,
        reaches_checkpoint: replaced.is_none(),
    })
}

fn bounds(
    epochs: &Epochs,
    newest: &CertifiedCheckpoint,
    version: &Version,
    given: &v1::ChangeBounds,
) -> Result<Bounds, VerifyError> {
    let certify = |bound: Option<&v1::Checkpoint>| -> Result<CertifiedCheckpoint, VerifyError> {
        let bound = epochs.certify(bound.ok_or(VerifyError::Missing("bound of a change"))?)?;
        // A higher block could be on a branch that a later disaster recovery has abandoned.
        let is_covered = bound.header().height <= newest.header().height;
        require(is_covered, "checkpoint that covers the bounds of a change")?;
        Ok(bound)
    };
    let before = certify(given.before.as_ref())?;
    let after = certify(given.after.as_ref())?;
    let leaf_index = version.state.leaf_index;
    require(
        before.header().tree_size <= leaf_index,
        "checkpoint from before a change",
    )?;
    require(
        after.header().tree_size > leaf_index,
        "checkpoint from after a change",
    )?;
    Ok(Bounds::new(&before, &after))
}
