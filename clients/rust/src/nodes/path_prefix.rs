//! Reaches a node that a proxy serves below a path, such as `https://example.org/ledger`.
//!
//! A tonic `Channel` drops the path, and takes no layer that could add it. It is part of this crate's public
//! functions, so it cannot be replaced either. For such an address, the channel therefore leads to a relay in this
//! process, which adds the path and passes everything on.

use hyper::body::Incoming;
use hyper::server::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::StdError;
use tonic::codegen::http::{Request, Response};
use tonic::transport::{Channel, Endpoint};
use tower::ServiceExt as _;

use crate::nodes::attempts::error_message;
use crate::nodes::hosts::Host;

/// Bytes on their way between the channel and the relay.
const BUFFER: usize = 256 << 10;

/// A channel to `endpoint` that uses its path. It connects when first used, to `host` if there is one.
pub(crate) fn channel(endpoint: &Endpoint, host: Option<&Host>) -> Channel {
    let prefix = endpoint.uri().path().trim_end_matches('/').to_owned();
    let connector = host.map(Host::connector);
    if prefix.is_empty() {
        return match connector {
            Some(connector) => endpoint.connect_with_connector_lazy(connector),
            None => endpoint.connect_lazy(),
        };
    }
    let endpoint = endpoint.clone();
    let connect = tower::service_fn(move |_| {
        let (endpoint, prefix, connector) = (endpoint.clone(), prefix.clone(), connector.clone());
        async move {
            // Connected here, so that the caller gets the error with its cause.
            let node = match connector {
                Some(connector) => endpoint.connect_with_connector(connector).await?,
                None => endpoint.connect().await?,
            };
            let (near, far) = tokio::io::duplex(BUFFER);
            let relay = hyper::service::service_fn(move |request| {
                forward(node.clone(), prefix.clone(), request)
            });
            let mut server = http2::Builder::new(TokioExecutor::new());
            server.max_concurrent_streams(None);
            tokio::spawn(server.serve_connection(TokioIo::new(far), relay));
            Ok::<_, tonic::transport::Error>(TokioIo::new(near))
        }
    });
    Endpoint::from_static("http://relay").connect_with_connector_lazy(connect)
}

async fn forward(
    node: Channel,
    prefix: String,
    request: Request<Incoming>,
) -> Result<Response<Body>, StdError> {
    let mut request = request.map(Body::new);
    let path = request
        .uri()
        .path_and_query()
        .map_or("/", |path| path.as_str());
    *request.uri_mut() = format!("{prefix}{path}").parse()?;
    Ok(node.oneshot(request).await.unwrap_or_else(|error| {
        Status::unavailable(error_message(&Status::from_error(error.into()))).into_http()
    }))
}
