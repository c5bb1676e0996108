//! The inbox: what other offices send, each draft in plain words, and what can be done about it.
//!
//! - `list`: the inbox itself, with the office's other tasks.
//! - `draft`: the page of one draft. `card`: a draft within another page.
//! - `act`: signing, refusing, withdrawing, editing, renewing and submitting.
//! - `description`: keeps what a draft said when the office signed it.
//! - `sent`: entries whose outcome was unknown.
//! - `uploads`: sorts the files that other offices send.

mod act;
mod card;
mod description;
mod draft;
mod list;
mod sent;
mod uploads;

use std::sync::Arc;

use axum::Router;
use axum::routing::{get, post};

pub use card::card;

use crate::desk::Desk;

/// The addresses of the inbox.
pub fn routes() -> Router<Arc<Desk>> {
    Router::new()
        .route("/", get(list::show).post(uploads::receive))
        .route("/inbox/unlock", post(act::unlock))
        .route("/draft/{id}", get(draft::show))
        .route("/draft/{id}/file", get(draft::download))
        .route("/draft/{id}/answers", get(draft::answers))
        .route("/draft/{id}/{action}", post(act::handle))
        .route("/sent/{id}/forget", post(sent::forget))
        .route("/document/{hash}", get(uploads::document))
}
