//! Decides what a write does, from the proven latest version of its name. All clients ask [`Write::decide`].

use bytes::Bytes;

use super::Put;
use crate::crypto::hash::{self, Hash};
use crate::data::entry::{NotSigned, Signer};
use crate::encoding::visible;

/// The most rows that an error names.
const MAX_NAMED: usize = 10;

/// A value to put, and what its writer knew of the name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Write {
    /// The value. Its `if_version` takes precedence over the basis.
    pub put: Put,
    /// What the value is meant to replace.
    pub basis: Basis,
}

/// What a value is meant to replace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Basis {
    /// Whatever is the latest version.
    Any,
    /// This version, which a listing of the register has shown. 0: the listing did not have the name.
    Listed(u64),
    /// This value of the previous list. `None`: that list did not have the name.
    Previous(Option<Bytes>),
}

/// Who writes.
#[derive(Clone, Copy)]
pub struct Writer<'a> {
    /// The ledger.
    pub chain_id: &'a Hash,
    /// The author's id.
    pub author: &'a [u8],
    /// The author's present key.
    pub key: &'a dyn Signer,
}

/// What is proven of the latest version of a name.
#[derive(Debug, Clone, Copy)]
pub struct Latest<'a> {
    /// Its number.
    pub version: u64,
    /// The hash of its body.
    pub commitment: &'a [u8],
    /// The key that signed it.
    pub signed_by: &'a [u8],
    /// Whether everybody may read it.
    pub is_public: bool,
    /// Whether it is erased.
    pub is_erased: bool,
    /// Its value, if the writer has read it.
    pub value: Option<&'a [u8]>,
}

/// What a writer has learned about a name.
#[derive(Debug, Clone, Copy)]
pub struct Seen<'a> {
    /// `None`: the name has no version.
    pub latest: Option<Latest<'a>>,
    /// The commitment of the version that [`Write::earlier_version`] names, or else empty.
    pub earlier: &'a [u8],
    /// Whether the proof's `latest_as_of_ms` is from after the call began.
    pub is_from_after_start: bool,
    /// Whether this call has submitted the value, and another entry had taken its version.
    pub has_lost: bool,
}

/// What becomes of a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// It becomes the first version.
    New,
    /// It becomes the next version.
    Changed,
    /// The latest version has it.
    Unchanged,
    /// It is no news, and somebody has put another value since, which stays.
    Superseded,
    /// The latest version is erased, and may have had it.
    Erased,
    /// It is as in the previous list, and the latest version cannot be compared with it.
    Skipped,
    /// It would replace a value that its writer did not know.
    Conflicting,
    /// It would publish what is restricted, or what cannot be told from that.
    Restricted,
}

impl Outcome {
    /// The name for programs.
    pub fn key(self) -> &'static str {
        match self {
            Outcome::New => "new",
            Outcome::Changed => "changed",
            Outcome::Unchanged => "unchanged",
            Outcome::Superseded => "superseded",
            Outcome::Erased => "erased",
            Outcome::Skipped => "skipped",
            Outcome::Conflicting => "conflicting",
            Outcome::Restricted => "restricted",
        }
    }

    /// Whether an entry is submitted.
    pub fn is_written(self) -> bool {
        matches!(self, Outcome::New | Outcome::Changed)
    }

    /// The reason with which a call fails, if it does.
    pub fn refusal(self) -> Option<&'static str> {
        match self {
            Outcome::Conflicting => Some("VERSION_CONFLICT"),
            Outcome::Restricted => Some("VALUE_RESTRICTED"),
            _ => None,
        }
    }

    /// The message of a call with `total` values, of which those with these remarks have this outcome.
    pub fn failure(self, remarks: &[String], total: usize) -> String {
        let named = remarks[..remarks.len().min(MAX_NAMED)].join("; ");
        let more = match remarks.len().saturating_sub(MAX_NAMED) {
            0 => String::new(),
            more => format!("; and {more} more"),
        };
        if self == Outcome::Restricted {
            return format!(
                "nothing was put, because a public value can never be erased: {named}{more}; to publish such a \
                 value, name its latest version as if_version"
            );
        }
        let which = match (remarks.len(), total) {
            (_, 1) => "the value was not put".to_owned(),
            (lost, all) if lost == all => format!("none of the {all} values was put"),
            (lost, all) => {
                format!("{lost} of {all} values were not put, and the others are recorded")
            }
        };
        format!("{which}: {named}{more}; read the latest value, and decide again")
    }
}

