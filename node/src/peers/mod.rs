//! Connections to the nodes of the other members, with libp2p (TCP, Noise, Yamux).
//!
//! Only current members can connect (`gate`). Each pair of nodes keeps one connection
//! (`transport`, `link`), which either may dial (`dialer`), with one long-lived stream per lane and direction (`lane`, `streams`), so that a large
//! append never delays a vote. [`Peers`] implements consensus' [`Network`], and incoming requests
//! go to its [`Inbound`]. `handshakes` limits connections that are not identified yet, and
//! `link_problems` logs why a member is unreachable. `notice` tells former members of their removal.
//! `exchange` carries the requests with which nodes copy the inbox. `enquiry` queries the members before the node
//! starts.

pub mod address;
mod dialer;
pub mod enquiry;
mod exchange;
mod gate;
mod handshakes;
mod lane;
mod link;
mod link_problems;
mod notice;
mod stream_adapter;
pub mod streams;
mod transport;

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use async_trait::async_trait;
use bytes::Bytes;
use cairn_consensus::network::{Inbound, Lane, Network, NetworkError};
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use futures::StreamExt;
use libp2p::{PeerId, identity};
use tokio::task::JoinHandle;

use address::PeerAddress;
use gate::Gate;
use lane::{LaneTask, keep_open};
use link::Link;
pub use link_problems::is_other_ledger;
use streams::{LANES, LaneQueue, protocol, rules, serve};
use transport::Transport;
#[cfg(test)]
pub use transport::connection_task;
pub use transport::is_connection_task;

/// Why the peer transport did not start.
#[derive(Debug, thiserror::Error)]
pub enum PeersError {
    /// The members cannot be used.
    #[error(transparent)]
    Gate(#[from] gate::GateError),
    /// The transport did not start.
    #[error(transparent)]
    Transport(#[from] transport::TransportError),
    /// A peer is configured that the genesis does not know.
    #[error("peers lists raft_id {0}, which is not another member of the genesis; remove it")]
    UnknownPeer(u64),
    /// A peer is missing from the configuration, and it cannot dial this node either.
    #[error("member {raft_id} ({institution}) has no address in peers; add it")]
    NoAddress { raft_id: u64, institution: String },
}

/// The configuration of the peer transport.
#[derive(Debug)]
pub struct PeersConfig {
    /// The chain; its first bytes are in the protocol names.
    pub chain_id: Hash,
    /// Who may connect.
    pub members: v1::MemberSet,
    pub raft_id: u64,
    /// Its network identity.
    pub keypair: identity::Keypair,
    /// Where to listen.
    pub listen: PeerAddress,
    /// Where the others are.
    pub addresses: BTreeMap<u64, PeerAddress>,
}

impl PeersConfig {
    /// Whether members and addresses fit together, for a node that the members list and that
    /// starts for the first time; needs no network.
    pub fn check(&self) -> Result<(), PeersError> {
        let identity = PeerId::from(self.keypair.public());
        let gate = Gate::new(&self.members, self.raft_id, identity)?;
        let highest = self.members.members.last().map_or(0, |m| m.raft_id);
        let known = |raft_id: &u64| gate.others().any(|(id, _)| id == *raft_id);
        // Higher ids belong to members that joined later, or will join.
        let mut unknown = self.addresses.keys().filter(|id| **id <= highest);
        if let Some(raft_id) = unknown.find(|raft_id| !known(raft_id)) {
            return Err(PeersError::UnknownPeer(*raft_id));
        }
        let mut own = self
            .members
            .members
            .iter()
            .filter(|m| m.raft_id == self.raft_id);
        if own.any(|own| PeerAddress::certified(own).is_some()) {
            return Ok(());
        }
        for member in &self.members.members {
            let peer = gate.others().find(|(id, _)| *id == member.raft_id);
            let dials = peer.is_some_and(|(_, peer)| gate.dials_first(&peer));
            if dials && addresses_of(&self.addresses, member).is_empty() {
                return Err(PeersError::NoAddress {
                    raft_id: member.raft_id,
                    institution: member.institution.clone(),
                });
            }
        }
        Ok(())
    }
}

/// All addresses at which a member may be: the configured one first, because an operator can
/// change it without a quorum. A wrong one does no harm, since the peer id is verified.
fn addresses_of(configured: &BTreeMap<u64, PeerAddress>, member: &v1::Member) -> Vec<PeerAddress> {
    let mut addresses = Vec::from_iter(configured.get(&member.raft_id).cloned());
    addresses.extend(PeerAddress::certified(member));
    addresses.dedup();
    addresses
}

/// The status of the connection to a member, for operators.
#[derive(Debug, Default)]
pub struct LinkStatus {
    /// Its address, or an empty string if none is known.
    pub address: String,
    /// The current or most recent connection problem, or an empty string.
    pub problem: String,
}

/// One other member. The tasks of its connection and its lanes end when this is dropped.
struct Peer {
    peer: PeerId,
    link: Arc<Link>,
    lanes: HashMap<Lane, LaneQueue>,
    /// Its addresses, and the tasks that dial them and reserve handshake slots for them.
    dialled: Option<(Vec<PeerAddress>, [AbortOnDrop; 2])>,
    _lane_tasks: Vec<AbortOnDrop>,
}

/// Who may connect now.
struct AllowList {
    gate: Gate,
    members: v1::MemberSet,
    /// The setting `peers`.
    configured: BTreeMap<u64, PeerAddress>,
    peers: BTreeMap<u64, Peer>,
    /// Former members, each with the task that sends it the notice.
    former: BTreeMap<PeerId, AbortOnDrop>,
}

type AbortOnDrop = tokio_util::task::AbortOnDropHandle<()>;
type SharedAllowList = Arc<RwLock<AllowList>>;

fn read(allow_list: &SharedAllowList) -> RwLockReadGuard<'_, AllowList> {
    allow_list.read().unwrap_or_else(PoisonError::into_inner)
}

fn write(allow_list: &SharedAllowList) -> RwLockWriteGuard<'_, AllowList> {
    allow_list.write().unwrap_or_else(PoisonError::into_inner)
}

