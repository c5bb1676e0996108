//! Tests with leaders that leave an entry out, and with honest ones that seem to.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::{Core, Inbound as _, Lane, SubmitRejected};
use cairn_ledger::data::admission::Admitted;
use cairn_proto::v1;
use cairn_sim::frames::{self, Frame};
use cairn_sim::lottery::REGISTRAR;
use cairn_sim::network::Delivery;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::omission::{
    Omission, WITHIN, commit, false_complaints, is_complaint, omit, one_leader, roles, stayed,
    two_leaders,
};
use cairn_sim::world::{Setup, World};
use cairn_sim::{logs, tampering};
use tokio::time::{Instant, sleep};

const SECOND: Duration = Duration::from_secs(1);
const SETUPS: [Setup; 3] = [Setup::THREE, Setup::FOUR, Setup::FIVE];

fn term(world: &World, node: u64) -> u64 {
    world.core(node).unwrap().status().term
}

async fn submit(core: &Core, entry: &Admitted) -> Result<(), SubmitRejected> {
    core.submit(vec![entry.clone()], v1::WaitFor::Committed)
        .await[0]
}

fn state(core: &Core, entry: &Admitted) -> v1::EntryState {
    core.entry_status(&entry.id).unwrap().state()
}

/// Lets the leader drop `entry`, and submits it to `node`.
async fn omitted(world: &World, leader: u64, node: u64, entry: &Admitted) -> Core {
    let tamper = omit(&[leader], entry, Omission::Acknowledges);
    world.network.tamper_messages(tamper);
    let core = world.core(node).unwrap();
    submit(&core, entry).await.unwrap();
    core
}

#[test]
fn an_omitted_entry_is_committed_within_30_s_whatever_the_leader_answers() {
    logs();
    for (seed, omission) in (0..).zip(Omission::ALL) {
        let setup = SETUPS[seed as usize % SETUPS.len()];
        simulate(seed, setup, |world| async move {
            let (leader, followers) = roles(&world).await;
            let entry = world.ledger.evidence(3, 1);
            let tamper = omit(&[leader], &entry, omission);
            world.network.tamper_messages(tamper);
            let took = commit(&world, followers[0], &entry).await.unwrap();
            assert_ne!(world.leader(), Some(leader));
            println!("{} members, {omission:?}: {took:?}", setup.members);
        });
    }
}

#[test]
fn a_leader_that_records_all_other_entries_is_deposed() {
    logs();
    let scenario = |world| one_leader(world, Omission::Acknowledges);
    simulate(0, Setup::THREE, scenario).0.unwrap();
}

#[test]
fn two_of_five_members_that_omit_an_entry_in_turn_delay_it_less_than_30_s() {
    logs();
    for (seed, omission) in (0..4).zip(Omission::ALL) {
        let took = simulate(seed, Setup::FIVE, |world| two_leaders(world, omission)).0;
        println!("{omission:?}: {:?}", took.unwrap());
    }
}

#[test]
fn false_complaints_remove_no_honest_leader() {
    logs();
    for (seed, setup) in (0..).zip(SETUPS) {
        simulate(seed, setup, false_complaints).0.unwrap();
    }
}

#[test]
fn a_deposed_leader_can_neither_claim_a_later_term_nor_be_elected_for_a_minute() {
    logs();
    simulate(1, Setup::THREE, |world| async move {
        let (leader, followers) = roles(&world).await;
        let entry = world.ledger.evidence(3, 1);
        world
            .network
            .tamper_messages(omit(&[leader], &entry, Omission::Acknowledges));
        commit(&world, followers[0], &entry).await.unwrap();
        let successor = world.leader().unwrap();
        let before = term(&world, successor);
        let (claim, last) = ((before + 1, leader), (before, 1_000));
        for id in followers {
            let beat = tampering::beat(world.now_ms(), claim, last);
            for request in [beat, tampering::vote(world.now_ms(), claim, last)] {
                let answer = world
                    .core(id)
                    .unwrap()
                    .handle(leader, Lane::Control, request)
                    .await;
                assert!(answer.unwrap_err().contains("is not accepted as leader"));
            }
        }
        // Nor does it end its successor's term with an answer.
        world
            .network
            .tamper_messages(Arc::new(move |_, to, lane, request| {
                match frames::read(lane, request) {
                    Frame::Append { .. } if to == leader => {
                        Delivery::Answered(tampering::higher(claim))
                    }
                    _ => Delivery::Unchanged,
                }
            }));
        sleep(5 * SECOND).await;
        world.network.honest();
        let successor = world.core(successor).unwrap();
        assert!(
            successor
                .transfer_leadership_to(Some(leader))
                .await
                .is_err()
        );
        assert_eq!(successor.status().term, before);
        sleep(60 * SECOND).await;
        assert_eq!(
            successor.transfer_leadership_to(Some(leader)).await,
            Ok(leader)
        );
    });
}

