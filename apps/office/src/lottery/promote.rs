//! Gives free prizes to the next rows on the waiting list.
//!
//! The next rows follow from the ranking and the proven state of each prize
//! (`cairn_ledger::apps::lottery::places`). The rules decide which prizes are free. Consecutive rounds
//! share the waiting list of the last one.

use std::collections::BTreeSet;

use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::ids::EntryKey;
use cairn_client::progress::Progress;
use cairn_client::remedy::Remedy;
use cairn_client::session::{Session, rejected};
use cairn_client::{entries, system, wait};
use cairn_ledger::apps::lottery::places::{WaitingListWalk, is_free, list_end, reached};
use cairn_ledger::apps::lottery::rounds::list_of;
use cairn_ledger::apps::lottery::rows::{RowName, number_of};
use cairn_ledger::apps::lottery::rules::MAX_PROMOTED;
use cairn_ledger::apps::lottery::schedule::Moment;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1::{self, EntryKind, LotteryStage, PlaceStatus};

use super::step::{Recorded, Step};
use crate::lottery::queries::ranking::ranking;
use crate::lottery::queries::results::certified_ranking;
use crate::lottery::row_name::serials_in;

/// The free prizes.
#[derive(Debug)]
pub struct Promotion {
    /// The lottery's id.
    pub lottery_id: Hash,
    /// The tier, by name or number. None if all tiers have the same waiting list.
    pub tier: Option<String>,
    /// The rows whose prizes are free.
    pub vacate: Vacate,
}

/// Rows whose prizes are free: struck, renounced, or not redeemed in time.
#[derive(Debug)]
pub enum Vacate {
    /// The rows that are named.
    Rows(Vec<RowName>),
    /// All of them, but at most as many as one entry can have: [`MAX_PROMOTED`].
    All,
}

/// Prizes that went to the waiting list.
#[derive(Debug)]
pub struct Promoted {
    /// The entry, and the lottery afterwards.
    pub recorded: Recorded,
    /// The attempt.
    pub attempt: u32,
    /// The name of the tier that has the waiting list.
    pub tier: String,
    /// The rows that lost their prizes, in ascending order.
    pub vacated: Vec<u64>,
    /// The rows that got them, by rank. Fewer if the waiting list has ended.
    pub promoted: Vec<u64>,
    /// Whether no prize was free any more. This is the last promotion then, of an earlier run or by
    /// somebody else.
    pub none_was_free: bool,
    /// Number of free prizes that need another promotion, because an entry has room for [`MAX_PROMOTED`].
    pub left: usize,
}

impl Promoted {
    /// Fails if free prizes are left for another promotion.
    pub fn expect_complete(&self) -> Result<(), Failure> {
        if self.left == 0 {
            return Ok(());
        }
        let message = format!(
            "the promotion is recorded, but it has room for only {MAX_PROMOTED} prizes; run this step again for \
             the other {}",
            self.left
        );
        Err(Failure::failed(message).because(Cause::Incomplete))
    }
}

/// Promotes as many rows as prizes are free, as any registered author. If that was done before,
/// returns the result of that time. The progress counts prizes.
pub async fn promote(
    session: &Session,
    author: &dyn Signer,
    what: &Promotion,
    progress: &dyn Progress,
) -> Result<Promoted, Failure> {
    let id = what.lottery_id;
    let lottery = Proven::read_from(session, &id, LotteryStage::Complete).await?;
    let tier = Tier::of(&lottery, what.tier.as_deref())?;
    let mut left = 0;
    let mut vacated = match &what.vacate {
        Vacate::Rows(rows) => serials_in(&lottery, rows)?,
        Vacate::All => match free_prizes(session, &lottery, &tier, progress).await? {
            Free::Rows(mut rows) => {
                left = rows.len().saturating_sub(MAX_PROMOTED);
                rows.truncate(MAX_PROMOTED);
                rows
            }
            Free::PassedOn { leaf } => {
                let last = read_promotion(session, leaf).await?;
                return Ok(Promoted {
                    none_was_free: true,
                    ..recorded(session, lottery, tier, last).await?
                });
            }
        },
    };
    vacated.sort_unstable();
    vacated.dedup();
    let Some(first) = vacated.first().copied() else {
        return Err(Failure::usage("specify the free prizes"));
    };
    let place = lottery.place(session, first).await?;
    if place.status() == PlaceStatus::Vacated {
        return earlier(session, lottery, tier, vacated, place.leaf_index).await;
    }
    let promoted = next_in_line(session, &lottery, &tier, vacated.len()).await?;
    let attempt = lottery.state.attempt;
    let step = Step {
        lottery: &lottery,
        stage: None,
        kind: EntryKind::Promotion,
        body: canonical::encode(&v1::Promotion {
            lottery_id: id.to_bytes(),
            attempt,
            tier: tier.number,
            vacated: vacated.clone(),
            serials: promoted.clone(),
        }),
    };
    let status = step.submit(session, author, &[]).await?;
    let given_away = || async {
        let place = lottery.place(session, first).await?;
        Ok::<_, Failure>((place.status() == PlaceStatus::Vacated).then_some(()))
    };
    wait::certified(session, "the promotion", given_away).await?;
    let lottery = Proven::read(session, &id).await?;
    Ok(Promoted {
        recorded: Recorded { lottery, status },
        attempt,
        tier: tier.name,
        vacated,
        promoted,
        none_was_free: false,
        left,
    })
}

