//! Describes the HTTP interface for applications, as OpenAPI 3.1.
//!
//! How messages are written as JSON is defined in `cairn-json`: bytes as hex digits, values of enums as
//! words, and proofs as the text of a proof file.

use std::collections::BTreeMap;
use std::error::Error;

use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{DescriptorProto, EnumDescriptorProto, FieldDescriptorProto, FileDescriptorSet};
use serde_json::{Value, json};

use crate::http::Route;
use crate::openapi_facts::Facts;
use crate::openapi_requests::{body_example, max_age_header, with_example, with_limits};
use crate::pins::Pins;
use crate::{Docs, ENUMS, FIELDS, MESSAGES, VALUES, constant};

/// The description, from the top of the repository.
pub const PATH: &str = "proto/openapi.json";
/// Messages that JSON has as the text of a proof file.
const PROOFS: [&str; 7] = [
    "Receipt",
    "MapReceipt",
    "ConsistencyReceipt",
    "ApplicantProof",
    "KvProof",
    "PastProof",
    "AuthorEntriesProof",
];
/// The message that JSON has as Base64, because a roster has too many values.
const RECORD: &str = "LotteryFile";

/// The description, as text.
pub fn description(
    set: &FileDescriptorSet,
    pins: &Pins,
    routes: &[Route],
    facts: &Facts,
) -> Result<String, Box<dyn Error>> {
    let known = Known::of(set, pins);
    let mut paths: BTreeMap<String, serde_json::Map<String, Value>> = BTreeMap::new();
    for route in routes {
        let methods = paths.entry(template(&route.path)).or_default();
        methods.insert(route.verb.to_lowercase(), known.operation(route)?);
    }
    let description = json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Cairn",
            "version": "v1",
            "license": { "name": "Apache-2.0", "identifier": "Apache-2.0" },
            "description": "The HTTP API of a Cairn node. A node can return false data, so verify the proof files \
                            in the responses, as docs/develop/clients.md describes.",
        },
        "paths": paths,
        "components": { "schemas": known.schemas(routes, facts)? },
    });
    Ok(serde_json::to_string_pretty(&description)? + "\n")
}

/// `{entry_id|leaf_index}` has one name in a description.
fn template(path: &str) -> String {
    path.replace('|', "_or_")
}

/// What the `.proto` files define.
struct Known<'a> {
    messages: BTreeMap<&'a str, (&'a DescriptorProto, String, Vec<String>)>,
    enums: BTreeMap<&'a str, (&'a EnumDescriptorProto, Vec<String>)>,
    pins: &'a Pins,
}

