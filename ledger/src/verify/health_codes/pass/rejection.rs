//! Reasons why a pass is rejected: a sentence for people, and a stable name for programs.

use std::ops::RangeInclusive;

use cairn_proto::v1::CodeStatus;

use super::DecodeError;
use super::certify::{UncertifiedError, later_edition};
use crate::chain::ChainTag;
use crate::encoding::duration;
use crate::hash::Hash;

/// Why a pass does not let through.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    /// Not a pass, or not read well.
    #[error(transparent)]
    Unreadable(#[from] DecodeError),
    /// The gate's own fault.
    #[error("the gate's trust file expired: update it")]
    TrustExpired {
        /// When, milliseconds since 1970.
        not_after_ms: u64,
    },
    /// Not of a ledger that counts here.
    #[error("the pass is of another ledger, {}…, which this gate does not recognise", hex::encode(.0))]
    OtherLedger(ChainTag),
    /// Recognised, but the trust file lacks its members.
    #[error(
        "the pass is of the ledger {0}, which the policy recognises, but the trust file does not hold its members: get one that does"
    )]
    NoMembers(Hash),
    /// Recognised once.
    #[error("the pass is of the ledger {chain_id}, whose recognition ended")]
    RecognitionEnded {
        /// The ledger.
        chain_id: Hash,
        /// When, milliseconds since 1970.
        until_ms: u64,
    },
    /// The gate follows the only region that has recognised the ledger, and that recognition has ended.
    #[error(
        "the pass is of the ledger {chain_id}, whose recognition by {region} ended. If the gate is not in {region}, \
         set `region` in its policy"
    )]
    InferredRecognitionEnded {
        /// The ledger.
        chain_id: Hash,
        /// The region that the gate has taken for its own.
        region: String,
    },
    /// The trust file has no recognition of the ledger by the gate's region.
    #[error(
        "the pass is of the ledger {chain_id}, and the trust file proves no recognition of that ledger by {}",
        .regions.join(" or ")
    )]
    NotRecognised {
        /// The ledger.
        chain_id: Hash,
        /// The regions that the policy follows.
        regions: Vec<String>,
    },
    /// Several regions have recognised the ledger, and the gate cannot tell which is its own.
    #[error(
        "the pass is of the ledger {chain_id}, and the gate does not know whether to follow {}: set `region` in its \
         policy",
        .candidates.join(" or ")
    )]
    RegionNeeded {
        /// The ledger.
        chain_id: Hash,
        /// The regions that may be the gate's own.
        candidates: Vec<String>,
    },
    /// Under no certificate that counts.
    #[error(transparent)]
    Uncertified(#[from] UncertifiedError),
    /// What every node would have rejected; the members are wrong.
    #[error("the pass does not prove a valid state of a health code: {0}")]
    NotAState(String),
    /// The gate's clock is behind, or the members' are ahead.
    #[error(
        "the gate's clock is {} behind the ledger: set the clock", duration::label(*.behind_ms)
    )]
    ClockBehind {
        /// How far the clock is behind, in milliseconds.
        behind_ms: u64,
    },
    /// Other regions are not asked for here.
    #[error("the pass is of the region {0}, which this gate does not accept")]
    Region(String),
    /// It may have changed since.
    #[error(
        "the pass is {} old, and at most {} are allowed: show a fresh one (or the gate's clock is ahead)",
        duration::label(*.age_ms), duration::label(*.max_age_ms)
    )]
    TooOld {
        /// The pass's age in milliseconds.
        age_ms: u64,
        /// What is allowed.
        max_age_ms: u64,
    },
    /// Not shown to belong to whoever shows it.
    #[error(transparent)]
    IdCard(#[from] IdCardError),
    /// Its time comes.
    #[error("the code is not valid yet")]
    NotYetValid {
        /// From when, milliseconds since 1970.
        from_ms: u64,
    },
    /// Its time is over.
    #[error("the code expired: its authority has to renew it, or issue a new one")]
    Expired {
        /// When, milliseconds since 1970.
        until_ms: u64,
    },
    /// The status lapsed, and what then holds does not pass.
    #[error("the status lapsed, and the code shows {} since", name(*.shows))]
    Lapsed {
        /// When, milliseconds since 1970.
        at_ms: u64,
        /// What it shows since.
        shows: CodeStatus,
    },
    /// Its status does not pass.
    #[error("the code shows {}", name(*.0))]
    Status(CodeStatus),
    /// Set by an order that a region does not recognise; what was before is not known here.
    #[error(
        "the status was set by the order {0}, which a region refuses to recognise: let a person decide, or specify the region in the gate policy"
    )]
    OrderRejected(Hash),
}

