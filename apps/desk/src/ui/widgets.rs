//! The frame of the desk's pages, and the parts that several of them use.
//!
//! Text from a ledger or a file is escaped, and its hidden characters are shown, so that it cannot look
//! like the desk's own words.

use std::fmt::Display;

use cairn_client::failed_nodes::FailedNodes;
use cairn_client::language::Language;
use cairn_client::text;
use cairn_ledger::encoding::visible;
use maud::{DOCTYPE, Markup, html};

use crate::error::DeskError;
use crate::job_runner::Job;
use crate::store::folder::Settings;
use crate::store::keys::{Key, Passphrases};
use crate::store::offices::Office;
use crate::ui::form::{CHOOSE_ENCODING, ListField};
use crate::ui::messages::Messages;

/// Beijing's offset from UTC in milliseconds.
const BEIJING_MS: u64 = 8 * 3_600_000;

/// Files that spreadsheet programs write, for inputs.
const SHEETS: &str = ".xlsx,.xls,.ods,.csv,.txt";

/// The desk's pages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tab {
    /// Drafts from other offices.
    Inbox,
    /// Lotteries, and their steps.
    Lotteries,
    /// Health codes.
    Codes,
    /// Nodes, keys and other offices.
    Settings,
}

/// A complete page. `office` names the user's office, as far as it is known, for which `to_sign` drafts wait.
pub fn page(
    msg: Messages,
    tab: Tab,
    office: &str,
    to_sign: usize,
    title: &str,
    body: &Markup,
) -> String {
    let (lang, other) = match msg.0 {
        Language::Chinese => ("zh-Hans", "en"),
        Language::English => ("en", "zh-Hans"),
    };
    let tabs = [
        (Tab::Inbox, "/", msg.inbox()),
        (Tab::Lotteries, "/lotteries", msg.lotteries()),
        (Tab::Codes, "/codes", msg.codes()),
        (Tab::Settings, "/settings", msg.settings()),
    ];
    let html = html! {
        (DOCTYPE)
        html lang=(lang) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · Cairn" }
                link rel="icon" href="data:,";
                link rel="stylesheet" href="/desk.css";
                script src="/desk.js" defer {}
            }
            body data-gone=(msg.desk_has_ended()) data-working=(msg.working()) {
                a.skip href="#main" { (msg.skip()) }
                header {
                    p.brand { strong { (msg.desk()) } @if !office.is_empty() { span { (untrusted(office)) } } }
                    p.local { (msg.only_here()) }
                    form method="post" action="/language" enctype="multipart/form-data" {
                        button.plain lang=(other) { (msg.other_language()) }
                    }
                }
                nav aria-label=(msg.desk()) {
                    @for (this, address, name) in &tabs {
                        a href=(address) aria-current=[(*this == tab).then_some("page")] {
                            (name)
                            @if *this == Tab::Inbox { span #to-sign title=(msg.waits_for_you()) { @if to_sign > 0 { (to_sign) } } }
                        }
                    }
                }
                main #main { (body) }
            }
        }
    };
    html.into_string()
}

/// Text that is not the desk's own.
pub fn untrusted(text: &str) -> Markup {
    html! { bdi { (visible::escape(text)) } }
}

/// Like [`untrusted`], for use within a sentence.
pub fn untrusted_str(text: &str) -> String {
    visible::escape(text).into_owned()
}

/// A time, which the page shows as the reader's machine does. Without scripts, it is Beijing time.
pub fn time(ms: u64) -> Markup {
    time_in(ms, "long")
}

/// Like [`time`], with the day of the week.
pub fn appointment(ms: u64) -> Markup {
    time_in(ms, "full")
}

/// `style` is a `dateStyle` of JavaScript.
fn time_in(ms: u64, style: &str) -> Markup {
    let beijing = text::timestamp(ms.saturating_add(BEIJING_MS)).replace('T', " ");
    let minute: String = beijing.chars().take(16).collect();
    html! { time data-ms=(ms) data-style=(style) { (minute) " (UTC+8)" } }
}

