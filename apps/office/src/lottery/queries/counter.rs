//! Checks a winner's redemption code at the shop, by the same rules as the ledger.
//!
//! A rejection has the same stable name as on the ledger, if the ledger has one for it.

use cairn_audit::lottery::state::stage_label;
use cairn_client::failure::Failure;
use cairn_client::text::{count, ledger_time};
use cairn_ledger::apps::lottery::check::{Checked, Verdict};
use cairn_ledger::apps::lottery::holder::Presented;
use cairn_ledger::apps::lottery::journey::is_test_draw;
use cairn_ledger::apps::lottery::redemption_code::{CodeError, RedemptionCode};
use cairn_ledger::apps::lottery::roster::commitment_of;
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::apps::lottery::rules::{Freshness, freshness};
use cairn_ledger::apps::lottery::standing::{Prize, prize};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, LotteryStage};

/// The lottery, and the shop that redeems prizes.
#[derive(Debug, Clone)]
pub(crate) struct Counter {
    /// The chain id.
    pub chain_id: Hash,
    /// The lottery's id.
    pub lottery_id: Hash,
    /// The shop's author key.
    pub shop: [u8; 32],
}

/// Why a redemption code was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    /// The scanned text is not a redemption code.
    #[error(
        "this is not a redemption code: {0}; ask the winner to show the code again, and scan it"
    )]
    Unreadable(#[from] CodeError),
    /// The code is too old: it is a screenshot, or the phone's clock is wrong.
    #[error(
        "this code was made {0} seconds ago: ask the winner to show a fresh one; if it is fresh, \
         one of the two clocks is wrong"
    )]
    Expired(u64),
    /// The code is from the future: the phone's clock is fast, or this one is slow.
    #[error(
        "the time of this code is {0} seconds in the future: the phone's clock or this one is wrong"
    )]
    Ahead(u64),
    /// The lottery has no such row.
    #[error("there is no such row in this lottery: {0}")]
    NoSuchRow(String),
    /// The identity or the holder key does not match the row.
    #[error("{0} was registered for another person or with another holder key")]
    WrongRow(RowName),
    /// The lottery is a test draw.
    #[error("this lottery is a test draw: it has no prizes")]
    TestDraw,
    /// The lottery is not certified yet, or was voided.
    #[error("the lottery is {0}: prizes can be redeemed after the notary has certified it")]
    Stage(&'static str),
    /// The code is for an attempt that was voided.
    #[error(
        "this code is for attempt {signed}, which was voided; attempt {certified} was certified: a \
         winner of that attempt has to show a fresh code"
    )]
    Attempt {
        /// The attempt in the code.
        signed: u32,
        /// The attempt that was certified.
        certified: u32,
    },
    /// The signature is invalid: the code was made for another shop or lottery, or without the
    /// holder key.
    #[error(
        "the holder key did not sign this lottery, this shop and this time: the code was made for \
         another shop or lottery, or was changed"
    )]
    Holder,
    /// The applicant has no prize.
    #[error("{row} has no prize: {why}")]
    NotAWinner {
        /// The applicant's row.
        row: RowName,
        /// The applicant's result, or what happened to the prize.
        why: String,
    },
    /// The prize was redeemed before.
    #[error("{row} was redeemed already, at {at}, {by}")]
    Twice {
        /// The applicant's row.
        row: RowName,
        /// The ledger time of the redemption.
        at: String,
        /// The shop that redeemed it, and what to do.
        by: String,
    },
    /// The lottery has no redemption on the ledger.
    #[error(
        "prizes of this lottery are not redeemed on the ledger: its rules have no period for it"
    )]
    NoWindow,
    /// The period for redemption is over.
    #[error("the period for redemption ended at {0}")]
    Window(String),
}

