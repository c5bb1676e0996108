//! Puts values under names. `Write::decide` in `cairn-ledger` says what becomes of each.
//!
//! The ledger accepts each version once, and the map shows whether a version has this writer's value. So a call that
//! is repeated after an unknown outcome finds its own version, and a writer that has lost a race learns that.
//!
//! A [`Call`] first compares its values with the register (`compare`). It then submits the values that differ:
//! in as many entries as they need (`record`), or in exactly one transaction (`atomic`).

mod atomic;
mod call;
mod compare;
mod record;

use cairn_ledger::apps::kv::Put;
use cairn_ledger::apps::kv::decide::{Decision, Write};
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::Content;
use cairn_proto::v1;

pub use call::Call;

use super::refusals::check_rows;
use crate::failure::Failure;
use crate::progress::Progress;
use crate::session::Session;

/// What [`put_all`] and [`transaction`] may do.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct PutOptions {
    /// Creates a name even if it looks like an existing one.
    pub allow_confusable: bool,
    /// Puts restricted values even if the ledger has no granters, and so can never erase them.
    pub allow_unerasable: bool,
}

/// A certified version.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Written {
    /// Its number, from 1.
    pub version: u64,
    /// The id of its entry.
    pub entry_id: Hash,
    /// The entry's place in the log.
    pub leaf_index: u64,
    /// The position of its write, if the entry is a transaction.
    pub position: Option<u16>,
    /// Whether this call recorded it. Otherwise another call had put the same value.
    pub is_new: bool,
    /// Whether a later version has replaced it. That is possible only for an unchanged row of an imported file.
    pub is_replaced: bool,
    /// Whether it is erased, so that nothing was put. Only `if_version` puts the value again.
    pub is_erased: bool,
}

/// What has become of one value of a call, or would.
#[derive(Debug, Clone)]
pub struct Row {
    /// The outcome.
    pub decision: Decision,
    /// The value of the latest version that the decision rests on. Only [`Call::plan`] keeps it.
    pub latest: Option<Content>,
    /// Whether the latest value could not be compared, because it is withheld and an earlier key has signed it.
    pub is_uncompared: bool,
    /// The version that has the value, if it is recorded and known.
    pub written: Option<Written>,
    /// The version that this call has submitted in vain, or 0.
    lost_version: u64,
}

impl Row {
    fn new(decision: Decision) -> Row {
        Row {
            decision,
            latest: None,
            is_uncompared: false,
            written: None,
            lost_version: 0,
        }
    }

    /// Whether the value is still to be submitted.
    pub(super) fn is_due(&self) -> bool {
        self.decision.outcome.is_written() && self.written.is_none() && self.lost_version == 0
    }

    /// Another entry has taken this row's version.
    fn lose(&mut self) {
        self.lost_version = self.decision.version;
        self.decision.is_final = false;
    }
}

/// Puts a value under a name of the author that signs with `key`, and waits until it is certified.
///
/// If the latest version has this value, nothing is recorded. Without `if_version`, the call waits for a certificate
/// from after its start to be sure of that, which takes up to 3 s on an idle ledger.
///
/// | the call fails with | if |
/// |---|---|
/// | `VERSION_CONFLICT` | `if_version` is not the latest version, or another value takes the next version first |
/// | `VALUE_RESTRICTED` | the value is public, the latest version is restricted, and there is no `if_version` |
/// | `NAME_CONFUSABLE` | the name is new, and looks like an existing one. [`put_all`] can allow that |
/// | `APPROVAL_MISSING` | the author has an approver. [`draft_transaction`] makes a draft for it |
/// | `LEDGER_CANNOT_ERASE` | the value is restricted, and the ledger has no granters. [`put_all`] can allow that |
pub async fn put(session: &Session, put: &Put, key: &dyn Signer) -> Result<Written, Failure> {
    let puts = std::slice::from_ref(put);
    let mut all = put_all(session, puts, key, PutOptions::default(), &()).await?;
    Ok(all.swap_remove(0))
}

/// Like [`put`] for many different names. After a conflict, the other values are recorded.
pub async fn put_all(
    session: &Session,
    puts: &[Put],
    key: &dyn Signer,
    options: PutOptions,
    progress: &dyn Progress,
) -> Result<Vec<Written>, Failure> {
    let writes = Vec::from_iter(puts.iter().cloned().map(Write::from));
    let mut call = Call::begin(session, &writes, key, progress).await?;
    call.options = options;
    let rows = call.run().await?;
    into_written(&writes, rows)
}

/// Puts up to 1,000 values under different names atomically, and waits until they are certified. The ledger needs
/// edition 10.
///
/// If the latest version of any name is not its `if_version`, nothing is put, and the call fails with
/// `VERSION_CONFLICT`. [`Failure::conflicting_names`] then has all such names. The call does not retry a conflict,
/// because rejected transactions use up the author's quota. Other failures are those of [`put`].
///
/// If every name has its value already, nothing is recorded. So it is safe to repeat a call after an unknown outcome.
pub async fn transaction(
    session: &Session,
    puts: &[Put],
    key: &dyn Signer,
    options: PutOptions,
) -> Result<Vec<Written>, Failure> {
    let writes = Vec::from_iter(puts.iter().cloned().map(Write::from));
    let mut call = Call::begin(session, &writes, key, &()).await?;
    call.options = options;
    let rows = call.transact().await?;
    into_written(&writes, rows)
}

/// Like [`transaction`], for an author with an approver. Returns the signed transaction as a draft, which
/// [`inbox::send`](crate::inbox::send) can deliver. `None`: every name has its value already.
pub async fn draft_transaction(
    session: &Session,
    puts: &[Put],
    key: &dyn Signer,
    options: PutOptions,
) -> Result<Option<v1::SignedEntry>, Failure> {
    let writes = Vec::from_iter(puts.iter().cloned().map(Write::from));
    let mut call = Call::begin(session, &writes, key, &()).await?;
    call.options = options;
    call.is_atomic = true;
    let rows = call.plan().await?;
    check_rows(&writes, &rows)?;
    Ok(call.drafts(&rows)?.pop())
}

fn into_written(writes: &[Write], rows: Vec<Row>) -> Result<Vec<Written>, Failure> {
    check_rows(writes, &rows)?;
    Ok(rows.into_iter().filter_map(|row| row.written).collect())
}
