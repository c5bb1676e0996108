//! What follows from certificates that lack a member, are old, or differ between nodes.

use super::*;

const NOW: u64 = 1_000_000;

fn members() -> v1::MemberSet {
    let member = |raft_id| v1::Member {
        raft_id,
        ..v1::Member::default()
    };
    v1::MemberSet {
        epoch: 0,
        members: (1..=4).map(member).collect(),
        policy: None,
    }
}

/// An answer with a certificate of `height`, cosigned by these members this long ago.
fn answer(height: u64, cosigned: &[(u64, u64)]) -> Answer {
    let cosigned = cosigned.iter().map(|(raft_id, age_ms)| {
        let at_ms = NOW - age_ms;
        (*raft_id, Cosigned { at_ms, height })
    });
    let cosigned: BTreeMap<u64, Cosigned> = cosigned.collect();
    let mut times: Vec<u64> = cosigned.values().map(|cosigned| cosigned.at_ms).collect();
    times.sort_unstable_by(|a, b| b.cmp(a));
    Answer {
        view: View {
            epoch: 0,
            height,
            header_hash: Hash([u8::try_from(height).unwrap(); 32]),
            tree_size: height,
            block_ms: NOW - 600_000,
            // Three members are a quorum.
            latest_as_of_ms: times[2],
            cosigned,
        },
        members: members(),
        has_leader: Ok(Some(true)),
        at_ms: NOW,
        took: Duration::from_millis(7),
    }
}

fn compared(answers: Vec<Result<Answer, String>>) -> Status {
    let nodes = (1..).map(|number| format!("node {number}"));
    compare(&nodes.zip(answers).collect::<Vec<_>>())
}

fn health_of_members(status: &Status) -> Vec<Health> {
    status.members.iter().map(|member| member.health).collect()
}

fn health_of_node(node: &NodeStatus) -> Health {
    node.answer.as_ref().unwrap().health
}

#[test]
fn a_member_without_a_recent_cosignature_is_unknown_and_the_ledger_healthy() {
    use Health::{Healthy, Unknown};
    let missing = compared(vec![Ok(answer(9, &[(1, 100), (2, 3_000), (3, 200)]))]);
    assert_eq!(
        health_of_members(&missing),
        [Healthy, Healthy, Healthy, Unknown]
    );
    assert_eq!(missing.members[3].cosigned, None);
    let ledger = missing.ledger.as_ref().unwrap();
    assert_eq!((ledger.health, ledger.age_ms), (Healthy, 3_000));

    let old = answer(9, &[(1, 100), (2, 3_000), (3, 200), (4, 40_000)]);
    let old = compared(vec![Ok(old)]);
    assert_eq!(health_of_members(&old), health_of_members(&missing));
    let last = old.members[3].cosigned.as_ref().unwrap();
    assert_eq!((last.height, last.age_ms), (9, 40_000));
}

#[test]
fn a_cosignature_that_only_another_node_shows_counts() {
    let one = answer(9, &[(1, 100), (2, 100), (3, 100)]);
    let other = answer(7, &[(1, 900), (2, 900), (4, 900)]);
    let status = compared(vec![Ok(one.clone()), Ok(other.clone())]);
    assert_eq!(health_of_members(&status), [Health::Healthy; 4]);
    let last = status.members[3].cosigned.as_ref().unwrap();
    assert_eq!((last.height, last.missing_blocks), (7, 2));
    // The same holds for what one node shows one after the other.
    let status = compared(vec![Ok(one.after(&other))]);
    assert_eq!(health_of_members(&status), [Health::Healthy; 4]);
}

#[test]
fn an_old_certificate_alone_does_not_show_whether_the_node_is_behind() {
    let old = || answer(9, &[(1, 60_000), (2, 60_000), (3, 60_000)]);
    let status = compared(vec![Ok(old())]);
    assert_eq!(status.ledger.as_ref().unwrap().health, Health::Unknown);
    assert_eq!(health_of_members(&status), [Health::Unknown; 4]);
    assert_eq!(health_of_node(&status.nodes[0]), Health::Unknown);

    // The ledger may be idle, so that both nodes have the same block.
    for height in [9, 12] {
        let newer = answer(height, &[(1, 100), (2, 100), (3, 100), (4, 100)]);
        let status = compared(vec![Ok(old()), Ok(newer)]);
        assert_eq!(status.ledger.as_ref().unwrap().health, Health::Healthy);
        assert_eq!(health_of_node(&status.nodes[0]), Health::Behind);
        assert_eq!(health_of_node(&status.nodes[1]), Health::Healthy);
        let behind = status.nodes[0].answer.as_ref().unwrap();
        assert_eq!(behind.missing_blocks, height - 9);
    }
}

