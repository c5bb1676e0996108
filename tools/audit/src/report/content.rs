//! What an entry says, as a few lines with the labels of its form.
//!
//! Fields of bytes are left out: they say nothing to a reader, and may be health codes. Those are counted.
//! A value under a name is shown as text.

use cairn_client::json::{duration, words, write};
use cairn_client::language::Bilingual;
use cairn_client::text::count;
use cairn_proto::schema::{Described as _, Field, Kind, Label, Schema};
use cairn_proto::v1;
use serde_json::Value;

use super::page::{Line, Page};
use crate::values::ValueNow;

/// Larger numbers of milliseconds are times, smaller ones are durations.
const MOMENT_MS: u64 = 100_000_000_000;
/// Of a longer list, only the length is shown.
const MAX_VALUES: usize = 8;
/// Fields that keep entries in order, and say nothing about the case.
const BOOKKEEPING: [&str; 2] = ["expected_sequences", "first_change"];
/// The hex digits of one health code.
const CODE_DIGITS: u64 = 64;

/// One line for each field of the message that has a text, a number or a list.
pub(crate) fn lines(page: &Page, schema: &Schema, bytes: &[u8]) -> Vec<Line> {
    let fields = write::message(schema, bytes).unwrap_or_default();
    let is_named_value = std::ptr::eq(schema, v1::NamedValue::schema());
    let line = |field: &Field| {
        let value = match &fields[field.name] {
            Value::Array(values) => list(page, field, values),
            Value::String(digits) if is_named_value && field.name == "value" => hex::decode(digits)
                .ok()
                .map(|value| named_value(page, value)),
            value => single(page, field, value),
        };
        Some(Line::Text(
            page.labelled(label(page, &field.label), &value?),
        ))
    };
    let fields = schema.fields.iter();
    let shown = fields.filter(|field| !BOOKKEEPING.contains(&field.name));
    shown.filter_map(line).collect()
}

/// The lines that stand before a value under a name.
pub(crate) fn standing(page: &Page, value: &ValueNow) -> Vec<Line> {
    let mut as_of = value.as_of_ms().map(|as_of_ms| {
        let time = page.time(as_of_ms);
        page.pick(format!("截至 {time}，"), format!("As of {time}, "))
    });
    let line = |remark: Bilingual| {
        let begin = as_of.take();
        let begin = begin.unwrap_or_else(|| page.pick("注意：", "Note: ").to_owned());
        let remark = remark.in_language(page.language);
        let end = page.pick("。", ".");
        Line::Strong(format!("{begin}{remark}{end}"))
    };
    value.remarks().into_iter().map(line).collect()
}

/// A text is in quotes, so that none can pass for a remark of the report.
fn named_value(page: &Page, value: Vec<u8>) -> String {
    let size = count(value.len() as u64);
    match String::from_utf8(value) {
        Ok(text) => page.pick(format!("“{text}”"), format!("\"{text}\"")),
        Err(_) => page.pick(
            format!("{size} 字节，不是文字"),
            format!("{size} bytes that are no text"),
        ),
    }
}

fn label(page: &Page, label: &Label) -> &'static str {
    page.pick(label.zh, label.en)
}

fn list(page: &Page, field: &Field, values: &[Value]) -> Option<String> {
    if values.is_empty() {
        return None;
    }
    let shown = values.iter().map(|value| single(page, field, value));
    let shown = (values.len() <= MAX_VALUES).then(|| shown.collect::<Option<Vec<_>>>());
    Some(match shown.flatten() {
        Some(shown) => shown.join(page.pick("、", ", ")),
        None => {
            let length = count(values.len() as u64);
            page.pick(format!("共 {length} 项"), format!("a list of {length}"))
        }
    })
}

/// None if the value is empty, or of a kind that is left out.
fn single(page: &Page, field: &Field, value: &Value) -> Option<String> {
    let text = || {
        value
            .as_str()
            .filter(|it| !it.is_empty())
            .map(str::to_owned)
    };
    match field.kind {
        Kind::String => text(),
        Kind::Bool => (*value == true).then(|| page.pick("是", "yes").to_owned()),
        Kind::Enum(of) => {
            let known = of.values.iter().find(|it| *value == words::word(it.name));
            known.map(|known| label(page, &known.label).to_owned())
        }
        Kind::Uint32 | Kind::Uint64 => match value.as_u64()? {
            0 => None,
            ms if field.name.ends_with("_ms") && ms > MOMENT_MS => Some(page.time(ms)),
            ms if field.name.ends_with("_ms") => Some(span(page, ms)),
            number => Some(count(number)),
        },
        Kind::Bytes if field.name == "codes" => Some(count(text()?.len() as u64 / CODE_DIGITS)),
        // The id of the order that an order corrects.
        Kind::Bytes if field.name == "corrects" => text(),
        Kind::Bytes | Kind::Message(_) => None,
    }
}

fn span(page: &Page, ms: u64) -> String {
    let english = duration::show(ms);
    let units = [
        ("days", "天"),
        ("hours", "小时"),
        ("minutes", "分钟"),
        ("seconds", "秒"),
        ("ms", "毫秒"),
    ];
    let chinese = (units.iter()).fold(english.clone(), |text, (en, zh)| text.replace(en, zh));
    page.pick(chinese, english)
}
