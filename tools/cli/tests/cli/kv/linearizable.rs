//! Which reads are linearizable, and what happens if no node can serve such a read.

use std::process::Output;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_client::settings::Settings;
use cairn_client::{evidence, session};
use cairn_ledger::hash;
use tokio::runtime::Runtime;
use tonic::{Code, Status};

use super::watching::{id, write};
use super::*;
use crate::fake::error;
use crate::fake::genesis::OFFICES;
use crate::monitor::stories::document;

/// A node that has missed the revocation of the licence and the recording of the minutes. A linearizable read makes it
/// catch up, as the read barrier does.
fn lagging_node() -> Node {
    let mut ledger = Ledger::current();
    record(&mut ledger, "valid", 1);
    let node = Node::start(&ledger);
    record(&mut ledger, "revoked", 2);
    write(&mut ledger, &[("later", 1)]);
    document(&mut ledger, "minutes", v1::Visibility::Public);
    let newest = Arc::new(Mutex::new(Some(ledger)));
    with_barrier(&node, move |ledger| {
        if let Some(newest) = newest.lock().unwrap().take() {
            *ledger = newest;
        }
        Ok(())
    });
    node
}

/// Runs `barrier` for each request for which a node runs the read barrier.
fn with_barrier(
    node: &Node,
    barrier: impl Fn(&mut Ledger) -> Result<(), Status> + Clone + Send + 'static,
) {
    macro_rules! before {
        ($request:ty, $needs_barrier:expr) => {
            let barrier = barrier.clone();
            node.hook(move |backend, request: $request| {
                let needs_barrier: fn(&Ledger, &$request) -> bool = $needs_barrier;
                if !request.local && needs_barrier(&backend.ledger, &request) {
                    barrier(&mut backend.ledger)?;
                }
                crate::fake::node::Rpc::answer(request, backend)
            });
        };
    }
    before!(v1::GetValueRequest, |_, _| true);
    before!(v1::ListVersionsRequest, |_, request| request.from_version
        == 0);
    before!(v1::BatchGetVersionsRequest, |_, _| true);
    before!(v1::BatchGetValuesRequest, |_, request| request.at_tree_size
        == 0);
    before!(v1::GetMapProofRequest, |ledger, request| {
        let proof = ledger.map_receipt(&request.namespace, &request.key).proof;
        request.namespace == cairn_ledger::apps::evidence::NAMESPACE
            && proof.unwrap().value.is_empty()
    });
}

/// Runs a command with the default limit on the age.
fn run(node: &Node, line: &str) -> Output {
    let mut command = cairn(&node.args(&words(line)));
    command.env_remove("CAIRN_MAX_AGE").output().unwrap()
}

