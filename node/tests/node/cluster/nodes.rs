//! The members' processes: how they start and end, what they log and what they use.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use super::{Cluster, TIMEOUT, index};

/// What a node logs when it took a state from another one,
pub const INSTALLED: &str = "a snapshot of the state was installed";
/// and when others can no longer send it the log from its place on.
pub const PURGED: &str = "the Raft log is purged below the older snapshot";

const EXE: &str = env!("CARGO_BIN_EXE_cairn-node");

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.print_ends_of_logs();
        }
        for node in &mut self.nodes {
            if let Some(mut process) = node.process.take() {
                let _ = process.kill();
                let _ = process.wait();
            }
        }
    }
}

/// A port that was free a moment ago, below those that the system gives to outgoing connections:
/// a killed node has to find its own again.
pub fn free_address() -> SocketAddr {
    /// One that nobody listens on yet is free, and may have been given out a moment ago.
    static GIVEN: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());
    loop {
        let mut random = [0; 2];
        getrandom::fill(&mut random).unwrap();
        let port = 20_000 + u16::from_be_bytes(random) % 10_000;
        if GIVEN.lock().unwrap().insert(port)
            && let Ok(listener) = TcpListener::bind(("127.0.0.1", port))
        {
            return listener.local_addr().unwrap();
        }
    }
}

impl Cluster {
    /// Starts a node and waits for its readiness line.
    pub fn start(&mut self, id: u8) {
        let node = &mut self.nodes[index(id)];
        let log = File::options()
            .create(true)
            .append(true)
            .open(&node.log)
            .unwrap();
        let seen = log.metadata().unwrap().len();
        let process = Command::new(EXE)
            .args(["run", "--config"])
            .arg(&node.config)
            .stderr(log)
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        node.process = Some(process);
        let began = Instant::now();
        loop {
            let text = self.log(id);
            let new = text.get(usize::try_from(seen).unwrap()..).unwrap_or("");
            if new.contains("serving grpc=") {
                return;
            }
            let process = self.nodes[index(id)].process.as_mut().unwrap();
            let ended = process.try_wait().unwrap();
            assert!(ended.is_none() && began.elapsed() < TIMEOUT, "{text}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    pub fn log(&self, id: u8) -> String {
        fs::read_to_string(&self.nodes[index(id)].log).unwrap()
    }

    /// Waits until the node has said `text`.
    pub async fn wait_for_log(&self, id: u8, text: &str) {
        let began = Instant::now();
        while !self.log(id).contains(text) {
            assert!(began.elapsed() < TIMEOUT, "{}", self.log(id));
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// What a failed test leaves to be understood from.
    fn print_ends_of_logs(&self) {
        for (node, number) in self.nodes.iter().zip(1..) {
            let log = fs::read(&node.log).unwrap_or_default();
            let end = &log[log.len().saturating_sub(6_000)..];
            let end = String::from_utf8_lossy(end);
            eprintln!("--- end of the log of member {number}\n{end}");
        }
    }

    /// kill -9.
    pub fn kill(&mut self, id: u8) {
        let mut process = self.nodes[index(id)].process.take().unwrap();
        process.kill().unwrap();
        process.wait().unwrap();
    }

    /// SIGHUP, as from a terminal that is closed.
    pub fn hang_up(&self, id: u8) {
        let process = self.nodes[index(id)].process.as_ref().unwrap();
        let pid = rustix::process::Pid::from_child(process);
        rustix::process::kill_process(pid, rustix::process::Signal::HUP).unwrap();
    }

    /// SIGTERM; the exit code.
    pub fn terminate(&mut self, id: u8) -> Option<i32> {
        let mut process = self.nodes[index(id)].process.take().unwrap();
        let pid = rustix::process::Pid::from_child(&process);
        rustix::process::kill_process(pid, rustix::process::Signal::TERM).unwrap();
        let began = Instant::now();
        while process.try_wait().unwrap().is_none() {
            if began.elapsed() > TIMEOUT {
                process.kill().unwrap();
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        process.wait().unwrap().code()
    }

    /// Processor time of a node's thread of this name, in ticks.
    pub fn busy(&self, id: u8, thread: &str) -> u64 {
        let process = self.nodes[index(id)].process.as_ref().unwrap();
        let mut threads = fs::read_dir(format!("/proc/{}/task", process.id())).unwrap();
        let found = threads.find_map(|found| {
            let found = found.unwrap().path();
            let name = fs::read_to_string(found.join("comm")).ok()?;
            (name.trim() == thread).then_some(found)
        });
        let found = found.unwrap_or_else(|| panic!("no thread {thread}"));
        let stat = fs::read_to_string(found.join("stat")).unwrap();
        // Behind the name in brackets, from the third field on; of these the 12th and the 13th.
        let fields = stat.rsplit_once(") ").unwrap().1.split(' ');
        let times = fields.skip(11).take(2);
        times.map(|ticks| ticks.parse::<u64>().unwrap()).sum()
    }

    /// Resident memory of a node, in bytes.
    pub fn memory(&self, id: u8) -> usize {
        let process = self.nodes[index(id)].process.as_ref().unwrap();
        let status = fs::read_to_string(format!("/proc/{}/status", process.id())).unwrap();
        let line = status.lines().find_map(|l| l.strip_prefix("VmRSS:"));
        let kib = line.unwrap().trim().strip_suffix("kB").unwrap();
        kib.trim().parse::<usize>().unwrap() * 1024
    }

    /// What Prometheus would scrape.
    pub fn metrics(&self, id: u8) -> String {
        let mut socket = std::net::TcpStream::connect(self.nodes[index(id)].metrics).unwrap();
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

/// Runs `cairn-node <command>` for a member and returns its exit code and all that it printed.
pub fn run_to_end(
    cluster: &Cluster,
    command: &str,
    id: u8,
    more: &[&str],
) -> (Option<i32>, String) {
    let output = Command::new(EXE)
        .args([command, "--config"])
        .arg(&cluster.nodes[index(id)].config)
        .args(more)
        .output()
        .unwrap();
    let text = [output.stdout, output.stderr].concat();
    (
        output.status.code(),
        String::from_utf8_lossy(&text).into_owned(),
    )
}
