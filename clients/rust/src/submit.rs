//! Submits entries: one, or a stream of many, and waits for their outcome.
//!
//! An entry is signed once and submitted again, to any node that answers, until its outcome is
//! known. This is safe, because an entry is recorded only once. A rejection is final and fails the
//! command. The state of an entry is the node's claim; `session` fetches proofs.

use std::collections::VecDeque;
use std::iter::Fuse;
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::canonical;
use cairn_ledger::chain::Chain;
use cairn_ledger::entry::again::lifetime_ms;
use cairn_ledger::entry::{self, Draft, Signer};
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::kinds;
use cairn_proto::schema;
use cairn_proto::v1;
use cairn_proto::v1::{EntryState, WaitFor};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Status};

use crate::cause::Cause;
use crate::cause_key::NOT_CERTIFIED;
use crate::failure::Failure;
use crate::nodes::{Link, read_message};
use crate::session::{Patience, Session, is_retryable, ledger_client};
use crate::system;

/// Maximum time for which one call waits at the node.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of submitted entries without an answer: enough to fill blocks, with limited
/// memory use.
const IN_FLIGHT: usize = 32;

/// Creates and signs an entry, with the settings of [`new_draft`].
pub fn sign_new(
    chain: &Chain,
    kind: v1::EntryKind,
    body: Bytes,
    author: &dyn Signer,
    approvers: &[&dyn Signer],
) -> Result<v1::SignedEntry, Failure> {
    let visibility = kinds::default_visibility(kind);
    sign_entry(chain, kind, visibility, body, author, approvers)
}

/// Like [`sign_new`], with a visibility that the user chose.
pub fn sign_entry(
    chain: &Chain,
    kind: v1::EntryKind,
    visibility: v1::Visibility,
    body: Bytes,
    author: &dyn Signer,
    approvers: &[&dyn Signer],
) -> Result<v1::SignedEntry, Failure> {
    let draft = draft(chain, kind, visibility, body);
    Ok(entry::compose_by(&chain.id, draft, author, approvers)?)
}

/// Prepares an entry for signing, with a random nonce, the default lifetime, and the visibility of
/// its kind.
pub fn new_draft(chain: &Chain, kind: v1::EntryKind, body: Bytes) -> Draft {
    draft(chain, kind, kinds::default_visibility(kind), body)
}

/// Like [`new_draft`], with a visibility that the user chose.
pub fn draft(chain: &Chain, kind: v1::EntryKind, visibility: v1::Visibility, body: Bytes) -> Draft {
    let row = kinds::of(kind);
    Draft {
        kind,
        visibility,
        subject: row.map(|row| row.subject(&body)).unwrap_or_default(),
        nonce: system::random(),
        not_after_ms: system::now_ms().saturating_add(lifetime_ms(chain)),
        body,
    }
}

/// The id of a signed entry.
pub fn entry_id(entry: &v1::SignedEntry) -> Hash {
    hash::plain(&entry.envelope)
}

/// Whether nodes apply the rules to entries of this kind before they are submitted. Of bulk kinds, such
/// as roster chunks, they check only the format.
pub fn is_checked(entry: &v1::SignedEntry) -> bool {
    let envelope: Result<v1::Envelope, _> = canonical::decode(&entry.envelope);
    let kind = envelope.map(|envelope| envelope.kind()).unwrap_or_default();
    !kinds::of(kind).is_some_and(|kind| kind.bulk)
}

/// The name of an entry's state.
pub fn state_label(state: EntryState) -> &'static str {
    match state {
        EntryState::Unspecified | EntryState::Unknown => "unknown",
        EntryState::Pending => "pending",
        EntryState::Committed => "committed",
        EntryState::Certified => "certified",
        EntryState::Rejected => "rejected",
    }
}

/// The name of a reject reason, as in the formats.
pub fn reject_reason(reason: v1::RejectReason) -> &'static str {
    let name = reason.as_str_name();
    name.strip_prefix("REJECT_REASON_").unwrap_or(name)
}

