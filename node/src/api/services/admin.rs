//! `AdminService`, `MaintenanceService` and `RecoveryService`: commands of the operator, on a separate listener.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::recovery::backup::StageError;
use cairn_consensus::{CompactError, Core, ErasureStep, InitError, Lag, Quorum, SelfRepair};
use cairn_ledger::chain::{Chain, NEWEST_RULES};
use cairn_ledger::governance::epochs::MembershipStatus;
use cairn_proto::v1;
use cairn_proto::v1::admin_service_server::AdminService;
use cairn_proto::v1::maintenance_service_server::MaintenanceService;
use cairn_proto::v1::recovery_service_server::RecoveryService;
use tonic::{Code, Request, Response, Status};

use super::reader::Reader;
use crate::api::errors::{Failure, invalid, no_view, reason, unreadable};
use crate::config::Config;
use crate::disk::scrubber::Scrubber;
use crate::disk::usage::Usage;
use crate::inbox::Inbox;
use crate::monitoring::{failure, machine, standing};
use crate::peers::{Peers, is_other_ledger};
use crate::{log, member_sets, self_repair};

/// Implements `AdminService`, `MaintenanceService` and `RecoveryService`.
#[derive(Clone)]
pub struct AdminApi {
    pub core: Core,
    pub inbox: Arc<Inbox>,
    pub chain: Arc<Chain>,
    /// The links to the other members.
    pub peers: Arc<Peers>,
    /// The node's settings.
    pub config: Arc<Config>,
    pub scrubber: Scrubber,
    pub repair: Arc<SelfRepair>,
}

impl AdminApi {
    fn institution(&self, raft_id: u64) -> String {
        let epochs = self.core.epochs();
        let epochs = epochs.borrow();
        let name = member_sets::institution(&epochs, raft_id);
        name.unwrap_or_default().to_owned()
    }

