//! Connections to the nodes of the other members, with libp2p (TCP, Noise, Yamux).
//!
//! Only present members can connect (`gate`). Each pair of nodes keeps one connection
//! (`transport`), with one long-lived stream per lane and direction (`streams`), so that a large
//! append never delays a vote. [`Peers`] implements consensus' [`Network`], and incoming requests
//! go to its [`Inbound`]. `handshakes` limits connections that are not identified yet, and
//! `link_problems` logs why a member is unreachable.

pub mod address;
mod gate;
mod handshakes;
mod link_problems;
mod stream_adapter;
pub mod streams;
mod transport;

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError, RwLock, RwLockReadGuard};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use cairn_consensus::network::{Inbound, Lane, Network, NetworkError};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use futures::StreamExt;
use libp2p::{PeerId, StreamProtocol, identity};
use libp2p_stream::OpenStreamError;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use address::PeerAddress;
use gate::Gate;
use link_problems::LinkProblem;
use streams::{LANES, LaneQueue, Outgoing, exchange, protocol, rules, serve};
use transport::{Link, Transport, jittered};

/// Opening a stream on a standing connection takes one round trip; libp2p has no deadline for it.
const OPEN_DEADLINE: Duration = Duration::from_secs(2);
/// Pauses before a stream is opened again, from the first to the longest.
const MIN_BACKOFF: Duration = Duration::from_millis(10);
const MAX_BACKOFF: Duration = Duration::from_millis(500);

/// Why the peers' side did not start.
#[derive(Debug, thiserror::Error)]
pub enum PeersError {
    /// The genesis, the key and `raft_id` do not fit together.
    #[error(transparent)]
    Gate(#[from] gate::GateError),
    /// The transport did not start.
    #[error(transparent)]
    Transport(#[from] transport::TransportError),
    /// A peer is configured that the genesis does not know.
    #[error("peers names raft_id {0}, which is not another member of the genesis; remove it")]
    UnknownPeer(u64),
    /// A peer is missing from the configuration, and it is this node that has to dial it.
    #[error("member {raft_id} ({institution}) has no address in peers; add it")]
    NoAddress { raft_id: u64, institution: String },
}

/// What the peers' side needs to know.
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
    /// Whether members, key and addresses fit together, for a node that the members list and that
    /// starts for the first time; needs no network.
    pub fn check(&self) -> Result<(), PeersError> {
        let identity = PeerId::from(self.keypair.public());
        let gate = Gate::new(&self.members, self.raft_id, identity)?;
        gate.check_own()?;
        let highest = self.members.members.last().map_or(0, |m| m.raft_id);
        let known = |raft_id: &u64| gate.others().any(|(id, _)| id == *raft_id);
        // Higher numbers belong to members that came in later, or will.
        let mut unknown = self.addresses.keys().filter(|id| **id <= highest);
        if let Some(raft_id) = unknown.find(|raft_id| !known(raft_id)) {
            return Err(PeersError::UnknownPeer(*raft_id));
        }
        for member in &self.members.members {
            let peer = gate.others().find(|(id, _)| *id == member.raft_id);
            let dials = peer.is_some_and(|(_, peer)| gate.dials(&peer));
            if dials && self.address_of(member).is_none() {
                return Err(PeersError::NoAddress {
                    raft_id: member.raft_id,
                    institution: member.institution.clone(),
                });
            }
        }
        Ok(())
    }

    /// Where the certified members say that it is; what the operator configured counts only for members
    /// of which they say nothing. Else a member that moved would be dialled where it was.
    fn address_of(&self, member: &v1::Member) -> Option<PeerAddress> {
        let certified = member.address.parse().ok();
        certified.or_else(|| self.addresses.get(&member.raft_id).cloned())
    }
}

/// What an operator wants to know of the connection to a member.
#[derive(Debug, Default)]
pub struct LinkStatus {
    /// Where it is; empty: nobody has said.
    pub address: String,
    /// What keeps it away, or did a moment ago, in words; empty: nothing.
    pub problem: String,
}

/// One other member. What keeps its connection and its lanes ends with it.
struct Peer {
    peer: PeerId,
    link: Arc<Link>,
    lanes: HashMap<Lane, LaneQueue>,
    /// Where it is: it is expected from there, and dialled where this node is the one that dials.
    address: Option<(PeerAddress, Vec<AbortOnDrop>)>,
    _lane_tasks: Vec<AbortOnDrop>,
}

/// Who may connect now.
struct AllowList {
    gate: Gate,
    peers: BTreeMap<u64, Peer>,
}

type SharedAllowList = Arc<RwLock<AllowList>>;

fn read(allow_list: &SharedAllowList) -> RwLockReadGuard<'_, AllowList> {
    allow_list.read().unwrap_or_else(PoisonError::into_inner)
}

