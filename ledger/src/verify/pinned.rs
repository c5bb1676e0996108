//! A pinned ledger as clients know it: its genesis, and the members of all epochs so far.
//!
//! Members are known only from the genesis and from certified changes. There is no network here: if
//! a certificate is of members that are not known yet, the caller gets the question for a node, asks
//! it, and hands in the answer. A wrong answer is rejected, and changes nothing.

use std::sync::Arc;

use cairn_proto::v1;

use crate::chain::Chain;
use crate::data::checkpoint::{CertifiedCheckpoint, CertifyError};
use crate::data::header;
use crate::governance::epochs::{EpochError, Epochs};

/// A genesis, and the members that follow from it so far.
#[derive(Debug, Clone)]
pub struct Pinned {
    chain: Arc<Chain>,
    epochs: Epochs,
}

impl Pinned {
    /// Starts with the members of the genesis. Whether it is the right ledger is decided before, by
    /// its chain id.
    pub fn new(chain: Arc<Chain>) -> Pinned {
        Pinned {
            epochs: Epochs::of_genesis(&chain),
            chain,
        }
    }

    /// The genesis.
    pub fn chain(&self) -> &Arc<Chain> {
        &self.chain
    }

    /// The members so far.
    pub fn epochs(&self) -> &Epochs {
        &self.epochs
    }

    /// The question for a node that brings the members up to date.
    pub fn ask_newer(&self) -> v1::GetEpochChangesRequest {
        v1::GetEpochChangesRequest {
            known_epoch: self.epochs.newest().epoch,
        }
    }

    /// The question that has to be answered before a certificate of `header` can be verified, or
    /// `None` if the members are known, or follow from the changes that came `with` the header.
    /// Invalid headers raise no question: verification says what is wrong with them.
    pub fn ask_before(
        &self,
        header: &[u8],
        with: &[v1::EpochChange],
    ) -> Option<v1::GetEpochChangesRequest> {
        let known = self.epochs.newest().epoch.max(with.len() as u64);
        (self.epoch_of(header) > known).then(|| self.ask_newer())
    }

    /// Verifies and adds the changes in a node's answer. Returns whether any was new: if not, the
    /// node knows no more.
    pub fn learn(&mut self, answer: &v1::GetEpochChangesResponse) -> Result<bool, EpochError> {
        self.epochs.extend_all(&answer.epoch_changes)
    }

    /// Verifies a checkpoint against the members of its epoch.
    pub fn certify(
        &self,
        checkpoint: &v1::Checkpoint,
    ) -> Result<CertifiedCheckpoint, CertifyError> {
        self.epochs.certify(checkpoint)
    }

    /// Adds the changes that a node omitted from a proof because they did not fit into its answer,
    /// as far as they are known.
    pub fn complete(
        &self,
        changes: &mut Vec<v1::EpochChange>,
        checkpoint: Option<&v1::Checkpoint>,
    ) {
        self.epochs.complete(changes, checkpoint);
    }

    /// The epoch that a header states; 0 if it is invalid.
    fn epoch_of(&self, header: &[u8]) -> u64 {
        header::read(&self.chain.id, header).map_or(0, |header| header.epoch)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_proto::v1::EntryKind;

    use super::*;
    use crate::encoding::canonical;
    use crate::governance::members;
    use crate::testing::{Ledger, MEMBERS, OFFICES, certificate, public, with_offices};
    use crate::verify;

    /// A ledger whose first member changed its cosigning key twice, and a receipt of epoch 2.
    fn changed_twice() -> (Ledger, v1::Receipt) {
        let mut ledger = Ledger::of(with_offices());
        let mut first = MEMBERS[0];
        for key in [120, 121] {
            let epoch = u64::from(key) - 120;
            let mut next = members::recorded(&ledger.state, epoch).unwrap().unwrap();
            next.epoch += 1;
            next.members[0].cosign_key = public(key);
            let body = v1::MembershipChange {
                next_members: Some(next),
            };
            let draft = ledger.draft(EntryKind::MembershipChange, &[], &body);
            let entry = ledger.compose(draft, OFFICES[0], &[OFFICES[1], OFFICES[3]]);
            let header = ledger.block(vec![entry]).header_bytes;
            let mut carries = ledger.proposal(vec![]);
            carries.certificate = Some(cosigned(&ledger, header, first));
            ledger.run(&carries);
            first = key;
        }
        let entry = ledger.evidence(1);
        let leaf = ledger.submit(entry).unwrap();
        let mut asks = ledger.proposal(vec![]);
        asks.checkpoint = true;
        let header = canonical::encode(&ledger.run(&asks).header);
        let receipt = ledger.receipt(leaf, cosigned(&ledger, header, first));
        (ledger, receipt)
    }

    fn cosigned(ledger: &Ledger, header: bytes::Bytes, first: u8) -> v1::Checkpoint {
        let signers = [first, MEMBERS[1], MEMBERS[3]].map(|key| (key, ledger.now + 1));
        certificate(&ledger.chain.id, header, signers)
    }

    #[test]
    fn who_asks_what_is_asked_for_can_verify_in_the_end() {
        let (ledger, receipt) = changed_twice();
        let checkpoint = receipt.checkpoint.clone().unwrap();
        let mut pinned = Pinned::new(Arc::new(ledger.chain.clone()));
        assert!(pinned.certify(&checkpoint).is_err());
        // A node may give one change at a time.
        let mut asked = 0;
        while let Some(question) = pinned.ask_before(&checkpoint.header, &[]) {
            let next = receipt.epoch_changes[question.known_epoch as usize].clone();
            let answer = v1::GetEpochChangesResponse {
                epoch_changes: vec![next],
                waiting_epoch: 0,
            };
            assert!(pinned.learn(&answer).unwrap());
            assert!(!pinned.learn(&answer).unwrap());
            asked += 1;
        }
        assert_eq!(asked, 2);
        assert_eq!(pinned.certify(&checkpoint).unwrap().header().epoch, 2);
    }

    #[test]
    fn a_proof_is_completed_only_by_changes_that_are_known_and_missing() {
        let (ledger, receipt) = changed_twice();
        let mut pinned = Pinned::new(Arc::new(ledger.chain.clone()));
        let header = receipt.checkpoint.clone().unwrap().header;
        // The changes beside a header are enough to verify it.
        assert_eq!(pinned.ask_before(&header, &receipt.epoch_changes), None);
        let mut short = receipt.clone();
        short.epoch_changes.truncate(1);
        assert!(pinned.ask_before(&header, &short.epoch_changes).is_some());
        pinned.complete(&mut short.epoch_changes, short.checkpoint.as_ref());
        assert_eq!(short.epoch_changes.len(), 1);

        let answer = v1::GetEpochChangesResponse {
            epoch_changes: receipt.epoch_changes.clone(),
            waiting_epoch: 0,
        };
        pinned.learn(&answer).unwrap();
        pinned.complete(&mut short.epoch_changes, short.checkpoint.as_ref());
        assert_eq!(short, receipt);
        assert!(verify::receipt(&ledger.chain, &short, None).is_ok());
    }

    #[test]
    fn what_is_no_header_raises_no_question() {
        let pinned = Pinned::new(Arc::new(crate::testing::chain()));
        assert_eq!(pinned.ask_before(b"no header", &[]), None);
    }
}
