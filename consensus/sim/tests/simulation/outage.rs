//! What a node serves and reports while nothing can be certified.

use cairn_proto::v1;
use cairn_sim::scenarios::{self, Scenario};
use cairn_sim::storm::begin;
use cairn_sim::world::Setup;
use cairn_storage::Disk as _;

use crate::rollback::{crash, pause, record, run_with};

#[test]
fn a_node_that_starts_alone_knows_until_when_its_block_was_the_latest() {
    for entry_waits in [false, true] {
        run_with(1, Setup::THREE, |world| async move {
            begin(&world).await;
            record(&world, 30).await;
            pause().await;
            crash(&world, 3).await;
            pause().await;
            let core = world.core(1).unwrap();
            if entry_waits {
                core.submit(vec![world.ledger.evidence(2, 1)], v1::WaitFor::Certified)
                    .await;
            }
            pause().await;
            let served = || {
                let view = world.core(1).unwrap().view().unwrap();
                (view.height(), view.checkpoint().latest_as_of_ms())
            };
            let before = served();
            assert_eq!(core.status().applied_height > before.0, entry_waits);
            let (raft, ledger) = world.disks(1);
            raft.sync().and(ledger.disk().sync()).unwrap();
            world.crash(&[1, 2], true).await;
            world.start(1).await.unwrap();
            pause().await;
            assert_eq!(served(), before);
        });
    }
}

#[test]
fn cosigners_are_lost_with_the_lone_notary_but_not_with_a_department() {
    for (gone, is_lost) in [(1, true), (2, false)] {
        run_with(1, Setup::LONE_NOTARY, |world| async move {
            begin(&world).await;
            crash(&world, gone).await;
            pause().await;
            let status = world.core(3).unwrap().status();
            assert!(!status.quorum.unwrap().is_lost());
            assert_eq!(status.cosigners.unwrap().is_lost(), is_lost);
        });
    }
}

#[test]
fn a_member_whose_cosignatures_come_through_a_third_one_counts() {
    run_with(1, Setup::THREE, |world| async move {
        begin(&world).await;
        world.network.cut_one_way(2, 3);
        world.network.cut_one_way(3, 2);
        for _ in 0..3 {
            pause().await;
            assert!(!world.core(2).unwrap().cosigners().unwrap().is_lost());
        }
        crash(&world, 3).await;
        pause().await;
        assert!(world.core(2).unwrap().cosigners().unwrap().is_lost());
    });
}

mod slow {
    use super::*;

    #[test]
    fn every_likely_ledger_serves_reads_and_backups_while_nothing_is_certified() {
        for (seed, setup) in (0..).zip(Setup::LIKELY) {
            scenarios::run(seed, setup, Scenario::Outage)
                .outcome
                .unwrap();
        }
    }
}
