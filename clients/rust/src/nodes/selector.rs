//! Chooses the node that answers. Every call of a session goes through [`NodeSelector`].
//!
//! - A node answers only after its newest certificate is known, so every answer has an age.
//! - If that certificate is old, all other nodes are asked. The first recent one is used, or else the newest.
//! - "Not found" counts only after the other nodes were asked too: a node may be a few blocks behind without
//!   being old. The same holds for a refusal.
//!
//! Nothing is verified here: the session supplies the questions, and the times that it has verified.

use std::cell::RefCell;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::StreamExt as _;
use futures::future::BoxFuture;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use crate::age::{Age, LastAnswer, RENEWED_WITHIN_MS, is_old};
use crate::cause_key::WRONG_ANSWER;
use crate::failure::Failure;
use crate::nodes::{Backoff, CallError, Link, Nodes, is_retryable};
use crate::system;

/// Pause after the nodes were asked for a recent certificate in vain.
const ASK_AGAIN_MS: u64 = 10_000;
/// The time of a node that was not asked yet.
const NOT_ASKED: u64 = 0;
/// The time of a node that has no valid certificate: older than that of any other.
pub(crate) const UNCERTIFIED: u64 = 1;

tokio::task_local! {
    /// The links that have answered the calls of [`with_sources`].
    static SOURCES: RefCell<Vec<Link>>;
}

/// Does `work`, and also returns the links whose answers it got from [`NodeSelector::ask`]. The link in use does not
/// show that, because other tasks change it.
pub(crate) async fn with_sources<T>(work: impl Future<Output = T>) -> (T, Vec<Link>) {
    let traced = async { (work.await, SOURCES.with(RefCell::take)) };
    SOURCES.scope(RefCell::default(), traced).await
}

/// Notes that the present work uses an answer from this link.
pub(crate) fn add_source(link: Link) {
    let _ = SOURCES.try_with(|links| {
        if !links.borrow().contains(&link) {
            links.borrow_mut().push(link);
        }
    });
}

/// A verified answer that is as of a node's newest certificate.
pub(crate) struct Dated<T> {
    pub value: T,
    /// Until when that certificate was the latest one.
    pub as_of_ms: u64,
}

/// Asks a node for its newest certificate.
pub(crate) trait Probe: Sync {
    /// Fails only if the node does not answer. A node without a valid certificate is [`UNCERTIFIED`].
    fn probe(&self, link: Link) -> BoxFuture<'_, Result<Dated<()>, CallError>>;
}

/// The nodes, and how recent each is.
#[derive(Debug)]
pub(crate) struct NodeSelector {
    pub nodes: Nodes,
    /// By link: until when its newest certificate was the latest one.
    as_of_ms: Vec<AtomicU64>,
    /// By link: the highest of these times. Each of several calls at once has to notice that a node went back.
    highest_ms: Vec<AtomicU64>,
    /// When all nodes were last found to be old, by this machine's clock.
    all_old_ms: AtomicU64,
    /// When the ledger was created: all that is known of a node without a certificate.
    created_ms: u64,
    /// The other nodes are asked if a certificate is older than this.
    recent_ms: u64,
    last_answer: LastAnswer,
}

impl NodeSelector {
    pub(crate) fn new(nodes: Nodes, created_ms: u64, max_age: Option<Duration>) -> NodeSelector {
        let renewed_within = Duration::from_millis(RENEWED_WITHIN_MS);
        let recent = max_age.map_or(renewed_within, |max_age| max_age.min(renewed_within));
        let unknown = (0..nodes.links()).map(|_| AtomicU64::new(NOT_ASKED));
        NodeSelector {
            as_of_ms: unknown.clone().collect(),
            highest_ms: unknown.collect(),
            nodes,
            all_old_ms: AtomicU64::new(0),
            created_ms,
            recent_ms: recent.as_millis() as u64,
            last_answer: LastAnswer::observed(),
        }
    }

