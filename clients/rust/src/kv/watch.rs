//! Watches an author's register. This file fetches and verifies what `cairn_ledger`'s [`Follower`] requests.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::engine::own_values::Location;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers::NAMESPACE;
use cairn_ledger::verify::facts::watch::{Change, Event, Follower, MapKey, Step, WatchError};
use cairn_proto::v1;
use futures::future::try_join_all;
use tokio::time::{Instant, sleep_until};

use super::{find_member, id_of, own, refusals};
use crate::cause_key::{HISTORY_CHANGED, NODE_BEHIND, WRONG_ANSWER};
use crate::close::Closer;
use crate::entries;
use crate::failure::{Failure, FailureKind};
use crate::index::{self, IndexPolicy, IndexSearch, RequiredAnswers};
use crate::nodes::Backoff;
use crate::session::watches::POLL_INTERVAL;
use crate::session::{MinTreeSize, Session, ledger_client};

/// The proofs of the map that are requested at once.
const CONCURRENT_PROOFS: usize = 16;

/// The options of [`watch`].
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct WatchOptions {
    /// Delivers only the names that start with this prefix. Withheld and erased versions do not reveal a name, so the
    /// watch always delivers them.
    pub prefix: String,
    /// Resumes after the change with this cursor. With `None`, the watch starts at the author's first write.
    pub cursor: Option<String>,
    /// The author's current key, for reading the author's restricted values. The node must use TLS, or run on this
    /// host.
    pub own_key: Option<Arc<dyn Signer>>,
    /// For the changes before edition 11, reads the whole log instead of the indexes, which proves that none is missing.
    pub without_index: bool,
    /// For the changes before edition 11, relies on the index of one institution if no second index responds. That
    /// institution could then omit a change unnoticed. By default, the watch reads the log instead, or fails with
    /// `TOO_FEW_INDEXES` if that would take long.
    pub trust_one_index: bool,
    /// Continues even if the author's key is revoked. By default, the watch fails with `AUTHOR_REVOKED`.
    pub allow_revoked: bool,
}

/// The changes of one author's register, in the order of the log.
pub struct Watch {
    session: Session,
    author: Hash,
    options: WatchOptions,
    follower: Follower,
    /// The numbers of institutions that this round may still get responses from. After the last, it reads the log.
    indexes: &'static [RequiredAnswers],
    /// When the last round began, or else when the watch was created.
    last_round_at: Instant,
    next_round_at: Instant,
    /// Whether a revocation was delivered, which a later change of the key may have ended.
    may_be_revoked: bool,
    closer: Closer,
}

/// Watches an author's register. `author` is an author's id, or any key that the author has signed with.
pub async fn watch(
    session: &Session,
    author: &Hash,
    options: WatchOptions,
) -> Result<Watch, Failure> {
    let session = &session.local();
    find_member(session).await?;
    let author = id_of(session, author).await?;
    let record = author_record(session, &author, options.allow_revoked).await?;
    let follower = Follower::new(
        &session.chain.id,
        author,
        &record,
        &options.prefix,
        options.cursor.as_deref(),
        options.own_key.is_some(),
    );
    Ok(Watch {
        session: session.clone(),
        author,
        follower: follower.map_err(failure)?,
        options,
        indexes: &[],
        last_round_at: Instant::now(),
        next_round_at: Instant::now(),
        may_be_revoked: false,
        closer: Closer::default(),
    })
}

impl Watch {
    /// Returns a handle with which another thread or task can end this watch. The session stays open.
    pub fn closer(&self) -> Closer {
        self.closer.clone()
    }

    /// Waits for the next change. [`Event::Current`] follows when the watch has caught up, and then about every 10 s.
    ///
    /// Fails with `OLD_ANSWER` if no node has a recent certificate, and with `HISTORY_CHANGED` if the ledger does not
    /// continue what the watch has seen. After a failure, or if the future is dropped, the next call skips nothing.
    ///
    /// Fails with `SESSION_CLOSED` if the watch or its session is closed.
    pub async fn next(&mut self) -> Result<Change, Failure> {
        let session = self.session.closer();
        let watch = self.closer();
        session.run(watch.run(Box::pin(self.next_change()))).await
    }

