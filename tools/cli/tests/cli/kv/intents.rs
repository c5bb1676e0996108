//! Puts and reads that would mislead a register's readers fail, unless the caller asks for them.

use super::lists::{column, has_all, list_line, outcomes, printed, put_list, table};
use super::*;
use crate::fake::genesis::OFFICES;

const LOOK_ALIKE: &str = "AB\u{202f}17";

fn history(live: &Live) -> String {
    shown(&live.run(&words(&read_line("history"))))
}

/// The present public values, in the order of their names.
fn register(live: &Live) -> String {
    let line = format!("kv list --author {}", hex::encode(public(HEALTH)));
    column(&printed(live, &line, 0).0, "text")
}

#[test]
fn a_row_without_a_basis_creates_a_name_and_changes_no_value() {
    let live = live();
    put_list(&live, "name,value\na,valid\nb,valid\n", "--public", 0);
    put(&live, "a revoked --public");
    put(&live, "c revoked --public");
    let next = "name,value\na,valid\nb,valid\nc,valid\nd,valid\n";
    for flags in ["--public --dry-run", "--public"] {
        let (result, error) = put_list(&live, next, flags, 1);
        assert_eq!(outcomes(&result), "conflicting unchanged conflicting new");
        has_all(&error, &["VERSION_CONFLICT", "--previous", "--overwrite"]);
    }
    assert_eq!(register(&live), "revoked valid revoked valid");

    put_list(&live, "name,value\nb,valid\ne,valid\n", "--public", 0);
    put_list(&live, next, "--public --overwrite", 0);
    assert_eq!(register(&live), ["valid"; 5].join(" "));
}

#[test]
fn overwrite_does_not_replace_a_rows_own_basis() {
    let live = live();
    put(&live, &format!("{NAME} valid --public"));
    put(&live, &format!("{NAME} revoked --public"));
    for heading in ["if_version", "listed_version"] {
        let list = format!("name,value,{heading}\n{NAME},suspended,1\n");
        let (_, error) = put_list(&live, list, "--public --overwrite", 1);
        assert!(!error.contains("--overwrite"), "{error}");
    }
    assert_eq!(history(&live), "valid revoked");
}

#[test]
fn an_outdated_version_is_a_conflict_even_if_the_latest_version_has_the_value() {
    let live = live();
    for value in ["valid", "suspended", "valid"] {
        put(&live, &format!("{NAME} {value} --public"));
    }
    let single = put_line(&live, &format!("{NAME} suspended --if-version 1 --public"));
    let row = format!("name,value,if_version\n{NAME},suspended,1\n");
    for line in [single, list_line(&live, &row, "--public")] {
        let (_, error) = printed(&live, &line, 1);
        has_all(
            &error,
            &["VERSION_CONFLICT", "version 2 had the same value"],
        );
    }
    for version in 0..3 {
        let equal = format!("{NAME} valid --if-version {version} --public");
        let (_, error) = printed(&live, &put_line(&live, &equal), 1);
        has_all(&error, &["VERSION_CONFLICT", "the value is equal"]);
    }
    let flags = format!("--public --previous {}", live.write("previous.csv", &row));
    assert_eq!(outcomes(&put_list(&live, &row, &flags, 1).0), "conflicting");
    assert_eq!(history(&live), "valid suspended valid");
}

#[test]
fn a_new_name_that_looks_like_an_existing_one_has_to_be_confirmed() {
    let live = live();
    put_list(&live, "name,value\nAB 17,valid\n", "--public", 0);
    let single = put_line(&live, &format!("{LOOK_ALIKE} revoked --public"));
    let list = format!("name,value\n{LOOK_ALIKE},revoked\nAB 18,valid\n");
    for line in [
        single.clone(),
        format!("{single} --if-version 0"),
        list_line(&live, &list, "--public --overwrite"),
        list_line(&live, &list, "--public --dry-run"),
    ] {
        let (_, error) = printed(&live, &line, 1);
        let parts = [
            "NAME_CONFUSABLE",
            "AB[U+202F]17",
            "AB 17",
            "--allow-confusable",
        ];
        has_all(&error, &parts);
    }
    assert_eq!(register(&live), "valid");

    printed(&live, &format!("{single} --allow-confusable"), 0);
    put(&live, &format!("{LOOK_ALIKE} expired --public"));
    assert_eq!(register(&live), "valid expired");
}

#[test]
fn a_plain_name_is_refused_beside_an_unusual_one_that_is_restricted() {
    let live = live();
    put(&live, &format!("{LOOK_ALIKE} valid --restricted"));
    let (result, _) = put_list(&live, "name,value\nAB 17,revoked\n", "--restricted", 1);
    assert_eq!(outcomes(&result), "confusable");
    assert_eq!(live.kinds().len(), 1);
}

