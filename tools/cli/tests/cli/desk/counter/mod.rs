//! A shop redeems prizes at its desks.

mod queue;

use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use cairn_client::system::now_ms;
use cairn_ledger::apps::lottery::redemption_code::RedemptionCode;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::receipt_file::ReceiptFile;
use cairn_office::lottery::files::receipts::Receipt;
use cairn_office::lottery::present::present;
use cairn_proto::v1::{self, EntryKind};

use super::faults::{FAULTS, Fault, Faults};
use super::html::{forms, lines, text};
use super::lotteries::ledger_since;
use super::{Desk, facts, folder_in};
use crate::announce::mobile;
use crate::fake::genesis::{REGISTRAR, SHOP, key, public};
use crate::inbox::key_file;
use crate::scene::Scene;
use crate::scene::live::Live;
use crate::scene::lottery::office::receipts;
use crate::scene::lottery::{Lottery, ROWS, holder, identity, salt};

/// A certified lottery with five winners, whose scene has the shop's desk.
struct Shop {
    live: Live,
    id: Hash,
    ranking: Vec<u64>,
    counter: String,
}

impl Shop {
    fn open() -> Shop {
        let lottery = Lottery::opened(ledger_since(120_000), |rules| {
            rules.seed_profile = v1::SeedProfile::Closed.into();
            rules.redemption_window_ms = 3_600_000;
            (rules.tiers[0].quota, rules.tiers[0].waiting_list) = (5, 1);
        });
        let mut lottery = lottery.contributed();
        lottery.publish_all();
        lottery.ledger.block(Vec::new());
        lottery.ledger.now = now_ms();
        lottery.certify();
        let (id, ranking, live) = (lottery.id, lottery.ranking(), Live::of(lottery.ledger));
        folder_in("zh", &live, &[&key_file(&live, SHOP)]);
        Shop {
            live,
            id,
            ranking,
            counter: format!("/lottery/{id}/counter"),
        }
    }

    /// The receipt of the row with this rank.
    fn receipt(&self, rank: usize) -> ReceiptFile {
        let row = u8::try_from(self.ranking[rank]).unwrap();
        ReceiptFile {
            chain_id: self.live.ledger.chain.id,
            lottery_id: self.id,
            receipt: Receipt {
                serial: row.into(),
                identity: identity(row),
                salt: salt(row),
                holder_key: public(holder(row)).to_vec(),
                holder_secret: Some([holder(row); 32]),
            },
            proof: None,
        }
    }

    /// What the phone of that row shows for a shop.
    fn code(&self, rank: usize, shop: u8, age_ms: u64) -> RedemptionCode {
        let (shop, holder) = (
            Hash::from_slice(&public(shop)).unwrap(),
            holder(u8::try_from(self.ranking[rank]).unwrap()),
        );
        present(
            &self.receipt(rank),
            &key(holder),
            &shop,
            1,
            now_ms() - age_ms,
        )
    }

    /// Scans a text, and returns the page with its answer. On a slow machine that is late, and takes a click.
    fn scan(&self, desk: &Desk, scanned: &str) -> String {
        let fields = [("seen", "yes"), ("code", scanned)];
        if let Err(page) = desk.submit(&self.counter, &fields, &[]) {
            return page;
        }
        let mut page = self.report(desk, desk.settled(&self.counter), "given");
        while page.contains("请先确认本人在场") {
            page = self.settle(desk, "due");
        }
        page
    }

    /// Reports a green answer as the page's script does, and returns the page.
    fn report(&self, desk: &Desk, page: String, goods: &str) -> String {
        let mut all = forms(&page).into_iter();
        if let Some(form) = all.find(|form| form.fields.iter().any(|(name, _)| name == "turn")) {
            let fields = [form.values(), vec![("goods", goods)]].concat();
            desk.submit(&form.action, &fields, &[]).unwrap();
        }
        page
    }

    /// Presses a button below the scan that is not settled.
    fn settle(&self, desk: &Desk, goods: &str) -> String {
        let form = forms(&desk.get(&self.counter)).pop().unwrap();
        let fields = [form.values(), vec![("goods", goods), ("final", "yes")]].concat();
        let next = desk.submit(&form.action, &fields, &[]).unwrap();
        self.report(desk, desk.settled(&next), "given")
    }

    /// Serves a winner who has got nothing yet as the screen says. Returns whether the goods were handed over.
    fn serve(&self, desk: &Desk, rank: usize) -> bool {
        let mut page = String::new();
        for _ in 0..20 {
            page = match answer(&page) {
                "yes" => return true,
                "no" => return false,
                "care" => self.settle(desk, "due"),
                _ => self.scan(desk, &self.code(rank, SHOP, 0).to_text()),
            };
        }
        panic!("no answer: {}", text(&page));
    }

