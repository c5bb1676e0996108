//! Writes the register to a new cluster of Cairn: in a stream, with the CLI, and one value at a time.

use std::fs;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::Context as _;
use bytes::Bytes;
use cairn_ledger::apps::kv::{self, Put, Writer};
use cairn_ledger::chain::Chain;
use cairn_ledger::edition::TRANSACTIONS;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::{self, Draft};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use ed25519_dalek::SigningKey;
use prost::Message as _;

use super::super::NODES;
use super::super::entries::{self, Authors};
use super::super::system::{Messages, System, median_latency};
use super::{Figures, WRITES, Workload, measure};
use crate::bench::cpu;
use crate::harness::cairn::{Cairn, Field, args};
use crate::harness::layout::Layout;
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;
use crate::workload::rng::Rng;

/// For how long single puts and reads are measured.
const SINGLES_TIME: Duration = Duration::from_secs(1);
/// More single puts than a cluster takes in that time.
const SINGLES: usize = 25_000;
const LIFETIME: Duration = Duration::from_secs(3_600);

/// One cluster, and its leader's listener for offices.
struct Run<'a> {
    layout: &'a Layout,
    workload: &'a Workload,
    chain: Chain,
    leader: SocketAddr,
    pids: Vec<u32>,
    figures: Figures,
}

/// With a `baseline`, runs its node and its CLI, on a ledger of the edition of release 0.2.0.
pub(super) async fn run(
    layout: &Layout,
    programs: &Programs,
    baseline: Option<&Programs>,
    workload: &Workload,
) -> anyhow::Result<Figures> {
    layout.delete()?;
    layout.create_root()?;
    let measured = baseline.unwrap_or(programs);
    let founders = Programs {
        node: measured.node.clone(),
        cairn: programs.cairn.clone(),
    };
    let edition = baseline.map(|_| TRANSACTIONS.first_edition());
    let authors = Authors::new(2);
    let mut cluster = authors
        .create_cluster_in(edition, layout, &founders, PortBlock::reserve(NODES)?)
        .await?;
    let figures = async {
        cluster.start_all().await?;
        cluster.form().await?;
        let leader = cluster.leader().await?;
        let leader = cluster
            .plan
            .nodes
            .iter()
            .find(|node| node.raft_id == leader);
        let mut run = Run {
            layout,
            workload,
            chain: Chain::from_bytes(&fs::read(layout.genesis())?)?,
            leader: leader.context("the leader is no member")?.ports.offices,
            pids: cluster
                .ids()
                .into_iter()
                .filter_map(|id| cluster.pid(id))
                .collect(),
            figures: Figures::new(),
        };
        run.stream(authors.key(0)).await?;
        run.read(authors.key(0)).await?;
        run.put_lists(measured).await?;
        run.put_singly(authors.key(1)).await?;
        Ok(run.figures)
    };
    let figures = figures.await;
    cluster.stop_all().await?;
    figures
}

