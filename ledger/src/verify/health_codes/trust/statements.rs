//! Which rejections and recognitions go into the next trust file. Both are *statements* of a region.
//!
//! Anybody may export the file that updates a gate, so it proves every statement that a gate might follow. A gate
//! without a region in its policy follows the recognitions that an export has named, so the others are in a second
//! block of the file. The search uses only the members' indexes, because every gate would otherwise read a city's
//! whole log.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use cairn_proto::v1;

use super::map_key::MapKey;
use super::notice::Notice;
use super::rejections::{MAX_REJECTIONS, header_of, is_older, may_have_ended, proven};
use super::{Trust, TrustedLedger};

/// What a proof says under the checkpoint of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum StatementStatus {
    InForce,
    Ended,
    /// It may have ended between the proof and the checkpoint.
    Unknown,
}

struct Statement<'a> {
    receipt: &'a v1::MapReceipt,
    standing: StatementStatus,
    leaf_index: u64,
}

type Statements<'a> = BTreeMap<MapKey, Statement<'a>>;

/// The highest proof of each key. Proofs of absence, and those of another history, are left out.
fn read<'a>(
    own: &TrustedLedger,
    receipts: impl Iterator<Item = &'a v1::MapReceipt>,
) -> Statements<'a> {
    let mut receipts: Vec<_> = receipts.collect();
    receipts.sort_by_cached_key(|receipt| header_of(receipt).height);
    let read = |receipt| {
        let key = MapKey::of(receipt);
        let (has_ended, is_old, leaf_index) = if key.is_rejection {
            let state: v1::OrderRejectionState = proven(own, receipt).ok()?;
            let is_old = may_have_ended(own, receipt);
            (state.rejection?.revoke, is_old, state.leaf_index)
        } else {
            let state: v1::RecognitionState = proven(own, receipt).ok()?;
            (state.revoked, is_older(own, receipt), state.leaf_index)
        };
        let standing = match (has_ended, is_old) {
            (true, _) => StatementStatus::Ended,
            (false, true) => StatementStatus::Unknown,
            (false, false) => StatementStatus::InForce,
        };
        let statement = Statement {
            receipt,
            standing,
            leaf_index,
        };
        Some((key, statement))
    };
    receipts.into_iter().filter_map(read).collect()
}

/// The proofs of a file, each list ascending by key.
#[derive(Default)]
pub(super) struct Proofs {
    pub rejections: Vec<v1::MapReceipt>,
    pub named_recognitions: Vec<v1::MapReceipt>,
    pub other_recognitions: Vec<v1::MapReceipt>,
}

/// What the next file is, apart from its statements.
pub(super) struct Merge<'a> {
    pub present: Option<&'a Trust>,
    pub own: &'a TrustedLedger,
    pub others: &'a [TrustedLedger],
    /// What an export has named.
    pub named: &'a BTreeSet<MapKey>,
}

impl Merge<'_> {
    /// Merges new proofs with those of the present file.
    pub(super) fn with(&self, new: &[v1::MapReceipt], notices: &mut Vec<Notice>) -> Proofs {
        let known = self.present.into_iter().flat_map(Trust::proofs);
        let mut all = read(self.own, new.iter().chain(known));
        self.name_losses(&all, notices);
        // A recognition that no longer counts stays, because without it the gate would follow its policy alone.
        all.retain(|key, it| !key.is_rejection || !may_have_ended(self.own, it.receipt));
        let named = self.named_from_now_on();
        for key in surplus(&all, |key| {
            named.contains(key) || (!key.is_rejection && self.has_ledger_of(key))
        }) {
            if all.remove(&key).map(|it| it.standing) == Some(StatementStatus::InForce) {
                notices.push(Notice::NoRoom(key));
            }
        }
        let mut proofs = Proofs::default();
        for (key, statement) in all {
            let list = match (key.is_rejection, named.contains(&key)) {
                (true, _) => &mut proofs.rejections,
                (false, true) => &mut proofs.named_recognitions,
                (false, false) => &mut proofs.other_recognitions,
            };
            list.push(statement.receipt.clone());
        }
        proofs
    }

    /// Names what does not count, although it did before, or the user has named it.
    fn name_losses(&self, all: &Statements<'_>, notices: &mut Vec<Notice>) {
        let before = self.present.map(|it| read(it.own(), it.proofs()));
        let before = before.unwrap_or_default();
        for key in before.keys().chain(all.keys()).collect::<BTreeSet<_>>() {
            let [was, is] = [&before, all].map(|it| it.get(key).map(|it| it.standing));
            let [was_at, is_at] = [&before, all].map(|it| it.get(key).map(|it| it.leaf_index));
            if (was, is) == (Some(StatementStatus::Ended), Some(StatementStatus::InForce))
                && is_at <= was_at
            {
                notices.push(Notice::Revived(key.clone()));
            }
            let is_lost = if key.is_rejection {
                was == Some(StatementStatus::InForce)
            } else {
                // The first news of a revocation can close a gate, too.
                was != is && self.has_ledger_of(key)
            };
            if is_lost || self.named.contains(key) {
                notices.extend(match is {
                    Some(StatementStatus::InForce) => None,
                    Some(StatementStatus::Ended) => Some(Notice::Ended(key.clone())),
                    Some(StatementStatus::Unknown) | None => Some(Notice::NotProven(key.clone())),
                });
            }
        }
    }

    /// For each ledger that an export names, its names replace the earlier ones.
    fn named_from_now_on(&self) -> BTreeSet<MapKey> {
        let before = self
            .present
            .iter()
            .flat_map(|trust| &trust.file.recognitions);
        let is_kept = |key: &MapKey| !self.named.iter().any(|new| new.is_about(key.parts().0));
        let kept = before.map(MapKey::of).filter(is_kept);
        kept.chain(self.named.iter().cloned()).collect()
    }

    fn has_ledger_of(&self, key: &MapKey) -> bool {
        self.others.iter().any(|it| key.is_about(&it.chain.id.0))
    }
}

/// What a file has no room for. Regions take turns, each with its newest statements first, so that one region
/// cannot displace those of the others.
fn surplus(all: &Statements<'_>, comes_first: impl Fn(&MapKey) -> bool) -> Vec<MapKey> {
    let mut surplus = Vec::new();
    for is_rejection in [false, true] {
        let of_kind = all.iter().filter(|it| it.0.is_rejection == is_rejection);
        let mut newest_first: Vec<_> = of_kind.collect();
        newest_first.sort_by_key(|(_, statement)| Reverse(statement.leaf_index));
        let (mut turns, mut ranked) = (BTreeMap::new(), BTreeSet::new());
        for (key, statement) in newest_first {
            let is_over = statement.standing != StatementStatus::InForce;
            let turn = turns.entry((key.parts().1, is_over)).or_insert(0);
            *turn += 1;
            ranked.insert((!comes_first(key), is_over, *turn, key));
        }
        let rest = ranked.into_iter().skip(MAX_REJECTIONS);
        surplus.extend(rest.map(|(.., key)| key.clone()));
    }
    surplus
}
