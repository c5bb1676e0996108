//! The kinds of requests between members.

use bytes::{BufMut, Bytes, BytesMut};

/// The kind of a request, in the first byte on the control and append lanes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum RequestKind {
    Vote = 1,
    PreVote = 2,
    Append = 3,
    TransferLeader = 4,
    Cosignature = 5,
    Epochs = 6,
    RollbackCheck = 7,
    TreeHead = 8,
    Cosignatures = 9,
    Overdue = 10,
    Accusation = 11,
    /// Only on the snapshot lane.
    State = 12,
    /// Only on the snapshot lane.
    Certificates = 13,
    /// Without a body. The response is the height in the sign guard, as 8 big-endian bytes.
    SignedHeight = 14,
}

impl RequestKind {
    pub(crate) fn split(request: &Bytes) -> Option<(RequestKind, Bytes)> {
        let kind = match request.first()? {
            1 => RequestKind::Vote,
            2 => RequestKind::PreVote,
            3 => RequestKind::Append,
            4 => RequestKind::TransferLeader,
            5 => RequestKind::Cosignature,
            6 => RequestKind::Epochs,
            7 => RequestKind::RollbackCheck,
            8 => RequestKind::TreeHead,
            9 => RequestKind::Cosignatures,
            10 => RequestKind::Overdue,
            11 => RequestKind::Accusation,
            12 => RequestKind::State,
            13 => RequestKind::Certificates,
            14 => RequestKind::SignedHeight,
            _ => return None,
        };
        Some((kind, request.slice(1..)))
    }

    /// Whether its sender leads, or asks for votes.
    pub(crate) fn claims_leadership(self) -> bool {
        use RequestKind::{Append, PreVote, TransferLeader, Vote};
        matches!(self, Vote | PreVote | Append | TransferLeader)
    }

    pub(crate) fn frame(self, body: &[u8]) -> Bytes {
        let mut frame = BytesMut::with_capacity(1 + body.len());
        frame.put_u8(self as u8);
        frame.put_slice(body);
        frame.freeze()
    }
}