    async fn next_change(&mut self) -> Result<Change, Failure> {
        if self.may_be_revoked {
            author_record(&self.session, &self.author, self.options.allow_revoked).await?;
            self.may_be_revoked = false;
        }
        let mut backoff = None;
        let mut false_responses = 0;
        loop {
            let failure = match Box::pin(self.step()).await {
                Ok(Some(change)) => {
                    self.may_be_revoked = change.event == Event::Revocation;
                    return Ok(change);
                }
                Ok(None) => continue,
                Err(Stopped::Failed(failure)) => {
                    self.follower.interrupt();
                    return Err(failure);
                }
                Err(Stopped::AtNode(failure)) => failure,
            };
            self.follower.interrupt();
            let nodes = &self.session.selector().nodes;
            let may_retry = if failure.is_retryable() {
                let backoff = backoff.get_or_insert_with(|| Backoff::new(self.session.timeout()));
                backoff.pause().await
            } else {
                false_responses += 1;
                failure.kind() == FailureKind::InvalidProof && false_responses < nodes.count()
            };
            if !may_retry {
                return Err(failure);
            }
            if !failure.is_retryable() {
                nodes.report_failed(nodes.link(), &failure);
            }
            nodes.move_on(nodes.link());
        }
    }

    async fn step(&mut self) -> Result<Option<Change>, Stopped> {
        let session = self.session.clone();
        match self.follower.step()? {
            Step::Change(change) => return Ok(Some(change)),
            Step::Checkpoint => {
                sleep_until(self.next_round_at).await;
                session.in_turn(self.begin_round()).await?;
            }
            Step::Search(requests) => session.in_turn(self.search(requests)).await?,
            Step::Entries(leaves) => {
                let fetch = index::proven(&session, &leaves, true);
                let (verified, entries) = session.in_turn(fetch).await?;
                self.follower.add_entries(verified, entries)?;
            }
            Step::Map(keys) => session.in_turn(self.prove(&keys)).await?,
            Step::OwnValues(locations) => {
                let values = session.in_turn(self.own_values(&locations)).await?;
                self.follower.add_own_values(&values)?;
            }
        }
        Ok(None)
    }

    async fn begin_round(&mut self) -> Result<(), Stopped> {
        let checkpoint = self.session.polled_checkpoint(self.last_round_at).await?;
        self.last_round_at = Instant::now();
        let path = self.consistency_path(&checkpoint).await?;
        self.indexes = self.policy().best_first(&self.session, &checkpoint);
        self.follower.begin_round(checkpoint, &path)?;
        self.next_round_at = Instant::now() + POLL_INTERVAL;
        Ok(())
    }

    fn policy(&self) -> IndexPolicy {
        IndexPolicy {
            without_index: self.options.without_index,
            trust_one_index: self.options.trust_one_index,
        }
    }

    /// Proves that the checkpoint extends the cursor's log. If no node can, the cursor is from another history.
    async fn consistency_path(
        &self,
        checkpoint: &CertifiedCheckpoint,
    ) -> Result<Vec<Bytes>, Failure> {
        let Some(request) = self.follower.consistency_request(checkpoint) else {
            return Ok(Vec::new());
        };
        let prove = || async move {
            let response = self
                .session
                .retry("requesting a consistency proof", |channel| async move {
                    ledger_client(channel).get_consistency_proof(request).await
                });
            let path = response.await?.into_inner().proof.unwrap_or_default().path;
            let checked = self.follower.check_history(checkpoint, &path);
            checked.map(|()| path).map_err(failure)
        };
        self.session.with_each_node(prove).await
    }

    async fn search(&mut self, requests: [v1::ListLeavesRequest; 2]) -> Result<(), Stopped> {
        let start_leaf = requests[0].start_leaf;
        while let (Some(needs), Some(checkpoint)) =
            (self.indexes.first(), self.follower.checkpoint())
        {
            let [mut writes, mut others] = requests
                .clone()
                .map(|request| IndexSearch::new(&self.session, checkpoint, request, *needs));
            let found = tokio::join!(
                writes.leaves_from(start_leaf),
                others.leaves_from(start_leaf)
            );
            if let (Some(of_writes), Some(of_others)) = found {
                let institutions = [writes.institutions, others.institutions];
                self.follower
                    .add_leaves(&[of_writes, of_others], &institutions);
                return Ok(());
            }
            self.indexes = &self.indexes[1..];
        }
        if let Some(checkpoint) = self.follower.checkpoint() {
            let unread = start_leaf..self.follower.unproven_end();
            self.policy()
                .check_log_fallback(&self.session, checkpoint, unread)?;
        }
        let page = entries::page(&self.session, start_leaf, u32::MAX, true).await?;
        Ok(self.follower.add_entries(page.verified, page.entries)?)
    }

