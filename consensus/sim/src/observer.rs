//! The observer: sees every message, compares it with the disks at that moment, and notes
//! violations and marks.
//!
//! It changes nothing. It sees a lying member's messages before they are altered, and so judges
//! what the node itself sent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_storage::{SimDatabaseVersions, SimDisk};
use tokio::time::Instant;

use crate::database_versions::Adopted;
use crate::frames::{self, Frame, LogId};
use crate::invariants::a_leader_counts_only_its_own_term::Claims;
use crate::invariants::no_reply_leaves_before_it_is_durable::{self as durable, Medium};
use crate::invariants::one_vote_one_leader_one_cosignature::SentMessages;
use crate::notes::{Mark, Notes};

/// A snapshot transfer with activity in this time is still running, or was interrupted by the
/// election.
const TRANSFERRING: Duration = Duration::from_secs(3);
/// An install within this time before a crash counts as interrupted by it.
const JUST_NOW_MS: u64 = 100;

/// The disks of one node.
#[derive(Debug, Clone)]
pub struct Disks {
    pub raft: SimDisk,
    pub ledger: SimDatabaseVersions,
    pub adopted: Adopted,
}

#[derive(Debug, Default)]
struct State {
    messages: SentMessages,
    claims: Claims,
    disks: BTreeMap<u64, Disks>,
    /// When each node last received a part of a snapshot.
    copying: BTreeMap<u64, Instant>,
    /// The senders of the received cosignatures, by receiver and height.
    heard: BTreeMap<(u64, u64), BTreeSet<u64>>,
    /// Whether members change, so that a majority of members is not one of all disks.
    members_change: bool,
    /// The fewest members that there will be, if that is less than at first.
    fewest_members: Option<u64>,
    /// The lying member, if there is one. What it acknowledges need not be true.
    liar: Option<u64>,
    /// The member whose disk lacks what it acknowledged, until it has recovered.
    recovering: Option<u64>,
}

fn media(state: &State) -> BTreeMap<u64, Medium> {
    let disks = state.disks.iter();
    disks.map(|(id, disks)| (*id, disks.medium())).collect()
}

impl Disks {
    fn medium(&self) -> Medium {
        Medium {
            raft: self.raft.clone(),
            state: self.ledger.disk(),
        }
    }
}

/// The observer. Clones share its state.
#[derive(Debug, Clone)]
pub struct Observer {
    notes: Notes,
    /// The number of members at the beginning.
    members: u64,
    state: Arc<Mutex<State>>,
}

impl Observer {
    pub fn new(notes: Notes, members: u64) -> Self {
        Self {
            notes,
            members,
            state: Arc::default(),
        }
    }

