//! Settings and backups that work, but that `doctor` must not call `ok`.

use std::fs;

use cairn_testnet::{Operator, http_get, until};
use serde_json::Value;

use super::{says, with_members};

/// The findings of `doctor` on machine 1 that have this name.
pub(super) fn findings(rig: &Operator, flags: &str, name: &str) -> Vec<Value> {
    let report = rig.node_json(1, &format!("doctor {flags}"));
    let checks = report["checks"].as_array().unwrap().iter();
    checks
        .filter(|check| check["name"] == name)
        .cloned()
        .collect()
}

#[test]
fn doctor_reports_clear_text_and_counts_no_backup_on_the_ledgers_disk() {
    let mut rig = with_members(3);
    let metrics_address = rig.ports(1).metrics;
    rig.stop(1);
    rig.edit_settings(1, |settings| {
        settings.insert("metrics".into(), metrics_address.to_string().into());
    });
    rig.serve(1);
    assert_eq!(findings(&rig, "", "TLS"), Vec::<Value>::new());
    let on_all_networks = format!("--grpc 0.0.0.0:{}", rig.ports(1).grpc.port());
    assert_eq!(
        findings(&rig, &on_all_networks, "TLS")[0]["result"],
        "check"
    );
    rig.node_ok(1, &format!("check {on_all_networks}"));

    let is_counted = || {
        let metrics = http_get(metrics_address, "/metrics");
        says(&metrics, "cairn_last_backup_timestamp_seconds ");
        !metrics.contains("cairn_last_backup_timestamp_seconds 0")
    };
    fs::create_dir(rig.path("local")).unwrap();
    rig.node_ok(1, "backup --to local");
    says(
        &rig.node_ok(1, "backups --from local --verify"),
        "is intact",
    );
    let finding = &findings(&rig, "", "backups")[0];
    assert_eq!(finding["cause"], "backup-missing");
    says(finding["detail"].as_str().unwrap(), "own disk");
    assert!(!is_counted());

    let other_disk = tempfile::tempdir_in("/dev/shm").unwrap();
    rig.node_ok(1, &format!("backup --to {}", other_disk.path().display()));
    rig.node_ok(1, "backup --to local");
    assert_eq!(findings(&rig, "", "backups")[0]["result"], "ok");
    until("true", || is_counted().to_string());
}
