//! Says which fields of an entry become public, before somebody signs it.

use cairn_ledger::data::disclosure::Disclosure;
use cairn_ledger::engine::kinds;
use cairn_proto::schema::Field;
use cairn_proto::v1::{EntryKind, Visibility};

use crate::global::{Format, Global};
use crate::output;

/// What everybody can read of the body, as a part of a sentence.
pub fn public_part(disclosure: &Disclosure) -> String {
    let names = |fields: &[&Field]| {
        let names: Vec<&str> = fields.iter().map(|field| field.name).collect();
        names.join(", ")
    };
    let mut text = match (&disclosure.public[..], &disclosure.restricted[..]) {
        (_, []) => "all fields".to_owned(),
        ([], _) => "only the length of the body".to_owned(),
        (public, restricted) => {
            format!(
                "{} and the length of the body, but not {}",
                names(public),
                names(restricted)
            )
        }
    };
    if disclosure.has_restricted_codes {
        text += ", but not the health codes";
    }
    if disclosure.shows_code_before_edition_5 {
        text += "; before edition 5, also a health code";
    }
    text
}

/// For commands that sign without showing a draft.
pub fn note(global: &Global, kind: EntryKind, visibility: Visibility) {
    let is_shown = !global.quiet && global.output == Format::Table;
    if let Some(kind) = kinds::of(kind).filter(|_| is_shown) {
        let part = public_part(&kind.disclosure(visibility));
        output::note(format_args!("note: everybody will be able to read {part}"));
    }
}
