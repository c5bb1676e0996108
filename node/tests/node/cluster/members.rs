//! Members that come and go.

use cairn_proto::v1;
use ed25519_dalek::SigningKey;

use super::keys::{member, office};
use super::{Cluster, eventually};

impl Cluster {
    /// Member 5, as a plan of the next set lists it, and its node, not started. Nobody's
    /// configuration names its address.
    pub fn newcomer(&mut self) -> v1::Member {
        self.add_node(5);
        self.set(5, "joining = true");
        v1::Member {
            raft_id: 0,
            address: self.ports(5).peers.to_string(),
            ..member(5)
        }
    }

    /// The newest member set that this test knows, with the next epoch.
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
        let newest = || self.epochs.lock().unwrap().newest().epoch;
        eventually(async || {
            let request = v1::GetEpochChangesRequest {
                known_epoch: newest(),
            };
            let answer = self.ledger(id).await.get_epoch_changes(request).await;
            let changes = answer.unwrap().into_inner().epoch_changes;
            self.epochs.lock().unwrap().extend_all(&changes).unwrap();
            match newest() >= epoch {
                true => Ok(()),
                false => Err(format!("epoch {epoch} never came")),
            }
        })
        .await;
    }

    /// Waits until the newest checkpoint at `id` belongs to `epoch`, and returns the ids of its cosigners.
    pub async fn cosigners(&self, id: u8, epoch: u64) -> Vec<u64> {
        eventually(async || {
            let request = v1::GetCheckpointRequest::default();
            let answer = self.ledger(id).await.get_checkpoint(request).await.unwrap();
            let found = answer.into_inner().checkpoint.unwrap();
            let certified = self.epochs.lock().unwrap().certify(&found).unwrap();
            match certified.header().epoch == epoch {
                true => Ok(certified.signers().map(|member| member.raft_id).collect()),
                false => Err(format!("no checkpoint of epoch {epoch}")),
            }
        })
        .await
    }
}
