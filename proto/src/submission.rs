//! What nodes and clients agree on about `SubmitEntry`, beyond its messages.
//!
//! A rejected entry is an error, whose details contain the entry's status beside the `ErrorInfo`.

use prost::Message as _;
use prost_types::Any;
use tonic::{Response, Status};

use crate::v1::{EntryStatus, SubmitEntryResponse, WaitFor};

const ENTRY_STATUS: &str = "type.googleapis.com/cairn.v1.EntryStatus";

/// The state that a submission waits for. It is never unspecified.
pub fn awaited(wait_for: WaitFor) -> WaitFor {
    match wait_for {
        WaitFor::Committed => WaitFor::Committed,
        WaitFor::Certified | WaitFor::Unspecified => WaitFor::Certified,
    }
}

/// Adds the status of an entry to the details of an error.
pub fn attach_status(error: &Status, entry: &EntryStatus) -> Status {
    let mut details = tonic_types::Status::decode(error.details()).unwrap_or_default();
    details.code = error.code().into();
    error.message().clone_into(&mut details.message);
    details.details.push(Any {
        type_url: ENTRY_STATUS.to_owned(),
        value: entry.encode_to_vec(),
    });
    Status::with_details(
        error.code(),
        error.message(),
        details.encode_to_vec().into(),
    )
}

/// The status of an entry in the details of an error, if there is one.
pub fn attached_status(error: &Status) -> Option<EntryStatus> {
    let details = tonic_types::Status::decode(error.details()).ok()?.details;
    let entry = details
        .iter()
        .find(|detail| detail.type_url == ENTRY_STATUS)?;
    EntryStatus::decode(&entry.value[..]).ok()
}

/// The status that a node reports for a submitted entry, whether in its response or in its error. The status is the
/// node's claim. An error without a status stays an error.
pub fn reported_status(
    result: Result<Response<SubmitEntryResponse>, Status>,
) -> Result<EntryStatus, Status> {
    match result {
        Ok(response) => Ok(response.into_inner().status.unwrap_or_default()),
        Err(error) => attached_status(&error).ok_or(error),
    }
}
