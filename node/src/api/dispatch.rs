//! Dispatches every call: finds its row in `methods`, checks access and load, runs it on the thread for
//! its kind of work (`pools`) within the client's deadline, and counts the bytes of request and response
//! (`request_budget`, `response_budget`). For each client address, only a few long reads run at once.
//! Errors that tonic or the runtime returns get an `ErrorInfo`, too. Browsers' calls (`grpc_web`) are
//! converted first, calls with JSON (`json`) reach the handlers directly, and other HTTP requests go to the pages.

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::response::IntoResponse as _;
use cairn_ledger::data::inbox::MEMBER_HEADER;
use http_body::Body as HttpBody;
use http_body_util::Full;
use tokio::sync::OwnedSemaphorePermit;
use tokio_util::task::AbortOnDropHandle;
use tonic::body::Body;
use tonic::codegen::http::header::{CONTENT_TYPE, RETRY_AFTER};
use tonic::codegen::http::{Extensions, HeaderMap, HeaderValue, Request, Response, StatusCode};
use tonic::codegen::{Bytes, StdError};
use tonic::service::Routes;
use tonic::{Code, Status};
use tower::Service;

use super::access::Callers;
use super::errors::{
    self, Failure, members_only, no_registers, overloaded, reason, unknown_method,
};
use super::http::grpc_web::{self, BrowserRequest};
use super::http::json::{self, Content, HttpApi, RoutedRequest};
use super::limits::MAX_REQUEST;
use super::limits::connections::{Connection, DeferredLongRead};
use super::limits::deadline::call_timeout;
use super::limits::pools::{SchedulingDelay, Work, WorkerPools};
use super::limits::request_budget::{self, Messages, read_body};
use super::limits::response_budget;
use super::methods::{Consistency, Method, Nodes, OTHER, Responses};
use super::services::disk_reads;
use crate::monitoring::metrics::Metrics;

/// Where tonic puts details.
const DETAILS: &str = "grpc-status-details-bin";

/// Routes the calls of one listener to their handlers.
pub struct Dispatcher {
    callers: Callers,
    /// The member's `raft_id`. `None` on a replica.
    member: Option<HeaderValue>,
    routes: Routes,
    pages: axum::Router,
    /// Only for the public.
    http_api: Option<HttpApi>,
    /// Without pools, all work runs on the listener's thread.
    pools: Option<WorkerPools>,
    delay: SchedulingDelay,
    requests: request_budget::Budget,
    responses: response_budget::Budget,
    metrics: Arc<Metrics>,
}

impl Dispatcher {
    /// Serves the gRPC methods in `routes` that these callers may use, and all other requests from `pages`.
    pub fn new(
        callers: Callers,
        routes: Routes,
        pages: axum::Router,
        metrics: Arc<Metrics>,
    ) -> Self {
        Self {
            callers,
            member: None,
            routes: routes.prepare(),
            pages: pages.with_state(()),
            http_api: None,
            pools: None,
            delay: SchedulingDelay::default(),
            requests: request_budget::Budget::default(),
            responses: response_budget::Budget::default(),
            metrics,
        }
    }

    /// Runs writes and long reads on `pools`, and sheds reads while the scheduling `delay` of the
    /// listener's own thread is too long.
    pub fn with_pools(self, pools: WorkerPools, delay: SchedulingDelay) -> Self {
        Self {
            pools: Some(pools),
            delay,
            ..self
        }
    }

    /// Also answers the methods that only members have.
    pub fn of_member(self, raft_id: u64) -> Self {
        Self {
            member: Some(raft_id.into()),
            ..self
        }
    }

    /// Also answers calls over HTTP with JSON.
    pub fn with_http(self, api: HttpApi) -> Self {
        Self {
            http_api: Some(api),
            ..self
        }
    }

    /// The answer to a request that a limit rejects before its method is known.
    pub fn rejection<B>(&self, request: &Request<B>, status: Status) -> Response<Body> {
        self.metrics
            .call("(rejected)", status.code(), Duration::ZERO);
        match is_grpc(request.headers()) && BrowserRequest::of(request).is_none() {
            true => status.into_http(),
            false => json::error_response(&status).map(|body| Body::new(Full::new(body))),
        }
    }

