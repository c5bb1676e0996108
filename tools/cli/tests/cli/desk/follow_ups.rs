//! A household in which a contact becomes a case. The clerk accepts every default.

use cairn_client::system::now_ms;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::CodeStatus::{self, Green, Red, Yellow};
use cairn_proto::v1::{self, EntryKind, Role};

use super::html::{forms, lines, text};
use super::orders::{give, household, offered, review, statuses};
use super::{Desk, facts, wait_until};
use crate::fake::genesis::{
    AUTHORITY, FORMER_AUTHORITY, FREE_REGION, HEALTH, OFFICES, mandate, public,
};
use crate::scene::codes::{DAY, GRANTERS, Order, code, complete_order};
use crate::scene::live::Live;

/// Records an order as another desk would. Each code is given with its present sequence number.
fn order(live: &Live, status: CodeStatus, lasts_ms: u64, changes: &[(u8, u64)]) -> Hash {
    live.node.change(|ledger| {
        let mut body = Order::of(status, changes).body;
        FREE_REGION.clone_into(&mut body.region);
        if status != Green {
            (body.lapses_at_ms, body.on_lapse) = (now_ms() + lasts_ms, Green.into());
        }
        ledger.now = now_ms();
        let (_, entry) = ledger.submit(EntryKind::StatusOrder, &[AUTHORITY], &[], &body);
        let id = hash::plain(&entry.envelope);
        complete_order(ledger, &id, changes);
        id
    })
}

fn grant_appeal(live: &Live, order: Hash, n: u8) {
    live.node.change(|ledger| {
        let rule = v1::RegionRule {
            region: FREE_REGION.to_owned(),
            appeals_role: Role::Notary.into(),
            ..Default::default()
        };
        ledger.submit(EntryKind::RegionRule, &GRANTERS, &[], &rule);
        let appeal = v1::Appeal {
            order_id: order.to_bytes(),
            code: code(n).to_bytes(),
            statement_commitment: Hash([1; 32]).to_bytes(),
        };
        let (_, entry) = ledger.submit(EntryKind::Appeal, &[HEALTH], &order.0, &appeal);
        let decision = v1::Decision {
            appeal_id: hash::plain(&entry.envelope).to_bytes(),
            granted: true,
            reasons_commitment: Hash([2; 32]).to_bytes(),
            ..Default::default()
        };
        ledger.submit(
            EntryKind::Decision,
            &[OFFICES[0]],
            &decision.appeal_id,
            &decision,
        );
    });
}

fn days_left(live: &Live, n: u8) -> u64 {
    let state = live.run(&["code", "status", &code(n).to_string()]);
    (state["value"]["lapses_at_ms"].as_u64().unwrap() - now_ms()).div_ceil(DAY)
}

/// Sends the form of the follow-up that is due as it is, and returns the address of its review.
fn follow_up(desk: &Desk) -> String {
    let page = desk.get("/codes");
    let form = offered(&page, "follow-up").unwrap_or_else(|| panic!("{}", text(&page)));
    let sent = desk.submit(&form.action, &form.values(), &[]);
    sent.unwrap_or_else(|page| panic!("{}", text(&page)))
}

#[test]
fn a_contact_who_tests_positive_turns_red_and_the_yellow_days_follow_unless_an_order_or_an_appeal_has_ended_them()
 {
    let live = household(FREE_REGION);
    let yellow = order(&live, Yellow, 14 * DAY, &[(1, 1), (2, 1), (3, 1)]);
    let desk = Desk::start(&live, &live.node.url);
    let check = review(&desk, FREE_REGION, (Red, "10"), &[1, 2, 3]);
    assert_eq!(facts(&desk.get(&check), "stricter"), ["3"]);
    give(&desk, &check);
    assert_eq!(statuses(&live), ["red", "red", "red"]);
    assert_eq!(facts(&desk.get("/codes"), "follow_up"), ["coming"]);
    assert_eq!(lines(&desk.get("/"), "coming").len(), 1);
    assert!(offered(&desk.get("/codes"), "follow-up").is_none());

    // Wang's red lapses, Li is cleared, and Zhao wins an appeal against the yellow order.
    order(&live, Red, 1_500, &[(1, 3), (3, 3)]);
    order(&live, Green, 0, &[(2, 3)]);
    grant_appeal(&live, yellow, 3);
    wait_until("the end of red", || statuses(&live) == ["green"; 3]);
    let inbox = text(&desk.get("/"));
    assert!(inbox.contains("Yellow for 1 Wang"), "{inbox}");
    give(&desk, &follow_up(&desk));
    assert_eq!(statuses(&live), ["yellow", "green", "green"]);
    assert_eq!(days_left(&live, 1), 14);
    assert!(facts(&desk.get("/codes"), "follow_up").is_empty());
}

