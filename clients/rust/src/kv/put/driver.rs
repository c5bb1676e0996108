//! Performs the requests of a put's state machine with a session.

use cairn_ledger::apps::kv::decide::Write;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::entry::Signer;
use cairn_ledger::verify::VerifiedValue;
use cairn_proto::v1::{self, EntryState, WaitFor};
use cairn_writes::{
    Freshness, Options, PutCall, Report, Request, RequestFailure, Response, StopCause, Stopped,
    Verdict, VersionsRequest,
};
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};

use crate::age::is_old;
use crate::cause::Cause;
use crate::cause_key::OLD_ANSWER;
use crate::failure::Failure;
use crate::ids::EntryKey;
use crate::kv::latest::{self, Batch, Reading};
use crate::kv::refusals::put_failure;
use crate::nodes::Backoff;
use crate::progress::Progress;
use crate::session::Session;
use crate::submit::{accepted, reject_reason};
use crate::{clock, keyed, system};

/// What a put needs in addition to its values.
#[derive(Clone, Copy)]
pub struct Call<'a> {
    /// The nodes to use.
    pub session: &'a Session,
    /// The author's key.
    pub key: &'a dyn Signer,
    /// Whether the author reads its restricted values to compare them.
    pub reads_own: bool,
    /// Receives the number of values that are compared or recorded.
    pub progress: &'a dyn Progress,
}

impl<'a> Call<'a> {
    /// A call that reads only public values, and reports no progress.
    pub fn new(session: &'a Session, key: &'a dyn Signer) -> Call<'a> {
        Call {
            session,
            key,
            reads_own: false,
            progress: &(),
        }
    }

    /// Decides every value. [`check_report`](crate::kv::check_report) says whether the call has succeeded.
    pub async fn run(self, writes: &[Write], options: Options) -> Result<Report, Failure> {
        let chain = &self.session.chain;
        let now_ms = system::now_ms();
        let mut call = PutCall::new(chain, writes, self.key, options, now_ms, system::random())
            .map_err(put_failure)?;
        clock::check_now(self.session).await?;
        let mut in_progress = FuturesUnordered::new();
        let mut first_failure = None;
        let mut was_recording = None;
        loop {
            while let Some((ticket, request)) = call.next_request(system::now_ms()) {
                in_progress.push(self.perform(request).map(move |result| (ticket, result)));
            }
            self.show(call.progress(), &mut was_recording);
            match in_progress.next().await {
                Some((ticket, Ok(response))) => call.receive(ticket, response),
                Some((ticket, Err(failure))) => {
                    let request_failure = RequestFailure {
                        is_retryable: failure.is_retryable(),
                        may_be_recorded: failure.is_outcome_unknown(),
                    };
                    call.fail(ticket, request_failure);
                    first_failure.get_or_insert(failure);
                }
                None => break,
            }
        }
        call.finish()
            .map_err(|stopped| stop_failure(stopped, first_failure))
    }

    fn show(self, progress: cairn_writes::Progress, was_recording: &mut Option<bool>) {
        if was_recording.replace(progress.is_recording) != Some(progress.is_recording) {
            self.progress.begin(if progress.is_recording {
                "values"
            } else {
                "values, compared"
            });
        }
        if progress.done > 0 {
            self.progress.at(progress.done, progress.total);
        }
    }

    fn perform(self, request: Request) -> BoxFuture<'a, Result<Response, Failure>> {
        Box::pin(async move {
            match request {
                Request::Map {
                    namespace,
                    key,
                    freshness,
                } => {
                    let session = &self.session_for(freshness).local();
                    let ask = || session.map_value(namespace, &key).boxed();
                    let VerifiedValue {
                        value, checkpoint, ..
                    } = fresh(session, freshness, ask, |value| &value.checkpoint).await?;
                    Ok(Response::Map { value, checkpoint })
                }
                Request::Versions(request) => self.versions(&request).await,
                Request::Certificate(freshness) => {
                    self.checkpoint(freshness).await?;
                    Ok(Response::Certificate)
                }
                Request::Search(search, freshness) => {
                    let checkpoint = self.checkpoint(freshness).await?;
                    let found = keyed::search(self.session, &checkpoint, &search).await?;
                    Ok(Response::Search(found))
                }
                Request::Entry(id) => {
                    let (_, entry) = self.session.receipt(EntryKey::Id(id)).await?;
                    Ok(Response::Entry {
                        leaf_index: entry.leaf_index,
                        envelope: entry.envelope,
                    })
                }
                Request::Submit(entries) => self.submit(&entries).await,
            }
        })
    }

    fn session_for(self, freshness: Freshness) -> Session {
        if freshness.is_current {
            self.session.linearizable()
        } else {
            self.session.at_any_age()
        }
    }

    async fn checkpoint(self, freshness: Freshness) -> Result<CertifiedCheckpoint, Failure> {
        let session = &self.session_for(freshness);
        let ask = || session.checkpoint().boxed();
        fresh(session, freshness, ask, |checkpoint| checkpoint).await
    }

    async fn versions(self, request: &VersionsRequest) -> Result<Response, Failure> {
        let session = &self.session_for(request.freshness);
        let reading = Reading {
            own_key: (self.reads_own && request.compares_values).then_some(self.key),
            at_tree_size: request.at_tree_size,
        };
        let is_preferred = |batch: &Batch| !request.lacks_expected(&batch.versions);
        let ask = || latest::batch(session, &request.name_hashes, reading, is_preferred).boxed();
        let read = fresh(session, request.freshness, ask, |batch| &batch.checkpoint).await;
        // A put never reads locally where it needs the current state, so that is no remedy.
        let batch = read.map_err(|failure| failure.without(&Cause::NotLinearizable))?;
        Ok(Response::Versions {
            versions: batch.versions,
            checkpoint: batch.checkpoint,
        })
    }

    async fn submit(self, entries: &[v1::SignedEntry]) -> Result<Response, Failure> {
        let statuses = match entries {
            [entry] => vec![self.session.decide(entry, WaitFor::Certified).await?],
            // Each rejection needs its block, whereas one read finds all other losers.
            _ => {
                let is_rejected = |status: &v1::EntryStatus| status.state() == EntryState::Rejected;
                self.session.decide_until(entries, is_rejected).await?
            }
        };
        let verdicts: Result<_, _> = statuses.iter().map(verdict).collect();
        verdicts.map(Response::Submit)
    }
}

