//! The rule of transactions: all writes or none, the checks of each value, quotas, and the stored records.

use RejectReason::BodyMalformed;

use super::scene::*;
use super::*;
use crate::data::{admission, keyspace, records};
use crate::engine::apply;
use crate::hash;
use crate::runtime::allowance;
use crate::verify::blocks::{BlockError, Cursor};

#[test]
fn one_conflict_rejects_all_writes_and_the_details_list_every_conflict() {
    let mut ledger = edition_10();
    record(
        &mut ledger,
        &[public_row("a", 1, "a1"), public_row("b", 1, "b1")],
    );
    let rows = [
        public_row("a", 2, "a2"),
        public_row("b", 1, "stale"),
        public_row("c", 1, "c1"),
        public_row("d", 2, "early"),
    ];
    let entry = transaction_of(&ledger, &rows);
    let mut positions = ["b", "d"].map(|name| value_in(&entry, name).position);
    positions.sort_unstable();
    let listed = format!(": {}, {}", positions[0], positions[1]);
    let admitted = admission::admit(&ledger.chain, entry.clone()).unwrap();
    let dry_run = apply::dry_run(&ledger.chain, &ledger.state, &admitted, ledger.now).unwrap();
    assert!(dry_run.rejection.unwrap().detail.ends_with(&listed));
    assert_eq!(ledger.submit(entry), Err(VersionConflict));
    let histories = |ledger: &mut Ledger| ["a", "b", "c", "d"].map(|name| history(ledger, name));
    assert_eq!(histories(&mut ledger), ["a1", "b1", "", ""]);

    record(&mut ledger, &[rows[0].clone(), rows[2].clone()]);
    assert_eq!(histories(&mut ledger), ["a1 a2", "b1", "c1", ""]);
    ledger.assert_completed();
}

#[test]
fn entries_of_one_block_see_the_writes_of_earlier_ones() {
    let mut ledger = edition_10();
    let entries = vec![
        transaction_of(
            &ledger,
            &[public_row("a", 1, "a1"), public_row("b", 1, "b1")],
        ),
        transaction_of(
            &ledger,
            &[public_row("b", 1, "lost"), public_row("c", 1, "lost")],
        ),
        named_value_of(&ledger, &public_row("a", 1, "lost")),
        named_value_of(&ledger, &public_row("a", 2, "a2")),
        transaction_of(
            &ledger,
            &[public_row("a", 3, "a3"), public_row("c", 1, "c1")],
        ),
    ];
    let outcomes = ledger.block(entries).outcomes;
    let accepted = Vec::from_iter(outcomes.iter().map(|outcome| outcome.rejected == 0));
    assert_eq!(accepted, [true, false, false, true, true]);
    let histories = ["a", "b", "c"].map(|name| history(&mut ledger, name));
    assert_eq!(histories, ["a1 a2 a3", "b1", "c1"]);
}

#[test]
fn one_invalid_value_rejects_all_writes() {
    type Change = fn(&mut v1::NamedValue, &mut v1::Write);
    let cases: [(RejectReason, Change); 9] = [
        (FieldOutOfRange, |value, _| value.name.push(' ')),
        (FieldOutOfRange, |value, _| value.value.clear()),
        (FieldOutOfRange, |value, _| {
            value.value = vec![1; MAX_VALUE + 1].into()
        }),
        (FieldOutOfRange, |value, _| value.salt.clear()),
        (FieldOutOfRange, |value, _| value.padding = vec![1].into()),
        (FieldOutOfRange, |_, write| write.restricted = false),
        (SubjectMismatch, |value, _| value.name.push('x')),
        (SubjectMismatch, |value, _| value.version = 2),
        (SubjectMismatch, |_, write| {
            write.name_hash = name_hash(&public(NOTARY), "b").to_bytes()
        }),
    ];
    let mut ledger = edition_10();
    let good = prepared(
        &ledger,
        HEALTH,
        &[public_row("a", 1, "a1"), restricted_row("b", 1, "b1")],
    );
    let mut submit = |mut write: v1::Write, value: Bytes| {
        write.commitment = hash::plain(&value).to_bytes();
        let draft = transaction(vec![good[0].clone(), Prepared { write, value }]);
        ledger.submit(signed(&ledger, draft, HEALTH, &[]))
    };
    for (case, (expected, change)) in cases.into_iter().enumerate() {
        let mut write = good[1].write.clone();
        let mut value = v1::NamedValue::decode(good[1].value.clone()).unwrap();
        change(&mut value, &mut write);
        assert_eq!(
            submit(write, canonical::encode(&value)),
            Err(expected),
            "case {case}"
        );
    }
    let not_canonical = [&good[1].value[..], &[0x18, 1]].concat();
    assert_eq!(
        submit(good[1].write.clone(), not_canonical.into()),
        Err(BodyMalformed)
    );
    submit(good[1].write.clone(), good[1].value.clone()).unwrap();
}

