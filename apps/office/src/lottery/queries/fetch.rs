//! Fetches the public record of a lottery from a node.
//!
//! The record is not verified here: `record` verifies fetched records and files in the same way. The
//! record ends at the block of its state. Which entries must be there is checked in `history`.

use bytes::Bytes;
use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::index::{IndexSearch, RequiredAnswers};
use cairn_client::progress::Progress;
use cairn_client::session::{Session, ledger_client};
use cairn_client::streams::Blocks;
use cairn_client::{authors, entries, form, terms};
use cairn_ledger::apps::lottery::record::{self, kind_of};
use cairn_ledger::apps::lottery::{ATTEMPT_NAMESPACE, UNCERTIFIED_NAMESPACE, others};
use cairn_ledger::engine::index::lottery_record;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1;

use super::list;

/// Maximum number of proofs that a node returns at once.
const PROOFS: usize = 1_000;

/// Fetches the present record of a lottery. The progress counts blocks.
pub async fn fetch(
    session: &Session,
    id: &Hash,
    progress: &dyn Progress,
) -> Result<v1::LotteryFile, Failure> {
    let lottery = Proven::read(session, id).await?;
    let mut attempts = Vec::new();
    for key in record::attempt_keys(id, &lottery.state) {
        let (receipt, _) = session.map_receipt(ATTEMPT_NAMESPACE, &key).await?;
        attempts.push(receipt);
    }
    let entries = entries_of(session, &lottery, progress).await?;
    let signatures = entries.iter().flat_map(|(_, entry)| &entry.signatures);
    let signers = signatures.map(|signature| signature.public_key.clone());
    let mut keys: Vec<Bytes> = signers.chain(list::offices(&lottery)?).collect();
    let uncertified = match others::key(&lottery.state) {
        Some(key) => Some(session.map_receipt(UNCERTIFIED_NAMESPACE, key).await?.0),
        None => None,
    };
    let drawn = list::unproven_others(session, &lottery).await?;
    keys.extend(drawn.iter().map(|other| other.state.organiser.clone()));
    let mut authors = authors::receipts(session, keys).await?;
    // Older programs verify these proofs and ignore them. They would reject a new field.
    authors.extend(drawn.into_iter().map(|other| other.receipt));
    Ok(v1::LotteryFile {
        genesis: session.chain.bytes.clone(),
        attempts,
        pages: prove(session, entries).await?,
        authors,
        uncertified,
        lottery: Some(lottery.receipt),
    })
}

/// An accepted entry of the lottery, and its leaf index.
type Placed = (u64, v1::SignedEntry);

/// The lottery's entries up to its state. One index is enough, because the state says what must be there.
async fn entries_of(
    session: &Session,
    lottery: &Proven,
    progress: &dyn Progress,
) -> Result<Vec<Placed>, Failure> {
    let request = lottery_record(&lottery.id);
    let mut search = IndexSearch::new(session, &lottery.checkpoint, request, RequiredAnswers::One);
    let mut found = match search.entries(true, progress).await {
        Some(entries) => entries
            .into_iter()
            .map(|it| (it.leaf_index, it.entry.unwrap_or_default()))
            .collect(),
        None => scan(session, lottery, progress).await?,
    };
    found.retain(|(_, signed)| kind_of(signed, &lottery.id).is_some());
    found
        .iter()
        .try_for_each(|(leaf, signed)| check_not_withheld(*leaf, signed))?;
    Ok(found)
}

/// The lottery's entries in the blocks from the opening to the state.
async fn scan(
    session: &Session,
    lottery: &Proven,
    progress: &dyn Progress,
) -> Result<Vec<Placed>, Failure> {
    // The node's answer needs no proof: with a later block, rows would be missing, which is detected.
    let opening = entries::fetch(session, lottery.state.open_leaf_index).await?;
    let first_height = opening.height;
    let last_height = lottery.checkpoint.header().height;
    let blocks_in_all = last_height - first_height.min(last_height);
    let mut blocks = Blocks::new(session, first_height, last_height);
    let mut found = Vec::new();
    let mut done = 0;
    while let Some(answer) = blocks.next().await? {
        let block = answer.block.unwrap_or_default();
        let entries = block.proposal.unwrap_or_default().entries;
        for (signed, outcome) in entries.into_iter().zip(block.outcomes) {
            let accepted = outcome.rejected() == v1::RejectReason::Unspecified;
            if accepted && kind_of(&signed, &lottery.id).is_some() {
                found.push((outcome.leaf_index, signed));
            }
        }
        done += u64::from(!answer.more);
        progress.at(done, blocks_in_all);
    }
    Ok(found)
}

/// Nodes of earlier releases admitted restricted entries of a lottery. A node that withholds one is honest.
fn check_not_withheld(leaf: u64, signed: &v1::SignedEntry) -> Result<(), Failure> {
    let Some(kind) = record::withheld_kind(signed) else {
        return Ok(());
    };
    let failure = Failure::failed(format!(
        "the lottery cannot be checked from this listener: it needs the {} at leaf {leaf}, whose body is \
         withheld, because its author restricted it",
        form::kind_word(kind)
    ));
    Err(failure.because(Cause::Withheld).in_chinese(format!(
        "无法核对这次摇号：第 {leaf} 条记录（{}）的内容被提交单位设为不公开，服务器不提供。请审计人员通过服务器的审计端口导出。",
        terms::kind(kind).zh
    )))
}

/// Fetches the inclusion proofs of the entries.
async fn prove(session: &Session, entries: Vec<Placed>) -> Result<Vec<v1::LotteryPage>, Failure> {
    let mut pages = Vec::new();
    let mut entries = entries.into_iter().peekable();
    while entries.peek().is_some() {
        let page: Vec<Placed> = entries.by_ref().take(PROOFS).collect();
        pages.push(
            session
                .with_each_node(|| prove_page(session, &page))
                .await?,
        );
    }
    Ok(pages)
}

async fn prove_page(session: &Session, page: &[Placed]) -> Result<v1::LotteryPage, Failure> {
    let request = v1::BatchGetInclusionProofsRequest {
        leaf_indexes: page.iter().map(|(leaf, _)| *leaf).collect(),
    };
    let answer = session.retry("requesting inclusion proofs", async |channel| {
        let mut client = ledger_client(channel);
        client.batch_get_inclusion_proofs(request.clone()).await
    });
    let answer = answer.await?.into_inner();
    let checkpoint = answer.checkpoint.unwrap_or_default();
    // Also fetches the membership changes up to this checkpoint.
    let certified = session.certify(&checkpoint).await?;
    let mut epoch_changes = session.epoch_changes();
    epoch_changes.truncate(usize::try_from(certified.header().epoch).unwrap_or(usize::MAX));
    let (mut proofs, mut entries) = (answer.proofs.into_iter(), Vec::new());
    for (leaf, entry) in page {
        let inclusion = proofs.next().unwrap_or_default();
        let (envelope, signatures) = (&entry.envelope, &entry.signatures);
        verify::log_inclusion(&certified, envelope, signatures, &inclusion).map_err(|error| {
            let node = session.node();
            Failure::invalid_proof(format!("{node} did not prove leaf {leaf}: {error}"))
        })?;
        entries.push(v1::RecordedEntry {
            entry: Some(entry.clone()),
            inclusion: Some(inclusion),
        });
    }
    Ok(v1::LotteryPage {
        checkpoint: Some(checkpoint),
        epoch_changes,
        entries,
    })
}
