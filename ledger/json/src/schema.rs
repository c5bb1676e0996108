//! Describes the results as JSON Schema, in `results.schema.json`. `tools/generate` stores that file, and creates the
//! OpenAPI description and the types of the client libraries from it.

use std::path::Path;

use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

use crate::author_entries::AuthorEntriesFacts;
use crate::certificate::{CheckpointFacts, ConsistencyFacts};
use crate::entry::{EntryFacts, Status};
use crate::kv::{Change, ListedValue, ListingSummary, NameFacts, PastFacts, ValuesFacts, Written};
use crate::log::LoggedEntry;
use crate::lottery::ApplicantFacts;
use crate::map::MapFacts;
use crate::pass::{Judged, Shown};
use crate::proof::OnLedger;
use crate::responses;

fn results() -> Value {
    let mut generator = SchemaSettings::draft2020_12()
        .for_serialize()
        .into_generator();
    let responses = responses::schemas(&mut generator);
    let responses = Map::from_iter(
        responses
            .into_iter()
            .map(|(message, facts)| (message.to_owned(), facts.into())),
    );
    generator.subschema_for::<OnLedger<EntryFacts>>();
    generator.subschema_for::<OnLedger<MapFacts>>();
    generator.subschema_for::<OnLedger<NameFacts>>();
    generator.subschema_for::<OnLedger<PastFacts>>();
    generator.subschema_for::<OnLedger<AuthorEntriesFacts>>();
    generator.subschema_for::<OnLedger<ApplicantFacts>>();
    generator.subschema_for::<OnLedger<CheckpointFacts>>();
    generator.subschema_for::<OnLedger<ConsistencyFacts>>();
    generator.subschema_for::<Status>();
    generator.subschema_for::<LoggedEntry>();
    generator.subschema_for::<Written>();
    generator.subschema_for::<ValuesFacts>();
    generator.subschema_for::<ListingSummary>();
    generator.subschema_for::<ListedValue>();
    generator.subschema_for::<Change>();
    generator.subschema_for::<Shown>();
    generator.subschema_for::<Judged<'_>>();
    let mut results = json!({ "$defs": generator.definitions(), "responses": responses });
    tidy(&mut results);
    results
}

/// Joins the lines of comments, and drops formats such as `uint64`, which OpenAPI does not know.
fn tidy(value: &mut Value) {
    let Value::Object(object) = value else {
        return;
    };
    if let Some(Value::String(description)) = object.get_mut("description") {
        *description = description.replace('\n', " ");
    }
    object.retain(|key, value| key != "format" || !value.is_string());
    object.values_mut().for_each(tidy);
}

#[test]
fn the_stored_schema_describes_the_results() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("results.schema.json");
    let schema = format!("{:#}\n", results());
    if std::env::var_os("CAIRN_STORE_OUTPUTS").is_some() {
        std::fs::write(&path, &schema).unwrap();
    }
    let is_current = std::fs::read_to_string(&path).is_ok_and(|stored| stored == schema);
    assert!(
        is_current,
        "results.schema.json is out of date: run tools/generate"
    );
}
