//! Reads the schemas of the facts that nodes add to responses. They are no fields of messages: `cairn-json` defines
//! them, and describes them in its `results.schema.json`.

use std::error::Error;

use serde_json::{Map, Value};

/// The file, from the top of the repository.
pub const PATH: &str = "ledger/json/results.schema.json";
/// How a schema refers to another one in an OpenAPI description.
const COMPONENTS: &str = "#/components/schemas/";

/// The schemas of all results.
pub struct Facts(Value);

impl Facts {
    pub fn parse(text: &str) -> Result<Facts, Box<dyn Error>> {
        Ok(Facts(serde_json::from_str(
            &text.replace("#/$defs/", COMPONENTS),
        )?))
    }

    /// The properties that the message with this name has besides its fields.
    pub fn properties(&self, message: &str) -> Map<String, Value> {
        let properties = self.0["responses"][message]["properties"].as_object();
        properties.cloned().unwrap_or_default()
    }

    /// The schemas that those properties refer to.
    pub fn schemas(&self) -> Map<String, Value> {
        let mut schemas = Map::new();
        let mut open = vec![&self.0["responses"]];
        while let Some(value) = open.pop() {
            let referred = value["$ref"]
                .as_str()
                .and_then(|path| path.strip_prefix(COMPONENTS));
            if let Some(name) = referred.filter(|name| !schemas.contains_key(*name)) {
                schemas.insert(name.to_owned(), self.0["$defs"][name].clone());
                open.push(&self.0["$defs"][name]);
            }
            open.extend(value.as_array().into_iter().flatten());
            open.extend(value.as_object().into_iter().flat_map(Map::values));
        }
        schemas
    }
}
