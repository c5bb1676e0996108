//! Forms: the body of an entry as TOML text that people write and read.
//!
//! Forms are generated from the schema of the messages, so every kind of entry has one, except for a transaction. An
//! invalid value is rejected with the name of the field. The signed bytes are the canonical encoding of the form. The
//! rules decide whether an entry is allowed.
//!
//! Most fields may be omitted. A field whose absence would remove a limit has to be filled in, if only with "none".
//!
//! `binary` checks the fields that hold health codes or bytes of a fixed length.

mod binary;

use std::fmt::Write as _;

use bytes::Bytes;
use cairn_files::text_file::parse_toml;
use cairn_json::words::{all as enum_values, word};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds::Kind as EntryRow;
use cairn_proto::schema::{Described as _, Field, Kind, Schema};
use cairn_proto::v1;
use prost::encoding::decode_varint;
use serde_json::Map;
use toml::{Table, Value};

use crate::failure::Failure;
use crate::json::{duration, peer_id};
use crate::text::timestamp;

pub use binary::Content;
pub use cairn_json::words::{kind_word, parse_form_kind, parse_kind};

/// The value with which a form or a plan states that a limit does not apply.
pub const NONE: &str = "none";
/// The first key of a form: the kind of the entry.
const KIND: &str = "entry";
/// Fields with this name contain peer ids, which have a spelling of their own.
const PEER_ID: &str = "peer_id";
/// The field of a value under a name, and the two keys that a form has in its place. "2027" could be text or hex.
const VALUE: &str = "value";
const VALUE_TEXT: &str = "value_text";
const VALUE_HEX: &str = "value_hex";
/// The field that only a deletion has. A deletion is a write of a transaction, which has no form.
const REASON: &str = "reason";
/// Maximum line width of comments.
const WIDTH: usize = 100;
/// Wire type of varints in protobuf.
const VARINT: u64 = 0;
/// Larger numbers of milliseconds are times, smaller ones are durations.
const MOMENT_MS: u64 = 100_000_000_000;
const HEAD: &str = "Fill in the fields that you need: a field that is omitted or empty is absent. Bytes are hex \
                    digits; write several values one after another, or as a list. Lists are sorted \
                    where the format requires it. Where a name ends with _ms, write a time \
                    as \"2026-06-01T08:30:00Z\", a duration as \"14 days\", or \
                    milliseconds.";

/// A field that a form has to fill in, because a body without the field has no such limit.
struct Limit {
    field: &'static str,
    /// What to write, in English and in Chinese.
    advice: &'static str,
    advice_zh: &'static str,
}

const MANDATE_LIMITS: [Limit; 2] = [
    Limit {
        field: "max_duration_ms",
        advice: "a duration such as \"14 days\", or \"none\" if an order may hold for ever",
        advice_zh: "请填写赋码决定最长可以持续多久；如果不限，请选“无”。",
    },
    Limit {
        field: "approver_role",
        advice: "a role such as \"health\", or \"none\" if the authority may give orders alone",
        advice_zh: "请选择由哪种角色批准赋码决定；如果不需要批准，请选“无”。",
    },
];

fn limits(schema: &Schema) -> &'static [Limit] {
    if schema.name == v1::Mandate::schema().name {
        &MANDATE_LIMITS
    } else {
        &[]
    }
}

/// If a form has to fill in this field, if only with [`NONE`]: the request to do so, in Chinese.
pub fn requirement(schema: &Schema, field: &Field) -> Option<&'static str> {
    let mut limits = limits(schema).iter();
    let limit = limits.find(|limit| limit.field == field.name)?;
    Some(limit.advice_zh)
}

/// Fails unless a form's `fields` state each limit. Removes those that say [`NONE`], because the body omits them.
pub fn resolve_limits(
    schema: &Schema,
    fields: &mut Map<String, serde_json::Value>,
) -> Result<(), Failure> {
    let is_unstated = |limit: &&Limit| {
        let value = fields.get(limit.field);
        value.is_none_or(|value| *value == "" || *value == 0)
    };
    let unstated = limits(schema).iter().find(is_unstated);
    for limit in limits(schema) {
        fields.retain(|name, value| name != limit.field || *value != NONE);
    }
    unstated.map_or(Ok(()), |limit| {
        let message = format!("{} is not filled in: write {}", limit.field, limit.advice);
        Err(Failure::failed(message).in_chinese(limit.advice_zh))
    })
}

