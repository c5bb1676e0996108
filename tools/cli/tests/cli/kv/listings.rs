//! `cairn kv list`, and its files on their way through a spreadsheet program and back.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt as _;

use cairn_lists::table::{ListSource, Reading};
use cairn_office::kv::{Headings, List, ListingFile, why_unlisted};
use proptest::prelude::*;
use proptest::sample::select;

use super::lists::{column, has_all, outcomes, printed, put_list, table};
use super::*;

fn listing(flags: &str) -> String {
    let author = hex::encode(public(HEALTH));
    format!("kv list --author {author} {flags}")
        .trim_end()
        .to_owned()
}

#[test]
fn a_listing_has_nothing_of_what_is_written_between_its_pages() {
    let live = live();
    // The test's node sends 300 names in one response.
    let rows = String::from_iter((0..400).map(|number| format!("n{number},valid\n")));
    put_list(&live, format!("name,value\n{rows}"), "--public", 0);
    let mut has_written = false;
    live.node
        .hook(move |backend, request: v1::BatchGetValuesRequest| {
            let response = backend.batch_get_values(request);
            if !std::mem::replace(&mut has_written, true) {
                for name in (0..400).step_by(10).map(|number| format!("n{number}")) {
                    record_under(&mut backend.ledger, HEALTH, &name, "revoked", 2);
                }
            }
            response
        });
    let counts = || {
        let listed = table(&live, &listing("--out -"), 0);
        [",valid,1", ",revoked,2"].map(|cells| listed.matches(cells).count())
    };
    assert_eq!(counts(), [400, 0]);
    assert_eq!(counts(), [360, 40]);
}

#[test]
fn a_listed_file_records_only_its_edits_and_none_over_a_later_change() {
    let live = live();
    put_list(
        &live,
        "name,value\na,open\nb,open\nc,open\nd,007\ne,open\n",
        "--public",
        0,
    );
    put(
        &live,
        &format!("photo --file {} --public", live.write("photo", b"\xff")),
    );
    let file = live.path("listed.csv");
    let (result, error) = printed(
        &live,
        &listing(&format!("--out {file} --page https://a.example")),
        1,
    );
    assert_eq!(result["left_out"][0]["name"], "photo");
    has_all(&error, &["photo", "is omitted", "INCOMPLETE"]);
    let listed = fs::read_to_string(&file).unwrap();
    has_all(
        &listed,
        &[
            "name,value,listed_version,link\n",
            "d,'007,1,https://a.example/#/value/",
        ],
    );
    assert_eq!(
        table(&live, &listing("--out - --page https://a.example"), 1),
        listed
    );
    assert_eq!(put_list(&live, &listed, "--public", 0).0["unchanged"], 5);

    put(&live, "a revoked --public");
    put(&live, "b revoked --public");
    let edited = listed
        .replace("b,open", "b,shut")
        .replace("c,open", "c,shut")
        + "f,open,,\nphoto,open,,\n";
    assert_eq!(
        outcomes(&put_list(&live, edited, "--public", 1).0),
        "superseded conflicting changed unchanged unchanged new conflicting"
    );
    let damaged = listed.replace("e,open", "e,#REF!") + "Total,5,,\n";
    has_all(
        &put_list(&live, damaged, "--public", 1).1,
        &["--confirm-lines 6", "--skip-lines 7"],
    );
    let (prefixed, _) = printed(&live, &listing("--prefix c --no-index"), 0);
    assert_eq!(
        json!([column(&prefixed, "text"), prefixed["rests_on"]]),
        json!(["shut", "log"])
    );
}

#[test]
fn restricted_values_go_only_to_a_private_file_that_cannot_be_published() {
    let live = live();
    put(&live, "gone positive --restricted");
    live.node.change(erase_all);
    put(&live, "case positive --restricted");
    put(&live, "licence valid --public");
    let file = live.path("own.csv");
    has_all(
        &table(&live, &listing("--trust-one-index"), 0),
        &["withheld", "erased", "\"valid\"", "it is proven"],
    );
    let (_, error) = printed(&live, &listing(&format!("--restricted-out {file}")), 1);
    has_all(&error, &["--read-own"]);

    let key = live.key("health");
    let own = format!("--read-own --key {key}");
    for flags in ["", " -o json", " --out -"] {
        let all = table(
            &live,
            &listing(&format!("{own} --restricted-out {file}{flags}")),
            0,
        );
        assert!(
            all.contains("valid") && !all.contains("positive") && !all.contains("case"),
            "{all}"
        );
    }
    for taken in ["-", &key] {
        printed(
            &live,
            &listing(&format!("{own} --restricted-out {taken}")),
            2,
        );
    }
    assert_eq!(
        fs::metadata(&file).unwrap().permissions().mode() & 0o777,
        0o600
    );
    let listed = fs::read_to_string(&file).unwrap();
    assert_eq!(
        listed,
        "\u{feff}name,restricted_value,listed_version\ncase,positive,1\n"
    );
    assert_eq!(
        outcomes(&put_list(&live, &listed, "--restricted", 0).0),
        "unchanged"
    );
    for flags in ["--public", "--public --value-column restricted_value"] {
        has_all(
            &put_list(&live, listed.replace("positive", "other"), flags, 1).1,
            &["with --restricted"],
        );
    }
}

