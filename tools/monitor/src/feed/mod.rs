//! One node's blocks after the copy's last one, in batches that end with a certified block.
//!
//! This module fetches the blocks. `verify` checks the blocks on a different thread from the one that writes the copy.

mod authors;
mod lookup;
mod verify;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use cairn_audit::Bodies;
use cairn_audit::missing::Missing;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::streams::Blocks;
use cairn_ledger::apps::health_codes::code::ORDER_NAMESPACE;
use cairn_ledger::data::checkpoint::{CertifiedCheckpoint, header_hash};
use cairn_ledger::data::header;
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::verify::blocks::{BlockEntry, Cursor};
use cairn_ledger::verify::public_rules;
use cairn_proto::v1::{self, EntryKind};
use prost::Message as _;

pub(crate) use self::authors::Authors;
pub(crate) use self::verify::{
    Dispute, Fault, Replay, Verified, body_json, deletion_json, dispute,
};
use self::verify::{Received, verify};
use crate::deadline::Deadline;
use crate::worker::Worker;

/// The memory of one batch, by [`weight`]. A batch is one transaction, and larger ones rewrite the
/// pages of the copy's indexes less often.
const BATCH_WEIGHT: usize = 32 << 20;
/// Nodes reject entries once 10,000 blocks or 64 MiB lack a certificate, which weigh less than this.
const MAX_UNCERTIFIED_WEIGHT: usize = 1 << 30;
/// A node that is slow ends its batch after this time, so that another node gets a turn.
const BATCH_TIME: Duration = Duration::from_secs(5);

/// Which missing bodies end the replay. Any other one is a fault of the node.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Tolerated {
    pub withheld: bool,
    pub erased: bool,
}

/// Which bodies a node has to send besides the public ones.
#[derive(Clone, Copy)]
pub(crate) enum Needs<'a> {
    /// All, unless the folder has them.
    Replay(&'a Bodies, Tolerated),
    /// Those without which signers, approvals and mandates cannot be checked.
    PublicRules,
    Nothing,
}

impl Needs<'_> {
    pub(crate) fn without_replay(may_withhold: bool) -> Self {
        if may_withhold {
            Needs::Nothing
        } else {
            Needs::PublicRules
        }
    }
}

/// Consecutive blocks, and why no more follow.
pub(crate) struct Batch {
    pub blocks: Vec<Verified>,
    pub epochs: Arc<Epochs>,
    /// The proven states of the orders in blocks that are not replayed. They may be newer.
    pub orders: BTreeMap<Hash, v1::OrderState>,
    pub authors: Authors,
    pub fault: Option<Fault>,
}

pub(crate) struct Feed<'a> {
    session: &'a Session,
    /// Every request to the node waits through it.
    deadline: &'a Deadline<'a>,
    verifier: &'a Worker<()>,
    blocks: Blocks<'a>,
    target: &'a CertifiedCheckpoint,
    epochs: Arc<Epochs>,
    cursor: Cursor,
    /// The blocks after the cursor that were received.
    received: VecDeque<Received>,
    needs: Needs<'a>,
    /// The keys whose authors need no proof.
    known_keys: BTreeSet<Bytes>,
}

