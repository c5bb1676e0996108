//! The facts that a node adds to the fields of a response over HTTP.
//!
//! An application without a client library would otherwise have to decode the proof, and to work out for itself whether
//! a code has expired. For such an application, the facts are the node's claim.

use cairn_ledger::chain::Chain;
use cairn_ledger::verify::VerifiedValue;
use cairn_ledger::verify::facts::not_shown;
use cairn_proto::v1;
use serde::Serialize;

use crate::certificate::{CertificateFacts, ConsistencyFacts, NotShown};
use crate::code::CodeFacts;
use crate::kv::{NameFacts, PastFacts, RegisterFacts};
use crate::lottery::{ApplicantFacts, LotteryFacts};
use crate::map::{self, MapFacts, StoredValue};

/// A message whose JSON has further keys. The OpenAPI description lists the keys of `Facts` for that message.
pub trait WithFacts {
    /// The further keys.
    type Facts: Serialize;
}

macro_rules! with_facts {
    ($($message:ident: $facts:ty,)*) => {
        $(impl WithFacts for v1::$message {
            type Facts = $facts;
        })*

        /// The schema of each message's facts.
        #[cfg(test)]
        pub(crate) fn schemas(generator: &mut schemars::SchemaGenerator) -> Vec<(&'static str, schemars::Schema)> {
            vec![$((stringify!($message), <$facts as schemars::JsonSchema>::json_schema(generator)),)*]
        }
    };
}

with_facts! {
    GetValueResponse: NameAtNode,
    ListVersionsResponse: NameAtNode,
    GetPastValueResponse: PastFacts,
    GetMapProofResponse: MapFacts,
    GetStatusResponse: StatusFacts,
    BatchGetStatusResponse: BatchStatusFacts,
    ListOrdersResponse: AuthorityFacts,
    GetLotteryResponse: LotteryStateFacts,
    GetApplicantProofResponse: ApplicantFacts,
    GetConsistencyReceiptResponse: ConsistencyFacts,
    GetReceiptResponse: RegisterFacts,
    Entry: RegisterFacts,
    Outcome: RegisterFacts,
}

/// A name, and what the node knows about an id that is no author's.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct NameAtNode {
    /// The name.
    #[serde(flatten)]
    pub name: NameFacts,
    /// The id to query instead, if the request passed a later key of an author rather than the author's id.
    pub author_of_key: Option<String>,
}

/// The proven state of a health code.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct StatusFacts {
    /// The stored state.
    #[serde(flatten)]
    pub stored: StoredValue,
    /// What the state means now.
    #[serde(flatten)]
    pub code: CodeFacts,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
    /// What the proof does not show.
    pub not_shown: Vec<NotShown>,
}

impl StatusFacts {
    /// The facts for a reader at `now_ms`.
    pub fn of(value: &VerifiedValue, now_ms: u64) -> StatusFacts {
        StatusFacts {
            stored: StoredValue::of(value),
            code: map::code_facts(value, now_ms),
            certificate: CertificateFacts::of(&value.checkpoint),
            not_shown: NotShown::all(&not_shown::of_value(value)),
        }
    }
}

/// The status of several health codes.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct BatchStatusFacts {
    /// One item for each health code, in the order of the request.
    pub codes: Vec<CodeFacts>,
    /// The certificate of the proofs.
    pub certificate: CertificateFacts,
}

/// What an empty list of acts does not show.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct AuthorityFacts {
    /// False if the id does not belong to an authority. The empty list then proves nothing about that author's entries.
    pub is_authority: bool,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
}

/// What a lottery's state means. The response has the state already, which may be long.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LotteryStateFacts {
    /// Absent if there is no such lottery.
    #[serde(flatten)]
    pub lottery: Option<LotteryFacts>,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
    /// What the proof does not show.
    pub not_shown: Vec<NotShown>,
}

impl LotteryStateFacts {
    /// The facts of a verified state, or of its absence.
    pub fn of(chain: &Chain, value: &VerifiedValue) -> LotteryStateFacts {
        let (lottery, not_shown) = map::lottery_and_limits(chain, value);
        LotteryStateFacts {
            lottery,
            certificate: CertificateFacts::of(&value.checkpoint),
            not_shown,
        }
    }
}
