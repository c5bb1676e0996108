//! Submits the records of a journal.
//!
//! Each entry is written to the journal before it is submitted, and the same entry is submitted
//! again until its outcome is proven. It is signed again only after it expired on the ledger, when
//! the first one can no longer be recorded. So each record counts once, even if this is interrupted.
//! A test that is older than the code's present status does not change it, and is reported as a
//! conflict.

use std::collections::BTreeSet;

use cairn_audit::code::states;
use cairn_client::clock;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::sign::sign_new;
use cairn_client::submit::entry_id;
use cairn_client::text::many;
use cairn_ledger::apps::health_codes::code::Cause;
use cairn_ledger::apps::health_codes::intake::{Fact, Said};
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, EntryState, RejectReason, WaitFor};
use ed25519_dalek::SigningKey;

use super::{JournalFile, code_of, is_accepted};

/// Number of records that are submitted together. They share one write to the journal, and fit into
/// a block.
const BATCH_SIZE: usize = 64;

/// The keys that sign a journal's entries.
#[derive(Debug)]
pub struct Signers {
    /// The station's key.
    pub station: SigningKey,
    /// The key of the authority that issues the registered codes. None: only the tests of
    /// other codes are submitted.
    pub authority: Option<SigningKey>,
}

impl Signers {
    fn of(&self, fact: &Fact) -> Option<&SigningKey> {
        match fact.fact.kind() {
            EntryKind::CodeIssue => self.authority.as_ref(),
            _ => Some(&self.station),
        }
    }
}

/// The state of a journal after its records were submitted.
#[derive(Debug)]
pub struct Synced {
    /// Number of records that the ledger accepted now.
    pub recorded: u64,
    /// Number of records whose outcome was known before.
    pub earlier: u64,
    /// Number of records that were not submitted because the authority's key was missing: registrations, and the
    /// tests of their codes.
    pub left: u64,
    /// The records that did not have the intended effect.
    pub conflicts: Vec<Conflict>,
}

impl Synced {
    /// Says how many records are not submitted, or had no effect. None if there are none.
    pub fn remainder(&self) -> Option<String> {
        let left = (self.left > 0).then(|| {
            format!(
                "{} cannot be submitted without the authority's key",
                many(self.left, "record")
            )
        });
        let conflicts = (!self.conflicts.is_empty()).then(|| {
            format!(
                "{} had no effect",
                many(self.conflicts.len() as u64, "record")
            )
        });
        let parts = left.into_iter().chain(conflicts);
        parts.reduce(|first, second| format!("{first}\n{second}"))
    }
}

/// A record that did not have the intended effect.
#[derive(Debug)]
pub struct Conflict {
    /// The record's number.
    pub record: u64,
    /// The health code in it.
    pub code: Hash,
    /// Why it had no effect.
    pub why: ConflictReason,
}

/// Why a record had no effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConflictReason {
    /// The rules rejected it.
    Rejected(RejectReason),
    /// The code got its present status after the test.
    Newer {
        /// When it got the status, in ledger time.
        since_ms: u64,
    },
}

/// Submits all records, in their order. The progress counts records.
pub async fn sync(
    session: &Session,
    signers: &Signers,
    file: &mut JournalFile,
    progress: &dyn Progress,
) -> Result<Synced, Failure> {
    let chain = session.chain.id;
    if file.journal.opened.chain_id != chain.to_bytes() {
        let theirs = hex::encode(&file.journal.opened.chain_id);
        return Err(Failure::failed(format!(
            "{} is for the ledger {theirs}, but this node serves {chain}; connect to a node of that ledger",
            file.path().display()
        )));
    }
    let facts = &file.journal.facts;
    let earlier = facts.iter().filter(|fact| fact.settled.is_some()).count() as u64;
    let waiting = facts.iter().filter(|fact| fact.settled.is_none());
    // The rules would reject the test of a code that is not issued yet, and the test would be lost.
    let unsigned = waiting.clone().filter(|fact| signers.of(fact).is_none());
    let not_issued = BTreeSet::from_iter(unsigned.map(|fact| code_of(&fact.fact)));
    let signed = waiting
        .clone()
        .filter(|fact| !not_issued.contains(&code_of(&fact.fact)));
    let signed = signed.filter_map(|fact| Some((fact.clone(), signers.of(fact)?)));
    let ours: Vec<(Fact, &SigningKey)> = signed.collect();
    let left = (waiting.count() - ours.len()) as u64;
    let mut settled = Vec::new();
    for part in ours.chunks(BATCH_SIZE) {
        // A code must be issued before its holder's test is submitted.
        settled.extend(settle(session, file, part, &signers.station).await?);
        progress.at(settled.len() as u64, ours.len() as u64);
    }
    let conflicts = conflicts(session, &settled).await?;
    Ok(Synced {
        recorded: settled.iter().filter(|fact| is_accepted(fact)).count() as u64,
        earlier,
        left,
        conflicts,
    })
}

