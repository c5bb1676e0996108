//! Kills and pauses nodes, cuts links, replaces the author's key, and changes the members.
//!
//! All links between nodes pass through proxies, so a cut needs no root. Clients reach the nodes directly, and so also
//! reach a node that is cut off, or that is no longer a member.

use std::collections::BTreeMap;
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use rustix::process::Signal;
use tokio::time::sleep;

use super::governance::Offices;
use super::register::Register;
use crate::chaos::proxy::Proxies;
use crate::harness::cluster::Cluster;
use crate::harness::plan::{self, ClusterPlan, NodePlan};
use crate::harness::ports::PortBlock;
use crate::workload::rng::Rng;

/// A fault lasts at least so long, and at most so much longer. Most faults outlast an election.
const MIN_FAULT: Duration = Duration::from_millis(500);
const MAX_EXTRA_FAULT_MS: u64 = 4_000;
/// The longest time between two faults.
const MAX_CALM_MS: u64 = 4_000;
/// Stands for any member that dials the guest's certified address.
const ANYBODY: u64 = 0;

#[derive(Debug, Clone, Copy)]
enum Fault {
    Kill,
    Pause,
    Cut,
}

#[derive(Debug, Clone, Copy)]
enum Step {
    Inject(Fault),
    ChangeKey,
    ChangeMembers,
}

/// A round has each step once, in a random order, so that a short run misses none.
const STEPS: [Step; 5] = [
    Step::Inject(Fault::Kill),
    Step::Inject(Fault::Pause),
    Step::Inject(Fault::Cut),
    Step::ChangeKey,
    Step::ChangeMembers,
];

/// What has happened so far.
#[derive(Debug, Default)]
pub(super) struct Counts {
    kills: u32,
    pauses: u32,
    cuts: u32,
    keys: u32,
    changes_of_members: u32,
}

/// The node that joins and leaves. It is a cluster of its own, because the final checks address all founders.
struct Guest {
    id: u64,
    cluster: Cluster,
    is_member: bool,
}

pub(super) struct Faults<'a> {
    pub(super) cluster: &'a mut Cluster,
    pub(super) counts: Counts,
    register: &'a Register,
    offices: Offices,
    guest: Option<Guest>,
    guest_ports: PortBlock,
    proxies: Proxies,
    /// The address of each proxy, by the node that dials and the node that is dialled.
    lines: BTreeMap<(u64, u64), SocketAddr>,
    rng: Rng,
}

