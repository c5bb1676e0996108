//! Simulates slow and cut links with proxies in this process, for kernels without `netem` and for runs without root.
//!
//! Bytes arrive in order and complete, but delayed. Packet loss is simulated by the rules in `net`.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

use crate::workload::rng::Rng;

/// Bytes that are read at once, and how many such chunks may be under way on a line.
const CHUNK: usize = 16 << 10;
const MAX_IN_FLIGHT: usize = 256;

/// All lines; they end with this.
#[derive(Debug, Default)]
pub struct Proxies {
    millis: Arc<AtomicU64>,
    jitter: Arc<AtomicU64>,
    /// The addresses of the lines that are cut.
    cut: watch::Sender<Vec<SocketAddr>>,
    lines: JoinSet<()>,
}

impl Proxies {
    /// Listens at `at` for connections that belong to `to`. Returns the address that it got.
    pub async fn line(
        &mut self,
        at: SocketAddr,
        to: SocketAddr,
        rng: Rng,
    ) -> anyhow::Result<SocketAddr> {
        let listener = TcpListener::bind(at).await;
        let listener = listener.with_context(|| format!("the proxy at {at}"))?;
        let address = listener.local_addr()?;
        let (millis, jitter) = (self.millis.clone(), self.jitter.clone());
        let cut = self.cut.subscribe();
        self.lines.spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((near, _)) = listener.accept().await {
                while connections.try_join_next().is_some() {}
                let pump = || Pump {
                    millis: millis.clone(),
                    jitter: jitter.clone(),
                    rng: rng.fork(),
                    line: address,
                    cut: cut.clone(),
                };
                let there = pump();
                let back = pump();
                connections.spawn(async move {
                    let Ok(far) = TcpStream::connect(to).await else {
                        return;
                    };
                    let (_, _) = (near.set_nodelay(true), far.set_nodelay(true));
                    let (near_in, near_out) = near.into_split();
                    let (far_in, far_out) = far.into_split();
                    // Either end that closes closes both.
                    tokio::select! {
                        () = there.run(near_in, far_out) => {}
                        () = back.run(far_in, near_out) => {}
                    }
                });
            }
        });
        Ok(address)
    }

    /// How long every chunk is under way from now on.
    pub fn delay(&self, millis: u64, jitter: u64) {
        self.millis.store(millis, Ordering::Relaxed);
        self.jitter.store(jitter, Ordering::Relaxed);
    }

    /// From now on, the lines at these addresses hold back all bytes, and the other lines deliver them.
    pub fn cut(&self, lines: Vec<SocketAddr>) {
        self.cut.send_replace(lines);
    }
}

/// One direction of one connection.
struct Pump {
    millis: Arc<AtomicU64>,
    jitter: Arc<AtomicU64>,
    rng: Rng,
    line: SocketAddr,
    cut: watch::Receiver<Vec<SocketAddr>>,
}

impl Pump {
    async fn run(mut self, mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin) {
        let (sender, mut chunks) = mpsc::channel::<(Instant, Vec<u8>)>(MAX_IN_FLIGHT);
        let read = async move {
            let mut arrives = Instant::now();
            loop {
                let mut chunk = vec![0; CHUNK];
                let Ok(length @ 1..) = from.read(&mut chunk).await else {
                    return;
                };
                chunk.truncate(length);
                let jitter = self.rng.below(self.jitter.load(Ordering::Relaxed) + 1);
                let wait = self.millis.load(Ordering::Relaxed) + jitter;
                // Nothing overtakes.
                arrives = arrives.max(Instant::now() + Duration::from_millis(wait));
                if sender.send((arrives, chunk)).await.is_err() {
                    return;
                }
            }
        };
        let write = async {
            while let Some((arrives, chunk)) = chunks.recv().await {
                sleep_until(arrives).await;
                let is_open = |cut: &Vec<SocketAddr>| !cut.contains(&self.line);
                let has_ended = self.cut.wait_for(is_open).await.is_err();
                if has_ended || to.write_all(&chunk).await.is_err() {
                    return;
                }
            }
        };
        tokio::join!(read, write);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_slow_line_keeps_order_and_takes_its_time() {
        let far = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let any_port = "127.0.0.1:0".parse().unwrap();
        let mut proxies = Proxies::default();
        let to = far.local_addr().unwrap();
        let at = proxies.line(any_port, to, Rng::new(1)).await.unwrap();
        proxies.delay(60, 20);
        let mut near = TcpStream::connect(at).await.unwrap();
        let began = Instant::now();
        for byte in 0..100_u8 {
            near.write_all(&[byte]).await.unwrap();
        }
        let (mut end, _) = far.accept().await.unwrap();
        let mut all = [0; 100];
        end.read_exact(&mut all).await.unwrap();
        assert!(began.elapsed() >= Duration::from_millis(60));
        assert!(all.iter().copied().eq(0..100));
    }
}
