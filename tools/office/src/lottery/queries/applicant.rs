//! The proof of one applicant.

use std::path::Path;

use cairn_client::failure::Failure;
use cairn_client::proofs;
use cairn_client::session::{Session, rejected};
use cairn_ledger::chain::Chain;
use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::check::Checked;
use cairn_ledger::lottery::rows::RowName;
use cairn_ledger::verify;
use cairn_proto::v1;

use crate::lottery::files::receipts::{self, Receipt};
use crate::lottery::row_name;
use crate::lottery::state::Proven;

/// Fetches the proof of one row, from the first node that sends a valid one.
pub async fn fetch(
    session: &Session,
    lottery_id: &Hash,
    serial: u64,
) -> Result<v1::ApplicantProof, Failure> {
    match proofs::of_applicant(session, lottery_id, serial).await {
        // Without `kind()`, so that an absence with a cause, such as an old answer, keeps it.
        Err(Failure::NotFound(node_message)) => {
            Err(absent(session, lottery_id, serial, &node_message).await)
        }
        proof => proof,
    }
}

/// Whether the row that a node does not find is proven to be absent. Otherwise the answer is unknown:
/// the node may be behind or wrong.
async fn absent(session: &Session, lottery_id: &Hash, serial: u64, node_message: &str) -> Failure {
    let unknown = |row: RowName, why: &str| {
        let node = session.node();
        let what = format!("{node} has no proof for {row} of lottery {lottery_id}, {why}");
        unproven_absence(&what, node_message)
    };
    let asked = RowName::Serial(serial);
    match Proven::read(session, lottery_id).await {
        Ok(lottery) if serial < lottery.state.rows => {
            let row = RowName::of(&lottery.state, serial);
            unknown(row, "although the lottery has this row")
        }
        Ok(lottery) => row_name::absent(&lottery, asked),
        Err(failure) if matches!(failure.kind(), Failure::NotFound(_)) => failure,
        Err(_) => unknown(asked, "and does not prove that there is none"),
    }
}

/// Turns a node's "not found" into an unknown answer, which keeps the node's reason as its key.
fn unproven_absence(what: &str, node_message: &str) -> Failure {
    Failure::Unknown(node_message.to_owned()).map(|said| format!("{what}. It said: {said}"))
}

/// Verifies a proof, and that `receipt` opens its row.
pub fn verify(
    chain: &Chain,
    proof: &v1::ApplicantProof,
    lottery_id: &Hash,
    receipt: &Receipt,
) -> Result<(Checked, CertifiedCheckpoint), Failure> {
    proofs::is_of(proof, lottery_id, receipt.serial)?;
    verify::applicant(chain, proof, Some(&receipt.opening())).map_err(rejected)
}

/// Reads the applicant's receipt of one serial, which the lottery's file must contain.
pub fn find(path: &Path, lottery: &Hash, serial: u64) -> Result<Receipt, Failure> {
    let found = receipts::find(path, lottery, serial);
    let found = found.map_err(|error| Failure::Failed(error.to_string()))?;
    found.ok_or_else(|| Failure::NotFound(format!("{} has no serial {serial}", path.display())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unproven_absence_is_unknown_and_keeps_the_reason_of_the_node() {
        let of_node = Failure::NotFound("no row 7".to_owned()).with_key("ROW_NOT_FOUND");
        let failure = unproven_absence("no proof", &of_node.during("asking").to_string());
        assert!(failure.is_retryable());
        assert_eq!(failure.cause_key(), "ROW_NOT_FOUND");
    }
}