#[test]
fn a_deposed_leader_is_elected_again_if_no_other_emerges() {
    logs();
    simulate(1, Setup::THREE, |world| async move {
        let (leader, followers) = roles(&world).await;
        let (entry, before) = (world.ledger.evidence(3, 1), term(&world, leader));
        let omit = omit(&[leader], &entry, Omission::Acknowledges);
        world
            .network
            .tamper_messages(Arc::new(move |from, to, lane, request| match frames::read(
                lane, request,
            ) {
                Frame::PreVote(_) if from != leader => Delivery::Lost,
                _ => omit(from, to, lane, request),
            }));
        let core = world.core(followers[0]).unwrap();
        submit(&core, &entry).await.unwrap();
        sleep(13 * SECOND).await;
        // After a restart, it needs votes.
        world.crash(&[leader], false).await;
        world.start(leader).await.unwrap();
        sleep(6 * SECOND).await;
        assert_eq!(core.status().term, before, "it was not deposed");
        sleep(6 * SECOND).await;
        assert!(core.status().term > before && core.status().leader == Some(leader));
        let other = world.ledger.evidence(3, 2);
        assert!(commit(&world, followers[1], &other).await.unwrap() < SECOND);
    });
}

/// An older version answers the new requests like any other kind that it does not know.
#[test]
fn older_members_count_for_no_majority_and_a_minority_goes_on_following() {
    logs();
    for (setup, has_majority) in [(Setup::FIVE, true), (Setup::FOUR, false)] {
        simulate(1, setup, |world| async move {
            let (leader, followers) = roles(&world).await;
            let (entry, older) = (world.ledger.evidence(3, 1), followers[0]);
            let omit = omit(&[leader], &entry, Omission::Acknowledges);
            world
                .network
                .tamper_messages(Arc::new(move |from, to, lane, request| {
                    if to == older && is_complaint(lane, request) {
                        return Delivery::Replaced([&[u8::MAX], &request[1..]].concat().into());
                    }
                    omit(from, to, lane, request)
                }));
            let committed = commit(&world, followers[1], &entry).await;
            assert_eq!(committed.is_ok(), has_majority, "{committed:?}");
            assert_eq!(world.leader() != Some(leader), has_majority);
            let (core, other) = (
                world.core(followers[1]).unwrap(),
                world.ledger.evidence(3, 2),
            );
            assert_eq!(core.status().leader_omissions, 1);
            submit(&core, &other).await.unwrap();
            sleep(SECOND).await;
            assert_eq!(state(&core, &other), v1::EntryState::Certified);
        });
    }
}

#[test]
fn an_entry_that_only_one_member_cannot_forward_is_recorded_without_an_election() {
    logs();
    simulate(1, Setup::THREE, |world| async move {
        let (leader, followers) = roles(&world).await;
        let (node, before) = (followers[0], term(&world, leader));
        world
            .network
            .tamper_messages(Arc::new(move |from, _, lane, _| {
                if from == node && lane == Lane::Forward {
                    Delivery::Lost
                } else {
                    Delivery::Unchanged
                }
            }));
        commit(&world, node, &world.ledger.evidence(3, 1))
            .await
            .unwrap();
        sleep(WITHIN).await;
        stayed(&world, before).unwrap();
    });
}

#[test]
fn an_entry_that_becomes_inadmissible_removes_no_leader() {
    logs();
    let setup = Setup {
        lotteries: Some(6),
        ..Setup::THREE
    };
    simulate(1, setup, |world| async move {
        let (leader, followers) = roles(&world).await;
        let before = term(&world, leader);
        let entry = world.ledger.evidence_of(REGISTRAR, 3, 1);
        let core = omitted(&world, leader, followers[0], &entry).await;
        sleep(6 * SECOND).await;
        assert_eq!(state(&core, &entry), v1::EntryState::Pending);
        let revocation = world.ledger.revocation(REGISTRAR, &world.ids());
        commit(&world, leader, &revocation).await.unwrap();
        sleep(WITHIN).await;
        stayed(&world, before).unwrap();
        assert_eq!(state(&core, &entry), v1::EntryState::Unknown);
        assert_eq!(
            submit(&core, &entry).await,
            Err(SubmitRejected::SignerUnknown)
        );
    });
}