/// Submits some records, each with the key that signs its entry. Returns their new state.
async fn settle(
    session: &Session,
    file: &mut JournalFile,
    facts: &[(Fact, &SigningKey)],
    station: &SigningKey,
) -> Result<Vec<Fact>, Failure> {
    let now_ms = session.checkpoint().await?.header().timestamp_ms;
    let mut entries = Vec::new();
    let mut fresh = Vec::new();
    for (fact, key) in facts {
        let before = fact
            .handed_in
            .clone()
            .filter(|entry| !is_expired(entry, now_ms));
        // An expired entry may have been recorded before it expired.
        let before = match (before, &fact.handed_in) {
            (None, Some(old)) if is_known(session, old).await? => Some(old.clone()),
            (before, _) => before,
        };
        entries.push(match before {
            Some(entry) => entry,
            None => {
                clock::check_now(session).await?;
                let entry = entry_of(session, fact, key)?;
                fresh.push(Said::HandedIn(v1::IntakeHandedIn {
                    fact: fact.sequence,
                    entry: Some(entry.clone()),
                }));
                entry
            }
        });
    }
    file.add(station, fresh)?;
    // One after the other, because a stream may lose an entry and record the next ones.
    for entry in &entries {
        session.decide(entry, WaitFor::Committed).await?;
    }
    let mut settled = Vec::new();
    for ((fact, _), status) in facts.iter().zip(session.decide_all(entries).await?) {
        settled.push(v1::IntakeSettled {
            fact: fact.sequence,
            entry_id: status.entry_id.clone(),
            height: status.height,
            leaf_index: status.leaf_index,
            reason: status.reason().into(),
        });
    }
    file.add(station, settled.iter().cloned().map(Said::Settled))?;
    let pairs = facts.iter().zip(settled);
    let after = pairs.map(|((fact, _), settled)| Fact {
        settled: Some(settled),
        ..fact.clone()
    });
    Ok(after.collect())
}

/// Whether an entry has expired by ledger time, so that it can no longer be recorded.
fn is_expired(entry: &v1::SignedEntry, ledger_ms: u64) -> bool {
    let envelope: Option<v1::Envelope> = canonical::decode(&entry.envelope).ok();
    envelope.is_none_or(|envelope| envelope.not_after_ms < ledger_ms)
}

async fn is_known(session: &Session, entry: &v1::SignedEntry) -> Result<bool, Failure> {
    let status = session.entry_status(&entry_id(entry)).await?;
    let states = [
        EntryState::Committed,
        EntryState::Certified,
        EntryState::Rejected,
    ];
    Ok(states.contains(&status.state()))
}

fn entry_of(session: &Session, fact: &Fact, key: &SigningKey) -> Result<v1::SignedEntry, Failure> {
    let (kind, body) = (fact.fact.kind(), fact.fact.body.clone());
    sign_new(&session.chain, kind, body, key, &[])
}

/// The submitted records that had no effect.
async fn conflicts(session: &Session, settled: &[Fact]) -> Result<Vec<Conflict>, Failure> {
    let codes = settled.iter().map(|fact| code_of(&fact.fact));
    let codes: Vec<[u8; 32]> = codes
        .map(|code| code[..].try_into().unwrap_or_default())
        .collect();
    let outcomes = settled.iter().filter_map(|fact| fact.settled.as_ref());
    let height = outcomes.map(|settled| settled.height).max();
    let states = states::proven(session, &codes, height.unwrap_or(0)).await?;
    let facts = settled.iter().zip(codes).zip(states);
    let conflicts = facts.filter_map(|((fact, code), state)| {
        Some(Conflict {
            record: fact.sequence,
            code: Hash(code),
            why: conflict(fact, state.as_ref())?,
        })
    });
    Ok(conflicts.collect())
}

/// The reason why a submitted record had no effect, if it had none. `state` is that of its code.
fn conflict(fact: &Fact, state: Option<&v1::CodeState>) -> Option<ConflictReason> {
    let reason = fact.settled.as_ref()?.reason();
    if reason != RejectReason::Unspecified {
        return Some(ConflictReason::Rejected(reason));
    }
    if fact.fact.kind() != EntryKind::CheckIn {
        return None;
    }
    let check_in: v1::CheckIn = canonical::decode(&fact.fact.body).ok()?;
    let state = state?;
    // A code that was issued after its holder's test has no newer status.
    let ordered = matches!(Cause::of(state), Cause::Order(_));
    let newer = ordered && state.valid_from_ms > check_in.observed_at_ms;
    newer.then_some(ConflictReason::Newer {
        since_ms: state.valid_from_ms,
    })
}