impl Rejection {
    /// A stable name that programs can compare; the ledger's own, if it has one for this reason.
    pub(crate) fn reason(&self) -> &'static str {
        match self {
            Rejection::Unreadable(_) => "REDEMPTION_CODE_UNREADABLE",
            Rejection::Expired(_) | Rejection::Ahead(_) => "REDEMPTION_CODE_EXPIRED",
            Rejection::NoSuchRow(_) | Rejection::WrongRow(_) => "REDEMPTION_WRONG_ROW",
            Rejection::TestDraw => "TEST_DRAW",
            Rejection::Stage(_) => "LOTTERY_WRONG_STAGE",
            Rejection::Attempt { .. } => "LOTTERY_WRONG_ATTEMPT",
            Rejection::Holder => "REDEMPTION_HOLDER_INVALID",
            Rejection::NotAWinner { .. } => "REDEMPTION_NOT_A_WINNER",
            Rejection::Twice { .. } => "REDEMPTION_TWICE",
            Rejection::NoWindow | Rejection::Window(_) => "REDEMPTION_WINDOW",
        }
    }
}

impl From<Rejection> for Failure {
    fn from(rejection: Rejection) -> Failure {
        let reason = rejection.reason();
        Failure::refused(
            reason,
            format!("do not hand over the goods: {rejection} ({reason})"),
        )
    }
}

impl Counter {
    /// Decodes a scanned code, and checks its age.
    pub(crate) fn read(&self, text: &str, now_ms: u64) -> Result<RedemptionCode, Rejection> {
        let code = RedemptionCode::from_text(text)?;
        match freshness(code.signed_at_ms, now_ms) {
            Freshness::Fresh => Ok(code),
            Freshness::Expired(ms) => Err(Rejection::Expired(ms / 1_000)),
            Freshness::Ahead(ms) => Err(Rejection::Ahead(ms / 1_000)),
        }
    }

    /// Checks that the prize in a verified proof can be redeemed with this code now.
    pub(crate) fn check(
        &self,
        code: &RedemptionCode,
        checked: &Checked,
        now_ms: u64,
    ) -> Result<(), Rejection> {
        let lottery = &checked.lottery;
        let row = RowName::of(lottery, code.serial);
        let commitment = commitment_of(&code.identity_hash, &code.holder_key);
        if commitment.0 != checked.row.commitment {
            return Err(Rejection::WrongRow(row));
        }
        if is_test_draw(lottery) {
            return Err(Rejection::TestDraw);
        }
        if lottery.stage() != LotteryStage::Certified {
            return Err(Rejection::Stage(stage_label(lottery.stage())));
        }
        self.check_signature(code, lottery.attempt)?;
        match prize(checked, now_ms) {
            Some(Prize::Redeemable { .. }) => Ok(()),
            Some(Prize::Lapsed { since_ms }) => Err(Rejection::Window(ledger_time(since_ms))),
            Some(Prize::Redeemed { .. }) => Err(self.twice(lottery, &checked.place, code)),
            Some(Prize::OffLedger) => Err(Rejection::NoWindow),
            None | Some(Prize::Uncertified) => Err(Rejection::NotAWinner {
                row,
                why: no_prize_reason(&checked.verdict),
            }),
        }
    }

    fn check_signature(&self, code: &RedemptionCode, certified: u32) -> Result<(), Rejection> {
        let signed = |attempt: u32| {
            let presented = Presented {
                chain_id: &self.chain_id,
                lottery_id: &self.lottery_id,
                attempt,
                serial: code.serial,
                shop: &self.shop,
                signed_at_ms: code.signed_at_ms,
            };
            presented.is_signed_by(&code.holder_key, &code.signature)
        };
        if signed(certified) {
            return Ok(());
        }
        match (1..certified).find(|attempt| signed(*attempt)) {
            Some(signed) => Err(Rejection::Attempt { signed, certified }),
            None => Err(Rejection::Holder),
        }
    }

    /// Describes an earlier redemption of the prize.
    pub(crate) fn twice(
        &self,
        lottery: &v1::LotteryState,
        place: &v1::PlaceState,
        code: &RedemptionCode,
    ) -> Rejection {
        let leaf = place.leaf_index;
        let by = if place.shop != self.shop.as_slice() {
            format!("by the shop {}, at leaf {leaf}", hex::encode(&place.shop))
        } else if place.since_ms < code.signed_at_ms {
            format!("by this shop, at leaf {leaf}, before this code was made")
        } else {
            // This may be the same code: the shop may not have seen the result of an earlier scan.
            format!(
                "by this shop, at leaf {leaf}, after this code was made: if this till scanned it \
                 before without an answer, and no till of this shop handed over the goods, hand them over now"
            )
        };
        Rejection::Twice {
            row: RowName::of(lottery, code.serial),
            at: ledger_time(place.since_ms),
            by,
        }
    }
}

