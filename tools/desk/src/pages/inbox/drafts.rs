//! The pages of the inbox: all drafts, and one of them with what can be done about it.

use std::sync::Arc;

use axum::extract::{Multipart, Path, State};
use axum::response::Response;
use cairn_client::session::{Session, connect};
use cairn_client::submit::is_checked;
use cairn_client::{authors, drafts, single};
use cairn_ledger::hash::Hash;
use cairn_office::language::{Both, Language};
use cairn_proto::v1::{self, EntryKind, SignaturePurpose};
use maud::{Markup, html};

use super::explain::{Explained, explain};
use super::status::Stand;
use crate::desk::{Answer, Desk, id};
use crate::error::Wrong;
use crate::store::draft_store::{self, Item, all};
use crate::store::keys::{self, Author};
use crate::ui::form::Form;
use crate::ui::messages::Words;
use crate::ui::widgets::{self, Tab, call, facts, field, notice, passphrase, time, told};

/// The inbox.
pub async fn list(State(desk): State<Arc<Desk>>) -> Response {
    let shown = async {
        let w = desk.words();
        let session = desk.session().await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let (mut open, mut done) = (Vec::new(), Vec::new());
        let row = |item: &Item, title: &str, label: &str| {
            html! {
                li { a href={ "/draft/" (item.id) } {
                    span { strong { (title) } small { (label) " · " (time(item.about.at_ms)) } }
                } }
            }
        };
        for item in all(&desk.folder) {
            if item.about.is_recorded && !item.about.title.0.is_empty() {
                let title = w.pick(&item.about.title.0, &item.about.title.1);
                done.push(row(&item, title, &w.is_recorded()));
                continue;
            }
            let state = Stand::of(&desk, &session, &own, &item).await?;
            let title = match explain(&desk, w, &session, &item.entry).await {
                Ok(explained) => explained.title,
                Err(failed) => failed.headline().told(w.0).to_owned(),
            };
            if let Stand::Recorded(_) = state {
                remember(&desk, &session, &item).await?;
            }
            let row = row(&item, &title, &state.label(w));
            match state.is_over() {
                true => done.push(row),
                false => open.push((!matches!(state, Stand::Yours(..)), row)),
            }
        }
        open.sort_by_key(|(waits, _)| *waits);
        let body = html! {
            div.page {
                h1 { (w.inbox()) }
                (widgets::form("/", &html! {
                    (widgets::file(w, "files", &w.add_files(), &w.files_hint(), ""))
                    button { (w.add()) }
                }))
                p { a href="/entries" { (w.any_entry()) } }
                @if open.is_empty() { p.hint { (w.nothing_waits()) } }
                ul.list { @for (_, row) in &open { (row) } }
                @if !done.is_empty() {
                    details { summary { (w.done_drafts()) } ul.list { @for row in &done { (row) } } }
                }
            }
        };
        Ok(Answer::Page(w.inbox(), body))
    };
    desk.answer(Tab::Inbox, shown).await
}

/// Keeps what a recorded draft did, so that the list asks no node about it again.
async fn remember(desk: &Desk, session: &Session, item: &Item) -> Result<(), Wrong> {
    let mut item = item.clone();
    let title = async |language| -> Result<String, Wrong> {
        let explained = explain(desk, Words(language), session, &item.entry).await?;
        Ok(explained.title)
    };
    let titles = (
        title(Language::Chinese).await?,
        title(Language::English).await?,
    );
    item.about.is_recorded = true;
    item.about.title = titles;
    Ok(item.write(&desk.folder)?)
}

/// One draft.
pub async fn read(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let shown = async {
        let w = desk.words();
        let item = Item::read(&desk.folder, &id(&name)?)?;
        let session = desk.session().await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let explained = explain(&desk, w, &session, &item.entry).await?;
        let state = Stand::of(&desk, &session, &own, &item).await?;
        let signed = signatures(w, &session, &own, &item, &state).await?;
        let until = drafts::envelope(&item.entry)?.not_after_ms;
        let job = desk.work.at(&place(&item.id));
        let is_author = |signature: &v1::Signature| signature.purpose() == SignaturePurpose::Author;
        let mut authors = item.entry.signatures.iter().filter(|it| is_author(it));
        let is_ours = authors.any(|it| own.iter().any(|ours| ours.key.public == it.public_key));
        let title = match &state {
            Stand::Yours(..) => w.you_will_sign(&explained.title),
            _ => explained.title.clone(),
        };
        let body = html! {
            div.page {
                h1 { (title) }
                (widgets::job(w, "job", job.as_deref()))
                (outcome(w, &state, &item, &explained))
                @let note = w.pick(&item.about.note.0, &item.about.note.1);
                @if !note.is_empty() && !state.is_over() { (notice("care", &html! { p { (note) } })) }
                @if let Some(why) = &explained.unfit { (notice("no", &html! { p { strong { (why) } } })) }
                (facts(&explained.facts))
                @if !state.is_over() {
                    section.follows {
                        h2 { (w.consequences()) }
                        ul { @for follows in &explained.consequences { li { strong { (follows) } } } }
                        p { (w.submit_until()) " " (time(until)) }
                    }
                }
                (signed)
                @if !state.is_over() {
                    section.compare {
                        p { @if is_ours { (w.compare_own()) } @else { (w.compare()) } }
                        p.digits { (drafts::digits(&item.entry)) }
                    }
                }
                (actions(&desk, w, &state, &item, explained.unfit.is_none()))
            }
        };
        Ok(Answer::Page(title, body))
    };
    desk.answer(Tab::Inbox, shown).await
}