impl<'a> Known<'a> {
    fn of(set: &'a FileDescriptorSet, pins: &'a Pins) -> Known<'a> {
        let (mut messages, mut enums) = (BTreeMap::new(), BTreeMap::new());
        for file in &set.file {
            let docs = Docs::of(file);
            for (at, message) in (0..).zip(&file.message_type) {
                let fields = (0..).zip(&message.field);
                let fields =
                    fields.map(|(place, _)| docs.at(&[MESSAGES, at, FIELDS, place]).to_owned());
                let doc = docs.at(&[MESSAGES, at]).to_owned();
                messages.insert(message.name(), (message, doc, fields.collect()));
            }
            for (at, of) in (0..).zip(&file.enum_type) {
                let values = (0..).zip(&of.value);
                let values =
                    values.map(|(place, _)| docs.at(&[ENUMS, at, VALUES, place]).to_owned());
                enums.insert(of.name(), (of, values.collect()));
            }
        }
        Known {
            messages,
            enums,
            pins,
        }
    }

    fn operation(&self, route: &Route) -> Result<Value, Box<dyn Error>> {
        let (request, _, docs) = self
            .messages
            .get(&route.request[..])
            .ok_or("no such request")?;
        let mut parameters = Vec::new();
        let mut in_path = Vec::new();
        for segment in route.path.split('/') {
            let Some(names) = segment.strip_prefix('{').and_then(|s| s.strip_suffix('}')) else {
                continue;
            };
            let fields: Result<Vec<usize>, String> = names
                .split('|')
                .map(|name| {
                    let found = request.field.iter().position(|field| field.name() == name);
                    found.ok_or_else(|| {
                        format!("{}: {} has no field {name}", route.path, route.request)
                    })
                })
                .collect();
            let fields = fields?;
            let kinds: Vec<Value> = fields
                .iter()
                .map(|at| self.given(&request.field[*at], &docs[*at]))
                .collect();
            let kind = match &kinds[..] {
                [one] => one.clone(),
                _ => json!({ "anyOf": kinds }),
            };
            let doc: Vec<&str> = fields.iter().map(|at| docs[*at].as_str()).collect();
            parameters.push(json!({
                "name": template(names), "in": "path", "required": true, "schema": kind,
                "description": doc.join(" Or: "),
            }));
            in_path.extend(fields);
        }
        let others = || {
            (0..)
                .zip(&request.field)
                .filter(|(at, _)| !in_path.contains(at))
        };
        let mut operation = json!({
            "operationId": route.name,
            "summary": route.doc,
            "tags": [route.service.trim_end_matches("Service")],
            "responses": {
                "200": { "description": "The response.", "content": self.content(&route.answer) },
                "503": {
                    "description": "This node cannot serve the request now, has no recent certificate, or has not reached the requested size or height. Retry, or fail over to another node.",
                    "content": { "application/json": { "schema": { "$ref": "#/components/schemas/Error" } } },
                },
                "default": {
                    "description": "The method failed.",
                    "content": { "application/json": { "schema": { "$ref": "#/components/schemas/Error" } } },
                },
            },
        });
        if route.verb == "GET" {
            for (at, field) in others() {
                parameters.push(json!({
                    "name": field.name(), "in": "query", "schema": self.given(field, &docs[at]), "description": docs[at],
                    "style": "form", "explode": false,
                }));
            }
        } else {
            let schema = json!({ "$ref": format!("#/components/schemas/{}", route.request) });
            operation["requestBody"] = json!({ "required": true, "content": { "application/json": { "schema": schema } } });
            let example = body_example(&route.request);
            operation["requestBody"]["content"]["application/json"]["example"] =
                example.ok_or_else(|| format!("{} needs an example", route.request))?;
            let mut fields = request.field.iter();
            if fields.any(|field| field.name() == "entry") {
                let draft = "A draft file, in the format that `cairn entry draft` writes.";
                let draft = json!({ "schema": { "type": "string", "description": draft } });
                operation["requestBody"]["content"]["text/plain"] = draft;
            }
            // The other fields are in the address then.
            for (at, field) in others().filter(|(_, field)| field.r#type() == Type::Enum) {
                parameters.push(json!({
                    "name": field.name(), "in": "query", "schema": self.field(field), "description": docs[at],
                }));
            }
        }
        parameters.extend(max_age_header(&route.name));
        if !parameters.is_empty() {
            operation["parameters"] = parameters.into();
        }
        Ok(operation)
    }

    fn content(&self, answer: &str) -> Value {
        let schema = json!({ "$ref": format!("#/components/schemas/{answer}") });
        let mut content = json!({ "application/json": { "schema": schema } });
        let has_proof = self.messages.get(answer).is_some_and(|(message, ..)| {
            let mut kinds = message.field.iter().map(referred);
            kinds.any(|kind| PROOFS.contains(&kind))
        });
        if has_proof {
            content["text/plain"] = json!({ "schema": proof_file() });
        }
        content
    }

    /// A field that callers give, with the limits in its comment.
    fn given(&self, field: &FieldDescriptorProto, doc: &str) -> Value {
        with_example(with_limits(self.field(field), doc), field.name())
    }

    /// One value of a field, or the list of its values.
    fn field(&self, field: &FieldDescriptorProto) -> Value {
        let one = match field.r#type() {
            Type::Uint32 => {
                json!({ "type": "integer", "format": "int64", "minimum": 0, "maximum": u32::MAX })
            }
            Type::Uint64 => json!({ "type": "integer", "format": "int64", "minimum": 0 }),
            Type::Bool => json!({ "type": "boolean" }),
            Type::Bytes if field.name() == "peer_id" => json!({ "type": "string" }),
            Type::Bytes => json!({ "type": "string", "pattern": "^([0-9a-f]{2})*$" }),
            Type::Enum => match self.enums.get(referred(field)) {
                Some((of, _)) => json!({ "type": "string", "enum": words(of) }),
                None => json!({ "type": "string" }),
            },
            Type::Message if PROOFS.contains(&referred(field)) => proof_file(),
            Type::Message if referred(field) == RECORD => {
                json!({ "type": "string", "contentEncoding": "base64" })
            }
            Type::Message => json!({ "$ref": format!("#/components/schemas/{}", referred(field)) }),
            _ => json!({ "type": "string" }),
        };
        match field.label() {
            Label::Repeated => json!({ "type": "array", "items": one }),
            _ => one,
        }
    }

    fn schemas(
        &self,
        routes: &[Route],
        facts: &Facts,
    ) -> Result<serde_json::Map<String, Value>, Box<dyn Error>> {
        let mut schemas = facts.schemas();
        if let Some(name) = schemas
            .keys()
            .find(|name| self.messages.contains_key(name.as_str()))
        {
            return Err(format!("{name} is the name of both a message and a result").into());
        }
        schemas.insert("Error".to_owned(), json!({
            "type": "object",
            "required": ["code", "reason", "message"],
            "properties": {
                "code": { "type": "string", "description": "The gRPC status code, such as NOT_FOUND." },
                "reason": { "type": "string", "description": "The reason, such as ENTRY_NOT_FOUND." },
                "message": { "type": "string", "description": "A human-readable description of the error." },
                "entry_id": { "type": "string", "description": "The id of the submitted entry, in hex digits." },
                "status": { "$ref": "#/components/schemas/EntryStatus", "description": "The status of an entry that a rule has rejected, or whose outcome is unknown." },
            },
            "examples": [{ "code": "INVALID_ARGUMENT", "reason": "FIELD_INVALID", "message": "code: must be hex digits" }],
        }));
        let requests = routes.iter().filter(|route| route.verb == "POST");
        let mut open: Vec<&str> = requests.map(|route| route.request.as_str()).collect();
        open.extend(routes.iter().map(|route| route.answer.as_str()));
        while let Some(name) = open.pop() {
            let Some((message, doc, docs)) = self.messages.get(name) else {
                continue;
            };
            if schemas.contains_key(name) {
                continue;
            }
            let is_request = routes.iter().any(|route| route.request == name);
            let mut properties = facts.properties(name);
            for (field, doc) in message.field.iter().zip(docs) {
                let mut kind = match is_request {
                    true => self.given(field, doc),
                    false => self.field(field),
                };
                let is_text = PROOFS.contains(&referred(field)) || referred(field) == RECORD;
                if field.r#type() == Type::Message && !is_text {
                    open.push(referred(field));
                }
                if field.r#type() == Type::Bytes {
                    let held = self.pins.holds(name, field.name());
                    open.extend(held);
                    let object = match held {
                        Some(held) => {
                            Some(json!({ "$ref": format!("#/components/schemas/{held}") }))
                        }
                        None if field.name() == "body" => Some(json!({ "type": "object" })),
                        None => None,
                    };
                    if let Some(object) = object {
                        let one = match field.label() {
                            Label::Repeated => &mut kind["items"],
                            _ => &mut kind,
                        };
                        *one = json!({ "anyOf": [object, one.take()] });
                    }
                }
                kind["description"] = doc.as_str().into();
                if properties.insert(field.name().to_owned(), kind).is_some() {
                    return Err(
                        format!("{name} has both a field and a fact {}", field.name()).into(),
                    );
                }
            }
            let mut schema =
                json!({ "type": "object", "description": doc, "properties": properties });
            if is_request {
                // This request is a saved response, whose other fields nodes ignore.
                schema["additionalProperties"] = (name == "GetConsistencyReceiptRequest").into();
                // `required` would change the code that is generated from the description.
                if schema["properties"].get("entry").is_some() {
                    schema["minProperties"] = 1.into();
                }
            }
            schemas.insert(name.to_owned(), schema);
        }
        Ok(schemas)
    }
}

fn proof_file() -> Value {
    json!({ "type": "string", "description": "A proof file, which anybody can verify offline." })
}

fn referred(field: &FieldDescriptorProto) -> &str {
    field.type_name().rsplit('.').next().unwrap_or_default()
}

/// The values of an enum, as JSON has them. The first one is that of an absent field.
fn words(of: &EnumDescriptorProto) -> Vec<String> {
    let prefix = format!("{}_", constant(of.name()));
    let word = |name: &str| {
        let name = name.strip_prefix(&prefix).unwrap_or(name);
        match (name, of.name()) {
            ("UNSPECIFIED", _) => String::new(),
            // Reasons are written in capitals everywhere.
            (name, "RejectReason") => name.to_owned(),
            (name, _) => name.to_lowercase().replace('_', "-"),
        }
    };
    of.value.iter().map(|value| word(value.name())).collect()
}
