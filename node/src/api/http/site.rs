//! Serves the page for browsers as static files.
//!
//! The files are read once at the start, so requests never access the disk, and a path cannot lead
//! to other files. They were compressed when the page was built. Each page contains its own policy
//! for scripts, which also applies on other servers; headers that a page cannot contain are added
//! here. All visitors share the same bytes, sent in small parts. They do not count as large
//! answers, so many phones behind one address can load the page at once. What the page does is in
//! `web/`.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::io;
use std::path::Path;
use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::http::header::{
    ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_SECURITY_POLICY,
    CONTENT_TYPE, ETAG, IF_NONE_MATCH, REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use bytes::Bytes;
use cairn_files::own_file;
use cairn_ledger::hash::{self, Hash};

use crate::api::limits::response_budget::SMALL;

/// The file that is served at `/`.
const INDEX: &str = "index.html";
/// The `#` of a link to the page after a program has encoded it. The page restores the link.
const ENCODED_HASH: &str = "%23";
/// The file from which the page reads the chain id and the addresses of nodes.
const NODES: &str = "nodes.json";
/// The largest file: the page has some 300 kB.
const MAX_FILE: u64 = 4 << 20;
/// Kinds of files that are served.
const KINDS: [(&str, &str); 5] = [
    ("html", "text/html; charset=utf-8"),
    ("js", "text/javascript; charset=utf-8"),
    ("json", "application/json"),
    ("webmanifest", "application/manifest+json"),
    ("svg", "image/svg+xml"),
];
/// Values of `Accept-Encoding` and their file suffixes, with the best compression first.
const ENCODINGS: [(&str, &str); 2] = [("br", ".br"), ("gzip", ".gz")];
const HEADERS: [(HeaderName, &str); 5] = [
    // Browsers revalidate on each visit, and get 304 if nothing changed.
    (CACHE_CONTROL, "no-cache"),
    (VARY, "accept-encoding"),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (REFERRER_POLICY, "no-referrer"),
    // Prevents other pages from showing this one in a frame (clickjacking).
    (CONTENT_SECURITY_POLICY, "frame-ancestors 'none'"),
];

/// The files, by their names.
#[derive(Debug, Default)]
pub struct Site(BTreeMap<String, File>);

#[derive(Debug)]
struct File {
    kind: &'static str,
    tag: HeaderValue,
    plain: Bytes,
    /// By the encoding's name.
    compressed: Vec<(&'static str, Bytes)>,
}

impl Site {
    /// Reads the page in `folder`. The site is empty if there is none. `nodes` are the addresses of the
    /// ledger's other nodes.
    pub fn read(folder: &Path, chain_id: &Hash, nodes: &[String]) -> io::Result<Site> {
        let mut files = BTreeMap::new();
        if !folder.join(INDEX).is_file() {
            return Ok(Site::default());
        }
        for entry in std::fs::read_dir(folder)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let end = name.rsplit('.').next().unwrap_or_default();
            let kind = KINDS.iter().find(|(known, _)| *known == end);
            if let Some((_, kind)) = kind
                && entry.metadata()?.len() <= MAX_FILE
            {
                let path = entry.path();
                let mut compressed = Vec::new();
                for (encoding, end) in ENCODINGS {
                    let beside = folder.join(format!("{name}{end}"));
                    if beside.is_file() {
                        compressed.push((encoding, own_file::read(beside)?.into()));
                    }
                }
                files.insert(name, File::new(kind, own_file::read(path)?, compressed));
            }
        }
        // The empty address stands for the page's own origin.
        let own = String::new();
        let nodes: Vec<&String> = std::iter::once(&own).chain(nodes).collect();
        let known = serde_json::json!({"chain_id": chain_id.to_string(), "nodes": nodes});
        let known = File::new("application/json", known.to_string().into(), Vec::new());
        files.insert(NODES.to_owned(), known);
        Ok(Site(files))
    }

    /// Whether there is a page.
    pub fn exists(&self) -> bool {
        !self.0.is_empty()
    }
}

impl File {
    fn new(kind: &'static str, plain: Vec<u8>, compressed: Vec<(&'static str, Bytes)>) -> File {
        let tag = format!("\"{}\"", hash::plain(&plain));
        File {
            kind,
            // Hex digits between quotes.
            tag: HeaderValue::from_str(&tag).unwrap_or(HeaderValue::from_static("\"\"")),
            plain: plain.into(),
            compressed,
        }
    }

    /// Whether the browser's cached copy has this ETag. Proxies that compress a file make its tag a weak one,
    /// `W/"…"`.
    fn is_known(&self, request_headers: &HeaderMap) -> bool {
        let mut known = listed(request_headers, &IF_NONE_MATCH);
        known.any(|tag| tag == "*" || tag.strip_prefix("W/").unwrap_or(tag) == self.tag)
    }

    fn answer(&self, request_headers: &HeaderMap) -> Response {
        let tag = [(ETAG, self.tag.clone())];
        if self.is_known(request_headers) {
            return (StatusCode::NOT_MODIFIED, HEADERS, tag).into_response();
        }
        let reads = |name: &str| listed(request_headers, &ACCEPT_ENCODING).any(|one| one == name);
        let compressed = self.compressed.iter().find(|(name, _)| reads(name));
        let kind = [(CONTENT_TYPE, self.kind)];
        match compressed {
            Some((name, bytes)) => {
                let encoding = [(CONTENT_ENCODING, *name)];
                (HEADERS, tag, kind, encoding, chunked_body(bytes)).into_response()
            }
            None => (HEADERS, tag, kind, chunked_body(&self.plain)).into_response(),
        }
    }
}

