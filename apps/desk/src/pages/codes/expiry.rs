//! The codes that expire within a week, among those that this desk has issued or renewed.
//!
//! The tasks say which codes may be due, and the ledger decides. So a renewal from elsewhere counts, too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cairn_audit::code::states;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_client::text::count;
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::hash;
use cairn_office::code::codes_file;
use maud::{Markup, html};

use super::{forms, people, renewals};
use crate::cases::{Code, Expiring};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, fact, untrusted};
use crate::workflows::codes::seen::{self, Past};
use crate::workflows::codes::tasks::Task;
use crate::workflows::codes::watch::{MAX_BYTES, Work};

/// The key of the job that reads many codes.
const JOB: &str = "codes/expiry";
/// How long before its end a code is listed.
const NOTICE_MS: u64 = 7 * DAY_MS;
/// How often the job reads the codes again if no task has ended meanwhile.
const REFRESH_MS: u64 = 3_600_000;
/// Codes whose states are in memory together.
const STEP: usize = 16_000;

/// The codes that expire soon, by region. None while a job is still reading them.
pub async fn all(
    desk: &Desk,
    session: &Session,
    work: &Work,
) -> Result<Option<Arc<Vec<Expiring>>>, DeskError> {
    let past = work.past(desk);
    let size = |task: &Task| {
        let files = [task.codes(past.folder), task.list(past.folder).path];
        files
            .iter()
            .map(|file| file.metadata().map_or(0, |meta| meta.len()))
            .sum::<u64>()
    };
    if ending_soon(past.tasks).map(size).sum::<u64>() <= MAX_BYTES {
        return Ok(Some(Arc::new(find(past, session).await?)));
    }
    let done = past
        .tasks
        .iter()
        .filter(|task| task.is_done() && task.order.is_none());
    let done = Vec::from_iter(done.map(|task| &task.id));
    let basis = hash::plain(format!("{done:?}{}", system::now_ms() / REFRESH_MS).as_bytes());
    let current = || {
        let last = desk.cases.lock().expiring.clone();
        last.and_then(|(known, found)| (known == basis).then_some(found))
    };
    if current().is_none() {
        let connector = desk.connector()?;
        let folder = desk.folder.clone();
        let cases = desk.cases.clone();
        let tasks = work.tasks.clone();
        let title = Messages::both(Messages::checking_expiry);
        let checked = desk.jobs.refresh(JOB, title, async move |_| {
            let past = Past {
                folder: &folder,
                tasks: &tasks,
                cases: &cases,
            };
            let found = find(past, &connector.connect().await?.at_any_age()).await?;
            cases.lock().expiring = Some((basis, Arc::new(found)));
            Ok(Bilingual::new("", ""))
        });
        checked.await;
    }
    Ok(current())
}

/// The issues and renewals whose codes may expire soon. An issue that was interrupted ends later than it was meant to.
fn ending_soon(tasks: &[Task]) -> impl Iterator<Item = &Task> {
    let now_ms = system::now_ms();
    let is_soon = move |until_ms: u64| until_ms.abs_diff(now_ms) <= NOTICE_MS;
    tasks
        .iter()
        .filter(move |task| task.is_done() && task.meant_until_ms().is_some_and(is_soon))
}

async fn find(past: Past<'_>, session: &Session) -> Result<Vec<Expiring>, Failure> {
    let mut codes = BTreeSet::new();
    for task in ending_soon(past.tasks) {
        let file = task.codes(past.folder);
        if !task.is_issue() {
            codes.extend(
                task.listed(past.folder)?
                    .codes
                    .iter()
                    .map(|listed| listed.code),
            );
        } else if file.exists() {
            codes.extend(codes_file::read_new(&file)?.iter().map(|new| new.code));
        }
    }
    let now_ms = system::now_ms();
    let mut regions = BTreeMap::<String, Expiring>::new();
    for codes in Vec::from_iter(codes).chunks(STEP) {
        for (code, state) in codes.iter().zip(states::proven(session, codes, 0).await?) {
            let Some(state) =
                state.filter(|state| (now_ms..=now_ms + NOTICE_MS).contains(&state.valid_until_ms))
            else {
                continue;
            };
            let expiring = regions.entry(state.region.clone()).or_insert(Expiring {
                region: state.region,
                first_ms: u64::MAX,
                ..Expiring::default()
            });
            expiring.codes.push(*code);
            expiring.first_ms = expiring.first_ms.min(state.valid_until_ms);
        }
    }
    for expiring in regions.values_mut() {
        let shown = &expiring.codes[..expiring.codes.len().min(people::MAX_SHOWN)];
        expiring.names = seen::names_of(past, shown);
    }
    Ok(regions.into_values().collect())
}

/// Each code with its holder's name, as far as that is known.
pub fn holders(expiring: &Expiring) -> Vec<(Code, &str)> {
    let name = |code: &Code| expiring.names.get(code).map_or("", String::as_str);
    expiring
        .codes
        .iter()
        .map(|code| (*code, name(code)))
        .collect()
}

/// What is going to happen, in a few words.
pub fn title(msg: Messages, expiring: &Expiring) -> String {
    msg.codes_expire_soon(count(expiring.codes.len() as u64))
}

/// The codes that expire soon, with a form that renews them.
pub async fn section(desk: &Desk, session: &Session, work: &Work) -> Result<Markup, DeskError> {
    let msg = desk.messages();
    let Some(regions) = all(desk, session, work).await? else {
        return Ok(widgets::job(msg, "expiring", desk.jobs.get(JOB).as_deref()));
    };
    Ok(html! {
        @for (at, expiring) in regions.iter().enumerate() {
            @let holders = holders(expiring);
            section.next id=[(at == 0).then_some("expiring")] {
                h2 { (fact("expiring", holders.len(), &html! { (title(msg, expiring)) })) }
                p { (untrusted(&expiring.region)) " · " (msg.first_expires_at()) " " strong { (widgets::appointment(expiring.first_ms)) } }
                details { summary { (msg.show_holders()) } (people::all_named(msg, &holders)) }
                (widgets::form("/codes/renew-expiring", &html! {
                    input type="hidden" name="region" value=(expiring.region);
                    (people::named_field(&holders))
                    (forms::renewal_days(msg))
                    button { (msg.go_on()) }
                }))
            }
        }
    })
}

/// Renews the codes that a form has named.
pub async fn renew(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let until_ms = renewals::end_of(desk, form).await?;
    let session = desk.session().await?;
    let work = Work::without_cases(desk, &session).await?;
    let regions = all(desk, &session, &work).await?.unwrap_or_default();
    for expiring in regions.iter() {
        let holders = holders(expiring);
        if expiring.region == form.text("region") && people::are_named(form, &holders) {
            return renewals::for_people(desk, form, &expiring.region, until_ms, &holders).await;
        }
    }
    Err(DeskError::Message(Messages::both(
        Messages::task_has_other_people,
    )))
}
