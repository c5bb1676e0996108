//! An applicant's journey through a lottery, in JSON and in words: what came before the draw, the rounds, the
//! choice, and the notary's certificate.

use cairn_ledger::lottery::check::{Checked, Verdict};
use cairn_ledger::lottery::choices::ChoiceHistory;
use cairn_ledger::lottery::journey::{Choice, Journey, Round};
use cairn_office::lottery::told;
use serde::Serialize;

use super::preparation::PreparationView;
use crate::output::{count, ledger_time, line, many, timestamp};

/// The journey, as it is printed. What a lottery does not have is left out.
#[derive(Debug, Serialize)]
pub struct JourneyView {
    #[serde(flatten)]
    preparation: PreparationView,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    rounds: Vec<RoundView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    choice: Option<ChoiceView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    certified: Option<CertifiedView>,
    /// The journey as lines of a table.
    #[serde(skip)]
    pub lines: Vec<(String, String)>,
}

#[derive(Debug, Serialize)]
struct RoundView {
    /// Index of the tier, from 0. Text output counts rounds from 1.
    tier: u32,
    name: String,
    prizes: u64,
    drawn: bool,
    /// From 0. Only in the last round.
    #[serde(skip_serializing_if = "Option::is_none")]
    rank: Option<u64>,
}

#[derive(Debug, Serialize)]
struct ChoiceView {
    /// In the order of choice, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    rank: Option<u64>,
    of: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    unit: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    absent_ledger_time: Option<String>,
}

#[derive(Debug, Serialize)]
struct CertifiedView {
    ledger_time: String,
    document_hash: String,
}

impl JourneyView {
    /// Converts the journey of a verified row, as it is at `now_ms`.
    pub fn of(checked: &Checked, history: &ChoiceHistory, now_ms: u64) -> JourneyView {
        let (journey, lottery) = (Journey::of(checked), &checked.lottery);
        let mut preparation = PreparationView::of(lottery, now_ms);
        let mut lines = std::mem::take(&mut preparation.lines);
        lines.extend(journey_lines(&journey, history));
        // Without a way that leads there, the verdict says enough about the certificate.
        let certified = (!lines.is_empty() && lottery.certified_at_ms > 0).then(|| {
            let document = hex::encode(&lottery.document_hash);
            let time = ledger_time(lottery.certified_at_ms);
            let text = format!("at {time}, with the notarial document {document}");
            lines.push(line("certified", text));
            CertifiedView {
                ledger_time: timestamp(lottery.certified_at_ms),
                document_hash: document,
            }
        });
        let why = match checked.verdict {
            Verdict::Vacated { .. } => told::why_vacated(lottery, history),
            _ => None,
        };
        lines.extend(why.map(|why| line("vacated", format!("the prize was {why}"))));
        JourneyView {
            preparation,
            rounds: journey.rounds.iter().map(RoundView::from).collect(),
            choice: journey.choice.as_ref().map(ChoiceView::from),
            certified,
            lines,
        }
    }
}

impl From<&Round<'_>> for RoundView {
    fn from(round: &Round<'_>) -> RoundView {
        RoundView {
            tier: round.tier,
            name: round.name.to_owned(),
            prizes: round.prizes,
            drawn: round.is_drawn,
            rank: round.rank,
        }
    }
}

impl From<&Choice<'_>> for ChoiceView {
    fn from(choice: &Choice<'_>) -> ChoiceView {
        ChoiceView {
            rank: choice.rank,
            of: choice.of,
            unit: choice.unit.map(str::to_owned),
            absent_ledger_time: choice.absent_at_ms.map(timestamp),
        }
    }
}

/// The rounds and the choice, as lines of a table.
fn journey_lines(journey: &Journey<'_>, history: &ChoiceHistory) -> Vec<(String, String)> {
    let rounds = journey.rounds.iter();
    let rounds = rounds.map(|round| line(&format!("round {}", round.tier + 1), round_label(round)));
    let choice = journey.choice.as_ref();
    let turn = choice.map(|choice| choice_label(choice, history));
    let since = told::choice(history).into_iter().map(|event| event.en);
    let choice: Vec<String> = turn.into_iter().chain(since).collect();
    let choice = (!choice.is_empty()).then(|| line("choice", choice.join("\n")));
    rounds.chain(choice).collect()
}

fn round_label(round: &Round<'_>) -> String {
    let prizes = many(round.prizes, "prize");
    let drawn = match round.is_drawn {
        true => "drawn",
        false => "not drawn",
    };
    let rank = round.rank.map(|rank| format!(", rank {}", count(rank + 1)));
    let rank = rank.unwrap_or_default();
    format!("{}, {prizes}: {drawn}{rank}", round.name)
}

