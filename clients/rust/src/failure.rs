//! The error type of this crate and of the applications that use it.
//!
//! Handle an error by the [kind](Failure::kind), the [cause key](Failure::cause_key) and [`Failure::is_retryable`].
//! None of these depends on the message, which explains to a person what is wrong, where, and what to do next. A
//! message may repeat user input, so this module shortens very long lines.

use std::collections::BTreeSet;
use std::error::Error;
use std::fmt;
use std::sync::Arc;

use cairn_files::excerpt::bounded;
use cairn_ledger::entry::NotSigned;
use cairn_ledger::hash::Hash;
use cairn_proto::schema::Field;
use tonic::Code;
use tonic_types::StatusExt as _;

use crate::bad_lines::BadLines;
use crate::cause::{Cause, Intent};
use crate::cause_key::{self, HISTORY_CHANGED, NO_ANSWER, NODE_BEHIND, NOT_CERTIFIED, OLD_ANSWER};
use crate::remedy::Remedy;

/// Why an operation failed.
///
/// To add context, use [`Failure::during`] or [`Failure::map`], which keep all details. If you create a new failure
/// that only quotes the message of another failure, the details are lost.
#[derive(Debug, Clone)]
pub struct Failure(Box<Details>);

/// Boxed, because nearly every function returns a `Result` with a [`Failure`].
#[derive(Debug, Clone)]
struct Details {
    kind: FailureKind,
    /// The reason that a node, the rules or this crate gave.
    key: Option<String>,
    message: String,
    chinese: Option<String>,
    /// In the order in which they were added.
    causes: Vec<Cause>,
    remedies: Vec<Remedy>,
    bad_lines: Option<Arc<BadLines>>,
    source: Option<Arc<dyn Error + Send + Sync>>,
}

/// The category of a [`Failure`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureKind {
    /// An operation failed for a reason that no other kind covers.
    Failed,
    /// A node, or the ledger's rules, refused something. [`Failure::refused_for`] has the reason.
    Refused,
    /// The nodes did not give the result. Never treat this kind as a "no". After a write,
    /// [`Failure::is_outcome_unknown`] says whether the write may have taken effect.
    Unknown,
    /// The caller's request refers to something that does not exist, or contradicts itself.
    Usage,
    /// The object does not exist, is proven absent, or is not certified yet. Check [`Failure::is_retryable`] before
    /// you rely on it.
    NotFound,
    /// A gate rejected a pass.
    Rejected,
    /// A proof is invalid, or proves something else.
    InvalidProof,
    /// A certificate does not satisfy the quorum policy, or an entry lacks approvals.
    QuorumNotMet,
    /// Two certified headers contradict each other.
    Fork,
}

// Creating a failure.
impl Failure {
    fn new(kind: FailureKind, message: String) -> Failure {
        Failure(Box::new(Details {
            kind,
            key: None,
            message: bounded(message),
            chinese: None,
            causes: Vec::new(),
            remedies: Vec::new(),
            bad_lines: None,
            source: None,
        }))
    }

    /// A failure of the kind [`FailureKind::Refused`]. `reason` is a stable name such as `REDEMPTION_TWICE`, which
    /// the message should contain.
    pub fn refused(reason: impl Into<String>, message: impl Into<String>) -> Failure {
        Failure::new(FailureKind::Refused, message.into()).with_named_key(reason)
    }

    /// A failure of the kind [`FailureKind::Failed`].
    pub fn failed(message: impl Into<String>) -> Failure {
        Failure::new(FailureKind::Failed, message.into())
    }

    /// The failure for a caller that has not stated this intent. `effect` describes what the step would have done.
    pub fn needs(intent: Intent, effect: impl Into<String>) -> Failure {
        Failure::failed(effect).because(Cause::NeedsIntent(intent))
    }

    /// A failure of the kind [`FailureKind::Unknown`].
    pub fn unknown(message: impl Into<String>) -> Failure {
        Failure::new(FailureKind::Unknown, message.into())
    }

