//! What programs need to know about a [`Failure`]: its cause as a key, and whether a retry can help.
//!
//! A key is the reason that a node or the rules gave, such as `NO_QUORUM` or `EVIDENCE_EXISTS`, or the name of
//! a [`Cause`], such as `WRONG_PIN`, or one of the constants here. Without any, it is [`Failure::reason`].
//!
//! A key that a message quotes sets nothing. Only `Failure::Refused` has a field for it. The keys of other failures
//! are kept beside them, for some ten thousand recent ones, so ask for the key when a failure arrives. A message
//! that ends with the whole message of such a failure, as in `format!("case 17: {failure}")`, has its key.

use crate::annotations;
use crate::cause::Cause;
use crate::failure::Failure;

/// No node answered, and none gave a reason.
pub const NO_ANSWER: &str = "NO_ANSWER";
/// No node has a recent certificate, or one has less than was seen before.
pub const NODE_BEHIND: &str = "NODE_BEHIND";
/// The newest certificate is too old to say what holds now.
pub const OLD_ANSWER: &str = "OLD_ANSWER";
/// The entry is recorded, and its certificate is missing.
pub const NOT_CERTIFIED: &str = "NOT_CERTIFIED";
/// The entry was submitted, and is in no block yet.
pub const UNDECIDED: &str = "UNDECIDED";
/// A certified block is not part of the ledger that nodes show now: a fork, or a restart that abandoned it.
pub const HISTORY_CHANGED: &str = "HISTORY_CHANGED";
/// A node's answer is false, or lacks its proof.
pub(crate) const WRONG_ANSWER: &str = "WRONG_ANSWER";

impl Failure {
    /// The most specific stable name of the cause. [`Failure::reason`] tells only the kind of failure.
    pub fn cause_key(&self) -> &str {
        match self {
            Failure::Refused { reason, .. } => reason,
            Failure::Unknown(message) => annotated_key(message).unwrap_or(NO_ANSWER),
            Failure::Fork(_) => HISTORY_CHANGED,
            Failure::Failed(message)
            | Failure::NotFound(message)
            | Failure::InvalidProof(message)
            | Failure::QuorumNotMet(message) => annotated_key(message).unwrap_or(self.reason()),
            Failure::Usage(_) | Failure::Rejected(_) => self.reason(),
            Failure::Caused { failure, cause } => match (failure.cause_key(), cause) {
                (_, Cause::OldAnswer(_)) => OLD_ANSWER,
                (key, _) if key != failure.reason() => key,
                (key, cause) => key_of(cause).unwrap_or(key),
            },
        }
    }

    /// Whether the same call may succeed later without any change, because nodes did not answer or were
    /// behind.
    pub fn is_retryable(&self) -> bool {
        match self {
            Failure::Unknown(_) => true,
            Failure::Caused { failure, cause } => match cause {
                Cause::Undecided(_) | Cause::OldAnswer(_) => true,
                _ => failure.is_retryable(),
            },
            failure => matches!(failure.cause_key(), NODE_BEHIND | NOT_CERTIFIED),
        }
    }
}

/// The key that [`Failure::with_key`] gave to this message.
fn annotated_key(message: &str) -> Option<&str> {
    let key = annotations::of(message).key?;
    // Callers get a text that lives as long as the failure.
    message.matches(&*key).next()
}

/// Makes the function and the list from one table, so that the list is complete.
macro_rules! keys {
    ($($cause:pat => $key:expr,)*) => {
        /// The keys that this crate gives, for tests of their translations.
        #[doc(hidden)]
        pub const ALL: &[&str] = &[NO_ANSWER, NODE_BEHIND, NOT_CERTIFIED, $($key),*];

        /// None for a cause that only says where to look.
        fn key_of(cause: &Cause) -> Option<&'static str> {
            match cause {
                $($cause => Some($key),)*
                Cause::NeedsIntent(intent) => Some(intent.key),
                Cause::StateOf(_) => None,
            }
        }
    };
}

