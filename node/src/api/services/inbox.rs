//! `InboxService`: drafts and other messages between institutions. Requests are signed by registered authors.

use std::sync::Arc;

use cairn_ledger::engine::inbox_access::Denied;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_proto::v1::inbox_service_server::InboxService;
use cairn_reads::request::hash;
use tonic::{Code, Request, Response, Status};

use crate::api::errors::{self, Failure, invalid, reason};
use crate::inbox::{Inbox, InboxFailure, StoreError};

/// Implements `InboxService`.
pub struct InboxApi(pub Arc<Inbox>);

#[tonic::async_trait]
impl InboxService for InboxApi {
    async fn send_message(
        &self,
        request: Request<v1::SendMessageRequest>,
    ) -> Result<Response<v1::SendMessageResponse>, Status> {
        let message = required("message", request.into_inner().message)?;
        Ok(Response::new(self.0.send(message).await.map_err(status)?))
    }

    async fn list_messages(
        &self,
        request: Request<v1::ListMessagesRequest>,
    ) -> Result<Response<v1::ListMessagesResponse>, Status> {
        let query = required("query", request.into_inner().query)?;
        let ids = self.0.list(&query).map_err(status)?;
        let ids = ids.into_iter().map(Hash::to_bytes).collect();
        Ok(Response::new(v1::ListMessagesResponse { ids }))
    }

    async fn get_message(
        &self,
        request: Request<v1::GetMessageRequest>,
    ) -> Result<Response<v1::GetMessageResponse>, Status> {
        let request = request.into_inner();
        let (query, id) = (required("query", request.query)?, hash("id", &request.id)?);
        let message = self.0.get(&query, id).await.map_err(status)?;
        Ok(Response::new(v1::GetMessageResponse { message }))
    }
}

fn required<T>(field: &str, value: Option<T>) -> Result<T, Status> {
    value.ok_or_else(|| invalid(field, "is missing"))
}

pub(super) fn status(failure: InboxFailure) -> Status {
    let (code, reason) = match &failure {
        InboxFailure::NotReady => (Code::Unavailable, reason::NO_CERTIFIED_VIEW),
        InboxFailure::Denied(Denied::State(error)) => return errors::unreadable(error),
        InboxFailure::Denied(denied) => match denied {
            Denied::UnknownKey | Denied::NotInvolved(_) => {
                (Code::PermissionDenied, denied.reason())
            }
            Denied::Clock | Denied::Rejected(..) => (Code::FailedPrecondition, denied.reason()),
            _ => (Code::InvalidArgument, denied.reason()),
        },
        InboxFailure::Store(StoreError::AuthorLimit(..) | StoreError::NodeLimit) => {
            (Code::ResourceExhausted, reason::INBOX_FULL)
        }
        InboxFailure::Store(StoreError::Replaced | StoreError::Obsolete) => {
            (Code::FailedPrecondition, reason::MESSAGE_REPLACED)
        }
        InboxFailure::Store(StoreError::Io(error)) => {
            tracing::error!(%error, "cannot write a message of the inbox");
            (Code::Unavailable, reason::MESSAGE_NOT_STORED)
        }
    };
    Failure::new(code, reason, failure.to_string()).into()
}