fn no_prize_reason(verdict: &Verdict) -> String {
    match verdict {
        Verdict::Waiting { place, .. } => {
            format!("it is number {} on the waiting list", count(*place))
        }
        Verdict::NotWon { rank } => format!("it did not win, at rank {}", count(rank + 1)),
        Verdict::Struck { .. } => "an objection against it was upheld".to_owned(),
        Verdict::Vacated { .. } => {
            "its prize was struck, renounced or not redeemed in time".to_owned()
        }
        Verdict::Renounced { .. } => "its winner gave up the prize in writing".to_owned(),
        Verdict::Removed { .. } => {
            "a correction removed it from the list; the person may have another number".to_owned()
        }
        Verdict::Annulled { .. } => "this draw does not count, and will be voided".to_owned(),
        _ => "there are no prizes yet".to_owned(),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::apps::lottery::roster::Row;
    use cairn_ledger::apps::lottery::rules::SIGNATURE_AHEAD_MS;
    use cairn_proto::v1::PlaceStatus;
    use ed25519_dalek::SigningKey;

    use super::*;

    const NOW: u64 = 1_795_341_600_000;
    const IDENTITY: Hash = Hash([6; 32]);

    fn counter() -> Counter {
        Counter {
            chain_id: Hash([1; 32]),
            lottery_id: Hash([2; 32]),
            shop: [4; 32],
        }
    }

    /// A redemption code for this shop, for attempt 2 unless changed.
    fn code(counter: &Counter, attempt: u32) -> RedemptionCode {
        let holder = SigningKey::from_bytes(&[7; 32]);
        let presented = Presented {
            chain_id: &counter.chain_id,
            lottery_id: &counter.lottery_id,
            attempt,
            serial: 17,
            shop: &counter.shop,
            signed_at_ms: NOW,
        };
        RedemptionCode {
            serial: 17,
            signed_at_ms: NOW,
            identity_hash: IDENTITY,
            holder_key: holder.verifying_key().to_bytes(),
            signature: presented.sign(&holder),
        }
    }

    fn winner() -> Checked {
        let key = SigningKey::from_bytes(&[7; 32]).verifying_key();
        Checked {
            verdict: Verdict::Won {
                rank: 3,
                batch: 0,
                published: true,
            },
            lottery: v1::LotteryState {
                stage: LotteryStage::Certified.into(),
                attempt: 2,
                certified_at_ms: NOW - 1_000,
                rules: Some(v1::LotteryOpen {
                    redemption_window_ms: 100_000,
                    ..Default::default()
                }),
                ..Default::default()
            },
            row: Row {
                commitment: commitment_of(&IDENTITY, key.as_bytes()).0,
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
    fn a_code_is_read_while_it_is_fresh() {
        let (counter, code) = (counter(), code(&counter(), 2));
        let text = code.to_text();
        assert_eq!(counter.read(&text, NOW), Ok(code));
        assert_eq!(counter.read(&text, NOW + 60_000), Ok(code));
        assert_eq!(counter.read(&text, NOW - SIGNATURE_AHEAD_MS), Ok(code));
        assert_eq!(
            counter.read(&text, NOW + 61_000),
            Err(Rejection::Expired(61))
        );
        assert_eq!(counter.read(&text, NOW - 61_000), Err(Rejection::Ahead(61)));
        let bad = counter.read("hello", NOW).unwrap_err();
        assert_eq!(bad.reason(), "REDEMPTION_CODE_UNREADABLE");
        let failure = Failure::from(bad);
        assert_eq!(failure.refused_for(), Some("REDEMPTION_CODE_UNREADABLE"));
        let text = failure.to_string();
        assert!(text.starts_with("do not hand over the goods: "), "{text}");
    }

    #[test]
    fn a_winner_redeems_until_the_window_ends() {
        let (counter, code) = (counter(), code(&counter(), 2));
        let mut checked = winner();
        assert_eq!(counter.check(&code, &checked, NOW), Ok(()));
        let after = counter.check(&code, &checked, NOW + 99_001).unwrap_err();
        assert_eq!(after.reason(), "REDEMPTION_WINDOW");
        checked.verdict = Verdict::Promoted { rank: 9 };
        assert_eq!(counter.check(&code, &checked, NOW), Ok(()));
        checked.lottery.rules.as_mut().unwrap().redemption_window_ms = 0;
        assert_eq!(
            counter.check(&code, &checked, NOW),
            Err(Rejection::NoWindow)
        );
    }

    #[test]
    fn who_has_no_place_redeems_nothing() {
        let (counter, code) = (counter(), code(&counter(), 2));
        for verdict in [
            Verdict::Waiting { rank: 9, place: 1 },
            Verdict::NotWon { rank: 9 },
            Verdict::Struck { rank: 3 },
            Verdict::Vacated { rank: 3 },
            Verdict::Renounced { rank: 3 },
            Verdict::Removed { at_ms: NOW },
        ] {
            let checked = Checked {
                verdict,
                ..winner()
            };
            let rejection = counter.check(&code, &checked, NOW).unwrap_err();
            assert_eq!(rejection.reason(), "REDEMPTION_NOT_A_WINNER", "{rejection}");
        }
        let mut early = winner();
        early.lottery.set_stage(LotteryStage::Complete);
        assert_eq!(
            counter.check(&code, &early, NOW),
            Err(Rejection::Stage("complete"))
        );
    }

    #[test]
    fn a_code_for_another_shop_attempt_or_row_is_rejected() {
        let here = counter();
        let elsewhere = Counter {
            shop: [5; 32],
            ..counter()
        };
        let other_shop = here.check(&code(&elsewhere, 2), &winner(), NOW);
        assert_eq!(other_shop, Err(Rejection::Holder));
        let voided = Rejection::Attempt {
            signed: 1,
            certified: 2,
        };
        assert_eq!(here.check(&code(&here, 1), &winner(), NOW), Err(voided));
        let mut forged = code(&here, 2);
        forged.identity_hash = Hash([8; 32]);
        assert_eq!(
            here.check(&forged, &winner(), NOW),
            Err(Rejection::WrongRow(RowName::Serial(17)))
        );
    }

    #[test]
    fn a_shop_reads_the_number_on_the_list_and_hands_out_nothing_for_a_test_draw() {
        let (counter, code) = (counter(), code(&counter(), 2));
        let mut removed = Checked {
            verdict: Verdict::Removed { at_ms: NOW },
            ..winner()
        };
        removed.lottery.rules.as_mut().unwrap().first_number = 1;
        let message = counter.check(&code, &removed, NOW).unwrap_err().to_string();
        assert!(
            message.starts_with("number 18 has no prize: a correction"),
            "{message}"
        );

        let mut test = winner();
        test.lottery.set_stage(LotteryStage::Complete);
        test.lottery.rules.as_mut().unwrap().test_draw = true;
        let rejection = counter.check(&code, &test, NOW).unwrap_err();
        assert_eq!(rejection, Rejection::TestDraw);
    }

    #[test]
    fn a_place_is_used_up_once_and_the_shop_that_lost_an_answer_is_told() {
        let (here, code) = (counter(), code(&counter(), 2));
        let mut checked = winner();
        checked.place.set_status(PlaceStatus::Redeemed);
        for (shop, since_ms, expected) in [
            ([5; 32], NOW, "by the shop 0505"),
            ([4; 32], NOW - 1, "before this code was made"),
            ([4; 32], NOW + 10, "hand them over now"),
        ] {
            checked.place.shop = shop.to_vec().into();
            checked.place.since_ms = since_ms;
            let rejection = here.check(&code, &checked, NOW).unwrap_err();
            assert_eq!(rejection.reason(), "REDEMPTION_TWICE");
            let message = rejection.to_string();
            assert!(message.contains(expected), "{message}");
            assert_eq!(
                message.contains("hand them over now"),
                expected.starts_with("hand")
            );
        }
    }
}
