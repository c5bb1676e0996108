//! The failures with which a client refuses to put or to read values. `cairn-ledger` and `cairn-writes` decide and
//! word them.

use cairn_ledger::apps::kv;
use cairn_ledger::apps::kv::decide::{Outcome, Write};
use cairn_ledger::runtime::allowance::{self, HOUR_MS, MAX_RECORDED};
use cairn_proto::v1::{self, RejectReason};
use cairn_writes::{PutError, Report};

use crate::cause::{Cause, Intent};
use crate::cause_key::UNDECIDED;
use crate::failure::Failure;
use crate::remedy::Remedy;
use crate::session::Session;
use crate::submit::reject_reason;
use crate::system;
use crate::text::timestamp;

/// Fails if a value was refused. `report` has the outcomes of `writes`.
pub fn check_report(writes: &[Write], report: &Report) -> Result<(), Failure> {
    let Some(refusal) = report.refusal(writes) else {
        return Ok(());
    };
    let failure = refused(refusal.reason, refusal.message);
    Err(match refusal.outcome {
        Outcome::Confusable => failure.because(Cause::NeedsIntent(Intent::Confusable)),
        Outcome::Restricted => failure.with_remedy(Remedy::SpecifyVersion),
        Outcome::Conflicting => failure.because(Cause::Conflict(refusal.names)),
        _ => failure,
    })
}

/// The failure with which a plan would end, if it needs more than is left of the author's quota for this hour.
pub async fn over_quota(session: &Session, plan: &Report) -> Result<Option<Failure>, Failure> {
    let session = session.at_any_age();
    let used = session.map_message(allowance::NAMESPACE, &plan.author.0);
    let hour = system::now_ms() / HOUR_MS;
    Ok(quota_failure(plan.quota_bytes, used.await?, hour))
}

impl Failure {
    /// After a `VERSION_CONFLICT`, every name that caused it. Otherwise none.
    pub fn conflicting_names(&self) -> &[String] {
        let names = self.causes().iter().find_map(|cause| match cause {
            Cause::Conflict(names) => Some(&names[..]),
            _ => None,
        });
        names.unwrap_or_default()
    }
}

/// Fails if the author's key is revoked, unless the caller has asked for such values.
pub fn check_author(is_revoked: bool, allow_revoked: bool) -> Result<(), Failure> {
    kv::check_author(is_revoked, allow_revoked).map_err(|(reason, message)| {
        refused(reject_reason(reason), message).because(Cause::NeedsIntent(Intent::RevokedAuthor))
    })
}

pub(super) fn put_failure(error: PutError) -> Failure {
    match error {
        PutError::Invalid(message) => Failure::usage(message),
        PutError::Refused { reason, message } => {
            let intent = Intent::of_put(reason).map(Cause::NeedsIntent);
            intent
                .into_iter()
                .fold(refused(reason, message), Failure::because)
        }
        PutError::NotSigned(error) => error.into(),
        PutError::Undecided(message) => Failure::unknown(message).with_named_key(UNDECIDED),
    }
}

fn refused(key: &str, message: String) -> Failure {
    Failure::refused(key, message).with_key(key)
}

/// The failure of values that count `needed` bytes in this `hour`, if the author has `used` too much for that.
fn quota_failure(needed: u64, used: Option<v1::AuthorHour>, hour: u64) -> Option<Failure> {
    let used = used
        .filter(|used| used.hour == hour)
        .map_or(0, |used| used.recorded);
    let left = MAX_RECORDED.saturating_sub(used);
    if needed <= left {
        return None;
    }
    let message = format!(
        "the values need about {} MiB of the author's quota, which is {} MiB an hour, and {} MiB are left until {}. \
         The real run would stop when the quota is spent, and has to be repeated in each hour until all values are put",
        needed.div_ceil(1 << 20),
        MAX_RECORDED >> 20,
        left >> 20,
        timestamp((hour + 1) * HOUR_MS),
    );
    Some(refused(
        reject_reason(RejectReason::AllowanceSpent),
        message,
    ))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn values_have_to_fit_into_what_is_left_of_this_hours_quota() {
        let used = v1::AuthorHour {
            hour: 7,
            recorded: MAX_RECORDED - 1_000,
            rejected: 0,
        };
        assert!(quota_failure(1_000, Some(used), 7).is_none());
        let failure = quota_failure(1_001, Some(used), 7).unwrap();
        assert_eq!(failure.refused_for(), Some("ALLOWANCE_SPENT"));
        assert!(quota_failure(MAX_RECORDED, Some(used), 8).is_none());
        assert!(quota_failure(MAX_RECORDED + 1, None, 8).is_some());
    }
}
