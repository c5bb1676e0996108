//! The thread on which a replica follows its sources.

use std::sync::Arc;
use std::thread::JoinHandle;

use anyhow::Context as _;
use cairn_ledger::chain::Chain;
use cairn_storage::{Memory, RocksDatabaseVersions};
use tokio::sync::{oneshot, watch};

use super::member::runtime;
use crate::config::{Config, FollowConfig};
use crate::replica::Replica;
use crate::replica::follower::follow;
use crate::replica::mirror::{Mirror, MirrorLimits};
use crate::replica::source::RemoteSource;

/// The thread, and the replica that it keeps current.
pub(super) struct FollowerThread {
    pub(super) replica: Arc<Replica>,
    /// Receives changed settings.
    pub(super) settings: watch::Sender<FollowConfig>,
    pub(super) stop: oneshot::Sender<()>,
    pub(super) ended: oneshot::Receiver<()>,
    pub(super) thread: JoinHandle<()>,
}

impl FollowerThread {
    /// Opens the database in the data folder, which the caller has locked, and begins to follow.
    pub(super) fn start(
        chain: Arc<Chain>,
        settings: &FollowConfig,
        config: &Config,
    ) -> anyhow::Result<FollowerThread> {
        let sources = RemoteSource::all(settings)?;
        let replica = Arc::new(Replica::new(chain, &settings.sources));
        let mirror = open(replica.clone(), config)?;
        let runtime = runtime()?;
        let (settings, changes) = watch::channel(settings.clone());
        let (stop, mut stopped) = oneshot::channel();
        let (ends, ended) = oneshot::channel();
        let thread = std::thread::Builder::new().name("follower".to_owned());
        let thread = thread.spawn(move || {
            // Dropped when the thread ends, whatever the reason.
            let _ends: oneshot::Sender<()> = ends;
            runtime.block_on(async {
                tokio::select! {
                    _ = &mut stopped => {}
                    // A replica that cannot follow any more still tells its operator why.
                    () = follow_settings(mirror, sources, changes) => drop(stopped.await),
                }
            });
        })?;
        Ok(FollowerThread {
            replica,
            settings,
            stop,
            ended,
            thread,
        })
    }
}

/// Follows the sources that the settings name at each time, until the replica has to stop.
async fn follow_settings(
    mut mirror: Mirror,
    mut sources: Vec<RemoteSource>,
    mut changes: watch::Receiver<FollowConfig>,
) {
    loop {
        let (new, settings) = tokio::select! {
            () = follow(&mut mirror, &sources) => return,
            Some(changed) = next_sources(&mut changes) => changed,
        };
        mirror.change_sources(&settings.sources);
        sources = new;
        tracing::info!(sources = ?settings.sources, "follow reloaded");
    }
}

/// Waits for changed settings that can be used.
async fn next_sources(
    changes: &mut watch::Receiver<FollowConfig>,
) -> Option<(Vec<RemoteSource>, FollowConfig)> {
    loop {
        changes.changed().await.ok()?;
        let settings = changes.borrow_and_update().clone();
        match RemoteSource::all(&settings) {
            Ok(sources) => return Some((sources, settings)),
            Err(error) => tracing::warn!("{error:#}; keeping the previous settings"),
        }
    }
}

fn open(replica: Arc<Replica>, config: &Config) -> anyhow::Result<Mirror> {
    let path = config.data.join("map");
    let limits = MirrorLimits {
        cache_bytes: config.memory.map_cache(),
        step_bytes: config.memory.replica_step(),
    };
    let versions = RocksDatabaseVersions::open(&path, &Memory::within(config.memory.databases()));
    let opened = versions
        .map_err(anyhow::Error::from)
        .and_then(|versions| Mirror::open(replica, Arc::new(versions), &config.data, limits));
    match opened {
        Err(error) if error.chain().any(cairn_consensus::is_disk_full) => Err(error),
        opened => opened.with_context(|| {
            let path = path.display();
            format!("cannot open {path}; if it is damaged, delete it, and the replica copies the map again")
        }),
    }
}
