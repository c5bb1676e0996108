//! The libp2p swarm: listens, dials, and keeps one connection to every other member.
//!
//! Of two members, only the one with the lower peer id dials. It retries for ever, with growing,
//! jittered pauses, which are reset only after a connection that lasted, because a peer may accept
//! a connection and then close it. If several connections claim to be the same peer, one on which
//! the peer was heard recently is kept; otherwise the newest wins. A peer that does not answer
//! while requests wait is disconnected, so that a connection to a node without power does not
//! linger.
//!
//! If both sides dialled at the same moment, for example after a common restart, they would close
//! each other's connections.
//!
//! Frames are in `streams`, access in `gate`, and log messages about connections in
//! `link_problems`.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};
use std::time::Duration;

use futures::StreamExt;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{ConnectionId, DialError, SwarmEvent};
use libp2p::{Multiaddr, PeerId, Swarm, SwarmBuilder, identity, noise, tcp, yamux};
use tokio::net::TcpStream;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::address::{self, PeerAddress};
use super::gate::{Behaviour, BehaviourEvent};
use super::link_problems::{LinkProblem, LinkProblems, STABLE_TIME};

/// A dial and its handshake take at most so long.
const DIAL_DEADLINE: Duration = Duration::from_secs(5);
/// Pauses between dials grow from the first to the second; a peer that restarts is back within
/// about a second.
pub(super) const MIN_BACKOFF: Duration = Duration::from_millis(50);
const MAX_BACKOFF: Duration = Duration::from_millis(1_500);
/// Until an address is dialled again where another node answers: that one takes each dial for a further
/// connection of this node, and may end the one that it has.
const WRONG_NODE_BACKOFF: Duration = Duration::from_secs(30);
/// How often it is looked up where members may call from.
const RESOLVE_INTERVAL: Duration = Duration::from_secs(60);
/// Callers that were turned away and are remembered, so that the log names each of them once.
const MAX_STRANGERS: usize = 64;
/// A peer that has said nothing for so long, while an answer is due, is gone.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(3);
/// A peer that said something so lately is there, on the connection that it has.
const ACTIVE_WINDOW: Duration = Duration::from_secs(2);
/// Streams of one connection: four lanes each way, twice while they are being reopened.
const MAX_STREAMS: usize = 32;
/// Queued commands to the swarm: a few per peer.
const COMMANDS: usize = 64;
/// Connections stay open without streams: lanes come and go, members stay.
const NEVER_IDLE: Duration = Duration::from_secs(365 * 24 * 3600);

/// Why the swarm did not start.
#[derive(Debug, thiserror::Error)]
pub enum TransportError {
    /// The listening address is taken or not ours.
    #[error("cannot listen for peers on {address}: {error}; {}", hint(.error))]
    Listen {
        /// As configured.
        address: PeerAddress,
        error: io::Error,
    },
    /// libp2p would not be set up.
    #[error("the peer transport could not be built: {0}")]
    Build(String),
}

fn hint(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::AddrInUse => "another process has this port: stop it or change `listen`",
        io::ErrorKind::AddrNotAvailable => "this machine does not have that address",
        io::ErrorKind::PermissionDenied => "ports below 1024 need privileges: choose a higher one",
        _ => "check `listen`",
    }
}

/// What the swarm is asked to do.
#[derive(Debug)]
enum Command {
    Dial(PeerId, Vec<Multiaddr>),
    Disconnect(PeerId),
    Allow(PeerId),
    /// It may call from these addresses.
    Expect(PeerId, Vec<IpAddr>),
    Disallow(PeerId),
    Stop,
}

/// What is known of the connection to one peer.
#[derive(Debug, Default)]
pub struct LinkState {
    /// The connection in use.
    connection: Option<ConnectionId>,
    /// Dials that failed and connections that ended, ever.
    pub(super) ended: u64,
    /// What came of the last dial, where it was no connection.
    failed: Option<DialFailure>,
}

/// What came of a dial.
#[derive(Debug, Clone)]
enum DialFailure {
    /// No handshake.
    Unanswered,
    /// The handshake was with another node, which is named.
    Another(String),
}

impl LinkState {
    /// Whether a connection is established.
    pub fn connected(&self) -> bool {
        self.connection.is_some()
    }
}

