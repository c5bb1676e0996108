//! Writes as the client libraries do: a driver for the state machine of `put`.

use std::sync::Arc;
use std::time::Duration;

use cairn_history::{Outcome, Write};
use cairn_ledger::apps::kv::decide;
use cairn_ledger::data::map;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::data::state::MemoryState;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::index::Index;
use cairn_ledger::{hash, verify};
use cairn_proto::v1::{self, RejectReason};
use cairn_sim::registers::{PLAIN_AUTHOR, name_hash};
use cairn_storage::View;
use cairn_writes::rotation::{Found, Search};
use cairn_writes::{
    Attempts, Freshness, Mode, Options, PutCall, PutError, Request, RequestFailure, Response,
    StopCause, Verdict,
};
use ed25519_dalek::SigningKey;
use tokio::time::{Instant, sleep};

use super::Bug;
use super::client::{Client, ledger_write, text};
use super::nodes::Submitted;

/// The pause before the next node is tried.
const RETRY_DELAY: Duration = Duration::from_millis(50);
/// The longest time for which one node is waited for.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(700);

/// One call, whose requests run one after the other.
struct Driver<'a> {
    client: &'a Client<'a>,
    deadline: Instant,
}

/// A request that has failed.
struct Failure {
    reason: &'static str,
    may_be_recorded: bool,
}

const NO_ANSWER: Failure = Failure {
    reason: "NO_ANSWER",
    may_be_recorded: false,
};

pub async fn write(client: &Client<'_>, rows: &[Write], idempotency_key: Option<&str>) -> Outcome {
    let driver = Driver {
        client,
        deadline: client.any_deadline(),
    };
    let outcome = driver.put(rows, idempotency_key).await;
    if outcome == Outcome::Conflict && client.run.nodes.bug == Some(Bug::EqualValueSucceeds) {
        return driver.equal_value(&rows[0]).await.unwrap_or(outcome);
    }
    outcome
}