#[test]
fn an_appeal_against_the_earlier_order_still_counts_when_its_follow_up_is_split() {
    let live = household(FREE_REGION);
    let yellow = order(&live, Yellow, 14 * DAY, &[(1, 1), (2, 1)]);
    let desk = Desk::start(&live, &live.node.url);
    give(&desk, &review(&desk, FREE_REGION, (Red, "10"), &[1, 2]));
    order(&live, Red, 1_500, &[(1, 3)]);
    wait_until("the end of red", || statuses(&live)[0] == "green");
    give(&desk, &follow_up(&desk));
    assert_eq!(statuses(&live), ["yellow", "red", "green"]);

    grant_appeal(&live, yellow, 2);
    order(&live, Red, 1_500, &[(2, 3)]);
    wait_until("the end of red", || statuses(&live)[1] == "green");
    assert!(facts(&desk.get("/codes"), "follow_up").is_empty());
}

#[test]
fn a_case_that_is_left_out_of_a_longer_order_gets_its_remaining_days() {
    let live = household(FREE_REGION);
    order(&live, Red, 2 * DAY, &[(1, 1), (2, 1)]);
    let desk = Desk::start(&live, &live.node.url);
    give(&desk, &review(&desk, FREE_REGION, (Yellow, "7"), &[1, 2]));
    assert!(desk.get("/codes").contains("nothing was signed"));
    assert_eq!(facts(&desk.get("/codes"), "follow_up"), ["coming"]);

    order(&live, Red, 1_500, &[(1, 2)]);
    wait_until("the end of red", || statuses(&live)[0] == "green");
    give(&desk, &follow_up(&desk));
    assert_eq!(statuses(&live), ["yellow", "red", "green"]);
    assert_eq!(days_left(&live, 1), 7);
    // Li's days are still to come.
    let page = desk.get("/codes");
    assert_eq!(facts(&page, "follow_up"), ["coming"]);
    let dropped = offered(&page, "drop-follow-up").unwrap();
    desk.submit(&dropped.action, &dropped.values(), &[])
        .unwrap();
    assert!(lines(&desk.get("/"), "coming").is_empty());
}

#[test]
fn a_mandate_that_may_not_shorten_gets_an_order_until_the_earlier_end() {
    let live = household(FREE_REGION);
    order(&live, Yellow, 14 * DAY, &[(2, 1)]);
    live.node.change(|ledger| {
        let mut mandate = mandate(FREE_REGION, Role::Unspecified);
        mandate.statuses.remove(0);
        mandate.authority = public(FORMER_AUTHORITY);
        ledger.submit(
            EntryKind::MandateGrant,
            &GRANTERS,
            &mandate.authority,
            &mandate,
        );
    });
    let desk = Desk::start(&live, &live.node.url);
    let check = review(&desk, FREE_REGION, (Red, "10"), &[1, 2]);
    assert_eq!(facts(&desk.get(&check), "forbidden"), ["1"]);
    give(&desk, &check);
    assert_eq!(facts(&desk.get("/codes"), "follow_up"), ["due"]);
    give(&desk, &follow_up(&desk));
    assert_eq!(statuses(&live), ["red", "red", "green"]);
    assert_eq!([1, 2].map(|n| days_left(&live, n)), [10, 14]);
}

#[test]
fn a_clerk_can_avoid_the_gap_and_is_told_its_price() {
    let live = household(FREE_REGION);
    let desk = Desk::start(&live, &live.node.url);
    give(&desk, &review(&desk, FREE_REGION, (Yellow, "14"), &[1]));
    give(&desk, &review(&desk, FREE_REGION, (Red, "10"), &[1]));
    let page = desk.get("/codes");
    let price_ms: u64 = facts(&page, "price")[0].parse().unwrap();
    assert_eq!(price_ms.div_ceil(DAY), 4);
    let form = offered(&page, "extend").unwrap();
    give(
        &desk,
        &desk.submit(&form.action, &form.values(), &[]).unwrap(),
    );
    assert_eq!(
        (&statuses(&live)[0], days_left(&live, 1)),
        (&"red".into(), 14)
    );
    assert!(facts(&desk.get("/codes"), "follow_up").is_empty());
}

