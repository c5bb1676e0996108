//! Shows messages as JSON.

use std::cell::Cell;

use cairn_ledger::apps::kv::recorded;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_proto::schema::{Described, Field, Kind, Schema};
use cairn_proto::v1;
use prost::encoding::decode_varint;
use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::{PEER_ID, VARINT, kv, peer_id, words};

/// Why a message cannot be shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unshown {
    /// The bytes are not such a message.
    Invalid,
    /// It has more values than are allowed. A value takes some hundred bytes of memory, even if it has
    /// only two bytes in the message.
    TooManyValues,
}

/// A signed entry for those who are asked to sign it: its fields, and under `public_fields` the names of
/// those in its body that everybody can read once it is recorded. An entry of a register also has its `writes`.
pub fn draft(bytes: &[u8]) -> Option<Value> {
    let mut shown = message(v1::SignedEntry::schema(), bytes)?;
    let entry: v1::SignedEntry = canonical::decode(bytes).ok()?;
    let envelope: v1::Envelope = canonical::decode(&entry.envelope).unwrap_or_default();
    if let Some(kind) = kinds::of(envelope.kind()) {
        let public = kind.disclosure(envelope.visibility()).public;
        shown["public_fields"] = public.iter().map(|field| field.name).collect();
    }
    if recorded::is_register_write(envelope.kind()) {
        let writes = recorded::writes(&envelope, &entry.body, &entry.values);
        let writes = writes.map(|writes| Vec::from_iter(writes.iter().map(kv::WriteFacts::of)));
        shown[kv::WRITES_KEY] = json!(writes);
    }
    Some(shown)
}

/// A message as JSON, from its bytes. `None` if they are none. Fields that the schema does not know
/// are left out.
pub fn message(schema: &Schema, bytes: &[u8]) -> Option<Value> {
    limited(schema, bytes, usize::MAX).ok()
}

/// A decoded message as JSON.
pub fn typed<M: prost::Message + Described>(decoded: &M) -> Value {
    message(M::schema(), &decoded.encode_to_vec()).unwrap_or_default()
}

/// A result as the text of its JSON.
pub fn text(result: &impl Serialize) -> String {
    // That fails only for a map whose keys are not strings, which no result has.
    serde_json::to_string(result).unwrap_or_default()
}

/// Like [`message`], with at most so many values.
pub fn limited(schema: &Schema, bytes: &[u8], most: usize) -> Result<Value, Unshown> {
    Writer::new(most, true).whole(schema, bytes)
}

/// Like [`limited`], with the bodies of entries as hex digits, each of which is one value.
pub fn with_hex_bodies(schema: &Schema, bytes: &[u8], most: usize) -> Result<Value, Unshown> {
    Writer::new(most, false).whole(schema, bytes)
}

struct Writer {
    decodes_bodies: bool,
    /// How many values there may still be. `None`: there were too many.
    left: Cell<Option<usize>>,
}

impl Writer {
    fn new(most: usize, decodes_bodies: bool) -> Self {
        Writer {
            decodes_bodies,
            left: Cell::new(Some(most)),
        }
    }

    fn whole(&self, schema: &Schema, bytes: &[u8]) -> Result<Value, Unshown> {
        let shown = self.message(schema, bytes);
        match self.left.get() {
            Some(_) => shown.ok_or(Unshown::Invalid),
            None => Err(Unshown::TooManyValues),
        }
    }

    /// Counts values.
    fn count(&self, values: usize) -> Option<()> {
        let left = self.left.get().and_then(|left| left.checked_sub(values));
        self.left.set(left);
        left.map(drop)
    }

