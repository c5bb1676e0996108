//! Limits the connections of a listener, and decides which one is closed for a new one.
//!
//! If the limit is reached, a new connection replaces the one that has been idle for the longest
//! time. So silent sockets cannot block a listener, however many there are. The same applies within
//! one address, but a new connection is rejected if all others of that address are in use.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio_util::sync::CancellationToken;
use tonic::codegen::http::HeaderMap;
use tonic::{Request, Status};

use super::address::{AddressLimits, Proxies, is_listed, subscriber};
use super::calls::Place;
use super::forwarded::{ForwardedCall, ForwardedClients};
use super::reputation::Reputation;
use crate::api::errors::overloaded;

/// The most connections on one listener. Each costs a file descriptor and some tens of kilobytes.
const MAX_CONNECTIONS: i64 = 2_048;
/// The connections per thread of a listener with many threads. A thread completes a few thousand
/// TLS handshakes a second, and a phone needs a few round trips for its call.
const CONNECTIONS_PER_THREAD: i64 = 1_024;
/// The most connections of one address. Many people may share a router's address, each with an
/// application that keeps its connection open.
const MAX_PER_ADDRESS: usize = 128;
/// A connection that was used within this time is in use.
const IN_USE: Duration = Duration::from_secs(2);
/// If all connections are in use, the listener waits this long for one to end by itself. During a
/// surge most do, and a client whose call is interrupted would retry.
const FREE_SLOT_WAIT: Duration = Duration::from_millis(10);
/// After a wait has timed out, the listener does not wait again for this time.
const FREE_SLOT_BACKOFF: Duration = Duration::from_millis(500);
/// The most long-lived streams of one connection. Other calls always remain possible.
pub const CONNECTION_STREAMS: usize = 3;

/// The connections of one listener, and their limits.
#[derive(Debug, Default)]
pub struct ConnectionSlots {
    open: Mutex<Open>,
    /// The proxies, and the clients behind them.
    forwarded: Arc<ForwardedClients>,
    /// The number of open connections.
    taken: Gauge,
    /// Notified when a connection ends.
    left: Notify,
    /// The threads that serve the connections.
    threads: AtomicI64,
}

#[derive(Debug, Default)]
struct Open {
    connections: HashMap<IpAddr, Vec<Connection>>,
    /// When a wait for a free slot last timed out.
    last_wait_timeout: Option<Instant>,
}

impl Open {
    fn is_at_limit(&self, address: &IpAddr) -> bool {
        let neighbours = self.connections.get(address);
        neighbours.is_some_and(|all| all.len() >= MAX_PER_ADDRESS)
    }
}

/// A call's handle to its connection. It includes the call's client if a proxy named one, and on the
/// public listener its place.
#[derive(Debug, Clone)]
pub struct Connection(Arc<State>, Option<Arc<ForwardedCall>>, Option<Arc<Place>>);

#[derive(Debug)]
struct State {
    address: IpAddr,
    limits: AddressLimits,
    streams: Arc<Semaphore>,
    /// Only on a connection of a listed proxy.
    forwarded: Option<Arc<ForwardedClients>>,
    began: Instant,
    /// Milliseconds since `began` at which it was used last; 0 before the first call.
    used: AtomicU64,
    end: CancellationToken,
    /// The authenticated caller, if known.
    caller: OnceLock<String>,
    /// Whether it uses TLS, or comes from this machine.
    is_private: AtomicBool,
    reputation: Reputation,
}

/// Marks a call that takes its permit for a long read only after the read barrier. Otherwise a few reads that wait for
/// the other members would hold up all long reads of their address.
#[derive(Debug, Clone, Copy)]
pub struct DeferredLongRead;

impl Connection {
    /// A connection that shares its limits with no other.
    #[cfg(test)]
    pub fn alone() -> Self {
        Self::new([127, 0, 0, 1].into(), AddressLimits::default(), None)
    }

