//! What the monitor's tasks share. They are futures of one task, so only what spans an `await` needs a lock.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use cairn_audit::Bodies;
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::progress::Progress;
use cairn_client::system::now_ms;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use serde_json::{Value, json};
use tokio::sync::{Mutex, Notify};

use crate::config::Config;
use crate::copy::gaps::Gap;
use crate::copy::read::{self, Tip};
use crate::copy::{LedgerCopy, outbox, public_check};
use crate::event::{Event, EventType};
use crate::feed::Tolerated;
use crate::flapping::Flapping;
use crate::peer::Peer;
use crate::worker::Worker;

/// Shows what the monitor does. The progress counts entries.
pub trait Console: Progress {
    /// Returns the function that shows events. They count as delivered when it returns. It runs on a thread of
    /// its own, so it may wait for a reader.
    fn printer(&self) -> Box<dyn Fn(&Event) + Send>;
}

pub(crate) struct Context<'a> {
    pub copy: LedgerCopy,
    pub verifier: Worker<()>,
    pub config: Arc<Config>,
    pub console: &'a dyn Console,
    pub peers: Vec<Peer>,
    pub bodies: Bodies,
    /// What the caller's settings tolerate.
    pub tolerated: Tolerated,
    /// Whether the caller wants a replay.
    pub replays: bool,
    /// The longest wait for one step of a node's turn, if no other node can take over.
    pub longest_wait: Duration,
    pub tip: RefCell<Tip>,
    /// Held by the task that changes the copy's last block, or the state after it.
    pub appending: Mutex<()>,
    pub public_check: RefCell<public_check::Progress>,
    /// The blocks that the replay has skipped.
    pub gaps: RefCell<Vec<Gap>>,
    /// When the copy last grew, or else when the monitor started.
    pub grew_at: Cell<Instant>,
    /// Until when the copy is known to have had everything.
    pub verified_ms: Cell<u64>,
    /// The highest certificate that a node has shown since the start.
    pub highest: RefCell<Option<CertifiedCheckpoint>>,
    /// Whether the copy has reached the nodes' newest block since the start.
    pub has_caught_up: Cell<bool>,
    /// The node whose turn it is to send blocks.
    pub awaited: RefCell<Option<String>>,
    /// Why the copy last failed to grow.
    pub trouble: RefCell<Option<Failure>>,
    /// The first false answer since the start.
    pub invalid: RefCell<Option<Failure>>,
    /// The names of the conditions that were reported and have not ended.
    pub conditions: RefCell<BTreeSet<String>>,
    pub flapping: RefCell<Flapping>,
    /// By name, the outputs that have not taken their next event: since when, and why.
    pub waiting_outputs: RefCell<BTreeMap<String, (Instant, String)>>,
    /// A node has shown a certificate.
    pub polled: Notify,
    /// The copy may have new events.
    pub recorded: Notify,
}

