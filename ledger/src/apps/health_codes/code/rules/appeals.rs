//! Rules of appeals and decisions: a holder objects to an order in effect, and an institution with
//! another role decides.
//!
//! For one code and one order, one appeal is open at a time, and it is decided once. A decision
//! changes no code: that takes another order that cites the contested one, before or after the
//! decision.
//!
//! A party, which is an authority or an approver of the order, may file an appeal for a holder who comes to
//! its counter. But that one neither keeps another office from filing one, nor takes the place of an earlier
//! one. Otherwise a party could block or hide appeals against its own orders.

use bytes::Bytes;
use cairn_proto::v1::{self, RejectReason, Role, SignaturePurpose};

use super::check_ins::decode;
use super::regions::rule_of;
use super::{Rejection, RuleError, hash_field, hash_or_none, no_approvals, require, require_field};
use crate::apps::health_codes::code::{
    APPEAL_NAMESPACE, APPEAL_OF_NAMESPACE, NAMESPACE, ORDER_NAMESPACE, rewrite,
};
use crate::data::records::{self, Bodies};
use crate::data::state::StateError;
use crate::edition::{Edition, PROTECTED_APPEALS, UNBLOCKED_APPEALS};
use crate::hash::Hash;
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::Decided;
use crate::runtime::rule::AuthenticatedEntry;
use crate::runtime::signers::KEY_NAMESPACE;

/// The code of an appeal whose fields are valid.
pub(super) fn code_of(appeal: &v1::Appeal) -> Result<[u8; 32], Rejection> {
    let wanted = || Rejection::new(RejectReason::FieldOutOfRange, "code: 32 bytes");
    let code = Hash::from_slice(&appeal.code).ok_or_else(wanted)?.0;
    hash_field("statement_commitment", &appeal.statement_commitment)?;
    Ok(code)
}

pub(super) fn appeal(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::Appeal,
) -> Result<(), RuleError> {
    no_approvals(entry)?;
    let code = code_of(&given)?;
    let order = ctx.map_message(ORDER_NAMESPACE, &given.order_id)?;
    let order: v1::OrderState = order.ok_or(RejectReason::OrderUnknown)?;
    require(order.applied, RejectReason::OrderNotInEffect)?;
    let region = order.order.unwrap_or_default().region;
    let approvers = signers_at(ctx, order.leaf_index, SignaturePurpose::Approval)?;
    let state = ctx.map_get(NAMESPACE, &code)?;
    let state = decode(&code, &state.ok_or(RejectReason::CodeUnknown)?)?;
    require(state.region == region, RejectReason::CodeOtherRegion)?;
    require(
        rule_of(ctx, &region)?.appeals_role != 0,
        RejectReason::RegionRuleMissing,
    )?;
    let pair = [&given.order_id[..], &code].concat();
    let by = Filer::of(ctx, &entry.author, &approvers)?;
    let newest = ctx.map_get(APPEAL_OF_NAMESPACE, &pair)?;
    let newest = newest.map(|id| ctx.map_message::<v1::AppealState>(APPEAL_NAMESPACE, &id));
    let newest = newest.transpose()?.flatten();
    if let Some(open) = newest.as_ref().filter(|state| state.decision.is_none()) {
        // The appeal's state names no author, so this reads its entry.
        let author = signers_at(ctx, open.leaf_index, SignaturePurpose::Author)?.concat();
        let earlier = Filer::of(ctx, &author, &approvers)?;
        let gives_way = earlier.gives_way(ctx.edition) && !by.gives_way(ctx.edition);
        require(gives_way, RejectReason::AppealOpen)?;
    }
    let displaces = newest.is_some() && by != Filer::Other;
    let is_protected = PROTECTED_APPEALS.is_in(ctx.edition);
    require(!(displaces && is_protected), RejectReason::AppealByParty)?;

    if let Some(harm) = by.harm(ctx.edition, newest.is_some()) {
        ctx.note_before(PROTECTED_APPEALS, harm);
    }
    let state = v1::AppealState {
        appeal: Some(given),
        leaf_index: ctx.leaf_index,
        ..Default::default()
    };
    rewrite::put(ctx, entry.id.as_bytes(), state);
    ctx.map_put(APPEAL_OF_NAMESPACE, &pair, entry.id.to_bytes());
    Ok(())
}

/// Who files an appeal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Filer {
    /// An author with the role authority.
    Authority,
    /// An author that has approved the contested order.
    Approver,
    /// Any other office.
    Other,
}

