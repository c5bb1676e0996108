//! A folder with institutions, as in docs/setup.md: folder `n` belongs to the one that is "Member n".

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use cairn_testnet::{PortBlock, Ports, TestFolder};
use serde_json::Value;

use crate::printed;

const ROLES: [&str; 4] = ["notary", "institute", "government", "government"];

/// One of the programs, without the settings of whoever runs the tests.
pub fn program(name: &str) -> Command {
    let mut command =
        Command::new(Path::new(env!("CARGO_BIN_EXE_cairn-testnet")).with_file_name(name));
    command.env_clear().stdin(Stdio::null());
    command
}

/// Repeats `attempt` until its text contains `expected`.
#[track_caller]
pub fn until(expected: &str, mut attempt: impl FnMut() -> String) -> String {
    let began = Instant::now();
    loop {
        let text = attempt();
        if text.contains(expected) {
            return text;
        }
        assert!(
            began.elapsed() < Duration::from_secs(90),
            "no \"{expected}\" in:\n{text}"
        );
        std::thread::sleep(Duration::from_millis(200));
    }
}

pub struct Site {
    nodes: BTreeMap<usize, Child>,
    folder: TestFolder,
    ports: PortBlock,
    documents: u32,
}

impl Site {
    pub fn new() -> Site {
        Site {
            nodes: BTreeMap::new(),
            folder: TestFolder::new().unwrap(),
            ports: PortBlock::for_test(9).unwrap(),
            documents: 0,
        }
    }

    /// A ledger of `count` members, which runs. Their offices are its granters.
    pub fn with_members(count: usize) -> Site {
        Site::with_plan(count, "")
    }

