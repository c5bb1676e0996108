//! Clients compete for counters, locks and accounts while faults happen. `cairn_history` then judges what the clients
//! were told.
//!
//! - `client`: the loop of one client, with kills and repetitions.
//! - `front_ends`: the CLI, and the libraries behind `driver.py` and `driver.mjs`. `grpc`: a client without a library.
//! - `faults`: kills, pauses and cut links. `governance`: new keys and changes of members.
//! - `register`: what all of them share.

mod client;
mod faults;
mod front_ends;
mod governance;
mod grpc;
mod register;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, ensure};
use cairn_history::{Action, Call, Change, Outcome, Recorder};
use cairn_ledger::chain::Chain;
use cairn_ledger::hash::Hash;
use clap::Args;
use futures::future::try_join_all;

use self::faults::Faults;
use self::front_ends::FrontEnd;
use self::register::Register;
use crate::harness::cluster::Cluster;
use crate::harness::installation;
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;
use crate::workload::client::{Client, read_key};
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// The author whose register the clients use. Its key is replaced, so the other checks need a different author.
const AUTHOR: &str = "shop";
/// With two clients for each front end, every front end also competes with itself.
const CLIENTS_PER_FRONT_END: usize = 2;

/// The options of `--histories`.
#[derive(Debug, Clone, Args)]
#[group(id = "histories_options")]
pub struct Options {
    /// With --histories: also use the Python library. The directory contains the package `cairn`
    #[arg(long, value_name = "DIR", requires = "histories")]
    python: Option<PathBuf>,
    /// With --histories: also use the JavaScript library. The file is the library's `index.js`
    #[arg(long, value_name = "FILE", requires = "histories")]
    javascript: Option<PathBuf>,
}

/// One run on a cluster that has not started yet.
pub struct Run<'a> {
    pub client: &'a Client,
    pub oracle: &'a Oracle,
    pub rng: &'a Rng,
    pub options: &'a Options,
    pub seed: u64,
    pub duration: Duration,
}

impl Run<'_> {
    pub async fn run(&self, cluster: &mut Cluster) -> anyhow::Result<()> {
        let layout = cluster.layout().clone();
        let guest_ports = PortBlock::reserve(1)?;
        let founders = cluster.plan.nodes.iter().map(|node| node.ports.grpc);
        let nodes: Vec<SocketAddr> = founders.chain([guest_ports.nodes[0].grpc]).collect();
        let key = layout.key(AUTHOR);
        let register = Register {
            chain: Chain::from_bytes(&fs::read(layout.genesis())?)?,
            author: Hash(read_key(&key)?.verifying_key().to_bytes()),
            key: RefCell::new(key),
            nodes,
            programs: Programs::find()?,
            folder: layout.root().to_owned(),
            recorder: Recorder::default(),
            began: Instant::now(),
            next_request: Cell::new(0),
            is_over: Cell::new(false),
        };
        let front_ends = self.front_ends()?;
        let mut faults = Faults::start(cluster, &register, guest_ports, self.rng.fork()).await?;

        let mut clients = Vec::new();
        for front_end in &front_ends {
            for number in 1..=CLIENTS_PER_FRONT_END {
                let name = format!("{} {number}", front_end.name());
                clients.push(client::run(&register, front_end, name, self.rng.fork()));
            }
        }
        let storm = async {
            faults.inject_for(self.duration).await?;
            register.is_over.set(true);
            Ok(())
        };
        tokio::try_join!(try_join_all(clients), storm)?;
        println!("{}", faults.counts);

        // This certifies all earlier blocks, and shows that all nodes have the same log.
        super::settle(faults.cluster, self.client, self.oracle, self.rng).await?;
        let log = grpc::read_log(&register).await?;
        let calls = register.recorder.calls();
        let file = layout.root().join("history.txt");
        let mut lines = String::new();
        for call in &calls {
            writeln!(lines, "{call}")?;
        }
        fs::write(&file, lines)?;
        let summary = cairn_history::check(&calls, &log).map_err(|violation| {
            let file = file.display();
            anyhow!("{violation}\nall calls are in {file}\n{}", self.replay())
        })?;
        for front_end in &front_ends {
            report(front_end.name(), &calls).with_context(|| self.replay())?;
        }
        println!("the history is strictly serializable; {summary}");
        Ok(())
    }

    fn front_ends(&self) -> anyhow::Result<Vec<FrontEnd>> {
        let absolute = |path: &PathBuf| {
            fs::canonicalize(path).with_context(|| format!("cannot find {}", path.display()))
        };
        let mut front_ends = vec![FrontEnd::Grpc, FrontEnd::Cli];
        if let Some(folder) = &self.options.python {
            front_ends.push(FrontEnd::Python(absolute(folder)?));
        }
        if let Some(file) = &self.options.javascript {
            front_ends.push(FrontEnd::JavaScript(absolute(file)?));
        }
        Ok(front_ends)
    }

    fn replay(&self) -> String {
        let command = if self.options.python.is_some() || self.options.javascript.is_some() {
            "testnet/histories".to_owned()
        } else {
            installation::commands("testnet/chaos --histories")
        };
        let seconds = self.duration.as_secs();
        format!(
            "to repeat the random choices, but not the timing: {command} {seconds} --seed {}",
            self.seed
        )
    }
}

/// Prints how the calls of a front end have ended. A front end that fails every call breaks no rule of the checker, so
/// this also requires a read and a put that succeeded.
fn report(front_end: &str, calls: &[Call]) -> anyhow::Result<()> {
    let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
    for call in calls {
        if call.client.starts_with(front_end) {
            *counts.entry(label(&call.action)).or_default() += 1;
        }
    }
    let listed = counts
        .iter()
        .map(|(label, count)| format!("{label} {count}"));
    println!("{front_end}: {}", Vec::from_iter(listed).join(", "));
    ensure!(
        counts.contains_key("read") && counts.contains_key("put"),
        "{front_end} needs a read and a put that succeed; run for longer, or on a faster machine"
    );
    Ok(())
}

fn label(action: &Action) -> &str {
    let Action::Write {
        writes, outcome, ..
    } = action
    else {
        return "read";
    };
    let has = |change| writes.iter().any(|write| write.change == change);
    match outcome {
        Outcome::Succeeded(_) if has(Change::Delete) => "deletion",
        Outcome::Succeeded(_) if has(Change::Check) => "condition",
        Outcome::Succeeded(_) if writes.len() == 1 => "put",
        Outcome::Succeeded(_) => "transaction",
        Outcome::Unchanged => "unchanged",
        Outcome::Conflict => "conflict",
        Outcome::Failed(reason) => reason,
        Outcome::Unknown(_) => "unknown",
        Outcome::Killed => "killed",
    }
}
