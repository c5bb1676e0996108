//! The review of new codes, and the task that issues them. Whoever has a code in the region is left out.

use std::collections::BTreeSet;
use std::sync::Arc;

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_client::text::count;
use cairn_ledger::encoding::canonical;
use cairn_lists::table::Table;
use cairn_office::code::codes_file;
use cairn_office::code::list_checks::{ListError, Question};
use cairn_office::code::people::{self as holders, Held};
use cairn_office::code::people_list::PeopleList;
use cairn_proto::v1::{self, EntryKind};
use maud::{Markup, html};

use super::answers;
use super::{forms, lists, people, questions};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::refusal;
use crate::pages::review::{Proposal, confirmed};
use crate::store::folder::{self, Upload, file_error};
use crate::ui::checks::CHOSEN;
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
use crate::ui::widgets::{fact, notice, untrusted};
use crate::workflows::codes::latecomers::{self, Awaited};
use crate::workflows::codes::list_file;
use crate::workflows::codes::tasks::{self, NewCodes, Task};

/// The field of the list.
const FIELD: ListField = ListField::Holders;

/// The people of a list, and the codes that they have.
#[derive(Default)]
struct Holders {
    lines: Vec<u64>,
    /// The lines of the people whose results do not count.
    uncounted: BTreeSet<u64>,
    held: Vec<Held>,
    /// The lines of those who have one, and whom the clerk has not ticked.
    left_out: BTreeSet<u64>,
    /// The orders that hold for those who have none.
    awaited: Vec<Awaited>,
}

/// Issues the codes that a form describes.
pub async fn issue(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let msg = desk.messages();
    let mut new = NewCodes {
        count: form.number("count").unwrap_or(0),
        days: forms::days(form)?,
        ..NewCodes::default()
    };
    let session = desk.current_session().await?;
    let mut holders = Holders::default();
    if let Some(list) = form.list(FIELD) {
        expect_no_open_issue(desk, form.text("region"))?;
        new.column = identity_column(list, form.text("column"))?;
        let found = Holders::of(desk, &session, form, list, &new.column).await;
        holders = found.map_err(|error| questions::ask(desk, form, FIELD, error))?;
        new.left_out = holders.left_out.len();
        new.count = (holders.lines.len() - new.left_out) as u64;
    } else if new.count == 0 {
        return Err(refusal::at("count", Messages::list_or_number));
    }
    let list = form.list(FIELD);
    let list = list.map(|list| questions::without(list, &holders.uncounted));
    let list = list.as_ref();
    let body = v1::CodeIssue {
        region: form.text("region").to_owned(),
        valid_until_ms: answers::after_days(form, new.days),
        ..Default::default()
    };
    let authority = tasks::authority(desk, &session).await?;
    let mut proposal = Proposal::new(EntryKind::CodeIssue, canonical::encode(&body), &authority);
    let number = fact(
        "new_codes",
        new.count,
        &html! { strong { (count(new.count)) } },
    );
    proposal.facts.push((msg.how_many(), number));
    if let Some(list) = list {
        let (source, lines) = (list.as_decided(), holders.lines.iter().copied());
        let included = lines.filter(|it| !holders.left_out.contains(it));
        proposal
            .facts
            .push(people::named(msg, &list.name, &source, included, &[]));
        let headed = |table: Table| table.headed(&[&new.column]);
        proposal
            .facts
            .extend(people::confirmed(msg, &source, headed));
        proposal.facts.extend(questions::decided(msg, form, list));
        proposal.choice = html! { (holders.orders(msg, list)) (holders.choice(msg, list)) };
        proposal.beside_body = format!("{:?}{}", holders.left_out, holders.awaited.len());
    }
    let passphrases = confirmed(desk, &session, form, proposal).await?;
    let (is_empty, mut task) = (new.count == 0, answers::new_task(&desk.folder, form, list)?);
    task.issue = Some(new);
    holders.keep(desk, &mut task)?;
    if is_empty {
        let [zh, en] = [Messages::CHINESE, Messages::ENGLISH].map(Messages::nobody_gets_a_code);
        task.done = (zh, en);
        return Ok(task.write(&desk.folder)?);
    }
    tasks::start(desk, task, passphrases).await
}

