//! Publishes the winners of a lottery in batches, by rank; or all ranks, if the rules require a full
//! ranking.
//!
//! The ranking from a node needs no proof here: every node rejects a batch that differs from its
//! own draw. An interrupted run continues with the first batch that is not certified.

use cairn_audit::lottery::state::{Proven, winners};
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::sign::sign_new;
use cairn_client::submit::in_order::{self, Sequence};
use cairn_ledger::apps::lottery::publication::public_ranks;
use cairn_ledger::apps::lottery::rounds::choice_tier;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, LotteryStage};

pub(crate) use crate::lottery::queries::ranking::ranking;

/// How much of a result is published.
#[derive(Debug)]
pub struct Published {
    /// The lottery afterwards.
    pub lottery: Proven,
    /// The attempt whose result it is.
    pub attempt: u32,
    /// Number of batches that this run submitted.
    pub batches: u64,
    /// The winners of all tiers.
    pub winners: Part,
    /// The ranks, winners included, and those of the order of choice.
    pub ranks: Part,
}

/// A part of a number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Part {
    /// The part that is done.
    pub done: u64,
    /// The whole number.
    pub of: u64,
}

/// Publishes the remaining batches, but at most `pause_after` of them. The progress counts ranks.
pub async fn publish(
    session: &Session,
    institute: &dyn Signer,
    lottery_id: &Hash,
    pause_after: Option<u64>,
    progress: &dyn Progress,
) -> Result<Published, Failure> {
    let lottery = Proven::read_from(session, lottery_id, LotteryStage::Drawing).await?;
    let mut batches = Batches::new(session, &lottery, institute).await?;
    let before = batches.published(&lottery.state);
    batches.last = batches.end(before, pause_after);
    let entries = in_order::submit(session, &mut batches, progress).await?;
    let lottery = Proven::read(session, lottery_id).await?;
    let published = batches.published(&lottery.state);
    Ok(Published {
        attempt: batches.attempt,
        batches: entries,
        winners: Part {
            done: published.winners,
            of: winners(&lottery.state),
        },
        ranks: Part {
            done: published.ranks,
            of: batches.plan.iter().map(Batch::units).sum(),
        },
        lottery,
    })
}

/// A batch to publish.
#[derive(Debug)]
struct Batch {
    tier: u32,
    number: u32,
    serials: Vec<u64>,
    /// Number of winners in the batch.
    winners: u64,
}

impl Batch {
    fn units(&self) -> u64 {
        self.serials.len() as u64
    }
}

/// Published batches, with the ranks and winners in them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Done {
    batches: usize,
    ranks: u64,
    winners: u64,
}

/// The batches of all tiers and of the order of choice, in order.
struct Batches<'a> {
    session: &'a Session,
    lottery_id: Hash,
    attempt: u32,
    institute: &'a dyn Signer,
    plan: Vec<Batch>,
    /// Index after the last batch that this run publishes.
    last: usize,
    /// Indexes of the batches that are not submitted yet.
    missing: std::vec::IntoIter<usize>,
}

impl<'a> Batches<'a> {
    async fn new(
        session: &'a Session,
        lottery: &Proven,
        institute: &'a dyn Signer,
    ) -> Result<Batches<'a>, Failure> {
        let rules = lottery.rules()?;
        let mut plan = Vec::new();
        for (tier, result) in (0u32..).zip(&lottery.state.results) {
            let ranks = public_ranks(rules, result);
            let ranking = ranking(session, lottery, tier, ranks).await?;
            // The order of choice ranks the winners of the tiers once more.
            let winners = match choice_tier(rules) == Some(tier) {
                true => 0,
                false => result.winners,
            };
            plan.extend(batches_of(tier, &ranking, winners, rules.rows_per_batch));
        }
        Ok(Batches {
            session,
            lottery_id: lottery.id,
            attempt: lottery.state.attempt,
            institute,
            last: plan.len(),
            plan,
            missing: Vec::new().into_iter(),
        })
    }

    fn is_published(&self, batch: &Batch, state: &v1::LotteryState) -> bool {
        let result = state.results.get(batch.tier as usize);
        result.is_some_and(|result| batch.number < result.batches_published)
    }

    fn published(&self, state: &v1::LotteryState) -> Done {
        let done = self.plan.iter().filter(|b| self.is_published(b, state));
        done.fold(
            Done {
                batches: 0,
                ranks: 0,
                winners: 0,
            },
            |sum, batch| Done {
                batches: sum.batches + 1,
                ranks: sum.ranks + batch.units(),
                winners: sum.winners + batch.winners,
            },
        )
    }

    /// The index at which to stop.
    fn end(&self, before: Done, pause_after: Option<u64>) -> usize {
        let all = self.plan.len();
        let pause = pause_after.and_then(|batches| usize::try_from(batches).ok());
        pause.map_or(all, |more| all.min(before.batches.saturating_add(more)))
    }
}

impl Sequence for Batches<'_> {
    fn total(&self) -> u64 {
        self.plan[..self.last].iter().map(Batch::units).sum()
    }

    async fn resume(&mut self, session: &Session) -> Result<u64, Failure> {
        let state = Proven::read(session, &self.lottery_id).await?.state;
        if state.attempt != self.attempt || state.stage() == LotteryStage::Voided {
            let (id, attempt) = (self.lottery_id, self.attempt);
            return Err(Failure::failed(format!(
                "attempt {attempt} of lottery {id} was voided, so its results are not published"
            ))
            .because(Cause::StateOf(id))
            .in_chinese(format!("第 {attempt} 次摇号已作废，它的结果不再公布。")));
        }
        let missing = |place: &usize| !self.is_published(&self.plan[*place], &state);
        let missing: Vec<usize> = (0..self.last).filter(missing).collect();
        self.missing = missing.into_iter();
        let left = self.missing.clone().map(|place| self.plan[place].units());
        Ok(self.total() - left.sum::<u64>())
    }

    fn next_entry(&mut self) -> Result<Option<(v1::SignedEntry, u64)>, Failure> {
        let Some(next) = self.missing.next() else {
            return Ok(None);
        };
        let batch = &self.plan[next];
        let body = canonical::encode(&v1::BatchResult {
            lottery_id: self.lottery_id.to_bytes(),
            attempt: self.attempt,
            tier: batch.tier,
            batch: batch.number,
            serials: batch.serials.clone(),
        });
        let entry = sign_new(
            &self.session.chain,
            EntryKind::BatchResult,
            body,
            self.institute,
            &[],
        )?;
        Ok(Some((entry, batch.units())))
    }
}

fn batches_of(
    tier: u32,
    ranking: &[u64],
    winners: u64,
    rows_per_batch: u32,
) -> impl Iterator<Item = Batch> {
    let size = usize::try_from(rows_per_batch.max(1)).unwrap_or(usize::MAX);
    let batch = move |(number, serials): (u32, &[u64])| {
        let before = u64::from(number) * u64::from(rows_per_batch);
        Batch {
            tier,
            number,
            serials: serials.to_vec(),
            winners: winners.saturating_sub(before).min(serials.len() as u64),
        }
    };
    (0u32..).zip(ranking.chunks(size)).map(batch)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_are_slices_of_rank_and_count_winners_once() {
        let ranking: Vec<u64> = (10..20).collect();
        let batches: Vec<Batch> = batches_of(1, &ranking, 5, 4).collect();
        let shown = batches.iter().map(|b| (b.number, b.units(), b.winners));
        assert_eq!(shown.collect::<Vec<_>>(), [(0, 4, 4), (1, 4, 1), (2, 2, 0)]);
        assert_eq!(batches[2].serials, [18, 19]);
    }
}
