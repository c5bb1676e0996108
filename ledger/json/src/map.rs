//! The facts of a value in the map, and which message the map holds under a key.

use cairn_ledger::apps::health_codes::code;
use cairn_ledger::apps::{evidence, kv, lottery};
use cairn_ledger::chain::Chain;
use cairn_ledger::governance::{members, upgrade};
use cairn_ledger::runtime::{allowance, author_log, signers};
use cairn_ledger::verify::VerifiedValue;
use cairn_ledger::verify::facts::{self, not_shown};
use cairn_proto::schema::{Described as _, Schema};
use cairn_proto::v1;
use serde::Serialize;
use serde_json::Value;

use crate::certificate::{CertificateFacts, NotShown};
use crate::code::CodeFacts;
use crate::lottery::LotteryFacts;
use crate::write;

/// A verified value of the map or its absence, and what that means.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct MapFacts {
    /// The key and its value.
    #[serde(flatten)]
    pub stored: StoredValue,
    /// Present only for a health code.
    #[serde(flatten)]
    pub code: Option<CodeFacts>,
    /// Present only for a lottery.
    #[serde(flatten)]
    pub lottery: Option<LotteryFacts>,
    /// All states of a health code, if the proof has its history.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Vec<crate::AnyMessage>"))]
    pub states: Option<Vec<Value>>,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
    /// What the proof does not show.
    pub not_shown: Vec<NotShown>,
}

impl MapFacts {
    /// The facts for a reader at `now_ms`.
    pub fn of(chain: &Chain, value: &VerifiedValue, now_ms: u64) -> MapFacts {
        let (lottery, not_shown) = lottery_and_limits(chain, value);
        MapFacts {
            stored: StoredValue::of(value),
            code: (value.namespace == code::NAMESPACE).then(|| code_facts(value, now_ms)),
            lottery,
            states: None,
            certificate: CertificateFacts::of(&value.checkpoint),
            not_shown,
        }
    }

    /// Adds all verified states of a health code.
    pub fn with_history(self, states: &[v1::CodeState]) -> MapFacts {
        MapFacts {
            states: Some(states.iter().map(write::typed).collect()),
            not_shown: NotShown::all(&not_shown::of_code_history()),
            ..self
        }
    }
}

/// A key of the map, and its value as it is stored.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct StoredValue {
    /// The kind of the proof.
    #[cfg_attr(test, schemars(extend("enum" = ["map"])))]
    pub kind: &'static str,
    /// The namespace of the key.
    pub namespace: String,
    /// The key, in hex.
    pub key: String,
    /// The proven value: the stored message, or hex digits if the value is no message. Null if the key has no value.
    /// For a health code, read `effective_status`.
    #[cfg_attr(test, schemars(extend("type" = ["object", "string", "null"], "additionalProperties" = true)))]
    pub value: Option<Value>,
}

impl StoredValue {
    pub(crate) fn of(value: &VerifiedValue) -> StoredValue {
        let shown = |stored: &bytes::Bytes| {
            let schema = schema_of(&value.namespace, &value.key);
            let message = schema.and_then(|schema| write::message(schema, stored));
            message.unwrap_or_else(|| hex::encode(stored).into())
        };
        StoredValue {
            kind: "map",
            namespace: value.namespace.clone(),
            key: hex::encode(&value.key),
            value: value.value.as_ref().map(shown),
        }
    }
}

/// The facts of a lottery if the value is one, and what the value's proof does not show.
pub(crate) fn lottery_and_limits(
    chain: &Chain,
    value: &VerifiedValue,
) -> (Option<LotteryFacts>, Vec<NotShown>) {
    match facts::lottery(chain, value) {
        Some(lottery) => (
            Some(LotteryFacts::of(&lottery)),
            NotShown::all(&not_shown::of_lottery(&lottery)),
        ),
        None => (None, NotShown::all(&not_shown::of_value(value))),
    }
}