/// Names and what they are.
pub fn facts(rows: &[(String, Markup)]) -> Markup {
    html! {
        dl.terms {
            @for (name, value) in rows { dt { (name) } dd { (value) } }
        }
    }
}

/// A fact in words, marked with its key and value for programs that read the page.
pub fn fact(key: &str, value: impl Display, words: &Markup) -> Markup {
    html! { span data-fact=(key) data-value=(value.to_string()) { (words) } }
}

/// Something that people should know. `kind` is `yes`, `no`, `care`, `unknown` or `wait`.
pub fn notice(kind: &str, body: &Markup) -> Markup {
    let sign = match kind {
        "yes" => "✓",
        "no" => "✕",
        "care" => "!",
        "unknown" => "?",
        _ => "…",
    };
    let role = if kind == "no" { "alert" } else { "status" };
    html! {
        div class={ "notice " (kind) } role=(role) {
            span.sign aria-hidden="true" { (sign) }
            div { (body) }
        }
    }
}

/// Something that people must not overlook.
pub fn warning(text: &str) -> Markup {
    notice("care", &html! { p { strong { (text) } } })
}

/// Why a step was not taken. The script moves the notice to the field that it names.
pub fn error_notice(msg: Messages, error: &DeskError) -> Markup {
    let kind = if error.is_unknown() { "unknown" } else { "no" };
    let headline = error.headline();
    let mut lines = headline.in_language(msg.0).lines();
    let first = lines.next().unwrap_or_default();
    let is_english_only = !error.has_chinese_reason();
    let details = error
        .details()
        .filter(|_| msg.0 == Language::English || is_english_only);
    let (field, index) = error.field().unzip();
    let awaited = match error {
        DeskError::Busy { key, .. } => Some(key),
        _ => None,
    };
    notice(
        kind,
        &html! {
            p data-field=[field] data-index=[index] data-awaits=[awaited] data-afterwards=[awaited.map(|_| msg.other_step_has_ended())] {
                strong { (untrusted_str(first)) }
            }
            @for line in lines { p { (untrusted_str(line.trim())) } }
            @if let Some(advice) = error.intent().and_then(|intent| super::intents::advice(msg, intent)) { p { (advice) } }
            (super::bad_lines::of_error(msg, error))
            @if let Some(details) = details {
                details open data-english-only[is_english_only] { summary { (msg.details()) } pre lang="en" { (visible::escape_lines(&details)) } }
            }
        },
    )
}

/// Says that the page shows the ledger as it was at this time, if that is long ago.
pub fn old_answer(msg: Messages, since_ms: Option<u64>) -> Markup {
    html! {
        div #age data-live {
            @if let Some(since_ms) = since_ms {
                div data-fact="old_since_ms" data-value=(since_ms) {
                    (notice("unknown", &html! {
                        p { strong { (msg.old_answer()) } " " (time(since_ms)) }
                        p { a href="/settings/connection#other-nodes" { (msg.use_other_nodes()) } }
                    }))
                }
            }
        }
    }
}

/// Leads to the inbox, if it `has_late` outcomes of entries.
pub fn late_outcomes(msg: Messages, has_late: bool) -> Markup {
    html! {
        div #late data-live {
            @if has_late { (notice("care", &html! { p { a href="/#sent" { (msg.outcome_is_known()) } } })) }
        }
    }
}

/// Says for a week that the ledger was restarted.
pub fn restart(msg: Messages, restart: Option<cairn_proto::v1::MembershipRestart>) -> Markup {
    let since_ms = cairn_client::system::now_ms().saturating_sub(7 * 86_400_000);
    html! {
        @if let Some(restart) = restart.filter(|it| it.restarted_at_ms > since_ms) {
            (notice("unknown", &html! {
                p { (msg.restarted()) " " (time(restart.base_timestamp_ms)) " – " (time(restart.restarted_at_ms)) }
            }))
        }
    }
}

