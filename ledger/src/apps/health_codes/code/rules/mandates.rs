//! Rules for granting, changing and revoking mandates, which the granters do together.

use cairn_proto::v1::{self, ActKind, CodeStatus, RejectReason, Role};

use super::{RuleError, in_force, require, require_field};
use crate::apps::health_codes::code::granters::{Authors, Granters};
use crate::apps::health_codes::code::{MANDATE_NAMESPACE, acts, mandate_key};
use crate::data::state::StateError;
use crate::encoding::canonical;
use crate::governance::members;
use crate::runtime::ctx::{Awaited, Ctx};
use crate::runtime::rule::AuthenticatedEntry;

/// Longest region and reason of a mandate, in bytes.
const MAX_NAME: usize = 200;

/// Finds an error in a mandate that does not depend on its holder: the field and the problem.
pub(crate) fn problem(mandate: &v1::Mandate) -> Option<(&'static str, &'static str)> {
    let name = |text: &String| (1..=MAX_NAME).contains(&text.len());
    let ascending = "must ascend, each once";
    if !name(&mandate.region) {
        return Some(("region", "must be set"));
    }
    if !mandate.reasons.iter().all(name) || !mandate.reasons.is_sorted_by(|a, b| a < b) {
        return Some(("reasons", ascending));
    }
    let unspecified = CodeStatus::Unspecified as i32;
    if mandate.statuses.contains(&unspecified) || !mandate.statuses.is_sorted_by(|a, b| a < b) {
        return Some(("statuses", ascending));
    }
    // A mandate names a role, because the person who signs changes. Authorities never approve each other's orders.
    if mandate.approver_role() == Role::Authority {
        return Some(("approver_role", "must be another role than authority"));
    }
    None
}

/// The granters for the current entry. Like the members' own decisions, they follow a change of members before its
/// certificate: nothing later is certified without that one.
fn granters(ctx: &Ctx<'_, '_>) -> Result<Granters, StateError> {
    let members = members::current_set(ctx)?;
    let mut offices = Authors::new();
    for id in members.members.iter().map(|member| &member.office_key) {
        offices.extend(ctx.author(id)?.map(|author| (id.clone(), author)));
    }
    let genesis = &ctx.chain.genesis;
    Ok(Granters::of(genesis, ctx.edition, &members, &offices))
}

/// Checks that the author and all co-signers are granters, and that they are as many as required. More are
/// permitted.
pub(super) fn signed_by_granters(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
) -> Result<(), RuleError> {
    let Granters { ids, required } = granters(ctx)?;
    let granter = ids.contains(&entry.author);
    require(granter, RejectReason::MandateWrongGranter)?;
    for approver in &entry.approvals {
        let another = ids.contains(approver) && *approver != entry.author;
        require(another, RejectReason::ApprovalUnexpected)?;
    }
    let signers = 1 + entry.approvals.len();
    if (signers as u64) < u64::from(required) {
        let others = ids.iter();
        let others = others.filter(|id| **id != entry.author && !entry.approvals.contains(id));
        let approval = Awaited {
            whose: format!("{required} granters of mandates, of whom {signers} signed"),
            authors: others.cloned().collect(),
            count: required.saturating_sub(signers as u32),
            ..Awaited::default()
        };
        ctx.report_missing_approval(approval)?;
    }
    Ok(())
}

pub(super) fn grant(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    mandate: v1::Mandate,
) -> Result<(), RuleError> {
    signed_by_granters(ctx, entry)?;
    let holder = ctx.author(&mandate.authority)?;
    require_field(
        holder.is_some_and(|author| author.role() == Role::Authority),
        "authority: the id of an author with that role",
    )?;
    if let Some((name, problem)) = problem(&mandate) {
        require_field(false, format_args!("{name}: {problem}"))?;
    }
    put(ctx, mandate, false)
}

pub(super) fn revoke(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::MandateRevoke,
) -> Result<(), RuleError> {
    signed_by_granters(ctx, entry)?;
    let mandate = in_force(ctx, &given.authority, &given.region)?;
    let mandate = mandate.ok_or(RejectReason::MandateUnknown)?;
    put(ctx, mandate, true)
}

fn put(ctx: &mut Ctx<'_, '_>, mandate: v1::Mandate, revoked: bool) -> Result<(), RuleError> {
    let kind = if revoked {
        ActKind::MandateRevoked
    } else {
        ActKind::MandateGranted
    };
    let act = v1::AuthorityAct {
        region: mandate.region.clone(),
        ..acts::act(ctx, kind)
    };
    acts::append(ctx, &mandate.authority, &act)?;
    let key = mandate_key(&mandate.authority, &mandate.region);
    let state = v1::MandateState {
        mandate: Some(mandate),
        revoked,
        leaf_index: ctx.leaf_index,
    };
    ctx.map_put(MANDATE_NAMESPACE, &key, canonical::encode(&state));
    Ok(())
}
