//! Makes institutions and founds their ledger, as in docs/operate/install.md, or takes over those of a testnet.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use super::Operator;
use crate::harness::institutions::{self, Role};
use crate::harness::ports::Ports;

/// What a node is started with.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct NodeKeys {
    pub raft_id: u64,
    pub network: String,
    pub cosign: String,
}

impl NodeKeys {
    /// The flags of `cairn-node` that take the place of these settings.
    pub fn flags(&self) -> String {
        let (id, network, cosign) = (self.raft_id, &self.network, &self.cosign);
        format!("--raft-id {id} --network-key {network} --cosign-key {cosign}")
    }
}

/// An institution, as the ledger knows it.
#[derive(Debug, Clone)]
pub struct Member {
    pub(crate) name: String,
    pub(crate) role: Role,
    pub(crate) machine: u64,
    pub(crate) keys: NodeKeys,
    pub(crate) office: String,
    /// The id of its office as an author, in hex.
    pub(crate) office_id: String,
    /// All its cards, the newest last.
    pub(crate) cards: Vec<String>,
    /// Whether a node that has only the genesis knows its network key.
    pub(crate) is_in_genesis: bool,
}

impl Member {
    pub(crate) fn card(&self) -> &str {
        self.cards.last().unwrap()
    }
}

impl Operator {
    /// The member whose node is on this machine.
    #[track_caller]
    pub(crate) fn member(&self, machine: u64) -> &Member {
        self.members
            .iter()
            .find(|it| it.machine == machine)
            .unwrap()
    }

    #[track_caller]
    pub(crate) fn member_mut(&mut self, machine: u64) -> &mut Member {
        self.members
            .iter_mut()
            .find(|it| it.machine == machine)
            .unwrap()
    }

    /// The public part of a key, in hex.
    pub fn public_key(&self, file: &str) -> String {
        let shown = self.json(&format!("key show {file}"));
        shown["public_key"].as_str().unwrap().to_owned()
    }

    /// Runs `cairn member init` with further `flags`. The machines have the roles notary, institute, and twice
    /// government in turn.
    pub fn init(&mut self, machine: u64, flags: &str) -> Member {
        let role = match machine % 4 {
            1 => Role::Notary,
            2 => Role::Institute,
            _ => Role::Government,
        };
        self.init_as(machine, role, flags)
    }

    /// The same with another role. The machine gets the folder `node` that the command has made.
    pub(crate) fn init_as(&mut self, machine: u64, role: Role, flags: &str) -> Member {
        let (mut home, link) = (machine.to_string(), self.layout.node(machine));
        if link.exists() {
            home = self.new_name(&home);
            fs::rename(&link, link.with_file_name(self.new_name("former"))).unwrap();
        }
        let (name, Ports { peers, grpc, .. }) = (format!("Member-{home}"), self.ports(machine));
        self.ok(&format!(
            "member init --institution {name} --role {} --address {peers} --grpc {grpc} --data data --out {home} {flags}",
            role.name()
        ));
        symlink(format!("../{home}/node"), link).unwrap();
        let socket = self.layout.node_socket(machine);
        if !socket.starts_with(self.layout.root()) {
            self.edit_settings(machine, |it| {
                drop(it.insert("admin".into(), socket.to_str().unwrap().into()))
            });
        }
        self.admit_replicas();
        let office = format!("{home}/office.key");
        Member {
            name,
            role,
            machine,
            keys: self.keys_in(&home, &NodeKeys::default()),
            office_id: self.public_key(&office),
            office,
            cards: vec![format!("{home}/member.card")],
            is_in_genesis: false,
        }
    }

    /// Makes the genesis of these `founders`, whose offices are the granters, and starts their ledger. `plan` has
    /// further lines for its plan.
    pub fn found(&mut self, founders: Vec<Member>, plan: &str) {
        self.start_founders(founders, plan);
        self.bootstrap();
    }

    /// The first part of [`Operator::found`]. Afterwards, the nodes run without a leader.
    pub fn start_founders(&mut self, founders: Vec<Member>, plan: &str) {
        // The author of the writes during steps.
        self.ok("key new --purpose author --out keys/organiser.key");
        let writer = self.public_key("keys/organiser.key");
        let writer =
            format!("[[author]]\nname = 'Writer'\nrole = 'organiser'\npublic_key = '{writer}'");
        fs::write(
            self.layout.plan(),
            format!("name = 'Trial'\n{plan}\n{writer}\n"),
        )
        .unwrap();
        let cards = String::from_iter(founders.iter().map(|it| format!(" --card {}", it.card())));
        let policy = plan.parse::<toml::Table>().unwrap().remove("policy");
        let states_threshold = policy.is_some_and(|policy| policy.get("threshold").is_some());
        let threshold = if founders.len() == 3 && !states_threshold {
            " --threshold 3"
        } else {
            ""
        };
        let made = self.json(&format!(
            "genesis new --plan plan.toml --out genesis.bin{cards}{threshold}"
        ));
        self.cluster.plan.chain_id = made["chain_id"].as_str().unwrap().to_owned();
        for founder in founders {
            let machine = founder.machine;
            fs::copy(
                self.layout.genesis(),
                self.layout.node(machine).join("genesis.bin"),
            )
            .unwrap();
            self.add_founder(founder);
            self.start(machine);
        }
    }

    /// The second part of [`Operator::found`]: bootstraps the cluster, and records the first entry.
    pub fn bootstrap(&mut self) {
        // The node that forms the cluster usually leads it, and tests remove this one.
        self.eventually(self.within, async || {
            self.try_node(3, "init --wait 30")
                .map_err(anyhow::Error::msg)
        });
        self.cluster.plan.formed = true;
        self.cluster.plan.save(&self.layout).unwrap();
        self.record_first();
    }

    /// Takes over the institutions of a testnet, which have keys, but no cards.
    pub(crate) fn take_over(&mut self) {
        for it in institutions::of(self.cluster.plan.nodes.len()) {
            let (id, role, layout) = (it.raft_id, it.role.name(), &self.layout);
            let name = |path: &Path| {
                path.strip_prefix(layout.root())
                    .unwrap()
                    .display()
                    .to_string()
            };
            let (network, cosign) = (name(&layout.network_key(id)), name(&layout.cosign_key(id)));
            let (seed, office) = (name(&layout.seed_key(id)), name(&layout.author_key(id)));
            let (card, address) = (self.new_name("card"), self.ports(id).peers);
            self.ok(&format!(
                "key card --institution '{}' --role {role} --address {address} --network {network} \
                 --cosign {cosign} --seed {seed} --office {office} --out {card}",
                it.name
            ));
            self.add_founder(Member {
                name: it.name.to_owned(),
                role: it.role,
                machine: id,
                keys: NodeKeys {
                    raft_id: id,
                    network,
                    cosign,
                },
                office_id: self.public_key(&office),
                office,
                cards: vec![card],
                is_in_genesis: true,
            });
        }
    }

    fn add_founder(&mut self, mut founder: Member) {
        (founder.keys.raft_id, founder.is_in_genesis) = (self.members.len() as u64 + 1, true);
        self.detect_only = self
            .client()
            .chain
            .members
            .policy
            .is_some_and(|it| it.detect_only);
        self.installed.insert(founder.machine, founder.keys.clone());
        self.founders.push(founder.role);
        self.members.push(founder);
    }
}