/// Who has signed, and who still has to.
async fn signatures(
    w: Words,
    session: &Session,
    own: &[Author],
    item: &Item,
    state: &Stand,
) -> Result<Markup, Wrong> {
    let mut signed = Vec::new();
    for signature in &item.entry.signatures {
        let signer = authors::of_key(session, &signature.public_key).await?;
        let name = signer.map_or_else(|| w.unknown_signer(), |signer| signer.author.name);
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
                span { span aria-hidden="true" { (sign) " " } strong { (told(name)) } @if is_ours { " " (w.you()) } }
                small { (what) }
            }
        }
    };
    Ok(html! {
        ul.signers aria-label=(w.signatures()) {
            @for (name, is_ours, is_author) in &signed {
                (row("✓", "given", name, *is_ours, if *is_author { w.drafted_it() } else { w.signed_it() }))
            }
            @match state {
                Stand::Yours(author, _) => { (row("→", "yours", &author.name, true, w.has_to_sign())) }
                _ => {}
            }
            @if let Stand::Yours(_, others) | Stand::Awaits(others) = state {
                @for signers in others { (row("…", "awaited", &signers.told(w), false, w.has_to_sign())) }
            }
        }
    })
}

/// How it ended, if it has.
fn outcome(w: Words, state: &Stand, item: &Item, explained: &Explained) -> Markup {
    let lottery = explained.lottery.unwrap_or(item.id);
    let is_lottery = explained.lottery.is_some()
        || drafts::envelope(&item.entry).is_ok_and(|e| e.kind() == EntryKind::LotteryOpen);
    match state {
        Stand::Recorded(leaf) => notice(
            "yes",
            &html! {
                p { strong { (w.recorded_as(leaf)) } }
                @if is_lottery { p { a href={ "/lottery/" (lottery) } { (w.open_lottery()) } } }
            },
        ),
        Stand::Rejected(reason, detail) => widgets::wrong(w, &Wrong::rejected(*reason, detail)),
        Stand::NotNow(reason, detail) => html! {
            (notice("care", &html! { p { strong { (w.is_not_possible_now()) (w.stop()) } (w.try_again_later()) } }))
            (widgets::wrong(w, &Wrong::rejected(*reason, detail)))
        },
        Stand::Unfit(wrong) => html! {
            (widgets::wrong(w, wrong))
            p { (w.remove_unfit()) }
        },
        Stand::Refused => notice(
            "care",
            &html! {
                p { strong { (w.you_refused()) } " " (told(&item.about.refused)) }
                p { a href={ "/draft/" (item.id) "/file?refusal" } download { (w.save_refusal()) } }
            },
        ),
        Stand::Expired => notice("no", &html! { p { strong { (w.expired_draft_again()) } } }),
        _ => html! {},
    }
}

/// What the office can do now.
fn actions(desk: &Desk, w: Words, state: &Stand, item: &Item, may_sign: bool) -> Markup {
    let address = |action: &str| format!("/draft/{}/{action}", item.id);
    let save = html! {
        a.button.second href=(address("file")) download { (w.save_draft()) }
    };
    let refuse = html! {
        details {
            summary { (w.refuse()) }
            (widgets::form(&address("refuse"), &html! {
                (field(&w.reason(), &w.refusal_hint(), &html! {
                    textarea name="reason" rows="3" required {}
                }))
                button.second { (w.refuse()) }
            }))
        }
    };
    let remove = widgets::form(
        &address("remove"),
        &html! { button.second { (w.remove_draft()) } },
    );
    match state {
        Stand::Yours(author, others) => html! {
            @if may_sign {
                (widgets::form(&address("sign"), &html! {
                    input type="hidden" name="key" value=(hex::encode(&author.key.public));
                    (passphrase(w, &[&author.key]))
                    button { @if others.is_empty() { (w.sign_and_submit()) } @else { (w.sign()) } }
                }))
            }
            (refuse)
        },
        Stand::Awaits(signers) => {
            let settings = desk.settings();
            html! {
                section.next {
                    h2 { (w.hand_on()) }
                    @for signers in signers {
                        p { (w.send_draft_to()) " " strong { (told(&signers.told(w))) } }
                        ul { @for name in signers.names.iter().filter(|name| settings.telephones.contains_key(*name)) {
                            li { (call(w, &settings, name)) }
                        } }
                    }
                    p.actions { (save) }
                }
                (remove)
            }
        }
        Stand::Complete => html! {
            (widgets::form(&address("submit"), &html! { button { (w.submit()) } }))
            p.actions { (save) }
        },
        Stand::Refused => widgets::form(
            &address("reconsider"),
            &html! { button.second { (w.reconsider()) } },
        ),
        Stand::NotNow(..) => html! { p.actions { (save) } (remove) },
        Stand::Unfit(_) | Stand::Expired | Stand::Rejected(..) => remove,
        Stand::Recorded(_) => html! {},
    }
}

