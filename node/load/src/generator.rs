//! Simulates many clients that make the same kind of call, each connection from an address of its
//! own.
//! The times of calls are fixed in advance and do not depend on the answers (an open loop). Clients
//! that time out try again a little later, a limited number of times. Every call has exactly one
//! result. The numbers of connections and the time are limited. The only exception is
//! [`Pace::Full`], which finds a node's maximum throughput.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Buf as _, Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream, UnixStream};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};
use tokio_rustls::TlsConnector;

use crate::http2::{Attempt, Http2, Outcome, Scheme};
use crate::tally::{ONSET, Tally};

/// The most further attempts of a client after a timeout or rejection.
const MAX_RETRIES: u8 = 2;
/// The shortest pause before a further attempt. The longest is three times that.
const RETRY_DELAY_MS: u64 = 1_000;
/// The time for connecting before the first call is due.
pub const LEAD: Duration = Duration::from_secs(1);
/// Interval of checks for timeouts.
const TIMEOUT_CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// Pause before a failed connection is tried again.
const RECONNECT_DELAY_MS: u64 = 100;
/// Above this rate per second, a connection's calls are sent in batches.
const BATCH_ABOVE_RATE: f64 = 20_000.0;
/// Bytes that are read at once.
const READ_BUFFER: usize = 16 << 10;
/// The number of connections per part of a source address: its last two parts are 1 to 250.
const ADDRESSES: usize = 250;

/// The rate of calls.
#[derive(Debug, Clone, Copy)]
pub enum Pace {
    /// This many calls per second, at fixed times.
    Steady(f64),
    /// This many calls in progress on each connection, at all times.
    Full(usize),
}

/// Creates the message of a call from a unique number.
pub type Message = Arc<dyn Fn(u64) -> Bytes + Send + Sync>;

/// Simulated clients that make the same kind of call.
#[derive(Clone)]
pub struct LoadGenerator {
    /// The address of the node.
    pub address: SocketAddr,
    /// A Unix socket of the node. If it is set, `address` and `network` are not used.
    pub socket: Option<PathBuf>,
    /// The method, such as `/package.Service/Method`.
    pub path: &'static str,
    /// Makes the request of each call.
    pub message: Message,
    /// The clients' addresses are 127.`network`.x.y.
    pub network: u8,
    /// The number of connections.
    pub connections: usize,
    /// The rate of calls.
    pub pace: Pace,
    /// The timeout of a call.
    pub timeout: Duration,
    /// Whether clients try again after a timeout or rejection.
    pub retry: bool,
    /// Which waiting call a connection sends first: the newest one, whose client will wait the
    /// longest, or the oldest.
    pub oldest_first: bool,
    /// Whether each call uses a new connection.
    pub fresh: bool,
    /// The TLS settings; `None`: no encryption.
    pub tls: Option<TlsConnector>,
}

impl LoadGenerator {
    /// Makes calls from `began` on, for `time`, and returns their statistics.
    pub async fn call(self, began: Instant, time: Duration) -> Tally {
        let mut clients = JoinSet::new();
        let generator = Arc::new(self);
        for number in 0..generator.connections {
            clients.spawn(Client::new(&generator, number, began, time).run());
        }
        let mut all = Tally::default();
        while let Some(one) = clients.join_next().await {
            // A client that panicked has counted nothing, and its panic was printed.
            all.add(one.unwrap_or_default());
        }
        all
    }

    async fn connect(&self, from: Ipv4Addr) -> io::Result<Box<dyn Stream>> {
        if let Some(socket) = &self.socket {
            return Ok(Box::new(UnixStream::connect(socket).await?));
        }
        let stream = connect(from, self.address).await?;
        Ok(match &self.tls {
            None => Box::new(stream),
            Some(tls) => Box::new(tls.connect(self.address.ip().into(), stream).await?),
        })
    }
}

/// One connection, and the simulated users who share it.
struct Client {
    generator: Arc<LoadGenerator>,
    number: usize,
    began: Instant,
    until: Instant,
    /// When the next calls are due, how many, and how long after them the next ones.
    next: Instant,
    batch_size: u32,
    interval: Duration,
    /// Calls that are due and not sent yet, oldest first.
    waiting: VecDeque<Attempt>,
    /// Retries by their due time, each with its number.
    retry_queue: BinaryHeap<Reverse<(Instant, u8)>>,
    last_timeout_check: Instant,
    sent: u64,
    tally: Tally,
}