fn result_of(node: &Node, line: &str) -> Value {
    let output = run(node, &format!("{line} -o json"));
    assert!(output.status.success(), "{line}: {output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

fn error_of(node: &Node, line: &str) -> Value {
    let output = run(node, &format!("{line} -o json"));
    assert!(output.stdout.is_empty(), "{line}: {output:?}");
    serde_json::from_slice::<Value>(&output.stderr).unwrap()["error"].clone()
}

fn list_line() -> String {
    format!("kv list --author {}", id(HEALTH))
}

fn show_line(title: &str) -> String {
    format!("evidence show {}", hash::plain(title.as_bytes()))
}

#[test]
fn reads_see_every_certified_write_unless_they_are_local() {
    for (flags, is_current) in [
        ("", true),
        (" --local", false),
        (" --max-age 31", false),
        (" --max-age any", false),
    ] {
        let expected = if is_current { "revoked" } else { "valid" };
        for command in ["get", "history"] {
            let facts = result_of(&lagging_node(), &format!("{}{flags}", read_line(command)));
            assert_eq!(facts["text"], expected, "{command}{flags}");
        }
        let listing = result_of(&lagging_node(), &format!("{}{flags}", list_line()));
        let expected = if is_current { "v1 revoked" } else { "valid" };
        assert_eq!(lists::column(&listing, "text"), expected, "{flags}");
        let shown = run(&lagging_node(), &format!("{}{flags}", show_line("minutes")));
        assert_eq!(
            shown.status.code(),
            Some(if is_current { 0 } else { 3 }),
            "{flags}"
        );
    }
}

#[test]
fn without_a_quorum_only_local_reads_work_and_the_error_names_the_flag() {
    let mut ledger = Ledger::current();
    record(&mut ledger, "valid", 1);
    document(&mut ledger, "minutes", v1::Visibility::Public);
    let node = Node::start(&ledger);
    node.renews();
    with_barrier(&node, |_| {
        Err(error(
            Code::Unavailable,
            "READ_NOT_CONFIRMED",
            "too few members respond",
        ))
    });
    assert_eq!(
        result_of(&node, &format!("{} --local", read_line("get")))["text"],
        "valid"
    );
    result_of(&node, &show_line("minutes"));
    let watched = run(&node, &format!("kv watch --once --author {}", id(HEALTH)));
    assert!(watched.status.success(), "{watched:?}");
    for line in [
        read_line("get"),
        read_line("history"),
        list_line(),
        show_line("absent"),
    ] {
        let error = error_of(&node, &format!("{line} --timeout 3"));
        assert_eq!(error["cause"], "READ_NOT_CONFIRMED", "{error}");
        assert_eq!(error["retryable"], true);
        assert!(
            error["message"].as_str().unwrap().contains("add --local"),
            "{error}"
        );
    }
}

#[test]
fn a_listing_needs_one_linearizable_read() {
    let node = lagging_node();
    let barriers = Arc::new(Mutex::new(0));
    let counted = Arc::clone(&barriers);
    with_barrier(&node, move |_| {
        *counted.lock().unwrap() += 1;
        Ok(())
    });
    result_of(&node, &list_line());
    assert_eq!(*barriers.lock().unwrap(), 1);
}

#[test]
fn a_session_that_knows_edition_11_refuses_an_absence_from_an_earlier_edition() {
    let mut ledger = Ledger::of(chain("upgraded", 10, now_ms()));
    let change = v1::RulesChange {
        rules_version: 11,
        from_height: ledger.header().height + 2,
    };
    ledger.submit(EntryKind::RulesChange, &OFFICES, &[], &change);
    let earlier = ledger.clone();
    ledger.block(Vec::new());
    assert_eq!(ledger.header().rules_version, 11);

    let node = Node::start(&earlier);
    let mut settings = Settings::new(ledger.chain.id, [node.url.clone()]);
    settings.timeout = Duration::from_secs(3);
    let absent = hash::plain(b"absent");
    Runtime::new().unwrap().block_on(async {
        let session = session::connect(&settings).await.unwrap();
        evidence::find(&session, &absent).await.unwrap();
        node.change(|served| *served = ledger);
        evidence::find(&session, &absent).await.unwrap();
        node.change(|served| *served = earlier);
        let failure = evidence::find(&session, &absent).await.unwrap_err();
        assert_eq!(failure.cause_key(), "READ_NOT_CONFIRMED");
        evidence::find(&session.local(), &absent).await.unwrap();
    });
}

/// A node that responds like a read replica to the requests of these tests.
fn replica(ledger: &Ledger) -> Node {
    let node = Node::start(ledger);
    let refusal = || {
        error(
            Code::Unavailable,
            "MEMBERS_ONLY",
            "this node is a read replica",
        )
    };
    node.hook(move |_, _: v1::GetEntryStatusRequest| Err(refusal()));
    with_barrier(&node, move |_| Err(refusal()));
    node
}

#[test]
fn replicas_alone_fail_finally_and_a_member_serves_what_they_do_not() {
    let mut ledger = Ledger::current();
    record(&mut ledger, "valid", 1);
    let replica = replica(&ledger);
    // With this timeout, only an error that comes at once ends the command.
    let endless = "--timeout 9223372036854775807";
    for line in [
        read_line("get"),
        format!("{} --local", read_line("get")),
        list_line(),
        format!("{} --local", list_line()),
        format!("kv watch --author {}", id(HEALTH)),
    ] {
        let error = error_of(&replica, &format!("{line} {endless}"));
        assert_eq!(error["cause"], "MEMBERS_ONLY", "{error}");
        assert_eq!(error["retryable"], false);
        let message = error["message"].as_str().unwrap();
        assert!(
            message.contains("replicas do not serve registers"),
            "{message}"
        );
    }
    let error = error_of(&replica, &format!("{} {endless}", show_line("absent")));
    assert_eq!(error["retryable"], false);
    assert!(
        error["message"].as_str().unwrap().contains("add --local"),
        "{error}"
    );
    let is_absent = |node, flags: &str| {
        run(node, &format!("{} {flags}", show_line("absent")))
            .status
            .code()
            == Some(3)
    };
    assert!(is_absent(&replica, "--local"));

    let member = Node::start(&ledger);
    let both = format!("--replica {}", replica.url);
    assert_eq!(
        result_of(&member, &format!("{} {both}", read_line("get")))["text"],
        "valid"
    );
    assert!(is_absent(&member, &both));
}