/// Describes a rejection: the reason's name and explanation, and details from the rules.
pub fn rejection_label(reason: v1::RejectReason, detail: &str) -> String {
    let value = schema::REJECT_REASON.value(reason as i32);
    let (name, doc) = (reject_reason(reason), value.map_or("", |value| value.doc));
    match detail {
        "" => format!("{name}: {doc}"),
        detail => format!("{name}: {doc} Here: {detail}"),
    }
}

/// Whether an entry has reached the state that the caller waits for.
fn reached(status: &v1::EntryStatus, wait: WaitFor) -> bool {
    match status.state() {
        EntryState::Certified => true,
        EntryState::Committed => wait != WaitFor::Certified,
        _ => false,
    }
}

/// Converts a rejection to a failure.
pub fn accepted(status: &v1::EntryStatus) -> Result<(), Failure> {
    if status.state() != EntryState::Rejected {
        return Ok(());
    }
    let (id, height) = (hex::encode(&status.entry_id), status.height);
    let rejection = rejection_label(status.reason(), &status.detail);
    Err(Failure::Refused {
        reason: reject_reason(status.reason()).to_owned(),
        message: format!("entry {id} was rejected by the rules in block {height}: {rejection}"),
    })
}

/// `awaited` are the members whose cosignatures the node lacks.
fn still_pending(status: &v1::EntryStatus, awaited: &[String]) -> Failure {
    let id = Hash::from_slice(&status.entry_id).unwrap_or_default();
    let state = state_label(status.state());
    let message = match (status.state(), awaited.join(", ")) {
        (EntryState::Committed, awaited) if !awaited.is_empty() => format!(
            "entry {id} is committed, and its certificate waits for the cosignature of {awaited} \
             ({NOT_CERTIFIED})"
        ),
        (EntryState::Committed, _) => format!(
            "entry {id} is committed, but was not certified before the timeout ({NOT_CERTIFIED})"
        ),
        _ => format!(
            "entry {id} was submitted and is {state}, but did not get further before the timeout"
        ),
    };
    Failure::NotFound(message).because(Cause::Undecided(id))
}

impl Session {
    /// Asks a node what the rules would decide about an entry now. It is not asked about bulk kinds, such
    /// as roster chunks.
    pub async fn dry_run(
        &self,
        entry: &v1::SignedEntry,
    ) -> Result<v1::CheckEntryResponse, Failure> {
        if !is_checked(entry) {
            return Ok(v1::CheckEntryResponse::default());
        }
        let request = v1::CheckEntryRequest {
            entry: canonical::encode(entry),
        };
        let answer = self.ask_member("checking the entry against the rules", |_, member| {
            let request = request.clone();
            #[expect(clippy::disallowed_methods, reason = "the channel is a member's")]
            async move {
                ledger_client(member.channel).check_entry(request).await
            }
        });
        Ok(answer.await?.into_inner())
    }

    /// Lists the approvals that an entry still lacks. Fails if the rules would reject it for
    /// another reason, because a recorded rejection is final.
    pub async fn check(&self, entry: &v1::SignedEntry) -> Result<Vec<String>, Failure> {
        let answer = self.dry_run(entry).await?;
        match answer.reason() {
            v1::RejectReason::Unspecified => Ok(answer.awaited),
            reason => Err(Failure::Refused {
                reason: reject_reason(reason).to_owned(),
                message: format!(
                    "the rules would reject this entry, so it was not submitted: {}",
                    rejection_label(reason, &answer.detail)
                ),
            }),
        }
    }

    /// Submits an entry and waits until it reaches the state `wait`. Fails if it is rejected, or at
    /// the timeout; the message then names the state reached.
    pub async fn submit(
        &self,
        entry: &v1::SignedEntry,
        wait: WaitFor,
    ) -> Result<v1::EntryStatus, Failure> {
        let status = self.decide(entry, wait).await?;
        accepted(&status)?;
        Ok(status)
    }

