//! Files from other offices: drafts, tags, cards and documents. Each is put where it belongs.

use std::io::Read as _;
use std::path::Path as FilePath;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::drafts;
use cairn_client::file::read_toml;
use cairn_ledger::entry::read_draft;
use cairn_office::lottery::tag_files;
use cairn_platform::{own_file, text_file};
use maud::html;

use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::pages::lottery;
use crate::store::draft_store::{add, all};
use crate::store::folder::{self, Upload};
use crate::store::{documents, offices};
use crate::ui::form::Sent;
use crate::ui::widgets::{Tab, notice, untrusted};

/// No draft is longer, in bytes: the largest entry, as text.
const MAX_DRAFT: u64 = 5 << 20;

/// Files of any of these kinds.
pub async fn receive(State(desk): State<Arc<Desk>>, sent: Sent) -> Response {
    let reply = async {
        let form = desk.form(sent).await?;
        let files = form.files("files");
        let mut next = None;
        for file in files {
            next = Some(store_upload(&desk, file).await?);
        }
        let next = next.ok_or_else(DeskError::no_file)?;
        Ok(Reply::Redirect(match files {
            [_] => next,
            _ => "/".to_owned(),
        }))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// Puts a file where it belongs. Returns the address of the page that shows it.
async fn store_upload(desk: &Desk, file: &Upload) -> Result<String, DeskError> {
    if is_key(&file.path) {
        let _ = std::fs::remove_file(&file.path);
        let dir = desk.folder.keys();
        let dir = dir.display();
        return Err(DeskError::message(
            format!("这是密钥。密钥不经过浏览器，请用文件管理器把它放到 {dir}。"),
            format!(
                "This is a key. Keys do not pass through the browser: put it into {dir} yourself."
            ),
        ));
    }
    if let Some(tags) = tag_files::announced(&file.path) {
        lottery::receive_tags(desk, &tags, file)?;
        return Ok(format!("/lottery/{}", tags.lottery_id));
    }
    if offices::receive_card(&desk.folder, file)? {
        return Ok("/settings#offices".to_owned());
    }
    let is_short = std::fs::metadata(&file.path).is_ok_and(|meta| meta.len() <= MAX_DRAFT);
    // An editor or a mail program may have saved a draft in another encoding.
    let text = is_short.then(|| text_file::read(&file.path).ok()).flatten();
    if let Some(text) = text.filter(|text| read_draft(text.as_bytes()).is_ok()) {
        folder::write(&file.path, text.as_bytes())?;
    }
    let is_draft = is_short && own_file::read(&file.path).is_ok_and(|it| read_draft(&it).is_ok());
    if is_draft {
        let session = desk.session().await?;
        let id = add(&desk.folder, &session.chain.id, &file.path, &file.name)?;
        return Ok(format!("/draft/{id}"));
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
    Ok(format!("/document/{hash}"))
}

/// Whether the file holds a key.
fn is_key(path: &FilePath) -> bool {
    let mut prefix = Vec::new();
    let read = own_file::open(path).and_then(|file| file.take(64).read_to_end(&mut prefix));
    let prefix = String::from_utf8_lossy(&prefix);
    read.is_ok() && prefix.starts_with("cairn-") && prefix.contains("-key-v")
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
    desk.respond(Tab::Inbox, reply).await
}
