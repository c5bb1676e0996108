//! Checks which Raft configuration may follow another.
//!
//! The voters are the certified members of one epoch or, during a change, those of one epoch *and*
//! those of a later one, with a majority of each. They never return to an earlier epoch. So every
//! commit and every election needs a majority of the members before or after the change. Honest
//! leaders propose only such configurations (`raft::membership`), and followers accept no others, in log
//! entries and in snapshots. Learners have no vote and are checked separately ([`has_plausible_nodes`]).

use std::collections::BTreeSet;

use cairn_ledger::data::policy::MAX_MEMBERS;
use cairn_ledger::governance::epochs::Epochs;

use crate::types::Membership;

/// The sets of voters: one, or two during a change.
pub(crate) type Voters = [BTreeSet<u64>];

/// The members of all epochs that this node knows, in order.
#[derive(Debug)]
pub(crate) struct VoterHistory(Vec<BTreeSet<u64>>);

impl VoterHistory {
    pub(crate) fn of(epochs: &Epochs) -> VoterHistory {
        let sets = (0..=epochs.newest().epoch).filter_map(|epoch| epochs.set(epoch));
        let ids =
            |set: &cairn_proto::v1::MemberSet| set.members.iter().map(|m| m.raft_id).collect();
        VoterHistory(sets.map(ids).collect())
    }

    /// The first epoch from `from` on that has exactly these members.
    fn epoch(&self, voters: &BTreeSet<u64>, from: usize) -> Option<usize> {
        (from..self.0.len()).find(|epoch| self.0[*epoch] == *voters)
    }

    /// Whether `next` may directly follow `now`. An empty `now` may be followed only by the first
    /// members.
    pub(crate) fn steps(&self, now: &Voters, next: &Voters) -> bool {
        match (now.last(), next) {
            (None, [first]) => self.0.first() == Some(first),
            (Some(voters), [same, ..]) => voters == same && self.reaches(now, next),
            _ => false,
        }
    }

    /// Whether `next` may follow `now` after any number of changes, as in a snapshot.
    pub(crate) fn reaches(&self, now: &Voters, next: &Voters) -> bool {
        let begins = now.first().map_or(Some(0), |first| self.epoch(first, 0));
        let Some(begins) = begins else { return false };
        match next {
            [one] => self.epoch(one, begins).is_some(),
            [old, new] => {
                let old = self.epoch(old, begins);
                old.is_some_and(|old| self.epoch(new, old + 1).is_some())
            }
            _ => false,
        }
    }
}

/// Whether all voters are in the list of nodes (openraft panics otherwise), and the number of nodes
/// that never were members is at most what a prepared change can add. Only their count is checked:
/// a follower may get the configuration in the same append as the block that prepares the change,
/// and being listed here does not let a learner vote or connect.
pub(crate) fn has_plausible_nodes(membership: &Membership, epochs: &Epochs) -> bool {
    let listed: BTreeSet<u64> = membership.nodes().map(|(id, _)| *id).collect();
    let unknown = listed.iter().filter(|id| !epochs.had(**id));
    membership.voter_ids().all(|id| listed.contains(&id)) && unknown.count() <= MAX_MEMBERS
}

#[cfg(test)]
mod tests {
    use cairn_sim::rng::Rng;

    use super::*;

    fn ids(ids: &[u64]) -> BTreeSet<u64> {
        ids.iter().copied().collect()
    }

    #[test]
    fn nobody_makes_itself_the_only_voter_nor_brings_back_who_left() {
        let (old, new) = (ids(&[1, 2, 3, 4]), ids(&[1, 3, 4, 5]));
        let path = VoterHistory(vec![old.clone(), new.clone()]);
        let [from_old, joint, from_new] = [
            vec![old.clone()],
            vec![old.clone(), new.clone()],
            vec![new.clone()],
        ];
        assert!(path.steps(&[], &from_old) && !path.steps(&[], &from_new));
        assert!(path.steps(&from_old, &joint) && path.steps(&joint, &from_new));
        assert!(
            !path.steps(&from_old, &from_new),
            "both have a majority first"
        );
        assert!(path.reaches(&from_old, &from_new), "with a copy");
        for lie in [
            vec![],
            vec![ids(&[])],
            vec![ids(&[1])],
            vec![ids(&[1, 2, 3])],
            vec![old.clone(), ids(&[1])],
            vec![new.clone(), old.clone()],
            vec![old.clone(), new.clone(), ids(&[1])],
            vec![ids(&[1, 2, 3, 4, 5])],
        ] {
            for now in [&from_old, &joint, &from_new] {
                assert!(
                    !path.steps(now, &lie) && !path.reaches(now, &lie),
                    "{lie:?}"
                );
            }
        }
        assert!(!path.reaches(&from_new, &from_old) && !path.reaches(&joint[1..], &joint));
    }

    /// Whether every quorum of `voters` contains a majority of one of `sets`.
    fn is_covered(voters: &Voters, sets: &[BTreeSet<u64>]) -> bool {
        let all: Vec<u64> = voters
            .iter()
            .flatten()
            .copied()
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect();
        let majority =
            |of: &BTreeSet<u64>, who: &BTreeSet<u64>| 2 * of.intersection(who).count() > of.len();
        (0..1_u64 << all.len()).all(|chosen| {
            let who = all
                .iter()
                .enumerate()
                .filter(|(at, _)| chosen >> at & 1 == 1);
            let who: BTreeSet<u64> = who.map(|(_, id)| *id).collect();
            let is_quorum = voters.iter().all(|set| majority(set, &who));
            !is_quorum || sets.iter().any(|set| majority(set, &who))
        })
    }

    /// Makes random epochs, and the steps that a leader takes from each to a later one.
    #[test]
    fn what_honest_leaders_propose_is_taken_and_has_a_majority_of_the_members() {
        use crate::raft::configuration::Configuration;
        for seed in 0..200 {
            let rng = Rng::new(seed);
            let mut sets = vec![(1..=rng.between(1, 5)).collect::<BTreeSet<u64>>()];
            let mut next_id = 6;
            for _ in 0..5 {
                let mut set = sets[sets.len() - 1].clone();
                set.retain(|_| rng.per_mille(700));
                for _ in 0..rng.between(u64::from(set.is_empty()), 2) {
                    set.insert(next_id);
                    next_id += 1;
                }
                sets.push(set);
            }
            let path = VoterHistory(sets.clone());
            let mut now = Configuration {
                configs: vec![sets[0].clone()],
                nodes: sets[0].clone(),
            };
            // The members change again while the configuration follows them.
            let mut newest = 0;
            while newest < sets.len() {
                let ready = rng.next();
                let is_ready = |id| ready >> (id % 64) & 1 == 1;
                let next = now.next(&sets[newest], &BTreeSet::new(), is_ready);
                if next.is_none() || rng.per_mille(200) {
                    newest += 1;
                }
                let Some(next) = next else { continue };
                assert!(
                    path.steps(&now.configs, &next.configs),
                    "seed {seed}: {now:?} {next:?}"
                );
                assert!(is_covered(&next.configs, &sets), "seed {seed}: {next:?}");
                now = next;
            }
        }
    }
}
