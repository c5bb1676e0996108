//! The client's view of a ledger, given only its chain id.
//!
//! The genesis must match the chain id, and members are verified from there (`cairn_ledger::verify::pinned`).
//! Without a chain id, the first genesis that a node sends is accepted, and the page says so.

use std::sync::Arc;

use cairn_ledger::chain::{self, Chain};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::verify::pinned::Pinned;
use cairn_ledger::verify::{self, VerifiedValue};
use cairn_proto::v1;
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::error::Rejected;
use crate::text::{escape, hash};

/// A ledger that is pinned.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Ledger {
    pub(crate) chain: Arc<Chain>,
    pub(crate) pinned: Pinned,
    /// The newest verified certificate. Later ones must continue its log.
    newest: Option<CertifiedCheckpoint>,
}

#[wasm_bindgen]
impl Ledger {
    /// Creates it from the genesis in a node's answer, or from its stored bytes. `pinned` is the
    /// chain id that the user knows, or empty.
    #[wasm_bindgen(constructor)]
    pub fn new(response: &[u8], pinned: &str) -> Result<Ledger, JsError> {
        let response = v1::GetGenesisResponse::decode(response).map_err(Rejected::new)?;
        Ok(Ledger::of(&response.genesis, pinned)?)
    }

    /// The chain id: 64 hex digits.
    #[wasm_bindgen(getter, js_name = chainId)]
    pub fn chain_id(&self) -> String {
        self.chain.id.to_string()
    }

    /// The names of the present members, as far as known.
    #[wasm_bindgen(getter)]
    pub fn institutions(&self) -> Vec<String> {
        let members = self.pinned.epochs().newest().members.iter();
        members.map(|member| escape(&member.institution)).collect()
    }

    /// The last common block before a restart, or 0 if there was none.
    #[wasm_bindgen(getter, js_name = restartedFrom)]
    pub fn restarted_from(&self) -> f64 {
        let restarts = self.pinned.epochs().restarts();
        restarts.last().map_or(0.0, |height| height as f64)
    }

    /// The request for the membership changes that are not known yet.
    #[wasm_bindgen(js_name = askNewer)]
    pub fn epoch_changes_request(&self) -> Vec<u8> {
        self.pinned.ask_newer().encode_to_vec()
    }

    /// Verifies and adds the membership changes in a node's answer. Returns whether any was new.
    pub fn learn(&mut self, response: &[u8]) -> Result<bool, JsError> {
        let response = v1::GetEpochChangesResponse::decode(response).map_err(Rejected::new)?;
        Ok(self.pinned.learn(&response)?)
    }

    /// The newest checkpoint of a node, asked for with the number of entries that were known before.
    pub fn checkpoint(&mut self, response: &[u8]) -> Result<Certificate, JsError> {
        let response = v1::GetCheckpointResponse::decode(response).map_err(Rejected::new)?;
        let certified = self
            .pinned
            .certify(&response.checkpoint.unwrap_or_default())?;
        let certificate = Certificate::of(&certified);
        self.advance_checkpoint(certified, &response.consistency.unwrap_or_default())?;
        Ok(certificate)
    }

    /// The number of entries under the newest verified certificate.
    #[wasm_bindgen(getter)]
    pub fn entries(&self) -> f64 {
        let newest = self.newest.as_ref();
        newest.map_or(0.0, |newest| newest.header().tree_size as f64)
    }
}

impl Ledger {
    pub(crate) fn of(genesis: &[u8], pinned: &str) -> Result<Ledger, Rejected> {
        let found = chain::id_of(genesis);
        if !pinned.is_empty() && hash("the chain id", pinned)? != found {
            return Err(Rejected(format!(
                "this is the ledger {found}, and not {pinned}"
            )));
        }
        let chain = Arc::new(Chain::from_bytes(genesis).map_err(Rejected::new)?);
        Ok(Ledger {
            pinned: Pinned::new(chain.clone()),
            chain,
            newest: None,
        })
    }

    /// Returns an error if the log of `next` contradicts the one seen before.
    fn advance_checkpoint(
        &mut self,
        next: CertifiedCheckpoint,
        consistency: &v1::ConsistencyProof,
    ) -> Result<(), Rejected> {
        let Some(known) = &self.newest else {
            self.newest = Some(next);
            return Ok(());
        };
        let size = |checkpoint: &CertifiedCheckpoint| checkpoint.header().tree_size;
        if size(&next) < size(known) {
            // A node that is behind proves nothing against the others.
            return Ok(());
        }
        let path = log::read_path(&consistency.path).map_err(Rejected::new)?;
        let tree = TreeId::LEDGER.hash();
        let roots = (known.log_root(), next.log_root());
        tree.verify_consistency(size(known), roots.0, size(&next), roots.1, &path)
            .map_err(|reason| {
                Rejected(format!(
                    "the log is not the one that was seen before: {reason}"
                ))
            })?;
        self.newest = Some(next);
        Ok(())
    }

    /// The verified value of the requested map key.
    pub(crate) fn map_value(
        &self,
        response: &[u8],
        namespace: &str,
        key: &[u8],
    ) -> Result<VerifiedValue, Rejected> {
        let response = v1::GetMapProofResponse::decode(response).map_err(Rejected::new)?;
        self.value_of(response.receipt.unwrap_or_default(), namespace, key)
    }

    /// The verified value of a map key, from its receipt.
    pub(crate) fn value_of(
        &self,
        mut receipt: v1::MapReceipt,
        namespace: &str,
        key: &[u8],
    ) -> Result<VerifiedValue, Rejected> {
        let checkpoint = receipt.checkpoint.as_ref();
        self.pinned.complete(&mut receipt.epoch_changes, checkpoint);
        let value = verify::map_receipt(&self.chain, &receipt).map_err(Rejected::new)?;
        match value.namespace == namespace && value.key == key {
            true => Ok(value),
            false => Err(Rejected::new("the node proved something else")),
        }
    }

    pub(crate) fn newest(&self) -> Option<&CertifiedCheckpoint> {
        self.newest.as_ref()
    }
}
