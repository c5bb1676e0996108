//! Long-lived sessions: connections that go silent, slow calls, and closing.

use std::io::{BufRead as _, BufReader};
use std::net::Ipv4Addr;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_client::kv::{self, Event, WatchOptions};
use cairn_client::session::{self, Session};
use cairn_client::settings::Settings;
use cairn_client::streams::{self, Blocks, Checkpoints};
use futures::StreamExt as _;
use tokio::io::{copy, copy_bidirectional, sink};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio::sync::{Notify, watch};
use tonic::service::Routes;

use super::watching::{id, signed, write};
use super::*;

/// A proxy that can forget its open connections. It keeps them open, and discards what the client sends.
struct ForgetfulProxy {
    url: String,
    forget: watch::Sender<()>,
}

impl ForgetfulProxy {
    async fn start(node: &Node) -> ForgetfulProxy {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let proxy = ForgetfulProxy {
            url: format!("http://{}", listener.local_addr().unwrap()),
            forget: watch::Sender::new(()),
        };
        let address = node.url.replace("http://", "");
        let forget = proxy.forget.clone();
        tokio::spawn(async move {
            while let Ok((mut client, _)) = listener.accept().await {
                let mut forgotten = forget.subscribe();
                let mut node = TcpStream::connect(&address).await.unwrap();
                tokio::spawn(async move {
                    tokio::select! {
                        biased;
                        _ = forgotten.changed() => {}
                        _ = copy_bidirectional(&mut client, &mut node) => return,
                    }
                    let _ = copy(&mut client, &mut sink()).await;
                });
            }
        });
        proxy
    }

    fn forget(&self) {
        self.forget.send_replace(());
    }
}

async fn connect(node: &Node, urls: &[&str], timeout_s: u64) -> Session {
    let mut settings = Settings::new(node.ledger().chain.id, urls.iter().copied());
    settings.max_age = None;
    settings.timeout = Duration::from_secs(timeout_s);
    session::connect(&settings).await.unwrap()
}

async fn current_watch(session: &Session) -> kv::Watch {
    let mut watch = kv::watch(session, &id(HEALTH), WatchOptions::default())
        .await
        .unwrap();
    while !matches!(watch.next().await.unwrap().event, Event::Current { .. }) {}
    watch
}

async fn next_versions(watch: &mut kv::Watch) -> usize {
    loop {
        let event = watch.next().await.unwrap().event;
        if !matches!(event, Event::Current { .. }) {
            return event.versions().len();
        }
    }
}

/// A node beside `node` that passes each request's metadata to `before`, and waits for the result.
fn intercepted<F>(
    node: &Node,
    before: impl Fn(&hyper::HeaderMap) -> F + Clone + Send + Sync + 'static,
) -> Node
where
    F: Future<Output = ()> + Send + 'static,
{
    #[derive(Clone)]
    struct Interceptor<B>(Routes, B);

    impl<B, F, Body> tonic::codegen::Service<hyper::Request<Body>> for Interceptor<B>
    where
        B: Fn(&hyper::HeaderMap) -> F,
        F: Future<Output = ()> + Send + 'static,
        Body: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static,
        Body::Error: Into<tonic::codegen::StdError>,
    {
        type Response = hyper::Response<tonic::body::Body>;
        type Error = std::convert::Infallible;
        type Future = tonic::codegen::BoxFuture<Self::Response, Self::Error>;

        fn poll_ready(
            &mut self,
            _: &mut std::task::Context<'_>,
        ) -> std::task::Poll<Result<(), Self::Error>> {
            std::task::Poll::Ready(Ok(()))
        }

        fn call(&mut self, request: hyper::Request<Body>) -> Self::Future {
            let before = (self.1)(request.headers());
            let mut routes = self.0.clone();
            Box::pin(async move {
                before.await;
                routes.call(request).await
            })
        }
    }

    node.beside(1, |routes| {
        let router = Routes::default().into_axum_router();
        router.fallback_service(Interceptor(routes, before)).into()
    })
}

