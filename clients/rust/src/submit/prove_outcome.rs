//! Proves what nodes say about an entry.
//!
//! "Certified" needs the entry's inclusion proof, and "rejected" needs its block. The other states have no
//! proof, so a second node is asked.

use bytes::Bytes;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{self, blocks};
use cairn_proto::v1::{self, EntryState};
use futures::FutureExt as _;
use tonic::Status;

use crate::cause_key::{SESSION_CLOSED, WRONG_ANSWER};
use crate::failure::{Failure, FailureKind};
use crate::ids::EntryKey;
use crate::nodes::Link;
use crate::session::{Session, ledger_client};
use crate::streams::Blocks;
use crate::submit::{entry_id, state_label};

/// The most blocks between a rejection and its certificate: twice as many as nodes leave uncertified.
const MAX_LATER_BLOCKS: usize = 20_000;

/// What the proofs say about a node's claim.
pub(crate) enum Verdict {
    /// The entry is certified or rejected, with this status.
    Proven(v1::EntryStatus),
    /// Nothing can be proven yet.
    Open,
    /// No node proves the claim.
    Unproven(Failure),
}

impl Session {
    /// The state of an entry. "Certified" is proven, and so is "rejected" once the entry's block is certified.
    /// The other states have no proof: an entry counts as being in a block if two nodes say so, or if only one
    /// node answers.
    pub async fn entry_status(&self, id: &Hash) -> Result<v1::EntryStatus, Failure> {
        let ask = move |link| async move {
            let answer = self.status_at(link, id).await?;
            Ok::<_, Status>(answer.status.unwrap_or_default())
        };
        let what = "requesting the entry's status";
        let claims = self.opinions(what, ask, v1::EntryStatus::eq).await?;
        let (mut proven, mut open, mut unproven) = (None, Vec::new(), Vec::new());
        for (link, claim) in claims.all {
            match self.verdict(link, id, &claim).boxed().await? {
                Verdict::Proven(status) => {
                    proven = Some(status);
                    break;
                }
                Verdict::Open => open.push(claim),
                Verdict::Unproven(failure) => unproven.push((link, failure)),
            }
        }
        let Some(status) = proven.or_else(|| most_credible(&open)) else {
            return Err(unproven.swap_remove(0).1);
        };
        for (link, failure) in unproven {
            self.selector().nodes.report_failed(link, &failure);
        }
        Ok(status)
    }

    pub(crate) async fn status_at(
        &self,
        link: Link,
        id: &Hash,
    ) -> Result<v1::GetEntryStatusResponse, Status> {
        let mut client = ledger_client(self.selector().nodes.channel(link));
        let entry_id = id.to_bytes();
        let answer = client.get_entry_status(v1::GetEntryStatusRequest { entry_id });
        Ok(answer.await?.into_inner())
    }

    /// Checks what the node at `link` says about an entry. The proof may come from any node. Fails if no node
    /// answers.
    pub(crate) async fn verdict(
        &self,
        link: Link,
        id: &Hash,
        claim: &v1::EntryStatus,
    ) -> Result<Verdict, Failure> {
        let proven = match claim.state() {
            _ if claim.entry_id != id.0[..] => Ok(None),
            EntryState::Certified => self.prove_certified(id, claim).await.map(Some),
            EntryState::Rejected => {
                let newest = self.at_any_age().checkpoint().await?;
                if claim.height > newest.header().height {
                    return Ok(Verdict::Open);
                }
                let work = || self.prove_rejected(id, claim, &newest);
                self.with_each_node(work).await
            }
            _ => return Ok(Verdict::Open),
        };
        match proven {
            Ok(Some(status)) => return Ok(Verdict::Proven(status)),
            Err(failure) if failure.kind() == FailureKind::Unknown => return Err(failure),
            Err(failure) if failure.cause_key() == SESSION_CLOSED => return Err(failure),
            Ok(None) | Err(_) => {}
        }
        Ok(Verdict::Unproven(self.unproven_claim(link, id, claim)))
    }

    pub(crate) fn unproven_claim(&self, link: Link, id: &Hash, claim: &v1::EntryStatus) -> Failure {
        let (node, state) = (self.selector().nodes.url(link), state_label(claim.state()));
        Failure::unknown(format!(
            "{node} reports that entry {id} is {state}, but no node proves it"
        ))
        .with_key(WRONG_ANSWER)
        .in_chinese("服务器声称已经处理这条记录，但给不出证明，结果不明。请改用其他服务器。")
    }

    async fn prove_certified(
        &self,
        id: &Hash,
        claim: &v1::EntryStatus,
    ) -> Result<v1::EntryStatus, Failure> {
        let (receipt, entry) = self.receipt(EntryKey::Id(*id)).await?;
        let inclusion = receipt.inclusion.unwrap_or_default();
        Ok(certified(id, claim, &inclusion, &entry.checkpoint))
    }

