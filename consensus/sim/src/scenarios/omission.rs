//! Scenarios with leaders that leave an entry out, and with members that falsely say so.
//!
//! A dishonest leader is an honest node whose requests are answered for it, so it goes on recording
//! all other entries.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use cairn_consensus::{Inbound as _, Lane};
use cairn_ledger::data::admission::Admitted;
use cairn_proto::v1;
use prost::Message as _;
use tokio::time::{Instant, sleep};

use super::forged::term;
use crate::frames::{self, Frame};
use crate::invariants::Violation;
use crate::network::{Delivery, MessageTamper};
use crate::notes::Mark;
use crate::oracle::Oracle;
use crate::raft_frames::Kind;
use crate::storm::{begin, check};
use crate::world::World;

const COMMITTED: &str = "an_omitted_entry_is_committed";
const STAYS: &str = "an_honest_leader_stays";

/// The longest time until an entry is committed, whatever the leader answers.
pub const WITHIN: Duration = Duration::from_secs(30);
/// For how long a member complains falsely: twice the time after which a leader is deposed.
const COMPLAINS_FOR: Duration = Duration::from_secs(20);
/// The number of a key that belongs to no author.
const STRANGER: u64 = 9_999;

/// What a leader does with a forwarded entry that it leaves out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Omission {
    Acknowledges,
    Refuses(&'static str),
    Silent,
}

impl Omission {
    pub const ALL: [Omission; 10] = [
        Omission::Acknowledges,
        Omission::Silent,
        Omission::Refuses("QUEUE_FULL"),
        Omission::Refuses("UNCERTIFIED_TAIL_TOO_LONG"),
        Omission::Refuses("NO_LEADER"),
        Omission::Refuses("NODE_STOPPED"),
        Omission::Refuses("ENTRY_INVALID"),
        Omission::Refuses("ALLOWANCE_SPENT"),
        Omission::Refuses("EVIDENCE_EXISTS"),
        Omission::Refuses("NO_SUCH_REASON"),
    ];
}

/// Lets the `dishonest` members leave `entry` out when they lead, and ignore complaints.
pub fn omit(dishonest: &[u64], entry: &Admitted, omission: Omission) -> MessageTamper {
    let (dishonest, entry) = (dishonest.to_vec(), entry.signed.clone());
    Arc::new(move |_, to, lane, request| {
        if !dishonest.contains(&to) {
            return Delivery::Unchanged;
        }
        if is_complaint(lane, request) {
            return Delivery::Answered(Bytes::new());
        }
        let forwarded = (lane == Lane::Forward).then(|| v1::ForwardRequest::decode(&request[..]));
        let entries = forwarded.and_then(Result::ok).unwrap_or_default().entries;
        let reason = match omission {
            _ if !entries.contains(&entry) => return Delivery::Unchanged,
            Omission::Silent => return Delivery::Lost,
            Omission::Acknowledges => "",
            Omission::Refuses(reason) => reason,
        };
        let rejected = vec![reason.to_owned(); entries.len()];
        Delivery::Answered(v1::ForwardResponse { rejected }.encode_to_vec().into())
    })
}

/// Whether a request passes entries on, or accuses a leader.
pub fn is_complaint(lane: Lane, request: &[u8]) -> bool {
    matches!(lane, Lane::Control | Lane::Append)
        && matches!(
            Kind::split(request),
            Some((Kind::Overdue | Kind::Accusation, _))
        )
}

/// The request that passes these entries on.
pub fn overdue(entries: &[&v1::SignedEntry]) -> Bytes {
    let encoded = entries.iter().map(|it| it.encode_length_delimited_to_vec());
    Kind::Overdue.frame(&encoded.collect::<Vec<_>>().concat())
}

/// Forms the cluster. Returns its leader and the followers.
pub async fn roles(world: &World) -> (u64, Vec<u64>) {
    begin(world).await;
    let leader = world.leader().unwrap();
    let followers = world.ids().into_iter().filter(|id| *id != leader);
    (leader, followers.collect())
}

/// Submits `entry` to `node` once. Returns how long it takes until it is committed.
pub async fn commit(world: &World, node: u64, entry: &Admitted) -> Result<Duration, Violation> {
    let (core, began, wait_for) = (
        world.core(node).unwrap(),
        Instant::now(),
        v1::WaitFor::Committed,
    );
    let answer = core.submit(vec![entry.clone()], wait_for).await[0];
    if answer.is_err_and(|refusal| refusal.is_caused_by_entry()) {
        let what = format!("{node} passed the leader's word on: {answer:?}");
        return Err(Violation::of(COMMITTED, what));
    }
    let status = core
        .wait(&entry.id, wait_for, began + WITHIN)
        .await
        .unwrap();
    if status.height == 0 {
        let what = format!("not in {WITHIN:?} after {answer:?}: {:?}", core.status());
        return Err(Violation::of(COMMITTED, what));
    }
    Ok(began.elapsed())
}

/// The leader leaves an entry out, while a client records others. Returns the entry's delay.
pub async fn one_leader(world: Arc<World>, omission: Omission) -> Result<Duration, Violation> {
    let (leader, followers) = roles(&world).await;
    let (oracle, entry) = (Oracle::default(), world.ledger.evidence(3, 1));
    let until = Instant::now() + Duration::from_secs(12);
    let client = tokio::spawn(
        oracle
            .clone()
            .client(world.clone(), 9, world.rng.fork(), until),
    );
    sleep(Duration::from_millis(world.rng.between(0, 1_000))).await;
    world.notes.fault("leader omits an entry");
    world
        .network
        .tamper_messages(omit(&[leader], &entry, omission));
    let took = commit(&world, *world.rng.pick(&followers).unwrap(), &entry).await?;
    let counted = |id: &u64| world.core(*id).unwrap().status().leader_omissions > 0;
    if world.leader() == Some(leader)
        || followers.iter().filter(|id| counted(id)).count() * 2 <= followers.len() + 1
    {
        let what = format!("{leader} still leads, or no majority has counted its omission");
        return Err(Violation::of(COMMITTED, what));
    }
    world.notes.mark(Mark::OmittingLeaderDeposed);
    client.await.unwrap();
    world.settle().await?;
    check(&world, &oracle)?;
    Ok(took)
}

