//! Measures a ledger with the health codes of a city, with the ordinary commands.
//!
//! Of more than three members, the last one starts at the end, with an empty folder.

use std::cell::Cell;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use serde_json::Value;

use super::cpu;
use super::load::Load;
use super::replica::{CATCH_UP, certified_height};
use super::usage::{self, Step, Usage};
use crate::harness::cairn::{Field, args};
use crate::harness::cluster::Cluster;
use crate::harness::genesis::REGION;
use crate::scene::health_codes::Order;
use crate::scene::{Scene, code_files};
use crate::steps::thousands;
use crate::workload::rng::Rng;

/// The codes of one command that issues them, and of the largest order.
const MILLION: usize = 1_000_000;
/// The codes of an ordinary order.
const DISTRICT: usize = 100_000;
/// The pause between the documents that are recorded beside large work.
const BETWEEN_DOCUMENTS: Duration = Duration::from_millis(200);

struct City<'a> {
    scene: Scene,
    cluster: &'a mut Cluster,
    /// The members that run.
    members: Vec<u64>,
    issued: usize,
    /// At most a million random ones of the issued codes.
    sample: Vec<String>,
    rng: Rng,
    /// How long status proofs are asked for.
    time: Duration,
}

/// What is compared between the first million and the whole city.
struct Day {
    order_seconds: f64,
    /// Status proofs per second, of a member and of a replica.
    proofs: [f64; 2],
}

pub async fn run(
    scene: Scene,
    cluster: &mut Cluster,
    codes: usize,
    time: Duration,
) -> anyhow::Result<()> {
    let mut members = cluster.ids();
    let late = if members.len() > 3 {
        members.pop()
    } else {
        None
    };
    cluster.serve_replicas()?;
    for id in &members {
        cluster.start(*id).await?;
    }
    cluster.form().await?;
    let station = scene.public("station").await?;
    let rule = format!(
        "entry = \"region-rule\"\nregion = \"{REGION}\"\ncheck_ins = 7\nrelease_from = [\"yellow\"]\n\
         release_to = \"green\"\nstations = [\"{station}\"]\ncheck_in_delay_ms = \"24 hours\"\n"
    );
    scene.granted("rule", &rule).await?;
    let replica = cluster.add_replica(&members)?;
    let mut city = City {
        scene,
        cluster,
        members,
        issued: 0,
        sample: Vec::new(),
        rng: Rng::new(0),
        time,
    };

    usage::print_header(city.cluster).await?;
    let first = city.issue(codes).await?;
    let small = city.day(replica).await?;
    if city.issued < codes {
        city.remove(replica).await?;
        let mut last = first;
        while city.issued < codes {
            last = city.issue(codes).await?;
        }
        let large = city.day(replica).await?;
        println!(
            "\nagainst the first million: processor time for a code {:.2}, time of the order {:.2}, \
             proofs of a member {:.2} and of a replica {:.2}\n",
            last / first,
            large.order_seconds / small.order_seconds,
            large.proofs[0] / small.proofs[0],
            large.proofs[1] / small.proofs[1]
        );
    }
    usage::print_tables(city.cluster)?;
    city.largest_order(replica).await?;
    city.restarts().await?;
    city.backups().await?;
    match late {
        Some(late) => city.join(late).await,
        None => Ok(()),
    }
}

