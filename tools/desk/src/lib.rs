//! The desk: the pages in a browser where notaries, registrars and other offices read, sign and hand on.
//!
//! It runs on the office's own machine. Lists and keys stay there, and the page receives neither keys nor
//! anything that could replace them. What a step does is in `cairn_office`, and what is allowed in
//! `cairn_ledger`; this crate shows them, and keeps the office's files ([`folder`](self)).
//!
//! Pages are complete HTML documents, so that reloading one loses nothing. A small script keeps them up to
//! date.

mod access;
mod codes;
mod desk;
mod documents;
mod draft_store;
mod entry;
mod folder;
mod form;
mod health;
mod inbox;
mod keys;
mod lottery;
mod members;
mod offices;
mod page;
mod settings;
mod words;
mod work;
mod wrong;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{Html, IntoResponse as _, Response};
use axum::routing::{get, post};
use cairn_client::failure::Failure;

use access::{Access, Refused};
use desk::Desk;
use folder::Folder;

/// Without a request for this time, nobody uses the desk: an open page asks every few seconds, or every
/// minute if it is in the background.
const UNUSED: Duration = Duration::from_secs(300);

/// What the browser loads from elsewhere: nothing.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; \
                      img-src 'self' data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// How the desk is started.
#[derive(Debug)]
pub struct Options {
    /// The office's folder.
    pub folder: PathBuf,
    /// The ledger to trust, for the first start.
    pub genesis: Option<PathBuf>,
    /// Addresses of nodes, for the first start, or if they have changed.
    pub nodes: Vec<String>,
    /// How long it may be unused before it ends.
    pub unused: Duration,
}

impl Options {
    /// A desk that works with this folder.
    pub fn new(folder: PathBuf) -> Options {
        Options {
            folder,
            genesis: None,
            nodes: Vec::new(),
            unused: UNUSED,
        }
    }
}

