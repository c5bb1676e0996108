//! Begins the task that gives codes a later end. Those that it holds back become a task of their own, as do the expired
//! codes of people who were left out of an issue.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_audit::code::days::Days;
use cairn_client::failure::Failure;
use cairn_client::system;
use cairn_client::text::count;
use cairn_files::own_file;
use cairn_ledger::apps::health_codes::code::rules::Renewal;
use cairn_ledger::encoding::canonical;
use cairn_office::code::order::overlap::Term;
use cairn_office::code::renew;
use cairn_proto::v1::{self, EntryKind};
use maud::{Markup, html};

use super::tasks::{self, Task};
use super::watch::{LATER, Work, waiting_codes};
use super::{Urgency, lists, people};
use crate::cases::Case;
use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::pages::review::{Proposal, confirmed};
use crate::store::folder::{Folder, file_error};
use crate::store::keys::Passphrases;
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Tab, fact, time, untrusted};

/// People whose codes a task has not renewed, and who can be renewed at the same time.
pub struct Later<'a> {
    /// The task.
    pub task: &'a Task,
    /// The people.
    pub people: Vec<&'a Case>,
    /// When their restriction ends. None: it has. `u64::MAX`: only a release or an order ends it in time.
    pub due_ms: Option<u64>,
    until_ms: u64,
}

impl Later<'_> {
    /// What to do, in a few words.
    pub fn title(&self, msg: Messages) -> String {
        msg.renew_held_back(count(self.people.len() as u64))
    }

    /// Its place on the page.
    pub fn anchor(&self) -> String {
        format!("renew-{}-{}", self.task.id, self.due_ms.unwrap_or(0))
    }
}

/// Renews the codes that a form describes.
pub async fn begin(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let (msg, chosen) = (desk.messages(), lists::Chosen::of(desk, form).await?);
    let valid_days: Option<u64> = form.number("days");
    let Some(valid_days) = valid_days.filter(|days| *days > 0) else {
        return Err(DeskError::message(
            "请填写续期天数。",
            "Enter for how many days they are renewed.",
        ));
    };
    let (region, codes) = (form.text("region"), &chosen.matched.list.codes);
    let days = Days::of_region(&*desk.session().await?, region).await?;
    let until_ms = renew::end_after(&days, valid_days, form.at_ms);
    let lines = codes.iter().map(|it| it.line);
    let mut facts = vec![people::named(
        msg,
        &chosen.file.name,
        &chosen.file.as_decided(),
        lines,
    )];
    facts.extend(chosen.confirmed_lines(msg));
    let passphrases = review(
        desk,
        form,
        (region, until_ms, codes.len()),
        facts,
        chosen.unknown(msg),
    )
    .await?;
    let mut task = chosen.task(&desk.folder, form)?;
    task.renew_until_ms = Some(until_ms);
    tasks::start(desk, task, passphrases).await
}

/// Renews the codes that a task has held back, as far as that is possible now.
pub async fn begin_later(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let (msg, work) = (
        desk.messages(),
        Work::read(desk, &*desk.session().await?).await?,
    );
    let mut all = later(&desk.folder, &work)?.into_iter();
    let later = all.find(|it| it.task.id == form.text("task") && it.due_ms.is_none());
    let later = later.ok_or_else(|| work.not_due())?;
    let (region, people) = (&later.task.region, &later.people);
    let facts = vec![(msg.people_list(), people::all_named(msg, people))];
    let passphrases = review(
        desk,
        form,
        (region, later.until_ms, people.len()),
        facts,
        html! {},
    )
    .await?;
    let mut task = Task::new(
        &desk.folder,
        form,
        Some(&lists::of_cases(&desk.folder, people)?),
    )?;
    (task.region, task.renew_until_ms) = (region.clone(), Some(later.until_ms));
    tasks::start(desk, task, passphrases).await
}

