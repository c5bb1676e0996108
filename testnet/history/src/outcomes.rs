//! Finds the request that wrote each entry of the log, and so checks the three outcomes.
//!
//! Values do not identify a writer, because clients write equal values on purpose. An entry belongs to the request
//! whose client was given the entry's id. Every entry needs exactly one request, and a request has at most one entry.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::call::{Action, Call, Change, Outcome, Write};
use crate::log::Log;
use crate::violation::{Rule, Violation};

/// The most calls that a report lists as possible writers of an entry.
const MAX_SUSPECTS: usize = 4;

/// By request, the position of its entry. A request without an effect is absent.
pub(crate) type Positions = BTreeMap<u64, usize>;

/// A call that writes.
#[derive(Clone, Copy)]
struct WriteCall<'a> {
    call: &'a Call,
    request: u64,
    writes: &'a [Write],
    outcome: &'a Outcome,
}

/// The calls that write, by their start.
fn write_calls(calls: &[Call]) -> Vec<WriteCall<'_>> {
    let mut found = Vec::new();
    for call in calls {
        if let Action::Write {
            request,
            writes,
            outcome,
        } = &call.action
        {
            found.push(WriteCall {
                call,
                request: *request,
                writes,
                outcome,
            });
        }
    }
    found.sort_by_key(|write| write.call.start);
    found
}

/// The entries whose requests are known so far.
struct Attribution<'a> {
    log: &'a Log<'a>,
    positions: Positions,
    /// By position, the first call that has claimed the entry.
    writers: BTreeMap<usize, WriteCall<'a>>,
}

pub(crate) fn attribute(calls: &[Call], log: &Log<'_>) -> Result<Positions, Violation> {
    let calls = write_calls(calls);
    let mut attribution = Attribution {
        log,
        positions: Positions::new(),
        writers: BTreeMap::new(),
    };
    for &write in &calls {
        attribution.claim_reported(write)?;
    }
    for position in 1..=log.last() {
        if !attribution.writers.contains_key(&position) {
            attribution.claim_unreported(position, &calls)?;
        }
    }
    // A repetition must report the entry of the first call, and not a conflict with that entry.
    for write in calls {
        if let (Outcome::Conflict, Some(&position)) =
            (write.outcome, attribution.positions.get(&write.request))
        {
            return Err(attribution.violation(Rule::FailedWriteTookEffect, position, write));
        }
    }
    Ok(attribution.positions)
}

impl<'a> Attribution<'a> {
    /// Gives a call the entries whose ids it has reported.
    fn claim_reported(&mut self, write: WriteCall<'a>) -> Result<(), Violation> {
        let alone = |rule| Violation::new(rule, [write.call.to_string()]);
        let has_expected_version = write.writes.iter().any(|row| row.if_version.is_some());
        match write.outcome {
            Outcome::Succeeded(id) => {
                let position = self.log.position(id);
                self.claim(position.ok_or_else(|| alone(Rule::LostWrite))?, write)
            }
            Outcome::Unknown(ids) => {
                let log = self.log;
                let mut positions = ids.iter().filter_map(|id| log.position(id));
                positions.try_for_each(|position| self.claim(position, write))
            }
            Outcome::Unchanged if has_expected_version => Err(alone(Rule::NotOwnEntry)),
            Outcome::Unchanged | Outcome::Conflict | Outcome::Failed(_) | Outcome::Killed => Ok(()),
        }
    }