/// The status at `now_ms` of the health code that has this value.
pub fn code_facts(value: &VerifiedValue, now_ms: u64) -> CodeFacts {
    match facts::CodeFacts::of(value, now_ms) {
        Ok(facts) => CodeFacts::of(&value.key, facts.as_ref()),
        Err(_) => CodeFacts::unknown(&value.key),
    }
}

/// The message that the map holds under a key, as the table in `docs/spec/formats.md` says; `None` for
/// values that are none.
fn schema_of(namespace: &str, key: &[u8]) -> Option<&'static Schema> {
    Some(match namespace {
        signers::NAMESPACE => v1::Author::schema(),
        signers::KEY_NAMESPACE => v1::AuthorKey::schema(),
        members::NAMESPACE if key.is_empty() => v1::MembershipState::schema(),
        members::NAMESPACE => v1::MemberSet::schema(),
        members::PREPARED_NAMESPACE => v1::PreparedMembers::schema(),
        upgrade::NAMESPACE => v1::RulesChange::schema(),
        allowance::NAMESPACE => v1::AuthorHour::schema(),
        author_log::NAMESPACE if key.is_empty() => v1::AuthorLogStart::schema(),
        author_log::NAMESPACE => v1::AuthorLogPage::schema(),
        evidence::NAMESPACE => v1::EvidenceState::schema(),
        kv::NAMESPACE => v1::KvState::schema(),
        code::ERASED_NAMESPACE => v1::ErasedState::schema(),
        code::erasures::ERASED_KINDS_NAMESPACE => v1::ErasedKinds::schema(),
        lottery::NAMESPACE | lottery::BRIEF_NAMESPACE | lottery::ATTEMPT_NAMESPACE => {
            v1::LotteryState::schema()
        }
        lottery::CONTRIBUTING_NAMESPACE => v1::ContributingLotteries::schema(),
        lottery::OBJECTION_NAMESPACE => v1::ObjectionState::schema(),
        lottery::STANDING_NAMESPACE => v1::StandingObjections::schema(),
        lottery::PLACE_NAMESPACE => v1::PlaceState::schema(),
        lottery::REMOVED_NAMESPACE => v1::RemovedRow::schema(),
        lottery::UNCERTIFIED_NAMESPACE => v1::UncertifiedDraws::schema(),
        lottery::UNCONFIRMED_NAMESPACE => v1::UnconfirmedPeriods::schema(),
        lottery::UNIT_NAMESPACE => v1::UnitState::schema(),
        code::MANDATE_NAMESPACE => v1::MandateState::schema(),
        code::REGION_RULE_NAMESPACE => v1::RegionRuleState::schema(),
        code::NAMESPACE => v1::CodeState::schema(),
        code::ORDER_NAMESPACE => v1::OrderState::schema(),
        code::ACTS_OF_NAMESPACE => v1::AuthorityLog::schema(),
        code::COUNTER_NAMESPACE => v1::OrderCounter::schema(),
        code::APPEAL_NAMESPACE => v1::AppealState::schema(),
        code::RECOGNITION_NAMESPACE => v1::RecognitionState::schema(),
        code::ORDER_REJECTION_NAMESPACE => v1::OrderRejectionState::schema(),
        _ => return None,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// The table of `docs/spec/formats.md`.
    #[test]
    fn every_namespace_has_the_message_that_the_formats_name() {
        let formats = include_str!("../../../docs/spec/formats.md");
        let (_, table) = formats
            .split_once("| namespace | raw key | value |")
            .unwrap();
        let rows = table
            .lines()
            .skip(2)
            .take_while(|line| line.starts_with('|'));
        let mut seen = 0;
        for row in rows {
            let cells: Vec<&str> = row.split('|').map(str::trim).collect();
            let namespace = cells[1].trim_matches('`');
            let named = cells[3].split('`').skip(1).step_by(2).next();
            let named =
                named.filter(|name| !cells[3].contains("not a message") && !name.is_empty());
            let found = schema_of(namespace, b"").map(|schema| schema.name);
            assert_eq!(found, named, "{row}");
            seen += 1;
        }
        assert!(seen > 20);
    }
}
