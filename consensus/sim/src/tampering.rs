//! Changes messages and records for planted bugs and lying leaders.
//!
//! These are functions from bytes to bytes. The formats belong to `consensus` and `storage`. Bytes
//! in another format stay unchanged, and then the planted bug is not caught.

use bytes::Bytes;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use cairn_storage::seal;
use prost::Message as _;

use crate::frames::Ballot;
use crate::raft_frames::{
    Append, Appended, Copying, Entry, Kind, LogId, Payload, Sent, StoredMembers, Vote, Voted,
    WireVote, first_members, read, written,
};

/// The stored Raft configuration with the initial members.
fn first(members: u64) -> StoredMembers {
    first_members((1..=members).collect())
}

/// Raft's position, with the initial members instead of the current ones.
pub fn with_first_members(position: &[u8], members: u64) -> Option<Vec<u8>> {
    let (applied, _): (Option<LogId>, StoredMembers) = read(position)?;
    Some(written(&(applied, first(members))))
}

/// The offer of a snapshot, with the initial members instead of the current ones.
pub fn offer(request: &[u8], members: u64) -> Option<Bytes> {
    let Copying::<&[u8]>::Offer((last, _, name), certificate, files) = read(request)? else {
        return None;
    };
    let position = (last, first(members), name);
    Some(written(&Copying::Offer(position, certificate, files)).into())
}

/// An append of a leader whose clock shows `sent_ms`.
fn appending(sent_ms: u64, append: Append<&[u8]>) -> Bytes {
    Kind::Append.frame(&written(&(sent_ms, append)))
}

/// An append that says that its own entries are committed.
pub fn committing(request: &[u8]) -> Option<Bytes> {
    let (_, body) = Kind::split(request)?;
    let (sent_ms, (leader, before, entries, _)): Sent<Append<&[u8]>> = read(body)?;
    let last = entries.last()?.log_id;
    Some(appending(sent_ms, (leader, before, entries, Some(last))))
}

/// A heartbeat with another commit index.
pub fn heartbeat(request: &[u8], committed: LogId) -> Option<Bytes> {
    let (_, body) = Kind::split(request)?;
    let (sent_ms, append): Sent<Append<&[u8]>> = read(body)?;
    let (leader, before, entries, _) = append;
    let is_heartbeat = entries.is_empty();
    is_heartbeat.then(|| appending(sent_ms, (leader, before, entries, Some(committed))))
}

/// A candidate's vote request that claims that the leader handed over.
pub fn vote(sent_ms: u64, (term, node): Ballot, last: LogId) -> Bytes {
    let asked: Vote = ((term, Some(node), false), Some(last), true);
    Kind::Vote.frame(&written(&(sent_ms, asked)))
}

/// An append with one entry, from a leader whose clock shows `sent_ms`.
pub fn append(
    sent_ms: u64,
    (term, node): Ballot,
    before: Option<LogId>,
    payload: Payload<&[u8]>,
) -> Bytes {
    let log_id = (term, before.map_or(0, |(_, index)| index + 1));
    let entry = Entry { log_id, payload };
    appending(
        sent_ms,
        ((term, Some(node), true), before, vec![entry], None),
    )
}

/// A heartbeat of a leader whose last entry, `last`, is committed.
pub fn beat(sent_ms: u64, (term, node): Ballot, last: LogId) -> Bytes {
    let leader: WireVote = (term, Some(node), true);
    appending(sent_ms, (leader, Some(last), Vec::new(), Some(last)))
}

/// The offer of a snapshot up to `last`.
pub fn snapshot(last: LogId, members: u64) -> Bytes {
    let position = (Some(last), first(members), String::new());
    let certificate: &[u8] = &[];
    written(&Copying::Offer(position, certificate, Vec::new())).into()
}

/// The answer to an append that names a later term.
pub fn higher((term, node): Ballot) -> Bytes {
    written(&Appended::Higher((term, Some(node), false))).into()
}

/// The answer to a vote request that names a later term.
pub fn no_vote((term, node): Ballot) -> Bytes {
    let answer: Voted = ((term, Some(node), false), false, None);
    written(&answer).into()
}

/// The answer to a rollback check, without what the asking member has signed.
pub fn without_cosignatures(request: &[u8], answer: &[u8]) -> Option<Bytes> {
    Kind::split(request).filter(|(kind, _)| *kind == Kind::RollbackCheck)?;
    let mut answer = v1::RollbackCheckResponse::decode(answer).ok()?;
    (answer.cosigned, answer.cosigned_at_start) = (None, None);
    Some(answer.encode_to_vec().into())
}

/// A record of the Raft log with a matching checksum, whatever its content.
pub fn resealed(key: &[u8], sealed: &Bytes) -> Bytes {
    match sealed.get(seal::CHECKSUM_BYTES..) {
        Some(value) => seal::seal(key, value).into(),
        None => sealed.clone(),
    }
}

/// A record of the Raft log whose proposal, if it is one, requests no checkpoint.
pub fn unflagged(key: &[u8], sealed: &[u8]) -> Option<Vec<u8>> {
    let entry: Entry<&[u8]> = read(sealed.get(seal::CHECKSUM_BYTES..)?)?;
    let Payload::Normal(payload) = entry.payload else {
        return None;
    };
    let mut proposal: v1::Proposal = canonical::decode(payload).ok()?;
    proposal.checkpoint = false;
    let payload = canonical::encode(&proposal);
    let entry = Entry {
        log_id: entry.log_id,
        payload: Payload::Normal(&payload[..]),
    };
    Some(seal::seal(key, &written(&entry)))
}