/// The ledger does not have all codes of an unfinished issue yet, so its people would not be found.
fn expect_no_open_issue(desk: &Desk, region: &str) -> Result<(), DeskError> {
    let is_open = |task: &Task| {
        task.people(&desk.folder).is_some() && !task.is_done() && task.region == region
    };
    if Task::all(&desk.folder).iter().any(is_open) {
        return Err(DeskError::Message(Messages::both(
            Messages::earlier_issue_is_open,
        )));
    }
    Ok(())
}

impl Holders {
    async fn of(
        desk: &Desk,
        session: &Session,
        form: &Form,
        file: &Upload,
        column: &str,
    ) -> Result<Holders, ListError> {
        let region = form.text("region");
        let decisions = questions::decisions(form);
        let list = PeopleList {
            source: &file.as_decided(),
            column,
            decisions: &decisions,
        };
        let listed = list.holders()?;
        let issues = lists::issued(&desk.folder);
        let mut held = holders::find(session, &issues, &listed.people).await?;
        held.retain(|code| code.state.region == region);
        let codes = Vec::from_iter(held.iter().map(|code| code.listed));
        let conflicts = listed
            .names
            .conflicts(&codes, &issues, &decisions.confirmed_names)?;
        if !conflicts.is_empty() {
            return Err(ListError::Undecided(
                file.path.clone(),
                Question::Names(conflicts),
            ));
        }
        let mut left_out = BTreeSet::from_iter(codes.iter().map(|code| code.line));
        let newcomers = listed
            .people
            .iter()
            .filter(|(line, _)| !left_out.contains(line));
        let awaited = latecomers::awaited(&desk.folder, region, &Vec::from_iter(newcomers))?;
        left_out.retain(|line| !form.all(CHOSEN).contains(&line.to_string()));
        Ok(Holders {
            lines: listed.people.iter().map(|(line, _)| *line).collect(),
            uncounted: listed.uncounted,
            held,
            left_out,
            awaited,
        })
    }

    /// Names those who get a green code although an order holds for them. Empty if there is nobody.
    fn orders(&self, msg: Messages, list: &Upload) -> Markup {
        let people = BTreeSet::from_iter(self.awaited.iter().map(|awaited| awaited.line)).len();
        let shown = &self.awaited[..self.awaited.len().min(people::MAX_SHOWN)];
        let lines = Vec::from_iter(shown.iter().map(|awaited| awaited.line));
        let names = people::in_lines(msg, &list.as_decided(), &lines);
        html! {
            @if people > 0 {
                (notice("no", &html! {
                    p { strong { (fact("ordered", people, &html! { (msg.orders_await_codes(count(people as u64))) })) } }
                    p { (msg.orders_await_codes_hint()) }
                    div.wide tabindex="0" { table {
                        thead { tr { th { (msg.person()) } th { (msg.ordered_status()) } th { (msg.name_in_order()) } } }
                        tbody { @for (awaited, name) in shown.iter().zip(&names) { tr {
                            td { (name) }
                            td { (people::term(msg, awaited.term)) @if !awaited.is_in_effect { br; (msg.not_in_effect_yet()) } }
                            td { (untrusted(&awaited.name)) }
                        } } }
                    } }
                    @if self.awaited.len() > shown.len() { p { (msg.only_first_are_shown(count(shown.len() as u64))) } }
                }))
            }
        }
    }

    /// The people who have a code, each with all of them.
    fn by_person(&self) -> impl Iterator<Item = &[Held]> {
        self.held
            .chunk_by(|one, next| one.listed.line == next.listed.line)
    }

    /// One code of each person who is left out, and has none that is valid.
    fn expired(&self) -> impl Iterator<Item = &Held> {
        let left_out = self
            .by_person()
            .filter(|it| self.left_out.contains(&it[0].listed.line));
        let longest = left_out.filter_map(|it| it.iter().max_by_key(|it| it.state.valid_until_ms));
        longest.filter(|it| it.state.valid_until_ms <= system::now_ms())
    }

