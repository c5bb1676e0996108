//! Rejections of orders from the approval to the gate, and what commands say on a ledger before edition 7.

use cairn_client::system::now_ms;
use cairn_proto::v1::{self, CodeStatus, EntryKind, Role};
use serde_json::{Value, json};

use super::run;
use crate::fake::Ledger;
use crate::fake::genesis::{AUTHORITY, FREE_REGION, HEALTH, REGION, chain, mandate, public};
use crate::scene::codes::{DAY, GRANTERS, Order, code, issue};
use crate::scene::live::Live;

/// Code 1 is red for a week, and a check-in makes it yellow. The neighbouring region needs approvals, too. Returns
/// the order's id.
fn city(edition: u32) -> (Live, String) {
    let mut ledger = Ledger::of(chain("statements", edition, now_ms() - 600_000));
    let now = ledger.now;
    issue(&mut ledger, REGION, 1..=1, now + 300 * DAY);
    let mut order = Order::of(CodeStatus::Red, &[(1, 1)]);
    order.body.lapses_at_ms = now + 7 * DAY;
    order.body.set_on_lapse(CodeStatus::Green);
    let order = order.give(&mut ledger);
    let rule = v1::RegionRule {
        region: REGION.to_owned(),
        check_ins: 1,
        release_from: vec![CodeStatus::Red.into()],
        release_to: CodeStatus::Yellow.into(),
        stations: vec![public(HEALTH)],
        check_in_delay_ms: DAY,
        appeals_role: Role::Government.into(),
        ..Default::default()
    };
    ledger.submit(EntryKind::RegionRule, &GRANTERS, &[], &rule);
    let next_door = mandate(FREE_REGION, Role::Health);
    ledger.submit(
        EntryKind::MandateGrant,
        &GRANTERS,
        &public(AUTHORITY),
        &next_door,
    );
    ledger.advance_to(now_ms());
    (Live::of(ledger), order.to_string())
}

fn reject<'a>(key: &'a str, order: &'a str, more: &[&'a str]) -> Vec<&'a str> {
    let command = [
        "code",
        "reject-order",
        "--region",
        FREE_REGION,
        "--reason",
        "no ground",
    ];
    [&command[..], &["--key", key, "--order", order], more].concat()
}

#[test]
fn a_rejection_needs_its_approval_and_its_end_reaches_the_gate_with_any_newer_file() {
    let (city, order) = city(7);
    let (key, health) = (city.key("authority"), city.key("health"));
    let (exit, _, stderr) = run(&city.args(&reject(&key, &order, &[])));
    assert!(
        exit != 0 && stderr.contains("add --approver-key"),
        "{stderr}"
    );
    let draft = city.path("rejection.draft");
    city.run(&reject(&key, &order, &["--draft", &draft]));
    city.run(&[
        "entry", "sign", &draft, "--key", &health, "--yes", "--submit",
    ]);

    let [trust, newer] = ["gate.trust", "newer.trust"].map(|name| city.path(name));
    let rejection = format!("{FREE_REGION}/{order}");
    city.run(&[
        "trust",
        "export",
        "--out",
        &trust,
        "--rejection",
        &rejection,
    ]);
    let policy = city.write(
        "gate.toml",
        format!("rejections_of = [\"{FREE_REGION}\"]\n"),
    );
    let admits = || {
        let shown = city.run(&["pass", "show", &code(1).to_string()]);
        let pass = city.write("pass.txt", shown["pass"].as_str().unwrap());
        let verify = ["pass", "verify", "--from", &pass, "--trust", &trust];
        run(&[&verify[..], &["--policy", &policy]].concat()).0 == 0
    };
    assert!(admits());
    let end = reject(&key, &order, &["--end", "--approver-key", &health]);
    assert_eq!(city.run(&end)["leaf_index"], city.run(&end)["leaf_index"]);
    city.run(&["trust", "export", "--out", &newer]);
    assert_eq!(run(&["trust", "update", "--trust", &trust, &newer]).0, 0);
    assert!(!admits());
    // A daily export that still names it must go on working.
    let export = [
        "trust",
        "export",
        "--out",
        &trust,
        "--rejection",
        &rejection,
    ];
    let (exit, _, stderr) = run(&city.args(&export));
    assert!(
        exit == 0 && stderr.contains("by nanjing has ended"),
        "{stderr}"
    );
    assert!(!admits());

    let acts = city.run(&[
        "audit",
        "authority",
        &hex::encode(public(AUTHORITY)),
        "--as-object",
    ]);
    let newest = acts["acts"].as_array().unwrap().iter().rev().take(2);
    let newest: Value = newest
        .map(|act| json!([act["act_kind"], act["order"]]))
        .collect();
    assert_eq!(
        newest,
        json!([["rejection-revoked", order], ["order-rejected", order]])
    );
}

#[test]
fn before_edition_7_commands_warn_or_stop() {
    for edition in [6, 7] {
        let (city, order) = city(edition);
        let (key, health, one) = (
            city.key("authority"),
            city.key("health"),
            code(1).to_string(),
        );
        let letter = city.write("letter.txt", "not me");
        let authority = hex::encode(public(AUTHORITY));
        for command in [
            reject(&key, &order, &["--approver-key", &health]),
            vec![
                "code",
                "appeal",
                "--key",
                &key,
                "--code",
                &one,
                "--statement",
                &letter,
            ],
            vec![
                "code", "check-in", "--key", &health, "--region", REGION, &one,
            ],
            vec!["audit", "authority", &authority],
        ] {
            let (exit, _, stderr) = run(&city.args(&command));
            let names_edition = stderr.contains("edition 7") || stderr.contains("edition 8");
            let warns = stderr.contains("warning:") && names_edition;
            let remedy = match command[1] {
                _ if edition != 6 => None,
                // An authority's appeal would block the holder's own.
                "appeal" => Some("--displace-appeals"),
                "reject-order" => Some("--exceed-mandate"),
                "check-in" => Some("the authority has to end that with an order"),
                _ => None,
            };
            let expected = (
                i32::from(remedy.is_some()),
                edition == 6 && remedy.is_none(),
            );
            assert_eq!((exit, warns), expected, "{command:?}: {stderr}");
            assert!(stderr.contains(remedy.unwrap_or_default()), "{stderr}");
            if let Some(flag @ "--exceed-mandate") = remedy {
                assert!(!city.kinds().contains(&EntryKind::OrderRejection));
                city.run(&[&command[..], &[flag]].concat());
                assert!(city.kinds().contains(&EntryKind::OrderRejection));
            }
        }
        let in_eight_days = (now_ms() + 8 * DAY).to_string();
        let later = city.run(&["code", "status", &one, "--now-ms", &in_eight_days]);
        let expected = if edition == 6 { "yellow" } else { "green" };
        assert_eq!(later["effective_status"], expected);
    }
}
