//! Finds those for whom the remaining days of an order may no longer be meant.

use std::collections::{BTreeMap, BTreeSet};

use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_office::code::codes_file::List;
use cairn_office::code::order::overlap::RestOf;
use cairn_office::code::{appeal, states};
use cairn_proto::v1::CodeStatus;

use super::tasks::Origin;
use crate::desk::Desk;
use crate::error::DeskError;

/// Why the remaining days of an order may no longer be meant for somebody.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Relief {
    /// Check-ins have released the code.
    Released,
    /// An order has made it green.
    Cleared,
    /// The holder's appeal was granted.
    AppealGranted,
}

/// The codes of a follow-up whose restriction has been ended or successfully contested since it was planned.
pub async fn relieved(
    desk: &Desk,
    session: &Session,
    origin: &Origin,
    list: &List,
) -> Result<BTreeMap<[u8; 32], Relief>, DeskError> {
    let mut relieved = BTreeMap::new();
    // These people have not had the new order's status yet, so nothing can have ended it.
    if origin.of == RestOf::Both {
        return Ok(relieved);
    }
    let codes = Vec::from_iter(list.codes.iter().map(|it| it.code));
    let mut orders = BTreeSet::from_iter(hex::decode(&origin.earlier).ok());
    for (code, state) in codes.iter().zip(states::proven(session, &codes, 0).await?) {
        let state = state.unwrap_or_default();
        orders.insert(state.order_id.to_vec());
        if state.status() == CodeStatus::Green {
            let is_released = state.released_at_leaf > 0;
            relieved.insert(
                *code,
                if is_released {
                    Relief::Released
                } else {
                    Relief::Cleared
                },
            );
        }
    }
    let mut granted = appeal::all(session, &mut *desk.appeals.lock().await).await?;
    granted.retain(|it| {
        it.state
            .decision
            .as_ref()
            .is_some_and(|decision| decision.granted)
    });
    orders.retain(|id| granted.iter().any(|it| it.order_id == id[..]));
    let codes = Vec::from_iter(codes.into_iter().map(Hash));
    for order in orders {
        for (appeal, code) in appeal::among(session, &order, &codes).await? {
            if granted.iter().any(|it| it.id == appeal) {
                relieved.insert(code.0, Relief::AppealGranted);
            }
        }
    }
    Ok(relieved)
}