    /// A connection from `address`, with the limits that it shares with others from that address.
    fn new(
        address: IpAddr,
        limits: AddressLimits,
        forwarded: Option<Arc<ForwardedClients>>,
    ) -> Self {
        let streams = match forwarded {
            // No limit for proxies: they open another connection if one is full, and would pass a rejection on
            // to an arbitrary client.
            Some(_) => Semaphore::MAX_PERMITS,
            None => CONNECTION_STREAMS,
        };
        let state = State {
            address,
            limits,
            streams: Arc::new(Semaphore::new(streams)),
            forwarded,
            began: Instant::now(),
            used: AtomicU64::new(0),
            end: CancellationToken::new(),
            caller: OnceLock::new(),
            is_private: AtomicBool::new(false),
            reputation: Reputation::default(),
        };
        Self(Arc::new(state), None, None)
    }

    /// The handle of a call that has this place.
    pub fn with_place(&self, place: Place) -> Connection {
        Self(self.0.clone(), None, Some(Arc::new(place)))
    }

    /// The connection for a request with these headers. If it is a listed proxy's, the limits are those of the
    /// client that the proxy names.
    pub fn for_request(self, headers: &HeaderMap) -> Result<Connection, Status> {
        let Some(clients) = &self.0.forwarded else {
            return Ok(self);
        };
        let call = clients.admit(headers)?;
        Ok(Self(self.0, call.map(Arc::new), self.2))
    }

    /// The connection that a request came on.
    pub fn of<T>(request: &Request<T>) -> Result<Connection, Status> {
        let connection = request.extensions().get::<Connection>();
        let unknown = || Status::internal("the call has no connection information");
        connection.cloned().ok_or_else(unknown)
    }

    /// Sets the caller's name, once it is authenticated.
    pub fn set_caller(&self, caller: String) {
        let _ = self.0.caller.set(caller);
    }

    /// The name of the caller, from the certificate or the operating system.
    pub fn caller(&self) -> &str {
        self.0.caller.get().map_or("somebody", String::as_str)
    }

    /// Says whether it uses TLS, or comes from this machine.
    pub fn set_private(&self, is_private: bool) {
        self.0.is_private.store(is_private, Ordering::Relaxed);
    }

    /// Whether nobody on the network can read it.
    pub fn is_private(&self) -> bool {
        self.0.is_private.load(Ordering::Relaxed)
    }

    /// What the connection has submitted so far.
    pub fn reputation(&self) -> &Reputation {
        &self.0.reputation
    }

    /// The limits shared by all calls from the client's address.
    pub fn limits(&self) -> &AddressLimits {
        self.1.as_ref().map_or(&self.0.limits, |call| call.limits())
    }

    /// Waits until the call may begin a long read. The permit is held while the answer is computed.
    pub async fn long_read(&self) -> Option<OwnedSemaphorePermit> {
        // On a proxy's connection, a client that reads slowly would hold up the others.
        if let Some(place) = self.2.as_ref().filter(|_| self.0.forwarded.is_none()) {
            place.begin_long_read().await;
        }
        self.limits().exports.clone().acquire_owned().await.ok()
    }

    /// A slot for a long-lived stream.
    pub fn stream(&self) -> Result<OwnedSemaphorePermit, Status> {
        let slot = self.0.streams.clone().try_acquire_owned();
        slot.map_err(|_| overloaded("this connection has too many streams open; close one first"))
    }

