//! The facts that `schema.toml` pins for each field and enum value: its edition, whether a list is
//! ascending, and which message its bytes hold.
//!
//! Editions decide which entries are valid, so they come from a file that is written by hand, and never
//! from comments. Comments repeat the facts for readers, and are only compared with them.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The file, from the folder `proto/`.
pub const PATH: &str = "cairn/v1/schema.toml";

/// What is pinned for one field or enum value.
#[derive(Debug, PartialEq, Eq)]
pub struct Pin {
    /// The first edition of the rules that knows it.
    pub since: u32,
    /// Whether its elements must be in ascending order.
    pub ascending: bool,
    /// The message whose canonical bytes it holds.
    pub holds: Option<String>,
}

/// The pins that no field or value has taken yet. The first key is always a message or an enum.
#[derive(Debug, Clone)]
pub struct Pins {
    editions: BTreeMap<(String, i32), u32>,
    ascending: BTreeMap<String, Vec<String>>,
    holds: BTreeMap<String, BTreeMap<String, String>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    edition: BTreeMap<String, BTreeMap<String, String>>,
    ascending: BTreeMap<String, Vec<String>>,
    holds: BTreeMap<String, BTreeMap<String, String>>,
}

impl Pins {
    /// Parses the text of the file.
    pub fn parse(text: &str) -> Result<Pins, String> {
        let file: File = toml::from_str(text).map_err(in_file)?;
        let mut editions = BTreeMap::new();
        for (key, rows) in &file.edition {
            let edition = key.parse::<u32>().ok().filter(|edition| *edition > 0);
            let edition = edition
                .ok_or_else(|| in_file(format!("[edition.{key}] needs a number from 1 on")))?;
            for (of, list) in rows {
                let numbers = numbers(list).ok_or_else(|| {
                    in_file(format!("{of} = {list:?} is not a list such as \"1-4, 7\""))
                })?;
                for number in numbers {
                    if let Some(other) = editions.insert((of.clone(), number), edition) {
                        return Err(in_file(format!(
                            "{of} has the number {number} in editions {other} and {edition}: remove one"
                        )));
                    }
                }
            }
        }
        Ok(Pins {
            editions,
            ascending: file.ascending,
            holds: file.holds,
        })
    }

    /// The message whose canonical bytes a field of the message `of` holds.
    pub fn holds(&self, of: &str, name: &str) -> Option<&str> {
        Some(self.holds.get(of)?.get(name)?.as_str())
    }

    /// Takes the pin of a field or value of the message or enum `of`. Fails if there is none, or if the
    /// comment `doc` says something else.
    pub fn take(&mut self, of: &str, name: &str, number: i32, doc: &str) -> Result<Pin, String> {
        let since = self.editions.remove(&(of.to_owned(), number));
        let since = since.ok_or_else(|| {
            in_file(format!(
                "{of}.{name} has no edition: add {of} = \"{number}\" under the [edition.N] that \
                 introduces it, or add {number} to that row. Only what is neither in entries nor in \
                 the map may go under a released edition"
            ))
        })?;
        let mut lists = self.ascending.get_mut(of).into_iter();
        let pin = Pin {
            since,
            ascending: lists.any(|names| names.extract_if(.., |it| *it == name).count() > 0),
            holds: self.holds.get_mut(of).and_then(|held| held.remove(name)),
        };
        match contradiction(&pin, doc) {
            None => Ok(pin),
            Some(what) => Err(in_file(format!(
                "{of}.{name} {what}: correct the comment or, if it is not released yet, this file"
            ))),
        }
    }

    /// Fails if a pin was not taken. A field that is added later would get it unnoticed.
    pub fn finish(self) -> Result<(), String> {
        let numbers = self.editions.keys();
        let mut left: Vec<String> = numbers.map(|(of, n)| format!("{of} = {n}")).collect();
        for (of, names) in &self.ascending {
            left.extend(names.iter().map(|name| format!("{of}.{name}")));
        }
        for (of, held) in &self.holds {
            left.extend(held.keys().map(|name| format!("{of}.{name}")));
        }
        if left.is_empty() {
            return Ok(());
        }
        let left = left.join(", ");
        Err(in_file(format!("remove what no .proto file has: {left}")))
    }
}

fn in_file(error: impl std::fmt::Display) -> String {
    format!("proto/{PATH}: {error}")
}

/// The numbers of a list such as "1-4, 7".
fn numbers(list: &str) -> Option<Vec<i32>> {
    let mut numbers = Vec::new();
    for range in list.split(',').map(str::trim) {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        numbers.extend(first.parse::<i32>().ok()?..=last.parse().ok()?);
    }
    Some(numbers)
}

