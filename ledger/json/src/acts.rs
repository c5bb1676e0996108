//! Says which acts of an authority a saved response contains. The proof covers the whole log of acts, but a response
//! may have any part of that log, or none.

use cairn_ledger::apps::health_codes::code::ACTS_OF_NAMESPACE;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use serde::Serialize;

use crate::words;

/// The key of [`Acts`] among the facts of a proof.
pub const KEY: &str = "acts";

/// The acts in a verified response.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Acts {
    /// The number of acts in the authority's log.
    pub total: u64,
    /// Whether `listed` has all of them.
    pub is_complete: bool,
    /// Consecutive acts.
    pub listed: Vec<Act>,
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
    /// `None`: the file does not prove an authority's log. The caller has verified the file and the `range`.
    pub fn of(file: &v1::ProofFile, range: Option<&v1::ActRange>) -> Option<Acts> {
        let receipt = file
            .map_receipt
            .as_ref()
            .filter(|receipt| receipt.namespace == ACTS_OF_NAMESPACE)?;
        let log: v1::AuthorityLog = canonical::decode(&receipt.proof.as_ref()?.value).ok()?;
        let numbered = range
            .into_iter()
            .flat_map(|range| (range.first_index..).zip(&range.acts));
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
        Some(Acts {
            total: log.size,
            is_complete: listed.len() as u64 == log.size,
            listed,
        })
    }

    /// How much of the log the response contains, as a sentence.
    pub fn coverage(&self) -> String {
        let total = self.total;
        match (self.listed.first(), self.listed.last()) {
            _ if self.is_complete => {
                format!("complete: this file has all acts of the authority, which are {total}")
            }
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
