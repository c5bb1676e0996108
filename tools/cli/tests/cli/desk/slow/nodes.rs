//! The desk when its node is down or behind.

use crate::desk::{Desk, facts, folder};
use crate::fake::{Ledger, Node, dead_url};
use crate::monitor::{auditor, stories};
use crate::scene::live::Live;
use crate::scene::lottery::Lottery;

#[test]
fn when_its_node_is_down_the_desk_offers_others_and_goes_on_with_them() {
    let lottery = Lottery::open(Ledger::current());
    let (id, live) = (lottery.id, Live::of(lottery.ledger));
    let folder = folder(&live, &[&live.key("notary")]);
    let own = dead_url();
    let desk = Desk::start(&live, &own);
    let page = desk.get("/lotteries");
    assert!(
        page.contains("<h1>Cannot reach the node") && page.contains("Nothing was submitted"),
        "{page}"
    );
    assert!(page.contains("action=\"/settings/nodes\""), "{page}");

    let other = [("node", ""), ("node", live.node.url.as_str())];
    desk.post("/settings/nodes", &other, &[]).unwrap();
    let page = desk.get("/lotteries");
    assert!(page.contains(&format!("/lottery/{id}")), "{page}");
    // Steps have connections of their own.
    desk.post(&format!("/lottery/{id}/output/report"), &[], &[])
        .unwrap();
    let page = desk.settled(&format!("/lottery/{id}"));
    assert!(page.contains("output/report.html"), "{page}");
    let settings = std::fs::read_to_string(folder.join("desk.toml")).unwrap();
    let settings: toml::Table = settings.parse().unwrap();
    let nodes: Vec<String> = settings["nodes"].clone().try_into().unwrap();
    assert_eq!(nodes, [own, live.node.url.clone()]);
}

#[test]
fn every_page_says_that_the_answer_of_a_node_is_old() {
    let lottery = Lottery::open(Ledger::new());
    let (id, live) = (lottery.id, Live::of(lottery.ledger));
    let desk = Desk::of(&live, "en", &["notary"]);
    let lottery = format!("/lottery/{id}");
    for path in ["/", "/lotteries", &lottery, "/codes", "/members"] {
        let page = desk.get(path);
        assert_eq!(facts(&page, "old_since_ms").len(), 1, "{path}: {page}");
    }
}

#[test]
fn the_desk_trusts_the_authority_that_it_was_once_given() {
    let live = Live::of(Ledger::current());
    let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    let identity =
        tonic::transport::Identity::from_pem(made.cert.pem(), made.key_pair.serialize_pem());
    let (node, authority) = (
        Node::over_tls(&live.ledger, identity),
        live.write("ca.pem", made.cert.pem()),
    );
    folder(&live, &[&live.key("notary")]);
    for variables in [&[("CAIRN_CA", &authority[..])][..], &[]] {
        let page = Desk::start_with(&live, &node.url, variables).get("/members");
        assert!(page.contains("Institution 4"), "{page}");
    }
}

#[test]
fn a_running_desk_follows_and_names_a_restart_that_dropped_a_change_of_members() {
    let mut base = Ledger::current();
    base.block(Vec::new());
    let mut lost = base.clone();
    stories::join(&mut lost);
    lost.block(Vec::new());
    let live = Live::of(lost);
    let change = auditor::changeable(&live.node);
    let desk = Desk::of(&live, "en", &["notary"]);
    assert!(desk.get("/members").contains("Institution 5"));
    change(Some(&stories::restarted(&base)));
    // The node changes its ledger at this request.
    live.run(&["checkpoint", "show"]);
    let page = desk.get("/members");
    assert!(
        page.contains("Institution 4") && !page.contains("Institution 5"),
        "{page}"
    );
    assert!(page.contains("was recovered"), "{page}");
}
