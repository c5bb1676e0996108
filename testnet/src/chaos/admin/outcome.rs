//! What must hold after every step, whatever its commands have reported.

use std::ffi::OsString;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use cairn_ledger::canonical;
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::site::Site;
use crate::harness::cairn::args;

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// A replica is ready with a certificate up to this age.
const REPLICA_AGE: Duration = Duration::from_secs(30);
/// So many of the newest acknowledged entries are looked up after each step, and all at the end.
const NEWEST_ACKS: usize = 20;

/// Repeats `look` until it returns `Ok`, at most for `limit`.
pub(super) async fn eventually<T>(
    limit: Duration,
    mut look: impl AsyncFnMut() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let began = Instant::now();
    loop {
        match look().await {
            Ok(found) => return Ok(found),
            Err(error) if began.elapsed() > limit => bail!("after {limit:?}: {error:#}"),
            Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

impl Site {
    pub(super) fn count_step(&mut self, step: &str) {
        self.steps += 1;
        eprintln!("{:>4}  {step}", self.steps);
    }

    /// Counts a step, and checks its outcome. If too few members run, it starts them.
    pub(super) async fn check(&mut self, step: &str) -> anyhow::Result<()> {
        self.count_step(step);
        let checked = async {
            if !self.can_certify() {
                self.absent_members_are_named().await?;
                self.start_absent().await?;
            }
            let (running, oracle) = (self.running(), &self.oracle);
            let certified = self
                .client
                .certified(&running, &self.entries, oracle, self.within);
            let took = certified.await?;
            ensure!(
                took <= self.within,
                "an entry was certified only after {took:?}"
            );
            self.slowest = self.slowest.max(took);
            self.only_current_nodes_are_ready().await?;
            self.members_see_each_other().await?;
            self.nothing_is_lost().await?;
            self.ended_keys_are_refused().await
        };
        checked
            .await
            .with_context(|| format!("after the step \"{step}\""))
    }

    /// Waits until the status of the node on `machine` satisfies `holds`.
    pub(super) async fn status_says(
        &self,
        machine: u64,
        what: &str,
        holds: impl Fn(&v1::GetNodeStatusResponse) -> bool,
    ) -> anyhow::Result<()> {
        eventually(self.within, async || {
            let status = self.cluster.admin(machine)?.status().await?;
            ensure!(
                holds(&status),
                "node {machine} does not say {what}: {status:?}"
            );
            Ok(())
        })
        .await
    }

    async fn absent_members_are_named(&self) -> anyhow::Result<()> {
        let machine = *self.running().first().context("no member runs")?;
        for member in self.members.iter().filter(|member| !self.runs(member)) {
            let id = member.keys.raft_id;
            let is_named = |status: &v1::GetNodeStatusResponse| {
                let mut peers = status.peers.iter().filter(|peer| peer.raft_id == id);
                peers.any(|peer| !peer.connected || !peer.takes_no_part.is_empty())
            };
            self.status_says(machine, &format!("that {id} is absent"), is_named)
                .await?;
        }
        Ok(())
    }

    async fn members_see_each_other(&self) -> anyhow::Result<()> {
        let running = self.running();
        let sees_all = |status: &v1::GetNodeStatusResponse| {
            let peers = status.peers.iter();
            let well = peers.filter(|peer| peer.connected && peer.takes_no_part.is_empty());
            well.count() + 1 >= running.len()
        };
        for machine in &running {
            self.status_says(*machine, "that the others take part", sees_all)
                .await?;
        }
        Ok(())
    }

    /// Members that run become ready and current. Any other node is current, or not ready.
    async fn only_current_nodes_are_ready(&self) -> anyhow::Result<()> {
        let (height, members) = (self.oracle.height(), self.running());
        let is_current = async |address| {
            let mut ledger = LedgerServiceClient::connect(format!("http://{address}")).await?;
            let answer = ledger.get_checkpoint(v1::GetCheckpointRequest::default());
            let checkpoint = answer.await?.into_inner().checkpoint.unwrap_or_default();
            let has = canonical::decode::<v1::Header>(&checkpoint.header)?.height;
            ensure!(
                has >= height,
                "{address} is ready with block {has} of {height}"
            );
            Ok(())
        };
        for machine in self.cluster.ids() {
            let (address, is_member) = (self.ports(machine).grpc, members.contains(&machine));
            let is_honest = async || match readiness(address).await {
                Ok(()) => is_current(address).await,
                Err(error) if is_member => Err(error.context(format!("node {machine}"))),
                Err(_) => Ok(()),
            };
            eventually(self.within, is_honest).await?;
        }
        for replica in self.cluster.replica_ids() {
            let address = self.cluster.replica_ports(replica).grpc;
            let is_honest = async || match readiness(address).await {
                Ok(()) => is_current(address).await,
                Err(_) => Ok(()),
            };
            eventually(self.within + REPLICA_AGE, is_honest).await?;
        }
        Ok(())
    }

    async fn nothing_is_lost(&self) -> anyhow::Result<()> {
        self.oracle.consistent()?;
        let mut acks = self.oracle.all();
        acks.sort_by_key(|ack| ack.leaf_index);
        let newest = acks.iter().rev().take(NEWEST_ACKS);
        for (ack, machine) in newest.zip(self.running().into_iter().cycle()) {
            let is_there = async || {
                let entry_id = ack.id.to_bytes();
                let mut ledger = self.client.connect(machine)?;
                let answer = ledger.get_entry_status(v1::GetEntryStatusRequest { entry_id });
                let status = answer.await?.into_inner().status.unwrap_or_default();
                let place = (status.height, status.leaf_index);
                ensure!(
                    place == (ack.height, ack.leaf_index),
                    "node {machine} lacks {ack:?}"
                );
                Ok(())
            };
            eventually(self.within, is_there).await?;
        }
        let cairn = self.cairn();
        cairn
            .run(args!["proof", "verify", self.first_receipt()])
            .await?;
        cairn
            .run(args!["evidence", "show", "--file", self.layout.plan()])
            .await?;
        Ok(())
    }

    /// Tries one of the ended office keys in one of its roles, in turn.
    async fn ended_keys_are_refused(&mut self) -> anyhow::Result<()> {
        let turn = self.steps as usize;
        let Some(at) = turn.checked_rem(self.ended_offices.len()) else {
            return Ok(());
        };
        let key = self.ended_offices[at].clone();
        let mut roles = self.roles_of(&key)?;
        let role = roles.swap_remove(turn % roles.len());
        self.is_refused_as_signer(role).await
    }

    pub(super) async fn is_refused_as_signer(
        &mut self,
        command: Vec<OsString>,
    ) -> anyhow::Result<()> {
        match self.attempt(command.clone()).await? {
            Err(refusal) if refusal.cause == "SIGNER_UNKNOWN" => Ok(()),
            other => bail!("an ended key was not refused as such by {command:?}: {other:?}"),
        }
    }

    /// Commands that use a key as an author, as a member's office, and as a granter.
    pub(super) fn roles_of(&mut self, key: &Path) -> anyhow::Result<Vec<Vec<OsString>>> {
        let (form, draft) = (self.new_path("form"), self.new_path("draft"));
        let rule = "entry = \"region-rule\"\nregion = \"lakeside\"\n";
        std::fs::write(&form, format!("{rule}# {}\n", self.steps))?;
        let moved = format!("{}=127.0.0.1:1", self.members[0].keys.raft_id);
        Ok(vec![
            args![
                "evidence", "record", "--key", key, "--file", form, "--title", "Form"
            ],
            args![
                "member", "propose", "--move", moved, "--key", key, "--out", draft
            ],
            args![
                "entry", "draft", form, "--key", key, "--out", draft, "--yes"
            ],
        ])
    }
}

/// `Ok` if the node at `address` answers `/readyz` with 200.
async fn readiness(address: std::net::SocketAddr) -> anyhow::Result<()> {
    let mut socket = TcpStream::connect(address).await?;
    let request = b"GET /readyz HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n";
    socket.write_all(request).await?;
    let mut answer = String::new();
    socket.read_to_string(&mut answer).await?;
    ensure!(answer.starts_with("HTTP/1.1 200"), "not ready: {answer}");
    Ok(())
}
