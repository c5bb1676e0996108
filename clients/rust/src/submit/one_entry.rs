//! Submits one entry until its outcome is proven.
//!
//! The same entry goes to one node after the other, which is safe because it is recorded only once. A refusal
//! has no proof, so it counts when a second node gives the same one, or when no other node answers. Even then, the
//! outcome is unknown if an earlier attempt may have left the entry with a node.

use std::collections::BTreeMap;
use std::error::Error;
use std::time::Duration;

use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::status::code_name;
use cairn_proto::submission::{awaited, reported_status};
use cairn_proto::v1::{self, EntryState, RejectReason, WaitFor};
use cairn_writes::Attempts;
use futures::FutureExt as _;
use tonic::{ConnectError, Request, Status};
use tonic_types::StatusExt as _;

use crate::cause_key::{NOT_CERTIFIED, SESSION_CLOSED, UNDECIDED};
use crate::failure::{Failure, FailureKind};
use crate::nodes::members_only::is_from_replica;
use crate::nodes::not_grpc::NotGrpc;
use crate::nodes::{Backoff, Link, Nodes, is_retryable};
use crate::session::{Session, ledger_client};
use crate::submit::prove_outcome::Verdict;
use crate::submit::quota::spent_until_ms;
use crate::submit::size::check_size;
use crate::submit::{entry_id, reject_reason, state_label};

/// Maximum time for which one call waits at the node.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a node is asked for the members whose cosignatures are missing, after the timeout.
const AWAITED_TIMEOUT: Duration = Duration::from_secs(3);

/// A node's answer to a submission.
pub(crate) type SubmitResult = Result<v1::EntryStatus, Status>;

/// What a node has said last about the entry.
#[derive(Debug)]
enum SubmitResponse {
    /// It has taken the entry, which has this state.
    Open(v1::EntryStatus),
    /// It has claimed an outcome that no node proves.
    Unproven(Failure),
    Refused(Failure),
    /// It cannot take entries now, and has said why.
    Busy,
    /// It does not answer, or is a replica.
    Absent,
}

/// What the nodes have said, by their numbers.
type Responses = BTreeMap<usize, (Link, SubmitResponse)>;

impl Session {
    /// Like [`Session::submit`], but returns a rejection as a result instead of a failure.
    pub async fn decide(
        &self,
        entry: &v1::SignedEntry,
        wait: WaitFor,
    ) -> Result<v1::EntryStatus, Failure> {
        self.decide_after(entry, wait, None, Attempts::default())
            .await
    }

    /// Like [`Session::decide`]. `answered` is what a node has answered already, and `attempts` are those so far.
    pub(crate) async fn decide_after(
        &self,
        entry: &v1::SignedEntry,
        wait: WaitFor,
        answered: Option<(Link, SubmitResult)>,
        mut attempts: Attempts,
    ) -> Result<v1::EntryStatus, Failure> {
        check_size(&self.chain, entry)?;
        if let Some(outbox) = &self.outbox {
            outbox.keep(entry)?;
        }
        let id = entry_id(entry);
        let decided = self
            .send_until_decided(entry, awaited(wait), answered, &mut attempts)
            .await;
        let decided = match decided {
            Err(refusal) if refusal.cause_key() == reject_reason(RejectReason::SignerUnknown) => {
                let earlier = self.recorded_earlier(&id, &mut attempts).boxed().await;
                earlier.ok_or(refusal)
            }
            decided => decided,
        };
        let decided = decided.map_err(|failure| {
            if attempts.may_be_recorded() {
                unknown_outcome(failure, id)
            } else {
                failure
            }
        });
        if let Some(outbox) = &self.outbox {
            match &decided {
                Ok(status) => outbox.decided(status),
                Err(failure) if failure.is_outcome_unknown() => {}
                Err(failure) => match failure.kind() {
                    FailureKind::Refused | FailureKind::QuorumNotMet => outbox.refused(&id),
                    _ => outbox.not_delivered(&id),
                },
            }
        }
        decided
    }

    /// The proven status of an entry that is on the ledger already. Nodes of release 0.2.0 refuse such an entry once a
    /// key that signed it has been replaced, perhaps by the entry itself.
    async fn recorded_earlier(
        &self,
        id: &Hash,
        attempts: &mut Attempts,
    ) -> Option<v1::EntryStatus> {
        match self.entry_status(id).await {
            Ok(status) if status.state() == EntryState::Certified => return Some(status),
            Ok(status) if status.state() != EntryState::Committed => {}
            _ => attempts.note_delivery(),
        }
        None
    }

