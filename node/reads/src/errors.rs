//! Errors for clients: a gRPC code, a message, and `google.rpc.ErrorInfo` with the domain `cairn`
//! and a stable reason. `RetryInfo` is added if waiting helps.
//!
//! Programs may compare reasons; messages may change.

use std::collections::HashMap;
use std::time::Duration;

use cairn_files::excerpt::excerpt;
use cairn_ledger::data::state::StateError;
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt};

/// The domain of every reason.
pub const DOMAIN: &str = "cairn";
/// Maximum size of a message or of a metadata value, in bytes. Both may repeat a part of the request.
const MAX_TEXT: usize = 2 << 10;

/// Stable error reasons of the API. Those of admission and submission are defined in their own
/// modules.
pub mod reason {
    /// This node has no certified checkpoint to answer from.
    pub const NO_CERTIFIED_VIEW: &str = "NO_CERTIFIED_VIEW";
    /// The state could not be read, or a dry run on it failed. The node's log says why.
    pub const STATE_UNREADABLE: &str = "STATE_UNREADABLE";
    /// A request's field is missing or out of its range; the message names it.
    pub const FIELD_INVALID: &str = "FIELD_INVALID";
    /// This listener does not permit the method. The message says who may call it.
    pub const METHOD_RESTRICTED: &str = "METHOD_RESTRICTED";
    /// Restricted values are not sent over the network without TLS.
    pub const TLS_REQUIRED: &str = "TLS_REQUIRED";
    /// A read of restricted data could not be logged, so nothing was shown.
    pub const READ_NOT_RECORDED: &str = "READ_NOT_RECORDED";
    /// The map's value still contains restricted data, until a later block rewrites it.
    pub const VALUE_WITHHELD: &str = "VALUE_WITHHELD";
    /// The record of a lottery needs a body that its author has restricted.
    pub const BODY_WITHHELD: &str = "BODY_WITHHELD";
    /// The page token was not issued by this method.
    pub const PAGE_TOKEN_INVALID: &str = "PAGE_TOKEN_INVALID";
    /// No entry with this id or index is certified.
    pub const ENTRY_NOT_FOUND: &str = "ENTRY_NOT_FOUND";
    /// No block with this height is certified.
    pub const BLOCK_NOT_FOUND: &str = "BLOCK_NOT_FOUND";
    /// No lottery with this id is certified.
    pub const LOTTERY_NOT_FOUND: &str = "LOTTERY_NOT_FOUND";
    /// The lottery has no row with this serial.
    pub const SERIAL_NOT_FOUND: &str = "SERIAL_NOT_FOUND";
    /// The lottery has no tier with this number.
    pub const TIER_NOT_FOUND: &str = "TIER_NOT_FOUND";
    /// The lottery has no attempt with this number.
    pub const ATTEMPT_NOT_FOUND: &str = "ATTEMPT_NOT_FOUND";
    /// The lottery is not drawn yet.
    pub const NOT_DRAWN: &str = "NOT_DRAWN";
    /// The tree is not that large in this node's certified view.
    pub const SIZE_NOT_REACHED: &str = "SIZE_NOT_REACHED";
    /// The node is still building its index of entries, or of an author's public names.
    pub const INDEX_NOT_READY: &str = "INDEX_NOT_READY";
    /// A stream ends because the node stops.
    pub const NODE_STOPPING: &str = "NODE_STOPPING";
    /// The node is catching up after a start, or a stream of checkpoints ends because the node gets no new ones.
    pub const NODE_BEHIND: &str = "NODE_BEHIND";
    /// The members have removed this node, so it does not know the current state.
    pub const NODE_REMOVED: &str = "NODE_REMOVED";
    /// The node's certificate is older than the request allows.
    pub const OLD_ANSWER: &str = "OLD_ANSWER";
    /// The node could not confirm that it has every certified write.
    pub const READ_NOT_CONFIRMED: &str = "READ_NOT_CONFIRMED";
    /// The node has queued an entry that it would now refuse, and another member may still have a copy.
    pub const OUTCOME_UNKNOWN: &str = "OUTCOME_UNKNOWN";
    /// The node has reached its limit of calls or watchers.
    pub const OVERLOADED: &str = "OVERLOADED";
    /// The request did not arrive completely within the timeout.
    pub const REQUEST_TOO_SLOW: &str = "REQUEST_TOO_SLOW";
    /// A request stream was idle for too long.
    pub const STREAM_IDLE: &str = "STREAM_IDLE";
    /// The request never reached a method: too large, compressed, malformed, cancelled or unknown.
    pub const REQUEST_REJECTED: &str = "REQUEST_REJECTED";
    /// The client's deadline, or the longest that a call may take, has passed.
    pub const DEADLINE_EXCEEDED: &str = "DEADLINE_EXCEEDED";
    /// This listener has no such method.
    pub const METHOD_UNKNOWN: &str = "METHOD_UNKNOWN";
    /// This node is a read replica, and only members answer the method.
    pub const MEMBERS_ONLY: &str = "MEMBERS_ONLY";
    /// The changes since a replica's checkpoint are no longer kept; it has to copy the whole map.
    pub const CHANGES_NOT_KEPT: &str = "CHANGES_NOT_KEPT";
    /// The inbox quota of the sender, or of the node, is used up.
    pub const INBOX_FULL: &str = "INBOX_FULL";
    /// The inbox has a later message of this sender about the same subject, or no longer keeps the draft.
    pub const MESSAGE_REPLACED: &str = "MESSAGE_REPLACED";
    /// A message for the inbox could not be written to the disk.
    pub const MESSAGE_NOT_STORED: &str = "MESSAGE_NOT_STORED";
    /// The entry is restricted, although the public record of a lottery needs its body.
    pub const MUST_BE_PUBLIC: &str = "MUST_BE_PUBLIC";
    /// The node's files still contain erased bodies, which must not get into a backup.
    pub const ERASURE_PENDING: &str = "ERASURE_PENDING";
    /// Leadership was not handed over, or not to the member that was named.
    pub const NOT_TRANSFERRED: &str = "NOT_TRANSFERRED";
    /// The snapshot was not made, or the Raft log was not shortened.
    pub const NOT_COMPACTED: &str = "NOT_COMPACTED";
    /// The operator's statement does not replace the rollback check.
    pub const NOT_RESUMED: &str = "NOT_RESUMED";
    /// The state of the newest certified block is being computed for a backup.
    pub const REBUILD_PENDING: &str = "REBUILD_PENDING";
    /// The cluster is formed already, or cannot be.
    pub const INITIALIZE_REJECTED: &str = "INITIALIZE_REJECTED";
}

