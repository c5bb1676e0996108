//! The public record of a lottery, in parts.
//!
//! Each part has the next entries of the lottery, and the proofs of their signers. The last part also has the states.
//! That part includes every entry up to its own checkpoint, so the parts form a complete record even if the lottery
//! goes on between the requests.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_ledger::apps::lottery::{
    ATTEMPT_NAMESPACE, NAMESPACE, UNCERTIFIED_NAMESPACE, others, prove, record,
};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::map;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::engine::index::{PAGE, lottery_record};
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers;
use cairn_proto::v1;
use prost::Message as _;
use tonic::Code;

use crate::errors::{Failure, ReadError, index_not_ready, reason};
use crate::index::MemberIndex;
use crate::lottery::unknown;
use crate::request::{ByteBudget, MAX_LIST_BYTES, hash};
use crate::view::{CertifiedView, proven};

/// The space in a part that a node sends.
pub const PART_BYTES: usize = 1 << 20;
/// The space for the states of other lotteries. The usual state has about a kilobyte.
const OTHERS_BYTES: usize = 256 << 10;
/// The inclusion proof of an entry in a log of a billion leaves.
const INCLUSION_BYTES: usize = 1_100;
/// The record of a lottery from before edition 7 is compared with the ledger's first lotteries, up to this many.
const MAX_COMPARED: usize = 10_000;

/// The part of a lottery's record that begins at the request's leaf. An entry of more than `part_bytes` has a part of
/// its own.
pub fn get_lottery_record(
    view: &dyn CertifiedView,
    index: &impl MemberIndex,
    chain: &Chain,
    request: &v1::GetLotteryRecordRequest,
    part_bytes: usize,
) -> Result<v1::GetLotteryRecordResponse, ReadError> {
    let id = hash("lottery_id", &request.lottery_id)?;
    view.check_size(request.start_leaf)?;
    let lottery = prove::lottery(view.state(), &id)?.ok_or_else(|| unknown(&id))?;
    let size = view.header().tree_size;
    let leaves = index.search(size, |index, _, _| {
        index.find(&lottery_record(&id), request.start_leaf..size)
    });
    let leaves = leaves.ok_or_else(index_not_ready)?;

    let mut part = Part::new(view, chain, part_bytes);
    let mut next_leaf = leaves.get(PAGE - 1).map_or(0, |last| last + 1);
    for leaf in &leaves {
        if !part.add_entry(&id, *leaf)? {
            next_leaf = *leaf;
            break;
        }
    }
    if next_leaf == 0 && !part.add_states(&id, &lottery)? {
        next_leaf = size;
    }
    Ok(v1::GetLotteryRecordResponse {
        record: Some(part.finish()?),
        next_leaf,
    })
}

/// Calls `change` with the changes of members in each proof of a record, and with the proof's checkpoint.
pub fn for_each_proof(
    record: &mut v1::LotteryFile,
    mut change: impl FnMut(&mut Vec<v1::EpochChange>, Option<&v1::Checkpoint>),
) {
    let receipts = record.lottery.iter_mut();
    let receipts = receipts.chain(&mut record.attempts);
    let receipts = receipts.chain(&mut record.authors);
    for receipt in receipts.chain(&mut record.uncertified) {
        change(&mut receipt.epoch_changes, receipt.checkpoint.as_ref());
    }
    for page in &mut record.pages {
        change(&mut page.epoch_changes, page.checkpoint.as_ref());
    }
}

/// A part that is being filled. The first item always fits, so each part makes progress.
struct Part<'a> {
    view: &'a dyn CertifiedView,
    chain: &'a Chain,
    budget: ByteBudget,
    file: v1::LotteryFile,
    entries: Vec<(u64, v1::SignedEntry)>,
    /// The keys and ids that the genesis or this part proves.
    known: BTreeSet<Bytes>,
}

