//! Starts the monitor's tasks: side by side for ever, or one after the other for a single check.

use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use cairn_audit::Bodies;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session;
use cairn_client::settings::Settings;
use futures::FutureExt as _;
use futures::future::{join_all, try_join_all};
use tokio::sync::{Mutex, Notify};
use tokio::time::sleep;

use crate::config::Config;
use crate::context::{Console, Context};
use crate::copy::gaps::{self, Gap};
use crate::copy::{LedgerCopy, erased, outbox, public_check};
use crate::event::EventType;
use crate::feed::Tolerated;
use crate::follow::{self, POLL_EVERY};
use crate::health::Health;
use crate::metrics::Metrics;
use crate::peer::Peer;
use crate::worker::Worker;
use crate::{compare, coverage, deliver, draws, overdue, resume, sync, unreplayed};

/// The longest wait for one step of a node's turn, in timeouts of a call. With the usual timeout, it is enough for the
/// 64 MiB that may lie between two certificates, at 2 Mbit/s.
const TIMEOUTS_PER_STEP: u32 = 5;

/// What a monitor works with.
#[derive(Debug)]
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
    /// Whether a single run fails unless it has compared a node of every member.
    pub needs_all_members: bool,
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
            needs_all_members: true,
        }
    }
}

/// What a copy contains.
#[derive(Debug)]
pub struct Summary {
    /// Its last block.
    pub height: u64,
    /// The entries in the log.
    pub tree_size: u64,
    /// The last block that was replayed.
    pub replayed_height: u64,
    /// How many blocks after the genesis were replayed.
    pub replayed_blocks: u64,
    /// Why signers, approvals and mandates are not checked in all other blocks, if they are not.
    pub public_check_stopped: Option<String>,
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
    needs_all_members: bool,
}

