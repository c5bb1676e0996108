//! Orders, issues and other steps for health codes.

use std::fs;
use std::path::Path;

use cairn_client::system::now_ms;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_proto::v1::CodeStatus::{self, Green, Red, Yellow};
use cairn_proto::v1::{self, EntryKind, Role};
use serde_json::{Value, json};

use crate::command::cairn;
use crate::fake::Ledger;
use crate::fake::genesis::{AUTHORITY, FREE_REGION, HEALTH, REGION, chain, mandate, public};
use crate::scene::codes::{DAY, GRANTERS, Order, code, issue};
use crate::scene::live::Live;

const YELLOW_FOR_3_DAYS: &str = "--status yellow --lapses-days 3 --on-lapse green";
const RESIDENTS: &str = "name,id_card\nWang,11010519491231002X\nLi,E12345678\n";

/// What a command has printed.
struct Finished {
    result: Value,
    stderr: String,
}

/// Runs a command line, which has to exit with `exit`.
#[track_caller]
fn run(live: &Live, exit: i32, line: &str) -> Finished {
    let words = Vec::from_iter(line.split_whitespace().chain(["-o", "json"]));
    let is_offline = matches!(words[..2], ["intake", "register" | "test" | "list"]);
    let args = if is_offline { words } else { live.args(&words) };
    let output = cairn(&args).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(exit), "{line}: {stderr}");
    Finished {
        result: serde_json::from_slice(&output.stdout).unwrap_or_default(),
        stderr,
    }
}

/// Code 1 is red for 10 days, 2 is yellow for 7 days, and 3 is green.
fn household(mut ledger: Ledger) -> Live {
    let start_ms = ledger.now;
    issue(&mut ledger, REGION, 1..=3, start_ms + 60 * DAY);
    for (n, status, days) in [(1, Red, 10), (2, Yellow, 7)] {
        let mut order = Order::of(status, &[(n, 1)]);
        order.body.lapses_at_ms = start_ms + days * DAY;
        order.body.set_on_lapse(Green);
        order.give(&mut ledger);
    }
    Live::of(ledger)
}

fn ledger_since(start_ms: u64) -> Ledger {
    Ledger::of(chain("codes", NEWEST_RULES, start_ms))
}

fn list(live: &Live, codes: &[u8]) -> String {
    let lines = Vec::from_iter(codes.iter().map(|n| code(*n).to_string()));
    live.write("contacts.csv", format!("code\n{}\n", lines.join("\n")))
}

fn order(live: &Live, from: &str, more: &str) -> String {
    let [authority, health] = ["authority", "health"].map(|name| live.key(name));
    format!(
        "code order --key {authority} --approver-key {health} --region {REGION} --reason exposure --basis 12 \
         --contact 12345 --operator 7 --rule-version 1 --from {from} {more}"
    )
}

/// The statuses of the codes 1 to 3 in so many days.
fn statuses(live: &Live, days: u64) -> [Value; 3] {
    let at_ms = now_ms() + days * DAY;
    [1, 2, 3].map(|n| {
        let line = format!("code status {} --now-ms {at_ms}", code(n));
        run(live, 0, &line).result["effective_status"].take()
    })
}

fn restrict_mandate(live: &Live, statuses: &[CodeStatus]) {
    let narrow = v1::Mandate {
        statuses: statuses.iter().map(|status| i32::from(*status)).collect(),
        ..mandate(REGION, Role::Health)
    };
    live.node.change(|ledger| {
        ledger.submit(
            EntryKind::MandateGrant,
            &GRANTERS,
            &public(AUTHORITY),
            &narrow,
        )
    });
}

