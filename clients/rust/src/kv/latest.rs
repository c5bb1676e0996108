//! Proves the latest versions of many names, by their hashes.

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{self, VerifyError, Version};
use cairn_proto::v1;
use cairn_proto::v1::kv_service_client::KvServiceClient;
use tokio::task::spawn_blocking;

use super::{Certified, newest, own, without_proof};
use crate::failure::Failure;
use crate::nodes::{CallError, Link};
use crate::session::{MinTreeSize, Session, false_proof};

/// The most names that a node proves at once.
pub(super) const BATCH: usize = 1_000;

/// How a batch is read.
#[derive(Clone, Copy, Default)]
pub(super) struct Reading<'a> {
    /// The author's present key, which reads its restricted values.
    pub own_key: Option<&'a dyn Signer>,
    /// Reads the versions that were the latest when the log had this size, which the session has seen.
    pub at_tree_size: Option<u64>,
}

/// The latest versions of the first names that were asked for.
pub(super) struct Batch {
    pub versions: Vec<Option<Version>>,
    pub checkpoint: CertifiedCheckpoint,
}

impl Certified for Batch {
    fn checkpoint(&self) -> &CertifiedCheckpoint {
        &self.checkpoint
    }

    fn versions(&self) -> impl Iterator<Item = &Version> {
        self.versions.iter().flatten()
    }
}

/// The latest version under each of these name hashes, and the time as of which all of them were the latest.
pub async fn latest(
    session: &Session,
    name_hashes: &[Hash],
) -> Result<(Vec<Option<Version>>, u64), Failure> {
    let mut versions = Vec::new();
    let mut as_of_ms = u64::MAX;
    // Later batches cover the first batch, so only that one has to be linearizable.
    let local = session.local();
    while versions.len() < name_hashes.len() {
        let batch = batch(
            if versions.is_empty() { session } else { &local },
            &name_hashes[versions.len()..],
            Reading::default(),
            |_| true,
        )
        .await?;
        as_of_ms = as_of_ms.min(batch.checkpoint.latest_as_of_ms());
        versions.extend(batch.versions);
    }
    Ok((versions, as_of_ms))
}

/// The newest checkpoint. Unless the session reads locally, the checkpoint covers every write that is certified now,
/// and so do all later reads of the session.
pub(super) async fn checkpoint(session: &Session) -> Result<CertifiedCheckpoint, Failure> {
    if session.is_local() {
        return session.checkpoint_without_going_back().await;
    }
    let nodes = &session.selector().nodes;
    let ask = |link, min_tree_size| async move {
        let mut client = KvServiceClient::new(nodes.member_channel(link).await?.channel);
        let response = client.batch_get_versions(v1::BatchGetVersionsRequest {
            name_hashes: Vec::new(),
            min_tree_size,
            local: false,
        });
        let response = response
            .await
            .map_err(|status| without_proof(nodes.url(link), status))?;
        let checkpoint = response.into_inner().checkpoint.unwrap_or_default();
        let checkpoint = session.certify_at(link, &checkpoint).await?;
        session.accept_linearizable(&checkpoint)?;
        Ok(checkpoint)
    };
    let what = "requesting the newest checkpoint";
    session.min_tree_size().await?;
    let min = MinTreeSize(session.known_tree_size());
    let read = session.read_current(what, min, ask, |checkpoint| checkpoint);
    let checkpoint = Box::pin(read).await?;
    session.check_age(&checkpoint)?;
    Ok(checkpoint)
}

/// Proves the first of these names, and one at least.
pub(super) async fn batch(
    session: &Session,
    name_hashes: &[Hash],
    reading: Reading<'_>,
    is_preferred: impl Fn(&Batch) -> bool,
) -> Result<Batch, Failure> {
    let names = &name_hashes[..name_hashes.len().min(BATCH)];
    let ask = move |link| Box::pin(of_node(session, link, names, reading));
    newest(session, reading.own_key, ask, is_preferred).await
}

async fn of_node(
    session: &Session,
    link: Link,
    names: &[Hash],
    reading: Reading<'_>,
) -> Result<Batch, CallError> {
    let nodes = &session.selector().nodes;
    let node = nodes.url(link);
    let mut client = KvServiceClient::new(nodes.member_channel(link).await?.channel);
    let name_hashes = names.iter().map(|name| name.to_bytes()).collect();
    let answer = client.batch_get_values(v1::BatchGetValuesRequest {
        name_hashes,
        min_tree_size: session.known_tree_size(),
        at_tree_size: reading.at_tree_size.unwrap_or(0),
        local: session.is_local(),
    });
    let answer = answer.await.map_err(|status| without_proof(node, status))?;
    let mut answer = answer.into_inner();
    let page = answer.page.get_or_insert_default();
    if let Some(key) = reading.own_key {
        own::add_bodies(session, link, key, page).await?;
    }
    let checkpoint = page.checkpoint.clone().unwrap_or_default();
    let checkpoint = session.certify_at(link, &checkpoint).await?;
    if reading.at_tree_size.is_none() {
        session.accept_linearizable(&checkpoint)?;
    }
    let chain = session.chain.clone();
    let names = names.to_vec();
    let at_tree_size = reading.at_tree_size;
    // On another thread, so that the caller's other batches are requested and verified meanwhile.
    let verified = spawn_blocking(move || {
        let versions = verify::latest_values(&chain, &checkpoint, &names, at_tree_size, &answer)?;
        Ok(Batch {
            versions,
            checkpoint,
        })
    });
    let batch = verified.await.map_err(|error| {
        Failure::failed(format!("the response of {node} was not verified: {error}"))
    })?;
    Ok(batch.map_err(|error: VerifyError| false_proof(node, error))?)
}
