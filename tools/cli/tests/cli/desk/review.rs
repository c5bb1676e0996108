//! The review before every signature, and what it says.

use cairn_client::form::kind_word;
use cairn_ledger::apps::lottery::beacon;
use cairn_ledger::engine::kinds;
use cairn_proto::v1::{self, ChoiceResult, CodeStatus, EntryKind};

use super::html::{forms, lines, text};
use super::lotteries::{FLATS, borrowed, flats, rules_form};
use super::{Desk, facts};
use crate::fake::Ledger;
use crate::fake::genesis::{REGION, private_beacon};
use crate::scene::codes::{DAY, code, issue};
use crate::scene::live::Live;
use crate::scene::lottery::Lottery;

const PAPER: [(&str, &str, &[u8]); 1] = [("document", "paper.pdf", b"signed")];

/// The words of the facts with this key.
pub fn said(page: &str, key: &str) -> String {
    let mark = format!("data-fact=\"{key}\"");
    let facts = page.split(&mark).skip(1);
    facts
        .map(|rest| text(&format!("<{}", rest.split("</span>").next().unwrap())))
        .collect()
}

/// Whether a node has seen a signed entry.
fn has_signed(live: &Live) -> bool {
    !live.node.requests::<v1::CheckEntryRequest>().is_empty() || !live.node.submitted().is_empty()
}

#[test]
fn a_step_of_one_click_signs_nothing_if_its_form_had_no_review() {
    let mut lottery = Lottery::open(Ledger::current());
    lottery.fill();
    let (page, live) = (format!("/lottery/{}", lottery.id), Live::of(lottery.ledger));
    let desk = Desk::of(&live, "en", &["registrar"]);
    let freeze = format!("{page}/freeze");
    desk.submit(&freeze, &[], &[]).unwrap_err();
    assert!(!has_signed(&live));
    desk.submit(&freeze, &[("seen", "yes")], &[]).unwrap();
    assert!(has_signed(&live));
}

#[test]
fn a_renunciation_needs_its_paper_and_says_that_it_is_for_good() {
    let (lottery, order) = flats();
    let (page, live) = (format!("/lottery/{}", lottery.id), Live::of(lottery.ledger));
    let desk = Desk::of(&live, "en", &["notary", "registrar"]);
    let turn = forms(&desk.get(&page))
        .into_iter()
        .find(|form| form.is_task)
        .unwrap();
    let renounced = (ChoiceResult::Renounced as i32).to_string();
    let fields = [turn.values(), vec![("result", &renounced)]].concat();
    desk.submit(&turn.action, &fields, &[]).unwrap_err();

    let check = desk.submit(&turn.action, &fields, &PAPER).unwrap();
    let drafter = desk.get(&check);
    assert!(!has_signed(&live));
    desk.confirm(&check).unwrap();
    for page in [drafter, desk.get(&page)] {
        let loses = format!("Number {} loses the prize for good", order[0] + 1);
        assert!(said(&page, "effect").contains(&loses), "{}", text(&page));
        assert!(said(&page, "undo").contains("cannot be undone"));
    }
    // The button of the review works once.
    desk.submit(&turn.action, &[("check", &check["/check/".len()..])], &[])
        .unwrap_err();
}

#[test]
fn a_second_tab_drafts_no_second_choice_for_a_turn() {
    let (lottery, _) = flats();
    let (page, live) = (format!("/lottery/{}", lottery.id), Live::of(lottery.ledger));
    let desk = Desk::of(&live, "en", &["notary", "registrar"]);
    let turn = forms(&desk.get(&page))
        .into_iter()
        .find(|form| form.is_task)
        .unwrap();
    let click = |flat: &str| {
        desk.submit(
            &turn.action,
            &[turn.values(), vec![("unit", flat)]].concat(),
            &[],
        )
    };
    let both = std::thread::scope(|scope| {
        let clicks = [FLATS[0], FLATS[1]].map(|flat| scope.spawn(move || click(flat)));
        clicks.map(|click| click.join().unwrap().is_ok())
    });
    assert_eq!(both.iter().filter(|is_drafted| **is_drafted).count(), 1);
    let [draft] = &lines(&desk.get("/"), "sign")[..] else {
        panic!("not one draft")
    };
    let sign = forms(&desk.get(draft)).remove(0);
    desk.post(&sign.action, &sign.values(), &[]).unwrap();
    desk.settled(draft);
    assert!(click(FLATS[2]).unwrap_err().contains("already"));
    assert_eq!(live.kinds().last(), Some(&EntryKind::UnitChoices));
}

