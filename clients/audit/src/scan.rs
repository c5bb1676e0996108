//! Reads consecutive blocks, and returns the entries that pass a filter once a certificate proves them.
//!
//! All blocks of the period are read and verified (`cairn_ledger::verify::blocks`), or only those around the leaves
//! that the authors' logs or indexes name. Only the entries between two certificates are kept in memory.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

use cairn_client::failure::Failure;
use cairn_client::index::{IndexSearch, RequiredAnswers};
use cairn_client::progress::Progress;
use cairn_client::session::{Session, ledger_client};
use cairn_client::streams::Blocks;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::{admission, header};
use cairn_ledger::verify::blocks::{BlockEntry, Cursor};
use cairn_proto::v1::{self, EntryKind, SignaturePurpose};

use crate::author_logs::AuthorLogs;
use crate::filter::{Filter, Found};
use crate::signers::Signers;

/// Skipping takes three calls, so fewer leaves than these are read instead.
const MIN_SKIPPED: u64 = 64;
/// A stream has at first so many further blocks: nodes send ahead, and a search may skip or end soon.
const FIRST_WINDOW: u64 = 3;
/// The first stretch of a scan that skips only proves where the period begins.
const FIRST_TARGET: u64 = 0;

/// A pass over the blocks up to the checkpoint that was the newest when it began.
pub(crate) struct Scan<'a> {
    plan: Plan<'a>,
    /// The newest block that a certificate has proven. After a false answer, another node continues there.
    proven: Option<Cursor>,
    reader: Option<Reader<'a>>,
    ready: VecDeque<Found>,
    is_done: bool,
    indexes: Option<IndexSearch<'a>>,
    /// Whether the indexes have stopped responding.
    has_lost_indexes: bool,
    logs: Option<AuthorLogs>,
    /// The leaf from which on the logs are used.
    logs_start: Option<u64>,
}

/// What stays the same during a scan.
struct Plan<'a> {
    session: &'a Session,
    filter: Filter,
    newest: CertifiedCheckpoint,
    progress: &'a dyn Progress,
    /// The leaf after which the scan decides again what to skip. None: all blocks are read.
    target: Option<u64>,
}

/// An open stream of blocks.
struct Reader<'a> {
    blocks: Blocks<'a>,
    cursor: Cursor,
    first_height: u64,
    signers: Signers<'a>,
    /// The last header before the filter's period, of those that a block was read after.
    last_early: Option<v1::Header>,
}

/// The header of the last block before `time_ms`, up to the `newest` checkpoint. The block after it proves that.
pub async fn last_block_before(
    session: &Session,
    newest: CertifiedCheckpoint,
    time_ms: u64,
) -> Result<Option<v1::Header>, Failure> {
    if newest.header().timestamp_ms < time_ms {
        return Ok(Some(newest.header().clone()));
    }
    let plan = Plan {
        session,
        filter: Filter {
            since_ms: time_ms,
            to_ms: Some(time_ms),
            ..Filter::default()
        },
        newest,
        progress: &(),
        target: None,
    };
    let work = || async {
        let mut reader = plan.first_reader().await?;
        reader.read(&plan).await?;
        Ok(reader.last_early)
    };
    session.with_each_node(work).await
}