/// The elements of a header that is a list.
fn listed<'a>(request_headers: &'a HeaderMap, name: &HeaderName) -> impl Iterator<Item = &'a str> {
    let lines = request_headers.get_all(name).into_iter();
    let lines = lines.filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).map(str::trim)
}

/// A body that sends the bytes in chunks, without copying them.
fn chunked_body(bytes: &Bytes) -> impl IntoResponse + use<> {
    let (bytes, length) = (bytes.clone(), bytes.len());
    let all = (0..length).step_by(SMALL).map(move |from| {
        let piece = bytes.slice(from..length.min(from + SMALL));
        Ok::<_, Infallible>(piece)
    });
    let length = [(CONTENT_LENGTH, length.to_string())];
    (length, Body::from_stream(futures::stream::iter(all)))
}

/// The pages of `site`.
pub fn routes(site: Arc<Site>) -> Router {
    let mut routes = Router::new();
    for name in site.0.keys() {
        routes = routes.route(&format!("/{name}"), get(file));
    }
    if site.exists() {
        routes = routes.route("/", get(file));
        routes = routes.route(&format!("/{ENCODED_HASH}/{{*rest}}"), get(file));
    }
    routes.with_state(site)
}

async fn file(State(site): State<Arc<Site>>, at: Uri, request_headers: HeaderMap) -> Response {
    let name = match at.path().trim_start_matches('/') {
        "" => INDEX,
        name if name.starts_with(ENCODED_HASH) => INDEX,
        name => name,
    };
    match site.0.get(name) {
        Some(file) => file.answer(&request_headers),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use axum::http::Request;
    use http_body_util::BodyExt as _;
    use tower::Service as _;

    use super::*;

    async fn fetch(site: &Arc<Site>, path: &str, headers: &[(HeaderName, &str)]) -> Response {
        let mut request = Request::get(path);
        for (name, value) in headers {
            request = request.header(name, *value);
        }
        let request = request.body(Body::empty()).unwrap();
        routes(site.clone()).call(request).await.unwrap()
    }

    #[tokio::test]
    async fn a_page_is_served_as_the_browser_reads_it_and_nothing_else_is() {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text);
        for (name, text) in [
            (INDEX, "page"),
            ("index.html.br", "p"),
            ("node.key", "secret"),
        ] {
            write(name, text).unwrap();
        }
        let nodes = ["https://two.example".to_owned()];
        let site = Arc::new(Site::read(folder.path(), &Hash::ZERO, &nodes).unwrap());
        let body = async |answer: Response| {
            let body = axum::body::to_bytes(answer.into_body(), 1_000).await;
            String::from_utf8(body.unwrap().to_vec()).unwrap()
        };
        let plain = fetch(&site, "/", &[(ACCEPT_ENCODING, "gzip")]).await;
        let tag = plain.headers()[ETAG].to_str().unwrap().to_owned();
        assert_eq!(body(plain).await, "page");
        let small = fetch(&site, "/", &[(ACCEPT_ENCODING, "gzip, br")]).await;
        assert_eq!(small.headers()[CONTENT_ENCODING], "br");
        assert_eq!(body(small).await, "p");
        for (known, status) in [
            (tag.clone(), StatusCode::NOT_MODIFIED),
            (format!("\"other\", W/{tag}"), StatusCode::NOT_MODIFIED),
            ("*".to_owned(), StatusCode::NOT_MODIFIED),
            ("\"other\"".to_owned(), StatusCode::OK),
        ] {
            let again = fetch(&site, "/", &[(IF_NONE_MATCH, &known)]).await;
            assert_eq!(again.status(), status, "{known}");
        }
        let changed = fetch(&site, "/%23/receipt/abc", &[]).await;
        assert_eq!(body(changed).await, "page");
        for path in ["/node.key", "/index.html.br", "/../node.key", "/other"] {
            let answer = fetch(&site, path, &[]).await;
            assert_eq!(answer.status(), StatusCode::NOT_FOUND, "{path}");
        }
        assert!(
            body(fetch(&site, "/nodes.json", &[]).await)
                .await
                .contains("two.example")
        );
    }

    #[tokio::test]
    async fn the_page_leaves_in_pieces_that_count_against_nobody() {
        let folder = tempfile::tempdir().unwrap();
        let whole: Vec<u8> = (0..20_001_u32).map(|at| at as u8).collect();
        std::fs::write(folder.path().join(INDEX), &whole).unwrap();
        let site = Arc::new(Site::read(folder.path(), &Hash::ZERO, &[]).unwrap());
        let answer = fetch(&site, "/", &[]).await;
        assert_eq!(answer.headers()[CONTENT_LENGTH], "20001");
        let (mut body, mut read) = (answer.into_body(), Vec::new());
        while let Some(frame) = body.frame().await {
            let piece = frame.unwrap().into_data().unwrap();
            assert!(piece.len() <= SMALL);
            read.extend(piece);
        }
        assert_eq!(read, whole);
    }

    #[test]
    fn without_a_folder_there_is_no_page() {
        let folder = tempfile::tempdir().unwrap();
        let site = Site::read(&folder.path().join("none"), &Hash::ZERO, &[]).unwrap();
        assert!(!site.exists());
    }
}
