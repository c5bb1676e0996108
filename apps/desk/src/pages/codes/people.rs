//! Names people for reviews and tasks. The ledger has only their codes.

use std::collections::{BTreeMap, BTreeSet};

use cairn_client::{system, terms};
use cairn_ledger::hash;
use cairn_lists::table::{ListSource, Reading, Table};
use cairn_office::code::list_checks::Conflict;
use cairn_office::code::order::overlap::Term;
use cairn_office::code::people_list::names;
use cairn_proto::v1;
use maud::{Markup, html};

use crate::cases::{Case, Code};
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{fact, time, untrusted, untrusted_str};

/// So many people are named in a sentence.
pub const MAX_NAMED: usize = 20;
/// So many people are shown one by one.
pub const MAX_SHOWN: usize = 500;
/// The field with which a form says whom its task has named.
const NAMED: &str = "named";

/// The file's name, and the people in the first of these lines if it has a column of names. For a `misnamed`
/// line, that is the code's holder.
pub fn named(
    msg: Messages,
    file: &str,
    list: &ListSource,
    lines: impl Iterator<Item = u64>,
    misnamed: &[Conflict],
) -> (String, Markup) {
    let lines = Vec::from_iter(lines.take(MAX_NAMED + 1));
    let mut names = names(list, &lines);
    for conflict in misnamed {
        if let Some(name) = names.get_mut(&conflict.line) {
            *name = msg.holder_listed_as(
                conflict.recorded.as_deref().unwrap_or("?"),
                &conflict.listed,
            );
        }
    }
    let mut names = Vec::from_iter(names.into_values());
    if let Some(further) = names.get_mut(MAX_NAMED) {
        "…".clone_into(further);
    }
    let fact = html! {
        (untrusted(file))
        @if !names.is_empty() && !file.is_empty() { br; }
        (untrusted(&names.join(&msg.comma())))
    };
    (msg.people_list(), fact)
}

/// Warns of the damaged lines that the clerk has confirmed. `headed` finds the header.
pub fn confirmed(
    msg: Messages,
    list: &ListSource,
    headed: impl FnOnce(Table) -> Table,
) -> Option<(String, Markup)> {
    if list.reading == Reading::default() {
        return None;
    }
    let told = headed(Table::read(list).ok()?).confirmed()?;
    let lines = html! { @for line in told.in_language(msg.0).lines() { strong.red { (untrusted(line.trim())) } br; } };
    Some((msg.remarks(), fact("confirmed_lines", "", &lines)))
}

/// The people in these lines.
pub fn in_lines(msg: Messages, list: &ListSource, lines: &[u64]) -> Vec<String> {
    let names = names(
        list,
        &Vec::from_iter(BTreeSet::from_iter(lines.iter().copied())),
    );
    let name = |line: &u64| names.get(line).map_or("", String::as_str);
    lines
        .iter()
        .map(|line| person(msg, *line, name(line)))
        .collect()
}

/// The first of these lines, which ascend, each with its name, which may be empty.
pub fn first_names(list: &ListSource, lines: &[u64]) -> BTreeMap<u64, String> {
    let lines = &lines[..lines.len().min(MAX_NAMED)];
    let mut found = BTreeMap::from_iter(lines.iter().map(|line| (*line, String::new())));
    found.extend(names(list, lines));
    found
}

/// The first of so many people, by their lines.
pub fn listed(msg: Messages, names: &BTreeMap<u64, String>, all: usize) -> String {
    let mut people = Vec::from_iter(names.iter().map(|(line, name)| person(msg, *line, name)));
    people.extend((all > names.len() && names.len() >= MAX_NAMED).then(|| "…".to_owned()));
    people.join(&msg.comma())
}

/// A name alone could mean several people.
fn person(msg: Messages, line: u64, name: &str) -> String {
    match name {
        "" => msg.line_of_list(line),
        name => msg.with_name(untrusted_str(name), msg.line_of_list(line)),
    }
}

/// The digits that the holder's sheet and phone show.
pub fn digits(code: &Code) -> String {
    hex::encode_upper(&code[..3])
}

/// The code and the name of each case.
pub fn of_cases<'a>(cases: &[&'a Case]) -> Vec<(Code, &'a str)> {
    cases
        .iter()
        .map(|case| (case.code, &case.name[..]))
        .collect()
}

/// The first so many of these people, by name. Those whose names are unknown come last.
pub fn first_named(msg: Messages, people: &[(Code, &str)], max: usize) -> String {
    let mut sorted = people.to_vec();
    sorted.sort_unstable_by_key(|(code, name)| (name.is_empty(), *name, *code));
    let mut names = Vec::from_iter(sorted.iter().take(max).map(|(code, name)| match *name {
        "" => msg.code_with_digits(digits(code)),
        name => untrusted_str(name),
    }));
    names.extend((people.len() > max).then(|| "…".to_owned()));
    names.join(&msg.comma())
}

/// A paragraph with these people.
pub fn all_named(msg: Messages, people: &[(Code, &str)]) -> Markup {
    html! { p { (fact("people", people.len(), &html! { (first_named(msg, people, MAX_SHOWN)) })) } }
}

/// A hidden field that stands for exactly these people. A task can have other people by the time of a click.
pub fn named_field(people: &[(Code, &str)]) -> Markup {
    html! { input type="hidden" name=(NAMED) value=(digest(people)); }
}

/// Whether the [`named_field`] of a form stands for these people.
pub fn are_named(form: &Form, people: &[(Code, &str)]) -> bool {
    form.text(NAMED) == digest(people)
}

fn digest(people: &[(Code, &str)]) -> String {
    let codes = Vec::from_iter(people.iter().map(|(code, _)| *code));
    hash::plain(codes.as_flattened()).to_string()
}

/// Whether an order restricts a code now or later, also if it has expired.
pub fn is_restricted(state: &v1::CodeState) -> bool {
    !Term::of_code(state).is_over(system::now_ms())
}

/// What a code shows now, and the restriction of an expired one.
pub fn status(msg: Messages, state: &v1::CodeState) -> Markup {
    let now_ms = system::now_ms();
    let (shown, has_expired) = (
        Term::of_code(state).left_at(now_ms),
        state.valid_until_ms <= now_ms,
    );
    html! {
        @if has_expired { strong { (msg.status_expired()) } }
        @if has_expired && is_restricted(state) { " · " }
        @if !has_expired || is_restricted(state) { (term(msg, shown)) }
    }
}

/// A status with its end.
pub fn term(msg: Messages, term: Term) -> Markup {
    html! {
        strong { (terms::code_status(term.status()).in_language(msg.0)) }
        @if term.lapses_at_ms > 0 { " " (msg.status_until()) " " (time(term.lapses_at_ms)) }
    }
}
