//! Streams of blocks and of checkpoints, which fail over to another node if the current node stops or falls behind.
//!
//! A stream never closes early without an error.

use std::time::Duration;

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_proto::v1;
use futures::FutureExt as _;
use prost::Message as _;
use tokio::time::{Instant, timeout_at};
use tonic::{Status, Streaming};

use crate::cause_key::NODE_BEHIND;
use crate::close::Closer;
use crate::failure::Failure;
use crate::nodes::selector::add_source;
use crate::nodes::{Backoff, Link, is_retryable, read_message};
use crate::session::{Session, is_unproven, ledger_client};
use crate::text::timestamp;

/// Without a new checkpoint for this time, the node has to show that its certificate is still recent.
const MAX_SILENCE: Duration = Duration::from_secs(5);

/// An open stream, and where it comes from.
type Open<T> = (Link, Streaming<T>);

/// The attempts to get the next message of a stream.
#[derive(Default)]
struct Attempts {
    /// Its timeout begins when the first stream ends.
    backoff: Option<Backoff>,
    /// How many nodes have sent something invalid, or an error that does not pass.
    failed: usize,
}

impl Attempts {
    /// Leaves a node whose stream has ended: with `status`, or without an error before its end.
    async fn ended(
        &mut self,
        session: &Session,
        what: &str,
        link: Link,
        status: Option<Status>,
    ) -> Result<(), Failure> {
        let status = status.unwrap_or_else(|| Status::unavailable("the node closed the stream"));
        if !is_retryable(&status) {
            return self.failed(session, link, Failure::from(status).during(what));
        }
        let backoff = self
            .backoff
            .get_or_insert_with(|| Backoff::new(session.timeout()));
        let selector = session.selector();
        selector.fail_over(what, link, &status, backoff).await
    }

    /// Leaves a node that has failed, and names it. Fails if it is the last one.
    fn failed(&mut self, session: &Session, link: Link, failure: Failure) -> Result<(), Failure> {
        let nodes = &session.selector().nodes;
        self.failed += 1;
        if self.failed >= nodes.count() {
            return Err(failure);
        }
        nodes.report_failed(link, &failure);
        nodes.move_on(link);
        Ok(())
    }
}

/// Blocks in order, as nodes send them. They are not verified.
#[derive(Debug)]
pub struct Blocks<'a> {
    session: &'a Session,
    first_height: u64,
    next_height: u64,
    last_height: u64,
    open: Option<Open<v1::StreamBlocksResponse>>,
    closer: Closer,
}

