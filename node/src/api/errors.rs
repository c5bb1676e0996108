//! The errors of a node for clients. `cairn_reads::errors` defines their form and their reasons.

use std::time::Duration;

use cairn_consensus::ReadBarrierError;
use cairn_ledger::data::state::StateError;
use cairn_reads::ReadError;
pub use cairn_reads::errors::{Failure, invalid, reason};
use tonic::{Code, Status};
use tonic_types::StatusExt;

/// The header that lists the compressions that a server accepts.
const ACCEPT_ENCODING: &str = "grpc-accept-encoding";

/// The state could not be read. The cause is logged, and the client gets only a generic error.
pub fn unreadable(error: &dyn std::fmt::Display) -> Status {
    // Such a read is repeated on another thread.
    if !cairn_storage::rocks::needs_disk() {
        tracing::error!(%error, "a read failed");
        crate::disk::scrubber::check_soon();
    }
    let message = "this node cannot read its state; try another node";
    Failure::new(Code::Internal, reason::STATE_UNREADABLE, message).into()
}

/// [`unreadable`], for `map_err`.
pub fn state(error: StateError) -> Status {
    unreadable(&error)
}

/// The error for the client of a read.
pub fn of_read(error: ReadError) -> Status {
    match error {
        ReadError::Refused(status) => status,
        ReadError::Unreadable(cause) => unreadable(&cause),
    }
}

/// The node or one of its limits is overloaded.
pub fn overloaded(message: &str) -> Status {
    Failure::new(Code::ResourceExhausted, reason::OVERLOADED, message)
        .retry_in(Duration::from_secs(1))
        .into()
}

/// A request exceeds its size limit. Unlike [`overloaded`], it has no retry delay, because a retry cannot succeed.
pub fn too_large(message: impl Into<String>) -> Status {
    Failure::new(Code::ResourceExhausted, reason::REQUEST_REJECTED, message).into()
}

/// Whether this error is from [`too_large`].
pub fn is_too_large(status: &Status) -> bool {
    let info = status.get_details_error_info();
    status.code() == Code::ResourceExhausted
        && info.is_some_and(|info| info.reason == reason::REQUEST_REJECTED)
}

/// Gives an error of tonic or of the runtime its `ErrorInfo`. An error that has details stays as it is.
pub fn with_error_info(status: Status) -> Status {
    if !status.details().is_empty() {
        return status;
    }
    // Only the error for a compressed request has this header, which gRPC requires there.
    let encodings = status.metadata().get(ACCEPT_ENCODING);
    let reason = match status.code() {
        // tonic's code for a message that is too large. Other gRPC servers use RESOURCE_EXHAUSTED.
        Code::OutOfRange => return too_large(status.message()),
        Code::Cancelled | Code::DeadlineExceeded => reason::DEADLINE_EXCEEDED,
        Code::Unimplemented if encodings.is_none() => reason::METHOD_UNKNOWN,
        _ => reason::REQUEST_REJECTED,
    };
    let mut detailed = Status::from(Failure::new(status.code(), reason, status.message()));
    if let Some(encodings) = encodings {
        detailed
            .metadata_mut()
            .insert(ACCEPT_ENCODING, encodings.clone());
    }
    detailed
}

/// A value of the map that is not shown to this caller before it is rewritten.
pub fn withheld() -> Status {
    let message = "this value exists, but still contains a health code; the ledger is rewriting such \
                   values after its change to edition 5 of the rules: try again shortly";
    Failure::new(Code::Unavailable, reason::VALUE_WITHHELD, message)
        .retry_in(Duration::from_secs(1))
        .into()
}

/// This listener has no such method.
pub fn unknown_method() -> Status {
    let message = "there is no such method";
    Failure::new(Code::Unimplemented, reason::METHOD_UNKNOWN, message).into()
}

