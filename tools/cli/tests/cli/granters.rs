//! What reviews say about the granters: who gains and loses, and when too few remain.

use cairn_ledger::chain::Chain;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::write_draft;
use cairn_ledger::governance::members;
use cairn_proto::v1::{self, EntryKind, Role};
use serde_json::{Value, json};

use crate::command::{cairn, json, stdout_of};
use crate::fake::Ledger;
use crate::fake::genesis::{HEALTH, OFFICES, public};
use crate::scene::Scene;
use crate::values::assert_in_order;

const EDITION_9: &str = "To fix this, upgrade to edition 9";
const REKEY: &str = "To fix this, do not revoke the author. Rotate its key instead";

/// A ledger whose four offices grant. They follow the members from edition 9 on if three are `required`.
pub fn founded(rules_version: u32, required: u32) -> Ledger {
    let mut genesis = Ledger::current().chain.genesis;
    genesis.rules_version = rules_version;
    genesis.mandate_policy.as_mut().unwrap().required = required;
    Ledger::of(Chain::from_bytes(&canonical::encode(&genesis)).unwrap())
}

/// "Institution n", whose office's key is made of n + 10, as those of the founders are.
fn newcomer(n: u8, role: Role) -> v1::Member {
    v1::Member {
        institution: format!("Institution {n}"),
        role: role.into(),
        cosign_key: public(n),
        peer_id: vec![n; 38].into(),
        office_key: public(n + 10),
        ..Default::default()
    }
}

fn present(ledger: &Ledger) -> v1::MemberSet {
    members::newest(&ledger.state).unwrap().unwrap()
}

/// The members with a newcomer in place of the founder `leaves`.
fn replaced(ledger: &Ledger, leaves: u64, by: v1::Member) -> Option<v1::MemberSet> {
    let mut next = present(ledger);
    next.epoch += 1;
    next.members.retain(|member| member.raft_id != leaves);
    next.members.push(by);
    Some(next)
}

/// Signed by the offices of all present members.
fn signed(
    ledger: &mut Ledger,
    kind: EntryKind,
    subject: &[u8],
    body: &impl prost::Message,
) -> v1::SignedEntry {
    let offices = present(ledger).members.into_iter();
    let offices = Vec::from_iter(offices.map(|member| member.peer_id[0] + 10));
    let draft = ledger.draft(kind, subject, body);
    ledger.sign(draft, &offices)
}

fn change(ledger: &mut Ledger, leaves: u64, by: v1::Member) -> v1::SignedEntry {
    let next_members = replaced(ledger, leaves, by);
    let body = v1::MembershipChange { next_members };
    signed(ledger, EntryKind::MembershipChange, &[], &body)
}

/// Replaces the founder 4 by Institution 5, or 3 by Institution 6.
pub fn replace(ledger: &mut Ledger, leaves: u8) {
    let entry = change(ledger, leaves.into(), newcomer(9 - leaves, Role::Institute));
    ledger.record_change(entry);
}

pub fn revocation(ledger: &mut Ledger, author: u8) -> v1::SignedEntry {
    let author = public(author);
    let body = v1::AuthorRevoke { author };
    signed(ledger, EntryKind::AuthorRevoke, &body.author, &body)
}

pub fn edition_9(ledger: &mut Ledger) -> v1::SignedEntry {
    let body = v1::RulesChange {
        rules_version: 9,
        from_height: 100,
    };
    signed(ledger, EntryKind::RulesChange, &[], &body)
}

/// A disaster recovery in which the first two founders go on with two newcomers.
fn recovery(ledger: &mut Ledger, role: Role) -> v1::SignedEntry {
    let mut next = present(ledger);
    next.epoch += 1;
    next.members.truncate(2);
    next.members.extend([5, 6].map(|n| newcomer(n, role)));
    for (member, n) in next.members.iter_mut().zip(5..) {
        (member.raft_id, member.cosign_key) = (n.into(), public(60 + n));
    }
    let body = v1::MembershipRestart {
        base_hash: ledger.last.header_hash.to_bytes(),
        next_members: Some(next),
        restarted_at_ms: ledger.now + 1,
        base_height: ledger.header().height,
        base_timestamp_ms: ledger.header().timestamp_ms,
    };
    signed(ledger, EntryKind::MembershipRestart, &[], &body)
}

