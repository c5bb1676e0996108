//! The benchmark, short: it runs from the peak to the last row. What it measures fails no test.

use cairn_testnet::TestFolder;

use crate::{printed, testnet};

#[test]
fn a_node_is_asked_for_more_than_it_can_do_and_all_groups_are_counted() {
    let data = TestFolder::new().unwrap();
    let options = ["bench", "--seconds=1", "--times=2", "--connections=100"];
    let output = testnet(data.path(), &options);
    let text = printed(&output);
    assert!(output.status.success(), "{text}");
    for row in [
        "an echo,",
        "the node,",
        "2 × the peak: citizens",
        "gates",
        "the operator",
    ] {
        assert!(
            text.lines().any(|line| line.starts_with(row)),
            "{row}: {text}"
        );
    }
}

#[test]
fn honest_clients_are_measured_beside_every_kind_of_stranger() {
    let data = TestFolder::new().unwrap();
    let output = testnet(data.path(), &["bench", "--strangers", "--seconds=1"]);
    let text = printed(&output);
    assert!(output.status.success(), "{text}");
    for row in ["watchers", "answers that nobody reads", "silent sockets"] {
        assert!(text.contains(row), "{row}: {text}");
    }
}

#[test]
fn a_replica_is_measured_from_its_first_copy_to_the_surge() {
    let data = TestFolder::new().unwrap();
    let options = [
        "bench",
        "--replica",
        "--codes=2000",
        "--seconds=1",
        "--nodes=3",
    ];
    let output = testnet(data.path(), &options);
    let text = printed(&output);
    assert!(output.status.success(), "{text}");
    for row in [
        "first copy of 2,000",
        "the replica,",
        "age behind",
        "members' appends",
    ] {
        assert!(
            text.lines().any(|line| line.starts_with(row)),
            "{row}: {text}"
        );
    }
}

#[test]
fn a_city_is_measured_from_its_first_codes_to_a_new_member() {
    let data = TestFolder::new().unwrap();
    let output = testnet(data.path(), &["bench", "--city=2000", "--seconds=1"]);
    let text = printed(&output);
    assert!(output.status.success(), "{text}");
    for part in [
        "issue up to 2,000",
        "a document waited",
        "status proofs of a replica",
        " 0 further copies",
        "empty member",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn a_history_is_measured_from_its_lottery_to_the_return_of_a_member() {
    let data = TestFolder::new().unwrap();
    let output = testnet(data.path(), &["bench", "--history=200"]);
    let text = printed(&output);
    assert!(output.status.success(), "{text}");
    for part in [
        "the desk's start",
        "restore --disaster-recovery",
        "without a snapshot",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn linearizable_reads_are_compared_with_local_reads() {
    let data = TestFolder::new().unwrap();
    let output = testnet(data.path(), &["bench", "--linearizable", "--seconds=1"]);
    let text = printed(&output);
    assert!(output.status.success(), "{text}");
    for part in ["ms longer", "times as many linearizable reads"] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn every_public_read_is_answered_and_measured() {
    let data = TestFolder::new().unwrap();
    let options = ["bench", "--reads=1000", "--seconds=1", "--nodes=3"];
    let output = testnet(data.path(), &options);
    let text = printed(&output);
    assert!(output.status.success(), "{text}");
    for route in &cairn_proto::http::ROUTES {
        let name = route.method.rsplit('/').next().unwrap();
        let is_read = !["SubmitEntry", "CheckEntry"].contains(&name)
            && !route.method.contains("InboxService");
        assert_eq!(
            text.contains(&format!("\n{name} ")),
            is_read,
            "{name}: {text}"
        );
    }
}

#[test]
fn a_register_is_compared_with_documents_and_with_a_small_one() {
    let data = TestFolder::new().unwrap();
    let options = ["bench", "--register=1200", "--seconds=1", "--nodes=3"];
    let output = testnet(data.path(), &options);
    let text = printed(&output);
    assert!(output.status.success(), "{text}");
    for part in [
        "put up to 1,200",
        "200 documents",
        "narrow prefix",
        "history against",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    // A method that only fails has no answers.
    assert!(!text.contains(" 0 a second"), "{text}");
}