#[test]
fn nobody_writes_the_names_of_another_author() {
    let mut ledger = edition_10();
    let draft = transaction_draft(&ledger, HEALTH, &numbered_rows(2));
    assert_eq!(
        ledger.submit(signed(&ledger, draft, NOTARY, &[])),
        Err(SubjectMismatch)
    );
}

#[test]
fn each_write_counts_towards_the_quota_also_in_a_conflict() {
    let mut ledger = edition_10();
    let spent = |ledger: &Ledger| {
        let hour: v1::AuthorHour = ledger.map(allowance::NAMESPACE, &public(HEALTH)).unwrap();
        (hour.recorded, hour.rejected)
    };
    let entry = record(&mut ledger, &numbered_rows(10));
    let weight = entry.encoded_len() as u64 + 256 + 10 * 128;
    assert_eq!(spent(&ledger), (weight, 0));
    let again = transaction_of(&ledger, &numbered_rows(10));
    assert_eq!(ledger.submit(again), Err(VersionConflict));
    assert_eq!(spent(&ledger), (2 * weight, weight));
}

fn mixed_rows() -> [Row; 3] {
    [
        public_row("open name", 1, "open value"),
        restricted_row("secret name 1", 1, "secret value 1"),
        restricted_row("secret name 2", 1, "secret value 2"),
    ]
}

/// Everybody reads the entry's record, the body and the map.
#[test]
fn a_value_is_stored_only_in_its_own_record() {
    let mut ledger = edition_10();
    record(&mut ledger, &mixed_rows());
    assert!(
        ledger
            .submit(transaction_of(&ledger, &mixed_rows()))
            .is_err()
    );
    for text in ["open value", "secret name 1", "secret value 2"] {
        let records = ledger.state.pairs().iter();
        let holders = records.filter(|(_, record)| contains(record, text));
        let keys = Vec::from_iter(holders.map(|(key, _)| (key[0], key.len())));
        assert_eq!(keys, [(keyspace::BODY, 1 + 12 + 2); 2], "{text}");
    }
}

#[test]
fn the_public_reads_the_writes_and_only_the_public_values_also_of_a_rejected_transaction() {
    let mut ledger = edition_10();
    let entries = [(); 2].map(|()| transaction_of(&ledger, &mixed_rows()));
    let height = ledger.block(entries.to_vec()).header.height;
    let read = |bodies| {
        let block = records::read_block(&ledger.state, height, bodies).unwrap();
        block.unwrap().proposal.unwrap().entries
    };
    assert_eq!(read(Bodies::All), entries);
    assert!(
        read(Bodies::None)
            .iter()
            .all(|entry| entry.body.is_empty() && entry.values.is_empty())
    );
    for entry in read(Bodies::Public) {
        assert!(!contains(&entry.encode_to_vec(), "secret"));
        let envelope = v1::Envelope::decode(entry.envelope).unwrap();
        let writes = recorded::writes(&envelope, &entry.body, &entry.values).unwrap();
        assert_eq!(writes.len(), 3);
        let contents = writes.into_iter().filter_map(|write| write.content);
        assert_eq!(
            Vec::from_iter(contents.map(|content| content.name)),
            ["open name"]
        );
        assert_eq!(recorded::writes(&envelope, &Bytes::new(), &[]), None);
    }
}

#[test]
fn a_follower_of_blocks_notices_a_changed_value_or_a_missing_public_one() {
    let mut ledger = edition_10();
    let start = Cursor::after(
        &ledger.chain.id,
        &records::header_at(&ledger.state, 0).unwrap().unwrap(),
        &[],
    )
    .unwrap();
    let entry = record(&mut ledger, &mixed_rows());
    let open = usize::from(value_in(&entry, "open name").position);
    let secret = usize::from(value_in(&entry, "secret name 1").position);
    let follow = |change: &dyn Fn(&mut Vec<Bytes>)| {
        let mut block = records::read_block(&ledger.state, 1, Bodies::All)
            .unwrap()
            .unwrap();
        change(&mut block.proposal.as_mut().unwrap().entries[0].values);
        start.clone().advance(&block).map(drop)
    };
    assert_eq!(follow(&|_| ()), Ok(()));
    assert_eq!(follow(&|values| values[secret].clear()), Ok(()));
    let wrong = Err(BlockError::Body(id(&entry)));
    assert_eq!(follow(&|values| values[open].clear()), wrong);
    assert_eq!(follow(&|values| values.swap(open, secret)), wrong);
    assert_eq!(follow(&|values| values.clear()), wrong);
}
