//! The failures with which a client refuses to put or to read values. `cairn-ledger` decides and words them.

use cairn_ledger::apps::kv;
use cairn_ledger::apps::kv::decide::Outcome;
use cairn_ledger::chain::Chain;

use super::Row;
use crate::cause::{Cause, Intent};
use crate::failure::Failure;
use crate::submit::reject_reason;

/// Creating a name that looks like an existing one.
const CONFUSABLE: Intent = Intent {
    key: "NAME_CONFUSABLE",
    option: "allow-confusable",
};

/// Reading the values of an author whose key is revoked.
const REVOKED: Intent = Intent {
    key: "AUTHOR_REVOKED",
    option: "allow-revoked",
};

/// Putting a restricted value on a ledger that can never erase it.
const UNERASABLE: Intent = Intent {
    key: kv::LEDGER_CANNOT_ERASE,
    option: "allow-unerasable",
};

/// Fails if a row was refused.
pub fn check_rows(rows: &[Row]) -> Result<(), Failure> {
    Outcome::REFUSED
        .into_iter()
        .try_for_each(|outcome| check_outcome(rows, outcome))
}

fn check_outcome(rows: &[Row], outcome: Outcome) -> Result<(), Failure> {
    let found = rows.iter().filter(|row| row.decision.outcome == outcome);
    let remarks = Vec::from_iter(found.filter_map(|row| row.decision.remark.clone()));
    let Some(key) = outcome.refusal().filter(|_| !remarks.is_empty()) else {
        return Ok(());
    };
    let failure = refused(key, outcome.failure(&remarks, rows.len()));
    if outcome == Outcome::Confusable {
        return Err(failure.because(Cause::NeedsIntent(CONFUSABLE)));
    }
    Err(failure)
}

/// Fails if the author's key is revoked, unless the caller has asked for such values.
pub(super) fn check_author(is_revoked: bool, allow_revoked: bool) -> Result<(), Failure> {
    kv::check_author(is_revoked, allow_revoked).map_err(|(reason, message)| {
        refused(reject_reason(reason), message).because(Cause::NeedsIntent(REVOKED))
    })
}

/// Fails if the ledger can never erase a restricted value.
pub(super) fn check_erasable(chain: &Chain) -> Result<(), Failure> {
    kv::check_erasable(&chain.genesis).map_err(|message| {
        refused(UNERASABLE.key, message.to_owned()).because(Cause::NeedsIntent(UNERASABLE))
    })
}

pub(super) fn refused(key: &str, message: String) -> Failure {
    Failure::refused(key, message).with_key(key)
}
