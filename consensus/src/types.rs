//! The types with which openraft is used, and the encoding of its messages.
//!
//! There is one leader per term, so that the term of a block identifies its proposer. Nodes are
//! identified only by `raft_id`; addresses are elsewhere. All messages and records are encoded with
//! postcard. A payload is opaque bytes here; the sequencer and apply interpret it as a proposal.

use std::cell::RefCell;
use std::{fmt, io};

use bytes::Bytes;
use cairn_ledger::engine::apply::Place;
use cairn_storage::seal::Unsealed;
use openraft::impls::leader_id_std;
use openraft::raft::{AppendError, AppendResult, VoteRequest};
use openraft::type_config::alias::CommittedLeaderIdOf;
use serde::de::{DeserializeOwned, Error as _, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Tokio with openraft's seeded random numbers. A node uses a random seed, and the simulator its
/// own, so both have the same runtime.
#[allow(deprecated)] // The replacement is the same type in a crate that we would only add for its name.
pub type Runtime = openraft_rt::deterministic_rng::DeterministicRng<openraft::impls::TokioRuntime>;

openraft::declare_raft_types!(
    /// Cairn's Raft.
    pub Types:
        D = Payload,
        R = Applied,
        NodeId = u64,
        Node = openraft::EmptyNode,
        LeaderId = leader_id_std::LeaderId<u64, u64>,
        AsyncRuntime = Runtime,
);

/// A Raft vote.
pub type Vote = openraft::type_config::alias::VoteOf<Types>;
/// The id of a log entry: term and index.
pub type LogId = openraft::type_config::alias::LogIdOf<Types>;
/// An entry of the Raft log.
pub type Entry = openraft::type_config::alias::EntryOf<Types>;
/// A Raft configuration: voters and learners.
pub type Membership = openraft::Membership<u64, openraft::EmptyNode>;
/// A Raft configuration with the log id of its entry.
pub type StoredMembership = openraft::type_config::alias::StoredMembershipOf<Types>;

/// The position of a snapshot: its last log id and its configuration.
pub type SnapshotMeta = openraft::type_config::alias::SnapshotMetaOf<Types>;

/// A request for a vote or a pre-vote, as it is sent. It is a type of its own, so that its bytes stay
/// the same for all versions of openraft, and members can upgrade one by one.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct VoteMessage {
    pub(crate) vote: Vote,
    pub(crate) last_log_id: Option<LogId>,
    /// The candidate claims that the leader has handed leadership over to it.
    pub(crate) is_transfer: bool,
}

impl From<VoteRequest<Types>> for VoteMessage {
    fn from(request: VoteRequest<Types>) -> VoteMessage {
        VoteMessage {
            vote: request.vote,
            last_log_id: request.last_log_id,
            is_transfer: request.leadership_transfer_from.is_some(),
        }
    }
}

/// The answer to an append, as it is sent. Like [`VoteMessage`], it keeps its bytes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum AppendAnswer {
    Success,
    /// No member sends it. It keeps the numbers of the other variants.
    PartialSuccess(Option<LogId>),
    Conflict,
    HigherVote(Vote),
}

impl From<AppendResult<Types>> for AppendAnswer {
    fn from(result: AppendResult<Types>) -> AppendAnswer {
        match result {
            Ok(_) => AppendAnswer::Success,
            Err(AppendError::Conflict { .. }) => AppendAnswer::Conflict,
            Err(AppendError::HigherVote(vote)) => AppendAnswer::HigherVote(vote),
        }
    }
}

/// The most bytes of entries in one append, which has at least one entry. This is a few blocks, so
/// that a slow link shows progress before `raft::network::PROGRESS_DEADLINE`.
pub const MAX_APPEND_BYTES: usize = 4 << 20;

/// Raft's position in the state. It is written with every block.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(crate) last_applied: Option<LogId>,
    pub(crate) membership: StoredMembership,
}

/// The term and index that a header contains. They are certified, because a sender could otherwise
/// invent a higher index for a snapshot. The receiver's log would then seem to be the longest, and
/// it could be elected without entries that were acknowledged.
pub(crate) fn place_of(log_id: &LogId) -> Place {
    Place {
        term: *log_id.leader_id,
        index: log_id.index,
    }
}