    /// Answers one request. Its rarer branches are boxed, which keeps the future of a gRPC call small.
    pub async fn handle<B>(
        self: Arc<Self>,
        request: Request<B>,
        connection: Connection,
    ) -> Response<Body>
    where
        B: HttpBody<Data = Bytes> + Send + 'static,
        B::Error: Into<StdError>,
    {
        connection.mark_used();
        let connection = match connection.for_request(request.headers()) {
            Ok(connection) => connection,
            Err(status) => return self.rejection(&request, status),
        };
        if self.http_api.is_some() && json::is_call(&request) {
            let is_head = request.method() == tonic::codegen::http::Method::HEAD;
            let answer = Box::pin(self.http(request, connection)).await;
            return match is_head {
                true => json::without_content(answer),
                false => answer,
            };
        }
        let web = BrowserRequest::of(&request).filter(|_| self.callers == Callers::Public);
        match web {
            Some(BrowserRequest::Preflight) => grpc_web::preflight_response(request.headers()),
            Some(BrowserRequest::OtherFormat) => grpc_web::unsupported_format(),
            Some(BrowserRequest::Call) => {
                let call = |request| {
                    let (dispatcher, connection) = (self.clone(), connection.clone());
                    async move { Ok(dispatcher.grpc(request, connection).await) }
                };
                Box::pin(grpc_web::translated(request, call)).await
            }
            None if is_grpc(request.headers()) => self.grpc(request, connection).await,
            None => self.page(request, connection).await,
        }
    }

    /// A call over HTTP with JSON, with the same rights and limits as a gRPC call.
    async fn http<B>(self: Arc<Self>, request: Request<B>, connection: Connection) -> Response<Body>
    where
        B: HttpBody<Data = Bytes> + Send + 'static,
        B::Error: Into<StdError>,
    {
        let routed = match RoutedRequest::of(&request) {
            Ok(routed) => routed,
            Err(answer) => return self.counted(*answer, &connection),
        };
        let Some(method) = Method::at(routed.method()) else {
            return self.counted(json::error_response(&unknown_method()), &connection);
        };
        // Parsing a long body would delay the short reads.
        let work = match method.work {
            Work::Read if routed.has_body() => Work::Export,
            work => work,
        };
        let body = Body::new(request.into_body());
        let dispatcher = self.clone();
        let response = async move {
            let outcome = dispatcher
                .http_call(&routed, body, &connection, method)
                .await;
            let response = dispatcher.counted(routed.response(outcome), &connection);
            dispatcher.with_member(response, method)
        };
        self.on_pool(work, response).await.unwrap_or_else(busy_page)
    }

    async fn http_call(
        &self,
        routed: &RoutedRequest,
        body: Body,
        connection: &Connection,
        method: &'static Method,
    ) -> Result<Content, Status> {
        let api = self.http_api.as_ref().ok_or_else(unknown_method)?;
        self.admit(method)?;
        let body = Body::new(
            self.requests
                .bound(body, connection.limits(), Messages::One),
        );
        let request = routed.request(body, api.largest_entry()).await;
        let began = Instant::now();
        let reply = async {
            let mut request = request?;
            let timeout = call_timeout(request.metadata().as_ref());
            request.extensions_mut().insert(connection.clone());
            let reply = async {
                let _permit = long_read(method, connection, request.extensions_mut()).await;
                api.call(routed, request).await
            };
            tokio::time::timeout(timeout, reply)
                .await
                .map_err(|_| deadline_exceeded())?
        };
        let reply = reply.await.map_err(errors::with_error_info);
        let code = reply.as_ref().map_or_else(Status::code, |_| Code::Ok);
        self.metrics.call(method.label(), code, began.elapsed());
        let reply = reply?;
        if method.work == Work::Write || !reply.is_long {
            return Ok(disk_reads::answer(reply.present).await?.into_inner());
        }
        let _permit = connection.limits().exports.acquire().await.ok();
        let content = self
            .on_pool(Work::Export, async move { (reply.present)() })
            .await;
        content.unwrap_or_else(|| Err(errors::stopping()))
    }

