//! The files that the office keeps for one lottery.

use std::path::PathBuf;

use cairn_client::failure::Failure;
use cairn_client::ids::parse_hash;
use cairn_files::own_file;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::receipts::Lines;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::desk::Desk;
use crate::store::folder::{self, Upload, file_error};
use crate::store::inputs::{self, Inputs};

/// The registrar's part of the tags, for the notary.
pub const INNER: &str = "inner.tags";
/// The registrar's part, as the notary received it.
pub const RECEIVED: &str = "received.tags";
/// The complete tags, which the notary made.
pub const OUTER: &str = "outer.tags";
/// The complete tags, as they came back to the registrar.
pub const RETURNED: &str = "returned.tags";
/// The invalid lines of the pending list, to be sent back.
pub const PROBLEMS: &str = "problems.csv";
/// The applicants' receipts.
pub const RECEIPTS: &str = "receipts.csv";
/// The receipts without secrets, with which the notary compares every row.
pub const OPEN_RECEIPTS: &str = "open-receipts.csv";
/// The beacon's round, if somebody brought it as a file.
pub const ROUND: &str = "round.json";
/// The address of the relay that somebody entered for this lottery.
pub const RELAY: &str = "relay";

/// The files of a lottery.
#[derive(Debug, Clone)]
pub struct Files(PathBuf);

impl Files {
    /// The files of the notary's comparison, which has a list of its own.
    pub fn compared(&self) -> Files {
        Files(self.path("compared"))
    }

    /// Notes that the file or directory with this name was made from these inputs.
    pub fn stamp(&self, name: &str, inputs: &Inputs) -> Result<(), Failure> {
        inputs.record(&self.path(name))
    }

    /// Whether the file or directory exists, and was made from these inputs.
    pub fn is_current(&self, name: &str, inputs: &Inputs) -> bool {
        inputs.match_file(&self.path(name))
    }

    /// Forgets from what the file or directory was made, so that it is no longer offered.
    pub fn withdraw(&self, name: &str) {
        inputs::withdraw(&self.path(name));
    }

    /// Reads a JSON file, if it exists.
    pub fn read_json<T: DeserializeOwned>(&self, name: &str) -> Option<T> {
        serde_json::from_slice(&own_file::read(self.path(name)).ok()?).ok()
    }

    /// Writes a JSON file.
    pub fn write_json(&self, name: &str, value: &impl Serialize) -> Result<(), Failure> {
        let path = self.path(name);
        let text = serde_json::to_vec(value).map_err(|error| file_error(&path, &error))?;
        folder::write(&path, &text)
    }

    /// Whether the receipts contain the holder keys. The desk makes a key for everybody, or for nobody.
    pub fn has_holder_keys(&self, id: &Hash) -> bool {
        let lines = Lines::open(&self.path(RECEIPTS), id);
        let first = lines.and_then(|mut lines| lines.next_receipt());
        first.is_ok_and(|first| first.is_some_and(|receipt| receipt.holder_secret.is_some()))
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

    /// The lotteries that have files here.
    pub fn ids(desk: &Desk) -> Vec<Hash> {
        let entries = std::fs::read_dir(desk.folder.lotteries());
        let entries = entries.into_iter().flatten().flatten();
        let directories = entries.filter(|entry| entry.path().is_dir());
        directories
            .filter_map(|entry| parse_hash(entry.file_name().to_str()?).ok())
            .collect()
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
            self.withdraw(name);
            let _ = std::fs::remove_file(self.path(name));
        }
    }
}
