//! Submits many entries on one stream, and proves them in batches.
//!
//! The stream does not wait for certificates, so proofs do not slow it down. An entry is kept until it is
//! proven. Whatever else happens to the oldest one, `one_entry` takes it over, and a new stream follows.

use std::collections::VecDeque;
use std::iter::Fuse;
use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::encoding::canonical;
use cairn_proto::submission::{attached_status, awaited};
use cairn_proto::v1::{self, EntryState, WaitFor};
use cairn_writes::Attempts;
use prost::Message as _;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};

use crate::failure::Failure;
use crate::nodes::members_only::MemberChannel;
use crate::nodes::{Backoff, Link, read_message};
use crate::outbox::Outbox;
use crate::session::{Session, ledger_client};
use crate::submit::one_entry::{SubmitResult, committed, note_attempt};
use crate::submit::{accepted, entry_id};

/// Maximum number of submitted entries without an answer: enough to fill blocks, with limited
/// memory use.
const IN_FLIGHT: usize = 32;
/// The most entries that a node proves at once.
const BATCH_ENTRIES: usize = 1_000;
/// The most bytes of entries that are kept for their proofs.
const BATCH_BYTES: usize = 32 << 20;
/// Entries are proven at least this often, so that the progress moves, and a node that drops them is soon left.
const BATCH_INTERVAL: Duration = Duration::from_millis(500);

type Progress<'a> = dyn FnMut(usize, &v1::EntryStatus) + Send + 'a;

