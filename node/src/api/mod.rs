//! The API for clients, operators and load balancers: gRPC and HTTP on the same port.
//!
//! All reads use the certified view. Connections, calls, bytes and waiting times are limited
//! (docs/guarantees.md has a table). Each listener has a thread of its own, so the public cannot slow
//! down the operator, institutions or gates.
//!
//! A request passes these in turn:
//! - `listener`: accepts connections, with or without TLS; `read_threads`: on several threads.
//! - `dispatch`: checks access and load, and picks the handler and its thread.
//! - `services`: the gRPC methods. Or `http`: JSON, gRPC-web, the web UI, tiles, probes.
//!
//! They share:
//! - `methods`: the table of methods, with their callers and their kind of work.
//! - `service_list`: the services of a listener, as reflection and the health service list them.
//! - `access`: the groups of callers; `audit_log`: the log of reads of restricted data.
//! - `limits`: connections, bytes, deadlines and worker threads.
//! - `readiness`: whether clients should be sent to this node.
//! - `freshness`: whether this node may serve a read of the current state.
//! - `errors`: status codes and stable reasons.

mod access;
mod audit_log;
mod dispatch;
pub(crate) mod errors;
mod freshness;
mod http;
mod limits;
mod listener;
mod methods;
mod read_threads;
mod readiness;
mod service_list;
mod services;

use std::sync::Arc;

use cairn_ledger::chain::Chain;
use cairn_ledger::data::inbox::MAX_MESSAGE_BYTES;
use cairn_proto::v1::admin_service_server::AdminServiceServer;
use cairn_proto::v1::audit_service_server::AuditServiceServer;
use cairn_proto::v1::code_status_service_server::CodeStatusServiceServer;
use cairn_proto::v1::inbox_service_server::InboxServiceServer;
use cairn_proto::v1::index_service_server::IndexServiceServer;
use cairn_proto::v1::kv_service_server::KvServiceServer;
use cairn_proto::v1::ledger_service_server::LedgerServiceServer;
use cairn_proto::v1::lottery_service_server::LotteryServiceServer;
use cairn_proto::v1::maintenance_service_server::MaintenanceServiceServer;
use cairn_proto::v1::recovery_service_server::RecoveryServiceServer;
use cairn_proto::v1::replica_admin_service_server::ReplicaAdminServiceServer;
use cairn_proto::v1::replica_service_server::ReplicaServiceServer;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

pub use self::access::Callers;
pub use self::audit_log::AuditLog;
use self::audit_log::RestrictedAccess;
use self::dispatch::Dispatcher;
use self::http::json::HttpApi;
pub use self::http::site::Site;
use self::http::{probes, site, tiles};
use self::limits::MAX_REQUEST;
pub use self::limits::address::Proxies;
use self::limits::calls::ListenerCalls;
use self::limits::connections::ConnectionSlots;
use self::limits::pools::SchedulingDelay;
pub use self::limits::pools::{self, WorkerPools};
use self::listener::{Acceptor, Listener};
pub use self::read_threads::{BACKLOG, ReadSockets};
use self::readiness::{follow_health, health_service};
use self::service_list::ServiceList;
pub use self::services::admin::set_log_levels;
use self::services::{admin, audit, code, inbox, ledger, lottery, replica, replica_admin};
use crate::backend::Backend;
use crate::config::Config;
use crate::disk::scrubber::Scrubber;
use crate::inbox::Inbox;
use crate::index::Index;
use crate::monitoring::metrics::Metrics;
use crate::peers::Peers;
use crate::tls::{ClientCertificates, Tls};
use crate::transparency::publisher::Newest;

/// What all listeners share.
pub struct ApiServer {
    /// What reads are answered from.
    pub backend: Backend,
    /// `None` on a replica.
    pub member: Option<MemberParts>,
    pub chain: Arc<Chain>,
    pub metrics: Arc<Metrics>,
    /// Threads for the public's writes and long reads.
    pub pools: WorkerPools,
    /// TLS for clients; without it, connections are not encrypted.
    pub tls: Option<Tls>,
    /// Addresses of proxies, behind which there are many clients.
    pub proxies: Proxies,
    /// The log of reads of restricted data.
    pub audit_log: Arc<AuditLog>,
    /// The page for people with a browser.
    pub site: Arc<Site>,
    /// The settings, for the operator.
    pub config: Arc<Config>,
    /// Knows which files are damaged.
    pub scrubber: Scrubber,
    /// What a member does about damage in its state.
    pub repair: Arc<cairn_consensus::SelfRepair>,
    /// Ends listeners and streams.
    pub stop: CancellationToken,
}