/// The connections to all other members.
pub struct Peers {
    config: PeersConfig,
    /// Where its tasks run.
    runtime: tokio::runtime::Handle,
    allow_list: SharedAllowList,
    transport: Transport,
    control: libp2p_stream::Control,
    chain_prefix: String,
    /// Lanes that wait for [`Peers::serve`]. They are registered from the start, because their
    /// protocol names tell peers this node's chain id.
    waiting: Mutex<Vec<(Lane, libp2p_stream::IncomingStreams)>>,
    tasks: Mutex<Vec<JoinHandle<()>>>,
}

impl Peers {
    /// Listens, dials, and opens lanes. Nothing is answered before [`Peers::serve`].
    pub async fn start(config: PeersConfig) -> Result<Arc<Peers>, PeersError> {
        let identity = PeerId::from(config.keypair.public());
        let gate = Gate::new(&config.members, config.raft_id, identity)?;
        let keypair = config.keypair.clone();
        let (transport, control) =
            Transport::start(keypair, gate.behaviour(), &config.listen).await?;
        let chain_prefix = hex::encode(&config.chain_id.as_bytes()[..8]);
        let accept = |lane| control.clone().accept(protocol(&chain_prefix, lane));
        // This cannot fail, because each protocol is registered only once.
        let waiting = LANES.map(|lane| accept(lane).map(|incoming| (lane, incoming)));
        let peers = Arc::new(Peers {
            waiting: Mutex::new(waiting.into_iter().flatten().collect()),
            chain_prefix,
            allow_list: Arc::new(RwLock::new(AllowList {
                gate,
                members: config.members.clone(),
                configured: config.addresses.clone(),
                peers: BTreeMap::new(),
                former: BTreeMap::new(),
            })),
            config,
            runtime: tokio::runtime::Handle::current(),
            transport,
            control,
            tasks: Mutex::default(),
        });
        let members = peers.config.members.clone();
        peers.update(&members).await?;
        Ok(peers)
    }

    /// Replaces the set of peers that may connect. A peer whose id is unchanged keeps its
    /// connection; a new address is used for the next dial.
    pub async fn update(&self, members: &v1::MemberSet) -> Result<(), PeersError> {
        let identity = PeerId::from(self.config.keypair.public());
        let gate = Gate::new(members, self.config.raft_id, identity)?;
        // A former member's network key may be reused under another `raft_id`.
        let former = std::mem::take(&mut write(&self.allow_list).former);
        for peer in former.into_keys() {
            self.transport.remove(&peer).await;
        }
        let gone: Vec<Peer> = {
            let allow_list = &mut *write(&self.allow_list);
            let stays = |raft_id: u64, peer: &Peer| gate.raft_id(&peer.peer) == Some(raft_id);
            let gone: Vec<u64> = allow_list
                .peers
                .iter()
                .filter(|(raft_id, peer)| !stays(**raft_id, peer))
                .map(|(raft_id, _)| *raft_id)
                .collect();
            allow_list.gate = gate.clone();
            allow_list.members = members.clone();
            gone.iter()
                .filter_map(|id| allow_list.peers.remove(id))
                .collect()
        };
        for peer in gone {
            tracing::info!(peer = %peer.peer, "peer removed: no longer a member");
            self.transport.remove(&peer.peer).await;
        }
        for (raft_id, peer_id) in gate.others() {
            if !read(&self.allow_list).peers.contains_key(&raft_id) {
                let peer = self.open(raft_id, peer_id).await;
                let mut allow_list = write(&self.allow_list);
                allow_list.peers.insert(raft_id, peer);
            }
        }
        self.dial(&mut write(&self.allow_list));
        Ok(())
    }

