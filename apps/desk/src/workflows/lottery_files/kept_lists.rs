//! Where a lottery's lists are kept: the registered list, and at most one pending list.
//!
//! ```text
//! lists/HASH        a file as it was chosen, under its hash
//! pending.json      the list that was chosen last, until it is registered or discarded
//! registered.json   the list that was registered last
//! ```
//!
//! Only a pending list can be changed. A file that was ever registered is never changed or deleted, and all steps
//! after the registration read that copy. The notary's list for the comparison is pending in a directory of its own.

use cairn_client::failure::Failure;
use cairn_office::lottery::applicants::Applicants;
use cairn_proto::v1::{self, LotteryStage};
use serde::{Deserialize, Serialize};

use super::files::{Files, INNER, PROBLEMS, RETURNED};
use super::list::List;
use crate::error::DeskError;
use crate::store::documents;
use crate::store::folder::{self, Upload, file_error};
use crate::ui::messages::{Messages, messages};

const PENDING: &str = "pending.json";
const REGISTERED: &str = "registered.json";
/// The files that are made from the pending list.
pub const OF_PENDING: [&str; 3] = [INNER, RETURNED, PROBLEMS];

messages! {
    registered_list_is_lost() "办事台里没有登记时所用名单的完好副本。请在摇号的页面上重新选择那份名单。" "The desk has no intact copy of the list that was registered. Choose that list again on the lottery's page.";
    pending_list_blocks_lock() "新选的名单还没有登记，现在锁定会漏掉其中的改动。请先登记，或者放弃那份名单。" "The list that you chose is not registered yet, and a lock would leave its changes out. Register it first, or discard it.";
}

/// The list whose people are on the ledger.
#[derive(Debug, Serialize, Deserialize)]
pub struct RegisteredList {
    list: List,
    /// The number of corrections of the roster when it was registered.
    pub corrections: usize,
    /// The hashes of the files that were registered before.
    earlier: Vec<String>,
}

impl RegisteredList {
    /// The list that this desk has registered last.
    pub fn read(files: &Files) -> Option<RegisteredList> {
        files.read_json(REGISTERED)
    }

    /// Like [`RegisteredList::read`], unless its file is lost.
    pub fn usable(files: &Files) -> Option<RegisteredList> {
        RegisteredList::read(files).filter(|registered| registered.list.path(files).exists())
    }

    /// Its name and columns.
    pub fn list(&self) -> &List {
        &self.list
    }

    /// The list for a step of the office. A file without the right hash is set aside, so that the page asks for it.
    pub fn applicants(&self, files: &Files) -> Result<Applicants, DeskError> {
        let path = self.list.path(files);
        if path.exists() {
            if documents::hash_of(&path)?.to_string() == self.list.hash {
                return Ok(self.list.applicants(files));
            }
            Upload::new(String::new(), path.clone()).move_to(&path.with_extension("damaged"))?;
        }
        Err(Messages::error(Messages::registered_list_is_lost))
    }

    fn hashes(self) -> Vec<String> {
        let mut hashes = self.earlier;
        hashes.push(self.list.hash);
        hashes
    }
}

impl List {
    /// The list that was chosen, and is neither registered nor discarded.
    pub fn pending(files: &Files) -> Option<List> {
        files.read_json(PENDING)
    }

    /// Stores the changes of the pending list.
    pub fn save_pending(&self, files: &Files) -> Result<(), Failure> {
        files.write_json(PENDING, self)
    }

    /// Moves the list's file to its place.
    pub fn keep_file(&self, files: &Files, upload: &Upload) -> Result<(), Failure> {
        let path = self.path(files);
        folder::create(cairn_client::file::folder_of(&path))?;
        upload.move_to(&path)
    }

    /// Makes a list that was [read from this upload](List::from_upload) the pending one, and deletes the one before.
    pub fn make_pending(mut self, files: &Files, upload: &Upload) -> Result<List, Failure> {
        let before = List::pending(files);
        self.is_being_registered = before
            .as_ref()
            .is_some_and(|before| before.is_being_registered);
        self.keep_file(files, upload)?;
        self.inspect(files);
        self.save_pending(files)?;
        files.remove(&OF_PENDING);
        if let Some(before) = before.filter(|before| before.hash != self.hash) {
            before.delete_file(files)?;
        }
        Ok(self)
    }

    /// Whether the pending list can be discarded. A part of an unfinished registration may be on the ledger, and the
    /// registered list would lack those people.
    pub fn can_be_discarded(&self, lottery: &v1::LotteryState) -> bool {
        !self.is_being_registered || lottery.stage() != LotteryStage::Open
    }

    /// Deletes the pending list, and all that was made from it.
    pub fn discard(self, files: &Files) -> Result<(), Failure> {
        // The record goes last, so that an interrupted step leaves no list that nobody sees.
        files.remove(&OF_PENDING);
        self.delete_file(files)?;
        let path = files.path(PENDING);
        std::fs::remove_file(&path).map_err(|error| file_error(&path, &error))
    }

    /// Makes it the registered list of a roster with so many corrections. No list is pending afterwards.
    pub fn make_registered(mut self, files: &Files, corrections: usize) -> Result<(), Failure> {
        self.is_being_registered = false;
        self.added = None;
        let earlier = RegisteredList::read(files).map(RegisteredList::hashes);
        let registered = RegisteredList {
            list: self,
            corrections,
            earlier: earlier.unwrap_or_default(),
        };
        files.write_json(REGISTERED, &registered)?;
        files.remove(&[PENDING]);
        files.remove(&OF_PENDING);
        Ok(())
    }

    /// Deletes the list's file, unless the same file was ever registered.
    fn delete_file(&self, files: &Files) -> Result<(), Failure> {
        let registered = RegisteredList::read(files).map(RegisteredList::hashes);
        let path = self.path(files);
        if registered.is_some_and(|hashes| hashes.contains(&self.hash)) || !path.exists() {
            return Ok(());
        }
        std::fs::remove_file(&path).map_err(|error| file_error(&path, &error))
    }
}
