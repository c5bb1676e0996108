//! A node that serves a ledger in memory, with hooks for false or failing answers.
//!
//! Its answers are those of `cairn-node` for the same state, but it has no rate limits. It records each
//! submitted entry in a block of its own, at this machine's time.

use std::any::{Any, TypeId};
use std::collections::HashMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock, Mutex};

use cairn_ledger::data::inbox::MEMBER_HEADER;
use cairn_ledger::data::records::Bodies;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1;
use futures::stream::BoxStream;
use tokio::net::{TcpListener, TcpSocket};
use tokio::runtime::Runtime;
use tonic::service::Routes;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Identity, Server, ServerTlsConfig};
use tonic::{Code, Response, Status};
use tonic_types::{ErrorDetails, StatusExt as _};

use super::Ledger;
use super::inbox_service::Messages;

const ANY_PORT: (Ipv4Addr, u16) = (Ipv4Addr::LOCALHOST, 0);

pub type Answer<T> = Result<T, Status>;
pub type Stream<T> = BoxStream<'static, Answer<T>>;
type Hook<R> = Box<dyn FnMut(&mut Backend, R) -> Answer<<R as Rpc>::Response> + Send>;

/// A request that the node answers.
pub trait Rpc: Clone + Send + 'static {
    type Response: 'static;

    /// The honest answer.
    fn answer(self, backend: &mut Backend) -> Answer<Self::Response>;
}

/// What a node answers from. It has a method for each RPC, which gives the honest answer.
pub struct Backend {
    pub ledger: Ledger,
    /// The bodies that clients may read.
    pub bodies: Bodies,
    pub inbox: Messages,
    /// The member whose key signs the answers of the index.
    pub member: u8,
    requests: Vec<Box<dyn Any + Send>>,
}

impl Backend {
    fn requests<R: Rpc>(&self) -> Vec<R> {
        let requests = self.requests.iter();
        requests
            .filter_map(|request| request.downcast_ref::<R>().cloned())
            .collect()
    }

    fn submitted(&self) -> Vec<Hash> {
        let single = self.requests::<v1::SubmitEntryRequest>();
        let streamed = self.requests::<v1::SubmitEntriesRequest>();
        let single = single.iter().map(|request| id_of(&request.entry));
        let streamed = streamed.iter().map(|request| id_of(&request.entry));
        single.chain(streamed).collect()
    }
}

/// Passes each request to its hook, or else to the backend.
#[derive(Clone)]
pub struct Dispatcher {
    pub backend: Arc<Mutex<Backend>>,
    /// A `Hook<R>` by the type of `R`.
    hooks: Arc<Mutex<HashMap<TypeId, Box<dyn Any + Send>>>>,
    /// The member as which it answers, if several nodes have one backend.
    member: Option<u8>,
}

impl Dispatcher {
    pub fn dispatch<R: Rpc>(&self, request: R) -> Answer<R::Response> {
        let mut backend = self.backend.lock().unwrap();
        backend.member = self.member.unwrap_or(backend.member);
        backend.requests.push(Box::new(request.clone()));
        match self.hooks.lock().unwrap().get_mut(&TypeId::of::<R>()) {
            Some(hook) => hook.downcast_mut::<Hook<R>>().unwrap()(&mut backend, request),
            None => request.answer(&mut backend),
        }
    }

    /// Like [`Dispatcher::dispatch`], with the header that states the member.
    pub fn respond<R: Rpc>(&self, request: R) -> Answer<Response<R::Response>> {
        let member = self
            .member
            .unwrap_or_else(|| self.backend.lock().unwrap().member);
        let mut result = self.dispatch(request).map(Response::new);
        let headers = match &mut result {
            Ok(response) => response.metadata_mut(),
            Err(status) => status.metadata_mut(),
        };
        headers.insert(MEMBER_HEADER, u64::from(member).into());
        result
    }
}

