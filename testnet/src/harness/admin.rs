//! Reads a node's status over its operator socket.

use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use cairn_ledger::apps::lottery::UNCONFIRMED_NAMESPACE;
use cairn_proto::v1::admin_service_client::AdminServiceClient;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use cairn_proto::v1::replica_admin_service_client::ReplicaAdminServiceClient;
use cairn_proto::v1::{
    Checkpoint, GetCheckpointRequest, GetMapProofRequest, GetNodeStatusRequest,
    GetNodeStatusResponse, GetReplicaStatusRequest, GetReplicaStatusResponse, UnconfirmedPeriods,
};
use prost::Message as _;
use tonic::Request;
use tonic::metadata::MetadataValue;
use tonic::transport::{Channel, Endpoint};

/// How long a node may take to serve, to be certified, or to catch up.
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(15);
/// A node on this machine answers within milliseconds, or is busy or gone.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// A read that the node serves however old its certificate is, as in an outage or after a test has moved the clock.
pub fn at_any_age<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    let any = MetadataValue::from_static("any");
    request.metadata_mut().insert("cairn-max-age", any);
    request
}

/// The operator's connection to one node.
#[derive(Debug, Clone)]
pub struct Admin(Channel);

impl Admin {
    /// Connects when first asked.
    pub fn new(socket: &Path) -> anyhow::Result<Admin> {
        let endpoint = Endpoint::from_shared(format!("unix:{}", socket.display()))?
            .connect_timeout(CALL_TIMEOUT)
            .timeout(CALL_TIMEOUT);
        Ok(Admin(endpoint.connect_lazy()))
    }

    /// Asks the node.
    pub async fn status(&self) -> anyhow::Result<GetNodeStatusResponse> {
        let answer = AdminServiceClient::new(self.0.clone())
            .get_node_status(GetNodeStatusRequest {})
            .await;
        Ok(answer.context("the operator's socket")?.into_inner())
    }

    /// The node's newest certificate, which is not verified.
    pub async fn checkpoint(&self) -> anyhow::Result<Checkpoint> {
        let mut client = LedgerServiceClient::new(self.0.clone());
        let answer = client.get_checkpoint(GetCheckpointRequest::default()).await;
        answer?.into_inner().checkpoint.context("no checkpoint")
    }

    /// Whether a period of a lottery has begun, and no block has confirmed when.
    pub async fn has_unconfirmed_periods(&self) -> anyhow::Result<bool> {
        let request = GetMapProofRequest {
            namespace: UNCONFIRMED_NAMESPACE.to_owned(),
            ..Default::default()
        };
        let mut client = LedgerServiceClient::new(self.0.clone());
        let receipt = client
            .get_map_proof(at_any_age(request))
            .await?
            .into_inner()
            .receipt;
        let proof = receipt.and_then(|it| it.proof).context("no proof")?;
        Ok(!UnconfirmedPeriods::decode(proof.value)?.periods.is_empty())
    }

    /// Asks a replica.
    pub async fn replica_status(&self) -> anyhow::Result<GetReplicaStatusResponse> {
        let mut client = ReplicaAdminServiceClient::new(self.0.clone());
        let answer = client.get_replica_status(GetReplicaStatusRequest {}).await;
        Ok(answer.context("the operator's socket")?.into_inner())
    }
}