    /// Like [`Session::submit`], but returns a rejection as a result instead of a failure.
    pub async fn decide(
        &self,
        entry: &v1::SignedEntry,
        wait: WaitFor,
    ) -> Result<v1::EntryStatus, Failure> {
        let mut backoff = Patience::new(self.timeout());
        loop {
            let status = self.send_entry(entry, wait, &mut backoff).await?;
            let status = self.poll_status(status, wait, &mut backoff).await?;
            if status.state() == EntryState::Rejected || reached(&status, wait) {
                self.choice().recorded();
                return Ok(status);
            }
            // Not in a block: it may have been lost with a leader, so submit it again.
            if !backoff.pause().await {
                return Err(still_pending(&status, &[]));
            }
        }
    }

    async fn send_entry(
        &self,
        entry: &v1::SignedEntry,
        wait: WaitFor,
        backoff: &mut Patience,
    ) -> Result<v1::EntryStatus, Failure> {
        let what = format!("submitting entry {}", entry_id(entry));
        loop {
            let mut request = Request::new(v1::SubmitEntryRequest {
                entry: canonical::encode(entry),
                wait_for: wait.into(),
            });
            request.set_timeout(backoff.left().min(CALL_TIMEOUT));
            let link = self.choice().nodes.link();
            #[expect(clippy::disallowed_methods, reason = "the channel is a member's")]
            let answer = async {
                let member = self.choice().nodes.member_channel(link).await?;
                ledger_client(member.channel).submit_entry(request).await
            };
            match answer.await {
                Ok(answer) => {
                    let status = answer.into_inner().status.unwrap_or_default();
                    self.check_status_of(entry, &status)?;
                    return Ok(status);
                }
                Err(status) if is_retryable(&status) => {
                    self.choice()
                        .pass_over(&what, link, &status, backoff)
                        .await?;
                }
                Err(status) => return Err(Failure::from(status).during(&what)),
            }
        }
    }

    /// Checks that the node answered about the submitted entry.
    fn check_status_of(
        &self,
        entry: &v1::SignedEntry,
        status: &v1::EntryStatus,
    ) -> Result<(), Failure> {
        let id = entry_id(entry);
        if status.entry_id == id.as_bytes().as_slice() {
            return Ok(());
        }
        let (node, other) = (self.node(), hex::encode(&status.entry_id));
        let message = format!("{node} answered about entry {other}, not {id}; ask another node");
        Err(Failure::Failed(message).in_chinese("节点回答的是另一条记录。请改用其他节点。"))
    }

    /// Polls a committed entry until it reaches the state `wait`, or the timeout. If it is not in a
    /// block yet, the caller decides.
    async fn poll_status(
        &self,
        mut status: v1::EntryStatus,
        wait: WaitFor,
        backoff: &mut Patience,
    ) -> Result<v1::EntryStatus, Failure> {
        while status.state() == EntryState::Committed && !reached(&status, wait) {
            // The node is asked at least once, because only this answer says who is awaited.
            let has_time = backoff.pause().await;
            let id = Hash::from_slice(&status.entry_id).unwrap_or_default();
            let answer = self.ask_status(&id).await?;
            status = answer.status.unwrap_or_default();
            if !has_time && status.state() == EntryState::Committed {
                return Err(still_pending(&status, &answer.awaited_cosigners));
            }
        }
        Ok(status)
    }

    /// The state of an entry, as reported by a node without proof.
    pub async fn entry_status(&self, id: &Hash) -> Result<v1::EntryStatus, Failure> {
        Ok(self.ask_status(id).await?.status.unwrap_or_default())
    }

