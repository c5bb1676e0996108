//! Copies messages between the nodes of the members, so that every node has all of them.
//!
//! A node offers a new message to the others before it answers the sender. Every few seconds it also compares its
//! ids with theirs, and fetches what it has missed. A message never changes, and all nodes agree on which of two
//! replaces the other, so the order in which they arrive does not matter.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{InboxExchangeRequest, InboxExchangeResponse, StoredInboxMessage};
use futures::future::join_all;
use prost::Message as _;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use super::Inbox;

/// How long the sender of a message waits for the other nodes.
const OFFER_TIMEOUT: Duration = Duration::from_millis(1_500);
/// How often ids are compared.
const INTERVAL: Duration = Duration::from_secs(3);
/// After this many comparisons, declined messages are fetched again, because there may be room now.
const ROUNDS: usize = 20;
/// Requests to one member that may run at the same time.
const MAX_REQUESTS: usize = 2;

/// Limits the running requests to each member, so that they leave the connection's streams to Raft.
#[derive(Default)]
pub(super) struct RequestSlots(Mutex<BTreeMap<u64, Arc<Semaphore>>>);

impl RequestSlots {
    fn of(&self, member: u64) -> Arc<Semaphore> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let new = || Arc::new(Semaphore::new(MAX_REQUESTS));
        all.entry(member).or_insert_with(new).clone()
    }
}

impl Inbox {
    /// Offers a message to all connected members. Returns how many have stored it in time.
    pub(super) async fn offer(self: &Arc<Self>, stored: StoredInboxMessage) -> u32 {
        let request = InboxExchangeRequest {
            offered: Some(stored),
            ..InboxExchangeRequest::default()
        };
        let members = self.peers.connected_members().into_iter();
        let offers = members.map(|member| {
            // As a task, which keeps its slot until the member has answered, also after the timeout.
            let (inbox, request) = (self.clone(), request.clone());
            let offer = tokio::spawn(async move { inbox.ask(member, &request).await });
            async { timeout(OFFER_TIMEOUT, offer).await.ok()?.ok()? }
        });
        let answers = join_all(offers).await.into_iter().flatten();
        answers.map(|answer| u32::from(answer.stored)).sum()
    }

    /// Fetches the messages that other members have.
    pub(super) async fn follow_members(self: &Arc<Self>) {
        loop {
            let mut declined = BTreeSet::new();
            for _ in 0..ROUNDS {
                for member in self.peers.connected_members() {
                    self.fetch_missing(member, &mut declined).await;
                }
                sleep(INTERVAL).await;
            }
        }
    }

    async fn fetch_missing(
        self: &Arc<Self>,
        member: u64,
        declined: &mut BTreeSet<Hash>,
    ) -> Option<()> {
        // Without a state, every message would be declined.
        self.view().ok()?;
        let own = self.store.ids();
        let request = InboxExchangeRequest {
            digest: digest(&own),
            ..InboxExchangeRequest::default()
        };
        let theirs = self.ask(member, &request).await?.ids;
        for id in theirs.iter().filter_map(|id| Hash::from_slice(id)) {
            if own.binary_search(&id).is_ok() || declined.contains(&id) {
                continue;
            }
            let request = InboxExchangeRequest {
                wanted: id.to_bytes(),
                ..InboxExchangeRequest::default()
            };
            let stored = self.ask(member, &request).await?.message;
            let copied = self.blocking(|inbox| Ok(stored.and_then(|it| inbox.accept_copy(&it))));
            if copied.await.ok()?.is_none() {
                declined.insert(id);
            }
        }
        Some(())
    }

    async fn ask(
        &self,
        member: u64,
        request: &InboxExchangeRequest,
    ) -> Option<InboxExchangeResponse> {
        let slot = timeout(OFFER_TIMEOUT, self.slots.of(member).acquire_owned());
        let _slot = slot.await.ok()?.ok()?;
        let request = request.encode_to_vec();
        InboxExchangeResponse::decode(self.peers.exchange(member, &request).await?).ok()
    }

    /// Answers what other members ask.
    pub(super) async fn answer_members(self: &Arc<Self>) {
        let inbox = self.clone();
        let answer = move |request: Bytes| {
            let inbox = inbox.clone();
            async move {
                let request = InboxExchangeRequest::decode(request).ok()?;
                let answer = inbox.blocking(move |inbox| Ok(inbox.answer(&request)));
                Some(answer.await.ok()?.encode_to_vec())
            }
        };
        self.peers.answer_exchanges(answer).await;
    }

    fn answer(&self, request: &InboxExchangeRequest) -> InboxExchangeResponse {
        let mut answer = InboxExchangeResponse::default();
        if let Some(offered) = &request.offered {
            answer.stored = self.accept_copy(offered).is_some();
        } else if let Some(wanted) = Hash::from_slice(&request.wanted) {
            answer.message = self.read(&wanted);
        } else {
            let own = self.store.ids();
            if digest(&own) != request.digest {
                answer.ids = own.into_iter().map(Hash::to_bytes).collect();
            }
        }
        answer
    }
}

fn digest(sorted_ids: &[Hash]) -> Bytes {
    let bytes: Vec<u8> = sorted_ids.iter().flat_map(|id| id.0).collect();
    hash::plain(&bytes).to_bytes()
}
