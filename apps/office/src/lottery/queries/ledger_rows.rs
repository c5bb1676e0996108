//! Reads all rows of a roster from the ledger, and verifies them by the roster's root.

use cairn_audit::lottery::record::Record;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::apps::lottery::roster::Row;
use cairn_ledger::data::log::TreeHash;
use cairn_ledger::hash::Hash;

use super::compare_roster::OnLedger;
use super::fetch;
use crate::lottery::files::roster;

/// The rows of a lottery, and its record.
#[derive(Debug)]
pub(crate) struct LedgerRows {
    record: Record,
    rows: Vec<Row>,
}

impl LedgerRows {
    /// Reads the rows from a node. The progress counts blocks.
    pub(crate) async fn fetch(
        session: &Session,
        lottery_id: &Hash,
        progress: &dyn Progress,
    ) -> Result<LedgerRows, Failure> {
        progress.begin("blocks");
        let file = fetch::fetch(session, lottery_id, progress).await?;
        progress.begin("rows");
        let record = Record::of(&session.chain, file)?;
        let rows = roster::recorded(&record)?;
        let leaves: Vec<Hash> = rows.iter().map(Row::leaf_hash).collect();
        let state = &record.lottery.state;
        if TreeHash::Blake3.root_of(&leaves).as_bytes().as_slice() != state.roster_root {
            let message = format!("the record of lottery {lottery_id} lacks rows of its roster");
            return Err(Failure::invalid_proof(message).because(Cause::WrongAnswer));
        }
        Ok(LedgerRows { record, rows })
    }

    /// The rows with the lottery's state.
    pub(crate) fn roster(&self) -> OnLedger<'_> {
        OnLedger {
            lottery: &self.record.lottery.state,
            rows: &self.rows,
        }
    }
}
