//! Steps that issue health codes and change their status.

use std::ops::RangeInclusive;

use bytes::Bytes;
use cairn_ledger::apps::health_codes::code::{changes_root, holder_commitment};
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, CodeStatus, EntryKind, OrderMode};

use crate::fake::Ledger;
use crate::fake::genesis::{AUTHORITY, HEALTH, OFFICES, REGION};

pub const HOUR: u64 = 3_600_000;
pub const DAY: u64 = 24 * HOUR;
/// All codes are bound to this ID card, with this salt.
pub const ID_CARD: &str = "11010519491231002X";
pub const SALT: [u8; 32] = [5; 32];
/// Two offices that grant mandates.
pub const GRANTERS: [u8; 2] = [OFFICES[0], OFFICES[1]];
/// The authority, and who approves its orders.
const BOTH: [u8; 2] = [AUTHORITY, HEALTH];

pub fn code(n: u8) -> Hash {
    Hash([n; 32])
}

pub fn codes(range: impl IntoIterator<Item = u8>) -> Bytes {
    range.into_iter().flat_map(|n| code(n).0).collect()
}

pub fn issue(ledger: &mut Ledger, region: &str, range: RangeInclusive<u8>, valid_until_ms: u64) {
    let holder = holder_commitment(&SALT, ID_CARD);
    let body = v1::CodeIssue {
        region: region.to_owned(),
        codes: codes(range.clone()),
        valid_until_ms,
        holders: range.flat_map(|_| holder.0).collect(),
        ..Default::default()
    };
    ledger.submit(EntryKind::CodeIssue, &[AUTHORITY], &[], &body);
}

/// An order with the sequences that it expects of its codes.
pub struct Order {
    pub body: v1::StatusOrder,
    changes: Vec<(u8, u64)>,
}

impl Order {
    pub fn of(status: CodeStatus, changes: &[(u8, u64)]) -> Order {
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

    /// Records the order and its codes, and returns its id.
    pub fn give(self, ledger: &mut Ledger) -> Hash {
        let (_, entry) = ledger.submit(EntryKind::StatusOrder, &BOTH, &[], &self.body);
        let id = hash::plain(&entry.envelope);
        complete_order(ledger, &id, &self.changes);
        id
    }
}

/// Records the codes of an order with their expected sequences. Only auditors are shown them.
pub fn complete_order(ledger: &mut Ledger, id: &Hash, changes: &[(u8, u64)]) {
    let chunk = v1::StatusChunk {
        order_id: id.to_bytes(),
        first_change: 0,
        codes: codes(changes.iter().map(|(n, _)| *n)),
        expected_sequences: changes.iter().map(|(_, sequence)| *sequence).collect(),
        blind: vec![17; 32].into(),
    };
    let mut draft = ledger.draft(EntryKind::StatusChunk, id.as_bytes(), &chunk);
    draft.visibility = v1::Visibility::Restricted;
    let entry = ledger.sign(draft, &[AUTHORITY]);
    ledger.record(entry);
}
