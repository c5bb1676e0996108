//! Accepts client connections and serves them until their end.
//!
//! One loop accepts connections for each listener, with or without TLS; HTTP/2 and HTTP/1.1 use the
//! same port. A new connection is accepted only after all existing ones were polled. So during a
//! surge, clients wait in the listen backlog, which costs nothing. Which connection is closed at
//! the limit is decided in `connections`, and answers come from `dispatch`.
//!
//! tonic's own server is not used: it cannot replace its TLS certificate while it runs, nor close
//! one connection in favour of another.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::mem;
use std::net::{IpAddr, Ipv4Addr};
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::FutureExt as _;
use hyper::body::Incoming;
use hyper::rt::Executor;
use hyper::service::service_fn;
use hyper::{Request, Version};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream, UnixListener, UnixStream};
use tokio::time::{Instant, sleep_until, timeout_at};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::dispatch::Dispatcher;
use super::http::https;
use super::limits::KNOWN_CALLS;
use super::limits::announcer::Announcer;
use super::limits::calls::{ConnectionCalls, ListenerCalls, MOST_CALLS};
use super::limits::connections::{Connection, ConnectionSlot, ConnectionSlots};
use crate::tls::ClientCertificates;

/// The time from accepting a connection to its first call, including TLS, HTTP/2's preface and the headers.
const FIRST_CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// Pause after a failed accept, most likely because no file descriptors are left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// HTTP/2 flow-control windows of a stream and of a connection. At a round trip of 100 ms they
/// allow 20 and 40 MBit/s.
const CALL_WINDOW: u32 = 256 << 10;
const CONNECTION_WINDOW: u32 = 512 << 10;
/// The maximum number of calls that one connection starts each time it is polled.
const CALLS_PER_TURN: usize = 4;
/// The maximum size of request headers. Our clients send a few hundred bytes.
const MAX_HEADERS: u32 = 16 << 10;
/// Limits of calls that a client cancels before they begin. The connection is closed above them.
/// Ordinary timeouts never reach them, but a reset attack does.
const PUBLIC_RESETS: u32 = 2 * MOST_CALLS;
const KNOWN_RESETS: u32 = 16 * KNOWN_CALLS;
/// How soon the connections of a client end after the operator has removed its certificate.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);
/// A connection that does not answer a ping is closed.
const KEEPALIVE: Duration = Duration::from_secs(30);

/// A source of connections: a TCP port or a Unix socket.
pub trait Acceptor: Send + 'static {
    /// One accepted connection.
    type Stream: AsyncRead + AsyncWrite + Send + Unpin + 'static;

    /// Accepts the next connection. Returns it with the peer's address and, on a Unix socket, the peer's user.
    fn next_connection(&self) -> impl Future<Output = io::Result<(Self::Stream, Caller)>> + Send;

    /// Further sockets of the same port, each for a thread of its own.
    fn take_other_sockets(&mut self) -> Vec<std::net::TcpListener> {
        Vec::new()
    }
}

/// The peer of a connection.
pub struct Caller {
    address: IpAddr,
    name: Option<String>,
}

impl Acceptor for TcpListener {
    type Stream = TcpStream;

    async fn next_connection(&self) -> io::Result<(TcpStream, Caller)> {
        let (stream, from) = self.accept().await?;
        // Disables Nagle's algorithm, because responses are small and clients wait for them. This
        // fails if the client has disconnected.
        let _ = stream.set_nodelay(true);
        let address = from.ip();
        Ok((
            stream,
            Caller {
                address,
                name: None,
            },
        ))
    }
}

impl Acceptor for UnixListener {
    type Stream = UnixStream;

    async fn next_connection(&self) -> io::Result<(UnixStream, Caller)> {
        let (stream, _) = self.accept().await?;
        let user = stream.peer_cred().map(|who| who.uid());
        let name = user.map_or("a user".to_owned(), |user| {
            format!("the operator (user {user})")
        });
        let address = Ipv4Addr::LOCALHOST.into();
        Ok((
            stream,
            Caller {
                address,
                name: Some(name),
            },
        ))
    }
}

