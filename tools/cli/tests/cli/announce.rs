//! Telling people with the command: the file for an SMS service, and titled workbooks.

use std::collections::BTreeMap;
use std::fs;

use cairn_lists::table::Table;
use csv::StringRecord;
use serde_json::{Value, json};

use crate::fake::Ledger;
use crate::scene::lottery::housing::{FIRST, ORDER, SECOND};
use crate::scene::lottery::office::Office;
use crate::scene::lottery::{Lottery, identity, salt};

const PAGE: &str = "https://notary.example/";

/// The list of a housing draw's registrar after the correction, with a total below it. Person 5 was removed.
pub fn families(telephone: impl Fn(u8) -> String) -> String {
    let tier = |n: u8| ["no home yet", "everybody"][usize::from(n % 2 == 1 || n == 2)];
    let line = |n| {
        format!(
            "张小{n},{},{},{},=1+{n}\n",
            identity(n),
            tier(n),
            telephone(n)
        )
    };
    let lines: String = (0..10).filter(|n| *n != 5).map(line).collect();
    format!("姓名,id,类别,手机,备用\n{lines}合计,9,,,\n")
}

pub fn mobile(person: u8) -> String {
    format!("+86 138 1234 567{person}")
}

/// Runs a command that reads the list, without its total.
fn run(office: &Office, command: &str, more: &[&str]) -> Value {
    let flags = flags(office, more);
    office.run(
        command,
        &flags.iter().map(String::as_str).collect::<Vec<_>>(),
    )
}

fn fails(office: &Office, command: &str, more: &[&str], code: i32) -> String {
    let flags = flags(office, more);
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    office.fails(command, &flags, code)
}

fn flags(office: &Office, more: &[&str]) -> Vec<String> {
    let [list, receipts, out] = ["list.csv", "receipts.csv", "out"].map(|name| office.path(name));
    let mut flags = vec!["--csv", &list, "--identity-column", "id"];
    flags.extend(["--skip-lines", "11", "--receipts", &receipts, "--out", &out]);
    flags
        .iter()
        .chain(more)
        .map(|it| (*it).to_owned())
        .collect()
}

fn sms_flags(to: &str) -> [&str; 6] {
    ["--telephone-column", "手机", "--page", PAGE, "--to", to]
}

/// The lines of the written file below the header with this column.
fn written(office: &Office, column: &str) -> Vec<Vec<String>> {
    let table = Table::from_bytes(&fs::read(office.path("out")).unwrap(), None).unwrap();
    let table = table.headed(&[column]);
    let (mut rows, mut row, mut lines) = (table.body().unwrap(), StringRecord::new(), Vec::new());
    while rows.next_row(&mut row).unwrap().is_some() {
        let mut cells: Vec<String> = row.iter().map(str::to_owned).collect();
        cells.resize(table.width(), String::new());
        lines.push(cells);
    }
    lines
}

/// The texts for these recipients, by number.
fn texts(office: &Office, to: &str) -> BTreeMap<u64, String> {
    run(office, "sms", &sms_flags(to));
    let lines = written(office, "链接").into_iter();
    lines
        .map(|line| (line[3].parse().unwrap(), line[1].clone()))
        .collect()
}

fn office_of(lottery: &Lottery) -> Office {
    let office = Office::of(lottery);
    office.write("list.csv", families(mobile));
    office
}

#[test]
fn every_message_says_what_the_applicants_own_proof_says() {
    for lottery in [Lottery::housing(), Lottery::housed()] {
        let office = office_of(&lottery);
        let (all, receipts) = (texts(&office, "all"), office.path("receipts.csv"));
        assert_eq!(all.len(), 9);
        let (mut winners, mut promoted) = (Vec::new(), Vec::new());
        for (number, text) in &all {
            let whose = ["--receipts", &receipts, "--number", &number.to_string()];
            let checked = office.run("check", &whose);
            let verdict = checked["result"]["verdict"].as_str().unwrap();
            let position = lottery.ranks(ORDER).iter().position(|it| it + 1 == *number);
            let words = match verdict {
                "won" => format!("已中签，选房顺序号 {}。", position.unwrap() + 1),
                "promoted" => "已递补中签。".to_owned(),
                "waiting" => "目前候补第 ".to_owned(),
                "vacated" => "名额已失效。".to_owned(),
                "not-won" => "没有中签。".to_owned(),
                other => panic!("{other}"),
            };
            assert!(
                text.contains(&format!("编号 {number}，{words}")),
                "{verdict}: {text}"
            );
            winners.extend(["won", "promoted"].contains(&verdict).then_some(*number));
            promoted.extend((verdict == "promoted").then_some(*number));
        }
        assert_eq!(
            Vec::from_iter(texts(&office, "winners").into_keys()),
            winners
        );
        match promoted.is_empty() {
            true => drop(fails(&office, "sms", &sms_flags("promoted"), 3)),
            false => assert_eq!(
                Vec::from_iter(texts(&office, "promoted").into_keys()),
                promoted
            ),
        }
    }
}