    pub fn notes(&self) -> &Notes {
        &self.notes
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn disks_of(&self, node: u64, disks: Disks) {
        self.state().disks.insert(node, disks);
    }

    pub fn disks(&self, node: u64) -> Option<Disks> {
        self.state().disks.get(&node).cloned()
    }

    pub fn lies(&self, node: u64) {
        self.state().liar = Some(node);
    }

    pub fn set_recovering(&self, node: Option<u64>) {
        let state = &mut *self.state();
        state.recovering = node;
        node.inspect(|node| state.messages.forget_lost_elections(*node));
    }

    /// Forgets all messages, because other nodes continue the ledger.
    pub fn reset(&self) {
        *self.state() = State::default();
    }

    pub fn members_change(&self) {
        self.state().members_change = true;
    }

    /// Notes that there may be as few as `members` later.
    pub fn members_may_shrink_to(&self, members: u64) {
        self.state().fewest_members = Some(members);
    }

    /// Checks a message of `from`. Returns true if it is the first one of a new leader.
    pub fn sent(&self, from: u64, frame: &Frame) -> bool {
        let notes = &self.notes;
        let state = &mut *self.state();
        let Some(disk) = state.disks.get(&from).map(|disks| disks.raft.clone()) else {
            return false;
        };
        if state.liar == Some(from) {
            return false;
        }
        match frame {
            Frame::Vote(ballot) => {
                state.messages.voted(notes, from, *ballot);
                durable::voted(notes, from, &disk, *ballot);
                false
            }
            Frame::Append {
                leader, committed, ..
            } => {
                let new = state.messages.led(notes, *leader);
                if new {
                    let fewest = state.fewest_members.unwrap_or(self.members);
                    let majority = usize::try_from(fewest / 2 + 1).unwrap();
                    durable::elected(
                        notes,
                        *leader,
                        &media(state),
                        majority,
                        state.liar.or(state.recovering),
                    );
                }
                if let Some(committed) = committed {
                    self.committed(state, from, *committed);
                    let messages = &state.messages;
                    state.claims.claims(notes, messages, *leader, *committed);
                }
                new
            }
            Frame::Offer(last) => {
                state.claims.heard(*last);
                false
            }
            Frame::Cosignature(notice) => {
                let hash = &notice.header_hash;
                state.messages.cosigned(notes, from, notice.height, hash);
                durable::cosigned(notes, from, &disk, notice);
                false
            }
            Frame::PreVote(_) | Frame::Other => false,
        }
    }

    fn committed(&self, state: &State, leader: u64, committed: LogId) {
        if !state.members_change {
            durable::committed(
                &self.notes,
                leader,
                &media(state),
                committed,
                state.liar.or(state.recovering),
            );
        }
    }

    pub fn members(&self) -> u64 {
        self.members
    }

    /// The last entry of `leader` that more than half of the disks have, of any term.
    pub fn on_most_disks(&self, leader: u64) -> Option<LogId> {
        let state = self.state();
        let disks = media(&state);
        let own = &disks.get(&leader)?.raft;
        let held = |at: LogId| {
            let has = |disk: &&Medium| durable::log_id(&disk.raft, at.1) == Some(at);
            disks.values().filter(has).count() * 2 > disks.len()
        };
        let last = durable::last_index(own)?;
        let known = state.claims.highest();
        (known..=last)
            .rev()
            .filter_map(|index| durable::log_id(own, index))
            .find(|at| held(*at))
    }

    /// Notes a message that `to` received.
    pub fn delivered(&self, from: u64, to: u64, frame: &Frame) {
        if let Frame::Cosignature(notice) = frame {
            self.heard(to, from, notice.height);
        }
    }

    fn heard(&self, by: u64, from: u64, height: u64) {
        let heard = &mut self.state().heard;
        heard.entry((by, height)).or_default().insert(from);
    }

    /// Notes that `to` received a part of a snapshot.
    pub fn copying(&self, to: u64) {
        self.state().copying.insert(to, Instant::now());
    }

    /// Checks the answer of `by` to a request of `to`.
    pub fn answered(&self, by: u64, to: u64, asked: &Frame, answer: &Result<Bytes, String>) {
        let notes = &self.notes;
        let answer = match answer {
            Ok(answer) => answer,
            Err(rejected) => {
                if rejected.contains("ahead of this node's clock") {
                    notes.mark(Mark::ClockAheadLeaderUnheard);
                }
                return;
            }
        };
        let medium = {
            let state = self.state();
            let honest = state.disks.get(&by).filter(|_| state.liar != Some(by));
            honest.map(Disks::medium)
        };
        let Some(medium) = medium else { return };
        let disk = &medium.raft;
        match asked {
            Frame::Vote(ballot) if frames::granted(answer) == Some(*ballot) => {
                self.state().messages.voted(notes, by, *ballot);
                durable::voted(notes, by, disk, *ballot);
            }
            Frame::Append {
                leader,
                last: Some(last),
                ..
            } if answer[..] == *frames::APPENDED => {
                durable::appended(notes, by, &medium, *leader, *last);
            }
            Frame::Cosignature(_) => {
                let Some(notice) = frames::answered(answer) else {
                    return;
                };
                let (height, hash) = (notice.height, &notice.header_hash);
                self.state().messages.cosigned(notes, by, height, hash);
                durable::cosigned(notes, by, disk, &notice);
                self.heard(to, by, height);
            }
            _ => {}
        }
    }

    /// Whether a node is receiving a snapshot.
    pub fn someone_installs(&self) -> bool {
        let state = self.state();
        let mut copying = state.copying.iter();
        copying.any(|(id, at)| {
            let disks = state.disks.get(id);
            at.elapsed() < TRANSFERRING && disks.is_some_and(|disks| disks.ledger.begun().0)
        })
    }

    /// Notes that `node` has this certificate.
    pub fn certified(&self, node: u64, certified: &CertifiedCheckpoint) {
        let state = self.state();
        let heard = state.heard.get(&(node, certified.header().height));
        let delivered = |member: &u64| heard.is_some_and(|heard| heard.contains(member));
        let mut signers = certified.signers().map(|member| member.raft_id);
        if signers.any(|member| member != node && !delivered(&member)) {
            self.notes.mark(Mark::CertificateFromAProposal);
        }
    }

    /// Notes that `node` loses power now.
    pub fn crashes(&self, node: u64, now_ms: u64) {
        let state = self.state();
        let Some(disks) = state.disks.get(&node) else {
            return;
        };
        let guarded = durable::guarded(&disks.raft);
        if guarded > Some(state.messages.highest(node)) {
            self.notes.mark(Mark::CrashBetweenGuardAndSend);
        }
        if disks.ledger.begun().0 {
            self.notes.mark(Mark::CrashBeforeThePointerMoved);
        }
        let adopted = disks.adopted.at();
        if adopted > 0 && now_ms.saturating_sub(adopted) < JUST_NOW_MS {
            self.notes.mark(Mark::CrashAfterThePointerMoved);
        }
    }
}
