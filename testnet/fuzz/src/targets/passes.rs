//! Passes, trust files and changes of members as read by gates.
//!
//! The valid data are those of a small city whose keys the fuzzer does not have. A gate must accept
//! only its passes, its trust file and its change.

use std::collections::BTreeMap;

use anyhow::Context as _;
use bytes::Bytes;
use cairn_ledger::apps::health_codes::code;
use cairn_ledger::chain::{self, Chain};
use cairn_ledger::data::checkpoint::{cosign, header_hash};
use cairn_ledger::data::map::{self, MapCache};
use cairn_ledger::data::state::MemoryState;
use cairn_ledger::encoding::{base45, canonical};
use cairn_ledger::hash::{self, Domain, Hash};
use cairn_ledger::verify::health_codes::pass::gate::{Gate, GatePolicy, Scan, Verdict};
use cairn_ledger::verify::health_codes::pass::{PREFIX, Pass};
use cairn_ledger::verify::health_codes::trust::Trust;
use cairn_proto::v1;
use ed25519_dalek::SigningKey;

use super::{Target, fn_target, require};

const NOW: u64 = 1_795_341_600_000;
const CODES: u8 = 40;
/// Bytes of the hash at the end of a pass, which says nothing about who made it.
const SEAL: usize = 4;

struct City {
    trust: Trust,
    passes: Vec<Pass>,
    states: BTreeMap<Hash, v1::CodeState>,
}

fn key(number: u8) -> SigningKey {
    SigningKey::from_bytes(hash::plain(&[number]).as_bytes())
}

fn chain() -> anyhow::Result<Chain> {
    let member = |number: u8| v1::Member {
        raft_id: number.into(),
        institution: format!("institution {number}"),
        role: v1::Role::Government.into(),
        cosign_key: Bytes::copy_from_slice(key(number).verifying_key().as_bytes()),
        peer_id: vec![number].into(),
        ..v1::Member::default()
    };
    let genesis = v1::Genesis {
        name: "fuzz".to_owned(),
        created_at_ms: 1,
        rules_version: 1,
        members: Some(v1::MemberSet {
            members: (1..=3).map(member).collect(),
            policy: Some(v1::QuorumPolicy {
                threshold: 3,
                min_roles: 1,
                detect_only: false,
            }),
            ..v1::MemberSet::default()
        }),
        limits: Some(v1::Limits {
            max_entry_bytes: 1 << 20,
            max_block_entries: 1,
            max_block_bytes: 4 << 20,
            max_entry_lifetime_ms: 1,
            checkpoint_every_blocks: 1,
            checkpoint_every_ms: 1,
        }),
        ..v1::Genesis::default()
    };
    Ok(Chain::from_bytes(&canonical::encode(&genesis))?)
}

/// A block after which `next` are the members.
fn checkpoint(chain: &Chain, map_root: &Hash, next: &v1::MemberSet) -> v1::Checkpoint {
    let members_hash = chain::members_hash(&chain.members).to_bytes();
    let other = hash::plain(b"another root").to_bytes();
    let header = canonical::encode(&v1::Header {
        chain_id: chain.id.to_bytes(),
        height: 9 + next.epoch,
        parent_hash: other.clone(),
        timestamp_ms: NOW,
        term: 1,
        raft_index: 9,
        rules_version: 1,
        tree_size: 9,
        log_root: other.clone(),
        map_root: map_root.to_bytes(),
        outcomes_root: other,
        members_hash,
        next_members_hash: chain::members_hash(next).to_bytes(),
        checkpoint: true,
        ..v1::Header::default()
    });
    let hash = header_hash(&header);
    let mut cosignatures: Vec<_> = (1..=3)
        .map(|number| cosign(&key(number), &chain.id, &hash, NOW))
        .collect();
    cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    v1::Checkpoint {
        header,
        cosignatures,
    }
}

impl City {
    fn new() -> anyhow::Result<City> {
        let chain = chain()?;
        let state = |number: u8| v1::CodeState {
            status: v1::CodeStatus::Green.into(),
            sequence: number.into(),
            valid_from_ms: 1,
            valid_until_ms: NOW + 1,
            region: "fuzz".to_owned(),
            holder: code::holder_commitment(&[7; 32], &number.to_string()).to_bytes(),
            ..v1::CodeState::default()
        };
        let states = (1..=CODES).map(|number| (hash::plain(&[number]), state(number)));
        let states: BTreeMap<Hash, v1::CodeState> = states.collect();
        let map_key = |code: &Hash| map::map_key(code::NAMESPACE, code.as_bytes());
        let pairs = states.iter();
        let pairs = pairs.map(|(code, state)| (map_key(code), canonical::encode(state)));
        let mut state = MemoryState::default();
        let (root, writes) = map::update(&state, &MapCache::new(0), &Hash::ZERO, pairs.collect())?;
        state.commit(writes);
        let checkpoint = checkpoint(&chain, &root, &chain.members);
        let pass = |code: &Hash| {
            let receipt = v1::MapReceipt {
                namespace: code::NAMESPACE.to_owned(),
                key: code.to_bytes(),
                proof: Some(map::prove(&state, &root, &map_key(code))?),
                checkpoint: Some(checkpoint.clone()),
                epoch_changes: Vec::new(),
            };
            anyhow::Ok(Pass::of_receipt(&chain, &receipt)?)
        };
        let passes = states.keys().map(pass).collect::<Result<_, _>>()?;
        let ledger = v1::TrustedLedger {
            genesis: chain.bytes.clone(),
            epoch_changes: Vec::new(),
            checkpoint: Some(checkpoint),
        };
        let trust = Trust::of(v1::TrustFile {
            ledgers: vec![ledger],
            not_after_ms: NOW + 1_000,
            rejections: Vec::new(),
            ..Default::default()
        })?;
        Ok(City {
            trust,
            passes,
            states,
        })
    }
}

