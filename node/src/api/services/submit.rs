//! Submitting entries: the limits of a listener, the details of rejections, and the errors for clients.
//!
//! [`Core`] decides how a submission ends. A call succeeds, and a stream sends a response, only if the entry has reached
//! the awaited state. A rejection by a rule is an error of a single call, and a status on a stream. Entries of one
//! stream are queued in order, with a limited number and size in progress.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_consensus::{Core, EntryReport, NotAdmitted, SubmitOutcome, SubmitRejected};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::admission::{AdmissionError, Admitted};
use cairn_ledger::data::state::{StateError, StateRead};
use cairn_ledger::engine::apply::{self, DryRun, Rejection};
use cairn_ledger::engine::kinds;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::allowance::HOUR_MS;
use cairn_proto::submission::{attach_status, awaited};
use cairn_proto::v1;
use futures::stream::FuturesOrdered;
use futures::{FutureExt, StreamExt};
use prost::Message as _;
use tokio::sync::{Mutex, Semaphore, mpsc};
use tokio::time::{Instant, timeout_at};
use tonic::metadata::MetadataMap;
use tonic::{Code, Status, Streaming};

use super::draft_check::DraftCheck;
use crate::api::errors::{self, Failure, invalid, overloaded, reason};
use crate::api::limits::connections::Connection;
use crate::api::limits::deadline::grpc_timeout;
use crate::api::limits::reputation::Reputation;
use crate::api::limits::request_budget::IDLE_TIMEOUT;

/// How long a call waits for the outcome if the client sets no deadline.
const DEFAULT_WAIT: Duration = Duration::from_secs(10);
/// The longest wait, whatever the client's deadline. The client can ask for the status again.
const MAX_WAIT: Duration = Duration::from_secs(60);
/// The margin by which the response precedes the client's deadline.
const ANSWER_MARGIN: Duration = Duration::from_millis(50);
/// Entries of one stream that wait for their outcome: enough to admit the next blocks while one is
/// applied. With 256, a stream is a quarter slower.
const STREAM_WINDOW: usize = 1_024;
/// The most entries of a stream that are queued together, and so get into one block: half of the window.
const STREAM_BATCH: usize = STREAM_WINDOW / 2;
/// The most bytes of a stream's entries in progress, not counting the last entry. Another client's entry
/// waits for no more of them: these are 32,768 health codes. Letting it overtake them in the queue instead
/// would break the order that a stream promises.
const STREAM_BYTES: usize = 1 << 20;
/// The most streams and single calls that wait for outcomes. Clients whose first entry was not
/// accepted yet do not count.
const MAX_WRITERS: usize = 512;
const MAX_WAITING: usize = 4_096;
/// How long a client should wait before it submits an entry again.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The most bytes of a rejection's detail that the error's message repeats. Errors travel in headers, which some
/// proxies limit to 4 KiB.
const MAX_MESSAGE_DETAIL: usize = 300;

/// Submits the entries of one listener, within its limits.
#[derive(Clone)]
pub struct Submission {
    /// The node's consensus.
    pub core: Core,
    pub chain: Arc<Chain>,
    drafts: Arc<DraftCheck>,
    explain_lock: Arc<Mutex<()>>,
    writers: Arc<Semaphore>,
    waiting: Arc<Semaphore>,
}

impl Submission {
    /// Creates the submission path of one listener.
    pub fn new(drafts: DraftCheck) -> Self {
        Self {
            core: drafts.core.clone(),
            chain: drafts.chain.clone(),
            drafts: Arc::new(drafts),
            explain_lock: Arc::default(),
            writers: Arc::new(Semaphore::new(MAX_WRITERS)),
            waiting: Arc::new(Semaphore::new(MAX_WAITING)),
        }
    }

