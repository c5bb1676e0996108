//! Decides what a listing or a watch may rely on to be complete.
//!
//! No root covers an index, so one institution could omit a change from its index unnoticed. A client therefore needs
//! the indexes of two institutions. Without them, the client reads the log, unless that would take too long.

use cairn_proto::v1;

/// The cause key of [`TooFewIndexes`].
pub const TOO_FEW_INDEXES: &str = "TOO_FEW_INDEXES";

/// The most entries that a client reads from the log without being told to. That takes seconds, whereas the whole log
/// of a city takes hours.
pub const MAX_UNREAD_LEAVES: u64 = 10_000;

/// Too few indexes respond, and the log is too long to read instead.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "too few institutions' indexes respond to show that nothing is missing, and {unread} entries of the log are \
     unread. The choices are more nodes, reading the whole log, or trusting one index"
)]
pub struct TooFewIndexes {
    /// The number of entries that the client would have to read.
    pub unread: u64,
}

/// The number of institutions whose indexes have to respond: 1 or 2.
///
/// If one institution runs the whole ledger, its index is as good as its certificates.
pub fn required(members: &v1::MemberSet, trust_one_index: bool) -> usize {
    let mut institutions = members.members.iter().map(|member| &member.institution);
    let first = institutions.next();
    let has_several = institutions.any(|institution| Some(institution) != first);
    if has_several && !trust_one_index {
        2
    } else {
        1
    }
}

/// Fails if the log from `start_leaf` to `tree_size` is too long to read in place of the indexes.
pub fn check_unread(start_leaf: u64, tree_size: u64) -> Result<(), TooFewIndexes> {
    let unread = tree_size.saturating_sub(start_leaf);
    if unread > MAX_UNREAD_LEAVES {
        return Err(TooFewIndexes { unread });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members(institutions: &[&str]) -> v1::MemberSet {
        let member = |institution: &&str| v1::Member {
            institution: (*institution).to_owned(),
            ..Default::default()
        };
        v1::MemberSet {
            members: institutions.iter().map(member).collect(),
            ..Default::default()
        }
    }

    #[test]
    fn one_index_is_enough_only_by_choice_or_with_one_institution() {
        assert_eq!(required(&members(&["a", "a", "b"]), false), 2);
        assert_eq!(required(&members(&["a", "a", "b"]), true), 1);
        assert_eq!(required(&members(&["a"]), false), 1);
        assert_eq!(required(&members(&["a", "a"]), false), 1);
    }

    #[test]
    fn only_the_unread_part_of_the_log_counts() {
        assert_eq!(check_unread(0, MAX_UNREAD_LEAVES), Ok(()));
        assert_eq!(check_unread(5_000_000, 5_000_001), Ok(()));
        let unread = MAX_UNREAD_LEAVES + 1;
        assert_eq!(check_unread(0, unread), Err(TooFewIndexes { unread }));
    }
}
