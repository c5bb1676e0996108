//! The state machine of one call that puts values.
//!
//! A call passes through the stages in [`Stage`]. Each stage is a queue of tasks, and each task is one request. The
//! response to a task may queue further tasks. When no task is left, `stages` decides what follows.
//!
//! | file | tasks |
//! |---|---|
//! | `author` | finds the author of the signing key, and checks that the ledger supports the call |
//! | `compare` | decides the values by the latest versions of their names |
//! | `repetition` | finds the entries that earlier calls with the same idempotency key have recorded |
//! | `record` | submits entries, and finds the losers of a race |
//! | `entries` | packs values into entries, and signs them |
//! | `batch` | has the rows and entries that these tasks pass on |
//!
//! A value with an expected version counts as written only if the call has the proof of its own entry, or of an entry
//! with its idempotency key. An equal value in the register never stands in for that proof.

mod author;
mod batch;
mod compare;
mod entries;
mod record;
mod repetition;
mod stages;

use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};

use bytes::Bytes;
use cairn_ledger::apps::kv::confusable::Search;
use cairn_ledger::apps::kv::decide::{Action, Write};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::{canonical, visible};
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::idempotency::EMPTY_KEY;
use cairn_proto::schema::Described;
use cairn_proto::v1;
use prost::Message;

use self::author::Author;
use self::batch::{Batch, Packed};
use self::compare::{Comparison, Explanation};
use self::repetition::Match;
use crate::options::{Mode, Options};
use crate::report::{PutError, Report, Row, StopCause, Stopped};
use crate::request::{Freshness, Request, RequestFailure, Response};

/// The most names that a node proves at once. Idempotency keys depend on this number, so it must never change.
const BATCH: usize = 1_000;
/// The most requests in progress. While one entry waits for its certificate, the others fill the blocks.
const MAX_IN_PROGRESS: usize = 8;

/// Identifies a request of a call.
pub type Ticket = u32;

/// How far a call is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Progress {
    /// Whether the numbers count recorded values. Otherwise they count compared values.
    pub is_recording: bool,
    /// The values that are finished.
    pub done: u64,
    /// All values of this step.
    pub total: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    Identifying,
    Planning,
    CheckingNames,
    Recording,
    Finished,
}

/// A request that is to be sent or is in progress, with what the call needs to process the response.
enum Task {
    FindSigner,
    FindAuthor,
    FindKeys,
    Compare(Comparison),
    Explain(Box<Explanation>),
    /// Waits for a certificate from after the start of the call, and then compares these rows again.
    Confirm(Vec<usize>),
    FindConfusable(Search),
    /// Looks up the next nonce of the batch under the author's key with this index.
    FindNonce(Batch, usize),
    LocateEntry(Batch, Hash),
    MatchEntry(Match),
    /// The entries are signed when the request is sent.
    Submit(Batch, Vec<Packed>),
}

/// One call that puts values. The [crate's documentation](crate) shows how to drive it.
pub struct PutCall<'a> {
    chain: &'a Chain,
    writes: &'a [Write],
    key: &'a dyn Signer,
    options: Options,
    /// The source of nonces, which changes with each entry.
    random: Hash,
    author: Author<'a>,
    /// A certificate from this time or later is from after the start of the call.
    began_ms: u64,
    /// What the next read must satisfy. It only grows, so the call never sees the ledger go back.
    freshness: Freshness,
    stage: Stage,
    rows: Vec<Row>,
    queue: VecDeque<Task>,
    in_progress: BTreeMap<Ticket, Task>,
    next_ticket: Ticket,
    /// Whether the rows were decided without a read.
    is_assumed: bool,
    /// Whether an entry of this call has lost a race.
    has_raced: bool,
    /// With an idempotency key: the number of accepted entries that are known for each group of rows.
    entries_by_group: BTreeMap<usize, u32>,
    /// The entries that were sent, and have no outcome yet.
    undecided: BTreeSet<Hash>,
    drafts: Vec<v1::SignedEntry>,
    quota_bytes: u64,
    progress: Progress,
    stop: Option<StopCause>,
    /// Whether a failed request has kept the call from learning what an earlier call has recorded.
    is_repetition_unknown: bool,
}