/// The connection to one peer.
#[derive(Debug)]
pub struct Link {
    peer: PeerId,
    /// Number, institution and address, for people.
    name: Mutex<String>,
    state: watch::Sender<LinkState>,
    started: Instant,
    /// When the peer last said anything or connected, milliseconds since `started`.
    last_activity_ms: AtomicU64,
    /// Whether it said anything on the connection in use, or else on the last one.
    has_sent_frames: AtomicBool,
    problems: Mutex<LinkProblems>,
    commands: mpsc::Sender<Command>,
}

impl Link {
    /// Whether a connection is established.
    pub fn connected(&self) -> bool {
        self.state.borrow().connected()
    }

    /// Follows the connection.
    pub fn watch(&self) -> watch::Receiver<LinkState> {
        self.state.subscribe()
    }

    /// Who it is, for people.
    pub fn name(&self) -> String {
        let name = self.name.lock().unwrap_or_else(PoisonError::into_inner);
        name.clone()
    }

    /// Sets the peer's name in log lines.
    pub fn rename(&self, name: String) {
        *self.name.lock().unwrap_or_else(PoisonError::into_inner) = name;
    }

    /// Records that a frame arrived from the peer.
    pub fn on_frame(&self) {
        self.mark_active();
        self.has_sent_frames.store(true, Ordering::Relaxed);
        if self.problems().on_success(Instant::now()) {
            tracing::info!("{}: connected", self.name());
        }
    }

    /// Records a problem, and logs it unless it was logged before.
    pub fn report(&self, cause: &LinkProblem) {
        if !self.problems().on_problem(cause, Instant::now()) {
            return;
        }
        match cause {
            LinkProblem::Ended => tracing::info!("{}: {cause}", self.name()),
            _ => tracing::warn!("{}: {cause}", self.name()),
        }
    }

    /// What keeps the peer away, or did a moment ago; empty: nothing.
    pub fn last_problem(&self) -> String {
        self.problems().last_problem().to_owned()
    }

    fn problems(&self) -> MutexGuard<'_, LinkProblems> {
        self.problems.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn mark_active(&self) {
        let ms = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.last_activity_ms.store(ms, Ordering::Relaxed);
    }

    /// How long ago the peer said something, or connected.
    fn silent_for(&self) -> Duration {
        let last_activity = Duration::from_millis(self.last_activity_ms.load(Ordering::Relaxed));
        self.started.elapsed().saturating_sub(last_activity)
    }

    /// The connection in use ended. One that was silent for long was ended here, which is no rejection.
    fn on_closed(&self) {
        if self.has_sent_frames.load(Ordering::Relaxed) {
            self.report(&LinkProblem::Ended);
        } else if self.silent_for() < ACTIVE_WINDOW {
            self.report(&LinkProblem::ClosesConnection);
        }
    }

    /// The peer left a request without an answer: if it has been silent altogether, the connection
    /// is given up.
    pub fn suspect(&self) {
        if self.connected() && self.silent_for() > SILENCE_TIMEOUT {
            // If the queue of commands is full, the next unanswered request asks again.
            let _ = self.commands.try_send(Command::Disconnect(self.peer));
        }
    }
}

/// The links to all peers. Peers come and go with the members.
type Links = Arc<RwLock<BTreeMap<PeerId, Arc<Link>>>>;

fn link(links: &Links, peer: &PeerId) -> Option<Arc<Link>> {
    let links = links.read().unwrap_or_else(PoisonError::into_inner);
    links.get(peer).cloned()
}

/// The running swarm.
#[derive(Debug)]
pub struct Transport {
    links: Links,
    started: Instant,
    commands: mpsc::Sender<Command>,
    listening: SocketAddr,
}

impl Transport {
    /// Listens on `listen`.
    pub async fn start(
        keypair: identity::Keypair,
        behaviour: Behaviour,
        listen: &PeerAddress,
    ) -> Result<(Transport, libp2p_stream::Control), TransportError> {
        let mut swarm = build(keypair, behaviour)?;
        let control = swarm.behaviour().streams.new_control();
        let listening =
            listen_on(&mut swarm, listen)
                .await
                .map_err(|error| TransportError::Listen {
                    address: listen.clone(),
                    error,
                })?;

        let (commands, command_queue) = mpsc::channel(COMMANDS);
        let links = Links::default();
        tokio::spawn(drive(swarm, command_queue, links.clone()));
        let transport = Transport {
            links,
            started: Instant::now(),
            commands,
            listening,
        };
        Ok((transport, control))
    }

