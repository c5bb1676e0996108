//! Drafts about values under names, which reach the desk as files.

use cairn_ledger::entry::write_draft;
use cairn_proto::v1::{self, EntryKind};

use super::Desk;
use super::html::text;
use crate::fake::Ledger;
use crate::fake::genesis::HEALTH;
use crate::scene::codes::GRANTERS;
use crate::scene::live::Live;
use crate::values::{assert_in_order, put, revoke};

pub(super) fn page_of(desk: &Desk, entry: &v1::SignedEntry) -> String {
    let file = write_draft(entry);
    let address = desk.post_bytes("/", &[], &[("files", "a.draft", &file)]);
    text(&desk.settled(&address.unwrap()))
}

#[test]
fn a_recorded_value_follows_its_present_standing() {
    let mut ledger = Ledger::current();
    let first = put(&mut ledger, "licence/17", b"permitted", 1, true);
    let live = Live::of(ledger);
    let desk = Desk::of(&live, "en", &["health"]);
    assert_in_order(
        &page_of(&desk, &first),
        &["is the latest version", "permitted"],
    );
    live.node.change(|ledger| {
        put(ledger, "licence/17", b"withdrawn", 2, true);
        revoke(ledger, HEALTH);
    });
    let page = page_of(&desk, &first);
    assert_in_order(&page, &["no longer holds", "key is revoked", "permitted"]);
    assert!(!page.contains("is the latest version"), "{page}");
}

#[test]
fn granters_are_warned_of_the_values_in_force() {
    for (language, warning) in [
        ("en", "values of all authors"),
        ("zh", "所有单位不公开的登记内容"),
    ] {
        let mut ledger = Ledger::current();
        put(&mut ledger, "licence/17", b"permitted", 1, false);
        let erasure = v1::BodyErasure {
            legal_basis: "article 47".to_owned(),
            kind: EntryKind::NamedValue.into(),
            through_height: 1,
            before_ms: ledger.now + 1,
            ..Default::default()
        };
        let draft = ledger.draft(EntryKind::BodyErasure, &[], &erasure);
        let entry = ledger.sign(draft, &GRANTERS[1..]);
        let live = Live::of(ledger);
        let desk = Desk::of(&live, language, &["notary"]);
        assert_in_order(&page_of(&desk, &entry), &[warning]);
    }
}
