//! The review of a draft that writes to a register: each name, version and value or deletion, what it replaces, and
//! the conditions.

use cairn_admin::register_conditions::{self, Condition, Status};
use cairn_admin::register_review::{self, Excerpt, Replaces, Write};
use cairn_client::kv::Content;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_client::{authors, drafts};
use cairn_proto::v1;
use maud::{Markup, html};

use super::Explanation;
use crate::error::DeskError;
use crate::ui::messages::Messages;
use crate::ui::widgets::{fact, facts, untrusted, untrusted_str};

/// Explains the writes of a draft. What they replace is shown only until the draft is recorded.
pub async fn explain(
    msg: Messages,
    session: &Session,
    entry: &v1::SignedEntry,
    is_recorded: bool,
) -> Result<Explanation, DeskError> {
    let writes = if is_recorded {
        register_review::of_draft(entry)?
    } else {
        register_review::with_replaced(session, entry).await?
    };
    let conditions = if is_recorded {
        register_conditions::of_draft(entry)?
    } else {
        register_conditions::with_status(session, entry).await?
    };
    let author = authors::of_key(session, &drafts::envelope(entry)?.author).await?;
    let author = author.map_or_else(|| msg.unknown_signer(), |signer| signer.author.name);
    let total = count(writes.len() as u64);
    let public = writes
        .iter()
        .filter(|write| write.recorded.is_public)
        .count();
    let mut disclosure = Vec::new();
    if public > 0 {
        disclosure.push(msg.writes_are_public(count(public as u64), &total));
    }
    if public < writes.len() {
        disclosure.push(msg.writes_are_restricted());
    }
    let deletions = writes
        .iter()
        .filter(|write| write.recorded.is_deletion)
        .count();
    let mut consequences = Vec::new();
    if deletions > 0 {
        consequences.push(msg.effect_of_deletions(count(deletions as u64), &total));
        disclosure.push(msg.deletions_are_public());
    }
    consequences.push(if deletions < writes.len() {
        msg.effect_of_writes()
    } else {
        msg.deletions_are_atomic()
    });
    let mut particulars = rows(msg, &writes, is_recorded);
    for (number, condition) in (1..).zip(&conditions) {
        let label = msg.condition_number(count(number));
        particulars.push((label, of_condition(msg, condition, is_recorded)));
    }
    Ok(Explanation {
        title: msg.writes_to_register(untrusted_str(&author), &total),
        facts: particulars,
        consequences,
        undo: msg.undone_by_later_version(),
        disclosure: disclosure.join(msg.pick("", " ")),
        ..Explanation::default()
    })
}

/// The first facts of a draft: one for each write.
pub fn rows(msg: Messages, writes: &[Write], is_recorded: bool) -> Vec<(String, Markup)> {
    let row = |(number, write): (u64, &Write)| {
        (
            msg.write_number(count(number)),
            of_write(msg, write, is_recorded),
        )
    };
    (1..).zip(writes).map(row).collect()
}

fn of_write(msg: Messages, write: &Write, is_recorded: bool) -> Markup {
    let content = &write.content;
    let visibility = if write.recorded.is_public {
        fact(
            "visibility",
            "public",
            &html! { strong.red { (msg.public_for_ever()) } },
        )
    } else {
        fact(
            "visibility",
            "restricted",
            &html! { (msg.value_is_restricted()) },
        )
    };
    let mut rows = vec![
        (
            msg.name_in_register(),
            html! { strong { (untrusted(&content.name)) } },
        ),
        (
            msg.version_of_value(),
            html! { (content.version) " · " (visibility) },
        ),
    ];
    rows.push(if write.recorded.is_deletion {
        let deletion = html! {
            strong.red { (msg.name_is_deleted()) } " "
            @if content.reason.is_empty() { (msg.no_deletion_reason()) } @else { (reason(msg, &content.reason)) }
        };
        (msg.deletion_of_name(), deletion)
    } else {
        (msg.new_value(), value(msg, &Excerpt::whole(&content.value)))
    });
    if !is_recorded {
        rows.push((msg.replaces_value(), replaced(msg, write)));
    }
    facts(&rows)
}

fn replaced(msg: Messages, write: &Write) -> Markup {
    html! {
        @match &write.replaces {
            Replaces::Unknown => { (msg.replaced_is_unknown()) }
            Replaces::Nothing => { (msg.name_is_new()) }
            Replaces::Recorded => { (msg.write_is_recorded()) }
            Replaces::Conflict(latest) => {
                strong.red { (msg.write_conflicts(write.content.version.saturating_sub(1), latest)) }
            }
            Replaces::NothingToDelete => { strong.red { (msg.nothing_to_delete()) } }
            Replaces::Version(version) => {
                @let number = version.state.version;
                @match &version.content {
                    Content::Present(bytes) => { (msg.replaced_version(number)) (value(msg, &Excerpt::beginning(bytes))) }
                    Content::Withheld => { (msg.replaced_is_restricted(number)) }
                    Content::Erased(_) => { (msg.replaced_is_erased(number)) }
                    Content::Deleted(_) => {
                        strong { (msg.replaced_is_deletion(number)) } " "
                        @if let Some(text) = version.content.reason() { (reason(msg, text)) }
                    }
                }
            }
        }
    }
}

fn of_condition(msg: Messages, condition: &Condition, is_recorded: bool) -> Markup {
    let name = match &condition.name {
        Some(name) => (
            msg.name_in_register(),
            html! { strong { (untrusted(name)) } },
        ),
        None => (
            msg.hash_of_name(),
            html! { code { (condition.name_hash.to_string()) } },
        ),
    };
    let required = html! {
        @if condition.version == 0 { (msg.requires_no_version()) } @else { (msg.requires_version(condition.version)) }
    };
    let status = html! {
        @match condition.status {
            Status::Unknown => { (msg.replaced_is_unknown()) }
            Status::Holds => { (msg.condition_holds()) }
            Status::HoldsAsDeleted => { (msg.condition_holds_as_deleted()) }
            Status::Fails(0) => { strong.red { (msg.condition_lacks_name()) } }
            Status::Fails(latest) => { strong.red { (msg.condition_fails(latest)) } }
        }
    };
    let mut rows = vec![name, (msg.condition_requires(), required)];
    if !is_recorded {
        rows.push((msg.condition_now(), status));
    }
    facts(&rows)
}

fn reason(msg: Messages, text: &str) -> Markup {
    html! { (msg.deletion_reason()) (value(msg, &Excerpt::whole(text.as_bytes()))) }
}

fn value(msg: Messages, excerpt: &Excerpt) -> Markup {
    html! {
        @if !excerpt.is_text { small { (msg.value_is_binary()) } }
        // A browser drops a line feed that directly follows the tag `pre`.
        pre.inset { bdi { (excerpt.lines.join("\n")) } }
        @if excerpt.omitted > 0 { small { (msg.bytes_not_shown(count(excerpt.omitted as u64))) } }
    }
}
