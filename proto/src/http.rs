//! The methods that nodes also serve over HTTP, with JSON.
//!
//! They are generated from the comments `HTTP: GET /api/v1/…` in the `.proto` files. The node converts
//! the calls, and `cairn-json` the messages.

use crate::schema::{self, Schema};

/// One method with its address.
#[derive(Debug)]
pub struct Route {
    /// `GET` or `POST`.
    pub verb: &'static str,
    /// Such as `/api/v1/entries/{entry_id|leaf_index}`: in braces the field of the request that stands
    /// there, or several of which one does.
    pub path: &'static str,
    /// As gRPC calls it: `/cairn.v1.LedgerService/GetEntry`.
    pub method: &'static str,
    /// The request's fields.
    pub request: &'static Schema,
    /// The answer's fields.
    pub answer: &'static Schema,
}

include!("generated/routes.rs");
