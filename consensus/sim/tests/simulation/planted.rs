//! Tests that the invariants detect planted bugs. `sim --planted` runs all of them.

use cairn_sim::hunt::{hunt, table};
use cairn_sim::invariants::{no_two_certified_headers_conflict, same_log_same_roots};
use cairn_sim::logs;
use cairn_sim::planted::Planted;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::liars::{alarms, two_faced_leader};
use cairn_sim::world::{Setup, World};
use std::sync::Arc;
use std::time::Duration;

#[test]
fn a_two_faced_leader_gets_no_two_headers_certified_and_is_noticed() {
    logs();
    let scenario = |world: Arc<World>| async move {
        let (leader, deceived) = two_faced_leader(&world).await;
        let next = world.ledger.evidence(1, 9);
        world
            .core(leader)
            .unwrap()
            .submit(vec![next], cairn_proto::v1::WaitFor::Certified)
            .await;
        tokio::time::sleep(Duration::from_secs(1)).await;
        for id in deceived {
            let fork = world.core(id).unwrap().status().log_fork.unwrap();
            let named = format!("member {leader}, leader of term ");
            assert!(fork.starts_with(&named), "{fork}");
        }
        let roots = same_log_same_roots::check(&world);
        let certified = no_two_certified_headers_conflict::check(&world);
        (alarms(&world), roots, certified)
    };
    let (alarms, roots, certified) = simulate(3, Setup::FOUR, scenario).0;
    assert!(
        roots.is_err(),
        "followers applied different blocks, which the checker must see"
    );
    assert_eq!(certified, Ok(()), "but no two of them were certified");
    assert!(alarms > 0, "and members raised the alarm");
}

#[test]
fn under_a_policy_that_only_detects_two_conflicting_certificates_are_caught() {
    logs();
    let setup = Setup {
        threshold: Some(2),
        ..Setup::FOUR
    };
    let scenario = |world: Arc<World>| async move {
        two_faced_leader(&world).await;
        no_two_certified_headers_conflict::check(&world)
    };
    let caught = simulate(3, setup, scenario).0;
    println!("caught: {}", caught.expect_err("the checker must see it"));
}

mod extended {
    use super::*;

    /// Some planted bugs of different kinds.
    /// Guarded by `under_a_policy_that_only_detects_two_conflicting_certificates_are_caught`.
    #[test]
    fn planted_bugs_are_caught_within_their_budgets() {
        const QUICK: [Planted; 9] = [
            Planted::ReturnsTooEarly,
            Planted::CommitTravelsTooEarly,
            Planted::InstallInPlace,
            Planted::EarlierTermsCounted,
            Planted::CopyKeepsOldMembers,
            Planted::VoteNotSynced,
            Planted::NoTailMarker,
            Planted::GuardNotSynced,
            Planted::StaleAcknowledgements,
        ];
        for bug in table().iter().filter(|bug| QUICK.contains(&bug.planted)) {
            let caught = hunt(bug).unwrap_or_else(|| panic!("{} is not caught", bug.what));
            assert_eq!(caught.without, Ok(()), "{}, without it", bug.what);
            println!("{}: after {} seeds: {}", bug.what, caught.seeds, caught.by);
        }
    }
}