    /// Lets `peer` connect.
    pub async fn add(&self, raft_id: u64, peer: PeerId) -> Arc<Link> {
        let link = Arc::new(Link {
            peer,
            name: Mutex::new(format!("member {raft_id}")),
            state: watch::channel(LinkState::default()).0,
            started: self.started,
            last_activity_ms: AtomicU64::new(0),
            has_sent_frames: AtomicBool::new(false),
            problems: Mutex::default(),
            commands: self.commands.clone(),
        });
        self.links
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(peer, link.clone());
        let _ = self.commands.send(Command::Allow(peer)).await;
        link
    }

    /// Dials whenever there is no connection, as long as the task lives.
    pub fn keep_dialled(&self, link: &Arc<Link>, address: PeerAddress) -> JoinHandle<()> {
        tokio::spawn(keep_dialled(link.clone(), address))
    }

    /// Keeps places for callers from where the peer is, as long as the task lives.
    pub fn keep_expected(&self, link: &Arc<Link>, address: PeerAddress) -> JoinHandle<()> {
        tokio::spawn(keep_expected(link.clone(), address))
    }

    /// Closes the connection to `peer` and lets it in no more.
    pub async fn remove(&self, peer: &PeerId) {
        let _ = self.commands.send(Command::Disallow(*peer)).await;
        let mut links = self.links.write().unwrap_or_else(PoisonError::into_inner);
        if let Some(link) = links.remove(peer) {
            link.state.send_modify(|state| state.connection = None);
        }
    }

    /// Where it listens, with the port that the system gave.
    pub fn listening(&self) -> SocketAddr {
        self.listening
    }

    /// Closes all connections and stops.
    pub async fn stop(&self) {
        let _ = self.commands.send(Command::Stop).await;
        self.commands.closed().await;
    }
}

fn build(
    keypair: identity::Keypair,
    behaviour: Behaviour,
) -> Result<Swarm<Behaviour>, TransportError> {
    let failed = |detail: String| TransportError::Build(detail);
    let muxer = || {
        let mut config = yamux::Config::default();
        config.set_max_num_streams(MAX_STREAMS);
        config
    };
    let swarm = SwarmBuilder::with_existing_identity(keypair)
        .with_tokio()
        .with_tcp(
            tcp::Config::default().nodelay(true),
            noise::Config::new,
            muxer,
        )
        .map_err(|e| failed(e.to_string()))?
        .with_behaviour(|_| behaviour)
        .map_err(|e| failed(e.to_string()))?
        .with_swarm_config(|config| config.with_idle_connection_timeout(NEVER_IDLE))
        .with_connection_timeout(DIAL_DEADLINE)
        .build();
    Ok(swarm)
}

/// Listens, and returns the address with its real port. libp2p shares ports with whoever else
/// allows it, and would split the peers' connections between two processes; so the port is first
/// taken alone. Nor does it hear IPv4 on `[::]`, as other programs do, so that has a listener too.
async fn listen_on(swarm: &mut Swarm<Behaviour>, listen: &PeerAddress) -> io::Result<SocketAddr> {
    let first = listen.resolve().await?.into_iter().next();
    let address = first.ok_or(io::ErrorKind::AddrNotAvailable)?;
    let address = TcpListener::bind(address)?.local_addr()?;
    let all = (address.ip() == Ipv6Addr::UNSPECIFIED)
        .then(|| SocketAddr::from((Ipv4Addr::UNSPECIFIED, address.port())));
    for address in [address].into_iter().chain(all) {
        swarm
            .listen_on(address::multiaddr(address))
            .map_err(|e| io::Error::other(e.to_string()))?;
    }
    loop {
        match swarm.select_next_some().await {
            // Of all addresses it names one after the other.
            SwarmEvent::NewListenAddr { .. } => return Ok(address),
            SwarmEvent::ListenerError { error, .. } => return Err(error),
            SwarmEvent::ListenerClosed {
                reason: Err(error), ..
            } => return Err(error),
            _ => {}
        }
    }
}