    /// Applies a changed setting `peers`. Connections stay, and the next ones go to the new addresses.
    pub fn set_addresses(&self, configured: BTreeMap<u64, PeerAddress>) {
        let mut allow_list = write(&self.allow_list);
        allow_list.configured = configured;
        self.dial(&mut allow_list);
    }

    /// Starts the tasks that dial each member, and reserves handshake slots for its addresses.
    fn dial(&self, allow_list: &mut AllowList) {
        let (gate, runtime) = (&allow_list.gate, &self.runtime);
        for member in &allow_list.members.members {
            let Some(peer) = allow_list.peers.get_mut(&member.raft_id) else {
                continue;
            };
            peer.link.set_member(member.raft_id, &member.institution);
            let addresses = addresses_of(&allow_list.configured, member);
            if peer
                .dialled
                .as_ref()
                .is_none_or(|(old, _)| *old != addresses)
            {
                let first = addresses.first().map(PeerAddress::to_string);
                peer.link.set_address(first.unwrap_or_default());
                let (link, first) = (&peer.link, gate.dials_first(&peer.peer));
                let tasks = [
                    runtime.spawn(dialer::keep_expected(link.clone(), addresses.clone())),
                    runtime.spawn(dialer::keep_dialled(link.clone(), addresses.clone(), first)),
                ];
                peer.dialled = Some((addresses, tasks.map(AbortOnDrop::new)));
            }
        }
    }

    /// Lets the former members of `epochs` connect, only to get a notice. Call it after each
    /// [`Peers::update`].
    pub async fn notify_former(&self, epochs: &Epochs) {
        let notice = notice::encode(epochs);
        let own = PeerId::from(self.config.keypair.public());
        for peer in notice::former_peers(epochs) {
            if peer == own || read(&self.allow_list).gate.raft_id(&peer).is_some() {
                continue;
            }
            let link = self.transport.add(peer).await;
            let protocol = notice::protocol(&self.chain_prefix);
            let task = notice::send(self.control.clone(), protocol, link, notice.clone());
            let task = AbortOnDrop::new(tokio::spawn(task));
            write(&self.allow_list).former.insert(peer, task);
        }
    }

    /// From now on, the sender of a notice to this node and its changes of members go to `accept`. They are not
    /// verified.
    pub fn receive_notices(&self, accept: impl Fn(u64, &[v1::EpochChange]) + Send + 'static) {
        let protocol = notice::protocol(&self.chain_prefix);
        let Ok(mut incoming) = self.control.clone().accept(protocol) else {
            return;
        };
        let allow_list = self.allow_list.clone();
        self.keep(tokio::spawn(async move {
            while let Some((peer, stream)) = incoming.next().await {
                if let Some((member, link)) = member_link(&allow_list, &peer)
                    && let Some(changes) = notice::receive(stream, &link).await
                {
                    accept(member, &changes);
                }
            }
        }));
    }

    async fn open(&self, raft_id: u64, peer_id: PeerId) -> Peer {
        let link = self.transport.add(peer_id).await;
        let mut tasks = Vec::new();
        let mut lanes = HashMap::new();
        for lane in LANES {
            let (queue, drain) = LaneQueue::new(lane, raft_id);
            lanes.insert(lane, queue);
            tasks.push(AbortOnDrop::new(tokio::spawn(keep_open(LaneTask {
                control: self.control.clone(),
                link: link.clone(),
                peer: (raft_id, peer_id),
                lane,
                protocol: protocol(&self.chain_prefix, lane),
                queue: drain,
            }))));
        }
        Peer {
            peer: peer_id,
            link,
            lanes,
            dialled: None,
            _lane_tasks: tasks,
        }
    }

    /// Starts passing the requests of peers to `inbound`.
    pub fn serve(&self, inbound: Arc<dyn Inbound>) {
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        for (lane, incoming) in waiting.drain(..) {
            let accept = accept(incoming, lane, self.allow_list.clone(), inbound.clone());
            self.keep(tokio::spawn(accept));
        }
    }

