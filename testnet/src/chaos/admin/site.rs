//! The institutions of a campaign, the machines of their nodes, and the commands that they type.
//!
//! The harness numbers machines, not members: a machine gets one node after another.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, anyhow, bail, ensure};
use serde_json::Value;

use super::institution::{Member, NodeKeys, init};
use super::shape::{MIN_ROLES, Shape};
use crate::harness::cairn::{Cairn, Field, args};
use crate::harness::cluster::Cluster;
use crate::harness::layout::Layout;
use crate::harness::plan::{ClusterPlan, NodePlan};
use crate::harness::ports::{PortBlock, Ports};
use crate::harness::programs::Programs;
use crate::workload::client::Client;
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// Enough for five members, a new node, and a spare one.
const MACHINES: u64 = 7;
/// With these causes, a command does not know whether it has done its work.
const UNKNOWN: [&str; 4] = ["NO_ANSWER", "UNDECIDED", "NOT_CERTIFIED", "NODE_BEHIND"];

/// Why a command has refused a step.
#[derive(Debug)]
pub(super) struct Refusal {
    pub cause: String,
    pub message: String,
}

/// The result of a step that may be refused.
pub(super) type Attempt<T = ()> = anyhow::Result<Result<T, Refusal>>;

pub(super) struct Site {
    pub cluster: Cluster,
    pub client: Client,
    pub oracle: Oracle,
    /// Chooses procedures and mistakes.
    pub rng: Rng,
    /// Makes entries, whose number depends on timing.
    pub entries: Rng,
    pub shape: Shape,
    pub members: Vec<Member>,
    /// Office keys that must be refused.
    pub ended_offices: Vec<PathBuf>,
    /// The id of the first entry, in hex.
    pub first_entry: String,
    pub edition: u32,
    pub within: Duration,
    pub steps: u32,
    /// The steps after which no certificate could be made.
    pub outage_steps: u32,
    pub refusals: u32,
    pub slowest: Duration,
    pub layout: Layout,
    /// Those of a node that is no member, for which backups are restored.
    pub spare_keys: NodeKeys,
    cairn: Cairn,
    /// What each machine was last given.
    installed: Vec<NodeKeys>,
    files: u32,
}

impl Site {
    /// Makes keys, cards and the genesis in the shape of the `seed`. The members' offices are the granters.
    pub async fn new(
        layout: &Layout,
        programs: &Programs,
        edition: u32,
        within: Duration,
        seed: u64,
    ) -> anyhow::Result<Site> {
        let ports = PortBlock::reserve(usize::try_from(MACHINES)?)?;
        let (cairn, machines) = (
            Cairn::offline(programs, layout),
            Vec::from_iter(1..=MACHINES),
        );
        layout.create(&machines)?;
        let (shape, mut members) = (Shape::of(seed), Vec::new());
        for ((machine, at), role) in (1..).zip(&ports.nodes).zip(shape.roles) {
            let folder = layout.root().join(format!("member-{machine}"));
            let mut member = init(&cairn, &folder, *role, machine, at).await?;
            member.keys.raft_id = machine;
            members.push(member);
        }
        let writer = layout.key("organiser");
        let made = cairn.run(args!["key", "new", "--purpose", "author", "--out", writer]);
        let writer_key = Field(&made.await?, "public_key").text()?;
        let granters: Vec<_> = members.iter().map(|member| &member.office_id).collect();
        let (threshold, detect_only) = (shape.threshold(members.len()), shape.detect_only);
        let plan = format!(
            "name = \"Procedures\"\nrules_version = {edition}\n\
             author = [{{ name = \"Writer\", role = \"organiser\", public_key = \"{writer_key}\" }}]\n\
             policy = {{ threshold = {threshold}, min_roles = {MIN_ROLES}, detect_only = {detect_only} }}\n\
             mandate_policy = {{ required = 1, granters = {granters:?} }}\n"
        );
        fs::write(layout.plan(), plan)?;
        let mut genesis = args![
            "genesis",
            "new",
            "--plan",
            layout.plan(),
            "--out",
            layout.genesis()
        ];
        genesis.extend(members.iter().flat_map(|it| args!["--card", it.cards[0]]));
        let node = |(raft_id, ports): (u64, &Ports)| NodePlan {
            raft_id,
            institution: format!("machine {raft_id}"),
            role: String::new(),
            ports: *ports,
        };
        let plan = ClusterPlan {
            chain_id: Field(&cairn.run(genesis).await?, "chain_id").text()?,
            formed: false,
            nodes: (1..).zip(&ports.nodes).map(node).collect(),
        };
        plan.save(layout)?;
        let addresses: Vec<_> = (plan.nodes.iter().map(|it| (it.raft_id, it.ports.grpc))).collect();
        let rng = Rng::new(seed);
        Ok(Site {
            cluster: Cluster::new(layout, &programs.node, plan, Some(ports))?,
            client: Client::new(&layout.genesis(), &writer, &addresses)?,
            oracle: Oracle::new(),
            entries: rng.fork(),
            rng,
            shape,
            members,
            ended_offices: Vec::new(),
            first_entry: String::new(),
            edition,
            within,
            steps: 0,
            outage_steps: 0,
            refusals: 0,
            slowest: Duration::ZERO,
            layout: layout.clone(),
            spare_keys: NodeKeys::default(),
            cairn,
            installed: machines.iter().map(|_| NodeKeys::default()).collect(),
            files: 0,
        })
    }

