//! Codes that an authority issues, and orders that it gives. Each task has a directory with all the files that the
//! task needs, so the desk can resume the task after an interruption, and after the second office's approval.

mod job;
mod order;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::ops::Range;
use std::path::PathBuf;

use cairn_audit::code::states;
use cairn_client::failure::Failure;
use cairn_client::ids::parse_hash;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_client::{drafts, system, terms};
use cairn_files::own_file;
use cairn_keys::Purpose;
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::hash::Hash;
use cairn_lists::table::{ListSource, Reading};
use cairn_office::code::codes_file::{List, Listed};
use cairn_office::code::list_checks::IssueRecord;
use cairn_proto::v1::{CodeStatus, Role};
use serde::{Deserialize, Serialize};

pub use self::job::start;
pub use self::order::{FollowUp, InEffect, NewStatus, Origin, Reviewed};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::draft_store::{Answers, StoredDraft};
use crate::store::folder::{self, Folder, Upload, file_error};
use crate::store::keys::{self, Author};
use crate::store::list_encoding::StoredEncoding;
use crate::ui::messages::Messages;
use crate::ui::widgets;

/// The file with the codes that were found for the people of the list, and their lines. For an issue, they are those of
/// the people who are left out.
const MATCHED: &str = "matched.json";
/// The file with the people, or the codes.
const LIST: &str = "list";

/// Codes that are issued or renewed, or an order.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Task {
    /// The name of its folder.
    pub id: String,
    /// The region of the codes.
    pub region: String,
    /// When it was begun.
    pub at_ms: u64,
    /// Whether a file has the people, or the codes.
    pub has_list: bool,
    /// The encoding of that file.
    encoding: StoredEncoding,
    /// What else was decided about that file.
    reading: Reading,
    /// The lines of that file that are not read. A laboratory's list may have long runs of results that do not count.
    skipped: Vec<Range<u64>>,
    /// For codes that are issued.
    pub issue: Option<NewCodes>,
    /// For a renewal: the new end of the codes.
    pub renew_until_ms: Option<u64>,
    /// For an order.
    pub order: Option<NewStatus>,
    /// What the order has set, once it is in effect.
    pub effect: Option<InEffect>,
    /// The number of the list's people for whom no code was found, and the first of their lines with the names.
    pub not_found: (usize, BTreeMap<u64, String>),
    /// The list's column of identities, if the clerk has named it.
    pub column: String,
    /// The issues in which those people were sought since.
    pub sought_in: BTreeSet<String>,
    /// The lines of those who were found there.
    pub found_later: BTreeSet<u64>,
    /// What the review has settled.
    pub reviewed: Reviewed,
    /// The lines of the codes that others have changed since the order was signed. With one, it cannot take effect.
    pub changed_lines: Vec<u64>,
    /// The ids of its follow-ups that the clerk has dropped.
    pub dropped: BTreeSet<String>,
    /// The codes that it has held back, and whose renewal the clerk has dropped, in hex.
    pub dropped_renewals: BTreeSet<String>,
    /// The draft that waits for an approval.
    pub draft: String,
    /// The id of the order in hex, once it is in effect.
    pub order_id: String,
    /// What was achieved, in Chinese and in English. Empty: it is not finished.
    pub done: (String, String),
    /// The form of an order, so that its draft can be edited.
    answers: Option<Answers>,
}

/// What the form of an issue says.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NewCodes {
    /// The number of new codes.
    pub count: u64,
    /// How long they are valid.
    pub days: u64,
    /// The list's column of identities.
    pub column: String,
    /// The number of people who have a code, and get no other.
    pub left_out: usize,
}

/// How far the approval of an order is. No code changes before the authority goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ApprovalStage {
    /// The other office has not signed yet.
    Awaited,
    /// An office has refused to sign, and signatures are missing.
    Refused,
    /// It has signed.
    Given,
    /// This office has withdrawn the draft, or it has expired since the last block. Only a new review helps.
    Void,
    /// The draft expired before it was recorded.
    Expired,
}

