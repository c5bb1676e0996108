//! Renewals: what is renewed, what is reported, and that a second run submits only what is missing.

use cairn_proto::v1::{CodeStatus, EntryKind};
use serde_json::{Value, json};

use super::{run, write_codes};
use crate::command::fails;
use crate::fake::Ledger;
use crate::fake::genesis::{AUTHORITY, REGION, chain, public};
use crate::scene::codes::{DAY, Order, code, issue};
use crate::scene::live::Live;

/// The codes 1 to 4 end tomorrow. 2 is red until then, and 3 is yellow for three days.
fn city(edition: u32) -> Live {
    let mut ledger = Ledger::of(chain("renewals", edition, cairn_client::system::now_ms()));
    let end_ms = ledger.now + DAY;
    issue(&mut ledger, REGION, 1..=4, end_ms);
    for (n, status, lapses_at_ms) in [
        (2, CodeStatus::Red, end_ms),
        (3, CodeStatus::Yellow, end_ms + 2 * DAY),
    ] {
        let mut order = Order::of(status, &[(n, 1)]);
        order.body.lapses_at_ms = lapses_at_ms;
        order.body.set_on_lapse(CodeStatus::Green);
        order.give(&mut ledger);
    }
    Live::of(ledger)
}

fn renew<'a>(key: &'a str, list: &'a str) -> Vec<&'a str> {
    let command = ["code", "renew", "--region", REGION, "--valid-days", "30"];
    [&command[..], &["--key", key, "--from", list]].concat()
}

#[test]
fn codes_are_renewed_once_and_restricted_ones_are_reported() {
    let city = city(7);
    let (key, later) = (city.key("authority"), city.path("later.csv"));
    let counts = |result: &Value| {
        json!(["renewed", "already_valid", "not_renewed", "entries"].map(|it| &result[it]))
    };
    // As if the first run was interrupted.
    let first = city.run(&renew(&key, &write_codes(&city, "first.csv", &[1])));
    assert_eq!(counts(&first), json!([1, 0, 0, 1]));
    let all = write_codes(&city, "all.csv", &[1, 2, 3, 4]);
    let whole = [renew(&key, &all), vec!["--not-renewed", &later]].concat();
    let incomplete = |args: &[&str]| {
        let (exit, result, stderr) = run(&city.args(&[args, &["-o", "json"]].concat()));
        assert!(exit == 1 && stderr.contains("INCOMPLETE"), "{stderr}");
        result
    };
    let result = incomplete(&whole);
    assert_eq!(counts(&result), json!([2, 1, 1, 1]));
    let held_back = json!([{"code": code(3).to_string(), "line": 4, "status": "yellow"}]);
    assert_eq!(result["not_renewed_codes"], held_back);
    assert_eq!(counts(&incomplete(&whole)), json!([0, 3, 1, 0]));
    assert_eq!(incomplete(&renew(&key, &later))["not_renewed"], 1);

    let status = |n: u8| city.run(&["code", "status", &code(n).to_string()]);
    let has_new_end =
        [1, 2, 3, 4].map(|n| status(n)["value"]["valid_until_ms"] == result["valid_until_ms"]);
    assert_eq!(has_new_end, [true, true, false, true]);
    assert_eq!(status(2)["effective_status"], "red");
    let authority = hex::encode(public(AUTHORITY));
    let acts = city.run(&["audit", "authority", &authority, "--as-object"]);
    let newest = acts["acts"].as_array().unwrap().last().unwrap();
    assert_eq!(
        json!([newest["act_kind"], newest["codes"], newest["until_ms"]]),
        json!(["codes-renewed", 2, result["valid_until_ms"]])
    );
}

#[test]
fn nothing_is_renewed_with_a_bad_list_or_an_earlier_edition() {
    for (edition, codes, expected) in [
        (7, [1, 9], "line 3: this code was never issued"),
        (6, [1, 2], "renewals need 7"),
    ] {
        let city = city(edition);
        let (key, list) = (
            city.key("authority"),
            write_codes(&city, "list.csv", &codes),
        );
        let stderr = fails(&city.args(&renew(&key, &list)), 1);
        assert!(stderr.contains(expected), "{stderr}");
        let overwrite = [renew(&key, &list), vec!["--not-renewed", &list]].concat();
        fails(&city.args(&overwrite), 2);
        let issued = city.write("issued.csv", "code,secret\n");
        for (other, exit) in [(issued.as_str(), 1), (key.as_str(), 2)] {
            let before = std::fs::read(other).unwrap();
            let overwrite = [renew(&key, &list), vec!["--not-renewed", other]].concat();
            fails(&city.args(&overwrite), exit);
            assert_eq!(std::fs::read(other).unwrap(), before);
        }
        assert_eq!(city.kinds().last(), Some(&EntryKind::StatusChunk));
    }
}
