//! The result of an order. The proven state of the order contains the counts; rejected codes are
//! listed if the map still shows them.

use cairn_audit::code::states;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::submit::reject_reason;
use cairn_ledger::apps::health_codes::code::rules::changeable;
use cairn_ledger::apps::health_codes::code::{Rejected, rejected_root};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use serde::{Deserialize, Serialize};

use super::changes::Change;

/// The result of a complete order.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outcome {
    /// Leaf index of the order.
    pub leaf_index: u64,
    /// Height of the block that recorded the order.
    pub height: u64,
    /// When the order took effect.
    pub took_effect_ms: u64,
    /// Number of codes that the order changed.
    pub changed: u32,
    /// Number of codes that it did not change.
    pub rejected: u32,
    /// Root over the rejected codes, from the ledger. Empty if there are none.
    pub rejected_root: String,
    /// The rejected codes. None if codes were changed again since, so that the map no longer shows
    /// which ones were rejected.
    pub rejections: Option<Vec<Rejection>>,
}

/// A code that was not changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rejection {
    /// The code, in hex.
    pub code: String,
    /// The sequence number that the order expected.
    pub expected: u64,
    /// The present sequence number. None if the code was never issued.
    pub found: Option<u64>,
    /// The name of the reason, as in the formats.
    pub reason: String,
}

impl Outcome {
    /// Reads the result of a complete order, which has this state as of block `height`.
    pub(super) async fn of(
        session: &Session,
        id: Hash,
        changes: &[Change],
        state: &v1::OrderState,
        height: u64,
    ) -> Result<Outcome, Failure> {
        let effect = state.effect.as_ref().ok_or_else(|| {
            Failure::invalid_proof(format!("the order {id} is complete and not in effect"))
        })?;
        Ok(Outcome {
            leaf_index: state.leaf_index,
            height: session.entry_status(&id).await?.height,
            took_effect_ms: effect.timestamp_ms,
            changed: effect.changed,
            rejected: effect.rejected,
            rejected_root: hex::encode(&effect.rejected_root),
            rejections: rejections(session, id, changes, state, height).await?,
        })
    }
}

/// The rejected codes, if the present map still gives the recorded root.
async fn rejections(
    session: &Session,
    id: Hash,
    changes: &[Change],
    state: &v1::OrderState,
    height: u64,
) -> Result<Option<Vec<Rejection>>, Failure> {
    let Some(effect) = state.effect.as_ref().filter(|effect| effect.rejected > 0) else {
        return Ok(Some(Vec::new()));
    };
    let codes: Vec<[u8; 32]> = changes.iter().map(|(code, _)| *code).collect();
    let states = states::proven(session, &codes, height).await?;
    let region = state.order.as_ref().map_or("", |order| &order.region);
    let rejected = rejected_changes(changes, &states, region, &id);
    let root_matches = rejected_root(&rejected).0[..] == effect.rejected_root;
    let rejection = |rejected: Rejected| Rejection {
        code: hex::encode(rejected.code),
        expected: rejected.expected,
        found: rejected.found,
        reason: reject_reason(rejected.reason).to_owned(),
    };
    Ok(root_matches.then(|| rejected.into_iter().map(rejection).collect()))
}

/// The changes whose codes do not show this order, with the reason.
fn rejected_changes(
    changes: &[Change],
    states: &[Option<v1::CodeState>],
    region: &str,
    order_id: &Hash,
) -> Vec<Rejected> {
    let shows = |state: &v1::CodeState| state.order_id == order_id.0[..];
    let pairs = changes.iter().zip(states);
    let others = pairs.filter(|(_, state)| !state.as_ref().is_some_and(shows));
    let rejected = others.map(|(&(code, expected), state)| {
        // Only the mandate can have kept the order from a code that is as expected.
        changeable(region, &code, expected, state.clone())
            .err()
            .unwrap_or(Rejected {
                code,
                expected,
                found: Some(expected),
                reason: v1::RejectReason::OutsideMandate,
            })
    });
    rejected.collect()
}

#[cfg(test)]
mod tests {
    use cairn_proto::v1::RejectReason;

    use super::*;

    #[test]
    fn a_code_that_does_not_show_the_order_was_rejected_and_the_map_says_why() {
        let order_id = Hash([7; 32]);
        let state = |region: &str, sequence, order: Hash| {
            Some(v1::CodeState {
                region: region.to_owned(),
                sequence,
                order_id: order.to_bytes(),
                ..Default::default()
            })
        };
        let states = [
            state("suzhou", 2, order_id),
            None,
            state("nanjing", 1, Hash([8; 32])),
            state("suzhou", 5, Hash([8; 32])),
        ];
        let changes: Vec<Change> = (0..4).map(|n| ([n; 32], 1)).collect();
        let rejected = rejected_changes(&changes, &states, "suzhou", &order_id);
        let found: Vec<_> = rejected
            .iter()
            .map(|rejected| (rejected.code[0], rejected.found, rejected.reason))
            .collect();
        let expected = [
            (1, None, RejectReason::CodeUnknown),
            (2, Some(1), RejectReason::CodeOtherRegion),
            (3, Some(5), RejectReason::CodeStaleSequence),
        ];
        assert_eq!(found, expected);
    }
}