/// Additional state that the listeners of a member share.
pub struct MemberParts {
    /// The connections to the other members.
    pub peers: Arc<Peers>,
    /// Drafts that institutions send each other.
    pub inbox: Arc<Inbox>,
    pub index: Arc<Index>,
    /// The newest checkpoint in the format of transparency logs.
    pub checkpoint: Newest,
}

/// Who may connect to a listener for auditors or replicas.
#[derive(Clone)]
pub struct Admitted {
    pub clients: Arc<ClientCertificates>,
    /// The TLS certificate of this listener, if it differs from the node's default.
    pub tls: Option<Tls>,
}

impl ApiServer {
    /// The maximum size of a request that submits an entry.
    fn max_submission(&self) -> usize {
        self.chain.limits().max_entry_bytes as usize + MAX_REQUEST
    }

    /// Serves `callers` on `acceptor` until `stop`, then lets running calls end. Auditors and
    /// replicas must be `admitted`; other callers are not restricted here.
    pub async fn serve(
        self: Arc<Self>,
        acceptor: impl Acceptor,
        callers: Callers,
        admitted: Option<Admitted>,
    ) -> anyhow::Result<()> {
        let mut api = HttpApi::new(self.backend.clone(), self.chain.clone());
        let services = self.services(callers, &mut api)?;
        let names = services.names();
        let (health, health_service) = health_service(&names).await;
        let following = follow_health(self.backend.clone(), health, names, self.stop.clone());
        let following = AbortOnDropHandle::new(tokio::spawn(following));
        let delay = SchedulingDelay::new(self.metrics.scheduling_delay(callers.name()));
        let measuring = AbortOnDropHandle::new(tokio::spawn(delay.clone().measure()));

        let routes = services.with_reflection()?;
        let routes = routes.add_service(health_service.max_decoding_message_size(MAX_REQUEST));
        let mut pages = probes::routes(self.backend.clone(), delay.clone());
        if let (Some(core), Some(member)) = (self.backend.core(), &self.member) {
            pages = pages.merge(tiles::routes(core.clone(), member.checkpoint.clone()));
        }
        if callers == Callers::Public {
            pages = pages.merge(site::routes(self.site.clone()));
        }
        let mut dispatcher = Dispatcher::new(callers, routes, pages, self.metrics.clone());
        if let Ok(member) = self.config.member() {
            dispatcher = dispatcher.of_member(member.raft_id);
        }
        let connections = self.metrics.connections(callers.name());
        let (dispatcher, public) = match callers {
            Callers::Public => {
                let dispatcher = dispatcher
                    .with_pools(self.pools.clone(), delay.clone())
                    .with_http(api);
                let calls = ListenerCalls::new(delay.clone(), connections.clone());
                (dispatcher, Some(Arc::new(calls)))
            }
            _ => (dispatcher, None),
        };
        let own = admitted.as_ref().and_then(|admitted| admitted.tls.as_ref());
        let clients = admitted.as_ref().map(|admitted| admitted.clients.clone());
        let tls = match (callers, own.or(self.tls.as_ref()), &clients) {
            // The operator's socket needs no TLS: the kernel identifies the caller.
            (Callers::Operator, ..) | (_, None, None) => None,
            (_, Some(tls), None) => Some(tls.acceptor.clone()),
            (_, Some(tls), Some(clients)) => Some(tls.acceptor_for(clients.clone())?),
            (_, None, Some(_)) => anyhow::bail!("{} are served over TLS only", callers.name()),
        };
        let listener = Listener {
            slots: Arc::new(ConnectionSlots::new(self.proxies.clone(), connections)),
            tls,
            clients,
            public,
            dispatcher: Arc::new(dispatcher),
        };
        read_threads::serve(acceptor, Arc::new(listener), delay, self.stop.clone()).await?;
        drop((following, measuring));
        Ok(())
    }