#[test]
fn a_recent_certificate_without_a_leader_is_not_healthy() {
    use Health::{Healthy, NoLeader};
    let with = |has_leader| {
        Ok(Answer {
            has_leader: Ok(has_leader),
            ..answer(9, &[(1, 0), (2, 0), (3, 0), (4, 0)])
        })
    };
    for (reports, ledger, has_leader, nodes) in [
        (
            [Some(false), Some(false)],
            NoLeader,
            Some(false),
            [NoLeader, NoLeader],
        ),
        (
            [Some(false), Some(true)],
            Healthy,
            Some(true),
            [NoLeader, Healthy],
        ),
        (
            [Some(true), Some(true)],
            Healthy,
            Some(true),
            [Healthy, Healthy],
        ),
        ([None, Some(false)], Healthy, None, [Healthy, NoLeader]),
        ([None, None], Healthy, None, [Healthy, Healthy]),
    ] {
        let status = compared(reports.map(with).into());
        let found = status.ledger.as_ref().unwrap();
        assert_eq!((found.health, found.has_leader), (ledger, has_leader));
        assert_eq!(
            Vec::from_iter(status.nodes.iter().map(health_of_node)),
            nodes
        );
        assert_eq!(health_of_members(&status), [Healthy; 4]);
    }
}

#[test]
fn a_failed_request_for_the_leader_is_unknown_and_hides_no_fork() {
    let all = [(1, 0), (2, 0), (3, 0), (4, 0)];
    let mut other = answer(9, &all);
    other.view.header_hash = Hash([77; 32]);
    other.has_leader = Err("overloaded".to_owned());
    let status = compared(vec![Ok(answer(9, &all)), Ok(other)]);
    assert_eq!(health_of_node(&status.nodes[1]), Health::Unknown);
    assert!(status.fork.is_some());
}

#[test]
fn a_clock_that_is_behind_hides_no_missing_member() {
    let mut late = answer(9, &[(1, 0), (2, 0), (3, 0), (4, 60_000)]);
    late.at_ms = NOW - 60_000;
    let status = compared(vec![Ok(late)]);
    assert_eq!(status.members[3].health, Health::Unknown);
}

#[test]
fn nodes_without_an_answer_keep_their_reason_and_show_nothing() {
    let status = compared(vec![Err("refused".to_owned())]);
    assert_eq!((&status.ledger, status.members.len()), (&None, 0));
    assert_eq!(status.nodes[0].answer, Err("refused".to_owned()));
    let all = [(1, 0), (2, 0), (3, 0), (4, 0)];
    let status = compared(vec![Err("refused".to_owned()), Ok(answer(9, &all))]);
    assert_eq!(health_of_members(&status), [Health::Healthy; 4]);
    assert_eq!(status.nodes[0].answer, Err("refused".to_owned()));
}

#[test]
fn different_blocks_of_one_height_are_a_fork() {
    let all = [(1, 0), (2, 0), (3, 0), (4, 0)];
    let (one, mut other) = (answer(9, &all), answer(9, &all));
    let same = compared(vec![Ok(one.clone()), Ok(other.clone())]);
    assert_eq!(same.fork, None);
    other.view.header_hash = Hash([77; 32]);
    let status = compared(vec![Ok(one), Ok(other)]);
    let nodes = ["node 1", "node 2"].map(str::to_owned);
    assert_eq!(status.fork, Some(nodes));
}

#[test]
fn only_a_new_block_may_lack_cosignatures_that_are_on_their_way() {
    let mut lacking = answer(9, &[(1, 0), (2, 0), (3, 0)]);
    assert!(!may_lack_cosignatures(&lacking), "the block is old");
    lacking.view.block_ms = NOW - 50;
    assert!(may_lack_cosignatures(&lacking));
    let mut complete = answer(9, &[(1, 0), (2, 0), (3, 0), (4, 0)]);
    complete.view.block_ms = NOW - 50;
    assert!(!may_lack_cosignatures(&complete));
}