impl Context<'_> {
    pub(crate) fn height(&self) -> u64 {
        self.tip.borrow().height()
    }

    /// How many blocks after the genesis were replayed.
    pub(crate) fn replayed_blocks(&self) -> u64 {
        let gaps = self.gaps.borrow();
        let skipped = gaps.iter().map(|it| it.last_height + 1 - it.first_height);
        let replayed_height = self.tip.borrow().replayed_height;
        replayed_height.saturating_sub(skipped.sum())
    }

    /// Whether nothing shows that the nodes serve restricted bodies to this monitor.
    pub(crate) fn may_be_public(&self) -> bool {
        self.tolerated.withheld && !self.tip.borrow().has_restricted
    }

    /// Whether the copy has this block.
    pub(crate) async fn has_block(
        &self,
        checkpoint: &CertifiedCheckpoint,
    ) -> Result<bool, Failure> {
        let height = checkpoint.header().height;
        if height > self.height() {
            return Ok(false);
        }
        let (_, ours) = self.copy.with(move |db| read::header(db, height)).await?;
        Ok(ours == checkpoint.header_hash())
    }

    pub(crate) fn event(
        &self,
        event_type: EventType,
        about: &str,
        message: String,
        details: Value,
    ) -> Event {
        Event::new(&self.copy.chain.id, event_type, about, message, details)
    }

    /// Reports an event, unless one with its id was reported before.
    pub(crate) async fn report(&self, event: Event) -> Result<(), Failure> {
        self.copy.with(move |db| outbox::add(db, &event)).await?;
        self.recorded.notify_waiters();
        Ok(())
    }

    pub(crate) fn is_raised(&self, event_type: EventType, about: &str) -> bool {
        self.conditions
            .borrow()
            .contains(&condition(event_type, about))
    }

    /// What the conditions of this type that have not ended are about.
    pub(crate) fn raised(&self, event_type: EventType) -> Vec<String> {
        let (all, prefix) = (self.conditions.borrow(), condition(event_type, ""));
        let about = all.iter().filter_map(|name| name.strip_prefix(&prefix));
        about.map(str::to_owned).collect()
    }

    /// Reports a condition once, until it is resolved. It can then begin again, with another id.
    pub(crate) async fn raise(
        &self,
        (event_type, about): (EventType, &str),
        height: Option<u64>,
        message: String,
        details: Value,
    ) -> Result<(), Failure> {
        let name = condition(event_type, about);
        let begins = self.conditions.borrow_mut().insert(name.clone());
        self.flapping
            .borrow_mut()
            .seen(&name, begins, Instant::now());
        if begins {
            let mut event = self.event(
                event_type,
                &format!("{about}:{}", now_ms()),
                message,
                details,
            );
            event.height = height;
            self.copy
                .with(move |db| outbox::raise(db, &name, &event))
                .await?;
            self.recorded.notify_waiters();
        }
        Ok(())
    }

    /// Reports the end of a condition, if it was raised, and is not flapping.
    pub(crate) async fn resolve(
        &self,
        (event_type, about): (EventType, &str),
        message: impl Into<String>,
    ) -> Result<(), Failure> {
        let name = condition(event_type, about);
        let may_end = self.flapping.borrow().may_end(&name, Instant::now());
        if may_end && self.conditions.borrow_mut().remove(&name) {
            let (chain_id, message) = (self.copy.chain.id, message.into());
            let resolved = self
                .copy
                .with(move |db| outbox::resolve(db, &chain_id, &name, message));
            resolved.await?;
            self.recorded.notify_waiters();
        }
        Ok(())
    }

    /// Reports that a node sent `what`, such as blocks, that do not verify.
    pub(crate) async fn invalid_answer(
        &self,
        peer: &Peer,
        what: &str,
        why: &Failure,
    ) -> Result<(), Failure> {
        self.invalid_answer_of(&peer.address, what, why).await
    }

    /// Like [`Context::invalid_answer`], for a node that may no longer be asked.
    pub(crate) async fn invalid_answer_of(
        &self,
        node: &str,
        what: &str,
        why: &Failure,
    ) -> Result<(), Failure> {
        let failure = why.clone().into_kind(FailureKind::InvalidProof);
        let failure = failure.during(&format!("{node} sent {what} that do not verify"));
        let message = failure.to_string();
        self.invalid.borrow_mut().get_or_insert(failure);
        let (about, details) = (
            format!("{node}:{what}"),
            json!({ "node": node, "error": why.to_string() }),
        );
        self.raise((EventType::InvalidAnswer, &about), None, message, details)
            .await
    }

    /// Ends what [`Context::invalid_answer`] reported.
    pub(crate) async fn valid_answer(&self, peer: &Peer, what: &str) -> Result<(), Failure> {
        let node = &peer.address;
        let about = format!("{node}:{what}");
        let message = format!("{node} sends valid {what} again");
        self.resolve((EventType::InvalidAnswer, &about), message)
            .await
    }
}

fn condition(event_type: EventType, about: &str) -> String {
    format!("{}:{about}", event_type.name())
}
