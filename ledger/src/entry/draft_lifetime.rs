//! How long the parties have to sign a draft.
//!
//! A signature cannot be revoked, so a dishonest member with a copy of a signed draft can record it until it expires.
//! Only routine decisions of several institutions get days. The rules enforce just the limit in the genesis.

use cairn_proto::v1::EntryKind;

use crate::chain::Chain;

/// The lifetime of all other drafts, such as an order for health codes, which must not take effect days later.
const SHORT_MS: u64 = 12 * 3_600_000;

/// The lifetime of a new draft. It is at most half of what the genesis allows, which leaves room for clock
/// differences.
pub fn of(chain: &Chain, kind: EntryKind) -> u64 {
    within(chain.limits().max_entry_lifetime_ms, kind)
}

fn within(limit_ms: u64, kind: EntryKind) -> u64 {
    let longest_ms = limit_ms / 2;
    if is_routine_decision(kind) {
        longest_ms
    } else {
        longest_ms.min(SHORT_MS)
    }
}

/// A disaster recovery is excluded: if it could begin days later, it could create a second history.
fn is_routine_decision(kind: EntryKind) -> bool {
    matches!(
        kind,
        EntryKind::MembershipChange
            | EntryKind::MembershipPreparation
            | EntryKind::AuthorRegister
            | EntryKind::AuthorRekey
            | EntryKind::AuthorRevoke
            | EntryKind::MandateGrant
            | EntryKind::MandateRevoke
            | EntryKind::RulesChange
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_MS: u64 = 3_600_000;

    #[test]
    fn only_routine_decisions_last_longer_than_twelve_hours() {
        let hours = |limit: u64, kind| within(limit * HOUR_MS, kind) / HOUR_MS;
        for kind in [EntryKind::MembershipPreparation, EntryKind::RulesChange] {
            assert_eq!([192, 24, 2].map(|limit| hours(limit, kind)), [96, 12, 1]);
        }
        for kind in [
            EntryKind::StatusOrder,
            EntryKind::BodyErasure,
            EntryKind::MembershipRestart,
            EntryKind::Transaction,
        ] {
            assert_eq!([192, 24, 2].map(|limit| hours(limit, kind)), [12, 12, 1]);
        }
    }
}
