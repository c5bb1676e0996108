//! Members exchange their stored certificates in the background, so that every node proves the same, earliest date.
//!
//! The Raft log has only renewed cosignatures of a block that was followed by a pause, and a node misses those that
//! arrive late. So each node compares its certificates with each peer's, one page of heights at a time. If the
//! digests of a page differ, both keep each member's earliest cosignature of each height.
//!
//! - A certificate is stored only if it is valid in its epoch and has the header that this node computed.
//! - Nothing is stored above the newest certified height. Cosigning alone decides what is certified.
//! - Each peer has its own task and cursor, so a peer that returns false data, hangs or runs an earlier release does
//!   not delay the others.
//!
//! This file has the requests and their timing. The other modules:
//!
//! - `pages`: reads, verifies and stores the certificates of a page.
//! - `cursors`: how far the comparison with each peer has come.
//! - `messages`: what peers send.

mod cursors;
mod messages;
mod pages;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_proto::v1;
use serde::de::DeserializeOwned;
use tokio::sync::{Mutex, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use self::messages::{Certificates, Digest, Page, Request};
pub(crate) use self::pages::Pages;
use crate::damage::DataError;
use crate::locked;
use crate::network::{Lane, Network, NetworkError};
use crate::peers::request_kind::RequestKind;
use crate::threads::{Io, run_blocking};
use crate::types::{from_bytes, to_bytes};

/// The pause once all certified heights are compared with a peer.
const INTERVAL: Duration = Duration::from_secs(2);
/// The shortest pause between two pages. After a slow page, the pause is as long as that page took.
const PAGE_PAUSE: Duration = Duration::from_millis(100);
/// The pause doubles after each failure, up to this.
const MAX_BACKOFF: Duration = Duration::from_secs(60);
/// The timeout of a request, which is that of its lane in a node.
const TIMEOUT: Duration = Duration::from_secs(15);
/// The pause before each response, which limits the work that peers can cause.
const RESPONSE_PAUSE: Duration = Duration::from_millis(10);

/// Why a page was not compared. It is tried again later.
#[derive(Debug, thiserror::Error)]
enum SyncError {
    #[error(transparent)]
    Network(#[from] NetworkError),
    #[error("the response is invalid: {0}")]
    Response(String),
    #[error(transparent)]
    Data(#[from] DataError),
}

/// What is left after a page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Remaining {
    /// Further pages.
    Pages,
    /// Nothing up to this height, which is the newest that this node has certified.
    NothingUpTo(u64),
    /// One of the nodes has to catch up first.
    Unknown,
}

impl Remaining {
    /// What is left once the peer has compared `page`, which is the part of `wanted` that the peer has certified.
    fn after(page: Page, wanted: Page, is_pass_complete: bool) -> Remaining {
        if !is_pass_complete {
            Remaining::Pages
        } else if page.last() < wanted.last() {
            Remaining::Unknown
        } else {
            Remaining::NothingUpTo(page.last())
        }
    }
}

/// This node's side of the exchange.
pub(crate) struct CertificateSync {
    pages: Arc<Pages>,
    network: Arc<dyn Network>,
    io: Io,
    /// Held while a request is answered. It is fair, so peers take turns.
    responding: Mutex<()>,
    /// What was left after the last page, for each peer that has responded to the last request.
    remaining: std::sync::Mutex<BTreeMap<u64, Remaining>>,
}

impl CertificateSync {
    pub(crate) fn new(pages: Pages, network: Arc<dyn Network>, io: Io) -> Self {
        Self {
            pages: Arc::new(pages),
            network,
            io,
            responding: Mutex::default(),
            remaining: std::sync::Mutex::default(),
        }
    }

    /// The peers with which further pages have to be compared, and this node if it has finished with none of them.
    pub(crate) fn uncompared(&self) -> Vec<u64> {
        let remaining = locked(&self.remaining);
        let unfinished = remaining
            .iter()
            .filter(|(_, left)| **left == Remaining::Pages);
        let mut members = Vec::from_iter(unfinished.map(|(peer, _)| *peer));
        let has_finished = remaining
            .values()
            .any(|left| matches!(left, Remaining::NothingUpTo(_)));
        if !members.is_empty() && !has_finished {
            members.push(self.pages.me);
        }
        members
    }

    /// Compares certificates with every `reachable` node once this node is `ready`, until the runtime ends. That
    /// includes the nodes of a prepared change, so a newcomer can get the certificates of a member that it replaces.
    pub(crate) async fn run(
        self: Arc<Self>,
        mut ready: watch::Receiver<bool>,
        mut reachable: watch::Receiver<Arc<v1::MemberSet>>,
    ) {
        if ready.wait_for(|is_ready| *is_ready).await.is_err() {
            return;
        }
        let mut current = BTreeSet::new();
        let mut tasks = JoinSet::new();
        loop {
            let nodes = reachable.borrow_and_update().clone();
            let ids = nodes.members.iter().map(|member| member.raft_id);
            let peers = BTreeSet::from_iter(ids.filter(|id| *id != self.pages.me));
            if peers != current {
                tasks.shutdown().await;
                locked(&self.remaining).retain(|peer, _| peers.contains(peer));
                for peer in &peers {
                    tasks.spawn(self.clone().follow(*peer));
                }
                current = peers;
            }
            if reachable.changed().await.is_err() {
                return;
            }
        }
    }

    async fn follow(self: Arc<Self>, peer: u64) {
        let mut backoff = INTERVAL;
        let mut is_logged = false;
        while self.pages.stopped.cause().is_none() {
            let began = Instant::now();
            let remaining = match self.compare_next_page(peer).await {
                Ok(remaining) => remaining,
                Err(error) => {
                    tracing::debug!(member = peer, %error, "certificates were not compared");
                    locked(&self.remaining).remove(&peer);
                    sleep(backoff).await;
                    backoff = (backoff * 2).min(MAX_BACKOFF);
                    continue;
                }
            };
            locked(&self.remaining).insert(peer, remaining);
            backoff = INTERVAL;
            if let Remaining::NothingUpTo(height) = remaining
                && !is_logged
            {
                tracing::info!(
                    member = peer,
                    height,
                    "all certificates were compared with a member"
                );
                is_logged = true;
            }
            if remaining == Remaining::Pages {
                sleep(PAGE_PAUSE.max(began.elapsed())).await;
            } else {
                sleep(INTERVAL).await;
            }
        }
    }

    async fn compare_next_page(&self, peer: u64) -> Result<Remaining, SyncError> {
        let state = self.pages.state_id();
        let next = self.blocking(move |pages| pages.next_for(peer)).await?;
        let Some(wanted) = next else {
            return Ok(Remaining::Unknown);
        };
        let theirs: Option<Digest> = self.call(peer, &Request::Digest(wanted)).await?;
        let Some(theirs) = theirs else {
            return Ok(Remaining::Unknown);
        };
        let page = wanted.up_to(theirs.last);
        let page = page.ok_or_else(|| SyncError::Response("it is for other heights".to_owned()))?;

        let ours = self.blocking(move |pages| pages.read(page)).await?;
        let mut received = Certificates::default();
        if ours.digest() != theirs.hash {
            received = self.call(peer, &Request::Exchange(page, ours)).await?;
        }
        let finish = move |pages: &Pages| {
            pages.merge(peer, page, &received)?;
            pages.advance(peer, page, &state)
        };
        let is_pass_complete = self.blocking(finish).await?;
        Ok(Remaining::after(page, wanted, is_pass_complete))
    }

    async fn call<T: DeserializeOwned>(
        &self,
        peer: u64,
        request: &Request,
    ) -> Result<T, SyncError> {
        let frame = RequestKind::Certificates.frame(&to_bytes(request).map_err(DataError::from)?);
        let response = timeout(TIMEOUT, self.network.call(peer, Lane::Snapshot, frame)).await;
        let response = response.unwrap_or(Err(NetworkError::TimedOut { peer }))?;
        from_bytes(&response).map_err(|error| SyncError::Response(error.to_string()))
    }

    /// Answers a request. The caller has checked that `from` is, was or will be a member.
    pub(crate) async fn handle(&self, from: u64, request: &[u8]) -> Result<Bytes, String> {
        let _turn = self.responding.lock().await;
        sleep(RESPONSE_PAUSE).await;
        let request: Request = from_bytes(request).map_err(|error| error.to_string())?;
        let respond = move |pages: &Pages| match request {
            Request::Digest(page) => Ok(to_bytes(&pages.digest(page)?)?),
            Request::Exchange(page, theirs) => {
                pages.merge(from, page, &theirs)?;
                Ok(to_bytes(&pages.read(page)?.without(&theirs))?)
            }
        };
        // The error could show this node's paths.
        self.blocking(respond).await.map_err(|error| {
            tracing::debug!(member = from, %error, "a request for certificates failed");
            "this node cannot compare these certificates now".to_owned()
        })
    }

    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Pages) -> Result<T, DataError> + Send + 'static,
    ) -> Result<T, DataError> {
        let pages = self.pages.clone();
        run_blocking(self.io, move || work(&pages)).await
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Operators remove a member once its node reports that nothing is left.
    #[test]
    fn a_peer_that_is_behind_has_not_received_all_certificates() {
        let wanted = Page::starting_at(1).up_to(400).unwrap();
        let behind = wanted.up_to(300).unwrap();
        assert_eq!(Remaining::after(behind, wanted, true), Remaining::Unknown);
        assert_eq!(
            Remaining::after(wanted, wanted, true),
            Remaining::NothingUpTo(400)
        );
    }
}
