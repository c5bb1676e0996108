//! A node that has finished its removals has no erased body or value in any file. Neither has a backup, if the erasure
//! was certified before it began.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::apps::health_codes::code::erasures;
use cairn_ledger::data::state::StateRead;
use cairn_storage::{SimDisk, StateStore};

use crate::fixture::Ledger;
use crate::notes::Mark;
use crate::registers::marked_values_in;
use crate::world::{World, locked};

const NAME: &str = "erased_bytes_are_gone";

pub fn check(world: &World, id: u64) {
    let Some(core) = world.core(id).filter(|it| it.status().erasures.count == 0) else {
        return;
    };
    let purged = world.readable_store(id).and_then(|it| it.purged().ok());
    let Some(state) = core
        .applied_state()
        .ok()
        .filter(|_| purged.is_some_and(|it| it.has_erasures))
    else {
        return;
    };
    world.notes.mark(Mark::RemovalFinished);
    let (raft, ledger) = world.disks(id);
    let mut places = Vec::from(ledger.contents());
    places.push(("the Raft log", raft.contents()));
    search(world, id, &state, &places);
}

/// `certified` is the height that a running node had certified when it began the backup.
pub fn check_backup(world: &World, id: u64, backup: &SimDisk, certified: Option<u64>) {
    let state = StateStore::new_unchecked(Arc::new(backup.clone()));
    if certified
        .is_none_or(|height| erasures::since(&state, height + 1).is_ok_and(|it| it.is_empty()))
    {
        search(world, id, &state, &[("a backup", backup.contents())]);
    }
}

fn search(world: &World, id: u64, state: &dyn StateRead, places: &[(&str, Vec<Bytes>)]) {
    let mut seen = BTreeSet::new();
    let mut seen_values = BTreeSet::new();
    for (place, values) in places {
        let found = values.iter().flat_map(|it| Ledger::secrets_in(it));
        for (client, number) in found.filter(|it| seen.insert(*it)) {
            let entry = world.ledger.signed_evidence(client, number);
            if erasures::parts(state, &entry).is_ok_and(|erased| erased.body) {
                return world.notes.violation(
                    NAME,
                    format!("{id} has entry {number} of client {client} in {place}"),
                );
            }
        }
        let found = values.iter().flat_map(|bytes| marked_values_in(bytes));
        for number in found.filter(|number| seen_values.insert(*number)) {
            if is_erased_value(world, state, number) {
                let what = format!("{id} has the value {number:016x} in {place}");
                return world.notes.violation(NAME, what);
            }
        }
    }
}

fn is_erased_value(world: &World, state: &dyn StateRead, number: u64) -> bool {
    let entries = locked(&world.marked_values);
    // Damage can change the number.
    let Some(entry) = entries.get(&number) else {
        return false;
    };
    let has_number = |position: &u16| {
        marked_values_in(&entry.signed.values[usize::from(*position)]).eq([number])
    };
    erasures::parts(state, &entry.signed)
        .is_ok_and(|erased| erased.body || erased.values.iter().any(has_number))
}