#[test]
fn unusual_names_need_no_flag_unless_a_list_has_two_that_look_alike() {
    let live = live();
    let names = ["XY\u{3000}7", "XY 8", "样本（甲）", "XY-9\u{fe0f}"];
    let rows = names.map(|name| format!("{name},shut\n")).concat();
    let list = format!("name,value\n{rows}");
    let (result, _) = put_list(&live, format!("{list}XY-9,open\n"), "--public", 1);
    assert_eq!(outcomes(&result), "new new new new confusable");
    assert_eq!(live.kinds(), []);
    let (result, warnings) = put_list(&live, list, "--public --quiet", 0);
    assert_eq!(column(&result, "name"), names.join(" "));
    assert_eq!(warnings, "");
}

#[test]
fn a_revoked_authors_values_are_read_only_on_request() {
    let live = live();
    put(&live, &format!("{NAME} valid --public"));
    let file = live.path("result");
    let lines = [
        format!("{} --value-out {file}", read_line("get")),
        format!("{} --out {file}", read_line("history")),
        format!(
            "kv list --author {} --out {file}",
            hex::encode(public(HEALTH))
        ),
    ];
    let writes_the_file = |line: &str| {
        table(&live, line, 0);
        fs::remove_file(&file).unwrap();
    };
    for line in &lines {
        writes_the_file(line);
    }
    live.node.change(|ledger| readers::revoke(ledger, HEALTH));
    for line in &lines {
        let (result, error) = printed(&live, line, 1);
        has_all(&error, &["AUTHOR_REVOKED", "--allow-revoked"]);
        assert!(result.is_null() && fs::metadata(&file).is_err(), "{result}");
        writes_the_file(&format!("{line} --allow-revoked"));
    }
}

#[test]
fn a_public_value_follows_a_restricted_one_only_with_its_version() {
    let live = live();
    put(&live, &format!("{NAME} unfit --restricted"));
    let single = put_line(&live, &format!("{NAME} unfit. --public"));
    let list = format!("name,value\n{NAME},unfit.\nother,valid\n");
    let previous = live.write("previous.csv", format!("name,value\n{NAME},unfit\n"));
    for line in [
        single.clone(),
        list_line(&live, &list, "--public"),
        list_line(&live, &list, "--public --overwrite"),
        list_line(&live, &list, &format!("--public --previous {previous}")),
    ] {
        let (_, error) = printed(&live, &line, 1);
        has_all(&error, &["VALUE_RESTRICTED", "--if-version"]);
    }
    assert_eq!(live.kinds().len(), 1);

    put(&live, &format!("{NAME} fit --restricted"));
    live.node.change(erase_all);
    has_all(&printed(&live, &single, 1).1, &["VALUE_RESTRICTED"]);
    put(&live, &format!("{NAME} closed --public --if-version 2"));
    assert_eq!(history(&live), "erased erased closed");
}

#[test]
fn a_value_that_cannot_be_compared_with_an_erased_one_is_not_dropped_as_a_success() {
    let live = live();
    let list = format!("name,value\n{NAME},valid\n");
    put_list(&live, &list, "--restricted", 0);
    live.node.change(erase_all);
    let new_key = crate::command::key(live.path("").as_ref(), "author", "new");
    let public_key = hex::decode(new_key["public_key"].as_str().unwrap()).unwrap();
    let rekey = v1::AuthorRekey {
        author: public(HEALTH),
        public_key: public_key.into(),
    };
    live.node.change(|ledger| {
        ledger.submit(EntryKind::AuthorRekey, &OFFICES, &rekey.author, &rekey);
    });
    let put = format!("kv put --restricted --key {}", live.path("new.key"));

    let file = live.write("same.csv", list);
    let (result, _) = printed(&live, &format!("{put} --from {file} --previous {file}"), 0);
    assert_eq!(outcomes(&result), "erased");
    let (_, error) = printed(&live, &format!("{put} {NAME} revoked"), 1);
    has_all(&error, &["was erased in version 1"]);
    assert_eq!(history(&live), "erased");
    printed(&live, &format!("{put} {NAME} revoked --if-version 1"), 0);
    assert_eq!(history(&live), "erased withheld");
}

#[test]
fn a_blank_after_each_comma_of_a_listing_changes_no_value() {
    let live = live();
    let list = "name,value\n007,1E5\nb,'tis\nc,open\nd,\"say \"\"no\"\"\"\n";
    put_list(&live, list, "--public", 0);
    let line = format!("kv list --author {} --out -", hex::encode(public(HEALTH)));
    let spaced = table(&live, &line, 0).replace(',', ", ");
    let (_, error) = put_list(&live, &spaced, "--public", 1);
    has_all(&error, &["line 5", "quotation mark"]);
    let (result, _) = put_list(&live, &spaced, "--public --skip-lines 5", 0);
    assert_eq!(outcomes(&result), ["unchanged"; 3].join(" "));
    assert_eq!(live.value_count(), 4);
}
