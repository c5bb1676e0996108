//! Measures health codes on one node's storage, without Raft, signatures or a network. This is the short
//! run for tuning; `testnet/bench --city` measures whole nodes.
//!
//! ```sh
//! cargo run --release -p cairn-storage --example orders                 # one million codes
//! cargo run --release -p cairn-storage --example orders 13 761 381      # millions, and MiB for map and database
//! ```
#![allow(clippy::print_stdout, missing_docs, clippy::unwrap_used)]

use std::hint::black_box;
use std::path::Path;
use std::time::Instant;
use std::{env, fs};

use bytes::Bytes;
use cairn_ledger::apps::health_codes::code::{self, MAX_CHUNK_CODES};
use cairn_ledger::apps::lottery::RosterTagCache;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::map::{self, MapCache};
use cairn_ledger::data::records;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply::{self, Caches, Place};
use cairn_ledger::entry::{self, Draft};
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, CodeStatus, EntryKind, OrderMode, Role, Visibility};
use cairn_storage::{DatabaseVersions as _, Memory, RocksDatabaseVersions, StateStore};
use ed25519_dalek::SigningKey;

/// The node's settings.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

const MILLION: usize = 1_000_000;
/// The codes of an order, and the number of proofs.
const DISTRICT: usize = 100_000;
const REGION: &str = "suzhou";
const START_MS: u64 = 1_700_000_000_000;
/// Entries in a block of issues, as one stream fills it.
const ISSUES: usize = 4;

fn main() {
    let argument = |at, default| {
        env::args()
            .nth(at)
            .map_or(default, |it| it.parse().unwrap())
    };
    let (millions, memory) = (argument(1, 1), Memory::within(argument(3, 195) << 20));
    let folder = tempfile::tempdir().unwrap();
    let versions = RocksDatabaseVersions::open(folder.path(), &memory).unwrap();
    let mut node = Node::new(&versions, argument(2, 390) << 20);
    println!(
        "{:<22}      s  CPU s  apply    MiB   peak  MB out flushed compacted   reads",
        ""
    );
    for million in 0..millions {
        let mut codes = codes(million * MILLION..(million + 1) * MILLION);
        // As `cairn code issue` divides them.
        codes.sort_by_cached_key(|code| map::map_key(code::NAMESPACE, code));
        codes
            .chunks_mut(MAX_CHUNK_CODES)
            .for_each(<[_]>::sort_unstable);
        node.step(&format!("million {}", million + 1), |node| {
            node.issue(&codes);
            // A node makes a snapshot about this often.
            if million % 2 == 1 {
                versions.create_snapshot(0).unwrap();
            }
        });
    }
    let spread =
        |first, count| codes((first..millions * MILLION).step_by(millions * MILLION / count));
    let asked = spread(0, DISTRICT);
    node.step("100,000 proofs", |node| node.prove(&asked));
    for (first, count) in [(1, DISTRICT), (2, MILLION)].into_iter().take(millions) {
        let changes: Vec<_> = spread(first, count)
            .into_iter()
            .map(|code| (code, 1))
            .collect();
        let entries = node.order(&changes);
        drop(changes);
        node.step(&format!("order of {count}"), |node| {
            for part in entries.chunks(ISSUES) {
                node.block(part.to_vec());
            }
        });
    }
    let crashed = tempfile::tempdir().unwrap();
    while copy_files(&folder.path().join("0"), crashed.path()).is_err() {}
    node.step("start after a crash", |_| {
        RocksDatabaseVersions::open(crashed.path(), &memory).unwrap()
    });
}

fn codes(numbers: impl Iterator<Item = usize>) -> Vec<[u8; 32]> {
    let mut codes: Vec<_> = numbers.map(|n| hash::plain(&n.to_be_bytes()).0).collect();
    codes.sort_unstable();
    codes
}

/// Copies the files of an open database. Fails if a compaction has changed them meanwhile.
fn copy_files(from: &Path, to: &Path) -> std::io::Result<()> {
    let changed_at = from.metadata()?.modified()?;
    let to = RocksDatabaseVersions::begin_with_files(to).unwrap();
    for file in fs::read_dir(from)? {
        let name = file?.file_name();
        fs::copy(from.join(&name), to.join(&name))?;
    }
    let is_same = from.metadata()?.modified()? == changed_at;
    is_same
        .then_some(())
        .ok_or(std::io::ErrorKind::Interrupted.into())
}

