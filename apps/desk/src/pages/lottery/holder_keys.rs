//! The holder keys that the registrar's desk has made. With them, it could redeem any prize together with a shop, so
//! it deletes them once the applicants have their receipts.

use cairn_audit::lottery::state::Proven;
use cairn_office::lottery::files::receipts::{self, ReceiptsError};
use cairn_proto::v1::LotteryStage;
use maud::html;

use super::view::{Panel, View};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::folder::Upload;
use crate::ui::form::Form;
use crate::ui::widgets::form;
use crate::workflows::lottery::jobs::export_job_key;
use crate::workflows::lottery::outputs;
use crate::workflows::lottery_files::files::{Files, RECEIPTS};

/// Tells the registrar to delete the keys, as long as it has them.
pub fn panel(view: &View<'_>) -> Option<Panel> {
    if !view.files.has_holder_keys(&view.lottery.id) {
        return None;
    }
    let (msg, is_due) = (view.msg, may_delete(view.lottery));
    let body = html! {
        p { (msg.has_holder_keys()) }
        @if is_due && !outputs::are_receipts_made(view.desk, view.lottery) {
            p { strong { (msg.write_receipts_first()) } " " a href="#outputs" { (msg.files_for_people()) } }
        } @else if is_due {
            (form(&view.address("delete-keys"), &html! {
                label.box { input type="checkbox" name="handed-out" required; (msg.receipts_are_handed_out()) }
                p.inset { (msg.deleting_is_final()) }
                button { (msg.delete_holder_keys()) }
            }))
        } @else { p { (msg.delete_keys_later()) } }
    };
    let panel = if is_due { Panel::task } else { Panel::status };
    Some(panel(msg.delete_holder_keys(), body))
}

/// Removes the keys from the receipts, and deletes the files that were made with them.
pub fn delete(desk: &Desk, lottery: &Proven, form: &Form) -> Result<(), DeskError> {
    let files = Files::of(desk, &lottery.id)?;
    let are_handed_out = outputs::are_receipts_made(desk, lottery) && form.is_set("handed-out");
    if !may_delete(lottery) || !are_handed_out {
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
fn may_delete(lottery: &Proven) -> bool {
    lottery.state.stage() == LotteryStage::Certified
}
