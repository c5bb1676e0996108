//! What a listing or a watch does before edition 11, without the indexes of two institutions.

use super::watching::{changes, id, summary, watch_line, write};
use super::*;
use crate::search::indexes::hiding;

fn ledger() -> Ledger {
    let mut ledger = edition_10();
    write(&mut ledger, &[("a", 1)]);
    write(&mut ledger, &[("a", 2)]);
    ledger
}

#[test]
fn one_node_cannot_omit_a_change_unless_its_index_is_trusted() {
    let node = hiding(Node::start(&ledger()));
    let dead = format!("--node {}", crate::fake::dead_url());
    for flags in ["", &dead] {
        let all = changes(&node, HEALTH, flags);
        assert_eq!(summary(&all), ["write a=v1", "write a=v2", "current"]);
        assert_eq!(all[2]["rests_on"], "log");
    }
    let trusted = changes(&node, HEALTH, "--trust-one-index");
    assert_eq!(summary(&trusted), ["write a=v1", "current"]);
    assert_eq!(trusted[1]["rests_on"], "one-index");
}

mod slow {
    use cairn_ledger::verify::facts::indexes::MAX_UNREAD_LEAVES;

    use super::*;

    #[test]
    fn a_long_log_is_read_only_on_request() {
        let mut ledger = ledger();
        ledger.grow(MAX_UNREAD_LEAVES / 10);
        let node = Node::start(&ledger);
        let second = node.beside(2, |routes| routes);
        let list = format!("kv list --author {} -o json", id(HEALTH));
        let dead = format!(" --node {}", crate::fake::dead_url());
        for line in [list.clone(), watch_line(HEALTH, "")] {
            for (nodes, is_retryable) in [("", false), (&dead[..], true)] {
                let error = fails(&node.args(&words(&format!("{line}{nodes}"))), 1);
                let error = &serde_json::from_str::<Value>(&error).unwrap()["error"];
                assert_eq!(error["cause"], "TOO_FEW_INDEXES");
                assert_eq!(error["retryable"], is_retryable);
                let message = error["message"].as_str().unwrap();
                lists::has_all(message, &["--node", "--no-index", "--trust-one-index"]);
            }
        }
        assert!(node.requests::<v1::ListEntriesRequest>().is_empty());

        let list = format!("kv list --author {}", id(HEALTH));
        let rests_on = |node: &Node, flags: &str| {
            let listing = json(&node.args(&words(&format!("{list} {flags}"))));
            assert_eq!(lists::column(&listing, "text"), "v2");
            listing["rests_on"].clone()
        };
        assert_eq!(rests_on(&node, "--trust-one-index"), "one-index");
        assert_eq!(rests_on(&node, "--no-index"), "log");
        let first = node.beside(1, |routes| routes);
        assert_eq!(
            rests_on(&first, &format!("--node {}", second.url)),
            "two-indexes"
        );

        // A watch that resumes has little to read.
        let seen = changes(&node, HEALTH, "--trust-one-index");
        let cursor = seen.last().unwrap()["cursor"].as_str().unwrap();
        node.change(|ledger| write(ledger, &[("a", 3)]));
        let rest = changes(&node, HEALTH, &format!("--cursor {cursor}"));
        assert_eq!(summary(&rest), ["write a=v3", "current"]);
    }
}
