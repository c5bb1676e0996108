//! A city's day: newcomers, an order, check-ins, renewals, and status proofs before and after a restart.
//!
//! Nothing waits for compactions, and each step begins without the nodes' files in the page cache.

use std::cell::Cell;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use tokio::time::{Instant, sleep, timeout_at};

use super::{City, DISTRICT, MILLION};
use crate::bench::cpu;
use crate::bench::load::Load;
use crate::bench::replica::{CATCH_UP, certified_height};
use crate::bench::usage::{Step, print_command};
use crate::harness::cairn::{Field, args};
use crate::harness::genesis::REGION;
use crate::steps::thousands;

/// The codes that are checked in, and that are renewed.
const BUSY_DAY: usize = 500_000;
/// The people whom an office registers at once, and a station checks in.
const BATCH: usize = 1_000;
const MAX_BATCHES: usize = 40;
/// The pause between a station's commands beside the proofs.
const BETWEEN_CHECK_INS: Duration = Duration::from_secs(1);
/// Proofs are asked for so long after a start, or as soon as the nodes are idle.
const AFTER_START: Duration = Duration::from_secs(120);

/// The figures of one day, with their names.
pub(super) struct Day {
    codes: usize,
    figures: Vec<(&'static str, f64)>,
}

/// Prints the days beside each other.
pub(super) fn print(days: &[Day]) {
    let cells = |cell: &dyn Fn(&Day) -> String| {
        String::from_iter(days.iter().map(|day| format!("{:>12}", cell(day))))
    };
    println!(
        "\n{:<44}{}",
        "codes",
        cells(&|day| thousands(day.codes as u64))
    );
    for (row, (name, _)) in days[0].figures.iter().enumerate() {
        let figure = |day: &Day| match day.figures[row].1 {
            rate @ 100.0.. => thousands(rate as u64),
            seconds => format!("{seconds:.1}"),
        };
        println!("{name:<44}{}", cells(&figure));
    }
    println!();
}

impl City<'_> {
    /// The replica keeps running afterwards.
    pub(super) async fn day(&mut self, replica: u64) -> anyhow::Result<Day> {
        let codes = self.issued;
        let newcomers = self.newcomers().await?;
        let (order, beside_order) = self.order(DISTRICT.min(codes / 2)).await?;
        let (check_ins, beside_check_ins) = self.check_ins().await?;
        let renewals = self.renewals().await?;
        let leader = self.cluster.leader().await?;
        let of_member = self.proofs(leader).await?;
        self.start_replica(replica, "empty replica, until ready")
            .await?;
        let of_replica = self.proofs(replica).await?;
        let follower = self.follower().await?;
        self.restart(follower, replica).await?;
        let of_started_member = self.proofs(follower).await?;
        let of_started_replica = self.proofs(replica).await?;
        let figures = vec![
            ("proofs per second of a member", of_member),
            ("the same after a start", of_started_member),
            ("proofs per second of a replica", of_replica),
            ("the same after a start", of_started_replica),
            ("seconds for the newcomers", newcomers),
            ("seconds for the order", order.seconds),
            ("the longest wait of a document meanwhile", beside_order),
            ("seconds for the check-ins", check_ins),
            ("the longest wait of a document meanwhile", beside_check_ins),
            ("seconds for the renewals", renewals),
        ];
        Ok(Day { codes, figures })
    }

    /// Offices register people as they come, so these codes are not near each other in the map.
    async fn newcomers(&mut self) -> anyhow::Result<f64> {
        let batches = MAX_BATCHES.min(self.issued.div_ceil(BATCH));
        self.drop_page_cache()?;
        let step = Step::begin(self.cluster, &self.members).await?;
        for _ in 0..batches {
            self.issue(BATCH).await?;
        }
        let name = format!("{batches} times {} people", thousands(BATCH as u64));
        Ok(step.end(self.cluster, &name, "").await?.seconds)
    }

    fn checking_in(&self, file: PathBuf) -> Vec<OsString> {
        let key = self.scene.layout.key("station");
        args![
            "code", "check-in", "--key", key, "--region", REGION, "--from", file
        ]
    }