    async fn ask_status(&self, id: &Hash) -> Result<v1::GetEntryStatusResponse, Failure> {
        let request = v1::GetEntryStatusRequest {
            entry_id: id.to_bytes(),
        };
        let answer = self.retry("asking for the entry's status", async |channel| {
            let mut client = ledger_client(channel);
            client.get_entry_status(request.clone()).await
        });
        Ok(answer.await?.into_inner())
    }

    /// Submits many entries on one stream, in order, and returns the status of each. Entries are
    /// taken from the iterator as answers arrive; `progress` is called with each answer and its
    /// index. If a node fails, unanswered entries are submitted again through the next one.
    ///
    /// Stops at the first rejected entry. Later entries may be recorded all the same, so callers
    /// that resume must read the certified state first.
    pub async fn submit_all<I>(
        &self,
        entries: I,
        wait: WaitFor,
        progress: &mut (dyn FnMut(usize, &v1::EntryStatus) + Send),
    ) -> Result<Vec<v1::EntryStatus>, Failure>
    where
        I: IntoIterator<Item = v1::SignedEntry>,
    {
        let mut queue = Queue::new(entries.into_iter());
        let mut backoff = Patience::new(self.timeout());
        loop {
            let before = queue.answered.len();
            let link = self.choice().nodes.link();
            match self.stream_once(link, &mut queue, wait, progress).await {
                Ok(()) => return Ok(queue.answered),
                Err(StreamError::Permanent(failure)) => return Err(failure),
                Err(StreamError::Retryable(status)) => {
                    if queue.answered.len() > before {
                        backoff = Patience::new(self.timeout());
                    }
                    let what = "submitting entries";
                    self.choice()
                        .pass_over(what, link, &status, &mut backoff)
                        .await?;
                }
            }
        }
    }

    /// Runs one stream to one node, until the entries or the stream end.
    async fn stream_once<I>(
        &self,
        link: Link,
        queue: &mut Queue<I>,
        wait: WaitFor,
        progress: &mut (dyn FnMut(usize, &v1::EntryStatus) + Send),
    ) -> Result<(), StreamError>
    where
        I: Iterator<Item = v1::SignedEntry>,
    {
        let member = self.choice().nodes.member_channel(link).await?;
        let (out, requests) = mpsc::channel(IN_FLIGHT);
        let mut out = Some(out);
        queue.again(out.as_ref(), wait);
        queue.fill(&mut out, wait);
        let mut client = ledger_client(member.channel);
        #[expect(clippy::disallowed_methods, reason = "the channel is a member's")]
        let call = client.submit_entries(ReceiverStream::new(requests));
        let mut answers = call.await?.into_inner();
        while !queue.waiting.is_empty() {
            let answer = read_message(&mut answers).await?;
            let answer = answer.ok_or_else(|| Status::unavailable("the node ended the stream"))?;
            let status = answer.status.unwrap_or_default();
            let status = self.settle(queue, status, wait).await?;
            self.choice().recorded();
            progress(queue.answered.len(), &status);
            queue.waiting.pop_front();
            queue.answered.push(status);
            queue.fill(&mut out, wait);
        }
        Ok(())
    }

    /// Processes the answer for the entry at the front of the queue.
    async fn settle<I>(
        &self,
        queue: &Queue<I>,
        status: v1::EntryStatus,
        wait: WaitFor,
    ) -> Result<v1::EntryStatus, StreamError> {
        let Some(front) = queue.waiting.front() else {
            return Ok(status);
        };
        let number = queue.answered.len() + 1;
        let finish = async {
            self.check_status_of(front, &status)?;
            accepted(&status)?;
            if reached(&status, wait) {
                return Ok(status);
            }
            self.submit(front, wait).await
        };
        finish.await.map_err(|failure: Failure| {
            StreamError::Permanent(failure.during(&format!("entry number {number}")))
        })
    }
}

/// Why a stream ended.
enum StreamError {
    /// A failure that a retry does not help.
    Permanent(Failure),
    /// A failure after which another node may accept the entries.
    Retryable(Status),
}

