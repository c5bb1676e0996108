//! The running node: its threads, and how it stops.
//!
//! Raft with the peers, and each listener, have a thread with its own runtime, so that none delays
//! another. The main thread waits for a signal. On SIGTERM or SIGINT, the node hands over
//! leadership, stops accepting calls, lets running ones end, leaves Raft and closes its databases,
//! in this order. A second signal ends it at once. SIGHUP, which a closing terminal sends, is
//! ignored. A node that stopped because its disk was full starts anew once there is space
//! (`full_disk`).

use std::fs::{self, Permissions};
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::os::unix::fs::{FileTypeExt as _, MetadataExt as _, PermissionsExt as _};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::sync::{Arc, RwLock};
use std::thread::JoinHandle;
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use cairn_consensus::Core;
use cairn_ledger::chain::Chain;
use cairn_ledger::members;
use cairn_storage::{StateStore, wait_until_closed};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;

pub use super::member::runtime;
use super::member::{Disks, Member, RaftThread};
use super::reload::Reloader;
use super::systemd;
use crate::api::{ApiServer, AuditLog, BACKLOG, Callers, ReadSockets, Site, WorkerPools, pools};
use crate::config::Config;
use crate::config::setup::Setup;
use crate::disk::data_folder::{DataError, DataFolder};
use crate::disk::{backup_lock, full_disk, integrity, mount};
use crate::monitoring::metrics::{self, Metrics};
use crate::tls::{Auditors, Tls};
use crate::transparency::publisher::Publisher;

/// How long the handover of leadership may take. After that, the others elect a leader.
const LEADERSHIP_TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);
/// How long calls under way may take to end once the node stops.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the last threads may take to close the databases.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Why the node ended, if nothing failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Exit {
    /// A signal.
    Signal,
    /// The disk was full, and there is space again.
    SpaceFreed,
}

/// Runs the node until a signal.
pub fn run(config: Config) -> anyhow::Result<()> {
    tracing::info!(
        version = crate::config::VERSION,
        member = config.raft_id,
        memory_mib = config.memory.mib(),
        "starting cairn-node"
    );
    set_limits();
    ignore_sighup()?;
    let ended = match run_once(&config) {
        Err(error) if full_disk::is_cause(&format!("{error:#}")) => {
            tracing::error!("{error:#}");
            systemd::ready("does not serve: the disk is full");
            match runtime()?.block_on(full_disk::wait_for_space_or_signal(&config.data))? {
                true => Exit::SpaceFreed,
                false => Exit::Signal,
            }
        }
        ended => ended?,
    };
    match ended {
        Exit::Signal => Ok(()),
        Exit::SpaceFreed => match full_disk::restart_process()? {},
    }
}

fn run_once(config: &Config) -> anyhow::Result<Exit> {
    if mount::is_unused(&config.data)
        && let Some(mount_point) = mount::missing(&config.data)
    {
        anyhow::bail!(
            "the disk of {} is not mounted, and {} is to be on it: run mount {}, then start the node",
            mount_point.display(),
            config.data.display(),
            mount_point.display()
        );
    }
    let setup = Setup::load(config)?;
    let open = || DataFolder::open(&config.data, &setup.chain.id, config.raft_id);
    let folder = match open() {
        // A backup works in the folder of a stopped node. At boot, both may start at once.
        Err(DataError::InUse { .. }) if backup_lock::wait(&config.data)? => open()?,
        opened => opened?,
    };
    let ended = run_in(&folder, setup, config);
    // Also after a failed start: threads that are ending may still have a database open, and a
    // process that exits then may abort.
    let open = wait_until_closed(CLOSE_TIMEOUT);
    if open > 0 {
        tracing::warn!(
            "{open} databases were not closed within {CLOSE_TIMEOUT:?}; they survive that"
        );
    }
    drop(folder);
    tracing::info!("stopped");
    ended
}