    /// Runs `task` on the thread for this kind of work. `None`: the task has failed.
    async fn on_pool<T: Send + 'static>(
        &self,
        work: Work,
        task: impl Future<Output = T> + Send + 'static,
    ) -> Option<T> {
        // In a box, so that it is not copied each time that it is moved.
        let task = Box::pin(task);
        match self.pools.as_ref().and_then(|pools| pools.of(work)) {
            None => Some(task.await),
            Some(pool) => AbortOnDropHandle::new(pool.spawn(task)).await.ok(),
        }
    }

    /// Refuses a call that these callers may not make, that this node does not serve, or that would overload it.
    fn admit(&self, method: &Method) -> Result<(), Status> {
        let (label, status) = if let Err(status) = method.admit(self.callers) {
            (OTHER, status)
        } else if method.nodes != Nodes::Any && self.member.is_none() {
            // A replica does not forward calls, so that load spikes do not reach the members.
            let status = match method.consistency {
                Consistency::Linearizable => no_registers(),
                Consistency::Local => members_only(),
            };
            (method.label(), status)
        } else if self.delay.rejects(method.work) {
            (
                "(rejected)",
                overloaded("this node is overloaded; try another node"),
            )
        } else {
            return Ok(());
        };
        self.metrics.call(label, status.code(), Duration::ZERO);
        Err(status)
    }

    /// The answer, counted against the client's budget.
    fn counted(&self, answer: Response<Bytes>, connection: &Connection) -> Response<Body> {
        let (head, body) = answer.into_parts();
        match self.responses.count_complete(body, connection) {
            Ok(body) => Response::from_parts(head, body),
            // An error response is small, so it is not counted.
            Err(status) => json::error_response(&status).map(|body| Body::new(Full::new(body))),
        }
    }

    async fn grpc<B>(self: Arc<Self>, request: Request<B>, connection: Connection) -> Response<Body>
    where
        B: HttpBody<Data = Bytes> + Send + 'static,
        B::Error: Into<StdError>,
    {
        let Some(method) = Method::at(request.uri().path()) else {
            self.metrics
                .call(OTHER, Code::Unimplemented, Duration::ZERO);
            return unknown_method().into_http();
        };
        let response = match self.admit(method) {
            Ok(()) => self.clone().run(request, connection, method).await,
            Err(status) => status.into_http(),
        };
        self.with_member(response, method)
    }

    /// Says which member has responded, because a signed query is valid only for one member.
    fn with_member(&self, mut response: Response<Body>, method: &Method) -> Response<Body> {
        if let Some(member) = self.member.as_ref().filter(|_| method.nodes != Nodes::Any) {
            response.headers_mut().insert(MEMBER_HEADER, member.clone());
        }
        response
    }

    /// Runs a call on the thread for its kind of work.
    async fn run<B>(
        self: Arc<Self>,
        request: Request<B>,
        connection: Connection,
        method: &'static Method,
    ) -> Response<Body>
    where
        B: HttpBody<Data = Bytes> + Send + 'static,
        B::Error: Into<StdError>,
    {
        let dispatcher = self.clone();
        let response = async move { dispatcher.call(request, connection, method).await };
        let response = self.on_pool(method.work, response).await;
        response.unwrap_or_else(|| Status::internal("the call failed").into_http())
    }

    /// Serves a page. Short pages run on this thread; long ones run on the thread for long reads, with a limit
    /// on concurrent requests per address.
    async fn page<B>(self: Arc<Self>, request: Request<B>, connection: Connection) -> Response<Body>
    where
        B: HttpBody<Data = Bytes> + Send + 'static,
        B::Error: Into<StdError>,
    {
        let work = Work::of_page(request.uri().path());
        if work == Work::Export && self.delay.rejects(work) {
            return busy_page();
        }
        // The body of a request for a page is ignored.
        let request = request.map(|_| Body::empty());
        let dispatcher = self.clone();
        let response = async move {
            let _permit = match work {
                Work::Export => connection.long_read().await,
                _ => None,
            };
            let (head, body) = serve_page(dispatcher.pages.clone(), request)
                .await
                .into_parts();
            Response::from_parts(
                head,
                dispatcher
                    .responses
                    .count(body, connection.clone(), None)
                    .await,
            )
        };
        self.on_pool(work, response).await.unwrap_or_else(busy_page)
    }

    async fn call<B>(
        &self,
        mut request: Request<B>,
        connection: Connection,
        method: &Method,
    ) -> Response<Body>
    where
        B: HttpBody<Data = Bytes> + Send + 'static,
        B::Error: Into<StdError>,
    {
        let began = Instant::now();
        let timeout = call_timeout(request.headers());
        let stream = match method.responses {
            Responses::ManyWithPermit => match connection.stream() {
                Ok(permit) => Some(permit),
                Err(status) => return status.into_http(),
            },
            Responses::One | Responses::Many => None,
        };
        request.extensions_mut().insert(connection.clone());
        let bounded = |body| {
            let body = Body::new(body);
            Body::new(
                self.requests
                    .bound(body, connection.limits(), method.requests),
            )
        };
        let mut routes = self.routes.clone();
        let mut request = request.map(bounded);
        let response = async {
            // A request is buffered completely, within its budget and timeout, before it waits for a permit.
            if method.work == Work::Export {
                request = buffered(request).await?;
            }
            let _permit = long_read(method, &connection, request.extensions_mut()).await;
            match routes.call(request).await {
                Ok(answer) => Ok(answer),
                Err(never) => match never {},
            }
        };
        let answer = match tokio::time::timeout(timeout, response).await {
            Ok(Ok(answer)) => with_error_info(answer),
            Ok(Err(status)) => Status::into_http(status),
            Err(_) => deadline_exceeded().into_http(),
        };
        // A stream's status is in its trailers. Without a status in the headers, the call counts as successful.
        let code = Status::from_header_map(answer.headers()).map_or(Code::Ok, |s| s.code());
        // Unknown methods get no time series of their own, which bounds the number of labels.
        let known = code != Code::Unimplemented;
        let label = if known { method.label() } else { OTHER };
        self.metrics.call(label, code, began.elapsed());
        let (head, body) = answer.into_parts();
        Response::from_parts(head, self.responses.count(body, connection, stream).await)
    }
}

