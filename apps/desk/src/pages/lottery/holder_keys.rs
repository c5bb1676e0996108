//! The holder keys that the registrar's desk has made. With them, it could redeem any prize together with a shop, so
//! it deletes them once the applicants have their receipts.

use maud::html;

use super::view::{Panel, View};
use crate::ui::widgets::form;
use crate::workflows::lottery::holder_keys::may_delete;
use crate::workflows::lottery::outputs;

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
