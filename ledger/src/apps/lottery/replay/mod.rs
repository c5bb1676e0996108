//! Replays the recorded entries of a lottery through the rules, and compares the states that result
//! with the certified ones.
//!
//! So a record is only accepted if a node would have accepted its entries, even if the members
//! certified something else. A record does not contain everything that the rules read. These parts
//! are supplied:
//!
//! - documents count as recorded, and contributors who were never members as registered;
//! - the certificate that showed the close of contributions, if the certified state says that there
//!   was one, and those that confirmed or postponed the beginnings of periods;
//! - block times that no state contains: the earliest time at which the rules could accept the
//!   entry, between the known times before and after it;
//! - the organiser's other lotteries.
//!
//! Redemptions are not in a record. So a prize that nobody redeemed in time, according to a
//! promotion, cannot be checked, and neither can quotas of authors.
//!
//! Hashing the roster and drawing take about the same time and do not need each other, so each is a
//! function of its own, and a caller can use two threads.

mod moments;

use bytes::Bytes;
use cairn_proto::v1::{self, LotteryStage, PlaceStatus, RulingDecision, SeedProfile};

use super::choices::{self, Hearing};
use super::close::ROUND_PATIENCE_MS;
use super::notice::notice_until;
use super::others::counts_concurrent;
use super::places::{redeemable_until, response_deadline};
use super::recorded::{Act, Recorded};
use super::roster::Columns;
use super::rules::{KINDS, note_certificate, postpone, put_unconfirmed};
use super::{
    ATTEMPT_NAMESPACE, NAMESPACE, OBJECTION_NAMESPACE, PLACE_NAMESPACE, RosterTagCache,
    attempt_key, beacon, index, place_key, recompute,
};
use crate::apps::evidence;
use crate::chain::Chain;
use crate::data::map::MapCache;
use crate::data::state::{MemoryState, Overlay, StateError};
use crate::edition::CONFIRMED_PERIODS;
use crate::encoding::canonical;
use crate::governance::epochs::Epochs;
use crate::governance::members;
use crate::hash::{self, Hash};
use crate::runtime::ctx::{Caches, Ctx};
use crate::runtime::rejection::{Decided, Rejection, split_outcome};
use crate::runtime::rule::{self, AuthenticatedEntry};
use crate::runtime::signers;
use moments::Moment;

/// A verified record of a lottery.
#[derive(Debug, Clone, Copy)]
pub struct Record<'a> {
    /// The ledger.
    pub chain: &'a Chain,
    /// The lottery's id.
    pub id: &'a Hash,
    /// The certified state.
    pub state: &'a v1::LotteryState,
    /// The certified states of the voided attempts, oldest first.
    pub voided: &'a [v1::LotteryState],
    /// All entries except redemptions, in the order of the log.
    pub entries: &'a [Recorded],
    /// The authors that are proven, with their ids as keys.
    pub authors: &'a [v1::Author],
    /// The member sets up to the certified state.
    pub epochs: &'a Epochs,
    /// The time of the block that the state is from.
    pub until_ms: u64,
    /// The version of the rules with which the lottery was opened.
    pub rules_version: u32,
}

/// Why the entries of a record do not lead to its states.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReplayError {
    /// The rules reject an entry.
    #[error(
        "the rules reject the entry at leaf {leaf_index}: {:?} {}",
        .rejection.reason,
        .rejection.detail
    )]
    Rejected {
        /// The entry's index in the log.
        leaf_index: u64,
        /// The reason and its details.
        rejection: Rejection,
    },
    /// The certified times say that an entry was recorded before an earlier one.
    #[error(
        "by the certified times, the entry at leaf {leaf_index} is older than the one before it"
    )]
    Order {
        /// The entry's index in the log.
        leaf_index: u64,
    },
    /// The entries lead to another state than the certified one.
    #[error("the entries of attempt {attempt} do not give the certified {field}")]
    Differs {
        /// The number of the attempt.
        attempt: u32,
        /// The first field of the state that differs.
        field: &'static str,
    },
    /// The record has no entry that opened the lottery.
    #[error("the record lacks the entry that opened the lottery")]
    NotOpened,
    /// The record contradicts itself in a way that no node could read.
    #[error(transparent)]
    State(#[from] StateError),
}

