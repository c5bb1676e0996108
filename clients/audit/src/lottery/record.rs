//! The public record of a lottery: its states and all of its entries except redemptions, with their
//! proofs.
//!
//! Records from a node and from a file are verified by the same function. Each entry is checked as
//! a node checks it (encoding, signatures, body), and must be in the log at its leaf index, under a
//! certified root. Which entries must be there follows from the states, and is checked in `history`,
//! which also says what cannot be detected. Redemptions do not affect the draw and would show who
//! redeemed what, so they are not included.

use std::path::Path;

use bytes::Bytes;
use cairn_client::authors::AuthorNames;
use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_client::remedy::Remedy;
use cairn_client::session::{rejected, uncertified};
use cairn_ledger::apps::lottery::facts::LotteryFacts;
use cairn_ledger::apps::lottery::others::{self, OtherDraws};
use cairn_ledger::apps::lottery::record::kind_of;
use cairn_ledger::apps::lottery::recorded::{Act, Recorded};
use cairn_ledger::apps::lottery::{
    ATTEMPT_NAMESPACE, NAMESPACE, UNCERTIFIED_NAMESPACE, attempt_key,
};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::admission;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::edition::CONCURRENT_DRAWS;
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1;
use rayon::prelude::*;

use crate::lottery::state::{Proven, found_draws, name_in};

/// The first bytes of a record file.
pub const MAGIC: &[u8] = b"cairn-lottery-v1\n";

/// The record of a lottery, whose entries are verified.
#[derive(Debug)]
pub struct Record {
    /// The present state, or that of the last attempt.
    pub lottery: Proven,
    /// The states of voided attempts, oldest first.
    pub voided: Vec<v1::LotteryState>,
    /// The entries, in the order of the log.
    pub entries: Vec<Recorded>,
    /// The institutions and all signers.
    pub names: AuthorNames,
    /// The member sets up to the state.
    pub epochs: Epochs,
}

impl Record {
    /// Verifies a record from a node or a file.
    pub fn of(chain: &Chain, file: v1::LotteryFile) -> Result<Record, Failure> {
        let mut lottery = lottery_of(chain, file.lottery.unwrap_or_default())?;
        let voided = voided_of(chain, &lottery, &file.attempts)?;
        let names = AuthorNames::of(chain, &file.authors)?;
        let listed = listed_beside(chain, &lottery, file.uncertified.as_ref())?;
        let found = found_beside(chain, &lottery, &names, &file.authors)?;
        lottery.others = found_draws(&lottery.id, listed, &found);
        let followed = Epochs::follow(chain, &lottery.receipt.epoch_changes);
        let mut entries = Vec::new();
        let mut sources = Vec::new();
        for page in file.pages {
            if page.entries.is_empty() {
                return Err(Failure::invalid_proof(
                    "the record has a page without entries, so it was edited; export it again",
                ));
            }
            let checkpoint = page.checkpoint.unwrap_or_default();
            let epochs = Epochs::follow(chain, &page.epoch_changes);
            let epochs = epochs.map_err(|error| rejected(error.into()))?;
            let checkpoint = epochs.certify(&checkpoint).map_err(uncertified)?;
            sources.push((checkpoint, page.entries));
        }
        let size = lottery.checkpoint.header().tree_size;
        for (checkpoint, page) in &mut sources {
            let reader = Reader {
                chain,
                lottery_id: &lottery.id,
                checkpoint,
                names: &names,
            };
            entries.extend(reader.all(std::mem::take(page))?);
        }
        let ascending = entries.is_sorted_by(|a, b| a.leaf_index < b.leaf_index);
        let last = entries.last().map_or(0, |entry| entry.leaf_index);
        if !ascending || last >= size {
            return Err(Failure::invalid_proof(format!(
                "the record's entries are not in the order of the log, or are newer than its \
                 state, which covers {size} entries"
            )));
        }
        Ok(Record {
            lottery,
            voided,
            entries,
            names,
            epochs: followed.map_err(|error| rejected(error.into()))?,
        })
    }

    /// What people have to know about the lottery besides its result, and what the record does not show.
    pub fn facts(&self, chain: &Chain) -> LotteryFacts {
        self.facts_with(chain, self.lottery.others.clone())
    }

