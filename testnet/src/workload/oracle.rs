//! Records what was acknowledged to clients, and checks it at the end.
//!
//! The answers "committed" and "certified" are promises. At the end, every node must show the entry
//! at the promised position, with a proof against its certified checkpoint. The listed entries must
//! be exactly the leaves of the log, and all nodes must have the same headers.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::{self, CertifiedCheckpoint};
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use tonic::transport::Channel;
use tonic::{Code, Status};

/// Most that one call lists or proves.
const PAGE: u32 = 1_000;
/// How often a long read is repeated while the node is overloaded, a second apart.
const OVERLOAD_RETRIES: u32 = 30;

/// An entry that a node acknowledged, and its position.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ack {
    pub id: Hash,
    pub signed_hash: Hash,
    /// The document that the entry is evidence of.
    pub document: Hash,
    pub leaf_index: u64,
    pub height: u64,
}

/// All promises so far. Clones share them.
#[derive(Debug, Clone)]
pub struct Oracle(Arc<Mutex<History>>);

#[derive(Debug)]
struct History {
    acks: HashMap<Hash, Ack>,
    violations: Vec<String>,
    certified: Instant,
    longest_gap: Duration,
}

impl Oracle {
    pub fn new() -> Oracle {
        Oracle(Arc::new(Mutex::new(History {
            acks: HashMap::new(),
            violations: Vec::new(),
            certified: Instant::now(),
            longest_gap: Duration::ZERO,
        })))
    }

    fn history(&self) -> MutexGuard<'_, History> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records an acknowledgement.
    pub fn record(&self, ack: Ack, certified: bool) {
        let history = &mut *self.history();
        let before = *history.acks.entry(ack.id).or_insert(ack);
        if before != ack {
            let what = format!("one entry, two answers: {before:?}, later {ack:?}");
            history.violations.push(what);
        }
        if certified {
            history.longest_gap = history.longest_gap.max(history.certified.elapsed());
            history.certified = Instant::now();
        }
    }

    /// Records an answer that a node must never give.
    pub fn record_violation(&self, what: String) {
        self.history().violations.push(what);
    }

    pub fn acknowledged(&self) -> usize {
        self.history().acks.len()
    }

    /// The highest block with an acknowledged entry.
    pub fn height(&self) -> u64 {
        let history = self.history();
        history
            .acks
            .values()
            .map(|ack| ack.height)
            .max()
            .unwrap_or(0)
    }

    pub fn all(&self) -> Vec<Ack> {
        self.history().acks.values().copied().collect()
    }

    /// When something was last certified.
    pub fn last_certified(&self) -> Instant {
        self.history().certified
    }

    /// The longest time without a certified write.
    pub fn longest_gap(&self) -> Duration {
        self.history().longest_gap
    }

    /// Fails if answers contradicted each other.
    pub fn consistent(&self) -> anyhow::Result<()> {
        match self.history().violations.first() {
            None => Ok(()),
            Some(first) => bail!("{first}"),
        }
    }
}

/// Checks everything that one node shows against the promises. The hashes of its headers.
pub async fn check(
    ledger: &mut LedgerServiceClient<Channel>,
    chain: &Chain,
    acks: &[Ack],
) -> anyhow::Result<Vec<Hash>> {
    let request = v1::GetCheckpointRequest::default();
    let mut answer = ledger.get_checkpoint(request).await?.into_inner();
    // An entry whose client has given up may still be certified during the listing.
    let listed = loop {
        let listed = list(ledger).await?;
        let before = std::mem::replace(
            &mut answer,
            ledger.get_checkpoint(request).await?.into_inner(),
        );
        let header =
            |answer: &v1::GetCheckpointResponse| answer.checkpoint.clone().map(|it| it.header);
        if header(&before) == header(&answer) {
            break listed;
        }
    };
    let epochs = epochs(ledger, chain).await?;
    let newest = certified(&epochs, answer.checkpoint.as_ref())?;
    let (size, leaves) = (newest.header().tree_size, leaves(&listed));
    ensure!(
        size == leaves.len() as u64,
        "{size} leaves, but {} entries are listed",
        leaves.len()
    );
    ensure!(
        TreeId::LEDGER.hash().root_of(&leaves) == *newest.log_root(),
        "the listed entries are not the leaves under the log's root"
    );
    for ack in acks {
        let at = usize::try_from(ack.leaf_index)?;
        let entry = listed.get(at).with_context(|| format!("lost: {ack:?}"))?;
        let signed = entry.entry.clone().unwrap_or_default();
        let found = entry::signed_hash(&signed.envelope, &signed.signatures);
        ensure!(
            found == ack.signed_hash && entry.height == ack.height,
            "another entry stands in the place of {ack:?}"
        );
    }
    for some in acks.chunks(PAGE as usize) {
        prove(ledger, &epochs, some, &leaves).await?;
    }
    headers(ledger, chain).await
}

/// The members of all epochs that a node knows.
pub async fn epochs(
    ledger: &mut LedgerServiceClient<Channel>,
    chain: &Chain,
) -> anyhow::Result<Epochs> {
    let mut epochs = Epochs::of_genesis(chain);
    loop {
        let known_epoch = epochs.newest().epoch;
        let answer = ledger.get_epoch_changes(v1::GetEpochChangesRequest { known_epoch });
        if !epochs.extend_all(&answer.await?.into_inner().epoch_changes)? {
            return Ok(epochs);
        }
    }
}