    /// Admits and queues one entry. Succeeds only if the entry is accepted, and has reached the awaited state.
    pub async fn submit(
        &self,
        entry: Bytes,
        wait_for: v1::WaitFor,
        metadata: &MetadataMap,
        reputation: &Reputation,
    ) -> Result<v1::EntryStatus, Status> {
        let entry = self
            .admit_for_block(vec![required(entry)?], reputation)
            .await
            .remove(0)?;
        let earns_reputation = self.earns_reputation(&entry, reputation);
        let permit = self.waiting.try_acquire();
        let wait = if permit.is_ok() {
            wait_time(metadata)
        } else if self.core.is_recorded(&entry.id).map_err(errors::state)? {
            Duration::ZERO
        } else {
            return Err(overloaded("too many entries are pending"));
        };
        let deadline = Instant::now() + wait;
        let outcome = self.core.submit_and_wait(&entry, wait_for, deadline).await;
        let outcome = outcome.map_err(errors::state)?;
        let status = self.status(&entry, outcome, deadline).await?;
        if earns_reputation {
            reputation.note_new_entry();
        }
        if status.state() == v1::EntryState::Rejected {
            return Err(rejected_by_rule(&status));
        }
        Ok(status)
    }

    /// Dry run: checks an entry against the rules and the current state. This may read much, so it
    /// runs on another thread, with the same limit as waiting for outcomes. Fails if this node cannot
    /// know the result, because clients submit what passes, and a recorded rejection is final.
    ///
    /// The result for a recorded entry is its outcome.
    pub async fn check(&self, entry: Bytes) -> Result<DryRun, Status> {
        // Without a view, the state may be the genesis of an old ledger, so even signers are unknown.
        if self.core.view().is_none() {
            return Err(errors::no_view());
        }
        let entry = self.core.admit(&required(entry)?).map_err(not_admitted)?;
        self.drafts.refuse_outdated(&entry)?;
        let permit = self.waiting.try_acquire();
        let _permit = permit.map_err(|_| overloaded("too many entries are pending"))?;
        // The next block follows the applied state, which is far past the view while nothing is certified.
        let state = Arc::new(self.core.applied_state().map_err(errors::state)?);
        // Read after the state, so that the dry run never finds the entry in conflict with itself.
        let status = self.core.entry_status(&entry.id).map_err(errors::state)?;
        match status.state() {
            v1::EntryState::Committed | v1::EntryState::Certified => Ok(DryRun::default()),
            v1::EntryState::Rejected => {
                let deadline = Instant::now() + DEFAULT_WAIT;
                let detail = self.detail(&status, &entry, None, deadline).await;
                let rejection = Rejection {
                    reason: status.reason(),
                    detail: detail.map_err(errors::state)?,
                };
                Ok(DryRun {
                    rejection: Some(rejection),
                    awaited: Vec::new(),
                })
            }
            _ => {
                let dry_run = self.dry_run_on(state, &entry).await;
                dry_run
                    .map_err(errors::state)?
                    .ok_or_else(errors::check_failed)
            }
        }
    }

    /// `None`: there is no result, because the node shuts down or a rule has panicked.
    async fn dry_run_on(
        &self,
        state: Arc<impl StateRead + Send + Sync + 'static>,
        entry: &Admitted,
    ) -> Result<Option<DryRun>, StateError> {
        let (chain, entry, now_ms) = (self.chain.clone(), entry.clone(), self.core.now_ms());
        let run = move || apply::dry_run(&chain, &*state, &entry, now_ms);
        tokio::task::spawn_blocking(run).await.ok().transpose()
    }

    /// The status of an entry that has reached the awaited state. Every other outcome is an error.
    async fn status(
        &self,
        entry: &Admitted,
        outcome: SubmitOutcome,
        deadline: Instant,
    ) -> Result<v1::EntryStatus, Status> {
        let with_detail = async |report: EntryReport| {
            let detail = self.detail(&report.status, entry, report.details, deadline);
            let detail = detail.await.map_err(errors::state)?;
            Ok::<_, Status>(v1::EntryStatus {
                detail,
                ..report.status
            })
        };
        match outcome {
            SubmitOutcome::Reached(report) => with_detail(report).await,
            SubmitOutcome::NotReached(report) => Err(not_reached(&with_detail(report).await?)),
            SubmitOutcome::Refused(rejected) => Err(self.refusal(entry, rejected).await),
            SubmitOutcome::Dropped(rejected) => Err(dropped(&entry.id, rejected)),
            SubmitOutcome::Unavailable(rejected) => Err(self.rejection(&entry.id, rejected)),
        }
    }

