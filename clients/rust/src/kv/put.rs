//! Puts values under names. `Write::decide` in `cairn-ledger` says what becomes of each.
//!
//! The ledger accepts each version once, and the map shows whether a version has this writer's value. So a call that
//! is repeated after an unknown outcome finds its own version, and a writer that has lost a race learns that.

use std::collections::BTreeSet;
use std::mem::take;
use std::sync::atomic::{AtomicU64, Ordering};

use cairn_ledger::apps::kv::confusable::Search;
use cairn_ledger::apps::kv::decide::{Decision, Outcome, Seen, Write};
use cairn_ledger::apps::kv::{NAMESPACE, Put, Writer, earlier_key, name_hash};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::visible;
use cairn_ledger::entry::again::lifetime_ms;
use cairn_ledger::entry::{Draft, Signer};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::Version;
use cairn_proto::v1::{self, EntryState, RejectReason};
use futures::future::BoxFuture;
use futures::{FutureExt as _, StreamExt as _, TryStreamExt as _, stream};

use super::latest::{self, BATCH, Batch, number};
use super::refusals::{check_erasable, check_rows, refused};
use crate::age::is_old;
use crate::cause_key::OLD_ANSWER;
use crate::failure::Failure;
use crate::nodes::Backoff;
use crate::progress::Progress;
use crate::session::Session;
use crate::sign::sign_draft;
use crate::submit::{accepted, entry_id, reject_reason};
use crate::{authors, clock, system};

/// Batches under way: while one waits for its certificate, the others fill the blocks.
const IN_FLIGHT: usize = 4;

/// What [`put_all`] may do.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct PutOptions {
    /// Creates a name even if it looks like an existing one.
    pub allow_confusable: bool,
    /// Puts restricted values even if the ledger has no granters, and so can never erase them.
    pub allow_unerasable: bool,
}

/// A certified version.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Written {
    /// Its number, from 1.
    pub version: u64,
    /// The id of its entry.
    pub entry_id: Hash,
    /// The entry's place in the log.
    pub leaf_index: u64,
    /// Whether this call recorded it. Otherwise another call had put the same value.
    pub is_new: bool,
    /// Whether a later version has replaced it. That is possible only for an unchanged row of an imported file.
    pub is_replaced: bool,
    /// Whether it is erased, so that nothing was put. Only `if_version` puts the value again.
    pub is_erased: bool,
}

/// What has become of one value of a call, or would.
#[derive(Debug, Clone)]
pub struct Row {
    /// The outcome.
    pub decision: Decision,
    /// The latest version that the decision rests on.
    pub latest: Option<Version>,
    /// The version that has the value, if it is recorded and known.
    pub written: Option<Written>,
    /// The version that this call has submitted in vain, or 0.
    lost_version: u64,
}

/// Puts a value under a name of the author that signs with `key`, and waits until it is certified.
///
/// If the latest version has this value, nothing is recorded. Without `if_version`, the call waits for a certificate
/// from after its start to be sure of that, which takes up to 3 s on an idle ledger.
///
/// | the call fails with | if |
/// |---|---|
/// | `VERSION_CONFLICT` | `if_version` is not the latest version, or another value takes the next version first |
/// | `VALUE_RESTRICTED` | the value is public, the latest version is restricted, and there is no `if_version` |
/// | `NAME_CONFUSABLE` | the name is new, and looks like an existing one. [`put_all`] can allow that |
/// | `LEDGER_CANNOT_ERASE` | the value is restricted, and the ledger has no granters. [`put_all`] can allow that |
pub async fn put(session: &Session, put: &Put, key: &dyn Signer) -> Result<Written, Failure> {
    let puts = std::slice::from_ref(put);
    let mut all = put_all(session, puts, key, PutOptions::default(), &()).await?;
    Ok(all.swap_remove(0))
}

/// Like [`put`] for many different names. After a conflict, the other values are recorded.
pub async fn put_all(
    session: &Session,
    puts: &[Put],
    key: &dyn Signer,
    options: PutOptions,
    progress: &dyn Progress,
) -> Result<Vec<Written>, Failure> {
    let writes = Vec::from_iter(puts.iter().cloned().map(Write::from));
    let mut call = Call::begin(session, &writes, key, progress).await?;
    call.options = options;
    let rows = call.run().await?;
    check_rows(&rows)?;
    Ok(rows.into_iter().filter_map(|row| row.written).collect())
}

/// Of two values under one name, a repeated call could not tell which was put.
fn check(writes: &[Write]) -> Result<(), Failure> {
    let mut names = BTreeSet::new();
    for Write { put, .. } in writes {
        let name = visible::escape(&put.name);
        put.check()
            .map_err(|why| Failure::usage(format!("\"{name}\" was not put; {why}")))?;
        if !names.insert(&put.name) {
            return Err(Failure::usage(format!(
                "\"{name}\" is in the list twice, so nothing was put; put its values one after the other"
            )));
        }
    }
    Ok(())
}