#[test]
fn an_order_leaves_out_whom_it_would_ease_and_changes_the_others() {
    let live = household(ledger_since(now_ms()));
    let contacts = order(&live, &list(&live, &[1, 2, 3]), YELLOW_FOR_3_DAYS);
    let file = live.path("contacts.left-out.csv");

    let expected = run(&live, 1, &format!("{contacts} --dry-run")).result;
    assert_eq!(
        json!([expected["codes"], expected["left_out"]]),
        json!([1, [2, 3]])
    );
    assert!(!Path::new(&file).exists());

    let first = run(&live, 1, &contacts);
    assert_eq!(
        json!([first.result["changed"], first.result["left_out"]]),
        json!([1, [2, 3]])
    );
    assert!(
        first.stderr.contains("INCOMPLETE") && first.stderr.contains("--ease"),
        "{}",
        first.stderr
    );
    assert_eq!(statuses(&live, 1), ["red", "yellow", "yellow"]);
    assert_eq!(statuses(&live, 5), ["red", "yellow", "green"]);

    let again = run(&live, 1, &contacts).result;
    assert_eq!(again["order_id"], first.result["order_id"]);
    assert_eq!(again["left_out_file"], file);

    run(
        &live,
        0,
        &order(&live, &file, &format!("{YELLOW_FOR_3_DAYS} --ease")),
    );
    assert_eq!(statuses(&live, 1), ["yellow"; 3]);
    assert_eq!(statuses(&live, 5), ["green"; 3]);
}

#[test]
fn an_order_needs_no_flag_to_be_stricter_to_release_or_to_correct() {
    let live = household(ledger_since(now_ms()));
    let red = "--status red --lapses-days 3 --on-lapse green";
    let cases = run(&live, 0, &order(&live, &list(&live, &[2, 3]), red));
    assert!(
        cases.stderr.contains("line 2: was yellow until"),
        "{}",
        cases.stderr
    );
    assert_eq!(statuses(&live, 1), ["red"; 3]);

    let id = cases.result["order_id"].as_str().unwrap();
    let correction = format!("{YELLOW_FOR_3_DAYS} --corrects {id}");
    run(&live, 0, &order(&live, &list(&live, &[2]), &correction));
    run(
        &live,
        0,
        &order(&live, &list(&live, &[1]), "--status green"),
    );
    assert_eq!(statuses(&live, 1), ["green", "yellow", "red"]);
}

#[test]
fn a_resume_file_remembers_who_was_left_out_and_no_file_is_replaced() {
    let live = household(ledger_since(now_ms()));
    let other = live.write("contacts.left-out.csv", "notes");
    let flags = format!("{YELLOW_FOR_3_DAYS} --receipt {}", live.path("order.json"));
    let contacts = order(&live, &list(&live, &[1, 3]), &flags);
    let first = run(&live, 1, &contacts).result;
    let again = run(&live, 1, &contacts).result;
    assert_eq!(
        json!([
            again["order_id"],
            again["entries"],
            again["left_out"],
            again["left_out_file"]
        ]),
        json!([
            first["order_id"],
            0,
            [2],
            live.path("contacts.left-out-2.csv")
        ])
    );
    assert_eq!(fs::read_to_string(other).unwrap(), "notes");

    let stderr = run(&live, 1, &format!("{contacts} --ease")).stderr;
    assert!(
        stderr.contains("different: whether restrictions are eased"),
        "{stderr}"
    );
    assert_eq!(statuses(&live, 1), ["red", "yellow", "yellow"]);
}

#[test]
fn a_code_that_the_mandate_protects_does_not_hold_up_the_others() {
    let live = household(ledger_since(now_ms()));
    restrict_mandate(&live, &[Yellow]);
    let flags = format!("{YELLOW_FOR_3_DAYS} --ease");
    let stderr = run(&live, 1, &order(&live, &list(&live, &[1, 3]), &flags)).stderr;
    assert!(stderr.contains("red status early"), "{stderr}");
    assert_eq!(statuses(&live, 1), ["red", "yellow", "yellow"]);
}

#[test]
fn a_clock_that_is_ahead_of_the_certificate_does_not_take_red_for_lapsed() {
    let live = household(ledger_since(now_ms() - 11 * DAY));
    let before = live.kinds();
    let result = run(
        &live,
        1,
        &order(&live, &list(&live, &[1]), YELLOW_FOR_3_DAYS),
    )
    .result;
    assert_eq!(
        json!([result["changed"], result["left_out"]]),
        json!([0, [2]])
    );
    assert_eq!(live.kinds(), before);
}

/// The command line that issues codes to the holders in `list`.
fn issue_to(live: &Live, region: &str, list: &str, out: &str) -> String {
    let key = live.key("authority");
    let holders = live.write("holders.csv", list);
    let out = live.path(out);
    format!(
        "code issue --key {key} --region {region} --valid-days 30 --holders {holders} --out {out}"
    )
}