impl Task {
    /// A task for this region and this list. With the `answers`, its form can be filled in again.
    pub fn new(
        folder: &Folder,
        region: &str,
        answers: Answers,
        list: Option<&Upload>,
    ) -> Result<Task, DeskError> {
        let reading = list.map(|list| list.reading.clone()).unwrap_or_default();
        let skipped = Vec::from_iter(reading.skipped().iter().copied());
        let runs = skipped.chunk_by(|line, next| line + 1 == *next);
        let task = Task {
            id: hex::encode(system::random::<8>()),
            region: region.to_owned(),
            at_ms: system::now_ms(),
            answers: Some(answers),
            has_list: list.is_some(),
            encoding: StoredEncoding::new(list.and_then(|list| list.encoding)),
            reading: reading.skipping([]),
            skipped: runs.map(|run| run[0]..run[0] + run.len() as u64).collect(),
            ..Task::default()
        };
        folder::create(&task.dir(folder))?;
        if let Some(file) = list {
            file.move_to(&task.dir(folder).join(LIST))?;
        }
        Ok(task)
    }

    /// All tasks, the newest first.
    pub fn all(folder: &Folder) -> Vec<Task> {
        let found = fs::read_dir(folder.codes()).into_iter().flatten().flatten();
        let ids = found.filter_map(|entry| entry.file_name().into_string().ok());
        let mut tasks: Vec<Task> = ids.filter_map(|id| Task::read(folder, &id).ok()).collect();
        tasks.sort_by_key(|task| std::cmp::Reverse(task.at_ms));
        tasks
    }

    /// The task with this id.
    pub fn read(folder: &Folder, id: &str) -> Result<Task, DeskError> {
        let is_id = id.len() == 16 && id.bytes().all(|digit| digit.is_ascii_hexdigit());
        let text = is_id.then(|| own_file::read(folder.codes().join(id).join("task.json")).ok());
        let task = text
            .flatten()
            .and_then(|text| serde_json::from_slice(&text).ok());
        task.ok_or_else(|| DeskError::message("找不到这项工作。", "There is no such task."))
    }

    /// Removes it with its files.
    pub fn remove(&self, folder: &Folder) -> Result<(), Failure> {
        let dir = self.dir(folder);
        fs::remove_dir_all(&dir).map_err(|error| file_error(&dir, &error))
    }

    /// Keeps it.
    pub fn write(&self, folder: &Folder) -> Result<(), Failure> {
        let path = self.dir(folder).join("task.json");
        let text = serde_json::to_vec(self).map_err(|error| file_error(&path, &error))?;
        folder::write(&path, &text)
    }

    /// Its folder.
    pub fn dir(&self, folder: &Folder) -> PathBuf {
        folder.codes().join(&self.id)
    }

    /// The list. Its lines were checked when it arrived, maybe by an earlier release.
    pub fn list(&self, folder: &Folder) -> ListSource {
        let path = self.dir(folder).join(LIST);
        let encoding = self.encoding.for_file(&path);
        let skipped = self.skipped.iter().cloned().flatten();
        ListSource::new(path, self.reading.clone().skipping(skipped))
            .with_encoding(encoding)
            .unchecked()
    }

    /// The codes of an order or a renewal, with the lines of their people.
    pub fn listed(&self, folder: &Folder) -> Result<List, Failure> {
        let list = self.list(folder);
        match self.matched(folder)? {
            Some(codes) => Ok(List {
                file: list.path,
                codes,
            }),
            None => List::read(&list),
        }
    }

    /// Keeps the codes that were found for the people of its list. A later issue must not change them.
    pub fn keep_matched(&self, folder: &Folder, codes: &[Listed]) -> Result<(), Failure> {
        let (path, codes) = (self.dir(folder).join(MATCHED), codes.iter());
        let codes = Vec::from_iter(codes.map(|it| (it.line, hex::encode(it.code))));
        let text = serde_json::to_vec(&codes).map_err(|error| file_error(&path, &error))?;
        folder::write(&path, &text)
    }