/// The promotion at this leaf, which gave the same prizes away: the result is the same as at that
/// time.
async fn earlier(
    session: &Session,
    lottery: Proven,
    tier: Tier,
    vacated: Vec<u64>,
    leaf: u64,
) -> Result<Promoted, Failure> {
    let (id, found) = read_promotion(session, leaf).await?;
    if (found.tier, &found.vacated) != (tier.number, &vacated) {
        let number = |serial: &u64| number_of(&lottery.state, *serial).to_string();
        let given: Vec<String> = found.vacated.iter().map(number).collect();
        return Err(Failure::failed(format!(
            "the promotion at leaf {leaf} gave prizes to the waiting list before, those of: {}; specify only \
             prizes that are still free",
            given.join(", ")
        )).with_remedy(Remedy::ReadEntry(leaf)));
    }
    recorded(session, lottery, tier, (id, found)).await
}

/// The result of a promotion that is recorded.
async fn recorded(
    session: &Session,
    lottery: Proven,
    tier: Tier,
    (id, found): (Hash, v1::Promotion),
) -> Result<Promoted, Failure> {
    let status = session.entry_status(&id).await?;
    Ok(Promoted {
        recorded: Recorded { lottery, status },
        attempt: found.attempt,
        tier: tier.name,
        vacated: found.vacated,
        promoted: found.serials,
        none_was_free: false,
        left: 0,
    })
}

/// The verified promotion at a leaf, with the id of its entry.
async fn read_promotion(session: &Session, leaf: u64) -> Result<(Hash, v1::Promotion), Failure> {
    let (receipt, entry) = session.receipt(EntryKey::Leaf(leaf)).await?;
    let found = entries::fetch(session, leaf).await?;
    let body = found.entry.unwrap_or_default().body;
    verify::receipt(&session.chain, &receipt, Some(&body)).map_err(rejected)?;
    let promotion = canonical::decode(&body).map_err(|error| {
        Failure::invalid_proof(format!(
            "the entry at leaf {leaf} is not a promotion: {error}"
        ))
    })?;
    Ok((entry.id, promotion))
}

/// The tier of a promotion: the one with the waiting list.
#[derive(Debug)]
struct Tier {
    number: u32,
    name: String,
    /// The lowest rank that has not been given a prize yet.
    reached: u64,
    /// The end of the waiting list.
    end: u64,
}

impl Tier {
    fn of(lottery: &Proven, wanted: Option<&str>) -> Result<Tier, Failure> {
        let rules = lottery.rules()?;
        let names = || {
            let names = rules.tiers.iter().map(|tier| tier.name.as_str());
            names.collect::<Vec<_>>().join(", ")
        };
        let Some(list) = list_for(rules, wanted) else {
            return Err(match wanted {
                None => Failure::usage(format!("specify the tier, one of: {}", names())),
                Some(wanted) => Failure::failed(format!(
                    "there is no tier \"{wanted}\"; the rules have: {}",
                    names()
                )),
            });
        };
        let at = list as usize;
        let found = rules.tiers.get(at).zip(lottery.state.results.get(at));
        let (terms, result) = found.ok_or_else(|| {
            let id = lottery.id;
            Failure::invalid_proof(format!(
                "the proven state of lottery {id} has no tier {list}"
            ))
        })?;
        Ok(Tier {
            number: list,
            name: terms.name.clone(),
            reached: reached(result),
            end: list_end(terms, result),
        })
    }
}

