//! Filling, freezing and correcting a roster.
//!
//! Until the seed begins, the notary and a second institution can open a frozen roster again. Removed
//! rows stay in its tree, so that no other serial, receipt or proof changes; they are left out of the
//! draw, and their people can be registered again. The notice period then starts anew, which also
//! gives those who were removed time to object. Rows of a voided attempt whose ranking could be computed
//! cannot be removed.

use cairn_proto::v1::{self, LotteryStage, RejectReason};

use super::{
    Rejection, RuleError, forget_contributing, lottery_of, no_approvals, periods, require,
    require_approval, require_attempt, require_author, require_document, require_field,
    require_second_institution, require_stage, require_untainted, require_with, rules_of, save,
    seeding,
};
use crate::apps::lottery::notice::is_correctable;
use crate::apps::lottery::roster::{Columns, drawn_root};
use crate::apps::lottery::rows::{takes_part, taking_part};
use crate::apps::lottery::rules::open::MAX_TICKETS;
use crate::apps::lottery::{REMOVED_NAMESPACE, index, rounds, row_key};
use crate::data::log::{self, TreeId};
use crate::data::state::{Overlay, StateError};
use crate::edition;
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::allowance;
use crate::runtime::ctx::Ctx;
use crate::runtime::roster_tags::Roster;
use crate::runtime::rule::AuthenticatedEntry;

/// The most corrections of one roster. Every applicant's proof lists them.
pub const MAX_CORRECTIONS: usize = 16;
/// The most rows that corrections can remove from one roster: a lottery's state contains their serials,
/// and a node lists a hundred states in one answer.
pub const MAX_REMOVED: usize = 1_000;

pub(super) fn columns(chunk: &v1::RosterChunk, tiers: usize) -> Result<Columns<'_>, Rejection> {
    Columns::of(chunk, tiers).map_err(|error| Rejection::new(RejectReason::FieldOutOfRange, error))
}

pub(super) fn chunk(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    chunk: v1::RosterChunk,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &chunk.lottery_id)?;
    let rules = rules_of(&lottery)?;
    require_author(ctx, entry, &rules.registrar)?;
    no_approvals(entry)?;
    require_stage(&lottery, LotteryStage::Open)?;
    let columns = columns(&chunk, rules.tiers.len())?;
    let first = lottery.rows;
    require(chunk.first_serial == first, RejectReason::RosterSerialGap)?;
    let new = columns.len() as u64;
    let weights: u64 = columns.rows().map(|row| u64::from(row.weight)).sum();
    let tickets = lottery.tickets + weights;
    let rankings = rounds::most_rankings(rules);
    require(
        taking_part(&lottery) + new <= u64::from(rules.max_rows)
            && tickets.saturating_mul(rankings) <= MAX_TICKETS,
        RejectReason::RosterFull,
    )?;
    if rankings > 1 {
        ctx.charge_work((rankings - 1) * entry.body.len() as u64)?;
    }
    let roster = roster_of(&lottery);
    let mut tags = ctx.rosters.take(ctx.state, &roster)?;
    if !tags.add_chunk(columns.tags(), rules.max_rows) {
        ctx.rosters.keep(roster.root, tags);
        return Err(RejectReason::RosterDuplicateTag.into());
    }

    let root = put_rows(ctx.state, &id, &roster, ctx.leaf_index, &columns)?;
    ctx.rosters.keep(drawn_root(&root, &lottery.removed), tags);
    lottery.rows = first + new;
    lottery.tickets = tickets;
    lottery.roster_root = root.to_bytes();
    save(ctx, &id, lottery)?;
    Ok(())
}

/// Adds the rows of the chunk at `leaf_index` to the indexes of `roster`, and returns the root of all rows.
pub(super) fn put_rows(
    state: &mut Overlay<'_>,
    id: &Hash,
    roster: &Roster<'_>,
    leaf_index: u64,
    columns: &Columns<'_>,
) -> Result<Hash, StateError> {
    roster.put(state, columns.tags())?;
    index::put_chunk(state, id, roster.rows, leaf_index, columns);
    let leaves: Vec<Hash> = columns.rows().map(|row| row.leaf_hash()).collect();
    // Proving a row reads its chunk, which also contains the neighbouring rows.
    log::append_kept_leaves(state, &TreeId::roster(id), roster.rows, &leaves)
}