impl<'a> PutCall<'a> {
    /// Checks the values. `now_ms` is the caller's clock, and `seed` must be new random bytes.
    pub fn new(
        chain: &'a Chain,
        writes: &'a [Write],
        key: &'a dyn Signer,
        options: Options,
        now_ms: u64,
        seed: [u8; 32],
    ) -> Result<PutCall<'a>, PutError> {
        check(writes, &options)?;
        // The ledger rejects a write that rests on a stale read, if the write specifies its version.
        let is_conditional = writes
            .iter()
            .all(|write| write.expected_version().is_some());
        Ok(PutCall {
            chain,
            writes,
            key,
            random: Hash(seed),
            author: Author::unknown(chain, key),
            began_ms: now_ms,
            freshness: Freshness {
                is_current: !is_conditional,
                ..Freshness::default()
            },
            options,
            stage: Stage::Identifying,
            rows: vec![Row::skipped(); writes.len()],
            queue: VecDeque::from([Task::FindSigner]),
            in_progress: BTreeMap::new(),
            next_ticket: 0,
            is_assumed: false,
            has_raced: false,
            entries_by_group: BTreeMap::new(),
            undecided: BTreeSet::new(),
            drafts: Vec::new(),
            quota_bytes: 0,
            progress: Progress::default(),
            stop: None,
            is_repetition_unknown: false,
        })
    }

    /// The next request that can start now. If there is none and none is in progress, the call has ended.
    pub fn next_request(&mut self, now_ms: u64) -> Option<(Ticket, Request)> {
        while self.stop.is_none() && self.in_progress.len() < MAX_IN_PROGRESS {
            let started = match self.queue.pop_front() {
                Some(task) => self.start(task, now_ms),
                None if !self.in_progress.is_empty() || self.stage == Stage::Finished => break,
                None => self.advance(now_ms).map(|()| None),
            };
            match started {
                Ok(Some((task, request))) => {
                    self.next_ticket += 1;
                    self.in_progress.insert(self.next_ticket, task);
                    return Some((self.next_ticket, request));
                }
                Ok(None) => {}
                Err(error) => self.stop = Some(StopCause::Error(error)),
            }
        }
        None
    }

    /// Takes the response to a request.
    ///
    /// # Panics
    ///
    /// If the ticket is not that of a request in progress, or if the response is of another kind than the request.
    pub fn receive(&mut self, ticket: Ticket, response: Response) {
        let task = self.in_progress.remove(&ticket);
        let task = task.expect("the ticket is that of a request in progress");
        if let Response::Map { checkpoint, .. } | Response::Versions { checkpoint, .. } = &response
        {
            self.cover(checkpoint.header().tree_size);
        }
        if let Err(error) = self.process(task, response) {
            self.stop.get_or_insert(StopCause::Error(error));
        }
    }

    /// Notes that a request has failed, which stops the call. The driver still waits for the other requests, so that
    /// their outcomes are known.
    pub fn fail(&mut self, ticket: Ticket, failure: RequestFailure) {
        let has_idempotency_key = self.options.idempotency_key.is_some();
        match self.in_progress.remove(&ticket) {
            Some(Task::Submit(_, entries)) => {
                self.fail_submission(&entries, failure.may_be_recorded);
                // A refusal of this entry does not show that an earlier call has recorded nothing.
                if has_idempotency_key && !failure.may_be_recorded && !self.freshness.is_current {
                    return self.begin_again();
                }
            }
            Some(Task::FindKeys | Task::LocateEntry(..) | Task::MatchEntry(_)) => {
                self.is_repetition_unknown = true;
            }
            // A caller repeats a call until the outcome is known, so a lasting error has to end that loop.
            _ => self.is_repetition_unknown |= has_idempotency_key && failure.is_retryable,
        }
        self.stop.get_or_insert(StopCause::Request);
    }

    /// How far the call is.
    pub fn progress(&self) -> Progress {
        self.progress
    }

    /// The result of a call that has ended.
    pub fn finish(&mut self) -> Result<Report, Stopped> {
        let Some(cause) = self.stop.take() else {
            return Ok(Report {
                author: self.author.id,
                approver: self.author.approver,
                is_stopped: self.is_stopped(),
                rows: std::mem::take(&mut self.rows),
                drafts: std::mem::take(&mut self.drafts),
                quota_bytes: self.quota_bytes,
            });
        };
        let is_new = |row: &Row| row.written.as_ref().is_some_and(|written| written.is_new);
        let has_effect = !self.undecided.is_empty() || self.rows.iter().any(is_new);
        let is_partial_list = has_effect && !self.is_atomic() && self.writes.len() > 1;
        let is_undecided = matches!(cause, StopCause::Error(PutError::Undecided(_)));
        Err(Stopped {
            cause,
            is_outcome_unknown: has_effect || is_undecided || self.is_repetition_unknown,
            entry_ids: self.undecided.iter().copied().collect(),
            context: is_partial_list.then(|| self.advice_for_partial_list()),
        })
    }

    /// The request of a task. `None`: the task needs none, or has queued another task in its place.
    fn start(&mut self, mut task: Task, now_ms: u64) -> Result<Option<(Task, Request)>, PutError> {
        let request = match &mut task {
            Task::FindSigner => self.signer_request(),
            Task::FindAuthor => self.author_request(),
            Task::FindKeys => self.keys_request(),
            Task::Compare(comparison) => self.comparison_request(comparison),
            Task::Explain(explanation) => self.explanation_request(explanation),
            Task::Confirm(_) => Request::Certificate(self.freshness_of_history()),
            Task::FindConfusable(search) => match self.confusable_request(search) {
                Some(request) => request,
                None => return Ok(None),
            },
            Task::FindNonce(batch, key_index) => self.nonce_request(batch, *key_index),
            Task::LocateEntry(_, entry_id) => Request::Entry(*entry_id),
            Task::MatchEntry(found) => self.match_request(found),
            Task::Submit(batch, _) => return self.start_submission(std::mem::take(batch), now_ms),
        };
        Ok(Some((task, request)))
    }

    fn process(&mut self, task: Task, response: Response) -> Result<(), PutError> {
        match (task, response) {
            (Task::FindSigner, Response::Map { value, checkpoint }) => {
                self.take_signer(value.as_ref(), &checkpoint)?;
            }
            (Task::FindAuthor, Response::Map { value, .. }) => self.take_author(value.as_ref())?,
            (Task::FindKeys, Response::Search(rotations)) => self.take_keys(&rotations),
            (
                Task::Compare(comparison),
                Response::Versions {
                    versions,
                    checkpoint,
                },
            ) => self.take_comparison(comparison, versions, &checkpoint)?,
            (Task::Explain(explanation), Response::Map { value, .. }) => {
                self.take_explanation(&explanation, value.as_ref())?;
            }
            (Task::Confirm(indexes), Response::Certificate) => self.queue_comparisons(indexes),
            (Task::FindConfusable(search), Response::Versions { versions, .. }) => {
                self.take_spellings(search, &versions);
            }
            (Task::FindNonce(batch, key_index), Response::Map { value, .. }) => {
                self.take_nonce(batch, key_index, value.as_ref())?;
            }
            (
                Task::LocateEntry(batch, entry_id),
                Response::Entry {
                    leaf_index,
                    envelope,
                },
            ) => self.take_location(batch, entry_id, leaf_index, &envelope)?,
            (Task::MatchEntry(found), Response::Versions { versions, .. }) => {
                self.take_match(found, versions)?;
            }
            (Task::Submit(batch, entries), Response::Submit(verdicts)) => {
                self.take_verdicts(batch, entries, &verdicts);
            }
            _ => panic!("the response belongs to another kind of request"),
        }
        Ok(())
    }

    /// Begins an atomic call again, this time with the current state.
    fn begin_again(&mut self) {
        self.freshness.is_current = true;
        self.author = Author::unknown(self.chain, self.key);
        self.stage = Stage::Identifying;
        self.rows.fill(Row::skipped());
        self.queue = VecDeque::from([Task::FindSigner]);
    }

    /// Makes later reads cover a log of this size.
    fn cover(&mut self, tree_size: u64) {
        self.freshness.tree_size = self.freshness.tree_size.max(tree_size);
    }

    /// For a read of something that never changes, or that only has to be as recent as the call's earlier reads.
    fn freshness_of_history(&self) -> Freshness {
        Freshness {
            is_current: false,
            ..self.freshness
        }
    }

    fn is_after_start(&self, checkpoint: &CertifiedCheckpoint) -> bool {
        checkpoint.latest_as_of_ms() >= self.began_ms
    }

    /// Whether all values are written in one entry, or none.
    fn is_atomic(&self) -> bool {
        self.options.mode != Mode::List
    }

    fn indexes_where(&self, is_wanted: impl Fn(&Row) -> bool) -> Vec<usize> {
        let indexes = 0..self.rows.len();
        indexes
            .filter(|index| is_wanted(&self.rows[*index]))
            .collect()
    }

    fn advice_for_partial_list(&self) -> &'static str {
        let has_condition = |write: &Write| write.put.if_version.is_some();
        if self.options.idempotency_key.is_none() && self.writes.iter().any(has_condition) {
            "the list may be recorded in part. Putting it again records the rest, but the recorded rows that have \
             if_version then conflict, because the call had no idempotency key. It stopped because of this"
        } else {
            "the list may be recorded in part, and putting it again records the rest. It stopped because of this"
        }
    }
}

