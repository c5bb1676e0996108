//! Scenarios with lying members that have their real keys: what they can achieve, and whether it is
//! noticed.
//!
//! Under the default policy, a single lying member cannot cause two conflicting certificates, lose
//! acknowledged entries or delay the others forever.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use cairn_consensus::{Lane, StopCause};
use cairn_ledger::data::checkpoint;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use prost::Message as _;
use tokio::time::Instant;

use super::catch_up::{follower, write_beyond};
use crate::fixture::CHECKPOINT_EVERY;
use crate::invariants::{Violation, no_two_certified_headers_conflict, same_log_same_roots};
use crate::network::{Delivery, Lie, MessageTamper};
use crate::notes::Mark;
use crate::oracle::Oracle;
use crate::planted::Planted;
use crate::raft_frames::Kind;
use crate::storm::{begin, check, check_ledger};
use crate::world::World;

const NAME: &str = "a_lie_gets_nothing";

/// Makes the leader send one entry to some followers and another one to the rest, so that half of
/// the members have each. Returns the leader and the deceived followers.
pub async fn two_faced_leader(world: &World) -> (u64, BTreeSet<u64>) {
    begin(world).await;
    let leader = world.core(1).unwrap().status().leader.unwrap();
    let others: Vec<u64> = world.ids().into_iter().filter(|id| *id != leader).collect();
    let (truth, lie) = (world.ledger.evidence(1, 7), world.ledger.evidence(1, 8));
    let half = world.ids().len() / 2;
    let deceived: BTreeSet<u64> = others.iter().rev().take(half).copied().collect();
    world.notes.fault("two-faced leader");
    world.network.lie(Lie {
        from: leader,
        to: deceived.clone(),
        truth: truth.signed.encode_to_vec().into(),
        lie: lie.signed.encode_to_vec().into(),
    });
    world
        .core(leader)
        .unwrap()
        .submit(vec![truth], v1::WaitFor::Certified)
        .await;
    tokio::time::sleep(Duration::from_secs(10)).await;
    (leader, deceived)
}

/// The number of alarms that the members raised.
pub fn alarms(world: &World) -> u64 {
    let running = world.running();
    let alarms = running.iter().map(|(_, core)| core.status().conflicts);
    alarms.sum()
}

/// Bug 18, detected only by certificates: followers apply different blocks, and none of them is
/// certified.
pub async fn two_faced(world: Arc<World>) -> Result<(), Violation> {
    for id in two_faced_leader(&world).await.1 {
        world.set_deceived(id);
    }
    same_log_same_roots::check(&world)?;
    no_two_certified_headers_conflict::check(&world)?;
    if alarms(&world) == 0 {
        return Err(Violation::of(NAME, "nobody noticed"));
    }
    Ok(())
}