/// The changes and the warning, which is empty if there is none. All commands that review the draft must agree.
#[track_caller]
fn review(ledger: &Ledger, entry: &v1::SignedEntry) -> (Value, String) {
    let scene = Scene::of(ledger.clone());
    let (node, draft) = (scene.node(), scene.write("a.draft", write_draft(entry)));
    let told = |command: [&str; 2]| {
        let args = node.args(&[command[0], command[1], &draft]);
        let (answer, table) = (json(&args), stdout_of(&cairn(&args).assert().success()));
        let warning = answer["granters_warning"].as_str().unwrap_or_default();
        let changes = answer["granters"].as_array().into_iter().flatten();
        for line in changes.flat_map(Value::as_str).chain(warning.lines()) {
            assert!(table.contains(line), "{line}: {table}");
        }
        (answer["granters"].clone(), warning.to_owned())
    };
    let shown = told(["entry", "show"]);
    let kind = cairn_client::drafts::envelope(entry).unwrap().kind();
    if ![EntryKind::AuthorRevoke, EntryKind::RulesChange].contains(&kind) {
        assert_eq!(told(["member", "diff"]), shown);
    }
    shown
}

fn silence() -> (Value, String) {
    (Value::Null, String::new())
}

#[test]
fn the_review_of_edition_9_names_who_gains_and_who_loses() {
    let mut ledger = founded(8, 3);
    let entry = edition_9(&mut ledger);
    let (changes, _) = review(&ledger, &entry);
    assert_eq!(
        changes[0],
        "nobody gains or loses the right to grant and erase"
    );

    replace(&mut ledger, 4);
    let expected = json!([
        "gaining the right to grant and erase: Institution 5",
        "losing the right to grant and erase: Institution 4",
        "then 3 of these have to sign: Institution 1, Institution 2, Institution 3, Institution 5",
        "from then on, the granters are the present members' offices, except authorities",
    ]);
    assert_eq!(review(&ledger, &entry), (expected, String::new()));

    let mut ledger = founded(8, 2);
    replace(&mut ledger, 4);
    let entry = edition_9(&mut ledger);
    let (changes, warning) = review(&ledger, &entry);
    let parts = ["nobody gains", "2 of these", "Institution 4", "stay those"];
    assert_in_order(&changes.to_string(), &parts);
    assert_eq!(warning, "");
}

#[test]
fn a_change_of_members_warns_when_former_members_would_have_to_grant() {
    for (edition, required, way_out) in [(1, 3, EDITION_9), (8, 3, EDITION_9), (9, 4, REKEY)] {
        let mut ledger = founded(edition, required);
        if required == 3 {
            let first = change(&mut ledger, 4, newcomer(5, Role::Institute));
            assert_eq!(review(&ledger, &first), silence(), "three remain");
            replace(&mut ledger, 4);
        }
        let entry = change(&mut ledger, 3, newcomer(6, Role::Institute));
        let (changes, warning) = review(&ledger, &entry);
        assert_eq!(changes, Value::Null);
        let parts = ["too few granters", "offices of Institution 3", way_out];
        assert_in_order(&warning, &parts);
        assert_eq!(warning.contains(&hex::encode(public(13))), way_out == REKEY);

        // The members may have taken over the keys.
        replace(&mut ledger, 3);
        let entry = change(&mut ledger, 5, newcomer(7, Role::Institute));
        assert_eq!(review(&ledger, &entry), silence(), "a newcomer leaves");
    }
}

#[test]
fn a_revocation_warns_only_if_it_leaves_too_few() {
    let mut ledger = founded(8, 3);
    replace(&mut ledger, 4);
    let entry = revocation(&mut ledger, OFFICES[3]);
    assert_eq!(review(&ledger, &entry), silence(), "three remain");
    replace(&mut ledger, 3);
    let entry = revocation(&mut ledger, OFFICES[3]);
    let parts = ["only 2 besides", "offices of Institution 3.", EDITION_9];
    assert_in_order(&review(&ledger, &entry).1, &parts);

    ledger.record(entry);
    let entry = revocation(&mut ledger, OFFICES[2]);
    let parts = ["3 have to sign, and only 2 can", "Nobody can", EDITION_9];
    assert_in_order(&review(&ledger, &entry).1, &parts);
    for other in [HEALTH, 15] {
        let entry = revocation(&mut ledger, other);
        assert_eq!(review(&ledger, &entry), silence(), "{other} is no granter");
    }
}

