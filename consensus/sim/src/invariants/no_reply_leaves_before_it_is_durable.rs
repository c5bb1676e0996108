//! What a node sends would survive a power loss at that moment: votes, acknowledged entries and
//! cosignatures. What a leader claims to be committed is synced on a majority. This compares
//! messages with the synced data of the simulated disks. (Bugs 1, 2 and 3 in `planted`.)

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_proto::v1;
use cairn_storage::seal::unseal;
use cairn_storage::{DiskRead as _, SimDisk};

use crate::frames::{APPLIED, GUARD, PURGED, VOTE};
use crate::frames::{Ballot, LogId, stored_applied, stored_guard, stored_log_id, stored_vote};
use crate::notes::Notes;

const NAME: &str = "no_reply_leaves_before_it_is_durable";

pub fn record(index: u64) -> Vec<u8> {
    let mut key = vec![b'r'];
    key.extend_from_slice(&index.to_be_bytes());
    key
}

/// The two disks of a node.
pub struct Medium {
    pub raft: SimDisk,
    pub state: SimDisk,
}

impl Medium {
    /// Whether the state contains the entry. Its log record may be purged, or was never there
    /// because the state came with a snapshot.
    fn applied(&self, index: u64) -> bool {
        let state = self.state.durable(APPLIED);
        purged(&self.raft) >= Some(index) || state.and_then(|at| stored_applied(&at)) >= Some(index)
    }
}

/// The value that a disk has under a key.
enum Held {
    Nothing,
    This(Bytes),
    /// The record was damaged on purpose, so its value is unknown.
    Damaged,
}

fn held(disk: &SimDisk, key: &[u8]) -> Held {
    match disk.durable(key) {
        None => Held::Nothing,
        Some(sealed) => unseal(key, &sealed).map_or(Held::Damaged, Held::This),
    }
}

fn purged(disk: &SimDisk) -> Option<u64> {
    match held(disk, PURGED) {
        Held::This(value) => Some(u64::from_be_bytes(*value.first_chunk()?)),
        Held::Nothing | Held::Damaged => None,
    }
}

/// The vote on the disk, and whether its record was damaged.
fn vote(disk: &SimDisk) -> (Option<Ballot>, bool) {
    match held(disk, VOTE) {
        Held::This(value) => (stored_vote(&value), false),
        Held::Nothing => (None, false),
        Held::Damaged => (None, true),
    }
}

/// The height in the sign guard on the disk.
pub fn guarded(disk: &SimDisk) -> Option<u64> {
    match held(disk, GUARD) {
        Held::This(value) => stored_guard(&value).map(|held| held.0),
        Held::Nothing | Held::Damaged => None,
    }
}

/// The log id of a record on the disk.
pub fn log_id(disk: &SimDisk, index: u64) -> Option<LogId> {
    match held(disk, &record(index)) {
        Held::This(value) => stored_log_id(&value),
        Held::Nothing | Held::Damaged => None,
    }
}

/// The index of the last record on the disk, including unsynced ones.
pub fn last_index(disk: &SimDisk) -> Option<u64> {
    let (key, _) = disk.last(b"r").ok()??;
    Some(u64::from_be_bytes(key.get(1..)?.try_into().ok()?))
}

/// Checks that the votes for a new leader are synced on enough disks. The lying member may vote for
/// anyone.
pub fn elected(
    notes: &Notes,
    leader: Ballot,
    disks: &BTreeMap<u64, Medium>,
    majority: usize,
    liar: Option<u64>,
) {
    let granted = |disk: &Medium| match vote(&disk.raft) {
        (Some(held), _) => held.0 > leader.0 || held == leader,
        (None, damaged) => damaged,
    };
    let granted = |(id, disk): &(&u64, &Medium)| liar == Some(**id) || granted(disk);
    let count = disks.iter().filter(granted).count();
    if count < majority {
        let (term, node) = leader;
        let of = disks.len();
        let what = format!("{node} leads in term {term} with the votes of {count} of {of} disks");
        notes.violation(NAME, what);
    }
}

pub fn voted(notes: &Notes, node: u64, disk: &SimDisk, ballot: Ballot) {
    let (held, damaged) = vote(disk);
    if damaged {
        return;
    }
    if held.is_none_or(|held| held.0 < ballot.0 || (held.0 == ballot.0 && held.1 != ballot.1)) {
        notes.violation(
            NAME,
            format!("{node} votes {ballot:?}, its disk has {held:?}"),
        );
    }
}

/// Checks the acknowledgement of `node` to this leader that it has all entries up to `last`.
pub fn appended(notes: &Notes, node: u64, disk: &Medium, leader: Ballot, last: u64) {
    let overtaken = vote(&disk.raft).0.is_none_or(|held| held != leader);
    let held = disk.raft.durable(&record(last)).is_some() || disk.applied(last);
    if !overtaken && !held {
        let what = format!("{node} says it has all up to {last}, and its disk does not");
        notes.violation(NAME, what);
    }
}

pub fn cosigned(notes: &Notes, node: u64, disk: &SimDisk, notice: &v1::CosignatureNotice) {
    let value = match held(disk, GUARD) {
        Held::This(value) => Some(value),
        Held::Nothing => None,
        Held::Damaged => return,
    };
    let held = value.as_ref().and_then(stored_guard);
    let binds = |(height, hash): (u64, &[u8])| {
        height > notice.height || (height == notice.height && hash == &notice.header_hash[..])
    };
    if !held.is_some_and(binds) {
        let height = notice.height;
        let held = held.map(|(height, _)| height);
        let what = format!("{node} cosigns {height}, its guard on disk has {held:?}");
        notes.violation(NAME, what);
    }
}

/// Checks that more than half of the disks have the entry that a leader claims to be `committed`.
/// The lying member counts if it acknowledged the entry. This applies only while all known nodes
/// are voters.
pub fn committed(
    notes: &Notes,
    leader: u64,
    disks: &BTreeMap<u64, Medium>,
    committed: LogId,
    liar: Option<u64>,
) {
    let (_, index) = committed;
    let holds = |disk: &Medium| match held(&disk.raft, &record(index)) {
        Held::This(value) => stored_log_id(&value) == Some(committed),
        Held::Nothing => disk.applied(index),
        Held::Damaged => true,
    };
    let holds = |(id, disk): &(&u64, &Medium)| liar == Some(**id) || holds(disk);
    let count = disks.iter().filter(holds).count();
    if count * 2 <= disks.len() {
        let of = disks.len();
        let what = format!("{leader} calls {committed:?} committed, on {count} of {of} disks");
        notes.violation(NAME, what);
    }
}
