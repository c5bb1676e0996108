//! Status codes, headers and errors of answers in JSON.

use bytes::Bytes;
use cairn_json::write;
use cairn_proto::submission::attached_status;
use serde_json::json;
use tonic::body::Body;
use tonic::codegen::http::header::{
    ACCESS_CONTROL_ALLOW_ORIGIN, ACCESS_CONTROL_EXPOSE_HEADERS, ALLOW, CACHE_CONTROL, CONTENT_TYPE,
    RETRY_AFTER, VARY,
};
use tonic::codegen::http::{HeaderValue, Response, StatusCode};
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use crate::api::errors::{Failure, is_too_large, reason};

/// The path of the OpenAPI description.
pub(super) const DESCRIPTION: &str = "/api/v1/openapi.json";

pub(super) fn response(code: StatusCode, kind: &'static str, body: Bytes) -> Response<Bytes> {
    let mut answer = Response::new(body);
    *answer.status_mut() = code;
    let headers = answer.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    // Proxies must not cache responses, which would become stale.
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    headers.insert(VARY, HeaderValue::from_static("accept, cairn-max-age"));
    // Any page may read what is public.
    headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    let exposed = HeaderValue::from_static("retry-after, cairn-member");
    headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, exposed);
    answer
}

/// An error, with the same reason, message and entry status as over gRPC.
pub fn error_response(status: &Status) -> Response<Bytes> {
    let details = status.get_error_details();
    let reason = details.error_info().map_or("", |info| info.reason.as_str());
    let mut error = json!({
        "code": name(status.code()),
        "reason": reason,
        "message": status.message(),
    });
    let entry_id = details
        .error_info()
        .and_then(|info| info.metadata.get("entry_id"));
    if let Some(entry_id) = entry_id {
        error["entry_id"] = entry_id.as_str().into();
    }
    if let Some(entry) = attached_status(status) {
        error["status"] = write::typed(&entry);
    }
    let mut answer = response(
        http_code(status),
        "application/json",
        error.to_string().into(),
    );
    let retry = details.retry_info().and_then(|info| info.retry_delay);
    if let Some(delay) = retry {
        let seconds = delay.as_secs().max(1);
        answer.headers_mut().insert(RETRY_AFTER, seconds.into());
    }
    answer
}

pub(super) fn unknown(verb: &str, others: &[&'static str]) -> Response<Bytes> {
    let message = match others {
        [] => format!("there is no such endpoint; {DESCRIPTION} lists all endpoints"),
        _ => format!(
            "this endpoint does not accept {verb}, only {}",
            others.join(" and ")
        ),
    };
    let failure = Failure::new(Code::Unimplemented, reason::METHOD_UNKNOWN, message);
    let mut answer = error_response(&failure.into());
    *answer.status_mut() = match others {
        [] => StatusCode::NOT_FOUND,
        _ => StatusCode::METHOD_NOT_ALLOWED,
    };
    if let Ok(allowed) = HeaderValue::from_str(&allowed(others))
        && !others.is_empty()
    {
        answer.headers_mut().insert(ALLOW, allowed);
    }
    answer
}

/// The value of the `Allow` header. Routes for GET also accept HEAD.
fn allowed(verbs: &[&str]) -> String {
    let head = verbs.contains(&"GET").then_some(&"HEAD");
    let all: Vec<&str> = verbs.iter().chain(head).copied().collect();
    all.join(", ")
}

/// The response to HEAD: the GET response without its body. hyper removes the body only in HTTP/1.
pub fn without_content(answer: Response<Body>) -> Response<Body> {
    answer.map(|_| Body::empty())
}

/// The canonical name of a gRPC code, such as `NOT_FOUND` for `NotFound`.
fn name(code: Code) -> String {
    let mut name = String::new();
    for letter in format!("{code:?}").chars() {
        if letter.is_ascii_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.push(letter.to_ascii_uppercase());
    }
    name
}

/// Maps a gRPC error to an HTTP status, as gRPC gateways do.
pub(super) fn http_code(status: &Status) -> StatusCode {
    match status.code() {
        Code::Ok => StatusCode::OK,
        Code::InvalidArgument | Code::FailedPrecondition => StatusCode::BAD_REQUEST,
        Code::OutOfRange => StatusCode::PAYLOAD_TOO_LARGE,
        Code::Unauthenticated => StatusCode::UNAUTHORIZED,
        Code::PermissionDenied => StatusCode::FORBIDDEN,
        Code::NotFound => StatusCode::NOT_FOUND,
        Code::AlreadyExists | Code::Aborted => StatusCode::CONFLICT,
        // Clients and proxies retry after 429.
        Code::ResourceExhausted if is_too_large(status) => StatusCode::PAYLOAD_TOO_LARGE,
        Code::ResourceExhausted => StatusCode::TOO_MANY_REQUESTS,
        Code::Unimplemented => StatusCode::NOT_IMPLEMENTED,
        Code::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        Code::Cancelled | Code::DeadlineExceeded => StatusCode::GATEWAY_TIMEOUT,
        Code::Unknown | Code::Internal | Code::DataLoss => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_have_the_names_that_grpc_gives_them() {
        assert_eq!(name(Code::NotFound), "NOT_FOUND");
        assert_eq!(name(Code::Ok), "OK");
        assert_eq!(
            http_code(&crate::api::errors::overloaded("busy")),
            StatusCode::TOO_MANY_REQUESTS
        );
    }
}