    async fn send_until_decided(
        &self,
        entry: &v1::SignedEntry,
        wait: WaitFor,
        mut answered: Option<(Link, SubmitResult)>,
        attempts: &mut Attempts,
    ) -> Result<v1::EntryStatus, Failure> {
        let (id, nodes) = (entry_id(entry), &self.selector().nodes);
        let what = format!("submitting entry {id}");
        let (mut backoff, mut answers) = (Backoff::new(self.timeout()), Responses::new());
        let silence = loop {
            let (link, answer) = match answered.take() {
                Some(answered) => answered,
                None => {
                    let link = nodes.link();
                    let sent = self.send_entry(link, entry, wait, &backoff, attempts);
                    (link, sent.await)
                }
            };
            let node = nodes.number(link);
            let (response, error) = match answer {
                Ok(claim) => match self.judge(link, &id, &claim, wait, &backoff).await? {
                    Verdict::Proven(status) => {
                        answers.remove(&node);
                        self.name_failed(&id, answers, &status);
                        self.selector().recorded();
                        self.record_write(link, &status);
                        return Ok(status);
                    }
                    Verdict::Open => (SubmitResponse::Open(claim), None),
                    Verdict::Unproven(failure) => (SubmitResponse::Unproven(failure), None),
                },
                Err(status) if is_retryable(&status) => {
                    match spent_until_ms(&status, backoff.left()) {
                        Some(until_ms) => (
                            SubmitResponse::Refused(self.quota_spent(entry, until_ms).await),
                            None,
                        ),
                        None => {
                            let before = answers.remove(&node).map(|(_, response)| response);
                            (after_error(before, &status), Some(status))
                        }
                    }
                }
                Err(status) => (
                    SubmitResponse::Refused(Failure::from(status).during(&what)),
                    None,
                ),
            };
            answers.insert(node, (link, response));
            if let Some(refusal) = take_refusal(&mut answers, nodes) {
                return Err(refusal);
            }
            if let Some(status) = error {
                let left = self
                    .selector()
                    .fail_over(&what, link, &status, &mut backoff);
                if let Err(failure) = left.await {
                    break Some(failure);
                }
            } else {
                nodes.move_on(link);
                if !backoff.pause().await {
                    break None;
                }
            }
        };
        Err(self.undecided(&id, answers, silence).await)
    }

    /// Sends the entry to one node, which waits for the outcome for its share of the time.
    pub(crate) async fn send_entry(
        &self,
        link: Link,
        entry: &v1::SignedEntry,
        wait: WaitFor,
        backoff: &Backoff,
        attempts: &mut Attempts,
    ) -> SubmitResult {
        let nodes = &self.selector().nodes;
        let mut client = ledger_client(nodes.member_channel(link).await?.channel);
        let mut request = Request::new(v1::SubmitEntryRequest {
            entry: canonical::encode(entry),
            wait_for: wait.into(),
        });
        request.set_timeout(nodes.answer_timeout(backoff).min(CALL_TIMEOUT));
        #[expect(clippy::disallowed_methods, reason = "the channel is a member's")]
        let call = client.submit_entry(request);
        // A rejection in an error is a claim like any other, and counts only with its proof.
        let result = reported_status(nodes.attempt(backoff, call).await);
        note_attempt(attempts, &result);
        result
    }

    /// Like [`Session::verdict`], but waits for the certificate of a rejection, which a node may report earlier.
    async fn judge(
        &self,
        link: Link,
        id: &Hash,
        claim: &v1::EntryStatus,
        wait: WaitFor,
        backoff: &Backoff,
    ) -> Result<Verdict, Failure> {
        if let Some(status) = committed(id, claim).filter(|_| wait != WaitFor::Certified) {
            return Ok(Verdict::Proven(status));
        }
        let mut turn = Backoff::new(self.selector().nodes.answer_timeout(backoff));
        loop {
            let verdict = self.verdict(link, id, claim).boxed().await?;
            let waits = matches!(verdict, Verdict::Open) && claim.state() == EntryState::Rejected;
            if !waits || !turn.pause().await {
                return Ok(verdict);
            }
        }
    }

    /// Names the nodes whose answers contradict the outcome. A refusal does not: its cause may have passed.
    fn name_failed(&self, id: &Hash, answers: Responses, outcome: &v1::EntryStatus) {
        for (link, response) in answers.into_values() {
            let failure = match response {
                SubmitResponse::Unproven(failure) => failure,
                SubmitResponse::Open(claim)
                    if is_in_block(&claim) && claim.height != outcome.height =>
                {
                    self.unproven_claim(link, id, &claim)
                }
                _ => continue,
            };
            self.selector().nodes.report_failed(link, &failure);
        }
    }

    /// The failure at the timeout. `silence` says what the nodes without an answer did.
    async fn undecided(&self, id: &Hash, answers: Responses, silence: Option<Failure>) -> Failure {
        let weight = |(_, response): &(Link, SubmitResponse)| match response {
            SubmitResponse::Open(claim) if is_in_block(claim) => 0,
            SubmitResponse::Unproven(_) => 1,
            SubmitResponse::Open(_) => 2,
            SubmitResponse::Refused(_) => 3,
            SubmitResponse::Busy | SubmitResponse::Absent => 4,
        };
        let (link, claim) = match answers.into_values().min_by_key(weight) {
            Some((link, SubmitResponse::Open(claim))) => (link, claim),
            Some((_, SubmitResponse::Unproven(failure) | SubmitResponse::Refused(failure))) => {
                return failure;
            }
            _ => return silence.unwrap_or_else(|| Failure::unknown("no node responds")),
        };
        let mut awaited = Vec::new();
        if claim.state() == EntryState::Committed {
            let (nodes, limit) = (&self.selector().nodes, Backoff::new(AWAITED_TIMEOUT));
            let answer = nodes.attempt(&limit, self.status_at(link, id)).await;
            awaited = answer.unwrap_or_default().awaited_cosigners;
        }
        let node = self.selector().nodes.url(link);
        still_pending(node, id, &claim, &awaited)
    }
}

