//! Explains an applicant's result: what is proven, and what is not.

use std::time::Duration;

use cairn_ledger::lottery::check::{Checked, Verdict};
use cairn_ledger::lottery::journey::{Journey, is_test_draw};
use cairn_ledger::lottery::schedule::Moment;
use cairn_ledger::lottery::standing::{Prize, prize};
use cairn_office::beacon::Beacon;
use cairn_office::lottery::check::{Asked, Proven};
use cairn_office::lottery::state::stage_label;
use cairn_proto::v1::{self, LotteryStage};
use serde::Serialize;

use super::journey::JourneyView;
use super::rows::{Listed, RowView};
use crate::age::{OTHER_NODE, as_of};
use crate::certificate::Certificate;
use crate::output::{count, ledger_time, line, many, timestamp};

/// A result, as it is printed.
#[derive(Debug, Serialize)]
pub struct Standing {
    verdict: &'static str,
    label: String,
    lottery_id: String,
    attempt: u32,
    #[serde(flatten)]
    row: RowView,
    #[serde(flatten)]
    listed: Option<Listed>,
    /// The tier of the rank: the last one that the row entered.
    tier: u32,
    /// Rank within the tier, from 0 as on the ledger. Text output counts from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    rank: Option<u64>,
    /// Batch, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    batch: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    published: Option<bool>,
    /// Position on the waiting list, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    redeemed_ledger_time: Option<String>,
    /// If an objection against the row waits for its ruling: since when, and the earliest time at
    /// which the prize can be struck. The latter is unknown until all results are published.
    #[serde(skip_serializing_if = "Option::is_none")]
    contested_since_ledger_time: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    contested_until_ledger_time: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    removed_ledger_time: Option<String>,
    #[serde(flatten)]
    journey: JourneyView,
    stage: &'static str,
    /// The beacon that completes the seed. None in a closed lottery.
    beacon: Option<Beacon>,
    proven: Vec<String>,
    not_proven: Vec<&'static str>,
    /// The node that returned the proof. None if it was in the receipt.
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<String>,
    /// Duration of the whole command in milliseconds.
    took_ms: f64,
    /// Duration of the verification in milliseconds.
    verified_ms: f64,
    certificate: Certificate,
}

impl Standing {
    /// Converts a verified proof, as it is at `now_ms`.
    pub fn of(applicant: &Asked, proven: &Proven, took: Duration, now_ms: u64) -> Standing {
        let checked = &proven.checked;
        // A proof from a receipt may be old, and does not show what happened since.
        let real_ms = now_ms;
        let now_ms = now_ms.min(proven.checkpoint.latest_as_of_ms());
        let now_ms = Moment::of(&proven.checkpoint, now_ms).next_block_ms();
        let prize = prize(checked, now_ms);
        let journey = JourneyView::of(checked, now_ms);
        let (batch, published) = match checked.verdict {
            Verdict::Won {
                batch, published, ..
            } => (Some(batch), Some(published)),
            _ => (None, None),
        };
        let place = match checked.verdict {
            Verdict::Waiting { place, .. } => Some(place),
            _ => None,
        };
        let since = checked.place.contested_since_ms;
        Standing {
            verdict: name(checked),
            label: label(checked, prize, real_ms),
            lottery_id: applicant.lottery_id.to_string(),
            attempt: checked.lottery.attempt,
            row: RowView::of(&checked.lottery, applicant.receipt.serial),
            listed: Listed::of(&checked.lottery, (checked.row.tier, checked.row.weight)),
            tier: checked.tier(),
            rank: checked.verdict.rank(),
            batch,
            published,
            place,
            redeemed_ledger_time: match prize {
                Some(Prize::Redeemed { at_ms }) => Some(timestamp(at_ms)),
                _ => None,
            },
            contested_since_ledger_time: checked.is_contested().then(|| timestamp(since)),
            contested_until_ledger_time: checked.contested_until().map(timestamp),
            removed_ledger_time: match checked.verdict {
                Verdict::Removed { at_ms } => Some(timestamp(at_ms)),
                _ => None,
            },
            stage: stage_label(checked.lottery.stage()),
            beacon: proven.beacon.clone(),
            proven: what_is_proven(checked, proven),
            not_proven: what_is_not_proven(checked, proven.beacon.as_ref(), &journey),
            journey,
            node: proven.node.clone(),
            took_ms: took.as_secs_f64() * 1_000.0,
            verified_ms: proven.verified_ms,
            certificate: Certificate::of(&proven.checkpoint),
        }
    }

