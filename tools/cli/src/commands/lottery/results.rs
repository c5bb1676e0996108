//! `cairn lottery results`: lists the ranks of any attempt.

use cairn_client::ids::parse_hash;
use cairn_client::{json, session};
use cairn_ledger::apps::lottery::facts::LotteryFacts;
use cairn_ledger::apps::lottery::rounds::choice_tier;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::queries::list;
use cairn_office::lottery::queries::results::read_ranking;
use cairn_office::lottery::told;
use cairn_proto::v1::LotteryStage;
use clap::Args;
use serde::Serialize;
use serde_json::Value;

use super::assurance;
use super::preparation::TEST_DRAW;
use super::rows::RowsView;
use crate::certificate::Certificate;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, line};

/// Arguments of `cairn lottery results`.
#[derive(Debug, Args)]
pub struct Results {
    /// The lottery's id
    #[arg(value_parser = parse_hash)]
    id: Hash,
    /// Number of the attempt (default: the latest attempt)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    attempt: Option<u32>,
    /// Number of the tier, counted from 0. For the order of choice, pass the number after the last tier
    #[arg(long, value_name = "N", default_value_t = 0)]
    tier: u32,
    /// Number of ranks to show (default: the winners)
    #[arg(long, value_name = "N")]
    ranks: Option<u64>,
}

/// Prints a ranking.
pub async fn run(global: &Global, args: Results) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let ranking = read_ranking(&session, &args.id, args.attempt, args.tier).await?;
    let (result, mut serials) = (&ranking.result, ranking.serials);
    let limit = args.ranks.unwrap_or(result.winners);
    serials.truncate(usize::try_from(limit).unwrap_or(usize::MAX));
    let rules = ranking.lottery.rules()?;
    let facts = list::facts(&session, &ranking.lottery).await?;
    let view = RankingView {
        lottery_id: args.id.to_string(),
        tier: args.tier,
        place: match choice_tier(rules) == Some(args.tier) {
            true => "the order of choice".to_owned(),
            false => format!("tier {}", args.tier),
        },
        entrants: result.entrants,
        winners: result.winners,
        rows: RowsView::of(&ranking.lottery.state, serials),
        has_prizes: ranking.lottery.state.stage() != LotteryStage::Voided && !rules.test_draw,
        facts: serde_json::json!(json::lottery::LotteryFacts::of(&facts)),
        certificate: Certificate::of(&ranking.lottery.checkpoint),
    };
    output::print(global, &view, |view| view.table(&facts));
    Ok(())
}

/// A ranking, as it is printed.
#[derive(Debug, Serialize)]
struct RankingView {
    lottery_id: String,
    tier: u32,
    /// The tier or the order of choice, in words.
    #[serde(skip)]
    place: String,
    entrants: u64,
    winners: u64,
    /// In order of rank.
    #[serde(flatten)]
    rows: RowsView,
    #[serde(flatten)]
    facts: Value,
    /// Whether the result counts, so that winners have to be reached.
    #[serde(skip)]
    has_prizes: bool,
    certificate: Certificate,
}

impl RankingView {
    fn table(&self, facts: &LotteryFacts) -> Vec<(String, String)> {
        let (winners, entrants) = (count(self.winners), count(self.entrants));
        let mut lines = vec![
            line("lottery", &self.lottery_id),
            line("attempt", facts.attempt),
            line(
                "winners",
                format!("{winners} of {entrants} in {}", self.place),
            ),
        ];
        if facts.is_test_draw {
            lines.insert(0, line("test draw", TEST_DRAW));
        }
        if !facts.voided.is_empty() {
            lines.push(line("voided", told::attempt(facts).en));
        }
        lines.extend(assurance::draw_lines(facts));
        for (rank, name) in (1..).zip(self.rows.names()) {
            lines.push(line(&format!("rank {rank}"), name));
        }
        if self.has_prizes {
            lines.push(line("who they are", self.lookup()));
        }
        lines.push(line("proven", "all ranks together have the certified root"));
        lines.extend(self.certificate.summary());
        lines
    }

    /// The command that joins the winners with the list of applicants.
    fn lookup(&self) -> String {
        format!(
            "the registrar finds out with: cairn lottery winners {} --csv FILE --identity-column \
             NAME --receipts FILE --out FILE",
            self.lottery_id
        )
    }
}