    /// Makes a call whose answer does not show its age, at a node whose age is known. Also returns the link
    /// that answered.
    pub(crate) async fn ask<T, F>(
        &self,
        what: &str,
        probe: &dyn Probe,
        mut call: impl FnMut(Link) -> F,
    ) -> Result<(Link, T), Failure>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let mut backoff = Backoff::new(self.nodes.timeout());
        let (link, status) = loop {
            let link = self.choose(what, probe, &mut backoff).await?;
            let answer = call(link);
            let status = match self.nodes.attempt(&backoff, answer).await {
                Ok(answer) => {
                    self.answered(link);
                    add_source(link);
                    return Ok((link, answer));
                }
                Err(status) => status,
            };
            if !is_retryable(&status) {
                break (link, status);
            }
            self.fail_over(what, link, &status, &mut backoff).await?;
        };
        let (code, has_reason) = (status.code(), status.get_details_error_info().is_some());
        let mut failure = Failure::from(status).during(what);
        let better = if code == Code::NotFound {
            if !has_reason {
                failure = failure
                    .map(|message| format!("{message}, without a proof"))
                    .with_key(WRONG_ANSWER);
            }
            self.nodes
                .first_of(self.nodes.alternatives(link), call)
                .await
        } else {
            // A node that is behind may accept what the ledger refuses by now.
            let as_of_ms = self.as_of(link).min(system::now_ms());
            let ask = |other| {
                let answer = call(other);
                async move {
                    if is_old(probe.probe(other).await.map_err(drop)?.as_of_ms, as_of_ms) {
                        return Err(());
                    }
                    answer.await.map_err(drop)
                }
            };
            self.nodes
                .first_of(self.nodes.responsive_others(link), ask)
                .await
        };
        let Some((other, answer)) = better else {
            self.answered(link);
            return Err(failure);
        };
        // An honest node may refuse what another one accepts, for example by its clock. It gives a reason.
        if code == Code::NotFound && !has_reason {
            self.nodes.report_failed(link, &failure);
        }
        // It has more than the first node, so it is at least as recent.
        self.time(other)
            .fetch_max(self.as_of(link), Ordering::Relaxed);
        self.nodes.use_link(other);
        self.answered(other);
        add_source(other);
        Ok((other, answer))
    }

    /// Makes a call whose answer comes with the node's newest certificate. If that is old, the other nodes
    /// are asked the same.
    pub(crate) async fn ask_newest<T, F>(
        &self,
        what: &str,
        ask: impl Fn(Link) -> F,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Result<Dated<T>, CallError>>,
    {
        let mut backoff = Backoff::new(self.nodes.timeout());
        let (link, value) = self.newest(what, ask, &mut backoff).await?;
        self.answered(link);
        Ok(value)
    }

    /// The link to ask: one that is recent, or the newest of those that answer.
    async fn choose(
        &self,
        what: &str,
        probe: &dyn Probe,
        backoff: &mut Backoff,
    ) -> Result<Link, Failure> {
        let link = self.nodes.link();
        let (as_of_ms, now_ms) = (self.as_of(link), system::now_ms());
        if self.is_recent(as_of_ms, now_ms) || (as_of_ms != NOT_ASKED && self.all_are_old(now_ms)) {
            return Ok(link);
        }
        let (link, ()) = self.newest(what, |link| probe.probe(link), backoff).await?;
        Ok(link)
    }

    async fn newest<T, F>(
        &self,
        what: &str,
        ask: impl Fn(Link) -> F,
        backoff: &mut Backoff,
    ) -> Result<(Link, T), Failure>
    where
        F: Future<Output = Result<Dated<T>, CallError>>,
    {
        let (mut link, mut newest) = self.nodes.until_answered(what, &ask, backoff).await?;
        let before_ms = self.note_time(link, newest.as_of_ms);
        let (now_ms, went_back) = (system::now_ms(), is_old(newest.as_of_ms, before_ms));
        if !self.is_recent(newest.as_of_ms, now_ms) && (went_back || !self.all_are_old(now_ms)) {
            let mut answers = self.nodes.ask_each(self.nodes.alternatives(link), &ask);
            while !self.is_recent(newest.as_of_ms, now_ms) {
                match answers.next().await {
                    Some(Some((other, answer))) => {
                        self.note_time(other, answer.as_of_ms);
                        if answer.as_of_ms > newest.as_of_ms {
                            (link, newest) = (other, answer);
                        }
                    }
                    // A node that does not answer, or proves nothing, has no newer certificate.
                    Some(None) => {}
                    None => {
                        self.all_old_ms.store(system::now_ms(), Ordering::Relaxed);
                        break;
                    }
                }
            }
            self.nodes.use_link(link);
        }
        Ok((link, newest.value))
    }

    /// Leaves a link that failed, after a pause. Fails after the timeout, or at once if no node can be
    /// reached with these settings.
    pub(crate) async fn fail_over(
        &self,
        what: &str,
        link: Link,
        status: &Status,
        backoff: &mut Backoff,
    ) -> Result<(), Failure> {
        // The node may have caught up when it answers again.
        if is_old(self.as_of(link), system::now_ms()) {
            self.time(link).store(NOT_ASKED, Ordering::Relaxed);
        }
        self.nodes.leave(what, link, status, backoff).await
    }

    /// An entry was recorded, so the ledger goes on: what was known about old nodes is out of date.
    pub fn recorded(&self) {
        self.all_old_ms.store(0, Ordering::Relaxed);
        self.last_answer.set(system::now_ms());
    }

    /// The age of the last response.
    pub(crate) fn last_age(&self) -> Option<Age> {
        self.last_answer.get()
    }

    fn is_recent(&self, as_of_ms: u64, now_ms: u64) -> bool {
        now_ms.saturating_sub(as_of_ms) <= self.recent_ms
    }

    fn answered(&self, link: Link) {
        self.last_answer.set(match self.as_of(link) {
            NOT_ASKED | UNCERTIFIED => self.created_ms,
            as_of_ms => as_of_ms,
        });
    }

    fn all_are_old(&self, now_ms: u64) -> bool {
        now_ms.abs_diff(self.all_old_ms.load(Ordering::Relaxed)) < ASK_AGAIN_MS
    }

    /// Notes the time of a node's answer, and returns the highest one that it had shown before.
    fn note_time(&self, link: Link, as_of_ms: u64) -> u64 {
        self.time(link).store(as_of_ms, Ordering::Relaxed);
        self.highest_ms[link.index()].fetch_max(as_of_ms, Ordering::Relaxed)
    }

    fn time(&self, link: Link) -> &AtomicU64 {
        &self.as_of_ms[link.index()]
    }

    /// Until when the newest certificate that a node has shown was the latest one.
    pub(crate) fn as_of(&self, link: Link) -> u64 {
        self.time(link).load(Ordering::Relaxed)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::hash::Hash;
    use futures::future::try_join_all;

    use super::*;
    use crate::settings::Settings;

    #[tokio::test]
    async fn in_an_outage_none_of_several_calls_takes_the_answer_of_a_node_that_went_back() {
        const OUTAGE_MS: u64 = 1_000_000;
        let settings = Settings::new(Hash::ZERO, ["a.invalid:1", "b.invalid:1"]);
        let selector = NodeSelector::new(Nodes::new(&settings).unwrap(), 0, None);
        let first = selector.nodes.link().index();
        let ask = |first_ms: u64| {
            selector.ask_newest("asking", move |link| async move {
                tokio::task::yield_now().await;
                let as_of_ms = if link.index() == first {
                    first_ms
                } else {
                    OUTAGE_MS
                };
                Ok(Dated {
                    value: as_of_ms,
                    as_of_ms,
                })
            })
        };
        ask(OUTAGE_MS).await.unwrap();
        assert_eq!(try_join_all([2; 3].map(ask)).await.unwrap(), [OUTAGE_MS; 3]);
    }
}
