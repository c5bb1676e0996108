//! Erasures of the values in transactions, and the verification of a state that has such values.

use RejectReason::{BodyMalformed, ErasureNotAllowed, ErasureTwice, ErasureUnknown};

use super::scene::*;
use super::*;
use crate::apps::health_codes::code::erasures;
use crate::data::records::erased::{self, Sweep, Swept};
use crate::data::state::Overlay;
use crate::data::{keyspace, records};
use crate::verify::foreign;

fn three_rows() -> [Row; 3] {
    [
        restricted_row("a", 1, "secret-a"),
        restricted_row("b", 1, "secret-b"),
        public_row("c", 1, "open-c"),
    ]
}

fn histories(ledger: &mut Ledger) -> [String; 3] {
    ["a", "b", "c"].map(|name| history(ledger, name))
}

fn is_valid_copy(ledger: &Ledger, state: &dyn crate::data::state::StateRead) -> bool {
    foreign::check_own(&ledger.chain, state, &[7; 32]).is_ok()
}

#[test]
fn an_erasure_by_position_removes_one_value_and_keeps_its_neighbours() {
    let mut ledger = edition_10();
    let entry = record(&mut ledger, &three_rows());
    assert!(erased::parts(&ledger.state, &entry).unwrap().is_empty());
    let target = value_in(&entry, "a");
    erase(&mut ledger, of_values(&[target])).unwrap();

    assert_eq!(histories(&mut ledger), ["erased", "secret-b", "open-c"]);
    assert!(!is_stored(&ledger, "secret-a") && is_stored(&ledger, "secret-b"));
    // With this, a leader keeps the proposal from a member that is behind.
    let parts = erased::parts(&ledger.state, &entry).unwrap();
    assert_eq!((parts.body, parts.values), (false, vec![target.position]));
    let found = erasures::since(&ledger.state, 0).unwrap();
    let value_key = records::values::key(&records::place(1, 0), target.position);
    assert_eq!(found[0].body_keys, [value_key]);
    assert!(is_valid_copy(&ledger, &ledger.state));

    record(&mut ledger, &[restricted_row("a", 2, "again")]);
    assert_eq!(history(&mut ledger, "a"), "erased again");
}

#[test]
fn an_id_erases_only_a_transaction_of_one_write() {
    let mut ledger = edition_10();
    let several = record(&mut ledger, &three_rows());
    assert_eq!(
        erase(&mut ledger, of_entry(&several)),
        Err(ErasureNotAllowed)
    );
    let open = record(&mut ledger, &[public_row("d", 1, "open-d")]);
    assert_eq!(erase(&mut ledger, of_entry(&open)), Err(ErasureNotAllowed));

    let single = record(&mut ledger, &[restricted_row("e", 1, "secret-e")]);
    let by_position = of_values(&[value_in(&single, "e")]);
    let both_ways = v1::BodyErasure {
        entry_ids: id(&single).to_bytes(),
        ..by_position.clone()
    };
    assert_eq!(erase(&mut ledger, both_ways), Err(ErasureTwice));
    erase(&mut ledger, of_entry(&single)).unwrap();
    assert_eq!(history(&mut ledger, "e"), "erased");
    assert!(!is_stored(&ledger, "secret-e"));
    let found = erasures::since(&ledger.state, 0).unwrap();
    assert_eq!(ledger.state.pairs()[&found[0].body_keys[0]], Bytes::new());
    assert_eq!(erase(&mut ledger, by_position), Err(ErasureTwice));
    assert_eq!(erase(&mut ledger, of_entry(&single)), Err(ErasureTwice));
}