/// Runs the desk until nobody uses it. `open` opens a file in the user's browser; if the desk runs already
/// for this folder, that is all that happens.
pub async fn run(options: Options, open: impl Fn(&Path) + Send + Sync) -> Result<(), Failure> {
    let folder = Folder::open(&options.folder)?;
    let lock = folder.path().join("desk.lock");
    let file = std::fs::File::options()
        .write(true)
        .create(true)
        .truncate(false)
        .open(&lock)
        .map_err(|error| folder::failed(&lock, &error))?;
    if file.try_lock().is_err() {
        open(&folder.path().join("open.html"));
        return Ok(());
    }
    // Only now: a desk that runs already may be receiving a file.
    folder.clear_arriving();
    let desk = Arc::new(Desk::new(folder, &options)?);
    let listeners = access::listen().await;
    let listeners =
        listeners.map_err(|error| Failure::Failed(format!("cannot listen: {error}")))?;
    let port = listeners.first().and_then(|first| first.local_addr().ok());
    let access = Arc::new(Access::new(port.map_or(0, |address| address.port())));
    let page = access.write(desk.folder.path())?;
    let pages = router(desk.clone(), access);
    for listener in listeners {
        let pages = pages.clone();
        tokio::spawn(async move { axum::serve(listener, pages).await });
    }
    lottery::resume(&desk);
    open(&page);
    while desk.is_used(options.unused) {
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    let _ = std::fs::remove_file(&page);
    Ok(())
}

fn router(desk: Arc<Desk>, access: Arc<Access>) -> Router {
    let inside = Router::new()
        .route("/", get(inbox::pages::list).post(inbox::arrivals::receive))
        .route("/draft/{id}", get(inbox::pages::read))
        .route("/draft/{id}/file", get(inbox::pages::hand_on))
        .route("/draft/{id}/{action}", post(inbox::pages::act))
        .route("/document/{hash}", get(inbox::arrivals::document))
        .route("/entries", get(entry::list))
        .route("/entry/{kind}", get(entry::blank).post(entry::draft))
        .route("/lotteries", get(lottery::pages::list))
        .route(
            "/lotteries/new",
            get(lottery::rules::blank).post(lottery::rules::draft),
        )
        .route("/lottery/{id}", get(lottery::pages::show))
        .route("/lottery/{id}/file/{name}", get(lottery::pages::file))
        .route("/lottery/{id}/{step}", post(lottery::steps::take))
        .route("/codes", get(codes::show))
        .route("/codes/{step}", post(codes::take))
        .route("/codes/file/{id}", get(codes::file))
        .route("/members", get(members::show).post(members::draft))
        .route("/health", get(health::show).post(health::keep))
        .route("/settings", get(settings::show).post(settings::keep))
        .route("/settings/key", post(settings::new_key))
        .route("/settings/token", post(settings::tokens))
        .route("/settings/card", get(settings::card))
        .route("/language", post(settings::language))
        .route("/desk.css", get(async || css()))
        .route("/desk.js", get(async || js()))
        .fallback(async || StatusCode::NOT_FOUND)
        // A recording of a draw can have gigabytes.
        .layer(DefaultBodyLimit::disable())
        .with_state(desk.clone());
    let guard = middleware::from_fn_with_state((access.clone(), desk.clone()), guard);
    Router::new()
        .merge(inside.layer(guard))
        .merge(
            Router::new()
                .route("/enter", post(enter))
                .with_state((access, desk)),
        )
        .layer(middleware::map_response(guarded))
}

/// Lets only the user's own browser in.
async fn guard(
    State((access, desk)): State<(Arc<Access>, Arc<Desk>)>,
    request: Request,
    next: Next,
) -> Response {
    match access.check(request.method(), request.headers()) {
        Ok(()) => {
            desk.note_use();
            next.run(request).await
        }
        Err(refused) => turned_away(refused),
    }
}

/// Gives the browser the secret.
async fn enter(
    State((access, desk)): State<(Arc<Access>, Arc<Desk>)>,
    headers: HeaderMap,
    form: Bytes,
) -> Response {
    let entered = access.enter(&headers, &form);
    if entered.is_ok() {
        desk.greet(headers.get(header::ACCEPT_LANGUAGE)).await;
    }
    match entered {
        // The browser sends the cookie only with requests that begin on a page of this host.
        Ok(cookie) => {
            let page = "<!doctype html><html lang=\"zh-Hans\"><meta charset=\"utf-8\"><title>Cairn</title>\
                        <meta http-equiv=\"refresh\" content=\"0;url=/\"><p><a href=\"/\">办事台 Desk</a></p>";
            ([(header::SET_COOKIE, cookie)], Html(page)).into_response()
        }
        Err(refused) => turned_away(refused),
    }
}

fn turned_away(refused: Refused) -> Response {
    let why = match refused {
        Refused::Host => "This is not the address of the desk.",
        Refused::Origin => "This did not come from the desk's own page.",
        Refused::Secret => "The desk can only be opened by the user who started it.",
    };
    let page = format!(
        "<!doctype html><html lang=\"zh-Hans\"><meta charset=\"utf-8\"><title>Cairn</title>\
         <p>请从菜单重新打开办事台。</p><p lang=\"en\">{why} Open it from the menu, or with: cairn desk</p>"
    );
    (StatusCode::FORBIDDEN, Html(page)).into_response()
}

/// Adds what protects a page in a browser.
async fn guarded(mut response: Response) -> Response {
    let headers = response.headers_mut();
    for (name, value) in [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        // Not `no-referrer`, with which browsers do not say where a form comes from.
        (header::REFERRER_POLICY, "same-origin"),
        (header::CACHE_CONTROL, "no-store"),
    ] {
        let value = header::HeaderValue::from_static(value);
        headers.entry(name).or_insert(value);
    }
    response
}

fn css() -> Response {
    let text = concat!(
        include_str!("../../../web/page/style.css"),
        include_str!("../page/desk.css")
    );
    ([(header::CONTENT_TYPE, "text/css; charset=utf-8")], text).into_response()
}

fn js() -> Response {
    let text = include_str!("../page/desk.js");
    (
        [(header::CONTENT_TYPE, "text/javascript; charset=utf-8")],
        text,
    )
        .into_response()
}
