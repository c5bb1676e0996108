//! Shows the writes of a recorded transaction in a table. JSON has all of them, and a table only the first ones.

use cairn_audit::missing::Missing;
use cairn_audit::values::{ValuesNow, WriteNow};
use cairn_client::kv::Content;
use cairn_ledger::apps::kv::recorded::RecordedWrite;
use cairn_ledger::encoding::visible;
use cairn_ledger::verify::facts::ValueStatus;

use crate::output::many;
use crate::versions;

const MAX_SHOWN: usize = 20;

/// The writes as a receipt shows them, without names and values.
pub fn of_receipt(writes: &[RecordedWrite]) -> String {
    first_lines(writes, |write| {
        let visibility = if write.is_public {
            "public"
        } else {
            "restricted"
        };
        let deletion = if write.is_deletion {
            ", a deletion"
        } else {
            ""
        };
        format!("{}, {visibility}{deletion}", heading(write))
    })
}

/// The writes with their values, and whether each still holds.
pub fn with_standings(values: &ValuesNow) -> String {
    first_lines(&values.writes, |now| {
        let standing = match now.standing {
            Some(ValueStatus::Replaced(version)) if now.is_name_deleted => {
                format!("replaced: version {version} deleted the name")
            }
            Some(ValueStatus::Replaced(version)) => format!("replaced by version {version}"),
            _ => now.standing_key().replace('-', " "),
        };
        format!("{} ({standing}): {}", heading(&now.write), value(now))
    })
}

fn heading(write: &RecordedWrite) -> String {
    let position = write.position.unwrap_or_default();
    let version = write.version.unwrap_or_default();
    let name = match &write.content {
        Some(content) => format!("\"{}\"", visible::escape(&content.name)),
        None => format!("name hash {}", write.name_hash),
    };
    format!("position {position}: {name}, version {version}")
}

fn value(now: &WriteNow) -> String {
    let is_deletion = now.write.is_deletion;
    versions::value(&match &now.write.content {
        Some(content) => Content::shown(content, is_deletion),
        None => Content::missing(now.missing.and_then(Missing::erased_by), is_deletion),
    })
}

fn first_lines<T>(writes: &[T], line: impl Fn(&T) -> String) -> String {
    let mut lines = Vec::from_iter(writes.iter().take(MAX_SHOWN).map(line));
    if writes.len() > MAX_SHOWN {
        let more = many((writes.len() - MAX_SHOWN) as u64, "more write");
        lines.push(format!("… ({more}; all of them with -o json)"));
    }
    lines.join("\n")
}
