//! Where the map has a region's rejection of an order, or its recognition of a ledger.

use std::fmt;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};

use crate::apps::health_codes::code::{self, ORDER_REJECTION_NAMESPACE, RECOGNITION_NAMESPACE};
use crate::encoding::canonical;
use crate::hash::Hash;

/// The kinds of entries that begin a rejection or recognition.
pub const STATEMENT_KINDS: [EntryKind; 2] = [EntryKind::Recognition, EntryKind::OrderRejection];

/// Where the map has a rejection or recognition.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct MapKey {
    pub(super) is_rejection: bool,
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
    pub(super) fn parts(&self) -> (&[u8], &[u8]) {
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
