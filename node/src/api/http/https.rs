//! Accepts TLS, and sends browsers that ask without it to `https://`.
//!
//! A TLS server answers such a request with an alert, which no browser shows. The first byte tells a
//! browser's request from TLS. It also tells it from HTTP/2 without TLS, which still gets the alert:
//! clients of the ledger recognise it, and tell the user to use `https://`.

use std::convert::Infallible;
use std::future::ready;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll};

use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, HOST, HeaderValue, LOCATION};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, ReadBuf};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

/// The response body, for requests without a `Host` header and for people who read the response.
const ADVICE: &str = "请在网址开头写 https://\n\
                      This port needs TLS: write https:// at the beginning of the address.\n";

/// Accepts TLS. Returns `None` if a browser asked without TLS, after answering it.
pub async fn accept<I>(tls: &TlsAcceptor, io: I) -> io::Result<Option<TlsStream<Peeked<I>>>>
where
    I: AsyncRead + AsyncWrite + Unpin,
{
    let io = Peeked::read(io).await?;
    if io.is_browser() {
        redirect(io).await?;
        return Ok(None);
    }
    tls.accept(io).await.map(Some)
}

/// Answers one request.
async fn redirect(io: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
    let answer = service_fn(|request: Request<Incoming>| {
        let answer = to_https(&request);
        ready(Ok::<_, Infallible>(answer))
    });
    let mut http = http1::Builder::new();
    http.keep_alive(false);
    let answered = http.serve_connection(TokioIo::new(io), answer).await;
    answered.map_err(io::Error::other)
}

fn to_https<B>(request: &Request<B>) -> Response<String> {
    let host = request.headers().get(HOST);
    let host = host.and_then(|host| host.to_str().ok());
    let path = request.uri().path_and_query();
    let path = path.map_or("/", |path| path.as_str());
    let at = host.map(|host| format!("https://{host}{path}"));
    let at = at.and_then(|at| HeaderValue::from_str(&at).ok());

    let mut answer = Response::new(ADVICE.to_owned());
    let kind = HeaderValue::from_static("text/plain; charset=utf-8");
    answer.headers_mut().insert(CONTENT_TYPE, kind);
    *answer.status_mut() = match at {
        Some(at) => {
            answer.headers_mut().insert(LOCATION, at);
            StatusCode::TEMPORARY_REDIRECT
        }
        None => StatusCode::BAD_REQUEST,
    };
    answer
}

/// A connection whose first byte was peeked.
pub struct Peeked<I> {
    /// The byte, until it is read again.
    first: Option<u8>,
    io: I,
}

impl<I: AsyncRead + Unpin> Peeked<I> {
    async fn read(mut io: I) -> io::Result<Peeked<I>> {
        let first = Some(io.read_u8().await?);
        Ok(Peeked { first, io })
    }

    /// Whether this is the beginning of `GET` or `HEAD`. TLS begins with 22, and HTTP/2 with `PRI`.
    fn is_browser(&self) -> bool {
        matches!(self.first, Some(b'G' | b'H'))
    }
}

impl<I: AsyncRead + Unpin> AsyncRead for Peeked<I> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if buf.remaining() > 0
            && let Some(first) = self.first.take()
        {
            buf.put_slice(&[first]);
            return Poll::Ready(Ok(()));
        }
        Pin::new(&mut self.io).poll_read(cx, buf)
    }
}

impl<I: AsyncWrite + Unpin> AsyncWrite for Peeked<I> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.io.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use tokio::io::{AsyncWriteExt as _, duplex};

    use super::*;

    async fn answered(request: &str) -> String {
        let (mut browser, node) = duplex(4096);
        browser.write_all(request.as_bytes()).await.unwrap();
        let io = Peeked::read(node).await.unwrap();
        assert!(io.is_browser(), "{request}");
        redirect(io).await.unwrap();
        let mut text = String::new();
        browser.read_to_string(&mut text).await.unwrap();
        text
    }

    #[tokio::test]
    async fn a_browser_without_tls_is_sent_to_the_same_page_over_tls() {
        let page = "GET /%23/receipt/a?b=c HTTP/1.1\r\nhost: notary.example:7401\r\n\r\n";
        let text = answered(page).await;
        assert!(text.starts_with("HTTP/1.1 307 "), "{text}");
        let at = "location: https://notary.example:7401/%23/receipt/a?b=c\r\n";
        assert!(text.contains(at), "{text}");
        let text = answered("GET / HTTP/1.0\r\n\r\n").await;
        assert!(
            text.contains(" 400 ") && text.contains("write https://"),
            "{text}"
        );
    }

    #[tokio::test]
    async fn tls_and_http_2_are_passed_on_whole() {
        for begins in [&b"\x16\x03\x01\x02\x00"[..], b"PRI * HTTP/2.0\r\n"] {
            let mut io = Peeked::read(begins).await.unwrap();
            assert!(!io.is_browser());
            let mut whole = Vec::new();
            io.read_to_end(&mut whole).await.unwrap();
            assert_eq!(whole, begins);
        }
    }
}
