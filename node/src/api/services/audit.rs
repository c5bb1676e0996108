//! `AuditService`: streams the certified state to an auditor whose replay cannot continue because a body was
//! erased.

use std::sync::Arc;

use cairn_ledger::apps::health_codes::code::erasures;
use cairn_ledger::data::state::{StateError, StateRead as _};
use cairn_proto::v1;
use cairn_proto::v1::audit_service_server::AuditService;
use cairn_storage::View;
use futures::stream;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};

use super::answers::Answers;
use super::ledger::stream_permit;
use super::reader::Reader;
use crate::api::audit_log::RestrictedAccess;
use crate::api::errors;
use crate::api::limits::connections::Connection;
use crate::backend::Backend;

/// The target size of a part. The record that exceeds it is the part's last one.
const PART_BYTES: usize = 256 << 10;
/// Records in one read. Each may be the body of the largest entry.
const READ_RECORDS: usize = 16;
/// The ledger's keys begin here. Lower keys are node-local.
const FIRST_KEY: u8 = 1;

/// Implements `AuditService`.
pub struct AuditApi {
    pub backend: Backend,
    /// The audit log, which records each stream.
    pub audit: RestrictedAccess,
    pub stop: CancellationToken,
}

#[tonic::async_trait]
impl AuditService for AuditApi {
    type StreamStateStream = Answers<v1::StreamStateResponse>;

    async fn stream_state(
        &self,
        request: Request<v1::StreamStateRequest>,
    ) -> Result<Response<Self::StreamStateStream>, Status> {
        let connection = Connection::of(&request)?;
        let permits = [
            connection.stream()?,
            stream_permit(&connection.limits().replays)?,
        ];
        let view = Reader::newest(&self.backend)?.view;
        let what = format_args!("the whole state after block {}", view.height());
        self.audit.read(&request, what)?;
        let parts = Parts {
            checkpoint: Some(view.checkpoint().to_proto()),
            from: vec![FIRST_KEY],
            view,
        };
        let parts = stream::try_unfold((parts, permits), |(mut parts, permits)| async move {
            // Reading is synchronous; without this, one stream would delay all others.
            tokio::task::yield_now().await;
            let part = parts.next().map_err(errors::state)?;
            Ok(part.map(|part| (part, (parts, permits))))
        });
        Ok(Response::new(Answers::until(&self.stop, parts)))
    }
}

struct Parts {
    view: Arc<View>,
    checkpoint: Option<v1::Checkpoint>,
    /// The lowest key that was not sent. Empty after the last one.
    from: Vec<u8>,
}

impl Parts {
    fn next(&mut self) -> Result<Option<v1::StreamStateResponse>, StateError> {
        let (mut records, mut bytes) = (Vec::new(), 0);
        while let Some(&kind) = self.from.first().filter(|_| bytes < PART_BYTES) {
            let found = self.view.scan(&[kind], &self.from, READ_RECORDS)?;
            if found.is_empty() {
                self.from = Vec::from_iter(kind.checked_add(1));
            }
            for (key, value) in found {
                if bytes >= PART_BYTES {
                    break;
                }
                let value = erasures::served(&*self.view, &key, value)?;
                bytes += key.len() + value.len();
                self.from = [&key[..], &[0]].concat();
                records.push(v1::StateRecord { key, value });
            }
        }
        let checkpoint = self.checkpoint.take();
        Ok((!records.is_empty()).then_some(v1::StreamStateResponse {
            checkpoint,
            records,
        }))
    }
}
