//! Starts the monitor's tasks: side by side for ever, or one after the other for a single check.

use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use cairn_client::failure::Failure;
use cairn_client::session;
use cairn_client::settings::Settings;
use cairn_office::audit::Bodies;
use futures::FutureExt as _;
use futures::future::{join_all, try_join_all};
use serde_json::json;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use crate::config::Config;
use crate::context::{Console, Context};
use crate::copy::gaps::Gap;
use crate::copy::{LedgerCopy, erased, gaps, outbox};
use crate::event::EventType;
use crate::feed::Tolerated;
use crate::health::Health;
use crate::metrics::Metrics;
use crate::peer::{Peer, View};
use crate::worker::Worker;
use crate::{compare, deliver, draws, resume, sync};

/// How often each node is asked for its certificate, and health is checked.
const POLL_EVERY: Duration = Duration::from_secs(1);
/// How often each node is asked for proofs of equivocation.
const EQUIVOCATIONS_EVERY: Duration = Duration::from_secs(60);
/// The pause between checks of lotteries. Results come in many batches, and one draw checks them all.
const DRAWS_EVERY: Duration = Duration::from_secs(10);
/// The pause after no node has sent its state.
const RESUME_EVERY: Duration = Duration::from_secs(600);
/// The shortest time between two rewrites of the copy, so that many erasures share one.
const VACUUM_EVERY: Duration = Duration::from_secs(1_800);
const ERASED_IN_USE: &str = "erased bodies stay in the copy's files while a query is open; they are removed after it has ended";

/// What a monitor works with.
#[derive(Debug)]
#[non_exhaustive]
pub struct Options {
    /// The SQLite file. It is created if it does not exist.
    pub copy: PathBuf,
    /// Which events go where.
    pub config: Config,
    /// A folder with bodies that nodes no longer have. With it, a missing one stops the copy instead of
    /// the replay.
    pub bodies: Option<PathBuf>,
    /// Whether a new copy replays blocks.
    pub replays: bool,
    /// Whether all of an existing copy is verified again, whatever its size.
    pub checks_all: bool,
}

impl Options {
    /// The options of a monitor that replays as far as it can.
    pub fn new(copy: PathBuf, config: Config) -> Options {
        Options {
            copy,
            config,
            bodies: None,
            replays: true,
            checks_all: false,
        }
    }
}

/// What a copy contains.
#[derive(Debug)]
#[non_exhaustive]
pub struct Summary {
    /// Its last block.
    pub height: u64,
    /// The entries in the log.
    pub tree_size: u64,
    /// The last block that was replayed.
    pub replayed_height: u64,
    /// Why later blocks are not replayed, if they are not.
    pub replay_stopped: Option<String>,
    /// The blocks up to that one that were not replayed.
    pub gaps: Vec<Gap>,
    /// Until when it is known to have had everything. 0: it has seen no certificate.
    pub latest_as_of_ms: u64,
    /// The nodes that were found to have its history.
    pub agreeing_nodes: Vec<String>,
    /// The number of members.
    pub members: usize,
}

/// A monitor with its open copy.
pub struct Monitor<'a> {
    context: Context<'a>,
}