    /// Marks the connection as active, because a call was made or part of a response is being sent.
    pub fn mark_used(&self) {
        let ms = u64::try_from(self.0.began.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.0.used.store(ms.max(1), Ordering::Relaxed);
    }

    /// Whether a call was ever made on it.
    pub fn was_used(&self) -> bool {
        self.0.used.load(Ordering::Relaxed) > 0
    }

    /// When it was used last, or else when it was made.
    fn last_used(&self) -> Instant {
        self.0.began + Duration::from_millis(self.0.used.load(Ordering::Relaxed))
    }

    /// Whether the connection is in use.
    fn is_used(&self) -> bool {
        self.was_used() && self.last_used().elapsed() < IN_USE
    }

    /// Closes the connection, even if calls are in progress.
    pub fn end(&self) {
        self.0.end.cancel();
    }

    /// Resolves when [`Connection::end`] is called.
    pub async fn ended(&self) {
        self.0.end.cancelled().await;
    }
}

/// A connection that counts against the limits until this is dropped.
#[derive(Debug)]
pub struct ConnectionSlot {
    pub connection: Connection,
    slots: Arc<ConnectionSlots>,
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        self.slots.leave(&mut self.slots.lock(), &self.connection);
    }
}

impl ConnectionSlots {
    /// Creates the limits of one listener. `proxies` are addresses with many clients. If a proxy does
    /// not name its clients, each of their connections counts as an address of its own. `taken` is
    /// the metric of open connections.
    pub fn new(proxies: Proxies, taken: Gauge) -> Self {
        Self {
            open: Mutex::default(),
            forwarded: Arc::new(ForwardedClients::new(proxies)),
            taken,
            left: Notify::new(),
            threads: AtomicI64::new(1),
        }
    }

    /// Raises the limit for a listener with this many threads.
    pub fn scale_to(&self, threads: usize) {
        let threads = i64::try_from(threads).unwrap_or(1);
        self.threads.store(threads, Ordering::Relaxed);
    }

    fn is_full(&self) -> bool {
        let scaled = CONNECTIONS_PER_THREAD * self.threads.load(Ordering::Relaxed);
        self.taken.get() >= MAX_CONNECTIONS.max(scaled)
    }

    fn lock(&self) -> MutexGuard<'_, Open> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Accepts a connection, and closes another one if the limit is reached. `None`: all
    /// connections that its address may have are in use.
    pub async fn enter(self: &Arc<Self>, from: IpAddr) -> Option<ConnectionSlot> {
        if self.should_wait(from) {
            let left = tokio::time::timeout(FREE_SLOT_WAIT, self.left.notified()).await;
            if left.is_err() {
                self.lock().last_wait_timeout = Some(Instant::now());
            }
        }
        self.take(from)
    }

    /// Whether to wait for a connection to end by itself, instead of closing one that is in use. No
    /// other connection is accepted meanwhile.
    fn should_wait(&self, from: IpAddr) -> bool {
        if !self.is_full() {
            return false;
        }
        let open = self.lock();
        let (address, proxy) = self.address_key(from);
        let backing_off = open
            .last_wait_timeout
            .is_some_and(|at| at.elapsed() < FREE_SLOT_BACKOFF);
        let at_limit = !proxy && open.is_at_limit(&address);
        let next = least_recently_used(open.connections.values().flatten());
        !backing_off && !at_limit && next.is_some_and(|next| next.is_used())
    }

    /// The address under which a connection counts, and whether that is a proxy's.
    fn address_key(&self, from: IpAddr) -> (IpAddr, bool) {
        let from = from.to_canonical();
        let proxy = is_listed(&self.forwarded.proxies, from);
        (if proxy { from } else { subscriber(from) }, proxy)
    }

    fn take(self: &Arc<Self>, from: IpAddr) -> Option<ConnectionSlot> {
        let (address, proxy) = self.address_key(from);
        let mut open = self.lock();
        let at_limit = !proxy && open.is_at_limit(&address);
        let neighbours = open.connections.get(&address);
        let evicted = if at_limit {
            let evicted = least_recently_used(neighbours.into_iter().flatten());
            Some(evicted.filter(|evicted| !evicted.is_used())?)
        } else if self.is_full() {
            least_recently_used(open.connections.values().flatten())
        } else {
            None
        };
        let limits = neighbours.and_then(|all| all.first());
        let limits = limits
            .filter(|_| !proxy)
            .map(|other| other.limits().clone());
        if let Some(evicted) = evicted {
            evicted.end();
            self.leave(&mut open, &evicted);
        }
        let connection = Connection::new(
            address,
            limits.unwrap_or_default(),
            proxy.then(|| self.forwarded.clone()),
        );
        self.taken.inc();
        let neighbours = open.connections.entry(address).or_default();
        neighbours.push(connection.clone());
        Some(ConnectionSlot {
            connection,
            slots: self.clone(),
        })
    }

