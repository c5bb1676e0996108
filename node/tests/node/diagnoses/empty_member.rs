//! What `doctor` says about a stopped member with an empty data directory.

use std::fs;

use cairn_node::Cause;
use serde_json::Value;

use super::NODE;
use super::operator::Operator;
use crate::fixture::eventually;

/// Waits until `doctor` has this cause. Returns its check of the node, and the next commands.
async fn diagnosis(operator: &Operator, cause: Cause) -> (Value, Vec<String>) {
    eventually(async || {
        let doctor = operator.report("doctor", NODE).await;
        if doctor["cause"] != cause.key() {
            return Err(doctor.to_string());
        }
        let mut checks = doctor["checks"].as_array().unwrap().iter();
        let node = checks.find(|check| check["name"] == "node").unwrap();
        let next = serde_json::from_value(doctor["next"].clone()).unwrap();
        Ok((node.clone(), next))
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn doctor_advises_the_start_of_an_empty_member_only_if_the_others_know_that_it_is_new() {
    let is_start = |command: &String| command.starts_with("cairn-node run");
    let mut operator = Operator::new();
    operator.cluster.start(1).await;
    operator.cluster.start(2).await;
    let (node, next) = diagnosis(&operator, Cause::DataUnknown).await;
    assert!(
        node["result"] == "wrong" && !next.iter().any(is_start),
        "{node}"
    );
    assert!(
        node["detail"].as_str().unwrap().ends_with("member 3"),
        "{node}"
    );
    let status = operator.report("status", NODE).await;
    assert_eq!(status["cause"], Cause::DataUnknown.key());

    operator.cluster.start(3).await;
    let (node, next) = diagnosis(&operator, Cause::NotRunning).await;
    assert!(
        node["result"] == "wrong" && next.iter().any(is_start),
        "{node}"
    );
    operator.cluster.form().await;
    operator.get_receipt().await;

    operator.cluster.stop(NODE).await;
    fs::remove_dir_all(operator.cluster.data(NODE)).unwrap();
    let (node, next) = diagnosis(&operator, Cause::DataLost).await;
    assert!(
        node["result"] == "wrong" && next[0].contains("recover"),
        "{node}"
    );
    assert!(!operator.cluster.data(NODE).exists());
    operator.run(NODE, &next).await;
    operator.get_receipt().await;
}
