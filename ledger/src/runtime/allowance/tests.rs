//! Tests of authors' quotas.

#![allow(clippy::unwrap_used)]

use cairn_proto::v1::{self, EntryKind, RejectReason};

use super::*;
use crate::data::admission;
use crate::data::{keyspace, map};
use crate::engine::apply::{self, Applied};
use crate::testing::*;

/// An entry that no rule takes, of nearly `MAX_ENTRY_BYTES`.
fn junk(ledger: &Ledger, author: u8) -> v1::SignedEntry {
    let mut draft = ledger.evidence_draft(0);
    draft.body = vec![0xff; MAX_ENTRY_BYTES as usize - 1_000].into();
    ledger.compose(draft, author, &[])
}

fn written(applied: &Applied) -> u64 {
    let pairs = applied.writes.iter();
    pairs
        .map(|(key, value)| (key.len() + value.len()) as u64)
        .sum()
}

fn hour(ledger: &Ledger, author: u8) -> v1::AuthorHour {
    ledger.map(NAMESPACE, &public(author)).unwrap()
}

/// Whatever leads proposes all that it is handed: the bound is the ledger's.
#[test]
fn an_author_fills_no_disk_with_what_is_rejected() {
    let mut ledger = Ledger::new();
    // The end of an hour is far.
    ledger.now = START.next_multiple_of(HOUR_MS);
    let (mut kept, mut submitted, mut recorded) = (0, 0, 0);
    while submitted < 2 * MAX_REJECTED {
        let entries: Vec<_> = (0..8).map(|_| junk(&ledger, HEALTH)).collect();
        submitted += 8 * u64::from(MAX_ENTRY_BYTES);
        let applied = ledger.block(entries);
        kept += written(&applied);
        recorded += applied.outcomes.len();
        assert_eq!(applied.outcomes.len() + applied.dropped.len(), 8);
    }
    let most = MAX_REJECTED + u64::from(MAX_ENTRY_BYTES);
    assert!(
        kept < most + (1 << 20),
        "{kept} bytes of {recorded} entries"
    );

    // Nothing more of it is even judged; others go on; and the next hour is another one.
    let document = |n| ledger.evidence_draft(n);
    let (good, others) = (
        ledger.compose(document(1), HEALTH, &[]),
        ledger.compose(document(2), OTHER_HEALTH, &[]),
    );
    let dry_run_reason = |ledger: &Ledger, now| {
        let admitted = admission::admit(&ledger.chain, good.clone()).unwrap();
        apply::drop_reason(&ledger.chain, &ledger.state, &admitted, now).unwrap()
    };
    let now = ledger.now;
    assert_eq!(
        dry_run_reason(&ledger, now),
        Some(RejectReason::AllowanceSpent)
    );
    let applied = ledger.block(vec![good.clone(), others]);
    assert_eq!((applied.outcomes.len(), applied.dropped.len()), (1, 1));
    assert_eq!(applied.dropped[0].entry_id, id(&good));
    assert!(has_document(&ledger, 2) && !has_document(&ledger, 1));

    let next = now.next_multiple_of(HOUR_MS);
    assert_eq!(dry_run_reason(&ledger, next), None);
    ledger.now = next;
    let mut late = ledger.evidence_draft(1);
    late.not_after_ms = next + ENTRY_TTL;
    let late = ledger.compose(late, HEALTH, &[]);
    assert_eq!(ledger.submit(late), Ok(1));
    let spent = hour(&ledger, HEALTH);
    assert_eq!((spent.hour, spent.rejected), (next / HOUR_MS, 0));
}

#[test]
fn nor_with_what_is_accepted() {
    let mut ledger = Ledger::new();
    let entry = ledger.evidence(1);
    assert_eq!(ledger.submit(entry), Ok(0));
    let spent = hour(&ledger, NOTARY);
    assert!(
        (ENTRY_OVERHEAD..ENTRY_OVERHEAD + 600).contains(&spent.recorded),
        "{spent:?}"
    );
    assert_eq!(spent.rejected, 0);

    let full = v1::AuthorHour {
        recorded: MAX_RECORDED,
        ..spent
    };
    let key = map::map_key(NAMESPACE, &public(NOTARY));
    let key = keyspace::key(keyspace::MAP_VALUE, &[key.as_bytes()]);
    ledger.state.commit(vec![(key, canonical::encode(&full))]);
    // The cache still has the value that the map's root covers.
    ledger.cache = map::MapCache::new(0).into();
    let applied = ledger.block(vec![ledger.evidence(2)]);
    assert_eq!((applied.outcomes.len(), applied.dropped.len()), (0, 1));
}

/// The same entry twice, or one without its approval, is nobody's fault but of who hands it on.
#[test]
fn nobody_spends_anothers_hour() {
    let mut ledger = Ledger::new();
    let rejected = junk(&ledger, HEALTH);
    assert!(ledger.submit(rejected.clone()).is_err());
    let spent = hour(&ledger, HEALTH);
    let rule = v1::RegionRule::default();
    let unapproved = ledger.draft(EntryKind::RegionRule, &[], &rule);
    let unapproved = ledger.compose(unapproved, GOVERNMENT, &[]);
    let applied = ledger.block(vec![rejected.clone(), rejected, unapproved]);
    assert!(applied.outcomes.is_empty());
    assert_eq!(hour(&ledger, HEALTH), spent);
    assert_eq!(
        ledger.map::<v1::AuthorHour>(NAMESPACE, &public(GOVERNMENT)),
        None
    );
}