#[test]
fn a_later_issue_needs_the_earlier_files_or_the_intent_to_give_second_codes() {
    let live = Live::of(Ledger::current().set_up());
    run(&live, 0, &issue_to(&live, REGION, RESIDENTS, "codes.csv"));
    run(&live, 0, &issue_to(&live, REGION, RESIDENTS, "codes.csv"));
    run(
        &live,
        0,
        &issue_to(&live, FREE_REGION, RESIDENTS, "elsewhere.csv"),
    );
    let [codes, more] = ["codes.csv", "more.csv"].map(|name| live.path(name));
    let written = fs::read_to_string(&codes).unwrap();
    assert!(
        written
            .lines()
            .next()
            .unwrap()
            .ends_with(",identity_check,name_check")
    );

    let updated = format!("{RESIDENTS}Zhao,E87654321\n");
    let before = live.kinds();
    let stderr = run(&live, 1, &issue_to(&live, REGION, &updated, "codes.csv")).stderr;
    assert!(stderr.contains("--issued"), "{stderr}");
    let later = issue_to(&live, REGION, &updated, "more.csv");
    for line in [later.clone(), format!("{later} --issued {more}")] {
        let stderr = run(&live, 1, &line).stderr;
        assert!(
            stderr.contains("SECOND_CODES") && stderr.contains("--second-codes"),
            "{stderr}"
        );
    }
    assert!(live.kinds() == before && !Path::new(&more).exists());

    let result = run(&live, 0, &format!("{later} --issued {codes}")).result;
    assert_eq!(
        json!([result["codes"], result["left_out"]]),
        json!([1, [2, 3]])
    );

    let again = issue_to(&live, REGION, &updated, "again.csv");
    let copy = live.write("copy.csv", fs::read(&more).unwrap());
    let before = live.kinds();
    let only_latest = format!("{again} --issued {more} --issued {copy} --issued {more}");
    let stderr = run(&live, 1, &only_latest).stderr;
    assert!(stderr.contains("have only 1 of them"), "{stderr}");
    // The file of an issue that was never recorded does not stand in for a missing file.
    let elsewhere = Live::of(Ledger::current().set_up());
    let strangers = "name,id_card\nA,E11111111\nB,E22222222\nC,E33333333\nD,E44444444\n";
    run(
        &elsewhere,
        0,
        &issue_to(&elsewhere, REGION, strangers, "unused.csv"),
    );
    let unused = elsewhere.path("unused.csv");
    let stderr = run(&live, 1, &format!("{again} --issued {unused}")).stderr;
    assert!(stderr.contains("SECOND_CODES"), "{stderr}");
    assert_eq!(live.kinds(), before);
    assert_eq!(
        run(&live, 0, &format!("{again} --second-codes")).result["codes"],
        3
    );
}

#[test]
fn no_edited_cell_in_a_file_of_issued_codes_gives_a_second_code() {
    let live = Live::of(Ledger::current().set_up());
    run(&live, 0, &issue_to(&live, REGION, RESIDENTS, "codes.csv"));
    let written = fs::read_to_string(live.path("codes.csv")).unwrap();
    let row = Vec::from_iter(written.lines().nth(1).unwrap().split(','));
    let before = live.kinds();
    let issue_with = |edited: String, exit: i32| {
        assert_ne!(edited, written);
        let file = live.write("edited.csv", &edited);
        let issue = issue_to(&live, REGION, RESIDENTS, "more.csv");
        let finished = run(&live, exit, &format!("{issue} --issued {file}"));
        assert_eq!(live.kinds(), before, "{edited}");
        finished
    };
    for edited in [
        written.replace("002X,", "002X ,"),
        written.replace(',', ", "),
        written.replace("002X", "002x"),
        written.replace("****", "***"),
        written.replace("1101****002X", "1101****0021"),
        written.replace(&format!("002X,{}", row[4]), "002X,zz"),
        written.to_uppercase(),
    ] {
        assert_eq!(issue_with(edited, 0).result["left_out"], json!([2, 3]));
    }
    let header = written.lines().next().unwrap().to_owned();
    assert!(
        issue_with(header, 1)
            .stderr
            .contains("there is no code in this file")
    );
    let other = "0a".repeat(32);
    for edited in [
        written.replace(row[0], &other),
        written.replace(row[1], &other),
        written.replace(row[1], "1.2E+63"),
        written.replace("salt,list_line,masked_identity", "a,b,c"),
    ] {
        let stderr = issue_with(edited, 1).stderr;
        assert!(
            stderr.contains("edited.csv") && stderr.contains("line 2:"),
            "{stderr}"
        );
    }
}