impl Session {
    /// Submits many entries on one stream, in order, and returns the status of each. Entries are
    /// taken from the iterator as answers arrive; `progress` is called with each status and its
    /// index. Entries that a node does not answer or prove are submitted again through the next one.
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
        let queue = Queue::new(entries.into_iter(), awaited(wait));
        self.submit_queue(queue, accepted, progress).await
    }

    /// Like [`Session::submit_all`], but waits for certificates, and goes on after a rejection.
    pub async fn decide_all(
        &self,
        entries: Vec<v1::SignedEntry>,
    ) -> Result<Vec<v1::EntryStatus>, Failure> {
        self.decide_until(&entries, |_| false).await
    }

    /// The proven statuses, up to and including the first rejection for which `is_last` is true. The entries do not
    /// depend on each other, so a whole batch is in flight: small ones would otherwise get small blocks.
    pub(crate) async fn decide_until(
        &self,
        entries: &[v1::SignedEntry],
        is_last: fn(&v1::EntryStatus) -> bool,
    ) -> Result<Vec<v1::EntryStatus>, Failure> {
        let mut queue = Queue::new(entries.iter().cloned(), WaitFor::Certified);
        (queue.window, queue.is_last) = (BATCH_ENTRIES, is_last);
        self.submit_queue(queue, |_| Ok(()), &mut |_, _| {}).await
    }

    async fn submit_queue<I: Iterator<Item = v1::SignedEntry>>(
        &self,
        mut queue: Queue<I>,
        check: fn(&v1::EntryStatus) -> Result<(), Failure>,
        progress: &mut Progress<'_>,
    ) -> Result<Vec<v1::EntryStatus>, Failure> {
        queue.outbox.clone_from(&self.outbox);
        loop {
            let link = self.selector().nodes.link();
            let sent_earlier = queue.sent;
            let mut answer = self.stream(link, &mut queue, progress).await;
            self.settle(link, &mut queue, progress).await;
            if let Some((_, claim)) = queue.claimed.first() {
                answer = Some(Ok(claim.clone()));
            }
            queue.take_back_claimed();
            let Some(entry) = queue.waiting.pop_front() else {
                return queue.not_kept.map_or(Ok(queue.answered), Err);
            };
            // The error of a stream applies only to its first entry without a response.
            let mut attempts = Attempts::default();
            if queue.answered.len() < sent_earlier {
                attempts.note_delivery();
            } else if let Some(answer) = &answer
                && queue.answered.len() < queue.sent
            {
                note_attempt(&mut attempts, answer);
            }
            let answered = answer.map(|answer| (link, answer));
            let status = self
                .decide_after(&entry, queue.wait, answered, attempts)
                .await
                .and_then(|status| check(&status).map(|()| status))
                .map_err(|failure| queue.stopped_by(failure))?;
            let is_last = (queue.is_last)(&status);
            queue.finish(status, progress);
            if is_last {
                return Ok(queue.answered);
            }
        }
    }

    /// Runs one stream to one node. Returns the node's answer for the first entry that it does not report as
    /// accepted, or that has no proof. `None`: all are answered.
    async fn stream<I: Iterator<Item = v1::SignedEntry>>(
        &self,
        link: Link,
        queue: &mut Queue<I>,
        progress: &mut Progress<'_>,
    ) -> Option<SubmitResult> {
        let (out, requests) = mpsc::channel(BATCH_ENTRIES + queue.window);
        queue.waiting.iter().for_each(|entry| send(&out, entry));
        let mut out = Some(out);
        queue.fill(&mut out);
        if queue.waiting.is_empty() {
            return None;
        }
        let member = match self.selector().nodes.member_channel(link).await {
            Ok(member) => member,
            Err(status) => return Some(Err(status)),
        };
        queue.note_sent();
        let mut answers = match self.open_stream(member, requests).await {
            Ok(answers) => answers,
            Err(status) => return Some(Err(status)),
        };
        let (mut bytes, mut due) = (0, Instant::now() + BATCH_INTERVAL);
        while let Some(id) = queue.waiting.front().map(entry_id) {
            let limit = self.selector().nodes.stream_timeout();
            let claim = match read_message(&mut answers, limit).await {
                Ok(Some(answer)) => answer.status.unwrap_or_default(),
                Ok(None) => return Some(Err(Status::unavailable("the node closed the stream"))),
                Err(status) => return Some(attached_status(&status).ok_or(status)),
            };
            let Some(status) = committed(&id, &claim) else {
                return Some(Ok(claim));
            };
            let entry = queue.waiting.pop_front()?;
            queue.fill(&mut out);
            self.selector().recorded();
            if queue.wait != WaitFor::Certified {
                self.record_write(link, &status);
                queue.finish(status, progress);
                queue.note_sent();
                continue;
            }
            bytes += entry.encoded_len();
            queue.claimed.push((entry, claim));
            queue.note_sent();
            if queue.claimed.len() == BATCH_ENTRIES || bytes >= BATCH_BYTES || Instant::now() >= due
            {
                self.settle(link, queue, progress).await;
                if let Some((_, claim)) = queue.claimed.first() {
                    let claim = claim.clone();
                    queue.take_back_claimed();
                    return Some(Ok(claim));
                }
                (bytes, due) = (0, Instant::now() + BATCH_INTERVAL);
            }
        }
        None
    }

    async fn open_stream(
        &self,
        member: MemberChannel,
        requests: mpsc::Receiver<v1::SubmitEntriesRequest>,
    ) -> Result<Streaming<v1::SubmitEntriesResponse>, Status> {
        let nodes = &self.selector().nodes;
        let mut client = ledger_client(member.channel);
        #[expect(clippy::disallowed_methods, reason = "the channel is a member's")]
        let call = client.submit_entries(ReceiverStream::new(requests));
        let backoff = Backoff::new(self.timeout());
        Ok(nodes.attempt(&backoff, call).await?.into_inner())
    }

    /// Finishes the claimed entries, up to the first one without a proof.
    async fn settle<I>(&self, link: Link, queue: &mut Queue<I>, progress: &mut Progress<'_>) {
        let Some((last, claim)) = queue.claimed.last() else {
            return;
        };
        let backoff = Backoff::new(self.timeout());
        let is_certified = |status: &v1::EntryStatus| status.state() == EntryState::Certified;
        // This only waits for the certificate, which covers all earlier entries, too.
        let are_covered = is_certified(claim) || {
            let attempts = &mut Attempts::default();
            let waited = self.send_entry(link, last, WaitFor::Certified, &backoff, attempts);
            waited.await.is_ok_and(|status| is_certified(&status))
        };
        let prove = async {
            // Proofs are refused if one entry lacks its certificate. Each earlier entry would then wait again.
            let size = match are_covered {
                true => u64::MAX,
                false => self.at_any_age().checkpoint().await?.header().tree_size,
            };
            let covered = queue.claimed.iter().take_while(|it| it.1.leaf_index < size);
            match &queue.claimed[..covered.count()] {
                [] => Ok(Vec::new()),
                covered => self.prove_batch(covered).await,
            }
        };
        // The wait may have used up the first backoff.
        let limit = (self.selector().nodes).answer_timeout(&Backoff::new(self.timeout()));
        if let Ok(Ok(proven)) = timeout(limit, prove).await {
            queue.claimed.drain(..proven.len());
            for status in proven {
                self.record_write(link, &status);
                queue.finish(status, progress);
            }
        }
    }
}

