//! The operator's calls on a replica: `ReplicaAdminService`, and the methods of `AdminService` that apply to
//! replicas.

use std::sync::Arc;

use cairn_ledger::chain::NEWEST_RULES;
use cairn_proto::v1;
use cairn_proto::v1::admin_service_server::AdminService;
use cairn_proto::v1::replica_admin_service_server::ReplicaAdminService;
use tonic::{Request, Response, Status};

use super::admin::set_log_levels;
use crate::api::errors::members_only;
use crate::config::Config;
use crate::disk::scrubber::Scrubber;
use crate::monitoring::{replica_faults, standing};
use crate::replica::Replica;

/// Implements both services.
#[derive(Clone)]
pub struct ReplicaAdminApi {
    pub replica: Arc<Replica>,
    /// The node's settings.
    pub config: Arc<Config>,
    pub scrubber: Scrubber,
}

impl ReplicaAdminApi {
    async fn status(&self) -> v1::GetReplicaStatusResponse {
        let mut status = self.replica.status();
        let (api, reported) = (self.clone(), status.clone());
        // This reads files, so it runs on a blocking thread. That fails only during shutdown.
        let faults = tokio::task::spawn_blocking(move || {
            let is_disk_full =
                api.replica.stop_cause() == Some(cairn_consensus::StopCause::DiskFull);
            replica_faults::all(&api.config, &api.scrubber, &reported, is_disk_full)
        });
        status.faults = faults.await.unwrap_or_default();
        status
    }
}

#[tonic::async_trait]
impl ReplicaAdminService for ReplicaAdminApi {
    async fn get_replica_status(
        &self,
        _: Request<v1::GetReplicaStatusRequest>,
    ) -> Result<Response<v1::GetReplicaStatusResponse>, Status> {
        Ok(Response::new(self.status().await))
    }
}

#[tonic::async_trait]
impl AdminService for ReplicaAdminApi {
    async fn get_node_status(
        &self,
        _: Request<v1::GetNodeStatusRequest>,
    ) -> Result<Response<v1::GetNodeStatusResponse>, Status> {
        let status = self.status().await;
        let height = status.certified_height.unwrap_or(0);
        Ok(Response::new(v1::GetNodeStatusResponse {
            ledger: status.ledger,
            chain_id: status.chain_id,
            version: status.version,
            standing: standing::REPLICA.to_owned(),
            applied_height: height,
            certified_height: height,
            tree_size: status.tree_size,
            rules_version: status.rules_version,
            newest_known_rules: NEWEST_RULES,
            stopped: status.stopped,
            faults: status.faults,
            ..Default::default()
        }))
    }

    async fn set_log_levels(
        &self,
        request: Request<v1::SetLogLevelsRequest>,
    ) -> Result<Response<v1::SetLogLevelsResponse>, Status> {
        set_log_levels(request.into_inner())
    }

    async fn initialize_cluster(
        &self,
        _: Request<v1::InitializeClusterRequest>,
    ) -> Result<Response<v1::InitializeClusterResponse>, Status> {
        Err(members_only())
    }

    async fn set_snapshot_aside(
        &self,
        _: Request<v1::SetSnapshotAsideRequest>,
    ) -> Result<Response<v1::SetSnapshotAsideResponse>, Status> {
        Err(members_only())
    }
}
