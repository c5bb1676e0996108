//! Overdue entries: those that stay out of the blocks, and that this node forwards and watches.
//!
//! There is one list for each member that passed entries on, and one for this node's own. A list is
//! bounded, and a member's next list replaces it, so no member can displace another's entries.
//! `ordering::overdue` fills the lists, and `leadership::omission` judges the leader by them.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use tokio::time::Instant;

use crate::locked;
use crate::pending::entry::{FORGET_AFTER, PendingEntry};

/// The most entries in a list. Their signatures are verified in about 50 ms.
pub(crate) const MAX_OVERDUE_ENTRIES: usize = 1_024;
/// The most bytes in a list. The largest entry that a genesis may allow fits.
pub(crate) const MAX_OVERDUE_BYTES: usize = 4 << 20;
/// The shortest time between two lists of a member. An honest one sends half as many.
const MIN_INTERVAL: Duration = Duration::from_millis(500);

/// An entry, and since when this node watches it.
type Watched = (Instant, Arc<PendingEntry>);

/// The lists of overdue entries.
#[derive(Debug, Default)]
pub(crate) struct Overdue {
    lists: Mutex<BTreeMap<u64, Vec<Watched>>>,
    /// When the last list of each member was accepted.
    received: Mutex<BTreeMap<u64, Instant>>,
}

impl Overdue {
    /// Whether a list of `member` is accepted now. The next one then has to wait.
    pub(crate) fn may_receive(&self, member: u64) -> bool {
        let received = &mut *locked(&self.received);
        let is_due = (received.get(&member)).is_none_or(|at| at.elapsed() >= MIN_INTERVAL);
        if is_due {
            received.insert(member, Instant::now());
        }
        is_due
    }

    /// Replaces the list of `member`. Entries that were in it keep their time.
    pub(crate) fn replace(&self, member: u64, entries: Vec<Arc<PendingEntry>>) {
        let lists = &mut *locked(&self.lists);
        let before = lists.remove(&member).into_iter().flatten();
        let since: HashMap<Hash, Instant> =
            before.map(|(at, entry)| (entry.admitted.id, at)).collect();
        let now = Instant::now();
        let watched =
            |entry: Arc<PendingEntry>| (*since.get(&entry.admitted.id).unwrap_or(&now), entry);
        if !entries.is_empty() {
            lists.insert(member, entries.into_iter().map(watched).collect());
        }
    }

    /// The list of `member`.
    pub(crate) fn of(&self, member: u64) -> Vec<Arc<PendingEntry>> {
        let lists = locked(&self.lists);
        let list = lists.get(&member).into_iter().flatten();
        list.map(|(_, entry)| entry.clone()).collect()
    }

    /// The entries of all lists, oldest first.
    pub(crate) fn all(&self) -> Vec<Arc<PendingEntry>> {
        self.retain(|(since, _)| since.elapsed() < FORGET_AFTER);
        let mut all: Vec<Watched> = locked(&self.lists).values().flatten().cloned().collect();
        all.sort_by_key(|(since, _)| *since);
        all.into_iter().map(|(_, entry)| entry).collect()
    }

    /// The id of an entry that has been watched since `cutoff` or longer.
    pub(crate) fn watched_since(&self, cutoff: Instant) -> Option<Hash> {
        let lists = locked(&self.lists);
        let found = lists.values().flatten().find(|(since, _)| *since <= cutoff);
        found.map(|(_, entry)| entry.admitted.id)
    }

    /// Removes the entries of a block: those with `outcomes`, and those that it left out, by the
    /// hash that includes their signatures.
    pub(crate) fn applied(&self, outcomes: &[v1::Outcome], dropped: impl Iterator<Item = Hash>) {
        if locked(&self.lists).is_empty() {
            return;
        }
        let ids: HashSet<&[u8]> = outcomes.iter().map(|it| &it.entry_id[..]).collect();
        self.retain(|(_, entry)| !ids.contains(&entry.admitted.id.0[..]));
        self.remove(&dropped.collect());
    }

    /// Removes entries by the hash that includes their signatures.
    pub(crate) fn remove(&self, signed_hashes: &HashSet<Hash>) {
        self.retain(|(_, entry)| !signed_hashes.contains(&entry.admitted.signed_hash()));
    }

    fn retain(&self, keep: impl Fn(&Watched) -> bool) {
        locked(&self.lists).retain(|_, list| {
            list.retain(&keep);
            !list.is_empty()
        });
    }
}

/// Those of `entries` that fit into a list, in the same order. Authors take turns, so that a leader
/// cannot hide an entry behind many of its own, which it records just in time.
pub(crate) fn select(entries: &[Arc<PendingEntry>]) -> Vec<Arc<PendingEntry>> {
    let mut counts = HashMap::new();
    let mut turns = Vec::with_capacity(entries.len());
    for (place, entry) in entries.iter().enumerate() {
        let count = counts
            .entry(&entry.admitted.envelope.author)
            .or_insert(0_usize);
        turns.push((*count, place));
        *count += 1;
    }
    turns.sort_unstable();
    let (mut places, mut room) = (Vec::new(), MAX_OVERDUE_BYTES);
    // An author's later entries may depend on one that did not fit.
    let mut skipped = HashSet::new();
    for (_, place) in turns {
        let entry = &entries[place];
        if places.len() == MAX_OVERDUE_ENTRIES {
            break;
        } else if entry.bytes > room || skipped.contains(&entry.admitted.envelope.author) {
            skipped.insert(&entry.admitted.envelope.author);
        } else {
            room -= entry.bytes;
            places.push(place);
        }
    }
    places.sort_unstable();
    places.into_iter().map(|at| entries[at].clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(author: u8, number: usize, bytes: usize) -> Arc<PendingEntry> {
        let id = cairn_ledger::hash::plain(&number.to_be_bytes());
        PendingEntry::for_test(id, author, bytes)
    }

    fn ids(entries: &[Arc<PendingEntry>]) -> Vec<Hash> {
        entries.iter().map(|entry| entry.admitted.id).collect()
    }

    #[test]
    fn many_or_large_entries_of_one_author_do_not_displace_another_authors() {
        for (bytes, fitting) in [(100, MAX_OVERDUE_ENTRIES - 1), (1 << 20, 3)] {
            let mut entries: Vec<_> = (0..5_000).map(|number| entry(1, number, bytes)).collect();
            entries.extend([entry(1, 5_000, 1), entry(2, 5_001, 500)]);
            let expected = [&entries[..fitting], &entries[5_001..]].concat();
            assert_eq!(ids(&select(&entries)), ids(&expected));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_member_replaces_only_its_own_list_and_not_too_often() {
        let (overdue, began) = (Overdue::default(), Instant::now());
        let [one, two, three] = [1, 2, 3].map(|number| entry(1, number, 1));
        overdue.replace(2, vec![one.clone()]);
        overdue.replace(3, vec![two.clone()]);
        assert!(overdue.may_receive(2) && !overdue.may_receive(2) && overdue.may_receive(3));
        tokio::time::advance(MIN_INTERVAL).await;
        assert!(overdue.may_receive(2));
        overdue.replace(2, vec![three.clone()]);
        overdue.replace(3, vec![two.clone()]);
        assert_eq!(ids(&overdue.all()), [two.admitted.id, three.admitted.id]);
        assert_eq!(overdue.watched_since(began), Some(two.admitted.id));
        tokio::time::advance(FORGET_AFTER).await;
        assert!(overdue.all().is_empty());
    }
}
