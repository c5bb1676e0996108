//! Damages files of a stopped node and starts it alone.
//!
//! The node must report why it does not start or answer, or all of its answers must be correct and
//! verifiable. A false answer, a false absence, a panic or a hang is a violation, and the damaged
//! folder is kept.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use tokio::time::sleep;

use super::examine::{Expected, Outcome, examine};
use crate::harness::cluster::Cluster;
use crate::harness::layout::Layout;
use crate::harness::programs::Programs;
use crate::steps::thousands;
use crate::workload::client::Client;
use crate::workload::oracle::{self, Oracle};
use crate::workload::rng::Rng;

/// Entries before the node's files became tables, and after.
const ENTRIES: usize = 30;
const TIMEOUT: Duration = Duration::from_secs(60);
/// A node opens a small ledger in a fraction of this, or hangs.
const START_TIMEOUT: Duration = Duration::from_secs(20);
/// An examination takes a fraction of this, or the node hangs.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// More would say nothing new.
const MAX_VIOLATIONS: u32 = 20;
/// Bytes that are lost together.
const BLOCK: u64 = 512;

/// What happens to a file.
#[derive(Debug, Clone, Copy)]
enum Corruption {
    /// One bit of the byte at this place.
    Flip(u64, u8),
    /// A block of zeros from here.
    Zeros(u64),
    /// Cut to this length.
    Cut(u64),
    Removed,
}

/// Damages files `flips` times; 0: every byte of every file.
pub async fn run(
    cluster: &mut Cluster,
    layout: &Layout,
    programs: &Programs,
    client: &Client,
    rng: &Rng,
    flips: u64,
) -> anyhow::Result<()> {
    let victim = cluster.plan.nodes.first().context("no nodes")?.raft_id;
    let expected = record(cluster, client, rng, victim).await?;
    let subject = Victim::new(layout, programs, client, victim)?;
    let (outcome, _) = subject.trial(&expected).await?;
    ensure!(
        outcome == Outcome::Works,
        "the undamaged node does not work alone: {outcome:?}"
    );

    let files = subject.files()?;
    let bytes: u64 = files.iter().map(|(_, size)| size).sum();
    let began = Instant::now();
    eprintln!("  {} files, {} bytes", files.len(), thousands(bytes));
    let mut seen: BTreeMap<(String, Outcome), u64> = BTreeMap::new();
    let (mut tried, mut violations) = (0_u64, 0);
    let all = if flips == 0 {
        all_corruptions(&files, rng)
    } else {
        Vec::new()
    };
    let mut all = all.into_iter();
    loop {
        let next = match flips {
            0 => all.next(),
            _ => (tried < flips)
                .then(|| random_corruption(&files, rng))
                .flatten(),
        };
        let Some((path, corruption)) = next else {
            break;
        };
        subject.restore()?;
        corruption.apply(&subject.data.join(&path))?;
        let outcome = match subject.trial(&expected).await {
            Ok((outcome, _)) => outcome,
            Err(error) => {
                violations += 1;
                let kept = layout.root().join(format!("violation-{violations}"));
                copy(&subject.data, &kept)?;
                eprintln!("{corruption:?} in {}: {error:#}\n", path.display());
                ensure!(violations < MAX_VIOLATIONS, "too many violations");
                Outcome::Violation
            }
        };
        tried += 1;
        *seen.entry((kind(&path), outcome)).or_default() += 1;
        if tried.is_multiple_of(100) {
            eprintln!("  {} tried", thousands(tried));
        }
    }
    print(&seen);
    println!(
        "{} corruptions in {} files in {:.0} s; violations: {violations}",
        thousands(tried),
        files.len(),
        began.elapsed().as_secs_f64()
    );
    ensure!(violations == 0, "damaged folders are kept as violation-<n>");
    // The files were the reason: the node as it was joins the others again.
    subject.restore()?;
    cluster.start_all().await?;
    let oracle = Oracle::new();
    client.certified(&[victim], rng, &oracle, TIMEOUT).await?;
    Ok(())
}

