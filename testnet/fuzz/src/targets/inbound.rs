//! What a member sends to another (`cairn_consensus::Inbound`): votes, appends, cosignatures,
//! forwarded entries, snapshots.
//!
//! A simulated cluster records what its members send; then a single member gets mutations of it. Raft
//! does not tolerate Byzantine faults, so a node may stop with a reason. A panic is a bug.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use cairn_consensus::network::Inbound as _;
use cairn_consensus::{
    Clock, Core, CoreConfig, Io, Lane, Network, NetworkError, SIMULATED_ENTRY_CACHE_BYTES,
    SnapshotRules, Timing,
};
use cairn_sim::fixture::{EPOCH_MS, Ledger};
use cairn_sim::network::Delivery;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::catch_up::behind_the_purge;
use cairn_sim::world::Setup;
use cairn_storage::{SimDatabaseVersions, SimDisk};
use tokio::runtime::Runtime;

use super::Target;

/// Who is fed.
const VICTIM: u64 = 4;
/// Seeds of each lane.
const SEEDS_PER_KIND: usize = 60;
/// Longest seed: a block of a few entries.
const MAX_SEED_BYTES: usize = 4_096;
/// After so many inputs a fresh member takes over: mutated votes leave high terms behind.
const INPUTS_PER_MEMBER: u32 = 500;
/// An answer that needs more than the disk is none.
const TIMEOUT: Duration = Duration::from_millis(200);
const LANES: [Lane; 4] = [Lane::Control, Lane::Append, Lane::Forward, Lane::Snapshot];
/// Nobody campaigns while it is fed.
const NEVER: Duration = Duration::from_secs(100_000);

pub struct Inbound {
    runtime: Runtime,
    seeds: Vec<Vec<u8>>,
    victim: Option<Core>,
    fed: u32,
}

/// The other members cannot be reached.
struct NoNetwork;

#[async_trait]
impl Network for NoNetwork {
    async fn call(&self, to: u64, _: Lane, _: Bytes) -> Result<Bytes, NetworkError> {
        let detail = "nobody there".to_owned();
        Err(NetworkError::Unreachable { peer: to, detail })
    }

    fn connected(&self, _: u64) -> bool {
        false
    }
}

/// Shows the time of the first requests for ever, so that these are neither late nor early.
struct FixedClock;

impl Clock for FixedClock {
    fn now_ms(&self) -> u64 {
        EPOCH_MS + 5_000
    }
}

async fn start() -> anyhow::Result<Core> {
    let ledger = Ledger::new(Setup::FOUR.members, None);
    let config = CoreConfig {
        is_copy: false,
        raft_id: VICTIM,
        chain: ledger.chain.clone(),
        cosign_key: ledger.cosign_key(VICTIM),
        peer_id: Ledger::peer_id(VICTIM),
        map_cache_bytes: 1 << 20,
        raft_disk: Arc::new(SimDisk::new()),
        ledger: Arc::new(SimDatabaseVersions::new()),
        snapshots: SnapshotRules::default(),
        network: Arc::new(NoNetwork),
        clock: Arc::new(FixedClock),
        timing: Timing {
            election: (NEVER, 2 * NEVER),
            ..Timing::default()
        },
        io: Io::Simulated {
            sync: Duration::ZERO,
            entry_cache_bytes: SIMULATED_ENTRY_CACHE_BYTES,
        },
        seed: Some(VICTIM),
    };
    Ok(Core::start(config).await?)
}

/// What members send while they form a cluster, record entries, and one of them needs a snapshot.
fn record() -> anyhow::Result<Vec<Vec<u8>>> {
    let sent: Arc<Mutex<Vec<(u64, Lane, Bytes)>>> = Arc::default();
    let recorded = sent.clone();
    let scenario = simulate(1, Setup::FOUR, |world| async move {
        world
            .network
            .tamper_messages(Arc::new(move |from, _, lane, request| {
                let mut recorded = recorded.lock().unwrap_or_else(PoisonError::into_inner);
                recorded.push((from, lane, request.clone()));
                Delivery::Unchanged
            }));
        behind_the_purge(world).await
    });
    scenario
        .0
        .map_err(|violation| anyhow::anyhow!("{violation}"))?;
    let mut counts = BTreeMap::new();
    let mut seeds = Vec::new();
    let mut sent = sent.lock().unwrap_or_else(PoisonError::into_inner);
    for (from, lane, request) in sent.drain(..) {
        let kind = (lane, request.first().copied());
        let count: &mut usize = counts.entry(kind).or_default();
        if *count < SEEDS_PER_KIND && request.len() <= MAX_SEED_BYTES {
            *count += 1;
            let at = LANES.iter().position(|known| *known == lane).unwrap_or(0);
            seeds.push([&[from as u8, at as u8], &request[..]].concat());
        }
    }
    Ok(seeds)
}

impl Inbound {
    pub fn new() -> anyhow::Result<Inbound> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        Ok(Inbound {
            runtime,
            seeds: record()?,
            victim: None,
            fed: 0,
        })
    }
}

impl Target for Inbound {
    fn name(&self) -> &'static str {
        "inbound"
    }

    /// Sender, lane, request.
    fn seeds(&self) -> Vec<Vec<u8>> {
        self.seeds.clone()
    }

    fn feed(&mut self, input: &[u8]) -> Result<String, String> {
        let Some(([from, lane], request)) = input.split_first_chunk::<2>() else {
            return Ok("short".to_owned());
        };
        let lane = LANES[usize::from(*lane) % LANES.len()];
        let from = u64::from(*from) % Setup::FOUR.members + 1;
        self.fed += 1;
        let stopped = self
            .victim
            .as_ref()
            .is_some_and(|v| v.stopped().borrow().is_some());
        if self.fed % INPUTS_PER_MEMBER == 1 || stopped {
            self.reset();
        }
        let victim = self.victim.take();
        let (answer, victim) = self.runtime.block_on(async move {
            let victim = match victim {
                Some(victim) => victim,
                None => match start().await {
                    Ok(victim) => victim,
                    Err(error) => return (Err(error.to_string()), None),
                },
            };
            let request = Bytes::copy_from_slice(request);
            let handled = victim.handle(from, lane, request);
            let answer = match tokio::time::timeout(TIMEOUT, handled).await {
                Ok(Ok(answer)) => format!(
                    "answer of {}",
                    if answer.is_empty() {
                        "nothing"
                    } else {
                        "bytes"
                    }
                ),
                Ok(Err(rejected)) => rejected,
                Err(_) => "no answer in time".to_owned(),
            };
            // What it does of itself with what it was told.
            for _ in 0..4 {
                tokio::task::yield_now().await;
            }
            let stopped = victim.stopped().borrow().clone();
            let answer = match stopped {
                Some(reason) => format!("stopped: {reason}"),
                None => answer,
            };
            (Ok(format!("{lane:?}: {answer}")), Some(victim))
        });
        self.victim = victim;
        answer
    }

    fn reset(&mut self) {
        if let Some(victim) = self.victim.take() {
            self.runtime.block_on(victim.shutdown());
        }
    }
}
