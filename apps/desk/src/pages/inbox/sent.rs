//! The entries whose outcome was not known when their step ended: those that the desk still asks about, and what
//! became of the others.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::submit::is_checked;
use cairn_ledger::engine::kinds;
use cairn_proto::v1::{EntryKind, RejectReason};
use maud::{Markup, html};

use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::pages::content::fields::kind_label;
use crate::store::outbox::{Note, Outcome};
use crate::ui::messages::{Messages, messages};
use crate::ui::widgets::{Tab, fact, form, notice, time};

messages! {
    sent_entries() "当时结果不明的记录" "Entries whose outcome was unknown";
    outcome_is_known() "有一条当时结果不明的记录，现在有结果了。请到收件箱查看。" "An entry whose outcome was unknown has one now. See the inbox.";
    outcome_is_unknown() "还不知道有没有记入账本。办事台会继续发送和查询，重新启动后也一样。不必重办。" "It is not known yet whether it is recorded. The desk goes on sending it and asking, also after a restart. You need not repeat the step.";
    stop_asking() "不再发送和查询" "Stop sending and asking";
    stop_asking_hint() "停止之后，它仍然可能记入账本，直到" "If you stop, it can still be recorded until";
    expired_unrecorded() "没有记入账本，并且已经过期。如果仍然需要，请重办这一步。" "It was not recorded, and has expired. If it is still needed, take the step again.";
    rejected_late() "没有记入账本：" "It was not recorded:";
    outcome_is_noted() "知道了" "Noted";
    may_still_be_recorded() "这条记录已经发出，仍然可能记入账本，所以现在不能撤回。请等结果出来再试。" "This was sent, and may still be recorded, so it cannot be taken back now. Try again when its outcome is known.";
}

/// The section of the inbox. None if there is no such entry.
pub fn section(desk: &Desk) -> Option<Markup> {
    let (msg, notes, mut unsettled) = (
        desk.messages(),
        desk.outbox.notes(),
        desk.outbox.unsettled(),
    );
    // The step of a chunk shows how far it has come.
    unsettled.retain(|kept| is_checked(&kept.entry));
    let heading = |kind: EntryKind, sent_ms: u64| {
        let label = kinds::of(kind).map(|kind| kind_label(msg, kind));
        html! { p { strong { (label.unwrap_or_default()) } " · " (time(sent_ms)) } }
    };
    let forget = |id: &str, label: String| {
        form(
            &format!("/sent/{id}/forget"),
            &html! { button.second { (label) } },
        )
    };
    let section = html! {
        section.page #sent {
            h2 { (msg.sent_entries()) }
            @for note in &notes {
                (notice(if matches!(note.outcome, Outcome::Recorded(_)) { "yes" } else { "no" }, &html! {
                    (heading(EntryKind::try_from(note.kind).unwrap_or_default(), note.sent_ms))
                    p { (outcome(msg, note)) }
                    (forget(&note.id, msg.outcome_is_noted()))
                }))
            }
            @for kept in &unsettled {
                (notice("unknown", &html! {
                    (heading(kept.envelope.kind(), kept.sent_ms()))
                    p { (fact("sent", "unknown", &html! { (msg.outcome_is_unknown()) })) }
                    details {
                        summary { (msg.stop_asking()) }
                        p { (msg.stop_asking_hint()) " " (time(kept.envelope.not_after_ms)) }
                        (forget(&kept.id.to_string(), msg.stop_asking()))
                    }
                }))
            }
        }
    };
    (!notes.is_empty() || !unsettled.is_empty()).then_some(section)
}

fn outcome(msg: Messages, note: &Note) -> Markup {
    match note.outcome {
        Outcome::Recorded(leaf) => fact("sent", "recorded", &html! { (msg.recorded_as(leaf)) }),
        Outcome::Expired => fact("sent", "expired", &html! { (msg.expired_unrecorded()) }),
        Outcome::Rejected(reason) => {
            let reason = RejectReason::try_from(reason).unwrap_or_default();
            let why = DeskError::rejected(reason, "").headline();
            fact(
                "sent",
                "rejected",
                &html! { (msg.rejected_late()) " " (why.in_language(msg.0)) },
            )
        }
    }
}

/// Dismisses a note, or gives an entry up.
pub async fn forget(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let reply = async {
        desk.outbox.forget(&parse_id(&id)?);
        Ok(Reply::Redirect("/".to_owned()))
    };
    desk.respond(Tab::Inbox, reply).await
}
