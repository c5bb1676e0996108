//! The labels of forms, from `labels.toml` beside the `.proto` files: of every kind of entry, and of all that
//! its body contains.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::path::Path;

use prost_types::FileDescriptorSet;

use crate::{Docs, ENUMS, VALUES, constant};

/// In English, in Chinese, and an explanation in Chinese. The English explanation is the comment in the
/// `.proto` file.
type Label = [String; 3];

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
        let labels = Labels(toml::from_str(&std::fs::read_to_string(path)?)?);
        let needed = needed(set);
        let mut wrong = Vec::new();
        for (of, names) in &needed {
            for name in names {
                match labels.0.get(of).and_then(|labels| labels.get(name)) {
                    None => wrong.push(format!("{of}.{name} has no label")),
                    Some([en, zh, _]) if en.is_empty() || zh.is_empty() => {
                        wrong.push(format!("{of}.{name} lacks a language"));
                    }
                    Some(_) => {}
                }
            }
        }
        for (of, given) in &labels.0 {
            let known = |name: &&String| needed.get(of).is_some_and(|names| names.contains(*name));
            let unknown = given.keys().filter(|name| !known(name));
            wrong.extend(unknown.map(|name| format!("{of}.{name} is in no entry")));
        }
        match wrong.is_empty() {
            true => Ok(labels),
            false => Err(format!("{}: {}", path.display(), wrong.join("; ")).into()),
        }
    }

    /// The names of an enum's values, each with its label in English and in Chinese.
    pub fn values(&self, of: &str) -> impl Iterator<Item = (&str, [String; 2])> {
        let labels = self.0.get(of).into_iter().flatten();
        labels.map(|(name, [en, zh, _])| (name.as_str(), [en.clone(), zh.clone()]))
    }

    /// The label as `schema.rs` has it. What is in no entry has none.
    pub fn row(&self, of: &str, name: &str) -> String {
        match self.0.get(of).and_then(|labels| labels.get(name)) {
            Some([en, zh, help]) => format!("label!({en:?}, {zh:?}, {help:?})"),
            None => "NO_LABEL".to_owned(),
        }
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
