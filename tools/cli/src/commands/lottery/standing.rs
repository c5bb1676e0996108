//! Explains an applicant's result: what is proven, and what is not.

use std::time::Duration;

use cairn_audit::lottery::beacon::Beacon;
use cairn_client::json;
use cairn_client::json::proof::Facts;
use cairn_ledger::apps::lottery::check::{Checked, Verdict};
use cairn_ledger::apps::lottery::facts::ApplicantFacts;
use cairn_ledger::apps::lottery::schedule::Moment;
use cairn_ledger::chain::Chain;
use cairn_ledger::verify::facts::{PrizeFacts, not_shown};
use cairn_office::lottery::queries::check::Proven;
use cairn_proto::v1::{self, LotteryStage};
use serde::Serialize;
use serde_json::Value;

use super::preparation::{NoticeView, PreparationView};
use super::rows::{Listed, RowView};
use super::{assurance, journey, verdict};
use crate::certificate::Certificate;
use crate::output::{count, line, many, timestamp};
use crate::remedies;

/// An applicant's verified result.
#[derive(Debug)]
pub struct ResultView {
    proven: Proven,
    lottery_id: String,
    facts: ApplicantFacts,
    /// The same facts, as HTTP and the client libraries return them.
    facts_json: Value,
    listed: Option<Listed>,
    preparation: PreparationView,
    now_ms: u64,
}

/// A result in JSON: the facts of its proof, and what only the CLI adds.
#[derive(Debug, Serialize)]
pub struct StandingJson<'a> {
    #[serde(flatten)]
    facts: &'a Value,
    #[serde(flatten)]
    listed: Option<&'a Listed>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    notices: &'a [NoticeView],
    /// The beacon that completes the seed. None in a closed lottery.
    beacon: Option<&'a Beacon>,
    /// The node that returned the proof. None if the proof was in the receipt.
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<&'a str>,
}

impl ResultView {
    /// The result at `now_ms`. `proven` is what verifying `proof` with the applicant's salt returned.
    pub fn of(
        chain: &Chain,
        proof: &v1::ApplicantProof,
        proven: Proven,
        now_ms: u64,
    ) -> ResultView {
        let checked = &proven.checked;
        let checkpoint = &proven.checkpoint;
        // A proof from a receipt may be old, and does not show what happened since.
        let shown_ms = now_ms.min(checkpoint.latest_as_of_ms());
        let shown_ms = Moment::of(checkpoint, shown_ms).next_block_ms();
        let facts_json =
            json::lottery::ApplicantFacts::of(chain, proof, checked, checkpoint, true, now_ms);
        ResultView {
            lottery_id: hex::encode(&proof.lottery_id),
            facts: ApplicantFacts::of(chain, proof, checked),
            facts_json: Facts::Applicant(facts_json).on_ledger(chain),
            listed: Listed::of(&checked.lottery, (checked.row.tier, checked.row.weight)),
            preparation: PreparationView::of(&checked.lottery, shown_ms),
            now_ms,
            proven,
        }
    }

    /// The lottery's state in the proof.
    pub fn lottery(&self) -> &v1::LotteryState {
        &self.proven.checked.lottery
    }

    /// The result as JSON.
    pub fn json(&self) -> StandingJson<'_> {
        StandingJson {
            facts: &self.facts_json,
            listed: self.listed.as_ref(),
            notices: &self.preparation.notices,
            beacon: self.proven.beacon.as_ref(),
            node: self.proven.node.as_deref(),
        }
    }

    /// The result, as lines of a table. `took` is the duration of the whole command.
    pub fn table(&self, took: Duration) -> Vec<(String, String)> {
        let ResultView { proven, facts, .. } = self;
        let source = match &proven.node {
            Some(node) => format!("{node}, and verified here"),
            None => "the secret receipt; only a node can show what has happened since".to_owned(),
        };
        let drawn_by = match &proven.beacon {
            Some(beacon) => beacon.label(),
            None => "all contributors together, without a beacon".to_owned(),
        };
        let name = RowView::of(self.lottery(), facts.serial).name();
        let mut lines = vec![
            line("verdict", self.verdict()),
            assurance::attempt_line(&self.lottery_id, &facts.lottery),
            line("lottery", &self.lottery_id),
            line(name.noun(), name.value()),
        ];
        let listed = self.listed.as_ref();
        lines.extend(listed.map(|listed| line("tier", listed.label())));
        lines.extend(journey::lines(
            &proven.checked,
            &facts.choice,
            &self.preparation,
        ));
        lines.push(line("drawn by", drawn_by));
        lines.extend(assurance::draw_lines(&facts.lottery));
        let not_shown = not_shown::of_applicant(facts, true);
        let not_proven = Vec::from_iter(not_shown.iter().map(remedies::not_proven));
        let took = format!(
            "{:.1} ms, of which verifying {:.1} ms",
            took.as_secs_f64() * 1_000.0,
            proven.verified_ms
        );
        lines.extend([
            line("proven", what_is_proven(&proven.checked, proven).join("\n")),
            line("not proven", not_proven.join("\n")),
            line("proof from", source),
            line("took", took),
        ]);
        lines.extend(Certificate::of(&proven.checkpoint).summary());
        lines
    }

    fn verdict(&self) -> String {
        let proven = &self.proven;
        let prize = PrizeFacts::of(&proven.checked, &proven.checkpoint, self.now_ms);
        let label = verdict::label(&proven.checked, prize, self.now_ms);
        if proven.node.is_some() {
            return label;
        }
        let proven_at = timestamp(proven.checkpoint.latest_as_of_ms());
        format!("as of {proven_at}: {label}")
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
            Some(_) => "the current state of the prize",
            None => "the state of the prize when the secret receipt was written",
        };
        facts.push(prize.to_owned());
    }
    let height = count(proven.checkpoint.header().height);
    facts.push(format!(
        "all of it under the certified map of block {height}"
    ));
    facts
}