/// The id of the Raft log entry that contained a block's proposal.
pub(crate) fn log_id(place: Place) -> LogId {
    LogId::new(CommittedLeaderIdOf::<Types>::new(place.term), place.index)
}

/// The payload of a Raft entry: the bytes of one proposal.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct Payload(pub Bytes);

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Payload({} bytes)", self.0.len())
    }
}

impl fmt::Display for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

impl Serialize for Payload {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Serialized as bytes and not as a sequence, which would need one call per byte.
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for Payload {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct AsBytes;
        impl Visitor<'_> for AsBytes {
            type Value = Payload;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("bytes")
            }
            fn visit_bytes<E: serde::de::Error>(self, bytes: &[u8]) -> Result<Payload, E> {
                Ok(Payload(Source::part(bytes)))
            }
            fn visit_byte_buf<E: serde::de::Error>(self, bytes: Vec<u8>) -> Result<Payload, E> {
                Ok(Payload(bytes.into()))
            }
        }
        deserializer
            .deserialize_byte_buf(AsBytes)
            .map_err(|error| D::Error::custom(format_args!("a payload: {error}")))
    }
}

/// The result of applying a log entry, for its proposer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Applied {
    /// The height of the block, or 0 if the entry made no block.
    pub height: u64,
}

impl fmt::Display for Applied {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "height {}", self.height)
    }
}

/// Encodes a record or a message.
pub fn to_bytes<T: Serialize>(value: &T) -> io::Result<Bytes> {
    encoded(value, Vec::with_capacity).map(Bytes::from)
}

/// Encodes a record that will get a checksum.
pub fn to_record<T: Serialize>(value: &T) -> io::Result<Unsealed> {
    encoded(value, Unsealed::with_capacity)
}

/// Encodes into a buffer of the right size, because blocks are long and a growing buffer would be
/// copied repeatedly.
fn encoded<T: Serialize, B: Extend<u8>>(
    value: &T,
    with_capacity: impl FnOnce(usize) -> B,
) -> io::Result<B> {
    postcard::experimental::serialized_size(value)
        .and_then(|size| postcard::to_extend(value, with_capacity(size)))
        .map_err(|error| invalid("could not be encoded", error))
}

/// Decodes a record or a message. All bytes must be used.
pub fn from_bytes<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    let (value, rest) =
        postcard::take_from_bytes(bytes).map_err(|error| invalid("could not be decoded", error))?;
    if rest.is_empty() {
        Ok(value)
    } else {
        Err(invalid("has trailing bytes", rest.len()))
    }
}

/// Decodes a message without copying its long payloads. These keep the whole message in memory.
pub fn from_shared<T: DeserializeOwned>(bytes: &Bytes) -> io::Result<T> {
    let _decoding = Source::of(bytes);
    from_bytes(bytes)
}

/// Payloads that are shorter are copied, so that they do not keep a long message in memory.
const LONG_PAYLOAD: usize = 64 << 10;

thread_local! {
    static DECODING: RefCell<Option<Bytes>> = const { RefCell::new(None) };
}

/// Sets [`DECODING`], the message that this thread decodes, until it is dropped. Payloads need it,
/// because serde passes them as slices without their owner.
struct Source;

impl Source {
    fn of(bytes: &Bytes) -> Source {
        DECODING.set(Some(bytes.clone()));
        Source
    }

    /// A payload as part of that message, or a copy if there is none.
    fn part(bytes: &[u8]) -> Bytes {
        DECODING.with_borrow(|message| {
            let around = message.as_ref().filter(|message| {
                let (outer, inner) = (message.as_ptr_range(), bytes.as_ptr_range());
                outer.start <= inner.start && inner.end <= outer.end
            });
            match around {
                Some(message) if bytes.len() >= LONG_PAYLOAD => message.slice_ref(bytes),
                _ => Bytes::copy_from_slice(bytes),
            }
        })
    }
}

impl Drop for Source {
    fn drop(&mut self) {
        DECODING.set(None);
    }
}

