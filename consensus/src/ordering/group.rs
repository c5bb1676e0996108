//! Lets calls that arrive together share work, without a timer.

use std::mem;
use std::sync::Mutex;

use crate::locked;

/// The requests that wait to be handled together.
#[derive(Debug)]
pub(crate) struct Group<T>(Mutex<Vec<T>>);

impl<T> Default for Group<T> {
    fn default() -> Self {
        Group(Mutex::default())
    }
}

impl<T> Group<T> {
    /// Adds a request, and lets the other tasks that are ready add theirs. The first caller that continues gets all
    /// requests, and has to handle them. The others get none. So a lone request does not wait, and groups grow with
    /// the load. The request of a cancelled caller stays until the next group.
    pub(crate) async fn join(&self, request: T) -> Vec<T> {
        locked(&self.0).push(request);
        tokio::task::yield_now().await;
        mem::take(&mut locked(&self.0))
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;

    #[tokio::test]
    async fn one_caller_gets_the_requests_that_arrive_together() {
        let group = Group::default();
        let handled = join_all((1..=3).map(|request| group.join(request))).await;
        assert_eq!(handled, [vec![1, 2, 3], vec![], vec![]]);
        assert_eq!(group.join(4).await, [4]);
    }
}