#[test]
fn an_erasure_with_one_invalid_target_erases_nothing() {
    let mut ledger = edition_10();
    let entry = record(&mut ledger, &three_rows());
    let named_value = named_value_of(&ledger, &restricted_row("d", 1, "secret-d"));
    ledger.submit(named_value.clone()).unwrap();
    let [a, b, c] = ["a", "b", "c"].map(|name| value_in(&entry, name));
    erase(&mut ledger, of_values(&[b])).unwrap();

    let with_a = |other: ValueId| of_values(&[a.min(other), a.max(other)]);
    let first_of = |entry_id| ValueId {
        entry_id,
        position: 0,
    };
    let too_many = Vec::from_iter((0..=1_024).map(|position| ValueId { position, ..a }));
    let cut_short = v1::BodyErasure {
        values: of_values(&[a]).values.slice(1..),
        ..Default::default()
    };
    let with_kind = v1::BodyErasure {
        values: of_values(&[a]).values,
        ..of_kind(&ledger, EntryKind::NamedValue)
    };
    let cases = [
        (ErasureTwice, with_a(b)),
        (ErasureNotAllowed, with_a(c)),
        (ErasureUnknown, with_a(ValueId { position: 3, ..a })),
        (ErasureUnknown, with_a(first_of(Hash::ZERO))),
        (ErasureNotAllowed, with_a(first_of(id(&named_value)))),
        (FieldOutOfRange, with_a(a)),
        (FieldOutOfRange, of_values(&[a.max(c), a.min(c)])),
        (FieldOutOfRange, of_values(&too_many)),
        (FieldOutOfRange, cut_short),
        (FieldOutOfRange, with_kind),
        (ErasureNotAllowed, of_kind(&ledger, EntryKind::Transaction)),
    ];
    for (case, (expected, erasure)) in cases.into_iter().enumerate() {
        assert_eq!(erase(&mut ledger, erasure), Err(expected), "case {case}");
    }
    assert_eq!(histories(&mut ledger), ["secret-a", "erased", "open-c"]);
}

#[test]
fn the_restricted_values_of_a_rejected_transaction_can_be_erased() {
    let mut ledger = edition_10();
    ledger.submit(ledger.evidence(1)).unwrap();
    let rows = [
        restricted_row("a", 2, "secret-a"),
        restricted_row("b", 1, "secret-b"),
    ];
    let entry = transaction_of(&ledger, &rows);
    assert_eq!(ledger.submit(entry.clone()), Err(VersionConflict));
    erase(&mut ledger, of_values(&[value_in(&entry, "a")])).unwrap();
    assert!(!is_stored(&ledger, "secret-a") && is_stored(&ledger, "secret-b"));
    let all = of_kind(&ledger, EntryKind::NamedValue);
    erase(&mut ledger, all).unwrap();
    sweep(&mut ledger);
    assert!(!is_stored(&ledger, "secret-b"));
    assert!(is_valid_copy(&ledger, &ledger.state));
}

#[test]
fn an_erasure_as_the_first_leaf_is_rejected_and_stops_no_node() {
    for edition in [9, 10] {
        let mut ledger = in_edition(edition);
        let entry = named_value_of(&ledger, &restricted_row("a", 2, "secret"));
        assert_eq!(ledger.submit(entry.clone()), Err(VersionConflict));
        assert_eq!(erase(&mut ledger, of_entry(&entry)), Err(ErasureNotAllowed));
        ledger.submit(ledger.evidence(1)).unwrap();
        erase(&mut ledger, of_entry(&entry)).unwrap();
        assert!(!is_stored(&ledger, "secret"));
    }
}

#[test]
fn before_edition_10_an_erasure_has_no_values() {
    let mut ledger = in_edition(9);
    let entry = named_value_of(&ledger, &restricted_row("a", 1, "secret"));
    ledger.submit(entry.clone()).unwrap();
    let target = ValueId {
        entry_id: id(&entry),
        position: 0,
    };
    assert_eq!(erase(&mut ledger, of_values(&[target])), Err(BodyMalformed));
}

/// Empties the records that the erasure of the kind covers, as a node does. Returns the number of rounds.
fn sweep(ledger: &mut Ledger) -> usize {
    let kind = erased::kinds(&erased::map_of(&ledger.state))
        .unwrap()
        .remove(0);
    let mut sweep = Sweep::new(kind, Swept::default());
    let mut rounds = 0;
    while !sweep.is_done() {
        let keys = sweep.next_keys(&ledger.state).unwrap();
        assert!(keys.is_sorted());
        ledger
            .state
            .commit(keys.into_iter().map(|key| (key, Bytes::new())).collect());
        rounds += 1;
    }
    rounds
}

