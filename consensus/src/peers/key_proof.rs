//! Whether a node runs with the keys and the `raft_id` that a member set gives it.
//!
//! The transport authenticates only the network key. A node with another cosigning key or `raft_id`
//! would acknowledge entries, but cosign nothing. So each node signs its `raft_id` and its peer id
//! with its cosigning key, and sends this proof with its answers to cosignatures.

use cairn_ledger::chain::Chain;
use cairn_ledger::governance::epochs::NodeKeys;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use ed25519_dalek::{Signer as _, SigningKey};

const TAG: &[u8] = b"cairn v1 node keys";

/// The setting of a node that differs from what a member set lists for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WrongSetting {
    /// The set lists its network key under another `raft_id`.
    RaftId,
    /// The set lists its `raft_id` with another cosigning key.
    CosignKey,
    /// The set lists its `raft_id` with another network key.
    NetworkKey,
}

fn message(chain_id: &Hash, raft_id: u64, peer_id: &[u8]) -> Vec<u8> {
    [TAG, chain_id.as_bytes(), &raft_id.to_be_bytes(), peer_id].concat()
}

/// The proof of a node whose cosigning key is `key`.
pub(crate) fn sign(chain_id: &Hash, node: &NodeKeys, key: &SigningKey) -> v1::KeyProof {
    let signature = key.sign(&message(chain_id, node.raft_id, &node.peer_id));
    v1::KeyProof {
        raft_id: node.raft_id,
        signature: signature.to_bytes().to_vec().into(),
    }
}

/// Whether `proof`, which came from the network key of `member`, is for its `raft_id` and cosigning key.
pub(crate) fn proves(chain: &Chain, proof: &v1::KeyProof, member: &v1::Member) -> bool {
    let message = message(&chain.id, member.raft_id, &member.peer_id);
    // Every status asks about the same proofs.
    let verify = chain.verify_once();
    proof.raft_id == member.raft_id && verify(&member.cosign_key, &message, &proof.signature)
}

/// Compares `node` with the first of `sets` that lists its network key or its `raft_id`. Returns the
/// setting that differs, and the `raft_id` in that set. `None`: a set lists it correctly, or none lists
/// it.
pub(crate) fn wrong_setting(
    node: &NodeKeys,
    sets: &[&v1::MemberSet],
) -> Option<(WrongSetting, u64)> {
    if sets.iter().any(|set| node.is_in(set)) {
        return None;
    }
    let mut members = sets.iter().flat_map(|set| &set.members);
    match members.clone().find(|it| it.peer_id == node.peer_id) {
        Some(it) if it.raft_id != node.raft_id => Some((WrongSetting::RaftId, it.raft_id)),
        Some(it) => Some((WrongSetting::CosignKey, it.raft_id)),
        None => (members.find(|it| it.raft_id == node.raft_id))
            .map(|it| (WrongSetting::NetworkKey, it.raft_id)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(raft_id: u64, cosign: u8, network: u8) -> (NodeKeys, SigningKey) {
        let key = SigningKey::from_bytes(&[cosign; 32]);
        let node = NodeKeys {
            raft_id,
            cosign_key: key.verifying_key().to_bytes(),
            peer_id: vec![network; 38].into(),
        };
        (node, key)
    }

    #[test]
    fn only_the_listed_number_and_keys_prove_a_member_and_a_node_knows_which_differs() {
        let chain = cairn_sim::fixture::Ledger::new(4, None).chain;
        let (listed, _) = node(5, 1, 2);
        let member = v1::Member {
            raft_id: listed.raft_id,
            cosign_key: listed.cosign_key.to_vec().into(),
            peer_id: listed.peer_id,
            ..v1::Member::default()
        };
        let set = v1::MemberSet {
            members: vec![member.clone()],
            ..v1::MemberSet::default()
        };
        for ((node, key), wrong) in [
            (node(5, 1, 2), None),
            (node(4, 1, 2), Some(WrongSetting::RaftId)),
            (node(5, 9, 2), Some(WrongSetting::CosignKey)),
            (node(5, 1, 9), Some(WrongSetting::NetworkKey)),
        ] {
            let proof = sign(&chain.id, &node, &key);
            assert_eq!(proves(&chain, &proof, &member), wrong.is_none());
            assert_eq!(wrong_setting(&node, &[&set]), wrong.map(|it| (it, 5)));
        }
        assert_eq!(wrong_setting(&node(6, 8, 9).0, &[&set]), None);
    }
}