    fn redemptions(&self) -> usize {
        let kinds = self.live.kinds().into_iter();
        kinds.filter(|kind| *kind == EntryKind::Redemption).count()
    }
}

/// What the page says to the last scan.
fn answer(page: &str) -> &str {
    let top = page.split("id=\"scans\"").next().unwrap();
    facts(top, "hand_over").pop().unwrap_or_default()
}

#[test]
fn the_counter_hands_over_once_and_only_to_a_winner_with_a_fresh_code_or_the_paper_and_its_id() {
    let shop = Shop::open();
    let desk = Desk::start(&shop.live, &shop.live.node.url);
    let page = format!("/lottery/{}", shop.id);
    assert_eq!(lines(&desk.get("/"), "tasks"), [&page[..]]);
    assert!(!desk.get(&page).contains("data-final"));

    let code = |rank: usize, at: u8, age_ms: u64| shop.code(rank, at, age_ms).to_text();
    let paper = |file: ReceiptFile| {
        let receipt = URL_SAFE_NO_PAD.encode(file.without_proof().unwrap());
        format!("https://notary.example/#/receipt/{receipt}")
    };
    let id_of = |rank: usize| shop.receipt(rank).receipt.identity;
    let swapped = |c: char| {
        if c.is_ascii_lowercase() {
            c.to_ascii_uppercase()
        } else {
            c.to_ascii_lowercase()
        }
    };
    let (mut without_key, mut of_other) = (shop.receipt(2), shop.receipt(2));
    (without_key.receipt.holder_secret, of_other.lottery_id) = (None, Hash([9; 32]));
    for (scanned, expected, words) in [
        ("hello".to_owned(), "no", "这不是领取码"),
        (code(7, SHOP, 0), "no", "没有中签"),
        (code(0, REGISTRAR, 0), "no", "柜台"),
        (code(0, SHOP, 120_000), "no", "已过期"),
        // A scanner with Caps Lock.
        (code(0, SHOP, 0).to_lowercase(), "yes", "可以发放"),
        (code(0, SHOP, 0), "no", "领取过了"),
        (
            paper(shop.receipt(1)).chars().map(swapped).collect(),
            "care",
            "请核对证件",
        ),
        (id_of(2), "no", "不符"),
        (id_of(1), "yes", "可以发放"),
        (id_of(1), "no", "这不是领取码"),
        (paper(shop.receipt(0)), "care", "请核对证件"),
        (id_of(0), "no", "领取过了"),
        (paper(shop.receipt(7)), "care", "请核对证件"),
        (id_of(7), "no", "没有中签"),
        (paper(without_key), "no", "没有领取密钥"),
        (paper(of_other), "no", "另一次摇号"),
    ] {
        let shown = shop.scan(&desk, &scanned);
        assert_eq!(answer(&shown), expected, "{}", text(&shown));
        assert!(shown.contains(words), "{}", text(&shown));
    }
    assert_eq!(shop.redemptions(), 2);
}

#[test]
fn the_list_of_links_redeems_and_is_deleted_with_the_keys() {
    let shop = Shop::open();
    let folder = folder_in("zh", &shop.live, &[&shop.live.key("registrar")]);
    let (id, people) = (shop.id.to_string(), Vec::from_iter(0..ROWS));
    let (files, page) = (folder.join("lotteries").join(&id), format!("/lottery/{id}"));
    let list = people.iter().rev();
    let list = list.map(|row| format!("{},{}\n", identity(*row), mobile(*row)));
    let about = r#"{"identity": "id", "registered": 0, "offer": {"columns": ["id", "手机"], "example": []}}"#;
    fs::create_dir_all(&files).unwrap();
    for (name, content) in [
        ("list", format!("id,手机\n{}", String::from_iter(list))),
        ("list.json", about.to_owned()),
        ("receipts.csv", receipts(&id, &people, &[])),
    ] {
        fs::write(files.join(name), content).unwrap();
    }
    let desk = Desk::start(&shop.live, &shop.live.node.url);
    let make = |what: &str, file: &str| {
        let fields = [
            ("page", "https://notary.example"),
            ("to", "winners"),
            ("column", "手机"),
        ];
        let address = format!("{page}/output/{what}");
        desk.post(&address, &fields, &[]).unwrap();
        let shown = desk.settled(&page);
        fs::read_to_string(files.join(file)).unwrap_or_else(|_| panic!("{}", text(&shown)))
    };
    let (links, sms) = (make("links", "links.csv"), make("sms", "sms.csv"));
    assert_eq!(links.lines().count(), people.len() + 1);
    let winner = shop.receipt(0).receipt.identity;
    let line = links.lines().find(|it| it.contains(&winner)).unwrap();
    let link = line.split(',').next().unwrap();
    assert_eq!(answer(&shop.scan(&desk, link)), "care");
    assert_eq!(answer(&shop.scan(&desk, &winner)), "yes");

    assert!(!sms.contains("#/receipt/"), "{sms}");
    let by_number = sms[sms.find("https://").unwrap()..].split([' ', '"', ',', '\r', '\n']);
    let by_number = by_number.into_iter().next().unwrap();
    assert_eq!(answer(&shop.scan(&desk, by_number)), "no");
    assert_eq!(shop.redemptions(), 1);

    let deletion = format!("{page}/delete-keys");
    desk.post(&deletion, &[("handed-out", "on")], &[]).unwrap();
    let secrets = [link.to_owned(), hex::encode([holder(0); 32])];
    for file in fs::read_dir(&files).unwrap() {
        let left = fs::read_to_string(file.unwrap().path()).unwrap_or_default();
        assert!(!secrets.iter().any(|it| left.contains(it)), "{left}");
    }
}