    /// A failure of the kind [`FailureKind::Usage`].
    pub fn usage(message: impl Into<String>) -> Failure {
        Failure::new(FailureKind::Usage, message.into())
    }

    /// A failure of the kind [`FailureKind::NotFound`].
    pub fn not_found(message: impl Into<String>) -> Failure {
        Failure::new(FailureKind::NotFound, message.into())
    }

    /// A failure of the kind [`FailureKind::Rejected`].
    pub fn rejected(message: impl Into<String>) -> Failure {
        Failure::new(FailureKind::Rejected, message.into())
    }

    /// A failure of the kind [`FailureKind::InvalidProof`].
    pub fn invalid_proof(message: impl Into<String>) -> Failure {
        Failure::new(FailureKind::InvalidProof, message.into())
    }

    /// A failure of the kind [`FailureKind::QuorumNotMet`].
    pub fn quorum_not_met(message: impl Into<String>) -> Failure {
        Failure::new(FailureKind::QuorumNotMet, message.into())
    }

    /// A failure of the kind [`FailureKind::Fork`].
    pub fn fork(message: impl Into<String>) -> Failure {
        Failure::new(FailureKind::Fork, message.into())
    }
}

// Reading a failure.
impl Failure {
    /// The category of the failure.
    pub fn kind(&self) -> FailureKind {
        self.0.kind
    }

    /// Whether a write may have taken effect, or still may. If false, the write has failed for good.
    pub fn is_outcome_unknown(&self) -> bool {
        self.causes().iter().any(is_undecided)
    }

    /// If the outcome is unknown, the ids of the entries that may be recorded.
    pub fn entry_ids(&self) -> &[Hash] {
        let ids = self.causes().iter().find_map(|cause| match cause {
            Cause::Undecided(ids) => Some(&ids[..]),
            _ => None,
        });
        ids.unwrap_or_default()
    }

    /// The stable name of the kind, or `UNKNOWN` for an unknown outcome. The kinds `Refused` and `Unknown` otherwise
    /// have the name `FAILED`.
    pub fn reason(&self) -> &'static str {
        if self.is_outcome_unknown() {
            return "UNKNOWN";
        }
        match self.kind() {
            FailureKind::Failed | FailureKind::Refused | FailureKind::Unknown => "FAILED",
            FailureKind::Usage => "USAGE",
            FailureKind::NotFound => "NOT_FOUND",
            FailureKind::Rejected => "REJECTED",
            FailureKind::InvalidProof => "INVALID_PROOF",
            FailureKind::QuorumNotMet => "QUORUM_NOT_MET",
            FailureKind::Fork => "FORK",
        }
    }

    /// The most specific stable name of the cause, such as `NOT_CERTIFIED`. A stale response takes precedence over
    /// every other cause, because a newer response might not have that cause.
    pub fn cause_key(&self) -> &str {
        let is_stale = |cause: &Cause| matches!(cause, Cause::OldAnswer(_));
        if self.causes().iter().any(is_stale) {
            return OLD_ANSWER;
        }
        match (self.0.key.as_deref(), self.kind()) {
            (Some(key), _) => key,
            (None, FailureKind::Unknown) => NO_ANSWER,
            (None, FailureKind::Fork) => HISTORY_CHANGED,
            (None, _) => {
                let key = self.causes().iter().find_map(cause_key::key_of);
                key.unwrap_or(self.reason())
            }
        }
    }

    /// Whether a node was caught with a false response, which a caller must not pass over.
    pub fn is_false_response(&self) -> bool {
        matches!(self.kind(), FailureKind::InvalidProof | FailureKind::Fork)
    }

    /// Whether a retry of the same call may succeed, because the nodes did not respond or were behind.
    pub fn is_retryable(&self) -> bool {
        let is_temporary =
            |cause: &Cause| matches!(cause, Cause::Undecided(_) | Cause::OldAnswer(_));
        self.kind() == FailureKind::Unknown
            || matches!(self.0.key.as_deref(), Some(NODE_BEHIND | NOT_CERTIFIED))
            || self.causes().iter().any(is_temporary)
    }

    /// The reason that the node or the ledger's rules gave, if they refused something.
    pub fn refused_for(&self) -> Option<&str> {
        let key = self.0.key.as_deref();
        key.filter(|_| self.kind() == FailureKind::Refused)
    }

    /// Whether a draft was refused because it is withdrawn, superseded, or older than a change of its subject.
    pub fn is_draft_outdated(&self) -> bool {
        matches!(
            self.refused_for(),
            Some(cause_key::DRAFT_OUTDATED | cause_key::DRAFT_WITHDRAWN)
        )
    }

    /// The last cause that was added, if there is one.
    pub fn cause(&self) -> Option<&Cause> {
        self.causes().last()
    }

    /// All causes, in the order in which they were added.
    pub fn causes(&self) -> &[Cause] {
        &self.0.causes
    }

    /// The steps that may help, in the order in which they were added.
    pub fn remedies(&self) -> &[Remedy] {
        &self.0.remedies
    }

    /// All bad lines, if the failure is the refusal of a list with bad lines.
    pub fn bad_lines(&self) -> Option<&BadLines> {
        self.0.bad_lines.as_deref()
    }

    /// The reason in Chinese, if [`Failure::in_chinese`] has added one.
    pub fn chinese(&self) -> Option<String> {
        self.0.chinese.clone()
    }
}

