//! Transactions, and what nodes send about registers: proofs of names, batches of values, and lists of names.
//!
//! The valid data come from a small ledger in memory. Whatever is accepted must say what that ledger has.

use std::collections::BTreeMap;
use std::rc::Rc;

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use cairn_ledger::apps::kv::decide::Write;
use cairn_ledger::apps::kv::prove::Source;
use cairn_ledger::apps::kv::{self, Put, latest_key};
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::data::admission::{self, Admitted};
use cairn_ledger::data::checkpoint::{self, CertifiedCheckpoint};
use cairn_ledger::data::map::{self, MapCache};
use cairn_ledger::data::records::Bodies;
use cairn_ledger::data::records::erased::ValueId;
use cairn_ledger::data::state::MemoryState;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply::{self, Place, Proposal, RuleCaches};
use cairn_ledger::engine::index::{Index, names};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{self, Content, DeletionReason, Version};
use cairn_proto::v1::{self, EntryKind};
use cairn_sim::fixture::{EPOCH_MS, GRANTERS, Ledger};
use cairn_sim::registers::{
    APPROVED_AUTHOR, PLAIN_AUTHOR, RegisterWrite, author_id, name_hash, signers_for,
};
use prost::Message as _;

use super::{Target, fn_target, require};

const MEMBERS: [u64; 3] = [1, 2, 3];
/// The names that are read. "3" and "6" are deleted, and the last name was never written.
const NAMES: [(u64, &str); 7] = [
    (PLAIN_AUTHOR, "0"),
    (PLAIN_AUTHOR, "1"),
    (PLAIN_AUTHOR, "2"),
    (PLAIN_AUTHOR, "3"),
    (PLAIN_AUTHOR, "6"),
    (APPROVED_AUTHOR, "0"),
    (APPROVED_AUTHOR, "2"),
];

/// The valid data.
struct Registers {
    ledger: Ledger,
    entries: Vec<Admitted>,
    state: MemoryState,
    checkpoint: CertifiedCheckpoint,
    /// All versions of each name, as an auditor sees them.
    histories: BTreeMap<Hash, Vec<Version>>,
}

/// All targets of registers.
pub fn all() -> anyhow::Result<Vec<Box<dyn Target>>> {
    let registers = Rc::new(Registers::new()?);
    Ok(vec![
        transactions(registers.clone()),
        kv_proofs(registers.clone())?,
        kv_values(registers.clone())?,
        kv_names(registers)?,
    ])
}

/// A history with both kinds of entry, a transaction of two segments, an approval, an erased value, a public and a
/// restricted deletion, and conditions.
fn entries(ledger: &Ledger) -> Vec<Admitted> {
    let write = |kind, author, count: u64, rewritten: u64| {
        let put = |number: u64| Put {
            name: number.to_string(),
            value: format!("value {number} of {count}").into(),
            is_public: number == 1 || number > 3,
            if_version: Some((number < rewritten).into()),
        };
        let writes = (0..count).map(put).map(Write::from).collect();
        let write = RegisterWrite {
            kind,
            author,
            writes,
        };
        ledger.sign_write(&write, &signers_for(author), count)
    };
    let large = write(EntryKind::Transaction, PLAIN_AUTHOR, 18, 1);
    let erased = name_hash(PLAIN_AUTHOR, "2");
    let positions = (0..18).filter(|number| name_hash(PLAIN_AUTHOR, &number.to_string()) < erased);
    let erased = ValueId {
        entry_id: large.id,
        position: positions.count() as u16,
    };
    let erasure = canonical::encode(&v1::BodyErasure {
        values: erased.to_bytes().to_vec().into(),
        legal_basis: "a law".to_owned(),
        ..Default::default()
    });
    let deletion = |name: &str, is_public| {
        let mut deletion = Write::deletion(name.to_owned(), format!("reason {name}"), Some(1));
        deletion.put.is_public = is_public;
        deletion
    };
    let deletions = RegisterWrite {
        kind: EntryKind::Transaction,
        author: PLAIN_AUTHOR,
        writes: vec![
            deletion("3", false),
            deletion("6", true),
            Write::condition("0".to_owned(), 2),
            Write::condition("unwritten".to_owned(), 0),
        ],
    };
    vec![
        ledger.register_approved_author(&MEMBERS, 0),
        write(EntryKind::NamedValue, PLAIN_AUTHOR, 1, 0),
        large,
        ledger.sign_write(&deletions, &[PLAIN_AUTHOR], 0),
        write(EntryKind::Transaction, APPROVED_AUTHOR, 2, 0),
        ledger.signed_by_members(EntryKind::BodyErasure, erasure, &GRANTERS, 0),
    ]
}