/// The answer of [`Write::decide`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    /// What becomes of the value.
    pub outcome: Outcome,
    /// The version that has the value, gets it, or is erased. 0: none is known.
    pub version: u64,
    /// If false, it has to be decided again, with a proof from after the call began.
    pub is_final: bool,
    /// Why the value is not put, or a warning if it is.
    pub remark: Option<String>,
}

impl From<Put> for Write {
    fn from(put: Put) -> Write {
        let basis = Basis::Any;
        Write { put, basis }
    }
}

impl Write {
    /// The version before the `latest` one whose commitment the decision needs.
    pub fn earlier_version(&self, latest: u64) -> Option<u64> {
        let version = match (self.put.if_version, &self.basis) {
            (Some(before), _) => before.saturating_add(1),
            (None, Basis::Listed(version)) => *version,
            (None, _) => return None,
        };
        (1..latest).contains(&version).then_some(version)
    }

    /// Decides what becomes of the value.
    pub fn decide(&self, writer: Writer<'_>, seen: Seen<'_>) -> Result<Decision, NotSigned> {
        let number = seen.latest.map_or(0, |latest| latest.version);
        let earlier = match self.earlier_version(number) {
            Some(version) if writer.commitment(&self.put, version)?.0[..] == *seen.earlier => {
                Some(version)
            }
            _ => None,
        };
        let outcome = match &seen.latest {
            Some(latest) => self.after(writer, latest, earlier.is_some())?,
            None if self.expected_version().unwrap_or(0) == 0 => Outcome::New,
            None => Outcome::Conflicting,
        };
        // Other values of the call may be recorded already, and the writer has not seen the winner.
        let is_too_late = seen.has_lost && (outcome.is_written() || outcome == Outcome::Restricted);
        let outcome = if is_too_late {
            Outcome::Conflicting
        } else {
            outcome
        };
        let version = match outcome {
            Outcome::New | Outcome::Changed => number + 1,
            Outcome::Unchanged | Outcome::Erased => number,
            Outcome::Superseded => earlier.unwrap_or(0),
            _ => 0,
        };
        // An old proof may show a value that has been replaced, and the write would then be dropped.
        let is_dropped = !outcome.is_written() && outcome.refusal().is_none();
        Ok(Decision {
            outcome,
            version,
            is_final: !is_dropped || self.put.if_version.is_some() || seen.is_from_after_start,
            remark: self.remark(outcome, number, seen.latest),
        })
    }

    /// The version that the writer takes for the latest one, if it names one.
    pub fn expected_version(&self) -> Option<u64> {
        match self.basis {
            Basis::Listed(version) => self.put.if_version.or(Some(version)),
            _ => self.put.if_version,
        }
    }

