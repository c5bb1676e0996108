//! The ways an operation can fail, each with a stable reason.
//!
//! Programs use the reason. The message tells people what is wrong, where, and what to do next.

use cairn_ledger::entry::NotSigned;
use tonic::Code;
use tonic_types::StatusExt as _;

use crate::annotations::{self, Annotations};
use crate::cause::{Cause, Intent};

/// Why an operation failed.
///
/// Match on [`Failure::kind`], because [`Failure::Caused`] can wrap every other variant. Ask
/// [`Failure::is_retryable`] before you rely on a `NotFound`: the entry may still be pending.
#[derive(Debug, thiserror::Error)]
#[doc(alias = "Error")]
pub enum Failure {
    /// An operation failed, or a rule rejected an entry.
    #[error("{0}")]
    Failed(String),
    /// A node, or the ledger's rules, refused something for a reason that has a stable name. Programs
    /// see it as `Failed`.
    #[error("{message}")]
    Refused {
        /// The name of the reason, such as `REDEMPTION_TWICE`.
        reason: String,
        /// The message, which contains the name.
        message: String,
    },
    /// No node answered, so the answer is unknown. It is never a "no". Programs see it as `Failed`.
    #[error("{0}")]
    Unknown(String),
    /// The caller asked for something that does not exist or contradicts itself.
    #[error("{0}")]
    Usage(String),
    /// The object does not exist, is proven absent, or is not committed yet.
    #[error("{0}")]
    NotFound(String),
    /// A gate rejected a pass.
    #[error("{0}")]
    Rejected(String),
    /// A proof is invalid, or proves something else.
    #[error("{0}")]
    InvalidProof(String),
    /// A certificate does not satisfy the quorum policy, or an entry lacks approvals.
    #[error("{0}")]
    QuorumNotMet(String),
    /// Two certified headers contradict each other.
    #[error("{0}")]
    Fork(String),
    /// Any of the above, with a cause for which the caller may know a remedy.
    #[error("{failure}")]
    Caused {
        /// What failed.
        failure: Box<Failure>,
        /// The cause.
        cause: Cause,
    },
}

impl Intent {
    /// The failure for a caller that has not stated this intent. `effect` says what the step would have done.
    pub fn refusal(self, effect: impl Into<String>) -> Failure {
        Failure::Failed(effect.into()).because(Cause::NeedsIntent(self))
    }
}

impl Failure {
    /// The failure without its causes, to tell kinds apart.
    pub fn kind(&self) -> &Failure {
        match self {
            Failure::Caused { failure, .. } => failure.kind(),
            failure => failure,
        }
    }

    /// A stable name that programs can compare.
    pub fn reason(&self) -> &'static str {
        match self {
            Failure::Failed(_) | Failure::Refused { .. } | Failure::Unknown(_) => "FAILED",
            Failure::Usage(_) => "USAGE",
            Failure::NotFound(_) => "NOT_FOUND",
            Failure::Rejected(_) => "REJECTED",
            Failure::InvalidProof(_) => "INVALID_PROOF",
            Failure::QuorumNotMet(_) => "QUORUM_NOT_MET",
            Failure::Fork(_) => "FORK",
            Failure::Caused { failure, .. } => failure.reason(),
        }
    }

    /// Adds the cause, for callers that know a remedy.
    pub fn because(self, cause: Cause) -> Failure {
        let failure = Box::new(self);
        Failure::Caused { failure, cause }
    }

    /// The last cause that was added, if there is one.
    pub fn cause(&self) -> Option<&Cause> {
        match self {
            Failure::Caused { cause, .. } => Some(cause),
            _ => None,
        }
    }

    /// The name of the reason that the node or the ledger's rules gave, if they refused something.
    #[doc(alias = "reject_reason")]
    pub fn refused_for(&self) -> Option<&str> {
        match self.kind() {
            Failure::Refused { reason, .. } => Some(reason),
            _ => None,
        }
    }

    /// Prefixes the message with `what:`.
    pub fn during(self, what: &str) -> Failure {
        self.map(|message| format!("{what}: {message}"))
    }

    /// Makes `key` the [cause](Failure::cause_key), and appends it to the message for people.
    #[doc(hidden)]
    pub fn with_key(self, key: &str) -> Failure {
        self.map(|message| format!("{message} ({key})"))
            .with_named_key(key)
    }

    /// Like [`Self::with_key`], for a message that names the key already.
    pub(crate) fn with_named_key(self, key: &str) -> Failure {
        annotations::update(&self.to_string(), |it| it.key = Some(key.into()));
        self
    }

    /// Adds the marks that the released `Asked::by` of `cairn-office` reads. Anything new is a [`Cause`].
    #[doc(hidden)]
    pub fn with_tags(self, tags: &[&'static str]) -> Failure {
        annotations::add(
            &self.to_string(),
            Annotations {
                tags: tags.to_vec(),
                ..Annotations::default()
            },
        );
        self
    }

    /// Whether [`Self::with_tags`] has added this mark.
    #[doc(hidden)]
    pub fn has_tag(&self, tag: &'static str) -> bool {
        annotations::of(&self.to_string()).tags.contains(&tag)
    }

    /// Changes the message, and keeps the kind of failure and its cause.
    pub fn map(self, with: impl FnOnce(String) -> String) -> Failure {
        let known = annotations::of(&self.to_string());
        let changed = self.map_message(with);
        annotations::add(&changed.to_string(), known);
        changed
    }

    fn map_message(self, with: impl FnOnce(String) -> String) -> Failure {
        match self {
            Failure::Failed(message) => Failure::Failed(with(message)),
            Failure::Refused { reason, message } => Failure::Refused {
                reason,
                message: with(message),
            },
            // What is added belongs to the cause in the first line, not to the last node.
            Failure::Unknown(message) => Failure::Unknown(match message.split_once("\n  ") {
                Some((cause, nodes)) => format!("{}\n  {nodes}", with(cause.to_owned())),
                None => with(message),
            }),
            Failure::Usage(message) => Failure::Usage(with(message)),
            Failure::NotFound(message) => Failure::NotFound(with(message)),
            Failure::Rejected(message) => Failure::Rejected(with(message)),
            Failure::InvalidProof(message) => Failure::InvalidProof(with(message)),
            Failure::QuorumNotMet(message) => Failure::QuorumNotMet(with(message)),
            Failure::Fork(message) => Failure::Fork(with(message)),
            Failure::Caused { failure, cause } => failure.map_message(with).because(cause),
        }
    }
}

