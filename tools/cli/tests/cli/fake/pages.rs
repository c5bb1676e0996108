//! The log as static files, which a node serves beside gRPC.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};

use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::data::records;
use cairn_ledger::data::tlog::{self, TILE_HEIGHT, TILE_WIDTH, Tile, TreeHead};
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::governance::members;
use http_body_util::Full;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::{Request, Response};

use super::Ledger;
use super::genesis::{MEMBERS, key};
use super::node::Backend;

/// Tiles of the ledger's state span half as many levels.
const LEVELS: u8 = 2;

#[derive(Clone)]
pub struct Pages(pub Arc<Mutex<Backend>>);

impl<B> Service<Request<B>> for Pages {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Ready<Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let ledger = &self.0.lock().unwrap().ledger;
        let page = match request.uri().path() {
            "/checkpoint" => Some(note(ledger).into_bytes()),
            path => path
                .strip_prefix("/tile/")
                .and_then(|path| tile(ledger, path)),
        };
        let mut answer = Response::new(Body::new(Full::from(page.clone().unwrap_or_default())));
        *answer.status_mut() = match page {
            Some(_) => 200,
            None => 404,
        }
        .try_into()
        .unwrap();
        ready(Ok(answer))
    }
}

/// The newest checkpoint, signed by all members in force.
fn note(ledger: &Ledger) -> String {
    let id = &ledger.chain.id;
    let epochs = Epochs::follow(&ledger.chain, &ledger.epoch_changes()).unwrap();
    let head = TreeHead::of(id, &epochs.certify(&ledger.checkpoint()).unwrap());
    let set = members::recorded(&ledger.state, ledger.header().epoch).unwrap();
    let members = set.unwrap().members.into_iter().zip(MEMBERS);
    let lines = members.map(|(member, n)| {
        let signed = head.sign(&key(n), ledger.now / 1_000);
        head.lines(&member, &signed).unwrap()
    });
    tlog::signed_note(&head, &lines.collect::<String>())
}

fn tile(ledger: &Ledger, path: &str) -> Option<Vec<u8>> {
    let tile = Tile::from_path(path)?;
    let first = tile.index * TILE_WIDTH;
    let range = first..first + tile.width;
    let size = ledger.header().tree_size;
    if range.end > size >> (u32::from(TILE_HEIGHT) * u32::from(tile.level.unwrap_or(0))) {
        return None;
    }
    let state = &ledger.state;
    match tile.level {
        None => tlog::bundle(&records::leaf_data(state, range).unwrap()),
        Some(level) => {
            let hashes = log::hashes(state, &TreeId::LEDGER, LEVELS * level, range).unwrap();
            Some(hashes.iter().flat_map(|hash| hash.0).collect())
        }
    }
}
