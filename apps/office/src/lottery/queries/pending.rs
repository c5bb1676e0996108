//! Reads the winners and the waiting lists with the states of their prizes, from which the ledger's function
//! derives everything that a lottery waits for.

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::apps::lottery::pending::{self, Pending, Ranked};
use cairn_ledger::apps::lottery::schedule::Moment;
use cairn_ledger::chain::Chain;

use super::results::certified_ranking;

/// The most rows that a front end reads without being asked to: each takes one proof.
pub const MAX_ROWS_UNASKED: u64 = 5_000;

/// The number of rows that [`rows`] reads.
pub fn row_count(lottery: &Proven) -> u64 {
    let ranks = pending::ranks(&lottery.state).into_iter();
    ranks.map(|(_, ranks)| ranks.end - ranks.start).sum()
}

/// The winners and the waiting list of each tier, in order of rank, all proven. None before the results are
/// published. The progress counts the rows of a tier.
pub async fn rows(
    session: &Session,
    lottery: &Proven,
    progress: &dyn Progress,
) -> Result<Vec<Ranked>, Failure> {
    let mut rows = Vec::new();
    let tiers = pending::ranks(&lottery.state).into_iter();
    for ((tier, ranks), result) in tiers.zip(&lottery.state.results) {
        let mut serials = certified_ranking(session, lottery, tier, result).await?;
        serials.truncate(usize::try_from(ranks.end).unwrap_or(usize::MAX));
        let places = lottery.places(session, &serials, progress).await?;
        let ranked = ranks.zip(serials).zip(places);
        rows.extend(ranked.map(|((rank, serial), place)| Ranked {
            tier,
            rank,
            serial,
            place,
        }));
    }
    Ok(rows)
}

/// What a lottery with these [`rows`] waits for at `now_ms`; or, if the answer is old, what it waited for
/// then.
pub fn of<'a>(
    chain: &Chain,
    lottery: &'a Proven,
    rows: &[Ranked],
    now_ms: u64,
) -> Result<Pending<'a>, Failure> {
    let now_ms = lottery.old_since_ms(now_ms).unwrap_or(now_ms);
    let moment = Moment::of(&lottery.checkpoint, now_ms);
    let pending = pending::pending(chain, &lottery.state, rows, &moment);
    pending.map_err(|error| Failure::invalid_proof(format!("lottery {}: {error}", lottery.id)))
}