impl From<NotSigned> for Failure {
    fn from(error: NotSigned) -> Failure {
        Failure::Failed(error.0)
            .during("nothing was signed")
            .because(Cause::NoToken)
    }
}

impl From<tonic::Status> for Failure {
    fn from(status: tonic::Status) -> Failure {
        let reason = status.get_details_error_info().map(|info| info.reason);
        let message = match &reason {
            Some(reason) => format!("{} ({reason})", status.message()),
            None => format!("{} ({:?})", status.message(), status.code()),
        };
        match (status.code(), reason) {
            (Code::NotFound, Some(reason))
                if reason.ends_with("_NOT_FOUND") || reason == "NOT_DRAWN" =>
            {
                Failure::NotFound(message).with_named_key(&reason)
            }
            (Code::NotFound, _) => Failure::NotFound(message),
            (_, Some(reason)) if reason == "APPROVAL_MISSING" => {
                Failure::QuorumNotMet(message).with_named_key(&reason)
            }
            (_, Some(reason)) => Failure::Refused { reason, message },
            (_, None) => Failure::Failed(message),
        }
    }
}

#[cfg(test)]
mod tests {
    use tonic_types::ErrorDetails;

    use super::*;

    #[test]
    fn a_failure_keeps_its_kind_when_its_message_changes() {
        let failure = Failure::Fork("m".into()).during("w");
        assert_eq!(
            (failure.reason(), &failure.to_string()[..]),
            ("FORK", "w: m")
        );
        let failure = Failure::NotFound("m".into()).because(Cause::NoNode);
        let failure = failure.during("w");
        assert_eq!(failure.cause(), Some(&Cause::NoNode));
        assert_eq!(failure.reason(), "NOT_FOUND");
        assert!(matches!(failure.kind(), Failure::NotFound(_)));
        assert_eq!(failure.to_string(), "w: m");
    }

    #[test]
    fn advice_stands_before_the_lines_of_the_nodes() {
        let failure = Failure::Unknown("cause\n  a: down\n  b: down".into());
        let failure = failure.map(|message| format!("{message}; try again"));
        let expected = "cause; try again\n  a: down\n  b: down";
        assert_eq!(failure.to_string(), expected);
    }

    #[test]
    fn a_reason_is_a_value_and_stays_one_when_the_message_changes() {
        let details = ErrorDetails::with_error_info("ENTRY_EXPIRED", "cairn", []);
        let code = Code::FailedPrecondition;
        let status = tonic::Status::with_error_details(code, "too late", details);
        let failure = Failure::from(status).during("w");
        assert_eq!(failure.refused_for(), Some("ENTRY_EXPIRED"));
        assert_eq!(failure.reason(), "FAILED");
        assert_eq!(failure.to_string(), "w: too late (ENTRY_EXPIRED)");
    }

    #[test]
    fn a_nodes_reason_stays_in_the_sentence() {
        let details = ErrorDetails::with_error_info("ENTRY_NOT_FOUND", "cairn", []);
        let status = tonic::Status::with_error_details(Code::NotFound, "no entry 7", details);
        let failure = Failure::from(status);
        assert!(matches!(failure, Failure::NotFound(_)));
        assert_eq!(failure.to_string(), "no entry 7 (ENTRY_NOT_FOUND)");
    }
}
