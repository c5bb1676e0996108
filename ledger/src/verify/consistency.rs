//! Compares the newest checkpoint with one that an auditor saved earlier, the *held* checkpoint.
//!
//! A fork or a rollback is reported only if certificates prove it. A path that is merely wrong, or a node that is
//! merely behind, accuses nobody.

use cairn_proto::v1;

use super::rollback;
use crate::chain::Chain;
use crate::data::checkpoint::{self, CertifiedCheckpoint, CertifyError};
use crate::data::header;
use crate::data::log::{self, ProofError, TreeId};
use crate::data::policy::MAX_MEMBERS;
use crate::governance::epochs::Epochs;
use crate::hash::Hash;

/// Two checkpoints, of which the newer one is proven to extend the log of the held one.
#[derive(Debug, Clone, PartialEq)]
pub struct Extension {
    /// The checkpoint that was saved earlier.
    pub held: CertifiedCheckpoint,
    /// The newer checkpoint.
    pub checkpoint: CertifiedCheckpoint,
}

/// Why a checkpoint is not proven to extend the held one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConsistencyError {
    /// Proven: no history contains both checkpoints.
    #[error(
        "a fork: the certified blocks {held_height} and {height} contradict each other; {} cosigned both",
        names(cosigned_both)
    )]
    Fork {
        /// The height of the held checkpoint.
        held_height: u64,
        /// The height of the other checkpoint.
        height: u64,
        /// The institutions in both certificates.
        cosigned_both: Vec<String>,
    },
    /// Proven: members cosigned a lower block after a higher one.
    #[error(
        "a rollback, or wrong clocks: block {later_height} was cosigned as the latest after block {earlier_height}; \
         {} cosigned both",
        names(cosigned_both)
    )]
    Rollback {
        /// The height of the block that was cosigned later.
        later_height: u64,
        /// The height of the block that was cosigned first.
        earlier_height: u64,
        /// The institutions whose own cosignatures are in the wrong order.
        cosigned_both: Vec<String>,
    },
    /// Proven: the members' institutions continued from a backup that lacks the held block.
    #[error(
        "a disaster recovery went back to block {base_height}, and dropped the held block {held_height}"
    )]
    Dropped {
        /// The height of the held checkpoint.
        held_height: u64,
        /// The last block that the recovery kept.
        base_height: u64,
    },
    /// The held checkpoint is the newer one, which proves nothing.
    #[error(
        "block {height} is older than the held block {held_height}, which proves nothing about later blocks"
    )]
    Behind {
        /// The height that the held checkpoint states.
        held_height: u64,
        /// The height of the other checkpoint.
        height: u64,
    },
    /// The held checkpoint is missing or not certified.
    #[error("the held checkpoint: {0}")]
    Held(CertifyError),
    /// The path proves neither an extension nor a fork.
    #[error("the path does not prove that the log extends the held one: {0}")]
    Path(#[from] ProofError),
    /// `other_root` is present, but proves no fork.
    #[error("the proof has an other_root that proves no fork")]
    OtherRoot,
}

impl ConsistencyError {
    /// Whether the receipt is valid, and proves that the history has changed.
    pub fn is_proven(&self) -> bool {
        matches!(
            self,
            Self::Fork { .. } | Self::Rollback { .. } | Self::Dropped { .. }
        )
    }
}

fn names(institutions: &[String]) -> String {
    if institutions.is_empty() {
        return "no member".to_owned();
    }
    institutions.join(", ")
}

/// Whether a receipt for these headers needs a path.
pub fn needs_path(held: &v1::Header, newest: &v1::Header) -> bool {
    held.height < newest.height && (1..newest.tree_size).contains(&held.tree_size)
}

/// Whether the path for these headers omits the old root, so that the proof of a fork needs `other_root`.
pub fn path_omits_root(held: &v1::Header, newest: &v1::Header) -> bool {
    needs_path(held, newest) && held.tree_size.is_power_of_two()
}

/// Whether no history has both checkpoints, as far as their headers show. `old` must not be higher than `new`.
pub fn exclude_each_other(old: &v1::Header, new: &v1::Header) -> bool {
    (old.height == new.height && old != new)
        || new.tree_size < old.tree_size
        || (old.tree_size == new.tree_size && old.log_root != new.log_root)
}

