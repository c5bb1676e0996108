//! Splits a text into JSON objects, with their keys in snake case.
//!
//! A key must not occur twice in an object, because a person would read the first value and a program the second.

use std::cell::Cell;
use std::fmt;

use serde::de::{self, DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

use super::error::{SavedError, quoted};

/// The most responses in a file.
const MAX_RESPONSES: usize = 1_000;
/// The most JSON values in a file. A node's response has at most 300,000, and each takes some hundred bytes of memory.
const MAX_VALUES: usize = 1_000_000;

/// The objects in `text`, which must contain nothing else.
pub(super) fn read(text: &str) -> Result<Vec<Map<String, Value>>, SavedError> {
    let values = Cell::new(0);
    let mut objects = Vec::new();
    // Files that were joined can each have a byte order mark.
    let is_blank = |character: char| character.is_whitespace() || character == '\u{feff}';
    let mut rest = text.trim_start_matches(is_blank);
    while !rest.is_empty() {
        if !rest.starts_with('{') {
            let message = "the file has text after a response, such as a mail's signature. Nothing proves that text: \
                           remove it";
            return Err(SavedError::Invalid(message.to_owned()));
        }
        if objects.len() == MAX_RESPONSES {
            return Err(SavedError::Invalid(format!(
                "the file has more than {MAX_RESPONSES} responses"
            )));
        }
        let number = objects.len() + 1;
        let (object, length) = first_object(rest, &values).map_err(|error| {
            SavedError::Invalid(format!("response {number} is not valid JSON: {error}"))
        })?;
        objects.push(object);
        rest = rest[length..].trim_start_matches(is_blank);
    }
    Ok(objects)
}

/// The object at the beginning of `text`, and its length.
fn first_object(
    text: &str,
    values: &Cell<usize>,
) -> serde_json::Result<(Map<String, Value>, usize)> {
    let mut stream = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    stream.next().transpose()?;
    let value = Strict(values).deserialize(&mut serde_json::Deserializer::from_str(text))?;
    let Value::Object(object) = value else {
        return Err(de::Error::custom("it is no object"));
    };
    Ok((object, stream.byte_offset()))
}

/// `leafIndex` as `leaf_index`.
fn snake_case(key: &str) -> String {
    let mut name = String::with_capacity(key.len());
    for letter in key.chars() {
        if letter.is_ascii_uppercase() {
            name.push('_');
        }
        name.push(letter.to_ascii_lowercase());
    }
    name
}

/// Reads one value, and counts all values so far.
#[derive(Clone, Copy)]
struct Strict<'a>(&'a Cell<usize>);

impl<'de> DeserializeSeed<'de> for Strict<'_> {
    type Value = Value;

    fn deserialize<D: de::Deserializer<'de>>(self, parser: D) -> Result<Value, D::Error> {
        self.0.set(self.0.get() + 1);
        if self.0.get() > MAX_VALUES {
            return Err(de::Error::custom(format_args!(
                "it has more than {MAX_VALUES} values"
            )));
        }
        parser.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Strict<'_> {
    type Value = Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_f64<E>(self, value: f64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let mut list = Vec::new();
        while let Some(item) = items.next_element_seed(self)? {
            list.push(item);
        }
        Ok(list.into())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Value, A::Error> {
        let mut object = Map::new();
        while let Some(key) = fields.next_key::<String>()? {
            if object
                .insert(snake_case(&key), fields.next_value_seed(self)?)
                .is_some()
            {
                return Err(de::Error::custom(format_args!(
                    "the field {} occurs twice",
                    quoted(&key)
                )));
            }
        }
        Ok(object.into())
    }
}