keys! {
    Cause::NoNode => "NO_NODE",
    Cause::NoAuthority => "NO_CA_CERTIFICATE",
    Cause::NoClientCertificate => "NO_CLIENT_CERTIFICATE",
    Cause::NoClientKey => "NO_CLIENT_KEY",
    Cause::Untrusted => "CERTIFICATE_UNTRUSTED",
    Cause::BadCertificate => "CERTIFICATE_INVALID",
    Cause::NoTls => "NO_TLS",
    Cause::OnlyTls => "ONLY_TLS",
    Cause::OtherLedger => "OTHER_LEDGER",
    Cause::Undecided(_) => UNDECIDED,
    Cause::OldAnswer(_) => OLD_ANSWER,
    Cause::WrongAnswer => WRONG_ANSWER,
    Cause::NoLottery => "LOTTERY_NOT_FOUND",
    Cause::TwoLogs => HISTORY_CHANGED,
    Cause::OtherKind => "OTHER_KIND",
    Cause::OtherPurpose(_) => "OTHER_PURPOSE",
    Cause::Withheld => "BODY_WITHHELD",
    Cause::Erased => "BODY_ERASED",
    Cause::Awaited(_) => "APPROVAL_MISSING",
    Cause::RecordedAt(_) => "EVIDENCE_EXISTS",
    Cause::Encoding => "ENCODING_INVALID",
    Cause::Doubtful(_) => "LINES_DOUBTFUL",
    Cause::TierNumbers => "TIER_NUMBERS",
    Cause::NoTierColumn => "NO_TIER_COLUMN",
    Cause::NoToken => "NO_TOKEN",
    Cause::WrongPin => "WRONG_PIN",
    Cause::PinLocked => "PIN_LOCKED",
    Cause::Form(_) => "NOT_A_DRAFT",
    Cause::Incomplete => "INCOMPLETE",
}

#[cfg(test)]
mod tests {
    use cairn_ledger::hash::Hash;

    use super::*;

    #[test]
    fn a_failure_names_its_cause_and_whether_a_retry_can_help() {
        let text = str::to_owned;
        let undecided = Cause::Undecided(Hash::default());
        let refused = Failure::Refused {
            reason: text("REDEMPTION_TWICE"),
            message: text("m"),
        };
        let absent = || Failure::NotFound(text("no leaf 7")).with_key("ENTRY_NOT_FOUND");
        for (failure, key, is_retryable) in [
            (refused, "REDEMPTION_TWICE", false),
            (Failure::Unknown(text("silence")), NO_ANSWER, true),
            (
                Failure::Unknown(text("few (2 of 4)\n  b: (NO_LEADER)")).with_key("NO_QUORUM"),
                "NO_QUORUM",
                true,
            ),
            (absent(), "ENTRY_NOT_FOUND", false),
            (absent().because(Cause::OldAnswer(1)), OLD_ANSWER, true),
            (
                Failure::NotFound(text("m")).because(undecided.clone()),
                UNDECIDED,
                true,
            ),
            (
                Failure::NotFound(text("m"))
                    .with_key(NOT_CERTIFIED)
                    .because(undecided),
                NOT_CERTIFIED,
                true,
            ),
            (
                Failure::NotFound(text("no tier (FIRST)")),
                "NOT_FOUND",
                false,
            ),
            (Failure::Fork(text("m")), HISTORY_CHANGED, false),
            (
                Failure::Failed(text("m")).because(Cause::WrongPin),
                "WRONG_PIN",
                false,
            ),
        ] {
            let failure = failure.during("asking");
            let found = (failure.cause_key(), failure.is_retryable());
            assert_eq!(found, (key, is_retryable), "{failure}");
        }
    }

    #[test]
    fn no_text_sets_or_hides_a_cause() {
        let of_node = |text| Failure::from(tonic::Status::not_found(text));
        let keyed = |text| Failure::NotFound(text).with_key(NOT_CERTIFIED);
        let kinds: [fn(String) -> Failure; 7] = [
            Failure::Failed,
            Failure::Unknown,
            Failure::NotFound,
            Failure::InvalidProof,
            Failure::QuorumNotMet,
            of_node,
            keyed,
        ];
        let cause = |it: Failure| (it.cause_key().to_owned(), it.is_retryable());
        let texts = ALL
            .iter()
            .flat_map(|key| [format!("title ({key})"), format!("({key})\n  cell")]);
        for text in texts {
            for kind in kinds {
                let plain = || kind("plain".to_owned());
                let appended = plain().map(|message| format!("{message}: {text}"));
                for failure in [kind(text.clone()), plain().during(&text), appended] {
                    assert_eq!(cause(failure), cause(plain()), "{text}");
                }
            }
        }
    }

    #[test]
    fn a_program_may_put_its_own_context_before_a_message() {
        let inner = Failure::NotFound("leaf 17 has no certificate".to_owned());
        let inner = inner.with_key(NOT_CERTIFIED).in_chinese("尚未认证");
        for context in ["case 17: ", "batch 2: case 17 - ", "案件："] {
            let outer = Failure::Failed(format!("{context}{inner}"));
            assert_eq!(outer.cause_key(), NOT_CERTIFIED, "{outer}");
            assert_eq!(outer.chinese(), inner.chinese());
            assert!(outer.in_chinese("请稍后再试").is_retryable());
        }
        for message in [
            format!("cannot read {inner}.csv"),
            format!("two nodes failed\n  b: {inner}"),
            "cannot read certificate (NOT_CERTIFIED)".to_owned(),
        ] {
            assert_eq!(Failure::Failed(message).cause_key(), "FAILED");
        }
    }
}
