//! Digits that the notary has entered and not recorded yet. They are read aloud first, because nothing can
//! correct them on the ledger.

use std::path::PathBuf;

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_ledger::apps::lottery::rows::{RowName, taking_part};
use cairn_office::lottery::dice::{self, Digits};
use cairn_proto::v1;
use serde::{Deserialize, Serialize};

use crate::desk::Desk;
use crate::error::{AtField as _, DeskError};
use crate::store::documents;
use crate::store::folder::Upload;
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::files::Files;

/// The file that keeps them.
const ENTERED: &str = "digits.json";

/// What the notary entered.
#[derive(Debug, Serialize, Deserialize)]
pub struct Entered {
    /// The digits, in their order.
    pub digits: Vec<u8>,
    /// The numbers of those who called them.
    pub callers: Vec<u64>,
    /// The office's copy of the recording.
    pub recording: PathBuf,
    attempt: u32,
}

impl Entered {
    /// What was entered for this attempt and this list.
    pub fn read(files: &Files, state: &v1::LotteryState) -> Option<Entered> {
        let entered: Entered = files.read_json(ENTERED)?;
        let is_current = files.is_current(ENTERED, &Basis::Roster.inputs(state));
        (is_current && entered.attempt == state.attempt).then_some(entered)
    }

    /// The `given` digits, if the rules would accept them. Without a file, the recording is the one chosen before.
    pub fn new(
        desk: &Desk,
        lottery: &Proven,
        given: Digits,
        recording: Option<&Upload>,
    ) -> Result<Entered, DeskError> {
        let wanted = u64::from(lottery.rules()?.representatives).min(taking_part(&lottery.state));
        let has_all_digits = given.digits.len() as u64 == wanted;
        dice::check(lottery, &given).at(if has_all_digits { "callers" } else { "digits" })?;
        let before = Entered::read(&Files::of(desk, &lottery.id)?, &lottery.state);
        let recording = match (recording, before) {
            (Some(file), _) => documents::save(&desk.folder, file).at("document")?.path,
            (None, Some(before)) => before.recording,
            (None, None) => return Err(DeskError::no_file().at("document")),
        };
        Ok(Entered {
            digits: given.digits,
            callers: given.callers.into_iter().map(RowName::value).collect(),
            recording,
            attempt: lottery.state.attempt,
        })
    }

    /// Keeps it for the review.
    pub fn write(&self, files: &Files, state: &v1::LotteryState) -> Result<(), Failure> {
        files.write_json(ENTERED, self)?;
        files.stamp(ENTERED, &Basis::Roster.inputs(state))
    }

    /// As the step that records them takes them.
    pub fn given(&self) -> Digits {
        Digits {
            digits: self.digits.clone(),
            callers: self.callers.iter().copied().map(RowName::Number).collect(),
        }
    }

    /// Digits and callers as people type them.
    pub fn as_typed(&self) -> (String, String) {
        let digits: Vec<String> = self.digits.iter().map(u8::to_string).collect();
        let callers: Vec<String> = self.callers.iter().map(u64::to_string).collect();
        (digits.join(" "), callers.join(", "))
    }

    /// The name of the recording's file.
    pub fn recording_name(&self) -> String {
        let name = self.recording.file_name().unwrap_or_default();
        name.to_string_lossy().into_owned()
    }
}