    /// Those codes, if any were kept.
    pub fn matched(&self, folder: &Folder) -> Result<Option<Vec<Listed>>, Failure> {
        let path = self.dir(folder).join(MATCHED);
        let text = match own_file::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            text => text.map_err(|error| file_error(&path, &error))?,
        };
        let codes: Vec<(u64, String)> =
            serde_json::from_slice(&text).map_err(|error| file_error(&path, &error))?;
        let listed = |(line, code): (u64, String)| {
            let code = parse_hash(&code)
                .map_err(|error| file_error(&path, &error))?
                .0;
            Ok(Listed { code, line })
        };
        codes
            .into_iter()
            .map(listed)
            .collect::<Result<_, _>>()
            .map(Some)
    }

    /// The lines of an issue's list that get no code.
    pub fn lines_without_code(&self, folder: &Folder) -> Result<BTreeSet<u64>, Failure> {
        Ok(self
            .matched(folder)?
            .iter()
            .flatten()
            .map(|it| it.line)
            .collect())
    }

    /// How many people it has left out.
    pub fn left_out(&self) -> usize {
        let of_issue = self.issue.as_ref().map(|it| it.left_out);
        of_issue.unwrap_or(self.reviewed.left_out.len())
    }

    /// Until when the codes of an issue or a renewal were meant to be valid.
    pub fn meant_until_ms(&self) -> Option<u64> {
        let days = self.issue.as_ref().map(|it| it.days.saturating_mul(DAY_MS));
        self.renew_until_ms
            .or(days.map(|ms| self.at_ms.saturating_add(ms)))
    }

    /// The list of the codes that were not renewed. It exists only if there are some.
    pub fn held_back_file(&self, folder: &Folder) -> PathBuf {
        self.dir(folder).join("not-renewed.csv")
    }

    /// The file with the codes that were issued.
    pub fn codes(&self, folder: &Folder) -> PathBuf {
        self.dir(folder).join("codes.csv")
    }

    /// The list of people and its column of identities, if the codes are bound to holders.
    pub fn people(&self, folder: &Folder) -> Option<(ListSource, &str)> {
        let new = self.issue.as_ref().filter(|_| self.has_list)?;
        Some((self.list(folder), &new.column))
    }

    /// The files in which its holders are found, if it has issued codes to a list of people.
    pub fn record(&self, folder: &Folder) -> Option<IssueRecord> {
        let (list, column) = self.people(folder)?;
        let codes = self.codes(folder);
        codes.exists().then(|| IssueRecord {
            codes,
            holders: Some((list, column.to_owned())),
        })
    }

    /// Whether it issues codes.
    pub fn is_issue(&self) -> bool {
        self.issue.is_some()
    }

    /// Whether nothing is left to do.
    pub fn is_done(&self) -> bool {
        !self.done.1.is_empty()
    }

    /// The codes that it changes, if it is the order with this id.
    pub fn codes_of_order(&self, folder: &Folder, id: &[u8]) -> Option<List> {
        let id = hex::encode(id);
        let is_it = self.order_id == id || self.draft == id;
        is_it.then(|| self.listed(folder).ok())?
    }

    /// The id of its order, once that is in effect.
    pub fn order_id(&self) -> Option<Hash> {
        parse_hash(&self.order_id).ok()
    }

    /// Whether it is the order of a follow-up.
    pub fn is_restoring(&self) -> bool {
        self.order.as_ref().is_some_and(NewStatus::is_restoring)
    }

    /// Whether it corrects a code after an appeal.
    pub fn is_correction(&self) -> bool {
        self.order.as_ref().is_some_and(|it| !it.appeal.is_empty())
    }

    /// Whether it corrects a code after this appeal. One that has left its person out does not.
    pub fn follows(&self, appeal: &Hash) -> bool {
        let order = self.order.as_ref().filter(|_| self.left_out() == 0);
        order.is_some_and(|order| order.appeal == appeal.to_string())
    }

    /// How far the approval of its draft is. None if it has no draft, or is done.
    pub async fn approval(
        &self,
        folder: &Folder,
        session: &Session,
    ) -> Result<Option<ApprovalStage>, Failure> {
        let Some(id) = parse_hash(&self.draft).ok().filter(|_| !self.is_done()) else {
            return Ok(None);
        };
        let (recorded, checkpoint) = states::order(session, &id).await?;
        if recorded.is_some() {
            return Ok(Some(ApprovalStage::Given));
        }
        let (entry, is_refused) = match StoredDraft::read(folder, &id) {
            Ok(item) if item.meta.is_withdrawn => return Ok(Some(ApprovalStage::Void)),
            Ok(item) => {
                let is_refused = !item.meta.refusals.is_empty() || !item.meta.refused.is_empty();
                (item.entry, is_refused)
            }
            // Somebody removed it from the inbox.
            Err(_) => match drafts::read(&self.own_draft(folder)) {
                Ok(entry) => (entry, false),
                Err(_) => return Ok(None),
            },
        };
        let not_after_ms = drafts::envelope(&entry)?.not_after_ms;
        // Only by the ledger's time does the order's step draft it again. That stands still without entries.
        if not_after_ms < checkpoint.header().timestamp_ms {
            return Ok(Some(ApprovalStage::Expired));
        } else if not_after_ms < system::now_ms() {
            return Ok(Some(ApprovalStage::Void));
        }
        let is_signed = entry.signatures.len() > 1;
        let is_complete = is_signed && session.check(&entry).await.is_ok_and(|it| it.is_empty());
        Ok(Some(match is_complete {
            true => ApprovalStage::Given,
            false if is_refused => ApprovalStage::Refused,
            false => ApprovalStage::Awaited,
        }))
    }

    /// The order's own copy of its draft.
    pub fn own_draft(&self, folder: &Folder) -> PathBuf {
        self.dir(folder).join("order.draft")
    }

    /// The signed order with its changes.
    pub fn resume_file(&self, folder: &Folder) -> PathBuf {
        self.dir(folder).join("order.json")
    }

    /// Notes that its order is in effect, and has changed so many codes.
    pub fn finish_order(&mut self, id: &Hash, changed: u32) -> Bilingual {
        let [zh, en] = [Messages::CHINESE, Messages::ENGLISH]
            .map(|msg| msg.order_is_in_effect(count(changed.into())));
        (self.order_id, self.done) = (id.to_string(), (zh.clone(), en.clone()));
        Bilingual::new(zh, en)
    }

    /// The key of its job.
    pub fn job_key(&self) -> String {
        format!("codes/{}", self.id)
    }

    /// What it does, in a few words.
    pub fn title(&self, msg: Messages) -> String {
        match &self.order {
            Some(order) => {
                let status = CodeStatus::try_from(order.status).unwrap_or_default();
                let status = terms::code_status(status).in_language(msg.0);
                let what = match order.appeal_number {
                    Some(number) => msg.correction_after_appeal(number),
                    None => msg.order_status(),
                };
                format!(
                    "{what}{}{status} · {}",
                    msg.colon(),
                    widgets::untrusted_str(&order.reason)
                )
            }
            None if self.renew_until_ms.is_some() => msg.renew_codes(),
            None => msg.issue_codes(),
        }
    }
}

/// The authority among the office's keys.
pub async fn authority(desk: &Desk, session: &Session) -> Result<Author, DeskError> {
    let mut own = keys::authors(session, &desk.keys()).await?.into_iter();
    let authority = own.find(|author| author.role == Role::Authority);
    authority.ok_or_else(|| keys::no_key(Purpose::Author))
}

/// Drops the unfinished order with this draft, if there is one.
pub fn forget_order(desk: &Desk, draft: &Hash) -> Result<(), DeskError> {
    for task in Task::all(&desk.folder) {
        if task.draft == draft.to_string() && !task.is_done() {
            desk.jobs.ensure_idle(&task.job_key())?;
            task.remove(&desk.folder)?;
        }
    }
    Ok(())
}