    /// Frees the connection's slot, if it still has one.
    fn leave(&self, open: &mut Open, connection: &Connection) {
        let address = connection.0.address;
        let Some(neighbours) = open.connections.get_mut(&address) else {
            return;
        };
        let same = |other: &Connection| Arc::ptr_eq(&other.0, &connection.0);
        if let Some(at) = neighbours.iter().position(same) {
            neighbours.swap_remove(at);
            self.taken.dec();
            self.left.notify_waiters();
        }
        if neighbours.is_empty() {
            open.connections.remove(&address);
        }
    }
}

fn least_recently_used<'a>(all: impl Iterator<Item = &'a Connection>) -> Option<Connection> {
    all.min_by_key(|connection| connection.last_used()).cloned()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::sync::RwLock;

    use ipnet::IpNet;

    use super::*;

    fn address(number: i64) -> IpAddr {
        let number = u32::try_from(number).unwrap();
        IpAddr::V4((0x0a00_0000 + number).into())
    }

    fn closed(slots: &[ConnectionSlot]) -> usize {
        let ended = |slot: &&ConnectionSlot| slot.connection.0.end.is_cancelled();
        slots.iter().filter(ended).count()
    }

    fn enter(slots: &Arc<ConnectionSlots>, number: i64) -> ConnectionSlot {
        slots.take(address(number)).unwrap()
    }

    #[test]
    fn one_address_takes_places_only_from_itself() {
        let slots = Arc::new(ConnectionSlots::default());
        let other = enter(&slots, 1);
        let greedy: Vec<ConnectionSlot> = (0..MAX_PER_ADDRESS + 10)
            .map(|_| enter(&slots, 2))
            .collect();
        assert_eq!(closed(&greedy), 10);
        assert_eq!(closed(std::slice::from_ref(&other)), 0);
        assert_eq!(slots.taken.get(), 1 + MAX_PER_ADDRESS as i64);
        greedy.iter().for_each(|slot| slot.connection.mark_used());
        assert!(slots.take(address(2)).is_none(), "all are in use");
        assert!(slots.take(address(3)).is_some());
        drop((greedy, other));
        assert_eq!(slots.taken.get(), 0);
        assert!(slots.lock().connections.is_empty());
    }

    #[tokio::test]
    async fn who_is_used_stays_and_who_is_silent_for_longest_makes_room() {
        let slots = Arc::new(ConnectionSlots::default());
        let full: Vec<ConnectionSlot> = (0..MAX_CONNECTIONS).map(|n| enter(&slots, n)).collect();
        std::thread::sleep(Duration::from_millis(2));
        full[0].connection.mark_used();
        let newcomer = slots.enter(address(MAX_CONNECTIONS)).await.unwrap();
        assert_eq!(closed(&full), 1);
        assert_eq!(closed(&full[..1]), 0, "it was used last");
        // If all connections are in use, a new one takes the slot of one that ends, or else evicts the oldest.
        full.iter().for_each(|slot| slot.connection.mark_used());
        newcomer.connection.mark_used();
        let ends = async {
            tokio::task::yield_now().await;
            drop(newcomer);
        };
        let (next, ()) = tokio::join!(slots.enter(address(MAX_CONNECTIONS)), ends);
        assert_eq!(closed(&full), 1);
        next.unwrap().connection.mark_used();
        let _last = slots.enter(address(MAX_CONNECTIONS + 1)).await.unwrap();
        assert_eq!(slots.taken.get(), MAX_CONNECTIONS);
    }

    #[tokio::test]
    async fn who_comes_again_and_again_does_not_hold_up_the_others() {
        let slots = Arc::new(ConnectionSlots::default());
        let full: Vec<ConnectionSlot> = (0..MAX_CONNECTIONS)
            .map(|n| enter(&slots, n / 100))
            .collect();
        let greedy: Vec<ConnectionSlot> =
            (0..MAX_PER_ADDRESS).map(|_| enter(&slots, 1_000)).collect();
        let all = || full.iter().chain(&greedy);
        all().for_each(|slot| slot.connection.mark_used());
        // Its own address is at its limit, so waiting would not help.
        assert!(!slots.should_wait(address(1_000)));
        assert!(slots.should_wait(address(2_000)));
        let began = Instant::now();
        let newcomer = slots.enter(address(2_000)).await.unwrap();
        newcomer.connection.mark_used();
        assert!(
            !slots.should_wait(address(2_001)) || began.elapsed() >= FREE_SLOT_BACKOFF,
            "nobody left a moment ago"
        );
    }

    #[test]
    fn everybody_behind_a_proxy_counts_alone() {
        let proxies = Arc::new(RwLock::new(vec![IpNet::from(address(1))]));
        let slots = Arc::new(ConnectionSlots::new(proxies, Gauge::default()));
        let many: Vec<ConnectionSlot> =
            (0..MAX_PER_ADDRESS * 2).map(|_| enter(&slots, 1)).collect();
        assert_eq!(closed(&many), 0);
        let limits = |at: usize| &many[at].connection.limits().requests;
        assert!(!Arc::ptr_eq(limits(0), limits(1)));
    }

    #[test]
    fn only_a_listed_proxy_can_name_its_clients() {
        let proxies = Arc::new(RwLock::new(vec![IpNet::from(address(1))]));
        let slots = Arc::new(ConnectionSlots::new(proxies, Gauge::default()));
        let call = |slot: &ConnectionSlot, client: &str| {
            let header = ("x-forwarded-for".parse().unwrap(), client.parse().unwrap());
            let headers = HeaderMap::from_iter([header]);
            slot.connection.clone().for_request(&headers).unwrap()
        };
        let share = |one: &Connection, other: &Connection| {
            Arc::ptr_eq(&one.limits().watches, &other.limits().watches)
        };
        let [first, second, direct] = [1, 1, 2].map(|number| enter(&slots, number));
        assert!(share(
            &call(&first, "192.0.2.1"),
            &call(&second, "192.0.2.1")
        ));
        assert!(!share(
            &call(&first, "192.0.2.1"),
            &call(&first, "192.0.2.2")
        ));
        assert!(share(
            &call(&direct, "192.0.2.1"),
            &call(&direct, "192.0.2.2")
        ));
        let streams = (0..=CONNECTION_STREAMS).map(|_| first.connection.stream());
        assert!(streams.collect::<Result<Vec<_>, _>>().is_ok());
    }

    #[test]
    fn a_subscriber_of_version_6_is_one_address() {
        let slots = Arc::new(ConnectionSlots::default());
        let enter = |text: &str| slots.take(text.parse().unwrap()).unwrap();
        let same = enter("2001:db8::2");
        let (one, other) = (enter("2001:db8::1"), enter("2001:db8:1::1"));
        let limits = |slot: &ConnectionSlot| slot.connection.limits().requests.clone();
        assert!(Arc::ptr_eq(&limits(&one), &limits(&same)));
        assert!(!Arc::ptr_eq(&limits(&one), &limits(&other)));
        let (plain, mapped) = (enter("10.0.0.1"), enter("::ffff:10.0.0.1"));
        assert!(Arc::ptr_eq(&limits(&plain), &limits(&mapped)));
    }

    #[test]
    fn streams_of_one_connection_are_few() {
        let connection = Connection::alone();
        let taken: Vec<_> = (0..CONNECTION_STREAMS)
            .map(|_| connection.stream().unwrap())
            .collect();
        assert!(connection.stream().is_err());
        drop(taken);
        assert!(connection.stream().is_ok());
    }
}
