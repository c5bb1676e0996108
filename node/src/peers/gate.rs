//! Decides which peers may connect. A peer is identified by the peer id in the member set; any
//! other connection is closed after its handshake, before any of its messages is decoded. A former
//! member is told why first (`notice`).
//!
//! Messages between members are in `streams`, and outgoing connections in `dialer`.

use std::collections::BTreeMap;

use cairn_proto::v1;
use libp2p::PeerId;
use libp2p::swarm::NetworkBehaviour;
use libp2p_allow_block_list::AllowedPeers;
use libp2p_connection_limits::ConnectionLimits;

use super::handshakes;

/// The maximum number of connections per peer. With two, both sides can dial at once, and a peer
/// that lost power can reconnect before its old connection times out. One of the two is closed at
/// once.
const MAX_CONNECTIONS_PER_PEER: u32 = 2;

/// The maximum number of peers: current, joining and leaving members, and former ones that get a notice.
const MAX_PEERS: u32 = 4 * cairn_ledger::data::policy::MAX_MEMBERS as u32;

/// Why a member set cannot be used as a gate.
#[derive(Debug, thiserror::Error)]
pub enum GateError {
    /// The member's peer id does not parse.
    #[error("member {raft_id} ({institution}) has no valid peer id: create the genesis again")]
    BadPeerId { raft_id: u64, institution: String },
}

/// Members by peer id and by Raft id.
#[derive(Debug, Clone)]
pub struct Gate {
    raft_ids: BTreeMap<PeerId, u64>,
    peer_ids: BTreeMap<u64, PeerId>,
    me: u64,
    identity: PeerId,
}

impl Gate {
    /// The gate of `members`, seen from member `me` with the network identity `identity`.
    pub fn new(members: &v1::MemberSet, me: u64, identity: PeerId) -> Result<Gate, GateError> {
        let mut raft_ids = BTreeMap::new();
        let mut peer_ids = BTreeMap::new();
        for member in &members.members {
            let peer = PeerId::from_bytes(&member.peer_id).map_err(|_| GateError::BadPeerId {
                raft_id: member.raft_id,
                institution: member.institution.clone(),
            })?;
            raft_ids.insert(peer, member.raft_id);
            peer_ids.insert(member.raft_id, peer);
        }
        // This node's own key takes precedence over the one in an older member set.
        raft_ids.retain(|_, raft_id| *raft_id != me);
        Ok(Gate {
            raft_ids,
            peer_ids,
            me,
            identity,
        })
    }

    /// The member behind a peer id.
    pub fn raft_id(&self, peer: &PeerId) -> Option<u64> {
        self.raft_ids.get(peer).copied()
    }

    /// The other members.
    pub fn others(&self) -> impl Iterator<Item = (u64, PeerId)> + '_ {
        let me = self.me;
        self.peer_ids
            .iter()
            .filter(move |(id, _)| **id != me)
            .map(|(id, peer)| (*id, *peer))
    }

    /// Whether this node has the lower peer id of the two, and so dials first.
    pub fn dials_first(&self, peer: &PeerId) -> bool {
        self.identity.to_bytes() < peer.to_bytes()
    }

    /// The swarm's behaviour: handshake and connection limits first, then the allow list, then streams. A
    /// connection that one of them rejects does not reach the later ones.
    pub fn behaviour(&self) -> Behaviour {
        let established = MAX_PEERS.saturating_mul(MAX_CONNECTIONS_PER_PEER);
        let limits = ConnectionLimits::default()
            .with_max_established_incoming(Some(established))
            .with_max_established_per_peer(Some(MAX_CONNECTIONS_PER_PEER));
        let mut allowed = libp2p_allow_block_list::Behaviour::<AllowedPeers>::default();
        for (_, peer) in self.others() {
            allowed.allow_peer(peer);
        }
        Behaviour {
            handshakes: handshakes::Behaviour::default(),
            limits: libp2p_connection_limits::Behaviour::new(limits),
            allowed,
            streams: libp2p_stream::Behaviour::new(),
        }
    }
}

/// The libp2p behaviours of the swarm.
#[derive(NetworkBehaviour)]
pub struct Behaviour {
    pub(super) handshakes: handshakes::Behaviour,
    limits: libp2p_connection_limits::Behaviour,
    pub(super) allowed: libp2p_allow_block_list::Behaviour<AllowedPeers>,
    pub(super) streams: libp2p_stream::Behaviour,
}
