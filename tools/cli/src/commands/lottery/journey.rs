//! An applicant's journey through a lottery, in words: what came before the draw, the rounds, the
//! choice, and the notary's certificate.

use cairn_ledger::apps::lottery::check::{Checked, Verdict};
use cairn_ledger::apps::lottery::choices::ChoiceHistory;
use cairn_ledger::apps::lottery::journey::{Choice, Journey, Round};
use cairn_office::lottery::told;

use super::preparation::PreparationView;
use crate::output::{count, ledger_time, line, many};

/// The journey of a verified row, as lines of a table. What a lottery does not have is left out.
pub fn lines(
    checked: &Checked,
    history: &ChoiceHistory,
    preparation: &PreparationView,
) -> Vec<(String, String)> {
    let lottery = &checked.lottery;
    let mut lines = preparation.lines.clone();
    lines.extend(journey_lines(&Journey::of(checked), history));
    // Without a way that leads there, the verdict says enough about the certificate.
    if !lines.is_empty() && lottery.certified_at_ms > 0 {
        let document = hex::encode(&lottery.document_hash);
        let time = ledger_time(lottery.certified_at_ms);
        let text = format!("at {time}, with the notarial document {document}");
        lines.push(line("certified", text));
    }
    let why = match checked.verdict {
        Verdict::Vacated { .. } => told::why_vacated(lottery, history),
        _ => None,
    };
    lines.extend(why.map(|why| line("vacated", format!("the prize was {why}"))));
    lines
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
    use cairn_ledger::apps::lottery::roster::Row;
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

    fn table(checked: &Checked) -> Vec<(String, String)> {
        let preparation = PreparationView::of(&checked.lottery, 9_000);
        lines(checked, &history(checked), &preparation)
    }

    #[test]
    fn the_whole_journey_is_shown() {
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
        assert_eq!(
            table(&housed()),
            expected.map(|(name, value)| line(name, value))
        );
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
    fn a_lottery_without_any_of_this_has_no_lines() {
        let mut checked = housed();
        checked.lottery.callers.clear();
        let rules = checked.lottery.rules.as_mut().unwrap();
        rules.order_of_choice = false;
        rules.tiers[0].then = 0;
        assert!(table(&checked).is_empty());
    }
}
