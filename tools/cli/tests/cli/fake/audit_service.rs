//! The honest answer of `AuditService`.

use cairn_ledger::data::records::Bodies;
use cairn_ledger::data::state::StateRead as _;
use cairn_proto::v1;
use tonic::Status;

use super::node::{Answer, Backend, Stream, stream};

impl Backend {
    pub fn state(&self) -> v1::StreamStateResponse {
        let records = self.ledger.state.scan(&[], &[], usize::MAX).unwrap();
        let record = |(key, value): (bytes::Bytes, _)| v1::StateRecord {
            value: cairn_ledger::apps::health_codes::code::erasures::served(
                &self.ledger.state,
                &key,
                value,
            )
            .unwrap(),
            key,
        };
        v1::StreamStateResponse {
            checkpoint: Some(self.ledger.checkpoint()),
            records: records.into_iter().map(record).collect(),
        }
    }

    pub fn stream_state(
        &self,
        _: v1::StreamStateRequest,
    ) -> Answer<Stream<v1::StreamStateResponse>> {
        match self.bodies {
            Bodies::All => Ok(stream(vec![self.state()])),
            _ => Err(Status::permission_denied("for auditors")),
        }
    }
}
