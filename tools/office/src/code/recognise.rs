//! Which other ledgers and orders a region recognises.
//!
//! These are statements of an authority with a mandate for the region. They change neither codes
//! nor orders; a gate's policy decides about their effect.

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::canonical;
use cairn_ledger::code::{RECOGNITION_NAMESPACE, recognition_key};
use cairn_ledger::entry::Signer;
use cairn_proto::v1::{self, EntryKind};

use super::record;

/// Records that a region recognises statuses of another ledger. Its lists may be in any order.
pub async fn recognise(
    session: &Session,
    authority: &dyn Signer,
    recognition: &mut v1::Recognition,
) -> Result<v1::EntryStatus, Failure> {
    sort(&mut recognition.regions);
    sort(&mut recognition.statuses);
    let since = changed_at(session, &recognition.region, &recognition.genesis_hash).await?;
    let (kind, body) = (EntryKind::Recognition, canonical::encode(recognition));
    record(session, kind, body, authority, since).await
}

/// Ends the recognition of another ledger now.
pub async fn revoke(
    session: &Session,
    authority: &dyn Signer,
    revoke: &v1::RecognitionRevoke,
) -> Result<v1::EntryStatus, Failure> {
    let since = changed_at(session, &revoke.region, &revoke.genesis_hash).await?;
    let (kind, body) = (EntryKind::RecognitionRevoke, canonical::encode(revoke));
    record(session, kind, body, authority, since).await
}

/// Records that a region does not recognise an order.
pub async fn reject_order(
    session: &Session,
    authority: &dyn Signer,
    rejection: &v1::OrderRejection,
) -> Result<v1::EntryStatus, Failure> {
    let (kind, body) = (EntryKind::OrderRejection, canonical::encode(rejection));
    record(session, kind, body, authority, 0).await
}

/// The leaf of the newest entry about this recognition. Recognising again after a revocation is
/// another entry, also if it says the same as the first one.
async fn changed_at(session: &Session, region: &str, ledger: &[u8]) -> Result<u64, Failure> {
    let key = recognition_key(ledger, region);
    let state: Option<v1::RecognitionState> =
        session.map_message(RECOGNITION_NAMESPACE, &key).await?;
    Ok(state.map_or(0, |state| state.leaf_index))
}

fn sort<T: Ord>(names: &mut Vec<T>) {
    names.sort_unstable();
    names.dedup();
}
