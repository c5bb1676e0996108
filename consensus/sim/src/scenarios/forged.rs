//! Scenarios with forged messages under a member's real key, and their effects after they stop.
//!
//! The liar's own node is honest. Forged messages are sent in addition to its own, and replace its
//! answers.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_consensus::{Inbound as _, Lane, StopCause};
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use tokio::time::Instant;

use super::catch_up::follower;
use crate::frames::{self, Ballot, Frame};
use crate::invariants::Violation;
use crate::network::{Delivery, MessageTamper};
use crate::notes::Mark;
use crate::oracle::Oracle;
use crate::raft_frames::Payload;
use crate::storm::{begin, check};
use crate::tampering;
use crate::world::World;

const NAME: &str = "a_forged_frame_ends_nothing";

/// Longer than any election among healthy members.
const SOON: Duration = Duration::from_secs(10);

/// The longest time for which a malicious member may delay the others at once.
const MOST_DELAY: Duration = Duration::from_secs(120);

/// Sends this message to all others in the name of `liar`.
async fn broadcast(world: &World, liar: u64, lane: Lane, frame: &Bytes) {
    for (id, core) in world.running() {
        if id != liar {
            // The others should reject it.
            let _ = core.handle(liar, lane, frame.clone()).await;
        }
    }
}

pub(super) fn term(world: &World) -> u64 {
    let terms = world
        .running()
        .into_iter()
        .map(|(_, core)| core.status().term);
    terms.max().unwrap_or(0)
}

async fn records_soon(world: &World, number: u64, after: &str) -> Result<(), Violation> {
    let deadline = Instant::now() + SOON;
    let entry = world.ledger.evidence(3, number);
    while !world.record(&entry).await {
        if Instant::now() > deadline {
            return Err(Violation::of(
                NAME,
                format!("nothing is recorded after {after}"),
            ));
        }
    }
    Ok(())
}

/// Sends the highest possible terms, in each kind of message that contains one, and in each kind of
/// answer.
pub async fn last_terms(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    let (liar, members) = (follower(&world), world.setup.members);
    world.notes.fault("forged terms");
    for last in [(1 << 62) - 1, u64::MAX - 1, u64::MAX] {
        let (now, ballot): (u64, Ballot) = (world.now_ms(), (last, liar));
        broadcast(
            &world,
            liar,
            Lane::Control,
            &tampering::vote(now, ballot, (last, last)),
        )
        .await;
        broadcast(
            &world,
            liar,
            Lane::Append,
            &tampering::append(now, ballot, None, Payload::Blank),
        )
        .await;
        broadcast(
            &world,
            liar,
            Lane::Snapshot,
            &tampering::snapshot((last, last), members),
        )
        .await;
        let higher = tampering::higher(ballot);
        let tamper: MessageTamper = Arc::new(move |_, to, lane, _: &Bytes| match lane {
            Lane::Control | Lane::Append if to == liar => Delivery::Answered(higher.clone()),
            _ => Delivery::Unchanged,
        });
        world.network.tamper_messages(tamper);
        records_soon(&world, last, "a forged term").await?;
        world.network.honest();
    }
    world.crash(&world.ids(), false).await;
    world.start_all().await;
    records_soon(&world, 1, "a restart").await?;
    let reached = term(&world);
    if reached > 1_000 {
        return Err(Violation::of(NAME, format!("term {reached} was believed")));
    }
    world.settle().await?;
    check(&world, &Oracle::default())
}

