//! Adapter from a libp2p stream to tokio's read and write traits.
//!
//! Reads go through a small buffer. tokio_util's adapter would clear the whole buffer of the reader
//! before each read: for a frame of 4 MiB that arrives in parts of 16 KiB, half a gigabyte.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures::{AsyncRead as _, AsyncWrite as _};
use libp2p::Stream;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Larger than one Yamux frame.
const BUFFER_BYTES: usize = 32 << 10;

#[derive(Debug)]
pub struct StreamAdapter {
    stream: Stream,
    buffer: Box<[u8]>,
}

impl StreamAdapter {
    pub fn new(stream: Stream) -> StreamAdapter {
        StreamAdapter {
            stream,
            buffer: vec![0; BUFFER_BYTES].into(),
        }
    }
}

impl AsyncRead for StreamAdapter {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let len = buf.remaining().min(BUFFER_BYTES);
        let stream = Pin::new(&mut this.stream);
        let read = ready!(stream.poll_read(cx, &mut this.buffer[..len]))?;
        buf.put_slice(&this.buffer[..read]);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for StreamAdapter {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.get_mut().stream).poll_write(cx, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_close(cx)
    }
}