/// Looks up where the peer is, again and again.
async fn keep_expected(link: Arc<Link>, address: PeerAddress) {
    loop {
        // Where a name is not found, what was found before stays.
        if let Ok(found) = address.resolve().await {
            let found = found.iter().map(|found| found.ip().to_canonical());
            let expect = Command::Expect(link.peer, found.collect());
            if link.commands.send(expect).await.is_err() {
                return;
            }
        }
        tokio::time::sleep(RESOLVE_INTERVAL).await;
    }
}

/// Dials whenever there is no connection.
async fn keep_dialled(link: Arc<Link>, address: PeerAddress) {
    let mut state = link.watch();
    let mut pause = MIN_BACKOFF;
    loop {
        if state.wait_for(|state| !state.connected()).await.is_err() {
            return;
        }
        let ended = state.borrow_and_update().ended;
        match address.resolve().await {
            Ok(found) => {
                let to = found.iter().copied().map(address::multiaddr).collect();
                if link
                    .commands
                    .send(Command::Dial(link.peer, to))
                    .await
                    .is_err()
                {
                    return;
                }
                let decided = state.wait_for(|s| s.connected() || s.ended > ended);
                // libp2p has its own deadline; this one is for a dial that it never reports.
                let _ = tokio::time::timeout(DIAL_DEADLINE * 2, decided).await;
                let failed = state.borrow().failed.clone();
                match failed {
                    Some(DialFailure::Another(node)) => {
                        link.report(&LinkProblem::OtherNode(node));
                        pause = WRONG_NODE_BACKOFF;
                    }
                    Some(DialFailure::Unanswered) => link.report(&diagnose(&found).await),
                    None => {
                        let connected_at = Instant::now();
                        let _ = state.wait_for(|state| !state.connected()).await;
                        if connected_at.elapsed() >= STABLE_TIME {
                            pause = MIN_BACKOFF;
                        }
                    }
                }
            }
            Err(error) => link.report(&LinkProblem::NameNotFound(error.to_string())),
        }
        tokio::time::sleep(jittered(pause)).await;
        pause = (pause * 2).min(MAX_BACKOFF);
        if link.commands.is_closed() {
            return;
        }
    }
}

/// Why nobody shook hands there. libp2p's error has the system's somewhere inside, as text; asking the
/// system again is shorter, and right.
async fn diagnose(addresses: &[SocketAddr]) -> LinkProblem {
    match tokio::time::timeout(DIAL_DEADLINE, TcpStream::connect(addresses)).await {
        Ok(Ok(_)) => LinkProblem::OtherProgram,
        Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => LinkProblem::Rejected,
        Ok(Err(error)) => LinkProblem::NoAnswer(error.to_string()),
        Err(_) => LinkProblem::NoAnswer(format!("in {DIAL_DEADLINE:?}")),
    }
}

/// Between half of `pause` and all of it, so that nodes that start together do not dial together.
pub fn jittered(pause: Duration) -> Duration {
    let mut byte = [0_u8; 1];
    // Without randomness there is no jitter; nothing else depends on it.
    let _ = getrandom::fill(&mut byte);
    pause / 2 + pause * u32::from(byte[0]) / 512
}

/// Runs the swarm until it is told to stop.
async fn drive(
    mut swarm: Swarm<Behaviour>,
    mut command_queue: mpsc::Receiver<Command>,
    links: Links,
) {
    let mut strangers = Strangers::default();
    loop {
        tokio::select! {
            command = command_queue.recv() => match command {
                Some(Command::Dial(peer, addresses)) => dial(&mut swarm, peer, addresses, &links),
                Some(Command::Disconnect(peer)) => {
                    let _ = swarm.disconnect_peer_id(peer);
                }
                Some(Command::Allow(peer)) => {
                    swarm.behaviour_mut().allowed.allow_peer(peer);
                }
                Some(Command::Expect(peer, addresses)) => {
                    swarm.behaviour_mut().handshakes.expect(peer, addresses);
                }
                Some(Command::Disallow(peer)) => {
                    swarm.behaviour_mut().handshakes.expect(peer, Vec::new());
                    swarm.behaviour_mut().allowed.disallow_peer(peer);
                }
                Some(Command::Stop) | None => break,
            },
            event = swarm.select_next_some() => {
                handle_event(&mut swarm, event, &links, &mut strangers);
            }
        }
    }
    command_queue.close();
    for link in links
        .read()
        .unwrap_or_else(PoisonError::into_inner)
        .values()
    {
        link.state.send_modify(|state| state.connection = None);
    }
}