impl<'a> Monitor<'a> {
    /// Opens the copy. A new one needs a node that answers, for the genesis.
    pub async fn open(
        settings: &Settings,
        options: Options,
        console: &'a dyn Console,
    ) -> Result<Monitor<'a>, Failure> {
        // Replicas have no blocks.
        let settings = &settings.without_replicas();
        let mut peers: Vec<Peer> = Vec::new();
        for address in &settings.nodes {
            if peers.iter().all(|peer| peer.address != *address) {
                peers.push(Peer::new(settings, address)?);
            }
        }
        let path = &options.copy;
        if path.symlink_metadata().is_err() {
            LedgerCopy::create(path, &session::connect(settings).await?.chain)?;
        }
        if options.checks_all {
            console.note(&format!("verifying all of {} again", path.display()));
        }
        let copy = LedgerCopy::open(path, &settings.pin, options.checks_all)?;
        let mut tip = copy.tip().await?;
        if !options.replays && tip.replay_stopped.is_none() {
            if tip.height() > 0 {
                return Err(Failure::Usage(format!(
                    "{} is replayed, and would lose its state. To follow without \
                     a replay, begin a new copy in another file",
                    path.display()
                )));
            }
            copy.stop_replay("the copy was begun without a replay")
                .await?;
            tip = copy.tip().await?;
        }
        let conditions = copy.with(outbox::conditions).await?;
        let is_operator = settings.nodes.iter().any(|node| node.starts_with("unix:"));
        let tolerated = Tolerated {
            withheld: settings.tls.identity.is_none() && !is_operator && options.bodies.is_none(),
            erased: options.bodies.is_none(),
        };
        let context = Context {
            gaps: RefCell::new(copy.with(gaps::all).await?),
            replays: options.replays,
            copy,
            verifier: Worker::start("verify", ())?,
            config: Arc::new(options.config),
            console,
            peers,
            bodies: Bodies::new(options.bodies),
            tolerated,
            grew_at: Cell::new(Instant::now()),
            verified_ms: Cell::new(tip.latest_as_of_ms),
            tip: RefCell::new(tip),
            highest: RefCell::default(),
            has_caught_up: Cell::new(false),
            trouble: RefCell::default(),
            invalid: RefCell::default(),
            conditions: RefCell::new(conditions.into_iter().collect()),
            waiting_outputs: RefCell::default(),
            polled: Notify::new(),
            recorded: Notify::new(),
        };
        Ok(Monitor { context })
    }

    /// What the copy contains now.
    pub fn summary(&self) -> Summary {
        let (context, tip) = (&self.context, self.context.tip.borrow());
        let agrees = |view: &View<'_>| {
            view.peer.compared.get() == Some((view.checkpoint.header_hash(), true))
        };
        let agreeing = context.peers.iter().filter_map(Peer::view).filter(agrees);
        Summary {
            height: tip.height(),
            tree_size: tip.cursor.header().tree_size,
            replayed_height: tip.replayed_height,
            replay_stopped: tip.replay_stopped.clone(),
            gaps: context.gaps.borrow().clone(),
            latest_as_of_ms: context.verified_ms.get(),
            agreeing_nodes: agreeing.map(|view| view.peer.address.clone()).collect(),
            members: tip.epochs.newest().members.len(),
        }
    }

    /// Follows the ledger for ever, and serves metrics at `metrics`. Returns only if the copy cannot be
    /// read or written. It can be cancelled at any time.
    pub async fn follow(&self, metrics: Option<SocketAddr>) -> Result<(), Failure> {
        let (context, gauges) = (&self.context, Metrics::default());
        let mut health = Health::new(false);
        health.measure(context, &gauges).await?;
        if let Some(address) = metrics {
            let address = gauges.serve(address).await?;
            context
                .console
                .note(&format!("metrics are at http://{address}/metrics"));
        }
        let watching = async {
            loop {
                health.check(context).await?;
                health.measure(context, &gauges).await?;
                sleep(POLL_EVERY).await;
            }
        };
        let mut tasks = vec![
            watching.boxed_local(),
            keep_syncing(context).boxed_local(),
            keep_drawing(context).boxed_local(),
            keep_purging(context).boxed_local(),
        ];
        let (peers, outputs) = (context.peers.iter(), context.config.outputs.iter());
        tasks.extend(peers.map(|peer| keep_polling(context, peer).boxed_local()));
        tasks.extend(outputs.map(|it| deliver::keep_delivering(context, it).boxed_local()));
        try_join_all(tasks).await.map(drop)
    }

    /// Brings the copy up to date, compares all nodes, and delivers the events.
    ///
    /// The inner result is the gravest finding: changed history or broken rules, also from an earlier
    /// run; a false answer; or the reason why the check is incomplete.
    pub async fn once(&self) -> Result<Result<(), Failure>, Failure> {
        let context = &self.context;
        let catch_up = async || {
            join_all(context.peers.iter().map(Peer::poll)).await;
            while sync::round(context, false).await? {}
            Ok::<_, Failure>(())
        };
        catch_up().await?;
        let unresumed = match resume::is_needed(context).await? {
            true => resume::resume(context).await?,
            false => None,
        };
        let reach = async |height| {
            if context.height() < height {
                catch_up().await?;
            }
            Ok(context.height() >= height)
        };
        let undrawn = draws::check_all(context, reach).await?;
        vacuum(context).await;
        if !context.copy.with(erased::replace_pages).await? {
            context.console.note(ERASED_IN_USE);
        }
        let views: Vec<_> = context.peers.iter().filter_map(Peer::view).collect();
        try_join_all(views.iter().map(|it| compare::equivocations(context, it))).await?;
        Health::new(true).check(context).await?;
        let outputs = context.config.outputs.iter();
        let undelivered = try_join_all(outputs.map(|it| deliver::deliver(context, it))).await?;

        let unanswered = match (&views[..], context.peers.first()) {
            ([], Some(peer)) => peer.failure.take().map(|it| it.during("no node answers")),
            _ => None,
        };
        let is_behind = views.iter().any(|view| view.height() > context.height());
        let failure = misbehaviour(context).await?.or(unanswered);
        let failure = failure
            .or(context.trouble.take().filter(|_| is_behind))
            .or(undrawn)
            .or(self.unchecked(unresumed));
        Ok(failure
            .or(undelivered.into_iter().flatten().next())
            .map_or(Ok(()), Err))
    }

    /// What a single run has not checked, although it was asked to. The public listener allows no replay.
    fn unchecked(&self, unresumed: Option<Failure>) -> Option<Failure> {
        let context = &self.context;
        if !context.raised(EventType::NoRecentCertificate).is_empty() {
            return Some(Failure::Failed(
                "no node has a recent certificate, so it is unknown what has happened since; check this \
                 machine's clock, then ask the members"
                    .to_owned(),
            ));
        }
        let why = unresumed.filter(|_| !context.tolerated.withheld)?;
        Some(Failure::Failed(format!(
            "the rules are not checked after block {}, because a body is missing, and no node has sent its \
             state: {why}. Try again, or accept that with --no-replay",
            context.tip.borrow().replayed_height
        )))
    }
}

