//! `cairn lottery recompute`: draws a lottery again, from the ledger or from a file, and compares
//! everything.
//!
//! Records from a node and from a file are verified in the same way (`cairn_office`); with a file, no
//! node is needed. The result does not show whether the roster contains the right people.

use std::path::PathBuf;
use std::time::Instant;

use cairn_audit::lottery::beacon::Beacon;
use cairn_audit::lottery::history::{Attempt, History};
use cairn_audit::lottery::record::{self, Record};
use cairn_audit::lottery::state::{stage_label, winners};
use cairn_client::ids::parse_hash;
use cairn_client::{json, session};
use cairn_ledger::apps::lottery::choices::{self, ChoiceHistory};
use cairn_ledger::apps::lottery::facts::LotteryFacts;
use cairn_ledger::apps::lottery::rounds;
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::chain::Chain;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::facts::NotShown;
use cairn_ledger::verify::facts::not_shown;
use cairn_office::lottery::queries::fetch::fetch;
use cairn_office::lottery::told;
use cairn_proto::v1;
use clap::Args;
use serde::Serialize;
use serde_json::Value;

use super::assurance;
use super::preparation::{PreparationView, TEST_DRAW};
use super::rows::{RowView, removed_label};
use super::show::prizes_label;
use crate::certificate::Certificate;
use crate::exit::Failure;
use crate::global::{Global, pinned_chain_id};
use crate::output::{self, count, line, many};
use crate::progress;
use crate::remedies;

/// Number of winners in the order of choice that a table shows.
const MAX_SHOWN_WINNERS: usize = 20;

/// The source of a lottery's record.
#[derive(Debug, Args)]
pub struct Source {
    /// The lottery's id
    #[arg(value_parser = parse_hash, required_unless_present = "from")]
    id: Option<Hash>,
    /// Read the lottery's record from this file, written by cairn lottery export, instead of querying a node
    #[arg(long, value_name = "FILE")]
    from: Option<PathBuf>,
}

impl Source {
    /// Reads and verifies the record. Also returns when the computation began, after fetching.
    pub async fn read(&self, global: &Global) -> Result<(Chain, Record, Instant), Failure> {
        let (chain, record, started) = match (&self.from, &self.id) {
            (Some(path), _) => {
                let started = Instant::now();
                let (chain, record) = record::read(&pinned_chain_id(global)?, path)?;
                (chain, record, started)
            }
            (None, Some(id)) => {
                let session = session::connect(&global.settings()?).await?;
                let bar = progress::bar(global, 0, "blocks");
                let file = fetch(&session, id, &bar).await?;
                bar.finish();
                let started = Instant::now();
                let record = Record::of(&session.chain, file)
                    .map_err(|failure| failure.during(session.node()))?;
                (Chain::clone(&session.chain), record, started)
            }
            (None, None) => {
                return Err(Failure::usage("specify the lottery: ID or --from FILE"));
            }
        };
        match self.id {
            Some(id) if id != record.lottery.id => Err(Failure::failed(format!(
                "the record is for lottery {}, not {id}",
                record.lottery.id
            ))),
            _ => Ok((chain, record, started)),
        }
    }
}

/// Arguments of `cairn lottery recompute`.
#[derive(Debug, Args)]
pub struct Recompute {
    #[command(flatten)]
    source: Source,
}

/// Recomputes the lottery, and prints the result.
pub async fn run(global: &Global, args: Recompute) -> Result<(), Failure> {
    let started = Instant::now();
    let (chain, record, computing) = args.source.read(global).await?;
    let history = History::of(&chain, &record)?;
    if !history.is_drawn() {
        let (id, stage) = (record.lottery.id, stage_label(record.lottery.state.stage()));
        return Err(Failure::failed(format!(
            "lottery {id} is {stage}, and was not drawn yet; see: cairn lottery show {id}"
        )));
    }
    let facts = record.facts(&chain);
    let mut recomputed = Recomputed::of(&record, &history, &facts);
    recomputed.compute_seconds = computing.elapsed().as_secs_f64();
    recomputed.seconds = started.elapsed().as_secs_f64();
    output::print(global, &recomputed, Recomputed::table);
    Ok(())
}