/// Why a pass and an ID card do not belong together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum IdCardError {
    /// The gate's person has to look.
    #[error("the gate's policy requires the ID card: enter its number")]
    NotGiven,
    /// Issued without one.
    #[error("the code was issued without a holder: no ID card can match it")]
    NoHolder,
    /// The holder left it out.
    #[error("the pass lacks the salt that opens its holder: show it with the salt")]
    NoSalt,
    /// Somebody else's, or a number mistyped.
    #[error("the ID card is not the holder's, or its number was mistyped")]
    Other,
}

impl Rejection {
    /// The changes of members for which a gate asks, by the epochs that they begin.
    pub fn changes_needed(&self) -> Option<RangeInclusive<u64>> {
        match self {
            Rejection::Uncertified(UncertifiedError::UnknownEpoch { epoch, known })
                if epoch > known =>
            {
                Some(known + 1..=*epoch)
            }
            _ => None,
        }
    }

    /// A name that programs may compare.
    pub fn reason(&self) -> &'static str {
        match self {
            Rejection::Unreadable(DecodeError::NotAPass) => "NOT_A_PASS",
            Rejection::Unreadable(DecodeError::Version(_)) => "UNKNOWN_VERSION",
            Rejection::Unreadable(_) => "DAMAGED",
            Rejection::TrustExpired { .. } => "TRUST_EXPIRED",
            Rejection::OtherLedger(_) | Rejection::NotRecognised { .. } => "OTHER_LEDGER",
            Rejection::NoMembers(_) => "NO_MEMBERS",
            Rejection::RecognitionEnded { .. } | Rejection::InferredRecognitionEnded { .. } => {
                "RECOGNITION_ENDED"
            }
            Rejection::RegionNeeded { .. } => "REGION_NEEDED",
            Rejection::Uncertified(UncertifiedError::UnknownEpoch { .. }) => "UNKNOWN_EPOCH",
            Rejection::Uncertified(UncertifiedError::QuorumNotMet(_)) => "QUORUM_NOT_MET",
            Rejection::Uncertified(UncertifiedError::Forged(error))
                if later_edition(error).is_some() =>
            {
                "UNKNOWN_VERSION"
            }
            Rejection::Uncertified(UncertifiedError::Forged(_) | UncertifiedError::NoChange) => {
                "FORGED"
            }
            Rejection::Uncertified(UncertifiedError::RemovedMembers { .. }) => "REMOVED_MEMBERS",
            Rejection::Uncertified(UncertifiedError::Forked { .. }) => "FORK",
            Rejection::NotAState(_) => "NOT_A_STATE",
            Rejection::ClockBehind { .. } => "CLOCK_BEHIND",
            Rejection::Region(_) => "REGION",
            Rejection::TooOld { .. } => "TOO_OLD",
            Rejection::IdCard(IdCardError::NotGiven) => "ID_CARD_NEEDED",
            Rejection::IdCard(_) => "ID_CARD",
            Rejection::NotYetValid { .. } => "NOT_YET_VALID",
            Rejection::Expired { .. } => "EXPIRED",
            Rejection::Lapsed { .. } => "LAPSED",
            Rejection::Status(_) => "STATUS",
            Rejection::OrderRejected(_) => "ORDER_REJECTED",
        }
    }
}

/// A status in words.
pub fn name(status: CodeStatus) -> &'static str {
    match status {
        CodeStatus::Unspecified => "no status",
        CodeStatus::Green => "green",
        CodeStatus::Yellow => "yellow",
        CodeStatus::Red => "red",
    }
}