#[test]
fn a_person_without_a_code_leaves_an_order_or_a_renewal_incomplete() {
    let live = Live::of(Ledger::current().set_up());
    run(&live, 0, &issue_to(&live, REGION, RESIDENTS, "codes.csv"));
    let issued = format!("--issued {}", live.path("codes.csv"));
    let known = live.write("known.csv", "id_card\nE12345678\n");
    let cases = live.write("cases.csv", "id_card\nE12345678\nE87654321\n");
    let key = live.key("authority");
    for (from, exit, not_found, days) in [(&known, 0, json!([]), 3), (&cases, 1, json!([3]), 4)] {
        let red = format!("--status red --lapses-days {days} --on-lapse green {issued}");
        run(
            &live,
            exit,
            &order(&live, from, &format!("{red} --dry-run")),
        );
        let result = run(&live, exit, &order(&live, from, &red)).result;
        assert_eq!(
            json!([result["changed"], result["not_found"]]),
            json!([1, not_found])
        );
        let renew = format!(
            "code renew --key {key} --region {REGION} --valid-days {days}5 --from {from} {issued}"
        );
        assert_eq!(run(&live, exit, &renew).result["renewed"], 1);
    }
}

#[test]
fn a_journal_is_incomplete_without_the_authoritys_key_and_loses_no_test() {
    let mut ledger = ledger_since(now_ms());
    let rule = v1::RegionRule {
        region: REGION.to_owned(),
        check_ins: 2,
        release_from: vec![Yellow.into()],
        release_to: Green.into(),
        stations: vec![public(HEALTH)],
        check_in_delay_ms: DAY,
        ..Default::default()
    };
    ledger.submit(EntryKind::RegionRule, &GRANTERS, &[], &rule);
    let live = household(ledger);
    let journal = format!(
        "--journal {} --key {}",
        live.path("day.journal"),
        live.key("health")
    );
    run(
        &live,
        0,
        &format!("intake begin {journal} --region {REGION}"),
    );
    let registered = run(
        &live,
        0,
        &format!("intake register {journal} --valid-days 30"),
    )
    .result;
    let new_code = registered["code"].as_str().unwrap();
    run(
        &live,
        1,
        &format!("intake test {journal} {new_code} misread {}", code(2)),
    );

    let sync = format!("intake sync {journal}");
    let result = run(&live, 1, &sync).result;
    assert_eq!(
        json!([result["recorded"], result["left"], result["conflicts"]]),
        json!([1, 2, []])
    );
    let result = run(
        &live,
        0,
        &format!("{sync} --authority-key {}", live.key("authority")),
    )
    .result;
    assert_eq!(json!([result["recorded"], result["left"]]), json!([2, 0]));
    run(&live, 0, &sync);
}

#[test]
fn issued_codes_are_not_put_into_a_register() {
    let live = Live::of(Ledger::current().set_up());
    run(&live, 0, &issue_to(&live, REGION, RESIDENTS, "codes.csv"));
    let products = live.write("products.csv", "code,masked_identity\n17,a\n");
    let key = live.key("authority");
    for (file, exit) in [(live.path("codes.csv"), 1), (products, 0)] {
        for source in [
            format!("list --file {file}"),
            format!("--from {file} --name-column masked_identity --value-column code"),
        ] {
            let before = live.kinds();
            let stderr = run(
                &live,
                exit,
                &format!("kv put {source} --public --key {key}"),
            )
            .stderr;
            assert_eq!(
                stderr.contains("issued health codes"),
                exit == 1,
                "{stderr}"
            );
            assert_eq!(live.kinds() == before, exit == 1);
        }
    }
}
