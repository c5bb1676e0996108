//! Public lotteries: immutable rules, verifiable rosters, and draws that anybody can repeat.
//!
//! A lottery has the stages `Open → Frozen → Contributing → Drawing → Complete → Certified`. During
//! the notice period after the freeze, institutions can open the roster again to correct it. Members
//! may void an attempt; the next attempt uses the same roster, and the voided attempt stays in the
//! map. The seed consists of the notary's dice, BLS contributions of several institutions, whose
//! values they cannot choose, and last a round of a public beacon, which was determined before anyone
//! could know it. The seed determines every row's ticket, and each node computes the whole ranking.
//!
//! Contributions close at T1: the timestamp of the block that begins Contributing, plus the period
//! in the rules. Only contributions in blocks with a time up to T1 count. The beacon's round is
//! accepted only once the chain contains a certificate that shows the close in time.
//!
//! Modules, in the order of a lottery:
//!
//! - Roster: [`identity`] normalises identities, [`roster`] defines rows, [`rows`] identifies them,
//!   and `notice` defines the period for corrections. [`periods`] computes when any period ends.
//! - Seed: [`seed`] computes the seed, [`close`] closes the contributions, and [`beacon`] verifies
//!   the beacon's round.
//! - Draw: [`draw`] computes the ranking of a tier, [`rounds`] leads through several tiers, and
//!   [`publication`] defines which ranks are published.
//! - Prizes: [`places`] defines which prizes are free and who gets them. [`holder`] and
//!   [`redemption_code`] define how prizes are redeemed. [`unit`](mod@unit) normalises the names of
//!   flats, [`units`] lists the flats, and [`choices`] tracks who had which flat. `objections`
//!   determines which objections count in an attempt.
//! - On a node: [`rules`] has the rules of entries, [`index`] what nodes store, and [`prove`] creates
//!   applicants' proofs.
//! - Verification: [`check`] verifies an applicant's proof, [`recompute`] repeats the draw, and
//!   [`replay`] applies the rules again to the [`recorded`] entries. [`record`] says which entries and
//!   proofs a verifier needs for that.
//! - Status: [`schedule`] reports which step a lottery waits for, and [`pending`] reports what else
//!   is open. [`standing`] is an applicant's current result, and [`journey`] is the history of that
//!   result.
//! - Output for people: [`facts`], with [`influence`] for who could have chosen the result,
//!   [`others`] for the organiser's other draws, and [`caveat`] for what is not proven.
//!
//! Limits: no draw can show that the roster lists the right people. In the closed profile, the last
//! contributor knows the seed before contributing, and can withhold its contribution instead. That is
//! possible once per attempt, and visible to everybody.

pub mod beacon;
pub mod caveat;
pub mod check;
pub mod choices;
pub mod close;
pub mod draw;
pub mod facts;
pub mod holder;
pub mod identity;
pub mod index;
pub mod influence;
pub mod journey;
mod notice;
pub mod objections;
pub mod others;
pub mod pending;
pub mod periods;
pub mod places;
pub mod prove;
pub mod publication;
pub mod recompute;
pub mod record;
pub mod recorded;
pub mod redemption_code;
pub mod replay;
pub mod roster;
pub mod rounds;
pub mod rows;
pub mod rules;
pub mod schedule;
pub mod seed;
pub mod standing;
pub mod unit;
pub mod units;

#[cfg(test)]
pub(crate) mod tests;

use cairn_proto::v1;

use crate::data::state::StateError;
use crate::edition;
use crate::hash::Hash;
pub use crate::runtime::roster_tags::RosterTagCache;

/// The map's namespace of lottery states.
pub const NAMESPACE: &str = "lottery";
/// The map's namespace of lottery states in brief, which applicants' proofs contain.
pub const BRIEF_NAMESPACE: &str = "lottery in brief";
/// The map's namespace of voided attempts; the key is [`attempt_key`].
pub const ATTEMPT_NAMESPACE: &str = "lottery attempt";
/// The map's namespace of objections; the key is the objection's entry id.
pub const OBJECTION_NAMESPACE: &str = "objection";
/// The map's namespace of the objections that outlive an attempt; the key is the lottery's id.
pub const STANDING_NAMESPACE: &str = "objections standing";
/// The map's namespace of the states of prizes; the key is [`place_key`].
pub const PLACE_NAMESPACE: &str = "place";
/// The map's namespace of rows that were removed from a roster; the key is `row_key`.
pub const REMOVED_NAMESPACE: &str = "removed row";
/// The map's namespace of chosen units; the key is `unit_key`.
pub const UNIT_NAMESPACE: &str = "unit";
/// The map's namespace of the list of lotteries whose close waits for a certificate, under the
/// empty key.
pub const CONTRIBUTING_NAMESPACE: &str = "lotteries contributing";
/// The map's namespace of the beginnings of periods that wait for a certificate, under the empty key.
pub const UNCONFIRMED_NAMESPACE: &str = "periods unconfirmed";
/// The map's namespace of the units to which lotteries committed; the key is [`listed_unit_key`], and
/// the value the byte 1.
pub(crate) const LISTED_UNIT_NAMESPACE: &str = "listed unit";
/// The map's namespace of an organiser's uncertified draws and running lotteries; the key is [`others::key`].
pub const UNCERTIFIED_NAMESPACE: &str = "draws uncertified";
/// The map's namespace of the leaf (8, big-endian) from which on lotteries of earlier editions are not yet
/// among the uncertified draws (empty key), or the running ones (`running`). Absent, or all bits set: all are.
pub(crate) const LISTING_NAMESPACE: &str = "draws to list";