struct Node {
    chain: Chain,
    store: StateStore,
    cache: MapCache,
    key: SigningKey,
    now_ms: u64,
    nonce: u64,
}

impl Node {
    fn new(versions: &RocksDatabaseVersions, cache_bytes: usize) -> Self {
        let key = SigningKey::from_bytes(&[5; 32]);
        let chain = chain(&key);
        let store = StateStore::open(versions.current().unwrap(), &chain.id).unwrap();
        let genesis = apply::genesis_block(&chain).unwrap();
        store.commit_block(&genesis.writes, &[]).unwrap();
        Self {
            chain,
            store,
            cache: MapCache::new(cache_bytes),
            key,
            now_ms: START_MS,
            nonce: 0,
        }
    }

    /// Does some work, and prints its row.
    fn step<T>(&mut self, name: &str, work: impl FnOnce(&mut Node) -> T) {
        let disk = self.store.disk();
        let sample = || {
            let counts = disk.activity();
            let megabytes =
                [counts.flushed_bytes, counts.compacted_bytes].map(|it| it as f64 / 1e6);
            let written = of_process("io", "write_bytes:") / 1e6;
            [
                process_seconds(),
                thread_seconds(),
                written,
                megabytes[0],
                megabytes[1],
                counts.reads as f64,
            ]
        };
        let (began, before) = (Instant::now(), sample());
        let _result = work(self);
        let (seconds, after) = (began.elapsed().as_secs_f64(), sample());
        let [cpu, apply, written, flushed, compacted, reads] =
            std::array::from_fn(|at| after[at] - before[at]);
        let [memory, peak] = ["VmRSS:", "VmHWM:"].map(|name| of_process("status", name) / 1024.0);
        println!(
            "{name:<22}{seconds:>7.1}{cpu:>7.1}{apply:>7.1}{memory:>7.0}{peak:>7.0}{written:>8.0}{flushed:>8.0}\
             {compacted:>10.0}{reads:>8}"
        );
    }

    fn entry(&mut self, kind: EntryKind, subject: Bytes, body: Bytes) -> v1::SignedEntry {
        self.nonce += 1;
        let draft = Draft {
            kind,
            visibility: Visibility::Restricted,
            subject,
            nonce: u128::from(self.nonce).to_be_bytes(),
            not_after_ms: self.now_ms + 1_000_000,
            body,
            values: Vec::new(),
        };
        entry::compose(&self.chain.id, draft, &self.key, &[])
    }

    /// Applies and commits a block.
    fn block(&mut self, entries: Vec<v1::SignedEntry>) {
        self.now_ms += 10;
        let proposal = v1::Proposal {
            timestamp_ms: self.now_ms,
            checkpoint: true,
            certificate: None,
            entries,
            ..v1::Proposal::default()
        };
        let payload = canonical::encode(&proposal);
        let caches = Caches {
            map: &self.cache,
            rosters: &RosterTagCache::new(&[0; 32]),
        };
        let proposal = apply::Proposal::read(&self.chain, &payload, &|_| None)
            .trusted_in(self.chain.genesis.rules_version);
        let applied = apply::apply(
            &self.chain,
            &self.store,
            caches,
            &proposal,
            Place::default(),
        )
        .unwrap();
        self.store.commit_block(&applied.writes, &[]).unwrap();
        assert!(applied.outcomes.iter().all(|outcome| outcome.rejected == 0));
    }

    fn issue(&mut self, codes: &[[u8; 32]]) {
        for part in codes.chunks(ISSUES * MAX_CHUNK_CODES) {
            let issue = |codes: &[[u8; 32]]| v1::CodeIssue {
                region: REGION.to_owned(),
                codes: Bytes::copy_from_slice(codes.as_flattened()),
                valid_until_ms: START_MS + 1_000_000_000,
                holders: Bytes::new(),
                ..Default::default()
            };
            let bodies = part.chunks(MAX_CHUNK_CODES).map(issue);
            let entries = bodies
                .map(|body| {
                    self.entry(EntryKind::CodeIssue, Bytes::new(), canonical::encode(&body))
                })
                .collect();
            self.block(entries);
        }
    }

