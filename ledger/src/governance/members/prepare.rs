//! Prepared changes of members, since edition 5.
//!
//! Offices sign a preparation like a change. New nodes then have numbers, and copy the ledger, but the
//! members stay the same. So a wrong key or address shows while it can do no harm. Any member's office
//! then makes the change, because enough offices have agreed to it. Until then, each office that
//! signed can withdraw it. Any other change of members ends it.
//!
//! The numbers are used up also if the change is withdrawn: Raft remembers what a node had stored.

use bytes::Bytes;
use cairn_proto::v1::{self, RejectReason};

use super::{NAMESPACE, check_change, current_set, in_force, offices, signed_by_members};
use crate::data::map;
use crate::data::state::{StateError, StateRead};
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::{RuleError, require};
use crate::runtime::rule::AuthenticatedEntry;

/// The map's namespace of the change that was prepared last: `PreparedMembers` under the empty key.
pub const PREPARED_NAMESPACE: &str = "prepared";

/// The member set that was prepared last, unless it was withdrawn. It counts only while its epoch is
/// the next one.
pub fn last_prepared(state: &dyn StateRead) -> Result<Option<v1::MemberSet>, StateError> {
    let last: Option<v1::PreparedMembers> = map::message(state, PREPARED_NAMESPACE, &[])?;
    Ok(last.and_then(|last| last.next_members))
}

/// The preparation of `next`, if that still counts.
pub(super) fn current(
    ctx: &Ctx<'_, '_>,
    next: &v1::MemberSet,
) -> Result<Option<v1::PreparedMembers>, StateError> {
    let last: Option<v1::PreparedMembers> = ctx.map_message(PREPARED_NAMESPACE, &[])?;
    let is_next = Some(next.epoch) == in_force(ctx)?.epoch.checked_add(1);
    Ok(last.filter(|last| is_next && last.next_members.as_ref() == Some(next)))
}

/// Rejects a set with a number that a preparation gave out, if it is not the prepared set. Otherwise
/// its author would be told to collect signatures that cannot help.
pub(super) fn check_not_outdated(ctx: &Ctx<'_, '_>, next: &v1::MemberSet) -> Result<(), RuleError> {
    let last: Option<v1::PreparedMembers> = ctx.map_message(PREPARED_NAMESPACE, &[])?;
    if last.is_none() {
        return Ok(());
    }
    let (members, given_out) = (current_set(ctx)?.members, in_force(ctx)?.next_raft_id);
    let highest = members.last().map_or(0, |member| member.raft_id);
    let mut numbers = next.members.iter().map(|member| member.raft_id);
    let is_outdated = numbers.any(|id| highest < id && id < given_out);
    Ok(require(!is_outdated, RejectReason::MembershipNotPrepared)?)
}

pub(super) fn prepare_or_withdraw(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    preparation: v1::MembershipPreparation,
) -> Result<(), RuleError> {
    let mut next = preparation.next_members.unwrap_or_default();
    let members = current_set(ctx)?;
    let signers = offices(&members, entry)?;
    let mut signed_by: Vec<u64> = signers.iter().map(|member| member.raft_id).collect();
    signed_by.sort_unstable();
    let value: Bytes = if preparation.withdraw {
        let prepared = current(ctx, &next)?.ok_or(RejectReason::MembershipNotPrepared)?;
        let had_signed = signed_by.iter().any(|id| prepared.signed_by.contains(id));
        require(had_signed, RejectReason::MembershipWrongOffice)?;
        canonical::encode(&v1::PreparedMembers {
            next_members: None,
            signed_by,
        })
    } else {
        signed_by_members(ctx, entry)?;
        let mut state = in_force(ctx)?;
        check_change(ctx, &mut state, &mut next)?;
        ctx.map_put(NAMESPACE, &[], canonical::encode(&state));
        canonical::encode(&v1::PreparedMembers {
            next_members: Some(next),
            signed_by,
        })
    };
    ctx.map_put(PREPARED_NAMESPACE, &[], value);
    Ok(())
}
