//! Intermediate results of verifying a receipt, for comparison when writing another verifier.

use cairn_proto::v1;
use prost::Message as _;

use crate::chain::{self, Chain};
use crate::data::checkpoint;
use crate::data::log;
use crate::data::log::{ProofError, TreeId, read_path};
use crate::entry;
use crate::hash::{self, Hash};

/// A name as in `docs/spec/verify-a-receipt.md`, and the value in hexadecimal.
pub type Step = (String, String);

/// The messages and hashes of a receipt, in the order of that page. Nothing is verified here.
pub fn steps(chain: &Chain, receipt: &v1::Receipt) -> Result<Vec<Step>, ProofError> {
    let mut steps = vec![("chain id".to_owned(), chain.id.to_string())];
    let mut step = |name: String, value: &[u8]| steps.push((name, hex::encode(value)));
    step(
        "members hash of epoch 0".to_owned(),
        chain::members_hash(&chain.members).as_bytes(),
    );
    for change in &receipt.epoch_changes {
        let members = change.next_members.clone().unwrap_or_default();
        let name = format!("members hash of epoch {}", members.epoch);
        step(name, chain::members_hash(&members).as_bytes());
    }
    let certificate = receipt.checkpoint.clone().unwrap_or_default();
    let header_hash = checkpoint::header_hash(&certificate.header);
    step("header hash".to_owned(), header_hash.as_bytes());
    for cosignature in &certificate.cosignatures {
        let (key, at) = (
            hex::encode(&cosignature.public_key),
            cosignature.cosigned_at_ms,
        );
        let message = checkpoint::cosigned_message(&chain.id, &header_hash, at);
        step(format!("cosigned by {key}"), &message);
    }
    let (envelope, signatures) = (&receipt.envelope, &receipt.signatures);
    step("entry id".to_owned(), hash::plain(envelope).as_bytes());
    for signature in signatures {
        let key = hex::encode(&signature.public_key);
        let message =
            entry::signed_message(&chain.id, signature.purpose, &crate::hash::plain(envelope));
        step(format!("signed by {key}"), &message);
    }
    let inclusion = receipt.inclusion.clone().unwrap_or_default();
    let parent = Hash::from_slice(&inclusion.parent_hash).ok_or(ProofError::NoParent)?;
    step(
        "leaf data".to_owned(),
        &entry::leaf_data(&parent, envelope, signatures),
    );
    let leaf = log::entry_leaf_hash(&parent, envelope, signatures);
    step("leaf".to_owned(), leaf.as_bytes());
    let path = read_path(&inclusion.path)?;
    let with = TreeId::LEDGER.hash();
    let size = tree_size(&certificate);
    let climbed = with.climb(&leaf, inclusion.leaf_index, size, &path)?;
    for (height, node) in (1..).zip(climbed) {
        step(format!("node {height} of the path"), node.as_bytes());
    }
    Ok(steps)
}

fn tree_size(certificate: &v1::Checkpoint) -> u64 {
    v1::Header::decode(certificate.header.clone()).map_or(0, |header| header.tree_size)
}
