//! Whether a node is a member with the keys that it runs with, and if not, since when.

use bytes::Bytes;
use cairn_proto::v1;

use super::Epochs;
use crate::data::header;

/// The number and the public keys with which a node runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeKeys {
    /// The member's number.
    pub raft_id: u64,
    /// The public part of its cosigning key.
    pub cosign_key: [u8; 32],
    /// The peer id of its network key.
    pub peer_id: Bytes,
}

impl NodeKeys {
    /// Whether `set` lists this node with both keys.
    pub fn is_in(&self, set: &v1::MemberSet) -> bool {
        set.members.iter().any(|member| {
            member.raft_id == self.raft_id
                && member.cosign_key[..] == self.cosign_key
                && member.peer_id == self.peer_id
        })
    }
}

/// What the certified members say about a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MembershipStatus {
    /// The newest members include it with its keys.
    Member,
    /// No known epoch lists it with its keys: it is joining, or has wrong keys.
    NotListed,
    /// Its member was removed.
    Removed {
        /// The block with the change.
        height: u64,
    },
    /// Its member stays, but with other keys.
    KeysReplaced {
        /// The block with the change.
        height: u64,
    },
}

impl MembershipStatus {
    /// Whether the node cannot take part again as it is.
    pub fn has_ended(self) -> bool {
        matches!(
            self,
            MembershipStatus::Removed { .. } | MembershipStatus::KeysReplaced { .. }
        )
    }
}

impl Epochs {
    /// What these epochs say about a node.
    pub fn membership_status(&self, node: &NodeKeys) -> MembershipStatus {
        if node.is_in(self.newest()) {
            return MembershipStatus::Member;
        }
        let has_member =
            |set: &v1::MemberSet| set.members.iter().any(|m| m.raft_id == node.raft_id);
        let removed = self.end_of_last(has_member);
        let replaced = self.end_of_last(|set| node.is_in(set));
        match (removed, replaced) {
            (Some(height), _) => MembershipStatus::Removed { height },
            (None, Some(height)) => MembershipStatus::KeysReplaced { height },
            (None, None) => MembershipStatus::NotListed,
        }
    }

    /// The height of the block that ended the last epoch for which `holds` is true. `None`: there is
    /// no such epoch, or it is the newest one.
    fn end_of_last(&self, holds: impl Fn(&v1::MemberSet) -> bool) -> Option<u64> {
        let change = self.changes.get(self.sets.iter().rposition(holds)?)?;
        let last = header::read(&self.chain_id, &change.checkpoint.as_ref()?.header).ok()?;
        // A restart is in the block after its base.
        Some(last.height + u64::from(change.restart.is_some()))
    }
}
