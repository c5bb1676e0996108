//! One node's blocks after the copy's last one, in batches that end with a certified block.
//!
//! All that needs no state is verified here, on another thread than the one that writes the copy:
//! the chain of headers, certificates, entries against their header, and signatures.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session::{Session, uncertified};
use cairn_client::streams::Blocks;
use cairn_ledger::apply::Proposal;
use cairn_ledger::blocks::{BlockEntry, BlockError, Cursor};
use cairn_ledger::chain::Chain;
use cairn_ledger::checkpoint::{CertifiedCheckpoint, header_hash};
use cairn_ledger::code::ORDER_NAMESPACE;
use cairn_ledger::epochs::Epochs;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::{admission, canonical, header, kinds};
use cairn_office::audit::Bodies;
use cairn_office::audit::replay::verified_proposal;
use cairn_proto::v1::{self, EntryKind};
use futures::{StreamExt as _, stream};
use prost::Message as _;

/// The memory of one batch, by [`weight`]. A batch is one transaction, and larger ones rewrite the
/// pages of the copy's indexes less often.
const BATCH_WEIGHT: usize = 48 << 20;
/// Nodes reject entries once 10,000 blocks or 64 MiB lack a certificate, which weigh less than this.
const MAX_UNCERTIFIED_WEIGHT: usize = 1 << 30;
/// A node that is slow ends its batch after this time, so that another node gets a turn.
const BATCH_TIME: Duration = Duration::from_secs(5);
/// A node that needs longer for one certified block is left.
const MAX_BATCH_TIME: Duration = Duration::from_secs(300);
/// The most values of a body that is stored as JSON. Each needs some hundred bytes meanwhile.
const MAX_JSON_VALUES: usize = 200_000;
/// States of orders that are requested at once.
const PARALLEL_LOOKUPS: usize = 16;

/// Why a node's blocks end early.
#[derive(Debug)]
pub(crate) enum Fault {
    /// The node did not answer, lacks a body, or sent what does not verify.
    Node(Failure),
    /// Its next block does not follow the copy's last one.
    OtherParent,
    /// The block is certified, but the rules do not compute it.
    Disputed(Box<Dispute>),
}

/// A certified block that the rules do not compute from what a node sent.
#[derive(Debug, Clone)]
pub(crate) struct Dispute {
    pub height: u64,
    pub header_hash: Hash,
    pub why: String,
    /// Of this block or a later one.
    pub certificate: v1::Checkpoint,
}

/// Which missing bodies end the replay. Any other one is a fault of the node.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Tolerated {
    pub withheld: bool,
    pub erased: bool,
}

/// A block that a certificate covers, and whose entries are those of its header.
pub(crate) struct Verified {
    pub block: v1::Block,
    /// Its header, and the log after it.
    pub cursor: Cursor,
    pub entries: Vec<BlockEntry>,
    /// For each entry its body as JSON.
    pub json: Vec<Option<String>>,
    /// Its own certificate. A batch ends with a block that has one.
    pub certificate: Option<Certificate>,
    pub replay: Replay,
}

/// What the copy keeps of a verified certificate.
pub(crate) struct Certificate {
    pub checkpoint: v1::Checkpoint,
    pub certified_by_ms: u64,
    pub latest_as_of_ms: u64,
}

/// Whether a block is replayed.
pub(crate) enum Replay {
    Yes(Box<Proposal>),
    /// It is the first one that is not, for this reason.
    Stops(String),
    No,
}

/// Consecutive blocks, and why no more follow.
pub(crate) struct Batch {
    pub blocks: Vec<Verified>,
    pub epochs: Arc<Epochs>,
    /// The proven states of the orders in blocks that are not replayed. They may be newer.
    pub orders: BTreeMap<Hash, v1::OrderState>,
    pub fault: Option<Fault>,
}

/// A block as the node sent it, with the certificate that claims to be for it.
struct Received {
    block: v1::Block,
    checkpoint: Option<v1::Checkpoint>,
}

pub(crate) struct Feed<'a> {
    session: &'a Session,
    blocks: Blocks<'a>,
    target: &'a CertifiedCheckpoint,
    epochs: Arc<Epochs>,
    cursor: Cursor,
    /// The blocks after the cursor that were received.
    received: VecDeque<Received>,
    /// None once blocks are not replayed.
    bodies: Option<(&'a Bodies, Tolerated)>,
}

