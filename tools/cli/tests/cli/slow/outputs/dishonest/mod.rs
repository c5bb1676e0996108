//! Every RPC through a dishonest node that is listed first, beside two honest ones.
//!
//! A job must have the result that it has with honest nodes, or fail without claiming anything, and must not blame
//! an honest node. Each RPC returns each kind of false data, and each job gets false data in each RPC that it uses.
//! With `CAIRN_TEST_FULL=1`, all combinations run.

mod reading;
mod rows;
mod writing;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::Mutex;
use std::thread;

use super::without_durations;
use crate::command::cairn;
use crate::fake::{Dishonest, Lie, Node};

/// The RPCs that no job here uses, and why.
const NOT_WALKED: &[(&str, &str)] = &[
    (
        "BatchGetOwnBodies",
        "these nodes show restricted values without it: see kv/readers.rs",
    ),
    ("BatchGetVersions", "clients ask BatchGetValues instead"),
    (
        "GetConsistencyReceipt",
        "clients build the same proof from GetConsistencyProof",
    ),
    (
        "GetLeaderStatus",
        "it has no proof, and the status reports each node's response: see status.rs",
    ),
    (
        "GetLottery",
        "clients ask for the same proof with GetMapProof",
    ),
    (
        "GetLotteryRecord",
        "clients assemble the same record from entries and proofs",
    ),
    ("GetPastValue", "no job here asks for the past: see kv/"),
    (
        "GetStatus",
        "clients ask for the same proof with GetMapProof",
    ),
    (
        "ListAuthorEntries",
        "it needs edition 11, and the proof is verified as a file",
    ),
    (
        "ListNames",
        "a listing says how many indexes have responded: see kv/names.rs",
    ),
    (
        "ListPublicNames",
        "a listing that uses it says that it may be incomplete",
    ),
    (
        "StreamState",
        "it is asked only after an erasure: see monitor/",
    ),
    (
        "StreamMap",
        "only replicas ask it: see node/src/replica/tests/dishonest.rs",
    ),
];
/// Most of the time is spent waiting for nodes that stall.
const THREADS: usize = 6;

/// Does a job, with a lie in one RPC if there is one. Also returns the RPCs that the first node was asked.
type Run<'a> = dyn Fn(Option<(&str, Lie)>) -> (Outcome, BTreeSet<String>) + Sync + 'a;

/// Something that a user does.
struct Job<'a> {
    name: String,
    run: Box<Run<'a>>,
}

#[derive(Debug, Default)]
struct Outcome {
    /// What the user is told, and what the job leaves behind.
    result: String,
    /// Whether the job failed with an error that says nothing about the ledger.
    claims_nothing: bool,
    /// Whether an error is the result.
    has_failed: bool,
    stderr: String,
}

/// Three nodes of one ledger.
struct Cluster {
    first: Dishonest,
    others: [Node; 2],
    timeout: &'static str,
}

impl Cluster {
    fn start(honest: &Node, lie: Option<(&str, Lie)>) -> Cluster {
        let takes_time = lie.is_some_and(|(_, lie)| lie.takes_time());
        Cluster {
            first: Dishonest::start(honest, lie),
            others: [2, 3].map(|member| honest.beside(member, |routes| routes)),
            timeout: if takes_time { "3" } else { "60" },
        }
    }

    fn urls(&self) -> [&str; 3] {
        [
            &self.first.node.url,
            &self.others[0].url,
            &self.others[1].url,
        ]
    }

    /// Runs a command in a folder that has the ledger's `genesis.bin`.
    fn run(&self, folder: &Path, arguments: &[&str]) -> Outcome {
        let mut cairn = cairn(arguments);
        cairn
            .env("CAIRN_NODE", self.urls().join(","))
            .env("CAIRN_GENESIS", "genesis.bin");
        cairn
            .args(["--quiet", "--timeout", self.timeout])
            .current_dir(folder);
        let output = cairn.env("TZ", "CST-8").output().unwrap();
        let [stdout, stderr] =
            [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
        let [first, second, third] = self.urls();
        let stdout = [first, second, third]
            .iter()
            .fold(stdout, |text, url| text.replace(url, "<node>"));
        let lines: Vec<String> = stdout.lines().map(without_durations).collect();
        let code = output.status.code();
        Outcome {
            result: format!("{}\nexit code {code:?}", lines.join("\n")),
            claims_nothing: stdout.is_empty() && matches!(code, Some(1 | 10 | 11)),
            has_failed: code != Some(0),
            stderr: stderr
                .replace(first, "<dishonest>")
                .replace(second, "<honest>")
                .replace(third, "<honest>"),
        }
    }
}

/// The RPCs for clients. Those of operators go to their own node.
fn all_rpcs() -> BTreeSet<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../proto/cairn/v1");
    let files = fs::read_dir(folder)
        .unwrap()
        .map(|file| file.unwrap().path());
    let files = files.filter(|path| !path.ends_with("admin_service.proto"));
    let text: String = files
        .map(|path| fs::read_to_string(path).unwrap())
        .collect();
    let rpcs = text
        .lines()
        .filter_map(|line| line.strip_prefix("  rpc ")?.split('(').next());
    rpcs.map(str::to_owned).collect()
}