    /// The outcome for a name that has a version. `was_put`: the earlier version has this value.
    fn after(
        &self,
        writer: Writer<'_>,
        latest: &Latest<'_>,
        was_put: bool,
    ) -> Result<Outcome, NotSigned> {
        let put = &self.put;
        let is_same = writer.is_value_of(latest, &put.name, &put.value)?;
        let is_there = is_same == Some(true) && latest.is_public == put.is_public;
        if let Some(before) = put.if_version {
            return Ok(match latest.version.checked_sub(before) {
                Some(0) => Outcome::Changed,
                Some(1) if is_there && latest.is_erased => Outcome::Erased,
                Some(1) if is_there => Outcome::Unchanged,
                _ if was_put => Outcome::Superseded,
                _ => Outcome::Conflicting,
            });
        }
        if latest.is_erased && is_same != Some(false) {
            return Ok(Outcome::Erased);
        }
        if is_there {
            return Ok(Outcome::Unchanged);
        }
        let outcome = match &self.basis {
            Basis::Any => Outcome::Changed,
            Basis::Listed(version) if *version == latest.version => Outcome::Changed,
            Basis::Listed(_) if was_put => Outcome::Superseded,
            Basis::Previous(Some(value)) if *value == put.value && is_same.is_none() => {
                Outcome::Skipped
            }
            // No version has had the value, so that list was not put.
            Basis::Previous(Some(value))
                if *value == put.value && latest.version == 1 && is_same == Some(false) =>
            {
                Outcome::Conflicting
            }
            Basis::Previous(Some(value)) if *value == put.value => Outcome::Superseded,
            Basis::Previous(Some(value))
                if writer.is_value_of(latest, &put.name, value)? == Some(true) =>
            {
                Outcome::Changed
            }
            _ => Outcome::Conflicting,
        };
        // An equal value shows that the whole list has the wrong readers, also if this row would be skipped.
        let discloses = put.is_public && !latest.is_public;
        Ok(match is_same {
            Some(true) if discloses => Outcome::Restricted,
            None if discloses && outcome.is_written() => Outcome::Restricted,
            _ => outcome,
        })
    }

    fn remark(&self, outcome: Outcome, number: u64, latest: Option<Latest<'_>>) -> Option<String> {
        let was_restricted = latest.is_some_and(|latest| !latest.is_public);
        let remark = match (outcome, self.expected_version()) {
            (Outcome::Changed, _) if was_restricted && self.put.is_public => {
                format!("was restricted in version {number}, and its next value is public for ever")
            }
            (Outcome::Superseded, _) if latest.is_some_and(|latest| latest.is_erased) => {
                format!("is at the later version {number}, which is erased")
            }
            (Outcome::Superseded, None) => {
                format!("is as in the previous list, and keeps the other value of version {number}")
            }
            (Outcome::Superseded, _) => format!("keeps the later value of version {number}"),
            (Outcome::Erased, _) => {
                format!("was erased in version {number}; to put a value, name that as if_version")
            }
            (Outcome::Skipped, _) => format!(
                "is as in the previous list; version {number} is restricted, and an earlier key signed it"
            ),
            (Outcome::Restricted, _) => {
                format!("is restricted in version {number}, which has or may have this value")
            }
            (Outcome::Conflicting, Some(expected)) => {
                format!("is at version {number}, not at {expected}")
            }
            (Outcome::Conflicting, None) if self.basis == Basis::Any => {
                format!("got another value meanwhile, and is at version {number}")
            }
            (Outcome::Conflicting, None) => {
                format!("is at version {number}, which is not known to be as in the previous list")
            }
            _ => return None,
        };
        Some(format!("\"{}\" {remark}", visible::escape(&self.put.name)))
    }
}

impl Writer<'_> {
    fn commitment(&self, put: &Put, version: u64) -> Result<Hash, NotSigned> {
        let draft = put.draft(self.chain_id, self.author, self.key, version)?;
        Ok(hash::plain(&draft.body))
    }

    /// Whether the version has this value. `None`: it cannot be read, and its salt is from another key.
    fn is_value_of(
        &self,
        latest: &Latest<'_>,
        name: &str,
        value: &Bytes,
    ) -> Result<Option<bool>, NotSigned> {
        if let Some(shown) = latest.value {
            return Ok(Some(shown == value));
        }
        if latest.signed_by != self.key.public_key() {
            return Ok(None);
        }
        let restricted = Put {
            name: name.to_owned(),
            value: value.clone(),
            is_public: false,
            if_version: None,
        };
        let commitment = self.commitment(&restricted, latest.version)?;
        Ok(Some(commitment.0[..] == *latest.commitment))
    }
}
