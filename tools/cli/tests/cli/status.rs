//! `cairn status` with nodes that do not report a leader.

use cairn_proto::v1;
use serde_json::Value;
use tonic::{Code, Status};

use crate::command::{cairn, stdout_of};
use crate::fake::Ledger;
use crate::scene::live::Live;

/// The status of a node that responds to `GetLeaderStatus` with this error.
fn node_that_fails_with(code: Code) -> Value {
    let live = Live::of(Ledger::current());
    (live.node).hook(move |_, _: v1::GetLeaderStatusRequest| Err(Status::new(code, "refused")));
    let done = cairn(&live.args(&["status", "-o", "json"])).assert();
    let status: Value = serde_json::from_str(&stdout_of(&done)).unwrap();
    assert_eq!(status["ledger"]["has_leader"], Value::Null);
    assert!(status["nodes"][0]["height"].is_u64(), "{status}");
    status["nodes"][0].clone()
}

#[test]
fn a_refused_request_is_reported_beside_the_certificate() {
    let node = node_that_fails_with(Code::PermissionDenied);
    assert!(
        node["error"].as_str().unwrap().contains("refused"),
        "{node}"
    );
}