/// Shows the review of a renewal of so many codes, until the clerk has confirmed it.
async fn review(
    desk: &Desk,
    form: &Form,
    (region, valid_until_ms, codes): (&str, u64, usize),
    mut facts: Vec<(String, Markup)>,
    choice: Markup,
) -> Result<Passphrases, DeskError> {
    let session = desk.session().await?;
    renew::check_edition(&session).await?;
    let body = v1::CodeIssue {
        region: region.to_owned(),
        valid_until_ms,
        renew: true,
        ..Default::default()
    };
    let authority = tasks::authority(desk, &session).await?;
    facts.insert(
        0,
        (
            desk.messages().how_many(),
            html! { strong { (count(codes as u64)) } },
        ),
    );
    let proposal = Proposal {
        facts,
        choice,
        beside_body: codes.to_string(),
        ..Proposal::new(EntryKind::CodeIssue, canonical::encode(&body), &authority)
    };
    confirmed(desk, &session, form, proposal).await
}

/// The renewals that are left, the earliest first.
pub fn later<'a>(folder: &Folder, work: &'a Work) -> Result<Vec<Later<'a>>, Failure> {
    let (mut all, now_ms) = (BTreeMap::new(), system::now_ms());
    for (code, (until_ms, task)) in waiting_codes(folder, &work.tasks)? {
        let Some(case) = work.case(&code) else {
            continue;
        };
        if Renewal::of(&case.state, until_ms, now_ms) == Renewal::Needless {
            continue;
        }
        // A code that is green by mistake must not get a valid pass.
        let terms = case
            .holding
            .at(now_ms)
            .map(|it| it.term)
            .chain([Term::of_code(&case.state)]);
        let ends = terms.map(|it| {
            it.free_from_ms()
                .filter(|ms| *ms < until_ms)
                .unwrap_or(u64::MAX)
        });
        let due_ms = ends
            .max()
            .filter(|ms| *ms > now_ms.max(case.state.valid_until_ms));
        let later = all.entry((due_ms, &task.id)).or_insert(Later {
            task,
            people: Vec::new(),
            due_ms,
            until_ms,
        });
        later.people.push(case);
    }
    Ok(all.into_values().collect())
}

/// The renewals of this urgency.
pub fn section(desk: &Desk, work: &Work, urgency: Urgency) -> Result<Markup, DeskError> {
    let (msg, mut all) = (desk.messages(), later(&desk.folder, work)?);
    all.retain(|it| Urgency::of(it.due_ms) == urgency);
    Ok(html! {
        @for later in &all {
            @let id = html! { input type="hidden" name="task" value=(later.task.id); };
            section.next id=(later.anchor()) {
                h2 { (fact("renewal", if later.due_ms.is_some() { "coming" } else { "due" }, &html! { (later.title(msg)) })) }
                (people::all_named(msg, &later.people))
                p { (untrusted(&later.task.region)) " · " (msg.renewed_until()) " " (time(later.until_ms)) }
                @match later.due_ms {
                    None => (widgets::form("/codes/renew-later", &html! { (id) p { (msg.why_renew_now()) } button { (msg.go_on()) } })),
                    Some(u64::MAX) => p { (msg.renewal_awaits_release()) },
                    Some(due_ms) => p { (msg.renewal_is_due_at()) " " strong { (widgets::appointment(due_ms)) } },
                }
                details {
                    summary { (msg.remove_task()) }
                    (widgets::form("/codes/drop-renewal", &html! {
                        (id) p { (msg.dropping_renewal()) } button.second { (msg.remove_task()) }
                    }))
                }
            }
        }
    })
}

/// Drops all that the task of a form has held back.
pub fn give_up(desk: &Desk, form: &Form) -> Result<(), DeskError> {
    let mut task = Task::read(&desk.folder, form.text("task"))?;
    desk.jobs.ensure_idle(&task.job_key())?;
    task.dropped.insert(LATER.to_owned());
    Ok(task.write(&desk.folder)?)
}

/// The list of the codes that a task has not renewed, to be saved.
pub async fn held_back(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let reply = async {
        let task = Task::read(&desk.folder, &id)?;
        let path = task.held_back_file(&desk.folder);
        let content = own_file::read(&path).map_err(|error| file_error(&path, &error))?;
        let name = format!("not-renewed-{}.csv", task.region);
        Ok(Reply::File(name, "text/csv; charset=utf-8", content))
    };
    desk.show(Tab::Codes, reply).await
}