fn invalid(what: &str, detail: impl fmt::Display) -> io::Error {
    io::Error::new(
        io::ErrorKind::InvalidData,
        format!("a Raft record {what}: {detail}"),
    )
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_payload_travels_as_bytes() {
        let payload = Payload(Bytes::from_static(b"twelve bytes"));
        let bytes = to_bytes(&payload).unwrap();
        assert_eq!(bytes.len(), 13, "one length byte and the bytes");
        assert_eq!(from_bytes::<Payload>(&bytes).unwrap(), payload);
        let longer = [bytes.as_ref(), b"x"].concat();
        assert!(from_bytes::<Payload>(&longer).is_err());
    }

    /// Logs on disk and members with another version have these bytes.
    #[test]
    fn records_and_messages_keep_their_bytes() {
        use openraft::EntryPayload;
        use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, VoteResponse};
        use openraft::type_config::alias::CommittedLeaderIdOf;

        fn assert_bytes<T: Serialize>(value: &T, expected: &[u8]) {
            assert_eq!(to_bytes(value).unwrap(), expected);
        }
        let at = |index| LogId::new(CommittedLeaderIdOf::<Types>::new(2), index);
        let leader = Vote::new_committed(2, 1);
        let mut request = VoteRequest::new(Vote::new(3, 4), Some(at(9)));
        request.leadership_transfer_from = Some(leader);
        assert_bytes(&VoteMessage::from(request), &[3, 1, 4, 0, 1, 2, 9, 1]);
        let answer = VoteResponse::<Types>::new(leader, Some(at(9)), true);
        assert_bytes(&answer, &[2, 1, 1, 1, 1, 1, 2, 9]);
        let voters = Membership::new_with_defaults(vec![[1, 4].into()], [5]);
        let payloads = [
            EntryPayload::Blank,
            EntryPayload::Normal(Payload(vec![7].into())),
            EntryPayload::Membership(voters),
        ];
        let entries = (10..).zip(payloads).map(|(index, payload)| Entry {
            log_id: at(index),
            payload,
        });
        let append = AppendEntriesRequest::<Types> {
            vote: leader,
            prev_log_id: Some(at(9)),
            entries: entries.collect(),
            leader_commit: None,
        };
        let parts: [&[u8]; 5] = [
            &[2, 1, 1, 1, 1, 2, 9, 3],
            &[2, 10, 0],
            &[2, 11, 1, 1, 7],
            &[2, 12, 2, 1, 2, 1, 4, 3, 1, 4, 5],
            &[0],
        ];
        assert_bytes(&append, &parts.concat());
        assert_bytes(&AppendAnswer::Success, &[0]);
        assert_bytes(&AppendAnswer::Conflict, &[2]);
        assert_bytes(&AppendAnswer::HigherVote(leader), &[3, 2, 1, 1, 1]);
        let transfer = TransferLeaderRequest::<Types>::new(leader, 4, Some(at(9)));
        assert_bytes(&transfer, &[2, 1, 1, 1, 4, 1, 2, 9]);
        let snapshot = SnapshotMeta {
            last_log_id: Some(at(9)),
            last_membership: StoredMembership::new(
                Some(at(8)),
                Membership::new_with_defaults(vec![[4].into()], []),
            ),
        };
        assert_bytes(&snapshot, &[1, 2, 9, 1, 2, 8, 1, 1, 4, 1, 4, 0]);
    }

    #[test]
    fn only_a_long_payload_of_a_shared_message_stays_where_it_lies() {
        let payload = |len: usize| Payload(vec![7; len].into());
        for (len, shared, stays) in [
            (LONG_PAYLOAD, true, true),
            (LONG_PAYLOAD, false, false),
            (LONG_PAYLOAD - 1, true, false),
        ] {
            let bytes = to_bytes(&payload(len)).unwrap();
            let decoded: Payload = match shared {
                true => from_shared(&bytes).unwrap(),
                false => from_bytes(&bytes).unwrap(),
            };
            assert_eq!(decoded, payload(len));
            let within = bytes.as_ptr_range().contains(&decoded.0.as_ptr());
            assert_eq!(within, stays, "{len} bytes");
        }
    }
}
