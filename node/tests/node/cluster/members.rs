//! Members that come, go and start again elsewhere.

use std::fs;
use std::time::{Duration, Instant};

use cairn_ledger::{canonical, checkpoint};
use cairn_proto::v1;
use ed25519_dalek::SigningKey;

use super::keys::{member, office};
use super::{Cluster, Node, TIMEOUT, free_address, now_ms};

/// Stands in the configuration of a node that is no member yet.
const JOINING: &str = "joining = true\n";

impl Cluster {
    /// The next member, as a plan of the next set lists it, and its node, not started. Nobody's
    /// configuration names its address.
    pub fn newcomer(&mut self) -> v1::Member {
        let id = u8::try_from(self.nodes.len() + 1).unwrap();
        let listen = free_address();
        let (folder, peers) = (self.folder.path(), &self.peers);
        let node = Node::write(folder, id, listen, peers, JOINING);
        self.nodes.push(node);
        v1::Member {
            raft_id: 0,
            address: listen.to_string(),
            ..member(id)
        }
    }

    /// The newest members that this test knows, one epoch on.
    pub fn next_members(&self) -> v1::MemberSet {
        let mut set = self.epochs.lock().unwrap().newest().clone();
        set.epoch += 1;
        set
    }

    /// A change of members that these offices sign.
    pub fn change(&self, next: &v1::MemberSet, signers: &[u8]) -> v1::SignedEntry {
        let body = v1::MembershipChange {
            next_members: Some(next.clone()),
        };
        let keys: Vec<SigningKey> = signers.iter().map(|id| office(*id)).collect();
        let (kind, shown) = (v1::EntryKind::MembershipChange, v1::Visibility::Public);
        self.compose(kind, shown, &[], &body, &keys)
    }

    /// Follows the changes of members, as any client does.
    pub async fn follow(&self, id: u8, epoch: u64) {
        let began = Instant::now();
        loop {
            let known_epoch = self.epochs.lock().unwrap().newest().epoch;
            if known_epoch >= epoch {
                return;
            }
            let request = v1::GetEpochChangesRequest { known_epoch };
            let answer = self.ledger(id).await.get_epoch_changes(request).await;
            let changes = answer.unwrap().into_inner().epoch_changes;
            self.epochs.lock().unwrap().extend_all(&changes).unwrap();
            assert!(began.elapsed() < TIMEOUT, "epoch {epoch} never came");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    /// Waits until the newest checkpoint at `id` is of `epoch`; who cosigned it, by number.
    pub async fn cosigners(&self, id: u8, epoch: u64) -> Vec<u64> {
        let began = Instant::now();
        loop {
            let request = v1::GetCheckpointRequest::default();
            let answer = self.ledger(id).await.get_checkpoint(request).await.unwrap();
            let found = answer.into_inner().checkpoint.unwrap();
            let certified = self.epochs.lock().unwrap().certify(&found).unwrap();
            if certified.header().epoch == epoch {
                return certified.signers().map(|member| member.raft_id).collect();
            }
            assert!(began.elapsed() < TIMEOUT, "no checkpoint of epoch {epoch}");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}