impl<'a> Part<'a> {
    fn new(view: &'a dyn CertifiedView, chain: &'a Chain, bytes: usize) -> Part<'a> {
        let authors = chain.genesis.authors.iter();
        Part {
            view,
            chain,
            budget: ByteBudget::new(bytes),
            file: v1::LotteryFile::default(),
            entries: Vec::new(),
            known: authors.map(|author| author.public_key.clone()).collect(),
        }
    }

    /// Adds the entry at `leaf`, if the entry belongs to the record. Returns false if the part is full.
    fn add_entry(&mut self, id: &Hash, leaf: u64) -> Result<bool, ReadError> {
        let signed = entry(self.view, leaf, Bodies::Public)?
            .entry
            .unwrap_or_default();
        if record::kind_of(&signed, id).is_none() {
            return Ok(true);
        }
        if record::withheld_kind(&signed).is_some() {
            let message = format!(
                "the record needs the entry at leaf {leaf}, whose author has restricted its body; an auditor can \
                 run `cairn lottery export` on the auditors' listener"
            );
            let failure = Failure::new(Code::FailedPrecondition, reason::BODY_WITHHELD, message);
            return Err(failure.into());
        }
        let signatures = signed.signatures.iter();
        let authors =
            self.prove_authors(signatures.map(|signature| signature.public_key.clone()))?;
        let author_bytes: usize = authors.iter().map(v1::MapReceipt::encoded_len).sum();
        let bytes = signed.encoded_len() + INCLUSION_BYTES + author_bytes;
        let fits = self.budget.try_take(bytes);
        if fits {
            self.entries.push((leaf, signed));
            self.file.authors.extend(authors);
        }
        Ok(fits)
    }

    /// Adds everything that only the last part has. Returns false if the part is full.
    fn add_states(&mut self, id: &Hash, lottery: &v1::LotteryState) -> Result<bool, ReadError> {
        let view = self.view;
        let found = omitted_others(view, id, lottery)?;
        let offices = lottery.rules.iter();
        let offices = offices.flat_map(|rules| record::offices(lottery, rules));
        let organisers = found.iter().map(|(organiser, _)| organiser.clone());
        let mut authors = self.prove_authors(offices.chain(organisers))?;
        authors.extend(found.into_iter().map(|(_, receipt)| receipt));
        let attempts = record::attempt_keys(id, lottery).into_iter();
        let attempts = attempts.map(|key| view.map_receipt(ATTEMPT_NAMESPACE, &key));
        let uncertified = others::key(lottery)
            .map(|key| view.map_receipt(UNCERTIFIED_NAMESPACE, &Bytes::copy_from_slice(key)));
        let mut states = v1::LotteryFile {
            genesis: self.chain.bytes.clone(),
            lottery: Some(view.map_receipt(NAMESPACE, &id.to_bytes())?),
            attempts: attempts.collect::<Result<_, _>>()?,
            pages: Vec::new(),
            authors,
            uncertified: uncertified.transpose()?,
        };
        let fits = self.budget.try_take(states.encoded_len());
        if fits {
            states.authors.splice(..0, self.file.authors.drain(..));
            self.file = states;
        }
        Ok(fits)
    }

    /// The proofs of the authors that have these keys, unless the authors are known already.
    fn prove_authors(
        &mut self,
        keys: impl Iterator<Item = Bytes>,
    ) -> Result<Vec<v1::MapReceipt>, ReadError> {
        let mut receipts = Vec::new();
        for key in keys {
            if !self.known.insert(key.clone()) {
                continue;
            }
            let receipt = self.view.map_receipt(signers::KEY_NAMESPACE, &key)?;
            let Some(v1::AuthorKey { author, .. }) = proven(&receipt)? else {
                continue;
            };
            receipts.push(receipt);
            if author == key || self.known.insert(author.clone()) {
                receipts.push(self.view.map_receipt(signers::NAMESPACE, &author)?);
            }
        }
        Ok(receipts)
    }

    fn finish(mut self) -> Result<v1::LotteryFile, ReadError> {
        let header = self.view.header();
        if !self.entries.is_empty() {
            let leaves = Vec::from_iter(self.entries.iter().map(|(leaf, _)| *leaf));
            let proofs = self.view.prove_entries(&leaves, header.tree_size);
            let proofs = proofs.map_err(ReadError::unreadable)?;
            let recorded = |((_, entry), inclusion)| v1::RecordedEntry {
                entry: Some(entry),
                inclusion: Some(inclusion),
            };
            self.file.pages.push(v1::LotteryPage {
                checkpoint: Some(self.view.checkpoint()),
                epoch_changes: self.view.epoch_changes(header.epoch)?,
                entries: self.entries.into_iter().zip(proofs).map(recorded).collect(),
            });
        }
        // Each proof repeats the changes of members. Clients can request them if there are too many.
        if self.file.encoded_len() > MAX_LIST_BYTES {
            for_each_proof(&mut self.file, |changes, _| changes.clear());
        }
        Ok(self.file)
    }
}

/// The organiser's other lotteries that the proofs of an earlier edition leave out, as many as fit. Each
/// comes with the id under which the organiser has opened it.
fn omitted_others(
    view: &dyn CertifiedView,
    id: &Hash,
    lottery: &v1::LotteryState,
) -> Result<Vec<(Bytes, v1::MapReceipt)>, ReadError> {
    let mut found = Vec::new();
    if !others::may_omit_beside(lottery) && !others::may_omit_exposed(lottery) {
        return Ok(found);
    }
    let state = view.state();
    let time_of = |leaf| entry(view, leaf, Bodies::None).map(|entry| entry.timestamp_ms);
    // An institution can have several ids.
    let name_of = |id: &[u8]| {
        let author = map::message::<v1::Author>(state, signers::NAMESPACE, id);
        author.map(|author| author.map(|author| author.name))
    };
    let own = (lottery, time_of(lottery.open_leaf_index)?);
    let organiser = name_of(&lottery.organiser)?;
    let mut budget = ByteBudget::new(OTHERS_BYTES);
    for (opened, other_id) in prove::lotteries(state, 0, MAX_COMPARED)? {
        let other = prove::lottery(state, &other_id)?.unwrap_or_default();
        if other_id == *id || name_of(&other.organiser)? != organiser {
            continue;
        }
        let last_void = other.voids.last();
        let voided_ms = last_void.map_or(Ok(0), |void| time_of(void.leaf_index))?;
        if others::omits_beside(own, (&other, time_of(opened)?))
            || others::omits_exposed(lottery, &other, voided_ms)
        {
            let receipt = view.map_receipt(NAMESPACE, &other_id.to_bytes())?;
            if !budget.try_take(receipt.encoded_len()) {
                break;
            }
            found.push((other.organiser, receipt));
        }
    }
    Ok(found)
}

fn entry(view: &dyn CertifiedView, leaf: u64, bodies: Bodies) -> Result<v1::Entry, ReadError> {
    let entry = records::read_entry(view.state(), leaf, bodies)?;
    entry.ok_or_else(|| ReadError::unreadable(format!("leaf {leaf} is missing from the state")))
}
