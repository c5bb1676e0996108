//! Orders that regions of the gate's own ledger do not recognise, each with a proof from its map.
//!
//! A rejection needs a proof, because it may let somebody pass whom an order stops, and a trust
//! file may come from anybody. Nothing proves that the list is complete. The gate's policy decides
//! whether a rejection counts ([`crate::pass::gate`]).

use std::collections::{BTreeMap, BTreeSet};

use cairn_proto::v1;

use super::{Position, TrustedLedger};
use crate::apps::health_codes::code;
use crate::crypto::hash::Hash;
use crate::data::checkpoint::CertifyError;
use crate::data::map;
use crate::encoding::canonical;

/// Rejections in one file: each takes more than a kilobyte.
const MAX_REJECTIONS: usize = 1_000;

/// Why rejections are not believed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RejectionsError {
    /// More than a file may have.
    #[error("{0} are more than the {MAX_REJECTIONS} that a file may have")]
    TooMany(usize),
    /// Each stands once, and carries no changes of members of its own.
    #[error("they must ascend by key, be about orders, and have no changes of members")]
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
    #[error("the map does not hold the rejection that is shown")]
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
    pub fn of(&self, chain_id: &Hash, order_id: &Hash) -> Option<&BTreeSet<String>> {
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
        if receipts.len() > MAX_REJECTIONS {
            return Err(RejectionsError::TooMany(receipts.len()));
        }
        let of_orders = |r: &v1::MapReceipt| {
            r.namespace == code::ORDER_REJECTION_NAMESPACE && r.epoch_changes.is_empty()
        };
        if !receipts.iter().all(of_orders) || !receipts.is_sorted_by(|a, b| a.key < b.key) {
            return Err(RejectionsError::Form);
        }
        let mut rejections = Rejections::default();
        for receipt in receipts {
            let rejection = proven(own, receipt)?;
            let order = Hash::from_slice(&rejection.genesis_hash);
            let order = order.zip(Hash::from_slice(&rejection.order_id));
            let order = order.ok_or(RejectionsError::NotThere)?;
            let regions = rejections.regions.entry(order).or_default();
            regions.insert(rejection.region);
        }
        Ok(rejections)
    }
}

fn proven(
    own: &TrustedLedger,
    receipt: &v1::MapReceipt,
) -> Result<v1::OrderRejection, RejectionsError> {
    let checkpoint = receipt.checkpoint.clone().unwrap_or_default();
    let certified = own.epochs().certify(&checkpoint)?;
    let position = Position::of(&certified);
    if own.pins().any(|pin| pin.contradicts(&position)) {
        return Err(RejectionsError::Fork(position.height));
    }
    let key = map::map_key(&receipt.namespace, &receipt.key);
    let proof = receipt.proof.clone().unwrap_or_default();
    let value = map::verify(certified.map_root(), &key, &proof)?;
    let state: Option<v1::OrderRejectionState> = value.and_then(|v| canonical::decode(&v).ok());
    let rejection = state.and_then(|state| state.rejection);
    let rejection = rejection.ok_or(RejectionsError::NotThere)?;
    let stated = code::order_rejection_key(
        &rejection.genesis_hash,
        &rejection.order_id,
        &rejection.region,
    );
    match stated == receipt.key {
        true => Ok(rejection),
        false => Err(RejectionsError::NotThere),
    }
}
