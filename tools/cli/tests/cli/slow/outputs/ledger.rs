//! Everything that is on the ledger: documents, codes, lotteries, another member, newer rules.

use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::governance::members;
use cairn_ledger::verify::equivocation;
use cairn_ledger::{entry, hash};
use cairn_proto::v1::{self, EntryKind, RejectReason, Role};

use super::names::Names;
use super::{codes, lotteries};
use crate::fake::Ledger;
use crate::fake::genesis::{HEALTH, OFFICES, public};
use crate::scene::codes::code;

/// Offices that change members and rules together.
const ENOUGH: [u8; 4] = OFFICES;
pub const DOCUMENT: &str = "minutes of a meeting";
/// Its entry has no body any more.
pub const ERASED: &str = "a letter";

pub fn record(names: &mut Names) -> Ledger {
    let mut ledger = Ledger::new();
    documents(&mut ledger, names);
    codes::record(&mut ledger, names);
    let join = joining(&mut ledger, 5);
    let (leaf, entry) = ledger.submit(EntryKind::MembershipChange, &ENOUGH, &[], &join);
    names.put("join", hash::plain(&entry.envelope));
    names.put("join-leaf", leaf);
    let mut ledger = lotteries::record(ledger, names);
    let newer = v1::RulesChange {
        rules_version: 2,
        from_height: 1_000,
    };
    ledger.submit(EntryKind::RulesChange, &ENOUGH, &[], &newer);
    names.put("chain", ledger.chain.id);
    names.put("now", ledger.now);
    ledger
}

/// What is recorded of a document.
pub fn evidence(text: &str) -> v1::Evidence {
    v1::Evidence {
        hash: hash::plain(text.as_bytes()).to_bytes(),
        media_type: "text/plain".to_owned(),
        title: "Minutes".to_owned(),
        custodian: "the archive".to_owned(),
    }
}

/// One that everybody reads, one that only auditors do, one that was erased, and one that comes a second time.
fn documents(ledger: &mut Ledger, names: &mut Names) {
    let kind = EntryKind::Evidence;
    let minutes = evidence(DOCUMENT);
    let (_, entry) = ledger.submit(kind, &OFFICES[..1], &minutes.hash, &minutes);
    names.put("document", hash::plain(&entry.envelope));
    names.put("document-hash", hex::encode(&minutes.hash));

    for (name, text) in [("restricted", "a complaint"), ("erased", ERASED)] {
        let document = evidence(text);
        let mut draft = ledger.draft(kind, &document.hash, &document);
        draft.visibility = v1::Visibility::Restricted;
        let entry = ledger.sign(draft, &OFFICES[1..2]);
        names.put(name, hash::plain(&entry.envelope));
        ledger.record(entry);
    }
    let erasure = v1::BodyErasure {
        entry_ids: hex::decode(names.get("erased")).unwrap().into(),
        legal_basis: "article 47".to_owned(),
        ..Default::default()
    };
    ledger.submit(EntryKind::BodyErasure, &OFFICES[..2], &[], &erasure);

    let again = ledger.draft(kind, &minutes.hash, &minutes);
    let again = ledger.sign(again, &OFFICES[1..2]);
    names.put("rejected", hash::plain(&again.envelope));
    let outcome = &ledger.block(vec![again])[0];
    assert_eq!(outcome.rejected(), RejectReason::EvidenceExists);
}

/// The members in force and one more.
pub fn joining(ledger: &mut Ledger, n: u8) -> v1::MembershipChange {
    let mut set = members::newest(&ledger.state).unwrap().unwrap();
    set.epoch += 1;
    set.members.push(v1::Member {
        raft_id: 0,
        institution: format!("Institution {n}"),
        role: Role::Institute.into(),
        cosign_key: public(n),
        peer_id: vec![n; 38].into(),
        office_key: public(n + 10),
        address: "10.0.0.5:7000".to_owned(),
        ..Default::default()
    });
    set.policy.as_mut().unwrap().threshold = 4;
    v1::MembershipChange {
        next_members: Some(set),
    }
}

/// The same ledger with two newest blocks of one height: its members signed both.
pub fn forked(mut ledger: Ledger) -> [Ledger; 2] {
    let mut other = ledger.clone();
    ledger.block(Vec::new());
    other.now += 5;
    other.block(Vec::new());
    let epochs = Epochs::follow(&ledger.chain, &ledger.epoch_changes()).unwrap();
    let [a, b] = [&ledger, &other].map(|one| epochs.certify(&one.checkpoint()).unwrap());
    ledger.equivocations = equivocation::between(&a, &b);
    [ledger, other]
}

/// Drafts: a change of members and the end of an attempt, which wait for offices; a document that is recorded
/// already; and codes, which nodes are not asked about.
pub fn drafts(ledger: &mut Ledger, names: &Names) -> [(&'static str, Vec<u8>); 4] {
    let join = joining(ledger, 6);
    let join = ledger.draft(EntryKind::MembershipChange, &[], &join);
    let lottery = hex::decode(names.get("published")).unwrap();
    let void = v1::LotteryVoid {
        lottery_id: lottery.clone().into(),
        attempt: 1,
        reason: "a person stands in it twice".to_owned(),
        evidence_hash: hash::plain(DOCUMENT.as_bytes()).to_bytes(),
        ..Default::default()
    };
    let void = ledger.draft(EntryKind::LotteryVoid, &lottery, &void);
    let minutes = evidence(DOCUMENT);
    let again = ledger.draft(EntryKind::Evidence, &minutes.hash, &minutes);
    let issue = v1::CodeIssue {
        region: "elsewhere".to_owned(),
        codes: code(50).to_bytes(),
        valid_until_ms: ledger.now + 1_000_000,
        ..Default::default()
    };
    let issue = ledger.draft(EntryKind::CodeIssue, &[], &issue);
    [
        ("join.draft", join, OFFICES[0]),
        ("void.draft", void, OFFICES[0]),
        ("again.draft", again, OFFICES[0]),
        ("issue.draft", issue, HEALTH),
    ]
    .map(|(name, draft, by)| {
        let entry = ledger.sign(draft, &[by]);
        (name, entry::write_draft(&entry).to_vec())
    })
}
