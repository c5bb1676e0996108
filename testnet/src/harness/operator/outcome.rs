//! What must hold after every step, whatever its commands have reported, and writes during steps.

use std::fs;
use std::time::Duration;

use anyhow::ensure;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use tokio::task::JoinSet;

use super::Operator;
use crate::workload::client::Client;
use crate::workload::oracle;

/// A replica is ready with a certificate up to this age.
const REPLICA_AGE: Duration = Duration::from_secs(30);
/// So many of the newest acknowledged entries are looked up after each step, and all when the writers stop.
const NEWEST_ACKS: usize = 20;
/// More would only take the processor from the commands.
const WRITERS: u32 = 2;

impl Operator {
    /// The author that writes during steps.
    pub(crate) fn client(&self) -> &Client {
        self.client.get_or_init(|| {
            let _context = self.runtime.enter();
            let nodes = Vec::from_iter(
                self.cluster
                    .plan
                    .nodes
                    .iter()
                    .map(|it| (it.raft_id, it.ports.grpc)),
            );
            Client::new(
                &self.layout.genesis(),
                &self.layout.key("organiser"),
                &nodes,
            )
            .unwrap()
        })
    }

    /// Records the plan, and keeps its receipt for all later checks.
    pub(crate) fn record_first(&mut self) {
        let office = &self.members[0].office;
        let recorded = self.json(&format!(
            "evidence record --key {office} --file plan.toml --title Plan --receipt first.proof"
        ));
        self.first_entry = recorded["entry_id"].as_str().unwrap().to_owned();
    }

    /// Records and certifies a new text in the file `document`, and returns the entry's id.
    #[track_caller]
    pub fn record(&self) -> String {
        fs::write(self.path("document"), self.new_name("text")).unwrap();
        let office = &self.members[0].office;
        let recorded = self.json(&format!(
            "evidence record --key {office} --file document --title Document"
        ));
        recorded["entry_id"].as_str().unwrap().to_owned()
    }

    /// Takes `steps` under writes, and then compares all nodes with what was acknowledged. Returns how many entries.
    /// A writer rests for up to `max_pause_ms` after each.
    pub fn under_writes(&mut self, max_pause_ms: u64, steps: impl FnOnce(&mut Operator)) -> usize {
        let mut writers = JoinSet::new();
        for _ in 0..WRITERS {
            let (client, oracle) = (self.client().clone(), self.oracle.clone());
            writers.spawn_on(
                client.write(self.entries.fork(), oracle, max_pause_ms),
                &self.runtime,
            );
        }
        steps(self);
        self.start_absent();
        let ended = writers.try_join_next();
        assert!(ended.is_none(), "a writer ended: {ended:?}");
        self.runtime.block_on(writers.shutdown());
        self.check("the writers stop");

        let (client, acks, mut headers) = (self.client(), self.oracle.all(), Vec::new());
        for machine in self.running() {
            let mut ledger = client.ledger(machine).unwrap();
            let checked = self
                .runtime
                .block_on(oracle::check(&mut ledger, &client.chain, &acks));
            headers.push((
                machine,
                checked.unwrap_or_else(|error| panic!("node {machine}: {error:#}")),
            ));
        }
        oracle::same_headers(&headers).unwrap();
        acks.len()
    }

    pub(crate) fn count_step(&mut self, step: &str) {
        self.steps += 1;
        eprintln!("{:>4}  {step}", self.steps);
    }

    /// Prints a step, and checks its outcome. If too few members run, it starts them.
    pub fn check(&mut self, step: &str) {
        self.count_step(step);
        if !self.can_certify() {
            self.absent_members_are_named();
            self.start_absent();
        }
        let took = self.certify_entry();
        assert!(
            took <= self.within,
            "an entry was certified only after {took:?}"
        );
        self.slowest = self.slowest.max(took);
        self.only_current_nodes_are_ready();
        self.members_see_each_other();
        self.nothing_is_lost();
        // One of the ended keys in one of its roles, in turn.
        let turn = self.steps as usize;
        if let Some(index) = turn.checked_rem(self.ended_keys.len()) {
            let roles = self.roles_of(&self.ended_keys[index]);
            self.is_refused_as("SIGNER_UNKNOWN", &roles[turn % roles.len()]);
        }
    }

