//! The desk when its node is down or behind.

use super::{Desk, facts, folder};
use crate::fake::{Ledger, dead_url};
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
