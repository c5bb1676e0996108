//! The cache changes no result, stays within its size, and saves reads.

use std::cell::Cell;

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

/// Drops all details, as a full cache does over time.
fn make_lean(cache: &MapCache) {
    cache
        .shards()
        .for_each(|mut shard| while shard.make_next_lean() {});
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
                2 => prop::collection::btree_map(similar_keys(), (0_u8..3).prop_map(|it| Bytes::from(vec![it])), 0..60),
                1 => pairs(120),
            ],
            prop::collection::vec(similar_keys(), 6),
            0..7,
        ), 1..8),
        bytes in prop::sample::select(vec![64, 60_000, 150_000, 400_000, 16 << 20]),
    ) {
        let (cache, cold) = (MapCache::new(bytes), MapCache::new(0));
        let (mut state, mut root, mut all) = (MemoryState::default(), Hash::ZERO, Pairs::new());
        for (batch, mut asked, event) in steps {
            let disturb = || match event {
                0 => cache.clear(),
                1 => cache.make_room(usize::MAX),
                2..6 => make_lean(&cache),
                _ => {}
            };
            asked.extend(batch.keys().take(4));
            let assert_reads = |state: &MemoryState, root: &Hash, all: &Pairs| {
                disturb();
                let values: Vec<_> = asked.iter().map(|key| all.get(key).cloned()).collect();
                assert_eq!(cache.get_many(state, root, &asked), Ok(values));
                disturb();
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

#[test]
fn with_the_needed_size_a_new_key_costs_no_read_and_a_change_or_a_proof_one() {
    const KEYS: u32 = 80_000;
    // The parts of so small a cache are filled unevenly.
    let cache = MapCache::new(MapCache::bytes_needed(KEYS.into()) as usize / 4 * 5);
    let (mut state, mut root) = (
        Counted(MemoryState::default(), 0.into(), 0.into()),
        Hash::ZERO,
    );
    let key = |number: u32| map_key("test", &number.to_be_bytes());
    let mut write = |first: u32, count: u32, value: u8| {
        let keys: Vec<Hash> = (first..first + count).map(key).collect();
        cache.get_many(&state, &root, &keys).unwrap();
        let pairs = keys.into_iter().map(|key| (key, vec![value; 100].into()));
        let writes;
        (root, writes) = update(&state, &cache, &root, pairs.collect()).unwrap();
        state.0.commit(writes);
        (state.1.take(), state.2.take())
    };
    for first in (0..KEYS).step_by(2_000) {
        assert_eq!(write(first, 2_000, 1), (0, 0));
    }
    make_lean(&cache);
    assert_eq!(write(0, 100, 2), (100, 0));
    for reads in [1, 0] {
        cache.prove(&state, &root, &key(700)).unwrap();
        assert_eq!((state.1.take(), state.2.take()), (reads, 0));
    }
    for (all, reads) in [(KEYS as usize, 0), (1, 1), (1, 0)] {
        cache.prefetch(&state, &root, &[key(701)], all).unwrap();
        assert_eq!(state.1.take(), reads);
    }
    assert!(approximate_len(&state).unwrap().abs_diff(KEYS.into()) < 4_000);

    let full = size(&cache);
    cache.make_room(100_000);
    assert_eq!(size(&cache), full);
    cache.make_room(1_000_000);
    cache.prove(&state, &root, &key(700)).unwrap();
    assert!(size(&cache) < full / 5);
}

#[test]
fn buckets_that_are_needed_together_cost_one_scan_for_their_branch() {
    // These have 256 branches with buckets below them.
    let mut all = hashed(30_000);
    let (state, root) = grown(std::slice::from_ref(&all));
    let state = Counted(state, 0.into(), 0.into());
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
                make_lean(&cache);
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

#[test]
fn a_value_that_many_keys_have_is_not_read_and_is_taken_for_no_other() {
    // Its table has so few slots that unique values get guesses, too.
    let cache = MapCache::new(1 << 20);
    let value =
        |number: u32| Bytes::from(if number < 900 { number % 3 } else { number }.to_string());
    let key = |number: u32| map_key("test", &number.to_be_bytes());
    let all: Pairs = (0..1_000)
        .map(|number| (key(number), value(number)))
        .collect();
    let mut state = Counted(MemoryState::default(), 0.into(), 0.into());
    let (root, writes) = update(&state, &cache, &Hash::ZERO, all.clone()).unwrap();
    state.0.commit(writes);
    make_lean(&cache);
    for number in 850..1_000 {
        assert_eq!(
            cache.prove(&state, &root, &key(number)),
            Ok(naive_proof(&all, &key(number)))
        );
        assert_eq!(
            cache.get_many(&state, &root, &[key(number)]),
            Ok(vec![Some(value(number))])
        );
        assert_eq!(state.1.take(), usize::from(number >= 900), "{number}");
    }
    let changes: Pairs = (0..100).map(|number| (key(number), "new".into())).collect();
    let (root, _) = update(&state, &cache, &root, changes.clone()).unwrap();
    assert_eq!(
        (root, state.1.take()),
        (naive(&all.into_iter().chain(changes).collect()), 0)
    );
}