    async fn check_ins(&mut self) -> anyhow::Result<(f64, f64)> {
        let (file, count) = self.choose(BUSY_DAY.min(self.issued / 2))?;
        let name = format!("check-ins of {}", thousands(count as u64));
        let (answer, usage, waited) = self.beside_documents(&name, self.checking_in(file)).await?;
        Field(&answer, "codes").is(count)?;
        Ok((usage.seconds, waited))
    }

    async fn renewals(&mut self) -> anyhow::Result<f64> {
        let (file, count) = self.choose(BUSY_DAY.min(self.issued / 2))?;
        let key = self.scene.layout.key("authority");
        let later = self
            .scene
            .layout
            .codes(&format!("later-{}.csv", self.issued));
        let mut command = args!["code", "renew", "--key", key, "--region", REGION];
        command.extend(args![
            "--from",
            file,
            "--valid-days",
            "60",
            "--not-renewed",
            later
        ]);
        let name = format!("renewal of {}", thousands(count as u64));
        Ok(self.beside_documents(&name, command).await?.1.seconds)
    }

    /// Status proofs per second on one processor, of a member or a replica, while a station checks people in.
    async fn proofs(&mut self, asked: u64) -> anyhow::Result<f64> {
        let (file, _) = self.choose(MILLION)?;
        let mut load = Load::for_codes(&self.scene, self.cluster, &file).await?;
        let member = self
            .cluster
            .plan
            .nodes
            .iter()
            .find(|it| it.raft_id == asked);
        let (name, address) = match member {
            Some(member) => ("status proofs of a member", member.ports.grpc),
            None => (
                "status proofs of a replica",
                self.cluster.replica_ports(asked).grpc,
            ),
        };
        let pid = self.cluster.pid(asked).context("the node ended")?;
        load.cpus[0].pin_process(pid)?;
        load.ask_replica(address, pid);
        self.drop_page_cache()?;
        let step = Step::begin(self.cluster, &[asked]).await?;
        let (is_done, mut yellow) = (Cell::new(false), std::mem::take(&mut self.yellow));
        let citizens = async {
            let measured = load.together(vec![load.saturating(false)], self.time).await;
            is_done.set(true);
            measured
        };
        let station = async {
            while !is_done.get() && !yellow.is_empty() {
                let file = self.list(&yellow.split_off(yellow.len().saturating_sub(BATCH)))?;
                self.scene.cairn.run(self.checking_in(file)).await?;
                sleep(BETWEEN_CHECK_INS).await;
            }
            Ok(())
        };
        let rate = tokio::try_join!(citizens, station)?.0.rate();
        self.yellow = yellow;
        let remark = format!("{} a second", thousands(rate as u64));
        step.end(self.cluster, name, &remark).await?;
        load.unpin()?;
        Ok(rate)
    }

    async fn start_replica(&mut self, replica: u64, name: &str) -> anyhow::Result<()> {
        let height = certified_height(self.cluster).await?;
        let step = Step::begin(self.cluster, &[replica]).await?;
        self.cluster.spawn(replica)?;
        self.cluster
            .replica_caught_up(replica, height, CATCH_UP)
            .await?;
        step.end(self.cluster, name, "").await.map(drop)
    }

    /// Restarts both, and waits until the first has run for [`AFTER_START`].
    async fn restart(&mut self, member: u64, replica: u64) -> anyhow::Result<()> {
        let (nodes, began) = ([member, replica], Instant::now());
        for node in nodes {
            let height = certified_height(self.cluster).await?;
            let code = self.cluster.stop(node).await?;
            ensure!(code == Some(0), "node {node} stopped with {code:?}");
            self.drop_page_cache()?;
            match node == replica {
                true => self.start_replica(node, "start of the replica").await?,
                false => self.start(node, height, "start after a stop").await?,
            }
        }
        let pids = Vec::from_iter(nodes.iter().filter_map(|node| self.cluster.pid(*node)));
        let _ = timeout_at(began + AFTER_START, cpu::time_when_idle(&pids)).await;
        print_command("restarts, until idle", began.elapsed().as_secs_f64(), None);
        Ok(())
    }
}
