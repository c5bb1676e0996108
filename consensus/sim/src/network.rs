//! The simulated network: random delays, lost and duplicate messages, disconnected nodes, and
//! changed messages of lying members.
//!
//! On one lane between two nodes, requests arrive in the order in which they were sent; only
//! duplicates may arrive later. Lanes may overtake each other. A node that crashed neither sends
//! nor receives. The observer sees every message.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use cairn_consensus::{Core, Lane};
use tokio::time::Instant;

use crate::failpoints::Failpoints;
use crate::frames::{self, Frame};
use crate::observer::Observer;
use crate::planted::Planted;
use crate::rng::Rng;
use crate::tampering;
use crate::trace::Trace;

/// How unreliable the network is.
#[derive(Debug, Clone, Copy)]
pub struct NetworkFaults {
    pub delay_ms: (u64, u64),
    pub lost_per_mille: u64,
    /// How many of 1,000 requests arrive a second time, later.
    pub twice_per_mille: u64,
}

impl NetworkFaults {
    pub const FAIR: NetworkFaults = NetworkFaults {
        delay_ms: (1, 3),
        lost_per_mille: 0,
        twice_per_mille: 0,
    };
    pub const ROUGH: NetworkFaults = NetworkFaults {
        delay_ms: (1, 40),
        lost_per_mille: 30,
        twice_per_mille: 30,
    };
}

/// Replaces a byte sequence in one node's outgoing messages with another of the same length.
#[derive(Debug, Clone)]
pub struct Lie {
    pub from: u64,
    pub to: BTreeSet<u64>,
    pub truth: Bytes,
    pub lie: Bytes,
}

/// What happens to a request in transit, if a member lies or a test intervenes.
pub enum Delivery {
    /// Sends it unchanged.
    Unchanged,
    /// Sends another request.
    Replaced(Bytes),
    /// Sends nothing, and notices after a while that no answer comes.
    Lost,
    /// Sends nothing, and returns this as the response.
    Answered(Bytes),
}

/// Decides about each request: sender, receiver, lane, bytes.
pub type MessageTamper = Arc<dyn Fn(u64, u64, Lane, &Bytes) -> Delivery + Send + Sync>;

pub(crate) struct State {
    pub(crate) network_faults: NetworkFaults,
    pub(crate) nodes: BTreeMap<u64, Core>,
    /// Disconnected pairs: sender and receiver.
    cut: BTreeSet<(u64, u64)>,
    /// When the last request on each lane arrives.
    busy_until: BTreeMap<(u64, u64, Lane), Instant>,
    lies: Vec<Lie>,
    tamper: Option<MessageTamper>,
}

/// The additional delay for a part of a snapshot. Real snapshots are larger.
const COPY_PART_MS: (u64, u64) = (0, 400);

/// The simulated network.
#[derive(Clone)]
pub struct SimNetwork {
    state: Arc<Mutex<State>>,
    pub(crate) rng: Rng,
    pub(crate) trace: Trace,
    pub observer: Observer,
    planted: Planted,
    pub failpoints: Failpoints,
}

