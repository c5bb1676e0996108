//! Verifies all of a block that needs no state: the chain of headers, certificates, entries against
//! their header, and signatures.

use cairn_audit::replay::verified_proposal;
use cairn_client::failure::Failure;
use cairn_client::session::uncertified;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::admission;
use cairn_ledger::data::records::erased::has_restricted_body;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply::Proposal;
use cairn_ledger::engine::kinds;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::blocks::{BlockEntry, BlockError, Cursor};
use cairn_proto::v1::{self, EntryKind};

/// The most values of a body that is stored as JSON. Each needs some hundred bytes meanwhile.
const MAX_JSON_VALUES: usize = 200_000;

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

/// A block as the node sent it, with the certificate that claims to be for it.
pub(super) struct Received {
    pub block: v1::Block,
    pub checkpoint: Option<v1::Checkpoint>,
}

/// A body as JSON. None if it is missing, malformed or too long. A value under a name is also there as `text`,
/// because older versions of SQLite cannot decode hex.
pub(crate) fn body_json(kind: EntryKind, body: &[u8]) -> Option<String> {
    let schema = (kinds::of(kind).filter(|_| !body.is_empty())?.body)();
    canonical::check_as(schema, body).ok()?;
    let value = cairn_json::write::limited(schema, body, MAX_JSON_VALUES);
    let mut value = value.ok()?;
    if kind == EntryKind::NamedValue {
        let put: v1::NamedValue = canonical::decode(body).ok()?;
        // Only a deletion may have a reason. So the JSON of a value is the same as in the rows of earlier releases.
        if !put.reason.is_empty() {
            return None;
        }
        value.as_object_mut()?.retain(|name, _| name != "reason");
        value["text"] = str::from_utf8(&put.value).ok().into();
    }
    Some(value.to_string())
}

/// The `NamedValue` of a deletion as JSON. Its value is null, so that no query takes it for an empty one.
pub(crate) fn deletion_json(bytes: &[u8]) -> Option<String> {
    let deletion: v1::NamedValue = canonical::decode(bytes)
        .ok()
        .filter(|_| !bytes.is_empty())?;
    let mut fields = cairn_json::write::typed(&deletion);
    fields["value"] = serde_json::Value::Null;
    fields["text"] = serde_json::Value::Null;
    Some(fields.to_string())
}

/// Verifies blocks, of which the first `replayed` are prepared for their replay. Returns those up to
/// the last certificate before a fault.
pub(super) fn verify(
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
            forged = forged_signature(block.cursor.header(), &block.entries).map(|why| (at, why));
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
    let invalid = |what: String| Fault::Node(Failure::invalid_proof(what));
    let height = cursor.header().height + 1;
    let entries = cursor.advance(&block).map_err(|error| match error {
        BlockError::Parent(_) => Fault::OtherParent,
        error => invalid(error.to_string()),
    })?;
    if cursor.header().height != height {
        return Err(invalid("the header has a different height".to_owned()));
    }
    if let Some(entry) = entries.iter().find(|entry| lacks_public_body(entry)) {
        let id = entry.id;
        return Err(invalid(format!("the public body of entry {id} is missing")));
    }
    // No root covers the signatures of a rejected entry, and the copy stores them.
    let is_padded = |entry: &&BlockEntry| entry.signed.signatures.len() > admission::MAX_SIGNATURES;
    if let Some(entry) = entries.iter().find(is_padded) {
        return Err(invalid(format!(
            "entry {} has too many signatures",
            entry.id
        )));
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
    let envelope = &entry.envelope;
    envelope.body_len > 0 && entry.signed.body.is_empty() && !has_restricted_body(envelope)
}

/// Describes the first entry that its author did not sign, or that has an invalid approval.
fn forged_signature(header: &v1::Header, entries: &[BlockEntry]) -> Option<String> {
    entries.iter().find_map(|entry| {
        let (id, signatures) = (entry.id, &entry.signed.signatures);
        let is_authors = |signature: &v1::Signature| {
            signature.purpose() == v1::SignaturePurpose::Author
                && signature.public_key == entry.envelope.author
        };
        match admission::verify_recorded_signatures(header, &entry.signed.envelope, signatures) {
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
