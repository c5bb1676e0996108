//! Follows one source at a time, and goes to the next if it fails, lies, is slow or has nothing new.
//!
//! A source cannot stall a replica for long: between steps it has to show recent certificates, and
//! within a step it has to maintain a minimum rate. A whole copy is the last resort, after each
//! source had the chance to send only changes.

use std::time::Duration;

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_proto::v1;
use futures::StreamExt as _;
use prost::Message as _;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tonic::{Code, Status};

use super::incoming::StepError;
use super::mirror::{Mirror, Received};
use super::source::{Source, describe};
use super::state::age;

/// A source must bring a newer certificate within this time. Members renew theirs every 3 s.
const MAX_SILENCE: Duration = Duration::from_secs(5);
/// A certificate of this age does not count: the source may be behind, or replay old steps. If it is
/// this machine's clock that is wrong, the replica changes sources often, but keeps up.
const STALE: Duration = Duration::from_secs(15);
/// Within a step, a source may pause for this long, and must on average send this many bytes a second.
const MAX_PAUSE: Duration = Duration::from_secs(10);
const MIN_RATE: f64 = 128_000.0;
/// The pause after all sources have failed.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Why a stream has ended.
enum End {
    Step(StepError),
    /// The source failed, or took too long.
    Source(String),
}

impl From<Status> for End {
    fn from(status: Status) -> End {
        match status.code() {
            Code::OutOfRange if std::error::Error::source(&status).is_none() => End::Step(
                StepError::NeedsCopy("the source no longer has the changes".to_owned()),
            ),
            _ => End::Source(describe(&status)),
        }
    }
}

/// Follows `sources`, beginning with the first, until the replica has to stop. They are those that the
/// replica's status lists.
pub async fn follow(mirror: &mut Mirror, sources: &[impl Source]) {
    let replica = mirror.replica.clone();
    // The sources that have failed since the replica last caught up, and whether a copy would help.
    let (mut failed, mut needs_copy) = (0, false);
    // The source with which it caught up has to be asked for changes again, or one false answer would cause a copy.
    let mut to_ask_again = 0;
    for (index, source) in sources.iter().enumerate().cycle() {
        if replica.stopped().borrow().is_some() {
            return;
        }
        let request = mirror.begin_stream(needs_copy && failed >= sources.len() + to_ask_again);
        let mut stream = Stream {
            mirror,
            index,
            caught_up: false,
        };
        let Err(mut end) = stream.follow(source, request).await;
        let has_caught_up = stream.caught_up;
        if has_caught_up {
            (failed, needs_copy) = (0, false);
        }
        mirror.end_stream();
        failed += 1;
        if let End::Step(StepError::OtherRoots { target, .. }) = &end {
            match check_history(mirror, source, target).await {
                Ok(is_proven) => needs_copy |= !is_proven,
                Err(conflict) => end = End::Step(conflict),
            }
        }
        let is_invalid = matches!(
            end,
            End::Step(
                StepError::Invalid(_) | StepError::OtherRoots { .. } | StepError::RolledBack(_)
            )
        );
        needs_copy |= matches!(end, End::Step(StepError::NeedsCopy(_)));
        if has_caught_up {
            to_ask_again = usize::from(!needs_copy);
        }
        let trouble = match end {
            End::Step(StepError::Fatal(cause, reason)) => {
                replica.progress().sources[index].in_use = false;
                return replica.stop(cause, reason);
            }
            End::Step(error) => error.to_string(),
            End::Source(trouble) => trouble,
        };
        {
            let status = &mut replica.progress().sources[index];
            if status.trouble != trouble {
                tracing::warn!(
                    source = status.address,
                    "disconnecting from a source: {trouble}"
                );
            }
            status.invalid_steps += u64::from(is_invalid);
            (status.in_use, status.trouble) = (false, trouble);
        }
        if failed.is_multiple_of(sources.len()) {
            replica.end_start();
            sleep(RETRY_DELAY).await;
        }
    }
}

