//! A gate that runs for weeks, and its files: the trust file, the policy, and the scanned changes of members.
//!
//! Every file is a `Watched` one, so the gate decides as one that was started just now would. A file
//! that cannot be used closes no running gate: it goes on with what it had, and warns.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::file::{self, FileKind, Locked};
use cairn_client::text::timestamp;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::health_codes::pass::change;
use cairn_ledger::verify::health_codes::pass::gate::{Conflict, Gate, GatePolicy, Scan, Verdict};
use cairn_ledger::verify::health_codes::trust::Trust;
use serde::Serialize;

use super::{gate_policy, trust};

/// A file that may be replaced at any time. It is read by its name, and compared by its content:
/// links may be swapped, and copies keep their time.
#[derive(Debug)]
struct Watched {
    path: PathBuf,
    /// None if it could not be read.
    content: Option<Vec<u8>>,
}

impl Watched {
    /// Call it before the file is read for use, so that no change goes unnoticed.
    fn new(path: &Path) -> Watched {
        let mut watched = Watched {
            path: path.to_owned(),
            content: None,
        };
        watched.has_changed();
        watched
    }

    fn has_changed(&mut self) -> bool {
        // A pipe can be read only once.
        let read = self
            .path
            .is_file()
            .then(|| FileKind::Proof.read(&self.path));
        let content = read.and_then(Result::ok);
        std::mem::replace(&mut self.content, content) != self.content
    }

    fn text(&self) -> String {
        String::from_utf8_lossy(self.content.as_deref().unwrap_or_default()).into_owned()
    }
}

/// What a [`Warning`] is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Concern {
    /// Members have certified a scanned change, and something that contradicts it.
    Conflict,
    /// Members have certified a history that contradicts a trust file.
    Rollback,
    /// The trust file ends within days, or has ended.
    TrustEnds,
    /// The trust file was replaced by one that cannot be used.
    TrustNotUsed,
    /// The same for the policy.
    PolicyNotUsed,
    /// Scanned changes will be lost when the gate ends.
    NotStored,
    /// The nodes gave no newer trust file.
    NotRenewed,
}

/// Something that whoever looks after the gate has to know.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Warning {
    /// For programs.
    pub reason: Concern,
    /// For people.
    pub message: String,
}

impl Warning {
    /// The alarm of the trust file `path`, which lasts until somebody takes the evidence away.
    pub fn of_rollback(path: &Path) -> Option<Warning> {
        let evidence = trust::evidence_path(path);
        evidence.exists().then(|| Warning {
            reason: Concern::Rollback,
            message: format!(
                "a rollback or a fork: the members have certified another history, so passes may show a false \
                 status. The gate stays open. Give {} to the institutions, and then move it elsewhere",
                evidence.display()
            ),
        })
    }

    /// The word that stands before the message.
    pub fn level(&self) -> &'static str {
        match self.reason {
            Concern::Conflict | Concern::Rollback => "alarm",
            _ => "warning",
        }
    }
}

/// A gate with its files.
#[derive(Debug)]
pub struct RunningGate {
    gate: Gate,
    pinned: Option<Hash>,
    trust: Watched,
    policy: Option<Watched>,
    scanned: Watched,
    /// Each stays until its cause is gone.
    problems: BTreeMap<Concern, String>,
}

impl RunningGate {
    /// A gate with the default policy. Its trust file must belong to the ledger `pinned`, if there is one.
    pub fn open(path: &Path, pinned: Option<Hash>) -> Result<RunningGate, Failure> {
        let trust = Watched::new(path);
        let mut gate = Gate::new(trust::read(path, pinned.as_ref())?, GatePolicy::default());
        let scanned = Watched::new(&path.with_added_extension("scanned"));
        gate.restore(&scanned.text());
        Ok(RunningGate {
            gate,
            pinned,
            trust,
            policy: None,
            scanned,
            problems: BTreeMap::new(),
        })
    }

    /// Follows the policy in this file.
    pub fn use_policy(&mut self, path: &Path) -> Result<(), Failure> {
        self.policy = Some(Watched::new(path));
        self.gate.set_policy(gate_policy::read(path)?);
        Ok(())
    }

    /// The gate, as of the last [`RunningGate::refresh`].
    pub fn gate(&self) -> &Gate {
        &self.gate
    }

