//! Calls the CLI and the client libraries, and translates their responses into outcomes.
//!
//! A library runs in a *driver*, a process that reads one request and prints one response on each line, in JSON.

use std::fs;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use cairn_history::{Change, Outcome, Seen};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::time::timeout;

use super::grpc::PlainClient;
use super::register::{Endpoints, Register, Request, urls};
use crate::harness::cairn::{Field, args};
use crate::harness::process;

/// The exit codes of the CLI that this client tells apart.
const EXIT_USAGE: i32 = 2;
const EXIT_ABSENT: i32 = 3;
const EXIT_UNKNOWN: i32 = 13;
const EXIT_PANIC: i32 = 101;
/// A client that takes this long hangs. The longest timeout of a session is far shorter.
const HANGS_AFTER: Duration = Duration::from_secs(120);

/// A way to call the ledger.
pub(super) enum FrontEnd {
    Grpc,
    Cli,
    /// With the directory that contains the package.
    Python(PathBuf),
    /// With the library's module.
    JavaScript(PathBuf),
}

impl FrontEnd {
    pub(super) fn name(&self) -> &'static str {
        match self {
            FrontEnd::Grpc => "gRPC",
            FrontEnd::Cli => "CLI",
            FrontEnd::Python(_) => "Python",
            FrontEnd::JavaScript(_) => "JavaScript",
        }
    }

    /// How many names one call reads from the same state.
    pub(super) fn names_per_read(&self) -> usize {
        match self {
            FrontEnd::Grpc => usize::MAX,
            _ => 1,
        }
    }

    pub(super) fn has_idempotency_keys(&self) -> bool {
        !matches!(self, FrontEnd::Grpc)
    }
}

/// A client's connection to the ledger. Dropping the session, or a call of the CLI, kills the process.
pub(super) enum Session {
    Grpc(Box<PlainClient>),
    Cli(Endpoints),
    Library(Driver),
}

impl Session {
    pub(super) async fn open(
        front_end: &FrontEnd,
        register: &Register,
        endpoints: Endpoints,
    ) -> anyhow::Result<Session> {
        let mut command;
        match front_end {
            FrontEnd::Grpc => {
                let client = PlainClient::new(register, &endpoints)?;
                return Ok(Session::Grpc(Box::new(client)));
            }
            FrontEnd::Cli => return Ok(Session::Cli(endpoints)),
            FrontEnd::Python(folder) => {
                command = process::command("python3");
                command.env("PYTHONPATH", folder);
                command.args(["-c", include_str!("driver.py")]);
            }
            FrontEnd::JavaScript(module) => {
                command = process::command("node");
                command.env("LIBRARY", module);
                command.args(["--input-type=module", "-e", include_str!("driver.mjs")]);
            }
        }
        let mut driver = Driver::spawn(command, &register.folder)?;
        let settings = json!({
            "nodes": urls(&endpoints.nodes),
            "chain_id": register.chain.id.to_string(),
            "author": register.author.to_string(),
            "timeout": endpoints.timeout.as_secs(),
        });
        // The response shows that the library is loaded, so that a kill interrupts a call and not the start.
        driver.call(&settings).await?;
        Ok(Session::Library(driver))
    }

    /// `None`: the read has failed.
    pub(super) async fn read(
        &mut self,
        register: &Register,
        names: &[String],
    ) -> anyhow::Result<Option<Vec<Seen>>> {
        let name = &names[0];
        let found = match self {
            Session::Grpc(client) => return client.read(register, names).await,
            Session::Cli(endpoints) => {
                let get = args!["kv", "get", name, "--author", register.author.to_string()];
                let exit = run_cli(register, endpoints, get).await?;
                let state = exit.output["state"].as_str();
                let is_absent =
                    exit.code == EXIT_ABSENT && matches!(state, Some("absent" | "deleted"));
                (exit.code == 0 || is_absent).then_some(exit.output)
            }
            Session::Library(driver) => {
                let response = driver.call(&json!({ "get": name })).await?;
                response.get("cause").is_none().then_some(response)
            }
        };
        let Some(found) = found else { return Ok(None) };
        Ok(Some(vec![Seen {
            name: name.clone(),
            version: Field(&found, "version").number()?,
            value: found["text"].as_str().map(str::to_owned),
        }]))
    }

    pub(super) async fn write(
        &mut self,
        register: &Register,
        request: &Request,
    ) -> anyhow::Result<Outcome> {
        let key = register.key.borrow().clone();
        match self {
            Session::Grpc(client) => client.write(register, request, &key).await,
            Session::Cli(endpoints) => write_with_cli(register, endpoints, request, &key).await,
            Session::Library(driver) => {
                let writes = request.changes().map(|write| {
                    json!({ "name": write.name, "value": write.change.value(), "if_version": write.if_version })
                });
                let conditions = request
                    .conditions()
                    .map(|(name, version)| json!({ "name": name, "version": version }));
                let put = json!({
                    "writes": Vec::from_iter(writes),
                    "require": Vec::from_iter(conditions),
                    "key": key,
                    "idempotency_key": request.idempotency_key,
                });
                let response = driver.call(&put).await?;
                if response.get("entry_ids").is_some() {
                    unknown(&response)
                } else if response.get("cause").is_some() {
                    failed(&response)
                } else {
                    succeeded(request, &response)
                }
            }
        }
    }
}

