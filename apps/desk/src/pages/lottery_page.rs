//! The page of one lottery, with the drafts about it as the inbox shows them, so that a second office confirms
//! a step where it follows the lottery.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_audit::lottery::state::Proven;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;

use super::inbox;
use super::lottery::overview;
use super::lottery::view::View;
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::exchange;
use crate::ui::widgets::Tab;
use crate::workflows::lottery::tags::adopt_tags;

/// One lottery.
pub async fn show(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let reply = async {
        let (id, session) = (parse_id(&name)?, desk.session().await?);
        exchange::refresh(&desk, &session).await;
        desk.jobs.render(|| render(&desk, &session, &id)).await
    };
    desk.show(Tab::Lotteries, reply).await
}

async fn render(desk: &Desk, session: &Session, id: &Hash) -> Result<Reply, DeskError> {
    adopt_tags(desk, id)?;
    let lottery = Proven::read(session, id).await?;
    let view = View::of(desk, session, &lottery).await?;
    let mut cards = Vec::new();
    for draft in &view.drafts {
        cards.push(inbox::card(desk, session, draft, &view.page()).await?);
    }
    let body = overview::page(&view, &cards).await?;
    Ok(Reply::Page(view.msg.lottery_title(view.rules), body))
}