fn run_in(folder: &DataFolder, setup: Setup, config: &Config) -> anyhow::Result<Exit> {
    let chain = setup.chain.clone();
    let tls = config.tls.clone().map(Tls::load).transpose()?;
    let auditors_tls = config
        .auditors
        .as_ref()
        .and_then(|auditors| auditors.tls.clone());
    let auditors_tls = auditors_tls.map(Tls::load).transpose()?;
    let listeners = Listeners::bind(config)?;
    let disks = Disks::open(folder, config.memory.databases())?;
    let state = StateStore::open(disks.ledger.current()?, &chain.id)?;
    integrity::check(&state)?;
    // Members that came after the genesis have keys, too.
    if let Some(newest) = members::newest(&state)? {
        setup.check_owner(&newest, config)?;
    }
    drop(state);
    let member = Member {
        peers: setup.peers(config),
        raft_id: config.raft_id,
        joining: config.joining,
        chain: chain.clone(),
        cosign_key: setup.cosign_key,
        disks,
        map_cache_bytes: config.memory.map_cache(),
        snapshots: config.snapshots,
        timing: config.timing.clone(),
        data: config.data.clone(),
    };
    let raft = RaftThread::start(member)?;
    let peers_at = raft.peers.listening();
    let stop = CancellationToken::new();
    let (writes, exports) = (pools::thread("writes")?, pools::thread("exports")?);
    let (witnesses, named) = watch::channel(config.witnesses.clone());
    let publisher = Publisher::new(raft.core.clone(), chain.clone(), named, &config.data);
    let reloader = Reloader {
        proxies: Arc::new(RwLock::new(config.proxies.clone())),
        witnesses,
        auditors: listeners.auditors.as_ref().map(|(_, known)| known.clone()),
    };
    let site = site(config, &chain)?;
    let services = Arc::new(ApiServer {
        config: Arc::new(config.clone()),
        core: raft.core.clone(),
        chain: chain.clone(),
        metrics: Arc::default(),
        pools: WorkerPools {
            writes: writes.handle().clone(),
            exports: exports.handle().clone(),
        },
        tls,
        auditors_tls,
        peers: raft.peers,
        audit_log: Arc::new(AuditLog::new(folder.path())),
        proxies: reloader.proxies.clone(),
        checkpoint: publisher.newest(),
        site: Arc::new(site),
        stop: stop.clone(),
    });
    let metrics = services.metrics.clone();
    raft.core.on_fsync(move |took| metrics.synced(took));
    let (grpc_at, admin_at) = (listeners.grpc.local_addr()?, config.admin.display());
    let (listening, grpc_ended) = serve(services, listeners, publisher, reloader, config)?;

    tracing::info!(
        "serving grpc={grpc_at} peers={peers_at} admin={admin_at} chain={}",
        chain.id
    );
    systemd::ready(&format!("serves clients at {grpc_at}"));

    let waiting = runtime()?;
    let ended = wait_for_exit(&raft.core, grpc_ended, raft.ended, folder.path());
    let ended = waiting.block_on(ended);
    // While calls are still taken: what comes in meanwhile is forwarded to the next leader.
    waiting.block_on(raft.core.transfer_leadership(LEADERSHIP_TRANSFER_TIMEOUT));
    tracing::info!("stopping: draining calls in progress");
    stop.cancel();
    for thread in listening {
        join("gRPC", thread)?;
    }
    writes.shutdown_timeout(CLOSE_TIMEOUT);
    exports.shutdown_timeout(CLOSE_TIMEOUT);
    let _ = raft.stop.send(());
    join("Raft", raft.thread)?;
    drop(raft.core);
    ended
}

/// The page for browsers. A node without it does all the rest.
fn site(config: &Config, chain: &Chain) -> anyhow::Result<Site> {
    let folder = config.web.display();
    let site = Site::read(&config.web, &chain.id, &config.web_nodes);
    let site = site.with_context(|| format!("the page for browsers in {folder}"))?;
    match site.exists() {
        true => tracing::info!("page for browsers loaded from {folder}"),
        false => tracing::info!("no page for browsers: there is none in {folder}"),
    }
    Ok(site)
}

/// No core dumps, which would hold keys, and as many files as the system grants: connections and
/// tables of the databases need some thousands.
pub fn set_limits() {
    let no_dumps = Rlimit {
        current: Some(0),
        maximum: Some(0),
    };
    if let Err(error) = setrlimit(Resource::Core, no_dumps) {
        tracing::warn!(%error, "cannot disable core dumps, which would contain keys");
    }
    let files = getrlimit(Resource::Nofile);
    let raised = Rlimit {
        current: files.maximum,
        ..files
    };
    if let Err(error) = setrlimit(Resource::Nofile, raised) {
        tracing::warn!(%error, "the limit of open files could not be raised");
    }
}

/// From now on SIGHUP ends nothing: a handler that was there once stays.
fn ignore_sighup() -> io::Result<()> {
    runtime()?.block_on(async { signal(SignalKind::hangup()).map(drop) })
}

fn join(name: &str, thread: JoinHandle<()>) -> anyhow::Result<()> {
    thread
        .join()
        .map_err(|_| anyhow!("the {name} thread panicked"))
}

