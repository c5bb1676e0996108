//! Checks that the calls fit the log in real time, which makes the history strictly serializable.
//!
//! The check goes through the starts and ends of all calls in order. It keeps the *floor*: the newest state that a
//! finished call has shown. A call that starts later must not see an older state, and its own entry must come after the
//! floor. If a response matches several states, the check takes the oldest one that the floor allows. A newer state would
//! only restrict later calls, so the check never has to go back.

use std::collections::BTreeSet;

use crate::call::{Action, Call, Outcome};
use crate::log::Log;
use crate::outcomes::Positions;
use crate::violation::{Rule, Violation};

/// A state of the log, and the finished call that has shown it.
#[derive(Clone, Copy)]
struct Floor<'a> {
    state: usize,
    call: Option<&'a Call>,
}

/// At equal times, starts come first, so that the two calls count as concurrent.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    Start,
    End,
}

pub(crate) fn check(calls: &[Call], log: &Log<'_>, positions: &Positions) -> Result<(), Violation> {
    let mut events = Vec::new();
    for (index, call) in calls.iter().enumerate() {
        events.push((call.start, Event::Start, index));
        events.push((call.end, Event::End, index));
    }
    events.sort();
    let mut floor = Floor {
        state: 0,
        call: None,
    };
    // The state that each call shows when it ends.
    let mut states = vec![0; calls.len()];
    let mut begun = BTreeSet::new();
    for (_, event, index) in events {
        let call = &calls[index];
        if event == Event::End {
            if states[index] > floor.state {
                floor.state = states[index];
                floor.call = Some(call);
            }
            continue;
        }
        states[index] = match &call.action {
            Action::Read(seen) => {
                let names = seen.iter().map(|seen| &seen.name);
                oldest_match(call, names, log, floor, |state| {
                    seen.iter().all(|seen| {
                        log.latest(state, &seen.name) == (seen.version, seen.value.as_deref())
                    })
                })?
            }
            Action::Write {
                request,
                writes,
                outcome,
            } => {
                let names = writes.iter().map(|write| &write.name);
                match outcome {
                    Outcome::Failed(_) => 0,
                    // A write without a condition has lost a race. The caller learns nothing about the state.
                    Outcome::Conflict if writes.iter().all(|write| write.if_version.is_none()) => 0,
                    Outcome::Conflict => oldest_match(call, names, log, floor, |state| {
                        !log.has_expected_versions(state, writes)
                    })?,
                    Outcome::Unchanged => oldest_match(call, names, log, floor, |state| {
                        let mut writes = writes.iter();
                        writes.all(|write| log.latest(state, &write.name).1 == write.change.value())
                    })?,
                    Outcome::Succeeded(_) | Outcome::Unknown(_) | Outcome::Killed => {
                        let Some(&position) = positions.get(request) else {
                            continue;
                        };
                        // A repetition may report the entry of an earlier call.
                        if begun.insert(request) && position <= floor.state {
                            let state = log.describe_entry(position);
                            return Err(violation(Rule::EarlyWrite, floor, call, state));
                        }
                        // After an unknown outcome, the entry may take effect at any later time.
                        if !matches!(outcome, Outcome::Succeeded(_)) {
                            continue;
                        }
                        position
                    }
                }
            }
        };
    }
    Ok(())
}

/// The oldest state from the floor on that `matches` the response of a call about these `names`.
fn oldest_match<'n>(
    call: &Call,
    names: impl Iterator<Item = &'n String>,
    log: &Log<'_>,
    floor: Floor<'_>,
    matches: impl Fn(usize) -> bool,
) -> Result<usize, Violation> {
    if let Some(state) = (floor.state..=log.last()).find(|state| matches(*state)) {
        return Ok(state);
    }
    let rule = if (0..floor.state).any(matches) {
        Rule::StaleResponse
    } else {
        Rule::ImpossibleResponse
    };
    let names = log.describe_names(floor.state, names);
    let state = format!("when the last of these calls began, the log had at least: {names}");
    Err(violation(rule, floor, call, state))
}

fn violation(rule: Rule, floor: Floor<'_>, call: &Call, state: String) -> Violation {
    let calls = floor.call.into_iter().chain([call]);
    Violation::new(rule, calls.map(Call::to_string).chain([state]))
}