/// The tier with the waiting list for the one that is `wanted` by name or number. Without a name,
/// all tiers must have the same list.
fn list_for(rules: &v1::LotteryOpen, wanted: Option<&str>) -> Option<u32> {
    let tiers = (0u32..).zip(&rules.tiers);
    let Some(wanted) = wanted else {
        let lists: BTreeSet<u32> = tiers.map(|(tier, _)| list_of(rules, tier)).collect();
        return lists.first().copied().filter(|_| lists.len() == 1);
    };
    let mut named = tiers.clone().filter(|(_, terms)| terms.name == wanted);
    let mut numbered = tiers.filter(|(tier, _)| wanted.parse::<u32>() == Ok(*tier));
    let found = named.next().or_else(|| numbered.next());
    found.map(|(tier, _)| list_of(rules, tier))
}

/// The free prizes of all tiers with one waiting list.
enum Free {
    /// Those of these rows.
    Rows(Vec<u64>),
    /// None any more. The promotion at this leaf passed on the last ones.
    PassedOn { leaf: u64 },
}

/// Finds the free prizes of all tiers with this waiting list. Fails if there was never one.
async fn free_prizes(
    session: &Session,
    lottery: &Proven,
    list: &Tier,
    progress: &dyn Progress,
) -> Result<Free, Failure> {
    let rules = lottery.rules()?;
    let mut holders = Vec::new();
    for (tier, result) in (0u32..).zip(&lottery.state.results).take(rules.tiers.len()) {
        if list_of(rules, tier) == list.number {
            let serials = certified_ranking(session, lottery, tier, result).await?;
            let reached = usize::try_from(reached(result)).unwrap_or(usize::MAX);
            holders.extend(serials.into_iter().take(reached));
        }
    }
    let places = lottery.places(session, &holders, progress).await?;
    let now_ms = Moment::of(&lottery.checkpoint, system::now_ms()).next_block_ms();
    let prizes = holders.into_iter().zip(&places);
    let free = prizes.filter(|(_, place)| is_free(&lottery.state, place, now_ms));
    let free: Vec<u64> = free.map(|(serial, _)| serial).collect();
    if !free.is_empty() {
        return Ok(Free::Rows(free));
    }
    let vacated = places
        .iter()
        .filter(|place| place.status() == PlaceStatus::Vacated);
    let last = vacated.map(|place| place.leaf_index).max();
    last.map(|leaf| Free::PassedOn { leaf }).ok_or_else(|| {
        let name = &list.name;
        Failure::not_found(format!("no prize of tier \"{name}\" is free"))
    })
}

/// Finds the next rows on the waiting list that get a prize.
async fn next_in_line(
    session: &Session,
    lottery: &Proven,
    tier: &Tier,
    wanted: usize,
) -> Result<Vec<u64>, Failure> {
    let ranks = ranking(session, lottery, tier.number, tier.end).await?;
    let list = usize::try_from(tier.reached).unwrap_or(usize::MAX);
    let mut walk = WaitingListWalk::new(tier.reached, wanted);
    for serial in ranks.get(list..).unwrap_or_default() {
        if walk.is_full() {
            break;
        }
        let place = lottery.place(session, *serial).await?;
        walk.ask(*serial, place.status());
    }
    Ok(walk.promoted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prizes_of_all_rounds_go_to_the_last_ones_list() {
        let tier = |name: &str, then| v1::Tier {
            name: name.to_owned(),
            then,
            ..Default::default()
        };
        let mut rules = v1::LotteryOpen {
            tiers: vec![tier("no home", 2), tier("everybody", 0)],
            ..Default::default()
        };
        for wanted in [None, Some("no home"), Some("0"), Some("everybody")] {
            assert_eq!(list_for(&rules, wanted), Some(1), "{wanted:?}");
        }
        assert_eq!(list_for(&rules, Some("2")), None);
        // With another list, it must be clear which one is meant.
        rules.tiers.push(tier("shops", 0));
        assert_eq!(list_for(&rules, None), None);
        assert_eq!(list_for(&rules, Some("shops")), Some(2));
        assert_eq!(list_for(&rules, Some("no home")), Some(1));
    }
}
