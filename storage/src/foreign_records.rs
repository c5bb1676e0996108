//! Copies a state record by record, from a node that is not trusted.
//!
//! The receiver keeps only what a verification covers. Raft's position, the evidence of equivocation and the progress of
//! erasures are its own, and it computes the indexes.

use bytes::Bytes;
use cairn_ledger::verify::foreign::indexes;

use crate::disk::{Batch, DiskError, Durability};
use crate::state_store::{CHECKPOINTS, StateStore};
use crate::sweeps::SWEPT;

impl StateStore {
    /// Stores those of another node's records that can be verified. They must be, before this state is used.
    pub fn put_foreign(&self, records: &[(Bytes, Bytes)]) -> Result<(), DiskError> {
        let mut batch = Batch::with_capacity(records.len());
        for (key, value) in records {
            let is_certificate = key.starts_with(&CHECKPOINTS);
            if indexes::is_essential(key) || is_certificate || key.starts_with(&SWEPT) {
                batch.put(&key[..], &value[..]);
            }
        }
        self.disk().write(&batch, Durability::Buffered)
    }
}
