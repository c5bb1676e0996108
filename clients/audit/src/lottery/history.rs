//! The history of a lottery: its entries by attempt, after they were replayed.
//!
//! Everything is computed again by the ledger's own rules
//! ([`replay`]): the roster's root, its corrections, contributions, the beacon's round, seed, tickets,
//! ranking, cut-offs, published results, rulings, promotions and choices. An entry that the certified
//! states require but the record lacks is an error. That a prize which expired was not
//! redeemed before cannot be checked, because a record contains no redemptions. Nodes check this.
//!
//! From edition 5 on, the state counts choices and promotions. In the record of an older lottery, those
//! that did not change its state can be missing: [`Record::facts`] says so.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::submit::rejection_label;
use cairn_ledger::apps::lottery::recorded::{Act, Recorded};
use cairn_ledger::apps::lottery::replay::{self, ReplayError};
use cairn_ledger::chain::Chain;
use cairn_ledger::edition::Edition;
use cairn_proto::v1::{self, RulingDecision};

use crate::lottery::record::Record;

/// An entry and its body.
pub type Entry<'a, B> = (&'a Recorded, &'a B);

/// The history of a lottery.
#[derive(Debug)]
pub struct History<'a> {
    /// The entry that opened the lottery.
    pub opening: &'a Recorded,
    /// The entries that froze the roster, oldest first. Each correction opens it again.
    pub freezes: Vec<&'a Recorded>,
    /// The corrections of the roster, oldest first.
    pub corrections: Vec<Entry<'a, v1::RosterCorrection>>,
    /// The attempts, oldest first. The last one is the current one.
    pub attempts: Vec<Attempt<'a>>,
    /// Time used for contributions, seeds, tickets, sorting, the rankings' roots, and what followed. If
    /// the roster was corrected, also for the registration.
    pub draw_took: Duration,
}

/// One attempt.
#[derive(Debug)]
pub struct Attempt<'a> {
    /// The present state, or the state when the attempt was voided.
    pub state: &'a v1::LotteryState,
    /// The throw of the dice.
    pub dice: Option<Entry<'a, v1::DiceRoll>>,
    /// The contributions to the seed.
    pub contributions: Vec<Entry<'a, v1::SeedContribution>>,
    /// The beacon's round.
    pub round: Option<Entry<'a, v1::BeaconRound>>,
    /// The published results.
    pub batches: Vec<Entry<'a, v1::BatchResult>>,
    /// The objections that were recorded during the attempt.
    pub objections: Vec<Objected<'a>>,
    /// The promotions from the waiting list.
    pub promotions: Vec<Entry<'a, v1::Promotion>>,
    /// The notary's certificate.
    pub certificate: Option<Entry<'a, v1::LotteryCertify>>,
    /// What winners chose, who gave up a prize, and who did not come.
    pub choices: Vec<Entry<'a, v1::UnitChoices>>,
    /// The void, if members voided the attempt.
    pub void: Option<Entry<'a, v1::LotteryVoid>>,
}

/// An objection, and its ruling if there is one.
#[derive(Debug)]
pub struct Objected<'a> {
    /// The objection.
    pub objection: Entry<'a, v1::Objection>,
    /// The ruling.
    pub ruling: Option<Entry<'a, v1::Ruling>>,
}