/// Records entries, some of them in tables and some in write-ahead logs, and stops all nodes.
async fn record(
    cluster: &mut Cluster,
    client: &Client,
    rng: &Rng,
    victim: u64,
) -> anyhow::Result<Expected> {
    let oracle = Oracle::new();
    for _ in 0..2 {
        for _ in 0..ENTRIES {
            client.certified(&[victim], rng, &oracle, TIMEOUT).await?;
        }
        cluster.kill(victim)?;
        cluster.start(victim).await?;
        cluster.caught_up(0).await?;
    }
    for _ in 0..ENTRIES {
        client.certified(&[victim], rng, &oracle, TIMEOUT).await?;
    }
    let acks = oracle.all();
    cluster.caught_up(oracle.height()).await?;
    let mut ledger = client.ledger(victim)?;
    let headers = oracle::check(&mut ledger, &client.chain, &acks).await?;
    cluster.kill(victim)?;
    cluster.stop_all().await?;
    Ok(Expected {
        chain: client.chain.clone(),
        acks,
        headers,
    })
}

/// The node whose files are damaged.
struct Victim<'a> {
    client: &'a Client,
    raft_id: u64,
    program: PathBuf,
    config: PathBuf,
    data: PathBuf,
    intact: PathBuf,
    log: PathBuf,
}

impl Victim<'_> {
    fn new<'a>(
        layout: &Layout,
        programs: &Programs,
        client: &'a Client,
        raft_id: u64,
    ) -> anyhow::Result<Victim<'a>> {
        let subject = Victim {
            client,
            raft_id,
            program: programs.node.clone(),
            config: layout.node_config(raft_id),
            data: layout.node_data(raft_id),
            intact: layout.root().join("whole"),
            log: layout.node(raft_id).join("damaged.log"),
        };
        copy(&subject.data, &subject.intact)?;
        Ok(subject)
    }

    fn restore(&self) -> anyhow::Result<()> {
        fs::remove_dir_all(&self.data)?;
        copy(&self.intact, &self.data)
    }

    /// All files below the data folder that hold anything, with their sizes.
    fn files(&self) -> anyhow::Result<Vec<(PathBuf, u64)>> {
        let mut files = Vec::new();
        let mut folders = vec![self.intact.clone()];
        while let Some(folder) = folders.pop() {
            for entry in fs::read_dir(&folder)? {
                let (path, meta) = entry.and_then(|e| Ok((e.path(), e.metadata()?)))?;
                if meta.is_dir() {
                    folders.push(path);
                } else if meta.len() > 0 {
                    files.push((path.strip_prefix(&self.intact)?.to_owned(), meta.len()));
                }
            }
        }
        files.sort();
        Ok(files)
    }

    /// Starts the node, asks it everything, and ends it.
    async fn trial(&self, expected: &Expected) -> anyhow::Result<(Outcome, Duration)> {
        let began = Instant::now();
        let log = File::create(&self.log)?;
        let child = Command::new(&self.program)
            .args(["run", "--config"])
            .arg(&self.config)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()?;
        let mut child = Ended(child);
        let outcome = self.outcome(&mut child.0, expected).await;
        drop(child);
        let log = fs::read(&self.log)?;
        let log = String::from_utf8_lossy(&log);
        let outcome = outcome.with_context(|| log.clone().into_owned())?;
        ensure!(!log.contains("panicked"), "a panic:\n{log}");
        Ok((outcome, began.elapsed()))
    }

    async fn outcome(&self, child: &mut Child, expected: &Expected) -> anyhow::Result<Outcome> {
        let began = Instant::now();
        loop {
            let log = fs::read(&self.log)?;
            if String::from_utf8_lossy(&log).contains("serving grpc=") {
                break;
            }
            if let Some(status) = child.try_wait()? {
                ensure!(status.code() == Some(1), "it ended with {status}");
                return Ok(Outcome::Rejected);
            }
            ensure!(began.elapsed() < START_TIMEOUT, "it hangs while starting");
            sleep(POLL_INTERVAL).await;
        }
        let mut ledger = self.client.connect(self.raft_id)?;
        let examined = tokio::time::timeout(ANSWER_TIMEOUT, examine(&mut ledger, expected)).await;
        let ended = child.try_wait()?;
        if let Some(status) = ended {
            ensure!(status.code() == Some(1), "it ended with {status}");
            return Ok(Outcome::Stopped);
        }
        let outcome = examined.context("it hangs")??;
        let log = fs::read(&self.log)?;
        let stopped = String::from_utf8_lossy(&log).contains("stopped taking part");
        Ok(if stopped { Outcome::Stopped } else { outcome })
    }
}

