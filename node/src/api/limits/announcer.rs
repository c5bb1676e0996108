//! Tells an HTTP/2 client when the number of calls that it may make at once changes.
//!
//! A server may send `SETTINGS_MAX_CONCURRENT_STREAMS` at any time (RFC 9113, 5.1.2), but hyper sends
//! it only when a connection begins. So this layer below hyper sends the frame, and hides the client's
//! acknowledgement, which hyper would take for an error. hyper goes on enforcing its first number.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};

use super::calls::{ConnectionCalls, MOST_CALLS};

const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// A frame begins with its length in three bytes, its type, its flags, and its stream in four.
const FRAME_HEADER: usize = 9;
const TYPE_AT: usize = 3;
const SETTINGS: u8 = 4;
const ACK: u8 = 1;
/// A type that is not assigned. Such frames are ignored.
const IGNORED: u8 = 0xff;
/// A `SETTINGS` frame with `MAX_CONCURRENT_STREAMS`, up to its value.
const ANNOUNCEMENT: [u8; 11] = [0, 0, 6, SETTINGS, 0, 0, 0, 0, 0, 0, 3];
/// How often an idle connection looks whether its number has risen again.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A client's connection. It does not support vectored writes: HTTP/2 then copies answers of up to a
/// kilobyte into one buffer and writes them together.
pub struct Announcer<I> {
    io: I,
    /// `None`: the number never changes.
    calls: Option<Arc<ConnectionCalls>>,
    announced: u32,
    /// Whether reading has paused for the next announcement. Once is enough: a client that does not read could
    /// otherwise keep its connection polled for ever.
    has_paused: bool,
    /// The rest of an announcement.
    unsent: Vec<u8>,
    incoming: Incoming,
    recheck: Option<Pin<Box<Sleep>>>,
}

impl<I: AsyncWrite + Unpin> Announcer<I> {
    pub fn new(io: I, calls: Option<Arc<ConnectionCalls>>) -> Self {
        Self {
            io,
            calls,
            announced: MOST_CALLS,
            has_paused: false,
            unsent: Vec::new(),
            incoming: Incoming::default(),
            recheck: None,
        }
    }

    fn poll_unsent(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.unsent.is_empty() {
            let written = ready!(Pin::new(&mut self.io).poll_write(cx, &self.unsent))?;
            if written == 0 {
                return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
            }
            self.unsent.drain(..written);
        }
        Poll::Ready(Ok(()))
    }

    /// The number that the client should be told, if it can be told any.
    fn allowed(&self) -> Option<u32> {
        let calls = self.calls.as_ref().filter(|_| self.incoming.is_http2());
        calls.map(|calls| calls.allowed())
    }

    fn announce_change(&mut self, cx: &mut Context<'_>) {
        let Some(allowed) = self.allowed() else {
            return;
        };
        if allowed != self.announced {
            (self.announced, self.has_paused) = (allowed, false);
            self.unsent.extend(ANNOUNCEMENT);
            self.unsent.extend(allowed.to_be_bytes());
            self.incoming.to_hide += 1;
        }
        if allowed == MOST_CALLS {
            self.recheck = None;
            return;
        }
        let timer = || Box::pin(sleep(RECHECK_INTERVAL));
        let recheck = self.recheck.get_or_insert_with(timer);
        while recheck.as_mut().poll(cx).is_ready() {
            *recheck = timer();
        }
    }
}

impl<I: AsyncRead + AsyncWrite + Unpin> AsyncRead for Announcer<I> {
    /// A lower number is announced in a turn of its own. Such turns are short, so in a surge all clients learn it at
    /// once. After a round of ordinary turns, each of them would have sent a hundred calls that have to be rejected.
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if !self.has_paused && self.allowed().is_some_and(|calls| calls < self.announced) {
            self.has_paused = true;
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        let before = buf.filled().len();
        ready!(Pin::new(&mut self.io).poll_read(cx, buf))?;
        self.incoming.read(&mut buf.filled_mut()[before..]);
        Poll::Ready(Ok(()))
    }
}

impl<I: AsyncWrite + Unpin> AsyncWrite for Announcer<I> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.poll_unsent(cx))?;
        Pin::new(&mut self.io).poll_write(cx, buf)
    }

    /// hyper flushes whenever its connection is polled, and only between two frames.
    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.unsent.is_empty() {
            self.announce_change(cx);
        }
        ready!(self.poll_unsent(cx))?;
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}