    /// Takes over the files that have changed.
    pub fn refresh(&mut self) {
        let mut is_renewed = false;
        if self.trust.has_changed() {
            let read = trust::read(&self.trust.path, self.pinned.as_ref());
            if let Some(trust) = self.usable(Concern::TrustNotUsed, read) {
                self.renew(trust);
                is_renewed = true;
            }
        }
        if let Some(policy) = &mut self.policy
            && policy.has_changed()
        {
            let read = gate_policy::read(&policy.path);
            if let Some(policy) = self.usable(Concern::PolicyNotUsed, read) {
                self.gate.set_policy(policy);
            }
        }
        // Another gate with this file may have had the new trust file first.
        if self.scanned.has_changed() || (is_renewed && self.scanned.content.is_some()) {
            self.gate.restore(&self.scanned.text());
        }
    }

    fn renew(&mut self, trust: Trust) {
        let refuted = self.gate.renew(trust);
        self.note(Concern::Conflict, refuted.first().map(|it| self.alarm(it)));
        self.note(Concern::NotRenewed, None);
    }

    fn usable<T>(&mut self, concern: Concern, read: Result<T, Failure>) -> Option<T> {
        let why =
            |failure| format!("{failure}. The gate continues with the file's previous content");
        self.note(concern, read.as_ref().err().map(why));
        read.ok()
    }

    /// Decides about a pass, like [`Gate::judge`].
    pub fn judge(&mut self, text: &str, now_ms: u64, id_card: Option<&str>) -> Verdict {
        self.gate.judge(text, now_ms, id_card)
    }

    /// Takes a part of a change of members, and stores it. None if `text` is something else.
    pub fn scan(&mut self, text: &str) -> Option<Scan> {
        if !text.starts_with(change::PREFIX) {
            return None;
        }
        let locked = file::lock(&self.scanned.path);
        self.refresh();
        let before = self.gate.scanned();
        let scan = self.gate.scan(text)?;
        if let Scan::Refuted(conflict) = &scan {
            self.note(Concern::Conflict, Some(conflict.to_string()));
        }
        let after = self.gate.scanned();
        if after != before {
            let stored = locked.and_then(|locked| self.store(&locked, after));
            let why = |failure| {
                format!("{failure}. What was scanned counts only until this process exits")
            };
            self.note(Concern::NotStored, stored.err().map(why));
        }
        Some(scan)
    }

    fn store(&mut self, locked: &Locked, text: String) -> Result<(), Failure> {
        trust::write(locked, &self.trust.path, text.as_bytes())?;
        self.scanned.content = Some(text.into_bytes());
        Ok(())
    }

    /// Takes the result of an attempt to renew the trust file from nodes.
    pub fn renewed(&mut self, result: Result<(), Failure>) {
        match result {
            Ok(()) => self.note(Concern::NotRenewed, None),
            // The first cause stays, so that a long outage is one warning.
            Err(failure) => {
                let why = format!("the trust file was not renewed; the gate will retry: {failure}");
                self.problems.entry(Concern::NotRenewed).or_insert(why);
            }
        }
        self.refresh();
    }

    fn note(&mut self, concern: Concern, problem: Option<String>) {
        match problem {
            Some(problem) => self.problems.insert(concern, problem),
            None => self.problems.remove(&concern),
        };
    }

    fn alarm(&self, conflict: &Conflict) -> String {
        let evidence = self.scanned.path.display();
        format!("{conflict}, and give them a copy of {evidence}. The gate stays open")
    }

    /// All that is wrong at `now_ms`.
    pub fn warnings(&self, now_ms: u64) -> Vec<Warning> {
        let conflicts = self.gate.conflicts().into_iter();
        let conflicts = conflicts.map(|it| (Concern::Conflict, self.alarm(&it)));
        let trust = self.gate.trust();
        let end = trust.ends_soon(now_ms).then(|| {
            let (name, end_ms) = (self.trust.path.display(), trust.not_after_ms());
            let ends = if now_ms < end_ms { "ends" } else { "ended" };
            let message = format!(
                "the trust file {name} {ends} at {}, and the gate then rejects every pass: update the file, or \
                 give the gate the addresses of nodes",
                timestamp(end_ms)
            );
            (Concern::TrustEnds, message)
        });
        let all = conflicts.chain(end).chain(self.problems.clone());
        all.map(|(reason, message)| Warning { reason, message })
            .chain(Warning::of_rollback(&self.trust.path))
            .collect()
    }
}
