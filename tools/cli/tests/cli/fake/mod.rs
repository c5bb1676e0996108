//! A node that answers all reading calls from a recorded ledger, with proofs.
//!
//! Its answers are those of `cairn-node` for the same state, but always fit into one page. It has no limits and
//! accepts no entries.

mod app_services;
pub mod ledger;
mod ledger_service;
mod pages;

use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::apply::Bodies;
use cairn_ledger::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_proto::v1::code_status_service_server::CodeStatusServiceServer;
use cairn_proto::v1::ledger_service_server::LedgerServiceServer;
use cairn_proto::v1::lottery_service_server::LotteryServiceServer;
use tokio::runtime::Runtime;
use tonic::service::Routes;
use tonic::transport::Server;
use tonic::{Code, Response, Status};
use tonic_types::{ErrorDetails, StatusExt as _};

use crate::fake::ledger::Recorded;
use crate::node::listen;
use pages::Pages;

/// A running node; it ends with its value.
pub struct Node {
    /// Where it listens.
    pub url: String,
    _runtime: Runtime,
}

impl Node {
    /// With these bodies: all of them for auditors.
    pub fn of(ledger: &Arc<Recorded>, bodies: Bodies) -> Node {
        let reader = || Reader {
            ledger: ledger.clone(),
            bodies,
        };
        let services = Routes::new(LedgerServiceServer::new(reader()))
            .add_service(LotteryServiceServer::new(reader()))
            .add_service(CodeStatusServiceServer::new(reader()));
        let pages = Pages(ledger.clone());
        let routes = services.into_axum_router().fallback_service(pages);
        let (at, runtime) = listen(Server::builder().add_routes(routes.into()));
        Node {
            url: format!("http://{at}"),
            _runtime: runtime,
        }
    }
}

struct Reader {
    ledger: Arc<Recorded>,
    bodies: Bodies,
}

type Answer<T> = Result<Response<T>, Status>;

fn answer<T>(message: T) -> Answer<T> {
    Ok(Response::new(message))
}

/// An error as nodes give it: with a reason that stays.
fn failure(code: Code, reason: &str, message: String) -> Status {
    let details = ErrorDetails::with_error_info(reason, "cairn", []);
    Status::with_error_details(code, message, details)
}

fn hash_of(bytes: &[u8]) -> Result<Hash, Status> {
    let wrong = || {
        failure(
            Code::InvalidArgument,
            "FIELD_INVALID",
            "32 bytes".to_owned(),
        )
    };
    Hash::from_slice(bytes).ok_or_else(wrong)
}

/// The value in a proof; none where absence is proven.
fn proven<M>(receipt: &v1::MapReceipt) -> Option<M>
where
    M: prost::Message + Default + cairn_proto::schema::Described,
{
    let value: Bytes = receipt.proof.clone().unwrap_or_default().value;
    (!value.is_empty()).then(|| canonical::decode(&value).unwrap())
}
