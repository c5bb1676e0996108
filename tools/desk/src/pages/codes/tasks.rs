//! Codes that an authority issues, and orders that it gives. Each has a folder with all that it needs, so that
//! it can be continued after an interruption, and after the second office has approved it.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session::{Session, connect, parse_hash};
use cairn_client::text::count;
use cairn_client::{drafts, system};
use cairn_keys::Purpose;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::kinds::default_visibility;
use cairn_office::code::codes_file::{self, List};
use cairn_office::code::issue::{Issue, People, issue_to};
use cairn_office::code::order::{Approval, Order, Signers, order};
use cairn_office::language::Both;
use cairn_office::table::{Reading, Table};
use cairn_office::terms;
use cairn_platform::own_file;
use cairn_proto::schema::CODE_STATUS;
use cairn_proto::v1::{self, CodeStatus, EntryKind, OrderMode, Role};
use csv::StringRecord;
use maud::{Markup, html};
use serde::{Deserialize, Serialize};

use crate::desk::Desk;
use crate::error::DeskError;
use crate::job_runner::Job;
use crate::pages::entry::fields::label;
use crate::store::documents;
use crate::store::draft_store::{self, StoredDraft};
use crate::store::folder::{self, Folder, Upload, file_error};
use crate::store::keys::{self, Author, Passphrases};
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Need, field, notice, passphrase, time, untrusted};

/// The file with the people, or the codes.
const LIST: &str = "list";
/// The longest validity of a code, in days.
const MAX_DAYS: u32 = 36_500;