impl<'a> History<'a> {
    /// Recomputes the lottery from its record.
    pub fn of(chain: &Chain, record: &'a Record) -> Result<History<'a>, Failure> {
        let draw_took = replayed(chain, record)?;
        let mut history = History::sorted(record)?;
        history.draw_took = draw_took;
        Ok(history)
    }

    /// Whether any attempt was drawn.
    pub fn is_drawn(&self) -> bool {
        self.attempts.iter().any(|a| !a.state.seed.is_empty())
    }

    /// Assigns each entry to its attempt.
    fn sorted(record: &'a Record) -> Result<History<'a>, Failure> {
        let mut attempts: BTreeMap<u32, Attempt<'a>> = BTreeMap::new();
        for state in record.voided.iter().chain([&record.lottery.state]) {
            let attempt = attempts.entry(state.attempt);
            attempt.or_insert_with(|| Attempt::of(state));
        }
        let mut opening = None;
        let (mut freezes, mut corrections) = (Vec::new(), Vec::new());
        for entry in &record.entries {
            match &entry.act {
                Act::Open(_) => opening = Some(entry),
                Act::Freeze(_) => freezes.push(entry),
                Act::Correction(correction) => corrections.push((entry, correction)),
                Act::Chunk(_) => {}
                // An objection can be decided in a later attempt.
                Act::Ruling(ruling) => {
                    let mut all = attempts.values_mut().flat_map(|a| &mut a.objections);
                    let objected = all.find(|o| ruling.objection == o.objection.0.id.0[..]);
                    objected.ok_or_else(|| missing(entry))?.ruling = Some((entry, ruling));
                }
                act => {
                    let attempt = attempts.get_mut(&attempt_of(act));
                    attempt.ok_or_else(|| missing(entry))?.take(entry);
                }
            }
        }
        let opening = opening.ok_or_else(|| failed(&ReplayError::NotOpened))?;
        Ok(History {
            opening,
            freezes,
            corrections,
            attempts: attempts.into_values().collect(),
            draw_took: Duration::ZERO,
        })
    }
}

/// Replays the record by the rules. Returns how long everything after the registration took.
fn replayed(chain: &Chain, record: &Record) -> Result<Duration, Failure> {
    let lottery = &record.lottery;
    let authors = record.names.authors();
    let replay = replay::Record {
        chain,
        id: &lottery.id,
        state: &lottery.state,
        voided: &record.voided,
        entries: &record.entries,
        authors: &authors,
        epochs: &record.epochs,
        until_ms: lottery.checkpoint.header().timestamp_ms,
        rules_version: Edition::of_lottery(&lottery.state).number(),
    };
    // The roster's root and the draws are independent, so they are computed in parallel.
    let (roster, attempts, took) = std::thread::scope(|scope| {
        let roster = scope.spawn(|| replay.replay_roster());
        let drawing = Instant::now();
        let attempts = replay.replay_attempts();
        let took = drawing.elapsed();
        (roster.join(), attempts, took)
    });
    let lost = |_| Failure::failed("the thread that hashes the roster failed");
    let during = |error: ReplayError| failed(&error).during(&format!("lottery {}", lottery.id));
    roster.map_err(lost)?.map_err(during)?;
    attempts.map_err(during)?;
    Ok(took)
}

fn failed(error: &ReplayError) -> Failure {
    match error {
        ReplayError::Rejected {
            leaf_index,
            rejection,
        } => {
            let label = rejection_label(rejection.reason, &rejection.detail);
            Failure::invalid_proof(format!(
                "the rules reject the entry at leaf {leaf_index}: {label}"
            ))
        }
        ReplayError::Differs { .. } | ReplayError::NotOpened => {
            let message = format!("{error}; if entries are missing, export the record again");
            Failure::invalid_proof(message).because(Cause::WrongAnswer)
        }
        other => Failure::invalid_proof(other.to_string()),
    }
}

impl<'a> Attempt<'a> {
    fn of(state: &'a v1::LotteryState) -> Self {
        Attempt {
            state,
            dice: None,
            contributions: Vec::new(),
            round: None,
            batches: Vec::new(),
            objections: Vec::new(),
            promotions: Vec::new(),
            certificate: None,
            choices: Vec::new(),
            void: None,
        }
    }

    /// The tiers with their results, in the order of the draw. None before the draw.
    pub fn tiers(&self) -> impl Iterator<Item = (&'a v1::Tier, &'a v1::TierResult)> {
        let state = self.state;
        let tiers = state.rules.iter().flat_map(|rules| &rules.tiers);
        // The results end with the order of choice, which is no tier.
        tiers.zip(&state.results)
    }

    /// The published serials of a tier, or of the order of choice, by rank.
    pub fn published(&self, tier: u32) -> impl Iterator<Item = u64> {
        let batches = self.batches.iter().map(|(_, batch)| batch);
        let batches = batches.filter(move |batch| batch.tier == tier);
        batches.flat_map(|batch| batch.serials.iter().copied())
    }

    fn take(&mut self, entry: &'a Recorded) {
        match &entry.act {
            Act::Dice(body) => self.dice = Some((entry, body)),
            Act::Contribution(body) => self.contributions.push((entry, body)),
            Act::Round(body) => self.round = Some((entry, body)),
            Act::Batch(body) => self.batches.push((entry, body)),
            Act::Certify(body) => self.certificate = Some((entry, body)),
            Act::Void(body) => self.void = Some((entry, body)),
            Act::Promotion(body) => self.promotions.push((entry, body)),
            Act::Choices(body) => self.choices.push((entry, body)),
            Act::Objection(body) => self.objections.push(Objected {
                objection: (entry, body),
                ruling: None,
            }),
            Act::Open(_) | Act::Chunk(_) | Act::Freeze(_) | Act::Correction(_) | Act::Ruling(_) => {
            }
        }
    }
}

impl Objected<'_> {
    /// The decision. Unspecified while there is no ruling.
    pub fn decision(&self) -> RulingDecision {
        self.ruling
            .map_or(RulingDecision::Unspecified, |(_, ruling)| ruling.decision())
    }
}

/// The attempt that an entry belongs to. 0 for entries about the whole lottery.
fn attempt_of(act: &Act) -> u32 {
    match act {
        Act::Open(_) | Act::Chunk(_) | Act::Freeze(_) | Act::Correction(_) => 0,
        Act::Dice(body) => body.attempt,
        Act::Contribution(body) => body.attempt,
        Act::Round(body) => body.attempt,
        Act::Batch(body) => body.attempt,
        Act::Certify(body) => body.attempt,
        Act::Void(body) => body.attempt,
        Act::Objection(body) => body.attempt,
        Act::Ruling(body) => body.attempt,
        Act::Promotion(body) => body.attempt,
        Act::Choices(body) => body.attempt,
    }
}

fn missing(entry: &Recorded) -> Failure {
    let leaf = entry.leaf_index;
    Failure::invalid_proof(format!(
        "the entry at leaf {leaf} refers to an attempt or an objection that is missing"
    ))
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use cairn_ledger::hash::Hash;

    use super::*;

    fn recorded(act: Act) -> Recorded {
        Recorded {
            leaf_index: 0,
            id: Hash::ZERO,
            author: Bytes::new(),
            approvals: Vec::new(),
            envelope: v1::Envelope::default(),
            body: Bytes::new(),
            act,
        }
    }

    #[test]
    fn the_order_of_choice_is_no_tier() {
        let result = |winners| v1::TierResult {
            winners,
            ..Default::default()
        };
        let state = v1::LotteryState {
            rules: Some(v1::LotteryOpen {
                tiers: vec![v1::Tier::default(); 2],
                order_of_choice: true,
                ..Default::default()
            }),
            results: [5, 8, 13].map(result).into(),
            ..Default::default()
        };
        let entry = recorded(Act::Freeze(v1::RosterFreeze::default()));
        let batch = |tier, serials: &[u64]| v1::BatchResult {
            tier,
            serials: serials.to_vec(),
            ..Default::default()
        };
        let batches = [batch(1, &[7]), batch(2, &[4, 7]), batch(2, &[1])];
        let mut attempt = Attempt::of(&state);
        attempt.batches = batches.iter().map(|batch| (&entry, batch)).collect();
        let winners: Vec<u64> = attempt.tiers().map(|(_, result)| result.winners).collect();
        assert_eq!(winners, [5, 8]);
        let published: Vec<u64> = attempt.published(2).collect();
        assert_eq!(published, [4, 7, 1]);
    }
}
