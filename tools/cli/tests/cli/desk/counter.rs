//! A shop redeems prizes at its desk.

use cairn_client::system::now_ms;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::holder::Presented;
use cairn_ledger::lottery::redemption_code::RedemptionCode;
use cairn_ledger::lottery::roster::identity_hash;
use cairn_proto::v1::{self, EntryKind};
use ed25519_dalek::SigningKey;

use super::html::{forms, lines, text};
use super::lotteries::ledger_since;
use super::{Desk, facts, folder_in};
use crate::fake::genesis::{REGISTRAR, SHOP, public};
use crate::inbox::key_file;
use crate::scene::live::Live;
use crate::scene::lottery::{Lottery, holder, identity, salt};

#[test]
fn the_counter_hands_over_once_and_only_to_a_winner_with_a_fresh_code_for_this_shop() {
    let lottery = Lottery::opened(ledger_since(120_000), |rules| {
        rules.seed_profile = v1::SeedProfile::Closed.into();
        rules.redemption_window_ms = 3_600_000;
    });
    let mut lottery = lottery.contributed();
    lottery.publish_all();
    lottery.ledger.block(Vec::new());
    lottery.ledger.now = now_ms();
    lottery.certify();
    let (id, ranking, live) = (lottery.id, lottery.ranking(), Live::of(lottery.ledger));
    folder_in("zh", &live, &[&key_file(&live, SHOP)]);
    let desk = Desk::start(&live, &live.node.url);
    let (page, counter) = (format!("/lottery/{id}"), format!("/lottery/{id}/counter"));
    assert_eq!(lines(&desk.get("/"), "tasks"), [&page[..]]);
    assert!(!desk.get(&page).contains("data-final"));

    let code = |serial: u64, shop: u8, age_ms: u64| {
        let row = u8::try_from(serial).unwrap();
        let presented = Presented {
            chain_id: &live.ledger.chain.id,
            lottery_id: &id,
            attempt: 1,
            serial,
            shop: &Hash::from_slice(&public(shop)).unwrap().0,
            signed_at_ms: now_ms() - age_ms,
        };
        let identity = identity_hash(&salt(row), identity(row).as_bytes());
        RedemptionCode::sign(
            &presented,
            identity,
            &SigningKey::from_bytes(&[holder(row); 32]),
        )
        .to_text()
    };
    let form = forms(&desk.get(&counter)).remove(0);
    for (scanned, answer, words) in [
        ("hello".to_owned(), "no", "这不是领取码"),
        (code(ranking[7], SHOP, 0), "no", "没有中签"),
        (code(ranking[0], REGISTRAR, 0), "no", "柜台"),
        (code(ranking[0], SHOP, 120_000), "no", "已过期"),
        // A scanner with Caps Lock.
        (code(ranking[0], SHOP, 0).to_lowercase(), "yes", "可以发放"),
        (code(ranking[0], SHOP, 0), "no", "领取过了"),
    ] {
        desk.submit(
            &counter,
            &[form.values(), vec![("code", &scanned)]].concat(),
            &[],
        )
        .unwrap();
        let shown = desk.get(&counter);
        assert_eq!(facts(&shown, "hand_over"), [answer], "{}", text(&shown));
        assert!(shown.contains(words), "{}", text(&shown));
    }
    let redemptions = live
        .kinds()
        .into_iter()
        .filter(|kind| *kind == EntryKind::Redemption);
    assert_eq!(redemptions.count(), 1);
}
