//! The machines: their settings, their processes, and what their nodes say.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};

use anyhow::ensure;
use cairn_proto::v1::GetNodeStatusResponse;

use super::Operator;
use super::institutions::{Member, NodeKeys};
use crate::harness::monitor::Monitor;
use crate::harness::ports::Ports;

/// The whole answer to a request; empty if there is none.
pub fn http_get(address: SocketAddr, path: &str) -> String {
    let mut answer = String::new();
    if let Ok(mut socket) = TcpStream::connect(address) {
        let request = format!("GET {path} HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n");
        let _ = socket.write_all(request.as_bytes());
        let _ = socket.read_to_string(&mut answer);
    }
    answer
}

impl Operator {
    /// Where the node or the replica on a machine listens.
    pub fn ports(&self, machine: u64) -> Ports {
        let node = self
            .cluster
            .plan
            .nodes
            .iter()
            .find(|it| it.raft_id == machine);
        node.map_or_else(|| self.cluster.replica_ports(machine), |it| it.ports)
    }

    /// Whether the member's node runs with what the ledger lists for it.
    pub(crate) fn runs(&self, member: &Member) -> bool {
        self.cluster.pid(member.machine).is_some()
            && self.installed.get(&member.machine) == Some(&member.keys)
    }

    /// The machines of the members that run.
    pub fn running(&self) -> Vec<u64> {
        let running = self.members.iter().filter(|it| self.runs(it));
        running.map(|it| it.machine).collect()
    }

    pub(crate) fn any_running(&self) -> u64 {
        self.any(&self.running())
    }

    /// An empty machine. A node that was left running there is killed.
    pub(crate) fn spare_machine(&mut self) -> u64 {
        let mut spare = self.cluster.ids();
        spare.retain(|machine| self.members.iter().all(|it| it.machine != *machine));
        let machine = self.any(&spare);
        self.wipe(machine);
        machine
    }

    /// Changes the settings on a machine, from the next start on.
    pub fn edit_settings(&self, machine: u64, edit: impl FnOnce(&mut toml::Table)) {
        let path = self.layout.node_config(machine);
        let mut settings = fs::read_to_string(&path)
            .unwrap_or_default()
            .parse()
            .unwrap();
        edit(&mut settings);
        fs::create_dir_all(self.layout.node(machine)).unwrap();
        fs::write(path, settings.to_string()).unwrap();
    }

    /// Stops the node on a machine, and gives it the settings for these `keys`.
    pub(crate) fn install(&mut self, machine: u64, keys: &NodeKeys) {
        self.stop(machine);
        let Ports { peers, grpc, .. } = self.ports(machine);
        let (admin, id) = (self.layout.node_socket(machine), keys.raft_id);
        let (network, cosign) = (self.path(&keys.network), self.path(&keys.cosign));
        // With `joining`, a node also starts with wrong keys.
        let text = format!(
            "genesis = \"../../genesis.bin\"\ndata = \"data\"\nraft_id = {id}\njoining = true\n\
             listen = \"{peers}\"\ngrpc = \"{grpc}\"\nadmin = {admin:?}\n\
             network_key = {network:?}\ncosign_key = {cosign:?}\n"
        );
        self.edit_settings(machine, |settings| {
            settings.remove("peers");
            settings.extend(text.parse::<toml::Table>().unwrap());
        });
        self.installed.insert(machine, keys.clone());
        self.admit_replicas();
    }

    pub(super) fn admit_replicas(&self) {
        if self.admits_replicas {
            self.cluster.serve_replicas().unwrap();
        }
    }

    /// Starts a node, and does not wait for it.
    pub fn start(&mut self, machine: u64) {
        self.start_with(machine, "");
    }

    /// The same, with further `flags`.
    pub fn start_with(&mut self, machine: u64, flags: &str) {
        self.end_if_interrupted();
        self.cluster.spawn_with(machine, flags).unwrap();
    }

    /// Starts a node, and waits until it serves.
    #[track_caller]
    pub fn serve(&mut self, machine: u64) {
        self.end_if_interrupted();
        self.runtime.block_on(self.cluster.start(machine)).unwrap();
    }

    /// Starts a node with these `keys`, which may be a mistake. It may then refuse to start.
    pub(crate) fn start_as(&mut self, machine: u64, keys: &NodeKeys) {
        self.install(machine, keys);
        self.start(machine);
        let ended = self.runtime.block_on(self.cluster.wait_for_start(machine));
        if ended.unwrap().is_some() {
            let log = self.cluster.log_since_start(machine).unwrap();
            assert!(!log.contains("panicked"), "node {machine} panicked:\n{log}");
            eprintln!(
                "      it does not start: {}",
                log.lines().last().unwrap_or("")
            );
        }
    }

    /// Starts each member that does not run with what the ledger lists for it. One without data gets a backup.
    pub(crate) fn start_absent(&mut self) {
        for member in self.members.clone() {
            if !self.runs(&member) {
                self.install(member.machine, &member.keys);
                if !self.layout.node_data(member.machine).exists() {
                    self.restore(member.machine).unwrap();
                }
                self.serve(member.machine);
            }
        }
    }

    /// Stops a node if it runs, and returns its exit code.
    pub fn stop(&mut self, machine: u64) -> Option<i32> {
        self.runtime.block_on(self.cluster.stop(machine)).unwrap()
    }

    /// kill -9.
    #[track_caller]
    pub fn kill(&mut self, machine: u64) {
        self.cluster.kill(machine).unwrap();
    }

    /// Kills the node on a machine if it runs, and deletes its data.
    pub fn wipe(&mut self, machine: u64) {
        if self.cluster.pid(machine).is_some() {
            self.kill(machine);
        }
        let data = self.layout.node_data(machine);
        if data.exists() {
            fs::remove_dir_all(data).unwrap();
        }
    }

    /// Starts a replica that follows these machines, and returns its own.
    pub fn start_replica(&mut self, sources: &[u64]) -> u64 {
        let _context = self.runtime.enter();
        let replica = self.cluster.add_replica(sources).unwrap();
        drop(_context);
        self.serve(replica);
        replica
    }

    /// Starts an auditor's monitor on these machines. It continues the copy of an earlier one.
    pub fn start_monitor(&self, machines: &[u64]) -> Monitor {
        let chain_id = &self.cluster.plan.chain_id;
        Monitor::start(&self.programs, &self.layout, chain_id, machines).unwrap()
    }

    /// All that the node on a machine has logged.
    pub fn log(&self, machine: u64) -> String {
        self.cluster.log(machine)
    }

    /// The node's whole answer to `/readyz`; empty if there is none.
    pub fn readiness(&self, machine: u64) -> String {
        http_get(self.ports(machine).grpc, "/readyz")
    }

    /// Waits until the status of the node on a machine `holds`, and returns it.
    #[track_caller]
    pub(crate) fn status_says(
        &self,
        machine: u64,
        what: &str,
        holds: impl Fn(&GetNodeStatusResponse) -> bool,
    ) -> GetNodeStatusResponse {
        self.eventually(self.within, async || {
            let status = self.cluster.admin(machine)?.status().await?;
            ensure!(
                holds(&status),
                "node {machine} does not say {what}: {status:?}"
            );
            Ok(status)
        })
    }

    #[track_caller]
    pub(crate) fn status(&self, machine: u64) -> GetNodeStatusResponse {
        self.status_says(machine, "anything", |_| true)
    }
}