/// Compares `newest`, which is the receipt's verified checkpoint, with the receipt's held one.
pub fn compare(
    chain: &Chain,
    epochs: &Epochs,
    newest: CertifiedCheckpoint,
    receipt: &v1::ConsistencyReceipt,
) -> Result<Extension, ConsistencyError> {
    let stated = receipt.held.clone().unwrap_or_default();
    let held = epochs.certify(&stated);
    let held = held.map_err(|error| explain_uncertified(chain, epochs, &stated, &newest, error))?;
    if let Some(rollback) = rollback::between(&held, &newest) {
        return Err(ConsistencyError::Rollback {
            later_height: rollback.lower().header().height,
            earlier_height: rollback.higher().header().height,
            cosigned_both: owned(rollback.institutions()),
        });
    }
    let old = held.header();
    let new = newest.header();
    if contradict(old, new) {
        return Err(fork(&held, &newest));
    }
    if let Some(change) = find_contradicting_change(chain, epochs, old, receipt) {
        return Err(fork(&held, &change));
    }
    if new.height < old.height {
        return Err(ConsistencyError::Behind {
            held_height: old.height,
            height: new.height,
        });
    }
    if is_fork(&held, &newest, receipt)? {
        return Err(fork(&held, &newest));
    }
    Ok(Extension {
        held,
        checkpoint: newest,
    })
}

/// [`exclude_each_other`] for headers in any order.
fn contradict(first: &v1::Header, second: &v1::Header) -> bool {
    if first.height <= second.height {
        exclude_each_other(first, second)
    } else {
        exclude_each_other(second, first)
    }
}

/// The checkpoint of a change of members in the receipt, if no history has both that checkpoint and `held`.
fn find_contradicting_change(
    chain: &Chain,
    epochs: &Epochs,
    held: &v1::Header,
    receipt: &v1::ConsistencyReceipt,
) -> Option<CertifiedCheckpoint> {
    receipt.epoch_changes.iter().find_map(|change| {
        let checkpoint = change.checkpoint.as_ref()?;
        let header = header::read(&chain.id, &checkpoint.header).ok()?;
        contradict(held, &header).then(|| epochs.certify(checkpoint).ok())?
    })
}

fn fork(held: &CertifiedCheckpoint, other: &CertifiedCheckpoint) -> ConsistencyError {
    let is_in_held = |member: &&v1::Member| {
        held.signers()
            .any(|signer| signer.raft_id == member.raft_id)
    };
    let both = other.signers().filter(is_in_held);
    ConsistencyError::Fork {
        held_height: held.header().height,
        height: other.header().height,
        cosigned_both: both.map(|member| member.institution.clone()).collect(),
    }
}

/// Whether the path is valid for another old root than the held one. Fails if it is valid for no root.
fn is_fork(
    held: &CertifiedCheckpoint,
    newest: &CertifiedCheckpoint,
    receipt: &v1::ConsistencyReceipt,
) -> Result<bool, ConsistencyError> {
    let path = log::read_path(&receipt.path)?;
    let old_size = held.header().tree_size;
    let new_size = newest.header().tree_size;
    let tree = TreeId::LEDGER.hash();
    let verify =
        |old_root| tree.verify_consistency(old_size, old_root, new_size, newest.log_root(), &path);
    if !receipt.other_root.is_empty() {
        let other_root =
            Hash::from_slice(&receipt.other_root).ok_or(ConsistencyError::OtherRoot)?;
        let is_proven = path_omits_root(held.header(), newest.header())
            && other_root != *held.log_root()
            && verify(&other_root).is_ok();
        return is_proven.then_some(true).ok_or(ConsistencyError::OtherRoot);
    }
    if tree.refutes_consistency(
        old_size,
        held.log_root(),
        new_size,
        newest.log_root(),
        &path,
    ) {
        return Ok(true);
    }
    verify(held.log_root())?;
    Ok(false)
}

/// The members in `epochs` did not certify `held`. That can be the trace of a rollback or of a disaster recovery.
fn explain_uncertified(
    chain: &Chain,
    epochs: &Epochs,
    held: &v1::Checkpoint,
    newest: &CertifiedCheckpoint,
    error: CertifyError,
) -> ConsistencyError {
    let Ok(stated) = header::read(&chain.id, &held.header) else {
        return ConsistencyError::Held(error);
    };
    // Each cosignature is verified below, and anybody can send a checkpoint to a node.
    if held.cosignatures.len() > MAX_MEMBERS {
        return ConsistencyError::Held(error);
    }
    let height = newest.header().height;
    if let Some(institutions) = rollback::across_change(chain, epochs, held, newest) {
        return ConsistencyError::Rollback {
            later_height: height,
            earlier_height: stated.height,
            cosigned_both: owned(institutions),
        };
    }
    match (error, epochs.set(stated.epoch)) {
        (CertifyError::Abandoned { from, .. }, Some(members)) => {
            match checkpoint::certify(&chain.id, members, held) {
                Ok(_) => ConsistencyError::Dropped {
                    held_height: stated.height,
                    base_height: from,
                },
                Err(error) => ConsistencyError::Held(error),
            }
        }
        (CertifyError::UnknownEpoch { .. }, _) if height < stated.height => {
            ConsistencyError::Behind {
                held_height: stated.height,
                height,
            }
        }
        (error, _) => ConsistencyError::Held(error),
    }
}

fn owned(names: Vec<&str>) -> Vec<String> {
    names.into_iter().map(str::to_owned).collect()
}
