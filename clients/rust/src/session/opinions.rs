//! Questions whose answers have no proof, such as a dry run or a list of lotteries.
//!
//! Nodes are asked until two give the same answer. If no other node answers, the word of the first one stands.

use std::time::Duration;

use futures::StreamExt as _;
use tokio::time::sleep;
use tonic::Status;

use crate::age::is_old;
use crate::failure::Failure;
use crate::nodes::{Channel, Link};
use crate::session::Session;

/// A node may get a certificate a moment after another one. It is asked again after these pauses.
const PAUSES_MS: [u64; 4] = [0, 50, 200, 750];

/// The answers of several nodes to one question.
pub(crate) struct Opinions<T> {
    /// At least one. The first is one that two nodes gave, or else that of the node in use.
    pub all: Vec<(Link, T)>,
    /// Whether two nodes gave the first answer.
    pub is_confirmed: bool,
}

impl Session {
    /// Like [`Session::retry`], for an answer that has no proof. Returns the different answers of the nodes:
    /// first the one that two of them gave, or else that of the node in use.
    pub async fn ask_several<T: PartialEq, F>(
        &self,
        what: &str,
        call: impl Fn(Channel) -> F,
    ) -> Result<Vec<T>, Failure>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let call = |link| call(self.selector().nodes.channel(link));
        let mut different = Vec::new();
        for (_, answer) in self.opinions(what, call, T::eq).await?.all {
            if !different.contains(&answer) {
                different.push(answer);
            }
        }
        Ok(different)
    }

    /// Asks the node in use, and then all others at once, until two answers `agree`.
    pub(crate) async fn opinions<T, F>(
        &self,
        what: &str,
        call: impl Fn(Link) -> F,
        agree: impl Fn(&T, &T) -> bool,
    ) -> Result<Opinions<T>, Failure>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let (nodes, call, agree) = (&self.selector().nodes, &call, &agree);
        let (link, first) = self.selector().ask(what, self, call).await?;
        let mut all: Vec<(Link, T)> = Vec::new();
        // The place in the result of an answer that a second node has given.
        let mut confirmed = None;
        {
            let first = &first;
            let ask = move |other| async move {
                let answer = call(other).await?;
                if agree(first, &answer) {
                    return Ok(answer);
                }
                // An honest node that is behind would outvote one that is not.
                self.wait_until_current(other).await?;
                call(other).await
            };
            let mut answers = nodes.ask_each(nodes.responsive_others(link), ask);
            while confirmed.is_none()
                && let Some(answer) = answers.next().await
            {
                if let Some((other, answer)) = answer {
                    let earlier =
                        std::iter::once((link, first)).chain(all.iter().map(|(by, it)| (*by, it)));
                    match earlier.enumerate().find(|(_, (_, it))| agree(it, &answer)) {
                        Some((_, (by, _))) if !nodes.confirms(by, other) => continue,
                        same => confirmed = same.map(|(place, _)| place),
                    }
                    all.push((other, answer));
                }
            }
        }
        all.insert(0, (link, first));
        all.swap(0, confirmed.unwrap_or(0));
        Ok(Opinions {
            all,
            is_confirmed: confirmed.is_some(),
        })
    }

    /// Waits briefly until a node has certified all entries that this session knows of.
    async fn wait_until_current(&self, link: Link) -> Result<(), Status> {
        let known = self.known_tree_size();
        for pause_ms in PAUSES_MS {
            sleep(Duration::from_millis(pause_ms)).await;
            match self.checkpoint_of(link).await {
                Ok(newest) if newest.value.header().tree_size >= known => return Ok(()),
                Ok(newest) if !is_old(newest.as_of_ms, self.known_time_ms()) => {}
                _ => break,
            }
        }
        Err(Status::unavailable("the node is behind"))
    }
}