impl<'a> Feed<'a> {
    /// The blocks after `cursor` up to `target`, whose members `epochs` must know.
    pub(crate) fn new(
        (session, deadline): (&'a Session, &'a Deadline<'a>),
        verifier: &'a Worker<()>,
        cursor: Cursor,
        (target, epochs): (&'a CertifiedCheckpoint, Epochs),
        needs: Needs<'a>,
    ) -> Feed<'a> {
        let first_authors = session.chain.genesis.authors.iter();
        Feed {
            known_keys: first_authors.map(|it| it.public_key.clone()).collect(),
            session,
            deadline,
            verifier,
            blocks: Blocks::new(session, cursor.header().height + 1, target.header().height),
            target,
            epochs: Arc::new(epochs),
            cursor,
            received: VecDeque::new(),
            needs,
        }
    }

    /// Whether the target was returned.
    pub(crate) fn is_done(&self) -> bool {
        self.cursor.header().height >= self.target.header().height
    }

    /// The next batch. It has blocks or a fault; after a fault, the feed cannot be used.
    pub(crate) async fn next(&mut self) -> Result<Batch, Failure> {
        let deadline = self.deadline;
        let mut fault = deadline.wait("its blocks", self.receive()).await.err();
        let certified = self.received.iter().rposition(|it| it.checkpoint.is_some());
        let received = self.received.drain(..certified.map_or(0, |at| at + 1));
        let mut received: Vec<_> = received.map(|it| (it, Replay::No)).collect();
        let (replayed, missing) = self.complete(&mut received).await;
        fault = missing.or(fault);

        let (chain, epochs) = (self.session.chain.clone(), self.epochs.clone());
        let cursor = self.cursor.clone();
        let verifying = move |(): &()| Ok(verify(&chain, &epochs, cursor, received, replayed));
        let (mut blocks, invalid) = self.verifier.run(verifying).await?;
        let mut fault = invalid.or(fault.map(Fault::Node));
        let proven = async {
            let authors = authors::prove(self.session, &blocks, &mut self.known_keys).await?;
            let orders = self.orders(&mut blocks).await?;
            self.require_bodies(&blocks)?;
            Ok((authors, orders))
        };
        let proven = deadline.wait("the proofs of authors and orders", proven);
        let (authors, orders) = proven.await.unwrap_or_else(|failure| {
            blocks.clear();
            fault = Some(Fault::Node(failure));
            Default::default()
        });
        if let Some(last) = blocks.last() {
            self.cursor = last.cursor.clone();
        }
        Ok(Batch {
            blocks,
            epochs: self.epochs.clone(),
            orders,
            authors,
            fault,
        })
    }

    /// Receives blocks until there are enough, and one of them has a certificate.
    async fn receive(&mut self) -> Result<(), Failure> {
        let started = Instant::now();
        let mut total: usize = self.received.iter().map(|it| weight(&it.block)).sum();
        let mut has_certificate = false;
        while let Some(message) = self.blocks.next().await? {
            let (block, mut checkpoint) = (message.block.unwrap_or_default(), message.checkpoint);
            if header_hash(&block.header) == self.target.header_hash() {
                checkpoint.get_or_insert_with(|| self.target.to_proto());
            }
            // A node that began with a snapshot may have only the certificates that blocks carry.
            if let Some(carried) = block
                .proposal
                .as_ref()
                .and_then(|it| it.certificate.as_ref())
                && let Some(earlier) = self.received_with(&carried.header)
            {
                earlier.checkpoint.get_or_insert_with(|| carried.clone());
                has_certificate = true;
            }
            has_certificate |= checkpoint.is_some();
            total += weight(&block);
            self.received.push_back(Received { block, checkpoint });
            if has_certificate && (total >= BATCH_WEIGHT || started.elapsed() >= BATCH_TIME) {
                return Ok(());
            }
            if total > MAX_UNCERTIFIED_WEIGHT {
                break;
            }
        }
        match self
            .received
            .back()
            .is_some_and(|it| it.checkpoint.is_some())
        {
            true => Ok(()),
            false => Err(Failure::invalid_proof(
                "the node sent blocks that do not lead to a certificate",
            )),
        }
    }

    fn received_with(&mut self, header: &Bytes) -> Option<&mut Received> {
        let height = header::read(&self.session.chain.id, header).ok()?.height;
        let at = height.checked_sub(self.cursor.header().height + 1)?;
        let found = self.received.get_mut(usize::try_from(at).ok()?)?;
        (found.block.header == *header).then_some(found)
    }

    /// Adds the bodies that a replay needs, and returns how many blocks can be replayed. If a body
    /// must not be missing, removes the blocks from its own on.
    async fn complete(
        &mut self,
        received: &mut Vec<(Received, Replay)>,
    ) -> (usize, Option<Failure>) {
        let Needs::Replay(bodies, tolerated) = self.needs else {
            return (0, None);
        };
        for at in 0..received.len() {
            let (Received { block, .. }, replay) = &mut received[at];
            let completing = bodies.complete(self.session, block);
            let Err(failure) = self
                .deadline
                .wait("why a body is missing", completing)
                .await
            else {
                continue;
            };
            let height = self.cursor.header().height + 1 + at as u64;
            let failure = failure.during(&format!("block {height}"));
            let is_tolerated = match failure.cause() {
                Some(Cause::Withheld) => tolerated.withheld,
                Some(Cause::Erased) => tolerated.erased,
                _ => false,
            };
            if !is_tolerated {
                received.truncate(at);
                return (at, Some(failure));
            }
            *replay = Replay::Stops(failure.to_string());
            self.needs = Needs::without_replay(tolerated.withheld);
            return (at, None);
        }
        (received.len(), None)
    }

    /// Fails if the node could end the check of signers, approvals and mandates by a body that it has withheld.
    fn require_bodies(&self, blocks: &[Verified]) -> Result<(), Failure> {
        let is_lacking = |entry: &&BlockEntry| {
            matches!(self.needs, Needs::PublicRules)
                && entry.outcome.rejected == 0
                && entry.envelope.body_len > 0
                && entry.signed.body.is_empty()
                && public_rules::needs_body(entry.envelope.kind())
        };
        let lacking = blocks.iter().flat_map(|it| &it.entries).find(is_lacking);
        lacking.map_or(Ok(()), |entry| {
            Err(Failure::from(Missing::Withheld).during(&format!("entry {}", entry.id)))
        })
    }

    /// Proves the states of the orders that no replay computes. An order's body is restricted, but
    /// the map shows it to everybody, so it is filled in.
    async fn orders(
        &self,
        blocks: &mut [Verified],
    ) -> Result<BTreeMap<Hash, v1::OrderState>, Failure> {
        let height = lookup::last_height(blocks);
        let is_unreplayed = |block: &&mut Verified| !matches!(block.replay, Replay::Yes(_));
        let mut blocks: Vec<_> = blocks.iter_mut().filter(is_unreplayed).collect();
        let entries = blocks.iter().flat_map(|block| &block.entries);
        let ids: BTreeSet<Hash> = entries.filter_map(order_of).collect();
        let mut states: BTreeMap<Hash, v1::OrderState> = BTreeMap::new();
        for (id, state) in lookup::all(self.session, height, ORDER_NAMESPACE, ids).await? {
            let lacking = || Failure::unknown(format!("the node's map lacks the order {id}"));
            states.insert(id, state.ok_or_else(lacking)?);
        }
        for block in &mut blocks {
            for (entry, json) in block.entries.iter_mut().zip(&mut block.json) {
                let order = states.get(&entry.id).and_then(|state| state.order.as_ref());
                if let Some(body) = order.map(canonical::encode)
                    && entry.envelope.body_hash == hash::plain(&body).0[..]
                {
                    *json = body_json(entry.envelope.kind(), &body);
                    entry.signed.body = body;
                }
            }
        }
        Ok(states)
    }
}

/// The order that an accepted entry gives or continues.
pub(crate) fn order_of(entry: &BlockEntry) -> Option<Hash> {
    match entry.envelope.kind() {
        _ if entry.outcome.rejected != 0 => None,
        EntryKind::StatusOrder => Some(entry.id),
        EntryKind::StatusChunk => Hash::from_slice(&entry.envelope.subject),
        _ => None,
    }
}

/// About the bytes that a block needs in memory, decoded and with its bodies as JSON.
fn weight(block: &v1::Block) -> usize {
    4_000 + 1_000 * block.outcomes.len() + 4 * block.encoded_len()
}
