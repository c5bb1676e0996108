//! What came before a draw: the notice period, corrections of the list, and the first digits of the seed.

use cairn_ledger::apps::lottery::journey::{corrections, is_test_draw};
use cairn_ledger::apps::lottery::rows::number_of;
use cairn_ledger::apps::lottery::schedule::notice_until;
use cairn_proto::v1;
use wasm_bindgen::prelude::*;

/// What came before the draw, and whether it is a test.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone, PartialEq)]
pub struct Preparation {
    /// Whether this is a test draw, in which nobody wins anything.
    #[wasm_bindgen(readonly, js_name = isTest)]
    pub is_test: bool,
    /// The end of the notice period; none before the list is locked, or without such a period.
    #[wasm_bindgen(readonly, js_name = noticeUntilMs)]
    pub notice_until_ms: Option<f64>,
    /// Corrections of the list, oldest first.
    #[wasm_bindgen(readonly)]
    pub corrections: Vec<Correction>,
    /// The notary's dice, or the digits that applicants called.
    #[wasm_bindgen(readonly)]
    pub digits: Vec<u8>,
    /// The numbers of the applicants who called the digits; none for dice.
    #[wasm_bindgen(readonly)]
    pub callers: Vec<f64>,
}

/// A correction of the list.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone, PartialEq)]
pub struct Correction {
    /// The ledger time.
    #[wasm_bindgen(readonly, js_name = atMs)]
    pub at_ms: f64,
    /// How many rows no longer take part.
    #[wasm_bindgen(readonly)]
    pub removed: u32,
    /// How many were entered since, before the next correction.
    #[wasm_bindgen(readonly)]
    pub added: f64,
}

impl Preparation {
    /// From a lottery's state.
    pub(crate) fn of(lottery: &v1::LotteryState) -> Preparation {
        let corrections = corrections(lottery).into_iter();
        let corrections = corrections.map(|correction| Correction {
            at_ms: correction.state.at_ms as f64,
            removed: correction.state.removed,
            added: correction.added as f64,
        });
        let callers = lottery.callers.iter();
        let callers = callers.map(|serial| number_of(lottery, *serial) as f64);
        Preparation {
            is_test: is_test_draw(lottery),
            notice_until_ms: notice_until(lottery).map(|until| until as f64),
            corrections: corrections.collect(),
            digits: lottery.dice.to_vec(),
            callers: callers.collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn callers_have_the_numbers_of_the_offices_list() {
        let corrected = |at_ms, rows, removed| v1::RosterCorrected {
            at_ms,
            rows,
            removed,
            ..Default::default()
        };
        let lottery = v1::LotteryState {
            rows: 315,
            rules: Some(v1::LotteryOpen {
                notice_ms: 3_000,
                first_number: 1,
                ..Default::default()
            }),
            frozen_at_ms: 5_000,
            corrections: vec![corrected(3_000, 312, 2), corrected(4_000, 314, 0)],
            dice: vec![3u8, 0].into(),
            callers: vec![200, 17],
            ..Default::default()
        };
        let correction = |at_ms, removed, added| Correction {
            at_ms,
            removed,
            added,
        };
        let expected = Preparation {
            is_test: false,
            notice_until_ms: Some(8_000.0),
            corrections: vec![correction(3_000.0, 2, 2.0), correction(4_000.0, 0, 1.0)],
            digits: vec![3, 0],
            callers: vec![201.0, 18.0],
        };
        assert_eq!(Preparation::of(&lottery), expected);
    }
}
