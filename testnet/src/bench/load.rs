//! Generates load on a node by several groups at once: the public, gates, institutions and the
//! operator.
//!
//! All groups call at the same time from one process and are counted separately. The processor time
//! of nodes and generator is printed, too.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use bytes::Bytes;
use cairn_load::{Echo, GET_STATUS, LEAD, LoadGenerator, Message, Pace, Tally};
use cairn_proto::v1;
use cairn_proto::v1::code_status_service_client::CodeStatusServiceClient;
use prost::Message as _;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};
use tokio_rustls::TlsConnector;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity};

use super::cpu::{self, Cpu};
use crate::harness::cluster::Cluster;
use crate::harness::plan::{NodePlan, append_config};
use crate::scene::Scene;
use crate::scene::code_files;
use crate::workload::client::Client;
use crate::workload::rng::Rng;

/// People wait so long, and gates and offices no longer.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Calls under way at once while a peak is looked for, and over how many connections.
pub const IN_FLIGHT: usize = 256;
const BUSY_CONNECTIONS: usize = 32;
/// Codes that citizens and gates ask for.
const CODES: usize = 10_000;
/// What gates and the operator ask a second.
const GATES: f64 = 100.0;
const OPERATOR: f64 = 10.0;
/// A node has recovered when it answers new connections so often, one after another, as soon as this.
const FAST_ANSWERS: u32 = 5;
const FAST: Duration = Duration::from_millis(100);
/// After this it is not waited for any longer.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);

const GET_NODE_STATUS: &str = "/cairn.v1.AdminService/GetNodeStatus";

/// Which call submits an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SubmitCall {
    /// One entry a call.
    One,
    /// A stream of entries, here of one.
    Stream,
}

/// How citizens reach the node.
#[derive(Debug, Clone, Copy)]
pub struct ConnectionMode {
    pub connections: usize,
    /// A connection for each call.
    pub fresh: bool,
    /// What connections send first.
    pub oldest_first: bool,
}

/// One node, and what is asked of it.
pub struct Load {
    pub node: NodePlan,
    /// Where citizens call: at the node, or at a replica.
    public: SocketAddr,
    /// Where its operator asks.
    socket: PathBuf,
    /// Where the nodes run, and where this process does.
    pub cpus: [Cpu; 2],
    /// The node's process, and those of the others.
    pids: (u32, Vec<u32>),
    status: Message,
    /// The offices' common author, who knows all nodes.
    pub author: Client,
    /// For documents, none of which may be recorded twice.
    pub rng: Rng,
    /// Of an answer to a citizen.
    pub answer_bytes: usize,
    tls: Option<Tls>,
}

/// The TLS settings of the node and of its clients.
struct Tls {
    generators: TlsConnector,
    /// In PEM.
    certificate: String,
    key: String,
}

/// The name that the certificate is for.
const HOST: &str = "localhost";

/// What came of the groups that called at the same time, in their order.
#[derive(Debug)]
pub struct Measured {
    pub tallies: Vec<Tally>,
    pub time: Duration,
    /// When the last call was due.
    pub ended: Instant,
    /// Shares of a processor: the node's, all other nodes', the generator's, and that of whatever else
    /// ran on this machine and may have disturbed them.
    pub busy: [f64; 4],
}

impl Measured {
    /// Answers a second of the first group, the citizens.
    pub fn rate(&self) -> f64 {
        let answers = self.tallies.first().map_or(0, |tally| tally.within);
        answers as f64 / self.time.as_secs_f64()
    }
}

impl Load {
    /// Issues codes, and gives the nodes that run and this process a processor each. The leader is
    /// asked: it has most to do.
    pub async fn prepare(scene: &mut Scene, cluster: &mut Cluster) -> anyhow::Result<Load> {
        let file = scene.issue("codes.csv", CODES).await?;
        Load::for_codes(scene, cluster, &file).await
    }

