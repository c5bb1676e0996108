//! Rule for renewing health codes: they get a later end, and nothing else changes.
//!
//! A renewal needs what an issue needs, because it gives nobody more than a new green code would. It never
//! lengthens a restriction, which takes an order. It makes no new state in a code's history: the sequence stays, so a
//! renewal cannot make an order under way fail, and nodes store nothing for each code.

use cairn_proto::v1::{self, ActKind, CodeStatus, RejectReason};

use super::check_ins::decode;
use super::{RuleError, keys_of, require};
use crate::apps::health_codes::code::{acts, status_if_valid};
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;

/// What a renewal does to one code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Renewal {
    /// It gets the new end.
    Due,
    /// It is valid that long already. A renewal never shortens.
    Needless,
    /// It keeps its end, because it would show this status in the added time.
    HeldBack(CodeStatus),
}

impl Renewal {
    /// For a renewal at `now_ms` up to `until_ms`. The added time of an expired code begins now.
    pub fn of(code: &v1::CodeState, until_ms: u64, now_ms: u64) -> Renewal {
        if until_ms <= code.valid_until_ms {
            return Renewal::Needless;
        }
        // A status changes at most once, so the two ends of the added time show all.
        let ends = [code.valid_until_ms.max(now_ms), until_ms - 1];
        let [first, last] = ends.map(|at_ms| status_if_valid(code, at_ms));
        match first.max(last) {
            CodeStatus::Green => Renewal::Due,
            status => Renewal::HeldBack(status),
        }
    }
}

pub(super) fn renew(
    ctx: &mut Ctx<'_, '_>,
    authority: &[u8],
    given: &v1::CodeIssue,
    codes: &[[u8; 32]],
) -> Result<(), RuleError> {
    let keys = keys_of(codes);
    let found = ctx.map_get_many(&keys)?;
    let (mut renewed, mut held_back) = (Vec::new(), 0);
    for ((code, key), value) in codes.iter().zip(keys).zip(found) {
        let mut state = decode(code, &value.ok_or(RejectReason::CodeUnknown)?)?;
        require(state.region == given.region, RejectReason::CodeOtherRegion)?;
        match Renewal::of(&state, given.valid_until_ms, ctx.timestamp_ms) {
            Renewal::Due => {
                state.valid_until_ms = given.valid_until_ms;
                renewed.push((key, canonical::encode(&state)));
            }
            Renewal::Needless => {}
            Renewal::HeldBack(_) => held_back += 1,
        }
    }

    let act = v1::AuthorityAct {
        region: given.region.clone(),
        codes: renewed.len() as u32,
        rejected: held_back,
        until_ms: given.valid_until_ms,
        ..acts::act(ctx, ActKind::CodesRenewed)
    };
    acts::append(ctx, authority, &act)?;
    ctx.map_put_many(renewed);
    Ok(())
}