impl City<'_> {
    /// Issues the next million, and returns a node's processor time for each code.
    async fn issue(&mut self, all: usize) -> anyhow::Result<f64> {
        let (count, file) = (
            MILLION.min(all - self.issued),
            self.scene.layout.codes("new.csv"),
        );
        let step = Step::begin(self.cluster, &self.members).await?;
        self.scene
            .cairn
            .run(self.scene.issuing(&file, count))
            .await?;
        let name = format!("issue up to {}", thousands((self.issued + count) as u64));
        let usage = step.end(self.cluster, &name, "").await?;
        // Reservoir sampling.
        for code in code_files::read(&file)? {
            self.issued += 1;
            if self.sample.len() < MILLION {
                self.sample.push(code);
            } else if let Some(old) = self
                .sample
                .get_mut(self.rng.below(self.issued as u64) as usize)
            {
                *old = code;
            }
        }
        fs::remove_file(file)?;
        Ok(usage.cpu_seconds / count as f64)
    }

    /// A new file with at most `count` random codes, in random order, and their number.
    fn choose(&mut self, count: usize) -> anyhow::Result<(PathBuf, usize)> {
        for at in 1..self.sample.len() {
            self.sample.swap(at, self.rng.below(at as u64 + 1) as usize);
        }
        let file = self.scene.layout.codes(&format!("{}.csv", self.rng.next()));
        let count = count.min(self.sample.len());
        code_files::write(&file, &self.sample[..count])?;
        Ok((file, count))
    }

    /// An order, its check-ins, and status proofs. The replica keeps running.
    async fn day(&mut self, replica: u64) -> anyhow::Result<Day> {
        let (file, count) = self.choose(DISTRICT.min(self.issued / 2))?;
        let order = self.order(&file, count).await?;
        let key = self.scene.layout.key("station");
        let command = args![
            "code", "check-in", "--key", key, "--region", REGION, "--from", file
        ];
        let (answer, _) = self.beside_documents("check-in of these", command).await?;
        Field(&answer, "counted").is(count)?;
        let of_member = self.proofs(None).await?;

        let height = certified_height(self.cluster).await?;
        let step = Step::begin(self.cluster, &[replica]).await?;
        self.cluster.spawn(replica)?;
        self.cluster
            .replica_caught_up(replica, height, CATCH_UP)
            .await?;
        step.end(self.cluster, "empty replica, until ready", "")
            .await?;
        Ok(Day {
            order_seconds: order.seconds,
            proofs: [of_member, self.proofs(Some(replica)).await?],
        })
    }

    async fn order(&self, file: &Path, count: usize) -> anyhow::Result<Usage> {
        let name = format!("order of {} codes", thousands(count as u64));
        let command = self.scene.order(&Order::of("yellow", file.to_owned()));
        let (answer, usage) = self.beside_documents(&name, command).await?;
        Field(&answer, "count").is(count)?;
        Ok(usage)
    }

    /// Runs a command, and meanwhile records one document after another, until it is certified.
    async fn beside_documents(
        &self,
        name: &str,
        command: Vec<OsString>,
    ) -> anyhow::Result<(Value, Usage)> {
        let is_done = Cell::new(false);
        let step = Step::begin(self.cluster, &self.members).await?;
        let work = async {
            let answer = self.scene.cairn.run(command).await?;
            is_done.set(true);
            anyhow::Ok((answer, step.usage(self.cluster).await?))
        };
        let documents = async {
            let mut longest = Duration::ZERO;
            while !is_done.get() {
                longest = longest.max(self.document().await?);
                tokio::time::sleep(BETWEEN_DOCUMENTS).await;
            }
            Ok(longest.as_secs_f64())
        };
        let ((answer, usage), longest) = tokio::try_join!(work, documents)?;
        usage.print(name, &format!("a document waited {longest:.1} s"));
        Ok((answer, usage))
    }

    async fn document(&self) -> anyhow::Result<Duration> {
        let document = self
            .scene
            .document("document.txt", &self.rng.next().to_string())?;
        let mut command = self.scene.commands.evidence(&document);
        // The wait is what is measured.
        command.extend(args!["--timeout", "600"]);
        Ok(self.scene.cairn.timed(command).await?.took)
    }

    /// Status proofs per second on one processor, of the leader or a replica.
    async fn proofs(&mut self, replica: Option<u64>) -> anyhow::Result<f64> {
        let (file, _) = self.choose(MILLION)?;
        // All nodes will share the processor, so their compactions would count against the one that answers.
        for id in self.members.iter().chain(&replica) {
            cpu::time_when_idle(self.cluster.pid(*id).as_slice()).await;
        }
        let mut load = Load::for_codes(&self.scene, self.cluster, &file).await?;
        let (mut asked, mut name) = (load.node.raft_id, "status proofs of a member");
        if let Some(replica) = replica {
            let pid = self.cluster.pid(replica).context("the replica ended")?;
            load.cpus[0].pin_process(pid)?;
            load.ask_replica(self.cluster.replica_ports(replica).grpc, pid);
            (asked, name) = (replica, "status proofs of a replica");
        }
        let step = Step::begin(self.cluster, &[asked]).await?;
        let rate = load
            .together(vec![load.saturating(false)], self.time)
            .await?
            .rate();
        step.end(
            self.cluster,
            name,
            &format!("{} a second", thousands(rate as u64)),
        )
        .await?;
        load.unpin()?;
        Ok(rate)
    }

    async fn largest_order(&mut self, replica: u64) -> anyhow::Result<()> {
        let (file, count) = self.choose(MILLION)?;
        let step = Step::begin(self.cluster, &[replica]).await?;
        self.order(&file, count).await?;
        let height = certified_height(self.cluster).await?;
        let status = self
            .cluster
            .replica_caught_up(replica, height, CATCH_UP)
            .await?;
        let remark = format!("{} further copies", status.copies.saturating_sub(1));
        step.end(self.cluster, "the replica follows it", &remark)
            .await?;
        self.remove(replica).await
    }

    async fn remove(&mut self, replica: u64) -> anyhow::Result<()> {
        self.cluster.stop(replica).await?;
        Ok(fs::remove_dir_all(self.scene.layout.node_data(replica))?)
    }

    /// Each restart follows an order, which has changed most of the map's pages.
    async fn restarts(&mut self) -> anyhow::Result<()> {
        let leader = self.cluster.leader().await?;
        let follower = self.members.iter().find(|id| **id != leader);
        let follower = *follower.context("there is no other member")?;
        for (is_killed, name) in [(true, "start after kill -9"), (false, "start after a stop")] {
            let (file, count) = self.choose(DISTRICT.min(self.issued / 2))?;
            self.order(&file, count).await?;
            self.cluster.wait_for_newest().await?;
            let height = certified_height(self.cluster).await?;
            if is_killed {
                self.cluster.kill(follower)?;
            } else {
                let code = self.cluster.stop(follower).await?;
                ensure!(code == Some(0), "node {follower} stopped with {code:?}");
            }
            self.start(follower, height, name).await?;
            self.document().await?;
        }
        Ok(())
    }

    async fn start(&mut self, member: u64, height: u64, name: &str) -> anyhow::Result<()> {
        let step = Step::begin(self.cluster, &[member]).await?;
        self.cluster.spawn(member)?;
        self.cluster
            .node_caught_up_within(member, height, CATCH_UP)
            .await?;
        step.end(self.cluster, name, "").await.map(drop)
    }

    async fn backups(&self) -> anyhow::Result<()> {
        let (member, folder) = (self.members[0], self.scene.layout.root().join("backups"));
        fs::create_dir(&folder)?;
        for name in ["first backup", "second backup"] {
            let step = Step::begin(self.cluster, &[member]).await?;
            self.cluster
                .run_ok(member, "backup", &[Path::new("--to"), &folder])
                .await?;
            step.end(self.cluster, name, "").await?;
            self.document().await?;
        }
        Ok(fs::remove_dir_all(folder)?)
    }

    /// A city's Raft log does not reach back to its beginning, so the member gets a snapshot.
    async fn join(&mut self, late: u64) -> anyhow::Result<()> {
        for member in &self.members {
            self.cluster.run_ok(*member, "compact", &[""; 0]).await?;
        }
        let height = certified_height(self.cluster).await?;
        self.start(late, height, "empty member, until ready").await
    }
}
