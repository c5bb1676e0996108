//! Lets calls that arrive together share work, without a timer.
//!
//! Each thread forms its own groups, so the listener of gates and offices never does the work of the public.

use std::collections::HashMap;
use std::mem;
use std::sync::{Arc, Mutex};
use std::thread::{self, ThreadId};

use crate::locked;

/// The most entries of a group with several requests. Larger batches of signatures are hardly faster, and the thread
/// serves no other call while it verifies one.
const MAX_ENTRIES: usize = 512;

/// For each thread, the group that further requests join.
#[derive(Debug)]
pub(crate) struct Groups<T>(Mutex<HashMap<ThreadId, Arc<Mutex<Group<T>>>>>);

#[derive(Debug)]
struct Group<T> {
    requests: Vec<T>,
    entries: usize,
}

impl<T> Default for Groups<T> {
    fn default() -> Self {
        Groups(Mutex::default())
    }
}

impl<T> Default for Group<T> {
    fn default() -> Self {
        Group {
            requests: Vec::new(),
            entries: 0,
        }
    }
}

impl<T> Groups<T> {
    /// Adds a request with so many entries, and lets the other tasks that are ready add theirs. The first caller of a
    /// group that continues gets all of its requests, and has to handle them. The others get none. So a lone request
    /// does not wait, and groups grow with the load.
    pub(crate) async fn join(&self, request: T, entries: usize) -> Vec<T> {
        let group = self.add(request, entries);
        tokio::task::yield_now().await;
        mem::take(&mut *locked(&group)).requests
    }

    fn add(&self, request: T, entries: usize) -> Arc<Mutex<Group<T>>> {
        let mut open = locked(&self.0);
        let shared = open.entry(thread::current().id()).or_default();
        if locked(shared).entries + entries > MAX_ENTRIES {
            *shared = Arc::default();
        }
        let mut group = locked(shared);
        group.requests.push(request);
        group.entries += entries;
        shared.clone()
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;

    #[tokio::test]
    async fn one_caller_gets_the_requests_that_arrive_together() {
        let groups = Groups::default();
        let handled = join_all((1..=3).map(|request| groups.join(request, 1))).await;
        assert_eq!(handled, [vec![1, 2, 3], vec![], vec![]]);
        assert_eq!(groups.join(4, 1).await, [4]);
    }

    #[tokio::test]
    async fn a_request_that_does_not_fit_begins_another_group() {
        let groups = Groups::default();
        let sizes = [1, MAX_ENTRIES - 1, 2, MAX_ENTRIES + 1, 3];
        let handled = join_all(sizes.map(|entries| groups.join(entries, entries))).await;
        let counts = Vec::from_iter(handled.iter().map(Vec::len));
        assert_eq!(counts, [2, 0, 1, 1, 1]);
        assert_eq!(handled.concat(), sizes);
    }

    #[tokio::test]
    async fn a_caller_gets_no_request_of_another_thread() {
        let groups = Groups::default();
        thread::scope(|scope| {
            scope.spawn(|| groups.add("public", 1));
        });
        assert_eq!(groups.join("office", 1).await, ["office"]);
    }
}