    /// The same facts, with what the caller has found out about the organiser's `others`.
    pub fn facts_with(&self, chain: &Chain, others: OtherDraws) -> LotteryFacts {
        let name_of = |key: &[u8]| name_in(&self.names, key);
        LotteryFacts::of_record(chain, &self.lottery.state, &self.entries, &name_of, others)
    }

    /// All chunks of the roster, in order.
    pub fn chunks(&self) -> impl Iterator<Item = &v1::RosterChunk> {
        self.entries.iter().filter_map(|entry| match &entry.act {
            Act::Chunk(chunk) => Some(chunk),
            _ => None,
        })
    }
}

/// Encodes a record as the content of a file.
pub fn encode(file: &v1::LotteryFile) -> Bytes {
    [MAGIC, &canonical::encode(file)].concat().into()
}

/// Reads a record file, which must belong to the pinned ledger.
pub fn read(pinned: &Hash, path: &Path) -> Result<(Chain, Record), Failure> {
    let name = path.display();
    let bytes = file::read(path, file::FileKind::Record)?;
    let (chain, file) =
        decode(pinned, &bytes).map_err(|failure| failure.during(&name.to_string()))?;
    let record = Record::of(&chain, file).map_err(|failure| failure.during(&name.to_string()))?;
    Ok((chain, record))
}

fn decode(pinned: &Hash, bytes: &[u8]) -> Result<(Chain, v1::LotteryFile), Failure> {
    let message = bytes.strip_prefix(MAGIC).ok_or_else(|| {
        Failure::failed(
            "this is not a record of a lottery: it does not begin with the line cairn-lottery-v1",
        )
        .with_remedy(Remedy::ExportLottery)
    })?;
    let file: v1::LotteryFile = canonical::decode_file(message).map_err(|error| {
        Failure::invalid_proof(format!("the record is incomplete or was edited: {error}"))
    })?;
    let chain = Chain::from_bytes(&file.genesis)
        .map_err(|error| Failure::invalid_proof(format!("the record's genesis: {error}")))?;
    if chain.id == *pinned {
        return Ok((chain, file));
    }
    let id = chain.id;
    Err(Failure::invalid_proof(format!(
        "the record is for the ledger {id}, but you pinned {pinned}"
    )))
}

fn lottery_of(chain: &Chain, receipt: v1::MapReceipt) -> Result<Proven, Failure> {
    let value = verify::map_receipt(chain, &receipt).map_err(rejected)?;
    match Hash::from_slice(&value.key) {
        Some(id) if value.namespace == NAMESPACE => Proven::of(chain, id, receipt, value),
        _ => Err(Failure::invalid_proof(
            "the record does not prove a lottery's state",
        )),
    }
}

/// The organiser's other draws, from the ledger's list of them, which the record must prove. None for a
/// lottery that is older than such lists.
fn listed_beside(
    chain: &Chain,
    lottery: &Proven,
    receipt: Option<&v1::MapReceipt>,
) -> Result<Option<OtherDraws>, Failure> {
    let Some(key) = others::key(&lottery.state) else {
        let message = "the record has a list of other draws, which a lottery of that edition does not have, so it \
            was edited; export it again";
        return receipt.map_or(Ok(None), |_| {
            Err(Failure::invalid_proof(message.to_owned()))
        });
    };
    let value = receipt.map(|receipt| verify::map_receipt(chain, receipt));
    let value = value.transpose().map_err(rejected)?.filter(|value| {
        let is_recent = value.checkpoint.header().height >= lottery.checkpoint.header().height;
        is_recent && value.namespace == UNCERTIFIED_NAMESPACE && value.key == key
    });
    let value = value.ok_or_else(|| {
        Failure::invalid_proof(
            "the record is incomplete: it does not prove which other lotteries the organiser has \
             drawn; export it again",
        )
    })?;
    let value = value.value.as_deref();
    Ok(Some(OtherDraws::from_map(
        &lottery.id,
        &lottery.state,
        value,
    )))
}