/// The state and settings of one listener.
pub struct Listener {
    /// The open connections and their limits.
    pub slots: Arc<ConnectionSlots>,
    /// `None`: no encryption.
    pub tls: Option<TlsAcceptor>,
    /// The accepted client certificates, if the listener requires one.
    pub clients: Option<Arc<ClientCertificates>>,
    /// The limit of calls under way, if strangers may connect.
    pub public: Option<Arc<ListenerCalls>>,
    /// Handles the requests.
    pub dispatcher: Arc<Dispatcher>,
}

/// Serves connections from `acceptor` until `stop`, then drains the calls in progress.
pub async fn serve(acceptor: impl Acceptor, listener: Arc<Listener>, stop: CancellationToken) {
    let connections = TaskTracker::new();
    loop {
        let accepted = tokio::select! {
            accepted = acceptor.next_connection() => accepted,
            () = stop.cancelled() => break,
        };
        match accepted {
            Ok((stream, from)) => {
                // A connection that gets no slot is dropped, which closes it.
                if let Some(slot) = listener.slots.enter(from.address).await {
                    let is_local = from.address.to_canonical().is_loopback();
                    (slot.connection).set_private(is_local || listener.tls.is_some());
                    if let Some(name) = from.name {
                        slot.connection.set_caller(name);
                    }
                    let (listener, stop) = (listener.clone(), stop.clone());
                    connections.spawn(listener.connect(stream, slot, stop));
                }
            }
            Err(error) => {
                tracing::warn!(%error, "a connection could not be accepted");
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
        // Lets existing connections run before the next one is accepted.
        tokio::task::yield_now().await;
    }
    drop(acceptor);
    connections.close();
    connections.wait().await;
}

impl Listener {
    async fn connect<I>(self: Arc<Self>, stream: I, slot: ConnectionSlot, stop: CancellationToken)
    where
        I: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let connection = &slot.connection;
        let due = Instant::now() + FIRST_CALL_TIMEOUT;
        let serving = async {
            match &self.tls {
                None => self.serve_http(stream, connection, due, &stop).await,
                Some(tls) => match timeout_at(due, https::accept(tls, stream)).await {
                    Ok(Ok(Some(stream))) => {
                        let certificates = stream.get_ref().1.peer_certificates();
                        let certificate = certificates.and_then(|all| all.first()).cloned();
                        tokio::select! {
                            biased;
                            () = self.until_unlisted(certificate, connection) => {}
                            () = self.serve_http(stream, connection, due, &stop) => {}
                        }
                    }
                    Ok(Ok(None)) => tracing::debug!("redirected a browser to https://"),
                    Ok(Err(error)) => tracing::debug!(%error, "TLS handshake failed"),
                    Err(_) => tracing::debug!("TLS handshake timed out"),
                },
            }
        };
        tokio::select! {
            () = serving => {}
            () = connection.ended() => tracing::debug!("connection closed by a limit"),
        }
    }

    /// Names the caller after its certificate, and returns when that certificate is no longer listed.
    /// A replica's stream would otherwise never end.
    async fn until_unlisted(
        &self,
        certificate: Option<CertificateDer<'_>>,
        connection: &Connection,
    ) {
        let Some(clients) = &self.clients else {
            return std::future::pending().await;
        };
        let name = || clients.name_of(certificate.as_ref()?);
        if let Some(name) = name() {
            connection.set_caller(name);
        }
        while name().is_some() {
            tokio::time::sleep(RECHECK_INTERVAL).await;
        }
    }

    async fn serve_http<I>(
        &self,
        io: I,
        connection: &Connection,
        due: Instant,
        stop: &CancellationToken,
    ) where
        I: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let limit = self.public.clone().map(|listener| {
            let address = connection.limits().calls.clone();
            Arc::new(ConnectionCalls::new(address, listener))
        });
        let io = TokioIo::new(Announcer::new(io, limit.clone()));
        // This runs when a call arrives, so calls count while they wait for their turn.
        let answer = service_fn(|request: Request<Incoming>| {
            let is_http2 = request.version() == Version::HTTP_2;
            let admitted = match limit.as_ref().map(|limit| limit.admit()) {
                None => Ok((request, connection.clone())),
                Some(Ok(place)) => Ok((request, connection.with_place(place))),
                Some(Err(status)) => Err(self.dispatcher.rejection(&request, status)),
            };
            let dispatcher = self.dispatcher.clone();
            async move {
                if is_http2 {
                    pause_once().await;
                }
                Ok::<_, Infallible>(match admitted {
                    // Allocated only now: thousands of waiting calls would fill the processor's caches.
                    Ok((request, call)) => Box::pin(dispatcher.handle(request, call)).await,
                    Err(rejection) => rejection,
                })
            }
        });
        let (max_calls, resets) = match self.public {
            Some(_) => (MOST_CALLS, PUBLIC_RESETS),
            None => (KNOWN_CALLS, KNOWN_RESETS),
        };
        let calls = PendingCalls::new(max_calls);
        let http = Self::http(calls.clone(), max_calls, resets);
        let mut serving = pin!(http.serve_connection(io, answer));
        let mut first_call_deadline = pin!(sleep_until(due));
        let (mut waiting, mut stopping) = (true, false);
        loop {
            tokio::select! {
                ended = poll_fn(|cx| calls.turn(serving.as_mut(), cx)) => {
                    if let Err(error) = ended {
                        tracing::debug!(error, "a client's connection ended");
                    }
                    return;
                }
                () = first_call_deadline.as_mut(), if waiting => {
                    if !connection.was_used() {
                        return;
                    }
                    waiting = false;
                }
                () = stop.cancelled(), if !stopping => {
                    serving.as_mut().graceful_shutdown();
                    stopping = true;
                }
            }
        }
    }

    fn http(calls: PendingCalls, max_calls: u32, resets: u32) -> auto::Builder<PendingCalls> {
        let mut http = auto::Builder::new(calls);
        http.http2()
            .timer(TokioTimer::new())
            .initial_stream_window_size(CALL_WINDOW)
            .initial_connection_window_size(CONNECTION_WINDOW)
            .max_concurrent_streams(max_calls)
            .max_header_list_size(MAX_HEADERS)
            .max_pending_accept_reset_streams(resets as usize)
            .keep_alive_interval(KEEPALIVE);
        http.http1()
            .timer(TokioTimer::new())
            .max_buf_size(MAX_HEADERS as usize)
            .header_read_timeout(FIRST_CALL_TIMEOUT);
        http
    }
}