/// A dry run ended without a result.
pub fn check_failed() -> Status {
    let message = "this node could not check the entry against the rules, so it does not know whether they would \
                   accept it; try another node";
    Failure::new(Code::Unavailable, reason::STATE_UNREADABLE, message).into()
}

/// The node stops before a stream has ended.
pub fn stopping() -> Status {
    let message = "this node is shutting down; try another node";
    Failure::new(Code::Unavailable, reason::NODE_STOPPING, message)
        .retry_in(Duration::from_secs(1))
        .into()
}

/// The node has had no new or renewed certificate for this time.
pub fn behind(silence: Duration) -> Status {
    let message = format!(
        "this node has had no new certificate for {} s: it is disconnected, or the ledger has stopped certifying \
         blocks; try another node",
        silence.as_secs()
    );
    Failure::new(Code::Unavailable, reason::NODE_BEHIND, message)
        .retry_in(Duration::from_secs(1))
        .into()
}

/// A replica was asked what only members answer. On `UNAVAILABLE`, every client goes to its next node.
pub fn members_only() -> Status {
    let message = "this node is a read replica, which proves only the current state, such as health codes and \
                   lotteries; for entries, blocks, lists and applicants' proofs, query a member's node";
    Failure::new(Code::Unavailable, reason::MEMBERS_ONLY, message).into()
}

/// A replica was asked for a register. The error is final, so that a client with no other address does not retry.
pub fn no_registers() -> Status {
    let message =
        "this node is a read replica, and replicas do not serve registers; query a member's node";
    Failure::new(Code::FailedPrecondition, reason::MEMBERS_ONLY, message).into()
}

/// A replica lacks a document, and the read is not local.
pub fn absence_unconfirmed() -> Status {
    let message = "this read replica does not have the document, and cannot confirm that it has every certified write; \
                   query a member's node, or request a local read with the field \"local\"";
    Failure::new(Code::Unavailable, reason::MEMBERS_ONLY, message).into()
}

/// The read barrier has failed.
pub fn read_not_confirmed(cause: ReadBarrierError) -> Status {
    let message = format!(
        "this node cannot confirm that it has every certified write: {cause}; retry, use another node, or request a \
         local read, which can miss recent writes, with the field \"local\""
    );
    Failure::new(Code::Unavailable, reason::READ_NOT_CONFIRMED, message)
        .retry_in(Duration::from_secs(1))
        .into()
}

/// The node has just started, and may lack blocks.
pub fn starting() -> Status {
    let message = "this node has just started, and is catching up with the ledger; retry, or use another node";
    Failure::new(Code::Unavailable, reason::NODE_BEHIND, message)
        .retry_in(Duration::from_secs(1))
        .into()
}

/// No certified checkpoint to answer from.
pub fn no_view() -> Status {
    let message =
        "this node has no certified checkpoint to serve reads from yet; retry, or use another node";
    Failure::new(Code::Unavailable, reason::NO_CERTIFIED_VIEW, message)
        .retry_in(Duration::from_secs(1))
        .into()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_reads::errors::{DOMAIN, not_found};

    use super::*;

    #[test]
    fn every_error_has_the_domain_and_a_reason() {
        for status in [
            invalid("code", "must be 32 bytes"),
            not_found(reason::BLOCK_NOT_FOUND, "no"),
            unreadable(&"disk"),
            overloaded("busy"),
            withheld(),
            members_only(),
            no_registers(),
            absence_unconfirmed(),
            read_not_confirmed(ReadBarrierError::TimedOut),
            starting(),
            stopping(),
            behind(Duration::ZERO),
            no_view(),
        ] {
            let details = status.get_error_details();
            let info = details.error_info().unwrap();
            assert_eq!(info.domain, DOMAIN);
            assert!(
                info.reason
                    .bytes()
                    .all(|b| b.is_ascii_uppercase() || b == b'_')
            );
        }
        assert!(no_view().get_error_details().retry_info().is_some());
        assert!(!unreadable(&"secret detail").message().contains("secret"));
    }
}
