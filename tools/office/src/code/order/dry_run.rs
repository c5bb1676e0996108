//! Checks what would be rejected of an order, before anything is submitted.
//!
//! A node checks the order against the ledger's rules; the states of all codes are proven from the
//! map. Others can still change the codes before the order is submitted.

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_proto::v1;

use super::changes::current_changes;
use super::{Order, Signers};
use crate::files::problems::Problems;

/// The expected result of an order.
#[derive(Debug)]
pub struct Expected {
    /// Number of codes that would change.
    pub codes: u64,
    /// What the rules say about the order itself.
    pub rules: v1::CheckEntryResponse,
    /// Everything that was read is at least as new as this checkpoint.
    pub checkpoint: CertifiedCheckpoint,
}

/// Finds out what would be rejected. Codes that the order cannot change are added to the problems.
pub async fn dry_run(
    session: &Session,
    signers: &Signers,
    what: &Order,
    problems: &mut Problems,
) -> Result<Expected, Failure> {
    let checkpoint = session.checkpoint().await?;
    let changes = current_changes(&what.states(session, signers, problems).await?);
    let order = what.compose(&changes, system::now_ms());
    let entry = what.signed(session, signers, &order)?;
    Ok(Expected {
        codes: changes.len() as u64,
        rules: session.dry_run(&entry).await?,
        checkpoint,
    })
}