/// Waits for a reason to stop. `Err`: nobody asked for it.
async fn wait_for_exit(
    core: &Core,
    mut grpc: ListenerErrors,
    raft: oneshot::Receiver<()>,
    data: &Path,
) -> anyhow::Result<Exit> {
    let mut term = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut hangup = signal(SignalKind::hangup())?;
    tokio::spawn(async move {
        while hangup.recv().await.is_some() {
            tracing::info!("SIGHUP ignored: settings are reloaded every few seconds");
        }
    });
    let alarm = core.clone();
    tokio::spawn(async move {
        let mut stopped = alarm.stopped();
        if let Ok(reason) = stopped.wait_for(Option::is_some).await {
            let reason = reason.as_deref().unwrap_or_default();
            tracing::error!(
                reason,
                "this node stopped taking part; it still serves reads"
            );
        }
    });
    let freed = async {
        let is_full = |reason: &Option<String>| reason.as_deref().is_some_and(full_disk::is_cause);
        if core.stopped().wait_for(is_full).await.is_err() {
            std::future::pending::<()>().await;
        }
        full_disk::wait_for_space(data).await;
    };
    let exit = tokio::select! {
        _ = term.recv() => Ok(Exit::Signal),
        _ = interrupt.recv() => Ok(Exit::Signal),
        () = freed => Ok(Exit::SpaceFreed),
        error = grpc.recv() => Err(error.unwrap_or_else(|| anyhow!("the gRPC threads ended"))),
        _ = raft => Err(anyhow!("the Raft thread ended")),
    };
    // From now on a signal ends the process at once; the databases survive that.
    std::thread::spawn(|| {
        let Ok(runtime) = runtime() else { return };
        runtime.block_on(async {
            let (Ok(mut term), Ok(mut interrupt)) = (
                signal(SignalKind::terminate()),
                signal(SignalKind::interrupt()),
            ) else {
                return;
            };
            tokio::select! { _ = term.recv() => {}, _ = interrupt.recv() => {} }
            tracing::warn!("second signal: exiting immediately");
            std::process::exit(130);
        });
    });
    exit
}

/// The sockets for clients, the operator and collectors: bound before anything starts, so that a
/// port in use is known at once.
struct Listeners {
    grpc: ReadSockets,
    offices: Option<TcpListener>,
    admin: Socket,
    auditors: Option<(TcpListener, Arc<Auditors>)>,
    metrics: Option<TcpListener>,
}

impl Listeners {
    fn bind(config: &Config) -> anyhow::Result<Listeners> {
        let offices = config.offices.map(|address| bind("offices", address));
        let metrics = config.metrics.map(|address| bind("metrics", address));
        let auditors = config.auditors.as_ref().map(|auditors| {
            let known = Auditors::load(&auditors.certificates)?;
            anyhow::Ok((bind("auditors", auditors.listen)?, Arc::new(known)))
        });
        Ok(Listeners {
            grpc: ReadSockets::replace(bind("grpc", config.grpc)?, config.read_threads)?,
            offices: offices.transpose()?,
            admin: bind_socket(&config.admin)?,
            auditors: auditors.transpose()?,
            metrics: metrics.transpose()?,
        })
    }
}

/// The operator's socket. Its file goes with it.
struct Socket {
    listener: UnixListener,
    path: PathBuf,
    /// Device and number, by which it is told from what another process put in its place.
    file: (u64, u64),
}

/// Device and number of the socket at `path`; none where there is another file.
fn socket_at(path: &Path) -> Option<(u64, u64)> {
    let found = fs::symlink_metadata(path).ok()?;
    let is_socket = found.file_type().is_socket();
    is_socket.then(|| (found.dev(), found.ino()))
}

impl Drop for Socket {
    fn drop(&mut self) {
        if socket_at(&self.path) == Some(self.file) {
            // Where it cannot be removed, the next start replaces it.
            let _ = fs::remove_file(&self.path);
        }
    }
}

/// Opens the operator's socket. Whoever may write to it is the operator; a port on loopback would
/// be open to every account of the machine. A socket left by an earlier process is replaced.
fn bind_socket(path: &Path) -> anyhow::Result<Socket> {
    let bound = match UnixListener::bind(path) {
        Err(error) if error.kind() == io::ErrorKind::AddrInUse => {
            let connected = UnixStream::connect(path).map_err(|error| error.kind());
            let left = connected.err() == Some(io::ErrorKind::ConnectionRefused);
            if !left || socket_at(path).is_none() {
                anyhow::bail!(
                    "admin: {} is another process' socket, or no socket; set another path",
                    path.display()
                );
            }
            fs::remove_file(path).and_then(|()| UnixListener::bind(path))
        }
        bound => bound,
    };
    let failed = || format!("admin: cannot listen on {}", path.display());
    let listener = bound.with_context(failed)?;
    fs::set_permissions(path, Permissions::from_mode(0o660)).with_context(failed)?;
    listener.set_nonblocking(true)?;
    Ok(Socket {
        listener,
        path: path.to_owned(),
        file: socket_at(path).context("admin: the socket is gone")?,
    })
}

