//! Renews the trust file of a gate in the browser. The page fetches the proofs.
//!
//! It searches for no new rejections or recognitions, because its policy follows none.

use cairn_ledger::verify::health_codes::trust::{
    MapKey, NextTrust, Notice, Refusal, Source, Trust,
};
use cairn_proto::v1;
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::error::Rejected;
use crate::ledger::Ledger;
use crate::text::escape;

/// How long a gate goes on without a node, unless it was given a file with another lifetime.
const LIFETIME_MS: u64 = 30 * 86_400_000;

/// A renewal that has begun.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Renewal {
    /// That of the answer with which it began.
    #[wasm_bindgen(readonly, getter_with_clone)]
    pub certificate: Certificate,
    next: NextTrust,
    unproven: Vec<MapKey>,
}

/// What the device has to store after a renewal.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug)]
pub struct RenewalResult {
    /// The next trust file; none if the present one stays.
    #[wasm_bindgen(readonly)]
    pub trust: Option<Vec<u8>>,
    /// The evidence of rollbacks; empty if there was none.
    #[wasm_bindgen(readonly)]
    pub evidence: String,
    /// What the gate has lost, in English.
    #[wasm_bindgen(readonly)]
    pub notices: Vec<String>,
}

#[wasm_bindgen]
impl Renewal {
    /// Begins with a node's `response` to `GetCheckpoint`, and the file that the device has `kept`, if it has one.
    /// The newest checkpoint of `ledger` would hide a rollback, because that never goes back.
    #[wasm_bindgen(constructor)]
    pub fn new(ledger: &Ledger, response: &[u8], kept: &[u8]) -> Result<Renewal, JsError> {
        let response = v1::GetCheckpointResponse::decode(response).map_err(Rejected::new)?;
        let newest = &ledger
            .pinned
            .certify(&response.checkpoint.unwrap_or_default())?;
        let (chain, changes) = (&ledger.chain, ledger.pinned.epochs().changes_after(0));
        let present = Trust::read(kept).ok();
        let present = present.filter(|it| it.own().chain().id == chain.id);
        // Nobody else looks after this device, so it follows a restart by itself.
        let lifetime_ms = present.as_ref().map_or(LIFETIME_MS, Trust::lifetime_ms);
        let source = Source::Export { lifetime_ms };
        let next = NextTrust::from_nodes(present, source, chain, changes, newest)?;
        let unproven = next.keys().into_iter().collect();
        Ok(Renewal {
            certificate: Certificate::of(newest),
            next,
            unproven,
        })
    }

    /// The method for [`Renewal::request`].
    #[wasm_bindgen(getter)]
    pub fn method(&self) -> String {
        if self.unproven.is_empty() {
            "LedgerService/GetConsistencyProof".to_owned()
        } else {
            "LedgerService/GetMapProof".to_owned()
        }
    }

    /// What a node has to answer next. None: the renewal can be finished.
    pub fn request(&self) -> Option<Vec<u8>> {
        let Some(key) = self.unproven.last() else {
            return Some(self.next.consistency_request()?.encode_to_vec());
        };
        let request = v1::GetMapProofRequest {
            namespace: key.namespace().to_owned(),
            key: key.key().to_vec().into(),
            min_tree_size: 0,
            local: true,
        };
        Some(request.encode_to_vec())
    }

    /// Verifies an answer to `GetMapProof` without taking it, so that the page can choose a recent one.
    #[wasm_bindgen(js_name = certificateOf)]
    pub fn certificate_of(&self, ledger: &Ledger, response: &[u8]) -> Result<Certificate, JsError> {
        let key = self
            .unproven
            .last()
            .ok_or(Rejected::new("no key is asked for"))?;
        let value = ledger.map_value(response, key.namespace(), key.key())?;
        Ok(Certificate::of(&value.checkpoint))
    }

