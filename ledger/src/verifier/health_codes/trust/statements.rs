//! Which rejections and recognitions go into the next trust file. Both are *statements* of a region.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};

use super::notice::Notice;
use super::rejections::{MAX_REJECTIONS, header_of, is_older, may_have_ended, proven};
use super::{Trust, TrustedLedger};
use crate::apps::health_codes::code::{self, ORDER_REJECTION_NAMESPACE, RECOGNITION_NAMESPACE};
use crate::crypto::hash::Hash;
use crate::encoding::canonical;

/// The kinds of entries that begin a statement.
pub const STATEMENT_KINDS: [EntryKind; 2] = [EntryKind::Recognition, EntryKind::OrderRejection];

/// Where the map has a statement.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct MapKey {
    is_rejection: bool,
    key: Bytes,
}

impl MapKey {
    /// The key of a region's rejection of an order.
    pub fn rejection(chain_id: &[u8], order: &[u8], region: &str) -> MapKey {
        MapKey {
            is_rejection: true,
            key: code::order_rejection_key(chain_id, order, region).into(),
        }
    }

    /// The key of a region's recognition of a ledger.
    pub fn recognition(chain_id: &[u8], region: &str) -> MapKey {
        MapKey {
            is_rejection: false,
            key: code::recognition_key(chain_id, region).into(),
        }
    }

    pub(super) fn of(receipt: &v1::MapReceipt) -> MapKey {
        MapKey {
            is_rejection: receipt.namespace == ORDER_REJECTION_NAMESPACE,
            key: receipt.key.clone(),
        }
    }

    /// The namespace in the map.
    pub fn namespace(&self) -> &'static str {
        if self.is_rejection {
            ORDER_REJECTION_NAMESPACE
        } else {
            RECOGNITION_NAMESPACE
        }
    }

    /// The key within the namespace.
    pub fn key(&self) -> &[u8] {
        &self.key
    }

    /// The order or the ledger, and the region.
    fn parts(&self) -> (&[u8], &[u8]) {
        let rest = self.key.get(if self.is_rejection { 32 } else { 0 }..);
        (rest.and_then(|rest| rest.split_at_checked(32))).unwrap_or_default()
    }

    pub(super) fn is_about(&self, subject: &[u8]) -> bool {
        self.parts().0 == subject
    }

    /// The key that a verified entry writes. The error is its subject, if its body is withheld.
    pub(super) fn written_by(entry: &v1::SignedEntry) -> Option<Result<MapKey, Hash>> {
        let envelope: v1::Envelope = canonical::decode(&entry.envelope).ok()?;
        Some(match envelope.kind() {
            kind if !STATEMENT_KINDS.contains(&kind) => return None,
            _ if entry.body.is_empty() => Err(Hash::from_slice(&envelope.subject)?),
            EntryKind::Recognition => {
                let it: v1::Recognition = canonical::decode(&entry.body).ok()?;
                Ok(MapKey::recognition(&it.genesis_hash, &it.region))
            }
            _ => {
                let it: v1::OrderRejection = canonical::decode(&entry.body).ok()?;
                Ok(MapKey::rejection(
                    &it.genesis_hash,
                    &it.order_id,
                    &it.region,
                ))
            }
        })
    }
}

impl fmt::Display for MapKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (subject, region) = self.parts();
        let (subject, region) = (hex::encode(subject), String::from_utf8_lossy(region));
        if self.is_rejection {
            write!(f, "the rejection of the order {subject} by {region}")
        } else {
            write!(f, "the recognition of the ledger {subject} by {region}")
        }
    }
}

/// What a proof says under the checkpoint of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Standing {
    InForce,
    Ended,
    /// It may have ended between the proof and the checkpoint.
    Unknown,
}

struct Statement<'a> {
    receipt: &'a v1::MapReceipt,
    standing: Standing,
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
            (true, _) => Standing::Ended,
            (false, true) => Standing::Unknown,
            (false, false) => Standing::InForce,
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
    pub named: &'a BTreeSet<MapKey>,
    pub is_export: bool,
}

impl Merge<'_> {
    /// Merges new proofs with those of the present file.
    pub(super) fn with(&self, new: &[v1::MapReceipt], notices: &mut Vec<Notice>) -> Proofs {
        let known = self.present.into_iter().flat_map(Trust::proofs);
        let mut all = read(self.own, new.iter().chain(known));
        self.name_losses(&all, notices);
        // A recognition that no longer counts stays, because without it the gate would follow its policy alone.
        all.retain(|key, it| !key.is_rejection || !may_have_ended(self.own, it.receipt));
        let named = self.named_from_now_on(&all, notices);
        for key in surplus(&all, &named) {
            if all.remove(&key).map(|it| it.standing) == Some(Standing::InForce) {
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
            let is_lost = if key.is_rejection {
                was == Some(Standing::InForce)
            } else {
                // The first news of a revocation can close a gate, too.
                was != is && self.others.iter().any(|it| key.is_about(&it.chain.id.0))
            };
            if is_lost || (self.is_export && self.named.contains(key)) {
                notices.extend(match is {
                    Some(Standing::InForce) => None,
                    Some(Standing::Ended) => Some(Notice::Ended(key.clone())),
                    Some(Standing::Unknown) | None => Some(Notice::NotProven(key.clone())),
                });
            }
        }
    }

    /// For each ledger that an export names, it replaces the recognitions that were named before. A brought file
    /// adds to them, unless that would override a revocation.
    fn named_from_now_on(
        &self,
        all: &Statements<'_>,
        notices: &mut Vec<Notice>,
    ) -> BTreeSet<MapKey> {
        let before = self.present.iter().flat_map(|it| &it.file.recognitions);
        let before: BTreeSet<MapKey> = before.map(MapKey::of).collect();
        let (mut named, candidates) = if self.is_export {
            (self.named.clone(), &before)
        } else {
            (before.clone(), self.named)
        };
        let is_revoked = |key| all.get(key).map(|it| it.standing) == Some(Standing::Ended);
        let deciding = named
            .iter()
            .filter(|key| self.is_export || is_revoked(*key));
        let deciding: Vec<MapKey> = deciding.cloned().collect();
        for key in candidates - &named {
            if deciding.iter().any(|it| it.is_about(key.parts().0)) {
                notices.push(Notice::NotFollowed(key));
            } else {
                named.insert(key);
            }
        }
        named
    }
}

/// What a file has no room for. Regions take turns, each with its newest statements first, so that one region
/// cannot displace those of the others.
fn surplus(all: &Statements<'_>, named: &BTreeSet<MapKey>) -> Vec<MapKey> {
    let mut surplus = Vec::new();
    for is_rejection in [false, true] {
        let of_kind = all.iter().filter(|it| it.0.is_rejection == is_rejection);
        let mut newest_first: Vec<_> = of_kind.collect();
        newest_first.sort_by_key(|(_, statement)| Reverse(statement.leaf_index));
        let (mut turns, mut ranked) = (BTreeMap::new(), BTreeSet::new());
        for (key, statement) in newest_first {
            let is_over = statement.standing != Standing::InForce;
            let turn = turns.entry((key.parts().1, is_over)).or_insert(0);
            *turn += 1;
            ranked.insert((!named.contains(key), is_over, *turn, key));
        }
        let rest = ranked.into_iter().skip(MAX_REJECTIONS);
        surplus.extend(rest.map(|(.., key)| key.clone()));
    }
    surplus
}
