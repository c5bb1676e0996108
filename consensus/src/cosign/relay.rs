//! Cosignatures that another member passes on.
//!
//! Each is verified before it counts, like one that came from its signer. The rest of an answer is
//! ignored after the first invalid one, which is logged as a problem of the member that passed it
//! on. Whom to ask, and when, is in `crate::leadership::relay`.

use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::data::checkpoint;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use super::{Certifier, CosignError, STALE_AFTER};
use crate::locked;
use crate::network::Clock as _;
use crate::peers::log_throttle::ProblemKind;

/// A checkpoint for which this node lacks cosignatures.
#[derive(Debug, Clone)]
pub(crate) struct MissingCosignatures {
    pub(crate) height: u64,
    pub(crate) hash: Hash,
    /// Whether it is certified, and lacks only renewed cosignatures.
    pub(crate) certified: bool,
    epoch: u64,
    header_bytes: Bytes,
}

impl Certifier {
    /// The newest checkpoint, if it has waited for its certificate for `delay`, or if its
    /// certificate was not renewed for long.
    pub(crate) fn missing_cosignatures(&self, delay: Duration) -> Option<MissingCosignatures> {
        let newest = self.certified().borrow().clone();
        let inner = locked(&self.inner);
        let height = inner.newest_checkpoint?;
        let candidate = inner.candidates.get(&height)?;
        let certificate = newest.filter(|newest| newest.header().height >= height);
        let due = match &certificate {
            None => inner.uncertified_since?.elapsed() >= delay,
            Some(certificate) => {
                let age_ms = self
                    .verifier
                    .clock
                    .now_ms()
                    .saturating_sub(certificate.latest_as_of_ms());
                Duration::from_millis(age_ms) > STALE_AFTER
            }
        };
        due.then(|| MissingCosignatures {
            height,
            hash: candidate.hash,
            certified: certificate.is_some(),
            epoch: candidate.epoch,
            header_bytes: candidate.header_bytes.clone(),
        })
    }

    /// The cosignatures of this header that this node has.
    pub(crate) fn cosignatures_of(&self, height: u64, hash: &Hash) -> Vec<v1::Cosignature> {
        let inner = locked(&self.inner);
        let candidate = inner.candidates.get(&height);
        let candidate = candidate.filter(|candidate| candidate.hash == *hash);
        candidate.map_or_else(Vec::new, |candidate| {
            candidate.cosignatures.values().cloned().collect()
        })
    }

    /// Adds the cosignatures that member `by` passed on.
    pub(crate) fn add_relayed(
        &self,
        by: u64,
        wanted: &MissingCosignatures,
        cosignatures: Vec<v1::Cosignature>,
    ) -> Result<(), CosignError> {
        let epochs = self.epochs.get();
        let Some(members) = epochs.set(wanted.epoch) else {
            return Ok(());
        };
        let known = self.cosignatures_of(wanted.height, &wanted.hash);
        let is_new = |cosignature: &v1::Cosignature| {
            let known = known
                .iter()
                .find(|k| k.public_key == cosignature.public_key);
            let newer = known.is_none_or(|known| known.cosigned_at_ms < cosignature.cosigned_at_ms);
            newer && cosignature.public_key != self.public
        };
        let most = members.members.len();
        for cosignature in cosignatures.into_iter().take(most).filter(is_new) {
            let (chain, hash) = (&self.verifier.chain, &wanted.hash);
            let verified = checkpoint::verify_cosignature_once(chain, members, hash, &cosignature);
            let signer = match verified {
                Ok(signer) => signer.raft_id,
                Err(error) => {
                    if let Some(times) = self
                        .verifier
                        .log_throttle
                        .record(by, ProblemKind::Cosignature)
                    {
                        tracing::warn!(
                            member = by,
                            height = wanted.height,
                            %error,
                            times,
                            "a member relayed an invalid cosignature"
                        );
                    }
                    return Ok(());
                }
            };
            let notice = v1::CosignatureNotice {
                height: wanted.height,
                header_hash: wanted.hash.to_bytes(),
                cosignature: Some(cosignature),
                header: wanted.header_bytes.clone(),
            };
            self.count(signer, &notice)?;
        }
        Ok(())
    }
}
