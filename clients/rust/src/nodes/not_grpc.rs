//! Recognises answers that are not gRPC, such as the error page of a proxy.
//!
//! tonic reads such a page as a damaged message, and keeps the HTTP status only in the text of its error.
//! The tests of the command (`slow::failover::proxies`) fail if that text changes.

use std::error::Error as _;
use std::fmt;
use std::sync::Arc;

use tonic::Status;
use tonic::codegen::http::StatusCode;

/// What stands before the HTTP status in tonic's errors: for an answer with a body, and for one without.
const BEFORE_STATUS: [&str; 2] = [
    "while receiving response with status: ",
    "mapped from HTTP status code ",
];

/// An answer that no node gave, with its HTTP status if that is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NotGrpc(pub Option<StatusCode>);

impl NotGrpc {
    /// The answer behind an error, if it was not gRPC.
    pub(crate) fn behind(error: &Status) -> Option<NotGrpc> {
        if let Some(source) = error.source() {
            return source.downcast_ref().copied();
        }
        // A node's errors have details, and may quote any text.
        if !error.details().is_empty() {
            return None;
        }
        let status = BEFORE_STATUS
            .iter()
            .find_map(|text| error.message().split_once(text)?.1.get(..3)?.parse().ok());
        let content_type = error.metadata().get("content-type");
        let is_other = content_type
            .is_some_and(|kind| !kind.as_encoded_bytes().starts_with(b"application/grpc"));
        // An answer that ends without the status of the call was cut short, or had no body.
        let has_no_status = error.code() == tonic::Code::Unknown;
        (status.is_some() || is_other || has_no_status).then_some(NotGrpc(status))
    }

    /// Whether this address will answer the same until somebody changes settings. gRPC tries again after 429, 502,
    /// 503 and 504. After other errors of a server the outcome is unknown, so these count as passing, too.
    pub(crate) fn is_permanent(self) -> bool {
        let passes = [StatusCode::REQUEST_TIMEOUT, StatusCode::TOO_MANY_REQUESTS];
        self.0
            .is_some_and(|status| !status.is_server_error() && !passes.contains(&status))
    }
}

impl fmt::Display for NotGrpc {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(status) = self.0 else {
            return f.write_str("its response is not gRPC, or is incomplete");
        };
        write!(
            f,
            "it responded with HTTP status {status}, and not as a node"
        )?;
        match self.is_permanent() {
            true => f.write_str("; check the address, its path, and the settings of the proxy"),
            false => Ok(()),
        }
    }
}

impl std::error::Error for NotGrpc {}

impl From<NotGrpc> for Status {
    fn from(answer: NotGrpc) -> Status {
        let mut status = Status::unavailable(answer.to_string());
        status.set_source(Arc::new(answer));
        status
    }
}