mod slow {
    use super::*;

    #[test]
    fn of_two_counters_with_one_key_only_that_whose_entry_was_certified_hands_over() {
        let shop = Shop::open();
        let (node, second) = (&shop.live.node, Scene::of(shop.live.ledger.clone()));
        folder_in("zh", &second, &[&key_file(&shop.live, SHOP)]);
        let (mut desk, other) = (
            Desk::impatient(&shop.live, &node.url),
            Desk::start(&second, &node.url),
        );
        let faults = Faults::at(node, [&*shop.live, &second], 0);
        for (rank, fault) in FAULTS.into_iter().enumerate() {
            let fresh = || shop.code(rank, SHOP, 0).to_text();
            let (mut page, mut met) = (String::new(), None);
            // On a slow machine, a scan can give up before it sends anything.
            while met.is_none() {
                faults.arm();
                page = shop.scan(&desk, &fresh());
                met = faults.end(node, &mut desk, &shop.live, &shop.counter);
            }
            let is_told = answer(&page) == "yes";
            let is_recorded = fault != Fault::ProcessBefore;
            assert!(
                !is_told || matches!(fault, Fault::Answer | Fault::ProcessAfter),
                "{fault:?}"
            );
            let expected: &[&str] = match fault {
                _ if is_told => &[],
                Fault::Answer | Fault::Quorum => &["owed"],
                Fault::ProcessAfter => &["in-doubt"],
                Fault::ProcessBefore => &["open"],
            };
            if matches!(expected, ["owed" | "in-doubt"]) {
                let page = desk.get(&shop.counter);
                assert_ne!(answer(&page), "unknown", "{fault:?}");
                assert!(page.contains("随时可以回来"), "{}", text(&page));
                assert_eq!(page.contains("还没有发放，"), expected == ["in-doubt"]);
                // Without the confirmation, the scan stays.
                let form = forms(&page).pop().unwrap();
                let fields = [form.values(), vec![("goods", "settled")]].concat();
                let refused = desk.submit(&form.action, &fields, &[]).unwrap_err();
                assert!(refused.contains("没有删除"), "{}", text(&refused));
            }
            assert_eq!(
                facts(&desk.get(&shop.counter), "scan"),
                expected,
                "{fault:?}"
            );

            assert_eq!(shop.serve(&other, rank), !is_recorded, "{fault:?}");
            let elsewhere = shop.scan(&other, &fresh());
            assert!(!elsewhere.contains("补发") || !is_recorded);
            assert_eq!(elsewhere.contains("先扫码的柜台"), is_recorded, "{fault:?}");
            assert_eq!(
                shop.serve(&desk, rank),
                is_recorded && !is_told,
                "{fault:?}"
            );
            assert!(
                !shop.serve(&desk, rank) && !shop.serve(&other, rank),
                "{fault:?}"
            );

            desk.kill();
            desk = Desk::impatient(&shop.live, &node.url);
            let again = shop.scan(&desk, &fresh());
            assert_eq!(again.contains("本柜台提示过"), is_recorded, "{fault:?}");
        }
        assert_eq!(shop.redemptions(), FAULTS.len());
        assert_eq!(facts(&desk.get(&shop.counter), "handed_over").len(), 3);
    }
}
