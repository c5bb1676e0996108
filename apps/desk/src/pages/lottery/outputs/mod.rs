//! The forms and downloads of the files that an office generates for people.
//!
//! - `section`: the part of the lottery's page. `columns` has the choice of columns and its preview.
//! - `requests`: forms and downloads.
//! - `texts`: what all of them say.

mod columns;
mod requests;
mod section;
mod texts;

use std::sync::Arc;

use axum::Router;
use axum::routing::get;

use crate::desk::Desk;
pub use section::section;

/// The addresses of forms and files.
pub fn routes() -> Router<Arc<Desk>> {
    let both = get(requests::download).post(requests::make);
    Router::new().route("/lottery/{id}/output/{name}", both)
}