/// Of five or more members, the leader and its successor leave an entry out. Returns its delay.
pub async fn two_leaders(world: Arc<World>, omission: Omission) -> Result<Duration, Violation> {
    let (leader, followers) = roles(&world).await;
    let (second, entry) = (followers[0], world.ledger.evidence(3, 1));
    let omit = omit(&[leader, second], &entry, omission);
    let (is_accused, has_led) = (AtomicBool::new(false), Arc::new(AtomicBool::new(false)));
    let led = has_led.clone();
    // The second one stands for election along with the others, and its requests arrive first.
    world
        .network
        .tamper_messages(Arc::new(move |from, to, lane, request| {
            let accuses = lane == Lane::Control && is_complaint(lane, request);
            is_accused.fetch_or(accuses, Ordering::Relaxed);
            let waits = is_accused.load(Ordering::Relaxed) && !led.load(Ordering::Relaxed);
            match frames::read(lane, request) {
                Frame::Append { .. } if from == second => led.store(true, Ordering::Relaxed),
                Frame::Append { .. } if waits && to == second => return Delivery::Lost,
                Frame::PreVote(_) if waits && from != second => return Delivery::Lost,
                _ => {}
            }
            omit(from, to, lane, request)
        }));
    world.notes.fault("two leaders omit an entry");
    let took = commit(&world, followers[1], &entry).await?;
    if !has_led.load(Ordering::Relaxed) {
        return Err(Violation::of(COMMITTED, "the second one never led"));
    }
    world.settle().await?;
    check(&world, &Oracle::default())?;
    Ok(took)
}

/// One of the scenarios with an omitting leader.
pub async fn any(world: Arc<World>) -> Result<Duration, Violation> {
    let omission = *world.rng.pick(&Omission::ALL).unwrap();
    if world.setup.members >= 5 && world.rng.per_mille(400) {
        two_leaders(world, omission).await
    } else {
        one_leader(world, omission).await
    }
}

/// A follower keeps accusing an honest leader, and passes on entries of all sorts: valid ones, which
/// have to be recorded, and others that no leader may record.
pub async fn false_complaints(world: Arc<World>) -> Result<(), Violation> {
    let (leader, followers) = roles(&world).await;
    let (liar, rng, before) = (followers[0], world.rng.fork(), term(&world));
    let ledger = &world.ledger;
    let unknown = ledger.evidence_of(STRANGER, 4, 0).signed;
    let mut forged = ledger.evidence(4, 0).signed;
    forged.signatures[0].signature = vec![1; 64].into();
    // The leader refuses this change, because its new node does not run.
    let mut next = ledger.chain.members.clone();
    next.epoch += 1;
    next.members.truncate(2);
    next.members.extend((11..16).map(|id| ledger.newcomer(id)));
    next.policy.as_mut().unwrap().threshold = 5;
    let change = ledger.change(&next, &world.ids()).signed;
    let until = Instant::now() + COMPLAINS_FOR;
    let mut accepted = Vec::new();
    while Instant::now() < until {
        let valid = ledger.evidence(5, rng.between(0, 30));
        let (request, has_valid) = match rng.between(0, 9) {
            0 => (overdue(&[&forged, &unknown]), false),
            1 => (overdue(&[&unknown; 1_025]), false),
            2 => (Kind::Overdue.frame(&rng.next().to_be_bytes()), false),
            _ => (overdue(&[&unknown, &change, &valid.signed]), true),
        };
        world.notes.fault("false complaint");
        let accusation = Kind::Accusation.frame(&leader.to_be_bytes());
        for id in &followers[1..] {
            let core = world.core(*id).unwrap();
            core.handle(liar, Lane::Control, accusation.clone())
                .await
                .unwrap();
            let answer = core.handle(liar, Lane::Append, request.clone()).await;
            if answer.is_ok() && !has_valid {
                return Err(Violation::of(STAYS, format!("{id} accepted {request:?}")));
            }
            accepted.extend(answer.is_ok().then_some(valid.id));
        }
        sleep(Duration::from_millis(rng.between(0, 400))).await;
    }
    // The last list is not replaced.
    sleep(WITHIN / 2).await;
    let core = world.core(leader).unwrap();
    if accepted
        .last()
        .is_none_or(|id| core.entry_status(id).unwrap().height == 0)
    {
        return Err(Violation::of(
            COMMITTED,
            "an entry that was passed on is not recorded",
        ));
    }
    stayed(&world, before)?;
    world.settle().await?;
    check(&world, &Oracle::default())
}

/// Checks that there was no election since `before`, and that no member has accused the leader.
pub fn stayed(world: &World, before: u64) -> Result<(), Violation> {
    let statuses = world.running().into_iter().map(|(_, core)| core.status());
    let omissions: u64 = statuses.map(|status| status.leader_omissions).sum();
    let now = term(world);
    if now != before || omissions > 0 {
        let what = format!("term {now} after {before}, and {omissions} omissions are counted");
        return Err(Violation::of(STAYS, what));
    }
    Ok(())
}
