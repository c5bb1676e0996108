//! Passes cosignatures on between members that cannot reach each other.
//!
//! Members normally send their own cosignatures to each other (`cosign::gossip`). If a certificate does not
//! come, a member asks all others which cosignatures of that header they have, and which members
//! they reach. So a third member can pass on what two others cannot exchange. But only members that
//! have a block can cosign it, and they get it from the leader. If the leader reaches too few
//! members for a certificate, it therefore hands leadership to a member that reaches enough.
//! Answers are limited by the number of members. Cosignatures are verified in `cosign`.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::data::policy;
use cairn_proto::v1;
use futures::stream::{FuturesUnordered, StreamExt as _};
use prost::Message as _;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::cosign::{Certifier, CosignError, MissingCosignatures, gossip, others};
use crate::leadership::leadership_transfer::LeadershipTransfer;
use crate::network::{Lane, Network};
use crate::peers::links::Links;
use crate::peers::request_kind::RequestKind;
use crate::raft::handle::Leadership;
use crate::stop::StopSignal;

/// How long to wait for a certificate before asking the others. Over the slowest link that the
/// default settings allow, a certificate takes three round trips.
const CERTIFICATE_TIMEOUT: Duration = Duration::from_millis(1_500);
/// How long to wait for a certificate if a member does not answer this one.
const SHORT_TIMEOUT: Duration = Duration::from_millis(100);
/// How often others are asked for renewed cosignatures.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(3);
/// How long a leader waits for a certificate before it hands leadership over for it.
const TRANSFER_AFTER: Duration = Duration::from_secs(1);
const TRANSFER_COOLDOWN: Duration = Duration::from_secs(10);

/// Asks other members for cosignatures that this one lacks.
pub(crate) struct Relay {
    pub(crate) me: u64,
    pub(crate) certifier: Arc<Certifier>,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) links: Arc<Links>,
    pub(crate) transfer: Arc<LeadershipTransfer>,
    pub(crate) leadership: watch::Receiver<Leadership>,
    pub(crate) stopped: StopSignal,
}

/// A member, and the members that it reaches.
type Reach = (u64, BTreeSet<u64>);

impl Relay {
    /// Asks whenever a certificate does not come, until the runtime ends.
    pub(crate) async fn run(self) {
        let mut next_transfer = Instant::now();
        let mut pause = SHORT_TIMEOUT;
        loop {
            tokio::time::sleep(pause).await;
            let others: BTreeSet<u64> = {
                let epochs = self.certifier.epochs.subscribe();
                let epochs = epochs.borrow();
                others(&epochs, self.me).collect()
            };
            let all_answer = others.is_subset(&self.links.reached());
            pause = SHORT_TIMEOUT;
            let delay = if all_answer {
                CERTIFICATE_TIMEOUT
            } else {
                SHORT_TIMEOUT
            };
            let Some(wanted) = self.certifier.missing_cosignatures(delay) else {
                continue;
            };
            if wanted.certified {
                pause = RENEWAL_INTERVAL;
            }
            let reaches = match self.ask(&others, &wanted).await {
                Ok(reaches) => reaches,
                Err(error) => return gossip::stop(&self.stopped, &error),
            };
            let now = self.leadership.borrow().clone();
            if now.leading
                && Instant::now() >= next_transfer
                && let Some(better) = self.better_connected(&reaches)
            {
                tracing::warn!(
                    to = better,
                    "this leader reaches too few cosigners for a certificate: transferring leadership to a \
                     member that reaches enough"
                );
                next_transfer = Instant::now() + TRANSFER_COOLDOWN;
                if !self.transfer.step_down(now.term, Some(better)).await {
                    return;
                }
            }
        }
    }

    /// Asks `others` for cosignatures, and adds them. Returns which members each of them reaches,
    /// if it may lead.
    async fn ask(
        &self,
        others: &BTreeSet<u64>,
        wanted: &MissingCosignatures,
    ) -> Result<Vec<Reach>, CosignError> {
        let request = v1::CosignaturesRequest {
            height: wanted.height,
            header_hash: wanted.hash.to_bytes(),
        };
        let request = RequestKind::Cosignatures.frame(&request.encode_to_vec());
        let connected = others.iter().filter(|id| self.network.connected(**id));
        let mut asked: FuturesUnordered<_> = connected
            .map(|member| {
                let call = self.network.call(*member, Lane::Control, request.clone());
                async move {
                    (
                        *member,
                        tokio::time::timeout(self.links.limits.deadline(), call).await,
                    )
                }
            })
            .collect();
        let mut reaches = Vec::new();
        while let Some((member, answer)) = asked.next().await {
            // Any member may refuse this request, or fail to respond.
            let Ok(Ok(answer)) = answer else { continue };
            let Ok(answer) = v1::CosignaturesResponse::decode(answer) else {
                continue;
            };
            let cosignatures = answer.cosignatures;
            self.certifier.add_relayed(member, wanted, cosignatures)?;
            if self.transfer.accepts(member) {
                reaches.push((member, answer.reached.into_iter().collect()));
            }
        }
        Ok(reaches)
    }

    /// The member that should lead instead of this leader, if it cannot get certificates.
    fn better_connected(&self, others: &[Reach]) -> Option<u64> {
        let waits = self.certifier.uncertified_for();
        if waits.is_none_or(|waits| waits < TRANSFER_AFTER) {
            return None;
        }
        let epochs = self.certifier.epochs.get();
        better_connected(epochs.newest(), &(self.me, self.links.reached()), others)
    }
}

/// The member of `others` that reaches the most members, if these satisfy the policy and those that
/// `leader` reaches do not.
fn better_connected(members: &v1::MemberSet, leader: &Reach, others: &[Reach]) -> Option<u64> {
    let reached = |(id, reached): &Reach| -> Vec<&v1::Member> {
        let is_reached =
            |member: &&v1::Member| member.raft_id == *id || reached.contains(&member.raft_id);
        members.members.iter().filter(is_reached).collect()
    };
    if policy::satisfies(members, &reached(leader)) {
        return None;
    }
    others
        .iter()
        .filter(|other| policy::satisfies(members, &reached(other)))
        .max_by_key(|other| (reached(other).len(), Reverse(other.0)))
        .map(|(id, _)| *id)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members(count: u64, threshold: u32) -> v1::MemberSet {
        let member = |raft_id| v1::Member {
            raft_id,
            role: 1,
            ..v1::Member::default()
        };
        v1::MemberSet {
            members: (1..=count).map(member).collect(),
            policy: Some(v1::QuorumPolicy {
                threshold,
                min_roles: 1,
                ..v1::QuorumPolicy::default()
            }),
            ..v1::MemberSet::default()
        }
    }

    #[test]
    fn leadership_goes_to_who_reaches_enough_and_only_if_the_leader_does_not() {
        let three = members(3, 3);
        let (one, two) = ((1, [2].into()), (2, [1, 3].into()));
        assert_eq!(
            better_connected(&three, &one, std::slice::from_ref(&two)),
            Some(2)
        );
        assert_eq!(
            better_connected(&three, &two, std::slice::from_ref(&one)),
            None
        );
        // The third member is down, so nobody reaches more members.
        assert_eq!(better_connected(&three, &one, &[(2, [1].into())]), None);
        // Three of four are enough, and the leader reaches them.
        let four = members(4, 3);
        let all = (3, [1, 2, 4].into());
        assert_eq!(better_connected(&four, &(1, [2, 3].into()), &[all]), None);
    }
}