#[test]
fn whoever_is_released_before_the_review_is_left_out_and_unseen_changes_are_named() {
    let live = household(FREE_REGION);
    let desk = Desk::start(&live, &live.node.url);
    give(
        &desk,
        &review(&desk, FREE_REGION, (Yellow, "14"), &[1, 2, 3]),
    );
    // The desk is closed while Zhao is cleared.
    order(&live, Green, 0, &[(3, 2)]);
    order(&live, Red, 1_500, &[(1, 2), (2, 2), (3, 3)]);
    wait_until("the end of red", || statuses(&live) == ["green"; 3]);
    let page = desk.get("/codes");
    let (doubted, certain): (Vec<_>, Vec<_>) = page
        .split("id=\"follow-up-")
        .skip(1)
        .partition(|it| it.contains("Ask first"));
    assert_eq!(
        [facts(doubted[0], "people"), facts(certain[0], "people")],
        [["1"], ["2"]]
    );
    let form = forms(certain[0]).remove(0);
    let check = desk.submit(&form.action, &form.values(), &[]).unwrap();
    order(&live, Green, 0, &[(2, 3)]);
    give(&desk, &desk.confirm(&check).unwrap());
    assert_eq!(statuses(&live), ["yellow", "green", "green"]);
}

#[test]
fn the_follow_ups_of_an_earlier_release_stay_due_or_dropped() {
    let live = household(FREE_REGION);
    let yellow = order(&live, Yellow, 14 * DAY, &[(1, 1), (2, 1)]);
    let mut desk = Desk::start(&live, &live.node.url);
    give(&desk, &review(&desk, FREE_REGION, (Red, "10"), &[1, 2]));
    desk.kill();
    let codes = std::path::PathBuf::from(live.path("desk/codes"));
    std::fs::remove_file(codes.join("seen.json")).unwrap();
    let file = codes
        .read_dir()
        .unwrap()
        .next()
        .unwrap()
        .unwrap()
        .path()
        .join("task.json");
    let mut task: serde_json::Value =
        serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    let follow_up_of = |n: u8| {
        serde_json::json!({
            "origin": { "id": format!("{n:016}"), "of": "earlier", "earlier": yellow.to_string() },
            "term": { "status": 2, "lapses_at_ms": now_ms() + 14 * DAY, "on_lapse": 1 },
            "people": [[n + 1, code(n).to_string()]],
            "names": {},
        })
    };
    task["reviewed"]["follow_ups"] = [1, 2].map(follow_up_of).to_vec().into();
    task["dropped"] = vec![format!("{:016}", 2)].into();
    task.as_object_mut()
        .unwrap()
        .retain(|key, _| key != "effect" && key != "not_found");
    std::fs::write(file, task.to_string()).unwrap();

    order(&live, Red, 1_500, &[(1, 3), (2, 3)]);
    wait_until("the end of red", || statuses(&live) == ["green"; 3]);
    let desk = Desk::start(&live, &live.node.url);
    give(&desk, &follow_up(&desk));
    assert_eq!(statuses(&live), ["yellow", "green", "green"]);
}

#[test]
fn a_damaged_list_names_who_is_swallowed_and_its_review_still_warns() {
    let live = household(FREE_REGION);
    let desk = Desk::start(&live, &live.node.url);
    let list = "name,id_card,remark\nWang,E1000001,\"late\nLi,E1000002,\nZhao,E1000003,soon\"\nSun,E1000004,\n";
    let fields = [("region", FREE_REGION), ("days", "30")];
    let question = desk.submit(
        "/codes/issue",
        &fields,
        &[("people", "a.csv", list.as_bytes())],
    );
    let page = desk.get(&question.unwrap());
    let (shown, folded) = page.split_once("<details").unwrap();
    for words in ["Li,E1000002", "Zhao,E1000003", "choose the corrected file"] {
        assert!(shown.contains(words), "{}", text(&page));
    }
    assert!(offered(shown, "issue").is_none());
    let confirm = offered(folded, "issue").unwrap();
    let check = desk.get(
        &desk
            .submit(&confirm.action, &confirm.values(), &[])
            .unwrap(),
    );
    assert!(facts(&check, "confirmed_lines").len() == 1 && check.contains("Li,E1000002"));
}