/// A required part that the lottery's state lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Missing(&'static str);

/// A missing part in a stored state means that the state is corrupt.
impl From<Missing> for StateError {
    fn from(missing: Missing) -> Self {
        StateError::Corrupt {
            place: "the state of a lottery".to_owned(),
            detail: format!("no {}", missing.0),
        }
    }
}

/// The key of a voided attempt: lottery id (32) ‖ attempt (4, big-endian).
pub fn attempt_key(lottery_id: &Hash, attempt: u32) -> Vec<u8> {
    [&lottery_id.0[..], &attempt.to_be_bytes()].concat()
}

/// The key of a prize: lottery id (32) ‖ attempt (4, big-endian) ‖ serial (8, big-endian).
pub fn place_key(lottery_id: &Hash, attempt: u32, serial: u64) -> Vec<u8> {
    [&attempt_key(lottery_id, attempt)[..], &serial.to_be_bytes()].concat()
}

/// The key of a row in whatever attempt: lottery id (32) ‖ serial (8, big-endian).
pub(crate) fn row_key(lottery_id: &Hash, serial: u64) -> Vec<u8> {
    [&lottery_id.0[..], &serial.to_be_bytes()].concat()
}

/// The key of a unit that a winner chose: lottery id (32) ‖ attempt (4, big-endian) ‖
/// [`unit::plain_name`].
pub(crate) fn unit_key(lottery_id: &Hash, attempt: u32, unit: &str) -> Vec<u8> {
    let name = unit::plain_name(unit);
    [&attempt_key(lottery_id, attempt)[..], name.as_bytes()].concat()
}

/// The key of a unit on a lottery's list: lottery id (32) ‖ [`unit::plain_name`].
pub(crate) fn listed_unit_key(lottery_id: &Hash, unit: &str) -> Vec<u8> {
    [&lottery_id.0[..], unit::plain_name(unit).as_bytes()].concat()
}

/// The part of a lottery's state that applicants' proofs need. The rest, mainly contributions and
/// keys, grows with the number of institutions and would double the size of a proof.
pub(crate) fn in_brief(lottery: &v1::LotteryState) -> v1::LotteryState {
    // Lotteries opened before an edition keep their values as they are.
    let shows_taint = edition::TAINT_IN_BRIEF.applies_to(lottery);
    let shows_notice = edition::NOTICE_IN_BRIEF.applies_to(lottery);
    let shows_voids = edition::VOIDS_IN_BRIEF.applies_to(lottery);
    let rules = lottery.rules.as_ref().map(|rules| v1::LotteryOpen {
        title: rules.title.clone(),
        tiers: rules.tiers.clone(),
        rows_per_batch: rules.rows_per_batch,
        objection_window_ms: rules.objection_window_ms,
        redemption_window_ms: rules.redemption_window_ms,
        full_ranking: rules.full_ranking,
        seed_profile: rules.seed_profile,
        identity_rule: rules.identity_rule.clone(),
        // Applicants are told which beacon was used, and whether an institution runs it.
        beacon: rules.beacon.clone(),
        // Whether another attempt can follow a tainted one.
        max_attempts: if shows_taint { rules.max_attempts } else { 0 },
        // Who sets the last input of the seed.
        with_dice: shows_voids && rules.with_dice,
        order_of_choice: rules.order_of_choice,
        notice_ms: rules.notice_ms,
        test_draw: rules.test_draw,
        first_number: rules.first_number,
        // With the close of contributions it says when the seed began, and so how long the roster was
        // public.
        contribution_window_ms: if shows_notice {
            rules.contribution_window_ms
        } else {
            0
        },
        ..Default::default()
    });
    let notice = if shows_notice {
        v1::LotteryState {
            dice: lottery.dice.clone(),
            contributions_close_ms: lottery.contributions_close_ms,
            frozen_at_ms: lottery.frozen_at_ms,
            corrections: lottery.corrections.clone(),
            callers: lottery.callers.clone(),
            ..Default::default()
        }
    } else {
        v1::LotteryState::default()
    };
    v1::LotteryState {
        stage: lottery.stage,
        attempt: lottery.attempt,
        completed_at_ms: lottery.completed_at_ms,
        open_leaf_index: lottery.open_leaf_index,
        rows: lottery.rows,
        beacon_round: lottery.beacon_round,
        roster_root: lottery.roster_root.clone(),
        seed: lottery.seed.clone(),
        results: lottery.results.clone(),
        document_hash: lottery.document_hash.clone(),
        rules,
        certified_at_ms: lottery.certified_at_ms,
        tainted: shows_taint && lottery.tainted,
        rules_version: lottery.rules_version,
        voids: match shows_voids {
            true => lottery.voids.clone(),
            false => Vec::new(),
        },
        institutions: lottery.institutions.clone(),
        listed_units: lottery.listed_units,
        choosers: lottery.choosers,
        postponements: lottery.postponements.clone(),
        seen: lottery.seen,
        concurrent: lottery.concurrent.clone(),
        ..notice
    }
}
