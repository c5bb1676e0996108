//! Keeps bodies of entries and requests of the inbox from read replicas.
//!
//! A replica refuses such a call only after it has received it. So these calls get their channel here, and
//! `clippy.toml` forbids them elsewhere. An address that the settings name as a replica gets none. Any other
//! node is first asked something harmless that only members answer, also those of earlier releases. A load
//! balancer may pass that question to a member and the body to a replica, so an address at which a replica has
//! answered once gets none from then on.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cairn_ledger::data::inbox::MEMBER_HEADER;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use tonic::{Code, Request, Status};
use tonic_types::{ErrorDetails, StatusExt as _};

use crate::nodes::Channel;

/// The reason with which a replica refuses a method.
pub(crate) const MEMBERS_ONLY: &str = "MEMBERS_ONLY";

const HAS_RESPONDED: &str = "a read replica has responded at this address";

/// A connection to a node that is no replica.
#[derive(Debug, Clone)]
pub(crate) struct MemberChannel {
    pub channel: Channel,
    /// The number of its member.
    pub member: Option<u64>,
}

/// What is known about the node at the other end of one connection.
#[derive(Debug)]
pub(crate) struct Role {
    is_named_as_replica: bool,
    has_shown_replica: AtomicBool,
    confirmed: Mutex<Option<MemberChannel>>,
}

impl Role {
    pub(crate) fn new(is_named_as_replica: bool) -> Role {
        Role {
            is_named_as_replica,
            has_shown_replica: AtomicBool::new(false),
            confirmed: Mutex::default(),
        }
    }

    fn confirmed(&self) -> MutexGuard<'_, Option<MemberChannel>> {
        self.confirmed
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Has the node asked again, because the address may lead to another one by now.
    pub(crate) fn forget(&self) {
        *self.confirmed() = None;
    }

    /// Notes that a replica has answered at this connection's address.
    pub(crate) fn note_replica(&self) {
        self.has_shown_replica.store(true, Ordering::Relaxed);
    }

    /// Whether the node is known to be a replica.
    pub(crate) fn is_replica(&self) -> bool {
        self.is_named_as_replica || self.has_shown_replica.load(Ordering::Relaxed)
    }

    /// `channel`, if its node is no replica.
    pub(crate) async fn confirm(
        &self,
        channel: Channel,
        timeout: Duration,
    ) -> Result<MemberChannel, Status> {
        if self.is_named_as_replica {
            return Err(refusal("this node is configured as a replica"));
        }
        if self.has_shown_replica.load(Ordering::Relaxed) {
            return Err(refusal(HAS_RESPONDED));
        }
        if let Some(known) = self.confirmed().clone() {
            return Ok(known);
        }
        let entry_id = Hash::ZERO.to_bytes();
        let mut client = LedgerServiceClient::new(channel.clone());
        let answer = client.get_entry_status(Request::new(v1::GetEntryStatusRequest { entry_id }));
        let answer = tokio::time::timeout(timeout, answer).await;
        let headers = match answer.map_err(|_| Status::deadline_exceeded("no response in time"))? {
            Ok(answer) => answer.into_parts().0,
            // A member that sheds reads still takes entries.
            Err(status) if is_from_member(&status) => status.metadata().clone(),
            Err(status) if is_from_replica(&status) => return Err(refusal(HAS_RESPONDED)),
            // No honest node says this of a status, and the caller would take it for the answer to its own question.
            Err(status) if status.code() == Code::NotFound => {
                return Err(Status::unavailable(
                    "the node does not report whether it is a member",
                ));
            }
            Err(status) => return Err(status),
        };
        let member = headers
            .get(MEMBER_HEADER)
            .and_then(|it| it.to_str().ok()?.parse().ok());
        Ok(self
            .confirmed()
            .insert(MemberChannel { channel, member })
            .clone())
    }
}

/// The error for an address that gets no bodies. It is that of a replica, so the caller goes on to the next node.
fn refusal(why: &str) -> Status {
    let message = format!(
        "{why}, and replicas do not serve registers, entries or the inbox; also specify a member's node"
    );
    let details = ErrorDetails::with_error_info(MEMBERS_ONLY, "cairn", []);
    Status::with_error_details(Code::Unavailable, message, details)
}

/// Whether this is the answer of a replica to a call that only members answer.
pub(crate) fn is_from_replica(status: &Status) -> bool {
    let info = status.get_details_error_info();
    info.is_some_and(|info| info.reason == MEMBERS_ONLY)
}

/// A replica looks at the method before its load, so any other refusal for load is a member's.
fn is_from_member(status: &Status) -> bool {
    let info = status.get_details_error_info();
    info.is_some_and(|info| info.reason == "OVERLOADED")
}
