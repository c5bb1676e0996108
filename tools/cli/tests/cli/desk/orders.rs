//! Orders for lists that overlap: what their review shows, and how each can be finished or given up.

use cairn_proto::v1::CodeStatus::{self, Green, Red, Yellow};

use super::faults::{Faults, first_faults};
use super::html::{Form, forms, lines, text};
use super::{Desk, facts, folder};
use crate::command::{cairn, stderr_of};
use crate::fake::Ledger;
use crate::fake::genesis::{FREE_REGION, REGION};
use crate::scene::codes::{DAY, code, issue};
use crate::scene::live::Live;

const NAMES: [&str; 3] = ["Wang", "Li", "Zhao"];

/// Three green codes, and the folder of a desk with the keys of the authority and its approver.
pub fn household(region: &str) -> Live {
    let mut ledger = Ledger::current().set_up();
    let until_ms = ledger.now + 30 * DAY;
    issue(&mut ledger, region, 1..=3, until_ms);
    let live = Live::of(ledger);
    folder(&live, &[&live.key("authority"), &live.key("health")]);
    live
}

fn list(people: &[u8]) -> String {
    let lines = people
        .iter()
        .map(|n| format!("{},{}\n", NAMES[usize::from(*n) - 1], code(*n)));
    ["姓名,code\n".to_owned()]
        .into_iter()
        .chain(lines)
        .collect()
}

/// Fills in the form of an order, and returns the address of its review.
pub fn review(
    desk: &Desk,
    region: &str,
    (status, days): (CodeStatus, &str),
    people: &[u8],
) -> String {
    let (status, list) = ((status as i32).to_string(), list(people));
    let fields = [
        ("region", region),
        ("status", &status),
        ("lapses", days),
        ("reason", "exposure"),
        ("basis", "Order 12"),
        ("contact", "12345"),
        ("operator", "7"),
        ("version", "1"),
    ];
    let sent = desk.submit(
        "/codes/order",
        &fields,
        &[("codes", "a.csv", list.as_bytes())],
    );
    sent.unwrap_or_else(|page| panic!("{}", text(&page)))
}

pub fn give(desk: &Desk, check: &str) {
    desk.settled(&desk.confirm(check).unwrap());
}

pub fn statuses(live: &Live) -> [serde_json::Value; 3] {
    [1, 2, 3]
        .map(|n| live.run(&["code", "status", &code(n).to_string()])["effective_status"].clone())
}

/// The form of the oldest task that offers this step.
pub fn offered(page: &str, step: &str) -> Option<Form> {
    forms(page).into_iter().rfind(|form| form.step() == step)
}

#[test]
fn an_order_leaves_out_those_whom_it_would_ease_unless_they_are_chosen_and_so_does_the_command() {
    let live = household(FREE_REGION);
    let desk = Desk::start(&live, &live.node.url);
    give(&desk, &review(&desk, FREE_REGION, (Red, "14"), &[1, 2]));
    assert!(desk.get("/codes").contains("Codes changed: 2."));

    let check = review(&desk, FREE_REGION, (Yellow, "1"), &[2, 3]);
    let page = desk.get(&check);
    assert_eq!(facts(&page, "statuses"), ["1 red, 1 green"]);
    assert_eq!(facts(&page, "left_out"), ["1"]);
    for words in [
        "Li (line 2)",
        "Nobody can appeal now",
        "2 of the granters",
        "Institution 4",
    ] {
        assert!(page.contains(words), "{}", text(&page));
    }
    give(&desk, &check);
    assert_eq!(statuses(&live), ["red", "red", "yellow"]);
    let page = desk.get("/codes");
    assert!(
        text(&page).contains("Left out, and not changed: 1.  Li (line 2)"),
        "{}",
        text(&page)
    );
    let file = page
        .split('"')
        .find(|it| it.starts_with("/codes/left-out/"));
    assert!(
        desk.get(file.unwrap())
            .contains(&format!("{},2,Li", code(2)))
    );

    let shorter = desk.get(&review(&desk, FREE_REGION, (Red, "7"), &[1, 2, 3]));
    assert_eq!(facts(&shorter, "left_out"), ["2"]);

    let check = review(&desk, FREE_REGION, (Green, ""), &[1, 2]);
    assert!(
        desk.confirm(&check)
            .unwrap_err()
            .contains("nothing was signed")
    );
    let ticked = [("check", &check["/check/".len()..]), ("chosen", "3")];
    let again = desk.submit("/codes/order", &ticked, &[]).unwrap();
    assert_eq!(facts(&desk.get(&again), "left_out"), ["1"]);
    assert_eq!(statuses(&live), ["red", "red", "yellow"]);
    let ticked = [("check", &again["/check/".len()..]), ("chosen", "3")];
    desk.settled(&desk.submit("/codes/order", &ticked, &[]).unwrap());
    assert_eq!(statuses(&live), ["red", "green", "yellow"]);

    let (key, from) = (
        live.key("authority"),
        live.write("contacts.csv", list(&[2, 1])),
    );
    let words = format!(
        "code order --key {key} --from {from} --region {FREE_REGION} --status yellow --reason exposure --basis 12 \
         --contact 12345 --operator 7 --rule-version 1"
    );
    for more in [&["--dry-run"][..], &[]] {
        let args = [&Vec::from_iter(words.split(' '))[..], more].concat();
        let printed = stderr_of(&cairn(&live.args(&args)).assert().code(1));
        for words in ["line 3: stays red", "nobody can appeal"] {
            assert!(printed.contains(words), "{printed}");
        }
    }
    assert_eq!(statuses(&live), ["red", "yellow", "yellow"]);
}