    /// The error for an entry that is refused. A dry run adds what the entry lacks.
    async fn refusal(&self, entry: &Admitted, rejected: SubmitRejected) -> Status {
        let dry_run = match rejected {
            SubmitRejected::ApprovalMissing
            | SubmitRejected::EditionTooEarly
            | SubmitRejected::Rule(_) => match self.core.view() {
                Some(view) => self.dry_run_on(view, entry).await,
                None => Ok(None),
            },
            _ => return self.rejection(&entry.id, rejected),
        };
        let dry_run = match dry_run {
            // The entry is refused in any case. Without a result, only the details are missing.
            Ok(dry_run) => dry_run.unwrap_or_default(),
            Err(error) => return errors::state(error),
        };
        let detail = match dry_run.rejection {
            Some(rejection) if rejected != SubmitRejected::ApprovalMissing => rejection.detail,
            _ if rejected == SubmitRejected::Rule(v1::RejectReason::MembershipStaleEpoch) => {
                "a change of members to this epoch is recorded already; see cairn member list"
                    .to_owned()
            }
            _ => {
                let whose: Vec<String> = dry_run.awaited.into_iter().map(|a| a.whose).collect();
                whose.join("; ")
            }
        };
        // The dry run reads the certified state, which may not show the cause yet.
        let message = if detail.is_empty() {
            rejected.to_string()
        } else {
            format!("{rejected}: {detail}")
        };
        let failure = Failure::new(Code::FailedPrecondition, rejected.reason(), message);
        failure.with("entry_id", entry.id.to_string()).into()
    }

    /// Details of a rejection for the author. `known` are those that the rule gave. Those of bulk
    /// entries come from the kind's explainer, here and not in each block. That may read a million
    /// rows, and anybody can submit a rejected entry again, so it runs on another thread, for one
    /// client at a time.
    ///
    /// The rejection may not be certified yet, so the certified view may lack its cause.
    async fn detail(
        &self,
        status: &v1::EntryStatus,
        entry: &Admitted,
        known: Option<String>,
        deadline: Instant,
    ) -> Result<String, StateError> {
        if status.state() != v1::EntryState::Rejected {
            return Ok(String::new());
        }
        let kind = entry.envelope.kind();
        let has_dry_run = kinds::of(kind).is_none_or(|kind| kind.has_dry_run);
        if let Some(known) = known.filter(|known| has_dry_run || !known.is_empty()) {
            return Ok(known);
        }
        // The following details describe the present state, which a replaced or revoked key must not learn.
        let signatures = entry.signed.signatures.iter();
        let keys = signatures.map(|signature| &signature.public_key[..]);
        if self.core.unknown_signer(keys)?.is_some() {
            return Ok(String::new());
        }
        if has_dry_run {
            // It was rejected before. The present rules and state almost always give the same reason.
            let state = Arc::new(self.core.applied_state()?);
            let dry_run = self.dry_run_on(state, entry).await?;
            let rejection = dry_run.and_then(|dry_run| dry_run.rejection);
            let same = rejection.filter(|rejection| rejection.reason == status.reason());
            return Ok(same.map(|rejection| rejection.detail).unwrap_or_default());
        }
        let Some(explainer) = kinds::explainer(kind, status.reason()) else {
            return Ok(String::new());
        };
        let Ok(guard) = timeout_at(deadline, self.explain_lock.clone().lock_owned()).await else {
            return Ok(String::new());
        };
        let (state, body) = (self.core.applied_state()?, entry.body().clone());
        let explain = move || {
            // The lock is held until the work ends, even if the client disconnects.
            let _guard = guard;
            explainer(&state, &body)
        };
        // The task fails only during shutdown.
        let explained = tokio::task::spawn_blocking(explain).await;
        explained.unwrap_or_else(|_| Ok(String::new()))
    }

    /// Admits the entries of one call. The results may end early, with an error.
    async fn admit_for_block(
        &self,
        entries: Vec<Bytes>,
        reputation: &Reputation,
    ) -> Vec<Result<Admitted, Status>> {
        let check = |admitted: Result<Admitted, NotAdmitted>| {
            if let Err(NotAdmitted::Invalid(AdmissionError::BadSignature { .. })) = admitted {
                reputation.note_invalid_signature();
            }
            let entry = admitted.map_err(not_admitted)?;
            self.drafts.refuse_outdated(&entry)?;
            self.drafts.refuse_unapproved(&entry)?;
            Ok(entry)
        };
        if reputation.is_good() {
            let admitted = self.core.admit_in_group(entries).await;
            return admitted.into_iter().map(check).collect();
        }
        let mut results = Vec::with_capacity(entries.len());
        for entry in &entries {
            results.push(check(self.core.admit(entry)));
            if results.last().is_some_and(Result::is_err) {
                break;
            }
            // Other tasks of the thread get their turn.
            tokio::task::coop::consume_budget().await;
        }
        results
    }