/// Decodes a value that the map has to contain, because an earlier response refers to it.
fn decoded<M>(what: &str, value: Option<&Bytes>) -> Result<M, PutError>
where
    M: Message + Default + Described,
{
    let message = value.and_then(|value| canonical::decode(value).ok());
    message.ok_or_else(|| {
        PutError::Undecided(format!(
            "the ledger's history has changed during the call, and no longer has {what}; call again"
        ))
    })
}

/// Of two values under one name, a repeated call could not tell which was put.
fn check(writes: &[Write], options: &Options) -> Result<(), PutError> {
    if options.idempotency_key.as_deref() == Some("") {
        return Err(PutError::Invalid(EMPTY_KEY.to_owned()));
    }
    if options.mode == Mode::List && writes.iter().any(|write| write.action != Action::Put) {
        let message = "only a transaction can have deletions and conditions, and a list cannot";
        return Err(PutError::Invalid(message.to_owned()));
    }
    if !writes.is_empty() && writes.iter().all(|write| write.action == Action::Check) {
        let message = "a transaction needs at least one write besides its conditions";
        return Err(PutError::Invalid(message.to_owned()));
    }
    let mut names = HashSet::with_capacity(writes.len());
    for write in writes {
        let put = &write.put;
        let name = || visible::escape(&put.name);
        write
            .check()
            .map_err(|why| PutError::Invalid(format!("\"{}\" was not put; {why}", name())))?;
        if !names.insert(&put.name) {
            return Err(PutError::Invalid(format!(
                "\"{}\" is in the list twice, so nothing was put; put its values one after the other",
                name()
            )));
        }
    }
    Ok(())
}
