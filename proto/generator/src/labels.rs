//! The labels of forms, from `labels.toml` beside the `.proto` files: of every kind of entry, and of all that
//! its body contains. Some fields also have a mark, which says how they are entered and shown.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::path::Path;

use prost_types::FileDescriptorSet;
use serde::Deserialize;

use crate::{Docs, ENUMS, VALUES, constant};

/// A row of the file, in this order. The English explanation is the comment in the `.proto` file.
#[derive(Deserialize)]
struct Label {
    en: String,
    zh: String,
    /// An explanation in Chinese.
    help: String,
    #[serde(default)]
    mark: Option<Mark>,
}

/// The variants have the names of those of `cairn_proto::schema::Mark`.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Mark {
    Time,
    Duration,
    Several,
    Checksum,
}

impl Label {
    /// What is wrong with it as the label of `name`.
    fn fault(&self, name: &str) -> Option<&'static str> {
        if self.en.is_empty() || self.zh.is_empty() {
            return Some("lacks a language");
        }
        let is_ms = matches!(self.mark, Some(Mark::Time | Mark::Duration));
        match (name.ends_with("_ms"), is_ms) {
            (true, false) => Some("needs \"time\" or \"duration\" as its fourth text"),
            (false, true) => Some("is marked as milliseconds, but its name does not end with _ms"),
            _ => None,
        }
    }
}

/// The key for a message itself.
pub const ITSELF: &str = "_";
/// The enum with all kinds of entries.
const KINDS: &str = "EntryKind";
/// Stands in the comment of a kind before the name of its message.
const BODY: &str = "Body: ";

/// All labels, by message or enum and by field or value.
pub struct Labels(BTreeMap<String, BTreeMap<String, Label>>);

impl Labels {
    /// Reads the labels. Fails if one is missing or superfluous.
    pub fn read(path: &Path, set: &FileDescriptorSet) -> Result<Labels, Box<dyn Error>> {
        let text = std::fs::read_to_string(path)?;
        Labels::parse(&text, set).map_err(|error| format!("{}: {error}", path.display()).into())
    }

    fn parse(text: &str, set: &FileDescriptorSet) -> Result<Labels, String> {
        let labels = Labels(toml::from_str(text).map_err(|error| error.to_string())?);
        let needed = needed(set);
        let mut wrong = Vec::new();
        for (of, names) in &needed {
            for name in names {
                let label = labels.0.get(of).and_then(|labels| labels.get(name));
                let fault = label.map_or(Some("has no label"), |label| label.fault(name));
                wrong.extend(fault.map(|fault| format!("{of}.{name} {fault}")));
            }
        }
        for (of, given) in &labels.0 {
            let known = |name: &&String| needed.get(of).is_some_and(|names| names.contains(*name));
            let unknown = given.keys().filter(|name| !known(name));
            wrong.extend(unknown.map(|name| format!("{of}.{name} is in no entry")));
        }
        match wrong.is_empty() {
            true => Ok(labels),
            false => Err(wrong.join("; ")),
        }
    }

    /// The names of an enum's values, each with its label in English and in Chinese.
    pub fn values(&self, of: &str) -> impl Iterator<Item = (&str, [String; 2])> {
        let labels = self.0.get(of).into_iter().flatten();
        labels.map(|(name, Label { en, zh, .. })| (name.as_str(), [en.clone(), zh.clone()]))
    }

    /// The label as `schema.rs` has it. What is in no entry has none.
    pub fn row(&self, of: &str, name: &str) -> String {
        match self.0.get(of).and_then(|labels| labels.get(name)) {
            Some(Label { en, zh, help, .. }) => format!("label!({en:?}, {zh:?}, {help:?})"),
            None => "NO_LABEL".to_owned(),
        }
    }

    /// The table of marks as `schema.rs` has it.
    pub fn marks(&self) -> String {
        let mut text = "static MARKS: &[(&str, &str, Mark)] = &[\n".to_owned();
        for (of, labels) in &self.0 {
            text.extend(labels.iter().filter_map(|(name, label)| {
                Some(format!(
                    "    ({of:?}, {name:?}, Mark::{:?}),\n",
                    label.mark?
                ))
            }));
        }
        text + "];\n"
    }
}

/// What needs labels: the kinds, their messages, and all that these contain.
fn needed(set: &FileDescriptorSet) -> BTreeMap<String, BTreeSet<String>> {
    let mut needed = BTreeMap::new();
    let mut next = vec![KINDS.to_owned()];
    while let Some(name) = next.pop() {
        if needed.contains_key(&name) {
            continue;
        }
        let mut names = BTreeSet::new();
        for file in &set.file {
            let docs = Docs::of(file);
            for (at, found) in (0..).zip(&file.enum_type) {
                if found.name() != name {
                    continue;
                }
                let prefix = format!("{}_", constant(&name));
                for (place, value) in (0..).zip(&found.value) {
                    let doc = docs.at(&[ENUMS, at, VALUES, place]);
                    let body = doc.strip_prefix(BODY).and_then(|doc| doc.split('.').next());
                    next.extend(body.map(str::to_owned));
                    let value = value.name();
                    names.insert(value.strip_prefix(&prefix).unwrap_or(value).to_owned());
                }
            }
            for message in file
                .message_type
                .iter()
                .filter(|found| found.name() == name)
            {
                names.insert(ITSELF.to_owned());
                for field in &message.field {
                    names.insert(field.name().to_owned());
                    let inner = field.type_name().rsplit('.').next().unwrap_or_default();
                    next.extend(Some(inner.to_owned()).filter(|inner| !inner.is_empty()));
                }
            }
        }
        needed.insert(name, names);
    }
    needed
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::*;

    #[test]
    fn milliseconds_need_a_mark_and_a_mark_must_be_known() {
        let table = include_str!("../../cairn/v1/labels.toml");
        let set = include_bytes!("../../src/generated/descriptors.bin");
        let set = FileDescriptorSet::decode(&set[..]).expect("descriptors");
        for (old, new, expected) in [
            (", \"time\"]", "]", "_ms needs \"time\" or \"duration\""),
            ("\"several\"]", "\"time\"]", "stations is marked as milli"),
            ("\"several\"]", "\"many\"]", "unknown variant `many`"),
        ] {
            let error = Labels::parse(&table.replace(old, new), &set).err();
            let error = error.expect(expected);
            assert!(error.contains(expected), "{error}");
        }
    }
}
