//! The state of the connection to one peer.
//!
//! A peer that does not answer while requests wait is disconnected, so that a connection to a node
//! without power does not linger.

use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use libp2p::swarm::ConnectionId;
use libp2p::{Multiaddr, PeerId};
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use super::link_problems::{LinkProblem, LinkProblems};

/// Two connections in opposite directions that begin within this time are two dials that crossed.
const CROSSING_WINDOW: Duration = Duration::from_secs(5);
/// A peer that is silent for this long while a response is due counts as dead.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(3);
/// A peer that sent a frame within this time is alive on its current connection.
const ACTIVE_WINDOW: Duration = Duration::from_secs(2);

/// What the swarm is asked to do.
#[derive(Debug)]
pub(super) enum Command {
    Dial(PeerId, Vec<Multiaddr>),
    Disconnect(PeerId),
    Allow(PeerId),
    /// The peer may connect from these addresses.
    Expect(PeerId, Vec<IpAddr>),
    Disallow(PeerId),
    Stop,
}

/// What is known of the connection to one peer.
#[derive(Debug, Default)]
pub struct LinkState {
    /// The connection in use.
    pub(super) connection: Option<Connection>,
    /// The total number of failed dials and closed connections.
    pub(super) ended: u64,
    /// Why the last dial failed, if it did.
    pub(super) failed: Option<DialFailure>,
}

/// An established connection.
#[derive(Debug, Clone, Copy)]
pub(super) struct Connection {
    id: ConnectionId,
    /// Whether the node with the lower peer id dialled it.
    by_lower: bool,
    since: Instant,
}

/// Why a dial failed.
#[derive(Debug, Clone)]
pub(super) enum DialFailure {
    /// No handshake.
    Unanswered,
    /// The handshake was with another member's node, which is named.
    Another(String),
    /// The handshake was with an unknown key, which may be corrected at any moment.
    Stranger(PeerId),
    /// The peer said that this node is no longer a member.
    Dismissed,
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
    pub(super) peer: PeerId,
    name: Mutex<Name>,
    pub(super) state: watch::Sender<LinkState>,
    started: Instant,
    /// When the peer last sent a frame or connected, in milliseconds since `started`.
    last_activity_ms: AtomicU64,
    /// Whether it sent a frame on the current connection or, without one, on the last.
    has_sent_frames: AtomicBool,
    has_met_stranger: AtomicBool,
    problems: Mutex<LinkProblems>,
    pub(super) commands: mpsc::Sender<Command>,
}

/// A peer's name in messages.
#[derive(Debug, Default)]
struct Name {
    /// Its `raft_id` and institution. `None`: it is not a member, and nothing about it is logged.
    member: Option<(u64, String)>,
    /// The address that was dialled last.
    address: String,
}

impl Link {
    pub(super) fn new(peer: PeerId, commands: mpsc::Sender<Command>) -> Link {
        Link {
            peer,
            name: Mutex::default(),
            state: watch::Sender::default(),
            started: Instant::now(),
            last_activity_ms: AtomicU64::new(0),
            has_sent_frames: AtomicBool::new(false),
            has_met_stranger: AtomicBool::new(false),
            problems: Mutex::default(),
            commands,
        }
    }

    /// Whether a connection is established.
    pub fn connected(&self) -> bool {
        self.state.borrow().connected()
    }

    /// Subscribes to changes of the connection.
    pub fn watch(&self) -> watch::Receiver<LinkState> {
        self.state.subscribe()
    }

    /// The peer's name in messages.
    pub fn name(&self) -> String {
        let name = self.names();
        match (&name.member, &name.address[..]) {
            (None, _) => "a former member".to_owned(),
            (Some((id, institution)), "") => format!("member {id} ({institution})"),
            (Some((id, institution)), at) => format!("member {id} ({institution}, {at})"),
        }
    }

    /// The address that was dialled last; empty: none is known.
    pub fn address(&self) -> String {
        self.names().address.clone()
    }

    /// Sets the peer's name in log lines.
    pub(super) fn set_member(&self, raft_id: u64, institution: &str) {
        self.names().member = Some((raft_id, institution.to_owned()));
    }

    pub(super) fn set_address(&self, address: String) {
        self.names().address = address;
    }

    fn names(&self) -> MutexGuard<'_, Name> {
        self.name.lock().unwrap_or_else(PoisonError::into_inner)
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
        if matches!(cause, LinkProblem::Stranger(_)) {
            self.has_met_stranger.store(true, Ordering::Relaxed);
        }
        if self.names().member.is_none() || !self.problems().on_problem(cause, Instant::now()) {
            return;
        }
        match cause {
            LinkProblem::Ended => tracing::info!("{}: {cause}", self.name()),
            _ => tracing::warn!("{}: {cause}", self.name()),
        }
    }

    /// Whether a node with an unknown key has responded at the member's address.
    pub fn has_met_stranger(&self) -> bool {
        self.has_met_stranger.load(Ordering::Relaxed)
    }

    /// The current or most recent connection problem, or an empty string.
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

    /// The time since the peer last sent a frame or connected.
    fn silent_for(&self) -> Duration {
        let last_activity = Duration::from_millis(self.last_activity_ms.load(Ordering::Relaxed));
        self.started.elapsed().saturating_sub(last_activity)
    }

    /// A connection was established, with the host `from`. Returns the connection to close, if there
    /// are two now.
    pub(super) fn on_connected(
        &self,
        id: ConnectionId,
        by_lower: bool,
        from: String,
    ) -> Option<ConnectionId> {
        let older = self.state.borrow().connection;
        if let Some(older) = older {
            let keeps_older = if older.by_lower != by_lower
                && older.since.elapsed() < CROSSING_WINDOW
            {
                // The peer decides in the same way, whichever connection it saw first.
                older.by_lower
            } else {
                self.report(&LinkProblem::DuplicateKey(from));
                self.has_sent_frames.load(Ordering::Relaxed) && self.silent_for() < ACTIVE_WINDOW
            };
            if keeps_older {
                return Some(id);
            }
        }
        self.mark_active();
        self.has_sent_frames.store(false, Ordering::Relaxed);
        self.state.send_modify(|state| {
            let since = Instant::now();
            state.connection = Some(Connection {
                id,
                by_lower,
                since,
            });
            state.failed = None;
        });
        older.map(|older| older.id)
    }

    /// Handles a closed connection. If it was silent for long, this node closed it, which does not count as a
    /// rejection by the peer.
    pub(super) fn on_closed(&self, id: ConnectionId) {
        let is_dismissed = {
            let state = self.state.borrow();
            if state.connection.is_none_or(|in_use| in_use.id != id) {
                return;
            }
            matches!(state.failed, Some(DialFailure::Dismissed))
        };
        if is_dismissed {
            self.report(&LinkProblem::Dismissed);
        } else if self.has_sent_frames.load(Ordering::Relaxed) {
            self.report(&LinkProblem::Ended);
        } else if self.silent_for() < ACTIVE_WINDOW {
            self.report(&LinkProblem::ClosesConnection);
        }
        self.state.send_modify(|state| {
            state.connection = None;
            state.ended += 1;
        });
    }

    /// Handles an unanswered request. If the peer has sent nothing at all, the connection is
    /// closed.
    pub fn suspect(&self) {
        if self.connected() && self.silent_for() > SILENCE_TIMEOUT {
            // If the queue of commands is full, the next unanswered request asks again.
            let _ = self.commands.try_send(Command::Disconnect(self.peer));
        }
    }
}
