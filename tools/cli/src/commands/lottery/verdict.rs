//! An applicant's verdict in words: the result, what to do with a prize, and how to answer an objection.

use cairn_audit::lottery::state::stage_label;
use cairn_ledger::apps::lottery::check::{Checked, Verdict};
use cairn_ledger::apps::lottery::journey::{Journey, is_test_draw};
use cairn_ledger::apps::lottery::standing::Prize;
use cairn_ledger::verify::facts::PrizeFacts;
use cairn_proto::v1;

use crate::output::{count, ledger_time};

/// The result in words, read at `now_ms`. The prize is as it was when the proof was made.
pub fn label(checked: &Checked, prize: Option<PrizeFacts>, now_ms: u64) -> String {
    let lottery = &checked.lottery;
    let is_test = is_test_draw(lottery);
    let rank = count(checked.verdict.rank().unwrap_or(0) + 1);
    let rank = match tier_name(checked) {
        Some(tier) => format!("rank {rank} in tier {tier}"),
        None => format!("rank {rank}"),
    };
    let text = match checked.verdict {
        Verdict::Won {
            batch, published, ..
        } => {
            let published = match published {
                true => "published",
                false => "not published yet",
            };
            let batch = count(batch + 1);
            let won = if is_test { "drawn" } else { "won" };
            format!("{won}: {rank}, in batch {batch}, which is {published}")
        }
        Verdict::Promoted { .. } if is_test => format!("moved up from the waiting list: {rank}"),
        Verdict::Promoted { .. } => {
            format!("promoted: {rank}, got a prize from the waiting list")
        }
        Verdict::Waiting { place, .. } => {
            let place = count(place);
            format!("waiting: {rank}, number {place} on the waiting list")
        }
        Verdict::NotWon { .. } => {
            format!("not won: {rank}, behind the winners and the waiting list")
        }
        Verdict::Struck { .. } => {
            format!("struck: {rank}, and an objection against this row was upheld")
        }
        Verdict::Vacated { .. } => {
            format!("vacated: {rank}, and the prize was struck, renounced or not redeemed in time")
        }
        Verdict::Renounced { .. } => {
            format!(
                "renounced: {rank}; two institutions recorded that the winner gave up the prize"
            )
        }
        Verdict::Removed { at_ms } => removal(checked, at_ms),
        Verdict::Annulled { is_last } => {
            let next = match is_last {
                true => "there is no further attempt",
                false => "the next attempt follows",
            };
            format!(
                "annulled: this draw does not count, because an objection against it was upheld; \
                 members void it, and {next}"
            )
        }
        Verdict::Voided => "voided: nobody won, because the last attempt was voided".to_owned(),
        Verdict::NotDrawnYet { stage } => format!(
            "not drawn yet: the lottery is {}, in attempt {}",
            stage_label(stage),
            lottery.attempt
        ),
    };
    let next = prize.map(next_step).unwrap_or_default();
    let text = match is_test {
        true => format!("test draw, which gives nobody a prize: {text}"),
        false => text,
    };
    [text, next, defence(checked, now_ms)].concat()
}

/// Why and when a row was removed, and what that means for its person.
fn removal(checked: &Checked, at_ms: u64) -> String {
    let why = Journey::of(checked).removed_by.map(|correction| {
        let document = hex::encode(&correction.state.document_hash);
        format!("; the reasons are in the document {document}")
    });
    format!(
        "removed: a correction took this row off the list at {}, so it is not drawn{}; the person may \
         be on the list again under another number: ask the office",
        ledger_time(at_ms),
        why.unwrap_or_default()
    )
}

