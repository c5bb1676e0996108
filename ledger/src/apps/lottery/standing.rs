//! What an applicant has at a given time, and what comes next.
//!
//! [`check`](super::check) verifies what the draw gave to a row and what happened to it since. This
//! module adds the time: whether a prize can be redeemed, and until when. Shops, applicants and the
//! rules get the same answer. How to put it into words is up to clients.

use cairn_proto::v1::{LotteryStage, PlaceStatus};

use super::check::{Checked, Verdict};
use super::journey::is_test_draw;
use super::places::{is_free, redeemable_until};

/// The state of a prize that a row won or received from the waiting list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Prize {
    /// The notary has not certified the result yet.
    Uncertified,
    /// The rules have no redemption: the prize is handed over without the ledger.
    OffLedger,
    /// The winner can redeem it.
    Redeemable {
        /// The last moment to do so.
        until_ms: u64,
    },
    /// The winner has not redeemed it in time, so it may go to the next row on the waiting list.
    Lapsed {
        /// The end of the period.
        since_ms: u64,
    },
    /// The winner has redeemed it.
    Redeemed {
        /// The ledger time.
        at_ms: u64,
    },
}

/// The prize of a verified row in a block of `now_ms`, or `None` if it has none: the lottery is not
/// drawn or voided, its draw does not count or is a test, the row did not win, or it lost its prize.
pub fn prize(checked: &Checked, now_ms: u64) -> Option<Prize> {
    let (lottery, place) = (&checked.lottery, &checked.place);
    if is_test_draw(lottery) {
        return None;
    }
    match checked.verdict {
        Verdict::Won { .. } | Verdict::Promoted { .. } => {}
        _ => return None,
    }
    Some(if place.status() == PlaceStatus::Redeemed {
        Prize::Redeemed {
            at_ms: place.since_ms,
        }
    } else if lottery.stage() != LotteryStage::Certified {
        Prize::Uncertified
    } else {
        match redeemable_until(lottery, place) {
            None => Prize::OffLedger,
            Some(since_ms) if is_free(lottery, place, now_ms) => Prize::Lapsed { since_ms },
            Some(until_ms) => Prize::Redeemable { until_ms },
        }
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_proto::v1;

    use super::*;
    use crate::apps::lottery::roster::Row;

    fn winner() -> Checked {
        Checked {
            verdict: Verdict::Promoted { rank: 7 },
            lottery: v1::LotteryState {
                stage: LotteryStage::Certified.into(),
                certified_at_ms: 1_000,
                rules: Some(v1::LotteryOpen {
                    redemption_window_ms: 5_000,
                    ..Default::default()
                }),
                ..Default::default()
            },
            row: Row {
                commitment: [0; 32],
                tag: [0; 32],
                tier: 0,
                weight: 1,
            },
            place: v1::PlaceState::default(),
            tiers: vec![0],
            choice_rank: None,
        }
    }

    #[test]
    fn the_period_begins_with_the_certificate_or_a_later_promotion() {
        let mut winner = winner();
        let until_ms = 6_000;
        assert_eq!(prize(&winner, 6_000), Some(Prize::Redeemable { until_ms }));
        let lapsed = Prize::Lapsed { since_ms: 6_000 };
        assert_eq!(prize(&winner, 6_001), Some(lapsed));
        winner.place.set_status(PlaceStatus::Promoted);
        winner.place.since_ms = 2_000;
        let until_ms = 7_000;
        assert_eq!(prize(&winner, 6_001), Some(Prize::Redeemable { until_ms }));
        winner.place.since_ms = 500;
        assert_eq!(prize(&winner, 6_001), Some(lapsed));
    }

    #[test]
    fn a_prize_is_redeemed_once_and_not_before_the_certificate() {
        let mut winner = winner();
        winner.lottery.set_stage(LotteryStage::Complete);
        assert_eq!(prize(&winner, 0), Some(Prize::Uncertified));
        winner.lottery.set_stage(LotteryStage::Certified);
        winner.place.set_status(PlaceStatus::Redeemed);
        winner.place.since_ms = 3_000;
        assert_eq!(
            prize(&winner, 9_000),
            Some(Prize::Redeemed { at_ms: 3_000 })
        );
        winner.place = v1::PlaceState::default();
        winner.lottery.rules.as_mut().unwrap().redemption_window_ms = 0;
        assert_eq!(prize(&winner, 9_000), Some(Prize::OffLedger));
    }

    #[test]
    fn who_won_nothing_or_lost_it_has_no_prize() {
        let rank = 7;
        for verdict in [
            Verdict::NotDrawnYet {
                stage: LotteryStage::Open,
            },
            Verdict::Waiting { rank, place: 1 },
            Verdict::NotWon { rank },
            Verdict::Struck { rank },
            Verdict::Vacated { rank },
            Verdict::Renounced { rank },
            Verdict::Removed { at_ms: 1 },
            Verdict::Annulled { is_last: false },
            Verdict::Voided,
        ] {
            let checked = Checked {
                verdict,
                ..winner()
            };
            assert_eq!(prize(&checked, 0), None, "{verdict:?}");
        }
    }
}
