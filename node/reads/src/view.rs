//! What a response is built from. All data in one response comes from one view, with the size and the roots of its
//! certificate.

use bytes::Bytes;
use cairn_ledger::data::log::LogError;
use cairn_ledger::data::map::map_key;
use cairn_ledger::data::state::{StateError, StateRead};
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::schema::Described;
use cairn_proto::v1;
use prost::Message;
use tonic::Status;

use crate::errors::{ReadError, not_reached};
use crate::request::{ByteBudget, MAX_CHANGES_BYTES};

/// The state after a certified block.
pub trait CertifiedView: Sync {
    /// The state.
    fn state(&self) -> &dyn StateRead;

    /// The certified header.
    fn header(&self) -> &v1::Header;

    /// The certificate.
    fn checkpoint(&self) -> v1::Checkpoint;

    /// The changes of members from the genesis on, at least up to the header's epoch.
    fn all_epoch_changes(&self) -> &[v1::EpochChange];

    /// The value of a hashed key of the map, or its absence.
    fn prove_key(&self, key: &Hash) -> Result<v1::MapProof, StateError>;

    /// Like [`Self::prove_key`], for each of the keys.
    fn prove_keys(&self, keys: &[Hash]) -> Result<Vec<v1::MapProof>, StateError>;

    /// The paths of these leaves in the log of the first `size` leaves.
    fn prove_entries(&self, leaves: &[u64], size: u64)
    -> Result<Vec<v1::InclusionProof>, LogError>;

    /// The path between two sizes of the log.
    fn prove_consistency(&self, old: u64, new: u64) -> Result<Vec<Hash>, LogError>;

    /// Fails if the client knows a larger log than this view.
    fn check_size(&self, size: u64) -> Result<(), Status> {
        let have = self.header().tree_size;
        if size <= have {
            return Ok(());
        }
        let failure = not_reached(format!(
            "size {size} is beyond this node's certified view of {have}"
        ));
        Err(failure.with("tree_size", have.to_string()).into())
    }

    /// The first changes of members up to `epoch`, as many as fit beside a proof. Clients can request the others.
    fn epoch_changes(&self, epoch: u64) -> Result<Vec<v1::EpochChange>, ReadError> {
        let changes = usize::try_from(epoch)
            .ok()
            .and_then(|epoch| self.all_epoch_changes().get(..epoch))
            .ok_or_else(|| ReadError::unreadable(format!("the members of epoch {epoch}")))?;
        let mut budget = ByteBudget::new(MAX_CHANGES_BYTES);
        let fit = changes
            .iter()
            .take_while(|change| budget.try_take(change.encoded_len()));
        Ok(fit.cloned().collect())
    }

    /// A value of the map, with everything that is needed to verify it offline.
    fn map_receipt(&self, namespace: &str, key: &Bytes) -> Result<v1::MapReceipt, ReadError> {
        Ok(v1::MapReceipt {
            namespace: namespace.to_owned(),
            key: key.clone(),
            proof: Some(self.prove_key(&map_key(namespace, key))?),
            checkpoint: Some(self.checkpoint()),
            epoch_changes: self.epoch_changes(self.header().epoch)?,
        })
    }
}

/// What a member knows besides its view. A replica lacks it.
pub trait History {
    /// The status of an entry, which may be ahead of the view.
    fn entry_status(&self, id: &Hash) -> Result<v1::EntryStatus, StateError>;

    /// The certificate of the block at `height`, if that block is a certified checkpoint.
    fn checkpoint_at(&self, height: u64) -> Result<Option<v1::Checkpoint>, StateError>;

    /// The first certificate that covers the block at `height`.
    fn first_checkpoint_of(&self, height: u64) -> Result<Option<v1::Checkpoint>, StateError>;

    /// The end of a "not found" message, which says why another node may know more. Usually empty.
    fn other_nodes_hint(&self) -> String;
}

/// Decodes the value in a receipt. `None` if the receipt shows its absence.
pub(crate) fn proven<M: Message + Default + Described>(
    receipt: &v1::MapReceipt,
) -> Result<Option<M>, ReadError> {
    let proof = receipt
        .proof
        .as_ref()
        .filter(|proof| !proof.value.is_empty());
    let value = proof.map(|proof| canonical::decode(&proof.value));
    value.transpose().map_err(ReadError::unreadable)
}