impl Filer {
    fn of(ctx: &Ctx<'_, '_>, id: &[u8], approvers: &[Bytes]) -> Result<Filer, StateError> {
        let role = ctx.author(id)?.unwrap_or_default().role();
        Ok(Filer::new(role, approvers.iter().any(|it| it == id)))
    }

    /// An author with this role.
    pub fn new(role: Role, has_approved: bool) -> Filer {
        match (role, has_approved) {
            (Role::Authority, _) => Filer::Authority,
            (_, true) => Filer::Approver,
            _ => Filer::Other,
        }
    }

    /// Whether its open appeal lets other offices file one.
    fn gives_way(self, edition: Edition) -> bool {
        match self {
            Filer::Authority => UNBLOCKED_APPEALS.is_in(edition),
            Filer::Approver => PROTECTED_APPEALS.is_in(edition),
            Filer::Other => false,
        }
    }

    /// What its appeal does to others in this edition, and would not do in the newest one. `has_earlier`: the code has
    /// an appeal against the order already.
    pub fn harm(self, edition: Edition, has_earlier: bool) -> Option<&'static str> {
        Some(match self {
            Filer::Other => return None,
            _ if PROTECTED_APPEALS.is_in(edition) => return None,
            Filer::Authority if !self.gives_way(edition) => {
                "an authority's appeal blocks any other for the same code and order until it is decided"
            }
            Filer::Authority if !has_earlier => return None,
            Filer::Authority => {
                "an authority's appeal takes the place of an earlier one for the same code and order"
            }
            Filer::Approver => {
                "an appeal by the order's approver blocks any other for the same code and order until it is decided, \
                 and takes the place of an earlier one"
            }
        })
    }
}

/// The ids of the authors that signed the entry at this leaf for this purpose.
fn signers_at(
    ctx: &Ctx<'_, '_>,
    leaf_index: u64,
    purpose: SignaturePurpose,
) -> Result<Vec<Bytes>, StateError> {
    let signed = records::signed_entry(ctx.state, leaf_index, Bodies::None)?;
    let signed = signed.ok_or_else(|| StateError::Corrupt {
        place: format!("leaf {leaf_index}"),
        detail: "no entry".to_owned(),
    })?;
    let signatures = signed
        .signatures
        .iter()
        .filter(|it| it.purpose() == purpose);
    let author = |signature: &v1::Signature| {
        let key: Option<v1::AuthorKey> = ctx.map_message(KEY_NAMESPACE, &signature.public_key)?;
        Ok(key.unwrap_or_default().author)
    };
    signatures.map(author).collect()
}

pub(super) fn check_decision(decision: &v1::Decision) -> Decided {
    let correcting = &decision.correcting_order_id;
    hash_field("reasons_commitment", &decision.reasons_commitment)?;
    require_field(
        hash_or_none(correcting) && (decision.granted || correcting.is_empty()),
        "correcting_order_id: 32 bytes where the appeal is granted, or absent",
    )
}

pub(super) fn decide(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::Decision,
) -> Result<(), RuleError> {
    no_approvals(entry)?;
    let correcting = &given.correcting_order_id;
    check_decision(&given)?;
    let found = ctx.map_message(APPEAL_NAMESPACE, &given.appeal_id)?;
    let mut state: v1::AppealState = found.ok_or(RejectReason::AppealUnknown)?;
    let against = state.appeal.clone().unwrap_or_default().order_id;
    let order: Option<v1::OrderState> = ctx.map_message(ORDER_NAMESPACE, &against)?;
    let region = order
        .and_then(|state| state.order)
        .unwrap_or_default()
        .region;
    let role = rule_of(ctx, &region)?.appeals_role;
    require(role != 0, RejectReason::RegionRuleMissing)?;
    let author = ctx.author(&entry.author)?;
    require(
        author.is_some_and(|author| author.role == role),
        RejectReason::DecisionWrongOffice,
    )?;
    require(state.decision.is_none(), RejectReason::AppealDecided)?;
    if !correcting.is_empty() {
        let order: Option<v1::OrderState> = ctx.map_message(ORDER_NAMESPACE, correcting)?;
        let cites = order
            .and_then(|state| state.order)
            .is_some_and(|order| order.corrects == against);
        require(cites, RejectReason::CorrectionUnknown)?;
    }

    let id = given.appeal_id.clone();
    state.decision = Some(given);
    state.decision_leaf_index = ctx.leaf_index;
    rewrite::put(ctx, &id, state);
    Ok(())
}
