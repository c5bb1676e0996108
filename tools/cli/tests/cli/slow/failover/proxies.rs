//! The ways in which a proxy answers instead of a node. `clients/tests/test_proxies.py` runs real proxies.

use std::convert::Infallible;
use std::io::{Read as _, Write as _};
use std::net::Ipv4Addr;

use bytes::Bytes;
use http_body_util::Full;
use hyper::server::conn::http2;
use hyper::{Response, StatusCode};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;

use super::{Moments, error_of, words};
use crate::command::{cairn, json};
use crate::fake::dead_url;

const PAGE: &str = "<html><body>An error occurred.</body></html>";

/// A server of HTTP/2 that gives the same answer to everything.
fn answering(runtime: &Runtime, status: u16, body: &'static str) -> String {
    let listener = runtime
        .block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)))
        .unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let answer = hyper::service::service_fn(move |_| async move {
        let answer = Response::builder()
            .status(status)
            .header("content-type", "text/html");
        Ok::<_, Infallible>(answer.body(Full::new(Bytes::from(body))).unwrap())
    });
    runtime.spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let server = http2::Builder::new(TokioExecutor::new());
            tokio::spawn(server.serve_connection(TokioIo::new(client), answer));
        }
    });
    url
}

/// A server that answers each connection with these bytes.
fn sending(bytes: &'static str) -> String {
    let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            std::thread::spawn(move || {
                let _ = client.read(&mut [0; 1024]);
                let _ = client.write_all(bytes.as_bytes());
                let _ = client.read_to_end(&mut Vec::new());
            });
        }
    });
    url
}

/// The next node must be asked. Returns the message without one, and whether a retry may help.
fn failure_at(ledger: &Moments, proxy: &str) -> (String, bool) {
    let healthy = ledger.healthy();
    let listed = json(&words(&ledger.line("entry list", &[proxy, &healthy.url])));
    assert_eq!(listed.as_array().unwrap().len(), 3);
    let error = error_of(&ledger.line("checkpoint show --timeout 3", &[proxy]), 1);
    let message = error["message"].as_str().unwrap().to_owned();
    assert!(
        message.contains(proxy) && !message.contains("TLS") && !message.contains("compression"),
        "{message}"
    );
    (message, error["retryable"] == true)
}

#[test]
fn an_answer_that_is_not_grpc_is_judged_by_its_http_status() {
    let (ledger, runtime) = (Moments::new(), Runtime::new().unwrap());
    let passing = [429, 500, 502, 503, 504];
    let check = |status: u16| {
        let ledger = Moments::new();
        for body in [PAGE, ""] {
            let (message, is_retryable) = failure_at(&ledger, &answering(&runtime, status, body));
            let named = format!("HTTP status {}", StatusCode::from_u16(status).unwrap());
            assert!(message.contains(&named), "{message}");
            assert_eq!(is_retryable, passing.contains(&status), "{message}");
        }
    };
    // Each of those that may pass is tried until the timeout.
    std::thread::scope(|scope| {
        for status in passing {
            scope.spawn(move || check(status));
        }
        [301, 400, 401, 403, 404].into_iter().for_each(check);
    });
    for body in [PAGE, "ok", ""] {
        let (message, _) = failure_at(&ledger, &answering(&runtime, 200, body));
        assert!(
            message.contains("not as a node") || message.contains("not gRPC"),
            "{message}"
        );
    }
}

#[test]
fn a_server_of_another_protocol_is_not_said_to_use_tls() {
    let ledger = Moments::new();
    let (message, is_retryable) = failure_at(&ledger, &sending("HTTP/1.1 400 Bad Request\r\n\r\n"));
    assert!(
        message.contains("400 Bad Request of HTTP/1") && !is_retryable,
        "{message}"
    );
    let (message, is_retryable) = failure_at(&ledger, &sending("HTTP/1.1 503 Busy\r\n\r\n"));
    assert!(
        message.contains("HTTP status 503") && is_retryable,
        "{message}"
    );
    failure_at(&ledger, &sending("SSH-2.0-OpenSSH\r\n"));
}

#[test]
fn a_connection_to_a_node_ignores_the_variables_for_proxies() {
    let ledger = Moments::new();
    let node = ledger.healthy();
    // This address leads to the same node, but is not exempt from proxies, as loopback is.
    let url = node.url.replace("127.0.0.1", "0.0.0.0");
    cairn(&words(&ledger.line("checkpoint show", &[&url])))
        .envs(["http_proxy", "https_proxy", "all_proxy"].map(|name| (name, dead_url())))
        .env_remove("no_proxy")
        .env_remove("NO_PROXY")
        .assert()
        .success();
}