/// A running node with its own copy of a ledger. It stops when dropped.
pub struct Node {
    pub url: String,
    chain_id: String,
    dispatcher: Dispatcher,
    _runtime: Runtime,
}

impl Node {
    pub fn start(ledger: &Ledger) -> Node {
        Node::serve(ledger, Bodies::Public, None)
    }

    /// Starts a node that also shows restricted bodies.
    pub fn for_auditors(ledger: &Ledger) -> Node {
        Node::serve(ledger, Bodies::All, None)
    }

    /// Starts a node that uses TLS, as `localhost`.
    pub fn over_tls(ledger: &Ledger, identity: Identity) -> Node {
        Node::serve(ledger, Bodies::Public, Some(identity))
    }

    fn serve(ledger: &Ledger, bodies: Bodies, identity: Option<Identity>) -> Node {
        let dispatcher = Dispatcher {
            backend: Arc::new(Mutex::new(Backend {
                ledger: ledger.clone(),
                bodies,
                inbox: Vec::new(),
                member: 1,
                requests: Vec::new(),
            })),
            hooks: Arc::default(),
            member: None,
        };
        Node::listen(dispatcher, identity, |routes| routes)
    }

    /// Starts the node of a member with the same ledger and hooks as this one, as in a cluster. `wrap` may change
    /// what it answers.
    pub fn beside(&self, member: u8, wrap: impl FnOnce(Routes) -> Routes) -> Node {
        let dispatcher = Dispatcher {
            member: Some(member),
            ..self.dispatcher.clone()
        };
        Node::listen(dispatcher, None, wrap)
    }

    /// The services of this node, for another one that passes calls on.
    pub fn routes(&self) -> Routes {
        self.dispatcher.routes()
    }

    fn listen(
        dispatcher: Dispatcher,
        identity: Option<Identity>,
        wrap: impl FnOnce(Routes) -> Routes,
    ) -> Node {
        let chain_id = dispatcher
            .backend
            .lock()
            .unwrap()
            .ledger
            .chain
            .id
            .to_string();
        let runtime = Runtime::new().unwrap();
        let listener = runtime.block_on(TcpListener::bind(ANY_PORT)).unwrap();
        let address = listener.local_addr().unwrap();
        let (mut server, mut url) = (Server::builder(), format!("http://{address}"));
        if let Some(identity) = identity {
            let tls = ServerTlsConfig::new().identity(identity);
            server = server.tls_config(tls).unwrap();
            url = format!("https://localhost:{}", address.port());
        }
        // Or each answer waits for the client's acknowledgement of the one before.
        let incoming = TcpIncoming::from(listener).with_nodelay(Some(true));
        let router = server.add_routes(wrap(dispatcher.routes()));
        runtime.spawn(router.serve_with_incoming(incoming));
        Node {
            url,
            chain_id,
            dispatcher,
            _runtime: runtime,
        }
    }

    /// Makes this the node of another member than the first.
    pub fn of_member(self, member: u8) -> Node {
        self.dispatcher.backend.lock().unwrap().member = member;
        self
    }

    /// Makes this a node whose members renew the certificate whenever it is asked for. A write that finds its value
    /// waits for that.
    pub fn renews(&self) {
        self.hook(|backend, request: v1::GetCheckpointRequest| {
            backend.ledger.renew();
            backend.get_checkpoint(request)
        });
    }

    /// Makes this a node of a release that has no index.
    pub fn without_index(self) -> Node {
        self.hook(|_, _: v1::ListLeavesRequest| Err(Status::unimplemented("")));
        self.hook(|_, _: v1::ListNamesRequest| Err(Status::unimplemented("")));
        self.hook(|_, _: v1::BatchGetEntriesRequest| Err(Status::unimplemented("")));
        self
    }

