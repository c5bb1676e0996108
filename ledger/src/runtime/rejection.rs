//! Rejections: the reason that a rule gives, with details that help the author.
//!
//! A rejection is the outcome of an entry, and a failed read is a fatal error of the node. The
//! types keep the two apart.

use std::fmt::Display;

use cairn_proto::v1::RejectReason;

use crate::data::state::StateError;

/// The longest detail, in bytes. It may quote fields of the entry.
const MAX_DETAIL: usize = 1_000;

/// Why an entry is rejected: the recorded reason, and details for its author.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rejection {
    /// The recorded reason.
    pub reason: RejectReason,
    /// Details, for example the invalid field and its valid values, or whose approval is missing.
    /// May be empty. They are not recorded: otherwise all nodes would have to agree on the wording.
    pub detail: String,
}

impl Rejection {
    /// Creates a rejection with details that add to the reason.
    pub(crate) fn new(reason: RejectReason, detail: impl Display) -> Rejection {
        let mut detail = detail.to_string();
        detail.truncate(detail.floor_char_boundary(MAX_DETAIL));
        Rejection { reason, detail }
    }
}

impl From<RejectReason> for Rejection {
    fn from(reason: RejectReason) -> Self {
        Rejection::new(reason, "")
    }
}

/// Accepted, or the reason for the rejection.
pub(crate) type Decided = Result<(), Rejection>;

/// Why a rule ended early.
#[derive(Debug)]
pub(crate) enum RuleError {
    /// The entry is rejected, which is its outcome.
    Rejected(Rejection),
    /// Fatal: the state could not be read.
    Failed(StateError),
    /// The dry run ends here, because the remaining checks need expensive work.
    DryRunEnds,
}

impl From<Rejection> for RuleError {
    fn from(rejection: Rejection) -> Self {
        RuleError::Rejected(rejection)
    }
}

impl From<RejectReason> for RuleError {
    fn from(reason: RejectReason) -> Self {
        RuleError::Rejected(reason.into())
    }
}

impl From<StateError> for RuleError {
    fn from(error: StateError) -> Self {
        RuleError::Failed(error)
    }
}

/// Separates rejections from failures: the outer error is fatal, the inner one is the outcome.
pub(crate) fn split_outcome(done: Result<(), RuleError>) -> Result<Decided, StateError> {
    match done {
        Ok(()) | Err(RuleError::DryRunEnds) => Ok(Ok(())),
        Err(RuleError::Rejected(rejection)) => Ok(Err(rejection)),
        Err(RuleError::Failed(error)) => Err(error),
    }
}

/// Rejects with `reason` unless `holds`.
pub(crate) fn require(holds: bool, reason: RejectReason) -> Result<(), RejectReason> {
    if holds { Ok(()) } else { Err(reason) }
}

/// Like [`require`], with details that are only formatted for a rejection.
pub(crate) fn require_with(holds: bool, reason: RejectReason, detail: impl Display) -> Decided {
    if holds {
        Ok(())
    } else {
        Err(Rejection::new(reason, detail))
    }
}

/// Rejects an invalid field of the body. `wanted` names the field and its valid values.
pub(crate) fn require_field(valid: bool, expected: impl Display) -> Decided {
    require_with(valid, RejectReason::FieldOutOfRange, expected)
}