impl Driver<'_> {
    async fn put(&self, rows: &[Write], idempotency_key: Option<&str>) -> Outcome {
        let client = self.client;
        let world = &client.run.nodes.world;
        let writes = Vec::from_iter(rows.iter().map(ledger_write));
        let key = world.ledger.author_key(client.run.key.get());
        let options = Options {
            mode: if writes.len() == 1 {
                Mode::Single
            } else {
                Mode::Transaction
            },
            idempotency_key: idempotency_key.map(str::to_owned),
            may_skip_read: client.rng.per_mille(500),
            ..Options::default()
        };
        let seed = hash::plain(&client.rng.next().to_be_bytes()).0;
        let chain = &world.ledger.chain;
        let mut call = PutCall::new(chain, &writes, &key, options, world.now_ms(), seed).unwrap();
        let mut first_reason = None;
        while let Some((ticket, request)) = call.next_request(world.now_ms()) {
            match self.perform(request).await {
                Ok(response) => call.receive(ticket, response),
                Err(failure) => {
                    let request_failure = RequestFailure {
                        is_retryable: failure.reason == NO_ANSWER.reason,
                        may_be_recorded: failure.may_be_recorded,
                    };
                    call.fail(ticket, request_failure);
                    first_reason.get_or_insert(failure.reason);
                }
            }
        }
        let report = match call.finish() {
            Ok(report) => report,
            Err(stopped) if stopped.is_outcome_unknown => {
                return Outcome::Unknown(
                    stopped.entry_ids.iter().map(ToString::to_string).collect(),
                );
            }
            Err(stopped) => {
                return failed(match stopped.cause {
                    StopCause::Request => first_reason.unwrap(),
                    StopCause::Error(PutError::Refused { reason, .. }) => reason,
                    StopCause::Error(error) => panic!("a valid put has failed: {error:?}"),
                });
            }
        };
        if let Some(refusal) = report.refusal(&writes) {
            // The checker then requires a state in which the name has no value.
            if refusal.outcome == decide::Outcome::Absent {
                return Outcome::Unchanged;
            }
            return failed(refusal.reason);
        }
        let written = report.rows[0].written.as_ref().unwrap();
        // A write with an expected version always claims its entry, whatever `is_new` says.
        if rows[0].if_version.is_none() && !written.is_new {
            return Outcome::Unchanged;
        }
        Outcome::Succeeded(written.entry_id.to_string())
    }

    /// The planted bug: success with the entry of the latest version, if that version has the value.
    async fn equal_value(&self, write: &Write) -> Option<Outcome> {
        let view = self.view(Freshness::default(), false).await.ok()?;
        let hashes = [name_hash(PLAIN_AUTHOR, &write.name)];
        let latest = self.client.latest_versions(&view, &hashes, None).pop()??;
        let is_equal = matches!(&latest.content, verify::Content::Present(value) if Some(&text(value)[..]) == write.change.value());
        let id = hash::Hash::from_slice(&latest.state.entry_id)?;
        is_equal.then(|| Outcome::Succeeded(id.to_string()))
    }

    async fn perform(&self, request: Request) -> Result<Response, Failure> {
        Ok(match request {
            Request::Map {
                namespace,
                key,
                freshness,
            } => {
                let view = self.view(freshness, false).await?;
                Response::Map {
                    value: map::get(&*view, &map::map_key(namespace, &key)).unwrap(),
                    checkpoint: view.checkpoint().clone(),
                }
            }
            Request::Versions(request) => {
                let freshness = request.freshness;
                let view = self.view(freshness, freshness.is_current).await?;
                let hashes = &request.name_hashes;
                Response::Versions {
                    versions: self
                        .client
                        .latest_versions(&view, hashes, request.at_tree_size),
                    checkpoint: view.checkpoint().clone(),
                }
            }
            Request::Certificate(freshness) => {
                self.view(freshness, false).await?;
                Response::Certificate
            }
            Request::Search(search, freshness) => {
                let view = self.view(freshness, false).await?;
                Response::Search(self.search(&view, &search))
            }
            Request::Entry(id) => {
                let outcome = |view: &View| records::entry_outcome(view, &id).unwrap();
                let view = self
                    .view_where(false, |view| outcome(view).is_some())
                    .await?;
                let leaf_index = outcome(&view).unwrap().leaf_index;
                let entry = records::read_entry(&*view, leaf_index, Bodies::None).unwrap();
                let signed = entry.unwrap().entry.unwrap();
                Response::Entry {
                    leaf_index,
                    envelope: canonical::decode(&signed.envelope).unwrap(),
                }
            }
            Request::Submit(entries) => Response::Submit(vec![self.submit(&entries[0]).await?]),
        })
    }

    async fn view(
        &self,
        freshness: Freshness,
        is_linearizable: bool,
    ) -> Result<Arc<View>, Failure> {
        self.view_where(is_linearizable, |view| freshness.accepts(view.checkpoint()))
            .await
    }

    /// Tries random nodes until one has such a view.
    async fn view_where(
        &self,
        is_linearizable: bool,
        is_enough: impl Fn(&View) -> bool,
    ) -> Result<Arc<View>, Failure> {
        let nodes = &self.client.run.nodes;
        while let Some(deadline) = self.attempt_deadline() {
            let view = nodes.view(self.client.any_node(), is_linearizable, deadline);
            if let Some(view) = view.await.filter(|view| is_enough(view)) {
                return Ok(view);
            }
            sleep(RETRY_DELAY).await;
        }
        Err(NO_ANSWER)
    }

    /// Submits an entry at random nodes. A decision counts only with a certificate that covers its block.
    async fn submit(&self, entry: &v1::SignedEntry) -> Result<Verdict, Failure> {
        let nodes = &self.client.run.nodes;
        let mut attempts = Attempts::default();
        let mut reason = NO_ANSWER.reason;
        while let Some(deadline) = self.attempt_deadline() {
            match nodes.submit(self.client.any_node(), entry, deadline).await {
                Submitted::Decided(status) => {
                    attempts.note_delivery();
                    let is_covered = |view: &View| (1..=view.height()).contains(&status.height);
                    if self.view_where(false, is_covered).await.is_ok() {
                        return Ok(verdict(&status));
                    }
                }
                Submitted::Refused(rejected) => {
                    reason = rejected.reason();
                    break;
                }
                Submitted::Undecided => attempts.note_delivery(),
                Submitted::NotSent => {}
            }
            sleep(RETRY_DELAY).await;
        }
        Err(Failure {
            reason,
            may_be_recorded: attempts.may_be_recorded(),
        })
    }

    /// `None`: the call has no time left.
    fn attempt_deadline(&self) -> Option<Instant> {
        let now = Instant::now();
        (now < self.deadline).then(|| self.deadline.min(now + ATTEMPT_TIMEOUT))
    }

    /// The simulator has no index on disk, so this one reads all leaves from the state.
    fn search(&self, view: &View, search: &Search) -> Vec<Found> {
        let index = Index {
            records: &MemoryState::default(),
            indexed: 0,
            state: view,
        };
        let request = v1::ListLeavesRequest {
            kinds: vec![search.kind.into()],
            subject: search.subject.clone(),
            ..Default::default()
        };
        let size = view.checkpoint().header().tree_size;
        let chain_id = &self.client.run.nodes.world.ledger.chain.id;
        let response = index.answer(&request, size, chain_id, &SigningKey::from_bytes(&[1; 32]));
        let leaves = response.unwrap().leaf_indexes;
        let read = |leaf: &u64| records::read_entry(view, *leaf, Bodies::Public).unwrap();
        let entries = Vec::from_iter(leaves.iter().filter_map(read));
        let proofs = view.prove_entries(&leaves, size).unwrap();
        let verified = verify::page(view.checkpoint(), &entries, &proofs).unwrap();
        let found = entries
            .into_iter()
            .zip(verified)
            .map(|(listed, entry)| Found {
                entry,
                body: listed.entry.unwrap().body,
            });
        found.collect()
    }
}

fn verdict(status: &v1::EntryStatus) -> Verdict {
    if status.reason() == RejectReason::Unspecified {
        return Verdict::Accepted {
            leaf_index: status.leaf_index,
        };
    }
    assert!(
        Verdict::is_lost_race(status.reason().short_name()),
        "{status:?}"
    );
    Verdict::Lost {
        height: status.height,
        is_proven: true,
    }
}

fn failed(reason: &str) -> Outcome {
    if reason == RejectReason::VersionConflict.short_name() {
        Outcome::Conflict
    } else {
        Outcome::Failed(reason.to_owned())
    }
}
