//! The spelling of enum values and of entry kinds.

use cairn_ledger::engine::kinds::{self, Kind};
use cairn_proto::schema::{Enum, REJECT_REASON, Value};
use cairn_proto::v1::{EntryKind, Role};

/// The name of the default value.
const UNSPECIFIED: &str = "UNSPECIFIED";

/// Converts a name such as `ROSTER_CHUNK` to its spelling: `roster-chunk`.
pub fn word(name: &str) -> String {
    name.to_lowercase().replace('_', "-")
}

/// The spelling of a value's full name, such as `CODE_STATUS_GREEN`, without its enum's `prefix`.
pub fn bare(name: &str, prefix: &str) -> String {
    word(name.strip_prefix(prefix).unwrap_or(name))
}

/// The spelling of an entry's kind.
pub fn kind_word(kind: EntryKind) -> String {
    bare(kind.as_str_name(), "ENTRY_KIND_")
}

/// The spelling of an author's role.
pub fn role_word(role: Role) -> String {
    bare(role.as_str_name(), "ROLE_")
}

/// Finds an entry's kind by its spelling.
pub fn parse_kind(text: &str) -> Result<&'static Kind, String> {
    find_kind(text, |_| true)
}

/// Like [`parse_kind`], for an entry that is made from a form or from fields. A transaction cannot be: its body has
/// only the hashes of its values.
pub fn parse_form_kind(text: &str) -> Result<&'static Kind, String> {
    if text == kind_word(EntryKind::Transaction) {
        let message = "a transaction cannot be created from a form or from fields; write the values with a put, \
                       or with a transaction of a client library";
        return Err(message.to_owned());
    }
    find_kind(text, |kind| kind != EntryKind::Transaction)
}

fn find_kind(text: &str, is_allowed: fn(EntryKind) -> bool) -> Result<&'static Kind, String> {
    let allowed = || kinds::all().filter(|kind| is_allowed(kind.kind));
    allowed()
        .find(|kind| kind_word(kind.kind) == text)
        .ok_or_else(|| {
            let all: Vec<String> = allowed().map(|kind| kind_word(kind.kind)).collect();
            format!("kinds of entries are {}", all.join(", "))
        })
}

/// The spelling of a value. The default value of an absent field is empty.
pub(crate) fn of_value(of: &Enum, value: &Value) -> String {
    match value.name {
        UNSPECIFIED => String::new(),
        // Reasons are written in capitals everywhere.
        name if std::ptr::eq(of, &REJECT_REASON) => name.to_owned(),
        name => word(name),
    }
}

/// The number of a value by its spelling.
pub(crate) fn parse_value(of: &Enum, text: &str) -> Result<u64, String> {
    if text.is_empty() {
        return Ok(0);
    }
    let mut values = of.values.iter();
    let found = values.find(|value| of_value(of, value) == text);
    let number = found.and_then(|value| u64::try_from(value.number).ok());
    number.ok_or_else(|| format!("must be one of {}", all(of)))
}

/// The allowed values of a field.
pub fn all(of: &Enum) -> String {
    let known = of.values.iter().filter(|value| value.name != UNSPECIFIED);
    let known: Vec<String> = known.map(|value| of_value(of, value)).collect();
    known.join(", ")
}
