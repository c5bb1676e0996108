//! Files from other offices: drafts, tags, cards and documents. Each is put where it belongs.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::{HeaderMap, header};
use axum::response::Response;
use cairn_audit::lottery::state::Proven;
use cairn_client::drafts;
use cairn_client::file::read_toml;
use cairn_client::session::Session;
use cairn_files::{own_file, text_file};
use cairn_ledger::apps::lottery::journey::is_test_draw;
use cairn_ledger::entry::read_draft;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::tag_files;
use maud::{Markup, html};

use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::store::documents;
use crate::store::draft_store::{add, all};
use crate::store::folder::{self, Upload};
use crate::store::offices::{self, CardFile};
use crate::ui::form::Sent;
use crate::ui::widgets::{Tab, notice, untrusted, untrusted_str};
use crate::workflows::lottery::tags::receive_tags;

/// No draft is longer, in bytes: the largest entry, as text.
const MAX_DRAFT: u64 = 5 << 20;

/// What a file turned out to be.
enum Added {
    /// Tags for this lottery.
    Tags(Hash),
    /// The card of this author.
    Card(Hash),
    Draft(Hash),
    Document(Hash),
}

/// Files of any of these kinds. One file leads to its page. The inbox confirms several files, cards, and tags that
/// were dropped on the page of another lottery.
pub async fn receive(State(desk): State<Arc<Desk>>, headers: HeaderMap, sent: Sent) -> Response {
    let reply = async {
        let form = desk.form(sent).await?;
        let mut added = Vec::new();
        for file in form.files("files") {
            added.push(store_upload(&desk, file).await?);
        }
        let from = headers
            .get(header::REFERER)
            .and_then(|from| from.to_str().ok());
        let open_lottery = from.and_then(|from| Some(from.split_once("/lottery/")?.1));
        let is_other =
            |id: &Hash| open_lottery.is_some_and(|open| !open.starts_with(&id.to_string()));
        let name = |added: &Added| match added {
            Added::Tags(id) if is_other(id) => format!("other-tags={id}"),
            Added::Tags(id) => format!("tags={id}"),
            Added::Card(id) => format!("card={id}"),
            Added::Draft(id) => format!("draft={id}"),
            Added::Document(hash) => format!("document={hash}"),
        };
        Ok(Reply::Redirect(match &added[..] {
            [] => return Err(DeskError::no_file()),
            [Added::Tags(id)] if !is_other(id) => format!("/lottery/{id}"),
            [Added::Draft(id)] => format!("/draft/{id}"),
            [Added::Document(hash)] => format!("/document/{hash}"),
            all => format!("/?{}", all.iter().map(name).collect::<Vec<_>>().join("&")),
        }))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// Confirms the files that [`receive`] has named in a query.
pub async fn confirmations(
    desk: &Desk,
    session: &Session,
    query: &str,
) -> Result<Markup, DeskError> {
    let msg = desk.messages();
    let mut lines = Vec::new();
    for (kind, id) in query.split('&').filter_map(|part| part.split_once('=')) {
        let id = parse_id(id)?;
        let (text, address) = match kind {
            "tags" | "other-tags" => {
                let lottery = Proven::read(session, &id).await?;
                let mut text = msg.tags_have_arrived(untrusted_str(&lottery.rules()?.title));
                if is_test_draw(&lottery.state) {
                    text = format!("{text} ({})", msg.test_draw());
                }
                (text, format!("/lottery/{id}"))
            }
            "card" => {
                let mut cards = offices::cards(&desk.folder).into_iter();
                let card = cards.find(|card| card.author.eq_ignore_ascii_case(&id.to_string()));
                let name = card.map(|card| card.name).unwrap_or_default();
                (
                    msg.card_has_arrived(untrusted_str(&name)),
                    "/settings#offices".to_owned(),
                )
            }
            "draft" => (msg.draft_has_arrived(), format!("/draft/{id}")),
            _ => {
                let name = documents::name(&desk.folder, id.as_bytes()).unwrap_or_default();
                (
                    msg.document_has_arrived(untrusted_str(&name)),
                    format!("/document/{id}"),
                )
            }
        };
        let is_other = kind == "other-tags";
        lines.push(notice(
            if is_other { "care" } else { "yes" },
            &html! {
                p { a href=(address) { (text) } }
                @if is_other { p { strong { (msg.tags_are_of_other_lottery()) } } }
            },
        ));
    }
    Ok(html! { @for line in &lines { (line) } })
}

/// Puts a file where it belongs.
async fn store_upload(desk: &Desk, file: &Upload) -> Result<Added, DeskError> {
    if let Some(tags) = tag_files::announced(&file.path) {
        receive_tags(desk, &tags, file)?;
        return Ok(Added::Tags(tags.lottery_id));
    }
    let is_short = std::fs::metadata(&file.path).is_ok_and(|meta| meta.len() <= MAX_DRAFT);
    let card = is_short
        .then(|| text_file::read_toml(&file.path).ok())
        .flatten();
    if let Some(Ok(card)) = card.map(|text| text_file::parse_toml::<CardFile>(&text))
        && offices::receive_card(&desk.folder, file)?
    {
        return Ok(Added::Card(parse_id(&card.lottery_office.author)?));
    }
    // An editor or a mail program may have saved a draft in another encoding.
    let text = is_short.then(|| text_file::read(&file.path).ok()).flatten();
    if let Some(text) = text.filter(|text| read_draft(text.as_bytes()).is_ok()) {
        folder::write(&file.path, text.as_bytes())?;
    }
    let is_draft = is_short && own_file::read(&file.path).is_ok_and(|it| read_draft(&it).is_ok());
    if is_draft {
        let session = desk.session().await?;
        let id = add(&desk.folder, &session.chain.id, &file.path, &file.name)?;
        return Ok(Added::Draft(id));
    }
    // Perhaps a damaged draft or card, which must not look like a document.
    if file.name.ends_with(".draft") {
        drafts::read(&file.path)?;
    }
    if file.name.ends_with(".card") {
        read_toml(&file.path)?;
        return Err(DeskError::message(
            "这不是主办方、公证处或登记单位的名片，或者已经损坏。请向对方重新索取。",
            "This is not the card of an office in a lottery, or it is damaged. Ask for it again.",
        ));
    }
    let hash = documents::save(&desk.folder, file)?.hash;
    Ok(Added::Document(hash))
}

/// A document that the office has, and the draft that refers to it.
pub async fn document(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let hash = parse_id(&name)?;
        let title = documents::name(&desk.folder, hash.as_bytes())
            .ok_or_else(|| DeskError::message("没有这份文件。", "There is no such document."))?;
        let cited = all(&desk.folder).into_iter().find(|item| {
            let body = &item.entry.body;
            body.windows(hash.0.len()).any(|part| part == hash.0)
        });
        let body = html! {
            div.page {
                h1 { (untrusted(&title)) }
                @match &cited {
                    Some(item) => {
                        (notice("yes", &html! { p { strong { (msg.document_fits()) } } }))
                        p.actions { a.button href={ "/draft/" (item.id) } { (msg.open_draft()) } }
                    }
                    None => {
                        (notice("care", &html! { p { strong { (msg.document_unknown()) } } }))
                        p.actions { a.button.second href="/" { (msg.back()) } }
                    }
                }
            }
        };
        Ok(Reply::Page(title, body))
    };
    desk.show(Tab::Inbox, reply).await
}
