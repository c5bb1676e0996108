//! Holding pages in memory changes nothing that a reader, a copy or a restarted node can see.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::data::map::{self, MapCache};
use cairn_ledger::data::state::MemoryState;
use cairn_ledger::hash::{Hash, plain};
use cairn_storage::{
    Disk as _, DiskRead, HeldPages, Limit, Memory, Purpose, RocksDisk, SimDisk, StateStore,
    StoreError,
};
use proptest::collection::vec;
use proptest::prelude::*;

/// The root, and all records as a node stores them that holds nothing back.
#[derive(Clone, Default)]
struct Model(Hash, MemoryState);

impl Model {
    /// Applies a block to the store, and returns the model after it.
    fn after(&self, store: &StateStore, numbers: &[u16]) -> Result<Model, StoreError> {
        let key = |number: &u16| {
            // Leading zeros make pages at all depths, also below the upper ones.
            let mut key = plain(&number.to_be_bytes());
            key.0[..usize::from(number % 4)].fill(0);
            key
        };
        let pairs = numbers
            .iter()
            .map(|number| (key(number), self.0.to_bytes()));
        let (root, writes) =
            map::update(store, &MapCache::new(0), &self.0, pairs.collect()).unwrap();
        store.commit_block(&writes, &root.0)?;
        let mut state = self.1.clone();
        state.commit(writes);
        Ok(Model(root, state))
    }

    fn is_on(&self, disk: &dyn DiskRead) -> bool {
        let (mut found, mut from) = (BTreeMap::new(), vec![1]);
        while let part @ [.., (last, _)] = &disk.scan(&[], &from, Limit::bytes(2_000)).unwrap()[..]
        {
            assert!(
                part.iter()
                    .map(|(key, value)| key.len() + value.len())
                    .sum::<usize>()
                    <= 2_000
            );
            found.extend(
                part.iter()
                    .map(|(key, value)| (key.to_vec(), value.clone())),
            );
            from = [last, &[0][..]].concat();
        }
        let (keys, values): (Vec<_>, Vec<Option<Bytes>>) = found
            .iter()
            .map(|(key, value)| (key.clone(), Some(value.clone())))
            .unzip();
        assert_eq!(disk.multi_get(&keys).unwrap(), values);
        found == *self.1.pairs()
    }
}

fn open(disk: &SimDisk, bytes: usize) -> StateStore {
    StateStore::new_unchecked(Arc::new(HeldPages::open(disk.clone(), bytes).unwrap()))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn every_crash_leaves_the_whole_state_after_some_block(
        steps in vec((vec(0..2_000_u16, 1..150), 0..6, any::<u64>()), 1..12),
        bytes in prop_oneof![0..40_000_usize, Just(1 << 20)],
    ) {
        let mut disk = SimDisk::new();
        let (mut store, mut models, mut views) = (open(&disk, bytes), vec![Model::default()], Vec::new());
        for (numbers, event, kept) in steps {
            let model = models.last().unwrap().after(&store, &numbers).unwrap();
            models.push(model.clone());
            match event {
                0 | 1 => views.push((store.snapshot().unwrap(), model)),
                2 => {
                    disk = disk.crash(|unsynced| kept % (unsynced + 1));
                    store = open(&disk, bytes);
                    views.clear();
                    let root = store.applied().unwrap().unwrap_or(Hash::ZERO.to_bytes());
                    models.retain(|model| model.0.0 == root[..]);
                }
                3 => {
                    drop(store);
                    prop_assert!(model.is_on(&disk));
                    store = open(&disk, bytes);
                }
                _ => {}
            }
            prop_assert!(models.last().unwrap().is_on(&*store.disk()));
            prop_assert!(views.iter().all(|(view, model)| model.is_on(&**view.disk())));
        }
    }
}

fn many() -> Vec<u16> {
    (0..400).collect()
}

#[test]
fn slow_readers_cost_writes_instead_of_memory_until_they_end() {
    let disk = SimDisk::new();
    let (store, mut model, mut views) = (open(&disk, 40_000), Model::default(), Vec::new());
    for block in 0..10 {
        model = model.after(&store, &many()).unwrap();
        views.push(store.snapshot().unwrap());
        // 32 pages fit. A block changes five, and its view counts as another.
        assert_eq!(model.is_on(&disk), block > 4, "block {block}");
    }
    views.clear();
    assert!(!model.after(&store, &many()).unwrap().is_on(&disk));
}

#[test]
fn a_failed_block_changes_no_page() {
    let disk = SimDisk::new();
    let store = open(&disk, 1 << 20);
    let model = Model::default().after(&store, &many()).unwrap();
    disk.set_full(true);
    assert!(model.after(&store, &many()).is_err());
    assert!(model.is_on(&*store.disk()));
}

#[test]
fn a_copy_has_all_pages_for_programs_that_know_no_marks() {
    let folder = tempfile::tempdir().unwrap();
    let rocks =
        |name| RocksDisk::open(&folder.path().join(name), Purpose::Ledger, &Memory::new()).unwrap();
    let disk = Arc::new(HeldPages::open(rocks("node"), 1 << 20).unwrap());
    let model = Model::default()
        .after(&StateStore::new_unchecked(disk.clone()), &many())
        .unwrap();
    disk.checkpoint(&folder.path().join("copy")).unwrap();
    assert!(model.is_on(&rocks("copy")));
}

#[test]
fn a_start_takes_the_lowest_pages_from_the_journal_which_ends_when_they_are_stored() {
    let (mut disk, mut model) = (SimDisk::new(), Model::default());
    for numbers in [many(), vec![2], vec![402]] {
        let store = open(&disk, 1 << 20);
        model = model.after(&store, &numbers).unwrap();
        disk = disk.crash(|unsynced| unsynced);
    }
    // Without the values below it, the page could not be computed.
    let (mut batch, page) = (cairn_storage::Batch::new(), b"p\x10\0\0");
    batch.delete_range(&b"v\0\0"[..], &b"v\0\x01"[..]);
    disk.write(&batch, cairn_storage::Durability::Synced)
        .unwrap();
    drop(open(&disk, 1 << 20));
    assert_eq!(disk.get(page).unwrap().unwrap(), model.1.pairs()[&page[..]]);
    assert_eq!(disk.last(b"\0j"), Ok(None));
}