/// The result, as it is printed.
#[derive(Debug, Serialize)]
struct Recomputed {
    ok: bool,
    lottery_id: String,
    stage: &'static str,
    /// All rows of the roster, including removed ones.
    rows: u64,
    #[serde(skip)]
    removed: String,
    #[serde(flatten)]
    preparation: PreparationView,
    chunks: usize,
    tiers: usize,
    /// The tiers of the last attempt, in the order of the draw. Left out if it is not drawn, or if no tier
    /// leads to another one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    rounds: Vec<Round>,
    winners: u64,
    /// The published part of the order in which winners choose. Left out if the lottery has no such order,
    /// or is not drawn.
    #[serde(skip_serializing_if = "Option::is_none")]
    order_of_choice: Option<Vec<RowView>>,
    batches: usize,
    /// Number of the last attempt, starting from 1. JSON has it in `facts`.
    #[serde(skip)]
    attempt: u32,
    /// Number of attempts that were drawn again: all whose seed is known, including voided ones.
    attempts_drawn: usize,
    attempts_voided: usize,
    objections: usize,
    promotions: usize,
    /// How often winners chose, gave up a prize or did not come. Left out if nothing of it is recorded.
    #[serde(skip_serializing_if = "Option::is_none")]
    choices: Option<usize>,
    /// The beacon, with the round of the last attempt. None in a closed lottery.
    beacon: Option<Beacon>,
    /// The seed of the last attempt. Empty if it is not drawn.
    seed: String,
    /// Duration of the draw: contributions, beacon, seed, tickets, sorting, the rankings' roots, and
    /// what followed.
    draw_ms: f64,
    /// Duration of the draw and of verifying the roster's root, all signatures and all inclusion
    /// proofs.
    compute_seconds: f64,
    /// Duration of the command, including fetching.
    seconds: f64,
    /// What was recorded for winners besides one choice each, in words.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    changes: Vec<String>,
    not_shown: Value,
    #[serde(skip)]
    not_proven: Vec<String>,
    #[serde(flatten)]
    facts: Value,
    #[serde(skip)]
    fact_lines: Vec<(String, String)>,
    certificate: Certificate,
}

/// A tier that was drawn.
#[derive(Debug, Serialize)]
struct Round {
    name: String,
    /// Number of prizes in the rules.
    quota: u32,
    entrants: u64,
    winners: u64,
}

impl Round {
    fn of((tier, result): (&v1::Tier, &v1::TierResult)) -> Round {
        Round {
            name: tier.name.clone(),
            quota: tier.quota,
            entrants: result.entrants,
            winners: result.winners,
        }
    }

    fn label(&self) -> String {
        format!(
            "{}: {}, {}, {} drawn",
            self.name,
            prizes_label(self.quota, self.winners),
            many(self.entrants, "entrant"),
            count(self.winners)
        )
    }
}

/// The tiers, if rows that are not drawn in one of them enter a later one.
fn consecutive(attempt: &Attempt<'_>) -> Vec<Round> {
    let rules = attempt.state.rules.as_ref();
    match rules.is_some_and(rounds::are_consecutive) {
        true => attempt.tiers().map(Round::of).collect(),
        false => Vec::new(),
    }
}

/// The published winners in the order of choice.
fn order_of_choice(attempt: &Attempt<'_>) -> Option<Vec<RowView>> {
    let (order, _) = rounds::order_of_choice(attempt.state)?;
    let row = |serial| RowView::of(attempt.state, serial);
    Some(attempt.published(order).map(row).collect())
}

/// Absences, replaced units and renunciations, with their rows.
fn changes(record: &Record) -> Vec<String> {
    let state = &record.lottery.state;
    let histories = choices::of_record(state, &record.entries);
    let of_row = |(serial, history): (&u64, &ChoiceHistory)| {
        let (row, events) = (RowName::of(state, *serial), told::choice(history));
        events
            .into_iter()
            .map(move |event| format!("{row}: {}", event.en))
    };
    let alike = told::alike(state, &histories)
        .into_iter()
        .map(|alike| alike.en);
    histories.iter().flat_map(of_row).chain(alike).collect()
}

impl Recomputed {
    fn of(record: &Record, history: &History<'_>, facts: &LotteryFacts) -> Recomputed {
        let state = &record.lottery.state;
        let as_of_ms = record.lottery.checkpoint.header().timestamp_ms;
        let attempts = &history.attempts;
        let last = attempts.last();
        let choices = attempts.iter().flat_map(|attempt| &attempt.choices);
        let choices: usize = choices.map(|(_, body)| body.choices.len()).sum();
        let drawn = attempts.iter().filter(|a| !a.state.seed.is_empty());
        Recomputed {
            ok: true,
            lottery_id: record.lottery.id.to_string(),
            stage: stage_label(state.stage()),
            rows: state.rows,
            removed: removed_label(state),
            preparation: PreparationView::of(state, as_of_ms),
            chunks: record.chunks().count(),
            tiers: state.rules.as_ref().map_or(0, |rules| rules.tiers.len()),
            rounds: last.map(consecutive).unwrap_or_default(),
            winners: winners(state),
            order_of_choice: last.and_then(order_of_choice),
            batches: attempts.iter().map(|a| a.batches.len()).sum(),
            attempt: state.attempt,
            attempts_drawn: drawn.count(),
            attempts_voided: state.voids.len(),
            objections: attempts.iter().map(|a| a.objections.len()).sum(),
            promotions: attempts.iter().map(|a| a.promotions.len()).sum(),
            choices: (choices > 0).then_some(choices),
            beacon: record.lottery.describe_beacon(),
            seed: hex::encode(&state.seed),
            draw_ms: history.draw_took.as_secs_f64() * 1_000.0,
            compute_seconds: 0.0,
            seconds: 0.0,
            changes: changes(record),
            not_shown: serde_json::json!(json::certificate::NotShown::all(&not_shown::of_lottery(
                facts
            ))),
            not_proven: facts
                .caveats
                .iter()
                .map(|caveat| remedies::not_proven(&NotShown::Lottery(*caveat)))
                .collect(),
            facts: serde_json::json!(json::lottery::LotteryFacts::of(facts)),
            fact_lines: assurance::lottery_lines(&record.lottery.id, facts),
            certificate: Certificate::of(&record.lottery.checkpoint),
        }
    }

