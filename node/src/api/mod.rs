//! The gRPC services for clients, operators and load balancers.
//!
//! All reads use the certified view. Connections, calls, bytes and waiting times are limited
//! (docs/security.md has a table). Each listener has a thread of its own, so the public cannot slow
//! down the operator, institutions or gates. The health service reports SERVING while there is a
//! view, the node takes part in consensus, and it lacks no blocks.

mod access;
mod admin;
mod answers;
mod blocks;
mod bodies;
mod browsers;
mod calls;
mod code;
mod connections;
mod equivocations;
mod errors;
mod http_api;
mod https;
mod lanes;
mod ledger;
mod listener;
mod lottery;
mod pages;
mod reading;
mod reads;
mod site;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod sizes;
mod submit;
mod tiles;

use std::sync::Arc;

use cairn_consensus::{Core, Lag};
use cairn_ledger::chain::Chain;
use cairn_proto::v1;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;
use tonic::service::Routes;
use tonic_health::ServingStatus;

use crate::config::Config;
use crate::metrics::Metrics;
use crate::peers::Peers;
use crate::publisher::Newest;
use crate::tls::{Auditors, Tls};
use calls::Calls;
use connections::ConnectionSlots;
use http_api::HttpApi;
use lanes::Turn;
use ledger::RestrictedAccess;
use listener::{Acceptor, Listener};

pub use access::Callers;
pub use connections::Proxies;
pub use lanes::{Lanes, thread};
pub use reads::Record;
pub use site::Site;

use v1::admin_service_server::AdminServiceServer;
use v1::code_status_service_server::CodeStatusServiceServer;
use v1::ledger_service_server::LedgerServiceServer;
use v1::lottery_service_server::LotteryServiceServer;

/// The space in a request besides an entry of the largest size, and the limit of requests without
/// an entry. Most have a few hundred bytes, a batch of leaf indexes ten thousand.
const MAX_REQUEST: usize = 64 << 10;
/// The most calls at once on one connection of a public client. Further calls wait at the client,
/// where they can be cancelled at no cost. With 4, a thousand busy connections wait less than a
/// second on a node that answers 5,000 calls per second; with 16 they waited three, and clients had
/// given up.
const PUBLIC_CALLS: u32 = 4;
/// The most calls at once on one connection of institutions, gates and the operator.
const KNOWN_CALLS: u32 = 256;

/// What the services share.
pub struct Services {
    /// The node's consensus core.
    pub core: Core,
    /// The ledger.
    pub chain: Arc<Chain>,
    /// Counters.
    pub metrics: Arc<Metrics>,
    /// Threads for what takes the public longer than a look into the state.
    pub lanes: Lanes,
    /// TLS for clients; without it, connections are not encrypted.
    pub tls: Option<Tls>,
    /// Addresses of proxies, behind which there are many clients.
    pub proxies: Proxies,
    /// The connections to the other members.
    pub peers: Arc<Peers>,
    /// The log of reads of restricted data.
    pub reads: Arc<Record>,
    /// The newest checkpoint in the format of transparency logs.
    pub checkpoint: Newest,
    /// The page for people with a browser.
    pub site: Arc<Site>,
    /// The settings, for the operator.
    pub config: Arc<Config>,
    /// Ends listeners and streams.
    pub stop: CancellationToken,
}

impl Services {
    /// The largest request that hands in an entry.
    fn max_submission(&self) -> usize {
        self.chain.limits().max_entry_bytes as usize + MAX_REQUEST
    }

    /// Serves `callers` on `acceptor` until `stop`, then lets running calls end. Auditors must be
    /// on the operator's list; other callers are not restricted here.
    pub async fn serve(
        self: Arc<Self>,
        acceptor: impl Acceptor,
        callers: Callers,
        auditors: Option<Arc<Auditors>>,
    ) -> anyhow::Result<()> {
        let (health, health_service) = tonic_health::server::health_reporter();
        let following = follow_health(self.core.clone(), health, self.stop.clone());
        let following = AbortOnDropHandle::new(tokio::spawn(following));
        let turn = Turn(self.metrics.turn(callers.name()));
        let measuring = AbortOnDropHandle::new(tokio::spawn(turn.clone().follow()));

        let routes = self.routes(callers)?;
        let routes = routes.add_service(health_service.max_decoding_message_size(MAX_REQUEST));
        let log = tiles::routes(self.core.clone(), self.checkpoint.clone());
        let mut pages = pages::pages(self.core.clone(), turn.clone()).merge(log);
        if callers == Callers::Public {
            pages = pages.merge(site::routes(self.site.clone()));
        }
        let calls = Calls::new(callers, routes, pages, self.metrics.clone());
        let (calls, calls_at_once) = match callers {
            Callers::Public => {
                let api = HttpApi::new(self.core.clone(), self.chain.clone());
                let calls = calls.on(self.lanes.clone(), turn).with_http(api);
                (calls, PUBLIC_CALLS)
            }
            _ => (calls, KNOWN_CALLS),
        };
        let tls = match (callers, &self.tls, &auditors) {
            // The system knows who opens the socket.
            (Callers::Operator, ..) | (_, None, None) => None,
            (_, Some(tls), None) => Some(tls.acceptor.clone()),
            (_, Some(tls), Some(auditors)) => Some(tls.of(auditors.clone())?),
            (_, None, Some(_)) => anyhow::bail!("auditors are spoken to over TLS only"),
        };
        let connections = self.metrics.connections(callers.name());
        let listener = Listener {
            slots: Arc::new(ConnectionSlots::new(self.proxies.clone(), connections)),
            tls,
            auditors,
            calls_at_once,
            calls: Arc::new(calls),
        };
        // As a task: a runtime gives those their turn one after the other, and its main future more often.
        let served = listener::serve(acceptor, Arc::new(listener), self.stop.clone());
        if let Err(error) = tokio::spawn(served).await {
            tracing::error!(%error, "a listener for clients ended");
        }
        drop((following, measuring));
        Ok(())
    }