#[test]
fn an_erasure_of_the_kind_covers_earlier_restricted_values_before_and_after_the_sweep() {
    let mut ledger = edition_10();
    let entry = record(&mut ledger, &three_rows());
    record(&mut ledger, &[public_row("d", 1, "open-d")]);
    let all = of_kind(&ledger, EntryKind::NamedValue);
    record(&mut ledger, &[restricted_row("b", 2, "later")]);
    erase(&mut ledger, all).unwrap();
    assert_eq!(
        erase(&mut ledger, of_values(&[value_in(&entry, "a")])),
        Err(ErasureTwice)
    );

    for is_swept in [false, true] {
        if is_swept {
            sweep(&mut ledger);
        }
        assert_eq!(is_stored(&ledger, "secret-"), !is_swept);
        assert_eq!(histories(&mut ledger), ["erased", "erased later", "open-c"]);
        assert_eq!(
            erased::parts(&ledger.state, &entry).unwrap().values.len(),
            2
        );
        let block = records::read_block(&ledger.state, 1, Bodies::All)
            .unwrap()
            .unwrap();
        assert!(!contains(&block.encode_to_vec(), "secret-"));
        let own = [(0, value_in(&entry, "a").position.into())];
        let request =
            own_values::request(&ledger.chain.id, &key(HEALTH), 2, ledger.now, &own).unwrap();
        let response = own_values::answer(&ledger.chain.id, &ledger.state, &request, 2, ledger.now);
        assert_eq!(response.ok().unwrap().1.bodies, [Bytes::new()]);

        let mut copy = ledger.clone();
        for (key, record) in ledger.state.pairs() {
            let served = erased::served(&ledger.state, key, record.clone()).unwrap();
            copy.state.commit(vec![(key.clone(), served)]);
        }
        assert!(!is_stored(&copy, "secret-"));
        assert!(is_valid_copy(&ledger, &ledger.state) && is_valid_copy(&ledger, &copy.state));
    }
}

#[test]
fn a_sweep_continues_inside_a_block_with_many_values() {
    let mut ledger = edition_10();
    let transaction = |group: usize| {
        let row = |n| restricted_row(&format!("{group}/{n}"), 1, "secret-value");
        transaction_of(&ledger, &Vec::from_iter((0..600).map(row)))
    };
    let entries = (0..3).map(transaction).collect();
    ledger.block(entries);
    let all = of_kind(&ledger, EntryKind::NamedValue);
    erase(&mut ledger, all).unwrap();
    assert!(sweep(&mut ledger) > 1);
    assert!(!is_stored(&ledger, "secret-value"));
}

#[test]
fn a_copy_with_a_changed_missing_or_added_value_or_path_is_rejected() {
    let mut ledger = edition_10();
    let entry = record(&mut ledger, &three_rows());
    record(&mut ledger, &numbered_rows(17));
    record(&mut ledger, &[restricted_row("d", 1, "secret-d")]);
    assert!(
        ledger
            .submit(transaction_of(&ledger, &three_rows()))
            .is_err()
    );
    let target = value_in(&entry, "a");
    erase(&mut ledger, of_values(&[target])).unwrap();
    assert!(is_valid_copy(&ledger, &ledger.state));
    ledger.assert_completed();
    let is_valid_with = |key: &[u8], record: &[u8]| {
        let mut copy = Overlay::new(&ledger.state);
        copy.put(key.to_vec(), record.to_vec());
        is_valid_copy(&ledger, &copy)
    };

    let all = ledger.state.pairs();
    let own = all
        .iter()
        .filter(|(key, _)| [keyspace::BODY, keyspace::WRITE_PATHS].contains(&key[0]));
    assert_eq!(
        all.keys()
            .filter(|key| key[0] == keyspace::WRITE_PATHS)
            .count(),
        3
    );
    for (key, record) in own {
        let mut without = crate::data::state::MemoryState::default();
        without.commit(
            all.clone()
                .into_iter()
                .filter(|(other, _)| other != key)
                .collect(),
        );
        assert!(!is_valid_copy(&ledger, &without), "without {key:02x?}");
        assert!(
            !is_valid_with(key, &[record, &b"x"[..]].concat()),
            "changed {key:02x?}"
        );
        assert_eq!(
            is_valid_with(key, &[]),
            record.is_empty(),
            "empty {key:02x?}"
        );
        let mut next = key.clone();
        *next.last_mut().unwrap() += 1;
        assert!(
            all.contains_key(&next) || !is_valid_with(&next, record),
            "after {key:02x?}"
        );
    }
    let erased_key = records::values::key(&records::place(1, 0), target.position);
    assert!(!is_valid_with(
        &erased_key,
        &entry.values[usize::from(target.position)]
    ));
    let entry_key = keyspace::key(keyspace::ENTRY, &[&records::place(1, 0)]);
    let with_values = v1::SignedEntry {
        body: Bytes::new(),
        ..entry
    };
    assert!(!is_valid_with(&entry_key, &with_values.encode_to_vec()));
}
