//! A single run succeeds only if it has compared a node of every member.

use super::auditor::Auditor;
use super::stories::city;
use crate::fake::genesis::MEMBERS;
use crate::fake::{Node, dead_url};

#[test]
fn a_run_updates_the_copy_and_fails_for_members_that_were_not_compared() {
    let ledger = city();
    let node = Node::for_auditors(&ledger);
    let nodes = MEMBERS.map(|member| node.beside(member, |routes| routes));
    let [first, second, third, fourth] = nodes.each_ref().map(|node| node.url.as_str());
    let names = Vec::from_iter(
        ledger
            .chain
            .members
            .members
            .iter()
            .map(|member| &member.institution[..]),
    );
    let auditor = Auditor::of(&ledger);

    let run = auditor.once_by_default(&[first], &[], 1);
    assert_eq!(auditor.height(), ledger.header().height);
    assert!(
        run.stderr.contains(&names[1..].join(", ")),
        "{}",
        run.stderr
    );
    auditor.once_by_default(&[first], &["--some-members"], 0);

    let silent = dead_url();
    let run = auditor.once_by_default(&[first, second, third, &silent], &["--timeout", "2"], 1);
    let expected = format!("would go undetected: {}.", names[3]);
    assert!(run.stderr.contains(&expected), "{}", run.stderr);

    auditor.once_by_default(&[first, second, third, fourth], &[], 0);
    Auditor::of(&ledger).once_by_default(&[first, second, third, fourth], &[], 0);
}
