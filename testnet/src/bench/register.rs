//! Measures values under names: `cairn kv put` against documents, proofs in a small and in a large register, and its
//! listing in a small and in a large ledger. Past values, prefixes and the author's entries are measured at each size.

use std::fmt::Write as _;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_load::{LoadGenerator, Message};
use cairn_proto::v1;
use prost::Message as _;

use super::load::Load;
use super::reads::{narrow_prefix, now_ms};
use super::usage::{self, Step, Usage};
use super::{cpu, public_names};
use crate::chaos::fill;
use crate::harness::cairn::{Field, args};
use crate::harness::cluster::Cluster;
use crate::scene::Scene;
use crate::steps::thousands;
use crate::workload::client::Client;
use crate::workload::rng::Rng;

/// The names of the small register.
const FEW: u64 = 1_000;
/// The names of one list, and those of the large register that get further versions.
const LIST: u64 = 100_000;
/// The values of a name with a history.
const VERSIONS: [&str; 3] = ["valid", "suspended", "valid"];
/// The commands that read, and their methods.
const READS: [(&str, &str); 2] = [
    ("get", "/cairn.v1.KvService/GetValue"),
    ("history", "/cairn.v1.KvService/ListVersions"),
];
/// How often `get` and `history` are run as commands.
const COMMANDS: u64 = 25;
/// The author of the register, and of the documents.
const AUTHOR: &str = "organiser";

/// Encodes a random request about an author.
type Encoder = Box<dyn Fn(Bytes, &Rng) -> Vec<u8> + Send + Sync>;

/// What `get` or `history` costs.
#[derive(Default)]
struct Cost {
    /// The median time of the command.
    command_seconds: f64,
    /// The mean size of its proof file.
    file_bytes: f64,
    /// The time of a node's processor for one answer.
    node_seconds: f64,
}

struct Register<'a> {
    scene: Scene,
    cluster: &'a mut Cluster,
    /// The load generator needs one.
    code_file: PathBuf,
    client: Client,
    rng: Rng,
    /// How long proofs are asked for.
    time: Duration,
    /// When the first value was about to be written.
    began_ms: u64,
}

pub async fn run(
    mut scene: Scene,
    cluster: &mut Cluster,
    names: u64,
    list_beside: Option<u64>,
    time: Duration,
) -> anyhow::Result<()> {
    let nodes = Vec::from_iter(
        scene
            .plan
            .nodes
            .iter()
            .map(|it| (it.raft_id, it.ports.grpc)),
    );
    let mut register = Register {
        code_file: scene.issue("codes.csv", 1).await?,
        client: Client::new(&scene.layout.genesis(), &scene.layout.key(AUTHOR), &nodes)?,
        rng: Rng::new(0),
        scene,
        cluster,
        time,
        began_ms: now_ms(),
    };
    usage::print_header(register.cluster).await?;
    if let Some(others) = list_beside {
        register.put("the register", 0..names, VERSIONS[0]).await?;
        register.documents(others).await?;
        let small = register.list(names).await?;
        register.searches(names).await?;
        register.documents(9 * others).await?;
        let large = register.list(names).await?;
        register.searches(names).await?;
        println!(
            "\nlisting beside ten times as many other entries: time {:.2}, a node's processor time {:.2}",
            large.seconds / small.seconds,
            large.cpu_seconds / small.cpu_seconds
        );
        return Ok(());
    }
    for value in VERSIONS {
        register.put("a small register", 0..FEW, value).await?;
    }
    let small = register.proofs(0, 1, FEW).await?;
    register.searches(FEW).await?;
    for first in (FEW..names).step_by(LIST as usize) {
        let end = names.min(first + LIST);
        let name = format!("put up to {}", thousands(end));
        register.put(&name, first..end, VERSIONS[0]).await?;
    }

    let count = LIST.min(names - FEW);
    let stride = (names - FEW) / count;
    let (mut documents, mut values) = (Vec::new(), Vec::new());
    for value in &VERSIONS[1..] {
        documents.push(register.documents(count).await?);
        let numbers = (0..count).map(|at| FEW + at * stride);
        values.push(register.put("as many versions", numbers, value).await?);
    }
    let large = register.proofs(FEW, stride, count).await?;
    register.searches(names).await?;
    let ratio = |of: fn(&Usage) -> f64| {
        documents.iter().map(of).sum::<f64>() / values.iter().map(of).sum::<f64>()
    };
    println!(
        "\nput against documents: rate {:.2}, entries for a node's processor time {:.2}",
        ratio(|it| it.seconds),
        ratio(|it| it.cpu_seconds),
    );
    for ((command, _), (small, large)) in READS.iter().zip(small.iter().zip(&large)) {
        println!(
            "{command} against the small register: the command's time {:.2}, its file {:.2}, a node's time {:.2}",
            large.command_seconds / small.command_seconds,
            large.file_bytes / small.file_bytes,
            large.node_seconds / small.node_seconds
        );
    }
    Ok(())
}