/// The permit for a long read. A linearizable read takes its permit later, so that it holds none during the barrier.
async fn long_read(
    method: &Method,
    connection: &Connection,
    extensions: &mut Extensions,
) -> Option<OwnedSemaphorePermit> {
    match (method.work, method.consistency) {
        (Work::Export, Consistency::Local) => connection.long_read().await,
        (Work::Export, Consistency::Linearizable) => {
            extensions.insert(DeferredLongRead);
            None
        }
        _ => None,
    }
}

/// The response to an HTTP request while the node is overloaded.
fn busy_page() -> Response<Body> {
    let why = "this node is busy: try again later, or use another node\n";
    let answer = (StatusCode::SERVICE_UNAVAILABLE, [(RETRY_AFTER, "1")], why);
    answer.into_response().map(Body::new)
}

async fn serve_page(mut pages: axum::Router, request: Request<Body>) -> Response<Body> {
    match pages.call(request).await {
        Ok(answer) => answer.map(Body::new),
    }
}

/// Reads the whole request of a long read into memory.
async fn buffered(request: Request<Body>) -> Result<Request<Body>, Status> {
    let (head, body) = request.into_parts();
    let body = read_body(body, request_budget::HEAD + MAX_REQUEST).await?;
    Ok(Request::from_parts(head, Body::new(Full::new(body))))
}

fn is_grpc(headers: &HeaderMap) -> bool {
    let kind = headers.get(CONTENT_TYPE).map(|kind| kind.as_bytes());
    kind.is_some_and(|kind| kind.starts_with(b"application/grpc"))
}

fn deadline_exceeded() -> Status {
    let message = "the client's deadline was exceeded; check the entry's status";
    Failure::new(Code::DeadlineExceeded, reason::DEADLINE_EXCEEDED, message).into()
}