#[test]
fn every_request_leaves_the_age_to_the_client() {
    let node = Node::start(&Ledger::current());
    let ages = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&ages);
    let node = intercepted(&node, move |metadata| {
        seen.lock()
            .unwrap()
            .push(metadata.get("cairn-max-age").cloned());
        async {}
    });
    json(&node.args(&["kv", "list", "--author", &id(HEALTH).to_string()]));
    let mut ages = ages.lock().unwrap().clone();
    ages.dedup();
    assert_eq!(ages, [Some("any".parse().unwrap())]);
}

#[test]
fn watches_that_share_their_polls_all_see_the_sessions_own_write() {
    let node = Node::start(&Ledger::current());
    Runtime::new().unwrap().block_on(async {
        let session = connect(&node, &[&node.url], 60).await;
        let mut watches = Vec::new();
        for _ in 0..8 {
            watches.push(
                kv::watch(&session, &id(HEALTH), WatchOptions::default())
                    .await
                    .unwrap(),
            );
        }
        let mut first = watches.remove(0);
        assert_eq!(first.next().await.unwrap().event.key(), "current");
        let entry = node.change(|ledger| signed(ledger, HEALTH, &[HEALTH], &[(NAME, 1)]));
        session
            .submit(&entry, v1::WaitFor::Certified)
            .await
            .unwrap();
        for change in futures::future::join_all(watches.iter_mut().map(kv::Watch::next)).await {
            assert_eq!(change.unwrap().event.key(), "write");
        }
    });
}

#[test]
fn closing_a_watch_or_a_stream_ends_only_that_one() {
    let node = Node::start(&Ledger::current());
    node.hook(|_, _: v1::StreamBlocksRequest| Ok(futures::stream::pending().boxed()));
    Runtime::new().unwrap().block_on(async {
        let session = connect(&node, &[&node.url], u64::MAX).await;
        let mut closed = current_watch(&session).await;
        let mut other = current_watch(&session).await;
        let mut blocks = Blocks::new(&session, 0, 1);
        let closers = [closed.closer(), blocks.closer()];
        let close = async {
            let thread =
                std::thread::spawn(move || closers.iter().for_each(|closer| closer.close()));
            thread.join().unwrap();
        };
        let (change, block, ()) = tokio::join!(biased; closed.next(), blocks.next(), close);
        for failure in [
            change.unwrap_err(),
            block.unwrap_err(),
            closed.next().await.unwrap_err(),
        ] {
            assert_eq!(failure.cause_key(), "SESSION_CLOSED");
            assert!(!failure.is_retryable());
        }
        node.change(|ledger| write(ledger, &[("a", 1)]));
        assert_eq!(next_versions(&mut other).await, 1);
    });
}

#[test]
fn closing_a_session_ends_the_calls_that_wait_for_a_node() {
    let backend = Node::start(&Ledger::current());
    let (stall, is_stalled) = watch::channel(false);
    let arrived = Arc::new(Notify::new());
    let notify = Arc::clone(&arrived);
    let node = intercepted(&backend, move |_| {
        let is_stalled = *is_stalled.borrow();
        let notify = Arc::clone(&notify);
        async move {
            if is_stalled {
                notify.notify_one();
                std::future::pending().await
            }
        }
    });
    node.hook(|_, _: v1::StreamBlocksRequest| Ok(futures::stream::pending().boxed()));
    Runtime::new().unwrap().block_on(async {
        let session = connect(&node, &[&node.url], u64::MAX).await;
        let mut watch = current_watch(&session).await;
        let mut blocks = Blocks::new(&session, 0, 1);
        let read = async {
            while node.requests::<v1::StreamBlocksRequest>().is_empty() {
                tokio::task::yield_now().await;
            }
            stall.send_replace(true);
            kv::get(&session, &id(HEALTH), NAME).await
        };
        let close = async {
            arrived.notified().await;
            let clone = session.local();
            std::thread::spawn(move || clone.close()).join().unwrap();
        };
        let (block, value, change, ()) = tokio::join!(blocks.next(), read, watch.next(), close);
        let later = session.checkpoint().await;
        for failure in [
            block.unwrap_err(),
            value.unwrap_err(),
            change.unwrap_err(),
            later.unwrap_err(),
        ] {
            assert_eq!(failure.cause_key(), "SESSION_CLOSED", "{failure}");
        }
    });
}

