//! The failures with which a client refuses to put or to read values. `cairn-ledger` decides and words them.

use cairn_ledger::apps::kv;
use cairn_ledger::apps::kv::decide::{Outcome, Write};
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

/// Fails if a row was refused. `rows` are the outcomes of `writes`.
pub fn check_rows(writes: &[Write], rows: &[Row]) -> Result<(), Failure> {
    Outcome::REFUSED
        .into_iter()
        .try_for_each(|outcome| check_outcome(writes, rows, outcome))
}

fn check_outcome(writes: &[Write], rows: &[Row], outcome: Outcome) -> Result<(), Failure> {
    let found = writes
        .iter()
        .zip(rows)
        .filter(|(_, row)| row.decision.outcome == outcome);
    let remarks = Vec::from_iter(
        found
            .clone()
            .filter_map(|(_, row)| row.decision.remark.clone()),
    );
    let Some(key) = outcome.refusal().filter(|_| !remarks.is_empty()) else {
        return Ok(());
    };
    let are_others_held_back = rows.iter().any(Row::is_due);
    let failure = if outcome == Outcome::Conflicting && are_others_held_back {
        refused(key, Outcome::transaction_failure(&remarks))
    } else {
        refused(key, outcome.failure(&remarks, rows.len()))
    };
    Err(match outcome {
        Outcome::Confusable => failure.because(Cause::NeedsIntent(CONFUSABLE)),
        Outcome::Conflicting => failure.because(Cause::Conflict(
            found.map(|(write, _)| write.put.name.clone()).collect(),
        )),
        _ => failure,
    })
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
