//! Codes on the ledger: issued, ordered, appealed, released, and what regions hold of others.

use bytes::Bytes;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, CodeStatus, EntryKind, OrderMode, Role};

use super::names::Names;
use crate::fake::Ledger;
use crate::fake::genesis::{AUTHORITY, CREATED_MS, FREE_REGION, HEALTH, OFFICES, REGION, public};
use crate::scene::codes::{DAY, GRANTERS, HOUR, Order, code, codes, issue};

/// Valid until 2100: what holds now is the same on every day on which the tests run.
const LONG: u64 = 4_102_444_800_000;

pub fn record(ledger: &mut Ledger, names: &mut Names) {
    for (name, n) in [
        ("corrected", 1),
        ("yellow", 2),
        ("released", 3),
        ("lapsed", 4),
        ("red", 5),
        ("green", 6),
        ("expired", 7),
        ("unknown", 99),
    ] {
        names.put(name, code(n));
    }
    names.put("authority", hex::encode(public(AUTHORITY)));
    set_rule(ledger);
    issue(ledger, REGION, 1..=6, LONG);
    issue(ledger, REGION, 7..=7, CREATED_MS + DAY);

    let yellow = Order::of(CodeStatus::Yellow, &[(1, 1), (2, 1), (3, 1)]);
    let yellow = yellow.give(ledger);
    names.put("order", yellow);
    appeals(ledger, names, &yellow);
    reject_and_recognise(ledger, &yellow);

    for _ in 0..2 {
        ledger.now += DAY;
        let body = v1::CheckIn {
            region: REGION.to_owned(),
            codes: codes([3]),
            observed_at_ms: ledger.now,
        };
        ledger.submit(EntryKind::CheckIn, &[HEALTH], &[], &body);
    }

    let mut lapsing = Order::of(CodeStatus::Red, &[(4, 1)]);
    lapsing.body.lapses_at_ms = ledger.now + HOUR;
    lapsing.body.on_lapse = CodeStatus::Green.into();
    lapsing.give(ledger);
    // Code 4 is no longer as this order expects it.
    let mut partly = Order::of(CodeStatus::Red, &[(4, 1), (5, 1)]);
    partly.body.mode = OrderMode::CodeByCode.into();
    names.put("partly", partly.give(ledger));

    let revoke = v1::MandateRevoke {
        authority: public(AUTHORITY),
        region: FREE_REGION.to_owned(),
    };
    let kind = EntryKind::MandateRevoke;
    ledger.submit(kind, &GRANTERS, &revoke.authority, &revoke);
}

fn set_rule(ledger: &mut Ledger) {
    let rule = v1::RegionRule {
        region: REGION.to_owned(),
        check_ins: 2,
        consecutive: true,
        day_offset_minutes: 480,
        release_from: vec![CodeStatus::Yellow.into(), CodeStatus::Red.into()],
        release_to: CodeStatus::Green.into(),
        stations: vec![public(HEALTH)],
        check_in_delay_ms: DAY,
        paper_validity_ms: DAY,
        appeals_role: Role::Government.into(),
    };
    ledger.submit(EntryKind::RegionRule, &GRANTERS, &[], &rule);
}

/// Code 1 gets its status back by another order, code 2 does not.
fn appeals(ledger: &mut Ledger, names: &mut Names, order: &Hash) {
    let mut correction = Order::of(CodeStatus::Green, &[(1, 2)]);
    correction.body.corrects = order.to_bytes();
    for (name, n) in [("granted", 1), ("dismissed", 2)] {
        let appeal = v1::Appeal {
            order_id: order.to_bytes(),
            code: code(n).to_bytes(),
            statement_commitment: hash::plain(b"statement").to_bytes(),
        };
        let kind = EntryKind::Appeal;
        let (_, entry) = ledger.submit(kind, &OFFICES[..1], order.as_bytes(), &appeal);
        let appeal = hash::plain(&entry.envelope);
        names.put(name, appeal);
    }
    let correction = correction.give(ledger);
    for (name, correcting) in [
        ("granted", correction.to_bytes()),
        ("dismissed", Bytes::new()),
    ] {
        let appeal = hex::decode(names.get(name)).unwrap();
        let decision = v1::Decision {
            appeal_id: appeal.clone().into(),
            granted: !correcting.is_empty(),
            reasons_commitment: hash::plain(b"reasons").to_bytes(),
            correcting_order_id: correcting,
        };
        let kind = EntryKind::Decision;
        ledger.submit(kind, &OFFICES[1..2], &appeal, &decision);
    }
}

fn reject_and_recognise(ledger: &mut Ledger, order: &Hash) {
    let rejection = v1::OrderRejection {
        region: FREE_REGION.to_owned(),
        genesis_hash: ledger.chain.id.to_bytes(),
        order_id: order.to_bytes(),
        reason: "no ground is named".to_owned(),
        ..Default::default()
    };
    let kind = EntryKind::OrderRejection;
    ledger.submit(kind, &[AUTHORITY], order.as_bytes(), &rejection);
    let elsewhere = [7; 32];
    let recognition = v1::Recognition {
        region: FREE_REGION.to_owned(),
        genesis_hash: elsewhere.to_vec().into(),
        regions: vec!["east".to_owned()],
        statuses: vec![CodeStatus::Green.into()],
        not_after_ms: LONG,
    };
    ledger.submit(
        EntryKind::Recognition,
        &[AUTHORITY],
        &elsewhere,
        &recognition,
    );
}