/// Entries that are being submitted, from the oldest to the newest.
struct Queue<I> {
    wait: WaitFor,
    /// The most entries without an answer.
    window: usize,
    is_last: fn(&v1::EntryStatus) -> bool,
    answered: Vec<v1::EntryStatus>,
    /// Entries without a proof, with the status that a node has reported.
    claimed: Vec<(v1::SignedEntry, v1::EntryStatus)>,
    /// Submitted entries without an answer.
    waiting: VecDeque<v1::SignedEntry>,
    /// The number of entries that may have reached a node, including the answered ones.
    sent: usize,
    entries: Fuse<I>,
    outbox: Option<Arc<dyn Outbox>>,
    /// Why the outbox has not kept an entry. No later one is sent.
    not_kept: Option<Failure>,
}

type RequestSender = mpsc::Sender<v1::SubmitEntriesRequest>;

impl<I> Queue<I> {
    fn finish(&mut self, status: v1::EntryStatus, progress: &mut Progress<'_>) {
        if let Some(outbox) = &self.outbox {
            outbox.decided(&status);
        }
        progress(self.answered.len(), &status);
        self.answered.push(status);
    }

    /// Notes that all entries which were taken so far are on a stream.
    fn note_sent(&mut self) {
        self.sent = self.answered.len() + self.claimed.len() + self.waiting.len();
    }

    /// The failure of the job, if its first entry without an outcome has ended with `failure`.
    fn stopped_by(&self, failure: Failure) -> Failure {
        let number = self.answered.len() + 1;
        let failure = if number == 1 && self.waiting.is_empty() {
            failure
        } else {
            failure.during(&format!("entry number {number}"))
        };
        let mut sent = Vec::from_iter(self.waiting.iter().map(entry_id));
        let unsent = sent.split_off(self.sent.saturating_sub(number).min(sent.len()));
        if let Some(outbox) = &self.outbox {
            unsent.iter().for_each(|id| outbox.not_delivered(id));
        }
        if failure.is_outcome_unknown() || (failure.is_retryable() && !sent.is_empty()) {
            return failure.undecided(sent);
        }
        failure
    }

    /// Has the entries without a proof submitted again.
    fn take_back_claimed(&mut self) {
        for (entry, _) in self.claimed.drain(..).rev() {
            self.waiting.push_front(entry);
        }
    }
}

impl<I: Iterator<Item = v1::SignedEntry>> Queue<I> {
    fn new(entries: I, wait: WaitFor) -> Self {
        Queue {
            wait,
            window: IN_FLIGHT,
            is_last: |_| false,
            answered: Vec::new(),
            claimed: Vec::new(),
            waiting: VecDeque::new(),
            sent: 0,
            entries: entries.fuse(),
            outbox: None,
            not_kept: None,
        }
    }

    /// The next entry, once the outbox has it.
    fn next_kept(&mut self) -> Option<v1::SignedEntry> {
        if self.not_kept.is_some() {
            return None;
        }
        let entry = self.entries.next()?;
        self.not_kept = self.outbox.as_ref().and_then(|it| it.keep(&entry).err());
        self.not_kept.is_none().then_some(entry)
    }

    /// Submits new entries up to the limit. Drops `out` after the last one, which ends the stream.
    fn fill(&mut self, out: &mut Option<RequestSender>) {
        while self.waiting.len() < self.window
            && let Some(sender) = out.as_ref()
        {
            match self.next_kept() {
                Some(entry) => {
                    send(sender, &entry);
                    self.waiting.push_back(entry);
                }
                None => *out = None,
            }
        }
    }
}

/// Queues an entry on the stream. The channel has room for all waiting entries, so this fails only
/// if the stream has ended; reading the answers then reports the cause.
fn send(out: &RequestSender, entry: &v1::SignedEntry) {
    let _ = out.try_send(v1::SubmitEntriesRequest {
        entry: canonical::encode(entry),
        wait_for: WaitFor::Committed.into(),
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_queue_draws_no_more_than_may_be_on_the_way() {
        let mut drawn = 0;
        let entries = std::iter::repeat_with(|| {
            drawn += 1;
            v1::SignedEntry::default()
        });
        let mut queue = Queue::new(entries.take(IN_FLIGHT + 1), WaitFor::Committed);
        let (out, mut sent) = mpsc::channel(IN_FLIGHT);
        let mut out = Some(out);
        queue.fill(&mut out);
        assert_eq!(queue.waiting.len(), IN_FLIGHT);
        assert!(out.is_some());
        while sent.try_recv().is_ok() {}
        queue.waiting.clear();
        queue.fill(&mut out);
        assert_eq!(queue.waiting.len(), 1);
        assert!(out.is_none(), "the stream ends behind the last entry");
        assert_eq!(drawn, IN_FLIGHT + 1);
    }
}