    fn status(&self) -> v1::GetNodeStatusResponse {
        let status = self.core.status();
        let ms = |time: Option<Duration>| {
            let ms = time.map_or(0, |time| time.as_millis());
            u64::try_from(ms).unwrap_or(u64::MAX)
        };
        let peers = status.peers.iter().map(|peer| {
            let link = self.peers.link_status(peer.raft_id).unwrap_or_default();
            v1::PeerStatus {
                raft_id: peer.raft_id,
                institution: self.institution(peer.raft_id),
                connected: peer.connected && !is_other_ledger(&link.problem),
                cosigned_height: peer.cosigned_height,
                disagrees_at: peer.disagrees_at,
                address: link.address,
                trouble: link.problem,
                clock_ahead_ms: peer.clock_ahead_ms,
                round_trip_ms: peer.round_trip.map(|took| ms(Some(took))),
                takes_no_part: peer.takes_no_part.clone().unwrap_or_default(),
            }
        });
        let members = |part: fn(&Quorum) -> usize| {
            let count = status.quorum.as_ref().map_or(0, part);
            u32::try_from(count).unwrap_or(u32::MAX)
        };
        // 0 before anything is certified.
        let tree_size = Reader::newest(&self.core)
            .map_or(0, |reader| reader.view.checkpoint().header().tree_size);
        let (standing, standing_height) = match self.core.membership_status() {
            MembershipStatus::Member => (standing::MEMBER, 0),
            MembershipStatus::NotListed => (standing::JOINING, 0),
            MembershipStatus::Removed { height } => (standing::REMOVED, height),
            MembershipStatus::KeysReplaced { height } => (standing::KEYS_REPLACED, height),
        };
        let (erasing_for, erasure_step) = status.erasures.running.unzip();
        let (wrong_setting, listed_raft_id) = status.wrong_setting.unzip();
        let mut answer = v1::GetNodeStatusResponse {
            raft_id: status.raft_id,
            institution: self.institution(status.raft_id),
            chain_id: self.chain.id.to_bytes(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            raft_state: status.raft_state.to_owned(),
            term: status.term,
            leader: status.leader.unwrap_or(0),
            applied_height: status.applied_height,
            certified_height: status.certified_height.unwrap_or(0),
            tree_size,
            queued_entries: status.queued_entries,
            peers: peers.collect(),
            waiting_epoch: self.core.waiting_epoch().unwrap_or(0),
            equivocations: status.equivocations,
            clock_ahead_ms: status.clock_ahead_ms(),
            log_fork: status.log_fork.unwrap_or_default(),
            stopped: status.stopped.unwrap_or_default(),
            uncertified_ms: ms(status.uncertified_for),
            pending_entries: status.pending_entries,
            oldest_pending_ms: ms(status.oldest_pending),
            ledger: self.chain.genesis.name.clone(),
            rules_version: status.rules.rules_version,
            newest_known_rules: NEWEST_RULES,
            next_rules_version: status.rules.next.map_or(0, |next| next.rules_version),
            next_rules_height: status.rules.next.map_or(0, |next| next.from_height),
            longest_round_trip_ms: ms(Some(status.longest_round_trip)),
            voting_members: members(|quorum| quorum.members),
            answering_members: members(|quorum| quorum.answering),
            needed_members: members(|quorum| quorum.needed),
            missing_blocks: match status.lag {
                Lag::Blocks(missing) => missing,
                Lag::Unknown | Lag::None => 0,
            },
            comparing: status.lag == Lag::Unknown,
            faults: Vec::new(),
            stop_cause: String::new(),
            standing: standing.to_owned(),
            standing_height,
            still_votes: standing == standing::REMOVED && self.core.still_votes(),
            pending_erasures: status.erasures.count,
            erasure_starts_in_ms: ms(Some(status.erasures.starts_in)),
            erasure_running_ms: ms(erasing_for),
            erasure_step: erasure_step.map(describe).unwrap_or_default(),
            wrong_setting: wrong_setting.map_or("", standing::setting).to_owned(),
            listed_raft_id: listed_raft_id.unwrap_or(0),
            prepared: status.prepared.is_some(),
            prepared_nodes: status.prepared.unwrap_or_default(),
            cosigners: status.cosigners.map(|cosigners| cosigners.0),
            transfer: status.transfer.unwrap_or_default(),
            recovery: status.recovery.map(|it| it.to_string()).unwrap_or_default(),
            unanswered: status.unanswered,
            can_resume: status.can_resume,
            data_faults: machine::data_faults(&self.config, &self.scrubber),
        };
        if let Some(cause) = self
            .core
            .stop_signal()
            .cause()
            .filter(|_| !answer.stopped.is_empty())
        {
            answer.stop_cause = failure::of_stop(cause, &answer).key();
        }
        if let Some(damage) = self.repair.damage(&self.core) {
            let is_in_state = self.core.state_damage().is_some();
            let waits = match is_in_state && answer.pending_erasures > 0 {
                true => ". Erased bodies stay on the disk until it is repaired",
                false => "",
            };
            let fault =
                self_repair::fault(self.repair.step(is_in_state), &format!("{damage}{waits}"));
            answer.data_faults.push(fault);
        }
        answer.faults = machine::faults(&self.config, &answer);
        answer
    }
}

#[tonic::async_trait]
impl AdminService for AdminApi {
    async fn get_node_status(
        &self,
        _: Request<v1::GetNodeStatusRequest>,
    ) -> Result<Response<v1::GetNodeStatusResponse>, Status> {
        let api = self.clone();
        // It reads files, and may wait for a thread that hangs. The join fails only during shutdown.
        let answer = tokio::task::spawn_blocking(move || api.status()).await;
        let answer = answer.map_err(|error| Status::internal(error.to_string()))?;
        Ok(Response::new(answer))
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
        match self.core.initialize().await {
            Ok(()) => {
                tracing::info!("cluster bootstrapped by an operator's command");
                Ok(Response::new(v1::InitializeClusterResponse {}))
            }
            Err(error) => {
                let code = match error {
                    InitError::AlreadyFormed => Code::FailedPrecondition,
                    InitError::NotReady | InitError::Raft(_) => Code::Unavailable,
                };
                let rejected = reason::INITIALIZE_REJECTED;
                Err(Failure::new(code, rejected, error.to_string()).into())
            }
        }
    }

    async fn set_snapshot_aside(
        &self,
        _: Request<v1::SetSnapshotAsideRequest>,
    ) -> Result<Response<v1::SetSnapshotAsideResponse>, Status> {
        let checkpoint = self.core.stage_backup().await.map_err(|error| {
            let (code, reason) = match &error {
                StageError::NothingCertified => return no_view(),
                StageError::Io(error) => return unreadable(error),
                StageError::Erasing => (Code::Unavailable, reason::ERASURE_PENDING),
                StageError::Suspended => (Code::FailedPrecondition, reason::ERASURE_PENDING),
                StageError::Rebuilding => (Code::Unavailable, reason::REBUILD_PENDING),
            };
            Failure::new(code, reason, error.to_string()).into()
        })?;
        tracing::info!("snapshot staged for a backup");
        let checkpoint = Some(checkpoint);
        Ok(Response::new(v1::SetSnapshotAsideResponse { checkpoint }))
    }
}

#[tonic::async_trait]
impl MaintenanceService for AdminApi {
    async fn purge_erased(
        &self,
        _: Request<v1::PurgeErasedRequest>,
    ) -> Result<Response<v1::PurgeErasedResponse>, Status> {
        // A draft in the inbox also contains the entry's body. If there is no certified state yet, the periodic
        // sweep removes it shortly.
        let _ = self.inbox.sweep().await;
        // The command waits while there are any.
        let data = self.config.data.clone();
        let _ =
            tokio::task::spawn_blocking(move || crate::disk::backup_lock::remove_leftovers(&data))
                .await;
        let newest = self.core.certified().borrow().clone();
        let confirmed_ago_ms =
            newest.map(|newest| self.core.now_ms().saturating_sub(newest.latest_as_of_ms()));
        self.core.purge_erased();
        Ok(Response::new(v1::PurgeErasedResponse { confirmed_ago_ms }))
    }