/// An empty form, with comments that explain each field.
pub fn blank(kind: &EntryRow) -> String {
    let schema = (kind.body)();
    let mut text = String::new();
    comment(&mut text, schema.doc);
    comment(&mut text, HEAD);
    let _ = writeln!(text, "{KIND} = \"{}\"", kind_word(kind.kind));
    blank_fields(&mut text, schema, "", "");
    text
}

/// Writes the fields of a message. Nested messages become tables, which are commented out until
/// somebody needs them.
fn blank_fields(text: &mut String, schema: &Schema, path: &str, mark: &str) {
    let (inner, plain): (Vec<&Field>, Vec<&Field>) = schema
        .fields
        .iter()
        .filter(|field| !is_deletion_reason(schema, field))
        .partition(|f| matches!(f.kind, Kind::Message(_)));
    for field in plain {
        text.push('\n');
        comment(text, field.doc);
        let value = match (&field.kind, field.repeated) {
            (Kind::Enum(of), true) => format!("[]  # {}", enum_values(of)),
            (_, true) => "[]".to_owned(),
            (Kind::Bytes | Kind::String, _) => "\"\"".to_owned(),
            (Kind::Bool, _) => "false".to_owned(),
            (Kind::Enum(of), _) => format!("\"\"  # {}", enum_values(of)),
            _ => "0".to_owned(),
        };
        if let Some(limit) = limits(schema)
            .iter()
            .find(|limit| limit.field == field.name)
        {
            comment(text, &format!("Required: write {}.", limit.advice));
        }
        if matches!(Content::of(field), Some(Content::Code | Content::Codes)) {
            comment(text, "A holder's pass or link can stand for a health code.");
        }
        if is_value(schema, field) {
            comment(text, "Fill in one of these two keys.");
            let _ = writeln!(text, "{VALUE_TEXT} = {value}\n{VALUE_HEX} = {value}");
            continue;
        }
        let _ = writeln!(text, "{mark}{} = {value}", field.name);
    }
    for field in inner {
        let Kind::Message(schema) = field.kind else {
            continue;
        };
        let path = format!("{path}{}", field.name);
        let (open, close) = brackets(field);
        text.push('\n');
        comment(text, field.doc);
        comment(text, schema.doc);
        let often = if field.repeated {
            ", once for each"
        } else {
            ""
        };
        let _ = writeln!(
            text,
            "#{open}{path}{close}  # to use this table, remove the # here and below{often}"
        );
        blank_fields(text, schema, &format!("{path}."), "#");
    }
}

fn comment(text: &mut String, doc: &str) {
    let mut line = String::new();
    for word in doc.split_whitespace() {
        if line.len() + word.len() > WIDTH {
            let _ = writeln!(text, "#{line}");
            line.clear();
        }
        line.push(' ');
        line.push_str(word);
    }
    if !line.is_empty() {
        let _ = writeln!(text, "#{line}");
    }
}

/// Parses a form to the kind and the encoded body.
pub fn read(text: &str) -> Result<(&'static EntryRow, Bytes), String> {
    let mut table: Table = parse_toml(text).map_err(|mistake| mistake.to_string())?;
    let kind = match table.remove(KIND) {
        Some(Value::String(kind)) => parse_form_kind(&kind)?,
        _ => {
            return Err(format!(
                "the form begins with its kind, on the first line, such as {KIND} = \"evidence\""
            ));
        }
    };
    let fields = table.into_iter().map(|(name, value)| (name, json(value)));
    let mut fields = Map::from_iter(fields);
    if kind.kind == v1::EntryKind::NamedValue {
        if fields.contains_key(REASON) {
            return Err(format!(
                "{REASON}: only a deletion has a reason, and a form cannot delete a name"
            ));
        }
        resolve_value(&mut fields)?;
    }
    resolve_bytes((kind.body)(), &mut fields, "")?;
    // A misspelt field is the better explanation for a missing one, so that error comes first.
    let resolved = resolve_limits((kind.body)(), &mut fields);
    let body = cairn_json::read::body(kind, fields)?;
    resolved.map_err(|error| error.to_string())?;
    Ok((kind, body.into()))
}

fn is_value(schema: &Schema, field: &Field) -> bool {
    schema.name == v1::NamedValue::schema().name && field.name == VALUE
}

