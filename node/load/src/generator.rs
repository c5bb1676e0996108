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
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_rustls::TlsConnector;

use crate::http2::{Asked, End, Http2, Scheme};
use crate::tally::Tally;

/// The most further attempts of a client after a timeout or rejection.
const COMES_BACK: u8 = 2;
/// The shortest pause before a further attempt. The longest is three times that.
const REST_MS: u64 = 1_000;
/// The time for connecting before the first call is due.
pub const LEAD: Duration = Duration::from_secs(1);
/// Interval of checks for timeouts.
const LOOK: Duration = Duration::from_millis(50);
/// Pause before a failed connection is tried again.
const PAUSE_MS: u64 = 100;
/// Above this rate per second, a connection's calls are sent in batches.
const SENDS: f64 = 20_000.0;
/// Bytes that are read at once.
const READ: usize = 16 << 10;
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
    pub at: SocketAddr,
    /// A Unix socket of the node. If it is set, `at` and `network` are not used.
    pub socket: Option<PathBuf>,
    /// The method, such as `/package.Service/Method`.
    pub path: &'static str,
    /// What the calls say.
    pub message: Message,
    /// The clients' addresses are 127.`network`.x.y.
    pub network: u8,
    /// The number of connections.
    pub connections: usize,
    /// The rate of calls.
    pub pace: Pace,
    /// The timeout of a call.
    pub patience: Duration,
    /// Whether clients try again after a timeout or rejection.
    pub comes_back: bool,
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
        let stream = connect(from, self.at).await?;
        Ok(match &self.tls {
            None => Box::new(stream),
            Some(tls) => Box::new(tls.connect(self.at.ip().into(), stream).await?),
        })
    }
}

/// One connection, and those who call over it.
struct Client {
    generator: Arc<LoadGenerator>,
    number: usize,
    began: Instant,
    until: Instant,
    /// When the next calls are due, how many, and how long after them the next ones.
    next: Instant,
    together: u32,
    every: Duration,
    /// Due, and not sent yet; the oldest first.
    waiting: VecDeque<Asked>,
    /// Will come back.
    resting: BinaryHeap<Reverse<(Instant, u8)>>,
    looked: Instant,
    sent: u64,
    tally: Tally,
}

/// What calls go over.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// An address of 127.0.0.0/8, all of which are this machine's.
pub fn source(network: u8, number: usize) -> Ipv4Addr {
    let place = |number: usize| u8::try_from(number % ADDRESSES).unwrap_or(0);
    Ipv4Addr::new(127, network, place(number / ADDRESSES), 1 + place(number))
}

/// A connection of which the node sees `from` as the caller.
pub async fn connect(from: Ipv4Addr, to: SocketAddr) -> io::Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    socket.bind((from, 0).into())?;
    let stream = socket.connect(to).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// A time below `most` milliseconds: those who come back do not come together.
fn any_ms(most: u64) -> Duration {
    // Without randomness all of them wait for as long as they may.
    Duration::from_millis(getrandom::u64().map_or(most, |random| random % most))
}