impl Run<'_> {
    /// The canonical bytes of the transactions that write these values, `writes` in each.
    fn sign(
        &self,
        key: &SigningKey,
        values: &[Bytes],
        version: u64,
        writes: usize,
    ) -> anyhow::Result<Vec<Bytes>> {
        let author = Hash(key.verifying_key().to_bytes());
        let not_after = SystemTime::now().duration_since(UNIX_EPOCH)? + LIFETIME;
        let sign = |draft: Draft| {
            let draft = Draft {
                not_after_ms: not_after.as_millis() as u64,
                ..draft
            };
            canonical::encode(&entry::compose(&self.chain.id, draft, key, &[]))
        };
        let put = |(name, value): (&String, &Bytes)| Put {
            name: name.clone(),
            value: value.clone(),
            is_public: true,
            if_version: None,
        };
        let puts = Vec::from_iter(self.workload.names.iter().zip(values).map(put));
        let writer = Writer::new(self.chain.id, author, key);
        let transaction = |puts: &[Put]| {
            let prepared = puts.iter().map(|put| writer.prepare(put, version));
            Ok(sign(kv::transaction(prepared.collect::<Result<_, _>>()?)))
        };
        puts.chunks(writes).map(transaction).collect()
    }

    async fn stream(&mut self, key: &SigningKey) -> anyhow::Result<()> {
        let count = self.workload.names.len();
        for (round, version, values) in self.workload.rounds() {
            let signed = self.sign(key, values, version, WRITES)?;
            let write = async {
                let entries_a_second = entries::stream(self.leader, &signed, 1).await?;
                Ok(entries_a_second * count as f64 / signed.len() as f64)
            };
            measure(
                &mut self.figures,
                &format!("{round} names"),
                &self.pids,
                count,
                write,
            )
            .await?;
        }
        Ok(())
    }

    /// Puts a list of new names, and then a list that changes each of them.
    async fn put_lists(&mut self, programs: &Programs) -> anyhow::Result<()> {
        let cairn = Cairn::offline(programs, self.layout)
            .online(&[self.leader.to_string()], &self.chain.id.to_string());
        let count = self.workload.names.len();
        let file = self.layout.root().join("list.csv");
        for (round, version, values) in self.workload.rounds() {
            let mut list = b"name,value,if_version\n".to_vec();
            let last_cell = format!(",{}\n", version - 1);
            for (name, value) in self.workload.names.iter().zip(values) {
                list.extend([name.as_bytes(), b",", value, last_cell.as_bytes()].concat());
            }
            fs::write(&file, list)?;
            let key = self.layout.key("organiser");
            let write = async {
                let response = cairn
                    .timed(args![
                        "kv", "put", "--public", "--from", &file, "--key", key
                    ])
                    .await?;
                Field(&response.value, "recorded").is(count)?;
                Ok(count as f64 / response.took.as_secs_f64())
            };
            measure(
                &mut self.figures,
                &format!("kv put --from, {round} names"),
                &self.pids,
                count,
                write,
            )
            .await?;
        }
        Ok(())
    }

    fn system(&self, path: &'static str, messages: Arc<Messages>) -> System {
        System {
            at: self.leader,
            path,
            pids: self.pids.clone(),
            leader: 0,
            apart: false,
            messages,
        }
    }

    /// Adds the median latency of one call at a time, and the nodes' processor time for each of many calls.
    async fn add_singles(&mut self, what: &str, system: System) -> anyhow::Result<()> {
        cpu::time_when_idle(&self.pids).await;
        let latency = median_latency(&system.call(1, 1, SINGLES_TIME).await)?;
        let before = cpu::time_when_idle(&self.pids).await;
        let calls = system.append_singly(SINGLES_TIME).await?.answered();
        let used = cpu::time_when_idle(&self.pids).await - before;
        self.figures
            .push((format!("{what}, ms"), latency.as_secs_f64() * 1e3));
        self.figures.push((
            format!("{what}, µs of the nodes"),
            used.as_secs_f64() * 1e6 / calls as f64,
        ));
        Ok(())
    }

    async fn read(&mut self, key: &SigningKey) -> anyhow::Result<()> {
        let rng = Rng::new(0);
        let names = &self.workload.names;
        let request = |_| {
            let request = v1::GetValueRequest {
                author: Bytes::copy_from_slice(key.verifying_key().as_bytes()),
                name: names[rng.below(names.len() as u64) as usize].clone(),
                min_tree_size: 0,
                local: false,
            };
            Bytes::from(request.encode_to_vec())
        };
        let requests = Messages::new((0..names.len()).map(request).collect());
        self.add_singles(
            "a read of one value",
            self.system("/cairn.v1.KvService/GetValue", requests),
        )
        .await
    }

    async fn put_singly(&mut self, key: &SigningKey) -> anyhow::Result<()> {
        let values = &self.workload.values[0];
        let mut signed = Vec::new();
        // A short list of names needs further versions, because an entry that is sent again is not recorded again.
        for version in 1..=SINGLES.div_ceil(values.len()) as u64 {
            signed.extend(self.sign(key, &values[..values.len().min(SINGLES)], version, 1)?);
        }
        let request = |entry| v1::SubmitEntryRequest {
            entry,
            wait_for: v1::WaitFor::Committed.into(),
        };
        let requests = signed
            .into_iter()
            .map(|entry| request(entry).encode_to_vec().into());
        let system = self.system(
            "/cairn.v1.LedgerService/SubmitEntry",
            Messages::new(requests.collect()),
        );
        self.add_singles("a single put", system).await
    }
}