    /// Only a client that was killed can explain an entry that nobody has reported. The earliest such call is chosen,
    /// which leaves the later calls for later entries.
    fn claim_unreported(
        &mut self,
        position: usize,
        calls: &[WriteCall<'a>],
    ) -> Result<(), Violation> {
        let log = self.log;
        let suspects = calls
            .iter()
            .filter(|write| log.performs(position, write.writes));
        let killed = suspects.clone().find(|write| {
            *write.outcome == Outcome::Killed && !self.positions.contains_key(&write.request)
        });
        if let Some(&killed) = killed {
            return self.claim(position, killed);
        }
        // Other clients that wanted the same write usually lost to this entry, so their conflicts come last.
        let mut suspects = Vec::from_iter(suspects);
        suspects.sort_by_key(|write| *write.outcome == Outcome::Conflict);
        let suspects = suspects.iter().take(MAX_SUSPECTS);
        let mut evidence = vec![log.describe_entry(position)];
        evidence.extend(suspects.map(|write| write.call.to_string()));
        Err(Violation::new(Rule::FailedWriteTookEffect, evidence))
    }

    fn claim(&mut self, position: usize, write: WriteCall<'a>) -> Result<(), Violation> {
        let writer = *self.writers.entry(position).or_insert(write);
        if writer.request != write.request {
            return Err(self.violation(Rule::NotOwnEntry, position, write));
        }
        if !self.log.performs(position, write.writes) {
            return Err(self.violation(Rule::WrongEntry, position, write));
        }
        let first = *self.positions.entry(write.request).or_insert(position);
        if first != position {
            return Err(self.violation(Rule::WrittenTwice, first, write));
        }
        Ok(())
    }

    /// A violation with the entry at `position`, the call that has claimed the entry, and another call.
    fn violation(&self, rule: Rule, position: usize, other: WriteCall<'_>) -> Violation {
        let mut evidence = vec![self.log.describe_entry(position)];
        let writer = self.writers.get(&position);
        evidence.extend(writer.map(|writer| writer.call.to_string()));
        evidence.push(other.call.to_string());
        evidence.dedup();
        Violation::new(rule, evidence)
    }
}

/// How often each response occurred in a valid history. A run without conflicts or unknown outcomes has tested little.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Summary {
    /// Reads that returned a response.
    pub reads: usize,
    /// Writes that succeeded with an entry.
    pub succeeded: usize,
    /// Those among them that deleted a name.
    pub deletions: usize,
    /// Those among them with a condition on a name that they did not write.
    pub conditions: usize,
    /// Writes that recorded nothing.
    pub unchanged: usize,
    /// Writes that failed with a conflict.
    pub conflicts: usize,
    /// Writes that failed for another reason.
    pub failed: usize,
    /// Writes with an unknown outcome, including those of killed clients.
    pub unknown: usize,
    /// Those among them whose request took effect.
    pub unknown_with_effect: usize,
    /// Calls that repeated a request with its idempotency key.
    pub repetitions: usize,
}

impl Summary {
    pub(crate) fn new(calls: &[Call], positions: &Positions) -> Self {
        let writes = write_calls(calls);
        let mut summary = Summary {
            reads: calls.len() - writes.len(),
            ..Summary::default()
        };
        let mut requests = BTreeSet::new();
        for write in writes {
            summary.repetitions += usize::from(!requests.insert(write.request));
            match write.outcome {
                Outcome::Succeeded(_) => {
                    let has = |change| write.writes.iter().any(|row| row.change == change);
                    summary.succeeded += 1;
                    summary.deletions += usize::from(has(Change::Delete));
                    summary.conditions += usize::from(has(Change::Check));
                }
                Outcome::Unchanged => summary.unchanged += 1,
                Outcome::Conflict => summary.conflicts += 1,
                Outcome::Failed(_) => summary.failed += 1,
                Outcome::Unknown(_) | Outcome::Killed => {
                    summary.unknown += 1;
                    summary.unknown_with_effect +=
                        usize::from(positions.contains_key(&write.request));
                }
            }
        }
        summary
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            out,
            "reads: {}, succeeded: {} (deletions: {}, with a condition: {}), unchanged: {}, conflicts: {}, \
             other failures: {}, unknown: {} (took effect: {}), repetitions: {}",
            self.reads,
            self.succeeded,
            self.deletions,
            self.conditions,
            self.unchanged,
            self.conflicts,
            self.failed,
            self.unknown,
            self.unknown_with_effect,
            self.repetitions
        )
    }
}
