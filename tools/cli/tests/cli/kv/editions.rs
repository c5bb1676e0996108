//! The next edition of a list: what it would change, and what it must not undo.

use super::lists::{has_all, list_line, outcomes, printed, put_list, table};
use super::*;
use crate::fake::genesis::OFFICES;

#[test]
fn the_next_list_undoes_no_revocation_and_its_dry_run_ends_like_the_real_one() {
    let live = live();
    let columns = "--public --value-column state --value-column ends";
    let may = "name,state,ends,clerk\na,open,May,x\nb,open,May,x\nc,open,May,x\nd,open,May,x\ne,open,May,x\nTotal,5,,\n";
    put_list(&live, may, &format!("{columns} --skip-lines 7"), 0);
    put(&live, "a revoked --public");
    put(&live, "b revoked --public");
    let june = "name,state,ends,clerk\na,open,May,x\nb,open,June,x\nc,open,June,x\nd,open,May,x\nf,open,May,x\n";

    let (blind, _) = put_list(&live, june, &format!("{columns} --overwrite --dry-run"), 0);
    assert_eq!(outcomes(&blind), "changed changed changed unchanged new");
    assert_eq!(blind["values"][0]["old_text"], "revoked");
    assert_eq!(blind["not_in_list"], json!(["e"]));

    let flags = format!("{columns} --previous {}", live.write("may.csv", may));
    let preview = table(
        &live,
        &list_line(&live, june, &format!("{flags} --dry-run")),
        1,
    );
    has_all(
        &preview,
        &[
            "\"c\": ends \"May\" -> \"June\"\n",
            "\"a\" is as in the previous list, and keeps the other",
            "\"clerk\"",
            "\"e\"",
        ],
    );
    assert_eq!(live.value_count(), 7);
    let (result, error) = put_list(&live, june, &flags, 1);
    assert_eq!(
        outcomes(&result),
        "superseded conflicting changed unchanged new"
    );
    assert_eq!(
        json!([
            result["recorded"],
            result["equal"],
            result["unchanged"],
            result["not_in_list"]
        ]),
        json!([2, 1, 2, ["e"]])
    );
    has_all(&error, &["VERSION_CONFLICT"]);
    assert_eq!(live.value_count(), 9);
}

#[test]
fn a_table_is_cut_and_json_has_every_conflict() {
    let live = live();
    let rows = Vec::from_iter((0..60).map(|number| format!("n{number},open,3\n")));
    let list = format!("name,value,if_version\n{}", rows.concat());
    has_all(
        &table(&live, &list_line(&live, &list, "--public"), 1),
        &["and 10 more"],
    );
    let (result, _) = put_list(&live, &list, "--public", 1);
    assert_eq!(outcomes(&result), ["conflicting"; 60].join(" "));
}

#[test]
fn a_restricted_list_is_not_published_and_an_erased_value_is_not_put_again() {
    let live = live();
    put_list(&live, "name,value\na,positive\n", "--restricted", 0);
    let list = "name,value\na,positive\nb,negative\n";
    for flags in ["--public", "--public --dry-run"] {
        let (plan, error) = put_list(&live, list, flags, 1);
        assert_eq!(outcomes(&plan), "restricted new");
        assert_eq!(json!([plan["is_plan"], plan["recorded"]]), json!([true, 0]));
        has_all(&error, &["VALUE_RESTRICTED"]);
    }
    let other = put_line(&live, "a negative --restricted --dry-run");
    has_all(&table(&live, &other, 0), &["(withheld) -> \"negative\""]);
    assert_eq!(
        printed(&live, &format!("{other} --read-own"), 0).0["old_text"],
        "positive"
    );
    let (plan, _) = put_list(&live, "name,value\nb,1\n", "--restricted --dry-run", 0);
    has_all(
        plan["compared_with"].as_str().unwrap(),
        &["1 restricted name cannot be seen"],
    );
    assert_eq!(live.kinds().len(), 1);

    live.node.change(erase_all);
    let (result, _) = put_list(&live, list, "--restricted", 0);
    assert_eq!(outcomes(&result), "erased new");
    assert_eq!(
        json!([result["erased"], result["equal"], result["unchanged"]]),
        json!([1, 0, 1])
    );
    let single = table(&live, &put_line(&live, "a positive --restricted"), 0);
    has_all(&single, &["not recorded", "was erased"]);
}

#[test]
fn values_of_an_earlier_key_are_compared_only_with_read_own() {
    let live = live();
    let list = "name,value\na,positive\n";
    put_list(&live, list, "--restricted", 0);
    let new_key = crate::command::key(live.path("").as_ref(), "author", "new");
    let rekey = v1::AuthorRekey {
        author: public(HEALTH),
        public_key: hex::decode(new_key["public_key"].as_str().unwrap())
            .unwrap()
            .into(),
    };
    live.node.change(|ledger| {
        ledger.submit(EntryKind::AuthorRekey, &OFFICES, &rekey.author, &rekey);
    });
    let flags = format!(
        "--restricted --previous {}",
        live.write("previous.csv", list)
    );
    let line = list_line(&live, list, &flags).replace(&live.key("health"), &live.path("new.key"));
    let (result, advice) = printed(&live, &line, 0);
    assert_eq!(outcomes(&result), "skipped");
    has_all(&advice, &["--read-own"]);
    assert_eq!(
        outcomes(&printed(&live, &format!("{line} --read-own"), 0).0),
        "unchanged"
    );
}
