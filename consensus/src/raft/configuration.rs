//! The steps from Raft's configuration to the certified members.
//!
//! New nodes become learners first. Then the voters of one epoch are replaced by those of a later
//! one, always by way of a joint configuration. So the voters are the members of one epoch, or of two
//! during a change; followers accept nothing else (`peers::message_checks::configuration`).

use std::collections::BTreeSet;

use crate::types::{Membership, StoredMembership};

/// The sets of voters and the nodes in Raft's configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Configuration {
    pub(crate) configs: Vec<BTreeSet<u64>>,
    pub(crate) nodes: BTreeSet<u64>,
}

impl Configuration {
    pub(crate) fn of(stored: &StoredMembership) -> Self {
        Self {
            configs: stored.membership().get_joint_config().clone(),
            nodes: stored.nodes().map(|(id, _)| *id).collect(),
        }
    }

    /// The next configuration on the way to the voters `members` and the learners `incoming`. `None`:
    /// there is nothing to do now. `caught_up` says whether a node runs and has almost all of the log.
    pub(crate) fn next(
        &self,
        members: &BTreeSet<u64>,
        incoming: &BTreeSet<u64>,
        caught_up: impl Fn(u64) -> bool,
    ) -> Option<Configuration> {
        let voters = self.configs.last()?;
        let nodes = voters.iter().chain(members).chain(incoming);
        let mut next = Configuration {
            configs: vec![voters.clone()],
            nodes: nodes.copied().collect(),
        };
        if next != *self {
            return Some(next);
        }
        // A voter that has not caught up would make every quorum harder to reach. But members that
        // left must not stay voters because of a new node that never starts: their nodes get stopped.
        let all_new_are_ready = members.difference(voters).all(|id| caught_up(*id));
        let ready = members.iter().filter(|id| caught_up(**id)).count();
        let can_release = !voters.is_subset(members) && 2 * ready > members.len();
        next.configs.push(members.clone());
        (members != voters && (all_new_are_ready || can_release)).then_some(next)
    }
}

impl From<Configuration> for Membership {
    fn from(configuration: Configuration) -> Membership {
        Membership::new_with_defaults(configuration.configs, configuration.nodes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(ids: &[u64]) -> BTreeSet<u64> {
        ids.iter().copied().collect()
    }

    fn at(configs: &[&[u64]], nodes: &[u64]) -> Configuration {
        Configuration {
            configs: configs.iter().map(|config| ids(config)).collect(),
            nodes: ids(nodes),
        }
    }

    /// All configurations that follow `from`, if only the nodes `ready` have caught up.
    fn path(
        from: &Configuration,
        members: &[u64],
        incoming: &[u64],
        ready: &[u64],
    ) -> Vec<Configuration> {
        let next =
            |now: &Configuration| now.next(&ids(members), &ids(incoming), |id| ready.contains(&id));
        std::iter::successors(next(from), next).take(10).collect()
    }

    const FOUR: &[u64] = &[1, 2, 3, 4];
    const FIVE: &[u64] = &[1, 2, 3, 4, 5];

    #[test]
    fn a_new_member_votes_once_it_has_caught_up() {
        let learning = at(&[FOUR], FIVE);
        assert_eq!(
            path(&at(&[FOUR], FOUR), FIVE, &[], FOUR),
            [at(&[FOUR], FIVE)]
        );
        let rest = [at(&[FOUR, FIVE], FIVE), at(&[FIVE], FIVE)];
        assert_eq!(path(&learning, FIVE, &[], &[5]), rest);
        assert_eq!(path(&at(&[], &[]), FOUR, &[], FOUR), [], "not formed yet");
    }

    #[test]
    fn a_member_that_left_is_released_although_its_successor_does_not_start() {
        let next: &[u64] = &[1, 2, 3, 5];
        let learning = at(&[FOUR], FIVE);
        assert_eq!(path(&learning, next, &[], &[1, 2, 4]), [], "it is needed");
        let rest = [at(&[FOUR, next], FIVE), at(&[next], next)];
        assert_eq!(path(&learning, next, &[], &[1, 2, 3]), rest);
    }

    #[test]
    fn a_node_of_a_prepared_change_is_a_learner_until_the_change_is_withdrawn() {
        let (before, learning) = (at(&[FOUR], FOUR), at(&[FOUR], FIVE));
        assert_eq!(path(&before, FOUR, &[5], FIVE), [at(&[FOUR], FIVE)]);
        assert_eq!(path(&learning, FOUR, &[], FIVE), [before]);
    }
}
