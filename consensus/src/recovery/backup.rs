//! Backups of the certified state: makes one, and prepares one for a new member.
//!
//! A backup is a certified state in a folder of its own
//! (`cairn_storage::database_versions::BACKUP_FOLDER`). It is not one of the snapshots for other members,
//! so it does not affect how long the Raft log is kept. Before use, all of a backup is verified
//! against its certificate, like a snapshot from another member. Votes and the sign guard are in no
//! backup. After a restart with new members, all of them begin with the same block at the same
//! index of the Raft log. Where backups are stored is up to `node`; backups of a stopped node are
//! in `stopped`.

use std::collections::BTreeSet;
use std::time::Duration;

use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::records;
use cairn_ledger::engine::apply;
use cairn_ledger::governance::epochs::{self, Epochs};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::equivocation;
use cairn_ledger::verify::foreign::Checked;
use cairn_proto::v1;
use cairn_storage::{DatabaseVersions, StateStore};
use tokio::time::Instant;

use crate::apply::applier::ensure_genesis;
use crate::cosign;
use crate::damage::{DataError, invalid_data};
use crate::meter::Meter;
use crate::peers::message_checks::configuration::{VoterHistory, has_plausible_nodes};
use crate::recovery::certified_state::{CertifiedState, STALLED_AFTER};
use crate::recovery::replay::{CACHE_BYTES, Replay, copy_local_records, position_of};
use crate::snapshot::Snapshots;
use crate::snapshot::verify::check_state;
use crate::threads::run_blocking;
use crate::types::{Membership, Position, StoredMembership, log_id, place_of, to_bytes};

/// How long one call waits. A busy ledger certifies several checkpoints per second, and an idle one has
/// its newest one certified already.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The interval between two checks.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Why a running node made no backup.
#[derive(Debug, thiserror::Error)]
pub enum StageError {
    /// The node has no certified state.
    #[error("nothing is certified yet")]
    NothingCertified,
    /// The node is removing erased bodies from its state. Ask again.
    #[error(
        "this node is removing erased bodies from its state, so that the backup does not contain them"
    )]
    Erasing,
    /// The same, but that may take hours.
    #[error(
        "this node's state contains erased bodies, which the node cannot remove until the damaged state is repaired: \
         run cairn-node doctor"
    )]
    Suspended,
    /// The node is computing the state of its newest certified block. Ask again.
    #[error(
        "later blocks have no certificate, so this node is rebuilding the state of its newest certified block"
    )]
    Rebuilding,
    /// The disk failed.
    #[error(transparent)]
    Io(#[from] DataError),
}

