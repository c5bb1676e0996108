//! Who may read the content of an entry. Its kind decides, unless somebody ticks a box.

use cairn_ledger::kinds::{Kind, chosen_visibility};
use cairn_proto::v1::Visibility;
use maud::{Markup, html};

use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::notice;

/// The box that publishes a restricted kind.
const PUBLISH: &str = "publish";
/// The box that restricts a public kind.
const RESTRICT: &str = "restricted";

/// The box with which people depart from the default of a kind.
pub fn input(msg: Messages, kind: &Kind) -> Markup {
    let unticked = |name: &str, label: String| {
        html! { label.box { input type="checkbox" name=(name) value="yes"; " " (label) } }
    };
    match kind.visibility {
        Visibility::Restricted => html! {
            p.hint { (msg.stays_restricted()) }
            details {
                summary { (msg.publish_instead()) }
                (notice("care", &html! { p { strong { (msg.becomes_public()) } } }))
                (unticked(PUBLISH, msg.publish_content()))
            }
        },
        _ => unticked(RESTRICT, msg.restricted()),
    }
}

/// The visibility for a filled form.
pub fn read(form: &Form, kind: &Kind) -> Visibility {
    let public = match (form.is_set(RESTRICT), form.is_set(PUBLISH)) {
        (true, _) => Some(false),
        (false, true) => Some(true),
        (false, false) => None,
    };
    chosen_visibility(kind.kind, public)
}

/// What those who sign a draft with this visibility should know. None if it is public, as usual.
pub fn consequence(msg: Messages, kind: &Kind, visibility: Visibility) -> Option<String> {
    match visibility {
        Visibility::Restricted => Some(msg.stays_restricted()),
        _ => (visibility != kind.visibility).then(|| msg.becomes_public()),
    }
}