impl Registers {
    fn new() -> anyhow::Result<Registers> {
        let ledger = Ledger::new(3, None).with_erasures(NEWEST_RULES);
        let chain = &ledger.chain;
        let entries = entries(&ledger);
        let mut state = MemoryState::default();
        state.commit(apply::genesis_block(chain)?.writes);
        let map_cache = MapCache::new(1 << 20);
        let caches = RuleCaches::new(&[0; 32]);
        let mut header = Bytes::new();
        for entry in &entries {
            let proposal = v1::Proposal {
                timestamp_ms: EPOCH_MS,
                checkpoint: true,
                entries: vec![entry.signed.clone()],
                ..Default::default()
            };
            let proposal = Proposal::of(chain, proposal).trusted_in(chain.genesis.rules_version);
            let caches = caches.with_map(&map_cache);
            let block = apply::apply(chain, &state, caches, &proposal, Place::default())?;
            let is_accepted = matches!(&block.outcomes[..], [outcome] if outcome.rejected == 0);
            ensure!(is_accepted, "{:?} is not accepted", entry.envelope.kind());
            state.commit(block.writes);
            header = block.header_bytes;
        }
        let hash = checkpoint::header_hash(&header);
        let cosign = |id| checkpoint::cosign(&ledger.cosign_key(id), &chain.id, &hash, EPOCH_MS);
        let mut cosignatures = MEMBERS.map(cosign).to_vec();
        cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        let certificate = v1::Checkpoint {
            header,
            cosignatures,
        };
        let mut registers = Registers {
            checkpoint: checkpoint::certify(&chain.id, &chain.members, &certificate)?,
            ledger,
            entries,
            state,
            histories: BTreeMap::new(),
        };
        for (author, name) in NAMES {
            let proof = registers.proof(author, name, Bodies::All)?;
            let versions = verify::kv(&registers.ledger.chain, &proof)?.versions;
            registers
                .histories
                .insert(name_hash(author, name), versions);
        }
        Ok(registers)
    }

