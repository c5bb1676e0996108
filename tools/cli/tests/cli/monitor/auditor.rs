//! An auditor's folder, with the command that follows a ledger into it.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use cairn_proto::v1;
use rusqlite::Connection;
use rusqlite::types::Value as Sql;
use serde_json::Value;
use tempfile::TempDir;

use crate::fake::{Ledger, Node};

/// What has not happened after this time fails its test.
const PATIENCE: Duration = Duration::from_secs(100);
/// The ledgers of tests are years old.
const NEVER_SILENT: &str = "silence = '100000 days'\n";

pub struct Auditor {
    folder: TempDir,
    pub chain_id: String,
}

/// What a run with `--once` did.
pub struct Run {
    pub events: Vec<Value>,
    pub stderr: String,
}

impl Run {
    pub fn types(&self) -> Vec<&str> {
        self.events
            .iter()
            .map(|it| it["type"].as_str().unwrap())
            .collect()
    }

    pub fn all(&self, name: &str) -> Vec<&Value> {
        self.events.iter().filter(|it| it["type"] == name).collect()
    }

    /// The only event of this type.
    pub fn one(&self, name: &str) -> &Value {
        let [event] = self.all(name)[..] else {
            panic!("not one {name}: {:#?}\n{}", self.events, self.stderr);
        };
        event
    }
}

impl Auditor {
    pub fn of(ledger: &Ledger) -> Auditor {
        let auditor = Auditor {
            folder: tempfile::tempdir().unwrap(),
            chain_id: ledger.chain.id.to_string(),
        };
        auditor.configure("");
        auditor
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn configure(&self, text: &str) {
        let silence = if text.contains("silence") {
            ""
        } else {
            NEVER_SILENT
        };
        fs::write(self.path("monitor.toml"), format!("{silence}{text}")).unwrap();
    }

    pub fn command(&self, nodes: &[&str], more: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cairn"));
        command
            .env_clear()
            .env("TZ", "UTC")
            .current_dir(self.folder.path());
        command.args("audit follow --copy copy --config monitor.toml -o json".split(' '));
        command.args(["--node", &nodes.join(","), "--chain-id", &self.chain_id]);
        command.args(more).stdin(Stdio::null());
        command
    }

    /// Runs once with the nodes of only some members, and expects this exit code.
    #[track_caller]
    pub fn once(&self, nodes: &[&str], more: &[&str], code: i32) -> Run {
        self.once_by_default(nodes, &[more, &["--some-members"]].concat(), code)
    }

    /// Like [`Auditor::once`], but the run needs the nodes of all members.
    #[track_caller]
    pub fn once_by_default(&self, nodes: &[&str], more: &[&str], code: i32) -> Run {
        let output = self.command(nodes, more).arg("--once").output().unwrap();
        let [stdout, stderr] =
            [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
        assert_eq!(output.status.code(), Some(code), "{stdout}{stderr}");
        let events = stdout
            .lines()
            .map(|line| serde_json::from_str(line).unwrap());
        Run {
            events: events.collect(),
            stderr,
        }
    }

    pub fn start(&self, nodes: &[&str], more: &[&str]) -> Running {
        self.spawn(&mut self.command(nodes, more))
    }

    pub fn spawn(&self, command: &mut Command) -> Running {
        let stderr = fs::File::create(self.path("stderr")).unwrap();
        let mut child = command
            .stdout(Stdio::piped())
            .stderr(stderr)
            .spawn()
            .unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let (sender, events) = channel();
        std::thread::spawn(move || {
            lines
                .map_while(Result::ok)
                .all(|line| sender.send(line).is_ok())
        });
        Running { child, events }
    }

    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    /// The metrics of the monitor that runs with `--metrics`.
    pub fn metrics(&self) -> String {
        let stderr = self.read("stderr");
        let (_, url) = stderr.split_once("metrics are at http://").unwrap();
        let address = url.split('/').next().unwrap();
        let (mut stream, mut page) = (TcpStream::connect(address).unwrap(), String::new());
        stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").unwrap();
        stream.read_to_string(&mut page).unwrap();
        page
    }

    pub fn db(&self) -> Connection {
        Connection::open(self.path("copy")).unwrap()
    }

    /// The rows of a query, as the program `sqlite3` prints them.
    pub fn query(&self, sql: &str) -> Vec<String> {
        let db = self.db();
        let mut statement = db.prepare(sql).unwrap();
        let columns = statement.column_count();
        let text = |value| match value {
            Sql::Null => String::new(),
            Sql::Integer(number) => number.to_string(),
            Sql::Text(text) => text,
            other => format!("{other:?}"),
        };
        let rows = statement.query_map([], |row| {
            Ok((0..columns)
                .map(|at| text(row.get_unwrap(at)))
                .collect::<Vec<_>>()
                .join("|"))
        });
        rows.unwrap().map(Result::unwrap).collect()
    }

    pub fn height(&self) -> u64 {
        self.query("SELECT height FROM copy")[0].parse().unwrap()
    }
}

/// A monitor, which is killed when this is dropped.
pub struct Running {
    pub child: Child,
    events: Receiver<String>,
}

impl Running {
    /// Waits for the next event of this type.
    pub fn event(&self, name: &str) -> Value {
        loop {
            let line = self.events.recv_timeout(PATIENCE);
            let event: Value = serde_json::from_str(&line.expect(name)).unwrap();
            if event["type"] == name {
                return event;
            }
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[track_caller]
pub fn wait_until(mut holds: impl FnMut() -> bool) {
    let began = Instant::now();
    while !holds() {
        assert!(began.elapsed() < PATIENCE, "it did not happen");
        std::thread::sleep(Duration::from_millis(2));
    }
}

/// Returns a function that gives the node another ledger, or takes it out of service.
pub fn changeable(node: &Node) -> impl Fn(Option<&Ledger>) + use<> {
    let shown = Arc::new(Mutex::new(Some(node.ledger())));
    let shared = shown.clone();
    node.hook(move |backend, request: v1::GetCheckpointRequest| {
        let ledger = shared.lock().unwrap().clone();
        backend.ledger = ledger.ok_or_else(|| tonic::Status::unavailable("out of service"))?;
        backend.get_checkpoint(request)
    });
    move |ledger| *shown.lock().unwrap() = ledger.cloned()
}
