//! As much of S3 as a small backup needs: one bucket on loopback, with settings that a test chooses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;

pub const NAME: &str = "bucket";

/// The status and the body of a response.
pub type Reply = (u16, &'static str);

#[derive(Default)]
pub struct Bucket {
    pub objects: BTreeMap<String, Bytes>,
    /// The keys of the objects that cannot be read until they are written again.
    pub archived: BTreeSet<String>,
    pub versioning: Reply,
    pub lifecycle: Reply,
    pub version_id: Option<&'static str>,
}

/// Serves the bucket until the test ends, and returns its endpoint.
pub async fn serve(bucket: Arc<Mutex<Bucket>>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        loop {
            let (stream, _) = listener.accept().await.unwrap();
            let bucket = bucket.clone();
            let service = service_fn(move |request| respond(bucket.clone(), request));
            tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
        }
    });
    endpoint
}

async fn respond(
    bucket: Arc<Mutex<Bucket>>,
    request: Request<Incoming>,
) -> hyper::Result<Response<Full<Bytes>>> {
    let (head, body) = request.into_parts();
    let body = body.collect().await?.to_bytes();
    let query = head.uri.query().unwrap_or_default();
    let query = BTreeMap::from_iter(form_urlencoded::parse(query.as_bytes()));
    let key = head.uri.path()[1 + NAME.len()..].trim_start_matches('/');
    let mut bucket = bucket.lock().unwrap();
    let fixed = |(status, text): Reply| (status, Bytes::from(text));
    let (status, body) = match head.method.as_str() {
        "GET" if query.contains_key("versioning") => fixed(bucket.versioning),
        "GET" if query.contains_key("lifecycle") => fixed(bucket.lifecycle),
        "GET" if key.is_empty() => (200, bucket.list(&query["prefix"]).into()),
        "GET" if bucket.archived.contains(key) => {
            fixed((403, "<Error><Code>InvalidObjectState</Code></Error>"))
        }
        "GET" | "HEAD" => match bucket.objects.get(key) {
            Some(content) => (200, content.clone()),
            None => fixed((404, "")),
        },
        "PUT" => {
            bucket.archived.remove(key);
            bucket.objects.insert(key.to_owned(), body);
            fixed((200, ""))
        }
        "POST" if query.contains_key("delete") => (200, bucket.delete(&body).into()),
        method => panic!("{method} {}", head.uri),
    };
    let mut response = Response::builder()
        .status(status)
        .header("etag", "\"1\"")
        .header("content-length", body.len());
    if let Some(id) = bucket.version_id {
        response = response.header("x-amz-version-id", id);
    }
    Ok(response.body(Full::new(body)).unwrap())
}

impl Bucket {
    fn list(&self, prefix: &str) -> String {
        let entry = |(key, content): (&String, &Bytes)| {
            Some(match key.strip_prefix(prefix)?.split_once('/') {
                Some((directory, _)) => {
                    format!(
                        "<CommonPrefixes><Prefix>{prefix}{directory}/</Prefix></CommonPrefixes>"
                    )
                }
                None => format!(
                    "<Contents><Key>{key}</Key><Size>{}</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>",
                    content.len()
                ),
            })
        };
        let entries = BTreeSet::from_iter(self.objects.iter().filter_map(entry));
        format!(
            "<ListBucketResult>{}</ListBucketResult>",
            String::from_iter(entries)
        )
    }

    /// `object_store` deletes one key with each request.
    fn delete(&mut self, request: &[u8]) -> String {
        let (_, rest) = str::from_utf8(request)
            .unwrap()
            .split_once("<Key>")
            .unwrap();
        let (key, _) = rest.split_once("</Key>").unwrap();
        self.objects.remove(key);
        format!("<DeleteResult><Deleted><Key>{key}</Key></Deleted></DeleteResult>")
    }
}
