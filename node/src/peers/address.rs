//! Where a peer is (`cairn_ledger::data::address`), in the forms that settings and libp2p need. Names are
//! looked up at every dial, so that a peer that moves is found again without a restart.

use std::fmt;
use std::net::SocketAddr;
use std::str::FromStr;

use cairn_ledger::data::address::{Address, BadAddress};
use cairn_proto::v1;
use libp2p::Multiaddr;
use libp2p::multiaddr::Protocol;
use serde::{Deserialize, Deserializer};

/// An address to listen on or to dial.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerAddress(Address);

impl FromStr for PeerAddress {
    type Err = BadAddress;

    fn from_str(text: &str) -> Result<Self, BadAddress> {
        Address::to_listen(text).map(PeerAddress)
    }
}

impl fmt::Display for PeerAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<'de> Deserialize<'de> for PeerAddress {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

impl PeerAddress {
    /// The address that the members certified for `member`, if it has a host and a port.
    pub fn certified(member: &v1::Member) -> Option<PeerAddress> {
        Address::recorded(&member.address).map(PeerAddress)
    }

    pub fn port(&self) -> u16 {
        self.0.port()
    }

    /// Looks the name up.
    pub async fn resolve(&self) -> std::io::Result<Vec<SocketAddr>> {
        let found = tokio::net::lookup_host((self.0.host(), self.0.port())).await?;
        Ok(found.collect())
    }
}

impl From<SocketAddr> for PeerAddress {
    fn from(address: SocketAddr) -> Self {
        PeerAddress(address.into())
    }
}

/// A socket address in libp2p's form.
pub fn multiaddr(address: SocketAddr) -> Multiaddr {
    Multiaddr::from(address.ip()).with(Protocol::Tcp(address.port()))
}

/// The socket address in a listening multiaddr.
pub fn socket_address(address: &Multiaddr) -> Option<SocketAddr> {
    let address = Address::recorded(&address.to_string())?;
    Some(SocketAddr::new(
        address.host().parse().ok()?,
        address.port(),
    ))
}