/// A member sends a higher term ten times per second, in each answer, and to all others at once or
/// in turn. Entries must still be recorded.
pub async fn restless(world: Arc<World>, in_turn: bool, long: Duration) -> Result<u64, Violation> {
    begin(&world).await;
    let liar = follower(&world);
    world.notes.fault("forged terms");
    let weak = Arc::downgrade(&world);
    let tamper: MessageTamper = Arc::new(move |_, to, lane, request: &Bytes| {
        let Some(world) = weak.upgrade().filter(|_| to == liar) else {
            return Delivery::Unchanged;
        };
        let later: Ballot = (term(&world) + 1, liar);
        match frames::read(lane, request) {
            Frame::Append { .. } => Delivery::Answered(tampering::higher(later)),
            Frame::Vote(_) | Frame::PreVote(_) => Delivery::Answered(tampering::no_vote(later)),
            _ => Delivery::Unchanged,
        }
    });
    world.network.tamper_messages(tamper);
    let (until, mut recorded) = (Instant::now() + long, 0);
    let liar_speaks = async {
        for round in 0.. {
            if Instant::now() > until {
                break;
            }
            let now = world.now_ms();
            let vote = tampering::vote(now, (term(&world) + 1, liar), (1 << 19, 1 << 19));
            if in_turn {
                let others: Vec<_> = world
                    .running()
                    .into_iter()
                    .filter(|o| o.0 != liar)
                    .collect();
                if let Some((_, core)) = others.get(round % others.len().max(1)) {
                    let _ = core.handle(liar, Lane::Control, vote).await;
                }
            } else {
                broadcast(&world, liar, Lane::Control, &vote).await;
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    let others_record = async {
        let mut last = Instant::now();
        while Instant::now() < until {
            if world.record(&world.ledger.evidence(3, recorded)).await {
                recorded += 1;
                last = Instant::now();
                tokio::time::sleep(Duration::from_secs(1)).await;
            } else if last.elapsed() > MOST_DELAY {
                let what =
                    format!("nothing is recorded for {MOST_DELAY:?}, after {recorded} entries");
                return Err(Violation::of(NAME, what));
            }
        }
        Ok(())
    };
    tokio::join!(liar_speaks, others_record).1?;
    world.network.honest();
    world.settle().await?;
    check(&world, &Oracle::default())?;
    Ok(recorded)
}

/// Two short messages of a member that claims to lead. They would move the commit index back to an
/// early entry of its own term, and the next entry would then truncate everything after it.
pub async fn fallen_commit(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    for number in 0..20 {
        world.record(&world.ledger.evidence(3, 100 + number)).await;
    }
    let liar = follower(&world);
    world.notes.fault("forged commits");
    let later = (term(&world) + 1, liar);
    let before = (later.0, 5);
    let commits = tampering::beat(world.now_ms(), later, before);
    broadcast(&world, liar, Lane::Append, &commits).await;
    let blank = tampering::append(world.now_ms(), later, Some(before), Payload::Blank);
    broadcast(&world, liar, Lane::Append, &blank).await;
    records_soon(&world, 1, "a forged commit").await?;
    world.crash(&world.ids(), false).await;
    world.start_all().await;
    records_soon(&world, 2, "a restart").await?;
    world.settle().await?;
    check(&world, &Oracle::default())
}

/// The leader tells one follower that a proposal is committed which no other member has. Raft cannot
/// notice this. The follower must stop at the next certificate, and the others must continue.
pub async fn false_commit(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    records_soon(&world, 1, "the start").await?;
    // Until nothing is in flight, so that the forged entry is the next one.
    tokio::time::sleep(Duration::from_secs(1)).await;
    let (liar, id) = (world.leader().unwrap(), follower(&world));
    world.notes.fault("forged commits");
    world.set_deceived(id);
    let core = world.core(id).unwrap();
    let (status, now_ms) = (core.status(), world.now_ms());
    let last = (status.term, status.last_log_index.unwrap());
    let proposal = canonical::encode(&v1::Proposal {
        timestamp_ms: now_ms,
        ..v1::Proposal::default()
    });
    let (ballot, payload) = ((status.term, liar), Payload::Normal(&proposal[..]));
    let lie = tampering::append(now_ms, ballot, Some(last), payload);
    let lie = tampering::committing(&lie).unwrap();
    core.handle(liar, Lane::Append, lie).await.unwrap();
    // The second proposal contains the certificate of the first.
    for number in [2, 3] {
        records_soon(&world, number, "a false commit").await?;
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    if world.stop_cause(id) != Some(StopCause::Diverged) {
        let what = format!("{id} goes on with a block that no other member has");
        return Err(Violation::of("a_deceived_member_stops", what));
    }
    world.notes.mark(Mark::DeceivedMemberStopped);
    world.retire(id).await;
    world.settle().await?;
    check(&world, &Oracle::default())
}

/// A follower sends messages in the leader's term, with a time that is a day ahead. The others must
/// still accept the leader.
pub async fn silenced_leader(world: Arc<World>) -> Result<(), Violation> {
    const DAY_MS: u64 = 86_400_000;
    begin(&world).await;
    let (liar, before) = (follower(&world), term(&world));
    world.notes.fault("forged times");
    let early = canonical::encode(&v1::Proposal {
        timestamp_ms: world.now_ms() + DAY_MS,
        ..v1::Proposal::default()
    });
    for number in 0..6 {
        let lie = tampering::append(
            world.now_ms(),
            (before, liar),
            None,
            Payload::Normal(&early),
        );
        broadcast(&world, liar, Lane::Append, &lie).await;
        tokio::time::sleep(Duration::from_secs(2)).await;
        records_soon(&world, number, "a forged time").await?;
    }
    if term(&world) != before {
        return Err(Violation::of(NAME, "a healthy leader was given up"));
    }
    world.settle().await?;
    check(&world, &Oracle::default())
}

/// A leader makes itself the only voter, and leaves. The others must remain a majority.
pub async fn only_voter(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    let liar = world.leader().unwrap();
    world.notes.fault("forged configuration");
    let nodes = world.ids().into_iter().map(|id| (id, ())).collect();
    let now = world.core(liar).unwrap().status();
    let last = (now.term, now.last_log_index.unwrap());
    let lie = Payload::Membership((vec![vec![liar]], nodes));
    let lie = tampering::append(world.now_ms(), (now.term, liar), Some(last), lie);
    broadcast(&world, liar, Lane::Append, &lie).await;
    world.crash(&[liar], false).await;
    records_soon(&world, 1, "a forged configuration").await?;
    world.settle().await?;
    check(&world, &Oracle::default())
}