    fn with_source<T>(&self, bodies: Bodies, read: impl FnOnce(Source<'_>) -> T) -> T {
        read(Source {
            state: &self.state,
            prove: &|key| map::prove(&self.state, self.checkpoint.map_root(), key),
            checkpoint: self.checkpoint.to_proto(),
            epoch_changes: Vec::new(),
            bodies,
        })
    }

    fn proof(&self, author: u64, name: &str, bodies: Bodies) -> anyhow::Result<v1::KvProof> {
        let author = author_id(author).to_bytes();
        Ok(self.with_source(bodies, |source| source.proof(author, name.to_owned(), 10))?)
    }

    /// Fails unless `seen` are the newest versions of a name. A node may withhold a restricted value or
    /// reason, but never the fact of a deletion.
    fn check(&self, name_hash: &Hash, seen: &[Version]) -> Result<(), String> {
        let latest = map::get(&self.state, &latest_key(name_hash)).map_err(|e| e.to_string())?;
        require(
            latest.is_none() == seen.is_empty(),
            "a forged absence or name",
        )?;
        let history = self.histories.get(name_hash).map_or(&[][..], Vec::as_slice);
        require(seen.len() <= history.len(), "a forged version")?;
        for (seen, known) in seen.iter().rev().zip(history.iter().rev()) {
            let mut known = known.clone();
            if seen.content.is_withheld() && !known.is_public && known.content.erased_by().is_none()
            {
                known.content = if known.content.is_deleted() {
                    Content::Deleted(DeletionReason::Withheld)
                } else {
                    Content::Withheld
                };
                known.name.clear();
            }
            require(*seen == known, "a forged version")?;
        }
        Ok(())
    }
}

/// As `SubmitEntry` takes them.
fn transactions(registers: Rc<Registers>) -> Box<dyn Target> {
    let entries = registers.entries.iter();
    let seeds = entries
        .filter(|entry| entry.envelope.kind() == EntryKind::Transaction)
        .map(|entry| entry.signed.encode_to_vec());
    fn_target("transactions", seeds.collect(), move |input| {
        let entry = admission::decode(&Bytes::copy_from_slice(input));
        let entry = match entry.and_then(|entry| admission::admit(&registers.ledger.chain, entry)) {
            Ok(admitted) => admitted.signed,
            Err(error) => return Ok(error.to_string()),
        };
        // An approval can be removed. The rule notices that.
        let is_known = registers.entries.iter().any(|Admitted { signed, .. }| {
            signed.envelope == entry.envelope
                && signed.body == entry.body
                && signed.values == entry.values
        });
        require(
            is_known,
            "a write or a value that nobody signed is admitted",
        )?;
        Ok("admitted".to_owned())
    })
}

fn kv_proofs(registers: Rc<Registers>) -> anyhow::Result<Box<dyn Target>> {
    let mut seeds = Vec::new();
    for (author, name) in NAMES {
        for bodies in [Bodies::All, Bodies::Public] {
            seeds.push(registers.proof(author, name, bodies)?.encode_to_vec());
        }
    }
    Ok(fn_target("kv_proofs", seeds, move |input| {
        let proof = match v1::KvProof::decode(input) {
            Ok(proof) => proof,
            Err(error) => return Ok(error.to_string()),
        };
        let seen = match verify::kv(&registers.ledger.chain, &proof) {
            Ok(seen) => seen,
            Err(error) => return Ok(error.to_string()),
        };
        let needs_approval = seen.author == author_id(APPROVED_AUTHOR).0[..];
        require(
            seen.approver.is_some() == needs_approval,
            "a forged approver",
        )?;
        let name_hash = kv::name_hash(&seen.author, &seen.name);
        registers.check(&name_hash, &seen.versions)?;
        Ok(format!("proven {}", seen.versions.is_empty()))
    }))
}

/// Responses of `BatchGetValues`.
fn kv_values(registers: Rc<Registers>) -> anyhow::Result<Box<dyn Target>> {
    let names = NAMES.map(|(author, name)| name_hash(author, name));
    let mut seeds = Vec::new();
    for bodies in [Bodies::All, Bodies::Public] {
        let response = registers.with_source(bodies, |source| {
            let proofs = names.iter().map(|name| (source.prove)(&latest_key(name)));
            let proofs = proofs.collect::<Result<_, _>>()?;
            source.values(&names, proofs, None)
        });
        seeds.push(response?.encode_to_vec());
    }
    Ok(fn_target("kv_values", seeds, move |input| {
        let response = match v1::BatchGetValuesResponse::decode(input) {
            Ok(response) => response,
            Err(error) => return Ok(error.to_string()),
        };
        let chain = &registers.ledger.chain;
        let seen =
            match verify::latest_values(chain, &registers.checkpoint, &names, None, &response) {
                Ok(seen) => seen,
                Err(error) => return Ok(error.to_string()),
            };
        for (name_hash, mut latest) in names.iter().zip(seen) {
            // The response has no author's record, so the caller checks that an approval is there.
            if let Some((latest, known)) =
                latest.as_mut().zip(registers.histories[name_hash].last())
            {
                latest.approved_by = latest.approved_by.take().or(known.approved_by.clone());
            }
            registers.check(name_hash, latest.as_slice())?;
        }
        Ok("proven".to_owned())
    }))
}

/// Responses of `ListNames`.
fn kv_names(registers: Rc<Registers>) -> anyhow::Result<Box<dyn Target>> {
    let request = v1::ListNamesRequest {
        author: author_id(PLAIN_AUTHOR).to_bytes(),
        start_leaf: 0,
        tree_size: registers.checkpoint.header().tree_size,
    };
    let index = Index {
        records: &MemoryState::default(),
        indexed: 0,
        state: &registers.state,
    };
    let chain = registers.ledger.chain.clone();
    let key = registers.ledger.cosign_key(1);
    let signed = index.list_names(&request, request.tree_size, &chain.id, &key)?;
    let log_root = *registers.checkpoint.log_root();
    names::verify(&chain.members, &chain.id, &log_root, &request, &signed)
        .context("the valid list of names is rejected")?;
    let seeds = vec![signed.encode_to_vec()];
    Ok(fn_target("kv_names", seeds, move |input| {
        let response = match v1::ListNamesResponse::decode(input) {
            Ok(response) => response,
            Err(error) => return Ok(error.to_string()),
        };
        let member = names::verify(&chain.members, &chain.id, &log_root, &request, &response);
        require(
            member.is_none() || response == signed,
            "a list that no member signed is accepted",
        )?;
        Ok(format!("accepted {}", member.is_some()))
    }))
}