#[test]
fn a_void_says_whether_the_result_is_known() {
    let mut locked = Lottery::open(Ledger::current());
    locked.fill();
    locked.freeze();
    let drawn = Lottery::open(Ledger::current()).contributed();
    let mut published = Lottery::open(Ledger::current()).contributed();
    published.publish_all();
    for (lottery, expected) in [
        (locked, [false, false]),
        (drawn, [true, false]),
        (published, [false, true]),
    ] {
        let (void, live) = (
            format!("/lottery/{}/void", lottery.id),
            Live::of(lottery.ledger),
        );
        let desk = Desk::of(&live, "en", &["government"]);
        let check = desk
            .submit(&void, &[("reason", "a power cut")], &PAPER)
            .unwrap();
        let page = desk.get(&check);
        let warnings = ["can be computed", "The result is published, with 3 people"];
        assert_eq!(
            warnings.map(|words| page.contains(words)),
            expected,
            "{}",
            text(&page)
        );
    }
}

#[test]
fn a_real_draw_of_flats_has_a_notice_period_and_a_waiting_list_or_a_warning() {
    let live = Live::start();
    let desk = Desk::of(&live, "en", &["organiser"]);
    let form = desk.get("/lotteries/new?real");
    assert!(form.contains("name=\"notice\" type=\"number\" min=\"0\" step=\"any\" value=\"3\""));
    let fields = rules_form(&desk, &live, 2);
    let review = |more: &[(&str, &str)]| {
        let flats = [("units", "flats.csv", "房号\n1-101\n1-102\n".as_bytes())];
        let check = desk.submit(
            "/lotteries/new",
            &[&borrowed(&fields), more].concat(),
            &flats,
        );
        let page = text(&desk.get(&check.unwrap()));
        let words = [
            "Waiting list of 3",
            "no waiting list",
            "no notice period",
            "fewer units (2)",
        ];
        words.map(|words| page.contains(words))
    };
    assert_eq!(
        review(&[("notice", "3"), ("notice-unit", "86400000")]),
        [true, false, false, true]
    );
    assert_eq!(review(&[("waiting", "0")]), [false, true, true, true]);
    assert!(!has_signed(&live));

    // An edit of the prizes must not keep a length that was derived from their earlier number.
    for (typed, field) in [("", "min=\"0\">"), ("5", "min=\"0\" value=\"5\">")] {
        let fields = [borrowed(&fields), vec![("waiting", typed)]].concat();
        let flats = [("units", "flats.csv", "房号\n1-101\n1-102\n1-103\n")];
        let draft = desk.post("/lotteries/new", &fields, &flats).unwrap();
        let form = desk.get(&draft.replace("/draft/", "/lotteries/new?edit="));
        let field = format!("name=\"waiting\" type=\"number\" {field}");
        assert!(form.contains(&field), "{form}");
    }
}

#[test]
fn an_order_names_what_becomes_public_and_is_edited_after_a_refusal() {
    let mut ledger = Ledger::current();
    let until_ms = ledger.now + 30 * DAY;
    issue(&mut ledger, REGION, 1..=1, until_ms);
    let live = Live::of(ledger);
    let desk = Desk::of(&live, "en", &["authority", "health"]);
    let (yellow, list) = (
        (CodeStatus::Yellow as i32).to_string(),
        format!("code\n{}\n", code(1)),
    );
    let fields = [
        ("region", REGION),
        ("status", &yellow),
        ("reason", "exposure"),
        ("basis", "Order 12"),
        ("contact", "12345"),
        ("operator", "7"),
        ("version", "1"),
    ];
    let check = desk
        .submit(
            "/codes/order",
            &fields,
            &[("codes", "a.csv", list.as_bytes())],
        )
        .unwrap();
    let drafter = desk.get(&check);
    desk.settled(&desk.confirm(&check).unwrap());
    let draft = lines(&desk.get("/"), "sign").remove(0);
    for page in [drafter, desk.get(&draft)] {
        for words in [
            "Order 12",
            "anybody can read all fields",
            "auditors can read which health codes",
        ] {
            assert!(page.contains(words), "{}", text(&page));
        }
    }

    let edit = format!("{draft}/edit");
    desk.post(&edit, &[], &[]).unwrap_err();
    desk.post(&format!("{draft}/refuse"), &[("reason", "too long")], &[])
        .unwrap();
    let form = desk.post(&edit, &[], &[]).unwrap();
    assert_eq!(form, draft.replace("/draft/", "/codes?answers="));
    assert!(facts(&desk.get(&form), "approval").is_empty());
    assert!(
        desk.get(&format!("{draft}/answers"))
            .contains("\"basis\":[\"Order 12\"]")
    );
}