/// Sends some of what there is to send, or else what the connection keeps back, as TLS does.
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
        // One connection after another.
        let share = number as f64 / generator.connections as f64;
        let (together, every, first) = match generator.pace {
            Pace::Steady(rate) => {
                let together = (rate / SENDS).ceil().max(1.0);
                let every = generator.connections as f64 * together / rate.max(f64::MIN_POSITIVE);
                // An hour is longer than any run.
                let every = Duration::from_secs_f64(every.min(3_600.0));
                (together as u32, every, every.mul_f64(share))
            }
            // It begins once, and then answers are what calls wait for.
            Pace::Full(_) => (0, time, Duration::ZERO),
        };
        Client {
            generator: generator.clone(),
            number,
            began,
            until: began + time,
            next: began + first,
            together,
            every,
            waiting: VecDeque::new(),
            resting: BinaryHeap::new(),
            looked: began,
            sent: 0,
            tally: Tally::default(),
        }
    }

    async fn run(mut self) -> Tally {
        let share = self.number as f64 / self.generator.connections as f64;
        sleep_until(self.began - LEAD.mul_f64(1.0 - share / 2.0)).await;
        let from = source(self.generator.network, self.number);
        loop {
            self.look(Instant::now());
            if self.is_done(0) {
                return self.tally;
            }
            let steady = matches!(self.generator.pace, Pace::Steady(_));
            if self.generator.fresh && steady && self.waiting.is_empty() {
                sleep_until(self.wakes(0)).await;
                continue;
            }
            let made = timeout(self.generator.patience, self.generator.connect(from)).await;
            let scheme = match self.generator.tls {
                None => Scheme::Http,
                Some(_) => Scheme::Https,
            };
            let mut http = Http2::new(self.generator.path, scheme, self.generator.at.to_string());
            let talked = match made {
                Ok(Ok(stream)) => self.talk(stream, &mut http).await,
                Ok(Err(error)) => Err(error),
                Err(_) => Err(io::ErrorKind::TimedOut.into()),
            };
            if self.is_done(0) && talked.is_ok() {
                // What a full pace has under way at its end counts as never made.
                self.tally.due -= http.open() as u64;
                self.tally.sent -= http.open() as u64;
            }
            if talked.is_err() {
                self.tally.lost_connections += 1;
                for asked in http.into_calls() {
                    self.tally.cut_off += 1;
                    self.rest(asked);
                }
                sleep(any_ms(PAUSE_MS)).await;
            }
        }
    }

    /// Until all is said, or the connection ends.
    async fn talk(&mut self, stream: Box<dyn Stream>, http: &mut Http2) -> io::Result<()> {
        let (mut read, mut write) = tokio::io::split(stream);
        let mut heard = BytesMut::with_capacity(READ);
        let mut kept_back = false;
        loop {
            self.look(Instant::now());
            self.give_up(http);
            self.send(http);
            let said_all = self.generator.fresh && http.was_used() && http.open() == 0;
            if said_all || self.is_done(http.open()) {
                return Ok(());
            }
            tokio::select! {
                read = read.read_buf(&mut heard) => {
                    if read? == 0 {
                        return Err(io::ErrorKind::UnexpectedEof.into());
                    }
                    let now = Instant::now();
                    let taken = http.hear(&heard, |asked, end| self.ended(asked, end, now));
                    heard.advance(taken);
                    heard.reserve(READ);
                }
                written = push(&mut write, &http.out), if kept_back || !http.out.is_empty() => {
                    let written = written?;
                    http.out.drain(..written);
                    kept_back = written > 0;
                }
                () = sleep_until(self.wakes(http.open())) => {}
            }
        }
    }

    /// Counts what is due by now, and who gave up before anything was sent.
    fn look(&mut self, now: Instant) {
        while self.next <= now && self.next < self.until {
            for _ in 0..self.together {
                self.waiting.push_back(Asked {
                    due: self.next,
                    tries: 0,
                });
                self.tally.due += 1;
            }
            self.next += self.every;
        }
        while let Some(&Reverse((due, tries))) = self.resting.peek()
            && due <= now
        {
            self.resting.pop();
            self.waiting.push_back(Asked { due, tries });
            self.tally.came_back += 1;
        }
        while let Some(&asked) = self.waiting.front()
            && asked.due + self.generator.patience <= now
        {
            self.waiting.pop_front();
            self.tally.gave_up += 1;
            self.rest(asked);
        }
    }

    /// Gives up the calls that have waited too long for an answer.
    fn give_up(&mut self, http: &mut Http2) {
        let now = Instant::now();
        if now < self.looked + LOOK {
            return;
        }
        self.looked = now;
        let Some(before) = now.checked_sub(self.generator.patience) else {
            return;
        };
        http.give_up(before, |asked| {
            self.tally.gave_up += 1;
            self.rest(asked);
        });
    }

    fn send(&mut self, http: &mut Http2) {
        let (now, measured) = (Instant::now(), self.began..self.until);
        while http.has_room() && !(self.generator.fresh && http.was_used()) {
            let asked = match self.generator.pace {
                Pace::Full(most) if http.open() < most && measured.contains(&now) => {
                    self.tally.due += 1;
                    Some(Asked { due: now, tries: 0 })
                }
                Pace::Full(_) => None,
                Pace::Steady(_) if self.generator.oldest_first => self.waiting.pop_front(),
                Pace::Steady(_) => self.waiting.pop_back(),
            };
            let Some(asked) = asked else { return };
            let message = (self.generator.message)((self.number as u64) << 32 | self.sent);
            let left = (asked.due + self.generator.patience).saturating_duration_since(now);
            http.call(asked, &message, left);
            self.sent += 1;
            self.tally.sent += 1;
        }
    }

    fn ended(&mut self, asked: Asked, end: End, now: Instant) {
        match end {
            End::Answered if now <= asked.due + self.generator.patience => {
                let within = self.began <= now && now < self.until;
                self.tally.answer(now - asked.due, within);
                return;
            }
            End::Answered => self.tally.gave_up += 1,
            End::Rejected => self.tally.rejected += 1,
        }
        self.rest(asked);
    }

    /// Who got no answer comes back after a while, in which others come back too.
    fn rest(&mut self, asked: Asked) {
        let again = Instant::now() + Duration::from_millis(REST_MS) + any_ms(2 * REST_MS);
        if self.generator.comes_back && asked.tries < COMES_BACK && again < self.until {
            self.resting.push(Reverse((again, asked.tries + 1)));
        }
    }

    /// Nothing is due any more, and nobody waits. A full pace ends with its time.
    fn is_done(&self, open: usize) -> bool {
        let nobody = open == 0 && self.waiting.is_empty();
        Instant::now() >= self.until && (nobody || matches!(self.generator.pace, Pace::Full(_)))
    }

    /// When there is something to do without an answer.
    fn wakes(&self, open: usize) -> Instant {
        let mut wakes = match open > 0 || !self.waiting.is_empty() {
            true => Instant::now() + LOOK,
            false => self.until,
        };
        if self.next < self.until {
            wakes = wakes.min(self.next);
        }
        if let Some(Reverse((due, _))) = self.resting.peek() {
            wakes = wakes.min(*due);
        }
        wakes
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

    fn generator(at: SocketAddr, path: &'static str) -> LoadGenerator {
        LoadGenerator {
            at,
            socket: None,
            path,
            message: Arc::new(|_| Bytes::new()),
            network: 9,
            connections: 10,
            pace: Pace::Steady(1_000.0),
            patience: Duration::from_secs(60),
            comes_back: false,
            oldest_first: false,
            fresh: false,
            tls: None,
        }
    }

    async fn called(generator: LoadGenerator) -> Tally {
        generator.call(Instant::now() + LEAD, SHORT).await
    }

    #[tokio::test]
    async fn every_call_of_a_server_that_answers_is_answered_over_old_and_new_connections() {
        let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
        let identity = Identity::from_pem(made.cert.pem(), made.key_pair.serialize_pem());
        let clear = Echo::start(3_000, None, || {}).unwrap();
        let secret = Echo::start(3_000, Some(identity), || {}).unwrap();
        let ways = [(&clear, None), (&secret, Some(tls().unwrap()))];
        for ((echo, tls), fresh) in ways.iter().flat_map(|way| [(way, false), (way, true)]) {
            let mut generator = generator(echo.at, GET_STATUS);
            generator.fresh = fresh;
            generator.tls = tls.clone();
            let tally = called(generator).await;
            assert_eq!((tally.due, tally.sent, tally.answered()), (300, 300, 300));
            assert_eq!((tally.rejected, tally.lost_connections), (0, 0));
        }
        let mut full = generator(clear.at, GET_STATUS);
        full.pace = Pace::Full(8);
        let tally = called(full).await;
        assert!(tally.within > 0 && tally.cut_off == 0, "{tally:?}");
    }

    #[tokio::test]
    async fn what_has_no_message_is_rejected() {
        let echo = Echo::start(3_000, None, || {}).unwrap();
        let tally = called(generator(echo.at, "/cairn.v1.NoService/Nothing")).await;
        assert_eq!((tally.due, tally.rejected, tally.answered()), (300, 300, 0));
    }

    #[tokio::test]
    async fn who_is_not_answered_gives_up_and_comes_back_and_nobody_is_counted_twice() {
        let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut generator = generator(silent.local_addr().unwrap(), GET_STATUS);
        generator.patience = SHORT / 10;
        generator.comes_back = true;
        let time = Duration::from_millis(3 * REST_MS);
        let tally = generator.call(Instant::now() + LEAD, time).await;
        assert_eq!((tally.due, tally.answered()), (3_000, 0));
        assert!(
            tally.came_back > 0 && tally.came_back <= 2 * tally.due,
            "{tally:?}"
        );
        assert_eq!(tally.gave_up, tally.due + tally.came_back);
    }

    #[test]
    fn every_connection_has_an_address_of_its_own() {
        let mut all: Vec<_> = (0..5_000).map(|number| source(1, number)).collect();
        all.dedup();
        assert_eq!(all.len(), 5_000);
        assert_eq!(source(3, 250), Ipv4Addr::new(127, 3, 1, 1));
    }
}
