//! Codes on the ledger: issued, ordered, appealed, released, and what regions hold of others.

use bytes::Bytes;
use cairn_ledger::code::{changes_root, holder_commitment};
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, CodeStatus, EntryKind, OrderMode, Role};

use super::names::Names;
use crate::fake::ledger::{
    AUTHORITY, CREATED_MS, FREE_REGION, HEALTH, OFFICES, REGION, Recorded, public,
};
use crate::scene::city::{DAY, HOUR, ID_CARD, SALT};

/// Valid until 2100: what holds now is the same on every day on which the tests run.
const LONG: u64 = 4_102_444_800_000;
/// Two offices that grant mandates.
const GRANTERS: [u8; 2] = [OFFICES[0], OFFICES[1]];
/// The authority, and who approves its orders.
const BOTH: [u8; 2] = [AUTHORITY, HEALTH];

pub fn code(n: u8) -> Hash {
    Hash([n; 32])
}

fn codes(range: impl IntoIterator<Item = u8>) -> Bytes {
    range.into_iter().flat_map(|n| code(n).0).collect()
}

pub fn record(ledger: &mut Recorded, names: &mut Names) {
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
    issue(ledger, 1..=6, LONG);
    issue(ledger, 7..=7, CREATED_MS + DAY);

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

fn set_rule(ledger: &mut Recorded) {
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

fn issue(ledger: &mut Recorded, range: std::ops::RangeInclusive<u8>, valid_until_ms: u64) {
    let holder = holder_commitment(&SALT, ID_CARD);
    let body = v1::CodeIssue {
        region: REGION.to_owned(),
        codes: codes(range.clone()),
        valid_until_ms,
        holders: range.flat_map(|_| holder.0).collect(),
    };
    ledger.submit(EntryKind::CodeIssue, &[AUTHORITY], &[], &body);
}

/// An order with the sequences that it expects of its codes.
struct Order {
    body: v1::StatusOrder,
    changes: Vec<(u8, u64)>,
}

impl Order {
    fn of(status: CodeStatus, changes: &[(u8, u64)]) -> Order {
        let hashed = changes.iter().map(|(n, sequence)| (code(*n).0, *sequence));
        let body = v1::StatusOrder {
            region: REGION.to_owned(),
            reason: "exposure".to_owned(),
            legal_basis: "Order 12/2022".to_owned(),
            status: status.into(),
            evidence_commitment: hash::plain(b"").to_bytes(),
            appeal_contact: "tel. 12345".to_owned(),
            count: u32::try_from(changes.len()).unwrap(),
            changes_root: changes_root(hashed).to_bytes(),
            mode: OrderMode::AllOrNothing.into(),
            operator: "desk 7".to_owned(),
            rule_version: "2022-3".to_owned(),
            ..Default::default()
        };
        Order {
            body,
            changes: changes.to_vec(),
        }
    }

    /// Records the order and its codes, which only auditors are shown; the order's id.
    fn give(self, ledger: &mut Recorded) -> Hash {
        let (_, entry) = ledger.submit(EntryKind::StatusOrder, &BOTH, &[], &self.body);
        let id = hash::plain(&entry.envelope);
        let chunk = v1::StatusChunk {
            order_id: id.to_bytes(),
            first_change: 0,
            codes: codes(self.changes.iter().map(|(n, _)| *n)),
            expected_sequences: self.changes.iter().map(|(_, sequence)| *sequence).collect(),
            blind: vec![17; 32].into(),
        };
        let mut draft = ledger.draft(EntryKind::StatusChunk, id.as_bytes(), &chunk);
        draft.visibility = v1::Visibility::Restricted;
        let entry = ledger.sign(draft, &[AUTHORITY]);
        ledger.record(entry);
        id
    }
}

/// Code 1 gets its status back by another order, code 2 does not.
fn appeals(ledger: &mut Recorded, names: &mut Names, order: &Hash) {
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

fn reject_and_recognise(ledger: &mut Recorded, order: &Hash) {
    let rejection = v1::OrderRejection {
        region: FREE_REGION.to_owned(),
        genesis_hash: ledger.chain.id.to_bytes(),
        order_id: order.to_bytes(),
        reason: "no ground is named".to_owned(),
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
