//! Searches the member sets of all epochs.

use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;

pub fn newest_first(epochs: &Epochs) -> impl Iterator<Item = &v1::MemberSet> {
    let numbers = (0..=epochs.newest().epoch).rev();
    numbers.filter_map(|epoch| epochs.set(epoch))
}

/// The institution that has or had this number.
pub fn institution(epochs: &Epochs, raft_id: u64) -> Option<&str> {
    let mut members = newest_first(epochs).flat_map(|set| &set.members);
    Some(&members.find(|it| it.raft_id == raft_id)?.institution)
}