fn verdict(status: &v1::EntryStatus) -> Result<Verdict, Failure> {
    if status.state() == EntryState::Rejected
        && Verdict::is_lost_race(reject_reason(status.reason()))
    {
        return Ok(Verdict::Lost {
            height: status.height,
            is_proven: true,
        });
    }
    accepted(status).map(|()| Verdict::Accepted {
        leaf_index: status.leaf_index,
    })
}

/// Repeats a read, at all nodes, until the response is recent enough.
async fn fresh<'a, T>(
    session: &Session,
    freshness: Freshness,
    ask: impl Fn() -> BoxFuture<'a, Result<T, Failure>>,
    certificate: fn(&T) -> &CertifiedCheckpoint,
) -> Result<T, Failure> {
    let is_enough = |response: &T| {
        let checkpoint = certificate(response);
        let is_stale = is_old(checkpoint.latest_as_of_ms(), system::now_ms());
        freshness.accepts(checkpoint) && !(freshness.is_current && is_stale)
    };
    let mut backoff = Backoff::new(session.timeout());
    loop {
        let response = session.first_where(&ask, is_enough).await?;
        if is_enough(&response) {
            return Ok(response);
        }
        if !backoff.pause().await {
            let node = session.node();
            let message = format!(
                "the latest version is unknown, because {node} and the other nodes have no certificate from after this \
                 call began, by this machine's clock; put the value again later"
            );
            return Err(Failure::unknown(message).with_key(OLD_ANSWER));
        }
    }
}

fn stop_failure(stopped: Stopped, first_failure: Option<Failure>) -> Failure {
    let mut failure = match stopped.cause {
        StopCause::Error(error) => put_failure(error),
        StopCause::Request => first_failure.expect("only a failed request is the cause"),
    };
    if let Some(context) = stopped.context {
        failure = failure.during(context);
    }
    if stopped.is_outcome_unknown {
        failure = failure.undecided(stopped.entry_ids);
    }
    failure
}