fn name(number: u64) -> String {
    format!("licence/{number}")
}

/// The row, the method and the requests of each search. Times are between `began_ms` and now.
fn search_requests(
    author: &Bytes,
    names: u64,
    began_ms: u64,
) -> [(&'static str, &'static str, Message); 3] {
    let elapsed_ms = now_ms().saturating_sub(began_ms).max(1);
    let any_time = move |rng: &Rng| began_ms + rng.below(elapsed_ms);
    let message = |encode: Encoder| -> Message {
        let author = author.clone();
        Arc::new(move |number| encode(author.clone(), &Rng::new(number)).into())
    };
    let past = message(Box::new(move |author, rng| {
        let request = v1::GetPastValueRequest {
            author,
            name: name(rng.below(names)),
            at_ms: any_time(rng),
            ..Default::default()
        };
        request.encode_to_vec()
    }));
    let prefix = message(Box::new(move |author, rng| {
        let request = v1::ListPublicNamesRequest {
            author,
            prefix: narrow_prefix(rng, names),
            ..Default::default()
        };
        request.encode_to_vec()
    }));
    let entries = message(Box::new(move |author, rng| {
        let from_ms = any_time(rng);
        let request = v1::ListAuthorEntriesRequest {
            author,
            from_ms,
            to_ms: from_ms + 1,
            before_page: 0,
        };
        request.encode_to_vec()
    }));
    [
        ("past value", "/cairn.v1.KvService/GetPastValue", past),
        (
            "narrow prefix",
            "/cairn.v1.IndexService/ListPublicNames",
            prefix,
        ),
        (
            "entries of a moment",
            "/cairn.v1.LedgerService/ListAuthorEntries",
            entries,
        ),
    ]
}