#[test]
fn a_message_goes_to_its_own_person_and_has_no_secret() {
    let lottery = Lottery::housing();
    let office = Office::of(&lottery);
    let landline = |n| match n {
        3 => "0512-66668888".to_owned(),
        n => mobile(n),
    };
    office.write("list.csv", families(landline));
    let all = flags(&office, &sms_flags("all"));
    let (done, error) = office.incomplete("sms", &Vec::from_iter(all.iter().map(String::as_str)));
    assert!(error.contains("for these applicants: 4;"), "{error}");
    assert_eq!(done["unreachable_numbers"], json!([4]));
    let (chain, id) = (lottery.ledger.chain.id.to_string(), lottery.id.to_string());
    let lines = written(&office, "链接");
    assert_eq!((lines.len(), &done["messages"]), (8, &json!(8)));
    for line in lines {
        // The correction gave person 2 a new number.
        let person = lottery.people[line[3].parse::<usize>().unwrap() - 1];
        assert_eq!(line[0], format!("1381234567{person}"));
        let link = format!("{PAGE}#/n/{}/{}/{}", &chain[..8], &id[..16], line[3]);
        assert!(
            line[2] == link && line[1].contains(&format!(" {link} ")),
            "{line:?}"
        );
        let text = line[1].replace(&link, "");
        for private in [
            identity(person),
            hex::encode(&salt(person)[..4]),
            "张".into(),
        ] {
            assert!(!text.contains(&private), "{text}");
        }
    }

    fs::remove_file(office.path("out")).unwrap();
    let names = ["--telephone-column", "姓名", "--page", PAGE];
    assert!(fails(&office, "sms", &names, 1).contains("no recipient has a mobile number"));
    let bare = ["--telephone-column", "手机", "--page", "notary.example"];
    assert!(fails(&office, "sms", &bare, 2).contains("https://"));
    assert!(!fs::exists(office.path("out")).unwrap());
}

/// An office whose list also has person 5, for a lottery without a correction.
fn office_with_everybody(lottery: &Lottery) -> Office {
    let office = Office::of(lottery);
    let line = format!("张小5,{},everybody,{},\n", identity(5), mobile(5));
    office.write("list.csv", families(mobile) + &line);
    office
}

#[test]
fn nobody_is_told_of_a_prize_that_is_not_certain_without_a_warning() {
    let mut drawn = Lottery::open(Ledger::current()).contributed();
    drawn.publish_all();
    drawn.object();
    let contested = drawn.ranking()[0];
    for (number, text) in texts(&office_with_everybody(&drawn), "winners") {
        assert!(text.contains("结果有待公证处确认"), "{text}");
        assert_eq!(text.contains("异议"), number == contested, "{text}");
    }

    drawn.void();
    let voided = office_with_everybody(&drawn);
    assert!(fails(&voided, "sms", &sms_flags("winners"), 3).contains("no winners"));
    let all = texts(&voided, "all");
    assert!(
        all.values().all(|text| text.contains("上一次摇号已作废")),
        "{all:?}"
    );

    let test = texts(&office_with_everybody(&Lottery::test_draw()), "all");
    assert!(
        test.values()
            .all(|text| text.starts_with("测试摇号，结果无效")),
        "{test:?}"
    );
}

#[test]
fn workbooks_show_the_winners_of_today_the_waiting_list_and_the_choices() {
    let lottery = Lottery::housed();
    let office = office_of(&lottery);
    let number = |serial: u64| (serial + 1).to_string();
    let list = |kind: &str| {
        let done = office.run("workbook", &[kind, "--out", &office.path("out")]);
        let mut lines = written(&office, "编号");
        // Notes follow.
        lines.truncate(done["lines"].as_u64().unwrap() as usize);
        lines
    };
    let (struck, waiting) = (lottery.ranks(FIRST)[0], &lottery.ranks(SECOND)[3..5]);
    let mut order = lottery.ranks(ORDER);
    order.retain(|serial| *serial != struck);

    let winners: Vec<String> = list("winners")
        .into_iter()
        .map(|it| it[1].clone())
        .collect();
    let expected = [order[0], order[1], order[3], waiting[0], waiting[1]];
    assert_eq!(winners, expected.map(number));

    let moved_up = |at: usize| {
        [
            &*(at + 1).to_string(),
            &number(waiting[at]),
            "everybody",
            "递补中签",
        ]
        .map(str::to_owned)
    };
    assert_eq!(list("waiting"), [moved_up(0), moved_up(1)]);

    let choices = list("choices");
    for (serial, result) in [
        (order[0], "已选 3-1201"),
        (order[1], "未到场 "),
        (order[2], "书面放弃 "),
        (struck, "名额已失效 "),
        (waiting[0], "已选 5-101"),
        (waiting[1], "尚未选房 "),
    ] {
        let line = choices.iter().find(|line| line[1] == number(serial));
        assert_eq!(line.unwrap()[2..4].join(" "), result);
    }

    // The registrar adds its columns, as the public list has them.
    let mut columns = vec![
        "--tier-column",
        "类别",
        "--columns",
        "备用",
        "--mask",
        "姓名",
    ];
    columns.extend(["--workbook", "winners", "--language", "en"]);
    run(&office, "roster", &columns);
    let (first, person) = (
        &written(&office, "Number")[0],
        lottery.people[order[0] as usize],
    );
    let expected = [
        number(order[0]),
        format!("张*{person}"),
        format!("=1+{person}"),
    ];
    assert_eq!(first[1..4], expected);
}

#[test]
fn show_does_not_say_finished_while_a_prize_is_free_or_a_winner_can_still_choose() {
    use cairn_proto::v1::ChoiceResult::{Absent, Chosen, Renounced};
    let mut lottery = Lottery::housing();
    let order = lottery.ranks(ORDER);
    let next =
        |lottery: &Lottery| Office::of(lottery).run("show", &[])["what_comes_next"].to_string();
    lottery.choose(&[
        (order[0], Chosen, "1"),
        (order[1], Chosen, "2"),
        (order[2], Chosen, "3"),
        (order[3], Chosen, "4"),
        (order[4], Absent, ""),
    ]);
    assert!(next(&lottery).contains("can still choose"));
    lottery.choose(&[(order[4], Renounced, "")]);
    assert!(next(&lottery).contains("prizes are free"));
}
