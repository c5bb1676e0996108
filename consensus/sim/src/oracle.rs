//! Simulated clients, which remember what nodes have acknowledged.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use cairn_consensus::Core;
use cairn_ledger::data::admission::Admitted;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use tokio::time::Instant;

use crate::invariants::Violation;
use crate::planted::Planted;
use crate::rng::Rng;
use crate::world::World;

/// The pause before a client asks again.
const AGAIN: Duration = Duration::from_millis(5);

/// An entry that was acknowledged as committed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acknowledged {
    /// The number of the client, and that of its entry.
    pub by: (u64, u64),
    pub id: Hash,
    pub signed_hash: Hash,
    pub height: u64,
    pub leaf_index: u64,
}

/// Reads from a node, and checks how recent it claims its state to be.
fn read(world: &World, node: u64, core: &Core) {
    let Some(view) = core.view() else {
        return;
    };
    let certified = view.checkpoint();
    let as_of_ms = match world.setup.planted {
        Planted::FreshByTheClock => world.clock_of(node),
        _ => certified.latest_as_of_ms(),
    };
    world.answered_as_of(node, certified.header().height, as_of_ms);
}

/// All acknowledged entries. Clones share them.
#[derive(Clone, Default)]
pub struct Oracle(Arc<Mutex<(Vec<Acknowledged>, Vec<Violation>)>>);

impl Oracle {
    pub fn acknowledged(&self) -> Vec<Acknowledged> {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .0
            .clone()
    }

    /// Answers that contradicted earlier ones.
    pub fn violations(&self) -> Vec<Violation> {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .1
            .clone()
    }

    fn heard(&self, world: &World, ack: Acknowledged) {
        world.trace.event(format_args!("acknowledged {ack:?}"));
        let (all, violations) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(before) = all
            .iter()
            .find(|known| known.id == ack.id && **known != ack)
        {
            violations.push(Violation::of(
                "one_place_one_answer",
                format!("{before:?}, later {ack:?}"),
            ));
        }
        if !all.contains(&ack) {
            all.push(ack);
        }
    }

    /// Submits an entry again that was acknowledged long ago, like a client that lost the answer.
    async fn retry(&self, world: &World, by: (u64, u64), entry: &Admitted, rng: &Rng) {
        let running = world.asked();
        let Some((node, core)) = rng.pick(&running) else {
            return;
        };
        world.trace.event(format_args!("{by:?} again at {node}"));
        core.submit(vec![entry.clone()], v1::WaitFor::Committed)
            .await;
        let deadline = Instant::now() + Duration::from_secs(1);
        let status = core.wait(&entry.id, v1::WaitFor::Committed, deadline).await;
        if let Ok(status) = status
            && status.height > 0
        {
            self.heard(
                world,
                Acknowledged {
                    by,
                    id: entry.id,
                    signed_hash: entry.signed_hash(),
                    height: status.height,
                    leaf_index: status.leaf_index,
                },
            );
        }
    }

    /// Runs one client until the time `until`. It submits one entry after another to any node, and
    /// repeats each one, to another node, until it is acknowledged as committed.
    pub async fn client(self, world: Arc<World>, name: u64, rng: Rng, until: Instant) {
        let mut number = 0;
        let mut mine = Vec::new();
        while Instant::now() < until {
            number += 1;
            if rng.per_mille(50)
                && let Some((number, entry)) = rng.pick(&mine)
            {
                self.retry(&world, (name, *number), entry, &rng).await;
            }
            let entry = world.ledger.evidence(name, number);
            let (id, signed_hash) = (entry.id, entry.signed_hash());
            loop {
                let running = world.asked();
                let Some((node, core)) = rng.pick(&running) else {
                    // The scenario may end while all nodes are down.
                    if Instant::now() >= until {
                        return;
                    }
                    tokio::time::sleep(Duration::from_millis(200)).await;
                    continue;
                };
                if rng.per_mille(200) {
                    read(&world, *node, core);
                }
                let wait_for = match rng.per_mille(300) {
                    true => v1::WaitFor::Certified,
                    false => v1::WaitFor::Committed,
                };
                let queued = core.submit(vec![entry.clone()], wait_for).await;
                let rejected = queued.into_iter().find_map(Result::err);
                let timeout = Duration::from_millis(rng.between(50, 3000));
                let status = core.wait(&id, wait_for, Instant::now() + timeout).await;
                let state = status.as_ref().map(v1::EntryStatus::state).ok();
                world.trace.event(format_args!(
                    "client {name} entry {number} at {node}: {rejected:?} {state:?}"
                ));
                if let Ok(status) = &status
                    && matches!(
                        state,
                        Some(v1::EntryState::Committed | v1::EntryState::Certified)
                    )
                {
                    let (height, leaf_index) = (status.height, status.leaf_index);
                    self.heard(
                        &world,
                        Acknowledged {
                            by: (name, number),
                            id,
                            signed_hash,
                            height,
                            leaf_index,
                        },
                    );
                    // Sometimes it asks another node again. The entry must have the same index
                    // there.
                    if !rng.per_mille(200) {
                        break;
                    }
                }
                if Instant::now() >= until {
                    return;
                }
                // Without a pause, a node that answers at once, but without a result, would keep
                // simulated time from advancing.
                tokio::time::sleep(AGAIN).await;
            }
            mine.push((number, entry));
            tokio::time::sleep(Duration::from_millis(rng.between(0, 60))).await;
        }
    }
}
