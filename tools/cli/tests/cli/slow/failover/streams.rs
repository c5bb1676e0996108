//! Streams whose node falls behind, or stops.

use cairn_client::system::now_ms;
use cairn_proto::v1;
use futures::StreamExt as _;
use serde_json::Value;
use tonic::Code;

use super::{HOUR_MS, Moments, recent, words};
use crate::command::{cairn, fails, json, stderr_of, stdout_of};
use crate::fake::genesis::MEMBERS;
use crate::fake::{Node, error};

#[test]
fn a_watch_goes_on_at_another_node_when_its_own_is_cut_off() {
    let ledger = Moments::new();
    let (cut_off, healthy) = (Node::start(&recent(&ledger.earlier)), ledger.healthy());
    for (node, is_cut_off) in [(&cut_off, true), (&healthy, false)] {
        node.hook(move |backend, _: v1::WatchCheckpointsRequest| {
            let checkpoint = Some(backend.ledger.checkpoint());
            if is_cut_off {
                backend.ledger = backend.ledger.cosigned(&MEMBERS, now_ms() - HOUR_MS);
            }
            let newest = crate::fake::stream(vec![v1::WatchCheckpointsResponse { checkpoint }]);
            Ok(newest.chain(futures::stream::pending()).boxed())
        });
    }
    let watch = "checkpoint watch --count 2 --timeout 3 -o json";
    let line = ledger.line(watch, &[&cut_off.url, &healthy.url]);
    let shown = stdout_of(&cairn(&words(&line)).assert().success());
    let last: Value = serde_json::from_str(shown.lines().last().unwrap()).unwrap();
    assert_eq!(last["tree_size"], 3, "{shown}");
}

#[test]
fn a_watch_says_that_no_certificate_arrives_and_then_fails() {
    let ledger = Moments::new();
    let behind = ledger.behind();
    let line = ledger.line("checkpoint watch --timeout 3", &[&behind.url]);
    let stderr = stderr_of(&cairn(&words(&line)).assert().code(1));
    assert!(
        stderr.starts_with("note: no new certificate arrives"),
        "{stderr}"
    );
    assert!(stderr.contains("(NODE_BEHIND)"), "{stderr}");
}

#[test]
fn blocks_continue_at_another_node_and_never_end_early() {
    let ledger = Moments::new();
    let healthy = ledger.healthy();
    // Nodes of older versions end the stream without an error when they stop.
    for says_why in [true, false] {
        let stopping = ledger.healthy();
        stopping.hook(move |backend, request: v1::StreamBlocksRequest| {
            let sent = if request.first_height == 0 { 2 } else { 0 };
            let end = says_why.then(|| Err(error(Code::Unavailable, "NODE_STOPPING", "it stops")));
            let blocks = backend.stream_blocks(request)?.take(sent);
            Ok(blocks.chain(futures::stream::iter(end)).boxed())
        });
        let line = ledger.line("audit replay", &[&stopping.url, &healthy.url]);
        assert_eq!(json(&words(&line))["tree_size"], 3);
        let line = ledger.line("audit replay --timeout 1", &[&stopping.url]);
        fails(&words(&line), 1);
    }
}
