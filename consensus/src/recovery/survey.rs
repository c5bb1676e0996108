//! Asks the other members what they know of this node, until each has given an answer that counts.
//!
//! The answers also say under which `raft_id` the others know this node's network key. A node with
//! another `raft_id` stops: it would acknowledge entries as one member, and cosign as none.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt as _};
use prost::Message as _;
use tokio::sync::watch;

use super::participation::{Failure, RollbackCheck, needed};
use crate::cosign::others;
use crate::network::Lane;
use crate::peers::request_kind::RequestKind;

/// The pause before a member is asked again, so that it cannot keep this node busy.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// A member and its answer.
type Answer = (u64, v1::RollbackCheckResponse);

/// The questions of one start.
pub(super) struct Survey<'a> {
    check: &'a RollbackCheck,
    epochs: watch::Receiver<Arc<Epochs>>,
    calls: FuturesUnordered<BoxFuture<'a, Answer>>,
    /// The members that were asked, and whether a call is under way.
    asked: BTreeMap<u64, bool>,
    /// The members that know this node under another number.
    disagreeing: BTreeSet<u64>,
    /// The answers that count. The caller adds them; all other members are asked again.
    pub(super) answers: BTreeMap<u64, v1::RollbackCheckResponse>,
}

impl<'a> Survey<'a> {
    pub(super) fn new(check: &'a RollbackCheck) -> Self {
        Self {
            check,
            epochs: check.cosigner.epochs.subscribe(),
            calls: FuturesUnordered::new(),
            asked: BTreeMap::new(),
            disagreeing: BTreeSet::new(),
            answers: BTreeMap::new(),
        }
    }

    /// The other members of the newest epoch.
    pub(super) fn others(&self) -> Vec<u64> {
        others(&self.epochs.borrow(), self.check.checks.me).collect()
    }

    pub(super) fn unanswered(&self) -> Vec<u64> {
        let mut others = self.others();
        others.retain(|id| !self.answers.contains_key(id));
        others
    }

    /// The highest term in the answers.
    pub(super) fn term(&self) -> u64 {
        self.answers
            .values()
            .map(|answer| answer.term)
            .max()
            .unwrap_or(0)
    }

    /// The next answer. `None`: it was not valid, or the members have changed. This may be cancelled.
    pub(super) async fn next(&mut self) -> Result<Option<Answer>, Failure> {
        for member in self.unanswered() {
            let before = self.asked.insert(member, true);
            if before != Some(true) {
                self.calls
                    .push(Box::pin(ask(self.check, member, before.is_some())));
            }
        }
        let (member, answer) = tokio::select! {
            biased;
            Some(answer) = self.calls.next() => answer,
            _ = self.epochs.changed() => {
                self.calls.clear();
                self.asked.clear();
                return Ok(None);
            }
        };
        self.asked.insert(member, false);
        let (me, known) = (self.check.checks.me, answer.raft_id);
        if ![0, me].contains(&known) {
            // One member alone cannot stop this node by a false answer.
            if self.disagreeing.insert(member) {
                // A change that was prepared again has given it another number, also at the others.
                self.answers.clear();
            }
            if self.disagreeing.len() >= needed(self.others().len()) {
                return Err(Failure::OtherNumber { me, known });
            }
            return Ok(None);
        }
        let is_valid = self.check.cosigner.signer.check_answer(member, &answer)?;
        Ok(is_valid.then_some((member, answer)))
    }
}

async fn ask(check: &RollbackCheck, member: u64, is_repeated: bool) -> Answer {
    if is_repeated {
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
    let request = RequestKind::RollbackCheck.frame(&v1::RollbackCheckRequest {}.encode_to_vec());
    loop {
        let call = check.network.call(member, Lane::Control, request.clone());
        if let Ok(Ok(answer)) = tokio::time::timeout(check.deadline, call).await
            && let Ok(answer) = v1::RollbackCheckResponse::decode(answer)
            && check.checks.bounds().term(answer.term).is_ok()
        {
            return (member, answer);
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}
