//! A node that tells one kind of lie in its answers to one RPC, and answers all others honestly.
//!
//! Most lies are told in the bytes of HTTP/2, so they apply to every RPC, also to a new one.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryState, RejectReason};
use futures::future::{BoxFuture, pending};
use futures::{FutureExt as _, StreamExt as _, stream};
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::Frame;
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Request, Response};
use tonic::codegen::{Service, StdError};
use tonic::service::Routes;
use tonic::{Code, Status};

use super::node::id_of;
use super::{Ledger, Node, error};

/// The bytes before each message of gRPC.
const PREFIX: usize = 5;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lie {
    /// It never handles the request, and says that it is unavailable.
    Drop,
    /// It answers with an empty message: no objection, no approval missing, nothing listed.
    Empty,
    Absence,
    Refusal,
    /// It changes one bit, at this percentage of the answer's length.
    Flip(usize),
    /// It answers as of the genesis.
    Past,
    Stall,
    /// It repeats the beginning of its answer for ever.
    Endless,
    /// It drops an entry, and says that it has this state.
    Claim(EntryState),
}

impl Lie {
    /// The lies that can be told in the answer to an RPC.
    pub fn all(rpc: &str) -> Vec<Lie> {
        use EntryState::{Certified, Committed, Pending, Rejected};
        use Lie::*;
        let claims: &[EntryState] = match rpc {
            "SubmitEntry" | "SubmitEntries" | "GetEntryStatus" => {
                &[Certified, Rejected, Committed, Pending]
            }
            "CheckEntry" => &[Rejected],
            _ => &[],
        };
        let any = [
            Empty,
            Absence,
            Flip(30),
            Refusal,
            Past,
            Flip(90),
            Drop,
            Stall,
            Endless,
        ];
        claims.iter().copied().map(Claim).chain(any).collect()
    }

    /// Whether only a timeout shows it.
    pub fn takes_time(self) -> bool {
        matches!(self, Lie::Stall | Lie::Endless)
    }
}

pub struct Dishonest {
    pub node: Node,
    asked: Arc<Mutex<BTreeSet<String>>>,
}

impl Dishonest {
    /// Starts the first member's node, with the ledger of `honest`.
    pub fn start(honest: &Node, lie: Option<(&str, Lie)>) -> Dishonest {
        let other = Node::for_auditors(&Ledger::of(honest.ledger().chain));
        if let Some((_, Lie::Claim(state))) = lie {
            claim(&other, state);
        }
        let asked = Arc::<Mutex<_>>::default();
        let node = honest.beside(1, |honest| {
            let liar = Liar {
                honest,
                other: other.routes(),
                lie: lie.map(|(rpc, lie)| (rpc.to_owned(), lie)),
                asked: Arc::clone(&asked),
            };
            Routes::default()
                .into_axum_router()
                .fallback_service(liar)
                .into()
        });
        Dishonest { node, asked }
    }

    /// The RPCs that it was asked.
    pub fn asked(&self) -> BTreeSet<String> {
        self.asked.lock().unwrap().clone()
    }
}

/// Makes a node say of every entry that it has this state.
fn claim(node: &Node, state: EntryState) {
    let reason = RejectReason::FieldOutOfRange.into();
    let status = move |entry_id| {
        Some(v1::EntryStatus {
            entry_id,
            state: state.into(),
            height: u64::from(state != EntryState::Pending),
            reason: if state == EntryState::Rejected {
                reason
            } else {
                0
            },
            ..Default::default()
        })
    };
    node.hook(move |_, request: v1::SubmitEntryRequest| {
        let status = status(id_of(&request.entry).to_bytes());
        Ok(v1::SubmitEntryResponse { status })
    });
    node.hook(move |_, request: v1::SubmitEntriesRequest| {
        let status = status(id_of(&request.entry).to_bytes());
        Ok(v1::SubmitEntriesResponse { status })
    });
    node.hook(move |_, request: v1::GetEntryStatusRequest| {
        Ok(v1::GetEntryStatusResponse {
            status: status(request.entry_id),
            ..Default::default()
        })
    });
    node.hook(move |_, _: v1::CheckEntryRequest| {
        Ok(v1::CheckEntryResponse {
            reason,
            ..Default::default()
        })
    });
}

#[derive(Clone)]
struct Liar {
    honest: Routes,
    /// Answers from the past, or with claims.
    other: Routes,
    lie: Option<(String, Lie)>,
    asked: Arc<Mutex<BTreeSet<String>>>,
}

impl<B> Service<Request<B>> for Liar
where
    B: hyper::body::Body<Data = Bytes> + Send + 'static,
    B::Error: Into<StdError>,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let path = request.uri().path().strip_prefix("/cairn.v1.");
        let rpc = path
            .and_then(|path| path.split('/').nth(1))
            .map(str::to_owned);
        self.asked.lock().unwrap().extend(rpc.clone());
        let lie = self.lie.as_ref().filter(|(at, _)| Some(at) == rpc.as_ref());
        let (lie, request) = (lie.map(|(_, lie)| *lie), request.map(Body::new));
        self.clone().answer(request, lie).map(Ok).boxed()
    }
}

impl Liar {
    async fn answer(mut self, request: Request<Body>, lie: Option<Lie>) -> Response<Body> {
        let routes = match lie {
            Some(Lie::Drop) => return Status::unavailable("dropped").into_http(),
            Some(Lie::Absence) => return Status::not_found("there is none").into_http(),
            Some(Lie::Refusal) => {
                return error(Code::PermissionDenied, "SIGNER_UNKNOWN", "refused").into_http();
            }
            Some(Lie::Empty) => return empty_message(),
            Some(Lie::Stall) => return pending().await,
            Some(Lie::Past | Lie::Claim(_)) => &mut self.other,
            None | Some(Lie::Flip(_) | Lie::Endless) => &mut self.honest,
        };
        let answer = routes.call(request).await.unwrap();
        match lie {
            Some(Lie::Flip(percent)) => answer.map(|body| flipped(body, percent)),
            Some(Lie::Endless) => answer.map(endless),
            _ => answer,
        }
    }
}

fn empty_message() -> Response<Body> {
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", 0.into());
    let frames = [
        Frame::data(Bytes::from(vec![0; PREFIX])),
        Frame::trailers(trailers),
    ];
    let body = StreamBody::new(stream::iter(frames.map(Ok::<_, Status>)));
    let answer = Response::builder().header("content-type", "application/grpc");
    answer.body(Body::new(body)).unwrap()
}

fn flipped(body: Body, percent: usize) -> Body {
    let flip = move |data: Bytes| {
        let mut data = data.to_vec();
        let at = PREFIX + data.len().saturating_sub(PREFIX) * percent / 100;
        if let Some(byte) = data.get_mut(at) {
            *byte ^= 1;
        }
        Bytes::from(data)
    };
    Body::new(body.map_frame(move |frame| frame.map_data(flip)))
}

fn endless(body: Body) -> Body {
    let first = body.into_data_stream().take(1);
    let repeated = first.flat_map(stream::repeat).then(|data| async move {
        tokio::time::sleep(Duration::from_millis(20)).await;
        data.map(Frame::data)
    });
    Body::new(StreamBody::new(repeated))
}