impl From<Status> for StreamError {
    fn from(status: Status) -> StreamError {
        if is_retryable(&status) {
            StreamError::Retryable(status)
        } else {
            StreamError::Permanent(Failure::from(status).during("submitting entries"))
        }
    }
}

/// Entries that are being submitted.
struct Queue<I> {
    entries: Fuse<I>,
    /// Submitted entries without an answer.
    waiting: VecDeque<v1::SignedEntry>,
    answered: Vec<v1::EntryStatus>,
}

type RequestSender = mpsc::Sender<v1::SubmitEntriesRequest>;

impl<I: Iterator<Item = v1::SignedEntry>> Queue<I> {
    fn new(entries: I) -> Self {
        Queue {
            entries: entries.fuse(),
            waiting: VecDeque::new(),
            answered: Vec::new(),
        }
    }

    /// Submits the entries again that an earlier stream left unanswered.
    fn again(&self, out: Option<&RequestSender>, wait: WaitFor) {
        for entry in &self.waiting {
            send(out, entry, wait);
        }
    }

    /// Submits new entries up to the limit. Drops `out` after the last one, which ends the stream.
    fn fill(&mut self, out: &mut Option<RequestSender>, wait: WaitFor) {
        while out.is_some() && self.waiting.len() < IN_FLIGHT {
            match self.entries.next() {
                Some(entry) => {
                    send(out.as_ref(), &entry, wait);
                    self.waiting.push_back(entry);
                }
                None => *out = None,
            }
        }
    }
}

/// Queues an entry on the stream. The channel has room for all waiting entries, so this fails only
/// if the stream has ended; reading the answers then reports the cause.
fn send(out: Option<&RequestSender>, entry: &v1::SignedEntry, wait: WaitFor) {
    if let Some(out) = out {
        let _ = out.try_send(v1::SubmitEntriesRequest {
            entry: canonical::encode(entry),
            wait_for: wait.into(),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(state: EntryState) -> v1::EntryStatus {
        v1::EntryStatus {
            state: state.into(),
            reason: v1::RejectReason::EvidenceExists.into(),
            ..Default::default()
        }
    }

    #[test]
    fn committed_is_enough_only_where_it_was_asked_for() {
        assert!(reached(&status(EntryState::Committed), WaitFor::Committed));
        assert!(!reached(&status(EntryState::Committed), WaitFor::Certified));
        assert!(reached(&status(EntryState::Certified), WaitFor::Committed));
        assert!(!reached(&status(EntryState::Pending), WaitFor::Committed));
    }

    #[test]
    fn a_rejection_fails_with_its_reason() {
        let failure = accepted(&status(EntryState::Rejected));
        let outcome =
            failure.map_err(|f| (f.refused_for() == Some("EVIDENCE_EXISTS"), f.to_string()));
        assert!(outcome.is_err_and(|(value, text)| value && text.contains("EVIDENCE_EXISTS")));
        assert!(accepted(&status(EntryState::Pending)).is_ok());
    }

    #[test]
    fn the_queue_draws_no_more_than_may_be_on_the_way() {
        let mut drawn = 0;
        let entries = std::iter::repeat_with(|| {
            drawn += 1;
            v1::SignedEntry::default()
        });
        let mut queue = Queue::new(entries.take(IN_FLIGHT + 1));
        let (out, mut sent) = mpsc::channel(IN_FLIGHT);
        let mut out = Some(out);
        queue.fill(&mut out, WaitFor::Committed);
        assert_eq!(queue.waiting.len(), IN_FLIGHT);
        assert!(out.is_some());
        while sent.try_recv().is_ok() {}
        queue.waiting.clear();
        queue.fill(&mut out, WaitFor::Committed);
        assert_eq!(queue.waiting.len(), 1);
        assert!(out.is_none(), "the stream ends behind the last entry");
        assert_eq!(drawn, IN_FLIGHT + 1);
    }
}
