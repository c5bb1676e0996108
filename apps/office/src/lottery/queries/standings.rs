//! What each winner and each row on a waiting list has now, all proven.
//!
//! The verdicts are those of the ledger's check of one applicant, so lists and messages say what a phone shows.

use std::collections::HashMap;

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::apps::lottery::check::{Verdict, verdict};
use cairn_ledger::apps::lottery::places::{PrizeChanges, list_end, possible_changes, reached};
use cairn_proto::v1;

use super::choices::serials_in_order;
use super::results::certified_ranking;

/// Which rows are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reach {
    /// Those that got a prize, by the draw or by a promotion.
    Prizes,
    /// Also the waiting lists.
    WaitingLists,
}

/// A row with its result.
#[derive(Debug, Clone)]
pub(crate) struct RankedRow {
    pub serial: u64,
    /// Index of the tier.
    pub tier: usize,
    /// The rank in it, from 0.
    pub rank: u64,
    /// The position in the order of choice, from 1. None if there is no order, or if the row was not drawn.
    pub choice_position: Option<u64>,
    pub verdict: Verdict,
    pub place: v1::PlaceState,
}

impl RankedRow {
    pub(crate) fn has_prize(&self) -> bool {
        matches!(self.verdict, Verdict::Won { .. } | Verdict::Promoted { .. })
    }
}

/// Reads the rows, by tier and rank. Fails if nobody has won. The progress counts the rows of a tier.
pub(crate) async fn read(
    session: &Session,
    lottery: &Proven,
    reach: Reach,
    progress: &dyn Progress,
) -> Result<Vec<RankedRow>, Failure> {
    lottery.expect_winners()?;
    let (rules, state) = (lottery.rules()?, &lottery.state);
    let order = serials_in_order(session, lottery).await?;
    let positions: HashMap<u64, u64> = order.into_iter().zip(1..).collect();
    let mut standings = Vec::new();
    for (tier, (terms, result)) in (0u32..).zip(rules.tiers.iter().zip(&state.results)) {
        let end = match reach {
            Reach::Prizes => reached(result),
            Reach::WaitingLists => list_end(terms, result),
        };
        let mut serials = certified_ranking(session, lottery, tier, result).await?;
        serials.truncate(usize::try_from(end).unwrap_or(usize::MAX));
        let places = match possible_changes(state) {
            PrizeChanges::Nothing => vec![v1::PlaceState::default(); serials.len()],
            PrizeChanges::Notes | PrizeChanges::Anything => {
                lottery.places(session, &serials, progress).await?
            }
        };
        for ((rank, serial), place) in (0..).zip(serials).zip(places) {
            // The state of a prize is read later than that of the lottery, and can be of a later promotion.
            let verdict = verdict(rules, terms, result, rank, &place).map_err(|_| changed())?;
            standings.push(RankedRow {
                serial,
                tier: tier as usize,
                rank,
                choice_position: positions.get(&serial).copied(),
                verdict,
                place,
            });
        }
    }
    Ok(standings)
}

fn changed() -> Failure {
    let message = "prizes changed hands while they were read, and nothing was written; try again";
    Failure::failed(message.to_owned()).in_chinese("读取期间名额有变动，没有生成文件。请再试一次。")
}
