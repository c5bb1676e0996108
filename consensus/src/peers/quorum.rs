//! How many members answer, and how many are needed to record entries. The counting over time is in
//! `core::quorum_monitor`.

use std::collections::BTreeSet;
use std::fmt;

/// How many members answer, and how many are needed to record entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Quorum {
    /// Members that answer, this one included.
    pub answering: usize,
    /// All members that vote.
    pub members: usize,
    /// The smallest majority of them.
    pub needed: usize,
}

impl Quorum {
    /// Counts in each set of voters; there are two during a membership change. Returns the count of
    /// the set that lacks the most. `None`: the cluster is not formed yet.
    pub(crate) fn count(voters: &[BTreeSet<u64>], answers: impl Fn(u64) -> bool) -> Option<Quorum> {
        let sets = voters.iter().filter(|set| !set.is_empty());
        let counts = sets.map(|set| Quorum {
            answering: set.iter().filter(|id| answers(**id)).count(),
            members: set.len(),
            needed: set.len() / 2 + 1,
        });
        counts.max_by_key(|quorum| quorum.needed.saturating_sub(quorum.answering))
    }

    /// Whether too few answer, so that nothing is recorded.
    pub fn is_lost(&self) -> bool {
        self.answering < self.needed
    }
}

impl fmt::Display for Quorum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (answering, members, needed) = (self.answering, self.members, self.needed);
        write!(
            f,
            "{answering} of {members} members answer, {needed} are needed"
        )?;
        match self.is_lost() {
            true => write!(f, ", nothing is recorded"),
            false => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_majority_of_each_set_of_voters_is_needed() {
        let four: BTreeSet<u64> = (1..=4).collect();
        let lost = Quorum::count(std::slice::from_ref(&four), |id| id <= 2).unwrap();
        assert_eq!(
            lost.to_string(),
            "2 of 4 members answer, 3 are needed, nothing is recorded"
        );
        let there = Quorum::count(std::slice::from_ref(&four), |id| id <= 3).unwrap();
        assert!(!there.is_lost(), "{there}");
        // Members 4 to 6 replace 1 to 3, and none of the new ones answers.
        let change = [four, (4..=6).collect()];
        let lost = Quorum::count(&change, |id| id <= 4).unwrap();
        assert_eq!((lost.answering, lost.members, lost.needed), (1, 3, 2));
        assert_eq!(Quorum::count(&[BTreeSet::new()], |_| true), None);
    }
}
