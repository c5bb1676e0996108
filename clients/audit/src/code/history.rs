//! Fetches every change of one health code.
//!
//! The states are proven to be complete, and each order that changed the code is proven by the map.
//! This needs a node's auditor listener, because histories are restricted. The ledger does not know
//! who holds the code.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_client::authors;
use cairn_client::failure::Failure;
use cairn_client::session::{Session, code_client, rejected};
use cairn_ledger::apps::health_codes::code::{Cause, NAMESPACE, ORDER_NAMESPACE, history};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1;

use crate::code::states;

/// Maximum number of states that a node returns at once.
const PAGE: u32 = 1_000;

/// All states of a health code.
#[derive(Debug)]
pub struct History {
    /// The states, oldest first.
    pub states: Vec<v1::CodeState>,
    /// The orders that the states name, by id.
    pub orders: BTreeMap<Bytes, Order>,
    /// The checkpoint that certifies the newest state.
    pub checkpoint: CertifiedCheckpoint,
}

/// An order, proven by the map.
#[derive(Debug)]
pub struct Order {
    /// Its state.
    pub state: v1::OrderState,
    /// The name of its authority.
    pub authority_name: String,
}

/// Fetches the history of a code.
pub(crate) async fn history(session: &Session, code: &Hash) -> Result<History, Failure> {
    Ok(with_file(session, code).await?.0)
}

/// Like [`history`], with the proof file of all states.
pub async fn with_file(
    session: &Session,
    code: &Hash,
) -> Result<(History, v1::ProofFile), Failure> {
    let (checkpoint, states, file) = session.with_each_node(|| states_of(session, code)).await?;
    let mut orders = BTreeMap::new();
    for state in &states {
        let id = &state.order_id;
        if !id.is_empty() && !orders.contains_key(id) {
            orders.insert(id.clone(), order(session, id).await?);
        }
        if let (Cause::Order(_), Some(order)) = (Cause::of(state), orders.get(id)) {
            matches(state, order)?;
        }
    }
    let history = History {
        states,
        orders,
        checkpoint,
    };
    Ok((history, file))
}

async fn order(session: &Session, id: &Bytes) -> Result<Order, Failure> {
    let state = session.map_message(ORDER_NAMESPACE, id).await?;
    let state: v1::OrderState = state.ok_or_else(|| {
        let id = hex::encode(id);
        Failure::invalid_proof(format!(
            "the map has no order {id}, but the code refers to it"
        ))
    })?;
    Ok(Order {
        authority_name: authors::name(session, &state.authority).await?,
        state,
    })
}

/// Checks that an order made the change that the state says.
fn matches(state: &v1::CodeState, order: &Order) -> Result<(), Failure> {
    let effect = order.state.effect.as_ref();
    let took_effect = effect.map(|effect| effect.timestamp_ms);
    let ordered = order.state.order.as_ref().map(|order| order.status);
    if took_effect == Some(state.valid_from_ms) && ordered == Some(state.status) {
        return Ok(());
    }
    let (sequence, id) = (state.sequence, hex::encode(&state.order_id));
    Err(Failure::invalid_proof(format!(
        "state {sequence} of the code does not match the order {id}"
    )))
}

/// All states of the code, oldest first, the checkpoint that certifies the newest one, and their proof.
async fn states_of(
    session: &Session,
    code: &Hash,
) -> Result<(CertifiedCheckpoint, Vec<v1::CodeState>, v1::ProofFile), Failure> {
    let answer = page(session, code, 0).await?;
    let mut receipt = answer.receipt.unwrap_or_default();
    session
        .complete(&mut receipt.epoch_changes, receipt.checkpoint.as_ref())
        .await?;
    let value = verify::map_receipt(&session.chain, &receipt).map_err(rejected)?;
    let node = session.node();
    if value.namespace != NAMESPACE || value.key != code.0[..] {
        let message = format!("{node} proved a different key than the code");
        return Err(Failure::invalid_proof(message));
    }
    session.check_not_outdated(&value.checkpoint)?;
    let Some(bytes) = &value.value else {
        return Err(states::never_issued(code, &value.checkpoint));
    };
    let current = states::decode(code.as_bytes(), bytes)?;
    let (mut earlier, mut next) = (answer.earlier, answer.next_from_sequence);
    // The certified state gives the number of states, which limits the requests to a dishonest
    // node.
    while next != 0 && (earlier.len() as u64) < current.sequence {
        let more = page(session, code, next).await?;
        if more.earlier.is_empty() {
            break;
        }
        earlier.extend(more.earlier);
        next = more.next_from_sequence.min(next - 1);
    }
    let states = history::verify(&current, &earlier);
    let states = states.map_err(|error| {
        let failure = Failure::invalid_proof(error.to_string());
        failure.during(&format!("the history of code {code} by {node}"))
    })?;
    let file = v1::ProofFile {
        earlier_states: earlier,
        ..verify::map_file(&session.chain, receipt)
    };
    Ok((value.checkpoint, states, file))
}

async fn page(
    session: &Session,
    code: &Hash,
    from_sequence: u64,
) -> Result<v1::GetHistoryResponse, Failure> {
    let request = v1::GetHistoryRequest {
        code: code.to_bytes(),
        from_sequence,
        page_size: PAGE,
    };
    let min = session.min_tree_size().await?;
    let answer = session.retry("requesting a code's history", async |channel| {
        let response = code_client(channel).get_history(request.clone()).await?;
        let receipt = response.get_ref().receipt.as_ref();
        min.check(receipt.and_then(|receipt| receipt.checkpoint.as_ref()))?;
        Ok(response)
    });
    Ok(answer.await?.into_inner())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_with_another_time_or_status_did_not_make_a_change() {
        let order = Order {
            state: v1::OrderState {
                order: Some(v1::StatusOrder {
                    status: v1::CodeStatus::Yellow.into(),
                    ..Default::default()
                }),
                effect: Some(v1::OrderEffect {
                    timestamp_ms: 2_000,
                    ..Default::default()
                }),
                ..Default::default()
            },
            authority_name: String::new(),
        };
        let state = |status: v1::CodeStatus, valid_from_ms| v1::CodeState {
            status: status.into(),
            valid_from_ms,
            ..Default::default()
        };
        assert!(matches(&state(v1::CodeStatus::Yellow, 2_000), &order).is_ok());
        for other in [
            state(v1::CodeStatus::Yellow, 2_001),
            state(v1::CodeStatus::Red, 2_000),
        ] {
            let rejected = matches(&other, &order);
            assert!(rejected.is_err_and(|failure| failure.reason() == "INVALID_PROOF"));
        }
    }
}
