//! Appeals against orders, and the decisions about them.
//!
//! Only the hashes of the statement and of the reasons are recorded
//! ([`document_hash`](crate::evidence::document_hash)). A decision does not change a health code:
//! that needs a correcting order.

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::single;
use cairn_client::submit::draft;
use cairn_ledger::canonical;
use cairn_ledger::entry::Signer;
use cairn_proto::v1::{self, EntryKind, Visibility};

use super::record;

/// Records an appeal for the holder of a code. Any registered author may submit it.
pub async fn appeal(
    session: &Session,
    author: &dyn Signer,
    appeal: &v1::Appeal,
    visibility: Visibility,
) -> Result<v1::EntryStatus, Failure> {
    let (kind, body) = (EntryKind::Appeal, canonical::encode(appeal));
    let draft = draft(&session.chain, kind, visibility, body);
    let entry = single::sign(session, draft, author, &[], 0).await?;
    single::record(session, &entry).await
}

/// Records the decision about an appeal, by an institution that the region's rules name.
pub async fn decide(
    session: &Session,
    institution: &dyn Signer,
    decision: &v1::Decision,
) -> Result<v1::EntryStatus, Failure> {
    let (kind, body) = (EntryKind::Decision, canonical::encode(decision));
    record(session, kind, body, institution, 0).await
}
