//! Says which acts of an authority a file contains. The proof covers the whole log of acts, but a file may
//! have any part of that log, or none.

use cairn_ledger::apps::health_codes::code::ACTS_OF_NAMESPACE;
use cairn_ledger::encoding::canonical;
use cairn_ledger::verify::{self, VerifiedActs, VerifiedValue, VerifyError};
use cairn_proto::v1;
use serde::Serialize;

use crate::words;

/// The key of [`Acts`] among the facts of a proof.
pub const KEY: &str = "acts";

/// The acts in a verified file.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Acts {
    /// The number of acts in the authority's log.
    pub total: u64,
    /// Whether `listed` has all of them.
    pub is_complete: bool,
    /// The period whose acts are all in `listed`. Null if the file proves no period.
    pub period: Option<ActsPeriod>,
    /// Consecutive acts. The first and the last one may be outside the period.
    pub listed: Vec<Act>,
}

/// A period of ledger time, in milliseconds since 1970.
#[derive(Debug, Clone, Copy, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ActsPeriod {
    /// The start, or 0 for the beginning of the ledger.
    pub from_ms: u64,
    /// The end (exclusive). Null if the period ends with the certificate.
    pub to_ms: Option<u64>,
}

/// One act.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "ActFacts"))]
pub struct Act {
    /// The position in the authority's log, from 0.
    pub index: u64,
    /// What happened, such as `ordered`.
    pub kind: String,
    /// The leaf of the entry that caused the act.
    pub leaf_index: u64,
    /// The ledger time of that entry.
    pub timestamp_ms: u64,
    /// The region's name.
    pub region: String,
    /// The id of the order, or empty.
    pub order_id: String,
    /// The reason of the order, or empty.
    pub reason: String,
    /// The number of health codes that the act concerns.
    pub codes: u32,
}

impl Acts {
    /// Verifies the `range` of a file whose map receipt proves `value`. `None`: the file is not about an authority's
    /// log.
    pub fn verify(
        value: &VerifiedValue,
        range: Option<&v1::ActRange>,
    ) -> Result<Option<Acts>, VerifyError> {
        if let Some(range) = range {
            return Ok(Some(Acts::of(&verify::acts(value, range)?)));
        }
        if value.namespace != ACTS_OF_NAMESPACE {
            return Ok(None);
        }
        let log = canonical::decode(&value.value.clone().unwrap_or_default());
        Ok(log.ok().map(|log: v1::AuthorityLog| Acts {
            total: log.size,
            is_complete: log.size == 0,
            period: None,
            listed: Vec::new(),
        }))
    }

    fn of(acts: &VerifiedActs<'_>) -> Acts {
        let numbered = (acts.range.first_index..).zip(&acts.range.acts);
        let listed = Vec::from_iter(numbered.map(|(index, act)| Act {
            index,
            kind: words::bare(act.kind().as_str_name(), "ACT_KIND_"),
            leaf_index: act.leaf_index,
            timestamp_ms: act.timestamp_ms,
            region: act.region.clone(),
            order_id: hex::encode(&act.order_id),
            reason: act.reason.clone(),
            codes: act.codes,
        }));
        let has_period = acts.to_ms.is_none_or(|to_ms| acts.from_ms < to_ms);
        Acts {
            total: acts.total,
            is_complete: listed.len() as u64 == acts.total,
            period: has_period.then_some(ActsPeriod {
                from_ms: acts.from_ms,
                to_ms: acts.to_ms,
            }),
            listed,
        }
    }

    /// How much of the log the file contains, as a sentence.
    pub fn coverage(&self) -> String {
        let total = self.total;
        match (self.listed.first(), self.listed.last()) {
            _ if self.is_complete => {
                format!("complete: this file has all acts of the authority, which are {total}")
            }
            (Some(first), Some(last)) if self.period.is_some() => format!(
                "complete only for the period below: this file has the acts {} to {} of {total}",
                first.index + 1,
                last.index + 1
            ),
            (Some(first), Some(last)) => format!(
                "NOT complete: this file has only the acts {} to {} of {total}",
                first.index + 1,
                last.index + 1
            ),
            _ => format!(
                "NOT complete: the authority has {total} acts, and this file has none of them"
            ),
        }
    }
}
