//! The cache changes no result, stays within its size, and saves reads.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;

use super::super::bucket::Details;
use super::super::cache::{CHANGE_BYTES, FEW_CHANGES};
use super::*;
use crate::data::state::StateRead;

/// The proof by definition.
fn naive_proof(pairs: &Pairs, key: &Hash) -> v1::MapProof {
    let mut below: Vec<_> = pairs.clone().into_iter().collect();
    let (mut proof, mut bitmap, mut depth) = (v1::MapProof::default(), Vec::new(), 0);
    while below.len() > 1 {
        let beside: Vec<_>;
        (below, beside) = below
            .into_iter()
            .partition(|(it, _)| bit(it, depth) == bit(key, depth));
        bitmap.resize(depth / 8 + 1, 0_u8);
        if !beside.is_empty() {
            bitmap[depth / 8] |= 0x80 >> (depth % 8);
            proof
                .siblings
                .push(naive_root(&beside, depth + 1).to_bytes());
        }
        depth += 1;
    }
    (proof.depth, proof.sibling_bitmap) = (depth as u32, bitmap.into());
    match below.pop() {
        None => {}
        Some((found, value)) if found == *key => proof.value = value,
        Some((other, value)) => {
            (proof.other_key, proof.other_value_hash) =
                (other.to_bytes(), value_hash(&value).to_bytes());
        }
    }
    proof
}

/// Drops these details of all leaves, as a full cache does over time.
fn drop_all(cache: &MapCache, details: Details) {
    cache
        .shards()
        .for_each(|mut shard| while shard.drop_next(details) {});
}

fn fill(cache: &MapCache, state: &dyn StateRead, root: &Hash) {
    while cache.fill(state, root).unwrap() {}
}

/// A value like that of a health code with a holder.
fn code(holder: u32, sequence: u64) -> Bytes {
    crate::encoding::canonical::encode(&v1::CodeState {
        sequence,
        valid_from_ms: 1_800_000_000_000 + u64::from(holder),
        valid_until_ms: 1_900_000_000_000 + u64::from(holder),
        holder: key(holder).to_bytes(),
        ..Default::default()
    })
}

fn key(number: u32) -> Hash {
    map_key("test", &number.to_be_bytes())
}

fn codes(numbers: impl IntoIterator<Item = u32>, sequence: u64) -> Pairs {
    let pair = |number| (key(number), code(number, sequence));
    numbers.into_iter().map(pair).collect()
}

fn size(cache: &MapCache) -> usize {
    cache.shards().map(|shard| shard.bytes()).sum()
}

/// Keys that often repeat, and often differ only at the end of a lean leaf's prefix or after it.
fn similar_keys() -> impl Strategy<Value = Hash> {
    let similar = (any::<u8>(), prop::sample::select(vec![5, 6, 31]), 0_u8..2).prop_map(
        |(first, at, byte)| {
            let mut key = Hash::ZERO;
            (key.0[0], key.0[at]) = (first, byte);
            key
        },
    );
    prop_oneof![4 => similar, 1 => keys()]
}