impl<'a> Faults<'a> {
    /// Connects the nodes through proxies, and forms the cluster.
    pub(super) async fn start(
        cluster: &'a mut Cluster,
        register: &'a Register,
        guest_ports: PortBlock,
        rng: Rng,
    ) -> anyhow::Result<Faults<'a>> {
        let mut faults = Faults {
            offices: Offices::new(cluster, register),
            cluster,
            counts: Counts::default(),
            register,
            guest: None,
            guest_ports,
            proxies: Proxies::default(),
            lines: BTreeMap::new(),
            rng,
        };
        for id in faults.cluster.ids() {
            faults.add_lines_from(id).await?;
        }
        let line = |from: &NodePlan, to: &NodePlan| faults.lines[&(from.raft_id, to.raft_id)];
        plan::write_node_configs(faults.cluster.layout(), &faults.cluster.plan, line)?;
        faults.cluster.start_all().await?;
        faults.cluster.form().await?;
        Ok(faults)
    }

    /// Takes steps for about this long. All faults have ended afterwards.
    pub(super) async fn inject_for(&mut self, duration: Duration) -> anyhow::Result<()> {
        let began = Instant::now();
        let mut round = Vec::new();
        while began.elapsed() < duration {
            sleep(self.rng.millis(MAX_CALM_MS)).await;
            if round.is_empty() {
                round.extend(STEPS);
                round.sort_by_cached_key(|_| self.rng.next());
            }
            match round.pop().context("a round has no steps")? {
                Step::Inject(fault) => {
                    let victims = self.begin(fault).await?;
                    self.end(fault, &victims).await?;
                }
                Step::ChangeKey => self.change_key().await?,
                Step::ChangeMembers => self.change_members().await?,
            }
            let guest = self.guest.as_mut().filter(|guest| guest.is_member);
            let exits = guest.and_then(|guest| guest.cluster.describe_exits());
            if let Some(exits) = exits.or_else(|| self.cluster.describe_exits()) {
                bail!("a node ended by itself:{exits}");
            }
        }
        Ok(())
    }

    /// Hits one or two members, and often the leader. Of five members, three still commit but cannot certify.
    async fn begin(&mut self, fault: Fault) -> anyhow::Result<Vec<u64>> {
        let mut victims = self.cluster.ids();
        let guest = self.guest.as_ref().filter(|guest| guest.is_member);
        victims.extend(guest.map(|guest| guest.id));
        victims.sort_by_cached_key(|_| self.rng.next());
        if self.rng.below(2) == 0 {
            let leader = self.cluster.leader().await?;
            victims.sort_by_key(|id| *id != leader);
        }
        victims.truncate(if self.rng.below(2) == 0 { 1 } else { 2 });
        self.announce(format_args!("{fault:?} {victims:?}"));
        match fault {
            Fault::Kill => {
                self.counts.kills += 1;
                for &id in &victims {
                    self.cluster_of(id).kill(id)?;
                }
            }
            Fault::Pause => {
                self.counts.pauses += 1;
                for &id in &victims {
                    self.cluster_of(id).signal(id, Signal::STOP)?;
                }
            }
            Fault::Cut => {
                self.counts.cuts += 1;
                let lines = self.lines.iter().filter(|((from, to), _)| {
                    *from == ANYBODY || victims.contains(from) != victims.contains(to)
                });
                self.proxies.cut(lines.map(|(_, line)| *line).collect());
            }
        }
        Ok(victims)
    }

    async fn end(&mut self, fault: Fault, victims: &[u64]) -> anyhow::Result<()> {
        sleep(MIN_FAULT + self.rng.millis(MAX_EXTRA_FAULT_MS)).await;
        for &id in victims {
            match fault {
                Fault::Kill => self.cluster_of(id).start(id).await?,
                Fault::Pause => self.cluster_of(id).signal(id, Signal::CONT)?,
                Fault::Cut => self.proxies.cut(Vec::new()),
            }
        }
        Ok(())
    }

    /// Submits the change during a fault, so that it meets writes whose outcome is still open.
    async fn change_key(&mut self) -> anyhow::Result<()> {
        self.counts.keys += 1;
        let drafted = self.offices.draft_new_key(self.register, self.counts.keys);
        let (key, draft) = drafted.await?;
        let faults = [Fault::Kill, Fault::Pause, Fault::Cut];
        let fault = *self.rng.pick(&faults).context("no faults")?;
        let victims = self.begin(fault).await?;
        self.announce(format_args!("New key"));
        self.offices.try_submit(&draft).await?;
        self.end(fault, &victims).await?;
        self.offices.submit(&draft).await?;
        self.register.key.replace(key);
        Ok(())
    }

    /// Removes the guest, or admits a new one. The node of a removed guest runs until the next one needs its ports.
    async fn change_members(&mut self) -> anyhow::Result<()> {
        self.counts.changes_of_members += 1;
        let id = match self.guest.take() {
            Some(mut guest) if guest.is_member => {
                self.announce(format_args!("Member {} leaves", guest.id));
                self.offices.remove(guest.id).await?;
                guest.is_member = false;
                self.guest = Some(guest);
                return Ok(());
            }
            Some(mut guest) => {
                guest.cluster.stop(guest.id).await?;
                guest.id + 1
            }
            None => self.cluster.ids().len() as u64 + 1,
        };
        self.announce(format_args!("Member {id} joins"));
        let node = NodePlan {
            raft_id: id,
            institution: format!("Guest Institute {id}"),
            role: "institute".to_owned(),
            ports: self.guest_ports.nodes[0],
        };
        let address = self.add_line(ANYBODY, &node).await?;
        self.offices.admit(&node, address).await?;
        let peers = self.add_lines_from(id).await?;
        let layout = self.cluster.layout();
        node.write_config(layout, &peers)?;
        let settings = format!("joining = true\nadmin = {:?}", layout.node_socket(id));
        plan::append_config(layout, id, &settings)?;
        let plan = ClusterPlan {
            nodes: vec![node],
            ..self.cluster.plan.clone()
        };
        let mut cluster = Cluster::new(layout, &self.register.programs.node, plan, None)?;
        cluster.kill_on_drop();
        cluster.start(id).await?;
        self.guest = Some(Guest {
            id,
            cluster,
            is_member: true,
        });
        Ok(())
    }

    /// Adds a proxy from this node to each other founder, and returns the node's peers.
    async fn add_lines_from(&mut self, from: u64) -> anyhow::Result<Vec<(u64, SocketAddr)>> {
        let mut peers = Vec::new();
        for to in self.cluster.plan.nodes.clone() {
            if to.raft_id != from {
                peers.push((to.raft_id, self.add_line(from, &to).await?));
            }
        }
        Ok(peers)
    }

    async fn add_line(&mut self, from: u64, to: &NodePlan) -> anyhow::Result<SocketAddr> {
        let any_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let line = self.proxies.line(any_port, to.ports.peers, self.rng.fork());
        let address = line.await?;
        self.lines.insert((from, to.raft_id), address);
        Ok(address)
    }

    fn cluster_of(&mut self, id: u64) -> &mut Cluster {
        match &mut self.guest {
            Some(guest) if guest.id == id => &mut guest.cluster,
            _ => self.cluster,
        }
    }

    /// Prints a step with the time that the calls in a report also use.
    fn announce(&self, step: fmt::Arguments<'_>) {
        let seconds = self.register.began.elapsed().as_secs_f64();
        eprintln!("  {seconds:.1} s: {step}");
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            out,
            "kills: {}, pauses: {}, cuts: {}, new keys: {}, changes of members: {}",
            self.kills, self.pauses, self.cuts, self.keys, self.changes_of_members
        )
    }
}
