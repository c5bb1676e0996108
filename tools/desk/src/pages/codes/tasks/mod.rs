//! Codes that an authority issues, and orders that it gives. Each has a folder with all that it needs, so that
//! it can be continued after an interruption, and after the second office has approved it.

mod job;
mod order;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cairn_client::failure::Failure;
use cairn_client::session::{Session, parse_hash};
use cairn_client::text::count;
use cairn_client::{drafts, system};
use cairn_keys::Purpose;
use cairn_ledger::canonical;
use cairn_ledger::code::DAY_MS;
use cairn_ledger::hash::Hash;
use cairn_office::code::codes_file::{self, List};
use cairn_office::code::states;
use cairn_office::language::Both;
use cairn_office::table::{ListSource, Reading, Table};
use cairn_office::terms;
use cairn_platform::own_file;
use cairn_proto::v1::{self, CodeStatus, EntryKind, Role};
use maud::html;
use serde::{Deserialize, Serialize};

use super::people;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::review::{Proposal, confirmed};
use crate::store::draft_store::{Answers, StoredDraft};
use crate::store::folder::{self, Folder, Upload, file_error};
use crate::store::keys::{self, Author};
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
use crate::ui::widgets;
pub use job::start;
pub use order::{FollowUp, NewStatus, Origin, Reviewed};

/// The file with the people, or the codes.
pub const LIST: &str = "list";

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
    /// What was decided about that file.
    reading: Reading,
    /// For codes that are issued.
    issue: Option<NewCodes>,
    /// For a renewal: the new end of the codes.
    pub renew_until_ms: Option<u64>,
    /// For an order.
    pub order: Option<NewStatus>,
    /// What the review of an order has settled.
    pub reviewed: Reviewed,
    /// The lines of the codes that others have changed since the order was signed. With one, it cannot take effect.
    pub changed_lines: Vec<u64>,
    /// The ids of its follow-ups that the clerk has dropped.
    pub dropped: BTreeSet<String>,
    /// The draft that waits for an approval.
    pub draft: String,
    /// The id of the order in hex, once it is in effect.
    order_id: String,
    /// What was achieved, in Chinese and in English. Empty: it is not finished.
    pub done: (String, String),
    /// The form of an order, so that its draft can be edited.
    answers: Option<Answers>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct NewCodes {
    count: u64,
    days: u64,
    column: String,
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
    /// The draft expired before it was recorded.
    Expired,
}

/// The column that was typed, if the list has it; otherwise the one that the list suggests.
fn identity_column(people: &Upload, typed: &str) -> Result<String, DeskError> {
    if typed.is_empty() {
        return Ok(codes_file::column_of_identities(&people.as_decided())?);
    }
    let table = Table::open(&people.as_decided(), None);
    let table = table.map_err(|error| error.failure(Path::new(&people.name)))?;
    let table = table.headed(&[typed]);
    if table.has(typed) {
        return Ok(typed.to_owned());
    }
    let all = table.headings();
    let all = all.map_err(|error| error.failure(Path::new(&people.name)))?;
    Err(DeskError::message(
        format!("名单里没有“{typed}”这一列。请填写其中一列的名称：{all}"),
        format!("The list has no column \"{typed}\". Enter one of these: {all}"),
    ))
}

impl Task {
    /// A task with the region and the list of a form.
    pub fn new(folder: &Folder, form: &Form, list: Option<&Upload>) -> Result<Task, DeskError> {
        let task = Task {
            id: hex::encode(system::random::<8>()),
            region: form.text("region").to_owned(),
            at_ms: system::now_ms(),
            answers: Some(form.answers()),
            has_list: list.is_some(),
            reading: list.map(|list| list.reading.clone()).unwrap_or_default(),
            ..Task::default()
        };
        folder::create(&task.dir(folder))?;
        if let Some(file) = list {
            file.move_to(&task.dir(folder).join(LIST))?;
        }
        Ok(task)
    }

    /// A task with the region and a copy of the list of this one.
    pub fn with_same_list(&self, folder: &Folder) -> Result<Task, DeskError> {
        let task = Task {
            id: hex::encode(system::random::<8>()),
            region: self.region.clone(),
            at_ms: system::now_ms(),
            has_list: true,
            reading: self.reading.clone(),
            ..Task::default()
        };
        folder::create(&task.dir(folder))?;
        let list = self.dir(folder).join(LIST);
        let content = own_file::read(&list).map_err(|error| file_error(&list, &error))?;
        folder::write(&task.dir(folder).join(LIST), &content)?;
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
        ListSource::new(self.dir(folder).join(LIST), self.reading.clone()).unchecked()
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
        is_it.then(|| List::of(&self.list(folder)).ok())?
    }

    /// What it continues, if it is the order of a follow-up.
    pub fn origin(&self) -> Option<&Origin> {
        self.order.as_ref()?.origin.as_ref()
    }