impl SimNetwork {
    pub fn new(rng: Rng, trace: Trace, observer: Observer, planted: Planted) -> Self {
        let state = State {
            network_faults: NetworkFaults::FAIR,
            nodes: BTreeMap::new(),
            cut: BTreeSet::new(),
            busy_until: BTreeMap::new(),
            lies: Vec::new(),
            tamper: None,
        };
        Self {
            state: Arc::new(Mutex::new(state)),
            rng,
            trace,
            observer,
            planted,
            failpoints: Failpoints::default(),
        }
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn plug_in(&self, node: u64, core: Core) {
        self.state().nodes.insert(node, core);
    }

    pub fn unplug(&self, node: u64) {
        self.state().nodes.remove(&node);
    }

    /// Breaks the reference cycles between the network, its nodes and its `MessageTamper`, which would leak them.
    pub(crate) fn close(&self) {
        self.honest();
        self.state().nodes.clear();
    }

    pub fn set_network_faults(&self, network_faults: NetworkFaults) {
        self.state().network_faults = network_faults;
    }

    /// Disconnects the nodes in `side` from all others.
    pub fn partition(&self, side: &BTreeSet<u64>, all: &[u64]) {
        let cut = all
            .iter()
            .flat_map(|a| all.iter().map(move |b| (*a, *b)))
            .filter(|(a, b)| side.contains(a) != side.contains(b));
        self.state().cut = cut.collect();
    }

    /// Loses all messages of `from` to `to`, but not those in the other direction.
    pub fn cut_one_way(&self, from: u64, to: u64) {
        self.state().cut.insert((from, to));
    }

    pub fn heal(&self) {
        self.state().cut.clear();
    }

    pub fn lie(&self, lie: Lie) {
        assert_eq!(lie.truth.len(), lie.lie.len(), "frames keep their length");
        self.state().lies.push(lie);
    }

    /// From now on, all messages are sent unchanged.
    pub fn honest(&self) {
        let mut state = self.state();
        state.lies.clear();
        state.tamper = None;
    }

    /// From now on, `tamper` decides about every request.
    pub fn tamper_messages(&self, tamper: MessageTamper) {
        self.state().tamper = Some(tamper);
    }

    pub(crate) fn delivery(&self, from: u64, to: u64, lane: Lane, request: &Bytes) -> Delivery {
        let tamper = self.state().tamper.clone();
        if let Some(tamper) = tamper {
            match tamper(from, to, lane, request) {
                Delivery::Unchanged => {}
                delivery => return delivery,
            }
        }
        let state = self.state();
        let mut lies = state.lies.iter();
        let Some(lie) = lies.find(|lie| lie.from == from && lie.to.contains(&to)) else {
            return Delivery::Unchanged;
        };
        let mut bytes = request.to_vec();
        let mut at = 0;
        while at + lie.truth.len() <= bytes.len() {
            if bytes[at..at + lie.truth.len()] == lie.truth[..] {
                bytes[at..at + lie.truth.len()].copy_from_slice(&lie.lie);
            }
            at += 1;
        }
        Delivery::Replaced(bytes.into())
    }

    /// Changes a request before it is sent, for a planted bug.
    pub(crate) fn tampered(&self, from: u64, request: Bytes, frame: &Frame) -> Bytes {
        let tampered = match (self.planted, frame) {
            (Planted::EarlierTermsCounted, Frame::Append { last: None, .. }) => {
                let counted = self.observer.on_most_disks(from);
                counted.and_then(|counted| tampering::heartbeat(&request, counted))
            }
            (Planted::CommitTravelsTooEarly, Frame::Append { .. }) => {
                tampering::committing(&request)
            }
            (Planted::CopyKeepsOldMembers, Frame::Offer(_)) => {
                tampering::offer(&request, self.observer.members())
            }
            _ => None,
        };
        tampered.unwrap_or(request)
    }

    /// Changes the answer to a request, for a planted bug.
    pub(crate) fn tampered_answer(&self, lane: Lane, request: &[u8], answer: Bytes) -> Bytes {
        let applies = matches!(
            self.planted,
            Planted::ReturnsTooEarly | Planted::WitnessesForget
        ) && lane == Lane::Control;
        let tampered = applies.then(|| tampering::without_cosignatures(request, &answer));
        tampered.flatten().unwrap_or(answer)
    }

    /// The answer that a planted bug invents for a lost request.
    pub(crate) fn made_up(&self, frame: &Frame, why: &str) -> Option<Bytes> {
        let left = self.planted == Planted::LeaverIsHeard;
        if left != why.contains("is not a member") {
            return None;
        }
        match (self.planted, frame) {
            (Planted::StaleAcknowledgements, Frame::Append { last: Some(_), .. }) => {
                Some(Bytes::from_static(frames::APPENDED))
            }
            (
                Planted::VotesMadeUp | Planted::LeaverIsHeard,
                Frame::Vote(ballot) | Frame::PreVote(ballot),
            ) => Some(frames::grant(*ballot)),
            _ => None,
        }
    }

    pub(crate) fn has_cuts(&self) -> bool {
        !self.state().cut.is_empty()
    }

    pub(crate) fn is_cut(&self, from: u64, to: u64) -> bool {
        self.state().cut.contains(&(from, to))
    }

    /// Whether a message of `from` can reach `to` now: both have power, and they are connected.
    pub(crate) fn reaches(&self, from: u64, to: u64) -> bool {
        let dark = |node| self.failpoints.has_triggered(node);
        !dark(from) && !dark(to) && !self.is_cut(from, to)
    }

    /// When a request that is sent now arrives. `None`: never.
    pub(crate) fn arrival(&self, from: u64, to: u64, lane: Lane) -> Option<Instant> {
        let mut state = self.state();
        let mut delay = self.rng.between(
            state.network_faults.delay_ms.0,
            state.network_faults.delay_ms.1,
        );
        if lane == Lane::Snapshot {
            delay += self.rng.between(COPY_PART_MS.0, COPY_PART_MS.1);
        }
        let lost = self.rng.per_mille(state.network_faults.lost_per_mille);
        let earliest = Instant::now() + Duration::from_millis(delay);
        let busy = state.busy_until.get(&(from, to, lane)).copied();
        // Timers have a resolution of a millisecond, and two in the same one might run in any
        // order.
        let tick = Duration::from_millis(1);
        let arrival = busy.map_or(earliest, |busy| earliest.max(busy + tick));
        state.busy_until.insert((from, to, lane), arrival);
        (!lost).then_some(arrival)
    }
}
