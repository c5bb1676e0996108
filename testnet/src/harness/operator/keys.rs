//! New keys for nodes and offices.

use std::fs;

use super::Operator;
use super::institutions::{Member, NodeKeys};

impl Operator {
    /// `old` with the keys in a folder of `cairn member init` or `cairn member rekey`.
    pub(super) fn keys_in(&self, folder: &str, old: &NodeKeys) -> NodeKeys {
        let mut keys = old.clone();
        for (name, key) in [("network", &mut keys.network), ("cosign", &mut keys.cosign)] {
            let file = format!("{folder}/node/keys/{name}.key");
            if self.path(&file).exists() {
                *key = file;
            }
        }
        keys
    }

    /// Makes new `keys`, such as "network,cosign", from a `card`. Returns the member as it would be with them.
    pub(crate) fn rekey(&self, member: &Member, card: &str, keys: &str) -> Member {
        let (folder, mut new) = (self.new_name("keys"), member.clone());
        self.ok(&format!(
            "member rekey {card} --replace {keys} --out {folder}"
        ));
        new.keys = self.keys_in(&folder, &member.keys);
        new.is_in_genesis &= new.keys.network == member.keys.network;
        new.cards.push(format!("{folder}/member.card"));
        if keys.contains("office") {
            new.office = format!("{folder}/office.key");
        }
        new
    }

    /// A new node for an institution, on this machine. Its office stays.
    pub(crate) fn successor(&self, member: &Member, machine: u64) -> Member {
        // The card may have been made from an older one, with a former seed key and address.
        let new = self.rekey(member, member.card(), "network,cosign,seed");
        let path = self.path(new.card());
        let mut card: toml::Table = fs::read_to_string(&path).unwrap().parse().unwrap();
        card["member"]["address"] = self.ports(machine).peers.to_string().into();
        fs::write(path, card.to_string()).unwrap();
        Member { machine, ..new }
    }

    /// Replaces these `keys` of the member on a machine. Returns their folder; the node is not given them.
    pub fn rotate(&mut self, machine: u64, keys: &str) -> String {
        let member = self.member(machine);
        let new = self.rekey(member, member.card(), keys);
        let folder = new.card().replace("/member.card", "");
        self.rotate_to(new);
        folder
    }

    /// The same, with what [`Self::rekey`] has made.
    pub(crate) fn rotate_to(&mut self, new: Member) {
        self.change(&format!("--rotate {}", new.card()));
        let (machine, office) = (new.machine, new.office.clone());
        let old = std::mem::replace(self.member_mut(machine), new);
        if old.office != office {
            self.ended_keys.push(old.office);
        }
    }

    /// The keys and the number of a node that is no member.
    pub(crate) fn spare_keys(&self) -> &NodeKeys {
        self.spare_keys.get_or_init(|| NodeKeys {
            raft_id: 99,
            ..self.successor(&self.members[0], 1).keys
        })
    }
}
