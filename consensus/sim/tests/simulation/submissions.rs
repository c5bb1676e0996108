//! What a node tells a client about a submitted entry.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use cairn_consensus::{Core, Lane, NotAdmitted, SubmitOutcome, SubmitRejected};
use cairn_ledger::data::admission::Admitted;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{EntryState, WaitFor};
use cairn_sim::network::Delivery;
use cairn_sim::registers::PLAIN_AUTHOR;
use cairn_sim::scenarios::members::accepted;
use cairn_sim::storm::begin;
use cairn_sim::world::{Setup, World};
use futures::future::join_all;
use tokio::time::{Instant, sleep};

use crate::rollback::{pause, run_with};

const OFFICES: [u64; 3] = [1, 2, 3];
const NEW_KEY: u64 = 7_000;

fn in_seconds(seconds: u64) -> Instant {
    Instant::now() + Duration::from_secs(seconds)
}

/// Does what `SubmitEntry` does.
async fn submit(core: &Core, entry: &Admitted, wait_for: WaitFor) -> SubmitOutcome {
    let entry = core.admit(&canonical::encode(&entry.signed)).unwrap();
    let outcome = core.submit_and_wait(&entry, wait_for, in_seconds(1));
    outcome.await.unwrap()
}

/// Whether the awaited state was reached, and the entry's state.
async fn state(core: &Core, entry: &Admitted, wait_for: WaitFor) -> (bool, EntryState) {
    match submit(core, entry, wait_for).await {
        SubmitOutcome::Reached(report) => (true, report.status.state()),
        SubmitOutcome::NotReached(report) => (false, report.status.state()),
        outcome => panic!("{outcome:?}"),
    }
}

fn leader_and_followers(world: &World) -> (Core, Vec<u64>) {
    let leader = world.leader().unwrap();
    let mut followers = world.ids();
    followers.retain(|id| *id != leader);
    (world.core(leader).unwrap(), followers)
}

#[test]
fn a_recorded_entry_has_its_outcome_after_a_key_change_and_without_a_quorum() {
    run_with(1, Setup::THREE, |world| async move {
        begin(&world).await;
        let (leader, followers) = leader_and_followers(&world);
        let ledger = &world.ledger;
        let certified = ledger.evidence(1, 1);
        let reached = state(&leader, &certified, WaitFor::Certified).await;
        assert_eq!(reached, (true, EntryState::Certified));

        // Two members commit, but cannot certify.
        world.kill(&followers[..1]).await;
        let committed = ledger.evidence(1, 2);
        let rejected = ledger.signed_by_members(
            cairn_proto::v1::EntryKind::AuthorRevoke,
            bytes::Bytes::new(),
            &OFFICES,
            1,
        );
        let rekey = ledger.rekey(PLAIN_AUTHOR, NEW_KEY, &OFFICES);
        for entry in [&committed, &rejected, &rekey] {
            assert!(state(&leader, entry, WaitFor::Committed).await.0);
        }
        for has_quorum in [true, false] {
            if !has_quorum {
                world.kill(&followers).await;
                pause().await;
            }
            for (entry, expected, is_certified) in [
                (&certified, EntryState::Certified, true),
                (&committed, EntryState::Committed, false),
                (&rejected, EntryState::Rejected, false),
            ] {
                let reported = state(&leader, entry, WaitFor::Committed).await;
                assert_eq!(reported, (true, expected));
                let reported = state(&leader, entry, WaitFor::Certified).await;
                assert_eq!(reported, (is_certified, expected));
            }
        }

        let stranger = ledger.evidence_of(NEW_KEY + 1, 1, 3);
        for entry in [ledger.evidence(1, 3), stranger] {
            let admitted = leader.admit(&canonical::encode(&entry.signed));
            assert!(matches!(admitted, Err(NotAdmitted::SignerUnknown(_))));
        }
        let new = submit(
            &leader,
            &ledger.evidence_of(NEW_KEY, 1, 3),
            WaitFor::Certified,
        )
        .await;
        assert!(
            matches!(new, SubmitOutcome::Unavailable(SubmitRejected::NoQuorum(_))),
            "{new:?}"
        );
    });
}

#[test]
fn an_entry_that_only_the_leader_has_is_not_reported_as_reached() {
    run_with(1, Setup::FOUR, |world| async move {
        begin(&world).await;
        let (leader, followers) = leader_and_followers(&world);
        world.kill(&followers).await;
        let reported = state(&leader, &world.ledger.evidence(1, 1), WaitFor::Committed).await;
        assert_eq!(reported, (false, EntryState::Pending));
    });
}