impl Register<'_> {
    async fn put(
        &self,
        row: &str,
        numbers: impl Iterator<Item = u64>,
        value: &str,
    ) -> anyhow::Result<Usage> {
        let (mut list, mut count) = ("name,value\n".to_owned(), 0);
        for number in numbers {
            writeln!(list, "{},{value}", name(number))?;
            count += 1;
        }
        let layout = &self.scene.layout;
        let (file, key) = (layout.codes("names.csv"), layout.key(AUTHOR));
        fs::write(&file, list)?;
        let step = Step::begin(self.cluster, &self.cluster.ids()).await?;
        let mut command = args!["kv", "put", "--public", "--from", file, "--key", key];
        command.extend(args!["--overwrite"]);
        let answer = self.scene.cairn.run(command).await?;
        let usage = step.end(self.cluster, row, "").await?;
        Field(&answer, "recorded").is(count)?;
        Ok(usage)
    }

    async fn list(&self, names: u64) -> anyhow::Result<Usage> {
        self.wait_until_idle().await;
        let (author, file) = (
            self.scene.public(AUTHOR).await?,
            self.scene.layout.codes("listed.csv"),
        );
        let step = Step::begin(self.cluster, &self.cluster.ids()).await?;
        let command = args!["kv", "list", "--author", author, "--out", &file];
        self.scene.cairn.run(command).await?;
        let usage = step.end(self.cluster, "list", "").await?;
        let rows = fs::read_to_string(&file)?.lines().count();
        anyhow::ensure!(rows as u64 == names + 1, "the listing has {rows} lines");
        Ok(usage)
    }

    /// All nodes share the processor, so their compactions would count against the one that answers.
    async fn wait_until_idle(&self) {
        for id in self.cluster.ids() {
            cpu::time_when_idle(self.cluster.pid(id).as_slice()).await;
        }
    }

    /// In streams, and without the proofs that `kv put` verifies.
    async fn documents(&self, count: u64) -> anyhow::Result<Usage> {
        let members = self.cluster.ids();
        let step = Step::begin(self.cluster, &members).await?;
        fill(&self.client, &self.rng, &members, count).await?;
        let name = format!("{} documents", thousands(count));
        step.end(self.cluster, &name, "").await
    }

    /// Measures the reads that search the register of so many `names`, or the author's log.
    async fn searches(&mut self, names: u64) -> anyhow::Result<()> {
        self.wait_until_idle().await;
        let author = Bytes::from(hex::decode(self.scene.public(AUTHOR).await?)?);
        let load = Load::for_codes(&self.scene, self.cluster, &self.code_file).await?;
        let node = [load.node.raft_id];
        let step = Step::begin(self.cluster, &node).await?;
        public_names::wait_until_indexed(load.node.ports.grpc, author.clone()).await?;
        step.end(self.cluster, "index public names", "").await?;
        self.wait_until_idle().await;
        for (row, path, message) in search_requests(&author, names, self.began_ms) {
            let readers = LoadGenerator {
                path,
                message,
                ..load.saturating(false)
            };
            let step = Step::begin(self.cluster, &node).await?;
            let rate = load.together(vec![readers], self.time).await?.rate();
            let remark = format!("{} a second", thousands(rate as u64));
            step.end(self.cluster, row, &remark).await?;
        }
        load.unpin()?;
        Ok(())
    }

    /// The costs of [`READS`] for `count` names from `first` on.
    async fn proofs(&mut self, first: u64, stride: u64, count: u64) -> anyhow::Result<[Cost; 2]> {
        self.wait_until_idle().await;
        let author = self.scene.public(AUTHOR).await?;
        let chosen = move |number| name(first + number % count * stride);
        let mut costs = <[Cost; 2]>::default();
        for ((command, _), cost) in READS.into_iter().zip(&mut costs) {
            let (file, mut times) = (self.scene.layout.codes("name.proof"), Vec::new());
            for _ in 0..COMMANDS {
                let name = chosen(self.rng.below(count));
                let command = args!["kv", command, name, "--author", &author, "--out", &file];
                times.push(self.scene.cairn.timed(command).await?.took);
                cost.file_bytes += fs::metadata(&file)?.len() as f64 / COMMANDS as f64;
                fs::remove_file(&file)?;
            }
            times.sort();
            cost.command_seconds = times[times.len() / 2].as_secs_f64();
        }

        let author = Bytes::from(hex::decode(author)?);
        // ListVersionsRequest begins with the same fields.
        let message: Message = Arc::new(move |number| {
            let (author, name) = (author.clone(), chosen(number));
            v1::GetValueRequest {
                author,
                name,
                min_tree_size: 0,
                local: false,
            }
            .encode_to_vec()
            .into()
        });
        let load = Load::for_codes(&self.scene, self.cluster, &self.code_file).await?;
        for ((row, path), cost) in READS.into_iter().zip(&mut costs) {
            let readers = LoadGenerator {
                path,
                message: message.clone(),
                ..load.saturating(false)
            };
            let step = Step::begin(self.cluster, &[load.node.raft_id]).await?;
            let rate = load.together(vec![readers], self.time).await?.rate();
            cost.node_seconds = rate.recip();
            let remark = format!(
                "{} a second; the command takes {:.0} ms, and writes {} bytes",
                thousands(rate as u64),
                cost.command_seconds * 1e3,
                thousands(cost.file_bytes as u64)
            );
            step.end(self.cluster, row, &remark).await?;
        }
        load.unpin()?;
        Ok(costs)
    }
}