    /// Whether it corrects a code after this appeal.
    pub fn follows(&self, appeal: &Hash) -> bool {
        let order = self.order.as_ref();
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
        // By the ledger's time, as the order's step decides it.
        if drafts::envelope(&entry)?.not_after_ms < checkpoint.header().timestamp_ms {
            return Ok(Some(ApprovalStage::Expired));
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
    pub fn finish_order(&mut self, id: &Hash, changed: u32) -> Both {
        let [zh, en] = [Messages::CHINESE, Messages::ENGLISH]
            .map(|msg| msg.order_is_in_effect(count(changed.into())));
        (self.order_id, self.done) = (id.to_string(), (zh.clone(), en.clone()));
        Both::of(zh, en)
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
                format!(
                    "{}: {status} · {}",
                    msg.order_status(),
                    widgets::untrusted_str(&order.reason)
                )
            }
            None if self.renew_until_ms.is_some() => msg.renew_codes(),
            None => msg.issue_codes(),
        }
    }
}

/// Issues the codes that a form describes.
pub async fn issue(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let (msg, people) = (desk.messages(), form.list(ListField::Holders));
    let mut new = NewCodes {
        count: form.number("count").unwrap_or(0),
        days: form.number("days").unwrap_or(0),
        column: String::new(),
    };
    let mut with_code = 0;
    if let Some(people) = people {
        new.column = identity_column(people, form.text("column"))?;
        let (_, holders) = codes_file::holders(&people.as_decided(), &new.column)?;
        new.count = holders.len() as u64;
        with_code = having_a_code(&desk.folder, form, holders);
    } else if new.count == 0 {
        return Err(DeskError::message(
            "请选择人员名单，或填写数量。",
            "Choose a list of people, or enter a number.",
        ));
    }
    if new.days == 0 {
        return Err(DeskError::message(
            "请填写有效天数。",
            "Enter how many days they are valid.",
        ));
    }
    let body = v1::CodeIssue {
        region: form.text("region").to_owned(),
        valid_until_ms: after_days(form, new.days),
        ..Default::default()
    };
    let session = desk.session().await?;
    let authority = authority(desk, &session).await?;
    let mut proposal = Proposal::new(EntryKind::CodeIssue, canonical::encode(&body), &authority);
    proposal
        .facts
        .push((msg.how_many(), html! { strong { (count(new.count)) } }));
    proposal
        .facts
        .extend(people.map(|list| people::named(msg, list)));
    let headed = |table: Table| table.headed(&[&new.column]);
    let confirmed_lines =
        people.and_then(|list| people::confirmed(msg, &list.as_decided(), headed));
    proposal.facts.extend(confirmed_lines);
    if with_code > 0 {
        let warning = html! { strong.red { (msg.have_a_code(count(with_code))) } };
        proposal.facts.push((msg.remarks(), warning));
    }
    let passphrases = confirmed(desk, &session, form, proposal).await?;
    let task = Task {
        issue: Some(new),
        ..Task::new(&desk.folder, form, people)?
    };
    start(desk, task, passphrases).await
}

/// The codes that these tasks have renewed beyond `at_ms`.
fn renewed_beyond(folder: &Folder, tasks: &[Task], at_ms: u64) -> BTreeSet<[u8; 32]> {
    let codes = |list: Option<List>| -> BTreeSet<[u8; 32]> {
        let listed = list.into_iter().flat_map(|list| list.codes);
        listed.map(|listed| listed.code).collect()
    };
    let mut valid = BTreeSet::new();
    for task in tasks {
        if task.is_done() && task.renew_until_ms.is_some_and(|until_ms| at_ms < until_ms) {
            let listed = codes(List::of(&task.list(folder)).ok());
            let left_out = codes(List::read(&task.held_back_file(folder)).ok());
            valid.extend(listed.difference(&left_out));
        }
    }
    valid
}

/// How many of these people have a code of the form's region that this desk has issued, and that has not expired.
fn having_a_code(folder: &Folder, form: &Form, holders: Vec<String>) -> u64 {
    let mut without = BTreeSet::from_iter(holders);
    let all = without.len();
    let tasks = Task::all(folder);
    let renewed = renewed_beyond(folder, &tasks, form.at_ms);
    for task in &tasks {
        let days = task.issue.as_ref().map_or(0, |issue| issue.days);
        let is_valid = form.at_ms < task.at_ms.saturating_add(days.saturating_mul(DAY_MS));
        let is_ours = task.is_done() && task.region == form.text("region");
        let counts = is_ours && (is_valid || !renewed.is_empty());
        let Some((list, column)) = task.people(folder).filter(|_| counts) else {
            continue;
        };
        let codes = codes_file::read_new(&task.codes(folder)).unwrap_or_default();
        let holders = codes_file::holders(&list, column).unwrap_or_default().1;
        for (at, holder) in holders.iter().enumerate() {
            if is_valid || codes.get(at).is_some_and(|it| renewed.contains(&it.code)) {
                without.remove(holder);
            }
        }
    }
    (all - without.len()) as u64
}

/// The time so many days after a form was filled in.
pub fn after_days(form: &Form, days: u64) -> u64 {
    form.at_ms.saturating_add(days.saturating_mul(DAY_MS))
}

/// The authority among the office's keys.
pub async fn authority(desk: &Desk, session: &Session) -> Result<Author, DeskError> {
    let mut own = keys::authors(session, &desk.keys()).await?.into_iter();
    let authority = own.find(|author| author.role == Role::Authority);
    authority.ok_or_else(|| keys::no_key(Purpose::Author))
}