/// Notes the result of a call that had the entry in its request.
pub(crate) fn note_attempt(attempts: &mut Attempts, result: &SubmitResult) {
    let Err(status) = result else {
        return attempts.note_delivery();
    };
    let mut sources = std::iter::successors(status.source(), |error| (*error).source());
    if sources.any(|error| error.is::<ConnectError>()) {
        return;
    }
    if NotGrpc::behind(status).is_some() {
        return attempts.note_delivery();
    }
    let reason = status.get_details_error_info().map(|info| info.reason);
    attempts.note_error(
        code_name(status.code() as usize),
        &reason.unwrap_or_default(),
        status.get_details_retry_info().is_some(),
    );
}

/// The failure for an entry that may be recorded, although its submission has ended with `failure`.
fn unknown_outcome(failure: Failure, id: Hash) -> Failure {
    if failure.kind() == FailureKind::Unknown {
        return failure.undecided([id]);
    }
    // A caller must not take the reason of the refusal for the outcome.
    let key = match failure.cause_key() {
        SESSION_CLOSED => SESSION_CLOSED,
        _ => UNDECIDED,
    };
    let message = format!("entry {id} was sent and may still be recorded, despite this: {failure}");
    Failure::unknown(message)
        .with_named_key(key)
        .undecided([id])
}

/// The status of an entry that a node reports as accepted. Without a proof, it is never more than committed.
pub(crate) fn committed(id: &Hash, claim: &v1::EntryStatus) -> Option<v1::EntryStatus> {
    let is_accepted = matches!(claim.state(), EntryState::Committed | EntryState::Certified);
    (is_accepted && claim.entry_id == id.0[..]).then(|| v1::EntryStatus {
        state: EntryState::Committed.into(),
        ..claim.clone()
    })
}

fn is_in_block(claim: &v1::EntryStatus) -> bool {
    matches!(claim.state(), EntryState::Committed | EntryState::Rejected)
}

/// What is known of a node after an error that may pass. Silence does not take back what it said before.
fn after_error(before: Option<SubmitResponse>, status: &Status) -> SubmitResponse {
    let has_reason = status.get_details_error_info().is_some() && !is_from_replica(status);
    match before {
        Some(SubmitResponse::Open(claim)) if is_in_block(&claim) || !has_reason => {
            SubmitResponse::Open(claim)
        }
        Some(SubmitResponse::Unproven(failure)) => SubmitResponse::Unproven(failure),
        _ if has_reason => SubmitResponse::Busy,
        _ => SubmitResponse::Absent,
    }
}

/// The refusal that ends the submission, if there is one.
fn take_refusal(answers: &mut Responses, nodes: &Nodes) -> Option<Failure> {
    let refusals = answers
        .values()
        .filter_map(|(link, response)| match response {
            SubmitResponse::Refused(failure) => Some((*link, failure.cause_key())),
            _ => None,
        });
    let refusals: Vec<(Link, &str)> = refusals.collect();
    let is_repeated = |(link, key): (Link, &str)| {
        refusals
            .iter()
            .any(|it| it.1 == key && nodes.confirms(link, it.0))
    };
    let may_take_it = |(_, response): &(Link, SubmitResponse)| {
        matches!(response, SubmitResponse::Open(_) | SubmitResponse::Busy)
    };
    let is_hopeless = answers.len() == nodes.count() && !answers.values().any(may_take_it);
    let confirmed = refusals.iter().find(|it| is_repeated(**it));
    let link = confirmed.or(refusals.first().filter(|_| is_hopeless))?.0;
    match answers.remove(&nodes.number(link)) {
        Some((_, SubmitResponse::Refused(failure))) => Some(failure),
        _ => None,
    }
}

/// `awaited` are the members whose cosignatures the node lacks.
fn still_pending(node: &str, id: &Hash, claim: &v1::EntryStatus, awaited: &[String]) -> Failure {
    let says = format!("{node} reports that entry {id}");
    let message = match (claim.state(), awaited.join(", ")) {
        (EntryState::Committed, awaited) if !awaited.is_empty() => format!(
            "{says} is committed, and its certificate waits for the cosignature of {awaited}"
        ),
        (EntryState::Committed, _) => {
            format!("{says} is committed, but it was not certified before the timeout")
        }
        (EntryState::Rejected, _) => format!(
            "{says} is rejected with {}, but its block was not certified before the timeout",
            reject_reason(claim.reason())
        ),
        (state, _) => format!(
            "entry {id} was submitted and is {}, but did not get further before the timeout",
            state_label(state)
        ),
    };
    if is_in_block(claim) {
        Failure::unknown(message).with_key(NOT_CERTIFIED)
    } else {
        Failure::unknown(message).with_named_key(UNDECIDED)
    }
}