/// How the comment differs from the pin, if it does.
fn contradiction(pin: &Pin, doc: &str) -> Option<String> {
    let (since, lowercase) = (pin.since, doc.to_lowercase());
    if since == 1 && lowercase.contains("since edition") {
        return Some("is in edition 1, but its comment says \"Since edition\"".to_owned());
    }
    let ending = format!("Since edition {since}.");
    if since > 1 && !doc.ends_with(&ending) {
        return Some(format!(
            "is in edition {since}, but its comment does not end with {ending:?}"
        ));
    }
    match (pin.ascending, lowercase.contains("ascending")) {
        (true, false) => return Some("is in [ascending], but its comment omits that".to_owned()),
        (false, true) => return Some("is not in [ascending], but its comment says so".to_owned()),
        _ => {}
    }
    let (pinned, named) = (pin.holds.as_deref(), held(doc));
    (pinned != named).then(|| {
        let [pinned, named] = [pinned, named].map(|name| name.unwrap_or("no message"));
        format!("has {pinned} in [holds], but its comment has the \"Canonical bytes of\" {named}")
    })
}

/// The message that a comment names with "Canonical bytes of an Envelope.".
fn held(doc: &str) -> Option<&str> {
    let (_, named) = doc.split_once("Canonical bytes of ")?;
    let (_, named) = named.split_once(' ')?;
    let name = named.split(['.', ' ']).next()?;
    name.starts_with(|c: char| c.is_ascii_uppercase())
        .then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = r#"
        edition.1.Draw = "1-2, 4"
        edition.3.Draw = "3"
        ascending.Draw = ["rows"]
        holds.Draw.header = "Header"
    "#;
    const FIELDS: [(&str, i32, &str); 4] = [
        ("title", 1, "Canonical bytes of the text."),
        ("rows", 2, "Ascending: the rows."),
        ("contact", 3, "Whom to ask. Since edition 3."),
        ("header", 4, "Canonical bytes of another Header."),
    ];

    fn pins(file: &str, fields: &[(&str, i32, &str)]) -> Result<Vec<Pin>, String> {
        let mut pins = Pins::parse(file)?;
        let mut taken = Vec::new();
        for (name, number, doc) in fields {
            taken.push(pins.take("Draw", name, *number, doc)?);
        }
        pins.finish().map(|()| taken)
    }

    #[track_caller]
    fn assert_fails(outcome: Result<Vec<Pin>, String>, expected: &str) {
        let error = outcome.expect_err(expected);
        assert!(error.contains(expected), "{error}");
    }

    #[test]
    fn each_field_gets_what_the_file_pins() {
        let pin = |since, ascending, holds: Option<&str>| Pin {
            since,
            ascending,
            holds: holds.map(str::to_owned),
        };
        let expected = vec![
            pin(1, false, None),
            pin(1, true, None),
            pin(3, false, None),
            pin(1, false, Some("Header")),
        ];
        assert_eq!(pins(FILE, &FIELDS), Ok(expected));
    }

    #[test]
    fn a_new_field_fails_with_the_row_to_add() {
        for doc in ["A note.", "A note. Since edition 6."] {
            let fields = [&FIELDS[..], &[("note", 5, doc)]].concat();
            let expected = "Draw.note has no edition: add Draw = \"5\" under the [edition.N]";
            assert_fails(pins(FILE, &fields), expected);
        }
    }

    #[test]
    fn a_comment_that_contradicts_the_file_fails() {
        for (at, doc, expected) in [
            (0, "Longer since edition 2.", "title is in edition 1"),
            (2, "Whom to ask. From edition 3.", "contact is in edition 3"),
            (
                2,
                "Whom to ask. Since edition 4.",
                "contact is in edition 3",
            ),
            (1, "The rows, sorted.", "rows is in [ascending]"),
            (0, "Ascending.", "title is not in [ascending]"),
            (3, "Canonical bytes of a Block.", "header has Header in"),
            (0, "Canonical bytes of a Block.", "title has no message in"),
        ] {
            let mut fields = FIELDS;
            fields[at].2 = doc;
            assert_fails(pins(FILE, &fields), expected);
        }
    }

    #[test]
    fn a_wrong_or_superfluous_row_fails() {
        for (old, new, expected) in [
            ("1-2, 4", "1-2, 4-5", "no .proto file has: Draw = 5"),
            ("\"rows\"", "\"rows\", \"row\"", "has: Draw.row"),
            ("holds.", "holds.Old.x = \"Y\"\nholds.", "has: Old.x"),
            ("1-2, 4", "1-4", "the number 3 in editions 1 and 3"),
            ("1-2, 4", "1..2, 4", "is not a list"),
            ("edition.3", "edition.0", "needs a number from 1 on"),
        ] {
            assert_fails(pins(&FILE.replace(old, new), &FIELDS), expected);
        }
    }
}
