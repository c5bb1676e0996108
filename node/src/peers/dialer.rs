//! Dials a member whenever there is no connection to it.
//!
//! Every member dials every other, so it is enough if one direction works: a member may be behind a
//! firewall, or have a new address that nobody knows yet. All known addresses are tried in turn.
//! Pauses grow and are jittered. They are reset only after a connection that lasted, because a peer
//! may accept a connection and then close it.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::time::Instant;

use super::address::{self, PeerAddress};
use super::link::{Command, DialFailure, Link, LinkState};
use super::link_problems::{LinkProblem, STABLE_TIME};

/// The timeout of a dial, including its handshake.
pub(super) const DIAL_DEADLINE: Duration = Duration::from_secs(5);
/// The minimum and maximum backoff between dials. A peer that restarts is reconnected within about
/// a second.
pub(super) const MIN_BACKOFF: Duration = Duration::from_millis(50);
const MAX_BACKOFF: Duration = Duration::from_millis(1_500);
/// The backoff for an address at which retrying cannot help. Another member there treats each dial as
/// a new connection from this node, and may close the existing one.
const LONG_BACKOFF: Duration = Duration::from_secs(30);
/// The node with the higher peer id dials this much later, so that dials seldom cross. It is well
/// below the time after which followers replace a leader without a connection.
const SECOND_DIALER_DELAY: Duration = Duration::from_millis(150);
/// The interval at which members' host names are resolved again.
const RESOLVE_INTERVAL: Duration = Duration::from_secs(60);

/// Reserves handshake slots for the peer's addresses, which are resolved periodically.
pub(super) async fn keep_expected(link: Arc<Link>, addresses: Vec<PeerAddress>) {
    let mut known = vec![Vec::new(); addresses.len()];
    loop {
        for (address, known) in addresses.iter().zip(&mut known) {
            // If resolving fails, the previous addresses are kept.
            if let Ok(found) = address.resolve().await {
                *known = found.iter().map(|at| at.ip().to_canonical()).collect();
            }
        }
        let expect = Command::Expect(link.peer, known.concat());
        if link.commands.send(expect).await.is_err() {
            return;
        }
        tokio::time::sleep(RESOLVE_INTERVAL).await;
    }
}

/// One address of a peer, and when it is dialled next.
struct Target {
    address: PeerAddress,
    due: Instant,
    pause: Duration,
}

/// Dials until the transport stops. `first`: this node has the lower peer id of the two.
pub(super) async fn keep_dialled(link: Arc<Link>, addresses: Vec<PeerAddress>, first: bool) {
    let delay = if first {
        Duration::ZERO
    } else {
        SECOND_DIALER_DELAY
    };
    let target = |address| Target {
        address,
        due: Instant::now() + delay,
        pause: MIN_BACKOFF,
    };
    let mut targets: Vec<Target> = addresses.into_iter().map(target).collect();
    let mut state = link.watch();
    // The address that was dialled last. After a connection that lasted, it is tried first.
    let mut last = 0;
    while !link.commands.is_closed() {
        if link.connected() {
            let since = Instant::now();
            let _ = state.wait_for(|state| !state.connected()).await;
            let lasted = since.elapsed() >= STABLE_TIME;
            let is_dismissed = matches!(state.borrow().failed, Some(DialFailure::Dismissed));
            for (place, target) in targets.iter_mut().enumerate() {
                if is_dismissed {
                    target.pause = LONG_BACKOFF;
                } else if lasted {
                    target.pause = MIN_BACKOFF * if place == last { 1 } else { 2 };
                }
                target.back_off(delay);
            }
        }
        let next = targets
            .iter_mut()
            .enumerate()
            .min_by_key(|(_, target)| target.due);
        let Some((place, target)) = next else {
            link.report(&LinkProblem::NoAddress);
            tokio::time::sleep(MAX_BACKOFF).await;
            continue;
        };
        let connected = async { state.wait_for(LinkState::connected).await.is_ok() };
        if tokio::time::timeout_at(target.due, connected).await.is_ok() {
            continue;
        }
        last = place;
        link.set_address(target.address.to_string());
        let problem = dial(&link, &target.address).await;
        // Meanwhile, the peer may have dialled this node.
        if link.connected() {
            continue;
        }
        if let Some(problem) = problem {
            if matches!(problem, LinkProblem::OtherNode(_) | LinkProblem::Dismissed) {
                target.pause = LONG_BACKOFF;
            }
            link.report(&problem);
        }
        target.back_off(delay);
    }
}

impl Target {
    fn back_off(&mut self, delay: Duration) {
        self.due = Instant::now() + delay + jittered(self.pause);
        self.pause = (self.pause * 2).min(MAX_BACKOFF);
    }
}

/// Dials one address, and waits for the result. Returns why there is no connection, if that is known.
async fn dial(link: &Link, address: &PeerAddress) -> Option<LinkProblem> {
    let found = match address.resolve().await {
        Ok(found) => found,
        Err(error) => return Some(LinkProblem::NameNotFound(error.to_string())),
    };
    let mut state = link.watch();
    let ended = state.borrow_and_update().ended;
    let to = found.iter().copied().map(address::multiaddr).collect();
    link.commands
        .send(Command::Dial(link.peer, to))
        .await
        .ok()?;
    let decided = state.wait_for(|state| state.connected() || state.ended > ended);
    // libp2p has its own deadline; this one is for a dial that it never reports.
    let _ = tokio::time::timeout(DIAL_DEADLINE * 2, decided).await;
    let failed = state.borrow().failed.clone();
    match failed.filter(|_| !link.connected())? {
        DialFailure::Stranger(key) => Some(LinkProblem::Stranger(key.to_string())),
        DialFailure::Another(node) => Some(LinkProblem::OtherNode(node)),
        DialFailure::Dismissed => Some(LinkProblem::Dismissed),
        DialFailure::Unanswered => Some(diagnose(&found).await),
    }
}

/// Finds out why there was no handshake. libp2p's error contains the OS error only as text, so a
/// plain TCP connect is simpler and more exact.
async fn diagnose(addresses: &[SocketAddr]) -> LinkProblem {
    match tokio::time::timeout(DIAL_DEADLINE, TcpStream::connect(addresses)).await {
        Ok(Ok(_)) => LinkProblem::OtherProgram,
        Ok(Err(error)) if error.kind() == std::io::ErrorKind::ConnectionRefused => {
            LinkProblem::Rejected
        }
        Ok(Err(error)) => LinkProblem::NoAnswer(error.to_string()),
        Err(_) => LinkProblem::NoAnswer(format!("in {DIAL_DEADLINE:?}")),
    }
}

/// Between half of `pause` and all of it, so that nodes that start together do not dial together.
pub(super) fn jittered(pause: Duration) -> Duration {
    let mut byte = [0_u8; 1];
    // Without randomness there is no jitter; nothing else depends on it.
    let _ = getrandom::fill(&mut byte);
    pause / 2 + pause * u32::from(byte[0]) / 512
}