    /// The result, as lines of a table.
    pub fn table(&self) -> Vec<(String, String)> {
        let source = match &self.node {
            Some(node) => format!("{node}, and verified here"),
            None => "the receipt; no node was asked. For the present state add --online".to_owned(),
        };
        let drawn_by = match &self.beacon {
            Some(beacon) => beacon.label(),
            None => "all contributors together, without a beacon".to_owned(),
        };
        let mut lines = vec![line("verdict", &self.label)];
        let advice = match self.node {
            Some(_) => OTHER_NODE,
            None => "ask a node with --online",
        };
        lines.extend(as_of(self.certificate.latest_as_of_ms, advice));
        let name = self.row.name();
        lines.extend([
            line("lottery", &self.lottery_id),
            line(name.noun(), name.value()),
        ]);
        let listed = self.listed.as_ref();
        lines.extend(listed.map(|listed| line("tier", listed.label())));
        lines.extend(self.journey.lines.iter().cloned());
        lines.extend([
            line("drawn by", drawn_by),
            line("proven", self.proven.join("\n")),
            line("not proven", self.not_proven.join("\n")),
            line("proof from", source),
            line(
                "took",
                format!(
                    "{:.1} ms, of which verifying {:.1} ms",
                    self.took_ms, self.verified_ms
                ),
            ),
        ]);
        lines.extend(self.certificate.summary());
        lines
    }
}

/// The name of a result in JSON. Programs that look for winners find none in a test draw.
fn name(checked: &Checked) -> &'static str {
    match checked.verdict {
        _ if checked.verdict.rank().is_some() && is_test_draw(&checked.lottery) => "test draw",
        Verdict::NotDrawnYet { .. } => "not drawn yet",
        Verdict::Annulled { .. } => "annulled",
        Verdict::Voided => "voided",
        Verdict::Won { .. } => "won",
        Verdict::Promoted { .. } => "promoted",
        Verdict::Waiting { .. } => "waiting",
        Verdict::NotWon { .. } => "not won",
        Verdict::Struck { .. } => "struck",
        Verdict::Vacated { .. } => "vacated",
        Verdict::Renounced { .. } => "renounced",
        Verdict::Removed { .. } => "removed",
    }
}

/// The result in words, read at `now_ms`. The prize is as it was when the proof was made.
fn label(checked: &Checked, prize: Option<Prize>, now_ms: u64) -> String {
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
            format!("renounced: {rank}, and the winner gave up the prize in writing")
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
    let next = prize.map(|prize| next_step(prize, now_ms));
    let next = next.unwrap_or_default();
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
fn next_step(prize: Prize, now_ms: u64) -> String {
    match prize {
        Prize::Uncertified => "; the notary has not certified it yet".to_owned(),
        Prize::OffLedger => String::new(),
        Prize::Redeemable { until_ms } if until_ms < now_ms => format!(
            "; it had to be redeemed until {}, and this proof is too old to show whether it was",
            ledger_time(until_ms)
        ),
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

fn what_is_proven(checked: &Checked, proven: &Proven) -> Vec<String> {
    let rows = many(checked.lottery.rows, "row");
    let roster = match checked.lottery.stage() {
        LotteryStage::Open => "roster so far",
        _ => "frozen roster",
    };
    let mut facts = vec![format!(
        "the salt opens this row, and the row is in the {roster} of {rows}"
    )];
    if let Verdict::Removed { .. } = checked.verdict {
        facts.push("a correction removed the row".to_owned());
    } else if !checked.lottery.seed.is_empty() {
        facts.push("the ticket was computed again from the certified seed".to_owned());
        facts.push("the present state of the prize".to_owned());
    }
    let height = count(proven.checkpoint.header().height);
    facts.push(format!(
        "all of it under the certified map of block {height}"
    ));
    facts
}

fn what_is_not_proven(
    checked: &Checked,
    beacon: Option<&Beacon>,
    journey: &JourneyView,
) -> Vec<&'static str> {
    let mut caveats = vec!["that the roster contains the right people"];
    if beacon.is_some_and(|beacon| beacon.private) {
        caveats.push("that nobody knew the seed in advance: the beacon is private");
    }
    if !checked.lottery.seed.is_empty() {
        caveats.push("that everybody else's rank is right (cairn lottery recompute shows that)");
    }
    if checked.may_be_annulled() {
        caveats.push(
            "that no objection against the whole draw was upheld (cairn lottery show says so)",
        );
    }
    caveats.extend(journey.not_proven());
    caveats.push("changes after the time in latest as of");
    caveats
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::lottery::roster::Row;
    use cairn_proto::v1::PlaceStatus;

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
            (Verdict::Renounced { rank }, "renounced: rank 8"),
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
            assert_eq!(name(&at), "test draw");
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
        assert_eq!(name(&at), "removed");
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
        let old = label(&at, prize(&at, 2_000), 9_000);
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