    /// Whether the connection gets a good reputation once this entry is queued.
    fn earns_reputation(&self, entry: &Admitted, reputation: &Reputation) -> bool {
        let is_unknown = |status: v1::EntryStatus| status.state() == v1::EntryState::Unknown;
        !reputation.is_good() && self.core.entry_status(&entry.id).is_ok_and(is_unknown)
    }

    /// Submits a stream of entries in order, and sends their statuses to `out` in the same order.
    /// The stream ends at the first entry that is refused or late, after the responses before it.
    pub async fn submit_stream(
        self,
        mut entries: Streaming<v1::SubmitEntriesRequest>,
        out: mpsc::Sender<Result<v1::SubmitEntriesResponse, Status>>,
        connection: Connection,
    ) {
        let reputation = connection.reputation();
        let mut wait_for = None;
        let mut permit = None;
        let mut waiting = FuturesOrdered::new();
        let mut in_flight_bytes = 0;
        let mut failed = None;
        let mut open = true;
        while open || !waiting.is_empty() {
            let room = (STREAM_WINDOW - waiting.len()).min(STREAM_BATCH);
            tokio::select! {
                biased;
                Some((bytes, answer)) = waiting.next() => {
                    in_flight_bytes -= bytes;
                    let is_last = Result::is_err(&answer);
                    // The client has disconnected or does not read. Its queued entries are still processed.
                    if out.send_timeout(answer, IDLE_TIMEOUT).await.is_err() || is_last { return }
                }
                first = entries.next(), if open && room > 0 && in_flight_bytes < STREAM_BYTES => {
                    let wanted = first.iter().flatten().map(|first| first.wait_for()).next();
                    let wait_for = *wait_for.get_or_insert(awaited(wanted.unwrap_or_default()));
                    let max_bytes = STREAM_BYTES - in_flight_bytes;
                    let (arrived, mut end) = take_arrived(first, &mut entries, room, max_bytes);
                    let mut admitted = Vec::with_capacity(arrived.len());
                    for result in self.admit_for_block(arrived, reputation).await {
                        match result {
                            Ok(entry) => admitted.push(entry),
                            Err(status) => {
                                end = Some(StreamEnd::Failed(status));
                                break;
                            }
                        }
                    }
                    if permit.is_none() && !admitted.is_empty() {
                        permit = self.writers.clone().try_acquire_owned().ok();
                        if permit.is_none() {
                            let full = "too many streams of entries are open; try again later";
                            failed = Some(StreamEnd::Failed(overloaded(full)));
                            open = false;
                            continue;
                        }
                    }
                    let earns_reputation = admitted.first().is_some_and(|first| self.earns_reputation(first, reputation));
                    let (queued, unqueued) = self.enqueue(admitted, wait_for).await;
                    if earns_reputation && !queued.is_empty() {
                        reputation.note_new_entry();
                    }
                    for entry in queued {
                        in_flight_bytes += entry.signed.encoded_len();
                        waiting.push_back(self.clone().outcome(entry, wait_for));
                    }
                    failed = unqueued.or(end);
                    open = failed.is_none();
                }
            }
        }
        if let Some(Some(status)) = failed.map(StreamEnd::status) {
            let _ = out.send_timeout(Err(status), IDLE_TIMEOUT).await;
        }
    }

    /// Waits for the outcome of a stream's entry. Also returns its size, to be released.
    async fn outcome(
        self,
        entry: Admitted,
        wait_for: v1::WaitFor,
    ) -> (usize, Result<v1::SubmitEntriesResponse, Status>) {
        let deadline = Instant::now() + DEFAULT_WAIT;
        let status = match self.core.outcome(&entry, wait_for, deadline).await {
            Ok(outcome) => self.status(&entry, outcome, deadline).await,
            Err(error) => Err(errors::state(error)),
        };
        let answer = status.map(|status| v1::SubmitEntriesResponse {
            status: Some(status),
        });
        (entry.signed.encoded_len(), answer)
    }