    /// An order with its chunks.
    fn order(&mut self, changes: &[([u8; 32], u64)]) -> Vec<v1::SignedEntry> {
        let order = canonical::encode(&v1::StatusOrder {
            region: REGION.to_owned(),
            reason: "exposure".to_owned(),
            legal_basis: "article 12".to_owned(),
            status: CodeStatus::Yellow as i32,
            evidence_commitment: hash::plain(&[]).to_bytes(),
            appeal_contact: "12345".to_owned(),
            count: changes.len() as u32,
            changes_root: code::changes_root(changes.iter().copied()).to_bytes(),
            mode: OrderMode::AllOrNothing as i32,
            operator: "desk 7".to_owned(),
            rule_version: "1".to_owned(),
            ..Default::default()
        });
        let order = self.entry(EntryKind::StatusOrder, Bytes::new(), order);
        let order_id = hash::plain(&order.envelope).to_bytes();
        let mut entries = vec![order];
        for (at, part) in changes.chunks(MAX_CHUNK_CODES).enumerate() {
            let (codes, sequences): (Vec<_>, Vec<_>) = part.iter().copied().unzip();
            let chunk = canonical::encode(&v1::StatusChunk {
                order_id: order_id.clone(),
                first_change: (at * MAX_CHUNK_CODES) as u32,
                codes: codes.concat().into(),
                expected_sequences: sequences,
                blind: vec![9; 32].into(),
            });
            entries.push(self.entry(EntryKind::StatusChunk, order_id.clone(), chunk));
        }
        entries
    }

    fn prove(&self, codes: &[[u8; 32]]) {
        let snapshot = self.store.snapshot().unwrap();
        let header = records::tip(&snapshot).unwrap().unwrap().header;
        let root = Hash::from_slice(&header.map_root).unwrap();
        for code in codes {
            let key = map::map_key(code::NAMESPACE, code);
            black_box(self.cache.prove(&snapshot, &root, &key).unwrap());
        }
    }
}

fn chain(key: &SigningKey) -> Chain {
    let public_key = Bytes::copy_from_slice(key.verifying_key().as_bytes());
    let cosign = SigningKey::from_bytes(&[6; 32]).verifying_key();
    let genesis = v1::Genesis {
        name: "orders".to_owned(),
        created_at_ms: START_MS,
        rules_version: 1,
        members: Some(v1::MemberSet {
            epoch: 0,
            members: vec![v1::Member {
                raft_id: 1,
                institution: "alone".to_owned(),
                role: Role::Institute as i32,
                cosign_key: Bytes::copy_from_slice(cosign.as_bytes()),
                peer_id: vec![1; 38].into(),
                ..Default::default()
            }],
            policy: Some(v1::QuorumPolicy {
                threshold: 1,
                min_roles: 1,
                detect_only: true,
            }),
        }),
        limits: Some(v1::Limits {
            max_entry_bytes: 1 << 20,
            max_block_entries: 4096,
            max_block_bytes: 4 << 20,
            max_entry_lifetime_ms: 86_400_000,
            checkpoint_every_blocks: 64,
            checkpoint_every_ms: 1000,
        }),
        authors: vec![v1::Author {
            public_key: public_key.clone(),
            name: "authority".to_owned(),
            role: Role::Authority as i32,
            ..Default::default()
        }],
        mandates: vec![v1::Mandate {
            authority: public_key,
            region: REGION.to_owned(),
            reasons: vec!["exposure".to_owned()],
            statuses: vec![1, 2, 3],
            max_duration_ms: 0,
            approver_role: 0,
        }],
        ..Default::default()
    };
    Chain::from_bytes(&canonical::encode(&genesis)).unwrap()
}

/// CPU time of this thread, from schedstat in proc(5).
fn thread_seconds() -> f64 {
    let stat = fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    let nanoseconds = stat.split(' ').next().and_then(|f| f.parse::<u64>().ok());
    nanoseconds.unwrap_or(0) as f64 / 1e9
}

/// CPU time of this process, all threads: user and system, in ticks of 10 ms.
fn process_seconds() -> f64 {
    let stat = fs::read_to_string("/proc/self/stat").unwrap_or_default();
    let fields = stat.rsplit(')').next().unwrap_or_default().split(' ');
    // Fields 14 and 15 of proc(5). The first field after the name is field 3, the state.
    let ticks: u64 = fields
        .skip(12)
        .take(2)
        .filter_map(|f| f.parse::<u64>().ok())
        .sum();
    ticks as f64 / 100.0
}

/// The number after `name` in a file of this process, from proc(5).
fn of_process(file: &str, name: &str) -> f64 {
    let text = fs::read_to_string(format!("/proc/self/{file}")).unwrap_or_default();
    let number = text
        .split_whitespace()
        .skip_while(|word| *word != name)
        .nth(1);
    number.map_or(0.0, |number| number.parse().unwrap())
}