/// The organiser's other lotteries that follow the authors in the record of a lottery from before edition 7.
fn found_beside(
    chain: &Chain,
    lottery: &Proven,
    names: &AuthorNames,
    receipts: &[v1::MapReceipt],
) -> Result<Vec<Proven>, Failure> {
    let states = receipts
        .iter()
        .filter(|receipt| receipt.namespace == NAMESPACE);
    let states = states.map(|receipt| lottery_of(chain, receipt.clone()));
    let mut found = states.collect::<Result<Vec<Proven>, Failure>>()?;
    let organiser = names.get(&lottery.state.organiser);
    let is_counted = CONCURRENT_DRAWS.applies_to(&lottery.state);
    found.retain(|other| {
        let state = &other.state;
        // A record does not have the times of the openings and voids.
        let is_other = others::is_uncertified_draw(state)
            || others::ran_beside((&lottery.state, 0), (state, 0));
        ((!is_counted && is_other) || others::omits_exposed(&lottery.state, state, u64::MAX))
            && other.id != lottery.id
            && names.get(&state.organiser) == organiser
    });
    Ok(found)
}

/// The states of the attempts that the lottery's state lists as voided.
fn voided_of(
    chain: &Chain,
    lottery: &Proven,
    receipts: &[v1::MapReceipt],
) -> Result<Vec<v1::LotteryState>, Failure> {
    let voids = &lottery.state.voids;
    if receipts.len() != voids.len() {
        let (have, all) = (receipts.len(), voids.len());
        return Err(Failure::invalid_proof(format!(
            "the record contains {have} of the {all} voided attempts"
        )));
    }
    let mut states = Vec::new();
    for (void, receipt) in voids.iter().zip(receipts) {
        let value = verify::map_receipt(chain, receipt).map_err(rejected)?;
        let key = attempt_key(&lottery.id, void.attempt);
        let unproven = || {
            let attempt = void.attempt;
            Failure::invalid_proof(format!("the state of attempt {attempt} is not proven"))
        };
        let ours = value.namespace == ATTEMPT_NAMESPACE && value.key == key;
        let bytes = value.value.filter(|_| ours).ok_or_else(unproven)?;
        let state: v1::LotteryState = canonical::decode(&bytes).map_err(|_| unproven())?;
        states.push(state);
    }
    Ok(states)
}

/// Verifies the entries of one page.
struct Reader<'a> {
    chain: &'a Chain,
    lottery_id: &'a Hash,
    checkpoint: &'a CertifiedCheckpoint,
    names: &'a AuthorNames,
}

impl Reader<'_> {
    /// Verifies all entries of a page, on all cores.
    fn all(&self, entries: Vec<v1::RecordedEntry>) -> Result<Vec<Recorded>, Failure> {
        let read: Vec<_> = entries.par_iter().map(|entry| self.one(entry)).collect();
        // Collected in two steps, so that the error is always that of the first invalid entry.
        read.into_iter().collect()
    }

    fn one(&self, entry: &v1::RecordedEntry) -> Result<Recorded, Failure> {
        let inclusion = entry.inclusion.clone().unwrap_or_default();
        let leaf = inclusion.leaf_index;
        let signed = entry.entry.clone().unwrap_or_default();
        kind_of(&signed, self.lottery_id).ok_or_else(|| {
            let id = self.lottery_id;
            Failure::invalid_proof(format!(
                "the entry at leaf {leaf} does not belong to lottery {id}"
            ))
        })?;
        let edition = self.checkpoint.header().rules_version;
        let admitted = admission::admit_in(edition, self.chain, signed).map_err(|error| {
            Failure::invalid_proof(format!("the entry at leaf {leaf}: {error}"))
        })?;
        self.in_log(&admitted.signed, &inclusion)?;
        let id_of = |key: &[u8]| self.names.id_of(key);
        let recorded = Recorded::of(leaf, &admitted, id_of).map_err(|error| {
            Failure::invalid_proof(format!("the body of the entry at leaf {leaf}: {error}"))
        })?;
        recorded.ok_or_else(|| {
            Failure::invalid_proof(format!(
                "the entry at leaf {leaf} does not belong in a lottery's record"
            ))
        })
    }

    fn in_log(
        &self,
        signed: &v1::SignedEntry,
        inclusion: &v1::InclusionProof,
    ) -> Result<(), Failure> {
        let leaf = inclusion.leaf_index;
        let (envelope, signatures) = (&signed.envelope, &signed.signatures);
        let proven = verify::log_inclusion(self.checkpoint, envelope, signatures, inclusion);
        proven.map_err(|why| {
            Failure::invalid_proof(format!(
                "the entry at leaf {leaf} is not proven to be in the log: {why}"
            ))
        })
    }
}
