//! What counts as one client address, and the limits that all its calls share.

use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, PoisonError, RwLock};

use ipnet::IpNet;
use tokio::sync::Semaphore;

use super::calls::Supply;

/// The most bytes of incomplete requests, and of unread answers, for one address: three of the
/// largest entries each. That is a quarter of a listener's budget.
pub const ADDRESS_BYTES: usize = 16 << 20;
/// The most long reads of one address that run at once, so that other clients' reads are interleaved.
const ADDRESS_EXPORTS: usize = 4;
/// The maximum number of block streams per address: a quarter of the listener's limit.
pub const ADDRESS_REPLAYS: usize = 4;
/// The maximum number of checkpoint streams per address: an eighth of the listener's limit.
pub const ADDRESS_WATCHES: usize = 128;

/// Addresses and networks of proxies. They may change while the node runs.
pub type Proxies = Arc<RwLock<Vec<IpNet>>>;

/// Limits that all calls of one address share.
#[derive(Debug, Clone)]
pub struct AddressLimits {
    /// Budget for the bytes of incomplete requests.
    pub requests: Arc<Semaphore>,
    /// Budget for the bytes of unread answers.
    pub answers: Arc<Semaphore>,
    /// Limit of long reads that run at once; further ones wait.
    pub exports: Arc<Semaphore>,
    /// Places for calls beyond those of each connection.
    pub calls: Arc<Supply>,
    /// Streams of blocks.
    pub replays: Arc<Semaphore>,
    /// Streams of certificates.
    pub watches: Arc<Semaphore>,
}

impl Default for AddressLimits {
    fn default() -> Self {
        let bytes = || Arc::new(Semaphore::new(ADDRESS_BYTES));
        Self {
            requests: bytes(),
            answers: bytes(),
            exports: Arc::new(Semaphore::new(ADDRESS_EXPORTS)),
            calls: Arc::new(Supply::of_address()),
            replays: Arc::new(Semaphore::new(ADDRESS_REPLAYS)),
            watches: Arc::new(Semaphore::new(ADDRESS_WATCHES)),
        }
    }
}

/// Whether `address` is that of a proxy.
pub fn is_listed(proxies: &Proxies, address: IpAddr) -> bool {
    let proxies = proxies.read().unwrap_or_else(PoisonError::into_inner);
    proxies.iter().any(|network| network.contains(&address))
}

/// The address under which a client is counted. For IPv6 it is the /64 prefix, because one subscriber has all
/// of it.
pub fn subscriber(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(_) => address,
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
    }
}
