//! What the desk knows about the past of codes. Nodes show that only to auditors.
//!
//! The tasks have this desk's own orders. `codes/seen.json` has the rest: the states that other orders and check-ins
//! have given to its people, as far as it has seen them, and the days that a clerk has dropped.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::PathBuf;

use cairn_audit::code::states;
use cairn_client::failure::Failure;
use cairn_client::ids::parse_hash;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_files::own_file;
use cairn_ledger::hash::Hash;
use cairn_office::code::codes_file::{self, Listed};
use cairn_office::code::order::holding::{Event, What};
use cairn_office::code::order::overlap::{RestOf, Term};
use cairn_office::code::order::signed_changes;
use cairn_office::code::people_list::described;
use cairn_proto::v1;
use serde::{Deserialize, Serialize};

use super::tasks::{InEffect, Task};
use crate::cases::{Case, Cases, Code};
use crate::store::folder::{self, Folder, file_error};

/// One line of the file. Codes and orders are in hex.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Line {
    code: String,
    at_ms: u64,
    order: String,
    what: Seen,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Seen {
    Ordered {
        sequence: u64,
        term: Term,
        corrects: String,
    },
    Released {
        sequence: u64,
        term: Term,
    },
    LeftOut(Term),
    Dropped,
}

impl Line {
    fn is_running(&self, now_ms: u64) -> bool {
        match self.what {
            Seen::Ordered { term, .. } | Seen::Released { term, .. } | Seen::LeftOut(term) => {
                !term.is_over(now_ms)
            }
            Seen::Dropped => false,
        }
    }

    fn event(&self) -> Option<(Code, Event)> {
        let what = match self.what.clone() {
            Seen::Ordered {
                sequence,
                term,
                corrects,
            } => What::Ordered {
                sequence,
                term,
                corrects: parse_hash(&corrects).ok(),
            },
            Seen::Released { sequence, term } => What::Released { sequence, term },
            Seen::LeftOut(term) => What::LeftOut(term),
            Seen::Dropped => What::Dropped,
        };
        let (at_ms, order) = (self.at_ms, parse_hash(&self.order).ok()?);
        Some((parse_hash(&self.code).ok()?.0, Event { at_ms, order, what }))
    }
}

/// The tasks and the file.
#[derive(Clone, Copy)]
pub struct Past<'a> {
    /// The desk's folder.
    pub folder: &'a Folder,
    /// Its tasks.
    pub tasks: &'a [Task],
    /// Has the lock of the file.
    pub cases: &'a Cases,
}

impl Past<'_> {
    /// What has happened to each code since the oldest order that may still hold.
    pub fn events(self) -> Result<BTreeMap<Code, Vec<Event>>, Failure> {
        let lines = self.read()?;
        let since_ms = self.since_ms(&lines);
        let mut all = BTreeMap::<Code, Vec<Event>>::new();
        let mut add = |(code, event)| all.entry(code).or_default().push(event);
        lines.iter().filter_map(Line::event).for_each(&mut add);
        for task in self.tasks {
            left_out(task).for_each(&mut add);
            let Some(effect) = task.effect.as_ref().filter(|it| it.at_ms >= since_ms) else {
                continue;
            };
            let (at_ms, order) = (effect.at_ms, task.order_id().unwrap_or_default());
            let corrects = task
                .order
                .as_ref()
                .and_then(|it| parse_hash(&it.corrects).ok());
            for (code, expected) in signed_changes(&task.resume_file(self.folder))? {
                let what = What::Ordered {
                    sequence: expected + 1,
                    term: effect.term,
                    corrects,
                };
                add((code, Event { at_ms, order, what }));
            }
        }
        Ok(all)
    }

    /// About how many bytes [`Past::events`] reads.
    pub fn bytes(self) -> u64 {
        let size = |path: PathBuf| path.metadata().map_or(0, |it| it.len());
        let since_ms = self.since_ms(&BTreeSet::new());
        let is_read = |task: &&Task| task.effect.as_ref().is_some_and(|it| it.at_ms >= since_ms);
        let orders = self.tasks.iter().filter(is_read);
        let orders = orders.map(|task| size(task.resume_file(self.folder)));
        size(self.path()) + orders.sum::<u64>()
    }

    /// Keeps those of these states that no own order has made, and returns them as events.
    pub async fn observe(
        self,
        session: &Session,
        codes: &[(Code, v1::CodeState)],
    ) -> Result<Vec<(Code, Event)>, Failure> {
        let own = self.tasks.iter().filter(|it| it.effect.is_some());
        let own = Vec::from_iter(own.filter_map(Task::order_id));
        let (mut corrected, mut lines) = (BTreeMap::<&[u8], String>::new(), Vec::new());
        for (code, state) in codes {
            let Some(order) = Hash::from_slice(&state.order_id) else {
                continue;
            };
            let (sequence, term) = (state.sequence, Term::of_code(state));
            let what = if state.released_at_leaf > 0 {
                Seen::Released { sequence, term }
            } else if own.contains(&order) {
                continue;
            } else {
                if !corrected.contains_key(&state.order_id[..]) {
                    let body = states::order(session, &order)
                        .await?
                        .0
                        .and_then(|it| it.order);
                    corrected.insert(
                        &state.order_id,
                        hex::encode(body.unwrap_or_default().corrects),
                    );
                }
                Seen::Ordered {
                    sequence,
                    term,
                    corrects: corrected[&state.order_id[..]].clone(),
                }
            };
            lines.push(Line {
                code: hex::encode(code),
                at_ms: state.valid_from_ms,
                order: order.to_string(),
                what,
            });
        }
        let events = lines.iter().filter_map(Line::event).collect();
        self.add(lines)?;
        Ok(events)
    }

    /// Lets an order hold for codes that it has not changed.
    pub fn add_left_out(
        self,
        order: Hash,
        effect: &InEffect,
        codes: impl Iterator<Item = Code>,
    ) -> Result<(), Failure> {
        let line = |code| Line {
            code: hex::encode(code),
            at_ms: effect.at_ms,
            order: order.to_string(),
            what: Seen::LeftOut(effect.term),
        };
        self.add(codes.map(line).collect())
    }

    /// Ends an order for these codes.
    pub fn drop_order(self, order: Hash, codes: &[Code]) -> Result<(), Failure> {
        let events = self.events()?;
        let line = |code: &Code| {
            Some(Line {
                code: hex::encode(code),
                // After all that is known, whatever this computer's clock says.
                at_ms: events.get(code)?.iter().map(|it| it.at_ms).max()?,
                order: order.to_string(),
                what: Seen::Dropped,
            })
        };
        self.add(codes.iter().filter_map(line).collect())
    }

    /// Also forgets what no longer matters.
    fn add(self, new: Vec<Line>) -> Result<(), Failure> {
        let _lock = self.cases.lock();
        let before = self.read()?;
        let mut lines = before.clone();
        lines.extend(new);
        // A job may have an older list of the tasks.
        let tasks = &Task::all(self.folder);
        let since_ms = Past { tasks, ..self }.since_ms(&lines);
        lines.retain(|it| it.at_ms >= since_ms);
        if lines == before {
            return Ok(());
        }
        let text = serde_json::to_vec(&lines).map_err(|error| file_error(&self.path(), &error))?;
        folder::create(&self.folder.codes())?;
        folder::write(&self.path(), &text)
    }

    /// When the oldest order began that is not over.
    fn since_ms(self, lines: &BTreeSet<Line>) -> u64 {
        let now_ms = system::now_ms();
        let seen = lines.iter().filter(|it| it.is_running(now_ms));
        let own = self.tasks.iter().flat_map(|task| {
            let left_out = task.reviewed.follow_ups.iter();
            let left_out = left_out.map(|it| (it.since_ms.unwrap_or(task.at_ms), it.term));
            left_out.chain(task.effect.iter().map(|it| (it.at_ms, it.term)))
        });
        let own = own.filter_map(|(at_ms, term)| (!term.is_over(now_ms)).then_some(at_ms));
        seen.map(|it| it.at_ms).chain(own).min().unwrap_or(u64::MAX)
    }

    fn read(self) -> Result<BTreeSet<Line>, Failure> {
        let path = self.path();
        match own_file::read(&path) {
            Ok(text) => serde_json::from_slice(&text).map_err(|error| file_error(&path, &error)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(BTreeSet::new()),
            Err(error) => Err(file_error(&path, &error)),
        }
    }

    fn path(self) -> PathBuf {
        self.folder.codes().join("seen.json")
    }
}