#[test]
fn a_queued_entry_whose_key_is_replaced_first_is_refused_for_good() {
    run_with(1, Setup::FOUR, |world| async move {
        begin(&world).await;
        let (leader, _) = leader_and_followers(&world);
        let rekey = world.ledger.rekey(PLAIN_AUTHOR, NEW_KEY, &OFFICES);
        let entries = [rekey, world.ledger.evidence(1, 1)];
        let queued = leader.queue_in_order(&entries, WaitFor::Certified, in_seconds(1));
        assert_eq!(queued.await, (2, None));
        let outcome = leader.outcome(&entries[1], WaitFor::Certified, in_seconds(5));
        let refused = SubmitOutcome::Refused(SubmitRejected::SignerUnknown);
        assert_eq!(outcome.await, Ok(refused));
    });
}

/// The follower cannot know whether its first forward has reached the leader. The members could lower the threshold
/// again, and a copy of the entry would then be recorded.
#[test]
fn a_refusal_that_can_pass_is_not_final_once_the_entry_was_forwarded() {
    run_with(1, Setup::FOUR, |world| async move {
        begin(&world).await;
        let (_, followers) = leader_and_followers(&world);
        let cut_off = followers[0];
        let follower = world.core(cut_off).unwrap();
        let entry = world.ledger.rekey(PLAIN_AUTHOR, NEW_KEY, &OFFICES);
        let envelope = entry.signed.envelope.clone();
        let lose_forwards = Arc::new(move |_, _, lane, request: &bytes::Bytes| {
            if lane == Lane::Forward && memchr::memmem::find(request, &envelope).is_some() {
                Delivery::Answered(bytes::Bytes::new())
            } else {
                Delivery::Unchanged
            }
        });
        world.network.tamper_messages(lose_forwards);
        let raise_threshold = async {
            let mut next = world.ledger.chain.members.clone();
            next.epoch = 1;
            next.policy.as_mut().unwrap().threshold = 4;
            accepted(&world, &next, &OFFICES).await.unwrap();
            sleep(Duration::from_millis(500)).await;
            world
                .network
                .tamper_messages(Arc::new(|_, _, _, _| Delivery::Unchanged));
        };
        let submitted = follower.submit_and_wait(&entry, WaitFor::Certified, in_seconds(30));
        let (outcome, ()) = tokio::join!(submitted, raise_threshold);
        let in_doubt = SubmitOutcome::Unavailable(SubmitRejected::Unreachable);
        assert_eq!(outcome, Ok(in_doubt));

        // This is what a stream learns, which has queued the entry earlier.
        let outcome = follower.outcome(&entry, WaitFor::Certified, in_seconds(30));
        let dropped = SubmitOutcome::Dropped(SubmitRejected::ApprovalMissing);
        assert_eq!(outcome.await, Ok(dropped));

        let refused = SubmitOutcome::Refused(SubmitRejected::ApprovalMissing);
        assert_eq!(submit(&follower, &entry, WaitFor::Certified).await, refused);
    });
}

#[test]
fn calls_that_arrive_together_share_one_forward_and_keep_their_own_results() {
    const FORGED: u64 = 7;
    run_with(1, Setup::FOUR, |world| async move {
        begin(&world).await;
        let (_, followers) = leader_and_followers(&world);
        let follower = world.core(followers[0]).unwrap();
        let forwards = Arc::new(AtomicUsize::new(0));
        let counted = forwards.clone();
        world
            .network
            .tamper_messages(Arc::new(move |_, _, lane, _| {
                counted.fetch_add(usize::from(lane == Lane::Forward), Ordering::Relaxed);
                Delivery::Unchanged
            }));
        let call = async |number: u64| {
            let mut signed = world.ledger.evidence(1, number).signed;
            if number == FORGED {
                signed.signatures = world.ledger.evidence(1, 99).signed.signatures;
            }
            let mut admitted = follower
                .admit_in_group(vec![canonical::encode(&signed)])
                .await;
            let entry = admitted.remove(0).ok()?;
            assert_eq!(entry.signed, signed);
            match follower
                .submit_and_wait(&entry, WaitFor::Committed, in_seconds(5))
                .await
            {
                Ok(SubmitOutcome::Reached(report)) => {
                    Some(report.status.entry_id == entry.id.0[..])
                }
                outcome => panic!("{outcome:?}"),
            }
        };
        let results = join_all((1..=20).map(call)).await;
        let expected = Vec::from_iter((1..=20).map(|number| (number != FORGED).then_some(true)));
        assert_eq!(results, expected);
        assert_eq!(forwards.load(Ordering::Relaxed), 1);
    });
}
