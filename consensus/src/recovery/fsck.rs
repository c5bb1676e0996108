//! Checks all data of a stopped node.
//!
//! It verifies the checksum of every record in the Raft log; every block, entry, leaf, tile and
//! page of the state against the headers; and every certificate against its block. It also checks
//! that the two databases fit together: the state has the blocks that the node signed, and the log
//! has the entries that the state lacks. Nothing is repaired here.

use std::ops::RangeInclusive;
use std::sync::Arc;

use cairn_ledger::chain::Chain;
use cairn_ledger::data::{checkpoint, header, records};
use cairn_ledger::verify::foreign::Checked;
use cairn_storage::{Disk, LastSigned, LogStore, SignGuard, Slot, StateStore};

use crate::cosign::{CosignError, GuardState, stored_epochs};
use crate::damage::{DataError, invalid_data};
use crate::meter::Meter;
use crate::recovery::replay::{each_entry, position_of};
use crate::snapshot::verify::check_all;

/// What an undamaged Raft log contains.
#[derive(Debug, Clone)]
pub struct RaftReport {
    /// The index of the first and of the last record.
    pub records: Option<RangeInclusive<u64>>,
    /// The last header that the node signed.
    pub guard: Option<LastSigned>,
    /// The index up to which the log was purged, because the state contains those entries.
    purged: Option<u64>,
    guard_state: GuardState,
    /// The member whose log it is.
    raft_id: Option<u64>,
}

impl RaftReport {
    /// Fails if the node has found that it was wiped or is an old copy, or has not finished its recovery.
    pub fn check_guard(&self) -> Result<(), DataError> {
        if self.guard_state == GuardState::Recovering {
            return Err(DataError::Unsuitable(
                "this member has lost its data, and has not finished its recovery: run cairn-node recover again".into(),
            ));
        }
        Ok(self.guard_state.check()?)
    }

    /// Fails if the newest certificate in `state` has a cosignature of this member that its sign guard lacks.
    pub fn check_guard_covers(&self, chain: &Chain, state: &StateStore) -> Result<(), DataError> {
        let (Some(me), Some((seen, certificate))) = (self.raft_id, state.latest_checkpoint()?)
        else {
            return Ok(());
        };
        let epochs = stored_epochs(chain, state)?;
        let header = header::read(&chain.id, &certificate.header).map_err(invalid_data)?;
        let own = epochs
            .set(header.epoch)
            .and_then(|set| set.members.iter().find(|it| it.raft_id == me));
        let has_signed = own.is_some_and(|own| {
            certificate
                .cosignatures
                .iter()
                .any(|it| it.public_key == own.cosign_key)
        });
        let held = self.guard.map(|held| held.height);
        if has_signed && held < Some(seen) {
            return Err(CosignError::Older {
                held,
                shown_by: me,
                seen,
            }
            .into());
        }
        Ok(())
    }
}

/// What an undamaged state contains.
pub struct LedgerReport {
    /// What was verified.
    pub checked: Checked,
    /// The height of the last block.
    pub height: u64,
    /// The height of the newest certified block.
    pub certified: Option<u64>,
}

/// Checks the whole Raft log.
pub fn raft(disk: Arc<dyn Disk>, meter: &Meter) -> Result<RaftReport, DataError> {
    let log = Arc::new(LogStore::open(disk)?);
    let guard = SignGuard::open(log.clone())?;
    let purged = log.purged()?;
    let identity = log.get_meta(Slot::Identity)?;
    let records = log.first_index().zip(log.last_index());
    let found = RaftReport {
        records: records.map(|(first, last)| first..=last),
        guard: guard.held(),
        purged: purged.map(|(index, _)| index),
        guard_state: GuardState::read(&log)?,
        raft_id: identity
            .and_then(|it| it[..].try_into().ok())
            .map(u64::from_be_bytes),
    };
    meter.begin(
        "reading the Raft log",
        0,
        records.map_or(0, |(first, last)| last - first + 1),
    );
    each_entry(&log, 0, |_| {
        meter.add(1);
        Ok(true)
    })?;
    Ok(found)
}

/// Checks the whole state, and that it fits to the node's Raft log.
pub fn ledger(
    chain: &Chain,
    raft: &RaftReport,
    state: &StateStore,
    meter: &Meter,
) -> Result<LedgerReport, DataError> {
    let (checked, _) = check_all(chain, state, None, meter)?;
    check_consistent(raft, state)?;
    let tip = records::tip(state)?;
    let certified = state.latest_checkpoint()?;
    Ok(LedgerReport {
        checked,
        height: tip.map_or(0, |tip| tip.header.height),
        certified: certified.map(|(height, _)| height),
    })
}

/// Checks that a node with this Raft log can continue from `state`: the log has the entries that
/// the state lacks, and the state does not contradict the last header that the node signed.
pub fn check_consistent(raft: &RaftReport, state: &StateStore) -> Result<(), DataError> {
    check_continues(raft.purged, raft.guard, state)
}

/// The same for a log that is `purged` up to this index, and whose sign guard holds `signed`.
pub fn check_continues(
    purged: Option<u64>,
    signed: Option<LastSigned>,
    state: &StateStore,
) -> Result<(), DataError> {
    let position = position_of(state)?;
    let applied = position.last_applied.map_or(0, |last| last.index);
    if let Some(purged) = purged.filter(|purged| applied < *purged) {
        return Err(invalid_data(format!(
            "the state ends with entry {applied} of the Raft log, but the log is purged up to entry {purged}"
        )));
    }
    let Some(signed) = signed else {
        return Ok(());
    };
    let ours = records::header_at(state, signed.height)?;
    let ours = ours.map(|header| checkpoint::header_hash(&header));
    if ours.is_some_and(|ours| ours != signed.hash) {
        return Err(invalid_data(format!(
            "this node signed a block {} that differs from the one in the state",
            signed.height
        )));
    }
    Ok(())
}