/// The transport of a connection.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// An address of 127.0.0.0/8, all of which are this machine's.
pub fn source(network: u8, number: usize) -> Ipv4Addr {
    let octet = |number: usize| u8::try_from(number % ADDRESSES).unwrap_or(0);
    Ipv4Addr::new(127, network, octet(number / ADDRESSES), 1 + octet(number))
}

/// Connects with `from` as the source address.
pub async fn connect(from: Ipv4Addr, to: SocketAddr) -> io::Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    socket.bind((from, 0).into())?;
    let stream = socket.connect(to).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// A time below `max` milliseconds, so that retries do not coincide.
fn random_delay(max: u64) -> Duration {
    // Without randomness, every client waits the maximum time.
    Duration::from_millis(getrandom::u64().map_or(max, |random| random % max))
}

/// Writes some pending bytes or, if there are none, flushes what the connection has buffered, as TLS does.
async fn push(write: &mut (impl AsyncWrite + Unpin), out: &[u8]) -> io::Result<usize> {
    match out {
        [] => write.flush().await.map(|()| 0),
        _ => write.write(out).await,
    }
}

impl Client {
    fn new(
        generator: &Arc<LoadGenerator>,
        number: usize,
        began: Instant,
        time: Duration,
    ) -> Client {
        // Staggers the connections.
        let share = number as f64 / generator.connections as f64;
        let (batch_size, interval, first) = match generator.pace {
            Pace::Steady(rate) => {
                let batch_size = (rate / BATCH_ABOVE_RATE).ceil().max(1.0);
                let interval =
                    generator.connections as f64 * batch_size / rate.max(f64::MIN_POSITIVE);
                // An hour is longer than any run.
                let interval = Duration::from_secs_f64(interval.min(3_600.0));
                (batch_size as u32, interval, interval.mul_f64(share))
            }
            // At full pace, only the first calls are scheduled; each further one follows a response.
            Pace::Full(_) => (0, time, Duration::ZERO),
        };
        Client {
            generator: generator.clone(),
            number,
            began,
            until: began + time,
            next: began + first,
            batch_size,
            interval,
            waiting: VecDeque::new(),
            retry_queue: BinaryHeap::new(),
            last_timeout_check: began,
            sent: 0,
            tally: Tally::default(),
        }
    }

    async fn run(mut self) -> Tally {
        let share = self.number as f64 / self.generator.connections as f64;
        sleep_until(self.began - LEAD.mul_f64(1.0 - share / 2.0)).await;
        let from = source(self.generator.network, self.number);
        loop {
            self.queue_due_calls(Instant::now());
            if self.is_done(0) {
                return self.tally;
            }
            let steady = matches!(self.generator.pace, Pace::Steady(_));
            if self.generator.fresh && steady && self.waiting.is_empty() {
                sleep_until(self.next_wakeup(0)).await;
                continue;
            }
            let connected =
                tokio::time::timeout(self.generator.timeout, self.generator.connect(from)).await;
            let scheme = match self.generator.tls {
                None => Scheme::Http,
                Some(_) => Scheme::Https,
            };
            let mut http = Http2::new(
                self.generator.path,
                scheme,
                self.generator.address.to_string(),
            );
            let result = match connected {
                Ok(Ok(stream)) => self.run_connection(stream, &mut http).await,
                Ok(Err(error)) => Err(error),
                Err(_) => Err(io::ErrorKind::TimedOut.into()),
            };
            if self.is_done(0) && result.is_ok() {
                // Calls that are still in flight at the end of a full-pace run are not counted.
                self.tally.due -= http.open() as u64;
                self.tally.sent -= http.open() as u64;
            }
            if result.is_err() {
                self.tally.lost_connections += 1;
                for attempt in http.into_calls() {
                    self.tally.disconnected += 1;
                    self.schedule_retry(attempt);
                }
                sleep(random_delay(RECONNECT_DELAY_MS)).await;
            }
        }
    }

