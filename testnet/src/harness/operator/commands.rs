//! Types the commands `cairn` and `cairn-node`, and repeats what needs time.
//!
//! A command is one line. A word with blanks stands in single quotes.

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::Value;

use super::Operator;
use crate::harness::shifted_clock::ShiftedClock;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// With these causes, a command does not know whether it has done its work.
const UNKNOWN: [&str; 4] = ["NO_ANSWER", "UNDECIDED", "NOT_CERTIFIED", "NODE_BEHIND"];

/// Why a command has refused a step.
#[derive(Debug)]
pub struct Refusal {
    /// The reason for programs, such as `SIGNER_UNKNOWN`.
    pub cause: String,
    /// The text for people.
    pub message: String,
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
        let has_time = began.elapsed() < Duration::from_secs(90);
        assert!(has_time, "no \"{expected}\" in:\n{text}");
        sleep(2 * POLL_INTERVAL);
    }
}

/// Both of a program's streams. The error comes first: it is what a shortened log must keep.
fn printed(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stderr[..], &output.stdout].concat()).into_owned()
}

/// The last line as JSON. Notes may precede it.
fn last_value(stream: &[u8]) -> Value {
    let text = String::from_utf8_lossy(stream);
    serde_json::from_str(text.lines().next_back().unwrap_or_default()).unwrap_or_default()
}

impl Operator {
    fn program(&self, program: &Path, line: &str) -> Command {
        let mut command = Command::new(program);
        for (index, part) in line.split('\'').enumerate() {
            match index % 2 {
                0 => command.args(part.split_whitespace()),
                _ => command.arg(part),
            };
        }
        let clock = ShiftedClock::inherited();
        command
            .env_clear()
            .envs(clock.iter().flat_map(ShiftedClock::variables));
        command.current_dir(self.layout.root()).stdin(Stdio::null());
        command
    }

    /// Runs a command to its end, and writes it to the log.
    fn execute(&self, mut command: Command, line: &str) -> Output {
        self.end_if_interrupted();
        let (began, output) = (Instant::now(), command.output().unwrap());
        let (took, status, text) = (began.elapsed(), output.status, printed(&output));
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.layout.commands_log());
        writeln!(
            log.unwrap(),
            "$ {line}\n  {status} after {took:.1?}\n{text}"
        )
        .unwrap();
        output
    }

    /// `cairn` with the genesis and the members that run, unless `line` names other nodes.
    pub fn command(&self, line: &str) -> Command {
        let mut machines = self.running();
        machines.truncate(self.asked_nodes);
        if machines.is_empty() {
            // The default address would be somebody else's node.
            machines.push(1);
        }
        let url = |machine: &u64| format!("http://{}", self.ports(*machine).grpc);
        let nodes = Vec::from_iter(machines.iter().map(url));
        let mut command = self.program(&self.programs.cairn, line);
        command.env("CAIRN_NODE", nodes.join(","));
        if self.layout.genesis().exists() {
            command.env("CAIRN_GENESIS", "genesis.bin");
        }
        command
    }

    /// Runs `cairn`.
    pub fn cairn(&self, line: &str) -> Output {
        self.execute(self.command(line), &format!("cairn {line}"))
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

    /// The JSON answer of a command that must succeed.
    #[track_caller]
    pub fn json(&self, line: &str) -> Value {
        match self.attempt(line) {
            Ok(answer) => answer,
            Err(refusal) => panic!("cairn {line}: {refusal:?}"),
        }
    }

    /// Runs a command that may be refused, but only with a cause.
    #[track_caller]
    pub fn attempt(&self, line: &str) -> Result<Value, Refusal> {
        let output = self.cairn(&format!("{line} -o json -q"));
        if output.status.success() {
            return Ok(last_value(&output.stdout));
        }
        let error = &last_value(&output.stderr)["error"];
        let cause = error["cause"].as_str().filter(|it| !UNKNOWN.contains(it));
        let Some((cause, message)) = cause.zip(error["message"].as_str()) else {
            panic!(
                "cairn {line} was neither done nor refused: {}",
                printed(&output)
            );
        };
        self.refusals.set(self.refusals.get() + 1);
        let (cause, message) = (cause.to_owned(), message.to_owned());
        Err(Refusal { cause, message })
    }

    /// Runs a command that must be refused with this `cause`.
    #[track_caller]
    pub fn is_refused_as(&self, cause: &str, line: &str) {
        let done = self.attempt(line);
        let is_refused = done.as_ref().is_err_and(|it| it.cause == cause);
        assert!(
            is_refused,
            "cairn {line} was not refused as {cause}: {done:?}"
        );
    }

    /// `cairn-node` with the settings of a machine.
    pub(crate) fn node_command(&self, machine: u64, line: &str) -> Command {
        let mut command = self.program(&self.programs.node, line);
        command
            .arg("--config")
            .arg(self.layout.node_config(machine));
        command
    }

    fn run_node(&self, machine: u64, line: &str) -> Output {
        let logged = format!("cairn-node {line}  # on machine {machine}");
        self.execute(self.node_command(machine, line), &logged)
    }

    /// What a subcommand of `cairn-node` printed.
    pub fn node(&self, machine: u64, line: &str) -> String {
        printed(&self.run_node(machine, line))
    }

    /// The same, as an error if it has failed.
    pub fn try_node(&self, machine: u64, line: &str) -> Result<String, String> {
        let output = self.run_node(machine, line);
        output
            .status
            .success()
            .then(|| printed(&output))
            .ok_or_else(|| printed(&output))
    }

    /// What a subcommand of `cairn-node` printed that must succeed.
    #[track_caller]
    pub fn node_ok(&self, machine: u64, line: &str) -> String {
        match self.try_node(machine, line) {
            Ok(text) => text,
            Err(text) => panic!(
                "node {machine}: {line}: {text}{}",
                self.cluster.log_tail(machine)
            ),
        }
    }

    /// What a subcommand of `cairn-node` printed that must be refused.
    #[track_caller]
    pub fn node_refuses(&self, machine: u64, line: &str) -> String {
        let output = self.run_node(machine, line);
        let (code, text) = (output.status.code(), printed(&output));
        assert_eq!(
            code,
            Some(1),
            "node {machine} did not refuse {line}: {text}"
        );
        self.refusals.set(self.refusals.get() + 1);
        text
    }

    /// The JSON answer of a subcommand of `cairn-node`, whatever its exit code.
    #[track_caller]
    pub fn node_json(&self, machine: u64, line: &str) -> Value {
        let output = self.run_node(machine, &format!("{line} -o json"));
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", printed(&output)))
    }

    /// Repeats `look` until it returns `Ok`, at most for `limit`.
    #[track_caller]
    pub(crate) fn eventually<T>(
        &self,
        limit: Duration,
        mut look: impl AsyncFnMut() -> anyhow::Result<T>,
    ) -> T {
        let began = Instant::now();
        loop {
            self.end_if_interrupted();
            match self.runtime.block_on(look()) {
                Ok(found) => return found,
                Err(error) if began.elapsed() > limit => panic!("after {limit:?}: {error:#}"),
                Err(_) => sleep(POLL_INTERVAL),
            }
        }
    }
}
