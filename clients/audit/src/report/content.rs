//! What an entry says, as a few lines with the labels of its form.
//!
//! Fields of bytes are left out: they say nothing to a reader, and may be health codes. Those are counted.
//! A value under a name is shown as text, also in a transaction.

use cairn_client::json::{duration, words, write};
use cairn_client::language::Bilingual;
use cairn_client::text::count;
use cairn_ledger::apps::kv::recorded::RecordedWrite;
use cairn_ledger::encoding::canonical;
use cairn_proto::schema::{Described as _, Field, Kind, Label, Schema};
use cairn_proto::v1;
use serde_json::Value;

use super::page::{Line, Page};
use crate::values::ValuesNow;

/// Larger numbers of milliseconds are times, smaller ones are durations.
const MOMENT_MS: u64 = 100_000_000_000;
/// Of a longer list, only the length is shown.
const MAX_VALUES: usize = 8;
/// Of a larger transaction, only the first writes are shown.
const MAX_WRITES: usize = 20;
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

/// The lines that stand before the values of an entry.
pub(crate) fn standing(page: &Page, values: &ValuesNow) -> Vec<Line> {
    let mut as_of = values.as_of_ms.map(|as_of_ms| {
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
    values.remarks().into_iter().map(line).collect()
}

/// The lines for the writes of a transaction. The page is marked if they show a restricted value.
pub(crate) fn writes(page: &mut Page, values: &ValuesNow) -> Vec<Line> {
    let mut all = Vec::new();
    for now in values.writes.iter().take(MAX_WRITES) {
        let write = &now.write;
        if values.writes.len() > 1 {
            let position = write.position.unwrap_or_default();
            let heading = page.pick(format!("位置 {position}"), format!("Position {position}"));
            let remark = now.remark();
            all.push(Line::Strong(
                page.labelled(&heading, remark.in_language(page.language)),
            ));
        }
        page.is_restricted |= !write.is_public && write.content.is_some();
        if write.is_deletion {
            all.extend(deletion(page, write));
            continue;
        }
        if let Some(content) = &write.content {
            all.extend(lines(
                page,
                v1::NamedValue::schema(),
                &canonical::encode(content),
            ));
            continue;
        }
        let version = write.version.unwrap_or_default();
        all.push(Line::Text(page.pick(
            format!("第 {version} 版。节点没有提供名称和内容：它们不公开，或已清除。"),
            format!("Version {version}. The node did not show its name and value: they are restricted, or were erased."),
        )));
        let label = page.pick("名称的指纹", "Hash of the name");
        all.push(Line::Hash(
            page.labelled(label, &write.name_hash.to_string()),
        ));
    }
    if values.writes.len() > MAX_WRITES {
        let more = count((values.writes.len() - MAX_WRITES) as u64);
        all.push(Line::Strong(page.pick(
            format!("另有 {more} 项没有列出。cairn entry list --with-body -o json 可以列出全部。"),
            format!("Further writes that are not shown: {more}. cairn entry list --with-body -o json lists all."),
        )));
    }
    all
}

/// The lines for a write that deletes its name.
fn deletion(page: &Page, write: &RecordedWrite) -> Vec<Line> {
    let version = write.version.unwrap_or_default();
    let heading = Line::Strong(page.pick(
        format!("撤销名称（第 {version} 版）"),
        format!("Deletion of a name, as version {version}"),
    ));
    let Some(content) = &write.content else {
        let missing = page.pick(
            "节点没有提供名称和理由：它们不公开，或已清除。",
            "The node did not show the name and the reason: they are restricted, or were erased.",
        );
        let label = page.pick("名称的指纹", "Hash of the name");
        let hash = page.labelled(label, &write.name_hash.to_string());
        return vec![heading, Line::Text(missing.to_owned()), Line::Hash(hash)];
    };
    let name = page.labelled(page.pick("名称", "Name"), &content.name);
    let reason = page.labelled(page.pick("理由", "Reason"), &reason(page, &content.reason));
    vec![heading, Line::Text(name), Line::Text(reason)]
}

/// The reason that the author has given for a deletion, which may be empty.
pub(crate) fn reason(page: &Page, text: &str) -> String {
    if text.is_empty() {
        return page.pick("没有写明", "none was given").to_owned();
    }
    named_value(page, text.as_bytes().to_vec())
}

/// A text is in quotes, so that none can pass for a remark of the report.
pub(crate) fn named_value(page: &Page, value: Vec<u8>) -> String {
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
