//! Who may read the content of an entry. Its kind decides, unless somebody ticks a box.

use cairn_ledger::data::disclosure::is_in_lottery_record;
use cairn_ledger::engine::kinds::{self, Kind, chosen_visibility, default_visibility};
use cairn_proto::schema::Field;
use cairn_proto::v1::{EntryKind, Visibility};
use maud::{Markup, html};

use super::fields::label;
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
            (hint(msg, kind.kind))
            details {
                summary { (msg.publish_instead()) }
                (notice("care", &html! { p { strong { (msg.becomes_public()) } } }))
                (unticked(PUBLISH, msg.publish_content()))
            }
        },
        _ if is_in_lottery_record(kind.kind) => hint(msg, kind.kind),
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

/// What becomes public of an entry with the usual visibility of its kind, for the form that signs it.
pub fn hint(msg: Messages, kind: EntryKind) -> Markup {
    html! { p.hint { (consequence(msg, kind, default_visibility(kind))) } }
}

/// Which fields become public, for those who sign an entry with this visibility.
pub fn consequence(msg: Messages, kind: EntryKind, visibility: Visibility) -> String {
    let Some(kind) = kinds::of(kind) else {
        return String::new();
    };
    if visibility == Visibility::Public && kind.visibility != visibility {
        return msg.becomes_public();
    }
    let labels = |fields: &[&Field]| {
        let labels: Vec<&str> = fields
            .iter()
            .map(|field| label(msg, &field.label))
            .collect();
        labels.join(msg.pick("、", ", "))
    };
    let disclosure = kind.disclosure(visibility);
    let mut sentences = match (&disclosure.public[..], &disclosure.restricted[..]) {
        (_, []) => vec![msg.all_fields_public()],
        ([], restricted) => vec![msg.fields_restricted(labels(restricted))],
        (public, restricted) => vec![
            msg.fields_public(labels(public)),
            msg.fields_restricted(labels(restricted)),
        ],
    };
    if disclosure.has_restricted_codes {
        sentences.push(msg.codes_restricted());
    }
    if disclosure.shows_code_before_edition_5 {
        sentences.push(msg.code_public_before_edition_5());
    }
    sentences.join(msg.pick("", " "))
}