    /// The same, with `more` at the end of the plan.
    pub fn with_plan(count: usize, more: &str) -> Site {
        let mut site = Site::new();
        (1..=count).for_each(|n| site.init(n, ""));
        let cards: String = (1..=count)
            .map(|n| format!(" --card {n}/member.card"))
            .collect();
        let first = site.ok(&format!("genesis new --name Trial --out first.bin{cards}"));
        assert!(first.contains("nobody can ever"), "{first}");
        fs::write(site.path("plan.toml"), format!("name = 'Trial'\n{more}")).unwrap();
        let second = site.ok(&format!(
            "genesis new --plan plan.toml --office-granters --out genesis.bin{cards}"
        ));
        assert!(!second.contains("no granters"), "{second}");
        for n in 1..=count {
            fs::copy(
                site.path("genesis.bin"),
                site.path(&format!("{n}/node/genesis.bin")),
            )
            .unwrap();
            site.start(n);
        }
        // The node that forms the cluster usually leads it, and tests remove this one.
        until("is formed", || site.node(3, "init --wait 30"));
        site.record();
        site
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn ports(&self, n: usize) -> Ports {
        self.ports.nodes[n - 1]
    }

    pub fn init(&self, n: usize, more: &str) {
        let (role, Ports { peers, grpc, .. }) = (ROLES[(n - 1) % 4], self.ports(n));
        self.ok(&format!(
            "member init --institution Member-{n} --role {role} --address {peers} --grpc {grpc} --data data --out {n} {more}"
        ));
    }

    /// Runs `cairn`, which asks the first node that runs. The words of `line` contain no blanks.
    pub fn cairn(&self, line: &str) -> Output {
        let first = self.nodes.keys().next().copied().unwrap_or(1);
        let mut command = program("cairn");
        command.env("CAIRN_NODE", self.ports(first).grpc.to_string());
        if self.path("genesis.bin").exists() {
            command.env("CAIRN_GENESIS", "genesis.bin");
        }
        command
            .args(line.split_whitespace())
            .current_dir(self.path(""))
            .output()
            .unwrap()
    }

    /// What a command printed that must succeed.
    #[track_caller]
    pub fn ok(&self, line: &str) -> String {
        let output = self.cairn(line);
        assert!(
            output.status.success(),
            "cairn {line}: {}",
            printed(&output)
        );
        printed(&output)
    }

    /// Runs a command that changes the members, right after a node has returned. The leader needs up to
    /// a second to count that node as running.
    #[track_caller]
    pub fn ok_after_restart(&self, line: &str) {
        self.ok_after("too few of them would run", line);
    }

    /// Repeats a command while it is refused for this `reason`, and returns what it then printed.
    /// Any other failure could hide a change that was made nevertheless.
    #[track_caller]
    pub fn ok_after(&self, reason: &str, line: &str) -> String {
        until("exit status: 0", || {
            let output = self.cairn(line);
            let text = format!("{}: {}", output.status, printed(&output));
            assert!(
                output.status.success() || text.contains(reason),
                "cairn {line}: {text}"
            );
            text
        })
    }

    /// What a command printed that must fail.
    #[track_caller]
    pub fn refused(&self, line: &str) -> String {
        let output = self.cairn(line);
        assert!(
            !output.status.success(),
            "cairn {line}: {}",
            printed(&output)
        );
        printed(&output)
    }

    /// Members 1 and 2 propose and sign a change. Returns what the second one read.
    pub fn propose(&self, flags: &str) -> String {
        let _ = fs::remove_file(self.path("change.draft"));
        self.ok(&format!(
            "member propose {flags} --key 1/office.key --out change.draft"
        ));
        self.ok("entry sign change.draft --key 2/office.key --yes")
    }

    /// Records and certifies a new document.
    #[track_caller]
    pub fn record(&mut self) {
        self.documents += 1;
        fs::write(self.path("document"), self.documents.to_string()).unwrap();
        self.ok("evidence record --key 1/office.key --file document --title Document");
    }

    fn node_command(&self, n: usize, line: &str) -> Command {
        let mut command = program("cairn-node");
        command.args(line.split_whitespace()).arg("--config");
        command
            .arg(format!("{n}/node/node.toml"))
            .current_dir(self.path(""));
        command
    }

    /// What a subcommand of `cairn-node` printed.
    pub fn node(&self, n: usize, line: &str) -> String {
        printed(&self.node_command(n, line).output().unwrap())
    }

    pub fn node_succeeds(&self, n: usize, line: &str) -> bool {
        let output = self.node_command(n, line).output().unwrap();
        output.status.success()
    }

    pub fn node_json(&self, n: usize, line: &str) -> Value {
        let output = self
            .node_command(n, &format!("{line} -o json"))
            .output()
            .unwrap();
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", printed(&output)))
    }

    pub fn start(&mut self, n: usize) {
        self.start_with(n, "");
    }

    pub fn start_with(&mut self, n: usize, flags: &str) {
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.path(&format!("{n}/log")));
        let child = self
            .node_command(n, &format!("run {flags}"))
            .stderr(log.unwrap())
            .spawn();
        self.nodes.insert(n, child.unwrap());
    }

    pub fn kill(&mut self, n: usize) {
        let mut child = self.nodes.remove(&n).unwrap();
        child.kill().unwrap();
        child.wait().unwrap();
    }

    pub fn log(&self, n: usize) -> String {
        fs::read_to_string(self.path(&format!("{n}/log"))).unwrap_or_default()
    }

    /// The node's whole answer to `/readyz`; empty if there is none.
    pub fn readiness(&self, n: usize) -> String {
        get(self.ports(n).grpc, "/readyz")
    }
}

/// The whole answer to a request; empty if there is none.
pub fn get(address: SocketAddr, path: &str) -> String {
    let mut answer = String::new();
    if let Ok(mut socket) = TcpStream::connect(address) {
        let request = format!("GET {path} HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n");
        let _ = socket.write_all(request.as_bytes());
        let _ = socket.read_to_string(&mut answer);
    }
    answer
}

impl Drop for Site {
    fn drop(&mut self) {
        for n in self.nodes.keys().copied().collect::<Vec<_>>() {
            self.kill(n);
            if std::thread::panicking() {
                let log = self.log(n);
                let end = &log[log.floor_char_boundary(log.len().saturating_sub(3_000))..];
                eprintln!("--- end of the log of node {n}\n{end}");
            }
        }
    }
}
