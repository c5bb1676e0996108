//! Which of two sequences of members is the present one, if a restart has dropped a change of members.
//!
//! The numbers of the dropped epochs are then used again, so a number alone does not identify members.

use cairn_proto::v1;

use super::{Epochs, restart_of};
use crate::chain;

impl Epochs {
    /// Whether this header, or one of these changes, has other members for a known epoch.
    pub fn differs_from(&self, header: Option<&v1::Header>, changes: &[v1::EpochChange]) -> bool {
        let mut sets = changes
            .iter()
            .filter_map(|change| change.next_members.as_ref());
        sets.any(|set| self.set(set.epoch).is_some_and(|known| known != set))
            || header.is_some_and(|header| {
                let known = self.set(header.epoch).map(chain::members_hash);
                known.is_some_and(|known| header.members_hash != known.0[..])
            })
    }

    /// The newest restart.
    pub fn last_restart(&self) -> Option<v1::MembershipRestart> {
        restarts_in(&self.changes).next_back()
    }

    /// If a restart among these epochs has dropped some of `other`: the last epoch and the last block that both
    /// have. Of restarts that drop each other, the later one counts. Two different changes without a restart are a
    /// fork, and neither counts.
    pub fn abandons(&self, other: &Epochs) -> Option<(u64, u64)> {
        let mut both = self.changes.iter().zip(&other.changes);
        let epoch = both.position(|(a, b)| a.next_members != b.next_members)? as u64;
        let from = [self, other]
            .into_iter()
            .filter_map(|it| it.restarted_from(epoch))
            .min()?;
        let latest = |it: &Epochs| {
            restarts_in(it.changes_after(epoch))
                .map(|it| it.restarted_at_ms)
                .max()
        };
        (latest(self) > latest(other)).then_some((epoch, from))
    }
}

fn restarts_in(
    changes: &[v1::EpochChange],
) -> impl DoubleEndedIterator<Item = v1::MembershipRestart> {
    changes
        .iter()
        .filter_map(|change| restart_of(change.restart.as_ref()?).ok())
}
