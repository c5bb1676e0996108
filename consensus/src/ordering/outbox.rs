//! Forwards the entries of many calls to the leader in one request.
//!
//! The leader takes a request for one sequence: after it refuses an entry, it also refuses the author's later entries.
//! `forward` checks each refusal, so an entry of another call is then only sent again.

use std::sync::Arc;
use std::time::Duration;

use cairn_proto::v1;
use prost::Message as _;
use tokio::sync::oneshot;

use super::group::Groups;
use super::member_check::has_one_sender;
use crate::network::{Lane, Network};
use crate::pending::entry::PendingEntry;
use crate::pending::rejected::{Answer, SubmitRejected};

/// The most entries in a request. It is far shorter than a frame may be, so that a slow
/// request delays the next ones only a little.
pub(super) const MAX_FORWARD_ENTRIES: usize = 4096;
pub(super) const MAX_FORWARD_BYTES: usize = 4 << 20;

/// The entries that are about to be forwarded.
pub(crate) struct Outbox {
    network: Arc<dyn Network>,
    /// How long the leader may take to respond.
    deadline: Duration,
    groups: Groups<Batch>,
}

/// The entries of one call.
struct Batch {
    leader: u64,
    entries: Vec<Arc<PendingEntry>>,
    reply: oneshot::Sender<Vec<Answer>>,
}

impl Batch {
    /// The leader's refusal of a change of members cannot be checked, so no other call may cause it.
    fn travels_alone(&self) -> bool {
        self.entries.iter().any(|entry| has_one_sender(entry))
    }
}

impl Outbox {
    pub(crate) fn new(network: Arc<dyn Network>, deadline: Duration) -> Outbox {
        Outbox {
            network,
            deadline,
            groups: Groups::default(),
        }
    }

    /// Sends entries that fit into one request, and returns the leader's answer for each. `None`: the leader has not
    /// responded, and may have the entries.
    pub(super) async fn send(
        self: &Arc<Self>,
        leader: u64,
        entries: &[Arc<PendingEntry>],
    ) -> Option<Vec<Answer>> {
        let (reply, answers) = oneshot::channel();
        let batch = Batch {
            leader,
            entries: entries.to_vec(),
            reply,
        };
        for batches in into_requests(self.groups.join(batch, entries.len()).await) {
            // A task of its own, because this call may be cancelled while the others wait.
            tokio::spawn(self.clone().request(batches));
        }
        answers.await.ok()
    }

    /// Sends one request. Without a valid response, the batches are dropped, which tells their callers.
    async fn request(self: Arc<Self>, mut batches: Vec<Batch>) {
        batches.retain(|batch| !batch.reply.is_closed());
        let Some(leader) = batches.first().map(|batch| batch.leader) else {
            return;
        };
        let entries = || batches.iter().flat_map(|batch| &batch.entries);
        let request = v1::ForwardRequest {
            entries: entries()
                .map(|entry| entry.admitted.signed.clone())
                .collect(),
            awaited: entries().any(|entry| entry.awaited),
        };
        let call = self
            .network
            .call(leader, Lane::Forward, request.encode_to_vec().into());
        // A request can wait in its lane, and a change of members must not be sent after its call has ended.
        let all_ended = async {
            for batch in &mut batches {
                batch.reply.closed().await;
            }
        };
        let response = tokio::select! {
            biased;
            () = all_ended => return,
            response = tokio::time::timeout(self.deadline, call) => response,
        };
        let response = match response {
            Ok(Ok(response)) => response,
            Ok(Err(error)) => return tracing::debug!(leader, %error, "forwarding failed"),
            Err(_) => return,
        };
        let reasons = match v1::ForwardResponse::decode(response) {
            Ok(response) if response.rejected.len() == request.entries.len() => response.rejected,
            _ => return,
        };
        let mut answers = reasons
            .iter()
            .map(|reason| SubmitRejected::from_reason(reason));
        for batch in batches {
            // An error only says that the call has ended.
            let _ = batch
                .reply
                .send(answers.by_ref().take(batch.entries.len()).collect());
        }
    }
}

