//! Decodes messages between members and records on disk, as far as the invariants need them.
//!
//! The formats of records belong to `storage`. If one changes and this file does not, planted bugs
//! are no longer caught.

use bytes::Bytes;
use cairn_consensus::Lane;
use cairn_proto::v1;
use prost::Message as _;

pub use crate::raft_frames::LogId;
use crate::raft_frames::{self, Append, Copying, Kind, Sent, Vote, Voted, WireVote, written};

/// Keys of the Raft database. They must be those in `storage/src/raft_log.rs`.
pub const VOTE: &[u8] = b"mv";
pub const GUARD: &[u8] = b"mg";
pub const PURGED: &[u8] = b"mp";
/// Keys of the state. They must be those in `storage/src/state_store.rs`.
pub const APPLIED: &[u8] = &[0, b'a'];

/// A term, and the candidate that got the vote.
pub type Ballot = (u64, u64);

#[derive(Debug, Clone)]
pub enum Frame {
    Vote(Ballot),
    PreVote(Ballot),
    Append {
        leader: Ballot,
        /// The index of its last entry. `None` for a heartbeat.
        last: Option<u64>,
        /// The commit index of the leader.
        committed: Option<LogId>,
    },
    /// The offer of a snapshot up to this entry.
    Offer(LogId),
    Cosignature(v1::CosignatureNotice),
    Other,
}

fn ballot((term, node, _): WireVote) -> Ballot {
    (term, node.unwrap_or(0))
}

pub fn read(lane: Lane, request: &Bytes) -> Frame {
    let frame = match lane {
        Lane::Snapshot => offer(request),
        Lane::Control | Lane::Append => of_a_kind(request),
        Lane::Forward => None,
    };
    frame.unwrap_or(Frame::Other)
}

fn offer(request: &[u8]) -> Option<Frame> {
    match raft_frames::read(request)? {
        Copying::<&[u8]>::Offer((last, ..), ..) => last.map(Frame::Offer),
        Copying::Chunk(..) | Copying::Finish(_) => None,
    }
}

fn of_a_kind(request: &[u8]) -> Option<Frame> {
    let (kind, body) = Kind::split(request)?;
    let asked = || raft_frames::read::<Sent<Vote>>(body).map(|(_, (vote, ..))| ballot(vote));
    match kind {
        Kind::Vote => asked().map(Frame::Vote),
        Kind::PreVote => asked().map(Frame::PreVote),
        Kind::Append => {
            let (_, append): Sent<Append<&[u8]>> = raft_frames::read(body)?;
            let (leader, before, entries, committed) = append;
            let next = before.map_or(0, |(_, index)| index + 1);
            let count = entries.len() as u64;
            Some(Frame::Append {
                leader: ballot(leader),
                last: (count > 0).then(|| next + count - 1),
                committed,
            })
        }
        Kind::Cosignature => notice(body).map(Frame::Cosignature),
        _ => None,
    }
}

fn notice(body: &[u8]) -> Option<v1::CosignatureNotice> {
    v1::CosignatureNotice::decode(body).ok()
}

/// The vote that an answer grants.
pub fn granted(answer: &Bytes) -> Option<Ballot> {
    let (vote, granted, _): Voted = raft_frames::read(answer)?;
    granted.then(|| ballot(vote))
}

/// The answer of a voter with an empty log that grants `ballot`.
pub fn grant((term, node): Ballot) -> Bytes {
    let answer: Voted = ((term, Some(node), false), true, None);
    written(&answer).into()
}

/// The answer that all entries of an append are synced.
pub const APPENDED: &[u8] = &[0];

/// The cosignature in an answer.
pub fn answered(answer: &Bytes) -> Option<v1::CosignatureNotice> {
    v1::CosignatureAnswer::decode(answer.clone()).ok()?.mine
}

/// The vote in a stored record.
pub fn stored_vote(value: &Bytes) -> Option<Ballot> {
    raft_frames::read(value).map(ballot)
}

/// The last applied index in a stored position.
pub fn stored_applied(value: &Bytes) -> Option<u64> {
    raft_frames::read::<Option<LogId>>(value)?.map(|(_, index)| index)
}

/// The log id in a stored log record.
pub fn stored_log_id(value: &Bytes) -> Option<LogId> {
    raft_frames::read(value)
}

/// Height and header hash in a stored sign guard record.
pub fn stored_guard(value: &Bytes) -> Option<(u64, &[u8])> {
    let height = value.get(8..16)?.try_into().ok()?;
    Some((u64::from_be_bytes(height), value.get(16..48)?))
}
