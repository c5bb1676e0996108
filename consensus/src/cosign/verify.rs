//! Verifies a cosignature that another member sent, before it is stored or counted.

use std::sync::Arc;

use cairn_ledger::chain::Chain;
use cairn_ledger::data::{checkpoint, header};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use super::KnownEpochs;
use crate::peers::log_throttle::{LogThrottle, ProblemKind};
use crate::peers::members_clock::MembersClock;
use crate::peers::message_checks::Bounds;

/// The result of checking a cosignature.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CosignatureCheck {
    Valid,
    Invalid,
    /// The header belongs to an epoch that this node does not know yet.
    UnknownEpoch,
}

/// What a cosignature is checked against.
pub(super) struct Verifier {
    pub(super) chain: Arc<Chain>,
    pub(super) clock: Arc<MembersClock>,
    pub(super) epochs: Arc<KnownEpochs>,
    pub(super) log_throttle: LogThrottle,
}

impl Verifier {
    pub(super) fn new(
        chain: Arc<Chain>,
        clock: Arc<MembersClock>,
        epochs: Arc<KnownEpochs>,
    ) -> Self {
        Self {
            chain,
            clock,
            epochs,
            log_throttle: LogThrottle::default(),
        }
    }

    /// Checks that `notice` is a valid cosignature of `member` for the header in it.
    pub(super) fn check(&self, member: u64, notice: &v1::CosignatureNotice) -> CosignatureCheck {
        let checked = self.try_check(member, notice);
        if checked == CosignatureCheck::Invalid
            && let Some(times) = self.log_throttle.record(member, ProblemKind::Cosignature)
        {
            tracing::warn!(
                member,
                notice.height,
                times,
                "a member sent an invalid cosignature"
            );
        }
        checked
    }

    /// Like [`Self::check`], without logging.
    pub(super) fn try_check(
        &self,
        member: u64,
        notice: &v1::CosignatureNotice,
    ) -> CosignatureCheck {
        let (Some(hash), Some(cosignature), Ok(header)) = (
            Hash::from_slice(&notice.header_hash),
            &notice.cosignature,
            header::read(&self.chain.id, &notice.header),
        ) else {
            return CosignatureCheck::Invalid;
        };
        let agrees = checkpoint::header_hash(&notice.header) == hash
            && header.height == notice.height
            && Bounds::now(&self.chain, &*self.clock)
                .entry(header.height)
                .is_ok();
        if !agrees || !checkpoint::is_well_formed(cosignature) {
            return CosignatureCheck::Invalid;
        }
        let epochs = self.epochs.get();
        let Some(members) = epochs.set(header.epoch) else {
            return CosignatureCheck::UnknownEpoch;
        };
        let signer = checkpoint::verify_cosignature_once(&self.chain, members, &hash, cosignature);
        if signer.is_ok_and(|signer| signer.raft_id == member) {
            CosignatureCheck::Valid
        } else {
            CosignatureCheck::Invalid
        }
    }
}