#[test]
fn a_review_is_shown_again_if_a_code_has_changed_and_an_order_can_be_given_up() {
    let live = household(FREE_REGION);
    let desk = Desk::start(&live, &live.node.url);
    let contacts = review(&desk, FREE_REGION, (Yellow, "1"), &[2, 3]);
    give(&desk, &review(&desk, FREE_REGION, (Red, "14"), &[2]));
    let again = desk.confirm(&contacts).unwrap();
    assert_eq!(facts(&desk.get(&again), "left_out"), ["1"]);
    assert_eq!(statuses(&live), ["green", "red", "green"]);

    let live = household(REGION);
    let desk = Desk::start(&live, &live.node.url);
    give(&desk, &review(&desk, REGION, (Yellow, "1"), &[1]));
    let elsewhere = crate::scene::Scene::of(live.ledger.clone());
    folder(&elsewhere, &[&live.key("health")]);
    let approver = Desk::start(&elsewhere, &live.node.url);
    let draft = lines(&approver.get("/"), "sign").remove(0);
    assert_eq!(facts(&approver.get(&draft), "may_ease").len(), 1);
    let remove = offered(&desk.get("/codes"), "remove").unwrap();
    desk.submit(&remove.action, &remove.values(), &[]).unwrap();
    assert!(offered(&desk.get("/codes"), "continue").is_none());
    assert!(lines(&approver.get("/"), "sign").is_empty());

    give(&desk, &review(&desk, REGION, (Yellow, "1"), &[2]));
    let draft = lines(&approver.get("/"), "sign").remove(0);
    let refuse = offered(&approver.get(&draft), "refuse").unwrap();
    let fields = [refuse.values(), vec![("reason", "wrong list")]].concat();
    approver.post(&refuse.action, &fields, &[]).unwrap();
    assert_eq!(facts(&desk.get("/codes"), "approval"), ["refused"]);
}

/// Cases and contacts are both approved before either takes effect. The clerk then does what the pages offer.
fn overlapping_orders(first_fault: usize) {
    let live = household(REGION);
    let mut desk = Desk::start(&live, &live.node.url);
    give(&desk, &review(&desk, REGION, (Red, "14"), &[1, 2]));
    give(&desk, &review(&desk, REGION, (Yellow, "1"), &[2, 3]));
    desk.kill();
    desk = Desk::impatient(&live, &live.node.url);
    let (faults, mut was_stuck) = (Faults::at(&live.node, [&*live], first_fault), false);
    for _ in 0..30 {
        let page = desk.settled("/codes");
        let to_sign = lines(&desk.get("/"), "sign").into_iter().next();
        let is_stuck = facts(&page, "approval").contains(&"stuck");
        let form = match &to_sign {
            Some(draft) => offered(&desk.get(draft), "sign"),
            None => offered(&page, if is_stuck { "redraft" } else { "continue" }),
        };
        let Some(form) = form else {
            assert!(was_stuck);
            assert_eq!(statuses(&live), ["red", "red", "yellow"]);
            return;
        };
        was_stuck |= is_stuck && page.contains("Li (line 2)");
        // A chunk that cannot take effect is signed anew at each click, so it would meet faults for ever.
        if to_sign.is_some() || was_stuck || facts(&page, "approval").len() == 2 {
            faults.arm();
        }
        let sent = desk.submit(&form.action, &form.values(), &[]);
        if let Some(check) = sent.ok().filter(|to| to.starts_with("/check/")) {
            desk.confirm(&check).unwrap();
        }
        faults.end(
            &live.node,
            &mut desk,
            &live,
            to_sign.as_deref().unwrap_or("/codes"),
        );
        faults.settled();
    }
    panic!("a dead end: {}", text(&desk.get("/codes")));
}

mod slow {
    use super::*;

    #[test]
    fn two_orders_that_share_a_code_both_end_and_ease_nobody_if_every_submission_meets_a_fault() {
        std::thread::scope(|scope| {
            for first in first_faults() {
                scope.spawn(move || overlapping_orders(first));
            }
        });
    }
}