proptest! {
    #[test]
    fn roots_and_proofs_are_those_of_a_naive_trie_with_any_cache_and_restarts(
        steps in prop::collection::vec((
            prop_oneof![
                3 => prop::collection::btree_map(similar_keys(), any::<[u8; 2]>().prop_map(|it| Bytes::from(it.to_vec())), 0..25),
                2 => prop::collection::btree_map(similar_keys(), (0_u32..3, 1_u64..3).prop_map(|(holder, sequence)| code(holder, sequence)), 0..60),
                1 => pairs(120),
            ],
            prop::collection::vec(similar_keys(), 6),
            0..9,
        ), 1..8),
        bytes in prop::sample::select(vec![64, 60_000, 150_000, 400_000, 16 << 20]),
    ) {
        let (cache, cold) = (MapCache::new(bytes), MapCache::new(0));
        let (mut state, mut root, mut all) = (MemoryState::default(), Hash::ZERO, Pairs::new());
        for (batch, mut asked, event) in steps {
            let disturb = || match event {
                0 => cache.clear(),
                1 => cache.make_room(std::iter::repeat_n(&Hash::ZERO, usize::MAX)),
                2..4 => drop_all(&cache, Details::Keys),
                4..7 => drop_all(&cache, Details::Values),
                _ => {}
            };
            asked.extend(batch.keys().take(4));
            let assert_reads = |state: &MemoryState, root: &Hash, all: &Pairs| {
                disturb();
                let values: Vec<_> = asked.iter().map(|key| all.get(key).cloned()).collect();
                assert_eq!(cache.get_many(state, root, &asked), Ok(values));
                disturb();
                if event % 3 == 0 {
                    fill(&cache, state, root);
                }
                for key in &asked {
                    assert_eq!(cache.prove(state, root, key), Ok(naive_proof(all, key)));
                }
                assert!(size(&cache) <= bytes);
            };
            disturb();
            let updated = update(&state, &cache, &root, batch.clone()).unwrap();
            prop_assert_eq!(&updated, &update(&state, &cold, &root, batch.clone()).unwrap());
            // A view still reads the state before, and an update that is not stored spoils nothing.
            assert_reads(&state, &root, &all);
            prop_assert_eq!(&updated, &update(&state, &cache, &root, batch.clone()).unwrap());
            root = updated.0;
            state.commit(updated.1);
            all.extend(batch);
            prop_assert_eq!(root, naive(&all));
            assert_reads(&state, &root, &all);
        }
        for (key, stored) in state.pairs() {
            if let Some(page) = UpperPage::of(key) {
                prop_assert_eq!((&page.key(), &page.compute(&state).unwrap()), (key, stored));
            }
        }
    }
}

proptest! {
    #[test]
    fn proofs_that_are_verified_together_get_the_verdicts_of_single_ones(
        all in pairs(200),
        asked in prop::collection::vec((keys(), any::<prop::sample::Index>(), 0..4), 0..150),
    ) {
        let (state, root) = grown(std::slice::from_ref(&all));
        let present = Vec::from_iter(all.keys().copied());
        let mut proofs = Vec::new();
        for (absent, index, case) in asked {
            let key = if case % 2 == 0 || present.is_empty() { absent } else { *index.get(&present) };
            let mut proof = prove(&state, &root, &key).unwrap();
            if case >= 2 && !proof.siblings.is_empty() {
                let sibling = index.get_mut(&mut proof.siblings);
                *sibling = flip_last_bit(sibling);
                prop_assert!(verify(&root, &key, &proof).is_err());
            }
            proofs.push((key, proof));
        }
        let proofs = Vec::from_iter(proofs.iter().map(|(key, proof)| (*key, proof)));
        let singly = Vec::from_iter(proofs.iter().map(|(key, proof)| verify(&root, key, proof)));
        prop_assert_eq!(verify_all(&root, &proofs), singly);
    }
}

/// A state that counts single reads and scans.
struct Counted(MemoryState, Cell<usize>, Cell<usize>);

impl StateRead for Counted {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StateError> {
        self.1.update(|count| count + 1);
        self.0.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<(Bytes, Bytes)>, StateError> {
        self.2.update(|count| count + 1);
        self.0.scan(prefix, from, limit)
    }
}

impl Counted {
    fn of(state: MemoryState) -> Counted {
        Counted(state, 0.into(), 0.into())
    }

    /// The single reads and the scans since the last call.
    fn reads(&self) -> (usize, usize) {
        (self.1.take(), self.2.take())
    }