impl<'a> Scan<'a> {
    /// Begins a scan. The progress counts blocks.
    pub(crate) async fn new(
        session: &'a Session,
        filter: Filter,
        progress: &'a dyn Progress,
    ) -> Result<Scan<'a>, Failure> {
        let newest = session.checkpoint().await?;
        Ok(Scan::up_to(session, filter, newest, progress))
    }

    /// Begins a scan that ends with this checkpoint.
    pub(crate) fn up_to(
        session: &'a Session,
        mut filter: Filter,
        newest: CertifiedCheckpoint,
        progress: &'a dyn Progress,
    ) -> Scan<'a> {
        filter.cover_registers(newest.header().rules_version);
        let plan = Plan {
            newest,
            session,
            filter,
            progress,
            target: None,
        };
        Scan {
            plan,
            proven: None,
            reader: None,
            ready: VecDeque::new(),
            is_done: false,
            indexes: None,
            has_lost_indexes: false,
            logs: None,
            logs_start: None,
        }
    }

    /// The checkpoint up to which the scan reads.
    pub(crate) fn newest(&self) -> &CertifiedCheckpoint {
        &self.plan.newest
    }

    /// The kinds that the scan returns. Empty: all.
    pub(crate) fn kinds(&self) -> &[EntryKind] {
        &self.plan.filter.kinds
    }

    /// Skips what the indexes do not find with `request`, which must find all that passes the filter.
    pub(crate) async fn use_indexes(&mut self, request: v1::ListLeavesRequest) {
        let needs = match self.plan.filter.takes_one_index {
            true => RequiredAnswers::One,
            false => RequiredAnswers::Two,
        };
        let mut indexes = IndexSearch::new(self.plan.session, &self.plan.newest, request, needs);
        let leaves = indexes.leaves_from(self.plan.filter.from_leaf).await;
        if leaves.is_some() {
            self.indexes = Some(indexes);
            self.plan.target = Some(FIRST_TARGET);
        }
    }

    /// Skips what these logs do not have, from their start on. They must have all that passes the filter.
    pub(crate) fn use_logs(&mut self, logs: AuthorLogs) {
        let start = logs.start();
        let filter = &self.plan.filter;
        let has_earlier =
            filter.from_leaf < start.leaf_index && filter.since_ms <= start.timestamp_ms;
        self.logs_start = Some(if has_earlier { start.leaf_index } else { 0 });
        self.logs = Some(logs);
        self.plan.target = Some(FIRST_TARGET);
    }

    /// The leaf from which on the authors' logs prove that no entry is missing. It is 0 if the filter admits no entry
    /// from before the logs. `None`: the scan uses no logs.
    pub(crate) fn proven_from_leaf(&self) -> Option<u64> {
        self.logs_start
    }

    /// The institutions whose indexes were used.
    pub(crate) fn indexes(&self) -> &[String] {
        self.indexes
            .as_ref()
            .map_or(&[], |indexes| &indexes.institutions)
    }

    /// The next leaves that the indexes name. `None`: there are no indexes, or they no longer respond.
    async fn indexed_from(&mut self, first: u64) -> Option<Vec<u64>> {
        if self.has_lost_indexes {
            return None;
        }
        let leaves = self.indexes.as_mut()?.leaves_from(first).await;
        self.has_lost_indexes = leaves.is_none();
        leaves
    }

    /// Asks the indexes or the logs where to go on. Without indexes, all blocks before the start of the logs are read.
    async fn skip(&mut self) -> Result<(), Failure> {
        if self.plan.target.is_none() {
            return Ok(());
        }
        let read = match &self.proven {
            Some(cursor) => cursor.header().tree_size,
            None if self.plan.filter.since_ms > 0 => return Ok(()),
            None => 0,
        };
        let first = read.max(self.plan.filter.from_leaf);
        let logs_start = self.logs_start.unwrap_or(u64::MAX);
        let mut target = None;
        if first < logs_start {
            let Some(leaves) = self.indexed_from(first).await else {
                self.plan.target = self.logs.is_some().then(|| logs_start - 1);
                return Ok(());
            };
            target = leaves.first().copied().filter(|leaf| *leaf < logs_start);
        }
        if let (None, Some(logs)) = (target, &mut self.logs) {
            let kinds = &self.plan.filter.kinds;
            target = logs.next_leaf(first.max(logs_start), kinds).await?;
        }
        self.is_done = target.is_none();
        self.plan.target = target;
        if let Some(target) = target.filter(|target| *target >= read + MIN_SKIPPED) {
            // Once the scan has reached the period, the next reader need not search for its beginning.
            let has_begun =
                |cursor: Cursor| cursor.header().timestamp_ms >= self.plan.filter.since_ms;
            if self.proven.take().is_some_and(has_begun) {
                self.plan.filter.since_ms = 0;
            }
            (self.plan.filter.from_leaf, self.reader) = (target, None);
        }
        Ok(())
    }

    /// The next entry in the order of the blocks. None: there is no further one.
    pub(crate) async fn next(&mut self) -> Result<Option<Found>, Failure> {
        while self.ready.is_empty() && !self.is_done {
            self.skip().await?;
            if self.is_done {
                break;
            }
            let (plan, proven) = (&self.plan, self.proven.as_ref());
            let open = Mutex::new(self.reader.take());
            let work = || async {
                let open = open.lock().unwrap_or_else(PoisonError::into_inner).take();
                let mut reader = match (open, proven) {
                    (Some(reader), _) => reader,
                    (None, Some(cursor)) => plan.reader_after(cursor.clone()),
                    (None, None) => plan.first_reader().await?,
                };
                let found = reader.read(plan).await?;
                Ok((reader, found))
            };
            let (reader, found) = plan.session.with_each_node(work).await?;
            self.is_done = plan.ends_with(reader.cursor.header());
            self.proven = Some(reader.cursor.clone());
            // Nodes serve only a few streams of blocks to one address.
            self.reader = (!self.is_done).then_some(reader);
            if let Some(indexes) = &self.indexes {
                let leaves = found.iter().flat_map(|found| found.outcome);
                leaves.for_each(|leaf| indexes.note_omission(leaf, plan.progress));
            }
            self.ready = found.into();
        }
        Ok(self.ready.pop_front())
    }
}