/// Names the nodes whose answers were false or had no proof in the last minutes.
pub fn failed_nodes(msg: Messages, nodes: &FailedNodes) -> Markup {
    html! {
        @for (node, why) in nodes.recent() {
            div data-fact="failed_node" data-value=(node) {
                (notice("unknown", &html! {
                    p { strong { (msg.node_failed()) } " " (untrusted(&node)) }
                    p lang="en" { (untrusted(&why)) }
                }))
            }
        }
    }
}

/// Offers the nodes of these members, each with its probable address, and any other one.
pub fn other_nodes(msg: Messages, members: &[(String, String)]) -> Markup {
    html! {
        section #other-nodes {
            h2 { (msg.use_other_nodes()) }
            p { (msg.other_nodes_hint()) @if !members.is_empty() { " " (msg.addresses_are_guesses()) } }
            (form("/settings/nodes", &html! {
                @for (institution, address) in members {
                    label.field { span { (untrusted(institution)) } input name="node" value=(address); }
                }
                (field(&msg.another_node(), "", &html! { input name="node" placeholder="https://notary.example:7401"; }))
                button { (msg.use_these_nodes()) }
            }))
        }
    }
}

/// A form that sends its fields to `action`.
pub fn form(action: &str, body: &Markup) -> Markup {
    html! { form.step method="post" enctype="multipart/form-data" action=(action) { (body) } }
}

/// A form that is sent as soon as its files are chosen, unless another field is missing.
pub fn auto_form(action: &str, body: &Markup) -> Markup {
    html! { form.step data-auto method="post" enctype="multipart/form-data" action=(action) { (body) } }
}

/// A form [in steps](in_steps). Before the script turns to the next step, it sends the fields to `validation`.
pub fn validated_form(action: &str, validation: &str, body: &Markup) -> Markup {
    html! { form.step method="post" enctype="multipart/form-data" action=(action) data-validation=(validation) { (body) } }
}

/// The parts of a long form, each with its heading. The script shows one at a time; `last` has the button.
pub fn in_steps(msg: Messages, steps: &[(String, Markup)], last: &Markup) -> Markup {
    if let [(_, only)] = steps {
        return html! { (only) (last) };
    }
    html! {
        @for (at, (title, fields)) in (1..).zip(steps) {
            section.part.current[at == 1] {
                h2 tabindex="-1" { small { (msg.step_of(at, steps.len())) } (title) }
                (fields)
                @if at == steps.len() { (last) }
                div.turning {
                    @if at < steps.len() { button type="button" data-turn-by="1" { (msg.go_on()) } }
                    @if at > 1 { button.link type="button" data-turn-by="-1" { (msg.previous_step()) } }
                }
            }
        }
    }
}

/// A labelled field with a hint.
pub fn field(label: &str, hint: &str, input: &Markup) -> Markup {
    html! {
        label.field {
            span { (label) }
            @if !hint.is_empty() { small { (hint) } }
            (input)
        }
    }
}

/// Inputs for a period, as a number and its unit ([`Form::period`](crate::ui::form::Form::period)).
pub fn period(msg: Messages, name: &str, ms: u64) -> Markup {
    let fits = |unit: &&(u64, String)| ms.is_multiple_of(unit.0);
    let units = msg.units();
    let chosen = units.iter().find(fits).map_or(1_000, |unit| unit.0);
    html! {
        span.period {
            input name=(name) type="number" min="0" step="any" value=(ms / chosen);
            select name={ (name) "-unit" } aria-label=(msg.unit()) {
                @for (unit, label) in &units { option value=(unit) selected[*unit == chosen] { (label) } }
            }
        }
    }
}

/// A time that somebody entered. Without scripts, the browser does not send the offset from UTC, and it is
/// Beijing time.
pub fn with_utc_offset(typed: &str) -> String {
    let has_offset = typed.ends_with('Z');
    let seconds = if typed.len() == "2026-06-01T08:30".len() {
        ":00"
    } else {
        ""
    };
    match has_offset {
        true => typed.to_owned(),
        false => format!("{typed}{seconds}+08:00"),
    }
}