pub(super) fn freeze(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    freeze: v1::RosterFreeze,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &freeze.lottery_id)?;
    let rules = rules_of(&lottery)?;
    require_author(ctx, entry, &rules.registrar)?;
    require_approval(ctx, entry, &rules.notary)?;
    require_stage(&lottery, LotteryStage::Open)?;
    // Without entrants the draw would never complete.
    require_field(freeze.count > 0, "count: at least 1")?;
    require(
        freeze.count == lottery.rows && freeze.roster_root == lottery.roster_root,
        RejectReason::RosterMismatch,
    )?;
    let are_left = taking_part(&lottery) > 0;
    require_field(are_left, "count: at least 1 more than were removed")?;
    let (with_dice, notice_ms) = (rules.with_dice, rules.notice_ms);
    if !with_dice {
        seeding::require_contributing_slot(ctx, rules)?;
    }
    ctx.rosters.forget(&roster_of(&lottery).root);

    if edition::NOTICE_PERIODS.applies_to(&lottery) {
        lottery.frozen_at_ms = ctx.timestamp_ms;
    }
    if with_dice {
        periods::begin(ctx, &id, &lottery, notice_ms)?;
        lottery.stage = LotteryStage::Frozen as i32;
        save(ctx, &id, lottery)?;
        Ok(())
    } else {
        seeding::begin_contributing(ctx, &id, lottery)
    }
}

pub(super) fn correct(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::RosterCorrection,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &given.lottery_id)?;
    let rules = rules_of(&lottery)?;
    require_author(ctx, entry, &rules.notary)?;
    require_second_institution(ctx, entry, rules)?;
    require_attempt(&lottery, given.attempt)?;
    require_with(
        is_correctable(&lottery, ctx.timestamp_ms),
        RejectReason::RosterFinal,
        match rules.notice_ms {
            0 => "its rules have no notice period",
            _ => "the seed has begun",
        },
    )?;
    require_untainted(&lottery)?;
    require_with(
        lottery.corrections.len() < MAX_CORRECTIONS,
        RejectReason::RosterFinal,
        format_args!("it was corrected {MAX_CORRECTIONS} times, and no more are allowed"),
    )?;
    let removed = &given.removed;
    let valid = lottery.removed.len() + removed.len() <= MAX_REMOVED
        && removed.is_sorted_by(|a, b| a < b)
        && removed
            .iter()
            .all(|serial| *serial < lottery.rows && takes_part(&lottery, *serial));
    require_field(
        valid,
        format_args!(
            "removed: rows of the roster, ascending, that were not removed before; at most \
             {MAX_REMOVED} in all corrections"
        ),
    )?;
    // An open roster takes rows without a correction.
    let changes = !removed.is_empty() || lottery.stage() != LotteryStage::Open;
    require_field(
        changes,
        "removed: at least one row, because the roster is open",
    )?;
    let not_seen = removed.iter().all(|serial| *serial >= lottery.seen_rows);
    require(not_seen, RejectReason::RosterSeen)?;
    require_document(ctx, &given.document_hash)?;
    ctx.charge_work(allowance::PLACE * removed.len() as u64)?;

    ctx.rosters.forget(&roster_of(&lottery).root);
    let row = canonical::encode(&v1::RemovedRow {
        leaf_index: ctx.leaf_index,
        at_ms: ctx.timestamp_ms,
    });
    for serial in &given.removed {
        ctx.map_put(REMOVED_NAMESPACE, &row_key(&id, *serial), row.clone());
    }
    lottery.corrections.push(v1::RosterCorrected {
        leaf_index: ctx.leaf_index,
        at_ms: ctx.timestamp_ms,
        frozen_at_ms: lottery.frozen_at_ms,
        rows: lottery.rows,
        removed: given.removed.len() as u32,
        document_hash: given.document_hash,
    });
    lottery.removed.extend(given.removed);
    lottery.removed.sort_unstable();
    forget_contributing(ctx, &id)?;
    lottery.contributions_close_ms = 0;
    lottery.contributing_since_ms = 0;
    lottery.beacon_round = 0;
    lottery.frozen_at_ms = 0;
    lottery.stage = LotteryStage::Open as i32;
    save(ctx, &id, lottery)?;
    Ok(())
}

pub(super) fn roster_of(lottery: &v1::LotteryState) -> Roster<'_> {
    // Opening the lottery has already written the root of an empty roster.
    let root = Hash::from_slice(&lottery.roster_root).unwrap_or_default();
    Roster {
        open_leaf_index: lottery.open_leaf_index,
        rows: lottery.rows,
        root: drawn_root(&root, &lottery.removed),
        removed: &lottery.removed,
    }
}