/// A process that ends with this.
struct Ended(Child);

impl Drop for Ended {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Copies a folder; of a node that was killed its socket may lie there, which is no file.
pub fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        let kind = entry.file_type()?;
        if kind.is_dir() {
            copy(&entry.path(), &target)?;
        } else if kind.is_file() {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}

impl Corruption {
    fn apply(self, path: &Path) -> anyhow::Result<()> {
        let open = || File::options().read(true).write(true).open(path);
        match self {
            Corruption::Flip(at, bit) => {
                let file = open()?;
                let mut byte = [0];
                file.read_exact_at(&mut byte, at)?;
                file.write_all_at(&[byte[0] ^ (1 << bit)], at)?;
            }
            Corruption::Zeros(at) => {
                let file = open()?;
                let end = file.metadata()?.len().min(at + BLOCK);
                file.write_all_at(&vec![0; usize::try_from(end - at)?], at)?;
            }
            Corruption::Cut(length) => open()?.set_len(length)?,
            Corruption::Removed => fs::remove_file(path)?,
        }
        Ok(())
    }
}

/// A file by chance, half of the time by its size, and what happens to it.
fn random_corruption(files: &[(PathBuf, u64)], rng: &Rng) -> Option<(PathBuf, Corruption)> {
    let total: u64 = files.iter().map(|(_, size)| size).sum();
    let mut at = rng.below(total.max(1));
    let by_size = files.iter().find(|(_, size)| {
        let here = at < *size;
        at = at.saturating_sub(*size);
        here
    });
    let (path, size) = match rng.below(2) {
        0 => by_size?,
        _ => rng.pick(files)?,
    };
    let at = rng.below(*size);
    let corruption = match rng.below(20) {
        0 => Corruption::Removed,
        1 => Corruption::Cut(at),
        2 => Corruption::Zeros(at - at % BLOCK),
        _ => Corruption::Flip(at, rng.below(8) as u8),
    };
    Some((path.clone(), corruption))
}

/// One bit of every byte, and each file once cut and once gone.
fn all_corruptions(files: &[(PathBuf, u64)], rng: &Rng) -> Vec<(PathBuf, Corruption)> {
    let mut all = Vec::new();
    for (path, size) in files {
        all.extend(
            [Corruption::Removed, Corruption::Cut(size / 2)]
                .map(|corruption| (path.clone(), corruption)),
        );
        let flips = (0..*size).map(|at| Corruption::Flip(at, rng.below(8) as u8));
        all.extend(flips.map(|corruption| (path.clone(), corruption)));
    }
    all
}

/// What a file is: its folder, and its name without numbers.
fn kind(path: &Path) -> String {
    let digit = |c: char| c.is_ascii_digit();
    let parts = path.iter().map(|part| part.to_string_lossy());
    let parts: Vec<String> = parts
        .map(|part| part.trim_start_matches(digit).to_owned())
        .map(|part| {
            part.trim_end_matches(digit)
                .trim_end_matches('-')
                .to_owned()
        })
        .filter(|part| !part.is_empty())
        .collect();
    parts.join("/")
}

fn print(seen: &BTreeMap<(String, Outcome), u64>) {
    print!("{:<28}", "");
    for (_, name) in Outcome::ALL {
        print!("{name:>9}");
    }
    println!();
    let mut kinds: Vec<&String> = seen.keys().map(|(kind, _)| kind).collect();
    kinds.dedup();
    for kind in kinds {
        print!("{kind:<28}");
        for (outcome, _) in Outcome::ALL {
            let count = seen.get(&(kind.clone(), outcome)).copied().unwrap_or(0);
            print!("{count:>9}");
        }
        println!();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_one_kind_count_together() {
        assert_eq!(kind(Path::new("raft/000012.sst")), "raft/.sst");
        assert_eq!(
            kind(Path::new("ledger/3/MANIFEST-000004")),
            "ledger/MANIFEST"
        );
        assert_eq!(kind(Path::new("identity")), "identity");
    }
}