fn certified(
    epochs: &Epochs,
    checkpoint: Option<&v1::Checkpoint>,
) -> anyhow::Result<CertifiedCheckpoint> {
    Ok(epochs.certify(checkpoint.context("no checkpoint")?)?)
}

/// Makes a long read, and repeats it while the node rejects it for overload. A node does that
/// after one scheduling delay of 100 ms.
pub async fn retry_overloaded<T>(
    mut call: impl AsyncFnMut() -> Result<tonic::Response<T>, Status>,
) -> Result<T, Status> {
    for _ in 0..OVERLOAD_RETRIES {
        match call().await {
            Err(status) if status.code() == Code::ResourceExhausted => {}
            answer => return answer.map(tonic::Response::into_inner),
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    call().await.map(tonic::Response::into_inner)
}

/// All entries that a node lists, without their bodies.
pub async fn list(ledger: &mut LedgerServiceClient<Channel>) -> anyhow::Result<Vec<v1::Entry>> {
    let mut listed = Vec::new();
    let mut page_token = String::new();
    loop {
        let request = v1::ListEntriesRequest {
            page_size: PAGE,
            page_token,
            without_bodies: true,
            ..Default::default()
        };
        let page = retry_overloaded(async || ledger.list_entries(request.clone()).await).await?;
        listed.extend(page.entries);
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return Ok(listed);
        }
    }
}

/// Whether the listed entries are the leaves under `root`.
pub fn is_the_log(listed: &[v1::Entry], root: &Hash) -> bool {
    TreeId::LEDGER.hash().root_of(&leaves(listed)) == *root
}

fn leaves(listed: &[v1::Entry]) -> Vec<Hash> {
    let hash = |listed: &v1::Entry| {
        let signed = listed.entry.clone().unwrap_or_default();
        let parent = Hash::from_slice(&listed.parent_hash).unwrap_or_default();
        log::entry_leaf_hash(&parent, &signed.envelope, &signed.signatures)
    };
    listed.iter().map(hash).collect()
}

/// Asks for proofs of promises and verifies them.
async fn prove(
    ledger: &mut LedgerServiceClient<Channel>,
    epochs: &Epochs,
    acks: &[Ack],
    leaves: &[Hash],
) -> anyhow::Result<()> {
    let leaf_indexes = acks.iter().map(|ack| ack.leaf_index).collect();
    let request = v1::BatchGetInclusionProofsRequest { leaf_indexes };
    let call = async || ledger.batch_get_inclusion_proofs(request.clone()).await;
    let answer = retry_overloaded(call).await?;
    let newest = certified(epochs, answer.checkpoint.as_ref())?;
    ensure!(answer.proofs.len() == acks.len(), "proofs are missing");
    for (ack, proof) in acks.iter().zip(&answer.proofs) {
        let (at, size) = (ack.leaf_index, newest.header().tree_size);
        let path = log::read_path(&proof.path)?;
        let leaf = leaves.get(usize::try_from(at)?).context("no such leaf")?;
        let with = TreeId::LEDGER.hash();
        with.verify_inclusion(leaf, at, size, &path, newest.log_root())
            .with_context(|| format!("no proof of {ack:?}"))?;
    }
    Ok(())
}

/// The hashes of a node's headers by height: each names its parent, and each certificate certifies
/// its own.
pub async fn headers(
    ledger: &mut LedgerServiceClient<Channel>,
    chain: &Chain,
) -> anyhow::Result<Vec<Hash>> {
    let epochs = epochs(ledger, chain).await?;
    let request = v1::StreamBlocksRequest::default();
    let mut blocks = retry_overloaded(async || ledger.stream_blocks(request).await).await?;
    let mut hashes = Vec::new();
    let mut parent = Hash::ZERO;
    while let Some(answer) = blocks.message().await? {
        if answer.more {
            continue;
        }
        let block = answer.block.context("no block")?;
        let header: v1::Header = canonical::decode(&block.header)?;
        ensure!(
            header.height == hashes.len() as u64 && header.parent_hash == parent.to_bytes(),
            "block {} does not follow its parent",
            header.height
        );
        parent = checkpoint::header_hash(&block.header);
        if answer.checkpoint.is_some() {
            let certificate = certified(&epochs, answer.checkpoint.as_ref())?;
            ensure!(
                certificate.header_hash() == parent,
                "block {} has the certificate of another",
                header.height
            );
        }
        hashes.push(parent);
    }
    Ok(hashes)
}

/// Fails unless the nodes' headers are equal as far as both have them.
pub fn same_headers(all: &[(u64, Vec<Hash>)]) -> anyhow::Result<usize> {
    let mut longest: &[Hash] = &[];
    for (id, headers) in all {
        for (height, (one, other)) in longest.iter().zip(headers).enumerate() {
            ensure!(one == other, "node {id} has another block {height}");
        }
        if headers.len() > longest.len() {
            longest = headers;
        }
    }
    Ok(longest.len())
}