/// The draft, or the reasons for a refusal, as a file for the other office.
pub async fn hand_on(
    State(desk): State<Arc<Desk>>,
    Path(name): Path<String>,
    axum::extract::RawQuery(query): axum::extract::RawQuery,
) -> Response {
    let file = async {
        let item = Item::read(&desk.folder, &id(&name)?)?;
        let base = item.about.file.trim_end_matches(".draft");
        if query.as_deref() == Some("refusal") {
            let session = desk.session().await?;
            let title = explain(&desk, desk.words(), &session, &item.entry)
                .await?
                .title;
            let digits = drafts::digits(&item.entry);
            let text = format!("{title}\n{digits}\n\n{}\n", item.about.refused);
            let name = format!("{base}-{}.txt", desk.words().refusal());
            return Ok(Answer::File(name, "text/plain; charset=utf-8", text.into()));
        }
        let bytes = cairn_ledger::entry::write_draft(&item.entry).to_vec();
        Ok(Answer::File(
            format!("{base}.draft"),
            "application/octet-stream",
            bytes,
        ))
    };
    desk.answer(Tab::Inbox, file).await
}

/// Signs, refuses or submits a draft.
pub async fn act(
    State(desk): State<Arc<Desk>>,
    Path((name, action)): Path<(String, String)>,
    parts: Multipart,
) -> Response {
    let done = async {
        let form = Form::read(&desk.folder, parts).await?;
        let mut item = Item::read(&desk.folder, &id(&name)?)?;
        match action.as_str() {
            "sign" => sign(&desk, &mut item, &form).await?,
            "submit" => submit(&desk, &item).await?,
            "refuse" => {
                item.about.refused = form.text("reason").to_owned();
                item.write(&desk.folder)?;
            }
            "reconsider" => {
                item.about.refused.clear();
                item.write(&desk.folder)?;
            }
            "remove" => {
                draft_store::remove(&desk.folder, &item.id)?;
                return Ok(Answer::Go("/".to_owned()));
            }
            _ => return Err(Wrong::no_step()),
        }
        Ok(Answer::Go(format!("/draft/{}", item.id)))
    };
    desk.answer(Tab::Inbox, done).await
}

/// Signs what the page has shown: the address has its id, which covers all of its content. Submits it, if
/// nobody else has to sign.
async fn sign(desk: &Desk, item: &mut Item, form: &Form) -> Result<(), Wrong> {
    let session = desk.session().await?;
    let keys = desk.keys();
    let public = hex::decode(form.text("key")).unwrap_or_default();
    let key = keys.with(cairn_keys::Purpose::Author, &public);
    let key = key.ok_or_else(|| Wrong::told("找不到这个密钥。", "This key is not there."))?;
    let signer = key.signer(&form.passphrases())?;
    let mut entry = item.entry.clone();
    drafts::sign(&session.chain.id, &mut entry, &signer)?;
    // A signature that the rules do not want would spoil the draft.
    let awaited = match is_checked(&entry) {
        true => session.check(&entry).await?,
        false => Vec::new(),
    };
    item.entry = entry;
    item.write(&desk.folder)?;
    match awaited.is_empty() {
        true => submit(desk, item).await,
        false => Ok(()),
    }
}

async fn submit(desk: &Desk, item: &Item) -> Result<(), Wrong> {
    let connection = desk.connection()?;
    let entry = item.entry.clone();
    let what = Both::of("正在记入账本", "Recording the entry");
    let job = desk.work.start(&place(&item.id), what, async move |_| {
        let session = connect(&connection).await?;
        let entry = single::of(&session, entry).await?;
        single::record(&session, &entry).await?;
        // The page says it.
        Ok(Both::of("", ""))
    })?;
    job.settle().await;
    Ok(())
}

/// Where steps about a draft run.
fn place(id: &Hash) -> String {
    format!("draft/{id}")
}