fn succeeded(request: &Request, written: &Value) -> anyhow::Result<Outcome> {
    // A write with an expected version always claims its entry, whatever `is_new` says.
    if request.writes[0].if_version.is_none() && written["is_new"] == false {
        return Ok(Outcome::Unchanged);
    }
    Ok(Outcome::Succeeded(Field(written, "entry_id").text()?))
}

fn failed(error: &Value) -> anyhow::Result<Outcome> {
    let cause = Field(error, "cause").text()?;
    Ok(match cause.as_str() {
        "VERSION_CONFLICT" => Outcome::Conflict,
        // The checker then requires a state in which the name has no value.
        "NAME_ABSENT" => Outcome::Unchanged,
        _ => Outcome::Failed(cause),
    })
}

fn unknown(error: &Value) -> anyhow::Result<Outcome> {
    let ids = serde_json::from_value(error["entry_ids"].clone());
    let ids = ids.with_context(|| format!("an unknown outcome has no entry ids: {error}"))?;
    Ok(Outcome::Unknown(ids))
}

async fn write_with_cli(
    register: &Register,
    endpoints: &Endpoints,
    request: &Request,
    key: &Path,
) -> anyhow::Result<Outcome> {
    let mut put = if request.writes[0].change == Change::Delete {
        args!["kv", "delete", "--key", key]
    } else {
        args!["kv", "put", "--public", "--key", key]
    };
    for (name, version) in request.conditions() {
        put.extend(args!["--require", format!("{name}={version}")]);
    }
    if let Some(idempotency_key) = &request.idempotency_key {
        put.extend(args!["--idempotency-key", idempotency_key]);
    }
    let changes = Vec::from_iter(request.changes());
    if let [write] = changes[..] {
        put.extend(args![write.name]);
        put.extend(write.change.value().map(Into::into));
        if let Some(version) = write.if_version {
            put.extend(args!["--if-version", version.to_string()]);
        }
    } else {
        let mut list = "name,value,if_version\n".to_owned();
        for write in changes {
            let value = write
                .change
                .value()
                .context("a list cannot delete a name")?;
            let version = write.if_version.unwrap_or_default();
            list += &format!("{},{value},{version}\n", write.name);
        }
        let file = register.folder.join(format!("{}.csv", request.number));
        fs::write(&file, list)?;
        put.extend(args!["--atomic", "--from", file]);
    }
    let exit = run_cli(register, endpoints, put).await?;
    match exit.code {
        0 if request.writes.len() == 1 => succeeded(request, &exit.output),
        0 => succeeded(request, &exit.output["values"][0]),
        EXIT_UNKNOWN => unknown(&exit.error),
        _ => failed(&exit.error),
    }
}

/// How a command has ended.
struct Exit {
    code: i32,
    output: Value,
    error: Value,
}

async fn run_cli(
    register: &Register,
    endpoints: &Endpoints,
    args: Vec<std::ffi::OsString>,
) -> anyhow::Result<Exit> {
    let mut command = Command::new(&register.programs.cairn);
    command
        .args(&args)
        .args(["--node", &urls(&endpoints.nodes).join(",")])
        .args(["--chain-id", &register.chain.id.to_string()])
        .args(["--timeout", &endpoints.timeout.as_secs().to_string()])
        .args(["-o", "json", "-q"])
        .current_dir(&register.folder)
        .env_clear()
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let output = timeout(HANGS_AFTER, process::output(command)).await;
    let output = output.with_context(|| format!("cairn {args:?} hangs"))??;
    let stderr = String::from_utf8_lossy(&output.stderr);
    let code = match output.status.code() {
        None | Some(EXIT_USAGE | EXIT_PANIC) => {
            bail!("cairn {args:?} has ended with {}: {stderr}", output.status)
        }
        Some(code) => code,
    };
    // Notes may precede an error.
    let last_line = stderr.lines().next_back().unwrap_or_default();
    let mut last_line: Value = serde_json::from_str(last_line).unwrap_or_default();
    Ok(Exit {
        code,
        output: serde_json::from_slice(&output.stdout).unwrap_or_default(),
        error: last_line["error"].take(),
    })
}

/// The process that runs a library. It prints its own errors to this program's stderr.
pub(super) struct Driver {
    child: Child,
    socket: BufReader<UnixStream>,
}

impl Driver {
    fn spawn(mut command: Command, folder: &Path) -> anyhow::Result<Driver> {
        let (ours, theirs) = std::os::unix::net::UnixStream::pair()?;
        ours.set_nonblocking(true)?;
        let socket = BufReader::new(UnixStream::from_std(ours)?);
        command
            .current_dir(folder)
            .stdin(OwnedFd::from(theirs.try_clone()?))
            .stdout(OwnedFd::from(theirs));
        let child = command.spawn();
        let child = child.with_context(|| format!("cannot run {:?}", command.get_program()))?;
        Ok(Driver { child, socket })
    }

    async fn call(&mut self, request: &Value) -> anyhow::Result<Value> {
        let line = format!("{request}\n");
        self.socket.write_all(line.as_bytes()).await?;
        let mut response = String::new();
        let read = timeout(HANGS_AFTER, self.socket.read_line(&mut response)).await;
        let length = read.with_context(|| format!("a library hangs in {request}"))??;
        ensure!(length > 0, "a library's process has ended in {request}");
        Ok(serde_json::from_str(&response)?)
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        // An error only says that the process has ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
