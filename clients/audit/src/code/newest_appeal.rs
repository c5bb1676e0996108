//! Finds the appeal for a health code against an order.

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::apps::health_codes::code::APPEAL_OF_NAMESPACE;
use cairn_ledger::hash::Hash;

/// The id of the newest appeal for the code against the order.
pub async fn newest(
    session: &Session,
    order_id: &[u8],
    code: &Hash,
) -> Result<Option<Hash>, Failure> {
    let key = [order_id, code.as_bytes()].concat();
    let newest = session
        .map_value_at_member(APPEAL_OF_NAMESPACE, &key)
        .await?;
    Ok(newest.value.and_then(|id| Hash::from_slice(&id)))
}
