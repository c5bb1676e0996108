//! Reads over HTTP/1.1 with JSON, as programs without a package do.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::ensure;
use bytes::Bytes;
use cairn_proto::http::Route;
use http_body_util::{BodyExt as _, Full};
use hyper::Request;
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use super::requests::Requests;

/// Each has one call under way, and an address of its own.
const CONNECTIONS: usize = 32;

type Connection = SendRequest<Full<Bytes>>;

/// The bytes of one answer. Fails if the node returns an error.
pub async fn size_of_answer(
    node: SocketAddr,
    requests: &Requests,
    route: &Route,
) -> anyhow::Result<usize> {
    call(&mut connect(node, 0).await?, requests, route, 0).await
}

/// The most answers a second. Fails if the node returns an error.
pub async fn rate(
    node: SocketAddr,
    requests: &Arc<Requests>,
    route: &'static Route,
    time: Duration,
) -> anyhow::Result<f64> {
    let (mut clients, until) = (JoinSet::new(), Instant::now() + time);
    for client in 0..CONNECTIONS {
        let requests = requests.clone();
        clients.spawn(async move {
            let (mut connection, mut answers) = (connect(node, client).await?, 0);
            loop {
                let number = (client as u64) << 48 | answers;
                match timeout_at(until, call(&mut connection, &requests, route, number)).await {
                    Ok(answer) => answer.map(|_| answers += 1)?,
                    Err(_) => return anyhow::Ok(answers),
                }
            }
        });
    }
    let answers: anyhow::Result<u64> = clients.join_all().await.into_iter().sum();
    Ok(answers? as f64 / time.as_secs_f64())
}

async fn connect(node: SocketAddr, client: usize) -> anyhow::Result<Connection> {
    let stream = cairn_load::connect(cairn_load::source(1, client), node).await?;
    let (connection, driver) = http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(driver);
    Ok(connection)
}

async fn call(
    connection: &mut Connection,
    requests: &Requests,
    route: &Route,
    number: u64,
) -> anyhow::Result<usize> {
    let mut fields = requests.fields(route, number);
    let text = |value: Value| value.as_str().map_or(value.to_string(), str::to_owned);
    let segments = route.path.split('/').map(|segment| {
        let names = segment.strip_prefix('{').unwrap_or_default();
        let field = names.split(['|', '}']).find_map(|name| fields.remove(name));
        field.map_or(segment.to_owned(), |field| text(field).replace('/', "%2F"))
    });
    let (mut target, mut body) = (Vec::from_iter(segments).join("/"), String::new());
    if route.verb == "GET" {
        let pair = |(name, value)| format!("{name}={}", text(value));
        target = format!(
            "{target}?{}",
            Vec::from_iter(fields.into_iter().map(pair)).join("&")
        );
    } else {
        body = Value::Object(fields).to_string();
    }
    let request = Request::builder().method(route.verb).uri(&target);
    let request = request.header("host", "localhost").body(body.into())?;
    connection.ready().await?;
    let (head, body) = connection.send_request(request).await?.into_parts();
    let body = body.collect().await?.to_bytes();
    ensure!(
        head.status.is_success(),
        "{target}: {}",
        String::from_utf8_lossy(&body)
    );
    Ok(body.len())
}