/// Follows the frames that a client sends.
#[derive(Debug, Default)]
struct Incoming {
    /// The bytes of HTTP/2's preface that have arrived.
    preface: usize,
    is_http1: bool,
    /// The first frame has the client's own settings.
    is_after_first: bool,
    /// The bytes of the frame's header that have arrived.
    header: usize,
    /// The frame's length, and after its header the bytes that are still to come.
    length: usize,
    /// Acknowledgements that hyper does not expect. They are all alike, so any may be hidden.
    to_hide: usize,
}

impl Incoming {
    fn is_http2(&self) -> bool {
        self.preface == PREFACE.len()
    }

    /// Reads the next bytes, and changes the type of acknowledgements that are to be hidden.
    fn read(&mut self, mut bytes: &mut [u8]) {
        while !bytes.is_empty() && !self.is_http1 {
            let mut used = 1;
            if !self.is_http2() {
                self.is_http1 = bytes[0] != PREFACE[self.preface];
                self.preface += usize::from(!self.is_http1);
            } else if self.header < FRAME_HEADER {
                if self.header < TYPE_AT {
                    self.length = (self.length << 8) | usize::from(bytes[0]);
                } else if self.header == TYPE_AT && self.is_to_hide(bytes) {
                    bytes[0] = IGNORED;
                    self.to_hide -= 1;
                }
                self.header += 1;
            } else {
                used = self.length.min(bytes.len());
                self.length -= used;
            }
            if self.header == FRAME_HEADER && self.length == 0 {
                (self.header, self.is_after_first) = (0, true);
            }
            bytes = &mut bytes[used..];
        }
    }

    /// `bytes` begin with a frame's type. If its flags have not arrived, empty settings are taken for an
    /// acknowledgement: later ones have no other use.
    fn is_to_hide(&self, bytes: &[u8]) -> bool {
        let is_empty_settings = bytes[0] == SETTINGS && self.length == 0;
        let is_ack = bytes.get(1).is_none_or(|flags| flags & ACK != 0);
        self.to_hide > 0 && self.is_after_first && is_empty_settings && is_ack
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use futures::FutureExt as _;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;
    use crate::api::limits::calls::{ListenerCalls, Supply};

    #[tokio::test]
    async fn reading_pauses_once_for_a_lower_number() {
        let listener = Arc::new(ListenerCalls::new(Default::default(), Default::default()));
        let calls = Arc::new(ConnectionCalls::new(
            Arc::new(Supply::of_address()),
            listener,
        ));
        let (mut client, stream) = tokio::io::duplex(1 << 10);
        let mut node = Announcer::new(stream, Some(calls.clone()));
        client
            .write_all(&[PREFACE, &[0; 3]].concat())
            .await
            .unwrap();
        node.read_exact(&mut [0; PREFACE.len()]).await.unwrap();
        assert!(node.read_u8().now_or_never().is_some());

        let _held = Vec::from_iter(std::iter::from_fn(|| calls.admit().ok()));
        assert!(node.read_u8().now_or_never().is_none());
        assert!(node.read_u8().now_or_never().is_some());
        node.flush().await.unwrap();
        client
            .read_exact(&mut [0; ANNOUNCEMENT.len()])
            .await
            .unwrap();
        assert_eq!(client.read_u32().await.unwrap(), 4);
        assert!(node.read_u8().now_or_never().is_some());
    }

    #[test]
    fn only_an_unexpected_acknowledgement_is_changed_however_the_bytes_are_cut() {
        let settings = [0, 0, 0, SETTINGS, 0, 0, 0, 0, 0];
        let ack = [0, 0, 0, SETTINGS, ACK, 0, 0, 0, 0];
        let hidden = [0, 0, 0, IGNORED, ACK, 0, 0, 0, 0];
        // The data look like acknowledgements.
        let data = [&[0, 1, 14, 0, 0, 0, 0, 0, 1][..], &ack.repeat(30)].concat();
        let sent = [PREFACE, &settings, &data, &ack, &ack].concat();
        let expected = [PREFACE, &settings, &data, &hidden, &ack].concat();
        let http1 = [&b"POST / HTTP/1.1\r\n\r\n"[..], &sent].concat();
        for (sent, expected) in [(&sent, &expected), (&http1, &http1)] {
            for size in 1..=sent.len() {
                let mut incoming = Incoming {
                    to_hide: 1,
                    ..Incoming::default()
                };
                let mut bytes = sent.clone();
                bytes.chunks_mut(size).for_each(|part| incoming.read(part));
                assert_eq!(&bytes, expected, "in parts of {size}");
            }
        }
    }
}
