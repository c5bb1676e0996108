//! Limits incoming connections that are not authenticated yet.
//!
//! The number of handshakes in progress is limited, and addresses of members have separate limits.
//! So a member can always connect, however many silent sockets strangers open. Who may stay
//! connected is decided in `gate`.

use std::collections::{BTreeMap, HashMap};
use std::convert::Infallible;
use std::net::IpAddr;
use std::task::{Context, Poll};

use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::behaviour::ListenFailure;
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent,
    THandlerOutEvent, ToSwarm, dummy,
};
use libp2p::{Multiaddr, PeerId};

use super::address::socket_address;

/// The maximum number of pending handshakes from addresses of non-members. A thousand dials then
/// cost 64 small buffers.
const MAX_FROM_STRANGERS: usize = 64;
/// The same limit for each member's address. An attacker at that address can block only that member.
const MAX_PER_MEMBER: usize = 16;

/// The limit of pending handshakes is reached.
#[derive(Debug, thiserror::Error)]
#[error("too many unauthenticated connections are pending")]
pub struct TooMany;

/// Counts handshakes under way.
#[derive(Debug, Default)]
pub struct Behaviour {
    members: BTreeMap<PeerId, Vec<IpAddr>>,
    pending: HashMap<ConnectionId, Option<IpAddr>>,
}

impl Behaviour {
    /// Sets the addresses from which `peer` is expected. They are empty once it is no longer a member.
    pub fn expect(&mut self, peer: PeerId, addresses: Vec<IpAddr>) {
        if addresses.is_empty() {
            self.members.remove(&peer);
        } else {
            self.members.insert(peer, addresses);
        }
    }

    /// The IP address, if it belongs to a member.
    fn members(&self, address: IpAddr) -> Option<IpAddr> {
        let mut all = self.members.values().flatten();
        all.any(|member| *member == address).then_some(address)
    }

    fn enter(&mut self, connection: ConnectionId, from: Option<IpAddr>) -> Result<(), TooMany> {
        let member = from.and_then(|from| self.members(from.to_canonical()));
        let same = self.pending.values().filter(|other| **other == member);
        let max = if member.is_some() {
            MAX_PER_MEMBER
        } else {
            MAX_FROM_STRANGERS
        };
        if same.count() >= max {
            return Err(TooMany);
        }
        self.pending.insert(connection, member);
        Ok(())
    }
}

impl NetworkBehaviour for Behaviour {
    type ConnectionHandler = dummy::ConnectionHandler;
    type ToSwarm = Infallible;

    fn handle_pending_inbound_connection(
        &mut self,
        connection: ConnectionId,
        _: &Multiaddr,
        from: &Multiaddr,
    ) -> Result<(), ConnectionDenied> {
        let from = socket_address(from).map(|from| from.ip());
        self.enter(connection, from).map_err(ConnectionDenied::new)
    }

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        _: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.pending.remove(&connection);
        Ok(dummy::ConnectionHandler)
    }

    fn handle_established_outbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        _: Endpoint,
        _: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(dummy::ConnectionHandler)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        if let FromSwarm::ListenFailure(ListenFailure { connection_id, .. }) = event {
            self.pending.remove(&connection_id);
        }
    }

    fn on_connection_handler_event(
        &mut self,
        _: PeerId,
        _: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        match event {}
    }

    fn poll(&mut self, _: &mut Context<'_>) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        Poll::Pending
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn strangers_take_no_members_place_and_one_address_none_of_another() {
        let mut handshakes = Behaviour::default();
        let peers = [PeerId::random(), PeerId::random()];
        let members: [IpAddr; 2] = ["10.0.0.1".parse().unwrap(), "10.0.0.2".parse().unwrap()];
        for (peer, address) in peers.iter().zip(members) {
            handshakes.expect(*peer, vec![address]);
        }
        let mut number = 0;
        let mut enter = |handshakes: &mut Behaviour, from: IpAddr| {
            number += 1;
            let connection = ConnectionId::new_unchecked(number);
            handshakes.enter(connection, Some(from)).is_ok()
        };
        let mut strangers = (1..=255_u8).map(|n| IpAddr::from([192, 0, 2, n]));
        let let_in = strangers
            .by_ref()
            .take_while(|from| enter(&mut handshakes, *from));
        assert_eq!(let_in.count(), MAX_FROM_STRANGERS);
        let of_one = (0..99).take_while(|_| enter(&mut handshakes, members[0]));
        assert_eq!(of_one.count(), MAX_PER_MEMBER);
        assert!(enter(&mut handshakes, members[1]));

        // A former member counts as a stranger.
        handshakes.expect(peers[1], Vec::new());
        assert!(!enter(&mut handshakes, members[1]));
    }
}