    /// A command's arguments, followed by the flags that name this node and pin its ledger.
    pub fn args<'a>(&'a self, args: &[&'a str]) -> Vec<&'a str> {
        [args, &["--node", &self.url, "--chain-id", &self.chain_id]].concat()
    }

    /// Answers all requests of the type `R` with `hook`, which may start from the backend's honest
    /// answer.
    pub fn hook<R: Rpc>(
        &self,
        hook: impl FnMut(&mut Backend, R) -> Answer<R::Response> + Send + 'static,
    ) {
        let hook: Hook<R> = Box::new(hook);
        let mut hooks = self.dispatcher.hooks.lock().unwrap();
        hooks.insert(TypeId::of::<R>(), Box::new(hook));
    }

    /// Records no entry that is submitted alone, and claims these states for it instead: one in
    /// each answer, and the last one from then on.
    pub fn claim_states(&self, states: &'static [v1::EntryState]) {
        let answers = Arc::new(AtomicUsize::new(0));
        let claim = move |id: Hash| {
            let next = answers.fetch_add(1, Ordering::Relaxed);
            Some(v1::EntryStatus {
                entry_id: id.to_bytes(),
                state: states[next.min(states.len() - 1)].into(),
                ..Default::default()
            })
        };
        let claim_again = claim.clone();
        self.hook(move |_, request: v1::SubmitEntryRequest| {
            let status = claim(id_of(&request.entry));
            Ok(v1::SubmitEntryResponse { status })
        });
        self.hook(move |backend, request: v1::GetEntryStatusRequest| {
            let id = hash_of(&request.entry_id)?;
            if !backend.submitted().contains(&id) {
                return backend.get_entry_status(request);
            }
            let status = claim_again(id);
            Ok(v1::GetEntryStatusResponse {
                status,
                awaited_cosigners: Vec::new(),
            })
        });
    }

    /// The requests of one type that the node received, in order.
    pub fn requests<R: Rpc>(&self) -> Vec<R> {
        self.dispatcher.backend.lock().unwrap().requests()
    }

    /// The number of requests whose answers depend on the ledger's state: all but those for the genesis.
    pub fn requests_for_state(&self) -> usize {
        let backend = self.dispatcher.backend.lock().unwrap();
        backend.requests.len() - backend.requests::<v1::GetGenesisRequest>().len()
    }

    /// The ids of the entries that were submitted, alone and then on streams, recorded or not.
    pub fn submitted(&self) -> Vec<Hash> {
        self.dispatcher.backend.lock().unwrap().submitted()
    }

    /// Changes the node's ledger, between two requests.
    pub fn change<T>(&self, change: impl FnOnce(&mut Ledger) -> T) -> T {
        change(&mut self.dispatcher.backend.lock().unwrap().ledger)
    }

    /// The node's ledger as it is now.
    pub fn ledger(&self) -> Ledger {
        self.dispatcher.backend.lock().unwrap().ledger.clone()
    }
}

/// The address of a node that is down: its port is reserved, but refuses connections.
pub fn dead_url() -> String {
    static SOCKET: LazyLock<TcpSocket> = LazyLock::new(|| {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(SocketAddr::from(ANY_PORT)).unwrap();
        socket
    });
    format!("http://{}", SOCKET.local_addr().unwrap())
}

/// An error as nodes give it, with a reason for programs.
pub fn error(code: Code, reason: &str, message: impl Into<String>) -> Status {
    let details = ErrorDetails::with_error_info(reason, "cairn", []);
    Status::with_error_details(code, message, details)
}

/// A stream that ends after these messages.
pub fn stream<T: Send + 'static>(messages: Vec<T>) -> Stream<T> {
    Box::pin(futures::stream::iter(messages.into_iter().map(Ok)))
}

pub fn hash_of(bytes: &[u8]) -> Answer<Hash> {
    Hash::from_slice(bytes).ok_or_else(|| error(Code::InvalidArgument, "FIELD_INVALID", "32 bytes"))
}

/// The id of the entry with these canonical bytes.
pub fn id_of(entry: &[u8]) -> Hash {
    let entry: v1::SignedEntry = canonical::decode(entry).unwrap();
    hash::plain(&entry.envelope)
}