async fn misbehaviour(context: &Context<'_>) -> Result<Option<Failure>, Failure> {
    use EventType::{Equivocation, Fork, HistoryLost, Rollback, RulesViolated};
    for event_type in [Fork, HistoryLost, Rollback, RulesViolated, Equivocation] {
        if let Some(event) = context
            .copy
            .with(move |db| outbox::first(db, event_type))
            .await?
        {
            return Ok(Some(match event_type {
                Fork | HistoryLost | Rollback => Failure::Fork(event.message),
                _ => Failure::InvalidProof(event.message),
            }));
        }
    }
    Ok(context.invalid.take().map(Failure::InvalidProof))
}

async fn keep_polling(context: &Context<'_>, peer: &Peer) -> Result<(), Failure> {
    let mut list_at = Instant::now();
    loop {
        peer.poll().await;
        context.polled.notify_one();
        if let Some(view) = peer.view().filter(|_| list_at <= Instant::now()) {
            compare::equivocations(context, &view).await?;
            list_at = Instant::now() + EQUIVOCATIONS_EVERY;
        }
        sleep(POLL_EVERY).await;
    }
}

async fn keep_syncing(context: &Context<'_>) -> Result<(), Failure> {
    let mut resume_at = Instant::now();
    loop {
        let is_due = context.has_caught_up.get() && resume_at <= Instant::now();
        if is_due
            && resume::is_needed(context).await?
            && let Some(why) = resume::resume(context).await?
        {
            resume_at = Instant::now() + RESUME_EVERY;
            if !context.tolerated.withheld {
                context
                    .console
                    .note(&format!("note: the replay is not resumed yet: {why}"));
            }
        }
        let had_caught_up = context.has_caught_up.get();
        let fetched = sync::round(context, true).await?;
        if context.has_caught_up.get() && !had_caught_up {
            let height = context.height();
            context
                .console
                .note(&format!("the copy is at block {height}; following"));
        }
        if !fetched {
            let _ = timeout(POLL_EVERY, context.polled.notified()).await;
        }
    }
}

async fn keep_purging(context: &Context<'_>) -> Result<(), Failure> {
    let (mut vacuum_at, mut is_noted) = (Instant::now(), false);
    loop {
        sleep(POLL_EVERY).await;
        // The first copy of a ledger may meet many erasures.
        if context.has_caught_up.get() && vacuum_at <= Instant::now() && vacuum(context).await {
            vacuum_at = Instant::now() + VACUUM_EVERY;
        }
        let is_in_use = !context.copy.with(erased::replace_pages).await?;
        if is_in_use && !is_noted {
            context.console.note(ERASED_IN_USE);
        }
        is_noted = is_in_use;
    }
}

/// Returns whether there was something to do. A failure, such as too little space, does not end the monitor.
async fn vacuum(context: &Context<'_>) -> bool {
    let done = context.copy.with(erased::vacuum).await;
    done.unwrap_or_else(|failure| {
        let text = format!(
            "erased bodies may still be in the copy's files, and are removed later: {failure}"
        );
        context.console.note(&text);
        true
    })
}

async fn keep_drawing(context: &Context<'_>) -> Result<(), Failure> {
    let reach = async |height| {
        let deadline = Instant::now() + context.config.silence;
        while context.height() < height && Instant::now() < deadline {
            sleep(POLL_EVERY / 4).await;
        }
        Ok(context.height() >= height)
    };
    while !context.has_caught_up.get() {
        sleep(POLL_EVERY / 4).await;
    }
    let condition = (EventType::DrawUnchecked, "nodes");
    let mut checked_at = Instant::now();
    loop {
        match draws::check_all(context, &reach).await? {
            None => {
                checked_at = Instant::now();
                context
                    .resolve(condition, "all lotteries are drawn again")
                    .await?;
            }
            // Nodes could otherwise hide a false draw by not proving its state.
            Some(why) if checked_at.elapsed() > context.config.silence => {
                let details = json!({ "error": why.to_string() });
                context
                    .raise(condition, None, why.to_string(), details)
                    .await?;
            }
            Some(_) => {}
        }
        sleep(DRAWS_EVERY).await;
    }
}