/// The people for whom a task's order holds although it has not changed their codes.
fn left_out(task: &Task) -> impl Iterator<Item = (Code, Event)> {
    // Those who are not restricted enough do not wait for the approval of the others' order.
    let begun = task.reviewed.follow_ups.iter();
    let begun = begun.filter(|it| task.is_done() || it.origin.of == RestOf::Both);
    begun.flat_map(|follow_up| {
        let event = Event {
            at_ms: follow_up.since_ms.unwrap_or(task.at_ms),
            order: follow_up.origin.order(),
            what: match task.dropped.contains(&follow_up.origin.id) {
                true => What::Dropped,
                false => What::LeftOut(follow_up.term),
            },
        };
        let codes = follow_up.people.iter();
        codes.filter_map(move |(_, code)| Some((parse_hash(code).ok()?.0, event)))
    })
}

/// The holders of these codes. The list of an issue decides; for other codes, the newest list that has each one does.
pub fn names_of(past: Past<'_>, codes: &[Code]) -> BTreeMap<Code, String> {
    let (folder, mut missing) = (past.folder, BTreeSet::from_iter(codes.iter().copied()));
    missing.retain(|code| !past.cases.lock().names.contains_key(code));
    let mut found = BTreeMap::from_iter(missing.iter().map(|code| (*code, String::new())));
    let mut tasks = Vec::from_iter(past.tasks.iter().filter(|task| task.has_list));
    tasks.sort_by_key(|task| !task.is_issue());
    for task in tasks {
        if missing.is_empty() {
            break;
        }
        let listed = match task.is_issue() {
            true => codes_file::lines_of(&task.codes(folder), |code| missing.contains(code)),
            false => task.listed(folder).map(|it| it.codes),
        };
        let mut listed = listed.unwrap_or_default();
        listed.retain(|it| missing.contains(&it.code));
        let names = described(
            &task.list(folder),
            &Vec::from_iter(listed.iter().map(|it| it.line)),
        );
        for Listed { code, line } in listed {
            if let Some(name) = names.get(&line).filter(|it| !it.is_empty()) {
                missing.remove(&code);
                found.insert(code, name.clone());
            }
        }
    }
    let known = &mut past.cases.lock().names;
    known.extend(found);
    let names = codes
        .iter()
        .filter_map(|code| Some((*code, known.get(code)?.clone())));
    names.filter(|(_, name)| !name.is_empty()).collect()
}

/// Gives cases their names.
pub fn name_cases(past: Past<'_>, cases: &mut [Case]) {
    let mut names = names_of(past, &Vec::from_iter(cases.iter().map(|it| it.code)));
    for case in cases {
        case.name = names.remove(&case.code).unwrap_or_default();
    }
}