    fn rows(&self) -> String {
        let (rows, chunks) = (count(self.rows), count(self.chunks as u64));
        format!("{rows}{} in {chunks} proven entries", self.removed)
    }

    /// Consecutive rounds and the order of choice. Nothing for lotteries without them.
    fn rounds(&self) -> Vec<(String, String)> {
        let rounds = (1..).zip(&self.rounds);
        let rounds = rounds.map(|(n, round)| line(&format!("round {n}"), round.label()));
        let order = self.order_of_choice.as_deref().map(order_label);
        let order = order.map(|order| line("choice", order));
        rounds.chain(order).collect()
    }

    fn afterwards(&self) -> String {
        let (objections, promotions) = (self.objections, self.promotions);
        let choices = match self.choices {
            None => String::new(),
            Some(choices) => format!(", {choices} choice(s)"),
        };
        format!(
            "{objections} objection(s), {promotions} promotion(s){choices}, all according to the rules"
        )
    }

    fn table(&self) -> Vec<(String, String)> {
        let mut lines = Vec::new();
        if self.preparation.test_draw {
            lines.push(line("test draw", TEST_DRAW));
        }
        lines.extend([
            line("lottery", &self.lottery_id),
            line("stage", format!("{}, attempt {}", self.stage, self.attempt)),
            line("rows", self.rows()),
        ]);
        lines.extend(self.preparation.lines.iter().cloned());
        lines.extend([
            line(
                "seed",
                if self.seed.is_empty() {
                    "not known"
                } else {
                    &self.seed
                },
            ),
            line(
                "winners",
                format!("{} in {} tier(s)", count(self.winners), self.tiers),
            ),
            line(
                "batches",
                format!("{} published, each as drawn", count(self.batches as u64)),
            ),
        ]);
        lines.extend(self.rounds());
        if let Some(beacon) = &self.beacon {
            lines.push(line("beacon", beacon.label()));
        }
        if self.attempts_voided > 0 {
            let (drawn, voided) = (self.attempts_drawn, self.attempts_voided);
            lines.push(line(
                "attempts",
                format!("{voided} voided; {drawn} drawn, and all drawn again here"),
            ));
        }
        if self.objections + self.promotions > 0 || self.choices.is_some() {
            lines.push(line("afterwards", self.afterwards()));
        }
        if !self.changes.is_empty() {
            lines.push(line("changes", self.changes.join("\n")));
        }
        lines.extend(self.fact_lines.iter().cloned());
        lines.extend([
            line(
                "result",
                "the same: roster, dice, contributions, beacon, seed, ranking, cut-offs, \
                 batches\nand promotions match the certified states",
            ),
            line("not proven", self.not_proven.join("\n")),
            line(
                "time",
                format!(
                    "{:.0} ms to draw, {:.2} s to compute, {:.2} s in all",
                    self.draw_ms, self.compute_seconds, self.seconds
                ),
            ),
        ]);
        lines.extend(self.certificate.summary());
        lines
    }
}

/// The first winners in the order of choice, by the numbers that people see.
fn order_label(order: &[RowView]) -> String {
    let first = order.iter().take(MAX_SHOWN_WINNERS);
    let first: Vec<String> = first.map(|row| count(row.name().value())).collect();
    let first = first.join("  ");
    match order.len().saturating_sub(MAX_SHOWN_WINNERS) as u64 {
        _ if order.is_empty() => "the order is not published yet".to_owned(),
        0 => format!("in this order: {first}"),
        more => format!(
            "in this order: {first}\nand {} more: print all with -o json",
            count(more)
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_order_of_choice_is_cut_and_says_so() {
        let row = |serial| RowView::new(serial, RowName::Number(serial + 1));
        let order: Vec<RowView> = (0..96).map(row).collect();
        assert_eq!(order_label(&order[..3]), "in this order: 1  2  3");
        assert!(order_label(&order).ends_with("  20\nand 76 more: print all with -o json"));
        assert_eq!(order_label(&[]), "the order is not published yet");
    }

    #[test]
    fn a_round_says_what_was_left_for_it() {
        let tier = v1::Tier {
            name: "everybody".to_owned(),
            quota: 8,
            ..Default::default()
        };
        let result = |winners| v1::TierResult {
            entrants: 24,
            winners,
            ..Default::default()
        };
        let labels = [8, 10].map(|winners| Round::of((&tier, &result(winners))).label());
        assert_eq!(labels[0], "everybody: 8 prizes, 24 entrants, 8 drawn");
        let left = "everybody: 8 prizes and 2 left from earlier rounds, 24 entrants, 10 drawn";
        assert_eq!(labels[1], left);
    }
}