    /// Queues entries in order, up to the first refusal. Returns the queued entries and that refusal.
    async fn enqueue(
        &self,
        mut admitted: Vec<Admitted>,
        wait_for: v1::WaitFor,
    ) -> (Vec<Admitted>, Option<StreamEnd>) {
        let deadline = Instant::now() + DEFAULT_WAIT;
        let queued = self.core.queue_in_order(&admitted, wait_for, deadline);
        let (count, outcome) = queued.await;
        let mut refusal = None;
        if let Some(outcome) = outcome {
            refusal = self.status(&admitted[count], outcome, deadline).await.err();
        }
        admitted.truncate(count);
        (admitted, refusal.map(StreamEnd::Failed))
    }

    fn rejection(&self, id: &Hash, rejected: SubmitRejected) -> Status {
        let newest = self.core.view();
        let ledger_ms = newest.map_or(0, |view| view.checkpoint().header().timestamp_ms);
        rejection(id, rejected, next_hour(self.core.now_ms(), ledger_ms))
    }
}

/// Takes `next`, and the further entries that have arrived already. A client sends faster than this node verifies, so a
/// long list gets large blocks, and nobody waits for a timer.
fn take_arrived(
    mut next: Option<Result<v1::SubmitEntriesRequest, Status>>,
    entries: &mut Streaming<v1::SubmitEntriesRequest>,
    max: usize,
    max_bytes: usize,
) -> (Vec<Bytes>, Option<StreamEnd>) {
    let mut arrived = Vec::new();
    let mut bytes = 0;
    while let Some(request) = next {
        match request
            .map_err(errors::with_error_info)
            .and_then(|request| required(request.entry))
        {
            Ok(entry) => {
                bytes += entry.len();
                arrived.push(entry);
            }
            Err(status) => return (arrived, Some(StreamEnd::Failed(status))),
        }
        let has_room = arrived.len() < max && bytes < max_bytes;
        match has_room.then(|| entries.next().now_or_never()).flatten() {
            Some(ready) => next = ready,
            None => return (arrived, None),
        }
    }
    (arrived, Some(StreamEnd::ByClient))
}

fn required(entry: Bytes) -> Result<Bytes, Status> {
    if entry.is_empty() {
        return Err(invalid("entry", "is missing"));
    }
    Ok(entry)
}

/// How a stream ended.
enum StreamEnd {
    ByClient,
    Failed(Status),
}

impl StreamEnd {
    fn status(self) -> Option<Status> {
        match self {
            StreamEnd::ByClient => None,
            StreamEnd::Failed(status) => Some(status),
        }
    }
}

/// Whether the same entry may be accepted a moment later.
fn is_retryable(rejected: SubmitRejected) -> bool {
    !rejected.is_caused_by_entry() && rejected != SubmitRejected::Stopped
}

/// The time until the author's quota is reset, with the next hour of ledger time. If ledger time is
/// ahead, that time is added.
fn next_hour(now_ms: u64, ledger_ms: u64) -> Duration {
    let hour = now_ms.max(ledger_ms) / HOUR_MS;
    Duration::from_millis((hour + 1) * HOUR_MS - now_ms)
}

fn rejection(id: &Hash, rejected: SubmitRejected, next_hour: Duration) -> Status {
    let code = match rejected {
        SubmitRejected::QueueFull
        | SubmitRejected::TailTooLong
        | SubmitRejected::AllowanceSpent => Code::ResourceExhausted,
        SubmitRejected::Invalid => Code::InvalidArgument,
        SubmitRejected::SignerUnknown => Code::PermissionDenied,
        SubmitRejected::ApprovalMissing
        | SubmitRejected::ApprovalUnexpected
        | SubmitRejected::TooFewMembersRun
        | SubmitRejected::NewMemberNotReady
        | SubmitRejected::Rule(_)
        | SubmitRejected::EditionTooEarly => Code::FailedPrecondition,
        _ => Code::Unavailable,
    };
    let failure = Failure::new(code, rejected.reason(), rejected.to_string())
        .with("entry_id", id.to_string());
    match rejected {
        SubmitRejected::AllowanceSpent => failure.retry_in(next_hour).into(),
        rejected if is_retryable(rejected) => failure.retry_in(RETRY_DELAY).into(),
        _ => failure.into(),
    }
}