/// What a winner does next, or did.
fn next_step(prize: PrizeFacts) -> String {
    let prize = match prize {
        PrizeFacts::Shown(prize) => prize,
        PrizeFacts::Unknown { until_ms } => {
            return format!(
                "; it had to be redeemed until {}, and this proof is too old to show whether it was",
                ledger_time(until_ms)
            );
        }
    };
    match prize {
        Prize::Uncertified => "; the notary has not certified it yet".to_owned(),
        Prize::OffLedger => String::new(),
        Prize::Redeemable { until_ms } => {
            format!("; to be redeemed until {}", ledger_time(until_ms))
        }
        Prize::Lapsed { since_ms } => format!(
            "; not redeemed until {}, so the prize may go to the waiting list",
            ledger_time(since_ms)
        ),
        Prize::Redeemed { at_ms } => format!("; redeemed at {}", ledger_time(at_ms)),
    }
}

/// Explains what an applicant can do about an objection.
fn defence(checked: &Checked, now_ms: u64) -> String {
    if !checked.is_contested() {
        return String::new();
    }
    let since = ledger_time(checked.place.contested_since_ms);
    let Some(until) = checked.contested_until() else {
        return format!(
            "; contested since {since}: an objection waits for a ruling, and the prize cannot be \
             struck before all results are published and the time to respond is over; give your \
             evidence to the notary and the registrar"
        );
    };
    if until < now_ms {
        let until = ledger_time(until);
        return format!(
            "; contested since {since}: an objection waits for a ruling, and since {until} the prize \
             can be struck: give your evidence to the notary and the registrar at once"
        );
    }
    format!(
        "; contested since {since}: an objection waits for a ruling, and the prize cannot be \
         struck before {}; until then, give your evidence to the notary and the registrar",
        ledger_time(until)
    )
}

