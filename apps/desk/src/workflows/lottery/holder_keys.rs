//! Deletes the holder keys that the registrar has created.

use cairn_audit::lottery::state::Proven;
use cairn_office::lottery::files::receipts::{self, ReceiptsError};
use cairn_proto::v1::LotteryStage;

use super::jobs::export_job_key;
use super::outputs;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::folder::Upload;
use crate::workflows::lottery_files::files::{Files, RECEIPTS};

/// Removes the keys from the receipts, and deletes the files that were made with them.
pub fn delete(desk: &Desk, lottery: &Proven, are_handed_out: bool) -> Result<(), DeskError> {
    let files = Files::of(desk, &lottery.id)?;
    if !(may_delete(lottery) && outputs::are_receipts_made(desk, lottery) && are_handed_out) {
        return Err(DeskError::message(
            "结果确认、凭证发完之后，才能删除领取密钥。",
            "The keys can be deleted once the result is certified and the receipts are handed out.",
        ));
    }
    desk.jobs.ensure_idle(&export_job_key(&lottery.id))?;
    // These first: the panel stays until all is gone.
    outputs::remove_secrets(&files)?;
    // Windows cannot replace a file that is being read.
    let copy = Upload::new(String::new(), files.path("receipts-without-keys.csv"));
    receipts::without_secrets(&lottery.id, &files.path(RECEIPTS), &copy.path)
        .map_err(ReceiptsError::failure)?;
    Ok(files.move_in(&copy, RECEIPTS)?)
}

/// Until the certificate, a void can open the list again, and registering needs the keys.
pub fn may_delete(lottery: &Proven) -> bool {
    lottery.state.stage() == LotteryStage::Certified
}