    /// The statuses of the first of these entries, as far as one call proves that they are at the leaves that a
    /// node has named. At most 1,000.
    pub(crate) async fn prove_batch(
        &self,
        claims: &[(v1::SignedEntry, v1::EntryStatus)],
    ) -> Result<Vec<v1::EntryStatus>, Failure> {
        let request = &v1::BatchGetInclusionProofsRequest {
            leaf_indexes: claims.iter().map(|(_, claim)| claim.leaf_index).collect(),
        };
        let answer = self.retry("requesting inclusion proofs", |channel| async move {
            let mut client = ledger_client(channel);
            client.batch_get_inclusion_proofs(request.clone()).await
        });
        let answer = answer.await?.into_inner();
        let checkpoint = self.certify(&answer.checkpoint.unwrap_or_default()).await?;
        let mut proven = Vec::new();
        for ((entry, claim), proof) in claims.iter().zip(&answer.proofs) {
            if verify::log_inclusion(&checkpoint, &entry.envelope, &entry.signatures, proof)
                .is_err()
            {
                break;
            }
            proven.push(certified(&entry_id(entry), claim, proof, &checkpoint));
        }
        Ok(proven)
    }

    /// Reads the block that the claim names, and the following ones up to a certificate. `None`: it did not
    /// reject the entry.
    async fn prove_rejected(
        &self,
        id: &Hash,
        claim: &v1::EntryStatus,
        newest: &CertifiedCheckpoint,
    ) -> Result<Option<v1::EntryStatus>, Failure> {
        let (first, last) = (claim.height, newest.header().height);
        let invalid = |why: &dyn std::fmt::Display| {
            let node = self.node();
            Failure::invalid_proof(format!("{node} did not prove block {first}: {why}"))
        };
        let (mut block, mut later, mut height) = (v1::Block::default(), Vec::new(), first);
        let mut stream = Blocks::new(self, first, first);
        let checkpoint = loop {
            let Some(message) = stream.next().await? else {
                // A certificate is near, and nodes send all that is asked for.
                stream = Blocks::new(self, height, last.min(2 * height - first));
                continue;
            };
            let sent = message.block.unwrap_or_default();
            if height == first {
                block = sent;
            } else {
                // A copy, or it would keep the whole message in memory.
                later.push(Bytes::copy_from_slice(&sent.header));
            }
            if height == last || later.len() == MAX_LATER_BLOCKS {
                break newest.clone();
            }
            if let Some(checkpoint) = &message.checkpoint {
                break self.certify(checkpoint).await?;
            }
            height += 1;
        };
        if checkpoint.header().height != height {
            return Err(invalid(&"its certificate is missing"));
        }
        let outcome = blocks::outcome(id, &block, &later, &checkpoint);
        let outcome = outcome.map_err(|error| invalid(&error))?;
        let rejected = outcome.filter(|outcome| outcome.rejected != 0);
        Ok(rejected.map(|outcome| v1::EntryStatus {
            reason: outcome.rejected,
            leaf_index: 0,
            ..claim.clone()
        }))
    }
}

/// The status of an entry whose inclusion is verified. A proof shows its height only if the certificate is for
/// the entry's own block.
fn certified(
    id: &Hash,
    claim: &v1::EntryStatus,
    inclusion: &v1::InclusionProof,
    checkpoint: &CertifiedCheckpoint,
) -> v1::EntryStatus {
    let header = checkpoint.header();
    let height = if header.parent_hash == inclusion.parent_hash {
        header.height
    } else {
        claim.height.min(header.height)
    };
    v1::EntryStatus {
        entry_id: id.to_bytes(),
        state: EntryState::Certified.into(),
        height,
        leaf_index: inclusion.leaf_index,
        ..Default::default()
    }
}

/// Chooses among claims that have no proof. Only the node that got an entry knows that it is pending, so one
/// claim is enough for that.
fn most_credible(claims: &[v1::EntryStatus]) -> Option<v1::EntryStatus> {
    let votes = |claim: &v1::EntryStatus| claims.iter().filter(|other| *other == claim).count();
    let is_known = |claim: &&v1::EntryStatus| {
        !matches!(claim.state(), EntryState::Unknown | EntryState::Unspecified)
    };
    let mut known = claims.iter().filter(is_known);
    let Some(any) = known.clone().next() else {
        return claims.first().cloned();
    };
    let confirmed = known.find(|claim| votes(claim) >= claims.len().min(2));
    Some(confirmed.cloned().unwrap_or_else(|| v1::EntryStatus {
        entry_id: any.entry_id.clone(),
        state: EntryState::Pending.into(),
        ..Default::default()
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_node_of_several_cannot_say_that_an_entry_is_in_a_block() {
        use EntryState::{Committed, Pending, Rejected, Unknown};
        let chosen = |states: &[EntryState]| {
            let claim = |state: &EntryState| v1::EntryStatus {
                state: (*state).into(),
                ..Default::default()
            };
            most_credible(&Vec::from_iter(states.iter().map(claim))).map(|it| it.state())
        };
        assert_eq!(chosen(&[]), None);
        assert_eq!(chosen(&[Committed]), Some(Committed));
        assert_eq!(chosen(&[Unknown, Unknown]), Some(Unknown));
        assert_eq!(chosen(&[Unknown, Unknown, Pending]), Some(Pending));
        assert_eq!(chosen(&[Unknown, Unknown, Committed]), Some(Pending));
        assert_eq!(chosen(&[Rejected, Unknown]), Some(Pending));
        assert_eq!(chosen(&[Unknown, Committed, Committed]), Some(Committed));
    }
}