impl<'a> Monitor<'a> {
    #[cfg(test)]
    pub(crate) fn context(&self) -> &Context<'a> {
        &self.context
    }

    /// Opens the copy. A new one needs a node that answers, for the genesis.
    pub async fn open(
        settings: &Settings,
        options: Options,
        console: &'a dyn Console,
    ) -> Result<Monitor<'a>, Failure> {
        // Replicas have no blocks. A stale certificate is an event for the monitor, and not an error. Without a
        // limit on the age, all reads are local.
        let settings = &Settings {
            max_age: None,
            ..settings.without_replicas()
        };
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
        if let Some(name) = copy.with(crate::copy::other_name_of_appeals).await? {
            console.note(&format!(
                "warning: {} has your own table or view appeals, so the monitor keeps its appeals in {name}",
                path.display()
            ));
        }
        let mut tip = copy.tip().await?;
        if !options.replays && tip.replay_stopped.is_none() {
            if tip.height() > 0 {
                return Err(Failure::usage(format!(
                    "{} is replayed, and would lose its state. To follow without a replay, start a new copy in \
                     another file",
                    path.display()
                )));
            }
            copy.stop_replay("the copy was begun without a replay")
                .await?;
            tip = copy.tip().await?;
        }
        let outputs = options.config.outputs.clone();
        copy.with(move |db| outbox::prepare(db, &outputs)).await?;
        let conditions = copy.with(outbox::conditions).await?;
        let is_operator = settings.nodes.iter().any(|node| node.starts_with("unix:"));
        let tolerated = Tolerated {
            withheld: settings.tls.identity.is_none() && !is_operator && options.bodies.is_none(),
            erased: options.bodies.is_none(),
        };
        let context = Context {
            gaps: RefCell::new(copy.with(gaps::all).await?),
            public_check: RefCell::new(copy.with(public_check::progress).await?),
            replays: options.replays,
            longest_wait: settings.timeout.saturating_mul(TIMEOUTS_PER_STEP),
            appending: Mutex::new(()),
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
            awaited: RefCell::default(),
            trouble: RefCell::default(),
            invalid: RefCell::default(),
            conditions: RefCell::new(conditions.into_iter().collect()),
            flapping: RefCell::default(),
            waiting_outputs: RefCell::default(),
            polled: Notify::new(),
            recorded: Notify::new(),
        };
        resume::check_earlier_state(&context).await?;
        Ok(Monitor {
            context,
            needs_all_members: options.needs_all_members,
        })
    }

    /// What the copy contains now.
    pub fn summary(&self) -> Summary {
        let (context, tip) = (&self.context, self.context.tip.borrow());
        let agreeing = coverage::agreeing(context).into_iter();
        Summary {
            height: tip.height(),
            tree_size: tip.cursor.header().tree_size,
            replayed_height: tip.replayed_height,
            replayed_blocks: context.replayed_blocks(),
            public_check_stopped: context.public_check.borrow().stopped.clone(),
            replay_stopped: tip.replay_stopped.clone(),
            gaps: context.gaps.borrow().clone(),
            latest_as_of_ms: context.verified_ms.get(),
            agreeing_nodes: agreeing.map(|peer| peer.address.clone()).collect(),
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
            follow::keep_syncing(context).boxed_local(),
            follow::keep_resuming(context).boxed_local(),
            follow::keep_checking_unreplayed(context).boxed_local(),
            follow::keep_checking_appeals(context).boxed_local(),
            follow::keep_drawing(context).boxed_local(),
            follow::keep_purging(context).boxed_local(),
        ];
        let (peers, outputs) = (context.peers.iter(), context.config.outputs.iter());
        tasks.extend(peers.map(|peer| follow::keep_polling(context, peer).boxed_local()));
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
            // A node that has not answered costs its timeout only once.
            let answering = context
                .peers
                .iter()
                .filter(|it| it.failure.borrow().is_none());
            join_all(answering.map(Peer::poll)).await;
            while sync::round(context, false).await? {}
            Ok::<_, Failure>(())
        };
        catch_up().await?;
        let reach = async |height| {
            if context.height() < height {
                catch_up().await?;
            }
            Ok(context.height() >= height)
        };
        let deliver_all = || {
            let outputs = context.config.outputs.iter();
            try_join_all(outputs.map(|it| deliver::deliver(context, it)))
        };
        let unresumed = if resume::is_needed(context).await? {
            // The transfer can be long. An output that fails is tried again below.
            deliver_all().await?;
            resume::resume(context, &reach).await?
        } else {
            None
        };
        let undrawn = draws::check_all(context, &reach).await?;
        unreplayed::check(context).await?;
        overdue::check(context).await?;
        let unpurged = purge(context).await?;
        let views: Vec<_> = context.peers.iter().filter_map(Peer::view).collect();
        try_join_all(views.iter().map(|it| compare::equivocations(context, it))).await?;
        Health::new(true).check(context).await?;
        let undelivered = deliver_all().await?;

        let unanswered = match (&views[..], context.peers.first()) {
            ([], Some(peer)) => peer.failure.take().map(|it| it.during("no node responds")),
            _ => None,
        };
        let is_behind = views.iter().any(|view| view.height() > context.height());
        let failure = misbehaviour(context).await?.or(unanswered);
        let failure = failure
            .or(context.trouble.take().filter(|_| is_behind))
            .or(undrawn)
            .or(self.unchecked(unresumed));
        let uncompared = coverage::shortfall(context).filter(|_| self.needs_all_members);
        Ok(failure
            .or(undelivered.into_iter().flatten().next())
            .or(unpurged)
            .or(uncompared)
            .map_or(Ok(()), Err))
    }

    /// What a single run has not checked, although it was asked to. The public listener allows no replay.
    fn unchecked(&self, unresumed: Option<Failure>) -> Option<Failure> {
        let context = &self.context;
        if !context.raised(EventType::NoRecentCertificate).is_empty() {
            return Some(Failure::failed(
                "no node has a recent certificate, so it is unknown what has happened since; check this machine's \
                 clock, then contact the members",
            ));
        }
        let why = unresumed.filter(|_| !context.may_be_public())?;
        Some(Failure::failed(format!(
            "the rules are not checked after block {}, because a body is missing, and no node has sent its \
             state: {why}. Try again, or accept that with --no-replay",
            context.tip.borrow().replayed_height
        )))
    }
}

/// Removes erased bodies from the copy's files. Returns a failure if some may be left.
async fn purge(context: &Context<'_>) -> Result<Option<Failure>, Failure> {
    let vacuumed = context.copy.with(erased::vacuum).await;
    let is_replaced = context.copy.with(erased::replace_pages).await?;
    let why = match vacuumed {
        Err(failure) => failure.to_string(),
        Ok(_) if is_replaced => return Ok(None),
        Ok(_) => "another process has a query open".to_owned(),
    };
    let message = format!(
        "erased bodies may still be in the copy's files: {why}. Fix the cause, and run the monitor again"
    );
    Ok(Some(Failure::failed(message).because(Cause::Incomplete)))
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
                Fork | HistoryLost | Rollback => Failure::fork(event.message),
                _ => Failure::invalid_proof(event.message),
            }));
        }
    }
    Ok(context.invalid.take())
}