/// The connections to all other members.
pub struct Peers {
    config: PeersConfig,
    allow_list: SharedAllowList,
    transport: Transport,
    control: libp2p_stream::Control,
    chain_prefix: String,
    /// Lanes that wait for [`Peers::serve`]. They are there from the beginning, for by them peers see
    /// which ledger this node keeps.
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
        // Nobody else has registered them.
        let waiting = LANES.map(|lane| accept(lane).map(|incoming| (lane, incoming)));
        let peers = Arc::new(Peers {
            waiting: Mutex::new(waiting.into_iter().flatten().collect()),
            chain_prefix,
            allow_list: Arc::new(RwLock::new(AllowList {
                gate,
                peers: BTreeMap::new(),
            })),
            config,
            transport,
            control,
            tasks: Mutex::default(),
        });
        let members = peers.config.members.clone();
        peers.update(&members).await?;
        Ok(peers)
    }

    /// From now on these may connect, and nobody else. One that stays under its peer id keeps its
    /// connection; where it moved, it is dialled there next.
    pub async fn update(&self, members: &v1::MemberSet) -> Result<(), PeersError> {
        let identity = PeerId::from(self.config.keypair.public());
        let gate = Gate::new(members, self.config.raft_id, identity)?;
        let gone: Vec<Peer> = {
            let allow_list = &mut *self
                .allow_list
                .write()
                .unwrap_or_else(PoisonError::into_inner);
            let stays = |raft_id: u64, peer: &Peer| gate.raft_id(&peer.peer) == Some(raft_id);
            let gone: Vec<u64> = allow_list
                .peers
                .iter()
                .filter(|(raft_id, peer)| !stays(**raft_id, peer))
                .map(|(raft_id, _)| *raft_id)
                .collect();
            allow_list.gate = gate.clone();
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
                let mut allow_list = self
                    .allow_list
                    .write()
                    .unwrap_or_else(PoisonError::into_inner);
                allow_list.peers.insert(raft_id, peer);
            }
        }
        let mut allow_list = self
            .allow_list
            .write()
            .unwrap_or_else(PoisonError::into_inner);
        for member in &members.members {
            let Some(peer) = allow_list.peers.get_mut(&member.raft_id) else {
                continue;
            };
            let address = self.config.address_of(member);
            let address = address.map_or_else(String::new, |address| format!(", {address}"));
            let (raft_id, institution) = (member.raft_id, &member.institution);
            peer.link
                .rename(format!("member {raft_id} ({institution}{address})"));
            self.set_address(peer, member, gate.dials(&peer.peer));
        }
        Ok(())
    }

    /// Has a peer expected from where the member is now, and dialled there if it is this node that
    /// `dials`.
    fn set_address(&self, peer: &mut Peer, member: &v1::Member, dials: bool) {
        let (raft_id, institution) = (member.raft_id, &member.institution);
        let address = self.config.address_of(member);
        let Some(address) = address else {
            if dials {
                tracing::warn!(raft_id, institution, "no address in peers for this member");
            }
            return;
        };
        let current = peer.address.as_ref();
        if current.is_some_and(|(current, _)| *current == address) {
            return;
        }
        let configured = self.config.addresses.get(&raft_id).filter(|_| dials);
        if let Some(configured) = configured.filter(|configured| **configured != address) {
            tracing::warn!(
                raft_id,
                institution,
                %configured,
                certified = %address,
                "the members certified another address than peers has: dialling the certified \
                 one; fix the setting"
            );
        }
        let mut tasks = vec![self.transport.keep_expected(&peer.link, address.clone())];
        if dials {
            tasks.push(self.transport.keep_dialled(&peer.link, address.clone()));
        }
        peer.address = Some((address, tasks.into_iter().map(AbortOnDrop).collect()));
    }

    async fn open(&self, raft_id: u64, peer_id: PeerId) -> Peer {
        let link = self.transport.add(raft_id, peer_id).await;
        let mut tasks = Vec::new();
        let mut lanes = HashMap::new();
        for lane in LANES {
            let (queue, drain) = LaneQueue::new(lane, raft_id);
            lanes.insert(lane, queue);
            tasks.push(AbortOnDrop(tokio::spawn(keep_open(LaneTask {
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
            address: None,
            _lane_tasks: tasks,
        }
    }

    /// From now on what peers ask goes to `inbound`.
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
        let address = peer.address.as_ref();
        Some(LinkStatus {
            address: address.map_or_else(String::new, |(address, _)| address.to_string()),
            problem: peer.link.last_problem(),
        })
    }

    /// Where peers are listened for.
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
        let mut allow_list = self
            .allow_list
            .write()
            .unwrap_or_else(PoisonError::into_inner);
        allow_list.peers.clear();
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

/// What the near end of a lane needs.
struct LaneTask {
    control: libp2p_stream::Control,
    link: Arc<Link>,
    peer: (u64, PeerId),
    lane: Lane,
    protocol: StreamProtocol,
    queue: mpsc::Receiver<Outgoing>,
}

/// Keeps one stream open while there is a connection, and turns requests away while there is not.
async fn keep_open(mut task: LaneTask) {
    let (raft_id, peer_id) = task.peer;
    let mut state = task.link.watch();
    let mut pause = MIN_BACKOFF;
    loop {
        if !task.link.connected() {
            tokio::select! {
                up = state.wait_for(|state| state.connected()) => if up.is_err() { return },
                outgoing = task.queue.recv() => {
                    let Some(outgoing) = outgoing else { return };
                    outgoing.fail(unreachable(raft_id, "not connected"));
                }
            }
            continue;
        }
        let open = task.control.open_stream(peer_id, task.protocol.clone());
        let ended = match tokio::time::timeout(OPEN_DEADLINE, open).await {
            Ok(Ok(stream)) => {
                let opened = tokio::time::Instant::now();
                let link = task.link.clone();
                let on_frame = move || link.on_frame();
                let end = exchange(stream, (raft_id, task.lane), &mut task.queue, on_frame).await;
                let Some(reason) = end else { return };
                if opened.elapsed() > MAX_BACKOFF {
                    pause = MIN_BACKOFF;
                }
                reason
            }
            Ok(Err(error)) => {
                if matches!(error, OpenStreamError::UnsupportedProtocol(_)) {
                    task.link.report(&LinkProblem::OtherLedger);
                }
                error.to_string()
            }
            Err(_) => "opening it took too long".to_owned(),
        };
        tracing::debug!(peer = raft_id, lane = ?task.lane, reason = %ended, "stream ended");
        task.link.suspect();
        while let Ok(outgoing) = task.queue.try_recv() {
            outgoing.fail(unreachable(raft_id, &ended));
        }
        tokio::time::sleep(jittered(pause)).await;
        pause = (pause * 2).min(MAX_BACKOFF);
    }
}

fn unreachable(peer: u64, detail: &str) -> NetworkError {
    NetworkError::Unreachable {
        peer,
        detail: detail.to_owned(),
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
        let found = {
            let allow_list = read(&allow_list);
            let from = allow_list.gate.raft_id(&peer);
            from.and_then(|from| Some((from, allow_list.peers.get(&from)?.link.clone())))
        };
        let Some((from, link)) = found else {
            tracing::warn!(%peer, "dropped a stream from a non-member");
            continue;
        };
        let inbound = inbound.clone();
        let task = tokio::spawn(async move {
            let on_frame = move || link.on_frame();
            if let Err(error) = serve(stream, lane, from, inbound, on_frame).await {
                tracing::debug!(peer = from, ?lane, %error, "inbound stream ended");
            }
        });
        serving.insert(from, AbortOnDrop(task));
    }
}

/// A task that ends with its owner.
struct AbortOnDrop(JoinHandle<()>);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
