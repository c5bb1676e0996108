//! Encodes messages from JSON. An invalid value is rejected with the name of its field.

use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_proto::schema::{Described as _, Field, Kind, Schema};
use cairn_proto::v1;
use prost::encoding::{decode_varint, encode_varint};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::{DELIMITED, PEER_ID, VARINT, duration, kv, peer_id, words};

/// The canonical bytes of the message with these fields. Fields that are left out or empty are absent.
/// Values that must ascend are sorted.
pub fn message(schema: &'static Schema, fields: Map<String, Value>) -> Result<Vec<u8>, String> {
    let bytes = encoded(schema, fields, "")?;
    if !schema.fields.iter().any(|field| field.choice) {
        canonical::check_as(schema, &bytes).map_err(|error| error.to_string())?;
    }
    Ok(bytes)
}

/// Like [`message`], for the answer of a node, which may have a later version: fields that the schema does
/// not know are left out. What was hashed with them does not verify then.
pub fn answer(schema: &'static Schema, mut fields: Map<String, Value>) -> Result<Vec<u8>, String> {
    keep_known(schema, &mut fields);
    message(schema, fields)
}

fn keep_known(schema: &Schema, fields: &mut Map<String, Value>) {
    fields.retain(|name, value| {
        let mut known = schema.fields.iter();
        let Some(field) = known.find(|field| field.name == name) else {
            return false;
        };
        let inner = match field.kind {
            Kind::Message(inner) => Some(inner),
            _ => field.holds,
        };
        match (inner, value) {
            (Some(inner), Value::Object(fields)) => keep_known(inner, fields),
            (Some(inner), Value::Array(all)) => {
                let messages = all.iter_mut().filter_map(Value::as_object_mut);
                messages.for_each(|fields| keep_known(inner, fields));
            }
            _ => {}
        }
        true
    });
}

/// The first field or word in a node's answer that the schema does not know. If there is one, the node has a
/// later version, and an answer that does not verify need not be false.
pub fn newer(schema: &Schema, fields: &Map<String, Value>) -> Option<String> {
    fields.iter().find_map(|(name, value)| {
        let Some(field) = schema.fields.iter().find(|field| field.name == name) else {
            // Nodes add these facts beside entries, and nothing hashes them.
            let is_fact = [kv::KEY, kv::TRANSACTION_KEY, kv::WRITES_KEY].contains(&name.as_str());
            return (!is_fact).then(|| format!("the field {name} of {}", schema.name));
        };
        let is_body = std::ptr::eq(schema, v1::SignedEntry::schema()) && name == "body";
        let inner = match field.kind {
            Kind::Message(inner) => Some(inner),
            _ if is_body => body_schema(fields),
            _ => field.holds,
        };
        let values = value
            .as_array()
            .map_or(std::slice::from_ref(value), Vec::as_slice);
        values.iter().find_map(|value| match (value, &field.kind) {
            (Value::Object(fields), _) => newer(inner?, fields),
            (Value::String(word), Kind::Enum(of)) if words::parse_value(of, word).is_err() => {
                Some(format!("the {name} \"{word}\""))
            }
            _ => None,
        })
    })
}

fn body_schema(entry: &Map<String, Value>) -> Option<&'static Schema> {
    let kind = entry.get("envelope")?.get("kind")?.as_str()?;
    Some((words::parse_kind(kind).ok()?.body)())
}

/// Reads the keys of a file of settings from JSON. An error names the key.
pub(crate) fn settings<T: DeserializeOwned>(fields: Map<String, Value>) -> Result<T, String> {
    // An error tells only its line, so each key gets a line.
    let text = format!("{:#}", Value::Object(fields));
    serde_json::from_str(&text).map_err(|error| {
        let message = error.to_string();
        let why = message
            .rsplit_once(" at line ")
            .map_or(&message[..], |(why, _)| why);
        let lines = text.lines().take(error.line());
        let keys = lines.filter_map(|line| line.trim_start().strip_prefix('"')?.split_once("\": "));
        match keys.last().filter(|_| !why.contains(" field `")) {
            Some((key, _)) => format!("{key}: {why}"),
            None => why.to_owned(),
        }
    })
}