#[test]
fn in_edition_9_founders_leave_and_are_revoked_without_a_warning() {
    let mut ledger = founded(9, 3);
    for leaves in [4, 3] {
        let entry = change(
            &mut ledger,
            leaves.into(),
            newcomer(9 - leaves, Role::Institute),
        );
        let (changes, warning) = review(&ledger, &entry);
        let (new, old) = (
            format!("Institution {}", 9 - leaves),
            format!("Institution {leaves}"),
        );
        assert_in_order(&changes.to_string(), &["gaining", &new, "losing", &old]);
        assert_eq!(warning, "");
        replace(&mut ledger, leaves);
        let entry = revocation(&mut ledger, leaves + 10);
        assert_eq!(review(&ledger, &entry), silence());
        ledger.record(entry);
    }
}

#[test]
fn only_a_former_office_that_still_grants_is_said_to() {
    for (edition, grants) in [(8, true), (9, false)] {
        let mut ledger = founded(edition, 3);
        replace(&mut ledger, 4);
        let node = Scene::of(ledger).node();
        let notes = json(&node.args(&["member", "show"]))["old_keys"].to_string();
        assert!(notes.contains("office key of Institution 4"), "{notes}");
        assert_eq!(notes.contains("grants mandates"), grants);
    }
}

#[test]
fn authorities_do_not_count_also_under_what_is_only_agreed() {
    const ADD: &str = "add another member, or lower the threshold";
    let mut ledger = founded(8, 3);
    let first = change(&mut ledger, 4, newcomer(5, Role::Authority));
    ledger.record_change(first);
    let agreed = edition_9(&mut ledger);
    assert_eq!(review(&ledger, &agreed).1, "");

    // In edition 8, the founders still suffice.
    let mut next = present(&ledger);
    next.epoch += 1;
    next.policy.as_mut().unwrap().threshold = 4;
    let preparation = v1::MembershipPreparation {
        next_members: Some(next),
        withdraw: false,
    };
    let kind = EntryKind::MembershipPreparation;
    let prepared = signed(&mut ledger, kind, &[], &preparation);
    assert_eq!(review(&ledger, &prepared), silence());
    for (first, second) in [(&agreed, &prepared), (&prepared, &agreed)] {
        let mut ledger = ledger.clone();
        ledger.record(first.clone());
        let parts = ["agreed already", "4 have to sign, and only 3 can", ADD];
        assert_in_order(&review(&ledger, second).1, &parts);
    }
}

#[test]
fn a_disaster_recovery_is_reviewed_like_a_change_of_members() {
    for (edition, role, expected) in [
        (8, Role::Institute, EDITION_9),
        (9, Role::Institute, ""),
        (9, Role::Authority, "only 2 can"),
    ] {
        let mut ledger = founded(edition, 3);
        let entry = recovery(&mut ledger, role);
        let (changes, warning) = review(&ledger, &entry);
        assert!(warning.contains(expected), "{warning}");
        assert_eq!(warning.is_empty(), expected.is_empty(), "{warning}");
        let loses = "losing the right to grant and erase: Institution 3, Institution 4";
        assert_eq!(changes.to_string().contains(loses), edition == 9);
    }
}

#[test]
fn without_a_node_a_review_says_that_it_does_not_know() {
    let mut ledger = founded(8, 2);
    let drafts = [
        (revocation(&mut ledger, OFFICES[3]), true),
        (revocation(&mut ledger, HEALTH), false),
        (edition_9(&mut ledger), true),
        (recovery(&mut ledger, Role::Institute), true),
    ];
    let scene = Scene::of(ledger);
    for (entry, is_unknown) in drafts {
        let draft = scene.write("a.draft", write_draft(&entry));
        let genesis = scene.path("genesis.bin");
        let shown = json(&["entry", "show", &draft, "--genesis", &genesis]);
        let warning = shown["granters_warning"].to_string();
        assert_eq!(warning.contains("it is unknown"), is_unknown, "{warning}");
    }
}