fn is_deletion_reason(schema: &Schema, field: &Field) -> bool {
    schema.name == v1::NamedValue::schema().name && field.name == REASON
}

/// Replaces the two keys for the value under a name by its field.
fn resolve_value(fields: &mut Map<String, serde_json::Value>) -> Result<(), String> {
    let mut take = |key: &str| fields.remove(key).filter(|value| *value != "");
    if take(VALUE).is_some() {
        return Err(format!(
            "{VALUE}: could be text or hex digits; write {VALUE_TEXT} or {VALUE_HEX} instead"
        ));
    }
    let digits = match (take(VALUE_TEXT), take(VALUE_HEX)) {
        (None, digits) => digits,
        (Some(serde_json::Value::String(text)), None) => Some(hex::encode(text).into()),
        (Some(_), None) => return Err(format!("{VALUE_TEXT}: must be text, as \"\"")),
        (Some(_), Some(_)) => return Err(format!("fill in {VALUE_TEXT} or {VALUE_HEX}, not both")),
    };
    fields.extend(digits.map(|digits| (VALUE.to_owned(), digits)));
    Ok(())
}

/// Checks the fields of bytes, also in nested messages, and replaces passes and links by their codes.
fn resolve_bytes(
    schema: &Schema,
    fields: &mut Map<String, serde_json::Value>,
    path: &str,
) -> Result<(), String> {
    for field in schema.fields {
        let Some(value) = fields.get_mut(field.name) else {
            continue;
        };
        let path = format!("{path}{}", field.name);
        if let Some(content) = Content::of(field) {
            let read = content.read(value.take());
            *value = read.map_err(|why| format!("{path}: {}", why.en))?;
        } else if let Kind::Message(inner) = field.kind {
            let tables = match value {
                serde_json::Value::Array(tables) => tables.as_mut_slice(),
                table => std::slice::from_mut(table),
            };
            for table in tables.iter_mut().filter_map(|table| table.as_object_mut()) {
                resolve_bytes(inner, table, &format!("{path}."))?;
            }
        }
    }
    Ok(())
}

/// A value of a form in JSON, which has no times: they are text.
fn json(value: Value) -> serde_json::Value {
    match value {
        Value::String(text) => text.into(),
        Value::Integer(number) => number.into(),
        Value::Float(number) => number.into(),
        Value::Boolean(value) => value.into(),
        Value::Datetime(time) => time.to_string().into(),
        Value::Array(values) => values.into_iter().map(json).collect(),
        Value::Table(table) => {
            let fields = table.into_iter().map(|(name, value)| (name, json(value)));
            serde_json::Value::Object(fields.collect())
        }
    }
}

/// Formats a body as a form, with the fields that are present.
pub fn filled(kind: &EntryRow, body: &[u8]) -> Result<String, String> {
    let schema = (kind.body)();
    canonical::check_as(schema, body).map_err(|error| error.to_string())?;
    let mut text = format!("{KIND} = \"{}\"\n", kind_word(kind.kind));
    filled_fields(&mut text, schema, body, "").ok_or("the body cannot be read")?;
    Ok(text)
}