#[test]
fn a_listing_says_first_that_its_author_is_revoked_and_needs_a_recent_certificate() {
    let mut ledger = Ledger::of(chain("register", 8, now_ms() - HOUR));
    record(&mut ledger, "valid", 1);
    readers::revoke(&mut ledger, HEALTH);
    let live = Live::of(ledger);
    let all = table(&live, &listing("--allow-revoked"), 0);
    has_all(all.lines().next().unwrap(), &["revoked"]);
    has_all(
        &printed(&live, &listing("--allow-revoked --max-age 60"), 1).1,
        &["OLD_ANSWER"],
    );
}

/// Texts that a spreadsheet program changes, unless they are marked.
const CONVERTED: [&str; 14] = [
    "007",
    "123456789012",
    "1E5",
    "1.50",
    "3-12",
    "2026/1/2",
    "Mar-12",
    "3月12日",
    "9:30",
    "50%",
    "(5)",
    "true",
    "=1+1",
    "#N/A",
];
/// With those, the parts of which texts are made.
const PARTS: [&str; 24] = [
    "a",
    "A1",
    "17",
    "有效",
    " ",
    "\u{a0}",
    "\t",
    "\n",
    ",",
    ";",
    "\"",
    "'",
    "’",
    "?",
    "-",
    "name",
    "Total",
    "合计",
    "一、城东",
    "、",
    "b,valid,1\n",
    "{\"a\":\"b\"}",
    "9.1E+17",
    "690101196001051000",
];

fn text() -> impl Strategy<Value = String> {
    let parts = prop::collection::vec(select([&CONVERTED[..], &PARTS].concat()), 1..4);
    prop_oneof![4 => parts.prop_map(|parts| parts.concat()), 1 => "(?s).{1,4}"]
}

/// The file after a spreadsheet program has opened it: saved with semicolons, and as a workbook.
fn saved_again(file: &[u8]) -> [Vec<u8>; 2] {
    let mut reader = csv::ReaderBuilder::new()
        .has_headers(false)
        .from_reader(file);
    let cell = |field: &str| match field.parse::<f64>() {
        _ if CONVERTED.contains(&field) || field.starts_with('=') => "converted".to_owned(),
        Ok(number) if number.is_finite() => number.to_string(),
        _ => field.to_owned(),
    };
    let rows = Vec::from_iter(
        reader
            .records()
            .map(|row| Vec::from_iter(row.unwrap().iter().map(cell))),
    );
    let line = |row: &Vec<String>| {
        let quoted = row
            .iter()
            .map(|field| format!("\"{}\"", field.replace('"', "\"\"")));
        Vec::from_iter(quoted).join(";") + "\r\n"
    };
    [
        String::from_iter(rows.iter().map(line)).into_bytes(),
        crate::saved::of_texts(&rows),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn every_listed_value_comes_back_without_a_question(values in prop::collection::btree_map(text(), text(), 1..12)) {
        let mut values: BTreeMap<String, String> = values;
        values.retain(|name, value| {
            cairn_ledger::apps::kv::check_name(name).is_ok() && why_unlisted(value.as_bytes()).is_none()
        });
        values.insert("licence/1".to_owned(), "valid".to_owned());
        let mut file = ListingFile::new(true, false).unwrap();
        for (name, value) in &values {
            file.add(name, value, 1, None).unwrap();
        }
        let file = file.finish().unwrap();
        let folder = tempfile::tempdir().unwrap();
        let source = ListSource::new(folder.path().join("list"), Reading::default());
        for saved in saved_again(&file).into_iter().chain([file]) {
            fs::write(&source.path, saved).unwrap();
            let list = List::read(&source, &Headings::default(), true).unwrap();
            let read = list.writes.into_iter().map(|write| {
                (write.put.name, String::from_utf8(write.put.value.into()).unwrap())
            });
            prop_assert_eq!(&BTreeMap::from_iter(read), &values);
        }
    }
}
