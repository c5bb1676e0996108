//! Two writers of one register, with retries, outages, erasures and changes of keys. What each call reports is compared
//! with the versions that the ledger has.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_client::failure::Failure;
use cairn_client::kv::{Basis, Call, CallOptions, Outcome, Row, Write};
use cairn_client::session;
use cairn_client::settings::Settings;
use cairn_ledger::apps::kv::decide::Action;
use cairn_ledger::apps::kv::recorded;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use proptest::prelude::*;
use tonic::Status;

use super::*;
use crate::fake::genesis::OFFICES;
use crate::fake::node::Rpc;

const VALUES: [&str; 3] = ["valid", "suspended", "revoked"];

#[derive(Debug, Clone, Copy)]
struct Wanted {
    value: &'static str,
    is_public: bool,
    knows: Knows,
}

/// How a writer uses what it has last written.
#[derive(Debug, Clone, Copy)]
enum Knows {
    Nothing,
    /// The value is a row of a file that has no basis.
    Unstated,
    IfVersion,
    Listed,
    Previous,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Fault {
    None,
    /// The node answers so many calls with the state from before the last change.
    Replay(usize),
    /// The other writer's value is recorded just before this call's.
    Race(&'static str),
    /// Nothing is certified. What the node is sent is recorded when the outage ends.
    Outage,
}

#[derive(Debug, Clone, Copy)]
enum Step {
    Put(usize, Wanted, Fault),
    /// A writer repeats its last call.
    Retry(usize, Fault),
    Erase,
    Rekey,
}

fn step() -> impl Strategy<Value = Step> {
    let value = || prop::sample::select(&VALUES[..]);
    let knows = [
        Knows::Nothing,
        Knows::Nothing,
        Knows::Unstated,
        Knows::IfVersion,
        Knows::Listed,
        Knows::Previous,
    ];
    let wanted = (value(), any::<bool>(), prop::sample::select(knows.to_vec()));
    let wanted = wanted.prop_map(|(value, is_public, knows)| Wanted {
        value,
        is_public,
        knows,
    });
    let fault = || {
        prop_oneof![
            4 => Just(Fault::None),
            2 => (1..9_usize).prop_map(Fault::Replay),
            2 => value().prop_map(Fault::Race),
            1 => Just(Fault::Outage),
        ]
    };
    prop_oneof![
        6 => (0..2_usize, wanted, fault()).prop_map(|(writer, wanted, fault)| Step::Put(writer, wanted, fault)),
        4 => (0..2_usize, fault()).prop_map(|(writer, fault)| Step::Retry(writer, fault)),
        2 => Just(Step::Erase),
        1 => Just(Step::Rekey),
    ]
}

/// A version that the ledger has recorded.
#[derive(Debug, Clone)]
struct Real {
    value: bytes::Bytes,
    is_public: bool,
    is_erased: bool,
    entry_id: hash::Hash,
    key: bytes::Bytes,
}

/// What the node does wrong.
#[derive(Default)]
struct Faults {
    replay: Option<(Ledger, usize)>,
    race: Option<v1::SignedEntry>,
    /// In an outage: the entries that wait.
    pending: Option<Vec<v1::SignedEntry>>,
}

struct World {
    node: Node,
    faults: Arc<Mutex<Faults>>,
    key: u8,
    history: Vec<Real>,
    /// The log's size when the history was read.
    size: u64,
    /// The ledger before its latest version.
    before: Ledger,
    /// By writer: its last call, and the version and value that it has last been told of.
    calls: [Option<Write>; 2],
    known: [(u64, Option<bytes::Bytes>); 2],
}

/// Has the node answer requests of this type from a replayed state.
fn replays<R: Rpc>(node: &Node, faults: &Arc<Mutex<Faults>>) {
    let faults = faults.clone();
    node.hook(move |backend, request: R| {
        let mut faults = faults.lock().unwrap();
        if let Some((old, left @ 1..)) = &mut faults.replay {
            *left -= 1;
            std::mem::swap(old, &mut backend.ledger);
            let answer = request.answer(backend);
            std::mem::swap(old, &mut backend.ledger);
            return answer;
        }
        if faults.pending.is_none() {
            backend.ledger.renew();
        }
        request.answer(backend)
    });
}

/// Has the node hold back submissions of this type, or record the other writer's first.
fn delays<R: Rpc>(node: &Node, faults: &Arc<Mutex<Faults>>, entry: fn(&R) -> &[u8]) {
    let faults = faults.clone();
    node.hook(move |backend, request: R| {
        let mut faults = faults.lock().unwrap();
        if let Some(pending) = &mut faults.pending {
            pending.push(canonical::decode(entry(&request)).unwrap());
            return Err(Status::unavailable("no quorum"));
        }
        backend
            .ledger
            .block_at(now_ms(), Vec::from_iter(faults.race.take()));
        request.answer(backend)
    });
}

impl World {
    fn new() -> World {
        let (before, faults) = (Ledger::current(), Arc::default());
        let node = Node::start(&before);
        replays::<v1::GetCheckpointRequest>(&node, &faults);
        replays::<v1::BatchGetValuesRequest>(&node, &faults);
        replays::<v1::GetMapProofRequest>(&node, &faults);
        delays(&node, &faults, |request: &v1::SubmitEntryRequest| {
            &request.entry
        });
        delays(&node, &faults, |request: &v1::SubmitEntriesRequest| {
            &request.entry
        });
        World {
            node,
            faults,
            key: HEALTH,
            history: Vec::new(),
            size: 0,
            before,
            calls: Default::default(),
            known: Default::default(),
        }
    }

    fn take(&mut self, step: Step) {
        let (ledger, length) = (self.node.ledger(), self.history.len());
        match step {
            Step::Put(writer, wanted, fault) => {
                self.calls[writer] = Some(self.write(writer, wanted));
                self.call(writer, fault);
            }
            Step::Retry(writer, fault) => self.call(writer, fault),
            Step::Erase => self.erase(),
            Step::Rekey => self.rekey(),
        }
        if self.history.len() > length {
            self.before = ledger;
        }
    }

    fn write(&self, writer: usize, wanted: Wanted) -> Write {
        let (version, value) = self.known[writer].clone();
        Write {
            put: Put {
                name: NAME.to_owned(),
                value: wanted.value.into(),
                is_public: wanted.is_public,
                if_version: matches!(wanted.knows, Knows::IfVersion).then_some(version),
            },
            basis: match wanted.knows {
                Knows::Listed => Basis::Listed(version),
                Knows::Previous => Basis::Previous(value),
                Knows::Unstated => Basis::Unstated,
                _ => Basis::Any,
            },
            action: Action::Put,
        }
    }

    fn erase(&mut self) {
        let latest = self.history.last_mut();
        let Some(latest) = latest.filter(|latest| !latest.is_public && !latest.is_erased) else {
            return;
        };
        latest.is_erased = true;
        let erasure = v1::BodyErasure {
            legal_basis: "article 47".to_owned(),
            entry_ids: latest.entry_id.to_bytes(),
            ..Default::default()
        };
        (self.node)
            .change(|ledger| ledger.submit(EntryKind::BodyErasure, &GRANTERS, &[], &erasure));
    }

    fn rekey(&mut self) {
        self.key = self.key.max(200) + 1;
        let rekey = v1::AuthorRekey {
            author: public(HEALTH),
            public_key: public(self.key),
        };
        (self.node).change(|ledger| {
            ledger.submit(EntryKind::AuthorRekey, &OFFICES, &rekey.author, &rekey)
        });
        // An older state would only refuse the new key.
        self.before = self.node.ledger();
    }

    /// Adds the versions that were recorded since, as an auditor reads them.
    fn read_history(&mut self) {
        let ledger = self.node.ledger();
        for leaf in self.size..ledger.header().tree_size {
            let entry = records::read_entry(&ledger.state, leaf, Bodies::All).unwrap();
            let entry = entry.unwrap().entry.unwrap();
            let envelope: v1::Envelope = canonical::decode(&entry.envelope).unwrap();
            for write in recorded::writes(&envelope, &entry.body, &entry.values).unwrap() {
                self.history.push(Real {
                    value: write.content.unwrap().value,
                    is_public: write.is_public,
                    is_erased: false,
                    entry_id: hash::plain(&entry.envelope),
                    key: envelope.author.clone(),
                });
            }
        }
        self.size = ledger.header().tree_size;
    }

    /// The other writer's entry for the next version.
    fn rival(&self, value: &'static str) -> v1::SignedEntry {
        let put = Put {
            name: NAME.to_owned(),
            value: value.into(),
            is_public: true,
            if_version: None,
        };
        let (ledger, version) = (self.node.ledger(), self.history.len() as u64 + 1);
        let draft = put.draft(&ledger.chain.id, &public(HEALTH), &key(self.key), version);
        let mut draft = draft.unwrap();
        draft.not_after_ms = now_ms() + 60_000;
        ledger.sign(draft, &[self.key])
    }

    fn call(&mut self, writer: usize, fault: Fault) {
        let Some(write) = self.calls[writer].clone() else {
            return;
        };
        // The fake's blocks may be some milliseconds ahead, and a replayed certificate has to be from the past.
        let ahead_ms = (self.node.ledger().certified_ms() + 3).saturating_sub(now_ms());
        std::thread::sleep(Duration::from_millis(ahead_ms + 2));
        let mut settings = Settings::new(self.before.chain.id, [&self.node.url]);
        let (mut faults, mut rival) = (Faults::default(), None);
        match fault {
            Fault::None => {}
            Fault::Replay(calls) => faults.replay = Some((self.before.clone(), calls)),
            Fault::Race(value) => {
                faults.race = Some(self.rival(value));
                rival = faults
                    .race
                    .as_ref()
                    .map(|entry| hash::plain(&entry.envelope));
            }
            Fault::Outage => {
                faults.pending = Some(Vec::new());
                settings.timeout = Duration::from_millis(150);
            }
        }
        *self.faults.lock().unwrap() = faults;
        let (writes, signer) = ([write], key(self.key));
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build();
        let result = runtime.unwrap().block_on(async {
            let session = session::connect(&settings).await?;
            let call = Call::new(&session, &signer);
            let report = call.run(&writes, CallOptions::default()).await?;
            Ok::<_, Failure>(report.rows)
        });
        let ([write], before) = (writes, self.history.len());
        let pending = std::mem::take(&mut *self.faults.lock().unwrap()).pending;
        if pending.is_none() {
            self.read_history();
        }
        match result {
            Ok(rows) => {
                let own = self.history[before..].iter();
                let own = own.filter(|real| Some(real.entry_id) != rival).count();
                assert_eq!(own, usize::from(rows[0].decision.outcome.is_written()));
                self.check(&write, &rows[0], before, fault);
                if let Some(written) = &rows[0].written {
                    self.known[writer] = (written.version, Some(write.put.value.clone()));
                }
            }
            Err(failure) => assert!(
                fault == Fault::Outage && failure.is_retryable(),
                "{failure}"
            ),
        }
        // The outcome was unknown, so the write may still land.
        let landing = Vec::from_iter(pending.into_iter().flatten().take(1));
        self.node
            .change(|ledger| ledger.block_at(now_ms(), landing));
        self.read_history();
        for at in before..self.history.len() {
            if Some(self.history[at].entry_id) != rival {
                self.check_harmless(&write, at);
            }
        }
    }

    /// Checks what a call has reported. The name had `before` versions when it began.
    fn check(&self, write: &Write, row: &Row, before: usize, fault: Fault) {
        let (put, outcome, history) = (&write.put, row.decision.outcome, &self.history);
        let has_value = |real: &Real| real.value == put.value && real.is_public == put.is_public;
        let named = row.written.as_ref().map(|written| {
            let real = &history[written.version as usize - 1];
            assert_eq!(
                (real.entry_id, written.is_new),
                (written.entry_id, outcome.is_written())
            );
            (written.version as usize, real)
        });
        let latest = history.last();
        match (outcome, named) {
            (Outcome::New | Outcome::Changed, Some((version, real))) => {
                assert!(has_value(real) && version == history.len() && version > before);
                assert_eq!(outcome == Outcome::New, version == 1);
            }
            (Outcome::Unchanged, Some((version, real))) => {
                assert!(has_value(real) && version == history.len() && !real.is_erased);
                assert!(
                    put.if_version
                        .is_none_or(|expected| expected == version as u64)
                );
            }
            (Outcome::Erased, Some((version, real))) => {
                assert!(real.is_erased && version == history.len());
                assert!(real.value == put.value || real.key != public(self.key));
            }
            (Outcome::Superseded, Some((version, real))) => {
                assert!(has_value(real) && version < history.len());
                assert_eq!(put.if_version, None);
            }
            (Outcome::Superseded | Outcome::Skipped, None) => {
                assert_eq!(write.basis, Basis::Previous(Some(put.value.clone())));
                let latest = latest.unwrap();
                let is_unreadable = !latest.is_public && latest.key != public(self.key);
                assert_eq!(outcome == Outcome::Skipped, is_unreadable);
                assert!(is_unreadable || !has_value(latest));
            }
            (Outcome::Restricted, None) => {
                assert!(put.is_public && history.iter().any(|real| !real.is_public));
            }
            (Outcome::Conflicting, None) if fault != Fault::None => {}
            (Outcome::Conflicting, None) => {
                let expected = write.expected_version();
                let is_unknown_and_erased =
                    latest.is_some_and(|latest| latest.is_erased && latest.key != public(self.key));
                assert!(expected.is_some() || write.basis != Basis::Any || is_unknown_and_erased);
                assert_ne!(expected, Some(history.len() as u64));
            }
            other => panic!("{other:?}"),
        }
    }

    /// Checks that this version, which `write` has recorded, undid nothing that its writer did not know.
    fn check_harmless(&self, write: &Write, at: usize) {
        let (put, replaced) = (
            &write.put,
            at.checked_sub(1).map(|before| &self.history[before]),
        );
        if let Some(expected) = write.expected_version() {
            assert_eq!(expected, at as u64);
        }
        let Some(replaced) = replaced.filter(|_| put.if_version.is_none()) else {
            return;
        };
        if let Basis::Previous(previous) = &write.basis {
            assert!(previous.as_ref() == Some(&replaced.value) && replaced.value != put.value);
        }
        assert_ne!(write.basis, Basis::Unstated);
        assert!(
            replaced.is_public || !put.is_public,
            "a public value followed a restricted one"
        );
        if replaced.value == put.value {
            assert!(!replaced.is_erased, "an erased value came back");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, max_shrink_iters: 100, ..ProptestConfig::default() })]

    #[test]
    fn each_call_reports_what_the_register_really_has(steps in prop::collection::vec(step(), 14)) {
        let mut world = World::new();
        steps.into_iter().for_each(|step| world.take(step));
    }
}