    /// Verifies and takes the answer.
    pub fn take(&mut self, ledger: &Ledger, response: &[u8]) -> Result<(), JsError> {
        let Some(key) = self.unproven.last() else {
            let response = v1::GetConsistencyProofResponse::decode(response)?;
            return Ok(self
                .next
                .add_consistency(&response.proof.unwrap_or_default())?);
        };
        let receipt = v1::GetMapProofResponse::decode(response)?
            .receipt
            .unwrap_or_default();
        ledger.value_of(receipt.clone(), key.namespace(), key.key())?;
        self.next.add_proof(receipt)?;
        self.unproven.pop();
        Ok(())
    }

    /// Makes the next file, and adds to the `evidence` that the device has.
    pub fn finish(&self, evidence: &str) -> RenewalResult {
        let next = self.next.finish();
        let notices = next.iter().flat_map(|it| &it.notices);
        let losses =
            notices.filter(|it| !matches!(it, Notice::NotSearched | Notice::NodesBehind { .. }));
        let notices = losses.map(|it| escape(&it.to_string())).collect();
        let (trust, alarm) = match next {
            Ok(next) => (Some(next.trust.write().to_vec()), next.alarm),
            Err(Refusal::Conflict { alarm, .. }) => (None, Some(*alarm)),
            Err(_) => (None, None),
        };
        let added = alarm.map(|alarm| alarm.added_to(evidence.as_bytes()));
        let evidence = String::from_utf8_lossy(added.as_deref().unwrap_or(evidence.as_bytes()));
        RenewalResult {
            trust,
            evidence: evidence.into_owned(),
            notices,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::data::checkpoint;
    use cairn_ledger::encoding::{canonical, file};
    use ed25519_dalek::SigningKey;

    use super::*;

    const RECEIPT: &[u8] = include_bytes!("../../ledger/vectors/receipt.proof");

    /// A node's answer with a block at this height, cosigned at this time.
    fn showing(ledger: &Ledger, height: u64, at_ms: u64) -> Vec<u8> {
        let proof: v1::ProofFile = file::read("CAIRN PROOF", RECEIPT).unwrap();
        let header = proof.receipt.unwrap().checkpoint.unwrap().header;
        let header = v1::Header::decode(header).unwrap();
        let header = canonical::encode(&v1::Header { height, ..header });
        let (chain, hash) = (&ledger.chain, checkpoint::header_hash(&header));
        // The keys of the vectors consist of one repeated byte.
        let keys = (0..=u8::MAX).map(|byte| SigningKey::from_bytes(&[byte; 32]));
        let all = keys.map(|key| checkpoint::cosign(&key, &chain.id, &hash, at_ms));
        let members = &chain.members.members;
        let of_members = all.filter(|it| members.iter().any(|m| m.cosign_key == it.public_key));
        let mut cosignatures: Vec<_> = of_members.collect();
        cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        let response = v1::GetCheckpointResponse {
            checkpoint: Some(v1::Checkpoint {
                header,
                cosignatures,
            }),
            ..Default::default()
        };
        response.encode_to_vec()
    }

    #[test]
    fn a_lower_block_does_not_replace_the_trust_file_of_the_device() {
        // The page stays open, and has seen the highest block.
        let proof: v1::ProofFile = file::read("CAIRN PROOF", RECEIPT).unwrap();
        let mut ledger = Ledger::of(&proof.genesis, "").unwrap();
        ledger.checkpoint(&showing(&ledger, 84, 1_000)).unwrap();
        let renew = |height, at_ms, kept: &[u8]| {
            let response = showing(&ledger, height, at_ms);
            Renewal::new(&ledger, &response, kept).unwrap().finish("")
        };
        let kept = renew(84, 1_000, &[]).trust.unwrap();
        let behind = renew(81, 900, &kept);
        assert_eq!(
            (behind.trust.unwrap(), &behind.evidence[..]),
            (kept.clone(), "")
        );
        let rolled_back = renew(81, 60_000, &kept);
        assert!(rolled_back.trust.is_none() && rolled_back.evidence.contains("CAIRN ROLLBACK"));
        for height in [84, 85] {
            let renewed = renew(height, 60_000, &kept).trust.unwrap();
            let renewed = Trust::read(&renewed).unwrap();
            assert_eq!(renewed.own().newest().latest_as_of_ms(), 60_000);
        }
    }
}