    /// The services of a listener, whose handlers are also added to `http`. The table in `methods` decides who may
    /// call their methods.
    fn services(&self, callers: Callers, http: &mut HttpApi) -> anyhow::Result<ServiceList> {
        let (backend, chain) = (&self.backend, &self.chain);
        let restricted = match callers.see_restricted() {
            true => RestrictedAccess::Shown(self.audit_log.clone()),
            false => RestrictedAccess::Withheld,
        };
        let drafts = backend.core().zip(self.member.as_ref());
        let drafts = drafts.map(|(core, member)| services::draft_check::DraftCheck {
            core: core.clone(),
            chain: chain.clone(),
            inbox: member.inbox.clone(),
            index: member.index.clone(),
        });
        let ledger = Arc::new(ledger::LedgerApi::new(
            backend.clone(),
            chain.clone(),
            self.stop.clone(),
            restricted.clone(),
            drafts,
        ));
        let lotteries = Arc::new(lottery::LotteryApi {
            backend: backend.clone(),
            chain: chain.clone(),
            index: self.member.as_ref().map(|member| member.index.clone()),
        });
        let codes = Arc::new(code::CodeApi::new(backend.clone(), restricted.clone()));
        http.add_ledger(&ledger);
        http.add_lotteries(&lotteries);
        http.add_codes(&codes);
        let mut services = ServiceList::default();
        services.add(
            LedgerServiceServer::from_arc(ledger).max_decoding_message_size(self.max_submission()),
        );
        services
            .add(LotteryServiceServer::from_arc(lotteries).max_decoding_message_size(MAX_REQUEST));
        services
            .add(CodeStatusServiceServer::from_arc(codes).max_decoding_message_size(MAX_REQUEST));
        if let Some(member) = &self.member {
            let inbox = Arc::new(inbox::InboxApi(member.inbox.clone()));
            http.add_inbox(&inbox);
            let largest = MAX_MESSAGE_BYTES + MAX_REQUEST;
            services.add(InboxServiceServer::from_arc(inbox).max_decoding_message_size(largest));
            let kv = Arc::new(services::kv::KvApi {
                backend: backend.clone(),
                restricted: restricted.clone(),
                audit_log: self.audit_log.clone(),
                chain_id: chain.id,
                member: self.config.member()?.raft_id,
            });
            http.add_registers(&kv);
            services.add(KvServiceServer::from_arc(kv).max_decoding_message_size(MAX_REQUEST));
            let (backend, index) = (backend.clone(), member.index.clone());
            let index = Arc::new(services::index::IndexApi {
                backend,
                index,
                restricted,
            });
            http.add_index(&index);
            services
                .add(IndexServiceServer::from_arc(index).max_decoding_message_size(MAX_REQUEST));
        }
        if callers.see_restricted() && self.member.is_some() {
            let audit = AuditServiceServer::new(audit::AuditApi {
                backend: backend.clone(),
                audit: RestrictedAccess::Shown(self.audit_log.clone()),
                stop: self.stop.clone(),
            });
            services.add(audit.max_decoding_message_size(MAX_REQUEST));
        }
        if matches!(callers, Callers::Replicas | Callers::Operator) {
            let source = ReplicaServiceServer::new(replica::ReplicaApi {
                backend: backend.clone(),
                audit: RestrictedAccess::Shown(self.audit_log.clone()),
                stop: self.stop.clone(),
            });
            services.add(source.max_decoding_message_size(MAX_REQUEST));
        }
        match (callers, backend, &self.member) {
            (Callers::Operator, Backend::Member(core), Some(member)) => {
                let admin = admin::AdminApi {
                    core: core.clone(),
                    inbox: member.inbox.clone(),
                    chain: chain.clone(),
                    peers: member.peers.clone(),
                    config: self.config.clone(),
                    scrubber: self.scrubber.clone(),
                    repair: self.repair.clone(),
                };
                services.add(AdminServiceServer::new(admin.clone()));
                services.add(RecoveryServiceServer::new(admin.clone()));
                services.add(MaintenanceServiceServer::new(admin));
            }
            (Callers::Operator, Backend::Replica(replica), _) => {
                let admin = replica_admin::ReplicaAdminApi {
                    replica: replica.clone(),
                    config: self.config.clone(),
                    scrubber: self.scrubber.clone(),
                };
                services.add(AdminServiceServer::new(admin.clone()));
                services.add(ReplicaAdminServiceServer::new(admin));
            }
            _ => {}
        }
        Ok(services)
    }
}