// Adding to a failure.
impl Failure {
    /// Prefixes the message with `what:`.
    pub fn during(self, what: &str) -> Failure {
        self.map(|message| format!("{what}: {message}"))
    }

    /// Changes the message, and keeps everything else.
    pub fn map(mut self, change: impl FnOnce(String) -> String) -> Failure {
        let message = std::mem::take(&mut self.0.message);
        let changed = match (self.kind(), message.split_once("\n  ")) {
            // The further lines describe one node each. Added text belongs to the summary before them.
            (FailureKind::Unknown, Some((summary, nodes))) => {
                format!("{}\n  {nodes}", change(summary.to_owned()))
            }
            _ => change(message),
        };
        self.0.message = bounded(changed);
        self
    }

    /// Changes the kind, and keeps the key, both messages and the source. The causes are dropped, because their
    /// remedies are for the old kind. An unknown outcome stays as it is.
    pub fn into_kind(mut self, kind: FailureKind) -> Failure {
        if !self.is_outcome_unknown() {
            self.0.kind = kind;
            self.0.causes.clear();
        }
        self
    }

    /// Marks the outcome of a write as unknown, and adds entries that may be recorded. The cause key stays, but the
    /// failure is no longer a refusal.
    pub fn undecided(mut self, entry_ids: impl IntoIterator<Item = Hash>) -> Failure {
        let known = self.entry_ids().iter().copied();
        let ids = BTreeSet::from_iter(known.chain(entry_ids));
        self.0.key = Some(self.cause_key().to_owned());
        self.0.kind = FailureKind::Unknown;
        self.0.causes.retain(|cause| !is_undecided(cause));
        self.because(Cause::Undecided(ids.into_iter().collect()))
    }

    /// The failure of a call with an idempotency key. If the nodes did not respond, the call cannot know what an
    /// earlier call with that key has recorded, so the outcome is unknown.
    pub fn in_repetition(self) -> Failure {
        if self.is_retryable() {
            self.undecided([])
        } else {
            self
        }
    }

    /// Removes a cause whose remedy does not apply to the caller.
    pub(crate) fn without(mut self, cause: &Cause) -> Failure {
        self.0.causes.retain(|other| other != cause);
        self
    }

    /// Adds a cause, for callers that know a remedy.
    pub fn because(mut self, cause: Cause) -> Failure {
        self.0.causes.push(cause);
        self
    }

