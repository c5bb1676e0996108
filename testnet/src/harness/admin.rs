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
use tonic::transport::{Channel, Endpoint};

/// How long a node may take to serve, to be certified, or to catch up.
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(15);
/// A node on this machine answers within milliseconds, or is busy or gone.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);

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
        let receipt = client.get_map_proof(request).await?.into_inner().receipt;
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
