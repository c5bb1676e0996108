//! Backups to one common folder, and what brings a node back. Each backup that reports success is restored.

use std::fs;

use super::Operator;

/// The folder of all members' backups.
pub(crate) const BACKUPS: &str = "backups";

impl Operator {
    /// Makes a backup on a member's machine, and returns its height.
    #[track_caller]
    pub fn backup(&self, machine: u64) -> u64 {
        fs::create_dir_all(self.path(BACKUPS)).unwrap();
        self.try_backup(machine, BACKUPS, 2).unwrap()
    }

    /// Runs a backup that may fail. If it does not, it must have all blocks that its node had certified.
    pub(crate) fn try_backup(&self, machine: u64, folder: &str, keep: u32) -> Result<u64, String> {
        let runs = self.cluster.pid(machine).is_some();
        let certified = if runs {
            self.status(machine).certified_height
        } else {
            0
        };
        let made = self.try_node(machine, &format!("backup --to {folder} --keep {keep}"))?;
        assert!(made.contains("read back and compared"), "{made}");
        Ok(self.is_restorable(machine, folder, certified))
    }

    /// Restores the newest backup of this machine aside. It must reach the block `least`. Returns its height.
    pub(crate) fn is_restorable(&self, machine: u64, folder: &str, least: u64) -> u64 {
        let (id, keys) = (self.member(machine).keys.raft_id, self.spare_keys().flags());
        let restore = format!("restore --from {folder} --member {id} --data restored {keys}");
        let text = self.node_ok(machine, &restore);
        fs::remove_dir_all(self.path("restored")).unwrap();
        let rest = text.split_once("up to height ").unwrap_or_default().1;
        let height = rest.split(',').next().and_then(|it| it.parse().ok());
        assert!(
            height >= Some(least),
            "node {machine} had certified block {least}, but {text}"
        );
        height.unwrap()
    }

    /// Whether no member that runs has its network key of the genesis, which is all that a new node knows.
    pub(crate) fn needs_backup(&self) -> bool {
        !self
            .members
            .iter()
            .any(|it| it.is_in_genesis && self.runs(it))
    }

    /// Gives the empty node on a machine a new backup of another member.
    pub(crate) fn restore(&self, machine: u64) -> Result<String, String> {
        self.backup(self.any_running());
        self.try_node(machine, &format!("restore --from {BACKUPS}"))
    }

    /// Loses the state of a node, and repairs it from a backup. The node is left stopped.
    pub fn repair(&mut self, machine: u64) {
        self.backup(self.any_running());
        self.check("a backup is made");
        self.stop(machine);
        fs::remove_dir_all(self.layout.node_data(machine).join("ledger")).unwrap();
        self.node_ok(machine, &format!("repair --from {BACKUPS}"));
    }

    /// Brings a member back under its own number after a lost disk, and starts it. Returns what `recover` printed.
    #[track_caller]
    pub fn recover(&mut self, machine: u64, flags: &str) -> String {
        let wait_s = self.within.as_secs() * 3;
        let said = self.node_ok(
            machine,
            &format!("recover --old-node-is-off --wait {wait_s} {flags}"),
        );
        assert!(said.contains("may vote and cosign again"), "{said}");
        self.serve(machine);
        said
    }
}