/// Whether a form can be sent without a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Need {
    /// It cannot.
    Required,
    /// It can.
    Optional,
}

/// A field for a file that is no list, onto which one can be dropped. The field `files` takes several.
pub fn file(msg: Messages, name: &str, label: &str, hint: &str, need: Need) -> Markup {
    drop_area(msg, name, label, hint, need, None)
}

/// A field for a list.
pub fn list(msg: Messages, field: ListField, label: &str, hint: &str, need: Need) -> Markup {
    html! {
        (drop_area(msg, field.name(), label, hint, need, Some(SHEETS)))
        label.box { input type="checkbox" name=(CHOOSE_ENCODING) value="yes"; span { (msg.choose_encoding()) } }
    }
}

fn drop_area(
    msg: Messages,
    name: &str,
    label: &str,
    hint: &str,
    need: Need,
    accept: Option<&str>,
) -> Markup {
    html! {
        label.field.drop {
            span { (label) }
            input name=(name) type="file" multiple[name == "files"] accept=[accept] required[need == Need::Required];
            // The browser's own button may be in another language. The script shows these instead.
            span.pick aria-hidden="true" { span.button.second { (msg.choose_file()) } bdi {} }
            small { (msg.drop_here()) @if !hint.is_empty() { " " (hint) } }
        }
    }
}

/// Asks for the passphrases of those of these keys that have one.
pub fn passphrase(msg: Messages, keys: &[&Key]) -> Markup {
    html! {
        @for key in keys.iter().filter(|key| key.is_locked) {
            @let hint = if key.is_in_token { msg.keypad_hint() } else { String::new() };
            (field(&msg.passphrase_of(msg.key_for(key.purpose)), &hint, &html! {
                input name=(Passphrases::field(key.purpose)) type="password" autocomplete="off" required[!key.is_in_token];
            }))
        }
    }
}

/// A job that runs, or how the last one ended, in a part of the page with this id.
pub fn job(msg: Messages, id: &str, job: Option<&Job>) -> Markup {
    let Some(job) = job else {
        return html! { div id=(id) data-live {} };
    };
    let (done, total) = job.progress();
    let ended = job.with_outcome(|outcome| match outcome {
        Ok(message) if message.en.is_empty() => html! {},
        Ok(message) => notice(
            "yes",
            &html! { p { strong { (message.in_language(msg.0)) } } },
        ),
        Err(error) => error_notice(msg, error),
    });
    html! {
        div id=(id) data-live data-job=(job.key) data-busy[job.is_running()] data-failed[job.has_failed()] {
            @if let Some(ended) = ended { (ended) } @else {
                (notice("wait", &html! {
                    p { strong { (job.title.in_language(msg.0)) } }
                    // At the end of a count, the job waits for something else.
                    @if done < total {
                        progress max=(total) value=(done) aria-label=(job.title.in_language(msg.0)) {}
                        p { (text::count(done)) " / " (text::count(total)) }
                    } @else { progress aria-label=(job.title.in_language(msg.0)) {} }
                    p { (msg.may_close()) }
                }))
            }
        }
    }
}

/// An office's name and role, because an institution can have several authors.
pub fn office_label(msg: Messages, office: &Office) -> String {
    format!(
        "{} · {}",
        untrusted_str(&office.name),
        msg.role_of(office.role)
    )
}

/// The name of an office that is awaited, with its telephone number.
pub fn contact(msg: Messages, settings: &Settings, name: &str) -> Markup {
    let telephone = settings
        .telephones
        .get(name)
        .filter(|number| !number.is_empty());
    html! {
        strong { (untrusted(name)) }
        @if let Some(number) = telephone { " " (msg.telephone()) " " (untrusted(number)) }
        @else { " " a href="/settings/telephones" { (msg.add_telephone()) } }
    }
}