/// Listens for what the setting `key` names.
pub fn bind(key: &str, address: SocketAddr) -> anyhow::Result<TcpListener> {
    let listener = TcpListener::bind(address).map_err(|error| {
        let hint = match error.kind() {
            io::ErrorKind::AddrInUse => {
                "; another process has this port: stop it or change the setting"
            }
            io::ErrorKind::AddrNotAvailable => "; this machine does not have that address",
            _ => "",
        };
        anyhow!("{key}: cannot listen on {address}: {error}{hint}")
    })?;
    listener.set_nonblocking(true)?;
    // It listens already; this makes its backlog longer.
    socket2::SockRef::from(&listener).listen(BACKLOG)?;
    Ok(listener)
}

/// Receives the first error of a listener.
type ListenerErrors = mpsc::Receiver<anyhow::Error>;

/// Starts a thread for each listener. They end when the services' `stop` is cancelled and calls have
/// ended, or [`DRAIN_TIMEOUT`] is over.
fn serve(
    services: Arc<ApiServer>,
    listeners: Listeners,
    publisher: Publisher,
    reloader: Reloader,
    config: &Config,
) -> anyhow::Result<(Vec<JoinHandle<()>>, ListenerErrors)> {
    let (failed, ended) = mpsc::channel(1);
    let clients = |listener: TcpListener, callers: Callers, auditors| {
        let (services, stop) = (services.clone(), services.stop.clone());
        listen(callers.name(), &stop, &failed, async move {
            let listener = tokio::net::TcpListener::from_std(listener)?;
            services.serve(listener, callers, auditors).await
        })
    };
    let (public, sockets) = (services.clone(), listeners.grpc);
    let public = async move {
        let acceptor = sockets.into_acceptor()?;
        public.serve(acceptor, Callers::Public, None).await
    };
    let name = Callers::Public.name();
    let mut threads = vec![listen(name, &services.stop, &failed, public)?];
    if let Some(listener) = listeners.offices {
        threads.push(clients(listener, Callers::Offices, None)?);
    }
    if let Some((listener, auditors)) = listeners.auditors {
        threads.push(clients(listener, Callers::Auditors, Some(auditors))?);
    }
    let stop = services.stop.clone();
    let (data, config) = (config.data.clone(), config.clone());
    let operator = Callers::Operator;
    threads.push(listen(operator.name(), &stop, &failed, async move {
        if let Some(listener) = listeners.metrics {
            let listener = tokio::net::TcpListener::from_std(listener)?;
            let metrics: Arc<Metrics> = services.metrics.clone();
            tokio::spawn(metrics::serve(
                listener,
                metrics,
                services.core.clone(),
                data,
                services.tls.clone(),
            ));
        }
        tokio::spawn(publisher.run());
        tokio::spawn(reloader.follow(config));
        for tls in services.tls.iter().chain(&services.auditors_tls) {
            tokio::spawn(tls.clone().follow());
        }
        let socket = listeners.admin.listener.try_clone()?;
        let socket = tokio::net::UnixListener::from_std(socket)?;
        let served = services.serve(socket, operator, None).await;
        drop(listeners.admin);
        served
    })?);
    Ok((threads, ended))
}

/// A thread that is named after the listener that it serves.
fn listen(
    name: &'static str,
    stop: &CancellationToken,
    failed: &mpsc::Sender<anyhow::Error>,
    served: impl Future<Output = anyhow::Result<()>> + Send + 'static,
) -> anyhow::Result<JoinHandle<()>> {
    let (runtime, stop, failed) = (runtime()?, stop.clone(), failed.clone());
    let thread = std::thread::Builder::new().name(name.to_owned());
    Ok(thread.spawn(move || {
        let served = runtime.block_on(async {
            let drained = async {
                stop.cancelled().await;
                tokio::time::sleep(DRAIN_TIMEOUT).await;
            };
            tokio::select! {
                served = served => served,
                () = drained => {
                    tracing::warn!("{name}: calls in progress were aborted after {DRAIN_TIMEOUT:?}");
                    Ok(())
                }
            }
        });
        if let Err(error) = served {
            // The first error ends the node, so nobody reads a second one.
            let _ = failed.try_send(error);
        }
    })?)
}
