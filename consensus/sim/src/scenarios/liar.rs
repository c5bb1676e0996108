//! A scenario with one member that sends false requests and answers to everybody while the others
//! work and restart. Then it is silent forever.
//!
//! It must never cause two conflicting certificates or the loss of an acknowledged entry, no other
//! member may stop for good, and the ledger must continue without it. The number of members is
//! even. With an odd number, the liar and half of the others could commit an entry, and the liar
//! and the other half could elect a leader that lacks it. Certified entries would be safe even
//! then.
//!
//! Raft cannot prevent one case: a member that follows the liar applies what the liar claims to be
//! committed, and stops at the next certificate, which contradicts it. The scenario ends there, and
//! counts this.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::{Inbound as _, Lane, StopCause};
use tokio::time::Instant;

use crate::invariants::Violation;
use crate::lies::Liar;
use crate::network::{Delivery, MessageTamper};
use crate::notes::Mark;
use crate::oracle::Oracle;
use crate::planted::Planted;
use crate::storm::{begin, check};
use crate::world::World;

/// How long it lies, in simulated time.
const LIES_FOR: Duration = Duration::from_secs(20);
/// The pause between two of its requests, in milliseconds.
const PAUSE_MS: (u64, u64) = (1, 60);
/// How many of 1,000 requests it answers falsely.
const ANSWERED: u64 = 300;
const CLIENTS: u64 = 2;

pub async fn lying_member(world: Arc<World>) -> Result<u64, Violation> {
    begin(&world).await;
    let me = *world.rng.pick(&world.ids()).unwrap();
    let ledger = &world.ledger;
    let (chain_id, key) = (ledger.chain.id, ledger.cosign_key(me));
    let liar = Liar::new(me, world.setup.members, chain_id, key, world.rng.fork());
    let liar = Arc::new(liar);
    world.lies(me);
    world.network.tamper_messages(message_tamper(&world, &liar));

    let oracle = Oracle::default();
    let until = Instant::now() + LIES_FOR;
    let clients: Vec<_> = (1..=CLIENTS)
        .map(|name| {
            let rng = world.rng.fork();
            tokio::spawn(oracle.clone().client(world.clone(), name, rng, until))
        })
        .collect();
    let rng = world.rng.fork();
    while Instant::now() < until {
        send_forged(&world, &liar).await;
        tokio::time::sleep(Duration::from_millis(rng.between(PAUSE_MS.0, PAUSE_MS.1))).await;
        if check_nodes(&world, me)? {
            return Ok(oracle.acknowledged().len() as u64);
        }
        // One of the others at a time restarts, and asks everybody what it voted for and signed.
        if rng.per_mille(4) {
            let others: Vec<u64> = world.ids().into_iter().filter(|id| *id != me).collect();
            let one = *rng.pick(&others).unwrap();
            world.crash(&[one], rng.per_mille(500)).await;
            tokio::time::sleep(Duration::from_millis(rng.between(0, 2_000))).await;
            world.try_start(one).await?;
        }
    }
    for client in clients {
        client.await.unwrap();
    }
    if check_nodes(&world, me)? {
        return Ok(oracle.acknowledged().len() as u64);
    }
    world.network.honest();
    world.retire(me).await;
    world.settle().await?;
    check(&world, &oracle)?;
    Ok(oracle.acknowledged().len() as u64)
}

/// Lets the liar see the messages to it, and answer requests.
fn message_tamper(world: &Arc<World>, liar: &Arc<Liar>) -> MessageTamper {
    let (liar, notes, rng) = (liar.clone(), world.notes.clone(), world.rng.fork());
    Arc::new(move |from, to, lane, request| {
        if from != liar.me && to != liar.me {
            return Delivery::Unchanged;
        }
        liar.observe_request(from, request);
        if to != liar.me || !rng.per_mille(ANSWERED) {
            return Delivery::Unchanged;
        }
        let Some(answer) = liar.answers(from, lane, request) else {
            return Delivery::Unchanged;
        };
        notes.fault("lie: answer");
        if liar.is_rollback_check(lane, request) {
            notes.mark(Mark::LiarAskedForPromises);
        }
        Delivery::Answered(answer)
    })
}

/// Sends a request to one of the others.
async fn send_forged(world: &Arc<World>, liar: &Arc<Liar>) {
    let newest = world.running().into_iter().find_map(|(_, core)| {
        let newest = core.certified().borrow().clone()?;
        Some(newest.to_proto())
    });
    if let Some(newest) = newest {
        liar.observe_certificate(newest);
    }
    let running = world.running().into_iter();
    let others: Vec<_> = running.filter(|(id, _)| *id != liar.me).collect();
    let Some((to, core)) = world.rng.pick(&others).cloned() else {
        return;
    };
    let forged = liar.next_request(world.now_ms());
    world.notes.fault(forged.what);
    let mark = blake3::hash(&forged.request).to_hex();
    let (what, me) = (forged.what, liar.me);
    world
        .trace
        .event(format_args!("{me}>{to} {what} {}", &mark[..8]));
    // With this planted bug, the transport does not authenticate the sender.
    let from = match world.setup.planted {
        Planted::NamesUnchecked => *world.rng.pick(&world.ids()).unwrap(),
        _ => me,
    };
    let (liar, notes) = (liar.clone(), world.notes.clone());
    tokio::spawn(async move {
        match core.handle(from, forged.lane, forged.request).await {
            Ok(answer) => liar.is_answered(forged.lane, &answer),
            Err(_) if forged.lane == Lane::Snapshot => notes.mark(Mark::LiarsCopyRejected),
            Err(_) => {}
        }
    });
}

/// Checks that the others continue. Returns whether one of them stopped because it was deceived.
fn check_nodes(world: &World, liar: u64) -> Result<bool, Violation> {
    for (id, core) in world.running() {
        let status = core.status();
        if id != liar && status.leader == Some(liar) {
            world.notes.mark(Mark::LiarLed);
        }
        if id != liar && world.stop_cause(id) == Some(StopCause::Diverged) {
            world.set_deceived(id);
            world.notes.mark(Mark::DeceivedMemberStopped);
            return Ok(true);
        }
        world.check_stop(id);
    }
    world.notes.check().map(|()| false)
}
