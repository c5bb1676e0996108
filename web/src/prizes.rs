//! What became of the prizes after the draw, for the hall's screen: who chose which flat, and who lost a prize.

use cairn_ledger::apps::lottery::choices::ChoiceHistory;
use cairn_ledger::apps::lottery::pending::{self, Ranked};
use cairn_ledger::apps::lottery::places::{PrizeChanges, is_contestable, possible_changes};
use cairn_ledger::apps::lottery::unit::plain_name;
use cairn_ledger::apps::lottery::{PLACE_NAMESPACE, place_key};
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, PlaceStatus};
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::error::Rejected;
use crate::ledger::Ledger;
use crate::lottery::{Lottery, Wait};
use crate::text::escape;

/// The state of one row's prize.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone, PartialEq)]
pub struct Prize {
    /// Why the row cannot have it: "struck", "renounced" or "vacated".
    #[wasm_bindgen(readonly)]
    pub lost: Option<String>,
    /// Whether the row gets a turn to choose, once its rank is reached.
    #[wasm_bindgen(readonly, js_name = getsTurn)]
    pub gets_turn: bool,
    /// Whether the winner did not come, and can still choose.
    #[wasm_bindgen(readonly, js_name = isAbsent)]
    pub is_absent: bool,
    /// The flat that the row has now.
    #[wasm_bindgen(readonly)]
    pub unit: Option<String>,
    /// The height of the block as of which this is proven.
    #[wasm_bindgen(readonly)]
    pub height: f64,
    place: v1::PlaceState,
}

impl Prize {
    fn of(lottery: &v1::LotteryState, place: &v1::PlaceState, height: u64) -> Prize {
        let history = ChoiceHistory::of_place(lottery, place);
        let lost = match place.status() {
            PlaceStatus::Unspecified | PlaceStatus::Promoted | PlaceStatus::Redeemed => None,
            _ if history.renunciation.is_some() => Some("renounced"),
            PlaceStatus::Struck => Some("struck"),
            _ => Some("vacated"),
        };
        let gets_turn = is_contestable(place.status());
        Prize {
            lost: lost.map(str::to_owned),
            gets_turn,
            is_absent: gets_turn && history.absence.is_some() && history.unit.is_none(),
            unit: history.unit.as_deref().map(escape),
            height: height as f64,
            place: place.clone(),
        }
    }
}

/// The winners and the waiting lists with their prizes, tier by tier in order of rank.
#[wasm_bindgen]
#[derive(Debug, Default)]
pub struct Rows(Vec<Ranked>);

#[wasm_bindgen]
impl Rows {
    /// None so far.
    #[wasm_bindgen(constructor)]
    pub fn new() -> Rows {
        Rows::default()
    }

    /// Adds the next one.
    pub fn add(&mut self, tier: u32, rank: u32, serial: u32, prize: &Prize) {
        self.0.push(Ranked {
            tier,
            rank: rank.into(),
            serial: serial.into(),
            place: prize.place.clone(),
        });
    }
}

/// All that a lottery still waits for. Rows are named by their serials.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Pending {
    /// The next step.
    #[wasm_bindgen(readonly)]
    pub wait: Wait,
    /// The rows that a promotion would give a prize now.
    #[wasm_bindgen(readonly)]
    pub promotable: Vec<f64>,
    /// The rows on the waiting lists, the next ones first.
    #[wasm_bindgen(readonly)]
    pub waiting: Vec<f64>,
    /// The winners who did not come, and can still choose.
    #[wasm_bindgen(readonly)]
    pub absent: Vec<f64>,
    /// Whether no step is left.
    #[wasm_bindgen(readonly, js_name = isFinal)]
    pub is_final: bool,
}

#[wasm_bindgen]
impl Lottery {
    /// Whether a winner can have lost a prize or chosen a flat. If not, nobody has to ask for prizes.
    #[wasm_bindgen(getter, js_name = hasPrizeChanges)]
    pub fn has_prize_changes(&self) -> bool {
        // The lists of winners show neither objections nor redemptions.
        possible_changes(&self.state) == PrizeChanges::Anything
    }

    /// What it waited for at the time of the certificate.
    pub fn pending(&self, rows: &Rows) -> Result<Pending, JsError> {
        let found = pending::pending(&self.chain, &self.state, &rows.0, &self.moment)?;
        let lists = || found.lists.iter();
        let number = |serial: &u64| *serial as f64;
        Ok(Pending {
            wait: Wait::of(&found.wait),
            promotable: lists().flat_map(|list| list.next()).map(number).collect(),
            waiting: lists().flat_map(|list| &list.waiting).map(number).collect(),
            absent: found.absent.iter().map(number).collect(),
            is_final: found.is_final(),
        })
    }

    /// The request for a row's prize in the present attempt.
    #[wasm_bindgen(js_name = askPrize)]
    pub fn prize_request(&self, serial: u32) -> Vec<u8> {
        let request = v1::GetMapProofRequest {
            namespace: PLACE_NAMESPACE.to_owned(),
            key: place_key(&self.id, self.state.attempt, serial.into()).into(),
            min_tree_size: 0,
            local: true,
        };
        request.encode_to_vec()
    }
}

#[wasm_bindgen]
impl Ledger {
    /// The prize in a node's answer to `Lottery.askPrize`.
    pub fn prize(&self, lottery: &Lottery, serial: u32, response: &[u8]) -> Result<Prize, JsError> {
        let key = place_key(&lottery.id, lottery.state.attempt, serial.into());
        let proven = self.map_value(response, PLACE_NAMESPACE, &key)?;
        // Without a value, nothing has happened since the draw.
        let place = canonical::decode(proven.value.as_deref().unwrap_or_default());
        let place = place.map_err(Rejected::new)?;
        let height = proven.checkpoint.header().height;
        Ok(Prize::of(&lottery.state, &place, height))
    }
}

/// The name by which the rules find out that two spellings mean one flat.
#[wasm_bindgen(js_name = plainUnit)]
pub fn plain_unit(unit: &str) -> String {
    plain_name(unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn prize(status: PlaceStatus, unit: &str, choices: &[v1::ChoiceResult]) -> Prize {
        let recorded = |result: &v1::ChoiceResult| v1::RecordedChoice {
            result: (*result).into(),
            ..Default::default()
        };
        let place = v1::PlaceState {
            status: status.into(),
            unit: unit.to_owned(),
            choices: choices.iter().map(recorded).collect(),
            ..Default::default()
        };
        Prize::of(&v1::LotteryState::default(), &place, 1)
    }

    #[test]
    fn an_absence_ends_with_a_choice_and_a_renunciation_outlasts_the_promotion_of_another() {
        use v1::ChoiceResult::{Absent, Chosen, Renounced};
        assert!(prize(PlaceStatus::Unspecified, "", &[Absent]).is_absent);
        assert!(!prize(PlaceStatus::Unspecified, "1-101", &[Absent, Chosen]).is_absent);
        let struck = prize(PlaceStatus::Struck, "", &[Absent]);
        assert_eq!(struck.lost.as_deref(), Some("struck"));
        assert!(!struck.is_absent && !struck.gets_turn);
        let passed_on = prize(PlaceStatus::Vacated, "", &[Renounced]);
        assert_eq!(passed_on.lost.as_deref(), Some("renounced"));
    }
}
