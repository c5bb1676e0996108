//! What a step of the benchmark costs a node, and its row in the table.

use std::time::Instant;

use crate::bench::cpu;
use crate::harness::cluster::Cluster;
use crate::harness::layout::bytes_below;
use crate::harness::metrics;
use crate::steps::thousands;

/// Milliseconds of processor time, bytes written, and [`metrics::ROCKSDB`].
type Counts = [u64; 5];

/// A step that has begun.
pub(super) struct Step {
    nodes: Vec<u64>,
    began: Instant,
    before: Counts,
}

/// The mean of the nodes. Memory and disk are those of the largest.
pub(super) struct Usage {
    pub(super) seconds: f64,
    pub(super) cpu_seconds: f64,
    counts: Counts,
    peak_mib: u64,
    disk_bytes: u64,
}

impl Step {
    /// Begins a step of these nodes. They need not run yet.
    pub(super) async fn begin(cluster: &Cluster, nodes: &[u64]) -> anyhow::Result<Step> {
        Ok(Step {
            before: counts(cluster, nodes).await?,
            nodes: nodes.to_vec(),
            began: Instant::now(),
        })
    }

    pub(super) async fn usage(self, cluster: &Cluster) -> anyhow::Result<Usage> {
        let seconds = self.began.elapsed().as_secs_f64();
        let after = counts(cluster, &self.nodes).await?;
        let mean = |at: usize| after[at].saturating_sub(self.before[at]) / self.nodes.len() as u64;
        let pids = self.nodes.iter().filter_map(|id| cluster.pid(*id));
        let folders = self.nodes.iter().map(|id| cluster.layout().node_data(*id));
        Ok(Usage {
            seconds,
            cpu_seconds: mean(0) as f64 / 1e3,
            counts: std::array::from_fn(mean),
            peak_mib: pids.flat_map(cpu::peak_memory_mib).max().unwrap_or(0),
            disk_bytes: folders
                .map(|folder| bytes_below(&folder))
                .max()
                .unwrap_or(0),
        })
    }

    /// Ends the step, and prints its row.
    pub(super) async fn end(
        self,
        cluster: &Cluster,
        name: &str,
        remark: &str,
    ) -> anyhow::Result<Usage> {
        let usage = self.usage(cluster).await?;
        usage.print(name, remark);
        Ok(usage)
    }
}

impl Usage {
    pub(super) fn print(&self, name: &str, remark: &str) {
        let [_, written, reads, flushed, compacted] = self.counts;
        let [disk, written, flushed, compacted] = [self.disk_bytes, written, flushed, compacted]
            .map(|bytes| thousands(bytes / 1_000_000));
        let [seconds, cpu] = [self.seconds, self.cpu_seconds].map(|time| format!("{time:.1}"));
        let (peak, reads) = (thousands(self.peak_mib), thousands(reads));
        print_row(
            name,
            [
                &seconds, &cpu, &peak, &disk, &written, &flushed, &compacted, &reads,
            ],
            remark,
        );
    }
}

pub(super) async fn print_header(cluster: &Cluster) -> anyhow::Result<()> {
    let first = cluster.plan.nodes[0].ports.metrics;
    let [budget] = metrics::read(first, ["cairn_memory_budget_bytes"]).await?;
    println!(
        "\nFigures are for one node, whose budget is {} MiB. The peak is that since its start.\n\
         The last four columns do not depend on the machine: MB written to all files, and MB and reads of the \
         state's RocksDB, which only members count.\n",
        budget >> 20
    );
    print_row(
        "",
        [
            "seconds",
            "processor",
            "peak MiB",
            "disk MB",
            "written",
            "flushed",
            "compacted",
            "reads",
        ],
        "",
    );
    Ok(())
}

/// Prints the row of a command, of which only the time and the memory are known.
pub(super) fn print_command(name: &str, seconds: f64, peak_mib: Option<u64>) {
    let peak = peak_mib.map(thousands).unwrap_or_default();
    print_row(
        name,
        [&format!("{seconds:.3}"), "", &peak, "", "", "", "", ""],
        "",
    );
}

/// Prints the number of the first node's tables, and the sizes of its databases.
pub(super) fn print_tables(cluster: &Cluster) -> anyhow::Result<()> {
    let data = cluster.layout().node_data(cluster.plan.nodes[0].raft_id);
    let paths = std::fs::read_dir(data.join("ledger/0"))?
        .flatten()
        .map(|file| file.path());
    let tables = paths.filter(|path| path.extension().is_some_and(|ending| ending == "sst"));
    let sizes: Vec<u64> = tables
        .flat_map(|path| path.metadata())
        .map(|found| found.len())
        .collect();
    let small = sizes.iter().filter(|bytes| **bytes < 1 << 20).count();
    let [state, raft, index] = [
        sizes.iter().sum(),
        bytes_below(&data.join("raft")),
        bytes_below(&data.join("index")),
    ]
    .map(|bytes| thousands(bytes / 1_000_000));
    println!(
        "the state has {state} MB in {} tables, {small} of them below 1 MiB; the Raft log {raft} MB; the index {index} MB",
        sizes.len()
    );
    Ok(())
}

fn print_row(name: &str, cells: [&str; 8], remark: &str) {
    let cells = cells.map(|cell| format!("{cell:>10}")).concat();
    println!("{name:<28}{cells}  {remark}");
}

/// The sums of the nodes that run.
async fn counts(cluster: &Cluster, nodes: &[u64]) -> anyhow::Result<Counts> {
    let mut sums = Counts::default();
    for (id, pid) in nodes.iter().filter_map(|id| Some((*id, cluster.pid(*id)?))) {
        let of_process = [
            cpu::time_of(pid).as_millis() as u64,
            cpu::written_bytes(pid),
        ];
        let of_state = match cluster.plan.nodes.iter().find(|node| node.raft_id == id) {
            Some(member) => metrics::read(member.ports.metrics, metrics::ROCKSDB).await?,
            None => [0; 3],
        };
        for (sum, count) in sums.iter_mut().zip(of_process.into_iter().chain(of_state)) {
            *sum += count;
        }
    }
    Ok(sums)
}