    async fn prove(&mut self, keys: &[MapKey]) -> Result<(), Stopped> {
        for keys in keys.chunks(CONCURRENT_PROOFS) {
            let proofs =
                Vec::from_iter(keys.iter().map(|key| self.session.map_value(key.0, &key.1)));
            for (key, value) in keys.iter().zip(try_join_all(proofs).await?) {
                self.follower.add_proven(key.clone(), value)?;
            }
        }
        Ok(())
    }

    /// The follower verifies the values.
    async fn own_values(
        &self,
        locations: &[Location],
    ) -> Result<BTreeMap<Location, Bytes>, Failure> {
        let Some(key) = self.options.own_key.as_deref() else {
            return Ok(BTreeMap::new());
        };
        let lacking = |&(leaf_index, position): &Location| v1::KvVersion {
            state: Some(v1::KvState {
                leaf_index,
                position,
                ..Default::default()
            }),
            erased: Some(v1::MapProof::default()),
            ..Default::default()
        };
        let page = &v1::KvPage {
            versions: locations.iter().map(lacking).collect(),
            ..Default::default()
        };
        let session = &self.session;
        let ask = move |link| async move {
            // A node that is behind would refuse the request, because it does not know these leaves.
            let checkpoint = session.checkpoint_of(link).await?.value;
            let last_leaf = locations.last().map_or(0, |(leaf, _)| *leaf);
            MinTreeSize(last_leaf + 1).check_size(checkpoint.header().tree_size)?;
            let mut page = page.clone();
            own::add_bodies(session, link, key, &mut page)
                .await
                .map(|()| page)
        };
        let mut backoff = Backoff::new(session.timeout());
        let nodes = &session.selector().nodes;
        let (_, page) = nodes
            .until_answered("requesting the author's own values", ask, &mut backoff)
            .await?;
        let values = page.versions.into_iter().map(|version| version.value);
        Ok(locations.iter().copied().zip(values).collect())
    }
}

/// Why a step has failed.
enum Stopped {
    /// The session has tried all nodes.
    Failed(Failure),
    /// The follower does not accept one node's response.
    AtNode(Failure),
}

impl From<Failure> for Stopped {
    fn from(failure: Failure) -> Stopped {
        Stopped::Failed(failure)
    }
}

impl From<WatchError> for Stopped {
    fn from(error: WatchError) -> Stopped {
        Stopped::AtNode(failure(error))
    }
}

fn failure(error: WatchError) -> Failure {
    let message = error.to_string();
    match error {
        WatchError::InvalidCursor => Failure::usage(message),
        WatchError::HistoryChanged => Failure::fork(message).with_key(HISTORY_CHANGED),
        WatchError::Inconsistent => {
            let message = format!(
                "{message}. Either the node is faulty, or {}",
                WatchError::HistoryChanged
            );
            Failure::invalid_proof(message).with_key(HISTORY_CHANGED)
        }
        WatchError::Behind(_) => Failure::unknown(message).with_key(NODE_BEHIND),
        WatchError::Withheld(_) => Failure::unknown(message).with_key(WRONG_ANSWER),
        WatchError::Unproven { .. } => Failure::invalid_proof(message),
    }
}

/// The proven record of an author. Fails if its key is revoked, unless that is allowed.
async fn author_record(
    session: &Session,
    author: &Hash,
    allow_revoked: bool,
) -> Result<v1::Author, Failure> {
    let record: Option<v1::Author> = session.map_message(NAMESPACE, &author.0).await?;
    let record = record.ok_or_else(|| {
        let message = format!("{} does not know the author {author} yet", session.node());
        Failure::unknown(message).with_key(NODE_BEHIND)
    })?;
    refusals::check_author(record.public_key.is_empty(), allow_revoked)?;
    Ok(record)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Services follow a register in a task of its own.
    #[test]
    fn a_watch_can_move_between_threads() {
        fn is_send<T: Send>(_: T) {}
        let _ = |watch: &'static mut Watch| is_send(watch.next());
    }
}
