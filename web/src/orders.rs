//! What an order says, from its verified state in the map.

use cairn_ledger::encoding::canonical;
use cairn_ledger::verify::facts::EffectiveStatus;
use cairn_proto::v1;
use wasm_bindgen::prelude::*;

use crate::text::escape;

/// An order that changes health codes.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Order {
    /// The id of the authority that gave it, in hex digits.
    #[wasm_bindgen(readonly)]
    pub authority: String,
    /// The status that it sets, such as "yellow".
    #[wasm_bindgen(readonly)]
    pub status: String,
    /// The reason that the authority gave.
    #[wasm_bindgen(readonly)]
    pub reason: String,
    /// The legal basis.
    #[wasm_bindgen(readonly)]
    pub basis: String,
    /// Where holders can appeal.
    #[wasm_bindgen(readonly)]
    pub contact: String,
    /// When it took effect, if it has.
    #[wasm_bindgen(readonly, js_name = effectMs)]
    pub effect_ms: Option<f64>,
}

impl Order {
    pub(crate) fn of(state: v1::OrderState) -> Order {
        let order = state.order.unwrap_or_default();
        Order {
            authority: hex::encode(state.authority),
            status: EffectiveStatus::Valid(order.status()).key().to_owned(),
            reason: escape(&order.reason),
            basis: escape(&order.legal_basis),
            contact: escape(&order.appeal_contact),
            effect_ms: state.effect.map(|effect| effect.timestamp_ms as f64),
        }
    }
}

/// The order in a verified value of the namespace of orders.
#[wasm_bindgen(js_name = orderIn)]
pub fn order_in(value: &[u8]) -> Result<Order, JsError> {
    Ok(Order::of(canonical::decode(value)?))
}
