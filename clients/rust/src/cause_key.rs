//! The stable names that [`Failure::cause_key`](crate::failure::Failure::cause_key) returns.
//!
//! A key is the reason that a node or the rules reported, such as `NO_QUORUM` or `EVIDENCE_EXISTS`, or the name of a
//! [`Cause`], such as `WRONG_PIN`, or one of the constants here. For any other failure, the key is the name of the
//! failure's kind.

use crate::cause::Cause;

pub use cairn_ledger::engine::outdated::{DRAFT_OUTDATED, DRAFT_WITHDRAWN};

/// No node answered, and none gave a reason.
pub(crate) const NO_ANSWER: &str = "NO_ANSWER";
/// No node has a recent certificate, or a node is behind a state that the session has already seen.
pub const NODE_BEHIND: &str = "NODE_BEHIND";
/// The response is stale: the newest certificate is too old to show the current state.
pub const OLD_ANSWER: &str = "OLD_ANSWER";
/// The entry is recorded, but not certified yet.
pub const NOT_CERTIFIED: &str = "NOT_CERTIFIED";
/// The entry was submitted, and has no outcome yet.
pub const UNDECIDED: &str = "UNDECIDED";
/// A certified block is not part of the ledger that nodes now serve. The cause is a fork, or a disaster recovery that
/// abandoned the block.
pub const HISTORY_CHANGED: &str = "HISTORY_CHANGED";
/// The application has closed the session, the watch or the stream.
pub const SESSION_CLOSED: &str = "SESSION_CLOSED";
/// The proof does not show which version of a name held at the requested time.
pub const VALUE_UNCERTAIN: &str = "VALUE_UNCERTAIN";
/// The name is deleted, or was deleted at the requested time.
pub const VALUE_DELETED: &str = "VALUE_DELETED";
/// The name has no version with the requested number.
pub const VERSION_NOT_FOUND: &str = "VERSION_NOT_FOUND";
/// A node's answer is false, or lacks its proof.
pub(crate) const WRONG_ANSWER: &str = "WRONG_ANSWER";

/// Makes the function and the list from one table, so that the list is complete.
macro_rules! keys {
    ($($cause:pat => $key:expr,)*) => {
        /// The keys that this crate gives, for tests of their translations.
        pub const ALL: &[&str] = &[NO_ANSWER, NODE_BEHIND, NOT_CERTIFIED, $($key),*];

        /// None for a cause that only says where to look.
        pub(crate) fn key_of(cause: &Cause) -> Option<&'static str> {
            match cause {
                $($cause => Some($key),)*
                Cause::NeedsIntent(intent) => Some(intent.key()),
                Cause::NotLinearizable | Cause::TooFewIndexes => None,
                Cause::StateOf(_) | Cause::Questions(_) | Cause::Conflict(_) => None,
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
    Cause::WaitingDrafts(_) => "DRAFT_WAITING",
    Cause::Incomplete => "INCOMPLETE",
}

#[cfg(test)]
mod tests {
    use cairn_ledger::hash::Hash;

    use super::*;
    use crate::failure::Failure;

    #[test]
    fn a_failure_names_its_cause_and_whether_a_retry_can_help() {
        let undecided = Cause::Undecided(vec![Hash::default()]);
        let refused = Failure::refused("REDEMPTION_TWICE", "m");
        let absent = || Failure::not_found("no leaf 7").with_key("ENTRY_NOT_FOUND");
        for (failure, key, is_retryable) in [
            (refused, "REDEMPTION_TWICE", false),
            (Failure::unknown("silence"), NO_ANSWER, true),
            (
                Failure::unknown("few (2 of 4)\n  b: (NO_LEADER)").with_key("NO_QUORUM"),
                "NO_QUORUM",
                true,
            ),
            (absent(), "ENTRY_NOT_FOUND", false),
            (absent().because(Cause::OldAnswer(1)), OLD_ANSWER, true),
            (
                Failure::not_found("m").because(undecided.clone()),
                UNDECIDED,
                true,
            ),
            (
                Failure::not_found("m")
                    .with_key(NOT_CERTIFIED)
                    .because(undecided),
                NOT_CERTIFIED,
                true,
            ),
            (Failure::not_found("no tier (FIRST)"), "NOT_FOUND", false),
            (Failure::fork("m"), HISTORY_CHANGED, false),
            (
                Failure::failed("m").because(Cause::WrongPin),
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
        let keyed = |text: String| Failure::not_found(text).with_key(NOT_CERTIFIED);
        let kinds: [fn(String) -> Failure; 7] = [
            Failure::failed,
            Failure::unknown,
            Failure::not_found,
            Failure::invalid_proof,
            Failure::quorum_not_met,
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
}
