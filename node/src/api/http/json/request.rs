//! Converts a request into the message of the method that `cairn_proto::http` lists for its address.

use bytes::Bytes;
use cairn_json::read;
use cairn_ledger::data::inbox::MAX_MESSAGE_BYTES;
use cairn_ledger::entry;
use cairn_proto::http::{ROUTES, Route};
use cairn_proto::schema::{Described as _, Field, Kind, Schema};
use cairn_proto::v1;
use percent_encoding::percent_decode_str;
use serde_json::{Map, Value};
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Method, Request, Response, StatusCode};
use tonic::metadata::MetadataMap;
use tonic::{Code, Status};

use super::accept;
use super::content::Content;
use super::response::{DESCRIPTION, error_response, response, unknown};
use crate::api::errors::{Failure, invalid, is_too_large, reason, too_large};
use crate::api::freshness::MAX_AGE_HEADER;
use crate::api::limits::MAX_REQUEST;
use crate::api::limits::request_budget::read_body;

/// The common prefix of all paths.
const ROOT: &str = "/api/";
/// A signed entry may come as a file, as `cairn entry draft` writes it.
const DRAFT: &[u8] = b"-----BEGIN CAIRN DRAFT-----";
/// The longest body of JSON. Its values take up to a hundred times as much memory as their text.
const MAX_JSON: usize = 256 << 10;
/// `tools/generate` writes this file.
const OPENAPI: &str = include_str!("../../../../../proto/openapi.json");

/// Whether this is a call over HTTP with JSON.
pub fn is_call<B>(request: &Request<B>) -> bool {
    request.uri().path().starts_with(ROOT) && request.method() != Method::OPTIONS
}

/// A request whose path matched a route.
pub struct RoutedRequest {
    pub(super) route: &'static Route,
    /// The fields in the URL.
    fields: Map<String, Value>,
    /// Whether a proof is wanted as a file, and not within JSON.
    pub(super) wants_file: bool,
    /// The headers that handlers read.
    metadata: HeaderMap,
}

impl RoutedRequest {
    /// Finds the route. `Err` is a complete response: "not found", or the OpenAPI description.
    pub fn of<B>(request: &Request<B>) -> Result<RoutedRequest, Box<Response<Bytes>>> {
        let path = request.uri().path();
        let verb = match request.method() {
            &Method::HEAD => "GET",
            verb => verb.as_str(),
        };
        if path == DESCRIPTION && verb == "GET" {
            return Err(response(StatusCode::OK, "application/json", OPENAPI.into()).into());
        }
        // `/entries/check` is a route of its own, not an entry with a malformed id.
        let is_literal = ROUTES.iter().any(|route| route.path == path);
        let mut matching = ROUTES
            .iter()
            .filter(|route| !is_literal || route.path == path)
            .filter_map(|route| Some((route, fields(route, path)?)));
        let mut others = Vec::new();
        let found = matching.find(|(route, _)| {
            others.push(route.verb);
            route.verb == verb
        });
        let Some((route, fields)) = found else {
            return Err(unknown(verb, &others).into());
        };
        let query = request.uri().query().unwrap_or_default();
        let fields = check_encoding(path).and(check_encoding(query)).and(fields);
        let mut fields = fields.map_err(|status| error_response(&status))?;
        add_query(route.request, query, &mut fields).map_err(|status| error_response(&status))?;
        let headers = request.headers();
        let mut metadata = HeaderMap::new();
        for name in ["grpc-timeout", MAX_AGE_HEADER] {
            if let Some(value) = headers.get(name) {
                metadata.insert(name, value.clone());
            }
        }
        Ok(RoutedRequest {
            route,
            fields,
            wants_file: accept::prefers_text(headers),
            metadata,
        })
    }

