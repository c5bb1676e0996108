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

use super::answers;
use super::{Urgency, forms, lists, people};
use crate::cases::{Case, Code};
use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::pages::review::{Proposal, confirmed};
use crate::store::folder::{Folder, file_error};
use crate::store::keys::Passphrases;
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Tab, fact, time, untrusted};
use crate::workflows::codes::tasks::{self, Task};
use crate::workflows::codes::watch::{Work, waiting_codes};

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
    let msg = desk.messages();
    let until_ms = end_of(desk, form).await?;
    let chosen = lists::Chosen::of(desk, form).await?;
    chosen.expect_codes()?;
    let codes = &chosen.matched.list.codes;
    let lines = codes.iter().map(|listed| listed.line);
    let mut facts = vec![people::named(
        msg,
        &chosen.file.name,
        &chosen.file.as_decided(),
        lines,
        &chosen.matched.misnamed,
    )];
    facts.extend(chosen.decided(msg));
    let renewal = (form.text("region"), until_ms, codes.len());
    let passphrases = review(desk, form, renewal, facts, chosen.unknown(msg)).await?;
    let mut task = chosen.task(&desk.folder)?;
    task.renew_until_ms = Some(until_ms);
    tasks::start(desk, task, passphrases).await
}

/// The new end of the codes, from the region and the days of a form.
pub async fn end_of(desk: &Desk, form: &Form) -> Result<u64, DeskError> {
    let valid_days = forms::days(form)?;
    let days = Days::of_region(&*desk.session().await?, form.text("region")).await?;
    Ok(renew::end_after(&days, valid_days, form.at_ms))
}

/// Renews the codes that a task has held back, as far as that is possible now.
pub async fn begin_later(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let work = Work::read(desk, &*desk.session().await?).await?;
    let later = named(desk, &work, form)?;
    if later.due_ms.is_some() {
        return Err(work.not_due());
    }
    let people = people::of_cases(&later.people);
    for_people(desk, form, &later.task.region, later.until_ms, &people).await
}

/// Renews the codes of people whom the desk has found itself.
pub async fn for_people(
    desk: &Arc<Desk>,
    form: &Form,
    region: &str,
    until_ms: u64,
    people: &[(Code, &str)],
) -> Result<(), DeskError> {
    let msg = desk.messages();
    let facts = vec![(msg.people_list(), people::all_named(msg, people))];
    let passphrases = review(
        desk,
        form,
        (region, until_ms, people.len()),
        facts,
        html! {},
    )
    .await?;
    let list = lists::of_people(&desk.folder, people)?;
    let mut task = answers::new_task(&desk.folder, form, Some(&list))?;
    region.clone_into(&mut task.region);
    task.renew_until_ms = Some(until_ms);
    tasks::start(desk, task, passphrases).await
}

/// The renewal whose people a form has named.
fn named<'a>(desk: &Desk, work: &'a Work, form: &Form) -> Result<Later<'a>, DeskError> {
    let is_named = |later: &Later<'_>| {
        later.task.id == form.text("task")
            && people::are_named(form, &people::of_cases(&later.people))
    };
    let found = later(&desk.folder, work)?.into_iter().find(is_named);
    found.ok_or_else(|| DeskError::Message(Messages::both(Messages::task_has_other_people)))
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
            @let named = people::of_cases(&later.people);
            @let id = html! { input type="hidden" name="task" value=(later.task.id); (people::named_field(&named)) };
            section.next id=(later.anchor()) {
                h2 { (fact("renewal", if later.due_ms.is_some() { "coming" } else { "due" }, &html! { (later.title(msg)) })) }
                (people::all_named(msg, &named))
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

/// Drops the renewal of the people whom a form has named. Its task may have held back others, too.
pub async fn give_up(desk: &Desk, form: &Form) -> Result<(), DeskError> {
    let work = Work::read(desk, &*desk.session().await?).await?;
    let later = named(desk, &work, form)?;
    desk.jobs.ensure_idle(&later.task.job_key())?;
    let mut task = Task::read(&desk.folder, &later.task.id)?;
    let codes = later.people.iter().map(|case| hex::encode(case.code));
    task.dropped_renewals.extend(codes);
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
