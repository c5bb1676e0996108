//! Methods over HTTP with JSON, for applications without gRPC.
//!
//! A request goes to the same handler as a gRPC call, and the response is converted to JSON (`cairn_json`). Proofs
//! become complete proof files, which anybody can verify offline. `/api/v1/openapi.json` describes all endpoints.
//!
//! - `request`: paths, parameters and bodies; `accept`: the format that a client prefers.
//! - `handlers`: the table of handlers, each with the function that presents its response.
//! - `proofs`: responses with a proof, and what the proof means; `entries`: responses with entries.
//! - `content`: any message as JSON.
//! - `response`: status codes, headers and errors.

mod accept;
mod content;
mod entries;
mod handlers;
mod proofs;
mod request;
mod response;

pub use content::Content;
pub use handlers::HttpApi;
pub use request::{RoutedRequest, is_call};
pub use response::{error_response, without_content};
