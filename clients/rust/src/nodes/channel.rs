//! The channel through which every request of a session passes.
//!
//! The channel adds the path below which a proxy serves the node, and tells the node to send responses of any age,
//! because the session judges the age itself. The connection behind a channel can be replaced.

use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use futures::{FutureExt as _, stream};
use http_body_util::StreamBody;
use tonic::body::Body;
use tonic::codegen::http::{HeaderValue, Request, Response};
use tonic::codegen::{Body as _, Service, StdError};
use tonic::transport::{self, Endpoint};
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt as _};
use tower::ServiceExt as _;

use crate::cause_key::SESSION_CLOSED;
use crate::close::Closer;
use crate::nodes::hosts::Host;

/// The metadata with which a request states the greatest age of a response that it accepts.
const MAX_AGE_HEADER: &str = "cairn-max-age";

/// A channel to one node, for the generated gRPC clients. Clones share the connection.
#[derive(Debug, Clone)]
pub struct Channel(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    endpoint: Endpoint,
    /// The node to connect to, if the endpoint's name has several.
    host: Option<Host>,
    /// `None` until a request needs a connection.
    connection: Mutex<Option<transport::Channel>>,
    closer: Closer,
}

impl Channel {
    pub(super) fn new(endpoint: &Endpoint, host: Option<&Host>, closer: &Closer) -> Channel {
        Channel(Arc::new(Shared {
            endpoint: endpoint.clone(),
            host: host.cloned(),
            connection: Mutex::default(),
            closer: closer.clone(),
        }))
    }

    /// Makes later requests use a new connection. Calls in progress keep the old connection until they end.
    pub(super) fn disconnect(&self) {
        *self.connection() = None;
    }

    fn connection(&self) -> MutexGuard<'_, Option<transport::Channel>> {
        self.0
            .connection
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    async fn send(self, mut request: Request<Body>) -> Result<Response<Body>, StdError> {
        let Shared { endpoint, host, .. } = &*self.0;
        // tonic ignores the path of an endpoint.
        let prefix = endpoint.uri().path().trim_end_matches('/');
        if !prefix.is_empty() {
            let path = request.uri().path_and_query();
            let path = path.map_or("/", |path| path.as_str());
            *request.uri_mut() = format!("{prefix}{path}").parse()?;
        }
        let any_age = HeaderValue::from_static("any");
        request.headers_mut().insert(MAX_AGE_HEADER, any_age);
        let connect = || match host {
            Some(host) => endpoint.connect_with_connector_lazy(host.connector()),
            None => endpoint.connect_lazy(),
        };
        let connection = self.connection().get_or_insert_with(connect).clone();
        Ok(connection.oneshot(request).await?)
    }
}

impl Service<Request<Body>> for Channel {
    type Response = Response<Body>;
    type Error = StdError;
    type Future = BoxFuture<'static, Result<Response<Body>, StdError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), StdError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let channel = self.clone();
        Box::pin(async move {
            let closer = channel.0.closer.clone();
            let response = tokio::select! {
                biased;
                () = closer.closed() => return Err(closed().into()),
                response = channel.send(request) => response?,
            };
            Ok(response.map(|body| until_closed(body, closer)))
        })
    }
}

/// The body of a response, which fails when the session is closed.
fn until_closed(mut body: Body, closer: Closer) -> Body {
    let mut close = async move { closer.closed().await }.boxed().fuse();
    Body::new(StreamBody::new(stream::poll_fn(move |context| {
        if close.poll_unpin(context).is_ready() {
            return Poll::Ready(Some(Err(closed())));
        }
        Pin::new(&mut body).poll_frame(context)
    })))
}

/// Looks like a broken connection, and not like a refusal, because the node may have received the request.
fn closed() -> Status {
    let details = ErrorDetails::with_error_info(SESSION_CLOSED, "cairn", []);
    Status::with_error_details(Code::Unavailable, "the session was closed", details)
}
