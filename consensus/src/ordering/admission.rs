//! What a call hands in for admission, and why an entry is not admitted.

use bytes::Bytes;
use cairn_ledger::data::admission::{AdmissionError, Admitted};
use cairn_ledger::data::state::StateError;
use tokio::sync::oneshot;

use crate::pending::rejected::SubmitRejected;

/// The entries of one call, which waits for the result of each.
pub(crate) struct AdmissionRequest {
    pub(crate) entries: Vec<Bytes>,
    pub(crate) reply: oneshot::Sender<Vec<Result<Admitted, NotAdmitted>>>,
}

/// Why a node does not admit an entry. The node has sent the entry to nobody.
#[derive(Debug, thiserror::Error)]
pub enum NotAdmitted {
    /// The entry is malformed, or a signature does not verify.
    #[error(transparent)]
    Invalid(#[from] AdmissionError),
    /// This public key has signed, but is not the current key of any author.
    #[error("{}: {}", hex::encode(.0), SubmitRejected::SignerUnknown)]
    SignerUnknown(Vec<u8>),
    /// The entry is restricted, although the public record of a lottery needs its body.
    #[error(
        "the body of this entry is restricted, but everybody needs it to check the lottery; create the entry again, \
         with a public body"
    )]
    MustBePublic,
    /// The node cannot read its state.
    #[error(transparent)]
    State(#[from] StateError),
}