    /// Has a new entry certified, and returns how long that took.
    pub(crate) fn certify_entry(&self) -> Duration {
        let (running, client) = (self.running(), self.client());
        self.wait(client.certified(&running, &self.entries, &self.oracle, self.within))
    }

    /// Commands that use a key as an author, as a member's office, and as a granter.
    pub fn roles_of(&self, key: &str) -> [String; 3] {
        let (draft, id) = (self.new_name("draft"), self.members[0].keys.raft_id);
        let form = self.new_file(&format!(
            "entry = 'region-rule'\nregion = 'lakeside'\n# {draft}"
        ));
        [
            format!("evidence record --key {key} --file {form} --title Form"),
            format!("member propose --move {id}=127.0.0.1:1 --key {key} --out {draft}"),
            format!("entry draft {form} --key {key} --out {draft}.rule --yes"),
        ]
    }

    fn absent_members_are_named(&self) {
        for member in self.members.iter().filter(|member| !self.runs(member)) {
            let id = member.keys.raft_id;
            self.status_says(
                self.running()[0],
                &format!("that {id} is absent"),
                |status| {
                    let mut peers = status.peers.iter().filter(|peer| peer.raft_id == id);
                    peers.any(|peer| !peer.connected || !peer.takes_no_part.is_empty())
                },
            );
        }
    }

    fn members_see_each_other(&self) {
        let running = self.running();
        for machine in &running {
            self.status_says(*machine, "that the others take part", |status| {
                let peers = status.peers.iter();
                let well = peers.filter(|peer| peer.connected && peer.takes_no_part.is_empty());
                well.count() + 1 >= running.len()
            });
        }
    }

    /// Members that run become ready and current. Any other node or replica is current, or not ready.
    fn only_current_nodes_are_ready(&self) {
        let (height, members) = (self.oracle.height(), self.running());
        let nodes = self
            .cluster
            .ids()
            .into_iter()
            .map(|it| (it, Duration::ZERO));
        let replicas = self
            .cluster
            .replica_ids()
            .into_iter()
            .map(|it| (it, REPLICA_AGE));
        for (machine, age) in nodes.chain(replicas) {
            self.eventually(self.within + age, async || {
                let (address, answer) = (self.ports(machine).grpc, self.readiness(machine));
                if !answer.starts_with("HTTP/1.1 200") {
                    ensure!(
                        !members.contains(&machine),
                        "node {machine} is not ready: {answer}"
                    );
                    return Ok(());
                }
                let mut ledger = LedgerServiceClient::connect(format!("http://{address}")).await?;
                let answer = ledger.get_checkpoint(v1::GetCheckpointRequest::default());
                let checkpoint = answer.await?.into_inner().checkpoint.unwrap_or_default();
                let has = canonical::decode::<v1::Header>(&checkpoint.header)?.height;
                ensure!(
                    has >= height,
                    "node {machine} is ready with block {has} of {height}"
                );
                Ok(())
            });
        }
    }

    fn nothing_is_lost(&self) {
        self.oracle.consistent().unwrap();
        let mut acks = self.oracle.all();
        acks.sort_by_key(|ack| ack.leaf_index);
        let newest = acks.iter().rev().take(NEWEST_ACKS);
        for (ack, machine) in newest.zip(self.running().into_iter().cycle()) {
            self.eventually(self.within, async || {
                let (entry_id, mut ledger) = (ack.id.to_bytes(), self.client().connect(machine)?);
                let answer = ledger.get_entry_status(v1::GetEntryStatusRequest { entry_id });
                let status = answer.await?.into_inner().status.unwrap_or_default();
                let is_there = (status.height, status.leaf_index) == (ack.height, ack.leaf_index);
                ensure!(is_there, "node {machine} lacks {ack:?}");
                Ok(())
            });
        }
        self.ok("proof verify first.proof");
        self.ok("evidence show --file plan.toml");
    }
}