/// Makes a backup of a running node. It has every block that the node had certified before this call,
/// and no body that one of them erased.
pub(crate) async fn stage_running(node: &CertifiedState) -> Result<v1::Checkpoint, StageError> {
    let erasures = &node.snapshots.erasures;
    let certified = node.certifier.certified_height();
    let erasure = certified.and_then(|height| erasures.newest_up_to(height));
    let until = Instant::now() + TIMEOUT;
    let mut staged = None;
    loop {
        let (snapshots, store) = (node.snapshots.clone(), node.ledger.store.clone());
        let mut waits_for = StageError::Rebuilding;
        if node.certifier.uncertified_for() >= Some(STALLED_AFTER) {
            if let Some((state, certified)) = node.request()? {
                let stage = move || {
                    snapshots.versions().stage_backup(&*state.disk())?;
                    state.checkpoint_at(certified.header().height)
                };
                let certificate = run_blocking(node.io, move || stage().map_err(DataError::from));
                return certificate.await?.ok_or(StageError::NothingCertified);
            }
        } else if erasure
            .as_ref()
            .is_some_and(|erasure| erasures.compacted() < erasure.height)
        {
            if store.disk().damage().is_some() {
                return Err(StageError::Suspended);
            }
            erasures.request();
            waits_for = StageError::Erasing;
        } else {
            let poll = move || match staged {
                None => Ok((stage_tip(&snapshots, &store)?, None)),
                Some(height) => certificate_of(&store, height),
            };
            let certificate;
            (staged, certificate) = run_blocking(node.io, poll).await?;
            if let Some(certificate) = certificate {
                return Ok(certificate);
            }
        }
        if Instant::now() >= until {
            let certified = node.certifier.certified_height();
            return Err(certified.map_or(StageError::NothingCertified, |_| waits_for));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Stages the current state as a backup if its last block is a checkpoint. Returns the block's height.
fn stage_tip(snapshots: &Snapshots, store: &StateStore) -> Result<Option<u64>, DataError> {
    let _state_lock = snapshots.lock_state();
    let tip = records::tip(store)?;
    let Some(header) = tip.map(|tip| tip.header).filter(|header| header.checkpoint) else {
        return Ok(None);
    };
    let versions = snapshots.versions();
    versions.stage_backup(&*store.disk())?;
    Ok(Some(header.height))
}

/// The certificate of the state that was staged. Without one, returns the height while a
/// certificate may still come.
fn certificate_of(
    store: &StateStore,
    height: u64,
) -> Result<(Option<u64>, Option<v1::Checkpoint>), DataError> {
    if let Some(certificate) = store.checkpoint_at(height)? {
        return Ok((Some(height), Some(certificate)));
    }
    let newest = store.latest_checkpoint()?;
    let passed = newest.is_some_and(|(newest, _)| newest > height);
    Ok(((!passed).then_some(height), None))
}

/// Checks that a staged state ends with the block of its certificate, and returns its members.
pub fn check_staged(
    chain: &Chain,
    state: &StateStore,
    certificate: &v1::Checkpoint,
) -> Result<Epochs, DataError> {
    let epochs = cosign::stored_epochs(chain, state)?;
    let certified = epochs.certify(certificate).map_err(invalid_data)?;
    match records::tip(state)? {
        Some(tip) if tip.header_hash == certified.header_hash() => Ok(epochs),
        _ => Err(invalid_data(
            "the state does not end with its certified block",
        )),
    }
}

/// What preparing a backup may use, and where it reports.
pub struct Effort {
    /// The memory for the map, while a restart computes the state again.
    pub map_cache_bytes: usize,
    /// The progress.
    pub meter: Meter,
}

impl Default for Effort {
    fn default() -> Self {
        Effort {
            map_cache_bytes: CACHE_BYTES,
            meter: Meter::new(|_| {}),
        }
    }
}

/// The result of preparing a backup for a new member.
pub struct RestoredState {
    /// What was verified.
    pub checked: Checked,
    /// The first block after a restart, if there was one.
    pub restart: Option<Restart>,
}

/// The first block after a restart with new members.
pub struct Restart {
    /// The hash of its header. It must be the same on all new members.
    pub first_block: Hash,
    /// Whether the state was computed again from all blocks. If not, because a body was erased,
    /// indexes that no root covers were copied from the backup.
    pub recomputed: bool,
}

/// Verifies the current database version against its certificate, and prepares it for a new member.
/// With a `restart`, signed by the members' governance keys, the ledger continues from there with
/// new members.
///
/// No certificate covers Raft's position, because it may be after the certified block. If somebody
/// altered it in the backup, this node misses entries and computes another header than the others.
/// The next certificate reveals that.
pub fn restore_state(
    chain: &Chain,
    versions: &dyn DatabaseVersions,
    certificate: &v1::Checkpoint,
    restart: Option<&v1::SignedEntry>,
    effort: &Effort,
) -> Result<RestoredState, DataError> {
    let disk = versions.current()?;
    let state = StateStore::open(disk, &chain.id)?;
    let epochs = cosign::stored_epochs(chain, &state)?;
    let certified = epochs.certify(certificate).map_err(invalid_data)?;
    let (checked, has_erased) = check_state(chain, &state, &certified, &effort.meter)?;
    let height = certified.header().height;
    state.merge_checkpoint(height, &certified.to_proto())?;

    // The certificate of the last block may add an epoch.
    let epochs = cosign::stored_epochs(chain, &state)?;
    let position = position_of(&state)?;
    let place = apply::Place::of(certified.header());
    let at = position.last_applied.map(|last| place_of(&last));
    if at.unwrap_or_default().index < place.index {
        return Err(invalid_data(
            "Raft's position is before the certified block",
        ));
    }
    let membership = position.membership.membership();
    let voters = membership.get_joint_config();
    let formed = !voters.is_empty();
    if formed
        && !(has_plausible_nodes(membership, &epochs)
            && VoterHistory::of(&epochs).reaches(&[], voters))
    {
        return Err(invalid_data(format!(
            "Raft's configuration is {membership}, which matches no membership change"
        )));
    }
    let mut evidence = state.list_equivocations()?;
    evidence.retain(|(_, proof)| equivocation::verify(&chain.id, &epochs, proof).is_ok());
    state.replace_equivocations(&evidence)?;
    let restart = restart.map(|entry| {
        // A draft that does not fit is refused before hours of work.
        apply::restart(chain, &state, &certified.to_proto(), entry).map_err(invalid_data)?;
        let recomputed = !has_erased && recompute(chain, versions, &state, height, effort)?;
        apply_restart(chain, &state, &certified, entry).map(|first_block| Restart {
            first_block,
            recomputed,
        })
    });
    state.sync()?;
    Ok(RestoredState {
        checked,
        restart: restart.transpose()?,
    })
}

/// Writes the block of a restart, and makes its members the voters. The Raft log begins after it,
/// so it is the same on all new members.
fn apply_restart(
    chain: &Chain,
    state: &StateStore,
    certified: &CertifiedCheckpoint,
    entry: &v1::SignedEntry,
) -> Result<Hash, DataError> {
    let block = apply::restart(chain, state, &certified.to_proto(), entry).map_err(invalid_data)?;
    let restart = epochs::restart_of(entry).map_err(invalid_data)?;
    let next = restart.next_members.unwrap_or_default().members;
    let voters: BTreeSet<u64> = next.iter().map(|member| member.raft_id).collect();
    let membership = Membership::new_with_defaults(vec![voters], []);
    let at = Some(log_id(apply::Place::of(&block.header)));
    let position = Position {
        last_applied: at,
        membership: StoredMembership::new(at, membership),
    };
    state.commit_block(&block.writes, &to_bytes(&position)?)?;
    Ok(block.header_hash)
}

/// Replaces `state` by one that was computed from its blocks. Otherwise, a member with an altered
/// index in its backup would compute other headers than the rest.
fn recompute(
    chain: &Chain,
    versions: &dyn DatabaseVersions,
    state: &StateStore,
    height: u64,
    effort: &Effort,
) -> Result<bool, DataError> {
    let disk = versions.begin()?;
    let made = StateStore::open(disk, &chain.id)?;
    ensure_genesis(chain, &made)?;
    if !Replay::new(chain, &made, effort.map_cache_bytes).blocks(
        state,
        1..=height,
        &effort.meter,
    )? {
        drop(made);
        versions.abort();
        return Ok(false);
    }
    copy_local_records(state, &made, 0..=height)?;
    drop(made);
    state.replace(versions.adopt()?);
    Ok(true)
}
