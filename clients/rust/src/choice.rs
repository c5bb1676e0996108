//! Chooses the node that answers. Every call of a session goes through [`Choice`].
//!
//! - A node answers only after its newest certificate is known, so every answer has an age.
//! - If that certificate is old, all other nodes are asked. The first recent one is used, or else the newest.
//! - "Not found" counts only after the other nodes were asked too: a node may be a few blocks behind without
//!   being old.
//!
//! Nothing is verified here: the session supplies the questions, and the times that it has verified.

use std::sync::atomic::{AtomicU64, Ordering};

use futures::StreamExt as _;
use futures::future::BoxFuture;
use tonic::{Code, Status};

use crate::age::{LastAnswer, is_old};
use crate::failure::Failure;
use crate::nodes::{CallError, Link, Nodes, Patience, is_retryable};
use crate::system;

/// Pause after the nodes were asked for a recent certificate in vain.
const ASK_AGAIN_MS: u64 = 10_000;
/// The time of a node that was not asked yet.
const NOT_ASKED: u64 = 0;
/// The time of a node that has no valid certificate: older than that of any other.
pub(crate) const UNCERTIFIED: u64 = 1;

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
pub(crate) struct Choice {
    pub nodes: Nodes,
    /// By link: until when its newest certificate was the latest one.
    as_of_ms: Vec<AtomicU64>,
    /// When all nodes were last found to be old, by this machine's clock.
    all_old_ms: AtomicU64,
    /// When the ledger was created: all that is known of a node without a certificate.
    created_ms: u64,
    last_answer: LastAnswer,
}

impl Choice {
    pub fn new(nodes: Nodes, created_ms: u64) -> Choice {
        let unknown = (0..nodes.links()).map(|_| AtomicU64::new(NOT_ASKED));
        Choice {
            as_of_ms: unknown.collect(),
            nodes,
            all_old_ms: AtomicU64::new(0),
            created_ms,
            last_answer: LastAnswer::observed(),
        }
    }

    /// Makes a call whose answer does not show its age, at a node whose age is known. Also returns the link
    /// that answered.
    pub async fn ask<T, F>(
        &self,
        what: &str,
        probe: &dyn Probe,
        mut call: impl FnMut(Link) -> F,
    ) -> Result<(Link, T), Failure>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let mut patience = Patience::new(self.nodes.timeout());
        loop {
            let link = self.choose(what, probe, &mut patience).await?;
            let answer = call(link);
            let status = match self.nodes.attempt(&patience, answer).await {
                Ok(answer) => {
                    self.answered(link);
                    return Ok((link, answer));
                }
                Err(status) => status,
            };
            if is_retryable(&status) {
                self.pass_over(what, link, &status, &mut patience).await?;
                continue;
            }
            if status.code() == Code::NotFound
                && let Some((other, answer)) = self.nodes.first_of_others(link, &mut call).await
            {
                // It has more than the first node, so it is at least as recent.
                self.time(other)
                    .fetch_max(self.as_of(link), Ordering::Relaxed);
                self.nodes.use_link(other);
                self.answered(other);
                return Ok((other, answer));
            }
            self.answered(link);
            return Err(Failure::from(status).during(what));
        }
    }

    /// Makes a call whose answer comes with the node's newest certificate. If that is old, the other nodes
    /// are asked the same.
    pub async fn ask_newest<T, F>(&self, what: &str, ask: impl Fn(Link) -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<Dated<T>, CallError>>,
    {
        let mut patience = Patience::new(self.nodes.timeout());
        let (link, value) = self.newest(what, ask, &mut patience).await?;
        self.answered(link);
        Ok(value)
    }

    /// The link to ask: one that is recent, or the newest of those that answer.
    async fn choose(
        &self,
        what: &str,
        probe: &dyn Probe,
        patience: &mut Patience,
    ) -> Result<Link, Failure> {
        let link = self.nodes.link();
        let (as_of_ms, now_ms) = (self.as_of(link), system::now_ms());
        if !is_old(as_of_ms, now_ms) || (as_of_ms != NOT_ASKED && self.all_are_old(now_ms)) {
            return Ok(link);
        }
        let (link, ()) = self
            .newest(what, |link| probe.probe(link), patience)
            .await?;
        Ok(link)
    }

    async fn newest<T, F>(
        &self,
        what: &str,
        ask: impl Fn(Link) -> F,
        patience: &mut Patience,
    ) -> Result<(Link, T), Failure>
    where
        F: Future<Output = Result<Dated<T>, CallError>>,
    {
        let (mut link, mut newest) = self.nodes.until_answered(what, &ask, patience).await?;
        self.time(link).store(newest.as_of_ms, Ordering::Relaxed);
        let now_ms = system::now_ms();
        if is_old(newest.as_of_ms, now_ms) && !self.all_are_old(now_ms) {
            let mut answers = self.nodes.ask_others(link, &ask);
            while is_old(newest.as_of_ms, now_ms) {
                match answers.next().await {
                    Some(Some((other, answer))) => {
                        self.time(other).store(answer.as_of_ms, Ordering::Relaxed);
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
    pub async fn pass_over(
        &self,
        what: &str,
        link: Link,
        status: &Status,
        patience: &mut Patience,
    ) -> Result<(), Failure> {
        // The node may have caught up when it answers again.
        if is_old(self.as_of(link), system::now_ms()) {
            self.time(link).store(NOT_ASKED, Ordering::Relaxed);
        }
        self.nodes.leave(what, link, status, patience).await
    }

    /// An entry was recorded, so the ledger goes on: what was known about old nodes is out of date.
    pub fn recorded(&self) {
        self.all_old_ms.store(0, Ordering::Relaxed);
        self.last_answer.set(system::now_ms());
    }

    /// The time as of which the last answer holds, if it was old.
    pub fn old_since_ms(&self) -> Option<u64> {
        self.last_answer.old_since_ms()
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

    fn time(&self, link: Link) -> &AtomicU64 {
        &self.as_of_ms[link.index()]
    }

    fn as_of(&self, link: Link) -> u64 {
        self.time(link).load(Ordering::Relaxed)
    }
}