    async fn transfer_leadership(
        &self,
        request: Request<v1::TransferLeadershipRequest>,
    ) -> Result<Response<v1::TransferLeadershipResponse>, Status> {
        let target = Some(request.into_inner().raft_id).filter(|id| *id != 0);
        // Spawned, so that a client that disconnects does not cancel the transfer halfway.
        let core = self.core.clone();
        let transfer = tokio::spawn(async move { core.transfer_leadership_to(target).await });
        let not_done =
            |why: String| Failure::new(Code::FailedPrecondition, reason::NOT_TRANSFERRED, why);
        let leader = transfer
            .await
            .map_err(|error| not_done(error.to_string()))?;
        let leader = leader.map_err(|error| not_done(error.to_string()))?;
        let institution = self.institution(leader);
        Ok(Response::new(v1::TransferLeadershipResponse {
            leader,
            institution,
        }))
    }

    async fn compact(
        &self,
        _: Request<v1::CompactRequest>,
    ) -> Result<Response<v1::CompactResponse>, Status> {
        let bytes = || {
            let usage = Usage::of_member(&self.config.data);
            usage.raft + usage.snapshots
        };
        let bytes_before = bytes();
        let snapshot_height = self.core.compact().await.map_err(|error| {
            let code = match error {
                CompactError::NotCertified | CompactError::InUse => Code::Unavailable,
                CompactError::Damaged => Code::FailedPrecondition,
                CompactError::Io(_) => Code::Internal,
            };
            Failure::new(code, reason::NOT_COMPACTED, error.to_string())
        })?;
        tracing::info!(
            snapshot_height,
            "the Raft log was compacted by an operator's command"
        );
        Ok(Response::new(v1::CompactResponse {
            snapshot_height,
            bytes_before,
            bytes_after: bytes(),
        }))
    }
}

#[tonic::async_trait]
impl RecoveryService for AdminApi {
    async fn resume(
        &self,
        _: Request<v1::ResumeRequest>,
    ) -> Result<Response<v1::ResumeResponse>, Status> {
        let unanswered = self.core.resume().await.map_err(|error| {
            Failure::new(
                Code::FailedPrecondition,
                reason::NOT_RESUMED,
                error.to_string(),
            )
        })?;
        Ok(Response::new(v1::ResumeResponse { unanswered }))
    }
}

/// What the removal of erased bodies is doing, for operators.
fn describe(step: ErasureStep) -> String {
    let text = match step {
        ErasureStep::Sweep { height, last } => {
            return format!("removing the bodies of a kind, at block {height} of {last}");
        }
        ErasureStep::Damage => "waiting for the repair of the damaged state",
        ErasureStep::Readers => {
            "waiting for the erasure's certificate, and for older reads such as a replica's first copy"
        }
        ErasureStep::Compaction => "compacting the state",
        ErasureStep::Snapshot => "waiting for the certificate of a new snapshot",
        ErasureStep::Transfer => "waiting until another node has received an older snapshot",
        ErasureStep::Log => "purging the Raft log",
        ErasureStep::Backup => {
            "waiting for a backup, for a snapshot that is being received, or for reads of a replaced state"
        }
    };
    text.to_owned()
}

/// Sets the log levels, on a member or a replica.
pub fn set_log_levels(
    request: v1::SetLogLevelsRequest,
) -> Result<Response<v1::SetLogLevelsResponse>, Status> {
    let levels = request.levels;
    let before = log::set_levels(&levels).map_err(|detail| invalid("levels", detail))?;
    tracing::info!(levels, before, "log levels changed by the operator");
    Ok(Response::new(v1::SetLogLevelsResponse { before }))
}