fn dial(swarm: &mut Swarm<Behaviour>, peer: PeerId, addresses: Vec<Multiaddr>, links: &Links) {
    // A port of its own: dialling from the listening port collides with what is left of the last
    // connection between the same two ports.
    let options = DialOpts::peer_id(peer)
        .condition(PeerCondition::DisconnectedAndNotDialing)
        .addresses(addresses)
        .allocate_new_port()
        .build();
    if let Err(error) = swarm.dial(options) {
        failed(&peer, &error, links);
    }
}

fn failed(peer: &PeerId, error: &DialError, links: &Links) {
    let failed = match error {
        DialError::Transport(_) => Some(DialFailure::Unanswered),
        DialError::LocalPeerId { .. } => Some(DialFailure::Another("this node itself".to_owned())),
        DialError::WrongPeerId { obtained, .. } => {
            let member = link(links, obtained).map(|link| link.name());
            let stranger = || format!("a node of no member ({obtained})");
            Some(DialFailure::Another(member.unwrap_or_else(stranger)))
        }
        // Nothing was dialled: there is a connection, or this node stops.
        _ => None,
    };
    if let Some(link) = link(links, peer) {
        link.state.send_modify(|state| {
            state.ended += 1;
            state.failed = failed;
        });
    }
}

/// Hosts whose callers were turned away last.
#[derive(Debug, Default)]
struct Strangers(VecDeque<String>);

impl Strangers {
    /// Whether `caller` is not among them yet.
    fn is_new(&mut self, caller: String) -> bool {
        if self.0.contains(&caller) {
            return false;
        }
        self.0.truncate(MAX_STRANGERS - 1);
        self.0.push_front(caller);
        true
    }
}

/// Where somebody called from, without the port, which is another one each time.
fn host(address: &Multiaddr) -> String {
    let socket = address::socket_address(address);
    socket.map_or_else(|| address.to_string(), |socket| socket.ip().to_string())
}

/// Keeps the links in step with the swarm.
fn handle_event(
    swarm: &mut Swarm<Behaviour>,
    event: SwarmEvent<BehaviourEvent>,
    links: &Links,
    strangers: &mut Strangers,
) {
    match event {
        SwarmEvent::ConnectionEstablished {
            peer_id,
            connection_id,
            endpoint,
            ..
        } => {
            let Some(link) = link(links, &peer_id) else {
                return;
            };
            let older = link.state.borrow().connection;
            if let Some(older) = older {
                link.report(&LinkProblem::DuplicateKey(host(endpoint.get_remote_address())));
                let is_active = link.has_sent_frames.load(Ordering::Relaxed) && link.silent_for() < ACTIVE_WINDOW;
                swarm.close_connection(if is_active { connection_id } else { older });
                if is_active {
                    return;
                }
            }
            link.mark_active();
            link.has_sent_frames.store(false, Ordering::Relaxed);
            link.state.send_modify(|state| {
                state.connection = Some(connection_id);
                state.failed = None;
            });
        }
        SwarmEvent::ConnectionClosed {
            peer_id,
            connection_id,
            ..
        } => {
            if let Some(link) = link(links, &peer_id)
                && link.state.borrow().connection == Some(connection_id)
            {
                link.on_closed();
                link.state.send_modify(|state| {
                    state.connection = None;
                    state.ended += 1;
                });
            }
        }
        SwarmEvent::OutgoingConnectionError {
            peer_id: Some(peer),
            error,
            ..
        } => failed(&peer, &error, links),
        SwarmEvent::IncomingConnectionError {
            send_back_addr,
            error,
            peer_id,
            ..
            // Not by peer id: a stranger may have any number of them.
        } if strangers.is_new(host(&send_back_addr)) => {
            tracing::warn!(
                from = %send_back_addr,
                peer = peer_id.map(|peer| peer.to_string()),
                %error,
                "connection refused; further ones from this host are not logged for a while"
            );
        }
        SwarmEvent::ListenerError { error, .. } => {
            tracing::warn!(%error, "the listener for peers failed");
        }
        SwarmEvent::ListenerClosed { reason, .. } => {
            tracing::error!(
                ?reason,
                "the listener for peers closed: no peer can dial this node"
            );
        }
        _ => {}
    }
}
