//! Counts the bytes with which nodes answer their clients.
//!
//! A stream counts as far as the client asked for it. How much arrives before a client leaves depends on timing.

use std::convert::Infallible;
use std::iter;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt as _, StreamExt as _, TryFutureExt as _, TryStreamExt as _, stream};
use http_body_util::{BodyStream, StreamBody};
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{Service, StdError};
use tonic::service::Routes;

use super::Node;

#[derive(Clone, Default)]
pub struct Traffic(Arc<AtomicUsize>);

impl Traffic {
    /// Starts a member's node with the ledger of `node`, and counts its answers.
    pub fn beside(&self, node: &Node, member: u8) -> Node {
        node.beside(member, |routes| {
            let router = Routes::default().into_axum_router();
            router
                .fallback_service(Counted(routes, self.clone()))
                .into()
        })
    }

    /// The bytes since the last call.
    pub fn take(&self) -> usize {
        self.0.swap(0, Ordering::Relaxed)
    }

    fn count(self, body: Body) -> Body {
        let frames = BodyStream::new(body).inspect_ok(move |frame| {
            let len = frame.data_ref().map_or(0, Bytes::len);
            self.0.fetch_add(len, Ordering::Relaxed);
        });
        let mut frames = frames.fuse();
        let ready: Vec<_> = iter::from_fn(|| frames.next().now_or_never()?).collect();
        Body::new(StreamBody::new(stream::iter(ready).chain(frames)))
    }
}

#[derive(Clone)]
struct Counted(Routes, Traffic);

impl<B> Service<Request<B>> for Counted
where
    B: hyper::body::Body<Data = Bytes> + Send + 'static,
    B::Error: Into<StdError>,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let traffic = self.1.clone();
        let count = |answer: Response<Body>| {
            // Wrapping the empty body of an error would add a frame after its status.
            answer.map(|body| match hyper::body::Body::is_end_stream(&body) {
                true => body,
                false => traffic.count(body),
            })
        };
        self.0.call(request).map_ok(count).boxed()
    }
}