/// Asks whether the log of `target` extends the view's. Fails if it is proven not to, and returns whether
/// it is proven to. Otherwise only a whole copy can tell: the source may lie, or be of a release that
/// refuses the call, and for some sizes no consistency proof shows a fork.
async fn check_history(
    mirror: &Mirror,
    source: &impl Source,
    target: &CertifiedCheckpoint,
) -> Result<bool, StepError> {
    let Some(view) = mirror.replica.view() else {
        return Ok(false);
    };
    let request = v1::GetConsistencyProofRequest {
        old_size: view.checkpoint().header().tree_size,
        new_size: target.header().tree_size,
    };
    match timeout(MAX_SILENCE, source.consistency_proof(request)).await {
        Ok(Ok(proof)) => mirror.check_consistency(view.checkpoint(), target, &proof),
        _ => Ok(false),
    }
}

/// The bytes of a part that bring a step nearer to its end. Any others could be sent for ever.
fn content_bytes(part: &v1::StreamMapResponse) -> usize {
    let pairs = part.pairs.iter().map(v1::MapPair::encoded_len);
    pairs.sum::<usize>() + part.leaf_hashes.len()
}

/// One stream of one source.
struct Stream<'a> {
    mirror: &'a mut Mirror,
    index: usize,
    /// Whether a step has made a copy unnecessary: it led to a recent certificate, or was a copy.
    caught_up: bool,
}

impl Stream<'_> {
    async fn follow(
        &mut self,
        source: &impl Source,
        request: v1::StreamMapRequest,
    ) -> Result<std::convert::Infallible, End> {
        let failed = |trouble: &str| End::Source(trouble.to_owned());
        let opened = timeout(MAX_SILENCE, source.stream_map(request)).await;
        let mut parts = opened.map_err(|_| failed("it does not respond"))??;
        let mut due = Instant::now() + MAX_SILENCE;
        // The first step may take long, so its certificate may be old when it is complete.
        let mut is_first = true;
        loop {
            // Checked first, because a part that is ready would beat the timeout.
            let first = match Instant::now() < due {
                true => timeout_at(due, parts.next()).await.ok(),
                false => None,
            };
            let mut part = first.ok_or_else(|| failed("it has no recent certificate"))?;
            let mut credit = MAX_PAUSE;
            let received = loop {
                let next = part.ok_or_else(|| failed("it closed the stream"))??;
                let earned = Duration::from_secs_f64(content_bytes(&next) as f64 / MIN_RATE);
                let received = self.mirror.receive(next).map_err(End::Step)?;
                self.mark_in_use();
                // Yields to the connection's task and to a stop request.
                tokio::task::yield_now().await;
                if received != Received::Incomplete {
                    break received;
                }
                credit = MAX_PAUSE.min(credit + earned);
                let began = Instant::now();
                let next = timeout(credit, parts.next()).await.ok();
                credit = credit.saturating_sub(began.elapsed());
                part = next
                    .filter(|_| !credit.is_zero())
                    .ok_or_else(|| failed("it sends too slowly"))?;
            };
            let view = self.mirror.replica.view();
            let is_recent = view.is_some_and(|view| age(view.checkpoint()) < STALE);
            if is_recent {
                self.mirror.replica.end_start();
            }
            if received == Received::Newer {
                self.caught_up |= is_recent || (is_first && request.after.is_none());
                self.mirror.replica.progress().sources[self.index]
                    .trouble
                    .clear();
            }
            if is_first || (received == Received::Newer && is_recent) {
                due = Instant::now() + MAX_SILENCE;
            }
            is_first = false;
        }
    }

    fn mark_in_use(&self) {
        let status = &mut self.mirror.replica.progress().sources[self.index];
        if !std::mem::replace(&mut status.in_use, true) && status.trouble.is_empty() {
            tracing::info!(source = status.address, "following a source");
        }
    }
}
