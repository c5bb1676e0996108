//! Writes values to a register. The state machine in `cairn-writes` decides everything, and `driver` performs its
//! requests.

mod driver;

use cairn_ledger::apps::kv::Put;
use cairn_ledger::apps::kv::decide::Write;
use cairn_ledger::entry::Signer;
use cairn_proto::v1;
use cairn_writes::{Goal, Mode, Options, Report, Written};

pub use driver::Call;

use super::refusals::check_report;
use crate::failure::Failure;
use crate::progress::Progress;
use crate::session::Session;

/// The options of [`put_with`], [`put_all`] and [`transaction`].
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct PutOptions<'a> {
    /// Identifies the request, so that the call is safe to repeat at any time, also from another process. If an
    /// earlier call with this key has recorded the values, the repetition reports those versions. The same key with
    /// other values fails with `IDEMPOTENCY_KEY_USED`. Like a name, the key can be guessed.
    pub idempotency_key: Option<&'a str>,
    /// Creates a name even if it looks like an existing name.
    pub allow_confusable: bool,
    /// Creates a restricted name even if it contains an identity number, a mobile number or an email address.
    pub allow_guessable: bool,
    /// Writes restricted values even if the ledger has no granters, and so can never erase them.
    pub allow_unerasable: bool,
}

impl PutOptions<'_> {
    /// The options of a [`Call`] that does what the functions of this module do.
    pub fn for_call(self, mode: Mode, goal: Goal) -> Options {
        Options {
            mode,
            goal,
            idempotency_key: self.idempotency_key.map(str::to_owned),
            allow_confusable: self.allow_confusable,
            allow_guessable: self.allow_guessable,
            allow_unerasable: self.allow_unerasable,
            may_skip_read: mode == Mode::Transaction,
        }
    }
}

/// The options of [`delete`].
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct DeleteOptions<'a> {
    /// Why the name is deleted, in at most 1,000 bytes. The reason is as public as the value that is deleted.
    pub reason: &'a str,
    /// The version that has to be the latest one.
    pub if_version: Option<u64>,
    /// See [`PutOptions::idempotency_key`].
    pub idempotency_key: Option<&'a str>,
}

/// Writes a value to a name in the register of the author that signs with `key`, and waits until the write is
/// certified.
///
/// For compare-and-swap, set `if_version`. The call then succeeds only if its own entry writes the next version.
/// Without `if_version`, nothing is recorded if the latest version already has this value. The call confirms that with
/// a certificate from after the start of the call, which takes up to 3 s on an idle ledger.
///
/// If [`Failure::is_outcome_unknown`], the value may still be recorded. Use [`put_with`] and an idempotency key for a
/// call that is safe to repeat.
///
/// | the call fails with | if |
/// |---|---|
/// | `VERSION_CONFLICT` | `if_version` is not the latest version, or another writer takes the next version first |
/// | `VALUE_RESTRICTED` | the value is public, the latest version is restricted, and there is no `if_version` |
/// | `NAME_CONFUSABLE` | the name is new, and looks like an existing name. [`put_with`] can allow that |
/// | `NAME_GUESSABLE` | the name is new and restricted, and contains personal data. [`put_with`] can allow that |
/// | `APPROVAL_MISSING` | the author has an approver. Use [`draft_transaction`] to create a draft for the approver |
/// | `LEDGER_CANNOT_ERASE` | the value is restricted, and the ledger has no granters. [`put_with`] can allow that |
pub async fn put(session: &Session, put: &Put, key: &dyn Signer) -> Result<Written, Failure> {
    put_with(session, put, key, PutOptions::default()).await
}

/// Like [`put`], with options.
pub async fn put_with(
    session: &Session,
    put: &Put,
    key: &dyn Signer,
    options: PutOptions<'_>,
) -> Result<Written, Failure> {
    let options = options.for_call(Mode::Single, Goal::Record);
    let report = run(session, std::slice::from_ref(put), key, options, &()).await?;
    Ok(into_written(report).swap_remove(0))
}

/// Deletes a name with a new version, and waits until that is certified. Earlier versions stay. Requires edition 11.
///
/// Without `if_version`, nothing is recorded if the name is deleted already. The call fails with `NAME_ABSENT` if the
/// name was never written, and with `VERSION_CONFLICT` or `APPROVAL_MISSING` as [`put`] does.
pub async fn delete(
    session: &Session,
    name: &str,
    key: &dyn Signer,
    options: DeleteOptions<'_>,
) -> Result<Written, Failure> {
    let reason = options.reason.to_owned();
    let deletion = Write::deletion(name.to_owned(), reason, options.if_version);
    let options = PutOptions {
        idempotency_key: options.idempotency_key,
        ..PutOptions::default()
    };
    let options = options.for_call(Mode::Single, Goal::Record);
    let report = run(session, &[deletion], key, options, &()).await?;
    Ok(into_written(report).swap_remove(0))
}

/// Writes many different names. The call is not atomic: if some names conflict, the other values are still recorded.
///
/// A name that already has its value gets no new version, even with `if_version`. An outdated `if_version` is a
/// conflict, even if the value is equal.
pub async fn put_all(
    session: &Session,
    puts: &[Put],
    key: &dyn Signer,
    options: PutOptions<'_>,
    progress: &dyn Progress,
) -> Result<Vec<Written>, Failure> {
    let options = options.for_call(Mode::List, Goal::Record);
    let report = run(session, puts, key, options, progress).await?;
    Ok(into_written(report))
}

/// Writes up to 1,000 different names atomically, and waits until the transaction is certified. Requires edition 10.
///
/// The rows are [`Put`]s, or [`Write`]s. From edition 11, a row can also be a [deletion](Write::deletion) or a
/// [condition](Write::condition). The result has one item for each row that is not a condition.
///
/// If the latest version of any name differs from that write's `if_version`, nothing is written, and the call fails
/// with `VERSION_CONFLICT`. [`Failure::conflicting_names`] then lists all such names. The call does not retry after a
/// conflict, because rejected transactions use up the author's quota. The other failures are the same as for [`put`].
pub async fn transaction(
    session: &Session,
    puts: &[impl Clone + Into<Write>],
    key: &dyn Signer,
    options: PutOptions<'_>,
) -> Result<Vec<Written>, Failure> {
    let options = options.for_call(Mode::Transaction, Goal::Record);
    Ok(into_written(run(session, puts, key, options, &()).await?))
}

/// Like [`transaction`], but for an author with an approver. Returns the signed transaction as a draft, which
/// [`inbox::send`](crate::inbox::send) can deliver. Returns `None` if the transaction needs no entry.
pub async fn draft_transaction(
    session: &Session,
    puts: &[impl Clone + Into<Write>],
    key: &dyn Signer,
    options: PutOptions<'_>,
) -> Result<Option<v1::SignedEntry>, Failure> {
    let options = options.for_call(Mode::Transaction, Goal::Draft);
    Ok(run(session, puts, key, options, &()).await?.drafts.pop())
}

async fn run(
    session: &Session,
    puts: &[impl Clone + Into<Write>],
    key: &dyn Signer,
    options: Options,
    progress: &dyn Progress,
) -> Result<Report, Failure> {
    let writes = Vec::from_iter(puts.iter().cloned().map(Into::<Write>::into));
    let call = Call {
        progress,
        ..Call::new(session, key)
    };
    let report = call.run(&writes, options).await?;
    check_report(&writes, &report)?;
    Ok(report)
}

fn into_written(report: Report) -> Vec<Written> {
    let rows = report.rows.into_iter();
    rows.filter_map(|row| row.written).collect()
}