    /// Makes calls until all are done, or the connection ends.
    async fn run_connection(
        &mut self,
        stream: Box<dyn Stream>,
        http: &mut Http2,
    ) -> io::Result<()> {
        let (mut read, mut write) = tokio::io::split(stream);
        let mut received = BytesMut::with_capacity(READ_BUFFER);
        let mut needs_flush = false;
        loop {
            self.queue_due_calls(Instant::now());
            self.cancel_expired(http);
            self.send(http);
            let is_used_up = self.generator.fresh && http.was_used() && http.open() == 0;
            if is_used_up || self.is_done(http.open()) {
                return Ok(());
            }
            tokio::select! {
                read = read.read_buf(&mut received) => {
                    if read? == 0 {
                        return Err(io::ErrorKind::UnexpectedEof.into());
                    }
                    let now = Instant::now();
                    let taken = http.receive(&received, |attempt, outcome| self.ended(attempt, outcome, now));
                    received.advance(taken);
                    received.reserve(READ_BUFFER);
                }
                written = push(&mut write, &http.out), if needs_flush || !http.out.is_empty() => {
                    let written = written?;
                    http.out.drain(..written);
                    needs_flush = written > 0;
                }
                () = sleep_until(self.next_wakeup(http.open())) => {}
            }
        }
    }

    /// Queues the calls that are due, and counts those that timed out before they were sent.
    fn queue_due_calls(&mut self, now: Instant) {
        while self.next <= now && self.next < self.until {
            for _ in 0..self.batch_size {
                self.waiting.push_back(Attempt {
                    due: self.next,
                    retries: 0,
                });
                self.tally.due += 1;
            }
            self.next += self.interval;
        }
        while let Some(&Reverse((due, retries))) = self.retry_queue.peek()
            && due <= now
        {
            self.retry_queue.pop();
            self.waiting.push_back(Attempt { due, retries });
            self.tally.retries += 1;
        }
        while let Some(&attempt) = self.waiting.front()
            && attempt.due + self.generator.timeout <= now
        {
            self.waiting.pop_front();
            self.tally.timed_out += 1;
            self.schedule_retry(attempt);
        }
    }

    /// Cancels the calls that have timed out.
    fn cancel_expired(&mut self, http: &mut Http2) {
        let now = Instant::now();
        if now < self.last_timeout_check + TIMEOUT_CHECK_INTERVAL {
            return;
        }
        self.last_timeout_check = now;
        let Some(before) = now.checked_sub(self.generator.timeout) else {
            return;
        };
        http.cancel_expired(before, |attempt| {
            self.tally.timed_out += 1;
            self.schedule_retry(attempt);
        });
    }

    fn send(&mut self, http: &mut Http2) {
        let (now, measured) = (Instant::now(), self.began..self.until);
        while http.has_room() && !(self.generator.fresh && http.was_used()) {
            let attempt = match self.generator.pace {
                Pace::Full(max) if http.open() < max && measured.contains(&now) => {
                    self.tally.due += 1;
                    Some(Attempt {
                        due: now,
                        retries: 0,
                    })
                }
                Pace::Full(_) => None,
                Pace::Steady(_) if self.generator.oldest_first => self.waiting.pop_front(),
                Pace::Steady(_) => self.waiting.pop_back(),
            };
            let Some(attempt) = attempt else { return };
            let message = (self.generator.message)((self.number as u64) << 32 | self.sent);
            let left = (attempt.due + self.generator.timeout).saturating_duration_since(now);
            http.call(attempt, &message, left);
            self.sent += 1;
            self.tally.sent += 1;
        }
    }

    fn ended(&mut self, attempt: Attempt, outcome: Outcome, now: Instant) {
        match outcome {
            Outcome::Answered if now <= attempt.due + self.generator.timeout => {
                let within = self.began <= now && now < self.until;
                self.tally.answer(now - attempt.due, within);
                self.tally.at_onset += u64::from(within && now < self.began + ONSET);
                return;
            }
            Outcome::Answered => self.tally.timed_out += 1,
            Outcome::Rejected => self.tally.rejected += 1,
        }
        self.schedule_retry(attempt);
    }

    /// Schedules another attempt after a random delay, if one is left.
    fn schedule_retry(&mut self, attempt: Attempt) {
        let retry_at = Instant::now()
            + Duration::from_millis(RETRY_DELAY_MS)
            + random_delay(2 * RETRY_DELAY_MS);
        if self.generator.retry && attempt.retries < MAX_RETRIES && retry_at < self.until {
            self.retry_queue
                .push(Reverse((retry_at, attempt.retries + 1)));
        }
    }

