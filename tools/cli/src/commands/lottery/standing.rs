//! Explains an applicant's result: what is proven, and what is not.

use std::time::Duration;

use cairn_client::json;
use cairn_ledger::facts::{PrizeFacts, not_shown};
use cairn_ledger::lottery::check::{Checked, Verdict};
use cairn_ledger::lottery::facts::ApplicantFacts;
use cairn_ledger::lottery::schedule::Moment;
use cairn_office::beacon::Beacon;
use cairn_office::lottery::check::{Asked, Proven};
use cairn_office::lottery::state::stage_label;
use cairn_proto::v1::LotteryStage;
use serde::Serialize;
use serde_json::Value;

use super::journey::JourneyView;
use super::rows::{Listed, RowView};
use super::{assurance, verdict};
use crate::certificate::Certificate;
use crate::output::{count, line, many, timestamp};

/// A result, as it is printed.
#[derive(Debug, Serialize)]
pub struct Standing {
    verdict: String,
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
    not_proven: Vec<String>,
    /// The same with keys.
    not_shown: Value,
    /// The facts, as every front end gives them.
    result: Value,
    #[serde(skip)]
    attempt_line: (String, String),
    #[serde(skip)]
    draw_lines: Vec<(String, String)>,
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
    /// Converts a verified proof with its facts, as it is at `now_ms`.
    pub fn of(
        applicant: &Asked,
        proven: &Proven,
        facts: &ApplicantFacts,
        took: Duration,
        now_ms: u64,
    ) -> Standing {
        let checked = &proven.checked;
        let prize = PrizeFacts::of(checked, &proven.checkpoint, now_ms);
        let mut label = verdict::label(checked, prize, now_ms);
        if proven.node.is_none() {
            let proven_at = timestamp(proven.checkpoint.latest_as_of_ms());
            label = format!("as of {proven_at}: {label}");
        }
        // A proof from a receipt may be old, and does not show what happened since.
        let shown_ms = now_ms.min(proven.checkpoint.latest_as_of_ms());
        let shown_ms = Moment::of(&proven.checkpoint, shown_ms).next_block_ms();
        let not_shown = not_shown::of_applicant(facts, true);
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
            verdict: verdict::name(checked),
            label,
            lottery_id: applicant.lottery_id.to_string(),
            attempt: checked.lottery.attempt,
            row: RowView::of(&checked.lottery, applicant.receipt.serial),
            listed: Listed::of(&checked.lottery, (checked.row.tier, checked.row.weight)),
            tier: checked.tier(),
            rank: checked.verdict.rank(),
            batch,
            published,
            place,
            redeemed_ledger_time: prize.and_then(PrizeFacts::redeemed_at_ms).map(timestamp),
            contested_since_ledger_time: checked.is_contested().then(|| timestamp(since)),
            contested_until_ledger_time: checked.contested_until().map(timestamp),
            removed_ledger_time: match checked.verdict {
                Verdict::Removed { at_ms } => Some(timestamp(at_ms)),
                _ => None,
            },
            stage: stage_label(checked.lottery.stage()),
            beacon: proven.beacon.clone(),
            proven: what_is_proven(checked, proven),
            not_proven: not_shown.iter().map(ToString::to_string).collect(),
            not_shown: json::proof::not_shown(&not_shown),
            result: json::lottery::result(checked, facts, prize),
            attempt_line: assurance::attempt_line(&applicant.lottery_id, &facts.lottery),
            draw_lines: assurance::draw_lines(&facts.lottery),
            journey: JourneyView::of(checked, &facts.choice, shown_ms),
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
            None => "the receipt; only a node can show what has happened since".to_owned(),
        };
        let drawn_by = match &self.beacon {
            Some(beacon) => beacon.label(),
            None => "all contributors together, without a beacon".to_owned(),
        };
        let mut lines = vec![line("verdict", &self.label)];
        let name = self.row.name();
        lines.extend([
            self.attempt_line.clone(),
            line("lottery", &self.lottery_id),
            line(name.noun(), name.value()),
        ]);
        let listed = self.listed.as_ref();
        lines.extend(listed.map(|listed| line("tier", listed.label())));
        lines.extend(self.journey.lines.iter().cloned());
        lines.push(line("drawn by", drawn_by));
        lines.extend(self.draw_lines.iter().cloned());
        lines.extend([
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
        let prize = match proven.node {
            Some(_) => "the present state of the prize",
            None => "the state of the prize when the receipt was written",
        };
        facts.push(prize.to_owned());
    }
    let height = count(proven.checkpoint.header().height);
    facts.push(format!(
        "all of it under the certified map of block {height}"
    ));
    facts
}