#[test]
fn an_erasure_of_a_kind_says_how_many_bodies_it_covers() {
    let mut ledger = Ledger::current();
    crate::monitor::stories::document(&mut ledger, "A letter", v1::Visibility::Restricted);
    let live = Live::of(ledger);
    let desk = Desk::of(&live, "en", &["notary"]);
    let fields = [
        ("body.kind", "evidence"),
        ("body.through_height", "1"),
        ("body.before_ms", "2999-01-01T00:00"),
        ("body.legal_basis", "article 47"),
    ];
    let sent = desk.submit("/entry/body-erasure", &fields, &[]);
    let page = desk.get(&sent.unwrap_or_else(|page| panic!("{}", text(&page))));
    let effect = said(&page, "effect");
    assert!(effect.contains("have 1 entry of this kind"), "{effect}");
    assert!(!has_signed(&live));
}

#[test]
fn the_window_is_announced_and_nobody_is_absent_before_it_has_closed() {
    let mut lottery = Lottery::opened(Ledger::current(), |rules| {
        rules.beacon = beacon::chain_hash(&private_beacon()).to_vec().into();
        (rules.beacon_margin_ms, rules.notice_ms) = (20_000, 3 * DAY);
    });
    lottery.fill();
    let (id, open) = (lottery.id.to_string(), Live::of(lottery.ledger.clone()));
    let page = format!("/lottery/{id}");
    let desk = Desk::of(&open, "en", &["registrar", "notary"]);
    desk.post(&format!("{page}/freeze"), &[], &[]).unwrap();
    let lock = desk.get(&lines(&desk.get("/"), "sign")[0]);
    assert!(
        said(&lock, "window").contains("If the list is locked now"),
        "{}",
        text(&lock)
    );

    lottery.freeze();
    let close_ms = lottery.state().contributions_close_ms;
    let live = Live::of(lottery.ledger);
    let desk = Desk::of(&live, "en", &["government", "government-seed"]);
    let inbox = desk.get("/");
    assert_eq!(lines(&inbox, "coming"), [&page[..]]);
    assert_eq!(facts(&inbox, "window"), [(close_ms - 60_000).to_string()]);
    assert_eq!(
        live.run(&["lottery", "show", &id])["contributions_open_ms"],
        close_ms - 60_000
    );
    for (at_ms, absent) in [
        (close_ms - DAY, None),
        (close_ms - 1, None),
        (close_ms + 1, Some("4")),
    ] {
        live.node
            .change(|ledger| ledger.block_at(at_ms, Vec::new()));
        assert_eq!(facts(&desk.get(&page), "absentees"), Vec::from_iter(absent));
    }
}

mod slow {
    use super::*;

    #[test]
    fn every_kind_says_what_it_does_and_whether_it_can_be_undone_before_anything_is_signed() {
        let (lottery, _) = flats();
        let (id, live) = (lottery.id.to_string(), Live::of(lottery.ledger));
        let beacon = hex::encode(beacon::chain_hash(&private_beacon()));
        let hash = "07".repeat(32);
        // Enough for the format of every kind. A form ignores the fields of other kinds.
        let mut fields = vec![
            ("body.lottery_id", &id[..]),
            ("body.beacon", &beacon),
            ("body.max_duration_ms-none", "true"),
            ("body.approver_role-none", "true"),
            ("body.expected_sequences", "1"),
            ("body.legal_basis", "Order 12"),
            ("body.appeal_contact", "12345"),
            ("body.operator", "clerk 7"),
            ("body.rule_version", "1"),
            ("body.status", "red"),
            ("body.mode", "all-or-nothing"),
            ("body.count", "1"),
        ];
        fields.extend(
            [
                "body.commitments",
                "body.tags",
                "body.code",
                "body.codes",
                "body.blind",
                "body.changes_root",
            ]
            .map(|field| (field, &hash[..])),
        );
        for language in ["zh", "en"] {
            let desk = Desk::of(&live, language, &["notary"]);
            // Writes to registers have no form.
            for kind in kinds::all()
                .filter(|kind| !cairn_ledger::apps::kv::recorded::is_register_write(kind.kind))
            {
                let name = kind_word(kind.kind);
                let documents = [
                    "body.hash",
                    "body.evidence_commitment",
                    "body.statement_commitment",
                    "body.reasons_commitment",
                ]
                .map(|field| (field, "minutes.txt", &b"Minutes"[..]));
                let sent = desk.submit(&format!("/entry/{name}"), &fields, &documents);
                let check = sent.unwrap_or_else(|page| panic!("{name}: {}", text(&page)));
                assert!(check.starts_with("/check/"), "{name} leads to {check}");
                let page = desk.get(&check);
                for key in ["effect", "undo"] {
                    assert!(
                        !said(&page, key).is_empty(),
                        "{name} lacks {key}: {}",
                        text(&page)
                    );
                }
            }
        }
        assert!(!has_signed(&live));
    }
}