impl<'a> Plan<'a> {
    fn last_height(&self) -> u64 {
        self.newest.header().height
    }

    /// Whether no later block has to be read. Ledger time never decreases.
    fn ends_with(&self, header: &v1::Header) -> bool {
        header.height >= self.last_height() || self.filter.is_over_at(header.timestamp_ms)
    }

    fn unproven(&self, height: u64, why: impl std::fmt::Display) -> Failure {
        let node = self.session.node();
        Failure::invalid_proof(format!("{node} did not prove block {height}: {why}"))
    }

    /// A stream from `first` on, for a reader that has read so many blocks.
    fn blocks(&self, first: u64, read: u64) -> Blocks<'a> {
        let last = first + FIRST_WINDOW + 2 * read;
        Blocks::new(self.session, first, last.min(self.last_height()))
    }

    fn reader_after(&self, cursor: Cursor) -> Reader<'a> {
        let first_height = cursor.header().height + 1;
        Reader {
            blocks: self.blocks(first_height, 0),
            cursor,
            first_height,
            signers: Signers::new(self.session),
            last_early: None,
        }
    }

    /// Begins after a block that is too early for the filter, like all before it.
    async fn first_reader(&self) -> Result<Reader<'a>, Failure> {
        let (chain_id, height) = (&self.session.chain.id, self.height_before().await?);
        let mut blocks = self.blocks(height, 0);
        let block = blocks.next().await?.and_then(|message| message.block);
        let bytes = block.unwrap_or_default().header;
        let header = header::read(chain_id, &bytes).map_err(|why| self.unproven(height, why))?;
        let is_early = header.height == 0
            || header.timestamp_ms < self.filter.since_ms
            || header.tree_size < self.filter.from_leaf;
        if header.height != height || !is_early {
            return Err(self.unproven(height, "it is not before the wanted entries"));
        }
        let path = self.path_of(header.tree_size).await?;
        let cursor = Cursor::after(chain_id, &bytes, &path);
        Ok(Reader {
            blocks,
            cursor: cursor.map_err(|why| self.unproven(height, why))?,
            first_height: height + 1,
            signers: Signers::new(self.session),
            last_early: None,
        })
    }

    /// The height before the block of the last leaf that is too early, as the node claims it.
    async fn height_before(&self) -> Result<u64, Failure> {
        let size = self.newest.header().tree_size;
        // The number of leaves that are too early is between these two.
        let (mut low, mut high) = (self.filter.from_leaf.min(size), size);
        while low < high && self.filter.since_ms > 0 {
            let middle = low + (high - low) / 2;
            match self.claimed(middle).await?.timestamp_ms < self.filter.since_ms {
                true => low = middle + 1,
                false => high = middle,
            }
        }
        let Some(leaf) = low.checked_sub(1) else {
            return Ok(0);
        };
        let height = self.claimed(leaf).await?.height;
        Ok(height.min(self.last_height()).saturating_sub(1))
    }

    /// Height and time of a leaf, which are not verified.
    async fn claimed(&self, leaf: u64) -> Result<v1::Entry, Failure> {
        let request = v1::ListEntriesRequest {
            page_size: 1,
            page_token: String::new(),
            without_bodies: true,
            start_leaf: leaf,
        };
        let page = self.session.retry("listing entries", async |channel| {
            ledger_client(channel).list_entries(request.clone()).await
        });
        // Without an entry, the scan begins earlier than it has to.
        let unknown = v1::Entry {
            timestamp_ms: u64::MAX,
            ..Default::default()
        };
        Ok(page.await?.into_inner().entries.pop().unwrap_or(unknown))
    }

    /// The roots of the complete subtrees of the log with this size.
    async fn path_of(&self, size: u64) -> Result<Vec<bytes::Bytes>, Failure> {
        if size == 0 {
            return Ok(Vec::new());
        }
        let request = v1::GetInclusionProofRequest {
            key: Some(v1::get_inclusion_proof_request::Key::LeafIndex(size)),
            tree_size: size.saturating_add(1),
        };
        let what = "requesting an inclusion proof";
        let answer = self.session.retry(what, async |channel| {
            let mut client = ledger_client(channel);
            client.get_inclusion_proof(request.clone()).await
        });
        Ok(answer.await?.into_inner().proof.unwrap_or_default().path)
    }
}