    /// The method, as gRPC calls it.
    pub fn method(&self) -> &'static str {
        self.route.method
    }

    /// Whether the request has a body. That of a GET request is ignored.
    pub fn has_body(&self) -> bool {
        self.route.verb == "POST"
    }

    /// The response with this outcome.
    pub fn response(&self, outcome: Result<Content, Status>) -> Response<Bytes> {
        match outcome {
            Ok(Content::Json(text)) => response(StatusCode::OK, "application/json", text.into()),
            Ok(Content::ProofFile(text)) => response(StatusCode::OK, "text/plain", text.into()),
            Err(status) => {
                let mut response = error_response(&status);
                // 413 is about the content of a request.
                if response.status() == StatusCode::PAYLOAD_TOO_LARGE && !self.has_body() {
                    *response.status_mut() = StatusCode::BAD_REQUEST;
                }
                response
            }
        }
    }

    /// The request for the handler, with the fields of the address and of `body`. An entry has at most `largest_entry`
    /// bytes.
    pub async fn request(
        &self,
        body: Body,
        largest_entry: usize,
    ) -> Result<tonic::Request<Bytes>, Status> {
        let mut fields = self.fields.clone();
        let is_inbox_message = std::ptr::eq(self.route.request, v1::SendMessageRequest::schema());
        if self.has_body() {
            let max = if is_inbox_message {
                2 * MAX_MESSAGE_BYTES + MAX_JSON
            } else {
                // Base64 and line feeds add a little more than a third.
                largest_entry / 2 * 3 + MAX_JSON
            };
            let body = match read_body(body, max).await {
                Err(status) if is_too_large(&status) => return Err(too_long(max)),
                body => body?,
            };
            if !body.is_empty() {
                fields.extend(if is_inbox_message {
                    inbox_fields(&body)?
                } else {
                    body_fields(&body)?
                });
            }
        }
        // This request is a saved response, which has further fields.
        if std::ptr::eq(
            self.route.request,
            v1::GetConsistencyReceiptRequest::schema(),
        ) {
            fields.retain(|name, _| field(self.route.request, name).is_some());
        }
        let message = read::message(self.route.request, fields);
        let message = message
            .map_err(|detail| Failure::new(Code::InvalidArgument, reason::FIELD_INVALID, detail))?;
        // The same limits as over gRPC.
        let max = if self.route.method.starts_with("/cairn.v1.LedgerService/") {
            largest_entry + MAX_REQUEST
        } else if is_inbox_message {
            MAX_MESSAGE_BYTES + MAX_REQUEST
        } else {
            MAX_REQUEST
        };
        if message.len() > max {
            return Err(too_large(format!(
                "the request's fields have more than {max} bytes"
            )));
        }
        let metadata = MetadataMap::from_headers(self.metadata.clone());
        Ok(tonic::Request::from_parts(
            metadata,
            Default::default(),
            message.into(),
        ))
    }
}

fn too_long(max: usize) -> Status {
    too_large(format!(
        "the body has more than {max} bytes; send a large entry as a draft file"
    ))
}

/// The path parameters in `path`, if it matches `route`.
fn fields(route: &Route, path: &str) -> Option<Result<Map<String, Value>, Status>> {
    let mut fields = Map::new();
    let mut invalid_field = None;
    let mut given = path.split('/');
    for segment in route.path.split('/') {
        let given = given.next()?;
        let names = segment.strip_prefix('{').and_then(|s| s.strip_suffix('}'));
        let Some(names) = names else {
            match segment == given {
                true => continue,
                false => return None,
            }
        };
        let given = percent_decode_str(given).decode_utf8_lossy();
        let mut known = names
            .split('|')
            .filter_map(|name| field(route.request, name));
        let found = match names.contains('|') {
            false => known.next(),
            // An id has 64 digits, and an index never has.
            true => known.find(|field| match field.kind {
                Kind::Bytes => given.len() == 64,
                _ => given.parse::<u64>().is_ok(),
            }),
        };
        match found {
            Some(field) => drop(fields.insert(field.name.to_owned(), value(field, &given))),
            None => {
                let names = names.replace('|', " or ");
                invalid_field = Some(invalid(
                    &names,
                    "must be an id of 64 hex digits, or a number",
                ));
            }
        }
    }
    let is_complete = given.next().is_none();
    is_complete.then(|| invalid_field.map_or(Ok(fields), Err))
}

