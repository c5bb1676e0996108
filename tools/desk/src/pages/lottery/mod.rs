//! Lotteries, one step at a time: what the office has to do next, and whom it waits for.
//!
//! The files of a lottery are in a folder of their own. A long step reads only these files, so the desk can
//! continue it after a restart.

pub mod jobs;
pub mod list;
pub mod overview;
mod panels;
pub mod rules;
pub mod steps;

use std::path::PathBuf;
use std::sync::Arc;

use cairn_client::failure::Failure;
use cairn_client::session::parse_hash;
use cairn_keys::Purpose;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::tag_files::Announced;
use cairn_proto::v1;

use crate::desk::Desk;
use crate::error::Wrong;
use crate::store::folder::{self, failed};
use crate::store::keys::{Author, Key, Keys};
use crate::ui::form::Upload;

/// The files of a lottery.
#[derive(Debug, Clone)]
pub struct Files(PathBuf);

impl Files {
    /// Those of the notary's comparison, which has a list of its own.
    pub fn compared(&self) -> Files {
        Files(self.path("compared"))
    }

    /// Whether the notary has compared a roster of so many rows with the registrar's list.
    pub fn is_compared(&self, rows: u64) -> bool {
        let compared = std::fs::read_to_string(self.compared().path(AGREED));
        compared.is_ok_and(|agreed| agreed == rows.to_string())
    }

    /// Notes that they agree.
    pub fn note_compared(&self, rows: u64) -> Result<(), Failure> {
        folder::write(&self.compared().path(AGREED), rows.to_string().as_bytes())
    }

    /// Creates the folder.
    pub fn create(&self) -> Result<(), Failure> {
        std::fs::create_dir_all(&self.0).map_err(|error| failed(&self.0, &error))
    }

    /// Those of this lottery.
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
    pub fn take(&self, upload: &Upload, name: &str) -> Result<(), Failure> {
        let path = self.path(name);
        std::fs::rename(&upload.path, &path).map_err(|error| failed(&path, &error))
    }

    /// Removes files that are out of date.
    pub fn drop(&self, names: &[&str]) {
        for name in names {
            let _ = std::fs::remove_file(self.path(name));
        }
    }
}

/// The registrar's part of the tags, for the notary.
pub const INNER: &str = "inner.tags";
/// The same as the notary received it.
pub const RECEIVED: &str = "received.tags";
/// The complete tags, which the notary made.
pub const OUTER: &str = "outer.tags";
/// The complete tags, as they came back to the registrar.
pub const RETURNED: &str = "returned.tags";
/// How many rows the notary has compared.
const AGREED: &str = "agreed";
/// The applicants' receipts.
pub const RECEIPTS: &str = "receipts.csv";
/// The same without secrets, with which the notary compares every row.
pub const OPEN_RECEIPTS: &str = "open-receipts.csv";

/// Files the tags that another office made.
pub fn receive_tags(desk: &Desk, tags: &Announced, file: &Upload) -> Result<(), Wrong> {
    desk.work.check_free(&jobs::place(&tags.lottery_id))?;
    let files = Files::of(desk, &tags.lottery_id)?;
    let name = if tags.is_inner { RECEIVED } else { RETURNED };
    files.drop(if tags.is_inner { &[OUTER] } else { &[] });
    Ok(files.take(file, name)?)
}

/// Continues the long steps that were interrupted, if they need no passphrase.
pub fn resume(desk: &Arc<Desk>) {
    let folders = std::fs::read_dir(desk.folder.lotteries());
    for folder in folders.into_iter().flatten().flatten() {
        let name = folder.file_name();
        if let Some(id) = name.to_str().and_then(|name| parse_hash(name).ok()) {
            jobs::resume(desk, &id);
        }
    }
}

/// Who the office is in a lottery.
#[derive(Debug)]
pub struct Roles {
    keys: Keys,
    authors: Vec<Author>,
}

impl Roles {
    /// The office with these keys, which the ledger knows as `authors`.
    pub fn new(keys: Keys, authors: Vec<Author>) -> Roles {
        Roles { keys, authors }
    }

    /// The office's key, if it is the author with this id.
    pub fn is(&self, id: &[u8]) -> Option<&Author> {
        self.authors.iter().find(|author| author.id == id)
    }

    /// The same, for a step that only this author can take.
    pub fn office(&self, id: &[u8]) -> Result<&Author, Wrong> {
        self.is(id).ok_or_else(|| {
            Wrong::told(
                "规则规定这一步由另一家单位完成。",
                "By the rules, another office takes this step.",
            )
        })
    }

    /// Whether the office is registered under this name.
    pub fn has_name(&self, name: &str) -> bool {
        self.authors.iter().any(|author| author.name == name)
    }

    /// Any key that can submit entries.
    pub fn any(&self) -> Option<&Author> {
        self.authors.first()
    }

    /// The tag key with this commitment.
    pub fn tag(&self, commitment: &[u8]) -> Option<&Key> {
        self.keys.with(Purpose::Tag, commitment)
    }

    /// The office's seed key, if it contributes to this lottery.
    pub fn contributes<'a>(
        &self,
        contributors: impl IntoIterator<Item = &'a v1::Contributor>,
    ) -> Option<(&Key, &'a v1::Contributor)> {
        let mut contributors = contributors.into_iter();
        contributors.find_map(|named| {
            let key = self.keys.with(Purpose::Seed, &named.seed_key)?;
            Some((key, named))
        })
    }

    /// The seed key of a private beacon.
    pub fn beacon(&self, beacon: &v1::BeaconChain) -> Option<&Key> {
        self.keys.with(Purpose::Seed, &beacon.public_key)
    }
}
