//! Deliveries from a real copy to imitated robots, by a clock that jumps over each pause.

#![allow(clippy::unwrap_used)]

mod pacing;
mod refusals;
mod robot;
mod secrets;

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Mutex;

use cairn_client::progress::Progress;
use cairn_client::settings::Settings;
use cairn_ledger::chain::Chain;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use tempfile::TempDir;
use tokio::time::Instant;

use super::{deliver, keep_delivering};
use crate::copy::{LedgerCopy, outbox};
use crate::{Config, Console, Event, EventType, Monitor, Options};

const START_MS: u64 = 1_800_000_000_000;

thread_local! {
    static START: Instant = Instant::now();
}

/// The wall clock of these tests, which moves with tokio's.
pub(super) fn now_ms() -> u64 {
    START_MS + START.with(Instant::elapsed).as_millis() as u64
}

/// An auditor's folder with a copy, and what the monitor has noted.
struct Auditor {
    folder: TempDir,
    chain: Chain,
    notes: Mutex<String>,
}

impl Progress for Auditor {
    fn at(&self, _: u64, _: u64) {}

    fn note(&self, text: &str) {
        *self.notes.lock().unwrap() += text;
    }
}

impl Console for Auditor {
    fn printer(&self) -> Box<dyn Fn(&Event) + Send> {
        Box::new(|_| {})
    }
}

impl Auditor {
    fn new() -> Auditor {
        let auditor = Auditor {
            folder: tempfile::tempdir().unwrap(),
            chain: chain(),
            notes: Mutex::default(),
        };
        LedgerCopy::create(&auditor.folder.path().join("copy"), &auditor.chain).unwrap();
        auditor
    }

    fn write(&self, name: &str, text: &str) -> PathBuf {
        let path = self.folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    }

    fn read_settings(&self, text: &str) -> Result<Config, String> {
        let path = self.write("monitor.toml", text);
        Config::read(Some(&path)).map_err(|failure| failure.to_string())
    }

    /// Starts a monitor that asks no node.
    async fn start(&self, settings: &str) -> Monitor<'_> {
        let config = self.read_settings(settings).unwrap();
        let options = Options::new(self.folder.path().join("copy"), config);
        let nodes = Settings::new(self.chain.id, [""; 0]);
        Monitor::open(&nodes, options, self).await.unwrap()
    }
}

impl Monitor<'_> {
    /// Records events. Returns their ids.
    async fn record(&self, kind: EventType, abouts: &[String], message: &str) -> Vec<String> {
        let context = self.context();
        let event = |about: &String| context.event(kind, about, message.to_owned(), 1.into());
        let events: Vec<Event> = abouts.iter().map(event).collect();
        let ids = events.iter().map(|it| it.id.clone()).collect();
        let added = context.copy.with(move |db| {
            let transaction = db.unchecked_transaction()?;
            events.iter().try_for_each(|it| outbox::add(db, it))?;
            Ok(transaction.commit()?)
        });
        added.await.unwrap();
        context.recorded.notify_waiters();
        ids
    }

    async fn orders(&self, numbers: RangeInclusive<u32>, basis: &str) -> Vec<String> {
        let abouts: Vec<String> = numbers.map(|it| format!("{it:064}")).collect();
        let message =
            format!("Office ordered 1,317 codes in suzhou to be red; legal basis: {basis}");
        self.record(EventType::Order, &abouts, &message).await
    }

    async fn fork(&self, about: &str) -> Vec<String> {
        let abouts = [about.to_owned()];
        self.record(EventType::Fork, &abouts, "two histories").await
    }

    /// Delivers to the first output after the console, as `--once` does.
    async fn deliver_once(&self) -> Result<(), String> {
        let context = self.context();
        let failure = deliver(context, &context.config.outputs[1]).await.unwrap();
        failure.map_or(Ok(()), |failure| Err(failure.to_string()))
    }

    /// Delivers as a service does, and stops as at a signal when `end` returns.
    async fn deliver_until(&self, end: impl Future<Output = ()>) {
        let context = self.context();
        tokio::select! {
            biased;
            () = end => {}
            ended = keep_delivering(context, &context.config.outputs[1]) => panic!("{ended:?}"),
        }
    }

    /// What the metrics say of the first output after the console.
    async fn undelivered(&self) -> u64 {
        let context = self.context();
        let counts = context.copy.with(|db| outbox::counts(db, 0)).await.unwrap();
        counts.last - counts.delivered[&context.config.outputs[1].name]
    }
}

/// A ledger of one member, whose key is the first example of RFC 8032.
fn chain() -> Chain {
    let key = hex::decode("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a");
    let member = v1::Member {
        raft_id: 1,
        institution: "Notary".to_owned(),
        role: v1::Role::Notary.into(),
        cosign_key: key.unwrap().into(),
        peer_id: vec![1; 38].into(),
        ..Default::default()
    };
    let genesis = v1::Genesis {
        name: "test".to_owned(),
        created_at_ms: START_MS,
        rules_version: 1,
        members: Some(v1::MemberSet {
            epoch: 0,
            members: vec![member],
            policy: Some(v1::QuorumPolicy {
                threshold: 1,
                min_roles: 1,
                detect_only: true,
            }),
        }),
        limits: Some(v1::Limits {
            max_entry_bytes: 1 << 16,
            max_block_entries: 1,
            max_block_bytes: 1 << 16,
            max_entry_lifetime_ms: 1,
            checkpoint_every_blocks: 1,
            checkpoint_every_ms: 1,
        }),
        ..Default::default()
    };
    Chain::from_bytes(&canonical::encode(&genesis)).unwrap()
}