/// Codes that are issued, or an order.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Task {
    id: String,
    /// The region of the codes.
    pub region: String,
    /// When it was begun.
    at_ms: u64,
    /// Whether a file has the people, or the codes.
    has_list: bool,
    /// What was decided about the hidden parts of that file, if it is a workbook.
    reading: Reading,
    /// For codes that are issued.
    issue: Option<NewCodes>,
    /// For an order.
    order: Option<NewStatus>,
    /// The draft that waits for an approval.
    draft: String,
    /// What was achieved, in Chinese and in English. Empty: it is not finished.
    done: (String, String),
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct NewCodes {
    count: u64,
    days: u64,
    column: String,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct NewStatus {
    status: i32,
    reason: String,
    legal_basis: String,
    lapses_days: Option<u64>,
    /// The hash of the document that justifies it, in hex.
    evidence: String,
    contact: String,
    operator: String,
    rule_version: String,
}

impl Task {
    fn new(folder: &Folder, form: &Form, list: Option<&Upload>) -> Result<Task, DeskError> {
        let task = Task {
            id: hex::encode(system::random::<8>()),
            region: form.text("region").to_owned(),
            at_ms: system::now_ms(),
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

    /// Codes to issue, as a form describes them.
    pub fn issue(folder: &Folder, form: &Form) -> Result<Task, DeskError> {
        let count = form.number("count").unwrap_or(0);
        let people = form.list(ListField::Holders);
        if count == 0 && people.is_none() {
            return Err(DeskError::message(
                "请选择人员名单，或填写数量。",
                "Choose a list of people, or enter a number.",
            ));
        }
        let column = form.text("column");
        if let Some(people) = people {
            let table = Table::read(&people.as_decided(), None);
            let table = table.map_err(|error| error.failure(Path::new(&people.name)))?;
            if !table.headed(&[column]).has(column) {
                return Err(DeskError::message(
                    format!("名单里没有“{column}”这一列。请填写证件号码所在列的名称。"),
                    format!(
                        "The list has no column \"{column}\". Enter the name of the column with the identity numbers."
                    ),
                ));
            }
        }
        let days = form.number("days").filter(|days| *days > 0);
        let days = days.ok_or_else(|| {
            DeskError::message("请填写有效天数。", "Enter how many days they are valid.")
        })?;
        Ok(Task {
            issue: Some(NewCodes {
                count,
                days,
                column: column.to_owned(),
            }),
            ..Task::new(folder, form, people)?
        })
    }

    /// An order, as a form describes it.
    pub fn order(folder: &Folder, form: &Form) -> Result<Task, DeskError> {
        let codes = form.list(ListField::Codes).ok_or_else(DeskError::no_file)?;
        let text = |name: &str| form.text(name).to_owned();
        let evidence = match form.files("document").first() {
            Some(file) => documents::save(folder, file)?.hash,
            None => hash::plain(&[]),
        };
        Ok(Task {
            order: Some(NewStatus {
                status: form.number("status").unwrap_or_default(),
                reason: text("reason"),
                legal_basis: text("basis"),
                lapses_days: form.number("lapses").filter(|days| *days > 0),
                evidence: evidence.to_string(),
                contact: text("contact"),
                operator: text("operator"),
                rule_version: text("version"),
            }),
            ..Task::new(folder, form, Some(codes))?
        })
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

    /// Removes a task that was not begun on the ledger.
    pub fn remove(&self, folder: &Folder) -> Result<(), Failure> {
        let dir = self.dir(folder);
        fs::remove_dir_all(&dir).map_err(|error| file_error(&dir, &error))
    }

    fn write(&self, folder: &Folder) -> Result<(), Failure> {
        let path = self.dir(folder).join("task.json");
        let text = serde_json::to_vec(self).map_err(|error| file_error(&path, &error))?;
        folder::write(&path, &text)
    }

    fn dir(&self, folder: &Folder) -> PathBuf {
        folder.codes().join(&self.id)
    }

    /// The path under which the office's steps read the list.
    fn list(&self, folder: &Folder) -> PathBuf {
        self.reading.of(&self.dir(folder).join(LIST))
    }

    /// The file with the codes that were issued.
    pub fn codes(&self, folder: &Folder) -> PathBuf {
        self.dir(folder).join("codes.csv")
    }

    /// The file with the codes for people: beside each line of the list, if there is one.
    pub fn export_csv(&self, folder: &Folder) -> Result<Vec<u8>, Failure> {
        let codes = self.codes(folder);
        let plain = || own_file::read(&codes).map_err(|error| file_error(&codes, &error));
        let column = self.issue.as_ref().map(|new| new.column.as_str());
        let Some(column) = column.filter(|_| self.has_list) else {
            return plain();
        };
        let joined = || -> Option<Vec<u8>> {
            let (_, list) = read_table(&self.list(folder), column)?;
            let (_, issued) = read_table(&codes, "code")?;
            // They have the same order. One line more or less would give people others' codes.
            (list.len() == issued.len()).then_some(())?;
            let mut out = csv::Writer::from_writer(b"\xef\xbb\xbf".to_vec());
            for (person, code) in list.iter().zip(&issued) {
                out.write_record(person.iter().chain(code.iter())).ok()?;
            }
            out.into_inner().ok()
        };
        joined().map_or_else(plain, Ok)
    }

    fn title(&self, msg: Messages) -> String {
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
            None => msg.issue_codes(),
        }
    }
}

/// Whether a table has this column, and all of its lines, the names of the columns first.
fn read_table(path: &Path, column: &str) -> Option<(bool, Vec<StringRecord>)> {
    let table = Table::read(path, None).ok()?.headed(&[column]);
    let mut all = vec![StringRecord::from(table.header().to_vec())];
    let (mut rows, mut row) = (table.body().ok()?, StringRecord::new());
    while rows.next_row(&mut row).ok()?.is_some() {
        all.push(row.iter().take(table.width()).collect());
    }
    Some((table.has(column), all))
}

/// The tasks, the newest first.
pub fn list(desk: &Desk, msg: Messages, authority: &Author) -> Markup {
    let found = fs::read_dir(desk.folder.codes())
        .into_iter()
        .flatten()
        .flatten();
    let ids = found.filter_map(|entry| entry.file_name().into_string().ok());
    let mut tasks: Vec<Task> = ids
        .filter_map(|id| Task::read(&desk.folder, &id).ok())
        .collect();
    tasks.sort_by_key(|task| std::cmp::Reverse(task.at_ms));
    html! {
        @if !tasks.is_empty() {
            section {
                h2 { (msg.my_tasks()) }
                @for task in &tasks {
                    @let job = desk.jobs.get(&job_key(task));
                    @let is_running = job.as_ref().is_some_and(|job| job.is_running());
                    section.next {
                        h3 { (task.title(msg)) }
                        p { (untrusted(&task.region)) " · " (time(task.at_ms)) }
                        @let done = msg.pick(&task.done.0, &task.done.1);
                        @if done.is_empty() {
                            (widgets::job(msg, &format!("task-{}", task.id), job.as_deref()))
                            @if !is_running {
                                @if task.draft.is_empty() { p { (msg.interrupted()) } }
                                @else { p { (msg.order_awaits_approval()) " " a href={ "/draft/" (task.draft) } { (msg.open_draft()) } } }
                                (widgets::form("/codes/continue", &html! {
                                    input type="hidden" name="task" value=(task.id);
                                    (passphrase(msg, &[&authority.key]))
                                    button { (msg.resume_task()) }
                                }))
                                // The file with issued codes is the only copy of them.
                                @if task.draft.is_empty() && (task.order.is_some() || !task.codes(&desk.folder).exists()) {
                                    (widgets::form("/codes/remove", &html! {
                                        input type="hidden" name="task" value=(task.id);
                                        button.second { (msg.remove_task()) }
                                    }))
                                }
                            }
                        } @else {
                            (notice("yes", &html! { p { strong { (done) } } }))
                            @if task.issue.is_some() {
                                p.actions { a.button.second href={ "/codes/file/" (task.id) } download { (msg.save_codes()) } }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// The forms for new codes and for an order.
pub fn forms(msg: Messages, session: &Session, authority: &Author) -> Markup {
    let mandates = session.chain.genesis.mandates.iter();
    let mandates: Vec<&v1::Mandate> = mandates
        .filter(|mandate| mandate.authority == authority.id)
        .collect();
    let region = mandates
        .first()
        .map_or("", |mandate| mandate.region.as_str());
    let text = |name: &str, label: String, hint: String, value: &str| {
        field(
            &label,
            &hint,
            &html! { input name=(name) value=(value) required; },
        )
    };
    html! {
        details {
            summary { (msg.issue_codes()) }
            (widgets::form("/codes/issue", &html! {
                (text("region", msg.region(), String::new(), region))
                (widgets::list(msg, ListField::Holders, &msg.people_list(), &msg.people_list_hint(), Need::Optional))
                (field(&msg.id_column(), "", &html! { input name="column" value=(codes_file::ID_CARD); }))
                (field(&msg.how_many(), &msg.how_many_hint(), &html! { input name="count" type="number" min="1"; }))
                (field(&msg.valid_days(), "", &html! { input name="days" type="number" min="1" max=(MAX_DAYS) required; }))
                (passphrase(msg, &[&authority.key]))
                button { (msg.issue_codes()) }
            }))
        }
        details {
            summary { (msg.order_status()) }
            (widgets::form("/codes/order", &html! {
                (text("region", msg.region(), String::new(), region))
                (widgets::list(msg, ListField::Codes, &msg.codes_list(), &msg.codes_list_hint(), Need::Required))
                (field(&msg.new_status(), "", &html! {
                    select name="status" required {
                        option value="" { (msg.choose()) }
                        @for status in CODE_STATUS.values.iter().filter(|status| status.number > 0) {
                            option value=(status.number) { (label(msg, &status.label)) }
                        }
                    }
                }))
                (field(&msg.order_reason(), &msg.order_reason_hint(), &html! {
                    input name="reason" list="reasons" required;
                    datalist id="reasons" {
                        @for reason in mandates.iter().flat_map(|mandate| &mandate.reasons) { option value=(reason) {} }
                    }
                }))
                (text("basis", msg.legal_basis(), String::new(), ""))
                (field(&msg.lapses(), &msg.lapses_hint(), &html! { input name="lapses" type="number" min="1" max=(MAX_DAYS); }))
                (widgets::file(msg, "document", &msg.evidence(), &msg.only_hash(), Need::Optional))
                (text("contact", msg.appeal_contact(), String::new(), ""))
                (text("operator", msg.operator(), msg.operator_hint(), ""))
                (text("version", msg.rule_version(), String::new(), ""))
                (passphrase(msg, &[&authority.key]))
                button { (msg.draft_order()) }
            }))
        }
    }
}

/// The key of a task's job.
fn job_key(task: &Task) -> String {
    format!("codes/{}", task.id)
}

/// Begins or continues a task.
pub async fn start(desk: &Arc<Desk>, task: Task, form: &Form) -> Result<(), DeskError> {
    // A running job writes the task, too.
    desk.jobs.ensure_idle(&job_key(&task))?;
    task.write(&desk.folder)?;
    let (ours, passphrases) = (desk.clone(), form.passphrases());
    let title = match task.order {
        Some(_) => Both::of("正在改变状态", "Changing the status"),
        None => Both::of("正在发放健康码", "Issuing the codes"),
    };
    let job = desk.jobs.start(&job_key(&task), title, async move |job| {
        run(&ours, task, &passphrases, &job).await
    })?;
    job.wait_briefly().await;
    Ok(())
}

async fn run(
    desk: &Desk,
    mut task: Task,
    passphrases: &Passphrases,
    job: &Job,
) -> Result<Both, DeskError> {
    let session = connect(&desk.connection()?).await?;
    let own = keys::authors(&session, &desk.keys()).await?;
    let authority = own.iter().find(|author| author.role == Role::Authority);
    let authority = authority.ok_or_else(|| keys::no_key(Purpose::Author))?;
    let signer = authority.key.signer(passphrases)?;
    let done = if let Some(new) = &task.issue {
        let (lines, people) = match task.has_list {
            true => {
                let list = task.list(&desk.folder);
                let (lines, numbers) = codes_file::read_holders(&list, &new.column)?;
                (lines, People::Holders(numbers))
            }
            false => (Vec::new(), People::Unnamed(new.count)),
        };
        let what = Issue {
            region: task.region.clone(),
            people,
            valid_days: new.days,
            out: task.codes(&desk.folder),
            visibility: default_visibility(EntryKind::CodeIssue),
        };
        let codes = count(issue_to(&session, &signer, what, &lines, job).await?.codes);
        Both::of(
            format!("已发放 {codes} 个健康码，都是绿色。"),
            format!("{codes} codes are issued, all green."),
        )
    } else {
        let Some(what) = task.to_order(&desk.folder)? else {
            return Err(DeskError::message(
                "找不到这项工作。",
                "There is no such task.",
            ));
        };
        let draft = task.dir(&desk.folder).join("order.draft");
        task.import_approval(&desk.folder, &draft)?;
        let signers = Signers {
            authority: signer,
            approval: Approval::Draft(draft.clone()),
        };
        match order(&session, &signers, &what, job).await {
            Err(failure) if matches!(failure.cause(), Some(Cause::Awaited(_))) => {
                let entry = drafts::read(&draft)?;
                let name = format!("{}.draft", desk.messages().order_status());
                let id = draft_store::save(&desk.folder, &session.chain.id, entry, &name)?;
                task.draft = id.to_string();
                task.write(&desk.folder)?;
                return Ok(Both::of("", ""));
            }
            ordered => {
                let codes = count(ordered?.outcome.changed.into());
                Both::of(
                    format!("赋码决定已生效，改变了 {codes} 个健康码。"),
                    format!("The order is in effect: {codes} codes changed."),
                )
            }
        }
    };
    task.done = (done.zh.clone(), done.en.clone());
    task.write(&desk.folder)?;
    Ok(done)
}

impl Task {
    /// The order, as the office gives it.
    fn to_order(&self, folder: &Folder) -> Result<Option<Order>, Failure> {
        let Some(new) = &self.order else {
            return Ok(None);
        };
        let evidence = parse_hash(&new.evidence).unwrap_or_default();
        Ok(Some(Order {
            codes: List::read(&self.list(folder))?,
            order: v1::StatusOrder {
                region: self.region.clone(),
                reason: new.reason.clone(),
                legal_basis: new.legal_basis.clone(),
                status: new.status,
                on_lapse: new.lapses_days.map_or(0, |_| CodeStatus::Green.into()),
                evidence_commitment: evidence.to_bytes(),
                appeal_contact: new.contact.clone(),
                mode: OrderMode::AllOrNothing.into(),
                operator: new.operator.clone(),
                rule_version: new.rule_version.clone(),
                ..Default::default()
            },
            lapses_days: new.lapses_days,
            visibility: default_visibility(EntryKind::StatusChunk),
            receipt: Some(self.dir(folder).join("order.json")),
        }))
    }

    /// Takes the signatures of the draft in the inbox, if it came back with more.
    fn import_approval(&self, folder: &Folder, draft: &Path) -> Result<(), Failure> {
        let Some(id) = parse_hash(&self.draft)
            .ok()
            .filter(|id: &Hash| id.0 != [0; 32])
        else {
            return Ok(());
        };
        match StoredDraft::read(folder, &id) {
            Ok(item) => drafts::write(draft, &item.entry),
            // Somebody removed it from the inbox: the order's own copy is still here.
            Err(_) => Ok(()),
        }
    }
}