/// One call that puts values.
pub struct Call<'a> {
    session: Session,
    /// Whether every write specifies its version, so that the ledger rejects a write that rests on a stale response.
    is_conditional: bool,
    writes: &'a [Write],
    key: &'a dyn Signer,
    progress: &'a dyn Progress,
    /// The id of the author.
    pub author: Hash,
    /// Whether the author reads its restricted values to compare them.
    pub reads_own: bool,
    /// What the call may do.
    pub options: PutOptions,
    began_ms: u64,
}

/// A row with its place in the call.
type Placed = (usize, Row);

impl<'a> Call<'a> {
    /// Checks the values, the ledger's edition and the key.
    pub async fn begin(
        session: &Session,
        writes: &'a [Write],
        key: &'a dyn Signer,
        progress: &'a dyn Progress,
    ) -> Result<Call<'a>, Failure> {
        check(writes)?;
        let is_conditional = writes
            .iter()
            .all(|write| write.expected_version().is_some());
        let session = &if is_conditional {
            session.at_any_age()
        } else {
            session.clone()
        };
        let now_ms = system::now_ms();
        let checkpoint = session.checkpoint().await?;
        Put::check_edition(checkpoint.header().rules_version)
            .map_err(|(reason, message)| refused(reject_reason(reason), message))?;
        let author = authors::signer(session, key).await?.ok_or_else(|| {
            let key = hex::encode(key.public_key());
            let message = format!("the key {key} belongs to no author, or was replaced or revoked");
            refused(reject_reason(RejectReason::SignerUnknown), message)
        })?;
        clock::check_now(session).await?;
        Ok(Call {
            session: session.clone(),
            is_conditional,
            writes,
            key,
            progress,
            author: Hash::from_slice(&author.id).unwrap_or_default(),
            reads_own: false,
            options: PutOptions::default(),
            // This machine's clock may be behind.
            began_ms: now_ms.max(checkpoint.latest_as_of_ms() + 1),
        })
    }

    /// What would become of each value now. Nothing is submitted.
    pub async fn plan(&self) -> Result<Vec<Row>, Failure> {
        if !self.options.allow_unerasable && self.writes.iter().any(|write| !write.put.is_public) {
            check_erasable(&self.session.chain)?;
        }
        let all = (0..self.writes.len()).map(|at| (at, 0)).collect();
        let rows = self.decide(all, 0).await?;
        let mut rows = Vec::from_iter(rows.into_iter().map(|(_, row)| row));
        if !self.options.allow_confusable {
            self.refuse_confusable(&mut rows).await?;
        }
        Ok(rows)
    }

    /// Refuses each new name that looks like a name of the register or of this call.
    async fn refuse_confusable(&self, rows: &mut [Row]) -> Result<(), Failure> {
        let names = Vec::from_iter(self.writes.iter().map(|write| write.put.name.clone()));
        let new = BTreeSet::from_iter(
            (0..rows.len()).filter(|at| rows[*at].decision.outcome == Outcome::New),
        );
        let mut search = Search::new(names, &new);
        loop {
            let names = Vec::from_iter(search.next_batch().into_iter().map(|name| (name, 0)));
            if names.is_empty() {
                break;
            }
            let batch = latest::of_names(&self.session, &self.author, &names, None, 0).await?;
            search.advance(batch.versions.iter().map(Option::is_some));
        }
        for (at, decision) in search.refusals() {
            rows[at].decision = decision;
        }
        Ok(())
    }

    /// Puts the values; [`check_rows`] says whether the call has failed. If an outcome stops the call, nothing is
    /// submitted, and the rows are those of the plan.
    pub async fn run(&self) -> Result<Vec<Row>, Failure> {
        let rows = self.plan().await?;
        if rows.iter().any(|row| row.decision.outcome.stops_call()) {
            return Ok(rows);
        }
        // An error is about one entry, and may say that nothing is recorded.
        self.record(rows).await.map_err(|failure| match self.writes {
            [_] => failure,
            _ => failure.during(
                "the list may be recorded in part, and putting it again records the rest. It stopped because of this",
            ),
        })
    }

    /// Submits the planned rows, until each has its final outcome.
    async fn record(&self, mut rows: Vec<Row>) -> Result<Vec<Row>, Failure> {
        let mut backoff = None;
        loop {
            let is_due = |(_, row): &(usize, &Row)| {
                row.decision.outcome.is_written() && row.written.is_none() && row.lost_version == 0
            };
            let due = rows.iter().enumerate().filter(is_due);
            let due = due.map(|(at, row)| (at, row.clone())).collect();
            self.progress.begin("values");
            for (at, row) in self.in_batches(due, |due| self.submit(due).boxed()).await? {
                rows[at] = row;
            }

            let open = rows.iter().enumerate();
            let open = open.filter(|(_, row)| !row.decision.is_final);
            let open = Vec::from_iter(open.map(|(at, row)| (at, row.lost_version)));
            if open.is_empty() {
                return Ok(rows);
            }
            let backoff = backoff.get_or_insert_with(|| Backoff::new(self.session.timeout()));
            self.wait_for_certificate(backoff).await?;
            for (at, mut row) in self.decide(open, self.began_ms).await? {
                if row.decision.outcome == Outcome::Restricted {
                    // Its error would say that nothing was put.
                    row.decision.outcome = Outcome::Conflicting;
                }
                rows[at] = row;
            }
        }
    }

    /// Waits until a node has a certificate from after the call began.
    async fn wait_for_certificate(&self, backoff: &mut Backoff) -> Result<(), Failure> {
        let (session, began_ms) = (&self.session, self.began_ms);
        let is_new = move |newest: &CertifiedCheckpoint| newest.latest_as_of_ms() >= began_ms;
        while backoff.pause().await {
            let ask = move || session.checkpoint().boxed();
            if is_new(&session.first_where(ask, is_new).await?) {
                return Ok(());
            }
        }
        Err(behind(session))
    }

    async fn in_batches<'b, T>(
        &self,
        items: Vec<T>,
        work: impl Fn(Vec<T>) -> BoxFuture<'b, Result<Vec<Placed>, Failure>>,
    ) -> Result<Vec<Placed>, Failure> {
        let (done, total) = (AtomicU64::new(0), items.len() as u64);
        let (mut items, mut batches) = (items.into_iter(), Vec::new());
        while items.len() > 0 {
            batches.push(work(items.by_ref().take(BATCH).collect()));
        }
        let finished = stream::iter(batches).buffered(IN_FLIGHT);
        let counted = finished.inspect_ok(|rows| {
            let size = rows.len() as u64;
            (self.progress).at(done.fetch_add(size, Ordering::Relaxed) + size, total);
        });
        counted.try_concat().await
    }

    /// Decides the values at these places, each given with the version that it has lost.
    async fn decide(&self, open: Vec<(usize, u64)>, since_ms: u64) -> Result<Vec<Placed>, Failure> {
        self.progress.begin("values, compared");
        let work = |open| self.decide_batch(open, since_ms).boxed();
        self.in_batches(open, work).await
    }

    async fn decide_batch(
        &self,
        open: Vec<(usize, u64)>,
        since_ms: u64,
    ) -> Result<Vec<Placed>, Failure> {
        let mut rows = Vec::new();
        let mut backoff = Backoff::new(self.session.timeout());
        while rows.len() < open.len() {
            let open = &open[rows.len()..];
            let batch = self.latest(open, since_ms).await?;
            let as_of_ms = batch.checkpoint.latest_as_of_ms();
            // A version from before a lost race would be submitted again.
            let has_winners = (open.iter().zip(&batch.versions))
                .all(|((_, lost), latest)| *lost <= number(latest.as_ref()));
            let is_stale = is_old(as_of_ms, system::now_ms());
            if has_winners && (!is_stale || self.is_conditional) {
                let mut decided = Vec::new();
                for ((at, lost), latest) in open.iter().zip(batch.versions) {
                    let row = self.row(&self.writes[*at], latest, as_of_ms, *lost);
                    decided.push((*at, row.await?));
                }
                // The ledger checks a write again, but nothing corrects a stale "unchanged" or conflict.
                let is_write = |(_, row): &Placed| row.decision.outcome.is_written();
                if !is_stale || decided.iter().all(is_write) {
                    rows.extend(decided);
                    continue;
                }
            }
            if !backoff.pause().await {
                return Err(behind(&self.session));
            }
        }
        Ok(rows)
    }

    /// The latest versions of the first of these values' names.
    async fn latest(&self, open: &[(usize, u64)], since_ms: u64) -> Result<Batch, Failure> {
        // A node that lacks the version which the writer knows of may be behind.
        let names = Vec::from_iter(open.iter().take(BATCH).map(|(at, lost)| {
            let write = &self.writes[*at];
            let known = write.expected_version().unwrap_or(0).max(*lost);
            (write.put.name.clone(), known)
        }));
        let own_key = self.reads_own.then_some(self.key);
        latest::of_names(&self.session, &self.author, &names, own_key, since_ms).await
    }

    async fn row(
        &self,
        write: &Write,
        latest: Option<Version>,
        as_of_ms: u64,
        lost_version: u64,
    ) -> Result<Row, Failure> {
        let session = &self.session;
        let mut earlier = v1::KvState::default();
        if let Some(version) = write.earlier_version(number(latest.as_ref())) {
            let key = earlier_key(&name_hash(&self.author.0, &write.put.name), version);
            let state = session.map_message(NAMESPACE, &key).boxed().await?;
            earlier = state.ok_or_else(|| behind(session))?;
        }
        let seen = Seen {
            latest: latest.as_ref().map(Version::as_latest),
            earlier: Some(&earlier).filter(|state| state.version > 0),
            is_from_after_start: as_of_ms >= self.began_ms,
            has_lost: lost_version > 0,
        };
        let writer = Writer::new(session.chain.id, self.author, self.key);
        let decision = write.decide(&writer, seen)?;
        let states = [latest.as_ref().map(|latest| &latest.state), Some(&earlier)];
        let has_value =
            |state: &&v1::KvState| state.version == decision.version && state.version > 0;
        let state = states.into_iter().flatten().find(has_value);
        let written = state.map(|state| Written {
            version: state.version,
            entry_id: Hash::from_slice(&state.entry_id).unwrap_or_default(),
            leaf_index: state.leaf_index,
            is_new: false,
            is_replaced: decision.outcome == Outcome::Superseded,
            is_erased: decision.outcome == Outcome::Erased,
        });
        Ok(Row {
            decision,
            latest,
            written,
            lost_version,
        })
    }

    async fn submit(&self, mut rows: Vec<Placed>) -> Result<Vec<Placed>, Failure> {
        let (chain, mut entries) = (&self.session.chain, Vec::new());
        let not_after_ms = system::now_ms().saturating_add(lifetime_ms(chain));
        for (at, row) in &rows {
            let put = &self.writes[*at].put;
            let draft = Draft {
                nonce: system::random(),
                not_after_ms,
                ..put.draft(&chain.id, &self.author.0, self.key, row.decision.version)?
            };
            entries.push(sign_draft(chain, draft, self.key, &[])?);
        }
        let mut decided = Vec::new();
        while !rows.is_empty() {
            let is_rejected = |status: &v1::EntryStatus| status.state() == EntryState::Rejected;
            let statuses = self.session.decide_until(&entries, is_rejected).await?;
            entries.drain(..statuses.len());
            for ((at, mut row), status) in rows.drain(..statuses.len()).zip(statuses) {
                row.take_status(&status)?;
                decided.push((at, row));
            }
            if rows.is_empty() {
                break;
            }
            // Another writer has probably won further names. One read proves that for all of them, whereas each
            // rejection would need its block, and a new stream.
            let open = Vec::from_iter(rows.iter().map(|(at, _)| (*at, 0)));
            let mut versions = self.latest(&open, 0).await?.versions.into_iter();
            for ((at, mut row), entry) in take(&mut rows).into_iter().zip(take(&mut entries)) {
                let latest = versions.next().flatten().map(|latest| latest.state);
                let latest = latest.filter(|state| state.version == row.decision.version);
                let id = entry_id(&entry);
                if latest.is_some_and(|state| state.entry_id != id.0[..]) {
                    if let Some(outbox) = &self.session.outbox {
                        outbox.refused(&id);
                    }
                    row.lose();
                    decided.push((at, row));
                } else {
                    rows.push((at, row));
                    entries.push(entry);
                }
            }
        }
        Ok(decided)
    }
}

impl Row {
    /// Another entry has taken this row's version.
    fn lose(&mut self) {
        (self.lost_version, self.decision.is_final) = (self.decision.version, false);
    }

    /// Takes the proven status of this row's entry. Fails if it was rejected for anything but a lost race.
    fn take_status(&mut self, status: &v1::EntryStatus) -> Result<(), Failure> {
        if status.state() == EntryState::Rejected
            && status.reason() == RejectReason::VersionConflict
        {
            self.lose();
            return Ok(());
        }
        accepted(status)?;
        self.written = Some(Written {
            version: self.decision.version,
            entry_id: Hash::from_slice(&status.entry_id).unwrap_or_default(),
            leaf_index: status.leaf_index,
            is_new: true,
            is_replaced: false,
            is_erased: false,
        });
        Ok(())
    }
}

fn behind(session: &Session) -> Failure {
    let node = session.node();
    let message = format!(
        "the latest version is unknown, because {node} and the other nodes have no certificate from after this call \
         began, by this machine's clock; put the value again later: it is recorded once"
    );
    Failure::unknown(message).with_key(OLD_ANSWER)
}