fn filled_fields(text: &mut String, schema: &Schema, mut bytes: &[u8], path: &str) -> Option<()> {
    let mut plain: Vec<(&Field, Vec<String>, String)> = Vec::new();
    let mut tables = Vec::new();
    while !bytes.is_empty() {
        let key = decode_varint(&mut bytes).ok()?;
        let field = schema
            .fields
            .iter()
            .find(|f| u64::from(f.tag) == key >> 3)?;
        if key & 7 == VARINT {
            let (value, remark) = format_number(field, decode_varint(&mut bytes).ok()?);
            plain.push((field, vec![value], remark));
            continue;
        }
        let length = usize::try_from(decode_varint(&mut bytes).ok()?).ok()?;
        let (content, rest) = bytes.split_at_checked(length)?;
        bytes = rest;
        let mut values = match field.kind {
            Kind::Message(schema) => {
                tables.push((field, schema, content));
                continue;
            }
            Kind::Bytes if field.name == PEER_ID => vec![format!("\"{}\"", peer_id::text(content))],
            Kind::Bytes => vec![format!("\"{}\"", hex::encode(content))],
            Kind::String => {
                vec![Value::String(String::from_utf8(content.to_vec()).ok()?).to_string()]
            }
            _ => {
                let (mut packed, mut values) = (content, Vec::new());
                while !packed.is_empty() {
                    values.push(format_number(field, decode_varint(&mut packed).ok()?).0);
                }
                values
            }
        };
        match plain.last_mut() {
            Some((last, all, _)) if last.tag == field.tag => all.append(&mut values),
            _ => plain.push((field, values, String::new())),
        }
    }
    for (field, values, remark) in &plain {
        let values = values.join(", ");
        let (open, close) = if field.repeated { ("[", "]") } else { ("", "") };
        let key = if is_value(schema, field) {
            VALUE_HEX
        } else {
            field.name
        };
        let _ = writeln!(text, "{key} = {open}{values}{close}{remark}");
    }
    for limit in limits(schema) {
        if plain.iter().all(|(field, ..)| field.name != limit.field) {
            let _ = writeln!(text, "{} = \"{NONE}\"", limit.field);
        }
    }
    for (field, schema, content) in tables {
        let path = format!("{path}{}", field.name);
        let (open, close) = brackets(field);
        let _ = writeln!(text, "\n{open}{path}{close}");
        filled_fields(text, schema, content, &format!("{path}."))?;
    }
    Some(())
}

/// The brackets around a table's name.
fn brackets(field: &Field) -> (&'static str, &'static str) {
    match field.repeated {
        true => ("[[", "]]"),
        false => ("[", "]"),
    }
}