/// An error that is being built for a client.
#[derive(Debug)]
pub struct Failure {
    code: Code,
    reason: String,
    message: String,
    metadata: HashMap<String, String>,
    retry: Option<Duration>,
}

impl Failure {
    /// Creates an error with a stable reason and a message that says what to do.
    pub fn new(code: Code, reason: impl Into<String>, message: impl Into<String>) -> Failure {
        Failure {
            code,
            reason: reason.into(),
            message: excerpt(&message.into(), MAX_TEXT).into_owned(),
            metadata: HashMap::new(),
            retry: None,
        }
    }

    /// Adds machine-readable metadata.
    pub fn with(mut self, key: &str, value: impl Into<String>) -> Failure {
        let value = excerpt(&value.into(), MAX_TEXT).into_owned();
        self.metadata.insert(key.to_owned(), value);
        self
    }

    /// Says when to try again.
    pub fn retry_in(mut self, delay: Duration) -> Failure {
        self.retry = Some(delay);
        self
    }
}

impl From<Failure> for Status {
    fn from(failure: Failure) -> Status {
        let mut details = ErrorDetails::with_error_info(failure.reason, DOMAIN, failure.metadata);
        if failure.retry.is_some() {
            details.set_retry_info(failure.retry);
        }
        Status::with_error_details(failure.code, failure.message, details)
    }
}

/// A field that is missing or out of range.
pub fn invalid(field: &str, detail: impl std::fmt::Display) -> Status {
    let message = format!("{field}: {detail}");
    Failure::new(Code::InvalidArgument, reason::FIELD_INVALID, message)
        .with("field", field)
        .into()
}

/// What was asked for is not in the certified state.
pub fn not_found(reason: &str, message: impl Into<String>) -> Status {
    Failure::new(Code::NotFound, reason, message).into()
}

/// The error of a node whose index has not caught up with its log.
pub fn index_not_ready() -> Status {
    let message = "this node is still building its index: try another node, or use ListEntries";
    Failure::new(Code::Unavailable, reason::INDEX_NOT_READY, message).into()
}

/// The request needs a larger log or a later block than the view has.
pub fn not_reached(message: impl Into<String>) -> Failure {
    Failure::new(Code::Unavailable, reason::SIZE_NOT_REACHED, message)
        .retry_in(Duration::from_secs(1))
}

/// Why a read has no response.
#[derive(Debug)]
pub enum ReadError {
    /// The client gets this error.
    Refused(Status),
    /// The state could not be read. The text is for the node's log, and not for the client.
    Unreadable(String),
}

impl ReadError {
    pub(crate) fn unreadable(error: impl ToString) -> ReadError {
        ReadError::Unreadable(error.to_string())
    }
}

impl From<Status> for ReadError {
    fn from(status: Status) -> ReadError {
        ReadError::Refused(status)
    }
}

impl From<Failure> for ReadError {
    fn from(failure: Failure) -> ReadError {
        ReadError::Refused(failure.into())
    }
}

impl From<StateError> for ReadError {
    fn from(error: StateError) -> ReadError {
        ReadError::unreadable(error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_repeats_only_a_part_of_a_long_request() {
        let status = invalid(&"键".repeat(70_000), "there is no such field");
        assert!(status.message().ends_with("键: there is no such field"));
        assert!(status.details().len() < 2 * MAX_TEXT);
    }
}
