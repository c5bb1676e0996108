//! The reasons for which a submitted entry is not queued.

use cairn_proto::v1::RejectReason;

use crate::peers::quorum::Quorum;

const RULE_PREFIX: &str = "REJECT_REASON_";

/// Whether an entry is queued or recorded.
pub(crate) type Answer = Result<(), SubmitRejected>;

/// Why an entry was not queued. It may be submitted again later, to any node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SubmitRejected {
    /// Too few members answer. Submit the entry again later.
    #[error(
        "{0} now; the outcome is unknown, because this entry may still be recorded later; submit it again when more \
         members are running"
    )]
    NoQuorum(Quorum),
    /// No leader is known; an election takes about a second.
    #[error("no leader is known; try again in a second")]
    NoLeader,
    /// The leader, or this node, has too many entries waiting. Try again later.
    #[error("the queue is full; try again later")]
    QueueFull,
    /// Too many blocks are committed but not certified, because cosigning members are missing.
    #[error(
        "too many committed blocks are waiting for a certificate, because cosigning members are missing"
    )]
    TailTooLong,
    /// The leader did not answer, or refused the entry for a reason that this node cannot confirm. The
    /// entry stays pending; submitting it again is safe.
    #[error(
        "the leader did not respond, or gave a reason that this node cannot confirm; the entry may still be recorded, and submitting it again is safe"
    )]
    Unreachable,
    /// The leader's admission rejected the entry.
    #[error("the entry failed the leader's admission checks")]
    Invalid,
    /// An approval that the rules require is missing. A block would leave the entry out.
    #[error("an approval that the rules require is missing; add it and submit again")]
    ApprovalMissing,
    /// A key that signed belongs to no registered author. A block would leave the entry out.
    #[error(
        "a signing key does not belong to a registered author, or was replaced or revoked; sign with the current key (a draft keeps the old signature, so create a new draft), or have the members register its office: cairn author add"
    )]
    SignerUnknown,
    /// Somebody approved whose approval the rules do not require. A block would leave the entry
    /// out.
    #[error("the entry has an approval that the rules do not require; remove it")]
    ApprovalUnexpected,
    /// The author has used up its hourly quota. Blocks leave out its entries until the next full
    /// hour.
    #[error(
        "the author's hourly quota is used up (rejected entries count too); submit again after the next full hour"
    )]
    AllowanceSpent,
    /// The ledger's edition of the rules does not know the entry's kind, or one of its fields.
    #[error(
        "the ledger's edition of the rules does not support this entry's kind or one of its fields; remove the newer fields, or have the members change to a later edition: cairn rules propose"
    )]
    EditionTooEarly,
    /// After this change of members, too few of them would run to record and certify entries. Or too few run to
    /// certify it, and it would keep an absent one from recovering.
    #[error(
        "after this change of members, too few of them would run, and the ledger would stop. The change is also \
         refused if too few members are running to certify it, and it would block an absent member from recovering a \
         lost disk. To proceed, bring back the members that are down (cairn status; after a lost disk, cairn-node \
         recover), or let new nodes catch up first (prepare the change: docs/operate/members.md, Add a member)"
    )]
    TooFewMembersRun,
    /// A new node of the prepared change does not run, lacks blocks, or has not proved its keys and `raft_id`.
    #[error(
        "a new node of the prepared change has not caught up, or has not proved the keys and the raft_id that the change lists for it; start it, check it with cairn-node status, and submit again"
    )]
    NewMemberNotReady,
    /// The entry breaks a rule that the ledger's edition lacks, so a block would accept it.
    #[error("nodes refuse this entry, so it was not recorded")]
    Rule(RejectReason),
    /// This node has stopped taking part. Use another one.
    #[error("this node has stopped; use another node")]
    Stopped,
}

impl SubmitRejected {
    /// What a leader answers to a member that forwards entries.
    const ALL: [SubmitRejected; 13] = [
        SubmitRejected::NoLeader,
        SubmitRejected::QueueFull,
        SubmitRejected::TailTooLong,
        SubmitRejected::Unreachable,
        SubmitRejected::Invalid,
        SubmitRejected::ApprovalMissing,
        SubmitRejected::ApprovalUnexpected,
        SubmitRejected::SignerUnknown,
        SubmitRejected::AllowanceSpent,
        SubmitRejected::EditionTooEarly,
        SubmitRejected::TooFewMembersRun,
        SubmitRejected::NewMemberNotReady,
        SubmitRejected::Stopped,
    ];

    /// The reason as a stable identifier, for `google.rpc.ErrorInfo.reason` and between members.
    pub fn reason(&self) -> &'static str {
        match self {
            SubmitRejected::NoQuorum(_) => "NO_QUORUM",
            SubmitRejected::NoLeader => "NO_LEADER",
            SubmitRejected::QueueFull => "QUEUE_FULL",
            SubmitRejected::TailTooLong => "UNCERTIFIED_TAIL_TOO_LONG",
            SubmitRejected::Unreachable => "LEADER_UNREACHABLE",
            SubmitRejected::Invalid => "ENTRY_INVALID",
            SubmitRejected::ApprovalMissing => "APPROVAL_MISSING",
            SubmitRejected::ApprovalUnexpected => "APPROVAL_UNEXPECTED",
            SubmitRejected::SignerUnknown => "SIGNER_UNKNOWN",
            SubmitRejected::AllowanceSpent => "ALLOWANCE_SPENT",
            SubmitRejected::EditionTooEarly => "EDITION_TOO_EARLY",
            SubmitRejected::TooFewMembersRun => "TOO_FEW_MEMBERS_RUN",
            SubmitRejected::NewMemberNotReady => "NEW_MEMBER_NOT_READY",
            SubmitRejected::Rule(reason) => reason.as_str_name().trim_start_matches(RULE_PREFIX),
            SubmitRejected::Stopped => "NODE_STOPPED",
        }
    }

    /// Whether the reason concerns only this entry or its author, so that others can be queued.
    pub fn is_caused_by_entry(&self) -> bool {
        matches!(
            self,
            SubmitRejected::Invalid
                | SubmitRejected::ApprovalMissing
                | SubmitRejected::ApprovalUnexpected
                | SubmitRejected::SignerUnknown
                | SubmitRejected::AllowanceSpent
                | SubmitRejected::EditionTooEarly
                | SubmitRejected::TooFewMembersRun
                | SubmitRejected::NewMemberNotReady
                | SubmitRejected::Rule(_)
        )
    }

    pub(crate) fn from_reason(reason: &str) -> Result<(), SubmitRejected> {
        if reason.is_empty() {
            return Ok(());
        }
        let known = Self::ALL.into_iter().find(|r| r.reason() == reason);
        let rule = || RejectReason::from_str_name(&format!("{RULE_PREFIX}{reason}"));
        let known = known.or_else(|| rule().map(SubmitRejected::Rule));
        // The reason is unknown, because the leader has a later version. In any case, the entry is
        // not queued.
        Err(known.unwrap_or(SubmitRejected::Unreachable))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_travels_and_an_unknown_one_is_still_a_rejection() {
        let rule = SubmitRejected::Rule(RejectReason::MembershipKeyTaken);
        for rejected in SubmitRejected::ALL.into_iter().chain([rule]) {
            assert_eq!(
                SubmitRejected::from_reason(rejected.reason()),
                Err(rejected)
            );
        }
        assert_eq!(SubmitRejected::from_reason(""), Ok(()));
        assert!(SubmitRejected::from_reason("LATER_VERSION").is_err());
    }
}
