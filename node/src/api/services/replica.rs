//! `ReplicaService`: streams the map and its changes to replicas.
//!
//! A stream reads only when its replica asks for the next part, so a slow one costs no memory and
//! delays nobody. It gets larger steps instead, until the changes that it needs are no longer kept.

use std::time::Duration;

use cairn_proto::v1;
use cairn_proto::v1::replica_service_server::ReplicaService;
use futures::stream;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;
use tonic::{Code, Request, Response, Status};

use super::answers::Answers;
use crate::api::audit_log::RestrictedAccess;
use crate::api::errors::{self, Failure, reason};
use crate::api::limits::connections::Connection;
use crate::api::readiness::not_ready_reason;
use crate::backend::{Backend, Views as _};
use crate::replica::codes_warning;
use crate::replica::step::{ChangesNotKept, Step};

/// The shortest time between two steps. Each costs both sides a certificate and a batch, and a
/// replica lags by half of this on average.
const STEP_INTERVAL: Duration = Duration::from_millis(200);

/// Implements `ReplicaService`.
pub struct ReplicaApi {
    pub backend: Backend,
    /// The audit log, which records the start of each stream.
    pub audit: RestrictedAccess,
    pub stop: CancellationToken,
}

#[tonic::async_trait]
impl ReplicaService for ReplicaApi {
    type StreamMapStream = Answers<v1::StreamMapResponse>;

    async fn stream_map(
        &self,
        request: Request<v1::StreamMapRequest>,
    ) -> Result<Response<Self::StreamMapStream>, Status> {
        // The replica then switches to a source that is more up to date.
        if let Some(reason) = not_ready_reason(&self.backend) {
            return Err(Failure::new(Code::Unavailable, reason::NODE_BEHIND, reason).into());
        }
        let connection = Connection::of(&request)?;
        let mut feed = Feed {
            backend: self.backend.clone(),
            position: *request.get_ref(),
            step: None,
            sent: None,
            next_at: Instant::now(),
            _permit: connection.stream()?,
        };
        feed.step = feed.step_if_changed()?;
        let what = match request.get_ref().after {
            Some(after) => format!("the changes of the map after block {}", after.height),
            None => "the whole map and its changes".to_owned(),
        };
        self.audit.read(&request, &what)?;
        let edition = self
            .backend
            .view()
            .filter(|_| request.get_ref().after.is_none());
        let edition = edition.map(|view| view.checkpoint().header().rules_version);
        if let Some(warning) = edition.and_then(codes_warning) {
            tracing::warn!(replica = connection.caller(), "{warning}");
        }
        let parts = stream::try_unfold(feed, |mut feed| async move {
            Ok(Some((feed.next_part().await?, feed)))
        });
        Ok(Response::new(Answers::until(&self.stop, parts)))
    }
}

/// The stream of one replica.
struct Feed {
    backend: Backend,
    /// Where the replica is after the step that is being sent.
    position: v1::StreamMapRequest,
    step: Option<Step>,
    /// The height and the time of the last step's certificate.
    sent: Option<(u64, u64)>,
    next_at: Instant,
    _permit: OwnedSemaphorePermit,
}

impl Feed {
    async fn next_part(&mut self) -> Result<v1::StreamMapResponse, Status> {
        // Reading is synchronous; without this, one copy would delay all other replicas.
        tokio::task::yield_now().await;
        let mut step = match self.step.take() {
            Some(step) => step,
            None => self.next_step().await?,
        };
        let part = step.next_part().map_err(errors::state)?;
        self.step = part.more.then_some(step);
        Ok(part)
    }

    async fn next_step(&mut self) -> Result<Step, Status> {
        let mut certified = self.backend.certified();
        loop {
            sleep_until(self.next_at).await;
            certified.mark_unchanged();
            if let Some(step) = self.step_if_changed()? {
                return Ok(step);
            }
            // With a timeout, because a certificate can be announced just before its view.
            let changed = tokio::time::timeout(STEP_INTERVAL, certified.changed()).await;
            if let Ok(Err(_)) = changed {
                return Err(errors::stopping());
            }
        }
    }

    /// The step to the newest view, unless that was sent already.
    fn step_if_changed(&mut self) -> Result<Option<Step>, Status> {
        let view = self.backend.view().ok_or_else(errors::no_view)?;
        let newest = Some((view.height(), view.checkpoint().latest_as_of_ms()));
        if std::mem::replace(&mut self.sent, newest) == newest {
            return Ok(None);
        }
        self.next_at = Instant::now() + STEP_INTERVAL;
        let (epochs, changes) = (self.backend.known_epochs(), self.backend.map_changes());
        match Step::new(view, &epochs, changes, &mut self.position) {
            Ok(step) => Ok(Some(step)),
            Err(ChangesNotKept) => {
                let message = "this node no longer has the changes since that block";
                Err(Failure::new(Code::OutOfRange, reason::CHANGES_NOT_KEPT, message).into())
            }
        }
    }
}