/// The tier's name, if there are several tiers.
fn tier_name(checked: &Checked) -> Option<&str> {
    let tiers = &checked.lottery.rules.as_ref()?.tiers;
    let tier: Option<&v1::Tier> = tiers.get(usize::try_from(checked.tier()).ok()?);
    (tiers.len() > 1).then_some(&tier?.name)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::apps::lottery::roster::Row;
    use cairn_ledger::apps::lottery::standing;
    use cairn_proto::v1::{LotteryStage, PlaceStatus};

    use super::*;

    fn checked(verdict: Verdict, stage: LotteryStage) -> Checked {
        let tier = |name: &str| v1::Tier {
            name: name.to_owned(),
            ..Default::default()
        };
        let lottery = v1::LotteryState {
            stage: stage.into(),
            attempt: 1,
            certified_at_ms: 1_000,
            rules: Some(v1::LotteryOpen {
                tiers: vec![tier("a"), tier("b")],
                redemption_window_ms: 5_000,
                ..Default::default()
            }),
            ..Default::default()
        };
        Checked {
            verdict,
            lottery,
            row: Row {
                commitment: [0; 32],
                tag: [0; 32],
                tier: 1,
                weight: 1,
            },
            place: v1::PlaceState::default(),
            tiers: vec![1],
            choice_rank: None,
        }
    }

    fn prize(checked: &Checked, now_ms: u64) -> Option<PrizeFacts> {
        standing::prize(checked, now_ms).map(PrizeFacts::Shown)
    }

    fn describe(checked: &Checked) -> String {
        label(checked, prize(checked, 2_000), 2_000)
    }

    #[test]
    fn every_verdict_is_described() {
        let won = Verdict::Won {
            rank: 1_233,
            batch: 1,
            published: true,
        };
        let rank = 7;
        for (verdict, expected) in [
            (
                won,
                "won: rank 1,234 in tier b, in batch 2, which is published; to be redeemed",
            ),
            (Verdict::Promoted { rank }, "promoted: rank 8 in tier b"),
            (
                Verdict::Waiting { rank, place: 3 },
                "waiting: rank 8 in tier b, number 3 on the",
            ),
            (
                Verdict::NotWon { rank },
                "not won: rank 8 in tier b, behind",
            ),
            (Verdict::Struck { rank }, "struck: rank 8"),
            (
                Verdict::Vacated { rank },
                "vacated: rank 8 in tier b, and the prize was struck, renounced or not",
            ),
            (
                Verdict::Renounced { rank },
                "renounced: rank 8 in tier b; two institutions recorded",
            ),
            (
                Verdict::Annulled { is_last: false },
                "annulled: this draw does not count, because an objection against it was upheld; \
                 members void it, and the next attempt follows",
            ),
            (Verdict::Voided, "voided: nobody won"),
        ] {
            let text = describe(&checked(verdict, LotteryStage::Certified));
            assert!(text.starts_with(expected), "{text}");
        }
        let stage = LotteryStage::Frozen;
        let text = describe(&checked(Verdict::NotDrawnYet { stage }, stage));
        assert_eq!(text, "not drawn yet: the lottery is frozen, in attempt 1");
    }

    #[test]
    fn a_test_draw_never_reads_as_a_real_result() {
        let won = Verdict::Won {
            rank: 7,
            batch: 0,
            published: true,
        };
        let mut at = checked(won, LotteryStage::Complete);
        assert!(describe(&at).contains("the notary has not certified it yet"));
        at.lottery.rules.as_mut().unwrap().test_draw = true;
        for verdict in [won, Verdict::Promoted { rank: 7 }] {
            at.verdict = verdict;
            let text = describe(&at);
            assert!(
                text.starts_with("test draw, which gives nobody a prize: "),
                "{text}"
            );
            for real in ["won", "got a prize", "certified"] {
                assert!(!text.contains(real), "{text}");
            }
        }
    }

    #[test]
    fn who_was_removed_reads_when_why_and_what_may_have_followed() {
        let removed = Verdict::Removed { at_ms: 2_000 };
        let mut at = checked(removed, LotteryStage::Certified);
        at.lottery.corrections.push(v1::RosterCorrected {
            at_ms: 2_000,
            removed: 1,
            document_hash: vec![0xab; 32].into(),
            ..Default::default()
        });
        let text = describe(&at);
        for expected in [
            "1970-01-01T00:00:02",
            &"ab".repeat(32),
            "under another number",
        ] {
            assert!(text.contains(expected), "{text}");
        }
    }

    #[test]
    fn a_rank_is_that_in_the_last_round_that_the_row_entered() {
        let mut at = checked(Verdict::NotWon { rank: 7 }, LotteryStage::Certified);
        at.row.tier = 0;
        at.tiers = vec![0, 1];
        assert!(describe(&at).starts_with("not won: rank 8 in tier b"));
    }

    #[test]
    fn who_has_a_prize_reads_what_to_do_with_it_and_until_when() {
        let mut at = checked(Verdict::Promoted { rank: 7 }, LotteryStage::Certified);
        let until = |at: &Checked, now_ms| label(at, prize(at, now_ms), now_ms);
        assert!(until(&at, 6_000).contains("; to be redeemed until 1970-01-01T00:00:06.000Z"));
        assert!(until(&at, 6_001).contains("; not redeemed until 1970-01-01T00:00:06.000Z"));
        let old = label(&at, Some(PrizeFacts::Unknown { until_ms: 6_000 }), 9_000);
        assert!(old.contains("too old to show whether it was"), "{old}");
        at.place.set_status(PlaceStatus::Redeemed);
        at.place.since_ms = 500;
        assert!(describe(&at).contains("; redeemed at 1970-01-01T00:00:00.500Z (ledger time)"));
    }

    #[test]
    fn who_is_objected_to_reads_since_when_until_when_and_what_to_do() {
        let mut at = checked(Verdict::Promoted { rank: 7 }, LotteryStage::Certified);
        assert!(!describe(&at).contains("contested"));
        at.place.objections_open = 1;
        at.place.contested_since_ms = 2_000;
        at.lottery.rules.as_mut().unwrap().objection_window_ms = 3_000;
        let text = describe(&at);
        for expected in [
            "since 1970-01-01T00:00:02",
            "before 1970-01-01T00:00:05",
            "give your evidence to the notary",
        ] {
            assert!(text.contains(expected), "{text}");
        }
        // The time to respond has not begun, however old the objection is.
        at.lottery.set_stage(LotteryStage::Drawing);
        let text = label(&at, None, 9_000);
        assert!(text.contains("before all results are published"), "{text}");
    }
}
