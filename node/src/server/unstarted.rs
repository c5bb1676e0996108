//! Repairs the state of a member that cannot start on it, and then starts it again.
//!
//! Meanwhile the node serves no clients, and takes no part. It answers at the operator's socket, so that `status`, `doctor`
//! and systemd show the repair as they do for a running node.

use std::sync::Arc;

use bytes::Bytes;
use cairn_consensus::repair::Unstarted;
use cairn_consensus::{Inbound, Io, Lane, SelfRepair};
use cairn_proto::v1;
use cairn_proto::v1::admin_service_server::{AdminService, AdminServiceServer};
use cairn_storage::{Memory, RocksDatabaseVersions, wait_until_closed};
use tokio::sync::watch;
use tokio_stream::wrappers::UnixListenerStream;
use tonic::{Request, Response, Status};

use super::listeners::bind_socket;
use super::member::open_raft_log;
use super::reporter::Reporter;
use super::restart;
use crate::api::set_log_levels;
use crate::config::Config;
use crate::config::setup::Setup;
use crate::disk::CLOSE_TIMEOUT;
use crate::disk::data_folder::DataFolder;
use crate::disk::scrubber::Scrubber;
use crate::monitoring::{machine, standing};
use crate::peers::Peers;
use crate::self_repair;

const NOT_STARTED: &str = "it has not started, because its state is damaged";

/// Returns if the node is told to stop, or if the repair cannot begin. `damage` is the error of the start.
pub(super) fn repair(config: &Config, damage: &anyhow::Error) -> anyhow::Result<()> {
    let mut setup = Setup::load(config)?;
    // A start would keep replaced keys until it has delivered their change. The members send them no state.
    setup.learn(&[]);
    let raft_id = setup.settings.raft_id;
    let _folder = DataFolder::open(&config.data, &setup.chain.id, raft_id)?;
    let memory = Memory::within(config.memory.databases());
    let raft_disk = open_raft_log(&config.data, &memory)?;
    let ledger = RocksDatabaseVersions::open_damaged(&config.data.join("ledger"), &memory)?;
    let admin = Admin {
        config: config.clone(),
        repair: self_repair::new(config, Scrubber::default()),
        damage: format!("{damage:#}"),
        identity: v1::GetNodeStatusResponse {
            raft_id,
            institution: setup.member(raft_id).to_owned(),
            ledger: setup.chain.genesis.name.clone(),
            chain_id: setup.chain.id.to_bytes(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            standing: standing::MEMBER.to_owned(),
            raft_state: standing::UNSTARTED.to_owned(),
            stopped: NOT_STARTED.to_owned(),
            ..Default::default()
        },
    };
    let repaired = async {
        let socket = bind_socket(&config.admin)?;
        let repair = admin.repair.clone();
        // Any other path is answered with HTTP status 200, so `status --alive` lets the repair go on.
        let server = tonic::transport::Server::builder().serve_with_incoming(
            AdminServiceServer::new(admin),
            UnixListenerStream::new(socket.accepting()?),
        );
        tokio::spawn(server);
        let _reporter = Reporter::start(config, String::new(), watch::channel(None).1)?;
        let peers = Peers::start(setup.peers()).await?;
        peers.serve(Arc::new(Refusal));
        let node = Unstarted {
            raft_id,
            chain: setup.chain,
            epochs: setup.epochs,
            raft_disk,
            ledger: Arc::new(ledger),
            network: peers.clone(),
            io: Io::Threads,
        };
        tokio::select! {
            () = repair.before_start(&node) => {}
            () = self_repair::tables_staged(&config.data) => {}
        }
        peers.shutdown().await;
        Ok(())
    };
    let ended = restart::after(damage, repaired);
    wait_until_closed(CLOSE_TIMEOUT);
    ended
}

/// Tells the other members at once that they need not wait for this node.
struct Refusal;

#[tonic::async_trait]
impl Inbound for Refusal {
    async fn handle(&self, _: u64, _: Lane, _: Bytes) -> Result<Bytes, String> {
        Err(NOT_STARTED.to_owned())
    }
}

/// The operator's service of a node that has not started.
struct Admin {
    config: Config,
    repair: Arc<SelfRepair>,
    damage: String,
    identity: v1::GetNodeStatusResponse,
}

#[tonic::async_trait]
impl AdminService for Admin {
    async fn get_node_status(
        &self,
        _: Request<v1::GetNodeStatusRequest>,
    ) -> Result<Response<v1::GetNodeStatusResponse>, Status> {
        let mut status = self.identity.clone();
        status.data_faults = vec![self_repair::fault(self.repair.step(true), &self.damage)];
        status.faults = machine::faults(&self.config, &status);
        Ok(Response::new(status))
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
        Err(Status::unavailable(NOT_STARTED))
    }

    async fn set_snapshot_aside(
        &self,
        _: Request<v1::SetSnapshotAsideRequest>,
    ) -> Result<Response<v1::SetSnapshotAsideResponse>, Status> {
        Err(Status::unavailable(NOT_STARTED))
    }
}
