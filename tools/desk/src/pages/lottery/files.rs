//! The files that the office keeps for one lottery.

use std::path::PathBuf;

use cairn_client::failure::Failure;
use cairn_ledger::hash::Hash;
use cairn_platform::own_file;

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
/// How many rows the notary has compared.
const AGREED: &str = "agreed";
/// The applicants' receipts.
pub const RECEIPTS: &str = "receipts.csv";
/// The receipts without secrets, with which the notary compares every row.
pub const OPEN_RECEIPTS: &str = "open-receipts.csv";
/// What the registrar publishes.
pub const PUBLIC: &str = "public-list.csv";
/// Its first lines, until the file is made.
pub const PREVIEW: &str = "public-preview.json";
/// The beacon's round, if somebody brought it as a file.
pub const ROUND: &str = "round.json";
/// The winners, with their lines of the office's list.
pub const WINNERS: &str = "winners.csv";
/// The report to print and seal.
pub const REPORT: &str = "report.html";
/// The folder with everybody's receipt.
pub const SHEETS: &str = "receipts";

/// The files of a lottery.
#[derive(Debug, Clone)]
pub struct Files(PathBuf);

impl Files {
    /// The files of the notary's comparison, which has a list of its own.
    pub fn compared(&self) -> Files {
        Files(self.path("compared"))
    }

    /// Whether the notary has compared a roster of so many rows with the registrar's list.
    pub fn is_compared(&self, rows: u64) -> bool {
        let compared = own_file::read_to_string(self.compared().path(AGREED));
        compared.is_ok_and(|agreed| agreed == rows.to_string())
    }

    /// Records that a roster of so many rows agrees with the list.
    pub fn mark_compared(&self, rows: u64) -> Result<(), Failure> {
        folder::write(&self.compared().path(AGREED), rows.to_string().as_bytes())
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