fn is_full() -> bool {
    std::env::var_os("CAIRN_TEST_FULL").is_some()
}

fn in_parallel<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let (next, done) = (Mutex::new(items.iter().enumerate()), Mutex::new(Vec::new()));
    let take = || next.lock().unwrap().next();
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                while let Some((at, item)) = take() {
                    let result = work(item);
                    done.lock().unwrap().push((at, result));
                }
            });
        }
    });
    let mut done = done.into_inner().unwrap();
    done.sort_by_key(|(at, _)| *at);
    done.into_iter().map(|(_, result)| result).collect()
}

/// Runs the jobs with lies, and returns the RPCs that they use.
fn walk(jobs: &[Job<'_>]) -> BTreeSet<String> {
    let honest = in_parallel(jobs, |job| (job.run)(None));
    let used: BTreeSet<String> = honest.iter().flat_map(|(_, rpcs)| rpcs.clone()).collect();
    let mut cases = Vec::new();
    for rpc in &used {
        let users = Vec::from_iter((0..jobs.len()).filter(|at| honest[*at].1.contains(rpc)));
        let lies = Lie::all(rpc);
        if is_full() {
            cases.extend(
                users
                    .iter()
                    .flat_map(|at| lies.iter().map(move |lie| (*at, rpc, *lie))),
            );
        } else {
            // Every job begins with this one, in the same code.
            let count = if rpc == "GetGenesis" { 0 } else { users.len() };
            let pairs = users.iter().cycle().zip(lies.iter().cycle());
            cases.extend(
                pairs
                    .take(count.max(lies.len()))
                    .map(|(at, lie)| (*at, rpc, *lie)),
            );
        }
    }
    let wrong = in_parallel(&cases, |(at, rpc, lie)| {
        let ((outcome, _), expected) = ((jobs[*at].run)(Some((rpc, *lie))), &honest[*at].0);
        // A busy machine can make honest nodes miss a short timeout, and an absence cannot outweigh a false proof.
        let may_fail = lie.takes_time() || expected.has_failed;
        // "Pending" is the word of one node: see docs/reference/clients.md#dishonest-nodes.
        let is_pending = matches!(lie, Lie::Claim(_))
            && outcome.result
                == expected
                    .result
                    .replace("state   unknown", "state   pending");
        let is_right =
            outcome.result == expected.result || is_pending || (may_fail && outcome.claims_nothing);
        let blames = outcome.stderr.contains("the response of <honest>");
        let (name, Outcome { result, stderr, .. }) = (&jobs[*at].name, &outcome);
        (!is_right || blames).then(|| {
            let differs = |(one, other): &(&str, &str)| one != other;
            let difference = result.lines().zip(expected.result.lines()).find(differs);
            format!("{name}, with {lie:?} in {rpc}: {difference:?}\n{stderr}")
        })
    });
    let wrong: Vec<String> = wrong.into_iter().flatten().collect();
    assert!(
        wrong.is_empty(),
        "{} of {} cases:\n{}",
        wrong.len(),
        cases.len(),
        wrong.join("\n")
    );
    used
}

#[test]
fn every_reading_command_reaches_the_true_result_beside_a_dishonest_node() {
    let recorded = reading::Recorded::new();
    let mut left = all_rpcs();
    for rpc in walk(&recorded.jobs()) {
        left.remove(&rpc);
    }
    left.retain(|rpc| !writing::RPCS.contains(&rpc.as_str()));
    let listed: BTreeSet<String> = NOT_WALKED
        .iter()
        .map(|(rpc, _)| (*rpc).to_owned())
        .collect();
    assert_eq!(left, listed, "add a job that uses the new RPC");
}

#[test]
fn every_way_of_writing_reaches_the_true_result_beside_a_dishonest_node() {
    let used = walk(&writing::jobs());
    assert!(
        writing::RPCS.iter().all(|rpc| used.contains(*rpc)),
        "{used:?}"
    );
}
