//! The heights that members have reported, and the rounds that those heights confirm.

use std::collections::BTreeMap;

use cairn_ledger::data::policy;
use cairn_proto::v1;

/// The most heights that are kept for one member. Fewer rounds than this begin while one read waits.
const MAX_HEIGHTS: usize = 256;

/// For each member and reported height, the newest round in which the member reported that height.
///
/// A later report does not replace an earlier report. Under steady writes, the newest report can always be ahead of the
/// view, and only an earlier report lets the reads of its round finish.
#[derive(Debug, Default)]
pub(super) struct Reports(BTreeMap<u64, BTreeMap<u64, u64>>);

impl Reports {
    /// Records that `member` had signed nothing above `height` at some time after `round` began.
    pub(super) fn insert(&mut self, member: u64, round: u64, height: u64) {
        let heights = self.0.entry(member).or_default();
        heights.insert(height, round);
        if heights.len() > MAX_HEIGHTS {
            heights.pop_first();
        }
    }

    /// The newest round before which `members` had certified nothing above `view_height`, or 0.
    pub(super) fn confirmed_round(
        &self,
        members: &v1::MemberSet,
        me: u64,
        view_height: u64,
    ) -> u64 {
        let mut reported: Vec<(u64, &v1::Member)> = Vec::new();
        for member in &members.members {
            let heights = self.0.get(&member.raft_id);
            let covered = heights.and_then(|heights| heights.range(..=view_height).next_back());
            reported.extend(covered.map(|(_, round)| (*round, member)));
        }
        // A report also counts for all earlier rounds.
        reported.sort_by_key(|(round, _)| std::cmp::Reverse(*round));
        let mut confirming = Vec::new();
        for (round, member) in reported {
            confirming.push(member);
            let decides_alone = member.raft_id == me && is_in_every_quorum(members, me);
            if decides_alone || policy::satisfies(members, &confirming) {
                return round;
            }
        }
        0
    }
}

/// Whether the other members cannot certify without `member`.
pub(super) fn is_in_every_quorum(members: &v1::MemberSet, member: u64) -> bool {
    let all = members.members.iter();
    let others: Vec<_> = all.filter(|other| other.raft_id != member).collect();
    !policy::satisfies(members, &others)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    const ME: u64 = 1;

    pub(crate) fn members(roles: &[i32], threshold: u32, min_roles: u32) -> v1::MemberSet {
        let member = |(raft_id, role): (u64, &i32)| v1::Member {
            raft_id,
            role: *role,
            ..v1::Member::default()
        };
        v1::MemberSet {
            members: (1..).zip(roles).map(member).collect(),
            policy: Some(v1::QuorumPolicy {
                threshold,
                min_roles,
                ..v1::QuorumPolicy::default()
            }),
            ..v1::MemberSet::default()
        }
    }

    /// Reports of round 1, as pairs of a member and a height.
    fn first_round(heights: &[(u64, u64)]) -> Reports {
        let mut reports = Reports::default();
        for (member, height) in heights {
            reports.insert(*member, 1, *height);
        }
        reports
    }

    #[test]
    fn a_round_is_confirmed_by_a_quorum_whose_heights_the_view_covers() {
        let four = members(&[1, 1, 2, 2], 3, 2);
        for (case, heights, round) in [
            ("idle", &[(1, 7), (2, 7), (3, 7)][..], 1),
            ("a member is behind", &[(1, 7), (2, 3), (3, 7)], 1),
            ("no quorum", &[(1, 7), (2, 7)], 0),
            ("a stranger", &[(1, 7), (2, 7), (9, 7)], 0),
            ("this node is behind", &[(1, 7), (2, 8), (3, 8), (4, 8)], 0),
            ("one understates", &[(1, 7), (2, 0), (3, 8), (4, 8)], 0),
            (
                "one overstates",
                &[(1, 7), (2, u64::MAX), (3, 7), (4, 7)],
                1,
            ),
            ("this node does not count", &[(2, 7), (3, 7), (4, 7)], 1),
        ] {
            let confirmed = first_round(heights).confirmed_round(&four, ME, 7);
            assert_eq!(confirmed, round, "{case}");
        }
    }

    #[test]
    fn the_confirming_members_need_the_roles_of_a_quorum() {
        let five = members(&[1, 1, 1, 2, 2], 3, 2);
        let one_role = first_round(&[(1, 7), (2, 7), (3, 7)]);
        assert_eq!(one_role.confirmed_round(&five, ME, 7), 0);
        let two_roles = first_round(&[(1, 7), (2, 7), (4, 7)]);
        assert_eq!(two_roles.confirmed_round(&five, ME, 7), 1);
    }

    #[test]
    fn a_node_that_signs_every_certificate_trusts_only_its_own_height() {
        for set in [
            members(&[1], 1, 1),
            members(&[1, 2, 2], 3, 2),
            members(&[1, 2, 2, 2], 3, 2),
        ] {
            assert_eq!(first_round(&[(1, 7)]).confirmed_round(&set, ME, 7), 1);
            let ahead = first_round(&[(1, 8), (2, 7), (3, 7), (4, 7)]);
            assert_eq!(ahead.confirmed_round(&set, ME, 7), 0);
            assert_eq!(first_round(&[(2, 7)]).confirmed_round(&set, ME, 7), 0);
        }
    }

    #[test]
    fn a_report_confirms_earlier_rounds_but_no_later_round() {
        let four = members(&[1, 1, 2, 2], 3, 2);
        let mut reports = Reports::default();
        reports.insert(1, 5, 7);
        reports.insert(2, 4, 7);
        reports.insert(3, 2, 7);
        assert_eq!(reports.confirmed_round(&four, ME, 7), 2);
        reports.insert(4, 5, 7);
        assert_eq!(reports.confirmed_round(&four, ME, 7), 4);
    }

    #[test]
    fn rounds_are_confirmed_although_the_members_stay_ahead_of_the_view() {
        let four = members(&[1, 1, 2, 2], 3, 2);
        let mut reports = Reports::default();
        for round in 1..1_000 {
            for member in 1..=3 {
                reports.insert(member, round, round + 1);
            }
            assert_eq!(reports.confirmed_round(&four, ME, round), round - 1);
        }
        assert!(
            reports
                .0
                .values()
                .all(|heights| heights.len() == MAX_HEIGHTS)
        );
    }
}
