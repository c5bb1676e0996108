//! The pages of the inbox: all drafts, and one of them with what can be done about it.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::session::{Session, connect};
use cairn_client::submit::is_checked;
use cairn_client::{authors, clock, drafts, single};
use cairn_ledger::hash::Hash;
use cairn_office::language::{Both, Language};
use cairn_proto::v1::{self, EntryKind, SignaturePurpose};
use maud::{Markup, html};

use super::explain::{Explanation, explain};
use super::status::DraftStatus;
use super::warnings;
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::store::draft_store::{self, StoredDraft, all};
use crate::store::keys::{self, Author};
use crate::ui::form::{Form, Sent};
use crate::ui::messages::Messages;
use crate::ui::widgets::{
    self, Need, Tab, contact, facts, field, notice, passphrase, time, untrusted,
};

/// The inbox.
pub async fn list(State(desk): State<Arc<Desk>>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let session = desk.session().await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let (mut open, mut done) = (Vec::new(), Vec::new());
        let row = |item: &StoredDraft, title: &str, label: &str| {
            html! {
                li { a href={ "/draft/" (item.id) } {
                    span { strong { (title) } small { (label) " · " (time(item.meta.at_ms)) } }
                } }
            }
        };
        for item in all(&desk.folder) {
            if item.meta.is_recorded && !item.meta.title.0.is_empty() {
                let title = msg.pick(&item.meta.title.0, &item.meta.title.1);
                done.push(row(&item, title, &msg.is_recorded()));
                continue;
            }
            let status = DraftStatus::of(&desk, &session, &own, &item).await?;
            let title = match explain(&desk, msg, &session, &item.entry).await {
                Ok(explanation) => explanation.title,
                Err(error) => error.headline().told(msg.0).to_owned(),
            };
            if let DraftStatus::Recorded(_) = status {
                cache_title(&desk, &session, &item).await?;
            }
            let row = row(&item, &title, &status.label(msg));
            match status.is_final() {
                true => done.push(row),
                false => open.push((!matches!(status, DraftStatus::AwaitsUs(..)), row)),
            }
        }
        open.sort_by_key(|(waits, _)| *waits);
        let body = html! {
            div.page {
                h1 { (msg.inbox()) }
                (widgets::form("/", &html! {
                    (widgets::file(msg, "files", &msg.add_files(), &msg.files_hint(), Need::Required))
                    button { (msg.add()) }
                }))
                p { a href="/entries" { (msg.any_entry()) } }
                @if open.is_empty() { p.hint { (msg.nothing_waits()) } }
                ul.list { @for (_, row) in &open { (row) } }
                @if !done.is_empty() {
                    details { summary { (msg.done_drafts()) } ul.list { @for row in &done { (row) } } }
                }
            }
        };
        Ok(Reply::Page(msg.inbox(), body))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// Keeps what a recorded draft did, so that the list asks no node about it again.
async fn cache_title(desk: &Desk, session: &Session, item: &StoredDraft) -> Result<(), DeskError> {
    let title = async |language| -> Result<String, DeskError> {
        let explanation = explain(desk, Messages(language), session, &item.entry).await?;
        Ok(explanation.title)
    };
    let titles = (
        title(Language::Chinese).await?,
        title(Language::English).await?,
    );
    Ok(draft_store::update_meta(&desk.folder, &item.id, |meta| {
        meta.is_recorded = true;
        meta.title = titles;
    })?)
}

/// One draft.
pub async fn read(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let item = StoredDraft::read(&desk.folder, &parse_id(&name)?)?;
        let session = desk.session().await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let explanation = explain(&desk, msg, &session, &item.entry).await?;
        let status = DraftStatus::of(&desk, &session, &own, &item).await?;
        let signed = signatures(msg, &session, &own, &item, &status).await?;
        let warnings = match status.is_final() {
            true => Ok(html! {}),
            false => warnings::of(msg, &session, &item.entry).await,
        };
        let may_sign = explanation.blocker.is_none() && warnings.is_ok();
        let warnings = warnings.unwrap_or_else(|error| widgets::error_notice(msg, &error));
        let until = drafts::envelope(&item.entry)?.not_after_ms;
        let job = desk.jobs.get(&job_key(&item.id));
        let is_author = |signature: &v1::Signature| signature.purpose() == SignaturePurpose::Author;
        let mut authors = item.entry.signatures.iter().filter(|it| is_author(it));
        let is_ours = authors.any(|it| own.iter().any(|ours| ours.key.public == it.public_key));
        let title = match &status {
            DraftStatus::AwaitsUs(..) => msg.you_will_sign(&explanation.title),
            _ => explanation.title.clone(),
        };
        let body = html! {
            div.page {
                h1 { (title) }
                (widgets::job(msg, "job", job.as_deref()))
                (outcome(msg, &status, &item, &explanation))
                @let note = msg.pick(&item.meta.note.0, &item.meta.note.1);
                @if !note.is_empty() && !status.is_final() { (notice("care", &html! { p { (note) } })) }
                @if let Some(why) = &explanation.blocker { (notice("no", &html! { p { strong { (why) } } })) }
                (warnings)
                (facts(&explanation.facts))
                @if !status.is_final() {
                    section.follows {
                        h2 { (msg.consequences()) }
                        ul { @for follows in &explanation.consequences { li { strong { (follows) } } } }
                        p { (msg.submit_until()) " " (time(until)) }
                    }
                }
                (signed)
                @if !status.is_final() {
                    section.compare {
                        p { @if is_ours { (msg.compare_own()) } @else { (msg.compare()) } }
                        p.digits { (drafts::digits(&item.entry)) }
                    }
                }
                (actions(&desk, msg, &status, &item, may_sign))
            }
        };
        Ok(Reply::Page(title, body))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// Who has signed, and who still has to.
async fn signatures(
    msg: Messages,
    session: &Session,
    own: &[Author],
    item: &StoredDraft,
    status: &DraftStatus,
) -> Result<Markup, DeskError> {
    let mut signed = Vec::new();
    for signature in &item.entry.signatures {
        let signer = authors::of_key(session, &signature.public_key).await?;
        let name = signer.map_or_else(|| msg.unknown_signer(), |signer| signer.author.name);
        let is_ours = own
            .iter()
            .any(|author| author.key.public == signature.public_key);
        let is_author = signature.purpose() == SignaturePurpose::Author;
        signed.push((name, is_ours, is_author));
    }
    signed.sort_by_key(|(_, _, is_author)| !is_author);
    let row = |sign: &str, class: &str, name: &str, is_ours: bool, what: String| {
        html! {
            li class=(class) {
                span { span aria-hidden="true" { (sign) " " } strong { (untrusted(name)) } @if is_ours { " " (msg.you()) } }
                small { (what) }
            }
        }
    };
    Ok(html! {
        ul.signers aria-label=(msg.signatures()) {
            @for (name, is_ours, is_author) in &signed {
                (row("✓", "given", name, *is_ours, if *is_author { msg.drafted_it() } else { msg.signed_it() }))
            }
            @match status {
                DraftStatus::AwaitsUs(author, _) => { (row("→", "yours", &author.name, true, msg.has_to_sign())) }
                _ => {}
            }
            @if let DraftStatus::AwaitsUs(_, others) | DraftStatus::AwaitsOthers(others) = status {
                @for signers in others { (row("…", "awaited", &signers.label(msg), false, msg.has_to_sign())) }
            }
        }
    })
}

/// How it ended, if it has.
fn outcome(
    msg: Messages,
    status: &DraftStatus,
    item: &StoredDraft,
    explanation: &Explanation,
) -> Markup {
    let lottery = explanation.lottery.unwrap_or(item.id);
    let is_lottery = explanation.lottery.is_some()
        || drafts::envelope(&item.entry).is_ok_and(|e| e.kind() == EntryKind::LotteryOpen);
    match status {
        DraftStatus::Recorded(leaf) => notice(
            "yes",
            &html! {
                p { strong { (msg.recorded_as(leaf)) } }
                @if is_lottery { p { a href={ "/lottery/" (lottery) } { (msg.open_lottery()) } } }
            },
        ),
        DraftStatus::Rejected(reason, detail) => {
            widgets::error_notice(msg, &DeskError::rejected(*reason, detail))
        }
        DraftStatus::Blocked(reason, detail) => html! {
            (notice("care", &html! { p { strong { (msg.is_not_possible_now()) (msg.full_stop()) } (msg.try_again_later()) } }))
            (widgets::error_notice(msg, &DeskError::rejected(*reason, detail)))
        },
        DraftStatus::Invalid(error) => html! {
            (widgets::error_notice(msg, error))
            p { (msg.remove_invalid()) }
        },
        DraftStatus::Refused => notice(
            "care",
            &html! {
                p { strong { (msg.you_refused()) } " " (untrusted(&item.meta.refused)) }
                p { a href={ "/draft/" (item.id) "/file?refusal" } download { (msg.save_refusal()) } }
            },
        ),
        DraftStatus::Expired => notice(
            "no",
            &html! { p { strong { (msg.expired_draft_again()) } } },
        ),
        _ => html! {},
    }
}

/// What the office can do now.
fn actions(
    desk: &Desk,
    msg: Messages,
    status: &DraftStatus,
    item: &StoredDraft,
    may_sign: bool,
) -> Markup {
    let address = |action: &str| format!("/draft/{}/{action}", item.id);
    let save = html! {
        a.button.second href=(address("file")) download { (msg.save_draft()) }
    };
    let refuse = html! {
        details {
            summary { (msg.refuse()) }
            (widgets::form(&address("refuse"), &html! {
                (field(&msg.reason(), &msg.refusal_hint(), &html! {
                    textarea name="reason" rows="3" required {}
                }))
                button.second { (msg.refuse()) }
            }))
        }
    };
    let remove = widgets::form(
        &address("remove"),
        &html! { button.second { (msg.remove_draft()) } },
    );
    match status {
        DraftStatus::AwaitsUs(author, others) => html! {
            @if may_sign {
                (widgets::form(&address("sign"), &html! {
                    input type="hidden" name="key" value=(hex::encode(&author.key.public));
                    (passphrase(msg, &[&author.key]))
                    button { @if others.is_empty() { (msg.sign_and_submit()) } @else { (msg.sign()) } }
                }))
            }
            (refuse)
        },
        DraftStatus::AwaitsOthers(signers) => {
            let settings = desk.settings();
            html! {
                section.next {
                    h2 { (msg.forward_draft()) }
                    @for signers in signers {
                        p { (msg.send_draft_to()) " " strong { (untrusted(&signers.label(msg))) } }
                        ul { @for name in signers.names.iter().filter(|name| settings.telephones.contains_key(*name)) {
                            li { (contact(msg, &settings, name)) }
                        } }
                    }
                    p.actions { (save) }
                }
                (remove)
            }
        }
        DraftStatus::Complete => html! {
            (widgets::form(&address("submit"), &html! { button { (msg.submit()) } }))
            p.actions { (save) }
        },
        DraftStatus::Refused => widgets::form(
            &address("reconsider"),
            &html! { button.second { (msg.reconsider()) } },
        ),
        DraftStatus::Blocked(..) => html! { p.actions { (save) } (remove) },
        DraftStatus::Invalid(_) | DraftStatus::Expired | DraftStatus::Rejected(..) => remove,
        DraftStatus::Recorded(_) => html! {},
    }
}

/// The draft, or the reasons for a refusal, as a file for the other office.
pub async fn download(
    State(desk): State<Arc<Desk>>,
    Path(name): Path<String>,
    axum::extract::RawQuery(query): axum::extract::RawQuery,
) -> Response {
    let reply = async {
        let item = StoredDraft::read(&desk.folder, &parse_id(&name)?)?;
        let base = item.meta.file.trim_end_matches(".draft");
        if query.as_deref() == Some("refusal") {
            let session = desk.session().await?;
            let title = explain(&desk, desk.messages(), &session, &item.entry)
                .await?
                .title;
            let digits = drafts::digits(&item.entry);
            let text = format!("{title}\n{digits}\n\n{}\n", item.meta.refused);
            let name = format!("{base}-{}.txt", desk.messages().refusal());
            return Ok(Reply::File(name, "text/plain; charset=utf-8", text.into()));
        }
        let bytes = cairn_ledger::entry::write_draft(&item.entry).to_vec();
        Ok(Reply::File(
            format!("{base}.draft"),
            "application/octet-stream",
            bytes,
        ))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// Signs, refuses or submits a draft.
pub async fn act(
    State(desk): State<Arc<Desk>>,
    Path((name, action)): Path<(String, String)>,
    sent: Sent,
) -> Response {
    let reply = async {
        let form = desk.form(sent).await?;
        let mut item = StoredDraft::read(&desk.folder, &parse_id(&name)?)?;
        match action.as_str() {
            "sign" => sign(&desk, &mut item, &form).await?,
            "submit" => submit(&desk, &item).await?,
            "refuse" => draft_store::update_meta(&desk.folder, &item.id, |meta| {
                form.text("reason").clone_into(&mut meta.refused);
            })?,
            "reconsider" => {
                draft_store::update_meta(&desk.folder, &item.id, |meta| meta.refused.clear())?;
            }
            "remove" => {
                draft_store::remove(&desk.folder, &item.id)?;
                return Ok(Reply::Redirect("/".to_owned()));
            }
            _ => return Err(DeskError::unknown_step()),
        }
        Ok(Reply::Redirect(format!("/draft/{}", item.id)))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// Signs what the page has shown: the address has its id, which covers all of its content. Submits it, if
/// nobody else has to sign.
async fn sign(desk: &Desk, item: &mut StoredDraft, form: &Form) -> Result<(), DeskError> {
    let session = desk.session().await?;
    let keys = desk.keys();
    let public = hex::decode(form.text("key")).unwrap_or_default();
    let key = keys.with(cairn_keys::Purpose::Author, &public);
    let key =
        key.ok_or_else(|| DeskError::message("找不到这个密钥。", "This key is not there."))?;
    // The page offers no button then, but it may have been open for a while.
    warnings::of(desk.messages(), &session, &item.entry).await?;
    let signer = key.signer(&form.passphrases())?;
    let mut entry = item.entry.clone();
    clock::check_now(&session).await?;
    drafts::sign(&session.chain.id, &mut entry, &signer)?;
    // A signature that the rules do not want would spoil the draft.
    let awaited = match is_checked(&entry) {
        true => session.check(&entry).await?,
        false => Vec::new(),
    };
    draft_store::merge(&desk.folder, entry.clone())?;
    // What was checked is submitted, whatever else has arrived meanwhile.
    item.entry = entry;
    match awaited.is_empty() {
        true => submit(desk, item).await,
        false => Ok(()),
    }
}

async fn submit(desk: &Desk, item: &StoredDraft) -> Result<(), DeskError> {
    let connection = desk.connection()?;
    let entry = item.entry.clone();
    let title = Both::of("正在记入账本", "Recording the entry");
    let job = desk.jobs.start(&job_key(&item.id), title, async move |_| {
        let session = connect(&connection).await?;
        let entry = single::of(&session, entry).await?;
        single::record(&session, &entry).await?;
        // The page says it.
        Ok(Both::of("", ""))
    })?;
    job.wait_briefly().await;
    Ok(())
}

/// The key of the job that submits a draft.
fn job_key(id: &Hash) -> String {
    format!("draft/{id}")
}