impl<'a> Blocks<'a> {
    /// The blocks from `first_height` to `last_height`, both included.
    pub fn new(session: &'a Session, first_height: u64, last_height: u64) -> Blocks<'a> {
        Blocks {
            session,
            first_height,
            next_height: first_height,
            last_height,
            open: None,
            closer: Closer::default(),
        }
    }

    /// Returns a handle with which another thread or task can end this stream. The session stays open.
    pub fn closer(&self) -> Closer {
        self.closer.clone()
    }

    /// The next block, with all its parts joined. None after the last one.
    pub async fn next(&mut self) -> Result<Option<v1::StreamBlocksResponse>, Failure> {
        self.closer().run(Box::pin(self.next_block())).await
    }

    async fn next_block(&mut self) -> Result<Option<v1::StreamBlocksResponse>, Failure> {
        const WHAT: &str = "requesting blocks";
        let (first, last) = (self.first_height, self.last_height);
        if first > last {
            let message = format!("{WHAT}: the first, {first}, is after the last, {last}");
            return Err(Failure::usage(message));
        }
        if self.next_height > last {
            return Ok(None);
        }
        let request = v1::StreamBlocksRequest {
            first_height: self.next_height,
            last_height: last,
        };
        let mut attempts = Attempts::default();
        let mut begun = None;
        let limit = self.session.selector().nodes.stream_timeout();
        loop {
            let (link, mut stream) = match self.open.take() {
                Some(open) => open,
                None => {
                    let answer = self.session.ask(WHAT, async |channel| {
                        ledger_client(channel).stream_blocks(request).await
                    });
                    let (link, answer) = answer.await?;
                    (link, answer.into_inner())
                }
            };
            let status = match read_message(&mut stream, limit).await {
                Ok(Some(part)) => {
                    add_source(link);
                    let block = match self.joined(begun.take(), part.block) {
                        Ok(block) => block,
                        Err(failure) => {
                            let failure = failure.during(&format!("block {}", self.next_height));
                            attempts.failed(self.session, link, failure)?;
                            continue;
                        }
                    };
                    self.open = Some((link, stream));
                    if part.more {
                        begun = Some(block);
                        continue;
                    }
                    self.next_height += 1;
                    return Ok(Some(v1::StreamBlocksResponse {
                        block: Some(block),
                        checkpoint: part.checkpoint,
                        more: false,
                    }));
                }
                Ok(None) => None,
                Err(status) => Some(status),
            };
            // The next node may divide the block differently.
            begun = None;
            attempts.ended(self.session, WHAT, link, status).await?;
        }
    }

    /// Adds a part to the parts that were received before.
    fn joined(
        &self,
        begun: Option<v1::Block>,
        part: Option<v1::Block>,
    ) -> Result<v1::Block, Failure> {
        let part = part.ok_or_else(|| Failure::failed("the node sent no block"))?;
        let Some(mut block) = begun else {
            return Ok(part);
        };
        let entries = part.proposal.unwrap_or_default().entries;
        let proposal = block.proposal.get_or_insert_default();
        // Limits the memory that a dishonest node can use. Twice the size, because each entry also
        // has a tag and a length.
        let most = 2 * self.session.chain.limits().max_block_bytes as usize;
        let follows = part.header == block.header && !entries.is_empty();
        let outcomes = block.outcomes.len() + part.outcomes.len();
        let has_too_many = outcomes > self.session.chain.limits().max_block_entries as usize;
        if !follows || has_too_many || proposal.encoded_len() > most {
            let message = "the node sent a part that does not continue the previous one";
            return Err(Failure::invalid_proof(message.to_owned()));
        }
        proposal.entries.extend(entries);
        block.outcomes.extend(part.outcomes);
        Ok(block)
    }
}

/// What happened on a stream of checkpoints.
#[derive(Debug)]
pub enum Event {
    /// A verified checkpoint. After a failover, the stream may repeat a checkpoint, or deliver an earlier checkpoint.
    New(Box<CertifiedCheckpoint>),
    /// Nothing was recorded: the newest certificate is still recent.
    Idle,
    /// No node has a recent certificate. Nothing is known after this time, in milliseconds since 1970.
    Old(u64),
}

/// Certified checkpoints from now on, beginning with the newest one.
#[derive(Debug)]
pub struct Checkpoints<'a> {
    session: &'a Session,
    open: Option<Open<v1::WatchCheckpointsResponse>>,
    /// The greatest height so far.
    height: Option<u64>,
    /// When the node has to show that it is not behind.
    check_at: Instant,
    /// Since when all nodes are old.
    old_since: Option<Instant>,
    ends_when_old: bool,
    closer: Closer,
}

impl<'a> Checkpoints<'a> {
    const WHAT: &'static str = "following checkpoints";

