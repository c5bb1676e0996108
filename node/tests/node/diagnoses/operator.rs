//! An operator who asks `doctor`, and types what it prints.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use cairn_node::Cause;
use serde_json::Value;
use tempfile::TempDir;
use tokio::net::UnixDatagram;

use super::NODE;
use crate::fixture::{Cluster, TIMEOUT, eventually};

const PROGRAM: &str = env!("CARGO_BIN_EXE_cairn-node");

pub struct Operator {
    pub cluster: Cluster,
    backups: TempDir,
    documents: u32,
    /// What `doctor` has named last.
    diagnosed: Option<Cause>,
}

/// A node that is killed when this is dropped.
pub struct Started(Child);

impl Drop for Started {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Replaces the content of a file, and returns what restores it.
pub fn overwrite(path: &Path, content: impl AsRef<[u8]>) -> Box<dyn FnOnce()> {
    let (path, before) = (path.to_owned(), fs::read(path).unwrap());
    // In place, so that a node which has the file open sees it.
    let write = |path: &Path, content: &[u8]| {
        let mut file = fs::File::options().write(true).open(path).unwrap();
        std::io::Write::write_all(&mut file, content).unwrap();
        file.set_len(content.len() as u64).unwrap();
    };
    write(&path, content.as_ref());
    Box::new(move || write(&path, &before))
}

impl Operator {
    pub fn new() -> Operator {
        Operator {
            cluster: Cluster::with_threshold(4),
            // A backup on the ledger's own disk does not count.
            backups: tempfile::tempdir_in("/dev/shm").unwrap(),
            documents: 0,
            diagnosed: None,
        }
    }

    pub fn backups(&self) -> &str {
        self.backups.path().to_str().unwrap()
    }

    fn settings(&self, id: u8) -> PathBuf {
        self.cluster.folder(id).join("node.toml")
    }

    pub async fn report(&self, command: &str, id: u8) -> Value {
        let (_, text) = self.cluster.run(command, id, &["-o", "json"]).await;
        serde_json::from_str(text.lines().next().unwrap()).unwrap()
    }

    /// Waits until `doctor` names the cause, and `status` agrees. Returns the next commands.
    pub async fn diagnose(&mut self, id: u8, cause: Cause) -> Vec<String> {
        self.diagnosed = Some(cause);
        let found = eventually(async || {
            let doctor = self.report("doctor", id).await;
            // What is wrong with the machine of the test may come before these, and `status` leaves them out.
            if cause >= Cause::Certificate {
                return check_with(&doctor, cause).ok_or(doctor.to_string());
            }
            let status = self.report("status", id).await;
            let agrees = doctor["cause"] == cause.key() && status["next"] == doctor["next"];
            if agrees && status["cause"] == cause.key() {
                Ok(doctor)
            } else {
                Err(format!("{cause:?}:\n{doctor}\n{status}"))
            }
        });
        serde_json::from_value(found.await["next"].take()).unwrap()
    }

    /// Like [`Self::diagnose`], for a fault that `check` and the start name too, with the same commands.
    pub async fn diagnose_refusal(&mut self, cause: Cause) -> Vec<String> {
        let next = self.diagnose(NODE, cause).await;
        for command in ["doctor", "check", "run"] {
            let (code, text) = self.cluster.run(command, NODE, &[]).await;
            // Without valid settings, only `doctor` and `status` get as far as a diagnosis.
            let has_next = cause == Cause::Settings || next.iter().all(|it| text.contains(it));
            assert!(code == Some(1) && has_next, "{command}: {text}");
        }
        next
    }

    /// Like [`Self::diagnose`], for a fault that only a start finds.
    pub async fn diagnose_failed_start(&mut self, id: u8, cause: Cause) -> Vec<String> {
        let (code, text) = self.cluster.run("run", id, &[]).await;
        let next = self.diagnose(id, cause).await;
        let has_next = next.iter().all(|line| text.contains(line));
        assert!(code == Some(1) && has_next, "{text}");
        next
    }

    /// The start refuses a file with this content, and the operator corrects it as advised.
    pub async fn refused(&mut self, cause: Cause, path: &Path, content: impl AsRef<[u8]>) {
        self.cluster.stop(NODE).await;
        let undo = overwrite(path, content);
        let next = self.diagnose_refusal(cause).await;
        undo();
        self.type_in(NODE, &next).await;
    }

    pub async fn follow(&mut self, id: u8, cause: Cause) {
        let next = self.diagnose(id, cause).await;
        assert!(!next.is_empty());
        self.type_in(id, &next).await;
    }

    /// Runs the commands, after which `doctor` no longer names the cause.
    pub async fn type_in(&mut self, id: u8, commands: &[String]) {
        self.run(id, commands).await;
        let cause = self.diagnosed.unwrap();
        // The other operators have their part in this one.
        if cause == Cause::OtherGenesis {
            return;
        }
        eventually(
            async || match check_with(&self.report("doctor", id).await, cause) {
                Some(check) => Err(check.to_string()),
                None => Ok(()),
            },
        )
        .await;
    }

    /// Runs the commands in a shell. The harness runs the one that starts the node, so that it can end it.
    pub async fn run(&mut self, id: u8, commands: &[String]) {
        self.try_run(id, commands).await.unwrap();
    }

    /// The same, up to the first one that fails.
    pub async fn try_run(&mut self, id: u8, commands: &[String]) -> Result<(), String> {
        let start = format!("cairn-node run --config {}", self.settings(id).display());
        let programs = Path::new(PROGRAM).parent().unwrap().display();
        for line in commands {
            if line.starts_with(&start) {
                self.cluster.try_start(id).await?;
                continue;
            }
            let mut shell = Command::new("timeout");
            shell.arg(TIMEOUT.as_secs().to_string());
            shell.args(["sh", "-c", line]).env_clear();
            shell.env("PATH", format!("{programs}:/usr/bin:/bin"));
            let output = shell.env("BACKUP_TO", self.backups()).output().unwrap();
            let said = String::from_utf8_lossy(&output.stderr);
            if !output.status.success() {
                return Err(format!("{line}: {said}"));
            }
        }
        Ok(())
    }

    /// Starts the node as systemd does, and waits for a notification that begins like this.
    pub async fn start_until_systemd_hears(&self, expected: &str) -> Started {
        let path = self.cluster.folder(NODE).join("notify");
        let _ = fs::remove_file(&path);
        let systemd = UnixDatagram::bind(&path).unwrap();
        let mut node = Command::new(PROGRAM);
        node.args(["run", "--config"]).arg(self.settings(NODE));
        node.env_clear().env("NOTIFY_SOCKET", path);
        let node = Started(node.stderr(Stdio::null()).spawn().unwrap());
        let heard = async {
            let mut message = [0; 4096];
            while !message.starts_with(expected.as_bytes()) {
                systemd.recv(&mut message).await.unwrap();
            }
        };
        tokio::time::timeout(TIMEOUT, heard).await.unwrap();
        node
    }

    pub async fn get_receipt(&mut self) {
        self.documents += 1;
        let entry = self.cluster.evidence(self.documents);
        let status = self.cluster.certified_at(1, entry).await;
        self.cluster.receipt_verifies(1, &status.entry_id).await;
    }
}

/// The check of `doctor` that has this cause.
fn check_with(doctor: &Value, cause: Cause) -> Option<Value> {
    let mut checks = doctor["checks"].as_array().unwrap().iter();
    checks.find(|check| check["cause"] == cause.key()).cloned()
}
