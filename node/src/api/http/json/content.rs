//! Converts a message into the content of a response.

use cairn_json::write::{self, Unshown};
use cairn_proto::schema::{Described, Schema};
use prost::Message;
use serde_json::Value;
use tonic::{Code, Status};

use crate::api::errors::{Failure, reason, unreadable};

/// The most values of a response in JSON. Each takes some hundred bytes of memory.
pub(super) const MAX_VALUES: usize = 300_000;

/// The body of a successful response.
pub enum Content {
    Json(String),
    ProofFile(String),
}

impl From<Value> for Content {
    fn from(json: Value) -> Content {
        Content::Json(write::text(&json))
    }
}

/// The fields of a message as JSON. If they have more than `max_values` values, the bodies of entries become hex digits.
pub(super) fn fields<M: Message + Described>(
    message: &M,
    max_values: usize,
) -> Result<Value, Status> {
    fields_of(M::schema(), &message.encode_to_vec(), max_values)
}

fn fields_of(schema: &Schema, message: &[u8], max_values: usize) -> Result<Value, Status> {
    let shown = match write::limited(schema, message, max_values) {
        Err(Unshown::TooManyValues) => write::with_hex_bodies(schema, message, max_values),
        shown => shown,
    };
    shown.map_err(|unshown| match unshown {
        Unshown::Invalid => unreadable(&"the response is invalid"),
        Unshown::TooManyValues => {
            let detail =
                "this response has too many values for JSON; request less data, or use gRPC";
            Failure::new(Code::OutOfRange, reason::REQUEST_REJECTED, detail).into()
        }
    })
}