    /// Starts the members and a replica, and keeps the receipt of a first entry.
    pub async fn begin(&mut self) -> anyhow::Result<()> {
        for machine in self.cluster.ids() {
            fs::write(self.layout.node_config(machine), "")?;
        }
        self.spare_keys = self.new_institution(MACHINES).await?.keys;
        self.start_absent().await?;
        self.cluster.form().await?;
        let replica = self.cluster.add_replica(&self.cluster.ids())?;
        self.cluster.start(replica).await?;
        let (office, document) = (&self.members[0].office, self.layout.plan());
        let mut record = args!["evidence", "record", "--key", office, "--file", document];
        record.extend(args!["--title", "Plan", "--receipt", self.first_receipt()]);
        self.first_entry = Field(&self.cairn().run(record).await?, "entry_id").text()?;
        self.check("the ledger is set up").await
    }

    pub fn first_receipt(&self) -> PathBuf {
        self.layout.root().join("first.proof")
    }

    /// A path that is not used yet.
    pub fn new_path(&mut self, name: &str) -> PathBuf {
        self.files += 1;
        self.layout.root().join(format!("{name}-{}", self.files))
    }

    pub fn ports(&self, machine: u64) -> Ports {
        self.cluster.plan.nodes[index(machine)].ports
    }

    pub fn one_in(&self, chances: u64) -> bool {
        self.rng.below(chances) == 0
    }

    /// The position of a random member.
    pub fn any_member(&self) -> usize {
        usize::try_from(self.rng.below(self.members.len() as u64)).unwrap_or(0)
    }

    /// Whether the member's node runs with what the ledger lists for it.
    pub fn runs(&self, member: &Member) -> bool {
        self.cluster.pid(member.machine).is_some()
            && self.installed[index(member.machine)] == member.keys
    }

    /// The machines of the members that run.
    pub fn running(&self) -> Vec<u64> {
        let running = self.members.iter().filter(|member| self.runs(member));
        running.map(|member| member.machine).collect()
    }

    /// The machine of a random member that runs.
    pub fn any_running(&self) -> anyhow::Result<u64> {
        let machine = self.rng.pick(&self.running()).copied();
        machine.context("no member runs")
    }