#[test]
fn a_command_that_watches_ends_when_its_reader_has_gone() {
    let node = Node::start(&Ledger::current());
    node.renews();
    node.hook(|backend, _: v1::WatchCheckpointsRequest| {
        let checkpoint = Some(backend.ledger.checkpoint());
        let first = crate::fake::stream(vec![v1::WatchCheckpointsResponse { checkpoint }]);
        Ok(first.chain(futures::stream::pending()).boxed())
    });
    for line in [
        format!("kv watch --author {}", id(HEALTH)),
        "checkpoint watch".to_owned(),
    ] {
        let mut child = Command::new(env!("CARGO_BIN_EXE_cairn"))
            .env_clear()
            .args(node.args(&words(&line)))
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        // The command prints nothing more, so it cannot notice by a failed write.
        let mut reader = BufReader::new(child.stdout.take().unwrap());
        assert!(reader.read_line(&mut String::new()).unwrap() > 0);
        drop(reader);
        assert_eq!(child.wait().unwrap().code(), Some(141), "{line}");
    }
}

mod slow {
    use super::*;

    /// Long enough for a busy machine, and short enough for a test: a silent connection costs half of it.
    const TIMEOUT_S: u64 = 12;

    #[test]
    fn reads_writes_and_streams_continue_on_a_new_connection() {
        let node = Node::start(&Ledger::current());
        Runtime::new().unwrap().block_on(async {
            let proxy = ForgetfulProxy::start(&node).await;
            let session = connect(&node, &[&proxy.url], TIMEOUT_S).await;
            let mut watch = current_watch(&session).await;

            proxy.forget();
            let entry = node.change(|ledger| signed(ledger, HEALTH, &[HEALTH], &[(NAME, 1)]));
            session.submit(&entry, v1::WaitFor::Certified).await.unwrap();

            proxy.forget();
            let proven = kv::get(&session, &id(HEALTH), NAME).await.unwrap();
            assert_eq!(proven.name.latest().unwrap().state.version, 1);

            proxy.forget();
            assert_eq!(next_versions(&mut watch).await, 1);

            let mut checkpoints = Checkpoints::patient(&session);
            checkpoints.next().await.unwrap();
            proxy.forget();
            node.change(|ledger| write(ledger, &[(NAME, 2)]));
            while !matches!(checkpoints.next().await.unwrap(), streams::Event::New(new) if new.header().tree_size == 2) {}
        });
    }

    #[test]
    fn a_listing_gets_two_indexes_after_the_connections_to_all_nodes_were_forgotten() {
        let mut ledger = edition_10();
        write(&mut ledger, &[(NAME, 1)]);
        let nodes = [1, 2, 3].map(|member| Node::start(&ledger).of_member(member));
        Runtime::new().unwrap().block_on(async {
            let proxies = futures::future::join_all(nodes.iter().map(ForgetfulProxy::start)).await;
            let urls = Vec::from_iter(proxies.iter().map(|proxy| &proxy.url[..]));
            let session = connect(&nodes[0], &urls, TIMEOUT_S).await;
            for forgotten in [&proxies[..0], &proxies[1..], &proxies[..]] {
                forgotten.iter().for_each(ForgetfulProxy::forget);
                let listing = kv::list(&session, &id(HEALTH), Default::default(), &()).await;
                assert_eq!(listing.unwrap().rests_on, kv::RestsOn::TwoIndexes);
            }
        });
    }

    #[test]
    fn a_slow_call_keeps_its_connection() {
        let backend = Node::start(&Ledger::current());
        let (delay, next_delay) = watch::channel(Duration::ZERO);
        let node = intercepted(&backend, move |_| tokio::time::sleep(*next_delay.borrow()));
        Runtime::new().unwrap().block_on(async {
            let session = connect(&node, &[&node.url], TIMEOUT_S).await;
            // Too slow for a second attempt, and for a client that would give each attempt half of the time.
            delay.send_replace(Duration::from_secs(TIMEOUT_S / 2 + 1));
            session.checkpoint().await.unwrap();
        });
    }
}