impl<'a> Record<'a> {
    /// Replays the registration: from the opening to the complete roster. That of a corrected roster is
    /// a part of [`Record::replay_attempts`].
    pub fn replay_roster(&self) -> Result<(), ReplayError> {
        if self.was_corrected() {
            return Ok(());
        }
        self.replay(|replay| {
            for (entry, moment) in self.registration().iter().zip(self.moments()) {
                replay.enter(entry, moment)?;
            }
            let found = replay.lottery()?;
            let stated = v1::LotteryState {
                rows: self.state.rows,
                roster_root: self.state.roster_root.clone(),
                tickets: self.state.tickets,
                ..found.clone()
            };
            compare(&stated, &found)
        })
    }

    /// Replays everything after the registration, on the certified roster, which
    /// [`Record::replay_roster`] has to confirm: every draw, and what followed.
    pub fn replay_attempts(&self) -> Result<(), ReplayError> {
        let (registration, moments) = (self.registration(), self.moments());
        self.replay(|replay| {
            let mut entered = 0;
            if !self.was_corrected() {
                if let Some((opening, moment)) = registration.first().zip(moments.first()) {
                    replay.enter(opening, *moment)?;
                }
                replay.assume_roster(registration)?;
                entered = registration.len();
            }
            let all = self.entries.iter().zip(moments);
            for (entry, moment) in all.skip(entered) {
                replay.enter(entry, moment)?;
            }
            replay.confirm_periods(u64::MAX)?;
            replay.show_close(self.until_ms)?;
            for stated in self.voided {
                let key = attempt_key(self.id, stated.attempt);
                let found = replay.ctx.map_message(ATTEMPT_NAMESPACE, &key)?;
                compare(stated, &found.unwrap_or_default())?;
            }
            compare(self.state, &replay.lottery()?)
        })
    }

    fn replay<T>(
        &self,
        act: impl FnOnce(&mut Replay<'_, '_, '_>) -> Result<T, ReplayError>,
    ) -> Result<T, ReplayError> {
        let nothing = MemoryState::default();
        let mut state = Overlay::new(&nothing);
        let map = MapCache::new(0);
        // Whoever chose the tags could not know the hash of all of them.
        let rosters = RosterTagCache::new(&hash::plain(&self.state.roster_root).0);
        let caches = Caches {
            map: &map,
            rosters: &rosters,
        };
        let mut ctx = Ctx::new(self.chain, 0, 0, &mut state, Hash::ZERO, caches);
        ctx.edition = self.rules_version.into();
        for author in self.authors {
            signers::register_new(&mut ctx, author);
        }
        act(&mut Replay {
            record: self,
            ctx,
            epoch: None,
            postponements: match CONFIRMED_PERIODS.applies_to(self.state) {
                true => &self.state.postponements,
                false => &[],
            },
        })
    }

    fn was_corrected(&self) -> bool {
        !self.state.corrections.is_empty()
    }

    /// The entries before the freeze.
    fn registration(&self) -> &'a [Recorded] {
        let mut entries = self.entries.iter();
        let end = entries.position(|entry| !matches!(entry.act, Act::Open(_) | Act::Chunk(_)));
        &self.entries[..end.unwrap_or(self.entries.len())]
    }
}

/// The rules, applied to one entry after another.
struct Replay<'r, 'c, 's> {
    record: &'r Record<'r>,
    ctx: Ctx<'c, 's>,
    /// The epoch whose members are in force.
    epoch: Option<u64>,
    /// The certified postponements that are still to come.
    postponements: &'r [v1::Postponement],
}