    /// All methods. `access` decides who may call them.
    fn routes(&self, callers: Callers) -> anyhow::Result<Routes> {
        let (core, chain) = (&self.core, &self.chain);
        let restricted = match callers.see_restricted() {
            true => RestrictedAccess::Shown(self.reads.clone()),
            false => RestrictedAccess::Withheld,
        };
        let ledger = ledger::LedgerApi::new(
            core.clone(),
            chain.clone(),
            self.stop.clone(),
            restricted.clone(),
        );
        let lotteries = lottery::LotteryApi::new(core.clone());
        let codes = code::CodeApi::new(core.clone(), restricted);
        let mut routes = Routes::new(
            LedgerServiceServer::new(ledger).max_decoding_message_size(self.max_submission()),
        )
        .add_service(LotteryServiceServer::new(lotteries).max_decoding_message_size(MAX_REQUEST))
        .add_service(CodeStatusServiceServer::new(codes).max_decoding_message_size(MAX_REQUEST));
        let mut services = SERVICES.to_vec();
        if callers == Callers::Operator {
            let admin = admin::AdminApi {
                core: core.clone(),
                chain: chain.clone(),
                peers: self.peers.clone(),
                config: self.config.clone(),
            };
            routes = routes.add_service(AdminServiceServer::new(admin));
            services.push("cairn.v1.AdminService");
        }
        let (new, old) = (reflection(&services), reflection(&services));
        Ok(routes
            .add_service(new.build_v1()?.max_decoding_message_size(MAX_REQUEST))
            .add_service(old.build_v1alpha()?.max_decoding_message_size(MAX_REQUEST)))
    }
}

/// What every listener serves, as reflection tells it.
const SERVICES: [&str; 4] = [
    "cairn.v1.LedgerService",
    "cairn.v1.LotteryService",
    "cairn.v1.CodeStatusService",
    "grpc.health.v1.Health",
];

fn reflection(services: &[&str]) -> tonic_reflection::server::Builder<'static> {
    let builder = tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(cairn_proto::FILE_DESCRIPTOR_SET)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET);
    services
        .iter()
        .fold(builder, |builder, name| builder.with_service_name(*name))
}

/// Why clients should be sent to other nodes. `None`: there is a view to answer from, the node takes
/// part, and it lacks no blocks. Without a quorum, there is nothing newer elsewhere.
fn unready(core: &Core) -> Option<String> {
    if core.stopped().borrow().is_some() {
        return Some("this node has stopped taking part".to_owned());
    }
    if core.view().is_none() {
        return Some("there is no certified checkpoint to answer from".to_owned());
    }
    match *core.lag().borrow() {
        Lag::None => None,
        Lag::Unknown => {
            let why = "this node has just started, and compares its blocks with the other members'";
            Some(why.to_owned())
        }
        Lag::Blocks(missing) => Some(format!(
            "this node lacks {missing} blocks that other members have, and fetches them"
        )),
    }
}

/// What an answer adds that something is not there, if other nodes may have it all the same.
fn elsewhere(core: &Core) -> String {
    let why = unready(core);
    why.map_or_else(String::new, |why| format!("; {why}: ask another node"))
}

/// Keeps the health service up to date: SERVING while the node is ready. A node that diverged, lost
/// its disk or is behind still answers, but load balancers should avoid it.
async fn follow_health(
    core: Core,
    health: tonic_health::server::HealthReporter,
    stop: CancellationToken,
) {
    let mut certified = core.certified();
    let mut stopped = core.stopped();
    let mut lag = core.lag();
    let mut told = None;
    loop {
        let serving = unready(&core).is_none() && !stop.is_cancelled();
        let status = if serving {
            ServingStatus::Serving
        } else {
            ServingStatus::NotServing
        };
        // Whoever watches is woken each time that it is set, changed or not.
        if told != Some(serving) {
            told = Some(serving);
            // The empty name is the whole server.
            health.set_service_status("", status).await;
            for service in SERVICES {
                health.set_service_status(service, status).await;
            }
        }
        if stop.is_cancelled() {
            return;
        }
        tokio::select! {
            changed = certified.changed() => if changed.is_err() { return },
            changed = stopped.changed() => if changed.is_err() { return },
            changed = lag.changed() => if changed.is_err() { return },
            () = stop.cancelled() => {}
        }
    }
}
