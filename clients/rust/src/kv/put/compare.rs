//! Compares the values of a call with the proven latest versions of their names.

use std::collections::BTreeSet;

use cairn_ledger::apps::kv::confusable::Search;
use cairn_ledger::apps::kv::decide::{Outcome, Seen, Write};
use cairn_ledger::apps::kv::{NAMESPACE, earlier_key, name_hash, value_id};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{Content, Version};
use cairn_proto::v1;
use futures::FutureExt as _;

use super::call::Call;
use super::{Row, Written};
use crate::age::is_old;
use crate::failure::Failure;
use crate::kv::latest::{self, BATCH, Batch, number};
use crate::nodes::Backoff;
use crate::system;

/// The place of a value in the call, and the version that the call has lost under its name, or 0.
pub(super) type Open = (usize, u64);

/// A row with its place in the call.
type Placed = (usize, Row);

impl Call<'_> {
    /// Decides every value, from certificates that are preferably not older than `since_ms`.
    pub(super) async fn compare_all(
        &self,
        since_ms: u64,
        keeps_values: bool,
    ) -> Result<Vec<Row>, Failure> {
        let all = Vec::from_iter((0..self.writes.len()).map(|at| (at, 0)));
        let mut rows = Vec::with_capacity(all.len());
        let take = |(_, mut row): Placed| {
            if !keeps_values {
                row.latest = None;
            }
            rows.push(row);
        };
        self.compare(&all, since_ms, take).await?;
        Ok(rows)
    }

    /// Decides some values, and passes their rows to `take` in order.
    pub(super) async fn compare(
        &self,
        open: &[Open],
        since_ms: u64,
        take: impl FnMut(Placed),
    ) -> Result<(), Failure> {
        self.progress.begin("values, compared");
        self.in_batches(
            open,
            |open| self.compare_batch(open, since_ms).boxed(),
            take,
        )
        .await
    }

    async fn compare_batch(&self, open: &[Open], since_ms: u64) -> Result<Vec<Placed>, Failure> {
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
                return Err(self.behind());
            }
        }
        Ok(rows)
    }

    /// The latest versions of the first of these values' names.
    pub(super) async fn latest(&self, open: &[Open], since_ms: u64) -> Result<Batch, Failure> {
        // A node that lacks the version which the writer knows of may be behind.
        let names = open.iter().take(BATCH).map(|(at, lost)| {
            let write = &self.writes[*at];
            let known = write.expected_version().unwrap_or(0).max(*lost);
            (name_hash(&self.author.0, &write.put.name), known)
        });
        let own_key = self.reads_own.then_some(self.key);
        latest::of_names(&self.session, &Vec::from_iter(names), own_key, since_ms).await
    }

    async fn row(
        &self,
        write: &Write,
        latest: Option<Version>,
        as_of_ms: u64,
        lost_version: u64,
    ) -> Result<Row, Failure> {
        let mut earlier: Option<v1::KvState> = None;
        if let Some(version) = write.earlier_version(number(latest.as_ref())) {
            let key = earlier_key(&name_hash(&self.author.0, &write.put.name), version);
            let state = self.session.map_message(NAMESPACE, &key).boxed().await?;
            earlier = Some(state.ok_or_else(|| self.behind())?);
        }
        let seen = Seen {
            latest: latest.as_ref().map(Version::as_latest),
            earlier: earlier.as_ref(),
            is_from_after_start: as_of_ms >= self.began_ms,
            has_lost: lost_version > 0,
        };
        let decision = write.decide(&self.writer, seen)?;
        let mut states = latest.iter().map(|latest| &latest.state).chain(&earlier);
        let state = states.find(|state| state.version == decision.version);
        let written = state.map(|state| Written {
            version: state.version,
            entry_id: Hash::from_slice(&state.entry_id).unwrap_or_default(),
            leaf_index: state.leaf_index,
            position: value_id(state).map(|id| id.position),
            is_new: false,
            is_replaced: decision.outcome == Outcome::Superseded,
            is_erased: decision.outcome == Outcome::Erased,
        });
        let is_uncompared = latest.as_ref().is_some_and(|latest| {
            latest.content == Content::Withheld && latest.signed_by != self.key.public_key()[..]
        });
        Ok(Row {
            decision,
            latest: latest.map(|latest| latest.content),
            is_uncompared,
            written,
            lost_version,
        })
    }

    /// Refuses each new name that looks like a name of the register or of this call, unless the call allows that.
    pub(super) async fn refuse_confusable(&self, rows: &mut [Row]) -> Result<(), Failure> {
        let new = BTreeSet::from_iter(
            (0..rows.len()).filter(|at| rows[*at].decision.outcome == Outcome::New),
        );
        if self.options.allow_confusable || new.is_empty() {
            return Ok(());
        }
        let names = Vec::from_iter(self.writes.iter().map(|write| write.put.name.clone()));
        let mut search = Search::new(names, &new);
        loop {
            let spellings = search.next_batch();
            if spellings.is_empty() {
                break;
            }
            let names = Vec::from_iter(
                spellings
                    .iter()
                    .map(|name| (name_hash(&self.author.0, name), 0)),
            );
            let batch = latest::of_names(&self.session, &names, None, 0).await?;
            search.advance(batch.versions.iter().map(Option::is_some));
        }
        for (at, decision) in search.refusals() {
            rows[at].decision = decision;
        }
        Ok(())
    }
}