    /// The reads for the proofs of some of the first `keys` keys.
    fn reads_for_proofs(&self, cache: &MapCache, root: &Hash, keys: u32) -> (usize, usize) {
        self.reads();
        for number in (0..keys).step_by(7) {
            assert!(
                !cache
                    .prove(self, root, &key(number))
                    .unwrap()
                    .value
                    .is_empty()
            );
        }
        self.reads()
    }
}

#[test]
fn with_the_needed_size_codes_with_holders_cost_no_read_also_after_a_start() {
    const KEYS: u32 = 80_000;
    // The parts of so small a cache are filled unevenly.
    let bytes = MapCache::bytes_needed(KEYS.into()) as usize / 10 * 11;
    let cache = MapCache::new(bytes);
    let (mut state, mut root) = (Counted::of(MemoryState::default()), Hash::ZERO);
    let mut write = |pairs: Pairs| {
        let keys = Vec::from_iter(pairs.keys().copied());
        cache.get_many(&state, &root, &keys).unwrap();
        let writes;
        (root, writes) = update(&state, &cache, &root, pairs).unwrap();
        state.0.commit(writes);
        state.reads()
    };
    for first in (0..KEYS).step_by(2_000) {
        assert_eq!(write(codes(first..first + 2_000, 1)), (0, 0));
    }
    assert_eq!(write(codes(0..1_000, 2)), (0, 0));
    drop_all(&cache, Details::Values);
    assert_eq!(write(codes(0..100, 3)), (100, 0));
    for reads in [1, 0] {
        cache.prove(&state, &root, &key(700)).unwrap();
        assert_eq!(state.reads(), (reads, 0));
        cache.prefetch(&state, &root, &[key(701)]).unwrap();
        assert_eq!(state.reads(), (reads, 0));
    }
    assert!(approximate_len(&state).unwrap().abs_diff(KEYS.into()) < 4_000);

    for (bytes, fits) in [(bytes, true), (bytes / 4 * 3, false), (bytes / 4, false)] {
        let started = MapCache::new(bytes);
        fill(&started, &state, &root);
        let is_read = state.reads_for_proofs(&started, &root, KEYS) != (0, 0);
        assert_eq!((started.is_complete(), is_read), (fits, !fits), "{bytes}");
        assert!(size(&started) <= bytes);
    }
}

#[test]
fn memory_that_a_large_update_has_borrowed_is_filled_again_once_it_is_stored() {
    const KEYS: u32 = 30_000;
    let (before, old_root) = grown(&[codes(0..KEYS, 1)]);
    let bytes = MapCache::bytes_needed(KEYS.into()) as usize / 4 * 5;
    // The third update would like more than half of the cache, and can do with half.
    for (lent, left) in [
        (0, bytes),
        (bytes / 3, bytes / 4 * 3),
        (bytes / 4 * 3, bytes / 2),
        (bytes, bytes / 5),
    ] {
        let cache = MapCache::new(bytes);
        fill(&cache, &before, &old_root);
        let changes = codes((0..KEYS).step_by(13), 2);
        let keys = Vec::from_iter(changes.keys().copied());
        let count = FEW_CHANGES + lent / CHANGE_BYTES;
        let borrow = || cache.make_room((0..count).map(|at| &keys[at % keys.len()]));
        borrow();
        let counted = Counted::of(before.clone());
        cache.get_many(&counted, &old_root, &keys).unwrap();
        assert_eq!(counted.reads() == (0, 0), lent < bytes, "{lent}");
        let (root, writes) = update(&before, &cache, &old_root, changes).unwrap();
        borrow();
        cache.note_update(root);
        fill(&cache, &before, &old_root);
        assert!(size(&cache) <= left + 1_000, "{lent}");
        assert_eq!(cache.is_complete(), lent == 0);

        let mut after = Counted::of(before.clone());
        after.0.commit(writes);
        fill(&cache, &after, &root);
        // A slow reader of the old state displaces nothing.
        for number in 0..KEYS / 10 {
            cache.prove(&before, &old_root, &key(number)).unwrap();
        }
        assert_eq!(
            after.reads_for_proofs(&cache, &root, KEYS),
            (0, 0),
            "{lent}"
        );
    }
}

#[test]
fn a_value_that_was_read_ahead_replaces_no_newer_one_and_survives_no_replaced_state() {
    const KEYS: u32 = 1_500;
    const BLOCKS: u32 = 75;
    let keys = &Vec::from_iter((0..KEYS).map(key));
    // The smaller cache has room for most leaves, but not for their values.
    for bytes in [400_000, 16 << 20] {
        let (cache, cold) = (&MapCache::new(bytes), MapCache::new(0));
        let mut all = codes(0..KEYS, 1);
        let (mut state, mut root) = grown(std::slice::from_ref(&all));
        let published = &Mutex::new((Arc::new(state.clone()), root));
        let (is_done, rounds) = (&AtomicBool::new(false), &AtomicUsize::new(0));
        let read_ahead = |part: usize| {
            while !is_done.load(Ordering::Relaxed) {
                let (state, root) = published.lock().unwrap().clone();
                // So that blocks overtake it.
                thread::yield_now();
                match part {
                    0 => (0..64).for_each(|_| _ = cache.fill(&*state, &root).unwrap()),
                    _ => drop(cache.get_many(&*state, &root, &keys[part * 300..]).unwrap()),
                }
                rounds.fetch_add(1, Ordering::Relaxed);
            }
        };
        let mut apply = || {
            for block in 0..BLOCKS {
                let sequence = u64::from(block) + 2;
                if block % 25 == 24 {
                    all = codes(0..KEYS, sequence);
                    (state, root) = grown(std::slice::from_ref(&all));
                    cache.clear();
                } else if block % 3 == 0 {
                    drop_all(cache, Details::Values);
                }
                let changes = codes((block % 7..KEYS).step_by(7), sequence + 1_000);
                let read = Vec::from_iter(changes.keys().copied());
                let values = read.iter().map(|key| all.get(key).cloned()).collect();
                assert_eq!(cache.get_many(&state, &root, &read), Ok(values));
                let updated = update(&state, cache, &root, changes.clone());
                assert_eq!(updated, update(&state, &cold, &root, changes.clone()));
                let writes;
                (root, writes) = updated.unwrap();
                state.commit(writes);
                all.extend(changes);
                *published.lock().unwrap() = (Arc::new(state.clone()), root);
            }
            assert_eq!(root, naive(&all));
        };
        thread::scope(|scope| {
            for part in 0..3 {
                scope.spawn(move || read_ahead(part));
            }
            let applied = scope.spawn(&mut apply).join();
            is_done.store(true, Ordering::Relaxed);
            applied.unwrap();
        });
        assert!(rounds.load(Ordering::Relaxed) > 0);
    }
}

#[test]
fn buckets_that_are_needed_together_cost_one_scan_for_their_branch() {
    // These have 256 branches with buckets below them.
    let mut all = hashed(30_000);
    let (state, root) = grown(std::slice::from_ref(&all));
    let state = Counted::of(state);
    let keys: Vec<Hash> = all.keys().step_by(10).copied().collect();
    let values = keys.iter().map(|key| all.get(key).cloned()).collect();
    let found = MapCache::new(16 << 20).get_many(&state, &root, &keys);
    assert_eq!((found, state.2.take()), (Ok(values), 256));

    let changes: Pairs = keys.iter().map(|key| (*key, "new".into())).collect();
    let (changed, _) = update(&state, &MapCache::new(0), &root, changes.clone()).unwrap();
    all.extend(changes.clone());
    assert_eq!((changed, state.2.take()), (naive(&all), 256));

    let (mut pairs, mut damaged) = (state.0.pairs().clone(), MemoryState::default());
    pairs.remove(&value_key(&keys[7]));
    damaged.commit(pairs.into_iter().collect());
    assert!(
        MapCache::new(16 << 20)
            .get_many(&damaged, &root, &keys)
            .is_err()
    );
    assert!(update(&damaged, &MapCache::new(0), &root, changes).is_err());
}

#[test]
fn damage_below_a_cache_is_an_error_and_is_not_kept() {
    let all = hashed(2_000);
    let (whole, root) = grown(std::slice::from_ref(&all));
    let key = *all.keys().nth(7).unwrap();
    for damaged in [Place::ROOT.state_key(), value_key(&key)] {
        for with in [None, Some(flip_last_bit(&whole.pairs()[&damaged]))] {
            let cache = MapCache::new(1 << 20);
            if damaged == value_key(&key) {
                cache.prove(&whole, &root, &key).unwrap();
                drop_all(&cache, Details::Values);
            }
            let (mut pairs, mut state) = (whole.pairs().clone(), MemoryState::default());
            pairs.remove(&damaged);
            pairs.extend(with.map(|with| (damaged.clone(), with)));
            state.commit(pairs.into_iter().collect());
            assert!(cache.prove(&state, &root, &key).is_err());
            assert!(cache.get_many(&state, &root, &[key]).is_err());
            assert!(update(&state, &cache, &root, [(key, "new".into())].into()).is_err());
            assert_eq!(
                cache.prove(&whole, &root, &key),
                Ok(naive_proof(&all, &key))
            );
        }
    }
}
