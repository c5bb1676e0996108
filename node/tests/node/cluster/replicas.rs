//! Read replicas of the cluster. The harness gives them ids from 101 on.

use std::time::Duration;

use cairn_proto::v1;
use tonic::transport::Channel;

use super::Cluster;

/// A replica of these small ledgers needs a second, or five to leave a silent source.
const COPY_TIMEOUT: Duration = Duration::from_secs(30);

impl Cluster {
    /// Gives the members that do not run yet a listener for replicas.
    pub fn serve_replicas(&self) {
        self.nodes.serve_replicas().unwrap();
    }

    /// Starts a new replica that follows these members or replicas, and returns its id.
    pub async fn replica(&mut self, sources: &[u64]) -> u8 {
        let id = self.nodes.add_replica(sources).unwrap();
        self.nodes.start(id).await.unwrap();
        id.try_into().unwrap()
    }

    /// Waits until a replica is ready, with a checkpoint at `height` or later.
    pub async fn copied(&self, id: u8, height: u64) -> v1::GetReplicaStatusResponse {
        let status = self
            .nodes
            .replica_caught_up(id.into(), height, COPY_TIMEOUT);
        status.await.unwrap()
    }

    pub async fn replica_status(&self, id: u8) -> v1::GetReplicaStatusResponse {
        self.nodes.replica_status(id.into()).await.unwrap()
    }

    /// A connection to a member's listener for replicas, without a client certificate.
    pub fn strangers_channel(&self, id: u8) -> Channel {
        let ca = std::fs::read(self.folder(id).join("../../keys/replicas-tls.pem")).unwrap();
        let ca = tonic::transport::Certificate::from_pem(ca);
        let tls = tonic::transport::ClientTlsConfig::new().ca_certificate(ca);
        let endpoint = Channel::from_shared(format!("https://{}", self.ports(id).replicas()));
        endpoint.unwrap().tls_config(tls).unwrap().connect_lazy()
    }
}