fn encoded(schema: &Schema, mut fields: Map<String, Value>, path: &str) -> Result<Vec<u8>, String> {
    if std::ptr::eq(schema, v1::SignedEntry::schema()) {
        encode_body(&mut fields, path)?;
    }
    let mut out = Vec::new();
    for field in schema.fields {
        if let Some(value) = fields.remove(field.name) {
            let path = format!("{path}{}", field.name);
            match (field.repeated, value) {
                (_, Value::Null) => {}
                (false, value) => encode_value(&mut out, field, value, &path)?,
                (true, Value::Array(values)) => list(&mut out, field, values, &path)?,
                (true, _) => return Err(format!("{path}: must be a list, as [ ]")),
            }
        }
    }
    match fields.keys().next() {
        None => Ok(out),
        Some(unknown) => {
            let known: Vec<&str> = schema.fields.iter().map(|field| field.name).collect();
            let known = known.join(", ");
            Err(format!(
                "{path}{unknown} is not a field; the fields are {known}"
            ))
        }
    }
}

/// Replaces the body of an entry by its bytes: the envelope's kind says which message it is.
fn encode_body(entry: &mut Map<String, Value>, path: &str) -> Result<(), String> {
    let Some(Value::Object(body)) = entry.get("body") else {
        return Ok(());
    };
    let kind = match entry.get("envelope") {
        Some(Value::Object(envelope)) => envelope.get("kind").and_then(Value::as_str),
        _ => None,
    };
    let Some(kind) = kind else {
        let message =
            "body: a body with fields needs an envelope with fields, or must be hex digits";
        return Err(format!("{path}{message}"));
    };
    let kind = words::parse_kind(kind).map_err(|why| format!("{path}envelope.kind: {why}"))?;
    let bytes = encoded((kind.body)(), body.clone(), &format!("{path}body."))?;
    entry.insert("body".to_owned(), hex::encode(bytes).into());
    Ok(())
}

fn list(out: &mut Vec<u8>, field: &Field, values: Vec<Value>, path: &str) -> Result<(), String> {
    if is_number(&field.kind) {
        let numbers = values.iter().map(|value| number(&field.kind, value, path));
        let mut numbers: Vec<u64> = numbers.collect::<Result<_, _>>()?;
        if field.ascending {
            numbers.sort_unstable();
        }
        let mut packed = Vec::new();
        for number in numbers {
            encode_varint(number, &mut packed);
        }
        delimited(out, field, &packed, false);
        return Ok(());
    }
    let mut encoded = Vec::new();
    for value in values {
        let mut bytes = Vec::new();
        encode_value(&mut bytes, field, value, path)?;
        encoded.push(bytes);
    }
    // Sorting the encoded values is correct: all have the same length, or are sorted as text after
    // the tag and length.
    if field.ascending {
        encoded.sort_by(|a, b| payload_of(a).cmp(payload_of(b)));
    }
    out.extend(encoded.concat());
    Ok(())
}

fn encode_value(out: &mut Vec<u8>, field: &Field, value: Value, path: &str) -> Result<(), String> {
    let counts = field.repeated || field.choice;
    match (&field.kind, value) {
        (Kind::Message(schema), Value::Object(fields)) => {
            let inner = encoded(schema, fields, &format!("{path}."))?;
            delimited(out, field, &inner, true);
        }
        (Kind::Message(_), _) => {
            let message =
                format!("{path}: must have fields: a table [{path}] in a form, an object in JSON");
            return Err(message);
        }
        (Kind::String, Value::String(text)) => delimited(out, field, text.as_bytes(), counts),
        (Kind::Bytes, Value::String(text)) => {
            let text = text.trim();
            let peer = || peer_id::parse(text).filter(|_| field.name == PEER_ID);
            let bytes = hex::decode(text).ok().or_else(peer);
            let wanted = match field.name {
                PEER_ID => "a peer id",
                _ => "hex digits",
            };
            let bytes = bytes.ok_or_else(|| format!("{path}: must be {wanted}"))?;
            delimited(out, field, &bytes, counts);
        }
        (Kind::Bytes, Value::Object(fields)) if field.holds.is_some() => {
            if let Some(schema) = field.holds {
                let inner = encoded(schema, fields, &format!("{path}."))?;
                delimited(out, field, &inner, counts);
            }
        }
        (Kind::Bytes, Value::Array(parts)) if !field.repeated => {
            let decode = |part: &Value| {
                let part = part.as_str().and_then(|part| hex::decode(part.trim()).ok());
                part.ok_or_else(|| format!("{path}: must be hex digits"))
            };
            let mut parts: Vec<Vec<u8>> = parts.iter().map(decode).collect::<Result<_, _>>()?;
            if field.ascending {
                parts.sort_unstable();
            }
            delimited(out, field, &parts.concat(), counts);
        }
        (Kind::String | Kind::Bytes, _) => return Err(format!("{path}: must be text, as \"\"")),
        (kind, value) => {
            let number = number(kind, &value, path)?;
            if number != 0 || field.choice {
                encode_varint(u64::from(field.tag) << 3 | VARINT, out);
                encode_varint(number, out);
            }
        }
    }
    Ok(())
}