/// All targets of gates.
pub fn all() -> anyhow::Result<Vec<Box<dyn Target>>> {
    let city = City::new()?;
    let first = city.passes.first().context("no pass")?;
    let variants = [
        first.clone(),
        first.clone().on_paper().with_salt([7; 32]),
        city.passes.last().context("no pass")?.clone(),
    ];
    let texts = variants.iter().map(|pass| pass.to_text().into_bytes());
    let unsealed = variants.iter().map(|pass| {
        let bytes = pass.to_bytes();
        bytes[..bytes.len() - SEAL].to_vec()
    });
    let trust = city.trust.clone();
    let gate = || Gate::new(trust.clone(), GatePolicy::default());
    Ok(vec![
        passes(
            "passes",
            texts.collect(),
            gate(),
            city.states.clone(),
            |input| String::from_utf8_lossy(input).into_owned(),
        ),
        // Mutations hardly ever hit the hash at the end; here it fits.
        passes(
            "sealed_passes",
            unsealed.collect(),
            gate(),
            city.states,
            |input| {
                let seal = Domain::new("cairn v1 pass").hash(input);
                let bytes = [input, &seal.0[..SEAL]].concat();
                format!("{PREFIX}{}", base45::encode(&bytes))
            },
        ),
        scanned_changes(gate()),
        trust_files(trust),
    ])
}

fn passes(
    name: &'static str,
    seeds: Vec<Vec<u8>>,
    mut gate: Gate,
    states: BTreeMap<Hash, v1::CodeState>,
    text_of: impl Fn(&[u8]) -> String + 'static,
) -> Box<dyn Target> {
    fn_target(name, seeds, move |input| {
        let text = text_of(input);
        if let Ok(pass) = Pass::from_text(&text) {
            require(pass.to_text() == text, "two texts of one pass")?;
        }
        match gate.judge(&text, NOW, None) {
            Verdict::Accepted(proven) => {
                let known = states.get(&proven.code);
                require(known == Some(&proven.state), "a forged pass lets through")?;
                Ok("accepted".to_owned())
            }
            Verdict::Rejected { why, .. } => Ok(why.to_string()),
        }
    })
}

/// The input is shown as the bytes of one part, and then cut into parts whose hashes fit.
fn scanned_changes(gate: Gate) -> Box<dyn Target> {
    let chain = gate.trust().own().chain().clone();
    let next = v1::MemberSet {
        epoch: 1,
        ..chain.members.clone()
    };
    let change = v1::EpochChange {
        checkpoint: Some(checkpoint(&chain, &Hash::ZERO, &next)),
        next_members: Some(next),
        ..Default::default()
    };
    let seeds = vec![canonical::encode(&change).to_vec()];
    let domain = Domain::new("cairn v1 scanned change");
    fn_target("scanned_changes", seeds, move |input| {
        let mut gate = gate.clone();
        let tag = &chain.id.0[..4];
        let mut show = |part: &[u8]| {
            let seal = domain.hash(&[tag, part].concat());
            let bytes = [tag, part, &seal.0[..SEAL]].concat();
            gate.scan(&format!("CAIRNM1:{}", base45::encode(&bytes)))
        };
        let mut last = show(input);
        let (id, count) = (domain.hash(input), input.len().div_ceil(900).min(255) as u8);
        for (data, number) in input.chunks(900).zip(1..=count) {
            last = show(&[&id.0[..8], &[number, count][..], data].concat());
        }
        let scan = last.unwrap_or(Scan::Damaged);
        if matches!(scan, Scan::Learnt { .. }) {
            let read: v1::EpochChange = canonical::decode(input).unwrap_or_default();
            require(read.next_members == change.next_members, "forged members")?;
        }
        Ok(scan.to_string())
    })
}

fn trust_files(own: Trust) -> Box<dyn Target> {
    let chain_id = own.own().chain().id;
    fn_target("trust_files", vec![own.write().to_vec()], move |input| {
        let read = match Trust::read(input) {
            Ok(read) => read,
            Err(error) => return Ok(error.to_string()),
        };
        // White space, and text around the file, are allowed.
        let bare =
            |text: &[u8]| String::from_iter(String::from_utf8_lossy(text).split_whitespace());
        let is_same = bare(input).contains(&bare(&read.write()));
        require(is_same, "two spellings of one trust file")?;
        let newest = read.own().newest().header_hash();
        let known = own.own().newest().header_hash();
        require(
            newest == known && read.own().chain().id == chain_id,
            "a forged trust file",
        )?;
        match own.updated(&read) {
            Ok(_) => Ok("a later end".to_owned()),
            Err(error) => Ok(error.to_string()),
        }
    })
}
