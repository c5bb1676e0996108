//! The organiser's other real lotteries.
//!
//! For a lottery of edition 5 or later, one value of the map lists them. For an older one, a node's list of
//! lotteries says where to look, and each is proven; that the list is complete is not.

use cairn_ledger::apps::lottery::UNCERTIFIED_NAMESPACE;
use cairn_ledger::apps::lottery::others::{self, OtherDraws};
use cairn_proto::v1;
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::error::Rejected;
use crate::facts::{OtherDraw, Others};
use crate::ledger::Ledger;
use crate::lottery::Lottery;

/// The other draws under a certificate.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct ProvenOthers {
    /// What the map says.
    #[wasm_bindgen(readonly)]
    pub others: Others,
    /// As of when.
    #[wasm_bindgen(readonly)]
    pub certificate: Certificate,
}

#[wasm_bindgen]
impl Lottery {
    /// The request for the map's list of the other draws; none if this lottery is older than such lists.
    #[wasm_bindgen(js_name = askOthers)]
    pub fn others_request(&self) -> Option<Vec<u8>> {
        let request = v1::GetMapProofRequest {
            namespace: UNCERTIFIED_NAMESPACE.to_owned(),
            key: others::key(&self.state)?.to_vec().into(),
            min_tree_size: 0,
            local: true,
        };
        Some(request.encode_to_vec())
    }

    /// The ids of the other draws in a node's list of lotteries, which proves nothing.
    #[wasm_bindgen(js_name = othersIn)]
    pub fn others_in(&self, response: &[u8]) -> Result<Vec<String>, JsError> {
        let response = v1::ListLotteriesResponse::decode(response).map_err(Rejected::new)?;
        let is_other = |state: &v1::LotteryState| {
            state.organiser == self.state.organiser && others::is_uncertified_draw(state)
        };
        let listed = response.lotteries.iter();
        let listed = listed.filter(|one| one.lottery_id != self.id.as_bytes().as_slice());
        let listed = listed.filter(|one| one.lottery.as_ref().is_some_and(is_other));
        Ok(listed.map(|one| hex::encode(&one.lottery_id)).collect())
    }

    /// `other`, if it is one of the other draws.
    pub fn beside(&self, other: &Lottery) -> Option<OtherDraw> {
        let is_same_organiser = other.state.organiser == self.state.organiser;
        let of_organiser = is_same_organiser.then_some((other.id, &other.state));
        let found = OtherDraws::among(Some(&self.id), of_organiser);
        Others::of(&found).draws.pop()
    }
}

#[wasm_bindgen]
impl Ledger {
    /// The other draws in a node's answer to `Lottery.askOthers`.
    pub fn others(&self, lottery: &Lottery, response: &[u8]) -> Result<ProvenOthers, JsError> {
        let key = others::key(&lottery.state);
        let key = key.ok_or_else(|| Rejected::new("the map has no list for this lottery"))?;
        let proven = self.map_value(response, UNCERTIFIED_NAMESPACE, key)?;
        let others = OtherDraws::from_map(&lottery.id, &lottery.state, proven.value.as_deref());
        Ok(ProvenOthers {
            others: Others::of(&others),
            certificate: Certificate::of(&proven.checkpoint),
        })
    }
}