    /// Adds a step that may help, if there is one.
    pub fn with_remedy(mut self, remedy: impl Into<Option<Remedy>>) -> Failure {
        self.0.remedies.extend(remedy.into());
        self
    }

    /// Adds all bad lines of the list that the message is about.
    pub fn with_bad_lines(mut self, bad_lines: BadLines) -> Failure {
        self.0.bad_lines = (bad_lines.count() > 0).then(|| Arc::new(bad_lines));
        self
    }

    /// Sets the [cause key](Failure::cause_key), and appends the key to the message.
    pub fn with_key(self, key: &str) -> Failure {
        self.map(|message| format!("{message} ({key})"))
            .with_named_key(key)
    }

    /// Like [`Failure::with_key`], for a message that contains the key already.
    pub(crate) fn with_named_key(mut self, key: impl Into<String>) -> Failure {
        self.0.key = Some(key.into());
        self
    }

    /// Sets the error that [`Error::source`] returns.
    pub(crate) fn with_source(mut self, source: impl Error + Send + Sync + 'static) -> Failure {
        self.0.source = Some(Arc::new(source));
        self
    }

    /// Sets the reason in Chinese: what is wrong, and what to do. That text mentions no flag and no command.
    pub fn in_chinese(mut self, zh: impl Into<String>) -> Failure {
        self.0.chinese = Some(bounded(zh.into()));
        self
    }

    /// Adds a Chinese message that identifies the invalid field, if the parser knows the field. The message uses the
    /// label and the help text that forms show.
    pub fn about_field(self, field: Option<&Field>) -> Failure {
        match field.map(|field| &field.label) {
            Some(label) => self.in_chinese(format!("“{}”填得不对。\n{}", label.zh, label.help)),
            None => self,
        }
    }
}

fn is_undecided(cause: &Cause) -> bool {
    matches!(cause, Cause::Undecided(_))
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.message)
    }
}

impl Error for Failure {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(self.0.source.as_deref()?)
    }
}

impl From<NotSigned> for Failure {
    fn from(error: NotSigned) -> Failure {
        let mut failure = Failure::failed(error.message);
        failure.0.chinese = error.chinese;
        failure.during("nothing was signed").because(Cause::NoToken)
    }
}

impl From<tonic::Status> for Failure {
    fn from(status: tonic::Status) -> Failure {
        let reason = status.get_details_error_info().map(|info| info.reason);
        let message = match &reason {
            Some(reason) => format!("{} ({reason})", status.message()),
            None => format!("{} ({:?})", status.message(), status.code()),
        };
        let failure = match (status.code(), reason) {
            (Code::NotFound, Some(reason))
                if reason.ends_with("_NOT_FOUND") || reason == "NOT_DRAWN" =>
            {
                Failure::not_found(message).with_named_key(reason)
            }
            (Code::NotFound, _) => Failure::not_found(message),
            (_, Some(reason)) if reason == "APPROVAL_MISSING" => {
                Failure::quorum_not_met(message).with_named_key(reason)
            }
            (_, Some(reason)) => Failure::refused(reason, message),
            (_, None) => Failure::failed(message),
        };
        failure.with_source(status)
    }
}

#[cfg(test)]
mod tests {
    use tonic_types::ErrorDetails;

    use super::*;

    fn uncertified(leaf: u32) -> Failure {
        Failure::not_found(format!("leaf {leaf} has no certificate"))
            .with_key(NOT_CERTIFIED)
            .in_chinese("尚未认证")
    }

    #[test]
    fn context_keeps_all_details() {
        let failure = uncertified(7).because(Cause::NoNode).during("case 17");
        assert_eq!(
            failure.to_string(),
            "case 17: leaf 7 has no certificate (NOT_CERTIFIED)"
        );
        let failure = failure.map(|_| "another message".to_owned());
        assert_eq!(failure.kind(), FailureKind::NotFound);
        assert_eq!(failure.cause(), Some(&Cause::NoNode));
        assert_eq!(failure.cause_key(), NOT_CERTIFIED);
        assert_eq!(failure.chinese().as_deref(), Some("尚未认证"));
        assert!(failure.is_retryable());
    }