/// Gives an error without details its `ErrorInfo`.
fn with_error_info(answer: Response<Body>) -> Response<Body> {
    if answer.headers().contains_key(DETAILS) {
        return answer;
    }
    match Status::from_header_map(answer.headers()) {
        Some(status) if status.code() != Code::Ok => errors::with_error_info(status).into_http(),
        _ => answer,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use tonic_types::StatusExt;

    use super::*;

    fn dispatcher() -> Dispatcher {
        let (_, health) = tonic_health::server::health_reporter();
        let pages = axum::Router::new();
        Dispatcher::new(Callers::Public, Routes::new(health), pages, Arc::default()).of_member(1)
    }

    async fn reason_of(dispatcher: Dispatcher, path: &str) -> String {
        let request = Request::post(path).header(CONTENT_TYPE, "application/grpc");
        let request = request.body(Body::empty());
        let connection = Connection::alone();
        let answer = Arc::new(dispatcher)
            .handle(request.unwrap(), connection)
            .await;
        let status = Status::from_header_map(answer.headers()).unwrap();
        let details = status.get_error_details();
        details.error_info().unwrap().reason.clone()
    }

    #[tokio::test]
    async fn errors_from_below_our_methods_have_a_reason_too() {
        let path = "/cairn.v1.LedgerService/GetGenesis";
        assert_eq!(reason_of(dispatcher(), path).await, "METHOD_UNKNOWN");
        let path = "/cairn.v1.LedgerService/GetEverything";
        assert_eq!(reason_of(dispatcher(), path).await, "METHOD_UNKNOWN");
        let path = "/cairn.v1.AdminService/GetNodeStatus";
        assert_eq!(reason_of(dispatcher(), path).await, "METHOD_RESTRICTED");
        let path = "/grpc.health.v1.Health/Check";
        assert_eq!(reason_of(dispatcher(), path).await, "REQUEST_REJECTED");
    }

    #[tokio::test]
    async fn a_method_without_a_row_is_refused_though_it_has_a_handler() {
        for path in [
            "/",
            "/cairn.v1.LedgerService/",
            "/cairn.v1.AdminService/Stop",
            "/grpc.health.v1.Health/List",
        ] {
            let anything = axum::Router::new().fallback(async || ());
            let dispatcher = Dispatcher {
                callers: Callers::Operator,
                routes: anything.into(),
                ..dispatcher()
            };
            assert_eq!(reason_of(dispatcher, path).await, "METHOD_UNKNOWN");
        }
    }

    #[tokio::test]
    async fn a_browsers_call_is_judged_as_any_other_and_no_listener_but_the_publics_takes_it() {
        let send = async |callers: Callers, request: Request<Body>| {
            let dispatcher = Dispatcher {
                callers,
                ..dispatcher()
            };
            let connection = Connection::alone();
            Arc::new(dispatcher).handle(request, connection).await
        };
        let call = |method: &str| {
            let request = Request::post(method).header(CONTENT_TYPE, "application/grpc-web+proto");
            request.body(Body::empty()).unwrap()
        };
        let read = "/cairn.v1.LedgerService/GetGenesis";
        for (method, code) in [
            (read, Code::Unimplemented),
            (
                "/cairn.v1.AdminService/GetNodeStatus",
                Code::PermissionDenied,
            ),
        ] {
            let answer = send(Callers::Public, call(method)).await;
            let kind = &answer.headers()[CONTENT_TYPE];
            assert_eq!(kind, "application/grpc-web+proto");
            assert_eq!(answer.headers()["access-control-allow-origin"], "*");
            let status = Status::from_header_map(answer.headers()).unwrap();
            assert_eq!(status.code(), code);
        }
        let may = Request::options(read).header("access-control-request-method", "POST");
        let may = send(Callers::Public, may.body(Body::empty()).unwrap()).await;
        assert_eq!(may.headers()["access-control-allow-origin"], "*");
        for others in [Callers::Offices, Callers::Auditors, Callers::Operator] {
            let answer = send(others, call(read)).await;
            let allowed = answer.headers().get("access-control-allow-origin");
            assert_eq!(allowed, None, "{others:?}");
        }
    }

    #[tokio::test]
    async fn where_a_turn_takes_too_long_calls_are_rejected_and_entries_are_taken() {
        let delay = SchedulingDelay::default();
        delay.0.set(i64::MAX);
        let here = tokio::runtime::Handle::current();
        let pools = WorkerPools {
            writes: here.clone(),
            exports: here,
        };
        let dispatcher = || dispatcher().with_pools(pools.clone(), delay.clone());
        let path = "/cairn.v1.LedgerService/GetGenesis";
        assert_eq!(reason_of(dispatcher(), path).await, "OVERLOADED");
        let path = "/cairn.v1.LedgerService/SubmitEntry";
        assert_eq!(reason_of(dispatcher(), path).await, "METHOD_UNKNOWN");
    }
}
