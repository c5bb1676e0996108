//! Serves the log as static files for transparency-log tools ([tlog-tiles]).
//!
//! `/checkpoint` is the newest published checkpoint, and all of its tiles are available under
//! `/tile`. Full tiles never change, so caches may keep them. Entries are shown without their
//! bodies. Tiles are read on the same thread as listings (`pools`).
//!
//! [tlog-tiles]: https://c2sp.org/tlog-tiles

use axum::Router;
use axum::extract::{Path, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE, RETRY_AFTER};
use axum::http::{HeaderName, StatusCode};
use axum::routing::get;
use bytes::Bytes;
use cairn_consensus::Core;
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::data::records;
use cairn_ledger::data::state::StateError;
use cairn_ledger::data::tlog::{self, TILE_WIDTH, Tile};

use crate::transparency::publisher::Newest;

/// Tiles of the ledger's state span half as many levels.
const LEVELS: u8 = 2;

#[derive(Clone)]
struct Tiles {
    core: Core,
    newest: Newest,
}

type Answer = (StatusCode, [(HeaderName, &'static str); 2], Bytes);

/// The routes of the checkpoint and the tiles.
pub fn routes(core: Core, newest: Newest) -> Router {
    let tiles = Tiles { core, newest };
    Router::new()
        .route("/checkpoint", get(checkpoint))
        .route("/tile/{*path}", get(tile))
        .with_state(tiles)
}

async fn checkpoint(State(tiles): State<Tiles>) -> Answer {
    let newest = tiles.newest.borrow().clone();
    let Some(newest) = newest else {
        return unavailable("no checkpoint is published yet: too few members signed one\n");
    };
    let headers = [
        (CONTENT_TYPE, "text/plain; charset=utf-8"),
        (CACHE_CONTROL, "no-cache"),
    ];
    (StatusCode::OK, headers, newest.note.clone().into())
}

async fn tile(State(tiles): State<Tiles>, Path(path): Path<String>) -> Answer {
    match Tile::from_path(&path).and_then(|tile| tiles.read(tile)) {
        Some(Ok(bytes)) => {
            let headers = [
                (CONTENT_TYPE, "application/octet-stream"),
                (CACHE_CONTROL, "public, max-age=31536000, immutable"),
            ];
            (StatusCode::OK, headers, bytes)
        }
        Some(Err(error)) => {
            tracing::error!(%error, path, "a tile cannot be read");
            text(
                StatusCode::INTERNAL_SERVER_ERROR,
                "this tile cannot be read\n",
            )
        }
        None => text(StatusCode::NOT_FOUND, "the log has no such tile\n"),
    }
}

impl Tiles {
    /// Reads a tile. `None`: the log is not that large yet.
    fn read(&self, tile: Tile) -> Option<Result<Bytes, StateError>> {
        let view = self.core.view()?;
        let size = view.checkpoint().header().tree_size;
        let shift = u32::from(tlog::TILE_HEIGHT) * u32::from(tile.level.unwrap_or(0));
        let first = tile.index.checked_mul(TILE_WIDTH)?;
        let range = first..first.checked_add(tile.width)?;
        if range.end > size.checked_shr(shift)? {
            return None;
        }
        Some(match tile.level {
            None => records::leaf_data(&*view, range).and_then(|leaves| {
                // A leaf is an envelope with at most 16 signatures, about a tenth of the format's limit.
                let bundle = tlog::bundle(&leaves).map(Bytes::from);
                bundle.ok_or_else(|| StateError::Corrupt {
                    place: format!("tile/{}", tile.path()),
                    detail: "a leaf has more than 65,535 bytes".to_owned(),
                })
            }),
            Some(level) => log::hashes(&*view, &TreeId::LEDGER, LEVELS * level, range)
                .map(|hashes| hashes.iter().flat_map(|hash| hash.0).collect()),
        })
    }
}

fn text(status: StatusCode, message: &'static str) -> Answer {
    let headers = [
        (CONTENT_TYPE, "text/plain; charset=utf-8"),
        (CACHE_CONTROL, "no-store"),
    ];
    (status, headers, Bytes::from_static(message.as_bytes()))
}

fn unavailable(message: &'static str) -> Answer {
    let headers = [(RETRY_AFTER, "1"), (CACHE_CONTROL, "no-store")];
    (
        StatusCode::SERVICE_UNAVAILABLE,
        headers,
        Bytes::from_static(message.as_bytes()),
    )
}