#[test]
fn a_refusal_is_passed_on_once_the_node_finds_its_reason_itself() {
    logs();
    let setup = Setup {
        lotteries: Some(6),
        ..Setup::THREE
    };
    simulate(1, setup, |world| async move {
        let (leader, followers) = roles(&world).await;
        let (node, until) = (followers[0], Instant::now() + SECOND);
        // The node learns of the revocation after the leader has refused the entry.
        world
            .network
            .tamper_messages(Arc::new(move |_, to, lane, _| {
                if to == node && lane == Lane::Append && Instant::now() < until {
                    Delivery::Lost
                } else {
                    Delivery::Unchanged
                }
            }));
        let revocation = world.ledger.revocation(REGISTRAR, &world.ids());
        commit(&world, leader, &revocation).await.unwrap();
        let (core, entry) = (
            world.core(node).unwrap(),
            world.ledger.evidence_of(REGISTRAR, 3, 1),
        );
        assert_eq!(
            submit(&core, &entry).await,
            Err(SubmitRejected::SignerUnknown)
        );
        assert!(Instant::now() >= until);
        assert_eq!(state(&core, &entry), v1::EntryState::Unknown);
    });
}

#[test]
fn full_blocks_excuse_a_leader_for_as_long_as_they_last() {
    logs();
    simulate(1, Setup::THREE, |world| async move {
        let (leader, followers) = roles(&world).await;
        let (entry, before) = (world.ledger.evidence(3, 1), term(&world, leader));
        let core = omitted(&world, leader, followers[0], &entry).await;
        let refused = world.ledger.evidence(3, 2);
        let drops = omit(&[leader], &entry, Omission::Acknowledges);
        let refuses = omit(&[leader], &refused, Omission::Refuses("QUEUE_FULL"));
        world
            .network
            .tamper_messages(Arc::new(move |from, to, lane, request| {
                match refuses(from, to, lane, request) {
                    Delivery::Unchanged => drops(from, to, lane, request),
                    delivery => delivery,
                }
            }));
        for block in 10..15 {
            let entries = (0..500).map(|number| world.ledger.evidence(block, number));
            let leader = world.core(leader).unwrap();
            leader
                .submit(entries.collect(), v1::WaitFor::Committed)
                .await;
            sleep(4 * SECOND).await;
            assert_eq!(
                submit(&core, &refused).await,
                Err(SubmitRejected::QueueFull)
            );
            assert_eq!(state(&core, &refused), v1::EntryState::Unknown);
        }
        stayed(&world, before).unwrap();
        sleep(WITHIN - 4 * SECOND).await;
        assert_eq!(state(&core, &entry), v1::EntryState::Certified);
    });
}

#[test]
fn slow_disks_excuse_a_leader() {
    logs();
    simulate(1, Setup::THREE, |world| async move {
        for id in world.ids() {
            world.set_sync(id, Some(Duration::from_millis(1_400)));
        }
        let (leader, followers) = roles(&world).await;
        let (entry, before) = (world.ledger.evidence(3, 1), term(&world, leader));
        omitted(&world, leader, followers[0], &entry).await;
        for number in 2..12 {
            commit(&world, leader, &world.ledger.evidence(3, number))
                .await
                .unwrap();
        }
        stayed(&world, before).unwrap();
    });
}

#[test]
fn an_outage_in_which_entries_are_refused_causes_no_election() {
    logs();
    let setup = Setup {
        members: 5,
        ..Setup::LONE_NOTARY
    };
    simulate(1, setup, |world| async move {
        roles(&world).await;
        world.crash(&[1], false).await;
        sleep(5 * SECOND).await;
        let leader = world.leader().unwrap();
        let node = if leader == 2 { 3 } else { 2 };
        let (entry, before) = (world.ledger.evidence(3, 1), term(&world, leader));
        let core = omitted(&world, leader, node, &entry).await;
        // These are rejected, and fill the blocks that wait for the notary's cosignature.
        let (kind, body) = (
            v1::EntryKind::Evidence,
            bytes::Bytes::from(vec![0; 1_000_000]),
        );
        for nonce in 0..68 {
            let large = world
                .ledger
                .signed_by_members(kind, body.clone(), &[2 + nonce % 2], nonce);
            commit(&world, leader, &large).await.unwrap();
        }
        world.network.honest();
        sleep(WITHIN).await;
        let refusal = submit(&core, &world.ledger.evidence(3, 2)).await;
        assert_eq!(refusal, Err(SubmitRejected::TailTooLong));
        assert_eq!(state(&core, &entry), v1::EntryState::Pending);
        stayed(&world, before).unwrap();
        world.start(1).await.unwrap();
        sleep(WITHIN / 2).await;
        assert_eq!(state(&core, &entry), v1::EntryState::Certified);
    });
}
