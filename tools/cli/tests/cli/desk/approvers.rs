//! An approver's desk: the registration of an author, and the review of its register writes.

use cairn_ledger::entry::write_draft;
use cairn_proto::v1::EntryKind;

use super::Desk;
use super::html::{forms, text};
use crate::fake::genesis::{HEALTH, public};
use crate::inbox::approvers::{
    BATCH, LABORATORY, deletion, named_value, transaction, with_laboratory,
};
use crate::inbox::key_file;
use crate::scene::live::Live;
use crate::values::assert_in_order;

#[test]
fn the_approver_reads_every_write_from_the_inbox_and_one_click_records_them() {
    let english = ["Public for ever", "Restricted", "the name is new", "1 of 3"];
    let chinese = ["永久公开", "不公开", "新名称", "3 项中有 1 项"];
    for (language, [public, restricted, new, summary]) in [("en", english), ("zh", chinese)] {
        let live = Live::of(with_laboratory());
        live.node.renews();
        let draft = live.write("a.draft", write_draft(&transaction(&live.ledger, &BATCH)));
        let sent = live.run(&[
            "inbox",
            "send",
            &draft,
            "--key",
            &key_file(&live, LABORATORY),
        ]);
        let desk = Desk::of(&live, language, &["health"]);
        let address = format!("/draft/{}", sent["subject"].as_str().unwrap());
        let page = desk.get(&address);
        assert!(page.contains("&lt;b&gt;[U+001B][2K"), "{page}");
        let expected = [
            "Laboratory",
            "batch/1",
            public,
            "failed",
            "passed",
            "batch/2",
            restricted,
            "positive",
            "negative",
            "batch/3",
            "ff00",
            new,
            summary,
        ];
        assert_in_order(&text(&page), &expected);

        let form = forms(&page)
            .into_iter()
            .find(|form| form.step() == "sign")
            .unwrap();
        desk.post(&form.action, &form.values(), &[]).unwrap();
        assert!(text(&desk.settled(&address)).contains("positive"));
        assert_eq!(live.kinds()[1..], [EntryKind::Transaction; 2]);
        for file in std::fs::read_dir(live.path("desk/inbox")).unwrap() {
            let stored = std::fs::read(file.unwrap().path()).unwrap_or_default();
            assert!(!String::from_utf8_lossy(&stored).contains("negative"));
        }
    }
}

#[test]
fn an_approver_with_a_passphrase_reads_the_replaced_value_before_signing() {
    let live = Live::of(with_laboratory());
    live.node.renews();
    super::folder(&live, &[&super::locked_key(&live, HEALTH)]);
    let desk = Desk::start(&live, &live.node.url);
    let draft = write_draft(&transaction(&live.ledger, &BATCH));
    let address = desk
        .post_bytes("/", &[], &[("files", "a.draft", &draft)])
        .unwrap();
    let page = desk.get(&address);
    assert!(!page.contains("negative"));
    let form = super::orders::offered(&page, "read-replaced").unwrap();
    let read = |passphrase| desk.submit(&form.action, &[("passphrase-author", passphrase)], &[]);
    assert!(read("wrong").unwrap_err().contains("passphrase is wrong"));
    read(super::PASSPHRASE).unwrap();
    assert_in_order(
        &text(&desk.get(&address)),
        &["batch/2", "positive", "negative"],
    );
    assert_eq!(live.kinds()[1..], [EntryKind::Transaction]);
}

#[test]
fn the_draft_of_a_named_value_has_the_same_review() {
    let live = Live::of(with_laboratory());
    live.node.renews();
    let desk = Desk::of(&live, "en", &["health"]);
    let entry = named_value(&live.ledger, ("batch/1", b"failed", 2, true));
    assert_in_order(
        &super::values::page_of(&desk, &entry),
        &["batch/1", "Public for ever", "failed", "passed", "Sign"],
    );
}

#[test]
fn the_review_of_a_deletion_has_its_reason_and_the_conditions() {
    let live = Live::of(with_laboratory());
    live.node.renews();
    let desk = Desk::of(&live, "en", &["health"]);
    let expected = [
        "batch/1",
        "This write deletes the name",
        "mixed up",
        "passed",
        "Condition 1",
        "The condition holds",
        "Condition 2",
        "Deleted names: 1 of 1",
    ];
    let page = super::values::page_of(&desk, &deletion(&live.ledger));
    assert_in_order(&page, &expected);
}

#[test]
fn a_registration_offers_approvers_by_name_and_says_that_the_choice_is_final() {
    let live = Live::start();
    let desk = Desk::of(&live, "en", &["notary"]);
    assert!(
        desk.get("/entry/author-register")
            .contains("<select name=\"body.approver\"")
    );
    let [key, approver] = [LABORATORY, HEALTH].map(|author| hex::encode(public(author)));
    let fields = [
        ("body.public_key", &key[..]),
        ("body.name", "Laboratory"),
        ("body.role", "institute"),
        ("body.approver", &approver),
    ];
    let review = desk.submit("/entry/author-register", &fields, &[]).unwrap();
    assert_in_order(
        &text(&desk.get(&review)),
        &[
            "Health office must approve every write",
            "can never be changed",
        ],
    );
}
