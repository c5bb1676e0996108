//! The kinds of requests between members.

use bytes::{BufMut, Bytes, BytesMut};

/// The kind of a request, in the first byte on the control and append lanes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Kind {
    Vote = 1,
    PreVote = 2,
    Append = 3,
    TransferLeader = 4,
    Cosignature = 5,
    Epochs = 6,
    RollbackCheck = 7,
    TreeHead = 8,
    Cosignatures = 9,
}

impl Kind {
    pub(crate) fn split(request: &Bytes) -> Option<(Kind, Bytes)> {
        let kind = match request.first()? {
            1 => Kind::Vote,
            2 => Kind::PreVote,
            3 => Kind::Append,
            4 => Kind::TransferLeader,
            5 => Kind::Cosignature,
            6 => Kind::Epochs,
            7 => Kind::RollbackCheck,
            8 => Kind::TreeHead,
            9 => Kind::Cosignatures,
            _ => return None,
        };
        Some((kind, request.slice(1..)))
    }

    pub(crate) fn frame(self, body: &[u8]) -> Bytes {
        let mut frame = BytesMut::with_capacity(1 + body.len());
        frame.put_u8(self as u8);
        frame.put_slice(body);
        frame.freeze()
    }
}
