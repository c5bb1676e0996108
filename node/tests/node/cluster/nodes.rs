//! The members' processes: how they start and end, what they log and what they use.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Instant;

use rustix::process::Signal;

use super::{Cluster, TIMEOUT, eventually};

/// The log message of a node that installed a snapshot.
pub const INSTALLED: &str = "a snapshot of the state was installed";
/// The log message of a node that purged its Raft log.
const PURGED: &str = "the Raft log is purged below the older snapshot";

/// Prints the ends of all logs if the test has failed.
impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            for id in [self.nodes.ids(), self.nodes.replica_ids()].concat() {
                let log = self.nodes.log(id);
                let end = &log[log.floor_char_boundary(log.len().saturating_sub(6_000))..];
                eprintln!("--- end of the log of node {id}\n{end}");
            }
        }
    }
}

impl Cluster {
    /// Starts a node and waits until it serves.
    pub async fn start(&mut self, id: u8) {
        self.nodes.start(id.into()).await.unwrap();
    }

    /// Starts the nodes that do not run.
    pub async fn start_all(&mut self) {
        self.nodes.start_all().await.unwrap();
    }

    /// Starts all nodes, forms the cluster and waits for the first certificate.
    pub async fn form(&mut self) {
        self.start_all().await;
        self.nodes.form().await.unwrap();
        self.caught_up(2, 0).await;
    }

    pub async fn leader(&self) -> u8 {
        self.nodes.leader().await.unwrap().try_into().unwrap()
    }

    /// kill -9.
    pub fn kill(&mut self, id: u8) {
        self.nodes.kill(id.into()).unwrap();
    }

    /// SIGHUP, as from a terminal that is closed.
    pub fn hang_up(&self, id: u8) {
        self.nodes.signal(id.into(), Signal::HUP).unwrap();
    }

    /// SIGTERM, after which the node must exit with code 0.
    pub async fn stop(&mut self, id: u8) {
        let code = self.nodes.stop(id.into()).await.unwrap();
        assert_eq!(code, Some(0), "{}", self.log(id));
    }

    /// Runs `cairn-node <command>` for a member; its exit code, and all that it printed.
    pub async fn run(&self, command: &str, id: u8, args: &[&str]) -> (Option<i32>, String) {
        let output = self.nodes.run(id.into(), command, args).await.unwrap();
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        (output.status.code(), text)
    }

    /// Runs a command that must succeed; all that it printed.
    pub async fn run_ok(&self, command: &str, id: u8, args: &[&str]) -> String {
        self.nodes.run_ok(id.into(), command, args).await.unwrap()
    }

    pub fn log(&self, id: u8) -> String {
        self.nodes.log(id.into())
    }

    pub async fn wait_for_log(&self, id: u8, text: &str) {
        eventually(async || match self.log(id).contains(text) {
            true => Ok(()),
            false => Err(format!("node {id} does not log \"{text}\"")),
        })
        .await;
    }

    /// Records documents, numbered from `first`, until no other node has the log that the stopped node
    /// `away` needs: that is more than two snapshots. Returns the next free number.
    pub async fn write_until_purged(&self, writer: u8, away: u8, first: u32) -> u32 {
        let began = Instant::now();
        let mut number = first;
        while (1..=4).any(|id| id != away && self.log(id).matches(PURGED).count() < 2) {
            assert!(began.elapsed() < 2 * TIMEOUT, "nothing is purged");
            self.certified_at(writer, self.evidence(number)).await;
            number += 1;
        }
        number
    }

    fn pid(&self, id: u8) -> u32 {
        self.nodes.pid(id.into()).unwrap()
    }

    /// Processor time of a node's threads of this name, in ticks.
    pub fn busy(&self, id: u8, thread: &str) -> u64 {
        let threads = fs::read_dir(format!("/proc/{}/task", self.pid(id))).unwrap();
        let ticks = threads.filter_map(|found| {
            let stat = fs::read_to_string(found.unwrap().path().join("stat")).ok()?;
            // Fields are counted after the name in brackets; utime and stime are the 12th and the 13th.
            let (_, fields) = stat.split_once(&format!("({thread}) "))?;
            let times = fields.split(' ').skip(11).take(2);
            Some(times.map(|ticks| ticks.parse::<u64>().unwrap()).sum())
        });
        let sum = ticks.reduce(|sum: u64, ticks| sum + ticks);
        sum.unwrap_or_else(|| panic!("no thread {thread}"))
    }

    /// Resident memory of a node, in bytes.
    pub fn memory(&self, id: u8) -> u64 {
        cairn_testnet::resident_memory(self.pid(id)).unwrap()
    }

    /// What Prometheus would scrape.
    pub fn metrics(&self, id: u8) -> String {
        let mut socket = TcpStream::connect(self.ports(id).metrics).unwrap();
        socket.write_all(b"GET /metrics HTTP/1.1\r\n\r\n").unwrap();
        let mut text = String::new();
        socket.read_to_string(&mut text).unwrap();
        assert!(
            text.starts_with("HTTP/1.1 200 OK") && text.ends_with("# EOF\n"),
            "{text}"
        );
        text
    }
}
