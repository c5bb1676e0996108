//! The sign guard: a synced record of the last header that this node cosigned.
//!
//! For each height, at most one header is permitted, also across crashes and restarts. Heights only
//! increase, and each permitted header descends from the previous one. The guard is in the Raft
//! database, which is in no backup and no snapshot. If that folder was deleted or replaced by an
//! old copy, the guard cannot notice it: `consensus` therefore asks the other members before using
//! it. Signing is done elsewhere.

use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use cairn_ledger::hash::Hash;

use crate::disk::Durability;
use crate::raft_log::{LogError, LogStore, Slot};

/// A header that was cosigned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LastSigned {
    /// Its epoch.
    pub epoch: u64,
    /// Its height.
    pub height: u64,
    /// Its hash.
    pub hash: Hash,
}

/// epoch ‖ height ‖ hash.
const GUARDED_BYTES: usize = 8 + 8 + 32;

impl LastSigned {
    fn to_bytes(self) -> [u8; GUARDED_BYTES] {
        let mut bytes = [0; GUARDED_BYTES];
        bytes[..8].copy_from_slice(&self.epoch.to_be_bytes());
        bytes[8..16].copy_from_slice(&self.height.to_be_bytes());
        bytes[16..].copy_from_slice(self.hash.as_bytes());
        bytes
    }

    /// Decodes the value of [`Slot::SignGuard`].
    pub(crate) fn of_slot(value: Option<Bytes>) -> Result<Option<Self>, LogError> {
        let malformed = || LogError::Damaged {
            place: "the sign guard".into(),
            detail: "the record is malformed",
        };
        value
            .map(|bytes| Self::from_bytes(&bytes).ok_or_else(malformed))
            .transpose()
    }

    fn from_bytes(bytes: &Bytes) -> Option<Self> {
        let (epoch, rest) = bytes.split_first_chunk::<8>()?;
        let (height, hash) = rest.split_first_chunk::<8>()?;
        Some(Self {
            epoch: u64::from_be_bytes(*epoch),
            height: u64::from_be_bytes(*height),
            hash: Hash::from_slice(hash)?,
        })
    }
}

/// Why a header must not be cosigned.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum GuardError {
    /// Another header was cosigned at this height. Either a member lies, or this node computed two
    /// results. Raise an alarm and keep both headers.
    #[error("at height {} this node already cosigned {}, and is asked to cosign {asked}", held.height, held.hash)]
    Conflict {
        /// The header that was cosigned.
        held: LastSigned,
        /// The other header.
        asked: Hash,
    },
    /// A higher header was cosigned before. This is harmless: the request is late.
    #[error("this node already cosigned height {} (epoch {}), above {height} (epoch {epoch})", held.height, held.epoch)]
    Below {
        /// The header that was cosigned.
        held: LastSigned,
        /// The requested epoch.
        epoch: u64,
        /// The requested height.
        height: u64,
    },
    /// The header is higher, but does not descend from the cosigned one. Raise an alarm.
    #[error("{asked} at height {height} does not descend from {} at height {}", held.hash, held.height)]
    NotDescendant {
        /// The header that was cosigned.
        held: LastSigned,
        /// The requested height.
        height: u64,
        /// The requested header.
        asked: Hash,
    },
    /// The guard could not be read or written. Stop the node; nothing was signed.
    #[error("the sign guard failed: {0}")]
    Log(#[from] LogError),
}

/// The sign guard: permits cosignatures.
#[derive(Debug)]
pub struct SignGuard {
    store: Arc<LogStore>,
    held: Mutex<Option<LastSigned>>,
}

impl SignGuard {
    /// Opens the guard in `store`.
    pub fn open(store: Arc<LogStore>) -> Result<Self, LogError> {
        let held = LastSigned::of_slot(store.get_meta(Slot::SignGuard)?)?;
        Ok(Self {
            store,
            held: Mutex::new(held),
        })
    }

    /// The log store that contains the guard.
    pub fn log(&self) -> &Arc<LogStore> {
        &self.store
    }

    /// The header that was permitted last.
    pub fn held(&self) -> Option<LastSigned> {
        *self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Permits cosigning the header `hash` at `height` of `epoch`. When this returns `Ok`, the
    /// permission is synced. `is_descendant` is called with the last permitted header if that is
    /// lower.
    pub fn permit(
        &self,
        epoch: u64,
        height: u64,
        hash: &Hash,
        is_descendant: impl FnOnce(&LastSigned) -> bool,
    ) -> Result<(), GuardError> {
        let asked = LastSigned {
            epoch,
            height,
            hash: *hash,
        };
        // Locked during the write, so that two requests for one height cannot both succeed.
        let mut slot = self.held.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(held) = *slot {
            if held == asked {
                return Ok(());
            }
            if height == held.height {
                let asked = *hash;
                return Err(GuardError::Conflict { held, asked });
            }
            if height < held.height || epoch < held.epoch {
                return Err(GuardError::Below {
                    held,
                    epoch,
                    height,
                });
            }
            if !is_descendant(&held) {
                return Err(GuardError::NotDescendant {
                    held,
                    height,
                    asked: *hash,
                });
            }
        }
        self.store
            .put_meta(Slot::SignGuard, &asked.to_bytes(), Durability::Synced)?;
        *slot = Some(asked);
        Ok(())
    }
}
