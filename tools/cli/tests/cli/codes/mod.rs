//! Commands of an authority: error messages, and checks before anything is submitted.

pub mod court;
mod handouts;
mod holders;
mod orders;
mod renewals;
mod statements;

use cairn_proto::v1::{self, CodeStatus, EntryKind, RejectReason, Role};
use serde_json::Value;

use crate::command::{cairn, fails};
use crate::fake::genesis::{REGION, mandate};
use crate::scene::Scene;
use crate::scene::city::{ELSEWHERE, NEVER_ISSUED};
use crate::scene::codes::{GRANTERS, code as code_of};

/// A city whose authority may no longer order red. A health office approves its orders.
fn city() -> Scene {
    let mut city = Scene::city();
    let mandate = v1::Mandate {
        statuses: vec![CodeStatus::Green.into(), CodeStatus::Yellow.into()],
        ..mandate(REGION, Role::Health)
    };
    city.ledger.submit(
        EntryKind::MandateGrant,
        &GRANTERS,
        &mandate.authority,
        &mandate,
    );
    city
}

/// Writes a list of these codes, and returns its path.
fn write_codes(city: &Scene, name: &str, codes: &[u8]) -> String {
    let lines = codes.iter().map(|n| format!("{}\n", code_of(*n)));
    city.write(name, format!("code\n{}", lines.collect::<String>()))
}

/// Runs a command, and returns exit code, result and error output.
fn run(args: &[&str]) -> (i32, Value, String) {
    let output = cairn(args).output().unwrap();
    let printed = serde_json::from_slice(&output.stdout).unwrap_or_default();
    let stderr = String::from_utf8(output.stderr).unwrap();
    (output.status.code().unwrap(), printed, stderr)
}

#[test]
fn an_invalid_command_about_codes_is_exit_2() {
    let id = "5c".repeat(32);
    let long = "x".repeat(501);
    let issue = [
        "code",
        "issue",
        "--key",
        "k",
        "--region",
        "r",
        "--valid-days",
        "9",
        "--out",
        "o",
    ];
    let check_in = ["code", "check-in", "--key", "k", "--region", "r"];
    let decide = [
        "code",
        "decide",
        "--key",
        "k",
        "--appeal",
        &id,
        "--reasons",
        "f",
    ];
    let recognise = [
        "code",
        "recognise",
        "--key",
        "k",
        "--region",
        "r",
        "--ledger",
        &id,
    ];
    let reject = [
        "code",
        "reject-order",
        "--key",
        "k",
        "--order",
        &id,
        "--reason",
        "no",
    ];
    let others = ["--regions", "a", "--until", "2100-01-01"];
    let cases: [(&[&str], &[&str]); 13] = [
        (&issue, &[]),
        (&issue, &["--count", "0"]),
        (&check_in, &[]),
        (&check_in, &[&id, "--from", "f"]),
        (&check_in, &["5c"]),
        (&check_in, &[&id, "--observed-at", "yesterday"]),
        (&decide, &[]),
        (&decide, &["--grant", "--reject"]),
        (&decide, &["--reject", "--correcting-order", &id]),
        (&recognise, &others),
        (&recognise, &["--revoke", "--regions", "a"]),
        (&recognise, &["--statuses", "blue"]),
        (&reject, &["--region", &long]),
    ];
    for (command, more) in cases {
        fails(&[command, more].concat(), 2);
    }
}

#[test]
fn a_check_in_with_invalid_codes_is_not_submitted() {
    let city = city();
    let node = city.node();
    let [one, two] = [1, NEVER_ISSUED].map(|n| code_of(n).to_string());
    let key = city.key("authority");
    let common = node.args(&["code", "check-in", "--key", &key, "--region", REGION]);
    let stderr = fails(&[&common[..], &[&one, &one]].concat(), 2);
    assert!(stderr.contains("is listed twice"), "{stderr}");
    let stderr = fails(&[&common[..], &[&one, &two]].concat(), 1);
    assert!(
        stderr.contains("line 2: this code was never issued"),
        "{stderr}"
    );
    let file = write_codes(&city, "seen.csv", &[1, ELSEWHERE]);
    let stderr = fails(&[&common[..], &["--from", &file]].concat(), 1);
    assert!(stderr.contains("seen.csv: 1 bad line"), "{stderr}");
    assert!(
        stderr.contains("line 3: this code is of region nanjing"),
        "{stderr}"
    );
    assert_eq!(node.submitted().len(), 0);
}

#[test]
fn what_the_rules_would_reject_is_not_submitted() {
    let city = city();
    let node = city.node();
    node.hook(|_, _: v1::CheckEntryRequest| {
        Ok(v1::CheckEntryResponse {
            reason: RejectReason::OrderRejectionExists.into(),
            ..Default::default()
        })
    });
    let (key, health) = (city.key("authority"), city.key("health"));
    let common = node.args(&["--key", &key, "--approver-key", &health, "--region", REGION]);
    let order = hex::encode([7; 32]);
    let reject = ["code", "reject-order", "--order", &order];
    let reject = [&reject[..], &["--reason", "no ground"], &common].concat();
    let stderr = fails(&reject, 1);
    assert!(
        stderr.contains("it was not submitted: ORDER_REJECTION_EXISTS"),
        "{stderr}"
    );
    let recognise = ["code", "recognise", "--regions", "a", "--statuses", "green"];
    let until = ["--until", "2020-01-01", "--ledger", &order];
    let stderr = fails(&[&recognise[..], &until, &common].concat(), 2);
    assert!(stderr.contains("is in the past"), "{stderr}");
    assert_eq!(node.submitted().len(), 0);
}