fn field(schema: &'static Schema, name: &str) -> Option<&'static Field> {
    schema.fields.iter().find(|field| field.name == name)
}

/// With replaced characters, a name in another encoding would be proven absent.
fn check_encoding(part: &str) -> Result<(), Status> {
    let decoded = percent_decode_str(part).decode_utf8();
    let problem = "must be UTF-8 after percent-decoding";
    decoded.map(drop).map_err(|_| invalid("the URL", problem))
}

fn add_query(
    schema: &'static Schema,
    query: &str,
    to: &mut Map<String, Value>,
) -> Result<(), Status> {
    // A field in the path cannot be set again in the query.
    let open = schema.fields.iter();
    let open = open.filter(|field| !field.choice && !to.contains_key(field.name));
    let open: Vec<&Field> = open.collect();
    for (name, text) in form_urlencoded::parse(query.as_bytes()) {
        let Some(field) = open.iter().find(|field| name == field.name) else {
            let known: Vec<&str> = open.iter().map(|field| field.name).collect();
            let known = match &known[..] {
                [] => "none".to_owned(),
                known => known.join(", "),
            };
            return Err(invalid(
                &name,
                format!("is not a parameter of this method; valid parameters: {known}"),
            ));
        };
        let values = match field.repeated {
            true => text.split(',').map(|part| value(field, part)).collect(),
            false => value(field, &text),
        };
        if to.insert(field.name.to_owned(), values).is_some() {
            return Err(invalid(&name, "is given twice"));
        }
    }
    Ok(())
}

/// Parses a parameter of the URL. A value of the wrong type stays a string, and is later rejected with the
/// field's name.
fn value(field: &Field, text: &str) -> Value {
    match field.kind {
        Kind::Uint32 | Kind::Uint64 => text
            .parse::<u64>()
            .map_or_else(|_| text.into(), Value::from),
        Kind::Bool => text
            .parse::<bool>()
            .map_or_else(|_| text.into(), Value::from),
        _ => text.into(),
    }
}

/// The fields in the body of a request: JSON, or the file of a signed entry.
fn body_fields(body: &Bytes) -> Result<Map<String, Value>, Status> {
    let is_json = body.trim_ascii_start().starts_with(b"{");
    if !is_json && body.windows(DRAFT.len()).any(|window| window == DRAFT) {
        let entry = entry::draft_bytes(body).map_err(|error| malformed(&error))?;
        let entry = hex::encode(entry);
        return Ok(Map::from_iter([("entry".to_owned(), entry.into())]));
    }
    if body.len() > MAX_JSON {
        return Err(too_long(MAX_JSON));
    }
    json_fields(body)
}

/// The fields of a request with a message for the inbox. The message's hex digits do not count against [`MAX_JSON`].
/// The number of values is still limited, because other characters separate the values.
fn inbox_fields(body: &Bytes) -> Result<Map<String, Value>, Status> {
    if body.iter().filter(|byte| !byte.is_ascii_hexdigit()).count() > MAX_JSON {
        return Err(too_large(format!(
            "the body has more than {MAX_JSON} bytes besides hex digits"
        )));
    }
    json_fields(body)
}

fn malformed(detail: &dyn std::fmt::Display) -> Status {
    invalid("the request's body", detail)
}

fn json_fields(body: &Bytes) -> Result<Map<String, Value>, Status> {
    match serde_json::from_slice(body) {
        Ok(Value::Object(fields)) => Ok(fields),
        Ok(_) => Err(malformed(&"must be a JSON object, or a draft file")),
        Err(error) => Err(malformed(&format_args!(
            "is neither JSON nor a draft file: {error}"
        ))),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use http_body_util::Full;
    use prost::Message as _;
    use serde_json::json;

    use super::super::response::http_code;
    use super::*;

    fn routed(verb: &str, address: &str) -> Result<RoutedRequest, StatusCode> {
        let request = Request::builder().method(verb).uri(address).body(());
        RoutedRequest::of(&request.unwrap()).map_err(|answer| answer.status())
    }

    #[test]
    fn an_address_names_a_method_and_its_fields() {
        let id = "5c".repeat(32);
        for (address, method, fields) in [
            (
                format!("/api/v1/entries/{id}"),
                "GetEntry",
                json!({"entry_id": id}),
            ),
            (
                "/api/v1/entries/0/receipt".to_owned(),
                "GetReceipt",
                json!({"leaf_index": 0}),
            ),
            (
                "/api/v1/entries?start_leaf=7&without_bodies=true".to_owned(),
                "ListEntries",
                json!({"start_leaf": 7, "without_bodies": true}),
            ),
            (
                format!("/api/v1/map/acts%20of+%E4%B8%AD/{id}"),
                "GetMapProof",
                json!({"namespace": "acts of+中", "key": id}),
            ),
        ] {
            let routed = routed("GET", &address).unwrap();
            assert!(
                routed.method().ends_with(&format!("/{method}")),
                "{address}"
            );
            assert_eq!(Value::Object(routed.fields), fields, "{address}");
        }
    }

    #[test]
    fn a_wrong_address_is_told_from_a_wrong_verb_and_a_wrong_parameter() {
        let status = |verb, address| routed(verb, address).err();
        assert_eq!(status("GET", "/api/v1/openapi.json"), Some(StatusCode::OK));
        assert_eq!(
            status("GET", "/api/v2/entries"),
            Some(StatusCode::NOT_FOUND)
        );
        assert_eq!(
            status("GET", "/api/v1/entries/1/2/3"),
            Some(StatusCode::NOT_FOUND)
        );
        let bad = status("DELETE", "/api/v1/entries");
        assert_eq!(bad, Some(StatusCode::METHOD_NOT_ALLOWED));
        let bad = status("GET", "/api/v1/entries/check");
        assert_eq!(bad, Some(StatusCode::METHOD_NOT_ALLOWED));
        for bad in [
            "/api/v1/entries?leaf=1",
            "/api/v1/entries/0?leaf_index=1",
            "/api/v1/entries?page_size=1&page_size=2",
            "/api/v1/entries/-1",
            "/api/v1/map/%D6%D0/00",
            "/api/v1/entries?page_size=%D6%D0",
        ] {
            assert_eq!(status("GET", bad), Some(StatusCode::BAD_REQUEST), "{bad}");
        }
    }

    #[tokio::test]
    async fn an_invalid_value_is_named() {
        for (address, named) in [
            ("/api/v1/blocks/x", "height"),
            ("/api/v1/codes/xyz", "code"),
            ("/api/v1/entries?page_size=-1", "page_size"),
        ] {
            let routed = routed("GET", address).unwrap();
            let status = routed.request(Body::empty(), 0).await.unwrap_err();
            assert!(status.message().starts_with(named), "{address}: {status}");
        }
        let routed = routed("POST", "/api/v1/entries").unwrap();
        let body = Body::new(Full::new(Bytes::from_static(b"[1]")));
        let status = routed.request(body, 0).await.unwrap_err();
        assert!(status.message().contains("JSON object"), "{status}");
        let long = vec![b' '; MAX_JSON + 1];
        let body = Body::new(Full::new(Bytes::from(long)));
        let status = routed.request(body, 0).await.unwrap_err();
        assert_eq!(http_code(&status), StatusCode::PAYLOAD_TOO_LARGE);
    }

    #[test]
    fn everything_that_the_public_may_ask_has_an_address() {
        let set = prost_types::FileDescriptorSet::decode(cairn_proto::FILE_DESCRIPTOR_SET).unwrap();
        for service in set.file.iter().flat_map(|file| &file.service) {
            for method in &service.method {
                let path = format!("/cairn.v1.{}/{}", service.name(), method.name());
                let is_stream = method.client_streaming() || method.server_streaming();
                let row = crate::api::methods::Method::at(&path).unwrap();
                let public = row.admit(crate::api::Callers::Public).is_ok();
                let offered = ROUTES.iter().any(|route| route.method == path);
                assert_eq!(offered, public && !is_stream, "{path}");
            }
        }
    }
}
