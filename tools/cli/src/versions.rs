//! Shows the versions under a name, for `cairn kv`, `cairn entry get` and `cairn proof`.

use cairn_audit::values::ValuesNow;
use cairn_client::age::is_old;
use cairn_client::cause_key::VALUE_DELETED;
use cairn_client::kv::{Content, DeletionReason, VerifiedName, Version};
use cairn_client::system;
use cairn_ledger::encoding::visible;
use cairn_ledger::verify::facts::{AUTHOR_REVOKED, ValueStatus};
use cairn_ledger::verify::{Approver, VerifiedEntry};

use crate::age;
use crate::exit::Failure;
use crate::output::{count, ledger_time, line, many, timestamp};

/// Tables show so many characters of a value.
const MAX_SHOWN: usize = 2_000;

/// What to do about a value that may be replaced.
const ASK: &str = "cairn kv get proves the current value";

/// What stands above a receipt, if its entry puts a value.
pub fn receipt_warning(entry: &VerifiedEntry) -> Option<String> {
    let standing = ValueStatus::of(entry.envelope.kind(), entry.leaf_index, None)?;
    Some(format!("{standing}; {ASK}"))
}

/// What stands above the proof file of a name, which may be of any age.
pub fn file_warning() -> String {
    format!("a later version may exist by now; {ASK}")
}

/// The lines that stand above a recorded entry with values.
pub fn standing(now: &ValuesNow) -> Vec<(String, String)> {
    let standing = now.standing().1.en;
    // `entry get` works at any age, but the latest version may have been replaced since.
    let old_ms = now
        .as_of_ms
        .filter(|as_of_ms| is_old(*as_of_ms, system::now_ms()));
    let mut lines =
        Vec::from_iter(old_ms.map(|as_of_ms| line("stale", age::sentence("this is", as_of_ms))));
    let replaced_by = now
        .writes
        .first()
        .and_then(|write| write.replaced_by.as_deref());
    lines.extend(match (now.as_of_ms.map(timestamp), replaced_by) {
        (None, _) => vec![line("warning", format!("{standing}; {ASK}"))],
        (Some(as_of), None) => {
            let label = if now.are_latest() { "now" } else { "warning" };
            vec![line(label, format!("{standing}, as of {as_of}"))]
        }
        (Some(as_of), Some(latest)) => {
            let (version, said) = row(latest);
            let latest = format!("{version}, as of {as_of}\n{said}");
            vec![line("warning", standing), line("now", latest)]
        }
    });
    lines.extend(now.author_revoked.then(|| line("warning", AUTHOR_REVOKED)));
    lines
}

/// A version, as one line of a table.
pub fn row(version: &Version) -> (String, String) {
    let (state, value) = (&version.state, value(&version.content));
    let (time, leaf) = (ledger_time(state.timestamp_ms), state.leaf_index);
    line(
        &format!("version {}", state.version),
        format!("{time}, leaf {leaf}: {value}"),
    )
}

/// The value, or why it is missing.
pub fn value(content: &Content) -> String {
    match content {
        Content::Present(bytes) => present_value(bytes),
        Content::Withheld => "withheld: it is restricted".to_owned(),
        Content::Erased(leaf) => format!("erased, by leaf {leaf}"),
        Content::Deleted(reason) => format!("deleted{}", reason_clause(reason)),
    }
}

fn reason_clause(reason: &DeletionReason) -> String {
    match reason {
        DeletionReason::Given(reason) if reason.is_empty() => String::new(),
        DeletionReason::Given(reason) => {
            format!(", with the reason \"{}\"", visible::escape(reason))
        }
        DeletionReason::Withheld => "; any reason is restricted".to_owned(),
        DeletionReason::Erased(leaf) => format!("; any reason was erased by leaf {leaf}"),
    }
}

/// A text is in quotes, so that no value can pass for a withheld one, or for a further line.
pub fn present_value(bytes: &[u8]) -> String {
    let size = many(bytes.len() as u64, "byte");
    match str::from_utf8(bytes) {
        Ok(text) if text.chars().count() <= MAX_SHOWN => format!("\"{}\"", visible::escape(text)),
        Ok(text) => {
            let beginning: String = text.chars().take(MAX_SHOWN).collect();
            format!(
                "\"{}\"… ({size}; -o json has all)",
                visible::escape(&beginning)
            )
        }
        Err(_) => format!("{size} that are not text; -o json has them"),
    }
}

/// The author's name and id.
pub fn author(name: &VerifiedName) -> String {
    let id = hex::encode(&name.author);
    match &name.author_name {
        Some(called) => format!("{called} ({id})"),
        None => format!("{id}, which is not an author's id,"),
    }
}

/// The line that names the author who has co-signed every value.
pub fn approver(approver: &Approver) -> (String, String) {
    line(
        "approver",
        format!("{} ({})", approver.name, hex::encode(&approver.id)),
    )
}

/// The line that stands above the values of a revoked author.
pub fn revocation(name: &VerifiedName) -> Option<(String, String)> {
    name.author_revoked.then(|| line("warning", AUTHOR_REVOKED))
}

/// Says that the name has no value.
pub fn absence(name: &VerifiedName) -> String {
    format!(
        "{} has no value under \"{}\", in this exact spelling",
        author(name),
        visible::escape(&name.name)
    )
}

/// Says that this version has deleted the name, when, and why.
pub fn deletion(name: &VerifiedName, version: &Version) -> String {
    let reason = match &version.content {
        Content::Deleted(reason) => reason_clause(reason),
        _ => String::new(),
    };
    format!(
        "{} has deleted \"{}\" in version {}, at {}{reason}",
        author(name),
        visible::escape(&name.name),
        count(version.state.version),
        ledger_time(version.state.timestamp_ms)
    )
}

/// The failure for a name whose latest version is a deletion. Its exit code is that of an absent name.
pub fn deleted(name: &VerifiedName, latest: &Version) -> Failure {
    Failure::not_found(deletion(name, latest)).with_key(VALUE_DELETED)
}

/// Says how many versions there are.
pub fn presence(name: &VerifiedName, latest: &Version) -> String {
    format!(
        "the latest version that {} has put under \"{}\" is number {}, whose value is {}",
        author(name),
        visible::escape(&name.name),
        count(latest.state.version),
        value(&latest.content)
    )
}
