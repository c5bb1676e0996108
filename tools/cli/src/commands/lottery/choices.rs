//! `cairn lottery choices`: the order in which winners choose, and what they chose.

use cairn_audit::lottery::state::{Proven, ranking_label};
use cairn_client::ids::parse_hash;
use cairn_client::{json, session};
use cairn_ledger::apps::lottery::choices::ChoiceHistory;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::queries::choices::{Chooser, Turn, order_of_choice};
use cairn_office::lottery::queries::list;
use cairn_office::lottery::told;
use clap::Args;
use serde::Serialize;
use serde_json::Value;

use super::assurance;
use super::preparation::TEST_DRAW;
use super::rows::RowView;
use crate::exit::Failure;
use crate::global::Global;
use crate::{output, progress};

/// Arguments of `cairn lottery choices`.
#[derive(Debug, Args)]
pub struct Choices {
    /// The lottery's id
    #[arg(value_parser = parse_hash)]
    id: Hash,
}

/// Lists the winners in the order of choice, and then those who moved up from a waiting list.
pub async fn run(global: &Global, args: Choices) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let bar = progress::bar(global, 0, "prizes");
    let (lottery, choosers) = order_of_choice(&session, &args.id, &bar).await?;
    let histories = choosers.histories(&session, &lottery, &bar).await?;
    bar.finish();
    let turns = choosers.turns(&lottery.state);
    let mut views = Vec::with_capacity(turns.len());
    for ((row, turn), history) in choosers.rows.iter().zip(turns).zip(&histories) {
        let moved_up = Some(row.tier) != choosers.order;
        views.push(ChoiceView::of(&lottery, row, turn, moved_up, history)?);
    }
    if lottery.rules()?.test_draw {
        output::note(format_args!("note: {TEST_DRAW}"));
    }
    assurance::warn(&list::facts(&session, &lottery).await?);
    let mut header = vec!["position", "number", "result", "unit"];
    if views.iter().any(|view| !view.changes.is_empty()) {
        header.push("changes");
    }
    output::rows(global, &views, &header, |view| {
        let mut cells = view.cells();
        cells.truncate(header.len());
        cells
    });
    Ok(())
}

/// A row that chooses, as it is printed.
#[derive(Debug, Serialize)]
struct ChoiceView {
    /// Index of the order of choice, or of the tier from whose waiting list the row moved up.
    tier: u32,
    /// "order of choice", or the tier's name.
    name: String,
    /// Position there, from 1.
    position: u64,
    moved_up: bool,
    #[serde(flatten)]
    row: RowView,
    /// "waits", "now", "chosen", "absent", "renounced" or "lost".
    result: &'static str,
    /// What was chosen, for the table. Empty for other results.
    #[serde(skip)]
    unit: String,
    /// The unit and its history, with the keys of an applicant's `result`.
    #[serde(flatten)]
    choice: Value,
    attempt: u32,
    test_draw: bool,
    /// The row's absence, replaced units and renunciation, in words.
    #[serde(skip)]
    changes: Vec<String>,
}

impl ChoiceView {
    fn of(
        lottery: &Proven,
        row: &Chooser,
        turn: Turn,
        moved_up: bool,
        history: &ChoiceHistory,
    ) -> Result<ChoiceView, Failure> {
        Ok(ChoiceView {
            tier: row.tier,
            name: ranking_label(lottery.rules()?, row.tier).to_owned(),
            position: row.rank + 1,
            moved_up,
            row: RowView::of(&lottery.state, row.serial),
            result: name(turn),
            unit: row.place.unit.clone(),
            choice: serde_json::json!(json::lottery::ChoiceFacts::of(history)),
            attempt: lottery.state.attempt,
            test_draw: lottery.rules()?.test_draw,
            changes: told::choice(history)
                .into_iter()
                .map(|event| event.en)
                .collect(),
        })
    }

    fn cells(&self) -> Vec<String> {
        let position = match self.moved_up {
            true => format!("moved up, rank {} in \"{}\"", self.position, self.name),
            false => self.position.to_string(),
        };
        let result = match self.result {
            "now" => "next: it is this winner's turn",
            "absent" => "did not come, and can still choose",
            "renounced" => "renounced; the prize is free",
            // Once the prize is passed on, the state does not say why it was free.
            "lost" => "renounced or lost; has no prize any more",
            result => result,
        };
        vec![
            position,
            self.row.name().value().to_string(),
            result.to_owned(),
            self.unit.clone(),
            self.changes.join("; "),
        ]
    }
}

/// The name of a turn, for programs.
fn name(turn: Turn) -> &'static str {
    match turn {
        Turn::Waiting => "waits",
        Turn::Now => "now",
        Turn::Chosen => "chosen",
        Turn::Absent => "absent",
        Turn::Renounced => "renounced",
        Turn::Lost => "lost",
    }
}

#[cfg(test)]
mod tests {
    use cairn_ledger::apps::lottery::rows::RowName;

    use super::*;

    #[test]
    fn a_clerk_reads_whose_turn_it_is_and_who_moved_up() {
        let mut view = ChoiceView {
            tier: 2,
            name: "order of choice".to_owned(),
            position: 5,
            moved_up: false,
            row: RowView::new(17, RowName::Number(18)),
            result: name(Turn::Now),
            unit: String::new(),
            choice: Value::Null,
            attempt: 1,
            test_draw: false,
            changes: Vec::new(),
        };
        assert_eq!(view.cells()[..2], ["5", "18"]);
        assert!(view.cells()[2].starts_with("next"));
        (view.moved_up, view.name) = (true, "everybody".to_owned());
        (view.result, view.unit) = (name(Turn::Chosen), "3-1201".to_owned());
        let cells = view.cells();
        assert_eq!(cells[0], "moved up, rank 5 in \"everybody\"");
        assert_eq!(cells[2..4], ["chosen", "3-1201"]);
    }
}
