//! The authors that an entry's body names, so that whoever signs it can read their names.

use bytes::Bytes;
use cairn_ledger::engine::kinds::Kind;
use serde_json::Value;

use crate::write;

/// The fields of bodies that hold ids of authors.
const AUTHOR_FIELDS: [&str; 9] = [
    "approver",
    "author",
    "authority",
    "granters",
    "institute",
    "notary",
    "office_key",
    "registrar",
    "stations",
];

/// The ids of the authors in a body, each with the name of its field.
pub fn authors(kind: &Kind, body: &[u8]) -> Vec<(&'static str, Bytes)> {
    let mut found = Vec::new();
    if let Some(fields) = write::message((kind.body)(), body) {
        collect(None, &fields, &mut found);
    }
    found
}

fn collect(field: Option<&'static str>, value: &Value, found: &mut Vec<(&'static str, Bytes)>) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields {
                let field = AUTHOR_FIELDS.into_iter().find(|field| field == name);
                collect(field, value, found);
            }
        }
        Value::Array(values) => values.iter().for_each(|value| collect(field, value, found)),
        Value::String(digits) => found.extend(field.and_then(|field| {
            let id = hex::decode(digits).ok().filter(|id| id.len() == 32)?;
            Some((field, id.into()))
        })),
        _ => {}
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::encoding::canonical;
    use cairn_ledger::engine::kinds;
    use cairn_proto::schema::{self, Schema};
    use cairn_proto::v1;

    use super::*;

    fn unlisted(schema: &Schema, found: &mut Vec<String>) {
        let phrases = [
            "of the author",
            "of an author",
            "author's id",
            "authority's id",
        ];
        for field in schema.fields {
            match field.kind {
                schema::Kind::Message(inner) => unlisted(inner, found),
                schema::Kind::Bytes
                    if phrases.iter().any(|phrase| field.doc.contains(phrase))
                        && !field.name.ends_with("_hash")
                        && !AUTHOR_FIELDS.contains(&field.name) =>
                {
                    found.push(format!("{}.{}", schema.name, field.name));
                }
                _ => {}
            }
        }
    }

    #[test]
    fn every_field_that_is_documented_as_an_author_is_listed() {
        let mut found = Vec::new();
        kinds::all().for_each(|kind| unlisted((kind.body)(), &mut found));
        assert_eq!(found, [""; 0]);
    }

    #[test]
    fn the_offices_of_a_lottery_are_found() {
        let id = |byte| Bytes::from(vec![byte; 32]);
        let rules = v1::LotteryOpen {
            notary: id(1),
            registrar: id(2),
            registrar_tag_key_commitment: id(3),
            ..Default::default()
        };
        let kind = kinds::of(v1::EntryKind::LotteryOpen).unwrap();
        let found = authors(kind, &canonical::encode(&rules));
        assert_eq!(found, [("notary", id(1)), ("registrar", id(2))]);
    }
}
