//! Entries for the benchmarks of appends: signed in advance, and sent in streams.

use std::net::SocketAddr;
use std::time::Instant;

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use ed25519_dalek::SigningKey;
use tokio::task::JoinSet;
use tonic::codegen::tokio_stream;

use crate::harness::cluster::Cluster;
use crate::harness::genesis::{Overrides, create_cluster};
use crate::harness::layout::Layout;
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;
use crate::workload::client::Client;
use crate::workload::rng::Rng;

/// The length of title and custodian, with which an entry has about 530 bytes.
const TEXT_BYTES: usize = 112;

/// Authors that sign in turn.
pub struct Authors(Vec<SigningKey>);

impl Authors {
    pub fn new(count: u8) -> Authors {
        Authors(
            (1..=count)
                .map(|n| SigningKey::from_bytes(&[n; 32]))
                .collect(),
        )
    }

    /// The key of the author at `index`.
    pub fn key(&self, index: usize) -> &SigningKey {
        &self.0[index]
    }

    /// A cluster whose genesis has these authors.
    pub async fn create_cluster(
        &self,
        layout: &Layout,
        programs: &Programs,
        ports: PortBlock,
    ) -> anyhow::Result<Cluster> {
        self.create_cluster_in(None, layout, programs, ports).await
    }

    /// Like [`Self::create_cluster`], with an edition other than the newest.
    pub async fn create_cluster_in(
        &self,
        rules_version: Option<u32>,
        layout: &Layout,
        programs: &Programs,
        ports: PortBlock,
    ) -> anyhow::Result<Cluster> {
        let keys: Vec<String> = self
            .0
            .iter()
            .map(|key| hex::encode(key.verifying_key()))
            .collect();
        let overrides = Overrides {
            more_authors: &keys,
            rules_version,
            ..Overrides::default()
        };
        let mut cluster = create_cluster(layout, programs, ports, overrides).await?;
        // An interruption drops the benchmark wherever it is.
        cluster.kill_on_drop();
        Ok(cluster)
    }

    /// The canonical bytes of `count` new entries.
    pub fn sign(&self, layout: &Layout, count: usize) -> anyhow::Result<Vec<Bytes>> {
        let client = Client::new(&layout.genesis(), &layout.author_key(1), &[])?;
        let authors: Vec<_> = self
            .0
            .iter()
            .map(|key| client.with_author(key.clone()))
            .collect();
        let (rng, text) = (Rng::new(0), "t".repeat(TEXT_BYTES));
        let signed = authors.iter().cycle().take(count);
        Ok(signed
            .map(|author| canonical::encode(&author.entry_with(&rng, &text).0))
            .collect())
    }
}

/// Appends the entries over so many streams, and returns how many were committed a second.
pub async fn stream(at: SocketAddr, entries: &[Bytes], streams: usize) -> anyhow::Result<f64> {
    let (began, mut sending) = (Instant::now(), JoinSet::new());
    for part in entries.chunks(entries.len().div_ceil(streams)) {
        sending.spawn(send(at, part.to_vec()));
    }
    sending
        .join_all()
        .await
        .into_iter()
        .collect::<anyhow::Result<()>>()?;
    Ok(entries.len() as f64 / began.elapsed().as_secs_f64())
}

async fn send(at: SocketAddr, entries: Vec<Bytes>) -> anyhow::Result<()> {
    let (count, wait_for) = (entries.len(), v1::WaitFor::Committed.into());
    let requests = entries
        .into_iter()
        .map(move |entry| v1::SubmitEntriesRequest { entry, wait_for });
    let mut ledger = LedgerServiceClient::connect(format!("http://{at}")).await?;
    let mut answers = ledger
        .submit_entries(tokio_stream::iter(requests))
        .await?
        .into_inner();
    for _ in 0..count {
        let answer = answers.message().await?.context("the stream ended early")?;
        let state = answer.status.unwrap_or_default().state();
        let is_recorded = matches!(state, v1::EntryState::Committed | v1::EntryState::Certified);
        ensure!(is_recorded, "an entry is {state:?}");
    }
    Ok(())
}
