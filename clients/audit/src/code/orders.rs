//! What the orders in an authority's acts say, and who approved them.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_client::authors::{self, AuthorNames};
use cairn_client::failure::Failure;
use cairn_client::ids::EntryKey;
use cairn_client::session::Session;
use cairn_ledger::apps::health_codes::code::ORDER_NAMESPACE;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, SignaturePurpose};

/// A proven order.
#[derive(Debug)]
pub struct Ordered {
    /// What it says.
    pub order: v1::StatusOrder,
    /// Those who approved it, besides the authority.
    pub approvers: Vec<Approver>,
}

/// Somebody who approved an order.
#[derive(Debug)]
pub struct Approver {
    /// The key that signed.
    pub public_key: Bytes,
    /// The author's registered name.
    pub name: String,
}

/// The orders that these acts name, by their ids.
pub async fn of_acts(
    session: &Session,
    acts: &[v1::AuthorityAct],
) -> Result<BTreeMap<Bytes, Ordered>, Failure> {
    let mut found = BTreeMap::new();
    for act in acts {
        if let Some(id) = Hash::from_slice(&act.order_id)
            && !found.contains_key(&act.order_id)
        {
            found.insert(act.order_id.clone(), fetch(session, id).await?);
        }
    }
    let keys: Vec<Bytes> = found.values().flat_map(|(_, keys)| keys.clone()).collect();
    let names = AuthorNames::of(&session.chain, &authors::receipts(session, keys).await?)?;
    let approver = |public_key: Bytes| Approver {
        name: names.get(&public_key).to_owned(),
        public_key,
    };
    let named = found.into_iter().map(|(id, (order, keys))| {
        let approvers = keys.into_iter().map(approver).collect();
        (id, Ordered { order, approvers })
    });
    Ok(named.collect())
}

/// An order, and the keys that approved it. Its body may be restricted, but the map has its text.
async fn fetch(session: &Session, id: Hash) -> Result<(v1::StatusOrder, Vec<Bytes>), Failure> {
    let ask = || session.map_message::<v1::OrderState>(ORDER_NAMESPACE, id.as_bytes());
    let state = session.first_where(ask, Option::is_some);
    let (state, (_, entry)) = tokio::try_join!(state, session.receipt(EntryKey::Id(id)))?;
    let order = state.and_then(|state| state.order).ok_or_else(|| {
        let node = session.node();
        Failure::unknown(format!(
            "{node} does not have the order {id} of an act yet; query another node"
        ))
    })?;
    let signers = entry.signers.into_iter();
    let approvals = signers.filter(|(_, purpose)| *purpose == SignaturePurpose::Approval);
    Ok((order, approvals.map(|(key, _)| key).collect()))
}
