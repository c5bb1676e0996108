//! Shows the fields of an entry's body, or of a value of the map, in a table.
//!
//! A body may have thousands of rows. Tables show its beginning; JSON has all of it.

use std::fmt::Write as _;

use cairn_client::form;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_proto::v1;
use serde_json::{Value, json};

use crate::output::{count, ledger_time, timestamp};

/// The most lines that are shown, and the most characters of each.
const MAX_LINES: usize = 100;
const MAX_WIDTH: usize = 400;
/// Larger numbers of milliseconds are times, smaller ones are durations.
const MOMENT_MS: u64 = 100_000_000_000;

/// What an entry says, as a draft shows it. `None` without its body.
pub fn of_body(envelope: &v1::Envelope, body: &[u8]) -> Option<String> {
    let kind = kinds::of(envelope.kind()).filter(|_| body.len() as u64 == envelope.body_len)?;
    if let (v1::EntryKind::NamedValue, Ok(put)) =
        (kind.kind, canonical::decode::<v1::NamedValue>(body))
        && let Ok(text) = str::from_utf8(&put.value)
    {
        // The form has the value in hex, and the padding.
        return Some(of_value(
            &json!({ "name": put.name, "version": put.version, "text": text }),
        ));
    }
    let form = form::filled(kind, body);
    Some(shortened(
        &form.unwrap_or_else(|error| format!("unreadable: {error}")),
    ))
}

/// A message in JSON, with one line for each field that is not empty.
pub fn of_value(value: &Value) -> String {
    let mut text = String::new();
    flatten("", value, &mut text);
    shortened(&text)
}

fn flatten(path: &str, value: &Value, text: &mut String) {
    let shown = match value {
        Value::Object(fields) => {
            let dot = if path.is_empty() { "" } else { "." };
            for (name, value) in fields {
                flatten(&format!("{path}{dot}{name}"), value, text);
            }
            return;
        }
        Value::Array(all) if all.iter().all(Value::is_object) => {
            for (index, value) in all.iter().enumerate() {
                flatten(&format!("{path}[{index}]"), value, text);
            }
            return;
        }
        empty if *empty == "" || *empty == 0 || *empty == false => return,
        value => match value
            .as_u64()
            .filter(|ms| path.ends_with("_ms") && *ms > MOMENT_MS)
        {
            Some(ms) => format!("{ms}  # {}", time(path, ms)),
            None => value.to_string(),
        },
    };
    // Writing to a string does not fail.
    let _ = writeln!(text, "{path} = {shown}");
}

/// Authors choose when something ends. All other times in the map come from blocks.
fn time(path: &str, time_ms: u64) -> String {
    let ends = ["valid_until_ms", "lapses_at_ms", "not_after_ms"];
    match ends.iter().any(|end| path.ends_with(end)) {
        true => timestamp(time_ms),
        false => ledger_time(time_ms),
    }
}

fn shortened(text: &str) -> String {
    let lines: Vec<&str> = text.trim_end().lines().collect();
    let line = |line: &&str| match line.char_indices().nth(MAX_WIDTH) {
        Some((end, _)) => format!("{}… (all of it with -o json)", &line[..end]),
        None => (*line).to_owned(),
    };
    let mut shown: Vec<String> = lines.iter().take(MAX_LINES).map(line).collect();
    if lines.len() > MAX_LINES {
        let more = count((lines.len() - MAX_LINES) as u64);
        shown.push(format!("… ({more} more lines; all of them with -o json)"));
    }
    shown.join("\n")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_value_has_a_line_for_each_field_that_is_not_empty() {
        let value = json!({
            "a": {"at_ms": 1_780_272_000_000_u64, "none": "", "zero": 0},
            "b": [{"name": "x"}],
            "c": [0, 1],
            "d": [],
        });
        let text = of_value(&value);
        let lines: Vec<&str> = text.lines().collect();
        assert!(lines[0].starts_with("a.at_ms = 1780272000000  # 2026-06-01"));
        assert_eq!(lines[1..], ["b[0].name = \"x\"", "c = [0,1]"]);
    }

    #[test]
    fn what_is_left_out_is_marked() {
        let text = shortened(&format!("{}\n{}", "房".repeat(500), "x\n".repeat(102)));
        let lines: Vec<&str> = text.lines().collect();
        assert!(lines[0].ends_with("房… (all of it with -o json)"));
        assert!(lines[MAX_LINES].contains("3 more lines"), "{text}");
    }
}
