//! Limits the calls that public clients have under way.
//!
//! Ordinary HTTP/2 clients expect 100 calls on a connection, and some fail instead of waiting. But
//! under overload, calls should wait at the client, which can drop them at no cost: with 4 calls
//! each, a thousand busy connections wait less than a second on a node that answers 5,000 calls per
//! second; with 16 they waited three, and clients had given up.
//!
//! So a connection has four places of its own, and takes further ones from a supply that it shares
//! with its address, and from one that it shares with everybody. When a supply runs low, its
//! connections are told to make only four calls (`announcer`). The supplies bound the memory of
//! clients that do not listen, and of calls that were already on their way.
//!
//! That reaction comes too late if the node stalls just as a surge begins, because all clients then send what they
//! may. So the limit also falls with the number of open connections, before any call arrives.
//!
//! A fixed limit does not do: at 4, Java's HTTP client fails at the fifth call, and at 128, the scenario `surge` got a
//! third fewer useful answers. hyper cannot change the limit, so a layer below it does, and the versions of hyper and
//! h2 are pinned.

use std::sync::{Arc, Mutex, PoisonError};

use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::{OnceCell, OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;
use tonic::Status;

use super::pools::{SchedulingDelay, Work};
use crate::api::errors::overloaded;

/// The most calls at once on one connection.
pub const MOST_CALLS: u32 = 128;
/// The calls that a connection can have whatever others do.
pub const OWN_CALLS: u32 = 4;

/// With more open connections, a listener is crowded.
const CROWD: u32 = 256;
/// The calls that the connections of a crowd together may make at once, unless that leaves each fewer than its own. A
/// node answers them in about half a second.
const CALLS_OF_CROWD: u32 = 8_192;

/// Places for the calls beyond a connection's own.
#[derive(Debug)]
pub struct Supply {
    places: Arc<Semaphore>,
    /// With fewer free places, the supply is low. These are for calls that are already on their way.
    reserve: usize,
    low_at: Mutex<Option<Instant>>,
}

impl Supply {
    /// The supply of one address. Four full connections do not make it low.
    pub fn of_address() -> Self {
        Self::new(1_024, 512)
    }

    /// The supply of a listener. Two addresses cannot make it low.
    pub fn of_listener() -> Self {
        Self::new(8_192, 6_144)
    }

    fn new(places: usize, reserve: usize) -> Self {
        Self {
            places: Arc::new(Semaphore::new(places)),
            reserve,
            low_at: Mutex::default(),
        }
    }

    fn take(&self) -> Option<OwnedSemaphorePermit> {
        self.places.clone().try_acquire_owned().ok()
    }

    /// The calls that each connection should make at once. After the supply was low, that is four for as
    /// long as the node `is_busy`, and then doubles every second. A busy node alone lowers nothing,
    /// because a short stall would make clients fail.
    fn allowed(&self, is_busy: bool) -> u32 {
        let mut low_at = self.low_at.lock().unwrap_or_else(PoisonError::into_inner);
        let seconds = low_at.map(|at| at.elapsed().as_secs());
        if self.places.available_permits() < self.reserve || (is_busy && seconds == Some(0)) {
            *low_at = Some(Instant::now());
            return OWN_CALLS;
        }
        let doublings = u64::from((MOST_CALLS / OWN_CALLS).ilog2());
        OWN_CALLS << seconds.map_or(doublings, |seconds| seconds.min(doublings))
    }
}

/// What the connections of the public listener share.
#[derive(Debug)]
pub struct ListenerCalls {
    pub supply: Supply,
    pub delay: SchedulingDelay,
    /// The number of open connections.
    pub connections: Gauge,
}

impl ListenerCalls {
    pub fn new(delay: SchedulingDelay, connections: Gauge) -> Self {
        Self {
            supply: Supply::of_listener(),
            delay,
            connections,
        }
    }

    /// The share of one connection. It is a power of two, so that it is rarely announced anew.
    fn share(&self) -> u32 {
        let connections = u32::try_from(self.connections.get()).unwrap_or(0);
        if connections <= CROWD {
            return MOST_CALLS;
        }
        (CALLS_OF_CROWD / connections.next_power_of_two()).max(OWN_CALLS)
    }
}

/// The calls of one public connection.
#[derive(Debug)]
pub struct ConnectionCalls {
    own: Arc<Semaphore>,
    long_reads: Arc<Semaphore>,
    address: Arc<Supply>,
    listener: Arc<ListenerCalls>,
}

impl ConnectionCalls {
    pub fn new(address: Arc<Supply>, listener: Arc<ListenerCalls>) -> Self {
        let own = || Arc::new(Semaphore::new(OWN_CALLS as usize));
        Self {
            own: own(),
            long_reads: own(),
            address,
            listener,
        }
    }

    /// The calls that the client should make at once.
    pub fn allowed(&self) -> u32 {
        let is_busy = self.listener.delay.rejects(Work::Export);
        let shared = self.listener.supply.allowed(is_busy);
        shared
            .min(self.address.allowed(is_busy))
            .min(self.listener.share())
    }

    /// A place for a call that has just arrived.
    pub fn admit(&self) -> Result<Place, Status> {
        let permits = match self.own.clone().try_acquire_owned() {
            Ok(own) => (own, None),
            Err(_) => {
                let address = self.address.take();
                let address = address
                    .ok_or_else(|| overloaded("your address has too many calls in progress"))?;
                let shared = self.listener.supply.take();
                let shared =
                    shared.ok_or_else(|| overloaded("this node has too many calls in progress"))?;
                (address, Some(shared))
            }
        };
        Ok(Place {
            _permits: permits,
            long_reads: self.long_reads.clone(),
            long_read: OnceCell::new(),
        })
    }
}

/// A call counts until this is dropped, which is when its answer has been sent.
#[derive(Debug)]
pub struct Place {
    _permits: (OwnedSemaphorePermit, Option<OwnedSemaphorePermit>),
    long_reads: Arc<Semaphore>,
    long_read: OnceCell<Option<OwnedSemaphorePermit>>,
}

impl Place {
    /// Waits until the connection has fewer than four long reads whose answers are unsent. Otherwise a
    /// hundred large answers would be computed at once, and most of them rejected for their size.
    pub async fn begin_long_read(&self) {
        let turn = || async { self.long_reads.clone().acquire_owned().await.ok() };
        self.long_read.get_or_init(turn).await;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::time::Duration;

    use futures::FutureExt as _;

    use super::*;

    fn listener() -> Arc<ListenerCalls> {
        Arc::new(ListenerCalls::new(
            SchedulingDelay::default(),
            Gauge::default(),
        ))
    }

    fn alone(listener: &Arc<ListenerCalls>) -> ConnectionCalls {
        ConnectionCalls::new(Arc::new(Supply::of_address()), listener.clone())
    }

    /// All places that a client gets if it does not listen.
    fn greedy(connection: &ConnectionCalls) -> Vec<Place> {
        std::iter::from_fn(|| connection.admit().ok()).collect()
    }

    #[tokio::test]
    async fn one_address_takes_places_only_from_itself() {
        let (listener, address) = (listener(), Arc::new(Supply::of_address()));
        let neighbour = || ConnectionCalls::new(address.clone(), listener.clone());
        let held = greedy(&neighbour());
        assert_eq!(held.len(), 4 + 1_024);
        assert_eq!((neighbour().allowed(), greedy(&neighbour()).len()), (4, 4));
        assert_eq!(alone(&listener).allowed(), 128);
    }

    #[tokio::test(start_paused = true)]
    async fn a_crowd_leaves_four_calls_to_everybody_until_the_node_has_recovered() {
        let listener = listener();
        let other = alone(&listener);
        listener.delay.0.set(i64::MAX);
        assert_eq!(other.allowed(), 128, "a stall alone lowers nothing");
        let crowd: Vec<Place> = (0..20).flat_map(|_| greedy(&alone(&listener))).collect();
        assert_eq!(crowd.len(), 20 * 4 + 8_192);
        assert_eq!((other.allowed(), greedy(&other).len()), (4, 4));
        drop(crowd);
        for _ in 0..10 {
            tokio::time::advance(Duration::from_millis(500)).await;
            assert_eq!(other.allowed(), 4);
        }
        listener.delay.0.set(0);
        for expected in [8, 16, 32, 64, 128, 128] {
            tokio::time::advance(Duration::from_secs(1)).await;
            assert_eq!(other.allowed(), expected);
        }
    }

    #[test]
    fn many_connections_get_fewer_calls_before_any_call_arrives() {
        let listener = listener();
        for (connections, allowed) in [(1, 128), (256, 128), (257, 16), (1_000, 8), (5_000, 4)] {
            listener.connections.set(connections);
            assert_eq!(alone(&listener).allowed(), allowed, "{connections}");
        }
    }

    #[tokio::test]
    async fn a_fifth_long_read_waits_until_an_answer_is_sent() {
        let connection = alone(&listener());
        let mut places: Vec<Place> = (0..5).map(|_| connection.admit().unwrap()).collect();
        let begins = |place: &Place| place.begin_long_read().now_or_never().is_some();
        let begun: Vec<bool> = places.iter().map(begins).collect();
        assert_eq!(begun, [true, true, true, true, false]);
        places.remove(0);
        assert!(places.iter().all(begins));
    }
}
