//! What programs need to know about a [`Failure`]: its cause as a key, and whether a retry can help.
//!
//! A key is the reason that a node or the rules gave, such as `NO_QUORUM` or `EVIDENCE_EXISTS`, or the name of
//! a [`Cause`], such as `WRONG_PIN`, or one of the constants here. Without any, it is [`Failure::reason`].
//!
//! Only `Failure::Refused` has a field for a reason, and the released variants cannot get one. The others
//! carry their key in parentheses in the first line of the message, where people see it too.

use crate::cause::Cause;
use crate::failure::Failure;

/// No node answered, and none gave a reason.
pub const NO_ANSWER: &str = "NO_ANSWER";
/// No node has a recent certificate, or one has less than was seen before.
pub const NODE_BEHIND: &str = "NODE_BEHIND";
/// It was not found in an old answer, and may exist by now.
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
            Failure::Unknown(message) => keys(message).next().unwrap_or(NO_ANSWER),
            Failure::Fork(_) => HISTORY_CHANGED,
            Failure::Failed(message)
            | Failure::NotFound(message)
            | Failure::InvalidProof(message)
            | Failure::QuorumNotMet(message) => {
                // These messages may quote titles and names, which can look like keys.
                let key = keys(message).find(|key| is_known(key));
                key.unwrap_or(self.reason())
            }
            Failure::Usage(_) | Failure::Rejected(_) => self.reason(),
            Failure::Caused { failure, cause } => match (failure.cause_key(), cause) {
                (_, Cause::OldAnswer(_)) if failure.is_absence() => OLD_ANSWER,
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
                Cause::Undecided(_) => true,
                Cause::OldAnswer(_) if failure.is_absence() => true,
                _ => failure.is_retryable(),
            },
            failure => matches!(failure.cause_key(), NODE_BEHIND | NOT_CERTIFIED),
        }
    }

    fn is_absence(&self) -> bool {
        matches!(self.kind(), Failure::NotFound(_))
    }
}

/// The words in capitals that stand in parentheses in the first line, the last one first.
fn keys(message: &str) -> impl Iterator<Item = &str> {
    let line = message.lines().next().unwrap_or_default();
    let inside = line.rmatch_indices('(').map(|(at, _)| &line[at + 1..]);
    let words = inside.filter_map(|rest| Some(rest.split_once(')')?.0));
    let is_capital = |byte: u8| byte.is_ascii_uppercase() || byte == b'_';
    words.filter(move |word| word.len() > 4 && word.bytes().all(is_capital))
}

fn is_known(key: &str) -> bool {
    let of_nodes = key.ends_with("_NOT_FOUND") || matches!(key, "NOT_DRAWN" | "APPROVAL_MISSING");
    of_nodes
        || matches!(
            key,
            NODE_BEHIND | NOT_CERTIFIED | HISTORY_CHANGED | WRONG_ANSWER
        )
}

/// None for a cause that only says where to look, or when.
fn key_of(cause: &Cause) -> Option<&'static str> {
    Some(match cause {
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
        Cause::WrongAnswer => WRONG_ANSWER,
        Cause::NoLottery => "LOTTERY_NOT_FOUND",
        Cause::StateOf(_) | Cause::OldAnswer(_) => return None,
        Cause::TwoLogs => HISTORY_CHANGED,
        Cause::OtherKind => "OTHER_KIND",
        Cause::OtherPurpose(_) => "OTHER_PURPOSE",
        Cause::Withheld => "BODY_WITHHELD",
        Cause::Erased => "BODY_ERASED",
        Cause::Awaited(_) => "APPROVAL_MISSING",
        Cause::RecordedAt(_) => "EVIDENCE_EXISTS",
        Cause::Guessed(_) => "ENCODING_GUESSED",
        Cause::Doubtful(_) => "LINES_DOUBTFUL",
        Cause::TierNumbers => "TIER_NUMBERS",
        Cause::NoTierColumn => "NO_TIER_COLUMN",
        Cause::NoToken => "NO_TOKEN",
        Cause::WrongPin => "WRONG_PIN",
        Cause::PinLocked => "PIN_LOCKED",
        Cause::Form(_) => "NOT_A_DRAFT",
    })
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
        let absent = || Failure::NotFound(text("no leaf 7 (ENTRY_NOT_FOUND)"));
        for (failure, key, is_retryable) in [
            (refused, "REDEMPTION_TWICE", false),
            (Failure::Unknown(text("silence")), NO_ANSWER, true),
            (
                Failure::Unknown(text("few (2 of 4) (NO_QUORUM)\n  b: (NO_LEADER)")),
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
                Failure::NotFound(text("m (NOT_CERTIFIED)")).because(undecided),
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
}