fn not_admitted(error: NotAdmitted) -> Status {
    let message = error.to_string();
    let failure = match error {
        NotAdmitted::Invalid(error) => Failure::new(Code::InvalidArgument, error.reason(), message),
        NotAdmitted::SignerUnknown(key) => {
            let reason = SubmitRejected::SignerUnknown.reason();
            Failure::new(Code::PermissionDenied, reason, message)
                .with("public_key", hex::encode(key))
        }
        NotAdmitted::MustBePublic => {
            Failure::new(Code::InvalidArgument, reason::MUST_BE_PUBLIC, message)
        }
        NotAdmitted::State(error) => return errors::state(error),
    };
    failure.into()
}

/// The error with the entry's id and status.
fn with_status(failure: Failure, status: &v1::EntryStatus) -> Status {
    let failure = failure.with("entry_id", hex::encode(&status.entry_id));
    attach_status(&failure.into(), status)
}

fn describe_rejection(status: &v1::EntryStatus) -> String {
    let id = hex::encode(&status.entry_id);
    let rule = status.reason().short_name();
    let height = status.height;
    format!("entry {id} was rejected by the rules in block {height}: {rule}")
}

/// The error for an entry that was rejected in a block which has reached the awaited state.
fn rejected_by_rule(status: &v1::EntryStatus) -> Status {
    let rejected = describe_rejection(status);
    let length = status.detail.floor_char_boundary(MAX_MESSAGE_DETAIL);
    let message = match &status.detail[..length] {
        "" => rejected,
        detail => format!("{rejected}: {detail}"),
    };
    let rule = status.reason().short_name();
    with_status(
        Failure::new(Code::FailedPrecondition, rule, message),
        status,
    )
}

/// The error for an entry that has not reached the awaited state. A rejection gets this code too, because clients
/// treat `FAILED_PRECONDITION` as final.
fn not_reached(status: &v1::EntryStatus) -> Status {
    let id = hex::encode(&status.entry_id);
    let progress = match status.state() {
        v1::EntryState::Rejected => format!(
            "{}, but that block was not certified before the deadline",
            describe_rejection(status)
        ),
        v1::EntryState::Committed => format!(
            "entry {id} is committed in block {}, but that block was not certified before the deadline",
            status.height
        ),
        _ => format!("entry {id} was not in a block by the deadline, but may still be recorded"),
    };
    let message = format!("{progress}; submit the same entry again to learn its final status");
    let failure = Failure::new(Code::DeadlineExceeded, reason::DEADLINE_EXCEEDED, message);
    with_status(failure, status)
}

/// The error for an entry that was queued, and would now be refused for a reason that can pass.
fn dropped(id: &Hash, rejected: SubmitRejected) -> Status {
    let message = format!(
        "entry {id} was queued and is in no block, but another member may still have a copy; submit the same entry \
         again later to learn its final status. At present, {rejected}"
    );
    let status = v1::EntryStatus {
        entry_id: id.to_bytes(),
        state: v1::EntryState::Unknown.into(),
        ..v1::EntryStatus::default()
    };
    let failure = Failure::new(Code::Unavailable, reason::OUTCOME_UNKNOWN, message);
    with_status(failure.retry_in(RETRY_DELAY), &status)
}

/// How long to wait: until shortly before the client's own deadline.
fn wait_time(metadata: &MetadataMap) -> Duration {
    let requested = metadata.get("grpc-timeout").and_then(|v| v.to_str().ok());
    let requested = requested
        .and_then(grpc_timeout)
        .unwrap_or(DEFAULT_WAIT + ANSWER_MARGIN);
    requested
        .saturating_sub(ANSWER_MARGIN)
        .max(requested / 2)
        .min(MAX_WAIT)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_answer_comes_before_the_clients_deadline() {
        let with = |text: &str| {
            let mut metadata = MetadataMap::new();
            metadata.insert("grpc-timeout", text.parse().unwrap());
            wait_time(&metadata)
        };
        assert_eq!(wait_time(&MetadataMap::new()), DEFAULT_WAIT);
        assert_eq!(with("2S"), Duration::from_millis(1950));
        assert_eq!(with("60m"), Duration::from_millis(30));
        assert_eq!(with("99999999H"), MAX_WAIT);
        for bad in ["", "S", "x", "1X", "123456789S", "-1S"] {
            assert_eq!(with(bad), DEFAULT_WAIT, "{bad}");
        }
    }
}