/// hyper notices that a client has cancelled a call only while the call waits. So each call begins with this pause, and
/// a node under overload spends no time on responses that nobody waits for.
async fn pause_once() {
    let mut has_paused = false;
    poll_fn(|cx| {
        if mem::replace(&mut has_paused, true) {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

/// A call that begins with [`pause_once`]. If it ends in that pause, its client has cancelled it.
type Call = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Calls that were read on one connection and have not begun.
#[derive(Clone)]
struct PendingCalls {
    calls: Arc<Mutex<VecDeque<Call>>>,
    /// Maximum number of queued calls. Without it, a client that resets streams could grow the queue.
    max: usize,
}

impl<F> Executor<F> for PendingCalls
where
    F: Future<Output = ()> + Send + 'static,
{
    fn execute(&self, call: F) {
        self.lock().push_back(Box::pin(call));
    }
}

impl PendingCalls {
    fn new(max: u32) -> Self {
        Self {
            calls: Arc::default(),
            max: max as usize,
        }
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<Call>> {
        self.calls.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// One turn of a connection: reads requests, begins a few calls, and writes their answers
    /// together. Calls that must wait become separate tasks, and the rest waits for the next turn.
    /// So a client with a single call, such as a gate, waits only for a few calls of each other
    /// connection.
    fn turn<T>(
        &self,
        mut connection: Pin<&mut impl Future<Output = T>>,
        cx: &mut Context<'_>,
    ) -> Poll<T> {
        let read = connection.as_mut().poll(cx);
        if read.is_ready() || self.lock().is_empty() {
            return read;
        }
        let calls: Vec<Call> = {
            let mut pending = self.lock();
            let beyond = pending.len().saturating_sub(self.max);
            let is_wanted = |mut call: Call| (&mut call).now_or_never().is_none().then_some(call);
            let wanted = std::iter::from_fn(|| pending.pop_front()).filter_map(is_wanted);
            wanted.take(CALLS_PER_TURN.max(beyond)).collect()
        };
        for mut call in calls {
            if (&mut call).now_or_never().is_none() {
                tokio::spawn(call);
            }
        }
        let written = connection.poll(cx);
        if !self.lock().is_empty() {
            cx.waker().wake_by_ref();
        }
        written
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use axum::routing::get;
    use futures::future::join_all;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream};
    use tokio::sync::Barrier;
    use tonic::service::Routes;
    use tonic::transport::Endpoint;
    use tower::ServiceExt as _;

    use super::*;
    use crate::api::Callers;

    fn public(pages: axum::Router) -> Arc<Listener> {
        let dispatcher = Dispatcher::new(Callers::Public, Routes::default(), pages, Arc::default());
        Arc::new(Listener {
            slots: Arc::default(),
            tls: None,
            clients: None,
            public: Some(Arc::new(ListenerCalls::new(
                Default::default(),
                Default::default(),
            ))),
            dispatcher: Arc::new(dispatcher),
        })
    }

    #[tokio::test]
    async fn one_connection_has_a_hundred_calls_under_way() {
        let all_there = Arc::new(Barrier::new(100));
        let page = get(move || async move { all_there.wait().await.is_leader().to_string() });
        let socket = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", socket.local_addr().unwrap());
        let listener = public(axum::Router::new().route("/", page));
        tokio::spawn(serve(socket, listener, CancellationToken::new()));
        let channel = Endpoint::from_shared(url).unwrap().connect().await.unwrap();
        let call = |_| {
            let request = Request::get("/").body(tonic::body::Body::empty());
            channel.clone().oneshot(request.unwrap())
        };
        let answers = tokio::time::timeout(Duration::from_secs(60), join_all((0..100).map(call)));
        for answer in answers.await.unwrap() {
            assert_eq!(answer.unwrap().status(), 200);
        }
    }

    /// Reads up to the next number of calls that the node allows, and acknowledges it.
    async fn announced(client: &mut DuplexStream) -> u32 {
        loop {
            let mut head = [0; 9];
            client.read_exact(&mut head).await.unwrap();
            let mut payload = vec![0; usize::from(head[2])];
            client.read_exact(&mut payload).await.unwrap();
            assert_ne!(head[3], 7, "the node has closed the connection");
            let mut settings = payload.chunks(6).filter(|_| head[3] == 4);
            if let Some(calls) = settings.find_map(|it| it.strip_prefix(&[0, 3])) {
                let ack = [0, 0, 0, 4, 1, 0, 0, 0, 0];
                client.write_all(&ack).await.unwrap();
                return u32::from_be_bytes(calls.try_into().unwrap());
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_is_told_when_its_calls_are_limited_and_when_that_ends() {
        let listener = public(axum::Router::new());
        let slot = listener.slots.enter(Ipv4Addr::LOCALHOST.into());
        let slot = slot.await.unwrap();
        slot.connection.mark_used();
        let address = slot.connection.limits().calls.clone();
        let neighbour = ConnectionCalls::new(address, listener.public.clone().unwrap());
        let held: Vec<_> = std::iter::from_fn(|| neighbour.admit().ok()).collect();

        let (mut client, stream) = tokio::io::duplex(1 << 10);
        tokio::spawn(listener.connect(stream, slot, CancellationToken::new()));
        let preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
        client.write_all(preface).await.unwrap();
        assert_eq!(announced(&mut client).await, 128);
        assert_eq!(announced(&mut client).await, 4);
        drop(held);
        for expected in [8, 16, 32, 64, 128] {
            assert_eq!(announced(&mut client).await, expected);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn no_announcement_cuts_into_a_large_answer() {
        const SIZE: usize = 60_000;
        let listener = public(axum::Router::new().route("/", get(async || vec![b'x'; SIZE])));
        let slot = listener
            .slots
            .enter(Ipv4Addr::LOCALHOST.into())
            .await
            .unwrap();
        let address = slot.connection.limits().calls.clone();
        let neighbour = ConnectionCalls::new(address, listener.public.clone().unwrap());
        let (client, stream) = tokio::io::duplex(29);
        tokio::spawn(listener.connect(stream, slot, CancellationToken::new()));
        // The limit falls and rises while a frame is half written.
        let (near, far) = tokio::io::duplex(1 << 10);
        tokio::spawn(async move {
            let ((mut from_node, mut to_node), (mut from_client, mut to_client)) =
                (tokio::io::split(client), tokio::io::split(far));
            tokio::spawn(async move { tokio::io::copy(&mut from_client, &mut to_node).await });
            for count in 1_u32.. {
                to_client.write_u8(from_node.read_u8().await?).await?;
                if count.is_multiple_of(70_000) {
                    let _held = Vec::from_iter(std::iter::from_fn(|| neighbour.admit().ok()));
                    assert_eq!(neighbour.allowed(), 4);
                } else if count.is_multiple_of(5_000) {
                    tokio::time::sleep(Duration::from_millis(500)).await;
                }
            }
            std::io::Result::Ok(())
        });
        let (mut calls, connection) = h2::client::handshake(near).await.unwrap();
        tokio::spawn(connection);
        let mut limits = std::collections::BTreeSet::new();
        for _ in 0..4 {
            let request = Request::get("http://node/").body(()).unwrap();
            let (answer, _) = calls.send_request(request, true).unwrap();
            let (mut body, mut received) = (answer.await.unwrap().into_body(), Vec::new());
            while let Some(part) = body.data().await.transpose().unwrap() {
                body.flow_control().release_capacity(part.len()).unwrap();
                received.extend(part);
                limits.insert(calls.current_max_send_streams());
            }
            assert!(received == [b'x'; SIZE]);
        }
        assert!(limits.len() > 2, "{limits:?}");
    }

    #[tokio::test]
    async fn calls_that_were_cancelled_while_they_waited_are_not_served() {
        let served = Arc::new(Mutex::new(0));
        let counter = served.clone();
        let page = get(move || async move { *counter.lock().unwrap() += 1 });
        let listener = public(axum::Router::new().route("/", page));
        let slot = listener.slots.enter(Ipv4Addr::LOCALHOST.into());
        let slot = slot.await.unwrap();
        let (mut client, stream) = tokio::io::duplex(1 << 16);
        // Twenty requests for the page, and RST_STREAM for all but the last two.
        let mut frames = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0".to_vec();
        for id in (1..40).step_by(2) {
            frames.extend([0, 0, 6, 1, 5, 0, 0, 0, id, 0x82, 0x86, 0x84, 1, 1, b'a']);
        }
        for id in (1..36).step_by(2) {
            frames.extend([0, 0, 4, 3, 0, 0, 0, 0, id, 0, 0, 0, 8]);
        }
        client.write_all(&frames).await.unwrap();
        tokio::spawn(listener.connect(stream, slot, CancellationToken::new()));
        let mut head = [0; 9];
        while head[8] != 39 {
            client.read_exact(&mut head).await.unwrap();
            let mut payload = vec![0; usize::from(head[2])];
            client.read_exact(&mut payload).await.unwrap();
        }
        assert_eq!(*served.lock().unwrap(), 2);
    }

    #[tokio::test]
    async fn a_single_call_comes_before_the_many_of_another_connection() {
        let began = Arc::new(Mutex::new(Vec::new()));
        let connection = |name: &'static str, calls: usize| {
            let (pending, began) = (PendingCalls::new(16), began.clone());
            for _ in 0..calls {
                let began = began.clone();
                pending.execute(async move {
                    pause_once().await;
                    began.lock().unwrap().push(name);
                });
            }
            let all = async move {
                while began.lock().unwrap().len() < 17 {
                    tokio::task::yield_now().await;
                }
            };
            tokio::spawn(async move {
                let mut all = pin!(all);
                poll_fn(|cx| pending.turn(all.as_mut(), cx)).await;
            })
        };
        let (busy, idle) = (connection("busy", 16), connection("idle", 1));
        busy.await.unwrap();
        idle.await.unwrap();
        let began = began.lock().unwrap();
        let place = began.iter().position(|name| *name == "idle");
        assert_eq!(place, Some(CALLS_PER_TURN), "{began:?}");
    }
}