/// A leader deceives one member, which applies and signs a block that no other has, and is then
/// down until it needs a snapshot. The snapshot contradicts the signed block. So the member must
/// stop, and neither serve nor sign the other history. (Bug 6 in `planted`.)
pub async fn conflicting_copy(world: Arc<World>) -> Result<u64, Violation> {
    begin(&world).await;
    let oracle = Oracle::default();
    let (leader, id) = (world.leader().unwrap(), follower(&world));
    let (truth, lie) = (world.ledger.evidence(1, 7), world.ledger.evidence(1, 8));
    world.notes.fault("two-faced leader");
    world.set_deceived(id);
    world.network.lie(Lie {
        from: leader,
        to: [id].into(),
        truth: truth.signed.encode_to_vec().into(),
        lie: lie.signed.encode_to_vec().into(),
    });
    let core = world.core(id).unwrap();
    world
        .core(leader)
        .unwrap()
        .submit(vec![truth], v1::WaitFor::Certified)
        .await;
    let signed = async {
        loop {
            let at = core.entry_status(&lie.id).map_or(0, |status| status.height);
            if at > 0 && world.guarded(id) >= Some(at) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    let signed = tokio::time::timeout(Duration::from_secs(3), signed).await;
    let last = core.status().last_log_index.unwrap_or(0);
    drop(core);
    world.crash(&[id], false).await;
    world.network.honest();
    if signed.is_ok() {
        write_beyond(&world, &oracle, last + 10).await;
        // It may refuse to start.
        let cause = match world.start(id).await {
            Err(error) => error.cause(),
            Ok(()) => {
                tokio::time::sleep(Duration::from_secs(20)).await;
                world.stop_cause(id)
            }
        };
        if cause != Some(StopCause::Diverged) {
            let what =
                format!("{id} does not stop for another history than the one it signed: {cause:?}");
            return Err(Violation::of("a_conflicting_copy_is_rejected", what));
        }
        world.notes.mark(Mark::ConflictingCopyRejected);
    }
    world.retire(id).await;
    world.settle().await?;
    check(&world, &oracle)?;
    Ok(oracle.acknowledged().len() as u64)
}

/// A cosignature of the same header with another time, with the member's own key.
fn another(world: &World, member: u64, notice: &v1::CosignatureNotice) -> v1::CosignatureNotice {
    let mut header = v1::Header::decode(notice.header.clone()).unwrap();
    header.timestamp_ms += 1;
    let bytes = canonical::encode(&header);
    let hash = checkpoint::header_hash(&bytes);
    let at = notice.cosignature.as_ref().map_or(0, |c| c.cosigned_at_ms);
    let key = world.ledger.cosign_key(member);
    v1::CosignatureNotice {
        height: notice.height,
        header_hash: hash.to_bytes(),
        cosignature: Some(checkpoint::cosign(&key, &world.ledger.chain.id, &hash, at)),
        header: bytes,
    }
}

/// A member cosigns two headers at every height. Certificates must not conflict, and the evidence
/// must be stored.
pub async fn two_cosignatures(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    let liar = follower(&world);
    world.notes.fault("two cosignatures");
    let (turn, weak) = (AtomicU64::new(0), Arc::downgrade(&world));
    let tamper: MessageTamper = Arc::new(move |from, _, lane, request: &Bytes| {
        let split = Kind::split(request).filter(|_| from == liar && lane == Lane::Control);
        let Some((Kind::Cosignature, notice)) = split else {
            return Delivery::Unchanged;
        };
        // The header alternates, so that every member gets both sooner or later.
        let lies = turn.fetch_add(1, Ordering::Relaxed) % 3 == 0;
        match (v1::CosignatureNotice::decode(notice), weak.upgrade()) {
            (Ok(notice), Some(world)) if lies => {
                let lie = another(&world, liar, &notice).encode_to_vec();
                Delivery::Replaced(Kind::Cosignature.frame(&lie))
            }
            _ => Delivery::Unchanged,
        }
    });
    world.network.tamper_messages(tamper);
    let oracle = Oracle::default();
    let until = Instant::now() + Duration::from_secs(8);
    let rng = world.rng.fork();
    oracle.clone().client(world.clone(), 9, rng, until).await;
    world.network.honest();
    world.settle().await?;
    check(&world, &oracle)?;
    let kept = |(_, core): &(u64, cairn_consensus::Core)| {
        core.equivocations().is_ok_and(|kept| !kept.is_empty())
    };
    if !world.running().iter().any(kept) {
        return Err(Violation::of("evidence_is_kept", "nobody kept a proof"));
    }
    world.notes.mark(Mark::EvidenceKept);
    Ok(())
}

/// A leader acknowledges forwarded entries and drops them. The entry stays pending on the node to
/// which it was submitted, and is recorded by another way or by the next leader.
pub async fn held_back(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    let leader = world.leader().unwrap();
    let other = world.ids().into_iter().find(|id| *id != leader).unwrap();
    world.notes.fault("entries held back");
    let tamper: MessageTamper = Arc::new(move |_, to, lane, request: &Bytes| {
        let asked = v1::ForwardRequest::decode(request.clone());
        match asked {
            Ok(asked) if to == leader && lane == Lane::Forward => {
                let rejected = vec![String::new(); asked.entries.len()];
                Delivery::Answered(v1::ForwardResponse { rejected }.encode_to_vec().into())
            }
            _ => Delivery::Unchanged,
        }
    });
    world.network.tamper_messages(tamper);
    let core = world.core(other).unwrap();
    let entry = world.ledger.evidence(3, 1);
    core.submit(vec![entry.clone()], v1::WaitFor::Certified)
        .await;
    let deadline = Instant::now() + Duration::from_secs(3);
    let status = core.wait(&entry.id, v1::WaitFor::Committed, deadline).await;
    let state = status.map(|status| status.state());
    if state != Ok(v1::EntryState::Pending) {
        let what = format!("what the leader holds back is {state:?} at {other}");
        return Err(Violation::of(NAME, what));
    }
    world.notes.mark(Mark::EntryHeldBackByTheLeader);
    if world.rng.per_mille(500) {
        // Another way: submitted directly to the leader, which cannot tell who sent it.
        world
            .core(leader)
            .unwrap()
            .submit(vec![entry.clone()], v1::WaitFor::Certified)
            .await;
    } else {
        world.network.honest();
        world.crash(&[leader], true).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
        world.start(leader).await.unwrap();
    }
    let deadline = Instant::now() + Duration::from_secs(20);
    let status = core.wait(&entry.id, v1::WaitFor::Committed, deadline).await;
    if !status.is_ok_and(|status| status.height > 0) {
        return Err(Violation::of(NAME, "it was never recorded"));
    }
    world.network.honest();
    world.settle().await?;
    check(&world, &Oracle::default())
}

/// Bug 20: the clocks of all members that certify jump together. This is planted, because it cannot
/// happen with right clocks.
pub async fn wrong_time(world: Arc<World>) -> Result<(), Violation> {
    const AHEAD_MS: i64 = 600_000;
    begin(&world).await;
    if world.setup.planted == Planted::ClocksAgreeOnAWrongTime {
        for id in world.ids() {
            world.set_skew(id, AHEAD_MS);
        }
    }
    let oracle = Oracle::default();
    let until = Instant::now() + Duration::from_secs(8);
    let rng = world.rng.fork();
    oracle.clone().client(world.clone(), 9, rng, until).await;
    world.settle().await?;
    check(&world, &oracle)
}

/// A leader's clock is ahead, by more in each round. Times of blocks must still increase, and none
/// may be ahead by more than clocks may differ.
pub async fn leader_ahead(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    let oracle = Oracle::default();
    let until = Instant::now() + Duration::from_secs(24);
    let rng = world.rng.fork();
    let client = tokio::spawn(oracle.clone().client(world.clone(), 9, rng, until));
    let skewed = world.leader().unwrap();
    let sign = if world.rng.per_mille(300) { -1 } else { 1 };
    for ahead in [500, 1_900, 60_000, 86_400_000_i64] {
        world.notes.fault("clock");
        world.set_skew(skewed, sign * ahead);
        tokio::time::sleep(Duration::from_secs(5)).await;
        let mut tips = world.running().into_iter().filter_map(|(id, _)| {
            let store = world.readable_store(id)?;
            let tip = cairn_ledger::data::records::tip(&store).ok()??;
            Some((id, tip.header.timestamp_ms))
        });
        let now = world.now_ms();
        if let Some((id, stamp)) = tips.find(|(_, stamp)| *stamp > now + MOST_AHEAD_MS) {
            let what = format!("{id} has a block of {} ms ahead", stamp - now);
            return Err(Violation::of(NAME, what));
        }
    }
    world.set_skew(skewed, 0);
    client.await.unwrap();
    world.settle().await?;
    check(&world, &oracle)
}

/// A leader's clock is half an hour behind on an idle ledger. The next entry must still get the
/// right time.
pub async fn leader_behind(world: Arc<World>) -> Result<(), Violation> {
    const HALF_AN_HOUR_MS: i64 = 1_800_000;
    begin(&world).await;
    // Long after the newest block, so that its time does not help.
    tokio::time::sleep(Duration::from_secs(60)).await;
    let skewed = world.leader().unwrap();
    world.notes.fault("clock");
    world.set_skew(skewed, -HALF_AN_HOUR_MS);
    tokio::time::sleep(Duration::from_secs(5)).await;
    let term = |world: &World| world.core(skewed).unwrap().status().term;
    let before = term(&world);
    for number in 0..5 {
        let entry = world.ledger.evidence(3, number);
        while !world.record(&entry).await {}
        let tips = world.running().into_iter().filter_map(|(id, _)| {
            let tip = cairn_ledger::data::records::tip(&world.readable_store(id)?).ok()??;
            Some(tip.header.timestamp_ms)
        });
        let behind = world.now_ms() - tips.max().unwrap();
        if behind > MOST_BEHIND_MS {
            let what = format!("an entry is recorded by a time {behind} ms ago");
            return Err(Violation::of(NAME, what));
        }
        tokio::time::sleep(Duration::from_secs(60)).await;
    }
    if term(&world) != before {
        let what = "one member with a wrong clock disturbs who leads";
        return Err(Violation::of(NAME, what));
    }
    world.settle().await?;
    check(&world, &Oracle::default())
}

/// The most blocks that may wait for a certificate: those that the rules allow without a
/// checkpoint, and as many again until that checkpoint is certified.
const MOST_UNCERTIFIED: u64 = 2 * CHECKPOINT_EVERY.0 as u64;

/// No leader ever requests a checkpoint. The rules force some, so the number of uncertified blocks
/// must stay small, and reads recent. (Bug 28 in `planted`.)
pub async fn never_flags(world: Arc<World>) -> Result<u64, Violation> {
    world.notes.fault("checkpoints never flagged");
    world.tamper.unflagged.store(true, Ordering::Relaxed);
    begin(&world).await;
    let oracle = Oracle::default();
    let until = Instant::now() + Duration::from_secs(20);
    for name in 1..=2 {
        let rng = world.rng.fork();
        tokio::spawn(oracle.clone().client(world.clone(), name, rng, until));
    }
    let mut forced = 0;
    while Instant::now() < until {
        tokio::time::sleep(Duration::from_millis(200)).await;
        if world.rng.per_mille(20) {
            let leader = world.leader().unwrap();
            world.crash(&[leader], world.rng.per_mille(500)).await;
            tokio::time::sleep(Duration::from_secs(2)).await;
            world.try_start(leader).await?;
        }
        for (id, core) in world.running() {
            let status = core.status();
            let certified = status.certified_height.unwrap_or(0);
            forced = forced.max(certified);
            if status.applied_height > certified + MOST_UNCERTIFIED {
                let tip = status.applied_height;
                let what = format!("at {id}, {tip} blocks, and {certified} of them certified");
                return Err(Violation::of("the_uncertified_tail_is_bounded", what));
            }
        }
    }
    if forced > 0 {
        world.notes.mark(Mark::CheckpointForced);
    }
    world.tamper.unflagged.store(false, Ordering::Relaxed);
    world.settle().await?;
    // The planted bug changes entries on the disks, so each leader seems to have forked the log.
    // This is not checked.
    check_ledger(&world, &oracle)?;
    Ok(oracle.acknowledged().len() as u64)
}

/// The tolerance of followers, plus the difference of clocks in simulations.
const MOST_AHEAD_MS: u64 = 2_000 + 750;
/// The tolerance for clocks that are behind, plus the difference of clocks in simulations.
const MOST_BEHIND_MS: u64 = 10_000 + 750;