fn choice_label(choice: &Choice<'_>, history: &ChoiceHistory) -> String {
    let of = count(choice.of);
    let turn = match choice.rank {
        Some(rank) => format!(
            "position {} of {of} in the order of choice",
            count(rank + 1)
        ),
        None => format!("after the {of} in the order of choice, as one from the waiting list"),
    };
    let made = match (choice.unit, choice.absent_at_ms) {
        (Some(unit), _) if !history.is_complete => {
            format!("; chose {unit}, or was given it instead of another unit")
        }
        (Some(unit), _) => match history.first_unit.as_deref() {
            Some(first) if first != unit => format!("; chose {first}, and now has {unit}"),
            _ => format!("; chose {unit}"),
        },
        (None, Some(at_ms)) => format!(
            "; did not come for it at {}, and can still choose",
            ledger_time(at_ms)
        ),
        (None, None) if choice.through > 0 => {
            format!("; {} of them have had their turn", count(choice.through))
        }
        (None, None) => String::new(),
    };
    turn + &made
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::lottery::roster::Row;
    use cairn_proto::v1;

    use super::*;

    /// A family that was not drawn in the first round, won in the second one, and chose a flat.
    fn housed() -> Checked {
        let tier = |name: &str, then| v1::Tier {
            name: name.to_owned(),
            then,
            ..Default::default()
        };
        let result = |winners| v1::TierResult {
            winners,
            entrants: 300,
            ..Default::default()
        };
        Checked {
            verdict: Verdict::Won {
                rank: 36,
                batch: 0,
                published: true,
            },
            lottery: v1::LotteryState {
                rules_version: 5,
                certified_at_ms: 9_000,
                document_hash: vec![0xde; 32].into(),
                rules: Some(v1::LotteryOpen {
                    tiers: vec![tier("no home yet", 2), tier("everybody", 0)],
                    order_of_choice: true,
                    ..Default::default()
                }),
                results: vec![result(30), result(66), result(96)],
                dice: vec![3, 1].into(),
                callers: vec![7, 2],
                ..Default::default()
            },
            row: Row {
                commitment: [0; 32],
                tag: [0; 32],
                tier: 0,
                weight: 1,
            },
            place: v1::PlaceState {
                unit: "3-1201".to_owned(),
                ..Default::default()
            },
            tiers: vec![0, 1],
            choice_rank: Some(4),
        }
    }

    fn history(checked: &Checked) -> ChoiceHistory {
        ChoiceHistory::of_place(&checked.lottery, &checked.place)
    }

    #[test]
    fn the_whole_journey_is_shown() {
        let view = JourneyView::of(&housed(), &history(&housed()), 9_000);
        let deed = "de".repeat(32);
        let certified =
            format!("at 1970-01-01T00:00:09.000Z (ledger time), with the notarial document {deed}");
        let expected = [
            ("digits", "3 1, called by serials 7, 2"),
            ("round 1", "no home yet, 30 prizes: not drawn"),
            ("round 2", "everybody, 66 prizes: drawn, rank 37"),
            (
                "choice",
                "position 5 of 96 in the order of choice; chose 3-1201",
            ),
            ("certified", &*certified),
        ];
        assert_eq!(view.lines, expected.map(|(name, value)| line(name, value)));
        let json = serde_json::to_value(&view).unwrap();
        assert_eq!(json["callers"][0]["serial"], 7);
        assert_eq!(json["rounds"][1]["rank"], 36);
        assert_eq!(json["choice"]["unit"], "3-1201");
    }

    #[test]
    fn who_did_not_come_or_still_waits_reads_so() {
        let mut checked = housed();
        checked.place.unit.clear();
        checked.lottery.results[2].chosen_through = 3;
        let label = |checked: &Checked| {
            choice_label(&Journey::of(checked).choice.unwrap(), &history(checked))
        };
        assert!(label(&checked).ends_with("; 3 of them have had their turn"));
        checked.place.absent_at_ms = 9_500;
        assert!(label(&checked).ends_with("and can still choose"));
        checked.verdict = Verdict::Promoted { rank: 70 };
        checked.choice_rank = None;
        assert!(label(&checked).starts_with("after the 96 in the order of choice"));
    }

    #[test]
    fn a_lottery_without_any_of_this_has_neither_lines_nor_keys() {
        let mut checked = housed();
        checked.lottery.callers.clear();
        let rules = checked.lottery.rules.as_mut().unwrap();
        rules.order_of_choice = false;
        rules.tiers[0].then = 0;
        let view = JourneyView::of(&checked, &history(&checked), 9_000);
        assert!(view.lines.is_empty());
        let json = serde_json::to_string(&view).unwrap();
        assert_eq!(json, "{}");
    }
}
