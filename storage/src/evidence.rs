//! Evidence of equivocation, stored beside the ledger's state: one proof per member and height.
//!
//! The space for each member's evidence is limited, so one member cannot displace proofs against
//! another. An unreadable record does not hide others. What proves an equivocation is defined in
//! `cairn_ledger::verify::equivocation`.

use cairn_proto::v1;
use prost::Message as _;

use crate::disk::{Batch, Durability, Limit};
use crate::state_store::{OWN, StateStore, StoreError};

/// Key prefix of evidence; the member's raft_id (8) and the height (8) follow.
const EQUIVOCATIONS: [u8; 2] = [OWN, b'e'];
/// The number of heights for which one member's equivocations are kept, with about 900 bytes each.
/// Further ones would only use space.
pub const MAX_EQUIVOCATIONS_OF_A_MEMBER: usize = 100;
/// Records read per scan.
const EVIDENCE_AT_A_TIME: usize = 256;

/// A member's equivocation at one height. One proof of it is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EquivocationKey {
    /// The member.
    pub raft_id: u64,
    /// The height of both headers.
    pub height: u64,
}

impl EquivocationKey {
    /// The bytes used in keys and page tokens.
    pub fn to_bytes(self) -> [u8; 16] {
        (u128::from(self.raft_id) << 64 | u128::from(self.height)).to_be_bytes()
    }

    /// Parses exactly these 16 bytes.
    pub fn from_slice(bytes: &[u8]) -> Option<EquivocationKey> {
        let (raft_id, height) = bytes.split_first_chunk()?;
        Some(EquivocationKey {
            raft_id: u64::from_be_bytes(*raft_id),
            height: u64::from_be_bytes(height.try_into().ok()?),
        })
    }

    fn key(self) -> Vec<u8> {
        [&EQUIVOCATIONS[..], &self.to_bytes()].concat()
    }
}

impl StateStore {
    /// Replaces all evidence in a state that came from another node. That node shows its own
    /// evidence; this node must not lose what it found itself.
    pub fn replace_equivocations(
        &self,
        evidence: &[(EquivocationKey, v1::Equivocation)],
    ) -> Result<(), StoreError> {
        let mut batch = Batch::new();
        batch.delete_range(&EQUIVOCATIONS[..], &[OWN, EQUIVOCATIONS[1] + 1][..]);
        for (equivocation, evidence) in evidence {
            batch.put(equivocation.key(), evidence.encode_to_vec());
        }
        self.disk().write(&batch, Durability::Buffered)?;
        Ok(())
    }

    /// Stores the proof of an equivocation, durably. Returns false if one for this height is stored
    /// already, or the member's limit is reached.
    pub fn put_equivocation(
        &self,
        equivocation: EquivocationKey,
        evidence: &v1::Equivocation,
    ) -> Result<bool, StoreError> {
        let key = equivocation.key();
        let of_the_member = &key[..key.len() - size_of::<u64>()];
        let most = Limit::pairs(MAX_EQUIVOCATIONS_OF_A_MEMBER);
        if self.disk().get(&key)?.is_some()
            || self.disk().scan(of_the_member, &[], most)?.len() >= MAX_EQUIVOCATIONS_OF_A_MEMBER
        {
            return Ok(false);
        }
        let mut batch = Batch::new();
        batch.put(key, evidence.encode_to_vec());
        self.disk().write(&batch, Durability::Synced)?;
        Ok(true)
    }

    /// All evidence.
    pub fn list_equivocations(
        &self,
    ) -> Result<Vec<(EquivocationKey, v1::Equivocation)>, StoreError> {
        self.equivocations_after(None, usize::MAX)
    }

    /// The evidence of a damaged state, up to the first record that cannot be read, and from the next member on.
    pub fn readable_equivocations(
        &self,
        members: impl Iterator<Item = u64>,
    ) -> Vec<(EquivocationKey, v1::Equivocation)> {
        let of = |raft_id: u64| {
            let before = raft_id.checked_sub(1).map(|raft_id| EquivocationKey {
                raft_id,
                height: u64::MAX,
            });
            let next = move |after| self.equivocations_after(after, 1).ok()?.pop();
            std::iter::successors(next(before), move |(key, _)| next(Some(*key)))
                .take_while(move |(key, _)| key.raft_id == raft_id)
        };
        members.flat_map(of).collect()
    }

    /// At most `limit` pieces of evidence after `after`, ordered by member and height. An
    /// unreadable record is logged and skipped, so that it does not hide the others.
    pub fn equivocations_after(
        &self,
        after: Option<EquivocationKey>,
        limit: usize,
    ) -> Result<Vec<(EquivocationKey, v1::Equivocation)>, StoreError> {
        // The next possible key is this one with a zero byte appended.
        let successor = |key: &[u8]| [key, &[0]].concat();
        let mut from = after.map_or_else(Vec::new, |after| successor(&after.key()));
        let mut found = Vec::new();
        while found.len() < limit {
            let page = Limit::pairs((limit - found.len()).min(EVIDENCE_AT_A_TIME));
            let page = self.disk().scan(&EQUIVOCATIONS, &from, page)?;
            let Some((last, _)) = page.last() else {
                break;
            };
            from = successor(last);
            found.extend(page.iter().filter_map(|(key, record)| {
                let equivocation = EquivocationKey::from_slice(&key[EQUIVOCATIONS.len()..]);
                let read = equivocation.zip(v1::Equivocation::decode(record.clone()).ok());
                if read.is_none() {
                    tracing::warn!(?key, "skipping an unreadable record of evidence");
                }
                read
            }));
        }
        Ok(found)
    }
}