    /// Like [`Load::prepare`], for the codes in `file`, which are issued already.
    pub async fn for_codes(
        scene: &Scene,
        cluster: &mut Cluster,
        file: &Path,
    ) -> anyhow::Result<Load> {
        cpu::allow_connections()?;
        let mut requests = Vec::new();
        for code in code_files::read(file)? {
            let code = Bytes::from(hex::decode(code)?);
            requests.push(Bytes::from(v1::GetStatusRequest { code }.encode_to_vec()));
        }
        let leader = cluster.leader().await?;
        let node = cluster
            .plan
            .nodes
            .iter()
            .find(|node| node.raft_id == leader);
        let node = node.context("the leader is no member")?.clone();
        let cpus = Cpu::two()?;
        let mut others = Vec::new();
        for other in &cluster.plan.nodes {
            let Some(pid) = cluster.pid(other.raft_id) else {
                continue;
            };
            cpus[0].pin_process(pid)?;
            if other.raft_id != leader {
                others.push(pid);
            }
        }
        cpus[1].pin_this_thread()?;
        let (genesis, key) = (scene.layout.genesis(), scene.layout.key("organiser"));
        let nodes = cluster.plan.nodes.iter();
        let nodes: Vec<_> = nodes.map(|node| (node.raft_id, node.ports.grpc)).collect();
        let first = requests.first().cloned().unwrap_or_default();
        let load = Load {
            socket: cluster.layout().node_socket(leader),
            pids: (cluster.pid(leader).context("the leader ended")?, others),
            cpus,
            author: Client::new(&genesis, &key, &nodes)?,
            rng: Rng::new(0),
            status: Arc::new(move |number| requests[number as usize % requests.len()].clone()),
            answer_bytes: answer_bytes(&node, first, None).await?,
            tls: None,
            public: node.ports.grpc,
            node,
        };
        Ok(load)
    }

    /// Lets the nodes and this thread use both processors again.
    pub fn unpin(self) -> anyhow::Result<()> {
        cpu::share(self.cpus, &[&[self.pids.0], &self.pids.1[..]].concat())
    }

    /// From now on citizens call a replica, which counts as "the node" in processor times.
    pub fn ask_replica(&mut self, address: SocketAddr, pid: u32) {
        self.public = address;
        let member = std::mem::replace(&mut self.pids.0, pid);
        self.pids.1.push(member);
    }

    /// From now on the node speaks TLS with all but its operator.
    pub async fn over_tls(&mut self, cluster: &mut Cluster) -> anyhow::Result<()> {
        let made = rcgen::generate_simple_self_signed(vec![HOST.to_owned()])?;
        let tls = Tls {
            generators: cairn_load::tls()?,
            certificate: made.cert.pem(),
            key: made.key_pair.serialize_pem(),
        };
        let id = self.node.raft_id;
        let folder = cluster.layout().node(id);
        fs::write(folder.join("tls.pem"), &tls.certificate)?;
        fs::write(folder.join("tls.key"), &tls.key)?;
        let settings = "[tls]\ncertificate = \"tls.pem\"\nkey = \"tls.key\"";
        append_config(cluster.layout(), id, settings)?;
        cluster.stop(id).await?;
        cluster.start(id).await?;
        self.pids.0 = cluster.pid(id).context("the node ended")?;
        self.cpus[0].pin_process(self.pids.0)?;
        self.tls = Some(tls);
        Ok(())
    }

    /// What would answer fastest in the node's place: a server on its processor that does nothing, with
    /// answers of so many bytes.
    pub fn echo(&self, bytes: usize) -> anyhow::Result<Echo> {
        let cpu = self.cpus[0];
        let identity = self.tls.as_ref();
        let identity = identity.map(|tls| Identity::from_pem(&tls.certificate, &tls.key));
        let echo = Echo::start(bytes, identity, move || {
            if let Err(error) = cpu.pin_this_thread() {
                eprintln!("the echo runs on any processor: {error:#}");
            }
        });
        Ok(echo?)
    }

    fn connector(&self) -> Option<TlsConnector> {
        self.tls.as_ref().map(|tls| tls.generators.clone())
    }

    /// The node's process.
    pub fn pid(&self) -> u32 {
        self.pids.0
    }

    /// People who look at their codes, `rate` times a second.
    pub fn citizens(&self, rate: f64, mode: ConnectionMode) -> LoadGenerator {
        LoadGenerator {
            address: self.public,
            socket: None,
            path: GET_STATUS,
            message: self.status.clone(),
            network: 1,
            connections: mode.connections,
            pace: Pace::Steady(rate),
            timeout: TIMEOUT,
            retry: true,
            oldest_first: mode.oldest_first,
            fresh: mode.fresh,
            tls: self.connector(),
        }
    }

    /// As many of them as can be answered: [`IN_FLIGHT`] calls under way at any time.
    pub fn saturating(&self, fresh: bool) -> LoadGenerator {
        let connections = if fresh { IN_FLIGHT } else { BUSY_CONNECTIONS };
        let mode = ConnectionMode {
            connections,
            fresh,
            oldest_first: false,
        };
        LoadGenerator {
            pace: Pace::Full(IN_FLIGHT / connections),
            retry: false,
            ..self.citizens(0.0, mode)
        }
    }

    /// Gates, which look at codes too.
    pub fn gates(&self) -> LoadGenerator {
        self.few(2, GATES, GET_STATUS, self.status.clone())
    }