    fn message(&self, schema: &Schema, mut bytes: &[u8]) -> Option<Value> {
        self.count(schema.fields.len() + 1)?;
        let mut fields = empty(schema);
        while !bytes.is_empty() {
            let key = decode_varint(&mut bytes).ok()?;
            let number = match key & 7 {
                VARINT => Some(decode_varint(&mut bytes).ok()?),
                _ => None,
            };
            let content = match number {
                Some(_) => &[][..],
                None => {
                    let length = usize::try_from(decode_varint(&mut bytes).ok()?).ok()?;
                    let (content, rest) = bytes.split_at_checked(length)?;
                    bytes = rest;
                    content
                }
            };
            let mut known = schema.fields.iter();
            let Some(field) = known.find(|field| u64::from(field.tag) == key >> 3) else {
                continue;
            };
            self.count(1)?;
            let shown = match number {
                Some(number) => vec![scalar(&field.kind, number)],
                None => self.delimited(field, content)?,
            };
            match fields.get_mut(field.name) {
                Some(Value::Array(all)) if field.repeated => all.extend(shown),
                _ => fields.extend(shown.into_iter().map(|one| (field.name.to_owned(), one))),
            }
        }
        if self.decodes_bodies && std::ptr::eq(schema, v1::SignedEntry::schema()) {
            self.show_body(&mut fields);
        }
        // A rejected entry has no leaf, and the default of 0 is the leaf of another entry.
        if is_rejection(schema, &fields) && fields["leaf_index"] == 0 {
            fields.remove("leaf_index");
        }
        Some(fields.into())
    }

    fn delimited(&self, field: &Field, mut content: &[u8]) -> Option<Vec<Value>> {
        Some(vec![match field.kind {
            Kind::Message(schema) => self.message(schema, content)?,
            Kind::String => std::str::from_utf8(content).ok()?.into(),
            Kind::Bytes if field.name == PEER_ID => peer_id::text(content).into(),
            Kind::Bytes => {
                let held = field
                    .holds
                    .and_then(|schema| self.embedded(schema, content));
                held.unwrap_or_else(|| hex::encode(content).into())
            }
            _ => {
                let mut packed = Vec::new();
                while !content.is_empty() {
                    self.count(1)?;
                    packed.push(scalar(&field.kind, decode_varint(&mut content).ok()?));
                }
                return Some(packed);
            }
        }])
    }

    /// A message within bytes, if all of it is known: otherwise its hash could not be verified.
    fn embedded(&self, schema: &'static Schema, content: &[u8]) -> Option<Value> {
        let is_known = !content.is_empty() && canonical::check_as(schema, content).is_ok();
        is_known.then(|| self.message(schema, content)).flatten()
    }

    /// Shows the body of an entry as the message that the envelope's kind selects.
    fn show_body(&self, entry: &mut Map<String, Value>) {
        let envelope = entry.get("envelope");
        let kind = envelope.and_then(|envelope| envelope.get("kind"));
        let kind = kind.and_then(Value::as_str);
        let kind = kind.and_then(|kind| words::parse_kind(kind).ok());
        let body = entry.get("body").and_then(Value::as_str);
        let body = body.and_then(|body| hex::decode(body).ok());
        let pair = kind.zip(body);
        let shown = pair.and_then(|(kind, body)| self.embedded((kind.body)(), &body));
        entry.extend(shown.map(|shown| ("body".to_owned(), shown)));
    }
}

/// Whether these fields are the status or the outcome of an entry that a rule has rejected.
fn is_rejection(schema: &Schema, fields: &Map<String, Value>) -> bool {
    let reason = if std::ptr::eq(schema, v1::EntryStatus::schema()) {
        fields.get("reason")
    } else if std::ptr::eq(schema, v1::Outcome::schema()) {
        fields.get("rejected")
    } else {
        None
    };
    reason.is_some_and(|reason| reason != "")
}

/// The fields of an empty message. Absent messages are left out.
fn empty(schema: &Schema) -> Map<String, Value> {
    let mut fields = Map::new();
    for field in schema.fields {
        let empty = match (&field.kind, field.repeated) {
            (_, true) => Value::Array(Vec::new()),
            (Kind::Message(_), _) => continue,
            _ if field.choice => continue,
            (Kind::Bytes | Kind::String, _) => "".into(),
            (kind, _) => scalar(kind, 0),
        };
        fields.insert(field.name.to_owned(), empty);
    }
    fields
}

fn scalar(kind: &Kind, number: u64) -> Value {
    match kind {
        Kind::Bool => (number != 0).into(),
        Kind::Enum(of) => {
            let value = i32::try_from(number).ok().and_then(|n| of.value(n));
            // A later version has more values.
            value.map_or_else(|| number.into(), |value| words::of_value(of, value).into())
        }
        _ => number.into(),
    }
}