    /// An empty machine. A node that was left running there is killed.
    pub fn spare_machine(&mut self) -> anyhow::Result<u64> {
        let mut spare = self.cluster.ids();
        spare.retain(|machine| self.members.iter().all(|it| it.machine != *machine));
        let machine = *self.rng.pick(&spare).context("no machine is left")?;
        self.wipe(machine)?;
        Ok(machine)
    }

    /// Kills the node on a machine, and deletes its data.
    pub fn wipe(&mut self, machine: u64) -> anyhow::Result<()> {
        if self.cluster.pid(machine).is_some() {
            self.cluster.kill(machine)?;
        }
        let data = self.layout.node_data(machine);
        if data.exists() {
            fs::remove_dir_all(data)?;
        }
        Ok(())
    }

    /// Stops the node on a machine, and writes its settings.
    pub async fn install(&mut self, machine: u64, keys: &NodeKeys) -> anyhow::Result<()> {
        self.cluster.stop(machine).await?;
        let NodeKeys {
            raft_id,
            network,
            cosign,
        } = keys;
        let (Ports { peers, grpc, .. }, admin) =
            (self.ports(machine), self.layout.node_socket(machine));
        // With `joining`, a node also starts with wrong keys.
        let settings = format!(
            "genesis = \"../../genesis.bin\"\ndata = \"data\"\nraft_id = {raft_id}\njoining = true\n\
             listen = \"{peers}\"\ngrpc = \"{grpc}\"\nadmin = {admin:?}\n\
             network_key = {network:?}\ncosign_key = {cosign:?}\n"
        );
        fs::write(self.layout.node_config(machine), settings)?;
        self.installed[index(machine)] = keys.clone();
        self.cluster.serve_replicas()
    }

    /// Starts a node, also with a mistake. It may then refuse to start.
    pub async fn start_as(&mut self, machine: u64, keys: &NodeKeys) -> anyhow::Result<()> {
        self.install(machine, keys).await?;
        self.cluster.spawn(machine)?;
        if self.cluster.wait_for_start(machine).await?.is_some() {
            let log = self.cluster.log_since_start(machine)?;
            ensure!(!log.contains("panicked"), "node {machine} panicked:\n{log}");
            eprintln!(
                "      it does not start: {}",
                log.lines().last().unwrap_or("")
            );
        }
        Ok(())
    }

    /// Starts each member that does not run with what the ledger lists for it.
    pub async fn start_absent(&mut self) -> anyhow::Result<()> {
        for member in self.members.clone() {
            if !self.runs(&member) {
                self.install(member.machine, &member.keys).await?;
                if !self.layout.node_data(member.machine).exists() && self.steps > 0 {
                    let backup = args!["--from", self.backup().await?];
                    self.cluster
                        .run_ok(member.machine, "restore", &backup)
                        .await?;
                }
                self.cluster.start(member.machine).await?;
            }
        }
        Ok(())
    }

    /// A new institution, whose node will be on `machine`.
    pub async fn new_institution(&mut self, machine: u64) -> anyhow::Result<Member> {
        let folder = self.new_path("institution");
        let role = self.shape.next_role(&self.members);
        init(&self.cairn, &folder, role, machine, &self.ports(machine)).await
    }

    /// Makes new keys from a card, and returns their folder.
    pub async fn rekey(&mut self, card: &Path, keys: &str) -> anyhow::Result<PathBuf> {
        let folder = self.new_path("keys");
        let rekey = args!["member", "rekey", card, "--replace", keys, "--out", folder];
        self.cairn.run(rekey).await?;
        Ok(folder)
    }

    /// The command, which asks the members that run.
    pub fn cairn(&self) -> Cairn {
        self.cairn_at(&self.running())
    }

    /// The command, which asks only these machines.
    pub fn cairn_at(&self, machines: &[u64]) -> Cairn {
        let address = |machine| self.ports(machine).grpc.to_string();
        let nodes: Vec<_> = machines.iter().copied().map(address).collect();
        self.cairn.online(&nodes, &self.cluster.plan.chain_id)
    }