/// The content of an encoded field, without tag and length.
fn payload_of(mut encoded: &[u8]) -> &[u8] {
    for _ in 0..2 {
        let _ = decode_varint(&mut encoded);
    }
    encoded
}

/// Appends a length-delimited field. An empty one is omitted unless its presence has a meaning.
fn delimited(out: &mut Vec<u8>, field: &Field, bytes: &[u8], counts: bool) {
    if !bytes.is_empty() || counts {
        encode_varint(u64::from(field.tag) << 3 | DELIMITED, out);
        encode_varint(bytes.len() as u64, out);
        out.extend_from_slice(bytes);
    }
}

fn is_number(kind: &Kind) -> bool {
    !matches!(kind, Kind::Message(_) | Kind::Bytes | Kind::String)
}

fn number(kind: &Kind, value: &Value, path: &str) -> Result<u64, String> {
    match (kind, value) {
        (Kind::Bool, Value::Bool(value)) => Ok(u64::from(*value)),
        (Kind::Bool, _) => Err(format!("{path}: must be true or false")),
        (Kind::Enum(of), Value::String(text)) => {
            words::parse_value(of, text).map_err(|why| format!("{path}: {why}"))
        }
        (Kind::Enum(of), _) => Err(format!("{path}: must be one of {}", words::all(of))),
        (_, Value::Number(number)) => match number.as_u64() {
            Some(number) if matches!(kind, Kind::Uint32) && number > u64::from(u32::MAX) => {
                Err(format!("{path}: must be at most {}", u32::MAX))
            }
            Some(number) => Ok(number),
            None if number.as_i64().is_some() => Err(format!("{path}: must not be negative")),
            None => Err(format!("{path}: must be a whole number")),
        },
        (Kind::Uint64, Value::String(text)) if path.ends_with("_ms") => {
            let time = duration::parse(text).or_else(|| {
                let moment = duration::parse_moment(text).ok();
                moment.map(duration::Moment::in_utc)
            });
            time.ok_or_else(|| {
                format!("{path}: must be like \"14 days\" or \"2026-06-01T08:30:00Z\"")
            })
        }
        _ => Err(format!("{path}: must be a number")),
    }
}

/// The bytes of an entry's body from its fields, with the kind's spelling. They are checked for their
/// format, and not by the rules.
pub fn body(kind: &kinds::Kind, fields: Map<String, Value>) -> Result<Vec<u8>, String> {
    let body = message((kind.body)(), fields)?;
    let subject = kind.subject(&body.clone().into());
    match kind.about {
        Some(about) if subject.len() != 32 && !subject.is_empty() => {
            let digits = 2 * subject.len();
            Err(format!("{about}: has {digits} hex digits instead of 64"))
        }
        _ => Ok(body),
    }
}

/// The field for which [`body`] rejects these fields, if a single one is at fault.
pub fn invalid_field(kind: &kinds::Kind, fields: &Map<String, Value>) -> Option<&'static Field> {
    let schema = (kind.body)();
    schema.fields.iter().find(|field| {
        fields.get(field.name).is_some_and(|value| {
            let alone = Map::from_iter([(field.name.to_owned(), value.clone())]);
            body(kind, alone).is_err()
        })
    })
}
