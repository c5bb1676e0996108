//! Why a step was not taken, for people who read Chinese or English.

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_office::language::Both;
use cairn_proto::v1::RejectReason;
use cairn_proto::{chinese, schema};

/// Why a step was not taken.
#[derive(Debug)]
pub enum DeskError {
    /// The desk's own explanation.
    Message(Both),
    /// A step of the office failed, or a node refused something.
    Failed(Failure),
}

impl From<Failure> for DeskError {
    fn from(failure: Failure) -> DeskError {
        DeskError::Failed(failure)
    }
}

impl DeskError {
    /// An explanation in both languages.
    pub fn message(zh: impl Into<String>, en: impl Into<String>) -> DeskError {
        DeskError::Message(Both::of(zh, en))
    }

    /// An address names a step that does not exist.
    pub fn unknown_step() -> DeskError {
        DeskError::message("没有这一步。", "There is no such step.")
    }

    /// The rules rejected an entry, or would do so.
    pub fn rejected(reason: RejectReason, detail: &str) -> DeskError {
        let name = reason.as_str_name();
        let name = name.trim_start_matches("REJECT_REASON_");
        DeskError::Failed(Failure::Refused {
            reason: name.to_owned(),
            message: format!("{name} {detail}"),
        })
    }

    /// What happened, in a sentence or two.
    pub fn headline(&self) -> Both {
        match self {
            DeskError::Message(message) => message.clone(),
            DeskError::Failed(failure) => headline(failure),
        }
    }

    /// Whether it is not known what happened, which is never a "no".
    pub fn is_unknown(&self) -> bool {
        match self {
            DeskError::Message(_) => false,
            DeskError::Failed(failure) => {
                matches!(failure.kind(), Failure::Unknown(_))
                    || matches!(failure.cause(), Some(Cause::Undecided(_) | Cause::NoNode))
            }
        }
    }

    /// The complete message, in English, if it says more than the headline.
    pub fn details(&self) -> Option<String> {
        match self {
            DeskError::Message(_) => None,
            DeskError::Failed(failure) => Some(failure.to_string()),
        }
    }
}

fn headline(failure: &Failure) -> Both {
    if let Some(Cause::Undecided(_)) = failure.cause() {
        return Both::of(
            "已经提交，但还不知道结果。请再试一次：同一条记录不会记两次。",
            "It was submitted, but the result is not known yet. Try again: the same entry is not recorded \
             twice.",
        );
    }
    match failure.cause() {
        Some(Cause::WrongPin) => {
            return Both::of(
                "PIN 码不对。没有签名。输错几次后，令牌会锁住。",
                "The PIN is wrong. Nothing was signed. After some wrong PINs, the token locks itself.",
            );
        }
        Some(Cause::PinLocked) => {
            return Both::of(
                "PIN 码输错太多次，令牌已锁住。请用令牌厂商的软件和 PUK 码解锁。",
                "The token is locked after too many wrong PINs. Unlock it with its manufacturer's software and PUK.",
            );
        }
        Some(Cause::NoToken) => {
            return Both::of(
                "令牌没有插好或没有回应。没有签名。请插好令牌，再试一次。",
                "The token is not plugged in, or does not answer. Nothing was signed. Plug it in, and try again.",
            );
        }
        _ => {}
    }
    match failure.kind() {
        Failure::Refused { reason, .. } => explain_refusal(reason),
        Failure::QuorumNotMet(_) => Both::of(
            "签名的机构不够，原因见下面。",
            "Too few institutions have signed. The reason is below.",
        ),
        Failure::Unknown(_) => Both::of(
            "节点没有回答，所以结果不明。请检查网络，再试一次。",
            "No node answered, so nothing is known. Check the connection, and try again.",
        ),
        Failure::InvalidProof(_) | Failure::Fork(_) => Both::of(
            "节点的回答没有通过核对，请不要相信它。请联系运维人员。",
            "A node's answer did not pass verification. Do not trust it, and tell your operator.",
        ),
        Failure::NotFound(_) => Both::of(
            "没有找到，或者还没有结果。说明见下面。",
            "It was not found, or there is no result yet. The reason is below.",
        ),
        Failure::Failed(_) | Failure::Usage(_) | Failure::Rejected(_) | Failure::Caused { .. } => {
            Both::of(
                "这一步没有完成，原因见下面。",
                "This step was not completed. The reason is below.",
            )
        }
    }
}

/// The explanation of a reject reason, or of another reason that a node gave.
fn explain_refusal(name: &str) -> Both {
    match RejectReason::from_str_name(&format!("REJECT_REASON_{name}")) {
        Some(reason) => {
            let value = schema::REJECT_REASON.value(reason as i32);
            let en = value.map_or("", |value| value.doc);
            Both::of(chinese::reject_reason(reason), en)
        }
        None => Both::of(
            "节点拒绝了这一步，原因见下面。",
            "A node refused this. The reason is below.",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rejection_is_explained_in_both_languages() {
        let refusal = DeskError::from(Failure::Refused {
            reason: "NOTICE_PERIOD".to_owned(),
            message: "too early".to_owned(),
        });
        let Both { zh, en } = refusal.headline();
        assert!(zh.contains("公示"), "{zh}");
        assert!(en.contains("public for as long"), "{en}");
        assert_eq!(refusal.details().as_deref(), Some("too early"));
        assert!(!refusal.is_unknown());
    }

    #[test]
    fn silence_is_unknown() {
        let silent = DeskError::from(Failure::Unknown("no answer".to_owned()));
        assert!(silent.is_unknown());
        assert!(silent.headline().en.contains("nothing is known"));
    }
}