    /// Runs a command that may be refused, but only with a cause.
    pub async fn attempt(&mut self, args: Vec<OsString>) -> Attempt<Value> {
        let error = match self.cairn().attempt(args.clone()).await? {
            Ok(answer) => return Ok(Ok(answer)),
            Err(error) => error,
        };
        let (cause, message) = (
            Field(&error, "cause").text()?,
            Field(&error, "message").text()?,
        );
        if UNKNOWN.contains(&&cause[..]) {
            bail!("{args:?} was neither done nor refused: {error}");
        }
        self.refusals += 1;
        Ok(Err(Refusal { cause, message }))
    }

    /// Runs a command of `cairn-node` that must be refused, and returns its error.
    pub async fn node_refuses(
        &mut self,
        machine: u64,
        command: &str,
        flags: &[OsString],
    ) -> anyhow::Result<String> {
        let output = self.cluster.run(machine, command, flags).await?;
        let (status, error) = (output.status, String::from_utf8_lossy(&output.stderr));
        ensure!(
            status.code() == Some(1),
            "node {machine} did not refuse {command} {flags:?} ({status}): {error}"
        );
        self.refusals += 1;
        Ok(error.into_owned())
    }

    /// Drafts an entry with the command `propose`, has all members' offices sign it, and submits it.
    /// Returns the draft.
    pub async fn decide(&mut self, mut propose: Vec<OsString>) -> Attempt<PathBuf> {
        let draft = self.new_path("draft");
        let mut offices: Vec<_> = self.members.iter().map(|it| it.office.clone()).collect();
        offices.rotate_left(self.any_member());
        propose.extend(args!["--key", offices[0], "--out", draft]);
        if let Err(refusal) = self.attempt(propose).await? {
            return Ok(Err(refusal));
        }
        for office in &offices[1..] {
            let mut sign = args!["entry", "sign", draft, "--key", office, "--yes"];
            sign.extend(args!["--genesis", self.layout.genesis()]);
            self.cairn.run(sign).await?;
        }
        let submitted = self.attempt(args!["entry", "submit", draft]).await?;
        Ok(submitted.map(|_| draft))
    }

    /// Like [`Site::decide`], for a `cairn member propose` that needs no further node, and so must pass.
    pub async fn change(&mut self, flags: Vec<OsString>) -> anyhow::Result<PathBuf> {
        let propose = [args!["member", "propose"], flags].concat();
        let decided = self.decide(propose.clone()).await?;
        decided.map_err(|refusal| anyhow!("{propose:?} was refused: {refusal:?}"))
    }

    /// Whether no member that runs has its network key of the genesis, which is all that a new node knows.
    pub fn needs_backup(&self) -> bool {
        let is_first = |it: &Member| {
            it.keys
                .network
                .starts_with(self.layout.root().join(&it.name))
        };
        let mut of_genesis = self
            .members
            .iter()
            .filter(|it| it.keys.raft_id <= self.shape.roles.len() as u64);
        !of_genesis.any(|it| is_first(it) && self.runs(it))
    }
}

fn index(machine: u64) -> usize {
    usize::try_from(machine - 1).unwrap_or(0)
}

impl Site {
    /// Whether the members that run satisfy the policy.
    pub fn can_certify(&self) -> bool {
        self.could_certify(&self.members)
    }

    /// The same, after a change to the `next` members.
    pub fn could_certify(&self, next: &[Member]) -> bool {
        self.shape.certifies(next, |it| self.runs(it))
    }

    /// Whether the ledger still certifies if this member stops.
    pub fn can_spare(&self, member: &Member) -> bool {
        let stays = |it: &Member| it.machine != member.machine && self.runs(it);
        self.shape.certifies(&self.members, stays)
    }

    /// Whether this member may return under its own number after a lost disk.
    pub fn may_recover(&self, member: &Member) -> bool {
        self.shape.may_recover(&self.members, member)
    }
}
