//! Rule for issuing health codes: new pseudonyms with the status green, and optional commitments to
//! their holders.

use bytes::Bytes;
use cairn_proto::v1::{self, ActKind, CodeStatus, RejectReason};

use super::{RuleError, codes_of, keys_of, mandate, no_approvals, renewal, require, require_field};
use crate::apps::health_codes::code::acts;
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::Decided;
use crate::runtime::rule::AuthenticatedEntry;

pub(super) fn check_fields(issue: &v1::CodeIssue) -> Decided {
    codes_of(&issue.codes)?;
    check_holders(issue)
}

fn check_holders(issue: &v1::CodeIssue) -> Decided {
    let holders = issue.holders.len();
    if issue.renew {
        return require_field(holders == 0, "holders: none in a renewal");
    }
    require_field(
        holders == 0 || holders == issue.codes.len(),
        "holders: 32 bytes for each code, or none at all",
    )
}

pub(super) fn issue(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    issue: v1::CodeIssue,
) -> Result<(), RuleError> {
    mandate(ctx, entry, &issue.region)?;
    no_approvals(entry)?;
    let codes = codes_of(&issue.codes)?;
    let is_future = issue.valid_until_ms > ctx.timestamp_ms;
    require_field(is_future, "valid_until_ms: later than now")?;
    check_holders(&issue)?;
    if issue.renew {
        return renewal::renew(ctx, &entry.author, &issue, codes);
    }
    let keys = keys_of(codes);
    let known = ctx.map_get_many(&keys)?;
    require(known.iter().all(Option::is_none), RejectReason::CodeExists)?;

    let mut state = v1::CodeState {
        status: CodeStatus::Green as i32,
        sequence: 1,
        valid_from_ms: ctx.timestamp_ms,
        valid_until_ms: issue.valid_until_ms,
        region: issue.region,
        ..Default::default()
    };
    let act = v1::AuthorityAct {
        region: state.region.clone(),
        codes: codes.len() as u32,
        ..acts::act(ctx, ActKind::CodesIssued)
    };
    acts::append(ctx, &entry.author, &act)?;
    let shared = canonical::encode(&state);
    let mut values = Vec::with_capacity(keys.len());
    for (at, key) in keys.into_iter().enumerate() {
        let value = if issue.holders.is_empty() {
            shared.clone()
        } else {
            state.holder = Bytes::copy_from_slice(&issue.holders[32 * at..32 * (at + 1)]);
            canonical::encode(&state)
        };
        values.push((key, value));
    }
    ctx.map_put_many(values);
    Ok(())
}