    /// Whether no call is due or in flight. A full-pace run ends when its time is up.
    fn is_done(&self, open: usize) -> bool {
        let is_idle = open == 0 && self.waiting.is_empty();
        Instant::now() >= self.until && (is_idle || matches!(self.generator.pace, Pace::Full(_)))
    }

    /// The time of the next timer.
    fn next_wakeup(&self, open: usize) -> Instant {
        let mut next_wakeup = match open > 0 || !self.waiting.is_empty() {
            true => Instant::now() + TIMEOUT_CHECK_INTERVAL,
            false => self.until,
        };
        if self.next < self.until {
            next_wakeup = next_wakeup.min(self.next);
        }
        if let Some(Reverse((due, _))) = self.retry_queue.peek() {
            next_wakeup = next_wakeup.min(*due);
        }
        next_wakeup
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use tokio::net::TcpListener;
    use tonic::transport::Identity;

    use super::*;
    use crate::{Echo, GET_STATUS, tls};

    const SHORT: Duration = Duration::from_millis(300);

    fn generator(address: SocketAddr, path: &'static str) -> LoadGenerator {
        LoadGenerator {
            address,
            socket: None,
            path,
            message: Arc::new(|_| Bytes::new()),
            network: 9,
            connections: 10,
            pace: Pace::Steady(1_000.0),
            timeout: Duration::from_secs(60),
            retry: false,
            oldest_first: false,
            fresh: false,
            tls: None,
        }
    }

    async fn called(generator: LoadGenerator) -> Tally {
        generator.call(Instant::now() + LEAD, SHORT).await
    }

    mod slow {
        use super::*;

        #[tokio::test]
        async fn every_call_of_a_server_that_answers_is_answered_over_old_and_new_connections() {
            let generated =
                rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
            let identity =
                Identity::from_pem(generated.cert.pem(), generated.key_pair.serialize_pem());
            let clear = Echo::start(3_000, None, || {}).unwrap();
            let encrypted = Echo::start(3_000, Some(identity), || {}).unwrap();
            let ways = [(&clear, None), (&encrypted, Some(tls().unwrap()))];
            for ((echo, tls), fresh) in ways.iter().flat_map(|way| [(way, false), (way, true)]) {
                let mut generator = generator(echo.address, GET_STATUS);
                generator.fresh = fresh;
                generator.tls = tls.clone();
                let tally = called(generator).await;
                assert_eq!((tally.due, tally.sent, tally.answered()), (300, 300, 300));
                assert_eq!((tally.rejected, tally.lost_connections), (0, 0));
            }
            let mut full = generator(clear.address, GET_STATUS);
            full.pace = Pace::Full(8);
            // Long enough for an answer on a busy machine.
            let tally = full.call(Instant::now() + LEAD, SHORT * 10).await;
            assert!(tally.within > 0 && tally.disconnected == 0, "{tally:?}");
        }

        #[tokio::test]
        async fn what_has_no_message_is_rejected() {
            let echo = Echo::start(3_000, None, || {}).unwrap();
            let tally = called(generator(echo.address, "/cairn.v1.NoService/Nothing")).await;
            assert_eq!((tally.due, tally.rejected, tally.answered()), (300, 300, 0));
        }

        #[tokio::test]
        async fn who_is_not_answered_gives_up_and_comes_back_and_nobody_is_counted_twice() {
            let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let mut generator = generator(silent.local_addr().unwrap(), GET_STATUS);
            generator.timeout = SHORT / 10;
            generator.retry = true;
            let time = Duration::from_millis(3 * RETRY_DELAY_MS);
            let tally = generator.call(Instant::now() + LEAD, time).await;
            assert_eq!((tally.due, tally.answered()), (3_000, 0));
            assert!(
                tally.retries > 0 && tally.retries <= 2 * tally.due,
                "{tally:?}"
            );
            assert_eq!(tally.timed_out, tally.due + tally.retries);
        }

        #[test]
        fn every_connection_has_an_address_of_its_own() {
            let mut all: Vec<_> = (0..5_000).map(|number| source(1, number)).collect();
            all.dedup();
            assert_eq!(all.len(), 5_000);
            assert_eq!(source(3, 250), Ipv4Addr::new(127, 3, 1, 1));
        }
    }
}