impl<'a> Feed<'a> {
    /// The blocks after `cursor` up to `target`, whose members `epochs` must know.
    pub fn new(
        session: &'a Session,
        cursor: Cursor,
        (target, epochs): (&'a CertifiedCheckpoint, Epochs),
        bodies: Option<(&'a Bodies, Tolerated)>,
    ) -> Feed<'a> {
        Feed {
            session,
            blocks: Blocks::new(session, cursor.header().height + 1, target.header().height),
            target,
            epochs: Arc::new(epochs),
            cursor,
            received: VecDeque::new(),
            bodies,
        }
    }

    /// Whether the target was returned.
    pub fn is_done(&self) -> bool {
        self.cursor.header().height >= self.target.header().height
    }

    /// The next batch. It has blocks or a fault; after a fault, the feed cannot be used.
    pub async fn next(&mut self) -> Result<Batch, Failure> {
        let receiving = tokio::time::timeout(MAX_BATCH_TIME, self.receive()).await;
        let too_slow = || Failure::Unknown("the node sends blocks too slowly".to_owned());
        let mut fault = receiving.unwrap_or_else(|_| Err(too_slow())).err();
        let certified = self.received.iter().rposition(|it| it.checkpoint.is_some());
        let received = self.received.drain(..certified.map_or(0, |at| at + 1));
        let mut received: Vec<_> = received.map(|it| (it, Replay::No)).collect();
        let (replayed, missing) = self.complete(&mut received).await;
        fault = missing.or(fault);

        let (chain, epochs) = (self.session.chain.clone(), self.epochs.clone());
        let cursor = self.cursor.clone();
        let verifying = move || verify(&chain, &epochs, cursor, received, replayed);
        let verified = tokio::task::spawn_blocking(verifying).await;
        let (mut blocks, invalid) = verified.map_err(|error| Failure::Failed(error.to_string()))?;
        let mut fault = invalid.or(fault.map(Fault::Node));
        let orders = self.orders(&mut blocks).await.unwrap_or_else(|failure| {
            blocks.clear();
            fault = Some(Fault::Node(failure));
            BTreeMap::new()
        });
        if let Some(last) = blocks.last() {
            self.cursor = last.cursor.clone();
        }
        Ok(Batch {
            blocks,
            epochs: self.epochs.clone(),
            orders,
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
            false => Err(Failure::InvalidProof(
                "the node sent blocks that do not lead to a certificate".to_owned(),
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
        let Some((bodies, tolerated)) = self.bodies else {
            return (0, None);
        };
        for at in 0..received.len() {
            let (Received { block, .. }, replay) = &mut received[at];
            let Err(failure) = bodies.complete(self.session, block).await else {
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
            self.bodies = None;
            return (at, None);
        }
        (received.len(), None)
    }

    /// Proves the states of the orders that no replay computes. An order's body is restricted, but
    /// the map shows it to everybody, so it is filled in.
    async fn orders(
        &self,
        blocks: &mut [Verified],
    ) -> Result<BTreeMap<Hash, v1::OrderState>, Failure> {
        let is_unreplayed = |block: &&mut Verified| !matches!(block.replay, Replay::Yes(_));
        let mut blocks: Vec<_> = blocks.iter_mut().filter(is_unreplayed).collect();
        let entries = blocks.iter().flat_map(|block| &block.entries);
        let ids: BTreeSet<Hash> = entries.filter_map(order_of).collect();
        let prove = |id: Hash| async move {
            let state = self.session.map_message(ORDER_NAMESPACE, id.as_bytes());
            (id, state.await)
        };
        let mut answers = stream::iter(ids).map(prove).buffered(PARALLEL_LOOKUPS);
        let mut states: BTreeMap<Hash, v1::OrderState> = BTreeMap::new();
        while let Some((id, answer)) = answers.next().await {
            let lacking = || Failure::Unknown(format!("the node's map lacks the order {id}"));
            states.insert(id, answer?.ok_or_else(lacking)?);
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

/// A body as JSON. None if it is missing, malformed or too long.
pub(crate) fn body_json(kind: EntryKind, body: &[u8]) -> Option<String> {
    let schema = (kinds::of(kind).filter(|_| !body.is_empty())?.body)();
    canonical::check_as(schema, body).ok()?;
    let value = cairn_json::write::limited(schema, body, MAX_JSON_VALUES, &|_, _| None);
    Some(value.ok()?.to_string())
}

/// About the bytes that a block needs in memory, decoded and with its bodies as JSON.
fn weight(block: &v1::Block) -> usize {
    4_000 + 1_000 * block.outcomes.len() + 4 * block.encoded_len()
}

/// Verifies blocks, of which the first `replayed` are prepared for their replay. Returns those up to
/// the last certificate before a fault.
fn verify(
    chain: &Chain,
    epochs: &Epochs,
    mut cursor: Cursor,
    received: Vec<(Received, Replay)>,
    replayed: usize,
) -> (Vec<Verified>, Option<Fault>) {
    let (mut blocks, mut fault) = (Vec::with_capacity(received.len()), None);
    let mut forged = None;
    for (at, (received, replay)) in received.into_iter().enumerate() {
        let height = cursor.header().height + 1;
        let invalid = |failure: Failure| Fault::Node(failure.during(&format!("block {height}")));
        let mut block = match verify_block(chain, epochs, &mut cursor, received, replay) {
            Ok(block) => block,
            Err(Fault::Node(failure)) => {
                fault = Some(invalid(failure));
                break;
            }
            Err(other) => {
                fault = Some(other);
                break;
            }
        };
        if at < replayed {
            block.replay = Replay::Yes(Box::new(verified_proposal(chain, &block.block)));
        } else if forged.is_none() {
            forged = forged_signature(chain, &block.entries).map(|why| (at, why));
        }
        blocks.push(block);
    }
    end_with_certificate(&mut blocks);
    if let Some((at, why)) = forged.filter(|(at, _)| *at < blocks.len()) {
        fault = Some(dispute(&mut blocks, at, why));
    }
    (blocks, fault)
}

fn verify_block(
    chain: &Chain,
    epochs: &Epochs,
    cursor: &mut Cursor,
    Received { block, checkpoint }: Received,
    replay: Replay,
) -> Result<Verified, Fault> {
    let invalid = |what: String| Fault::Node(Failure::InvalidProof(what));
    let height = cursor.header().height + 1;
    let entries = cursor.advance(&block).map_err(|error| match error {
        BlockError::Parent(_) => Fault::OtherParent,
        error => invalid(error.to_string()),
    })?;
    if cursor.header().height != height {
        return Err(invalid("the header has another height".to_owned()));
    }
    if let Some(entry) = entries.iter().find(|entry| lacks_public_body(entry)) {
        let id = entry.id;
        return Err(invalid(format!("the public body of entry {id} is missing")));
    }
    let certified = checkpoint.map(|checkpoint| epochs.certify_once(chain, &checkpoint));
    let certified = certified.transpose();
    let certified = certified.map_err(|error| Fault::Node(uncertified(error)))?;
    if certified
        .as_ref()
        .is_some_and(|it| !cursor.is_certified_by(it))
    {
        return Err(invalid("its certificate is for another block".to_owned()));
    }
    let json = |entry: &BlockEntry| body_json(entry.envelope.kind(), &entry.signed.body);
    Ok(Verified {
        block,
        cursor: cursor.clone(),
        json: entries.iter().map(json).collect(),
        entries,
        certificate: certified.map(|certified| Certificate {
            checkpoint: certified.to_proto(),
            certified_by_ms: certified.certified_by_ms(),
            latest_as_of_ms: certified.latest_as_of_ms(),
        }),
        replay,
    })
}

fn lacks_public_body(entry: &BlockEntry) -> bool {
    match entry.envelope.visibility() {
        v1::Visibility::Public => entry.envelope.body_len > 0 && entry.signed.body.is_empty(),
        _ => false,
    }
}

/// Describes the first entry that its author did not sign, or that has an invalid approval.
fn forged_signature(chain: &Chain, entries: &[BlockEntry]) -> Option<String> {
    entries.iter().find_map(|entry| {
        let (id, signatures) = (entry.id, &entry.signed.signatures);
        let is_authors = |signature: &v1::Signature| {
            signature.purpose() == v1::SignaturePurpose::Author
                && signature.public_key == entry.envelope.author
        };
        match admission::verify_signatures(&chain.id, &entry.signed.envelope, signatures) {
            Ok(()) if signatures.iter().any(is_authors) => None,
            Ok(()) => Some(format!("entry {id} is not signed by its author")),
            Err(error) => Some(format!("entry {id}: {error}")),
        }
    })
}

/// Disputes the block `at` of a batch, and keeps only those that are certified without it.
pub(crate) fn dispute(blocks: &mut Vec<Verified>, at: usize, why: String) -> Fault {
    let covering = blocks[at..].iter().find_map(|it| it.certificate.as_ref());
    let dispute = Dispute {
        height: blocks[at].cursor.header().height,
        header_hash: blocks[at].cursor.header_hash(),
        why,
        certificate: covering.map(|it| it.checkpoint.clone()).unwrap_or_default(),
    };
    blocks.truncate(at);
    end_with_certificate(blocks);
    Fault::Disputed(Box::new(dispute))
}

fn end_with_certificate(blocks: &mut Vec<Verified>) {
    let last = blocks.iter().rposition(|it| it.certificate.is_some());
    blocks.truncate(last.map_or(0, |at| at + 1));
}
