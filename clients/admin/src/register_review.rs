//! What a draft writes to a register, and what each write replaces, for the approver who signs it.
//!
//! The writes come from the draft alone, so they need no node. What they replace is proven by one.

use std::fmt::Write as _;

use cairn_client::drafts;
use cairn_client::failure::Failure;
use cairn_client::kv::{self, ReadOptions, Version};
use cairn_client::session::Session;
use cairn_client::submit::{entry_id, reject_reason};
use cairn_ledger::apps::kv::recorded::{self, RecordedWrite};
use cairn_ledger::encoding::visible;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::register_conditions::{self, Condition};

/// How much of a replaced value is shown, in bytes. A new value is always shown in full.
const MAX_REPLACED_BYTES: usize = 2_048;
/// The bytes of a binary value in one line.
const HEX_LINE_BYTES: usize = 32;
/// The names that a message lists.
const MAX_NAMES: usize = 5;
/// The restricted values that are requested at once.
const IN_FLIGHT: usize = 16;

/// One write of a draft.
#[derive(Debug, Clone)]
pub struct Write {
    /// Its place in the entry, whether it is public, and whether it is a deletion.
    pub recorded: RecordedWrite,
    /// Its name, its version, and its value or the reason for the deletion.
    pub content: v1::NamedValue,
    /// What it replaces.
    pub replaces: Replaces,
}

/// What a write replaces on the ledger.
#[derive(Debug, Clone)]
pub enum Replaces {
    /// No node has proven that.
    Unknown,
    /// The name is new.
    Nothing,
    /// This version, which is the latest one.
    Version(Box<Version>),
    /// This draft is recorded, and has written the latest version.
    Recorded,
    /// The latest version has this number, or the name has none, and the write expects another version.
    Conflict(u64),
    /// The write is a deletion, and the name has no version or is deleted already.
    NothingToDelete,
}

/// The writes of a draft, sorted by name. Drafts of other kinds have none.
pub fn of_draft(entry: &v1::SignedEntry) -> Result<Vec<Write>, Failure> {
    let envelope = drafts::envelope(entry)?;
    let unreadable =
        || Failure::failed("the draft's value cannot be read").in_chinese("草稿的内容读不出来。");
    let mut writes = Vec::new();
    for recorded in
        recorded::writes(&envelope, &entry.body, &entry.values).ok_or_else(unreadable)?
    {
        writes.push(Write {
            content: recorded.content.clone().ok_or_else(unreadable)?,
            recorded,
            replaces: Replaces::Unknown,
        });
    }
    writes.sort_by(|a, b| a.content.name.cmp(&b.content.name));
    Ok(writes)
}