    fn keep(&self, task: JoinHandle<()>) {
        let mut tasks = self.tasks.lock().unwrap_or_else(PoisonError::into_inner);
        tasks.push(task);
    }

    /// The state of the link to a member; `None` for an unknown one.
    pub fn link_status(&self, raft_id: u64) -> Option<LinkStatus> {
        let allow_list = read(&self.allow_list);
        let peer = allow_list.peers.get(&raft_id)?;
        Some(LinkStatus {
            address: peer.link.address(),
            problem: peer.link.last_problem(),
        })
    }

    /// Whether a node with an unknown key has responded at this member's address.
    pub fn has_met_stranger(&self, raft_id: u64) -> bool {
        let allow_list = read(&self.allow_list);
        allow_list
            .peers
            .get(&raft_id)
            .is_some_and(|peer| peer.link.has_met_stranger())
    }

    /// A member's address, or else its number, and what is wrong with the link to it.
    pub fn problem(&self, raft_id: u64) -> Option<String> {
        let LinkStatus { address, problem } = self.link_status(raft_id)?;
        let place = if address.is_empty() {
            format!("member {raft_id}")
        } else {
            address
        };
        (!problem.is_empty()).then(|| format!("{place}: {problem}"))
    }

    /// The address of the peer listener.
    pub fn listening(&self) -> SocketAddr {
        self.transport.listening()
    }

    /// Closes all connections and ends all tasks.
    pub async fn shutdown(&self) {
        self.transport.stop().await;
        let tasks = std::mem::take(&mut *self.tasks.lock().unwrap_or_else(PoisonError::into_inner));
        for task in tasks {
            task.abort();
            let _ = task.await;
        }
        let mut allow_list = write(&self.allow_list);
        allow_list.peers.clear();
        allow_list.former.clear();
    }
}

#[async_trait]
impl Network for Peers {
    async fn call(&self, to: u64, lane: Lane, request: Bytes) -> Result<Bytes, NetworkError> {
        let unreachable = |detail: &str| NetworkError::Unreachable {
            peer: to,
            detail: detail.to_owned(),
        };
        let (link, queue) = {
            let allow_list = read(&self.allow_list);
            let peer = allow_list
                .peers
                .get(&to)
                .ok_or_else(|| unreachable("not a member"))?;
            let queue = peer.lanes.get(&lane).cloned();
            (peer.link.clone(), queue)
        };
        if !link.connected() {
            return Err(unreachable("not connected"));
        }
        let queue = queue.ok_or_else(|| unreachable("no such lane"))?;
        match tokio::time::timeout(rules(lane).deadline, queue.call(request)).await {
            Ok(answer) => answer,
            Err(_) => {
                link.suspect();
                Err(NetworkError::TimedOut { peer: to })
            }
        }
    }

    fn connected(&self, peer: u64) -> bool {
        let allow_list = read(&self.allow_list);
        let peer = allow_list.peers.get(&peer);
        peer.is_some_and(|peer| peer.link.connected())
    }
}

/// Accepts one lane's streams. libp2p drops a stream that arrives while the acceptor is busy, so
/// this loop only starts tasks. A peer has one stream per lane: a newer one replaces the older.
async fn accept(
    mut incoming: libp2p_stream::IncomingStreams,
    lane: Lane,
    allow_list: SharedAllowList,
    inbound: Arc<dyn Inbound>,
) {
    let mut serving: HashMap<u64, AbortOnDrop> = HashMap::new();
    while let Some((peer, stream)) = incoming.next().await {
        let Some((from, link)) = member_link(&allow_list, &peer) else {
            tracing::debug!(%peer, "dropped a stream from a non-member");
            continue;
        };
        let inbound = inbound.clone();
        let task = tokio::spawn(async move {
            let on_frame = move || link.on_frame();
            if let Err(error) = serve(stream, lane, from, inbound, on_frame).await {
                tracing::debug!(peer = from, ?lane, %error, "inbound stream ended");
            }
        });
        serving.insert(from, AbortOnDrop::new(task));
    }
}

/// The `raft_id` of the member with this peer id, and the link to it.
fn member_link(allow_list: &SharedAllowList, peer: &PeerId) -> Option<(u64, Arc<Link>)> {
    let allow_list = read(allow_list);
    let raft_id = allow_list.gate.raft_id(peer)?;
    Some((raft_id, allow_list.peers.get(&raft_id)?.link.clone()))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