impl Replay<'_, '_, '_> {
    /// The lottery's present state.
    fn lottery(&self) -> Result<v1::LotteryState, ReplayError> {
        let id = self.record.id;
        let lottery = self.ctx.map_message(NAMESPACE, id.as_bytes())?;
        lottery.ok_or(ReplayError::NotOpened)
    }

    /// Sets the certified roster, with what a draw reads of its `entries`.
    fn assume_roster(&mut self, entries: &[Recorded]) -> Result<(), ReplayError> {
        let (id, stated) = (self.record.id, self.record.state);
        let lottery = v1::LotteryState {
            rows: stated.rows,
            roster_root: stated.roster_root.clone(),
            tickets: stated.tickets,
            ..self.lottery()?
        };
        let tiers = lottery.rules.as_ref().map_or(0, |rules| rules.tiers.len());
        for entry in entries {
            // The other half of the replay rejects invalid chunks.
            if let Act::Chunk(chunk) = &entry.act
                && let Ok(columns) = Columns::of(chunk, tiers)
            {
                let (state, first) = (&mut *self.ctx.state, chunk.first_serial);
                index::put_chunk(state, id, first, entry.leaf_index, &columns);
            }
        }
        let value = canonical::encode(&lottery);
        self.ctx.map_put(NAMESPACE, id.as_bytes(), value);
        Ok(())
    }

    /// Applies an entry at the time that is known, or at the earliest possible one.
    fn enter(&mut self, entry: &Recorded, moment: Moment) -> Result<(), ReplayError> {
        let leaf_index = entry.leaf_index;
        self.ctx.leaf_index = leaf_index;
        self.assume_members(leaf_index);
        self.assume_documents(entry)?;
        self.confirm_periods(leaf_index)?;
        let times = match moment.known_ms {
            Some(known) => [known; 2],
            None => {
                let lifetime = self.ctx.chain.limits().max_entry_lifetime_ms;
                let signed = entry.envelope.not_after_ms.saturating_sub(lifetime);
                let since = signed.max(self.ctx.timestamp_ms);
                let earliest = self.earliest(&entry.act, since)?.max(since);
                [earliest.min(moment.latest_ms), moment.latest_ms]
            }
        };
        if times[0] < self.ctx.timestamp_ms {
            return Err(ReplayError::Order { leaf_index });
        }
        let mut decided = self.apply(entry, times[0])?;
        if decided.is_err() && times[1] > times[0] {
            decided = self.apply(entry, times[1])?;
        }
        decided.map_err(|rejection| ReplayError::Rejected {
            leaf_index,
            rejection,
        })
    }

    fn apply(&mut self, entry: &Recorded, now_ms: u64) -> Result<Decided, StateError> {
        self.show_close(now_ms)?;
        self.ctx.timestamp_ms = now_ms;
        if let Err(reason) = rule::check_lifetime(&self.ctx, &entry.envelope) {
            return Ok(Err(reason.into()));
        }
        for signer in entry.approvals.iter().chain([&entry.author]) {
            if self.ctx.author(signer)?.is_none() {
                return Ok(Err(v1::RejectReason::SignerUnknown.into()));
            }
        }
        let kind = entry.envelope.kind();
        let Some(row) = KINDS.iter().find(|row| row.kind == kind) else {
            return Ok(Err(v1::RejectReason::BodyMalformed.into()));
        };
        let signed = AuthenticatedEntry {
            id: entry.id,
            envelope: &entry.envelope,
            body: &entry.body,
            author: entry.author.clone(),
            approvals: entry.approvals.clone(),
            values: &[],
            write_tree: &Default::default(),
        };
        split_outcome((row.rule)(&mut self.ctx, &signed))
    }

    /// The earliest time from `since_ms` on at which the rules can accept an entry: the end of the
    /// period for which they make it wait. A later one would shift what depends on it, such as the
    /// time to respond to an objection.
    fn earliest(&self, act: &Act, since_ms: u64) -> Result<u64, ReplayError> {
        if matches!(act, Act::Open(_)) {
            return Ok(0);
        }
        let lottery = self.lottery()?;
        let closed = lottery.contributions_close_ms.saturating_add(1);
        Ok(match act {
            Act::Dice(_) | Act::Contribution(_) => notice_until(&lottery).unwrap_or(0),
            Act::Round(_) => closed,
            Act::Void(void) if !void.absentees.is_empty() => closed,
            Act::Void(void) => {
                let has_document = !void.evidence_hash.is_empty();
                self.earliest_void(&lottery, has_document, since_ms)?
            }
            Act::Ruling(ruling) if ruling.decision() == RulingDecision::Upheld => {
                let found = self
                    .ctx
                    .map_message(OBJECTION_NAMESPACE, &ruling.objection)?;
                let objection: v1::ObjectionState = found.unwrap_or_default();
                response_deadline(&lottery, objection.since_ms)
            }
            Act::Promotion(promotion) => {
                let mut earliest = 0;
                for serial in &promotion.vacated {
                    let key = place_key(self.record.id, lottery.attempt, *serial);
                    let place = self.ctx.map_message(PLACE_NAMESPACE, &key)?;
                    let place: v1::PlaceState = place.unwrap_or_default();
                    let given_up = [PlaceStatus::Struck, PlaceStatus::Renounced];
                    if !given_up.contains(&place.status()) {
                        let until = redeemable_until(&lottery, &place).unwrap_or(0);
                        earliest = earliest.max(until.saturating_add(1));
                    }
                }
                earliest
            }
            Act::Choices(given) => {
                let (mut lottery, mut earliest) = (lottery, 0);
                for choice in &given.choices {
                    let key = place_key(self.record.id, lottery.attempt, choice.serial);
                    let place = self.ctx.map_message(PLACE_NAMESPACE, &key)?;
                    let place: v1::PlaceState = place.unwrap_or_default();
                    if !choices::is_repeated(&place, choice)
                        && let Hearing::Running { until_ms } =
                            choices::hearing(&lottery, &place, since_ms)
                    {
                        earliest = earliest.max(until_ms);
                    }
                    // A first choice makes a hearing necessary for later ones of the same entry.
                    lottery.choosers += u64::from(place.chose_as == 0 && !choice.unit.is_empty());
                }
                earliest
            }
            _ => 0,
        })
    }

    /// Like [`Self::earliest`], for a void that names no absentees. From the close on, it waits until
    /// the round can be known to be missing or too late.
    fn earliest_void(
        &self,
        lottery: &v1::LotteryState,
        has_document: bool,
        since_ms: u64,
    ) -> Result<u64, StateError> {
        let round_ms = self.round_ms(lottery)?;
        if lottery.stage() != LotteryStage::Contributing || round_ms == 0 {
            return Ok(0);
        }
        if self.close_was_shown(lottery) {
            return Ok(round_ms.saturating_add(ROUND_PATIENCE_MS));
        }
        // Only a close that was not certified in time needs no document.
        let before_close = has_document && since_ms <= lottery.contributions_close_ms;
        Ok(if before_close { 0 } else { round_ms })
    }

    /// Whether a certificate showed the close of the present attempt in time, by its certified state.
    fn close_was_shown(&self, lottery: &v1::LotteryState) -> bool {
        let stated = self.record.attempt(lottery.attempt);
        stated.is_some_and(|stated| stated.close_certified)
    }

    /// The time of the beacon's round; 0 if there is none.
    fn round_ms(&self, lottery: &v1::LotteryState) -> Result<u64, StateError> {
        let rules = lottery.rules.as_ref();
        let rules = rules.filter(|rules| rules.seed_profile() == SeedProfile::Beacon);
        Ok(match rules {
            Some(rules) if lottery.beacon_round > 0 => {
                let beacon = recompute::beacon_of(self.ctx.chain, rules)?;
                beacon::round_time_ms(beacon, lottery.beacon_round)
            }
            _ => 0,
        })
    }

    /// Supplies the certificate that showed the close of contributions by `now_ms`, or that it was
    /// too late for the round.
    fn show_close(&mut self, now_ms: u64) -> Result<(), StateError> {
        let id = self.record.id.as_bytes();
        let lottery: Option<v1::LotteryState> = self.ctx.map_message(NAMESPACE, id)?;
        let Some(lottery) = lottery.filter(|l| l.stage() == LotteryStage::Contributing) else {
            return Ok(());
        };
        let closed = lottery.contributions_close_ms.saturating_add(1);
        let round_ms = self.round_ms(&lottery)?;
        let at = match self.close_was_shown(&lottery) {
            true => closed,
            false => round_ms,
        };
        if round_ms > 0 && now_ms >= at {
            note_certificate(&mut self.ctx, at, at)?;
        }
        Ok(())
    }

    /// Supplies the certificates that confirmed the beginnings of periods before this leaf. Only those
    /// stay unconfirmed that the certified state postpones later.
    fn confirm_periods(&mut self, leaf_index: u64) -> Result<(), ReplayError> {
        let id = self.record.id;
        while let Some((next, later)) = self.postponements.split_first()
            && next.tree_size <= leaf_index
        {
            let lottery = self.lottery()?;
            postpone(&mut self.ctx, id, lottery, *next)?;
            self.postponements = later;
        }
        let begun = |later: &v1::Postponement| v1::PeriodBegun {
            lottery_id: id.to_bytes(),
            from_ms: later.from_ms,
            height: 0,
        };
        // They are in the order of their beginnings, and the first holds back all that the others would.
        let periods = self.postponements.first().map(begun).into_iter().collect();
        let list = v1::UnconfirmedPeriods {
            revision: 0,
            periods,
        };
        put_unconfirmed(&mut self.ctx, list);
        Ok(())
    }

    /// Puts the members in force who were so at this leaf.
    fn assume_members(&mut self, leaf_index: u64) {
        let set = self.record.epochs.at_leaf(leaf_index);
        if self.epoch != Some(set.epoch) {
            self.epoch = Some(set.epoch);
            members::assume(&mut self.ctx, set);
        }
    }

    /// Supplies what a record does not contain: the cited document, and authors who only
    /// contribute.
    fn assume_documents(&mut self, entry: &Recorded) -> Result<(), StateError> {
        let document = entry.act.document();
        // Nothing else can be the hash of a recorded document.
        if Hash::from_slice(document).is_some() {
            let state = v1::EvidenceState {
                leaf_index: entry.leaf_index,
                author: entry.author.clone(),
                ..Default::default()
            };
            let value = canonical::encode(&state);
            self.ctx.map_put(evidence::NAMESPACE, document, value);
        }
        let Act::Open(rules) = &entry.act else {
            return Ok(());
        };
        let set = self.record.epochs.at_leaf(entry.leaf_index);
        for contributor in &rules.contributors {
            let key = &contributor.seed_key;
            let member = set.members.iter().any(|member| member.seed_key == key);
            if !member && signers::contributor(&self.ctx, key)?.is_none() {
                let author = v1::Author {
                    public_key: Bytes::copy_from_slice(&hash::plain(key).0),
                    name: contributor.institution.clone(),
                    seed_key: key.clone(),
                    ..Default::default()
                };
                signers::register_new(&mut self.ctx, &author);
            }
        }
        Ok(())
    }
}

/// Compares a certified state with the replayed one.
fn compare(stated: &v1::LotteryState, found: &v1::LotteryState) -> Result<(), ReplayError> {
    let found = v1::LotteryState {
        concurrent: (stated.concurrent.clone()).filter(|_| counts_concurrent(found)),
        ..found.clone()
    };
    let (one, other) = (canonical::encode(stated), canonical::encode(&found));
    match canonical::first_difference::<v1::LotteryState>(&one, &other) {
        None => Ok(()),
        Some(field) => Err(ReplayError::Differs {
            attempt: stated.attempt,
            field,
        }),
    }
}