    /// Names those who have a code, with its status and a box. Empty if there is nobody.
    fn choice(&self, msg: Messages, list: &Upload) -> Markup {
        let all = self.by_person().count();
        // Whoever is restricted must be among those that are shown.
        let mut shown = Vec::from_iter(self.by_person());
        shown.sort_by_key(|codes| !codes.iter().any(|it| people::is_restricted(&it.state)));
        shown.truncate(people::MAX_SHOWN);
        let lines = Vec::from_iter(shown.iter().map(|it| it[0].listed.line));
        let names = people::in_lines(msg, &list.as_decided(), &lines);
        let (left_out, expired) = (self.left_out.len(), self.expired().count());
        let boxes = html! {
            p { (msg.choose_second_code()) }
            div.wide tabindex="0" { table {
                thead { tr { th { (msg.person()) } th { (msg.status_now()) } } }
                tbody { @for ((codes, line), name) in shown.iter().zip(&lines).zip(&names) { tr {
                    td { label.box { input type="checkbox" name=(CHOSEN) value=(line) checked[!self.left_out.contains(line)]; (name) } }
                    td { @for held in *codes { p { (people::status(msg, &held.state)) } } }
                } } }
            } }
            @if all > shown.len() { p { (msg.only_first_are_shown(count(shown.len() as u64))) } }
        };
        html! {
            @if all > 0 {
                (notice("care", &html! {
                    p { strong { (msg.have_a_code(count(all as u64))) } }
                    p {
                        (fact("left_out", left_out, &html! { @if left_out > 0 { (msg.get_no_second_code(count(left_out as u64))) } }))
                        @if expired > 0 { " " (fact("expired", expired, &html! { (msg.renewal_is_offered(count(expired as u64))) })) }
                    }
                    @if all > left_out { p { strong.red { (msg.get_a_second_code(count((all - left_out) as u64))) } } }
                    // A long table would push the button out of sight.
                    @if all > people::MAX_NAMED { details { summary { (msg.show_holders()) } (boxes) } } @else { (boxes) }
                    p { (msg.knows_only_own_codes()) }
                }))
            }
        }
    }

    /// Gives the task those who are left out, and the expired codes to renew.
    fn keep(&self, desk: &Desk, task: &mut Task) -> Result<(), DeskError> {
        if self.left_out.is_empty() {
            return Ok(());
        }
        let (folder, list) = (&desk.folder, task.list(&desk.folder));
        let codes = self.held.iter().map(|it| it.listed);
        task.keep_matched(
            folder,
            &Vec::from_iter(codes.filter(|it| self.left_out.contains(&it.line))),
        )?;
        task.reviewed.left_out_names =
            people::first_names(&list, &Vec::from_iter(self.left_out.clone()));
        let expired = Vec::from_iter(self.expired().map(|it| (it.listed, Vec::new())));
        if !expired.is_empty() {
            let path = task.held_back_file(folder);
            let content = list_file::content(&list, &[], &expired);
            folder::write(&path, &content.map_err(|error| file_error(&path, &error))?)?;
        }
        Ok(())
    }
}

/// The column that was typed, if the list has it; otherwise the one that the list suggests.
fn identity_column(people: &Upload, typed: &str) -> Result<String, DeskError> {
    let refused = |field: &str, failure: Failure| {
        refusal::of_list(field, &people.path, &people.name, failure)
    };
    if typed.is_empty() {
        return codes_file::identity_column(&people.as_decided())
            .map_err(|failure| refused(FIELD.name(), failure));
    }
    let table = Table::read(&people.as_decided());
    let table = table.map_err(|error| refused(FIELD.name(), error.failure(&people.path)))?;
    let table = table.headed(&[typed]);
    if table.has(typed) {
        return Ok(typed.to_owned());
    }
    let all = table.headings();
    let all = all.map_err(|error| refused(FIELD.name(), error.failure(&people.path)))?;
    Err(refusal::at("column", |msg| msg.no_such_column(typed, &all)))
}