    /// Offices, which record documents.
    pub fn offices(&self, rate: f64, by: SubmitCall) -> LoadGenerator {
        let path = match by {
            SubmitCall::One => "/cairn.v1.LedgerService/SubmitEntry",
            SubmitCall::Stream => "/cairn.v1.LedgerService/SubmitEntries",
        };
        let author = self.author.clone();
        // An entry that was handed in before would be answered from memory.
        let group = self.rng.next();
        let message = move |number: u64| {
            let rng = Rng::new(group ^ number);
            // A stream's messages have the same fields.
            let request = v1::SubmitEntryRequest {
                entry: author.entry_with(&rng, "surge").0.encode_to_vec().into(),
                wait_for: v1::WaitFor::Committed.into(),
            };
            Bytes::from(request.encode_to_vec())
        };
        self.few(3, rate, path, Arc::new(message))
    }

    /// The operator, on a listener of its own.
    pub fn operator(&self) -> LoadGenerator {
        let nothing = Arc::new(|_| Bytes::new());
        LoadGenerator {
            socket: Some(self.socket.clone()),
            tls: None,
            ..self.few(4, OPERATOR, GET_NODE_STATUS, nothing)
        }
    }

    /// Those who call now and then, on a listener that the public cannot reach.
    fn few(&self, network: u8, rate: f64, path: &'static str, message: Message) -> LoadGenerator {
        LoadGenerator {
            address: self.node.ports.offices,
            socket: None,
            path,
            message,
            network,
            connections: 10,
            pace: Pace::Steady(rate),
            timeout: TIMEOUT,
            retry: false,
            oldest_first: false,
            fresh: false,
            tls: self.connector(),
        }
    }

    /// All groups call for `time`.
    pub async fn together(
        &self,
        generators: Vec<LoadGenerator>,
        time: Duration,
    ) -> anyhow::Result<Measured> {
        let mut tallies = vec![Tally::default(); generators.len()];
        let began = Instant::now() + LEAD;
        let mut calling = JoinSet::new();
        for (index, generator) in generators.into_iter().enumerate() {
            calling.spawn(async move { (index, generator.call(began, time).await) });
        }
        sleep_until(began).await;
        let before = self.cpu_times();
        let ended = began + time;
        sleep_until(ended).await;
        let (after, took) = (self.cpu_times(), began.elapsed());
        while let Some(called) = calling.join_next().await {
            let (index, tally) = called?;
            tallies[index] = tally;
        }
        let share = |index: usize| {
            let used = after[index].saturating_sub(before[index]);
            used.as_secs_f64() / took.as_secs_f64()
        };
        Ok(Measured {
            tallies,
            time,
            ended,
            busy: [share(0), share(1), share(2), share(3)],
        })
    }

    fn cpu_times(&self) -> [Duration; 4] {
        let (node, others) = &self.pids;
        let others = others.iter().map(|&pid| cpu::time_of(pid)).sum();
        let node = cpu::time_of(*node);
        let known = node + others + cpu::time_of(std::process::id());
        let unknown = cpu::time_of_all().saturating_sub(known);
        [node, others, cpu::time_of_this_thread(), unknown]
    }

    /// Waits until the node answers new connections as if nothing had been, but not for ever; how long
    /// after `ended` that is.
    pub async fn recovery_time(&self, ended: Instant) -> Duration {
        let mut fast_answers = 0;
        while fast_answers < FAST_ANSWERS && ended.elapsed() < RECOVERY_TIMEOUT {
            let began = Instant::now();
            let answered = answer_bytes(&self.node, (self.status)(0), self.tls.as_ref()).await;
            fast_answers = if answered.is_ok() && began.elapsed() < FAST {
                fast_answers + 1
            } else {
                0
            };
            sleep(FAST / 10).await;
        }
        ended.elapsed()
    }
}

/// Asks one thing over a new connection; the size of the answer.
async fn answer_bytes(node: &NodePlan, request: Bytes, tls: Option<&Tls>) -> anyhow::Result<usize> {
    let at = node.ports.grpc;
    let endpoint = match tls {
        None => Endpoint::from_shared(format!("http://{at}"))?,
        Some(tls) => {
            let trust = ClientTlsConfig::new().domain_name(HOST);
            let trust = trust.ca_certificate(Certificate::from_pem(&tls.certificate));
            Endpoint::from_shared(format!("https://{at}"))?.tls_config(trust)?
        }
    };
    let endpoint = endpoint.connect_timeout(TIMEOUT).timeout(TIMEOUT);
    let mut client = CodeStatusServiceClient::new(endpoint.connect().await?);
    let answer = client.get_status(v1::GetStatusRequest::decode(request)?);
    Ok(answer.await?.into_inner().encoded_len())
}