/// Formats a number, with a comment that explains it where needed.
fn format_number(field: &Field, number: u64) -> (String, String) {
    match field.kind {
        Kind::Bool => ("true".to_owned(), String::new()),
        Kind::Enum(of) => {
            let value = i32::try_from(number)
                .ok()
                .and_then(|number| of.value(number));
            let word = value.map_or_else(String::new, |value| word(value.name));
            (format!("\"{word}\""), String::new())
        }
        _ if !field.name.ends_with("_ms") => (number.to_string(), String::new()),
        _ if number > MOMENT_MS => (number.to_string(), format!("  # {}", timestamp(number))),
        _ => (
            number.to_string(),
            format!("  # {}", duration::show(number)),
        ),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::engine::kinds;

    use super::*;

    #[test]
    fn every_kind_has_a_form_that_can_be_read_and_says_nothing_yet() {
        for kind in kinds::all() {
            let form = blank(kind);
            if kind.kind == v1::EntryKind::Transaction {
                assert!(read(&form).unwrap_err().contains("with a put"));
                continue;
            }
            if kind.kind == v1::EntryKind::MandateGrant {
                assert!(
                    read(&form)
                        .unwrap_err()
                        .contains("max_duration_ms is not filled in")
                );
                continue;
            }
            let (read, body) = read(&form).unwrap_or_else(|error| panic!("{error}\n{form}"));
            assert_eq!((read.kind, body.len()), (kind.kind, 0), "{form}");
            // With all tables enabled, each used once.
            let whole: String = form
                .lines()
                .map(|line| match line.strip_prefix('#') {
                    Some(field) if !field.starts_with(' ') => field,
                    _ => line,
                })
                .fold(String::new(), |text, line| text + line + "\n");
            assert!(super::read(&whole).is_ok(), "{whole}");
        }
    }

    #[test]
    fn a_filled_form_stands_for_the_same_bytes_again() {
        let rules = v1::LotteryOpen {
            title: "A \"quoted\" title\nin two lines".to_owned(),
            tiers: vec![
                v1::Tier {
                    name: "one".to_owned(),
                    quota: 5,
                    ..Default::default()
                },
                v1::Tier::default(),
            ],
            notary: vec![7; 32].into(),
            with_dice: true,
            contribution_window_ms: 60_000,
            seed_profile: v1::SeedProfile::Closed.into(),
            ..Default::default()
        };
        let mandate = v1::Mandate {
            authority: vec![1; 32].into(),
            reasons: vec!["contact".to_owned(), "travel".to_owned()],
            statuses: vec![1, 2],
            ..Default::default()
        };
        let dice = v1::DiceRoll {
            digits: vec![1, 6, 3].into(),
            ..Default::default()
        };
        let value = v1::NamedValue {
            value: vec![0xff, 0].into(),
            ..Default::default()
        };
        for (kind, body) in [
            ("named-value", canonical::encode(&value)),
            ("lottery-open", canonical::encode(&rules)),
            ("mandate-grant", canonical::encode(&mandate)),
            ("dice-roll", canonical::encode(&dice)),
        ] {
            let kind = parse_kind(kind).unwrap();
            let form = filled(kind, &body).unwrap();
            let (_, again) = read(&form).unwrap_or_else(|error| panic!("{error}\n{form}"));
            assert_eq!(again, body, "{form}");
        }
    }

    #[test]
    fn what_does_not_fit_is_named() {
        for (form, named) in [
            ("", "begins with its kind"),
            ("entry = \"nothing\"", "kinds of entries are lottery-open, "),
            (
                "entry = \"evidence\"\nhash = \"xy\"",
                "hash: must be hex digits",
            ),
            (
                "entry = \"check-in\"\ncodes = [\"320502199001015492\"]",
                "codes: neither a health code",
            ),
            (
                "entry = \"lottery-open\"\n[[contributors]]\nseed_key = \"abcd\"",
                "contributors.seed_key: has 4 hex digits instead of 192",
            ),
            (
                "entry = \"named-value\"\nvalue = \"2027\"",
                "write value_text or value_hex",
            ),
            (
                "entry = \"named-value\"\nreason = \"expired\"",
                "only a deletion has a reason",
            ),
            ("entry = \"evidence\"\nhash = 5", "hash: must be text"),
            (
                "entry = \"evidence\"\ntitel = \"x\"",
                "titel is not a field; the fields are hash",
            ),
            (
                "entry = \"lottery-void\"\nattempt = -1",
                "attempt: must not be negative",
            ),
            (
                "entry = \"lottery-void\"\nattempt = 5000000000",
                "must be at most 4294967295",
            ),
            (
                "entry = \"mandate-grant\"\nstatuses = [\"blue\"]",
                "statuses: must be one of green",
            ),
            (
                "entry = \"lottery-open\"\ntiers = 5",
                "tiers: must be a list",
            ),
            (
                "entry = \"lottery-open\"\n[[tiers]]\nquota = \"x\"",
                "tiers.quota: must be a number",
            ),
        ] {
            let error = read(form).unwrap_err();
            assert!(error.contains(named), "{form}: {error}");
        }
    }

    #[test]
    fn a_value_under_a_name_is_text_or_hex_as_its_key_says() {
        for (key, expected) in [(VALUE_TEXT, &b"2027"[..]), (VALUE_HEX, &[0x20, 0x27][..])] {
            let (_, body) = read(&format!("entry = \"named-value\"\n{key} = \"2027\"")).unwrap();
            let put: v1::NamedValue = canonical::decode(&body).unwrap();
            assert_eq!(put.value, expected);
        }
    }

    #[test]
    fn the_form_of_a_value_offers_no_reason() {
        let form = |kind| blank(parse_kind(kind).unwrap());
        assert!(!form("named-value").contains("\nreason ="));
        assert!(form("status-order").contains("\nreason ="));
    }

    #[test]
    fn times_and_lists_of_ids_are_written_as_people_do() {
        let ids = ["1".repeat(64), "2".repeat(64)];
        let joined = read(&format!(
            "entry = \"body-erasure\"\nentry_ids = \"{}\"",
            ids.concat()
        ));
        let listed = read(&format!("entry = \"body-erasure\"\nentry_ids = {ids:?}"));
        assert_eq!(joined.unwrap().1, listed.unwrap().1);
        let longest = |time: &str| {
            read(&format!(
                "entry = \"mandate-grant\"\napprover_role = \"none\"\nmax_duration_ms = {time}"
            ))
            .unwrap()
            .1
        };
        assert_eq!(longest("\"14 days\""), longest("1209600000"));
        let form = "entry = \"code-issue\"\nvalid_until_ms = ";
        let bodies = [
            "1780302600000",
            "\"2026-06-01T08:30:00Z\"",
            "2026-06-01T08:30:00Z",
        ]
        .map(|time| read(&format!("{form}{time}")).unwrap().1);
        assert!(bodies.iter().all(|body| *body == bodies[0]));
        let form = filled(parse_kind("code-issue").unwrap(), &bodies[0]).unwrap();
        assert!(form.contains("# 2026-06-01T08:30:00.000Z"), "{form}");
    }
}
