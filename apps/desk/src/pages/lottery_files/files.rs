//! The files that the office keeps for one lottery.

use std::path::PathBuf;

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_files::own_file;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use super::basis::Basis;
use crate::desk::Desk;
use crate::store::folder::{self, Upload};

/// The registrar's part of the tags, for the notary.
pub const INNER: &str = "inner.tags";
/// The registrar's part, as the notary received it.
pub const RECEIVED: &str = "received.tags";
/// The complete tags, which the notary made.
pub const OUTER: &str = "outer.tags";
/// The complete tags, as they came back to the registrar.
pub const RETURNED: &str = "returned.tags";
/// How many differences the notary's comparison has found.
const DIFFERENCES: &str = "differences";
/// The applicants' receipts.
pub const RECEIPTS: &str = "receipts.csv";
/// The receipts without secrets, with which the notary compares every row.
pub const OPEN_RECEIPTS: &str = "open-receipts.csv";
/// The beacon's round, if somebody brought it as a file.
pub const ROUND: &str = "round.json";
/// The address of the relay that somebody entered for this lottery.
pub const RELAY: &str = "relay";

/// What the notary's comparison of every row has found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// The roster as it is now was not compared.
    NotYet,
    /// It agrees with the registrar's list.
    Agrees,
    /// It has so many differences.
    Differs(u64),
}

/// The files of a lottery.
#[derive(Debug, Clone)]
pub struct Files(PathBuf);

impl Files {
    /// The files of the notary's comparison, which has a list of its own.
    pub fn compared(&self) -> Files {
        Files(self.path("compared"))
    }

    /// The outcome of the notary's comparison of this roster with the registrar's list.
    pub fn comparison(&self, lottery: &Proven) -> Comparison {
        let files = self.compared();
        let found = own_file::read_to_string(files.path(DIFFERENCES)).ok();
        let found = found.filter(|_| files.is_current(DIFFERENCES, Basis::Roster, &lottery.state));
        match found.and_then(|found| found.parse().ok()) {
            None => Comparison::NotYet,
            Some(0) => Comparison::Agrees,
            Some(differences) => Comparison::Differs(differences),
        }
    }

    /// Keeps the number of differences that a comparison of this roster has found.
    pub fn mark_compared(&self, state: &v1::LotteryState, differences: u64) -> Result<(), Failure> {
        let files = self.compared();
        folder::write(&files.path(DIFFERENCES), differences.to_string().as_bytes())?;
        files.stamp(DIFFERENCES, Basis::Roster, state)
    }

    /// Notes that the file or folder with this name was made from this state.
    pub fn stamp(&self, name: &str, basis: Basis, state: &v1::LotteryState) -> Result<(), Failure> {
        folder::write(&self.stamp_path(name), basis.of(state).as_bytes())
    }

    /// Whether the file or folder is there, and was made from a state that agrees with this one.
    pub fn is_current(&self, name: &str, basis: Basis, state: &v1::LotteryState) -> bool {
        let stamp = own_file::read_to_string(self.stamp_path(name));
        self.has(name) && stamp.is_ok_and(|stamp| stamp == basis.of(state))
    }

    /// Forgets from which state the file or folder was made.
    pub fn unstamp(&self, name: &str) {
        let _ = std::fs::remove_file(self.stamp_path(name));
    }

    fn stamp_path(&self, name: &str) -> PathBuf {
        self.path(&format!("{name}.basis"))
    }

    /// Creates the folder.
    pub fn create(&self) -> Result<(), Failure> {
        folder::create(&self.0)
    }

    /// The files of this lottery.
    pub fn of(desk: &Desk, id: &Hash) -> Result<Files, Failure> {
        desk.folder.lottery(id).map(Files)
    }

    /// The path of a file.
    pub fn path(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    /// Whether a file is there.
    pub fn has(&self, name: &str) -> bool {
        self.path(name).exists()
    }

    /// Moves a file here.
    pub fn move_in(&self, upload: &Upload, name: &str) -> Result<(), Failure> {
        upload.move_to(&self.path(name))
    }

    /// Removes files that are out of date.
    pub fn remove(&self, names: &[&str]) {
        for name in names {
            let _ = std::fs::remove_file(self.path(name));
        }
    }
}
