//! The general form takes the visibility from the kind.

use cairn_client::{drafts, form};
use cairn_ledger::engine::kinds;
use cairn_proto::v1::{self, CodeStatus, EntryKind, Role, Visibility};

use super::{Desk, folder};
use crate::fake::Ledger;
use crate::fake::genesis::{HEALTH, REGION, public};
use crate::scene::codes::{DAY, GRANTERS, Order, code, issue};
use crate::scene::live::Live;

const WARNING: &str = "anybody can read the content";

#[test]
fn the_form_of_every_restricted_kind_warns_before_it_publishes() {
    let live = Live::start();
    folder(&live, &[&live.key("notary")]);
    let desk = Desk::start(&live, &live.node.url);
    for kind in kinds::all() {
        let name = form::kind_word(kind.kind);
        let page = desk.get(&format!("/entry/{name}"));
        if name == "named-value" || name == "transaction" {
            assert!(page.starts_with("HTTP/1.1 422"), "it has no form");
            continue;
        }
        let is_restricted = kind.visibility == Visibility::Restricted;
        assert!(page.starts_with("HTTP/1.1 200"), "{page}");
        assert_eq!(page.contains("name=\"publish\""), is_restricted, "{name}");
        assert_eq!(page.contains(WARNING), is_restricted, "{name}");
        assert!(!page.contains(" checked>"), "{name}");
    }
}

#[test]
fn an_appeal_from_the_desk_is_restricted_unless_somebody_publishes_it() {
    let mut ledger = Ledger::current();
    let until_ms = ledger.now + 30 * DAY;
    issue(&mut ledger, REGION, 1..=1, until_ms);
    let rule = v1::RegionRule {
        region: REGION.to_owned(),
        check_ins: 2,
        release_from: vec![CodeStatus::Yellow.into()],
        release_to: CodeStatus::Green.into(),
        stations: vec![public(HEALTH)],
        check_in_delay_ms: DAY,
        paper_validity_ms: DAY,
        appeals_role: Role::Government.into(),
        ..Default::default()
    };
    ledger.submit(EntryKind::RegionRule, &GRANTERS, &[], &rule);
    let order = Order::of(CodeStatus::Yellow, &[(1, 1)]).give(&mut ledger);
    let (order, code) = (order.to_string(), code(1).to_string());
    for (publish, expected) in [("", Visibility::Restricted), ("yes", Visibility::Public)] {
        let live = Live::of(ledger.clone());
        let folder = folder(&live, &[&live.key("notary")]);
        let desk = Desk::start(&live, &live.node.url);
        let fields = [
            ("body.order_id", order.as_str()),
            ("body.code", code.as_str()),
            ("publish", publish),
        ];
        let statement = [("body.statement_commitment", "appeal.txt", &b"not me"[..])];
        let check = desk.submit("/entry/appeal", &fields, &statement).unwrap();
        assert_eq!(desk.get(&check).contains(WARNING), publish == "yes");
        let page = desk.confirm(&check).unwrap();
        let id = page.strip_prefix("/draft/").unwrap();
        let draft = drafts::read(&folder.join(format!("inbox/{id}.draft"))).unwrap();
        assert_eq!(drafts::envelope(&draft).unwrap().visibility(), expected);
    }
}
