//! Ordinary mistakes at a Chinese desk are explained in Chinese.

use cairn_client::system::now_ms;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_proto::v1::{self, ChoiceResult::Chosen};

use super::Desk;
use super::lotteries::{FLATS, MINUTES, borrowed, choose, flats, rules_form};
use crate::fake::Ledger;
use crate::fake::genesis::chain;
use crate::scene::live::Live;
use crate::scene::lottery::Lottery;

/// Checks that a page refuses with these words. `Desk` itself checks that each refusal has a Chinese reason.
#[track_caller]
fn says(page: &str, words: &str) {
    let (_, notice) = page.split_once("class=\"notice no\"").expect(page);
    let reason = notice.split("<details").next().unwrap();
    let reason = reason.split("</div>").next().unwrap();
    assert!(reason.contains(words), "{notice}");
}

#[test]
fn mistakes_with_flats() {
    let (mut lottery, order) = flats();
    lottery.choose(&[(order[0], Chosen, FLATS[0])]);
    let (page, live) = (format!("/lottery/{}", lottery.id), Live::of(lottery.ledger));
    let desk = Desk::of(&live, "zh", &["notary"]);
    for (choice, words) in [
        ((order[1], Chosen, FLATS[0]), FLATS[0]),
        ((order[2], Chosen, FLATS[1]), "轮到"),
        ((order[1], Chosen, "9-999"), "9-999"),
        ((order[1], Chosen, "放弃"), "不是房号"),
        ((order[1], Chosen, ""), "房号"),
        ((998, Chosen, FLATS[1]), "999"),
    ] {
        says(&choose(&desk, &page, choice).unwrap_err(), words);
    }
    for (sheet, words) in [
        (format!("编号,房号\n{},9-999\n", order[1] + 1), "第 2 行"),
        ("编号,房号\n甲,1-102\n".to_owned(), "第 2 行"),
        ("编号,房号\n".to_owned(), "没有"),
        ("姓名,电话\n甲,1\n".to_owned(), "列"),
    ] {
        let files = [("choices", "选房.csv", sheet.as_str()), MINUTES[0]];
        let refused = desk.post(&format!("{page}/choose"), &[], &files);
        says(&refused.unwrap_err(), words);
    }
}

#[test]
fn mistakes_with_files_rules_and_callers() {
    let mut lottery = Lottery::opened(Ledger::current(), |rules| {
        rules.seed_profile = v1::SeedProfile::Closed.into();
        rules.with_dice = true;
        rules.representatives = 2;
        rules.first_number = 1;
    });
    lottery.fill();
    lottery.freeze();
    let (page, live) = (format!("/lottery/{}", lottery.id), Live::of(lottery.ledger));
    // The rules are drafted with the key that fits.
    let desk = Desk::of(&live, "zh", &["notary", "organiser"]);
    let pdf = [(
        "list",
        "名单.pdf",
        &b"%PDF-1.7\n%\xe2\xe3\xcf\xd3\n\x00\xff"[..],
    )];
    let refused = desk.post_bytes(&format!("{page}/list"), &[], &pdf);
    says(&refused.unwrap_err(), "名单须是 CSV 文件");
    let damaged = desk.post("/", &[], &[("files", "a.draft", "no draft")]);
    says(&damaged.unwrap_err(), "草稿");
    for (digits, callers, words) in [
        ("3 1", "2, 2", "2 号"),
        ("3 1", "2, 99", "99"),
        ("3 1", "2", "报"),
        ("3", "2, 4", "数字"),
    ] {
        let fields = [("digits", digits), ("callers", callers)];
        let refused = desk.post(&format!("{page}/digits"), &fields, &MINUTES);
        says(&refused.unwrap_err(), words);
    }
    desk.post(&format!("{page}/certify"), &[], &MINUTES)
        .unwrap();
    says(&desk.settled(&page), "名单已锁定");

    let mut fields = rules_form(&desk, &live, 2);
    fields.retain(|(name, _)| *name != "contributions");
    let refused = desk.post("/lotteries/new", &borrowed(&fields), &[]);
    says(&refused.unwrap_err(), "最长 30 天");
}

#[test]
fn a_wrong_clock() {
    let tomorrow = now_ms() + 86_400_000;
    let live = Live::of(Ledger::of(chain("ahead", NEWEST_RULES, tomorrow)));
    let desk = Desk::of(&live, "zh", &["notary"]);
    let document = [("body.hash", "a.pdf", "a document")];
    let refused = desk.post("/entry/evidence", &[], &document);
    says(&refused.unwrap_err(), "时");
}
