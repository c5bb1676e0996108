//! What regions of the gate's own ledger hold of others, each with a proof from its map: orders that they do not
//! recognise, and ledgers that they do.
//!
//! A rejection needs a proof, because it may let somebody pass whom an order stops, and a trust
//! file may come from anybody. Nothing proves that the list is complete. The gate's policy decides
//! whether a rejection counts ([`crate::verify::health_codes::pass::gate`]).
//!
//! What can be ended counts only with a proof that is no older than the file's checkpoint. So every file from after
//! the end carries the end to a gate, whoever has made it, and whether or not it names the order or the ledger.

use std::collections::{BTreeMap, BTreeSet};

use cairn_proto::schema::Described;
use cairn_proto::v1;
use prost::Message;

use super::{Position, TrustedLedger};
use crate::apps::health_codes::code;
use crate::data::checkpoint::CertifyError;
use crate::data::map;
use crate::edition::RECOGNITION_ACTS;
use crate::encoding::canonical;
use crate::hash::Hash;

/// Rejections in one file, and recognitions: each takes more than a kilobyte.
pub(super) const MAX_REJECTIONS: usize = 1_000;

/// Why rejections are not believed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RejectionsError {
    /// More than a file may have.
    #[error("{0} are more than the {MAX_REJECTIONS} that a file may have")]
    TooMany(usize),
    /// Each stands once, and carries no changes of members of its own.
    #[error("they must ascend by key, be of the right namespace, and have no changes of members")]
    Form,
    /// Its checkpoint.
    #[error("a checkpoint: {0}")]
    Certificate(#[from] CertifyError),
    /// Of another history than the rest of the file.
    #[error("block {0} contradicts the other blocks of the file; keep it as evidence of a fork")]
    Fork(u64),
    /// Not in the map.
    #[error("the map proof: {0}")]
    Map(#[from] map::ProofError),
    /// The map holds nothing, or something else, under the key.
    #[error("the map does not hold the rejection or recognition that is shown")]
    NotThere,
}

/// Which regions do not recognise which orders.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Rejections {
    /// By the chain id of the order's ledger, and the order.
    regions: BTreeMap<(Hash, Hash), BTreeSet<String>>,
}

impl Rejections {
    /// The regions that refuse to recognise this order.
    pub(crate) fn of(&self, chain_id: &Hash, order_id: &Hash) -> Option<&BTreeSet<String>> {
        self.regions.get(&(*chain_id, *order_id))
    }

    /// All of them: ledger and id of the order, and the regions.
    pub fn iter(&self) -> impl Iterator<Item = (&Hash, &Hash, &BTreeSet<String>)> {
        let all = self.regions.iter();
        all.map(|((chain_id, order_id), regions)| (chain_id, order_id, regions))
    }

    pub(super) fn read(
        own: &TrustedLedger,
        receipts: &[v1::MapReceipt],
    ) -> Result<Rejections, RejectionsError> {
        check_form(receipts, code::ORDER_REJECTION_NAMESPACE)?;
        let mut rejections = Rejections::default();
        for receipt in receipts {
            let state: v1::OrderRejectionState = proven(own, receipt)?;
            let given = state.rejection.unwrap_or_default();
            let key =
                code::order_rejection_key(&given.genesis_hash, &given.order_id, &given.region);
            let order = Hash::from_slice(&given.genesis_hash);
            let order = order.zip(Hash::from_slice(&given.order_id));
            let order = order.filter(|_| key == receipt.key);
            let order = order.ok_or(RejectionsError::NotThere)?;
            if !given.revoke && !may_have_ended(own, receipt) {
                let regions = rejections.regions.entry(order).or_default();
                regions.insert(given.region);
            }
        }
        Ok(rejections)
    }
}

/// A region's recognition of another ledger, as a trust file proves it.
#[derive(Debug, Clone, PartialEq)]
pub struct ProvenRecognition {
    /// What the region has recorded.
    pub recognition: v1::Recognition,
    /// If it was revoked, or its proof is older than the file: the time of that proof.
    pub ended_ms: Option<u64>,
}

impl ProvenRecognition {
    pub(super) fn read(
        own: &TrustedLedger,
        receipts: &[v1::MapReceipt],
    ) -> Result<Vec<ProvenRecognition>, RejectionsError> {
        check_form(receipts, code::RECOGNITION_NAMESPACE)?;
        let read = |receipt: &v1::MapReceipt| -> Result<ProvenRecognition, RejectionsError> {
            let state: v1::RecognitionState = proven(own, receipt)?;
            let has_ended = state.revoked || is_older(own, receipt);
            // With a hash of another length, the same key would name another region.
            let recognition = state.recognition.filter(|it| {
                Hash::from_slice(&it.genesis_hash).is_some()
                    && code::recognition_key(&it.genesis_hash, &it.region) == receipt.key
            });
            Ok(ProvenRecognition {
                recognition: recognition.ok_or(RejectionsError::NotThere)?,
                ended_ms: has_ended.then(|| header_of(receipt).timestamp_ms),
            })
        };
        receipts.iter().map(read).collect()
    }
}

/// Whether the rejection may have been ended between its proof and the newest checkpoint of `own`.
pub(super) fn may_have_ended(own: &TrustedLedger, rejection: &v1::MapReceipt) -> bool {
    RECOGNITION_ACTS.is_in(own.newest().header().rules_version) && is_older(own, rejection)
}

pub(super) fn is_older(own: &TrustedLedger, receipt: &v1::MapReceipt) -> bool {
    header_of(receipt).height < own.newest().header().height
}

/// The header of a proof that is verified.
pub(super) fn header_of(receipt: &v1::MapReceipt) -> v1::Header {
    let checkpoint = receipt.checkpoint.as_ref();
    let header = checkpoint.and_then(|it| canonical::decode(&it.header).ok());
    header.unwrap_or_default()
}

fn check_form(receipts: &[v1::MapReceipt], namespace: &str) -> Result<(), RejectionsError> {
    if receipts.len() > MAX_REJECTIONS {
        return Err(RejectionsError::TooMany(receipts.len()));
    }
    let fits = |it: &v1::MapReceipt| it.namespace == namespace && it.epoch_changes.is_empty();
    match receipts.iter().all(fits) && receipts.is_sorted_by(|a, b| a.key < b.key) {
        true => Ok(()),
        false => Err(RejectionsError::Form),
    }
}

pub(super) fn proven<M: Message + Default + Described>(
    own: &TrustedLedger,
    receipt: &v1::MapReceipt,
) -> Result<M, RejectionsError> {
    let checkpoint = receipt.checkpoint.clone().unwrap_or_default();
    let certified = own.epochs().certify(&checkpoint)?;
    let position = Position::of(&certified);
    if own.pins().any(|pin| pin.contradicts(&position)) {
        return Err(RejectionsError::Fork(position.height));
    }
    let key = map::map_key(&receipt.namespace, &receipt.key);
    let proof = receipt.proof.clone().unwrap_or_default();
    let value = map::verify(certified.map_root(), &key, &proof)?;
    let state = value.and_then(|value| canonical::decode(&value).ok());
    state.ok_or(RejectionsError::NotThere)
}
