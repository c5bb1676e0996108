//! Loses the answer, the quorum or the desk's process at a submission, and checks that the desk had stored the entry.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use cairn_client::system::now_ms;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryState};
use tonic::Status;

use super::{Desk, wait_until};
use crate::fake::Node;
use crate::fake::node::{Answer, Backend, id_of};
use crate::scene::Scene;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The entry is recorded, and no answer comes.
    Answer,
    /// The entry stays pending, and is recorded when the quorum returns.
    Quorum,
    /// The desk is killed after the entry was recorded.
    ProcessAfter,
    /// The desk is killed, and the entry has not reached the ledger.
    ProcessBefore,
}

pub const FAULTS: [Fault; 4] = [
    Fault::Answer,
    Fault::Quorum,
    Fault::ProcessAfter,
    Fault::ProcessBefore,
];

/// With which of the [`FAULTS`] runs begin. With all of them, each submission meets each fault.
pub fn first_faults() -> std::ops::Range<usize> {
    0..std::env::var_os("CAIRN_TEST_FULL").map_or(1, |_| FAULTS.len())
}

#[derive(Default)]
struct State {
    /// The number of the next fault.
    next: usize,
    is_armed: bool,
    present: Option<Fault>,
    seen: BTreeSet<Hash>,
    pending: Vec<v1::SignedEntry>,
    outboxes: Vec<PathBuf>,
    /// Entries that came before a desk had stored them.
    not_stored: Vec<Hash>,
}

impl State {
    /// The answer in place of the honest one, if there is a fault.
    fn answer(
        &mut self,
        backend: &mut Backend,
        entry: &[u8],
    ) -> Option<Answer<Option<v1::EntryStatus>>> {
        let id = id_of(entry);
        let is_new = self.seen.insert(id);
        if is_new
            && !self
                .outboxes
                .iter()
                .any(|it| it.join(format!("{id}.entry")).exists())
        {
            self.not_stored.push(id);
        }
        if is_new && std::mem::take(&mut self.is_armed) {
            self.present = Some(FAULTS[self.next % FAULTS.len()]);
            self.next += 1;
        }
        let entry: v1::SignedEntry = canonical::decode(entry).unwrap();
        match self.present? {
            Fault::Quorum => {
                self.pending.extend(is_new.then_some(entry));
                return Some(Ok(Some(v1::EntryStatus {
                    entry_id: id.to_bytes(),
                    state: EntryState::Pending.into(),
                    ..Default::default()
                })));
            }
            Fault::Answer | Fault::ProcessAfter if is_new => {
                backend.ledger.block_at(now_ms(), vec![entry]);
            }
            _ => {}
        }
        Some(Err(Status::unavailable("the connection broke")))
    }
}

/// The faults of one node.
pub struct Faults(Arc<Mutex<State>>);

impl Faults {
    /// For the desks of these scenes. The faults come in turn, beginning with `first`.
    pub fn at<'a>(node: &Node, desks: impl IntoIterator<Item = &'a Scene>, first: usize) -> Faults {
        let state = Arc::new(Mutex::new(State {
            next: first,
            outboxes: desks
                .into_iter()
                .map(|it| it.path("desk/outbox").into())
                .collect(),
            ..State::default()
        }));
        let (alone, streamed) = (state.clone(), state.clone());
        node.hook(move |backend, request: v1::SubmitEntryRequest| {
            match alone.lock().unwrap().answer(backend, &request.entry) {
                Some(status) => Ok(v1::SubmitEntryResponse { status: status? }),
                None => backend.submit_entry(request),
            }
        });
        node.hook(move |backend, request: v1::SubmitEntriesRequest| {
            match streamed.lock().unwrap().answer(backend, &request.entry) {
                Some(status) => Ok(v1::SubmitEntriesResponse { status: status? }),
                None => backend.submit_entries(request),
            }
        });
        Faults(state)
    }

    /// The next new entry meets a fault.
    pub fn arm(&self) {
        self.0.lock().unwrap().is_armed = true;
    }

    /// Lets the fault that a step has met take its course, and ends it. `page` shows the step's job.
    pub fn end(&self, node: &Node, desk: &mut Desk, scene: &Scene, page: &str) -> Option<Fault> {
        let present = || self.0.lock().unwrap().present;
        let loses_process =
            || matches!(present(), Some(Fault::ProcessAfter | Fault::ProcessBefore));
        wait_until("the end of a step", || {
            loses_process() || !desk.get(page).contains("data-busy")
        });
        let is_killed = loses_process();
        if is_killed {
            desk.kill();
        }
        let fault = node.change(|ledger| {
            let mut state = self.0.lock().unwrap();
            for entry in std::mem::take(&mut state.pending) {
                ledger.block_at(now_ms(), vec![entry]);
            }
            state.is_armed = false;
            state.present.take()
        });
        assert_eq!(self.0.lock().unwrap().not_stored, Vec::<Hash>::new());
        if is_killed {
            *desk = Desk::impatient(scene, &node.url);
        }
        fault
    }

    /// The number of entries that the desks have stored.
    pub fn stored(&self) -> usize {
        let outboxes = self.0.lock().unwrap().outboxes.clone();
        let files = outboxes
            .iter()
            .flat_map(|it| std::fs::read_dir(it).unwrap().flatten());
        files
            .filter(|it| {
                it.path()
                    .extension()
                    .is_some_and(|ending| ending == "entry")
            })
            .count()
    }

    /// Waits until the desks have found out by themselves what became of their entries.
    pub fn settled(&self) {
        wait_until("empty outboxes", || self.stored() == 0);
    }
}
