//! Commands of an authority: error messages, and checks before anything is submitted.

mod holders;
mod orders;

use cairn_ledger::canonical;
use cairn_ledger::code;
use cairn_proto::v1::{self, CodeStatus, EntryState, RejectReason};
use serde_json::Value;

use crate::ledger::{cairn, fails, json};
use crate::node::{Answers, Node};
use crate::scene::city::{City, code_of};

/// A city with an issuing authority, and a health office that approves.
struct Office {
    city: City,
    authority: String,
    health: String,
    keys: Vec<(&'static str, Vec<u8>)>,
}

impl Office {
    fn new() -> Office {
        let mut city = City::new();
        let [authority, health] = ["authority", "health"].map(|name| {
            let path = city.ledger.path(&format!("{name}.key"));
            json(&["key", "new", "--purpose", "author", "--out", &path]);
            path
        });
        let elsewhere = v1::CodeState {
            status: CodeStatus::Green.into(),
            sequence: 1,
            region: "nanjing".to_owned(),
            ..Default::default()
        };
        city.put(
            code::NAMESPACE,
            &code_of(200).0,
            canonical::encode(&elsewhere),
        );
        let codes = (0..9)
            .chain([200, 4_000])
            .map(|n| (code::NAMESPACE, code_of(n).0.to_vec()));
        let keys = codes.collect();
        Office {
            city,
            authority,
            health,
            keys,
        }
    }

    fn node(&self, states: &[EntryState]) -> Node {
        self.city.node_of_all(&self.keys, 1, states)
    }

    fn file(&self, name: &str, text: &str) -> String {
        let path = self.city.ledger.write(name, text.as_bytes());
        path.to_str().unwrap().to_owned()
    }

    fn codes(&self, name: &str, codes: &[u32]) -> String {
        let lines = codes.iter().map(|n| format!("{}\n", code_of(*n)));
        self.file(name, &format!("code\n{}", lines.collect::<String>()))
    }
}

/// Runs a command, and returns exit code, result and error output.
fn run(args: &[String]) -> (i32, Value, String) {
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    let output = cairn(&args).output().unwrap();
    let printed = serde_json::from_slice(&output.stdout).unwrap_or_default();
    let said = String::from_utf8(output.stderr).unwrap();
    (output.status.code().unwrap(), printed, said)
}

#[test]
fn a_wrong_command_about_codes_is_exit_2() {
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
fn a_check_in_of_what_is_no_code_here_is_rejected_before_it_leaves() {
    let office = Office::new();
    let node = office.node(&[EntryState::Certified]);
    let (id, one, two) = (
        office.city.id(),
        code_of(1).to_string(),
        code_of(4_000).to_string(),
    );
    let asked = [
        "--key",
        &office.authority,
        "--region",
        "suzhou",
        "--chain-id",
        &id,
    ];
    let asked = [&["code", "check-in", "--node", &node.url][..], &asked].concat();
    let said = fails(&[&asked[..], &[&one, &one]].concat(), 2);
    assert!(said.contains("is listed twice"), "{said}");
    let said = fails(&[&asked[..], &[&one, &two]].concat(), 1);
    assert!(
        said.contains("line 2: this code was never issued"),
        "{said}"
    );
    let file = office.codes("seen.csv", &[1, 200]);
    let said = fails(&[&asked[..], &["--from", &file]].concat(), 1);
    assert!(said.contains("seen.csv: 1 bad line"), "{said}");
    assert!(
        said.contains("line 3: this code is of region nanjing"),
        "{said}"
    );
    assert_eq!(node.submitted(), 0);
}

#[test]
fn what_the_rules_would_reject_is_not_handed_in() {
    let mut office = Office::new();
    let rule = (code::REGION_RULE_NAMESPACE, b"suzhou".to_vec());
    office.keys.push(rule);
    let node = Node::start(Answers {
        rejects: RejectReason::OrderRejectionExists,
        ..office
            .city
            .answers(&office.keys, 1, &[EntryState::Certified])
    });
    let id = office.city.id();
    let asked = ["--key", &office.authority, "--region", "suzhou"];
    let asked = [&asked[..], &["--chain-id", &id, "--node", &node.url]].concat();
    let order = hex::encode([7; 32]);
    let reject = ["code", "reject-order", "--order", &order];
    let reject = [&reject[..], &["--reason", "no ground"], &asked].concat();
    let said = fails(&reject, 1);
    assert!(
        said.contains("it was not submitted: ORDER_REJECTION_EXISTS"),
        "{said}"
    );
    let recognise = ["code", "recognise", "--regions", "a", "--statuses", "green"];
    let until = ["--until", "2020-01-01", "--ledger", &order];
    let said = fails(&[&recognise[..], &until, &asked].concat(), 2);
    assert!(said.contains("is in the past"), "{said}");
    assert_eq!(node.submitted(), 0);
}