    /// A stream that fails when all nodes have been stale for the session's timeout.
    pub fn new(session: &'a Session) -> Checkpoints<'a> {
        Checkpoints {
            session,
            open: None,
            height: None,
            check_at: next_check(session),
            old_since: None,
            ends_when_old: true,
            closer: Closer::default(),
        }
    }

    /// A stream that reports [`Event::Old`] for as long as nodes respond, for a screen that shows the age.
    pub fn patient(session: &'a Session) -> Checkpoints<'a> {
        Checkpoints {
            ends_when_old: false,
            ..Checkpoints::new(session)
        }
    }

    /// Returns a handle with which another thread or task can end this stream. The session stays open.
    pub fn closer(&self) -> Closer {
        self.closer.clone()
    }

    /// The next event. While nodes respond, there is an event every few seconds.
    pub async fn next(&mut self) -> Result<Event, Failure> {
        self.closer().run(Box::pin(self.next_event())).await
    }

    async fn next_event(&mut self) -> Result<Event, Failure> {
        let mut attempts = Attempts::default();
        while Instant::now() < self.check_at || attempts.backoff.is_some() {
            // Later checkpoints may have waited for a slow reader, and a single node has no substitute.
            let must_be_new = self.open.is_none() && self.session.selector().nodes.count() > 1;
            let (link, mut stream) = match self.open.take() {
                Some(open) => open,
                None => {
                    let answer = self.session.ask(Self::WHAT, async |channel| {
                        let request = v1::WatchCheckpointsRequest {};
                        ledger_client(channel).watch_checkpoints(request).await
                    });
                    let (link, answer) = answer.await?;
                    (link, answer.into_inner())
                }
            };
            // A stream that was opened late still gets the time to send its first message.
            let until = self.check_at.max(Instant::now() + MAX_SILENCE / 10);
            let status = match timeout_at(until, stream.message()).await {
                Ok(Ok(Some(message))) => {
                    let checkpoint = message.checkpoint.unwrap_or_default();
                    match self.session.certify(&checkpoint).await {
                        Ok(first)
                            if must_be_new
                                && self
                                    .session
                                    .at_any_age()
                                    .check_not_outdated(&first)
                                    .is_err() =>
                        {
                            Some(Status::unavailable("its stream begins in the past"))
                        }
                        Ok(checkpoint) => {
                            self.open = Some((link, stream));
                            return Ok(self.received(checkpoint));
                        }
                        Err(failure) if is_unproven(&failure) => {
                            attempts.failed(self.session, link, failure)?;
                            continue;
                        }
                        Err(failure) => return Err(failure),
                    }
                }
                Ok(Ok(None)) => None,
                Ok(Err(status)) => Some(status),
                Err(_) => {
                    self.open = Some((link, stream));
                    break;
                }
            };
            attempts
                .ended(self.session, Self::WHAT, link, status)
                .await?;
        }
        self.check().await
    }

    /// Drops the checkpoints that have arrived meanwhile, for a caller that needs only the newest state.
    pub fn skip_arrived(&mut self) {
        while let Some((_, stream)) = &mut self.open {
            match stream.message().now_or_never() {
                Some(Ok(Some(_))) => {}
                Some(_) => self.open = None,
                None => return,
            }
        }
    }

    fn is_higher(&self, checkpoint: &CertifiedCheckpoint) -> bool {
        self.height < Some(checkpoint.header().height)
    }

    fn received(&mut self, checkpoint: CertifiedCheckpoint) -> Event {
        if self.is_higher(&checkpoint) {
            self.height = Some(checkpoint.header().height);
            self.check_at = next_check(self.session);
            self.old_since = None;
        }
        Event::New(Box::new(checkpoint))
    }

    /// Finds out why nothing new arrives: the ledger is idle, the node is behind, or the stream is stuck.
    async fn check(&mut self) -> Result<Event, Failure> {
        let newest = self.session.at_any_age().checkpoint().await?;
        self.check_at = next_check(self.session);
        let in_use = self.session.selector().nodes.link();
        let is_higher = self.is_higher(&newest);
        self.open.take_if(|(link, _)| is_higher || *link != in_use);
        if is_higher {
            return Ok(self.received(newest));
        }
        let Some(as_of_ms) = self.session.old_since_ms() else {
            self.old_since = None;
            return Ok(Event::Idle);
        };
        let since = *self.old_since.get_or_insert_with(Instant::now);
        if self.ends_when_old && since.elapsed() >= self.session.timeout() {
            let (what, time) = (Self::WHAT, timestamp(as_of_ms));
            return Err(Failure::unknown(format!(
                "{what}: no new certificate has arrived since {time}: the nodes are behind, or the ledger \
                 certifies nothing"
            )).with_key(NODE_BEHIND));
        }
        Ok(Event::Old(as_of_ms))
    }
}

fn next_check(session: &Session) -> Instant {
    Instant::now() + MAX_SILENCE.min(session.timeout())
}