impl<'a> Reader<'a> {
    /// Reads up to the first certificate that proves a wanted entry or the target, or the end of the scan.
    async fn read(&mut self, plan: &Plan<'a>) -> Result<Vec<Found>, Failure> {
        let (mut found, mut certified) = (Vec::new(), None);
        while certified.is_none() && self.cursor.header().height < plan.last_height() {
            let height = self.cursor.header().height + 1;
            let Some(message) = self.blocks.next().await? else {
                self.blocks = plan.blocks(height, height - self.first_height);
                continue;
            };
            if self.cursor.header().timestamp_ms < plan.filter.since_ms {
                self.last_early = Some(self.cursor.header().clone());
            }
            let mut leaves_before = self.cursor.header().tree_size;
            let entries = self.cursor.advance(&message.block.unwrap_or_default());
            for entry in entries.map_err(|why| plan.unproven(height, why))? {
                // Otherwise a node could hide a write from a search by its name hash.
                if entry.envelope.kind() == EntryKind::Transaction && entry.signed.body.is_empty() {
                    let why = format!("the public body of transaction {} is missing", entry.id);
                    return Err(plan.unproven(height, why));
                }
                let is_accepted = entry.outcome.rejected == 0;
                let time_ms = self.cursor.header().timestamp_ms;
                if plan.filter.admits(&entry, time_ms, leaves_before) {
                    found.extend(self.select(plan, entry).await?);
                }
                leaves_before += u64::from(is_accepted);
            }
            let done = |height: u64| (height + 1).saturating_sub(self.first_height);
            plan.progress.at(done(height), done(plan.last_height()));
            let has_target = plan
                .target
                .is_some_and(|leaf| leaf < self.cursor.header().tree_size);
            let is_needed = !found.is_empty() || has_target || plan.ends_with(self.cursor.header());
            if let Some(checkpoint) = message.checkpoint.filter(|_| is_needed) {
                certified = Some(plan.session.certify(&checkpoint).await?);
            }
        }
        let certified_by_ms = self.prove(plan, certified.as_ref())?;
        for entry in &mut found {
            entry.certified_by_ms = certified_by_ms;
        }
        Ok(found)
    }

    /// Checks that the blocks so far are certified, by the certificate that came with the last one or else by
    /// the newest. Returns the certificate's time.
    fn prove(&self, plan: &Plan<'_>, sent: Option<&CertifiedCheckpoint>) -> Result<u64, Failure> {
        let (height, certificate) = (self.cursor.header().height, sent.unwrap_or(&plan.newest));
        if !self.cursor.is_certified_by(certificate) {
            return Err(plan.unproven(height, "members certified another header"));
        }
        if height >= plan.last_height() && !self.cursor.is_certified_by(&plan.newest) {
            let (one, other) = (self.cursor.header_hash(), plan.newest.header_hash());
            return Err(Failure::fork(format!(
                "the headers {one} and {other} are both certified at height {height}"
            )));
        }
        Ok(certificate.certified_by_ms())
    }

    /// The entry of the newest block, if its signers pass the filter.
    async fn select(
        &mut self,
        plan: &Plan<'_>,
        entry: BlockEntry,
    ) -> Result<Option<Found>, Failure> {
        let (envelope, signed) = (entry.envelope, entry.signed);
        let author = self.signers.of_entry(&envelope.author).await?;
        let (mut approvers, mut is_signed) = (Vec::new(), false);
        for signature in &signed.signatures {
            match signature.purpose() {
                SignaturePurpose::Approval => {
                    approvers.push(self.signers.of_entry(&signature.public_key).await?);
                }
                _ => is_signed |= signature.public_key == envelope.author,
            }
        }
        if !plan.filter.admits_signers(&author, &approvers) {
            return Ok(None);
        }
        let header = self.cursor.header();
        let verified =
            admission::verify_recorded_signatures(header, &signed.envelope, &signed.signatures);
        if verified.is_err() || !is_signed {
            let why = format!("a signature of entry {} is missing or wrong", entry.id);
            return Err(plan.unproven(header.height, why));
        }
        Ok(Some(Found {
            id: entry.id,
            outcome: match entry.outcome.rejected {
                0 => Ok(entry.outcome.leaf_index),
                _ => Err(entry.outcome.rejected()),
            },
            height: header.height,
            timestamp_ms: header.timestamp_ms,
            // Set when the certificate is verified.
            certified_by_ms: 0,
            body: (signed.body.len() as u64 == envelope.body_len).then_some(signed.body),
            values: signed.values,
            envelope,
            author,
            approvers,
        }))
    }
}
