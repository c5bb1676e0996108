//! How all commands name the status of a health code.

use cairn_ledger::verify::facts::EffectiveStatus;
use cairn_proto::v1::CodeStatus;

pub fn label(status: CodeStatus) -> &'static str {
    match status {
        CodeStatus::Unspecified => "",
        CodeStatus::Green => "green",
        CodeStatus::Yellow => "yellow",
        CodeStatus::Red => "red",
    }
}

/// The status that a code shows, as words.
pub fn effective_label(status: EffectiveStatus) -> String {
    status.key().replace('-', " ")
}