/// Combines consecutive batches, as far as they fit into one request.
fn into_requests(batches: Vec<Batch>) -> Vec<Vec<Batch>> {
    let mut requests: Vec<Vec<Batch>> = Vec::new();
    let mut entries = 0;
    let mut bytes = 0;
    for batch in batches {
        let own_bytes: usize = batch.entries.iter().map(|entry| entry.bytes).sum();
        entries += batch.entries.len();
        bytes += own_bytes;
        let fits = entries <= MAX_FORWARD_ENTRIES && bytes <= MAX_FORWARD_BYTES;
        let may_follow = |first: &Batch| {
            first.leader == batch.leader && !first.travels_alone() && !batch.travels_alone()
        };
        match requests.last_mut() {
            Some(request) if fits && may_follow(&request[0]) => request.push(batch),
            _ => {
                entries = batch.entries.len();
                bytes = own_bytes;
                requests.push(vec![batch]);
            }
        }
    }
    requests
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use async_trait::async_trait;
    use bytes::Bytes;
    use cairn_ledger::hash::Hash;
    use tokio::time::{sleep, timeout};

    use super::*;
    use crate::network::NetworkError;

    fn batch(leader: u64, kind: v1::EntryKind, count: usize, bytes: usize) -> Batch {
        let mut entry = PendingEntry::for_test(Hash::ZERO, 0, bytes);
        Arc::get_mut(&mut entry)
            .unwrap()
            .admitted
            .envelope
            .set_kind(kind);
        Batch {
            leader,
            entries: vec![entry; count],
            reply: oneshot::channel().0,
        }
    }

    /// The number of batches in each request.
    fn sizes(batches: Vec<Batch>) -> Vec<usize> {
        into_requests(batches).iter().map(Vec::len).collect()
    }

    /// A leader that takes no request. Each waiting request holds a clone of the marker.
    struct StalledLane(Arc<()>);

    #[async_trait]
    impl Network for StalledLane {
        async fn call(&self, _: u64, _: Lane, _: Bytes) -> Result<Bytes, NetworkError> {
            let _marker = self.0.clone();
            std::future::pending().await
        }

        fn connected(&self, _: u64) -> bool {
            true
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_is_withdrawn_when_all_of_its_calls_have_ended() {
        let marker = Arc::new(());
        let network = Arc::new(StalledLane(marker.clone()));
        let outbox = Arc::new(Outbox::new(network, Duration::from_secs(60)));
        let entries = batch(1, v1::EntryKind::Evidence, 1, 500).entries;
        let send = |seconds| timeout(Duration::from_secs(seconds), outbox.send(1, &entries));
        let requests_after = async |seconds| {
            sleep(Duration::from_secs(seconds)).await;
            Arc::strong_count(&marker) - 2
        };
        let (.., between, after) =
            tokio::join!(send(1), send(3), requests_after(2), requests_after(4));
        assert_eq!([between, after], [1, 0]);
    }

    #[test]
    fn batches_share_a_request_within_its_limits_except_changes_of_members() {
        let documents = |leader, count, bytes| batch(leader, v1::EntryKind::Evidence, count, bytes);
        let small = || documents(1, 1, 500);
        assert_eq!(sizes(vec![small(), small(), small()]), [3]);
        assert_eq!(sizes(vec![small(), documents(2, 1, 500)]), [1, 1]);
        let many = documents(1, MAX_FORWARD_ENTRIES - 1, 1);
        assert_eq!(sizes(vec![small(), many, small(), small()]), [2, 2]);
        let large = documents(1, 1, MAX_FORWARD_BYTES);
        assert_eq!(sizes(vec![small(), large, small()]), [1, 1, 1]);
        let change = batch(1, v1::EntryKind::MembershipChange, 1, 500);
        assert_eq!(sizes(vec![small(), change, small(), small()]), [1, 1, 2]);
    }
}