    #[test]
    fn equal_messages_share_no_details() {
        let first = uncertified(7);
        for message in [first.to_string(), format!("case 17: {first}")] {
            let second = Failure::not_found(message);
            assert_eq!(second.cause_key(), "NOT_FOUND");
            assert_eq!(second.chinese(), None);
            assert!(!second.is_retryable());
            assert_ne!(second.in_chinese("没有找到").chinese(), first.chinese());
        }
    }

    #[test]
    fn a_stored_failure_keeps_its_key_however_many_others_follow() {
        let stored = uncertified(0);
        for leaf in 1..100_000 {
            assert!(uncertified(leaf).is_retryable());
        }
        assert_eq!(stored.cause_key(), NOT_CERTIFIED);
        assert_eq!(stored.chinese().as_deref(), Some("尚未认证"));
        assert!(stored.is_retryable());
    }

    #[test]
    fn another_kind_keeps_the_key_and_drops_the_causes() {
        let failure = uncertified(7).because(Cause::NoLottery);
        let failure = failure.into_kind(FailureKind::Failed);
        assert_eq!(failure.reason(), "FAILED");
        assert_eq!(failure.cause_key(), NOT_CERTIFIED);
        assert_eq!(failure.chinese().as_deref(), Some("尚未认证"));
        assert_eq!(failure.cause(), None);
        assert!(failure.is_retryable());
    }

    #[test]
    fn an_unknown_outcome_is_no_refusal_and_keeps_its_entries() {
        let [one, two] = [1, 2].map(|byte| Hash([byte; 32]));
        let failure = Failure::refused("ALLOWANCE_SPENT", "m").undecided([two]);
        let failure = failure.undecided([one, two]).into_kind(FailureKind::Failed);
        assert_eq!(failure.entry_ids(), [one, two]);
        assert_eq!((failure.reason(), failure.refused_for()), ("UNKNOWN", None));
        assert_eq!(failure.cause_key(), "ALLOWANCE_SPENT");
        assert!(!Failure::unknown("no response").is_outcome_unknown());
    }

    #[test]
    fn advice_stands_before_the_lines_of_the_nodes() {
        let failure = Failure::unknown("cause\n  a: down\n  b: down");
        let failure = failure.map(|message| format!("{message}; try again"));
        let expected = "cause; try again\n  a: down\n  b: down";
        assert_eq!(failure.to_string(), expected);
    }

    #[test]
    fn the_refusal_of_a_node_has_its_reason_and_its_status() {
        let details = ErrorDetails::with_error_info("ENTRY_EXPIRED", "cairn", []);
        let code = Code::FailedPrecondition;
        let status = tonic::Status::with_error_details(code, "too late", details);
        let failure = Failure::from(status).during("w");
        assert_eq!(failure.refused_for(), Some("ENTRY_EXPIRED"));
        assert_eq!(failure.reason(), "FAILED");
        assert_eq!(failure.to_string(), "w: too late (ENTRY_EXPIRED)");
        let source = failure.source().and_then(|source| source.downcast_ref());
        assert_eq!(source.map(tonic::Status::code), Some(code));
    }

    #[test]
    fn a_nodes_reason_stays_in_the_sentence() {
        let details = ErrorDetails::with_error_info("ENTRY_NOT_FOUND", "cairn", []);
        let status = tonic::Status::with_error_details(Code::NotFound, "no entry 7", details);
        let failure = Failure::from(status);
        assert_eq!(failure.kind(), FailureKind::NotFound);
        assert_eq!(failure.refused_for(), None);
        assert_eq!(failure.to_string(), "no entry 7 (ENTRY_NOT_FOUND)");
    }
}
