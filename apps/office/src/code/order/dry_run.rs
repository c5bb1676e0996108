//! Checks what would become of an order, before anything is submitted.
//!
//! A node checks the order against the ledger's rules; the states of all codes are proven from the
//! map. Others can still change the codes before the order is submitted.

use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_lists::problems::Problems;
use cairn_proto::v1;

use super::changes::current_changes;
use super::left_out::LeftOut;
use super::{Order, Signers};

/// The expected result of an order.
#[derive(Debug)]
pub struct Expected {
    /// Number of codes that would change.
    pub codes: u64,
    /// Number of those whose restriction the order would ease or shorten.
    pub eased: usize,
    /// The codes that the order would leave out.
    pub left_out: Vec<LeftOut>,
    /// How many codes of the list have which status now.
    pub statuses: Bilingual,
    /// What the rules say about the order itself. None if it has no codes, and would not be submitted.
    pub rules: Option<v1::CheckEntryResponse>,
    /// Everything that was read is at least as new as this checkpoint.
    pub checkpoint: CertifiedCheckpoint,
}

/// Finds out what would be left out or rejected. Codes that would stop the order are added to the problems. The
/// progress gets the same warning as from the real order.
pub async fn dry_run(
    session: &Session,
    signers: &Signers,
    what: &Order,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Expected, Failure> {
    let session = &session.at_any_age();
    let checkpoint = session.checkpoint().await?;
    let selection = what.select(session, &signers.authority, problems).await?;
    if let Some(warning) = selection.warning() {
        progress.note(&warning);
    }
    let changes = current_changes(&selection.codes);
    let mut rules = None;
    if !changes.is_empty() {
        let order = what.compose(&changes, system::now_ms());
        let entry = what.signed(session, signers, &order)?;
        rules = Some(session.dry_run(&entry).await?);
    }
    Ok(Expected {
        codes: changes.len() as u64,
        eased: selection.eased.len(),
        left_out: selection.left_out,
        statuses: selection.statuses,
        rules,
        checkpoint,
    })
}