/// Like [`of_draft`], with what each write replaces. That stays unknown if no node proves it, as replicas cannot.
pub async fn with_replaced(
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Vec<Write>, Failure> {
    let mut writes = of_draft(entry)?;
    let name_hashes = Vec::from_iter(writes.iter().map(|write| write.recorded.name_hash));
    let versions = match kv::latest(session, &name_hashes).await {
        Ok((versions, _)) => versions,
        Err(failure) if failure.is_false_response() => return Err(failure),
        Err(_) => return Ok(writes),
    };
    let id = entry_id(entry);
    for (write, latest) in writes.iter_mut().zip(versions) {
        write.replaces = Replaces::of(&id, write, latest);
    }
    Ok(writes)
}

/// Like [`Session::check`]. A version conflict lists the names, where the rules know only positions.
pub async fn check(session: &Session, entry: &v1::SignedEntry) -> Result<Vec<String>, Failure> {
    let conflict = reject_reason(v1::RejectReason::VersionConflict);
    let failure = match session.check(entry).await {
        Err(failure) if failure.refused_for() == Some(conflict) => failure,
        checked => return checked,
    };
    Err(match conflicts(session, entry).await? {
        Some(names) => {
            failure.map(|_| format!("the rules would reject this draft with {conflict}: {names}"))
        }
        None => failure,
    })
}

/// Says which names of a draft are not at the versions that the draft expects, if a node proves any.
pub async fn conflicts(
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Option<String>, Failure> {
    let mut writes = with_replaced(session, entry).await?;
    let is_in_vain = |write: &mut Write| matches!(write.replaces, Replaces::NothingToDelete);
    let in_vain = Vec::from_iter(writes.extract_if(.., is_in_vain));
    writes.retain(|write| matches!(write.replaces, Replaces::Conflict(_)));
    let mut conditions = register_conditions::with_status(session, entry).await?;
    conditions.retain(Condition::fails);

    let mut reasons = Vec::new();
    if !writes.is_empty() {
        reasons.push(format!(
            "another entry has written {} first",
            names(&writes)
        ));
    }
    if !in_vain.is_empty() {
        reasons.push(format!(
            "there is no value to delete under {}",
            names(&in_vain)
        ));
    }
    if !conditions.is_empty() {
        let labels = first_of(&conditions, Condition::label);
        reasons.push(format!("the draft requires another version of {labels}"));
    }
    Ok((!reasons.is_empty()).then(|| reasons.join("; ")))
}

/// Says which names these writes put values under, and which they delete. `None`: there are no writes.
pub fn summary(writes: Vec<Write>) -> Option<String> {
    let is_deletion = |write: &Write| write.recorded.is_deletion;
    let (deletions, puts): (Vec<_>, Vec<_>) = writes.into_iter().partition(is_deletion);
    let mut parts = Vec::new();
    if !deletions.is_empty() {
        parts.push(format!("deletes {}", names(&deletions)));
    }
    if !puts.is_empty() {
        parts.push(format!("writes {}", names(&puts)));
    }
    (!parts.is_empty()).then(|| parts.join("; "))
}

/// The first names of these writes, in quotes, and how many follow.
pub fn names(writes: &[Write]) -> String {
    let quoted = |write: &Write| format!("\"{}\"", visible::escape(&write.content.name));
    first_of(writes, quoted)
}

fn first_of<T>(items: &[T], label: impl Fn(&T) -> String) -> String {
    let listed = Vec::from_iter(items.iter().take(MAX_NAMES).map(label)).join(", ");
    match items.len().saturating_sub(MAX_NAMES) {
        0 => listed,
        more => format!("{listed} and {more} more"),
    }
}

/// Whether a write replaces a restricted value that [`read_withheld`] could add.
pub fn replaces_withheld(write: &Write) -> bool {
    matches!(&write.replaces, Replaces::Version(version) if version.content.is_withheld())
}

/// Adds the restricted values that the writes of `entry` replace. `key` is that of the author or of its approver.
pub async fn read_withheld(
    session: &Session,
    entry: &v1::SignedEntry,
    writes: &mut [Write],
    key: &dyn Signer,
) -> Result<(), Failure> {
    let id = entry_id(entry);
    let author = Hash::from_slice(&drafts::envelope(entry)?.author).unwrap_or_default();
    let mut options = ReadOptions::default();
    options.own_key = Some(key);
    let read = async |write: &mut Write| {
        let mut proven = kv::read(session, &author, &write.content.name, options).await?;
        write.replaces = Replaces::of(&id, write, proven.name.versions.pop());
        Ok::<_, Failure>(())
    };
    let withheld = writes.iter_mut().filter(|write| replaces_withheld(write));
    let reads = Vec::from_iter(withheld.map(read));
    stream::iter(reads)
        .buffer_unordered(IN_FLIGHT)
        .try_collect()
        .await
}

impl Replaces {
    fn of(entry_id: &Hash, write: &Write, latest: Option<Version>) -> Replaces {
        let version = write.content.version;
        let is_deletion = write.recorded.is_deletion;
        match latest {
            None if is_deletion => Replaces::NothingToDelete,
            None if version == 1 => Replaces::Nothing,
            None => Replaces::Conflict(0),
            Some(latest) if latest.state.entry_id == entry_id.0[..] => Replaces::Recorded,
            Some(latest) if is_deletion && latest.state.deleted => Replaces::NothingToDelete,
            Some(latest) if latest.state.version + 1 == version => {
                Replaces::Version(Box::new(latest))
            }
            Some(latest) => Replaces::Conflict(latest.state.version),
        }
    }
}

/// A value as people read it.
#[derive(Debug, PartialEq, Eq)]
pub struct Excerpt {
    /// Whether the lines are its text. Otherwise the value is not UTF-8, and they are hex digits.
    pub is_text: bool,
    /// The lines. Invisible characters, and blanks at the end of a line, are replaced by their numbers.
    pub lines: Vec<String>,
    /// How many bytes follow them.
    pub omitted: usize,
}

impl Excerpt {
    /// All of a value that is to be signed.
    pub fn whole(value: &[u8]) -> Excerpt {
        Excerpt::new(value, value.len())
    }

    /// The beginning of a value that is replaced.
    pub fn beginning(value: &[u8]) -> Excerpt {
        Excerpt::new(value, value.len().min(MAX_REPLACED_BYTES))
    }

    fn new(value: &[u8], length: usize) -> Excerpt {
        let Ok(text) = str::from_utf8(value) else {
            return Excerpt {
                is_text: false,
                lines: value[..length]
                    .chunks(HEX_LINE_BYTES)
                    .map(hex::encode)
                    .collect(),
                omitted: value.len() - length,
            };
        };
        let (shown, rest) = text.split_at(text.floor_char_boundary(length));
        Excerpt {
            is_text: true,
            lines: shown.split('\n').map(visible_line).collect(),
            omitted: rest.len(),
        }
    }
}

fn visible_line(line: &str) -> String {
    let (start, blanks) = line.split_at(line.trim_end().len());
    let mut shown = visible::escape(start).into_owned();
    for blank in blanks.chars() {
        // Writing to a string does not fail.
        let _ = write!(shown, "[U+{:04X}]", u32::from(blank));
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_value_is_shown_in_full_with_its_invisible_characters() {
        let text = Excerpt::whole("合格 ok \r\n\u{1b}[2K\n".as_bytes());
        assert_eq!(text.lines, ["合格 ok[U+0020][U+000D]", "[U+001B][2K", ""]);
        let binary = Excerpt::whole(&[0xff; 65_536]);
        assert!(!binary.is_text);
        assert_eq!(binary.lines.concat(), "ff".repeat(65_536));
    }

    #[test]
    fn a_long_replaced_value_is_cut_between_characters() {
        let excerpt = Excerpt::beginning("格".repeat(1_000).as_bytes());
        assert_eq!(excerpt.lines, ["格".repeat(682)]);
        assert_eq!(excerpt.omitted, 3 * 318);
    }
}
